// A large cluster whose nodes join from settings, and the scenarios that are run on it.
// cluster/fleet.test.mjs runs them on a few nodes; tests/cluster/fleet.mjs measures them on many.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { setPriority } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { keysOf } from './cluster.mjs';
import { Firnd } from './firnd.mjs';
import { anonymousBytes, children, residentBytes } from './proc.mjs';
import { removeDir, tempDir } from './scope.mjs';
import { hasFile } from './stored.mjs';
import { STEP_MS, until } from './wait.mjs';

const sum = (values) => values.reduce((a, b) => a + b, 0);

/** Maps `items` with at most `limit` concurrent calls of `fn`. */
export async function mapLimited(items, limit, fn) {
  const results = [];
  let next = 0;
  await Promise.all(Array.from({ length: limit }, async () => {
    for (let i = next++; i < items.length; i = next++) results[i] = await fn(items[i], i);
  }));
  return results;
}

/** Waits until `check` has been true once for each node. The pauses keep the observer from
 * loading a large cluster. */
export async function untilEach(nodes, what, check, ms = STEP_MS) {
  let left = nodes;
  try {
    await until(what, async () => {
      const results = await mapLimited(left, 4, check);
      left = left.filter((_, i) => !results[i]);
      await sleep(Math.min(20 * left.length, 1000));
      return left.length === 0;
    }, ms);
  } catch (e) {
    e.message += `\nmissing: ${left.map((n) => n.name).join(' ')}\n${left[0]?.log.slice(-3000)}`;
    throw e;
  }
}

/** The daemon and its Raft process. */
export const processesOf = (node) => [node.pid, ...children(node.pid)];

const MEMBER_NICE = -15;

/** Linux keeps a priority for each thread, and new threads inherit it. */
export function givePriority(nodes) {
  for (const pid of nodes.flatMap(processesOf))
    for (const thread of readdirSync(`/proc/${pid}/task`)) setPriority(Number(thread), MEMBER_NICE);
}

/** CPU time of the running threads in seconds, with the scheduler's resolution. */
export const cpuOf = (node) => sum(processesOf(node).flatMap((pid) =>
  readdirSync(`/proc/${pid}/task`).map((thread) =>
    parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'latin1'), 10)))) / 1e9;

/** Resident memory in bytes. Libraries that both processes map are counted twice. */
export const memoryOf = (node) => sum(processesOf(node).map(residentBytes));

/** The frames that the node's host has sent and the IP packets that it has received, which excludes the ARP
 * requests of other hosts. The kernel counts them, because a scrape makes a consumer fetch other hosts' state. */
export function bytesOf({ pid }) {
  const rows = (file, label) => readFileSync(`/proc/${pid}/net/${file}`, 'latin1').split('\n')
    .map((line) => line.trim().split(/[: ]+/)).filter(([first]) => first === label);
  const [[names, values], [loopback], [link]] = [rows('netstat', 'IpExt'), rows('dev', 'lo'), rows('dev', 'eth0')];
  const [received, sent] = [1, 9];
  return Number(values[names.indexOf('InOctets')]) - Number(loopback[received]) + Number(link[sent]);
}

const sent = (node, unit) => node.metric(`firn_quic_${unit}_total{direction="out"}`);

const reportsComplete = async (node, { hash }) =>
  (await node.call('GET', `/api/v1/blobs/${hash}/status`)).body.state === 'complete';

/** UDP datagrams that the kernel has sent in this network namespace. */
function kernelDatagrams() {
  const [names, values] = readFileSync('/proc/net/snmp', 'latin1').split('\n')
    .filter((line) => line.startsWith('Udp: ')).map((line) => line.split(' '));
  return Number(values[names.indexOf('OutDatagrams')]);
}

/** Watches the nodes for `ms` without a request. Returns, for each node, the datagrams sent per
 * second, the share of a core, the resident memory and its private part; and the kernel's mean of
 * datagrams per second. */
