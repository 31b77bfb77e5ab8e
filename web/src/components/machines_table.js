// The table of known nodes, and the form that connects to another node.
import { useState } from 'preact/hooks';
import { html } from 'htm/preact';
import {
  exact, milliseconds, numberText, rateOr, share, size, visible,
} from '../lib/format.js';
import { fullness } from '../lib/graph.js';
import { advice } from '../lib/health.js';
import { connectTo } from '../lib/input.js';
import { asProblem, call } from '../api/client.js';
import { curl, routes } from '../api/routes.js';
import { node } from '../state/node.js';
import { hrefOf, route, say, units } from '../state/page.js';
import {
  counts, isCut, loadPeers, peersProblem, shownPeers, sortBy, sorting, stateFilter,
  withNames,
} from '../state/peers.js';
import { graph, needle, picture } from '../state/topology.js';
import {
  Bar, copy, FormErrorText, Menu, ProblemBox, SortHead, withText,
} from './controls.js';
import { peerActions, peerName, PeerState, peerStates } from './peer.js';
/** @import { FormError } from './controls.js' */

// ---- the list ---------------------------------------------------------------

const step = 100; // rows shown initially, and added by "Show more"

/**
 * The last error of a peer and what to do about it, in a row below the peer.
 * @param {{ peer: Rest.Peer }} props
 */
const PeerError = ({ peer }) => {
  const fix = advice(peer);
  if (peer.state === 'connected' || (!fix && !peer.last_error)) return null;
  return html`
    <tr class="trouble"><td colspan="8">
      ${peer.last_error && html`<span class="transfer-error">${withNames(peer.last_error)}</span>`}
      ${' '}${fix && html`<span class="muted">${fix}</span>`}</td></tr>`;
};

/** The disk usage that a node reports. @param {{ id: string }} props */
function Disk({ id }) {
  void picture.value; // render again after each update
  const of = graph.nodes.get(id);
  if (of?.data.free == null) return html`<span class="muted">–</span>`;
  const full = Math.round(100 * fullness(of));
  return html`
    <span class="disk-cell" title=${`${exact(of.data.free)} free`}>
      <${Bar} percent=${full} label="Disk in use" tone=${full > 95 ? 'bad' : ''} />
      <span class="num">${size(of.data.free)}</span></span>`;
}

/** The site label of a node, if any. @type {(id: string) => string} */
const siteOf = (id) => visible(graph.nodes.get(id)?.data.site);

/** @param {{ isChosen: boolean }} props */
const OwnRow = ({ isChosen }) => node.value && html`
  <tr class=${isChosen ? 'selected' : ''} data-id=${node.value.id} data-state="self">
    <th scope="row">
      <a href=${hrefOf('machines', node.value.id)}>${visible(node.value.name)}</a>
      <span class="sub muted">${siteOf(node.value.id) && html`<span>${siteOf(node.value.id)}</span>`}</span></th>
    <td><span class="state busy">This node</span></td>
    <td class="second"><${Disk} id=${node.value.id} /></td>
    <td class="num">–</td><td class="num extra">–</td><td class="num extra">–</td>
    <td class="num extra">–</td><td class="cell-menu"></td>
  </tr>`;

/** @param {{ peer: Rest.Peer, isChosen: boolean }} props */
function PeerRow({ peer, isChosen }) {
  const inBits = units.value === 'bits';
  const isOn = peer.state === 'connected';
  /** @param {string} text */
  const value = (text) => (isOn ? text : '–');
  return html`
    <tr class=${isChosen ? 'selected' : ''} data-id=${peer.id} data-state=${peer.state}>
      <th scope="row">
        <a href=${hrefOf('machines', peer.id)} aria-current=${isChosen ? 'true' : undefined}>${peerName(peer)}</a>
        <span class="sub muted">${siteOf(peer.id) && html`<span>${siteOf(peer.id)}</span>`}
          ${peer.kind === 'iroh' && html`<span>iroh</span>`}
</span>
      </th>
      <td><${PeerState} peer=${peer} /></td>
      <td class="second"><${Disk} id=${peer.id} /></td>
      <td class="num">${value(milliseconds(peer.rtt_ms))}</td>
      <td class="num extra">${value(share(peer.loss))}</td>
      <td class="num extra">${value(rateOr(peer.rx_bps, inBits))}</td>
      <td class="num extra">${value(rateOr(peer.tx_bps, inBits))}</td>
      <td class="cell-menu"><${Menu} label=${`More for ${peerName(peer)}`}
        items=${peerActions(peer)} /></td>
    </tr>
    <${PeerError} peer=${peer} />`;
}

const PeerHead = () => {
  const props = { sorting: sorting.value, onSort: sortBy };
  return html`
    <tr>
      <${SortHead} name="name" label="Node" ...${props} />
      <${SortHead} name="state" label="State" ...${props} />
      <th scope="col" class="second">Free</th>
      <${SortHead} name="rtt" label="RTT" className="num" ...${props} />
      <${SortHead} name="loss" label="Loss" className="num extra" ...${props} />
      <${SortHead} name="rx" label="In" className="num extra" ...${props} />
      <${SortHead} name="tx" label="Out" className="num extra" ...${props} />
      <th scope="col"><span class="offscreen">Actions</span></th>
    </tr>`;
};

