// One document: actions, numbers, how it is synced, and its policy.
import { useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { keyText, totalsOf } from '../lib/documents.js';
import { ago, exact, milliseconds, numberText, shortHash, size, visible } from '../lib/format.js';
import { shareText } from '../lib/share.js';
import { changedMeanwhile } from '../lib/problems.js';
import { asProblem, call, find } from '../api/client.js';
import { routes } from '../api/routes.js';
import { curl } from '../state/curl.js';
import {
  docPeers, forgetDoc, loadPolicy, policy,
  policyProblem, putPolicy, shareDoc, shownDoc, syncNow,
} from '../state/documents.js';
import { whyNot, whyNotOnConsumer } from '../state/login.js';
import { now } from '../state/node.js';
import { complain, confirmDiscard, go, hrefOf, route, say } from '../state/page.js';
import { nameOf } from '../state/peers.js';
import { ask, Button, confirmLoss, Copied, copy, CopyButton, Fact, ProblemBox, unavailable, watchInput, withText }
  from './controls.js';

/** @import { MenuItem } from './controls.js' */

// ---- actions ----------------------------------------------------------------

/** @type {(doc: Rest.Doc) => string} */
export const docName = (doc) => visible(doc.name) || `Unnamed document ${shortHash(doc.id)}`;

/** @param {{ doc: Rest.Doc }} props */
const AboutDoc = ({ doc }) => html`
  <p><strong>${docName(doc)}</strong><br /><code class="wrap">${doc.id}</code></p>`;

/** @type {(doc: Rest.Doc, mode: Rest.DocCapability) => Promise<void>} */
async function copyTicket(doc, mode) {
  try {
    const share = await shareDoc(doc, mode);
    await copy(share.ticket, 'Ticket', shareText(share));
  } catch (problem) {
    complain(problem, `Sharing ${docName(doc)}`);
  }
}

/** @param {Rest.Doc} doc */
const shareToRead = (doc) => copyTicket(doc, 'read');

/** @param {Rest.Doc} doc */
async function shareToWrite(doc) {
  const sure = await ask({
    title: 'Share with write access?',
    confirm: 'Copy the ticket',
    body: html`<${AboutDoc} doc=${doc} />
      <p>Anyone with this ticket can write to the document. Revoking the share stops its syncs with
        this node, but the ticket contains the document’s secret, which cannot be changed.</p>`,
  });
  if (sure) await copyTicket(doc, 'write');
}

/** @param {Rest.Doc} doc */
const contentText = (doc) => `${numberText(doc.entries)} ${doc.entries === 1 ? 'entry' : 'entries'}, ${exact(doc.bytes)}`;

/** @param {Rest.Doc} doc */
async function removeDoc(doc) {
  const shown = await call('GET', routes.doc(doc.id));
  await confirmLoss({
    title: 'Remove this document from this node?',
    confirm: 'Remove',
    lost: html`<${AboutDoc} doc=${doc} />
      <p>All its keys (${contentText(shown)}) are deleted on this node. Other nodes keep their copies, and this
        node can join again with a ticket from one of them.</p>`,
    async run(_, __, guard) {
      // A document has no version that the node could compare, because each of its peers writes to it.
      await guard({
        what: docName(doc), shown, read: () => find(call('GET', routes.doc(doc.id)), 'doc_not_found'), describe: contentText, wanted: '',
        write() {
          confirmDiscard.value = null; // unsaved changes go with the document
          if (route.value.id === doc.id) go('docs'); // its page has nothing left to read
          return forgetDoc(doc);
        },
      });
      say(`${docName(doc)} was removed`);
    },
  });
}

/** @type {(doc: Rest.Doc | null) => string} */
export const whyReadOnly = (doc) => (doc?.shared && whyNotOnConsumer()) ||
  (doc?.capability === 'read' ? 'This node joined the document with a read ticket.' : '');

/** @type {(doc: Rest.Doc, mode: Rest.DocCapability) => string} */
function whyNotShareable(doc, mode) {
  if (doc.shareable === 'write' || doc.shareable === mode) return '';
  if (!doc.shareable) return 'This document stays on this node. Create a new document, and share that one.';
  return whyReadOnly(doc) || 'Only the members of its cluster may write this document.';
}

/** @type {(doc: Rest.Doc) => MenuItem[]} */
const mainActions = (doc) => [
  { label: 'Copy read ticket', why: whyNot('docs:write') || whyNotShareable(doc, 'read'),
    run: () => shareToRead(doc) },
  { label: 'Copy write ticket…', why: whyNot('docs:write', true) || whyNotShareable(doc, 'write'),
    run: () => shareToWrite(doc) },
  { label: 'Remove…', danger: true, scope: 'docs:write', run: () => removeDoc(doc),
    why: doc.shared ? 'A document of the cluster cannot be removed.' : '' },
];

/** @type {(doc: Rest.Doc) => MenuItem[]} */
export const docActions = (doc) => [
  { label: 'Copy id', run: () => copy(doc.id, 'Document id') },
  {
    label: 'Copy curl: list keys',
    run: () => copy(curl('GET', routes.docEntries(doc.id)), 'Curl command'),
  },
  ...mainActions(doc),
];

// ---- numbers ----------------------------------------------------------------

/** @param {{ d: Rest.Doc }} props */
export const DocFacts = ({ d }) => html`
  <section class="card doc-card" aria-label="Document">
    <dl class="facts doc-facts">
      <${Fact} name="Keys">${totalsOf(d).keys}</${Fact}>
      <${Fact} name="Size"><span title=${exact(d.value_bytes ?? d.bytes)}>${totalsOf(d).size}</span></${Fact}>
      <${Fact} name="Missing values">${numberText(d.missing)}</${Fact}>
      <${Fact} name="Live nodes">${numberText(d.peers)}</${Fact}>
      <${Fact} name="Last sync">${d.syncing > 0 ? html`<span class="state busy">Syncing</span>`
        : ago(d.last_sync, now.value)}</${Fact}>
      <${Fact} name="Id"><${Copied} text=${d.id} what="Document id" /></${Fact}>
    </dl>
    <div class="action-row">
      ${mainActions(d).map(({ label, scope, why, run }) => html`
        <${Button} key=${label} kind="small" scope=${scope} why=${why} onClick=${run}>${label}<//>`)}
      <${CopyButton} text=${curl('GET', routes.doc(d.id))} what="Curl command" label="curl" />
    </div>
  </section>`;

// ---- sync with each peer ----------------------------------------------------

/** @typedef {{ p: Rest.DocSyncPeer }} SyncProps */

/** @param {SyncProps} props */
const SyncState = ({ p }) => {
  if (p.syncing) return html`<span class="state busy">Syncing</span>`;
  if (p.error) return html`<span class="state bad">Failed</span>`;
  return p.neighbor ? html`<span class="state good" title="Receives changes immediately">Live</span>`
    : html`<span class="state">Known</span>`;
};

/** @param {SyncProps} props */
const SyncRow = ({ p }) => html`
  <tr data-id=${p.peer}>
    <th scope="row"><a href=${hrefOf('nodes', p.peer)} title=${p.peer}>
      ${visible(nameOf(p.peer)) || shortHash(p.peer)}</a></th>
    <td><${SyncState} p=${p} /></td>
    <td class="num">${ago(p.last_ok, now.value)}</td>
    <td class="num" title=${`${size(p.bytes_in)} in ${numberText(p.rounds)} messages`}>${numberText(p.entries_in)}</td>
    <td class="num" title=${size(p.bytes_out)}>${numberText(p.entries_out)}</td>
    <td class="num extra" title="Time from a write on that node to its arrival here">${
      p.lag_ms ? milliseconds(p.lag_ms) : '–'}</td>
  </tr>
  ${(p.error || p.refused > 0 || p.conflicts > 0) && html`
    <tr class="trouble"><td colspan="6">
      ${p.error && html`<span class="transfer-error">${visible(p.error)}</span> `}
      ${p.conflicts > 0 && html`<span class="muted">${numberText(p.conflicts)} older than the local value. </span>`}
      ${p.refused > 0 && html`<span class="transfer-error">${numberText(p.refused)} forged or malformed.</span>`}
    </td></tr>`}`;

function SyncButton() {
  const [busy, setBusy] = useState(false);
  const run = async () => {
    setBusy(true);
    try {
      await syncNow();
    } catch (problem) {
      complain(problem, 'Syncing');
    }
    setBusy(false);
  };
  return html`<${Button} kind="small" scope="docs:write" aria-busy=${busy}
    onClick=${run}>${busy ? 'Syncing…' : 'Sync now'}<//>`;
}

