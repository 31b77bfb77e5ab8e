// Paints the topology on a canvas. All links of one look are one path. A graph with
// many links is drawn with hairlines only: without a graphics card a browser draws
// thousands of them in a few milliseconds, but needs a hundred for wider lines. With
// 500 nodes and 1,972 links two cores draw 33 to 38 frames a second
// (tests/node/browser/network.test.mjs prints the figure).
import { rate, shortHash, visible } from '../lib/format.js';
import { fullness, isLost, sitesOf } from '../lib/graph.js';
import { quality, thickness } from '../lib/health.js';

/** @import { Graph, GraphLink, GraphNode } from '../lib/graph.js' */
/** @import { Quality } from '../lib/health.js' */

/** @typedef {Quality | 'lost'} Look */
/** @typedef {CanvasRenderingContext2D} Context */
/**
 * `way`: bytes move to the target (1) or to the source (-1); 0: too few to show.
 * @typedef {{ key: string, look: Look, width: number, way: number, links: GraphLink[] }} LinkGroup
 */
/**
 * @typedef {object} Scene
 * @property {Graph} graph
 * @property {{ x: number, y: number, k: number }} view offset and zoom
 * @property {number} ratio pixels of the screen per pixel of the window
 * @property {number} width
 * @property {number} height
 * @property {Set<GraphNode> | null} focus nodes that stand out; null: all
 * @property {GraphNode | null} selected
 * @property {GraphNode | null} hovered
 * @property {LinkGroup[]} groups
 * @property {GraphNode[]} byWeight in the order in which they get a label
 * @property {Colors} colors
 * @property {string} font
 * @property {boolean} inBits speeds
 * @property {number} phase of moving data, in pixels
 * @property {boolean} isMoving data moves somewhere
 */
/** @typedef {Record<string, string>} Colors by the names below */

const names = [
  'surface', 'sunken', 'line', 'text', 'muted', 'accent', 'bad', 'link-good', 'link-fair', 'link-poor',
  'link-unknown', 'link-lost',
];

/**
 * The colours of the current scheme, from the style sheet.
 * @type {(element: Element) => Colors}
 */
export function readColors(element) {
  const style = getComputedStyle(element);
  return Object.fromEntries(
    names.map((name) => [name, style.getPropertyValue(`--${name}`).trim()]));
}

/** @type {Partial<Record<Look, number[]>>} */
const dashes = { poor: [6, 3], unknown: [2, 3], lost: [4, 4] };
const order = ['unknown', 'good', 'fair', 'poor', 'lost'];

/** @type {(link: GraphLink) => Look} */
export const linkLook = (link) =>
  isLost(link) ? 'lost' : quality(link.data);

/** @type {(node: GraphNode) => string} */
export const nodeName = (node) => visible(node.data.name) || shortHash(node.id);

const many = 60; // nodes that are drawn smaller

/** @type {(graph: Graph) => void} */
export function setRadii(graph) {
  const radius = graph.nodes.size > many ? 7 : 11;
  for (const node of graph.nodes.values())
    node.radius = radius + (node.data.state === 'self' ? 2 : 0);
}

const movingBps = 100_000; // less is what nodes tell each other
const mostMoving = 12; // links, the busiest

/** @type {(link: GraphLink) => number} */
const trafficOf = ({ data }) => (data.rx_bps ?? 0) + (data.tx_bps ?? 0);

/** The links that show that data moves. @type {(graph: Graph) => Set<GraphLink>} */
const movingLinks = (graph) => new Set([...graph.links.values()]
  .filter((link) => !isLost(link) && trafficOf(link) >= movingBps)
  .sort((a, b) => trafficOf(b) - trafficOf(a)).slice(0, mostMoving));

/** See LinkGroup. @type {(link: GraphLink, moving: Set<GraphLink>) => number} */
function wayOf(link, moving) {
  if (!moving.has(link)) return 0;
  const isToFrom = link.data.rx_bps > link.data.tx_bps;
  return (link.source.id === link.data.from) === isToFrom ? -1 : 1;
}

const few = 15; // links that are all drawn

/**
 * Where nearly every machine is linked to every other one, links say nothing: then only those
 * with data or trouble are drawn, and those of the chosen machine.
 * @type {(graph: Graph) => boolean}
 */
function isMesh({ nodes, links }) {
  const all = (nodes.size * (nodes.size - 1)) / 2;
  return links.size > few && links.size > all / 2;
}

