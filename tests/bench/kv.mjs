// Writes that most of three machines have on disk: the keys of a cluster beside etcd, both
// asked by wrk at their leader. And limits on how long a write may wait.

import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

import { keysOf, startCluster } from '../node/lib/cluster.mjs';
import { callKey, fillLinks, heartbeats, keyPath, killLeader, leaderOf, startOnSlowLinks } from '../node/lib/kv.mjs';
import { netnsMissing } from '../node/lib/netns.mjs';
import { scoped } from '../node/lib/scope.mjs';
import { until } from '../node/lib/wait.mjs';
import { freePort } from './nginx.mjs';
import { inTurn, median, note, spread, table } from './runs.mjs';

const KEYS = 100;
const SECONDS = 3;
const value = 'x'.repeat(256);
const base64 = (text) => Buffer.from(text).toString('base64');

/** Three etcd on this machine; gives the URL of the one that leads. */
async function startEtcd(scope, dir) {
  const members = [];
  for (let i = 0; i < 3; i++)
    members.push({ name: `m${i}`, peer: await freePort(), client: await freePort() });
  const url = (port) => `http://127.0.0.1:${port}`;
  for (const { name, peer, client } of members) {
    const child = spawn('etcd', ['--name', name, '--data-dir', join(dir, name),
      '--listen-peer-urls', url(peer), '--initial-advertise-peer-urls', url(peer),
      '--listen-client-urls', url(client), '--advertise-client-urls', url(client),
      '--initial-cluster', members.map((m) => `${m.name}=${url(m.peer)}`).join(),
      '--log-level', 'error'], { stdio: 'ignore' });
    process.once('exit', () => child.kill('SIGKILL'));
    scope.after(async () => {
      const ended = once(child, 'exit');
      child.kill('SIGTERM');
      await ended;
    });
  }
  return until('etcd has a leader', async () => {
    for (const { client } of members) {
      const status = await fetch(`${url(client)}/v3/maintenance/status`,
        { method: 'POST', body: '{}' }).then((r) => r.json()).catch(() => ({}));
      if (status.leader && status.leader === status.header?.member_id) return url(client);
    }
    return undefined;
  });
}

/** One run of wrk with so many clients. */
function load(url, connections, args) {
  return async () => {
    const { stdout } = await promisify(execFile)('wrk', ['-t', '1', '-c', connections,
      '-d', `${SECONDS}s`, '-s', join(import.meta.dirname, 'writes.lua'), url, '--', ...args]);
    const r = JSON.parse(stdout.trim().split('\n').at(-1));
    if (r.errors > 0) throw new Error(`wrk: ${r.errors} errors\n${stdout}`);
    return { seconds: r.seconds, rate: r.requests / r.seconds, p50: r.p50, p99: r.p99 };
  };
}

export async function compareKeys({ dir, pairs }) {
  return scoped(async (scope) => {
    const names = Array.from({ length: KEYS }, (_, i) => `bench/${i}`);
    const [firnList, etcdList] = [join(dir, 'firn-keys'), join(dir, 'etcd-keys')];
    writeFileSync(firnList, names.map((key) => `${keyPath(key)}\t${value}\n`).join(''));
    writeFileSync(etcdList, names.map((key) => `/v3/kv/put\t${
      JSON.stringify({ key: base64(key), value: base64(value) })}\n`).join(''));
    note('keys: three nodes, three etcd');
    const leader = await leaderOf(await startCluster(scope, 3));
    const etcd = await startEtcd(scope, dir);
    const rows = [];
    for (const connections of [1, 64]) {
      const r = await inTurn(pairs, {
        firn: load(leader.url('/'), connections, ['PUT', 'application/octet-stream', firnList]),
        etcd: load(etcd, connections, ['POST', 'application/json', etcdList]),
      }, { writes: false });
      const row = (what, of, digits, ratio) => {
        const [a, b] = [r.firn.map(of), r.etcd.map(of)];
        rows.push([`${what}, ${connections} at once`, spread(a, digits), spread(b, digits),
          ratio(median(a), median(b)).toFixed(2)]);
      };
      row('writes per second', (x) => x.rate, 0, (a, b) => a / b);
      row('median, ms', (x) => x.p50, 2, (a, b) => b / a);
      row('99 % within, ms', (x) => x.p99, 2, (a, b) => b / a);
    }
    return table('Keys that three machines agree on, values of 256 bytes',
      ['', 'Firn', 'etcd', 'Ratio'], rows);
  });
}

