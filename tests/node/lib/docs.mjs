// One document, as it is on one node: of Firn, or of stock iroh. Both have the
// same verbs, so that a test can treat them alike:
//
//     const doc = await FirnDoc.create(node, 'name');
//     const theirs = await IrohDoc.join(iroh, await doc.share('write'));
//     await theirs.put('key', 'value');
//     await doc.get('key');           a Buffer; undefined: no value, or not yet
//     await doc.entries([doc.author, theirs.author]);
//
// An entry is { key, author, hash, size, timestamp }; the key is a Buffer.

import { isDeepStrictEqual } from 'node:util';

import { HttpError } from './firnd.mjs';
import { BULK_MS } from './iroh.mjs';
import { base32, cat, sized, unbase32, unhex } from './iroh_wire.mjs';
import { storedEntries, untilValueStored } from './stored.mjs';
import { until } from './wait.mjs';

const API = '/api/v1';

/** A ticket with the addresses of the read-only `ticket`: for reading the document `id`, or for writing with the `secret`. Both are in hex. */
export const ticketWith = (ticket, { id, secret }) =>
  `doc${base32(cat([0], secret ? cat([0], sized(unhex(secret))) : cat([1], unhex(id)),
    unbase32(ticket.slice('doc'.length)).subarray(34)))}`;

export class FirnDoc {
  /** `name`: as it is called on this node. */
  constructor(node, name) {
    this.node = node;
    this.name = name;
    this.path = `${API}/docs/${name}`;
  }

  static async create(node, name) {
    await node.api('POST', '/docs', { json: { name } });
    return new FirnDoc(node, name).#withAuthor();
  }

  static async join(node, ticket, name) {
    await node.api('POST', '/docs/join', { json: { ticket, name } });
    return new FirnDoc(node, name).#withAuthor();
  }

  async #withAuthor() {
    const { items } = await this.node.api('GET', '/authors');
    this.author = items.find((a) => a.default).id;
    return this;
  }

  /** `mode`: 'read' or 'write'. Gives the ticket. */
  async share(mode, format) {
    return (await this.#ask('POST', '/share', { json: { mode, format } })).ticket;
  }

  put(key, value) {
    return this.#ask('PUT', entryPath(key), { body: Buffer.from(value) });
  }

  /** Many at once: [[key, value], ...]. */
  putAll(pairs) {
    const lines = pairs.map(([key, value]) => JSON.stringify({
      key_b64: Buffer.from(key).toString('base64'),
      value_b64: Buffer.from(value).toString('base64'),
    }));
    return this.#ask('POST', '/entries', { body: lines.join('\n') });
  }

  async delete(prefix) {
    await this.#ask('DELETE', `${entryPath(prefix)}&prefix=true`);
  }

  async get(key) {
    const path = `${this.path}${entryPath(key)}&timeout=0`;
    const answer = await this.node.call('GET', path);
    if (answer.status === 404 || answer.status === 504) return undefined;
    if (answer.status !== 200) throw new HttpError(path, answer);
    return answer.body;
  }

  async entries(authors) {
    const all = [];
    for (const author of authors) {
      for (let cursor = ''; cursor !== null;) {
        const page = await this.#ask('GET',
          `/entries?limit=1000&author=${author}${cursor}`);
        all.push(...page.items.map(entryOf));
        cursor = page.next && `&cursor=${page.next}`;
      }
    }
    return all;
  }

  /** { entries, bytes, missing, peers, ... } */
  info() {
    return this.#ask('GET', '');
  }

  /** The result of syncing with one peer; undefined: there was no sync. */
  async syncedWith(id) {
    const { items } = await this.#ask('GET', '/sync');
    return items.find((p) => p.peer === id);
  }

  /** Sync now: with all that have it, or with "id@ip:port". */
  async sync(peer) {
    await this.#ask('POST', '/sync', peer ? { json: { peer } } : {});
  }

  async #ask(method, path, options) {
    const answer = await this.node.call(method, this.path + path, options);
    if (answer.status >= 300) {
      throw new HttpError(`${method} ${this.name}${path}`, answer);
    }
    return answer.body;
  }
}

function entryPath(key) {
  return `/entries/${Buffer.from(key).toString('base64url')}?enc=base64url`;
}

function entryOf({ key, key_b64: b64, author, hash, size, timestamp }) {
  const bytes = key === undefined ? Buffer.from(b64, 'base64url')
    : Buffer.from(key);
  return { key: bytes, author, hash, size, timestamp };
}

