// Tests of the calls that wait for a result or download by name, of the events of
// the fleet, and the ids of failed requests.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, readFileSync, truncateSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { before, test } from 'node:test';
import { promisify } from 'node:util';

import { formCluster, startNode } from '../lib/cluster.mjs';
import { noise } from '../lib/content.mjs';
import { Contract } from '../lib/contract.mjs';
import { file, startImporter, startOrigin } from '../lib/origin.mjs';
import { pathProxy } from '../lib/path_proxy.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const API = '/api/v1';
const scope = fileScope();
const contract = new Contract();
const disks = [noise(200_000), noise(200_000).map((byte) => byte ^ 1)];
let a, b, c, origin, auth;

const { expect, refused } = contract.calls(() => a);
const curl = (...args) => promisify(execFile)('curl', ['-fsSL', '--noproxy', '*', ...args]);
const add = async (node, body, tag) => (await node.api('PUT', `/blobs?tag=${tag}`, { body })).hash;
const tokenOf = async (node, name, scopes) =>
  ({ authorization: `Bearer ${await node.newToken(name, ...scopes)}` });
const stalled = (path) => origin.serve(path, file(disks[0], { upTo: 1000, then() {} }));

/** The events of a node since its start. Reading them does not make the node do any work. */
async function eventsOf(node, type, options) {
  const { next } = await node.api('GET', '/events?wait=0');
  const path = `/events?wait=0&types=${type}&since=${next.split('-')[0]}-0`;
  return (await node.api('GET', path, options)).events.map(({ data }) => data);
}

const untilEvent = (node, type, fields) => until(`${type} ${JSON.stringify(fields)}`, async () =>
  (await eventsOf(node, type)).find((data) => Object.entries(fields).every(([k, v]) => data[k] === v)));

const untilLogged = (node, id) => until(`the log has ${id}`, async () =>
  (await node.api('GET', `/logs?level=info&text=${id}`)).items.find((it) => it.request_id === id));

before(async () => {
  origin = await startOrigin(scope);
  [a, b, c] = await Promise.all(['a', 'b', 'c'].map((name) =>
    startImporter(scope, origin.address, { cluster: '',
      args: [`--node.name=${name}`, '--http.allowed_hosts=127.0.0.1'] })));
  const code = await formCluster([a, b]);
  await untilEvent(b, 'member', { news: 'joined', id: b.id });
  await c.quiet('cluster', 'join', code);
  auth = await tokenOf(a, 'script', ['admin']);
});

test('a transfer with wait succeeds only if it has completed', async () => {
  const hash = await add(b, noise(100_000), 'far');
  const done = await expect(200, 'startTransfer', `${API}/transfers?wait=40`, { json: { hash, peers: [b.peer] } });
  assert.equal(done.body.state, 'completed');
  assert.equal(done.body.request_id, done.headers.get('x-request-id'));
  await expect(200, 'getTransfer', `${done.headers.get('location')}?wait=40`);

  const url = origin.serve('/disk.raw', file(disks[0]));
  await expect(200, 'importImage', `${API}/images/os/1/import?wait=40`, { json: { url } });
  await expect(200, 'getImage', `${API}/images/os/1`);
  await expect(200, 'getImageImport', `${API}/images/os/1/import?wait=0`);

  const count = async () => (await a.api('GET', '/transfers')).items.length;
  const earlier = await count();
  await refused(400, 'invalid_request', 'importFile', `${API}/imports?wait=soon`, { json: { url } });
  assert.equal(await count(), earlier);
});

test('a failed import carries the id of its request', async () => {
  const { request_id: id, transfer } = await refused(424, 'transfer_failed', 'importFile',
    `${API}/imports?wait=40`, { json: { url: `${origin.url}/missing` } });
  assert.deepEqual([transfer.state, transfer.request_id], ['failed', id]);
  await untilEvent(a, 'transfer', { state: 'failed', request_id: id });
  await untilEvent(a, 'request_failed', { request_id: id, status: 424, operation: 'importFile' });
  const { items } = await a.api('GET', `/logs?subject=blobs&level=warn&text=${id}`);
  assert.deepEqual(items.map((it) => it.request_id), [id]);
});

