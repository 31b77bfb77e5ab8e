// Files and folders that this browser uploads. The content is first stored as cache without a name, so an
// upload that stops leaves nothing in any list. A folder becomes a collection: its files are sent first, then
// the list of them. The last request writes the name. A consumer cannot write names, and stores blobs.
import { signal } from '@preact/signals';
import { asProblem, call, stopped, upload } from '../api/client.js';
import { uploadFile } from '../api/resumable.js';
import { routes } from '../api/routes.js';
import { baseName, utf8Of } from '../lib/file_names.js';
import { findFile, place, putFile } from './files.js';
import { edit } from './lists.js';
import { isConsumer } from './login.js';
/** @import { Signal } from '@preact/signals' */
/** @import { Problem } from '../api/client.js' */
/** @import { OnProgress, Pause } from '../api/resumable.js' */

/**
 * @typedef {object} UploadFile
 * @property {string} path for a file of a folder, with the name of the folder
 * @property {File} file
 */

/**
 * @typedef {object} Upload
 * @property {number} id
 * @property {string} name
 * @property {string | null} target the name in the cluster's list, as a byte string; null for a blob
 * @property {boolean} isFolder
 * @property {UploadFile[]} files none once they are stored
 * @property {string[] | null} emptyFolders null if the browser does not reveal them
 * @property {string[]} unreadable paths that could not be listed, which fail the upload
 * @property {string[]} skipped incomplete downloads; the rest is uploaded
 * @property {number} count of the files
 * @property {number} size of all files together
 * @property {'waiting' | 'running' | 'asking' | 'done' | 'failed' | 'cancelled'} state
 * @property {number} done bytes sent; until the first one is sent, those read
 * @property {Pause} [pause]
 * @property {(() => void) | null} abort
 * @property {Problem | null} problem
 * @property {{ hash: string, created: boolean } | null} result the content, once the node has it
 * @property {Rest.FileEntry | null} [previous] the version that it has replaced, or while 'asking' would replace
 */

const atOnce = 2;
const filesAtOnce = 4; // of a folder
/** @type {Signal<Upload[]>} */
export const uploads = signal([]);
let nextId = 1;

/** @type {(id: number, values: Partial<Upload>) => void} */
function changeUpload(id, values) {
  uploads.value = uploads.value.map((u) =>
    u.id === id ? { ...u, ...values } : u);
}

/** @type {(prefix: string, name: string, isFolder: boolean, files: UploadFile[], emptyFolders?: string[] | null,
 *   unreadable?: string[]) => Upload} */
const newUpload = (prefix, name, isFolder, files, emptyFolders = [], unreadable = []) => ({
  id: nextId++, name, target: isConsumer.value ? null : prefix + utf8Of(name),
  isFolder, files, emptyFolders, unreadable, skipped: [], count: files.length,
  size: files.reduce((sum, { file }) => sum + file.size, 0),
  state: 'waiting', done: 0, abort: null, problem: null, result: null,
});

/** @param {Upload[]} fresh */
function add(fresh) {
  uploads.value = [...uploads.value, ...fresh];
  startWaiting();
}

/** @param {Iterable<File>} files */
export const addFiles = (files) =>
  add([...files].map((file) =>
    newUpload(place.value.prefix, file.name, false, [{ path: file.name, file }])));

/**
 * Chromium turns each backslash of the relative path into a slash. The name of the file is
 * intact; a backslash in the name of a folder survives only if the folder is dropped.
 * @type {(file: File) => string}
 */
const relativePath = ({ webkitRelativePath: path, name }) => path.slice(0, -name.length) + name;

/**
 * Uploads one folder from the file dialog, which omits empty subfolders.
 * @param {Iterable<File>} files
 */
export function addFolder(files) {
  const list = [...files].map((file) => ({ path: relativePath(file), file }));
  if (list.length) add([newUpload(place.value.prefix, list[0].path.split('/')[0], true, list, null)]);
}

// ---- drag and drop ----------------------------------------------------------

/** @type {(entry: FileSystemDirectoryEntry) => Promise<FileSystemEntry[]>} */
async function readFolder(entry) {
  const reader = entry.createReader();
  /** @type {FileSystemEntry[]} */
  const all = [];
  // Each call returns at most 100 entries; an empty result marks the end.
  for (;;) {
    /** @type {FileSystemEntry[]} */
    const some = await new Promise((resolve, reject) =>
      reader.readEntries(resolve, reject));
    if (!some.length) return all;
    all.push(...some);
  }
}

/** @type {(entry: FileSystemEntry, files: UploadFile[], empty: string[],
 *   unreadable: string[]) => Promise<void>} */
