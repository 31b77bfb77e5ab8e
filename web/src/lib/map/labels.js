// Places labels so that they cover neither a node nor each other, and as few lines as possible.
import { along, clamp, distance, mix, moved } from './geometry.js';
/** @import { Curve, Point, Pose } from './geometry.js' */
/** @import { Layout, Place, Sector } from './layout.js' */

/** @typedef {Point & { width: number, height: number }} Box `x` and `y` are its centre */
/** @typedef {Box & { lines: string[] }} Label */
/** @typedef {(text: string, isBold: boolean) => number} Measure the width of a line of text */
/** @typedef {Point & { angle?: number }} Anchor a label lies beyond it in the direction `angle`, or else is centred on it */

export const lineHeight = 15;
const margin = 20;
const mostLetters = 26;

/**
 * Replaces parts of a long text with "…". It keeps both ends, and each place at which the text begins to differ from one of `others`.
 * @type {(text: string, most?: number, others?: string[]) => string}
 */
export function shortened(text, most = mostLetters, others = []) {
  const letters = [...text];
  if (letters.length <= most) return text;
  const starts = [...new Set([0, ...others.map(([...other]) => Math.max(0, letters.findIndex((it, i) => it !== other[i])))])];
  for (let span = most; ; span--) {
    const short = letters.map((it, i) => (i >= letters.length - span || starts.some((at) => i >= at - span / 4 && i < at + span) ? it : '…'))
      .join('').replace(/…+/g, '…');
    if (span < 2 || [...short].length <= most) return short;
  }
}

/** @type {(layout: Layout, name: string, most?: number) => string} */
export const shortName = ({ places }, name, most) => shortened(name, most, [...places.values()].map((it) => it.name));

/** The common area. @type {(a: Box, b: Box) => number} */
export const overlap = (a, b) => Math.max(0, (a.width + b.width) / 2 - Math.abs(a.x - b.x)) *
  Math.max(0, (a.height + b.height) / 2 - Math.abs(a.y - b.y));

/** @type {(mark: Pose & Pick<Place, 'radius' | 'barWidth' | 'card'>) => Box} */
export const boxOf = ({ x, y, angle, radius, barWidth, card }) => (card ? { x, y, ...card } : barWidth
  ? { x, y, width: Math.max(barWidth, 2 * radius * Math.abs(Math.cos(angle))), height: Math.max(barWidth, 2 * radius * Math.abs(Math.sin(angle))) }
  : { x, y, width: 1.7 * radius, height: 1.7 * radius });

/** Outwards if possible. @type {(place: Place) => Pose[]} */
export const aroundNode = (place) => (place.barWidth
  ? [0, 0.5, -0.5, Math.PI, 2.5, -2.5].flatMap((turn) => [13, 30, 46].map((gap) => moved(place, place.angle + turn, place.radius + gap)))
  : [6, 21].flatMap((gap) => [0, 1, -1, 2, -2, 3, -3, 4, -4, 5, -5, 6].map((i) => moved(place, place.angle + i * Math.PI / 6, place.radius + gap))));

/** On the line, unless it is so short and flat that a label would hide it. @type {(curve: Curve) => Anchor[]} */
export const onCurve = (curve) => [0.5, 0.4, 0.6, 0.3, 0.7, 0.2].map((share) => along(curve, share)).flatMap(({ x, y, angle }) =>
  (Math.abs(Math.sin(angle)) > 0.4 || distance(curve[0], curve[curve.length - 1]) > 170 ? { x, y }
    : [-1, 1].map((side) => ({ x, y: y + side * (12 + 24 * Math.abs(Math.sin(angle))) }))));

/** @type {(layout: Layout, sector: Sector) => Pose[]} */
export const aroundSector = ({ ring }, { start, end }) => [36, 62, 96, -22, -60].flatMap((gap) =>
  [0.5, 0.6, 0.4, 0.7, 0.3, 0.8, 0.2, 0.9, 0.1].map((share) => ring.at(mix(start, end, share))).map((it) => moved(it, it.angle, gap)));

/**
 * Returns the function that places the next label at the best of its anchors. If none is free, it
 * returns null, unless the label is required. `zoom` is the size of its font relative to the usual one,
 * and `own` or `owner` the line or node that it describes.
 * @param {Layout} layout
 * @param {Measure} measure
 * @param {Box[]} obstacles
 * @param {Curve[]} curves
 * @returns {(lines: string[], anchors: Anchor[], options?: { isRequired?: boolean, zoom?: number, padding?: number, own?: Curve, owner?: Place }) => Label | null}
 */
export function labeller(layout, measure, obstacles, curves) {
  const taken = [...obstacles];
  const points = curves.flat();
  return (lines, anchors, { isRequired = false, zoom = 1, padding = 0, own = [], owner } = {}) => {
    const width = zoom * Math.max(...lines.map((line, i) => measure(line, !i))) + 6 + padding;
    const height = zoom * lineHeight * lines.length + 1 + padding;
    let [best, leastCost] = [/** @type {Box | null} */ (null), Infinity];
    for (const [rank, { x, y, angle }] of anchors.entries()) {
      if (leastCost <= rank / 4 + (layout.isLarge ? 2 : 0)) break; // a large map accepts one crossing, to save time
      const [dx, dy] = angle == null ? [0, 0] : [clamp(1.6 * Math.cos(angle), -1, 1), clamp(1.6 * Math.sin(angle), -1, 1)];
      const box = { x: clamp(x + dx * width / 2, width / 2 + 1, layout.width - width / 2 - 1),
        y: clamp(y + dy * height / 2, height / 2, layout.height - height / 2), width, height };
      if (!isRequired && taken.some((it) => overlap(it, box))) continue;
      const covered = isRequired ? taken.reduce((sum, it) => sum + overlap(it, box), 0) : 0;
      const crossed = points.filter((it) => 2 * Math.abs(it.x - box.x) < width && 2 * Math.abs(it.y - box.y) < height + 6 && !own.includes(it)).length;
      // A label next to another disc could be taken for its name.
      const halo = { x: box.x, y: box.y, width: width + 2 * margin, height: height + margin };
      const neighbours = layout.discs.filter((it) => it !== owner && overlap(boxOf(it), halo)).length;
      const cost = (covered && 1000 + covered) + 8 * neighbours + 1.5 * crossed + rank / 4;
      if (cost < leastCost) [best, leastCost] = [box, cost];
    }
    if (best) taken.push(best);
    return best && { ...best, lines };
  };
}
