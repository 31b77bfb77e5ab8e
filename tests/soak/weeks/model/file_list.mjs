// The writes of each file's name, compared with the entries and rows on the members' disks.
//
// The test reads the databases, because a request would spread the entries. All nodes share one clock, and the
// commands run one after the other, so a later write always wins.

import assert from 'node:assert/strict';

import { sql } from '../../../node/lib/stored.mjs';
import { Violation } from './violation.mjs';

/** The default of files.copies. */
export const COPIES = 2;

const SELECT = `SELECT name, lower(hex(e.writer)), e.time_ms, lower(hex(e.hash)), lower(hex(r.writer)), r.time_ms AS row_ms, b.state
  FROM file_entries e LEFT JOIN file_rows r USING (name) LEFT JOIN blobs b ON b.hash = r.hash`;

const namesOf = (nodes) => nodes.map(({ name }) => name).join(', ') || 'no member';

/** A command that has tried to write or delete a name. `content` is null for a deletion. */
class Write {
  /** The command has reported success, or all members have had its entry. */
  isCertain = false;

  constructor(name, serial, node, content) {
    Object.assign(this, { name, serial, node, content, beginMs: Date.now() });
  }

  toString() {
    return `write ${this.serial} of ${this.name} (${this.content ? this.content.hash?.slice(0, 10) : 'a deletion'})`;
  }
}

export class FileList {
  /** By name, oldest first. Write 0 stands for a name without an entry. */
  #writes = new Map();
  /** For each member, as last seen: a Map from a name to { entry, row }. Both are Writes; `row` may be undefined. */
  #seen = new Map();
  /** The members whose disks have been lost since the last observation. */
  #lost = 0;

  constructor(cluster, names) {
    this.cluster = cluster;
    for (const name of names) this.#writes.set(name, [Object.assign(new Write(name, 0, undefined, null), { isCertain: true })]);
  }

  get isUnused() {
    return [...this.#writes.values()].every((writes) => writes.length === 1);
  }

  /** Call this before the command, and set `isCertain` of the result if the command succeeds. */
  begin(name, node, content) {
    const writes = this.#writes.get(name);
    writes.push(new Write(name, writes.length, node, content));
    return writes.at(-1);
  }

  /** The writes of `name` from `first` on. By default, those that may be current. */
  since(name, first = this.#writes.get(name).findLast(({ isCertain }) => isCertain)) {
    return this.#writes.get(name).slice(first.serial);
  }

  /** The newest write of `name` that one of `nodes` was seen to know. */
  newestOn(nodes, name) {
    return this.#writes.get(name)[Math.max(0, ...nodes.map((node) => this.#seen.get(node)?.get(name)?.entry.serial ?? 0))];
  }

  #rowOn(node, name) {
    return this.#seen.get(node)?.get(name)?.row;
  }

  /** The members that were seen with a row of `name`: of any version, or of `write`. */
  holders(name, write) {
    return this.cluster.members.filter((node) => this.#rowOn(node, name) && (!write || this.#rowOn(node, name) === write));
  }

  keeps(node, content) {
    return [...this.#seen.get(node)?.values() ?? []].some(({ row }) => row?.content === content);
  }

  #identify(node, name, writer, timeMs) {
    const write = this.#writes.get(name)?.findLast((each) => each.node?.id === writer && each.beginMs <= timeMs);
    if (!write) throw new Violation(13, 'a member lists what no command has written', `${name} on ${node.name}`);
    return write;
  }

  async #read(node) {
    const state = new Map();
    for (const [name, writer, timeMs, hash, rowWriter, rowTimeMs, blobState] of await sql(node, SELECT)) {
      const entry = this.#identify(node, name, writer, timeMs);
      const row = rowWriter ? this.#identify(node, name, rowWriter, rowTimeMs) : undefined;
      if (entry.content) entry.content.hash ??= hash;
      if (row && !(blobState > 0) && row.content.damagedOn.size === 0)
        throw new Violation(14, 'a member has lost the content of a row', `${row} on ${node.name}`);
      state.set(name, { entry, row });
    }
    return state;
  }

