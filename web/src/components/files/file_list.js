// The cluster's files below a prefix, or their former versions, one page at a time.
import { useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { labelOf, nameBytes } from '../../lib/file_names.js';
import { listed } from '../../lib/verdict.js';
import { routes } from '../../api/routes.js';
import { curl } from '../../state/curl.js';
import { folderHref, isOwnList, listEvents, listHref, place, readFiles } from '../../state/files.js';
import { usePaged } from '../../state/lists.js';
import { isConsumer } from '../../state/login.js';
import { isInCluster } from '../../state/node.js';
import { machines } from '../../state/nodes.js';
import { hrefOf } from '../../state/page.js';
import { Button, Command, CopyButton, Icon, Menu, Pager } from '../controls.js';
import { FilterField, nodeName, When } from '../lists.js';
import { Card, Empty, Page, Table, useFocusAfterLink } from '../page.js';
import { UploadButtons } from '../uploads.js';
import { fileActions, newFolder, restoreAction, whyReadOnly } from './file_actions.js';
import { FileDrawer } from './file_drawer.js';
import {
  ActionButton, Bulk, Crumbs, DownloadButton, ListPending, OwnListNote, prefixCrumbs, SizeOrProgress, Views, writerOf,
} from './file_parts.js';
import { UnfinishedUploads } from './file_unfinished.js';
/** @import { Columns } from '../lists.js' */

const pageSize = 100;

/** The name without the prefix that the breadcrumb shows. @param {Rest.FileEntry} file */
const shortName = (file) => labelOf(nameBytes(file).slice(place.value.prefix.length));

/** A row without a hash stands for all names with its prefix.
 * @param {{ file: Rest.FileEntry, isChosen: boolean, onChoose: () => void }} props */
function FileRow({ file, isChosen, onChoose }) {
  const { hash, kind } = file;
  const name = nameBytes(file);
  const label = shortName(file);
  const detailsHref = listHref({ ...place.value, name });
  const { share, send, download, remove } = fileActions([file]);
  const details = { label: 'Details', run: () => location.assign(detailsHref) };
  return html`
    <tr class=${`file-row ${place.value.name === name ? 'selected' : ''}`}>
      <td class="cell-tick">${hash && html`<input type="checkbox" aria-label=${`Select ${label}`} checked=${isChosen} onChange=${onChoose} />`}</td>
      <th scope="row"><span class="named"><${Icon} name=${kind === 'file' ? kind : 'folder'} />
        <a class="file-link" title=${label}
          href=${kind === 'file' ? detailsHref : hash ? folderHref(name) : listHref({ prefix: name })}>${label}</a></span></th>
      <td class="num">${hash && html`<${SizeOrProgress} of=${file} />`}</td>
      <td class="second cell-writer">${hash && writerOf(file)}</td>
      <td class="num extra cell-when">${hash && html`<${When} time=${file.time} />`}</td>
      <td class="cell-actions">
        ${hash && html`<${ActionButton} of=${share} label="Share" /><${DownloadButton} of=${download} name=${label} />`}
        <${Menu} label=${`More for ${label}`} items=${hash ? [share, send, download, details, remove] : [remove]} /></td>
    </tr>`;
}

/** @param {{ rows: Rest.FileEntry[] }} props */
function FileTable({ rows }) {
  // The selection spans pages, so it keeps each file as it was last shown.
  const [chosen, setChosen] = useState(/** @type {Map<string, Rest.FileEntry>} */ (new Map()));
  const files = rows.filter((it) => it.hash);
  /** @param {Rest.FileEntry} file */
  const isChosen = (file) => chosen.has(nameBytes(file));
  for (const file of files.filter(isChosen)) chosen.set(nameBytes(file), file);
  /** @param {Rest.FileEntry[]} some */
  const toggle = (some) => {
    const isOn = !some.every(isChosen);
    for (const file of some) {
      if (isOn) chosen.set(nameBytes(file), file);
      else chosen.delete(nameBytes(file));
    }
    setChosen(new Map(chosen));
  };
  const clear = () => setChosen(new Map());
  const { send, download, remove } = fileActions([...chosen.values()], clear);
  return html`
    ${chosen.size > 0 && html`<${Bulk} size=${chosen.size} actions=${[send, download, remove]} onClear=${clear} />`}
    <table class="table files" aria-label="Files">
      <thead><tr>
        <th scope="col" class="cell-tick"><input type="checkbox" aria-label="Select all files on this page" disabled=${!files.length}
          checked=${files.length > 0 && files.every(isChosen)} onChange=${() => toggle(files)} /></th>
        <th scope="col">Name</th><th scope="col" class="num cell-size">Size</th>
        <th scope="col" class="second cell-writer">Writer</th><th scope="col" class="num extra cell-when">Written</th>
        <th scope="col" class="cell-actions"><span class="offscreen">Actions</span></th></tr></thead>
      <tbody>${rows.map((file) => html`
        <${FileRow} key=${nameBytes(file)} file=${file} isChosen=${isChosen(file)} onChoose=${() => toggle([file])} />`)}</tbody>
    </table>`;
}

/** @type {Columns<Rest.FileEntry>} */
const formerColumns = [
  { title: 'Name', cell: (it) => html`<span class="named file-name"><${Icon} name=${it.kind} />${shortName(it)}</span>` },
  { title: 'Size', className: 'num', cell: (it) => html`<${SizeOrProgress} of=${it} />` },
  { title: 'Writer', cell: writerOf },
  { title: 'Written', className: 'num extra', cell: (it) => html`<${When} time=${it.time} />` },
  { title: 'Ended', className: 'num', cell: (it) => html`<${When} time=${it.ended} />` },
  { cell: (it) => html`<${ActionButton} of=${restoreAction(it)} />` },
];

function NoFiles() {
  const { view, prefix, q } = place.value;
  if (q) return html`<${Empty} icon="search" title="No files match." />`;
  if (view === 'former') return html`<${Empty} icon="folder" title="No file was replaced or deleted here in the past week." />`;
  if (isConsumer.value) return html`<${Empty} icon="folder" title="No files yet." />`;
  return html`
    <${Empty} icon="folder" title=${prefix ? 'This folder has no files.' : 'No files yet.'} actions=${!prefix && html`<${Command} text="firn add FILE" />`}>
      Drop files or folders anywhere on this page, or press “Add files”.<//>`;
}

/** A write that only offline members know is not in the list. */
function OfflineNote() {
  const offline = machines.value?.filter((it) => !it.connected && !it.self && !it.consumer).map((it) => nodeName(it.id)) ?? [];
  return offline.length > 0 && html`<p class="muted">The latest changes of offline members may be missing: ${listed(offline)}.</p>`;
}

export function FileList() {
  const { view, prefix, name, q } = place.value;
  const isFormer = view === 'former';
  // A search covers all levels.
  const filter = { q, former: isFormer ? 'true' : '', delimiter: q || isFormer ? '' : '/' };
  const loaded = usePaged((cursor) => readFiles(prefix, { ...filter, cursor, limit: pageSize }), { on: listEvents, keys: [q, isOwnList.value] });
  // Without contact to the node, the page's banner marks the rows as outdated.
  const rows = loaded.problem?.isFromNode ? null : loaded.data;
  useFocusAfterLink(name ? '' : view);
  return html`
    <${Page} title="Files" className="files-page" about=${isFormer ? 'Versions that were replaced or deleted in the past week.'
      : isConsumer.value ? html`A consumer only reads this list. Its uploads stay <a href=${hrefOf('files', 'here')}>on this node</a>.`
      : isInCluster() ? 'Every member of the cluster shows the same list.' : '\u00a0'}
      actions=${html`
        <${CopyButton} text=${curl('GET', routes.files(prefix, filter))} what="Curl command" label="curl" />
        <${Button} why=${whyReadOnly()} onClick=${newFolder}>New folder<//>
        <${UploadButtons} />`}>
      <${Views} current=${Number(isFormer)} />
      <${OwnListNote} />
      ${rows && html`<${UnfinishedUploads} />`}
      <${Card} className="file-list" actions=${html`
        <${Crumbs} crumbs=${prefixCrumbs(prefix, view)} />
        <div class="filters" role="search" aria-label="Files shown"><${FilterField} id="filter-text" label="Search by name" text=${q}
          onText=${(/** @type {string} */ text) => location.replace(listHref({ view, prefix, q: text }))} /></div>`}>
        ${!rows ? html`<${ListPending} of=${loaded} what="the files" />` : html`
          ${!rows.length ? html`<${NoFiles} />` : isFormer ? html`<${Table} label="Former versions" rows=${rows} columns=${formerColumns}
            keyOf=${(/** @type {Rest.FileEntry} */ it) => `${nameBytes(it)} ${it.time} ${it.hash}`} />` : html`<${FileTable} rows=${rows} />`}
          <${Pager} list=${loaded.list} label="Pages of files" />
          <${OfflineNote} />`}
      <//>
      ${name && html`<${FileDrawer} key=${name} name=${name} />`}
    <//>`;
}
