// Transfers to this node: the list, the sources of each, and actions.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import {
  ago, count, duration, exact, percent, rate, shortHash, size, visible,
} from '../lib/format.js';
import { limitRate, speedHint, speedText, speedValue } from '../lib/limits.js';
import { shareOrJoin, withUnits } from '../lib/problems.js';
import { holdOf, titleOf } from '../lib/names.js';
import { doneOf, filesText, percentDone, totalOf } from '../lib/progress.js';
import { reasonOf } from '../lib/failures.js';
import { call, callAll, find } from '../api/client.js';
import { routes } from '../api/routes.js';
import { curl } from '../state/curl.js';
import { changeEach } from '../state/lists.js';
import { whyNot } from '../state/login.js';
import { now } from '../state/node.js';
import { complain, curlButtons, go, hrefOf, say, units } from '../state/page.js';
import { nameOf, watchPeers, withNames } from '../state/peers.js';
import {
  idsOf, inState, isOver, loadTransfers, patchTransfer, transferChanged, transfers,
  transfersProblem,
} from '../state/transfers.js';
import { Bottleneck } from './bottleneck.js';
import {
  ask, Bar, Button, copy, Icon, Menu, ProblemBox, SpeedField, withText,
} from './controls.js';
import { Empty } from './page.js';

/** @import { MenuItem } from './controls.js' */

/** @typedef {{ t: Rest.Transfer }} TransferProps */

// ---- actions ----------------------------------------------------------------

const scope = 'blobs:write';

/** @type {Rest.Priority[]} */
const priorities = ['low', 'normal', 'high', 'critical'];

/** @type {(t: Rest.Transfer, patch: Rest.TransferPatch, doing: string) => Promise<boolean>} */
async function changeTransfer(t, patch, doing) {
  try {
    for (const id of idsOf(t)) await patchTransfer(id, patch);
    return true;
  } catch (problem) {
    complain(problem, doing);
    return false;
  }
}

/** @param {Rest.Transfer} t */
async function cancel(t) {
  try {
    for (const id of idsOf(t)) await call('DELETE', routes.transfer(id));
  } catch (problem) {
    complain(problem, 'Cancelling');
  }
}

const mostPeers = 32; // of a request

/**
 * Fetches what failed or was cancelled anew. Parts that are here stay.
 * @param {Rest.Transfer} t
 */
async function again(t) {
  const { hash, format, tag, keep, priority, max_bps, base } = t;
  const peers = t.sources.slice(0, mostPeers).map((s) => s.peer);
  // Of the tags of holds, a client may set only a pin. The node sets the others when the content arrives.
  const isReserved = holdOf(tag) && !tag?.startsWith('pinned:');
  // The name of the node's own transfer only labels it, and would keep the content as a blob.
  const name = t.request_id && !isReserved && !t.name?.includes('/') && t.name;
  const wishes = Object.entries({ tag: !isReserved && tag, name, keep, base }).filter(([, value]) => value);
  try {
    transferChanged(await call('POST', routes.transfers(),
      { hash, format, priority, max_bps, peers, ...Object.fromEntries(wishes) }));
    go('transfers');
  } catch (problem) {
    complain(problem, 'Retrying');
  }
}

/**
 * An import cannot be repeated here, because its listed URL lacks credentials and query.
 * @type {(t: Rest.Transfer) => boolean}
 */
const isLost = (t) => isOver(t) && t.state !== 'completed' && !t.import;

/** An import has no hash until its download ends. @type {(t: Rest.Transfer) => boolean} */
const hasHash = (t) => !t.import || /[^0]/.test(t.hash);

/** @type {(t: Rest.Transfer, state: 'running' | 'paused', doing: string) => Promise<boolean>} */
const setState = (t, state, doing) => changeTransfer(t, { state }, doing);

/** @type {(t: Rest.Transfer, position: number) => Promise<boolean>} */
const moveTo = (t, position) => changeTransfer(t, { position }, 'Changing the order');

/** @param {Rest.Transfer} t */
const limitSpeed = (t) => ask({
  title: 'Limit this transfer',
  confirm: 'Set limit',
  body: html`
    <p>Set the maximum speed of <strong>${titleOf(t)}</strong>. The limits of
      the node still apply. ${speedHint}</p>
    <${SpeedField} id="cap" name="cap" label="Speed limit"
      value=${speedText(t.max_bps, units.value === 'bits')} />`,
  async run(form, _, guard) {
    const cap = speedValue(form.cap);
    await guard({
      what: 'The limit', shown: t, read: routes.transfer(t.id), describe: (it) => (it.max_bps ? limitRate(it.max_bps) : 'No limit'),
      async write(condition) {
        for (const id of idsOf(t)) await patchTransfer(id, { max_bps: cap }, id === t.id ? condition : {});
      },
    });
    say(cap ? `${titleOf(t)}: at most ${cap}` : `${titleOf(t)}: limit removed`);
  },
});

