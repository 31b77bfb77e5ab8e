// The picture of the dashboard in the README; see `picture`.
import { fileURLToPath } from 'node:url';

import { quality } from '../../web/src/lib/health.js';
import { openBrowser, openPage } from './lib/browser.mjs';
import { noise } from './lib/content.mjs';
import { Firnd } from './lib/firnd.mjs';
import { scoped } from './lib/scope.mjs';
import { until } from './lib/wait.mjs';

const MIB = 2 ** 20;
const build = process.argv[2]?.replace('--build=', '') ?? process.env.FIRN_BUILD;
process.env.FIRND ??= `${build}/firnd`;

const sites = { berlin: ['atlas', 'birch', 'cedar'], lisbon: ['elm', 'fjord'], oslo: ['grove'] };
let turn = 0;

/** Adds a file with unique content. */
const add = (node, name, mib) => {
  const body = noise(mib * MIB);
  body.writeUInt32LE(++turn);
  return node.api('PUT', `/blobs?name=${name}`, { body });
};

await scoped(async (scope) => {
  const nodes = await Promise.all(Object.entries(sites).flatMap(([site, names]) => names.map((name) =>
    Firnd.start(scope, { cluster: 'picture', args: [`--node.name=${name}`, `--node.labels=site=${site}`] }))));
  const [atlas, birch] = nodes;
  for (const node of nodes.slice(1)) await atlas.connect(node.peer);

  const { hash } = await add(atlas, 'debian-12.qcow2', 128);
  for (const node of [birch, nodes[3], nodes[5]])
    await node.startTransfer({ hash, peers: [atlas.peer], max_bps: MIB });

  const browser = await openBrowser(scope);
  const isGood = (link) => quality(link) === 'good';
  await until('all links are good, and three carry the file', async () => {
    const { links } = await atlas.api('GET', '/topology');
    return links.length === nodes.length * (nodes.length - 1) / 2 && links.every(isGood) &&
      links.filter((link) => link.rx_bps + link.tx_bps > MIB / 4).length >= 3;
  }, 150_000);
  const page = await openPage(await browser.newContext({ viewport: { width: 1360, height: 900 } }),
    atlas.url('/#/nodes'));
  await page.waitForSelector('.peers tr[data-id]');
  await page.waitForSelector('.map-flow');
  await page.screenshot({ clip: { x: 0, y: 0, width: 1360, height: 758 },
    path: fileURLToPath(new URL('../../docs/dashboard.png', import.meta.url)) });
});
