// The display name of a file: its name, otherwise its tag, otherwise a prefix of its hash.
import { shortHash, visible } from './format.js';

/**
 * @typedef {{ hash: string, name?: string | null, names?: string[], tag?: string | null,
 *   tags?: string[], import?: Rest.Transfer['import'],
 *   part_of?: { name?: string | null } | null }} Named
 */

/** The configuration of which the file is a revision, by its reserved tag; else ''.
 * @type {(it: Pick<Named, 'tag' | 'tags'>) => string} */
export const configOf = ({ tag, tags }) =>
  [tag, ...tags ?? []].map((it) => /^config:([^:]+):[0-9a-f]{64}$/.exec(it ?? '')?.[1]).find(Boolean) ?? '';

/** @type {(it: Named) => string} */
export const ownName = ({ name, names, tag, tags }) =>
  name || names?.[0] || configOf({ tag, tags }) || tag || tags?.[0] || '';

/** @type {(it: Named) => string} */
export const titleOf = (it) => visible(it.import?.image || it.tag?.match(/^image:(.+)/)?.[1] ||
  it.part_of?.name || ownName(it) || it.import?.url || '') || shortHash(it.hash);

/**
 * Applies an event to a listed transfer. Only the list has `part_of` and the name of an image.
 * @type {(known: Rest.Transfer | undefined, event: Rest.Transfer) => Rest.Transfer}
 */
export const withEvent = (known, event) => ({ ...known, ...event, name: event.name ?? known?.name ?? null });

/**
 * Adds the names to a text of the node, in which peers are the first ten digits of their ids.
 * @type {(text: string | null | undefined, names: Map<string, string>) => string}
 */
export const withPeerNames = (text, names) => visible(text).replace(/\b[0-9a-f]{10}\b/g, (id, at, all) => {
  const name = visible(names.get(id));
  const isNamed = all.slice(0, at).replace(/[ (]+$/, '').endsWith(name) ||
    all.slice(at + id.length).replace(/^[ ("]+/, '').startsWith(name);
  return !name || isNamed ? id : `${name} (${id})`;
});

// A node that changes its cluster keeps the old cluster's documents, with a suffix in their names.
export const formerName = /^(cluster-config|metadata|node-state|image-catalogue)-[0-9a-f]{10}$/;

/** The event is about a document that the cluster maintains. @type {(event: { type: string, data: any }) => boolean} */
export const isSystemEvent = ({ type, data }) => type === 'doc' &&
  /^(cluster-config|metadata|node-state|image-catalogue)(-[0-9a-f]{10})?$/.test(data.name ?? '');
