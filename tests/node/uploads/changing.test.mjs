// Files that a program writes to while `firn` reads them.
import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, closeSync, linkSync, openSync, readFileSync, renameSync, statSync, writeFileSync, writeSync } from 'node:fs';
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
const local = await Firnd.start(scope, { args: [`--http.listen=127.0.0.1:0,unix:${join(tempDir(scope), 'socket')}`] });
const CONTENT = noise(40 * MIB);
const CHANGED = /the file changed while it was read/;
const fileWith = (t, bytes) => join(writeFiles(tempDir(t), { disk: bytes }), 'disk');

const WRITES = {
  // At one offset, with the byte that is there.
  same: 'fs.writeSync(fd, byte, 0, 1, 5000)',
  append: "fs.appendFileSync(path, '\\n')",
  // A counter, first at the start and then at the end. In each true state, they differ by at most 1.
  count: 'bytes.writeUInt32BE(++n); for (const at of [0, size - 4]) fs.writeSync(fd, bytes, 0, 4, at)',
};

/** Write to `path` as WRITES[how] does, until `fn` has finished. */
async function whileWriting(path, how, fn) {
  const before = statSync(path).mtimeMs;
  const writer = guard(spawn(process.execPath, ['-e', `const path = process.argv[1], fd = fs.openSync(path, 'r+'), { size } = fs.fstatSync(fd);
    const bytes = Buffer.alloc(4), byte = fs.readFileSync(fd).subarray(5000, 5001);
    let n = 0;
    setInterval(() => { ${WRITES[how]}; }, 1);`, path], { stdio: 'inherit' }));
  try {
    await until('the writer has begun', () => statSync(path).mtimeMs !== before);
    return await fn();
  } finally {
    writer.kill();
    await once(writer, 'exit');
  }
}

/** On a busy machine, `firn` can read the whole file between two writes, and then rightly notices nothing. */
const untilNoticed = (path, how, run) => whileWriting(path, how, async () => {
  for (let attempt = 1; ; attempt++) {
    const done = await run(attempt);
    if (/changed/.test(done.err) || attempt === 10) return { ...done, attempt };
  }
});

async function assertRefused(path, name, options, { url, env, target = node } = {}) {
  const done = await untilNoticed(path, 'same', (version) => firn(['images', 'add', `${name}:${version}`, path, ...options], { url: url ?? target.cliUrl, env }));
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
  await assertRefused(fileWith(t, CONTENT), 'local', [], { target: local });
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
  const done = await untilNoticed(path, 'same', (attempt) => node.cli(['publish', `torn${attempt}`, path]));
  assert.equal(done.code, code.failed);
  assert.match(done.err, /changed while it was being published/);
  assert.equal((await node.call('GET', `/api/v1/configs/torn${done.attempt}`)).status, 404);
});

test('add, send and docs set store the beginning of a growing log, whatever the method', async (t) => {
  const { url } = await cuttingProxy(t, node);
  const cwd = writeFiles(tempDir(t), { 'logs/today': CONTENT.subarray(0, 5 * MIB), 'logs/old': 'line\n' });
  const path = join(cwd, 'logs/today');
  const assertPrefix = (stored) => assert.ok(stored.length > 5 * MIB && stored.equals(readFileSync(path).subarray(0, stored.length)));
  await whileWriting(path, 'append', async () => {
    for (const [target, options, ...args] of [[node, {}, 'logs/today'], [node, { url }, 'logs/today'], [local, {}, 'logs/today'],
      [node, {}, 'logs/today', 'logs/old'], [node, {}, '--unpack', 'logs/today']]) {
      const done = await target.succeed(['add', '-q', ...args], { cwd, ...options });
      assert.equal(done.err, '');
      assertPrefix(await target.getBytes(done.out.split('\n')[0]));
    }
    // These are the commands of the manual's mirror.
    const mirror = tempDir(t);
    assert.equal((await node.succeed(['add', '-q', '--times', '--tag', 'nightly', '--exclude', '*.tmp', 'logs'], { cwd })).err, '');
    await node.succeed(['get', '-q', '--delete', '--max-delete', '100', '--exclude', '*.tmp', 'nightly'], { cwd: mirror });
    assertPrefix(readFileSync(join(mirror, 'logs/today')));
    assert.equal((await node.succeed(['send', '-q', 'logs'], { cwd })).err, '');
    await node.succeed(['docs', 'set', 'metadata', 'log', `@${path}`]);
    assertPrefix((await node.succeed(['docs', 'get', 'metadata', 'log'])).bytes);
  });
});

test('a file that is being rewritten is never stored torn, and its name keeps its content', async (t) => {
  const { url } = await cuttingProxy(t, node);
  const content = Buffer.concat([Buffer.alloc(4), CONTENT.subarray(0, 8 * MIB), Buffer.alloc(4)]);
  const cwd = writeFiles(tempDir(t), { 'app/db': content, 'app/other': '' });
  const path = join(cwd, 'app/db');
  const readFolder = async () => {
    const to = tempDir(t);
    await node.succeed(['get', 'app'], { cwd: to });
    return readFileSync(join(to, 'app/db'));
  };
  const readFile = (target) => async () => (await target.succeed(['get', 'db', '-o', '-'])).bytes;
  const cases = [[node, ['add', 'app/db'], readFile(node)], [node, ['add', 'app/other', 'app/db'], readFile(node), { url }],
    [local, ['add', 'app/db'], readFile(local)], [node, ['send', 'app'], readFolder],
    [node, ['docs', 'set', 'metadata', 'db', `@${path}`], async () => (await node.succeed(['docs', 'get', 'metadata', 'db'])).bytes]];
  for (const [target, args] of cases) await target.succeed(args, { cwd });

  for (const [target, args, read, options] of cases) {
    const done = await untilNoticed(path, 'count', () => target.cli(args, { cwd, ...options }));
    assert.deepEqual([done.code, CHANGED.test(done.err)], [code.failed, true], `${args}: ${done.err}`);
    const stored = await read();
    assert.ok([0, 1].includes(stored.readUInt32BE(0) - stored.readUInt32BE(stored.length - 4)), `${args} has stored a torn file`);
  }
  for (const args of [['app'], ['app/db'], ['app/db', 'app/other']]) {
    const done = await untilNoticed(path, 'count', () => node.succeed(['add', '--skip-unreadable', ...args], { cwd }));
    assert.match(done.err, /not (sent|added): app\/db: .*changed while it was read/i);
  }
});

test('the node refuses a file that changes after the client has settled it', async (t) => {
  const path = fileWith(t, CONTENT);
  const fd = openSync(path, 'r+');
  t.after(() => closeSync(fd));
  const rewrite = (byte) => () => [0, CONTENT.length - 1].forEach((at) => writeSync(fd, Buffer.of(byte), 0, 1, at));
  const proxy = await cuttingProxy(t, node, [{ at: 4 * MIB, before() {
    rewrite(1)();
    proxy.cuts.push({ at: proxy.sent + 20 * MIB, before: rewrite(2) });
  } }]);
  const stored = await node.getBytes(await node.output(['add', '-q', path], { url: proxy.url }));
  assert.deepEqual([stored[0], stored.at(-1)], [2, 2]);
});
