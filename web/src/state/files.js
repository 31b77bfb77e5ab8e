// The cluster's list of files: the part that the address shows, and the requests that read and write it.
// Names, prefixes and paths are byte strings; see lib/file_names.js.
import { computed, signal } from '@preact/signals';
import { call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { decodeBytes, encodeBytes, encodePath, isName, nameBytes, prefixOf } from '../lib/file_names.js';
import { edit } from './lists.js';
import { route } from './page.js';
/** @import { Query } from '../api/routes.js' */

// ---- the address ------------------------------------------------------------

//     #/files/list/PREFIX/[SELECTED][?q=TEXT]    the cluster's list; "#/files" is its top
//     #/files/former/PREFIX/[?q=TEXT]            the former versions
//     #/files/folder/NAME/PATH                   the inside of a stored folder
//     #/files/here, #/files/HASH[/browse/PATH]   what this node stores
//
// SELECTED and NAME are one segment each, with their slashes encoded.

/** On other pages, this is the top of the list. Uploads go to its `prefix`. */
export const place = computed(() => {
  const [address, search] = (route.value.page.name === 'files' ? route.value.hash : '').split('?');
  const [, , view = '', ...parts] = address.split('/').map(decodeBytes);
  const isList = view === 'list' || view === 'former';
  const name = (isList ? parts.pop() : parts.shift()) ?? '';
  const path = parts.filter(isName).join('/');
  const prefix = isList ? path && `${path}/` : view === 'folder' && isName(name) ? prefixOf(name) : '';
  return { view, prefix, path, name: isList ? name && prefix + name : name, q: new URLSearchParams(search).get('q') ?? '' };
});

/** `name` is the selected file, and begins with the prefix.
 * @type {(to: { view?: string, prefix?: string, name?: string, q?: string }) => string} */
export const listHref = ({ view, prefix = '', name = '', q }) =>
  `#/files/${view === 'former' ? view : 'list'}/${encodePath(prefix)}${encodeBytes(name.slice(prefix.length))}${
    q ? `?${new URLSearchParams({ q })}` : ''}`;

/** @type {(name: string, path?: string) => string} */
export const folderHref = (name, path = '') => `#/files/folder/${encodeBytes(name)}/${encodePath(path)}`;

// ---- reading ----------------------------------------------------------------

/** The events after which the list may have changed, or may be readable again. */
export const listEvents = ['file', 'member', 'edited'];

/** The user has chosen this node's own list, because no member responds. A reload ends that choice. */
export const isOwnList = signal(false);

/** The parameter of each read. */
export const ownList = () => ({ local: isOwnList.value ? 'true' : '' });

/**
 * One page. The node ends a page of a long search early, so this function continues until the page is full.
 * @param {string} prefix
 * @param {Query & { limit: number }} filter
 */
export async function readFiles(prefix, filter) {
  /** @type {Rest.FileEntry[]} */
  const items = [];
  for (let { cursor } = filter; ;) {
    const page = await call('GET', routes.files(prefix, { ...ownList(), ...filter, cursor, limit: filter.limit - items.length }));
    items.push(...page.items);
    cursor = page.next;
    if (!cursor || items.length >= filter.limit) return { items, next: page.next };
  }
}

/** The current version, or null. A name precedes all others that begin with it. @param {string} name */
export async function findFile(name) {
  const { items: [first] } = await call('GET', routes.files(name, { ...ownList(), limit: 1 }));
  return first && nameBytes(first) === name ? first : null;
}

// ---- writing ----------------------------------------------------------------

/** The condition that the name still has this version; null: that it has none.
 * @type {(shown: Rest.FileEntry | null) => Record<string, string>} */
const unchanged = (shown) => ({ [shown ? 'If-Match' : 'If-None-Match']: shown ? `"${shown.hash}"` : '*' });

/**
 * Gives a name to the content `content.hash`. `shown` is the version that the user has agreed to replace, or null for none.
 * Without it, the node refuses to replace the file of another member (`foreign_file`).
 * @type {(name: string, content: Query, shown?: Rest.FileEntry | null) => Promise<{ previous: Rest.FileEntry | null }>}
 */
export const putFile = (name, content, shown) => edit(shown === undefined
  ? call('PUT', routes.file(name, { ...content, only_own: 'true' }))
  : call('PUT', routes.file(name, content), undefined, unchanged(shown)));

/** @param {Rest.FileEntry} shown */
export const deleteFile = (shown) => call('DELETE', routes.file(nameBytes(shown)), undefined, unchanged(shown));
