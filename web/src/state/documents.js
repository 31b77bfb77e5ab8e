// The documents of this node. Most of this is about the one document that the
// address names: its numbers, keys, chosen value, policy and events.
import { signal } from '@preact/signals';
import { asProblem, call, callBytes, callVersion, find, hint } from '../api/client.js';
import { routes } from '../api/routes.js';
import { isSameKey, keyBase64 } from '../lib/documents.js';
import { pager, poll } from './loading.js';
import { node } from './node.js';
import { confirmDiscard, idOn, route } from './page.js';
import { nameOf } from './peers.js';
import { followStream } from './stream.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Share } from '../lib/share.js' */
/** @import { Problem } from '../api/client.js' */
/** @import { Key, Store, Value } from '../lib/documents.js' */

// ---- the list ---------------------------------------------------------------

const mostDocs = 1000;

/** @type {Signal<Rest.Doc[] | null>} */
export const docs = signal(null); // null until loaded
/** @type {Signal<Problem | null>} */
export const docsProblem = signal(null);
export const isDocsCut = signal(false); // the node has more than were read

async function readDocs() {
  try {
    const page = await call('GET', routes.docs({ limit: mostDocs }));
    docs.value = page.items;
    isDocsCut.value = page.next != null;
    docsProblem.value = null;
  } catch (error) {
    docsProblem.value = asProblem(error);
  }
}

const polledDocs = poll(readDocs, 5000);
export const loadDocs = polledDocs.now;
export const watchDocs = polledDocs.watch;
export const docsChanged = polledDocs.changed;

/**
 * Creates a document, or joins one if `fields` has a ticket.
 * @type {(fields: { name: string, ticket?: string }) => Promise<Rest.Doc>}
 */
export async function addDoc(fields) {
  const doc = await call('POST', 'ticket' in fields ? routes.docJoin() : routes.docs(), fields);
  loadDocs();
  return doc;
}

/** @param {Rest.Doc} doc */
export async function forgetDoc(doc) {
  await call('DELETE', routes.doc(doc.id));
  loadDocs();
}

/** @type {(doc: Rest.Doc, mode: Rest.DocCapability) => Promise<Share>} */
export const shareDoc = (doc, mode) => call('POST', routes.docShare(doc.id), { mode });

// ---- authors ----------------------------------------------------------------

// An author is a key that has nothing to do with the id of its node. But each node
// writes its state below its id into the document "node-state", and the author of
// these entries is the node's.

/** @type {Signal<Set<string>>} */
const ownAuthors = signal(new Set());
/** @type {Signal<Map<string, string>>} */
const nodeOfAuthor = signal(new Map());

/** The authors that the open document has shown so far. @type {Set<string>} */
const seenAuthors = new Set();
/** The auxiliary authors of this node's default author. @type {Set<string>} */
const ownAuxiliaries = new Set();
const mostAuthors = 32;

/** Reads the names of authors. Without them the page shows ids. */
async function loadAuthors() {
  const [mine, state] = await Promise.all([
    hint(call('GET', routes.authors())), hint(call('GET', routes.docEntries('node-state', { limit: 1000 })))]);
  ownAuthors.value = new Set(mine?.items.map((a) => a.id));
  const map = new Map();
  for (const { author, key } of state?.items ?? []) {
    const id = key?.split('/').find((s) => /^[0-9a-f]{64}$/.test(s));
    if (id) map.set(author, id);
  }
  nodeOfAuthor.value = map;
}

/**
 * Finds out who the new authors of these entries are, before the entries are shown. No list names the node's auxiliary
 * authors, but the filter by author includes them.
 * @type {(doc: string, entries: Rest.DocEntry[]) => Promise<void>}
 */
async function identifyAuthors(doc, entries) {
  const keyOfAuthor = new Map(entries.filter((it) => !seenAuthors.has(it.author)).map((it) => [it.author, it.key]));
  if (!doc || !keyOfAuthor.size) return;
  await loadAuthors();
  const [author] = ownAuthors.value;
  const unknown = [...keyOfAuthor].filter(([id]) => author && !ownAuthors.value.has(id) && !nodeOfAuthor.value.has(id));
  await Promise.all(unknown.slice(0, mostAuthors).map(async ([, prefix]) => {
    const own = await hint(call('GET', routes.docEntries(doc, { prefix, author, limit: 1 })));
    for (const entry of own?.items ?? []) ownAuxiliaries.add(entry.author);
  }));
  for (const id of keyOfAuthor.keys()) seenAuthors.add(id);
}

