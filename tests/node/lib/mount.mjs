// `firn mount` in a mount namespace of its own, which ends with the test process at the latest.
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { accessSync, chmodSync, constants, mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { recordRun } from './cli_runs.mjs';
import { guard, tempDir } from './scope.mjs';
import { STEP_MS, until, within } from './wait.mjs';

/** The reason to skip a test that mounts, or false. */
export const cannotMount = (() => {
  try {
    accessSync('/dev/fuse', constants.R_OK | constants.W_OK);
  } catch {
    return '/dev/fuse is not available';
  }
  return spawnSync('unshare', ['-m', 'true']).status !== 0 && 'a mount namespace needs root';
})();

export class MountPoint {
  #holder;
  #children = new Set();

  /** `dir` is the mount point inside the namespace. */
  static async create(scope) {
    const point = new MountPoint();
    const outer = tempDir(scope, '/tmp'); // other users must reach it
    chmodSync(outer, 0o755);
    point.dir = join(outer, 'the images');
    mkdirSync(point.dir);
    point.#holder = guard(spawn('unshare', ['-m', 'sh', '-c', 'echo; exec cat'],
      { stdio: ['pipe', 'pipe', 'inherit'] }));
    scope.after(() => {
      for (const child of [...point.#children, point.#holder]) child.kill('SIGKILL');
    });
    await within(STEP_MS, 'the namespace exists', once(point.#holder.stdout, 'data'));
    return point;
  }

  /** A path below the mount point, for processes outside of the namespace. Synchronous calls
   * must not use it, because they would block the test while the mount waits. */
  path(name = '') {
    return join(`/proc/${this.#holder.pid}/root`, this.dir, name);
  }

  /** The number of mounts at the mount point. */
  get mounts() {
    return readFileSync(`/proc/${this.#holder.pid}/mounts`, 'utf8').split('\n')
      .filter((line) => line.split(' ')[1] === this.dir.replaceAll(' ', '\\040')).length;
  }

  /** Starts a program in the namespace. The child has `err`, the text of its standard error so
   * far, and `done`, which gives { code, signal, out, err }. */
  start(command, env = {}, stdin = 'ignore') {
    const child = guard(spawn('nsenter', ['-m', '-t', this.#holder.pid, ...command],
      { env: { ...process.env, ...env }, stdio: [stdin, 'pipe', 'pipe'] }));
    recordRun(command, child);
    this.#children.add(child);
    Object.assign(child, { out: '', err: '' });
    child.stdout.on('data', (text) => (child.out += text));
    child.stderr.on('data', (text) => (child.err += text));
    child.done = once(child, 'close').then(([code, signal]) =>
      ({ code, signal, out: child.out, err: child.err }));
    return child;
  }

  run(command, env) {
    return within(STEP_MS, `${command.join(' ')} ends`, this.start(command, env).done);
  }

  /** Starts `firn ARGS DIR`, and waits until it has mounted. */
  async mount(url, args = ['mount'], env = {}) {
    const child = this.start([process.env.FIRN, ...args, this.dir], { FIRN_URL: url, ...env });
    await until('the images are mounted', () => {
      if (child.exitCode !== null) throw new Error(`firn mount has failed: ${child.err}`);
      return child.err.includes('are mounted at');
    });
    return child;
  }
}
