// The health of the node and its cluster: each problem with its remedy.
import { count, size, visible } from './format.js';
import { isOffline } from './graph.js';
import { nodeName, refOf } from './images.js';
import { titleOf } from './names.js';
import { rolloutName } from './rollouts.js';
/** @import { Part } from './health.js' */

/**
 * `text` states the problem, `remedy` what to do, and `details` the node's own words. The link
 * `action` leads to `href`, the page of the remedy. `command` is for a remedy that the dashboard
 * cannot apply. `run` is for one that it can: start p2p, or repeat a transfer. `failures` are the
 * ids of the transfers that Dismiss hides.
 * @typedef {{ tone: 'bad' | 'warn', text: string, remedy: string, details?: string,
 *   action: string, href: string, command?: string, run?: 'startP2p' | Rest.Transfer,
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
 * @property {Rollout[] | null} [rollouts]
 * @property {Rest.Rollout[]} [underWay] the rollouts of channels and of staged revisions
 * @property {{ id: string, name: string }[]} [blocked] the members whose drain cannot finish
 * @property {string[]} [full] the ids of the nodes that the map marks as full
 * @property {Rest.Configuration[] | null} [configs]
 * @property {Rest.Transfer[] | null} transfers
 * @property {(Rest.File | Rest.Blob)[] | null} [files] at least those of the failed transfers
 * @property {string[]} [dismissed] the ids of failed transfers
 * @property {number} now in ms
 * @property {string} host at which this browser reaches the node
 */

/** @typedef {Partial<Rest.ClusterNode> & { id: string }} Member */
/** @typedef {Rest.Image & Pick<Rest.Placement, 'items'>} Rollout a version that nodes are fetching */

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
  unreachable: 'no node with the file is reachable', no_space: 'the disk or store.quota is full',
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

/** @param {{ id: string, name?: string | null }} m */
const memberName = (m) => m.name || m.id.slice(0, 10);

/** @type {(page: string, path?: string) => Pick<Issue, 'action' | 'href'>} */
const view = (page, path) => ({ action: `View ${page}`, href: `#/${page}${path ? `/${path}` : ''}` });

/**
 * Returns a function that gives one warning about all `items`, or none without items. The warning
 * links to the only item, or else to their list.
 * @template Item
 * @param {string} page
 * @param {(item: Item) => string} nameOf
 * @param {(item: Item) => string} pathOf
 * @returns {(items: Item[] | undefined, text: (names: string, items: Item[]) => string,
 *   remedy: string, more?: Partial<Issue>) => Issue[]}
 */
const about = (page, nameOf, pathOf) => (items, text, remedy, more) => (items?.length ? [{
  tone: 'warn', text: text(listed(items.map(nameOf)), items), remedy,
  ...view(page, items[1] ? '' : pathOf(items[0])), ...more,
}] : []);

/** @param {Rest.Configuration} it */
const configName = (it) => it.name;

const aboutNodes = about('nodes', memberName, (m) => m.id);
const aboutImages = about('images', refOf, (/** @type {Rest.Image} */ it) => `${it.name}/${it.version}`);
const aboutConfigs = about('configurations', configName, configName);

const viewOwnNode = { action: 'View this node', href: '#/node' };
const viewLog = { action: 'View the log', href: '#/logs' };

/** @type {(known: Known) => Issue[]} */
const ofP2p = ({ node }) => (node.p2p_state === 'stopped' ? [{
  tone: 'warn', text: 'Peer-to-peer networking is stopped.',
  remedy: 'Other nodes cannot connect until you start it.', run: 'startP2p', ...viewOwnNode,
}] : []);

const loopback = /^(localhost$|127\.|\[::1\])/;

/**
 * No warning on a loopback host: the port may be private, as with a container.
 * @type {(known: Known) => Issue[]}
 */
const ofAccess = ({ node, host }) => (node.http_protected === false && !loopback.test(host) &&
  node.http_listening.some((address) => !loopback.test(address)) ? [{
    tone: 'warn', text: 'No password is set.', command: 'sudo firn passwd', ...view('access'),
    remedy: 'Anyone who can open this page has full access. Run this command on the node:',
  }] : []);

/** @type {(known: Known) => Issue[]} */
function ofCluster({ node: { cluster } }) {
  if (cluster?.state === 'removed')
    return [{ tone: 'bad', text: 'This node was removed from its cluster.',
      remedy: 'To join again, use a new invitation.', ...view('nodes') }];
  return cluster?.split ? [{ tone: 'warn', text: 'A member refuses this node.', details: cluster.split,
    remedy: 'Check that both nodes belong to the same cluster.', ...view('nodes') }] : [];
}

