// Zeros and compression between nodes: kill -9 of either node, and stock iroh as the source.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { closeSync, ftruncateSync, openSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { assertSameFile } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { BULK_MS, Iroh035 } from '../lib/iroh.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const MiB = 1 << 20;
const SIZE = 64 * MiB;
const DATA = 8 * MiB; // of text, which compresses to about a half

const scope = fileScope();
const dir = tempDir(scope);
const disk = join(dir, 'disk');

before(() => {
  const fd = openSync(disk, 'w');
  ftruncateSync(fd, SIZE);
  for (let i = 0; i < 8; i++) {
    writeSync(fd, randomBytes(DATA / 16).toString('hex'), i * 7 * MiB + 4096);
  }
  closeSync(fd);
});

async function assertHasDisk(node, hash) {
  const copy = join(dir, node.id);
  await node.getFile(hash, copy);
  await assertSameFile(copy, disk);
}

for (const victim of ['sender', 'receiver']) {
  test(`a compressed transfer of a sparse blob resumes after kill -9 of the ${victim}`, async (t) => {
    const sender = await Firnd.start(t);
    const receiver = await Firnd.start(t, { args: ['--transfers.stall_timeout=1s'] });
    const { hash } = await sender.addFile(disk);
    const what = { hash, peers: [sender.peer] };
    const { id } = await receiver.startTransfer({ ...what, max_bps: 1_000_000 });
    let seen;
    await until('zeros and compressed data have arrived', async () => {
      seen = await receiver.transfer(id);
      return seen.saved_zeros > MiB && seen.saved_compression > 0;
    });
    const node = { sender, receiver }[victim];
    await node.killAndRestart({ samePort: true });
    const first = await receiver.status(hash);
    assert.equal(first.held_bytes, first.held.reduce((sum, { begin, end }) => sum + end - begin, 0));
    assert.equal((await receiver.api('POST', `/blobs/${hash}/verify`)).bad_bytes, 0);
    const { held } = await receiver.status(hash);
    assert.ok(held.reduce((sum, { begin, end }) => sum + end - begin, 0) >= seen.bytes_done);

    for (const running of (await receiver.api('GET', '/transfers')).items) {
      await receiver.call('DELETE', `/api/v1/transfers/${running.id}`);
    }
    const done = await receiver.fetch(what, BULK_MS);
    assert.ok(done.bytes_fetched <= SIZE - seen.bytes_done);
    assert.ok(done.bytes_wire < 1.1 * DATA);
    await assertHasDisk(receiver, hash);
  });
}

test('stock iroh sends the plain stream, and its copy travels on encoded', async (t) => {
  const [iroh, first, second] = await Promise.all([Iroh035.start(t),
    Firnd.start(t), Firnd.start(t, { args: ['--transfers.compression=on'] })]);
  const hash = await iroh.addFile(disk);

  const plain = await first.fetch({ ticket: await iroh.ticket(hash) }, BULK_MS);
  assert.ok(plain.bytes_wire >= SIZE);
  assert.deepEqual([plain.saved_zeros, plain.saved_compression], [0, 0]);

  const encoded = await second.fetch({ ticket: await first.ticket(hash) }, BULK_MS);
  assert.ok(encoded.bytes_wire < 0.6 * DATA);
  await assertHasDisk(second, hash);
});
