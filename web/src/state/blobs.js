// The filter, order and selection of the list of files. They outlast a visit to another page.
import { signal } from '@preact/signals';
import { call, find } from '../api/client.js';
import { routes } from '../api/routes.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Query } from '../api/routes.js' */

/** The events after which a file may have changed. */
export const fileEvents = ['blob_added', 'blob_removed', 'blob_state', 'tag', 'access', 'edited'];

export const fileFilter = signal({ state: '', q: '', versions: 'current' });

/**
 * The versions of a name, or null. A URL cannot contain control characters, and the node refuses a name of more than 255 bytes.
 * @param {string | null} name
 * @param {Query} query
 */
export const versionsOf = async (name, query) =>
  (name && !/\p{Cc}/u.test(name) ? find(call('GET', routes.files({ name, ...query })), 'invalid_request') : null);

/** @param {{ state?: string, q?: string, versions?: string }} change */
export function setFilter(change) {
  fileFilter.value = { ...fileFilter.value, ...change };
}

/** @typedef {'name' | 'size' | 'added'} FileColumn */

/** @type {Signal<{ key: FileColumn, isDown: boolean }>} */
export const fileSorting = signal({ key: 'added', isDown: true });

/**
 * Sorts by a column, or reverses the order. Sizes and dates begin with the largest.
 * @param {FileColumn} key
 */
export function sortFiles(key) {
  const last = fileSorting.value;
  fileSorting.value = { key, isDown: last.key === key ? !last.isDown : key !== 'name' };
}

/** The selected files of all pages of the list, by hash. @type {Signal<Map<string, Rest.File>>} */
export const chosenFiles = signal(new Map());

/** @type {(files: Rest.File[], isChosen: boolean) => void} */
export function chooseFiles(files, isChosen) {
  const next = new Map(chosenFiles.value);
  for (const file of files) {
    if (isChosen) next.set(file.hash, file);
    else next.delete(file.hash);
  }
  chosenFiles.value = next;
}
