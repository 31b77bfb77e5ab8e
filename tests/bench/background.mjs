// A TCP flow of a host's users beside a rollout, with and without --background, a background
// rollout on idle links whose delay varies, and a critical download beside a low one.

import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { admit, formCluster, startNode } from '../node/lib/cluster.mjs';
import { writeRandom } from '../node/lib/content.mjs';
import { Netns } from '../node/lib/netns.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { createLan, hasCodel, queueFairly, queueWithCodel } from './lan.mjs';
import { note, reportFields, spread, table } from './runs.mjs';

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
  { title: 'download with jitter', mbit: 20, sources: 1, targets: 1, link: { jitter: 5, buffer: 34 } },
  { title: 'download over a WAN', mbit: 20, sources: 1, targets: 1, link: { delay: 10, buffer: 84 } },
  { title: 'upload behind fq_codel', mbit: 8, sources: 1, targets: 1, isUpload: true, isCodel: true },
];

const WAN_MBIT = 20;
const ADAPT_S = 20;
/** Options of wan_link, whose delays apply in each direction. The queue holds 50 ms. */
const WAN = { rate: WAN_MBIT, delay: 10, buffer: 84 };
const IDLE_LINKS = {
  'constant delay': {},
  'jitter from the start': { jitter: 5 },
  'jitter that begins later': { 'later-jitter': 5 },
  'a step of 8 ms': { 'later-delay': 4 },
  'a step of 40 ms': { 'later-delay': 20 },
  'a round trip of 300 ms': { delay: 150 },
};

const TIMED_BYTES = 12 << 20;
const STALL_S = 2;
/** The queues of the link hold 20 ms and 500 ms. A normal download shares the link, and serves as the control. */
const PRIORITY_CASES = {
  'one source': { priority: 'critical', sources: 1, buffer: 34 },
  'two sources': { priority: 'critical', sources: 2, buffer: 34 },
  'one source and a deep queue': { priority: 'critical', sources: 1, buffer: 840 },
  'two sources and a deep queue': { priority: 'critical', sources: 2, buffer: 840 },
  'two sources, as a control': { priority: 'normal', sources: 2, buffer: 34 },
};

async function createPair(scope, options) {
  const ends = [await Netns.create(scope, 'host'), await Netns.create(scope, 'peer')];
  return { ends, link: await Netns.wan(...ends, options) };
}

/** The first host has the limited link, and the last one is the other end of the user's flow. */
async function createHosts(scope, c) {
  if (!c.link) return createLan(scope, c.sources + c.targets + 1, (i) => i === 0 && c.mbit);
  const { ends: [host, peer] } = await createPair(scope, { rate: c.mbit, ...c.link });
  return [host, peer, peer];
}

async function received(host) {
  const { stdout } = await host.run('ip', ['-s', '-j', 'link', 'show', host.links[0].name]);
  return JSON.parse(stdout)[0].stats64.rx.bytes;
}

/** The share of a link that carries the bytes of `count()`. */
async function measureUse(count, mbit, seconds) {
  const [before, start] = [await count(), performance.now()];
  await sleep(seconds * 1000);
  return (await count() - before) / (performance.now() - start) / (mbit * 125);
}

async function checkRunning(origin) {
  if ((await origin.api('GET', '/images/os/stable/rollout')).state !== 'running')
    throw new Error('the rollout did not outlast the measurement');
}

async function runIdleLink(scope, options) {
  const { ends, link } = await createPair(scope, { ...WAN, ...options });
  const [target, origin] = await Promise.all(ends.map((ns) => startNode(scope, { ns, name: ns.label })));
  await formCluster([origin]);
  await admit(origin, target, '--consumer');
  const size = WAN_MBIT * 125_000 * 2 * (SETTLE_S + ADAPT_S);
  await origin.quiet('images', 'add', 'os:1', writeRandom(join(tempDir(scope), 'disk.raw'), size));
  await origin.quiet('images', 'rollout', 'os:stable', '--all', '--background');
  await origin.quiet('images', 'promote', 'os:1', 'stable');
  await sleep(SETTLE_S * 1000);
  link.kill('SIGUSR1');
  await sleep(ADAPT_S * 1000);
  const use = await measureUse(() => received(ends[0]), WAN_MBIT, ADAPT_S);
  await checkRunning(origin);
  return { idle: 100 * use };
}

/** `time` downloads a new file from the first origin, and `startOther` starts a long download from the last. */
async function startPriorityNodes(scope, { sources, buffer }) {
  const { ends } = await createPair(scope, { ...WAN, buffer });
  const [target, ...origins] = await Promise.all([ends[0], ...Array(sources).fill(ends[1])]
    .map((ns, i) => startNode(scope, { ns, name: `n${i}` })));
  const share = async (origin, size) =>
    origin.ticket(await origin.quiet('add', writeRandom(join(tempDir(scope), 'disk.raw'), size)));
  return {
    origins,
    async time(priority) {
      const ticket = await share(origins[0], TIMED_BYTES);
      const start = performance.now();
      await target.quiet('get', ticket, '--keep', '--priority', priority);
      return performance.now() - start;
    },
    async startOther(priority) {
      await target.quiet('get', await share(origins.at(-1), 4 * TIMED_BYTES), '--priority', priority, '--detach');
      await sleep(SETTLE_S * 1000);
    },
  };
}

