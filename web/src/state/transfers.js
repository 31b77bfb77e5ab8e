// Transfers to this node, uploads to peers, and how much has been moved.
import { computed, signal } from '@preact/signals';
import { asProblem, call, hint } from '../api/client.js';
import { routes } from '../api/routes.js';
import { withEvent } from '../lib/names.js';
import { poll } from './loading.js';
import { mayLoad } from './login.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */

// ---- transfers --------------------------------------------------------------

const newest = 100;
const mostActive = 1000; // of each state that is not an end

/** @typedef {Map<string, Rest.Transfer>} TransferMap */

/** @type {Signal<TransferMap | null>} */
const byId = signal(null); // null until loaded
/** @type {Signal<Problem | null>} */
export const transfersProblem = signal(null);
export const isCut = signal(false); // older transfers that ended were not read

/** @type {(transfer: Rest.Transfer) => boolean} */
export const isOver = ({ state }) =>
  state === 'completed' || state === 'failed' || state === 'cancelled';

/** @type {Partial<Record<Rest.TransferState, number>>} */
const order = { running: 0, queued: 1, paused: 2 };
/** @type {(transfer: Rest.Transfer) => number} */
const rank = (transfer) => order[transfer.state] ?? 3;
/** @type {(transfer: Rest.Transfer) => number} */
const place = (transfer) => transfer.position || Infinity;

/**
 * The node starts a transfer for each of its reasons to keep a blob, such as a replica and a rollout. Only one of them
 * downloads, and the others wait for it.
 * @type {(t: Rest.Transfer) => string} equal for the transfers of one download
 */
const downloadOf = (t) => (t.request_id === null && !t.import ? `${t.hash} ${t.state}` : t.id);

/** The ids that the row of `t` stands for. @param {Rest.Transfer} t */
export const idsOf = (t) => [t.id, ...[...byId.value?.values() ?? []]
  .filter((it) => it.id !== t.id && !it.bytes_fetched && downloadOf(it) === downloadOf(t)).map((it) => it.id)];

/** @type {(list: Rest.Transfer[]) => Rest.Transfer[]} */
function withoutWaiters(list) {
  const shown = new Set(list.filter((t) => t.bytes_fetched).map(downloadOf));
  return list.filter((t) => t.bytes_fetched || (!shown.has(downloadOf(t)) && shown.add(downloadOf(t))));
}

/**
 * Running ones first, then the queue in its order, paused ones, the newest ended. A folder has
 * one row, so its completed parts are omitted.
 */
export const transfers = computed(() => {
  if (!byId.value) return null;
  return withoutWaiters([...byId.value.values()].filter((t) => !t.part_of || t.state !== 'completed')).sort(
    (a, b) =>
      rank(a) - rank(b) || (place(a) - place(b) || 0) ||
      (b.created ?? '').localeCompare(a.created ?? ''),
  );
});

/** The list has the newest first, so active transfers may be far down: read them too. */
async function readList() {
  const page = await call('GET', routes.transfers({ limit: newest }));
  isCut.value = page.next != null;
  if (page.next == null) return page.items;
  const rest = await Promise.all(['running', 'queued', 'paused'].map((state) =>
    call('GET', routes.transfers({ state, limit: mostActive }))));
  return [...page.items, ...rest.flatMap((it) => it.items)];
}

/**
 * For each list that is being read, the transfers of events in the meantime: they
 * may be newer than the list.
 * @type {Set<TransferMap>}
 */
const reading = new Set();

export async function loadTransfers() {
  if (!await mayLoad('blobs:read')) return;
  /** @type {TransferMap} */
  const heard = new Map();
  reading.add(heard);
  try {
    const map = new Map((await readList()).map((t) => [t.id, t]));
    for (const transfer of heard.values()) put(map, transfer);
    byId.value = map;
    transfersProblem.value = null;
  } catch (error) {
    transfersProblem.value = asProblem(error);
  } finally {
    reading.delete(heard);
  }
}

/**
 * An event may arrive after an answer that is newer: a transfer that has ended stays
 * so, and what it has fetched never becomes less.
 * @type {(transfer: Rest.Transfer, known: Rest.Transfer) => boolean}
 */
const isOutdated = (transfer, known) =>
  isOver(known) !== isOver(transfer)
    ? isOver(known)
    : transfer.bytes_fetched < known.bytes_fetched;

/** @type {(map: TransferMap, transfer: Rest.Transfer) => void} */
function put(map, transfer) {
  const known = map.get(transfer.id);
  if (known && isOutdated(transfer, known)) return;
  map.set(transfer.id, withEvent(known, transfer));
  if (isOver(transfer)) forgetOldest(map);
}

const namesDelayMs = 300; // many new transfers cost one request
let namesTimer = 0;

/** Events lack some names, and most pages do not poll the list. */
async function readNames() {
  namesTimer = 0;
  const page = await hint(call('GET', routes.transfers({ limit: newest })));
  const map = new Map(byId.value ?? []);
  for (const { id, name, part_of } of page?.items ?? []) {
    const known = map.get(id);
    if (known) map.set(id, { ...known, name: known.name ?? name, part_of });
  }
  byId.value = map;
}

