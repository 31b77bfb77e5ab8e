// An NBD client that sends exactly what a test wants, and nodes that have an NBD socket.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';

import { Firnd } from './firnd.mjs';
import { tempDir } from './scope.mjs';
import { STEP_MS, within } from './wait.mjs';

export const OPT = { exportName: 1, abort: 2, list: 3, info: 6, go: 7, structured: 8, setContext: 10 };
export const REP = { ack: 1, unsupported: 0x80000001, invalid: 0x80000003, unknown: 0x80000006,
  tooBig: 0x80000009 };
export const CMD = { read: 0, write: 1, disconnect: 2, trim: 4, cache: 5, status: 7 };

/** Big-endian numbers: pack([4, 1], [8, 2]) has 12 bytes. */
export const pack = (...fields) => Buffer.concat(fields.map(([bytes, value]) =>
  Buffer.from(BigInt(value).toString(16).padStart(2 * bytes, '0'), 'hex')));
const string = (text) => Buffer.concat([pack([4, text.length]), Buffer.from(text)]);

/** Like Firnd.start(). The node has `socket`, and `nbd(name)` returns the URL of an export. */
export async function startWithNbd(scope, { args = [], ...options } = {}) {
  const socket = join(tempDir(scope, '/tmp'), 'nbd.sock');
  const node = await Firnd.start(scope, { ...options, args: [`--nbd.listen=unix:${socket}`, ...args] });
  return Object.assign(node, { socket, nbd: (name) => `nbd+unix:///${name}?socket=${socket}` });
}

export class NbdClient {
  #requests = new Map(); // by cookie
  #cookie = 0;
  #hasEnded = false;
  #wake = () => {};

  /** Connects and completes the greeting. */
  static async connect(scope, path) {
    const c = new NbdClient();
    c.socket = connect(path).on('error', () => {}).on('readable', () => c.#wake());
    c.closed = new Promise((resolve) => c.socket.on('close', resolve)).then(() => {
      c.#hasEnded = true;
      c.#wake();
    });
    scope.after(() => c.socket.destroy());
    await once(c.socket, 'connect');
    assert.equal((await c.take(18)).toString('latin1', 0, 16), 'NBDMAGICIHAVEOPT');
    c.socket.write(pack([4, 3]));
    return c;
  }

  /** Connects and selects an export. */
  static async open(scope, path, name, { isStructured = true } = {}) {
    const c = await NbdClient.connect(scope, path);
    if (isStructured) {
      await c.option(OPT.structured);
      await c.option(OPT.setContext, Buffer.concat([string(name), pack([4, 1]), string('base:allocation')]));
    }
    const reply = await c.select(name);
    assert.equal(reply.type, REP.ack, reply.text);
    return c;
  }

  async take(len) {
    for (;;) {
      const bytes = len > 0 ? this.socket.read(len) : Buffer.alloc(0);
      if (bytes?.length === len) return bytes;
      if (bytes || this.#hasEnded) throw new Error('the server closed the connection');
      await new Promise((resolve) => { this.#wake = resolve; });
    }
  }

  sendOption(type, data = Buffer.alloc(0)) {
    this.socket.write(Buffer.concat([Buffer.from('IHAVEOPT'), pack([4, type], [4, data.length]), data]));
  }

  /** Returns the last reply as { type, text }, with the data of the earlier ones in `items`. */
  async option(type, data) {
    const items = [];
    this.sendOption(type, data);
    for (;;) {
      const head = await within(STEP_MS, 'the option is answered', this.take(20));
      const [reply, body] = [head.readUInt32BE(12), await this.take(head.readUInt32BE(16))];
      if (reply === REP.ack || reply >= 2 ** 31) return { type: reply, text: String(body), items };
      items.push(body);
    }
  }

  select(name, type = OPT.go) {
    return this.option(type, Buffer.concat([string(name), pack([2, 0])]));
  }

  /** Sends a request without reading its reply. */
  send(type, offset, len, { flags = 0, payload = Buffer.alloc(0) } = {}) {
    this.socket.write(Buffer.concat([
      pack([4, 0x25609513], [2, flags], [2, type], [8, ++this.#cookie], [8, offset], [4, len]), payload]));
    return this.#cookie;
  }

  /** Resolves to { error, bytes, extents }. Any number of requests may be in flight. */
  request(type, offset, len, options) {
    return within(STEP_MS, 'the request is answered', new Promise((resolve, reject) => {
      this.#requests.set(this.send(type, offset, len, options),
        { type, offset, len, error: 0, extents: [], resolve, reject });
      if (this.#requests.size === 1) {
        this.#readReplies().catch((e) => this.#requests.forEach((r) => r.reject(e)));
      }
    }));
  }

  async read(offset, len) {
    const { error, bytes } = await this.request(CMD.read, offset, len);
    assert.equal(error, 0);
    return bytes;
  }

  async #readReplies() {
    while (this.#requests.size > 0) {
      const head = await this.take(16);
      const cookie = Number(head.readBigUInt64BE(8));
      const r = this.#requests.get(cookie);
      if (head.readUInt32BE(0) === 0x67446698) {
        r.error = head.readUInt32BE(4);
        if (r.type === CMD.read && r.error === 0) r.bytes = await this.take(r.len);
      } else {
        addChunk(r, head.readUInt16BE(6), await this.take((await this.take(4)).readUInt32BE(0)));
        if (head.readUInt16BE(4) === 0) continue;
      }
      this.#requests.delete(cookie);
      r.resolve(r);
    }
  }
}

function addChunk(r, type, body) {
  if (type === 1 || type === 2) {
    const at = Number(body.readBigUInt64BE(0)) - r.offset;
    r.bytes ??= Buffer.alloc(r.len, 0xee);
    if (type === 1) body.copy(r.bytes, at, 8);
    else r.bytes.fill(0, at, at + body.readUInt32BE(8));
  } else if (type === 5) {
    for (let at = 4; at < body.length; at += 8) r.extents.push([body.readUInt32BE(at), body.readUInt32BE(at + 4)]);
  } else {
    r.error = body.readUInt32BE(0);
  }
}
