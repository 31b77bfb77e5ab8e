// Images on block devices. Every device is a loop device on a file of the test.

import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { closeSync, existsSync, openSync, readFileSync, rmSync, statSync, symlinkSync, writeFileSync, writeSync }
  from 'node:fs';
import { basename, join } from 'node:path';
import { before, describe, test } from 'node:test';
import { gzipSync } from 'node:zlib';

import { cacheEnv, code, lines, program } from '../lib/cli.mjs';
import { untilLinked } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { setPassword } from '../lib/login.mjs';
import { fileScope, guard, scoped, tempDir } from '../lib/scope.mjs';
import { newPublisher } from '../lib/signing.mjs';
import { until } from '../lib/wait.mjs';

const MIB = 2 ** 20;
const SIZE = 8 * MIB;
const OLD = 0xa5;

const run = (...command) => execFileSync(command[0], command.slice(1), { encoding: 'utf8' }).trim();
const skip = (spawnSync('losetup', ['-f']).status !== 0 || process.getuid() !== 0) && 'there are no loop devices';

/** Data between holes of every kind: short, unaligned, long and final. */
function sparseDisk(size) {
  const bytes = Buffer.alloc(size);
  for (const [at, length] of [[5000, 70_000], [90_000, 100], [400_000, MIB + 17], [5 * MIB - 3, 9]]) {
    randomBytes(length).copy(bytes, at);
  }
  return bytes;
}

function attach(scope, file, ...options) {
  const path = run('losetup', '--find', '--show', ...options, file);
  scope.after(() => run('losetup', '--detach', path));
  return path;
}

/** `stored()` reads the backing file, and so misses what was not flushed. */
function newDevice(scope, bytes = Buffer.alloc(SIZE, OLD), ...options) {
  const file = join(tempDir(scope), 'backing');
  writeFileSync(file, bytes);
  const path = attach(scope, file, ...options);
  // While the device is open, closing another descriptor flushes nothing.
  const fd = openSync(path, 'r');
  scope.after(() => closeSync(fd));
  return { path, file, stored: () => readFileSync(file) };
}

/** A device with one partition of 4 MiB. partx registers it if the kernel cannot read an MBR. */
function newPartitionedDevice(scope) {
  const bytes = Buffer.alloc(SIZE, OLD).fill(0, 0, 512);
  const ENTRY = 446;
  bytes[ENTRY + 4] = 0x83; // the type: Linux
  bytes.writeUInt32LE(2048, ENTRY + 8); // the first sector
  bytes.writeUInt32LE(8192, ENTRY + 12); // the number of sectors
  bytes.writeUInt16LE(0xaa55, 510);
  const device = newDevice(scope, bytes, '--partscan');
  run('partx', '--update', device.path);
  return device;
}

/** Mounts read-only, so that the file system does not change the device. */
function mountNew(scope, path) {
  const dir = tempDir(scope);
  run('mkfs.ext4', '-qF', '-O', '^has_journal', path);
  run('mount', '-o', 'ro', path, dir);
  scope.after(() => run('umount', dir));
}

const scope = fileScope();