export async function watchIdle(nodes, ms) {
  const counters = () => mapLimited(nodes, 4,
    async (node) => ({ count: await sent(node, 'datagrams'), at: performance.now() }));
  const usage = () => ({ cpu: nodes.map(cpuOf), udp: kernelDatagrams(), at: performance.now() });
  const first = await counters();
  const before = usage();
  await sleep(ms);
  const after = usage();
  const last = await counters();
  const seconds = (after.at - before.at) / 1000;
  return {
    datagrams: last.map(({ count, at }, i) => 1000 * (count - first[i].count) / (at - first[i].at)),
    cpu: after.cpu.map((cpu, i) => (cpu - before.cpu[i]) / seconds),
    memory: nodes.map(memoryOf),
    privateMemory: nodes.map((node) => sum(processesOf(node).map(anonymousBytes))),
    kernelDatagrams: (after.udp - before.udp) / seconds / nodes.length,
  };
}

export class Fleet {
  /** The permanent members, beginning with the founder. */
  nodes = [];
  #started = 0;

  /** Starts the founder. `args`: flags of all nodes. `address(i)`: the IP address of node i.
   * `ms`: the time limit of each step. */
  static async create(scope, { args = [], address = () => '127.0.0.1', ms = STEP_MS } = {}) {
    const fleet = Object.assign(new Fleet(), { scope, args, address, ms });
    fleet.founder = await fleet.startNode();
    fleet.nodes.push(fleet.founder);
    fleet.invitation = await fleet.founder.quiet('cluster', 'new', 'fleet', '--reusable');
    return fleet;
  }

  /** Starts a node that is not a member yet. */
  async startNode(env) {
    const number = ++this.#started;
    const name = `n${number}`;
    const node = await Firnd.start(this.scope, {
      cluster: '', discovery: ['exchange'], env, listen: `${this.address(number)}:0`,
      args: [`--node.name=${name}`, ...this.args],
    });
    return Object.assign(node, { name });
  }

