// The rows of the Nodes page: what the member list, the peer table and the drains say about each node.
import { computed, effect, signal } from '@preact/signals';
import { call, hint } from '../api/client.js';
import { routes } from '../api/routes.js';
import { shortHash, visible } from '../lib/format.js';
import { fullness } from '../lib/graph.js';
import { marksOf, newestOf } from '../lib/node_status.js';
import { poll } from './loading.js';
import { whyNotForAll } from './login.js';
import { machines } from './nodes.js';
import { isInCluster, node } from './node.js';
import { idOn } from './page.js';
import { isMissed, peers } from './peers.js';
import { graph, picture } from './topology.js';
/** @import { Signal } from '@preact/signals' */
/** @import { NodeData } from '../lib/graph.js' */

export const clusterState = computed(() => node.value?.cluster.state);

// ---- drains -----------------------------------------------------------------

/** @type {Signal<Map<string, Rest.Drain>>} of draining members, and of an offline member whose details are open */
const drains = signal(new Map());
/** Members that this page is removing; a request about one of them could fail. */
export const departing = new Set();
/**
 * The members that this tab removes when their drain is done, by id. They outlast a reload.
 * @type {Signal<Record<string, { name: string, keepsInvitations: boolean } | undefined>>}
 */
export const pendingRemovals = signal(JSON.parse(sessionStorage.getItem('firn.removals') ?? '{}'));
effect(() => sessionStorage.setItem('firn.removals', JSON.stringify(pendingRemovals.value)));

/** @type {Map<string, number>} */
const blockedSince = new Map();
// Nodes learn of each other's replicas with a delay, so a drain may be blocked for a moment.
const blockedMs = 2500;

/** @param {string} id */
async function readDrain(id) {
  const drain = await call('GET', routes.memberDrain(id));
  if (drain.state !== 'blocked') blockedSince.delete(id);
  else if (!blockedSince.has(id)) blockedSince.set(id, Date.now());
  if (Date.now() - (blockedSince.get(id) ?? 0) < blockedMs) drain.state = 'copying';
  return /** @type {const} */ ([id, drain]);
}

/** @type {Promise<unknown>} */
let reading = Promise.resolve();
/** Resolves when the requests of the latest poll have ended. */
export const awaitDrainPoll = () => reading;

/** A report checks everything that the member holds, so it is not read for a member that is known not to drain. */
async function readDrains() {
  const wanted = (isInCluster() && !whyNotForAll('images:read') && machines.value || [])
    .filter(({ id, state }) => !departing.has(id) && (state === 'draining' || (state !== 'online' && id === idOn('nodes'))));
  // Other parts of the page report a node that does not respond.
  const requests = Promise.all(wanted.map(({ id }) => hint(readDrain(id))));
  reading = requests;
  const latest = (await requests).filter((it) => it !== undefined);
  // Each change renews all rows and the map.
  if (JSON.stringify(latest) !== JSON.stringify([...drains.value])) drains.value = new Map(latest);
}

export const drainPoll = poll(readDrains, 1500);

// ---- rows -------------------------------------------------------------------

/** The word and tone of each state, with problems first. */
export const states = /** @type {const} */ ({
  offline: ['Offline', 'bad'], failed: ['Failed', 'bad'], blocked: ['Drain blocked', 'bad'],
  draining: ['Draining', 'warn'], drained: ['Drained', 'busy'], connecting: ['Connecting', 'busy'],
  disconnecting: ['Disconnecting', ''], online: ['Online', 'good'], connected: ['Connected', 'good'],
  disconnected: ['Disconnected', ''], banned: ['Banned', 'bad'], unknown: ['Unknown', ''],
});

/**
 * @typedef {object} NodeRow
 * @property {string} id
 * @property {string} name safe to display
 * @property {keyof typeof states} state
 * @property {boolean} isOwn the node whose dashboard is shown
 * @property {boolean} isMember
 * @property {boolean} isConsumer
 * @property {string | null | undefined} lastSeen
 * @property {string} address
 * @property {string} version
 * @property {string} role
 * @property {string[]} labels "KEY=VALUE"
 * @property {number | null | undefined} free bytes
 * @property {ReturnType<typeof marksOf>} marks
 * @property {Rest.Peer} [peer]
 * @property {Rest.Drain} [drain]
 * @property {NodeData} [drawn]
 */

