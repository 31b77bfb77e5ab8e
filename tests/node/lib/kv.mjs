// Helpers for consistent keys: calls, fault injection, and a check that the history is
// linearizable.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { keysOf, startCluster } from './cluster.mjs';
import { random, writeRandom } from './content.mjs';
import { Netns } from './netns.mjs';
import { tempDir } from './scope.mjs';
import { STEP_MS, until } from './wait.mjs';

const API = '/api/v1/cluster';

export const keyPath = (key, query = '') =>
  `${API}/kv/${encodeURIComponent(key)}${query}`;

/** { status, revision, value, code } of a call about one key. */
export async function callKey(node, method, key, { body, headers, query, ms = STEP_MS } = {}) {
  const answer = await (node.fetchUrl ?? fetch)(node.url(keyPath(key, query)),
    { method, body, headers, signal: AbortSignal.timeout(ms) });
  const text = Buffer.from(await answer.arrayBuffer()).toString();
  const etag = answer.headers.get('etag');
  return {
    status: answer.status,
    revision: etag ? Number(JSON.parse(etag)) : undefined,
    value: text,
    code: answer.status >= 400 ? JSON.parse(text).code : undefined,
  };
}

/** The result or the problem of a transaction, with the status of the response. */
export async function transact(node, txn, { headers, ms = STEP_MS } = {}) {
  const response = await fetch(node.url(`${API}/txn`), { method: 'POST', body: JSON.stringify(txn),
    headers: { 'content-type': 'application/json', ...headers }, signal: AbortSignal.timeout(ms) });
  return { ...await response.json(), status: response.status };
}

/** Write `count` empty keys with this prefix, and return the last revision. */
export async function writeMany(node, prefix, count) {
  let next = 0;
  let last = 0;
  await Promise.all(Array.from({ length: 8 }, async () => {
    while (next < count) {
      const writes = Array.from({ length: Math.min(128, count - next) },
        () => ({ key: prefix + String(next++).padStart(7, '0'), value: '' }));
      const result = await transact(node, { writes });
      assert.equal(result.status, 200, result.detail);
      last = Math.max(last, result.revision);
    }
  }));
  return last;
}

/** The value of a key in the node's own copy, as soon as it has one. */
export async function untilLocal(node, key) {
  const { value } = await until(`the node has the key "${key}"`, async () => {
    const seen = await callKey(node, 'GET', key, { query: '?consistency=local' });
    return seen.status === 200 && seen;
  });
  return value;
}

/** Wait until the node's saved keys contain `text`. It saves them every five seconds, and a backup
 * has only these keys. */
export function untilSaved(node, text) {
  const path = join(node.dir, 'raft/state');
  return until(`the node has saved "${text}"`, () => readFileSync(path).includes(text));
}

export async function leaderOf(nodes) {
  const { leader } = await until('there is a leader', async () => {
    for (const node of nodes.filter((n) => n.isRunning)) {
      const keys = await keysOf(node).catch(() => ({}));
      if (keys.state === 'ready' && nodes.some((n) => n.isRunning && n.id === keys.leader))
        return keys;
    }
    return undefined;
  });
  return nodes.find((n) => n.id === leader);
}

/** The process that runs Raft for a node; undefined if none is running. */
export function raftProcess(node) {
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    try {
      const [, parent] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ');
      const isRaft = readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('--raft-process');
      if (Number(parent) === node.pid && isRaft) return Number(pid);
    } catch {
      // the process has exited in the meantime
    }
  }
  return undefined;
}

/** Counts the leader's messages that voters acknowledged while `work` ran, and those with a
 * round trip above 50 ms. */
export async function heartbeats(leader, work) {
  const count = async () => {
    const { body } = await leader.call('GET', '/metrics');
    return ['0.05', '\\+Inf'].map((le) => Number(new RegExp(
      `^firn_raft_round_trip_seconds_bucket\\{le="${le}"\\} (\\d+)`, 'm').exec(body)[1]));
  };
  const before = await count();
  await work();
  const after = await count();
  const [inTime, all] = after.map((n, i) => n - before[i]);
  return { all, late: all - inTime };
}

/** Kill the leader, and restart it once the others have written. Returns the milliseconds that
 * this write took. */
