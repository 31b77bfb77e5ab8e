// A VM keeps reading the bytes that it started with: addresses, leases and overlays.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { gzipSync } from 'node:zlib';

import { code, firn } from '../lib/cli.mjs';
import { startWithSecret } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lackingQemuHttp } from '../lib/installed.mjs';
import { setPassword } from '../lib/login.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const API = '/api/v1/images';
const HOUR_MS = 3600_000;
const [OLD, NEW] = [randomBytes(300_000), randomBytes(300_000)];

const noQemu = lackingQemuHttp();
const qemuImg = async (cwd, ...args) =>
  (await promisify(execFile)('qemu-img', args, { cwd })).stdout;

const add = async (node, name, body) => (await node.api('PUT', `/images/${name}`, { body })).hash;
const disk = (node, name, hash) =>
  node.call('GET', `${API}/${name}/disk${hash ? `?hash=${hash}` : ''}`);
const tags = async (node) => (await node.api('GET', '/tags')).items.map((tag) => tag.name);
const prune = async (node) => assert.equal((await node.cli(['prune'])).code, code.ok);

async function assertServes(bytes, ...address) {
  const { status, body } = await disk(...address);
  assert.equal(status, 200, JSON.stringify(body).slice(0, 300));
  assert.ok(body.equals(bytes), 'the address serves other bytes');
}

test('only an address with a hash is immutable', async (t) => {
  const node = await Firnd.start(t);
  const hash = await add(node, 'base/1', OLD);
  assert.equal((await node.cli(['images', 'url', 'base'])).out, node.url(`${API}/base/1/disk?hash=${hash}\n`));
  assert.match((await disk(node, 'base/1', hash)).headers.get('cache-control'), /immutable/);
  assert.equal((await disk(node, 'base/1')).headers.get('cache-control'), 'no-cache');
});

test('the hash in an address must belong to an image', async (t) => {
  const node = await Firnd.start(t);
  const hash = await add(node, 'base/1', OLD);
  const other = await node.addBytes(NEW);
  assert.equal((await disk(node, 'base/1', other.hash)).status, 404);

  await add(node, 'base/2', OLD);
  await node.api('DELETE', '/images/base/1');
  await assertServes(OLD, node, 'base/1', hash);
});

test('addresses that were read keep their bytes when a version is added again', async (t) => {
  const node = await Firnd.start(t);
  const before = await add(node, 'base/1', OLD);
  await assertServes(OLD, node, 'base/1');
  await assertServes(OLD, node, 'base/1', before);
  await node.api('DELETE', '/images/base/1');
  await assertServes(OLD, node, 'base/1');
  const added = await node.cli(['images', 'add', 'base:1', '-'], { input: NEW });
  assert.match(added.err, /Warning: this version previously had different content, which was read/);
  const { hash: after } = await node.api('GET', '/images/base/1');

  await node.killAndRestart();
  await assertServes(OLD, node, 'base/1');
  await assertServes(OLD, node, 'base/1', before);
  await assertServes(NEW, node, 'base/1', after);

  await node.stop();
  const file = join(node.dir, 'disk-leases');
  writeFileSync(file, readFileSync(file, 'utf8').replace(/\d{13}$/gm, Date.now() - 26 * HOUR_MS));
  await node.restart();
  await assertServes(NEW, node, 'base/1');
});

test('an address keeps its bytes when the node moves to another cluster', async (t) => {
  const first = await Firnd.start(t);
  await add(first, 'base/1', OLD);
  await assertServes(OLD, first, 'base/1');
  await first.kill9();
  const moved = await Firnd.start(t, { dir: first.dir });
  await add(moved, 'base/1', NEW);
  await assertServes(OLD, moved, 'base/1');
  await moved.stop();
});

test('VMs keep reading the losing side of a conflict', async (t) => {
  const [a, b] = await startWithSecret(t, 'a', 'b');
  const winner = await add(a, 'twice/1', NEW);
  const loser = await add(b, 'twice/1', OLD);
  await assertServes(OLD, b, 'twice/1');
  await a.connect(b.peer);
  for (const node of [a, b])
    await until('the conflict is known', async () => (await node.api('GET', '/images/twice/1')).conflict);
  await assertServes(OLD, b, 'twice/1');
  await assertServes(OLD, a, 'twice/1', loser);
  await assertServes(NEW, b, 'twice/1', winner);
});

