// The keys of a document, and the value of the chosen one.
import { useEffect, useRef, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import {
  foldersAbove, foldersOf, hexLines, indented, isSameKey, keyBase64, keyText,
  readable, textOf,
} from '../lib/documents.js';
import { ago, exact, shortHash, size, visible } from '../lib/format.js';
import { coloured, faultOf, syntaxOf } from '../lib/syntax.js';
import { asProblem } from '../api/client.js';
import { curl, routes } from '../api/routes.js';
import {
  authorOf, chooseKey, chosenKey, chosenValue, freshKeys, isEditing, keyPrefix, keys,
  keyVersions, loadValue, setPrefix, shownAuthor, shownBytes, shownDoc, valueProblem,
} from '../state/documents.js';
import { now } from '../state/node.js';
import { route, say } from '../state/page.js';
import { CopyButton, elementsOf, FormErrorText, Pager, ProblemBox, withText } from './controls.js';
import { removeKey, saveValue } from './document.js';

/** @import { Value } from '../state/documents.js' */
/** @import { FormError } from './controls.js' */

// ---- the list ---------------------------------------------------------------

const mostFolders = 30;

/** @param {{ id: string }} props */
function Author({ id }) {
  const { isOwn, name, node } = authorOf(id);
  if (isOwn) return html`<span title=${`Author ${id}`}>this node</span>`;
  return html`<span title=${`Author ${id}`}>
    ${visible(name) || html`<code>${(node ?? id).slice(0, 10)}</code>`}</span>`;
}

/** @type {Record<string, number>} */
const steps = { ArrowDown: 1, ArrowUp: -1 };

/**
 * The Tab key reaches one key of the list; arrow keys move to the others.
 * @param {KeyboardEvent & { currentTarget: HTMLElement }} event
 */
function moveBetween(event) {
  const step = steps[event.key];
  if (!step) return;
  const all = elementsOf(event.currentTarget, '.key-name');
  const next = all[all.findIndex((it) => it === document.activeElement) + step];
  if (!next) return;
  event.preventDefault();
  next.focus();
}

/**
 * @param {{ entry: Rest.DocEntry, isChosen: boolean, isFresh: boolean,
 *   isStop: boolean }} props `isStop`: the Tab key reaches it
 */
const KeyRow = ({ entry, isChosen, isFresh, isStop }) => html`
  <tr class=${`${isChosen ? 'selected' : ''} ${isFresh ? 'fresh' : ''}`}
    data-key=${keyBase64(entry)}>
    <th scope="row"><button type="button" class="link-button key-name"
      aria-pressed=${String(isChosen)} tabindex=${isStop ? 0 : -1}
      onClick=${() => chooseKey(entry)}>${keyText(entry)}</button></th>
    <td class="num" title=${exact(entry.size)}>${size(entry.size)}
      ${!entry.held && html`<br /><span class="state warn">not fetched yet</span>`}</td>
    <td class="num second">${ago(entry.timestamp, now.value)}</td>
    <td class="extra"><${Author} id=${entry.author} /></td>
  </tr>`;

/**
 * The folders above the current prefix, and those below it.
 * @param {{ list: Rest.DocEntry[] }} props
 */
function Folders({ list }) {
  const above = foldersAbove(keyPrefix.value);
  const below = foldersOf(list, keyPrefix.value);
  if (above.length === 1 && !below.length) return null;
  /** @param {string} path */
  const last = (path) => visible(path.slice(path.lastIndexOf('/', path.length - 2) + 1));
  return html`
    <nav class="folders" aria-label="Key prefixes">
      ${above.map((path) => html`
        <button type="button" class="link-button" key=${path}
          aria-current=${path === keyPrefix.value ? 'true' : undefined}
          onClick=${() => setPrefix(path)}>${path ? last(path) : 'All'}</button>`)}
      ${below.slice(0, mostFolders).map(([path]) => html`
        <button type="button" class="tag folder" key=${path}
          onClick=${() => setPrefix(path)}>${last(path)}</button>`)}
    </nav>`;
}

// Debounced: the list is reloaded when typing pauses.
let typing = 0;
const typePrefix = withText((text) => {
  clearTimeout(typing);
  typing = setTimeout(() => setPrefix(text), 300);
});

/** @param {{ list: Rest.DocEntry[] }} props */
function KeyTable({ list }) {
  const chosen = chosenKey.value;
  const at = chosen?.hash ? list.findIndex((e) => isSameKey(chosen, e)) : -1;
  return html`
    <div class="table-box keys-box">
      <table class="table keys">
        <caption class="offscreen">Keys</caption>
        <thead><tr><th scope="col">Key</th><th scope="col" class="num">Size</th>
          <th scope="col" class="num second">Written</th>
          <th scope="col" class="extra">By</th></tr></thead>
        <tbody onKeyDown=${moveBetween}>${list.map((e, i) => html`
          <${KeyRow} key=${keyBase64(e)} entry=${e}
            isChosen=${i === at} isStop=${i === Math.max(0, at)}
            isFresh=${freshKeys.value.has(keyBase64(e))} />`)}</tbody>
      </table>
    </div>`;
}

function KeysOfPage() {
  const list = keys.items.value;
  if (keys.problem.value && !list)
    return html`<${ProblemBox} problem=${keys.problem.value}
      doing="Loading the keys" onRetry=${keys.load} />`;
  if (!list) return html`<p class="muted">Loading…</p>`;
  return html`
    <${Folders} list=${list} />
    ${list.length ? html`<${KeyTable} list=${list} />` : html`
      <div class="empty"><p><strong>${keyPrefix.value ? 'No key has this prefix.'
        : 'This document is empty.'}</strong></p></div>`}
    <${Pager} list=${keys} label="Pages of keys" />`;
}

export const KeyList = () => html`
  <section class="card keys-card" aria-labelledby="keys-title">
    <div class="card-head">
      <h2 id="keys-title">Keys</h2>
      <span class="spring"></span>
      <label class="offscreen" for="key-prefix">Keys that begin with</label>
      <input id="key-prefix" class="search" type="search" placeholder="Begins with…"
        autocomplete="off" spellcheck=${false} value=${keyPrefix.value}
        onInput=${typePrefix} />
      <${CopyButton} text=${curl('GET', routes.docEntries(route.value.id, { prefix: keyPrefix.value }))}
        what="Curl command" label="curl" />
      ${shownDoc.value?.capability === 'write' && html`
        <button type="button" class="button small" onClick=${() => chooseKey({})}>New key</button>`}
    </div>
    <${KeysOfPage} />
  </section>`;

// ---- the value --------------------------------------------------------------

/**
 * The names of the forms that a value can be shown in, each with its text. The first
 * one is shown unless another is chosen.
 * @type {(value: Value) => [string, () => string][]}
 */
function formsOf({ bytes, total }) {
  const text = textOf(bytes) ?? (total > bytes.length ? textOf(wholeLetters(bytes)) : null);
  const json = text != null && total === bytes.length ? indented(text) : null;
  /** @type {[string, () => string][]} */
  const forms = [['Hex', () => hexLines(bytes)]];
  if (text != null) forms.unshift(['Text', () => readable(text)]);
  if (json != null) forms.unshift(['JSON', () => readable(json)]);
  return forms;
}

/**
 * Without a character at the end whose bytes are not all there.
 * @param {Uint8Array} bytes
 */
function wholeLetters(bytes) {
  let end = bytes.length;
  while (end > 0 && (bytes[end - 1] & 0xc0) === 0x80) end--;
  return bytes.subarray(0, Math.max(0, end - 1));
}

/** What is wrong with a text of this key; '' when nothing is. */
/** @type {(key: string, text: string) => string} */
function useFault(key, text) {
  const [fault, setFault] = useState('');
  useEffect(() => {
    let isLast = true;
    const syntax = syntaxOf(key, text);
    faultOf(text, syntax).then((found) => {
      if (isLast) setFault(found && `This is not valid ${syntax.toUpperCase()}: ${found}.`);
    });
    return () => { isLast = false; };
  }, [key, text]);
  return fault;
}

/** @param {{ text: string, name: string }} props */
function Coloured({ text, name }) {
  return coloured(text, syntaxOf(name, text)).map(([kind, piece]) =>
    (kind ? html`<span class=${`code-${kind}`}>${piece}</span>` : piece));
}

/** @param {{ v: Value }} props */
function ValueText({ v }) {
  const [wanted, setWanted] = useState('');
  const forms = formsOf(v);
  const [form, text] = forms.find(([name]) => name === wanted) ?? forms[0];
  const key = chosenKey.value?.key ?? '';
  const isWhole = v.total === v.bytes.length;
  const fault = useFault(key, form !== 'Hex' && isWhole ? textOf(v.bytes) ?? '' : '{}');
  return html`
    <div class="value-head">
      <div class="segments" role="group" aria-label="Shown as">
        ${forms.map(([name]) => html`
          <button type="button" class="button small" key=${name}
            aria-pressed=${String(name === form)} onClick=${() => setWanted(name)}>${name}</button>`)}
      </div>
      <span class="facts-line" title=${exact(v.total)}>${size(v.total)}</span>
    </div>
    ${fault && html`<p class="note"><span class="state warn">Invalid</span> ${fault}</p>`}
    <pre class="value" tabindex="0" aria-label="Value">${form === 'Hex' ? text()
      : html`<${Coloured} text=${text()} name=${key} />`}</pre>
    ${v.total > v.bytes.length && html`
      <p class="muted">Showing the first ${size(shownBytes)} of ${size(v.total)}. Download it to
        see the rest.</p>`}`;
}

/**
 * A safe name for a download: keys may hold "..", slashes and anything else.
 * @type {(entry: Partial<Rest.DocEntry>) => string}
 */
const fileName = (entry) =>
  (keyText(entry).split('/').pop() ?? '').replace(/[^\w.-]+/g, '_').replace(/^\.+/, '') || 'value';

/** @param {{ entry: Partial<Rest.DocEntry>, mayWrite: boolean }} props */
const ValueActions = ({ entry, mayWrite }) => html`
  <div class="action-row">
    ${mayWrite && html`
      <button type="button" class="button small"
        onClick=${() => { isEditing.value = true; }}>Edit</button>
      <button type="button" class="button small" onClick=${() => removeKey(entry)}>Delete…</button>`}
    <a class="button small" download=${fileName(entry)}
      href=${routes.docEntry(route.value.id, entry)}>Download</a>
    <${CopyButton} text=${curl('GET', routes.docEntry(route.value.id, entry))}
      what="Curl command" label="curl" />
  </div>`;

/** @param {{ entry: Partial<Rest.DocEntry> }} props */
function ValueContent({ entry }) {
  const problem = valueProblem.value;
  if (problem?.code === 'doc_value_missing')
    return html`
      <div class="note"><p><strong>This value has not been fetched yet.</strong>${' '}
        ${size(entry.size)}, <code title=${entry.hash}>${shortHash(entry.hash ?? '')}</code></p></div>
      <div class="action-row"><button type="button" class="button small"
        onClick=${() => loadValue('30')}>Fetch it now</button></div>`;
  if (problem?.code === 'doc_key_not_found')
    return html`<p class="note"><strong>This key was deleted.</strong></p>`;
  if (problem)
    return html`<${ProblemBox} problem=${problem} doing="Loading the value"
      onRetry=${() => loadValue()} />`;
  if (!chosenValue.value) return html`<p class="muted">Loading…</p>`;
  return html`<${ValueText} v=${chosenValue.value} />`;
}

const nearMs = 60_000; // two values so close to each other were meant to be one

/** The last value of each author. */
function Versions() {
  const list = keyVersions.value;
  if (list.length < 2) return null;
  const isClose = Date.parse(list[0].timestamp) - Date.parse(list[1].timestamp) < nearMs;
  /** @param {string} author */
  const show = (author) => {
    shownAuthor.value = author;
    loadValue();
  };
  return html`
    <section aria-label="History">
      <h3>History</h3>
      ${isClose && list[0].hash !== list[1].hash && html`
        <p class="note"><span class="state warn">Conflict</span> Two nodes wrote different values
          within a minute. The latest value applies.</p>`}
      <ol class="versions">${list.map((e, i) => html`
        <li key=${e.author}><${Author} id=${e.author} />
          <span class="muted">${ago(e.timestamp, now.value)}, ${size(e.size)}${i === 0 && ', counts'}</span>
          <span class="spring"></span>
          <button type="button" class="button small"
            aria-pressed=${String((shownAuthor.value || list[0].author) === e.author)}
            onClick=${() => show(e.author)}>Show</button></li>`)}</ol>
    </section>`;
}

/**
 * Closes the value and moves the focus back to its key in the list.
 * @param {Partial<Rest.DocEntry>} entry
 */
function closeValue(entry) {
  chooseKey(null);
  elementsOf(document.body, `[data-key="${keyBase64(entry)}"] .key-name`)[0]?.focus();
}

export function ValueCard() {
  const card = useRef(/** @type {HTMLElement | null} */ (null));
  const entry = chosenKey.value;
  const isNew = entry?.hash == null;
  // In a narrow window the card is above the list, perhaps out of sight.
  useEffect(() => {
    card.current?.scrollIntoView({ block: 'nearest' });
  }, [entry && !isNew && keyBase64(entry)]);
  if (!entry) return null;
  return html`
    <section class="card value-card" ref=${card} aria-labelledby="value-title">
      <div class="card-head">
        <h2 class="file-name" id="value-title">${isNew ? 'New key' : keyText(entry)}</h2>
        <span class="spring"></span>
        <button type="button" class="button small" onClick=${() => (isNew ? chooseKey(null) : closeValue(entry))}>Close</button>
      </div>
      ${isEditing.value
        ? html`<${ValueForm} key=${isNew ? '' : keyText(entry)} entry=${entry} isNew=${isNew} />`
        : html`
          <${ValueActions} entry=${entry} mayWrite=${shownDoc.value?.capability === 'write'} />
          <${ValueContent} entry=${entry} />
          <${Versions} />`}
    </section>`;
}

// ---- writing a value --------------------------------------------------------

/**
 * The text to edit. Null for a value that a text field would change: one with
 * carriage returns or zero bytes, one that is no text, or one that was not read whole.
 * @type {(value: Value | null) => string | null}
 */
function editable(v) {
  if (!v || v.total > v.bytes.length) return null;
  const text = textOf(v.bytes);
  return text == null || /[\r\0]/.test(text) ? null : text;
}

const overtaken = {
  message: 'Someone else changed this key while you were editing.',
  hint: 'Copy your text, then leave this form to see the new value.',
};

/** @param {{ entry: Partial<Rest.DocEntry>, isNew: boolean }} props */
function ValueForm({ entry, isNew }) {
  const [start] = useState(chosenValue.value); // the value that is replaced
  const old = isNew ? '' : editable(start);
  const [name, setName] = useState('');
  const [text, setText] = useState(old ?? '');
  const [file, setFile] = useState(/** @type {File | null} */ (null));
  const [error, setError] = useState(/** @type {FormError | null} */ (null));
  const [busy, setBusy] = useState(false);
  const fault = useFault(isNew ? name : entry.key ?? '', text);

  /** @param {{ currentTarget: HTMLInputElement }} event */
  const chooseFile = ({ currentTarget }) => setFile(currentTarget.files?.[0] ?? null);
  const leave = () => {
    if (isNew) return chooseKey(null);
    isEditing.value = false;
    return loadValue();
  };
  /** @param {Event} event */
  const submit = async (event) => {
    event.preventDefault();
    const body = file ?? new TextEncoder().encode(text);
    const at = isNew ? { key: name } : entry;
    if (isNew && !name) return setError({ message: 'Enter a key.' });
    if (!(body instanceof File ? body.size : body.length))
      return setError({ message: 'The value must not be empty.' });
    setBusy(true);
    setError(null);
    try {
      if (await saveValue(at, body, isNew ? { unless: '*' } : { version: start?.version }))
        return say('The value was saved');
    } catch (thrown) {
      const problem = asProblem(thrown);
      if (problem.code !== 'precondition_failed') setError(problem);
      else setError(isNew
        ? { message: 'This key already exists. Select it in the list.' }
        : overtaken);
    }
    return setBusy(false);
  };

  return html`
    <form class="value-form" onSubmit=${submit} novalidate>
      ${isNew && html`
        <div class="field"><label for="new-key">Key</label>
          <input id="new-key" type="text" autocomplete="off" spellcheck=${false}
            placeholder="config/name" value=${name}
            onInput=${withText((it) => { setName(it); setError(null); })} /></div>`}
      ${old == null ? html`
        <p class="note">This value is binary or too long to edit. You can replace it with a file.</p>`
        : !file && html`
        <div class="field"><label for="new-value">Value</label>
          <textarea id="new-value" rows="12" spellcheck=${false} value=${text}
            onInput=${withText((it) => { setText(it); setError(null); })}></textarea>
          ${text && fault && html`<p class="muted" role="status">${fault}</p>`}
          ${readable(text) !== text && html`<p class="muted">The text contains characters
            that are invisible or change the direction of writing.</p>`}</div>`}
      ${file && html`<p class="note file-name">${keyText({ key: file.name })}, ${size(file.size)}</p>`}
      <div class="action-row">
        <button type="submit" class="button primary" disabled=${busy || (old == null && !file)}>
          ${busy ? 'Saving…' : 'Save'}</button>
        <button type="button" class="button" onClick=${leave}>Cancel</button>
        <span class="button file-button">From a file…
          <input type="file" aria-label="Value from a file"
            onChange=${chooseFile} /></span>
      </div>
      <${FormErrorText} error=${error} />
    </form>`;
}
