// The inside of a stored folder, one level and one page at a time. Paths are byte strings; see lib/file_names.js.
import { useState } from 'preact/hooks';
import { html } from 'htm/preact';
import { baseName, bytesOf, encodePath, labelOf, prefixOf } from '../../lib/file_names.js';
import { count, numberText, size, visible } from '../../lib/format.js';
import { titleOf } from '../../lib/names.js';
import { call } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { blobEvents } from '../../state/blobs.js';
import { findFile, folderHref, isOwnList, listEvents, listHref, ownList } from '../../state/files.js';
import { usePaged } from '../../state/lists.js';
import { useLoad } from '../../state/loading.js';
import { hrefOf } from '../../state/page.js';
import { Badge, Button, Icon, Pager } from '../controls.js';
import { FilterField } from '../lists.js';
import { Card, Empty, Page, Pending, Table, useFocusAfterLink } from '../page.js';
import { amountOf, blobActions } from './blob_actions.js';
import { fileActions } from './file_actions.js';
import { download } from './file_download.js';
import { ActionButton, Crumbs, crumbsOf, ListPending, OwnListNote, prefixCrumbs, SizeOrProgress, Version } from './file_parts.js';
/** @import { FolderLevel, Query } from '../../api/routes.js' */
/** @import { Columns } from '../lists.js' */
/** @import { Action } from './file_parts.js' */

const pageSize = 100;

/**
 * `path` begins below the folder's single top directory, if it has one. So do the paths that the functions receive.
 * `crumbs` lead to the folder. The level is read again when `version` changes.
 * @param {{ path: string, crumbs: string[][], version: string, fetches?: boolean, hrefTo: (path: string) => string,
 *   read: (filter: Query) => Promise<FolderLevel>, urlOf: (path: string, entry: Rest.FolderEntry) => string }} props
 */