export function PeerFilter() {
  const n = counts.value ?? {};
  /** @type {(value: string, text: string) => unknown} */
  const option = (value, text) => html`
    <option value=${value}>${text}${n[value] ? ` (${n[value]})` : ''}</option>`;
  return html`
    <label class="offscreen" for="peer-state">State</label>
    <select id="peer-state" class="narrow" value=${stateFilter.value}
      onChange=${withText((text) => { stateFilter.value = text; })}>
      <option value="">All states${n.known ? ` (${n.known})` : ''}</option>
      ${Object.entries(peerStates).map(([value, text]) => option(value, text))}
      ${option('banned', 'Banned')}
    </select>`;
}

const NoPeers = () => html`
  <div class="empty">
    <p><strong>${stateFilter.value || needle.value ? 'No nodes match.'
      : 'No other nodes are known yet.'}</strong></p>
    ${stateFilter.value ? html`
      <button type="button" class="button small"
        onClick=${() => { stateFilter.value = ''; }}>Show all</button>` : html`
      <p>Run <code>firn cluster new</code> here and <code>firn cluster join CODE</code> on the
        other nodes. Or paste the address or ticket of a node below.</p>`}
  </div>`;

/** @type {(peer: Rest.Peer, text: string) => boolean} */
const isCalled = (peer, text) => !text || peer.id.startsWith(text) ||
  (peer.name ?? '').toLowerCase().includes(text);

export function MachinesTable() {
  const [most, setMost] = useState(step);
  const text = needle.value;
  const list = shownPeers.value?.filter((p) => isCalled(p, text));
  const problem = peersProblem.value;
  const isChosen = (/** @type {string | undefined} */ id) => id === route.value.id;
  const hasOwn = !stateFilter.value && (!text || visible(node.value?.name).toLowerCase().includes(text));
  if (problem && !list)
    return html`<${ProblemBox} problem=${problem} doing="Loading the nodes"
      onRetry=${loadPeers} />`;
  if (!list) return html`<p class="muted">Loading…</p>`;
  return html`
    ${problem && html`<${ProblemBox} problem=${problem} doing="Loading the nodes" />`}
    ${(list.length > 0 || hasOwn) && html`
      <table class="table peers">
        <caption class="offscreen">Nodes</caption>
        <thead><${PeerHead} /></thead>
        <tbody>${hasOwn && html`<${OwnRow} isChosen=${isChosen(node.value?.id)} />`}
          ${list.slice(0, most).map((p) => html`
            <${PeerRow} key=${p.id} peer=${p} isChosen=${isChosen(p.id)} />`)}</tbody>
      </table>`}
    ${!list.length && html`<${NoPeers} />`}
    ${list.length > most && html`
      <div class="pager"><button type="button" class="button small"
        onClick=${() => setMost(most + 4 * step)}>
        Show more (${list.length - most} left)</button></div>`}
    ${isCut.value && html`<p class="muted">Showing the first
      ${numberText(list.length)} nodes by id.</p>`}`;
}

// ---- the form ---------------------------------------------------------------

const wrong = {
  message: 'Enter id@ip:port, a node id (64 hex digits) or a ticket.',
};

export function PeerForm() {
  const [text, setText] = useState('');
  const [error, setError] = useState(/** @type {FormError | null} */ (null));
  const [busy, setBusy] = useState(false);

  /** @param {Event} event */
  const connect = async (event) => {
    event.preventDefault();
    const body = connectTo(text);
    if (!body) return setError(wrong);
    setBusy(true);
    setError(null);
    try {
      const peer = await call('POST', routes.peers(), body);
      say(`${peerName(peer)} is connected`);
      setText('');
      loadPeers();
    } catch (problem) {
      setError(asProblem(problem));
    }
    return setBusy(false);
  };
  const copyCurl = () => {
    const body = connectTo(text);
    if (body) copy(curl('POST', routes.peers(), { body }), 'Curl command');
    else setError(wrong);
  };

  return html`
    <form class="transfer-form" onSubmit=${connect} novalidate>
      <div class="field grow">
        <label for="connect-to">Connect to another node</label>
        <input id="connect-to" type="text" autocomplete="off" spellcheck=${false}
          placeholder="Address (id@ip:port) or ticket" value=${text}
          aria-invalid=${String(Boolean(error))}
          aria-describedby=${error ? 'connect-error' : undefined}
          onInput=${withText((it) => { setText(it); setError(null); })} />
      </div>
      <div class="form-actions">
        <button type="submit" class="button primary" disabled=${busy}>
          ${busy ? 'Connecting…' : 'Connect'}</button>
        <button type="button" class="button curl" onClick=${copyCurl}
          title="Copy this request as a curl command">curl</button>
      </div>
      <${FormErrorText} error=${error} id="connect-error" />
    </form>`;
}
