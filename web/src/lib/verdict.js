// The status line of the overview: "Healthy", or each problem with an action.
import { count, size, visible } from './format.js';
import { titleOf } from './names.js';
/** @import { Part } from './health.js' */

/**
 * `run`: what the button does; without it the button leads to `href`.
 * @typedef {{ tone: 'bad' | 'warn', text: string, action: string, href?: string,
 *   run?: 'startP2p' }} Issue
 */

/**
 * The data loaded so far; a field is null until it has loaded.
 * @typedef {object} Known
 * @property {Rest.Node} node
 * @property {Part[] | null} parts
 * @property {Rest.Storage | null} storage
 * @property {Pick<Rest.ClusterNode, 'id' | 'name' | 'self' | 'connected'>[] | null} machines
 * @property {Rest.Transfer[] | null} transfers
 * @property {number} now in ms
 * @property {string} host at which this browser reaches the node
 */

const fullShare = 0.95;
const recentMs = 3600_000;
const mostNames = 3;

/**
 * Counts the bytes on disk, which exclude zeros; an older node reports only content bytes.
 * `kept`: the bytes that cannot be evicted. `capacity`: those bytes plus the free space.
 * Cached files count as free space, because the node evicts them on demand.
 * @type {(s: Rest.Storage) => { used: number, cache: number,
 *   kept: number, capacity: number, isFull: boolean }}
 */
export function storageUsage(s) {
  const used = s.allocated ?? s.used;
  const cache = s.by.cache.allocated ?? s.by.cache.bytes;
  const kept = used - cache;
  const capacity = kept + s.free;
  return { used, cache, kept, capacity, isFull: kept > fullShare * capacity };
}

/** @type {Record<string, string>} by the code of a failure */
const reasons = {
  not_found: 'no node has the file', timeout: 'no node with the file responded',
  unreachable: 'no node with the file is reachable', no_space: 'the disk is full',
  mismatch: 'the received data was corrupt',
};
const longest = 100; // maximum length of a reason

/**
 * Why a transfer failed, in a few words. The Transfers page shows the full error.
 * @type {(error: Rest.Failure | null) => string}
 */
export function reasonOf(error) {
  const text = reasons[error?.code ?? ''] ?? visible(error?.detail).split(';')[0];
  return text.length > longest ? `${text.slice(0, longest)}…` : text || 'no reason was given';
}

/** @type {(names: string[]) => string} */
function listed(names) {
  const some = names.slice(0, mostNames).map(visible);
  if (names.length > mostNames) some.push(`${names.length - mostNames} more`);
  return some.length < 2 ? some.join('')
    : `${some.slice(0, -1).join(', ')} and ${some.at(-1)}`;
}

/** @type {(known: Known) => Issue[]} */
function ofP2p({ node }) {
  if (node.p2p_state === 'failed')
    return [{ tone: 'bad', text: `This node cannot connect to other nodes: ${
      visible(node.p2p?.error) || 'networking failed to start'}.`, action: 'View details', href: '#/node' }];
  if (node.p2p_state === 'stopped')
    return [{ tone: 'warn', text: 'Peer-to-peer networking is stopped. Other nodes cannot connect.',
      action: 'Start p2p', run: 'startP2p' }];
  return [];
}

const loopback = /^(localhost$|127\.|\[::1\])/;

/**
 * No warning on a loopback host: the port may be private, as with a container.
 * @type {(known: Known) => Issue[]}
 */
const ofAccess = ({ node, host }) => (node.http_protected === false && !loopback.test(host) &&
  node.http_listening.some((address) => !loopback.test(address)) ? [{
    tone: 'warn', text: 'No password is set. Anyone who can open this page has full access.',
    action: 'Set a password', href: '#/node',
  }] : []);

/** @type {(known: Known, state: Part['state']) => Issue[]} */
const ofParts = ({ parts }, state) => (parts ?? [])
  .filter((part) => part.state === state && !['p2p', 'images'].includes(part.name))
  .map((part) => ({
    tone: state === 'failed' ? 'bad' : 'warn', text: `${part.name}: ${visible(part.text)}`,
    action: 'View details', href: '#/node',
  }));

/** Too few replicas. @type {(known: Known) => Issue[]} */
const ofImages = ({ parts }) => (parts ?? [])
  .filter((part) => part.name === 'images' && part.state !== 'well')
  .map((part) => ({
    tone: 'warn', text: `Images: ${visible(part.text)}.`, action: 'View images',
    href: '#/images',
  }));

/** @type {(known: Known) => Issue[]} */
function ofStorage({ storage }) {
  if (!storage || !storageUsage(storage).isFull) return [];
  return [{ tone: 'warn', text: `Storage is almost full: ${size(storage.free)} free.`,
    action: 'View files', href: '#/files' }];
}

/** @type {(known: Known) => Issue[]} */
function ofMachines({ machines }) {
  const offline = (machines ?? []).filter((m) => !m.connected && !m.self);
  if (!offline.length) return [];
  const names = listed(offline.map((m) => m.name || m.id.slice(0, 10)));
  return [{
    tone: 'warn', text: `${names} ${offline.length === 1 ? 'is' : 'are'} offline.`,
    action: 'View nodes',
    href: offline.length === 1 ? `#/machines/${offline[0].id}` : '#/machines',
  }];
}

/** @type {(known: Known) => Issue[]} */
function ofTransfers({ transfers, now }) {
  const all = transfers ?? [];
  const failed = all.filter((t) => t.state === 'failed' &&
    t.ended && now - Date.parse(t.ended) < recentMs &&
    !all.some((later) => (later.import?.url ?? later.hash) === (t.import?.url ?? t.hash) &&
      later.created > t.created));
  if (!failed.length) return [];
  return [{
    tone: 'warn', action: 'View transfers', href: '#/transfers/failed',
    text: failed.length === 1
      ? `${titleOf(failed[0])} could not be ${failed[0].import ? 'imported' : `fetched: ${reasonOf(failed[0].error)}`}.`
      : `${failed.length} transfers failed within the last hour.`,
  }];
}

/** The most severe first. @type {(known: Known) => Issue[]} */
export const issuesOf = (known) => [
  ...ofP2p(known), ...ofAccess(known), ...ofParts(known, 'failed'), ...ofStorage(known),
  ...ofMachines(known), ...ofImages(known), ...ofTransfers(known),
  ...ofParts(known, 'degraded'),
];

/**
 * "12 nodes, 2 transfers, 52 GiB free"
 * @type {(known: Known) => string}
 */
export function summaryOf({ machines, transfers, storage }) {
  const busy = (transfers ?? []).filter((t) => t.state === 'running').length;
  return [
    machines && count(machines.length, 'node'),
    busy > 0 && count(busy, 'transfer'),
    storage && `${size(storage.free)} free`,
  ].filter(Boolean).join(', ');
}
