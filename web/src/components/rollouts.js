// The card of a rollout with its actions, and the list of the rules of images.
import { useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { duration, visible } from '../lib/format.js';
import { someOf } from '../lib/images.js';
import { parseLabels } from '../lib/input.js';
import { amountText, pollMs, progressText, rolloutName, rolloutTones, summaryOf, yieldText } from '../lib/rollouts.js';
import { call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { edit } from '../state/lists.js';
import { useLoad } from '../state/loading.js';
import { hrefOf } from '../state/page.js';
import { readRules, rolloutEvents } from '../state/rollouts.js';
import { ask, Badge, Bar, Button, confirmLoss, Field, Menu, withCode, withText } from './controls.js';
import { endPreload, pairsOf, rollBack } from './images/image_actions.js';
import { word } from './images/image_add.js';
import { Choices } from './lists.js';
import { Card, Pending, Required, Table } from './page.js';
import { HostCounts, Release } from './release.js';
/** @import { Guard } from '../state/conflicts.js' */
/** @import { Columns } from './lists.js' */

const scope = 'images:write';

// ---- rules ------------------------------------------------------------------

/** A listed node that is no member stays in the list. @param {{ listed?: string[] }} props */
function NodeChoices({ listed = [] }) {
  const loaded = useLoad(() => call('GET', routes.nodes()));
  const members = loaded.data?.items.map((it) => it.name) ?? [];
  const names = [...new Set([...members, ...listed])].sort((a, b) => a.localeCompare(b, 'en', { numeric: true }));
  return html`<${Required} of=${loaded} what="the nodes" />
    ${loaded.data && html`<${Choices} legend="Nodes" name="nodes" choices=${names.map((name) =>
      ({ value: name, text: visible(name), isOn: listed.includes(name), note: !members.includes(name) && 'not a member' }))} />`}`;
}

/** @param {{ rule?: Rest.Rollout }} props */
function TargetFields({ rule }) {
  const [by, setBy] = useState(rule?.nodes ? 'name' : 'label');
  return html`<${Field} label="Select the targets" name="by" options=${[['label', 'By label'], ['name', 'By name']]}
      value=${by} onChange=${withText(setBy)} />
    ${by === 'name' ? html`<${NodeChoices} listed=${rule?.nodes} />`
      : html`<${Field} label="Labels of the targets" name="where" placeholder="role=hv"
        defaultValue=${pairsOf(rule?.where).join(', ')} hint="Without labels, all nodes are targets." />`}`;
}

/** The input of TargetFields as the fields of a rule. @param {FormData} form */
function selectorOf(form) {
  if (form.get('by') === 'label') return { where: parseLabels(`${form.get('where')}`) };
  if (!form.has('nodes')) throw new Error('Select at least one node.');
  return { nodes: form.getAll('nodes') };
}

/** Changes the rollout of a channel, if its targets and its preload are still those of `shown`.
 * @type {(guard: Guard, method: string, of: { name: string, channel?: string }, shown: Rest.Rollout | null, body?: object) => Promise<unknown>} */
const changeRule = (guard, method, of, shown, body) => edit(guard({
  what: `The rollout of ${of.name}:${of.channel}`, shown, read: routes.rollout(of), wanted: body ? undefined : '',
  describe: (rule) => `Targets: ${targetsText(rule, Infinity)}${rule.preloading ? `\nPreload of ${rule.version}` : ''}`,
  write: (condition) => call(method, routes.rollout(of), body, condition),
}));

/** @param {{ name?: string }} props */
export const AddRollout = ({ name }) => html`
  <${Button} kind="small" icon="plus" scope=${scope} onClick=${() => ask({
    title: 'Add rollout', confirm: 'Add',
    body: html`<p>Each target holds the version that the channel points to. Consumers can be targets.</p>
      <${Field} label="Image" name="name" ...${word} defaultValue=${name} />
      <${Field} label="Channel" name="channel" ...${word} defaultValue="stable" /><${TargetFields} />`,
    run: (it, form, guard) => changeRule(guard, 'PUT', { name: it.name, channel: it.channel }, null, selectorOf(form)),
  })}>Add rollout<//>`;

/** @param {Rest.Rollout} it */
const ruleMenu = (it) => html`<${Menu} label=${`More for the rollout of ${rolloutName(it)}`} items=${[
  { label: 'Change targets…', scope, run: () => ask({
    title: `Rollout of ${rolloutName(it)}`, confirm: 'Save', body: html`<${TargetFields} rule=${it} />`,
    run: (_, form, guard) => changeRule(guard, 'PATCH', it, it, selectorOf(form)),
  }) },
  { label: it.background ? 'Run at full speed' : 'Run in the background', scope, doing: 'Changing the rollout',
    run: () => edit(call('PATCH', routes.rollout(it), { background: !it.background })) },
  ...it.preloading ? [{ label: 'End preload…', scope, run: () => endPreload(it) }] : [],
  { label: 'Remove…', scope, danger: true, run: () => confirmLoss({
    title: `Remove the rollout of ${rolloutName(it)}?`, confirm: 'Remove',
    lost: 'Its downloads stop, and its copies become cached files. The channel stays.',
    run: (_, __, guard) => changeRule(guard, 'DELETE', it, it),
  }) },
]} />`;

/** @type {(it: Rest.Rollout, most?: number) => string} */
const targetsText = (it, most = 5) => (it.nodes ? visible(someOf(it.nodes, most)) : pairsOf(it.where).join(', ') || 'all nodes');

/** @param {keyof typeof rolloutTones} state */
export const stateBadge = (state) => html`<${Badge} tone=${rolloutTones[state]}>${state[0].toUpperCase() + state.slice(1)}<//>`;

/** Without a majority the outcome is unknown, so only a recorded halt is shown. @param {Rest.Rollout} it */
export const rolloutBadges = (it) => (it.cut_off || it.confirmed === false
  ? html`${it.phase === 'halted' && stateBadge('halted')} <${Badge} tone="warn">Unconfirmed<//>` : stateBadge(it.phase));

/** @param {Rest.Rollout} it */
function pauseButton(it) {
  const isStopped = it.paused || (!it.channel && it.phase === 'halted');
  // A click must not resume or pause a revision that was published after the one on the page.
  const change = () => edit(call('PATCH', routes.rollout(it), { paused: !isStopped }, it.revision ? { 'If-Match': `"${it.revision}"` } : {}));
  return html`<${Button} kind="small" icon=${isStopped ? 'play' : 'pause'} scope=${it.channel ? scope : 'configs:publish'}
    doing=${isStopped ? 'Resuming' : 'Pausing'} onClick=${change}>${isStopped ? 'Resume' : 'Pause'}<//>`;
}

export function Rules() {
  const loaded = useLoad(readRules, { on: rolloutEvents, everyMs: pollMs });
  const { data } = loaded;
  /** @type {Columns<Rest.Rollout>} */
  const columns = [
    { title: 'Channel', cell: (it) => html`<a href=${hrefOf('images', it.name)}>${rolloutName(it)}</a>` },
    { title: 'Targets', className: 'wrap', cell: (it) => targetsText(it) },
    { title: 'State', cell: rolloutBadges },
    { title: 'Progress', className: 'wrap', cell: progressText },
    { cell: (it) => [pauseButton(it), ' ', ruleMenu(it)] },
  ];
  return html`
    <${Card} title="Rollouts" actions=${html`<${AddRollout} />`}>${data?.length
      ? html`<${Table} label="Rollouts" columns=${columns} rows=${data} keyOf=${rolloutName} />`
      : loaded.problem ? html`<${Pending} of=${loaded} what="the rollouts" />`
        : html`<p class="muted">A rollout delivers a channel to the nodes with certain labels or names.</p>`}<//>`;
}

// ---- the card ---------------------------------------------------------------

/** @param {Rest.Rollout} it */
export const rollBackImage = (it) => rollBack(it.name, it.channel ?? '');

/**
 * `why` disables the rollback. A brief card counts the hosts instead of showing each, because it stands beside the map.
 * @param {{ of: Rest.Rollout, onRollBack: (it: Rest.Rollout) => unknown, why?: string, isBrief?: boolean }} props
 */
export function RolloutCard({ of, onRollBack, why, isBrief }) {
  const { name, channel } = of;
  const hasProgress = !of.cut_off && of.state !== 'idle' && of.percent !== undefined;
  const title = `Rollout of ${rolloutName(of)}`;
  const actions = html`
    <div class="action-row">
      ${of.state !== 'idle' && html`<${Button} kind="small"
        href=${hrefOf('nodes', channel ? 'image' : 'configuration', name, channel)}>Watch<//>`}
      ${(channel || of.staged || of.phase === 'halted') && pauseButton(of)}
      <${Button} kind="small" scope=${channel ? scope : 'configs:publish'} doing="The rollback"
        why=${of.version === null ? 'The channel has no version.' : why} onClick=${() => onRollBack(of)}>Roll back<//>
      ${channel && ruleMenu(of)}</div>`;
  return html`
    <${Card} title=${html`<a href=${hrefOf(channel ? 'images' : 'configurations', name)}>${title}</a>`} className="rollout"
      actions=${!isBrief && actions}>
      <p class="rollout-figure">${hasProgress && html`<strong class="num">${of.percent}%</strong>`} ${rolloutBadges(of)}${' '}
        ${of.stage && html`<${Badge}>Stage ${of.stage} of ${of.stages}<//> `}
        ${of.preloading && html`<span class="state" title="The channel has not moved yet.">Preload</span>`}</p>
      ${hasProgress && html`<div><${Bar} percent=${of.percent} label=${title} tone=${rolloutTones[of.phase] === 'bad' ? 'bad' : ''} />
        <p class="rollout-amounts hint num"><span>${amountText(of)}</span> ${Boolean(of.remaining_s) && `${duration(of.remaining_s ?? 0)} left`}</p></div>`}
      <p class=${`wrap ${of.state === 'running' && hasProgress ? 'hint' : ''}`}>${summaryOf(of)} ${yieldText(of)}
        ${!isBrief && of.preloading && ' The channel has not moved yet.'}
        ${channel && !isBrief && html` <span class="muted">Targets: ${targetsText(of)}.</span>`}</p>
      ${of.warnings?.map((it) => html`<p class="note warn">${withCode(it.text)}</p>`)}
      ${!of.cut_off && html`<${isBrief ? HostCounts : Release} of=${of} />`}
      ${isBrief && actions}
    <//>`;
}
