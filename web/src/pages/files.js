// The cluster's files, their former versions, and what this node stores.
import { useEffect } from 'preact/hooks';
import { html } from 'htm/preact';
import { place } from '../state/files.js';
import { watchMachines } from '../state/nodes.js';
import { route } from '../state/page.js';
import { BlobList } from '../components/files/blob_list.js';
import { FileList } from '../components/files/file_list.js';
import { BlobFolder, FileFolder } from '../components/files/folder.js';

export function Files() {
  useEffect(watchMachines, []);
  const { view, prefix, name, path } = place.value;
  const { id } = route.value;
  if (view === 'folder') return html`<${FileFolder} key=${name} name=${name} path=${path} />`;
  if (id && name === 'browse') return html`<${BlobFolder} key=${id} hash=${id} path=${path} />`;
  if (id || view === 'here') return html`<${BlobList} />`;
  return html`<${FileList} key=${`${view === 'former'} ${prefix}`} />`;
}
