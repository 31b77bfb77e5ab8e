// A peer that sends arbitrary messages, with a new key or with that of a stopped node: $RAW_PEER
// (tests/tools/raw_peer.c). The encoders follow docs/internals/protocol.md.

import { spawn } from 'node:child_process';
import { randomBytes, sign } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

import { guard, tempDir } from './scope.mjs';
import { newPrivateKey } from './signing.mjs';
import { until } from './wait.mjs';

export const bytes = (...parts) => Buffer.concat(parts.map((part) => Buffer.from(part)));

export function varints(...numbers) {
  const out = [];
  for (let n of numbers.map(BigInt)) {
    for (; n >= 128n; n >>= 7n) out.push(Number(n & 127n) | 128);
    out.push(Number(n));
  }
  return Buffer.from(out);
}

export function u64(n) {
  const out = Buffer.alloc(8);
  out.writeBigUInt64LE(BigInt(n));
  return out;
}

/** The parts, preceded by their length. */
export const sized = (...parts) => bytes(varints(bytes(...parts).length), ...parts);
export const fromHex = (hex) => Buffer.from(hex, 'hex');

/** The first `count` varints of a buffer. */
export function readVarints(buffer, count) {
  let at = 0;
  return Array.from({ length: count }, () => {
    let n = 0;
    for (let factor = 1; ; factor *= 128) {
      n += (buffer[at] & 127) * factor;
      if (!(buffer[at++] >= 128)) return n;
    }
  });
}

/** The Ed25519 key of a node, an author or a document. */
export function keyPair(seed = randomBytes(32)) {
  const key = newPrivateKey(seed);
  return { seed, id: Buffer.from(key.export({ format: 'jwk' }).x, 'base64url'), sign: (message) => sign(null, message, key) };
}

export const nodeKey = (node) => keyPair(fromHex(readFileSync(join(node.dir, 'key'), 'utf8').trim()));

/** A node's Raft id and epoch. */
export function raftMember(node) {
  const text = readFileSync(join(node.dir, 'raft', 'member'), 'utf8');
  return { id: BigInt(/^id (\d+)/m.exec(text)[1]), epoch: Number(/^epoch (\d+)/m.exec(text)[1]) };
}

class Connection {
  #run;
  isOpen = false;
  /** Whether the node has dialled. */
  wasAccepted = false;
  error;
  received = Buffer.alloc(0);
  isComplete = false;
  /** The codes with which the node has reset the stream, and closed the connection. */
  reset;
  closed;
  reason = '';
  /** The bytes of each stream that the node has opened. */
  incoming = {};
  /** Called after more bytes were received. */
  onData;

  constructor(run, alpn) {
    this.#run = run;
    this.alpn = alpn;
  }

  take({ event, hex, code, error, stream, reason }) {
    if (event === 'open') this.isOpen = true;
    else if (event === 'accepted') this.wasAccepted = true;
    else if (event === 'failed') this.error = error;
    else if (event === 'data') this.received = bytes(this.received, fromHex(hex));
    else if (event === 'fin') this.isComplete = true;
    else if (event === 'incoming') this.incoming[stream] = bytes(this.incoming[stream] ?? [], fromHex(hex));
    else if (event === 'reset') this.reset = code;
    else if (event === 'closed') Object.assign(this, { closed: code, reason });
    if (event === 'data') this.onData?.();
  }

  /** Whether the node has responded completely, or has refused. */
  get hasEnded() {
    return this.isComplete || (this.error ?? this.reset ?? this.closed) !== undefined;
  }

  /** All that the node has sent: the bytes of each stream, and the reason of its close. */
  get transcript() {
    return [this.received, ...Object.values(this.incoming), bytes(this.error ?? this.reason)];
  }

  /** Open a stream, whose `kind` is 'uni' or 'bidi', and send. The kind 'more' continues the latest stream. */
  send(kind, content) {
    this.#run(kind, content.toString('hex'));
    return this;
  }

  finish() {
    this.#run('finish');
    return this;
  }

  close(code = 0, reason = '') {
    this.#run('close', `${code} ${reason}`);
  }

  async untilClosed() {
    await until('the node closes the connection', () => this.closed !== undefined);
    return this.closed;
  }
}

export class RawPeer {
  #child;
  #dialled = 0;
  #connections = new Map();

  #start(scope, dir, alpns = []) {
    if (!process.env.RAW_PEER) throw new Error('RAW_PEER must name the tool');
    const key = nodeKey({ dir });
    Object.assign(this, { dir, key, id: key.id.toString('hex') });
    this.#child = guard(spawn(process.env.RAW_PEER, [join(dir, 'key'), ...alpns],
      { stdio: ['pipe', 'pipe', 'inherit'] }));
    scope.after(() => this.#child.kill('SIGKILL'));
    createInterface({ input: this.#child.stdout }).on('line', (line) => {
      const event = JSON.parse(line);
      if (event.event === 'accepted') this.#connections.set(event.number, new Connection(undefined, event.alpn));
      this.#connections.get(event.number).take(event);
    });
    return this;
  }

  /** Start a peer with a new key. It accepts connections for `alpns`, but never responds on them. */
  static start(scope, alpns) {
    const dir = tempDir(scope);
    writeFileSync(join(dir, 'key'), `${randomBytes(32).toString('hex')}\n`, { mode: 0o600 });
    return Object.assign(new RawPeer().#start(scope, dir, alpns), { raftId: 1n });
  }

  /** Stop `node`, and continue with its key. */
  static async replace(scope, node) {
    await node.stop();
    return Object.assign(new RawPeer().#start(scope, node.dir), { raftId: raftMember(node).id });
  }

  /** All connections so far, in both directions. */
  get connections() {
    return [...this.#connections.values()];
  }

  async dial(node, alpn) {
    const number = this.#dialled++;
    const run = (verb, args = '') => this.#child.killed || this.#child.stdin.write(`${verb} ${number} ${args}\n`);
    const connection = new Connection(run, alpn);
    this.#connections.set(number, connection);
    run('dial', `${node.peer} ${alpn}`);
    await until('the dial ends', () => connection.isOpen || connection.error);
    return connection;
  }

  /** Send one request. Returns the connection once the node has responded or refused. */
  async request(node, alpn, content) {
    const c = (await this.dial(node, alpn)).send('bidi', content).finish();
    await until('the node responds or refuses', () => c.hasEnded);
    const outcome = { ...c };
    c.close();
    return outcome;
  }
}
