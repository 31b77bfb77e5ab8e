// The tus protocol, request by request, and its contract.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { appendFileSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';

import { startCluster } from '../lib/cluster.mjs';
import { Contract } from '../lib/contract.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { setPassword } from '../lib/login.mjs';
import { answers, Raw } from '../lib/raw.mjs';
import { fileOf } from '../lib/stored.mjs';
import { BUFFERED, untilWritten, uploadFiles } from '../lib/uploads.mjs';
import { until } from '../lib/wait.mjs';

const MiB = 1 << 20;
const API = '/api/v1';
const TUS = { 'tus-resumable': '1.0.0' };
const TYPE = 'application/offset+octet-stream';
const contract = new Contract();

const metadata = (pairs) => Object.entries(pairs)
  .map(([key, value]) => `${key} ${Buffer.from(value).toString('base64')}`).join(',');

/** The requests of one login. `kind` is '' or 'Image'. */
function client(node, kind = '', token = undefined) {
  const { expect } = contract.calls(() => node);
  const endpoint = `${API}/${kind ? 'image-' : ''}uploads`;
  const headers = { ...TUS, ...(token && { authorization: `Bearer ${token}` }) };
  const post = (status, size, query = '', more = {}) => expect(status, `create${kind}Upload`,
    endpoint + query, { headers: { ...headers, 'upload-length': size, ...more } });
  const head = (path) => node.call('HEAD', path, { headers });
  return {
    post,
    head,
    create: async (...args) => `${API}/${(await post(201, ...args)).headers.get('location')}`,
    patch: (status, path, offset, body, more = {}) => expect(status, `continue${kind}Upload`, path,
      { body, headers: { ...headers, 'upload-offset': offset, 'content-type': TYPE, ...more } }),
    offset: async (path) => Number((await head(path)).headers.get('upload-offset')),
    get: async (path, status = 200) => (await expect(status, `get${kind}Upload`, path, { headers })).body,
    delete: (path, status = 204) => expect(status, `delete${kind}Upload`, path, { headers }),
    list: async (status = 200) => (await expect(status, `list${kind}Uploads`, endpoint, { headers })).body.items,
  };
}

/** Begins a PATCH of all of `bytes`, and sends only the first `part` of them. */
async function stall(t, node, path, bytes, part) {
  const raw = await Raw.open(node.http);
  t.after(() => raw.close());
  await raw.send(`PATCH ${path} HTTP/1.1\r\nHost: localhost\r\nTus-Resumable: 1.0.0\r\n` +
    `Upload-Offset: 0\r\nContent-Type: ${TYPE}\r\nContent-Length: ${bytes.length}\r\n\r\n`);
  await raw.send(bytes.subarray(0, part));
  await untilWritten(node, part);
  return raw;
}

async function assertStored(node, tus, path, bytes) {
  const { result, offset } = await tus.get(path);
  assert.equal(offset, bytes.length);
  assert.ok((await node.getBytes(result.hash)).equals(bytes));
  assert.equal((await node.addBytes(bytes)).hash, result.hash);
  return result;
}

/** Returns a token for each scope, named like it. Afterwards, the node requires a login. */
async function requireTokens(node, ...scopes) {
  const tokens = [];
  for (const scope of scopes) {
    const json = { name: scope.replace(':', '-'), scopes: [scope] };
    tokens.push((await node.api('POST', '/tokens', { json })).token);
  }
  await setPassword(node);
  return tokens;
}

