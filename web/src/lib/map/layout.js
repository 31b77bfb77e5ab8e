// The positions of the nodes. Each site is a sector of an ellipse, with its consumers on the outer ring and its
// full members on the inner one. A few nodes are cards instead. The layout gets no measurements, so none can move a node.
import { byName } from '../format.js';
import { placeCards } from './cards.js';
import { clamp, ellipse, mix, moved, trace } from './geometry.js';
/** @import { Curve, Pose } from './geometry.js' */

/** @typedef {{ id: string, name: string, site: string, role: 'member' | 'consumer' | null, isOwn?: boolean }} Identity */
/**
 * A node is a card, a disc, or a bar that points outwards if its ring is crowded. `radius` is half of a bar's length.
 * @typedef {Pose & { id: string, name: string, site: string, turn: number, scale: number, radius: number, barWidth: number,
 *   card?: { width: number, height: number } }} Place
 */
/** @typedef {{ name: string, size: number, start: number, end: number }} Sector `start` and `end` are turns */
/** @typedef {ReturnType<typeof layOut>} Layout */

const mostSmall = 16; // with more nodes, links are bundled and the flows between sites are summed
const mostProminent = 9; // so many full members get the space for discs, also among hundreds of bars
const leastDiscPitch = 46;
const evenWeight = 2; // added to each site, so that the sectors of a small cluster are similar
const openShare = 0.76; // of the ring, for an open site
const narrow = 520;

/** @type {(values: number[]) => number} */
const sum = (values) => values.reduce((a, b) => a + b, 0);

/** Nodes without a site come last. @type {(nodes: Identity[]) => { name: string, rings: Identity[][] }[]} the outer ring is first */
function bySite(nodes) {
  const hasConsumers = nodes.some((it) => it.role === 'consumer');
  /** @type {Map<string, Identity[][]>} */
  const sites = new Map();
  for (const node of [...nodes].sort((a, b) =>
    Number(!a.site) - Number(!b.site) || (a.site !== b.site && byName(a.site, b.site)) || byName(a.name, b.name) || byName(a.id, b.id))) {
    const rings = sites.get(node.site) ?? [[], []];
    rings[Number(hasConsumers && node.role === 'member')].push(node);
    sites.set(node.site, rings);
  }
  return [...sites].map(([name, rings]) => ({ name, rings }));
}

/** The margins hold the names. @type {(count: number, width: number, isOpen: boolean, mostHeight: number) => { height: number, ring: ReturnType<typeof ellipse> }} */
function frameOf(count, width, isOpen, mostHeight) {
  const isNarrow = width < narrow;
  const [marginX, marginY] = isNarrow ? [count > mostSmall ? 24 : 44, 78] : [112, isOpen ? 96 : 66];
  const mostY = count < 9 ? 225 : 262;
  const rx = clamp(width / 2 - marginX, 40, Math.max(170, 1.3 * mostY));
  const ry = Math.min(mostY, (isNarrow ? 1.5 : 1.15) * rx, mostHeight / 2 - marginY);
  return { height: 2 * (ry + marginY), ring: ellipse({ x: width / 2, y: ry + marginY }, rx, ry) };
}

/** Divides the ring by weight. The first part is centred on the left. @type {(weights: number[]) => { start: number, end: number }[]} */
function divide(weights) {
  const gap = Math.min(0.012, 0.2 / weights.length);
  const unit = (1 - gap * weights.length) / sum(weights);
  let end = 0.75 - unit * weights[0] / 2 - gap;
  return weights.map((weight) => {
    const start = end + gap;
    end = start + unit * weight;
    return { start, end };
  });
}

/**
 * `places` are in the order of the sites. Bundled links end at the scale `rail`.
 * @param {Identity[]} nodes
 * @param {number} width
 * @param {string | null} [wanted] the site to open, which gets most of the ring
 * @param {number} [mostHeight] flattens the ring
 */
export function layOut(nodes, width, wanted = null, mostHeight = Infinity) {
  const sites = bySite(nodes);
  const isLarge = nodes.length > mostSmall;
  const hasSectors = sites.length > 1;
  const canOpen = isLarge && hasSectors;
  const openIndex = canOpen ? sites.findIndex((it) => it.name === wanted) : -1;
  const isSummed = canOpen && openIndex < 0;
  const { height, ring } = frameOf(nodes.length, width, openIndex >= 0, mostHeight);
  const inside = sum(sites.map((it) => it.rings[1].length));
  const scales = [1, inside > 6 || openIndex >= 0 || (isSummed && width < narrow) ? 0.6 : isSummed ? 0.51 : inside > 1 || hasSectors ? 0.42 : 0];

  const memberWeight = inside > mostProminent ? 1 / scales[1] : Math.max(1, nodes.length / 12);
  const weights = sites.map(({ rings }) => Math.max(rings[0].length, rings[1].length * memberWeight, nodes.length / 30) + evenWeight);
  if (openIndex >= 0)
    weights[openIndex] = Math.max(weights[openIndex], (sum(weights) - weights[openIndex]) * openShare / (1 - openShare));
  /** @type {Sector[]} */
  const sectors = (hasSectors ? divide(weights) : sites.map(() => ({ start: 0, end: 1 })))
    .map((turns, i) => ({ ...turns, name: sites[i].name, size: sites[i].rings.flat().length }));

  /** The distance between the nodes of a ring. All closed sites have marks of one size. @type {(level: number, isOpen: boolean) => number} */
  const pitchOf = (level, isOpen) => Math.min(...sectors.map(({ start, end }, i) => ((i === openIndex) !== isOpen ? Infinity
    : (end - start) * ring.length * (scales[level] || 1) / sites[i].rings[level].length)));
  /** @type {Map<string, Place>} */
  const places = new Map();
  for (const [i, { name: site, start, end }] of sectors.entries())
    for (const level of [1, 0]) {
      const members = sites[i].rings[level];
      const pitch = pitchOf(level, i === openIndex);
      const barWidth = pitch < leastDiscPitch ? clamp(0.72 * pitch, 1, 14) : 0;
      const radius = barWidth ? 11 : clamp(0.3 * pitch, 16, width < narrow || isLarge ? 18 : 25);
      const scale = scales[level];
      for (const [k, { id, name }] of members.entries()) {
        const turn = hasSectors ? mix(start, end, (k + 0.5) / members.length) : (k + (inside && !level ? 0.5 : 0)) / members.length;
        const { x, y, angle } = ring.at(turn, scale);
        places.set(id, { x, y, angle, id, name, site, turn, scale, radius, barWidth });
      }
    }
  const discs = [...places.values()].filter((it) => !it.barWidth);
  const cards = placeCards([1, 0].flatMap((level) => sites.flatMap((it) => it.rings[level])), width, mostHeight);
  return { width, height, ring, sectors, places, discs, isLarge, canOpen, isSummed, hasCards: false, isColumn: false,
    isNarrow: width < narrow, openSite: openIndex < 0 ? null : wanted, rail: isSummed ? 0.38 : 0.88, innerScale: inside ? scales[1] : 0.38,
    ...cards && { ...cards, hasCards: true, sectors: [], discs: [] } };
}

/** The arc of a sector at `scale`, moved outwards by `offset` pixels. @type {(layout: Layout, sector: Sector, scale: number, offset?: number) => Curve} */
export const arcOf = ({ ring }, { start, end }, scale, offset = 0) => trace((end - start) * ring.length * scale, (share) => {
  const point = ring.at(mix(start, end, share), scale);
  return moved(point, point.angle, offset);
});
