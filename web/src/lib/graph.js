// The graph of the topology. A node or link that is missing in a response is marked as gone,
// stays for `ghostMs`, and is then removed. map/layout.js decides where nodes are drawn.
import { shortHash, visible } from './format.js';
import { quality } from './health.js';

/** @typedef {Rest.TopologyNode & { isOutsider?: boolean }} NodeData */
/** @typedef {import('./health.js').Quality | 'lost'} Look */
/**
 * @typedef {object} GraphNode
 * @property {string} id
 * @property {NodeData} data
 * @property {GraphLink[]} links
 * @property {number} degree links that are not gone
 * @property {number} goneAt milliseconds; 0: it is there
 */
/**
 * @typedef {object} GraphLink
 * @property {string} key
 * @property {GraphNode} source
 * @property {GraphNode} target
 * @property {Rest.TopologyLink} data
 * @property {number} goneAt milliseconds; 0: it is there
 */
/** @typedef {{ nodes: Map<string, GraphNode>, links: Map<string, GraphLink> }} Graph */

export const ghostMs = 6000;

/** @type {() => Graph} */
export const newGraph = () => ({ nodes: new Map(), links: new Map() });

/** @type {(link: Rest.TopologyLink) => string} */
const keyOf = ({ from, to }) => (from < to ? `${from} ${to}` : `${to} ${from}`);

/**
 * Marks all items as gone whose key is not in `seen`. True when one was marked.
 * @type {(map: Map<string, { goneAt: number }>, seen: Set<string>, now: number) => boolean}
 */
function markGone(map, seen, now) {
  let changed = false;
  for (const [key, it] of map) {
    if (seen.has(key) || it.goneAt) continue;
    it.goneAt = now;
    changed = true;
  }
  return changed;
}

/** @type {(graph: Graph, data: NodeData) => boolean} */
function putNode(graph, data) {
  const node = graph.nodes.get(data.id);
  if (node) {
    const back = node.goneAt !== 0;
    Object.assign(node, { data, goneAt: 0 });
    return back;
  }
  graph.nodes.set(data.id, { id: data.id, data, links: [], degree: 0, goneAt: 0 });
  return true;
}

/** @type {(graph: Graph, data: Rest.TopologyLink) => boolean} */
function putLink(graph, data) {
  const key = keyOf(data);
  const link = graph.links.get(key);
  if (link) {
    const back = link.goneAt !== 0;
    Object.assign(link, { data, goneAt: 0 });
    return back;
  }
  const source = graph.nodes.get(data.from);
  const target = graph.nodes.get(data.to);
  if (!source || !target || source === target) return false;
  graph.links.set(key, { key, source, target, data, goneAt: 0 });
  return true;
}

/** @type {(graph: Graph) => void} */
function joinLinks(graph) {
  for (const node of graph.nodes.values()) {
    node.links = [];
    node.degree = 0;
  }
  for (const link of graph.links.values())
    for (const end of [link.source, link.target]) {
      end.links.push(link);
      if (!link.goneAt) end.degree++;
    }
}

/** @type {(link: GraphLink, node: GraphNode) => GraphNode} */
export const otherEnd = (link, node) =>
  link.source === node ? link.target : link.source;

/**
 * Completes a topology with the members, which the link records omit while they are offline.
 * The member list decides whether a member is online, because the link records of a new member arrive later.
 * @param {Pick<Rest.Topology, 'nodes' | 'links'>} topology
 * @param {(Pick<Rest.ClusterNode, 'id' | 'name'> & Partial<Rest.ClusterNode>)[]} members
 * @param {'drop' | 'mark' | 'keep'} others what happens to nodes that are not members
 */