  /** A node that is down keeps the state in which it was last seen. */
  async #readAll() {
    const { cluster } = this;
    await Promise.all(cluster.members.filter(({ isDown }) => !isDown).map(async (node) => {
      try {
        this.#seen.set(node, await this.#read(node));
      } catch (error) {
        // The disk of a node in an outage may refuse to work.
        if (error instanceof Violation || !cluster.outage.includes(node)) throw error;
      }
    }));
  }

  /** The members that have `write` or a later version, and those whose disks the test cannot see. */
  #mayHold(write) {
    return this.cluster.members.filter((node) => node.isDown || this.#rowOn(node, write.name)?.serial >= write.serial);
  }

  /** Throws unless `count` members may hold `write`. Rows can move while the members are read, so a second look counts too. */
  async requireCopies(write, count, symptom) {
    const found = new Set(this.#mayHold(write));
    if (found.size < count) await this.#readAll();
    for (const node of this.#mayHold(write)) found.add(node);
    if (found.size < count) throw new Violation(14, symptom, `${write} is only on ${namesOf([...found])}`);
  }

  /** Read all running members. An entry must not go back, and the release of a row needs a reason. */
  async observe() {
    const { members } = this.cluster;
    if (this.isUnused) return;
    for (const node of this.#seen.keys()) if (!members.includes(node)) this.forgetNode(node);
    const before = new Map(this.#seen);
    await this.#readAll();
    for (const [node, state] of before) {
      for (const [name, { entry, row }] of state) {
        const now = this.newestOn([node], name);
        if (now.serial < entry.serial)
          throw new Violation(13, 'an entry goes back', `on ${node.name}, from ${entry} to ${now}`);
        if (!row || this.#rowOn(node, name) || this.since(name, entry).some(({ content }) => !content?.isIntact)) continue;
        await this.requireCopies(entry, COPIES - this.#lost, 'a member releases a row before others have the copies');
      }
    }
    this.#lost = 0;
  }

  forgetNode(node) {
    if (this.#seen.delete(node)) this.#lost++;
  }

  /** Any earlier write may be current again. */
  forgetWrites() {
    for (const write of [...this.#writes.values()].flat().filter(({ serial }) => serial > 0)) {
      write.isCertain = false;
      if (write.content) write.content.mayBeLost = true;
    }
  }

  /** Throws unless all members have the same entries. */
  async assertEqual() {
    await this.observe();
    await this.cluster.agreed((node) => [...this.#writes.keys()].map((name) => `${this.newestOn([node], name)}`), this.cluster.members);
  }

  /** All members have the same entries. Returns the current write of `name`, which must not precede an acknowledged one. */
  settle(name) {
    const [current, [acknowledged]] = [this.newestOn(this.cluster.members, name), this.since(name)];
    if (current.serial < acknowledged.serial) {
      throw new Violation(13, acknowledged.content ? 'an acknowledged write is lost' : 'a deleted name returns',
        `the members have ${current}, but ${acknowledged} has succeeded`);
    }
    current.isCertain = true;
    return current;
  }

  /** Throws unless the right number of members hold `current`, and none holds another version. */
  assertCopies(current) {
    const { name, content } = current;
    const { members } = this.cluster;
    const [all, holders] = [this.holders(name), this.holders(name, current)];
    const state = `${current} is on ${namesOf(holders)}, and some version on ${namesOf(all)}`;
    if (!content) assert.equal(all.length, 0, state);
    if (!content || content.damagedOn.size > 0 || (content.mayBeLost && holders.length === 0)) return;
    // A member with a quota may refuse a copy, and accept it later.
    const unlimited = members.filter(({ quota }) => quota === 0).length;
    assert.ok(holders.length >= Math.min(COPIES, unlimited), state);
    if (unlimited === members.length) assert.equal(all.length, Math.min(COPIES, unlimited), state);
    content.mayBeLost = false;
  }
}
