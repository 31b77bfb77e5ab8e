// The contents of collections. The blob of a collection is only a list of hashes: its
// name, its size and the bytes to download come from its entries.
import { signal } from '@preact/signals';
import { call, callBytes } from '../api/client.js';
import { routes } from '../api/routes.js';
import { transfers } from './transfers.js';
/** @import { Signal } from '@preact/signals' */

/**
 * @typedef {object} Contents
 * @property {string} name of the first file or folder in it
 * @property {number | null} bytes of all files; null while some are missing
 * @property {string} only the hash of its file, if it is one file outside of any folder
 */

/** @typedef {{ hash: string, size: number | null, state: Rest.BlobState,
 *   format: Rest.Format }} Stored */

const hashBytes = 32;
const smallBytes = 16384;
const namesMark = 'CollectionV0.';

/** By hash. @type {Signal<Map<string, Contents>>} */
const known = signal(new Map());

/** What readContents() has found. @type {(blob: { hash: string }) => Contents | undefined} */
export const contentsOf = (blob) => known.value.get(blob.hash);

/**
 * `format` is not reliable: it is `raw` for a collection that was fetched without `keep`, and
 * `hash_seq` before the names have arrived. None of these requests fails for other blobs.
 * @param {Stored} blob
 */
async function isCollection({ hash, size, state, format }) {
  if (state !== 'complete' || !size || size % hashBytes !== 0) return false;
  // A shortcut for disk images, which all have such a size.
  if (format === 'raw' && size > smallBytes &&
    !transfers.peek()?.some((t) => t.hash === hash && t.format === 'hash_seq')) return false;
  const { bytes } = await callBytes(routes.blob(hash), hashBytes);
  const first = [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('');
  const [names] = (await call('GET', routes.resolve({ what: first }))).matches;
  if (names?.state !== 'complete' || !names.size) return false;
  const mark = await callBytes(routes.blob(first), namesMark.length);
  return String.fromCharCode(...mark.bytes) === namesMark;
}

/** Bytes that are not UTF-8 become U+FFFD. @type {(entry: Rest.CollectionEntry) => string} */
export const pathOf = ({ path, path_b64: encoded = '' }) => path ?? new TextDecoder().decode(
  Uint8Array.from(atob(encoded.replaceAll('-', '+').replaceAll('_', '/')), (c) => c.charCodeAt(0)));

/**
 * Undefined for a blob that is not a collection.
 * @type {(blob: Stored) => Promise<Contents | undefined>}
 */
export async function readContents(blob) {
  const cached = known.peek().get(blob.hash);
  if (cached?.bytes != null) return cached;
  if (!await isCollection(blob)) return undefined;
  const { items, bytes } = await call('GET', routes.collection(blob.hash, { limit: 2 }));
  const [name, inner] = items.length ? pathOf(items[0]).split('/') : [''];
  const isSingle = items.length === 1 && inner == null;
  const contents = { name, bytes, only: (isSingle && items[0].hash) || '' };
  known.value = new Map(known.peek()).set(blob.hash, contents);
  return contents;
}

/** All entries that may be written. @param {string} hash */
export async function readEntries(hash) {
  /** @type {Rest.CollectionEntry[]} */
  const entries = [];
  for (let cursor = /** @type {string | null} */ (''); cursor != null;) {
    /** @type {{ items: Rest.CollectionEntry[], next: string | null }} */
    const page = await call('GET', routes.collection(hash, { limit: 1000, cursor }));
    entries.push(...page.items.filter((entry) => !entry.fault));
    cursor = page.next;
  }
  return entries;
}
