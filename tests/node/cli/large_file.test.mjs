// One large file between the client and its node: holes, descriptors, and writing during the
// transfer.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  closeSync, linkSync, openSync, readdirSync, readFileSync, rmSync, statSync, truncateSync,
  writeFileSync, writeSync,
} from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';

import { Client, code, fails, firn, program, start, succeed } from '../lib/cli.mjs';
import { startWithSecret, untilNodes } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { HOST, LISTEN, noHost } from '../lib/login.mjs';
import { scoped, tempDir } from '../lib/scope.mjs';
import { listen } from '../lib/server.mjs';
import { SmallDisk } from '../lib/small_disk.mjs';
import { fileOf, flipBit } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const MiB = 1 << 20;
const TYPE = 'application/vnd.firn.sparse';

// A disk that begins and ends with a hole, and has written zeros and a single zero block.
const DATA = 3 * MiB;
const disk = Buffer.alloc(20 * MiB + 5);
randomBytes(2 * MiB).copy(disk, MiB);
randomBytes(MiB).copy(disk, 17 * MiB + 100);
disk.fill(0, 17 * MiB + 8192, 17 * MiB + 12_288);

function writeDisk(dir) {
  const path = join(dir, 'disk');
  const fd = openSync(path, 'w');
  for (const [at, length] of [[MiB, 6 * MiB], [17 * MiB, 2 * MiB]]) writeSync(fd, disk, at, length, at);
  closeSync(fd);
  truncateSync(path, disk.length);
  return path;
}

const allocated = (path) => statSync(path).blocks * 512;

function assertDisk(path) {
  assert.ok(readFileSync(path).equals(disk), `the content of ${path}`);
  assert.ok(allocated(path) < 1.05 * DATA, `${path} takes ${allocated(path)} bytes`);
}

const withSocket = (scope, options = {}) => Firnd.start(scope, {
  ...options, args: [`--http.listen=127.0.0.1:0,unix:${join(tempDir(scope), 'firn.sock')}`],
});

/** A TCP proxy to the node. `take()` returns the bytes of both directions since its last call. */
async function meter(t, node) {
  let bytes = 0;
  const server = createServer((client) => {
    const upstream = connect(new URL(node.url('')).port, '127.0.0.1');
    for (const [from, to] of [[client, upstream], [upstream, client]])
      from.on('data', (d) => { bytes += d.length; }).on('error', () => to.destroy()).pipe(to);
  });
  await listen(t, server);
  return {
    url: `http://127.0.0.1:${server.address().port}`,
    take() {
      const taken = bytes;
      bytes = 0;
      return taken;
    },
  };
}

// The node accepts only its own port in the Host header, unless the name is listed.
const PROXIED = { env: { FIRN_HTTP_ALLOWED_HOSTS: '127.0.0.1' } };

function record(kind, offset, length, payload = '') {
  const head = Buffer.alloc(17, kind);
  head.writeBigUInt64LE(BigInt(offset), 1);
  head.writeBigUInt64LE(BigInt(length), 9);
  return Buffer.concat([head, Buffer.from(payload)]);
}

test('zeros are neither sent nor written', async (t) => {
  const node = await Firnd.start(t, PROXIED);
  const { url, take } = await meter(t, node);
  const cwd = tempDir(t);
  const options = { url, cwd };
  const assertSparse = (what) => assert.ok(take() < 1.05 * DATA, what);
  writeDisk(cwd);

  const hash = (await succeed(['add', '-q', 'disk'], options)).out.trim();
  assertSparse('add');
  assert.equal((await node.addBytes(disk)).hash, hash);
  assert.equal((await succeed(['add', '-q', '-'], { url, input: disk })).out.trim(), hash);
  assertSparse('add from a pipe');
  await succeed(['images', 'add', 'debian:1', 'disk'], options);
  assertSparse('images add');

  await succeed(['get', 'debian:1', '-o', 'image'], options);
  assertSparse('get of an image');
  assertDisk(join(cwd, 'image'));
  assert.ok((await firn(['get', hash], options)).bytes.equals(disk), 'a pipe receives zeros');

  // A file with a second link is overwritten in place.
  writeFileSync(join(cwd, 'old'), Buffer.alloc(disk.length + MiB, 1));
  linkSync(join(cwd, 'old'), join(cwd, 'link'));
  await succeed(['get', hash, '-o', 'old'], options);
  assertDisk(join(cwd, 'link'));

  const shell = (line) => assert.equal(
    spawnSync('sh', ['-c', line, program, node.url(''), hash], { cwd }).status, 0);
  shell('"$0" --url "$1" get "$2" >redirected');
  assertDisk(join(cwd, 'redirected'));
  shell('{ printf a; "$0" --url "$1" get "$2"; printf z; } >framed; "$0" --url "$1" get "$2" >>framed');
  assert.ok(readFileSync(join(cwd, 'framed')).equals(
    Buffer.concat([Buffer.from('a'), disk, Buffer.from('z'), disk])));
});

