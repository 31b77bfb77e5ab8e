// A client on a machine without a node: firn, curl and plain requests, with a token.

import { execFile } from 'node:child_process';
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';
import { promisify } from 'node:util';

import { Client } from './cli.mjs';
import { decoded, HttpError } from './firnd.mjs';
import { STEP_MS } from './wait.mjs';

/** @typedef {{json?: unknown, body?: string | Buffer, headers?: Record<string, string>, signal?: AbortSignal}} RequestOptions */

export class Remote extends Client {
  /**
   * @param {string[]} urls firn gets all of them; curl and requests use the first
   * @param {string} token
   * @param {object} cliOptions as for Client
   */
  constructor(urls, token, cliOptions = {}) {
    super(urls.join(), { ...cliOptions, hostEnv: { ...cliOptions.hostEnv, FIRN_TOKEN: token } });
    this.urls = urls;
    this.token = token;
  }

  /** The variables with which a script acts as this client. */
  get env() {
    return { ...this.cliOptions.hostEnv, FIRN_URL: this.cliUrl };
  }

  /** @param {string} path */
  url(path) {
    return this.urls[0] + path;
  }

  /**
   * Send a request, and follow its redirects.
   * @param {string} method @param {string} path @param {RequestOptions} options
   * @returns {Promise<http.IncomingMessage>} the response, whose body is still unread
   */
  async open(method, path, options = {}) {
    const { json, body = JSON.stringify(json), headers, signal = AbortSignal.timeout(STEP_MS) } = options;
    const url = new URL(this.url(path));
    const request = (url.protocol === 'https:' ? https : http).request(url, {
      method, signal, rejectUnauthorized: false,
      headers: { authorization: `Bearer ${this.token}`, ...json !== undefined && { 'content-type': 'application/json' }, ...headers },
    });
    // After the response has begun, its stream reports the errors.
    const [response] = await once(request.on('error', () => {}).end(body), 'response');
    if (![302, 307, 308].includes(response.statusCode)) return response;
    const { pathname, search } = new URL(response.resume().headers.location, url);
    return this.open(method, pathname + search, options);
  }

  /** Like the global fetch(), for a URL of this client. @param {string | Request} input @param {RequestInit} [init] */
  fetchUrl = async (input, init) => {
    const request = new Request(input, init);
    const response = await this.open(request.method, request.url.slice(this.urls[0].length),
      { body: Buffer.from(await request.arrayBuffer()), headers: Object.fromEntries(request.headers), signal: init?.signal });
    const body = Buffer.concat(await response.toArray());
    return new Response(body.length > 0 ? body : null, { status: response.statusCode, headers: response.headers });
  };

  /** As Firnd.call(). @param {string} method @param {string} path @param {RequestOptions} [options] */
  async call(method, path, options) {
    const response = await this.open(method, path, options);
    return decoded(response.statusCode, new Headers(response.headers), Buffer.concat(await response.toArray()));
  }

  /** As Firnd.api(). @param {string} method @param {string} path @param {RequestOptions} [options] */
  async api(method, path, options) {
    const response = await this.call(method, `/api/v1${path}`, options);
    if (response.status >= 300) throw new HttpError(`${method} ${path}`, response);
    return response.body;
  }

  /**
   * Run curl with the options of the manual. An HTTP error throws an error that has `code` and `stdout`.
   * @param {string} path @param {...string} args
   * @returns {Promise<string>} the output
   */
  async curl(path, ...args) {
    const { stdout } = await promisify(execFile)('curl',
      ['-q', '-sSk', '--noproxy', '*', '--fail-with-body', '--oauth2-bearer', this.token, ...args, this.url(path)],
      { timeout: 2 * STEP_MS }).catch((error) => {
      throw Object.assign(error, { message: error.message + error.stdout });
    });
    return stdout;
  }
}
