// The REST routes of /files. With files.copies=1, a member has only the content that it has written or read.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { readFileSync, symlinkSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { admit, formCluster, startNode, startNodes, untilLinked } from '../lib/cluster.mjs';
import { writeFiles } from '../lib/content.mjs';
import { Contract } from '../lib/contract.mjs';
import { Raw, exchange } from '../lib/raw.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { until, untilEqual } from '../lib/wait.mjs';

const API = '/api/v1';
const MIB = 1 << 20;
const contract = new Contract();
const scope = fileScope();
let a, b, c; // permanent members
let host; // a consumer
let lone; // a node with a quota, and without a cluster

const on = (node) => contract.calls(() => node);
const put = async (node, path, body, headers, status) => {
  const response = await on(node).call('putFile', `${API}/files/${path}`, { body, headers });
  assert.ok(status ? response.status === status : response.status < 300, JSON.stringify(response.body));
  return response.body;
};
const get = (node, path, headers = {}) => on(node).call('getFile', `${API}/files/${path}`, { headers });
const read = async (node, path) => (await on(node).expect(200, 'getFile', `${API}/files/${path}`)).body;
const readText = async (node, path) => String(await read(node, path));
const remove = async (node, path) => (await on(node).expect(200, 'deleteFile', `${API}/files/${path}`)).body;
const refused = (node, status, code, id, path, options) => on(node).refused(status, code, id, `${API}/files${path}`, options);
const list = async (node, query) => (await on(node).expect(200, 'listFiles', `${API}/files?${query}`)).body;
const holds = async (node, hash) => (await node.call('GET', `${API}/blobs/${hash}/status`)).status === 200;
const asOwner = (node) => ({ authorization: `Bearer ${node.ownerToken()}` });

/** Follows `next` one item at a time, without encoding it. */
async function listAll(node, query) {
  const items = [];
  for (let cursor = ''; cursor !== null;) {
    const page = await list(node, `${query}&limit=1&cursor=${cursor}`);
    items.push(...page.items);
    cursor = page.next;
  }
  return items;
}
const names = async (node, query) => (await listAll(node, query)).map((it) => it.name);

const tarOf = (dir) => execFileSync('tar', ['-cf', '-', '-C', dir, '.'], { maxBuffer: 16 * MIB });
const folderOf = (files) => tarOf(writeFiles(tempDir(scope), files));
const pathsIn = (tar) => execFileSync('tar', ['-tf', '-'], { input: tar, encoding: 'utf8' }).trim().split('\n').sort();

/** The response to the headers of a large upload. */
async function announce(node, path, more = '') {
  const [response] = await exchange(node.http, `PUT ${API}/files/${path} HTTP/1.1\r\nHost: localhost\r\n`
    + `Content-Length: ${2 * MIB}\r\nExpect: 100-continue\r\n${more}\r\n`);
  return [response.status, JSON.parse(response.body).code];
}

before(async () => {
  const options = { discovery: ['exchange'], args: ['--files.copies=1'] };
  [a, b, c, host] = await startNodes(scope, ['a', 'b', 'c', 'host'], options);
  lone = await startNode(scope, { args: ['--store.quota=8M'] });
  await formCluster([a, b, c]);
  await admit(a, host, '--consumer');
  await untilLinked(a, b, c);
  await untilLinked(b, c);
  await until('the consumer reads the list', async () => (await host.call('GET', `${API}/files`)).status === 200);
});

test('every member reads, replaces and deletes a name at once', async () => {
  const { previous, created, ...first } = await put(a, 'm/a+b.bin?mode=600&mtime=2026-01-02T03:04:05Z&file_name=x.bin', 'one', {}, 201);
  assert.deepEqual([previous, created, first.name, first.kind, first.size, first.mode, first.file_name, first.writer, first.writer_name],
    [null, true, 'm/a+b.bin', 'file', 3, '0600', 'x.bin', a.id, 'a']);
  assert.equal(Date.parse(first.mtime), Date.parse('2026-01-02T03:04:05Z'));
  assert.deepEqual(await read(b, 'm%2Fa%2Bb.bin?format=entry'), { ...first, path: null });
  assert.equal(await holds(b, first.hash), false);
  for (const node of [b, host]) assert.equal(await readText(node, 'm/a+b.bin'), 'one');

  const second = await put(b, `m/a+b.bin?mtime=${Date.parse(first.mtime)}`, '', {}, 200);
  assert.deepEqual([second.previous, second.mtime, second.mode], [first, first.mtime, null]);
  assert.equal(await readText(host, 'm/a+b.bin'), '');
  assert.equal((await remove(c, 'm/a+b.bin')).writer, b.id);
  for (const [node, id] of [[a, 'getFile'], [host, 'getFile'], [b, 'deleteFile']])
    assert.equal((await refused(node, 404, 'file_not_found', id, '/m/a+b.bin')).deleted, true);
  for (const id of ['getFile', 'deleteFile']) assert.equal((await refused(a, 404, 'file_not_found', id, '/m')).deleted, false);
});

