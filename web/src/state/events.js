// Events of the node, and the last of them as a list.
//
// The visible tabs of a browser that show one node share one stream, since a browser allows six connections to
// a node over HTTP/1.1. The tab that holds a lock listens to the node and forwards the
// events to the others; when it is hidden or closed, the next tab gets the lock. Browsers
// have no locks on pages of plain HTTP from another host: there each visible tab listens.
// A hidden tab receives nothing, and reloads its lists when it is shown again.
import { computed, signal } from '@preact/signals';
import { answers, call, hint } from '../api/client.js';
import { routes } from '../api/routes.js';
import { eventTypes } from '../lib/event_texts.js';
import { machine } from '../lib/machine.js';
import { isSystemEvent } from '../lib/names.js';
import { wantedLogin } from './login.js';
import { whileVisible } from './stream.js';
/** @import { Signal } from '@preact/signals' */

/** @typedef {'waiting' | 'live' | 'lost'} Connection */
/** @typedef {(type: string, data: any, id?: string) => void} OnEvent the data is JSON */
/**
 * Between tabs: an event, a new state of the connection, or the question for it.
 * @typedef {{ type?: string, data?: unknown, id?: string, connection?: Connection,
 *   isStale?: boolean, ask?: boolean }} Message
 */

/** @type {Signal<Connection>} */
export const connection = signal('waiting'); // before the first contact, and in a hidden tab

// The node responds, but reports that it may be missing changes of its cluster.
export const isStale = signal(false);

// When contact was lost, in ms; 0 while there is contact, or was until a moment ago: a
// restart of the node, or another tab that takes over the stream, needs no alarm.
export const lostAt = signal(0);
const patienceMs = 1000;
let lostTimer = 0;
let wasHidden = document.hidden; // since the latest contact

/** @type {OnEvent} */
let deliver = () => {};
const shared = `firn-events${machine && ` ${machine}`}`;
const channel = 'BroadcastChannel' in self ? new BroadcastChannel(shared) : null;

/** @param {Connection} value */
function setConnection(value) {
  const before = connection.value;
  connection.value = value;
  if (value === 'lost') {
    const at = Date.now();
    lostTimer ||= setTimeout(() => { lostAt.value = at; }, patienceMs);
  } else {
    clearTimeout(lostTimer);
    lostTimer = 0;
    lostAt.value = 0;
  }
  // Events were missed: all lists must be read again.
  if (value === 'live' && (before === 'lost' || wasHidden)) deliver('reset', wasHidden ? { reason: 'hidden' } : {});
  if (value === 'live') wasHidden = false;
}

/** @param {Message} message */
function publish(message) {
  channel?.postMessage(message);
  receive(message);
}

/** @param {Message} message */
function receive(message) {
  if (message.isStale !== undefined) isStale.value = message.isStale;
  if (message.connection) setConnection(message.connection);
  else if (message.type) deliver(message.type, message.data, message.id);
}

// A node that has lost its power or its network closes no connection. So one that was
// silent for so long is asked.
const silentMs = 5000;
const answerMs = 5000; // the node may be busy

/** Holds the stream until `stop` is aborted. @param {AbortSignal} stop */
function listen(stop) {
  let heardAt = 0; // or tried to connect
  /** @type {EventSource | null} */
  let source = null;
  const open = () => {
    source?.close();
    if (wantedLogin.value || stop.aborted) return;
    heardAt = Date.now();
    source = new EventSource(routes.events({ status: 'true' }));
    source.onopen = () => {
      heardAt = Date.now();
      publish({ connection: 'live', isStale: false });
    };
    source.onerror = () => {
      publish({ connection: 'lost' });
      // A browser does not reconnect after an answer that was not a stream.
      if (source?.readyState === EventSource.CLOSED) setTimeout(open, 2000);
    };
    source.addEventListener('status', ({ data }) =>
      publish({ isStale: !['current', 'shutting_down'].includes(JSON.parse(data).code) }));
    for (const type of eventTypes)
      source.addEventListener(type, (event) => {
        heardAt = Date.now();
        try {
          const id = event.lastEventId;
          publish({ type, data: JSON.parse(event.data), id });
        } catch {
          // It is not JSON: there is nothing to show.
        }
      });
  };
  const unsubscribe = wantedLogin.subscribe(() => {
    // Events may be lost between the tab that listened before and this one, or between two logins.
    if (connection.value === 'live') publish({ connection: 'lost' });
    open();
  });
  const timer = setInterval(async () => {
    const before = connection.value;
    if (Date.now() - heardAt < silentMs) return;
    const isUp = await answers(routes.livez(), answerMs);
    if (stop.aborted || before === (isUp ? 'live' : 'lost')) return;
    if (!isUp) publish({ connection: 'lost' });
    open();
  }, silentMs);
  // A new tab asks for the state of the connection.
  channel?.addEventListener('message', ({ data }) => {
    if (data.ask) channel.postMessage({ connection: connection.value, isStale: isStale.value });
  }, { signal: stop });
  stop.addEventListener('abort', () => {
    unsubscribe();
    clearInterval(timer);
    source?.close();
  });
}

