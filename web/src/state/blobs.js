// The filter, order and selection of the list of files. They outlast a visit to another page.
import { signal } from '@preact/signals';
/** @import { Signal } from '@preact/signals' */

/** The events after which a file may have changed. */
export const fileEvents = ['blob_added', 'blob_removed', 'blob_state', 'tag', 'access', 'edited'];

export const fileFilter = signal({ state: '', q: '' });

/** @param {{ state?: string, q?: string }} change */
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
