// The layout of the topology. Sites stand side by side, and nodes alternate between an upper and
// a lower row. Links run only between the rows, and labels only outside them, so that no line
// crosses a label. The layout depends on names and sites alone: measurements never move a node.
import { nodeName } from './graph.js';
/** @import { GraphNode } from './graph.js' */

/** @typedef {{ x: number, y: number, isUpper: boolean }} Place the centre of a node */
/** @typedef {ReturnType<typeof layOut>} Layout */

// All lengths are pixels.
const gap = 10; // between sites
const minStep = 7; // every node has room for its name; below this, a wide map scrolls
const narrow = 900; // a narrower map omits names instead,
const minDotStep = 2.5; // and scrolls only below this step
const letter = 7.5; // an estimate of a letter's width

export const byName = new Intl.Collator('en', { numeric: true }).compare;

/** Numbered names differ at their end. @type {(name: string, most: number) => string} */
function shortened(name, most) {
  const letters = [...name];
  return letters.length <= most ? name
    : `${letters.slice(0, most - 5).join('')}…${letters.slice(-4).join('')}`;
}

/** @type {(nodes: GraphNode[]) => Map<string, GraphNode[]>} nodes without a site come last */
function bySite(nodes) {
  const sites = new Map();
  for (const node of [...nodes].sort((a, b) => Number(!a.data.site) - Number(!b.data.site) ||
    byName(a.data.site ?? '', b.data.site ?? '') || byName(nodeName(a), nodeName(b)) ||
    byName(a.id, b.id))) {
    const site = node.data.site ?? '';
    sites.set(site, [...sites.get(site) ?? [], node]);
  }
  return sites;
}

/**
 * @param {GraphNode[]} nodes
 * @param {number} width available; the result may be wider
 * @param {number} height
 */
export function layOut(nodes, width, height) {
  const groups = bySite(nodes);
  const step = Math.max(width < narrow ? minDotStep : minStep,
    (width - gap * (groups.size - 1)) / (nodes.length + groups.size));
  const labelWidth = 2 * step - 6;
  const longest = Math.min(12, Math.max(6, ...nodes.map((n) => nodeName(n).length)));
  const isDense = labelWidth < longest * letter; // names are then written vertically
  const radius = isDense ? Math.min(8, 0.75 * step) : Math.min(17, 0.55 * step);
  const margin = radius + (isDense ? longest * letter + 4 : 48);
  const [upper, lower] = [margin + 22, height - margin];

  /** @type {Map<string, Place>} */
  const places = new Map();
  let right = -gap;
  const sites = [...groups].map(([name, members]) => {
    const left = right + gap;
    members.forEach(({ id }, i) => {
      const isUpper = places.size % 2 === 0 && nodes.length > 1;
      const y = nodes.length === 1 ? height / 2 : isUpper ? upper : lower;
      places.set(id, { x: left + step * (i + 1), y, isUpper });
    });
    right = left + step * (members.length + 1);
    return { name, members, left, width: right - left };
  });

  return {
    sites, places, radius, labelWidth, isDense, isCrowded: step < minStep, width: right,
    /** @param {GraphNode} node */
    labelOf: (node) => shortened(nodeName(node), isDense ? longest : Math.floor(labelWidth / letter)),
    /** The SVG path of a link. @type {(from: GraphNode, to: GraphNode) => string} */
    pathOf(from, to) {
      const [a, b] = [places.get(from.id), places.get(to.id)];
      if (!a || !b) return '';
      const channel = lower - upper - 2 * radius;
      const depth = a.isUpper === b.isUpper
        ? channel * Math.min(0.6, 0.12 + 0.55 * Math.abs(a.x - b.x) / right) : 0.22 * channel;
      /** @type {(at: Place, inward: number) => string} */
      const point = ({ x, y, isUpper }, inward) =>
        `${x.toFixed(1)} ${(y + (isUpper ? 1 : -1) * (radius + inward)).toFixed(1)}`;
      return `M${point(a, 0)}C${point(a, depth)} ${point(b, depth)} ${point(b, 0)}`;
    },
  };
}
