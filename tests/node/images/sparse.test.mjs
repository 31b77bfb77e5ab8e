// A sparse image that is larger than every quota is placed, drained and prefetched where its data
// fits, and the views of the storage count its allocated bytes.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { test } from 'node:test';

import { admit, startNode, startWithSecret } from '../lib/cluster.mjs';
import { MIB, writeSparse } from '../lib/disk_image.mjs';
import { lacking } from '../lib/installed.mjs';
import { Iroh035 } from '../lib/iroh.mjs';
import { tempDir } from '../lib/scope.mjs';
import { sql } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const SIZE = 512 * MIB;
const DATA = 2 * MIB;
const QUOTA = '--store.quota=32MiB';

const screenOf = async (node, args) =>
  (await node.terminal(args, { columns: 120 })).screen;

/** Adds an image whose only data is `bytes`, at `offset`. */
async function addSparse(t, node, ref, offset, bytes) {
  const path = writeSparse(join(tempDir(t), 'disk.raw'), SIZE, [[offset, bytes]]);
  return { ref, ...JSON.parse(await node.output(['images', 'add', '--json', ref, path])) };
}

const untilListed = (node, { name, version }) => until('the image is listed',
  async () => (await node.call('GET', `/api/v1/images/${name}/${version}`)).status === 200);

/** Reads the database, so that the node receives no request. */
const hasReplica = async (node, image) =>
  (await sql(node, 'SELECT 1 FROM tags WHERE name = ?', `image:${image.ref}`)).length === 1;

const isAbout = (allocated, data) => allocated >= data && allocated <= data + MIB;

test('a member that is too full for a dense image takes a larger sparse one', { skip: lacking('sqlite3') }, async (t) => {
  const [a, b] = await Promise.all([['--node.name=a', QUOTA], ['--node.name=b']]
    .map((args) => startNode(t, { discovery: ['exchange'], args })));
  await a.succeed(['cluster', 'new']);
  await admit(a, b);
  await b.api('PUT', '/images/dense/1', { body: randomBytes(33 * MIB) });
  await untilListed(a, { name: 'dense', version: '1' });
  await a.succeed(['cluster', 'drain', 'b', '--no-wait']);
  const drain = () => a.api('GET', `/cluster/members/${b.id}/drain`);
  await until('the dense image does not fit',
    async () => (await drain()).items[0]?.state === 'no_space');

  const data = randomBytes(DATA);
  const image = await addSparse(t, b, 'sparse:1', 300 * MIB, data);
  assert.equal(image.size, SIZE);
  assert.ok(isAbout(image.allocated_size, DATA), `${image.allocated_size}`);
  await until('the sparse image is drained', () => hasReplica(a, image));

  // The dense image may have left a cached part.
  const storage = await a.api('GET', '/storage');
  assert.ok(storage.used >= SIZE && storage.allocated <= 32 * MIB, JSON.stringify(storage));
  assert.ok(isAbout(storage.by.kept.allocated, DATA), JSON.stringify(storage));
  const blob = (await a.blobs()).items.find(({ hash }) => hash === image.hash);
  assert.equal(blob.held_bytes, SIZE);
  assert.ok(isAbout(blob.allocated_bytes, DATA), JSON.stringify(blob));
  assert.ok(isAbout(await b.metric('firn_blob_store_allocated_bytes'), 33 * MIB + DATA));
  assert.match(await screenOf(a, ['ls', '--here']), /512 MiB +100% .*\(2\.\d\d MiB on disk\)/);
  assert.match(await screenOf(a, ['images', 'ls']), /ALLOCATED[^]*sparse:1 +raw +512 MiB +2\.\d\d MiB/);
  assert.match((await b.succeed(['status'])).out, /storage +35\.\d MiB used/);

  // A prefetch needs only the space of the data, and uses the earlier version as its base.
  await a.succeed(['cluster', 'drain', 'b', '--undo']);
  const next = await addSparse(t, b, 'sparse:2', 100 * MIB + 4096, data);
  await untilListed(a, next);
  await a.succeed(['images', 'prefetch', 'sparse:2']);
  // The oldest transfer has the figures, because that of the default replica may have come first.
  const { id } = (await a.api('GET', '/transfers')).items.findLast(({ hash }) => hash === next.hash);
  const done = await a.ended(id);
  assert.equal(done.state, 'completed', JSON.stringify(done));
  assert.equal(done.base, image.hash);
  assert.ok(done.bytes_wire < DATA / 4, JSON.stringify(done));
});

test('a sparse image fits even if only stock iroh has it', async (t) => {
  const [[a, b], iroh] = await Promise.all([startWithSecret(t, { args: [QUOTA] }, {}), Iroh035.start(t)]);
  const path = writeSparse(join(tempDir(t), 'disk.raw'), 48 * MIB, [[40 * MIB, randomBytes(DATA)]]);
  await a.connect(b.peer);
  await b.listUnreplicated('sparse:1', await b.quiet('add', path), 48 * MIB);
  const image = JSON.parse(await b.output(['images', 'add', '--json', 'sparse:1', path]));
  await untilListed(a, image);
  await b.stop();

  const done = await a.fetch({ ticket: await iroh.ticket(await iroh.addFile(path)) });
  assert.equal(done.saved_zeros, 0);
  assert.ok(isAbout((await a.api('GET', '/storage')).allocated, DATA));
});
