// The map of the topology: nodes by site, and the links that matter. The tables of the Nodes page
// have the same data, so the map offers nothing to the keyboard but scrolling.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { count, rate, size, visible } from '../lib/format.js';
import { fullness, isLost, isOffline, linkLook, nodeName, seenFrom } from '../lib/graph.js';
import { layOut } from '../lib/graph_layout.js';
import { qualityText, thickness } from '../lib/health.js';
import { rowOf } from '../state/node_rows.js';
import { hrefOf, idOn, units } from '../state/page.js';
import { graph, isPaused, links, matches, nodes, setPaused } from '../state/topology.js';
import { Button, Icon } from './controls.js';

/** @import { GraphLink, GraphNode } from '../lib/graph.js' */
/** @import { Layout } from '../lib/graph_layout.js' */

const movingBps = 50_000; // less is the nodes' own traffic
const mostFlows = 24; // the busiest links are drawn as transfers
const fewLinks = 28; // up to eight nodes, idle links are drawn too
const mostOffline = 12; // lines to offline nodes
const rateWidth = 92; // pixels for one rate in a label

/** @type {(link: GraphLink) => number} */
const speedOf = (link) => (isLost(link) ? 0 : Math.max(link.data.rx_bps, link.data.tx_bps));

/** The rates of all transfers to and from the nodes. @param {GraphNode[]} all */
function trafficOf(all) {
  const sum = { rx: 0, tx: 0 };
  for (const node of all)
    for (const link of node.links)
      for (const way of /** @type {const} */ (['rx', 'tx'])) {
        const bps = seenFrom(link, node)[way];
        if (bps >= movingBps && !isLost(link)) sum[way] += bps;
      }
  return sum;
}

/** "↓ 2 MiB/s ↑ 1 MiB/s", or as much as fits. @type {(all: GraphNode[], width: number) => string} */
function ratesText(all, width) {
  const { rx, tx } = trafficOf(all);
  const fitting = Math.floor(width / rateWidth);
  /** @type {(arrow: string, bps: number, isShown: boolean) => string} */
  const part = (arrow, bps, isShown) => (bps && isShown ? `${arrow} ${rate(bps, units.value === 'bits')}` : '');
  return fitting < 1 ? ''
    : `${part('↓', rx, fitting > 1 || rx >= tx)} ${part('↑', tx, fitting > 1 || rx < tx)}`.trim();
}

/**
 * A larger cluster shows only transfers, poor links, the links of offline nodes, and the links of
 * the node in focus.
 * @param {{ layout: Layout, focus: GraphNode | undefined }} props
 */
function Links({ layout: { pathOf, isDense }, focus }) {
  const all = links.value;
  const own = nodes.value.find((n) => n.data.state === 'self');
  /** @type {Record<string, string>} one path for each class */
  const paths = {};
  /** @type {(name: string, a: GraphNode, b: GraphNode) => void} */
  const add = (name, a, b) => { paths[name] = (paths[name] ?? '') + pathOf(a, b); };
  for (const link of all) {
    const { source, target } = link;
    const look = linkLook(link);
    if (source === focus || target === focus) add(`${look} near`, source, target);
    else if (all.length <= fewLinks || isOffline(source) || isOffline(target) || source === own ||
      target === own || (look === 'poor' && !isDense)) add(look, source, target);
  }
  for (const node of nodes.value.filter((n) => isOffline(n) && !n.links.length).slice(0, mostOffline))
    if (own) add('lost', own, node);
  const flows = all.filter((link) => speedOf(link) >= movingBps)
    .sort((a, b) => speedOf(b) - speedOf(a)).slice(0, mostFlows);
  return html`
    <svg class=${focus ? 'has-focus' : ''}>
      ${Object.entries(paths).map(([name, d]) => html`<path key=${name} class=${`map-link ${name}`} d=${d} />`)}
      ${flows.map((link) => {
        const { source, target } = link;
        const { rx, tx } = seenFrom(link, source);
        const d = tx > rx ? pathOf(source, target) : pathOf(target, source);
        // In a swarm nearly all links carry data, so the fastest ones stand out.
        const weight = Math.sqrt(speedOf(link) / speedOf(flows[0]));
        return html`<g key=${link.key} class=${`map-flow ${source === focus || target === focus ? 'near' : ''}`}
          style=${{ '--weight': weight.toFixed(2), '--width': `${thickness(speedOf(link)) * (isDense ? 0.4 : 0.7)}px` }}>
          <path d=${d} /><path d=${d} /></g>`;
      })}
    </svg>`;
}

/** @type {(node: GraphNode) => string} */
const stateOf = (node) => (isOffline(node) ? 'offline' : node.data.isDraining ? 'draining' : '');