/** @param {TransferProps} props */
function PauseButton({ t }) {
  const isPaused = t.state === 'paused';
  return html`
    <${Button} kind="small" scope=${scope}
      aria-label=${`${isPaused ? 'Resume' : 'Pause'} the transfer of ${titleOf(t)}`}
      onClick=${() => (isPaused ? setState(t, 'running', 'Resuming')
        : setState(t, 'paused', 'Pausing'))}>${isPaused ? 'Resume' : 'Pause'}<//>`;
}

/**
 * @param {{ value: Rest.Priority, label?: string, id?: string, className?: string, disabled?: boolean,
 *   onChange: (priority: Rest.Priority) => void }} props
 */
export const PrioritySelect = ({ value, label, id, onChange, disabled, className = 'narrow' }) => html`
  <select id=${id} class=${className} aria-label=${label} value=${value} disabled=${disabled}
    onChange=${withText((text) => onChange(/** @type {Rest.Priority} */ (text)))}>
    ${priorities.map((p) => html`
      <option key=${p} value=${p} selected=${p === value}>${p}</option>`)}
  </select>`;

/** @param {TransferProps} props */
function Priority({ t }) {
  /** @param {Rest.Priority} priority */
  const change = (priority) => changeTransfer(t, { priority }, 'Changing the priority');
  return html`
    <${PrioritySelect} value=${t.priority} onChange=${change} disabled=${Boolean(whyNot(scope))}
      label=${`Priority of ${titleOf(t)}`} />`;
}

/** @type {(t: Rest.Transfer) => MenuItem[]} */
function queueActions(t) {
  const { position } = t;
  if (t.state !== 'queued' || !position) return [];
  const down = { label: 'Move down', run: () => moveTo(t, position + 1) };
  return position === 1 ? [down] : [
    { label: 'Move to the front', run: () => moveTo(t, 1) },
    { label: 'Move up', run: () => moveTo(t, position - 1) },
    down,
  ];
}

/** @type {(t: Rest.Transfer) => MenuItem[]} */
const retry = (t) => (t.next_attempt
  ? [{ label: 'Try again now', run: () => setState(t, 'running', 'Retrying') }]
  : []);

/** @type {(item: MenuItem) => MenuItem} */
const restrict = (item) => ({ ...item, scope });

/** @type {(t: Rest.Transfer) => MenuItem[]} */
const transferActions = (t) => [
  ...(isOver(t) ? [] : [
    t.state === 'paused' ? { label: 'Resume', run: () => setState(t, 'running', 'Resuming') }
      : { label: 'Pause', run: () => setState(t, 'paused', 'Pausing') },
    ...retry(t),
    { label: 'Limit the speed…', run: () => limitSpeed(t) }, ...queueActions(t),
  ].map(restrict)),
  ...(isLost(t) ? [restrict({ label: 'Try again', run: () => again(t) })] : []),
  ...(t.state === 'completed' ? [{ label: 'Open', run: () => go('files', t.hash) }] : []),
  ...(hasHash(t) ? [{ label: 'Copy hash', run: () => copy(t.hash, 'Hash') }] : []),
  ...(curlButtons.value === 'hidden' ? [] : [{
    label: 'Copy curl: watch',
    run: () => copy(curl('GET', `${routes.transfer(t.id)}/events`, { isStream: true }), 'Curl command'),
  }]),
  ...(isOver(t) ? [] : [restrict({ label: 'Cancel', danger: true, run: () => cancel(t) })]),
];

/** Newest first. The page itself has only a part of a long queue. @type {(state: Rest.TransferState) => Promise<Rest.Transfer[]>} */
const listAll = (state) => callAll((page) => routes.transfers({ ...page, state }));

/** @type {(list: Rest.Transfer[], state: 'paused' | 'running', were: string) => Promise<void>} */
const setEach = (list, state, were) =>
  changeEach(list, were, ({ id }) => find(patchTransfer(id, { state }), 'transfer_ended', 'transfer_not_found'));

/** The queue comes first, because each paused download would otherwise start the next one. */
async function pauseAll() {
  await setEach(await listAll('queued'), 'paused', 'paused');
  await setEach(await listAll('running'), 'paused', 'paused');
}