test('rm lists the nodes that read a version, and they can still read it', async (t) => {
  const [a, b] = await startWithSecret(t, 'a', 'b');
  await a.connect(b.peer);
  const hash = await add(a, 'base/1', OLD);
  const unread = await add(a, 'base/2', NEW);
  await a.api('PUT', '/images/base/stable', { json: { version: '1' } });
  await until('b knows the image', async () => (await b.call('GET', `${API}/base/1`)).status === 200);
  await assertServes(OLD, b, 'base/1', hash);
  await until('b has all of it', async () => (await b.api('GET', '/images/base/1')).state === 'complete');
  await until('a knows the reader', async () => (await a.api('GET', '/images/base/1')).readers.length > 0);

  assert.equal((await a.cli(['images', 'rm', 'base:stable', 'base:2'])).err, '');
  const removed = await a.succeed(['images', 'rm', 'base:1']);
  assert.match(removed.err, /Warning: base:1 may be in use: .* on b\./);
  for (const node of [a, b])
    await until('only the lease has a tag', async () => (await tags(node)).join() === `image-lease:${hash}`);
  await prune(a);
  assert.equal((await a.call('HEAD', `/api/v1/blobs/${unread}`)).status, 404);
  assert.equal((await a.call('HEAD', `/api/v1/blobs/${hash}`)).status, 200);
  await b.remove(hash, { force: true });
  await assertServes(OLD, b, 'base/1', hash);
});

test('a removed version is released a day after its latest read', async (t) => {
  const [node, reader] = await startWithSecret(t, 'a', 'b');
  const hash = await add(node, 'base/1', OLD);
  const report = (hours) => node.api('PUT', `/docs/image-catalogue/entries/lease/base/1/${hash}/${reader.id}/`,
    { body: JSON.stringify({ read_ms: Date.now() - hours * HOUR_MS }) });
  await report(23.9);
  await node.api('DELETE', '/images/base/1');
  await until('the lease has a tag', async () => (await tags(node)).includes(`image-lease:${hash}`));
  await report(25.1);
  await until('no tag is left', async () => (await tags(node)).length === 0);
  assert.equal((await disk(node, 'base/1', hash)).status, 404);
});

test('a removed replica of which a crash has left only the entry is kept for its reader', async (t) => {
  const node = await Firnd.start(t);
  const { hash } = await node.addBytes(OLD);
  const put = (key, value) => node.api('PUT', `/docs/image-catalogue/entries/${key}/${node.id}/`, { body: JSON.stringify(value) });
  await put(`lease/base/1/${hash}`, { read_ms: Date.now() });
  await put('copy/base/1', { hash });
  await until('the lease has a tag', async () => (await tags(node)).includes(`image-lease:${hash}`));
});

test('qemu reads every format through an overlay, and writes only to the overlay',
  { skip: noQemu }, async (t) => {
    const node = await Firnd.start(t);
    const cwd = tempDir(t);
    const raw = randomBytes(1 << 20);
    raw.write('\x01CD001\x01'.padEnd(2048, '\0'), 32768, 'latin1');
    writeFileSync(join(cwd, 'disk.iso'), raw);
    writeFileSync(join(cwd, 'disk.raw'), OLD); // its last sector is partial
    for (const format of ['qcow2', 'vmdk', 'vhdx'])
      await qemuImg(cwd, 'convert', '-O', format, 'disk.iso', `disk.${format}`);

    for (const format of ['raw', 'iso', 'qcow2', 'vmdk', 'vhdx']) {
      const overlay = `${format}.overlay`;
      const driver = format === 'iso' ? 'raw' : format;
      const hash = await add(node, `${format}/1`, readFileSync(join(cwd, `disk.${format}`)));
      await node.succeed(['images', 'overlay', format, overlay], { cwd });
      const info = JSON.parse(await qemuImg(cwd, 'info', '--output=json', overlay));
      const { file } = JSON.parse(info['backing-filename'].slice('json:'.length));
      assert.deepEqual([info['backing-filename-format'], file.timeout, file.url],
        [driver, 600, node.url(`${API}/${format}/1/disk?hash=${hash}`)]);
      await qemuImg(cwd, 'compare', '-F', driver, overlay, `disk.${format}`);
      const { stdout } = await promisify(execFile)('qemu-io',
        ['-c', 'write -P 65 4k 4k', '-c', 'read -P 65 4k 4k', overlay], { cwd });
      assert.doesNotMatch(stdout, /failed/);
      await qemuImg(cwd, 'check', overlay);
    }

    await qemuImg(cwd, 'create', '-f', 'qcow2', 'large.qcow2', '9T');
    await add(node, 'large/1', readFileSync(join(cwd, 'large.qcow2')));
    await node.cli(['images', 'overlay', 'large:1', 'large.overlay'], { cwd });
    await qemuImg(cwd, 'check', 'large.overlay');
    assert.match(await qemuImg(cwd, 'info', 'large.overlay'), /virtual size: 9 TiB/);
  });

