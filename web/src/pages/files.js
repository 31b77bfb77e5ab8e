// The files and folders of this node: the list, bulk actions and totals. Those of other nodes follow.
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { count, exact, numberText, percent, size, visible } from '../lib/format.js';
import { configOf, holdsText, titleOf } from '../lib/names.js';
import { call } from '../api/client.js';
import { routes } from '../api/routes.js';
import {
  chooseFiles, chosenFiles, fileEvents, fileFilter, fileSorting, setFilter, sortFiles,
} from '../state/blobs.js';
import { curl } from '../state/curl.js';
import { usePaged } from '../state/lists.js';
import { onEvents, useHint } from '../state/loading.js';
import { machines, watchMachines } from '../state/nodes.js';
import { go, hrefOf, route } from '../state/page.js';
import { storage, watchStorage } from '../state/storage.js';
import { arrived, nameOnItsWay } from '../state/transfers.js';
import {
  Bar, Button, Command, CopyButton, Icon, Menu, Pager, SortHead, withText,
} from '../components/controls.js';
import { ActionButton, actionsOf } from '../components/files/file_actions.js';
import { FileBrowser } from '../components/files/file_browser.js';
import { FileDrawer } from '../components/files/file_drawer.js';
import { FileOffers } from '../components/files/file_offers.js';
import { UnfinishedUploads } from '../components/files/file_unfinished.js';
import { FilterField, nodeName, When } from '../components/lists.js';
import { Card, Empty, Page, Pending } from '../components/page.js';
import { UploadButtons, UploadList } from '../components/uploads.js';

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
  const isChosen = chosenFiles.value.has(hash);
  const name = titleOf({ ...file, name: nameOnItsWay(file) ?? file.name });
  const config = configOf(file);
  const { share, send, download, tag, verify, remove } = actionsOf([file]);
  const details = { label: 'Details', run: () => go('files', hash) };
  return html`
    <tr class=${`blob ${route.value.id === hash ? 'selected' : ''}`} data-hash=${hash}>
      <td class="cell-tick"><input type="checkbox" aria-label=${`Select ${name}`}
        checked=${isChosen} onChange=${() => chooseFiles([file], !isChosen)} /></td>
      <th scope="row"><span class="named"><${Icon} name=${config ? 'configurations' : file.image || holdsText(file) ? 'images' : kind} />
        <a class="file-link" href=${hrefOf('files', hash, kind === 'folder' ? 'browse' : '')} title=${name}>${name}</a>
        ${kind === 'folder' && html`<span class="muted extra">${file.files == null ? 'folder' : count(file.files, 'file')}</span>`}
        ${config && html`<span class="muted extra">configuration ${hash.slice(0, 6)}</span>`}
        ${file.image && html`<span class="muted extra">${name === visible(file.image) ? 'image' : visible(file.image)}</span>`}
        ${!config && !file.image && holdsText(file) && html`<span class="muted extra" title=${holdsText(file)}>image</span>`}
        ${file.current === false && html`<span class="state">${file.name ? 'not current' : 'unnamed'}</span>`}
        ${file.shared_until && html`<span class="state busy extra">shared</span>`}
        ${file.cached && html`<span class="state extra">cached</span>`}</span></th>
      <td class="num"><${FileSize} file=${file} /></td>
      ${hasHolders && html`<td class="second cell-holders"><${Holders} file=${file} /></td>`}
      <td class="num extra cell-when"><${When} time=${file.added} /></td>
      <td class="cell-actions"><${ActionButton} of=${share} label="Share" />
        <${Button} kind="small download" icon="download" aria-label=${`Download ${name}`} title="Download"
          why=${download.why} onClick=${download.run}><span>Download</span><//>
        <${Menu} label=${`More for ${name}`}
          items=${[share, send, download, tag, kind === 'folder' ? details : verify, remove]} /></td>
    </tr>`;
}

// ---- the list ---------------------------------------------------------------

/** @param {{ hidden?: number }} props the number of rows that the current versions omit */
const Filter = ({ hidden }) => html`
  <div class="filters" role="search" aria-label="Files shown">
    <${FilterField} id="filter-text" label="Filter by name" text=${fileFilter.value.q}
      onText=${(/** @type {string} */ q) => setFilter({ q })} />
    <select id="filter-state" aria-label="State" value=${fileFilter.value.state}
      onChange=${withText((state) => setFilter({ state }))}>
      <option value="">All files</option>
      <option value="complete">Complete</option>
      <option value="partial">Partial</option>
    </select>
  </div>
  ${Boolean(hidden) && html`<label class="check"><input type="checkbox" checked=${fileFilter.value.versions === 'all'}
    onChange=${() => setFilter({ versions: fileFilter.value.versions === 'all' ? 'current' : 'all' })}
    />Show older versions and unnamed files (${numberText(hidden ?? 0)})</label>`}`;