test('a timeout and a disconnect leave the transfer running', async () => {
  const { transfer: { id } } = await refused(504, 'wait_timeout', 'importFile',
    `${API}/imports?wait=0.05`, { json: { url: stalled('/slow') } });
  const waiting = 'firn_http_requests_running';
  const request = get(a.url(`${API}/transfers/${id}?wait=600`)).on('error', () => {});
  await until('the client waits', async () => await a.metric(waiting) === 2);
  request.destroy();
  await until('the wait is freed', async () => await a.metric(waiting) === 1);
  const cancelled = refused(409, 'transfer_cancelled', 'getTransfer', `${API}/transfers/${id}?wait=40`);
  await a.cancel(id);
  await cancelled;
});

test('a placement with wait returns when the replicas exist', async () => {
  const path = `${API}/images/os/1/placement`;
  const { placement } = await refused(504, 'wait_timeout', 'putImagePlacement', `${path}?wait=0`,
    { json: { replicas: 4 } });
  assert.equal(placement.wanted, 4);
  await untilEvent(b, 'replicas', { news: 'too_few', name: 'os', wanted: 4 });
  const { body } = await expect(200, 'putImagePlacement', `${path}?wait=40`, { json: { replicas: 3 } });
  assert.equal(body.online, 3);
  await untilEvent(b, 'replicas', { news: 'reached', online: 3, wanted: 3 });
  const far = await a.api('GET', `/nodes/b${path}?wait=40`, { headers: auth });
  assert.equal(far.online, 3);
});

test('in a cluster, a download by name continues only in parts with an end', async (t) => {
  const out = join(tempDir(t), 'out');
  const setChannel = (version) => until('the cluster has a leader', async () =>
    (await a.call('PUT', `${API}/images/os/stable`, { json: { version } })).status < 300);
  await a.api('PUT', '/images/os/2', { body: disks[1] });
  const proxy = await pathProxy(t, a);
  const cases = [
    [`${proxy}api/v1/tags/moving/content?download=x`, (i) => add(a, disks[i], 'moving')],
    [a.url(`${API}/nodes/b${API}/tags/moving/content`), (i) => add(b, disks[i], 'moving')],
    [`${proxy}api/v1/images/os/stable/content?timeout=40`, (i) => setChannel(`${i + 1}`)],
  ];
  for (const [url, move] of cases) {
    const download = async (...args) => {
      await curl('-H', `Authorization: ${auth.authorization}`, '-o', out, ...args, url);
      return disks.findIndex((disk) => readFileSync(out).equals(disk));
    };
    await move(0);
    assert.equal(await download(), 0, url);
    truncateSync(out, 70_000);
    await move(1);
    await assert.rejects(download('-C', '-'), /error: 409/, url);
    assert.ok(readFileSync(out).equals(disks[0].subarray(0, 70_000)), url);
    await download('-r', '70000-70099');
    assert.ok(readFileSync(out).equals(disks[0].subarray(70_000, 70_100)), url);
    assert.equal(await download(), 1, url);
  }
  const redirect = await fetch(a.url(`${API}/images/os/latest/content?download=x`), { redirect: 'manual' });
  assert.equal(redirect.headers.get('cache-control'), 'no-store');
  assert.match(redirect.headers.get('location'), /images\/os\/2\/disk\?hash=\w{64}&download=x$/);
  await refused(409, 'image_changes', 'getImageDisk', `${API}/images/os/stable/disk`);
});

test('a download by name also resumes with its version after a restart or a crash', async (t) => {
  const node = await startNode(t);
  const out = join(tempDir(t), 'out');
  const saved = join(node.dir, 'downloads');
  const download = (...args) => curl('-o', out, ...args, node.url(`${API}/tags/moving/content`));
  const crash = async (hash) => {
    await until('the download is saved', () => existsSync(saved) && readFileSync(saved, 'utf8').includes(hash));
    await node.kill9();
  };
  for (const [i, end] of [() => node.stop(), crash].entries()) {
    const hash = await add(node, disks[i], 'moving');
    await download();
    truncateSync(out, 70_000);
    await add(node, disks[1 - i], 'moving');
    await end(hash);
    await node.restart();
    await download('-C', '-');
    assert.ok(readFileSync(out).equals(disks[i]), `the download ${i + 1} has joined two versions`);
  }
});