/** @param {Graph} graph */
function lineGroups(graph) {
  /** @type {Map<string, LinkGroup>} */
  const groups = new Map();
  const moving = movingLinks(graph);
  for (const link of graph.links.values()) {
    const look = linkLook(link);
    const way = wayOf(link, moving);
    const width = look === 'lost' ? 2 : way ? thickness(trafficOf(link)) : 1;
    const key = `${order.indexOf(look)}${width}${way}`;
    const group = groups.get(key);
    if (group) group.links.push(link);
    else groups.set(key, { key, look, width, way, links: [link] });
  }
  return [...groups.values()].sort((x, y) => (x.key < y.key ? -1 : 1));
}

const crowd = 300; // with more links hairlines are drawn

/** @type {(c: Context, link: GraphLink) => void} */
function linePath(c, { source, target }) {
  c.moveTo(source.x, source.y);
  c.lineTo(target.x, target.y);
}

/**
 * `count` lines side by side, each as wide as `hair`.
 * @type {(c: Context, link: GraphLink, count: number, hair: number) => void}
 */
function bundlePath(c, { source: a, target: b }, count, hair) {
  const length = Math.hypot(b.x - a.x, b.y - a.y) || 1;
  const dx = ((a.y - b.y) / length) * hair;
  const dy = ((b.x - a.x) / length) * hair;
  for (let i = (1 - count) / 2; i < count / 2; i++) {
    c.moveTo(a.x + i * dx, a.y + i * dy);
    c.lineTo(b.x + i * dx, b.y + i * dy);
  }
}

/** @type {(c: Context, links: GraphLink[], width: number, scene: Scene, isCrowded: boolean) => void} */
function strokeLinks(c, links, width, { view, ratio }, isCrowded) {
  const pixel = 1 / view.k; // of the window, in units of the graph
  const hair = pixel / ratio;
  c.beginPath();
  c.lineWidth = isCrowded ? hair : width * pixel;
  for (const link of links)
    if (isCrowded) bundlePath(c, link, Math.round(width * ratio), hair);
    else linePath(c, link);
  c.stroke();
}

const flow = [7, 7]; // a dash of moving data and the gap after it
export const flowLength = 14;

/** @type {(c: Context, scene: Scene) => void} */
function paintLinks(c, scene) {
  const { colors, groups, focus, selected, view } = scene;
  const isCrowded = scene.graph.links.size > crowd;
  const hidesQuiet = isMesh(scene.graph);
  for (const { look, width, way, links } of groups) {
    const isQuiet = !way && look !== 'poor' && look !== 'lost';
    c.strokeStyle = way ? colors.accent : colors[`link-${look}`];
    // Many dashes are slow to draw.
    c.setLineDash(links.length > crowd ? [] : (way ? flow : dashes[look] ?? [])
      .map((d) => d / view.k));
    c.lineDashOffset = (-way * scene.phase) / view.k;
    // Many lines cover each other, so they are paler.
    c.globalAlpha = look === 'lost' ? 1 : focus ? 0.1 : isQuiet || isCrowded ? 0.45 : 0.9;
    if (!(isQuiet && hidesQuiet)) strokeLinks(c, links, width, scene, isCrowded);
    if (!focus) continue;
    c.globalAlpha = 1;
    const near = links.filter(({ source, target }) =>
      focus.has(source) && focus.has(target) &&
      (!selected || source === selected || target === selected));
    strokeLinks(c, near, width + 1, scene, false);
  }
  c.setLineDash([]);
  c.globalAlpha = 1;
}

/**
 * Nodes of one site stand on common ground, with its name.
 * @type {(c: Context, scene: Scene) => void}
 */
function paintSites(c, { graph, colors, view, font }) {
  for (const [name, members] of sitesOf(graph)) {
    const x = members.reduce((sum, n) => sum + n.x, 0) / members.length;
    const y = members.reduce((sum, n) => sum + n.y, 0) / members.length;
    const r = 38 + Math.max(...members.map((n) => Math.hypot(n.x - x, n.y - y)));
    c.beginPath();
    c.arc(x, y, r, 0, 2 * Math.PI);
    c.fillStyle = colors.sunken;
    c.strokeStyle = colors.line;
    c.lineWidth = 1 / view.k;
    c.fill();
    c.stroke();
    c.font = font.replace('12px', `${13 / view.k}px`);
    c.textAlign = 'center';
    c.textBaseline = 'bottom';
    c.fillStyle = colors.muted;
    c.fillText(visible(name), x, y - r - 4 / view.k);
  }
}

/** @type {(c: Context, nodes: GraphNode[], extra: number) => void} */
function circles(c, nodes, extra) {
  c.beginPath();
  for (const n of nodes) {
    const r = n.radius + extra;
    c.moveTo(n.x + r, n.y);
    c.arc(n.x, n.y, r, 0, 2 * Math.PI);
  }
}

