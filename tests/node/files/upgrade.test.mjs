// The first start on a directory of 0.9.0 imports its file names and tags into the list of files.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { chmodSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { admit, formCluster, startNode, untilLinked } from '../lib/cluster.mjs';
import { writeFiles } from '../lib/content.mjs';
import { clockAt, releasedPrograms } from '../lib/released.mjs';
import { copyDir } from '../lib/restore.mjs';
import { scoped, tempDir } from '../lib/scope.mjs';
import { SmallDisk } from '../lib/small_disk.mjs';
import { fileOf, flipBit, sql } from '../lib/stored.mjs';
import { until, untilEqual } from '../lib/wait.mjs';

const { firnd, firn, skip } = releasedPrograms('0.9.0');

const startOld = (scope, options) => startNode(scope, { program: firnd, ...options });
const runOld = async (node, ...args) => (await node.output([...args, '-q'], { client: firn })).trim();
const upgrade = (node) => node.stopAndRestart({ program: process.env.FIRND, samePort: true });
const upload = async (node, query, body) => (await node.api('POST', `/blobs?${new URLSearchParams(query)}`, { body })).hash;
const read = async (node, name) => String(await node.api('GET', `/files/${name}`));
const itemsOf = async (node) => (await node.api('GET', '/files?local=true&limit=1000')).items;
const namesOf = async (node) => (await itemsOf(node)).map(({ name }) => name);
const count = async (node, from) => (await sql(node, `SELECT count(*) FROM ${from}`))[0][0];

/** Give a blob of a stopped node `number` names, and add as many notes of the former search for names. */
const addNames = (node, hash, number) => sql(node,
  `INSERT INTO names SELECT x'${hash}', CAST('many-' || value AS BLOB), 1700000000000 FROM generate_series(1, ${number});
   INSERT INTO meta SELECT 'seen:many-' || value, zeroblob(77) FROM generate_series(1, ${number})`);

test('each name delivers what it delivered before, and no content becomes evictable', { skip }, async (t) => {
  const node = await startOld(t);
  const source = writeFiles(tempDir(t), { 'run.sh': 'script', 'photos/a.jpg': 'a', 'photos/sub/b.jpg': 'bb' });
  chmodSync(join(source, 'run.sh'), 0o700);
  const kept = [];
  for (const [query, body] of [
    [{ name: 'report' }, 'report 1'], [{ name: 'report' }, 'report 2'],
    [{ tag: 'hidden' }, 'of the tag'], [{ name: 'hidden' }, 'of the name'],
    [{ name: 'build.bin', tag: 'ci/latest' }, 'build'], [{ tag: '/not//allowed' }, 'only a tag'],
  ]) kept.push(await upload(node, query, body));
  await upload(node, { name: 'report', keep: 'cache' }, 'merely cached');
  await runOld(node, 'send', join(source, 'run.sh'));
  await runOld(node, 'add', '--tag', 'nightly', join(source, 'photos'));
  await node.addImage('os:1');
  const [[added]] = await sql(node, `SELECT added_ms FROM names WHERE hash = x'${kept[1]}'`);
  await upgrade(node);

  const items = await itemsOf(node);
  assert.deepEqual(items.map(({ name, kind, size, mode }) => [name, kind, size, mode]), [
    ['build.bin', 'file', 5, null], ['ci/latest', 'file', 5, null], ['hidden', 'file', 10, null],
    ['nightly', 'folder', 3, null], ['photos', 'folder', 3, null], ['report', 'file', 8, null], ['run.sh', 'file', 6, '0700']]);
  assert.equal(Date.parse(items.find(({ name }) => name === 'report').time), added);
  assert.deepEqual([await read(node, 'report'), await read(node, 'hidden'), await read(node, 'run.sh')],
    ['report 2', 'of the tag', 'script']);
  await node.untilLogged(/work only on this node \(1\)/);
  assert.equal(await node.output(['get', '/not//allowed', '-o', '-']), 'only a tag');

  const cwd = tempDir(t);
  for (const tag of ['ci/latest', 'nightly']) await node.succeed(['get', tag], { cwd });
  assert.deepEqual(readdirSync(cwd), ['build.bin', 'photos']);
  assert.equal(readFileSync(join(cwd, 'photos/sub/b.jpg'), 'utf8'), 'bb');

  await node.api('DELETE', '/files/report');
  await node.stopAndRestart();
  await node.succeed(['prune']);
  assert.ok(!(await namesOf(node)).includes('report'), 'a deleted name stays deleted');
  for (const hash of kept) await node.getBytes(hash);
});

