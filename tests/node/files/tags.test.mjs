// Tags and named blobs write and delete the cluster's files.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { admit, formCluster, startNode, startNodes, untilLinked } from '../lib/cluster.mjs';
import { writeFiles } from '../lib/content.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const TUS = { 'tus-resumable': '1.0.0' };

const scope = fileScope();
let a, b;

before(async () => {
  [a, b] = await startNodes(scope, 'ab');
  await formCluster([a, b]);
  await untilLinked(a, b);
});

const call = (node, method, path, options) => node.call(method, `/api/v1${path}`, options);
const put = async (node, query, body = randomBytes(50)) => (await node.api('PUT', `/blobs?${query}`, { body })).hash;
const setTag = (node, name, json, query = '') => node.api('PUT', `/tags/${encodeURIComponent(name)}${query}`, { json });
const collect = async (node, query, files) => (await node.api('POST', `/collections?${query}`,
  { json: { entries: Object.entries(files).map(([path, hash]) => ({ path, hash })) } })).hash;
const holdsOf = async (node, hash) => (await node.api('GET', `/blobs/${hash}/holds`)).holds.map((hold) => [hold.kind, hold.release]);
const has = async (node, hash) => (await call(node, 'GET', `/blobs/${hash}/status`)).status === 200;

/** The file's item, as the other member sees it at once; null if there is none. */
async function fileOf(name, node = b) {
  const { status, body } = await call(node, 'GET', `/files/${name}?format=entry`);
  assert.ok(status === 200 || body.code === 'file_not_found', JSON.stringify(body));
  return status === 200 ? body : null;
}
const hashOf = async (name, node) => (await fileOf(name, node))?.hash ?? null;

test('each way to set a tag or to upload with a name writes the file before it responds', async (t) => {
  const both = await put(a, 'name=report.pdf&tag=reports/latest');
  assert.equal(await hashOf('report.pdf'), both);
  assert.equal((await fileOf('reports/latest')).file_name, 'report.pdf');

  const plain = await put(a, '');
  await setTag(a, 'set', { hash: plain });
  assert.equal(await hashOf('set'), plain);

  const created = await call(a, 'POST', '/uploads?name=resumed', { headers: { ...TUS, 'upload-length': 5 } });
  await a.api('PATCH', `/${created.headers.get('location')}`,
    { body: 'bytes', headers: { ...TUS, 'upload-offset': 0, 'content-type': 'application/offset+octet-stream' } });
  assert.equal((await fileOf('resumed')).size, 5);

  const folder = await collect(a, 'tag=album', { 'album/1': plain, 'album/2': both });
  assert.deepEqual([await hashOf('album'), (await fileOf('album')).kind], [folder, 'folder']);

  const dir = await tempDir(t);
  writeFiles(dir, { 'photos/1.jpg': 'one' });
  const tar = await a.api('PUT', '/collections', { body: execFileSync('tar', ['c', '-C', dir, 'photos']) });
  assert.equal(await hashOf('photos'), tar.hash);

  await b.fetch({ hash: plain, tag: 'fetched', name: 'download.bin' });
  assert.equal(await hashOf('fetched', a), plain);
  assert.equal(await fileOf('download.bin', a), null);
});

test('cached uploads, pins, absent content, impossible names and consumers write no file', async (t) => {
  const cached = await put(a, 'name=cached&keep=cache');
  await collect(a, 'name=cached-folder&keep=cache', { one: cached, two: cached });
  await setTag(a, 'pinned:debian:12', { hash: cached });
  await setTag(a, 'absent', { hash: 'ab'.repeat(32) });
  await setTag(a, 'a//b', { hash: cached });
  const folder = await collect(a, 'tag=outer', { 'outer/1': cached, 'outer/2': cached });
  await setTag(a, 'outer/inner', { hash: cached });
  assert.equal(await hashOf('outer/inner'), folder);

  const consumer = await startNode(t, { name: 'consumer' });
  await admit(a, consumer, '--consumer');
  const own = await put(consumer, 'tag=consumed');
  assert.equal((await consumer.api('GET', '/tags/consumed')).hash, own);
  await consumer.api('DELETE', '/tags/consumed');
  for (const name of ['cached', 'cached-folder', 'pinned:debian:12', 'absent', 'consumed'])
    assert.equal(await fileOf(name), null, name);
});

