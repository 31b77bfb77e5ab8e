// Hits and misses of the cache, and their sum over a cluster.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { lines } from '../lib/cli.mjs';
import { formCluster, startNodes, untilLinked } from '../lib/cluster.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const FIGURES = ['blobs', 'bytes', 'allocated', 'hits', 'misses', 'evictions'];
const cacheOf = (node) => node.api('GET', '/cache');
const figuresOf = (cache) => FIGURES.map((name) => cache[name]);

test('hits and misses', async (t) => {
  const args = ['--topology.interval=500ms', '--files.copies=1'];
  const [atlas, birch] = await startNodes(t, ['atlas', 'birch'], { args });
  await formCluster([atlas, birch]);
  await untilLinked(atlas, birch);
  const cwd = tempDir(t);
  const addBlob = async () => (await atlas.addBytes(randomBytes(1 << 20))).hash;
  const download = (path, headers) => birch.call('GET', `/api/v1${path}`, { headers });

  /** The hits and misses that `action` causes on birch. */
  async function counted(action) {
    const before = await cacheOf(birch);
    await action();
    const after = await cacheOf(birch);
    return [after.hits - before.hits, after.misses - before.misses];
  }
  const [HIT, MISS, NOTHING] = [[1, 0], [0, 1], [0, 0]];

  /** Adds a folder with small and large files to atlas. */
  async function addFolder(name) {
    mkdirSync(join(cwd, name));
    for (const size of [10, 2000, 30_000, 1 << 20, 2 << 20])
      writeFileSync(join(cwd, name, `${size}`), randomBytes(size));
    return (await atlas.output(['add', name, '--tag', name, '-q'], { cwd })).trim();
  }

  await t.test('each download counts once, and HEAD does not count', async () => {
    const path = `/blobs/${await addBlob()}`;
    assert.deepEqual(await counted(() => download(path)), MISS);
    assert.deepEqual(await counted(() => download(`${path}?fetch=peers`)), MISS);
    await until('the blob is complete', async () =>
      (await birch.api('GET', `${path}/status`)).state === 'complete');
    assert.deepEqual(await counted(() => download(path)), HIT);
    assert.deepEqual(await counted(() => download(path)), HIT);
    assert.deepEqual(await counted(() => birch.call('HEAD', `/api/v1${path}`)), NOTHING);
  });

  await t.test('a series of ranges counts once', async () => {
    await atlas.addUnreplicatedImage('disk:1', 1 << 20);
    await until('birch knows the image', async () => (await download('/images/disk/1')).status === 200);
    assert.deepEqual(await counted(async () => {
      for (let at = 0; at < 1 << 20; at += 1 << 17)
        assert.equal((await download('/images/disk/1/disk', { range: `bytes=${at}-${at + 99}` })).status, 206);
    }), MISS);
  });

  await t.test('firn get counts once, for a file, an image and a folder', async () => {
    const get = (...words) => counted(() =>
      birch.succeed([...words, '-o', join(tempDir(t), 'out')]));
    const ticket = await atlas.quiet('ticket', await addBlob());
    await atlas.addUnreplicatedImage('other:1', 1 << 20);
    await until('birch knows the image', async () => (await download('/images/other/1')).status === 200);
    await addFolder('photos');
    for (const words of [['get', ticket], ['images', 'get', 'other:1'], ['get', 'photos']])
      assert.deepEqual([await get(...words), await get(...words)], [MISS, HIT], words.join(' '));
  });

  await t.test('a download by name counts once, although it is redirected', async () => {
    const hash = await addFolder('music');
    const archive = () => download('/tags/music/content?fetch=peers&format=tar');
    const before = await cacheOf(birch);
    assert.deepEqual([await counted(archive), await counted(archive)], [MISS, HIT]);
    assert.ok((await cacheOf(birch)).bytes - before.bytes > 3 << 20, 'the files of a cached folder count');
    assert.deepEqual(await counted(() => birch.startTransfer({ hash, format: 'hash_seq' })), HIT);
    await addFolder('films');
    assert.deepEqual(await counted(() => download('/tags/films/content/films/10?fetch=peers')), MISS);
  });

  await t.test('the requests of peers do not count', async () => {
    assert.deepEqual(figuresOf(await cacheOf(atlas)), [0, 0, 0, 0, 0, 0]);
  });

  await t.test('the API, the metrics and firn status agree on the figures and their sum', async () => {
    await atlas.call('GET', `/api/v1/blobs/${await addBlob()}`);
    const own = await cacheOf(birch);
    assert.equal(await birch.metric('firn_cache_hits_total'), own.hits);
    assert.equal(await birch.metric('firn_cache_misses_total'), own.misses);
    await until('atlas has the figures of birch', async () =>
      `${figuresOf((await cacheOf(atlas)).nodes[1].cache)}` === `${figuresOf(own)}`);
    const [{ cache: { cluster } }] = lines(await atlas.output(['status', '--json']));
    assert.deepEqual(figuresOf(cluster), figuresOf({ ...own, hits: own.hits + 1 }));
    assert.doesNotMatch(await atlas.output(['status']), /cache |cluster:/, 'the output in a pipe has no figures');
    const out = (await atlas.terminal(['status'])).screen;
    assert.match(out, /^cache {6}0 B, 1 hit, 0 misses, 0 evictions; policy lru$/m);
    assert.match(out, new RegExp(`^ +cluster: \\S+ MiB, ${cluster.hits} hits, ` +
      `${own.misses} misses, 0 evictions \\(from 2 of 2 nodes\\)$`, 'm'));
  });

  await t.test('an offline member has no figures, and is not in the sum', async () => {
    await birch.stop();
    await until('birch is offline', async () => (await cacheOf(atlas)).nodes[1].state === 'offline');
    const { cluster, nodes: [, { name, cache }] } = await cacheOf(atlas);
    assert.deepEqual([name, cache], ['birch', null]);
    assert.deepEqual([cluster.hits, cluster.reporting, cluster.not_reporting], [1, 1, 1]);
  });
});
