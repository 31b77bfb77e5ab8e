// tus-js-client and firn upload through connections that break. FIRN_TUS_BYTES sets the size of
// the first test.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createReadStream, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';

import { Upload } from 'tus-js-client';

import { code, fails, firn, start, succeed } from '../lib/cli.mjs';
import { startWithSecret } from '../lib/cluster.mjs';
import { assertSameFile, writeRandom } from '../lib/content.mjs';
import { MIB, writeSparse } from '../lib/disk_image.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { setPassword } from '../lib/login.mjs';
import { runNginx } from '../lib/nginx.mjs';
import { pathProxy } from '../lib/path_proxy.mjs';
import { tempDir } from '../lib/scope.mjs';
import { freePort } from '../lib/server.mjs';
import { fileOf } from '../lib/stored.mjs';
import { BUFFERED, cuttingProxy, PROXIED, untilWritten, uploadFiles } from '../lib/uploads.mjs';
import { until } from '../lib/wait.mjs';

const BYTES = Number(process.env.FIRN_TUS_BYTES ?? 0);

/** Resolves to the URL of the finished upload. */
const tusUpload = (source, options) => new Promise((resolve, reject) => {
  const upload = new Upload(source, {
    ...options, retryDelays: [0, 100, 1000, 5000], onError: reject, onSuccess: () => resolve(upload.url),
  });
  upload.start();
});

const restart = async (node) => {
  await node.killAndRestart();
};

// The file is large enough for a resumable upload. Its data precedes its holes, so offsets in the
// file equal the bytes that were sent.
const DATA = 16 * MIB;
const writeDisk = (t) => writeSparse(join(tempDir(t), 'disk'), 40 * MIB,
  [[0, randomBytes(DATA - 100)], [30 * MIB, randomBytes(100)]]);

const assertSame = async (node, hash, path) =>
  await assertSameFile(fileOf(node, hash), path);

test('tus-js-client continues after a silent cut and after kill -9 of the node', async (t) => {
  const node = await Firnd.start(t, { args: [PROXIED] });
  const size = BYTES || 24 * MIB;
  const path = join(tempDir(t), 'file');
  writeRandom(path, size);
  // In a small upload, the buffers of the kernel would be a large share.
  const drain = (sent) => BYTES || untilWritten(node, sent - MIB);
  const proxy = await cuttingProxy(t, node, [
    { at: size / 3, before: () => drain(size / 3) },
    { at: 2 * size / 3, before: async () => {
      await drain(2 * size / 3 - BUFFERED);
      await restart(node);
    } },
  ]);
  const url = await tusUpload(createReadStream(path),
    { endpoint: `${proxy.url}/api/v1/uploads`, metadata: { filename: 'file', tag: 'sent' } });

  t.diagnostic(`${proxy.sent} bytes were sent for ${size}`);
  assert.deepEqual(proxy.cuts, []);
  assert.ok(proxy.sent <= (BYTES ? 1.05 * size : size + 2 * (BUFFERED + 2 * MIB)), `${proxy.sent}`);
  const { result } = await (await fetch(url)).json();
  assert.equal((await node.api('GET', '/tags/sent')).hash, result.hash);
  await assertSame(node, result.hash, path);
  assert.equal((await node.api('POST', `/blobs/${result.hash}/verify`)).bad_bytes, 0);
});

test('firn images add continues after kill -9 of the node, and sends no holes', async (t) => {
  const node = await Firnd.start(t, { args: [PROXIED] });
  const path = writeDisk(t);
  const proxy = await cuttingProxy(t, node, [{ at: 12 * MIB, before: async () => {
    await untilWritten(node, 11 * MIB);
    await restart(node);
  } }]);
  const { err } = await succeed(['images', 'add', 'debian:13', path, '--os', 'linux'], { url: proxy.url });
  assert.match(err, /Resuming the upload at \d+ %/);
  assert.ok(proxy.sent < DATA + BUFFERED + 2 * MIB, `${proxy.sent}`);
  const { hash, os } = await node.api('GET', '/images/debian/13');
  assert.equal(os, 'linux');
  await assertSame(node, hash, path);
  assert.ok(statSync(fileOf(node, hash)).blocks * 512 < 1.05 * DATA);

  await fails(['images', 'add', 'debian:13', writeDisk(t)], code.failed,
    /already exists with different content/, { url: proxy.url });
  assert.deepEqual((await node.api('GET', '/image-uploads')).items, []);

  await node.api('PUT', '/images/debian/stable', { json: { version: '13' } });
  const before = proxy.sent;
  assert.equal((await firn(['images', 'add', 'debian:stable', path], { url: proxy.url })).code, code.failed);
  assert.ok(proxy.sent - before < MIB, 'a refusal at the creation sends no content');
});

