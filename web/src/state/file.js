// The file that the address names: what is known of it, who has it, and its ticket.
import { signal } from '@preact/signals';
import { asProblem, call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { contentsOf, readContents } from './collections.js';
import { poll } from './loading.js';
import { idOn } from './page.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */

/** @type {Signal<Rest.BlobStatus | null>} */
export const shownFile = signal(null);
/** @type {Signal<Problem | null>} */
export const fileProblem = signal(null);
/** @type {Signal<Rest.Provider[] | null>} */
export const fileHolders = signal(null); // null: nobody has answered yet
/** @type {Signal<string>} */
export const fileTicket = signal('');

/**
 * A ticket that carries the name of the file. Call readContents() first.
 * @type {(file: { hash: string, format: Rest.Format, names: string[] }) => Promise<string>}
 */
export async function ticketFor(file) {
  const sequence = file.format === 'hash_seq' || contentsOf(file) ? 'true' : '';
  /** @param {string} named */
  const request = async (named) =>
    (await call('GET', routes.blobTicket(file.hash, { sequence, named }))).ticket;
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
    const ticket = isShown() && file.state === 'complete' ? await ticketFor(file) : '';
    if (!isShown()) return;
    shownFile.value = file;
    fileTicket.value = ticket;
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
  fileTicket.value = '';
  return polled.watch();
}