describe('block devices', { skip: skip || lacking('qemu-img', 'qemu-io', 'mkfs.ext4', 'b3sum') }, () => {
  const disk = sparseDisk(SIZE);
  let atlas;
  let birch;
  let dir;
  let hash;

  /** A test whose devices are released in reverse order. */
  const withDevices = (name, fn) => test(name, () => scoped(fn));
  const get = (ref, path, ...options) => ['images', 'get', ref, '-o', path, ...options];
  const add = async (ref, path, ...options) =>
    lines(await atlas.output(['images', 'add', ref, path, '--json', ...options]))[0];

  async function assertRefused(device, args, message, options) {
    const previous = device.stored();
    const { err } = await atlas.fails(args, code.failed, message, options);
    assert.doesNotMatch(err, /only a part/);
    assert.ok(device.stored().equals(previous), 'the device is unchanged');
  }

  before(async () => {
    dir = tempDir(scope);
    [atlas, birch] = await Promise.all([1, 2].map(() => Firnd.start(scope, { cluster: 'a secret of these tests' })));
    await atlas.connect(birch.peer);
    await untilLinked(atlas, birch);
    writeFileSync(join(dir, 'raw'), disk);
    ({ hash } = await add('raw:1', join(dir, 'raw')));
    for (const format of ['qcow2', 'vmdk']) {
      run('qemu-img', 'convert', '-f', 'raw', '-O', format, join(dir, 'raw'), join(dir, format));
      await add(`${format}:1`, join(dir, format));
    }
    await until('birch lists the images', async () => (await birch.api('GET', '/images')).items.length === 3);
  });

  for (const name of ['raw', 'qcow2', 'vmdk']) {
    withDevices(`a device that was full of other data equals a ${name} image from another node`, async (s) => {
      const device = newDevice(s);
      const link = join(tempDir(s), 'vm1');
      symlinkSync(device.path, link);
      const [result] = lines(await birch.output(get(name, link, '--json')));
      assert.equal(result.state, 'completed');
      assert.ok(device.stored().equals(disk));
      assert.ok(readFileSync(device.path).equals(disk));
      assert.ok(statSync(device.file).blocks * 512 < SIZE / 2, 'the holes are unmapped');
    });
  }

  withDevices('an image may end inside a sector, and the rest of the device is unchanged', async (s) => {
    for (const [version, bytes] of [sparseDisk(7 * MIB + 777), randomBytes(4097)].entries()) {
      const device = newDevice(s, undefined, '--sector-size', '4096');
      writeFileSync(join(dir, 'odd'), bytes);
      await add(`odd:${version}`, join(dir, 'odd'));
      const { err } = await atlas.succeed(['get', `odd:${version}`, '-o', device.path]);
      assert.match(err, /is larger than the image/);
      assert.ok(device.stored().equals(Buffer.concat([bytes, Buffer.alloc(SIZE - bytes.length, OLD)])));
    }
  });

  withDevices('the kernel forgets the old partitions, and another sector size is reported', async (s) => {
    const gpt = Buffer.alloc(MIB);
    gpt.write('EFI PART', 512);
    writeFileSync(join(dir, 'gpt'), gpt);
    await add('gpt:1', join(dir, 'gpt'));
    const write = async (path) => (await atlas.succeed(get('gpt:1', path, '--force', '-q'))).err;
    const { path } = newPartitionedDevice(s);
    const partition = `/sys/class/block/${basename(path)}p1`;
    assert.ok(existsSync(partition));
    assert.equal(await write(path), '');
    assert.ok(!existsSync(partition));
    assert.match(await write(newDevice(s, undefined, '--sector-size', '4096').path),
      /^Warning: .* assumes sectors of 512 bytes, but .* has sectors of 4096 bytes/);
  });

  withDevices('holes are zeroed on a device that cannot unmap blocks', async (s) => {
    const ram = tempDir(s);
    run('mount', '-t', 'ramfs', 'ramfs', ram);
    s.after(() => run('umount', '-l', ram));
    writeFileSync(join(ram, 'backing'), Buffer.alloc(SIZE, OLD));
    await atlas.succeed(get('raw', attach(s, join(ram, 'backing'))));
    assert.ok(readFileSync(join(ram, 'backing')).equals(disk));
  });

  withDevices('a write error is reported, as when a thin pool is full', async (s) => {
    const pool = tempDir(s);
    run('mount', '-t', 'tmpfs', '-o', 'size=256k', 'tmpfs', pool);
    s.after(() => run('umount', '-l', pool));
    run('truncate', '-s', `${SIZE}`, join(pool, 'backing'));
    const path = attach(s, join(pool, 'backing'));
    await atlas.fails(get('raw', path, '-q'), code.failed, /has only a part of the image[^]*write \/dev\/loop/);
    await atlas.fails(['get', hash, '-o', path], code.failed, /write the output/);
  });

  withDevices('a device that is too small or read-only is left untouched', async (s) => {
    const small = newDevice(s, Buffer.alloc(SIZE - 512, OLD));
    for (const args of [get('raw', small.path, '-f'), get('qcow2', small.path, '-f'), ['get', hash, '-o', small.path]]) {
      await assertRefused(small, args, /is too small: .*\(8388608 bytes\) are needed/);
    }
    const readOnly = newDevice(s, undefined, '--read-only');
    await assertRefused(readOnly, get('raw', readOnly.path, '-f'), /read-only/i);
  });

  withDevices('a compressed image is not written as a disk', async (s) => {
    const device = newDevice(s);
    writeFileSync(join(dir, 'packed'), gzipSync(disk));
    await add('packed:1', join(dir, 'packed'));
    await assertRefused(device, get('packed', device.path, '-f'), /not a disk, but a file of type gzip/);
  });

  withDevices('a mounted device is left untouched, and is read twice', async (s) => {
    const device = newDevice(s);
    mountNew(s, device.path);
    await assertRefused(device, get('raw', device.path, '--force'), /is mounted/);
    await assertRefused(device, ['get', hash, '-o', device.path], /is mounted/);
    const { err } = await atlas.succeed(['images', 'add', 'mounted:1', device.path]);
    assert.match(err, /is mounted.*read twice/);
  });

  withDevices('a device that is being written becomes no version', async (s) => {
    const device = newDevice(s);
    const fd = openSync(device.path, 'r+');
    const writer = setInterval(() => writeSync(fd, randomBytes(8), 0, 8, 0), 1);
    try {
      for (const [name, ...options] of [['busy'], ['busy-packed', '--unpack']]) {
        // On a busy machine, both readings can lie between two writes.
        let version = 0;
        const done = await until('the change is noticed', async () => {
          const result = await atlas.cli(['images', 'add', `${name}:${++version}`, device.path, ...options]);
          return result.code !== code.ok && result;
        });
        assert.match(done.err, /changed while it was read/);
        assert.equal((await atlas.call('GET', `/api/v1/images/${name}/${version}`)).status, 404);
      }
    } finally {
      clearInterval(writer);
      closeSync(fd);
    }
  });

  withDevices('a disk with a partition in use is left untouched', async (s) => {
    const device = newPartitionedDevice(s);
    const partition = `${device.path}p1`;
    await until('the partition appears', () => existsSync(partition));
    const fd = openSync(partition, 'r+');
    await assertRefused(device, get('raw', device.path, '-f'), new RegExp(`in use by process ${process.pid} `))
      .finally(() => closeSync(fd));
    mountNew(s, partition);
    await assertRefused(device, get('raw', device.path, '-f'), /is mounted/);
  });

  withDevices('a device that qemu or a loop device uses is left untouched', async (s) => {
    const device = newDevice(s);
    // A reader is found only by its locks.
    const qemu = guard(spawn('qemu-io', ['-r', '-f', 'raw', device.path]));
    await once(qemu.stdout, 'data');
    await assertRefused(device, get('raw', device.path, '-f'), /is locked by another program/).finally(() => {
      qemu.stdin.end();
      return once(qemu, 'exit');
    });
    const upper = attach(s, device.path);
    await assertRefused(device, get('raw', device.path, '-f'), new RegExp(`in use by ${upper}`));
  });

  withDevices('--detach is refused, and --keep writes the device', async (s) => {
    const device = newDevice(s);
    const untouched = device.stored();
    await atlas.fails(get('raw', device.path, '--detach', '-f'), code.usage, /--detach writes no file/);
    assert.ok(device.stored().equals(untouched));
    await atlas.succeed(get('raw', device.path, '--keep', '-f'));
    assert.ok(device.stored().equals(disk));
  });

  withDevices('a signature needs --force', async (s) => {
    const device = newDevice(s);
    run('mkfs.ext4', '-qF', device.path);
    for (const more of [[], ['--keep']]) {
      await assertRefused(device, get('raw', device.path, ...more), /signature of type ext4; --force/,
        { env: { PATH: '/nonexistent' } });
    }
    await assertRefused(device, get('qcow2', device.path, '-f'), /needs qemu-img/, { env: { PATH: '/nonexistent' } });
    await atlas.succeed(get('raw', device.path, '--force'));
    assert.ok(device.stored().equals(disk));

    const volume = newDevice(s, Buffer.concat([readFileSync(join(dir, 'qcow2'))], SIZE));
    await assertRefused(volume, get('raw', volume.path), /contains a disk image; --force/);
  });

  withDevices('a hash and standard output write the unconverted file without --force', async (s) => {
    const file = readFileSync(join(dir, 'qcow2'));
    const device = newDevice(s);
    const fd = openSync(device.path, 'r+');
    execFileSync(program, get('qcow2', '/dev/stdout'),
      { stdio: ['ignore', fd, 'inherit'], env: { ...cacheEnv, FIRN_URL: atlas.cliUrl } });
    closeSync(fd);
    assert.ok(readFileSync(device.path).equals(Buffer.concat([file, Buffer.alloc(SIZE - file.length, OLD)])));
    await atlas.succeed(['get', hash, '-o', device.path]);
    assert.ok(device.stored().equals(disk));
  });

  withDevices('a missing device does not become a file in /dev', async (s) => {
    const path = `/dev/${basename(dir)}`;
    s.after(() => rmSync(path, { force: true }));
    await atlas.fails(get('raw', path), code.failed, /there is no device/);
    await atlas.fails(['get', hash, '-o', path], code.failed, /there is no device/);
    assert.ok(!existsSync(path));
  });

  withDevices('a device is added without its zeros, signed, and read again after a change', async (s) => {
    const bytes = sparseDisk(40 * MIB); // a file of this size would be resumable
    const device = newDevice(s, bytes);
    const publisher = newPublisher(s);
    const signed = await add('volume:1', device.path, '--sign', publisher.file);
    assert.equal(signed.hash, run('b3sum', '--no-names', device.file));
    assert.ok(signed.allocated_size < 2 * MIB, `${signed.allocated_size} bytes are stored`);

    writeFileSync(device.path, 'changed', { flag: 'r+' });
    bytes.write('changed');
    assert.equal((await atlas.succeed(['images', 'add', 'volume:2', device.path, '--unsigned'])).err.includes('Warning'), false);
    assert.ok((await atlas.succeed(get('volume:2', '-'))).bytes.equals(bytes));
    // The timestamps of a device do not show its changes, so its upload must never be resumed.
    assert.doesNotMatch(String((await atlas.call('GET', '/metrics')).body), /route="\/api\/v1\/image-uploads/);
  });

  withDevices('a token that can only read images writes a device', async (s) => {
    await setPassword(birch);
    const token = await birch.output(['token', 'new', '-q', 'vm', '--scope', 'images:read'],
      { env: { FIRN_DATA_DIR: birch.dir } });
    for (const name of ['raw', 'qcow2']) {
      const device = newDevice(s);
      await birch.succeed(get(name, device.path), { env: { FIRN_TOKEN: token } });
      assert.ok(device.stored().equals(disk));
    }
  });
});
