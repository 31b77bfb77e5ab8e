// The words and figures that go with the node's verdict. The node decides what a problem is.
import { count, size, visible } from './format.js';
import { isOffline } from './graph.js';
import { taskArea } from './names.js';
/** @import { GraphNode } from './graph.js' */

/** @typedef {Partial<Rest.ClusterNode> & { id: string }} Member */

const fullShare = 0.95;
const mostNames = 3;

/**
 * Counts the bytes on disk, which exclude zeros.
 * `kept`: the bytes that cannot be evicted. `capacity`: those bytes plus the free space.
 * Cached files that no VM uses count as free space, because the node evicts them on demand.
 * @type {(s: Rest.Storage) => { used: number, cache: number,
 *   kept: number, capacity: number, isFull: boolean }}
 */
export function storageUsage(s) {
  const used = s.allocated;
  const cache = s.by.cache.allocated;
  const kept = used - cache + s.in_use.cache;
  const capacity = kept + s.free;
  return { used, cache, kept, capacity, isFull: kept > fullShare * capacity };
}

/** @type {(names: string[]) => string} */
export function listed(names) {
  const some = names.slice(0, mostNames).map(visible);
  if (names.length > mostNames) some.push(`${names.length - mostNames} more`);
  return some.length < 2 ? some.join('')
    : `${some.slice(0, -1).join(', ')} and ${some.at(-1)}`;
}

/** "Members are offline: atlas and birch." @type {(entry: Rest.VerdictEntry) => string} */
export function headingOf({ code, title, subjects }) {
  const names = listed(code === 'task_failed' ? [...new Set(subjects.map(taskArea))] : subjects);
  return `${title}${names && `: ${names}`}.`;
}

/** Links to the only subject, or else to their list. @type {(entry: Rest.VerdictEntry) => { action: string, href: string }} */
export function linkOf({ page = 'logs', texts }) {
  const [list] = page.split('/');
  return { action: `View ${list}`, href: `#/${texts.length > 1 ? list : page}` };
}

/**
 * Counts the nodes of the map if `drawn` has any, and otherwise the members.
 * @param {Member[]} members
 * @param {GraphNode[]} drawn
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
 * @type {(known: { node: Rest.Node, machines: Member[] | null, transfers: Rest.Transfer[] | null,
 *   storage: Rest.Storage | null }, drawn?: GraphNode[]) => string}
 */
export function summaryOf({ node, machines, transfers, storage }, drawn = []) {
  const busy = (transfers ?? []).filter((t) => t.state === 'running').length;
  return [
    machines && count(nodeCounts(machines, node.cluster.state === 'none' ? drawn : []).online, 'node'),
    busy > 0 && count(busy, 'transfer'),
    storage && `${size(storage.free)} free`,
  ].filter(Boolean).join(', ');
}
