// A real file system on a block device that fails on command: a loop device over the FUSE file of
// failing_disk.child.mjs. The kernel's page cache therefore behaves as it does over a failing disk.
//
// A fault finds its place by content: pass some unique bytes of a file, such as 32 random ones,
// that do not cross a multiple of 4096.

import { execFile, fork, spawnSync } from 'node:child_process';
import { closeSync, mkdirSync, openSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { removeDir, tempDir } from './scope.mjs';

const FILE_SYSTEMS = {
  ext4: { mkfs: ['-F', '-b4096', '-m0', '-N8192', '-Jsize=4', '-Enodiscard,lazy_itable_init=0'], mount: 'noatime' },
  xfs: { mkfs: ['-K'], mount: 'noatime,nouuid' },
  btrfs: { mkfs: ['-K'], mount: 'noatime,nodiscard,compress-force=zstd' },
};

const run = async (program, ...args) => (await promisify(execFile)(program, args)).stdout.trim();

const removals = new Set();
// The disks must be unmounted before scope.mjs deletes their directories.
process.prependListener('exit', () => removals.forEach((remove) => remove()));

export class FailingDisk {
  /** The mount point. */
  dir;
  #file;
  #type;
  #device;
  #replies = [];

  /** undefined: this needs root, FUSE, loop devices and mkfs. `type`: ext4, xfs or btrfs. Only written
   * blocks take memory. Create the disk before its node, and end a stall before the node stops. */
  static async create(scope, { type = 'ext4', bytes = 512 << 20 } = {}) {
    const outer = tempDir({ after() {} });
    const disk = new FailingDisk();
    [disk.dir, disk.#file, disk.#type] = [join(outer, 'disk'), join(outer, 'device'), type];
    const remove = () => {
      removals.delete(remove);
      disk.#device?.kill('SIGKILL');
      spawnSync('umount', ['-l', '-c', disk.dir, disk.#file]);
      removeDir(outer);
    };
    removals.add(remove);
    // See tempDir() for the order of a test's hooks.
    scope.signal?.addEventListener('abort', remove);
    scope.after(scope.signal ? () => disk.#device && disk.recover() : remove);
    mkdirSync(disk.dir);
    const isAvailable = spawnSync('losetup', ['-f']).status === 0 && !spawnSync(`mkfs.${type}`, ['-V']).error;
    if (!isAvailable || !disk.#startDevice(bytes)) return undefined;
    await run(`mkfs.${type}`, '-q', ...FILE_SYSTEMS[type].mkfs, disk.#file);
    return disk.#mount().then(() => disk, () => undefined);
  }

  #startDevice(bytes) {
    let fd;
    try {
      fd = openSync('/dev/fuse', 'r+');
    } catch {
      return false;
    }
    writeFileSync(this.#file, '');
    const options = 'fd=3,rootmode=100000,user_id=0,group_id=0,allow_other';
    const mount = ['-i', '-n', '-c', '-t', 'fuse', '-o', options, 'failing-disk', this.#file];
    if (spawnSync('mount', mount, { stdio: ['ignore', 'ignore', 'ignore', fd] }).status === 0) {
      this.#device = fork(new URL('failing_disk.child.mjs', import.meta.url), [bytes, this.dir, this.#file],
        { stdio: ['ignore', 'ignore', 'inherit', fd, 'ipc'], serialization: 'advanced', execArgv: [] });
      this.#device.on('message', ({ result }) => this.#replies.shift()(result));
    }
    closeSync(fd);
    return this.#device !== undefined;
  }

  /** `mount -o loop` could reuse the previous loop device with its cache. */
  async #mount() {
    const loop = await run('losetup', '-f', '--show', this.#file);
    try {
      await run('mount', '-t', this.#type, '-o', FILE_SYSTEMS[this.#type].mount, loop, this.dir);
    } finally {
      await run('losetup', '-d', loop); // takes effect at the unmount
    }
  }

  #command(name, argument) {
    this.#device.send({ name, argument });
    return new Promise((resolve) => { this.#replies.push(resolve); });
  }

  /** { failedWrites, failedReads, flippedReads, stalledRequests }, since the disk was created. */
  counts() {
    return this.#command('counts');
  }

  /** Fail the writes of blocks with the bytes `containing`, or else all. Programs notice it at fsync(). */
  failWrites({ containing, error = 'EIO' } = {}) {
    return this.#command('failWrites', { containing, error });
  }

  /** Fail the first write of any block, as a full thin pool does. The file system may become read-only. */
  fillPool() {
    return this.#command('fillPool');
  }

  /** Let all requests wait. A process that waits for the disk cannot be killed. */
  stall() {
    return this.#command('stall');
  }

  /** End failWrites(), fillPool() and stall(). */
  recover() {
    return this.#command('recover');
  }

  /** Flip a bit in the first of `bytes`, wherever the device has them. Returns the number of blocks.
   * Call flush() before, and evict() afterwards. */
  flipBit(bytes) {
    return this.#command('flipBit', bytes);
  }

  /** Like flipBit(), but the blocks are unreadable until they are written again. */
  breakSector(bytes) {
    return this.#command('breakSector', bytes);
  }

  /** End breakSector(); the blocks have their earlier content. */
  restoreSectors() {
    return this.#command('restoreSectors');
  }

  /** Write the page cache to the device. */
  async flush() {
    await run('sync', '-f', this.dir);
  }

  /** Drop the clean pages of all files from the page cache, as memory pressure does. */
  async evict() {
    await run('find', this.dir, '-ignore_readdir_race', '-type', 'f', '-size', '+0',
      '-exec', 'dd', 'if={}', 'iflag=nocache', 'count=0', 'status=none', ';');
  }

  /** Kill `nodes`, lose all writes that were not flushed, recover(), and mount the disk again. */
  async cutPower(...nodes) {
    await Promise.all([...nodes.map((node) => node.kill9()), this.#command('cutPower')]);
    await run('umount', '-l', '-c', this.dir);
    await this.#mount();
  }
}
