// A rebuilt disk image has the blocks of its previous version at other offsets. A node that has
// the previous version receives only the new blocks.

import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { Iroh035 } from '../lib/iroh.mjs';
import { tempDir } from '../lib/scope.mjs';
import { hasReplica } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const BLOCK = 4096;
const FILE = 61 * BLOCK; // no multiple of a group, so that every alignment occurs

const files = Array.from({ length: 48 }, () => randomBytes(FILE));
const v1 = Buffer.concat(files);
const v2 = Buffer.concat([...files.toReversed().flatMap((file) => [randomBytes(2 * BLOCK), file]),
  Buffer.alloc(1 << 20), randomBytes(777)]);
const NEW_BYTES = files.length * 2 * BLOCK;

const received = (node) => node.metric('firn_transfer_wire_bytes_total{direction="in"}');

async function assertHas(node, hash) {
  assert.ok(v2.equals(await node.getBytes(hash)));
}

/** A source with v2, and a node with v1. `request` fetches v2 onto v1. */
async function prepare(t) {
  const [source, node] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const [{ hash }, { hash: base }] = await Promise.all([source.addBytes(v2), node.addBytes(v1)]);
  return { source, node, hash, request: { hash, base, peers: [source.peer] } };
}

/** Two members. The source has both versions of the image x, and the node has v1. */
async function prepareImage(t, { hasBase = true } = {}) {
  const options = { cluster: randomUUID(), discovery: ['exchange'] };
  const [source, node] = await Promise.all([Firnd.start(t, options), Firnd.start(t, options)]);
  await source.connect(node.peer);
  if (hasBase) await node.addBytes(v1, { tag: 'v1' });
  await source.addUnreplicatedImage('x:1', v1);
  const { hash } = await source.addUnreplicatedImage('x:2', v2);
  await until('both versions are listed',
    async () => (await node.api('GET', '/images')).items.length === 2);
  return { source, node, hash };
}

test('only new blocks are received, and stock iroh can fetch the result', async (t) => {
  const [{ node, hash, request }, iroh] = await Promise.all([prepare(t), Iroh035.start(t)]);
  const done = await node.fetch(request);
  assert.equal(done.bytes_copied, v1.length);
  assert.ok(await received(node) < NEW_BYTES + 0.03 * v1.length, `${await received(node)}`);
  await assertHas(node, hash);

  const copy = join(tempDir(t), 'copy');
  await iroh.download(await node.ticket(hash));
  await iroh.exportBlob(hash, copy);
  assert.ok(v2.equals(readFileSync(copy)));
});

test('shifted bytes are not received', async (t) => {
  const [source, node] = await Promise.all([Firnd.start(t, { args: ['--transfers.compression=on'] }), Firnd.start(t)]);
  const dump = Buffer.from(randomBytes(2 << 20).toString('hex'));
  const next = Buffer.concat([Buffer.from('one more row'), dump]);
  const [{ hash }, { hash: base }] = await Promise.all([source.addBytes(next), node.addBytes(dump)]);

  const done = await node.fetch({ hash, base, peers: [source.peer] });
  assert.ok(done.bytes_wire < 0.02 * next.length, `${done.bytes_wire}`);
  assert.ok(next.equals(await node.getBytes(hash)));
});

for (const side of ['source', 'node']) {
  test(`matching continues after kill -9 of the ${side}`, async (t) => {
    const all = await prepare(t);
    const { node, hash, request } = all;
    const limit = (rate) =>
      all.source.api('PATCH', '/limits', { json: { upload_bytes_per_s: rate } });
    await limit(65_536);
    const { id } = await node.startTransfer(request);
    await until('something is copied', async () => (await node.transfer(id)).bytes_copied > 0);
    await all[side].killAndRestart({ samePort: true });
    await limit(0);
    assert.equal((await node.ended(id, 60_000)).state, 'completed');
    assert.ok(await received(node) < 0.15 * v1.length, `${await received(node)}`);
    await assertHas(node, hash);
  });
}

test('the reads of a VM are matched', async (t) => {
  const { source, node } = await prepareImage(t);
  await source.api('PATCH', '/limits', { json: { upload_bytes_per_s: 1_000_000 } });
  const before = await received(node);
  const length = 200_000;
  for (let at = v1.length - length; at > 0; at -= 3 * length) {
    const read = await node.call('GET', '/api/v1/images/x/2/disk',
      { headers: { range: `bytes=${at}-${at + length - 1}` } });
    assert.ok(read.body.equals(v2.subarray(at, at + length)));
  }
  assert.ok(await received(node) - before < 0.15 * v1.length, `${await received(node) - before}`);
});

test('a replica that arrives by policy is matched', { skip: lacking('sqlite3') }, async (t) => {
  const { source, node, hash } = await prepareImage(t);
  await source.api('PUT', '/images/x/2/placement', { json: { replicas: 'all' } });
  await until('the node has a replica', () => hasReplica(node, { ref: 'x:2', hash, bytes: v2 }));
  assert.equal(await node.metric('firn_transfer_copied_bytes_total'), v1.length);
});

test('a version that is only partly local serves as the base', async (t) => {
  const { source, node } = await prepareImage(t, { hasBase: false });
  const limit = (rate) => source.api('PATCH', '/limits', { json: { upload_bytes_per_s: rate } });
  const read = (version, at) => node.call('GET', `/api/v1/images/x/${version}/disk`,
    { headers: { range: `bytes=${at}-${at + FILE - 1}` } });
  await limit(500_000);
  await read(1, 0);
  const { items: [first] } = await node.api('GET', '/transfers');
  await node.cancel(first.id);
  assert.ok((await read(2, v2.indexOf(files[0]))).body.equals(files[0]));
  assert.ok(await node.metric('firn_transfer_copied_bytes_total') >= FILE);
});