export function withMembers({ nodes, links }, members, others) {
  const known = new Map(nodes.map((n) => [n.id, n]));
  /** @type {Map<string, NodeData>} */
  const all = new Map(others === 'drop' ? [] : nodes.map((n) =>
    [n.id, { ...n, isOutsider: others === 'mark' && n.state !== 'self' }]));
  for (const { id, name, state, labels, free_bytes: free = null } of members) {
    const n = known.get(id);
    const drawn = !n || (state && n.state === 'lost') ? 'reachable' : n.state;
    all.set(id, {
      id, kind: 'firn', version: null, uptime_s: null, blobs: null, bytes: null, ...n,
      name: n?.name || name, site: n?.site ?? labels?.site ?? labels?.rack ?? null, free: n?.free ?? free,
      state: state === 'offline' ? 'lost' : drawn,
    });
  }
  // The member list reports the end of a link seconds before the link records do.
  const own = members.find((m) => m.self)?.id;
  const unlinked = new Set(members.filter((m) => m.linked === false).map((m) => m.id));
  /** @type {(a: string, b: string) => boolean} */
  const hasEnded = (a, b) => a === own && unlinked.has(b);
  return {
    nodes: [...all.values()],
    links: links.filter(({ from, to }) => !hasEnded(from, to) && !hasEnded(to, from)),
  };
}

/**
 * Applies a response. Returns true if nodes or links were added or marked as gone.
 * @type {(graph: Graph, answer: Pick<Rest.Topology, 'nodes' | 'links'>, now: number) => boolean}
 */
export function updateGraph(graph, { nodes, links }, now) {
  const seen = new Set();
  const seenLinks = new Set();
  let changed = false;
  for (const data of nodes) {
    seen.add(data.id);
    changed = putNode(graph, data) || changed;
  }
  for (const data of links) {
    seenLinks.add(keyOf(data));
    changed = putLink(graph, data) || changed;
  }
  changed = markGone(graph.nodes, seen, now) || changed;
  changed = markGone(graph.links, seenLinks, now) || changed;
  if (changed) joinLinks(graph);
  return changed;
}

/**
 * Removes what has been gone for `ghostMs`. True when something was removed.
 * @type {(graph: Graph, now: number) => boolean}
 */
export function expireGraph(graph, now) {
  /** @type {(it: { goneAt: number }) => boolean} */
  const isOver = (it) => it.goneAt !== 0 && now - it.goneAt >= ghostMs;
  let changed = false;
  for (const [key, link] of graph.links)
    if (isOver(link) || isOver(link.source) || isOver(link.target)) {
      graph.links.delete(key);
      changed = true;
    }
  for (const [id, node] of graph.nodes)
    if (isOver(node)) {
      graph.nodes.delete(id);
      changed = true;
    }
  if (changed) joinLinks(graph);
  return changed;
}

/** @type {(graph: Graph) => boolean} */
export const hasGhosts = (graph) =>
  [...graph.links.values(), ...graph.nodes.values()].some((it) => it.goneAt !== 0);

/** @type {(node: GraphNode) => boolean} */
export const isOffline = (node) => node.goneAt !== 0 || node.data.state === 'lost';

/**
 * A link is lost when it or one of its nodes is lost, whatever was measured last.
 * @type {(link: GraphLink) => boolean}
 */
export const isLost = (link) => link.goneAt !== 0 || isOffline(link.source) || isOffline(link.target);

/** @type {(link: GraphLink) => Look} */
export const linkLook = (link) => (isLost(link) ? 'lost' : quality(link.data));

/** @type {(node: GraphNode) => string} */
export const nodeName = (node) => visible(node.data.name) || shortHash(node.id);

/** @type {(site: string | null) => string} */
export const siteName = (site) => visible(site) || 'No site';

/**
 * The rates of a link from the perspective of `node`. The API reports them for `from`.
 * @type {(link: GraphLink, node: GraphNode) => { rx: number, tx: number }}
 */
export function seenFrom({ data: { rx_bps: rx, tx_bps: tx, from } }, node) {
  return from === node.id ? { rx, tx } : { rx: tx, tx: rx };
}

/**
 * The used percentage of the space that a node may fill; null if the node does not report it.
 * @type {(data: Pick<NodeData, 'used' | 'free'> | undefined) => number | null}
 */
export function fullness(data) {
  if (data?.free == null || data.used == null) return null;
  return data.free ? Math.round((100 * data.used) / (data.used + data.free)) : 100;
}
