// The positions on the map. Groups of nodes stand in two columns, or in one on a narrow screen, and
// the labels of links are stacked in a channel beside them. Lines run only through gutters and gaps,
// so that no line crosses a label. Groups and nodes are placed by names and sites alone: a
// measurement never moves them.
import { byName, visible } from './format.js';
import { nodeName } from './graph.js';
/** @import { GraphNode } from './graph.js' */

/** @typedef {{ x: number, y: number, width: number, height: number }} Box */
/**
 * A site, or a single node if the cluster is small and has only one site.
 * @typedef {Box & { name: string, members: GraphNode[], isRight: boolean, prefix: string }} Group
 */
/** @typedef {Box & { group: Group, isTile: boolean, text: string }} Place a node's tile, or its cell with a short name */
/** @typedef {ReturnType<typeof layOut>} Layout */

// All lengths are pixels.
const narrow = 600; // a narrower map has one column
const wide = 1000; // a narrower map has labels of three lines
const tile = { width: 172, height: 62, gap: 8 };
const [heading, padding, groupGap] = [32, 10, 12];
const letter = 7; // an estimate of a letter's width in a cell

const mostSingles = 12; // nodes that are drawn without a site
const mostTiles = 48; // in a larger cluster, all nodes are cells
const mostNamed = 120; // in a larger cluster, a cell has space for three letters
/** Up to this number of pairs of groups, each pair has a permanent label. */
export const mostPairs = 10;

/** @type {(nodes: GraphNode[]) => Map<string, GraphNode[]>} nodes without a site come last */
export function bySite(nodes) {
  const sites = new Map();
  for (const node of [...nodes].sort((a, b) => Number(!a.data.site) - Number(!b.data.site) ||
    byName(a.data.site ?? '', b.data.site ?? '') || byName(nodeName(a), nodeName(b)) ||
    byName(a.id, b.id))) {
    const site = node.data.site ?? '';
    sites.set(site, [...sites.get(site) ?? [], node]);
  }
  return sites;
}

/** @type {(name: string) => string} */
export const siteName = (name) => visible(name) || 'No site';

/** The common start of the names, without a part of a number or word. @type {(names: string[]) => string} */
function prefixOf(names) {
  const starts = [...names[0].matchAll(/[-_. ](?=.)|\D(?=\d)/g)].map(({ index }) => names[0].slice(0, index + 1));
  return starts.findLast((start) => names.every((name) => name.startsWith(start) && name !== start)) ?? '';
}

/**
 * The grid of one group: tiles while they need few rows, and otherwise cells.
 * @type {(members: GraphNode[], width: number, total: number, isNarrow: boolean) => { prefix: string,
 *   isTile: boolean, isNamed: boolean, columns: number, pitch: number, height: number, gap: number }}
 */
function gridOf(members, width, total, isNarrow) {
  /** @type {(least: number, gap: number) => { columns: number, pitch: number, gap: number }} */
  const fit = (least, gap) => {
    const columns = Math.max(1, Math.floor((width + gap) / (least + gap)));
    return { columns, pitch: (width + gap) / columns, gap };
  };
  const tiles = fit(tile.width, tile.gap);
  if (total <= mostTiles && members.length <= tiles.columns * (isNarrow ? 6 : 5))
    return { ...tiles, prefix: '', isTile: true, isNamed: true, height: tile.height };
  const names = members.map(nodeName);
  const prefix = prefixOf(names);
  const letters = Math.max(...names.map((name) => name.length - prefix.length));
  const isNamed = total <= mostNamed || (letters <= 3 && !isNarrow);
  const least = isNamed ? Math.max(27, Math.min(letters, 10) * letter + (total > mostNamed ? 6 : 18)) : 17;
  return { ...fit(least, 4), prefix: isNamed ? prefix : '', isTile: false, isNamed, height: isNamed ? 26 : 17 };
}

/** @type {(boxes: { height: number }[]) => number} */
const stacked = (boxes) => boxes.reduce((sum, box) => sum + box.height + groupGap, -groupGap);

/** @type {(box: Box) => number} */
const middleOf = (box) => box.y + box.height / 2;

/**
 * @param {GraphNode[]} nodes
 * @param {number} width
 */
