// Events of the node, newest first.
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { clock, percent, shortHash, size, visible } from '../lib/format.js';
import { titleOf } from '../lib/names.js';
import { reasonOf } from '../lib/verdict.js';
import { curl, routes } from '../api/routes.js';
import {
  clearLog, eventLog, eventTypes, isLogHeld, loadEarlier, setLogHeld, shownEvents, showsSystem, typeFilter,
} from '../state/events.js';
import { hrefOf } from '../state/page.js';
import { nameOf, watchPeers } from '../state/peers.js';
import { Button, CopyButton, withText } from '../components/controls.js';
import { Card, Empty, Page } from '../components/page.js';

/** @import { LoggedEvent } from '../state/events.js' */

/** @type {(d: any) => string} `d` is the data of an event, which is any JSON */
const hashOf = (d) => (d.hash ? titleOf(d) : '');
/** Other events may name a peer that the node has forgotten. @type {(id: string) => string} */
const peerName = (id) => visible(nameOf(id) ||
  eventLog.value.find(({ data }) => data.id === id && data.name)?.data.name) || shortHash(id);
/** @type {(d: any) => string} */
const peerOf = (d) => visible(d.name) || (d.id ? peerName(d.id) : '');

/** @type {Record<string, string>} */
const docNews = { neighbor_up: 'node connected', neighbor_down: 'node disconnected' };

/**
 * One line for each type of event. The technical cause is in the JSON behind the line.
 * @type {Record<string, (d: any) => string>}
 */
const eventTexts = {
  blob_added: (d) => `${hashOf(d)} added, ${size(d.file?.size ?? d.size)}`,
  blob_state: (d) => `${hashOf(d)} is ${d.state}`,
  blob_removed: (d) => `${hashOf(d)} removed`,
  tag: (d) => `${d.name} ${d.hash ? `points to ${hashOf(d)}` : 'removed'}`,
  transfer: (d) => `${hashOf(d)} ${d.state}` +
    (d.size ? `, ${percent(d.bytes_done, d.size)} %` : '') +
    (d.error ? `: ${reasonOf(d)}` : ''),
  peer: (d) => `${peerOf(d)}: ${d.news === 'state' ? d.state : d.news}`,
  discovery: (d) => `${d.source}: ${d.state}` + (d.error ? `, ${d.error}` : ''),
  doc: (d) => `${peerOf(d)}: ${docNews[d.news] ?? d.news.replace('_', ' ')}` +
    (d.peer ? `, ${peerName(d.peer)}` : '') +
    (d.error ? `: ${d.error}` : ''),
  p2p: (d) => `p2p: ${d.state}` + (d.error ? `, ${d.error}` : ''),
  access: (d) => `${peerName(d.peer)} may not read ` +
    `the ${d.kind} ${shortHash(d.id)}`,
  task_error: (d) => `The task ${d.task} failed`,
  image: (d) => `${d.name}:${d.version} ${d.news}`,
  channel: (d) => `${d.name}:${d.channel} ${d.version ? `points to ${d.version}` : 'deleted'}`,
  replicas: (d) => `${d.name}:${d.version} has ${d.online} of ${d.wanted} replicas`,
  member: (d) => `${peerOf(d)}: ${d.news}`,
  config: (d) => (d.news === 'deleted' ? `${d.name} deleted`
    : `${d.name}: revision ${d.revision} ${d.news}${d.node ? ` on ${d.node_name || peerName(d.node)}` : ''}`),
  service: (d) => `${d.name} ${d.news} on ${d.node_name || peerName(d.node)}`,
  request_failed: (d) => `The request ${d.request_id} failed with status ${d.status}`,
  reset: (d) => `events were lost${d.reason ? `: ${d.reason}` : ''}`,
};

/** @type {(e: LoggedEvent) => string} */
const textOf = ({ type, data }) =>
  (data.news === 'many' ? `${data.count ?? 'Many'} more` : eventTexts[type]?.(data) ?? '');

/** @type {(e: LoggedEvent) => boolean} */
const isBad = (e) =>
  ['reset', 'task_error'].includes(e.type) || e.data.state === 'failed' ||
  ['failed', 'too_few', 'offline'].includes(e.data.news);

/** @param {{ e: LoggedEvent }} props */
const EventRow = ({ e }) => html`
  <li class="event" data-type=${e.type}>
    <span class="num muted">${e.at ? clock(e.at) : 'earlier'}</span>
    <span class=${`state ${isBad(e) ? 'bad' : ''}`}>${e.type}</span>
    <details><summary>${visible(textOf(e))}</summary>
      <pre>${e.id ? `id ${e.id}\n` : ''}${JSON.stringify(e.data, null, 2)}</pre>
    </details>
  </li>`;

const EventList = () => (shownEvents.value.length
  ? html`<ol class="events" aria-label="Events, newest first">
      ${shownEvents.value.map((e) => html`<${EventRow} key=${e.n} e=${e} />`)}</ol>`
  : html`<${Empty} icon="logs" title="No matching events yet.">New events appear automatically.</${Empty}>`);

const curlLine = () => curl('GET', routes.events({ types: typeFilter.value }))
  .replace('curl ', 'curl -N ');

export function Events() {
  useEffect(watchPeers, []);
  useEffect(() => {
    loadEarlier();
  }, []);
  return html`
    <${Page} title="Events" about="What this node reports to the clients of its API, newest first."
      back=${{ href: hrefOf('logs'), title: 'Logs' }} actions=${html`
        <${Button} onClick=${clearLog}>Clear</${Button}>
        <${Button} icon=${isLogHeld.value ? 'play' : 'pause'} aria-pressed=${isLogHeld.value}
          onClick=${() => setLogHeld(!isLogHeld.value)}>${isLogHeld.value ? 'Resume' : 'Pause'}</${Button}>`}>
      <${Card} actions=${html`
        <select id="event-type" class="narrow" aria-label="Type" value=${typeFilter.value}
          onChange=${withText((text) => { typeFilter.value = text; })}>
          <option value="">All types</option>
          ${eventTypes.map((type) => html`<option key=${type} value=${type}>${type}</option>`)}
        </select>
        <label class="check"><input type="checkbox" checked=${showsSystem.value}
          onChange=${() => { showsSystem.value = !showsSystem.value; }} />Show system documents</label>
        <span class="spring"></span>
        <${CopyButton} text=${curlLine()} what="Curl command" label="curl" />`}>
        <${EventList} />
      </${Card}>
    </${Page}>`;
}
