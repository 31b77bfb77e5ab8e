// The keys of a document, and the value of the chosen one.
import { html } from 'htm/preact';
import { ago, exact, shortHash, size, visible } from '../lib/format.js';
import { routes } from '../api/routes.js';
import { curl } from '../state/curl.js';
import {
  authorOf, chooseKey, chosen, chosenKey, docPeers, docStore, freshKeys, isEditing, keyPrefix, keys,
  newKey, readValue, setPrefix, shownDoc, showsDeleted, switchKey,
} from '../state/documents.js';
import { now } from '../state/node.js';
import { route } from '../state/page.js';
import { Button, CopyButton } from './controls.js';
import { whyReadOnly } from './document.js';
import { KeyList, Preview } from './key_list.js';
import { removeKey, ValueActions, ValueCard, ValueForm, ValueText } from './key_value.js';
import { Empty, Pending } from './page.js';
/** @import { Key, Value } from '../lib/documents.js' */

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
  { title: 'Value', className: 'preview', cell: ({ held, value, value_b64: bytes, value_omitted: why, size: length }) => (held || !length
    ? html`<${Preview} text=${value} otherwise=${!length ? 'deleted' : bytes ? 'binary' : why === 'too_large' ? 'large value' : ''} />`
    : html`<span class="state warn">not fetched yet</span>`) },
  { title: 'Size', className: 'num', cell: (entry) => html`<span title=${exact(entry.size)}>${size(entry.size)}</span>` },
  { title: 'Written', className: 'num second', cell: (entry) => ago(entry.timestamp, now.value) },
  { title: 'By', className: 'extra', cell: (entry) => html`<${Author} id=${entry.author} />` },
];

const emptyText = () => (docPeers.value.length && !shownDoc.value?.last_sync
  ? 'This node has no keys of this document, and has not synced it yet.' : 'This document is empty.');

function toggleDeleted() {
  showsDeleted.value = !showsDeleted.value;
  keys.firstPage();
}

export const DocKeys = () => html`
  <${KeyList} title="Keys" list=${keys} prefix=${keyPrefix.value} onPrefix=${setPrefix}
    chosen=${chosenKey.value === newKey ? null : chosenKey.value} onChoose=${switchKey}
    columns=${columns} fresh=${freshKeys.value}
    empty=${html`<${Empty} icon="keys" title=${emptyText()} />`}
    actions=${html`<label class="check"><input type="checkbox" checked=${showsDeleted.value}
      onChange=${toggleDeleted} />Show deleted keys</label><${CopyButton} what="Curl command" label="curl"
      text=${curl('GET', routes.docEntries(route.value.id, { prefix: keyPrefix.value }))} />`} />`;

// ---- the value --------------------------------------------------------------

/** @typedef {Rest.DocEntry & { content: Value | null }} Entry */

/** `author` selects an entry that has been replaced. @param {{ entry: Entry, author?: string }} props */
function Content({ entry, author }) {
  if (entry.content?.bytes.length) return html`<${ValueText} v=${entry.content} name=${entry.key ?? ''} />`;
  const fetchValue = async () => {
    if (!(await readValue(route.value.id, entry, { timeout: '30', author })).bytes.length) throw new Error('No node has delivered it.');
    await chosen.load();
  };
  return html`
    <p class="note"><strong>This value has not been fetched yet.</strong>${' '}
      ${size(entry.size)}, <code title=${entry.hash}>${shortHash(entry.hash)}</code></p>
    <div><${Button} kind="small" doing="Fetching the value" onClick=${fetchValue}>Fetch it now<//></div>`;
}

/**
 * The values of other writers that the current entry hides. An entry does not say which value its writer had
 * seen, so a concurrent edit cannot be told from an ordinary one.
 * @param {{ history: Entry[] }} props
 */
const Replaced = ({ history }) => history.map((entry, i) => {
  const newer = history[i - 1];
  return entry.size > 0 && entry.hash !== history[0].hash && html`
    <div class="replaced" key=${entry.author}>
      <p class="hint">Written by <${Author} id=${entry.author} /> ${ago(entry.timestamp, now.value)}, and${' '}
        ${newer.size ? 'replaced' : 'deleted'} by <${Author} id=${newer.author} /> ${ago(newer.timestamp, now.value)}:</p>
      <${Content} entry=${entry} author=${entry.author} />
    </div>`;
});

/** @param {{ entry: Key | null }} props `entry` is null for a new key */
function ChosenValue({ entry }) {
  const store = docStore(route.value.id);
  const history = chosen.items.value;
  const problem = chosen.problem.value;
  const value = history?.[0]?.content;
  if (!entry || isEditing.value)
    return html`<${ValueForm} store=${store} entry=${entry} value=${entry && value} prefix=${keyPrefix.value}
      onDone=${(/** @type {Key} */ saved) => chooseKey(saved ?? entry)} />`;
  if (!history || problem) return html`<${Pending} of=${{ problem, reload: chosen.load }} what="the value" />`;
  return html`
    ${value ? html`
      <${ValueActions} entry=${entry} path=${routes.docEntry(route.value.id, entry)} why=${whyReadOnly(shownDoc.value)}
        onEdit=${() => { isEditing.value = true; }} onDelete=${() => removeKey(store, entry, value, () => switchKey(null))} />
      <${Content} entry=${history[0]} />` : html`<p class="note"><strong>This key was deleted.</strong></p>`}
    <${Replaced} history=${history} />`;
}

export function DocValue() {
  const entry = chosenKey.value === newKey ? null : chosenKey.value;
  return chosenKey.value && html`
    <${ValueCard} entry=${entry} isEditing=${!entry || isEditing.value} onClose=${() => switchKey(null)}>
      <${ChosenValue} key=${!entry} entry=${entry} />
    <//>`;
}