test('the same content does not change the writer, and an upload with a name moves no tag', async () => {
  const body = randomBytes(50);
  const hash = await put(a, 'tag=same', body);
  await put(b, 'tag=same', body);
  await b.api('DELETE', '/tags/same');
  assert.equal((await fileOf('same'))?.writer_name, 'a');

  const later = await put(a, 'name=same');
  assert.equal(await hashOf('same'), later);
  assert.equal((await a.api('GET', '/tags/same')).hash, hash);
});

test('deleting a tag deletes the file only if this node wrote it with that content', async () => {
  await put(a, 'tag=replaced');
  const newer = await put(b, 'tag=replaced');
  await a.api('DELETE', '/tags/replaced');
  assert.equal(await hashOf('replaced'), newer);

  const refused = await call(b, 'DELETE', '/tags/replaced', { headers: { 'if-match': '"other"' } });
  assert.deepEqual([refused.status, await hashOf('replaced', a)], [412, newer]);
  await b.api('DELETE', '/tags/replaced', { headers: { 'if-match': `"${newer}"` } });
  assert.equal(await fileOf('replaced', a), null);
  assert.equal((await call(b, 'GET', '/tags/replaced')).status, 404);

  const only = await put(a, 'keep=cache');
  await collect(a, 'tag=single', { 'disk.raw': only });
  assert.deepEqual([await hashOf('single'), (await fileOf('single')).file_name], [only, 'disk.raw']);
  await a.api('DELETE', '/tags/single');
  assert.equal(await fileOf('single'), null);
});

test('fetch=peers reads the file, and the node\'s tag only if the name has no entry', async () => {
  const target = async (node, name, query = '') => {
    const { status, headers, body } = await call(node, 'GET', `/tags/${name}/content?fetch=peers${query}`, { redirect: 'manual' });
    return status === 307 ? headers.get('location').match(/[0-9a-f]{64}/)[0] : body.code;
  };
  await put(a, 'tag=firmware');
  const newer = await put(b, 'tag=firmware', 'newer');
  assert.equal(String(await a.api('GET', '/tags/firmware/content?fetch=peers')), 'newer');
  assert.equal(await target(a, 'firmware', '&owner=b'), newer);
  assert.equal(await target(a, 'firmware', '&owner=a'), 'wrong_owner');
  await b.api('DELETE', '/tags/firmware');
  assert.equal(await target(a, 'firmware'), 'tag_not_found');

  await setTag(a, 'ahead', { hash: 'cd'.repeat(32) });
  assert.equal(await target(a, 'ahead'), 'cd'.repeat(32));

  await collect(a, 'tag=site', { 'site/index': await put(a, 'keep=cache', 'page'), 'site/other': await put(a, 'keep=cache') });
  assert.equal(String(await b.api('GET', '/tags/site/content/site/index?fetch=peers')), 'page');
});

