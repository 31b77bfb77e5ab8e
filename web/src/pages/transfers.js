// All traffic of this node: a chart, what it fetches, and what others take.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { ago, duration, exact, rate, shortHash, size, visible } from '../lib/format.js';
import { whatText } from '../lib/limits.js';
import { titleOf } from '../lib/names.js';
import { routes } from '../api/routes.js';
import { curl } from '../state/curl.js';
import { limits, patchLimits, watchLimits } from '../state/limits.js';
import { now } from '../state/node.js';
import { hrefOf, route, units } from '../state/page.js';
import { nameOf, watchPeers } from '../state/peers.js';
import {
  hours, inState, isCut, loadStats, loadUploadsTo, stats, statsProblem, transfers, uploadsTo,
  uploadsToProblem, watchHours, watchStats, watchTransfers, watchUploadsTo,
} from '../state/transfers.js';
import { ratesOf, TrafficChart } from '../components/chart.js';
import { Button, CopyButton, ProblemBox } from '../components/controls.js';
import { Page, Tabs } from '../components/page.js';
import { TransferForm } from '../components/transfer_form.js';
import {
  NoTransferList, NoTransfers, PauseAll, TransferTable,
} from '../components/transfers.js';

// ---- traffic ----------------------------------------------------------------

/**
 * @typedef {{ key: 'seconds' | 'minutes' | 'hours', title: string, name: string,
 *   points: number, tick: number }} Span `tick`: the points between two labels of the axis
 */

/** @type {Span[]} */
const spans = [
  { key: 'seconds', title: '2 min', name: '2 minutes', points: 120, tick: 30 },
  { key: 'minutes', title: '24 h', name: '24 hours', points: 1440, tick: 360 },
  { key: 'hours', title: '30 d', name: '30 days', points: 720, tick: 144 },
];
const few = 8; // peers

/** The limit that holds now for what this node receives. */
const limitNow = () => limits.value?.now.download_bytes_per_s ?? 0;

/** @param {{ s: Rest.TransferStats, span: Span }} props */
function Chart({ s, span }) {
  useEffect(() => (span.key === 'hours' ? watchHours() : undefined), [span]);
  const series = span.key === 'hours' ? hours.value : s[span.key];
  if (!series) return html`<p class="muted">Loading…</p>`;
  const step = series.step_s * 1000;
  const end = series.from ? Date.parse(series.from) + series.in.length * step : now.value;
  return html`
    <${TrafficChart} received=${ratesOf(series, 'in', span.points)}
      sent=${ratesOf(series, 'out', span.points)} span=${`the last ${span.name}`}
      limit=${limitNow()} axis=${{ end, length: span.points * step, tick: span.tick * step }} />`;
}

function TrafficCard() {
  const [span, setSpan] = useState(spans[0]);
  useEffect(watchStats, []);
  useEffect(watchLimits, []);
  const s = stats.value;
  return html`
    <section class="card traffic-card" aria-labelledby="traffic-title">
      <div class="card-head">
        <h2 id="traffic-title">Traffic</h2>
        <span class="spring"></span>
        <div class="segments" role="group" aria-label="Time shown">${spans.map((it) => html`
          <button type="button" class="button small" key=${it.key}
            title=${`The last ${it.name}`} aria-pressed=${String(it === span)}
            onClick=${() => setSpan(it)}>${it.title}</button>`)}</div>
        <${CopyButton} text=${curl('GET', routes.transferStats())}
          what="Curl command" label="curl" />
      </div>
      ${s ? html`<${Chart} s=${s} span=${span} />`
        : statsProblem.value ? html`<${ProblemBox} problem=${statsProblem.value}
            doing="Loading the traffic" onRetry=${loadStats} />`
          : html`<p class="muted">Loading…</p>`}
    </section>`;
}

// ---- transfers --------------------------------------------------------------

/** @typedef {{ part: string, title: string, states: Rest.TransferState[] }} Tab */

/** @type {Tab[]} */
const tabs = [
  { part: '', title: 'Active', states: ['running', 'queued', 'paused'] },
  { part: 'done', title: 'Done', states: ['completed'] },
  { part: 'failed', title: 'Failed', states: ['failed', 'cancelled'] },
];

/** @type {Record<string, string>} */
const nothing = {
  '': 'No active transfers.', done: 'No completed transfers.', failed: 'No failed transfers.',
};

function TransfersCard() {
  const tab = tabs.find((it) => it.part === route.value.part) ?? tabs[0];
  const list = inState(tab.states);
  return html`
    <section class="card" aria-labelledby="transfers-title">
      <div class="card-head">
        <h2 id="transfers-title">Downloads</h2>
        <span class="spring"></span>
        <${PauseAll} />
        <${CopyButton} text=${curl('GET', routes.transfers())}
          what="Curl command" label="curl" />
      </div>
      <${TransferForm} isBare />
      <${Tabs} label="Transfers shown" current=${hrefOf('transfers', tab.part)} tabs=${tabs.map((it) => (
        { title: it.title, href: hrefOf('transfers', it.part), count: transfers.value ? inState(it.states).length : undefined }))} />
      ${!transfers.value ? html`<${NoTransferList} />`
        : !transfers.value.length ? html`<${NoTransfers} />`
          : list.length ? html`<${TransferTable} key=${tab.part} list=${list} />`
            : html`<p class="muted">${nothing[tab.part]}</p>`}
      ${isCut.value && tab.part && html`<p class="muted">To list older transfers, run${' '}
        <code>firn transfers</code>.</p>`}
    </section>`;
}

// ---- uploads to peers -------------------------------------------------------