test('damaged content keeps its name, and no older version takes its place', { skip }, async (t) => {
  const node = await startOld(t);
  const bytes = randomBytes(2 << 20);
  await upload(node, { name: 'disk' }, 'older');
  const hash = await upload(node, { name: 'disk' }, bytes);
  await runOld(node, 'add', join(writeFiles(tempDir(t), { 'set/disk': bytes, 'set/notes': 'intact' }), 'set'));
  await node.stop();
  flipBit(fileOf(node, hash), 100_000);
  await node.restart();
  await node.cli(['verify', hash], { client: firn });
  await until('the damage is recorded', () => count(node, 'blobs WHERE state = 0'));
  await upgrade(node);

  assert.deepEqual((await itemsOf(node)).map(({ name, kind }) => [name, kind]), [['disk', 'file'], ['set', 'folder']]);
  assert.equal((await node.api('GET', '/files/disk?format=entry')).hash, hash);
  assert.equal(await read(node, 'set/notes'), 'intact');
  await node.addBytes(bytes);
  assert.deepEqual(await node.api('GET', '/files/disk'), bytes);
});

test('the newest name of all members wins, but not one from the future', { skip }, async (t) => {
  const [a, b] = [await startOld(t, { name: 'a' }), await startOld(t, { name: 'b' })];
  await runOld(b, 'cluster', 'join', await runOld(a, 'cluster', 'new'));
  await upload(a, { name: 'newer on b' }, 'of a');
  await upload(b, { name: 'newer on b' }, 'of b');
  await upload(a, { name: 'future' }, 'of a');
  const ahead = await upload(b, { name: 'future' }, 'ahead');
  await upload(b, { name: 'only future' }, 'ahead');
  await sql(b, `UPDATE names SET added_ms = added_ms + 86400000 WHERE hash = x'${ahead}'`);

  // The member with 0.9.0 counts as offline, and neither side logs each request.
  await upgrade(a);
  await untilLinked(a, b);
  a.log = b.log = '';
  for (let i = 0; i < 50; i++) {
    await a.api('PUT', '/files/during', { body: `write ${i}` });
    assert.equal(await read(a, 'newer on b'), 'of a');
  }
  for (const node of [a, b]) assert.ok(node.log.split('\n').length < 10, node.log);

  await upgrade(b);
  for (const node of [b, a]) {
    assert.deepEqual(await Promise.all(['newer on b', 'future', 'only future', 'during'].map((name) => read(node, name))),
      ['of b', 'of a', 'ahead', 'write 49']);
  }
});

test('a mirror follows a removal before the upgrade, but not a restore', { skip }, async (t) => {
  const [sender, mirror] = [await startOld(t), await startOld(t)];
  await runOld(mirror, 'cluster', 'join', await runOld(sender, 'cluster', 'new'));
  const [source, copy, backup] = [tempDir(t), tempDir(t), join(tempDir(t), 'backup')];
  async function add(folder, file) {
    writeFiles(source, { [`${folder}/${file}`]: file });
    const hash = await runOld(sender, 'add', join(source, folder));
    await runOld(mirror, 'get', '--delete', folder, '-o', copy);
    return hash;
  }
  await add('drafts', 'first');
  await runOld(sender, 'rm', await add('drafts', 'second'));
  await add('reports', 'first');
  await sender.stop();
  copyDir(sender.dir, backup);
  await sender.restart({ samePort: true });
  await untilLinked(sender, mirror);
  await add('reports', 'second');
  await sender.stop();
  rmSync(sender.dir, { recursive: true });
  copyDir(backup, sender.dir);

  await sender.restart({ program: process.env.FIRND, samePort: true });
  await upgrade(mirror);
  await untilLinked(sender, mirror);
  await mirror.succeed(['get', '--delete', 'drafts', '-o', copy]);
  await mirror.fails(['get', '--delete', 'reports', '-o', copy], code.failed, /has seen a newer version/);
  assert.deepEqual(['drafts', 'reports'].map((name) => readdirSync(join(copy, name))), [['first'], ['first', 'second']]);
});

