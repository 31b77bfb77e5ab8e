// The page of one image: its versions and channels, and the replicas and use of the chosen version.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { ago, onDisk, signersText, size, visible } from '../../lib/format.js';
import { descriptionOf, latestOf, missingOf, nodeName, parentsOf, refOf, rollbackChoices, someOf, usersOf } from '../../lib/images.js';
import { pollMs } from '../../lib/rollouts.js';
import { call, hint } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { imageChanges, inTurn } from '../../state/images.js';
import { useHint, useLoad } from '../../state/loading.js';
import { isConsumer, session, whyNotForward } from '../../state/login.js';
import { now } from '../../state/node.js';
import { hrefOf, route } from '../../state/page.js';
import { readRules, rolloutEvents, withTargets } from '../../state/rollouts.js';
import { Badge, Button, Command, Copied, copy, Fact, Menu } from '../controls.js';
import { addImage, Additions, readVersions, useAdditions } from './image_add.js';
import { deleteChannel, deleteVersions, keepVersions, pairsOf, prefetch, promote, readHistory, rollBack } from './image_actions.js';
import { Freed } from './image_freed.js';
import { History } from './image_history.js';
import { Replicas } from './image_replicas.js';
import { useFew } from '../lists.js';
import { Card, Empty, Page, Pending, Table } from '../page.js';
import { AddRollout, rollBackImage, RolloutCard } from '../rollouts.js';
import { readTrust } from '../signing.js';

/** @typedef {{ title?: string, className?: string, cell: (im: Rest.Image) => unknown }} Column */

const scope = 'images:write';

/** The replicas that are present and wanted. Only the list of images has them. @param {Rest.Image} im */
export function replicaBadge(im) {
  if (!im.replicas) return 'unknown';
  const { wanted, online, fetching, refused = 0 } = im.replicas;
  if (im.replicas.unreadable) return html`<${Badge} tone=${isConsumer.value ? 'warn' : 'bad'}>none online<//>`;
  const missing = missingOf(im);
  return html`<${Badge} tone=${missing ? 'bad' : fetching ? 'busy' : wanted ? 'good' : ''}>${[
    wanted == null ? `${online}` : online > wanted ? `${online} (${wanted} wanted)` : `${online} of ${wanted}`,
    fetching && `${fetching} fetching`, refused && `${refused} refused`,
    missing > refused && `${missing - refused} missing`].filter(Boolean).join(', ')}<//>`;
}

/** @param {Rest.Image[]} versions */
export const usersText = (versions) =>
  someOf([...new Set(versions.flatMap(usersOf).map(nodeName))], 2) || '–';

/** useLoad() that also reloads after events and this browser's changes, and every second while replicas are fetched.
 * @type {<Data extends { versions: Rest.Image[] }>(read: () => Promise<Data>, key: string) => ReturnType<typeof useLoad<Data>>} */
export function useImages(read, key) {
  const loaded = useLoad(() => inTurn(read), { on: ['image', 'channel', 'replicas', 'member', 'refusal'] });
  useEffect(() => {
    loaded.reload();
  }, [imageChanges.value, key]);
  useEffect(() => {
    const timer = loaded.data?.versions.some((im) => im.replicas?.fetching) ? setTimeout(loaded.reload, 1000) : 0;
    return () => clearTimeout(timer);
  }, [loaded.data]);
  return loaded;
}

