// The response to a request of the API explorer: a body or a live stream, and the values in it that
// other operations accept.
import { useEffect, useMemo, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { hexLines, indented, readable } from '../../lib/documents.js';
import { clock, count, duration, milliseconds, percent, size, visible } from '../../lib/format.js';
import { isJson, usesOf } from '../../lib/openapi.js';
import { api, carry, exchanges } from '../../state/explorer.js';
import { Badge, Bar, Button, Copied, CopyButton, Field, Menu, withText } from '../controls.js';
import { Card } from '../page.js';
import { Code, Fold, toneOf } from './parts.js';
/** @import { Exchange } from '../../api/exchange.js' */
/** @import { Operation } from '../../lib/openapi.js' */

const [mostCharacters, mostHexBytes] = [50_000, 256];

/** Null if the body is not text. A truncated body may end within a character. @param {Exchange} exchange */
export function bodyText({ bytes, state }) {
  try {
    return bytes?.includes(0) ? null : new TextDecoder('utf-8', { fatal: true }).decode(bytes, { stream: state !== 'complete' });
  } catch {
    return null;
  }
}

/** @type {(text: string) => any} */
function parsed(text) {
  try {
    return JSON.parse(text);
  } catch {
    return null;
  }
}

/** Successive states of one object begin alike, so their summary has only the changed fields. @type {(data: string, previous?: string) => string} */
function changesOf(data, previous = '') {
  const [now, before] = [parsed(data), parsed(previous)];
  if (!now?.id || now.id !== before?.id) return data;
  return Object.keys(now).filter((name) => JSON.stringify(now[name]) !== JSON.stringify(before[name]))
    .map((name) => `${name}: ${JSON.stringify(now[name])}`).join(', ') || 'no change';
}

/** The values of an object, or of one item of a list, with the operations that accept them. @param {{ source: Operation, json: any }} props */
function NextRequests({ source, json }) {
  const [index, setIndex] = useState(0);
  /** @type {any[]} */
  const records = Array.isArray(json?.items) ? json.items : [json];
  const record = Object(records[index]);
  const rows = Object.keys(record).filter((field) => record[field] && typeof record[field] === 'string')
    .map((field) => ({ field, uses: usesOf(api.value?.operations ?? [], source, field) })).filter(({ uses }) => uses.length);
  return (rows.length > 0 || index > 0) && html`
    <div class="next-requests" role="group" aria-label="Values for the next request">
      ${records.length > 1 && html`<${Field} label="Item" value=${index} onInput=${withText((text) => setIndex(Number(text)))}
        options=${records.map((it, i) => [i, visible(it.name || it.key || it.id || it.hash || i + 1)])} />`}
      ${rows.map(({ field, uses }) => html`
        <div><span class="muted">${field}</span><${Copied} text=${record[field]} what=${field[0].toUpperCase() + field.slice(1)} />
          <${Menu} label=${`Use in another request: ${field}`} face="Use in" items=${uses.map((use) =>
            ({ label: `${use.operation.method} · ${use.operation.summary}`, run: () => carry(use, record, field) }))} /></div>`)}
    </div>`;
}

/** @param {{ source: Operation, of: Exchange, bytes: Uint8Array<ArrayBuffer> }} props */
function Body({ source, of, bytes }) {
  const text = bodyText(of);
  const json = of.response?.ok && parsed(text ?? '');
  const isComplete = of.state === 'complete';
  const shown = text === null ? hexLines(bytes.subarray(0, mostHexBytes)) : (isJson(of.type ?? '') && indented(text)) || text;
  const isPart = !isComplete || shown.length > mostCharacters || (text === null && bytes.length > mostHexBytes);
  // This type keeps the browser from running a page or script in the response.
  const copy = useMemo(() => URL.createObjectURL(new Blob([bytes], { type: 'application/octet-stream' })), [bytes]);
  useEffect(() => () => URL.revokeObjectURL(copy), [copy]);
  return html`
    ${json && html`<${NextRequests} source=${source} json=${json} />`}
    <div class=${text === null ? 'hex' : ''}><${Code} text=${readable(shown.slice(0, mostCharacters))} label="Response body" /></div>
    <div class="button-row">
      ${isComplete ? html`<${Button} kind="small" icon="download" href=${copy} download=${isJson(of.type ?? '') ? 'response.json' : 'response.bin'}>Save<//>`
        : of.request.method === 'GET' && html`<${Button} kind="small" icon="download" href=${of.request.path} download="">Download all<//>`}
      ${isComplete && text && html`<${CopyButton} text=${text} what="Response" label="Copy" />`}
      ${isPart && html`<span class="muted">Only the beginning is shown.</span>`}
    </div>`;
}

/** @param {{ label: string, done: number, total: number }} props */
const Progress = ({ label, done, total }) => html`
  <div class="progress-cell"><${Bar} label=${label} percent=${percent(done, total)} />
    <span class="num">${size(done)} of ${size(total)}</span></div>`;

/** @typedef {NonNullable<Exchange['messages']>[number]} Message */

/** @param {{ of: Message }} props */
const MessageData = ({ of: { id, data } }) => html`
  ${id && html`<p class="muted">id <code>${visible(id)}</code></p>`}<${Code} text=${readable(indented(data) ?? data)} label="Data" />`;

/** @param {{ of: Message, previous?: Message }} props */
const MessageRow = ({ of, previous }) => useMemo(() => html`
  <li><${Fold} summary=${html`<span class="muted num">${clock(of.time)}</span> <strong>${visible(of.event)}</strong>
    ${' '}<code>${visible(changesOf(of.data, previous?.data).slice(0, 200))}</code>`}><${MessageData} of=${of} /><//></li>`, [of]);

/** @param {{ messages: Message[] }} props */
function Messages({ messages }) {
  const total = messages[0]?.number ?? 0;
  const transfer = parsed(messages[0]?.data);
  return html`
    ${transfer?.size > 0 && transfer.bytes_done >= 0 && html`<${Progress} label="Transfer" done=${transfer.bytes_done} total=${transfer.size} />`}
    <p class="muted">${total ? `${count(total, 'event')}, newest first${total > messages.length ? `; the latest ${messages.length} are kept` : ''}` : 'No events.'}</p>
    <ol class="messages" aria-label="Events">${messages.map((it, i) => html`
      <${MessageRow} key=${it.number} of=${it} previous=${messages[i + 1]} />`)}</ol>`;
}

/** @param {Exchange} exchange */
function stateText({ state, response, messages }) {
  if (state === 'failed') return response ? 'The connection broke.' : 'No response. Check the connection, and that a chosen file has not changed.';
  if (state === 'running') return messages ? 'Live' : response ? 'Receiving…' : 'Waiting…';
  return state === 'stopped' ? 'Stopped.' : messages ? 'The stream has ended.' : '';
}

/** @param {{ of: Operation }} props */
export function ResponseCard({ of }) {
  const exchange = exchanges.value[of.id];
  // The card is below the form, and grows when the body is complete.
  useEffect(() => {
    if (document.activeElement?.closest('form.request'))
      document.querySelector('.response')?.scrollIntoView({ block: 'nearest' });
  }, [exchange?.response, exchange?.bytes]);
  return useMemo(() => {
    if (!exchange) return null;
    const { request: { body }, state, response, sent = 0, received = 0, bytes, messages, ms } = exchange;
    const length = Number(response?.headers.get('Content-Length'));
    const headers = [...response?.headers ?? []];
    const amount = state === 'truncated' ? (length ? size(length) : `over ${size(received)}`) : size(received);
    return html`
      <${Card} title="Response" className="response" actions=${html`
        ${response && html`<span class="muted num">${amount} · ${ms < 2000 ? milliseconds(ms) : duration(ms / 1000)}</span>`}
        <span role="status">${stateText(exchange)}${' '}
          ${response && html`<${Badge} tone=${toneOf(response.status)}>${response.status} ${response.statusText}<//>`}</span>`}>
        ${state === 'running' && !response && body instanceof File && html`<${Progress} label="Upload" done=${sent} total=${body.size} />`}
        ${response?.redirected && html`<p class="muted wrap">Redirected to <code>${response.url}</code></p>`}
        ${messages ? html`<${Messages} messages=${messages} />`
          : bytes && bytes.length > 0 && html`<${Body} source=${of} of=${exchange} bytes=${bytes} />`}
        ${response && html`<${Fold} summary=${count(headers.length, 'header')} startsOpen=${!exchange.type}>
          <${Code} text=${headers.map((pair) => pair.join(': ')).join('\n')} label="Response headers" /><//>`}
      <//>`;
  }, [exchange]);
}
