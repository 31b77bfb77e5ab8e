// What a node has stored, read from its data directory. A test of background work waits
// here and not at the REST interface, because a request could start the work itself.

import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { until } from './wait.mjs';

const INLINE_MAX = 16_384; // larger content is in a file, not in the database

const literal = (bytes) => `x'${Buffer.from(bytes).toString('hex')}'`;

/** The rows of a query in firn.db, each an array of strings. */
async function select(node, sql) {
  const { stdout } = await promisify(execFile)('sqlite3',
    ['-readonly', '-batch', '-init', '/dev/null', '-cmd', '.timeout 30000',
      join(node.dir, 'firn.db'), sql], { maxBuffer: 1 << 28 });
  return stdout.split('\n').filter(Boolean).map((line) => line.split('|'));
}

const exists = async (node, from) => (await select(node, `SELECT 1 ${from} LIMIT 1`)).length > 0;

const blobRow = (hash) => `FROM blobs WHERE hash = x'${hash}'`;

/** Waits until the node has the complete blob. */
export const untilStored = (node, hash, ms) => until(`blob ${hash} is stored`,
  () => exists(node, `${blobRow(hash)} AND state > 0`), ms);

/** Waits until neither the row nor the file of any of these blobs is left. */
export async function untilDeleted(node, hashes) {
  for (const hash of hashes) {
    await until(`blob ${hash} is deleted`, async () => !await exists(node, blobRow(hash)) &&
      !existsSync(join(node.dir, 'blobs', hash.slice(0, 2), `${hash}.data`)));
  }
}

/** `doc`: the name or the id of a document. Tombstones are left out. */
const entriesOf = (doc, joins = '') => `FROM doc_entries e JOIN docs d USING (doc) ${joins}
  WHERE (d.name = '${doc}' OR lower(hex(d.id)) = '${doc}') AND e.size > 0`;

/** The entries of a document: [{ author, key, hash, size }]; `key` is a Buffer. */
export async function storedEntries(node, doc) {
  const rows = await select(node,
    `SELECT lower(hex(e.author)), hex(e.key), lower(hex(e.hash)), e.size ${entriesOf(doc)}`);
  return rows.map(([author, key, hash, size]) =>
    ({ author, key: Buffer.from(key, 'hex'), hash, size: Number(size) }));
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