test('firn shows, lists and deletes unfinished uploads', async (t) => {
  const node = await Firnd.start(t, { args: ['--store.quota=4MiB'] });
  const options = { url: node.url('') };
  const tus = { 'tus-resumable': '1.0.0' };
  const ids = [];
  for (const target of ['uploads?tag=t&name=a.img', 'image-uploads?image=debian&version=13']) {
    const created = await node.call('POST', `/api/v1/${target}`, { headers: { ...tus, 'upload-length': 2 * MIB } });
    const location = created.headers.get('location');
    await node.call('PATCH', `/api/v1/${location}`, { body: randomBytes(MIB),
      headers: { ...tus, 'upload-offset': 0, 'content-type': 'application/offset+octet-stream' } });
    ids.push(location.slice(-32));
  }
  const { uploads } = await node.api('GET', '/storage');
  assert.ok(uploads.count === 2 && uploads.allocated >= 2 * MIB, JSON.stringify(uploads));
  assert.match((await succeed(['status'], options)).out, /MiB more in 2 unfinished uploads; see `firn uploads ls`/);
  const path = join(tempDir(t), 'file');
  writeRandom(path, 3 * MIB);
  assert.match((await firn(['add', path], options)).err, /`firn\s+uploads\s+ls`/);

  const rows = (await succeed(['uploads', 'ls'], options)).out.trim().split('\n').map((line) => line.split('\t'));
  assert.deepEqual(rows.map((row) => row.toSpliced(3, 2)),
    ['a.img', 'debian:13'].map((name, i) => [ids[i], `${MIB}`, `${2 * MIB}`, name]));
  await succeed(['uploads', 'rm', ...ids], options);
  assert.deepEqual((await node.api('GET', '/storage')).uploads, { count: 0, allocated: 0 });
  assert.doesNotMatch((await succeed(['status'], options)).out, /unfinished/);
  await succeed(['add', path], options);

  // A login may have the scope of only one kind of upload.
  const tokens = await Promise.all(['blobs', 'images'].map((name) =>
    node.api('POST', '/tokens', { json: { name, scopes: [`${name}:write`] } })));
  await setPassword(node);
  for (const { token } of tokens) {
    const limited = { ...options, env: { FIRN_TOKEN: token } };
    assert.equal((await succeed(['uploads', 'ls', '-q'], limited)).out, '');
    assert.match((await firn(['uploads', 'rm', ids[0]], limited)).err, /no such upload/);
  }
});

