// Documents: the list with a form, or one document.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { ago, exact, numberText, shortHash, size } from '../lib/format.js';
import { asProblem } from '../api/client.js';
import { curl, routes } from '../api/routes.js';
import {
  addDoc, chooseKey, docs, docsProblem, isDocsCut, listenToDoc, loadAuthors,
  loadDocs, watchDoc, watchDocs,
} from '../state/documents.js';
import { now } from '../state/node.js';
import { go, hrefOf, route, say } from '../state/page.js';
import { watchPeers } from '../state/peers.js';
import {
  copy, CopyButton, FormErrorText, Menu, ProblemBox, withText,
} from '../components/controls.js';
import {
  docActions, DocFacts, docName, DocPolicyCard, DocSyncCard,
} from '../components/document.js';
import { KeyList, ValueCard } from '../components/document_keys.js';

/** @import { FormError } from '../components/controls.js' */

// ---- the list ---------------------------------------------------------------

/** @param {{ doc: Rest.Doc }} props */
const DocRow = ({ doc }) => html`
  <tr data-id=${doc.id}>
    <th scope="row"><a href=${hrefOf('docs', doc.id)}>${docName(doc)}</a>
      <span class="sub muted">${doc.name && html`<code>${shortHash(doc.id)}</code>`}
        ${doc.shared && html`<span title="Replicated to all nodes of the cluster">cluster</span>`}
        ${doc.capability === 'read' && html`<span>read only</span>`}</span></th>
    <td class="num">${numberText(doc.entries)}</td>
    <td class="num" title=${exact(doc.bytes)}>${size(doc.bytes)}</td>
    <td class="num second">${doc.missing ? html`
      <span class="state warn">${numberText(doc.missing)}</span>` : '0'}</td>
    <td class="num extra">${numberText(doc.peers)}</td>
    <td class="extra">${doc.syncing ? html`<span class="state busy">Syncing</span>`
      : ago(doc.last_sync, now.value)}</td>
    <td class="cell-menu"><${Menu} label=${`More for ${docName(doc)}`}
      items=${docActions(doc)} /></td>
  </tr>`;

const NoDocs = () => html`
  <div class="empty">
    <p><strong>No documents yet.</strong></p>
    <p>Create one above, or in a shell:</p>
    <p><code>firn docs new notes</code></p>
  </div>`;

function DocList() {
  const list = docs.value;
  if (docsProblem.value && !list)
    return html`<${ProblemBox} problem=${docsProblem.value}
      doing="Loading the documents" onRetry=${loadDocs} />`;
  if (!list) return html`<p class="muted">Loading…</p>`;
  if (!list.length) return html`<${NoDocs} />`;
  return html`
    <table class="table docs">
      <caption class="offscreen">Documents</caption>
      <thead><tr><th scope="col">Document</th><th scope="col" class="num">Keys</th>
        <th scope="col" class="num">Size</th>
        <th scope="col" class="num second" title="Values that have not been fetched yet">Missing</th>
        <th scope="col" class="num extra" title="Nodes that receive changes immediately">Live nodes</th>
        <th scope="col" class="extra">Last sync</th>
        <th scope="col"><span class="offscreen">Actions</span></th></tr></thead>
      <tbody>${list.map((d) => html`<${DocRow} key=${d.id} doc=${d} />`)}</tbody>
    </table>
    ${isDocsCut.value && html`<p class="muted">Showing the first
      ${numberText(list.length)} documents by name.</p>`}`;
}

// ---- the form ---------------------------------------------------------------

/** Creates a document, or joins the one of a ticket. */
function DocForm() {
  const [fields, setFields] = useState({ name: '', ticket: '' });
  const [error, setError] = useState(/** @type {FormError | null} */ (null));
  const [busy, setBusy] = useState(false);
  const name = fields.name.trim();
  const ticket = fields.ticket.trim();

  /** @param {'name' | 'ticket'} field */
  const type = (field) => withText((text) => {
    setFields({ ...fields, [field]: text });
    setError(null);
  });
  /** @param {Event} event */
  const submit = async (event) => {
    event.preventDefault();
    if (!name && !ticket)
      return setError({ message: 'Enter a name, or paste a ticket.' });
    setBusy(true);
    try {
      const doc = await addDoc({ name, ticket });
      say(`${docName(doc)} was added`);
      go('docs', doc.id);
    } catch (problem) {
      setError(asProblem(problem));
    }
    return setBusy(false);
  };
  const copyCurl = () => copy(ticket
    ? curl('POST', routes.docJoin(), { body: { ticket, name } })
    : curl('POST', routes.docs(), { body: { name: name || 'NAME' } }), 'Curl command');

  return html`
    <form class="transfer-form" onSubmit=${submit} novalidate>
      <div class="field">
        <label for="doc-name">Name on this node</label>
        <input id="doc-name" type="text" autocomplete="off" placeholder="notes"
          value=${fields.name} onInput=${type('name')} />
      </div>
      <div class="field grow">
        <label for="doc-ticket">Ticket, to join a document of another node</label>
        <input id="doc-ticket" type="text" autocomplete="off" spellcheck=${false}
          placeholder="doc…" value=${fields.ticket} onInput=${type('ticket')} />
      </div>
      <div class="form-actions">
        <button type="submit" class="button primary" disabled=${busy}>
          ${ticket ? 'Join' : 'Create'}</button>
        <button type="button" class="button curl" onClick=${copyCurl}
          title="Copy this request as a curl command">curl</button>
      </div>
      <${FormErrorText} error=${error} />
    </form>`;
}

// ---- the pages --------------------------------------------------------------

function AllDocs() {
  useEffect(watchDocs, []);
  return html`
    <main class="page" id="main" tabindex="-1">
      <section class="card" aria-labelledby="docs-title">
        <div class="card-head">
          <h2 id="docs-title">Documents</h2>
          <span class="spring"></span>
          <${CopyButton} text=${curl('GET', routes.docs())} what="Curl command"
            label="curl" />
        </div>
        <p class="muted">A document holds replicated keys, such as the configuration of a program.
          Every node that has joined it can read and write it, even while disconnected.</p>
        <${DocForm} />
        <${DocList} />
      </section>
    </main>`;
}

function OneDoc() {
  useEffect(watchDoc, []);
  useEffect(listenToDoc, []);
  useEffect(watchPeers, []); // their names
  useEffect(() => {
    chooseKey(null);
    loadAuthors();
  }, []);
  return html`
    <main class="page doc-page" id="main" tabindex="-1">
      <section class="card doc-card" aria-label="Document"><${DocFacts} /></section>
      <${ValueCard} />
      <${KeyList} />
      <div class="side"><${DocSyncCard} /><${DocPolicyCard} /></div>
    </main>`;
}

export const Documents = () => (route.value.id
  ? html`<${OneDoc} key=${route.value.id} />` : html`<${AllDocs} />`);
