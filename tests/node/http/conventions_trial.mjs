// One operation of openapi.yaml with its fixture: sends the valid request, or a variation of it.

import assert from 'node:assert/strict';

import { STEP_MS, until } from '../lib/wait.mjs';
import { asOwner, requests, resources } from './conventions_fixtures.mjs';

export const isForwarded = (op) =>
  ['/api/v1/nodes/{node}/{path}', '/api/v1/services/{name}/call/{path}'].includes(op.path);

/** The entry of `resources` for an operation, or undefined. */
export function resourceOf(op) {
  const path = `${op.path.replace(/^\/api\/v1/, '')}/`;
  return Object.keys(resources).filter((start) => path.startsWith(`${start}/`))
    .sort((a, b) => b.length - a.length)[0];
}

/** Parses a JSON body. Other bodies may be endless, so the result is only their beginning: the
 * first block of an event stream, or the first piece. */
async function readBody(response) {
  const type = response.headers.get('content-type') ?? '';
  if (/\bjson\b/.test(type)) return response.json();
  let text = '';
  for await (const piece of response.body ?? []) {
    text += Buffer.from(piece.subarray(0, 4096));
    if (!type.startsWith('text/event-stream') || text.includes('\n\n')) break;
  }
  return text;
}

/** { url, status, headers, body } of a request by the owner of the node. */
export async function exchange(node, url, { method, headers, body } = {}) {
  const response = await fetch(url, { method, body, headers: { ...asOwner(node), ...headers },
    redirect: 'manual', signal: AbortSignal.timeout(STEP_MS) });
  return { url, status: response.status, headers: response.headers, body: await readBody(response) };
}

const describe = ({ url, status, body }) => `${url}: ${status} ${JSON.stringify(body).slice(0, 300)}`;

export class Trial {
  #contract;
  #world;
  #fixture;
  #request;
  hasSucceeded = false;

  constructor(contract, op, world, fixture) {
    this.#fixture = requests[fixture];
    this.#contract = contract;
    this.#world = world;
    this.op = op;
  }

  /** The valid request. It stays the same until a write succeeds, so that a rejected write that has
   * had an effect also breaks the requests after it. */
  async request() {
    if (!this.#request) {
      const resource = await resources[resourceOf(this.op)]?.(this.#world);
      const own = await this.#fixture?.(this.#world, resource);
      const request = { ...resource, ...own };
      const body = request.json === undefined ? request.body : JSON.stringify(request.json);
      this.#request = { ...request, node: request.node ?? this.#world.node, body };
    }
    return this.#request;
  }

  #path(encode = encodeURIComponent) {
    return this.op.path.replace(/\{(\w+)\}/g, (_, name) => {
      const value = this.#request.params?.[name];
      assert.ok(value, `conventions_fixtures.mjs has no value for {${name}}`);
      return encode(value, name);
    });
  }

  #contentType() {
    if (this.#request.json !== undefined) return 'application/json';
    const types = Object.keys(this.op.requestBody.content);
    return types.find((type) => !/\/json$|\*/.test(type)) ?? 'application/octet-stream';
  }

  /** Sends the request with additional `query` and `headers`, another `body`, or another function to
   * `encode` the parameters of the path. The response must match the document. */
  async send({ query, headers, body, encode } = {}) {
    const request = await this.request();
    const search = String(new URLSearchParams({ ...request.query, ...query }));
    const url = request.node.url(this.#path(encode) + (search && `?${search}`));
    const options = {
      method: this.op.method.toUpperCase(),
      body: body ?? request.body,
      headers: {
        ...(this.op.requestBody && { 'content-type': this.#contentType() }),
        ...request.headers, ...headers,
      },
    };
    // A node notices the end of a bandwidth test slightly later than its client.
    const response = await until('no bandwidth test is running', async () => {
      const attempt = await exchange(request.node, url, options);
      return attempt.body.code !== 'bandwidth_test_runs' && attempt;
    });
    if (response.status < 400) {
      this.hasSucceeded = true;
      if (this.op.method !== 'get') this.#request = undefined;
    }
    // The document does not describe the responses of another node.
    return isForwarded(this.op) ? response : this.#contract.check(this.op.operationId, response);
  }

  async accepts(variation) {
    const response = await this.send(variation);
    assert.ok(response.status < 400, describe(response));
    return response;
  }

  /** The variation must fail with this status and code, and must leave the resource unchanged. */
  async rejects(status, code, variation) {
    const read = await this.reader();
    const state = async () => {
      const response = await read?.();
      return [response?.status, response?.headers.get('etag')];
    };
    const before = await state();
    const response = await this.send(variation);
    assert.deepEqual([response.status, response.body.code], [status, code], describe(response));
    assert.deepEqual(await state(), before, 'the rejected request has changed the resource');
    return response;
  }

  /** A function that reads the resource which the next write changes; undefined if it has no GET. */
  async reader() {
    const { node, observe } = await this.request();
    const hasGet = this.op.method !== 'get' && this.op.get;
    if (observe === null || (!observe && !hasGet)) return undefined;
    const url = node.url(observe ?? this.#path());
    return () => exchange(node, url);
  }
}