/** Resolves to the URL of a proxy that responds to the first `count` parts of an upload with `status`. */
async function refusingProxy(t, node, status, { count = Infinity, fields = {}, body } = {}) {
  const server = createServer((incoming, response) => {
    const { method, url, headers } = incoming;
    if (method === 'PATCH' && count-- > 0)
      incoming.resume().on('end', () => response.writeHead(status, fields).end(body));
    else {
      incoming.pipe(request(node.url(url), { method, headers }, (reply) =>
        reply.pipe(response.writeHead(reply.statusCode, reply.headers))));
    }
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => server.close());
  return `http://127.0.0.1:${server.address().port}`;
}

test('firn add resumes in a later run, unless the file has changed or is refused permanently', async (t) => {
  const node = await Firnd.start(t, { args: [PROXIED] });
  const proxy = await cuttingProxy(t, node);
  const path = writeDisk(t);
  async function interrupt() {
    proxy.cuts.push({ at: proxy.sent + 12 * MIB, before: async () => {
      await untilWritten(node, 11 * MIB);
      child.kill('SIGINT');
    } });
    const child = start(['add', path], { url: proxy.url });
    const { code: exit, err } = await child.done;
    assert.equal(exit, code.cancelled);
    assert.match(err, /Stopped at \d+ %\. Run the command again to resume\./);
  }
  async function finish() {
    const before = proxy.sent;
    const hash = (await succeed(['add', '-q', path], { url: proxy.url })).out.trim();
    await assertSame(node, hash, path);
    await node.remove(hash); // the next upload would omit its blocks
    assert.deepEqual(uploadFiles(node, '.data'), []);
    return proxy.sent - before;
  }
  await interrupt();
  assert.ok((await node.api('GET', '/uploads')).items[0].offset > 7 * MIB);
  for (const status of [507, 408, 429, 500, 403, 404, 405, 413]) {
    const { err } = await firn(['add', path], { url: await refusingProxy(t, node, status) });
    assert.match(err, /Run the command again to resume\./, `${status}`);
  }
  assert.ok(await finish() < DATA - 7 * MIB);
  await interrupt();
  const retried = await succeed(['add', path], { url: await refusingProxy(t, node, 499, { count: 1 }) });
  assert.match(retried.err, /interrupted; retrying\.\nResuming the upload at [1-9]/);
  await node.remove(/[0-9a-f]{64}/.exec(retried.out)[0]);
  await interrupt();
  await firn(['add', path], { url: await refusingProxy(t, node, 413, {
    fields: { 'Content-Type': 'application/problem+json', 'X-Request-Id': '1' }, body: '{"code":"too_large"}' }) });
  assert.deepEqual(uploadFiles(node, '.data'), []);
  await interrupt();
  writeFileSync(path, 'changed', { flag: 'r+' });
  assert.ok(await finish() > DATA);
  proxy.close();
});

test('firn sends smaller parts after the 413 of a proxy, and starts again on another node',
  { skip: lacking('/usr/sbin/nginx') }, async (t) => {
  const nodes = await Promise.all([0, 1].map(() => Firnd.start(t, { args: [PROXIED, '--http.max_upload_bytes=41MiB'] })));
  const [a, b] = nodes;
  const port = await freePort();
  await runNginx(t, { home: tempDir(t), host: '127.0.0.1', port }, `
    access_log off;
    upstream both { server ${a.http}; server ${b.http}; }
    server {
      listen 127.0.0.1:${port};
      client_max_body_size 300k;
      proxy_http_version 1.1;
      proxy_set_header Host $http_host;
      location /buffered/ { proxy_pass http://${a.http}/; }
      location /streamed/ { proxy_pass http://${a.http}/; proxy_request_buffering off; }
      location /in-turn/ { proxy_pass http://both/; client_max_body_size 0; }
    }`);
  const through = (name) => ({ url: `http://127.0.0.1:${port}/${name}` });
  const newFile = (size) => writeSparse(join(tempDir(t), 'disk'), size, [[0, randomBytes(700_000)], [size - 9, randomBytes(9)]]);
  async function add(size, options, message, holders) {
    const path = newFile(size);
    const { out, err } = await succeed(['add', path], options);
    assert.match(err, message);
    const [hash] = /[0-9a-f]{64}/.exec(out);
    const replies = await Promise.all(holders.map((node) => node.call('GET', `/api/v1/blobs/${hash}`)));
    assert.ok(replies.find(({ status }) => status === 200).body.equals(readFileSync(path)));
  }
  for (const [name, size] of [['buffered', 800_000], ['buffered', 32 * MIB], ['streamed', 2 * MIB]])
    await add(size, through(name), /in smaller parts/, [a]);
  const refused = await fails(['add', newFile(42 * MIB)], code.failed, /max_upload_bytes/, through('in-turn'));
  assert.doesNotMatch(refused.err, /smaller parts/);
  await add(32 * MIB, through('in-turn'), /starting again/, nodes);

  let holder = a;
  const moving = await cuttingProxy(t, { url: (path) => holder.url(path) }, [{ at: 300_000, before: () => { holder = b; } }]);
  await add(32 * MIB, moving, /starting again/, [b]);
  moving.close();
});

async function startPair(t) {
  const nodes = await startWithSecret(t,
    { name: 'a', args: [PROXIED] }, { name: 'b', args: [PROXIED] });
  await nodes[0].connect(nodes[1].peer);
  for (const [node, other] of [nodes, [...nodes].reverse()]) {
    await until('both are members', () => node.isLinkedTo(other.id));
    node.token = await node.newToken('op', 'operator');
  }
  return nodes;
}

test('uploads continue through another node, and below the path of a proxy', async (t) => {
  const [entry, target] = await startPair(t);
  const bytes = randomBytes(300_000);
  await tusUpload(bytes, {
    endpoint: `${await pathProxy(t, entry)}api/v1/nodes/b/api/v1/image-uploads`,
    headers: { authorization: `Bearer ${entry.token}` },
    metadata: { image: 'debian', version: '13' },
    chunkSize: 100_000,
  });
  assert.ok((await target.getBytes((await target.api('GET', '/images/debian/13')).hash)).equals(bytes));

  const path = writeDisk(t);
  const proxy = await cuttingProxy(t, entry, [{ at: 12 * MIB, before: () => untilWritten(target, 11 * MIB) }]);
  const { out } = await succeed(['--node', 'b', 'add', '-q', path],
    { url: proxy.url, env: { FIRN_TOKEN: entry.token } });
  await assertSame(target, out.trim(), path);
  assert.ok(proxy.sent < DATA + BUFFERED + 2 * MIB, `${proxy.sent}`);
  proxy.close();
});
