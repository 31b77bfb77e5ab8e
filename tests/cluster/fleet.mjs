// Measurements of large clusters of real nodes; ./run describes them. Each node has default
// settings, an address of its own behind an Ethernet MTU, and its data in memory.
//
//   fleet.mjs NAME [NODES] [TIMES]

import { execFileSync, spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

import { median, MiB, note, table } from '../bench/runs.mjs';
import { formCluster, startNode, untilVoters } from '../node/lib/cluster.mjs';
import { bytesOf, cpuOf, Fleet, givePriority, mapLimited, untilEach, watchIdle } from '../node/lib/fleet.mjs';
import { Netns } from '../node/lib/netns.mjs';
import { guard, scoped, tempDir } from '../node/lib/scope.mjs';
import { callerOf } from '../soak/weeks/model/socket.mjs';

const BATCH = 15;
const JOIN_LIMIT_S = 90;
const SETTLE_MS = 90_000; // unused connections are closed after a minute
// Each document is synced every five minutes. A shorter watch would include that traffic only by chance.
const WATCH_MS = 300_000;
const KEYS_LIMIT_MS = 600_000;
const WAIT_LIMIT_KB = 500;

const rows = [];

function report(what, value, limit) {
  const isMissed = value > limit;
  if (isMissed) process.exitCode = 1;
  rows.push([what, value.toFixed(2), limit === undefined ? '' : `${limit}${isMissed ? ' MISSED' : ''}`]);
  note(rows.at(-1).join('  '));
}

const createFleet = (scope, args) => Fleet.create(scope,
  { args, ms: 180_000, address: (i) => `10.77.${1 + Math.floor(i / 250)}.${1 + i % 250}` });

async function growTo(fleet, size) {
  while (fleet.nodes.length < size) {
    await fleet.grow(Math.min(BATCH, size - fleet.nodes.length));
    note(`${fleet.nodes.length} members`);
  }
}

/** Returns the mean CPU time of a node from its start until 10 s after the last node is ready. */
const joinAtOnce = (size) => scoped(async (scope) => {
  const fleet = await createFleet(scope);
  const start = performance.now();
  await fleet.grow(size - 1);
  report(`${size} nodes join at once, s`, (performance.now() - start) / 1000, JOIN_LIMIT_S);
  await sleep(10_000);
  const cpu = fleet.nodes.reduce((sum, node) => sum + cpuOf(node), 0) / size;
  report(`CPU time of each of ${size} nodes, s`, cpu);
  return cpu;
});

async function join(size = 64) {
  const small = await joinAtOnce(16);
  report(`CPU time of a node at ${size} / at 16`, await joinAtOnce(size) / small, 5);
}

/** Half of the nodes join through the API, which makes one attempt. The others find the invitation
 * in cluster.join_file. A node that is not ready within the limit counts as missing. */
const overload = (size = 45, loops = 45) => scoped(async (scope) => {
  const fleet = await createFleet(scope);
  const file = `${tempDir(scope)}/invitation`;
  const joiners = await mapLimited(Array.from({ length: size - 1 }), BATCH,
    (_, i) => fleet.startNode(i % 2 ? { FIRN_CLUSTER_JOIN_FILE: file } : {}));
  const nodes = [fleet.founder, ...joiners];
  // The loops wait for their input, because this process would start them slowly beside each other.
  const busy = Array.from({ length: loops },
    () => guard(spawn('sh', ['-c', 'read -r go; while :; do :; done'], { stdio: ['pipe', 'ignore', 'ignore'] })));
  await fleet.founder.api('POST', '/cluster/invitations', { json: {} }); // loads fetch()
  for (const loop of busy) loop.stdin.end();
  const start = performance.now();
  const seconds = () => (performance.now() - start) / 1000;
  let left = nodes;
  let refused = 0;

  writeFileSync(file, fleet.invitation);
  const joins = joiners.filter((_, i) => i % 2 === 0).map((node) =>
    node.api('POST', '/cluster/join', { json: { code: fleet.invitation } }).catch(() => refused++));
  while (left.length > 0 && seconds() < JOIN_LIMIT_S) {
    await sleep(2000);
    const states = await Promise.all(left.map((node) => node.api('GET', '/cluster').catch(() => ({}))));
    left = left.filter((_, i) => states[i].members?.length !== size || states[i].keys.state !== 'ready');
    note(`${size - left.length} nodes are ready after ${seconds().toFixed(0)} s`);
  }
  report(`${size} nodes join beside ${loops} busy loops, s`, seconds(), JOIN_LIMIT_S);
  report('% of a core that a busy loop got', 100 * cpuOf(busy[0]) / seconds());
  for (const loop of busy) loop.kill('SIGKILL');
  report('CPU time of the founder, s', cpuOf(fleet.founder));
  report('CPU time of the median node, s', median(nodes.map(cpuOf)));
  await Promise.all(joins);
  report('nodes that are not ready', left.length, 0);
  report('failed joins through the API', refused, 0);
  for (const result of ['ok', 'failed']) {
    const counts = await mapLimited(nodes, 4,
      (node) => node.metric(`firn_quic_handshakes_total{result="${result}"}`));
    report(`handshakes of all nodes, ${result}`, counts.reduce((a, b) => a + b));
  }
});

const rollout = (size = 64, times = 5) => scoped(async (scope) => {
  const fleet = await createFleet(scope);
  const runs = [];
  await growTo(fleet, size);
  await sleep(30_000);
  for (let i = 0; i < times; i++) {
    const start = performance.now();
    const copies = await fleet.rollOut(`image-${i}`, 30 * MiB);
    runs.push({ ...copies, seconds: (performance.now() - start) / 1000 });
    note(JSON.stringify(runs[i]));
    await sleep(5000);
  }
  const all = (what) => runs.map((run) => run[what]);
  report(`copies that the origin sends to ${size} nodes, median`, median(all('fromOrigin')), 3);
  report('the same, most', Math.max(...all('fromOrigin')), 3);
  report('copies that the busiest other node sends, median', median(all('fromOther')));
  report('time, s, median', median(all('seconds')));
});

async function measureIdle(fleet) {
  const size = fleet.nodes.length;
  await sleep(SETTLE_MS);
  const leader = fleet.nodes.indexOf(await fleet.leader());
  const idle = await watchIdle(fleet.nodes, WATCH_MS);
  report(`${size} idle nodes: datagrams/s, median`, median(idle.datagrams), 40);
  report('datagrams/s, mean, counted by the kernel', idle.kernelDatagrams);
  report('datagrams/s, leader', idle.datagrams[leader]);
  report('% of a core, median', 100 * median(idle.cpu), 1);
  report('% of a core, leader', 100 * idle.cpu[leader], 3);
  report('resident MiB, most', Math.max(...idle.memory) / MiB, 64);
}

const idle = (size = 100) => scoped(async (scope) => {
  const fleet = await createFleet(scope);
  for (const step of size > 30 ? [30, size] : [size]) {
    await growTo(fleet, step);
    await measureIdle(fleet);
  }
  await fleet.fetchEverywhere();
  report('nodes that fetched by name, by hash and as an image', size);
  await fleet.callEverywhere();
  report('nodes that called all others', size);
});

const churn = (size = 300) => scoped(async (scope) => {
  const fleet = await createFleet(scope, ['--cluster.expire_after=20s']);
  const settled = async () => {
    await sleep(SETTLE_MS);
    return watchIdle(fleet.nodes, WATCH_MS);
  };
  await growTo(fleet, 5);
  const before = await settled();
  for (let done = 0; done < size; done += 10) {
    await fleet.churn(Math.min(10, size - done));
    note(`${Math.min(done + 10, size)} ephemeral nodes have come and gone`);
  }
  await fleet.untilExpired();
  const after = await settled();
  // Ranks are compared, not nodes, because another node may have become the leader.
  for (const what of ['datagrams', 'memory']) {
    for (const { [what]: values } of [before, after]) values.sort((a, b) => a - b);
    note(`${what} before: ${before[what].map(Math.round)}; after: ${after[what].map(Math.round)}`);
    report(`${what} after ${size} ephemeral nodes / before, most`,
      Math.max(...after[what].map((value, i) => value / before[what][i])), 1.5);
  }
  // Resident memory includes pages of programs, which the kernel can evict at any time.
  report('private MiB before, most', Math.max(...before.privateMemory) / MiB);
  report('private MiB after, most', Math.max(...after.privateMemory) / MiB);
});

/** Starts a node in the namespace `ns`. Clients use its Unix socket, which needs no relay process. */
async function startHost(scope, ns, env) {
  const socket = `${tempDir(scope)}/api`;
  await ns.ip('-6', 'address', 'flush', 'dev', 'eth0'); // bytesOf() counts only IPv4
  const node = await startNode(scope, { name: ns.label, ns, env, relay: '127.0.0.1:0', discovery: ['lan', 'exchange'],
    args: [`--http.listen=127.0.0.1:0,unix:${socket}`], cli: { url: `unix:${socket}` } });
  scope.after(() => node.kill9());
  return Object.assign(node, { name: ns.label, call: callerOf(socket) });
}

/** Writes `key`, and calls `onRead(node)` as soon as each of `consumers` has it. */
async function spreadKey(member, consumers, key, onRead) {
  const path = `/api/v1/cluster/kv/${key}`;
  const succeeds = (request) => request.then(({ status }) => status < 300, () => false);
  await untilEach([member], 'the key is written', () => succeeds(member.call('PUT', path, { body: '1' })), KEYS_LIMIT_MS);
  await untilEach(consumers, 'every consumer reads the key', async (node) => {
    const isRead = await succeeds(node.call('GET', `${path}?consistency=local`)) && await succeeds(node.call('GET', path));
    if (isRead) onRead?.(node);
    return isRead;
  }, KEYS_LIMIT_MS);
}

/** The members' machines are up during the wait, so each datagram to them also causes an ICMP error.
 * The members have priority, because each would otherwise get only a hundredth of a core. */
const wait = (size = 250, seconds = 120) => scoped(async (scope) => {
  const hosts = await Netns.lan(scope, 3 + size);
  const members = await mapLimited(hosts.slice(0, 3), 3, (ns) => startHost(scope, ns));
  await formCluster(members);
  await untilVoters(members, 3);
  const env = { FIRN_CLUSTER_JOIN: await members[0].quiet('cluster', 'invite', '--consumer', '--reusable') };
  givePriority(members);
  const consumers = [];
  for (let at = members.length; at < hosts.length; at += BATCH) {
    const batch = await mapLimited(hosts.slice(at, at + BATCH), 4, (ns) => startHost(scope, ns, env));
    await untilEach(batch, 'the consumers join', async (node) => (await node.api('GET', '/cluster')).state === 'member');
    note(`${consumers.push(...batch)} consumers have joined`);
  }
  await spreadKey(members[0], consumers, 'joined');
  await sleep(10_000); // for the addresses of the neighbours

  const before = new Map(consumers.map((node) => [node, bytesOf(node)]));
  const kBOf = (node) => (bytesOf(node) - before.get(node)) / 1000;
  const boot = (nodes) => mapLimited(nodes, 8, (node) => node.restart({ samePort: true, sameHttp: true }));
  await Promise.all([...members, ...consumers].map((node) => node.kill9()));
  await boot(consumers);
  await sleep(1000 * seconds);
  report(`kB in and out of each of ${size} consumers in ${seconds} s without members, median`, median(consumers.map(kBOf)));
  report('CPU time of a consumer until then, s, median', median(consumers.map(cpuOf)));

  const [start, moved] = [performance.now(), []];
  await boot(members);
  givePriority(members);
  await spreadKey(members[0], consumers, 'returned', (node) => moved.push(kBOf(node)));
  report('all consumers read the keys, s after the members start', (performance.now() - start) / 1000);
  report('kB until a consumer reads the keys, median', median(moved));
  report('the same, most', Math.max(...moved), WAIT_LIMIT_KB);
  await Promise.all(consumers.map((node) => node.kill9()));
});

if (readFileSync('/proc/net/dev', 'latin1').match(/^ *\S+:/gm).length !== 1) {
  throw new Error('these measurements need a network namespace of their own');
}
execFileSync('ip', ['link', 'set', 'lo', 'mtu', '1500']);
execFileSync('ip', ['addr', 'add', '10.77.0.1/16', 'dev', 'lo']);
process.env.FIRN_TMP ??= '/dev/shm';

const [name, ...numbers] = process.argv.slice(2);
await { join, overload, rollout, idle, churn, wait }[name](...numbers.map((n) => Number(n) || undefined));
console.log(`${table(name, ['', 'measured', 'limit'], rows)}\n`);
