// The node's verdict in one line, its problems, and its notices. A page that shows the problems or the
// notices also shows the line, which loads the verdict.
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { count, visible } from '../lib/format.js';
import { isOffline } from '../lib/graph.js';
import { withUnits } from '../lib/problems.js';
import { headingOf, linkOf, summaryOf } from '../lib/verdict.js';
import { lostAt } from '../state/events.js';
import { onEvents } from '../state/loading.js';
import { expected } from '../state/nodes.js';
import { healthChanged, node, nodeProblem, switchP2p, verdict, watchVerdict } from '../state/node.js';
import { canCountNodes } from '../state/node_rows.js';
import { storage } from '../state/storage.js';
import { nodes } from '../state/topology.js';
import { transfers } from '../state/transfers.js';
import { Button, Command, Icon, withCode } from './controls.js';

const mostTexts = 3; // of one problem
const mostOpen = 2; // of more problems, only the first shows its remedy at once

/** Without contact, the latest verdict says nothing about the present. */
const currentVerdict = () => (lostAt.value ? null : verdict.value);

/** @param {Rest.VerdictEntry[]} problems */
const toneOf = (...problems) => (problems.every((it) => it.severity === 'warning') ? 'warn' : 'bad');

/** One short line, which leaves the text of the problems to their list. */
export function Verdict() {
  useEffect(watchVerdict, []);
  useEffect(() => onEvents(['image', 'config', 'rollout'], healthChanged), []);
  // The verdict must not lag behind a map that already shows a crash.
  useEffect(healthChanged, [nodes.value.filter(isOffline).length]);
  const { state, reason, problems = [] } = currentVerdict() ?? {};
  if (state === 'needs_attention')
    return html`<span class="verdict" data-tone=${toneOf(...problems)}><${Icon} name="warn" />
      <strong>Needs attention:</strong> ${count(problems.length, 'problem')}</span>`;
  if (lostAt.value || nodeProblem.value || state === 'unknown')
    return html`<span class="verdict">Status unknown${reason && `: ${visible(reason)}`}</span>`;
  if (!state || !node.value) return 'Loading…';
  const machines = canCountNodes.value ? expected.value : null;
  const summary = summaryOf({ node: node.value, machines, transfers: transfers.value, storage: storage.value }, nodes.value);
  return html`<span class="verdict" data-tone="good"><${Icon} name="check" /><strong>Healthy${summary && ':'}</strong> ${summary}</span>`;
}

/** @param {{ problem: Rest.VerdictEntry, isOpen: boolean }} props */
function ProblemRow({ problem, isOpen }) {
  const { action, href } = linkOf(problem);
  return html`
    <li class="issue">
      <details open=${isOpen}>
        <summary><h2 data-tone=${toneOf(problem)}><${Icon} name="warn" />${headingOf(problem)}</h2></summary>
        ${problem.texts.slice(0, mostTexts).map((it) => html`<p>${withCode(withUnits(it))}</p>`)}
        <p class="muted">${withCode(problem.remedy)}</p>
        ${problem.command && html`<${Command} text=${problem.command} />`}
      </details>
      <div class="action-row">
        ${problem.code === 'p2p_stopped' && html`<${Button} kind="small primary" scope="node:write"
          doing="Starting p2p" onClick=${() => switchP2p(true)}>Start p2p</${Button}>`}
        <${Button} kind="small" href=${href}>${action}</${Button}>
      </div>
    </li>`;
}

/**
 * Renders nothing if there is no problem.
 * @param {{ shownHalts?: string[] }} props the names of the halted rollouts that the page shows in a card of their own
 */
export function ProblemList({ shownHalts = [] }) {
  const problems = currentVerdict()?.problems.filter(({ code, subjects }) =>
    !(code.endsWith('rollout_stuck') && subjects.length && subjects.every((it) => shownHalts.includes(it)))) ?? [];
  return problems.length > 0 && html`<ul class="card troubles" aria-label="Problems">
    ${problems.map((it, i) => html`
      <${ProblemRow} key=${headingOf(it)} problem=${it} isOpen=${!i || problems.length <= mostOpen} />`)}</ul>`;
}

/** Renders nothing if there is no notice. */
export function Notices() {
  const notices = currentVerdict()?.notices ?? [];
  return notices.length > 0 && html`<details class="card"><summary>${count(notices.length, 'notice')}</summary>
    ${notices.map((it) => html`<p>${headingOf(it)} <span class="muted">${withCode(it.remedy)}</span></p>`)}</details>`;
}
