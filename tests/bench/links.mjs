// Rollouts of a large image on links without a limit, with an MTU of 1,500 bytes: beside HTTPS, beside
// libtorrent, and with little memory. Each is run with --baseline, this build, and this build with --flags.

import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';

import { formCluster, joinAll } from '../node/lib/cluster.mjs';
import { writeRandom } from '../node/lib/content.mjs';
import { Firnd } from '../node/lib/firnd.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { fileOf } from '../node/lib/stored.mjs';
import { untilIdle, withLibtorrent } from './fleet.mjs';
import { createLan } from './lan.mjs';
import { createMemoryGroup } from './memory_group.mjs';
import { startNginx } from './nginx.mjs';
import { checkEqual, command, inside, inTurn, median, MiB, reportFigure, spread, table, warmMemory } from './runs.mjs';

const GB = 1e9;
const TMPFS = '/dev/shm';
const SWARM_HOSTS = 8;
const MEMORY_LIMIT = 512 * MiB;

const sum = (values) => values.reduce((all, value) => all + value, 0);
const ratio = (a, b) => (median(a) / median(b)).toFixed(2);
const secondsOf = (runs) => runs.map((run) => run.seconds);
const describeSize = (bytes) => `${Math.round(bytes / MiB)} MiB`;

const variantsOf = (o) => [
  ...o.baseline ? [{ name: 'baseline', build: o.baseline, args: [] }] : [],
  { name: 'Firn', build: o.build, args: [] },
  ...o.flags.map((flags) => ({ name: `Firn ${flags}`, build: o.build, args: flags.split(' ') })),
];

const threadSeconds = (pid) => new Map(readdirSync(`/proc/${pid}/task`).map((id) =>
  [Number(id), parseInt(readFileSync(`/proc/${pid}/task/${id}/schedstat`, 'latin1'), 10) / 1e9]));

/** Returns a function that gives a node's CPU seconds per GB since this call. The main thread runs the loop. */
function watchThreads({ pid }, size) {
  const before = threadSeconds(pid);
  return () => {
    const used = new Map([...threadSeconds(pid)].map(([id, seconds]) => [id, (seconds - (before.get(id) ?? 0)) * GB / size]));
    return { total: sum([...used.values()]), busiest: Math.max(...used.values()), loop: used.get(pid) };
  };
}

/** One rollout in a new cluster, from the first host to the others. `under` is the parent of the data directories. */
const rollOut = ({ build, args }, { hosts, file, size, under, memory }) => scoped(async (scope) => {
  const groups = memory ? hosts.map(() => createMemoryGroup(scope, memory)) : [];
  const nodes = [];
  for (const [i, ns] of hosts.entries()) {
    nodes.push(await Firnd.start(scope, { ns, cluster: '', discovery: ['lan', 'exchange'], dir: tempDir(scope, under),
      program: join(build, 'firnd'), args: [...args, `--node.labels=role=${i > 0 ? 'target' : 'origin'}`] }));
    groups[i]?.add(nodes[i].pid);
  }
  const [origin, ...targets] = nodes;
  const firn = (...words) => command(...inside(hosts[0], join(build, 'firn'), `--url=${origin.http}`, 'images', ...words, '-q'));
  await formCluster([origin]);
  await joinAll(targets, await origin.quiet('cluster', 'invite', '--reusable', '--consumer'));
  await firn('add', 'os:1', file);
  await firn('rollout', 'os:stable', '--where', 'role=target');
  await untilIdle(nodes);
  await warmMemory();

  let dirty = 0;
  const sampler = setInterval(() => { dirty = Math.max(dirty, ...groups.map((group) => group.dirty())); }, 100);
  scope.after(() => clearInterval(sampler));
  const watches = nodes.map((node) => watchThreads(node, size));
  const seconds = await firn('promote', 'os:1', 'stable', '--wait', '--timeout=3600');
  const cpu = watches.map((read) => read());

  const { hash } = await origin.api('GET', '/images/os/1');
  for (const node of targets) await checkEqual(file, fileOf(node, hash));
  return { seconds, cpu, dirty };
});

const rolloutsOf = (o, setup) => Object.fromEntries(variantsOf(o).map((variant) => [variant.name, () => rollOut(variant, setup)]));

const ofReceivers = (value) => (run) => median(run.cpu.slice(1).map(value));
const loopShare = (cpu) => 100 * cpu.loop / cpu.total;
const COSTS = {
  'CPU s per GB, all nodes': (run) => sum(run.cpu.map((cpu) => cpu.total)),
  'busiest thread of the origin, s per GB': (run) => run.cpu[0].busiest,
  'busiest thread of a receiver, s per GB': ofReceivers((cpu) => cpu.busiest),
};