/** @param {Rest.Transfer} transfer */
export function transferChanged(transfer) {
  if (!transfer.name && !transfer.import && !byId.value?.has(transfer.id))
    namesTimer ||= setTimeout(readNames, namesDelayMs);
  for (const heard of reading) heard.set(transfer.id, transfer);
  const map = new Map(byId.value ?? []);
  put(map, transfer);
  byId.value = map;
}

/** @param {TransferMap} map */
function forgetOldest(map) {
  const ended = [...map.values()].filter(isOver);
  if (ended.length <= newest * 2) return;
  map.delete(ended.reduce((a, b) => (b.created < a.created ? b : a)).id);
}

// Bytes that are here by now of blobs that are being fetched.
const arriving = computed(() => new Map(
  (transfers.value ?? [])
    .filter((t) => t.state === 'running' && t.format !== 'hash_seq')
    .map((t) => [t.hash, t.bytes_done])));

/** @type {(blob: Rest.File) => number} */
export const arrived = (blob) =>
  Math.max(blob.held_bytes, arriving.value.get(blob.hash) ?? 0);

/** A file gets its name when all of it is here. @type {(blob: Rest.File) => string | undefined} */
export const nameOnItsWay = (blob) => (blob.name || blob.state === 'complete' ? undefined
  : (transfers.value ?? []).find((t) => t.hash === blob.hash)?.name ?? undefined);

/** @type {(states: Rest.TransferState[]) => Rest.Transfer[]} */
export const inState = (states) =>
  (transfers.value ?? []).filter((t) => states.includes(t.state));

// Events carry whole transfers, but there are none for places in the queue.
const polledTransfers = poll(loadTransfers, 5000);
export const watchTransfers = polledTransfers.watch;

/** @type {(id: string, patch: Rest.TransferPatch, condition?: Record<string, string>) => Promise<void>} */
export async function patchTransfer(id, patch, condition) {
  transferChanged(await call('PATCH', routes.transfer(id), patch, condition));
  polledTransfers.changed();
}

// ---- dismissed failures -----------------------------------------------------

const dismissedKey = 'firn.dismissed';

function readDismissed() {
  try {
    return localStorage.getItem(dismissedKey)?.split(' ') ?? [];
  } catch {
    return [];
  }
}

/** The ids of failed transfers that this browser no longer reports. */
export const dismissed = signal(readDismissed());

/** @param {string[]} ids */
export function dismiss(ids) {
  dismissed.value = [...dismissed.value, ...ids].slice(-2 * newest);
  try {
    localStorage.setItem(dismissedKey, dismissed.value.join(' '));
  } catch {
    // Without permission for storage, the failures return after a reload.
  }
}

// ---- totals -----------------------------------------------------------------

/** @type {Signal<Rest.TransferStats | null>} */
export const stats = signal(null); // null until loaded
/** @type {Signal<Problem | null>} */
export const statsProblem = signal(null);

async function readStats() {
  try {
    stats.value = await call('GET', routes.transferStats());
    statsProblem.value = null;
  } catch (error) {
    statsProblem.value = asProblem(error);
  }
}

export const { watch: watchStats, now: loadStats } = poll(readStats, 2000);

// ---- hours ------------------------------------------------------------------

/** @type {Signal<Rest.History | null>} */
export const hours = signal(null); // of a year; null until loaded

async function readHours() {
  hours.value = await hint(call('GET', routes.history('1y'))) ?? hours.value; // the totals report the error
}

export const { watch: watchHours } = poll(readHours, 300_000);

// ---- uploads to peers -------------------------------------------------------

const mostUploads = 50;

/** @type {Signal<Rest.Upload[] | null>} */
export const uploadsTo = signal(null); // newest first; null until loaded
/** @type {Signal<Problem | null>} */
export const uploadsToProblem = signal(null);

/** One row for each peer and folder. @type {(list: Rest.Upload[]) => Rest.Upload[]} */
function mergeParts(list) {
  /** @type {Map<string, Rest.Upload>} */
  const rows = new Map();
  for (const u of list) {
    const key = u.peer + (u.part_of?.hash ?? u.hash);
    const newer = rows.get(key);
    rows.set(key, !newer ? u : {
      ...(u.state === 'running' ? u : newer),
      started: u.started, bytes: u.bytes + newer.bytes, rate_bps: u.rate_bps + newer.rate_bps,
    });
  }
  return [...rows.values()];
}

async function readUploadsTo() {
  if (!await mayLoad('blobs:read')) return;
  try {
    uploadsTo.value = mergeParts((await call('GET', routes.uploads({ limit: mostUploads }))).items);
    uploadsToProblem.value = null;
  } catch (error) {
    uploadsToProblem.value = asProblem(error);
  }
}

// There are no events about uploads.
export const { watch: watchUploadsTo, now: loadUploadsTo } = poll(readUploadsTo, 2000);
