// Reads lists of the node again: regularly while a page shows them, and soon after
// an event about them.
import { batch, computed, signal } from '@preact/signals';
import { useEffect, useMemo } from 'preact/hooks';
import { asProblem } from '../api/client.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Page } from '../api/routes.js' */
/** @import { Problem } from '../api/client.js' */

// After an event the list is read at once, but no more often than this: many events come
// together.
const changedMs = 400;
const pageChangedMs = 250;

/** @type {Set<(type: string, data: any) => void>} */
export const eventListeners = new Set();

/**
 * Calls `run` for each event of these types, and for `reset`, which means that events were lost.
 * Returns the function that unsubscribes.
 * @type {(types: string[], run: (data: any, type: string) => void) => () => void}
 */
export function onEvents(types, run) {
  /** @type {(type: string, data: any) => void} */
  const listener = (type, data) => {
    if (type === 'reset' || types.includes(type)) run(data, type);
  };
  eventListeners.add(listener);
  return () => eventListeners.delete(listener);
}

/**
 * Calls `load` every `everyMs` while a page uses it. Does nothing in a hidden tab.
 * @param {() => Promise<void>} load
 * @param {number | (() => number)} everyMs
 */
export function poll(load, everyMs) {
  let users = 0;
  let timer = 0;
  let isReading = false;
  let isStale = false;
  let lastRun = 0;

  const periodMs = () => (typeof everyMs === 'number' ? everyMs : everyMs());
  /** @param {number} ms */
  const plan = (ms) => {
    clearTimeout(timer);
    timer = users ? setTimeout(run, ms) : 0;
  };
  async function run() {
    isStale ||= isReading; // the response under way may predate the caller's change
    if (isReading || document.hidden) return;
    isReading = true;
    isStale = false;
    lastRun = Date.now();
    await load();
    isReading = false;
    plan(isStale ? changedMs : periodMs());
  }

  const start = () => {
    users++;
    document.addEventListener('visibilitychange', run);
  };
  const stop = () => {
    if (--users) return;
    clearTimeout(timer);
    document.removeEventListener('visibilitychange', run);
  };

  return {
    /** An event says that the list has changed. Many events cost one reading. */
    changed() {
      if (users && !isStale) {
        isStale = true;
        if (!isReading) plan(Math.max(0, lastRun + changedMs - Date.now()));
      }
    },
    now: run,
    /** For useEffect: starts reading, and returns the function that stops it. */
    watch() {
      start();
      run();
      return stop;
    },
    /** watch() for a list that has just been read. */
    watchLater() {
      start();
      plan(periodMs());
      return stop;
    },
  };
}

/**
 * A hook that keeps the result of `read` current while the component is shown: after the events
 * in `on`, and every `everyMs` while the tab is visible. `data` is null until it has loaded, and
 * again when one of `keys` changes. After a failure, `data` keeps its value and `problem` is set.
 * @template Data
 * @param {() => Promise<Data>} read
 * @param {{ on?: string[], everyMs?: number | ((data: Data | null) => number), keys?: unknown[] }} [options]
 */
export function useLoad(read, { on = [], everyMs = 10_000, keys = [] } = {}) {
  const { result, polled } = useMemo(() => {
    const state = signal({
      data: /** @type {Data | null} */ (null), problem: /** @type {Problem | null} */ (null),
    });
    const load = async () => {
      try {
        state.value = { data: await read(), problem: null };
      } catch (error) {
        state.value = { data: state.value.data, problem: asProblem(error) };
      }
    };
    return { result: state, polled: poll(load, typeof everyMs === 'number' ? everyMs : () => everyMs(state.value.data)) };
  }, keys);
  useEffect(polled.watch, [polled]);
  useEffect(() => onEvents(on, polled.changed), [polled]);
  return { ...result.value, reload: polled.now };
}

/**
 * useLoad() for data that only decorates the page, like hint(). It is null until `read` has succeeded,
 * and the caller must then claim nothing.
 * @type {<Data>(read: () => Promise<Data>, options?: Parameters<typeof useLoad<Data>>[1]) => Data | null}
 */
// eslint-disable-next-line no-restricted-syntax
export const useHint = (read, options) => useLoad(read, options).data;

/**
 * @template Item
 * @typedef {ReturnType<typeof pager<Item>>} Pager
 */

/**
 * A list that is shown page by page. `read` gets the cursor of a page, '' for the
 * first one.
 * @template Item
 * @param {(cursor: string) => Promise<Page<Item>>} read
 */
export function pager(read) {
  /** @type {Signal<Item[] | null>} */
  const items = signal(null); // null until loaded
  /** @type {Signal<Problem | null>} */
  const problem = signal(null);
  const cursors = signal(['']); // of the pages up to the current one
  /** @type {Signal<string | null>} */
  const next = signal(null);
  const hasPrevious = computed(() => cursors.value.length > 1);
  let asked = 0;
  let timer = 0;
  let lastLoad = 0;

  async function load() {
    const mine = ++asked;
    lastLoad = Date.now();
    try {
      const page = await read(cursors.value[cursors.value.length - 1]);
      if (mine !== asked) return; // there is a later request
      batch(() => {
        items.value = page.items;
        next.value = page.next;
        problem.value = null;
      });
      // All items of this page were removed: show the page before it.
      if (!page.items.length && hasPrevious.value) previousPage();
    } catch (error) {
      if (mine === asked) problem.value = asProblem(error);
    }
  }

  /** @param {string[]} value */
  function turnTo(value) {
    cursors.value = value;
    return load();
  }
  const previousPage = () => turnTo(cursors.value.slice(0, -1));

  return {
    items, problem, hasPrevious, load, previousPage,
    number: computed(() => cursors.value.length),
    hasNext: computed(() => next.value != null),
    nextPage: () => turnTo([...cursors.value, next.value ?? '']),
    firstPage: () => turnTo(['']),
    /** Another list is shown from now on. Answers about the old one are ignored. */
    forget() {
      asked++;
      batch(() => {
        items.value = null;
        problem.value = null;
        cursors.value = [''];
        next.value = null;
      });
    },
    /** An event says that the list has changed. Many events cost one reading. */
    changed() {
      timer ||= setTimeout(() => {
        timer = 0;
        load();
      }, Math.max(0, lastLoad + pageChangedMs - Date.now()));
    },
  };
}
