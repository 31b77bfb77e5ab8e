// A version whose content is made from its parent and a patch.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { closeSync, openSync, readdirSync, writeSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';

import { startWithSecret } from '../lib/cluster.mjs';
import { random } from '../lib/content.mjs';
import { MIB } from '../lib/disk_image.mjs';
import { PASSWORD } from '../lib/login.mjs';
import { parentQuery, patchOf, record } from '../lib/patch.mjs';
import { asOwner } from '../lib/released.mjs';
import { until } from '../lib/wait.mjs';

const GROUP = 16384;

const pathOf = ({ name, version, hash }, target = 'web/1') =>
  `/api/v1/images/${target}/patch?${new URLSearchParams(parentQuery({ name, version, hash }))}`;
const parentOf = ({ name, version, hash }) => ({ name, version, hash });
const untilListed = (node, ref) => until(`${ref} is listed`,
  async () => (await node.call('GET', `/api/v1/images/${ref}`)).status === 200);
const readDisk = async (node, ref) =>
  Buffer.from(await (await fetch(node.url(`/api/v1/images/${ref}/disk`))).arrayBuffer());
const temporaryFiles = (node) => readdirSync(join(node.dir, 'blobs/tmp'));

function apply(base, parts) {
  let at = 0;
  return Buffer.concat(parts.map(([kind, content]) => {
    const begin = at;
    at += content.length ?? content;
    return kind === 'D' ? content : kind === 'Z' ? Buffer.alloc(content) : base.subarray(begin, at);
  }));
}

/** The patch must give the blob that an upload of the same bytes gives, with a valid tree. */
async function checkPatch(node, image, base, parts) {
  const { body: made } = await node.call('POST', pathOf(image), patchOf(parts));
  const what = `${JSON.stringify(made)}: ${parts.map(([kind, it]) => kind + (it.length ?? it))}`;
  assert.ok(made.hash, what);
  assert.equal((await node.api('POST', `/blobs/${made.hash}/verify`)).bad_bytes, 0, what);
  assert.equal((await node.api('POST', '/blobs?keep=cache', { body: apply(base, parts) })).hash, made.hash, what);
  return made;
}

