// The course of a line between two nodes, or between two sites.
import { cardRoute } from './cards.js';
import { between, bezier, bow, clamp, distance, mix, moved, trace, trimmed } from './geometry.js';
/** @import { Curve, Point } from './geometry.js' */
/** @import { Box } from './labels.js' */
/** @import { Layout, Place } from './layout.js' */

const clearance = 10; // between a line and a node that is not one of its ends
const laneWidth = 13;
const bends = [0, 20, -20, 40, -40, 60, -60, 85, -85];

/** Lines end at the inner end of a bar. @type {(place: Place) => Point} */
const portOf = (place) => (place.barWidth ? moved(place, place.angle, -place.radius - 1) : place);

/** A line through a third node would look like two links. @type {(layout: Layout, a: Place, b: Place) => number} */
function bendAround(layout, a, b) {
  if (a.id > b.id) return -bendAround(layout, b, a);
  const others = layout.discs.filter((it) => it !== a && it !== b);
  let best = { bend: 0, space: -Infinity };
  // Lines between consumers follow their ring, and leave the inside to the lines of the full members.
  const isOuter = !layout.isLarge && a.scale === 1 && b.scale === 1 && others.some((it) => it.scale < 1);
  const outwards = isOuter ? -0.14 * distance(a, b) * Math.sign(Math.sin(2 * Math.PI * (b.turn - a.turn))) : 0;
  for (const bend of bends.map((it) => it + outwards)) {
    let space = Infinity;
    for (const point of bow(a, b, bend)) {
      // The outer lane must stay within the sides of a narrow map.
      space = Math.min(space, Math.min(point.x, layout.width - point.x) - laneWidth);
      for (const other of others) space = Math.min(space, distance(point, other) - other.radius);
    }
    if (space > best.space) best = { bend, space };
    if (space >= clearance + laneWidth) break;
  }
  return best.bend;
}

/** Stays in the sector, and outside the ring of full members. @type {(layout: Layout, a: Place, b: Place, lane: number) => Curve} */
function withinSector({ ring, sectors, innerScale }, a, b, lane) {
  const span = Math.abs(a.turn - b.turn);
  const { start, end } = sectors.find((it) => it.name === a.site) ?? sectors[0];
  // A longer line dips deeper, so that lines cross but do not merge.
  const depth = a.scale !== b.scale ? 0 : a.scale < 1 ? 0.1 : mix(0.06, (a.barWidth ? 0.88 : 0.92) - innerScale, (span / (end - start)) ** 0.6);
  const [from, to] = [a, b].map((it) => it.scale * distance(portOf(it), ring.centre) / distance(it, ring.centre));
  const side = lane * (a.turn < b.turn ? 0.02 : -0.02);
  return trace(span * ring.length + 60, (share) => {
    // The line meets the outer ring at a steep angle, so that it touches no neighbour.
    const progress = a.scale === b.scale ? share * share * (3 - 2 * share) : a.scale < b.scale ? share * (2 - share) : share * share;
    return ring.at(mix(a.turn, b.turn, progress), mix(from, to, share) - (depth + side) * 4 * share * (1 - share));
  });
}

/** Lane 1 keeps to the right of lane 0, which separates the two directions. @type {(layout: Layout, a: Place, b: Place, lane?: number) => Curve} */
export function nodeRoute(layout, a, b, lane = 0) {
  const { ring, isLarge, isSummed, hasCards } = layout;
  if (hasCards) return cardRoute(layout, a, b, lane);
  const [from, to] = [portOf(a), portOf(b)];
  let curve;
  if (isSummed && a.site === b.site) curve = withinSector(layout, a, b, lane);
  else if (isLarge && a.scale === b.scale && distance(a, b) < ring.length / 5) {
    const pull = clamp(0.2 + 2 * distance(a, b) / ring.length, 0, 0.5) + (a.id < b.id ? 0.05 : -0.05) * lane;
    curve = bezier(from, between(between(from, to, 0.5), ring.centre, pull), to);
  } else curve = bow(from, to, bendAround(layout, a, b) + lane * clamp(distance(a, b) / 14, laneWidth, 2 * laneWidth));
  return trimmed(curve, a.barWidth ? 0 : a.radius + 3, b.barWidth ? 0 : b.radius + 4);
}

/** One of the hundreds of faint lines between a full member and its consumers. @type {(layout: Layout, a: Place, b: Place) => Curve} */
export const fanRoute = (layout, a, b) =>
  (layout.isSummed && Math.abs(a.turn - b.turn) > 0.2 ? nodeRoute(layout, a, b) : [portOf(a), portOf(b)]);

/** From a node to the rail of its sector. @type {(layout: Layout, place: Place) => Curve} */
export const spoke = ({ ring, rail }, place) => [portOf(place), ring.at(place.turn, rail)];

/** A bundle of links ends at a full member or on a rail. @type {(layout: Layout, a: Point, b: Point) => Curve} */
export const trunk = ({ ring }, a, b) => bezier(a, between(between(a, b, 0.5), ring.centre, 0.6), b);

/** The middle of a site's sector at `scale`. @type {(layout: Layout, site: string, scale: number) => Point} */
export function middleOf({ ring, sectors }, site, scale) {
  const { start, end } = sectors.find((it) => it.name === site) ?? sectors[0];
  const { x, y } = ring.at((start + end) / 2, scale);
  return { x, y };
}

/** From one label to another. It keeps to the right, which separates the two directions. @type {(a: Box, b: Box) => Curve} */
export function siteRoute(a, b) {
  const angle = Math.atan2(b.y - a.y, b.x - a.x);
  const [from, to] = [a, b].map((it) => moved(it, angle + Math.PI / 2, 5));
  const [start, end] = [a, b].map((it) => 5 + Math.min(it.width / Math.abs(Math.cos(angle)), it.height / Math.abs(Math.sin(angle))) / 2);
  return trimmed(bow(from, to, 0), start, end);
}