/** The first ones take the free places, so the oldest of the highest priority come first. */
async function resumeAll() {
  const list = (await listAll('paused')).reverse();
  await setEach(list.sort((a, b) => priorities.indexOf(b.priority) - priorities.indexOf(a.priority)), 'running', 'resumed');
}

/** Pauses all, or lets them go on when none runs. */
export function PauseAll() {
  const active = inState(['running', 'queued']);
  const isPause = active.length > 0;
  const list = isPause ? active : inState(['paused']);
  return list.length > 0 && html`
    <${Button} kind="small" scope=${scope} doing=${isPause ? 'Pausing' : 'Resuming'} onClick=${isPause ? pauseAll : resumeAll}>
      ${isPause ? 'Pause all' : 'Resume all'}<//>`;
}

// ---- sources ----------------------------------------------------------------

const sourceWords = {
  idle: 'Idle', connecting: 'Connecting', active: 'Sending',
  done: 'Done', failed: 'Dropped',
};
/** @type {Record<string, string>} */
const sourceTones = { active: 'busy', done: 'good', failed: 'bad' };

/** @param {{ source: Rest.Source, all: number }} props `all`: bytes from all sources */
function Source({ source: s, all }) {
  const name = visible(nameOf(s.peer)) || shortHash(s.peer);
  const part = all > 0 ? percent(s.bytes, all) : 0;
  const isMoving = s.state === 'active' && s.rate_bps > 0;
  return html`
    <li class="transfer-source" data-peer=${s.peer}>
      <a class="source-name" href=${hrefOf('nodes', s.peer)} title=${s.peer}>${name}</a>
      <span class=${`state ${sourceTones[s.state] ?? ''}`}>${sourceWords[s.state] ?? s.state}</span>
      <span class="num source-bytes" title=${exact(s.bytes)}>${size(s.bytes)}</span>
      <span class="source-share"><${Bar} percent=${part}
        label=${`Share of ${name}`} /><span class="num">${part}%</span></span>
      <span class="num source-rate">${isMoving ? rate(s.rate_bps, units.value === 'bits') : ''}</span>
      ${s.error && html`<span class="source-error">${withNames(withUnits(s.error.detail))}</span>`}
    </li>`;
}

/** @param {{ sources: Rest.Source[] }} props */
const Sources = ({ sources }) => {
  const all = sources.reduce((sum, s) => sum + s.bytes, 0);
  return sources.length > 0 && html`
    <ul class="sources" aria-label="Sources">${sources.map((s) => html`
      <${Source} key=${s.peer} source=${s} all=${all} />`)}</ul>`;
};

// ---- what a row says --------------------------------------------------------

const transferWords = {
  queued: 'Waiting',
  running: 'Fetching',
  paused: 'Paused',
  completed: 'Done',
  failed: 'Failed',
  cancelled: 'Cancelled',
};
/** @type {Partial<Record<Rest.TransferState, string>>} */
const transferTones = { completed: 'good', failed: 'bad', running: 'busy', paused: 'warn' };

/** @type {(t: Rest.Transfer) => number} */
const secondsTaken = (t) => (t.started && t.ended
  ? (Date.parse(t.ended) - Date.parse(t.started)) / 1000 : 0);

/** Of one that has come: the mean. @type {(t: Rest.Transfer) => string} */
function speedOf(t) {
  const mean = t.state === 'completed' && secondsTaken(t) > 0
    ? t.bytes_wire / secondsTaken(t) : 0;
  const bps = t.state === 'running' ? t.rate_bps : mean;
  return bps > 0 ? rate(bps, units.value === 'bits') : '';
}

/** @type {(t: Rest.Transfer) => string} */
function whenOf(t) {
  if (isOver(t)) return ago(t.ended, now.value);
  const left = t.state === 'running' ? t.remaining_s : null;
  return left == null ? t.import?.phase ?? '' : `${duration(left)} left`;
}

/**
 * "21.9 MiB transferred", "3.60 GiB saved by zeros", and so on.
 * @type {(t: Rest.Transfer) => string[]}
 */
const savingsOf = (t) => Object.entries({
  transferred: t.bytes_wire,
  'saved by zeros': t.saved_zeros,
  'saved by compression': t.saved_compression,
  'from the older version': t.bytes_copied,
}).filter(([, bytes]) => bytes > 0).map(([words, bytes]) => `${size(bytes)} ${words}`);

/**
 * "1.2 GiB of 2.8 GiB · 310 MiB/s · 5 s left"
 * @type {(t: Rest.Transfer) => string}
 */
