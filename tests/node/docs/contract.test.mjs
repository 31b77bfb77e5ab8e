// The operations of openapi.yaml on documents and authors, with good and with
// bad input, on a running daemon: each answer must be one that is described.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';

import { Contract } from '../lib/contract.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { fileScope } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const API = '/api/v1';
const DOC = `${API}/docs/contract`;
const STRANGER = // a key that nobody here has
  'ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6';

const contract = new Contract();
const scope = fileScope();
let node;
let other;

const { expect, refused } = contract.calls(() => node);

/** Refuse each of the bodies, with a pointer to what is wrong. */
async function refuseAll(id, path, bodies) {
  for (const [json, pointer] of bodies) {
    const problem = await refused(400, 'invalid_request', id, path, { json });
    assert.equal(problem.pointer, pointer, JSON.stringify(json));
  }
}

before(async () => {
  [node, other] = await Promise.all([Firnd.start(scope), Firnd.start(scope)]);
  await node.api('POST', '/docs', { json: { name: 'contract' } });
});

test('documents: create, list, get, delete', async () => {
  const made = await expect(201, 'createDoc', `${API}/docs`,
    { json: { name: 'made' } });
  const path = `${API}/docs/${made.body.id}`;
  assert.equal(made.headers.get('location'), path);
  assert.equal(made.body.capability, 'write');
  const again = await expect(200, 'createDoc', `${API}/docs`,
    { json: { name: 'made' } });
  assert.deepEqual(again.body, made.body);
  const nameless = await expect(201, 'createDoc', `${API}/docs`, { json: {} });
  assert.equal(nameless.body.name, null);
  await refuseAll('createDoc', `${API}/docs`, [[{ name: 'a/b' }, '/name'],
    [{ name: 'a'.repeat(64) }, '/name'], [{ name: 'a\nb' }, '/name'],
    [{ name: 'a'.repeat(256) }, '/name'], [{ name: 1 }, '/name'],
    [{ colour: 1 }, '/colour']]);

  const ids = [];
  let path1 = `${API}/docs?limit=2`;
  while (path1) {
    const page = await expect(200, 'listDocs', path1);
    ids.push(...page.body.items.map((d) => d.name ?? d.id));
    const next = /<([^>]+)>; rel="next"/.exec(page.headers.get('link') ?? '');
    path1 = next && `${API}/docs${next[1]}`;
  }
  assert.deepEqual(ids, ['cluster-config', 'contract', 'image-catalogue', 'made', 'metadata',
    'node-state', nameless.body.id]);
  await refused(400, 'invalid_request', 'listDocs', `${API}/docs?limit=0`);

  await expect(200, 'getDoc', path);
  await expect(204, 'deleteDoc', path);
  await refused(404, 'doc_not_found', 'getDoc', path);
  await refused(404, 'doc_not_found', 'deleteDoc', path);
  await refused(409, 'doc_shared', 'deleteDoc', `${API}/docs/metadata`);
});

