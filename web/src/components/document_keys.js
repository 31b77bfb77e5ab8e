// The keys of a document, and the value of the chosen one.
import { html } from 'htm/preact';
import { ago, exact, shortHash, size, visible } from '../lib/format.js';
import { routes } from '../api/routes.js';
import { curl } from '../state/curl.js';
import {
  authorOf, chooseKey, chosenKey, chosenValue, docPeers, freshKeys, isEditing, keyPrefix, keys,
  keyVersions, loadValue, setPrefix, shownAuthor, shownDoc, switchKey, valueProblem,
} from '../state/documents.js';
import { now } from '../state/node.js';
import { route } from '../state/page.js';
import { CopyButton, ProblemBox } from './controls.js';
import { removeKey, saveValue, whyReadOnly } from './document.js';
import { KeyList, Preview } from './key_list.js';
import { ValueActions, ValueCard, ValueForm, ValueText } from './key_value.js';
import { Empty } from './page.js';

// ---- the list ---------------------------------------------------------------

/** @param {{ id: string }} props */
function Author({ id }) {
  const { isOwn, name, node } = authorOf(id);
  if (isOwn) return html`<span title=${`Author ${id}`}>this node</span>`;
  return html`<span title=${`Author ${id}`}>
    ${visible(name) || html`<code>${(node ?? id).slice(0, 10)}</code>`}</span>`;
}

/** @type {{ title: string, className: string, cell: (entry: Rest.DocEntry) => unknown }[]} */
const columns = [
  { title: 'Value', className: 'preview', cell: ({ held, value, value_b64: bytes, value_omitted: why }) => (held
    ? html`<${Preview} text=${value} otherwise=${bytes ? 'binary' : why === 'too_large' ? 'large value' : ''} />`
    : html`<span class="state warn">not fetched yet</span>`) },
  { title: 'Size', className: 'num', cell: (entry) => html`<span title=${exact(entry.size)}>${size(entry.size)}</span>` },
  { title: 'Written', className: 'num second', cell: (entry) => ago(entry.timestamp, now.value) },
  { title: 'By', className: 'extra', cell: (entry) => html`<${Author} id=${entry.author} />` },
];

const emptyText = () => (docPeers.value.length && !shownDoc.value?.last_sync
  ? 'This node has no keys of this document, and has not synced it yet.' : 'This document is empty.');

export const DocKeys = () => html`
  <${KeyList} title="Keys" list=${keys} prefix=${keyPrefix.value} onPrefix=${setPrefix}
    chosen=${chosenKey.value?.hash ? chosenKey.value : null} onChoose=${switchKey}
    columns=${columns} fresh=${freshKeys.value}
    empty=${html`<${Empty} icon="keys" title=${emptyText()} />`}
    actions=${html`<${CopyButton} what="Curl command" label="curl"
      text=${curl('GET', routes.docEntries(route.value.id, { prefix: keyPrefix.value }))} />`} />`;

// ---- the value --------------------------------------------------------------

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
  return html`<${ValueText} v=${chosenValue.value} name=${entry.key ?? ''} />`;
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
          <span class="muted">${ago(e.timestamp, now.value)}, ${size(e.size)}${i === 0 && ', current'}</span>
          <span class="spring"></span>
          <button type="button" class="button small"
            aria-pressed=${String((shownAuthor.value || list[0].author) === e.author)}
            onClick=${() => show(e.author)}>Show</button></li>`)}</ol>
    </section>`;
}

export function DocValue() {
  const chosen = chosenKey.value;
  if (!chosen) return null;
  const entry = chosen.hash ? chosen : null;
  const cancel = () => {
    if (!entry) return chooseKey(null);
    isEditing.value = false;
    return loadValue();
  };
  // Without the version of the current value, a write could replace a change unnoticed.
  const whyNoEdit = chosenValue.value ? '' : 'The current value has not been loaded.';
  return html`
    <${ValueCard} entry=${entry} isEditing=${isEditing.value} onClose=${() => switchKey(null)}>
      ${isEditing.value || !entry ? html`
        <${ValueForm} key=${entry?.hash ?? ''} entry=${entry} value=${chosenValue.value}
          prefix=${keyPrefix.value} onSave=${saveValue} onCancel=${cancel} />` : html`
        <${ValueActions} entry=${entry} path=${routes.docEntry(route.value.id, entry)}
          why=${whyReadOnly(shownDoc.value)} whyNoEdit=${whyNoEdit}
          onEdit=${() => { isEditing.value = true; }} onDelete=${() => removeKey(entry)} />
        <${ValueContent} entry=${entry} />
        <${Versions} />`}
    <//>`;
}
