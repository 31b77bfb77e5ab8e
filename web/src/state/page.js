// What belongs to this browser tab: the page that is shown, settings of how it
// looks, and short messages.
import { effect, signal } from '@preact/signals';
import { asProblem } from '../api/client.js';
/** @import { Signal } from '@preact/signals' */

// ---- the address ------------------------------------------------------------

// The part of the address after "#" names the page, and then what the page shows:
//
//     #/  #/nodes/ID  #/images/debian/12  #/files/list/models/  #/transfers/done
//
// Browsers do not send this part, so the node serves one file and "back" works.

/** @typedef {{ name: string, title: string, of?: string }} Page */

/** @type {(...titles: string[]) => Page[]} */
const titled = (...titles) => titles.map((title) => ({ name: title === 'Documents' ? 'docs' : title.toLowerCase(), title }));

/** The pages of the sidebar, in its groups. The pages of the group `cluster` require a cluster. */
export const pageGroups = {
  first: titled('Overview', 'Nodes'),
  content: titled('Files', 'Documents', 'Images', 'Transfers'),
  cluster: titled('Keys', 'Configurations', 'Services'),
  node: titled('Access', 'Settings', 'Logs', 'API'),
};

/** `of` is the page of the sidebar that each belongs to. @type {Page[]} */
export const morePages = [
  { name: 'node', title: 'This node', of: 'settings' },
  { name: 'limits', title: 'Limits and schedule', of: 'transfers' },
  { name: 'events', title: 'Events', of: 'logs' },
];
export const allPages = [...Object.values(pageGroups).flat(), ...morePages];

/** @param {string} part */
function decoded(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part; // a "%" that was typed by hand
  }
}

/** `parts` follow the page's name. `part` is the first of them, and `id` too if it is an id. */
function readRoute() {
  const { hash } = location;
  const [, name = '', ...parts] = hash.split('/').map(decoded);
  const page = allPages.find((p) => p.name === name) ?? allPages[0];
  const [part = ''] = parts;
  return { hash, page, parts, part, id: /^[0-9a-f]{64}$/.test(part) ? part : '' };
}

export const route = signal(readRoute());
let shownHash = location.hash;

function showRoute() {
  shownHash = location.hash;
  route.value = readRoute();
}

/**
 * Set while an editor has unsaved changes. It asks whether to discard them.
 * @type {Signal<(() => Promise<unknown>) | null>}
 */
export const confirmDiscard = signal(null);

// A browser cannot cancel "hashchange", so a refusal restores the address.
addEventListener('hashchange', async () => {
  const wanted = location.hash;
  if (!confirmDiscard.value || wanted === shownHash || await confirmDiscard.value()) showRoute();
  else if (location.hash === wanted) history.pushState(null, '', shownHash);
});

addEventListener('beforeunload', (event) => {
  if (confirmDiscard.value) event.preventDefault();
});

/**
 * The id in the address while this page is shown, else ''. Timers, events and responses
 * outlive their page, and must not request the next page's id as their own.
 * @type {(page: string) => string}
 */
export const idOn = (page) => (route.value.page.name === page ? route.value.id : '');

/**
 * A part may contain any character, including "/". Empty parts are omitted.
 * @type {(page: string, ...parts: (string | null | undefined)[]) => string}
 */
export const hrefOf = (page, ...parts) => `#/${page === 'overview' ? ''
  : [page, ...parts].flatMap((it) => (it ? encodeURIComponent(it) : [])).join('/')}`;

/** @type {(page: string, ...parts: (string | null | undefined)[]) => void} */
export function go(page, ...parts) {
  location.hash = hrefOf(page, ...parts);
  if (!confirmDiscard.value) showRoute(); // "hashchange" comes later, and the caller may delete the old id
}

/** As go(), without an entry in the browser's history. @type {typeof go} */
export function replaceRoute(page, ...parts) {
  history.replaceState(null, '', hrefOf(page, ...parts));
  showRoute();
}

// ---- settings ---------------------------------------------------------------

/**
 * A setting that this browser remembers. The first allowed value is the default.
 * @template {string} Value
 * @param {string} key
 * @param {Value[]} allowed
 * @returns {Signal<Value>}
 */
export function remembered(key, allowed) {
  let start = allowed[0];
  try {
    const value = localStorage.getItem(key);
    start = allowed.find((it) => it === value) ?? start;
  } catch {
    // Without permission for storage the setting lasts until the tab is closed.
  }
  const state = signal(start);
  effect(() => {
    try {
      localStorage.setItem(key, state.value);
    } catch {
      // See above.
    }
  });
  return state;
}

/** @type {Signal<'auto' | 'light' | 'dark'>} */
export const theme = remembered('firn.theme', ['auto', 'light', 'dark']);
/** @type {Signal<'bytes' | 'bits'>} */
export const units = remembered('firn.units', ['bytes', 'bits']);
/** Beside what the page shows, a button that copies the request for it. */
export const curlButtons = remembered('firn.curl', ['hidden', 'shown']);

effect(() => {
  document.documentElement.dataset.theme = theme.value;
  document.documentElement.dataset.curl = curlButtons.value;
});

// ---- messages ---------------------------------------------------------------

// They stand at the foot of the page, and screen readers read them out.

/** @typedef {{ id: number, kind: 'info' | 'error', text: string, hint: string,
 *   details?: string }} Notice */

/** @type {Signal<Notice[]>} */
export const notices = signal([]);
let nextNotice = 1;

/** @type {(notice: Omit<Notice, 'id'>, keepMs: number) => void} */
function addNotice(notice, keepMs) {
  const id = nextNotice++;
  notices.value = [...notices.value.slice(-3), { id, ...notice }];
  if (keepMs) setTimeout(() => dismiss(id), keepMs);
}

/** @param {number} id */
export function dismiss(id) {
  notices.value = notices.value.filter((notice) => notice.id !== id);
}

/** @type {(text: string, hint?: string) => void} */
export const say = (text, hint = '') =>
  addNotice({ kind: 'info', text, hint }, hint ? 20_000 : 4000);

/**
 * Shows an error until it is dismissed. `doing` names what failed.
 * @type {(error: unknown, doing: string) => void}
 */
export function complain(error, doing) {
  const { message, hint, details, isUnconfirmed } = asProblem(error);
  addNotice({ kind: 'error', text: `${doing} ${isUnconfirmed ? 'was not confirmed' : 'failed'}. ${message}`, hint, details }, 0);
}
