// The filter, order and selection of the list of what this node stores. They outlast a visit to another page.
import { signal } from '@preact/signals';
import { call } from '../api/client.js';
import { routes } from '../api/routes.js';
/** @import { Signal } from '@preact/signals' */

/** The events after which the content of this node may have changed. */
export const blobEvents = ['blob_added', 'blob_removed', 'blob_state', 'tag', 'access', 'file', 'edited'];

/** Undefined if this node has no part of the content. @param {string} hash */
export const findBlob = async (hash) => (await call('GET', routes.filesHere({ hashes: hash }))).items.at(0);

export const blobFilter = signal({ state: '', q: '' });

/** @param {{ state?: string, q?: string }} change */
export function setFilter(change) {
  blobFilter.value = { ...blobFilter.value, ...change };
}

/** @typedef {'name' | 'size' | 'added'} FileColumn */

/** @type {Signal<{ key: FileColumn, isDown: boolean }>} */
export const blobSorting = signal({ key: 'added', isDown: true });

/**
 * Sorts by a column, or reverses the order. Sizes and dates begin with the largest.
 * @param {FileColumn} key
 */
export function sortBlobs(key) {
  const last = blobSorting.value;
  blobSorting.value = { key, isDown: last.key === key ? !last.isDown : key !== 'name' };
}

/** The selected files of all pages of the list, by hash. @type {Signal<Map<string, Rest.File>>} */
export const chosenBlobs = signal(new Map());

/** @type {(files: Rest.File[], isChosen: boolean) => void} */
export function chooseBlobs(files, isChosen) {
  const next = new Map(chosenBlobs.value);
  for (const file of files) {
    if (isChosen) next.set(file.hash, file);
    else next.delete(file.hash);
  }
  chosenBlobs.value = next;
}