test('an upload in parts has the name, tag and holes of a plain one', async (t) => {
  const node = await Firnd.start(t);
  const tus = client(node);
  const options = await node.call('OPTIONS', `${API}/uploads`);
  assert.equal(options.headers.get('tus-version'), '1.0.0');
  assert.equal(options.headers.get('tus-extension'), 'creation,termination,expiration');

  const bytes = Buffer.concat([randomBytes(MiB), Buffer.alloc(4 * MiB), randomBytes(77)]);
  const given = metadata({ filename: 'ä disk.img', tag: 'ignored', other: 'kept' });
  const path = await tus.create(bytes.length, '?tag=a%26b', { 'upload-metadata': given });
  const first = await tus.patch(204, path, 0, bytes.subarray(0, 1000));
  assert.equal(first.headers.get('upload-offset'), '1000');
  assert.equal(first.headers.get('tus-resumable'), '1.0.0');
  const { headers } = await tus.head(path);
  assert.deepEqual(['upload-offset', 'upload-length', 'upload-metadata', 'cache-control']
    .map((name) => headers.get(name)), ['1000', String(bytes.length), given, 'no-store']);
  assert.deepEqual((await tus.list()).map(({ offset }) => offset), [1000]);

  const { ino } = statSync(uploadFiles(node, '.data')[0]);
  const last = await node.call('POST', path, {
    body: bytes.subarray(1000),
    headers: { ...TUS, 'x-http-method-override': 'PATCH', 'upload-offset': 1000, 'content-type': TYPE },
  });
  assert.equal(last.status, 204);
  const { hash, created } = await assertStored(node, tus, path, bytes);
  assert.equal(created, true);
  const [blob] = (await node.blobs()).items;
  assert.deepEqual([blob.tags, blob.names], [['a&b'], ['ä disk.img']]);
  assert.equal(statSync(fileOf(node, hash)).ino, ino, 'the content was not copied');
  assert.ok(statSync(fileOf(node, hash)).blocks * 512 < 2 * MiB);
  assert.deepEqual([await tus.list(), uploadFiles(node, '.data')], [[], []]);

  await tus.delete(path);
  await tus.get(path, 404);
  assert.ok((await node.getBytes(hash)).equals(bytes));
  await assertStored(node, tus, await tus.create(0), Buffer.alloc(0));
});

test('invalid requests are refused, and change nothing', async (t) => {
  const node = await Firnd.start(t, { args: ['--http.max_upload_bytes=1000'] });
  const tus = client(node);
  assert.equal((await node.call('OPTIONS', `${API}/uploads`)).headers.get('tus-max-size'), '1000');
  const old = await tus.post(412, 1, '', { 'tus-resumable': '0.2.2' });
  assert.equal(old.headers.get('tus-version'), '1.0.0');
  await tus.post(413, 1001);
  for (const size of ['', '-1', '1e3', '9'.repeat(19)]) await tus.post(400, size);
  for (const query of ['?tag=', '?name=a/b', '?keep=no', '?hash=1', '?allocated=x']) await tus.post(400, 1, query);
  for (const text of ['tag !', 'tag YQ==,,', metadata({ tag: '\n' }), metadata({ filename: 'a/b' })])
    await tus.post(400, 1, '', { 'upload-metadata': text });
  await tus.post(409, 1, '?tag=image:debian:1');
  assert.deepEqual(uploadFiles(node), []);

  const path = await tus.create(6);
  await tus.patch(204, path, 0, 'abc');
  assert.equal((await tus.patch(409, path, 2, 'x')).body.code, 'upload_conflict');
  await tus.patch(400, path, 'x', 'x');
  await tus.patch(413, path, 3, 'xxxx');
  await tus.patch(415, path, 3, 'x', { 'content-type': 'text/plain' });
  await tus.patch(415, path, 3, 'x', { 'content-encoding': 'gzip' });
  await tus.patch(404, `${path}0`, 3, 'x');
  await tus.patch(204, path, 3, 'def');
  const { hash } = await assertStored(node, tus, path, Buffer.from('abcdef'));
  await tus.patch(413, path, 6, 'x');

  const wrong = await tus.create(3, `?hash=${hash}`);
  assert.equal((await tus.patch(422, wrong, 0, 'xyz')).body.code, 'hash_mismatch');
  await tus.delete(wrong, 404);
  assert.equal((await node.blobs()).items.length, 1);
});

