// What this node stores: its copies of the cluster's files, blobs, downloads and cached files.
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { count, exact, percent, size, visible } from '../../lib/format.js';
import { configOf, holdsText, titleOf } from '../../lib/names.js';
import { call } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import {
  blobEvents, blobFilter, blobSorting, chooseBlobs, chosenBlobs, setFilter, sortBlobs,
} from '../../state/blobs.js';
import { curl } from '../../state/curl.js';
import { usePaged } from '../../state/lists.js';
import { onEvents, useHint } from '../../state/loading.js';
import { machines } from '../../state/nodes.js';
import { go, hrefOf, route } from '../../state/page.js';
import { storage, watchStorage } from '../../state/storage.js';
import { arrived, nameOnItsWay } from '../../state/transfers.js';
import { Bar, Button, CopyButton, Icon, Menu, Pager, SortHead, withText } from '../controls.js';
import { FilterField, nodeName, When } from '../lists.js';
import { Card, Empty, Page, Pending } from '../page.js';
import { UploadButtons } from '../uploads.js';
import { blobActions } from './blob_actions.js';
import { BlobDrawer } from './blob_drawer.js';
import { ActionButton, Bulk, DownloadButton, Views } from './file_parts.js';
import { UnfinishedUploads } from './file_unfinished.js';

const pageSize = 50;

// ---- one file ---------------------------------------------------------------

/** @typedef {{ file: Rest.File }} FileProps */

/** "on 3 of 12", followed by the names. @param {FileProps} props */
function Holders({ file: { holders } }) {
  if (!holders) return null;
  const all = machines.value ?? [];
  const members = holders.filter(({ id }) => all.some((it) => it.id === id)).map(({ id }) => nodeName(id));
  return html`<span title=${members.join(', ')}>on ${members.length} of ${all.length}${' '}
    <span class="muted">${members.length > 3 ? `${members[0]} and ${members.length - 1} more` : members.join(', ')}</span></span>`;
}

/** @param {FileProps} props */
function FileSize({ file }) {
  if (file.state === 'complete') return html`<span title=${exact(file.size)}>${size(file.size)}</span>`;
  const bytes = arrived(file);
  const held = percent(bytes, file.size);
  return html`
    <span class="partial" title=${`${size(bytes)} of ${size(file.size)} on this node`}>
      <span>${held == null ? 'partial' : `${held}% stored`}</span>
      <${Bar} percent=${held} label=${`Stored part of ${titleOf(file)}`} /></span>`;
}

/** @param {FileProps & { hasHolders: boolean }} props */
function FileRow({ file, hasHolders }) {
  const { hash, kind } = file;
  const isChosen = chosenBlobs.value.has(hash);
  const name = titleOf({ ...file, name: nameOnItsWay(file) ?? file.name });
  const config = configOf(file);
  const { share, send, download, keep, tag, verify, remove } = blobActions([file]);
  const details = { label: 'Details', run: () => go('files', hash) };
  return html`
    <tr class=${`blob ${route.value.id === hash ? 'selected' : ''}`} data-hash=${hash}>
      <td class="cell-tick"><input type="checkbox" aria-label=${`Select ${name}`}
        checked=${isChosen} onChange=${() => chooseBlobs([file], !isChosen)} /></td>
      <th scope="row"><span class="named"><${Icon} name=${config ? 'configurations' : file.image || holdsText(file) ? 'images' : kind} />
        <a class="file-link" href=${hrefOf('files', hash, kind === 'folder' ? 'browse' : '')} title=${name}>${name}</a>
        ${kind === 'folder' && html`<span class="muted extra">${file.files == null ? 'folder' : count(file.files, 'file')}</span>`}
        ${config && html`<span class="muted extra">configuration ${hash.slice(0, 6)}</span>`}
        ${file.image && html`<span class="muted extra">${name === visible(file.image) ? 'image' : visible(file.image)}</span>`}
        ${!config && !file.image && holdsText(file) && html`<span class="muted extra" title=${holdsText(file)}>image</span>`}
        ${file.shared_until && html`<span class="state busy extra">shared</span>`}
        ${file.cached && html`<span class="state extra">cached</span>`}</span></th>
      <td class="num"><${FileSize} file=${file} /></td>
      ${hasHolders && html`<td class="second cell-holders"><${Holders} file=${file} /></td>`}
      <td class="num extra cell-when"><${When} time=${file.added} /></td>
      <td class="cell-actions"><${ActionButton} of=${share} label="Share" />
        <${DownloadButton} of=${download} name=${name} />
        <${Menu} label=${`More for ${name}`}
          items=${[share, send, download, keep, tag, kind === 'folder' ? details : verify, remove]} /></td>
    </tr>`;
}

// ---- the list ---------------------------------------------------------------

