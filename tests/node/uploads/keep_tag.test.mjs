// Uploads with keep=tag: only the tag holds the content, so a replaced version becomes a cached file.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';

import { formCluster, startNode, startNodes, untilLinked } from '../lib/cluster.mjs';
import { batchOf, writeFiles } from '../lib/content.mjs';
import { Contract } from '../lib/contract.mjs';
import { setPassword } from '../lib/login.mjs';
import { patchOf } from '../lib/patch.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const MiB = 1 << 20;
const OPEN = '--access.peers=anyone';
/** The store has these in its database, in a pack or in files, and in files. */
const SIZES = [100, 40_000, MiB];
const TUS = { 'tus-resumable': '1.0.0' };
const PART = { ...TUS, 'content-type': 'application/offset+octet-stream' };

const put = async (node, query, body) => (await node.api('PUT', `/blobs?${query}`, { body })).hash;
const store = (node, tag, body) => put(node, `tag=${tag}&keep=tag`, body);
const replace = (node, tag) => store(node, tag, randomBytes(50));
const read = (node, tag, query = '') => node.api('GET', `/tags/${tag}/content${query}`);

/** Deletes all cached files, and returns whether the node still has the blob. */
async function survivesPrune(node, hash) {
  await node.api('POST', '/storage/prune');
  return (await node.blobs({ limit: 1000 })).items.some((blob) => blob.hash === hash);
}

/** The tag gives `bytes`, and is their only hold. */
async function assertHeldByTag(node, tag, bytes) {
  const { hash } = await node.api('GET', `/tags/${tag}`);
  assert.ok(await survivesPrune(node, hash), 'the tag holds its content');
  assert.ok((await read(node, tag)).equals(bytes));
  await replace(node, tag);
  assert.ok((await node.getBytes(hash)).equals(bytes), 'a replaced version is readable until its eviction');
  await until('the replaced version is deleted', async () => !await survivesPrune(node, hash));
}

async function createUpload(node, query, length, headers = {}) {
  const answer = await node.call('POST', `/api/v1/uploads?${query}`, { headers: { ...TUS, 'upload-length': length, ...headers } });
  assert.equal(answer.status, 201);
  return `/${answer.headers.get('location')}`;
}

test('a nightly upload needs space for two versions, and evicts nothing that was added in another way', async (t) => {
  const node = await startNode(t, { args: ['--store.quota=7MiB'] });
  const named = randomBytes(2 * MiB);
  const hash = await put(node, 'name=kept.bin', named);
  let night;
  for (night of [named, ...Array.from({ length: 7 }, () => randomBytes(2 * MiB))]) await store(node, 'backup.tar', night);

  const refused = await node.call('PUT', '/api/v1/blobs?tag=backup.tar&keep=tag', { body: randomBytes(4 * MiB) });
  assert.equal(refused.body.code, 'no_space');
  await node.succeed(['prune']);
  assert.equal((await node.blobs()).items.length, 2);
  assert.ok((await node.getBytes(hash)).equals(named));
  assert.ok((await node.succeed(['get', 'backup.tar', '-o', '-'])).bytes.equals(night));
});