/** @type {(member?: Rest.ClusterNode, peer?: Rest.Peer, drawn?: NodeData, drain?: Rest.Drain) => NodeRow['state']} */
function stateOf(member, peer, drawn, drain) {
  if (peer?.banned) return 'banned';
  if (member?.state === 'offline') return member.state_unknown ? 'unknown' : 'offline';
  if (!member && clusterState.value === 'secret' && peer && isMissed(peer) && drawn?.state === 'lost')
    return 'offline';
  if (drain?.state === 'done' && drain.safe) return 'drained';
  if (drain?.state === 'blocked') return 'blocked';
  if (drain?.state === 'copying') return 'draining';
  return member?.state ?? peer?.state ?? (drawn?.state === 'lost' ? 'offline' : 'online');
}

const leastFree = 16 * 2 ** 20; // bytes; for a member whose usage the topology lacks
const newest = computed(() => newestOf((machines.value ?? []).map((it) => it.version)));

/** @type {(id: string, member?: Rest.ClusterNode, peer?: Rest.Peer) => NodeRow} */
function newRow(id, member, peer) {
  const drawn = graph.nodes.get(id)?.data;
  const drain = drains.value.get(id);
  const own = id === node.value?.id ? node.value : null;
  const isMember = Boolean(member) && isInCluster();
  const labels = member?.labels ?? (drawn?.site ? { site: drawn.site } : {});
  const row = {
    id, peer, drain, drawn, isMember, isOwn: Boolean(own), isConsumer: Boolean(member?.consumer),
    name: visible(member?.name || peer?.name || own?.name || drawn?.name) || shortHash(id),
    state: stateOf(member, peer, drawn, drain),
    lastSeen: member?.last_seen,
    address: peer?.path?.kind === 'iroh' ? 'iroh relay'
      : member?.address ?? peer?.path?.addr ?? peer?.addresses[0]?.addr ?? own?.addresses[0] ?? '',
    version: visible(member?.version ?? peer?.version ?? own?.version ?? drawn?.version),
    role: (isMember && (member?.consumer ? `${member.role === 'ephemeral' ? 'ephemeral ' : ''}consumer` : member?.role))
      || (peer?.kind === 'iroh' ? 'iroh peer' : own ? '' : 'peer'),
    labels: Object.entries(labels).map((pair) => visible(pair.join('='))),
    free: member?.free_bytes ?? drawn?.free,
  };
  const isFull = (fullness(drawn) ?? ((row.free ?? Infinity) < leastFree ? 100 : 0)) > 95;
  const isStalled = member?.storage_problem === 'stalled';
  return { ...row, marks: marksOf({ ...row, isFull, isStalled }, peer?.kind === 'iroh' ? '' : newest.value) };
}

/** The lists behind `rows` have loaded, so the rows may be counted. */
export const hasAllRows = computed(() => Boolean(node.value && machines.value && peers.value));

/** The lists behind nodeCounts() have loaded. Without a cluster, only the topology has the other nodes. */
export const canCountNodes = computed(() => hasAllRows.value && (clusterState.value !== 'none' || picture.value > 0));

/** This node, the members and the peers. */
export const rows = computed(() => {
  void picture.value; // `graph` changes in place
  const members = new Map(machines.value?.map((m) => [m.id, m]));
  const known = new Map(peers.value?.map((p) => [p.id, p]));
  return [...new Set([...node.value ? [node.value.id] : [], ...members.keys(), ...known.keys()])]
    .map((id) => newRow(id, members.get(id), known.get(id)));
});

const byId = computed(() => new Map(rows.value.map((row) => [row.id, row])));

/** Also for a node that only the topology names. @param {string} id */
export const rowOf = (id) => byId.value.get(id) ?? (graph.nodes.has(id) ? newRow(id) : undefined);
