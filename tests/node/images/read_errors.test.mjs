// Content that goes bad on the device after the node has verified it.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { test } from 'node:test';

import { MIB } from '../lib/disk_image.mjs';
import { FailingDisk } from '../lib/failing_disk.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { NbdClient, startWithNbd } from '../lib/nbd.mjs';
import { parentQuery, patchOf } from '../lib/patch.mjs';
import { tempDir } from '../lib/scope.mjs';
import { fileOf, hasFile, stateOf } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const SIZE = 2 * MIB + 1536;
const AT = MIB + 8192;
const ONE_COPY = '--files.copies=1'; // the tests decide what the peer has
const assertBytes = (got, expected) => assert.ok(got.equals(expected), 'the node has delivered other bytes');
const evict = (file) => execFileSync('dd', [`if=${file}`, 'iflag=nocache', 'count=0', 'status=none']);

for (const type of ['ext4', 'xfs']) test(`reads from a failing disk with ${type}`, { skip: lacking('sqlite3') }, async (t) => {
  const disk = await FailingDisk.create(t, { type });
  if (!disk) {
    t.skip(`needs FUSE, loop devices and mkfs.${type}`);
    return;
  }
  const cluster = randomUUID();
  const args = [ONE_COPY, '--store.min_free=1MiB', `--http.listen=127.0.0.1:0,unix:${join(tempDir(t, '/tmp'), 'firn.sock')}`];
  const [peer, host] = await Promise.all([Firnd.start(t, { cluster, args: [ONE_COPY] }),
    startWithNbd(t, { cluster, dir: join(disk.dir, 'data'), args })]);
  await host.connect(peer.peer);
  const damagedGroups = () => host.metric('firn_store_damaged_groups_total');

  async function addImage(nodes = [peer, host]) {
    const [name, bytes, file] = [randomUUID(), randomBytes(SIZE), join(tempDir(t), 'image')];
    writeFileSync(file, bytes);
    const [{ hash }] = await Promise.all(nodes.map((node) => node.addFile(file)));
    await host.listUnreplicated(`${name}:1`, hash, SIZE);
    await host.api('PUT', `/images/${name}/1`, { json: { hash } });
    return { name, bytes, hash, vm: await NbdClient.open(t, host.socket, `${name}:1`) };
  }

  const damage = async (fault, bytes, at) => assert.ok(await disk[fault](bytes.subarray(at, at + 32)) > 0);

  /** For files that a running node keeps in memory. */
  async function breakWhileStopped(contents, at) {
    await host.stop();
    for (const bytes of contents) await damage('breakSector', bytes, at);
    await disk.evict();
    await host.restart({ samePort: true });
    await host.connect(peer.peer);
  }

  async function damagedImage(fault, { at = AT, nodes } = {}) {
    const image = await addImage(nodes);
    assertBytes(await image.vm.read(0, SIZE), image.bytes);
    await damage(fault, image.bytes, at);
    evict(fileOf(host, image.hash));
    // The wrong page is in the cache before the node needs it.
    if (fault === 'flipBit') assert.ok(!hasFile(host, image));
    return image;
  }

  async function assertRepaired(image) {
    await until('the image is complete', async () =>
      (await host.api('GET', `/blobs/${image.hash}/status`)).state === 'complete' &&
      await stateOf(host, image.hash) === 'complete');
    evict(fileOf(host, image.hash));
    assert.ok(hasFile(host, image));
  }

  async function download(path, headers) {
    const response = await fetch(`http://${host.http}/api/v1${path}`, { headers });
    return Buffer.from(await response.arrayBuffer());
  }

  const readers = {
    NBD: ({ vm }) => vm.read(0, SIZE),
    'the disk route': ({ name }) => download(`/images/${name}/1/disk`),
    async 'firn get'({ hash }) {
      const file = join(tempDir(t), 'copy');
      await host.cli(['get', hash, '-o', file]);
      return readFileSync(file);
    },
  };
  for (const fault of ['flipBit', 'breakSector']) {
    for (const [name, read] of Object.entries(readers)) {
      await t.test(`after ${fault}, ${name} delivers the block from a peer`, async () => {
        const image = await damagedImage(fault);
        assertBytes(await read(image), image.bytes);
        await assertRepaired(image);
      });
    }
  }

  // On XFS, each of these copies shares its blocks with the image. They return [file, expected bytes].
  const copiers = {
    async 'firn get'({ hash, bytes }) {
      await host.succeed(['get', hash, '-o', join(disk.dir, hash)]);
      return [join(disk.dir, hash), bytes];
    },
    async 'a commit'({ name, hash, bytes }) {
      const query = new URLSearchParams(parentQuery({ name, version: 1, hash }));
      const made = await host.api('POST', `/images/${name}/2/patch?${query}`, patchOf([['C', 2 * MIB]]));
      return [fileOf(host, made.hash), bytes.subarray(0, 2 * MIB)];
    },
    async 'the fetch of a new version'(base) {
      const bytes = Buffer.from(base.bytes).fill(1, 0, 100);
      const { hash } = await peer.addBytes(bytes);
      await host.fetch({ hash, peers: [peer.peer], base: base.hash });
      return [fileOf(host, hash), bytes];
    },
  };
  if (type === 'xfs') await t.test('checked copies of a valid image share its blocks', async () => {
    for (const [name, copy] of Object.entries(copiers)) {
      const image = await addImage();
      await copy(image);
      await disk.flush();
      assert.equal(await disk.flipBit(image.bytes.subarray(AT, AT + 32)), 1, name);
    }
  });
  for (const fault of type === 'xfs' ? ['flipBit', 'breakSector'] : []) {
    for (const [name, copy] of Object.entries(copiers)) {
      await t.test(`after ${fault} below a valid cached page, ${name} stores the right bytes`, async () => {
        const image = await addImage();
        await damage(fault, image.bytes, AT);
        const [file, expected] = await copy(image);
        evict(file);
        assertBytes(readFileSync(file), expected);
      });
    }
  }

  await t.test('a download or range with a flipped bit is aborted', async () => {
    for (const headers of [{}, { range: `bytes=${AT - 5}-${AT + 5}` }]) {
      const image = await damagedImage('flipBit');
      await assert.rejects(download(`/blobs/${image.hash}`, headers));
      await assertRepaired(image);
    }
  });

  await t.test('a bad sector in the short last block is replaced', async () => {
    const image = await damagedImage('breakSector', { at: 2 * MIB });
    assertBytes(await image.vm.read(SIZE - 512, 512), image.bytes.subarray(-512));
    await assertRepaired(image);
  });

  await t.test('a bad sector in the tree is replaced, with and without a peer', async () => {
    const images = [await addImage(), await addImage([host])];
    const readTrees = () => images.map(({ hash }) => readFileSync(fileOf(host, hash, '.tree')));
    const trees = readTrees();
    await breakWhileStopped(trees, 4096);
    for (const image of images) {
      const vm = await NbdClient.open(t, host.socket, `${image.name}:1`);
      assertBytes(await vm.read(0, SIZE), image.bytes);
      await assertRepaired(image);
    }
    assert.ok(await damagedGroups() > 0);
    assert.deepEqual(readTrees(), trees);
  });

  await t.test('an unreadable packed file is fetched, added again, or kept until the error passes', async () => {
    const dir = tempDir(t);
    const files = [];
    for (const name of ['shared', 'added', 'only']) {
      const [path, bytes] = [join(dir, name), randomBytes(100_000)];
      writeFileSync(path, bytes);
      files.push({ path, bytes, hash: (await peer.addFile(path)).hash });
    }
    const [shared, added, only] = files;
    for (const { hash } of [added, only]) await peer.api('DELETE', `/blobs/${hash}`);
    await host.succeed(['send', dir]);
    assert.ok(!hasFile(host, only));
    await breakWhileStopped(files.map(({ bytes }) => bytes), 50_000);

    assertBytes(await host.getBytes(shared.hash), shared.bytes);
    for (const { hash } of [added, only]) assert.ok((await host.call('GET', `/api/v1/blobs/${hash}`)).status >= 400);
    assert.equal((await host.api('GET', `/blobs/${only.hash}/status`)).state, 'partial');
    await host.addFile(added.path);
    assertBytes(await host.getBytes(added.hash), added.bytes);
    await disk.restoreSectors();
    for (const file of files) await assertRepaired(file);
  });

  await t.test('an unreadable record does not keep other packs from being reclaimed', async () => {
    const listPacks = () => readdirSync(join(host.dir, 'blobs/packs')).filter((name) => name.endsWith('.pack'));
    /** Only the first file of the pack outlives its folder. */
    async function addPack(length) {
      const before = listPacks();
      const [dir, files] = [tempDir(t), Array.from({ length }, () => randomBytes(30_000))];
      files.forEach((bytes, i) => writeFileSync(join(dir, `${i}`), bytes));
      await host.succeed(['send', dir]);
      await host.addFile(join(dir, '0'), { tag: randomUUID() });
      return { folder: basename(dir), name: listPacks().find((it) => !before.includes(it)), kept: files[0] };
    }
    const [emptiest, other] = [await addPack(8), await addPack(4)];
    await breakWhileStopped([emptiest.kept], 15_000);
    for (const { folder } of [emptiest, other]) await host.succeed(['rm', folder]);
    await host.succeed(['prune']);
    await until('the other pack is reclaimed', () => !listPacks().includes(other.name));
    assert.ok(listPacks().includes(emptiest.name));
    await disk.restoreSectors();
  });

  await t.test('the only copy survives a temporary read error', async () => {
    const image = await damagedImage('breakSector', { nodes: [host] });
    const waiting = image.vm.read(AT, 4096);
    await host.untilLogged(new RegExp(`blob ${image.hash.slice(0, 8)}\\S* is damaged; fetching`));
    await disk.restoreSectors();
    assertBytes(await waiting, image.bytes.subarray(AT, AT + 4096));
    await assertRepaired(image);
  });

  await t.test('a node notices a flipped bit when it serves a peer', async () => {
    const [{ hash }, before] = [await damagedImage('flipBit', { nodes: [host] }), await damagedGroups()];
    evict(fileOf(host, hash));
    await peer.api('POST', '/transfers', { json: { hash } });
    await until('the damage is counted', async () => await damagedGroups() > before);
  });
});