/** Receives events from the node or from another tab, until `stop` is aborted. @param {AbortSignal} stop */
function connect(stop) {
  stop.addEventListener('abort', () => {
    wasHidden = true;
    if (!lostAt.value) setConnection('waiting');
  });
  if (!channel || !navigator.locks) {
    listen(stop);
    return;
  }
  channel.addEventListener('message', ({ data }) => receive(data), { signal: stop });
  channel.postMessage({ ask: true });
  navigator.locks.request(shared, { signal: stop }, () => stop.aborted || new Promise((release) => {
    stop.addEventListener('abort', release);
    listen(stop);
    // eslint-disable-next-line no-restricted-syntax -- a browser that blocks storage also refuses locks
  })).catch(() => stop.aborted || listen(stop));
}

/** @param {OnEvent} onEvent */
export function startEvents(onEvent) {
  deliver = onEvent;
  whileVisible(connect);
}

// ---- the list ---------------------------------------------------------------

/**
 * `n` numbers the events of this tab.
 * @typedef {{ n: number, at: number, type: string, data: any, id?: string }} LoggedEvent
 */

const mostEvents = 500;
const mostEarlier = 10_000; // numbers; most were the progress of transfers, which the node drops

/** @type {Signal<LoggedEvent[]>} */
export const eventLog = signal([]); // newest first
export const typeFilter = signal('');
export const showsSystem = signal(false);
export const isLogHeld = signal(false); // new events wait while the list is read

let nextNumber = 1;
let isLoaded = false; // the list has the node's earlier events
/** @type {LoggedEvent[]} */
let heldBack = [];

/** The page repeats a read that fails, as long as the cause lasts. @param {LoggedEvent} event */
const isFailedRead = ({ type, data }) => type === 'request_failed' && data.method === 'GET';

/** Events with the same key repeat each other. @param {LoggedEvent} e */
const repeatKey = (e) => (e.type === 'transfer' ? `${e.data.id} ${e.data.state}` : isFailedRead(e) ? `${e.data.route} ${e.data.code}` : e.n);

/**
 * Of the many about the progress of a transfer, or about one failing read, only the
 * latest is kept, so that they do not push out all others.
 * @param {LoggedEvent[]} list newest first
 */
function withoutRepeats(list) {
  const seen = new Set();
  return list.filter((e) => !seen.has(repeatKey(e)) && seen.add(repeatKey(e))).slice(0, mostEvents);
}

/** @type {OnEvent} */
export function logEvent(type, data, id) {
  if (type === 'reset' && data.reason === 'hidden' && !isLogHeld.value) {
    // The list would have a gap, so it is read again.
    clearLog();
    isLoaded = false;
    return;
  }
  const event = { n: nextNumber++, at: Date.now(), type, data, id };
  if (isLogHeld.value) heldBack = withoutRepeats([event, ...heldBack]);
  else eventLog.value = withoutRepeats([event, ...eventLog.value]);
}

/** @param {boolean} value */
export function setLogHeld(value) {
  isLogHeld.value = value;
  if (value) return;
  eventLog.value = withoutRepeats([...heldBack, ...eventLog.value]);
  heldBack = [];
}

export function clearLog() {
  heldBack = [];
  eventLog.value = [];
}

/** Failed reads appear only if their type is chosen. */
export const shownEvents = computed(() => eventLog.value.filter((e) =>
  (typeFilter.value ? e.type === typeFilter.value : !isFailedRead(e)) && (showsSystem.value || !isSystemEvent(e))));

/**
 * The id of the event `back` places earlier: "5f03a1-300", 200 gives "5f03a1-100".
 * @type {(id: string, back: number) => string}
 */
function idBefore(id, back) {
  const [run, number] = id.split('-');
  return `${run}-${Math.max(0, Number(number) - back)}`;
}

/**
 * The events that the node remembers, newest first.
 * @param {string} [types] separated by commas
 * @returns {Promise<LoggedEvent[]>}
 */
export async function readEarlier(types) {
  const { next } = await call('GET', routes.events({ types, wait: '0' }));
  // A node with a shorter history responds with a reset, and no events.
  for (let back = mostEarlier; back >= 10; back /= 10) {
    const { events, reset } = await call('GET', routes.events({ types, since: idBefore(next, back), wait: '0' }));
    if (!reset) return events.reverse().map((e) => ({ n: nextNumber++, at: e.time ? Date.parse(e.time) : 0, ...e }));
  }
  return [];
}

/** Adds those events to the list, once. */
export async function loadEarlier() {
  if (isLoaded) return;
  isLoaded = true;
  const past = await hint(readEarlier()); // the header shows the state of the connection
  isLoaded = Boolean(past);
  const heard = new Set(eventLog.value.map((e) => e.id));
  if (past) eventLog.value = withoutRepeats([...eventLog.value, ...past.filter((e) => !heard.has(e.id))]);
}
