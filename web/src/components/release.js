// A release as its stages, with one cell for each host.
import { useId, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { count } from '../lib/format.js';
import { someOf } from '../lib/images.js';
import { hostsOf, hostStates, stagesOf } from '../lib/rollouts.js';
import { hrefOf } from '../state/page.js';
import { Icon } from './controls.js';
/** @import { Host } from '../lib/rollouts.js' */

const mostNamed = 24; // with more hosts, a cell has only its symbol
const mostProblems = 3; // described until a host is selected

/** @type {(state: string, content?: unknown) => unknown} */
const cell = (state, content) => html`
  <span class=${`host ${hostStates[state][0]}`}><${Icon} name=${hostStates[state][1]} />${content}</span>`;

/** @param {{ of: Rest.Rollout }} props */
export function HostCounts({ of }) {
  const hosts = hostsOf(of);
  return hosts.length > 0 && html`
    <ul class="host-counts" aria-label="Hosts">${Object.keys(hostStates).map((state) => {
      const { length } = hosts.filter((it) => it.state === state);
      return length > 0 && html`<li key=${state}>${cell(state)}${length} ${state}</li>`;
    })}</ul>`;
}

/** The cells are radio buttons, so that they are one tab stop with arrow keys. @param {{ of: Rest.Rollout }} props */
export function Release({ of }) {
  const id = useId();
  const [chosen, setChosen] = useState('');
  const hosts = hostsOf(of);
  /** @param {string} state */
  const inState = (state) => hosts.filter((it) => it.state === state);
  const skipped = inState('skipped').map((it) => it.name);
  // The cause of a halt already names its host.
  const described = chosen ? hosts.filter((it) => it.node === chosen)
    : of.phase === 'halted' && of.staged ? []
      : ['failed', 'stalled', 'offline', 'skipped'].flatMap(inState).slice(0, mostProblems);
  /** @param {Host[]} all */
  const chooseNext = (all) => setChosen((all[all.findIndex((it) => it.node === chosen) + 1] ?? all[0]).node);
  return hosts.length > 0 && html`
    <div class="action-row">${Object.keys(hostStates).map(inState).map((all) => all[0] && html`
      <button type="button" class="button small" key=${all[0].state} title="Show the next host in this state"
        onClick=${() => chooseNext(all)}>${cell(all[0].state)}${all.length} ${all[0].state}</button>`)}</div>
    <div class="stages">${stagesOf(of, hosts).map(({ title, isCurrent, members }) => html`
      <fieldset key=${title} aria-current=${isCurrent} style=${{ flexGrow: members.length }}>
        <legend>${title} <span class="muted">${members.filter((it) => it.state === 'done').length}/${members.length}</span></legend>
        ${members.map(({ node, name, state, text, done }) => html`
          <label key=${node} title=${`${name}: ${text}`} style=${{ '--done': `${done}%` }}>
            <input type="radio" name=${id} aria-label=${`${name}: ${text}`} checked=${node === chosen} onFocus=${() => setChosen(node)}
              onChange=${() => setChosen(node)} />
            ${cell(state, hosts.length <= mostNamed && html`<b>${name}</b>${done ? `${done}%` : state}`)}</label>`)}
      </fieldset>`)}</div>
    <div class=${`wrap host-details ${chosen && 'note'}`} role="status">${described.length ? described.map((it) => html`
      <p><a href=${hrefOf('nodes', it.node)}>${it.name}</a>: ${it.text}</p>`) : html`<p class="muted">Select a host to see its status.</p>`}</div>
    ${Boolean(of.tolerated || skipped.length) && html`<p class="wrap">${
      of.tolerated ? `The release tolerates ${count(of.tolerated, 'missing host')}. ` : ''}${
      skipped.length > 0 && `Skipped: ${someOf(skipped, mostNamed)}.`}</p>`}`;
}
