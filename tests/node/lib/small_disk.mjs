// A small file system for a data directory, which other programs can fill.

import { execFileSync } from 'node:child_process';
import { existsSync, rmSync, statfsSync, truncateSync, writeFileSync }
  from 'node:fs';
import { join } from 'node:path';

import { removeDir, tempDir } from './scope.mjs';

const run = (...command) =>
  execFileSync(command[0], command.slice(1), { stdio: 'ignore' });

/** A real file system in a file, or, for ext4, one in memory where there are no loop devices.
 * false: neither can be mounted. */
function mount(dir, image, bytes, type) {
  const ways = [
    () => {
      writeFileSync(image, '');
      truncateSync(image, bytes);
      run(`mkfs.${type}`, '-q', ...type === 'ext4' ? ['-m', '0'] : [], image);
      run('mount', '-o', 'loop', image, dir);
    },
    () => run('mount', '-t', 'tmpfs', '-o', `size=${bytes}`, 'tmpfs', dir),
  ];
  return ways.slice(0, type === 'ext4' ? 2 : 1).some((way) => {
    try {
      way();
      return true;
    } catch {
      return false;
    }
  });
}

export class SmallDisk {
  #ballast;

  /** undefined: nothing can be mounted here; root may. */
  static create(scope, bytes, type = 'ext4') {
    const outer = tempDir(scope);
    const disk = new SmallDisk();
    disk.dir = join(outer, 'disk');
    execFileSync('mkdir', [disk.dir]);
    if (!mount(disk.dir, join(outer, 'image'), bytes, type)) return undefined;
    scope.after(() => {
      run('umount', '-l', disk.dir);
      removeDir(outer);
    });
    disk.#ballast = join(disk.dir, 'ballast');
    return disk;
  }

  get size() {
    const { blocks, bsize } = statfsSync(this.dir);
    return blocks * bsize;
  }

  get free() {
    const { bavail, bsize } = statfsSync(this.dir);
    return bavail * bsize;
  }

  get isFilled() {
    return existsSync(this.#ballast);
  }

  /** Fills the disk, as another program would. */
  fill() {
    for (const size of [65536, 512]) {
      try {
        run('dd', 'if=/dev/zero', `of=${this.#ballast}`, `bs=${size}`,
          'oflag=append', 'conv=notrunc');
      } catch {
        // so it ends: no space is left
      }
    }
  }

  flush() {
    run('sync', '-f', this.dir);
  }

  /** On a filled disk, adds empty files to a directory until no short name fits.
   * Otherwise the random hash seed of ext4 decides whether a new name needs a block. */
  fillDirectory(dir) {
    for (let i = 0; i < 2000; i++) {
      try {
        writeFileSync(join(dir, `.${i.toString(36)}`), '');
      } catch (error) {
        if (error.code !== 'ENOSPC') throw error;
      }
    }
  }

  /** Frees that space again. */
  clear() {
    rmSync(this.#ballast, { force: true });
  }
}
