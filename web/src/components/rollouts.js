// The card of a rollout with its actions, and the list of the rules of images.
import { html } from 'htm/preact';
import { followerTones, urgencyOf } from '../lib/configs.js';
import { percent, visible } from '../lib/format.js';
import { nodeName } from '../lib/images.js';
import { parseLabels } from '../lib/input.js';
import { pollMs, progressText, rolloutName, rolloutTones } from '../lib/rollouts.js';
import { call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { edit } from '../state/lists.js';
import { useLoad } from '../state/loading.js';
import { hrefOf } from '../state/page.js';
import { readRules, rolloutEvents } from '../state/rollouts.js';
import { ask, Badge, Bar, Button, confirmLoss, Field, Menu } from './controls.js';
import { pairsOf, rollBack } from './images/image_actions.js';
import { word } from './images/image_add.js';
import { useFew } from './lists.js';
import { Card, Table } from './page.js';
/** @import { ComponentChildren } from 'preact' */
/** @import { Columns } from './lists.js' */
/** @import { Target } from '../lib/rollouts.js' */

const scope = 'images:write';

// ---- rules ------------------------------------------------------------------

/** @param {Rest.Rollout} [rule] */
const whereField = (rule) => html`<${Field} label="Labels of the targets" name="where" placeholder="role=hv"
  defaultValue=${pairsOf(rule?.where).join(', ')} hint="Without labels, all nodes are targets." />`;

/** @param {{ name?: string }} props */
export const AddRollout = ({ name }) => html`
  <${Button} kind="small" icon="plus" scope=${scope} onClick=${() => ask({
    title: 'Add rollout', confirm: 'Add',
    body: html`<p>Each target holds the version that the channel points to. Consumers can be targets.</p>
      <${Field} label="Image" name="name" ...${word} defaultValue=${name} />
      <${Field} label="Channel" name="channel" ...${word} defaultValue="stable" />${whereField()}`,
    run: (it) => edit(call('PUT', routes.rollout({ name: it.name, channel: it.channel }),
      { where: parseLabels(it.where) }, { 'If-None-Match': '*' })).catch((error) => {
      throw error.status === 412 ? new Error('This channel already has a rollout.') : error;
    }),
  })}>Add rollout<//>`;

/** @param {Rest.Rollout} it */
const ruleMenu = (it) => html`<${Menu} label=${`More for the rollout of ${rolloutName(it)}`} items=${[
  { label: 'Change labels…', scope, run: () => ask({
    title: `Rollout of ${rolloutName(it)}`, confirm: 'Save', body: whereField(it),
    run: ({ where }) => edit(call('PATCH', routes.rollout(it), { where: parseLabels(where) })),
  }) },
  { label: 'Remove…', scope, danger: true, run: () => confirmLoss({
    title: `Remove the rollout of ${rolloutName(it)}?`, confirm: 'Remove',
    lost: 'Its downloads stop, and its copies become cached files. The channel stays.',
    run: () => edit(call('DELETE', routes.rollout(it))),
  }) },
]} />`;

/** @param {Rest.Rollout} it */
const targetsText = (it) => pairsOf(it.where).join(', ') || 'all nodes';

/** @param {Rest.Rollout} it */
const stateBadge = (it) => html`<${Badge} tone=${rolloutTones[it.state]}>${it.state}<//>`;

/** @param {Rest.Rollout} it */
function pauseButton(it) {
  const isStopped = it.paused || (it.staged && it.state === 'failed');
  return html`<${Button} kind="small" icon=${isStopped ? 'play' : 'pause'} scope=${it.channel ? scope : 'configs:publish'}
    onClick=${() => edit(call('PATCH', routes.rollout(it), { paused: !isStopped }))}>${isStopped ? 'Resume' : 'Pause'}<//>`;
}

export function Rules() {
  const { data } = useLoad(readRules, { on: rolloutEvents, everyMs: pollMs });
  /** @type {Columns<Rest.Rollout>} */
  const columns = [
    { title: 'Channel', cell: (it) => html`<a href=${hrefOf('images', it.name)}>${rolloutName(it)}</a>` },
    { title: 'Targets', className: 'wrap', cell: targetsText },
    { title: 'State', cell: stateBadge },
    { title: 'Progress', className: 'wrap', cell: progressText },
    { cell: (it) => [pauseButton(it), ' ', ruleMenu(it)] },
  ];
  return html`
    <${Card} title="Rollouts" actions=${html`<${AddRollout} />`}>${data?.length
      ? html`<${Table} label="Rollouts" columns=${columns} rows=${data} keyOf=${rolloutName} />`
      : html`<p class="muted">A rollout delivers a channel to all nodes with certain labels.</p>`}<//>`;
}

// ---- the card ---------------------------------------------------------------

/** During a preload the channel has not moved, so ending the preload is the rollback. @param {Rest.Rollout} it */
export const rollBackImage = (it) => (it.preloading ? ask({
  title: `End the preload of ${it.name}:${it.version}?`, confirm: 'End preload',
  body: html`<p>The targets stop fetching this version. The channel ${it.channel} stays as it is.</p>`,
  run: () => edit(call('PATCH', routes.rollout(it, { version: it.version }), { preload: null })),
}) : rollBack(it.name, it.channel ?? ''));

/** @param {{ of: Rest.Rollout, onRollBack: (it: Rest.Rollout) => unknown, children?: ComponentChildren }} props */
export function RolloutCard({ of, onRollBack, children }) {
  const { name, channel, counts } = of;
  const title = `Rollout of ${rolloutName(of)}`;
  return html`
    <${Card} title=${html`<a href=${hrefOf(channel ? 'images' : 'configurations', name)}>${title}</a>`} className="rollout" actions=${html`
      <div class="action-row">
        ${of.state !== 'idle' && html`<${Button} kind="small"
          href=${hrefOf('nodes', channel ? 'image' : 'configuration', name, channel)}>Watch<//>`}
        ${pauseButton(of)}
        <${Button} kind="small" scope=${channel ? scope : 'configs:publish'} doing="The rollback"
          why=${of.version === null && 'The channel has no version.'} onClick=${() => onRollBack(of)}>Roll back<//>
        ${channel && ruleMenu(of)}</div>`}>
      <p class="wrap">${stateBadge(of)} <strong>${progressText(of)}</strong>
        ${channel && html` <span class="muted">Targets: ${targetsText(of)}.</span>`}</p>
      <${Bar} percent=${counts.total && percent(counts.done, counts.total)} label=${title} tone=${of.stuck ? 'bad' : ''} />
      ${children}
    <//>`;
}

/** The targets of an image, the most urgent first. @param {{ of: Rest.Rollout }} props */
export function Targets({ of: { targets = [], size } }) {
  const { few, toggle } = useFew(targets.filter((it) => it.state !== 'done')
    .sort((a, b) => urgencyOf(a.state) - urgencyOf(b.state)), 6);
  /** @type {Columns<Target>} */
  const columns = [
    { title: 'Target', cell: (it) => html`<a href=${hrefOf('nodes', it.node)}>${nodeName(it)}</a>` },
    { title: 'State', cell: ({ state, bytes_done: done }) => state !== 'done' &&
      html`<${Badge} tone=${followerTones[state]}>${done ? `${percent(done, size)} %` : state}<//>` },
    { title: 'Reason', className: 'wrap', cell: (it) => visible(it.reason) },
  ];
  return few.length > 0 && html`<${Table} label="Targets without the version" columns=${columns} rows=${few}
    keyOf=${(/** @type {Target} */ it) => it.node} />${toggle}`;
}