export class IrohDoc {
  constructor(node, id) {
    this.node = node;
    this.id = id;
  }

  static async create(node) {
    return new IrohDoc(node, await node.ask('docCreate')).#withAuthor();
  }

  static async join(node, ticket) {
    return new IrohDoc(node, await node.ask('docJoin', { ticket }))
      .#withAuthor();
  }

  async #withAuthor() {
    this.author = await this.node.ask('author');
    return this;
  }

  share(mode) {
    const name = { read: 'Read', write: 'Write' }[mode];
    return this.#ask('docShare', { mode: name });
  }

  put(key, value) {
    return this.putAll([[key, value]]);
  }

  putAll(pairs) {
    return this.#ask('docPut', {
      pairs: pairs.map((pair) => pair.map((bytes) => Buffer.from(bytes))),
    });
  }

  delete(prefix) {
    return this.#ask('docDelete', { prefix: Buffer.from(prefix) });
  }

  /** With the Firn node `from`, iroh first downloads a value that it lacks. */
  async get(key, from) {
    const provider = from && { nodeId: from.id, addresses: from.p2p };
    const value = await this.#ask('docGet', { key: Buffer.from(key), provider });
    return value && Buffer.from(value);
  }

  async entries(authors) {
    const all = await this.#ask('docEntries');
    return all.map((e) => ({ ...e, key: Buffer.from(e.key) }))
      .filter((e) => authors.includes(e.author));
  }

  /** For the benchmark, see iroh035_docs.mjs. */
  fill(count, atOnce, value) {
    return this.node.ask('docFill', { id: this.id, count, atOnce, value },
      600_000);
  }

  filled(count) {
    return this.node.ask('docFilled', { id: this.id, count }, 600_000);
  }

  /** Stops syncing until startSync(). */
  leave() {
    return this.#ask('docLeave');
  }

  /** `peers`: [{ id, addresses }] */
  startSync(peers) {
    return this.#ask('docSync', { peers });
  }

  #ask(op, args = {}) {
    return this.node.ask(op, { id: this.id, ...args }, BULK_MS);
  }
}

/** One text per entry, in order: to be compared. */
const texts = (entries) => entries.map((e) =>
  [e.author, e.key.toString('hex'), e.hash, e.size, e.timestamp].join(' ')).sort();

/** Entries without their timestamps, and without a request to a Firn node. */
async function observedEntries(doc, authors) {
  const all = doc instanceof FirnDoc ? await storedEntries(doc.node, doc.name)
    : await doc.entries(authors);
  return all.filter((e) => authors.includes(e.author))
    .map((e) => ({ ...e, timestamp: undefined }));
}

/** Waits until all have the very same entries; gives how many those are. A Firn node
 * gets no request before it has stored them. */
export async function untilSame(docs, ms) {
  const authors = [...new Set(docs.map((doc) => doc.author))];
  await untilEqual(docs, (doc) => observedEntries(doc, authors), ms);
  return untilEqual(docs, (doc) => doc.entries(authors), ms);
}

async function untilEqual(docs, entriesOf, ms) {
  let all;
  try {
    await until('all have the same entries', async () => {
      all = (await Promise.all(docs.map(entriesOf))).map(texts);
      return all.every((t) => isDeepStrictEqual(t, all[0]));
    }, ms);
  } catch (e) {
    throw all ? new Error(`${e.message}\n${differences(all)}`) : e;
  }
  return all[0].length;
}

/** For each node the entries that it lacks and another one has. */
function differences(all) {
  const union = [...new Set(all.flat())];
  return all.map((t, i) => {
    const has = new Set(t);
    const lacks = union.filter((line) => !has.has(line));
    return `number ${i} has ${t.length}, lacks ${lacks.length}: ${
      lacks.slice(0, 3).join(', ')}`;
  }).join('\n');
}

/** Waits until the value is there, byte for byte; gives the milliseconds. A Firn node
 * gets no request before it has stored the value. */
export async function arrives(doc, key, value, ms) {
  const start = performance.now();
  const bytes = Buffer.from(value);
  if (doc instanceof FirnDoc) await untilValueStored(doc.node, doc.name, key, bytes, ms);
  await until(`${key} is there`,
    async () => (await doc.get(key))?.equals(bytes), ms);
  return performance.now() - start;
}
