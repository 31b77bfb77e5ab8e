// Sends any request for the API explorer, and reports its response while it arrives. Unlike the
// calls of client.js, an exchange treats an HTTP error as a response like any other.
import { isStreamType, streamReader } from '../lib/stream_reader.js';
import { ownPage } from './client.js';
/** @import { ApiRequest } from '../lib/openapi.js' */
/** @import { Message } from '../lib/stream_reader.js' */

/**
 * @typedef {object} Exchange
 * @property {ApiRequest} request
 * @property {'running' | 'complete' | 'truncated' | 'stopped' | 'failed'} state
 * @property {number} ms from the start to the latest change
 * @property {number} [sent] bytes of a file
 * @property {Response} [response] only for its status, headers and URL
 * @property {string} [type] the media type of the response
 * @property {number} [received] bytes
 * @property {Uint8Array<ArrayBuffer>} [bytes] the body, at the end of a response that is not a stream
 * @property {(Message & { number: number, time: number })[]} [messages] the latest of a stream, newest first
 */

/** A blob can be larger than the browser's memory, so the exchange ends after this many bytes. */
const mostBytes = 4 << 20;
const mostMessages = 200;

/**
 * fetch() for a file, which reports the progress.
 * @type {(request: ApiRequest, signal: AbortSignal, onProgress: (sent: number) => void) => Promise<Response>}
 */
const sendFile = ({ method, path, headers, body }, signal, onProgress) => new Promise((resolve, reject) => {
  const xhr = new XMLHttpRequest();
  xhr.open(method, path);
  xhr.responseType = 'blob';
  for (const [name, value] of Object.entries(headers)) xhr.setRequestHeader(name, value);
  xhr.upload.onprogress = ({ loaded }) => onProgress(loaded);
  xhr.onload = () => resolve(new Response(xhr.response?.size ? xhr.response : null, {
    status: xhr.status, statusText: xhr.statusText,
    headers: [...xhr.getAllResponseHeaders().matchAll(/^([^:\s]+): (.*)$/gm)].map(([, name, value]) => [name, value]),
  }));
  xhr.onerror = reject;
  xhr.onabort = reject;
  signal.addEventListener('abort', () => xhr.abort());
  xhr.send(body);
});

/**
 * Calls `onChange` at once, and after each change. It never rejects. The path is relative to the page.
 * @type {(request: ApiRequest, signal: AbortSignal, onChange: (exchange: Exchange) => void) => Promise<void>}
 */
export async function runExchange(request, signal, onChange) {
  const start = performance.now();
  /** @type {Exchange} */
  let exchange = { request, state: 'running', ms: 0 };
  /** @param {Partial<Exchange>} change */
  const update = (change) => {
    exchange = { ...exchange, ...change, ms: performance.now() - start };
    onChange(exchange);
  };
  /** @type {Uint8Array<ArrayBuffer>[]} */
  const chunks = [];
  /** @type {Exchange['state']} */
  let state = 'complete';
  update({});
  try {
    const { method, path, body } = request;
    const headers = { ...request.headers, ...ownPage };
    const response = await (body instanceof File ? sendFile({ ...request, headers }, signal, (sent) => update({ sent }))
      : fetch(path, { method, headers, body, signal, cache: 'no-store' }));
    const [type] = (response.headers.get('Content-Type') ?? '').split(';');
    let [received, number] = [0, 0];
    update({ response, type, received, messages: isStreamType(type) ? [] : undefined });

    const [reader, decoder, readMessages] = [response.body?.getReader(), new TextDecoder(), streamReader(type)];
    for (let chunk; (chunk = (await reader?.read())?.value);) {
      received += chunk.length;
      if (exchange.messages) {
        const added = readMessages(decoder.decode(chunk, { stream: true })).map((it) => ({ ...it, number: ++number, time: Date.now() }));
        update({ received, messages: [...added.reverse(), ...exchange.messages].slice(0, mostMessages) });
        continue;
      }
      chunks.push(chunk);
      update({ received });
      if (received > mostBytes) {
        state = 'truncated';
        await reader?.cancel();
      }
    }
  } catch {
    state = signal.aborted ? 'stopped' : 'failed';
  }
  update({ state, bytes: new Uint8Array(await new Blob(chunks).arrayBuffer()) });
}
