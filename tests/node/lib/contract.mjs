// Finds the operation of a request in openapi.yaml, and checks the answer against its
// description.

import assert from 'node:assert/strict';

import Ajv2020 from 'ajv/dist/2020.js';

import { openapi } from './operations.mjs';

const RFC3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z$/;
const METHODS = ['get', 'put', 'post', 'delete', 'patch'];

/** Schemas are closed here, since a field without a description is our fault. For
 * clients they are open. */
function close(schema) {
  if (Array.isArray(schema)) return schema.forEach(close);
  if (schema === null || typeof schema !== 'object') return undefined;
  if (schema.properties && schema.additionalProperties === undefined) {
    schema.additionalProperties = false;
  }
  return Object.values(schema).forEach(close);
}

export class Contract {
  #doc = openapi();
  #ajv = new Ajv2020({ strict: false, allErrors: true });
  #operations;
  #seen = new Map(); // operationId -> statuses answered
  #compiled = new Map(); // a schema as JSON -> its validator

  constructor() {
    this.#ajv.addFormat('date-time', RFC3339);
    this.#ajv.addFormat('uri', /^[a-z]+:\S+$/);
    this.#ajv.addFormat('binary', true);
    this.#ajv.addFormat('int64', true);
    close(this.#doc.components.schemas);
    this.#ajv.addSchema({ $id: 'doc:', components: this.#doc.components });
  }

  operations() {
    this.#operations ??= Object.entries(this.#doc.paths).flatMap(([path, item]) =>
      METHODS.filter((m) => item[m]).map((method) => ({
        path, method, ...item[method],
        parameters: [...(item.parameters ?? []),
          ...(item[method].parameters ?? [])].map((p) => this.#deref(p)),
      })));
    return this.#operations;
  }

  operation(id) {
    const found = this.operations().find((o) => o.operationId === id);
    assert.ok(found, `no operation ${id}`);
    return found;
  }

  #deref(thing) {
    if (!thing?.$ref) return thing;
    return thing.$ref.slice(2).split('/').reduce((o, k) => o[k], this.#doc);
  }

  /** A copy of a part of the document, with each reference replaced by its target. */
  inline(thing) {
    if (Array.isArray(thing)) return thing.map((item) => this.inline(item));
    if (thing === null || typeof thing !== 'object') return thing;
    const { $ref, ...own } = thing;
    return {
      ...($ref && this.inline(this.#deref(thing))),
      ...Object.fromEntries(Object.entries(own).map(([name, value]) => [name, this.inline(value)])),
    };
  }

  #validate(schema, value, what) {
    const text = JSON.stringify(schema).replaceAll('"$ref":"#/', '"$ref":"doc:#/');
    if (!this.#compiled.has(text)) {
      const absolute = JSON.parse(text);
      close(absolute);
      this.#compiled.set(text, this.#ajv.compile(absolute));
    }
    const check = this.#compiled.get(text);
    assert.ok(check(value),
      `${what}: ${this.#ajv.errorsText(check.errors)}\n` +
      JSON.stringify(value).slice(0, 2000));
  }

  /** Check one answer: { status, headers, body } as Firnd.call gives it. */
  check(id, answer) {
    const op = this.operation(id);
    const what = `${id} ${answer.status}`;
    const response = this.#deref(
      op.responses[answer.status] ??
      (answer.status >= 400 ? op.responses.default : undefined));

    assert.ok(response, `${what}: this status is not described`);
    this.#checkHeaders(response, answer, what);
    this.#checkBody(response, answer, what);
    if (!this.#seen.has(id)) this.#seen.set(id, new Set());
    this.#seen.get(id).add(answer.status);
    return answer;
  }

  #checkHeaders(response, answer, what) {
    for (const [name, header] of Object.entries(response.headers ?? {})) {
      if (!this.#deref(header).required) continue;
      assert.ok(answer.headers.get(name), `${what}: no ${name}`);
    }
    assert.equal(answer.headers.get('x-content-type-options'), 'nosniff', what);
  }

  #checkBody(response, answer, what) {
    const type = (answer.headers.get('content-type') ?? '').split(';')[0];
    if (!response.content) {
      assert.equal(answer.body.length, 0, `${what}: a body`);
      return;
    }
    const content = response.content[type] ?? response.content['*/*'];
    assert.ok(content, `${what}: type ${type} is not described`);
    if (type.endsWith('json')) {
      this.#validate(content.schema, answer.body, what);
    }
    if (type === 'application/problem+json') {
      assert.equal(answer.body.status, answer.status, what);
      assert.equal(answer.headers.get('x-request-id'), answer.body.request_id);
    }
  }

  /** Check data against a named schema. */
  checkData(name, value) {
    this.#validate({ $ref: `#/components/schemas/${name}` }, value, name);
  }

  /** Every example in the document fits its own schema. */
  checkExamples() {
    for (const op of this.operations()) {
      for (const r of Object.values(op.responses)) {
        for (const c of Object.values(this.#deref(r).content ?? {})) {
          if (c.example !== undefined && c.schema) {
            this.#validate(c.schema, c.example, `example of ${op.operationId}`);
          }
        }
      }
      for (const p of op.parameters) {
        if (p.example !== undefined) {
          this.#validate(p.schema, p.example, `example of ${p.name}`);
        }
      }
    }
  }

  /** The same against a running node: call() checks the answer, expect() its
   * status too, refused() gives the problem. `node` gives the node. */
  calls(node) {
    const call = async (id, path, options = {}) => {
      const method = options.method ?? this.operation(id).method.toUpperCase();
      return this.check(id, await node().call(method, path, options));
    };
    const expect = async (status, id, path, options) => {
      const answer = await call(id, path, options);
      assert.equal(answer.status, status,
        `${id} ${path}: ${JSON.stringify(answer.body).slice(0, 300)}`);
      return answer;
    };
    const refused = async (status, code, id, path, options) => {
      const { body } = await expect(status, id, path, options);
      assert.equal(body.code, code);
      assert.equal(body.type, `urn:firn:problem:${code}`);
      return body;
    };
    return { call, expect, refused };
  }

  /** Operations without a good answer so far, and without a bad one; of those
   * that `wanted` says yes to by their tags. */
  missing(wanted = () => true) {
    const lacks = (test) => this.operations()
      .filter((o) => wanted(o.tags)).map((o) => o.operationId)
      .filter((id) => ![...(this.#seen.get(id) ?? [])].some(test));
    return {
      good: lacks((s) => s < 400),
      bad: lacks((s) => s >= 400),
    };
  }
}