/** Actions on the selected files. `shown` are more recent than the selection. @param {{ shown: Rest.File[] }} props */
function Bulk({ shown }) {
  const files = [...chosenFiles.value.values()].map((file) => shown.find((it) => it.hash === file.hash) ?? file);
  if (!files.length) return null;
  const { send, tag, archive, remove } = actionsOf(files);
  return html`
    <div class="bulk" role="toolbar" aria-label="Actions for the selected files">
      <strong>${files.length} selected</strong>
      ${[send, tag, archive, remove].map((it) => html`<${ActionButton} of=${it} />`)}
      <span class="spring"></span>
      <${Button} kind="small" onClick=${() => chooseFiles(files, false)}>Clear selection<//>
    </div>`;
}

/** @param {{ hidden?: number }} props */
const NoFiles = ({ hidden }) => (hidden ? html`
  <${Empty} icon="search" title="There are only older versions or unnamed files."
    actions=${html`<${Button} onClick=${() => setFilter({ versions: 'all' })}>Show them<//>`} />` : fileFilter.value.q || fileFilter.value.state ? html`
  <${Empty} icon="search" title="No files match on this node."
    actions=${html`<${Button} onClick=${() => setFilter({ state: '', q: '' })}>Show all<//>`} />` : html`
  <${Empty} icon="folder" title="No files yet on this node." actions=${html`<${Command} text="firn add FILE" />`}>
    Drop files or folders anywhere on this page, press “Add files”, or run this command.<//>`);

/** @param {{ files: Rest.File[], hasHolders: boolean }} props */
function FileTable({ files, hasHolders }) {
  const isAll = files.every((file) => chosenFiles.value.has(file.hash));
  const head = { sorting: fileSorting.value, onSort: sortFiles };
  return html`
    <table class="table files" aria-label="Files">
      <thead><tr>
        <th scope="col" class="cell-tick"><input type="checkbox" aria-label="Select all on this page"
          checked=${isAll} onChange=${() => chooseFiles(files, !isAll)} /></th>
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
  const { key: sort, isDown } = fileSorting.value;
  const query = { limit: pageSize, sort, order: isDown ? 'desc' : 'asc', ...fileFilter.value };
  const loaded = usePaged((cursor) => call('GET', routes.files({ ...query, cursor })),
    { on: fileEvents, everyMs: 30_000, keys: [fileSorting.value, fileFilter.value] });
  // No other event reports that a file has received its name, or a folder its files.
  useEffect(() => onEvents(['transfer'], ({ state }) => state === 'completed' && loaded.changed()), []);
  const hasHolders = (machines.value?.length ?? 0) > 1;
  const hashes = hasHolders ? loaded.data?.map((file) => file.hash).join() : '';
  const held = useHint(async () => (hashes
    ? call('GET', routes.files({ hashes, holders: 'true' })) : null),
  { on: ['edited'], everyMs: 15_000, keys: [hashes] })?.items;
  const files = loaded.data?.map((file) =>
    ({ ...file, holders: held?.find((it) => it.hash === file.hash)?.holders }));
  return { loaded, files, hasHolders };
}

/** "2 files and 1 folder", which are the rows of all pages. @param {Rest.FileTotal} total */
const rowsText = ({ items, folders }) => [(items > folders || !items) && count(items - folders, 'file'),
  folders && count(folders, 'folder')].filter(Boolean).join(' and ');

function FileList() {
  useEffect(watchStorage, []);
  const { loaded, files, hasHolders } = useFiles();
  const { total, not_current: hidden } = loaded.page ?? {};
  const { id } = route.value;
  return html`
    <${Page} title="Files" className="files-page" about=${total && storage.value
      ? `${rowsText(total)}, ${size(total.bytes)} · ${size(storage.value.free)} free` : '\u00a0'}
      actions=${html`
        <${CopyButton} text=${curl('GET', routes.files({ versions: fileFilter.value.versions }))} what="Curl command" label="curl" />
        <${UploadButtons} />`}>
      ${files && html`<${UnfinishedUploads} />`}
      <${Card} className="file-list" actions=${html`<${Filter} hidden=${hidden} />`}>
        <${UploadList} checksTags />
        ${files ? html`
          <${Bulk} shown=${files} />
          ${files.length ? html`<${FileTable} files=${files} hasHolders=${hasHolders} />` : html`<${NoFiles} hidden=${hidden} />`}
          <${Pager} list=${loaded.list} label="Pages of files" />`
        : html`<${Pending} of=${loaded} what="the files" />`}
      <//>
      <${FileOffers} />
      ${id && html`<${FileDrawer} key=${id} hash=${id} row=${files?.find((it) => it.hash === id)} />`}
    <//>`;
}

export function Files() {
  useEffect(watchMachines, []);
  const { id, parts: [, view, ...path] } = route.value;
  return id && view?.startsWith('browse') ? html`<${FileBrowser} key=${id} hash=${id}
    place=${{ [view === 'browse' ? 'path' : 'path_b64']: path.join('/') }} />` : html`<${FileList} />`;
}
