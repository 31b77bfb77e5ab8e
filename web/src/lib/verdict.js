// The first line of the page: that all is well, or what is not and what to do about it.
import { count, size, visible } from './format.js';
import { titleOf } from './names.js';
/** @import { Part } from './health.js' */

/**
 * `run`: what the button does; without it the button leads to `href`.
 * @typedef {{ tone: 'bad' | 'warn', text: string, action: string, href?: string,
 *   run?: 'startP2p' }} Trouble
 */

/**
 * What is known by now; null: not yet.
 * @typedef {object} Known
 * @property {Rest.Node} node
 * @property {Part[] | null} parts
 * @property {Rest.Storage | null} storage
 * @property {Rest.ClusterNode[] | null} machines
 * @property {Rest.Transfer[] | null} transfers
 * @property {number} now in ms
 * @property {string} host at which this browser reaches the node
 */

const fullShare = 0.95;
const recentMs = 3600_000;
const mostNames = 3;

/**
 * What blobs take that cannot be deleted, and all that they could take. By-products are no
 * part of either: the node deletes them when room is needed.
 * @type {(s: Rest.Storage) => { kept: number, room: number, isFull: boolean }}
 */
export function storageRoom(s) {
  const kept = s.used - s.by.cache.bytes;
  const room = kept + s.free;
  return { kept, room, isFull: kept > fullShare * room };
}

/** @type {Record<string, string>} by the code of a failure */
const reasons = {
  not_found: 'no machine has it', timeout: 'no machine that has it answered',
  unreachable: 'no machine that has it could be reached', no_space: 'the disk is full',
  mismatch: 'the bytes that came were wrong',
};
const longest = 100; // letters of a reason

/**
 * Why a transfer failed, in a few words. All of them are on the page of the transfers.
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

/** @type {(known: Known) => Trouble[]} */
function ofEngine({ node }) {
  if (node.p2p_state === 'failed')
    return [{ tone: 'bad', text: `This machine cannot reach others: ${
      visible(node.p2p?.error) || 'its p2p engine failed'}.`, action: 'See why', href: '#/node' }];
  if (node.p2p_state === 'stopped')
    return [{ tone: 'warn', text: 'P2p is stopped: no machine can reach this one.',
      action: 'Start p2p', run: 'startP2p' }];
  return [];
}

const loopback = /^(localhost$|127\.|\[::1\])/;

/**
 * A host of this machine alone says that others may not reach it, as with a container.
 * @type {(known: Known) => Trouble[]}
 */
const ofAccess = ({ node, host }) => (node.http_protected === false && !loopback.test(host) &&
  node.http_listening.some((address) => !loopback.test(address)) ? [{
    tone: 'warn', text: 'There is no password: whoever opens this page may do everything.',
    action: 'See how to set one', href: '#/node',
  }] : []);

/** @type {(known: Known, state: Part['state']) => Trouble[]} */
const ofParts = ({ parts }, state) => (parts ?? [])
  .filter((part) => part.state === state && !['p2p', 'images'].includes(part.name))
  .map((part) => ({
    tone: state === 'failed' ? 'bad' : 'warn', text: `${part.name}: ${visible(part.text)}`,
    action: 'See why', href: '#/node',
  }));

/** Too few replicas. @type {(known: Known) => Trouble[]} */
const ofImages = ({ parts }) => (parts ?? [])
  .filter((part) => part.name === 'images' && part.state !== 'well')
  .map((part) => ({
    tone: 'warn', text: `The image ${visible(part.text)}.`, action: 'See the images',
    href: '#/images',
  }));

/** @type {(known: Known) => Trouble[]} */
function ofStorage({ storage }) {
  if (!storage || !storageRoom(storage).isFull) return [];
  return [{ tone: 'warn', text: `Almost full: ${size(storage.free)} free.`,
    action: 'See the files', href: '#/files' }];
}

/** @type {(known: Known) => Trouble[]} */
function ofMachines({ machines }) {
  const gone = (machines ?? []).filter((m) => !m.connected && !m.self);
  if (!gone.length) return [];
  const names = listed(gone.map((m) => m.name || m.id.slice(0, 10)));
  return [{
    tone: 'warn', text: `${names} ${gone.length === 1 ? 'does' : 'do'} not answer.`,
    action: 'See the machines',
    href: gone.length === 1 ? `#/machines/${gone[0].id}` : '#/machines',
  }];
}

/** @type {(known: Known) => Trouble[]} */
function ofTransfers({ transfers, now }) {
  const all = transfers ?? [];
  const failed = all.filter((t) => t.state === 'failed' &&
    t.ended && now - Date.parse(t.ended) < recentMs &&
    !all.some((later) => later.hash === t.hash && later.created > t.created));
  if (!failed.length) return [];
  return [{
    tone: 'warn', action: 'See the transfers', href: '#/transfers/failed',
    text: failed.length === 1
      ? `${titleOf(failed[0])} did not arrive: ${reasonOf(failed[0].error)}.`
      : `${failed.length} transfers failed within the last hour.`,
  }];
}

/** The worst first. @type {(known: Known) => Trouble[]} */
export const troublesOf = (known) => [
  ...ofEngine(known), ...ofAccess(known), ...ofParts(known, 'failed'), ...ofStorage(known),
  ...ofMachines(known), ...ofImages(known), ...ofTransfers(known),
  ...ofParts(known, 'degraded'),
];

/**
 * "12 machines, 2 transfers, 52 GiB free"
 * @type {(known: Known) => string}
 */
export function summaryOf({ machines, transfers, storage }) {
  const busy = (transfers ?? []).filter((t) => t.state === 'running').length;
  return [
    machines && count(machines.length, 'machine'),
    busy > 0 && count(busy, 'transfer'),
    storage && `${size(storage.free)} free`,
  ].filter(Boolean).join(', ');
}
