// What belongs to this browser tab: the page that is shown, settings of how it
// looks, and short messages.
import { effect, signal } from '@preact/signals';
import { asProblem } from '../api/client.js';
/** @import { Signal } from '@preact/signals' */

// ---- the address ------------------------------------------------------------

// The part of the address after "#" names the page:
//
//     #/  #/files  #/files/HASH  #/images  #/transfers  #/transfers/done
//     #/machines  #/machines/ID  #/docs  #/docs/ID
//     #/node  #/limits  #/events  #/log  #/api
//
// Browsers do not send this part, so the node serves one file and "back" works.

/** @typedef {{ name: string, title: string, href: string, of?: string }} Page */

/** In the head of the page. @type {Page[]} */
export const pages = [
  { name: 'overview', title: 'Overview', href: '#/' },
  { name: 'files', title: 'Files', href: '#/files' },
  { name: 'transfers', title: 'Transfers', href: '#/transfers' },
  { name: 'machines', title: 'Nodes', href: '#/machines' },
  { name: 'docs', title: 'Documents', href: '#/docs' },
];

/** In the menu behind the gear. @type {Page[]} */
export const morePages = [
  { name: 'node', title: 'This node', href: '#/node' },
  { name: 'limits', title: 'Limits and schedule', href: '#/limits' },
  { name: 'events', title: 'Events', href: '#/events' },
  { name: 'log', title: 'Log', href: '#/log' },
  { name: 'api', title: 'API', href: '#/api' },
];

/** `of`: the page in the head that it belongs to. @type {Page[]} */
const innerPages = [{ name: 'images', title: 'Images', href: '#/images', of: 'files' }];

const allPages = [...pages, ...morePages, ...innerPages];

/** Names that pages had before. @type {Record<string, string>} */
const oldNames = { topology: 'machines', peers: 'machines' };

function readRoute() {
  const [, name = '', part = ''] = location.hash.split('/');
  const page = allPages.find((p) => p.name === (oldNames[name] ?? name)) ?? pages[0];
  return { page, part, id: /^[0-9a-f]{64}$/.test(part) ? part : '' };
}

export const route = signal(readRoute());
addEventListener('hashchange', () => {
  route.value = readRoute();
});

/**
 * The id in the address while this page is shown, else ''. Timers, events and responses
 * outlive their page, and must not request the next page's id as their own.
 * @type {(page: string) => string}
 */
export const idOn = (page) => (route.value.page.name === page ? route.value.id : '');

/** @type {(page: string, id?: string) => string} */
export const hrefOf = (page, id) => `#/${page}${id ? `/${id}` : ''}`;

/** @type {(page: string, id?: string) => void} */
export function go(page, id) {
  location.hash = hrefOf(page, id);
  route.value = readRoute(); // "hashchange" comes later, and the caller may delete the old id
}

// ---- settings ---------------------------------------------------------------

/**
 * A setting that this browser remembers. The first allowed value is the default.
 * @template {string} Value
 * @param {string} key
 * @param {Value[]} allowed
 * @returns {Signal<Value>}
 */
function remembered(key, allowed) {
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
  const { message, hint, details } = asProblem(error);
  addNotice({ kind: 'error', text: `${doing} failed. ${message}`, hint, details }, 0);
}
