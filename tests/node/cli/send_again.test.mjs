// Sending a folder again: which files the client reads, and that the result is always right.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, renameSync, unlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';

import { code, fails, program, start } from '../lib/cli.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const SMALL = 100_000;
const LARGE = 2_000_000;
const TOTAL = 30 * SMALL + LARGE;
const OVERHEAD = 1_000_000; // bound of the bytes that the client reads from libraries and settings

/** A folder "tree" with a cache of its own. The node has no Unix socket, like a remote one. */
function makeTree(t, node) {
  const [cwd, cache] = [tempDir(t), tempDir(t)];
  const path = (name) => join(cwd, 'tree', name);
  mkdirSync(path(''));
  for (let i = 0; i < 30; i++) writeFileSync(path(`${i}`), randomBytes(SMALL));
  writeFileSync(path('large'), randomBytes(LARGE));

  /** Returns the hash and the bytes read. A shell counts the reads of the children that have ended. */
  async function store(words = ['add'], env = {}) {
    const run = start(['-c', '"$@" && grep rchar /proc/$$/io >&2', 'sh', program, ...words, 'tree', '--json'],
      { client: 'sh', url: node.cliUrl, cwd, env: { XDG_CACHE_HOME: cache, ...env } });
    const { code: exit, out, err } = await run.done;
    assert.equal(exit, code.ok, err);
    return { hash: JSON.parse(out).hash, read: Number(/rchar: (\d+)/.exec(err)[1]) };
  }

  async function assertStored({ hash }) {
    const copy = tempDir(t);
    await node.succeed(['get', await node.output(['ticket', '--sequence', hash])], { cwd: copy });
    execFileSync('diff', ['-r', cwd, copy]);
  }
  return { cwd, cache: join(cache, 'firn/hashes'), path, store, assertStored };
}

const assertRead = ({ read }, bytes) => assert.ok(read >= bytes && read < bytes + OVERHEAD, `read ${read} bytes`);

/** Removes all folders, and waits until the node has deleted the small files of the folder `latest`. */
async function removeFolders(node, latest) {
  const files = (await node.api('GET', `/collections/${latest}`)).items.filter(({ size }) => size === SMALL);
  for (const { hash } of (await node.api('GET', '/collections')).items) await node.succeed(['rm', hash]);
  for (const { hash } of files) {
    await until('the file is deleted', async () =>
      (await node.call('GET', `/api/v1/blobs/${hash}/status`)).status === 404);
  }
}

test('sending a folder again', async (t) => {
  const node = await Firnd.start(t);
  const { cwd, cache, path, store, assertStored } = makeTree(t, node);
  const first = await store();

  await t.test('reads no unchanged file', async () => {
    for (const command of ['add', 'send']) {
      const again = await store([command]);
      assert.equal(again.hash, first.hash);
      assertRead(again, 0);
    }
  });

  await t.test('--checksum reads all files', async () => {
    for (const command of ['add', 'send']) {
      assert.ok((await store([command, '--checksum'])).read >= TOTAL);
      assert.equal(await node.output([command, 'tree', '--checksum', '--json'], { cwd })
        .then((out) => JSON.parse(out).hash), first.hash);
    }
    assertRead(await store(), 0);
    await fails(['add', '--checksum', 'tree', node.url('/healthz')], code.usage, /--checksum needs a value/,
      { url: node.cliUrl, cwd });
    // A local sums file is not supported, so it must not be taken for a file to add.
    await node.fails(['add', '--checksum', 'tree/0', 'tree/1'], code.usage, /applies only to a URL/, { cwd });
  });

  await t.test('finds changed, renamed and deleted files, whatever their mtime', async () => {
    utimesSync(path('1'), 1000, 1000);
    await store();
    writeFileSync(path('1'), randomBytes(SMALL));
    utimesSync(path('1'), 1000, 1000);
    renameSync(path('2'), path('3'));
    unlinkSync(path('4'));
    writeFileSync(path('2'), randomBytes(SMALL));
    writeFileSync(path('new'), randomBytes(SMALL));
    const changed = await store();
    assertRead(changed, 4 * SMALL);
    await assertStored(changed);
  });

  await t.test('uploads only the files that the node has lost', async () => {
    await node.succeed(['add', 'tree/large'], { cwd });
    await removeFolders(node, (await store()).hash);
    const again = await store();
    assertRead(again, TOTAL - LARGE);
    await assertStored(again);
  });

  await t.test('replaces a damaged cache', async () => {
    const file = join(cache, readdirSync(cache)[0]);
    const { hash } = await store();
    const bytes = readFileSync(file);
    bytes.copy(bytes, 40, 72 + 40, 2 * 72); // the first file gets the hash of the second
    writeFileSync(file, bytes);
    assert.equal((await store()).hash, hash);
    assertRead(await store(), 0);
  });

  await t.test('works without a cache', async () => {
    const { hash } = await store();
    for (const env of [{ XDG_CACHE_HOME: '/dev/null' }, { XDG_CACHE_HOME: '', HOME: '' }]) {
      assert.equal((await store(['add'], env)).hash, hash);
    }
  });
});

/** Forwards to the node, also after its restart. `stallAfter(bytes)` resolves when that many more
 * bytes were uploaded; the proxy discards the rest until `resume()` closes all connections. */
async function startProxy(t, node) {
  const sockets = new Set();
  let [left, stalled] = [Infinity, null];
  const server = createServer((client) => {
    const { hostname, port } = new URL(node.cliUrl);
    const upstream = connect(port, hostname);
    for (const [socket, other] of [[client, upstream], [upstream, client]]) {
      sockets.add(socket.on('error', () => {}).on('close', () => other.end()));
    }
    upstream.pipe(client);
    client.on('data', (bytes) => {
      left -= bytes.length;
      if (left > 0) upstream.write(bytes);
      else stalled();
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  function resume() {
    left = Infinity;
    for (const socket of sockets) socket.destroy();
  }
  t.after(() => {
    resume();
    server.close();
  });
  const stallAfter = (bytes) => new Promise((resolve) => {
    [left, stalled] = [bytes, resolve];
  });
  return { url: `http://127.0.0.1:${server.address().port}`, stallAfter, resume };
}

test('after kill -9 during an update, the name keeps its version and the same command finishes', async (t) => {
  const node = await Firnd.start(t, { args: ['--http.allowed_hosts=127.0.0.1'] });
  const { cwd, cache, path, store, assertStored } = makeTree(t, node);
  const proxy = await startProxy(t, node);
  const env = { FIRN_URL: proxy.url, XDG_CACHE_HOME: join(cache, '../..') };
  const named = async () => (await node.api('GET', '/files/tree?format=entry')).hash;
  let { hash } = await store(['send'], env);

  for (const victim of ['client', 'node']) {
    await t.test(`of the ${victim}`, async () => {
      for (let i = 0; i < 10; i++) writeFileSync(path(`${i}`), randomBytes(SMALL));
      writeFileSync(path('large'), randomBytes(LARGE));
      const stalled = proxy.stallAfter(LARGE + 5 * SMALL);
      const run = start(['send', 'tree'], { cwd, env });
      await stalled;
      if (victim === 'client') run.kill('SIGKILL');
      else await node.kill9();
      proxy.resume();
      assert.notEqual((await run.done).code, code.ok);
      if (victim === 'node') await node.restart();
      assert.equal(await named(), hash);

      const finished = await store(['send'], env);
      assert.ok(finished.read < 2 * (LARGE + 10 * SMALL) + OVERHEAD, `read ${finished.read} bytes`);
      await assertStored(finished);
      ({ hash } = finished);
      assert.equal(await named(), hash);
    });
  }
});
