// The cost of each step of a deployment for one consumer, at several sizes of the fleet. All hosts share
// the cores, so the CPU time and the counters compare sizes better than the seconds do.

import { randomBytes, randomFillSync } from 'node:crypto';
import { existsSync, writeFileSync } from 'node:fs';
import { getPriority, setPriority } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { openBrowser, openPage } from '../node/lib/browser.mjs';
import { GrowingFleet } from '../node/lib/growing_fleet.mjs';
import { bytesOf, cpuOf, givePriority, processesOf, untilEach } from '../node/lib/fleet.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { until } from '../node/lib/wait.mjs';
import { untilIdle } from './fleet.mjs';
import { createLan } from './lan.mjs';
import { median, MiB, note, reportFigure, spread, table } from './runs.mjs';

const MEMBERS = 3;
const SIZE = 8 * MiB;
const LIMIT_MS = 300_000;
const IDLE_MS = 20_000;
const STARVED_MS = 60_000;
const STARVED_CORES = 0.1;
const SLICE_MS = 10;
const THROTTLE_NICE = -20; // or the resumed nodes would use the whole budget in one slice
const STEPS = ['idle', 'image', 'config', 'ask', 'restart', 'starve'];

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

/** Waits for the first blocks, because a write that begins during the starvation may time out. */
async function starveRelease({ members, consumers }) {
  const before = sum(members.map(bytesOf));
  await until('the release is under way', () => sum(members.map(bytesOf)) > before + SIZE / 2, LIMIT_MS);
  const usual = getPriority();
  try {
    setPriority(THROTTLE_NICE);
  } catch {
    note('without the right to raise its priority, the benchmark suspends the nodes in a few long pauses');
  }
  await starve([...members, ...consumers]).finally(() => setPriority(usual));
}

async function secondsOf(run) {
  const start = performance.now();
  await run();
  return (performance.now() - start) / 1000;
}

/** The costs include the work that follows the step. They are means for one consumer, except `memberCpu`. */
async function measure(fleet, run) {
  const all = () => [...fleet.members, ...fleet.consumers];
  const ofMembers = (name) => Promise.all(fleet.members.map((node) => node.metric(name)));
  const read = async () => ({
    cpu: new Map(all().map((node) => [node.pid, cpuOf(node)])),
    bytes: sum(fleet.consumers.map(bytesOf)),
    listBytes: sum(await ofMembers('firn_cluster_member_list_bytes_total')),
    term: Math.max(...await ofMembers('firn_raft_term')),
  });
  const before = await read();
  const seconds = await secondsOf(run);
  await untilIdle(all());
  const after = await read();
  const cpu = ({ pid }) => 1000 * (after.cpu.get(pid) - (before.cpu.get(pid) ?? 0));
  const kB = (field) => (after[field] - before[field]) / 1000 / fleet.consumers.length;
  return { seconds, cpu: sum(fleet.consumers.map(cpu)) / fleet.consumers.length, kB: kB('bytes') - kB('listBytes'),
    listKB: kB('listBytes'), memberCpu: Math.max(...fleet.members.map(cpu)), elections: after.term - before.term };
}

/** The seconds until a browser with an empty cache shows the health of the cluster. */
const timeOverview = (node) => scoped(async (scope) => {
  const page = await openPage(await (await openBrowser(scope)).newContext(), node.url('/'));
  const shown = await page.waitForFunction(() => document.querySelector('.verdict[data-tone]') && performance.now());
  return await shown.jsonValue() / 1000;
});

/** Each query goes to another consumer, so that none finds the fleet view open. */
async function timeQueries({ members, consumers }) {
  const command = (name) => (node) => secondsOf(() => node.succeed([name]));
  const queries = { status: command('status'), doctor: command('doctor'), 'the overview page': timeOverview };
  const times = {};
  for (const [i, [name, time]] of Object.entries(queries).entries()) {
    times[`${name} on a member`] = await time(members[0]);
    times[`${name} on a consumer`] = await time(consumers[i % consumers.length]);
  }
  note(`${members.length + consumers.length} hosts: ${JSON.stringify(times)}`);
  return times;
}

