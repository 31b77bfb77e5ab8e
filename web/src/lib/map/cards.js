// The positions of a few nodes as cards, and the courses of their links. The cards stand in two rows that face each other,
// or in one column on a phone. All lines run in the space that the cards face, so none crosses a card.
import { along, between, clamp, distance, moved, trace } from './geometry.js';
/** @import { Curve, Point, Pose } from './geometry.js' */
/** @import { Identity, Layout, Place } from './layout.js' */

export const mostCards = 6;
export const mostMeshed = 3; // up to so many cards, all links are drawn

const cardHeight = 128; // map.css fits the text into it
const [leastWidth, mostWidth] = [176, 264];
const [loneHeight, rowsHeight] = [320, 540];
const leastGap = 14;
const leastSideGap = 160; // neighbours with so much space between them have a straight link
const margin = 6; // holds the shadow and the focus ring
const laneWidth = 8;

/** The lines of this node fan out best from the middle of its row or column. @type {(line: Identity[]) => Identity[]} */
function centred(line) {
  const others = line.filter((it) => !it.isOwn);
  others.splice((line.length - 1) / 2, 0, ...line.filter((it) => it.isOwn));
  return others;
}

/**
 * The cards in about the order of `nodes`, or null if they do not fit. The `angle` of a place is the direction that it faces.
 * @type {(nodes: Identity[], width: number, mostHeight: number) => { height: number, isColumn: boolean, places: Map<string, Place> } | null}
 */
export function placeCards(nodes, width, mostHeight) {
  if (nodes.length > mostCards || !nodes.length) return null;
  const members = nodes.filter((it) => it.role === 'member').length;
  // Full members have the upper row to themselves, if both rows can hold their nodes.
  const upper = [members, nodes.length - members].every((it) => it > 0 && it <= mostCards / 2) ? members : Math.floor(nodes.length / 2);
  const isStar = nodes.length > mostMeshed;
  const rows = [nodes.slice(0, upper), nodes.slice(upper)].map((it) => (isStar && it.length > 2 ? centred(it) : it));
  const perRow = Math.max(2, ...rows.map((it) => it.length));
  const inner = width - 2 * margin;
  const fitting = (inner + leastGap) / perRow - leastGap;
  const isColumn = nodes.length > 1 && fitting < leastWidth;
  const card = { height: cardHeight,
    width: nodes.length > 1 ? clamp(isColumn ? 0.74 * inner : Math.min(fitting, 0.34 * inner), leastWidth, mostWidth) : mostWidth };
  const pitch = cardHeight + leastGap;
  const height = isColumn ? nodes.length * pitch - leastGap + 2 * margin : Math.min(mostHeight, nodes.length > 1 ? rowsHeight : loneHeight);
  if (height > mostHeight) return null;
  const edge = margin + cardHeight / 2;
  const reach = Math.min(inner - card.width, 3 * card.width) / 2; // from the middle to the outermost card
  /** @type {(node: Identity, i: number) => Pose} */
  const poseOf = (node, i) => {
    if (isColumn) return { x: margin + card.width / 2, y: edge + i * pitch, angle: 0 };
    if (nodes.length === 1) return { x: width / 2, y: height / 2, angle: 0 };
    const isUpper = i < upper;
    const row = rows[Number(!isUpper)];
    // Two nodes stand diagonally, and a shorter row is indented.
    const side = nodes.length === 2 ? 2 * i - 1 : row.length > 1 ? (2 * row.indexOf(node) / (row.length - 1) - 1) * (row.length < perRow ? 0.85 : 1) : 0;
    return { x: width / 2 + side * reach, y: isUpper ? edge : height - edge, angle: (isUpper ? 1 : -1) * Math.PI / 2 };
  };
  return { height, isColumn, places: new Map((isColumn && isStar ? centred(nodes) : rows.flat()).map((node, i) =>
    [node.id, { ...poseOf(node, i), id: node.id, name: node.name, site: node.site, turn: 0, scale: 1, radius: 0, barWidth: 0, card }])) };
}

/** @type {(layout: Layout, a: Place, b: Place) => boolean} */
const areSideBySide = ({ places }, a, b) => a.y === b.y && Math.abs(a.x - b.x) >= (a.card?.width ?? 0) + leastSideGap &&
  ![...places.values()].some((it) => it.y === a.y && (it.x - a.x) * (it.x - b.x) < 0);

/** Each possible partner has its own point on the edge, in an order in which the lines of one card do not cross. @type {(layout: Layout, own: Place, partner: Place) => Pose} */
function portOf(layout, own, partner) {
  const { width = 0, height = 0 } = own.card ?? {};
  if (areSideBySide(layout, own, partner)) return moved(own, partner.x > own.x ? 0 : Math.PI, width / 2);
  const axis = own.angle ? 'x' : 'y';
  /** @param {Place} other */
  const rank = (other) => {
    const offset = other[axis] - own[axis];
    return other.angle === own.angle ? Math.sign(offset) * layout.width ** 2 - offset : offset;
  };
  const partners = [...layout.places.values()].filter((it) => it !== own && !areSideBySide(layout, own, it));
  const port = moved(own, own.angle, (own.angle ? height : width) / 2);
  port[axis] += (own.angle ? width : height) * ((partners.filter((it) => rank(it) < rank(partner)).length + 1) / (partners.length + 1) - 0.5);
  return port;
}

/** As nodeRoute(), for cards. @type {(layout: Layout, a: Place, b: Place, lane: number) => Curve} */
export function cardRoute(layout, a, b, lane) {
  const [from, to] = [portOf(layout, a, b), portOf(layout, b, a)];
  const length = distance(from, to);
  // An arc to a card of the same row reaches three quarters of this depth.
  const depth = from.angle !== to.angle ? Math.abs(a.y === b.y ? to.x - from.x : to.y - from.y) / 2.4
    : a.angle ? (layout.height - 2 * cardHeight) * Math.min(0.22 + length / 1300, 0.55) : (layout.width - from.x - 2 * laneWidth) * 1.3 * Math.sqrt(length / layout.height);
  /** @type {(points: Point[], share: number) => Point} */
  const pointAt = (points, share) => (points.length > 1 ? pointAt(points.slice(1).map((it, i) => between(points[i], it, share)), share) : points[0]);
  const curve = trace(2 * length + 4 * depth, (share) => pointAt([from, moved(from, from.angle, depth), moved(to, to.angle, depth), to], share));
  return curve.map((point, i) => moved(point, along(curve, i / (curve.length - 1)).angle + Math.PI / 2, lane * laneWidth));
}
