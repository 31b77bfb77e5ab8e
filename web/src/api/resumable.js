// Uploads one file as a blob or an image. A large file is sent as a resumable upload (tus 1.0), which
// continues after a broken connection, and when the same file is added again after the page was closed.
import { checksumOf } from '../lib/checksum.js';
import { utf8Of } from '../lib/file_names.js';
import { asProblem, call, foreign, hint, isGatewayError, readPart, send, stopped, unconfirmed, upload } from './client.js';
import { routes } from './routes.js';
/** @import { Problem } from './client.js' */
/** @import { Query } from './routes.js' */

// Over TLS, Chromium does not read a refusal if the node closes the connection during the body. It sends the
// body again instead. A small request must therefore precede a long one: the creation of the upload, or a probe.
const resumableMin = location.protocol === 'https:' ? 1 << 20 : 32 << 20; // bytes
const probeBytes = 64 << 10;
const stallMs = 60_000; // without progress; then the connection is presumed dead
const mostStalls = 5; // consecutive attempts that reach the node, but store at most the probe
const tus = { 'Tus-Resumable': '1.0.0' };

/** A node that forwards reports a broken connection as 502, 503 or 504. @param {Problem} problem */
const isTransient = (problem) => ['unreachable', 'cancelled', 'upload_conflict'].includes(problem.code) ||
  isGatewayError(problem) || (problem.status > 501 && problem.status < 505);

/** Only the node's own refusal ends an upload, and not for a full disk, a timeout, a rate limit or an expired login.
 * @param {Problem} problem */
const isFinal = ({ isFromNode, status }) => isFromNode && status < 500 && ![401, 408, 429].includes(status);

/** A proxy does not support tus, or the node has too many unfinished uploads. @param {Problem} problem */
const needsPlainUpload = ({ code, status }) =>
  code === 'too_many_uploads' || (code === 'foreign' && [400, 403, 404, 405, 501].includes(status));

const stalled = () => asProblem({ message: 'The node responds, but each attempt to send the file fails.',
  hint: 'Check the free space on the node, and the limits of any proxy. The upload resumes when you try again.' });

/** @typedef {'Reading' | 'Reconnecting'} Pause why no bytes are being sent */
/** @typedef {(bytes: number, pause?: Pause) => void} OnProgress the bytes sent, or while 'Reading' those read */
/** @typedef {ReturnType<typeof upload>} Running */

/** The stamps of this page's running uploads. @type {Set<string>} */
const runningStamps = new Set();

/** Two running uploads of the same content would take the node's upload from each other. @param {string} wanted */
function reserveStamp(wanted) {
  const stamp = runningStamps.has(wanted) ? `${wanted} ${Math.random()}` : wanted;
  runningStamps.add(stamp);
  return stamp;
}

/** @type {(query: Query, file: File, onProgress: OnProgress) => Running} */
export const uploadFile = (query, file, onProgress) => uploadTo('POST', routes.blobs(query),
  routes.resumableUploads(), routes.resumableUploads(query), file, onProgress);

/** @type {(image: string, version: string, query: Query, file: File, onProgress: OnProgress) => Running} */
export const uploadImage = (image, version, query, file, onProgress) =>
  uploadTo('PUT', routes.image(image, version, query), routes.resumableImages(),
    routes.resumableImages({ image, version, ...query }), file, onProgress);

/**
 * `method` and `plain` form the request for a small file. A resumable upload is created at
 * `creation`, and is listed at `list`.
 * @type {(method: string, plain: string, list: ReturnType<typeof routes.resumableUploads>,
 *   creation: string, file: File, onProgress: OnProgress) => Running}
 */