/** @param {{ versions: Rest.Image[], shown: Rest.Image }} props */
function Versions({ versions, shown }) {
  const [showsAll, setShowsAll] = useState(false);
  const latest = latestOf(versions);
  /** @type {Column[]} */
  const columns = [
    { title: 'Version', cell: (im) => html`<span class="image-tags">
      <a href=${hrefOf('images', im.name, im.version)} aria-current=${im === shown ? 'true' : undefined}>${im.version}</a>
      ${[...im === latest ? ['latest'] : [], ...im.channels].map((name) => html` <span class="tag">${name}</span>`)}
      ${im.signatures?.some((it) => it.trusted) && html` <${Badge} tone="good">signed<//>`}
      ${im.conflict && html` <${Badge} tone="bad">conflict<//>`}
      ${im.parent && html` <span class="muted image-parent">from ${
        visible(im.parent.name === im.name ? im.parent.version : refOf(im.parent))}</span>`}</span>` },
    { title: 'Size', cell: (im) => size(im.size) },
    { title: 'Replicas', cell: replicaBadge },
    { title: 'In use on', cell: (im) => usersText([im]) },
    { title: 'Added', className: 'extra', cell: (im) => ago(im.added, now.value).replace(/^(\d+ \w+) \d+ \w+/, '$1') },
    { cell: (im) => html`
      <${Button} kind="small" scope=${scope} aria-label=${`Promote ${im.version}`} doing="Promoting"
        onClick=${() => promote(im, versions)}>Promote<//>
      <${Menu} label=${`More for ${refOf(im)}`} items=${[
        { label: 'Prefetch…', scope: 'blobs:write', why: whyNotForward(), doing: 'Prefetching', run: () => prefetch(im) },
        { label: 'Copy the address of the disk',
          run: () => copy(new URL(routes.imageDisk(im.name, im.version, im.hash), location.href).href, 'Address') },
        { label: 'Delete…', scope, danger: true, doing: 'Deleting', run: () => deleteVersions([im]) },
      ]} />` },
  ];
  // A long list is shortened, so that the replicas below it stay in view.
  const all = [...versions].reverse();
  const few = all.filter((im, i) => all.length < 7 || i < 4 || im === shown || im.channels.length || im.conflict);
  return html`
    <${Card} title="Versions" className="image-versions" actions=${html`
      <${Button} kind="small" scope=${scope} onClick=${() => keepVersions(shown.name)}>Delete old versions<//>
      <${Menu} label=${`More for ${shown.name}`} items=${[
        { label: 'Delete all versions…', scope, danger: true, doing: 'Deleting', run: () => deleteVersions(versions, true) }]} />`}>
      <${Table} label="Versions" columns=${columns} rows=${showsAll ? all : few}
        keyOf=${(/** @type {Rest.Image} */ im) => im.version + im.hash} />
      ${few.length < all.length && html`<button type="button" class="link-button" onClick=${() => setShowsAll(!showsAll)}>
        ${showsAll ? 'Show fewer versions' : `Show all ${all.length} versions`}</button>`}
      ${all.some((im) => im.conflict) && html`<p class="problem">Two nodes added the same version with different
        content. The version refers to the content that was promoted, or else added first. Delete one of the two.</p>`}
    <//>`;
}

/** @param {{ versions: Rest.Image[], history?: Rest.ChannelHistory[] }} props */
function Channels({ versions, history }) {
  const channels = new Map(versions.flatMap((im) => im.channels.map((name) => [name, im])));
  return html`
    <${Card} title="Channels" actions=${html`<${AddRollout} name=${versions[0].name} />`}>
      ${[...channels.keys()].sort().map((channel) => {
        const im = /** @type {Rest.Image} */ (channels.get(channel));
        const isFirst = history && !rollbackChoices(im.version, versions, history.find((it) => it.channel === channel)?.previous?.version).length;
        const signers = signersText(im.signed_channels?.find((it) => it.channel === channel)?.signatures);
        return html`
          <div class="image-channel" key=${channel}>
            <span class="spring wrap"><strong>${channel}</strong> → ${im.version}${signers && `, signed by ${signers}`}</span>
            <${Button} kind="small" scope=${scope} doing="The rollback"
              why=${isFirst && 'No earlier version exists.'}
              aria-label=${`Roll back ${channel}`} onClick=${() => rollBack(im.name, channel)}>Roll back<//>
            <${Button} kind="bare" icon="trash" scope=${scope} aria-label=${`Delete the channel ${channel}`}
              onClick=${() => deleteChannel(im, channel)} /></div>`;
      })}
      <p class="muted">A channel is a name for one version, such as “stable”. Promote a version to create or move one.</p>
    <//>`;
}

/** @param {{ im: Rest.Image }} props */
const Boot = ({ im }) => html`
  <${Card} title=${`Boot ${refOf(im)}`}>${im.archive
    ? html`<p class="problem">A VM cannot start from this ${visible(im.archive)} archive. Unpack the file, and add it as a new version.</p>`
    : html`<p class="muted">Run this on any node. The VM starts before the download is complete.</p>
      <${Command} text=${im.format === 'iso' ? `qemu-system-x86_64 -m 2G -cdrom "$(firn images url ${refOf(im)})"`
        : `firn images overlay ${refOf(im)} vm.qcow2 &&\nqemu-system-x86_64 -m 2G -drive file=vm.qcow2,format=qcow2,if=virtio,rerror=stop,werror=stop`} />
      ${session.value?.login === 'password' && html`<p class="muted">On a node with a password, ${im.format === 'iso'
        ? html`the VM cannot read this address. Enable NBD, and add <code>--nbd</code> to <code>firn images url</code>.`
        : html`the VM needs a token unless it uses NBD. Create one with <code>firn token new vm --scope images:read</code>,
          and pass it with <code>--token-file</code>.`}</p>`}`}
  <//>`;

/** @param {{ im: Rest.Image, versions: Rest.Image[] }} props */
const Details = ({ im, versions }) => html`
  <${Card} title=${`Details of ${refOf(im)}`} className="image-wide"><dl class="facts wrap">
    <${Fact} name="Signed by">${im.signatures?.map((it) => html`<div>${signersText([it])}${
      it.trusted && ` (${it.key_id}, trusted by this node)`}</div>`) ?? 'unsigned'}<//>
    <${Fact} name="Parents">${im.parent ? parentsOf(im, versions).map((it, i) => html`${i > 0 && ', from '}${it.isDeleted
      ? `${refOf(it)} (deleted)` : html`<a href=${hrefOf('images', it.name, it.version)}>${refOf(it)}</a>`}`) : 'none'}<//>
    <${Fact} name="Disk space"><${Freed} name=${im.name} versions=${[im.version]} /><//>
    ${Object.entries({
      Size: size(im.size) + onDisk(im.size, im.allocated_size), Format: im.archive ?? im.format,
      System: [im.os, im.arch].join(' ').trim(), Labels: pairsOf(im.labels ?? null).join(', '),
      'Imported from': im.origin?.url, Checksum: im.origin?.checksum, 'Checksum signed by': im.origin?.signed_by,
    }).map(([name, text]) => text && html`<${Fact} name=${name}>${visible(text)}<//>`)}
    <${Fact} name="Hash"><${Copied} text=${im.hash} what="Hash" /><//>
  </dl><//>`;

/** @param {{ im: Rest.Image }} props */
function Users({ im }) {
  const { few, toggle } = useFew(usersOf(im), 6);
  return html`
    <${Card} title="In use on">${few.length ? html`
      <ul class="facts wrap">${few.map((it) => html`<li><a href=${hrefOf('nodes', it.node)}>${nodeName(it)}</a>
        ${it.uses.slice(0, 10).map((use) => html`<p class="hint">${use}</p>`)}
        ${it.uses.length > 10 && html`<p class="hint">and ${it.uses.length - 10} more</p>`}</li>`)}</ul>${toggle}`
      : html`<p class="muted">No VM has ${refOf(im)} open, and none has read it over HTTP in the last day.</p>`}
    <//>`;
}

/** @param {{ name: string, word?: string }} props */
export function ImagePage({ name, word = '' }) {
  const loaded = useImages(async () => {
    const versions = await readVersions(name);
    const [, asked = 'latest'] = route.value.parts; // `word` is that of the first render
    const found = versions.find((it) => it.version === asked || it.channels.includes(asked));
    const im = found ?? latestOf(versions);
    const trust = await hint(readTrust());
    return { refusals: trust?.refusals.filter((it) => it.name === name && it.kind !== 'config'),
      versions, im, absent: !found && asked !== 'latest' && asked,
      history: im && await hint(readHistory(name)),
      placement: im && await call('GET', routes.placement(name, im.version)) };
  }, word);
  const { versions = [], im, absent, placement, refusals, history } = loaded.data ?? {};
  const additions = useAdditions(versions, name);
  const rollouts = useHint(async () => withTargets((await readRules()).filter((it) => it.name === name)),
    { on: rolloutEvents, everyMs: pollMs });
  return html`
    <${Page} title=${visible(name)} back=${{ href: hrefOf('images'), title: 'Images' }} about=${descriptionOf(im, versions)} actions=${html`
      <${Button} kind="primary" icon="plus" scope=${scope} onClick=${() => addImage(name)}>Add version<//>`}>
      <${Additions} list=${additions} />
      ${(!loaded.data || loaded.problem) && html`<${Pending} of=${loaded} what="the image" />`}
      ${refusals?.slice(0, 10).map((it) => html`<p class="note warn">This node refuses ${visible(
        `${it.channel ? `a move of ${it.channel}` : `version ${it.version}`}, because ${it.reason}.${
          it.claimed_writer ? ` Claimed writer: ${it.claimed_writer}.` : ''}`)}</p>`)}
      ${im && absent === word && !additions.length && html`<p>${name} has no version “${visible(word)}”. The latest one is shown.</p>`}
      ${rollouts?.map((it) => html`
        <${RolloutCard} key=${it.channel} of=${it} onRollBack=${rollBackImage} />`)}
      ${im && placement ? html`
        <div class="image-cards">
          <${Versions} versions=${versions} shown=${im} /><${Channels} versions=${versions} history=${history} />
          <${Replicas} im=${im} of=${placement} />
          <${Boot} im=${im} /><${Users} im=${im} />
          <${Details} im=${im} versions=${versions} />
          <${History} channels=${history ?? []} reload=${loaded.reload} />
        </div>` : loaded.data && !additions.length && !refusals?.length && !rollouts?.length && html`
        <${Card}><${Empty} icon="images" title="No image has this name.">It may have been deleted.<//><//>`}
    <//>`;
}