test('each kind of upload is held only by its tag', async (t) => {
  const node = await startNode(t);

  for (const size of SIZES) {
    await t.test(`${size} bytes, on each route, and twice`, async () => {
      for (const method of ['POST', 'PUT']) {
        const body = randomBytes(size);
        for (const status of [201, 200])
          assert.equal((await node.call(method, '/api/v1/blobs?tag=plain&keep=tag', { body })).status, status);
        await assertHeldByTag(node, 'plain', body);
      }
      const body = randomBytes(size);
      const hash = await put(node, '', body);
      await node.remove(hash);
      await node.api('PUT', `/blobs/${hash}?tag=verified&keep=tag`, { body });
      const wrong = await node.call('PUT', `/api/v1/blobs/${hash}?tag=verified&keep=tag`, { body: randomBytes(size) });
      assert.equal(wrong.body.code, 'hash_mismatch');
      await assertHeldByTag(node, 'verified', body);
    });
  }

  await t.test('an empty file', async () => {
    const before = await store(node, 'empty', randomBytes(MiB));
    await store(node, 'empty', '');
    assert.equal(await survivesPrune(node, before), false);
    await assertHeldByTag(node, 'empty', Buffer.alloc(0));
  });

  await t.test('a sparse file', async () => {
    const data = randomBytes(MiB);
    await node.api('PUT', '/blobs?tag=sparse&keep=tag', patchOf([['Z', 4 * MiB], ['D', data]]));
    await assertHeldByTag(node, 'sparse', Buffer.concat([Buffer.alloc(4 * MiB), data]));
  });

  await t.test('a delta', async () => {
    const data = randomBytes(100);
    await node.api('PATCH', await createUpload(node, 'tag=delta&keep=tag', 200), {
      headers: { ...TUS, 'upload-offset': 0, 'content-type': 'application/vnd.firn.delta', 'content-encoding': 'firn-sparse' },
      body: Buffer.concat([Buffer.from('Z\x64D\x64'), data, Buffer.from('E\0')]),
    });
    await assertHeldByTag(node, 'delta', Buffer.concat([Buffer.alloc(100), data]));
  });

  await t.test('a cached file that the client need not send', async () => {
    const bytes = randomBytes(MiB);
    const hash = await put(node, 'keep=cache', bytes);
    const claim = request(node.url(`/api/v1/blobs/${hash}?tag=claimed&keep=tag`),
      { method: 'PUT', headers: { expect: '100-continue', 'content-length': MiB } });
    const [answer] = await once(claim, 'response');
    claim.destroy();
    assert.equal(answer.statusCode, 200);
    await assertHeldByTag(node, 'claimed', bytes);
  });

  await t.test('concurrent uploads leave one version of each tag', async () => {
    const versions = SIZES.flatMap((size) => Array.from({ length: 4 }, () => randomBytes(size)));
    const [hashes] = await Promise.all(['left', 'right'].map((tag) => Promise.all(versions.map((bytes) => store(node, tag, bytes)))));
    const winners = await Promise.all(['left', 'right'].map(async (tag) => (await node.api('GET', `/tags/${tag}`)).hash));
    for (const hash of hashes) assert.equal(await survivesPrune(node, hash), winners.includes(hash));
    assert.ok((await read(node, 'left')).equals(versions[hashes.indexOf(winners[0])]));
  });
});

test('other holds on the same content', async (t) => {
  const node = await startNode(t);
  const file = (bytes, path) => join(writeFiles(tempDir(t), { [path]: bytes }), path.split('/')[0]);
  const permanent = {
    'a plain upload': (bytes) => put(node, '', bytes),
    'an upload with a tag': (bytes) => put(node, 'tag=other', bytes),
    'an upload with a tag and keep=cache': (bytes) => put(node, 'tag=other&keep=cache', bytes),
    '`firn add`': (bytes) => node.succeed(['add', file(bytes, randomBytes(4).toString('hex'))]),
    'a folder': (bytes) => node.succeed(['add', file(bytes, `${randomBytes(4).toString('hex')}/file`)]),
    'a document': (bytes) => node.api('PUT', `/docs/notes/entries/${randomBytes(4).toString('hex')}`, { body: bytes }),
    'an image': (bytes) => node.api('PUT', `/images/disk/${randomBytes(4).toString('hex')}`, { body: bytes }),
  };
  await node.api('POST', '/docs', { json: { name: 'notes' } });

  for (const [name, add] of Object.entries(permanent)) {
    await t.test(`${name} keeps a replaced version, whichever came first`, async () => {
      for (const size of SIZES) {
        const [earlier, later] = [randomBytes(size), randomBytes(size)];
        await add(earlier);
        const hashes = [await store(node, 'job', earlier), await store(node, 'job', later)];
        await add(later);
        await Promise.all([replace(node, 'job'), replace(node, 'other')]);
        await node.api('POST', '/storage/prune');
        assert.ok((await node.getBytes(hashes[0])).equals(earlier));
        assert.ok((await node.getBytes(hashes[1])).equals(later));
      }
    });
  }

  await t.test('a tag can return to a version that was uploaded without keep', async () => {
    const yesterday = randomBytes(MiB);
    const hash = await put(node, 'tag=job', yesterday);
    await replace(node, 'job');
    await node.api('POST', '/storage/prune');
    await node.api('PUT', '/tags/job', { json: { hash } });
    assert.ok((await read(node, 'job')).equals(yesterday));
  });

  await t.test('a transfer of the content, or a tag that is set by hash, keeps it', async () => {
    for (const keep of [(hash) => node.fetch({ hash }), (hash) => node.api('PUT', '/tags/other', { json: { hash } })]) {
      const hash = await store(node, 'job', randomBytes(MiB));
      await keep(hash);
      await Promise.all([replace(node, 'job'), replace(node, 'other')]);
      assert.ok(await survivesPrune(node, hash));
    }
  });

  await t.test('the content stays until its last tag is deleted', async () => {
    const bytes = randomBytes(MiB);
    const [hash] = [await store(node, 'first', bytes), await store(node, 'second', bytes)];
    await replace(node, 'first');
    assert.ok(await survivesPrune(node, hash));
    await node.api('DELETE', '/tags/second');
    assert.equal((await node.call('GET', '/api/v1/tags/second/content')).status, 404);
    assert.equal(await survivesPrune(node, hash), false);
  });

  await t.test('a cached file is held again', async () => {
    for (const bytes of SIZES.map((size) => randomBytes(size))) {
      await put(node, 'keep=cache', bytes);
      await store(node, 'job', bytes);
      await replace(node, 'job');
      await store(node, 'job', bytes);
      await assertHeldByTag(node, 'job', bytes);
    }
  });
});

