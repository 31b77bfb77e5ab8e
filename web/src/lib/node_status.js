// The words of the map and the table for one node: its marks, and its state with regard to an image
// version or a configuration.
import { byUrgency } from './configs.js';
import { byName, percent, visible } from './format.js';
import { cellsOf, isHolder, someOf } from './images.js';
import { hostsOf } from './rollouts.js';
/** @import { Follower } from './configs.js' */

/** The tone of each kind of state, the most urgent first. */
export const statusTones = /** @type {const} */ ({
  failed: 'bad', offline: 'warn', refused: 'warn', missing: 'warn', arriving: 'busy', waiting: '', used: 'good',
  complete: 'good', none: '',
});

/**
 * @typedef {object} Status
 * @property {keyof typeof statusTones} kind
 * @property {string} word names the kind for this subject
 * @property {string} text a few words for the map and the table
 * @property {string} [reason]
 * @property {number} [done] percent
 */

/** @type {(kind: Status['kind'], word: string, more?: string, reason?: string) => Status} */
const statusOf = (kind, word, more, reason) => ({ kind, word, text: more ? `${word}, ${more}` : word, reason });

/** @type {(done: number, sources: string[], word: string, remark: string) => Status} */
const arriving = (done, sources, word, remark) => ({
  kind: 'arriving', word: 'downloading', done, text: `${done}% done, ${sources.length ? `receiving from ${someOf(sources, 2)}` : word}`, reason: remark,
});

/**
 * Returns the function that gives the state of an image version on a node.
 * The targets of `rollouts` have their state in the rollout, and the other nodes that of their replica.
 * @type {(im: Rest.Image, placement: Rest.Placement, nameOf: (id: string) => string, rollouts?: Rest.Rollout[]) =>
 *   (id: string, isOffline: boolean) => Status}
 */
export function imageStatus(im, placement, nameOf, rollouts = []) {
  const targets = new Map(rollouts.flatMap(({ targets: all = [], paused }) => all.map((it) => [it.node, { ...it, paused }])));
  const cells = new Map(cellsOf(placement, im.size).map((it) => [it.node, it]));
  const users = new Set([...im.in_use, ...im.overlays].map((it) => it.node));
  return (id, isOffline) => {
    const it = cells.get(id);
    const target = targets.get(id);
    const reason = visible((target ?? it)?.reason);
    const hasCopy = target ? target.state === 'done' : it && (isHolder(it) || it.pinned);
    const use = users.has(id) ? 'in use' : '';
    if (isOffline) return statusOf('offline', 'offline', hasCopy ? 'has a copy' : 'no replica', reason);
    // Only targets count as complete, so that the legend agrees with the rollout.
    if (targets.size && !target && (hasCopy || it?.state !== 'wanted'))
      return { ...statusOf('none', 'not a target', hasCopy ? 'has a copy' : use), done: hasCopy ? 100 : 0 };
    if (hasCopy) return statusOf(use ? 'used' : 'complete', use ? 'complete, in use' : 'complete', '', reason);
    if (target?.state === 'failed') return statusOf('failed', 'failed', '', reason);
    if (target?.paused) return statusOf('waiting', 'paused');
    // After the names of the sources, "it" would seem to be one of them.
    if (target) return arriving(percent(target.bytes_done ?? 0, im.size) ?? 0, target.sources.map(nameOf), 'downloading',
      reason.replace(/^it /, () => `${nameOf(id)} `));
    if (it?.refused) return statusOf('refused', 'refused', 'untrusted image', reason);
    if (it?.words === 'failed') return statusOf('failed', 'failed', 'will retry', reason);
    if (it?.tone === 'bad') return statusOf('missing', 'missing', use || (it.full ? 'no space' : 'no source'), reason);
    // The placement omits consumers and nodes without the required labels. They may have a cached copy.
    if (it?.state !== 'wanted') return statusOf('none', 'no replica', use, reason || 'this node is not eligible for a replica');
    return arriving(it.done, it.progress?.sources?.map(nameOf) ?? [], /^[pq]/.test(it.words) ? it.words : 'downloading', use);
  };
}

/**
 * As imageStatus(), for a configuration. The most urgent follower of a node decides.
 * @type {(followers: Follower[]) => (id: string, isOffline: boolean) => Status}
 */
export function configStatus(followers) {
  const worst = new Map([...followers].sort(byUrgency).reverse().map((it) => [it.node, it]));
  return (id, isOffline) => {
    const it = worst.get(id);
    const has = it && (it.revision ? `revision ${it.revision}` : 'no revision');
    const reason = visible([it?.path, it?.reason ?? it?.error].filter(Boolean).join(': ').replaceAll('\n', ' '));
    if (isOffline) return statusOf('offline', 'offline', has, reason);
    if (!it) return statusOf('none', 'no follower');
    if (it.stopped && it.state !== 'failed') return statusOf('missing', 'stopped', has, reason);
    const stage = it.stage && `stage ${it.stage}`;
    if (it.state === 'applied') return statusOf('complete', 'applied', stage || has, reason);
    if (it.state === 'pending' && it.stage === null) return statusOf('waiting', 'in a later stage', '', reason);
    const kind = it.state !== 'failed' ? 'arriving' : it.refused ? 'refused' : 'failed';
    return statusOf(kind, kind === 'arriving' ? 'pending' : kind, stage || (has && `at ${has}`), reason);
  };
}

/** As imageStatus(), for the targets of a rollout alone. @type {(rollout: Rest.Rollout) => (id: string) => Status} */
export function rolloutStatus(rollout) {
  /** @type {Record<string, Status['kind']>} */
  const kinds = {
    done: 'complete', downloading: 'arriving', pending: 'arriving', testing: 'arriving', confirming: 'arriving',
    waiting: 'waiting', failed: 'failed', offline: 'offline',
  };
  const hosts = new Map(hostsOf(rollout).map((it) => [it.node, it]));
  return (id) => {
    const host = hosts.get(id);
    return host ? { ...statusOf(kinds[host.state] ?? 'missing', host.state), done: host.done } : statusOf('none', 'not a target');
  };
}

/** The tone of each mark, the most urgent first. */
export const marks = /** @type {const} */ ({
  'disk stalled': 'bad', 'storage full': 'bad', draining: 'warn', 'old version': '', voter: '', consumer: '',
});

/** The version without the program's name and a suffix. @type {(version?: string | null) => string} */
const numberOf = (version) => /^(?:firn\/)?(\d+\.\d+\.\d+)/.exec(version ?? '')?.[1] ?? '';

/** @type {(versions: (string | null)[]) => string} */
export const newestOf = (versions) => versions.map(numberOf).sort(byName).at(-1) ?? '';

/**
 * @param {{ state: string, role: string, version: string, isConsumer: boolean, isFull: boolean, isStalled: boolean }} row
 * @param {string} newest the highest version in the cluster
 */
export const marksOf = ({ state, role, version, isConsumer, isFull, isStalled }, newest) =>
  /** @type {(keyof typeof marks)[]} */ (Object.keys(marks)).filter((_, i) => [
    isStalled, isFull && !isStalled, /drain|blocked/.test(state), numberOf(version) && byName(numberOf(version), newest) < 0,
    /leader|voter/.test(role), isConsumer][i]);
