// Calls of the REST interface. Every failed call throws a Problem, and so does a response that a proxy
// gave in place of the node. Only find() and hint() turn a Problem into a value.
import { describeProblem } from '../lib/problems.js';
/** @import { Page, Path, Query } from './routes.js' */

/** An error that the node reported, or a failure of the connection to it. */
export class Problem extends Error {
  /** @param {number} status @param {Partial<Rest.Problem>} document */
  constructor(status, document) {
    const { message, hint: advice, details } = describeProblem(document);
    super(message);
    this.status = status; // 0: there was no answer
    /** @type {string} */
    this.code = document.code || '';
    this.isFromNode = Boolean(document.type);
    this.isUnconfirmed = false; // the request was a change, which may have been applied
    this.hint = advice;
    this.details = details;
    this.loss = document.loss; // cluster_not_drained: the loss report
    this.pointer = document.pointer; // invalid_request: the field
    this.file = document.file; // foreign_file: the current version
    /** @type {import('../state/conflicts.js').Conflict | undefined} */
    this.conflict = undefined;
    this.waitS = 0; // too_many_failures: until the next attempt
  }
}

/**
 * What a `catch` got, as a Problem. Objects with a message and a hint will do.
 * @type {(error: unknown) => Problem}
 */
export function asProblem(error) {
  if (error instanceof Problem) return error;
  const { message, hint: advice } = Object(error);
  return localProblem('', message ?? String(error), advice);
}

/** @param {string} code @param {string} detail @param {string} [advice] */
function localProblem(code, detail, advice = '') {
  return Object.assign(new Problem(0, { detail }), { code, hint: advice });
}

const noAnswer = () => localProblem('unreachable', 'The node is not responding.',
  'Check that firnd is running. This page reconnects automatically.');

export const stopped = () => localProblem('cancelled', 'Stopped.');

/** A response that is not the node's, or is incomplete. @param {number} status */
export const foreign = (status) => Object.assign(status < 300
  ? localProblem('foreign', 'The response is incomplete, or did not come from the node.',
    'If a proxy requires a login, reload the page.')
  : localProblem('foreign', `A proxy responded with HTTP status ${status} in place of the node.`,
    status === 413 ? 'Raise the proxy’s limit on the size of requests.' : 'Check the proxy, and that firnd is running.'), { status });

/**
 * For a request that informs a decision. Resolves with null only if the node reports one of the `absent` codes.
 * @type {<Value>(request: Promise<Value>, ...absent: Rest.ProblemCode[]) => Promise<Value | null>}
 */
export const find = (request, ...absent) => request.catch((error) => {
  if (!absent.some((code) => code === asProblem(error).code)) throw error;
  return null;
});

/**
 * For a request that only decorates the page. Resolves with undefined after any failure. The caller
 * must then claim nothing: neither "none", nor zero, nor an empty list.
 * @type {<Value>(request: Promise<Value>) => Promise<Value | undefined>}
 */
// eslint-disable-next-line no-restricted-syntax
export const hint = (request) => request.catch(() => undefined);

/** A proxy has lost its connection to the node, or has stopped waiting. Traefik reports that as 499. @param {Problem} problem */
export const isGatewayError = ({ code, status }) =>
  code === 'foreign' && ([408, 499].includes(status) || (status >= 500 && ![501, 507].includes(status)));

/** With these codes, the node may have acted. */
const undecided = ['unreachable', 'timeout', 'kv_unknown', 'node_unreachable'];

let whenUnconfirmed = () => {};

/** `run` is called when the outcome of a change is unknown. @param {() => void} run */
export function onUnconfirmed(run) {
  whenUnconfirmed = run;
}

/** Marks the failure of a change that may have been applied. @param {Problem} problem */
export function unconfirmed(problem) {
  if (!problem.isUnconfirmed) problem.hint = `The change may have been applied, so check before you repeat it. ${problem.hint}`.trim();
  problem.isUnconfirmed = true;
  whenUnconfirmed();
  return problem;
}

/** @param {Problem} problem */
const failedChange = (problem) => (undecided.includes(problem.code) || isGatewayError(problem) ||
  (problem.code === 'foreign' && problem.status < 400) ? unconfirmed(problem) : problem);

