// Content that is intact in the page cache, but not on the device.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { succeed } from '../lib/cli.mjs';
import { formCluster, startNode } from '../lib/cluster.mjs';
import { FailingDisk } from '../lib/failing_disk.mjs';
import { lacking } from '../lib/installed.mjs';
import { fileOf, hasFile, sql } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const testOnDisk = (name, run, { type = 'ext4', needs = [] } = {}) =>
  test(name, { skip: lacking(`mkfs.${type}`, ...needs) }, async (t) => {
    const disk = await FailingDisk.create(t, { type });
    return disk ? run(t, disk) : t.skip('needs root, FUSE and loop devices');
  });

const startOn = (t, disk, ...args) =>
  startNode(t, { name: 'host', dir: join(disk.dir, 'data'), args: ['--store.min_free=1MiB', ...args] });

const markOf = ({ bytes }) => bytes.subarray(40_960, 40_992);
const treeOf = (node, { hash }) => readFileSync(fileOf(node, hash, '.tree'));
const tagsOf = (node) => sql(node, 'SELECT name FROM tags');

/** Returns once the host's flush of a new replica has failed. */
async function failReplica(t, disk, error, part) {
  const [source, host] = await Promise.all([startNode(t, { name: 'source' }), startOn(t, disk)]);
  await formCluster([source, host]);
  const image = await source.addUnreplicatedImage('os:1');
  await disk.failWrites({ containing: part === 'tree' ? treeOf(source, image) : markOf(image), error });
  await source.succeed(['images', 'copies', 'os:1', '2']);
  await host.untilLogged(/a flush to disk failed|cannot write/);
  return { source, host, image };
}

describe('the page cache is not the disk', { concurrency: 2 }, () => {
  for (const [part, error] of [['data', 'EIO'], ['tree', 'ENOSPC']]) {
    testOnDisk(`a replica whose ${part} is refused with ${error} is fetched again after a restart`, async (t, disk) => {
      const { source, host, image } = await failReplica(t, disk, error, part);
      await host.stop();
      assert.deepEqual(await tagsOf(host), []);
      await disk.recover();
      await host.restart({ samePort: true });
      await until('the host has its replica', async () => (await tagsOf(host)).length > 0);
      await disk.cutPower(host);
      assert.ok(hasFile(host, image));
      assert.deepEqual(treeOf(host, image), treeOf(source, image));
    }, { needs: ['sqlite3'] });
  }

  testOnDisk('an upload writes the content of a failed flush again', async (t, disk) => {
    const { host, image } = await failReplica(t, disk, 'ENOSPC', 'data');
    await disk.recover();
    await until('the upload succeeds', () => host.addBytes(image.bytes).catch(() => false));
    await disk.cutPower(host);
    assert.ok(hasFile(host, image));
  });

  testOnDisk('verification finds a flipped bit and a bad sector under cached pages', async (t, disk) => {
    const host = await startOn(t, disk);
    for (const fault of ['flipBit', 'breakSector']) {
      const image = await host.addImage(`${fault.toLowerCase()}:1`);
      await host.getBytes(image.hash);
      assert.ok(await disk[fault](markOf(image)));
      const found = await host.api('POST', `/blobs/${image.hash}/verify`);
      assert.deepEqual([found.ok, found.bad_bytes], [false, 16_384]);
    }
  });

  testOnDisk('verification and the scrub find damage under the cached pages of a compressed file on Btrfs', async (t, disk) => {
    const [host, peer] = await Promise.all([startOn(t, disk), startNode(t, { name: 'peer' })]);
    await formCluster([host, peer]);
    const addDamaged = async () => {
      // zstd stores the random half verbatim, at the start of the extent.
      const bytes = Buffer.concat([randomBytes(65_536), Buffer.alloc(65_536, 'text')]);
      const { hash } = await host.addBytes(bytes);
      await peer.fetch({ hash, peers: [host.peer] });
      assert.ok(await disk.flipBit(bytes.subarray(100, 132)));
      return { hash, bytes };
    };
    const verify = async ({ hash }) => (await host.api('POST', `/blobs/${hash}/verify`)).ok;
    const first = await addDamaged();
    assert.equal(await verify(first), false);
    await until('the peer has repaired the file', () => verify(first));
    const second = await addDamaged();
    await host.succeed(['config', 'set', 'store.scrub_interval=1s']);
    await host.untilLogged(new RegExp(`${second.hash}: \\d+ bytes are damaged`));
  }, { type: 'btrfs' });

  testOnDisk('the scrub rebuilds a hash tree that is damaged under cached pages', async (t, disk) => {
    const host = await startOn(t, disk, '--store.scrub_interval=1s');
    const image = await host.addImage('os:1');
    assert.ok(await disk.flipBit(treeOf(host, image)));
    await host.untilLogged(/the hash tree was damaged and has been rebuilt/);
  });

  testOnDisk('a backup replaces the copies that an earlier one could not flush', async (t, disk) => {
    const node = await startNode(t, { name: 'source' });
    const image = await node.addImage('os:1');
    const backup = { dir: join(disk.dir, 'backup') };
    const command = ['backup', '--data-dir', node.dir, backup.dir];
    await disk.failWrites({ containing: markOf(image) });
    await assert.rejects(succeed(command), /flush/);
    await disk.recover();
    await succeed(command);
    await disk.cutPower();
    assert.ok(hasFile(backup, image));
  });
});
