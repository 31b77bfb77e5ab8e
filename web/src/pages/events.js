// Events of the node, newest first.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { eventTexts, eventTypes } from '../lib/event_texts.js';
import { clock, visible } from '../lib/format.js';
import { routes } from '../api/routes.js';
import { curl } from '../state/curl.js';
import {
  clearLog, eventLog, isLogHeld, loadEarlier, setLogHeld, shownEvents, showsSystem, typeFilter,
} from '../state/events.js';
import { onEvents } from '../state/loading.js';
import { hrefOf } from '../state/page.js';
import { nameOf, watchPeers } from '../state/peers.js';
import { Button, CopyButton, withCode, withText } from '../components/controls.js';
import { nodeName } from '../components/lists.js';
import { Card, Empty, Page } from '../components/page.js';

/** @import { LoggedEvent } from '../state/events.js' */

/** Other events may name a peer that the node has forgotten. @type {(id: string) => string} */
const peerName = (id) => visible(nameOf(id) ||
  eventLog.value.find(({ data }) => data.id === id && data.name)?.data.name) || nodeName(id);

/** @type {(e: LoggedEvent) => string} */
const textOf = ({ type, data }) =>
  (data.news === 'many' ? `${data.count ?? 'Many'} more` : eventTexts[type]?.(data, peerName) ?? '');

/** @type {(e: LoggedEvent) => boolean} */
const isBad = (e) =>
  ['reset', 'task_error', 'refusal'].includes(e.type) || e.data.state === 'failed' ||
  ['failed', 'too_few', 'offline'].includes(e.data.news);

/** Its text names a file or tag, whose backticks are no markup. @type {(e: LoggedEvent) => boolean} */
const isAboutContent = (e) => /^(blob|file|tag|transfer)/.test(e.type);

/** @param {{ e: LoggedEvent }} props */
const EventRow = ({ e }) => html`
  <li class="event" data-type=${e.type}>
    <span class="num muted">${clock(e.at)}</span>
    <span class=${`state ${isBad(e) ? 'bad' : ''}`}>${e.type}</span>
    <details><summary>${(isAboutContent(e) ? visible : withCode)(textOf(e))}</summary>
      <pre>${e.id ? `id ${e.id}\n` : ''}${JSON.stringify(e.data, null, 2)}</pre>
    </details>
  </li>`;

/** An empty log claims nothing, because the earlier events may have failed to load. @param {{ isLoading: boolean }} props */
const EventList = ({ isLoading }) => (shownEvents.value.length
  ? html`<ol class="events" aria-label="Events, newest first">
      ${shownEvents.value.map((e) => html`<${EventRow} key=${e.n} e=${e} />`)}</ol>`
  : isLoading ? html`<p class="muted">Loading…</p>`
  : html`<${Empty} icon="logs" title=${eventLog.value.length ? 'No matching events yet.' : 'Waiting for events.'}>
      New events appear automatically.</${Empty}>`);

const curlLine = () => curl('GET', routes.events({ types: typeFilter.value }), { isStream: true });

export function Events() {
  useEffect(watchPeers, []);
  const [isLoading, setLoading] = useState(true);
  useEffect(() => {
    loadEarlier().then(() => setLoading(false));
    return onEvents([], loadEarlier);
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
        <${EventList} isLoading=${isLoading} />
      </${Card}>
    </${Page}>`;
}