export async function killLeader(nodes, value) {
  const leader = await leaderOf(nodes);
  const others = nodes.filter((n) => n !== leader);
  await callKey(others[0], 'PUT', 'k', { body: `before ${value}` });
  await leader.kill9();
  const began = performance.now();
  const seen = await callKey(others[0], 'PUT', 'k', { body: value });
  const ms = performance.now() - began;
  assert.equal(seen.status, 200, seen.value);
  assert.equal((await callKey(others[1], 'GET', 'k')).value, value);
  await leader.restart({ samePort: true });
  await until('the former leader has the latest value', async () =>
    (await callKey(leader, 'GET', 'k', { query: '?consistency=local' })).value === value);
  return ms;
}

// ---- full links ---------------------------------------------------------------

const FILE_BYTES = 50_000_000;
const LINK = { rate: 100, delay: 0.5, buffer: 32 }; // packets: 4 ms when it is full

/** A cluster of three nodes on one router, each with a slow link of its own. */
export async function startOnSlowLinks(t) {
  const router = await Netns.create(t, 'router');
  await router.run('sh', ['-c', 'echo 1 > /proc/sys/net/ipv4/ip_forward']);
  const hosts = [];
  for (let i = 0; i < 3; i++) {
    const host = await Netns.create(t, `host${i}`);
    await Netns.wan(router, host, { subnet: i + 1, ...LINK });
    await host.ip('route', 'add', 'default', 'via', `10.77.${i + 1}.1`);
    hosts.push(host);
  }
  return startCluster(t, 3, { hosts });
}

/** Each node fetches one file after the other from the next node, for at least `seconds`.
 * Returns the bytes moved. */
export async function fillLinks(t, nodes, seconds) {
  const end = performance.now() + seconds * 1000;
  const dir = tempDir(t);
  let moved = 0;
  await Promise.all(nodes.map(async (node, i) => {
    const from = nodes[(i + 1) % nodes.length];
    do {
      const file = writeRandom(join(dir, String(i)), FILE_BYTES);
      const { hash } = await from.addFile(file);
      rmSync(file);
      const { bytes_done: bytes } = await node.fetch({ hash, peers: [from.id], keep: 'cache' });
      moved += bytes;
      for (const one of [node, from]) await one.call('DELETE', `/api/v1/blobs/${hash}?force=true`);
    } while (performance.now() < end);
  }));
  return moved;
}

// ---- histories ----------------------------------------------------------------

/**
 * The operations that clients have observed. Each response carries the revision of its key,
 * which determines the order of the operations. The history is linearizable if
 *
 *   - a call that began after another had ended also follows it in that order,
 *   - each revision has one value,
 *   - no rejected write is ever read.
 */
export class History {
  #keys = new Map();
  #refused = new Set();
  calls = 0;
  writes = 0;

  /** If `revision` is undefined, the write may take effect at any time. */
  add({ key, kind, value, revision, began, ended }) {
    this.calls += 1;
    if (kind === 'refused') {
      this.#refused.add(value);
      return;
    }
    if (revision === undefined) return;
    this.writes += kind === 'write';
    if (!this.#keys.has(key)) this.#keys.set(key, []);
    this.#keys.get(key).push({ kind, value, revision, began, ended });
  }

  /** Describes the first violation, or returns undefined. */
  fault() {
    for (const [key, calls] of this.#keys) {
      const fault = this.#faultOf(calls);
      if (fault) return `${key}: ${fault}`;
    }
    return undefined;
  }

  #faultOf(calls) {
    const values = new Map();
    for (const { revision, value } of calls) {
      if (value === undefined) continue;
      if (this.#refused.has(value)) return `${value} was refused, and is there`;
      const other = values.get(revision) ?? value;
      if (other !== value) return `revision ${revision} is ${other} and ${value}`;
      values.set(revision, value);
    }
    const ends = [...calls].sort((a, b) => a.ended - b.ended);
    let at = 0;
    let newest = { revision: 0 };
    for (const call of [...calls].sort((a, b) => a.began - b.began)) {
      for (; at < ends.length && ends[at].ended < call.began; at++)
        if (ends[at].revision > newest.revision) newest = ends[at];
      const isBehind = call.kind === 'write' ? call.revision <= newest.revision
        : call.revision < newest.revision;
      if (isBehind) {
        return `a ${call.kind} of revision ${call.revision} began after revision ${
          newest.revision} was seen`;
      }
    }
    return undefined;
  }
}

/**
 * The transactions and lists that clients have observed. Each transaction replaces all keys of a
 * group, which is a prefix, and each of its values is "ID:NAME,NAME…" with the names of all its
 * keys. The revision of the key store determines the order. The history is linearizable if
 *
 *   - that order agrees with real time, and no rejected transaction is ever read,
 *   - a list shows all keys of one transaction, or none,
 *   - a transaction takes effect at only one revision,
 *   - a list, and a condition that held, saw the latest change of the group.
 */
export class TransactionHistory {
  #order = new History();
  #changes = new Map(); // value, or the object of a deletion -> { group, value, revision }
  #reads = [];
  #refused = new Set();
  #fault;
  /** Deletions that are running, or whose outcome is unknown. */
  openDeletions = 0;
  counts = { transactions: 0, deletions: 0, lists: 0, refused: 0, unknown: 0 };

