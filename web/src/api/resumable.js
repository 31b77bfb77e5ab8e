// Uploads one file as a blob or an image. A large file is sent as a resumable upload (tus 1.0), which
// continues after a broken connection, and when the same file is added again after the page was closed.
import { asProblem, call, send, stopped, upload } from './client.js';
import { routes } from './routes.js';
/** @import { Query } from './routes.js' */

// Over TLS, Chromium does not read a refusal if the node closes the connection during the body. It sends the
// body again instead. A small request must therefore precede a long one: the creation of the upload, or a probe.
const resumableMin = location.protocol === 'https:' ? 1 << 20 : 32 << 20; // bytes
const probeBytes = 64 << 10;
const stallMs = 60_000; // without progress; then the connection is presumed dead
const mostStalls = 5; // consecutive attempts that reach the node, but store at most the probe
const tus = { 'Tus-Resumable': '1.0.0' };

/** A proxy, or a node that forwards, reports a broken connection as 502, 503 or 504.
 * @type {(problem: { code: string, status: number }) => boolean} */
const isTransient = ({ code, status }) =>
  ['unreachable', 'cancelled', 'upload_conflict'].includes(code) || (status > 501 && status < 505);

/** The upload is kept after a full disk, a timeout, a rate limit or an expired login.
 * @type {(problem: { status: number }) => boolean} */
const isFinal = ({ status }) => status < 500 && ![401, 408, 429].includes(status);

/** An older node or a proxy does not support tus, or the node has too many unfinished uploads.
 * @type {(problem: { code: string, status: number }) => boolean} */
const needsPlainUpload = ({ code, status }) => ['', 'too_many_uploads'].includes(code) || [400, 404, 405].includes(status);

const stalled = () => asProblem({ message: 'The node responds, but each attempt to send the file fails.',
  hint: 'Check the free space on the node, and the limits of any proxy. The upload resumes when you try again.' });

/** @typedef {(bytes: number, isInterrupted?: boolean) => void} OnProgress */
/** @typedef {ReturnType<typeof upload>} Running */

/** The stamps of this page's running uploads. @type {Set<string>} */
const runningStamps = new Set();

/**
 * A stamp identifies the file of an unfinished upload. Different files can have the same name, size and time,
 * so the stamp includes the path within a folder, and no two running uploads share a stamp.
 * @type {(creation: string, file: File, path: string) => string}
 */
function reserveStamp(creation, file, path) {
  let stamp = `${creation} ${file.size} ${file.lastModified}${path && ` ${path}`}`;
  if (runningStamps.has(stamp)) stamp += ` ${Math.random()}`;
  runningStamps.add(stamp);
  return stamp;
}

/** `path` is that of a file within a folder. @type {(query: Query, file: File, onProgress: OnProgress, path?: string) => Running} */
export const uploadFile = (query, file, onProgress, path) => uploadTo('POST', routes.blobs(query),
  routes.resumableUploads(), routes.resumableUploads(query), file, onProgress, path);

/** @type {(image: string, version: string, query: Query, file: File, onProgress: OnProgress) => Running} */
export const uploadImage = (image, version, query, file, onProgress) =>
  uploadTo('PUT', routes.image(image, version, query), routes.resumableImages(),
    routes.resumableImages({ image, version, ...query }), file, onProgress);

/**
 * `method` and `plain` form the request for a small file. A resumable upload is created at
 * `creation`, and is listed at `list`.
 * @type {(method: string, plain: string, list: ReturnType<typeof routes.resumableUploads>,
 *   creation: string, file: File, onProgress: OnProgress, path?: string) => Running}
 */
function uploadTo(method, plain, list, creation, file, onProgress, path = '') {
  if (file.size < resumableMin) return upload(plain, file, onProgress, method);
  const stamp = reserveStamp(creation, file, path);
  const metadata = `stamp ${btoa(encodeURIComponent(stamp))}`;
  let address = '';
  let sent = 0;
  let stored = -Infinity; // the offset at which the previous attempt began
  let stalls = 0;
  let isNew = false; // the node has just accepted the upload's size
  let isAborted = false;
  let stop = () => {};

  async function open() {
    const { items } = await call('GET', list);
    const earlier = items.find((one) => one.own && one.metadata === metadata);
    isNew = !earlier;
    const id = earlier?.id ??
      (await send('POST', creation, undefined,
        { ...tus, 'Upload-Length': `${file.size}`, 'Upload-Metadata': metadata }))
        .headers.get('Location')?.split('/').pop();
    address = `${list}/${id}`;
  }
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
    await part.done.finally(() => clearTimeout(timer));
  }
  async function attempt() {
    // A response to HEAD has no problem document, so GET supplies the error.
    const response = await send('HEAD', address, undefined, tus).catch(async (error) => {
      await send('GET', address);
      throw error;
    });
    const offset = Number(response.headers.get('Upload-Offset'));
    const probeEnd = isNew ? offset : Math.min(offset + probeBytes, file.size);
    stalls = offset - stored <= probeBytes ? stalls + 1 : 0;
    stored = offset;
    isNew = false;
    if (stalls >= mostStalls && offset < file.size) throw stalled();
    await sendPart(offset, probeEnd);
    await sendPart(probeEnd, file.size);
    return (await (await send('GET', address)).json()).result;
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
          if (address && (isAborted || (isFinal(problem) && stalls < mostStalls))) send('DELETE', address).catch(() => {});
          throw isAborted ? stopped() : problem;
        }
      }
      onProgress(sent, true);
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
