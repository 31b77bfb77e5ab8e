// Sparse blobs in the store: under a quota, and beside implementations that send and store all zeros.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { closeSync, ftruncateSync, openSync, statSync, truncateSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { pattern } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { BULK_MS, Iroh035 } from '../lib/iroh.mjs';
import { unpackReleased } from '../lib/released.mjs';
import { tempDir } from '../lib/scope.mjs';
import { fileOf } from '../lib/stored.mjs';

const MIB = 2 ** 20;
const GIB = 2 ** 30;
const DATA = 2 * MIB;

const disk = Buffer.alloc(24 * MIB + 512);
randomBytes(DATA / 2).copy(disk, 4096);
randomBytes(DATA / 2).copy(disk, 9 * MIB + 8192);

const statFile = (node, hash, suffix) => statSync(fileOf(node, hash, suffix));
const onDisk = (node, hash) =>
  512 * (statFile(node, hash, '.data').blocks + statFile(node, hash, '.tree').blocks);

test('a disk fits where its data fits, also when the fetch resumes after a restart', async (t) => {
  const args = ['--store.quota=3MiB'];
  const [source, node] = await Promise.all([Firnd.start(t), Firnd.start(t, { args })]);
  const { hash } = await source.addBytes(disk);
  const ticket = await source.ticket(hash);
  await node.fetch({ ticket });
  await node.stop();

  // Without its tree and its data, only the size of the blob is known.
  for (const suffix of ['.data', '.tree']) truncateSync(fileOf(node, hash, suffix));
  const restarted = await Firnd.start(t, { args, dir: node.dir });
  assert.equal((await restarted.api('POST', `/blobs/${hash}/verify`)).ok, false);
  await restarted.fetch({ ticket });
  assert.ok((await restarted.getBytes(hash)).equals(disk));
  assert.ok(onDisk(restarted, hash) <= 1.05 * DATA);
});

test('a disk is sparse before and after it passes through iroh 0.35', async (t) => {
  const [first, iroh, second] = await Promise.all([
    Firnd.start(t), Iroh035.start(t), Firnd.start(t),
  ]);
  const { hash } = await first.addBytes(disk);
  assert.ok(onDisk(first, hash) <= 1.05 * DATA);

  // After a restart the node knows its zeros only from the files.
  await first.stop();
  const restarted = await Firnd.start(t, { dir: first.dir });
  await iroh.download(await restarted.ticket(hash));
  await second.fetch({ ticket: await iroh.ticket(hash) }, BULK_MS);
  assert.ok(onDisk(second, hash) <= 1.05 * DATA);
  assert.ok((await second.getBytes(hash)).equals(disk));
});

test('the zeros that 0.2.0 has written survive an upgrade', async (t) => {
  const dir = join(unpackReleased(tempDir(t), '0.2.0', 'disk'), 'a');
  const hash = '96164dcbc0fdb47a58a44b2748212c58bd12bf15ac36fb1f6d3eb6c3a6c8f504';
  const expected = Buffer.alloc(disk.length);
  for (const offset of [4096, 9 * MIB + 8192]) pattern(MIB).copy(expected, offset);
  const before = statFile({ dir }, hash, '.data');
  const node = await Firnd.start(t, { dir });
  assert.ok((await node.getBytes(hash)).equals(expected));
  const after = statFile(node, hash, '.data');
  assert.deepEqual([after.ino, after.mtimeMs], [before.ino, before.mtimeMs]);
  assert.ok(onDisk(node, hash) >= expected.length);
});

test('a peer reads the data and the zeros of a disk of 500 GiB', async (t) => {
  const [node, reader] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const file = join(tempDir(t), 'disk');
  const [at, data] = [300 * GIB + 4096, randomBytes(MIB)];
  const fd = openSync(file, 'wx');
  writeSync(fd, data, 0, data.length, at);
  ftruncateSync(fd, 500 * GIB);
  closeSync(fd);
  const { hash } = JSON.parse(await node.output(['add', '--json', file]));
  assert.ok(onDisk(node, hash) <= 20 * MIB);

  await reader.connect(node.peer);
  const expected = Buffer.concat([Buffer.alloc(MIB), data, Buffer.alloc(MIB)]);
  const response = await fetch(reader.url(`/api/v1/blobs/${hash}?fetch=peers`),
    { headers: { range: `bytes=${at - MIB}-${at + 2 * MIB - 1}` } });
  assert.equal(response.status, 206);
  assert.ok(Buffer.from(await response.arrayBuffer()).equals(expected));
});

test('a lazy read is refused before it begins, unless the data of the blob fits', async (t) => {
  const [source, small, large] = await Promise.all([[], ['--store.quota=8MiB'], ['--store.quota=20MiB']]
    .map((args) => Firnd.start(t, { args })));
  const bytes = Buffer.concat([randomBytes(16 * MIB), Buffer.alloc(24 * MIB)]);
  const { hash } = await source.addBytes(bytes);
  const read = (node, begin, end) => fetch(node.url(`/api/v1/blobs/${hash}?fetch=peers`),
    { headers: { range: `bytes=${begin}-${end - 1}` } });
  for (const node of [small, large]) await node.connect(source.peer);

  // The later requests begin with bytes that the refused ones have left in the store.
  for (const begin of [0, 0, 3 * MIB, 0]) {
    const response = await read(small, begin, begin + 12 * MIB);
    assert.equal(response.status, 507);
    await response.arrayBuffer();
  }
  // This request proves the size without delivering a group.
  assert.equal((await read(large, 50 * MIB, 51 * MIB)).status, 416);
  for (const begin of [13 * MIB, 3 * MIB, 30 * MIB]) {
    const response = await read(large, begin, begin + MIB);
    assert.equal(response.status, 206);
    assert.ok(Buffer.from(await response.arrayBuffer()).equals(bytes.subarray(begin, begin + MIB)));
  }
});