const Filter = () => html`
  <div class="filters" role="search" aria-label="Files shown">
    <${FilterField} id="filter-text" label="Filter by name" text=${blobFilter.value.q}
      onText=${(/** @type {string} */ q) => setFilter({ q })} />
    <select id="filter-state" aria-label="State" value=${blobFilter.value.state}
      onChange=${withText((state) => setFilter({ state }))}>
      <option value="">Any state</option>
      <option value="complete">Complete</option>
      <option value="partial">Partial</option>
    </select>
  </div>`;

/** Actions on the selected files. `shown` are more recent than the selection. @param {{ shown: Rest.File[] }} props */
function Selection({ shown }) {
  const files = [...chosenBlobs.value.values()].map((file) => shown.find((it) => it.hash === file.hash) ?? file);
  if (!files.length) return null;
  const { send, tag, download, remove } = blobActions(files);
  return html`<${Bulk} size=${files.length} actions=${[send, tag, download, remove]} onClear=${() => chooseBlobs(files, false)} />`;
}

const NoFiles = () => (blobFilter.value.q || blobFilter.value.state ? html`
  <${Empty} icon="search" title="No files match on this node."
    actions=${html`<${Button} onClick=${() => setFilter({ state: '', q: '' })}>Show all<//>`} />` : html`
  <${Empty} icon="disk" title="No files yet on this node.">
    This view lists the node’s copies of files, its downloads by ticket or hash, its blobs and its cache.<//>`);

/** @param {{ files: Rest.File[], hasHolders: boolean }} props */
function FileTable({ files, hasHolders }) {
  const isAll = files.every((file) => chosenBlobs.value.has(file.hash));
  const head = { sorting: blobSorting.value, onSort: sortBlobs };
  return html`
    <table class="table files" aria-label="Files">
      <thead><tr>
        <th scope="col" class="cell-tick"><input type="checkbox" aria-label="Select all on this page"
          checked=${isAll} onChange=${() => chooseBlobs(files, !isAll)} /></th>
        <${SortHead} name="name" label="Name" ...${head} />
        <${SortHead} name="size" label="Size" className="num cell-size" ...${head} />
        ${hasHolders && html`<th scope="col" class="second cell-holders">Nodes</th>`}
        <${SortHead} name="added" label="Added" className="num extra cell-when" ...${head} />
        <th scope="col" class="cell-actions"><span class="offscreen">Actions</span></th></tr></thead>
      <tbody>${files.map((file) => html`<${FileRow} key=${file.hash} file=${file} hasHolders=${hasHolders} />`)}</tbody>
    </table>`;
}

/** The shown page of the list. The members may take seconds to respond, so holders arrive later. */
function useFiles() {
  const { key: sort, isDown } = blobSorting.value;
  const query = { limit: pageSize, sort, order: isDown ? 'desc' : 'asc', ...blobFilter.value };
  const loaded = usePaged((cursor) => call('GET', routes.filesHere({ ...query, cursor })),
    { on: blobEvents, everyMs: 30_000, keys: [blobSorting.value, blobFilter.value] });
  // No other event reports that a file has received its name, or a folder its files.
  useEffect(() => onEvents(['transfer'], ({ state }) => state === 'completed' && loaded.changed()), []);
  const hasHolders = (machines.value?.length ?? 0) > 1;
  const hashes = hasHolders ? loaded.data?.map((file) => file.hash).join() : '';
  const held = useHint(async () => (hashes
    ? call('GET', routes.filesHere({ hashes, holders: 'true' })) : null),
  { on: ['edited'], everyMs: 15_000, keys: [hashes] })?.items;
  const files = loaded.data?.map((file) =>
    ({ ...file, holders: held?.find((it) => it.hash === file.hash)?.holders }));
  return { loaded, files, hasHolders };
}

/** "2 files and 1 folder", which are the rows of all pages. @param {Rest.FileTotal} total */
const rowsText = ({ items, folders }) => [(items > folders || !items) && count(items - folders, 'file'),
  folders && count(folders, 'folder')].filter(Boolean).join(' and ');

export function BlobList() {
  useEffect(watchStorage, []);
  const { loaded, files, hasHolders } = useFiles();
  const total = loaded.page?.total;
  const { id } = route.value;
  return html`
    <${Page} title="Files" className="files-page" about=${total && storage.value
      ? `${rowsText(total)}, ${size(total.bytes)} on this node · ${size(storage.value.free)} free` : '\u00a0'}
      actions=${html`
        <${CopyButton} text=${curl('GET', routes.filesHere())} what="Curl command" label="curl" />
        <${UploadButtons} />`}>
      <${Views} current=${2} />
      ${files && html`<${UnfinishedUploads} />`}
      <${Card} className="file-list" actions=${html`<${Filter} />`}>
        ${files ? html`
          <${Selection} shown=${files} />
          ${files.length ? html`<${FileTable} files=${files} hasHolders=${hasHolders} />` : html`<${NoFiles} />`}
          <${Pager} list=${loaded.list} label="Pages of files" />`
        : html`<${Pending} of=${loaded} what="the files" />`}
      <//>
      ${id && html`<${BlobDrawer} key=${id} hash=${id} />`}
    <//>`;
}
