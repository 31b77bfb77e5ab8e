// The dialogs that change an image: placement, channels, prefetching and deletion.
import { useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { count, size, visible } from '../../lib/format.js';
import { isSignedImage, nodeName, overlaysOf, refOf, rollbackChoices, someOf } from '../../lib/images.js';
import { parseLabels } from '../../lib/input.js';
import { call, callVersion, find, once } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { changeImages, inTurn } from '../../state/images.js';
import { changeEach, edit } from '../../state/lists.js';
import { useLoad } from '../../state/loading.js';
import { go, say } from '../../state/page.js';
import { readRules, withTargets } from '../../state/rollouts.js';
import { ask, confirmLoss, Field, withText } from '../controls.js';
import { readVersions, word } from './image_add.js';
import { Freed } from './image_freed.js';
import { Choices } from '../lists.js';
import { Pending, Required } from '../page.js';
import { readIsProtected, SignedCommand } from '../signing.js';
/** @import { Guard } from '../../state/conflicts.js' */

// ---- placement --------------------------------------------------------------

const day = 86_400; // seconds

/** @type {(labels?: Record<string, string> | null) => string[]} */
export const pairsOf = (labels) => Object.entries(labels ?? {}).map((pair) => visible(pair.join('=')));

/** @type {Record<string, [string, string]>} the title and the effect of each kind of policy */
const policies = {
  count: ['A number of replicas', 'The cluster chooses the nodes, and replaces a replica whose node stays offline. Surplus replicas become cached files.'],
  all: ['All nodes', 'Every node keeps a replica, including nodes that join later.'],
  auto: ['By usage (auto)', 'Each node keeps the versions that its VMs use, and fetches newer ones in advance. This applies to all versions.'],
  none: ['No policy', 'The default applies, which is two replicas. Placement by usage ends for all versions.'],
};

/** @param {{ of: Rest.Placement, isForLater?: boolean }} props */
function PlacementForm({ of, isForLater }) {
  const first = typeof of.replicas === 'string' ? of.replicas : 'count';
  const [kind, setKind] = useState(first);
  const labels = [...new Set(of.items.flatMap((it) => pairsOf(it.labels)))].sort();
  const number = { type: 'number', required: true, min: 1, max: 1000 };
  const options = Object.entries(policies).map(([value, [title]]) => [value, title]);
  return html`
    <${Field} label="Placement" name="kind" options=${options} defaultValue=${first}
      onChange=${withText(setKind)} hint=${policies[kind][1]} />
    ${kind === 'count' && html`<${Field} label="Number of replicas" name="count" ...${number}
      defaultValue=${Number(of.replicas) || Math.min(3, of.items.length || 1)} />`}
    ${kind === 'auto' && html`<div class="image-fields">
      <${Field} label="Minimum replicas" name="count" ...${number} defaultValue=${of.auto?.minimum ?? 2} />
      <${Field} label="Days to keep after use" name="days" ...${number} min="0" max="366" step="any"
        defaultValue=${`${(of.auto?.unused_after_s ?? 7 * day) / day}`} /></div>`}
    ${kind !== 'none' && html`
      <${Field} label="Only on nodes with these labels (optional)" name="where" placeholder="site=berlin, disk=ssd"
        defaultValue=${pairsOf(of.where).join(', ')} hint=${labels.length > 0 && `The nodes have ${someOf(labels, 6)}.`} />`}
    ${(kind === 'count' || kind === 'auto') && html`
      <${Field} label="Spread across the values of a label (optional)" name="spread" placeholder="rack"
        defaultValue=${of.spread ?? ''} />`}
    ${kind !== 'auto' && html`<${Choices} legend="Later versions" name="later"
      choices=${[{ value: 'true', text: 'Also apply this to versions that are added later', isOn: isForLater }]} />`}`;
}

/** @type {(policy: Pick<Rest.Placement, 'replicas' | 'where' | 'spread'>) => string} */
const policyText = ({ replicas, where, spread }) =>
  [replicas ? `${replicas} replica${replicas === 1 ? '' : 's'}` : 'no policy', ...pairsOf(where), spread && `spread by ${spread}`].filter(Boolean).join(', ');

/** @param {Rest.Placement} it */
const placementText = ({ auto, later, ...own }) => [`This version: ${policyText(own)}`, later && `Later versions: ${policyText(later)}`,
  auto && `By usage: ${policyText({ ...auto, replicas: auto.minimum })}, ${count(auto.unused_after_s / day, 'day')}`].filter(Boolean).join('\n');

/** @type {(im: Rest.Image, of: Rest.Placement, isForLater?: boolean) => Promise<unknown>} */
export const changePlacement = (im, of, isForLater) => ask({
  title: `Placement of ${refOf(im)}`, confirm: 'Save', body: html`<${PlacementForm} of=${{ ...of, ...isForLater && of.later }} isForLater=${isForLater} />`,
  run: ({ kind, count: number, days, where, spread, later }, _, guard) => guard({
    what: 'The placement', shown: of, read: routes.placement(im.name, im.version), describe: placementText,
    write(condition, current) {
      const path = routes.placement(im.name, im.version, { later, auto: kind === 'none' && current?.auto ? 'true' : '' });
      return changeImages(kind === 'none' ? call('DELETE', path, undefined, condition) : call('PUT', path, {
        replicas: kind === 'count' ? Number(number) : kind,
        where: parseLabels(where), spread: spread?.trim() || null,
        ...kind === 'auto' && { minimum: Number(number), unused_after_s: Math.round(Number(days) * day) },
      }, condition));
    },
  }),
});

/** @param {Rest.Image} im */
export async function prefetch(im) {
  const others = (await call('GET', routes.nodes())).items.filter((it) => !it.self && it.connected);
  await ask({
    title: `Prefetch ${refOf(im)}`, confirm: others.length ? 'Prefetch' : undefined,
    body: others.length ? html`<${Field} label="Node" name="node"
      options=${[['', 'All other online nodes'], ...others.map(({ id, name }) => [id, nodeName({ node: id, name })])]}
      hint="A node caches the image, and evicts it when it needs the space." />` : html`<p>No other node is online.</p>`,
    async run({ node }) {
      const ids = node ? [node] : others.map(({ id }) => id);
      await changeEach(ids, 'started', (id) => call('POST', routes.transfersOf(id), { hash: im.hash, keep: 'cache', priority: 'low' }));
      say(`Prefetching ${refOf(im)} on ${count(ids.length, 'node')}`);
    },
  });
}

// ---- channels ---------------------------------------------------------------

const vmsStay = 'Running VMs keep their disks.';

/** @param {string} name */
export const readHistory = async (name) =>
  (await find(call('GET', routes.imageHistory(name)), 'image_not_found'))?.channels ?? [];

/** A channel as the item of a guard. `shown` is the version that it pointed to.
 * @param {string} name @param {string} channel @param {Rest.Image} [shown] */
const channelItem = (name, channel, shown) => ({
  what: `The channel ${channel}`, shown, read: routes.image(name, channel), describe: (/** @type {Rest.Image} */ im) => `Version ${im.version}`,
});

/** `from` is the version from which the move is a rollback. After a conflict, the same move is a promotion.
 * @type {(guard: Guard, name: string, channel: string, version: string, shown?: Rest.Image, from?: string) => Promise<void>} */
async function setChannel(guard, name, channel, version, shown, from) {
  await changeImages(guard({ ...channelItem(name, channel, shown), wanted: `Version ${version}`,
    write: (condition, now) => (from && now?.version === from
      ? call('POST', routes.channelRollback(name, channel), { from, version }, { ...once(), ...condition })
      : call('PUT', routes.image(name, channel), { version }, { ...once(), ...condition })) }));
  say(`${name}:${channel} now points to ${version}`);
}

/**
 * What the node says about a move of the channel. It rejects an invalid name, which the user may still be typing.
 * @param {{ name: string, version: string, channel: string }} props
 */
function MoveWarnings({ name, version, channel }) {
  const loaded = useLoad(() => find(call('GET', routes.image(name, version, { channel })), 'invalid_request'),
    { keys: [version, channel], everyMs: 2000 });
  return loaded.problem ? html`<${Pending} of=${loaded} what="the warnings about this move" />` : loaded.data?.warnings?.map(({ code, text }) => html`
    <p class=${`note warn ${code === 'unsigned_move' ? 'no-submit' : ''}`} role="status">${text}${code === 'few_replicas' && ' To add replicas, use “Change placement”.'}</p>`);
}

/** @param {{ im: Rest.Image, versions: Rest.Image[], needsKey: boolean }} props */
function PromoteForm({ im, versions, needsKey }) {
  const [channel, setName] = useState('stable');
  const others = versions.filter((it) => it !== im).flatMap((it) => it.channels.map((name) => [name, it.version]));
  return html`<p>A channel is a name for one version. Promoting creates the channel, or moves it to ${im.version}. ${vmsStay}</p>
    <${Field} label="Channel" name="channel" ...${word} list="channels" value=${channel} onInput=${withText(setName)}
      hint=${others.map((it) => `${it.join(' points to ')}.`).join(' ')} />
    <datalist id="channels">${others.map(([name]) => html`<option value=${name} />`)}</datalist>
    ${needsKey ? html`<${SignedCommand} words=${['images', 'promote', refOf(im), channel]} />`
      : html`<${MoveWarnings} name=${im.name} version=${im.version} channel=${channel} />`}`;
}

/** @type {(im: Rest.Image, versions: Rest.Image[]) => Promise<unknown>} */
export async function promote(im, versions) {
  return ask({
    title: `Promote ${refOf(im)}`, confirm: 'Promote',
    body: html`<${PromoteForm} im=${im} versions=${versions} needsKey=${isSignedImage(versions) || await readIsProtected('image', im.name)} />`,
    async run({ channel }, _, guard) {
      if (channel === 'latest' || versions.some((it) => it.version === channel))
        throw new Error(`“${channel}” names a version. Choose another name for the channel.`);
      // The image may have been signed since the dialog was opened.
      if (isSignedImage(await readVersions(im.name))) throw new Error(`${im.name} is signed. Open this dialog again.`);
      return setChannel(guard, im.name, channel, im.version, versions.find((it) => it.channels.includes(channel)));
    },
  });
}

/** @param {{ im: Rest.Image, channel: string, needsKey: boolean, rollback: Rest.ChannelRollback | null, choices: string[] }} props */
function RollBackForm({ im, channel, needsKey, rollback, choices }) {
  const previous = rollback?.previous?.version;
  const [version, setVersion] = useState(choices[0]);
  return html`<p>The channel points to ${im.version}. ${vmsStay}</p>
    <${Field} label="Version" name="version" options=${choices.map((it) => [it, it === previous ? `${it} (previous)` : it])}
      value=${version} onChange=${withText(setVersion)}
      hint=${!previous && 'The previous version is unknown, or was deleted or replaced. The list has the lower versions.'} />
    ${version === previous && rollback?.warnings.map(({ text }) => html`<p class="note warn" role="status">${text}</p>`)}
    ${needsKey ? html`<${SignedCommand} words=${['images', ...version === previous ? ['rollback', `${im.name}:${channel}`]
      : ['promote', `${im.name}:${version}`, channel], '--from', im.version]} />`
      : html`<${MoveWarnings} name=${im.name} version=${version} channel=${channel} />`}`;
}

/** @param {Rest.Rollout} it */
export const endPreload = (it) => ask({
  title: `End the preload of ${it.name}:${it.version}?`, confirm: 'End preload',
  body: html`<p>The targets stop fetching this version. The channel ${it.channel} stays as it is.</p>`,
  run: (_, __, guard) => edit(guard({
    what: 'The preload', shown: it, read: routes.rollout(it), wanted: '', describe: (rule) => (rule.preloading ? `Version ${rule.version}` : ''),
    write: (condition) => call('PATCH', routes.rollout(it), { preload: null }, condition),
  })),
});

/** @type {(name: string, channel: string) => Promise<unknown>} */
export async function rollBack(name, channel) {
  const [preload] = await withTargets((await readRules()).filter((it) => it.name === name && it.channel === channel && it.preloading));
  // The channel has not moved yet, so ending the preload is the rollback, unless its promotion has died.
  if (preload?.preloading && (preload.attended || preload.promotion === false)) return endPreload(preload);
  const im = await call('GET', routes.image(name, channel));
  const [versions, history] = await Promise.all([readVersions(name), readHistory(name)]);
  const own = history.find((it) => it.channel === channel);
  const rollback = own?.previous
    ? await find(call('GET', routes.channelRollback(name, channel, { from: im.version })), 'no_previous_version', 'image_not_found') : null;
  const previous = rollback?.previous?.version;
  const choices = rollbackChoices(im.version, versions, previous, own);
  if (!choices.length) throw new Error('No earlier version exists.');
  const needsKey = isSignedImage(versions) || await readIsProtected('image', name);
  return ask({
    title: `Roll back ${name}:${channel}`, confirm: 'Roll back',
    body: html`<${RollBackForm} im=${im} channel=${channel} needsKey=${needsKey} rollback=${rollback} choices=${choices} />
      ${preload && html`<p>The preload of ${preload.version} also ends.</p>`}`,
    run: ({ version }, _, guard) => setChannel(guard, name, channel, version, im, version === previous ? im.version : undefined),
  });
}

/** Deletes a channel of `im`, or without one the version. There is no report if it has already been deleted.
 * @type {(guard: Guard, im: Rest.Image, channel?: string, hash?: string | null) => Promise<Rest.ImageDeletion | null | undefined>} */
function deleteImage(guard, im, channel, hash) {
  /** @param {Record<string, string>} [condition] */
  const write = (condition) => find(call('DELETE', routes.image(im.name, channel ?? im.version, { hash, report: 'true' }),
    undefined, condition), 'image_not_found');
  if (channel) return guard({ ...channelItem(im.name, channel, im), wanted: '', write });
  // The ETag describes only one of two conflicting contents.
  return im.conflict ? write() : guard({
    what: refOf(im), shown: im, read: routes.image(im.name, im.version), wanted: '', write,
    describe: (it) => `Content ${it.hash.slice(0, 10)}, ${size(it.size)}\n${it.description ?? ''}`,
  });
}

/** @type {(title: string, reports: (Rest.ImageDeletion | null | undefined)[]) => void} */
function sayDeleted(title, reports) {
  const undo = reports.flatMap((it) => it?.undo ?? []).join(' && ');
  const warning = reports.some((it) => it?.stale) ? 'The node cannot reach a majority, so a channel may still point to it. ' : '';
  say(`${title} was deleted`, undo && `${warning}To undo this, run: ${undo}`);
}

/** @type {(im: Rest.Image, channel: string) => Promise<unknown>} */
export const deleteChannel = (im, channel) => confirmLoss({
  title: `Delete the channel ${channel}?`, confirm: 'Delete',
  lost: `Commands that name ${im.name}:${channel} will fail on all nodes. Version ${im.version} stays.`,
  run: async (_, __, guard) => sayDeleted(`${im.name}:${channel}`, [await changeImages(deleteImage(guard, im, channel))]),
});

// ---- deleting ---------------------------------------------------------------

/** Deletes one version, or with `isAll` an image with its channels. @param {Rest.Image[]} shown */
export async function deleteVersions(shown, isAll = false) {
  // The page may show outdated channels and users.
  const versions = await readVersions(shown[0].name);
  const doomed = versions.filter((im) => shown.some((it) => it.version === im.version && it.hash === im.hash));
  const [first] = doomed;
  if (!first) throw new Error('It no longer exists.');
  const channels = doomed.flatMap((im) => im.channels);
  if (channels.length && !isAll)
    throw new Error(`${refOf(first)} is the version of ${channels.join(', ')}. Move or delete each such channel first.`);
  const isOne = doomed.length === 1;
  const title = isOne ? refOf(first) : first.name;
  const hash = isOne && first.conflict ? first.hash : null;
  // Only a single version has `readers`.
  const { readers = [] } = isOne ? await call('GET', routes.image(first.name, first.version)) : {};
  const users = new Set([...readers.filter((it) => it.hash === first.hash),
    ...doomed.flatMap((im) => im.in_use)].map(nodeName));
  const overlays = doomed.flatMap(overlaysOf).map((it) => `${visible(it.use)} on ${nodeName(it)}`);
  /** Of all attempts, because a conflict may interrupt one. @type {Parameters<typeof sayDeleted>[1]} */
  const reports = [];
  await confirmLoss({
    title: `Delete ${title}?`, confirm: 'Delete',
    lost: html`<p>${hash ? 'This content of the version is' : isOne ? 'The version is' : `All ${doomed.length} versions are`} deleted
        on all nodes${channels.length > 0 && `, together with the channel${channels.length > 1 ? 's' : ''} ${channels.join(', ')}`}.
        ${' '}Consumers remove their replicas now, and full members after a day, or when they need the space.</p>
      <p><${Freed} name=${first.name} versions=${doomed.map((im) => im.version)} /></p>
      ${users.size > 0 && html`<p><strong>${title} may be in use.</strong> A VM or another program read it in
        the last day on ${someOf([...users], 8)}. The disk stays readable until a day after the latest read.</p>`}
      ${overlays.length > 0 && html`<p><strong>${title} has overlays.</strong> Their disks stay readable: ${someOf(overlays)}.</p>`}`,
    async run(_, __, guard) {
      const targets = [...doomed.flatMap((im) => im.channels.map((channel) => ({ im, channel }))),
        ...doomed.map((im) => ({ im, channel: undefined }))];
      // The undo must add the versions before it promotes them.
      await changeImages(inTurn(() => changeEach(targets, 'deleted',
        async ({ im, channel }) => reports.unshift(await deleteImage(guard, im, channel, hash)))));
      go('images', doomed.length < versions.length ? first.name : '');
      sayDeleted(title, reports);
    },
  });
}

/** The versions that the rule would delete, and the ETag of that plan. @param {string} name @param {string} last */
async function readPlan(name, last) {
  const { json, version } = await callVersion('DELETE', routes.oldImages(name,
    { keep_last: Math.max(1, Math.min(1000, parseInt(last, 10) || 1)), dry_run: 'true' }), undefined, '', { isChange: false });
  const silent = json.items.some((it) => it.reasons.includes('unreported')) ? json.unreported.map(nodeName) : [];
  return { version, silent, doomed: json.items.filter((it) => it.deleted).map((it) => it.version) };
}

/** @param {{ name: string }} props */
function KeepForm({ name }) {
  const [last, setLast] = useState('3');
  const plan = useLoad(() => readPlan(name, last), { keys: [last] });
  const doomed = plan.problem ? null : plan.data?.doomed;
  const silent = plan.data?.silent ?? [];
  return html`
    <${Field} label="Highest versions to keep" name="last" type="number" min="1" max="1000" required value=${last}
      onInput=${withText(setLast)} hint="Versions in use, and the current and previous version of each channel, are also kept. The rule is applied once." />
    <${Required} of=${plan} what="the old versions" /><input type="hidden" name="shown" value=${doomed} />
    <div role="status">${doomed && (doomed.length
      ? html`<strong>Deleted on all nodes:</strong> ${someOf(doomed, 20)}` : 'No version would be deleted.')}</div>
    ${doomed?.[0] && html`<${Freed} name=${name} versions=${doomed} />`}
    ${silent.length > 0 && html`<p>The use of images on ${someOf(silent)} is unknown, so the versions that a VM there may need are kept.</p>`}`;
}

/** @param {string} name */
export const keepVersions = (name) => ask({
  title: `Delete old versions of ${name}`, confirm: 'Delete', danger: true, body: html`<${KeepForm} name=${name} />`,
  async run({ last, shown }, _, guard) {
    const result = await changeImages(inTurn(() => guard({
      what: `The result of keeping ${last}`, shown: { doomed: shown.split(','), version: '', silent: [] }, read: () => readPlan(name, last),
      etagOf: (plan) => plan.version, describe: (plan) => `Deleted: ${plan.doomed.join(', ') || 'none'}`,
      write: (condition) => call('DELETE', routes.oldImages(name, { keep_last: last }), undefined, condition),
    })));
    go('images', name);
    say(`Deleted ${count(result?.items.filter((it) => it.deleted).length ?? 0, 'version')} of ${name}`);
  },
});
