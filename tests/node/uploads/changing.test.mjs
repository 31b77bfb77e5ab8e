// Files that a program writes to while `firn` reads them.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, linkSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';

import { code, firn } from '../lib/cli.mjs';
import { startCluster } from '../lib/cluster.mjs';
import { noise, writeFiles } from '../lib/content.mjs';
import { MIB } from '../lib/disk_image.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { fileScope, guard, tempDir } from '../lib/scope.mjs';
import { newPublisher } from '../lib/signing.mjs';
import { cuttingProxy, PROXIED, uploadFiles } from '../lib/uploads.mjs';
import { until } from '../lib/wait.mjs';

const scope = fileScope();
const publisher = newPublisher(scope);
const [node] = await startCluster(scope, 1, { options: { args: [PROXIED] } });
const CONTENT = noise(40 * MIB);
const CHANGED = /the file changed while it was read, so nothing was added/;
const fileWith = (t, bytes) => join(writeFiles(tempDir(t), { disk: bytes }), 'disk');

/** Write to `path` until `fn` has finished: at one offset, or at the end if `at` is null. */
async function whileWriting(path, at, fn) {
  const before = statSync(path).mtimeMs;
  const writer = guard(spawn(process.execPath, ['-e', `const fd = fs.openSync(process.argv[1], '${at === null ? 'a' : 'r+'}');
    const byte = ${at === null ? "Buffer.from('\\n')" : `fs.readFileSync(fd).subarray(${at}, ${at} + 1)`};
    setInterval(() => fs.writeSync(fd, byte, 0, 1, ${at}), 1);`, path], { stdio: 'inherit' }));
  try {
    await until('the writer has begun', () => statSync(path).mtimeMs !== before);
    return await fn();
  } finally {
    writer.kill();
    await once(writer, 'exit');
  }
}

/** On a busy machine, `firn` can read the whole file between two writes, and then rightly notices nothing. */
const untilNoticed = (path, at, run) => whileWriting(path, at, async () => {
  for (let attempt = 1; ; attempt++) {
    const done = await run(attempt);
    if (/changed/.test(done.err) || attempt === 10) return { ...done, attempt };
  }
});

async function assertRefused(path, name, options, { url, env, target = node } = {}) {
  const done = await untilNoticed(path, 5000, (version) => firn(['images', 'add', `${name}:${version}`, path, ...options], { url: url ?? target.cliUrl, env }));
  assert.deepEqual([done.code, done.out], [code.failed, ''], `${name}: ${done.err}`);
  assert.match(done.err, CHANGED);
  assert.equal((await target.call('GET', `/api/v1/images/${name}/${done.attempt}`)).status, 404, name);
  await until('the node has no unfinished upload', () => uploadFiles(target, '.data').length === 0);
}

test('images add of a disk that is being written adds no version, whatever the method', async (t) => {
  const { url } = await cuttingProxy(t, node);
  const [large, small] = [fileWith(t, CONTENT), fileWith(t, CONTENT.subarray(0, 16 * MIB))];
  await assertRefused(large, 'resumable', [], { url });
  await assertRefused(small, 'direct', []);
  await assertRefused(small, 'signed', [], { url, env: { FIRN_SIGNING_KEY: publisher.file } });
  await node.succeed(['images', 'add', 'delta:0', small]);
  await assertRefused(small, 'delta', [], { url });
  await assertRefused(fileWith(t, gzipSync(CONTENT.subarray(0, 16 * MIB), { level: 0 })), 'unpacked', ['--unpack']);
});

test('a conversion notices a change of its source', { skip: lacking('qemu-img') }, async (t) => {
  const path = join(tempDir(t), 'disk.qcow2');
  spawnSync('qemu-img', ['convert', '-O', 'qcow2', fileWith(t, CONTENT.subarray(0, MIB)), path]);
  await assertRefused(path, 'converted', ['--convert', 'raw']);
});

test('a node that reads the file by its descriptor notices the change', async (t) => {
  const target = await Firnd.start(t, { args: [`--http.listen=127.0.0.1:0,unix:${join(tempDir(t), 'socket')}`] });
  await assertRefused(fileWith(t, CONTENT), 'local', [], { target });
});

test('a new name, link or mode is no change, and a pipe is not checked', async (t) => {
  const path = fileWith(t, CONTENT);
  const { url } = await cuttingProxy(t, node, [{ at: MIB, before() {
    chmodSync(path, 0o400);
    linkSync(path, `${path}.link`);
    renameSync(path, `${path}.old`);
    writeFileSync(path, 'the next build');
  } }]);
  assert.doesNotMatch((await node.succeed(['images', 'add', 'renamed:1', path], { url })).err, /changed/);
  assert.ok((await node.succeed(['images', 'get', 'renamed:1', '-o', '-'])).bytes.equals(CONTENT));
  await node.succeed(['images', 'add', 'piped:1', '-'], { input: randomBytes(2 * MIB) });
});

test('publish makes no revision of a file that is being written', async (t) => {
  const path = fileWith(t, CONTENT.subarray(0, 16 * MIB));
  const done = await untilNoticed(path, 5000, (attempt) => node.cli(['publish', `torn${attempt}`, path]));
  assert.equal(done.code, code.failed);
  assert.match(done.err, /changed while it was being published/);
  assert.equal((await node.call('GET', `/api/v1/configs/torn${done.attempt}`)).status, 404);
});

test('add and send store the beginning of a growing log, and warn once', async (t) => {
  const cwd = writeFiles(tempDir(t), { 'logs/today': CONTENT.subarray(0, 2 * MIB), 'logs/old': 'line\n' });
  const path = join(cwd, 'logs/today');
  for (const args of [['add', 'logs/today'], ['add', 'logs/today', 'logs/old'], ['add', '--unpack', 'logs/today'], ['add', 'logs'], ['send', 'logs']]) {
    const done = await untilNoticed(path, null, () => node.succeed([...args, '-q'], { cwd }));
    assert.equal(done.err, 'firn: warning: logs/today changed while it was read, so the stored copy may be inconsistent.\n', args.join(' '));
    if (args.includes('logs')) continue;
    const stored = await node.getBytes(done.out.split('\n')[0]);
    assert.ok(stored.length > 2 * MIB && stored.equals(readFileSync(path).subarray(0, stored.length)));
  }
  assert.equal((await node.succeed(['send', '-q', 'logs'], { cwd })).err, '');
});
