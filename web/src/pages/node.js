// This node: a tab of Settings with the node's identity, health and storage.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { count, duration, exact, percent, size, visible } from '../lib/format.js';
import { withUnits } from '../lib/problems.js';
import { storageUsage } from '../lib/verdict.js';
import { routes } from '../api/routes.js';
import { curl } from '../state/curl.js';
import { lostAt } from '../state/events.js';
import {
  healthProblem, loadNode, node, nodeProblem, parts, switchP2p, uptime, watchHealth, watchNode,
} from '../state/node.js';
import { complain, hrefOf, say } from '../state/page.js';
import { cache, storage, watchCache, watchStorage } from '../state/storage.js';
import { ask, Button, Copied, CopyButton, Fact, ProblemBox, withCode } from '../components/controls.js';
import { SettingsPage } from '../components/settings.js';
/** @import { Part as HealthPart } from '../lib/health.js' */

// ---- the node ---------------------------------------------------------------

/** @param {{ n: Rest.Node }} props */
const NodeFacts = ({ n }) => html`
  <dl class="facts">
    <${Fact} name="Id"><${Copied} text=${n.id} what="Node id" /></${Fact}>
    <${Fact} name="Ticket"><${Copied} text=${n.ticket} what="Node ticket" /></${Fact}>
    <${Fact} name="Ticket for iroh 1.x"><${Copied} text=${n.endpoint_ticket} what="Endpoint ticket" /></${Fact}>
    <${Fact} name="Addresses">
      ${n.addresses.length ? html`
        <ul class="plain-list">
          ${n.addresses.map((a) => html`<li><code>${a}</code></li>`)}
        </ul>` : html`<span class="muted">none that other nodes can reach</span>`}</${Fact}>
    ${!!n.observed_addresses.length && html`
      <${Fact} name="Seen by peers at"><code class="wrap">${n.observed_addresses.join(', ')}</code></${Fact}>`}
    ${!!n.relay_candidates.length && html`
      <${Fact} name="Relay candidates">${n.relay_candidates.map((r) =>
        visible(r.name ?? r.id.slice(0, 10)) + (r.relayed_peers ? ' (in use)' : '')).join(', ')}</${Fact}>`}
    <${Fact} name="Uptime">${duration(uptime())}</${Fact}>
    <${Fact} name="Version">${n.version}</${Fact}>
    <${Fact} name="Data directory"><code class="wrap">${n.data_dir}</code></${Fact}>
  </dl>`;

function NodeCard() {
  const n = node.value;
  return html`
    <section class="card node-card" aria-labelledby="node-title">
      <div class="card-head">
        <h2 id="node-title">This node</h2>
        <span class="spring"></span>
        <${CopyButton} text=${curl('GET', routes.node())} what="Curl command"
          label="curl" />
      </div>
      ${nodeProblem.value && !n && html`
        <${ProblemBox} problem=${nodeProblem.value} doing="Loading the node"
          onRetry=${loadNode} />`}
      ${n && html`<${NodeFacts} n=${n} />`}
      ${!n && !nodeProblem.value && html`<p class="muted">Loading…</p>`}
    </section>`;
}

// ---- health -----------------------------------------------------------------

// The p2p switch, the number of peers, and unhealthy components
// fully.

/** @type {Record<string, [string, string]>} tone and text */
const p2pWords = {
  running: ['good', 'Running'], stopped: ['', 'Stopped'], failed: ['bad', 'Failed'],
  disabled: ['', 'Disabled'], unknown: ['', 'Unknown'],
};

/** @param {number} peers */
const isStopConfirmed = (peers) => ask({
  title: 'Stop peer-to-peer networking?',
  confirm: 'Stop p2p',
  danger: true,
  body: html`<p>${count(peers, 'connection')} and all running transfers will be stopped.
      Files are kept, and this page continues to work. Networking starts again when firnd
      restarts.</p>`,
});

/** @param {{ state: Rest.P2pState }} props */
function P2pSwitch({ state }) {
  const [busy, setBusy] = useState(false);
  const isOn = state === 'running';
  if (state === 'disabled')
    return html`<span class="muted">by the setting p2p.enabled</span>`;
  const press = async () => {
    if (isOn && !(await isStopConfirmed(node.value?.peers.connected ?? 0))) return;
    setBusy(true);
    try {
      await switchP2p(!isOn);
      say(isOn ? 'p2p is stopped' : 'p2p is running');
    } catch (problem) {
      complain(problem, isOn ? 'Stopping p2p' : 'Starting p2p');
    }
    setBusy(false);
  };
  return html`
    <${Button} kind="small" scope="node:write" why=${busy ? 'The change is in progress.' : ''}
      onClick=${press}>${busy ? 'Please wait…' : isOn ? 'Stop p2p' : 'Start p2p'}<//>`;
}

/** @param {{ part: HealthPart }} props */
const Part = ({ part }) => html`
  <li class="part" data-name=${part.name}>
    <span class=${`state ${part.state === 'failed' ? 'bad' : 'warn'}`}>
      ${part.state === 'failed' ? 'Failed' : 'Degraded'}</span>
    <span><strong>${part.name}</strong>: ${withCode(withUnits(part.text))}</span>
  </li>`;

function Parts() {
  if (lostAt.value) return null;
  if (healthProblem.value)
    return html`<${ProblemBox} problem=${healthProblem.value}
      doing="Checking the node’s health" />`;
  if (!parts.value) return html`<p class="muted">Checking…</p>`;
  const unwell = parts.value.filter((p) => p.state !== 'well');
  if (!unwell.length)
    return html`<p><span class="state good">All components are healthy</span></p>`;
  return html`<ul class="parts" aria-label="Unhealthy components">
    ${unwell.map((p) => html`<${Part} key=${p.name} part=${p} />`)}</ul>`;
}