/** A column for each variant. `peer` names the other program in `results`. */
function report(title, peer, { [peer]: others, ...results }) {
  const row = (name, cell) => [name, ...Object.values(results).map(cell)];
  return table(`${title}; ${peer}: ${spread(secondsOf(others))} s`, ['', ...Object.keys(results)], [
    row('seconds', (runs) => spread(secondsOf(runs))),
    row(`divided by ${peer}`, (runs) => ratio(secondsOf(runs), secondsOf(others))),
    ...Object.entries(COSTS).flatMap(([name, of]) => [row(name, (runs) => spread(runs.map(of), 2)),
      ...results.baseline ? [row('divided by the baseline', (runs) => ratio(runs.map(of), results.baseline.map(of)))] : []]),
    row("the loop's share of the origin, %", (runs) => spread(runs.map((run) => loopShare(run.cpu[0])), 0)),
    row("the loop's share of a receiver, %", (runs) => spread(runs.map(ofReceivers(loopShare)), 0)),
  ]);
}

/** Returns a function that downloads, hashes and flushes `dir`/disk.raw. */
async function startHttps(scope, [server, client], dir) {
  const [cert, key, copy] = ['cert', 'key', 'copy'].map((name) => join(dir, name));
  await command('openssl', 'req', '-x509', '-newkey', 'ed25519', '-nodes', '-subj', '/CN=bench', '-keyout', key, '-out', cert);
  const { port } = await startNginx(scope, join(dir, 'nginx'), dir, '/disk.raw', { host: server.address, cert, key }, server);
  return async () => {
    const seconds = await command(...inside(client, 'sh', '-ec',
      'curl -fsSk --noproxy "*" --tls13-ciphers TLS_AES_128_GCM_SHA256 -o "$0" "$1"; b3sum "$0"; sync "$0"',
      copy, `https://${server.address}:${port}/disk.raw`));
    rmSync(copy);
    return { seconds };
  };
}

async function createSetup(scope, count, size, parent) {
  const under = tempDir(scope, parent);
  return { hosts: await createLan(scope, count, () => undefined), file: writeRandom(join(under, 'disk.raw'), size), size, under };
}

export async function compareHttps(o) {
  const [peer, tables] = ['curl, b3sum and sync', []];
  for (const [place, parent] of [['disk', o.dir], ['memory', TMPFS]].filter(([name]) => name.includes(o.path))) {
    await scoped(async (scope) => {
      const setup = await createSetup(scope, 2, o.size, parent);
      const results = await inTurn(o.pairs, { [peer]: await startHttps(scope, setup.hosts, setup.under), ...rolloutsOf(o, setup) });
      reportFigure(place, [results.Firn, results[peer]]);
      tables.push(report(`${describeSize(o.size)} to one host, ${place}`, peer, results));
    });
  }
  return tables.join('\n\n');
}

export const compareFastSwarm = (o) => scoped(async (scope) => {
  const setup = await createSetup(scope, SWARM_HOSTS, Math.ceil(o.size / 2), o.dir);
  const libtorrent = () => scoped((run) => withLibtorrent(run, { hosts: SWARM_HOSTS }, setup.hosts, setup.size));
  const results = await inTurn(o.pairs, { libtorrent, ...rolloutsOf(o, setup) });
  reportFigure('swarm', [results.Firn, results.libtorrent]);
  return report(`${describeSize(setup.size)} in a swarm of ${SWARM_HOSTS} hosts`, 'libtorrent', results);
});

export async function measureMemoryLimit(o) {
  const [rows, smallest] = [[], {}];
  for (const size of [2 * o.size, 20 * o.size]) {
    const results = await scoped(async (scope) =>
      inTurn(o.pairs, rolloutsOf(o, { ...await createSetup(scope, 2, size, o.dir), memory: MEMORY_LIMIT })));
    for (const [name, runs] of Object.entries(results)) {
      const times = runs.map((run) => run.seconds * GB / size);
      smallest[name] ??= times;
      rows.push([`${name}, ${describeSize(size)}`, spread(times), ratio(times, smallest[name]), spread(runs.map((run) => run.dirty / MiB), 0)]);
    }
  }
  return table(`From disk to disk with ${describeSize(MEMORY_LIMIT)} of memory for each node`,
    ['', 'seconds per GB', 'divided by the smaller image', 'peak of unwritten MiB'], rows);
}
