// Uploads one file as a blob or an image. A large file is sent as a resumable upload (tus 1.0), which
// continues after a broken connection, and when the same file is added again after the page was closed.
import { asProblem, call, send, stopped, upload } from './client.js';
import { routes } from './routes.js';
/** @import { Query } from './routes.js' */

const resumableMin = 32 << 20; // bytes
const stallMs = 60_000; // without progress; then the connection is presumed dead
const tus = { 'Tus-Resumable': '1.0.0' };

/** A proxy, or a node that forwards, reports a broken connection as 502, 503 or 504.
 * @type {(problem: { code: string, status: number }) => boolean} */
const isTransient = ({ code, status }) =>
  ['unreachable', 'cancelled', 'upload_conflict'].includes(code) || (status > 501 && status < 505);

/** The upload is kept after a full disk, a timeout, a rate limit or an expired login.
 * @type {(problem: { status: number }) => boolean} */
const isFinal = ({ status }) => status < 500 && ![401, 408, 429].includes(status);

/** @typedef {(bytes: number, isInterrupted?: boolean) => void} OnProgress */
/** @typedef {ReturnType<typeof upload>} Running */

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
  const metadata = `stamp ${btoa(encodeURIComponent(`${creation} ${file.size} ${file.lastModified}`))}`;
  let address = '';
  let sent = 0;
  let isAborted = false;
  let stop = () => {};

  async function open() {
    const { items } = await call('GET', list);
    const id = items.find((one) => one.own && one.metadata === metadata)?.id ??
      (await send('POST', creation, undefined,
        { ...tus, 'Upload-Length': `${file.size}`, 'Upload-Metadata': metadata }))
        .headers.get('Location')?.split('/').pop();
    address = `${list}/${id}`;
  }
  /** @param {number} offset */
  async function sendRest(offset) {
    let timer = 0;
    /** @param {number} bytes */
    const count = (bytes) => {
      clearTimeout(timer);
      timer = setTimeout(stop, stallMs);
      onProgress(sent = offset + bytes);
    };
    const part = upload(address, file.slice(offset), count, 'PATCH',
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
    if (isAborted) throw stopped();
    if (offset < file.size) await sendRest(offset);
    return (await (await send('GET', address)).json()).result;
  }
  async function run() {
    // A plain upload reports the same error, or works with a released node.
    await open().catch(() => {});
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
          if (address && (isAborted || isFinal(problem))) send('DELETE', address).catch(() => {});
          throw isAborted ? stopped() : problem;
        }
      }
      onProgress(sent, true);
      await new Promise((resolve) => { setTimeout(resolve, pauseMs); });
    }
  }
  return {
    done: run(),
    abort() {
      isAborted = true;
      stop();
    },
  };
}