function Level({ path, crumbs, version, fetches, hrefTo, read, urlOf }) {
  const [q, setText] = useState('');
  const loaded = usePaged((cursor) => read({ q, cursor, limit: pageSize }),
    { on: ['blob_added', 'blob_state'], everyMs: 60_000, keys: [q, version] });
  useFocusAfterLink('level');
  const { page } = loaded;
  const here = bytesOf(page?.path, page?.path_b64);
  /** A search covers all levels, so its results show their paths. @param {Rest.FolderEntry} entry */
  const nameOf = (entry) => bytesOf(entry.path, entry.path_b64).slice(here ? here.length + 1 : 0);
  /** @param {Rest.FolderEntry} entry */
  const pathOf = (entry) => (path && `${path}/`) + nameOf(entry);
  /** @type {Columns<Rest.FolderEntry>} */
  const columns = [
    { title: 'Name', cell: (it) => (it.kind === 'folder'
      ? html`<a class="named" href=${hrefTo(pathOf(it))}><${Icon} name="folder" />${labelOf(nameOf(it))}</a>`
      : html`<span class="named"><${Icon} name=${it.kind === 'link' ? 'share' : 'file'} />${labelOf(nameOf(it))}
        ${it.kind === 'link' ? html`<span class="muted">link to ${visible(it.target ?? '…')}</span>`
          : !it.held && !fetches && html`<${Badge} tone="warn">missing<//>`}</span>`) },
    { title: 'Files', className: 'num cell-size extra', cell: (it) => it.kind === 'folder' && numberText(it.files) },
    { title: 'Size', className: 'num cell-size', cell: (it) => it.kind !== 'link' && html`<${SizeOrProgress} of=${it} />` },
    { cell: (it) => it.kind === 'file' && html`
      <${Button} kind="bare" icon="download" aria-label=${`Download ${labelOf(nameOf(it))}`} title="Download" doing="Downloading"
        why=${it.held || fetches ? '' : 'This file has not arrived on this node.'}
        onClick=${() => download(urlOf(pathOf(it), it), baseName(it.name))} />` },
  ];
  return html`
    <${Card} className="entries" actions=${html`
      <${Crumbs} crumbs=${[...crumbs, ...crumbsOf(path, hrefTo)]} />
      <span class="spring"></span>
      <div class="filters"><${FilterField} id="filter-entries" label="Search this folder" text=${q} onText=${setText} /></div>`}>
      ${!loaded.data || loaded.problem?.isFromNode ? html`<${Pending} of=${loaded} what="the folder" />` : loaded.data.length ? html`
        <${Table} label="Contents" rows=${loaded.data} columns=${columns} keyOf=${nameOf} />
        <${Pager} list=${loaded.list} label="Pages of the folder" />
        <p class="muted">${count(page?.total.items ?? 0, 'entry', 'entries')}${
          page?.total.bytes != null && `, ${size(page.total.bytes)}`}</p>`
        : html`<${Empty} icon="folder" title=${q ? 'No files match.' : 'This folder is empty.'} />`}
    <//>`;
}

/** @param {{ details: string, of: Record<'download' | 'send' | 'share', Action> }} props */
const FolderButtons = ({ details, of }) => html`
  <${Button} href=${details}>Details<//>
  <${ActionButton} of=${of.download} kind="" /><${ActionButton} of=${of.send} kind="" /><${ActionButton} of=${of.share} kind="primary" />`;

/** A folder of the cluster's list. The node fetches its index, and each file that is downloaded. @param {{ name: string, path: string }} props */
export function FileFolder({ name, path }) {
  const loaded = useLoad(async () => ({ file: await findFile(name) }), { on: listEvents, keys: [isOwnList.value] });
  const file = !loaded.problem?.isFromNode && loaded.data?.file;
  const prefix = prefixOf(name);
  const title = labelOf(name.slice(prefix.length));
  /** @type {(inner: string, options: Query) => ReturnType<typeof routes.folderLevel>} */
  const at = (inner, options) => routes.folderLevel(name + (inner && `/${inner}`), { ...ownList(), ...options });
  return html`
    <${Page} title=${title} about=${file && html`<${Version} of=${file} />`} className="files-page" back=${{ href: listHref({ prefix }), title: 'Files' }}
      actions=${file && html`<${FolderButtons} details=${listHref({ prefix, name })} of=${fileActions([file])} />`}>
      <${OwnListNote} />
      ${file && file.kind === 'folder' ? html`<${Level} key=${path} path=${path} version=${file.hash} fetches
        crumbs=${[...prefixCrumbs(prefix), [title, folderHref(name)]]} hrefTo=${(/** @type {string} */ to) => folderHref(name, to)}
        read=${(/** @type {Query} */ filter) => call('GET', at(path, { ...filter, format: 'json' }))}
        urlOf=${(/** @type {string} */ to, /** @type {Rest.FolderEntry} */ entry) => at(to, { download: baseName(entry.name) })} />`
        : loaded.problem || !loaded.data ? html`<${ListPending} of=${loaded} what="the folder" />`
          : html`<${Card}><${Empty} icon="folder" title="No folder has this name." /><//>`}
    <//>`;
}

/** A folder that this node stores. @param {{ hash: string, path: string }} props */
export function BlobFolder({ hash, path }) {
  const loaded = useLoad(() => call('GET', routes.blobFile(hash)), { on: blobEvents, everyMs: 5000 });
  const file = loaded.data;
  /** @param {string} to */
  const hrefTo = (to) => `${hrefOf('files', hash, 'browse')}/${encodePath(to)}`;
  /** The paths of this route include the top directory. @param {Query} filter */
  async function read(filter) {
    const top = await call('GET', routes.blobEntries(hash, path ? { limit: 1 } : filter));
    const root = bytesOf(top.path, top.path_b64);
    return path ? call('GET', routes.blobEntries(hash, { ...filter, path_b64: btoa((root && `${root}/`) + path) })) : top;
  }
  return html`
    <${Page} title=${file ? titleOf(file) : 'Folder'} about=${file && amountOf(file)} className="files-page"
      back=${{ href: hrefOf('files', 'here'), title: 'On this node' }}
      actions=${file && html`<${FolderButtons} details=${hrefOf('files', hash)} of=${blobActions([file])} />`}>
      ${file ? html`<${Level} key=${path} path=${path} version=${file.state} crumbs=${[[titleOf(file), hrefTo('')]]} hrefTo=${hrefTo} read=${read}
        urlOf=${(/** @type {string} */ _, /** @type {Rest.FolderEntry} */ entry) => routes.blob(entry.hash ?? '', { download: baseName(entry.name) })} />`
        : html`<${Pending} of=${loaded} what="the folder" />`}
    <//>`;
}
