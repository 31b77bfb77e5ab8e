// The optional programs of the tests. scripts/install-deps omits a package that it cannot install.

import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';

const FOLDERS = [...(process.env.PATH ?? '').split(':').filter(Boolean), '/usr/local/sbin', '/usr/sbin', '/sbin'];

/** The reason to skip a test that runs these programs, or false. Each is a name or an absolute path. */
export function lacking(...programs) {
  const missing = programs.filter((program) => !FOLDERS.some((folder) => existsSync(resolve(folder, program))));
  return missing.length > 0 && `not installed: ${missing.join(', ')}`;
}

/** The same for a module of Debian's package python3-NAME, which only Debian's own interpreter finds. */
export const lackingPythonModule = (name) =>
  spawnSync('/usr/bin/python3', ['-B', '-c', `import ${name}`]).status !== 0 && `not installed: python3-${name}`;

/** The same for qemu-img with its driver for HTTP, which is a separate package. */
export const lackingQemuHttp = () => lacking('qemu-img') ||
  (!/\bhttp\b/.test(spawnSync('qemu-img', ['--help']).stdout) && 'not installed: qemu-block-extra');
