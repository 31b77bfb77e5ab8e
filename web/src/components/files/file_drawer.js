// The details of one file or folder.
import { html } from 'htm/preact';
import { exact, onDisk, shortHash, size, visible } from '../../lib/format.js';
import { configOf, holdsText, titleOf, userTags } from '../../lib/names.js';
import { call, hint } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { fileEvents, versionsOf } from '../../state/blobs.js';
import { curl } from '../../state/curl.js';
import { useHint, useLoad } from '../../state/loading.js';
import { whyNot } from '../../state/login.js';
import { isInCluster, node } from '../../state/node.js';
import { hrefOf, idOn } from '../../state/page.js';
import { Badge, Button, Copied, CopyButton, Fact, Icon } from '../controls.js';
import { Drawer } from '../drawer.js';
import { ActionButton, actionsOf, amountOf, removeTag } from './file_actions.js';
import { downloadFile, downloadName, downloadPath, whyIncomplete } from './file_download.js';
import { revokeShare, Ticket, ticketFor } from './file_share.js';
import { nodeName, When } from '../lists.js';
import { Pending } from '../page.js';
/** @import { Share } from '../../lib/share.js' */

/** @param {{ file: Rest.File, share: Share }} props */
const Sharing = ({ file, share }) => html`
  <section aria-labelledby="share-title">
    <h3 id="share-title">Share</h3>
    ${share.readers === 'ticket' || share.readers === 'anyone' ? html`<${Ticket} share=${share} />`
      : html`<p class="muted">A share lets anyone with its ticket download this ${file.kind}.</p>`}
    ${share.readers !== 'anyone' && html`<div class="action-row">
      ${(share.readers !== 'ticket' || share.expires) && html`
        <${ActionButton} of=${actionsOf([file]).share} label=${share.expires ? 'Extend…' : 'Share…'} />`}
      ${share.readers === 'ticket' && html`<${Button} kind="small" scope="blobs:write"
        onClick=${() => revokeShare(file.hash, titleOf(file))}>Revoke<//>`}</div>`}
  </section>`;

/** @param {{ file: Rest.File }} props */
function Holders({ file }) {
  const others = file.holders?.filter(({ id }) => id !== node.value?.id);
  // Only members are queried.
  return isInCluster() && html`
    <section aria-labelledby="holders-title">
      <h3 id="holders-title">Also on</h3>
      ${others?.length ? html`<ul class="holder-list">${others.map(({ id, name }) => html`
          <li key=${id}><a href=${hrefOf('nodes', id)}>${visible(name) || nodeName(id)}</a></li>`)}</ul>`
        : html`<p class="muted">${others ? `No other online node has this ${file.kind}.` : 'Loading…'}</p>`}
    </section>`;
}

/** @param {{ file: Rest.File }} props */
const Tags = ({ file }) => html`
  <section aria-labelledby="tags-title">
    <h3 id="tags-title">Tags</h3>
    <span class="tags">
      ${userTags(file).map((name) => html`
        <span class="tag" key=${name}><span class="tag-text" title=${visible(name)}>${visible(name)}</span>
          ${!whyNot('blobs:write') && html`
            <button type="button" class="tag-remove" aria-label=${`Remove tag ${visible(name)}`}
              title="Remove this tag" onClick=${() => removeTag(name)}><${Icon} name="close" /></button>`}
        </span>`)}
      <${ActionButton} of=${actionsOf([file]).tag} label="Add a tag…" />
    </span>
  </section>`;

/** The newest files with the name of this one. @param {{ file: Rest.File }} props */
function Versions({ file: { name, hash } }) {
  const page = useHint(() => versionsOf(name, { sort: 'added', order: 'desc', limit: 20 }), { on: fileEvents, keys: [name] });
  return page?.not_current ? html`
    <section aria-labelledby="versions-title">
      <h3 id="versions-title">Versions</h3>
      <ol class="versions">${page.items.map((it) => html`
        <li key=${it.hash}>
          ${it.hash === hash ? html`<strong><code>${shortHash(it.hash)}</code></strong>`
            : html`<a href=${hrefOf('files', it.hash)}><code>${shortHash(it.hash)}</code></a>`}
          <span class="muted">${size(it.size)}, <${When} time=${it.added} /></span>
          <span class="spring"></span>
          ${it.current && html`<${Badge} tone="good">current<//>`}</li>`)}</ol>
      ${page.next && html`<p class="muted">The newest 20 of ${page.total.items} versions are shown.</p>`}
    </section>` : null;
}

