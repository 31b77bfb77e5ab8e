// The lifetime of blobs: files of collections, cached files, and a full store.

import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:http';
import { before, test } from 'node:test';

import { pattern } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { fileScope, scoped } from '../lib/scope.mjs';
import { SmallDisk } from '../lib/small_disk.mjs';
import { untilDeleted, untilStored } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const scope = fileScope();
let source;
let node;
let files; // hashes: small and large
let all; // their sequence

before(async () => {
  source = await Firnd.start(scope);
  node = await Firnd.start(scope);
  files = [];
  for (const size of [10, 5000, 70_000, 3 << 20])
    files.push((await source.addBytes(pattern(size))).hash);
  all = (await source.addBytes(Buffer.from(files.join(''), 'hex'))).hash;
});

const listed = async (at) =>
  (await at.api('GET', '/blobs?limit=1000')).items.map((blob) => blob.hash);
const isHeld = async (at, hash) =>
  (await at.call('GET', `/api/v1/blobs/${hash}/status`)).status === 200;
const fetchAll = async (keep) => {
  const transfer = await node.startTransfer(
    { hash: all, format: 'hash_seq', peers: [source.peer], ...keep });
  assert.equal(transfer.keep, keep.keep ?? null);
  const end = await node.ended(transfer.id);
  assert.equal(end.state, 'completed', JSON.stringify(end));
};

async function gone(hashes, at = node) {
  await untilDeleted(at, hashes);
  for (const hash of hashes) assert.ok(!await isHeld(at, hash));
}

test('files that a transfer keeps as a collection are deleted with it', { skip: lacking('sqlite3') }, async () => {
  for (const keep of ['collection', 'cache']) {
    await fetchAll({ keep });
    assert.deepEqual(await listed(node), [all]);
    await node.stopAndRestart();
    for (const hash of files) assert.ok(await isHeld(node, hash));
    assert.deepEqual(await listed(node), [all]);
    await node.remove(all);
    await gone(files);
  }
});

test('a collection that was just deleted can be fetched again completely', { skip: lacking('sqlite3') }, async () => {
  for (let i = 0; i < 10; i++) {
    await fetchAll({ keep: 'collection' });
    for (const hash of files) await node.getBytes(hash);
    await node.remove(all);
  }
  await gone(files);
});

test('without `keep` every file is a blob of its own', async () => {
  await fetchAll({});
  assert.deepEqual(await listed(node), [all, ...files].sort());
  await node.remove(all);
  assert.deepEqual(await listed(node), [...files].sort());
  await fetchAll({ keep: 'collection' });
  await node.remove(all);
  assert.deepEqual(await listed(node), [...files].sort());
  for (const hash of files) await node.remove(hash);
});

test('the `keep` of a transfer survives a restart', { skip: lacking('sqlite3') }, async () => {
  await source.stop();
  const { id } = await node.startTransfer(
    { hash: all, format: 'hash_seq', keep: 'cache', peers: [source.peer] });
  await node.killAndRestart();
  assert.equal((await node.transfer(id)).keep, 'cache');
  await source.restart({ samePort: true });
  for (const hash of files) await untilStored(node, hash);
  assert.equal((await node.ended(id)).state, 'completed');
  assert.deepEqual(await listed(node), [all]);
  await node.remove(all);
  await gone(files);
});

test('an unknown value of `keep` is refused', async () => {
  const { status } = await node.call('POST', '/api/v1/blobs?keep=forever',
    { body: 'x' });
  assert.equal(status, 400);
  const refused = await node.call('POST', '/api/v1/transfers',
    { json: { hash: all, keep: '' } });
  assert.equal(refused.status, 400);
});

// ---- a disk of 64 MB, with a quota of 50 MB ----------------------------------

const MB = 1_000_000;
const QUOTA = 50 * MB;
let number = 0;

/** Unique content. */
function fresh(size) {
  const bytes = pattern(size);
  bytes.writeUInt32LE(++number, 0);
  return bytes;
}

