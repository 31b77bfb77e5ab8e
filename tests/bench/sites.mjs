// An image from one node to three sites of four nodes: the copies that cross between sites, as
// nftables counts them. Needs root.

import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';

import { startNode, untilLinked } from '../node/lib/cluster.mjs';
import { writeRandom } from '../node/lib/content.mjs';
import { scoped } from '../node/lib/scope.mjs';
import { until } from '../node/lib/wait.mjs';
import { command, note, spread, table } from './runs.mjs';

const SITES = ['a', 'b', 'c'];
const NODES_PER_SITE = 4;
const LONG_MS = 600_000;
// The image has this share of --size: 60 MB by default.
const SHARE = 0.06;

const nft = (input, ...args) => execFileSync('nft', args, { input, encoding: 'utf8' });

// Returns a function that gives the bytes of all datagrams that have entered a site from another.
function countCrossing(sites) {
  const rules = sites.map((nodes) => {
    const ports = `{ ${nodes.map((node) => node.peer.split(':').at(-1)).join(', ')} }`;
    return `udp dport ${ports} udp sport != ${ports} counter;`;
  });
  nft(`table ip sites { chain in { type filter hook input priority 0; ${rules.join(' ')} }; }`, '-f', '-');
  return () => [...nft('', 'list', 'table', 'ip', 'sites').matchAll(/bytes (\d+)/g)]
    .reduce((sum, [, bytes]) => sum + Number(bytes), 0);
}

const WAYS = {
  replicas: ([origin], name) => origin.api('PUT', `/images/${name}/1/placement`, { json: { replicas: 'all' } }),
  get: ([, ...others], name) => Promise.all(others.map((node) =>
    command('sh', '-c', '"$0" "$@" >/dev/null', process.env.FIRN, '--url', node.cliUrl,
      'images', 'get', '--keep', '-q', `${name}:1`))),
};

async function distribute(o, nodes, way, crossed) {
  const size = Math.round(o.size * SHARE);
  const file = writeRandom(join(o.dir, 'sites.raw'), size);
  const copy = join(o.dir, 'sites.copy');
  const { hash } = await nodes[0].addFile(file);
  const all = async (holds) => (await Promise.all(nodes.map(holds))).every(Boolean);
  await nodes[0].listUnreplicated(`${way}:1`, hash, size);
  await nodes[0].api('PUT', `/images/${way}/1`, { json: { hash } });
  await until('all know the image', () =>
    all(async (node) => (await node.call('GET', `/api/v1/images/${way}/1`)).status === 200));

  const before = crossed();
  const start = performance.now();
  await WAYS[way](nodes, way);
  await until('all have the image', () => all(async (node) =>
    (await node.call('GET', `/api/v1/blobs/${hash}/status`)).body.state === 'complete'), LONG_MS);
  const result = { seconds: (performance.now() - start) / 1000, copies: (crossed() - before) / size };

  for (const node of nodes) {
    await node.getFile(hash, copy);
    await command('cmp', file, copy);
    rmSync(copy);
  }
  rmSync(file);
  return result;
}

// Without `isLabelled`, the nodes do not know their sites.
async function measure(scope, o, isLabelled) {
  const sites = await Promise.all(SITES.map((site) =>
    Promise.all(Array.from({ length: NODES_PER_SITE }, (_, i) => startNode(scope, {
      name: `${site}${i}`,
      cluster: 'bench',
      discovery: ['exchange'],
      args: ['--limits.upload=10MB', ...isLabelled ? [`--node.labels=site=${site}`] : []],
    })))));
  const nodes = sites.flat();
  for (const node of nodes.slice(1)) await node.connect(nodes[0].peer);
  for (const node of nodes) {
    await untilLinked(node, ...nodes.filter((other) => other !== node));
    await until('the node knows all others', async () =>
      (await node.topology()).nodes.filter((it) => it.site || !isLabelled).length === nodes.length, LONG_MS);
  }
  const crossed = countCrossing(sites);
  try {
    const results = {};
    for (const way of Object.keys(WAYS)) results[way] = await distribute(o, nodes, way, crossed);
    return results;
  } finally {
    nft('', 'delete', 'table', 'ip', 'sites');
  }
}

export async function compareSites(o) {
  const runs = { labelled: [], unlabelled: [] };
  for (let i = 0; i < o.pairs; i++) {
    for (const [kind, results] of Object.entries(runs)) {
      results.push(await scoped((scope) => measure(scope, o, kind === 'labelled')));
      note(`${kind} ${i + 1}/${o.pairs}: ${JSON.stringify(results.at(-1))}`);
    }
  }
  const cells = (way) => Object.values(runs).flatMap((results) =>
    ['copies', 'seconds'].map((figure) => spread(results.map((it) => it[way][figure]))));
  return table(`An image of ${o.size * SHARE / 1e6} MB to three sites of four nodes; at least 2 copies cross`,
    ['', 'copies between sites', 's', 'copies without labels', 's'],
    Object.keys(WAYS).map((way) => [way, ...cells(way)]));
}
