// The facts about each node and link of the map, without positions. These are marks; only the
// node's verdict calls something a problem.
import { ago, indirectPaths, milliseconds, share, size } from '../format.js';
import { fullness, isLost, isOffline, nodeName } from '../graph.js';
import { excessOf, quality } from '../health.js';
import { marks, statusTones } from '../node_status.js';
/** @import { GraphLink, GraphNode } from '../graph.js' */
/** @import { Status } from '../node_status.js' */
/** @import { Identity } from './layout.js' */

/**
 * @typedef {object} NodeState
 * @property {Status['kind'] | 'online'} kind
 * @property {string} word names the kind
 * @property {number} done the percentage that the ring or bar shows
 * @property {'' | 'warn' | 'bad'} tone set if the node is highlighted for its `note`
 * @property {string} note the line below the name
 * @property {string} description all that is known, for the pointer and for screen readers
 * @property {boolean} isOwn
 * @property {boolean} hasSubject `kind`, `word` and `done` describe an image or configuration
 */
/** @typedef {Identity & NodeState} MapNode */
/** @typedef {{ from: string, to: string, kind: 'direct' | 'relayed' | 'poor' | 'lost', text: string, flaw?: 'slow' | 'lossy' }} MapLink */

/**
 * @param {GraphNode} node
 * @param {{ marks: (keyof typeof marks)[], state: string, isMember: boolean, lastSeen?: string | null } | undefined} row
 * @param {Status | undefined} status with regard to the selected image or configuration
 * @param {number} now milliseconds
 * @returns {MapNode}
 */
export function mapNode(node, row, status, now) {
  const { id, data } = node;
  const own = row?.marks ?? [];
  const isUnknown = row?.state === 'unknown';
  const kind = isUnknown ? 'none' : isOffline(node) ? 'offline' : status?.kind ?? 'online';
  const words = own.map((mark) => (mark !== 'draining' ? mark : row?.state === 'blocked' ? 'drain blocked' : row?.state ?? mark));
  const free = own.includes('disk stalled') ? null : data.free;
  const since = row?.lastSeen && /^(.+) ago/.exec(ago(row.lastSeen, now))?.[1];
  const remark = data.state === 'self' ? 'this node' : data.isOutsider ? 'not a member' : '';
  const use = kind === 'used' ? 'in use' : kind === 'none' && status?.done === 100 && 'has a copy';
  const highlights = [
    isUnknown && ['warn', 'status unknown'], kind === 'offline' && ['bad', since ? `offline for ${since}` : 'offline'],
    ...own.map((mark, i) => [marks[mark], words[i]]), status && [statusTones[status.kind], status.text],
  ].filter((it) => Array.isArray(it));
  const [tone, note] = (isUnknown ? highlights[0] : highlights.find(([it]) => it === 'bad') ?? highlights.find(([it]) => it === 'warn')) ??
    ['', use || remark || (own.includes('old version') ? 'old version' : '')];
  return {
    id, name: nodeName(node), site: data.site ?? '', isOwn: data.state === 'self', hasSubject: Boolean(status),
    role: own.includes('consumer') ? 'consumer' : row?.isMember ? 'member' : null,
    kind, word: isUnknown ? 'unknown' : status?.word ?? kind, tone: /** @type {NodeState['tone']} */ (tone), note,
    done: /complete|used/.test(kind) ? 100 : (status ? status.done : fullness({ used: data.used, free })) ?? 0,
    description: [nodeName(node), status?.text ?? (isOffline(node) ? note : free != null && `${size(free)} free`),
      status?.reason, words.join(', '), remark].filter(Boolean).join('\n'),
  };
}

/** @type {(link: GraphLink) => MapLink} */
function mapLink(link) {
  const { from, to, path, rtt_ms: rtt, loss } = link.data;
  if (isLost(link)) return { from, to, kind: 'lost', text: isOffline(link.source) || isOffline(link.target) ? '' : 'link down' };
  const detour = path === 'relay' ? 'relayed' : indirectPaths[path];
  if (detour) return { from, to, kind: 'relayed', text: detour };
  if (quality(link.data) !== 'poor') return { from, to, kind: 'direct', text: rtt == null ? '' : milliseconds(rtt) };
  return quality({ rtt_ms: 0, loss }) === 'poor' ? { from, to, kind: 'poor', flaw: 'lossy', text: `${share(loss)} loss` }
    : { from, to, kind: 'poor', flaw: 'slow', text: `slow, ${milliseconds(rtt)}` };
}

/**
 * The worst of the slow or lossy links is first.
 * The topology forgets the links of an offline node, which then keeps a failed line to this node.
 * Consumers link to each other only on demand, so the end of such a link is not a failure.
 * @type {(links: GraphLink[], nodes: Map<string, MapNode>) => MapLink[]}
 */
export function mapLinks(links, nodes) {
  const known = [...links].sort((a, b) => excessOf(b.data) - excessOf(a.data)).map(mapLink).filter(({ from, to, kind }) =>
    kind !== 'lost' || [from, to].some((id) => nodes.get(id)?.role !== 'consumer'));
  const failed = new Set(known.flatMap((it) => (it.kind === 'lost' ? [it.from, it.to] : [])));
  const own = [...nodes.values()].find((it) => it.isOwn);
  for (const { id, kind, role } of nodes.values())
    if (own && kind === 'offline' && !failed.has(id) && [role, own.role].some((it) => it !== 'consumer'))
      known.push({ from: own.id, to: id, kind: 'lost', text: '' });
  return known;
}