test('a new request takes over from a connection that is still open', async (t) => {
  const node = await Firnd.start(t);
  const tus = client(node);
  const bytes = randomBytes(6 * MiB);
  const path = await tus.create(bytes.length);
  const raw = await stall(t, node, path, bytes, 5 * MiB);
  const offset = await tus.offset(path);
  assert.ok(offset >= 5 * MiB - BUFFERED && offset <= 5 * MiB, `${offset}`);
  await raw.send(Buffer.alloc(1000, 1));
  await until('the old request is refused', () => raw.text.startsWith('HTTP/1.1 409'));
  raw.close();
  await tus.patch(204, path, offset, bytes.subarray(offset));
  await assertStored(node, tus, path, bytes);
});

test('uploads continue after kill -9 at any offset, and results are kept', async (t) => {
  const node = await Firnd.start(t);
  const tus = client(node);
  const sparse = Buffer.concat([Buffer.alloc(2 * MiB), randomBytes(5000), Buffer.alloc(3 * MiB + 1)]);
  const cases = [[10, 16_384], [16_384, 16_385], [16_385, 40_000], [32_768, 32_769], [300_001, MiB]]
    .map(([offset, size]) => ({ offset, bytes: randomBytes(size) }))
    .concat([MiB + 3, 4 * MiB].map((offset) => ({ offset, bytes: sparse })));
  const large = randomBytes(6 * MiB);
  const running = await tus.create(large.length);
  await stall(t, node, running, large, 5 * MiB);
  for (const one of cases) {
    one.path = await tus.create(one.bytes.length);
    await tus.patch(204, one.path, 0, one.bytes.subarray(0, one.offset));
  }
  const written = statSync(uploadFiles(node, `${running.slice(-32)}.data`)[0]).size;

  await node.killAndRestart();
  const offset = await tus.offset(running);
  assert.ok(offset >= written && written > 0, 'bytes that were not acknowledged are kept too');
  cases.push({ offset, bytes: large, path: running });
  for (const one of cases) {
    assert.equal(await tus.offset(one.path), one.offset);
    await tus.patch(204, one.path, one.offset, one.bytes.subarray(one.offset));
  }

  await node.killAndRestart();
  for (const { path, bytes } of cases) {
    assert.equal(await tus.offset(path), bytes.length);
    await assertStored(node, tus, path, bytes);
  }
});

test('after a restart of the machine, only acknowledged bytes are trusted', async (t) => {
  const node = await Firnd.start(t);
  const tus = client(node);
  const bytes = Buffer.concat([randomBytes(50_000), Buffer.alloc(50_000)]);
  const [path, full] = [await tus.create(bytes.length), await tus.create(50_001)];
  for (const one of [path, full]) await tus.patch(204, one, 0, bytes.subarray(0, 50_000));
  await node.kill9();
  const file = (upload, suffix) => uploadFiles(node, upload.slice(-32) + suffix)[0];
  const record = JSON.parse(readFileSync(file(path, '.json')));
  writeFileSync(file(path, '.json'), JSON.stringify({ ...record, boot: 'another' }));
  appendFileSync(file(path, '.data'), randomBytes(20_000));
  // This upload had all its bytes, but the node was killed before it stored them.
  appendFileSync(file(full, '.data'), Buffer.alloc(1));
  writeFileSync(file(path, '.data').replace(path.slice(-32), '0'.repeat(32)), 'without a record');

  await node.restart();
  assert.equal(uploadFiles(node).length, 4);
  for (const [one, size] of [[path, bytes.length], [full, 50_001]]) {
    assert.equal(await tus.offset(one), 50_000);
    await tus.patch(204, one, 50_000, bytes.subarray(50_000, size));
    await assertStored(node, tus, one, bytes.subarray(0, size));
  }
});

