// The verdict in one line, the list of problems, and the notices. A page that shows the list or the
// notices also shows the line, which loads the data.
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { call, callAll } from '../api/client.js';
import { routes } from '../api/routes.js';
import { count } from '../lib/format.js';
import { summaryOf, issuesOf } from '../lib/verdict.js';
import { lostAt } from '../state/events.js';
import { onEvents, useLoad } from '../state/loading.js';
import { whyNot } from '../state/login.js';
import { expected } from '../state/nodes.js';
import {
  findings, healthChanged, healthProblem, isOlderNode, node, nodeProblem, now, switchP2p, watchFindings,
} from '../state/node.js';
import { peers } from '../state/peers.js';
import { storage } from '../state/storage.js';
import { nodes, topologyProblem } from '../state/topology.js';
import { dismiss, dismissed, inState, transfers } from '../state/transfers.js';
import { Advice, Button, Command, Icon } from './controls.js';
import { again } from './transfers.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Issue, Known } from '../lib/verdict.js' */

/** The files that failed transfers wanted; they may have arrived since. @param {string} hashes */
const readFailedFiles = async (hashes) => (hashes ? (await call('GET', routes.files({ hashes }))).items : []);

const mostHashes = 100; // in one request

/** @type {Signal<Pick<Known, 'images' | 'files'>>} what may supersede a failed transfer */
const arrived = signal({});

/** @type {(shownHalts?: string[]) => Known | null} */
const knownNow = (shownHalts = []) => node.value && {
  node: node.value, storage: storage.value, machines: expected.value, ...arrived.value,
  transfers: transfers.value, dismissed: dismissed.value, now: now.value,
  host: location.hostname, drawn: nodes.value,
  findings: findings.value && findings.value.filter((it) =>
    !(/rollout_stuck|follower_failed/.test(it.code) && shownHalts.includes(it.subject ?? ''))),
};

/** @type {(known: Known | null, isNote: boolean) => Issue[]} */
const issuesNow = (known, isNote) => (known && !lostAt.value ? issuesOf(known) : [])
  .filter((it) => (it.tone === 'note') === isNote);

/** One short line. The page claims health only when it has all data that could show a problem. */
export function Verdict() {
  useEffect(watchFindings, []);
  useEffect(() => onEvents(['image', 'config', 'rollout'], healthChanged), []);
  const failedHashes = isOlderNode() ? ''
    : inState(['failed']).filter((t) => !t.import).slice(0, mostHashes).map((t) => t.hash).join();
  const { data: files } = useLoad(() => readFailedFiles(failedHashes),
    { on: ['blob_added', 'blob_state'], keys: [failedHashes] });
  const { data: images } = useLoad(async () => (whyNot('images:read') ? [] : callAll(routes.images)), { on: ['image'] });
  useEffect(() => { arrived.value = { files, images }; }, [files, images]);
  const known = knownNow();
  const issues = issuesNow(known, false);
  if (lostAt.value || nodeProblem.value || (healthProblem.value && !issues.length))
    return html`<span class="verdict">Status unknown</span>`;
  if (issues.length)
    return html`<span class="verdict" data-tone=${issues.some((it) => it.tone === 'bad') ? 'bad' : 'warn'}><${Icon} name="warn" />
      <strong>Needs attention:</strong> ${count(issues.length, 'problem')}</span>`;
  // Without a cluster, only the map shows which nodes are offline.
  const awaitsMap = known?.node.cluster?.state === 'none' && peers.value?.length !== 0 &&
    !nodes.value.length && !topologyProblem.value;
  return known?.findings && known.machines && !awaitsMap ? html`
    <span class="verdict" data-tone="good"><${Icon} name="check" />
      <strong>Healthy:</strong> ${summaryOf(known, nodes.value)}</span>` : 'Loading…';
}

/** @param {{ issue: Issue, isOpen: boolean }} props */
const IssueRow = ({ issue: { tone, text, found, remedy, details, command, run, action, href, failures }, isOpen }) => html`
  <li class="issue">
    <details open=${isOpen}>
      <summary><h2 data-tone=${tone}><${Icon} name="warn" />${text}</h2></summary>
      ${found?.map((it) => html`<p>${it}</p>`)}
      <${Advice} of=${{ hint: remedy, details }} />
      ${command && html`<${Command} text=${command} />`}
    </details>
    <div class="action-row">
      ${run === 'startP2p' ? html`<${Button} kind="small primary" scope="node:write"
        doing="Starting p2p" onClick=${() => switchP2p(true)}>Start p2p</${Button}>`
        : run && html`<${Button} kind="small primary" scope="blobs:write"
          onClick=${() => again(run)}>Try again</${Button}>`}
      ${failures && html`<${Button} kind="small" onClick=${() => {
        dismiss(failures);
        document.getElementById('main')?.focus();
      }}>Dismiss</${Button}>`}
      <${Button} kind="small" href=${href}>${action}</${Button}>
    </div>
  </li>`;

const mostOpen = 2; // of more problems, only the first shows its remedy at once

/**
 * Renders nothing if there is no problem.
 * @param {{ shownHalts?: string[] }} props the names of the halted rollouts that the page shows in a card of their own
 */
export function ProblemList({ shownHalts }) {
  const issues = issuesNow(knownNow(shownHalts), false);
  return issues.length > 0 && html`<ul class="card troubles" aria-label="Problems">
    ${issues.map((issue, i) => html`
      <${IssueRow} key=${issue.text} issue=${issue} isOpen=${!i || issues.length <= mostOpen} />`)}</ul>`;
}

/** Renders nothing if there is no notice. */
export function Notices() {
  const notes = issuesNow(knownNow(), true);
  return notes.length > 0 && html`<details class="card"><summary>${count(notes.length, 'notice')}</summary>
    ${notes.map((it) => html`<p key=${it.text}>${it.text} <span class="muted">${it.remedy}</span></p>`)}</details>`;
}
