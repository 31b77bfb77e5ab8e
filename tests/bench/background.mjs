// A TCP flow of a host's users beside a rollout, with and without --background.

import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { formCluster, startNode } from '../node/lib/cluster.mjs';
import { writeRandom } from '../node/lib/content.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { createLan, queueFairly } from './lan.mjs';
import { note, spread, table } from './runs.mjs';

const SETTLE_S = 4;
const MEASURE_S = 6;

/** The first host has the only limited link. It is the one target, or the one source. */
const CASES = [
  { title: 'download from 3 sources', mbit: 100, sources: 3, targets: 1 },
  { title: 'upload to 1 target', mbit: 100, sources: 1, targets: 1, isUpload: true },
  { title: 'upload to a swarm of 4', mbit: 100, sources: 1, targets: 4, isUpload: true },
  { title: 'download from 1 source', mbit: 1000, sources: 1, targets: 1 },
  { title: 'download with busy CPUs', mbit: 100, sources: 3, targets: 1, isBusy: true },
  { title: 'upload to a swarm of 4 with fair queueing', mbit: 100, sources: 1, targets: 4, isUpload: true, isFair: true },
];

async function runCase(scope, c, option) {
  const hosts = await createLan(scope, c.sources + c.targets + 1, (i) => i === 0 && c.mbit);
  const [host, user] = [hosts[0], hosts.pop()];
  const isSource = (i) => (i === 0) === Boolean(c.isUpload);
  const nodes = await Promise.all(hosts.map((ns, i) => startNode(scope, {
    ns, name: `n${i}`, discovery: ['exchange'], args: [`--node.labels=role=${isSource(i) ? 'store' : 'hv'}`] })));
  await formCluster(nodes);
  const [origin, ...others] = nodes.filter((_, i) => isSource(i));
  const size = c.mbit * 125_000 * (option === '--background' && !c.isFair ? 1.6 : 3) * (SETTLE_S + MEASURE_S);
  await origin.quiet('images', 'add', 'os:1', writeRandom(join(tempDir(scope), 'disk.raw'), size));
  for (const node of others) await node.quiet('images', 'get', '--keep', 'os:1');
  if (c.isFair) await queueFairly(host, c.mbit, [...hosts.slice(1), user]);
  host.spawn('iperf3', ['-s'], { stdio: 'ignore' });
  await origin.quiet('images', 'rollout', 'os:stable', '--where', 'role=hv', option);
  await sleep(1000);

  const flow = async (omittedS = 0) => JSON.parse((await user.run('iperf3', ['-c', host.address, '-t', `${MEASURE_S}`,
    '-O', `${omittedS}`, '-C', 'cubic', '-J', ...c.isUpload ? ['-R'] : []])).stdout).end.sum_received.bits_per_second;
  const count = async () => (c.isUpload ? host.sent() : await host.carried() - await host.sent());
  const alone = await flow();
  for (let i = 0; c.isBusy && i < 2 * availableParallelism(); i++) host.spawn('sh', ['-c', 'while :; do :; done']);
  const [earlier] = await Promise.all([flow(2), sleep(1000).then(() => origin.quiet('images', 'promote', 'os:1', 'stable'))]);
  await sleep(SETTLE_S * 1000);
  const [before, start] = [await count(), performance.now()];
  await sleep(MEASURE_S * 1000);
  const idle = (await count() - before) / (performance.now() - start) / (c.mbit * 125);
  const later = await flow();
  if ((await origin.api('GET', '/images/os/stable/rollout')).state !== 'running')
    throw new Error('the rollout did not outlast the measurement');
  return [earlier / alone, later / alone, idle].map((share) => 100 * share);
}

export async function compareBackground(o) {
  const rows = [];
  for (const c of CASES) {
    for (const option of ['--background', '--foreground']) {
      const title = `${c.title}, ${c.mbit} Mbit/s, ${option}`;
      if (!new RegExp(o.path).test(title)) continue;
      const runs = [];
      for (let i = 0; i < o.pairs; i++) {
        await scoped(async (scope) => runs.push(await runCase(scope, c, option)));
        note(`${title}: ${runs.at(-1).map(Math.round).join(', ')}`);
      }
      rows.push([title, ...runs[0].map((_, i) => spread(runs.map((run) => run[i]), 0))]);
    }
  }
  return table('A TCP flow beside a rollout',
    ['Rollout', 'An earlier flow keeps, %', 'A later flow keeps, %', 'Use of the idle link, %'], rows);
}
