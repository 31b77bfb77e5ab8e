// Actions on what this node stores: on one item, or on all selected ones.
import { html } from 'htm/preact';
import { baseName, nameBytes, utf8Of } from '../../lib/file_names.js';
import { count, size, visible } from '../../lib/format.js';
import { holdsText, ownName, titleOf, userTags } from '../../lib/names.js';
import { call, find } from '../../api/client.js';
import { routes } from '../../api/routes.js';
import { chooseBlobs } from '../../state/blobs.js';
import { deleteFile, readFiles } from '../../state/files.js';
import { changeEach, edit } from '../../state/lists.js';
import { isConsumer, whyNot, whyNotForward } from '../../state/login.js';
import { isInCluster, node } from '../../state/node.js';
import { go, idOn, say } from '../../state/page.js';
import { ask, confirmLoss, Field } from '../controls.js';
import { keepAsFile, whyReadOnly } from './file_actions.js';
import { download, downloadEach } from './file_download.js';
import { action, writerOf } from './file_parts.js';
import { sendFiles } from './file_send.js';
import { shareFile } from './file_share.js';

/** "12 files, 3.40 MiB" @type {(file: Rest.File) => string} */
export const amountOf = (file) =>
  `${file.kind === 'folder' && file.files != null ? `${count(file.files, 'file')}, ` : ''}${size(file.size)}`;

/** @param {Rest.File} file */
const plainName = (file) => baseName(ownName(file)) || file.hash.slice(0, 16);

/** @param {Rest.File} file */
export const downloadName = (file) => plainName(file) + (file.kind === 'folder' ? '.zip' : '');

/** @type {(file: Rest.File) => string} */
export const downloadPath = (file) => (file.content
  ? routes.blob(file.content, { download: downloadName(file) })
  : routes.collection(file.hash, { format: 'zip' }));

/** Why the file cannot be downloaded or passed on; '' if it can. @type {(file: Rest.File) => string} */
const whyIncomplete = (file) => (file.state === 'complete' ? ''
  : `${titleOf(file)} is incomplete on this node. Wait for its transfer, or fetch it again.`);

/** @param {Rest.File} file */
async function verifyFile(file) {
  say(`Reading ${size(file.held_bytes)} from disk…`);
  const found = await edit(call('POST', routes.blobVerify(file.content ?? file.hash)));
  if (found.ok) say(`${titleOf(file)} is intact`);
  else if (found.bad_bytes === 0)
    say(`${size(found.missing_bytes)} of ${titleOf(file)} are missing; the rest is intact`);
  else
    throw Object.assign(new Error(`${size(found.bad_bytes)} of ${titleOf(file)} are damaged on disk.`), {
      hint: 'The damaged parts are no longer served. They are fetched again from any node that has them.',
    });
}

/** @param {{ hash: string }} it */
const contentText = (it) => `Content ${it.hash.slice(0, 10)}`;

/** A tag as the item of a guard. @param {string} name @param {{ hash: string } | null} shown */
const tagItem = (name, shown) => ({ what: `The tag ${name}`, shown, read: routes.tag(name), describe: contentText });

/**
 * With several files, each tag is the entered name followed by the file name.
 * @param {Rest.File[]} files
 */
function tagFiles(files) {
  const isOne = files.length === 1;
  return ask({
    title: `Tag ${isOne ? titleOf(files[0]) : count(files.length, 'file')}`, confirm: 'Set tag',
    body: html`
      <p>A tag is a name that protects the file from deletion. ${!isOne && 'Each file is tagged as NAME/FILENAME.'}</p>
      <${Field} label="Name" name="name" required maxlength="200" />`,
    run: ({ name }, _, guard) => edit(changeEach(files, 'tagged', (file) => {
      const tag = tagItem(isOne ? name : `${name}/${plainName(file)}`, null);
      return guard({ ...tag, wanted: contentText(file),
        write: (condition) => call('PUT', tag.read, { hash: file.hash, format: file.format }, condition) });
    })),
  });
}

/** @param {string} name @param {Rest.File} file */
export const removeTag = (name, file) => ask({
  title: 'Remove this tag?', confirm: 'Remove tag',
  body: html`<p><span class="tag">${visible(name)}</span> is removed; the file stays.</p>`,
  run: (_, __, guard) => edit(guard({ ...tagItem(name, file), wanted: '',
    write: (condition) => call('DELETE', routes.tag(name), undefined, condition) })),
});