/** A node whose quota is almost filled by `kept` and four cached files of 8 MB. */
async function almostFull(own, t, args = []) {
  const disk = SmallDisk.create(own, 64 << 20);
  if (!disk) {
    t.skip('no file system can be mounted here; root may');
    return undefined;
  }
  const small = await Firnd.start(own,
    { dir: `${disk.dir}/data`, args: [`--store.quota=${QUOTA}`, ...args] });
  await small.connect(source.peer);
  const kept = (await small.addBytes(fresh(10 * MB))).hash;
  const cached = [];
  for (let i = 0; i < 4; i++) {
    const { hash } = await source.addBytes(fresh(8 * MB));
    await read(small, hash);
    cached.push(hash);
  }
  return { small, kept, cached };
}

async function read(at, hash) {
  const { status } = await at.call('GET', `/api/v1/blobs/${hash}?fetch=peers`);
  assert.equal(status, 200);
  await until('it is complete', async () =>
    (await at.status(hash)).state === 'complete');
}

const storage = (at) => at.api('GET', '/storage');

test('only cached files are evicted, least recently used first', (t) =>
  scoped(async (own) => {
    const made = await almostFull(own, t);
    if (!made) return;
    const { small, kept, cached: [a, b, c, d] } = made;
    const first = await storage(small);
    assert.equal(first.quota, QUOTA);
    assert.deepEqual(first.by.cache, { blobs: 4, bytes: 32 * MB, allocated: 32 * MB });
    assert.deepEqual(first.by.kept, { blobs: 1, bytes: 10 * MB, allocated: 10 * MB });
    await read(small, a);
    await small.stopAndRestart();

    const { hash } = await small.addBytes(fresh(20 * MB));
    for (const stays of [kept, hash, a, d]) assert.ok(await isHeld(small, stays));
    for (const goes of [b, c]) assert.ok(!await isHeld(small, goes));
    assert.ok((await storage(small)).used <= QUOTA);

    // A transfer also evicts cached files.
    await small.connect(source.peer);
    const more = (await source.addBytes(fresh(15 * MB))).hash;
    const { id } = await small.startTransfer({ hash: more, peers: [source.peer] });
    const { state, error } = await small.ended(id);
    assert.equal(state, 'completed', error?.detail);
    assert.deepEqual((await storage(small)).by.cache, { blobs: 0, bytes: 0, allocated: 0 });
    assert.deepEqual(await listed(small), [kept, hash, more].sort());
    assert.ok(await small.metric('firn_gc_freed_bytes_total') >= 16 * MB);
  }));

test('with store.eviction=lfu the least frequently used files are evicted first', (t) =>
  scoped(async (own) => {
    const made = await almostFull(own, t, ['--store.eviction=lfu']);
    if (!made) return;
    const { small, kept, cached: [a, b, c, d] } = made;
    for (const often of [a, b, a, b, a, b, a, b, c, d]) await read(small, often);
    // A report of a transfer's progress is no use of its file.
    const { id } = (await small.api('GET', '/transfers')).items.find((transfer) => transfer.hash === d);
    for (let i = 0; i < 10; i++) await small.api('GET', `/transfers/${id}`);
    await small.stopAndRestart();
    const { hash } = await small.addBytes(fresh(20 * MB));
    for (const stays of [kept, hash, a, b]) assert.ok(await isHeld(small, stays));
    for (const goes of [c, d]) assert.ok(!await isHeld(small, goes));
  }));

test('with store.eviction=fifo the oldest files are evicted first, however often they are read', (t) =>
  scoped(async (own) => {
    const made = await almostFull(own, t, ['--store.eviction=fifo']);
    if (!made) return;
    const { small, kept, cached: [a, b, c, d] } = made;
    for (const often of [b, a, b, a]) await read(small, often);
    await small.stopAndRestart();
    const { hash } = await small.addBytes(fresh(20 * MB));
    for (const stays of [kept, hash, c, d]) assert.ok(await isHeld(small, stays));
    for (const goes of [a, b]) assert.ok(!await isHeld(small, goes));
    const { policy, blobs, bytes, evictions } = await small.api('GET', '/cache');
    assert.deepEqual([policy, blobs, bytes, evictions], ['fifo', 2, 16 * MB, 2]);
  }));

