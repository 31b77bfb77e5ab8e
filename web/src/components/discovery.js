// The discovery sources and their states.
import { html } from 'htm/preact';
import { ago, count, shortHash, visible } from '../lib/format.js';
import { now } from '../state/node.js';
import { hrefOf } from '../state/page.js';
import { sources, sourcesProblem } from '../state/peers.js';
import { ProblemBox, withCode } from './controls.js';

const aboutSource = {
  static: 'the static list in the settings',
  mdns: 'DNS-SD by Avahi',
  lan: 'iroh’s multicast',
  dns: '_iroh TXT records',
  dht: 'signed addresses in the BitTorrent DHT',
  exchange: 'addresses from other nodes',
};
const sourceStates = {
  off: 'Off', starting: 'Starting', running: 'Running', failed: 'Failed',
};
/** @type {Partial<Record<Rest.DiscoveryName, string>>} for an enabled source that is idle */
const idleText = { static: 'discovery.static is empty' };
/** @type {Partial<Record<Rest.DiscoveryState, string>>} */
const sourceTones = { running: 'good', failed: 'bad', starting: 'busy' };

/** @param {{ s: Rest.Sighting }} props */
const Sighting = ({ s }) => html`
  <li>
    <a href=${hrefOf('nodes', s.id)}>${visible(s.name) || shortHash(s.id)}</a>
    <span>${s.addresses.join(', ')}</span>
    <span class="muted">${ago(s.last_seen, now.value)}</span>
  </li>`;

/** @param {{ source: Rest.DiscoverySource }} props */
function Source({ source: s }) {
  const faults = Object.entries(s.faults).filter(([, n]) => n > 0)
    .map(([name, n]) => `${name.replaceAll('_', ' ')} ${n}×`);
  return html`
    <li class="source" data-name=${s.name}>
      <div class="transfer-head">
        <strong>${s.name}</strong><span class="muted">${aboutSource[s.name]}</span>
        <span class="spring"></span>
        <span class=${`state ${sourceTones[s.state] ?? ''}`}>${sourceStates[s.state] ?? s.state}</span>
      </div>
      ${s.enabled && s.name === 'mdns' && s.state === 'off'
        ? html`<p class="facts-line">optional; used while avahi-daemon and p2p are running</p>`
        : s.enabled ? html`<p class="facts-line">
        ${s.announced && 'announces this node · '}found ${count(s.discovered, 'node')} ·
        ${' '}ran ${count(s.runs, 'time')}${faults.length > 0 && ` · ${faults.join(', ')}`}</p>`
        : html`<p class="facts-line">${idleText[s.name] ??
            `disabled by discovery.${s.name}.enabled`}</p>`}
      ${s.error && html`<p class="transfer-error">${withCode(s.error)}</p>`}
      ${s.sightings.length > 0 && html`
        <details class="sources"><summary>sees ${count(s.sightings.length, 'node')}</summary>
          <ul>${s.sightings.map((it) => html`<${Sighting} key=${it.id} s=${it} />`)}</ul>
        </details>`}
    </li>`;
}

export function DiscoveryList() {
  if (sourcesProblem.value)
    return html`<${ProblemBox} problem=${sourcesProblem.value}
      doing="Loading the sources" />`;
  if (!sources.value) return html`<p class="muted">Loading…</p>`;
  return html`
    <ul class="source-list">${sources.value.map((s) => html`
      <${Source} key=${s.name} source=${s} />`)}</ul>`;
}