  /** An acknowledged change. A deletion has no value. */
  addChange({ group, value, revision, began, ended }) {
    this.counts[value ? 'transactions' : 'deletions'] += 1;
    this.#order.add({ key: 'store', kind: 'write', revision, began, ended });
    this.#noteChange({ group, value, revision });
  }

  addRefusal(value) {
    this.counts.refused += 1;
    this.#refused.add(value);
  }

  /** The group had this value, or no keys, at this revision. */
  addRead({ group, value, revision, began, ended }) {
    this.#order.add({ key: 'store', kind: 'read', revision, began, ended });
    this.#reads.push({ group, value, revision });
  }

  addList({ items, ...read }) {
    const value = items[0]?.value;
    const names = items.map((item) => item.key.slice(read.group.length)).join();
    this.counts.lists += 1;
    if (value && (items.some((item) => item.value !== value) || value.split(':')[1] !== names))
      this.#fault ??= `a list shows a part of a transaction: ${JSON.stringify(items)}`;
    if (value)
      this.#noteChange({ group: read.group, value, revision: items.at(-1).revision });
    this.addRead({ ...read, value });
  }

  #noteChange(change) {
    const known = this.#changes.get(change.value) ?? change;
    if (known.revision !== change.revision)
      this.#fault ??= `${change.value} was applied at ${known.revision} and ${change.revision}`;
    this.#changes.set(change.value ?? change, known);
  }

  /** Describes the first violation, or returns undefined. */
  fault() {
    return this.#fault ?? this.#order.fault() ?? this.#faultOfReads();
  }