test('an upload completes a partial download, and keeps what a transfer has requested', async (t) => {
  const [source, node] = await startNodes(t, ['source', 'node'], { args: [OPEN] });
  for (const keep of ['cache', undefined]) {
    const bytes = randomBytes(4 * MiB);
    const { hash } = await source.addBytes(bytes);
    const { id } = await node.startTransfer({ hash, peers: [source.peer], keep, max_bps: 100_000 });
    await until('a part has arrived', async () => (await node.transfer(id)).bytes_done > 0);
    await node.api('PATCH', `/transfers/${id}`, { json: { state: 'paused' } });
    assert.equal((await node.status(hash)).state, 'partial');
    await store(node, 'job', bytes);
    await node.call('DELETE', `/api/v1/transfers/${id}`);
    if (keep) {
      await assertHeldByTag(node, 'job', bytes);
    } else {
      await replace(node, 'job');
      assert.ok(await survivesPrune(node, hash));
    }
  }
});

test('a transfer that still waits for a source keeps the content', async (t) => {
  const [source, node] = await startNodes(t, ['source', 'node'], { args: [OPEN, '--transfers.max_concurrent=1'] });
  const slow = await source.addBytes(randomBytes(4 * MiB));
  await node.startTransfer({ hash: slow.hash, peers: [source.peer], max_bps: 20_000 });
  for (const bytes of SIZES.map((size) => randomBytes(size))) {
    const { hash } = await source.addBytes(bytes);
    const { id, state } = await node.startTransfer({ hash, peers: [source.peer] });
    assert.equal(state, 'queued');
    await store(node, 'job', bytes);
    await node.call('DELETE', `/api/v1/transfers/${id}`);
    await replace(node, 'job');
    assert.ok(await survivesPrune(node, hash));
  }
});

test('a read of a replaced version counts as a use', async (t) => {
  const node = await startNode(t, { args: ['--store.quota=30MiB', '--store.eviction=lfu'] });
  const popular = await store(node, 'job', randomBytes(4 * MiB));
  await replace(node, 'job');
  for (let i = 0; i < 5; i++) await node.getBytes(popular);
  for (let i = 0; i < 10; i++) await store(node, 'job', randomBytes(4 * MiB));
  assert.ok((await node.api('GET', '/cache')).evictions > 0);
  assert.equal((await node.status(popular)).state, 'complete');
});

