// The health of the node and its cluster: each problem with its remedy.
import { count, size, visible } from './format.js';
import { isOffline } from './graph.js';
import { titleOf } from './names.js';
/** @import { Part } from './health.js' */

/**
 * `text` states the problem, `remedy` what to do, and `details` the node's own words. The link
 * `action` leads to `href`. `command` is for a remedy that the dashboard cannot apply. `run` is
 * for one that it can: start p2p, or repeat a transfer. `failures` are the ids of the transfers
 * that Dismiss hides.
 * @typedef {{ tone: 'bad' | 'warn', text: string, remedy: string, details?: string,
 *   action?: string, href?: string, command?: string, run?: 'startP2p' | Rest.Transfer,
 *   failures?: string[] }} Issue
 */

/**
 * The data loaded so far; a field is null until it has loaded.
 * @typedef {object} Known
 * @property {Rest.Node} node
 * @property {Part[] | null} parts
 * @property {Rest.Storage | null} storage
 * @property {Member[] | null} machines
 * @property {Rest.Image[] | null} [images]
 * @property {Rest.Configuration[] | null} [configs]
 * @property {Rest.Transfer[] | null} transfers
 * @property {(Rest.File | Rest.Blob)[] | null} [files] at least those of the failed transfers
 * @property {string[]} [dismissed] the ids of failed transfers
 * @property {number} now in ms
 * @property {string} host at which this browser reaches the node
 */

/** @typedef {Partial<Rest.ClusterNode> & { id: string }} Member */

const leastFree = 16 * 2 ** 20; // bytes; other nodes report no capacity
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
 * The codes of an import refer to its origin, not to nodes.
 * @type {(t: Rest.Transfer) => string}
 */
export function reasonOf({ error, import: origin }) {
  const text = (!origin && reasons[error?.code ?? '']) || visible(error?.detail).split(';')[0];
  return text.length > longest ? `${text.slice(0, longest)}…` : text || 'no reason was given';
}

/** @type {(names: string[]) => string} */
function listed(names) {
  const some = names.slice(0, mostNames).map(visible);
  if (names.length > mostNames) some.push(`${names.length - mostNames} more`);
  return some.length < 2 ? some.join('')
    : `${some.slice(0, -1).join(', ')} and ${some.at(-1)}`;
}

/** @type {(members: Member[]) => string} */
const namesOf = (members) => listed(members.map((m) => m.name || m.id.slice(0, 10)));

/** @type {(members: Member[]) => Pick<Issue, 'action' | 'href'>} */
const viewNodes = (members) =>
  ({ action: 'View nodes', href: members.length === 1 ? `#/nodes/${members[0].id}` : '#/nodes' });

const viewLog = { action: 'View the log', href: '#/logs' };
const viewSettings = { action: 'View settings', href: '#/settings' };

/** @type {(known: Known) => Issue[]} */
const ofP2p = ({ node }) => (node.p2p_state === 'stopped' ? [{
  tone: 'warn', text: 'Peer-to-peer networking is stopped.',
  remedy: 'Other nodes cannot connect until you start it.', run: 'startP2p',
}] : []);

const loopback = /^(localhost$|127\.|\[::1\])/;

/**
 * No warning on a loopback host: the port may be private, as with a container.
 * @type {(known: Known) => Issue[]}
 */
const ofAccess = ({ node, host }) => (node.http_protected === false && !loopback.test(host) &&
  node.http_listening.some((address) => !loopback.test(address)) ? [{
    tone: 'warn', text: 'No password is set.', command: 'sudo firn passwd',
    remedy: 'Anyone who can open this page has full access. Run this command on the node:',
  }] : []);

/** @type {(known: Known) => Issue[]} */
function ofCluster({ node: { cluster } }) {
  if (cluster?.state === 'removed')
    return [{ tone: 'bad', text: 'This node was removed from its cluster.',
      remedy: 'To join again, use a new invitation.', ...viewNodes([]) }];
  return cluster?.split ? [{ tone: 'warn', text: 'A member refuses this node.', details: cluster.split,
    remedy: 'Check that both nodes belong to the same cluster.', ...viewNodes([]) }] : [];
}

/** By the name of a component in /readyz. @type {Record<string, Omit<Issue, 'tone'>>} */
const ofComponent = {
  loop: { text: 'The node is stalled.', remedy: 'If it does not recover, restart it:',
    command: 'sudo systemctl restart firnd' },
  store: { text: 'The node’s storage has an error.', remedy: 'Check the disk and the log.', ...viewLog },
  join: { text: 'This node has not joined the cluster in its settings.',
    remedy: 'Check that the invitation in cluster.join is valid.', ...viewSettings },
  keys: { text: 'Keys cannot be changed.', remedy: 'Check that the voters are online and have free space.',
    ...viewNodes([]) },
  p2p: { text: 'This node cannot use its peer-to-peer port.',
    remedy: 'Free the port, or change the setting p2p.listen.', ...viewSettings },
  http: { text: 'This node cannot use an HTTP address.',
    remedy: 'Free the port, or change the setting http.listen.', ...viewSettings },
  dht: { text: 'Discovery through the DHT has failed.', ...viewSettings,
    remedy: 'Check that this node can send UDP to the hosts in the setting discovery.dht.bootstrap.' },
  identity: { text: 'Another node has the same identity.', command: 'firnd --new-identity',
    remedy: 'Stop the copy, and give it its own identity:' },
};