test('documents: share and join', async () => {
  const share = (mode) => expect(200, 'shareDoc', `${DOC}/share`,
    { json: { mode } });
  const { body: { ticket } } = await share('read');
  assert.match(ticket, /^doc/);
  const join = contract.calls(() => other);
  const joined = await join.expect(201, 'joinDoc', `${API}/docs/join`,
    { json: { ticket, name: 'theirs' } });
  assert.equal(joined.body.capability, 'read');
  const theirs = `${API}/docs/theirs`;
  await join.refused(403, 'doc_read_only', 'shareDoc', `${theirs}/share`,
    { json: { mode: 'write' } });
  await join.refused(403, 'doc_read_only', 'putDocValue',
    `${theirs}/entries/a`, { body: 'x' });
  await join.refused(403, 'doc_read_only', 'deleteDocValue',
    `${theirs}/entries/a`);
  await join.refused(403, 'doc_read_only', 'writeDocEntries',
    `${theirs}/entries`, { body: '{"key":"a","value":"b"}' });
  await join.refused(409, 'doc_name_taken', 'joinDoc', `${API}/docs/join`,
    { json: { ticket, name: 'metadata' } });

  const { body: { ticket: write } } = await share('write');
  const again = await join.expect(200, 'joinDoc', `${API}/docs/join`,
    { json: { ticket: write } });
  assert.equal(again.body.capability, 'write');
  assert.equal(again.body.name, 'theirs');
  for (const bad of ['', 'x', 'doczzz', ticket.slice(0, -9)]) {
    await refused(400, 'invalid_doc_ticket', 'joinDoc', `${API}/docs/join`,
      { json: { ticket: bad } });
  }
  await refuseAll('joinDoc', `${API}/docs/join`, [[{}, '/ticket'],
    [{ ticket: 1 }, '/ticket'], [{ ticket, name: 2 }, '/name']]);
  await refuseAll('shareDoc', `${DOC}/share`, [[{}, '/mode'],
    [{ mode: 'x' }, '/mode'], [{ mode: 'read', to: 'x' }, '/to']]);
  await refused(404, 'doc_not_found', 'shareDoc', `${API}/docs/none/share`,
    { json: { mode: 'read' } });
});

test('entries: put, get, delete', async () => {
  const path = `${DOC}/entries/node/name`;
  const put = await expect(201, 'putDocValue', path, { body: 'attic' });
  assert.deepEqual([put.body.key, put.body.size], ['node/name', 5]);
  const etag = put.headers.get('etag');
  const got = await expect(200, 'getDocValue', path);
  assert.equal(String(got.body), 'attic');
  assert.equal(got.headers.get('etag'), etag);
  assert.equal(got.headers.get('last-modified'), null, 'an entry can arrive after a later download');
  assert.equal(got.headers.get('x-firn-author'), put.body.author);
  await expect(304, 'getDocValue', path, { headers: { 'if-none-match': etag } });
  await expect(206, 'getDocValue', path, { headers: { range: 'bytes=1-2' } });
  await refused(416, 'range_not_satisfiable', 'getDocValue', path,
    { headers: { range: 'bytes=5-' } });
  await expect(200, 'putDocValue', path,
    { body: 'cellar', headers: { 'if-match': etag } });
  await refused(412, 'precondition_failed', 'putDocValue', path,
    { body: 'x', headers: { 'if-match': etag } });
  await refused(412, 'precondition_failed', 'putDocValue', path,
    { body: 'x', headers: { 'if-none-match': '*' } });
  await refused(412, 'precondition_failed', 'deleteDocValue', path,
    { headers: { 'if-match': etag } });
  await expect(201, 'putDocValue', `${DOC}/entries/node`, { body: 'x' });
  await expect(204, 'deleteDocValue', `${DOC}/entries/node`);
  await refused(404, 'doc_key_not_found', 'deleteDocValue', `${DOC}/entries/node`);
  await expect(200, 'getDocValue', path);
  await expect(204, 'deleteDocValue', `${DOC}/entries/node?prefix=true`);
  for (const id of ['getDocValue', 'deleteDocValue']) {
    const missing = await refused(404, 'doc_key_not_found', id, path);
    assert.equal(missing.detail, 'contract has no key node/name');
  }
});

test('entries: what is wrong with one', async () => {
  const at = (key) => `${DOC}/entries/${key}`;
  const bad = (id, key, options) =>
    refused(400, 'invalid_request', id, at(key), options);
  await refused(400, 'doc_value_empty', 'putDocValue', at('a'), { body: '' });
  await refused(415, 'unsupported_media_type', 'putDocValue', at('a'),
    { body: 'x', headers: { 'content-type': 'multipart/form-data' } });
  await bad('putDocValue', 'a'.repeat(1025), { body: 'x' });
  for (const key of ['', '%zz', 'a?enc=hex', '*?enc=base64url', 'a?author=x',
    'a?prefix=maybe', 'a?colour=red']) {
    await bad('putDocValue', key, { body: 'x' });
    await bad('deleteDocValue', key);
  }
  for (const key of ['', 'a?timeout=x', 'a?timeout=3601', 'a?author=x']) {
    await bad('getDocValue', key);
  }
  await bad('putDocValue', 'a',
    { body: 'x', headers: { 'if-match': '*', 'if-none-match': '*' } });
  await refused(404, 'author_not_found', 'putDocValue',
    at(`a?author=${STRANGER}`), { body: 'x' });
  for (const [id, options] of [['getDocValue'], ['deleteDocValue'],
    ['putDocValue', { body: 'x' }]]) {
    await refused(404, 'doc_not_found', id, `${API}/docs/none/entries/a`,
      options);
  }
});

