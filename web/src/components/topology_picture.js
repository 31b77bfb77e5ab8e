// The topology graph: all nodes and the links between them.
import { useEffect, useRef, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { count, duration, milliseconds, size } from '../lib/format.js';
import { fullness, otherEnd } from '../lib/graph.js';
import { qualityText } from '../lib/health.js';
import { theme, units } from '../state/page.js';
import {
  generatedAt, graph, isPaused, matches, needle, nodes, picture, search, setPaused, shape,
} from '../state/topology.js';
import { Icon, withText } from './controls.js';
import { nodeName, nodeState } from './graph_paint.js';
import { newGraphView } from './graph_view.js';

/** @import { GraphNode } from '../lib/graph.js' */
/** @import { IconName } from './controls.js' */
/** @import { GraphView } from './graph_view.js' */

/** @typedef {Rest.TopologyNode['state']} State */
/** @typedef {(node: GraphNode | null) => void} OnSelect */

/** @type {Record<State, string>} */
export const stateWords = {
  self: 'This node', connected: 'Connected', reachable: 'Reachable', lost: 'Lost',
};

/** @param {{ at: { node: GraphNode, x: number, y: number } }} props */
function NodeTip({ at }) {
  const { node, x, y } = at;
  const rtts = node.links.map((l) => l.data.rtt_ms).filter((ms) => ms != null);
  return html`
    <div class="tip" aria-hidden="true" style=${{ left: `${x + 14}px`, top: `${y + 14}px` }}>
      <strong>${nodeName(node)}</strong>
      <span>${stateWords[nodeState(node)] ?? nodeState(node)} · ${count(node.degree, 'link')}</span>
      ${node.data.free != null && html`<span>${size(node.data.free)} free, disk ${
        Math.round(100 * fullness(node))} % full</span>`}
      ${rtts.length > 0 && html`<span>nearest ${milliseconds(Math.min(...rtts))}</span>`}
      ${node.data.uptime_s != null && html`<span>up for ${duration(node.data.uptime_s)}</span>`}
    </div>`;
}

const Legend = () => html`
  <div class="legend">
    <ul aria-label="Nodes">
      <li><span class="node-mark ring"></span>disk usage</li>
      ${Object.entries(stateWords).map(([state, word]) => html`
        <li key=${state}><span class=${`node-mark ${state}`}></span>${word}</li>`)}
    </ul>
    <ul aria-label="Links">
      <li><span class="swatch moving"></span>active transfer</li>
      ${Object.entries(qualityText).map(([look, text]) => html`
        <li key=${look} title=${text}><span class=${`swatch ${look}`}></span>${look}</li>`)}
    </ul>
  </div>`;

/**
 * The nodes to highlight: the search results, or the selected node and its
 * neighbours. Null means all nodes.
 * @type {(selected: GraphNode | null, text: string) => Set<GraphNode> | null}
 */
function focusOf(selected, text) {
  if (text) return new Set(nodes.value.filter((n) => matches(n, text)));
  if (!selected) return null;
  return new Set([selected, ...selected.links.map((l) => otherEnd(l, selected))]);
}

function summary() {
  const list = nodes.value;
  /** @param {State} state */
  const of = (state) => list.filter((n) => nodeState(n) === state).length;
  return `${count(list.length, 'node')}, ${count(graph.links.size, 'link')}; ` +
    `${of('connected')} connected to this one, ${of('lost')} lost. ` +
    'The table below has the same data.';
}

/** @typedef {{ current: GraphView | null }} ViewRef */

/**
 * @param {{ current: HTMLCanvasElement | null }} canvas
 * @param {ViewRef} view
 * @param {(tip: { node: GraphNode, x: number, y: number } | null) => void} setTip
 * @param {OnSelect} onSelect
 */
function useView(canvas, view, setTip, onSelect) {
  useEffect(() => {
    if (!canvas.current) return undefined;
    const v = newGraphView(canvas.current, graph, {
      select: onSelect,
      hover: (node, x, y) => setTip(node && { node, x, y }),
    });
    view.current = v;
    v.read(true);
    const scheme = matchMedia('(prefers-color-scheme: dark)');
    scheme.addEventListener('change', v.recolor);
    return () => {
      scheme.removeEventListener('change', v.recolor);
      v.close();
    };
  }, []);
}

/** @param {{ view: ViewRef }} props */
function Tools({ view }) {
  /** @type {(name: IconName, label: string, run: () => void) => unknown} */
  const button = (name, label, run) => html`
    <button type="button" class="button small square" aria-label=${label}
      title=${label} onClick=${run}><${Icon} name=${name} /></button>`;
  return html`
    <div class="card-head">
      <h2 id="topology-title">Nodes</h2>
      <span class="spring"></span>
      <label class="offscreen" for="topology-search">Search nodes</label>
      <input id="topology-search" class="search" type="search" autocomplete="off"
        placeholder="Name or id" value=${search.value}
        onInput=${withText((text) => { search.value = text; })} />
      <span class="tool-group">
        ${button('minus', 'Zoom out', () => view.current?.zoom(1 / 1.4))}
        ${button('plus', 'Zoom in', () => view.current?.zoom(1.4))}
        ${button('fit', 'Fit to view', () => view.current?.fit())}
      </span>
      <button type="button" class="button small" aria-pressed=${String(isPaused.value)}
        title="Stop updating the topology"
        onClick=${() => setPaused(!isPaused.value)}>
        ${isPaused.value ? 'Resume' : 'Pause'}</button>
    </div>`;
}

/** @typedef {{ selected: GraphNode | null, onSelect: OnSelect }} SelectProps */

/** @param {SelectProps} props */
export function TopologyPicture({ selected, onSelect }) {
  const canvas = useRef(/** @type {HTMLCanvasElement | null} */ (null));
  const view = useRef(/** @type {GraphView | null} */ (null));
  const seen = useRef(shape.value);
  const [tip, setTip] =
    useState(/** @type {{ node: GraphNode, x: number, y: number } | null} */ (null));
  const text = needle.value;

  useView(canvas, view, setTip, onSelect);
  useEffect(() => {
    view.current?.read(seen.current !== shape.value);
    seen.current = shape.value;
  }, [picture.value]);
  useEffect(() => view.current?.setFocus(selected, focusOf(selected, text)),
    [selected, text, picture.value]);
  useEffect(() => view.current?.setStill(isPaused.value), [isPaused.value]);
  useEffect(() => view.current?.setBits(units.value === 'bits'), [units.value]);
  useEffect(() => view.current?.recolor(), [theme.value]);

  return html`
    <${Tools} view=${view} />
    <div class="picture">
      <canvas ref=${canvas} role="img" aria-label=${summary()}></canvas>
      ${tip && graph.nodes.has(tip.node.id) && html`<${NodeTip} at=${tip} />`}
      ${isPaused.value && html`<span class="pill picture-note">Paused${
        generatedAt.value ? ` at ${new Date(generatedAt.value).toLocaleTimeString()}` : ''}</span>`}
    </div>
    <${Legend} />`;
}