/** By the name of a component in /readyz. @type {Record<string, Omit<Issue, 'tone'>>} */
const ofComponent = {
  loop: { text: 'The node is stalled.', remedy: 'If it does not recover, restart it:',
    command: 'sudo systemctl restart firnd', ...viewLog },
  store: { text: 'The node’s storage has an error.', remedy: 'Check the disk and the log.', ...viewLog },
  join: { text: 'This node has not joined the cluster in its settings.',
    remedy: 'Check that the invitation in cluster.join is valid.', ...view('settings') },
  keys: { text: 'Keys cannot be changed.', remedy: 'Check that the voters are online and have free space.',
    ...view('nodes') },
  p2p: { text: 'This node cannot use its peer-to-peer port.',
    remedy: 'Free the port, or change the setting p2p.listen.', ...view('settings') },
  http: { text: 'This node cannot use an HTTP address.',
    remedy: 'Free the port, or change the setting http.listen.', ...view('settings') },
  dht: { text: 'Discovery through the DHT has failed.', ...view('settings'),
    remedy: 'Check that this node can send UDP to the hosts in the setting discovery.dht.bootstrap.' },
  identity: { text: 'Another node has the same identity.', command: 'firnd --new-identity',
    remedy: 'Stop the copy, and give it its own identity:', ...viewOwnNode },
  docs: { text: 'A document sync has failed.', remedy: 'Check the network and the log.', ...viewLog },
};