test('entries: list, and write many', async () => {
  const many = await expect(200, 'writeDocEntries', `${DOC}/entries`, { body:
    '{"key":"m/1","value":"a"}\n{"key_b64":"bf8","value_b64":"AAE="}\n' +
    '{"key":"m/2","value":"b"}\n{"key":"m/2","delete":true}' });
  assert.deepEqual(many.body,
    { lines: 4, written: 3, deleted: 1, failed: 0, errors: [] });
  const list = await expect(200, 'listDocEntries', `${DOC}/entries?prefix=m`);
  assert.deepEqual(list.body.items.map((e) => e.key ?? e.key_b64),
    ['m/1', 'bf8']);
  const [first] = list.body.items;
  const same = await expect(200, 'listDocEntries', `${DOC}/entries?limit=1` +
    `&prefix=bQ&enc=base64url&since=${first.timestamp}&author=${first.author}`);
  assert.deepEqual(same.body.items, [first]);
  assert.ok(same.headers.get('link').includes(same.body.next));
  for (const bad of ['limit=0', 'since=x', 'since=-1', 'author=x', 'enc=x',
    'cursor=!', 'enc=base64url&prefix=!', 'after=a']) {
    await refused(400, 'invalid_request', 'listDocEntries',
      `${DOC}/entries?${bad}`);
  }

  const some = await refused(422, 'doc_lines_failed', 'writeDocEntries',
    `${DOC}/entries`, { body: '{"key":"m/3","value":"a"}\n\nx\n' +
      '{"key":"m","value":"a"}\n{"key":"none","delete":true}\n' +
      '{"key":"m/4","value":""}\n{"key":"m","value":"a","prefix":true}' });
  assert.deepEqual([some.lines, some.written, some.failed], [7, 3, 3]);
  assert.deepEqual(some.errors.map((e) => [e.line, e.code]),
    [[3, 'invalid_request'], [5, 'doc_key_not_found'], [6, 'doc_value_empty']]);
  await refused(404, 'doc_not_found', 'writeDocEntries',
    `${API}/docs/none/entries`, { body: '' });
  await refused(404, 'doc_not_found', 'listDocEntries',
    `${API}/docs/none/entries`);
  await refused(404, 'author_not_found', 'writeDocEntries',
    `${DOC}/entries?author=${STRANGER}`, { body: '{"key":"a","value":"b"}' });
});

test('events of a document', async () => {
  const poll = async (query) =>
    (await expect(200, 'getDocEvents', `${DOC}/events?${query}`)).body;
  const { next } = await poll('wait=0');
  await expect(201, 'putDocValue', `${DOC}/entries/ev`, { body: 'x' });
  // The other node has joined the document, so the events of a sync can come first.
  const inserted = await until('the write has an event', async () =>
    (await poll(`since=${next}&wait=20`)).events.find(({ type }) => type === 'insert_local'));
  contract.checkData('DocEvent', inserted.data);
  await refused(400, 'invalid_request', 'getDocEvents',
    `${DOC}/events?wait=601`);
  for (const query of ['?wait=0', '']) {
    await refused(404, 'doc_not_found', 'getDocEvents',
      `${API}/docs/none/events${query}`);
  }
});

