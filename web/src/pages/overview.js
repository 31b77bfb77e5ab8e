// The first page: whether all is well, what is on its way, and what happened.
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { ago } from '../lib/format.js';
import { happenings } from '../lib/happened.js';
import { summaryOf, issuesOf } from '../lib/verdict.js';
import { newestBlobs, watchNewest } from '../state/blobs.js';
import { lostAt } from '../state/events.js';
import { expected, watchMachines } from '../state/machines.js';
import {
  loadNode, node, nodeProblem, now, parts, switchP2p, watchHealth, watchNode,
} from '../state/node.js';
import { complain, hrefOf } from '../state/page.js';
import { nameOf, peers, watchPeers } from '../state/peers.js';
import { storage, watchStorage } from '../state/storage.js';
import { transfers, uploadsTo, watchUploadsTo } from '../state/transfers.js';
import { Icon, ProblemBox } from '../components/controls.js';
import { Tiles } from '../components/tiles.js';
import { TransferForm } from '../components/transfer_form.js';
import { PauseAll, TransferList } from '../components/transfers.js';
import { UploadButtons, UploadList } from '../components/uploads.js';
/** @import { Issue } from '../lib/verdict.js' */

// ---- the overview reports a healthy cluster -----------------------------------------------------------

/** @param {{ issue: Issue }} props */
function IssueButton({ issue }) {
  const start = () => switchP2p(true).catch((error) => complain(error, 'Starting p2p'));
  return issue.run
    ? html`<button type="button" class="button small" onClick=${start}>${issue.action}</button>`
    : html`<a class="button small" href=${issue.href}>${issue.action}</a>`;
}

function Verdict() {
  const n = node.value;
  if (nodeProblem.value && !n)
    return html`<${ProblemBox} problem=${nodeProblem.value} doing="Loading the node"
      onRetry=${loadNode} />`;
  if (!n) return html`<p class="verdict muted">Loading…</p>`;
  if (lostAt.value)
    return html`<p class="verdict" data-tone="lost">Status unknown</p>`;
  const known = {
    node: n, parts: parts.value, storage: storage.value, machines: expected.value,
    transfers: transfers.value, now: now.value, host: location.hostname,
  };
  const issues = issuesOf(known);
  if (!issues.length)
    return html`<p class="verdict" data-tone="good"><${Icon} name="check" />
      <span><strong>Healthy:</strong> ${summaryOf(known)}</span></p>`;
  return html`
    <ul class="troubles" aria-label="Problems">
      ${issues.map((issue, i) => html`
        <li key=${issue.text} class=${i === 0 ? 'verdict' : ''} data-tone=${issue.tone}>
          <${Icon} name="warn" /><span>${issue.text}</span>
          <${IssueButton} issue=${issue} /></li>`)}
    </ul>`;
}

// ---- what happened ----------------------------------------------------------

const mostHappenings = 9;

function Happened() {
  useEffect(watchUploadsTo, []);
  useEffect(watchPeers, []);
  useEffect(watchNewest, []);
  const list = happenings({
    transfers: transfers.value ?? [], uploads: uploadsTo.value ?? [], peers: peers.value ?? [],
    blobs: newestBlobs.value ?? [], nameOf,
  }, mostHappenings);
  return html`
    <section class="card happened-card" aria-labelledby="happened-title">
      <h2 id="happened-title">Recent activity</h2>
      ${list.length ? html`
        <ol class="happened">${list.map((it) => html`
          <li key=${it.key} class=${it.tone}>
            <span class="happened-text"><a href=${it.href}>${it.who}</a> ${it.text}</span>
            <span class="muted">${ago(new Date(it.at).toISOString(), now.value)}</span></li>`)}</ol>`
        : html`<p class="muted">No activity yet. Transfers, new files and node connections
          appear here.</p>`}
    </section>`;
}

// ---- the page ---------------------------------------------------------------

const AddBox = () => html`
  <section class="card add-card" aria-labelledby="add-title">
    <div class="card-head">
      <h2 id="add-title"><${Icon} name="upload" /> Drop files or folders here, or paste a
        ticket</h2>
      <span class="spring"></span>
      <${UploadButtons} />
    </div>
    <${TransferForm} isBare />
    <${UploadList} />
  </section>`;

export function Overview() {
  useEffect(watchHealth, []);
  useEffect(watchNode, []);
  useEffect(watchStorage, []);
  useEffect(watchMachines, []);
  return html`
    <main class="overview" id="main" tabindex="-1">
      <${Verdict} />
      <${AddBox} />
      <${Tiles} />
      <section class="card transfers-card" aria-labelledby="transfers-title">
        <div class="card-head"><h2 id="transfers-title">Active transfers</h2>
          <span class="spring"></span><${PauseAll} />
          <a href=${hrefOf('transfers')}>All transfers</a></div>
        <${TransferList} />
      </section>
      <${Happened} />
    </main>`;
}
