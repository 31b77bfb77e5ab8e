// The map of the topology: nodes by site, and the links that matter. The tables of the Nodes page
// have the same data, so the map offers nothing to the keyboard.
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { bundleOfLink, bundlesBetween, bundlesToDraw, figuresOf, isSlowSite, movingBps, problemOf } from '../lib/bundles.js';
import { count, rate, size, visible } from '../lib/format.js';
import { fullness, isLost, isOffline, linkLook, nodeName, otherEnd, seenFrom } from '../lib/graph.js';
import { layOut, siteName } from '../lib/graph_layout.js';
import { thickness } from '../lib/health.js';
import { marks } from '../lib/node_status.js';
import { rowOf, states } from '../state/node_rows.js';
import { idOn, units } from '../state/page.js';
import { nodesHref, shown } from '../state/subject.js';
import { graph, isFrozen, links, matches, nodes } from '../state/topology.js';
import { Badge, Icon } from './controls.js';

/** @import { Bundle } from '../lib/bundles.js' */
/** @import { GraphLink, GraphNode } from '../lib/graph.js' */
/** @import { Box, Group, Place } from '../lib/graph_layout.js' */

/** @type {Record<string, import('./controls.js').IconName>} by the kind of a node's state */
const icons = { offline: 'close', failed: 'warn', refused: 'lock', missing: 'warn', none: 'minus', arriving: 'download', waiting: 'pause', used: 'play', complete: 'check' };

const restMs = 150; // a pointer that only crosses the map must not make it flicker

/** @type {(box: Box) => Record<string, string>} */
const styleOf = ({ x, y, width, height }) =>
  ({ left: `${x}px`, top: `${y}px`, width: `${width}px`, height: `${height}px` });

/** "↓ 2 MiB/s": the downloads of a node, or else its uploads. @type {(node: GraphNode) => string} */
function trafficOf(node) {
  const [rx, tx] = /** @type {const} */ (['rx', 'tx']).map((way) => node.links.reduce((sum, link) => {
    const bps = seenFrom(link, node)[way];
    return bps < movingBps || isLost(link) ? sum : sum + bps;
  }, 0));
  return rx + tx ? `${rx ? '↓' : '↑'} ${rate(rx || tx, units.value === 'bits')}` : '';
}

/**
 * @param {GraphNode} node
 * @param {Place} place
 * @param {string} className
 * @param {string} [linkText] describes the link to the node in focus
 */
function mapNode(node, place, className, linkText) {
  const { id, data } = node;
  const row = rowOf(id);
  const status = shown.value.statusOf?.(id, isOffline(node));
  const kind = status?.kind ?? (isOffline(node) ? 'offline' : 'online');
  const free = row?.marks.includes('disk stalled') ? null : data.free;
  const text = status?.text ?? (isOffline(node) ? kind : free == null ? '' : `${size(free)} free`);
  const tags = (row?.marks ?? []).map((mark) =>
    [mark === 'draining' && row ? states[row.state][0].toLowerCase() : mark, ...marks[mark]]);
  const remark = trafficOf(node) || (data.state === 'self' ? 'this node' : data.isOutsider ? 'not a member' : '');
  return html`
    <a key=${id} class=${`map-node ${kind} ${place.isTile ? 'full-size' : 'cell'} ${className}`} data-id=${id}
      href=${nodesHref(id)} tabindex="-1"
      style=${{ ...styleOf(place), '--done': `${status ? status.done ?? 0 : fullness({ used: data.used, free }) ?? 0}%` }}
      title=${[nodeName(node), text, status?.reason, tags.map(([word]) => word).join(', '), remark].filter(Boolean).join('\n')}>
      ${place.isTile ? html`
        <p><${Icon} name=${icons[kind] ?? 'nodes'} /><b>${place.text}</b></p>
        <small>${linkText || text}</small>
        <p>${tags.map(([word, , tone]) => html`<i class=${tone}>${word}</i>`)}<small>${remark}</small></p>`
      : html`<b>${place.text}</b>${tags[0] && html`<i class=${tags[0][2]}>${tags[0][1]}</i>`}`}
    </a>`;
}

