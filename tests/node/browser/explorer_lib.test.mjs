// The pure parts of the API explorer, and the curl commands of all pages.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

import { curlCommand } from '../../../web/src/lib/curl.js';
import { apiOf, bodyTypesOf, curlOptionsOf, draftOf, draftWith, isJson, matches, requestOf, usesOf } from '../../../web/src/lib/openapi.js';
import { resolveReferences, shapeOf } from '../../../web/src/lib/schema.js';
import { streamReader } from '../../../web/src/lib/stream_reader.js';
import { openapi, operations as listed } from '../lib/operations.mjs';
import { tempDir } from '../lib/scope.mjs';
import { serve } from '../lib/server.mjs';

const { groups, operations } = apiOf(openapi());
const byId = (id) => operations.find((it) => it.id === id);

/** The request of an operation whose parameters have these values, by name. */
function requestWith(id, given, draft) {
  const values = Object.fromEntries(byId(id).parameters.map(({ name, slot }) => [slot, given[name]]));
  return requestOf(byId(id), values, { ...draftOf(byId(id)), ...draft });
}

test('all operations are listed, and files, blobs, documents, transfers and peers come first', () => {
  assert.deepEqual(operations.map(({ id }) => id).sort(), listed().map(({ id }) => id).sort());
  assert.deepEqual(groups.slice(0, 5).map(({ title }) => title), ['Files', 'Blobs', 'Documents', 'Transfers', 'Peers']);
  assert.deepEqual(['deleteBlob', 'pruneStorage', 'addBlob'].map((id) => byId(id).isDestructive), [true, true, false]);
});

test('the examples of every operation make a complete request', () => {
  for (const { id, parameters, body } of operations) {
    const examples = Object.fromEntries(parameters.map(({ name, example }) => [name, example]));
    for (const type of body ? bodyTypesOf(byId(id)) : ['']) {
      const request = requestWith(id, examples, { ...draftOf(byId(id), type), file: { name: 'disk' } });
      assert.equal(request.fault, '', id);
      assert.equal(new URL(request.path, 'http://node/').href, `http://node/${request.path}`, id);
      if (isJson(type) && body.contents[0].type !== '*/*') assert.equal(typeof JSON.parse(request.body ?? '0'), 'object', id);
    }
  }
});

test('a request that would address something else is refused', () => {
  assert.match(requestWith('deleteDocValue', { doc: 'team' }).fault, /Enter a value for “key”/);
  assert.match(requestWith('deleteDocValue', { doc: 'team', key: '..' }).fault, /cannot send “..”/);
  assert.equal(requestWith('deleteDocValue', { doc: 'a/b', key: '../x' }).path, 'api/v1/docs/a%2Fb/entries/..%2Fx');
  assert.equal(requestWith('getFromNode', { node: 'birch', path: 'api/v1/blobs', query: 'limit=1&a=b c' }).path,
    'api/v1/nodes/birch/api/v1/blobs?limit=1&a=b%20c');
});

test('a shell and curl deliver awkward values unchanged', async (t) => {
  const received = [];
  const url = await serve(t, createServer(async (request, response) => {
    received.push({ method: request.method, url: request.url, headers: request.headers, body: `${Buffer.concat(await request.toArray())}` });
    response.writeHead(request.url.includes('missing') ? 404 : 200).end('response');
  }));
  const cwd = tempDir(t);
  const shell = (command) => promisify(execFile)('sh', ['-c', command], { cwd, env: { PATH: process.env.PATH } });
  const run = async (id, given, draft = {}) => {
    const request = requestWith(id, given, draft);
    const { stdout } = await shell(curlCommand(request.method, `${url}/${request.path}`, curlOptionsOf(byId(id), request, draft.isFile)));
    assert.deepEqual([received.at(-1).method, received.at(-1).url], [request.method, `/${request.path}`]);
    return { ...received.at(-1), stdout };
  };

  const awkward = '@it\'s "$HOME" `id` \\ [1-2] {a,b} #1 * ü\n';
  const { body, headers } = await run('putDocValue', { doc: 'team', key: awkward, 'If-Match': '"a\'$b"' }, { text: awkward });
  assert.deepEqual([body, headers['if-match'], headers['content-type']], [awkward, '"a\'$b"', 'application/octet-stream']);
  const json = `{"name": ${JSON.stringify(awkward)},\n "n": 9007199254740993}`;
  assert.equal((await run('createDoc', {}, { text: json })).body, `{"name":${JSON.stringify(awkward)},"n":9007199254740993}`);
  assert.equal((await run('createDoc', {}, { text: '@not json' })).body, '@not json');
  for (const name of ['-', 'disk [1-2] {a,b}\'s.img']) {
    writeFileSync(join(cwd, name), name);
    assert.equal((await run('addBlob', {}, { isFile: true, file: { name } })).body, name);
  }
  await run('putKey', { key: 'folder/' }, { isFile: true, file: { name: '-' } });
  await run('getBlob', { hash: 'present' });
  assert.match((await run('createUpload', {})).stdout, /^HTTP\/1.1 200/);
  await assert.rejects(run('getBlob', { hash: 'missing' }), { code: 22 });
  assert.equal(readFileSync(join(cwd, 'response.bin'), 'utf8'), 'response');
  await assert.rejects(run('getTransfer', { id: 'missing' }), { code: 22, stdout: 'response' });
});

