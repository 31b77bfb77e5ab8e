// Actions on the cluster's files. Each change is conditional on the version that its dialog showed.
import { html } from 'htm/preact';
import { baseName, bytesOf, labelOf, nameBytes, typedName } from '../../lib/file_names.js';
import { size, visible } from '../../lib/format.js';
import { ownName, titleOf } from '../../lib/names.js';
import { reasonOf } from '../../lib/failures.js';
import { call } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { findBlob } from '../../state/blobs.js';
import { deleteFile, findFile, listHref, ownList, place, putFile, readFiles } from '../../state/files.js';
import { changeEach, edit } from '../../state/lists.js';
import { whyNot, whyNotForward, whyNotOnConsumer } from '../../state/login.js';
import { isInCluster } from '../../state/node.js';
import { say } from '../../state/page.js';
import { isOver, transferChanged } from '../../state/transfers.js';
import { ask, confirmLoss, Field } from '../controls.js';
import { download, downloadEach } from './file_download.js';
import { action, titleOfAll, Version, writerOf } from './file_parts.js';
import { sendFiles } from './file_send.js';
import { shareFile } from './file_share.js';
/** @import { Guard } from '../../state/conflicts.js' */
/** @import { Shareable } from './file_share.js' */

/** Why the user may not change the list; '' if the user may. */
export const whyReadOnly = () => whyNot('blobs:write') || whyNotOnConsumer();

// ---- the content ------------------------------------------------------------

/** @param {Rest.FileEntry} file */
export const savedName = (file) => `${baseName(file.file_name ?? file.name)}${file.kind === 'folder' ? '.zip' : ''}`;

/** @param {Rest.FileEntry} file */
export const contentPath = (file) =>
  routes.file(nameBytes(file), { ...ownList(), download: savedName(file), format: file.kind === 'folder' ? 'zip' : '' });

/** The fields of a transfer of the file's content. @type {(file: Rest.FileEntry) => Rest.TransferStart} */
export const contentOf = ({ hash, kind }) => ({ hash, format: kind === 'folder' ? 'hash_seq' : 'raw' });

/** @type {(file: Rest.FileEntry, blob: Rest.File) => Shareable} */
export const shareableOf = (file, blob) => ({ ...blob, name: file.name, listedAs: nameBytes(file) });

/** A ticket leads to this node, so the node first fetches content that it lacks. @param {Rest.FileEntry} file */
async function fetchBlob(file) {
  if ((await findBlob(file.hash))?.state !== 'complete') {
    let transfer = await call('POST', routes.transfers(), { ...contentOf(file), keep: 'cache' });
    transferChanged(transfer);
    while (!isOver(transfer)) {
      await new Promise((resolve) => { setTimeout(resolve, 500); });
      transfer = await call('GET', routes.transfer(transfer.id));
    }
    if (transfer.state !== 'completed') throw new Error(`This node could not fetch ${visible(file.name)}: ${transfer.error ? reasonOf(transfer) : transfer.state}.`);
  }
  return shareableOf(file, await call('GET', routes.blobFile(file.hash)));
}

// ---- writing ----------------------------------------------------------------

/** A file as the item of a guard. putFile() and deleteFile() derive the same ETag.
 * @param {string} name a byte string @param {Rest.FileEntry | null} shown */
const fileItem = (name, shown) => ({
  what: labelOf(name), shown, read: () => findFile(name), etagOf: (/** @type {Rest.FileEntry} */ it) => `"${it.hash}"`,
  describe: (/** @type {Rest.FileEntry} */ it) => `${size(it.size)}, written by ${writerOf(it)}\nContent ${it.hash?.slice(0, 10)}`,
});

/** @type {(guard: Guard, name: string, shown: Rest.FileEntry | null, content: Parameters<typeof putFile>[1]) => Promise<unknown>} */
const writeFile = (guard, name, shown, content) =>
  guard({ ...fileItem(name, shown), write: (_, current) => putFile(name, content, current ?? null) });

