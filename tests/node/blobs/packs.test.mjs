// Folders whose files are stored in packs: other implementations, damage, a lost database,
// backups and kill -9.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync }
  from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { startNode, startWithSecret } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { Iroh035 } from '../lib/iroh.mjs';
import { tempDir } from '../lib/scope.mjs';
import { fileOf, flipBit, sql } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const SIZES = [16_385, 20_000, 32_768, 40_000, 100_001, 262_144];

/** Sends a folder with files of these sizes: { root, ticket, files: [{ hash, bytes }] }. */
async function sendFolder(t, node, sizes = SIZES) {
  const dir = tempDir(t);
  const contents = sizes.map((size) => randomBytes(size));
  contents.forEach((bytes, i) => writeFileSync(join(dir, String(i).padStart(4, '0')), bytes));
  const [ticket] = (await node.succeed(['send', dir])).out.match(/\bblob\w{50,}/);
  const [[root]] = await sql(node, `SELECT lower(hex(parent)) FROM children
    JOIN blobs ON hash = parent ORDER BY added_ms DESC LIMIT 1`);
  // The first child has the names.
  const hashes = (await node.getBytes(root)).toString('hex').match(/.{64}/g).slice(1);
  return { root, ticket, files: contents.map((bytes, i) => ({ hash: hashes[i], bytes })) };
}

function packsIn(dir) {
  const packs = join(dir, 'blobs', 'packs');
  return (existsSync(packs) ? readdirSync(packs) : []).map((name) => join(packs, name));
}

async function assertFiles(node, files) {
  for (const { hash, bytes } of files) assert.ok((await node.getBytes(hash)).equals(bytes));
}

async function assertPacked(node, files) {
  await assertFiles(node, files);
  assert.deepEqual(files.filter(({ hash }) => existsSync(fileOf(node, hash))), []);
}

test('packed blobs serve peers, stock iroh, ranges, documents and as a base', { skip: lacking('sqlite3') }, async (t) => {
  const [sender, node, iroh] =
    await Promise.all([Firnd.start(t), Firnd.start(t), Iroh035.start(t)]);
  const { root, ticket, files } = await sendFolder(t, sender);
  await node.fetch({ ticket });
  await assertPacked(sender, files);
  await assertPacked(node, files);

  const out = join(tempDir(t), 'out');
  await iroh.download(await node.ticket(root, { sequence: true }));
  await iroh.exportCollection(root, out);
  const exported = readdirSync(out, { recursive: true }).sort()
    .map((name) => join(out, name)).filter((path) => statSync(path).isFile());
  assert.deepEqual(exported.map((path) => readFileSync(path)), files.map((f) => f.bytes));

  const { hash, bytes } = files.at(-1);
  const part = await node.call('GET', `/api/v1/blobs/${hash}`,
    { headers: { range: 'bytes=16000-70000' } });
  assert.ok(part.body.equals(bytes.subarray(16_000, 70_001)));

  await node.api('POST', '/docs', { json: { name: 'notes' } });
  await node.api('PUT', '/docs/notes/entries/key', { body: bytes });
  assert.ok((await node.api('GET', '/docs/notes/entries/key')).equals(bytes));
  await assertPacked(node, files);

  const changed = Buffer.concat([bytes.subarray(0, -10), randomBytes(10)]);
  const next = await sender.addBytes(changed);
  const transfer = await node.fetch({ ticket: await sender.ticket(next.hash), base: hash });
  assert.ok(transfer.bytes_copied > 200_000, `${transfer.bytes_copied} bytes were copied`);
  await assertFiles(node, [{ hash: next.hash, bytes: changed }]);
});

test('the scrub finds damage in a pack, and the node fetches only that blob', { skip: lacking('sqlite3') }, async (t) => {
  const [node, other] = await startWithSecret(t, { args: ['--store.scrub_interval=500ms'] }, {});
  const { ticket, files } = await sendFolder(t, node, [30_000, 30_000, 30_000]);
  await other.fetch({ ticket });
  await other.connect(node.peer);
  const { hash, bytes } = files[1];
  const [pack, at] = packsIn(node.dir).map((path) => [path, readFileSync(path).indexOf(bytes)])
    .find(([, offset]) => offset >= 0);
  flipBit(pack, at + 20_000);

  await until('the blob is repaired', async () => (await sql(node,
    `SELECT 1 FROM blobs WHERE hash = x'${hash}' AND state = 2 AND content IS NULL`)).length);
  const { items } = await node.api('GET', '/transfers');
  assert.deepEqual(items.map((transfer) => transfer.hash), [hash]);
  await assertFiles(node, files);
});