test('ranges with an end get the version of the latest HEAD, and open ranges no other than the remembered one', async () => {
  const hashes = [];
  const move = async (i) => { hashes[i] = await add(a, disks[i], 'parts'); };
  const versionAt = async (method, range) => {
    const { status, headers } = await fetch(a.url(`${API}/tags/parts/content`), { method, redirect: 'manual', headers: range && { range } });
    return status === 409 ? 'refused' : hashes.indexOf(headers.get('location').split('/').at(-1));
  };
  const ranges = async () => [await versionAt('GET', 'bytes=10-19'), await versionAt('GET', 'bytes=-10'), await versionAt('GET', 'bytes=10-')];
  await move(0);
  assert.deepEqual([await versionAt('HEAD'), await versionAt('GET', 'bytes=0-9')], [0, 0]);
  await move(1);
  assert.deepEqual(await ranges(), [0, 0, 'refused'], 'the running download keeps its version');
  assert.equal(await versionAt('HEAD'), 1);
  for (const attempt of ['first', 'second']) assert.deepEqual(await ranges(), [1, 1, 'refused'], attempt);
  assert.equal(await versionAt('GET', 'bytes=0-9'), 1);
  assert.deepEqual(await ranges(), [1, 1, 1]);
  await move(0);
  assert.deepEqual(await ranges(), [1, 1, 'refused']);
});

test('a tag of a folder leads to its files', async () => {
  const hash = await add(a, disks[0], 'part');
  await a.api('POST', '/collections?tag=site', { json: { entries: [{ path: 'a b/c.bin', hash }] } });
  assert.deepEqual(await a.api('GET', '/tags/site/content/a%20b/c.bin'), disks[0]);
  assert.match(String(await a.api('GET', '/tags/site/content?format=tar')), /a b\/c\.bin/);
});

test('every member reports images and channels, but only to their readers', async () => {
  await untilEvent(c, 'channel', { news: 'moved', channel: 'stable', version: '2' });
  await untilEvent(c, 'image', { news: 'added', version: '2' });
  await a.api('PATCH', '/images/os/2', { json: { os: 'linux' } });
  await untilEvent(c, 'image', { news: 'changed', version: '2' });
  for (const word of ['stable', '2']) await a.api('DELETE', `/images/os/${word}`);
  await untilEvent(c, 'image', { news: 'deleted', version: '2' });
  await untilEvent(c, 'channel', { news: 'deleted', channel: 'stable', previous: '2' });
  assert.deepEqual((await eventsOf(c, 'image')).filter((it) => it.version === '2').map((it) => it.news),
    ['added', 'changed', 'deleted']);

  const { next } = await c.api('GET', '/events?wait=0');
  const since = `${next.split('-')[0]}-0`;
  const headers = await tokenOf(a, 'narrow', ['node:read']);
  const { events } = await a.api('GET',
    `/nodes/c${API}/events?wait=0&since=${since}&types=image,channel,replicas,member`, { headers });
  assert.deepEqual([...new Set(events.map((it) => it.type))], ['member']);

  const printer = c.spawn(['events', '--since', since, '--types', 'image,channel']);
  let printed = '';
  printer.stdout.on('data', (text) => { printed += text; });
  await until('the events are printed', () =>
    printed.includes('image  os:2  deleted') && printed.includes('channel  os:stable  deleted from 2'))
    .finally(() => printer.kill('SIGINT'));
  await printer.done;
});

test('a forwarded call has one id on both nodes', async () => {
  const { status, headers, body } = await a.call('DELETE', `${API}/nodes/b${API}/tags/none`, { headers: auth });
  const id = headers.get('x-request-id');
  assert.deepEqual([status, body.request_id], [404, id]);
  await untilLogged(a, id);
  assert.match((await untilLogged(b, id)).text, /tag_not_found.*DELETE \/api\/v1\/tags\/none, forwarded by/);
  await untilEvent(b, 'request_failed', { request_id: id, code: 'tag_not_found', forwarded_by: a.id });
});

test('members report who joins, goes offline, returns, leaves and is removed', async () => {
  await untilEvent(b, 'member', { news: 'joined', id: c.id, name: 'c' });
  await c.stop();
  await untilEvent(a, 'member', { news: 'offline', id: c.id });
  await c.restart({ samePort: true });
  await until('c is online again', async () =>
    (await eventsOf(a, 'member')).findLast((it) => it.id === c.id).news === 'online');
  await c.api('GET', '/images/os/1');
  assert.deepEqual((await eventsOf(c, 'image')).filter((it) => it.version === '1'), []);
  await a.api('DELETE', `/cluster/members/${c.id}?force=true`);
  await untilEvent(b, 'member', { news: 'removed', id: c.id });
  await b.api('DELETE', '/cluster?force=true');
  await untilEvent(a, 'member', { news: 'left', id: b.id });
  await untilEvent(b, 'member', { news: 'left', id: b.id });
});
