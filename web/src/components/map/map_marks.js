// The SVG elements of the map. They are functions and not components, because a map has hundreds of them.
import { html } from 'htm/preact';
import { clamp, moved, pathOf, pointsOf } from '../../lib/map/geometry.js';
import { lineHeight, shortName } from '../../lib/map/labels.js';
import { arcOf } from '../../lib/map/layout.js';
import { pathsByKind, radialLetters } from '../../lib/map/scene.js';
/** @import { Layout, Place, Sector } from '../../lib/map/layout.js' */
/** @import { MapNode } from '../../lib/map/model.js' */
/** @import { Arrow, Caption, Line } from '../../lib/map/scene.js' */

/** @typedef {Pick<MapNode, 'kind' | 'role' | 'tone' | 'done'>} Look */
/** @typedef {Pick<Place, 'x' | 'y' | 'angle' | 'radius' | 'barWidth'>} Shape */

/** The sign of each state, so that colour is never the only signal. @type {Record<string, string>} */
const signs = {
  offline: 'M-5-5 5 5M5-5-5 5', complete: 'M-6 0-2 4.5 6-4.5', used: 'M-3-5 5 0-3 5Z', waiting: 'M-3-5V5M3-5V5', problem: 'M0-6V1M0 5.5V6',
};

const machine = 'M-6-6H6v5H-6ZM-6 1H6v5H-6ZM-3.5-3.5h.1M-3.5 3.5h.1'; // for a disc that would otherwise be blank

/** @type {(node: Look) => string | undefined} */
const signOf = ({ kind, tone }) => signs[tone && kind !== 'offline' ? 'problem' : kind];

/** @type {(angle: number) => number} */
const degrees = (angle) => Math.round(1800 * angle / Math.PI) / 10;

/** @type {(node: Look, radius: number) => unknown} */
function disc(node, radius) {
  const sign = signOf(node);
  const ring = clamp(radius / 5.5, 2, 4.5);
  return html`
    <circle class="map-track" r=${radius - ring / 2} stroke-width=${ring} />
    <circle class="map-done" r=${radius - ring / 2} stroke-width=${ring} pathLength="100" stroke-dasharray=${`${node.done} 100`} transform="rotate(-90)" />
    ${node.role === 'member' && html`<circle class="map-core" r=${radius - 1.35 * ring} />`}
    ${sign ? html`<path class="map-sign" d=${sign} transform=${`scale(${Math.min(1.2, radius / 17)})`} />`
      : radius > 12 && (node.kind === 'arriving' ? html`<text font-size=${radius < 20 ? 10 : 12}>${node.done ? `${node.done}%` : '…'}</text>`
        : html`<path class="map-sign thin" d=${machine} transform=${`scale(${radius / 18})`} />`)}`;
}

const leastDisk = 15; // percent; a row of shorter bars would look like a dashed link

/**
 * A bar fills outwards, and is longer with a problem. Unlike a path or a transform, a polygon moves without a new style.
 * @type {(node: Look, shape: Shape) => unknown}
 */
function bar({ kind, done, tone }, shape) {
  const { angle, radius, barWidth } = shape;
  const [left, right] = [-1, 1].map((side) => moved(moved(shape, angle, -radius), angle + side * Math.PI / 2, Math.max(barWidth, tone ? 3 : 0) / 2));
  /** @type {(name: string, length: number) => unknown} */
  const part = (name, length) => html`<polygon class=${name} points=${pointsOf([left, right, moved(right, angle, length), moved(left, angle, length)])} />`;
  return tone ? part('map-fill', 2 * radius + 7)
    : [done < 100 && part('map-bar', 2 * radius), done > (kind === 'online' ? leastDisk : 0) && part('map-fill', radius * done / 50)];
}

/** With `link`, the attributes of a link, the mark leads to the node. @type {(node: Look & { description?: string }, shape: Shape, link?: object) => unknown} */
export const nodeMark = (node, shape, link) => html`
  <${link ? 'a' : 'g'} class=${link ? 'map-mark map-node' : 'map-mark'} data-kind=${node.kind} data-tone=${node.tone || undefined}
    transform=${shape.barWidth ? undefined : `translate(${shape.x} ${shape.y})`} ...${link}>
    ${link && html`<title>${node.description}</title>`}${shape.barWidth ? bar(node, shape) : disc(node, shape.radius)}<//>`;

/** @type {(layout: Layout, place: Place) => unknown} */
export function radialName(layout, place) {
  const { x, y, angle } = moved(place, place.angle, place.radius + 12);
  const isLeft = Math.cos(angle) < 0;
  return html`<text class="map-radial" text-anchor=${isLeft ? 'end' : 'start'}
    transform=${`translate(${x} ${y}) rotate(${degrees(angle) + (isLeft ? 180 : 0)})`}>${shortName(layout, place.name, radialLetters)}</text>`;
}

/** @type {(layout: Layout, sector: Sector) => unknown} */
export function sectorMark(layout, sector) {
  const radii = [...layout.places.values()].map((it) => (it.site === sector.name && it.scale === 1 ? it.radius : 0));
  const edge = arcOf(layout, sector, layout.isSummed ? layout.rail : 0);
  return html`
    <path class="map-sector" data-site=${sector.name}
      d=${`${pathOf([...arcOf(layout, sector, 1, Math.max(...radii) + 10).reverse(), ...edge])}Z`} />`;
}

/** @type {(lines: Line[]) => unknown} */
export const lineMarks = (lines) => pathsByKind(lines).map(({ kind, path }) => html`<path key=${kind} class=${`map-link ${kind}`} d=${path} />`);

/** @type {(arrow: Arrow) => string} */
export const keyOf = ({ from, to }) => `${from} ${to}`;

/** Arrows of one width share their elements. @type {(arrows: Arrow[]) => unknown} */
export const arrowMarks = (arrows) => [false, true].map((isSum) => {
  const some = arrows.filter((it) => it.isSum === isSum);
  return some.length > 0 && html`
    <g class=${isSum ? 'map-flow sum' : 'map-flow'}>
      ${[...new Set(some.map((it) => it.width))].map((width) => html`
        <path stroke-width=${width} d=${some.filter((it) => it.width === width).map((it) => it.shaft).join('')} />`)}
      <path class="map-head" d=${some.map((it) => it.head).join('')} /></g>`;
});

/** Dots that travel along the arrows, with one path for each size. @type {(arrows: Arrow[]) => unknown} */
export const motionMarks = (arrows) => [1, 2, 3].map((size) => html`
  <path stroke-width=${size} d=${arrows.filter((it) => clamp(Math.floor(it.width / 2), 1, 3) === size).map((it) => it.shaft).join('')} />`);

/** A short line ties a name to its bar. @type {(caption: Caption) => unknown} */
export function captionMark({ x, y, width, height, lines, kind, place }) {
  const end = place?.barWidth && { x: clamp(place.x, x - width / 2, x + width / 2), y: clamp(place.y, y - height / 2, y + height / 2) };
  return html`
    <g class=${`map-label ${kind}`}>
      ${end && html`<path d=${pathOf([moved(place, Math.atan2(end.y - place.y, end.x - place.x), place.radius), end])} />`}
      <rect x=${x - width / 2} y=${y - height / 2} width=${width} height=${height} rx="5" />
      ${lines.map((line, i) => html`<text x=${x} y=${y + (i - (lines.length - 1) / 2) * (lineHeight + (kind === 'site' ? 2 : 0))}>${line}</text>`)}
    </g>`;
}
