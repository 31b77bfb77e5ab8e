// Hooks for lists that the user pages through and edits.
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { eventListeners, onEvents, pager, poll } from './loading.js';
/** @import { Page } from '../api/routes.js' */

/**
 * Awaits a change, and then reloads the lists that listen to "edited". The node has no event for
 * most changes of users, tokens and shares.
 * @type {<Result>(change: Promise<Result>) => Promise<Result>}
 */
export const edit = (change) => change.finally(() => {
  for (const listener of eventListeners) listener('edited', null);
});

/**
 * useLoad() for a list with a Pager. When one of `keys` changes, the list returns to its first
 * page; the old rows stay until the new ones arrive.
 * @template Item
 * @param {(cursor: string) => Promise<Page<Item>>} read
 * @param {{ on?: string[], everyMs?: number, keys: unknown[] }} options
 */
export function usePaged(read, { on = [], everyMs = 10_000, keys }) {
  const latest = useRef(read);
  latest.current = read;
  const list = useMemo(() => pager((cursor) => latest.current(cursor)), []);
  const polled = useMemo(() => poll(list.load, everyMs), []);
  useEffect(() => {
    list.firstPage();
  }, keys);
  useEffect(polled.watchLater, []);
  useEffect(() => onEvents(on, polled.changed), []);
  return { list, data: list.items.value, problem: list.problem.value, reload: list.load };
}
