// The files of this node: the list, bulk actions and totals.
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { ago, count, exact, onDisk, percent, shortHash, size, visible } from '../lib/format.js';
import { titleOf } from '../lib/names.js';
import { storageUsage } from '../lib/verdict.js';
import { curl, routes } from '../api/routes.js';
import {
  blobFilter, blobs, blobSorting, chooseBlobs, chosenBlobs, holders, isFiltered, setFilter,
  sortBlobs, watchCollections, watchHolders,
} from '../state/blobs.js';
import { contentsOf } from '../state/collections.js';
import { expected, watchMachines } from '../state/machines.js';
import { now } from '../state/node.js';
import { hrefOf, route } from '../state/page.js';
import { watchPeers } from '../state/peers.js';
import { storage, watchStorage } from '../state/storage.js';
import { arrived, nameOnItsWay } from '../state/transfers.js';
import {
  Bar, CopyButton, Menu, Pager, ProblemBox, SortHead, withText,
} from '../components/controls.js';
import {
  deleteFiles, downloadFile, downloadFiles, isFolder, nameOfFile, sendFiles, shareFile,
  tagFiles, verifyFile,
} from '../components/file_actions.js';
import { FileDrawer } from '../components/file_drawer.js';
import { UploadButtons, UploadList } from '../components/uploads.js';
/** @import { MenuItem } from '../components/controls.js' */

/** Files, and images with their versions: two views of one page. */
export const FilesTabs = () => html`
  <nav class="segments" aria-label="Files or images">
    ${[['files', 'Files'], ['images', 'Images']].map(([name, title]) => html`
      <a class="button small" key=${name} href=${hrefOf(name)}
        aria-current=${name === route.value.page.name ? 'true' : undefined}>${title}</a>`)}
  </nav>`;

// ---- one file ---------------------------------------------------------------

/** @typedef {{ blob: Rest.Blob }} BlobProps */

/** @type {(blob: Rest.Blob) => MenuItem[]} */
const actionsOf = (blob) => [
  ...(blob.state === 'complete' ? [{ label: 'Share: copy a ticket', run: () => shareFile(blob) }] : []),
  { label: 'Send to…', run: () => sendFiles([blob]) },
  ...(blob.state === 'complete' ? [{ label: 'Download', run: () => downloadFile(blob) }] : []),
  { label: 'Tag…', run: () => tagFiles([blob]) },
  { label: 'Verify', run: () => verifyFile(blob) },
  { label: 'Delete…', danger: true, run: () => deleteFiles([blob]) },
];

/** "on 3 of 12 nodes" @param {BlobProps} props */
function NodeCount({ blob }) {
  const others = holders.value.get(blob.hash);
  const all = expected.value?.length ?? 0;
  if (!others || all < 2) return null;
  const known = new Set((expected.value ?? []).map((m) => m.id));
  const here = blob.state === 'complete' ? 1 : 0;
  const n = here + others.filter((id) => known.has(id)).length;
  return html`<span class=${n === 1 && here ? 'muted' : ''}>on ${n} of ${all}</span>`;
}

/** @param {BlobProps} props */
function FileSize({ blob }) {
  const contents = contentsOf(blob);
  const total = contents ? contents.bytes : blob.size;
  if (blob.state === 'complete' && (isFolder(blob) || total == null))
    return html`<span class="muted">${contents?.bytes === null ? 'incomplete' : 'folder'}</span>`;
  if (blob.state === 'complete') return html`<span title=${exact(total)}>${size(total)}</span>`;
  const bytes = arrived(blob);
  const held = percent(bytes, blob.size);
  return html`
    <span class="partial" title=${`${exact(bytes)} on this node`}>
      <span>${held == null ? 'partial' : `${held} % stored`}</span>
      <${Bar} percent=${held ?? 0} label=${`Stored part of ${titleOf(blob)}`} /></span>`;
}

/** @param {BlobProps} props */
function FileRow({ blob }) {
  const isChosen = chosenBlobs.value.has(blob.hash);
  const name = visible(nameOnItsWay(blob)) || nameOfFile(blob);
  const tick = () => chooseBlobs([blob], !isChosen);
  return html`
    <tr class=${`blob ${route.value.id === blob.hash ? 'selected' : ''}`} data-hash=${blob.hash}>
      <td class="cell-tick"><input type="checkbox" aria-label=${`Select ${name}`}
        checked=${isChosen} onChange=${tick} /></td>
      <th scope="row"><a class="file-link" href=${hrefOf('files', blob.hash)} title=${name}>${name}</a>
        <code class="hash" title=${blob.hash}>${shortHash(blob.hash)}</code></th>
      <td class="num">${html`<${FileSize} blob=${blob} />`}</td>
      <td class="second"><${NodeCount} blob=${blob} /></td>
      <td class="num extra">${ago(blob.added, now.value)}</td>
      <td class="cell-actions">
        ${blob.state === 'complete' && html`
          <button type="button" class="button small" title="Share this file and copy its ticket"
            onClick=${() => shareFile(blob)}>Share</button>`}
        <${Menu} label=${`More for ${name}`} items=${actionsOf(blob)} /></td>
    </tr>`;
}

