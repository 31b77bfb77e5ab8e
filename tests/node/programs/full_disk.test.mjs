// A node whose disk is full most of the time. tests/soak/full_disk does the same
// for longer.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';

import { formCluster, startNode } from '../lib/cluster.mjs';
import { noise } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { FullDisk } from '../lib/full_disk.mjs';
import { lacking } from '../lib/installed.mjs';
import { NbdClient, startWithNbd } from '../lib/nbd.mjs';
import { scoped } from '../lib/scope.mjs';
import { SmallDisk } from '../lib/small_disk.mjs';
import { fileOf, flipBit, hasFile, hasReplica, storedEntries, untilValuesStored } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const STEPS = 80;

// In a scope of its own: the node must end before its disk is unmounted.
test('nothing is lost and nothing stuck on a full disk', (t) =>
  scoped(async (scope) => {
    const all = await FullDisk.create(scope, 1);
    if (!all) {
      t.skip('no file system can be mounted here; root may');
      return;
    }
    for (let i = 0; i < STEPS; i++) await all.step();
    await all.check();
  }));

test('a disk that stays full is logged once, and so is its recovery', (t) =>
  scoped(async (scope) => {
    const disk = SmallDisk.create(scope, 64 << 20);
    if (!disk) {
      t.skip('no file system can be mounted here; root may');
      return;
    }
    const node = await Firnd.start(scope, { dir: `${disk.dir}/data` });
    const { hash } = await node.addBytes(noise(100));
    const changes = () => node.log.match(/(store: )+(cannot write:|writing works again)/g);
    disk.fill();
    // Some of these writes succeed, because SQLite reuses its log.
    for (let i = 0; i < 200; i++) {
      await node.call('PUT', `/api/v1/tags/t${i % 2}`, { json: { hash } });
      await node.call('POST', '/api/v1/blobs', { body: noise(1000 + i) });
    }
    assert.deepEqual(changes(), ['store: cannot write:']);
    disk.clear();
    await until('the recovery is logged', () => changes().length > 1);
    assert.deepEqual(changes(), ['store: cannot write:', 'store: writing works again']);
  }));

test('the finding of a low disk says how much is cache', (t) =>
  scoped(async (scope) => {
    const disk = SmallDisk.create(scope, 256 << 20);
    if (!disk) {
      t.skip('no file system can be mounted here; root may');
      return;
    }
    const node = await Firnd.start(scope, { dir: `${disk.dir}/data`, args: ['--store.min_free=1MiB'] });
    const finding = async () => (await node.api('GET', '/findings')).items.find(({ code }) => code === 'disk_low');
    await node.api('POST', '/blobs?keep=cache', { body: noise(2 << 20) });
    assert.match((await node.cli(['doctor'])).out, /cached files take 2\.00 MiB.*`firn prune`/s);
    await node.succeed((await finding()).command.split(' ').slice(1));
    await until('the finding omits the cache', async () => !/cached|prune/.test(JSON.stringify(await finding())));
  }));

test('with the default limits, the cache leaves space for other programs', (t) =>
  scoped(async (scope) => {
    const MIB = 1 << 20;
    const disks = [0, 1, 2].map(() => SmallDisk.create(scope, 64 * MIB));
    if (disks.includes(undefined)) {
      t.skip('no file system can be mounted here; root may');
      return;
    }
    /** Cache `count` files of 1 MiB, let another program leave `left` MiB, and return a query of the remaining files. */
    async function crowd(disk, { args = [], count, left, prepare }) {
      const node = await Firnd.start(scope, { dir: `${disk.dir}/data`, args });
      const hashes = [];
      for (let i = 0; i < count; i++)
        hashes.push((await node.api('POST', '/blobs?tag=build&keep=tag', { body: noise(MIB + i) })).hash);
      await prepare?.(node, hashes);
      await node.api('DELETE', '/tags/build');
      writeFileSync(`${disk.dir}/other`, noise(disk.free - left * MIB));
      return () => hashes.map((hash) => existsSync(fileOf(node, hash)));
    }
    const readAllButLast = async (node, hashes) => {
      for (const hash of hashes.slice(0, -1)) await node.call('GET', `/api/v1/blobs/${hash}`);
    };
    const limited = await crowd(disks[0], { args: ['--store.min_free=1MiB'], count: 10, left: 6 });
    const [large, small] = await Promise.all([crowd(disks[1], { count: 24, left: 6 }),
      crowd(disks[2], { args: ['--store.eviction=lfu'], count: 10, left: 6, prepare: readAllButLast })]);

    const fifth = disks[1].size / 5;
    await until('a fifth of the disk is free', () => disks[1].free >= fifth);
    await until('the small cache has shrunk to the free space', () => small().filter(Boolean).length <= 8);
    assert.ok(disks[1].free < fifth + 2 * MIB, 'the node evicts no more than that');
    assert.deepEqual(large(), large().sort(), 'the oldest files go first');
    assert.equal(small().filter(Boolean).length, 8);
    assert.ok(small().at(-1), 'the latest file stays, although it is the first in the order of eviction');
    assert.ok(limited().every(Boolean), 'store.min_free disables the rule');
  }));