  #faultOfReads() {
    const latest = new Map();
    let unexplained = 0;
    // The sort is stable, so a change precedes the reads of its revision.
    const events = [...this.#changes.values(), ...this.#reads.map((r) => ({ ...r, isRead: true }))]
      .sort((a, b) => a.revision - b.revision);
    for (const { group, value, revision, isRead } of events) {
      if (this.#refused.has(value)) return `${value} was refused, and is there`;
      const isWrong = isRead && value !== latest.get(group);
      if (isWrong && (value || ++unexplained > this.openDeletions))
        return `${group} was ${value ?? 'empty'} at revision ${revision}, not ${latest.get(group)}`;
      latest.set(group, value);
    }
    return undefined;
  }
}

let written = 0;

/** A client that reads and writes until `isOver()`. */
export async function useKeys(nodes, history, rnd, isOver, { keys = 4, ms = 4000 } = {}) {
  let last; // the latest read, for a conditional write
  while (!isOver()) {
    const node = nodes[Math.floor(rnd() * nodes.length)];
    const key = last && rnd() < 0.5 ? last.key : `k${Math.floor(rnd() * keys)}`;
    const kind = rnd() < 0.5 ? 'read' : 'write';
    const value = kind === 'write' ? `v${++written}` : undefined;
    const headers = kind === 'write' && last?.key === key
      ? { 'if-match': `"${last.revision}"` } : {};
    const began = performance.now();
    let seen;
    try {
      seen = await callKey(node, kind === 'read' ? 'GET' : 'PUT', key,
        { body: value, headers, ms });
    } catch {
      // the node did not respond, so the outcome is unknown
      await sleep(10);
    }
    const ended = performance.now();
    const base = { key, began, ended };
    last = undefined;
    if (seen === undefined || seen.status === 504) {
      history.add({ ...base, kind: 'unknown' });
    } else if (seen.status === 200) {
      history.add({ ...base, kind, revision: seen.revision, value: value ?? seen.value });
      last = { key, revision: seen.revision };
    } else if (seen.status === 412) {
      history.add({ ...base, kind: 'refused', value });
      history.add({ ...base, kind: 'read', revision: seen.revision });
    } else if (kind === 'write') {
      history.add({ ...base, kind: 'refused', value });
      await sleep(10);
    }
  }
}

async function listGroup(node, group, history, ms) {
  const began = performance.now();
  const response = await fetch(node.url(`${API}/kv?prefix=${group}`),
    { signal: AbortSignal.timeout(ms) });
  const { items, revision } = await response.json();
  if (items) history.addList({ group, items, revision, began, ended: performance.now() });
  return items;
}

async function deleteGroup(node, group, history, ms) {
  const began = performance.now();
  history.openDeletions += 1;
  const response = await fetch(node.url(`${API}/kv?prefix=${group}`),
    { method: 'DELETE', signal: AbortSignal.timeout(ms) }).catch((error) => {
    if (error.cause?.code === 'ECONNREFUSED') history.openDeletions -= 1;
    throw error;
  });
  const { deleted, revision, detail } = await response.json();
  if (response.status === 504) throw new Error(detail);
  history.openDeletions -= 1;
  const call = { group, revision, began, ended: performance.now() };
  if (deleted > 0) history.addChange(call);
  else if (deleted === 0) history.addRead(call);
}

/** `seen` is an item of an earlier list, which must be unchanged, or undefined. */
async function replaceGroup(node, group, history, ms, rnd, seen) {
  const names = ['a', 'b', 'c', 'd'].filter((_, i) => i < 2 || rnd() < 0.5);
  const value = `t${++written}:${names}`;
  const field = rnd() < 0.5 ? 'revision' : 'value';
  const began = performance.now();
  const { status, revision, deleted, detail } = await transact(node, {
    conditions: seen ? [{ key: seen.key, [field]: seen[field] }] : [],
    deletes: [{ prefix: group }],
    writes: names.map((name) => ({ key: group + name, value })),
  }, { ms });
  const call = { group, began, ended: performance.now() };
  if (status === 504) throw new Error(detail);
  if (status !== 200) {
    history.addRefusal(value);
    return;
  }
  history.addChange({ ...call, value, revision });
  if (seen)
    history.addRead({ ...call, value: seen.value, revision: revision - deleted - names.length });
}

const GROUPS = ['g0/', 'g1/'];

/** A client that lists, replaces and deletes groups of keys until `isOver()`. */
async function useTransactions(nodes, history, rnd, isOver, ms = 4000) {
  const pick = (items) => items[Math.floor(rnd() * items.length)];
  while (!isOver()) {
    const group = pick(GROUPS);
    try {
      const items = await listGroup(pick(nodes), group, history, ms);
      if (rnd() < 0.2) await deleteGroup(pick(nodes), group, history, ms);
      else await replaceGroup(pick(nodes), group, history, ms, rnd, rnd() < 0.7 && items?.[0]);
    } catch {
      history.counts.unknown += 1;
      await sleep(10);
    }
  }
}

// ---- faults -------------------------------------------------------------------

/** The process may already have exited, for example after an injected crash. */
function signal(pid, name) {
  try {
    if (pid) process.kill(pid, name);
  } catch (error) {
    if (error.code !== 'ESRCH') throw error;
  }
}

/** Faults for a node in a network namespace. Each lasts for `ms` and then repairs the node. */
export const faults = {
  async 'killed'(node, ns, ms) {
    await node.kill9();
    await sleep(ms / 4);
    await node.restart({ samePort: true });
  },
  async 'paused'(node, ns, ms) {
    const raft = raftProcess(node);
    node.freeze(true);
    signal(raft, 'SIGSTOP');
    await sleep(ms);
    signal(raft, 'SIGCONT');
    node.freeze(false);
  },
  async 'its disk stalls'(node, ns, ms) {
    const raft = raftProcess(node);
    for (let left = ms; left > 0; left -= 100) {
      signal(raft, 'SIGSTOP');
      await sleep(80);
      signal(raft, 'SIGCONT');
      await sleep(20);
    }
  },
  async 'its Raft crashes'(node) {
    signal(raftProcess(node), 'SIGKILL');
  },
  async 'cut off'(node, ns, ms) {
    await ns.setLink(ns.links[0].name, 'down');
    await sleep(ms);
    await ns.setLink(ns.links[0].name, 'up');
  },
  async 'hears nobody'(node, ns, ms) {
    await dropPackets(ns, 'input', ms);
  },
  async 'is heard by nobody'(node, ns, ms) {
    await dropPackets(ns, 'output', ms);
  },
};

/**
 * Runs clients while faults are injected one after another. Returns the histories and the list
 * of faults.
 * @param rounds how many faults
 */
export async function sufferFaults(t, nodes, hosts, { rounds, seed, clients = 4, ms = 1200,
  clock } = {}) {
  const rnd = random(seed);
  const history = new History();
  let isOver = false;
  const all = Array.from({ length: clients }, (_, i) =>
    useKeys(nodes, history, random(seed + 1000 + i), () => isOver));
  const transactions = new TransactionHistory();
  for (const i of [0, 1])
    all.push(useTransactions(nodes, transactions, random(seed + 2000 + i), () => isOver));
  const names = [...Object.keys(faults), ...(clock ? ['its clock jumps'] : []),
    'all are killed'];
  const happened = {};
  for (let i = 0; i < rounds; i++) {
    const name = names[Math.floor(rnd() * names.length)];
    const at = Math.floor(rnd() * nodes.length);
    const length = ms * (0.2 + rnd());
    happened[name] = (happened[name] ?? 0) + 1;
    if (name === 'all are killed') {
      await Promise.all(nodes.map((node) => node.kill9()));
      await Promise.all(nodes.map((node) => node.restart({ samePort: true })));
    } else if (name === 'its clock jumps') {
      clock(at, Math.floor((rnd() - 0.5) * 7200));
    } else {
      await faults[name](nodes[at], hosts[at], length);
    }
    await sleep(length * rnd());
    const crash = nodes.map((n) => /Raft process ended by signal (?!9\b).*/.exec(n.log))
      .find(Boolean);
    const fault = crash?.[0] ?? history.fault() ?? transactions.fault();
    isOver = Boolean(fault);
    if (fault) throw new Error(`seed ${seed}, after round ${i} (${name}): ${fault}`);
  }
  await until('clients have written', () =>
    history.writes > rounds && transactions.counts.transactions > rounds).finally(() => {
    isOver = true;
  });
  await Promise.all(all);
  await until('all is well again', async () =>
    (await callKey(nodes[0], 'PUT', 'end', { body: 'x' }).catch(() => ({}))).status === 200);
  for (const key of ['k0', 'k1', 'k2', 'k3']) {
    const began = performance.now();
    const { revision, value, status } = await callKey(nodes.at(-1), 'GET', key);
    if (status === 200)
      history.add({ key, kind: 'read', revision, value, began, ended: performance.now() });
  }
  for (const group of GROUPS) await listGroup(nodes.at(-1), group, transactions, STEP_MS);
  const fault = history.fault() ?? transactions.fault();
  if (fault) throw new Error(`seed ${seed}, at the end: ${fault}`);
  return { history, transactions, happened };
}

async function dropPackets(ns, hook, ms) {
  const nft = (rules) => execFileSync('ip', ['netns', 'exec', ns.name, 'nft', rules]);
  nft(`add table inet cut; add chain inet cut c { type filter hook ${hook} priority 0; }; ` +
    `add rule inet cut c ${hook === 'input' ? 'iifname' : 'oifname'} != lo drop`);
  await sleep(ms);
  nft('delete table inet cut');
}
