// The file that the address names: what is known of it, who has it, and its share.
import { signal } from '@preact/signals';
import { asProblem, call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { contentsOf, readContents } from './collections.js';
import { poll } from './loading.js';
import { idOn } from './page.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */
/** @import { Share } from '../lib/share.js' */

/** @type {Signal<Rest.BlobStatus | null>} */
export const shownFile = signal(null);
/** @type {Signal<Problem | null>} */
export const fileProblem = signal(null);
/** @type {Signal<Rest.Provider[] | null>} */
export const fileHolders = signal(null); // null: nobody has answered yet
/** @type {Signal<Share | null>} */
export const fileShare = signal(null);

/**
 * A ticket that carries the name of the file. Call readContents() first. Without `open`, the
 * node opens the file to everybody who gets the ticket.
 * @type {(file: { hash: string, format: Rest.Format, names: string[] }, open?: 'false') =>
 *   Promise<Share>}
 */
export async function ticketFor(file, open) {
  const sequence = file.format === 'hash_seq' || contentsOf(file) ? 'true' : '';
  /** @param {string} named */
  const request = (named) => call('GET', routes.blobTicket(file.hash, { sequence, named, open }));
  if (!file.names.length) return request('');
  try {
    return await request('true');
  } catch (error) {
    if (asProblem(error).status !== 400) throw error;
    return request(''); // an older member of the cluster
  }
}

async function readFile() {
  const hash = idOn('files');
  /** Another file may be shown when an answer comes. */
  const isShown = () => hash === idOn('files');
  if (!hash) return;
  try {
    const file = await call('GET', routes.blobStatus(hash));
    if (isShown()) await readContents(file);
    // An older member refuses `open`, and so opens nothing either.
    const share = isShown() && file.state === 'complete'
      ? await ticketFor(file, 'false').catch(() => null) : null;
    if (!isShown()) return;
    shownFile.value = file;
    fileShare.value = share;
    fileProblem.value = null;
  } catch (error) {
    if (isShown()) fileProblem.value = asProblem(error);
    return;
  }
  try {
    const { items } = await call('GET', routes.blobProviders(hash));
    if (isShown()) fileHolders.value = items;
  } catch {
    if (isShown()) fileHolders.value = [];
  }
}

const polled = poll(readFile, 15_000);
export const loadFile = polled.now;
export const fileChanged = polled.changed;
export function watchFile() {
  shownFile.value = null;
  fileProblem.value = null;
  fileHolders.value = null;
  fileShare.value = null;
  return polled.watch();
}