/**
 * The node of an author and its name, as far as they are known.
 * @type {(id: string) => { isOwn?: boolean, node?: string, name?: string }}
 */
export function authorOf(id) {
  const writer = nodeOfAuthor.value.get(id);
  return ownAuthors.value.has(id) || ownAuxiliaries.has(id) || (writer && writer === node.value?.id) ? { isOwn: true }
    : { node: writer, name: nameOf(writer) };
}

// ---- one document -----------------------------------------------------------

/** @type {Signal<Rest.Doc | null>} */
export const shownDoc = signal(null); // null until loaded
/** @type {Signal<Problem | null>} */
export const docProblem = signal(null);
/** @type {Signal<Rest.DocSyncPeer[]>} */
export const docPeers = signal([]); // with the result of syncing with each

async function readDoc() {
  const id = idOn('docs');
  if (!id) return;
  try {
    const [one, sync] = await Promise.all([
      call('GET', routes.doc(id)), call('GET', routes.docSync(id))]);
    if (id !== route.value.id) return;
    shownDoc.value = one;
    docPeers.value = sync.items;
    docProblem.value = null;
  } catch (error) {
    if (id === route.value.id) docProblem.value = asProblem(error);
  }
}

const polledDoc = poll(readDoc, 4000);
export const loadDoc = polledDoc.now;
const docChanged = polledDoc.changed;

/** Call it before the first rendering of a document, which would otherwise show the numbers of the previous one. */
export function forgetShownDoc() {
  shownDoc.value = null;
  docProblem.value = null;
  docPeers.value = [];
  policy.value = null;
  keyPrefix.value = '';
  showsDeleted.value = false;
  seenAuthors.clear();
  keys.forget();
  chooseKey(null);
}

/** For useEffect: the address names another document. */
export function watchDoc() {
  keys.load();
  loadPolicy();
  return polledDoc.watch();
}

export async function syncNow() {
  docPeers.value = (await call('POST', routes.docSync(route.value.id), {})).items;
  docChanged();
}

// ---- its keys ---------------------------------------------------------------

const keysPerPage = 200;

export const keyPrefix = signal('');
export const showsDeleted = signal(false);

/**
 * Reads one page. An empty page is skipped: there may be keys on the next one.
 * @param {string} cursor
 */
async function readKeys(cursor) {
  const id = idOn('docs');
  if (!id) return { items: [], next: null };
  const filter = { limit: keysPerPage, prefix: keyPrefix.value, values: 'true', deleted: showsDeleted.value ? 'true' : '' };
  /** @param {string} from */
  const read = (from) => call('GET', routes.docEntries(id, { ...filter, cursor: from }));
  let page = await read(cursor);
  while (!page.items.length && page.next != null) page = await read(page.next);
  await identifyAuthors(id, page.items);
  return page;
}

export const keys = pager(readKeys);

/** @param {string} value */
export function setPrefix(value) {
  keyPrefix.value = value;
  return keys.firstPage();
}

// ---- its policy -------------------------------------------------------------

/** @type {Signal<Rest.DocPolicy | null>} */
export const policy = signal(null);
/** @type {Signal<Problem | null>} */
export const policyProblem = signal(null);
let policyVersion = '';

export async function loadPolicy() {
  if (!idOn('docs')) return;
  try {
    const answer = await callVersion('GET', routes.docPolicy(route.value.id));
    policyVersion = answer.version;
    policy.value = answer.json;
    policyProblem.value = null;
  } catch (error) {
    policyProblem.value = asProblem(error);
  }
}

/**
 * Replaces the policy. It fails when another client has changed it since it was
 * read. After any failure, it is read again.
 * @param {Rest.DocPolicy} value
 */
export async function putPolicy(value) {
  try {
    const path = routes.docPolicy(route.value.id);
    const answer = await callVersion('PUT', path, value, policyVersion);
    policyVersion = answer.version;
    policy.value = answer.json;
  } catch (error) {
    await loadPolicy();
    throw error;
  }
  docChanged();
}

// ---- the chosen key and its value -------------------------------------------

export const shownBytes = 64 * 1024; // of a value at most