// ---- limits -------------------------------------------------------------------
//
// Each function gives rows of [what, measured, limit, is it met?].

const BUSY_SECONDS = 5;

async function timed(work) {
  const began = performance.now();
  await work();
  return performance.now() - began;
}

async function write(node, key, options) {
  const answer = await callKey(node, 'PUT', key, { body: value, ...options });
  if (answer.status !== 200) throw new Error(`PUT ${key}: ${answer.status} ${answer.value}`);
  return answer;
}

const below = (what, ms, limit) => [what, `${ms.toFixed(1)} ms`, `below ${limit} ms`, ms < limit];

async function measureDelays(scope) {
  const nodes = await startCluster(scope, 3);
  const leader = await leaderOf(nodes);

  // A write must not wait for the next heartbeat.
  const afterPause = [];
  for (let i = 0; i < 15; i++) {
    await sleep(130);
    afterPause.push(await timed(() => write(leader, 'k')));
  }

  const { revision } = await write(leader, 'short', { query: '?ttl=1' });
  const expiry = await timed(() => nodes.find((node) => node !== leader)
    .api('GET', `/cluster/changes?prefix=short&since=${revision}&wait=10`));

  const failovers = [];
  for (let i = 0; i < 3; i++) failovers.push(await killLeader(nodes, `value ${i}`));

  for (const node of nodes) await node.kill9();
  for (const node of nodes) await node.restart({ samePort: true });
  const afterRestart = await timed(() => write(nodes[2], 'k'));

  return [
    below('a write after a pause, median', median(afterPause), 15),
    ['a key with a ttl of 1 s expires', `${expiry.toFixed(1)} ms`, '700 to 4000 ms',
      expiry > 700 && expiry < 4000],
    below('a write after the leader is killed, worst', Math.max(...failovers), 3000),
    below('a write after all nodes are restarted', afterRestart, 2000),
  ];
}

async function measureFullLinks(scope) {
  const nodes = await startOnSlowLinks(scope);
  const leader = await leaderOf(nodes);
  const { term } = await keysOf(leader);
  const { all, late } = await heartbeats(leader, () => fillLinks(scope, nodes, BUSY_SECONDS));
  const elections = (await keysOf(leader)).term - term;
  return [
    ['elections while the links are full', `${elections}`, 'none', elections === 0],
    ['heartbeats slower than 50 ms meanwhile', `${late} of ${all}`,
      `1 % of more than ${BUSY_SECONDS * 10}`, all > BUSY_SECONDS * 10 && late <= all / 100],
  ];
}

/** Fails if a limit is not met. */
export async function checkKeyLimits({ build }) {
  process.env.WAN_LINK ??= join(build, 'tests/tools/wan_link');
  note('keys: limits');
  const rows = await scoped(measureDelays);
  const missing = netnsMissing();
  if (missing) note(`keys: full links are skipped: ${missing}`);
  else rows.push(...await scoped(measureFullLinks));
  const text = table('Limits of consistent keys', ['', 'Measured', 'Limit', 'Met'],
    rows.map(([what, measured, limit, isMet]) => [what, measured, limit, isMet ? 'yes' : 'NO']));
  if (rows.some(([, , , isMet]) => !isMet)) throw new Error(`a limit is not met\n${text}`);
  return text;
}
