// A peer that has the key of a stopped node and sends arbitrary messages: $RAW_PEER
// (tests/tools/raw_peer.c). The encoders follow docs/internals/protocol.md.

import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

import { guard } from './scope.mjs';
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

/** A node's Raft id and epoch. */
export function raftMember(node) {
  const text = readFileSync(join(node.dir, 'raft', 'member'), 'utf8');
  return { id: BigInt(/^id (\d+)/m.exec(text)[1]), epoch: Number(/^epoch (\d+)/m.exec(text)[1]) };
}

class Connection {
  #run;
  isOpen = false;
  error;
  received = Buffer.alloc(0);
  isComplete = false;
  /** The codes with which the node has reset the stream, and closed the connection. */
  reset;
  closed;

  constructor(run) {
    this.#run = run;
  }

  take({ event, hex, code, error }) {
    if (event === 'open') this.isOpen = true;
    else if (event === 'failed') this.error = error;
    else if (event === 'data') this.received = bytes(this.received, fromHex(hex));
    else if (event === 'fin') this.isComplete = true;
    else this[event] = code;
  }

  /** Open the stream, whose `kind` is 'uni' or 'bidi', and send. */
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
  #connections = [];

  /** Stop `node`, and continue with its key. */
  static async replace(scope, node) {
    if (!process.env.RAW_PEER) throw new Error('RAW_PEER must name the tool');
    const peer = new RawPeer();
    await node.stop();
    Object.assign(peer, { id: node.id, dir: node.dir, raftId: raftMember(node).id });
    peer.#child = guard(spawn(process.env.RAW_PEER, [join(node.dir, 'key')],
      { stdio: ['pipe', 'pipe', 'inherit'] }));
    scope.after(() => peer.#child.kill('SIGKILL'));
    createInterface({ input: peer.#child.stdout }).on('line', (line) => {
      const event = JSON.parse(line);
      peer.#connections[event.number].take(event);
    });
    return peer;
  }

  async dial(node, alpn) {
    const number = this.#connections.length;
    const run = (verb, args = '') => this.#child.stdin.write(`${verb} ${number} ${args}\n`);
    const connection = new Connection(run);
    this.#connections.push(connection);
    run('dial', `${node.peer} ${alpn}`);
    await until('the dial ends', () => connection.isOpen || connection.error);
    return connection;
  }

  /** Send one request. Returns the connection once the node has responded or refused. */
  async request(node, alpn, content) {
    const c = (await this.dial(node, alpn)).send('bidi', content).finish();
    await until('the node responds or refuses',
      () => c.error || c.isComplete || (c.reset ?? c.closed) !== undefined);
    const outcome = { ...c };
    c.close();
    return outcome;
  }
}