for (const restart of ['stopAndRestart', 'killAndRestart']) {
  test(`holds and resumable uploads survive ${restart}`, async (t) => {
    const node = await startNode(t);
    const [plain, resumed] = [randomBytes(MiB), randomBytes(MiB)];
    const replaced = await store(node, 'plain', randomBytes(MiB));
    await store(node, 'plain', plain);
    const previous = await store(node, 'resumed', randomBytes(MiB));
    const upload = await createUpload(node, 'tag=resumed&keep=tag', MiB);
    await node.api('PATCH', upload, { headers: { ...PART, 'upload-offset': 0 }, body: resumed.subarray(0, 1000) });

    await node[restart]();
    assert.equal(await survivesPrune(node, replaced), false);
    assert.ok(await survivesPrune(node, previous), 'an unfinished upload does not move the tag');
    await node.api('PATCH', upload, { headers: { ...PART, 'upload-offset': 1000 }, body: resumed.subarray(1000) });
    assert.equal(await survivesPrune(node, previous), false);
    await assertHeldByTag(node, 'plain', plain);
    await assertHeldByTag(node, 'resumed', resumed);
  });
}

test('a refusal gives its reason, and changes nothing', async (t) => {
  const node = await startNode(t);
  const { expect } = new Contract().calls(() => node);
  const hash = (await expect(201, 'putBlob', '/api/v1/blobs?tag=job&keep=tag', { body: 'current' })).body.hash;
  const tus = (metadata) => ({ headers: { ...TUS, 'upload-length': 3, ...metadata && { 'upload-metadata': metadata } } });
  const body = { body: 'new' };
  for (const [method, path, options, reason] of [
    ['PUT', '/blobs?keep=tag', body, /requires a tag/],
    ['POST', '/uploads?keep=tag', tus(), /requires a tag/],
    ['PUT', '/blobs?tag=job&keep=tag&name=job', body, /cannot be combined with a file name/],
    ['POST', '/blobs?tag=job&keep=tag&name_b64=am9i', body, /cannot be combined with a file name/],
    ['POST', '/uploads?tag=job&keep=tag', tus('filename am9i'), /filename in Upload-Metadata/],
    ['PUT', '/blobs?tag=job&keep=tags', body, /must be "cache" or "tag"/],
    ['PUT', '/collections?tag=job&keep=tag', { body: Buffer.alloc(1024) }, /for a folder.* must be "cache"$/],
    ['POST', '/collections?tag=job&keep=tag', { json: { entries: [{ path: 'a', hash }] } }, /for a folder.* must be "cache"$/],
    ['POST', '/blob-batch?keep=tag', { body: batchOf([Buffer.from('new')]) }, /must be "cache"$/],
    ['PUT', '/blobs?tag=job&keep=tag', { ...body, headers: { 'if-match': `"${hash}"` } }, /If-Match/],
  ]) {
    const answer = await node.call(method, `/api/v1${path}`, options);
    assert.equal(answer.status, 400, path);
    assert.match(answer.body.detail, reason, path);
  }
  assert.deepEqual((await node.blobs()).items.map((blob) => [blob.hash, blob.tags]), [[hash, ['job']]]);
});

test('in a cluster, with logins', async (t) => {
  const [atlas, birch] = await startNodes(t, ['atlas', 'birch']);
  await formCluster([atlas, birch]);
  await untilLinked(atlas, birch);

  await t.test('another member reads the current version, and reports its deletion', async () => {
    for (const bytes of SIZES.map((size) => randomBytes(size))) {
      await store(atlas, 'job', bytes);
      await until('birch delivers the new version', async () => (await read(birch, 'job', '?fetch=peers')).equals(bytes));
    }
    await atlas.api('DELETE', '/tags/job');
    await assert.rejects(read(birch, 'job', '?fetch=peers'), { status: 404 });
  });

  await t.test('an upload needs only blobs:write, and can be forwarded', async () => {
    const [writer, reader] = [await atlas.newToken('w', 'blobs:write'), await atlas.newToken('r', 'blobs:read')];
    await setPassword(atlas);
    const body = randomBytes(MiB);
    const send = async (prefix, token) => (await atlas.call('PUT', `${prefix}/api/v1/blobs?tag=job&keep=tag`,
      { body, headers: { authorization: `Bearer ${token}` } })).status;
    assert.deepEqual([await send('', reader), await send('', writer)], [403, 201]);
    assert.equal(await send('/api/v1/nodes/birch', atlas.ownerToken()), 201);
    await assertHeldByTag(birch, 'job', body);
  });
});
