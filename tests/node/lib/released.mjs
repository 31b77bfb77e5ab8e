// The data of the released versions in tests/released, and the programs of the latest one, which
// tests/released/build has put into $RELEASED.

import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const FOLDER = fileURLToPath(new URL('../../released/', import.meta.url));

/** The number of the latest release. */
export const LATEST = execFileSync(join(FOLDER, 'latest'), { encoding: 'utf8' }).trim();

export const releasedFile = (version, name) => join(FOLDER, version, name);

export const releasedData = (version) =>
  JSON.parse(readFileSync(releasedFile(version, 'data.json'), 'utf8'));

/** Unpack the archive `name` of a version into `dir`, and return `dir`. */
export function unpackReleased(dir, version, name) {
  execFileSync('tar', ['xzpf', releasedFile(version, `${name}.tar.gz`), '--no-same-owner',
    '--warning=no-timestamp', '-C', dir]);
  return dir;
}

/** The environment of a program whose clock shows `unixTime` now. Much of the stored data has a lifetime. */
export const clockAt = (unixTime) =>
  ({ LD_PRELOAD: process.env.AHEAD_CLOCK, CLOCK_AHEAD: String(Math.round(unixTime - Date.now() / 1000)) });

/** A Unix time a few minutes after the archives for single tests were written. */
export const AFTER_RECORDING = Date.parse('2024-01-15T12:10:00Z') / 1000;

export const UNSHARE_MOUNTS = process.getuid() === 0 ? '-m' : '-rm';

/** The reason to skip a test that mounts an archive at /media, where it was written. */
export const mountsMissing = () => spawnSync('unshare', [UNSHARE_MOUNTS, 'true']).status !== 0 && 'needs a mount namespace';

/** A client that finds `top` at /media, and runs in its folder `cwd`. A follower is known by its absolute path. */
export function clientAtMedia(top, cwd = 'client') {
  const path = join(top, 'firn');
  const script = `mount --bind ${top} /media && cd /media/${cwd} && exec /proc/self/fd/3 "$@"`;
  writeFileSync(path, `#!/bin/sh\nexec unshare ${UNSHARE_MOUNTS} sh -c '${script}' sh "$@" 3<"$FIRN"\n`, { mode: 0o755 });
  return path;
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
  assert.equal(version, LATEST, 'only the latest release is built');
  const path = (name) => join(process.env.RELEASED ?? '', version, name);
  return {
    firnd: path('firnd'),
    firn: path('firn'),
    skip: !existsSync(path('firnd')) && `the programs of ${version} were not built`,
  };
}