/** @type {(machines: Member[] | null) => Issue} */
const noMajority = (machines) => ({
  tone: 'bad', text: 'The cluster has no majority.', command: 'firn cluster recover',
  remedy: `Keys and shared settings cannot be changed. Start ${
    namesOf((machines ?? []).filter((m) => !m.connected && /voter|leader/.test(m.role ?? ''))) ||
    'the offline voters'}. Only if the voters are permanently lost, run this command on one node:`,
});

/** @type {(known: Known) => Issue[]} */
const ofParts = ({ parts, machines }) => (parts ?? [])
  .filter(({ name, state }) => state !== 'well' && name !== 'images')
  .map(({ name, state, text }) => (text.startsWith('no majority') ? noMajority(machines) : {
    tone: state === 'failed' ? 'bad' : 'warn', details: text,
    ...ofComponent[name] ?? { text: `Discovery by ${name} has failed.`, ...viewLog,
      remedy: 'This node may not find other nodes. Check the network and the log.' },
  }));

/** A rollout is not a problem while it supplies the missing replicas. @type {(known: Known) => Issue[]} */
function ofImages({ parts, images }) {
  const remedy = 'Start or add nodes, free disk space, or lower the number of replicas.';
  // An older node lists no replicas with its images.
  if (images && !images.some((it) => it.replicas))
    return (parts ?? []).filter(({ name, state }) => name === 'images' && state !== 'well').map((part) =>
      ({ tone: 'warn', text: `Images: ${visible(part.text)}.`, remedy, action: 'View images', href: '#/images' }));
  const lost = (images ?? []).filter((it) => it.replicas?.unreadable);
  if (lost.length) {
    return [{ tone: 'bad', text: `No replica of ${listed(lost.map((it) => `${it.name}:${it.version}`))} is online.`,
      remedy: 'Start the offline nodes, or add the files again.', action: 'View images', href: '#/images' }];
  }
  const short = (images ?? []).filter(({ replicas: it }) => it?.short && !it.fetching);
  if (!short.length) return [];
  const [{ name, version, replicas }] = short;
  return [{
    tone: short.some((it) => !it.replicas?.online) ? 'bad' : 'warn', remedy, action: 'View images',
    ...short.length === 1
      ? { text: `${name}:${version} has ${replicas?.online} of ${count(replicas?.wanted ?? 1, 'replica')}.`,
        href: `#/images/${name}/${version}` }
      : { text: `${listed(short.map((it) => `${it.name}:${it.version}`))} have too few replicas.`,
        href: '#/images' },
  }];
}

/** @type {(known: Known) => Issue[]} */
function ofConfigs({ configs }) {
  const failed = (configs ?? []).filter((it) => it.followers?.failed);
  if (!failed.length) return [];
  const [{ name, revision, refused, followers }] = failed;
  return [{
    tone: 'warn', action: 'View configurations',
    remedy: 'Read the reason, and then publish a corrected revision or roll back.',
    ...failed.length === 1
      ? { text: `${count(followers?.failed ?? 0, 'follower')} could not apply revision ${refused?.revision ?? revision} of ${name}.`,
        href: `#/configurations/${name}` }
      : { text: `Some followers could not apply ${listed(failed.map((it) => it.name))}.`, href: '#/configurations' },
  }];
}

const followerLateMs = 60_000; // as in `firn doctor`

/** A follower with --once is pending until its next run. @type {(known: Known) => Issue[]} */
function ofLateFollowers({ configs, now }) {
  const late = (configs ?? []).filter(({ followers: it, published }) =>
    it && it.pending > (it.pending_once ?? it.pending) && now - Date.parse(published) > followerLateMs);
  return late.length ? [{
    tone: 'warn', action: 'View configurations', href: `#/configurations${late[1] ? '' : `/${late[0].name}`}`,
    text: `Some followers have not applied ${listed(late.map((it) => it.name))}.`,
    remedy: 'Start each pending follower, or forget it.',
  }] : [];
}

/** @type {(known: Known) => Issue[]} */
const ofStorage = ({ storage }) => (storage && storageUsage(storage).isFull ? [{
  tone: 'warn', text: `Storage is almost full: ${size(storage.free)} free.`,
  remedy: `Delete files or old images, or ${storage.quota ? 'raise the setting store.quota' : 'enlarge the disk'}.`,
  action: 'View files', href: '#/files',
}] : []);

