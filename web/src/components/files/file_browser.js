// The inside of a folder, one level and one page at a time.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { count, exact, numberText, size, visible } from '../../lib/format.js';
import { titleOf } from '../../lib/names.js';
import { call } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { fileEvents } from '../../state/blobs.js';
import { usePaged } from '../../state/lists.js';
import { useLoad } from '../../state/loading.js';
import { hrefOf } from '../../state/page.js';
import { Badge, Button, Icon, Pager } from '../controls.js';
import { ActionButton, actionsOf, amountOf } from './file_actions.js';
import { bytesOf, pathOf } from './file_download.js';
import { FilterField } from '../lists.js';
import { Card, Empty, Page, Pending, Table } from '../page.js';
/** @import { Columns } from '../lists.js' */

const pageSize = 100;

/** @typedef {{ path?: string, path_b64?: string }} Place a path that is not UTF-8 is in base64 */

/** The first `depth` parts of a path. @type {(place: Place, depth: number) => Place} */
function ancestorOf({ path, path_b64: encoded = '' }, depth) {
  const cut = (path ?? bytesOf(encoded)).split('/', depth).join('/');
  return path == null ? { path_b64: btoa(cut) } : { path: cut };
}

/** @param {{ file: Rest.File, place: Place }} props */
function Level({ file, place }) {
  const [q, setText] = useState('');
  const loaded = usePaged(
    (cursor) => call('GET', routes.fileEntries(file.hash, { ...place, q, cursor, limit: pageSize })),
    { everyMs: file.state === 'complete' ? 60_000 : 3000, keys: [q, file.state] });
  useEffect(() => {
    // The link that led here is gone, and the focus with it.
    if (document.activeElement === document.body) document.getElementById('main')?.focus();
  }, []);
  const { page } = loaded;
  const here = page ? pathOf(page) : place.path ?? '';
  /** @param {Place} to */
  const hrefTo = ({ path, path_b64: encoded }) => (encoded ? hrefOf('files', file.hash, 'browse64', encoded)
    : hrefOf('files', file.hash, 'browse', ...path?.split('/') ?? []));
  const crumbs = [[titleOf(file), hrefTo({})], ...here.split('/').filter(Boolean)
    .map((name, i) => [visible(name), hrefTo(ancestorOf(page ?? place, i + 1))])
    .slice(page?.root === '' ? 0 : 1)]; // the file's name stands for the folder that holds all entries
  /** A search covers all levels, so its results show their paths. @param {Rest.FolderEntry} entry */
  const nameOf = (entry) => visible(pathOf(entry).slice(here ? here.length + 1 : 0));
  /** @type {Columns<Rest.FolderEntry>} */
  const columns = [
    { title: 'Name', cell: (it) => (it.kind === 'folder'
      ? html`<a class="named" href=${hrefTo(it)}><${Icon} name="folder" />${nameOf(it)}</a>`
      : html`<span class="named"><${Icon} name=${it.kind === 'link' ? 'share' : 'file'} />${nameOf(it)}
        ${it.kind === 'link' ? html`<span class="muted">link to ${visible(it.target ?? '…')}</span>`
          : !it.held && html`<${Badge} tone="warn">missing<//>`}</span>`) },
    { title: 'Files', className: 'num cell-size extra', cell: (it) => it.kind === 'folder' && numberText(it.files) },
    { title: 'Size', className: 'num cell-size', cell: (it) =>
      it.kind !== 'link' && html`<span title=${exact(it.size)}>${size(it.size)}</span>` },
    { cell: (it) => it.kind === 'file' && html`
      <${Button} kind="bare" icon="download" aria-label=${`Download ${nameOf(it)}`} title="Download"
        why=${it.held ? '' : 'This file has not arrived on this node.'} download=${it.name}
        href=${routes.blob(it.hash ?? '', { download: it.name.replace(/\p{Cc}/gu, '_') })} />` },
  ];
  return html`
    <${Card} className="entries" actions=${html`
      <nav class="crumbs" aria-label="Folders">${crumbs.map(([name, href], i) => html`
        ${i > 0 && html`<${Icon} name="right" />`}
        <a href=${href} aria-current=${i === crumbs.length - 1 ? 'location' : undefined}>${name}</a>`)}</nav>
      <span class="spring"></span>
      <div class="filters"><${FilterField} id="filter-entries" label="Search this folder" text=${q} onText=${setText} /></div>`}>
      ${!loaded.data ? html`<${Pending} of=${loaded} what="the folder" />` : loaded.data.length ? html`
        <${Table} label="Contents" rows=${loaded.data} columns=${columns}
          keyOf=${(/** @type {Rest.FolderEntry} */ it) => it.path ?? it.path_b64} />
        <${Pager} list=${loaded.list} label="Pages of the folder" />
        <p class="muted">${count(page?.total.items ?? 0, 'entry', 'entries')}${
          page?.total.bytes != null && `, ${size(page.total.bytes)}`}</p>`
        : html`<${Empty} icon="folder" title=${q ? 'No files match.' : 'This folder is empty.'} />`}
    <//>`;
}

/** @param {{ hash: string, place: Place }} props */
export function FileBrowser({ hash, place }) {
  const loaded = useLoad(() => call('GET', routes.file(hash)), { on: fileEvents, everyMs: 5000 });
  const file = loaded.data;
  const actions = file && actionsOf([file]);
  return html`
    <${Page} title=${file ? titleOf(file) : 'Folder'} about=${file && amountOf(file)} className="files-page"
      back=${{ href: hrefOf('files'), title: 'Files' }} actions=${actions && html`
        <${Button} href=${hrefOf('files', hash)}>Details<//>
        <${ActionButton} of=${actions.download} kind="" />
        <${ActionButton} of=${actions.send} kind="" /><${ActionButton} of=${actions.share} kind="primary" />`}>
      ${file ? html`<${Level} key=${place.path ?? place.path_b64} file=${file} place=${place} />`
        : html`<${Pending} of=${loaded} what="the folder" />`}
    <//>`;
}
