// A real file system on a loop device, whose bytes a test can change below it.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { appendFileSync, closeSync, mkdirSync, openSync, readSync, rmSync, statfsSync } from 'node:fs';
import { basename, join } from 'node:path';

import { tempDir } from '../node/lib/scope.mjs';
import { flipBit } from '../node/lib/stored.mjs';

const MIB = 1 << 20;

export const run = (program, ...args) => execFileSync(program, args, { encoding: 'utf8' }).trim();

const mounted = (type, size, mkfsFlags, options) => ({
  size,
  create(volume) {
    run(`mkfs.${type}`, '-q', ...mkfsFlags, volume.device);
    this.attach(volume);
  },
  attach: ({ device, dir }) => run('mount', '-t', type, '-o', options, device, dir),
  detach: ({ dir }) => run('umount', dir),
  flush: ({ dir }) => run('sync', '-f', dir),
});

const TYPES = {
  ext4: mounted('ext4', '96M', ['-b4096', '-m0'], 'defaults'),
  xfs: mounted('xfs', '300M', [], 'defaults'),
  btrfs: mounted('btrfs', '256M', [], 'compress=zstd'),
  zfs: {
    size: '160M',
    create({ name, device, dir }) {
      run('modprobe', 'zfs');
      run('zpool', 'create', '-o', 'ashift=12', '-o', 'cachefile=none', '-m', dir, name, device);
    },
    attach: ({ name, device }) => run('zpool', 'import', '-o', 'cachefile=none', '-d', device, name),
    detach: ({ name }) => run('zpool', 'export', name),
    flush: ({ name }) => run('zpool', 'sync', name),
  },
};

export const FILE_SYSTEMS = Object.keys(TYPES);

export class Volume {
  #type;
  #file;

  /** `scope` must be a Scope, which stops the nodes on the volume before it unmounts the volume. */
  constructor(scope, type) {
    const outer = tempDir(scope);
    this.#type = TYPES[type];
    this.#file = join(outer, 'device');
    this.name = basename(outer);
    this.dir = join(outer, 'mount');
    mkdirSync(this.dir);
    run('truncate', '-s', this.#type.size, this.#file);
    this.device = run('losetup', '--find', '--show', this.#file);
    scope.after(() => run('losetup', '--detach', this.device));
    this.#type.create(this);
    scope.after(() => this.#type.detach(this));
  }

  /** Empty the caches, as a reboot does. */
  remount() {
    this.#type.detach(this);
    this.#type.attach(this);
  }

  /** Flip a bit wherever the device has one of the `marks`. Random bytes survive compression. */
  flipBits(...marks) {
    const [chunk, zeros] = [Buffer.alloc(MIB + 4096), Buffer.alloc(MIB + 4096)];
    const missing = new Set(marks);
    this.#type.flush(this);
    const fd = openSync(this.#file);
    for (let begin = 0; readSync(fd, chunk, 0, chunk.length, begin) > 0; begin += MIB) {
      for (const mark of chunk.equals(zeros) ? [] : marks) {
        for (let at = chunk.indexOf(mark); at >= 0 && at < MIB; at = chunk.indexOf(mark, at + 1)) {
          flipBit(this.#file, begin + at);
          missing.delete(mark);
        }
      }
    }
    closeSync(fd);
    assert.equal(missing.size, 0, 'the device lacks a mark');
  }

  /** Take all free space, as another program would. Returns a function that frees it. */
  fill() {
    const ballast = join(this.dir, 'ballast');
    const { bavail, bsize } = statfsSync(this.dir);
    // This only saves time, and allocates nothing on OpenZFS.
    run('fallocate', '-l', String(Math.floor(bavail * bsize * 0.8)), ballast);
    for (const bytes of [randomBytes(MIB), randomBytes(16_384)]) {
      assert.throws(() => {
        for (;;) appendFileSync(ballast, bytes);
      }, { code: 'ENOSPC' });
      this.#type.flush(this);
    }
    return () => {
      rmSync(ballast);
      this.#type.flush(this);
    };
  }
}
