// Calls of the REST interface. Every failed call throws a Problem.
import { describeProblem } from '../lib/problems.js';
/** @import { Page, Path, Query } from './routes.js' */

/** An error that the node reported, or a failure of the connection to it. */
export class Problem extends Error {
  /** @param {number} status @param {Partial<Rest.Problem>} document */
  constructor(status, document) {
    const { message, hint, details } = describeProblem(document);
    super(message || `The server responded with HTTP status ${status}.`);
    this.status = status; // 0: there was no answer
    /** @type {string} */
    this.code = document.code || '';
    this.hint = hint;
    this.details = details;
    this.keys = document.keys ?? []; // that doc_removes_keys is about
    this.waitS = 0; // too_many_failures: until the next attempt
  }
}

/**
 * What a `catch` got, as a Problem. Objects with a message and a hint will do.
 * @type {(error: unknown) => Problem}
 */
export function asProblem(error) {
  if (error instanceof Problem) return error;
  const { message, hint } = Object(error);
  return localProblem('', message ?? String(error), hint);
}

/** @param {string} code @param {string} detail @param {string} [hint] */
function localProblem(code, detail, hint = '') {
  return Object.assign(new Problem(0, { detail }), { code, hint });
}

const noAnswer = () => localProblem('unreachable', 'The node is not responding.',
  'Check that firnd is running. This page reconnects automatically.');

export const stopped = () => localProblem('cancelled', 'Stopped.');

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

/** @type {(status: number, document: Partial<Rest.Problem>) => Problem} */
function newProblem(status, document) {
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
async function problemOf(response) {
  let document = null;
  try {
    document = await response.json();
  } catch {
    // A proxy may have answered instead of the node: only the status is known.
  }
  const problem = newProblem(response.status, document ?? {});
  problem.waitS = Number(response.headers.get('Retry-After') ?? 0);
  return problem;
}

/**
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
  let response;
  try {
    response = await fetch(path, init);
  } catch {
    throw noAnswer();
  }
  if (response.ok) return response;
  const problem = await problemOf(response);
  if (method === 'GET' && await waitForLogin(problem)) return send(method, path, body, headers, options);
  throw problem;
}

/** @type {(response: Response) => Promise<any>} */
async function jsonOf(response) {
  if (response.status === 204) return null;
  try {
    return await response.json();
  } catch {
    throw new Problem(response.status, {
      detail: 'The response was incomplete or not valid JSON.',
    });
  }
}

/**
 * @template {string} Method, Read, Changed
 * @param {Method} method
 * @param {Path<Read, Changed>} path
 * @param {unknown} [body]
 * @param {Record<string, string>} [headers]
 * @param {RequestInit} [options] for fetch()
 * @returns {Promise<Method extends 'GET' ? Read : Changed>}
 */
export const call = async (method, path, body, headers, options) =>
  jsonOf(await send(method, path, body, headers, options));

/**
 * The items of all pages of a list.
 * @template Item
 * @param {(filter: Query) => Path<Page<Item>, any>} route
 */
export async function callAll(route) {
  /** @type {Item[]} */
  const all = [];
  for (let cursor = /** @type {string | null} */ (''); cursor !== null;) {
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
 * @param {Path<Read>} path
 * @param {Read} [body]
 * @param {string} [version]
 * @returns {Promise<{ json: Read, version: string }>}
 */
export async function callVersion(method, path, body, version) {
  const response = await send(method, path, body, version ? { 'If-Match': version } : {});
  return {
    json: await jsonOf(response), version: versionOf(response),
  };
}

/**
 * A text, also the one of a failed health check (503).
 * @param {string} path
 * @returns {Promise<string>}
 */
export async function callText(path) {
  let response;
  try {
    response = await fetch(path, { headers: ownPage });
  } catch {
    throw noAnswer();
  }
  const type = response.headers.get('Content-Type') ?? '';
  if (type.startsWith('text/plain')) return response.text();
  const problem = await problemOf(response);
  if (await waitForLogin(problem)) return callText(path);
  throw problem;
}

/**
 * Does the node answer within `ms`? A proxy may answer in its place (502).
 * @type {(path: string, ms: number) => Promise<boolean>}
 */
export const answers = (path, ms) =>
  fetch(path, { headers: ownPage, signal: AbortSignal.timeout(ms) })
    .then((response) => response.status < 500, () => false);

/**
 * A browser reports a file that it cannot read only as a failed request.
 * @type {(file: Blob) => Promise<boolean>}
 */
const isReadable = (file) =>
  file.slice(0, 1).arrayBuffer().then(() => true, () => false);

const unreadable = () => localProblem('unreadable', 'The browser cannot read the file.',
  'It may be a folder, or it may have changed since you selected it.');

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
    const parsed = () => {
      try {
        return JSON.parse(request.responseText) ?? {};
      } catch {
        return {};
      }
    };
    request.upload.onprogress = (event) => onProgress(event.loaded);
    request.onload = () => {
      if (request.status >= 200 && request.status < 300) resolve(parsed());
      else reject(newProblem(request.status, parsed()));
    };
    request.onerror = async () =>
      reject((await isReadable(file)) ? noAnswer() : unreadable());
    request.onabort = () => reject(stopped());
  });
  request.open(method, path);
  const allHeaders = { 'Content-Type': 'application/octet-stream', ...ownPage, ...headers };
  for (const [name, value] of Object.entries(allHeaders)) request.setRequestHeader(name, value);
  request.send(file);
  return { done, abort: () => request.abort() };
}
