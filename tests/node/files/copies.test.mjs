// The copies of files: where they appear, how they are restored and released, waiting for them, and drains.

import assert from 'node:assert/strict';
import { before, describe, test } from 'node:test';

import { admit, formCluster, startNode, startNodes, startWithSecret, untilLinked } from '../lib/cluster.mjs';
import { noise, writeFiles } from '../lib/content.mjs';
import { lacking } from '../lib/installed.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { fileOf, flipBit, hasFile, sql, stateOf, untilDeleted, untilStored } from '../lib/stored.mjs';
import { letRun, until, untilEqual } from '../lib/wait.mjs';

const LARGE = 1 << 20; // too large for a request
const skip = lacking('sqlite3');

const put = (node, name, body, query = '') => node.api('PUT', `/files/${name}?${query}`, { body });
const tryPut = (node, name, body, query) => node.call('PUT', `/api/v1/files/${name}?${query}`, { body });
const each = (list, action) => Promise.all(list.map(action));
const transfersOf = async (node) => (await node.api('GET', '/transfers')).items;
const findingOf = async (node) =>
  (await node.api('GET', '/findings')).items.find(({ code }) => code === 'files_short_of_copies');

/** The rows of a node, by its database: a map from names to hashes. */
const rowsOf = async (node) =>
  new Map(await sql(node, 'SELECT CAST(name AS TEXT), lower(hex(hash)) FROM file_rows'));

async function holdersOf(nodes, { name, hash }) {
  const rows = await each(nodes, rowsOf);
  return nodes.filter((_, i) => rows[i].get(name) === hash);
}

/** Wait until `nodes` have exactly `count` rows for each of `files`, all of that version. */
const untilCopies = (nodes, files, count) => untilEqual(async () => {
  const rows = await each(nodes, rowsOf);
  return files.filter(({ name, hash }) => {
    const hashes = rows.filter((own) => own.has(name)).map((own) => own.get(name));
    return hashes.length !== count || hashes.some((held) => held !== hash);
  }).map(({ name }) => name);
}, []);

const putMany = (node, prefix, count, size) =>
  each([...Array(count).keys()], (i) => put(node, `${prefix}/${i}`, noise(size + i)));

