// 30 MiB of random data from one host to all others: Firn in five ways, and libtorrent. The time ends
// when the last unimpaired host has the data.

import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { copyFileSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

import { formCluster, joinAll } from '../node/lib/cluster.mjs';
import { writeRandom } from '../node/lib/content.mjs';
import { startWithNbd } from '../node/lib/nbd.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { until } from '../node/lib/wait.mjs';
import { createLan } from './lan.mjs';
import { checkEqual, command, median, MiB, note, reportFields, spread, table, warmMemory } from './runs.mjs';

const SIZE = 30 * MiB;
const FILE_SIZE = 128 * 1024; // in the folder
const TORRENT_PEERS = 12;
const LIMIT_MS = 300_000;
const PYTHON = ['/usr/bin/python3', fileURLToPath(new URL('torrent.py', import.meta.url))];
/** A rollout is last, because its hosts are a fleet of their own, which consists of consumers. */
const WAYS = ['policy', 'get', 'vm', 'folder', 'rollout'];

/** `impaired`: a fifth of the hosts have a tenth of the rate, or are killed halfway. */
const CASES = [
  { hosts: 32, mbit: 20, ways: [...WAYS, 'libtorrent'] },
  { hosts: 32, mbit: 20, impaired: 'slow', ways: ['policy'] },
  { hosts: 32, mbit: 20, impaired: 'killed', ways: ['policy'] },
  ...[8, 32, 64, 100].map((hosts) => ({ hosts, ways: ['policy', 'get', ...hosts === 32 ? ['rollout'] : [], 'libtorrent'] })),
  ...[64, 100].map((hosts) => ({ hosts, hasConsumers: true, ways: ['get', 'rollout', 'libtorrent'] })),
];

const titleOf = (c) => `${c.hosts} ${c.hasConsumers ? 'consumers' : 'hosts'}, ${c.mbit ? `${c.mbit} Mbit/s` : 'no limit'}${c.impaired ? `, ${c.impaired}` : ''}`;
const copySeconds = (c) => SIZE * 8 / (c.mbit * 1e6);
const countUnimpaired = (c) => c.hosts - (c.impaired ? Math.round(c.hosts / 5) : 0);
const sum = (values) => values.reduce((all, value) => all + value, 0);

function cpuSeconds(processes) {
  return sum(processes.map(({ pid }) => {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ');
    return (Number(fields[11]) + Number(fields[12])) / 100;
  }));
}

/** Wait until the nodes use less than about 1 % of a core each. */
export const untilIdle = (nodes) => until('the nodes are idle', async () => {
  const before = cpuSeconds(nodes);
  await sleep(2000);
  return cpuSeconds(nodes) - before < 0.02 * (nodes.length + 1);
}, LIMIT_MS);

/** `processes` are those of the unimpaired hosts. */
async function measure(c, hosts, processes, run) {
  const countSent = () => c.mbit ? Promise.all(hosts.map((host) => host.sent())) : [];
  await warmMemory();
  const [sentBefore, cpuBefore, start] = [await countSent(), cpuSeconds(processes), performance.now()];
  await run();
  const seconds = (performance.now() - start) / 1000;
  const cpu = (cpuSeconds(processes) - cpuBefore) / processes.length;
  const copies = (await countSent()).map((bytes, i) => (bytes - sentBefore[i]) / SIZE);
  return { seconds, cpu, origin: copies[0], perHost: sum(copies) / (hosts.length - 1) };
}

export async function withLibtorrent(scope, c, hosts, size = SIZE) {
  const dirs = hosts.map(() => tempDir(scope));
  const [file, torrent] = [writeRandom(join(tempDir(scope), 'file'), size), join(dirs[0], 'torrent')];
  copyFileSync(file, join(dirs[0], 'disk.raw'));
  await command(...PYTHON, dirs[0], torrent);
  const clients = hosts.map((host, i) => {
    const others = hosts.filter((other) => other !== host);
    const peers = others.slice(0, TORRENT_PEERS).map(() => others.splice(randomInt(others.length), 1)[0].address);
    return host.spawn(PYTHON[0], [PYTHON[1], dirs[i], torrent, host.address, ...peers], { stdio: 'pipe' });
  });
  await Promise.all(clients.map((client) => once(client.stdout, 'data')));
  const awaited = clients.slice(0, countUnimpaired(c));
  const result = await measure(c, hosts, awaited, () => {
    for (const client of clients) client.stdin.write('\n');
    return Promise.all(awaited.map((client) => once(client.stdout, 'data')));
  });
  await checkEqual(file, join(dirs[1], 'disk.raw'));
  for (const client of clients) client.kill();
  for (const dir of dirs) rmSync(dir, { recursive: true });
  return result;
}

/** Add the content at the origin. Returns a function that brings it to the other nodes. */
async function prepare(scope, [origin, ...others], way, number) {
  const [dir, image] = [tempDir(scope), `${way}:${number}`];
  const onAll = (fn) => () => Promise.all(others.map(fn));
  if (way === 'folder') {
    const folder = `folder${number}`;
    mkdirSync(join(dir, folder));
    for (let i = 0; i < SIZE / FILE_SIZE; i++) writeRandom(join(dir, folder, `${i}`), FILE_SIZE);
    await origin.quiet('add', join(dir, folder));
    return onAll((node) => node.succeed(['get', '-q', folder, '-o', join(tempDir(scope), folder)]));
  }
  const file = writeRandom(join(dir, 'disk.raw'), SIZE);
  await origin.addUnreplicatedFile(image, file);
  const { hash } = await origin.api('GET', `/images/${way}/${number}`);
  if (way === 'rollout') await origin.quiet('images', 'rollout', `${way}:stable`, '--all');
  if (way === 'get') return onAll((node) => node.succeed(['images', 'get', '--keep', '-q', image]));
  if (way === 'vm') return onAll((node) => command('qemu-img', 'compare', '-f', 'raw', '-F', 'raw', file, node.nbd(image)));
  return async () => {
    if (way === 'rollout') await origin.quiet('images', 'promote', image, 'stable');
    else await origin.quiet('images', 'copies', image, 'all');
    // One node at a time, so that the polling costs little.
    for (const node of others) {
      while ((await node.call('GET', `/api/v1/blobs/${hash}/status`)).body.state !== 'complete') await sleep(100);
    }
  };
}

async function withFirn(scope, c, hosts, nodes, way, number) {
  const [awaited, impaired] = [nodes.slice(0, countUnimpaired(c)), nodes.slice(countUnimpaired(c))];
  const run = await prepare(scope, awaited, way, number);
  await untilIdle(nodes);
  const result = await measure(c, hosts, awaited, () => Promise.all([run(), c.impaired === 'killed' &&
    sleep(copySeconds(c) * 700).then(() => Promise.all(impaired.map((node) => node.kill9())))]));
  if (way === 'rollout') await nodes[0].quiet('images', 'rm', 'rollout:stable');
  if (way !== 'folder') await nodes[0].quiet('images', 'rm', '--force', `${way}:${number}`);
  for (const node of impaired) {
    if (c.impaired === 'killed') await node.restart({ samePort: true });
    for (const { id } of (await node.api('GET', '/transfers?state=running')).items) await node.cancel(id);
  }
  await Promise.all(nodes.map((node) => node.api('POST', '/storage/prune', { json: { untagged: true } })));
  return result;
}

/** Each node joins as soon as it runs. A hundred nodes without a cluster would keep dialling each other. */
async function startFleet(scope, hosts, ...flags) {
  // A second copy of a folder would be a second origin.
  const start = (ns) => startWithNbd(scope, { ns, cluster: '', discovery: ['lan', 'exchange'], args: ['--files.copies=1'] });
  const nodes = [await start(hosts[0])];
  await formCluster(nodes);
  const invitation = await nodes[0].quiet('cluster', 'invite', '--reusable', ...flags);
  for (const ns of hosts.slice(1)) {
    nodes.push(await start(ns));
    await joinAll(nodes.slice(-1), invitation);
  }
  return nodes;
}

async function runCase(scope, c, ways, runs) {
  const hosts = await createLan(scope, c.hosts,
    (i) => c.mbit && c.mbit / (c.impaired === 'slow' && i >= countUnimpaired(c) ? 10 : 1));
  const results = Object.fromEntries(ways.map((way) => [way, []]));
  const record = (way, result) => {
    note(`${titleOf(c)}, ${way}: ${JSON.stringify(result)}`);
    results[way].push(result);
  };
  // Idle nodes would take CPU time from libtorrent, so it runs before they start.
  for (let i = 0; i < runs && results.libtorrent; i++) record('libtorrent', await withLibtorrent(scope, c, hosts));
  for (const flags of [[], ['--consumer']]) {
    const own = ways.filter((way) => way !== 'libtorrent' && (c.hasConsumers || way === 'rollout') === (flags.length > 0));
    if (own.length === 0) continue;
    await scoped(async (fleet) => {
      const nodes = await startFleet(fleet, hosts, ...flags);
      for (let i = 1; i <= runs; i++)
        for (const way of own) record(way, await withFirn(scope, c, hosts, nodes, way, i));
    });
  }
  return results;
}

export async function compareFleets(o) {
  const rows = [];
  for (const c of CASES) {
    const ways = c.ways.filter((way) => new RegExp(o.path).test(`${titleOf(c)}, ${way}`));
    if (ways.length === 0) continue;
    const results = await scoped((scope) => runCase(scope, c, ways, o.pairs));
    const middle = (way, field) => median(results[way].map((result) => result[field]));
    reportFields(titleOf(c), [results.rollout, results.libtorrent], ['seconds', ...c.mbit ? ['origin'] : []]);
    const cell = (isKnown, value) => isKnown ? value().toFixed(2) : '';
    rows.push(...ways.map((way) => [`${titleOf(c)}, ${way}`, spread(results[way].map((r) => r.seconds), 1),
      cell(c.mbit, () => middle(way, 'seconds') / copySeconds(c)),
      cell(results.libtorrent, () => middle(way, 'seconds') / middle('libtorrent', 'seconds')),
      cell(c.mbit, () => middle(way, 'origin')), cell(c.mbit, () => middle(way, 'perHost')),
      middle(way, 'cpu').toFixed(2)]));
  }
  return table('30 MiB from one host to all others', ['', 'seconds', 'divided by one copy', 'divided by libtorrent',
    'copies from the origin', 'copies for each host', 'CPU seconds for each host'], rows);
}