test('a local client passes descriptors, with the rights of its login', async (t) => {
  const node = await withSocket(t, PROXIED);
  const { url, take } = await meter(t, node);
  const cwd = tempDir(t);
  writeDisk(cwd);
  const hash = (await succeed(['add', '-q', 'disk'], { url, cwd })).out.trim();
  await succeed(['get', hash, '-o', 'copy'], { url, cwd });
  assertDisk(join(cwd, 'copy'));
  assert.ok(take() < 10_000, 'no content passes through HTTP');
  const [entry] = (await node.api('GET', '/audit')).items;
  assert.notEqual(entry.address, 'unix');

  const token = await node.newToken('v', 'viewer');
  await node.succeed(['passwd'], { env: { FIRN_DATA_DIR: node.dir }, input: 'correct horse\n' });
  const viewer = { url, cwd, env: { FIRN_TOKEN: token } };
  assert.equal((await firn(['add', 'disk'], viewer)).code, code.failed);
  await succeed(['get', hash, '-o', 'viewed'], viewer);
  assertDisk(join(cwd, 'viewed'));
  assert.equal((await firn(['get', hash, '-o', 'denied'], { url, cwd })).code, code.failed);
  assert.deepEqual(readdirSync(cwd).sort(), ['copy', 'disk', 'viewed']);
});

test('without access to the socket, the content passes through HTTP', async (t) => {
  const node = await withSocket(t);
  rmSync((await node.node()).http_socket);
  await roundTrip(t, { url: node.url('') });
});

test('written zeros do not count against the quota', async (t) => {
  const node = await withSocket(t, { env: { FIRN_STORE_QUOTA: '32MiB' } });
  const file = join(tempDir(t), 'zeros');
  writeFileSync(file, Buffer.alloc(64 * MiB));
  await node.succeed(['add', file]);
});

test('damage in the store never reaches a copied file', async (t) => {
  // Without any peer, the node would wait for one before it gives up the repair.
  const [node, empty] = await Promise.all([withSocket(t), Firnd.start(t)]);
  await node.connect(empty.peer);
  const cwd = tempDir(t);
  const { hash } = await node.addBytes(disk);
  const fd = openSync(fileOf(node, hash), 'r+');
  writeSync(fd, randomBytes(16), 0, 16, 17 * MiB + 500);
  closeSync(fd);
  assert.equal((await node.cli(['get', hash, '-o', 'copy'], { cwd })).code, code.mismatch);
  assert.deepEqual(readdirSync(cwd), []);
});