test('patches', async (t) => {
  const [a, b] = await startWithSecret(t, {}, { args: ['--store.quota=12MiB'] });
  await b.connect(a.peer);
  const base = Buffer.alloc(20 * MIB + 1000);
  for (const [at, size] of [[0, 2 * MIB], [3 * MIB + 4096, 100], [15 * MIB, 2 * MIB], [20 * MIB, 1000]])
    randomBytes(size).copy(base, at);
  await a.addUnreplicatedImage('debian:1', base);
  const debian = await a.api('GET', '/images/debian/1');
  const change = [['C', MIB], ['D', randomBytes(65536)], ['C', base.length - MIB - 65536], ['Z', MIB]];

  await t.test('records of any alignment and parents of any size give the exact bytes', async () => {
    const next = random(57);
    const pick = (list) => list[Math.floor(next() * list.length)];
    for (const size of [100, GROUP, GROUP + 1, 2 * GROUP, 600_000]) {
      const bytes = randomBytes(size).fill(0, size >> 2, size >> 1);
      const image = await a.api('PUT', `/images/small/${size}`, { body: bytes });
      await checkPatch(a, image, bytes, [['C', size], ['D', randomBytes(1)]]);
      await checkPatch(a, image, bytes, [['C', Math.min(size, GROUP)]]);
      for (let round = 0; round < 2; round++) {
        const parts = [];
        for (let at = 0, length; at < size; at += length) {
          length = Math.min(size - at, pick([0, 1, 4096, GROUP - at % GROUP, GROUP, 100_000]));
          const kind = pick('CCDZ');
          parts.push([kind, kind === 'D' ? randomBytes(length) : length]);
        }
        await checkPatch(a, image, bytes, parts);
      }
    }
    // So many records make the node pause within the body.
    await checkPatch(a, debian, base, Array.from({ length: 600 }, () => ['C', 100]));
    assert.equal((await checkPatch(a, debian, base, [['C', base.length]])).created, false);
  });

  await t.test('a malformed or incomplete patch makes nothing', async () => {
    const { headers } = patchOf([['Z', 50 * MIB]]);
    for (const records of [
      [record('C', 0, 20 * MIB)],
      [record('C', 0, 50 * MIB)],
      [record('C', 0, MIB), record('Z', MIB + 1, 49 * MIB - 1)],
      [record('C', 0, MIB), record('Z', MIB - 1, 49 * MIB + 1)],
      [record('C', 0, 2n ** 64n - 1n)],
      [record('Z', 0, 50 * MIB), record('Z', 50 * MIB, 1)],
      [record('Z', 0, 50 * MIB), Buffer.from('C')],
      [record('S', 0, 1), Buffer.from('x')],
    ]) assert.equal((await a.call('POST', pathOf(debian), { headers, body: Buffer.concat(records) })).status, 400);
    assert.equal((await a.call('POST', '/api/v1/blobs', patchOf([['C', 1]]))).status, 400);

    const cut = request(a.url(pathOf(debian)), { method: 'POST', headers }).on('error', () => {});
    await until('no temporary file is left', () => temporaryFiles(a).length === 0);
    cut.write(Buffer.concat([record('C', 0, 20 * MIB), record('Z', 20 * MIB, 1)]));
    await until('the node has begun to copy', () => temporaryFiles(a).length > 0);
    cut.destroy();
    await until('the copy is removed', () => temporaryFiles(a).length === 0);
  });

  await t.test('a node without the parent refuses, and respects its quota once it has it', async () => {
    await untilListed(b, 'debian/1');
    assert.equal((await b.call('POST', pathOf(debian), patchOf(change))).body.code, 'blob_partial');
    assert.ok(base.equals(await readDisk(b, 'debian/1')));
    await until('the parent is complete', async () => (await b.status(debian.hash)).state === 'complete');
    const { hash } = await b.addBytes(randomBytes(5 * MIB));
    assert.equal((await b.call('POST', pathOf(debian), patchOf(change))).status, 507);
    await b.remove(hash, { force: true });
  });

  await t.test('a refused image or patch does not block its space', async () => {
    const upload = (ref) => b.call('PUT', `/api/v1/images/${ref}`, { body: randomBytes(5 * MIB) });
    const patch = (ref) => b.api('POST', pathOf(debian, ref).slice('/api/v1'.length), patchOf([['D', randomBytes(5 * MIB)]]));
    const taken = await b.api('PUT', '/images/taken/1', { body: randomBytes(MIB) });
    assert.equal((await upload('taken/1')).status, 409);
    assert.equal((await upload('taken/1')).status, 409);
    await patch('taken/1');
    const { hash } = await patch('taken/2');
    assert.equal((await b.call('PUT', '/api/v1/images/taken/1', { json: { hash } })).status, 409);
    assert.equal((await upload('taken/2')).status, 201);
    await b.api('DELETE', '/images/taken/2');
    await until('the removed image is evictable', async () => (await upload('taken/1')).status === 409);
    assert.equal((await b.status(taken.hash)).state, 'complete');
  });

  await t.test('another node uses the parent as its base, although the name differs', async () => {
    const { hash } = await checkPatch(a, debian, base, change);
    const parent = parentOf(debian);
    assert.equal((await a.call('PUT', '/api/v1/images/web/1',
      { json: { hash, parent: { ...parent, name: 'a b' } } })).status, 400);
    const web = await a.api('PUT', '/images/web/1', { json: { hash, parent } });
    assert.deepEqual(web.parent, parent);
    assert.ok(web.allocated_size < 5 * MIB, 'holes stay holes');
    assert.deepEqual((await a.api('PUT', '/images/web/1', { json: web })).parent, parent);
    await untilListed(b, 'web/1');
    assert.match(await b.output(['images', 'show', 'web:1']), /parent\s+debian:1/);
    await b.succeed(['images', 'prefetch', 'web:1']);
    const done = await b.ended((await b.api('GET', '/transfers')).items.find((it) => it.hash === hash).id);
    assert.deepEqual([done.state, done.base], ['completed', debian.hash]);
    assert.ok(done.bytes_wire < MIB / 4, JSON.stringify(done));
  });

  await t.test('a parent that is not an image is not used as a base', async () => {
    const secret = randomBytes(MIB);
    const file = await b.api('POST', '/blobs', { body: secret });
    const { hash } = await a.api('PUT', '/images/guess/1', { body: Buffer.concat([secret, Buffer.from('x')]) });
    await a.api('PATCH', '/images/guess/1', { json: { parent: { name: 'none', version: '1', hash: file.hash } } });
    await untilListed(b, 'guess/1');
    await until('the parent is listed', async () => (await b.api('GET', '/images/guess/1')).parent);
    await b.succeed(['images', 'prefetch', 'guess:1']);
    const done = await b.ended((await b.api('GET', '/transfers')).items.find((it) => it.hash === hash).id);
    assert.deepEqual([done.state, done.bytes_copied], ['completed', 0]);
  });

  await t.test('damage in the parent is refused, and reading its disk repairs it', async () => {
    const parts = [['D', randomBytes(10)], ['C', base.length - 10]];
    for (const offset of [100, 16 * MIB]) {
      const fd = openSync(join(a.dir, 'blobs', debian.hash.slice(0, 2), `${debian.hash}.data`), 'r+');
      writeSync(fd, 'damage', offset);
      closeSync(fd);
      assert.equal((await a.call('POST', pathOf(debian), patchOf(parts))).body.code, 'blob_partial');
      assert.ok(base.equals(await readDisk(a, 'debian/1')));
    }
    await checkPatch(a, debian, base, parts);
  });

  await t.test('a token with name rules can publish its result, and nothing else', async () => {
    const options = asOwner(a);
    await a.api('PUT', '/users/admin', { json: { password: PASSWORD }, ...options });
    const { token } = await a.api('POST', '/tokens',
      { json: { name: 'ci', scopes: [], rules: ['images:write=ci-*', 'images:read=debian'] }, ...options });
    const call = (method, path, more) =>
      a.call(method, path, { ...more, headers: { ...more?.headers, authorization: `Bearer ${token}` } });
    const web = await a.api('GET', '/images/web/1', options);
    const patch = patchOf([['C', MIB], ['D', randomBytes(10)]]);
    assert.equal((await call('POST', pathOf(debian), patch)).status, 403);
    assert.equal((await call('POST', pathOf(web, 'ci-a/1'), patch)).status, 403);
    assert.equal((await call('POST', pathOf({ ...debian, hash: web.hash }, 'ci-a/1'), patch)).status, 404);
    const { hash } = (await call('POST', pathOf(debian, 'ci-a/1'), patch)).body;
    assert.equal((await call('GET', `/api/v1/images/ci-a/1/statement?hash=${hash}`)).status, 200);
    assert.equal((await call('PUT', '/api/v1/images/ci-b/1', { json: { hash } })).status, 403);
    assert.equal((await call('PUT', '/api/v1/images/ci-a/1', { json: { hash: web.hash } })).status, 403);
    assert.equal((await call('PUT', '/api/v1/images/ci-a/1', { json: { hash } })).status, 201);
  });
});
