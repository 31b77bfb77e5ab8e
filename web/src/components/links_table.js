// Tables of links: those between sites and all links, as the accessible form of the topology, and
// the links of one node.
import { useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { compare, milliseconds, rateOr, share, visible } from '../lib/format.js';
import { linkLook, nodeName, otherEnd, seenFrom } from '../lib/graph.js';
import { siteLinks } from '../lib/site_links.js';
import { units } from '../state/page.js';
import { links, matches, needle, picture, topologyProblem } from '../state/topology.js';
import { SortHead } from './controls.js';
import { useFew } from './lists.js';
import { Table } from './page.js';

/** @import { SiteLink } from '../lib/site_links.js' */
/** @import { GraphLink, GraphNode, Look } from '../lib/graph.js' */
/** @import { SortValue } from '../lib/format.js' */

/** @typedef {(node: GraphNode) => void} OnSelect */

// Nodes and links are objects that change in place. Their components receive `at`, the
// revision of the topology, so that they render again after each update.

/** @param {{ look: Look }} props */
const LinkWord = ({ look }) => html`
  <span class="link-word"><span class=${`swatch ${look}`}></span>${look}</span>`;

/** @param {{ link: GraphLink, node: GraphNode, onSelect: OnSelect }} props */
function NodeLinkRow({ link, node, onSelect }) {
  const other = otherEnd(link, node);
  const { rx, tx } = seenFrom(link, node);
  const inBits = units.value === 'bits';
  const look = linkLook(link);
  return html`
    <tr>
      <th scope="row"><button type="button" class="link-button"
        onClick=${() => onSelect(other)}>${nodeName(other)}</button></th>
      <td><span class=${`swatch ${look}`}></span><span class="offscreen">${look}</span></td>
      <td class="num">${look === 'lost' ? 'lost' : milliseconds(link.data.rtt_ms)}</td>
      <td class="num">${share(link.data.loss)}</td>
      <td class="num">${rateOr(rx, inBits)}</td>
      <td class="num">${rateOr(tx, inBits)}</td>
    </tr>`;
}

/** @param {{ node: GraphNode, at: number, onSelect: OnSelect }} props */
export const NodeLinks = ({ node, at, onSelect }) => html`
  <div class="table-box" tabindex="0" role="region" aria-label="Links of this node">
    <table class="table dense">
      <thead><tr>
        <th scope="col">To</th>
        <th scope="col"><span class="offscreen">Quality</span></th>
        <th scope="col" class="num">RTT</th><th scope="col" class="num">Loss</th>
        <th scope="col" class="num">In</th><th scope="col" class="num">Out</th>
      </tr></thead>
      <tbody>${node.links.map((link) => html`
        <${NodeLinkRow} key=${link.key} link=${link} node=${node}
          at=${at} onSelect=${onSelect} />`)}</tbody>
    </table>
  </div>`;

export function SiteLinks() {
  const { few, toggle } = useFew(siteLinks(links.value), 10);
  /** @param {SiteLink} it */
  const endsOf = (it) => it.sites;
  /** @type {import('./lists.js').Columns<SiteLink>} */
  const columns = [
    { title: 'Sites', className: 'wrap', cell: endsOf },
    { title: 'Link', cell: (it) => it.word },
    { title: 'Links', className: 'num', cell: (it) => it.links },
    { title: 'RTT', className: 'num', cell: (it) => milliseconds(it.rtt_ms) },
    { title: 'Loss', className: 'num', cell: (it) => share(it.loss) },
    { title: 'Rate', className: 'num', cell: (it) => rateOr(it.bps, units.value === 'bits') },
  ];
  return few.length > 0 && html`<${Table} label="Links between sites" rows=${few} keyOf=${endsOf} columns=${columns} />${toggle}`;
}

// ---- all links ---------------------------------------------------------------

const step = 50; // rows shown initially, and added by "Show more"

/** @type {Record<string, (link: GraphLink) => SortValue>} by column */
const linkKeys = {
  name: (l) => nodeName(l.source),
  to: (l) => nodeName(l.target),
  rtt: (l) => l.data.rtt_ms,
  loss: (l) => l.data.loss,
  rx: (l) => l.data.rx_bps,
  tx: (l) => l.data.tx_bps,
};

/**
 * Sorted by `value`, with `id` as the tie-breaker.
 * @template Item
 * @param {Item[]} list
 * @param {(it: Item) => SortValue} value
 * @param {boolean} isDown
 * @param {(it: Item) => string} id
 */
const sorted = (list, value, isDown, id) => list
  .map((it) => ({ it, v: value(it), id: id(it) }))
  .sort((a, b) => compare(a.v, b.v, isDown) || (a.id < b.id ? -1 : 1))
  .map(({ it }) => it);

/**
 * @typedef {{ sorting: { key: string, isDown: boolean },
 *   onSort: (key: string) => void }} HeadProps
 */

/** @param {{ link: GraphLink, onSelect: OnSelect }} props */
function LinkRow({ link, onSelect }) {
  const d = link.data;
  const inBits = units.value === 'bits';
  /** @param {GraphNode} node */
  const end = (node) => html`
    <button type="button" class="link-button"
      onClick=${() => onSelect(node)}>${nodeName(node)}</button>`;
  return html`
    <tr>
      <th scope="row">${end(link.source)}</th>
      <td>${end(link.target)}</td>
      <td><${LinkWord} look=${linkLook(link)} /></td>
      <td class="num">${milliseconds(d.rtt_ms)}</td>
      <td class="num">${share(d.loss)}</td>
      <td class="num extra">${rateOr(d.rx_bps, inBits)}</td>
      <td class="num extra">${rateOr(d.tx_bps, inBits)}</td>
      <td class="extra">${visible(d.path) || '–'}</td>
    </tr>`;
}

/** @param {HeadProps} props */
const LinkHead = (props) => html`
  <tr>
    <${SortHead} name="name" label="From" ...${props} />
    <${SortHead} name="to" label="To" ...${props} />
    <th scope="col">Link</th>
    <${SortHead} name="rtt" label="RTT" className="num" ...${props} />
    <${SortHead} name="loss" label="Loss" className="num" ...${props} />
    <${SortHead} name="rx" label="In" className="num extra" ...${props} />
    <${SortHead} name="tx" label="Out" className="num extra" ...${props} />
    <th scope="col" class="extra">Path</th>
  </tr>`;

const byName = { key: 'name', isDown: false };
const numbers = ['rx', 'tx'];

/** @param {{ onSelect: OnSelect }} props */
export function LinksTable({ onSelect }) {
  const [sorting, setSorting] = useState(byName);
  const [most, setMost] = useState(step);
  const text = needle.value;
  const at = picture.value;

  /** @param {string} key */
  const onSort = (key) => setSorting(sorting.key === key
    ? { key, isDown: !sorting.isDown } : { key, isDown: numbers.includes(key) });
  const rows = sorted(
    links.value.filter((l) => matches(l.source.data, text) || matches(l.target.data, text)),
    linkKeys[sorting.key], sorting.isDown, (l) => l.key);

  return html`
    <table class="table links-table">
      <caption class="offscreen">Links between nodes</caption>
      <thead><${LinkHead} sorting=${sorting} onSort=${onSort} /></thead>
      <tbody>${rows.slice(0, most).map((it) => html`
        <${LinkRow} key=${it.key} link=${it} at=${at} onSelect=${onSelect} />`)}</tbody>
    </table>
    ${!rows.length && html`<p class="muted">${!at ? !topologyProblem.value && 'Loading…' : text ? 'No matches.'
      : 'No nodes are connected yet.'}</p>`}
    ${rows.length > most && html`
      <div class="pager"><button type="button" class="button small"
        onClick=${() => setMost(most + 6 * step)}>
        Show more (${rows.length - most} left)</button></div>`}`;
}