test('get writes the output while the blob arrives', async (t) => {
  const source = await Firnd.start(t);
  const from = tempDir(t);
  writeDisk(from);
  const sent = await source.output(['send', '-q', 'disk'], { cwd: from });
  const plain = await source.ticket((await source.addBytes(disk)).hash);

  /** Start a slow download, and wait until a part of its data is in the output. */
  async function begin(node, cwd, ...args) {
    const child = node.spawn(['get', '--max-rate', '100kB/s', ...args], { cwd });
    const transfer = await until('the output has data', async () => {
      const { items } = await node.api('GET', '/transfers?state=running');
      const isWritten = readdirSync(cwd).some((name) => allocated(join(cwd, name)) > 0);
      // For a sent file, short transfers of the hash list and the names come first.
      return isWritten && items.find((it) => it.bytes_done > MiB);
    });
    const hurry = () => node.api('PATCH', `/transfers/${transfer.id}`, { json: { max_bps: 0 } });
    return { child, hurry };
  }

  await t.test('Ctrl-C leaves no file, and the next command resumes', async (tt) => {
    const [node, cwd] = [await withSocket(tt), tempDir(tt)];
    const { child } = await begin(node, cwd, plain, '-o', 'out');
    child.kill('SIGINT');
    assert.equal((await child.done).code, code.cancelled);
    assert.deepEqual(readdirSync(cwd), []);

    const resumed = await begin(node, cwd, sent);
    await resumed.hurry();
    assert.equal((await resumed.child.done).code, code.ok);
    assertDisk(join(cwd, 'disk'));
  });

  await t.test('the command survives kill -9 of its node', async (tt) => {
    const socket = join(tempDir(tt), 'firn.sock');
    const node = await Firnd.start(tt, { args: [`--http.listen=127.0.0.1:0,unix:${socket}`] });
    const cwd = tempDir(tt);
    const client = Object.assign(new Client(`unix:${socket}`), { api: (...args) => node.api(...args) });
    const { child, hurry } = await begin(client, cwd, sent, '-o', 'out');
    await node.killAndRestart();
    await hurry();
    const got = await child.done;
    assert.equal(got.code, code.ok, got.err);
    assertDisk(join(cwd, 'out'));
  });
});

test('a sparse file fits where its data fits', (t) => scoped(async (scope) => {
  const small = SmallDisk.create(scope, 16 * MiB);
  if (!small) return t.skip('nothing can be mounted here');
  const [a, b] = await Promise.all([withSocket(scope), Firnd.start(scope)]);
  const from = tempDir(scope);
  const ticket = await a.output(['send', '-q', writeDisk(from)]);
  for (const [node, args] of [[b, []], [a, ['-o', 'second']]])
    await node.succeed(['get', ticket, ...args], { cwd: small.dir });
  for (const name of ['disk', 'second']) assertDisk(join(small.dir, name));
  // The node does not read a descriptor of another file system, so the client sends the content.
  return assert.equal(await a.output(['add', '-q', 'disk'], { cwd: small.dir }),
    (await a.addBytes(disk)).hash);
}));

async function roundTrip(t, options, ...prefix) {
  const cwd = tempDir(t);
  const hash = (await succeed([...prefix, 'add', '-q', writeDisk(cwd)], { ...options, cwd })).out.trim();
  await succeed([...prefix, 'get', hash, '-o', 'copy'], { ...options, cwd });
  assertDisk(join(cwd, 'copy'));
  return hash;
}

const operator = async (node) =>
  (await node.output(['token', 'new', 'op', '--scope', 'operator', '-q']));

test('holes survive TLS', { skip: noHost }, async (t) => {
  const first = await Firnd.start(t);
  const FIRN_TOKEN = await operator(first);
  await first.stop();
  await Firnd.start(t, { dir: first.dir, args: [LISTEN] });
  await roundTrip(t, { url: `https://${HOST}:8420`, env: { FIRN_TOKEN } });
});

test('the node refuses malformed sparse uploads', async (t) => {
  const node = await Firnd.start(t, { args: ['--blobs.max_size=1MiB'] });
  const put = async (records, parameters = '', type = TYPE) => (await node.call('PUT', '/api/v1/blobs', {
    body: Buffer.concat(records),
    headers: { 'content-encoding': 'firn-sparse', 'content-type': type + parameters },
  })).status;
  const abc = record('D', 0, 3, 'abc');
  for (const records of [[abc.subarray(0, 9)], [abc.subarray(0, -1)], [abc, abc], [record('Z', 1, 1)],
    [record('C', 0, 1)], [record('?', 0, 0)], [record('Z', 0, 2n ** 63n)]])
    assert.equal(await put(records), 400);
  for (const size of [2, 4]) assert.equal(await put([abc], `; size=${size}`), 400);
  assert.equal(await put([record('Z', 0, MiB + 1)]), 413);
  assert.equal(await put([], `; size=${MiB + 1}`), 413);
  assert.equal(await put([], `; allocated=${2n ** 62n}`), 507);
  assert.equal(await put([], '; size=3; channel=1'), 415);
  assert.equal(await put([abc], '', 'application/octet-stream'), 415);
  assert.deepEqual(await node.api('GET', '/blobs'), { items: [], next: null });
  assert.equal(await put([abc, record('Z', 3, 5)], '; size=8'), 201);
});