/** Reloads the files, because a selection may be stale, and drops deleted ones. @param {Rest.File[]} chosen */
async function readAgain(chosen) {
  /** @type {Rest.File[]} */
  const files = [];
  for (let at = 0; at < chosen.length; at += 100) {
    const some = chosen.slice(at, at + 100);
    const { items } = await call('GET', routes.filesHere({ hashes: some.map((it) => it.hash).join() }));
    files.push(...items.map((now) => ({ ...some.find((it) => it.hash === now.hash), ...now })));
  }
  chooseBlobs(chosen.filter(({ hash }) => !files.some((it) => it.hash === hash)), false);
  return files;
}

/** The API lists at most this many names of one content. */
const NAMES_LISTED = 64;

/** These holds do not appear in a file's row. */
const HIDDEN_HOLDS = ['document', 'base', 'overlay', 'use', 'doubt'];

/**
 * The files of the cluster's list that have this content. A hold has their name. If that name is not text, the hold has
 * spaces for the other bytes, and no command.
 * @type {(file: Rest.File, holds: Rest.Hold[]) => Promise<Rest.FileEntry[]>}
 */
async function listedFiles({ hash, content }, holds) {
  const pages = await Promise.all(holds.filter(({ kind }) => !isConsumer.value && /^(file|folder|tag)$/.test(kind)).map(({ name, release }) =>
    readFiles(utf8Of((release ? name : name?.split(' ')[0]) ?? ''), { local: 'true', limit: release ? 1 : 1000 })));
  const found = pages.flatMap((it) => it.items).filter((it) => it.hash === hash || it.hash === content);
  return [...new Map(found.map((it) => [nameBytes(it), it])).values()];
}

/**
 * Identical files share one row, which shows only one of their names. If anything else needs the content,
 * only the names are removed.
 * @typedef {{ file: Rest.File, names: string[], listed: Rest.FileEntry[], needs: Rest.Hold[], keepsContent: boolean }} Deletion
 * @param {Rest.File} file
 * @returns {Promise<Deletion>}
 */
async function planDeletion(file) {
  const [status, held] = await Promise.all([find(call('GET', routes.blobStatus(file.hash)), 'blob_not_found'),
    find(call('GET', routes.blobHolds(file.hash)), 'blob_not_found')]);
  const [names, holds] = [status?.names ?? [], held?.holds ?? []];
  const needs = holds.filter(({ kind, hash }) => (hash !== file.hash && kind !== 'cache') || HIDDEN_HOLDS.includes(kind));
  const listed = await listedFiles(file, holds);
  const foreign = listed.find((it) => it.writer !== node.value?.id);
  if (foreign)
    throw Object.assign(new Error(`This node keeps a copy of ${visible(foreign.name)}, which ${writerOf(foreign)} wrote.`),
      { hint: 'To delete the file in the whole cluster, use “All files”.' });
  return { file, names, listed, needs, keepsContent: needs.length > 0 && names.length > 0 };
}

/** @param {Deletion} deletion */
async function runDeletion({ file, names, listed, keepsContent }) {
  if (keepsContent) {
    const own = names.filter((name) => !listed.some((it) => it.name !== name && baseName(it.name) === name));
    await changeEach(own, 'removed', (name) => call('DELETE', routes.blob(file.hash, { name, force: 'true' })));
    // Removing a name also deletes the listed file of exactly that name.
    await changeEach(listed.filter((it) => !own.includes(it.name)), 'deleted', deleteFile);
  } else {
    await call('DELETE', routes.blob(file.hash, file.tags.length ? { force: 'true' } : {}));
  }
}

/** Everything that the deletion affects. @param {Deletion} deletion */
const deletionText = ({ file, names, listed, needs }) => [
  ...new Set([...names, ...listed.map((it) => it.name)].map((name) => `Name: ${name}`)), ...userTags(file).map((tag) => `Tag: ${tag}`),
  ...new Set(needs.map(({ kind, name }) => `Hold: ${kind} ${name ?? ''}`))].sort().join('\n') || 'No name or tag';

/** @param {Deletion} deletion */
function describeNeeds({ file, names, needs, keepsContent }) {
  const users = needs.slice(0, 3).map(({ kind, name }) => visible(`${kind} ${name ?? ''}`.trim())).join(', ');
  return html`<p>The content of ${titleOf(file)} has other holds (${users}${needs.length > 3 && ', …'}).${' '}
    ${keepsContent ? `Only its ${names.length > 1 ? `${names.length} names are` : 'name is'} removed, and its tickets keep working.`
    : html`<strong>If it is deleted, they lose the content too.</strong>`}</p>`;
}