const factsOf = (t) => [
  filesText(t),
  totalOf(t) == null || isOver(t) ? size(Math.max(t.bytes_done, t.folder_size ?? 0))
    : `${size(doneOf(t))} of ${size(totalOf(t) ?? 0)}`,
  speedOf(t), whenOf(t),
].filter(Boolean).join(' · ');

/**
 * What was asked for with it, and what became of it.
 * @type {(t: Rest.Transfer) => string}
 */
function terms(t) {
  const parts = savingsOf(t);
  if (t.state === 'completed' && !t.bytes_fetched && !t.bytes_copied) parts.push('already on this node');
  if (isOver(t)) return parts.join(' · ');
  if (t.requests > 0) parts.push(`${count(t.requests, 'request')} in flight`);
  if (t.max_bps) parts.push(`at most ${limitRate(t.max_bps, units.value === 'bits')}`);
  if (t.deadline) {
    const s = (Date.parse(t.deadline) - now.value) / 1000;
    parts.push(s > 0 ? `deadline in ${duration(s)}` : 'deadline passed');
  }
  if (t.next_attempt) {
    const s = (Date.parse(t.next_attempt) - now.value) / 1000;
    parts.push(`${count(t.attempts, 'attempt')}, retrying ${s >= 1 ? `in ${duration(s)}` : 'now'}`);
  }
  return parts.join(' · ');
}

/** @param {TransferProps} props */
const Progress = ({ t }) => {
  const done = percentDone(t);
  if (t.state !== 'running' && !(t.bytes_done > 0 && !isOver(t)))
    return html`<span class=${`state ${transferTones[t.state] ?? ''}`}>${transferWords[t.state]}${
      t.state === 'queued' && t.position != null && !t.bottleneck && ` · position ${t.position}`}</span>`;
  return html`
    <span class="progress-cell" title=${transferWords[t.state]}>
      <${Bar} percent=${done} label=${`Progress of ${titleOf(t)}`}
        tone=${t.state === 'running' ? '' : 'idle'} />
      <span class="num">${t.state !== 'running' ? transferWords[t.state]
        : done == null ? size(t.bytes_done) : `${done}%`}</span>
    </span>`;
};

/** @param {TransferProps} props */
const Cause = ({ t }) => html`
  <${Bottleneck} t=${t} onLimit=${() => limitSpeed(t)} onFirst=${() => moveTo(t, 1)} />`;

// ---- the table --------------------------------------------------------------

// The position in the queue that is dragged.
let dragged = /** @type {Rest.Transfer | null} */ (null);

/** Waiting transfers can be dragged to another place. @type {(t: Rest.Transfer) => object} */
const dragOf = (t) => (t.state !== 'queued' || !t.position || whyNot(scope) ? {} : {
  draggable: true,
  /** @param {DragEvent} event */
  onDragStart: (event) => {
    dragged = t;
    event.dataTransfer?.setData('text/plain', titleOf(t)); // Firefox drags nothing without it
  },
  onDragEnd: () => { dragged = null; },
  /** @param {DragEvent} event */
  onDragOver: (event) => { if (dragged && dragged !== t) event.preventDefault(); },
  /** @param {DragEvent} event */
  onDrop: (event) => {
    if (!dragged || dragged === t) return;
    event.preventDefault();
    event.stopPropagation();
    moveTo(dragged, t.position ?? 1);
    dragged = null;
  },
});

/** @param {TransferProps} props */
const TransferMore = ({ t }) => html`
  <tr class="transfer-more"><td colspan="6">
    ${!isOver(t) && html`<label class="priority-line">Priority <${Priority} t=${t} /></label>`}
    <p class="facts-line">${factsOf(t)}${terms(t) && ` · ${terms(t)}`}</p>
    <p class="facts-line"><code class="wrap">${hasHash(t) && t.hash} ${t.import?.url}</code></p>
    <${Sources} sources=${t.sources} /></td></tr>`;