test('an image gets the checks and the metadata of a plain upload', async (t) => {
  const node = await Firnd.start(t);
  const tus = client(node, 'Image');
  const bytes = randomBytes(100_000);
  const path = await tus.create(bytes.length, '?image=debian&labels=a=b',
    { 'upload-metadata': metadata({ version: '13', os: 'linux', filename: 'ignored' }) });
  await tus.patch(204, path, 0, bytes.subarray(0, 70_000));
  assert.equal((await tus.list()).length, 1);
  await node.stopAndRestart();
  await tus.patch(204, path, 70_000, bytes.subarray(70_000));
  const result = await assertStored(node, tus, path, bytes);
  contract.checkData('Image', result);
  const image = await node.api('GET', '/images/debian/13');
  assert.deepEqual([image.hash, image.os, image.labels], [result.hash, 'linux', { a: 'b' }]);

  for (const query of ['', '?image=debian', '?image=a/b&version=1', '?image=a&version=1&format=x'])
    await tus.post(400, 1, query);
  const mislabelled = await tus.create(bytes.length, '?image=debian&version=14&format=qcow2');
  assert.equal((await tus.patch(422, mislabelled, 0, bytes)).body.code, 'image_refused');
  await tus.delete(mislabelled, 404);
  await tus.get(mislabelled, 404);
  await until('the refused upload is deleted', () => uploadFiles(node, `${mislabelled.slice(-32)}.json`).length === 0);

  await node.api('PUT', '/images/debian/stable', { json: { version: '13' } });
  for (const [size, query, code] of [
    [3, 'stable', 'image_word_taken'], [3, 'latest', 'image_word_taken'], [3, '13', 'image_exists'],
    [bytes.length, `13&hash=${(await node.addBytes('other')).hash}`, 'image_exists'],
  ]) assert.equal((await tus.post(409, size, `?image=debian&version=${query}`)).body.code, code);
  assert.deepEqual(await tus.list(), []);
  await tus.delete(await tus.create(bytes.length, `?image=debian&version=13&hash=${result.hash}`));

  // A client that missed the refusal must not take the upload for finished.
  const other = await tus.create(3, '?image=debian&version=15');
  await node.api('PUT', '/images/debian/15', { json: { hash: result.hash } });
  assert.equal((await tus.patch(409, other, 0, 'abc')).body.code, 'image_exists');
  assert.equal(await tus.offset(other), 2);
  assert.equal((await tus.patch(409, other, 2, 'c')).body.code, 'image_exists');
  await node.api('DELETE', '/images/debian/15');
  await tus.patch(204, other, 2, 'c');
  await assertStored(node, tus, other, Buffer.from('abc'));
});

test('only the creator continues an upload, and an administrator may delete it', async (t) => {
  const node = await Firnd.start(t);
  const [own, other, images, root] = await requireTokens(node, 'blobs:write', 'operator', 'images:write', 'admin');
  const path = await client(node, '', own).create(2);
  const [otherUser, admin] = [client(node, '', other), client(node, '', root)];
  for (const tus of [otherUser, admin]) {
    assert.equal((await tus.head(path)).status, 404);
    await tus.patch(404, path, 0, 'xx');
  }
  await otherUser.get(path, 404);
  await otherUser.delete(path, 404);
  assert.deepEqual(await otherUser.list(), []);
  assert.deepEqual((await admin.list()).map((u) => [u.creator, u.own]), [['token blobs-write', false]]);
  await admin.delete(path);

  await client(node, '', images).list(403);
  await client(node, 'Image', own).list(403);
  const image = await client(node, 'Image', other).create(2, '?image=a&version=1');
  await otherUser.patch(404, image.replace('image-', ''), 0, 'xx');
});

