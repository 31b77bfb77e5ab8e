// The viewer and the editor of a value, for consistent keys and for documents.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { hexLines, indented, keyBase64, keyText, readable, textOf } from '../lib/documents.js';
import { exact, size } from '../lib/format.js';
import { coloured, faultOf, syntaxOf } from '../lib/syntax.js';
import { Problem, asProblem } from '../api/client.js';
import { curl } from '../state/curl.js';
import { shownBytes } from '../state/documents.js';
import { lostAt } from '../state/events.js';
import { confirmDiscard, say } from '../state/page.js';
import { Button, confirmLoss, CopyButton, elementsOf, Field, FormErrorText, withText } from './controls.js';

/** @import { Key } from '../lib/documents.js' */
/** @import { Value } from '../state/documents.js' */
/** @import { FormError } from './controls.js' */

// ---- reading ----------------------------------------------------------------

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

/** Returns the error in a value of this key, or ''. */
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
export function Coloured({ text, name }) {
  return coloured(text, syntaxOf(name, text)).map(([kind, piece]) =>
    (kind ? html`<span class=${`code-${kind}`}>${piece}</span>` : piece));
}

/** @param {{ v: Value, name: string }} props `name` is the key, whose extension selects the syntax */
export function ValueText({ v, name: key }) {
  const [wanted, setWanted] = useState('');
  const forms = formsOf(v);
  const [form, text] = forms.find(([name]) => name === wanted) ?? forms[0];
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
    <pre class="value" tabindex="0" role="group" aria-label="Value">${form === 'Hex' ? text()
      : html`<${Coloured} text=${text()} name=${key} />`}</pre>
    ${v.total > v.bytes.length && html`
      <p class="muted">Showing the first ${size(shownBytes)} of ${size(v.total)}. Download it to
        see the rest.</p>`}`;
}

/**
 * A safe name for a download: keys may hold "..", slashes and anything else.
 * @type {(entry: Key) => string}
 */
const fileName = (entry) =>
  (keyText(entry).split('/').pop() ?? '').replace(/[^\w.-]+/g, '_').replace(/^\.+/, '') || 'value';

/**
 * `why` is the reason that the key cannot be changed, and `whyNoEdit` applies to Edit alone. `path`
 * is the URL of the value, if it has one.
 * @param {{ entry: Key, path?: string, why: string, whyNoEdit?: string, onEdit: () => void,
 *   onDelete: () => void }} props
 */
export const ValueActions = ({ entry, path, why, whyNoEdit, onEdit, onDelete }) => html`
  <div class="action-row">
    <${Button} kind="small" icon="edit" scope="docs:write" why=${why || whyNoEdit} onClick=${onEdit}>Edit<//>
    <${Button} kind="small" icon="trash" scope="docs:write" why=${why} onClick=${onDelete}>Delete…<//>
    ${path && html`
      <${Button} kind="small" icon="download" download=${fileName(entry)} href=${path}>Download<//>
      <${CopyButton} text=${curl('GET', path)} what="Curl command" label="curl" />`}
  </div>`;

/**
 * The card beside the list. `entry` is null for a new key.
 * @param {{ entry: Key | null, isEditing: boolean, onClose: () => void, children?: unknown }} props
 */
export function ValueCard({ entry, isEditing, onClose, children }) {
  const card = useRef(/** @type {HTMLElement | null} */ (null));
  const id = entry && keyBase64(entry);
  // In a narrow window, the card is above the list and may be out of sight.
  useEffect(() => {
    card.current?.scrollIntoView({ block: 'nearest' });
  }, [id]);
  // Entering and leaving the form removes the button that has the focus.
  useLayoutEffect(() => {
    if (isEditing || document.activeElement === document.body)
      elementsOf(card.current, isEditing ? 'textarea, input' : 'h2')[0]?.focus();
  }, [id, isEditing]);
  useLayoutEffect(() => () => {
    if (card.current?.contains(document.activeElement))
      elementsOf(document.body, '.key-name[tabindex="0"], #key-prefix').pop()?.focus();
  }, []);
  const close = () => {
    elementsOf(document.body, `[data-key="${id}"] .key-name`)[0]?.focus();
    onClose();
  };
  return html`
    <section class="card value-card" ref=${card} aria-labelledby="value-title">
      <div class="card-head">
        <h2 class="file-name" id="value-title" tabindex="-1">${entry ? keyText(entry) : 'New key'}</h2>
        <${Button} kind="small" onClick=${close}>Close<//>
      </div>
      ${children}
    </section>`;
}

// ---- writing ----------------------------------------------------------------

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

/** Why `editable()` refuses a value. @type {(value: Value | null) => string} */
function whyNotEditable(v) {
  if (!v || v.total > v.bytes.length) return 'This value is too long to edit.';
  return textOf(v.bytes) == null || v.bytes.includes(0) ? 'This value is binary.'
    : 'This text contains carriage returns (as in CRLF line endings), which the editor would remove.';
}

const askToDiscard = () => confirmLoss({
  title: 'Discard your changes?', confirm: 'Discard', lost: 'Your changes to this key have not been saved.',
});

const overtaken = 'This key has changed while you were editing.';

/**
 * Writes `body` if the key still has `version`, or does not exist if there is no version.
 * @typedef {(key: Key, body: File | Uint8Array, version?: string) => Promise<void>} Save
 */

/**
 * `entry` is null for a new key. `value` is the key's current value, which may change while the form
 * is open. `children` are more fields, and `hasMoreChanges` says that one of them was changed.
 * @param {{ entry: Key | null, value: Value | null, prefix: string, why?: string, onSave: Save,
 *   onCancel: () => void, hasMoreChanges?: boolean, children?: unknown }} props
 */
export function ValueForm({ entry, value, prefix, why, onSave, onCancel, hasMoreChanges, children }) {
  const [start] = useState(value); // the value that is replaced
  const old = entry ? editable(start) : '';
  const [startName] = useState(prefix);
  const [name, setName] = useState(prefix);
  const [text, setText] = useState(old ?? '');
  const [file, setFile] = useState(/** @type {File | null} */ (null));
  const [error, setError] = useState(/** @type {FormError | null} */ (null));
  const [isBusy, setBusy] = useState(false);
  const fault = useFault(entry ? entry.key ?? '' : name, text);
  const isOvertaken = !isBusy && value?.version !== start?.version;
  // A binary value is written back unchanged, so that the other fields can be edited.
  const kept = children && start?.total === start?.bytes.length ? start?.bytes : null;
  const body = file ?? (old == null ? kept : new TextEncoder().encode(text));
  const isChanged = hasMoreChanges || file != null || text !== (old ?? '') || name !== startName;
  useLayoutEffect(() => {
    confirmDiscard.value = isChanged ? askToDiscard : null;
    return () => { confirmDiscard.value = null; };
  }, [isChanged]);
  useEffect(() => {
    if (!lostAt.value && error instanceof Problem && error.code === 'unreachable')
      setError({ message: 'The node did not confirm your change.', hint: 'It may have been applied. The node is responding now, so you can save again.' });
  }, [lostAt.value]);

  /** @param {{ currentTarget: HTMLInputElement }} event */
  const chooseFile = ({ currentTarget }) => setFile(currentTarget.files?.[0] ?? null);
  /** @param {string} [version] */
  const save = async (version) => {
    if (isBusy || !body) return undefined;
    if (!entry && !name) return setError({ message: 'Enter a key.' });
    setBusy(true);
    setError(null);
    try {
      await onSave(entry ?? { key: name }, body, version);
      return say('The value was saved');
    } catch (thrown) {
      const problem = asProblem(thrown);
      if (problem.code !== 'precondition_failed') setError(problem);
      else setError(entry ? { message: overtaken, hint: 'Check its current value.' }
        : { message: 'This key already exists. Select it in the list.' });
    }
    return setBusy(false);
  };
  /** @param {Event} event */
  const submit = (event) => {
    event.preventDefault();
    save(start?.version);
  };
  /** @param {(text: string) => void} set */
  const typed = (set) => withText((it) => {
    set(it);
    setError(null);
  });
  const whyNoSave = why || (body ? '' : 'Choose a file first.');

  return html`
    <form class="value-form" onSubmit=${submit} novalidate>
      ${!entry && html`<${Field} label="Key" id="new-key" placeholder="config/name" value=${name}
        onInput=${typed(setName)} />`}
      ${old == null ? html`
        <p class="note">${whyNotEditable(start)} You can replace it with a file.</p>`
        : !file && html`
        <${Field} label="Value" id="new-value" rows="10" value=${text} onInput=${typed(setText)} />
        ${text && fault && html`<p class="muted" role="status">${fault}</p>`}
        ${readable(text) !== text && html`<p class="muted">The text contains characters
          that are invisible or change the direction of writing.</p>`}`}
      ${file && html`<p class="note file-name">${keyText({ key: file.name })}, ${size(file.size)}</p>`}
      ${children}
      <div class="action-row">
        <${Button} type="submit" kind="primary" why=${isOvertaken ? overtaken : whyNoSave}
          aria-busy=${isBusy}>Save<//>
        <${Button} onClick=${onCancel}>Cancel<//>
        <span class="button file-button">From a file…
          <input type="file" aria-label="Value from a file" onChange=${chooseFile} /></span>
      </div>
      ${isOvertaken ? html`
        <p class="note warn" role="alert">${overtaken} ${
          value ? 'Its value is now:' : 'The key no longer exists.'}</p>
        ${value && html`<${ValueText} v=${value} name=${entry?.key ?? ''} />`}
        <div><${Button} kind="danger" why=${whyNoSave} onClick=${() => save(value?.version)}>
          ${value ? 'Overwrite it' : 'Create it again'}<//></div>`
        : html`<${FormErrorText} error=${error} />`}
    </form>`;
}