export function layOut(nodes, width) {
  const sites = bySite(nodes);
  const hasSites = sites.size > 1 || nodes.length > mostSingles;
  const named = hasSites ? [...sites]
    : [...sites.values()].flat().map((node) => /** @type {const} */ ([nodeName(node), [node]]));
  const isNarrow = width < narrow;
  const sides = isNarrow || named.length < 2 ? 1 : 2;
  const label = width < wide ? { width: isNarrow ? 104 : 128, height: 52 } : { width: 212, height: 40 };
  const space = (width - label.width) / sides;
  const groupWidth = Math.min(space - (isNarrow ? 26 : width / 15), hasSites ? Infinity : 230);
  const gutter = Math.min(space - groupWidth, 180);
  const left = sides * (space - groupWidth - gutter) / 2;
  const channel = left + groupWidth + gutter;
  const [top, inset] = hasSites ? [heading, padding] : [0, 0];

  const groups = named.map(([name, members]) => {
    const grid = gridOf([...members], groupWidth - 2 * inset, nodes.length, isNarrow);
    return { name, members: [...members], grid, prefix: grid.prefix, isRight: false, x: left, y: 0, width: groupWidth,
      height: top + Math.ceil(members.length / grid.columns) * (grid.height + grid.gap) - grid.gap + inset };
  });
  /** @param {number} at the first group of the right column */
  const heightAt = (at) => Math.max(stacked(groups.slice(0, at)), stacked(groups.slice(at)));
  let split = groups.length;
  while (sides > 1 && split > 1 && heightAt(split - 1) <= heightAt(split)) split--;
  const pairs = groups.length * (groups.length - 1) / 2;
  const slotPitch = label.height + 8;
  const height = Math.max(heightAt(split), slotPitch * (pairs > mostPairs ? 7 : Math.max(4, pairs + Number(hasSites))));

  /** @type {Map<string, Place>} */
  const places = new Map();
  [groups.slice(0, split), groups.slice(split)].forEach((column, side) => {
    const spare = (height - stacked(column)) / (column.length - 1 || 2);
    let y = column.length > 1 ? 0 : spare;
    for (const group of column) {
      Object.assign(group, { y }, side && { isRight: true, x: channel + label.width + gutter });
      y += group.height + groupGap + spare;
      const { columns, pitch, gap, height: tall, isTile, isNamed, prefix } = group.grid;
      group.members.forEach((node, i) => places.set(node.id, {
        group, isTile, text: isNamed ? nodeName(node).slice(prefix.length) : '', width: pitch - gap, height: tall,
        x: group.x + inset + (i % columns) * pitch, y: group.y + top + Math.floor(i / columns) * (tall + gap),
      }));
    }
  });

  const slots = Math.floor(height / slotPitch);
  const free = Array.from({ length: slots }, (_, i) =>
    ({ ...label, x: channel, y: (i + 0.5) * height / slots - label.height / 2 }));

  /**
   * The points from one end of a link to its label: the start, the edge of the group, and the label.
   * @type {(end: Group | Place, box: Box, shift: number) => string[]}
   */
  function pointsOf(end, box, shift) {
    const group = 'group' in end ? end.group : end;
    const [edge, sign] = group.isRight ? [group.x, -1] : [group.x + group.width, 1];
    const [x, y] = [group.isRight ? box.x + box.width : box.x, middleOf(box) + shift];
    const isInside = hasSites && 'group' in end && end.isTile;
    // The link of a tile follows the gap below its row. Other links fan out along the group's edge.
    const [offset, reach] = [y - middleOf(group), group.height / 2 - 8];
    const port = isInside ? end.y + end.height + tile.gap / 2
      : middleOf(group) + reach * offset / Math.hypot(offset, Math.max(reach, height / 3));
    const [from, bend] = [isInside ? end.x + end.width / 2 : edge, edge + sign * gutter / 2];
    return [[from, isInside ? end.y + end.height : port], [from, port], [edge, port], [bend, port], [bend, y], [x, y]]
      .map((point) => point.map((n) => n.toFixed(1)).join(' '));
  }

  const centre = { ...label, x: channel, y: (height - label.height) / 2 };
  return {
    /** @type {Group[]} */
    groups, places, hasSites, isNarrow, height, channel: centre,
    /** The SVG path of an unlabelled link. Tiles are connected through the channel, and cells directly.
     * @type {(a: Place, b: Place) => string} */
    pathOf(a, b) {
      if (!a.isTile || !b.isTile) return `M${[a, b].map((it) => [it.x + it.width / 2, middleOf(it)])}`;
      const [p, q] = [a, b].map((end) => pointsOf(end, centre, 0).slice(0, 3));
      const bends = [p, q].map(([, , edge]) => `${channel + label.width / 2} ${edge.split(' ')[1]}`);
      return `M${p}C${bends},${q[2]}L${q[1]},${q[0]}`;
    },
    /**
     * Gives links the free slots that are nearest to the middle between their ends. Each result has
     * the label's box and the SVG path from the first end to the second. The last links are
     * omitted if the slots do not suffice.
     * @type {<Link>(links: Link[], endsOf: (link: Link) => (Group | Place)[]) => (Link & { box: Box, path: string })[]}
     */
    connect(links, endsOf) {
      const wanted = links.slice(0, free.length).map((link) => {
        const [a, b] = endsOf(link);
        return { link, a, b, y: (middleOf(a) + middleOf(b)) / 2 };
      });
      const boxes = wanted.flatMap(({ y }) =>
        free.sort((p, q) => Math.abs(middleOf(p) - y) - Math.abs(middleOf(q) - y) || p.y - q.y).splice(0, 1));
      // The same order for links and slots avoids most crossings.
      boxes.sort((p, q) => p.y - q.y);
      return wanted.sort((p, q) => p.y - q.y).map(({ link, a, b }, i) => {
        const shift = a.x < channel === b.x < channel ? (a.y <= b.y ? -7 : 7) : 0;
        const [p, q] = [pointsOf(a, boxes[i], shift), pointsOf(b, boxes[i], -shift).reverse()];
        return { ...link, box: boxes[i], path: `M${p.slice(0, 3)}C${p.slice(3)}M${q[0]}C${q.slice(1, 4)}L${q.slice(4)}` };
      });
    },
  };
}
