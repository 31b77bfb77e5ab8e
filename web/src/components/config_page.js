// The page of one configuration: its followers and its revisions, or the difference between two revisions.
import { html } from 'htm/preact';
import { byUrgency, currentOf, followerTones, isSame, previousOf, progressOf, shownState, withStages } from '../lib/configs.js';
import { count, signersText, size, visible } from '../lib/format.js';
import { someOf } from '../lib/images.js';
import { pollMs } from '../lib/rollouts.js';
import { call, callAll, find, once } from '../api/client.js';
import { routes } from '../api/routes.js';
import { edit } from '../state/lists.js';
import { useHint, useLoad } from '../state/loading.js';
import { complain, go, hrefOf, route, say } from '../state/page.js';
import { withTargets } from '../state/rollouts.js';
import { ConfigDiff } from './config_diff.js';
import { ask, Badge, Button, Command, confirmLoss, Field, withCode } from './controls.js';
import { download } from './files/file_download.js';
import { NodeLink, nodeNameOf, useFew, When } from './lists.js';
import { Card, Empty, Page, Pending, Table, Tabs, useFocusAfterLink } from './page.js';
import { RolloutCard } from './rollouts.js';
import { readIsProtected, SignedCommand } from './signing.js';
/** @import { Columns } from './lists.js' */
/** @import { Guard } from '../state/conflicts.js' */
/** @import { Counts, Follower } from '../lib/configs.js' */

const scope = 'configs:publish';
const mostFollowers = 12; // shown at first, so that the revisions stay within reach

/** The events after which the list or the page of a configuration may be out of date. */
export const configEvents = ['config', 'rollout', 'member', 'edited'];

/** @param {Counts} counts */
export function progressBadge(counts) {
  const { tone, text } = progressOf(counts);
  return html`<${Badge} tone=${tone}>${text}<//>`;
}

/** @param {Rest.Revision} it */
export const contentText = (it) => `${count(it.files, 'file')}, ${size(it.bytes)}`;

/** @param {{ name: string, of: Rest.Revision }} props */
function ArchiveLink({ name, of }) {
  const [href, file] = [routes.configContent(name, { revision: of.revision, format: 'tar' }), `${name}-${of.revision}.tar`];
  /** @param {Event} event */
  const click = (event) => {
    event.preventDefault();
    download(href, file).catch((error) => complain(error, 'Downloading'));
  };
  return html`<a download=${file} title="Download as a tar archive" href=${href} onClick=${click}>${contentText(of)}</a>`;
}

/** @param {Rest.Revision} it */
export const signerLine = (it) => it.signatures && html`<span class="sub muted">signed by ${signersText(it.signatures)}</span>`;

/** @type {Record<string, string>} by the outcome of a revision */
const outcomeTones = { applied: 'good', partial: 'warn', rejected: 'bad', staged: 'busy' };

/** @param {string} name */
const readRevisions = (name) => callAll((filter) => routes.configRevisions(name, filter));

// ---- actions ----------------------------------------------------------------

/**
 * Changes a configuration, if `shown` is still its newest revision. A change without a body deletes it.
 * @type {(guard: Guard, name: string, shown: Rest.Revision, path: string, body?: object) => Promise<unknown>}
 */
const changeIfNewest = (guard, name, shown, path, body) => edit(guard({
  what: `The configuration ${name}`, shown, wanted: body ? undefined : '', etagOf: (it) => `"${it.revision}"`,
  read: async () => (await find(call('GET', routes.configRevisions(name, { limit: 1 })), 'config_not_found'))?.items[0],
  describe: (it) => `Revision ${it.revision}, content ${it.hash.slice(0, 10)}\n${[it.by, it.message].filter(Boolean).join(': ')}`,
  write: (condition) => call(body ? 'POST' : 'DELETE', path, body, { ...once(), ...condition }),
}));

/** @type {(name: string, to: Rest.Revision, revisions: Rest.Revision[]) => Promise<unknown>} */
const rollBack = async (name, { revision, rolled_back: isUndone }, revisions) => ask({
  title: `Roll back ${name} to revision ${revision}?`, confirm: 'Roll back',
  body: html`
    <p>The content of revision ${revision} is published again as a new revision. Every follower applies it
      immediately, and runs its commands.</p>
    ${isUndone && html`<p class="note warn">This revision was rolled back.</p>`}
    ${revisions.some((it) => it.signatures) || await readIsProtected('config', name)
      ? html`<${SignedCommand} words=${['publish', '--rollback', name, `${revision}`]} />`
      : html`<${Field} label="Message (optional)" name="message" />`}`,
  run: ({ message }, _, guard) => changeIfNewest(guard, name, revisions[0], routes.configRollback(name),
    { revision, message: message || undefined }).then(() => say(`${name} was rolled back to revision ${revision}`), (error) => {
    if (error.code !== 'config_unreplicated') throw error;
    say('The revision was published', error.hint);
  }),
});