describe('copies of files', { concurrency: 3, skip }, () => {
  describe('on three members', { concurrency: 1 }, () => {
    const scope = fileScope();
    const files = [];
    let a, b, c, nodes;

    before(async () => {
      [a, b, c] = nodes = await startNodes(scope, 'abc', { discovery: ['exchange'] });
      await formCluster(nodes);
      await untilLinked(a, b, c);
      await untilLinked(b, c);
    });

    const setShared = (name, value) =>
      until(`${name} is set`, async () => (await a.cli(['config', 'set', '--all', `${name}=${value}`])).code === 0);

    test('small files reach one other member without a transfer', async () => {
      files.push(...await putMany(a, 'tiny', 40, 0), ...await putMany(a, 'medium', 40, 100_000));
      await untilCopies(nodes, files, 2);
      assert.equal((await rowsOf(a)).size, files.length);
      for (const node of [b, c]) {
        assert.ok(await node.metric('firn_file_copies') > 0);
        assert.deepEqual(await transfersOf(node), []);
      }
    });

    test('a write that waits has its copy, and a new version reuses the old one', async () => {
      const bytes = noise(8 * LARGE);
      const first = await put(a, 'model', bytes, 'wait=30');
      assert.equal(first.copies, 2);
      const [holder] = await holdersOf([b, c], first);
      assert.equal(await stateOf(holder, first.hash), 'complete');

      bytes[LARGE] ^= 1;
      const second = await put(a, 'model', bytes, 'wait=30');
      assert.deepEqual(await holdersOf(nodes, second), [a, holder]);
      const transfer = (await transfersOf(holder)).find(({ hash }) => hash === second.hash);
      assert.equal(transfer.priority, 'low');
      assert.ok(transfer.bytes_copied > 7 * LARGE, JSON.stringify(transfer));
      files.push(second);
      assert.equal((await tryPut(a, 'model', 'x', 'wait=soon')).status, 400);
    });

    test('a folder is copied with its files', async (t) => {
      const dir = writeFiles(`${tempDir(t)}/data`, { 'train.bin': noise(LARGE), 'val/1.txt': 'one', empty: '' });
      await b.succeed(['add', dir, '--wait']);
      const folder = await b.api('GET', '/files/data?format=entry');
      const [holder] = await holdersOf([a, c], folder);
      await holder.succeed(['prune']);
      assert.deepEqual(await sql(holder, 'SELECT count(*) FROM children JOIN blobs ON hash = child WHERE size = 3'), [[1]]);
      files.push(folder);
    });

    test('a version by another writer ends the previous copies, and a deletion ends all', async () => {
      await put(a, 'notes', 'by a', 'wait=30');
      for (const writer of [b, c]) await untilCopies(nodes, [await put(writer, 'notes', `by ${writer.id}`)], 2);
      await a.api('DELETE', '/files/notes');
      await untilCopies(nodes, [{ name: 'notes' }], 0);
    });

    test('a copy that is deleted by force, or damaged, is fetched again', async () => {
      const bytes = noise(LARGE);
      const file = await put(a, 'ledger', bytes, 'wait=30');
      const [holder] = await holdersOf([b, c], file);
      await holder.remove(file.hash, { force: true });
      await untilStored(holder, file.hash);
      flipBit(fileOf(a, file.hash), 5000);
      await a.cli(['verify', file.hash]);
      await until('the copy is repaired', () => hasFile(a, { hash: file.hash, bytes }));
      files.push(file);
      await untilCopies(nodes, files, 2);
    });

    test('the setting adds and releases copies', async () => {
      for (const copies of [3, 1, 2]) {
        await setShared('files.copies', String(copies));
        await untilCopies(nodes, files, copies);
      }
    });

    test('an ephemeral member waits unasked, and keeps no copy', async (t) => {
      const job = await startNode(t, { name: 'job', discovery: ['exchange'] });
      await admit(a, job, '--ephemeral');
      await untilLinked(job, a, b, c);
      const file = await put(job, 'result', noise(LARGE));
      assert.equal(file.copies, 2);
      assert.equal((await holdersOf(nodes, file)).length, 2);
      await untilCopies([job], [file], 0);
      const { hash } = await job.addBytes(noise(LARGE), { tag: 'tagged' });
      assert.equal((await holdersOf(nodes, { name: 'tagged', hash })).length, 2);
      files.push(file, { name: 'tagged', hash });
    });

    test('new files avoid an offline member; its copies are restored after the grace period', async () => {
      await c.stop();
      const written = await each([...Array(12).keys()], (i) => put(a, `late/${i}`, `late ${i}`, 'wait=30'));
      await untilCopies([a, b], written, 2);
      assert.ok((await rowsOf(b)).size < files.length + written.length);
      files.push(...written);

      await setShared('images.grace', '1s');
      await untilCopies([a, b], files, 2);
      assert.equal(await findingOf(a), undefined);
      await c.restart({ samePort: true });
      await untilCopies(nodes, files, 2);
    });

    test('a drain moves the copies, so that a prune frees them', async () => {
      const own = await put(c, 'own', noise(LARGE), 'wait=30');
      files.push(own);
      assert.equal((await a.api('GET', `/cluster/members/${c.id}/drain`)).loss_count, 0);
      await a.succeed(['cluster', 'drain', 'c']);
      assert.equal((await rowsOf(c)).size, 0);
      await untilCopies([a, b], files, 2);
      await c.succeed(['prune']);
      await untilDeleted(c, [own.hash]);
    });

    test('the removal of a dead member restores its copies at once', async () => {
      await setShared('images.grace', '1h');
      await a.succeed(['cluster', 'drain', 'c', '--undo']);
      await untilEqual(async () => (await holdersOf([c], files.at(-1))).length, 1);
      await b.kill9();
      await until('b is removed', async () => (await a.cli(['cluster', 'remove', 'b', '--yes'])).code === 0);
      await untilCopies([a, c], files, 2);
    });
  });

  test('a wait fails, and a finding appears, while no member takes the copy', async (t) => {
    const [[a], [b]] = await Promise.all([startNodes(t, 'a'), startNodes(t, 'b', { args: ['--store.quota=2MiB'] })]);
    assert.equal((await put(a, 'alone', 'bytes', 'wait=30')).copies, 1);
    await formCluster([a, b]);
    await untilCopies([a, b], [await a.api('GET', '/files/alone?format=entry')], 2);
    assert.equal(await findingOf(a), undefined);

    // It fits the quota, but would leave less than a fifth of it.
    const { status, body } = await tryPut(a, 'big', noise(1_800_000), 'wait=30');
    assert.deepEqual([status, body.code, body.copies, body.file.name], [424, 'copies_refused', 1, 'big']);
    const finding = await until('the finding appears', () => findingOf(a));
    assert.match(finding.text, /big.* has too few copies, because the other members lack space/);
    assert.equal(await a.metric('firn_files_short_of_copies'), 1);

    const report = await b.api('GET', `/cluster/members/${a.id}/drain`);
    assert.deepEqual(report.losses.map(({ kind, name, state }) => [kind, name, state]), [['file', 'big', 'no_space']]);
    assert.notEqual((await b.cli(['cluster', 'remove', 'a'])).code, 0);

    await a.api('DELETE', '/files/big');
    await until('the finding disappears', async () => !await findingOf(a));
  });

  test('members with only a secret make copies, within their speed limits', async (t) => {
    const [a, b] = await startWithSecret(t, { name: 'a', copies: 2 }, { name: 'b', copies: 2 });
    await a.connect(b.peer);
    await untilLinked(a, b);
    assert.equal((await put(a, 'first', 'bytes', 'wait=30')).copies, 2);

    await a.api('PATCH', '/limits', { json: { upload_bytes_per_s: 20_000 } });
    await put(a, 'debt', noise(250_000), 'wait=30');
    const pending = [];
    for (const size of [50_000, LARGE]) {
      const { status, body } = await tryPut(a, `slow-${size}`, noise(size), 'wait=0.5');
      assert.deepEqual([status, body.code], [504, 'copies_pending']);
      pending.push(body.file);
    }
    await letRun(a, 3);
    assert.equal(await findingOf(a), undefined);
    await a.api('PATCH', '/limits', { json: { upload_bytes_per_s: 0 } });
    await untilCopies([a, b], pending, 2);
  });
});
