// The graph of the topology: takes in each answer of the node without moving what
// is already shown.
//
// The objects of nodes and links live as long as they are shown, so a node keeps its
// place. A node or link that is missing in an answer is marked as gone, stays for
// `ghostMs` and is then removed. A new node starts beside a neighbour. The layout
// (components/graph_view.js) changes x and y.

/**
 * @typedef {object} GraphNode
 * @property {string} id
 * @property {Rest.TopologyNode} data
 * @property {GraphLink[]} links
 * @property {number} degree links that are not gone
 * @property {number} goneAt milliseconds; 0: it is there
 * @property {number} x
 * @property {number} y
 * @property {number} radius set before it is painted
 * @property {number} [fx] held at this place while it is dragged
 * @property {number} [fy]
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
const near = 40; // pixels between a new node and its neighbour

/** @type {() => Graph} */
export const newGraph = () => ({ nodes: new Map(), links: new Map() });

/** @type {(link: Rest.TopologyLink) => string} */
const keyOf = ({ from, to }) => (from < to ? `${from} ${to}` : `${to} ${from}`);

/**
 * An angle that depends on the id alone, so the picture is the same on every visit.
 * @type {(id: string) => number}
 */
function angleOf(id) {
  let h = 0;
  for (let i = 0; i < id.length; i++) h = (h * 31 + id.charCodeAt(i)) >>> 0;
  return (h / 2 ** 32) * 2 * Math.PI;
}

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

/** @type {(graph: Graph, data: Rest.TopologyNode, fresh: GraphNode[]) => boolean} */
function putNode(graph, data, fresh) {
  const node = graph.nodes.get(data.id);
  if (node) {
    const back = node.goneAt !== 0;
    Object.assign(node, { data, goneAt: 0 });
    return back;
  }
  const made = {
    id: data.id, data, links: [], degree: 0, goneAt: 0, x: NaN, y: NaN, radius: 0,
  };
  graph.nodes.set(data.id, made);
  fresh.push(made);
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
 * Gives new nodes their first place: beside a neighbour that has one, or else in a
 * spiral about the middle, the node with the most links innermost.
 * @type {(fresh: GraphNode[]) => void}
 */
function place(fresh) {
  let waiting = fresh;
  for (;;) {
    const later = [];
    for (const node of waiting) {
      const beside = node.links.map((l) => otherEnd(l, node))
        .find((n) => !Number.isNaN(n.x));
      if (!beside) later.push(node);
      else {
        const angle = angleOf(node.id);
        node.x = beside.x + near * Math.cos(angle);
        node.y = beside.y + near * Math.sin(angle);
      }
    }
    if (!later.length || later.length === waiting.length) {
      waiting = later;
      break;
    }
    waiting = later;
  }
  waiting.sort((a, b) => b.degree - a.degree).forEach((node, i) => {
    const r = 14 * Math.sqrt(i + 0.5);
    const angle = i * Math.PI * (3 - Math.sqrt(5));
    node.x = r * Math.cos(angle);
    node.y = r * Math.sin(angle);
  });
}

/**
 * Takes in an answer of the node. True when nodes or links came or went: the layout
 * must move then.
 * @type {(graph: Graph, answer: Pick<Rest.Topology, 'nodes' | 'links'>, now: number) => boolean}
 */
export function updateGraph(graph, { nodes, links }, now) {
  /** @type {GraphNode[]} */
  const fresh = [];
  const seen = new Set();
  const seenLinks = new Set();
  let changed = false;
  for (const data of nodes) {
    seen.add(data.id);
    changed = putNode(graph, data, fresh) || changed;
  }
  for (const data of links) {
    seenLinks.add(keyOf(data));
    changed = putLink(graph, data) || changed;
  }
  changed = markGone(graph.nodes, seen, now) || changed;
  changed = markGone(graph.links, seenLinks, now) || changed;
  if (changed) joinLinks(graph);
  place(fresh);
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

/**
 * A link is lost when it or one of its nodes is lost, whatever was measured last.
 * @type {(link: GraphLink) => boolean}
 */
export const isLost = (link) =>
  link.goneAt !== 0 || link.source.goneAt !== 0 || link.target.goneAt !== 0 ||
  link.source.data.state === 'lost' || link.target.data.state === 'lost';

/**
 * From 0 to 1. Nodes of older versions do not say how much room is left: 0.
 * @type {(node: GraphNode) => number}
 */
export function fullness({ data: { bytes, free } }) {
  if (free == null) return 0;
  const all = (bytes ?? 0) + free;
  return all > 0 ? (bytes ?? 0) / all : 1;
}

/**
 * The nodes of each site; none while there is only one site.
 * @type {(graph: Graph) => [string, GraphNode[]][]}
 */
export function sitesOf(graph) {
  /** @type {Map<string, GraphNode[]>} */
  const sites = new Map();
  for (const node of graph.nodes.values()) {
    const { site } = node.data;
    if (site) sites.set(site, [...sites.get(site) ?? [], node]);
  }
  return sites.size > 1 ? [...sites] : [];
}