/** @param {{ u: Rest.Upload }} props */
const UploadTo = ({ u }) => {
  const isOn = u.state === 'running';
  return html`
    <li class="upload-to" data-id=${u.id} data-state=${u.state}>
      <p><a class="source-name" href=${hrefOf('nodes', u.peer)} title=${u.peer}>
          ${visible(nameOf(u.peer)) || shortHash(u.peer)}</a>
        ${isOn ? ' is downloading ' : ` downloaded ${size(u.bytes)} of `}<span class="file-name">${titleOf(u)}</span></p>
      <p class="facts-line"><span title=${exact(u.bytes)}>${isOn ? size(u.bytes) : 'From this node'}</span>${' · '}${
        isOn ? `${rate(u.rate_bps, units.value === 'bits')} · for ${
          duration((now.value - Date.parse(u.started)) / 1000)}`
          : ago(u.ended, now.value)}</p>
    </li>`;
};

const smallBytes = 16384;
const fewUploads = 5;

function UploadsTo() {
  const [most, setMost] = useState(fewUploads);
  const list = uploadsTo.value;
  if (uploadsToProblem.value && !list)
    return html`<${ProblemBox} problem=${uploadsToProblem.value}
      doing="Loading the uploads" onRetry=${loadUploadsTo} />`;
  if (!list) return html`<p class="muted">Loading…</p>`;
  // Values of shared settings go round among all nodes, too small and too many to tell.
  const files = list.filter((u) => u.name || u.part_of || u.bytes > smallBytes);
  if (!files.length)
    return html`<p class="muted">No node has downloaded a file from here yet.</p>`;
  const running = files.filter((u) => u.state === 'running');
  const ended = files.filter((u) => u.state !== 'running');
  return html`
    <ul class="uploads-to">${[...running, ...ended].slice(0, most)
      .map((u) => html`<${UploadTo} key=${u.id} u=${u} />`)}</ul>
    ${files.length > most && html`
      <${Button} kind="small" onClick=${() => setMost(Infinity)}>Show ${files.length - most} more<//>`}`;
}

function UploadsToCard() {
  useEffect(watchUploadsTo, []);
  return html`
    <section class="card uploads-to-card" aria-labelledby="uploads-to-title">
      <div class="card-head">
        <h2 id="uploads-to-title">Uploads</h2>
        <span class="spring"></span>
        <${CopyButton} text=${curl('GET', routes.uploads())}
          what="Curl command" label="curl" />
      </div>
      <${UploadsTo} />
    </section>`;
}

// ---- traffic by node --------------------------------------------------------

/** @param {{ bytes: number, bps: number }} props */
const Amount = ({ bytes, bps }) => html`
  <td class="num" title=${exact(bytes)}>${size(bytes)}${' '}
    <span class="throughput">${bps > 0 && rate(bps, units.value === 'bits')}</span></td>`;

/** @param {{ p: Rest.TransferStats['peers'][number] }} props */
const PeerTotals = ({ p }) => html`
  <tr data-id=${p.id}>
    <th scope="row"><a href=${hrefOf('nodes', p.id)}>
      ${visible(nameOf(p.id)) || shortHash(p.id)}</a></th>
    <${Amount} bytes=${p.in} bps=${p.in_bps} /><${Amount} bytes=${p.out} bps=${p.out_bps} />
  </tr>`;

function TotalsCard() {
  const [most, setMost] = useState(few);
  const s = stats.value;
  if (!s) return null;
  // The order is by bytes, which is stable; but a node that is active now is not left out.
  const busiest = most < s.peers.length
    ? [...s.peers].sort((a, b) => Math.sign(b.in_bps + b.out_bps) - Math.sign(a.in_bps + a.out_bps)) : s.peers;
  return html`
    <section class="card totals-card" aria-labelledby="totals-title">
      <div class="card-head"><h2 id="totals-title">By node, since startup</h2></div>
      <table class="table dense totals">
        <caption class="offscreen">Bytes since the node started</caption>
        <thead><tr><th scope="col">Node</th>
          ${['Received', 'Sent'].map((title) => html`
            <th scope="col" class="num">${title} <span class="throughput">now</span></th>`)}</tr></thead>
        <tbody>
          <tr class="all"><th scope="row">All</th>
            <${Amount} bytes=${s.totals.in} bps=${s.rates.in_bps} />
            <${Amount} bytes=${s.totals.out} bps=${s.rates.out_bps} /></tr>
          ${busiest.slice(0, most).map((p) => html`<${PeerTotals} key=${p.id} p=${p} />`)}
        </tbody>
      </table>
      ${s.peers.length > most && html`
        <${Button} kind="small" onClick=${() => setMost(Infinity)}>Show ${s.peers.length - most} more<//>`}
    </section>`;
}

// ---- the page ---------------------------------------------------------------

function SlowMode() {
  const l = limits.value;
  return html`
    <${Button} kind="switch" role="switch" aria-checked=${String(Boolean(l?.slow_mode))} scope="node:write"
      doing="Switching slow mode" onClick=${() => l && patchLimits({ slow_mode: !l.slow_mode })}>
      Slow mode<//>`;
}

function describePage() {
  const l = limits.value;
  return l?.slow_mode ? `Slow mode is on: this node ${whatText(l.now, units.value === 'bits')}${
    l.exempt_local ? ', except on local networks' : ''}.`
    : 'What this node downloads and uploads, and what limits the speed.';
}

export function Transfers() {
  useEffect(watchTransfers, []);
  useEffect(watchPeers, []); // their names
  return html`
    <${Page} title="Transfers" className="transfers-page" about=${describePage()} actions=${html`
      <${SlowMode} /><${Button} href=${hrefOf('limits')} icon="settings">Limits and schedule<//>`}>
      <${TrafficCard} />
      <${TransfersCard} />
      <div class="side"><${TotalsCard} /><${UploadsToCard} /></div>
    <//>`;
}
