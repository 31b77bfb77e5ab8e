// Resumable uploads that have not ended. Their bytes occupy the node's disk until they expire.
import { html } from 'htm/preact';
import { bytesOf, textOf } from '../../lib/file_names.js';
import { size, visible } from '../../lib/format.js';
import { call } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { imageUploads } from '../../state/images.js';
import { edit } from '../../state/lists.js';
import { useHint } from '../../state/loading.js';
import { whyNot } from '../../state/login.js';
import { isUploadOver, uploads } from '../../state/uploads.js';
import { Button, confirmLoss } from '../controls.js';
import { When } from '../lists.js';
import { Card, Table } from '../page.js';
/** @import { Columns } from '../lists.js' */

/** @typedef {Rest.ResumableUpload & { isImage: boolean, name: string }} Unfinished */

/** @type {(isImage: boolean, scope: Rest.Scope) => Promise<Unfinished[]>} */
async function read(isImage, scope) {
  const { items } = whyNot(scope) ? { items: [] } : await call('GET', routes.unfinished(isImage));
  return items.filter((it) => !it.result).map((it) => {
    const query = new URLSearchParams(it.query);
    const image = query.has('image') && `${query.get('image')}:${query.get('version')}`;
    // Other clients may send any metadata, so the pattern admits only valid base64.
    const sent = /(?:^|,)filename ((?:[a-z\d+/]{4})*(?:[a-z\d+/]{2}[a-z\d+/=]=)?)$/i.exec(it.metadata ?? '')?.[1];
    return { ...it, isImage, name: image || query.get('name') || query.get('tag') || textOf(bytesOf('', sent)) || 'Unnamed file' };
  });
}

/** @type {Columns<Unfinished>} */
const columns = [
  { title: 'Name', cell: (it) => visible(it.name) },
  { title: 'Received', cell: (it) => `${size(it.offset)} of ${size(it.size)}` },
  { title: 'Started by', cell: (it) => visible(it.creator) },
  { title: 'Expires', cell: (it) => html`<${When} time=${it.expires} />` },
  { cell: (it) => html`
    <${Button} kind="small" aria-label=${`Delete the upload of ${visible(it.name)}`} onClick=${() => confirmLoss({
      title: `Delete the upload of ${visible(it.name)}?`, confirm: 'Delete upload',
      lost: `The ${size(it.offset)} that the node has received are lost. A client that is still uploading fails.`,
      run: () => edit(call('DELETE', routes.unfinished(it.isImage, it.id))),
    })}>Delete…<//>` },
];

export function UnfinishedUploads() {
  const running = uploads.value.filter((it) => !isUploadOver(it));
  const data = useHint(async () =>
    (await Promise.all([read(false, 'blobs:write'), read(true, 'images:write')])).flat(),
  { on: ['edited'], keys: [running.length] });
  // The uploads of this tab have their own list.
  const rows = data?.filter(({ own, name }) =>
    !own || !(name in imageUploads.value ||
      running.some(({ files }) => files.some(({ file }) => file.name === name))));
  return rows?.length ? html`
    <${Card} title="Unfinished uploads">
      <p class="muted">To resume an upload, add the same file again in the same way.</p>
      <${Table} label="Unfinished uploads" rows=${rows} columns=${columns}
        keyOf=${(/** @type {Unfinished} */ it) => it.id} />
    <//>` : null;
}
