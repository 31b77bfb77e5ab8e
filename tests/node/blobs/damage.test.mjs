// A data directory in which something is missing or wrong.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync }
  from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';

import { code, succeed } from '../lib/cli.mjs';
import { startWithSecret } from '../lib/cluster.mjs';
import { pattern } from '../lib/content.mjs';
import { lacking } from '../lib/installed.mjs';
import { fileOf, flipBit, hasFile, sql, stateOf } from '../lib/stored.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const SIZE = 1_000_003;
const content = pattern(SIZE);
const SCRUB = { args: ['--store.scrub_interval=500ms'] };

const isRepaired = (node, hash) => until('the file is sound again', async () =>
  hasFile(node, { hash, bytes: content }) && await stateOf(node, hash) === 'complete');

/** A node with the blob, and a member that has it too. */
async function startPair(t, options, bytes = content) {
  const [node, other] = await startWithSecret(t, options ?? {}, {});
  const { hash } = await node.addBytes(bytes);
  await other.addBytes(bytes);
  return { node, other, hash };
}

test('the scrub finds damage, and the node fetches only the damaged part', { skip: lacking('sqlite3') }, async (t) => {
  const { node, other, hash } = await startPair(t, SCRUB);
  await other.connect(node.peer);
  flipBit(fileOf(node, hash), 100_000);
  await isRepaired(node, hash);

  const { items } = await node.api('GET', '/transfers');
  assert.equal(items.reduce((sum, transfer) => sum + transfer.bytes_fetched, 0), 16384);
  assert.equal(await node.metric('firn_store_damaged_groups_total'), 1);
  assert.ok(await node.metric('firn_store_scrub_damaged_blobs_total') >= 1);
  await until('a pass is complete', () => node.metric('firn_store_scrub_passes_total'));
  assert.ok(await node.metric('firn_store_scrub_completed_timestamp_seconds') > 0);
  const classes = readdirSync(`/proc/${node.pid}/task`).map((thread) =>
    execFileSync('ionice', ['-p', thread], { encoding: 'utf8' }).trim());
  assert.equal(classes.filter((name) => name === 'idle').length, 1);
});

test('the scrub finds a file that is removed or cut short', { skip: lacking('sqlite3') }, async (t) => {
  const { node, other, hash } = await startPair(t, SCRUB);
  const bytes = pattern(100_000);
  const removed = { bytes, hash: (await node.addBytes(bytes)).hash };
  await other.addBytes(bytes);
  await other.connect(node.peer);
  truncateSync(fileOf(node, hash), 500_000);
  rmSync(fileOf(node, removed.hash));
  await isRepaired(node, hash);
  await until('the removed file is back', () => hasFile(node, removed));
});

test('the scrub finds damage in a blob that is stored in the database', { skip: lacking('sqlite3') }, async (t) => {
  const { node, other } = await startPair(t, SCRUB, Buffer.from('small and sound'));
  const count = async (text) =>
    (await sql(node, 'SELECT 1 FROM content WHERE bytes = CAST(? AS BLOB)', text)).length;
  await other.connect(node.peer);
  await sql(node, `UPDATE content SET bytes = CAST('small and wrong' AS BLOB)
    WHERE bytes = CAST('small and sound' AS BLOB)`);
  await until('the content is sound again', () => count('small and sound'));
  assert.equal(await count('small and wrong'), 0);
});

test('a damaged hash tree is rebuilt from the content', { skip: lacking('sqlite3') }, async (t) => {
  const node = await Firnd.start(t, SCRUB);
  const { hash } = await node.addBytes(content);
  const path = fileOf(node, hash, '.tree');
  const tree = readFileSync(path);
  flipBit(path, 0);
  await until('the tree is sound again', () => readFileSync(path).equals(tree));
  await isRepaired(node, hash);
});

test('damage that a reader finds is repaired, even after a restart', { skip: lacking('sqlite3') }, async (t) => {
  const { node, other, hash } = await startPair(t);
  await node.stop();
  flipBit(fileOf(node, hash), 100_000);
  await node.restart();
  await assert.rejects(node.getBytes(hash));
  await until('the damage is on record', async () => await stateOf(node, hash) === 'partial');
  assert.match((await node.call('GET', `/api/v1/blobs/${hash}`)).body.detail, /because its file was damaged/);
  await node.kill9();
  // As if the repair had failed for want of a peer.
  await sql(node, 'DELETE FROM transfers');
  await node.restart();
  await other.connect(node.peer);
  await isRepaired(node, hash);
});

test('the scrub resumes where it was, and catches up after a long stop', { skip: lacking('sqlite3') }, async (t) => {
  const node = await Firnd.start(t, { args: ['--store.scrub_interval=10s'] });
  const hashes = [];
  for (let i = 0; i < 8; i++) hashes.push((await node.addBytes(pattern(20_000 + i))).hash);
  hashes.sort();
  await node.stop();
  assert.equal((await sql(node, "SELECT 1 FROM meta WHERE name = 'scrub_prefix'")).length, 1);
  // A pass that began long ago, and that had finished the fourth blob.
  await sql(node, "UPDATE meta SET value = 1000 WHERE name = 'scrub_began_ms'");
  await sql(node, "UPDATE meta SET value = CAST(? AS INTEGER) WHERE name = 'scrub_prefix'",
    String(BigInt.asIntN(64, BigInt(`0x${hashes[3].slice(0, 16)}`))));
  for (const hash of hashes) flipBit(fileOf(node, hash), 0);
  await node.restart();
  const damaged = () => [...node.log.matchAll(/blob (\w{64}): \d+ bytes are damaged/g)]
    .map(([, hash]) => hash);
  await until('four blobs are found damaged', () => damaged().length >= 4);
  assert.deepEqual(damaged().slice(0, 4), hashes.slice(4));
});

