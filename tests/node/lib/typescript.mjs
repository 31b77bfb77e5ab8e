// TypeScript programs that use a generated client.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { copyFileSync, symlinkSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { promisify } from 'node:util';

import { tempDir } from './scope.mjs';

/** A folder with a copy of the file `path`, and a function that runs a program of an npm package there. */
export function project(t, path) {
  const [dir, source] = [tempDir(t), basename(path)];
  symlinkSync(fileURLToPath(new URL('../node_modules', import.meta.url)), join(dir, 'node_modules'));
  copyFileSync(path, join(dir, source));
  const run = (program, ...args) =>
    promisify(execFile)(process.execPath, [join('node_modules/.bin', program), ...args], { cwd: dir })
      .catch((error) => assert.fail(`${program} failed:\n${error.stdout}${error.stderr}`));
  const compile = async () => {
    await run('tsc', '--strict', '--skipDefaultLibCheck', '--module', 'nodenext', '--target', 'es2022',
      '--typeRoots', 'none', source);
    return import(pathToFileURL(join(dir, source.replace('.mts', '.mjs'))));
  };
  return { dir, run, compile };
}
