// What a node has stored, read from its data directory. A test of background work waits
// here and not at the REST interface, because a request could start the work itself.

import { execFile } from 'node:child_process';
import { closeSync, existsSync, openSync, readFileSync, readSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { until } from './wait.mjs';

const INLINE_MAX = 16_384; // larger content is in a file, not in the database

const literal = (bytes) => `x'${Buffer.from(bytes).toString('hex')}'`;

/** The rows of an SQL statement on firn.db, each an array. `values` are strings, which
 * take the place of each `?`. */
export async function sql(node, statement, ...values) {
  const text = statement.replaceAll('?', () => `'${values.shift().replaceAll("'", "''")}'`);
  const access = text.startsWith('SELECT') ? ['-readonly'] : [];
  const { stdout } = await promisify(execFile)('sqlite3',
    [...access, '-batch', '-json', '-init', '/dev/null', '-cmd', '.timeout 30000',
      join(node.dir, 'firn.db'), text], { maxBuffer: 1 << 28 });
  return JSON.parse(stdout || '[]').map(Object.values);
}

/** The file of a blob of more than 16 KiB; with '.tree' its hash tree. */
export const fileOf = (node, hash, suffix = '.data') =>
  join(node.dir, 'blobs', hash.slice(0, 2), hash + suffix);

const exists = async (node, from) => (await sql(node, `SELECT 1 ${from} LIMIT 1`)).length > 0;

const blobRow = (hash) => `FROM blobs WHERE hash = x'${hash}'`;

/** Waits until the node has the complete blob. */
export const untilStored = (node, hash, ms) => until(`blob ${hash} is stored`,
  () => exists(node, `${blobRow(hash)} AND state > 0`), ms);

/** Waits until neither the row nor the file of any of these blobs is left. */
export async function untilDeleted(node, hashes) {
  for (const hash of hashes) {
    await until(`blob ${hash} is deleted`, async () => !await exists(node, blobRow(hash)) &&
      !existsSync(fileOf(node, hash)));
  }
}

/** `doc`: the name or the id of a document. Tombstones are left out. */
const entriesOf = (doc, joins = '') => `FROM doc_entries e JOIN docs d USING (doc) ${joins}
  WHERE (d.name = '${doc}' OR lower(hex(d.id)) = '${doc}') AND e.size > 0`;

/** The entries of a document: [{ author, key, hash, size }]; `key` is a Buffer. */
export async function storedEntries(node, doc) {
  const rows = await sql(node,
    `SELECT lower(hex(e.author)), hex(e.key), lower(hex(e.hash)), e.size ${entriesOf(doc)}`);
  return rows.map(([author, key, hash, size]) =>
    ({ author, key: Buffer.from(key, 'hex'), hash, size }));
}

/** Waits until the node has an entry with this key, and its value. Of a value in a
 * file only the size is compared. */
export function untilValueStored(node, doc, key, value, ms) {
  const { length } = Buffer.from(value);
  const from = entriesOf(doc,
    'JOIN blobs b ON b.hash = e.hash LEFT JOIN content c ON c.id = b.content');
  return until(`the value of ${key} is stored`, () => exists(node,
    `${from} AND e.key = ${literal(key)} AND e.size = ${length} AND b.state > 0` +
    (length > INLINE_MAX ? '' : ` AND c.bytes = ${literal(value)}`)), ms);
}

/** Waits until the node has the values of all entries that it has of a document. */
export const untilValuesStored = (node, doc) => until(`all values of ${doc} are stored`,
  async () => !await exists(node,
    `${entriesOf(doc, 'LEFT JOIN blobs b ON b.hash = e.hash')} AND coalesce(b.state, 0) = 0`));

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