/** @param {{ file: Rest.File, share: Share | null }} props */
function FileDetails({ file, share }) {
  const { send, verify, remove } = actionsOf([file]);
  return html`
    <h2 class="named file-name"><${Icon} name=${file.kind} />${titleOf(file)}</h2>
    <div class="action-row">
      ${file.kind === 'folder' && html`
        <${Button} kind="small primary" href=${hrefOf('files', file.hash, 'browse')}>Open<//>`}
      <${Button} kind="small" why=${whyIncomplete(file)} download=${downloadName(file)}
        href=${downloadPath(file)} doing="Downloading" onClick=${(/** @type {Event} */ event) => {
          event.preventDefault();
          return downloadFile(file);
        }}>Download<//>
      ${[send, ...(file.kind === 'file' ? [verify] : []), remove].map((it) => html`<${ActionButton} of=${it} />`)}
      <${CopyButton} text=${curl('GET', downloadPath(file), { output: downloadName(file) })}
        what="Curl command" label="curl" />
    </div>
    <dl class="facts tight">
      <${Fact} name="Hash"><${Copied} text=${file.hash} what="Hash" /><//>
      <${Fact} name="Size"><span title=${exact(file.size)}>${amountOf(file)}${onDisk(file.held_bytes, file.allocated_bytes)}</span>
        ${file.state !== 'complete' && html` <span class="muted">${size(file.held_bytes)} on this node</span>`}<//>
      <${Fact} name="Added"><${When} time=${file.added} /><//>
      ${configOf(file) && html`<${Fact} name="Configuration">
        <a href=${hrefOf('configurations', configOf(file))}>${visible(configOf(file))}</a><//>`}
      ${file.image && html`<${Fact} name="Image">
        <a href=${hrefOf('images', ...file.image.split(':'))}>${visible(file.image)}</a><//>`}
      ${holdsText(file) && html`<${Fact} name="Kept as">${holdsText(file)}<//>`}
      ${file.part_of && html`<${Fact} name="Part of">
        <a href=${hrefOf('files', file.part_of.hash)}>${titleOf(file.part_of)}</a><//>`}
      ${file.cached && html`<${Fact} name="Cached">Evicted when space is needed<//>`}
    </dl>
    <${Versions} file=${file} />
    <${Tags} file=${file} />
    <${Holders} file=${file} />
    ${share && html`<${Sharing} file=${file} share=${share} />`}`;
}

/** The file's `row` in the list, if any, has the name under which it is current. @param {{ hash: string, row?: Rest.File }} props */
export function FileDrawer({ hash, row }) {
  const loaded = useLoad(async () => {
    const file = await call('GET', routes.file(hash));
    const hasTicket = file.state === 'complete' && hash === idOn('files'); // or it is being deleted
    return { file, share: hasTicket ? await hint(ticketFor(file)) : null };
  }, { on: fileEvents });
  // The members may take seconds to respond, so the holders are loaded separately.
  const isFound = Boolean(loaded.data);
  const holders = useHint(async () => (isFound ? call('GET', routes.file(hash, { holders: 'true' })) : null),
    { on: ['edited'], everyMs: 15_000, keys: [isFound] })?.holders;
  return html`
    <${Drawer} label="Selected file" closeHref=${hrefOf('files')}>
      ${loaded.data && !loaded.problem
        ? html`<${FileDetails} file=${{ ...loaded.data.file, holders, ...row?.current && { name: row.name, current: true } }} share=${loaded.data.share} />`
        : html`<${Pending} of=${loaded} what="the file" />`}
    <//>`;
}
