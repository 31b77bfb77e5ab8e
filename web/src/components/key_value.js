// The viewer and the editor of a value, for consistent keys and for documents.
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { describeValue, hexLines, indented, keyBase64, keyText, readable, textOf } from '../lib/documents.js';
import { exact, size } from '../lib/format.js';
import { coloured, faultOf, syntaxOf } from '../lib/syntax.js';
import { Problem, asProblem } from '../api/client.js';
import { newGuard } from '../state/conflicts.js';
import { curl } from '../state/curl.js';
import { shownBytes } from '../state/documents.js';
import { lostAt } from '../state/events.js';
import { complain, confirmDiscard, say } from '../state/page.js';
import { Button, confirmLoss, CopyButton, elementsOf, Field, FormErrorText, watchInput, withText } from './controls.js';
import { KeyName } from './key_list.js';

/** @import { Key, Store, Value } from '../lib/documents.js' */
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
 * `why` is the reason that the key cannot be changed. `path` is the URL of the value, if it has one.
 * @param {{ entry: Key, path?: string, why: string, onEdit: () => void, onDelete: () => void }} props
 */
export const ValueActions = ({ entry, path, why, onEdit, onDelete }) => html`
  <div class="action-row">
    <${Button} kind="small" icon="edit" scope="docs:write" why=${why} onClick=${onEdit}>Edit<//>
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
        <h2 class="file-name" id="value-title" tabindex="-1">${entry ? html`<${KeyName} of=${entry} />` : 'New key'}</h2>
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
  if (!v?.bytes.length) return 'This value has not been fetched yet.';
  if (v.total > v.bytes.length) return 'This value is too long to edit.';
  return textOf(v.bytes) == null || v.bytes.includes(0) ? 'This value is binary.'
    : 'This text contains carriage returns (as in CRLF line endings), which the editor would remove.';
}

const askToDiscard = () => confirmLoss({
  title: 'Discard your changes?', confirm: 'Discard', lost: 'Your changes to this key have not been saved.',
});

/** The part of a guarded change that saving and deleting share. @type {(store: Store, key: Key, shown: Value | null) => Omit<import('../state/conflicts.js').Change<Value, unknown>, 'write'>} */
const changeOf = (store, key, shown) => ({
  what: `The key ${keyText(key)}`, shown, read: () => store.read(key, shown), etagOf: (it) => it.version, describe: describeValue,
});

/**
 * The `run` of a dialog that deletes a key whose value was `shown`. `more` overrides parts of the change.
 * @type {(store: Store, key: Key, shown: Value, guard: import('../state/conflicts.js').Guard, more?: object) => Promise<unknown>}
 */
export const deleteGuarded = (store, key, shown, guard, more) =>
  guard({ ...changeOf(store, key, shown), wanted: '', write: (condition) => store.remove(key, condition), ...more });

/** @type {(store: Store, key: Key, shown: Value, onDeleted: () => void) => Promise<unknown>} */
export const removeKey = (store, key, shown, onDeleted) => confirmLoss({
  title: 'Delete this key?',
  confirm: 'Delete',
  lost: html`The key <strong class="file-name">${keyText(key)}</strong> and its value are deleted on all nodes.`,
  run: async (answer, form, guard) => {
    await deleteGuarded(store, key, shown, guard);
    onDeleted();
    say('The key was deleted');
  },
});

/**
 * `entry` is null for a new key. `value` is the key's current value; a save depends on the one that the form opened with.
 * `onSaved` may reload the key. `onDone` closes the form, and gets the key after a save. It does not run
 * if the user has continued to type, or has left the form.
 * @param {{ store: Store, entry: Key | null, value: Value | null, prefix?: string, why?: string, hasTtl?: boolean,
 *   onSaved?: () => unknown, onDone: (key?: Key) => void }} props
 */
export function ValueForm({ store, entry, value, prefix = '', why, hasTtl, onSaved, onDone }) {
  const form = useRef(/** @type {HTMLFormElement | null} */ (null));
  const [guard] = useState(newGuard);
  const [start] = useState(value);
  const old = entry ? editable(start) : '';
  const [name, setName] = useState(prefix);
  const [text, setText] = useState(old ?? '');
  const [typedTtl, setTtl] = useState(/** @type {string | null} */ (null));
  const [file, setFile] = useState(/** @type {File | null} */ (null));
  const [error, setError] = useState(/** @type {FormError | null} */ (null));
  const [isBusy, setBusy] = useState(false);
  const fault = useFault(entry ? entry.key ?? '' : name, text);
  // An untouched field follows the key, so that overwriting a value keeps another writer's time to live.
  const ttl = typedTtl ?? String((value ?? start)?.ttl ?? '');
  // A binary value is written back unchanged, so that its time to live can be edited.
  const kept = hasTtl ? start?.bytes : null;
  const body = file ?? (old == null ? kept : new TextEncoder().encode(text));
  const draft = JSON.stringify([name, text, typedTtl, file?.name]);
  const [savedDraft, setSavedDraft] = useState(draft);
  const isChanged = draft !== savedDraft;
  const conflict = error?.conflict;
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
  /** @param {Key} [key] */
  const close = (key) => {
    confirmDiscard.value = null; // `onDone` may change the address
    onDone(key);
  };
  /** @param {Event} event */
  const save = async (event) => {
    event.preventDefault();
    if (isBusy || !body) return undefined;
    if (!entry && !name) return setError({ message: 'Enter a key.' });
    const key = entry ?? { key: name };
    const isAsSent = watchInput(form.current);
    setBusy(true);
    setError(null);
    try {
      await guard({
        ...changeOf(store, key, start),
        wanted: body instanceof File || old == null ? undefined : describeValue({ bytes: body, total: body.length, version: '', ttl: Number(ttl) }),
        write: (condition) => store.put(key, body, condition, ttl.trim()),
      });
      await onSaved?.();
      say('The value was saved');
      setSavedDraft(draft);
      if (isAsSent()) close(key);
    } catch (thrown) {
      if (form.current) setError(asProblem(thrown));
      else complain(thrown, `Saving ${keyText(key)}`);
    }
    return setBusy(false);
  };
  /** @param {Event} event */
  const overwrite = (event) => {
    conflict?.accept();
    return save(event);
  };
  const whyNoSave = why || (body ? '' : 'Choose a file first.');

  // A conflict stays while the user merges the other value into the draft.
  return html`
    <form class="value-form" ref=${form} onSubmit=${save} onInput=${() => conflict || setError(null)} novalidate>
      ${!entry && html`<${Field} label="Key" id="new-key" placeholder="config/name" value=${name}
        onInput=${withText((it) => { setName(it); setError(null); })} />`}
      ${old == null ? html`
        <p class="note">${whyNotEditable(start)} You can replace it with a file.</p>`
        : !file && html`
        <${Field} label="Value" id="new-value" rows="10" value=${text} onInput=${withText(setText)} />
        ${text && fault && html`<p class="muted" role="status">${fault}</p>`}
        ${readable(text) !== text && html`<p class="muted">The text contains characters
          that are invisible or change the direction of writing.</p>`}`}
      ${file && html`<p class="note file-name">${keyText({ key: file.name })}, ${size(file.size)}</p>`}
      ${hasTtl && html`<${Field} label="Time to live, in seconds" inputmode="decimal" placeholder="never expires"
        hint="The key is deleted after this time, unless it is saved or renewed again."
        value=${ttl} onInput=${withText(setTtl)} />`}
      <div class="action-row">
        <${Button} type="submit" kind="primary" why=${whyNoSave} aria-busy=${isBusy}>Save<//>
        <${Button} onClick=${() => close()}>Cancel<//>
        <span class="button file-button">From a file…
          <input type="file" aria-label="Value from a file" onChange=${chooseFile} /></span>
      </div>
      <${FormErrorText} error=${error} />
      ${conflict && html`<div class="action-row">
        <${Button} kind="danger" why=${whyNoSave} onClick=${overwrite}>${conflict.now ? 'Overwrite it' : 'Create it again'}<//>
        <${Button} onClick=${() => close()}>Discard my changes<//></div>`}
    </form>`;
}
