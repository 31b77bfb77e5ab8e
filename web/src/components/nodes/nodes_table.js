// The table of nodes.
import { signal } from '@preact/signals';
import { useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { ago, byName, compare, exact, milliseconds, numberText, size, visible } from '../../lib/format.js';
import { fullness } from '../../lib/graph.js';
import { advice } from '../../lib/health.js';
import { statusTones } from '../../lib/node_status.js';
import { now } from '../../state/node.js';
import { pendingRemovals, states } from '../../state/node_rows.js';
import { route } from '../../state/page.js';
import { isCut } from '../../state/peers.js';
import { nodesHref, selectNode, shown, subject, titleOf } from '../../state/subject.js';
import { matches, needle, search } from '../../state/topology.js';
import { Badge, Bar, Button, copy, Menu, SortHead, withText } from '../controls.js';
import { leftToCopy, memberActions } from './nodes_drain.js';
import { Empty } from '../page.js';
import { peerActions } from '../peer.js';
/** @import { SortValue } from '../../lib/format.js' */
/** @import { NodeRow } from '../../state/node_rows.js' */

/** @typedef {{ row: NodeRow }} RowProps */

const step = 30; // rows shown initially
const stateFilter = signal(''); // '': all states
const sorting = signal({ key: 'State', isDown: false });

/** @param {RowProps} props */
const LastSeen = ({ row }) => html`<span class="muted" title=${row.lastSeen}>${row.lastSeen
  ? `last seen ${ago(row.lastSeen, now.value).replace(/(min|h|d) \d+ \w+/, '$1')}` : 'never seen'}</span>`;

/** @param {RowProps} props */
export function NodeState({ row }) {
  const [word, tone] = states[row.state] ?? [row.state, ''];
  return html`<span class="node-state"><${Badge} tone=${tone}>${word}</${Badge}>
    ${row.state === 'offline' && row.isMember && html`<${LastSeen} row=${row} />`}
    ${row.state === 'draining' && row.drain && html`<span class="muted">${leftToCopy(row.drain)} left</span>`}
    ${pendingRemovals.value[row.id] && html`<${Badge} tone="warn">Removal pending</${Badge}>`}</span>`;
}

/** @param {RowProps} props */
export function Disk({ row: { free, drawn, marks } }) {
  if (marks.includes('disk stalled')) return 'Not responding';
  const [full, isFull] = [fullness(drawn), marks.includes('storage full')];
  return free == null ? '–' : html`
    <span class="node-disk" title=${`${exact(free)} free`}>
      <span class="num">${isFull && 'Full: '}${size(free)} free</span>
      ${full != null && html`<${Bar} percent=${full} label="Storage in use" tone=${isFull ? 'bad' : ''} />`}</span>`;
}

/** @param {RowProps} props */
export const Labels = ({ row }) => (row.labels.length
  ? html`<span class="node-labels">${row.labels.map((it) => html`<span class="tag">${it}</span>`)}</span>` : '–');

/** @param {RowProps} props */
export const Version = ({ row }) => `${row.version || '–'}${row.marks.includes('old version') ? ' (old)' : ''}`;

/** @param {NodeRow} row */
const statusOf = (row) => shown.value.statusOf?.(row.id, row.state === 'offline');

/** The state of the image version or configuration that the map shows. @param {RowProps} props */
export function SubjectState({ row }) {
  const it = statusOf(row);
  return it && html`<span class="node-state"><${Badge} tone=${statusTones[it.kind]}>${it.text}</${Badge}>
    ${statusTones[it.kind] !== 'good' && html`<span class="muted wrap">${it.reason}</span>`}</span>`;
}

/** @type {(row: NodeRow) => number | null} */
const rttOf = ({ peer }) => (peer?.state === 'connected' ? peer.rtt_ms : null);

/**
 * The title, class, sort key and content of each column after the name. The class sets the width
 * below which the column is left to the details.
 * @typedef {[string, string, (row: NodeRow) => SortValue, ((row: NodeRow) => unknown)?]} Column
 */

/** @type {Column[]} */
const plainColumns = [
  ['State', '', (row) => Object.keys(states).indexOf(row.state), (row) => html`<${NodeState} row=${row} />`],
  ['Address', 'from-m node-address', (row) => row.address || null],
  ['Version', 'from-l', (row) => row.version || null, (row) => Version({ row })],
  ['Role', 'from-s', (row) => row.role || null],
  ['Labels', 'from-l', (row) => row.labels.join() || null, (row) => html`<${Labels} row=${row} />`],
  ['Disk', 'from-s', (row) => row.free, (row) => html`<${Disk} row=${row} />`],
  ['RTT', 'from-xl num', rttOf, (row) => milliseconds(rttOf(row))],
];

/** The subject of the map takes the place of the address. @type {() => Column[]} */
const columnsNow = () => plainColumns.map((column, i) => (i === 1 && shown.value.statusOf
  ? [visible(titleOf(subject.value)), 'node-subject', (row) => Object.keys(statusTones).indexOf(statusOf(row)?.kind ?? '') +
    (statusOf(row)?.done ?? 0) / 101, (row) => html`<${SubjectState} row=${row} />`] : column));

/** @param {RowProps & { isChosen: boolean }} props */
function Row({ row, isChosen }) {
  const { id, name, peer, isMember } = row;
  const remedy = peer && !isMember && advice(peer);
  return html`
    <tr class=${isChosen ? 'selected' : ''} data-id=${id} data-state=${row.state}>
      <th scope="row"><span class="node-state">
        <a href=${nodesHref(id)} aria-current=${isChosen ? 'true' : undefined}>${name}</a>
        ${row.isOwn && html`<span class="muted own-mark">This node</span>`}</span></th>
      ${columnsNow().map(([, className, value, cell]) => html`
        <td class=${className}>${cell ? cell(row) : value(row) ?? '–'}</td>`)}
      <td class="actions"><${Menu} label=${`More for ${name}`} items=${[
        { label: 'Details and tests', run: () => selectNode(row) },
        { label: 'Copy id', run: () => copy(id, 'Node id') },
        ...isMember ? memberActions(row) : peer ? peerActions(peer) : []]} /></td>
    </tr>
    ${remedy && html`<tr class="trouble"><td colspan="9" class="muted">${remedy}</td></tr>`}`;
}

/** @param {{ rows: NodeRow[] }} props */
export const StateFilter = ({ rows }) => html`
  <select id="peer-state" class="narrow" aria-label="State" value=${stateFilter.value}
    onChange=${withText((text) => { stateFilter.value = text; })}>
    <option value="">All states</option>
    ${Object.entries(states).map(([state, [word]]) => {
      const n = rows.filter((row) => row.state === state).length;
      return (n > 0 || state === stateFilter.value) && html`<option key=${state} value=${state}>${word} (${n})</option>`;
    })}
  </select>`;

/** @param {{ rows: NodeRow[] }} props */
export function MachinesTable({ rows }) {
  const [most, setMost] = useState(step);
  const { key, isDown } = sorting.value;
  const columns = columnsNow();
  const value = columns.find(([title]) => title === key)?.[2];
  const list = rows
    .filter((row) => (!stateFilter.value || row.state === stateFilter.value) && matches(row, needle.value))
    .sort((a, b) => (value ? compare(value(a), value(b), isDown) || byName(a.name, b.name)
      : byName(a.name, b.name) * (isDown ? -1 : 1)));
  const head = {
    sorting: sorting.value,
    /** @param {string} name */
    onSort(name) { sorting.value = { key: name, isDown: name === key && !isDown }; },
  };
  const showAll = () => { stateFilter.value = search.value = ''; };
  if (!list.length) return html`<${Empty} title="No nodes match."
    actions=${html`<${Button} kind="small" onClick=${showAll}>Show all</${Button}>`} />`;
  return html`
    <table class="table peers" aria-label="Nodes">
      <thead><tr>
        <${SortHead} name="Node" label="Node" ...${head} />
        ${columns.map(([title, className]) => html`
          <${SortHead} name=${title} label=${title} className=${className} ...${head} />`)}
        <th scope="col"><span class="offscreen">Actions</span></th>
      </tr></thead>
      <tbody>${list.slice(0, most).map((row) => html`<${Row} key=${row.id} row=${row} isChosen=${row.id === route.value.id} />`)}</tbody>
    </table>
    ${list.length > most && html`
      <div class="pager"><${Button} kind="small" onClick=${() => setMost(most + 10 * step)}>
        Show more (${list.length - most} left)</${Button}></div>`}
    ${isCut.value && html`<p class="muted">Showing the first ${numberText(list.length)} nodes by id.</p>`}`;
}
