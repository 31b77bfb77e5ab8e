// The released versions: their files in tests/released, and their programs, which
// tests/released/build has put into $RELEASED.

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const FOLDER = fileURLToPath(new URL('../../released/', import.meta.url));

export const releasedFile = (version, name) => join(FOLDER, version, name);

/** The versions whose folder has a file of this name. */
export const versionsWith = (name) =>
  readdirSync(FOLDER).filter((version) => existsSync(releasedFile(version, name)));

/** { firnd, firn, skip }: two paths, and the reason to skip a test without them. */
export function releasedPrograms(version) {
  const path = (name) => join(process.env.RELEASED ?? '', version, name);
  return {
    firnd: path('firnd'),
    firn: path('firn'),
    skip: !existsSync(path('firnd')) && `the programs of ${version} were not built`,
  };
}