test('a schema is described with its references, alternatives and recursion', () => {
  const ref = (name) => ({ $ref: `#/schemas/${name}` });
  const schemas = {
    Base: { type: 'object', required: ['id'], properties: { id: { type: 'string', readOnly: true } } },
    Tree: { allOf: [ref('Base'), { properties: {
      parent: { description: 'Above.', oneOf: [{ type: 'null' }, ref('Tree')] },
      children: { type: 'array', maxItems: 8, items: ref('Tree') },
      copies: { default: 1, oneOf: [{ type: 'integer', minimum: 1, maximum: 1000 }, { type: 'string', enum: ['all'] }] },
    } }] },
  };
  resolveReferences({ schemas });
  const { members } = shapeOf(schemas.Tree);
  const [, parent, children, copies] = members.map(({ schema }) => shapeOf(schema));
  assert.deepEqual(members.map(({ name, isRequired }) => [name, isRequired]),
    [['id', true], ['parent', false], ['children', false], ['copies', false]]);
  assert.deepEqual([parent.type, parent.description, parent.members.length], ['Tree or null', 'Above.', 4]);
  assert.deepEqual([children.type, children.notes], ['array of Tree', ['at most 8 items']]);
  assert.deepEqual([copies.type, copies.notes], ['integer or string', ['default `1`']]);
  assert.deepEqual(copies.members.map(({ schema }) => shapeOf(schema)).flatMap((it) => [...it.notes, ...it.values]), ['1 to 1,000', '"all"']);
  assert.equal(shapeOf(schemas.Tree, true).members.length, 3);
  assert.deepEqual(shapeOf(byId('startTransfer').body.contents[0].schema).notes, ['needs either `ticket` or `hash`']);
});

test('an id leads only to the operations of its own collection', () => {
  const uses = (id, field) => usesOf(operations, byId(id), field).map(({ operation }) => operation.id);
  for (const source of ['startTransfer', 'listTransfers', 'importFile'])
    assert.deepEqual(uses(source, 'id'), ['getTransfer', 'patchTransfer', 'cancelTransfer', 'getTransferEvents']);
  assert.ok(uses('joinDoc', 'id').includes('putDocValue'));
  assert.deepEqual(uses('getDocSync', 'id'), []);
  assert.ok(uses('shareDoc', 'ticket').includes('joinDoc'));
});

test('a value that is carried to a transfer brings neither a limit nor a tag with it', () => {
  for (const field of ['hash', 'ticket'])
    assert.deepEqual(JSON.parse(draftWith(byId('startTransfer'), field, 'T').text), { [field]: 'T' });
});

test('the filter "upload" finds the plain uploads', () => {
  for (const id of ['putFile', 'addBlob', 'putBlob', 'putImage', 'putCollection', 'createUpload']) assert.ok(matches(byId(id), 'upload'), id);
});

test('a stream gives the same messages wherever its chunks end', () => {
  const streams = {
    'text/event-stream': ['retry: 1\n\n: ping\n\n: status current\nid: 7\r\nevent: a\r\ndata: 1\r\ndata:2\r\n\r\ndata: 3\n\ndata: 4',
      [':||status current', 'a|7|1\n2', 'message||3']],
    'application/x-ndjson': ['{"a":1}\n\n{"a":2}\n{', ['||{"a":1}', '||{"a":2}']],
  };
  for (const [type, [text, expected]] of Object.entries(streams)) {
    for (const chunks of [[text], [...text]])
      assert.deepEqual(chunks.flatMap(streamReader(type)).map(({ event, id, data }) => `${event}|${id}|${data}`), expected);
  }
});
