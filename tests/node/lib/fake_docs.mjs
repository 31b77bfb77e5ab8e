// Documents in memory for the fake node, in the formats of openapi.yaml. They may
// have contents that a real node makes slowly or never.
import { createHash } from 'node:crypto';

import { eventStream, problem } from './fake_node.mjs';

export const author = '9f3a1c5b'.repeat(8);
export const docId = (n) => String(n).repeat(64).slice(0, 64);
const zero = '1970-01-01T00:00:00.000Z';
const isText = (bytes) =>
  !bytes.includes(0) && Buffer.from(bytes.toString()).equals(bytes);

/** { key } or { key_b64 } of a key given as Buffer. */
export const keyFields = (key) => (isText(key) ? { key: key.toString() }
  : { key_b64: key.toString('base64url') });
const keyOf = (v) => (v.key === undefined ? Buffer.from(v.key_b64, 'base64url')
  : Buffer.from(v.key));

export class FakeDoc {
  entries = new Map(); // key as latin1: { value, timestamp, author, held }
  streams = new Set();
  policy = { fetch: 'everything', except: [] };
  next = 1;

  constructor(name, id, values = {}) {
    Object.assign(this, { name, id, values });
  }

  put(key, value, more = {}) {
    const at = Buffer.from(key).toString('latin1');
    this.entries.set(at, {
      value: Buffer.from(value), author, held: true,
      timestamp: new Date().toISOString(), ...more,
    });
    return this;
  }

  get json() {
    const all = [...this.entries.values()];
    return {
      id: this.id, name: this.name, capability: 'write', shareable: 'write', shared: false,
      entries: all.length, bytes: all.reduce((n, e) => n + e.value.length, 0),
      missing: all.filter((e) => !e.held).length, peers: 0, syncing: 0,
      created: zero, last_sync: null, ...this.values,
    };
  }

  item(at) {
    const { value, held, timestamp, author: by } = this.entries.get(at);
    return {
      ...keyFields(Buffer.from(at, 'latin1')), author: by, size: value.length,
      hash: createHash('sha256').update(value).digest('hex'), timestamp, held,
    };
  }

  below(at) {
    return [...this.entries.keys()].filter((k) => k !== at && k.startsWith(at));
  }

  /** Sends an event to all open streams. */
  tell(type, data) {
    for (const s of this.streams) s.send(type, data, `abcdef-${this.next}`);
    this.next++;
  }
}

const body = async (request) => Buffer.concat(await request.toArray());

function list(doc, url) {
  const text = url.searchParams.get('prefix') ?? '';
  const prefix = url.searchParams.has('enc') ? Buffer.from(text, 'base64url')
    : Buffer.from(text);
  const at = prefix.toString('latin1');
  if (url.searchParams.has('history'))
    return { json: { items: doc.entries.has(at) ? [{ ...doc.item(at), etag: etagOf(doc, at) }] : [], next: null } };
  const after = url.searchParams.get('cursor');
  const limit = Number(url.searchParams.get('limit') ?? 100);
  // Sorted once: documents of a test may be large.
  const size = doc.entries.size;
  if (doc.sorted?.length !== size) doc.sorted = [...doc.entries.keys()].sort();
  const found = doc.sorted.filter((k) => k.startsWith(at) &&
    (after === null || k > Buffer.from(after, 'base64url').toString('latin1')));
  const page = found.slice(0, limit);
  const next = found.length > limit
    ? Buffer.from(page.at(-1), 'latin1').toString('base64url') : null;
  return { json: { items: page.map((k) => doc.item(k)), next } };
}

function write(doc, at, value, isPrefix) {
  const isNew = !doc.entries.has(at);
  for (const k of isPrefix ? doc.below(at) : []) doc.entries.delete(k);
  doc.sorted = null;
  if (value === null) {
    doc.entries.delete(at);
    return { status: 204 };
  }
  doc.put(Buffer.from(at, 'latin1'), value);
  doc.tell('insert_local', { ...doc.item(at), held: undefined, peer: null });
  return { status: isNew ? 201 : 200, json: doc.item(at) };
}

const etagOf = (doc, at) => {
  const { timestamp, hash } = doc.item(at);
  return `"${timestamp}-${hash.slice(0, 8)}"`;
};

