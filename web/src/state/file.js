// The file selected in the URL: its status, its providers and its share.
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
export const fileHolders = signal(null); // null until loaded
/** @type {Signal<Share | null>} */
export const fileShare = signal(null);
/** Only an admin can revoke a share. */
export const canRevoke = signal(false);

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
  /** The user may select another file before a response arrives. */
  const isShown = () => hash === idOn('files');
  if (!hash) return;
  try {
    const file = await call('GET', routes.blobStatus(hash));
    if (isShown()) await readContents(file);
    // An older member rejects `open`, so it creates no share either.
    const share = isShown() && file.state === 'complete'
      ? await ticketFor(file, 'false').catch(() => null) : null;
    if (share?.expires)
      canRevoke.value = (await call('GET', routes.session())).scopes.includes('admin');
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
