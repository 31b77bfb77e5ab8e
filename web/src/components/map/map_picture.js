// The picture of the map, in layers: the lines, their motion, the nodes, the labels, and the node or flow in focus.
// Input changes only the upper layers, so that the page responds quickly with hundreds of nodes.
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { siteName } from '../../lib/graph.js';
import { labeller, onCurve } from '../../lib/map/labels.js';
import { arrowAt, captionsOf, hasRadialName, nodeStrokes, placeOf } from '../../lib/map/scene.js';
import { nodesHref } from '../../state/subject.js';
import { NodeCards } from './map_cards.js';
import { arrowMarks, captionMark, keyOf, lineMarks, motionMarks, nodeMark, radialName, sectorMark } from './map_marks.js';
/** @import { Layout } from '../../lib/map/layout.js' */
/** @import { MapNode } from '../../lib/map/model.js' */
/** @import { Arrow, ClusterStrokes, Input, Strokes } from '../../lib/map/scene.js' */

const restMs = 30; // a pointer that only crosses the map must not make it flicker
const mostRelayed = 6; // links whose nodes are named
const mostMoving = 50; // without a graphics card, each frame of more arrows is expensive
/** @type {Record<string, number>} */
const arrowKeys = { ArrowRight: 1, ArrowDown: 1, ArrowLeft: -1, ArrowUp: -1 };

/** @type {(input: Input, id: string) => MapNode} */
const nodeOf = ({ nodes }, id) => /** @type {MapNode} */ (nodes.get(id));

/** The nodes are one stop for Tab, and the arrow keys move among them. @param {KeyboardEvent} event */
function stepFocus(event) {
  const step = arrowKeys[event.key];
  if (!step || event.altKey) return;
  event.preventDefault();
  const all = /** @type {SVGElement[]} */ ([.../** @type {Element} */ (event.currentTarget).children]);
  all.at((all.findIndex((it) => it === event.target) + step) % all.length)?.focus();
}

/** @type {(layout: Layout) => string} */
const viewOf = ({ width, height }) => `0 0 ${width} ${height}`;

/** @type {(layout: Layout, strokes: Strokes, own?: string) => unknown} `own` is the node whose links stand out */
const strokeLayers = (layout, { lines, arrows }, own) => html`
  <div class="map-strokes" aria-hidden="true">
    <svg viewBox=${viewOf(layout)}>
      ${layout.sectors.length > 1 && layout.sectors.map((it) => sectorMark(layout, it))}
      ${[false, true].map((isOwn) => html`<g class=${isOwn && 'own'}>${
        lineMarks(lines.filter((it) => it.kind === 'direct' && isOwn === Boolean(own && [it.from, it.to].includes(own))))}</g>`)}
      ${arrowMarks(arrows)}
      ${lineMarks(lines.filter((it) => it.kind !== 'direct'))}
    </svg>
    ${arrows.length > 0 && html`<svg class="map-motion" viewBox=${viewOf(layout)}>${motionMarks(arrows.slice(0, mostMoving))}</svg>`}
  </div>`;

/** @type {(input: Input) => unknown} */
const nodeLayer = (input) => html`
  <svg role="group" aria-label="Nodes" viewBox=${viewOf(input.layout)} onKeyDown=${stepFocus}>
    ${[...input.layout.places].map(([id, place], i) =>
      nodeMark(nodeOf(input, id), place, { key: id, 'data-id': id, href: nodesHref(id), tabindex: i ? -1 : 0 }))}</svg>`;

/** The name of a site is its button. @type {(input: Input, strokes: Strokes) => unknown} */
function labelLayer(input, strokes) {
  const { layout } = input;
  /** @type {(length: number, of: number) => string} */
  const share = (length, of) => `${100 * length / of}%`;
  const captions = captionsOf(input, strokes, input.links.filter((it) => it.kind === 'relayed').slice(0, mostRelayed).flatMap((it) => [it.from, it.to]));
  return html`
    <svg class="map-labels" aria-hidden="true" viewBox=${viewOf(layout)}>
      ${[...layout.places.values()].filter((it) => hasRadialName(layout, it) && !nodeOf(input, it.id).tone).map((it) => radialName(layout, it))}
      ${captions.map(captionMark)}</svg>
    ${layout.canOpen && captions.map(({ site, x, y, width, height }) => site != null && html`
      <button key=${site} type="button" data-site=${site} aria-label=${`Site ${siteName(site)}`} aria-expanded=${site === layout.openSite}
        style=${{ left: share(x, layout.width), top: share(y, layout.height), width: `${width}px`, height: `${height}px` }}></button>`)}`;
}