export const DocSyncCard = () => html`
  <section class="card sync-card" aria-labelledby="sync-title">
    <div class="card-head">
      <h2 id="sync-title">Sync</h2>
      <span class="spring"></span>
      <${CopyButton} text=${curl('GET', routes.docSync(route.value.id))}
        what="Curl command" label="curl" />
      <${SyncButton} />
    </div>
    ${docPeers.value.length ? html`
      <table class="table dense">
        <caption class="offscreen">Nodes that have this document</caption>
        <thead><tr><th scope="col">Node</th><th scope="col">State</th>
          <th scope="col" class="num">Last sync</th>
          <th scope="col" class="num" title="Keys received">In</th>
          <th scope="col" class="num" title="Keys sent">Out</th>
          <th scope="col" class="num extra">Lag</th></tr></thead>
        <tbody>${docPeers.value.map((p) => html`<${SyncRow} key=${p.peer} p=${p} />`)}</tbody>
      </table>` : shownDoc.value && html`
      <p class="muted">No other node is known to have this document. Another node
        can join with a ticket.</p>`}
  </section>`;

// ---- policy -----------------------------------------------------------------

// The policy says which values this node fetches.

/** @type {(value: Partial<Rest.DocPolicy>) => Promise<boolean>} */
async function changePolicy(value) {
  try {
    await putPolicy({ fetch: 'everything', ...policy.value, ...value });
    say('The policy was changed');
    return true;
  } catch (error) {
    complain(asProblem(error).code === 'precondition_failed'
      ? { message: changedMeanwhile }
      : error, 'Changing the policy');
    return false;
  }
}

