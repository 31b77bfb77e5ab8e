// Consistent keys, and the values of a shared document.

import assert from 'node:assert/strict';

import { digest } from '../content.mjs';
import { isNotFound } from './cluster.mjs';
import { Content } from './content.mjs';
import { Register } from './register.mjs';
import { Violation } from './violation.mjs';

const KEYS = ['app/a', 'app/b', 'app/c'];
const ENTRIES = ['host', 'host1', 'host10'];
const DOCUMENT = 'metadata';
/** Large enough to be a file of its own in the store. */
const VALUE_SIZE = 20_000;

export class Keys {
  commands = {
    'kv set': [5, (draw) => this.#set(draw)],
    'kv rm': [1, (draw) => this.#remove(draw)],
    'kv txn': [1, (draw) => this.#transaction(draw)],
    'kv get': [2, (draw) => this.#get(draw)],
  };
  #keys = new Map(KEYS.map((key) => [key, new Register()]));

  constructor(cluster) {
    this.cluster = cluster;
  }

  contents() {
    return [];
  }

  /** `writes`: pairs of a key and its new value. */
  async #write(draw, args, writes, input) {
    const node = this.cluster.pick(draw, this.cluster.members);
    if (!node) return false;
    const mayBeAbsent = writes.every(([key, value]) => value === null && this.#keys.get(key).possible.includes(null));
    const done = await this.cluster.run(node, ['kv', ...args], { input, mayFail: mayBeAbsent && isNotFound });
    for (const [key, value] of writes) this.#keys.get(key).write(value, done.isOk);
    return true;
  }

  #set(draw) {
    const pair = [draw.pick(KEYS), `v${this.cluster.step}`];
    return this.#write(draw, ['set', ...pair], [pair]);
  }

  #remove(draw) {
    const key = draw.pick(KEYS);
    return draw.chance(0.7) ? this.#write(draw, ['rm', key], [[key, null]])
      : this.#write(draw, ['rm', '--prefix', 'app/'], KEYS.map((each) => [each, null]));
  }

  #transaction(draw) {
    const [[deleted, key], value] = [draw.shuffled(KEYS), `v${this.cluster.step}`];
    return this.#write(draw, ['txn'], [[deleted, null], [key, value]],
      JSON.stringify({ deletes: [{ key: deleted }], writes: [{ key, value }] }));
  }