/** Dims the map, and draws some nodes again. @type {(input: Input, strokes: Strokes & { ids: string[] }, chosen?: string) => unknown} */
function focusLayer(input, strokes, chosen) {
  const place = chosen && placeOf(input.layout, chosen);
  const hasDiscs = !input.layout.hasCards; // cards rise above the veil instead
  return html`
    <svg class="map-focus" aria-hidden="true" viewBox=${viewOf(input.layout)}>
      ${lineMarks(strokes.lines)}${arrowMarks(strokes.arrows)}
      <g class="map-motion">${strokes.arrows.length > 0 && motionMarks(strokes.arrows)}</g>
      ${hasDiscs && strokes.ids.map((id) => nodeMark(nodeOf(input, id), placeOf(input.layout, id)))}
      ${hasDiscs && place && html`<circle class="map-chosen" cx=${place.x} cy=${place.y} r=${place.radius + 3} />`}
      ${captionsOf(input, strokes, strokes.ids, true).map(captionMark)}
    </svg>`;
}

/** @type {(input: Input, arrow: Arrow) => unknown} */
function flowLayer({ layout, measure }, arrow) {
  const above = onCurve(arrow.curve).map(({ x, y }) => ({ x, y: y - 12, angle: -Math.PI / 2 }));
  const label = labeller(layout, measure, [], [])([arrow.rate, arrow.ends], above);
  return html`<svg class="map-tip" aria-hidden="true" viewBox=${viewOf(layout)}>
    ${arrowMarks([arrow])}${label && captionMark({ ...label, kind: 'rate' })}</svg>`;
}

/**
 * `found` has the results of a search, and is null without one.
 * @param {{ input: Input, strokes: ClusterStrokes, selected: string, found: string[] | null, onSite: (site: string) => void }} props
 */
export function MapPicture({ input, strokes, selected, found, onSite }) {
  const [pointed, setPointed] = useState(''); // the id of a node, or the key of an arrow
  const timer = useRef(0);
  const isTouch = useRef(false); // Safari reports each click as one of a mouse
  useLayoutEffect(() => setPointed(''), [selected]);
  /** @param {PointerEvent} event */
  const point = ({ target, currentTarget, clientX, clientY, pointerType }) => {
    clearTimeout(timer.current);
    isTouch.current = pointerType === 'touch';
    if (isTouch.current) return;
    timer.current = setTimeout(() => {
      const id = /** @type {Element} */ (target).closest('a')?.dataset.id;
      const frame = /** @type {Element} */ (currentTarget).getBoundingClientRect();
      const zoom = input.layout.width / frame.width;
      const near = !id && arrowAt(strokes.arrows, { x: zoom * (clientX - frame.x), y: zoom * (clientY - frame.y) });
      setPointed(near ? keyOf(near) : id ?? '');
    }, restMs);
  };
  /** A finger leaves the map after each tap. @param {PointerEvent} event */
  const leave = ({ pointerType }) => {
    if (pointerType === 'touch') return;
    clearTimeout(timer.current);
    setPointed('');
  };
  /** @param {{ target: SVGElement }} event */
  const enter = ({ target }) => target.matches('a:focus-visible') && setPointed(target.dataset.id ?? '');
  /** @param {MouseEvent} event */
  const click = (event) => {
    const target = /** @type {HTMLElement} */ (event.target);
    const [{ site }, id = ''] = [target.dataset, target.closest('a')?.dataset.id];
    // On a phone, the details of a node cover the map. So the first tap shows its links, and the second opens it.
    if (isTouch.current && event.detail && strokes.isStar && id !== pointed) {
      event.preventDefault();
      setPointed(id);
    }
    if (site != null && input.layout.canOpen) onSite(site);
  };

  const focus = [pointed, selected].find((id) => input.nodes.has(id));
  const arrow = !focus && !found && strokes.arrows.find((it) => keyOf(it) === pointed);
  // Preact skips the elements that it has already rendered.
  const lower = useMemo(() => strokeLayers(input.layout, strokes,
    [...input.nodes.values()].find((it) => it.isOwn && input.layout.hasCards)?.id), [strokes]);
  const marks = useMemo(() => !input.layout.hasCards && nodeLayer(input), [input.nodes, input.layout, nodesHref()]);
  const labels = useMemo(() => labelLayer(input, strokes), [input, strokes]);
  const { width, height, isLarge, canOpen, hasCards } = input.layout;
  const inFocus = focus ? nodeStrokes(input, focus) : found && { lines: [], arrows: [], ids: found };
  return html`
    <div class=${`map-layers ${isLarge ? 'large' : hasCards ? 'small' : ''} ${canOpen ? 'can-open' : ''} ${focus || found ? 'dimmed' : ''}`}
      style=${{ aspectRatio: `${width} / ${height}` }}
      onPointerDown=${point} onPointerMove=${point} onPointerLeave=${leave} onFocusIn=${enter} onFocusOut=${leave} onClick=${click}>
      ${lower}${marks || html`<${NodeCards} input=${input} raised=${inFocus?.ids} chosen=${focus} onKeyDown=${stepFocus} />`}${labels}
      ${inFocus && focusLayer(input, inFocus, focus)}
      ${arrow && flowLayer(input, arrow)}
    </div>`;
}
