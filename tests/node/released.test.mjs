// Data directories of released versions (tests/released) open whole, and one of a
// later version is refused and left as it was.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { existsSync, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { Firnd, startInVain } from './lib/firnd.mjs';
import { releasedData, unpackReleased, versionsWith } from './lib/released.mjs';
import { scoped, tempDir } from './lib/scope.mjs';
import { SmallDisk } from './lib/small_disk.mjs';
import { until } from './lib/wait.mjs';

const VERSIONS = versionsWith('stopped.tar.gz');
// The pid of the process that opened it last.
const NOTES = ['lock'];

const sha256 = (bytes) => createHash('sha256').update(bytes).digest('hex');
const unpack = (t, version, end, dir = tempDir(t)) => join(unpackReleased(dir, version, end), 'data');

/** All items of a list, page by page. */
async function all(node, path) {
  const items = [];
  for (let cursor = ''; cursor !== null;) {
    const page = await node.api('GET',
      `${path}?limit=1000${cursor && `&cursor=${encodeURIComponent(cursor)}`}`);
    items.push(...page.items);
    cursor = page.next ?? null;
  }
  return items;
}

async function blobsAreThere(node, blobs) {
  for (const { hash, sha256: sum } of blobs) {
    assert.equal(sha256(await node.getBytes(hash)), sum, `blob ${hash}`);
  }
}

const keyOf = (entry) =>
  entry.key_b64 ?? Buffer.from(entry.key).toString('base64url');

async function documentIsThere(node, doc, late = {}) {
  const path = `/docs/${doc.id}`;
  const { name, capability } = await node.api('GET', path);
  assert.deepEqual({ name, capability },
    { name: doc.name, capability: doc.capability });
  if (doc.policy)
    assert.deepEqual(await node.api('GET', `${path}/policy`), doc.policy);

  const entries = await all(node, `${path}/entries`);
  const keys = [...Object.keys(doc.entries), ...Object.keys(late)];
  assert.deepEqual(entries.map(keyOf).sort(), keys.sort(), `keys of ${name}`);
  const values = { ...late };
  for (const entry of entries) {
    const [hash, sum] = doc.entries[keyOf(entry)] ?? [];
    if (hash) assert.equal(entry.hash, hash, `${name} ${keyOf(entry)}`);
    if (hash && !keyOf(entry).startsWith('bWFueS8w')) // "many/0...", by hash
      values[keyOf(entry)] = sum;
  }
  for (const [key, sum] of Object.entries(values)) {
    const value = await node.api('GET', `${path}/entries/${key}?enc=base64url`);
    assert.equal(sha256(value), sum, `value of ${name} ${key}`);
  }
}

// A transfer that was under way looks for its sources again.
const stateNow = (state) =>
  ['paused', 'completed'].includes(state) ? [state] : ['queued', 'running'];

async function transfersAreThere(node, was) {
  const now = new Map((await all(node, '/transfers')).map((x) => [x.id, x]));
  for (const { id, state, ...rest } of was) {
    const { state: found, ...fields } = now.get(id) ?? {};
    assert.ok(stateNow(state).includes(found), `transfer ${id}: ${found}`);
    for (const [name, value] of Object.entries(rest))
      assert.equal(fields[name], value, `${name} of transfer ${id}`);
  }
}

async function allIsThere(node, was, more) {
  assert.equal(node.id, was.id, 'the node is who it was');
  await blobsAreThere(node, [...was.blobs, ...more.blobs]);
  for (const hash of was.deleted_blobs)
    await assert.rejects(node.getBytes(hash), { status: 404 });
  for (const [hash, held] of Object.entries(was.partial))
    assert.ok((await node.status(hash)).held_bytes >= held, `held of ${hash}`);
  const tags = await all(node, '/tags');
  assert.deepEqual(
    Object.fromEntries(tags.map(({ name, hash, format }) =>
      [name, { hash, format }])),
    { ...was.tags, ...more.tags });

  const { items } = await node.api('GET', '/authors');
  const authors = items.map((author) => author.id);
  assert.deepEqual(authors.sort(), [...was.authors].sort());
  for (const doc of was.documents)
    await documentIsThere(node, doc, doc.name === 'notes' ? more.entries : {});

  const limits = await node.api('GET', '/limits');
  assert.equal(limits.upload_bytes_per_s, was.limits.upload_bytes_per_s);
  assert.deepEqual(limits.per_peer, was.limits.per_peer);
  assert.deepEqual(limits.per_priority.low, was.limits.per_priority.low);
  assert.deepEqual((await node.api('GET', '/schedules')).items, was.schedules);
  for (const [id, banned] of Object.entries(was.peers))
    assert.equal((await node.peerNamed(id))?.banned, banned, `peer ${id}`);
  await transfersAreThere(node, was.transfers);
}