test('uploads are limited in space and number', async (t) => {
  const node = await Firnd.start(t, { args: ['--store.quota=4MiB'] });
  const tus = client(node);
  await tus.post(507, 5 * MiB);
  const [path, second] = [await tus.create(3 * MiB), await tus.create(3 * MiB)];
  await tus.patch(204, path, 0, randomBytes(2 * MiB));
  await tus.patch(507, second, 0, 'x');
  await node.stopAndRestart();
  await tus.post(507, 3 * MiB);
  await tus.delete(path);
  await tus.patch(204, second, 0, randomBytes(3 * MiB));

  await Promise.all(Array.from({ length: 64 }, () => tus.create(1)));
  assert.equal((await tus.post(409, 1)).body.code, 'too_many_uploads');
  const [other] = await requireTokens(node, 'blobs:write');
  await client(node, '', other).create(1);
});

test('an abandoned upload expires', async (t) => {
  const node = await Firnd.start(t, { args: ['--http.upload_expiry=1s'] });
  const tus = client(node);
  const { headers } = await tus.post(201, 2);
  assert.ok(Date.parse(headers.get('upload-expires')) <= Date.now() + 1000);
  await until('its files are deleted', () => uploadFiles(node).length === 0);
  await tus.patch(404, `${API}/${headers.get('location')}`, 0, 'ab');
});

test('a PUT of a stored hash is answered before its body, if the caller may read it', async (t) => {
  const node = await Firnd.start(t);
  /** Returns the first response. After "100 Continue", `body` is sent for the second one. */
  async function put(target, body, token) {
    const raw = await Raw.open(node.http);
    t.after(() => raw.close());
    await raw.send(`PUT ${API}/blobs/${target} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n${
      token ? `Authorization: Bearer ${token}\r\n` : ''
    }Expect: 100-continue\r\nContent-Length: ${body.length}\r\n\r\n`);
    await until('the first response', () => raw.text.includes('\r\n\r\n'));
    const isSent = raw.text.startsWith('HTTP/1.1 100');
    if (isSent) await raw.send(body);
    const text = await raw.rest();
    return [isSent, answers(text.slice(text.lastIndexOf('HTTP/1.1 ')))[0].status];
  }
  for (const size of [10, 100_000]) {
    const bytes = randomBytes(size);
    const { hash } = await node.addBytes(bytes);
    assert.deepEqual(await put(`${hash}?tag=t&name=n`, bytes), [false, 200]);
    const [blob] = (await node.blobs({ tag: 't' })).items;
    assert.deepEqual([blob.hash, blob.names], [hash, ['n']]);
    assert.deepEqual(await put(hash, bytes.subarray(1)), [true, 422]);
    await node.remove(hash, { force: true });
    assert.deepEqual(await put(hash, bytes), [true, 201]);
  }
  const { hash } = await node.addBytes('secret');
  const [writer, operator] = await requireTokens(node, 'blobs:write', 'operator');
  assert.deepEqual(await put(hash, Buffer.from('guess!'), writer), [true, 422]);
  assert.deepEqual(await put(hash, Buffer.from('secret'), operator), [false, 200]);
});

test('the listings of bases', async (t) => {
  const [node] = await startCluster(t, 1);
  const { expect } = contract.calls(() => node);
  const body = randomBytes(300_000);
  await node.api('PUT', '/configs/app?kind=file', { body });
  await node.api('PUT', '/blobs?name=disk', { body });
  const { hash } = await node.api('PUT', '/images/web/1', { body });
  for (const [id, path] of [['getUploadBase', 'upload-base?path=disk&'], ['getImageUploadBase', 'images/web/2/upload-base?'],
    ['getRevisionUploadBase', 'configs/app/upload-base?']]) {
    assert.equal((await expect(200, id, `${API}/${path.slice(0, -1)}`)).body.toString('hex', 0, 32), hash);
    await expect(400, id, `${API}/${path}allocated=much`);
  }
  await expect(204, 'getUploadBase', `${API}/upload-base?path=other`);
  await expect(204, 'getImageUploadBase', `${API}/images/web/2/upload-base?allocated=4096`);
});

test('every operation was called with good and with bad input', () => {
  assert.deepEqual(contract.missing((tags) => tags.includes('uploads')), { good: [], bad: [] });
});
