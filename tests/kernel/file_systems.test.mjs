// Releases, damage and a full disk on each supported file system. The host's data directory is on
// that file system, and the origin's is not.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { formCluster, startNode, untilLinked, untilVoters } from '../node/lib/cluster.mjs';
import { NbdClient, startWithNbd } from '../node/lib/nbd.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { fileOf, hasFile } from '../node/lib/stored.mjs';
import { until } from '../node/lib/wait.mjs';
import { FILE_SYSTEMS, Volume } from './volume.mjs';

const RECORD = 128 << 10; // of OpenZFS
const SIZE = 8 * RECORD + 41_472;
const AT = 3 * RECORD + 20_480;

const assertBytes = (got, expected) => assert.ok(got.equals(expected), 'the node has delivered other bytes');
const markAt = (bytes, at) => bytes.subarray(at + 100, at + 132);

/** Half of each block can be compressed, and the record of AT has a hole. */
function diskBytes() {
  const bytes = randomBytes(SIZE);
  for (let at = 2048; at + 2048 <= SIZE; at += 4096) bytes.fill('text', at, at + 2048);
  return bytes.fill(0, AT + 8192, AT + 49_152);
}

const addImage = (node, ref, bytes = diskBytes()) => node.addUnreplicatedImage(ref, bytes);

const readAsVm = (node, ref, at = 0, len = SIZE) =>
  scoped(async (scope) => (await NbdClient.open(scope, node.socket, ref)).read(at, len));

const untilRepaired = (node, blob) => until('the file is repaired', async () => {
  try {
    return hasFile(node, blob) && (await node.status(blob.hash)).state === 'complete';
  } catch (error) {
    if (error.code !== 'EIO') throw error;
    return false;
  }
});

async function reboot({ volume, origin, host }, whileStopped) {
  assert.equal(await host.stop(), 0);
  whileStopped?.();
  volume.remount();
  await host.restart({ samePort: true });
  await untilLinked(host, origin);
}

async function fetchNewImage({ origin, host }, ref) {
  const image = await addImage(origin, ref);
  await host.fetch({ hash: image.hash, peers: [origin.peer] });
  return image;
}

async function addPackedFile(t, { origin, host }) {
  const [folder, bytes] = [tempDir(t), randomBytes(40_000)];
  for (let i = 0; i < 8; i++) writeFileSync(join(folder, `${i}`), i === 0 ? bytes : randomBytes(20_000));
  for (const node of [origin, host]) await node.succeed(['add', folder]);
  const { hash } = await origin.addBytes(bytes);
  assert.ok(!existsSync(fileOf(host, hash)), 'the file is not in a pack');
  return { hash, bytes };
}

async function testReleases(t, { volume, origin, host }) {
  const first = diskBytes();
  const second = Buffer.from(first).fill(1, AT, AT + 5000);
  const promote = (ref) => ['images', 'promote', ref, 'stable', '--preload', '--timeout', '5m'];

  await t.test('a release reaches the host', async () => {
    await origin.succeed(['images', 'rollout', 'web:stable', '--where', 'role=hv']);
    const image = await addImage(origin, 'web:1', first);
    await origin.succeed(promote(image.ref));
    assert.ok(hasFile(host, image));
    assertBytes(await readAsVm(host, image.ref), first);
  });

  await t.test('an update copies the unchanged blocks from the previous version', async () => {
    const image = await addImage(origin, 'web:2', second);
    await origin.succeed(promote(image.ref));
    assert.ok(hasFile(host, image));
    assert.ok(await host.metric('firn_transfer_copied_bytes_total') > SIZE * 0.8);
    await host.succeed(['images', 'get', image.ref, '-o', join(volume.dir, 'copy')]);
    assertBytes(readFileSync(join(volume.dir, 'copy')), second);
  });

  await t.test('a full disk fails a release, serves a running VM, and recovers without a restart', async (own) => {
    const image = await addImage(origin, 'web:3', randomBytes(SIZE));
    const vm = await NbdClient.open(own, host.socket, 'web:2');
    const freeSpace = volume.fill();
    try {
      // fill() can block this process until the nodes have closed its idle connections.
      await until('the host responds', () => host.call('GET', '/livez').catch(() => false));
      await assert.rejects(host.addBytes(randomBytes(20_000)), { status: 507 });
      const { code, out, err } = await origin.cli(promote(image.ref));
      assert.notEqual(code, 0);
      assert.match(out + err, /space|full/);
      assertBytes(await vm.read(0, SIZE), second);
    } finally {
      freeSpace();
    }
    await until('the release succeeds', async () => (await origin.cli(promote(image.ref))).code === 0);
    assertBytes(await readAsVm(host, image.ref), image.bytes);
  });
}

