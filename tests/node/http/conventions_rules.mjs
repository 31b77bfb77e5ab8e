// The conventions of docs/reference/rest.md. `applies` selects operations by their shape in openapi.yaml, and
// `check` tests one of them through a Trial. Rules that send only rejected requests come first,
// because they can share one resource.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { gzipSync } from 'node:zlib';

import { until } from '../lib/wait.mjs';
import { exchange, isForwarded } from './conventions_trial.mjs';

const STALE = { 'if-match': '"999999999"' };
const DAY_MS = 86_400_000;

const parameter = (op, name) => op.parameters.find((it) => it.name === name);
const responseSchema = (op) => op?.responses[200]?.content?.['application/json']?.schema;
const requestSchema = (op) => op.requestBody?.content['application/json']?.schema;
const isWrite = (op) => op.method !== 'get';
const isConditional = (op) => isWrite(op) && parameter(op, 'If-Match');
const hasBody = (op) => op.requestBody;
const takesJson = (op) => requestSchema(op);

function isList(op) {
  const schema = responseSchema(op);
  return !isWrite(op) && (schema?.type === 'array' || schema?.properties?.items);
}

function hasInteger(schema) {
  if (typeof schema !== 'object' || schema.readOnly) return false;
  const parts = [Object.values(schema.properties ?? {}), schema.items, schema.oneOf, schema.anyOf];
  return [schema.type].flat().includes('integer') || parts.flat().some(hasInteger);
}

const timeParameters = (op) => op.parameters.filter(({ name, schema }) =>
  /^(since|until|before|after)$|_at$/.test(name) || JSON.stringify(schema).includes('date-time'));

/** The parameter at the end of the path, unless it is an id or its pattern forbids a slash. */
function freeName(op) {
  const name = /\{(\w+)\}$/.exec(op.path)?.[1];
  if (!name || ['id', 'hash'].includes(name)) return undefined;
  return new RegExp(parameter(op, name).schema.pattern ?? '').test('a/b') ? name : undefined;
}

const digest = (algorithms, body) => ({ 'content-digest': algorithms.map((name) =>
  `${name}=:${createHash(name.replace('-', '')).update(body).digest('base64')}:`).join(', ') });

/** The identifying fields of each item in a response. The other fields may change at any time. */
const identities = ({ body }) => body.items.map((item) =>
  JSON.stringify([Object.values(item)[0], item.name, item.version, item.key]));

/** A pager that knows nothing but the header Link. */
async function followLinks(node, first, limit, maxItems) {
  const items = [];
  for (let page = first; ;) {
    assert.equal(page.status, 200, page.url);
    assert.ok(page.body.items.length <= limit, `${page.url} has more than ${limit} items`);
    items.push(...identities(page));
    const next = /<([^>]*)>; *rel="next"/.exec(page.headers.get('link') ?? '')?.[1];
    assert.equal(next === undefined, page.body.next === null, `${page.url}: Link and next disagree`);
    if (next === undefined || items.length > maxItems) return items;
    page = await exchange(node, new URL(next, page.url).href);
  }
}

