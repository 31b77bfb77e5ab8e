// Copies of an image on five machines: three at one site, two at another one behind a slow
// link. How long copies take compared with a single one, and how often the slow link carries
// the image.

import { join } from 'node:path';

import { writeRandom } from '../node/lib/content.mjs';
import { Firnd } from '../node/lib/firnd.mjs';
import { netnsMissing } from '../node/lib/netns.mjs';
import { scoped } from '../node/lib/scope.mjs';
import { BETWEEN, connectSites } from '../node/lib/sites.mjs';
import { until } from '../node/lib/wait.mjs';
import { note, table } from './runs.mjs';

const LONG_MS = 1_800_000;

async function seconds(what) {
  const start = performance.now();
  await what();
  return (performance.now() - start) / 1000;
}

async function measure(scope, o) {
  const { hosts, crossed } = await connectSites(scope);
  const nodes = {};
  for (const [name, { host, site }] of Object.entries(hosts)) {
    nodes[name] = await Firnd.start(scope, { ns: host, cluster: 'bench', discovery: ['exchange'],
      args: [`--node.name=${name}`, `--node.labels=site=${site}`] });
  }
  const { a, b } = nodes;
  for (const node of Object.values(nodes).slice(1)) await node.connect(a.peerInNetwork);

  const single = await a.addFile(writeRandom(join(o.dir, 'single'), o.size));
  const one = await seconds(() => b.fetch({ hash: single.hash, peers: [a.peerInNetwork] }, LONG_MS));
  note(`one copy: ${one.toFixed(1)} s`);

  const holders = async (image) =>
    (await a.api('GET', `/images/${image}/placement`)).items.filter((i) => i.state === 'kept');
  const place = async (image, wish, count) => {
    const { hash } = await a.addFile(writeRandom(join(o.dir, image.replace('/', '-')), o.size));
    await a.listUnreplicated(image.replace('/', ':'), hash, o.size);
    await a.api('PUT', `/images/${image}`, { json: { hash } });
    const before = await crossed();
    const took = await seconds(async () => {
      await a.api('PUT', `/images/${image}/placement`, { json: wish });
      await until(`${count} have it`, async () => (await holders(image)).length >= count, LONG_MS);
    });
    const copies = (await crossed() - before) / o.size;
    note(`${JSON.stringify(wish)}: ${took.toFixed(1)} s, slow link ${copies.toFixed(2)}`);
    return { took, copies };
  };
  const near = await place('near/1', { replicas: 3, where: { site: 'north' } }, 3);
  const all = await place('all/1', { replicas: 'all' }, 5);
  const least = o.size * 8 / BETWEEN.rate / 1e6;
  return [
    ['three copies at the site', near.took.toFixed(1), one.toFixed(1),
      (near.took / one).toFixed(2), near.copies.toFixed(2)],
    ['copies on all five', all.took.toFixed(1), least.toFixed(1),
      (all.took / least).toFixed(2), all.copies.toFixed(2)],
  ];
}

export async function placeImages(o) {
  const missing = netnsMissing();
  if (missing) throw new Error(`images: ${missing}`);
  process.env.WAN_LINK ??= join(o.build, 'tests/tools/wan_link');
  const rows = await scoped((scope) => measure(scope, o));
  return table(`An image of ${o.size / 1e6} MB on machines at 200 Mbit/s, two of them behind a ` +
    'link of 50 Mbit/s',
  ['', 's', 'single copy, s', 'ratio', 'times over the slow link'], rows);
}