/** @param {{ transfer: Rest.Transfer }} props */
function TransferRows({ transfer: t }) {
  const [isOpen, setOpen] = useState(false);
  const name = titleOf(t);
  return html`
    <tbody class="transfer" data-id=${t.id} data-state=${t.state} data-hash=${t.hash}
      ...${dragOf(t)}>
      <tr>
        <th scope="row"><button type="button" class="fold-button" aria-expanded=${String(isOpen)}
          title=${name} onClick=${() => setOpen(!isOpen)}>
          <${Icon} name=${isOpen ? 'down' : 'right'} /><span class="cut">${name}</span></button>
          ${!isOpen && filesText(t) && html`<span class="sub muted">${filesText(t)}</span>`}
          ${!isOpen && t.bytes_wire > 0 && t.bytes_wire < 0.9 * t.bytes_done && html`
            <span class="sub muted" title=${savingsOf(t).join('\n')}>${savingsOf(t)[0]}</span>`}</th>
        <td><${Progress} t=${t} /></td>
        <td class="num second" title=${exact(t.size)}>${t.size == null ? '' : size(t.size)}</td>
        <td class="num extra">${speedOf(t)}</td>
        <td class="num second">${whenOf(t)}</td>
        <td class="cell-actions">${isLost(t) ? html`
          <${Button} kind="small" scope=${scope} onClick=${() => again(t)}>Try again<//>`
          : t.state === 'completed' ? html`<${Button} kind="small" href=${hrefOf('files', t.hash)} aria-label=${`Open ${name}`}>Open<//>`
            : !isOver(t) && html`<${PauseButton} t=${t} />`}
          <${Menu} label=${`More for the transfer of ${name}`} items=${transferActions(t)} /></td>
      </tr>
      ${t.bottleneck && html`<tr class="trouble"><td colspan="6"><${Cause} t=${t} /></td></tr>`}
      ${t.error && html`<tr class="trouble"><td colspan="6">
        <span class="transfer-error">${isOpen || t.import ? withNames(withUnits(t.error.detail)) : reasonOf(t)}</span>
        ${!t.import && t.error.code === 'not_found' && html`<p class="hint">${shareOrJoin}</p>`}</td></tr>`}
      ${isOpen && html`<${TransferMore} t=${t} />`}
    </tbody>`;
}

const step = 50; // rows shown initially, and added by "Show more"

/** @param {{ list: Rest.Transfer[] }} props */
export function TransferTable({ list }) {
  const [most, setMost] = useState(step);
  return html`
    <table class="table transfers-table">
      <caption class="offscreen">Transfers</caption>
      <thead><tr><th scope="col">Name</th><th scope="col" class="cell-progress">Progress</th>
        <th scope="col" class="num second cell-size">Size</th>
        <th scope="col" class="num extra cell-speed">Speed</th>
        <th scope="col" class="num second cell-when">Time</th>
        <th scope="col" class="cell-actions"><span class="offscreen">Actions</span></th></tr></thead>
      ${list.slice(0, most).map((t) => html`<${TransferRows} key=${t.id} transfer=${t} />`)}
    </table>
    ${list.length > most && html`
      <div class="pager"><button type="button" class="button small"
        onClick=${() => setMost(most + 4 * step)}>
        Show more (${list.length - most} left)</button></div>`}`;
}

// ---- on the first page ------------------------------------------------------

const few = 8;

/** @param {TransferProps} props */
const TransferLine = ({ t }) => html`
  <li class="transfer-line transfer" data-id=${t.id} data-state=${t.state} data-hash=${t.hash}>
    <a class="cut" href=${hrefOf('transfers')} title=${titleOf(t)}>${titleOf(t)}</a>
    <${Progress} t=${t} />
    <span class="facts-line num">${factsOf(t)}</span>
    <${Button} kind="bare" icon="close" title="Cancel" scope=${scope}
      aria-label=${`Cancel the transfer of ${titleOf(t)}`} onClick=${() => cancel(t)} />
    <${Cause} t=${t} />
  </li>`;

export const NoTransfers = () => html`
  <${Empty} icon="transfers" title="Nothing has been fetched yet.">
    Press “Share” next to a file in the dashboard of another node, or run${' '}
      <code>firn send FILE</code> there. With the ticket, this node fetches the file
      and verifies it as it arrives.<//>`;

export const NoTransferList = () => (transfersProblem.value
  ? html`<${ProblemBox} problem=${transfersProblem.value}
      doing="Loading the transfers" onRetry=${loadTransfers} />`
  : html`<p class="muted">Loading…</p>`);

/** Those that have not ended. */
export function TransferList() {
  useEffect(watchPeers, []);
  const list = transfers.value;
  if (!list) return html`<${NoTransferList} />`;
  if (!list.length) return html`<${NoTransfers} />`;
  const active = list.filter((t) => !isOver(t));
  if (!active.length) return html`<p class="muted">No active transfers.</p>`;
  return html`
    <ul class="transfers">
      ${active.slice(0, few).map((t) => html`<${TransferLine} key=${t.id} t=${t} />`)}
    </ul>
    ${active.length > few && html`<p class="muted">and ${active.length - few} more</p>`}`;
}
