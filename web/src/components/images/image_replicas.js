// The replicas of one version: a grid of nodes that fill up, the missing ones, and the saved bytes.
import { html } from 'htm/preact';
import { count, size, visible } from '../../lib/format.js';
import { cellsOf, nodeName, refOf, someOf } from '../../lib/images.js';
import { isConsumer } from '../../state/login.js';
import { hrefOf } from '../../state/page.js';
import { Badge, Button, Fact } from '../controls.js';
import { changePlacement, pairsOf } from './image_actions.js';
import { Card, Table } from '../page.js';

/** @typedef {ReturnType<typeof cellsOf>} Cells */

/** Above this number of nodes, the cells are smaller, and nodes without a replica are omitted. */
const fewNodes = 24;

/** @param {Pick<Rest.Placement, 'replicas' | 'where' | 'spread'> & { wanted?: number }} of */
function policyText({ replicas, wanted, where, spread }) {
  const labels = pairsOf(where).join(', ');
  return `${replicas === 'all' ? 'a replica on all nodes'
    : replicas === 'auto' ? `by usage, at least ${count(wanted ?? 1, 'replica')}` : count(Number(replicas), 'replica')}${
    labels && ` with ${labels}`}${spread ? `, spread by ${visible(spread)}` : ''}.`;
}

/** @param {{ cells: Cells }} props */
function Savings({ cells }) {
  const [wire, copied, zeros, compression] =
    /** @type {const} */ (['bytes_wire', 'bytes_copied', 'saved_zeros', 'saved_compression'])
      .map((field) => cells.reduce((sum, it) => sum + (it.progress?.[field] ?? 0), 0));
  const saved = copied + zeros + compression;
  return wire > 0 && html`
    <dl class="image-savings num">
      <${Fact} name="Transferred">${size(wire)}<//>
      <${Fact} name="Saved"><strong>${size(saved)} (${Math.floor(100 * saved / (saved + wire))}%)</strong><//>
      <${Fact} name="by reuse of other versions">${size(copied)}<//>
      <${Fact} name="by holes">${size(zeros)}<//>
      <${Fact} name="by compression">${size(compression)}<//>
    </dl>`;
}

/** @param {{ of: Rest.Placement, cells: Cells }} props */
function Missing({ of, cells }) {
  const stuck = cells.filter((it) => it.tone === 'bad' || it.words === 'paused');
  const isComing = of.satisfiable && cells.some((it) => it.tone === 'busy');
  return (stuck.length > 0 || (of.warning && !isComing)) && html`
    <div class="problem" role="status">
      <strong>${of.warning ? visible(of.warning) : 'Replicas are missing'}.</strong>
      <ul>${[...new Set(stuck.map((it) => it.reason))].map((reason) => {
        const names = stuck.filter((it) => it.reason === reason).map((it) => it.name);
        return html`<li>${someOf(names, 6)}: ${reason}.</li>`;
      })}</ul>
    </div>`;
}

/** @param {{ im: Rest.Image, of: Rest.Placement }} props */
export function Replicas({ im, of }) {
  const cells = cellsOf(of, im.size);
  const chosen = cells.filter((it) => it.tone);
  const shown = cells.length > fewNodes ? chosen : cells;
  const [complete, fetching] = ['good', 'busy'].map((tone) => cells.filter((it) => it.tone === tone).length);
  // A policy does not count a replica on a node without its labels, and "all" omits draining nodes.
  const uncounted = Math.max(0, complete - of.online);
  const consumers = of.left_out.filter((it) => it.reason === 'consumer').map(nodeName);
  const nameLength = Math.min(24, Math.max(8, ...shown.map((it) => it.name.length)));
  return html`
    <${Card} title=${`Replicas of ${refOf(im)}`} className="image-wide" actions=${html`
      <${Button} scope="images:write" onClick=${() => changePlacement(im, of)}>Change placement<//>`}>
      <p><strong>${count(complete - uncounted, 'replica')} present${uncounted > 0 && `, plus ${uncounted} surplus`}${
        fetching > 0 && `, ${fetching} being fetched`}.</strong>
        ${' '}<span class="muted">${of.replicas == null ? (of.wanted > 1 ? 'No policy is set, so the cluster keeps two replicas.'
          : 'No policy is set, so a lost replica is not replaced.')
          : `Wanted: ${policyText(of)}`}${of.replicas != null && consumers.length > 0 &&
          ` Only a rollout reaches consumers, so the policy leaves out ${someOf(consumers)}.`}</span></p>
      ${shown.some((it) => !it.tone) && html`<p class="muted">A copy from a rollout or in a cache does not count as a replica.</p>`}
      ${of.later && html`<p>Later versions get ${policyText(of.later)}${' '}
        <${Button} kind="small" scope="images:write" aria-label="Change the policy for later versions"
          onClick=${() => changePlacement(im, of, true)}>Change<//></p>`}
      ${im.replicas?.unreadable && (isConsumer.value
        ? html`<p class="note warn">No replica is online. This version is readable if this consumer or a neighbour has a copy.</p>`
        : html`<p class="problem">No replica is online. This version is unreadable, unless a node has a cached or rolled-out copy.</p>`)}
      <${Missing} of=${of} cells=${cells} />
      <ul class=${`image-grid ${shown.length > fewNodes ? 'dense' : ''}`} aria-label="Replica on each node"
        style=${{ '--name': `${nameLength + 2}ch` }}>
        ${shown.map(({ node, name, tone, words, reason, done }) => html`
          <li key=${node} class=${tone} style=${{ '--done': `${done}%` }} title=${`${name}: ${reason}`}>
            <b>${name}</b> <span>${words}</span></li>`)}
      </ul>
      <${Savings} cells=${cells} />
      <details class="image-details"><summary>Reasons for each node</summary>
        <${Table} label="Reasons for each node" rows=${cells} keyOf=${(/** @type {Cells[0]} */ it) => it.node} columns=${[
          { title: 'Node', cell: (/** @type {Cells[0]} */ it) => html`<a href=${hrefOf('nodes', it.node)}>${it.name}</a>` },
          { title: 'Replica', cell: (/** @type {Cells[0]} */ it) => html`<${Badge} tone=${it.tone}>${it.words}<//>` },
          { title: 'Reason', cell: (/** @type {Cells[0]} */ it) => it.reason },
        ]} /></details>
    <//>`;
}
