// The nodes of one round, the commands that run on them, and what the test can observe there.

import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { code } from '../../../node/lib/cli.mjs';
import { clusterOf, keysOf, startNode } from '../../../node/lib/cluster.mjs';
import { FailingDisk } from '../../../node/lib/failing_disk.mjs';
import { tempDir } from '../../../node/lib/scope.mjs';
import { newPublisher } from '../../../node/lib/signing.mjs';
import { digest } from '../content.mjs';
import { LIMIT_MS } from '../site.mjs';
import { tick } from './register.mjs';
import { callerOf } from './socket.mjs';
import { Violation } from './violation.mjs';

const NAMES = ['alder', 'beech', 'cherry', 'fir', 'hazel', 'larch', 'maple', 'oak', 'pine', 'rowan', 'spruce', 'yew'];
const SETTINGS = ['--images.grace=3s', '--peers.ping_interval=1s', '--peers.dead_after=3s', '--peers.retry_max=1s',
  '--peers.connect_timeout=2s', '--transfers.connect_timeout=2s', '--cluster.replace_after=8s', '--relay.tcp=false',
  '--http.threads=1',
  // The defaults of eight cores. The model's images are too small to reach the default rate.
  '--p2p.threads=4', '--workers.threads=8', '--p2p.thread_rate=128KiB'];
/** A read may wait for minutes for an offline node or for lost content, so the test interrupts it. */
const READ_MS = 10_000;
const READ_IN_OUTAGE_MS = 2500;
const OUTPUT_SHOWN = 400;
/** The `--timeout` of a wait that need not succeed. */
const SHORT_WAIT_S = 2;

export const isNotFound = (done) => done.code === code.notFound;
export const lacksSpace = (done) => !done.isOk && /quota|no space|not fit|is free|Input\/output error/i.test(done.text);

export class Cluster {
  /** Each node has `name`, `site`, `quota` (bytes; 0: none), `isConsumer` and `isDown`. It must know
   * the writes that were acknowledged before its `currentAt`. */
  nodes = [];
  /** The commands and events so far, one line each. */
  trace = [];
  step = 0;
  /** The nodes that are down or cut off. */
  outage = [];
  /** The node that runs the commands of this step, if it can. */
  focus;
  /** The latest time at which all nodes agreed. */
  convergedAt = 0;
  /** The two keys that the nodes trust for names that begin with "signed". */
  publishers;
  /** Functions that throw unless the nodes agree on a subject. */
  agreements = [];
  /** If this is set, each node has a FailingDisk with this file system as its `disk`. */
  fileSystem;
  #scope;
  #started = 0;
  #files = 0;
  #begin = performance.now();

  /** `timeoutMs`: how long a healthy cluster may take to reach the expected state.
   * `report(violation)` receives a violation after which the model can continue; it may throw.
   * `count(name)` adds to the statistics of the run. */
  constructor(scope, timeoutMs, report, count) {
    this.#scope = scope;
    Object.assign(this, { timeoutMs, report, count });
    this.dir = tempDir(scope);
    this.publishers = [this.newPublisher(), this.newPublisher()];
  }

