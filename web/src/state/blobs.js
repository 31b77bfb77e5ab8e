// The files of this node: the list with its filter and order, what is ticked in it, and on
// which machines each of them is.
import { computed, effect, signal } from '@preact/signals';
import { call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { readContents } from './collections.js';
import { pager, poll } from './loading.js';
/** @import { Signal } from '@preact/signals' */

const pageSize = 50;

export const blobFilter = signal({ state: '', q: '' });
export const isFiltered = computed(
  () => blobFilter.value.state !== '' || blobFilter.value.q !== '',
);

/** @typedef {'name' | 'size' | 'added'} FileColumn */

/** @type {Signal<{ key: FileColumn, isDown: boolean }>} */
export const blobSorting = signal({ key: 'added', isDown: true });

export const blobs = pager((cursor) => call(
  'GET', routes.blobs({
    limit: pageSize, cursor, sort: blobSorting.value.key,
    order: blobSorting.value.isDown ? 'desc' : 'asc', ...blobFilter.value,
  })));

/** @param {{ state?: string, q?: string }} change */
export function setFilter(change) {
  blobFilter.value = { ...blobFilter.value, ...change };
  return blobs.firstPage();
}

/**
 * Sorts by a column, or turns the order round. Sizes and dates begin with the largest.
 * @param {FileColumn} key
 */
export function sortBlobs(key) {
  const last = blobSorting.value;
  blobSorting.value = { key, isDown: last.key === key ? !last.isDown : key !== 'name' };
  return blobs.firstPage();
}

// ---- what is ticked ---------------------------------------------------------

/** By hash, also those of other pages. @type {Signal<Map<string, Rest.Blob>>} */
export const chosenBlobs = signal(new Map());

/** @type {(list: Rest.Blob[], isChosen: boolean) => void} */
export function chooseBlobs(list, isChosen) {
  const next = new Map(chosenBlobs.value);
  for (const blob of list) {
    if (isChosen) next.set(blob.hash, blob);
    else next.delete(blob.hash);
  }
  chosenBlobs.value = next;
}

// ---- who else has them ------------------------------------------------------

/** The other nodes that have all of a file, by its hash. @type {Signal<Map<string, string[]>>} */
export const holders = signal(new Map());

async function readHolders() {
  const hashes = (blobs.items.value ?? []).map((blob) => blob.hash);
  if (!hashes.length) return;
  try {
    const { items } = await call('GET', routes.providers({ hashes: hashes.join() }));
    holders.value = new Map(items.map((it) => [it.hash, it.peers]));
  } catch {
    // Without p2p nobody else is asked.
  }
}

const polledHolders = poll(readHolders, 30_000);
export const watchHolders = polledHolders.watch;
effect(() => {
  if (blobs.items.value) polledHolders.changed();
});

// ---- collections ------------------------------------------------------------

const oneFileBytes = 64; // the list of a collection with one file

/** The row does not say whether one file is in a folder, nor always what the name is. */
async function readCollections() {
  for (const { hash } of blobs.items.value ?? []) {
    const blob = blobs.items.value?.find((it) => it.hash === hash); // or deleted meanwhile
    if (blob?.format === 'hash_seq' && (blob.size === oneFileBytes || !blob.names.length))
      await readContents(blob).catch(() => {}); // the row is then shown as a folder
  }
}

const polledCollections = poll(readCollections, 30_000);
export const watchCollections = polledCollections.watch;
effect(() => {
  if (blobs.items.value) polledCollections.changed();
});

// ---- the newest -------------------------------------------------------------

const mostNewest = 12;

/** Whatever the list shows. @type {Signal<Rest.Blob[] | null>} */
export const newestBlobs = signal(null);

async function readNewest() {
  try {
    newestBlobs.value = (await call('GET', routes.blobs(
      { limit: mostNewest, sort: 'added', order: 'desc' }))).items;
  } catch {
    // The list of the files says what is wrong.
  }
}

const polledNewest = poll(readNewest, 30_000);
export const watchNewest = polledNewest.watch;

/** An event says that blobs came or went. */
export function blobsChanged() {
  blobs.changed();
  polledNewest.changed();
}