test('deleting a blob deletes the files that this node wrote, unless it is refused', async () => {
  const body = randomBytes(50);
  const hash = await put(a, 'name=first', body);
  await put(a, 'name=second', body);
  await a.api('PUT', '/files/dir/third', { body });
  await put(a, 'tag=fourth', body);
  assert.deepEqual((await a.status(hash)).names, ['second', 'first', 'third']);

  assert.equal((await call(a, 'DELETE', `/blobs/${hash}`)).body.code, 'blob_tagged');
  assert.equal(await hashOf('first'), hash);
  await a.api('DELETE', '/tags/fourth');
  await a.api('DELETE', `/blobs/${hash}?name=first`);
  assert.deepEqual([await hashOf('first'), await hashOf('second')], [null, hash]);
  await a.api('DELETE', `/blobs/${hash}`);
  assert.deepEqual([await hashOf('second'), await hashOf('dir/third'), await has(a, hash)], [null, null, false]);

  const tagged = await put(a, 'tag=forced');
  await a.remove(tagged, { force: true });
  assert.equal(await fileOf('forced'), null);

  const only = await put(a, 'keep=cache');
  await a.remove(await collect(a, 'name=sent', { sent: only }));
  assert.equal(await fileOf('sent'), null);
});

test('the copy of another member\'s file is deleted only by force, and is then fetched again', async () => {
  const hash = await put(a, 'name=theirs.bin');
  const isCopied = async () => await has(b, hash) && (await holdsOf(b, hash))[0][0] === 'file';
  await until('b has a copy', isCopied);
  const { status, body } = await call(b, 'DELETE', `/blobs/${hash}`);
  assert.equal(status, 409);
  assert.match(body.detail, /theirs\.bin/);
  await b.remove(hash, { force: true });
  assert.equal(await hashOf('theirs.bin', a), hash);
  await until('b has its copy again', isCopied);
});

test('a file and a blob are separate holds, and a prune spares the file', async () => {
  const hash = await put(a, 'name=held');
  assert.deepEqual(await holdsOf(a, hash), [['file', 'firn rm held'], ['file', null]]);
  const { items } = await a.api('POST', '/storage/prune', { json: { untagged: true, dry_run: true } });
  assert.ok(!items.some((item) => item.hash === hash));
  await a.api('POST', '/storage/prune', { json: { untagged: true } });
  await a.api('DELETE', '/files/held');
  assert.deepEqual(await holdsOf(a, hash), [['file', `firn rm ${hash.slice(0, 10)}`]]);

  const cached = await put(a, 'keep=cache');
  await setTag(a, 'nightly', { hash: cached }, '?keep=tag');
  assert.deepEqual(await holdsOf(a, cached), [['tag', 'firn untag nightly']]);
  await a.api('DELETE', '/tags/nightly');
  assert.equal((await holdsOf(a, cached))[0][0], 'cache');
  assert.equal((await call(a, 'PUT', '/tags/nightly?keep=tag', { json: { hash: 'ef'.repeat(32) } })).body.code, 'blob_not_found');
});

test('a file that cannot be written fails the request', async (t) => {
  const clock = join(await tempDir(t), 'clock');
  writeFileSync(clock, '0');
  const node = await startNode(t, { env: { LD_PRELOAD: process.env.AHEAD_CLOCK, CLOCK_AHEAD: clock,
    ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0` } });
  await admit(a, node);
  await untilLinked(node, a);
  const first = await put(node, 'tag=dump');
  const upload = `/${(await call(node, 'POST', '/uploads?name=dump', { headers: { ...TUS, 'upload-length': 1 } })).headers.get('location')}`;
  const patch = () => call(node, 'PATCH', upload,
    { body: 'x', headers: { ...TUS, 'upload-offset': 0, 'content-type': 'application/offset+octet-stream' } });

  writeFileSync(clock, '-3600');
  await until('the clock is set back', async () => (await call(node, 'PUT', '/files/probe', { body: '' })).status === 503);
  for (const refused of [await call(node, 'PUT', '/blobs?name=dump', { body: 'y' }), await patch(), await call(node, 'DELETE', '/tags/dump')])
    assert.equal(refused.body.code, 'file_clock');
  assert.equal((await node.api('GET', '/tags/dump')).hash, first);

  writeFileSync(clock, '0');
  await until('the repeated request succeeds', async () => (await patch()).status === 204);
  assert.equal((await fileOf('dump', node)).size, 1);
});
