// Backups and data directories for the tests of `firn restore`.

import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { formCluster, startNode, untilVoters } from './cluster.mjs';
import { tempDir } from './scope.mjs';

export const copyDir = (from, to) => execFileSync('cp', ['-a', from, to]);

/** What a restore neither moves nor copies. */
const isOwn = (name) => /^(\.|lock$|lost\+found$|restore-|before-restore-)/.test(name);

/** The files below `dir`, through its links: { PATH: the SHA-256 of its content }. */
export function filesOf(dir, isOmitted = isOwn, prefix = '') {
  return Object.assign({}, ...readdirSync(dir).filter((name) => !isOmitted(name)).map((name) => {
    const path = join(dir, name);
    return statSync(path).isDirectory() ? filesOf(path, isOmitted, `${prefix}${name}/`)
      : { [prefix + name]: createHash('sha256').update(readFileSync(path)).digest('hex') };
  }));
}

/** filesOf() for a restored directory, or its backup. The restore records itself in the database. */
export function restoredFilesOf(dir) {
  const files = filesOf(dir);
  return { ...files, 'firn.db': 'firn.db' in files };
}

/** Every entry below `dir`, with its type, owner, mode and link target, and the content of the files. */
export const snapshotOf = (dir) => ({
  entries: execFileSync('find', [`${dir}/`, '-printf', '%P %y %U %m %l\n']).toString().split('\n').sort(),
  files: filesOf(dir, () => false),
});

/** The directories with former data, oldest first. */
export const formerDirsOf = (dir) =>
  readdirSync(dir).filter((name) => name.startsWith('before-restore-')).sort().map((name) => join(dir, name));

/** A stopped full member in `dir`, with a `backup` that has the blob `saved` and lacks the blob `later`.
 * `fill(node)` adds more before the backup. No file of the backup is a hard link. */
export async function makeBackedUpNode(scope, fill = () => {}) {
  const top = tempDir(scope);
  const [dir, linked, backup] = ['data', 'linked', 'backup'].map((name) => join(top, name));
  const node = await startNode(scope, { dir });
  const add = async (bytes, tag) => ({ bytes, ...await node.addBytes(bytes, { tag }) });
  await formCluster([node]);
  await untilVoters([node], 1);
  await node.quiet('kv', 'set', 'motd', 'saved');
  const saved = await add(randomBytes(100_000), 'saved');
  const filled = await fill(node);
  await node.succeed(['backup', linked]);
  copyDir(linked, backup);
  const later = await add(randomBytes(100_000), 'later');
  await node.quiet('kv', 'set', 'motd', 'later');
  await node.stop();
  return { top, dir, backup, node, saved, later, filled };
}
