// The released versions: their files in tests/released, and their programs, which
// tests/released/build has put into $RELEASED.

import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const FOLDER = fileURLToPath(new URL('../../released/', import.meta.url));

export const releasedFile = (version, name) => join(FOLDER, version, name);

export const releasedData = (version) =>
  JSON.parse(readFileSync(releasedFile(version, 'data.json'), 'utf8'));

/** Unpack the archive `name` of a version into `dir`, and return `dir`. */
export function unpackReleased(dir, version, name) {
  execFileSync('tar', ['xzpf', releasedFile(version, `${name}.tar.gz`), '--no-same-owner',
    '--warning=no-timestamp', '-C', dir]);
  return dir;
}

/** Options of a request with the owner's token from the node's data directory. */
export const asOwner = (node) => ({
  headers: { authorization: `Bearer ${readFileSync(join(node.dir, 'owner'), 'utf8').split('\n')[1]}` },
});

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
