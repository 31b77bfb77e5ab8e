// Points, curves and ellipses, and their SVG paths. Lengths are pixels, and y grows downwards.

/** @typedef {{ x: number, y: number }} Point */
/** @typedef {Point & { angle: number }} Pose `angle` is a direction in radians */
/** @typedef {Point & { radius: number }} Circle */
/** @typedef {Point[]} Curve at least two points, close enough to look smooth */

const stepLength = 14;

/** @type {(value: number, least: number, most: number) => number} */
export const clamp = (value, least, most) => Math.max(least, Math.min(most, value));

/** @type {(a: number, b: number, share: number) => number} */
export const mix = (a, b, share) => a + (b - a) * share;

/** @type {(a: Point, b: Point, share: number) => Point} */
export const between = (a, b, share) => ({ x: mix(a.x, b.x, share), y: mix(a.y, b.y, share) });

/** @type {(a: Point, b: Point) => number} */
export const distance = (a, b) => Math.sqrt((a.x - b.x) ** 2 + (a.y - b.y) ** 2);

/** @type {(from: Point, angle: number, length: number) => Pose} */
export const moved = ({ x, y }, angle, length) => ({ x: x + length * Math.cos(angle), y: y + length * Math.sin(angle), angle });

/** Samples `at` from 0 to 1. `length` is an estimate. @type {(length: number, at: (share: number) => Point) => Curve} */
export function trace(length, at) {
  const steps = Math.max(12, Math.ceil(length / stepLength));
  const curve = [];
  for (let i = 0; i <= steps; i++) curve.push(at(i / steps));
  return curve;
}

/** A quadratic Bézier curve. @type {(a: Point, control: Point, b: Point) => Curve} */
export const bezier = (a, control, b) =>
  trace(distance(a, b), (share) => ({
    x: mix(mix(a.x, control.x, share), mix(control.x, b.x, share), share),
    y: mix(mix(a.y, control.y, share), mix(control.y, b.y, share), share),
  }));

/** A curve whose middle lies `bend` pixels to the right of the straight line. @type {(a: Point, b: Point, bend: number) => Curve} */
export const bow = (a, b, bend) => bezier(a, moved(between(a, b, 0.5), Math.atan2(b.y - a.y, b.x - a.x) + Math.PI / 2, 2 * bend), b);

/** @type {(curve: Curve, radius: number) => Curve} */
function withoutStart(curve, radius) {
  const first = curve.findIndex((point) => distance(point, curve[0]) > radius);
  if (first < 1 || !radius) return curve;
  const [inside, outside] = [distance(curve[first - 1], curve[0]), distance(curve[first], curve[0])];
  return [between(curve[first - 1], curve[first], (radius - inside) / (outside - inside)), ...curve.slice(first)];
}

/** Removes what lies within these distances of the ends, unless nothing would remain. @type {(curve: Curve, start: number, end: number) => Curve} */
export const trimmed = (curve, start, end) => withoutStart([...withoutStart(curve, start)].reverse(), end).reverse();

/** The position and the direction at a share of the curve. @type {(curve: Curve, share: number) => Pose} */
export function along(curve, share) {
  const position = share * (curve.length - 1);
  const i = Math.min(Math.floor(position), curve.length - 2);
  const [a, b] = [curve[i], curve[i + 1]];
  return { ...between(a, b, position - i), angle: Math.atan2(b.y - a.y, b.x - a.x) };
}

/** @type {(curve: Curve, point: Point) => number} */
export function distanceTo(curve, point) {
  let least = Infinity;
  for (let i = 1; i < curve.length; i++) {
    const [a, b] = [curve[i - 1], curve[i]];
    const share = ((point.x - a.x) * (b.x - a.x) + (point.y - a.y) * (b.y - a.y)) / distance(a, b) ** 2;
    least = Math.min(least, distance(point, between(a, b, clamp(share || 0, 0, 1))));
  }
  return least;
}

/** @type {(points: Point[]) => string} */
export const pointsOf = (points) => points.map(({ x, y }) => `${Math.round(10 * x) / 10} ${Math.round(10 * y) / 10}`).join(' ');

/** @type {(points: Point[]) => string} */
export const pathOf = (points) => `M${pointsOf(points)}`;

/** The paths of an arrow whose tip is the end of the curve. @type {(curve: Curve, width: number) => { shaft: string, head: string }} */
export function arrowOf(curve, width) {
  const length = 5.5 + 1.7 * width;
  const shaft = trimmed(curve, 0, length - 1);
  const [base, tip] = [shaft[shaft.length - 1], curve[curve.length - 1]];
  const back = Math.atan2(base.y - tip.y, base.x - tip.x);
  return { shaft: pathOf(shaft), head: `${pathOf([tip, moved(tip, back - 0.45, 1.1 * length), moved(tip, back + 0.45, 1.1 * length)])}Z` };
}

/**
 * An ellipse on which equal turns are equal distances. A turn runs clockwise from 0 at the top to 1.
 * at() returns a point with its outward direction; `scale` shrinks the ellipse towards its centre.
 * @type {(centre: Point, rx: number, ry: number) => { centre: Point, length: number, at: (turn: number, scale?: number) => Pose }}
 */
export function ellipse(centre, rx, ry) {
  const steps = 360;
  /** @type {(angle: number) => number} pixels per radian */
  const speed = (angle) => Math.hypot(rx * Math.cos(angle), ry * Math.sin(angle));
  let length = 0;
  for (let i = 0; i < steps; i++) length += speed(2 * Math.PI * i / steps) * 2 * Math.PI / steps;
  const angles = [0];
  for (let i = 0; i <= steps; i++) angles.push(angles[i] + length / steps / speed(angles[i] + Math.PI / steps));
  return {
    centre, length,
    at(turn, scale = 1) {
      const position = (turn - Math.floor(turn)) * steps;
      const i = Math.floor(position);
      const angle = mix(angles[i], angles[i + 1], position - i);
      const sin = Math.sin(angle);
      const cos = Math.cos(angle);
      return { x: centre.x + scale * rx * sin, y: centre.y - scale * ry * cos, angle: Math.atan2(-rx * cos, ry * sin) };
    },
  };
}