test('verify tells of a file that is gone', async (t) => {
  const node = await Firnd.start(t);
  const { hash } = await node.addBytes(content);
  const verify = () => node.cli(['verify', hash]);
  assert.equal((await verify()).code, code.ok);
  rmSync(fileOf(node, hash, '.data'));
  for (let i = 0; i < 2; i++) {
    const found = await node.api('POST', `/blobs/${hash}/verify`);
    assert.equal(found.ok, false);
    assert.equal(found.bad_bytes, SIZE);
    const said = await verify();
    assert.equal(said.code, code.mismatch);
    assert.match(said.err, /damaged/);
  }
  await node.stopAndRestart();
  assert.equal((await node.cli(['verify', hash])).code,
    code.mismatch);
});

test('a damaged folder never looks complete', { skip: lacking('sqlite3', 'curl') }, async (t) => {
  const node = await Firnd.start(t, { args: ['--store.scrub_interval=0s', '--transfers.max_attempts=1'] });
  const sound = (await node.addBytes(content)).hash;
  const assertBroken = (input) => assert.match(String(spawnSync('tar', ['-t'], { input }).stderr), /Unexpected EOF/);
  /** A folder whose last file is damaged, and follows `count` sound ones. */
  async function addFolder(count) {
    const { hash } = await node.addBytes(pattern(SIZE + count));
    const entries = [...Array.from({ length: count }, (_, i) => ({ path: `d/${i}`, hash: sound })), { path: 'd/damaged', hash }];
    const folder = (await node.api('POST', `/collections?tag=f${count}`, { json: { entries } })).hash;
    flipBit(fileOf(node, hash), 100);
    return { hash, folder, path: `/api/v1/collections/${folder}?format=tar` };
  }

  const { hash, folder, path } = await addFolder(1);
  assertBroken(spawnSync('curl', ['-fs', '--http1.0', node.url(path)], { maxBuffer: 3 * SIZE }).stdout);
  await until('the damage is recorded', async () => await stateOf(node, hash) !== 'complete');
  const { status, body } = await node.call('GET', path);
  assert.deepEqual([status, body.detail], [409, 'd/damaged is missing or damaged on this node']);
  assert.match(await node.output(['ls', '--tag', 'f1']), /\tpartial\t/);
  assert.equal(await node.output(['ls', '-q', '--state', 'partial', '--tag', 'f1']), folder);
  assert.equal(await node.output(['ls', '-q', '--state', 'complete', '--tag', 'f1']), '');
  await node.fails(['get', hash, '-o', join(tempDir(t), 'out')], code.mismatch, /copy is damaged/);

  // The sound files fill the socket, so the node finds this damage before it reaches the file.
  const late = await addFolder(40);
  const [response] = await once(get(node.url(late.path), { agent: false }), 'response');
  await node.api('POST', `/blobs/${late.hash}/verify`);
  const chunks = [];
  await assert.rejects(async () => {
    for await (const chunk of response) chunks.push(chunk);
  });
  assertBroken(Buffer.concat(chunks));
});

test('blobs come back when firn.db is lost, deleted ones do not', async (t) => {
  const node = await Firnd.start(t);
  const { hash } = await node.addBytes(content, { tag: 'kept' });
  const deleted = await node.addBytes(pattern(SIZE + 1));
  await node.remove(deleted.hash);
  await node.stop();
  rmSync(join(node.dir, 'firn.db'));
  assert.ok(existsSync(fileOf(node, hash, '.data')));
  await node.restart();
  assert.ok((await node.getBytes(hash)).equals(content));
  await until('the log tells how many', () =>
    /missing in firn\.db: 1 complete \(1000003 bytes\)/.test(node.log));
  assert.deepEqual((await node.blobs()).items.map((b) => b.hash), [hash]);
});

test('a list of a damaged database is whole or an error', async (t) => {
  const node = await Firnd.start(t);
  const entries = `/docs/${(await node.api('POST', '/docs',
    { json: { name: 'many' } })).id}/entries`;
  const keys = Array.from({ length: 1000 }, (_, i) =>
    `key-${String(i).padStart(4, '0')}`);
  const url = node.url('');
  await succeed(['docs', 'import', 'many', '-'], {
    url, input: keys.map((key) => `${JSON.stringify({ key, value: key })}\n`)
      .join(''),
  });
  await node.stop();
  const path = join(node.dir, 'firn.db');
  const whole = readFileSync(path);
  // In the table, in the index by key, and as the value.
  let seen = 0;
  for (let at = whole.indexOf('key-0271'); at >= 0;
    at = whole.indexOf('key-0271', at + 1)) {
    seen++;
    writeFileSync(path, whole);
    flipBit(path, at + 7);
    await node.restart();
    const got = await node.call('GET', `/api/v1${entries}?limit=1000`);
    if (got.status === 200) {
      assert.equal(got.body.items.length, keys.length);
    } else {
      assert.equal(got.status, 500);
      assert.equal(got.body.code, 'database_damaged');
    }
    for (const args of [['docs', 'ls', 'many'], ['docs', 'export', 'many']]) {
      const said = await node.cli(args);
      if (said.code === code.ok)
        assert.equal(said.out.trimEnd().split('\n').length, keys.length);
      else
        assert.match(said.err, /damaged|skipped key-0271/);
    }
    await node.stop();
  }
  assert.ok(seen >= 2);
  writeFileSync(path, whole);
  await node.restart();
});
