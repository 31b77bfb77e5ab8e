// iroh's encodings for peers that tests write by hand: postcard, tickets and verified streams.

import crypto from 'node:crypto';

export const cat = (...parts) => Buffer.concat(parts.map((p) => Buffer.from(p)));
export const hex = (bytes) => Buffer.from(bytes).toString('hex');
export const unhex = (text) => Buffer.from(text, 'hex');
export const bigEndian = (n, size) => unhex(n.toString(16).padStart(2 * size, '0'));
export const sized = (bytes) => cat(varint(Buffer.from(bytes).length), bytes);

export function varint(value) {
  const out = [];
  let n = BigInt(value);
  for (; n > 127n; n >>= 7n) out.push(Number(n & 127n) | 128);
  return [...out, Number(n)];
}

export class Reader {
  at = 0;
  constructor(bytes) { this.bytes = Buffer.from(bytes); }
  get left() { return this.bytes.length - this.at; }
  take(n) {
    if (n > this.left) throw new Error('the data ends too early');
    this.at += n;
    return this.bytes.subarray(this.at - n, this.at);
  }
  uint(n) { return this.take(n).readUIntBE(0, n); }
  varint() {
    const byte = this.uint(1);
    return byte < 128 ? byte : byte - 128 + 128 * this.varint();
  }
  sized() { return this.take(this.varint()); }
  list(read) { return Array.from({ length: this.varint() }, read); }
}

// ---- text forms and tickets

const BASE32 = 'abcdefghijklmnopqrstuvwxyz234567';
const bits = (values, width) => values.map((v) => v.toString(2).padStart(width, '0')).join('');
export const base32 = (bytes) =>
  bits([...bytes], 8).match(/.{1,5}/g).map((b) => BASE32[parseInt(b.padEnd(5, '0'), 2)]).join('');
export const unbase32 = (text) =>
  Buffer.from(bits([...text].map((c) => BASE32.indexOf(c)), 5).match(/.{8}/g).map((b) => parseInt(b, 2)));

export function writeBlobTicket({ id, relay, addresses, format, hash }) {
  const v4 = addresses.filter((a) => !a.startsWith('[')).map((a) => a.split(/[.:]/).map(Number));
  return `blob${base32(cat([0], unhex(id), relay ? cat([1], sized(relay)) : [0], [v4.length],
    ...v4.map((a) => [0, ...a.slice(0, 4), ...varint(a[4])]), [format], unhex(hash)))}`;
}

export function readBlobTicket(text) {
  const r = new Reader(unbase32(text.slice(4)).subarray(1));
  const address = () => `${r.uint(1) ? `[${hex(r.take(16)).match(/.{4}/g).join(':')}]` : r.take(4).join('.')}:${r.varint()}`;
  return { id: hex(r.take(32)), relay: r.uint(1) ? String(r.sized()) : undefined,
    addresses: r.list(address), format: r.uint(1), hash: hex(r.take(32)) };
}

// ---- Ed25519

export const verify = (id, message, signature) => crypto.verify(null, message,
  { key: cat(unhex('302a300506032b6570032100'), id), format: 'der', type: 'spki' }, signature);

// ---- BLAKE3 on little-endian machines, with the inner hashes that b3sum does not print

const IV = Uint32Array.of(0x6a09e667, 0xbb67ae85, 0x3c6ef372, 0xa54ff53a, 0x510e527f, 0x9b05688c, 0x1f83d9ab, 0x5be0cd19);
const ORDERS = [[...Array(16).keys()]];
while (ORDERS.length < 7) ORDERS.push([2, 6, 3, 10, 7, 0, 4, 13, 1, 11, 12, 5, 9, 14, 15, 8].map((i) => ORDERS.at(-1)[i]));
const [START, END, PARENT, ROOT] = [1, 2, 4, 8];
const rotate = (x, n) => (x >>> n) | (x << (32 - n));
const v = new Uint32Array(16), m = new Uint32Array(16), blockBytes = new Uint8Array(m.buffer);

function compress(chain, block, counter, flags) {
  blockBytes.fill(0).set(block);
  v.set(chain);
  v.set([IV[0], IV[1], IV[2], IV[3], counter, 0, block.length, flags], 8);
  for (const order of ORDERS) {
    for (let i = 0; i < 8; i++) {
      const a = i & 3, s = i >> 2, b = 4 + (a + s & 3), c = 8 + (a + 2 * s & 3), d = 12 + (a + 3 * s & 3);
      for (let half = 0; half < 2; half++) {
        v[a] += v[b] + m[order[2 * i + half]];
        v[d] = rotate(v[d] ^ v[a], half ? 8 : 16);
        v[c] += v[d];
        v[b] = rotate(v[b] ^ v[c], half ? 7 : 12);
      }
    }
  }
  return chain.map((_, i) => v[i] ^ v[i + 8]);
}

function chunk(data, counter, lastFlags) {
  for (let at = 0, key = IV; ; at += 64) {
    const isLast = at + 64 >= data.length;
    key = compress(key, data.subarray(at, at + 64), counter, (at ? 0 : START) | (isLast ? END | lastFlags : 0));
    if (isLast) return key;
  }
}

const leftSize = (size) => 2 ** Math.floor(Math.log2(size - 1));

export function tree(data, first = 0, flags = ROOT) {
  if (data.length <= 1024) return { data, first, end: first + 1, hash: Buffer.from(chunk(data, first, flags).buffer) };
  const left = tree(data.subarray(0, leftSize(data.length)), first, 0);
  const right = tree(data.subarray(left.data.length), left.end, 0);
  return { data, first, end: right.end, left, right,
    hash: Buffer.from(compress(IV, cat(left.hash, right.hash), 0, PARENT | flags).buffer) };
}

/** The size and the verified stream of the chunks that a RangeSpec selects. */
export function encodeRanges(root, widths) {
  const wanted = new Uint8Array(root.end), out = [bigEndian(root.data.length, 8).reverse()];
  for (let i = 0, at = 0; i < widths.length; i += 2) {
    at += widths[i];
    wanted.fill(1, Math.min(at, root.end - 1), at += widths[i + 1] ?? Infinity);
  }
  (function visit(node) {
    const part = wanted.subarray(node.first, node.end);
    if (part.length <= 16 && !part.includes(0)) {
      out.push(node.data);
    } else if (part.includes(1)) {
      out.push(node.left.hash, node.right.hash);
      visit(node.left);
      visit(node.right);
    }
  })(root);
  return Buffer.concat(out);
}

/** Read one complete blob of a response, and check its data and its inner hashes. */
export function decodeBlob(r, hash) {
  const begin = r.at;
  const parts = (size) => size <= 16384 ? [r.take(size)]
    : r.take(64) && [...parts(leftSize(size)), ...parts(size - leftSize(size))];
  const root = tree(Buffer.concat(parts(Number(r.take(8).readBigUInt64LE()))));
  if (hex(root.hash) !== hash || !encodeRanges(root, [0]).equals(r.bytes.subarray(begin, r.at))) throw new Error('wrong bytes');
  return root.data;
}