// Even a read changes SQLite's mapped index, for which Btrfs needs a new block after each write-back.
test('a node survives a full Btrfs', { skip: lacking('mkfs.btrfs') }, (t) =>
  scoped(async (scope) => {
    const disk = SmallDisk.create(scope, 128 << 20, 'btrfs');
    if (!disk) {
      t.skip('Btrfs cannot be mounted here; root may');
      return;
    }
    const node = await Firnd.start(scope, { dir: `${disk.dir}/data` });
    const { hash } = await node.addBytes(noise(100));
    disk.flush();
    disk.fill();
    // The listing waits if a background write has already released the reserve to the ballast.
    const listing = node.blobs();
    await Promise.race([listing, once(AbortSignal.timeout(2000), 'abort')]);
    disk.clear();
    await listing;
    await until('the node writes again', async () =>
      (await node.call('PUT', '/api/v1/tags/kept', { json: { hash } })).status < 300);
  }));

test('a drain does not wait for a successor whose disk is full', (t) =>
  scoped(async (scope) => {
    const disk = SmallDisk.create(scope, 64 << 20);
    if (!disk) {
      t.skip('no file system can be mounted here; root may');
      return;
    }
    const leaving = await startNode(scope);
    const full = await startNode(scope, { dir: `${disk.dir}/data` });
    const readDrain = () => leaving.api('GET', `/cluster/members/${leaving.id}/drain`);
    await formCluster([leaving, full]);
    const { hash } = await leaving.addBytes(noise(400_000), { tag: 'dump' });
    disk.fill();
    // SQLite reuses its log, so the node can store the drain's entry until that log is full.
    await until('the node cannot write', async () =>
      (await full.call('PUT', `/api/v1/docs/metadata/entries/${Math.random()}`, { body: 'x' })).status >= 500);
    await leaving.api('PUT', `/cluster/members/${leaving.id}/drain`);
    await until('the drain is blocked', async () => (await readDrain()).state === 'blocked');
    assert.deepEqual((await readDrain()).losses.map(({ name }) => name), ['dump']);
    disk.clear();
    await until('the drain is complete', async () => (await readDrain()).safe);
    assert.equal((await full.api('GET', '/tags/dump')).hash, hash);
  }));

test('a damaged block is repaired on a full disk, and the members show that disk as full', (t) =>
  scoped(async (scope) => {
    const disk = SmallDisk.create(scope, 64 << 20);
    if (!disk) {
      t.skip('no file system can be mounted here; root may');
      return;
    }
    const [source, full] = await Promise.all([startNode(scope), startWithNbd(scope, { cluster: '', dir: `${disk.dir}/data` })]);
    await formCluster([source, full]);
    const bytes = noise(8 << 20).fill(0, 1 << 20, 2 << 20);
    const { hash } = await source.addBytes(bytes);
    await full.addBytes(bytes);
    await full.api('PUT', '/images/web/6', { json: { hash } });
    assert.equal((await full.cli(['verify', 'web:6'])).out, `${hash}  ok\n`);
    disk.fill();
    await until('the node cannot write', async () =>
      (await full.call('PUT', `/api/v1/docs/metadata/entries/${Math.random()}`, { body: 'x' })).status >= 500);
    flipBit(fileOf(full, hash), 50_000);
    const client = await NbdClient.open(scope, full.socket, 'web:6');
    assert.ok((await client.read(0, 65536)).equals(bytes.subarray(0, 65536)));
    assert.ok(hasFile(full, { hash, bytes }));
    await until('the member is shown as full', async () => /has no free space/.test((await source.cli(['status', '--all'])).err));
    disk.clear();
  }));