/** @type {(rule: Rest.DocPolicyRule) => string} */
const ruleText = (rule) => (rule.key != null || rule.key_b64 != null
  ? `the key ${keyText(rule)}`
  : `keys that begin with ${keyText({ key: rule.prefix, key_b64: rule.prefix_b64 })}`);

/** @param {{ rule: Rest.DocPolicyRule, rest: Rest.DocPolicyRule[] }} props */
const Rule = ({ rule, rest }) => html`
  <li class="schedule-entry"><span class="file-name">${ruleText(rule)}</span>
    <${Button} kind="small" scope="docs:write" aria-label=${`Remove: ${ruleText(rule)}`}
      onClick=${() => changePolicy({ except: rest })}>Remove<//></li>`;

/** @param {{ rules: Rest.DocPolicyRule[] }} props */
function AddRule({ rules }) {
  const [kind, setKind] = useState('prefix');
  const [text, setText] = useState('');
  /** @param {Event} event */
  const add = async (event) => {
    event.preventDefault();
    const isAsSent = watchInput(event.currentTarget);
    if (text && await changePolicy({ except: [...rules, { [kind]: text }] }) && isAsSent()) setText('');
  };
  return html`
    <form class="rule-form" onSubmit=${add}>
      <label class="offscreen" for="rule-kind">Except</label>
      <select id="rule-kind" class="narrow" value=${kind}
        onChange=${withText(setKind)}>
        <option value="prefix">Keys that begin with</option>
        <option value="key">The key</option></select>
      <label class="offscreen" for="rule-text">Key or prefix</label>
      <input id="rule-text" class="search" type="text" autocomplete="off"
        spellcheck=${false} placeholder="images/" value=${text}
        onInput=${withText(setText)} />
      <${Button} type="submit" kind="small" scope="docs:write" why=${text ? '' : 'Enter a key first.'}>Add<//>
    </form>`;
}

function Policy() {
  const p = policy.value;
  if (policyProblem.value && !p)
    return html`<${ProblemBox} problem=${policyProblem.value}
      doing="Loading the policy" onRetry=${loadPolicy} />`;
  if (!p) return html`<p class="muted">Loading…</p>`;
  const rules = p.except ?? [];
  return html`
    <div class="rule-form">
      <label for="policy-fetch">Fetch</label>
      <select id="policy-fetch" class="narrow" value=${p.fetch} ...${unavailable(whyNot('docs:write'))}
        onChange=${withText((text) => changePolicy({ fetch: text === 'nothing' ? text : 'everything' }))}>
        ${['everything', 'nothing'].filter((it) => it === p.fetch || !whyNot('docs:write'))
          .map((it) => html`<option key=${it} value=${it}>${it}</option>`)}</select>
      <span>${rules.length ? 'except' : ''}</span>
    </div>
    ${rules.length > 0 && html`
      <ul>${rules.map((rule) => html`<${Rule} key=${JSON.stringify(rule)} rule=${rule}
        rest=${rules.filter((r) => r !== rule)} />`)}</ul>`}
    <${AddRule} rules=${rules} />`;
}

export const DocPolicyCard = () => html`
  <section class="card policy-card" aria-labelledby="policy-title">
    <div class="card-head">
      <h2 id="policy-title">Values stored on this node</h2>
      <span class="spring"></span>
      <${CopyButton} text=${curl('GET', routes.docPolicy(route.value.id))}
        what="Curl command" label="curl" />
    </div>
    <${Policy} />
    <p class="muted small-print">This node always stores all keys. It fetches a missing
        value when that value is read.</p>
  </section>`;