async function runSteps(scope, count, { steps = STEPS, priority }) {
  const hosts = await createLan(scope, count, () => undefined);
  // bytesOf() counts only IPv4.
  for (const host of hosts) await host.ip('-6', 'address', 'flush', 'dev', 'eth0');
  const fleet = await GrowingFleet.create(scope, MEMBERS, { hosts, ms: LIMIT_MS });
  const [image, folder, costs] = [randomBytes(SIZE), tempDir(scope), {}];
  const step = async (name, run, uncountedMs = 0) => {
    costs[name] = await measure(fleet, run);
    costs[name].seconds -= uncountedMs / 1000;
    note(`${count} hosts, ${name}: ${Object.entries(costs[name]).map(([field, value]) => `${field} ${value.toFixed(1)}`).join(', ')}`);
  };
  const publish = (text, ...flags) => {
    writeFileSync(join(folder, 'app.conf'), text);
    return fleet.run('publish', 'app', folder, ...flags);
  };
  if (priority) givePriority(fleet.members);
  await step('all join', () => fleet.join(count - MEMBERS));
  if (steps.includes('idle')) await step('idle', () => sleep(IDLE_MS));
  if (steps.includes('image')) {
    await step('an image of 8 MiB', () => fleet.release(image));
    await step('an update of 4 KiB', () => fleet.release(randomFillSync(image, 0, 4096)));
  }
  if (steps.includes('config')) {
    await step('followers start', () => publish('1').then(() => startFollowers(scope, fleet)));
    await step('a revision in stages', () => publish('2', '--stages', '1,25%,100%', '--settle', '1s', '--wait'));
  }
  const times = steps.includes('ask') ? await timeQueries(fleet) : {};
  if (steps.includes('restart')) await step('all restart', () => fleet.restart());
  if (steps.includes('starve')) {
    const deliver = await fleet.addVersion(randomBytes(SIZE));
    await step('an image, after a minute on a tenth of a core',
      () => Promise.all([starveRelease(fleet), deliver()]), STARVED_MS);
  }
  // An orderly stop of one host after another would take longer than the steps.
  await Promise.all(fleet.consumers.map((node) => node.kill9()));
  return { costs, times };
}

function costTable(sizes, runs) {
  const rows = Object.keys(runs[0][0].costs).flatMap((step) => sizes.map((count, size) => {
    const values = (field, at = size) => runs[at].map((run) => run.costs[step][field]);
    const cell = (field) => median(values(field)).toFixed(0);
    const growth = (field) => size > 0 ? (median(values(field)) / median(values(field, 0))).toFixed(2) : '';
    return [`${step}, ${count} hosts`, spread(values('seconds')), cell('cpu'), growth('cpu'), cell('kB'), growth('kB'),
      cell('listKB'), cell('memberCpu'), sum(values('elections'))];
  }));
  const ratio = `divided by ${sizes[0]} hosts`;
  return table('The cost for each consumer', ['', 'seconds', 'CPU ms', ratio, 'kB in and out, without the member list', ratio,
    'kB of the member list', 'CPU ms of the busiest member', 'elections'], rows);
}

export async function measureFleetGrowth(o) {
  if (!o.hosts.every((count) => Number.isInteger(count) && count > MEMBERS))
    throw new Error(`--hosts must be whole numbers above ${MEMBERS}`);
  if (o.steps?.some((step) => !STEPS.includes(step))) throw new Error(`--steps must be some of ${STEPS}`);
  const sizes = o.hosts.toSorted((a, b) => a - b);
  const runs = sizes.map(() => []);
  for (let i = 0; i < o.pairs; i++)
    for (const [size, count] of sizes.entries()) runs[size].push(await scoped((scope) => runSteps(scope, count, o)));
  for (const step of Object.keys(runs[0][0].costs)) {
    reportFigure(step, [runs.at(-1)], (run) => run.costs[step].seconds);
    reportFigure(`${step}: member CPU`, [runs.at(-1)], (run) => run.costs[step].memberCpu / 1000);
  }
  const queries = Object.keys(runs[0][0].times).map((name) => [name, ...runs.map((all) => spread(all.map((run) => run.times[name])))]);
  return costTable(sizes, runs) +
    (queries.length ? `\n\n${table('Seconds for a query', ['', ...sizes.map((count) => `${count} hosts`)], queries)}` : '');
}