function uploadTo(method, plain, list, creation, file, onProgress) {
  if (file.size < resumableMin) return upload(plain, file, onProgress, method);
  let stamp = ''; // identifies the request and the content of an unfinished upload
  let address = '';
  let sent = 0;
  let stored = -Infinity; // the offset at which the previous attempt began
  let stalls = 0;
  let isNew = false; // the node has just accepted the upload's size
  let mayBeStored = false; // the last byte may have reached the node
  let isAborted = false;
  let stop = () => {};

  async function open() {
    // A browser reveals only the name, size and time of a file, and different files can have all three in common.
    const checksum = await checksumOf(file.size, async (begin, end) => {
      const part = await readPart(file, begin, end);
      if (isAborted) throw stopped();
      onProgress(end, 'Reading');
      return part;
    });
    stamp = reserveStamp(`${creation} ${file.size} ${checksum}`);
    const metadata = `stamp ${btoa(encodeURIComponent(stamp))},filename ${btoa(utf8Of(file.name))}`;
    const { items } = await call('GET', list);
    let id = items.find((one) => one.own && one.metadata === metadata)?.id;
    isNew = !id;
    if (isNew) {
      const { status, headers } = await send('POST', creation, undefined,
        { ...tus, 'Upload-Length': `${file.size}`, 'Upload-Metadata': metadata });
      id = /[0-9a-f]{32}$/.exec(headers.get('Location') ?? '')?.[0];
      if (!id) throw foreign(status);
    }
    address = `${list}/${id}`;
  }
  /** @returns {Promise<Rest.ResumableUpload>} */
  const readUpload = () => call('GET', address);
  /** @param {number} offset @param {number} end */
  async function sendPart(offset, end) {
    if (isAborted) throw stopped();
    if (offset === end) return;
    let timer = 0;
    /** @param {number} bytes */
    const count = (bytes) => {
      clearTimeout(timer);
      timer = setTimeout(stop, stallMs);
      onProgress(sent = offset + bytes);
    };
    const part = upload(address, file.slice(offset, end), count, 'PATCH',
      { ...tus, 'Upload-Offset': `${offset}`, 'Content-Type': 'application/offset+octet-stream' });
    stop = part.abort;
    count(0);
    await part.done.finally(() => clearTimeout(timer)).catch((error) => {
      mayBeStored ||= end === file.size && error.isUnconfirmed;
      throw error;
    });
    mayBeStored = end === file.size;
  }
  async function attempt() {
    // A response to HEAD has no problem document, so GET supplies the error.
    const response = await send('HEAD', address, undefined, tus).catch(async (error) => {
      await readUpload();
      throw error;
    });
    const offset = Number(response.headers.get('Upload-Offset') ?? (await readUpload()).offset);
    const probeEnd = isNew ? offset : Math.min(offset + probeBytes, file.size);
    stalls = offset - stored <= probeBytes ? stalls + 1 : 0;
    stored = offset;
    isNew = false;
    if (stalls >= mostStalls && offset < file.size) throw stalled();
    await sendPart(offset, probeEnd);
    await sendPart(probeEnd, file.size);
    const { result } = await readUpload();
    if (!result) throw foreign(200);
    return /** @type {Awaited<Running['done']>} */ (result);
  }
  async function run() {
    await open().catch((error) => {
      if (!isAborted && !needsPlainUpload(asProblem(error))) throw error;
    });
    if (!address && !isAborted) {
      const whole = upload(plain, file, onProgress, method);
      stop = whole.abort;
      return whole.done;
    }
    for (let pauseMs = 250; ; pauseMs = Math.min(2 * pauseMs, 4000)) {
      try {
        if (isAborted) throw stopped();
        return await attempt();
      } catch (error) {
        const problem = asProblem(error);
        if (isAborted || !isTransient(problem)) {
          if (address && (isAborted || isFinal(problem))) hint(send('DELETE', address)); // it also expires
          if (isAborted) throw stopped();
          throw mayBeStored && !problem.isFromNode ? unconfirmed(problem) : problem;
        }
      }
      onProgress(sent, 'Reconnecting');
      await new Promise((resolve) => { setTimeout(resolve, pauseMs); });
    }
  }
  return {
    done: run().finally(() => runningStamps.delete(stamp)),
    abort() {
      isAborted = true;
      stop();
    },
  };
}
