// The details of one of the cluster's files, with its former versions.
import { html } from 'htm/preact';
import { encodeBytes, labelOf, nameBytes } from '../../lib/file_names.js';
import { curl } from '../../state/curl.js';
import { findFile, folderHref, isOwnList, listEvents, listHref, place, readFiles } from '../../state/files.js';
import { useHint, useLoad } from '../../state/loading.js';
import { isConsumer } from '../../state/login.js';
import { hrefOf } from '../../state/page.js';
import { blobEvents, findBlob } from '../../state/blobs.js';
import { Button, Copied, CopyButton, Fact, Icon } from '../controls.js';
import { Drawer } from '../drawer.js';
import { When } from '../lists.js';
import { Holders, Sharing } from './blob_drawer.js';
import { contentPath, fileActions, restoreAction, savedName, shareableOf } from './file_actions.js';
import { ActionButton, ListPending, SizeOrProgress, Version, writerOf } from './file_parts.js';

const mostVersions = 20;

/** @param {{ name: string }} props */
function FormerVersions({ name }) {
  const page = useHint(async () => (isConsumer.value ? null : readFiles(name, { former: 'true', limit: mostVersions })), { on: listEvents });
  const versions = page?.items.filter((it) => nameBytes(it) === name) ?? [];
  return versions.length > 0 && html`
    <section aria-labelledby="versions-title">
      <h3 id="versions-title">Former versions</h3>
      <ol class="versions">${versions.map((it) => html`
        <li><span><${Version} of=${it} /></span><span class="spring"></span><${ActionButton} of=${restoreAction(it)} /></li>`)}</ol>
      ${versions.length === mostVersions && html`<a href=${listHref({ ...place.value, view: 'former', name: '' })}>All former versions</a>`}
    </section>`;
}

/** @param {{ file: Rest.FileEntry }} props */
function FileDetails({ file }) {
  const { share, download, send, remove } = fileActions([file]);
  const local = useHint(async () => ({ blob: await findBlob(file.hash) }), { on: [...blobEvents, 'transfer'], keys: [file.hash] });
  const blob = local?.blob?.state === 'complete' && shareableOf(file, local.blob);
  return html`
    <div class="action-row">
      ${file.kind === 'folder' && html`<${Button} kind="small primary" href=${folderHref(nameBytes(file))}>Open<//>`}
      ${[download, ...local && !blob ? [share] : [], send, remove].map((it) => html`<${ActionButton} of=${it} />`)}
      <${CopyButton} text=${curl('GET', contentPath(file), { output: savedName(file) })} what="Curl command" label="curl" />
    </div>
    <dl class="facts tight">
      <${Fact} name="Hash"><${Copied} text=${file.hash} what="Hash" /><//>
      <${Fact} name="Size"><${SizeOrProgress} of=${file} /><//>
      <${Fact} name="Written"><${When} time=${file.time} /> by <a href=${hrefOf('nodes', file.writer)}>${writerOf(file)}</a><//>
      ${file.mode && html`<${Fact} name="Mode">${file.mode}<//>`}
      ${local && html`<${Fact} name="On this node">${blob
        ? html`<a href=${hrefOf('files', file.hash)}>${blob.cached ? 'Cached' : 'Stored'}</a>` : 'Fetched when it is read'}<//>`}
    </dl>
    ${blob && html`<${Holders} file=${blob} /><${Sharing} file=${blob} />`}`;
}

/** @param {{ name: string }} props */
export function FileDrawer({ name }) {
  const loaded = useLoad(async () => ({ file: await findFile(name) }), { on: listEvents, keys: [isOwnList.value] });
  const file = loaded.data?.file;
  return html`
    <${Drawer} label="Selected file" id=${encodeBytes(name.slice(place.value.prefix.length))} closeHref=${listHref({ ...place.value, name: '' })}>
      <h2 class="named file-name"><${Icon} name=${file?.kind ?? 'file'} />${labelOf(name)}</h2>
      ${loaded.problem || !loaded.data ? html`<${ListPending} of=${loaded} what="the file" />`
        : file ? html`<${FileDetails} file=${file} />` : html`<p class="muted">No file has this name.</p>`}
      <${FormerVersions} name=${name} />
    <//>`;
}
