// Request bodies: forms and codings, digests, and JSON that GET has returned.

import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { promisify } from 'node:util';

import { startCluster } from '../lib/cluster.mjs';
import { batchOf, noise } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const JSON_TYPE = { 'content-type': 'application/json' };
const TUS = { 'tus-resumable': '1.0.0' };
const digestOf = (bytes, bits = 256) =>
  `sha-${bits}=:${createHash(`sha${bits}`).update(bytes).digest('base64')}:`;
const WRONG = digestOf('other bytes');

/** Calls the node as its owner. `body` is bytes, a string, or an object for JSON. */
async function send(node, method, path, body = '', headers = {}, trailers = undefined) {
  const isJson = typeof body === 'object' && !Buffer.isBuffer(body);
  const bytes = isJson ? JSON.stringify(body) : body;
  const length = headers['transfer-encoding'] ? {} : { 'content-length': Buffer.byteLength(bytes) };
  const call = request(node.url(`/api/v1${path}`), {
    method, agent: false,
    headers: { authorization: `Bearer ${node.ownerToken()}`, ...length, ...(isJson && JSON_TYPE), ...headers },
  });
  if (trailers) call.addTrailers(trailers);
  call.end(bytes);
  const [response] = await once(call, 'response');
  const content = await text(response);
  const json = /json/.test(response.headers['content-type']) && content ? JSON.parse(content) : {};
  return { status: response.statusCode, headers: response.headers, text: content, json };
}

async function succeeds(...args) {
  const response = await send(...args);
  assert.ok(response.status < 300, `${args[1]} ${args[2]}: ${response.text}`);
  return response;
}

async function fails(code, ...args) {
  const response = await send(...args);
  assert.equal(response.json.code, code, `${args[1]} ${args[2]}: ${response.status} ${response.text}`);
  return response;
}

const get = async (node, path) => (await succeeds(node, 'GET', path)).json;
const exists = async (node, path) => (await send(node, 'GET', path)).status === 200;
const lines = (count) => Array.from({ length: count }, (_, i) =>
  `${JSON.stringify({ key: `key ${i}.`, value: 'v'.repeat(4000) })}\n`).join('');

function sparseOf(content) {
  const head = Buffer.alloc(17, 0);
  head.write('D');
  head.writeBigUInt64LE(BigInt(content.length), 9);
  return Buffer.concat([head, content]);
}
const SPARSE = { 'content-type': 'application/vnd.firn.sparse', 'content-encoding': 'firn-sparse' };

/** Each way to state a wrong digest has no effect, and the right digest lets the write succeed. */
async function checkDigests(node, [method, path, body, headers = {}], hasEffect) {
  const chunked = { ...headers, 'transfer-encoding': 'chunked' };
  for (const variant of [
    [{ ...headers, 'content-digest': WRONG }],
    [{ ...chunked, 'content-digest': `${digestOf(body)}, ${digestOf('other bytes', 512)}` }],
    [{ ...chunked, trailer: 'Content-Digest' }, { 'content-digest': WRONG }],
  ]) await fails('digest_mismatch', node, method, path, body, ...variant);
  assert.equal(await hasEffect(), false, path);
  await succeeds(node, method, path, body, { ...headers, 'content-digest': digestOf(body, 512) });
  assert.equal(await hasEffect(), true, path);
}

/** The writes of blobs, tags, images and documents. `name` must be new. */
async function checkPlainWrites(node, prefix, name) {
  const content = noise(200_000);
  const has = (path) => () => exists(node, prefix + path);
  const doc = (await succeeds(node, 'POST', `${prefix}/docs`, { name })).json.id;
  const tag = JSON.stringify({ hash: '1'.repeat(64) });
  for (const [method, path, body, result, headers] of [
    ['PUT', `/blobs?tag=${name}`, content, `/tags/${name}`],
    ['PUT', `/tags/${name}-json`, tag, `/tags/${name}-json`, JSON_TYPE],
    ['PUT', `/images/${name}/1`, content, `/images/${name}/1`],
    ['PUT', `/docs/${doc}/entries/value`, content, `/docs/${doc}/entries/value`],
    ['POST', `/docs/${doc}/entries`, lines(80), `/docs/${doc}/entries/key%200.`],
  ]) await checkDigests(node, [method, prefix + path, body, headers], has(result));
  assert.equal((await get(node, `${prefix}/docs/${doc}/entries?prefix=key`)).items.length, 80);
  await checkDigests(node, ['DELETE', `${prefix}/tags/${name}`, ''], async () => !await has(`/tags/${name}`)());
}