/** @param {Rest.File[]} chosen */
async function deleteFiles(chosen) {
  const files = await readAgain(chosen);
  if (!files.length) return;
  const what = files.length === 1 ? titleOf(files[0]) : count(files.length, 'file');
  const tags = files.flatMap(userTags);
  /** @type {Deletion[]} */
  const deletions = [];
  for (let at = 0; at < files.length; at += 10) deletions.push(...await Promise.all(files.slice(at, at + 10).map(planDeletion)));
  const listed = deletions.flatMap((it) => it.listed).map((it) => it.name);
  const otherNames = deletions.flatMap(({ file, names }) => names.filter((name) => names.length > 1 && name !== file.name && !listed.some((it) => baseName(it) === name)));
  const freed = deletions.filter((it) => !it.keepsContent).map((it) => it.file);
  await confirmLoss({
    title: `Delete ${what}?`, confirm: 'Delete',
    lost: html`
      <ul class="chosen-list">${files.slice(0, 8).map((file) => html`
        <li key=${file.hash}>${titleOf(file)} <span class="muted">${amountOf(file)}</span>
          ${holdsText(file) && ` (${holdsText(file)})`}
          ${isInCluster() && file.holders?.length === 1 && html` <strong>No other online node has a copy.</strong>`}</li>`)}
        ${files.length > 8 && html`<li class="muted">and ${files.length - 8} more</li>`}</ul>
      ${listed.length > 0 && html`
        <p><strong>These names are deleted from “All files”, on every member:</strong></p>
        <ul class="chosen-list">${listed.map((name) => html`<li>${visible(name)}</li>`)}</ul>`}
      ${otherNames.length > 0 && html`
        <p><strong>These files have the same content, and are also deleted:</strong></p>
        <ul class="chosen-list">${otherNames.map((name) => html`<li>${visible(name)}</li>`)}
          ${otherNames.length >= NAMES_LISTED - 1 && html`<li class="muted">and any older names</li>`}</ul>`}
      ${deletions.filter((it) => it.needs.length > 0).map(describeNeeds)}
      <p>${freed.some((file) => file.kind === 'folder') && 'Up to '}${size(freed.reduce((sum, file) => sum + file.held_bytes, 0))} will be deleted on this node.
        ${!listed.length && ' Other nodes keep their copies.'}
        ${freed.some((file) => file.shared_until) && ' Shared tickets stop working.'}</p>
      ${tags.length > 0 && html`<p>These tags are also removed:
        ${tags.map((t) => html` <span class="tag">${visible(t)}</span>`)}</p>`}`,
    async run(_, __, guard) {
      // The node removes files, names, tags and content in separate steps, so it has no single state to compare.
      await changeEach(deletions, 'deleted', (shown) => guard({
        what: `${titleOf(shown.file)} (${shown.file.hash.slice(0, 10)})`, shown, describe: deletionText, wanted: '',
        read: async () => (await Promise.all((await readAgain([shown.file])).map(planDeletion)))[0],
        async write(___, current) {
          // Leave the file's address first, so that the page does not request the deleted file.
          if (shown.file.hash === idOn('files')) go('files', 'here');
          await edit(runDeletion(current ?? shown));
          chooseBlobs([shown.file], false);
        },
      }), ({ file }) => titleOf(file));
      say(`${what} ${files.length === 1 ? 'was' : 'were'} deleted${otherNames.length ? `, with ${count(otherNames.length, 'identical file')}` : ''}`);
    },
  });
}

/**
 * The actions on these files, as items of a Menu. Share, Keep and Verify apply to the first file.
 * @param {Rest.File[]} files
 */
export function blobActions(files) {
  const [first] = files;
  const incomplete = files.map(whyIncomplete).find(Boolean) ?? '';
  const cannotWrite = whyNot('blobs:write');
  return {
    share: action('Share…', 'Sharing', cannotWrite || incomplete, () => shareFile(first)),
    send: action('Send to…', 'Sending', cannotWrite || whyNotForward() || incomplete, () => sendFiles(files)),
    download: action('Download', 'Downloading', incomplete, () => downloadEach(files, (file) => download(downloadPath(file), downloadName(file)))),
    keep: action('Keep under a name…', 'Storing', whyReadOnly() || incomplete, () => keepAsFile(first)),
    tag: action('Tag…', 'Setting the tag', cannotWrite, () => tagFiles(files)),
    verify: action('Verify', 'Verifying', cannotWrite, () => verifyFile(first)),
    remove: { ...action('Delete…', 'Deleting', cannotWrite, () => deleteFiles(files)), danger: true },
  };
}