/** @type {(c: Context, nodes: GraphNode[]) => void} */
function crosses(c, nodes) {
  c.beginPath();
  for (const n of nodes) {
    const r = n.radius * 0.45;
    c.moveTo(n.x - r, n.y - r);
    c.lineTo(n.x + r, n.y + r);
    c.moveTo(n.x + r, n.y - r);
    c.lineTo(n.x - r, n.y + r);
  }
}

/** @type {(node: GraphNode) => Rest.TopologyNode['state']} */
export const nodeState = (node) =>
  node.goneAt || node.data.state === 'lost' ? 'lost' : node.data.state;

/**
 * Rings that show how full the disks are.
 * @type {(c: Context, nodes: GraphNode[], colors: Colors) => void}
 */
function rings(c, nodes, colors) {
  circles(c, nodes, 0);
  c.fillStyle = colors.surface;
  c.strokeStyle = colors['link-unknown'];
  c.lineWidth = 3;
  c.fill();
  c.stroke();
  for (const isFull of [false, true]) {
    c.beginPath();
    for (const n of nodes) {
      const part = fullness(n);
      if (part > 0.95 !== isFull || part === 0) continue;
      const from = -Math.PI / 2;
      c.moveTo(n.x, n.y - n.radius);
      c.arc(n.x, n.y, n.radius, from, from + 2 * Math.PI * Math.max(0.03, part));
    }
    c.strokeStyle = isFull ? colors.bad : colors.accent;
    c.stroke();
  }
}

/** @type {(c: Context, nodes: GraphNode[], colors: Colors, part: number) => void} */
function dots(c, nodes, colors, part) {
  c.beginPath();
  for (const n of nodes) {
    c.moveTo(n.x + n.radius * part, n.y);
    c.arc(n.x, n.y, n.radius * part, 0, 2 * Math.PI);
  }
  c.fillStyle = colors.accent;
  c.fill();
}

/**
 * What is inside the ring tells the states apart without colours: this node has a large
 * dot, connected ones a small one, reachable ones none, lost ones a cross.
 * @type {Record<Rest.TopologyNode['state'],
 *   (c: Context, nodes: GraphNode[], colors: Colors) => void>}
 */
const painters = {
  reachable: rings,
  connected(c, nodes, colors) {
    rings(c, nodes, colors);
    dots(c, nodes, colors, 0.3);
  },
  lost(c, nodes, colors) {
    circles(c, nodes, 0);
    c.fillStyle = colors.surface;
    c.strokeStyle = colors.bad;
    c.lineWidth = 2;
    c.fill();
    c.stroke();
    crosses(c, nodes);
    c.stroke();
  },
  self(c, nodes, colors) {
    rings(c, nodes, colors);
    dots(c, nodes, colors, 0.55);
  },
};

/** @type {Rest.TopologyNode['state'][]} from the back to the front */
const states = ['lost', 'reachable', 'connected', 'self'];

/**
 * A state that this page does not know is drawn as reachable.
 * @param {GraphNode} node
 */
const shapeOf = (node) => states.find((it) => it === nodeState(node)) ?? 'reachable';

/** @type {(c: Context, scene: Scene) => void} */
function paintNodes(c, { graph, focus, selected, colors, view }) {
  const all = [...graph.nodes.values()];
  for (const isFar of [true, false]) {
    const nodes = all.filter((n) => (focus !== null && !focus.has(n)) === isFar);
    c.globalAlpha = isFar ? 0.25 : 1;
    for (const state of states) {
      const list = nodes.filter((n) => shapeOf(n) === state);
      if (list.length) painters[state](c, list, colors);
    }
  }
  if (!selected) return;
  circles(c, [selected], 8 / view.k);
  c.strokeStyle = colors.text;
  c.lineWidth = 2 / view.k;
  c.stroke();
}

/** @type {(scene: Scene, n: GraphNode) => number} */
const weight = (scene, n) =>
  (n === scene.selected ? 4e6 : 0) + (n === scene.hovered ? 2e6 : 0) +
  (n.data.state === 'self' ? 1e6 : 0) +
  (scene.focus?.has(n) ? 1e4 : 0) + n.radius;

/** @type {WeakMap<GraphNode, { name: string | null, text: string, width: number }>} */
const labels = new WeakMap();

/**
 * The text of a label and its width, which is measured once for each name.
 * @type {(c: Context, node: GraphNode) => { text: string, width: number }}
 */