async function checkResumable(node, prefix, name) {
  const content = noise(5 << 20); // more than one step of the spool
  const created = await succeeds(node, 'POST', `${prefix}/uploads?tag=${name}`, '',
    { ...TUS, 'upload-length': content.length });
  const path = `${prefix}/${created.headers.location}`;
  for (const [begin, end] of [[0, 300_000], [300_000, content.length]]) {
    const headers = { ...TUS, 'content-type': 'application/offset+octet-stream', 'upload-offset': begin };
    await checkDigests(node, ['PATCH', path, content.subarray(begin, end), headers], async () =>
      Number((await succeeds(node, 'HEAD', path, '', TUS)).headers['upload-offset']) !== begin);
  }
  await succeeds(node, 'PUT', `${prefix}/blobs/${(await get(node, path)).result.hash}`, content);
}

// Node.js cannot pass descriptors.
const PASS_DESCRIPTOR = `
import json, os, socket, sys
path, file, tag, digest = sys.argv[1:]
def call(head):
    s = socket.socket(socket.AF_UNIX)
    s.connect(path)
    s.sendall(f"{head}\\r\\nHost: localhost\\r\\nConnection: close\\r\\n\\r\\n".encode())
    return s
reply, [fd], *_ = socket.recv_fds(call("GET /api/v1/upload-options?channel=true HTTP/1.1"), 65536, 1)
channel = socket.socket(fileno=fd)
socket.send_fds(channel, [b"F"], [os.open(file, os.O_RDONLY)])
id = json.loads(reply.split(b"\\r\\n\\r\\n")[1])["channel"]
print(call(f"PUT /api/v1/blobs?tag={tag} HTTP/1.1\\r\\nContent-Length: 0\\r\\nContent-Digest: {digest}\\r\\n"
           "Content-Encoding: firn-sparse\\r\\nContent-Type: application/vnd.firn.sparse; "
           f"size={os.path.getsize(file)}; channel={id}").makefile().read().split("\\n\\n")[1])
`;

