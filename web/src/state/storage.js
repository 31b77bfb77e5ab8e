// Used and free storage.
import { signal } from '@preact/signals';
import { call, hint } from '../api/client.js';
import { routes } from '../api/routes.js';
import { poll } from './loading.js';
/** @import { Signal } from '@preact/signals' */

/** @type {Signal<Rest.Storage | null>} */
export const storage = signal(null); // null until loaded

async function readStorage() {
  storage.value = await hint(call('GET', routes.storage())) ?? storage.value;
}

const polled = poll(readStorage, 10_000);
export const storageChanged = polled.changed;
export const watchStorage = polled.watch;

/** @type {Signal<Rest.Cache | null>} */
export const cache = signal(null); // null until loaded

export const watchCache = poll(async () => {
  cache.value = await hint(call('GET', routes.cache())) ?? null;
}, 10_000).watch;
