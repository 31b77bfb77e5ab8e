// A node on a disk that is full most of the time, and all kinds of requests to it, in
// an order that follows from a seed.
//
// Promises: acknowledged data stays complete, whatever ends or fails; data that does
// not fit is refused with an error about space and no other; reading, deleting,
// stopping and starting always succeed.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';

import { random } from './content.mjs';
import { FirnDoc } from './docs.mjs';
import { Firnd, HttpError } from './firnd.mjs';
import { Ledger } from './ledger.mjs';
import { SmallDisk } from './small_disk.mjs';

const DISK = 64 << 20;
const BITS = [5, 23]; // sizes are powers of two between
const TOO_LARGE = 80 << 20; // more than the disk
const OFFERED = 12; // blobs that can be fetched
const KEYS = 40;
const VERIFIED = 3; // blobs that are read after each start

const digest = (bytes) => createHash('sha256').update(bytes).digest('hex');

export class FullDisk {
  #held = new Map(); // by hash: what digest() says of the content
  #offered = [];
  #ledger = new Ledger();
  #nonce = 0;
  counts = {};

  /** undefined: nothing can be mounted here. */
  static async create(scope, seed) {
    const disk = SmallDisk.create(scope, DISK);
    if (!disk) return undefined;
    const all = new FullDisk();
    all.random = random(seed);
    all.disk = disk;
    all.node = await Firnd.start(scope, { dir: `${disk.dir}/data` });
    all.source = await Firnd.start(scope);
    all.doc = await FirnDoc.create(all.node, 'notes');
    for (let i = 0; i < OFFERED; i++) await all.#offer(all.#size());
    await all.#offer(TOO_LARGE);
    return all;
  }

  #size() {
    const [least, most] = BITS;
    return Math.ceil(2 ** (least + this.random() * (most - least)));
  }

  /** No two are the same, and each begins differently in every group. */
  #bytes(size) {
    const seed = createHash('sha256').update(`${this.#nonce++}`).digest();
    const bytes = Buffer.alloc(size, seed);
    for (let at = 0; at + 4 <= size; at += 16384) bytes.writeUInt32LE(at, at);
    return bytes;
  }

  async #offer(size) {
    const bytes = this.#bytes(size);
    const { hash } = await this.source.addBytes(bytes);
    this.#offered.push({ hash, digest: digest(bytes), size });
  }

  #pick(list) {
    return list[Math.floor(this.random() * list.length)];
  }

  /** The result of `attempt`; undefined: refused, since the disk is full. */
  async #unlessFull(attempt) {
    try {
      return await attempt();
    } catch (e) {
      if (!(e instanceof HttpError) || e.status !== 507) throw e;
      this.#count('refused');
      return undefined;
    }
  }

  #count(what) {
    this.counts[what] = (this.counts[what] ?? 0) + 1;
  }

  // ---- steps ---------------------------------------------------------------

  async add() {
    const bytes = this.#bytes(this.#size());
    const blob = await this.#unlessFull(() => this.node.addBytes(bytes));
    if (blob) this.#held.set(blob.hash, digest(bytes));
  }

  async fetch() {
    const blob = this.#pick(this.#offered);
    const transfer = await this.#unlessFull(() => this.node.startTransfer(
      { hash: blob.hash, peers: [this.source.peer] }));
    if (!transfer) return;
    const end = await this.node.ended(transfer.id);
    if (end.state === 'completed') {
      this.#held.set(blob.hash, blob.digest);
    } else {
      assert.equal(end.error?.code, 'no_space', JSON.stringify(end));
      this.#count('fetches without room');
    }
  }

  async remove() {
    const hash = this.#pick([...this.#held.keys()]);
    if (!hash) return;
    await this.node.remove(hash, { force: true });
    this.#held.delete(hash);
    assert.equal((await this.node.call('GET', `/api/v1/blobs/${hash}`)).status,
      404);
  }

  async read() {
    const hash = this.#pick([...this.#held.keys()]);
    if (hash) await this.#assertWhole(hash);
  }

  async write() {
    const key = `${Math.floor(this.random() * KEYS)}.`;
    const value = `${this.#nonce++}`.padEnd(this.random() < 0.2 ? 9000 : 1);
    await this.#ledger.change(key, value, async () =>
      await this.#unlessFull(() => this.doc.put(key, value)) !== undefined);
  }

  async erase() {
    const key = `${Math.floor(this.random() * KEYS)}.`;
    if (this.#ledger.last(key) === undefined) return;
    await this.#ledger.change(key, undefined, async () => {
      await this.doc.delete(key);
      return true;
    });
  }

  /** Another program fills the disk several times, and then frees the space. */
  async others() {
    if (this.disk.isFilled && this.random() < 0.4) this.disk.clear();
    else this.disk.fill();
  }

  async stop() {
    assert.equal(await this.node.stop(), 0);
    await this.#start();
  }

  async kill() {
    await this.node.kill9();
    await this.#start();
  }

  async #start() {
    await this.node.restart();
    await this.check();
  }

  // ---- looking -------------------------------------------------------------

  async #assertWhole(hash) {
    const bytes = await this.node.getBytes(hash);
    assert.equal(digest(bytes), this.#held.get(hash), `${hash} is damaged`);
  }

  /** All acknowledged data is there; some of it is read. */
  async check() {
    for (const hash of this.#held.keys()) {
      assert.equal((await this.node.status(hash)).state, 'complete', hash);
    }
    for (let i = 0; i < VERIFIED && this.#held.size > 0; i++) await this.read();
    await this.#ledger.assertKept(this.doc);
  }

  /** One of them, chosen at random by weight. */
  async step() {
    const weights = {
      add: 34, fetch: 12, remove: 14, read: 8, write: 14, erase: 6, others: 7,
      stop: 3, kill: 2,
    };
    let at = this.random() * 100;
    const name = Object.keys(weights).find((n) => (at -= weights[n]) < 0);
    this.#count(name);
    if (this.disk.free < DISK / 16) this.#count('while full');
    try {
      await this[name]();
    } catch (e) {
      throw new Error(`${name}, with ${this.disk.free} bytes free: ` +
        `${e.message}\n${this.node.log.slice(-4000)}`, { cause: e });
    }
  }
}