/** The state in the words of the table of nodes. @type {(node: GraphNode) => string} */
function remarkOf(node) {
  const state = stateOf(node);
  if (state !== 'draining') return state || (node.data.isOutsider ? 'not a member' : '');
  const drain = rowOf(node.id)?.state;
  return drain === 'drained' ? drain : drain === 'blocked' ? 'drain blocked' : state;
}

/** @type {(node: GraphNode, layout: Layout, isDimmed: boolean, onHover: (id: string) => void) => unknown} */
function mapNode(node, layout, isDimmed, onHover) {
  const { id, data } = node;
  const { x = 0, y = 0, isUpper } = layout.places.get(id) ?? {};
  const state = stateOf(node);
  const remark = remarkOf(node);
  const isOwn = data.state === 'self';
  const full = fullness(data) ?? 0;
  const free = data.free == null ? '' : `${size(data.free)} free`;
  const rates = layout.isDense ? '' : ratesText([node], layout.labelWidth);
  const classes = ['map-node', state, isUpper && 'upper', isOwn && 'own', full > 95 && 'full',
    isDimmed && 'dimmed', id === idOn('nodes') && 'chosen'];
  return html`
    <a key=${id} class=${classes.filter(Boolean).join(' ')} href=${hrefOf('nodes', id)} tabindex="-1"
      style=${{ left: `${x}px`, top: `${y}px`, '--full': `${full}%` }}
      title=${[nodeName(node), remark, ratesText([node], Infinity), free].filter(Boolean).join('\n')}
      onPointerEnter=${() => onHover(id)} onPointerLeave=${() => onHover('')}>
      <span class="map-disc"><${Icon} name=${state === 'offline' ? 'close' : 'nodes'} /></span>
      <span class="map-label"><b>${layout.labelOf(node)}</b>
        ${!layout.isDense && html`<small class=${rates && 'rates'}>${
          rates || (state || layout.labelWidth >= rateWidth ? remark : '') ||
          (layout.labelWidth < rateWidth ? '' : isOwn ? 'this node' : free) || '\u00a0'}</small>`}</span>
    </a>`;
}

/** @type {(site: Layout['sites'][0], layout: Layout) => unknown} */
function mapSite({ name, members, left, width }, { sites, isDense }) {
  // Vertical labels have no rates, so the site shows their sum.
  const rates = isDense && ratesText(members, width - 90);
  return html`
    <div key=${name} class="map-site" style=${{ left: `${left}px`, width: `${width}px` }}>
      <b>${visible(name) || (sites.length > 1 && 'No site')}</b>
      ${width > (rates ? 380 : 170) && html`<span>${count(members.length, 'node')}</span>`}
      ${rates && html`<span class="rates">${rates}</span>`}
    </div>`;
}

const Legend = () => html`
  <div class="legend">
    <ul aria-label="Legend">
      <li><span class="swatch moving"></span>transfer</li>
      ${Object.entries(qualityText).map(([look, text]) => look !== 'unknown' && html`
        <li key=${look} title=${text}><span class=${`swatch ${look}`}></span>${look} link</li>`)}
      <li><span class="disk-ring"></span>disk usage</li>
    </ul>
    <${Button} kind="small" icon=${isPaused.value ? 'play' : 'pause'}
      onClick=${() => setPaused(!isPaused.value)}>${isPaused.value ? 'Resume' : 'Pause'}</${Button}>
  </div>`;

/** Nodes that do not match `search` are dimmed. @param {{ search?: string }} props */
export function TopologyPicture({ search = '' }) {
  const box = useRef(/** @type {HTMLElement | null} */ (null));
  const [[width, height], setSize] = useState([0, 0]);
  const [hovered, setHovered] = useState('');
  useLayoutEffect(() => {
    const element = /** @type {HTMLElement} */ (box.current);
    const measure = () => setSize([element.clientWidth - 1, element.clientHeight]);
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    measure();
    return () => observer.disconnect();
  }, []);

  const all = nodes.value;
  const layout = layOut(all, width, height);
  const summary = `${count(all.length, 'node')}, ${count(graph.links.size, 'link')}; ` +
    `${all.filter(isOffline).length} offline`;
  return html`
    <figure class=${`map ${layout.isDense ? 'dense' : ''} ${layout.isCrowded ? 'crowded' : ''} ${
      isPaused.value ? 'paused' : ''}`} ref=${box} aria-label=${summary} tabindex=${layout.width > width + 1 ? 0 : undefined}>
      ${width > 0 && html`
        <div aria-hidden="true" style=${{ width: `${layout.width}px`,
          '--radius': `${layout.radius}px`, '--label': `${layout.labelWidth}px` }}>
          ${layout.sites.map((site) => mapSite(site, layout))}
          <${Links} layout=${layout} focus=${graph.nodes.get(hovered || idOn('nodes'))} />
          ${all.map((node) => mapNode(node, layout, !matches(node.data, search), setHovered))}
        </div>`}
    </figure>
    <${Legend} />`;
}
