// Versions of images, and the state of their replicas in words.
import { count, percent, shortHash, size as sizeText, visible } from './format.js';

/** @typedef {Rest.Placement['items'][number]} Place */

const prerelease = /(?<![a-z])(alpha|beta|dev|pre|preview|rc|snapshot)(?![a-z])/i;

/** The form of names, versions and channels, for the attribute `pattern`. */
export const wordPattern = '[A-Za-z0-9][\\w.+~\\-]{0,99}';

/** @type {(im: { name: string, version: string }) => string} */
export const refOf = (im) => `${im.name}:${im.version}`;

/** @type {(it: { node: string, name: string | null }) => string} */
export const nodeName = (it) => visible(it.name) || shortHash(it.node);

/**
 * The versions that a rollback from `current` offers: the previous one, if the node names it, the channel's other former
 * versions, and then the lower ones in descending order.
 * @type {(current: string, versions: Rest.Image[], previous?: string, history?: Rest.ChannelHistory) => string[]}
 */
export function rollbackChoices(current, versions, previous, history) {
  const names = versions.map((it) => it.version);
  const lower = names.slice(0, Math.max(0, names.indexOf(current))).reverse();
  // Without a previous version, the first choice must not be one that the channel was rolled back from.
  const former = previous ? [previous, ...history?.moves.map((it) => it.from ?? '') ?? []] : [];
  return [...new Set([...former.filter((it) => it !== current && names.includes(it)), ...lower])];
}

/** "a, b, c and 4 more". @type {(names: string[], most?: number) => string} */
export const someOf = (names, most = 3) =>
  names.slice(0, most).join(', ') + (names.length > most ? ` and ${names.length - most} more` : '');

/**
 * The version that `latest` names, as in image_name.c. `versions` are in the node's order.
 * @type {(versions: Rest.Image[]) => Rest.Image | undefined}
 */
export function latestOf(versions) {
  const last = versions.findLast((im) => !prerelease.test(im.version)) ?? versions.at(-1);
  return versions.find((im) => im.version === last?.version); // the winner of a conflict
}

/**
 * The version that follows `last`, as `firn images add` suggests it: "1.9" becomes "1.10", and a
 * date becomes today's date.
 * @type {(last?: string, date?: Date) => string}
 */
export function nextVersion(last = '', date = new Date()) {
  const today = new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 10);
  const day = /^\d{8}(?!\d)/.test(last) ? today.replaceAll('-', '') : today;
  if (last === day) return `${last}.2`;
  if (/^(\d{8}|\d{4}-\d\d-\d\d)(?!\d)/.test(last) && !last.startsWith(day)) return day;
  const [, head, number, tail] = /^(.*[.+~-]|\D?)(\d+)(.*)$/.exec(last) ?? [];
  return number ? head + `${BigInt(number) + 1n}`.padStart(number.length, '0') + tail : today;
}

/** A version without a description has that of the highest other one. @type {(im: Rest.Image | undefined, versions: Rest.Image[]) => string} */
export const descriptionOf = (im, versions) =>
  visible(im?.description || versions.findLast((it) => it.description)?.description);

/** The number of wanted replicas that no node has or fetches. @param {Rest.Image} im */
export const missingOf = ({ replicas: it }) =>
  (it?.short ? Math.max(0, (it.wanted ?? 1) - it.online - it.fetching) : 0);

/** @type {(place: Place) => boolean} */
export const isHolder = ({ state }) => state === 'kept' || state === 'surplus';

/**
 * One cell of the grid for each node. `tone` is '' for a node that needs no replica, and 'bad' for
 * a replica that is missing and will not arrive as things stand.
 * @param {Rest.Placement} placement
 * @param {number} size of the image
 */
export function cellsOf({ items, warning, online }, size) {
  const hasSource = items.some((it) => (isHolder(it) || it.pinned) && it.connected);
  // During a shortage, a surplus replica is still needed, unless the policy does not count it.
  const showsSurplus = !warning || items.filter((it) => isHolder(it) && it.connected).length > online;
  /** @type {(it: Place, done: number) => [string, string, string?]} tone, words and reason */
  const describe = (it, done) => {
    if (it.state === 'none') {
      if (warning && it.full) return ['bad', 'no space'];
      return ['', it.connected ? 'none' : 'offline'];
    }
    if (!it.connected) return [warning ? 'bad' : 'warn', 'offline'];
    if (isHolder(it)) return ['good', it.state === 'surplus' && showsSurplus ? 'surplus' : 'complete'];
    if (it.refused) return ['bad', 'refused'];
    if (!hasSource) return ['bad', 'missing'];
    if (it.progress?.error) return ['bad', 'failed', it.progress.error];
    if (it.progress?.state === 'paused') return ['warn', 'paused', 'the transfer is paused on this node'];
    return ['busy', it.progress?.state === 'running' ? `${done}%` : it.progress?.state ?? 'fetching'];
  };
  return items.map((it) => {
    const done = isHolder(it) ? 100 : percent(it.progress?.bytes_done ?? 0, size || 1) ?? 0;
    const [tone, words, reason = it.reason] = describe(it, done);
    return { ...it, name: nodeName(it), tone, words, reason, done };
  }).sort((a, b) => Number(!a.tone) - Number(!b.tone) ||
    a.name.localeCompare(b.name, 'en', { numeric: true }));
}