/** @param {{ n: Rest.Node }} props */
const NotBound = ({ n }) => {
  const list = [...n.p2p.not_bound, ...n.http_not_bound];
  return list.length > 0 && html`
    <ul class="parts" aria-label="Addresses that could not be bound">
      ${list.map((text) => html`<li class="part" key=${text}>
        <span class="state warn">Not bound</span><span>${visible(text)}</span></li>`)}</ul>`;
};

/** @param {{ n: Rest.Node }} props */
const NoPassword = ({ n }) => !n.http_protected && html`
  <p><span class="state warn">No password</span> Anyone who can open this page has full access.
    ${' '}<code>sudo firn passwd</code> sets a password.</p>`;

function HealthCard() {
  useEffect(watchHealth, []);
  useEffect(watchNode, []);
  const n = node.value;
  if (!n) return null;
  const state = lostAt.value ? 'unknown' : n.p2p_state;
  const [tone, word] = p2pWords[state] ?? ['', state];
  return html`
    <section class="card health-card" aria-labelledby="health-title">
      <div class="card-head">
        <h2 id="health-title">Network</h2>
        <span class="spring"></span>
        <${CopyButton} text=${curl('GET', routes.readyz())} what="Curl command"
          label="curl" />
      </div>
      <dl class="facts">
        <${Fact} name="Peer-to-peer"><span class="switch-row">
          <span class=${`state ${tone}`} data-p2p=${state}>${word}</span>
          ${!lostAt.value && html`<${P2pSwitch} state=${n.p2p_state} />`}</span></${Fact}>
        <${Fact} name="Other nodes"><a href=${hrefOf('nodes')}>
          <strong class="num">${n.peers.connected}</strong> connected</a>
          <span class="muted"> of ${n.peers.known} known</span></${Fact}>
      </dl>
      ${n.p2p.error && html`<p class="transfer-error">${withCode(n.p2p.error)}</p>`}
      <${Parts} />
      <${NotBound} n=${n} />
      <${NoPassword} n=${n} />
    </section>`;
}

// ---- storage ----------------------------------------------------------------

/** @type {(c: Rest.CacheFigures) => string} */
const cacheText = ({ hits, misses, evictions }) =>
  `${count(hits, 'hit')}${hits ? ` (${percent(hits, hits + misses)}%)` : ''}, ${
    count(misses, 'miss', 'misses')}, ${count(evictions, 'eviction')}`;

/** Until the figures have loaded, only the size is shown. @param {{ bytes: number }} props */
function CacheFacts({ bytes }) {
  useEffect(watchCache, []);
  const c = cache.value;
  if (!c) return html`<${Fact} name="Cache">${size(bytes)}</${Fact}>`;
  const absent = c.nodes.filter((n) => !n.cache).map((n) => visible(n.name || n.id.slice(0, 10)));
  return html`
    <${Fact} name="Cache">${size(c.allocated)}${' '}
      <span class="muted">(policy ${c.policy.toUpperCase()})</span>
      <div>${cacheText(c)}</div></${Fact}>
    ${c.nodes.length > 1 && html`
      <${Fact} name="Cluster cache">${size(c.cluster.allocated)}${' '}
        <span class="muted">on ${count(c.cluster.reporting, 'node')}</span>
        <div>${cacheText(c.cluster)}</div>
        ${absent.length > 0 && html`<div class="muted">No figures from ${
          absent.length > 3 ? count(absent.length, 'node') : absent.join(', ')}</div>`}
      </${Fact}>`}`;
}

/** `free` includes unused cached files, because the node evicts them on demand. */
function StorageCard() {
  useEffect(watchStorage, []);
  const s = storage.value;
  if (!s) return null;
  const { used, kept, capacity, isFull } = storageUsage(s);
  return html`
    <section class="card storage-card" aria-labelledby="storage-title">
      <div class="card-head">
        <h2 id="storage-title">Storage</h2>
        <span class="spring"></span>
        <${CopyButton} text=${curl('GET', routes.storage())} what="Curl command"
          label="curl" />
      </div>
      <p><strong class="num" title=${exact(s.free)}>${size(s.free)}</strong> free${' '}
        <span class="muted">of ${size(capacity)}</span></p>
      <progress class="bar" max="100" value=${(100 * kept) / (capacity || 1)}
        aria-label="Storage in use" />
      <dl class="facts">
        <${Fact} name="Used"><span title=${exact(used)}>${size(used)}</span>${' '}
          <span class="muted">in ${count(s.blobs.blobs, 'file or value', 'files and values')}</span></${Fact}>
        ${s.quota > 0 && html`<${Fact} name="Quota">${size(s.quota)}</${Fact}>`}
        <${CacheFacts} bytes=${storageUsage(s).cache} />
      </dl>
      ${isFull && html`<p><span class="state warn">Almost full</span> Delete files${
        s.quota > 0 ? ', or raise the setting store.quota' : ''}.</p>`}
    </section>`;
}

// ---- the page ---------------------------------------------------------------

export const ThisMachine = () => html`
  <${SettingsPage} className="node-page" about="The identity, network and storage of this node.">
    <${NodeCard} />
    <div class="side"><${HealthCard} /><${StorageCard} /></div>
  <//>`;
