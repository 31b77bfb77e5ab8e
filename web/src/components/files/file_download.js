// Downloads of a file, of a folder as an archive, and of a selection as one archive.
import { html } from 'htm/preact';
import { visible } from '../../lib/format.js';
import { ownName, titleOf } from '../../lib/names.js';
import { asProblem, call, hint, send } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { ask } from '../controls.js';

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

/** @param {string} why */
const askToSkip = (why) => ask({
  title: 'Download an incomplete archive?', confirm: 'Download the rest', body: html`<div class="wrap">${visible(why)}</div>`,
});

/**
 * A browser does not show why a download failed, so the node is asked first. Only a GET has the reason.
 * @type {(path: string, name: string) => Promise<void>}
 */
export async function downloadArchive(path, name) {
  try {
    if (!await hint(send('HEAD', path))) await (await send('GET', path)).body?.cancel();
    save(path, name);
  } catch (error) {
    const { code, message } = asProblem(error);
    if (code !== 'unsafe_entries') throw error;
    if (await askToSkip(message)) save(`${path}&unsafe=skip`, name);
  }
}

/** @param {Rest.File} file */
export const downloadFile = (file) => (file.content ? save : downloadArchive)(downloadPath(file), downloadName(file));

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

/** As bytesOf(), of a string's UTF-8. @type {(text: string) => string} */
const utf8Of = (text) => String.fromCharCode(...new TextEncoder().encode(text));

/**
 * The entries that a file or folder contributes to an archive. Each path has one character for each byte.
 * @type {(file: Rest.File) => Promise<(Rest.CollectionWrite & { path: string, fault?: string })[]>}
 */
async function entriesOf(file) {
  if (file.format === 'raw') return [{ path: utf8Of(plainName(file)), hash: file.hash }];
  const entries = [];
  for (let cursor = /** @type {string | null} */ (''); cursor != null;) {
    /** @type {{ items: Rest.CollectionEntry[], next: string | null }} */
    const page = await call('GET', routes.collection(file.hash, { limit: 1000, cursor }));
    for (const { path, path_b64: encoded = '', kind, hash, mode, mtime, target, target_b64, fault } of page.items)
      entries.push({ path: path == null ? bytesOf(encoded) : utf8Of(path), kind, hash, mode, mtime, target, target_b64, fault });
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
    const all = await entriesOf(file);
    const fault = all.find((it) => it.fault)?.fault;
    if (fault && !await askToSkip(`${titleOf(file)} has invalid entries: ${fault}.`)) return;
    for (const { path, ...entry } of all.filter((it) => !it.fault)) {
      const [top, ...rest] = path.split('/');
      if (!tops.has(top)) tops.set(top, takeName(top, taken));
      entries.push({ ...entry, path_b64: btoa(['files', tops.get(top), ...rest].join('/')) });
    }
  }
  const { hash } = await call('POST', routes.collections({ keep: 'cache' }), { entries });
  await downloadArchive(routes.collection(hash, { format: 'zip' }), 'files.zip');
}