function labelOf(c, node) {
  const { name } = node.data;
  const known = labels.get(node);
  if (known && known.name === name) return known;
  const full = nodeName(node);
  const text = full.length > 24 ? `${full.slice(0, 23)}…` : full;
  const label = { name, text, width: c.measureText(text).width };
  labels.set(node, label);
  return label;
}

/** @typedef {{ x0: number, x1: number, y0: number, y1: number }} Box */

/** Takes the place of a label, if no other one has a part of it. */
class Places {
  /** @type {Box[]} */
  taken = [];

  /** @type {(a: Box) => boolean} */
  take(a) {
    const isFree = this.taken.every((b) =>
      a.x1 < b.x0 || a.x0 > b.x1 || a.y1 < b.y0 || a.y0 > b.y1);
    if (isFree) this.taken.push(a);
    return isFree;
  }
}

/**
 * The speed of moving data, in the middle of its link; the fastest ones come first.
 * @type {(c: Context, scene: Scene, places: Places) => void}
 */
function paintSpeeds(c, scene, places) {
  const { colors, view, focus, selected } = scene;
  if (scene.graph.links.size > crowd) return;
  /** @param {GraphLink} link */
  const speed = ({ data }) => Math.max(data.rx_bps, data.tx_bps);
  const moving = scene.groups.flatMap(({ way, links }) => (way ? links : []))
    .filter(({ source, target }) => (selected ? source === selected || target === selected
      : !focus || (focus.has(source) && focus.has(target))))
    .sort((a, b) => speed(b) - speed(a));
  c.textAlign = 'center';
  c.lineWidth = 4;
  for (const link of moving) {
    const x = ((link.source.x + link.target.x) / 2) * view.k + view.x;
    const y = ((link.source.y + link.target.y) / 2) * view.k + view.y;
    const text = rate(speed(link), scene.inBits);
    const half = c.measureText(text).width / 2 + 2;
    if (!places.take({ x0: x - half, x1: x + half, y0: y - 8, y1: y + 8 })) continue;
    c.strokeStyle = colors.surface;
    c.strokeText(text, x, y);
    c.fillStyle = colors.accent;
    c.fillText(text, x, y);
  }
}

/**
 * Labels are drawn in the order of weight. One that would cover another is left out.
 * @type {(c: Context, scene: Scene) => void}
 */
function paintLabels(c, scene) {
  const { colors, view, width, height } = scene;
  const places = new Places();
  const most = scene.graph.nodes.size > 150 ? 40 : 150;
  c.font = scene.font;
  c.textAlign = 'left';
  c.textBaseline = 'middle';
  c.lineJoin = 'round';
  c.lineWidth = 3;
  for (const n of scene.byWeight) {
    if (places.taken.length >= most) break;
    if (scene.focus && !scene.focus.has(n) && n !== scene.hovered) continue;
    const x = n.x * view.k + view.x;
    const y = n.y * view.k + view.y;
    const left = x + n.radius * view.k + 6;
    if (x < 0 || left > width || y < 0 || y > height) continue;
    const label = labelOf(c, n);
    const box = { x0: left - 2, x1: left + label.width + 2, y0: y - 8, y1: y + 8 };
    if (!places.take(box)) continue;
    c.globalAlpha = nodeState(n) === 'lost' ? 0.75 : 1;
    c.strokeStyle = colors.surface;
    c.strokeText(label.text, left, y);
    c.fillStyle = colors.text;
    c.fillText(label.text, left, y);
  }
  c.globalAlpha = 1;
  paintSpeeds(c, scene, places);
}

/**
 * Computes what depends on the data and not on the view, once for many frames.
 * @param {Scene} scene
 */
export function prepare(scene) {
  scene.groups = lineGroups(scene.graph);
  scene.isMoving = scene.graph.links.size <= crowd && scene.groups.some((group) => group.way);
  rank(scene);
}

/** @param {Scene} scene */
export function rank(scene) {
  scene.byWeight = [...scene.graph.nodes.values()]
    .sort((a, b) => weight(scene, b) - weight(scene, a));
}

/** @type {(c: Context, scene: Scene) => void} */
export function paint(c, scene) {
  const { view, ratio, width, height } = scene;
  c.setTransform(ratio, 0, 0, ratio, 0, 0);
  c.clearRect(0, 0, width, height);
  c.save();
  c.translate(view.x, view.y);
  c.scale(view.k, view.k);
  paintSites(c, scene);
  paintLinks(c, scene);
  paintNodes(c, scene);
  c.restore();
  paintLabels(c, scene);
}