test('a bad name or parameter is refused with the reason', async () => {
  for (const [path, reason] of [['a//b', /two slashes/], ['a%00', /NUL/], ['a%2F..%2Fb', /segment/], ['a%zz', /percent/],
    ['x'.repeat(1001), /1,000 bytes/]]) {
    for (const id of ['putFile', 'getFile', 'deleteFile'])
      assert.match((await refused(a, 400, 'invalid_request', id, `/${path}`)).detail, reason);
  }
  for (const path of ['/', '/dir/']) assert.match((await refused(a, 400, 'invalid_request', 'putFile', path)).detail, /Append the file's name/);
  for (const query of ['mode=999', 'mtime=now', 'file_name=a/b', 'file_name=..', 'kind=folder', 'times=true', 'format=zip', 'dry_run=true'])
    assert.equal((await refused(a, 400, 'invalid_request', 'putFile', `/x?${query}`, { body: 'x' })).pointer, `?${query.split('=')[0]}`);
  for (const query of ['sort=size', 'here=true&prefix=a', 'delimiter=-', 'former=true&delimiter=/', 'cursor=!', 'former=true&cursor=YQ'])
    await refused(a, 400, 'invalid_request', 'listFiles', `?${query}`);
});

test('the list is paged, grouped and searched, and a name may have any bytes', async () => {
  const long = `l/${'y'.repeat(998)}`;
  for (const name of ['l/A+1', 'l/d/1', 'l/d/2', long, 'l/%ff%0a', 'l0']) await put(a, name, name);
  for (const node of [b, host]) assert.deepEqual(await names(node, 'prefix=l/'), ['l/A+1', 'l/d/1', 'l/d/2', long, 'l/\ufffd\n']);
  assert.deepEqual((await listAll(b, 'prefix=l/&delimiter=/'))[1], { name: 'l/d/', kind: 'prefix' });
  assert.deepEqual(await names(b, 'prefix=l&delimiter=/&local=true'), ['l/', 'l0']);
  assert.deepEqual(await names(b, 'prefix=l/&q=a%2B'), ['l/A+1']);
  const [{ name_b64: bytes }] = await listAll(b, 'prefix=l/%ff');
  assert.equal(Buffer.from(bytes, 'base64url').toString('latin1'), 'l/\xff\n');
  assert.equal(await readText(b, 'l/%ff%0a'), 'l/%ff%0a');
  assert.equal(await readText(b, long), long);
});

test('a former version is listed, and its hash restores it on another member', async () => {
  const versions = [];
  for (const text of ['f1', 'f2', 'f3']) versions.unshift((await put(a, 'former/x', text)).hash);
  await put(a, 'former/y', 'y');
  await remove(a, 'former/x');
  const former = await listAll(a, 'former=true&prefix=former/');
  assert.deepEqual(former.map((it) => [it.name, it.hash, it.ended >= it.time]), versions.map((hash) => ['former/x', hash, true]));
  assert.deepEqual(await names(a, 'former=true&prefix=former/&q=Y'), []);

  assert.equal((await put(b, `former/x?hash=${versions[2]}&wait=3600`)).size, 2);
  assert.equal(await readText(c, 'former/x'), 'f1');
  await refused(b, 404, 'blob_not_found', 'putFile', `/former/x?hash=${'1'.repeat(64)}`);
  await refused(b, 400, 'invalid_request', 'putFile', `/former/x?hash=${versions[2]}&kind=folder`);
});

test('conditions and only_own protect the current version', async () => {
  const { hash } = await put(a, 'guarded', 'g1', { 'if-none-match': '*' });
  const stale = { 'if-match': `"${'0'.repeat(64)}"` };
  for (const [id, headers] of [['putFile', { 'if-none-match': '*' }], ['putFile', stale], ['deleteFile', stale]])
    await refused(b, 412, 'precondition_failed', id, '/guarded', { headers });
  for (const [id, query] of [['putFile', ''], ['deleteFile', ''], ['putFile', '&dry_run=true']])
    assert.equal((await refused(b, 409, 'foreign_file', id, `/guarded?only_own=true${query}`)).file.hash, hash);
  await put(a, 'guarded?only_own=true&dry_run=true', undefined, {}, 204);
  assert.equal(await readText(c, 'guarded?owner=a'), 'g1');

  await put(b, 'guarded?only_own=true', 'g1');
  await refused(c, 409, 'wrong_owner', 'getFile', '/guarded?owner=a');
  await put(b, 'guarded?only_own=true', 'g2', { 'if-match': `"${hash}"` });
});

test('a large upload that cannot succeed is refused before its body', async () => {
  await put(a, 'early/folder?format=tar', folderOf({ x: 'x' }));
  await put(a, 'early/file', 'x');
  assert.deepEqual(await announce(b, 'early//x'), [400, 'invalid_request']);
  assert.deepEqual(await announce(b, 'early/folder/y'), [409, 'folder_conflict']);
  assert.deepEqual(await announce(b, 'early?format=tar'), [409, 'folder_conflict']);
  assert.deepEqual(await announce(b, 'early/file?only_own=true'), [409, 'foreign_file']);
  assert.deepEqual(await announce(b, 'early/file', 'If-None-Match: *\r\n'), [412, 'precondition_failed']);
  assert.deepEqual(await announce(host, 'early/file'), [403, 'cluster_consumer']);
  await refused(b, 409, 'folder_conflict', 'deleteFile', '/early/folder/x');
  await refused(host, 403, 'cluster_consumer', 'deleteFile', '/early/file');
  for (const query of ['local=true', 'former=true']) await refused(host, 403, 'cluster_consumer', 'listFiles', `?${query}`);
});

test('a failed upload keeps the previous version, and refused or replaced content does not fill the store', async () => {
  await put(lone, 'dump', 'previous');
  const raw = await Raw.open(lone.http);
  await raw.send(`PUT ${API}/files/dump HTTP/1.1\r\nHost: localhost\r\nContent-Length: 9\r\n\r\nbroken`);
  raw.close();
  await refused(lone, 507, 'no_space', 'putFile', '/dump', { body: Buffer.alloc(9 * MIB, 1) });
  for (let i = 0; i < 10; i++) await put(lone, 'dump', randomBytes(MIB), { 'if-none-match': '*' }, 412);
  assert.equal(await readText(lone, 'dump'), 'previous');

  for (let night = 0; night < 5; night++) {
    const { hash: file } = await lone.api('POST', '/blobs?keep=cache', { body: randomBytes(2 * MIB) });
    const { hash } = await lone.api('POST', '/collections?keep=cache', { json: { entries: [{ path: 'x', hash: file, mode: '0700' }] } });
    const item = await put(lone, `dump?hash=${hash}`);
    assert.deepEqual([item.kind, item.hash, item.mode, item.file_name], ['file', file, '0700', null]);
  }
});

test('a read fetches only the requested part of a folder', async () => {
  const dir = writeFiles(tempDir(scope), { 'train/1': 'train', 'val/1': 'v1', 'val/sub/2': 'v2', 'labels': 'labels' });
  symlinkSync('../../labels', join(dir, 'val/sub/link'));
  const folder = await put(a, 'sets/data?format=tar', tarOf(dir));
  assert.deepEqual([folder.kind, folder.size, folder.skipped_count], ['folder', 15, 0]);
  assert.equal((await read(host, 'sets/data/val/1?format=entry')).path, 'val/1');
  assert.deepEqual((await read(host, 'sets/data?format=json')).items.map((it) => it.name), ['train', 'val', 'labels']);
  const [train] = (await read(host, 'sets/data/train/?format=json')).items;

  assert.equal(await readText(host, 'sets/data/labels'), 'labels');
  assert.deepEqual(pathsIn(await read(host, 'sets/data/val')), ['val/1', 'val/sub/2', 'val/sub/link']);
  await refused(host, 409, 'unsafe_entries', 'getFile', '/sets/data/val/sub');
  const zip = await get(host, 'sets/data/val/sub?format=zip&unsafe=skip');
  assert.match(zip.headers.get('content-disposition'), /filename="sub.zip"/);
  assert.match(zip.body.toString('latin1'), /^PK.*sub\/2/s);
  assert.equal(await holds(host, train.hash), false);

  assert.deepEqual(pathsIn(await read(host, 'sets/data')), ['data/', 'data/labels', 'data/train/1', 'data/val/1', 'data/val/sub/2', 'data/val/sub/link']);
  assert.equal((await get(c, 'sets/data', { 'if-none-match': `"${folder.hash}"` })).status, 304);
  for (const path of ['none', 'val/sub/link', 'labels/x']) await refused(host, 404, 'file_not_found', 'getFile', `/sets/data/${path}`);
  await refused(host, 400, 'invalid_request', 'getFile', '/sets/data/labels?format=tar');

  // b has nothing of the folder, and c only its index.
  for (const node of [b, c]) assert.equal((await put(node, `sets/copy?hash=${folder.hash}`)).size, 15);
  await refused(b, 400, 'invalid_request', 'putFile', `/sets/copy?hash=${folder.hash}&kind=file`);
});

test('a folder keeps times on request, and a path in it may be longer than a name', async () => {
  const path = Array(5).fill('p'.repeat(250)).join('/');
  const dir = writeFiles(tempDir(scope), { [path]: 'deep' });
  utimesSync(join(dir, path), 1e9, 1e9);
  const { hash } = await put(a, 'deep?format=tar&times=true', tarOf(dir));
  assert.equal(Date.parse((await a.api('GET', `/collections/${hash}`)).items[0].mtime), 1e12);
  assert.equal(await readText(b, `deep/${path}`), 'deep');
});

test('the headers suit untrusted content under a name that moves', async () => {
  const { hash } = await put(a, 'web/page.html', '<script>');
  const head = await b.call('HEAD', `${API}/files/web/page.html?download=`);
  assert.equal((await get(b, 'web/page.html', { 'if-none-match': `"${hash}"` })).status, 304);
  assert.equal((await get(b, 'web/page.html', { 'if-match': '"other"' })).status, 412);
  assert.equal(await holds(b, hash), false);

  const count = async () => [await b.metric('firn_cache_misses_total'), await b.metric('firn_cache_hits_total')];
  const [misses, hits] = await count();
  for (const { headers } of [head, await get(b, 'web/page.html?download='), await get(b, 'web/page.html?download=')]) {
    assert.deepEqual(['etag', 'content-type', 'content-length'].map((it) => headers.get(it)), [`"${hash}"`, 'application/octet-stream', '8']);
    assert.match(headers.get('content-security-policy'), /sandbox/);
    assert.match(headers.get('content-disposition'), /^attachment; filename="page.html"/);
    assert.match(headers.get('cache-control'), /no-cache|no-store/);
  }
  assert.deepEqual(await count(), [misses + 1, hits + 1]);
});

test('a resumed download never joins two versions', async () => {
  const range = async (node, bytes) => String((await get(node, 'moving', { range: `bytes=${bytes}` })).body);
  for (const node of [lone, a]) {
    await put(node, 'moving', 'old-old');
    assert.equal(await range(node, '0-2'), 'old');
    await put(node, 'moving', 'new-new');
    assert.equal(await range(node, '4-6'), 'old');
  }
  assert.equal(await range(lone, '4-'), 'old');
  await refused(a, 409, 'name_moved', 'getFile', '/moving', { headers: { range: 'bytes=4-' } });
  await remove(lone, 'moving');
  await refused(lone, 404, 'file_not_found', 'getFile', '/moving', { headers: { range: 'bytes=4-' } });
});

test('a new version is fetched as a delta of the older one', async () => {
  const content = randomBytes(2 * MIB);
  await put(a, 'delta', content);
  await read(b, 'delta');
  await read(host, 'delta');
  const { hash } = await put(a, 'delta', content.fill('changed', 0, 100));
  for (const node of [b, host]) {
    // For b, another client, so that only the list can provide the base.
    assert.ok((await get(node, 'delta', node === b ? { 'user-agent': 'other' } : {})).body.equals(content));
    assert.ok((await node.api('GET', '/transfers')).items.find((it) => it.hash === hash).bytes_copied > 1.9 * MIB);
  }
});

test('curl uploads into a prefix, and downloads under the same name', async () => {
  const [from, to] = [writeFiles(tempDir(scope), { 'lib++.deb': 'package' }), tempDir(scope)];
  execFileSync('curl', ['-fsS', '-T', 'lib++.deb', a.url(`${API}/files/debs/`)], { cwd: from });
  execFileSync('curl', ['-fsS', '-O', b.url(`${API}/files/debs/lib++.deb`)], { cwd: to });
  assert.equal(readFileSync(join(to, 'lib++.deb'), 'utf8'), 'package');
});

test('each member reports a change as an event, and a moved tag as one event', async () => {
  const eventsOf = async (node, types) => {
    const { next } = await node.api('GET', '/events?wait=0');
    return async () => (await node.api('GET', `/events?wait=0&types=${types}&since=${next}`)).events.map((it) => it.data);
  };
  const [files, tags] = [await eventsOf(b, 'file'), await eventsOf(lone, 'tag')];
  const { hash } = await put(a, 'news', 'news');
  await remove(b, 'news');
  assert.deepEqual((await files()).filter((it) => it.name === 'news').map((it) => [it.news, it.deleted, it.hash, it.writer_name]),
    [['written', false, hash, 'a'], ['deleted', true, null, 'b']]);

  const hashes = [];
  for (const body of ['t1', 't2']) hashes.push((await lone.api('PUT', '/blobs?tag=t', { body })).hash);
  await lone.api('DELETE', '/tags/t');
  assert.deepEqual((await tags()).map((it) => it.hash), [...hashes, null]);

  const moves = await eventsOf(lone, 'file');
  await lone.api('POST', '/cluster', { json: {} });
  await untilEqual(moves, [{ news: 'many', count: null }]);
});

test('a request is forwarded to another member, which audits it', async () => {
  const path = `/nodes/b${API}/files/far/%ff+`;
  assert.equal((await a.api('PUT', path, { body: 'far', headers: { ...asOwner(a), 'if-none-match': '*' } })).writer, b.id);
  assert.equal(String(await a.api('GET', path, { headers: asOwner(a) })), 'far');
  await until('the write is audited',
    async () => (await b.api('GET', '/audit?action=putFile&target=files/far/')).items.some((it) => it.status === 201));
});

test('a token without blobs:read stores files, but cannot make the node fetch one', async () => {
  const headers = { authorization: `Bearer ${await b.newToken('writer', 'blobs:write')}` };
  const { hash } = await put(b, 'token/own', 'own', headers);
  await put(b, `token/again?hash=${hash}`, undefined, headers);
  await refused(b, 403, 'scope_missing', 'getFile', '/token/own', { headers });
  await refused(b, 403, 'scope_missing', 'putFile', `/token/far?hash=${(await put(a, 'token/a', 'of a')).hash}`, { headers });
});

test('a read fails instead of returning an older version', async () => {
  await put(b, 'lost', 'older');
  await put(a, 'lost', 'newer');
  await put(a, 'lost-folder?format=tar', folderOf({ x: 'lost' }));
  const { hash } = await put(a, 'lost-index?format=tar', folderOf({ x: 'only on a' }));
  await read(c, 'lost-index?format=json');
  await put(a, 'spread', 'spread');
  await read(c, 'spread');
  await list(b, 'prefix=lost');
  await a.kill9();
  assert.equal(await readText(b, 'spread'), 'spread');
  await Promise.all([...['/lost', '/lost-folder'].map((path) => refused(b, 503, 'file_unavailable', 'getFile', `${path}?timeout=0.5`)),
    refused(b, 404, 'blob_not_found', 'putFile', `/not-its-index?hash=${hash}`),
    refused(b, 503, 'list_unavailable', 'getFile', '/spread?owner=a')]);

  await c.stop();
  await Promise.all([refused(b, 503, 'list_unavailable', 'getFile', '/spread'), put(b, 'alone', randomBytes(2 * MIB))]);
  assert.equal(await readText(b, 'spread?local=true'), 'spread');
});
