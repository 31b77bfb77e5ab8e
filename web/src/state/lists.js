// Hooks for lists that the user pages through and edits.
import { useEffect, useMemo, useRef } from 'preact/hooks';
import { asProblem } from '../api/client.js';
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
 * Changes one item after another. After a failure, the error says how many `were`, such as "deleted", before it.
 * With `nameOf`, it also names the item at which several have stopped.
 * @type {<Item>(items: Item[], were: string, change: (item: Item) => Promise<unknown>, nameOf?: (item: Item) => string) => Promise<void>}
 */
export async function changeEach(items, were, change, nameOf) {
  for (const [done, item] of items.entries()) {
    await change(item).catch((error) => {
      const problem = asProblem(error);
      if (nameOf && items.length > 1) problem.message += ` The action stopped at ${nameOf(item)}.`;
      if (done) problem.message += ` Before that, ${done} of ${items.length} ${done > 1 ? 'were' : 'was'} ${were}.`;
      throw problem;
    });
  }
}

/**
 * useLoad() for a list with a Pager. When one of `keys` changes, the list returns to its first
 * page; the old rows stay until the new ones arrive. `page` is the response that holds the shown
 * rows.
 * @template {Page<any>} Response
 * @param {(cursor: string) => Promise<Response>} read
 * @param {{ on?: string[], everyMs?: number, keys: unknown[] }} options
 */
export function usePaged(read, { on = [], everyMs = 10_000, keys }) {
  const latest = useRef(read);
  latest.current = read;
  const { list, polled, responses } = useMemo(() => {
    /** By their items. @type {WeakMap<object, Response>} */
    const seen = new WeakMap();
    const paged = pager(async (cursor) => {
      const page = await latest.current(cursor);
      seen.set(page.items, page);
      return page;
    });
    return { list: paged, polled: poll(paged.load, everyMs), responses: seen };
  }, []);
  useEffect(() => {
    list.firstPage();
  }, keys);
  useEffect(polled.watchLater, []);
  useEffect(() => onEvents(on, polled.changed), []);
  /** @type {Response['items'] | null} */
  const data = list.items.value;
  return {
    list, data, problem: list.problem.value, reload: list.load, changed: polled.changed,
    page: responses.get(data ?? []),
  };
}