/** @param {Rest.FileEntry} former */
async function restore(former) {
  const { hash, kind, mode, mtime } = former;
  const content = { hash, kind, mode, mtime, file_name: bytesOf(former.file_name, former.file_name_b64) };
  const name = nameBytes(former);
  const current = await findFile(name);
  await ask({
    title: `Restore ${labelOf(name)}?`, confirm: 'Restore',
    body: html`<div class="wrap"><p>This version becomes current again: <${Version} of=${former} />.</p>
      ${current && html`<p>This replaces the current version: <${Version} of=${current} />. It becomes a former version.</p>`}</div>`,
    async run(_, __, guard) {
      await writeFile(guard, name, current, content);
      say(`${former.name} was restored`);
    },
  });
}

/** @param {Rest.FileEntry} former */
export const restoreAction = (former) => action('Restore…', 'Restoring', whyReadOnly(), () => restore(former));

/** Enters content of this node in the cluster's list. @param {Rest.File} blob */
export const keepAsFile = (blob) => ask({
  title: `Keep ${titleOf(blob)} under a name`, confirm: 'Keep',
  body: html`<${Field} label="Name" name="name" required defaultValue=${ownName(blob)}
    hint="It then appears under “All files”. Slashes form folders, as in models/llama.bin." />`,
  async run(answer, _, guard) {
    const name = typedName(answer.name);
    const current = await findFile(name);
    await writeFile(guard, name, current?.hash === (blob.content ?? blob.hash) ? current : null,
      { hash: blob.hash, kind: blob.kind === 'folder' ? blob.kind : '' });
    say(`${answer.name} was stored`);
  },
});

const mostDeleted = 1000; // files below one prefix

/** The files that a row stands for. @param {Rest.FileEntry} row */
async function filesOf(row) {
  if (row.hash) return [row];
  const { items, next } = await readFiles(nameBytes(row), { limit: mostDeleted });
  if (next) throw new Error(`${visible(row.name)} has more than 1,000 files. Open it, and delete its contents in parts.`);
  return items;
}

/** @type {(rows: Rest.FileEntry[], onDeleted?: () => void) => Promise<void>} */
async function deleteFiles(rows, onDeleted) {
  const files = (await Promise.all(rows.map(filesOf))).flat();
  const what = titleOfAll(files.map((it) => visible(it.name)));
  if (!files.length) return;
  await confirmLoss({
    title: `Delete ${what}${isInCluster() ? ' in the whole cluster' : ''}?`, confirm: 'Delete',
    lost: html`
      <ul class="chosen-list scrolls" tabindex="0">${files.map((file) => html`
        <li>${visible(file.name)} <span class="muted"><${Version} of=${file} /></span></li>`)}</ul>
      <p>Any shares end. “Former versions” can restore a file for a week, unless the space is needed earlier.</p>`,
    async run(_, __, guard) {
      await edit(changeEach(files, 'deleted', (file) => guard({ ...fileItem(nameBytes(file), file), wanted: '',
        write(___, current) {
          if (nameBytes(file) === place.value.name) location.hash = listHref({ ...place.value, name: '' });
          return deleteFile(current ?? file);
        } }), (file) => visible(file.name)));
      onDeleted?.();
      say(`${what} ${files.length === 1 ? 'was' : 'were'} deleted`);
    },
  });
}

/** A prefix exists only through the names below it, so this merely opens it. */
export const newFolder = () => ask({
  title: 'New folder', confirm: 'Open',
  body: html`<${Field} label="Name" name="name" required hint="The folder exists once you add a file to it." />`,
  run({ name }) {
    location.hash = listHref({ prefix: `${place.value.prefix}${typedName(name.replace(/\/$/, ''))}/` });
  },
});

/**
 * The actions on these rows of the list. Share applies to the first one. Only Delete accepts prefixes.
 * @param {Rest.FileEntry[]} files
 * @param {() => void} [onDelete] runs after the deletion
 */
export function fileActions(files, onDelete) {
  const cannotWrite = whyNot('blobs:write');
  return {
    download: action('Download', 'Downloading', '', () => downloadEach(files, (file) => download(contentPath(file), savedName(file)))),
    share: action('Share…', 'Sharing', cannotWrite, async () => shareFile(await fetchBlob(files[0]))),
    send: action('Send to…', 'Sending', cannotWrite || whyNotForward(), async () => sendFiles(await Promise.all(files.map(fetchBlob)))),
    remove: { ...action('Delete…', 'Deleting', whyReadOnly(), () => deleteFiles(files, onDelete)), danger: true },
  };
}
