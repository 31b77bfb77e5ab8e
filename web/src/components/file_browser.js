// The inside of a folder, one level and one page at a time.
import { useEffect, useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { count, exact, numberText, size, visible } from '../lib/format.js';
import { titleOf } from '../lib/names.js';
import { call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { fileEvents } from '../state/blobs.js';
import { usePaged } from '../state/lists.js';
import { useLoad } from '../state/loading.js';
import { hrefOf } from '../state/page.js';
import { Badge, Button, Icon, Pager } from './controls.js';
import { ActionButton, actionsOf, amountOf } from './file_actions.js';
import { FilterField } from './lists.js';
import { Card, Empty, Page, Pending, Table } from './page.js';
/** @import { Columns } from './lists.js' */

const pageSize = 100;

/** @param {{ file: Rest.File, path: string }} props */
function Level({ file, path }) {
  const [q, setText] = useState('');
  const loaded = usePaged((cursor) => call('GET', routes.fileEntries(file.hash, { path, q, cursor, limit: pageSize })),
    { everyMs: file.state === 'complete' ? 60_000 : 3000, keys: [q] });
  useEffect(() => {
    // The link that led here is gone, and the focus with it.
    if (document.activeElement === document.body) document.getElementById('main')?.focus();
  }, []);
  const { root = '', total } = loaded.page ?? {};
  const here = loaded.page?.path ?? path;
  /** @param {string} to */
  const hrefTo = (to) => hrefOf('files', file.hash, 'browse', ...to.split('/'));
  const parts = here.split('/').filter(Boolean);
  const crumbs = [[titleOf(file), ''], ...parts.map((name, i) => [visible(name), parts.slice(0, i + 1).join('/')])
    .filter(([, to]) => to !== root)];
  /** A search covers all levels, so its results show their paths. @param {Rest.FileEntry} entry */
  const nameOf = (entry) => visible(entry.path.slice(here && here.length + 1));
  /** @type {Columns<Rest.FileEntry>} */
  const columns = [
    { title: 'Name', cell: (it) => (it.kind === 'folder'
      ? html`<a class="named" href=${hrefTo(it.path)}><${Icon} name="folder" />${nameOf(it)}</a>`
      : html`<span class="named"><${Icon} name=${it.kind === 'link' ? 'share' : 'file'} />${nameOf(it)}
        ${it.kind === 'link' ? html`<span class="muted">link to ${visible(it.target)}</span>`
          : !it.held && html`<${Badge} tone="warn">missing<//>`}</span>`) },
    { title: 'Files', className: 'num cell-size', cell: (it) => it.kind === 'folder' && numberText(it.files ?? 0) },
    { title: 'Size', className: 'num cell-size', cell: (it) =>
      it.kind !== 'link' && html`<span title=${exact(it.size)}>${size(it.size)}</span>` },
    { cell: (it) => it.kind === 'file' && html`
      <${Button} kind="bare" icon="download" aria-label=${`Download ${nameOf(it)}`} title="Download"
        why=${it.held ? '' : 'This file has not arrived on this node.'} download=${it.name}
        href=${routes.blob(it.hash ?? '', { download: it.name })} />` },
  ];
  return html`
    <${Card} actions=${html`
      <nav class="crumbs" aria-label="Folders">${crumbs.map(([name, to], i) => html`
        ${i > 0 && html`<${Icon} name="right" />`}
        <a href=${hrefTo(to)} aria-current=${i === crumbs.length - 1 ? 'location' : undefined}>${name}</a>`)}</nav>
      <span class="spring"></span>
      <div class="filters"><${FilterField} id="filter-entries" label="Search this folder" text=${q} onText=${setText} /></div>`}>
      ${!loaded.data ? html`<${Pending} of=${loaded} what="the folder" />` : loaded.data.length ? html`
        <${Table} label="Contents" rows=${loaded.data} columns=${columns}
          keyOf=${(/** @type {Rest.FileEntry} */ it) => it.path} />
        <${Pager} list=${loaded.list} label="Pages of the folder" />
        <p class="muted">${count(total?.items ?? 0, 'entry', 'entries')}, ${size(total?.bytes)}</p>`
        : html`<${Empty} icon="folder" title=${q ? 'No files match.' : 'This folder is empty.'} />`}
    <//>`;
}

/** `path` is the full path in the folder's collection. @param {{ hash: string, path: string }} props */
export function FileBrowser({ hash, path }) {
  const loaded = useLoad(() => call('GET', routes.file(hash)), { on: fileEvents });
  const file = loaded.data;
  const actions = file && actionsOf([file]);
  return html`
    <${Page} title=${file ? titleOf(file) : 'Folder'} about=${file && amountOf(file)} className="files-page"
      back=${{ href: hrefOf('files'), title: 'Files' }} actions=${actions && html`
        <${Button} href=${hrefOf('files', hash)}>Details<//>
        <${ActionButton} of=${actions.download} kind="" label="Download all" />
        <${ActionButton} of=${actions.send} kind="" /><${ActionButton} of=${actions.share} kind="primary" />`}>
      ${file ? html`<${Level} key=${path} file=${file} path=${path} />`
        : html`<${Pending} of=${loaded} what="the folder" />`}
    <//>`;
}
