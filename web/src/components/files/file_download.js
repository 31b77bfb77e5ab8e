// Downloads of a file, of a folder as an archive, and of a selection as one archive.
import { ownName, titleOf } from '../../lib/names.js';
import { call } from '../../api/client.js';
import { routes } from '../../api/routes.js';

/** The name may be a tag, which can contain slashes. @param {Rest.File} file */
export function downloadName({ hash, name, kind }) {
  const last = name?.split('/').at(-1);
  return kind === 'folder' ? `${last || hash.slice(0, 16)}.zip` : last || `${hash.slice(0, 16)}.bin`;
}

/** @type {(file: Rest.File) => string} */
export const downloadPath = (file) => (file.content
  ? routes.blob(file.content, { download: downloadName(file) })
  : routes.collection(file.hash, { format: 'zip' }));

/** Why the file cannot be downloaded or passed on; '' if it can. @type {(file: Rest.File) => string} */
export const whyIncomplete = (file) => (file.state === 'complete' ? ''
  : `${titleOf(file)} is incomplete on this node. Wait for its transfer, or fetch it again.`);

/** @type {(href: string, download: string) => void} */
const save = (href, download) => Object.assign(document.createElement('a'), { href, download }).click();

/** @param {Rest.File} file */
export const downloadFile = (file) => save(downloadPath(file), downloadName(file));

/**
 * The file name without control characters and slashes, for use in a tag or a path.
 * @type {(file: Rest.File) => string}
 */
export const plainName = (file) =>
  ownName(file).replace(/[\p{Cc}/]/gu, '_') || file.hash.slice(0, 16);

/** A string with one character for each byte. @type {(base64: string) => string} */
export const bytesOf = (base64) => atob(base64.replaceAll('-', '+').replaceAll('_', '/'));

/** Bytes that are not UTF-8 become U+FFFD. @type {(entry: { path?: string, path_b64?: string }) => string} */
export const pathOf = ({ path, path_b64: encoded = '' }) => path ?? new TextDecoder().decode(
  Uint8Array.from(bytesOf(encoded), (c) => c.charCodeAt(0)));

/**
 * The entries that a file or folder contributes to an archive.
 * @type {(file: Rest.File) => Promise<(Rest.CollectionWrite & { path: string })[]>}
 */
async function entriesOf(file) {
  if (file.format === 'raw') return [{ path: plainName(file), hash: file.hash }];
  const entries = [];
  for (let cursor = /** @type {string | null} */ (''); cursor != null;) {
    /** @type {{ items: Rest.CollectionEntry[], next: string | null }} */
    const page = await call('GET', routes.collection(file.hash, { limit: 1000, cursor }));
    for (const entry of page.items) {
      const { kind, hash, mode, mtime, target, target_b64 } = entry;
      if (!entry.fault) entries.push({ path: pathOf(entry), kind, hash, mode, mtime, target, target_b64 });
    }
    cursor = page.next;
  }
  return entries;
}

/** "a.txt", or "a (2).txt" if that is taken. @type {(name: string, taken: Set<string>) => string} */
function takeName(name, taken) {
  const dot = name.lastIndexOf('.') > 0 ? name.lastIndexOf('.') : name.length;
  let free = name;
  for (let n = 2; taken.has(free); n++) free = `${name.slice(0, dot)} (${n})${name.slice(dot)}`;
  taken.add(free);
  return free;
}

/**
 * Downloads several files as one archive. This creates a cached collection, which the node
 * evicts when it needs space.
 * @param {Rest.File[]} files
 */
export async function downloadFiles(files) {
  const taken = new Set();
  const entries = [];
  for (const file of files) {
    const tops = new Map();
    for (const entry of await entriesOf(file)) {
      const [top, ...rest] = entry.path.split('/');
      if (!tops.has(top)) tops.set(top, takeName(top, taken));
      entries.push({ ...entry, path: ['files', tops.get(top), ...rest].join('/') });
    }
  }
  const { hash } = await call('POST', routes.collections({ keep: 'cache' }), { entries });
  save(routes.collection(hash, { format: 'zip' }), 'files.zip');
}
