// Content for tests: patterns, random files, collections, recorded streams.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createCipheriv, createHash, randomFillSync } from 'node:crypto';
import { closeSync, createReadStream, mkdirSync, openSync, readFileSync, writeFileSync,
  writeSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';

const VECTORS = new URL('../../vectors/', import.meta.url);

const PERIOD = Uint8Array.from({ length: 251 }, (_, i) => i);

/** BLAKE3's own test pattern. */
export function pattern(size) {
  return Buffer.alloc(size, PERIOD);
}

/** Bytes that do not compress, and are the same in each call. Use them where a test relies on
 * a speed limit, or counts bytes on the wire. */
export function noise(size) {
  return createCipheriv('aes-128-ctr', Buffer.alloc(16), Buffer.alloc(16)).update(Buffer.alloc(size));
}

/** A file of random bytes. */
export function writeRandom(path, size) {
  const piece = Buffer.allocUnsafe(1 << 20);
  const fd = openSync(path, 'wx');
  for (let left = size; left > 0; left -= piece.length) {
    randomFillSync(piece);
    writeSync(fd, piece, 0, Math.min(left, piece.length));
  }
  closeSync(fd);
  return path;
}

/** SHA-256 of a file, to compare without holding it. */
export async function sha256(path) {
  const hash = createHash('sha256');
  await pipeline(createReadStream(path), hash);
  return hash.digest('hex');
}

/** Compare two files of any size. This takes a fraction of the time of hashing them. */
export const assertSameFile = (actual, expected) =>
  promisify(execFile)('cmp', [actual, expected]).catch((error) => assert.fail(error.message + error.stdout));

/** A recorded exchange of vectors/blobs/streams. */
export function recorded(name) {
  const at = (kind) => new URL(`blobs/streams/${name}.${kind}.bin`, VECTORS);
  return {
    request: readFileSync(at('request')),
    response: readFileSync(at('response')),
  };
}

export function blobVectors() {
  return JSON.parse(readFileSync(new URL('blobs/blobs.json', VECTORS)));
}

/** LEB128, as postcard writes its counts. */
function varint(n) {
  const bytes = [];
  for (; n >= 0x80; n = Math.floor(n / 0x80)) bytes.push((n % 0x80) | 0x80);
  return Buffer.from([...bytes, n]);
}

/** The metadata blob of a collection. */
export function collectionNames(names) {
  const parts = [Buffer.from('CollectionV0.'), varint(names.length)];
  for (const name of names) {
    const bytes = Buffer.from(name);
    parts.push(varint(bytes.length), bytes);
  }
  return Buffer.concat(parts);
}

export function hashSequence(hexHashes) {
  return Buffer.concat(hexHashes.map((h) => Buffer.from(h, 'hex')));
}

/** An item of a batch (/blob-batch). Only kind 1 has content. */
export function batchItem(kind, size, content = Buffer.alloc(0)) {
  const head = Buffer.alloc(9, kind);
  head.writeBigUInt64LE(BigInt(size), 1);
  return Buffer.concat([head, content]);
}

/** The batch with these contents. */
export const batchOf = (contents) =>
  Buffer.concat(contents.map((content) => batchItem(1, content.length, content)));

/** Pseudo-random numbers from 0 to 1, determined by the seed. */
export function random(seed) {
  let s = seed >>> 0;
  return () => {
    s = (s + 0x6d2b79f5) >>> 0;
    let x = Math.imul(s ^ (s >>> 15), s | 1);
    x ^= x + Math.imul(x ^ (x >>> 7), x | 61);
    return ((x ^ (x >>> 14)) >>> 0) / 4294967296;
  };
}

/** Write `files`, which maps relative paths to their content, below `dir`. Returns `dir`. */
export function writeFiles(dir, files) {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(dir, path)), { recursive: true });
    writeFileSync(join(dir, path), content);
  }
  return dir;
}