async function testDamage(t, scene) {
  const { volume, host } = scene;
  const [middle, end] = [await fetchNewImage(scene, 'middle:1'), await fetchNewImage(scene, 'end:1')];
  const [tree, only] = [await addImage(host, 'tree:1'), await addImage(host, 'only:1')];
  const packed = await addPackedFile(t, scene);
  await reboot(scene, () => volume.flipBits(markAt(middle.bytes, AT), markAt(end.bytes, SIZE - 512),
    markAt(readFileSync(fileOf(host, tree.hash, '.tree')), 0), markAt(only.bytes, AT), markAt(packed.bytes, 0)));

  for (const [name, image, at] of [['in the middle', middle, AT], ['at the end', end, SIZE - 512]]) {
    await t.test(`a VM reads a block with a flipped bit ${name} from a peer`, async () => {
      assertBytes(await readAsVm(host, image.ref, at, 512), image.bytes.subarray(at, at + 512));
      await untilRepaired(host, image);
    });
  }

  await t.test('a damaged hash tree is rebuilt without a peer', async () => {
    assertBytes(await readAsVm(host, tree.ref), tree.bytes);
    await host.untilLogged(/hash tree was damaged and has been rebuilt/);
  });

  await t.test('adding a file again repairs its only copy', async () => {
    await assert.rejects(host.getBytes(only.hash, { range: `${AT}-${AT + 511}` }));
    await host.addBytes(only.bytes);
    assert.ok(hasFile(host, only));
  });

  await t.test('a damaged file in a pack is fetched again', async () => {
    await host.cli(['verify', packed.hash]);
    await untilRepaired(host, packed);
  });

  await t.test('the repairs are on the device', async () => {
    await reboot(scene);
    for (const { hash } of [middle, end, tree, only, packed]) await host.succeed(['verify', hash]);
    assert.equal(await host.metric('firn_store_damaged_groups_total'), 0);
  });
}

async function testCachedDamage(t, { volume, host }) {
  await t.test('verify finds a flipped bit below a cached page', async () => {
    const image = await addImage(host, 'cached:1');
    assertBytes(await readAsVm(host, image.ref), image.bytes);
    volume.flipBits(markAt(image.bytes, AT));
    const { code, out, err } = await host.cli(['verify', image.ref]);
    assert.notEqual(code, 0);
    assert.match(out + err, /damaged/);
  });
}

for (const type of process.env.FILE_SYSTEMS?.match(/\w+/g) ?? FILE_SYSTEMS) {
  test(type, (t) => scoped(async (scope) => {
    const volume = new Volume(scope, type);
    const origin = await startNode(scope, { name: 'origin' });
    // A full node releases its reserve of up to 8 MiB, which must not make room for the release.
    const host = await startWithNbd(scope, { cluster: '', dir: join(volume.dir, 'data'),
      args: ['--node.name=host', '--node.labels=role=hv', '--store.min_free=16MiB'] });
    await formCluster([origin, host]);
    await untilVoters([origin, host], 1);
    const scene = { volume, origin, host };
    await testReleases(t, scene);
    await testDamage(t, scene);
    // OpenZFS responds from its own cache.
    if (type !== 'zfs') await testCachedDamage(t, scene);
  }));
}