  #verify(key, value, reader) {
    const { possible } = this.#keys.get(key);
    if (!possible.includes(value)) {
      throw new Violation(1, 'a consistent key has lost a write',
        `${key} is ${value} on ${reader}, but must be ${possible.map(String).join(' or ')}`);
    }
  }

  async #get(draw) {
    const [node, key] = [this.cluster.pick(draw), draw.pick(KEYS)];
    const done = await this.cluster.read(node, ['kv', 'get', key],
      { mayFail: this.#keys.get(key).possible.includes(null) && isNotFound });
    if (done.isOk) this.#verify(key, done.out.trim(), node.name);
    return true;
  }

  forgetConsistentState(since) {
    for (const register of this.#keys.values()) register.forget(since);
  }

  async check() {
    for (const [key, register] of this.#keys) {
      if (register.since(0).length === 1) continue;
      const value = await this.cluster.eventually(1, 'the nodes do not agree', () =>
        this.cluster.agreed(async (node) => {
          const { status, body } = await node.call('GET', `/api/v1/cluster/kv/${key}?consistency=local`);
          assert.ok(status === 200 || status === 404, `${key} on ${node.name}: status ${status}`);
          return status === 200 ? `${body}` : null;
        }));
      this.#verify(key, value, 'all nodes');
      register.resolve(value);
    }
  }
}

export class Documents {
  commands = {
    'docs set': [5, (draw) => this.#set(draw)],
    'docs rm': [1, (draw) => this.#remove(draw)],
    'docs rm --prefix': [0.5, (draw) => this.#remove(draw, true)],
    'docs policy': [3, (draw) => this.cluster.run(this.cluster.pick(draw),
      ['docs', 'policy', DOCUMENT, draw.chance(0.8) ? 'nothing' : 'everything'])],
    'prune --superseded': [1, (draw) => this.cluster.run(this.cluster.pick(draw), ['prune', '--superseded'])],
    'prune --fold': [0.5, (draw) => this.#fold(draw)],
    'docs get': [1, (draw) => this.#get(draw)],
  };
  #entries = new Map(ENTRIES.map((key) => [key, new Register()]));

  constructor(cluster) {
    this.cluster = cluster;
    cluster.agreements.push(() => this.#list());
  }

  contents() {
    return [...this.#entries.values()].flatMap((register) => register.possible).filter(Boolean);
  }

  /** The hash of each key, on which all nodes agree. */
  async #list() {
    return new Map(await this.cluster.agreed(async (node) =>
      (await node.api('GET', `/docs/${DOCUMENT}/entries`)).items.map(({ key, hash }) => [key, hash])));
  }

  async #set(draw) {
    const { cluster } = this;
    const [node, key] = [cluster.pick(draw, cluster.members), draw.pick(ENTRIES)];
    if (!node) return false;
    const value = new Content(key, draw.bytes(VALUE_SIZE), (copy) => !copy.node.isConsumer);
    const path = cluster.newFile(key, value.data);
    const done = await cluster.run(node, ['docs', 'set', DOCUMENT, key, `@${path}`, '--json']);
    value.isValue = true;
    value.hash = done.isOk ? JSON.parse(done.out).hash : undefined;
    this.#entries.get(key).write(value, done.isOk);
    return true;
  }

  /** A node deletes only the values that it knows, so the key may remain. */
  async #remove(draw, isPrefix = false) {
    const [node, key] = [this.cluster.pick(draw, this.cluster.members), draw.pick(ENTRIES)];
    if (!node) return false;
    const registers = ENTRIES.filter((each) => (isPrefix ? each.startsWith(key) : each === key))
      .map((each) => this.#entries.get(each));
    await this.cluster.run(node, ['docs', 'rm', ...isPrefix ? ['--prefix'] : [], DOCUMENT, key],
      { mayFail: registers.every((each) => each.since(this.cluster.convergedAt).includes(null)) && isNotFound });
    for (const register of registers) {
      register.write(null, false);
      for (const value of register.possible) if (value) value.mayBeLost = true;
    }
    return true;
  }

  /** A fold needs at least eight deleted keys. It must spare the model's key that their prefix begins with. */
  async #fold(draw) {
    const { cluster } = this;
    const [node, prefix] = [cluster.pick(draw, cluster.members), `${draw.pick(ENTRIES)}/${cluster.step}/`];
    if (!node) return false;
    const lines = [...Array.from({ length: 10 }, (_, i) => ({ key: `${prefix}${i}`, value: 'done' })),
      { key: prefix, delete: true, prefix: true }];
    await cluster.run(node, ['docs', 'import', DOCUMENT], { input: JSON.stringify(lines) });
    await cluster.run(node, ['prune', '--fold']);
    return true;
  }

  async #get(draw) {
    const [node, key] = [this.cluster.pick(draw), draw.pick(ENTRIES)];
    const values = this.#entries.get(key).since(0).filter(Boolean);
    if (values.length === 0) return false;
    const path = this.cluster.newPath('out');
    const [current, ...others] = this.#entries.get(key).since(this.cluster.convergedAt);
    const mustSucceed = this.cluster.isHealthy && current?.isIntact && others.length === 0 && node.quota === 0;
    const done = await this.cluster.run(node, ['docs', 'get', DOCUMENT, key, ...this.cluster.timeout(mustSucceed), '-o', path],
      { mayFail: !mustSucceed });
    if (done.isOk && !values.some(({ data }) => digest(data) === this.cluster.digestOf(path)))
      throw new Violation(1, 'a document gives bytes that nobody has written', done.summary);
    return true;
  }

  forgetReplicatedState(since) {
    for (const register of this.#entries.values()) register.forget(since);
  }

  async check(draw) {
    const { cluster } = this;
    const listed = await cluster.eventually(1, 'the nodes do not agree', () => this.#list());
    for (const [key, register] of this.#entries) {
      const [hash, { possible }] = [listed.get(key), register];
      const value = hash === undefined ? null
        : possible.find((each) => each?.hash === hash) ?? possible.findLast((each) => each && !each.hash);
      if (!possible.includes(value)) {
        throw new Violation(1, 'a document has lost a write',
          `${key} has the hash ${hash}, but must be ${possible.map(String).join(' or ')}`);
      }
      register.resolve(value);
      if (!value?.hash || value.mayBeLost || (await cluster.copiesOf(value)).length > 0) continue;
      const reader = draw.pick(cluster.unlimited);
      await cluster.eventually(1, 'the value of a document is unreadable', async () =>
        assert.ok((await cluster.succeed(reader, ['docs', 'get', DOCUMENT, key])).bytes.equals(value.data)));
    }
  }

  async deleteAll() {
    const { cluster } = this;
    await cluster.eventually(5, 'a key of a document cannot be deleted', async () => {
      for (const key of (await this.#list()).keys())
        await cluster.run(cluster.members[0], ['docs', 'rm', DOCUMENT, key], { mayFail: isNotFound });
      assert.equal((await this.#list()).size, 0);
    });
  }
}