  #startJoining(count, invitation) {
    return Promise.all(Array.from({ length: count }, async () => {
      const node = await this.startNode({ FIRN_CLUSTER_JOIN: invitation });
      // The node must join before it receives any request.
      await until(`${node.name} has joined`, () => /is now a member/.test(node.log), this.ms);
      return node;
    }));
  }

  /** Starts `count` nodes at once, and waits until every node lists all members and has keys. */
  async grow(count) {
    this.nodes.push(...await this.#startJoining(count, this.invitation));
    await untilEach(this.nodes, 'every node has all members and the keys', async (node) => {
      const { members, keys } = await node.api('GET', '/cluster');
      return members?.length === this.nodes.length && keys.state === 'ready';
    }, this.ms);
  }

  async leader() {
    const { leader } = await keysOf(this.founder);
    return this.nodes.find((node) => node.id === leader);
  }

  /** Adds an image of random bytes to `node`. Returns { path, hash, bytes }. */
  async addImage(node, name, size) {
    const image = { path: `/images/${name}/1`, bytes: randomBytes(size) };
    const { hash } = await node.api('PUT', image.path, { body: image.bytes });
    return { ...image, hash };
  }

  /** Replicates a new image to all nodes. Returns how many copies the origin has sent, and
   * the most that another node has sent. `hasImage(node, image)` detects the end; the default
   * asks the node, because reading a large file repeatedly would distort a measurement. */
  async rollOut(name, size, hasImage = reportsComplete) {
    const origin = this.nodes[this.nodes.length >> 1];
    const image = await this.addImage(origin, name, size);
    const sentBytes = () => mapLimited(this.nodes, 4, (node) => sent(node, 'bytes'));
    const before = await sentBytes();
    await origin.api('PUT', `${image.path}/placement`, { json: { replicas: 'all' } });
    await untilEach(this.nodes, 'every node has the image', (node) => hasImage(node, image),
      this.ms);
    const copies = (await sentBytes()).map((bytes, i) => (bytes - before[i]) / size);
    for (const node of this.nodes) assert.ok(hasFile(node, image), `the bytes at ${node.name}`);
    const [fromOrigin] = copies.splice(this.nodes.indexOf(origin), 1);
    return { fromOrigin, fromOther: Math.max(...copies) };
  }

  /** Every node fetches by name, by hash and as an image. Each of these files exists only on one
   * other node, so that no link can serve a copy from an earlier fetch. */
  async fetchEverywhere() {
    const dir = tempDir(this.scope);
    const { nodes } = this;
    const other = (i, third) => nodes[(i + Math.ceil(third * (nodes.length - 1) / 3)) % nodes.length];
    const addFile = async (node, name) => {
      const bytes = randomBytes(50_000);
      writeFileSync(join(dir, name), bytes);
      return { bytes, hash: await node.quiet('add', join(dir, name)) };
    };
    const files = await mapLimited(nodes, 4, async (node, i) => ({
      named: await addFile(other(i, 1), `for-${node.name}.bin`),
      hashed: await addFile(other(i, 2), `other-${node.name}.bin`),
      image: await this.addImage(other(i, 3), node.name, 50_000),
    }));
    await untilEach(nodes, 'every catalogue has the image', async (node) =>
      (await node.call('GET', `/api/v1/images/${node.name}/1`)).status === 200, this.ms);
    await mapLimited(nodes, 4, async (node, i) => {
      const { named, hashed, image } = files[i];
      for (const [{ bytes }, ...command] of [[named, 'get', `for-${node.name}.bin`],
        [hashed, 'get', hashed.hash], [image, 'images', 'get', `${node.name}:1`]]) {
        const out = join(dir, `${node.name}-${command.at(-1)}.out`);
        await node.quiet(...command, '-o', out);
        assert.ok(readFileSync(out).equals(bytes), `${node.name}: ${command.join(' ')}`);
      }
    });
  }

  /** Every node forwards a request to every other node. */
  async callEverywhere() {
    await mapLimited(this.nodes, 2, async (node, i) => {
      const token = await node.quiet('token', 'new', 'calls', '--scope', 'viewer');
      const headers = { authorization: `Bearer ${token}` };
      await mapLimited(this.nodes.filter((other) => other !== node), 4, async ({ id, name }) =>
        assert.equal((await node.api('GET', `/nodes/${name}/api/v1/node`, { headers })).id, id));
      const { id, name } = this.nodes[(i + (this.nodes.length >> 1)) % this.nodes.length];
      const done = await node.cli(['--node', name, 'node', '-q'], { env: { FIRN_TOKEN: token } });
      assert.equal(done.out.trim(), id, done.err);
    });
  }

  /** `count` ephemeral nodes join, and are killed without notice. Before and after their end, a
   * new image must get three replicas on running nodes. */
  async churn(count) {
    this.ephemeral ??= await this.founder.quiet('cluster', 'invite', '--ephemeral', '--reusable');
    const workers = await this.#startJoining(count, this.ephemeral);
    await untilEach(workers, 'the ephemeral nodes have the keys',
      async (node) => (await keysOf(node))?.state === 'ready', this.ms);
    await this.#replicate(`before-${this.#started}`, [...this.nodes, ...workers]);
    for (const node of workers) {
      await node.kill9();
      removeDir(node.dir);
    }
    await this.#replicate(`after-${this.#started}`, this.nodes);
  }

  async #replicate(name, running) {
    const image = await this.addImage(this.nodes[1], name, 50_000);
    await this.nodes[1].api('PUT', `${image.path}/placement`, { json: { replicas: 3 } });
    await until(`${name} has three replicas`,
      () => running.filter((node) => hasFile(node, image)).length >= 3, this.ms);
  }

  /** Waits until only the permanent nodes are members. */
  untilExpired() {
    return untilEach(this.nodes, 'the ephemeral members have expired', async (node) =>
      (await node.api('GET', '/cluster')).members.length === this.nodes.length, 2 * this.ms);
  }
}