async function runBesideLow(scope, c) {
  const { time, startOther } = await startPriorityNodes(scope, c);
  const alone = await time(c.priority);
  await startOther('low');
  return { time: 100 * await time(c.priority) / alone };
}

async function runBesideStalled(scope) {
  const { origins, time, startOther } = await startPriorityNodes(scope, { sources: 2, buffer: WAN.buffer });
  const alone = await time('low');
  await startOther('critical');
  origins[1].freeze(true);
  try {
    await sleep(STALL_S * 1000);
    return { time: 100 * await time('low') / alone };
  } finally {
    origins[1].freeze(false);
  }
}

async function runCase(scope, c, option) {
  const hosts = await createHosts(scope, c);
  const [host, user] = [hosts[0], hosts.pop()];
  const isSource = (i) => (i === 0) === Boolean(c.isUpload);
  const nodes = await Promise.all(hosts.map((ns, i) => startNode(scope, {
    ns, name: `n${i}`, discovery: ['exchange'], args: [`--node.labels=role=${isSource(i) ? 'store' : 'hv'}`] })));
  await formCluster(nodes);
  const [origin, ...others] = nodes.filter((_, i) => isSource(i));
  const size = c.mbit * 125_000 * (option === '--background' && !c.isFair && !c.isCodel && !c.link ? 1.6 : 3) * (SETTLE_S + MEASURE_S);
  await origin.addUnreplicatedFile('os:1', writeRandom(join(tempDir(scope), 'disk.raw'), size));
  for (const node of others) await node.quiet('images', 'get', '--keep', 'os:1');
  if (c.isFair) await queueFairly(host, c.mbit, [...hosts.slice(1), user]);
  if (c.isCodel) await queueWithCodel(host, c.mbit);
  host.spawn('iperf3', ['-s'], { stdio: 'ignore' });
  await origin.quiet('images', 'rollout', 'os:stable', '--where', 'role=hv', option);
  await sleep(1000);

  const flow = async (omittedS = 0) => JSON.parse((await user.run('iperf3', ['-c', host.address, '-t', `${MEASURE_S}`,
    '-O', `${omittedS}`, '-C', 'cubic', '-J', ...c.isUpload ? ['-R'] : []])).stdout).end.sum_received.bits_per_second;
  const count = async () => {
    if (c.link) return received(host);
    return c.isUpload ? host.sent() : await host.carried() - await host.sent();
  };
  const alone = await flow();
  for (let i = 0; c.isBusy && i < 2 * availableParallelism(); i++) host.spawn('sh', ['-c', 'while :; do :; done']);
  const [earlier] = await Promise.all([flow(2), sleep(1000).then(() => origin.quiet('images', 'promote', 'os:1', 'stable'))]);
  await sleep(SETTLE_S * 1000);
  const idle = await measureUse(count, c.mbit, MEASURE_S);
  const later = await flow();
  await checkRunning(origin);
  return { earlier: 100 * earlier / alone, later: 100 * later / alone, idle: 100 * idle };
}

/** Returns one row, or none if --path excludes the title. */
async function measureRows(o, title, run) {
  if (!new RegExp(o.path).test(title)) return [];
  const runs = [];
  for (let i = 0; i < o.pairs; i++) {
    runs.push(await scoped((scope) => run(scope, i + 1)));
    note(`${title}: ${Object.values(runs.at(-1)).map(Math.round).join(', ')}`);
  }
  const fields = Object.keys(runs[0]);
  reportFields(title, [runs], fields);
  return [[title, ...fields.map((field) => spread(runs.map((shares) => shares[field]), 0))]];
}

export async function compareBackground(o) {
  process.env.WAN_LINK ??= join(o.build, 'tests/tools/wan_link');
  const rows = [];
  for (const c of CASES) {
    if (c.isCodel && !await scoped(hasCodel)) {
      note(`${c.title}: skipped, because the kernel lacks fq_codel`);
      continue;
    }
    for (const option of ['--background', '--foreground'])
      rows.push(...await measureRows(o, `${c.title}, ${c.mbit} Mbit/s, ${option}`, (scope) => runCase(scope, c, option)));
  }
  const idle = [];
  for (const [title, options] of Object.entries(IDLE_LINKS)) {
    idle.push(...await measureRows(o, `idle link with ${title}, --background`,
      (scope, seed) => runIdleLink(scope, { ...options, seed })));
  }
  const priorities = [];
  for (const [title, c] of Object.entries(PRIORITY_CASES))
    priorities.push(...await measureRows(o, `${c.priority} beside low with ${title}`, (scope) => runBesideLow(scope, c)));
  priorities.push(...await measureRows(o, 'low beside a stalled critical', runBesideStalled));
  return [
    table('A TCP flow beside a rollout',
      ['Rollout', 'An earlier flow keeps, %', 'A later flow keeps, %', 'Use of the idle link, %'], rows),
    table(`A rollout on an idle link of ${WAN_MBIT} Mbit/s`, ['Rollout', 'Use of the link, %'], idle),
    table(`Priorities on a link of ${WAN_MBIT} Mbit/s`, ['Downloads', 'Time of the first, % of its time alone'], priorities),
  ].join('\n\n');
}