/** Ephemeral members are expected to disappear. @type {(known: Known) => Issue[]} */
function ofOffline({ machines }) {
  const offline = (machines ?? []).filter((m) => !m.connected && !m.self && m.role !== 'ephemeral');
  return offline.length ? [{
    tone: 'warn', text: `${namesOf(offline)} ${offline.length === 1 ? 'is' : 'are'} offline.`,
    remedy: 'Check the network, and start firnd there. Remove a node that will not return.',
    command: 'sudo systemctl start firnd', ...viewNodes(offline),
  }] : [];
}

/** @type {(known: Known) => Issue[]} */
function ofFullNodes({ machines, node }) {
  const full = (machines ?? []).filter((m) =>
    m.connected && m.id !== node.id && (m.free_bytes ?? Infinity) < leastFree);
  return full.length ? [{
    tone: 'warn', text: `Storage is almost full on ${namesOf(full)}.`, ...viewNodes(full),
    remedy: 'Delete files or old images there, or add disk space.',
  }] : [];
}

/** An import may be repeated from another URL. @type {(a: Rest.Transfer, b: Rest.Transfer) => boolean} */
const haveSameGoal = (a, b) => (a.import
  ? (a.import.image ? a.import.image === b.import?.image
    : Boolean(b.import && (a.import.url === b.import.url || (a.name && a.name === b.name))))
  : a.hash === b.hash);

/**
 * True if a failed transfer was repeated, or if its content has arrived in another way.
 * @type {(t: Rest.Transfer, known: Pick<Known, 'transfers' | 'images' | 'files'>) => boolean}
 */
export const isSuperseded = (t, { transfers, images, files }) => Boolean(
  transfers?.some((later) => later.created > t.created && haveSameGoal(t, later)) ||
  (t.import?.image ? images?.some((im) => `${im.name}:${im.version}` === t.import?.image && im.added > t.created)
    : files?.some((file) => file.hash === t.hash && file.state === 'complete')));

/** @type {(known: Known) => Issue[]} */
function ofTransfers(known) {
  const failed = (known.transfers ?? []).filter((t) => t.state === 'failed' &&
    t.ended && known.now - Date.parse(t.ended) < recentMs &&
    !known.dismissed?.includes(t.id) && !isSuperseded(t, known));
  if (!failed.length) return [];
  const [t] = failed;
  return [{
    tone: 'warn', action: 'View transfers', href: '#/transfers/failed', failures: failed.map(({ id }) => id),
    ...failed.length > 1 ? { text: `${failed.length} transfers failed within the last hour.`,
      remedy: 'Each transfer states its cause, and can be repeated.' }
      : t.import ? { text: `${titleOf(t)} could not be imported.`, details: t.error?.detail,
        remedy: 'Check the URL, and import it again.' }
        : { text: `${titleOf(t)} could not be fetched: ${reasonOf(t)}.`, run: t,
          remedy: `${t.error?.code === 'no_space' ? 'Free disk space'
            : 'Start a node that has the file'}, and try again.` },
  }];
}

/** The most severe first. @type {(known: Known) => Issue[]} */
export const issuesOf = (known) => [
  ofP2p, ofAccess, ofCluster, ofParts, ofStorage, ofOffline, ofFullNodes, ofImages, ofConfigs, ofLateFollowers,
  ofTransfers,
].flatMap((find) => find(known)).sort((a, b) => Number(b.tone === 'bad') - Number(a.tone === 'bad'));

/**
 * Counts the nodes of the map if `drawn` has any, and otherwise the members.
 * @param {Member[]} members
 * @param {import('./graph.js').GraphNode[]} drawn
 */
export function nodeCounts(members, drawn) {
  const all = drawn.length ? drawn.map((n) => ({ isOnline: !isOffline(n), site: n.data.site }))
    : members.map((m) => ({ isOnline: m.connected, site: m.labels?.site ?? m.labels?.rack }));
  return {
    total: all.length, online: all.filter((it) => it.isOnline).length,
    sites: new Set(all.flatMap((it) => it.site || [])).size,
  };
}

/**
 * "12 nodes, 2 transfers, 52 GiB free"
 * @type {(known: Known, drawn?: import('./graph.js').GraphNode[]) => string}
 */
export function summaryOf({ node, machines, transfers, storage }, drawn = []) {
  const busy = (transfers ?? []).filter((t) => t.state === 'running').length;
  return [
    machines && count(nodeCounts(machines, node.cluster?.state === 'none' ? drawn : []).total, 'node'),
    busy > 0 && count(busy, 'transfer'),
    storage && `${size(storage.free)} free`,
  ].filter(Boolean).join(', ');
}