  newPublisher() {
    return newPublisher(this.#scope, this.newPath('key'));
  }

  /** An unused path, relative to the directory in which all commands run. */
  newPath(stem) {
    return `${stem}${++this.#files}`;
  }

  resolve(...path) {
    return join(this.dir, ...path);
  }

  digestOf(path) {
    return digest(readFileSync(this.resolve(path)));
  }

  /** Write `bytes` to the file `name` of a new folder, and return its relative path. */
  newFile(name, bytes) {
    const folder = this.newPath('in');
    mkdirSync(this.resolve(folder));
    writeFileSync(this.resolve(folder, name), bytes);
    return join(folder, name);
  }

  /** Takes effect when the node starts. */
  writeSettings(name) {
    const entries = this.publishers.map((publisher) => publisher.entry('signed*'));
    writeFileSync(this.resolve(`${name}.yaml`), `trust.publishers: ${JSON.stringify(entries)}\n`);
  }

  /** Start a node, and let it join through `member`. Without a member, it creates the cluster.
   * `replaces`: the consumer whose name and place it takes. */
  async add({ site, quota = 0, isConsumer = false, replaces }, member) {
    const serial = this.#started++;
    const name = replaces?.name ?? `${NAMES[serial % NAMES.length]}${Math.floor(serial / NAMES.length) || ''}`;
    const socket = `unix:${this.resolve(name)}.sock`;
    this.writeSettings(name);
    const disk = this.fileSystem && await FailingDisk.create(this.#scope, { type: this.fileSystem });
    assert.ok(disk || !this.fileSystem, `cannot create another disk with ${this.fileSystem}`);
    const node = await startNode(this.#scope, {
      name,
      dir: disk && join(disk.dir, 'data'),
      discovery: ['exchange'],
      cli: { url: socket, cwd: this.dir, env: { HOME: this.dir, XDG_CACHE_HOME: this.resolve('cache') } },
      args: [...SETTINGS, `--config=${this.resolve(name)}.yaml`, `--http.listen=127.0.0.1:0,${socket}`,
        `--nbd.listen=unix:${this.resolve(name)}.nbd`, `--node.labels=site=${site}`, `--store.quota=${quota}`],
    });
    this.#scope.after(() => node.kill9());
    node.call = callerOf(`${this.resolve(name)}.sock`);
    Object.assign(node, { name, disk, site, quota, isConsumer, isDown: false, currentAt: this.convergedAt });
    this.note(`${name} starts in site ${site}${disk ? ` on ${this.fileSystem}` : ''}${quota ? ` with a quota of ${quota >> 10} KiB` : ''}`);
    await this.eventually(1, 'a node cannot join', async () => {
      const invite = ['cluster', 'invite', '-q', ...isConsumer ? ['--consumer'] : [], ...replaces ? ['--replace'] : []];
      const invitation = member && (await this.succeed(member, invite)).out.trim();
      await this.succeed(node, member ? ['cluster', 'join', invitation, '-q'] : ['cluster', 'new', '-q']);
    });
    this.note(member ? `${name} joins through ${member.name}${isConsumer ? ' as a consumer' : ''}`
      : `${name} creates the cluster`);
    this.nodes.push(node);
    return node;
  }

  get isHealthy() {
    return this.outage.length === 0;
  }

  /** The nodes that are not consumers. */
  get members() {
    return this.nodes.filter((node) => !node.isConsumer);
  }

  /** The nodes on which everything fits. */
  get unlimited() {
    return this.nodes.filter((node) => node.quota === 0);
  }

  /** One of `nodes` that can run a command; undefined if there is none. */
  pick(draw, nodes = this.nodes) {
    const running = nodes.filter((node) => !node.isDown);
    const drawn = draw.pick(running);
    return running.includes(this.focus) ? this.focus : drawn;
  }

  /** The nodes that may download something. A node with a quota appears twice, because it must evict. */
  get downloaders() {
    return [...this.nodes, ...this.nodes.filter((node) => node.quota > 0)];
  }

  note(text) {
    const seconds = ((performance.now() - this.#begin) / 1000).toFixed(1);
    this.trace.push(`${`${this.step}`.padStart(4)} ${seconds.padStart(6)} s  ${text}`);
  }

  /** Wait for the process `child`, which must neither crash nor hang. It is interrupted after
   * `interruptMs`, if that is given. Adds `isOk`, `text` (both outputs) and `summary` to its result. */
  async finish(line, child, interruptMs) {
    const timer = setTimeout(() => child.kill('SIGKILL'), interruptMs ?? LIMIT_MS);
    const done = await child.done.finally(() => clearTimeout(timer));
    const text = done.out + done.err;
    const shown = (done.err || (line.includes('--json') ? '' : done.out)).trim().replaceAll(this.dir + '/', '')
      .replace(/\b([0-9a-f]{10})[0-9a-f]{54}\b/g, '$1').replace(/\s+/g, ' ').slice(0, OUTPUT_SHOWN);
    const summary = `${line} -> ${done.signal ?? `exit ${done.code}`}${shown && `: ${shown}`}`;
    const isKilled = child.killed && done.signal === 'SIGKILL';
    if (isKilled && interruptMs === undefined) throw new Violation(6, 'a command hangs', summary);
    if (!isKilled && (!Object.values(code).includes(done.code) || done.err.includes('Sanitizer')))
      throw new Violation(6, 'a command crashes', summary);
    return { ...done, isOk: done.code === 0, text, summary };
  }

  #firn(node, args, interruptMs, input) {
    const line = `${node.name}: firn ${args.join(' ').replace(/\S*\/(key\d+\.key)/, '$1')}`;
    return this.finish(line, node.spawn(args.map(String), { input }), interruptMs);
  }

  /** The Raft term; undefined if `node` misses the leader, or a member that is not part of the outage. */
  async #stableTerm(node) {
    const { keys, members } = await clusterOf(node);
    const isOut = (id) => this.outage.some((each) => each.id === id);
    return keys.state === 'ready' && !isOut(keys.leader) && members.every(({ id, state }) => state !== 'offline' || isOut(id))
      ? keys.term : undefined;
  }

  /**
   * Run a command of the sequence, which must succeed on a healthy cluster. `mayFail` is true if the
   * model's state allows any failure, or a function that accepts the allowed ones. `interruptMs`:
   * kill the command after this time, which is not a failure. `despiteOutage`: it must also succeed
   * during the outage, if its node has a leader.
   */
  run(node, args, { interruptMs, input, ...options } = {}) {
    return this.#judge(node, () => this.#firn(node, args, interruptMs, input), options);
  }

  /** Like run(), for a REST request. Adds `isOk`, `text` and `summary` to the response. */
  request(node, method, path, { body, ...options } = {}) {
    return this.#judge(node, async () => {
      const response = await node.call(method, `/api/v1${path}`, { body }).catch((error) => {
        if (error.code !== 'ECONNRESET') throw new Violation(6, 'a request gets no response', `${node.name}: ${method} ${path}: ${error}`);
        return { status: 0, body: { detail: 'the node has aborted the response' } };
      });
      const isOk = response.status >= 200 && response.status < 300;
      const text = isOk ? '' : `${response.body.code} ${response.body.detail}`;
      return { ...response, isOk, text, summary: `${node.name}: ${method} ${path} -> ${response.status} ${text || (response.body.hash?.slice(0, 10) ?? '')}` };
    }, options);
  }

  async #judge(node, attempt, { mayFail = false, despiteOutage = false }) {
    const isStrict = (this.isHealthy || despiteOutage) && mayFail !== true;
    const term = isStrict && await this.#stableTerm(node);
    const done = await attempt();
    this.note(done.summary);
    if (isStrict && done.isOk) this.count('required successes');
    if (!isStrict || done.isOk || done.signal || (mayFail && mayFail(done)) || (node.quota > 0 && lacksSpace(done)))
      return done;
    // A busy machine can stall a node for so long that the others see an outage.
    if (term === undefined || term !== await this.#stableTerm(node)) {
      this.note('the cluster has had an election or an offline member');
      this.count('failures in an unplanned outage');
    } else {
      this.report(new Violation(6, 'a command fails on a healthy cluster', done.summary));
    }
    return done;
  }

  /** Like run(), for a command on which the model depends: it is repeated after an allowed failure.
   * `isDone(result)` accepts a failure which means that nothing is left to do. */
  enforce(node, args, isDone) {
    return this.eventually(6, 'a command keeps failing', async () => {
      const done = await this.run(node, args, { mayFail: isDone });
      assert.ok(done.isOk || isDone?.(done), done.summary);
      return done;
    });
  }

  /** The option that limits a command's wait. It ends the command before that counts as hanging. */
  timeout(mustSucceed) {
    return ['--timeout', mustSucceed ? Math.ceil(Math.min(this.timeoutMs, LIMIT_MS / 2) / 1000) : SHORT_WAIT_S];
  }

  get readLimitMs() {
    return this.outage.length > 0 ? READ_IN_OUTAGE_MS : READ_MS;
  }

  /** Like run(), for a command that is safe to interrupt if it need not succeed. */
  read(node, args, { mayFail, limitMs = this.readLimitMs } = {}) {
    return this.run(node, args, { mayFail, interruptMs: !this.isHealthy || mayFail === true ? limitMs : undefined });
  }

  /** Run a command of a check, which the trace omits. Throws if the command fails. */
  async succeed(node, args) {
    const done = await this.#firn(node, args, this.timeoutMs / 2);
    assert.ok(done.isOk, done.summary);
    return done;
  }

  /** Repeat `check` until it does not throw, and return its result. A Violation is final. */
  async eventually(invariant, symptom, check) {
    const deadline = performance.now() + this.timeoutMs;
    for (let ms = 50; ; ms = Math.min(1.5 * ms, 2000)) {
      try {
        return await check();
      } catch (error) {
        if (error instanceof Violation) throw error;
        this.checkProcesses();
        if (performance.now() > deadline) throw new Violation(invariant, symptom, error.message);
      }
      await sleep(ms);
    }
  }

  checkProcesses() {
    const ended = this.nodes.find((node) => !node.isDown && !node.isRunning);
    if (ended) throw new Violation(1, 'a node has ended', `${ended.name}\n${ended.log.slice(-2000)}`);
  }

  /** The result of `get(node)`, which must be the same for all `nodes`. */
  async agreed(get, nodes = this.nodes) {
    const results = await Promise.all(nodes.map(get));
    const strings = results.map((result) => JSON.stringify(result));
    const other = strings.findIndex((string) => string !== strings[0]);
    assert.ok(other < 0, `${nodes[0].name} has ${strings[0]}, but ${nodes[other]?.name} has ${strings[other]}`);
    return results[0];
  }

  /** Wait until all nodes see each other, and have all keys. There must be no outage. */
  async untilConnected() {
    assert.deepEqual(this.outage, []);
    const expected = this.nodes.map((node) => `${node.name} ${node.isConsumer}`).sort();
    await this.eventually(1, 'the cluster does not recover', async () => {
      for (const node of this.nodes) {
        const { members, keys } = await node.api('GET', '/cluster');
        const states = `${node.name} sees ${members.map(({ name, state }) => `${name} ${state}`).join(', ')}`;
        assert.ok(members.every(({ state }) => state !== 'offline'), states);
        assert.deepEqual(members.map(({ name, consumer }) => `${name} ${consumer}`).sort(), expected, states);
        assert.equal(keys.state, 'ready', `the keys of ${node.name}: ${JSON.stringify(keys)}`);
      }
    });
    await this.eventually(1, 'the cluster does not recover', async () => {
      const barrier = `${tick()}`;
      await this.members[0].api('PUT', '/cluster/kv/barrier', { body: barrier });
      await this.eventually(1, 'a node does not receive the keys', () => Promise.all(this.nodes.map(async (node) =>
        assert.equal(`${await node.api('GET', '/cluster/kv/barrier?consistency=local')}`, barrier, node.name))));
    });
  }

  /** Wait until every write has either reached all nodes or failed permanently. */
  async converge() {
    await this.untilConnected();
    for (const agreement of this.agreements) await this.eventually(1, 'the nodes do not agree', agreement);
    this.convergedAt = tick();
    for (const node of this.nodes) node.currentAt = this.convergedAt;
  }

  async hasLeader(node) {
    return (await keysOf(node)).state === 'ready';
  }

  /** Whether only one node is down, and `node` has a leader without it. */
  async survivesOutage(node) {
    return this.outage.length === 1 && this.outage[0].isDown && await this.#stableTerm(node) !== undefined;
  }

  /** Whether `node` has the complete content. `blob`: its entry in the node's list, which omits values. */
  async #has(node, content, blob) {
    if (blob?.format === 'hash_seq') {
      const { body } = await node.call('GET', `/api/v1/collections/${content.hash}`);
      return body.items?.every(({ held }) => held !== false);
    }
    const status = content.isValue ? (await node.call('GET', `/api/v1/blobs/${content.hash}/status`)).body : blob;
    return status?.state === 'complete';
  }

  /** A Map from each of `contents` to its undamaged copies on running nodes, each as { node, tags }. */
  async survey(contents) {
    const copies = new Map(contents.map((content) => [content, []]));
    for (const node of this.nodes.filter(({ isDown }) => !isDown && contents.length > 0)) {
      const { items } = await node.api('GET', '/blobs?limit=1000');
      for (const content of contents.filter(({ hash, damagedOn }) => hash && !damagedOn.has(node))) {
        const blob = items.find(({ hash }) => hash === content.hash);
        if (await this.#has(node, content, blob)) copies.get(content).push({ node, tags: blob?.tags ?? [] });
      }
    }
    return copies;
  }

  async copiesOf(content) {
    return (await this.survey([content])).get(content);
  }

  /** The test has destroyed copies of `contents`. Content that no node keeps any more may be lost. */
  async excuseUnkept(contents) {
    for (const [content, copies] of await this.survey(contents))
      if (!copies.some((copy) => content.isKept(copy))) content.mayBeLost = true;
  }
}
