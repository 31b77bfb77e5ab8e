// The cost of each step of a deployment for one consumer, at several sizes of the fleet. All hosts share
// the cores, so the CPU time and the counters compare sizes better than the seconds do.

import { randomBytes, randomFillSync } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { countersOf, Deployment } from '../node/lib/deployment.mjs';
import { cpuOf, mapLimited, processesOf, untilEach } from '../node/lib/fleet.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { untilIdle } from './fleet.mjs';
import { createLan } from './lan.mjs';
import { median, MiB, note, spread, table } from './runs.mjs';

const MEMBERS = 3;
const SIZE = 8 * MiB;
const LIMIT_MS = 300_000;
const IDLE_MS = 20_000;
const STARVED_MS = 60_000;
const STARVED_CORES = 0.1;
const SLICE_MS = 10;

const sum = (values) => values.reduce((all, value) => all + value, 0);

/** Suspends the nodes whenever they have used more than STARVED_CORES in total. */
async function starve(nodes) {
  const [start, before] = [performance.now(), sum(nodes.map(cpuOf))];
  const elapsedMs = () => performance.now() - start;
  while (elapsedMs() < STARVED_MS) {
    const pids = nodes.flatMap(processesOf);
    try {
      for (const pid of pids) process.kill(pid, 'SIGSTOP');
      const dueMs = 1000 * (sum(nodes.map(cpuOf)) - before) / STARVED_CORES;
      await sleep(Math.max(0, Math.min(dueMs, STARVED_MS) - elapsedMs()));
    } finally {
      for (const pid of pids) process.kill(pid, 'SIGCONT');
    }
    await sleep(SLICE_MS);
  }
}

async function startFollowers(scope, { consumers }) {
  const dir = tempDir(scope);
  for (const node of consumers) {
    const child = node.spawn(['follow', 'app', join(dir, node.name), '--health', 'true']);
    scope.after(() => child.kill('SIGKILL') && child.done);
  }
  await untilEach(consumers, 'every host follows', (node) => existsSync(join(dir, node.name, 'app.conf')), LIMIT_MS);
}

/** The costs include the work that follows the step. They are means for one consumer, except `memberCpu`. */
async function measure(fleet, run) {
  const all = () => [...fleet.members, ...fleet.consumers];
  const readCounters = async () => new Map(await mapLimited(fleet.consumers, 4, async (node) => [node.pid, await countersOf(node)]));
  const readCpu = () => new Map(all().map((node) => [node.pid, cpuOf(node)]));
  const readTerm = () => fleet.members[0].metric('firn_raft_term');
  const [term, before, cpuBefore, start] = [await readTerm(), await readCounters(), readCpu(), performance.now()];
  await run();
  const seconds = (performance.now() - start) / 1000;
  await untilIdle(all());
  const [cpuAfter, after] = [readCpu(), await readCounters()];
  const cpu = ({ pid }) => 1000 * (cpuAfter.get(pid) - (cpuBefore.get(pid) ?? 0));
  const mean = (of) => sum(fleet.consumers.map(of)) / fleet.consumers.length;
  const counted = (name) => mean(({ pid }) => after.get(pid)[name] - (before.get(pid)?.[name] ?? 0));
  return { seconds, cpu: mean(cpu), kB: counted('bytes') / 1000, messages: counted('messages'), handshakes: counted('handshakes'),
    memberCpu: Math.max(...fleet.members.map(cpu)), elections: await readTerm() - term };
}

async function runSteps(scope, count) {
  const fleet = await Deployment.create(scope, MEMBERS, { hosts: await createLan(scope, count, () => undefined), ms: LIMIT_MS });
  const [image, folder, results] = [randomBytes(SIZE), tempDir(scope), {}];
  const step = async (name, run) => {
    results[name] = await measure(fleet, run);
    note(`${count} hosts, ${name}: ${JSON.stringify(results[name])}`);
    return results[name];
  };
  const publish = (text, ...flags) => {
    writeFileSync(join(folder, 'app.conf'), text);
    return fleet.run('publish', 'app', folder, ...flags);
  };
  await step('all join', () => fleet.join(count - MEMBERS));
  await step('idle', () => sleep(IDLE_MS));
  await step('an image of 8 MiB', () => fleet.release(image));
  await step('an update of 4 KiB', () => fleet.release(randomFillSync(image, 0, 4096)));
  await step('followers start', () => publish('1').then(() => startFollowers(scope, fleet)));
  await step('a revision in stages', () => publish('2', '--stages', '1,25%,100%', '--settle', '1s', '--wait'));
  for (const command of ['status', 'doctor']) await step(command, () => fleet.run(command));
  await step('all restart', () => fleet.restart());
  const deliver = await fleet.addVersion(randomBytes(SIZE));
  const starved = await step('an image, after a minute on a tenth of a core',
    () => Promise.all([starve([...fleet.members, ...fleet.consumers]), deliver()]));
  starved.seconds -= STARVED_MS / 1000;
  return results;
}

export async function measureFleetGrowth(o) {
  if (!o.hosts.every((count) => Number.isInteger(count) && count > MEMBERS))
    throw new Error(`--hosts must be whole numbers above ${MEMBERS}`);
  const runs = o.hosts.map(() => []);
  for (let i = 0; i < o.pairs; i++)
    for (const [size, count] of o.hosts.entries()) runs[size].push(await scoped((scope) => runSteps(scope, count)));
  const rows = Object.keys(runs[0][0]).flatMap((step) => o.hosts.map((count, size) => {
    const values = (field, at = size) => runs[at].map((run) => run[step][field]);
    const cell = (field) => median(values(field)).toFixed(0);
    const growth = (field) => median(values(field, 0)) > 0 ? (median(values(field)) / median(values(field, 0))).toFixed(2) : '';
    return [`${step}, ${count} hosts`, spread(values('seconds')), cell('cpu'), growth('cpu'), cell('kB'), growth('kB'),
      cell('messages'), cell('handshakes'), cell('memberCpu'), sum(values('elections'))];
  }));
  const ratio = `divided by ${o.hosts[0]} hosts`;
  return table('The cost for each consumer', ['', 'seconds', 'CPU ms', ratio, 'kB in and out', ratio, 'messages', 'handshakes',
    'CPU ms of the busiest member', 'elections'], rows);
}
