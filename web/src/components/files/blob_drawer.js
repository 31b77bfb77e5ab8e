// The details of one file or folder that this node stores.
import { html } from 'htm/preact';
import { exact, onDisk, size, visible } from '../../lib/format.js';
import { configOf, holdsText, titleOf, userTags } from '../../lib/names.js';
import { call } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { blobEvents } from '../../state/blobs.js';
import { curl } from '../../state/curl.js';
import { useHint, useLoad } from '../../state/loading.js';
import { whyNot } from '../../state/login.js';
import { isInCluster, node } from '../../state/node.js';
import { hrefOf } from '../../state/page.js';
import { Button, Copied, CopyButton, Fact, Icon } from '../controls.js';
import { Drawer } from '../drawer.js';
import { amountOf, blobActions, downloadName, downloadPath, removeTag } from './blob_actions.js';
import { ActionButton } from './file_parts.js';
import { revokeShare, Ticket, ticketFor } from './file_share.js';
import { nodeName, When } from '../lists.js';
import { Pending } from '../page.js';

/** @param {{ file: Rest.File }} props a complete file */
export function Sharing({ file }) {
  const share = useHint(() => ticketFor(file), { on: ['access', 'file', 'edited'], keys: [file.hash] });
  return share && html`
    <section aria-labelledby="share-title">
      <h3 id="share-title">Share</h3>
      ${share.readers === 'ticket' || share.readers === 'anyone' ? html`<${Ticket} share=${share} />`
        : html`<p class="muted">A share lets anyone with its ticket download this ${file.kind}.</p>`}
      ${share.readers !== 'anyone' && html`<div class="action-row">
        ${(share.readers !== 'ticket' || share.expires) && html`
          <${ActionButton} of=${blobActions([file]).share} label=${share.expires ? 'Extend…' : 'Share…'} />`}
        ${share.readers === 'ticket' && html`<${Button} kind="small" scope="blobs:write"
          onClick=${() => revokeShare(file.hash, titleOf(file))}>Revoke<//>`}</div>`}
    </section>`;
}

/** The members may take seconds to respond, so the holders are loaded separately. @param {{ file: Rest.File }} props */
export function Holders({ file }) {
  const others = useHint(() => call('GET', routes.blobFile(file.hash, { holders: 'true' })), { on: ['edited'], everyMs: 15_000, keys: [file.hash] })
    ?.holders?.filter(({ id }) => id !== node.value?.id);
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
              title="Remove this tag" onClick=${() => removeTag(name, file)}><${Icon} name="close" /></button>`}
        </span>`)}
      <${ActionButton} of=${blobActions([file]).tag} label="Add a tag…" />
    </span>
  </section>`;

/** @param {{ file: Rest.File }} props */
function BlobDetails({ file }) {
  const { download, keep, send, verify, remove } = blobActions([file]);
  return html`
    <h2 class="named file-name"><${Icon} name=${file.kind} />${titleOf(file)}</h2>
    <div class="action-row">
      ${file.kind === 'folder' && html`
        <${Button} kind="small primary" href=${hrefOf('files', file.hash, 'browse')}>Open<//>`}
      ${[download, keep, send, ...(file.kind === 'file' ? [verify] : []), remove].map((it) => html`<${ActionButton} of=${it} />`)}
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
    <${Tags} file=${file} />
    <${Holders} file=${file} />
    ${file.state === 'complete' && html`<${Sharing} file=${file} />`}`;
}

/** @param {{ hash: string }} props */
export function BlobDrawer({ hash }) {
  const loaded = useLoad(() => call('GET', routes.blobFile(hash)), { on: blobEvents });
  return html`
    <${Drawer} label="Selected file" closeHref=${hrefOf('files', 'here')}>
      ${loaded.data && !loaded.problem ? html`<${BlobDetails} file=${loaded.data} />` : html`<${Pending} of=${loaded} what="the file" />`}
    <//>`;
}
