// The node's findings as the overview shows them, and the failed transfers that are not dismissed.
import { count, size, visible } from './format.js';
import { isOffline, nodeName } from './graph.js';
import { taskArea, titleOf } from './names.js';
/** @import { Part } from './health.js' */

/**
 * `text` states the problem, `remedy` what to do, and `found` and `details` the node's own words.
 * The link `action` leads to `href`, the page of the remedy. `command` is for a remedy that the dashboard
 * cannot apply. `run` is for one that it can: start p2p, or repeat a transfer. `failures` are the
 * ids of the transfers that Dismiss hides. `rank` is that of the finding.
 * @typedef {{ tone: 'bad' | 'warn' | 'note', text: string, remedy: string, details?: string, found?: string[],
 *   action: string, href: string, command?: string, run?: 'startP2p' | Rest.Transfer,
 *   failures?: string[], rank?: number }} Issue
 */

/**
 * The data loaded so far; a field is null until it has loaded.
 * @typedef {object} Known
 * @property {Rest.Node} node
 * @property {Rest.Finding[] | null} findings
 * @property {Rest.Storage | null} storage
 * @property {Member[] | null} machines
 * @property {import('./graph.js').GraphNode[]} [drawn] the nodes of the map
 * @property {Rest.Image[] | null} [images]
 * @property {Rest.Transfer[] | null} transfers
 * @property {(Rest.File | Rest.Blob)[] | null} [files] at least those of the failed transfers
 * @property {string[]} [dismissed] the ids of failed transfers
 * @property {number} now in ms
 * @property {string} host at which this browser reaches the node
 */

/** @typedef {Partial<Rest.ClusterNode> & { id: string }} Member */

const fullShare = 0.95;
const recentMs = 3600_000;
const mostNames = 3;

/**
 * Counts the bytes on disk, which exclude zeros; an older node reports only content bytes.
 * `kept`: the bytes that cannot be evicted. `capacity`: those bytes plus the free space.
 * Cached files that no VM uses count as free space, because the node evicts them on demand.
 * @type {(s: Rest.Storage) => { used: number, cache: number,
 *   kept: number, capacity: number, isFull: boolean }}
 */
export function storageUsage(s) {
  const used = s.allocated ?? s.used;
  const cache = s.by.cache.allocated ?? s.by.cache.bytes;
  const kept = used - cache + (s.in_use?.cache ?? 0);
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
export function listed(names) {
  const some = names.slice(0, mostNames).map(visible);
  if (names.length > mostNames) some.push(`${names.length - mostNames} more`);
  return some.length < 2 ? some.join('')
    : `${some.slice(0, -1).join(', ')} and ${some.at(-1)}`;
}

/** @type {(page: string, path?: string) => Pick<Issue, 'action' | 'href'>} */
const view = (page, path) => ({ action: `View ${page}`, href: `#/${page}${path ? `/${path}` : ''}` });

/**
 * An older node has no findings, and reports only its components.
 * @type {(parts: Part[]) => Rest.Finding[]}
 */
export const findingsOfParts = (parts) => parts.filter((it) => it.state !== 'well').map(({ name, state, text }) => ({
  code: name, check: name, severity: state === 'failed' ? 'critical' : 'warning', subject: null, text, page: 'logs',
  title: `The component ${name} is ${state === 'failed' ? 'failing' : state}`, remedy: 'Check the log.',
}));

const loopback = /^(localhost$|127\.|\[::1\])/;

/** One issue for each code. It links to the only subject, or else to their list. @type {(known: Known) => Issue[]} */
const ofFindings = ({ findings, host }) => [...new Set(findings?.map((it) => it.code))].map((code) => {
  const all = findings?.filter((it) => it.code === code) ?? [];
  const [{ severity, rank, title, remedy, command, page = 'logs' }] = all;
  const [list, ...path] = page.split('/');
  const names = all.flatMap((it) => it.subject ?? []);
  const subjects = listed(code === 'task_failed' ? [...new Set(names.map(taskArea))] : names);
  // Only the browser knows that it uses a private port, as with a container.
  const isNote = severity === 'notice' || (code === 'http_open' && loopback.test(host));
  return {
    tone: isNote ? 'note' : severity === 'warning' ? 'warn' : 'bad', remedy, command, rank,
    text: `${title}${subjects && `: ${subjects}`}.`, found: all.slice(0, mostNames).map((it) => visible(it.text)),
    run: code === 'p2p_stopped' ? 'startP2p' : undefined, ...view(list, all[1] ? '' : path.join('/')),
  };
});

/**
 * Without a cluster there are no members for a finding to report, but the page counts the nodes of the map.
 * @type {(known: Known) => Issue[]}
 */
function ofOfflineNodes({ node, findings, drawn = [] }) {
  if (node.cluster?.state !== 'none') return [];
  const names = drawn.filter(isOffline).map(nodeName)
    .filter((name) => !findings?.some((it) => it.code === 'pinned_peers_offline' && it.subject === name));
  return names.length ? [{
    tone: 'warn', text: `Nodes are offline: ${listed(names)}.`, ...view('nodes'),
    remedy: 'Check that each node is running and reachable.',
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

/**
 * A request for content that does not exist says nothing about the node's health. Neither does a read
 * that found no source: its client got the error, and an offline member has its own finding.
 * @type {(t: Rest.Transfer) => boolean}
 */
const isMiss = (t) => t.error?.code === 'not_found' ||
  (t.keep === 'cache' && !t.tag && !t.import && /^(unreachable|timeout)$/.test(t.error?.code ?? ''));

/** @type {(known: Known) => Issue[]} */
function ofTransfers(known) {
  const failed = (known.transfers ?? []).filter((t) => t.state === 'failed' && !isMiss(t) &&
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

/** A node before 0.7.0 reports no ranks. @type {(issue: Issue) => number} */
const rankOf = ({ rank, tone }) => rank ?? Number.MAX_SAFE_INTEGER - Number(tone === 'bad');

/** Is it an error, or a possible cause of other issues? @type {(issue: Issue) => boolean} */
export const isUrgent = (issue) => rankOf(issue) < Number.MAX_SAFE_INTEGER;

/** A cause precedes its symptoms. @type {(known: Known) => Issue[]} */
export const issuesOf = (known) => [...ofFindings(known), ...ofOfflineNodes(known), ...ofTransfers(known)]
  .sort((a, b) => rankOf(a) - rankOf(b));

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
