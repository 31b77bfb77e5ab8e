// Stock iroh, from npm: the peers that Firn must get along with.

import { Child } from './child.mjs';
import { removeDir, tempDir } from './scope.mjs';
import { until } from './wait.mjs';

/** Time for a hundred megabytes, also on a busy machine. */
export const BULK_MS = 120_000;

/** The tested versions of iroh 1.x, and the packages that contain them. The newest is the default. */
const PACKAGES = { '1.0': 'iroh1', '1.4': 'iroh14' };
export const VERSIONS_1 = Object.keys(PACKAGES);
const NEWEST = VERSIONS_1.at(-1);

/** An endpoint of stock iroh in a child process. */
class Endpoint {
  child;

  get pid() {
    return this.child.pid;
  }

  get id() {
    return this.child.hello.id;
  }

  get addresses() {
    return this.child.hello.addresses;
  }

  kill() {
    return this.child.kill();
  }
}

/** A whole node of iroh 0.35: blobs, collections, tickets, documents. */
export class Iroh035 extends Endpoint {
  /** `persistent`: with its store in a folder, not in memory. `docs`: with
   * documents (docs.mjs). `ns`: in a network namespace, at its first cable. */
  static async start(scope, { persistent = false, docs = false, ns } = {}) {
    const node = new Iroh035();
    node.dir = persistent ? tempDir({ after() {} }) : undefined;
    scope.after(async () => {
      await node.child?.kill();
      if (node.dir) removeDir(node.dir);
    });
    node.child = await Child.start(scope, 'iroh035.child.mjs',
      { dir: node.dir, docs, host: ns?.address }, ns);
    return node;
  }

  addFile(path) {
    return this.child.ask('addFile', { path }, BULK_MS);
  }

  addCollection(files) {
    return this.child.ask('addCollection', { files }, BULK_MS);
  }

  ticket(hash, { sequence = false } = {}) {
    return this.child.ask('ticket', { hash, sequence });
  }

  /** Gives the seconds it took. */
  download(ticket, ms = BULK_MS) {
    return this.child.ask('download', { ticket }, ms);
  }

  /** Bytes that arrive in so many seconds. */
  downloadFor(ticket, seconds) {
    return this.child.ask('downloadFor', { ticket, seconds }, BULK_MS);
  }

  status(hash) {
    return this.child.ask('status', { hash });
  }

  exportBlob(hash, path) {
    return this.child.ask('exportBlob', { hash, path }, BULK_MS);
  }

  exportCollection(hash, path) {
    return this.child.ask('exportCollection', { hash, path }, BULK_MS);
  }

  knows(id) {
    return this.child.ask('knows', { id });
  }

  /** A topic of gossip, in hex. `peers`: [{ id, addresses }] */
  join(topic, peers = []) {
    return this.child.ask('join', { topic, peers });
  }

  say(topic, text, { near = false } = {}) {
    return this.child.ask('say', { topic, text, near });
  }

  hears(topic, text) {
    return until(`iroh hears "${text}"`, async () =>
      (await this.child.ask('heard', { topic })).messages.includes(text));
  }

  /** What it has heard, and its neighbours. */
  heard(topic) {
    return this.child.ask('heard', { topic });
  }

  /** In order. */
  stop() {
    return this.child.ask('stop');
  }

  /** Anything else that the child can do: iroh035_docs.mjs. */
  ask(op, args, ms) {
    return this.child.ask(op, args, ms);
  }
}

/** An endpoint of iroh 1.x that speaks `/iroh-gossip/1` by hand: messages are
 * hex, without topic and length. */
export class Gossip1 extends Endpoint {
  static async start(scope, version = NEWEST) {
    const peer = new Gossip1();
    peer.child = await Child.start(scope, 'iroh1_gossip.child.mjs', { name: PACKAGES[version] });
    return peer;
  }

  dial({ id, address }) {
    return this.child.ask('dial', { id, addresses: [address] });
  }

  send(topic, message) {
    return this.child.ask('send', { topic, message });
  }

  finish(topic) {
    return this.child.ask('finish', { topic });
  }

  /** The first message that begins so, `null` for the end of the stream. */
  sees(topic, begin) {
    return until(`a message begins with ${begin}`, async () =>
      (await this.child.ask('seen')).find((s) => s.topic === topic &&
        (begin === null ? s.message === null : s.message?.startsWith(begin))));
  }
}

/** An endpoint of iroh 1.x: connections only. */
export class Iroh1 extends Endpoint {
  static async start(scope, version = NEWEST) {
    const node = new Iroh1();
    node.child = await Child.start(scope, 'iroh1.child.mjs', { name: PACKAGES[version] });
    return node;
  }

  get ticket() {
    return this.child.hello.ticket;
  }

  /** Send requests to a peer; gives its id and the answers.
   * The peer: another of these, or { id, addresses }, or { ticket }. */
  ask({ id, addresses, ticket }, requests, alpn) {
    return this.child.ask('ask', { id, addresses, ticket, requests, alpn });
  }

  /** `list`: [{ request or hash, response, then }]. The answer is for that
   * request, or for every Get of that hash; `then` is `finish` unless it is
   * `reset`, `close` (the connection) or `hang`. */
  answer(list) {
    return this.child.ask('answer', { list });
  }

  seen() {
    return this.child.ask('seen');
  }
}

/** An endpoint of the newest iroh 1.x that shares and downloads files as sendme does. It hashes in
 * JavaScript, so keep files below a megabyte. `override` replaces a ticket's `relay` or `addresses`. */
export class IrohFiles extends Endpoint {
  /** `relay`: an http: URL, because stock iroh trusts no private authority. */
  static async start(scope, { ns, relay, token } = {}) {
    const node = new IrohFiles();
    node.child = await Child.start(scope, 'iroh_files.child.mjs', { relay, token }, ns);
    return node;
  }

  /** Returns the ticket of a collection of these paths. */
  share(files, override) {
    return this.child.ask('share', { files, override });
  }

  /** Download a collection into the folder `out`, or a blob into that file. Returns { isRelayed }. */
  get(ticket, out, override) {
    return this.child.ask('get', { ticket, out, override }, BULK_MS);
  }

  /** The keys of a document, by a read-only ticket. */
  documentKeys(ticket) {
    return this.child.ask('documentKeys', { ticket });
  }
}