test('an upload that cannot fit is refused before its bytes are sent', (t) =>
  scoped(async (own) => {
    const made = await almostFull(own, t);
    if (!made) return;
    const { small, kept, cached } = made;
    const req = request(small.url('/api/v1/blobs'), { method: 'POST',
      headers: { 'content-length': 41 * MB, expect: '100-continue' } });
    req.on('continue', () => assert.fail('it was to send the body'));
    req.flushHeaders();
    const [res] = await once(req, 'response');
    assert.equal(res.statusCode, 507);
    const problem = JSON.parse(Buffer.concat(await res.toArray()));
    assert.equal(problem.code, 'no_space');
    req.destroy();
    for (const hash of [kept, ...cached]) assert.ok(await isHeld(small, hash));

    // An upload without a length is refused midway. Reading and deleting still work.
    const body = new Blob([fresh(45 * MB)]).stream();
    const answer = await fetch(small.url('/api/v1/blobs'),
      { method: 'POST', body, duplex: 'half' }).catch(() => undefined);
    assert.ok(answer === undefined || answer.status === 507);
    assert.ok((await storage(small)).used <= QUOTA);
    assert.equal((await small.getBytes(kept)).length, 10 * MB);
    assert.equal((await small.call('GET', '/readyz')).status, 200);
    await small.remove(kept);
    await small.addBytes(fresh(45 * MB));
  }));

test('an upload may take nearly all that is reported as free', (t) =>
  scoped(async (own) => {
    const disk = SmallDisk.create(own, 64 << 20);
    if (!disk) {
      t.skip('no file system can be mounted here; root may');
      return;
    }
    const small = await Firnd.start(own, { dir: `${disk.dir}/data` });
    const size = (await storage(small)).free - 0.7 * MB; // its tree takes 0.2 MB
    assert.equal((await small.addBytes(fresh(size))).size, size);
  }));

test('prune deletes cached files, and with `untagged` also blobs without a tag', { skip: lacking('sqlite3') }, async () => {
  const own = await Firnd.start(scope);
  const prune = (json) => own.api('POST', '/storage/prune', { json });
  await own.connect(source.peer);
  await read(own, files[2]);
  const plain = (await own.addBytes(Buffer.from('plain'))).hash;
  const tagged = (await own.addBytes(Buffer.from('tagged'), { tag: 'x' })).hash;
  const dry = await prune({ dry_run: true });
  assert.deepEqual([dry.blobs, dry.bytes, dry.items[0].hash], [1, 70_000, files[2]]);
  assert.ok(await isHeld(own, files[2]));
  assert.equal((await own.api('POST', '/storage/prune')).blobs, 1);
  assert.deepEqual(await listed(own), [plain, tagged].sort());

  // A collection with a tag keeps its files; one without a tag does not.
  for (const tag of ['y', undefined]) {
    const { id } = await own.startTransfer({ hash: all, format: 'hash_seq', tag,
      keep: 'collection', peers: [source.peer] });
    assert.equal((await own.ended(id)).state, 'completed');
    await prune({ untagged: true });
    assert.equal(await isHeld(own, all), tag !== undefined);
    if (tag) assert.ok(await isHeld(own, files[0]));
    if (tag) await own.api('DELETE', `/tags/${tag}`);
    if (tag) await own.remove(all);
  }
  await gone(files, own);
  assert.deepEqual(await listed(own), [tagged]);
});

test('a transfer that exceeds the quota names the setting, whatever its size', async (t) => {
  const cluster = randomUUID();
  const [holder, full] = await Promise.all([[], ['--store.quota=1KiB']]
    .map((args) => Firnd.start(t, { cluster, args })));
  await full.connect(holder.peer);
  await until('the nodes are linked', () => holder.isLinkedTo(full.id));
  for (const size of [10_000, 20_000, 200_000, 5_000_000]) {
    const { hash } = await holder.addBytes(randomBytes(size));
    const { state, error } = await full.tryFetch({ hash, peers: [holder.peer] });
    assert.equal(state, 'failed', `${size} bytes`);
    assert.match(JSON.stringify(error), /because of store\.quota/, `${size} bytes`);
  }
});