for (const version of VERSIONS) {
  for (const end of ['stopped', 'killed']) {
    test(`all data of ${version}, ${end}, are there, over two restarts`,
      async (t) => {
        const was = releasedData(version);
        const more = end === 'killed' ? was.killed
          : { blobs: [], tags: {}, entries: {} };
        const node = await Firnd.start(t,
          { dir: unpack(t, version, end), cluster: '' });
        await allIsThere(node, was, more);
        for (let restarts = 0; restarts < 2; restarts++) {
          assert.equal(await node.stop(), 0);
          await node.restart();
          await allIsThere(node, was, more);
        }
      });
  }
}

// In a scope of its own: the node must end before its disk is unmounted.
for (const version of VERSIONS) {
  for (const end of ['stopped', 'killed']) {
    test(`data of ${version}, ${end}, start on a disk without a free byte`,
      (t) => scoped(async (scope) => {
        const disk = SmallDisk.create(scope, 64 << 20);
        if (!disk) {
          t.skip('no file system can be mounted here; root may');
          return;
        }
        const dir = unpack(scope, version, end, disk.dir);
        disk.fill();
        disk.fillDirectory(join(dir, 'blobs'));
        assert.equal(disk.free, 0);
        const was = releasedData(version);
        const node = await Firnd.start(scope, { dir, cluster: '' });
        assert.equal(node.id, was.id);
        await blobsAreThere(node, was.blobs);
        for (const doc of was.documents) {
          assert.equal((await node.api('GET', `/docs/${doc.id}`)).name,
            doc.name);
        }
        await node.remove(was.blobs[0].hash, { force: true });

        disk.clear();
        await until('the store notices the free space', async () =>
          (await node.call('GET', '/readyz')).status === 200);
        const bytes = randomBytes(8 << 20);
        const { hash } = await node.addBytes(bytes);
        assert.equal(await node.stop(), 0);
        await node.restart();
        await blobsAreThere(node, [{ hash, sha256: sha256(bytes) }]);
        assert.ok(!existsSync(join(dir, 'tmp')), 'the old tmp/ is removed');
        assert.equal(await node.stop(), 0);
      }));
  }
}

/** Every file with its mode and content, except an empty log of SQLite, and the index
 * of the log, which SQLite writes again at each start. */
function picture(dir) {
  const isEmptyLog = (name) =>
    name === 'firn.db-wal' && lstatSync(join(dir, name)).size === 0;
  const names = readdirSync(dir, { recursive: true }).filter((name) =>
    name !== 'firn.db-shm' && !isEmptyLog(name));
  return Object.fromEntries(names.sort().map((name) => {
    const { mode } = lstatSync(join(dir, name));
    const isRead = (mode & 0o100000) !== 0 && !NOTES.includes(name);
    return [name, `${mode.toString(8)} ` +
      (isRead ? sha256(readFileSync(join(dir, name))) : '')];
  }));
}

/** As the next version would, which ends in its usual way or is killed. */
function markAsLater(dir, end) {
  execFileSync('python3', ['-c', `
import os, sqlite3, sys
db = sqlite3.connect(sys.argv[1], isolation_level=None)
layout = db.execute("PRAGMA user_version").fetchone()[0] + 1
db.execute(f"PRAGMA user_version = {layout}")
if sys.argv[2] == "killed":
    os._exit(0)
db.close()`, join(dir, 'firn.db'), end]);
}

for (const end of ['stopped', 'killed']) {
  test(`data of a later version, ${end}, are refused and not touched`,
    async (t) => {
      const node = await Firnd.start(t,
        { dir: unpack(t, VERSIONS.at(-1), 'stopped'), cluster: '' });
      await node.stop();
      markAsLater(node.dir, end);
      const before = picture(node.dir);
      const { code, text } = await startInVain(node.dir);
      assert.notEqual(code, 0);
      assert.match(text, /written by version .*layout \d+/);
      assert.match(text, /install that version or use another directory/);
      assert.deepEqual(picture(node.dir), before);
    });
}

test('the first start converts the data of 0.1.0 to the current layout', async (t) => {
  const dir = unpack(t, '0.1.0', 'stopped');
  // SQLite's user_version.
  const layout = () => readFileSync(join(dir, 'firn.db')).readUInt32BE(60);
  assert.equal(layout(), 4);
  await (await Firnd.start(t, { dir, cluster: '' })).stop();
  assert.equal(layout(), 8);
});