/** Chromium repeats a request whose connection has closed. With this header, the node applies it only once. */
export const once = () => ({ 'Idempotency-Key': crypto.getRandomValues(new Uint32Array(4)).join('-').padEnd(16, '-') });

// Pages of other sites cannot send it: with the cookie alone a node changes nothing.
export const ownPage = { 'X-Firn-Page': '1' };

let whenLoggedOut = () => Promise.resolve(false);

/**
 * `run` is called when the node wants a login. It resolves with true once the user has logged in again.
 * @param {() => Promise<boolean>} run
 */
export function onLoggedOut(run) {
  whenLoggedOut = run;
}

/** Null unless the text is a JSON object with members, as every JSON response of the node is. @param {string} text */
function objectOf(text) {
  try {
    const value = JSON.parse(text);
    return value.constructor === Object && Object.keys(value).length ? value : null;
  } catch {
    return null;
  }
}

/** @type {(status: number, body: string) => Problem} */
function newProblem(status, body) {
  const document = objectOf(body);
  if (!`${document?.type}`.startsWith('urn:firn:problem:')) return foreign(status);
  const problem = new Problem(status, document);
  if (problem.code === 'token_required') whenLoggedOut();
  return problem;
}

/**
 * A read waits for the next login instead of failing, which also suspends its poll.
 * @param {Problem} problem
 */
const waitForLogin = (problem) => problem.code === 'token_required' && whenLoggedOut();

/** @type {(response: Response) => Promise<Problem>} */
const problemOf = async (response) => Object.assign(newProblem(response.status, await hint(response.text()) ?? ''),
  { waitS: Number(response.headers.get('Retry-After') ?? 0) });

/**
 * The caller must check that a successful response is the node's.
 * @param {string} method
 * @param {string} path
 * @param {unknown} [body] bytes and files are sent as they are, all else as JSON
 * @param {Record<string, string>} [headers]
 * @param {RequestInit} [options] for fetch()
 * @returns {Promise<Response>}
 */
export async function send(method, path, body, headers, options) {
  /** @type {Record<string, string>} */
  const allHeaders = { Accept: 'application/json', ...ownPage, ...headers };
  /** @type {RequestInit} */
  const init = { method, ...options, headers: allHeaders };
  if (body instanceof Blob || body instanceof Uint8Array) {
    allHeaders['Content-Type'] = 'application/octet-stream';
    init.body = /** @type {BodyInit} */ (body);
  } else if (body !== undefined) {
    allHeaders['Content-Type'] = 'application/json';
    init.body = JSON.stringify(body);
  }
  const response = await fetch(path, init).catch(() => { throw noAnswer(); });
  if (response.ok) return response;
  const problem = await problemOf(response);
  if (method === 'GET' && await waitForLogin(problem)) return send(method, path, body, headers, options);
  throw problem;
}

/**
 * `isChange` is needed where the method misleads, as for a dry run. The rest is for fetch().
 * @typedef {RequestInit & { isChange?: boolean }} Options
 */

/** @type {(method: string, path: string, body?: unknown, headers?: Record<string, string>, options?: Options) =>
 *   Promise<{ json: any, version: string }>} */
async function callJson(method, path, body, headers, { isChange = method !== 'GET', ...options } = {}) {
  try {
    const response = await send(method, path, body, headers, options);
    const { status } = response;
    const json = objectOf(await hint(response.text()) ?? '');
    if (!json && (status !== 204 || method === 'GET')) throw foreign(status);
    return { json, version: versionOf(response) };
  } catch (error) {
    throw isChange ? failedChange(asProblem(error)) : error;
  }
}

/**
 * @template {string} Method, Read, Changed
 * @param {Method} method
 * @param {Path<Read, Changed>} path
 * @param {unknown} [body]
 * @param {Record<string, string>} [headers]
 * @param {Options} [options]
 * @returns {Promise<Method extends 'GET' ? Read : Changed>}
 */
export const call = async (method, path, body, headers, options) =>
  (await callJson(method, path, body, headers, options)).json;

/**
 * The items of all pages of a list.
 * @template Item
 * @param {(filter: Query) => Path<Page<Item>, any>} route
 * @param {string | null} [from] the `next` of a page that the caller has read
 */
