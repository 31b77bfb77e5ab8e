// A new version of a disk image that was written in place: what it shares with the
// version before is copied on the receiving node, and only the rest is fetched.

import assert from 'node:assert/strict';
import { randomFillSync } from 'node:crypto';
import { closeSync, copyFileSync, ftruncateSync, openSync, writeSync }
  from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { firn, succeed } from '../lib/cli.mjs';
import { assertSameFile, writeRandom } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { BULK_MS, Iroh035 } from '../lib/iroh.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const GROUP = 16384;
const GROUPS = 12_207;
const SIZE = GROUPS * GROUP; // 200 MB
const CHANGED = Math.floor(GROUPS / 20);

const scope = fileScope();
const dir = tempDir(scope);
const images = [join(dir, 'image-1'), join(dir, 'image-2')];
const hashes = [];
let publisher; // has both versions

/** Some blocks of 4 KiB are written, each in another group. */
function writeInPlace(path, groups) {
  const block = Buffer.alloc(4096);
  const fd = openSync(path, 'r+');
  const step = GROUPS / groups;
  for (let i = 0; i < groups; i++) {
    randomFillSync(block);
    writeSync(fd, block, 0, block.length, Math.floor(i * step) * GROUP + 4096);
  }
  closeSync(fd);
}

before(async () => {
  writeRandom(images[0], SIZE);
  copyFileSync(images[0], images[1]);
  writeInPlace(images[1], CHANGED);
  publisher = await Firnd.start(scope);
  for (const image of images) {
    hashes.push((await publisher.addFile(image)).hash);
  }
});

const received = (node) => node.metric('firn_quic_bytes_total{direction="in"}');

async function assertHas(node, hash, image) {
  const copy = join(tempDir(scope), 'copy');
  await node.getFile(hash, copy);
  await assertSameFile(copy, image);
}

test('5 % of the image changed: at most 7 % of its size is received',
  async (t) => {
    const node = await Firnd.start(t);
    await node.addFile(images[0]);
    const earlier = await received(node);
    const done = await node.fetch(
      { hash: hashes[1], peers: [publisher.peer], base: hashes[0] }, BULK_MS);
    assert.ok(await received(node) - earlier <= 0.07 * SIZE);
    assert.equal(done.base, hashes[0]);
    assert.equal(done.bytes_done, SIZE);
    assert.equal(done.bytes_copied + done.bytes_fetched, SIZE);
    assert.equal(done.sources[0].bytes, done.bytes_fetched);
    assert.equal(await node.metric('firn_transfer_copied_bytes_total'),
      done.bytes_copied);
    await assertHas(node, hashes[1], images[1]);
  });

test('a node that is killed while it copies continues after a restart',
  async (t) => {
    const node = await Firnd.start(t);
    await node.addFile(images[0]);
    const { id } = await node.startTransfer(
      { hash: hashes[1], peers: [publisher.peer], base: hashes[0] });
    await until('something is copied',
      async () => (await node.transfer(id)).bytes_copied > 0);
    await node.killAndRestart();
    const done = await node.ended(id, BULK_MS);
    assert.equal(done.state, 'completed', JSON.stringify(done));
    assert.equal(done.base, hashes[0]);
    assert.ok(await received(node) <= 0.07 * SIZE);
    await assertHas(node, hashes[1], images[1]);
  });

test('a version that is larger than its base is fetched correctly', async (t) => {
  const larger = join(tempDir(t), 'larger');
  copyFileSync(images[1], larger);
  const fd = openSync(larger, 'r+');
  ftruncateSync(fd, SIZE + 1_000_000);
  closeSync(fd);
  const node = await Firnd.start(t);
  const { hash } = await publisher.addFile(larger);
  await node.addFile(images[1]);
  const done = await node.fetch(
    { hash, peers: [publisher.peer], base: hashes[1] }, BULK_MS);
  assert.ok(done.bytes_fetched <= 1_000_000 + 2 * GROUP);
  await assertHas(node, hash, larger);
});

test('the complete file is fetched from stock iroh, or when the base is missing',
  async (t) => {
    const [node, iroh] = await Promise.all([
      Firnd.start(t), Iroh035.start(t)]);
    const hash = await iroh.addFile(images[1]);
    const ticket = await iroh.ticket(hash);
    const without = await node.fetch({ ticket, base: hashes[0] }, BULK_MS);
    assert.equal(without.bytes_fetched, SIZE);
    await node.remove(hash);
    await node.addFile(images[0]);
    const stock = await node.fetch({ ticket, base: hashes[0] }, BULK_MS);
    assert.equal(stock.bytes_fetched, SIZE);
    assert.equal(stock.bytes_copied, 0);
  });

test('a collection has no base', async () => {
  const answer = await publisher.call('POST', '/api/v1/transfers', {
    json: { hash: hashes[1], format: 'hash_seq', base: hashes[0] },
  });
  assert.equal(answer.status, 400);
  assert.match(answer.body.detail, /base/);
});

// This is the usual case: `firn send` makes a collection of the file.
test('firn get --base copies from the older version', async (t) => {
  const node = await Firnd.start(t);
  const [there, here] = [publisher, node].map((n) => `http://${n.http}`);
  const cwd = tempDir(t);
  const send = async (image) => {
    const sent = await firn(['send', image], { url: there });
    return sent.out.match(/blob[a-z0-9]+/)[0];
  };
  const get = async (...args) => {
    const got = await succeed(['get', ...args], { url: here, cwd });
    return got;
  };
  const older = await get('--keep', await send(images[0]));
  const ticket = await send(images[1]);
  const kept = await get('--keep', '--base', older.out.trim(), ticket);
  assert.match(kept.err, /from the older version/);
  await get('-o', 'image', ticket);
  await assertSameFile(join(cwd, 'image'), images[1]);

  const larger = join(cwd, 'image-3');
  copyFileSync(images[1], larger);
  writeInPlace(larger, 3);
  const written = await get('--json', '--base', kept.out.trim(),
    '--tag', 'newest', await send(larger));
  const { bytes_fetched: fetched } = JSON.parse(written.out);
  assert.ok(fetched <= 4 * GROUP, `${fetched} bytes`);
});
