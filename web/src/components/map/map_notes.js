// The text beside the map: its largest flows, and the legend.
import { html } from 'htm/preact';
import { count, rate } from '../../lib/format.js';
import { siteName } from '../../lib/graph.js';
import { sumBy } from '../../lib/map/flows.js';
import { placeOf } from '../../lib/map/scene.js';
import { useFew } from '../lists.js';
import { nodeMark } from './map_marks.js';
/** @import { Flow } from '../../lib/map/flows.js' */
/** @import { ClusterStrokes, Input } from '../../lib/map/scene.js' */
/** @import { Look } from './map_marks.js' */

const mostRows = 6;

/** @param {{ title: string, flows: Flow[], nameOf: (end: string) => string | undefined, inBits: boolean }} props */
export function FlowList({ title, flows, nameOf, inBits }) {
  const { few, toggle } = useFew(flows, mostRows);
  return few.length > 0 && html`
    <div class="map-flows"><h3>${title}</h3>
      <ul>${few.map(({ from, to, bps }) => html`
        <li style=${{ '--done': `${100 * bps / flows[0].bps}%` }}>
          <span>${from === to ? 'within' : html`<bdi>${nameOf(from)}</bdi> →`} <bdi>${nameOf(to)}</bdi></span>
          <span class="num">${rate(bps, inBits)}</span></li>`)}</ul>${toggle}</div>`;
}

/** The flows of the open site, the sums of all sites, or else all flows. @param {{ input: Input }} props */
export function Flows({ input: { layout, nodes, flows, inBits } }) {
  /** @param {string} id */
  const siteOf = (id) => placeOf(layout, id).site;
  const { isSummed, openSite } = layout;
  return isSummed
    ? html`<${FlowList} title="Flows by site" flows=${sumBy(flows, siteOf)} nameOf=${siteName} inBits=${inBits} />`
    : html`<${FlowList} title=${openSite == null ? 'Largest flows' : `Largest flows of ${siteName(openSite)}`} inBits=${inBits}
      flows=${flows.filter((it) => [siteOf(it.from), siteOf(it.to), null].includes(openSite))}
      nameOf=${(/** @type {string} */ id) => nodes.get(id)?.name} />`;
}

/** Says so if the map has only `drawn` of the links of this kind. @type {(input: Input, kind: string, drawn: number) => string} */
function linkText({ layout, links }, kind, drawn) {
  if (kind === 'direct') return layout.isLarge ? 'main links' : layout.hasCards && !layout.isColumn ? 'link, with its round-trip time' : 'link';
  const same = links.filter((it) => it.kind === kind);
  const word = kind === 'lost' ? 'failed' : [...new Set(same.map((it) => it.flaw ?? kind))].sort().join(' or ');
  return drawn < same.length ? `only ${kind === 'poor' ? 'the worst ' : ''}${drawn} of ${same.length} ${word} links` : `${word} link`;
}

/** @type {(sign: unknown, text: string) => unknown} */
const entry = (sign, text) => html`<li><svg aria-hidden="true">${sign}</svg>${text}</li>`;

/** @type {(look: Partial<Look>, isBar: boolean) => unknown} */
const nodeSign = (look, isBar) =>
  nodeMark({ kind: 'online', role: null, tone: '', done: 0, ...look }, { x: 13, y: 9, angle: 0, radius: 9, barWidth: isBar ? 7 : 0 });

/** @type {(kind: string, width: number) => unknown} */
const arrowSign = (kind, width) => html`
  <g class=${`map-flow ${kind}`}><path d="M0 9H17" stroke-width=${width} /><path class="map-head" d="M26 9 15 3V15Z" /></g>`;

/**
 * Explains only what the map shows now. `quantity` names the image or configuration, and is '' for the disks.
 * @param {{ input: Input, strokes: ClusterStrokes, quantity: string }} props
 */
export function Legend({ input, strokes: { lines, arrows, isThinned, isStar }, quantity }) {
  const { layout, nodes } = input;
  const all = layout.hasCards ? [] : [...nodes.values()]; // a card explains itself
  /** @type {(some: typeof all) => boolean} */
  const hasBars = (some) => some.some((it) => placeOf(layout, it.id).barWidth);
  const [members, consumers] = ['member', 'consumer'].map((role) => all.filter((it) => it.role === role));
  const isBar = hasBars(all);
  return html`
    <ul class="legend" aria-label="Legend">
      ${members.length > 0 && entry(nodeSign({ role: 'member' }, hasBars(members)), 'full member')}
      ${consumers.length > 0 && entry(nodeSign({}, hasBars(consumers)), 'consumer')}
      ${!quantity ? !layout.hasCards && entry(nodeSign({ done: 35 }, isBar), 'storage in use') : /** @type {const} */ (['arriving', 'waiting', 'complete', 'used']).map((kind) => {
        const same = all.filter((it) => it.kind === kind);
        return same.length > 0 && entry(nodeSign({ kind, done: kind === 'arriving' ? 60 : same[0].done }, isBar),
          `${same[0].word} on ${count(same.length, 'node')}`);
      })}
      ${arrows.some((it) => !it.isSum) && entry(arrowSign('', 3), isThinned ? 'data from a node’s main sources' : 'data; wider is faster')}
      ${arrows.some((it) => it.isSum) && entry(arrowSign('sum', 2), 'all data from site to site')}
      ${['direct', 'relayed', 'poor', 'lost'].map((kind) => lines.some((it) => it.kind === kind) &&
        entry(html`<path class=${`map-link ${kind}`} d="M1 9H26" />`, linkText(input, kind, lines.filter((it) => it.kind === kind).length)))}
      ${quantity && html`<li>The ${layout.hasCards ? 'cards' : isBar ? 'bars' : 'rings'} show ${quantity}.</li>`}
      ${input.totals?.some((it) => nodes.has(it.id) && it.in + it.out) && html`<li>The totals are this node’s, since its start.</li>`}
      ${isStar && html`<li>Select another node to see its links.</li>`}
      ${layout.isSummed && html`<li>Select a site or a node for its details.</li>`}
    </ul>`;
}
