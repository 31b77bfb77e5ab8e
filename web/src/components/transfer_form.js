// The form that starts a transfer.
import { useState } from 'preact/hooks';
import { html } from 'htm/preact';
import {
  isPeer, parseParts, parseTime, rangesHint, recognise, splitPeers, timeHint,
} from '../lib/input.js';
import { baseName, utf8Of } from '../lib/file_names.js';
import { visible } from '../lib/format.js';
import { titleOf } from '../lib/names.js';
import { speedValue } from '../lib/limits.js';
import { shareOrJoin } from '../lib/problems.js';
import { asProblem, call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { curl } from '../state/curl.js';
import { findFile } from '../state/files.js';
import { isInCluster } from '../state/node.js';
import { hrefOf } from '../state/page.js';
import { transferChanged, transfers } from '../state/transfers.js';
import { Button, copy, FormErrorText, SpeedField, watchInput, withText } from './controls.js';
import { contentOf } from './files/file_actions.js';
import { PrioritySelect } from './transfers.js';
/** @import { FormError } from './controls.js' */

const advice = {
  unknown: 'This is not a file name, a ticket (blob…) or a hash (64 hex digits).',
  node: 'This ticket identifies a node, not a file. Paste the ticket of a share, ' +
    'or enter the file’s hash and name the node as a source.',
};

/** @typedef {{ what: string, peers: string, tag: string, priority: Rest.Priority,
 *   cap: string, time: string, first: string }} Fields */

/** @type {Fields} */
const nothing = {
  what: '', peers: '', tag: '', priority: 'normal', cap: '', time: '', first: '',
};

/**
 * The optional part of the request. Fields with their default are left out.
 * @type {(form: Fields) => { wishes: Rest.TransferStart, error?: undefined } |
 *   { wishes?: undefined, error: string }}
 */
function wishesOf({ tag, priority, cap, time, first }) {
  const speed = speedValue(cap);
  const deadline = parseTime(time);
  const ranges = parseParts(first);
  if (deadline == null) return { error: timeHint };
  if (ranges == null) return { error: rangesHint };
  /** @type {Rest.TransferStart} */
  const wishes = {};
  if (speed) wishes.max_bps = speed;
  if (deadline) wishes.deadline_s = deadline;
  if (ranges.length) wishes.ranges = ranges;
  if (tag.trim()) wishes.tag = tag.trim();
  if (priority !== 'normal') wishes.priority = priority;
  return { wishes };
}

/**
 * The body of the request, or what is wrong with the fields.
 * @type {(form: Fields) => { body: Rest.TransferStart, error?: undefined } |
 *   { body?: undefined, error: string }}
 */
function requestOf(form) {
  const found = recognise(form.what);
  const peers = splitPeers(form.peers);
  const wrong = peers.find((p) => !isPeer(p));
  if (found.kind === 'empty') return { error: 'Enter a name, a ticket or a hash.' };
  if (found.kind === 'unknown' || found.kind === 'node')
    return { error: advice[found.kind] };
  if (wrong)
    return { error: `“${wrong}” is not a node address. Use the form id@ip:port.` };
  const { wishes, error } = wishesOf(form);
  if (error != null) return { error };
  const body = { [found.kind]: found.value, ...wishes };
  if (found.kind === 'hash' && peers.length) body.peers = peers;
  // Without it a collection arrives as separate blobs. A single blob is not affected.
  if (found.kind === 'ticket') body.keep = 'collection';
  return { body };
}

/** The request that keeps a file's current content on this node. @type {(name: string) => Promise<Rest.TransferStart>} */
async function requestForName(name) {
  const file = await findFile(utf8Of(name));
  if (file) return { ...contentOf(file), keep: 'collection', name: baseName(file.file_name ?? name) };
  throw Object.assign(new Error(`No file is named “${visible(name)}”${isInCluster() ? '' : ', and this node is not in a cluster'}.`), {
    hint: isInCluster() ? 'Enter the complete name as Files shows it, a ticket or a hash.'
      : 'Share the file on the node that has it, and enter the ticket. To find files by name, form a cluster under Nodes.' });
}

/**
 * Adds what only the other nodes know: the hash of a name, and whether a hash is that of a collection.
 * @type {(body: Rest.TransferStart) => Promise<Rest.TransferStart>}
 */
async function resolved({ name, ...body }) {
  if (name) return { ...await requestForName(name), ...body };
  if (!body.hash) return body;
  const { matches } = await call('GET', routes.resolve({ what: body.hash, peers: 'true' }));
  return matches[0]?.format === 'hash_seq'
    ? { ...body, format: 'hash_seq', keep: 'collection' } : body;
}

/**
 * @param {{ id: string, label: string, remark?: string, value: string, hint?: string,
 *   onInput: (text: string) => void, grow?: boolean }} props
 */
const Field = ({ id, label, remark, value, hint, onInput, grow }) => html`
  <div class=${`field${grow ? ' grow' : ''}`}>
    <label for=${id}>${label}${remark && html` <span class="muted">(${remark})</span>`}</label>
    <input id=${id} type="text" autocomplete="off" spellcheck=${false}
      placeholder=${hint} value=${value} onInput=${withText(onInput)} />
  </div>`;

/**
 * A handler for the text of a field.
 * @typedef {(name: keyof Fields) => (value: string) => void} Set
 */

/** @param {{ form: Fields, set: Set }} props */
const MoreFields = ({ form, set }) => html`
  <details class="more-fields">
    <summary>More options</summary>
    <div class="fields">
      <${SpeedField} id="fetch-cap" label="Speed limit" value=${form.cap}
        onInput=${set('cap')} />
      <${Field} id="fetch-time" label="Deadline" hint="never, or 10 min"
        value=${form.time} onInput=${set('time')} />
      <${Field} id="fetch-first" label="Ranges to fetch first" hint="0-16 MiB, …"
        value=${form.first} onInput=${set('first')} />
    </div>
  </details>`;

/**
 * A refused transfer leaves the list of active ones at once, so the form reports it.
 * @type {(transfer?: Rest.Transfer) => FormError | null}
 */
const refusalOf = (transfer) => (transfer?.error?.code === 'not_found'
  ? { message: 'No node has the file, or shares it with this node.', hint: shareOrJoin } : null);

/** @param {{ isBare?: boolean }} props `isBare`: a title above it says what it is for */
export function TransferForm({ isBare }) {
  const [form, setForm] = useState(nothing);
  const [error, setError] = useState(/** @type {FormError | null} */ (null));
  const [startedId, setStartedId] = useState('');
  const [busy, setBusy] = useState(false);
  const kind = recognise(form.what).kind;
  const latest = transfers.value?.find((it) => it.id === startedId);
  /** @type {Set} */
  const set = (name) => (value) => {
    setForm((old) => ({ ...old, [name]: value }));
    setStartedId('');
    setError(null);
  };

  /** @param {Event} event */
  const start = async (event) => {
    event.preventDefault();
    const { body, error: wrong } = requestOf(form);
    if (wrong != null) return setError({ message: wrong });
    const isAsSent = watchInput(event.currentTarget);
    setBusy(true);
    try {
      const started = await call('POST', routes.transfers(), await resolved(body));
      transferChanged(started);
      setStartedId(started.id);
      if (isAsSent()) setForm(nothing);
      setError(null);
    } catch (problem) {
      setError(asProblem(problem));
    }
    return setBusy(false);
  };
  const copyCurl = () => {
    const { body, error: wrong } = requestOf(form);
    if (wrong != null) setError({ message: wrong });
    else resolved(body).then((it) => copy(curl('POST', routes.transfers(), { body: it }), 'Curl command'),
      (problem) => setError(asProblem(problem)));
  };

  return html`
    <form class="transfer-form" onSubmit=${start} novalidate>
      <div class="field grow">
        <label class=${isBare ? 'offscreen' : ''} for="fetch-what">Name, ticket or hash</label>
        <input id="fetch-what" type="text" autocomplete="off" spellcheck=${false}
          placeholder="File name, ticket (blob…) or hash" value=${form.what}
          aria-invalid=${String(Boolean(error))}
          aria-describedby=${error ? 'fetch-error' : undefined}
          onInput=${withText(set('what'))} />
      </div>
      ${kind === 'hash' && html`
        <${Field} id="fetch-peers" grow label="Source nodes" remark="optional"
          hint="id@ip:port, …" value=${form.peers} onInput=${set('peers')} />`}
      ${kind !== 'empty' && html`
        <${Field} id="fetch-tag" label="Tag" remark="optional" value=${form.tag}
          onInput=${set('tag')} />
        <div class="field short">
          <label for="fetch-priority">Priority</label>
          <${PrioritySelect} id="fetch-priority" className="" value=${form.priority}
            onChange=${set('priority')} />
        </div>
        <${MoreFields} form=${form} set=${set} />`}
      <div class="form-actions">
        <${Button} type="submit" kind="primary" scope="blobs:write" disabled=${busy}>
          ${busy ? 'Starting…' : 'Fetch'}<//>
        <button type="button" class="button curl" onClick=${copyCurl}
          title="Copy this request as a curl command">curl</button>
      </div>
      <${FormErrorText} error=${error ?? refusalOf(latest)} id="fetch-error" />
      ${latest?.state === 'completed' && html`
        <p class="fetched" role="status"><a href=${hrefOf('files', latest.hash)}>${titleOf(latest)}</a> is on this node.</p>`}
    </form>`;
}