/** @type {(machines: Member[] | null) => Issue} */
const noMajority = (machines) => ({
  tone: 'bad', text: 'The cluster has no majority.', command: 'firn cluster recover', ...view('nodes'),
  remedy: `Keys and shared settings cannot be changed. Start ${
    listed((machines ?? []).filter((m) => !m.connected && /voter|leader/.test(m.role ?? '')).map(memberName)) ||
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

const moreReplicas = 'Start or add nodes, free disk space, or lower the number of replicas.';

/** A rollout is not a problem while it supplies the missing replicas. @type {(known: Known) => Issue[]} */
function ofImages({ parts, images }) {
  // An older node lists no replicas with its images.
  if (images && !images.some((it) => it.replicas))
    return (parts ?? []).filter(({ name, state }) => name === 'images' && state !== 'well').map((part) =>
      ({ tone: 'warn', text: `Images: ${visible(part.text)}.`, remedy: moreReplicas, ...view('images') }));
  // ofRollouts() reports the replicas that nodes refuse.
  const short = images?.filter(({ replicas: it }) => it?.short && !it.fetching && !it.unreadable &&
    !(it.refused && it.online + it.refused >= (it.wanted ?? 1)));
  return [
    ...aboutImages(images?.filter((it) => it.replicas?.unreadable), (names) => `No replica of ${names} is online.`,
      'Start the offline nodes, or add the files again.', { tone: 'bad' }),
    ...aboutImages(short, (names, [{ replicas }, other]) => (other ? `${names} have too few replicas.`
      : `${names} has ${replicas?.online} of ${count(replicas?.wanted ?? 1, 'replica')}.`),
    moreReplicas, short?.some((it) => !it.replicas?.online) ? { tone: 'bad' } : {}),
  ];
}

/** A node that has failed still counts as fetching, because it tries again. @type {(known: Known) => Issue[]} */
const ofRollouts = ({ rollouts }) => [false, true].flatMap((isRefused) => {
  /** @param {Rollout} it */
  const failed = (it) => it.items.filter((place) =>
    place.state === 'wanted' && place.connected && place.progress?.error && Boolean(place.refused) === isRefused);
  const names = new Set(rollouts?.flatMap(failed).map(nodeName));
  return aboutImages(rollouts?.filter((it) => failed(it).length),
    (refs) => `The rollout of ${refs} ${isRefused ? 'is refused by' : 'has failed on'} ${listed([...names])}.`,
    isRefused ? 'Sign the version with a key that each node trusts.' : 'Read the reason. The nodes try again automatically.');
});

/** @type {(known: Known) => Issue[]} */
const ofStuck = ({ underWay }) => ['images', 'configurations'].flatMap((page) =>
  about(page, rolloutName, (/** @type {Rest.Rollout} */ it) => it.name)(
    underWay?.filter((it) => it.stuck && page.startsWith(it.kind)),
    (names) => `The rollout of ${names} is stuck.`, 'Read the reason of each target, and then fix the target or roll back.'));

/** The list has both contents of a conflict. @type {(known: Known) => Issue[]} */
const ofConflicts = ({ images }) => aboutImages(
  [...new Map(images?.filter((it) => it.conflict).map((it) => [refOf(it), it])).values()],
  (names) => `Two nodes added ${names} with different content.`, 'Delete the wrong content.');

const followerLateMs = 60_000; // as in `firn doctor`

/** ofStuck() reports the followers of a staged revision. @type {(known: Known) => Issue[]} */
const ofConfigs = ({ configs, now }) => [
  ...aboutConfigs(configs?.filter((it) => it.refused), (names) => `This node refuses a revision of ${names}.`,
    'Sign it with a key in the setting trust.publishers.'),
  ...aboutConfigs(configs?.filter((it) => !it.staged && it.followers?.failed),
    (names, [{ revision, refused, followers }, other]) => (other ? `Some followers could not apply ${names}.`
      : `${count(followers?.failed ?? 0, 'follower')} could not apply revision ${refused?.revision ?? revision} of ${names}.`),
    'Read the reason, and then publish a corrected revision or roll back.'),
  // A follower with --once is pending until its next run.
  ...aboutConfigs(configs?.filter(({ followers: it, published, staged }) =>
    it && !staged && it.pending > (it.pending_once ?? it.pending) && now - Date.parse(published) > followerLateMs),
  (names) => `Some followers have not applied ${names}.`, 'Start each pending follower, or forget it.'),
];

/** @type {(known: Known) => Issue[]} */
const ofStorage = ({ storage }) => (storage && storageUsage(storage).isFull ? [{
  tone: 'warn', text: `Storage is almost full: ${size(storage.free)} free.`,
  remedy: `Delete files or old images, or ${storage.quota ? 'raise the setting store.quota' : 'enlarge the disk'}.`,
  ...view('files'),
}] : []);

/** Ephemeral members are expected to disappear. @type {(known: Known) => Issue[]} */
const ofOffline = ({ machines }) => aboutNodes(
  machines?.filter((m) => !m.connected && !m.self && m.role !== 'ephemeral'),
  (names, [, other]) => `${names} ${other ? 'are' : 'is'} offline.`,
  'Check the network, and start firnd there. Remove a node that will not return.',
  { command: 'sudo systemctl start firnd' });

/** @type {(known: Known) => Issue[]} */
const ofFullNodes = ({ machines, node, full }) => aboutNodes(
  machines?.filter((m) => m.connected && m.id !== node.id && full?.includes(m.id)),
  (names) => `Storage is almost full on ${names}.`, 'Delete files or old images there, or add disk space.');

/** @type {(known: Known) => Issue[]} */
const ofDrains = ({ blocked }) =>
  aboutNodes(blocked, (names) => `The drain of ${names} cannot finish.`, moreReplicas);

/** @type {(known: Known) => Issue[]} */
const ofOlderNodes = ({ node }) => aboutNodes(
  node.cluster?.feature_level?.held_back_by.filter((m) => m.reason === 'older_version' || m.reason === 'unsupported'),
  (names) => `An older version runs on ${names}.`, 'Upgrade all members to use all features.');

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
    tone: 'warn', ...view('transfers', 'failed'), failures: failed.map(({ id }) => id),
    ...failed.length > 1 ? { text: `${failed.length} transfers failed within the last hour.`,
      remedy: 'Each transfer states its cause, and can be repeated.' }
      : t.import ? { text: `${titleOf(t)} could not be imported.`, details: t.error?.detail,
        remedy: 'Check the URL, and import it again.' }
        : { text: `${titleOf(t)} could not be fetched: ${reasonOf(t)}.`, run: t,
          remedy: `${t.error?.code === 'no_space' ? 'Free disk space'
            : 'Start a node that has the file'}, and try again.` },
  }];
}

/** Errors first. Within a tone, a cause precedes its effects. @type {(known: Known) => Issue[]} */
export const issuesOf = (known) => [
  ofP2p, ofAccess, ofCluster, ofParts, ofStorage, ofOffline, ofFullNodes, ofImages, ofRollouts,
  ofStuck, ofConfigs, ofConflicts, ofDrains, ofTransfers, ofOlderNodes,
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
