// The display name of a file: its name, otherwise its tag, otherwise a prefix of its hash.
import { shortHash, visible } from './format.js';

/**
 * @typedef {{ hash: string, name?: string | null, names?: string[], tag?: string | null,
 *   tags?: string[], import?: Rest.Transfer['import'],
 *   part_of?: { name?: string | null } | null }} Named
 */

/** @type {(it: Named) => string} */
export const ownName = ({ name, names, tag, tags }) =>
  name || names?.[0] || tag || tags?.[0] || '';

/** @type {(it: Named) => string} */
export const titleOf = (it) => visible(it.import?.image || it.tag?.match(/^image:(.+)/)?.[1] ||
  it.part_of?.name || ownName(it) || it.import?.url || '') || shortHash(it.hash);

/**
 * Applies an event to a listed transfer. Only the list has `part_of` and the name of an image.
 * @type {(known: Rest.Transfer | undefined, event: Rest.Transfer) => Rest.Transfer}
 */
export const withEvent = (known, event) => ({ ...known, ...event, name: event.name ?? known?.name ?? null });
