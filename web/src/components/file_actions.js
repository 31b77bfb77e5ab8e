// Actions on one file or on all selected files.
import { html } from 'htm/preact';
import { count, shortHash, size, visible } from '../lib/format.js';
import { ownName, titleOf } from '../lib/names.js';
import { shareText } from '../lib/share.js';
import { call } from '../api/client.js';
import { routes } from '../api/routes.js';
import { blobs } from '../state/blobs.js';
import { contentsOf, pathOf, readContents, readEntries } from '../state/collections.js';
import { fileChanged, ticketFor } from '../state/file.js';
import { node } from '../state/node.js';
import { complain, go, idOn, say } from '../state/page.js';
import { ask, copy } from './controls.js';

/**
 * A file as shown in a list, an image or the drawer.
 * @typedef {{ hash: string, format: Rest.Format, held_bytes: number, names: string[],
 *   tags: string[], size: number | null, state: Rest.BlobState, allocated_bytes?: number }} File
 */

/** @type {(doing: string, work: () => Promise<void>) => Promise<void>} */
async function attempt(doing, work) {
  try {
    await work();
  } catch (error) {
    complain(error, doing);
  }
  blobs.changed();
  fileChanged();
}

/** @type {(file: { hash: string, format: Rest.Format }) => boolean} */
const isSequence = (file) => file.format === 'hash_seq' || contentsOf(file) != null;

/** `firn send FILE` makes a collection that is not a folder. @type {(file: File) => boolean} */
export const isFolder = (file) => isSequence(file) && !contentsOf(file)?.only;

/** @type {(file: File) => string} */
export const nameOfFile = (file) =>
  titleOf({ ...file, name: file.names[0] ?? contentsOf(file)?.name });

/** @type {(file: File) => string} */
export function downloadName(file) {
  const contents = contentsOf(file);
  const name = (contents?.only && contents.name) || file.names[0] || contents?.name ||
    file.tags[0]?.split('/').at(-1);
  if (isFolder(file)) return `${name || file.hash.slice(0, 16)}.zip`;
  return name || `${file.hash.slice(0, 16)}.bin`;
}

/** @type {(file: File) => string} */
export const downloadPath = (file) => (isFolder(file)
  ? routes.collection(file.hash, { format: 'zip' })
  : routes.blob(contentsOf(file)?.only || file.hash, { download: downloadName(file) }));

/** Whether all bytes of the file are known to be local. @type {(file: File) => boolean} */
export const isComplete = (file) => file.state === 'complete' &&
  (!isSequence(file) || contentsOf(file)?.bytes != null);

/** @type {(href: string, name: string) => void} */
function save(href, name) {
  const link = document.createElement('a');
  link.href = href;
  link.download = name;
  link.click();
}

/** The contents of a file that is to be downloaded. @param {File} file */
async function readComplete(file) {
  const contents = await readContents(file);
  if (isComplete(file)) return contents;
  throw Object.assign(new Error(`${nameOfFile(file)} is incomplete on this node.`),
    { hint: 'Wait for its transfer, or fetch it again.' });
}

/** @param {File} file */
export const downloadFile = (file) => attempt('Downloading', async () => {
  await readComplete(file);
  save(downloadPath(file), downloadName(file));
});

/** @param {File} file */
export const shareFile = (file) => attempt('Sharing', async () => {
  await readContents(file);
  const share = await ticketFor(file);
  await copy(share.ticket, 'Ticket', shareText(share));
});

/** @param {File} file */
export const revokeShare = (file) => attempt('Revoking', async () => {
  await call('DELETE', routes.share(file.hash));
  say('The share was revoked');
});

/** @param {File} file */
export const verifyFile = (file) => attempt('Verifying', async () => {
  say(`Reading ${size(file.held_bytes)} from disk…`);
  const found = await call('POST', routes.blobVerify(file.hash));
  if (found.ok) say(`${titleOf(file)} is intact`);
  else if (found.bad_bytes === 0)
    say(`${size(found.missing_bytes)} of ${titleOf(file)} are missing; the rest is intact`);
  else
    complain({
      message: `${size(found.bad_bytes)} are damaged on disk.`,
      hint: 'The damaged parts are no longer served. They are fetched again from ' +
        'any node that has them.',
    }, titleOf(file));
});

/**
 * The file name without control characters and slashes, for use in a tag or a path.
 * @type {(file: File) => string}
 */
const plainName = (file) =>
  ownName(file).replace(/[\p{Cc}/]/gu, '_') || file.hash.slice(0, 16);

/** @type {(files: File[]) => unknown} */
const listOf = (files) => html`
  <ul class="chosen-list">${files.slice(0, 8).map((file) => html`
    <li key=${file.hash}>${nameOfFile(file)}</li>`)}
    ${files.length > 8 && html`<li class="muted">and ${files.length - 8} more</li>`}</ul>`;

/**
 * With several files, each tag is the entered name followed by the file name.
 * @param {File[]} files
 */
export async function tagFiles(files) {
  const [first] = files;
  const isOne = files.length === 1;
  const form = await ask({
    title: isOne ? 'Tag this file' : `Tag ${count(files.length, 'file')}`,
    confirm: 'Set tag',
    body: html`
      <p>A tag is a name that protects the file from deletion. ${isOne
        ? 'An existing tag is moved to this file.'
        : 'Each file is tagged as NAME/FILENAME.'}</p>
      <div class="field"><label for="tag-name">Name</label>
        <input id="tag-name" name="name" type="text" required maxlength="200"
          autocomplete="off" autofocus /></div>`,
  });
  if (!form) return;
  await attempt('Setting the tag', async () => {
    if (isOne) await call('PUT', routes.tag(form.name), { hash: first.hash, format: first.format });
    else for (const file of files)
      await call('PUT', routes.tag(`${form.name}/${plainName(file)}`),
        { hash: file.hash, format: file.format });
  });
}

