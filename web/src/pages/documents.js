// Documents: the list, or one document.
import { useEffect, useMemo, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { totalsOf } from '../lib/documents.js';
import { ago, numberText } from '../lib/format.js';
import { formerName, isEmptyFormer, isSystemDoc } from '../lib/names.js';
import { routes } from '../api/routes.js';
import { curl } from '../state/curl.js';
import {
  addDoc, docProblem, docs, docsProblem, forgetShownDoc, isDocsCut, listenToDoc, loadDoc,
  loadDocs, newKey, shownDoc, switchKey, watchDoc, watchDocs,
} from '../state/documents.js';
import { isInCluster, now } from '../state/node.js';
import { go, hrefOf, route, say } from '../state/page.js';
import { watchPeers } from '../state/peers.js';
import { ask, Badge, Button, Command, CopyButton, Field, Menu } from '../components/controls.js';
import {
  docActions, DocFacts, docName, DocPolicyCard, DocSyncCard, whyReadOnly,
} from '../components/document.js';
import { DocKeys, DocValue } from '../components/document_keys.js';
import { Card, Empty, Page, Pending, Table } from '../components/page.js';

// ---- the list ---------------------------------------------------------------

/** @param {Rest.Doc} doc */
const kindOf = (doc) => (isSystemDoc(doc) ? 'System' : doc.shared ? (isInCluster() ? 'On all nodes' : 'This node only')
  : formerName.test(doc.name ?? '') ? 'From a former cluster'
    : doc.capability === 'read' ? 'Read only' : '');

/** @type {{ title?: string, className?: string, cell: (doc: Rest.Doc) => unknown }[]} */
const columns = [
  { title: 'Document', cell: (doc) => html`<a href=${hrefOf('docs', doc.id)}>${docName(doc)}</a>${' '}
    ${kindOf(doc) && html`<${Badge}>${kindOf(doc)}<//> `}
    ${doc.missing > 0 && html`<${Badge} tone="warn">${numberText(doc.missing)} not fetched<//>`}` },
  { title: 'Keys', className: 'num', cell: (doc) => totalsOf(doc).keys },
  { title: 'Size', className: 'num', cell: (doc) => totalsOf(doc).size },
  { title: 'Live nodes', className: 'num extra', cell: (doc) => numberText(doc.peers) },
  { title: 'Last sync', className: 'num extra',
    cell: (doc) => (doc.syncing ? html`<${Badge} tone="busy">Syncing<//>` : ago(doc.last_sync, now.value)) },
  { cell: (doc) => html`<${Menu} label=${`More for ${docName(doc)}`} items=${docActions(doc)} />` },
];

/** @param {boolean} isJoin */
const openDocForm = (isJoin) => ask({
  title: isJoin ? 'Join a document' : 'New document',
  confirm: isJoin ? 'Join' : 'Create',
  body: html`
    ${isJoin && html`<${Field} label="Ticket" id="doc-ticket" name="ticket" placeholder="doc…" required
      hint="Copy the ticket from the document’s page on another node." />`}
    <${Field} label="Name on this node" id="doc-name" name="name" placeholder="notes" required
      pattern=".*\\S.*" title="Enter a name." />`,
  run: async ({ name, ticket }) => {
    const doc = await addDoc({ name: name.trim(), ...isJoin && { ticket: ticket.trim() } });
    say(`${docName(doc)} was added`);
    go('docs', doc.id);
  },
});

function AllDocs() {
  useEffect(watchDocs, []);
  const [showsSystem, setShowsSystem] = useState(false);
  const list = docs.value?.filter((doc) => !isEmptyFormer(doc) && (showsSystem || !isSystemDoc(doc)));
  return html`
    <${Page} title="Documents"
      about="A document holds replicated keys, which nodes can write even while disconnected."
      actions=${html`
        <${Button} scope="docs:write" onClick=${() => openDocForm(true)}>Join a document<//>
        <${Button} kind="primary" icon="plus" scope="docs:write" onClick=${() => openDocForm(false)}>
          New document<//>`}>
      <${Card} className="docs" title="On this node" actions=${html`
        <label class="check"><input type="checkbox" checked=${showsSystem}
          onChange=${() => setShowsSystem(!showsSystem)} />Show system documents</label>
        <${CopyButton} text=${curl('GET', routes.docs())} what="Curl command" label="curl" />`}>
        ${!list ? html`<${Pending} of=${{ problem: docsProblem.value, reload: loadDocs }} what="the documents" />`
          : list.length ? html`<${Table} label="Documents" rows=${list} columns=${columns}
            keyOf=${(/** @type {Rest.Doc} */ doc) => doc.id} />`
          : html`<${Empty} icon="file" title="No documents yet."
            actions=${html`<${Command} text="firn docs new notes" />`}>
            Select “New document”, or run this command.<//>`}
        ${isDocsCut.value && html`<p class="muted">Showing the first ${
          numberText(docs.value?.length ?? 0)} documents by name.</p>`}
      <//>
    <//>`;
}

// ---- one document -----------------------------------------------------------

function OneDoc() {
  useMemo(forgetShownDoc, []);
  useEffect(watchDoc, []);
  useEffect(listenToDoc, []);
  useEffect(watchPeers, []); // their names
  const doc = shownDoc.value;
  return html`
    <${Page} title=${doc ? docName(doc) : 'Document'} about=${doc && kindOf(doc)}
      back=${{ href: hrefOf('docs'), title: 'All documents' }}
      actions=${html`<${Button} kind="primary" icon="plus" scope="docs:write" why=${whyReadOnly(doc)}
        onClick=${() => switchKey(newKey)}>New key<//>`}>
      ${doc && !docProblem.value ? html`<${DocFacts} d=${doc} />`
        : html`<${Pending} of=${{ problem: docProblem.value, reload: loadDoc }} what="the document" />`}
      <div class="key-browser">
        <${DocKeys} />
        <div class="side"><${DocValue} /><${DocSyncCard} /><${DocPolicyCard} /></div>
      </div>
    <//>`;
}

export const Documents = () => (route.value.id
  ? html`<${OneDoc} key=${route.value.id} />` : html`<${AllDocs} />`);