export const rules = {
  'problem documents': {
    applies: () => true,
    async check(trial) {
      const { headers, body } = await trial.rejects(400, 'invalid_request', { query: { unknown: 1 } });
      assert.equal(headers.get('content-type'), 'application/problem+json');
      assert.ok(body.request_id);
    },
  },

  'one request id': {
    applies: () => true,
    async check(trial) {
      const { headers, body } = await trial.send({ query: { unknown: 1 } });
      assert.equal(body.request_id, headers.get('x-request-id'));
    },
  },

  'what can be overwritten takes conditions': {
    applies: (op) => !isForwarded(op) &&
      (['put', 'patch'].includes(op.method) || (op.method === 'delete' && op.get)),
    check: ({ op }) => assert.ok(isConditional(op), 'the operation has no parameter If-Match'),
  },

  'unsupported conditions are rejected': {
    applies: (op) => isWrite(op) && !isConditional(op) && !isForwarded(op),
    async check(trial) {
      for (const headers of [STALE, { 'if-none-match': '*' }])
        await trial.rejects(400, 'condition_unsupported', { headers });
    },
  },

  'dates as conditions are rejected': {
    applies: isWrite,
    check: (trial) => trial.rejects(400, 'condition_unsupported',
      { headers: { 'if-unmodified-since': new Date(0).toUTCString() } }),
  },

  'a read with an ETag takes conditions': {
    applies: (op) => !isWrite(op) && op.responses[200],
    async check(trial) {
      const etag = (await trial.accepts()).headers.get('etag');
      const { responses } = trial.op;
      if (!etag && !responses[304] && !responses[200].headers.ETag) return;
      await trial.rejects(412, 'precondition_failed', { headers: STALE });
      if (!responses[304]) return;
      assert.equal((await trial.send({ headers: { 'if-none-match': etag } })).status, 304);
    },
  },

  'forms and gzip are rejected': {
    isForAllBodies: true,
    applies: hasBody,
    async check(trial) {
      const { body } = await trial.request();
      const head = '--b\r\nContent-Disposition: form-data; name="file"\r\n\r\n';
      await trial.rejects(415, 'unsupported_media_type', {
        headers: { 'content-type': 'multipart/form-data; boundary=b' },
        body: Buffer.concat([head, body, '\r\n--b--\r\n'].map((part) => Buffer.from(part))),
      });
      await trial.rejects(415, 'unsupported_media_type',
        { headers: { 'content-encoding': 'gzip' }, body: gzipSync(body) });
    },
  },

  'unknown fields are rejected': {
    applies: takesJson,
    async check(trial) {
      const body = JSON.stringify({ ...(await trial.request()).json, unknown: 1 });
      await trial.rejects(400, 'invalid_request', { body });
    },
  },

  digests: {
    isForAllBodies: true,
    applies: hasBody,
    async check(trial) {
      const algorithms = ['sha-256', 'sha-512'];
      for (const name of algorithms)
        await trial.rejects(400, 'digest_mismatch', { headers: digest([name], 'other bytes') });
      await trial.accepts({ headers: digest(algorithms, (await trial.request()).body) });
      assert.ok(parameter(trial.op, 'Content-Digest'), 'the operation has no parameter Content-Digest');
    },
  },

  'conditional writes': {
    applies: (op) => isConditional(op) || (isWrite(op) && isForwarded(op)),
    async check(trial) {
      const read = await trial.reader();
      assert.ok(read, 'the fixture needs `observe`');
      const etag = (await read()).headers.get('etag');
      assert.ok(etag, 'the resource has no ETag');
      const stale = await trial.rejects(412, 'precondition_failed', { headers: STALE });
      assert.equal(stale.headers.get('etag'), etag);
      await trial.rejects(412, 'precondition_failed', { headers: { 'if-none-match': '*' } });
      await trial.accepts({ headers: { 'if-match': etag } });
    },
  },

  // Otherwise the rule above could not see the effect of a rejected write.
  'a write changes the ETag': {
    applies: isConditional,
    async check(trial) {
      const read = await trial.reader();
      assert.ok(read, 'the fixture needs `observe`');
      const before = (await read()).headers.get('etag');
      await trial.accepts();
      assert.notEqual((await read()).headers.get('etag'), before);
    },
  },

  'merge-patch+json': {
    applies: takesJson,
    check: (trial) =>
      trial.accepts({ headers: { 'content-type': 'application/merge-patch+json; charset=utf-8' } }),
  },

  'integral floats': {
    applies: (op) => hasInteger(requestSchema(op)),
    async check(trial) {
      const { json, body: plain } = await trial.request();
      const body = JSON.stringify(json, (_, value) => (Number.isInteger(value) ? `#${value}` : value))
        .replace(/"#(\d+)"/g, '$1.0');
      assert.notEqual(body, plain, 'the fixture needs an integer');
      await trial.accepts({ body });
    },
  },

  'the result of GET can be sent back': {
    applies: (op) => ['put', 'patch'].includes(op.method) && takesJson(op) && responseSchema(op.get),
    async check(trial) {
      const read = await trial.reader();
      const before = await read();
      assert.equal(before.status, 200);
      await trial.accepts({ body: JSON.stringify(before.body) });
      const writable = Object.entries(requestSchema(trial.op).properties)
        .filter(([name, { readOnly }]) => !readOnly && name in before.body);
      assert.ok(writable.length > 0, 'GET returns no field that can be written');
      // Any write may advance a revision, and with it the ETag.
      const state = ({ body }) => JSON.stringify(writable.map(([name]) => body[name]),
        (name, value) => (name === 'revision' ? undefined : value));
      assert.equal(state(await read()), state(before));
    },
  },

  paging: {
    applies: isList,
    async check(trial) {
      const { op } = trial;
      assert.ok(parameter(op, 'limit') && parameter(op, 'cursor') && op.responses[200].headers.Link,
        'the operation lacks limit, cursor or Link');
      await trial.rejects(400, 'invalid_request', { query: { limit: 0 } });
      const { node } = await trial.request();
      const readAll = async () => identities(await trial.accepts({ query: { limit: 1000 } }));
      const { all, paged } = await until('the list does not change while it is read', async () => {
        const before = await readAll();
        const limit = before.length > 4 ? 2 : 1;
        const first = await trial.accepts({ query: { limit } });
        const items = await followLinks(node, first, limit, before.length);
        return isDeepStrictEqual(before, await readAll()) && { all: before, paged: items };
      });
      assert.ok(all.length >= 2, 'the fixture needs two items');
      assert.deepEqual(paged, all);
    },
  },

  slashes: {
    applies: freeName,
    async check(trial) {
      const last = freeName(trial.op);
      assert.match((await trial.request()).params[last], /\//, 'the fixture needs a slash');
      const { status } = await trial.accepts();
      const encode = (value, name) => (name === last ? encodeURI(value) : encodeURIComponent(value));
      assert.equal((await trial.accepts({ encode })).status, status);
    },
  },

  'a stream begins with an id': {
    applies: (op) => op.responses[200]?.content?.['text/event-stream'],
    async check(trial) {
      const { body } = await trial.accepts({ headers: { accept: 'text/event-stream' } });
      const [block] = body.split('\n\n');
      assert.match(block, /^id: ?\S+$/m);
      assert.doesNotMatch(block, /^data:/m);
    },
  },

  'both forms of a time': {
    applies: (op) => timeParameters(op).length > 0,
    async check(trial) {
      for (const { name } of timeParameters(trial.op)) {
        const hasItems = async (time) => {
          const { items } = (await trial.accepts({ query: { [name]: time } })).body;
          assert.ok(items, 'the response is a list');
          return items.length > 0;
        };
        const times = [Date.now() - DAY_MS, Date.now() + DAY_MS];
        const expected = /until|before/.test(name) ? [false, true] : [true, false];
        for (const form of [(ms) => new Date(ms).toISOString(), String])
          assert.deepEqual([await hasItems(form(times[0])), await hasItems(form(times[1]))], expected);
        await trial.rejects(400, 'invalid_request', { query: { [name]: 'yesterday' } });
      }
    },
  },
};
