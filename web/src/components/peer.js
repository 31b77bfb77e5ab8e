// One peer: the actions on its connection, and the measurements of that connection.
import { html } from 'htm/preact';
import {
  ago, duration, indirectPaths, milliseconds, rateOr, share, shortHash, size, visible,
} from '../lib/format.js';
import { call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { now } from '../state/node.js';
import { complain, go, route, say, units } from '../state/page.js';
import { loadPeerNow, loadPeers } from '../state/peers.js';
import { ask, Fact, Sparkline } from './controls.js';

/** @import { MenuItem } from './controls.js' */

/** @typedef {{ peer: Rest.Peer }} PeerProps */
/** @typedef {{ p: Rest.PeerDetail }} DetailProps */

/** @type {(peer: { id: string, name: string | null }) => string} */
export const peerName = (peer) => visible(peer.name) || shortHash(peer.id);

// ---- actions ----------------------------------------------------------------

/** @type {(doing: string, work: () => Promise<void>) => Promise<void>} */
async function attemptPeer(doing, work) {
  try {
    await work();
  } catch (problem) {
    complain(problem, doing);
  }
  loadPeers();
  loadPeerNow();
}

/** @param {Rest.Peer} peer */
const reconnect = (peer) =>
  attemptPeer(`Connecting to ${peerName(peer)}`, async () => {
    await call('POST', routes.peers(), { address: peer.id });
    say(`${peerName(peer)} is connected`);
  });

/** @param {PeerProps} props */
const AboutPeer = ({ peer }) => html`
  <p><strong>${peerName(peer)}</strong><br /><code class="wrap">${peer.id}</code></p>`;

/** @param {Rest.Peer} peer */
const disconnect = (peer) => ask({
  title: 'Disconnect and forget this node?', confirm: 'Disconnect', danger: true,
  body: html`
    <${AboutPeer} peer=${peer} />
    <p>Its addresses and measurements are deleted. The node may be discovered again or
    reconnect by itself. ${peer.banned ? 'Its ban ends.' : 'Ban it to prevent that.'}</p>`,
  async run(_, __, guard) {
    await guard({
      what: peerName(peer), shown: peer, read: routes.peer(peer.id), describe: (it) => (it.banned ? 'Banned' : 'Not banned'), wanted: '',
      write(condition) {
        if (route.value.id === peer.id) go('nodes'); // its drawer has nothing left to read
        return call('DELETE', routes.peer(peer.id), undefined, condition);
      },
    }).finally(loadPeers);
    say(`${peerName(peer)} was forgotten`);
  },
});

/** @param {Rest.Peer} peer */
async function ban(peer) {
  if (!await ask({ title: 'Ban this node?', confirm: 'Ban', danger: true, body: html`
    <${AboutPeer} peer=${peer} />
    <p>The node is disconnected and cannot reconnect until you unban it, even after a
    restart.</p>` })) return;
  await attemptPeer(`Banning ${peerName(peer)}`, async () => {
    await call('POST', routes.peerBan(peer.id));
    say(`${peerName(peer)} is banned`);
  });
}

/** @param {Rest.Peer} peer */
async function unban(peer) {
  if (!await ask({ title: 'Unban this node?', confirm: 'Unban', body: html`
    <${AboutPeer} peer=${peer} />
    <p>The node may connect again, and this node reconnects to it when it is
    discovered.</p>` })) return;
  await attemptPeer(`Unbanning ${peerName(peer)}`, async () => {
    await call('POST', routes.peerUnban(peer.id));
    say(`${peerName(peer)} is no longer banned`);
  });
}

/** @type {(peer: Rest.Peer) => MenuItem[]} */
export const peerActions = (peer) => [
  ...(peer.state === 'connected' || peer.banned ? [] : [{ label: 'Connect', run: () => reconnect(peer) }]),
  { label: 'Disconnect…', danger: true, run: () => disconnect(peer) },
  peer.banned
    ? { label: 'Unban…', run: () => unban(peer) }
    : { label: 'Ban…', danger: true, run: () => ban(peer) },
].map((item) => ({ ...item, scope: 'node:write' }));

// ---- details ----------------------------------------------------------------

const kinds = { firn: 'Firn node', iroh: 'stock iroh endpoint', unknown: 'unknown' };

/** @param {DetailProps} props */
export function PeerCharts({ p }) {
  if (!p.samples.length) return null;
  const inBits = units.value === 'bits';
  /** @param {'rtt_ms' | 'rx_bps' | 'tx_bps' | 'loss'} key */
  const of = (key) => p.samples.map((s) => s[key]);
  /** @param {number | null} value */
  const bps = (value) => rateOr(value, inBits);
  return html`
    <section aria-label="The last minute">
      <h3>The last minute</h3>
      <div class="sparks">
        <${Sparkline} name="RTT" values=${of('rtt_ms')} format=${milliseconds} />
        <${Sparkline} name="In" values=${of('rx_bps')} format=${bps} />
        <${Sparkline} name="Out" values=${of('tx_bps')} format=${bps} />
        <${Sparkline} name="Loss" values=${of('loss')} format=${share} tone=${of('loss').some(Boolean) ? 'bad' : ''} />
      </div>
    </section>`;
}

/** @param {{ list: Rest.PeerAddress[] }} props */
const Addresses = ({ list }) => html`
  <section aria-label="Addresses">
    <h3>Addresses</h3>
    ${list.length ? html`
      <table class="table dense">
        <thead><tr><th scope="col">Address</th><th scope="col">From</th>
          <th scope="col">Last success</th></tr></thead>
        <tbody>${list.map((a) => html`
          <tr key=${a.addr}><th scope="row"><code class="wrap">${a.addr}</code></th>
            <td>${a.source}</td><td>${ago(a.last_ok, now.value)}</td></tr>`)}</tbody>
      </table>` : html`<p class="muted">No address is known.</p>`}
  </section>`;

/** @type {Record<string, string>} */
const deeds = {
  served: 'served', wrong_data: 'corrupt data', stalled: 'stalled',
  timed_out: 'timed out', broke_protocol: 'protocol violation',
};

/** @param {DetailProps} props */
export function PeerFacts({ p }) {
  const isOn = p.state === 'connected';
  const done = Object.entries(p.deeds).filter(([, n]) => n > 0)
    .map(([deed, n]) => `${deeds[deed] ?? deed} ${n}×`);
  return html`
    <dl class="facts tight">
      <${Fact} name="Kind">${kinds[p.kind] ?? p.kind}${p.agent && `, ${visible(p.agent)}`}</${Fact}>
      <${Fact} name="Since">${ago(p.since, now.value)}</${Fact}>
      <${Fact} name="Found by">${p.discovered_by}${p.pinned && ', pinned'}</${Fact}>
      ${isOn && html`
        <${Fact} name="Path"><span title=${p.path?.why}>${p.path?.addr ?? indirectPaths[p.path?.kind ?? ''] ?? '–'}</span>
          ${p.direction && html`<span class="muted"> ${p.direction === 'in' ? 'incoming' : 'outgoing'}</span>`}</${Fact}>
        <${Fact} name="RTT">${milliseconds(p.rtt_ms)}
          <span class="muted"> ± ${milliseconds(p.rtt_var_ms)}</span></${Fact}>
        <${Fact} name="Loss">${share(p.loss)}</${Fact}>
        <${Fact} name="Window">${size(p.quality.cwnd)}</${Fact}>
        <${Fact} name="Received, sent">${size(p.quality.rx_bytes)}, ${size(p.quality.tx_bytes)}</${Fact}>
        ${p.observed && html`<${Fact} name="Sees this node at"><code>${p.observed}</code></${Fact}>`}`}
      <${Fact} name="Score">${p.score.toFixed(2)}</${Fact}>
      <${Fact} name="Reputation">${p.reputation}
        ${done.length > 0 && html`<span class="muted"> ${done.join(', ')}</span>`}</${Fact}>
      <${Fact} name="Reconnects">${p.reconnects}</${Fact}>
      ${!isOn && p.next_dial_in_s != null && html`
        <${Fact} name="Next attempt in">${duration(p.next_dial_in_s)}</${Fact}>`}
      ${!isOn && html`<${Fact} name="Last connected">${ago(p.last_connected, now.value)}</${Fact}>`}
    </dl>
    <${Addresses} list=${p.addresses} />`;
}