test('the status of the node', async () => {
  const { body } = await expect(201, 'putNodeStatus', `${API}/node/status`, { body: 'ready' });
  assert.equal(body.key, `${node.id}/status`);
  await refused(400, 'doc_value_empty', 'putNodeStatus', `${API}/node/status`, { body: '' });
});

test('syncs of a document', async () => {
  await expect(200, 'getDocSync', `${DOC}/sync`);
  await refused(404, 'doc_not_found', 'getDocSync', `${API}/docs/none/sync`);
  await refused(404, 'doc_not_found', 'syncDoc', `${API}/docs/none/sync`,
    { method: 'POST' });
  await refuseAll('syncDoc', `${DOC}/sync`, [[{ peer: 'x' }, '/peer'],
    [{ peer: 1 }, '/peer'], [{ colour: 1 }, '/colour']]);
  // The other one has it since it joined.
  const synced = await expect(200, 'syncDoc', `${DOC}/sync`,
    { json: { peer: other.peer } });
  const [peer] = synced.body.items;
  assert.equal(peer.peer, other.id);
  assert.ok(peer.syncs >= 1 && peer.last_ok !== null);
});

test('the policy of a document', async () => {
  const path = `${DOC}/policy`;
  const first = await expect(200, 'getDocPolicy', path);
  assert.deepEqual(first.body, { fetch: 'everything', except: [] });
  const etag = first.headers.get('etag');
  const policy = { fetch: 'nothing',
    except: [{ prefix: 'a/' }, { key: 'b' }, { prefix_b64: '_w' }] };
  const put = await expect(200, 'putDocPolicy', path,
    { json: policy, headers: { 'if-match': etag } });
  assert.deepEqual(put.body, policy);
  assert.deepEqual((await expect(200, 'getDocPolicy', path)).body, policy);
  await refused(412, 'precondition_failed', 'putDocPolicy', path,
    { json: policy, headers: { 'if-match': etag } });
  await refuseAll('putDocPolicy', path, [[{}, '/fetch'],
    [{ fetch: 'some' }, '/fetch'], [{ fetch: 'nothing', except: 1 }, '/except'],
    [{ fetch: 'nothing', except: [{}] }, '/except/0'],
    [{ fetch: 'nothing', except: [{ key: 'a', prefix: 'b' }] }, '/except/0'],
    [{ fetch: 'nothing', except: [{ key_b64: '!' }] }, '/except/0'],
    [{ fetch: 'nothing', except: Array(33).fill({ key: 'a' }) }, '/except/32']]);
  await expect(200, 'putDocPolicy', path, { json: { fetch: 'everything' } });
  await refused(404, 'doc_not_found', 'getDocPolicy',
    `${API}/docs/none/policy`);
});

test('authors', async () => {
  const { body: { items } } = await expect(200, 'listAuthors',
    `${API}/authors`);
  assert.equal(items[0].default, true);
  const made = await expect(201, 'addAuthor', `${API}/authors`, { json: {} });
  const path = `${API}/authors/${made.body.id}`;
  assert.equal(made.headers.get('location'), path);
  assert.equal((await expect(200, 'getAuthor', path)).body.secret, undefined);
  const { secret } = (await expect(200, 'getAuthor', `${path}?secret=true`))
    .body;
  const again = await expect(200, 'addAuthor', `${API}/authors`,
    { json: { secret } });
  assert.deepEqual(again.body, made.body);
  await refuseAll('addAuthor', `${API}/authors`, [[{ secret: 'x' }, '/secret'],
    [{ name: 'x' }, '/name']]);
  await refused(404, 'author_not_found', 'getAuthor',
    `${API}/authors/${STRANGER}`);
  await refused(400, 'invalid_request', 'getAuthor', `${API}/authors/x`);
  await refused(400, 'invalid_request', 'listAuthors', `${API}/authors?x`);
});

test('every operation was called with good and with bad input', () => {
  assert.deepEqual(contract.missing((tags) => tags.includes('docs')),
    { good: [], bad: [] });
});
