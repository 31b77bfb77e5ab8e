// Makes a change conditional on the state that the user saw.
//
// A list has no ETags, so the guard reads the item, compares it with what was shown, and writes with the ETag of that
// read. The node thus refuses the write after any change in between.
import { asProblem, callVersion } from '../api/client.js';
/** @import { Path } from '../api/routes.js' */

/**
 * @template Item, Result
 * @typedef {object} Change
 * @property {string} what names the item at the start of a sentence: "The channel stable"
 * @property {Item | null | undefined} shown null if the item did not exist
 * @property {Path<Item, any> | (() => Promise<Item | null | undefined>)} read the item's path, or a function that reads it
 * @property {(item: Item) => string} [etagOf] gives the ETag if `read` is a function. Without it, the node
 *   checks nothing, and the caller says why.
 * @property {(item: Item) => string} describe the state in words. It is shown and compared, so it must differ
 *   whenever the change would lose something, and must omit what changes by itself.
 * @property {string} [wanted] the description after the change, or '' after a deletion. An item that has reached it is no conflict.
 * @property {(condition: Record<string, string>, current: Item | null | undefined) => Promise<Result>} write sends `condition` as headers
 */

/** `was` and `now` are descriptions, and '' for an absent item. After `accept()`, the guard takes `now` as shown.
 * @typedef {{ was: string, now: string, accept: () => void }} Conflict */

/** Rejects with a Problem that has a `conflict` if the item has changed. Resolves with undefined if it was already as wanted.
 * @typedef {<Item, Result>(change: Change<Item, Result>) => Promise<Result | undefined>} Guard */

/** @type {<Item>(change: Change<Item, unknown>) => Promise<{ json?: Item | null, version?: string }>} */
async function readCurrent({ read, etagOf }) {
  if (typeof read !== 'string') {
    const json = await read();
    return { json, version: json ? etagOf?.(json) : '' };
  }
  return callVersion('GET', read).catch((error) => {
    if (!/(?<!route)_not_found/.test(error.code)) throw error;
    return {};
  });
}

/** A guard remembers the conflicts that the user has accepted, so each dialog or editor has its own. @returns {Guard} */
export function newGuard() {
  /** @type {Map<string, string>} */
  const accepted = new Map();
  return async (change) => {
    const { what, shown, read, etagOf, describe, wanted, write } = change;
    const was = accepted.get(what) ?? (shown ? describe(shown) : '');
    const isCreation = !was && (typeof read === 'string' || etagOf); // needs no ETag, and thus no first read
    // After a 412, the next read shows the other change, unless that change altered nothing in the description.
    for (let attempt = 0; ; attempt++) {
      const { json, version = '' } = isCreation && !attempt ? {} : await readCurrent(change);
      const now = json ? describe(json) : '';
      if (now !== was) {
        if (now === wanted) return undefined;
        throw Object.assign(asProblem(`${what} ${!was ? 'already exists' : now ? 'has changed in the meantime' : 'no longer exists'}.`),
          { conflict: { was, now, accept: () => accepted.set(what, now) } });
      }
      try {
        const result = await write(json ? { 'If-Match': version } : { 'If-None-Match': '*' }, json);
        if (wanted) accepted.set(what, wanted); // the user may save again
        return result;
      } catch (error) {
        if (asProblem(error).code !== 'precondition_failed' || attempt === 2) throw error;
      }
    }
  };
}