/** The registered overlays of a version, as its users. @param {Rest.Image} im */
export const overlaysOf = (im) =>
  im.overlays.map((it) => ({ node: it.node, name: it.node_name, use: `overlay ${it.path ?? ''}` }));

/** The nodes that use a version, each with its VMs' use and its overlays. @param {Rest.Image} im */
export function usersOf(im) {
  const all = [...im.in_use.map((it) => ({ ...it, use: it.open ? 'open now' : 'read in the last day' })), ...overlaysOf(im)];
  return [...new Map(all.map((it) => [it.node, it])).values()]
    .map((user) => ({ ...user, uses: all.filter((it) => it.node === user.node).map((it) => visible(it.use)) }));
}

/**
 * The parent of a version, the parent's parent and so on, as far as `versions` has them. The hash
 * must match, because a version can be deleted and added again. Members can write a cycle.
 * @type {(im: Rest.Image, versions: Rest.Image[]) => { name: string, version: string, isDeleted: boolean }[]}
 */
export function parentsOf(im, versions) {
  const parents = [];
  for (let { parent } = im; parent && parents.length <= versions.length;) {
    const { name, version, hash } = parent;
    const found = versions.find((it) => it.name === name && it.version === version && it.hash === hash);
    parents.push({ name, version, isDeleted: !found && name === im.name });
    parent = found?.parent;
  }
  return parents;
}

/**
 * The space that deleting `doomed` frees, and the reasons for content that stays. A node stores each
 * content once. The figure is an upper bound, because versions can share blocks through reflinks.
 * `places` has the placement of each version with a hash of `doomed`, by refOf().
 * @type {(doomed: Rest.Image[], all: Rest.Image[], places: Record<string, Place[]>) => string}
 */
export function freedText(doomed, all, places) {
  // A placement describes only the winner of a conflict.
  if (doomed.some((im) => im.conflict)) return 'The space that deleting frees is unknown.';
  /** @type {(versions: Rest.Image[], test: (place: Place) => unknown) => Set<string>} */
  const nodesOf = (versions, test) => new Set(versions.flatMap((im) => places[refOf(im)]).filter(test).map((it) => it.node));
  const nodes = new Set();
  const reasons = [];
  let bytes = 0;
  for (const im of new Map(doomed.map((it) => [it.hash, it])).values()) {
    const same = all.filter((it) => it.hash === im.hash);
    const others = same.filter((it) => !doomed.includes(it));
    const pinned = nodesOf(same, (it) => it.pinned);
    const kept = nodesOf(others, isHolder);
    const used = same.filter((it) => usersOf(it).length);
    if (used.length) {
      reasons.push(used.includes(im) ? `${im.overlays.length ? 'VMs or overlays keep' : 'A VM or a recent download keeps'} ${refOf(im)}.`
        : `${refOf(im)} has the same content as ${someOf(used.map(refOf))}, which VMs or overlays use.`);
      continue;
    }
    if (others.length) reasons.push(`${refOf(im)} has the same content as ${someOf(others.map(refOf))}.`);
    if (pinned.size) reasons.push(`${refOf(im)} is pinned on ${count(pinned.size, 'node')}.`);
    for (const node of nodesOf(same, isHolder)) {
      if (kept.has(node) || pinned.has(node)) continue;
      nodes.add(node);
      bytes += im.allocated_size ?? im.size;
    }
  }
  return [`Deleting frees ${nodes.size ? `up to ${sizeText(bytes)} in total on ${count(nodes.size, 'node')}` : 'nothing'}.`,
    ...reasons.slice(0, 5)].join(' ');
}

/** Hosts may ignore an unsigned version or move of such an image. @param {Rest.Image[]} versions */
export const isSignedImage = (versions) => versions.some((im) => im.signatures || im.signed_channels?.length);

/** As publishers_protect() in the daemon. @type {(publishers: { patterns: string[] }[], kind: string, name: string) => boolean} */
export const isProtected = (publishers, kind, name) => publishers.flatMap((it) => it.patterns).some((pattern) =>
  new RegExp(`^${pattern.replace('retired:', '').replace(`${kind}:`, '').replace(/[^\w*]/g, '\\$&').replace(/\*+/g, '.*')}$`, 'i').test(name));