test('after pruning, a backup links the rewritten pack, which survives the database', { skip: lacking('sqlite3') },
  async (t) => {
    const node = await startNode(t);
    const { files } = await sendFolder(t, node, Array(8).fill(30_000));
    const kept = files.slice(0, 1);
    for (const { hash } of kept) await node.api('PUT', `/tags/${hash}`, { json: { hash } });
    for (const { name } of (await node.api('GET', '/tags')).items)
      if (!kept.some(({ hash }) => hash === name)) await node.api('DELETE', `/tags/${name}`);
    for (const { name, kind } of (await node.api('GET', '/files')).items)
      if (kind === 'folder') await node.succeed(['rm', name]);
    await node.succeed(['prune', '--untagged']);
    await until('the space is reclaimed', async () =>
      (await sql(node, 'SELECT sum(bytes) FROM packs'))[0][0] < 2 * 30_000);

    const backup = join(tempDir(t), 'backup');
    assert.equal(JSON.parse(await node.output(['backup', backup, '--json'])).lost, 0);
    const sizeOf = (dir) => packsIn(dir).reduce((sum, path) => sum + statSync(path).size, 0);
    assert.equal(sizeOf(backup), sizeOf(node.dir));
    rmSync(join(backup, 'firn.db'));
    await assertPacked(await startNode(t, { dir: backup }), kept);
  });

test('a copied backup keeps holes, and sparse blobs survive the database', async (t) => {
  const node = await startNode(t);
  const disk = Buffer.alloc(24 << 20);
  randomBytes(100_000).copy(disk, 9 << 20);
  const files = [];
  for (const bytes of [disk, Buffer.alloc(1 << 20)])
    files.push({ bytes, hash: (await node.addBytes(bytes)).hash });

  // Another file system, so that the files cannot be linked.
  const parent = execFileSync('mktemp', ['-d', '-p', '/dev/shm'], { encoding: 'utf8' }).trim();
  t.after(() => rmSync(parent, { recursive: true, force: true }));
  await node.succeed(['backup', join(parent, 'backup')]);
  const dir = join(tempDir(t), 'data');
  execFileSync('cp', ['-a', join(parent, 'backup'), dir]);
  for (const copy of [join(parent, 'backup'), dir]) {
    const taken = (suffix) => statSync(fileOf({ dir: copy }, files[0].hash, suffix)).blocks * 512;
    assert.ok(taken('.data') < 200_000 && taken('.tree') < 50_000, copy);
  }
  rmSync(join(dir, 'firn.db'));
  await assertFiles(await startNode(t, { dir }), files);
});

test('kill -9 during the fetch of a folder keeps the stored batches, and the fetch resumes', { skip: lacking('sqlite3') },
  async (t) => {
    const [sender, node] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
    const { ticket, files } = await sendFolder(t, sender, Array(100).fill(30_000));
    await sender.api('PATCH', '/limits', { json: { upload_bytes_per_s: 200_000 } });
    const { id } = await node.startTransfer({ ticket });
    const packed = () => sql(node, 'SELECT hex(hash), content FROM blobs WHERE content < 0');
    await until('a batch is stored', async () => (await packed()).length > 0);
    const before = await packed();
    await node.kill9();

    await sender.api('PATCH', '/limits', { json: { upload_bytes_per_s: 0 } });
    await node.restart();
    assert.equal((await node.ended(id)).state, 'completed');
    await assertPacked(node, files);
    const after = new Map(await packed());
    for (const [hash, location] of before) assert.equal(after.get(hash), location);
    assert.equal(packsIn(node.dir).length, (await sql(node, 'SELECT id FROM packs')).length);
  });