test('an overlay can be made while the source is offline, and counts as a read', async (t) => {
  const [a, b] = await startWithSecret(t, 'a', 'b');
  await a.connect(b.peer);
  await add(a, 'base/1', OLD);
  await until('b knows the image', async () => (await b.call('GET', `${API}/base/1`)).status === 200);
  await a.stop();
  await b.succeed(['images', 'overlay', 'base:1', join(tempDir(t), 'vm.qcow2')]);
  await until('b is a reader', async () => (await b.api('GET', '/images/base/1')).readers.length > 0);
});

test('the first read of a disk waits for its offline holder', async (t) => {
  const [a, b] = await startWithSecret(t, 'a', 'b');
  await a.connect(b.peer);
  await a.addUnreplicatedImage('base:1', OLD);
  await until('b knows the holder', async () =>
    (await b.api('GET', '/images/base/1/placement').catch(() => ({}))).online === 1);
  await a.stop();
  const read = b.call('GET', `${API}/base/1/disk`);
  await until('an attempt has failed', async () =>
    (await b.api('GET', '/transfers')).items.some(({ error, attempts }) => error || attempts > 1));
  await a.restart({ samePort: true });
  assert.ok(OLD.equals((await read).body));
});

test('an overlay replaces no file, and needs a disk as its base', async (t) => {
  const node = await Firnd.start(t);
  const file = join(tempDir(t), 'vm.qcow2');
  await add(node, 'base/1', OLD);
  writeFileSync(file, 'what a VM wrote');
  await node.fails(['images', 'overlay', 'base:1', file], code.failed, /already exists/);
  assert.equal(readFileSync(file, 'utf8'), 'what a VM wrote');
  assert.equal((await node.cli(['images', 'overlay', 'base:1', '-'])).code, code.usage);
  await add(node, 'packed/1', gzipSync(OLD));
  await node.fails(['images', 'overlay', 'packed:1', `${file}.new`], code.failed, /compressed or an archive/);
  assert.ok(!existsSync(`${file}.new`));
});

test('on a node with a password, an overlay needs a token of its own', { skip: noQemu }, async (t) => {
  const node = await Firnd.start(t);
  const cwd = tempDir(t);
  const owner = { url: node.url(''), cwd, env: { FIRN_DATA_DIR: node.dir } };
  await add(node, 'base/1', OLD);
  await setPassword(node);
  const refused = await node.cli(['images', 'overlay', 'base:1', 'vm.qcow2'], owner);
  assert.match(refused.err, /needs a token.*\n.*--token/);
  assert.ok(!existsSync(join(cwd, 'vm.qcow2')));

  const token = await firn(['token', 'new', 'vm', '--scope', 'images:read'], owner);
  await node.succeed(['images', 'overlay', 'base:1', 'vm.qcow2', '--token', token.out.trim()], owner);
  assert.equal(statSync(join(cwd, 'vm.qcow2')).mode & 0o777, 0o600);
  writeFileSync(join(cwd, 'disk'), OLD);
  await qemuImg(cwd, 'compare', '-F', 'raw', 'vm.qcow2', 'disk');
});
