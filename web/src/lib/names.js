// The display name of a file: its name, otherwise its tag, otherwise a prefix of its hash.
import { shortHash, visible } from './format.js';

/**
 * @typedef {{ hash: string, name?: string | null, names?: string[], tag?: string | null,
 *   tags?: string[], format?: string, import?: Rest.Transfer['import'],
 *   part_of?: { name?: string | null } | null }} Named
 */

/** The configuration of which the file is a revision, by its reserved tag; else ''.
 * @type {(it: Pick<Named, 'tag' | 'tags'>) => string} */
export const configOf = ({ tag, tags }) =>
  [tag, ...tags ?? []].map((it) => /^config:([^:]+):[0-9a-f]{64}$/.exec(it ?? '')?.[1]).find(Boolean) ?? '';

/**
 * The tags that a node sets for its holds (p2p/store/named/hold_kinds.h): the pattern, the name
 * of the content, and the reason to keep it.
 * @type {[RegExp, string, string][]}
 */
const holdTags = [
  [/^image:([^:]+:[^:]+)$/, '$1', 'replica of $1'],
  [/^pinned:([^:]+:[^:]+)$/, '$1', 'pin of $1'],
  [/^image-rollout:([^:]+:[^:]+):current$/, '$1', 'rollout of $1'],
  [/^image-rollout:([^:]+:[^:]+):previous$/, '$1 (previous)', 'previous version of $1'],
  [/^image-rollout:([^:]+:[^:]+):preload$/, '$1 (preload)', 'preload of $1'],
  [/^image-lease:.*/, 'Image in use', 'image in use'],
  [/^config:([^:]+):[0-9a-f]{64}$/, '$1', 'revision of $1'],
];

/** A tag of the node in words; undefined for the tag of a user. @param {string | null} [tag] */
export function holdOf(tag) {
  const row = tag && holdTags.find(([pattern]) => pattern.test(tag));
  return row ? { name: tag.replace(row[0], row[1]), reason: tag.replace(row[0], row[2]) } : undefined;
}

/** @type {(file: { tags: string[] }) => string[]} */
export const userTags = ({ tags }) => tags.filter((tag) => !holdOf(tag));

/** "rollout of web:stable, pin of web:3", or ''. @type {(file: { tags?: string[] }) => string} */
export const holdsText = ({ tags = [] }) => visible(tags.flatMap((tag) => holdOf(tag)?.reason ?? []).join(', '));

/** The node names the collection of a revision "config:NAME". @type {(name?: string | null) => string | undefined} */
const collectionName = (name) => name?.replace(/^config:(?=[^:]+$)/, '');

/** @type {(it: Named) => string} */
export function ownName({ name, names, tag, tags, format }) {
  const own = configOf({ tag, tags }) || (format === 'raw' ? name : collectionName(name)) ||
    names?.[0] || tag || tags?.[0] || '';
  return holdOf(own)?.name ?? own;
}

/** @type {(it: Named & { configuration?: string }) => string} */
export const titleOf = (it) => visible(it.import?.image || it.configuration || it.tag?.match(/^image:(.+)/)?.[1] ||
  collectionName(it.part_of?.name) || ownName(it) || it.import?.url || '') || shortHash(it.hash);

/** @type {Record<string, string>} by the first part of a task's name */
const taskAreas = { peers: 'connections', p2p: 'networking', docs: 'documents' };

/** The purpose of a background task such as "peers.dial". @param {string} task */
export function taskArea(task) {
  const [area] = task.split('.');
  return taskAreas[area] ?? area;
}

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

/** Each node has such documents from before its cluster was created. @type {(doc: Rest.Doc) => boolean} */
export const isEmptyFormer = ({ name, keys, entries }) => formerName.test(name ?? '') && !(keys ?? entries);

/**
 * Of a cluster's documents, cluster-config and metadata hold the keys of users, and the nodes write
 * the others.
 * @param {Rest.Doc} doc
 */
export const isSystemDoc = ({ shared, name, entries }) => (shared || formerName.test(name ?? '')) &&
  !(/^(cluster-config|metadata)/.test(name ?? '') && (shared || entries > 0));

/** The event is about a document that the cluster maintains. @type {(event: { type: string, data: any }) => boolean} */
export const isSystemEvent = ({ type, data }) => type === 'doc' &&
  /^(cluster-config|metadata|node-state|image-catalogue)(-[0-9a-f]{10})?$/.test(data.name ?? '');
