// Backups to a real NFS export with root_squash. The server is the guest's own kernel.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { chownSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { formCluster, startNode, untilVoters } from '../node/lib/cluster.mjs';
import { guard, scoped, tempDir } from '../node/lib/scope.mjs';
import { run } from './volume.mjs';

const NOBODY = 65534;
const SERVICE = 999; // the node's account

/** Returns the client's mount point. The server runs until the guest ends. */
function mountExport(scope) {
  const [exported, mounted] = ['/run/export', tempDir(scope)];
  run('mount', '--mkdir', '-t', 'tmpfs', '-o', `uid=${NOBODY},mode=755`, 'none', exported);
  run('mount', '--mkdir', '-t', 'tmpfs', 'none', '/var/lib/nfs');
  run('modprobe', 'nfsd');
  run('mount', '-t', 'nfsd', 'none', '/proc/fs/nfsd');
  writeFileSync('/var/lib/nfs/etab', '');
  run('exportfs', '-i', '-o', 'rw,root_squash,no_subtree_check,fsid=0', `127.0.0.1:${exported}`);
  guard(spawn('rpc.mountd', ['--foreground', '-N', '2', '-N', '3'], { stdio: 'inherit' })).unref();
  run('rpc.nfsd', '-N', '3', '--host', '127.0.0.1', '--grace-time', '10', '2');
  run('mount', '-i', '-t', 'nfs4', '-o', 'vers=4.2,addr=127.0.0.1', '127.0.0.1:/', mounted);
  scope.after(() => run('umount', '-i', mounted));
  return mounted;
}

test('root backs up a node to an export with root_squash twice, and restores it', () => scoped(async (scope) => {
  const backup = join(mountExport(scope), 'firn');
  const home = tempDir(scope);
  const [dir, restoredDir, program] = ['data', 'restored', 'firnd'].map((name) => join(home, name));
  const asService = { program, shell: `exec setpriv --reuid=${SERVICE} --regid=${SERVICE} --clear-groups "$0" "$@"` };
  chownSync(home, SERVICE, SERVICE);
  // The account may have no access to the build directory.
  run('install', process.env.FIRND, program);
  const node = await startNode(scope, { dir, ...asService });
  await formCluster([node]);
  await untilVoters([node], 1);

  const images = [];
  for (const ref of ['web:1', 'web:2']) {
    images.push(await node.addImage(ref));
    await node.succeed(['backup', backup]);
  }
  const key = statSync(join(backup, 'key'));
  assert.deepEqual([key.uid, key.mode & 0o777], [NOBODY, 0o600]);
  await node.stop();

  run('install', '-d', '-m', '700', '-o', `${SERVICE}`, '-g', `${SERVICE}`, restoredDir);
  run(process.env.FIRN, 'restore', backup, '--data-dir', restoredDir);
  const restored = await startNode(scope, { dir: restoredDir, ...asService });
  assert.equal(restored.id, node.id);
  for (const { hash, bytes } of images) assert.ok(bytes.equals(await restored.getBytes(hash)));
}));