/** @param {string} name */
export async function removeTag(name) {
  const form = await ask({
    title: 'Remove this tag?',
    confirm: 'Remove tag',
    body: html`<p><span class="tag">${visible(name)}</span> is removed; the file stays.</p>`,
  });
  if (form) await attempt('Removing the tag', async () => {
    await call('DELETE', routes.tag(name));
  });
}

/** Reloads the files, because a list may be stale. @type {(files: File[]) => Promise<File[]>} */
const readAgain = (files) => Promise.all(files.map((file) =>
  call('GET', routes.blobStatus(file.hash)).then(async (now) => {
    if (now.format === 'hash_seq') await readContents(now);
    return now;
  }).catch(() => file)));

/** Returns true if the files were deleted. @param {File[]} chosen */
export async function deleteFiles(chosen) {
  const files = await readAgain(chosen);
  const bytes = files.reduce((sum, file) => sum + (contentsOf(file)?.bytes ?? file.held_bytes), 0);
  const tags = files.flatMap((file) => file.tags);
  const form = await ask({
    title: files.length === 1 ? 'Delete this file?' : `Delete ${count(files.length, 'file')}?`,
    confirm: 'Delete',
    danger: true,
    body: html`
      ${listOf(files)}
      <p>${size(bytes)} will be deleted on this node. Other nodes keep their copies.</p>
      ${tags.length > 0 && html`<p>These tags are also removed:
        ${tags.slice(0, 8).map((t) => html` <span class="tag">${visible(t)}</span>`)}</p>`}`,
  });
  if (!form) return false;
  // Close the drawer first, so that it does not request the deleted file.
  if (files.some((file) => file.hash === idOn('files'))) go('files');
  await attempt('Deleting', async () => {
    for (const file of files)
      await call('DELETE', routes.blob(file.hash, file.tags.length ? { force: 'true' } : {}));
    say(files.length === 1 ? `${titleOf(files[0])} was deleted`
      : `${count(files.length, 'file')} were deleted`);
  });
  return true;
}

/**
 * Makes other nodes fetch the files, from this node or from a closer one.
 * @param {{ hash: string, format: Rest.Format, names?: string[] }[]} files
 * @param {'cache'} [keep] store them as cached files
 */
export async function sendFiles(files, keep) {
  let others;
  try {
    others = (await call('GET', routes.nodes())).items.filter((m) => !m.self);
  } catch (error) {
    return complain(error, 'Loading the nodes');
  }
  if (!others.length)
    return complain({
      message: 'The cluster has no other nodes.',
      hint: 'Share the file instead, or add nodes with “firn cluster invite”.',
    }, 'Sending');
  const form = await ask({
    title: files.length === 1 ? `Send ${titleOf(files[0])} to`
      : `Send ${count(files.length, 'file')} to`,
    confirm: 'Send',
    body: html`
      <fieldset class="machine-choice"><legend class="offscreen">Nodes</legend>
        ${others.map((m) => html`
          <label class="check" key=${m.id}><input type="checkbox" name=${m.id}
            disabled=${!m.connected} /><span>${visible(m.name) || shortHash(m.id)}
            ${!m.connected && html` <span class="muted">offline</span>`}</span></label>`)}
      </fieldset>`,
  });
  const to = others.filter((m) => form?.[m.id]);
  if (!to.length) return undefined;
  return attempt('Sending', async () => {
    for (const { id } of to)
      for (const file of files)
        await call('POST', routes.transfersOf(id), {
          hash: file.hash, peers: [node.value?.id ?? ''],
          ...(isSequence(file) && { format: 'hash_seq', keep: 'collection' }),
          ...(keep && { keep }),
        });
    say(`${to.map((m) => visible(m.name) || shortHash(m.id)).join(', ')} ${
      to.length === 1 ? 'is' : 'are'} fetching the ${files.length === 1 ? 'file' : 'files'}`);
  });
}

/**
 * The entries that a file or folder contributes to an archive.
 * @type {(file: File) => Promise<(Rest.CollectionWrite & { path: string })[]>}
 */
async function entriesOf(file) {
  if (!await readComplete(file)) return [{ path: plainName(file), hash: file.hash }];
  return (await readEntries(file.hash)).map((entry) => {
    const { kind, hash, mode, mtime, target, target_b64 } = entry;
    return { path: pathOf(entry), kind, hash, mode, mtime, target, target_b64 };
  });
}

/** "a.txt", or "a (2).txt" if that is taken. @type {(name: string, taken: Set<string>) => string} */
function takeName(name, taken) {
  const dot = name.lastIndexOf('.') > 0 ? name.lastIndexOf('.') : name.length;
  let free = name;
  for (let n = 2; taken.has(free); n++) free = `${name.slice(0, dot)} (${n})${name.slice(dot)}`;
  taken.add(free);
  return free;
}

/**
 * Downloads several files as one archive. This creates a cached collection, which the node
 * evicts when it needs space.
 * @param {File[]} files
 */
export const downloadFiles = (files) => attempt('Creating the archive', async () => {
  const taken = new Set();
  const entries = [];
  for (const file of files) {
    const tops = new Map();
    for (const entry of await entriesOf(file)) {
      const [top, ...rest] = entry.path.split('/');
      if (!tops.has(top)) tops.set(top, takeName(top, taken));
      entries.push({ ...entry, path: ['files', tops.get(top), ...rest].join('/') });
    }
  }
  const { hash } = await call('POST', routes.collections({ keep: 'cache' }), { entries });
  save(routes.collection(hash, { format: 'zip' }), 'files.zip');
});