/** Stands for a key that is being added. @type {Key} */
export const newKey = {};
/** @type {Signal<Key | null>} */
export const chosenKey = signal(null);
export const isEditing = signal(false);

const mostEntries = 32; // of one key

/** Each author's latest entry of a key, beginning with the one that applies. @type {(id: string, key: Key) => Promise<Rest.DocEntry[]>} */
const readHistory = async (id, key) => (await call('GET',
  routes.docEntries(id, { prefix: keyBase64(key), enc: 'base64url', history: 'true', limit: mostEntries }))).items;

/**
 * Gives a value without bytes if the node lacks it after `timeout` seconds. Only an entry that has been
 * replaced needs `author`.
 * @type {(id: string, entry: Rest.DocEntry, options: { timeout: string, author?: string }) => Promise<Value>}
 */
export const readValue = async (id, entry, options) =>
  ((entry.held || options.timeout !== '0') &&
    await find(callBytes(routes.docEntry(id, entry, options), shownBytes), 'doc_value_missing', 'doc_key_not_found')) ||
  { bytes: new Uint8Array(), total: entry.size, version: entry.etag ?? '' };

/** The history of the chosen key. Each entry but a deletion has its `content`. */
export const chosen = pager(async () => {
  const id = idOn('docs');
  const key = chosenKey.value;
  const history = id && key && key !== newKey ? await readHistory(id, key) : [];
  await identifyAuthors(id, history);
  const items = await Promise.all(history.map(async (entry, i) =>
    ({ ...entry, content: entry.size ? await readValue(id, entry, { timeout: '0', author: i ? entry.author : '' }) : null })));
  return { items, next: null };
});

/** @param {Key | null} entry */
export function chooseKey(entry) {
  chosen.forget();
  chosenKey.value = entry;
  isEditing.value = false;
  chosen.load();
}

/**
 * Chooses a key, unless the user wants to keep unsaved changes.
 * @param {Key | null} entry
 */
export async function switchKey(entry) {
  if (entry === newKey && chosenKey.value === newKey) return;
  if (!confirmDiscard.value || await confirmDiscard.value()) chooseKey(entry);
}

/** The keys of the document `id`. A slow change outlives its page, so it must not use the address. @type {(id: string) => Store} */
export const docStore = (id) => ({
  async read(key, known) {
    const [entry] = await readHistory(id, key);
    if (!entry?.size) return null;
    return known && known.version === entry.etag ? known : readValue(id, entry, { timeout: '5' });
  },
  async put(key, body, condition) {
    if (!(body instanceof File ? body.size : body.length)) throw new Error('The value must not be empty.');
    await call('PUT', routes.docEntry(id, key), body, condition);
    keys.changed();
  },
  async remove(key, condition) {
    await call('DELETE', routes.docEntry(id, key), undefined, condition);
    keys.changed();
  },
});

// ---- its events -------------------------------------------------------------

const freshMs = 4000;
const hintTypes = [
  'content_ready', 'sync_started', 'sync_finished', 'neighbor_up',
  'neighbor_down', 'deleted',
];

/** @type {Signal<Set<string>>} */
export const freshKeys = signal(new Set()); // written in the last four seconds

/** @param {Key} entry */
function markFresh(entry) {
  const key = keyBase64(entry);
  freshKeys.value = new Set(freshKeys.value).add(key);
  setTimeout(() => {
    freshKeys.value = new Set([...freshKeys.value].filter((k) => k !== key));
  }, freshMs);
}

/** @param {MessageEvent} event */
function onEntry(event) {
  const entry = JSON.parse(event.data);
  if (freshKeys.value.size < 200) markFresh(entry);
  if (chosenKey.value && isSameKey(chosenKey.value, entry)) chosen.changed();
  keys.changed();
  docChanged();
}

function onHint() {
  if (chosen.items.value?.some((it) => it.size && !it.held)) chosen.changed();
  keys.changed();
  docChanged();
}

/** Events may have been missed. */
function readAll() {
  onHint();
  chosen.changed();
}

/** For useEffect. */
export function listenToDoc() {
  const id = idOn('docs');
  return id ? followStream(routes.docEvents(id), {
    ...Object.fromEntries(hintTypes.map((type) => [type, onHint])),
    insert_local: onEntry, insert_remote: onEntry, reset: readAll,
  }) : undefined;
}
