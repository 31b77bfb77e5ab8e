// Cleaning up: by `after` of a test's context, or elsewhere by a Scope. Processes and
// folders of the tests are gone when this process ends, in any case.

import { setMaxListeners } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after } from 'node:test';

const alive = new Set(); // processes to end by their id at exit
const folders = new Set();

process.on('exit', () => {
  for (const child of alive) {
    try {
      child.kill('SIGKILL');
    } catch {
      // it has ended by itself
    }
  }
  for (const dir of folders) rmSync(dir, { recursive: true, force: true });
});
for (const [signal, number] of [['SIGINT', 2], ['SIGTERM', 15]]) {
  process.on(signal, () => process.exit(128 + number));
}

/** Ends with this process at the latest. */
export function guard(child) {
  alive.add(child);
  child.once('exit', () => alive.delete(child));
  return child;
}

/** Runs its functions in reverse order when it is closed. */
export class Scope {
  #undo = [];

  after(fn) {
    this.#undo.push(fn);
  }

  /** A function that throws does not prevent the others, whose processes would keep the test alive. */
  async close() {
    if (this.#undo.length === 0) return;
    try {
      await this.#undo.pop()();
    } finally {
      await this.close();
    }
  }
}

/** A scope that is closed after the last test of the file. */
export function fileScope() {
  const scope = new Scope();
  after(() => scope.close());
  return scope;
}

/** Run `fn` with a scope that is closed whatever happens. */
export async function scoped(fn) {
  const scope = new Scope();
  let result;
  try {
    result = await fn(scope);
  } catch (error) {
    // A failure of the clean-up is often a consequence, and must not hide its cause.
    await scope.close().catch((later) => console.error(later));
    throw error;
  }
  await scope.close();
  return result;
}

/** An empty folder, gone with the scope. `under`: somewhere else than /tmp. */
export function tempDir(scope, under = process.env.FIRN_TMP ?? tmpdir()) {
  const dir = mkdtempSync(join(under, 'firn-test-'));
  folders.add(dir);
  // The hooks of a test run in the order of their registration, so a hook would remove the
  // directory before the node that uses it has stopped. The test's signal follows all hooks.
  if (scope.signal) {
    setMaxListeners(0, scope.signal);
    scope.signal.addEventListener('abort', () => removeDir(dir));
  } else {
    scope.after(() => removeDir(dir));
  }
  return dir;
}

/** A process that has just been killed may still be writing into the directory. */
export function removeDir(dir) {
  for (let left = 20; existsSync(dir); left--) {
    try {
      rmSync(dir, { recursive: true, force: true });
    } catch (e) {
      if (e.code !== 'ENOTEMPTY' || left <= 0) throw e;
    }
  }
  folders.delete(dir);
}