/** @type {(site: Group, bundles: Bundle[], isOnly: boolean) => unknown} */
const mapSite = (site, bundles, isOnly) => html`
  <div key=${site.name} class="map-site" style=${styleOf(site)}><p>
    <b>${isOnly ? visible(site.name) : siteName(site.name)}</b>
    ${isSlowSite(site, bundles) && html`<${Badge} tone="warn">slow<//>`}
    <span>${count(site.members.length, 'node')}</span>
    ${site.prefix.slice(0, -1) !== site.name && site.prefix && html`<span>${site.prefix}…</span>`}</p></div>`;

/** The layout and the labelled links, which do not depend on the pointer. @param {number} width */
function plan(width) {
  const layout = layOut(nodes.value, width);
  const { groups, places, connect } = layout;
  const bundles = bundlesBetween(groups);
  const { between, single } = bundlesToDraw(groups, bundles, layout.hasSites ? links.value : []);
  /** @param {GraphNode} node */
  const placeOf = (node) => /** @type {Place} */ (places.get(node.id));
  return { ...layout, placeOf, bundles, drawn: [...connect(between, ({ from, to }) => [from, to]),
    ...connect(single, ({ from, to }) => [from, to].map((end) => placeOf(end.members[0])))] };
}

/** A name that does not fit loses its beginning, because names mostly differ at the end. @type {(name: string) => unknown} */
const endOf = (name) => html`<span dir="rtl"><bdi>${name}</bdi></span>`;

/** @type {(it: Bundle & { box: Box }) => unknown} */
function linkLabel(it) {
  const [problem, figures] = [problemOf(it), figuresOf(it, units.value === 'bits')];
  const [from, to] = [siteName(it.from.name), siteName(it.to.name)];
  return html`
    <div class=${`map-label ${it.look}`} style=${styleOf(it.box)} title=${`${from}, ${to}: ${count(it.links, 'link')}`}>
      <p>${endOf(from)}${!it.isMoving ? '–' : it.isMutual ? '⇄' : '→'}${endOf(to)}</p>
      <p><b>${figures[0]}</b><span>${figures[1]}</span>${problem && html`<b>${problem}</b>`}</p></div>`;
}

/**
 * The nodes, and the links of the node in focus. `plain` has the element of each node without a focus.
 * Preact skips an element that it has already rendered, so the pointer changes only a node's neighbours.
 * @param {{ of: ReturnType<typeof plan>, plain: Map<GraphNode, unknown> }} props
 */
function Nodes({ of: { placeOf, pathOf }, plain }) {
  const [hovered, setHovered] = useState('');
  const timer = useRef(0);
  const focus = graph.nodes.get(hovered || idOn('nodes'));
  /** @type {Map<GraphNode, GraphLink>} */
  const near = new Map(focus?.links.map((link) => [otherEnd(link, focus), link]));
  /** @param {PointerEvent} event */
  const point = ({ target, type }) => {
    const id = type === 'pointerover' && /** @type {Element} */ (target).closest('a')?.dataset.id || '';
    clearTimeout(timer.current);
    timer.current = setTimeout(setHovered, restMs, id);
  };
  return html`
    <div class="map-nodes" onPointerOver=${point} onPointerLeave=${point}>
      <svg class="map-near">${[...near].map(([other, link]) => html`
        <path class=${`map-link ${linkLook(link)}`} d=${pathOf(placeOf(otherEnd(link, other)), placeOf(other))} />`)}</svg>
      ${[...plain].map(([node, element]) => {
        const link = near.get(node);
        return link || node === focus ? mapNode(node, placeOf(node), link ? 'near' : 'near chosen',
          link && figuresOf(bundleOfLink(link, node), units.value === 'bits').join(' · ')) : element;
      })}
    </div>`;
}

/** Nodes that do not match `search` are dimmed. @param {{ search?: string }} props */
export function TopologyPicture({ search = '' }) {
  const box = useRef(/** @type {HTMLElement | null} */ (null));
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const element = /** @type {HTMLElement} */ (box.current);
    const measure = () => setWidth(element.clientWidth);
    // The height follows the width, and must not change inside the observer's callback.
    const observer = new ResizeObserver(() => requestAnimationFrame(measure));
    observer.observe(element);
    measure();
    return () => observer.disconnect();
  }, []);

  const all = nodes.value;
  const planned = useMemo(() => plan(width), [all, width]);
  const { groups, placeOf, hasSites, isNarrow, height, channel, bundles, drawn } = planned;
  return html`
    <figure class=${`map ${all.every((node) => placeOf(node).isTile) ? 'only-tiles' : ''} ${isFrozen.value ? 'paused' : ''}`}
      ref=${box} style=${{ height: `${height}px` }}
      aria-label=${`${count(all.length, 'node')}, ${count(graph.links.size, 'link')}; ${all.filter(isOffline).length} offline`}>
      ${width > 0 && html`
        <div aria-hidden="true">
          ${hasSites && groups.map((site) => mapSite(site, bundles, groups.length === 1))}
          <svg class="map-links">${drawn.map(({ path, look, isMoving, bps }) => html`
            <g class=${`map-link ${look} ${isMoving ? 'moving' : ''}`}
              stroke-width=${isMoving ? (isNarrow ? 0.4 : 0.7) * thickness(bps) : 1.25}>
              <path d=${path} />${isMoving && html`<path class="map-flow" d=${path} />`}</g>`)}</svg>
          ${drawn.map(linkLabel)}
          ${!drawn.length && links.value.length > 0 && html`
            <p class="map-idle" style=${styleOf(channel)}>${count(links.value.length, 'link')}. Point at a node to see its own.</p>`}
          <${Nodes} of=${planned} plain=${new Map(all.map((node) =>
            [node, mapNode(node, placeOf(node), matches(node.data, search) ? '' : 'dimmed')]))} />
        </div>`}
    </figure>`;
}