// ---- the list ---------------------------------------------------------------

// Debounced: the list is reloaded when typing pauses.
let typing = 0;
const typeText = withText((text) => {
  clearTimeout(typing);
  typing = setTimeout(() => setFilter({ q: text.trim() }), 300);
});

const Filter = () => html`
  <div class="filters" role="search" aria-label="Files shown">
    <label class="offscreen" for="filter-text">Filter by name, tag or hash</label>
    <input id="filter-text" type="search" placeholder="Filter by name"
      autocomplete="off" value=${blobFilter.value.q} onInput=${typeText} />
    <label class="offscreen" for="filter-state">State</label>
    <select id="filter-state" value=${blobFilter.value.state}
      onChange=${withText((state) => setFilter({ state }))}>
      <option value="">All files</option>
      <option value="complete">Complete</option>
      <option value="partial">Partial</option>
    </select>
  </div>`;

/** Actions on the selected files. */
function Bulk() {
  const files = [...chosenBlobs.value.values()];
  if (!files.length) return null;
  const none = () => chooseBlobs(files, false);
  const remove = async () => {
    if (await deleteFiles(files)) none();
  };
  return html`
    <div class="bulk" role="toolbar" aria-label="Actions for the selected files">
      <strong>${count(files.length, 'file')}</strong>
      <button type="button" class="button small" onClick=${() => sendFiles(files)}>Send to…</button>
      <button type="button" class="button small" onClick=${() => tagFiles(files)}>Tag…</button>
      <button type="button" class="button small" onClick=${() => downloadFiles(files)}>
        Download as an archive</button>
      <button type="button" class="button small" onClick=${remove}>Delete…</button>
      <span class="spring"></span>
      <button type="button" class="button small" onClick=${none}>Clear selection</button>
    </div>`;
}

function NoFiles() {
  if (isFiltered.value)
    return html`
      <div class="empty">
        <p><strong>No files match.</strong></p>
        <button type="button" class="button small"
          onClick=${() => setFilter({ state: '', q: '' })}>Show all</button>
      </div>`;
  return html`
    <div class="empty">
      <p><strong>No files yet.</strong></p>
      <p>Drop files or folders anywhere on this page, press “Add files”, or run this
      command:</p>
      <p><code>firn add FILE</code></p>
    </div>`;
}

function FileTable() {
  const list = blobs.items.value;
  if (blobs.problem.value && !list)
    return html`<${ProblemBox} problem=${blobs.problem.value}
      doing="Loading the files" onRetry=${blobs.load} />`;
  if (!list) return html`<p class="muted">Loading…</p>`;
  if (!list.length) return html`<${NoFiles} />`;
  const isAll = list.every((b) => chosenBlobs.value.has(b.hash));
  const head = { sorting: blobSorting.value, onSort: sortBlobs };
  return html`
    <table class="table files">
      <caption class="offscreen">Files</caption>
      <thead><tr>
        <th scope="col" class="cell-tick"><input type="checkbox" aria-label="Select all on this page"
          checked=${isAll} onChange=${() => chooseBlobs(list, !isAll)} /></th>
        <${SortHead} name="name" label="Name" ...${head} />
        <${SortHead} name="size" label="Size" className="num cell-size" ...${head} />
        <th scope="col" class="second cell-machines">Nodes</th>
        <${SortHead} name="added" label="Added" className="num extra cell-when" ...${head} />
        <th scope="col" class="cell-actions"><span class="offscreen">Actions</span></th></tr></thead>
      <tbody>${list.map((b) => html`<${FileRow} key=${b.hash} blob=${b} />`)}</tbody>
    </table>
    <${Pager} list=${blobs} label="Pages of files" />`;
}

/** Document values are stored as blobs, but are not counted as files. */
const Totals = () => {
  const s = storage.value;
  if (!s) return null;
  const files = s.by.kept.blobs + s.by.cache.blobs + s.by.partial.blobs;
  const { used, cache } = storageUsage(s);
  return html`
    <p class="muted totals-line">${count(files, 'file')}, ${size(s.used)}${onDisk(s.used, used)}${' · '}
      ${size(s.free)} free${cache > 0 &&
        ` · ${size(cache)} of cached files, evicted when space is needed`}</p>`;
};

// ---- the page ---------------------------------------------------------------

export function Files() {
  useEffect(watchCollections, []);
  useEffect(watchHolders, []);
  useEffect(watchMachines, []);
  useEffect(watchPeers, []); // their names
  useEffect(watchStorage, []);
  return html`
    <main class="page files-page" id="main" tabindex="-1">
      <section class="card" aria-labelledby="files-title">
        <div class="card-head">
          <h2 class="offscreen" id="files-title">Files</h2>
          <${FilesTabs} />
          <${Filter} />
          <span class="spring"></span>
          <${CopyButton} text=${curl('GET', routes.blobs())} what="Curl command" label="curl" />
          <${UploadButtons} />
        </div>
        <${UploadList} />
        <${Bulk} />
        <${FileTable} />
        <${Totals} />
      </section>
      ${route.value.id && html`<${FileDrawer} key=${route.value.id} />`}
    </main>`;
}