const noPrevious = 'No earlier revision is known to work.';

/** @param {{ name: string }} rollout */
export async function rollBackConfig({ name }) {
  const revisions = await readRevisions(name);
  const previous = previousOf(revisions);
  if (!previous) throw new Error(noPrevious);
  return rollBack(name, previous, revisions);
}

/** The deletion is forced only if the dialog has named followers.
 * @type {(name: string, current: Rest.Revision, running: Rest.Follower[]) => unknown} */
const deleteConfig = (name, current, running) => confirmLoss({
  title: `Delete the configuration ${name}?`, confirm: 'Delete',
  lost: html`<p>All its revisions are deleted on all nodes, and cannot be restored. Followers keep the files that they have.</p>
    ${running.length > 0 && html`<p><strong>${name} is in use</strong> on ${someOf([...new Set(running.map(nodeNameOf))])}.</p>`}`,
  async run(_, __, guard) {
    await changeIfNewest(guard, name, current, routes.configuration(name, { force: running.length ? 'true' : '' }));
    go('configurations');
  },
});

/** @type {(name: string, follower: Rest.Follower) => unknown} */
const forget = (name, follower) => ask({
  title: `Forget the follower on ${nodeNameOf(follower)}?`, confirm: 'Forget',
  body: html`<p class="wrap">The status of ${visible(follower.path)} is removed, and an open release skips it; its files stay.
    A follower that is still running appears again with its next report.</p>`,
  run: () => edit(call('DELETE', routes.configFollowers(name, { node: follower.node, path: follower.path }))),
});

// ---- cards ------------------------------------------------------------------

/** @param {Follower} it */
const stateOf = (it) => html`
  <${Badge} tone=${shownState(it) === 'waiting' ? '' : followerTones[it.state]}>${shownState(it)}<//>
  ${!it.online && it.state !== 'offline' && html` <${Badge} tone="warn">node offline<//>`}
  ${it.online && (it.stopped || it.outdated) && html` <${Badge} tone="warn">${it.stopped ? 'stopped' : 'outdated'}<//>`}
  ${it.health === 'down' && html` <${Badge} tone="bad">service down<//>`}
  ${it.once && html` <span class="tag" title="This follower applies a revision only when it is run again.">--once</span>`}
  ${it.state === 'pending' && html` <span class="muted">${withCode(it.reason)}</span>`}
  ${it.error && (it.failed_revision || !it.reason) && html`<pre class="follower-error" tabindex="0">${
    it.failed_revision && `Revision ${it.failed_revision}: `}${
    it.error.trim().split('\n').map((line) => visible(line.replaceAll('\t', ' '))).join('\n')}</pre>`}`;

/** `view` is a part of the address. If it names a state, only the followers in that state are listed.
 * @param {{ name: string, followers: Follower[], view: string, staged?: number }} props */
function Followers({ name, followers, view, staged }) {
  const states = ['applied', 'failed', 'pending', ...staged ? ['waiting'] : [], 'offline'];
  const inState = (/** @type {string} */ state) => followers.filter((it) => !state || shownState(it) === state);
  const chosen = states.includes(view) ? view : '';
  const { few, toggle } = useFew(inState(chosen).sort(byUrgency), mostFollowers);
  const tabs = [{ title: 'All', href: hrefOf('configurations', name), count: followers.length }, ...states.map((state) =>
    ({ title: state[0].toUpperCase() + state.slice(1), href: hrefOf('configurations', name, state), count: inState(state).length }))];
  /** @type {Columns<Follower>} */
  const columns = [
    { title: 'Node', className: 'cell-roomy', cell: (it) => html`<${NodeLink} ...${it} />` },
    { title: 'Path', className: 'cell-roomy', cell: (it) => html`<code class="wrap">${visible(it.path)}</code>` },
    { title: 'Revision', cell: (it) => it.revision ?? 'none' },
    ...followers[0]?.stage === undefined ? [] : [{ title: 'Stage', cell: (/** @type {Follower} */ it) => it.planned ?? it.stage ?? 'later' }],
    { title: 'State', cell: stateOf },
    { title: 'Reported', className: 'extra', cell: (it) => html`<${When} time=${it.reported} />` },
    { cell: (it) => html`<${Button} kind="small" scope=${scope} onClick=${() => forget(name, it)}
      aria-label=${`Forget ${visible(it.path)} on ${nodeNameOf(it)}`}>Forget<//>` },
  ];
  return html`
    <${Card} title="Followers" className="followers" actions=${html`
      <a href=${hrefOf('nodes', 'configuration', name)}>Show on the map</a>`}>
      ${staged && html`<p class="muted">The states refer to the staged revision ${staged}.</p>`}
      <${Tabs} label="Followers by state" current=${hrefOf('configurations', name, chosen)} tabs=${tabs} />
      ${few.length > 0 && html`<${Table} label="Followers" columns=${columns} rows=${few}
        keyOf=${(/** @type {Rest.Follower} */ it) => it.node + it.path} />`}
      ${toggle}
      <p class="muted">To keep a path equal to the current revision, run this on any node:</p>
      <${Command} text=${`firn follow ${name} PATH`} />
    <//>`;
}

