// Content that follows from a seed, and the content of a folder as the models state it.

import { createCipheriv, createHash } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

export const digest = (bytes) => createHash('sha256').update(bytes).digest('hex');

/** `size` bytes that do not compress. */
export function bytesOf(random, size) {
  const key = Buffer.from(digest(`${random()}`), 'hex');
  return createCipheriv('aes-256-ctr', key, Buffer.alloc(16)).update(Buffer.alloc(size));
}

/** `files` after some have been written and perhaps one has been deleted. */
export function edited(random, files, maxSize) {
  const next = { ...files };
  const name = () => `${['', 'sub/'][Math.floor(random() * 2)]}f${Math.floor(random() * 4)}`;
  delete next[name()];
  for (let n = 1 + Math.floor(random() * 2); n > 0; n--)
    next[name()] = bytesOf(random, Math.ceil(maxSize ** random()));
  return next;
}

export const digests = (files) =>
  Object.fromEntries(Object.entries(files).map(([path, bytes]) => [path, digest(bytes)]));

/** The same for the files below `dir`, without hidden entries. */
export const digestsIn = (dir) => Object.fromEntries(readdirSync(dir, { recursive: true })
  .filter((path) => !path.startsWith('.') && statSync(join(dir, path)).isFile())
  .map((path) => [path, digest(readFileSync(join(dir, path)))]));
