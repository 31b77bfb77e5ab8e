// firn mount: images as files, read by ordinary programs while nodes and names change.
import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { constants, copyFileSync, existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { lstat, open, readdir, readFile, readlink, stat, statfs } from 'node:fs/promises';
import { createServer } from 'node:http';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { gzipSync } from 'node:zlib';

import { code, firn, program } from '../lib/cli.mjs';
import { admit, untilLinked } from '../lib/cluster.mjs';
import { MIB, writeSparse } from '../lib/disk_image.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { tree } from '../lib/iroh_wire.mjs';
import { setPassword } from '../lib/login.mjs';
import { cannotMount as skip, MountPoint } from '../lib/mount.mjs';
import { tempDir } from '../lib/scope.mjs';
import { serve } from '../lib/server.mjs';
import { stateOf } from '../lib/stored.mjs';
import { STEP_MS, until, within } from '../lib/wait.mjs';

// The node reports zeros for 1 GiB at a time, and this disk has data on both sides of that limit.
const FAR = 1040 * MIB;
const SMALL = [[0, randomBytes(MIB)], [4 * MIB, randomBytes(MIB)], [8 * MIB, randomBytes(1536)]];
const NOBODY = 65534;

const assertBytes = (got, expected) => assert.ok(got.equals(expected), 'the file has other bytes');
const names = async (path) => (await readdir(path)).sort();
const put = (node, image, body) => node.api('PUT', `/images/${image}`, { body });
const images = async (node, args) => assert.equal((await firn(['images', ...args], { url: node.apiUrl })).code, 0);
const ended = (child) => within(STEP_MS, 'the process ends', child.done);
const untilLogged = (child, pattern) => until(`the mount logs ${pattern}`, () => pattern.test(child.err));

/** Ends a mount that is in use, and returns the id of its background process. `ended(mount)` then
 * waits for that process, because it inherits the standard error. */
async function detach(mount, signal = 'SIGTERM') {
  mount.kill(signal);
  assert.deepEqual(await within(STEP_MS, 'the command ends', once(mount, 'exit')), [code.ok, null], mount.err);
  await untilLogged(mount, /Process \d+ serves/);
  return Number(/Process (\d+) serves/.exec(mount.err)[1]);
}

async function succeed(point, ...command) {
  const { code: status, out, err } = await point.run(command);
  assert.equal(status, 0, `${command.join(' ')}: ${err}`);
  return out;
}

/** A node whose `apiUrl` stays the same across restarts. */
async function startNode(t, options = {}) {
  const url = `unix:${join(tempDir(t, '/tmp'), 'api.sock')}`;
  const node = await Firnd.start(t, { ...options, args: [`--http.listen=127.0.0.1:0,${url}`] });
  return Object.assign(node, { apiUrl: url });
}

/** Adds the sparse image disk:1, of which no other node fetches a replica. */
async function addDisk(t, node) {
  const file = writeSparse(join(tempDir(t), 'disk'), 8 * MIB + 1536, SMALL);
  const bytes = readFileSync(file);
  const hash = tree(bytes).hash.toString('hex');
  await node.listUnreplicated('disk:1', hash, bytes.length);
  await images(node, ['add', 'disk:1', file]);
  return { file, bytes, hash };
}

/** A host that knows disk:1, and a source that has it. */
async function startPair(t) {
  const cluster = randomUUID();
  const [source, host] = await Promise.all([startNode(t, { cluster }), startNode(t, { cluster })]);
  const disk = await addDisk(t, source);
  await host.connect(source.peer);
  await until('the host knows the image and its holder', async () =>
    (await host.call('GET', '/api/v1/images/disk/1')).status === 200 && host.isLinkedTo(source.id));
  return { source, host, ...disk };
}

/** The data of a file as [begin, end] pairs, found with SEEK_DATA and SEEK_HOLE. */
const dataRanges = async (point, name) => JSON.parse(await succeed(point, 'python3', '-c', `
import errno, os, sys
fd, at, found = os.open(sys.argv[1], os.O_RDONLY), 0, []
try:
    while True:
        begin = os.lseek(fd, at, os.SEEK_DATA)
        at = os.lseek(fd, begin, os.SEEK_HOLE)
        found.append([begin, at])
except OSError as e:
    assert e.errno == errno.ENXIO, e
print(found)`, join(point.dir, name)));

test('an image is a sparse read-only file that is fetched as it is read',
  { skip: skip || lacking('sqlite3', 'qemu-img') }, async (t) => {
  const { host, file, bytes, hash } = await startPair(t);
  const point = await MountPoint.create(t);
  await point.mount(host.apiUrl);
  const inside = join(point.dir, 'disk/1');

  const attr = await stat(point.path('disk/1'));
  const { allocated_size: allocated } = await host.api('GET', '/images/disk/1');
  assert.deepEqual([attr.size, attr.blocks, attr.mode], [bytes.length, Math.ceil(allocated / 512), 0o100400]);
  assert.ok(allocated < 3 * MIB);
  assert.deepEqual(await dataRanges(point, 'disk/1'), [[0, bytes.length]], 'missing bytes are not holes');
  assert.equal((await host.api('GET', '/images/disk/1')).state, 'absent');
  await assert.rejects(open(point.path('disk/1'), constants.O_RDWR), { code: 'EROFS' });

  await succeed(point, 'dd', `if=${inside}`, `of=${file}.direct`, 'bs=1M', 'iflag=direct');
  assertBytes(readFileSync(`${file}.direct`), bytes);
  await until('the image is stored', async () => await stateOf(host, hash) === 'complete');
  await host.stopAndRestart();
  assert.deepEqual(await dataRanges(point, 'disk/1'), SMALL.map(([at, data]) => [at, at + data.length]));
  await succeed(point, 'cp', inside, `${file}.copy`);
  assertBytes(readFileSync(`${file}.copy`), bytes);
  assert.ok(statSync(`${file}.copy`).blocks * 512 < 3 * MIB, 'the copy is sparse');
  await succeed(point, 'qemu-img', 'compare', '-f', 'raw', '-F', 'raw', file, inside);

  await t.test('losetup', { skip: !existsSync('/dev/loop-control') && 'there are no loop devices' }, () =>
    // A device that is detached while it is open disappears with the shell.
    succeed(point, 'sh', '-ec', 'dev=$(losetup -f --show "$0"); exec <"$dev"; losetup -d "$dev"; cmp - "$1"',
      inside, file));
});

test('holes are found beyond the first GiB and at the end of a file', { skip }, async (t) => {
  const node = await startNode(t);
  const file = writeSparse(join(tempDir(t), 'disk'), FAR + 4 * MIB + 5, [[MIB, SMALL[0][1]], [FAR, SMALL[1][1]]]);
  await images(node, ['add', 'large:1', file]);
  const point = await MountPoint.create(t);
  await point.mount(node.apiUrl);
  const found = await dataRanges(point, 'large/1');
  // The store may count the short last group as data.
  assert.deepEqual(found.filter(([begin]) => begin < FAR + 4 * MIB), [[MIB, 2 * MIB], [FAR, FAR + MIB]]);
});

test('names follow the catalogue, and an open file keeps its content', { skip }, async (t) => {
  const node = await startNode(t);
  const point = await MountPoint.create(t);
  await point.mount(node.apiUrl);
  assert.deepEqual(await names(point.path()), []);
  for (const name of ['os', '.hidden', 'a b', 'x'.repeat(101)]) {
    await assert.rejects(stat(point.path(name)), { code: 'ENOENT' });
  }

  const [first, second] = [randomBytes(MIB), randomBytes(MIB)];
  await put(node, 'os/1.9', first);
  await put(node, 'os/1.10', 'ten');
  await put(node, 'os/2.0-rc1', 'candidate');
  await put(node, 'other/1', 'other');
  await images(node, ['promote', 'os:1.9', 'stable']);
  assert.deepEqual(await names(point.path()), ['os', 'other']);
  const listed = await readdir(point.path('os'), { withFileTypes: true });
  assert.deepEqual(listed.map((entry) => `${entry.name}${entry.isSymbolicLink() ? '@' : ''}`).sort(),
    ['1.10', '1.9', '2.0-rc1', 'latest@', 'stable@']);
  assert.equal(await readlink(point.path('os/latest')), '1.10');
  assert.equal((await lstat(point.path('os/stable'))).size, 3);

  const kept = await open(point.path('os/stable'));
  t.after(() => kept.close().catch(() => {}));
  const { ino } = await kept.stat();
  await images(node, ['promote', 'os:1.10', 'stable']);
  assert.equal(await readFile(point.path('os/stable'), 'utf8'), 'ten');

  // The open file has not been read yet, so only the node can have kept its content.
  await node.api('DELETE', '/images/os/1.9');
  await node.api('DELETE', '/images/other/1');
  await assert.rejects(stat(point.path('os/1.9')), { code: 'ENOENT' });
  assert.deepEqual(await names(point.path()), ['os']);
  await put(node, 'os/1.9', second);
  assertBytes(await readFile(point.path('os/1.9')), second);
  assert.notEqual((await stat(point.path('os/1.9'))).ino, ino);
  assert.equal((await firn(['prune'], { url: node.apiUrl })).code, 0);
  await node.killAndRestart();
  assertBytes(await kept.readFile(), first);
  assertBytes(await readFile(point.path('os/1.9')), second);
});

test('the path of a removed version works while it has a registered overlay', { skip }, async (t) => {
  const node = await startNode(t);
  const { bytes, file } = await addDisk(t, node);
  const point = await MountPoint.create(t);
  await point.mount(node.apiUrl);
  await images(node, ['overlay', '--register', 'disk:1', file]);
  await images(node, ['rm', 'disk:1']);
  assertBytes(await readFile(point.path('disk/1')), bytes);
  await assert.rejects(stat(point.path('disk/2')), { code: 'ENOENT' });
  await images(node, ['rm', 'disk:1', '--force']);
  await assert.rejects(stat(point.path('disk/1')), { code: 'ENOENT' });
});

test('an image is in use until its last descriptor is closed', { skip }, async (t) => {
  const node = await startNode(t);
  for (const version of [1, 2]) await put(node, `os/${version}`, `disk ${version}`);
  const point = await MountPoint.create(t);
  const mount = await point.mount(node.apiUrl);
  const untilUse = (version, expected) => until(`the use of os:${version} is [${expected}]`, async () =>
    `${(await node.api('GET', `/images/os/${version}`)).in_use.map((use) => use.open)}` === expected);
  const kept = await open(point.path('os/1'));
  t.after(() => kept.close().catch(() => {}));
  const others = await Promise.all(Array.from({ length: 20 }, () => open(point.path('os/1'))));
  await Promise.all(others.map((file) => file.close()));
  const brief = await open(point.path('os/2'));
  await untilUse(2, 'true');
  await brief.readFile().finally(() => brief.close());
  await untilUse(2, '');
  assert.deepEqual((await node.api('GET', '/images/os/1')).in_use.map((use) => use.open), [true]);
  await detach(mount);
  await untilUse(1, 'true');
  await kept.close();
  await untilUse(1, '');
});

test('open files and bind mounts survive restarts of the mount', { skip }, async (t) => {
  const node = await startNode(t);
  const { bytes } = await addDisk(t, node);
  const point = await MountPoint.create(t);
  const first = await point.mount(node.apiUrl);
  const disk = await open(point.path('disk/1'));
  t.after(() => disk.close().catch(() => {}));
  await node.stop();
  const content = disk.readFile();
  await untilLogged(first, /waiting: disk:1/);
  await detach(first);
  assert.equal(point.mounts, 0);
  const second = await point.mount(node.apiUrl);
  await node.restart();
  assertBytes(await content, bytes);

  const jailed = `${point.dir}.jailed`;
  writeFileSync(jailed, '');
  await succeed(point, 'mount', '--bind', join(point.dir, 'disk/1'), jailed);
  await detach(second, 'SIGINT');
  // The process of a mount that was detached by hand must not unmount its successor.
  const third = await point.mount(node.apiUrl);
  const root = await open(point.path());
  t.after(() => root.close().catch(() => {}));
  await succeed(point, 'umount', '-l', point.dir);
  await point.mount(node.apiUrl);
  await detach(third);
  await succeed(point, 'cmp', jailed, join(point.dir, 'disk/1'));

  await Promise.all([disk.close(), root.close(), succeed(point, 'umount', jailed)]);
  await Promise.all([first, second, third].map(ended));
  assert.deepEqual(await names(point.path()), ['disk']);
});

test('qemu responds while a read with aio=native waits for the node', { skip: skip || lacking('qemu-io') }, async (t) => {
  const node = await startNode(t);
  await put(node, 'os/1', Buffer.alloc(MIB, 7));
  const point = await MountPoint.create(t);
  const mount = await point.mount(node.apiUrl);
  const qemu = point.start(['stdbuf', '-oL', 'qemu-io', '-r', '-f', 'raw', '--nocache', '--aio=native',
    join(point.dir, 'os/1')], {}, 'pipe');
  const run = (command, output) => {
    qemu.stdin.write(`${command}\n`);
    return until(`qemu responds to ${command}`, () => output.test(qemu.out));
  };
  await run('length', /1 MiB/);
  await node.stop();
  qemu.stdin.write('aio_read -P 7 512k 4k\n');
  await untilLogged(mount, /waiting: os:1/);
  await run('alloc 0 64k', /allocated at offset 0/); // calls lseek()
  await node.restart();
  await run('aio_flush', /read 4096\/4096 bytes/);
  assert.doesNotMatch(qemu.out, /failed/);
});

test('reads wait for the node, and a signal interrupts them', { skip }, async (t) => {
  const node = await startNode(t);
  const { bytes } = await addDisk(t, node);
  await node.stop();
  const point = await MountPoint.create(t);
  const mount = await point.mount(node.apiUrl);
  assert.ok((await stat(point.path())).isDirectory());
  const listing = names(point.path());
  await untilLogged(mount, /waiting: no node answers/);
  await node.restart();
  assert.deepEqual(await listing, ['disk']);

  const disk = await open(point.path('disk/1'));
  t.after(() => disk.close().catch(() => {}));
  // The reader has the file open before the node is killed, and reads when it receives SIGUSR1.
  const reader = point.start(['python3', '-c', `
import mmap, os, signal, sys
fd = os.open(sys.argv[1], os.O_RDONLY | os.O_DIRECT)
signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGUSR1])
signal.signal(signal.SIGALRM, lambda *_: sys.exit(3))
print("open", flush=True)
signal.sigwait([signal.SIGUSR1])
signal.setitimer(signal.ITIMER_REAL, 0.1, 0.1)
os.preadv(fd, [mmap.mmap(-1, 4096)], 0)`, join(point.dir, 'disk/1')]);
  await until('the reader has opened the file', () => reader.out !== '');
  await node.kill9();
  const content = disk.readFile();
  reader.kill('SIGUSR1');
  const { code: status, signal } = await ended(reader);
  assert.ok(status === 3 || signal === 'SIGALRM', reader.err);
  await node.restart();
  assertBytes(await content, bytes);
  await untilLogged(mount, /the node responds again/);
});

/** A server in place of a node. Reads of slow:1 get no response, and `waiting` counts them. */
async function startFake(t) {
  const image = (name, version = '1') => ({ name, version, hash: 'a'.repeat(64), size: 64 * MIB, format: 'raw', channels: [] });
  const server = createServer((request, response) => {
    const url = new URL(request.url, 'http://localhost');
    const [name, , route] = url.pathname.split('/').slice(4);
    const [, first, last] = /(\d+)-(\d+)/.exec(request.headers.range) ?? [];
    if (name === undefined) {
      const page = Number(url.searchParams.get('cursor') ?? 0);
      const items = url.searchParams.get('name') === 'odd' ? [image('odd', '../../etc')]
        : Array.from({ length: 1000 }, (_, i) => image(`image-${page}-${i}`));
      response.end(JSON.stringify({ items, next: page < 2 ? `${page + 1}` : null }));
    } else if (route === undefined) {
      response.end(JSON.stringify(image(name, url.pathname.endsWith('odd/link') ? '/etc/passwd' : '1')));
    } else if (route === 'open') {
      server.marks.push(request.method);
      response.writeHead(204).end();
    } else if (name === 'slow') {
      server.waiting++;
    } else {
      response.writeHead(206).end(Buffer.alloc(last - first + (name === 'short' ? 0 : 1), 7));
    }
  });
  return Object.assign(server, { waiting: 0, marks: [], url: await serve(t, server) });
}

test('reads that wait delay neither other files nor the end of the mount', { skip }, async (t) => {
  const fake = await startFake(t);
  const point = await MountPoint.create(t);
  const mount = await point.mount(fake.url);
  // These are more reads than the kernel runs in the background by default.
  const reader = point.start(['python3', '-c', `
import os, sys
fd = os.open(sys.argv[1], os.O_RDONLY)
for i in range(60):
    os.posix_fadvise(fd, i << 20, 4096, os.POSIX_FADV_WILLNEED)
os.read(fd, 1)`, join(point.dir, 'slow/1')]);
  await until('many reads wait', () => fake.waiting >= 32);
  assert.equal(await succeed(point, 'head', '-c', '3', join(point.dir, 'fast/1')), '\x07\x07\x07');
  await until('the mark of the closed file is removed', () => fake.marks.includes('DELETE'));
  assert.equal((await readdir(point.path())).length, 3000);

  const background = await detach(mount);
  assert.equal(point.mounts, 0);
  await until('the background process repeats the reads', () => fake.waiting >= 64);
  process.kill(background, 'SIGTERM');
  await ended(mount);
  assert.notEqual((await ended(reader)).code, 0);
});

test('a read fails after its timeout, or if the response is invalid', { skip }, async (t) => {
  const fake = await startFake(t);
  const point = await MountPoint.create(t);
  const mount = await point.mount(fake.url);
  await assert.rejects(readFile(point.path('short/1')), { code: 'EIO' });
  await assert.rejects(readdir(point.path('odd')), { code: 'EIO' });
  await assert.rejects(readlink(point.path('odd/link')), { code: 'EIO' });
  await untilLogged(mount, /short:1: the node sent an unexpected response/);

  const other = await MountPoint.create(t);
  const impatient = await other.mount(fake.url, ['mount', '--timeout', '1']);
  // On a busy machine, the timeout can also end the lookup.
  await until('a read has timed out', async () => /Input\/output error/.test((await other.run(
    ['dd', `if=${other.dir}/slow/1`, 'iflag=direct', 'count=1'], { LC_ALL: 'C' })).err));
  await untilLogged(impatient, /slow:1: the node did not deliver the data in time/);
});

test('the mount ends cleanly, and replaces the mount of a killed process', { skip }, async (t) => {
  const node = await startNode(t);
  await put(node, 'os/1', 'a disk');
  const point = await MountPoint.create(t);
  const killed = await point.mount(node.apiUrl);
  const second = await point.run([program, 'mount', point.dir], { FIRN_URL: node.apiUrl });
  assert.equal(second.code, code.failed);
  assert.match(second.err, /Another `firn mount` already serves/);
  killed.kill('SIGKILL');
  await ended(killed);
  await assert.rejects(stat(point.path()), { code: 'ENOTCONN' });

  for (const end of [(mount) => mount.kill('SIGINT'), () => succeed(point, 'umount', point.dir)]) {
    const mount = await point.mount(node.apiUrl);
    assert.equal(point.mounts, 1);
    assert.equal(await succeed(point, 'cat', join(point.dir, 'os/1')), 'a disk');
    await end(mount);
    assert.equal((await ended(mount)).code, code.ok, mount.err);
    assert.doesNotMatch(mount.err, /serves the files/);
    assert.equal(point.mounts, 0);
  }
});

test('only the chosen local users can read the images', { skip }, async (t) => {
  const node = await startNode(t);
  await put(node, 'os/1', 'a disk');
  for (const [args, expected] of [
    [['mount'], [false, false, false]],
    [['mount', '--owner', 'nobody'], [true, false, false]],
    [['mount', '--group', '4711'], [false, true, false]],
    [['mount', '--allow-other'], [true, true, true]],
  ]) {
    const point = await MountPoint.create(t);
    await point.mount(node.apiUrl, args);
    const canRead = async ([uid, group]) => (await point.run(['setpriv', `--reuid=${uid}`, `--regid=${uid}`,
      `--groups=${group}`, 'cat', join(point.dir, 'os/latest')])).out === 'a disk';
    assert.deepEqual(await Promise.all([[NOBODY, NOBODY], [4000, 4711], [4000, 4000]].map(canRead)),
      expected, args.join(' '));
  }
});

test('a token with the scope images:read is sufficient', { skip }, async (t) => {
  const node = await startNode(t);
  const { bytes } = await addDisk(t, node);
  await setPassword(node);
  const token = async (name, scope) =>
    (await firn(['token', 'new', '-q', name, '--scope', scope], { url: node.apiUrl })).out.trim();
  const point = await MountPoint.create(t);
  const refused = await point.run([program, 'mount', point.dir],
    { FIRN_URL: node.url(''), FIRN_TOKEN: await token('docs', 'docs:read') });
  assert.equal(refused.code, code.failed);
  assert.match(refused.err, /images:read/);

  await point.mount(node.url(''), ['mount', '--layout', 'default'], { FIRN_TOKEN: await token('vm', 'images:read') });
  assertBytes(await readFile(point.path('disk/latest')), bytes);
  assert.equal((await dataRanges(point, 'disk/1')).length, SMALL.length);
  assert.equal((await firn(['token', 'rm', 'vm'], { url: node.apiUrl })).code, 0);
  await assert.rejects(readFile(point.path('disk/1')), { code: 'EACCES' });
});

test('the images of another member are read through --node', { skip }, async (t) => {
  const [entry, member] = await Promise.all([1, 2].map(() => startNode(t, { cluster: '' })));
  await entry.api('POST', '/cluster', { json: {} });
  await untilLinked(entry, await admit(entry, member));
  const { bytes } = await addDisk(t, member);
  const token = await firn(['token', 'new', '-q', 'vm', '--scope', 'images:read,node:read'],
    { url: entry.apiUrl });
  const point = await MountPoint.create(t);
  await point.mount(entry.url(''), ['mount', '--node', member.id], { FIRN_TOKEN: token.out.trim() });
  assertBytes(await readFile(point.path('disk/latest')), bytes);
  assert.equal((await dataRanges(point, 'disk/1')).length, SMALL.length);
});

const PROXMOX = ['mount', '--layout', 'proxmox'];

/** A listing is out of date if the node has taken more than a second. */
const untilListed = (point, dir, expected) => until(`${dir} lists ${expected}`, async () =>
  String(await names(point.path(dir)).catch((error) => error.code)) === String(expected));

test('the layout for Proxmox VE has one file for each version that it can use', { skip }, async (t) => {
  const node = await startNode(t);
  const point = await MountPoint.create(t);
  let mount = await point.mount(node.apiUrl, PROXMOX);
  const holding = (text, at = 0) => Buffer.from(`${'\0'.repeat(at)}${text}`.padEnd(at + 4096, '\0'), 'latin1');
  const template = gzipSync(holding('ustar', 257));
  const disks = { 'a/1_2': 'a_1_2', 'a_1/2': 'a+5f1_2', 'a/1~rc': 'a_1+7erc', 'a/1+7erc': 'a_1+2b7erc', 'A/1.qcow2': 'A_1.qcow2' };
  const listed = ['os_1.qcow2', 'os_2.vmdk', 'os_3.ova', ...Object.values(disks).map((name) => `${name}.raw`)].sort();

  await t.test('names and extensions', { skip: lacking('qemu-img') }, async () => {
    for (const image of Object.keys(disks)) await put(node, image, image);
    for (const [version, format] of [[1, 'qcow2'], [2, 'vmdk'], [4, 'vhdx']]) {
      const file = join(tempDir(t), 'disk');
      await succeed(point, 'qemu-img', 'create', '-f', format, file, '1M');
      await put(node, `os/${version}`, readFileSync(file));
    }
    for (const [image, bytes] of Object.entries({
      'os/3': holding(`${'vm.ovf'.padEnd(257, '\0')}ustar`), 'os/5': holding('PK\x03\x04'), 'cd/1': holding('\x01CD001\x01', 32768),
      'ct/1': holding('ustar', 257), 'ct/2': template, 'ct/3': holding('\xfd7zXZ'), 'ct/4': holding('\x28\xb5\x2f\xfd'),
      'ct/5': holding('BZh91AY&SY'), [`x${'~'.repeat(99)}/1`]: 'too long',
    })) await put(node, image, bytes);
    await images(node, ['promote', 'os:1', 'stable']);

    assert.deepEqual([await names(point.path()), await names(point.path('template'))], [['import', 'template'], ['cache', 'iso']]);
    await untilListed(point, 'template/cache', ['ct_1.tar', 'ct_2.tar.gz', 'ct_3.tar.xz', 'ct_4.tar.zst', 'ct_5.tar.bz2']);
    await untilListed(point, 'template/iso', ['cd_1.iso']);
    await untilListed(point, 'import', listed);
    for (const [image, name] of Object.entries(disks)) assert.equal(await readFile(point.path(`import/${name}.raw`), 'utf8'), image);
    assertBytes(await readFile(point.path('template/cache/ct_2.tar.gz')), template);
    for (const name of ['os', 'import/os_1.raw', 'import/os_stable.qcow2', 'import/os_latest.qcow2', 'import/cd_1.iso']) {
      await assert.rejects(stat(point.path(name)), { code: 'ENOENT' });
    }
  });

  await t.test('a file follows its version', async () => {
    await node.api('DELETE', '/images/cd/1');
    await untilListed(point, 'template/iso', []);
    await put(node, 'cd/1', holding('\x01CD001\x01', 32768).fill(1, 0, 1));
    await untilListed(point, 'template/iso', ['cd_1.iso']);
    assert.equal((await readFile(point.path('template/iso/cd_1.iso')))[0], 1);
  });

  const assertActive = async () => {
    assert.ok((await statfs(point.path())).blocks > 0);
    assert.ok((await stat(point.path('template/cache'))).isDirectory());
  };
  await t.test('the files stay listed while the node hangs or is stopped', async () => {
    for (const fail of [() => node.freeze(true), () => node.kill9()]) {
      await fail();
      await assertActive();
      assert.deepEqual(await names(point.path('import')), listed);
      assert.equal((await stat(point.path('template/cache/ct_2.tar.gz'))).size, template.length);
    }
  });

  await t.test('the storage is active before the node starts', async () => {
    mount.kill();
    assert.equal((await ended(mount)).code, code.ok, mount.err);
    mount = await point.mount(node.apiUrl, PROXMOX);
    await assertActive();
    await assert.rejects(readdir(point.path('import')), { code: 'EHOSTDOWN' });
    await node.restart();
    await untilListed(point, 'import', listed);
  });
});

test('the layout for Proxmox VE lists all pages', { skip }, async (t) => {
  const point = await MountPoint.create(t);
  await point.mount((await startFake(t)).url, PROXMOX);
  await untilListed(point, 'import', Array.from({ length: 3000 }, (_, i) => `image-${i % 3}-${Math.floor(i / 3)}_1.raw`).sort());
});

test('errors name the cause and the remedy', { skip }, async (t) => {
  const fake = await startFake(t);
  const point = await MountPoint.create(t);
  const copy = join(dirname(point.dir), 'firn'); // another user may not reach the build folder
  copyFileSync(program, copy);
  writeFileSync(`${point.dir}.txt`, '');
  const asNobody = ['setpriv', `--reuid=${NOBODY}`, `--regid=${NOBODY}`, '--clear-groups', copy];
  const withoutDevice = ['unshare', '-m', 'sh', '-c', 'mount -t tmpfs none /dev && exec "$0" "$@"', program];
  for (const [command, status, message] of [
    [[program, 'mount', `${point.dir}/missing`], code.failed, /does not exist. Create it first/],
    [[program, 'mount', `${point.dir}.txt`], code.failed, /Not a directory/],
    [[program, 'mount', '--group', 'no-such', point.dir], code.usage, /There is no group "no-such"/],
    [[program, 'mount', '--layout', 'pve', point.dir], code.usage, /no layout "pve". Use default or proxmox/],
    [[...withoutDevice, 'mount', point.dir], code.failed, /\/dev\/fuse is missing.\s+Run `modprobe fuse`/],
    [[...asNobody, 'mount', point.dir], code.failed, /Run the command as root/],
  ]) {
    const result = await point.run(command, { FIRN_URL: fake.url });
    assert.equal(result.code, status, result.err);
    assert.match(result.err, message);
  }
  assert.equal(point.mounts, 0);
});