test('the client writes no file from a malformed sparse response', async (t) => {
  let records;
  const server = createHttpServer((request, response) => {
    const isJson = /\/status$|\/resolve\?/.test(request.url);
    response.setHeader('content-type', isJson ? 'application/json' : TYPE);
    response.end(isJson ? '{"state": "complete", "matches": []}' : Buffer.concat(records));
  });
  await listen(t, server);
  const cwd = tempDir(t);
  const get = () => firn(['get', '0'.repeat(64), '-o', 'out'],
    { url: `http://127.0.0.1:${server.address().port}`, cwd });
  const [begin, ab] = [record('B', 4, 4), record('D', 0, 2, 'ab')];
  for (records of [[], [ab], [begin, ab], [begin, ab, ab], [begin, begin], [begin, record('Z', 0, 5)],
    [begin, record('C', 0, 4)], [begin, record('S', 0, 200)], [begin, record('Z', 0, 4), Buffer.from('D')]]) {
    assert.match((await get()).err, /malformed or incomplete/);
    assert.deepEqual(readdirSync(cwd), []);
  }
  records = [begin, record('Z', 2, 2), record('Z', 0, 0), ab];
  assert.equal((await get()).code, code.ok);
  assert.equal(readFileSync(join(cwd, 'out'), 'latin1'), 'ab\0\0');
});

test('get continues after the repair of damage, and exits with 5 without one', async (t) => {
  const cluster = 'repair.test';
  const [node, other] = await Promise.all([withSocket(t, { cluster }), Firnd.start(t, { cluster })]);
  const options = { url: node.url(''), cwd: tempDir(t) };
  const { hash } = await node.addBytes(disk);
  await other.addBytes(disk);
  await other.connect(node.peer);
  async function damage() {
    await until('the blob is complete', async () => (await node.status(hash)).state === 'complete');
    await node.stop();
    for (const at of [2 * MiB, 17 * MiB + 500]) flipBit(fileOf(node, hash), at);
    await node.restart({ samePort: true });
    options.url = node.url('');
  }

  await damage();
  await node.connect(other.peer);
  await succeed(['get', hash, '-o', 'copy'], options);
  assertDisk(join(options.cwd, 'copy'));

  await damage();
  await node.connect(other.peer);
  const piped = await succeed(['get', hash], options);
  assert.ok(piped.bytes.equals(disk));

  await other.api('DELETE', `/blobs/${hash}`);
  await damage();
  await fails(['get', hash, '-o', 'copy'], code.mismatch, /copy is damaged/, options);
});

test('a download by name survives kill -9 of the client and the node', async (t) => {
  const [source, node] = await startWithSecret(t, {}, {});
  const cwd = tempDir(t);
  const { hash } = await source.api('POST', '/blobs?name=k3', { body: disk });
  const other = await source.api('POST', '/blobs?name=k4', { body: 'another file' });
  await node.connect(source.peer);
  await untilNodes(node, 2);
  const options = () => ({ url: node.url(''), cwd });
  const child = start(['get', 'k3', '--max-rate', '100kB/s', '-o', 'out'], options());
  await until('a part has arrived', async () =>
    (await node.api('GET', '/transfers')).items.some((transfer) => transfer.bytes_fetched > 0));
  const [part] = readdirSync(cwd);
  await succeed(['get', 'k4', '-o', 'out'], options());
  assert.deepEqual(readdirSync(cwd).sort(), [part, 'out'], 'a file in use remains');

  child.kill('SIGKILL');
  await child.done;
  await node.killAndRestart({ samePort: true });
  const { items } = await node.api('GET', '/transfers');
  const { id } = items.find((transfer) => transfer.hash === hash);
  await until('the node has reconnected', () => node.isLinkedTo(source.id));
  await node.api('PATCH', `/transfers/${id}`, { json: { max_bps: 0 } });
  await until('the file has its name', async () => (await node.status(hash)).names.includes('k3'));
  await succeed(['get', 'k3', '-o', 'out'], options());
  assert.deepEqual(readdirSync(cwd), ['out']);
  assertDisk(join(cwd, 'out'));
  const cached = (await succeed(['prune', '-n'], options())).out.trim();
  assert.ok(cached.includes(hash) && cached.includes(other.hash), cached);
});