async function readEntry(entry, files, empty, unreadable) {
  const path = entry.fullPath.replace(/^\//, '');
  if (entry.isFile) {
    /** @type {File} */
    const file = await new Promise((resolve, reject) =>
      /** @type {FileSystemFileEntry} */ (entry).file(resolve, reject));
    files.push({ path, file });
    return;
  }
  const inside = await readFolder(/** @type {FileSystemDirectoryEntry} */ (entry));
  if (!inside.length) empty.push(path);
  for (const one of inside) {
    // eslint-disable-next-line no-restricted-syntax -- not a request, and the upload then fails
    await readEntry(one, files, empty, unreadable).catch(() => unreadable.push(`${path}/${one.name}`));
  }
}

/**
 * Files and folders that were dropped on the page.
 * @param {DataTransfer} dropped
 */
export async function addDropped(dropped) {
  const { prefix } = place.value;
  // The browser clears the list after the event, so copy it first.
  const entries = [...dropped.items].map((item) => item.webkitGetAsEntry());
  const folders = entries.filter((entry) => entry?.isDirectory);
  addFiles([...dropped.files].filter((_, i) => !entries[i]?.isDirectory));
  for (const folder of folders) {
    if (!folder) continue;
    /** @type {UploadFile[]} */
    const files = [];
    /** @type {string[]} */
    const empty = [];
    /** @type {string[]} */
    const unreadable = [];
    await readEntry(folder, files, empty, unreadable);
    add([newUpload(prefix, folder.name, true, files, empty, unreadable)]);
  }
}

// ---- sending ----------------------------------------------------------------

/** How the node keeps the content. @param {Upload} u */
const keepOf = (u) => (u.target ? { keep: 'cache' } : { name: baseName(u.name) });

/** @type {(u: Upload, onProgress: OnProgress) => ReturnType<typeof upload>} */
const sendFile = (u, onProgress) =>
  uploadFile(keepOf(u), u.files[0].file, onProgress);

/**
 * The order of `firn add`: a folder precedes its contents. The hash of a
 * collection depends on the order.
 * @type {(a: { path: string }, b: { path: string }) => number}
 */
function byPath(a, b) {
  const [x, y] = [a, b].map(({ path }) => path.replaceAll('/', '\0'));
  return x < y ? -1 : x > y ? 1 : 0;
}

/** As `firn add` does, an upload skips the incomplete downloads of `firn get`. @type {(name: string) => boolean} */
const isPart = (name) => /^(?=\.).+\.firn-part$/s.test(name);

/** @param {string} path */
const cannotRead = (path) => asProblem({ message: `${path} cannot be read, so the folder was not stored.`,
  hint: 'Correct its permissions, or move it out of the folder, and add the folder again.' });

// The limits of POST /blob-batch are higher, except for the size of one file.
const batchMax = { fileBytes: 256 << 10, bytes: 2 << 20, files: 200 };

/**
 * Removes the leading small files from the list, as many as fit into a batch.
 * @type {(files: UploadFile[]) => UploadFile[]}
 */
function takeBatch(files) {
  let bytes = 0;
  const end = files.findIndex(({ file }, i) => i === batchMax.files ||
    file.size > batchMax.fileBytes || (bytes += file.size) > batchMax.bytes);
  return files.splice(0, end < 0 ? files.length : end);
}

/** @type {(files: UploadFile[]) => Blob} */
const batchBody = (files) => new Blob(files.flatMap(({ file }) => {
  const head = new DataView(new ArrayBuffer(9));
  head.setUint8(0, 1);
  head.setUint32(1, file.size, true);
  return [head, file];
}));

/**
 * The files are uploaded as cached files until the collection refers to them, so a
 * cancelled upload does not occupy space permanently.
 * @type {(u: Upload, onProgress: OnProgress) => ReturnType<typeof upload>}
 */
function sendFolder(u, onProgress) {
  /** @type {{ path: string, hash?: string, kind?: string }[]} */
  const entries = [];
  const skipped = new Set();
  /** @param {string} path */
  const isStorable = (path) => !path.split('/').some(isPart) || !skipped.add(path);
  for (const path of u.emptyFolders?.filter(isStorable) ?? []) entries.push({ path, kind: 'folder' });
  /** @type {Set<() => void>} */
  const running = new Set();
  const rest = u.files.filter(({ path }) => isStorable(path))
    .sort((a, b) => b.file.size - a.file.size);
  /** The files of failed batches are sent singly, which finds the unreadable ones.
   * @type {UploadFile[]} */
  const singles = [];
  let sent = 0;
  let read = 0;
  let isAborted = false;

  const abort = () => {
    rest.length = singles.length = 0;
    isAborted = true;
    running.forEach((stop) => stop());
  };
  /** `size` is that of the content in the request. @type {(start: (count: OnProgress) =>
   *   ReturnType<typeof upload>, size: number) => ReturnType<typeof upload>['done']} */
  async function send(start, size) {
    let mine = 0;
    let mineRead = 0;
    /** @type {OnProgress} */
    const count = (bytes, pause) => {
      if (pause === 'Reading') {
        read += bytes - mineRead;
        mineRead = bytes;
      } else {
        sent += Math.min(bytes, size) - mine;
        mine = Math.min(bytes, size);
      }
      if (sent || !read) onProgress(sent, pause);
      else onProgress(read, pause ?? 'Reading');
    };
    const one = start(count);
    running.add(one.abort);
    try {
      return await one.done;
    } catch (error) {
      sent -= mine;
      throw error;
    } finally {
      running.delete(one.abort);
    }
  }
  /** @param {UploadFile} one */
  async function sendSingle({ path, file }) {
    try {
      entries.push({ path, hash: (await send((count) => uploadFile({ keep: 'cache' }, file, count), file.size)).hash });
    } catch (error) {
      throw asProblem(error).code === 'unreadable' ? cannotRead(path) : error;
    }
  }
  /** @param {UploadFile[]} files */
  async function sendBatch(files) {
    try {
      const { hashes } = await send(
        (count) => upload(routes.blobBatch({ keep: 'cache' }), batchBody(files), count),
        files.reduce((sum, { file }) => sum + file.size, 0));
      files.forEach(({ path }, i) => entries.push({ path, hash: hashes?.[i] }));
    } catch (error) {
      if (isAborted) throw error;
      singles.push(...files);
    }
  }
  async function sendSome() {
    for (;;) {
      const batch = singles.length ? [] : takeBatch(rest);
      const next = batch.length ? undefined : singles.shift() ?? rest.shift();
      if (batch.length) await sendBatch(batch);
      else if (next) await sendSingle(next);
      else return;
    }
  }
  async function sendAll() {
    if (u.unreadable.length) throw cannotRead(u.unreadable[0]);
    try {
      await Promise.all(Array.from({ length: filesAtOnce }, sendSome));
    } catch (error) {
      abort();
      throw error;
    }
    if (isAborted) throw stopped();
    changeUpload(u.id, { skipped: [...skipped] });
    if (!entries.length) throw new Error('Nothing in the folder can be stored.');
    entries.sort(byPath);
    const { hash } = await call('POST', routes.collections(keepOf(u)), { entries });
    return { hash, created: true };
  }
  return { done: sendAll(), abort };
}

function startWaiting() {
  const running = uploads.value.filter((u) => u.state === 'running').length;
  uploads.value
    .filter((u) => u.state === 'waiting')
    .slice(0, Math.max(0, atOnce - running))
    .forEach(startUpload);
}

/**
 * Writes the name. Replacing the version of another member needs the user's consent to that version, `shown`.
 * @type {(u: Upload, hash: string, shown?: Rest.FileEntry | null) => Promise<Partial<Upload>>}
 */
async function writeName({ target, isFolder }, hash, shown) {
  try {
    const written = target ? await putFile(target, { hash, kind: isFolder ? 'folder' : 'file' }, shown) : null;
    return { state: 'done', previous: written?.previous, files: [] };
  } catch (error) {
    const problem = asProblem(error);
    const previous = problem.code === 'precondition_failed' ? await findFile(target ?? '') : problem.code === 'foreign_file' && problem.file;
    if (!previous) throw error;
    return { state: 'asking', previous, problem };
  }
}

/** @type {(id: number, work: Promise<Partial<Upload>>) => Promise<void>} */
async function finish(id, work) {
  try {
    changeUpload(id, await work);
  } catch (error) {
    const problem = asProblem(error);
    const state = problem.code === 'cancelled' ? 'cancelled' : 'failed';
    changeUpload(id, { state, problem, pause: undefined });
  }
  startWaiting();
}

/** @param {Upload} u */
function startUpload(u) {
  const { id } = u;
  const { done, abort } = (u.isFolder ? sendFolder : sendFile)(u, (bytes, pause) =>
    changeUpload(id, { done: bytes, pause }));
  changeUpload(id, { state: 'running', abort });
  // No event reports a new name of a stored blob.
  finish(id, edit(done).then((result) => {
    if (!uploads.value.some((it) => it.id === id)) throw stopped();
    changeUpload(id, { done: u.size, result, pause: undefined });
    return writeName(u, result.hash);
  }));
}

/** The user agrees that the upload replaces the version that it shows. @param {Upload} u */
export function replaceShown(u) {
  changeUpload(u.id, { state: 'running', problem: null });
  finish(u.id, writeName(u, u.result?.hash ?? '', u.previous));
}

/** @param {number} id */
export function retryUpload(id) {
  changeUpload(id, { state: 'waiting', done: 0, problem: null, result: null });
  startWaiting();
}

/** @param {number} id */
export function dismissUpload(id) {
  uploads.value.find((u) => u.id === id)?.abort?.();
  uploads.value = uploads.value.filter((u) => u.id !== id);
  startWaiting();
}

/** @type {(upload: Upload) => boolean} */
export const isUploadOver = (u) => ['done', 'failed', 'cancelled'].includes(u.state);

export function dismissFinished() {
  uploads.value = uploads.value.filter((u) => !isUploadOver(u));
}

// Closing the page would stop uploads, so the browser asks first.
addEventListener('beforeunload', (event) => {
  if (uploads.value.some((u) => !isUploadOver(u))) event.preventDefault();
});