test('a clock that was not set changes no time', { skip }, async (t) => {
  const old = await startOld(t);
  await upload(old, { name: 'report' }, 'content');
  await old.stop();
  const node = await startNode(t, { dir: old.dir, env: clockAt(86_400) });
  assert.ok(Math.abs(Date.parse((await itemsOf(node))[0].time) - Date.now()) < 3_600_000);
  await node.stop();
});

test('the import survives a kill at each of its commits', { skip }, async (t) => {
  const NAMES = 1100; // two batches
  const old = await startOld(t);
  await runOld(old, 'add', join(writeFiles(tempDir(t), { 'photos/a.jpg': 'a' }), 'photos'));
  const hash = await upload(old, { tag: 'tag' }, 'content');
  await old.stop();
  await addNames(old, hash, NAMES);
  await sql(old, `INSERT INTO meta VALUES ('seen:/${hash}:requested', zeroblob(77))`);

  const dir = join(tempDir(t), 'data');
  const imported = new Set();
  for (let flush = 1; !imported.has('all'); flush++) {
    copyDir(old.dir, dir);
    await scoped((scope) => startNode(scope, { dir, env: { LD_PRELOAD: process.env.FAIL_STEP, KILLED_FLUSH: String(flush) } })
      .then((node) => node.kill9(), (error) => assert.match(error.message, /SIGKILL/)));
    if (await count({ dir }, 'sqlite_schema WHERE name = \'file_rows\''))
      imported.add(await count({ dir }, 'meta WHERE name = \'files_import\'') ? await count({ dir }, 'file_rows') : 'all');

    await scoped((scope) => startNode(scope, { dir }));
    assert.deepEqual(await sql({ dir }, `SELECT (SELECT count(*) FROM file_entries), (SELECT count(*) FROM file_rows),
      (SELECT count(*) FROM file_former), (SELECT group_concat(name) FROM meta WHERE name LIKE 'seen:%' OR name = 'files_import')`),
    [[NAMES + 2, NAMES + 2, 0, `seen:/${hash}:requested`]], `after flush ${flush}`);
    rmSync(dir, { recursive: true });
  }
  assert.ok(imported.has(0) && [...imported].some((rows) => rows > 0), `kills after ${[...imported]} names`);
});

// In a scope of its own: the node must end before its disk is unmounted.
test('on a full disk, the node starts, and imports when space is free', { skip }, (t) => scoped(async (scope) => {
  const disk = SmallDisk.create(scope, 64 << 20);
  if (!disk) {
    t.skip('no file system can be mounted here; root may');
    return;
  }
  const founder = await startNode(scope);
  await formCluster([founder]);
  await founder.api('PUT', '/files/both', { body: 'of the cluster' });
  const node = await startOld(scope, { dir: join(disk.dir, 'data') });
  await upload(node, { name: 'both' }, 'newer, of the node');
  await upload(node, { name: 'own' }, 'own');
  await node.stop();
  disk.fill();
  await node.restart({ program: process.env.FIRND });
  await node.untilLogged(/cannot add the names of the earlier version.*tries again/);
  assert.equal(await node.output(['get', 'own', '-o', '-']), 'own');

  // The join usually precedes the next attempt. In neither order may the node replace a file.
  disk.clear();
  await admit(founder, node);
  await untilEqual(() => namesOf(founder), ['both', 'own']);
  assert.equal(await read(node, 'both'), 'of the cluster');
}));
