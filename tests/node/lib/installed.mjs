// The optional programs of the tests. scripts/install-deps omits a package that it cannot install.

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';

const FOLDERS = [...(process.env.PATH ?? '').split(':').filter(Boolean), '/usr/local/sbin', '/usr/sbin', '/sbin'];

/** The reason to skip a test that runs these programs, or false. Each is a name or an absolute path. */
export function lacking(...programs) {
  const missing = programs.filter((program) => !FOLDERS.some((folder) => existsSync(resolve(folder, program))));
  return missing.length > 0 && `not installed: ${missing.join(', ')}`;
}
