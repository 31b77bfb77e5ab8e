// The four tiles of the overview: storage, network, nodes, transfers.
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { count, duration, exact, rate, shortHash, size, visible } from '../lib/format.js';
import { storageUsage } from '../lib/verdict.js';
import { lostAt } from '../state/events.js';
import { expected } from '../state/machines.js';
import { hrefOf, units } from '../state/page.js';
import { storage } from '../state/storage.js';
import { inState, secondsLeft, stats, transfers, watchStats } from '../state/transfers.js';
import { ratesOf, TrafficChart } from './chart.js';
/** @import { ComponentChildren } from 'preact' */

/** @param {{ name: string, href: string, id: string, children?: ComponentChildren }} props */
const Tile = ({ name, href, id, children }) => html`
  <section class=${`card tile ${id}-tile`} aria-labelledby=${`tile-${id}`}>
    <h2 id=${`tile-${id}`}><a href=${href}>${name}</a></h2>
    ${children ?? html`<p class="muted">Loading…</p>`}
  </section>`;

function StorageTile() {
  const s = storage.value;
  const { kept, capacity, isFull } = s ? storageUsage(s) : { kept: 0, capacity: 0, isFull: false };
  return html`
    <${Tile} name="Storage" href=${hrefOf('files')} id="storage">${s && html`
      <p class="figure"><strong class="num" title=${exact(s.free)}>${size(s.free)}</strong> free</p>
      <progress class=${`bar ${isFull ? 'bad' : ''}`} max="100" value=${(100 * kept) / (capacity || 1)}
        aria-label="Storage in use" />
      <p class="muted">${size(kept)} of ${size(capacity)}${s.quota > 0 && ' (quota)'}</p>`}
    </${Tile}>`;
}

function NetworkTile() {
  useEffect(watchStats, []);
  const s = stats.value;
  const inBits = units.value === 'bits';
  /** @param {'in' | 'out'} way */
  const series = (way) => (s ? ratesOf(s.seconds, way, 120) : []);
  const [received, sent] = [series('in'), series('out')];
  return html`
    <${Tile} name="Network now" href=${hrefOf('transfers')} id="network">${s && html`
      <p class="figure"><span title="Received">↓ <strong class="num">${
        rate(received.at(-1) ?? 0, inBits)}</strong></span>${' '}
        <span title="Sent">↑ <strong class="num">${rate(sent.at(-1) ?? 0, inBits)}</strong></span></p>
      <${TrafficChart} received=${received} sent=${sent} span="the last 2 minutes" isSmall />`}
    </${Tile}>`;
}

const mostDots = 60;

function MachinesTile() {
  const list = expected.value;
  const offline = (list ?? []).filter((m) => !m.connected).length;
  return html`
    <${Tile} name="Nodes" href=${hrefOf('machines')} id="machines">${list && html`
      <p class="figure"><strong class="num">${list.length}</strong> ${
        list.length === 1 ? 'node' : 'nodes'}</p>
      <ul class="dots" aria-label="Nodes">${list.slice(0, mostDots).map((m) => html`
        <li key=${m.id}><a class=${`machine-dot ${m.self ? 'self' : m.connected ? '' : 'gone'}`}
          href=${hrefOf('machines', m.id)}
          title=${`${visible(m.name) || shortHash(m.id)}${m.connected ? '' : ': offline'}`}>
          <span class="offscreen">${visible(m.name) || shortHash(m.id)}</span></a></li>`)}</ul>
      <p class="muted">${lostAt.value ? 'status unknown' : list.length === 1
        ? 'no other nodes' : offline ? `${offline} offline` : 'all connected'}</p>`}
    </${Tile}>`;
}

/** Seconds until all running transfers finish at the current speed; null if unknown. */
function timeLeft() {
  const known = inState(['running']).flatMap((t) => secondsLeft(t) ?? []);
  return known.length ? Math.max(...known) : null;
}

function TransfersTile() {
  const running = inState(['running']).length;
  const waiting = inState(['queued', 'paused']).length;
  const left = timeLeft();
  return html`
    <${Tile} name="Transfers" href=${hrefOf('transfers')} id="transfers">${transfers.value && html`
      <p class="figure"><strong class="num">${running}</strong> running</p>
      <p class="muted">${waiting > 0 && `${count(waiting, 'waits', 'wait')}`}${
        waiting > 0 && left != null && ', '}${left != null && `${duration(left)} left`}${
        !waiting && left == null && (running ? 'starting' : 'no active transfers')}</p>`}
    </${Tile}>`;
}

export const Tiles = () => html`
  <div class="tiles"><${StorageTile} /><${NetworkTile} /><${MachinesTile} /><${TransfersTile} /></div>`;