async function entry(doc, at, request, url) {
  const isPrefix = url.searchParams.get('prefix') === 'true';
  const wanted = request.headers['if-match'];
  if (wanted && !(doc.entries.has(at) && etagOf(doc, at) === wanted))
    return problem(412, 'precondition_failed', 'it is another value by now');
  if (request.method === 'PUT') {
    const value = await body(request);
    return value.length ? write(doc, at, value, isPrefix)
      : problem(400, 'doc_value_empty', 'a value has at least one byte');
  }
  const found = doc.entries.get(at);
  if (!found) return problem(404, 'doc_key_not_found', 'there is no such key');
  if (request.method === 'DELETE') return write(doc, at, null, isPrefix);
  if (!found.held) return problem(504, 'doc_value_missing', 'nobody has it now');
  const range = /^bytes=0-(\d+)$/.exec(request.headers.range ?? '');
  return {
    status: range ? 206 : 200, type: 'application/octet-stream',
    bytes: range ? found.value.subarray(0, Number(range[1]) + 1) : found.value,
    headers: { ETag: etagOf(doc, at), 'X-Firn-Author': found.author },
  };
}

async function lines(doc, request) {
  const answer = { lines: 0, written: 0, deleted: 0, failed: 0, errors: [] };
  for (const line of (await body(request)).toString().split('\n').slice(0, -1)) {
    answer.lines++;
    if (!line) continue;
    const v = JSON.parse(line);
    const at = keyOf(v).toString('latin1');
    const value = v.delete ? null
      : v.value === undefined ? Buffer.from(v.value_b64, 'base64url') : Buffer.from(v.value);
    if (at === 'refused') {
      answer.failed++;
      answer.errors.push({ line: answer.lines, code: 'invalid_request', detail: 'the node refuses this line' });
      continue;
    }
    write(doc, at, value, v.prefix);
    answer[v.delete ? 'deleted' : 'written']++;
  }
  if (!answer.failed) return { json: answer };
  const refusal = problem(422, 'doc_lines_failed', 'some lines could not be written');
  Object.assign(refusal.json, answer);
  return refusal;
}

function listen(doc, request, response) {
  const stream = eventStream(response);
  doc.streams.add(stream);
  response.on('close', () => doc.streams.delete(stream));
}

/** Answers under /api/v1/docs; `docs` is an array of FakeDoc, which may change.
 * For the `other` of fakeNode(). */
export function docsRoutes(docs) {
  const find = (name) => docs.find((d) => d.name === name || d.id === name);
  const answerDoc = async (doc, rest, request, response, url) => {
    const { method } = request;
    if (rest === '') {
      if (method === 'DELETE') {
        docs.splice(docs.indexOf(doc), 1);
        return { status: 204 };
      }
      return { json: doc.json };
    }
    if (rest === '/entries') return method === 'GET' ? list(doc, url) : lines(doc, request);
    if (rest.startsWith('/entries/')) {
      const isEncoded = url.searchParams.has('enc');
      const text = rest.slice('/entries/'.length);
      const raw = Buffer.from(text.replace(/%([0-9A-F]{2})/gi,
        (_, h) => String.fromCharCode(parseInt(h, 16))), 'latin1');
      const key = isEncoded ? Buffer.from(text, 'base64url') : raw;
      return entry(doc, key.toString('latin1'), request, url);
    }
    if (rest === '/events') return listen(doc, request, response);
    if (rest === '/share') {
      const { mode } = JSON.parse(await body(request));
      return { json: { ticket: `doc${mode}`.padEnd(80, 'a2'), mode } };
    }
    if (rest === '/policy') {
      if (method === 'PUT') doc.policy = JSON.parse(await body(request));
      return { json: doc.policy, headers: { ETag: '"1"' } };
    }
    return { json: { items: doc.sync ?? [] } };
  };

  return async (request, response, url) => {
    const [, name, rest] = /^\/api\/v1\/docs(?:\/([^/]+)(.*))?$/.exec(url.pathname) ?? [];
    if (!url.pathname.startsWith('/api/v1/docs')) return null;
    if (!name && request.method === 'GET')
      return { json: { items: docs.map((d) => d.json), next: null } };
    if (!name || (name === 'join' && request.method === 'POST')) {
      const made = JSON.parse(await body(request));
      const doc = find(made.name) ?? new FakeDoc(made.name ?? null, docId(docs.length + 1));
      if (!docs.includes(doc)) docs.push(doc);
      return { status: 201, json: doc.json };
    }
    const doc = find(decodeURIComponent(name));
    if (!doc) return problem(404, 'doc_not_found', 'there is no such document');
    return answerDoc(doc, rest, request, response, url);
  };
}