test('a member whose disk is full can be drained', { skip: lacking('sqlite3') }, (t) =>
  scoped(async (scope) => {
    const disk = SmallDisk.create(scope, 64 << 20);
    if (!disk) {
      t.skip('no file system can be mounted here; root may');
      return;
    }
    const successor = await startNode(scope);
    const full = await startNode(scope, { dir: `${disk.dir}/data` });
    const drain = (method) => successor.api(method, `/cluster/members/${full.id}/drain`);
    await formCluster([successor, full]);
    const { hash } = await full.addBytes(noise(400_000), { tag: 'dump' });
    const image = await full.addUnreplicatedImage('only:1');
    await until('the replica is reported', async () => (await storedEntries(successor, 'image-catalogue'))
      .some(({ key }) => String(key).startsWith('copy/')));
    await untilValuesStored(successor, 'image-catalogue');
    disk.fill();
    await until('the node cannot write', async () =>
      (await full.call('PUT', `/api/v1/docs/metadata/entries/${Math.random()}`, { body: 'x' })).status >= 500);
    await drain('PUT');
    await until('the drain is complete', async () => (await drain('GET')).safe);
    assert.equal((await successor.api('GET', '/tags/dump')).hash, hash);
    assert.ok(await hasReplica(successor, image));
  }));

const SIZE = 24 << 20;
const MISSING = /\d+ of \d+ bytes remain to be fetched, but the free space is only \d+/;

/** A node on a small disk fetches a blob, and something else fills the disk. */
async function fetchAndFill(scope, t, args) {
  const disk = SmallDisk.create(scope, 64 << 20);
  if (!disk) {
    t.skip('no file system can be mounted here; root may');
    return undefined;
  }
  const source = await Firnd.start(scope, { args: ['--limits.upload=8MB'] });
  const node = await Firnd.start(scope, { dir: `${disk.dir}/data`, args });
  const { hash } = await source.addBytes(noise(SIZE));
  const { id } = await node.startTransfer({ hash, peers: [source.peer] });
  await until('a part has come', async () =>
    (await node.transfer(id)).bytes_done > 2 << 20);
  disk.fill();
  return { disk, source, node, hash, id };
}

test('a transfer whose room was taken goes on when there is room again', (t) =>
  scoped(async (scope) => {
    const all = await fetchAndFill(scope, t, ['--transfers.max_attempts=100']);
    if (!all) return;
    const { disk, node, hash, id } = all;
    const waiting = await until('it waits for room', async () => {
      const now = await node.transfer(id);
      return now.next_attempt !== null && now;
    });
    assert.equal(waiting.state, 'queued');
    assert.equal(waiting.error.code, 'no_space');
    assert.match(waiting.error.detail, MISSING);
    disk.clear();
    const end = await node.ended(id);
    assert.equal(end.state, 'completed', JSON.stringify(end));
    assert.ok((await node.getBytes(hash)).equals(noise(SIZE)));
  }));

test('a transfer for which there is no room fails', (t) =>
  scoped(async (scope) => {
    const all = await fetchAndFill(scope, t, ['--transfers.max_attempts=2']);
    if (!all) return;
    const { disk, source, node, id } = all;
    const end = await node.ended(id);
    assert.equal(end.state, 'failed');
    assert.equal(end.error.code, 'no_space');
    assert.equal(end.attempts, 2);

    // A blob that is larger than the disk is not tried again.
    disk.clear();
    const { hash } = await source.addBytes(noise(80 << 20));
    const refused = await node.tryFetch({ hash, peers: [source.peer] });
    assert.equal(refused.state, 'failed');
    assert.match(refused.error.detail, MISSING);
    assert.equal(refused.attempts, 1);
  }));