test('a cluster', async (t) => {
  const [a, b] = await startCluster(t, 2);
  const far = `/nodes/${b.id}/api/v1`;
  const doc = (await succeeds(a, 'POST', '/docs', { name: 'notes' })).json.id;
  await until('the other member responds', () => exists(a, `${far}/tags`));

  await t.test('no operation stores a form or an encoded body', async () => {
    const writes = [['PUT', '/cluster/kv/form'], ['PUT', `${far}/cluster/kv/form`], ['PUT', '/blobs'],
      ['POST', '/blob-batch'], ['PUT', '/images/form/1'], ['PUT', `/docs/${doc}/entries/form`],
      ['POST', `/docs/${doc}/entries`], ['PUT', '/collections'], ['PATCH', '/limits']];
    for (const write of writes) {
      for (const headers of [{ 'content-type': 'Multipart/Form-Data; boundary=b' }, { 'content-encoding': 'gzip' },
        { ...JSON_TYPE, 'content-encoding': ['identity', 'gzip'] }]) {
        await fails('unsupported_media_type', a, ...write, '{}', headers);
      }
    }
    await fails('unsupported_media_type', a, 'PUT', '/cluster/kv/form', sparseOf(noise(9)), SPARSE);
    await fails('kv_not_found', a, 'GET', '/cluster/kv/form');
    await succeeds(a, 'PUT', '/cluster/kv/form', 'v', { 'content-encoding': 'identity' });
  });

  await t.test('JSON with another type does not become a disk', async () => {
    const form = { 'content-type': 'application/x-www-form-urlencoded' };
    for (const [body, headers] of [['{"version":"1"}', form], ['{"verison":"1"}', form], ["'{version:1}'", form],
      ['{"version":"1"}', { 'content-type': 'text/plain;charset=UTF-8' }], ['{"version":"1"}', {}]]) {
      await fails('unsupported_media_type', a, 'PUT', '/images/typed/stable', body, headers);
    }
    await succeeds(a, 'PUT', '/images/typed/1', 'a disk', form);
    const promoted = await succeeds(a, 'PUT', '/images/typed/stable', { version: '1' },
      { 'content-type': 'application/merge-patch+json; charset=utf-8' });
    assert.equal(promoted.json.version, '1');
  });

  await t.test('a number with an integral value is an integer', async () => {
    const patch = (body) => [a, 'PATCH', '/limits', body, { 'content-type': 'application/merge-patch+json' }];
    const { json } = await succeeds(...patch('{"upload_bytes_per_s":1e9,"per_peer":{"upload_bytes_per_s":900000000.0}}'));
    assert.deepEqual([json.upload_bytes_per_s, json.per_peer.upload_bytes_per_s], [1e9, 9e8]);
    for (const number of ['1.5', '1e30', '-1.0']) await fails('invalid_request', ...patch(`{"upload_bytes_per_s":${number}}`));
  });

  await t.test('PUT and PATCH accept the response to GET, and refuse a misspelt field', async () => {
    async function sendBack(method, path, fields, node = a) {
      const before = await get(node, path);
      await succeeds(node, method, path, before);
      const after = await get(node, path);
      for (const field of fields) assert.deepEqual(after[field], before[field], `${path} ${field}`);
      const { json } = await fails('invalid_request', node, method, path, { ...before, misspelt: 1 });
      assert.equal(json.pointer, '/misspelt');
      assert.match(json.detail, new RegExp(`known fields are .*${fields[0]}`), path);
    }
    const { hash } = (await succeeds(a, 'PUT', '/blobs?tag=back', 'content')).json;
    await succeeds(a, 'PUT', '/images/os/1?os=linux&labels=a=b', 'disk');
    await succeeds(a, 'PUT', '/images/os/stable', { version: '1' });
    await succeeds(a, 'PATCH', '/cluster/settings', { label: 'rack=a', values: { 'log.level': 'debug' } });
    await succeeds(a, 'PUT', '/schedules', { items: [{ from: '01:00', to: '02:00', upload_bytes_per_s: 1e9 }] });
    await sendBack('PATCH', '/limits', ['per_peer', 'upload_bytes_per_s']);
    await sendBack('PUT', '/schedules', ['items']);
    await sendBack('PUT', '/tags/back', ['hash']);
    await sendBack('PUT', '/access', ['peers']);
    await sendBack('PUT', '/remote', ['enabled']);
    await sendBack('PUT', `/docs/${doc}/policy`, ['fetch']);
    await sendBack('PUT', '/images/os/stable', ['version']);
    await sendBack('PATCH', '/images/os/1', ['os', 'labels']);
    await until('the other member has the image', () => exists(b, '/images/os/1'));
    await sendBack('PUT', '/images/os/1', ['os', 'labels', 'hash'], b); // b lacks the disk

    const placement = '/images/os/1/placement';
    await sendBack('PUT', placement, ['replicas']);
    for (const policy of [{ replicas: 1, where: { rack: 'a' } }, { replicas: 'auto', minimum: 1, unused_after_s: 60 }]) {
      await succeeds(a, 'PUT', placement, policy);
      await sendBack('PUT', placement, ['replicas', 'auto', 'where']);
    }

    const { id } = (await succeeds(a, 'POST', '/transfers', { hash })).json;
    await a.ended(id);
    await sendBack('PATCH', `/transfers/${id}`, ['state']);
    await fails('transfer_ended', a, 'PATCH', `/transfers/${id}`, { state: 'completed', priority: 'low' });

    const settings = await get(a, '/cluster/settings');
    settings.items[0].value = 'warn';
    await succeeds(a, 'PATCH', '/cluster/settings', settings);
    assert.deepEqual((await get(a, '/cluster/settings')).items.map((s) => [s.label, s.value]), [['rack=a', 'warn']]);
  });

  await t.test('a body that does not match its digest has no effect', async () => {
    const folder = tempDir(t);
    for (const [prefix, name] of [['', 'near'], [far, 'far']]) {
      const has = (path) => () => exists(a, prefix + path);
      const count = async () => (await get(a, `${prefix}/blobs?limit=1000`)).items.length;
      await checkPlainWrites(a, prefix, name);
      await checkResumable(a, prefix, `${name}-resumed`);
      await checkDigests(a, ['PUT', `${prefix}/cluster/kv/${name}`, 'value'], has(`/cluster/kv/${name}`));
      await checkDigests(a, ['PUT', `${prefix}/blobs?tag=sparse`, sparseOf(noise(1000)), SPARSE], has('/tags/sparse'));
      const before = await count();
      await checkDigests(a, ['POST', `${prefix}/blob-batch`, batchOf([noise(10)])], async () => await count() > before);
      writeFileSync(join(folder, 'file'), noise(600_000));
      const tar = execFileSync('tar', ['-C', folder, '-c', 'file']);
      await checkDigests(a, ['PUT', `${prefix}/collections?tag=tar`, tar], async () => await count() > before + 1);
    }
  });

  await t.test('the forms of the header', async () => {
    const put = (headers, trailers) => [a, 'PUT', '/blobs', 'body', headers, trailers];
    const right = digestOf('body');
    const { json } = await fails('digest_mismatch', ...put({ 'repr-digest': WRONG, 'content-digest': right }));
    assert.ok(json.detail.includes(right), json.detail);
    await fails('digest_mismatch', ...put({ 'content-digest': ['crc32c=:AAAA:', WRONG] }));
    for (const value of ['sha-256=abc', `${right},`, `sha-256=:${createHash('sha256').digest('hex')}:`]) {
      await fails('bad_request', ...put({ 'content-digest': value }));
    }
    await succeeds(...put({ 'transfer-encoding': 'chunked', trailer: 'Content-Digest' }, { 'content-digest': right }));
    const { hash } = (await succeeds(...put({ 'content-digest': `crc32c=:AAAA:;p="a,b", ${right}` }))).json;
    await fails('digest_mismatch', a, 'PUT', `/blobs/${hash}`, 'body', { expect: '100-continue', 'content-digest': WRONG });
  });

  await t.test('the checksums of other stores are checked, and one that cannot be checked is refused', async () => {
    const put = (headers, trailers) => [a, 'PUT', '/blobs?tag=summed', 'summed', headers, trailers];
    const chunked = { 'transfer-encoding': 'chunked' };
    const fieldsOf = (bytes) => {
      const sum = (algorithm, encoding = 'base64') => createHash(algorithm).update(bytes).digest(encoding);
      return [['content-md5', sum('md5')], ['content-digest', `md5=:${sum('md5')}:`], ['content-digest', `sha256=:${sum('sha256')}:`],
        ['digest', `UNIXsum=30637, SHA=${sum('sha1')}`], ['upload-checksum', `sha1 ${sum('sha1')}`],
        ['x-amz-checksum-sha256', sum('sha256')], ['x-checksum-sha256', sum('sha256', 'hex')], ['x-checksum-md5', sum('md5', 'hex')]];
    };
    for (const [name, value] of fieldsOf('other bytes')) await fails('digest_mismatch', ...put({ [name]: value }));
    const [[, md5]] = fieldsOf('other bytes');
    await fails('digest_mismatch', ...put({ ...chunked, trailer: 'X-Other, Content-MD5' }, { 'content-md5': md5 }));
    for (const fields of [[{ 'content-digest': 'crc32c=:AAAA:' }], [{ 'x-amz-checksum-crc32': 'AAAAAA==' }], [{ 'x-checksum-blake3': '00' }],
      [chunked, { 'content-digest': WRONG }], [{ ...chunked, trailer: 'Content-Digest' }, { 'content-digest': `md5=:${md5}:` }]])
      assert.match((await fails('bad_request', ...put(...fields))).headers['want-content-digest'], /sha-256/);
    assert.match((await fails('bad_request', ...put({ 'x-checksum-md5': md5 }))).json.detail, /in hex/);
    await fails('bad_request', ...put({ 'x-checksum-sha256': '' })); // an unset variable of a script
    assert.equal(await exists(a, '/tags/summed'), false);
    for (const [name, value] of fieldsOf('summed')) await succeeds(...put({ [name]: value, 'x-amz-checksum-crc32': 'AAAAAA==' }));
    await succeeds(...put({ 'x-checksum-deploy': 'false' }));
  });
});

test('the digest of a passed descriptor covers the file', async (t) => {
  const socket = join(tempDir(t), 'firn.sock');
  const node = await Firnd.start(t, { args: [`--http.listen=127.0.0.1:0,unix:${socket}`] });
  const file = join(node.dir, 'passed');
  const content = noise(200_000);
  writeFileSync(file, content);
  const pass = async (digest) => JSON.parse((await promisify(execFile)('python3',
    ['-c', PASS_DESCRIPTOR, socket, file, 'passed', digest])).stdout);
  assert.equal((await pass(WRONG)).code, 'digest_mismatch');
  assert.equal(await exists(node, '/tags/passed'), false);
  await succeeds(node, 'PUT', `/blobs/${(await pass(digestOf(content))).hash}`, content);
});
