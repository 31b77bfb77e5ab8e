// What a node has on its disk. Tests of background work look here instead of calling the
// node, because a call could be what makes the node act.

import { execFile } from 'node:child_process';
import { closeSync, openSync, readFileSync, readSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

const QUERY = `
import json, sqlite3, sys
db = sqlite3.connect(sys.argv[1], timeout=30, isolation_level=None)
print(json.dumps(db.execute(sys.argv[2], sys.argv[3:]).fetchall()))`;

/** The rows of an SQL statement on the node's database, as arrays. */
export async function sql(node, statement, ...values) {
  const { stdout } = await promisify(execFile)('python3',
    ['-I', '-S', '-c', QUERY, join(node.dir, 'firn.db'), statement, ...values]);
  return JSON.parse(stdout);
}

/** The file of a blob of more than 16 KiB; with '.tree' its hash tree. */
export const fileOf = (node, hash, suffix = '.data') =>
  join(node.dir, 'blobs', hash.slice(0, 2), hash + suffix);

export function flipBit(path, at) {
  const fd = openSync(path, 'r+');
  const byte = Buffer.alloc(1);
  readSync(fd, byte, 0, 1, at);
  byte[0] ^= 1;
  writeSync(fd, byte, 0, 1, at);
  closeSync(fd);
}

/** Does the file of the blob exist, with exactly these bytes? */
export function hasFile(node, { hash, bytes }) {
  try {
    return readFileSync(fileOf(node, hash)).equals(bytes);
  } catch (error) {
    if (error.code === 'ENOENT') return false;
    throw error;
  }
}

/** 'complete' (and flushed), 'unflushed', 'partial' or 'absent', by the database. */
export async function stateOf(node, hash) {
  const [row] = await sql(node, 'SELECT state FROM blobs WHERE lower(hex(hash)) = ?', hash);
  return row ? ['partial', 'unflushed', 'complete'][row[0]] : 'absent';
}

/** Does the node have the right bytes, know them to be complete, and keep them as a replica?
 * `image`: { ref: 'NAME:VERSION', hash, bytes }. */
export async function hasReplica(node, image) {
  if (!hasFile(node, image)) return false;
  const rows = await sql(node, `SELECT 1 FROM tags JOIN blobs USING (hash)
    WHERE name = ? AND lower(hex(hash)) = ? AND state = 2`, `image:${image.ref}`, image.hash);
  return rows.length === 1;
}

/** Those of `nodes` that have a replica, in the same order. */
export async function holdersOf(nodes, image) {
  const holders = [];
  for (const node of nodes) if (await hasReplica(node, image)) holders.push(node);
  return holders;
}