/** @param {{ name: string, revisions: Rest.Revision[] }} props */
function Revisions({ name, revisions }) {
  const [newest] = revisions;
  const current = currentOf(revisions);
  /** @type {Columns<Rest.Revision>} */
  const columns = [
    { title: 'Revision', cell: (it) => html`${it.revision}${it === current && html` <span class="tag">current</span>`}${
      it.rolled_back && html` <span class="tag">rolled back</span>`}` },
    { title: 'Outcome', cell: (it) => (it.outcome ? html`<${Badge} tone=${outcomeTones[it.outcome]}>${it.outcome}<//>` : '–') },
    { title: 'Message', className: 'wrap', cell: (it) => [it.rollback_of && `Rollback to ${it.rollback_of}`,
      visible(it.message)].filter(Boolean).join(': ') || '–' },
    { title: 'Content', cell: (it) => html`<${ArchiveLink} name=${name} of=${it} />` },
    { title: 'Publisher', cell: (it) => html`${it.by && `${visible(it.by)} on `}${nodeNameOf(it)}${signerLine(it)}` },
    { title: 'Published', cell: (it) => html`<${When} time=${it.published} />` },
    { cell: (it) => html`${it !== newest && html`<${Button} kind="small" scope=${scope}
      why=${newest === current && isSame(it, current) && 'The current revision has the same content.'}
      aria-label=${`Roll back to revision ${it.revision}`} onClick=${() => rollBack(name, it, revisions)}>Roll back<//>`}
      <${Button} kind="small" href=${hrefOf('configurations', name, 'diff', `${it.revision}`)}
        aria-label=${`Changes in revision ${it.revision}`}>Changes<//>` },
  ];
  return html`
    <${Card} title="Revisions" className="revisions">
      <${Table} label="Revisions" columns=${columns} rows=${revisions}
        keyOf=${(/** @type {Rest.Revision} */ it) => it.revision} /><//>`;
}

/** @param {{ name: string }} props */
export function ConfigPage({ name }) {
  const loaded = useLoad(() => Promise.all([readRevisions(name), callAll((filter) => routes.configFollowers(name, filter))]),
    { on: configEvents });
  const isAbsent = loaded.problem?.code === 'config_not_found';
  const [revisions = [], followers = []] = (!isAbsent && loaded.data) || [];
  const [newest] = revisions;
  const hasRollout = newest?.outcome === 'staged' || followers.some((it) => !it.once);
  const [rollout] = useHint(() => withTargets(hasRollout ? [{ name }] : []),
    { on: configEvents, everyMs: pollMs, keys: [hasRollout] }) ?? [];
  const current = currentOf(revisions) ?? newest;
  const previous = previousOf(revisions);
  const [, view, ...numbers] = route.value.parts;
  const isDiff = view === 'diff';
  useFocusAfterLink(`${isDiff}`);
  return html`
    <${Page} title=${`${isDiff ? 'Changes in ' : ''}${visible(name)}`}
      back=${{ href: hrefOf('configurations', isDiff ? name : ''), title: isDiff ? visible(name) : 'Configurations' }}
      about=${current && `Revision ${current.revision} is current: ${contentText(current)}.`}
      actions=${current && !isDiff && html`
        <${Button} icon="trash" scope=${scope} onClick=${() => deleteConfig(name, newest, followers.filter((it) => !it.once && !it.stopped))}>Delete<//>
        ${previous && !rollout && html`<${Button} scope=${scope} onClick=${() => rollBack(name, previous, revisions)}>Roll back<//>`}`}>
      ${isAbsent ? html`<${Card}><${Empty} icon="configurations" title="No configuration has this name.">
          It may have been deleted.<//><//>`
        : (!loaded.data || loaded.problem) && html`<${Pending} of=${loaded} what="the configuration" />`}
      ${rollout && !isDiff && html`<${RolloutCard} of=${rollout} onRollBack=${rollBackConfig} why=${!previous && noPrevious} />`}
      ${current && (isDiff ? html`<${ConfigDiff} name=${name} revisions=${revisions} numbers=${numbers} />`
        : html`<${Followers} name=${name} followers=${withStages(followers, rollout)} view=${view}
            staged=${rollout?.staged ? rollout.revision : undefined} />
          <${Revisions} name=${name} revisions=${revisions} />`)}
    <//>`;
}