export async function callAll(route, from = '') {
  /** @type {Item[]} */
  const all = [];
  for (let cursor = from; cursor !== null;) {
    const page = await call('GET', route({ limit: 1000, cursor }));
    all.push(...page.items);
    cursor = page.next;
  }
  return all;
}

/**
 * The node's ETags are strong, but a proxy that compresses a response may mark them as weak.
 * @type {(response: Response) => string}
 */
const versionOf = (response) => response.headers.get('ETag')?.replace(/^W\//, '') ?? '';

/**
 * The first `most` bytes of a resource, its size and its version. The browser's
 * cache is not used: it joins parts of an old value with parts of a new one.
 * @param {string} path
 * @param {number} most
 */
export async function callBytes(path, most) {
  const headers = { Accept: '*/*', Range: `bytes=0-${most - 1}` };
  const response = await send('GET', path, undefined, headers, { cache: 'no-store' });
  if (response.headers.get('Content-Type') !== 'application/octet-stream') throw foreign(response.status);
  const bytes = new Uint8Array(await response.arrayBuffer());
  const range = /\/(\d+)$/.exec(response.headers.get('Content-Range') ?? '');
  return {
    bytes, total: range ? Number(range[1]) : bytes.length,
    version: versionOf(response),
  };
}

/**
 * call() that also gives the version of the answer. With the version that was read,
 * the node refuses a change (412) when there was another one in between.
 * @template Read
 * @param {string} method
 * @param {Path<Read, unknown>} path
 * @param {Read} [body]
 * @param {string} [version]
 * @param {Options} [options]
 * @returns {Promise<{ json: Read, version: string }>}
 */
export const callVersion = (method, path, body, version, options) =>
  callJson(method, path, body, version ? { 'If-Match': version } : {}, options);

/**
 * The lines of a verbose health check, also of a failed one (503).
 * @param {string} path
 * @returns {Promise<string>}
 */
export async function callHealth(path) {
  const response = await fetch(path, { headers: ownPage }).catch(() => { throw noAnswer(); });
  const text = await response.text();
  if (/^\[[+!-]\]/m.test(text)) return text;
  const problem = newProblem(response.status, text);
  if (await waitForLogin(problem)) return callHealth(path);
  throw problem;
}

/**
 * Does the node answer within `ms`? A proxy may answer in its place (502).
 * @type {(path: string, ms: number) => Promise<boolean>}
 */
export const answers = async (path, ms) =>
  ((await hint(fetch(path, { headers: ownPage, signal: AbortSignal.timeout(ms) })))?.status ?? 500) < 500;

const unreadable = () => localProblem('unreadable', 'The browser cannot read the file.',
  'It may be a folder, or it may have changed since you selected it.');

/** @type {(file: Blob, begin: number, end: number) => Promise<ArrayBuffer>} */
export const readPart = (file, begin, end) => file.slice(begin, end).arrayBuffer().catch(() => { throw unreadable(); });

/**
 * Sends a file by XMLHttpRequest, since fetch() does not report progress.
 * @param {string} path
 * @param {Blob} file
 * @param {(bytes: number) => void} onProgress
 * @param {string} [method]
 * @param {Record<string, string>} [headers]
 * @returns {{ done: Promise<{ hash: string, created: boolean, hashes?: string[] }>,
 *   abort: () => void }}
 */
export function upload(path, file, onProgress, method = 'POST', headers = {}) {
  const request = new XMLHttpRequest();
  const done = new Promise((resolve, reject) => {
    request.upload.onprogress = (event) => onProgress(event.loaded);
    request.onload = () => {
      const { status, responseText: text } = request;
      const result = status < 300 && objectOf(text);
      if (result || (status === 204 && method === 'PATCH')) resolve(result);
      else reject(failedChange(newProblem(status, text)));
    };
    // A browser reports a file that it cannot read only as a failed request.
    request.onerror = () => readPart(file, 0, 1).then(() => reject(failedChange(noAnswer())), (error) => reject(asProblem(error)));
    request.onabort = () => reject(stopped());
  });
  request.open(method, path);
  const allHeaders = { 'Content-Type': 'application/octet-stream', ...ownPage, ...headers };
  for (const [name, value] of Object.entries(allHeaders)) request.setRequestHeader(name, value);
  request.send(file);
  return { done, abort: () => request.abort() };
}
