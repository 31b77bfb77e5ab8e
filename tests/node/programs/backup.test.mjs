// firn backup: the copy opens as a data directory and has everything that was
// acknowledged before the backup began, whatever the node does meanwhile.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { copyFileSync, cpSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, statSync,
  symlinkSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { code, fails, lines, succeed } from '../lib/cli.mjs';
import { formCluster, keysOf, startCluster, startNode, startNodes, untilVoters } from '../lib/cluster.mjs';
import { configHelpers } from '../lib/configs.mjs';
import { noise } from '../lib/content.mjs';
import { Firnd, startInVain } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { callKey } from '../lib/kv.mjs';
import { NbdClient, startWithNbd } from '../lib/nbd.mjs';
import { asOwner } from '../lib/released.mjs';
import { tempDir } from '../lib/scope.mjs';
import { fileOf, flipBit, stateOf } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const SMALL = Number(process.env.FIRN_BACKUP_BLOBS ?? 600);

/** `size` bytes that are the same for the same name. */
function content(name, size) {
  const seed = createHash('sha256').update(name).digest();
  return Buffer.alloc(size, seed);
}

async function backup(node, dir) {
  const got = await node.succeed(['backup', dir, '--json']);
  return lines(got.out)[0];
}

/** The result of a backup that finishes with a gap, and its messages in `err`. */
async function incompleteBackup(node, dir, ...flags) {
  const { code: exit, out, err } = await node.cli(['backup', dir, '--json', ...flags]);
  assert.equal(exit, code.mismatch, err);
  assert.match(err, /the backup in .* is incomplete/);
  return { ...lines(out)[0], err };
}

/** A node on a copy of the backup, as an operator restores it. */
async function restored(t, dir, { flags = [], ...options } = {}) {
  const to = join(tempDir(t), 'data');
  await succeed(['restore', dir, '--data-dir', to, ...flags]);
  return startNode(t, { dir: to, ...options });
}

const names = (dir) => readdirSync(dir, { recursive: true }).sort();

test('a backup of a running node has all, and the next one what is new',
  async (t) => {
    const node = await startNode(t);
    const dir = join(tempDir(t), 'backup');
    const kept = [];
    for (const size of [0, 1, 16384, 16385, 1_000_000])
      kept.push({ size, ...await node.addBytes(content('a', size), { tag: `t${size}` }) });
    const gone = await node.addBytes(content('gone', 50_000));
    await node.api('POST', '/docs', { json: { name: 'notes' } });
    await node.api('PUT', '/docs/notes/entries/large', { body: content('v', 60_000) });
    await node.api('PATCH', '/limits', { json: { upload_bytes_per_s: 123456 } });
    await node.api('POST', '/tokens', { json: { name: 'laptop', scopes: ['viewer'] } });

    const first = await backup(node, dir);
    assert.equal(first.lost, 0);
    assert.equal(first.dir, dir);
    for (const name of ['key', 'firn.db'])
      assert.equal((statSync(join(dir, name)).mode & 0o777).toString(8), '600');
    assert.equal((statSync(dir).mode & 0o777).toString(8), '700');

    await node.remove(gone.hash, { force: true });
    const late = await node.addBytes(content('late', 300_000));
    await backup(node, dir);
    assert.ok(!names(dir).some((name) => name.includes(gone.hash)));

    const copy = await restored(t, dir);
    assert.equal(copy.id, node.id);
    for (const { size, hash } of kept)
      assert.ok((await copy.getBytes(hash)).equals(content('a', size)), `${size}`);
    assert.ok((await copy.getBytes(late.hash)).equals(content('late', 300_000)));
    await assert.rejects(copy.getBytes(gone.hash), { status: 404 });
    assert.equal((await copy.api('GET', '/tags')).items.length, kept.length);
    const value = await copy.api('GET', '/docs/notes/entries/large');
    assert.ok(value.equals(content('v', 60_000)));
    await copy.api('PUT', '/docs/notes/entries/new', { body: 'it has the keys' });
    assert.equal((await copy.api('GET', '/limits')).upload_bytes_per_s, 123456);
    assert.equal((await copy.api('GET', '/tokens')).items[0].name, 'laptop');
  });

test('every file of a node that has used every feature is copied, or listed as disposable', async (t) => {
  const dir = join(tempDir(t), 'backup');
  const node = await startWithNbd(t, { cluster: '' });
  await node.stop();
  execFileSync(process.env.FIRND, ['--new-identity', `--data_dir=${node.dir}`], { stdio: 'ignore' });
  await node.restart();
  await node.quiet('cluster', 'new');
  await node.quiet('kv', 'set', 'key', 'value');
  await node.succeed(['config', 'set', 'images.grace=5m']);
  await configHelpers(t).put(node, 'web', { a: '1' });
  await node.api('POST', '/docs', { json: { name: 'notes' } });
  await node.api('PATCH', '/limits', { json: { upload_bytes_per_s: 123456 } });
  await node.api('PUT', '/services/web', { json: { address: `unix:${tempDir(t)}/web.sock` } });
  await node.api('PUT', '/images/os/1', { body: Buffer.concat([noise(65536), Buffer.alloc(4 << 20)]) });
  await node.succeed(['images', 'overlay', 'os:1', 'vm.qcow2'], { cwd: tempDir(t) });
  await node.api('GET', '/images/os/1/disk', { headers: { range: 'bytes=0-511' } });
  await NbdClient.open(t, node.socket, 'os:1');
  await node.addImage('next:1');
  await node.call('GET', '/api/v1/images/next/latest/content');
  await node.api('GET', '/images/next/1/disk', { headers: { range: 'bytes=0-511' } });
  await node.succeed(['send', 'a'], { cwd: configHelpers(t).folderOf({ a: '1' }) });
  await node.succeed(['token', 'new', 'ci', '--rule', 'images:write=ci-*'], { env: { FIRN_TOKEN: node.ownerToken() } });
  const owner = asOwner(node);
  await node.api('PUT', '/users/admin', { ...owner, json: { password: 'a long enough password', role: 'admin' } });
  await node.api('PUT', '/remote', owner);
  const saved = ['access', 'cluster', 'disk-leases', 'http.crt', 'http.key', 'key', 'keys/author', 'limits', 'overlays',
    'raft/member', 'raft/state', 'remote', 'services', 'settings', 'token-creators', 'token-rules', 'tokens', 'users'];
  await node.stop();

  const copy = async () => lines((await succeed(['backup', dir, '--data-dir', node.dir, '--json'])).out)[0];
  assert.deepEqual((await copy()).unlisted.names, [], 'add these files to data_files in p2p/store/data_files.c');
  for (const name of [...saved, readdirSync(node.dir).find((it) => it.startsWith('key.old.'))])
    assert.ok(readFileSync(join(dir, name)).equals(readFileSync(join(node.dir, name))), name);
  await succeed(['restore', dir, '--data-dir', tempDir(t)]);
  writeFileSync(join(node.dir, 'novelty'), '');
  assert.deepEqual((await copy()).unlisted, { count: 1, names: ['novelty'] });
  assert.match((await succeed(['backup', dir, '--data-dir', node.dir])).err, /^Not copied, .*: novelty\n$/);
});

test('a backup has the keys that were just written, or fails', async (t) => {
  const nodes = await startNodes(t, ['voter', 'follower'], { discovery: ['exchange'] });
  const [voter, node] = nodes;
  const dir = join(tempDir(t), 'backup');
  const warning = /may lack the latest writes/;
  await formCluster(nodes);
  await untilVoters(nodes, 1);
  for (const value of ['first', 'acknowledged']) await node.quiet('kv', 'set', 'key', value);
  await node.succeed(['backup', dir]);
  assert.ok(readFileSync(join(dir, 'raft/state')).includes('acknowledged'));
  await node.quiet('kv', 'set', 'other', 'latest');
  await node.succeed(['backup', dir, '--data-dir', node.dir]);
  assert.ok(readFileSync(join(dir, 'raft/state')).includes('latest'));

  await voter.stop();
  assert.doesNotMatch((await succeed(['backup', `${dir}.stopped`, '--data-dir', voter.dir])).err, warning);
  assert.match((await incompleteBackup(node, `${dir}.alone`)).err, warning);
  await node.kill9();
  assert.match((await incompleteBackup(node, `${dir}.crashed`, '--data-dir', node.dir)).err, warning);

  const copy = await restored(t, dir);
  await copy.succeed(['cluster', 'recover', '--yes']);
  assert.match((await copy.succeed(['kv', 'get', 'key'])).out, /^acknowledged/);
});

/** A node that has the working directory `cwd`, and its data in `data` below it. */
const startBelow = (t, cwd) => startNode(t,
  { dir: join(cwd, 'data'), args: ['--data_dir=data'], env: { CWD: cwd }, shell: 'cd "$CWD" && exec "$0" "$@"' });

test('the client finds a relative data_dir from another directory', async (t) => {
  const [home, cwd] = [tempDir(t), tempDir(t)];
  const node = await startBelow(t, home);
  const dir = join(tempDir(t), 'backup');
  await formCluster([node]);
  await untilVoters([node], 1);
  await node.quiet('kv', 'set', 'key', 'acknowledged');
  const { data_dir, data_path } = await node.node();
  assert.deepEqual([data_dir, data_path], ['data', node.dir]);

  const checksIn = async (place) =>
    lines((await node.cli(['doctor', '--json'], { cwd: place })).out).map((it) => it.check);
  assert.deepEqual(await checksIn(cwd), await checksIn(home));

  mkdirSync(join(cwd, 'data'));
  assert.doesNotMatch((await node.succeed(['backup', dir], { cwd })).err, /Warning/);
  assert.ok(readFileSync(join(dir, 'raft/state')).includes('acknowledged'));
  assert.equal((await restored(t, dir)).id, node.id);
});

test('a working directory whose path is not UTF-8 leaves the node usable, and a backup names its remedy', async (t) => {
  const top = tempDir(t);
  const latin1 = Buffer.concat([Buffer.from(`${top}/`), Buffer.from([0xe9])]);
  mkdirSync(latin1);
  symlinkSync(latin1, join(top, 'link'));
  const node = await startBelow(t, join(top, 'link'));
  const dir = join(tempDir(t), 'backup');
  assert.equal((await node.node()).data_path, null);
  await node.fails(['backup', dir], code.usage, /--data-dir/);
  await node.succeed(['backup', dir, '--data-dir', node.dir]);
});

test('changes beside many keys are appended, and a backup or a crash keeps them', async (t) => {
  const [node] = await startCluster(t, 1);
  const dir = join(tempDir(t), 'backup');
  const path = join(node.dir, 'raft/state');
  const recovered = async (from) => {
    const copy = await restored(t, from);
    await copy.succeed(['cluster', 'recover', '--yes']);
    assert.equal((await callKey(copy, 'GET', 'key')).value, 'appended');
    await copy.stop();
  };
  await callKey(node, 'PUT', 'large', { body: Buffer.alloc(65536) });
  await node.stop();
  const stopped = statSync(path).mtimeMs;
  await node.restart();
  await until('the start has rewritten the keys', () => statSync(path).mtimeMs !== stopped);
  const base = readFileSync(path);
  await node.quiet('kv', 'set', 'key', 'appended');
  assert.doesNotMatch((await node.succeed(['backup', dir])).err, /may lack/);
  const extended = readFileSync(path);
  assert.ok(extended.subarray(0, base.length).equals(base));

  await node.stop();
  await recovered(dir);

  // The result of a crash during the next append.
  writeFileSync(path, Buffer.concat([extended, extended.subarray(base.length, -1)]));
  await succeed(['backup', `${dir}.torn`, '--data-dir', node.dir]);
  await recovered(`${dir}.torn`);
  await node.restart();
  await node.untilLogged(/state is incomplete or damaged after revision/);
  assert.equal((await callKey(node, 'GET', 'key')).value, 'appended');
});

test('a backup fails for writes that are only in the Raft log, and its remedies keep them', async (t) => {
  const [voter, node] = await startCluster(t, 2);
  const dir = join(tempDir(t), 'backup');
  const recover = async (member) => {
    await member.succeed(['cluster', 'recover', '--yes']);
    assert.match((await member.succeed(['kv', 'get', 'key'])).out, /^acknowledged/);
  };
  await voter.quiet('kv', 'set', 'key', 'acknowledged');
  await until('the write is applied', async () =>
    (await callKey(node, 'GET', 'key', { query: '?consistency=local' })).value === 'acknowledged');
  await node.stop();
  await voter.stop();
  // The result of a crash before the first save. Without a leader, the node cannot apply its log.
  rmSync(join(node.dir, 'raft/state'));
  await node.restart();
  await until('the log is loaded', async () => (await keysOf(node)).voters.length === 1);
  await node.stop();
  assert.match((await incompleteBackup(node, dir, '--data-dir', node.dir)).err,
    /may lack the latest writes.*`cp -a`.*`firn cluster recover`/);

  const copy = await restored(t, node.dir);
  await copy.untilLogged(/rejoins Raft: it was restored from a snapshot/);
  await recover(copy);
  // The first backup is dated after the copy's state, so a backup would refuse to overwrite it.
  const complete = join(tempDir(t), 'backup');
  assert.doesNotMatch((await copy.succeed(['backup', complete])).err, /may lack/);
  await copy.stop();
  await recover(await restored(t, complete));
});

test('a backup names a damaged file that it copies, until the file is repaired', { skip: lacking('sqlite3') }, async (t) => {
  const node = await startNode(t);
  const other = ['/dev/shm', '/tmp'].find((it) => existsSync(it) && statSync(it).dev !== statSync(node.dir).dev);
  if (!other) {
    t.skip('needs a second file system');
    return;
  }
  const dir = join(tempDir(t, other), 'backup');
  const bytes = content('damaged', 1_000_000);
  const { hash } = await node.addBytes(bytes);
  await node.addBytes(content('intact', 1_000_000));
  writeFileSync(fileOf(node, hash), noise(8192), { flag: 'r+' });
  for (const round of [1, 2])
    assert.deepEqual((await incompleteBackup(node, dir)).incomplete, { count: 1, names: [hash] }, `backup ${round}`);
  assert.notEqual(await stateOf(await restored(t, dir), hash), 'complete');

  await node.cli(['verify', hash]);
  await node.addBytes(bytes);
  assert.equal((await backup(node, dir)).incomplete.count, 0);
  assert.ok(readFileSync(fileOf({ dir }, hash)).equals(bytes));
});

test('a node with a corrupt database names the remedy', async (t) => {
  const dir = tempDir(t);
  writeFileSync(join(dir, 'firn.db'), noise(8192));
  assert.match((await startInVain(dir)).text, /not a database.*docs\/backup\.md/);
});

test('a later backup drops the membership and the keys that the node no longer has', async (t) => {
  const dir = join(tempDir(t), 'backup');
  const node = await startNode(t, { cluster: '' });
  await node.quiet('cluster', 'new');
  await node.quiet('kv', 'set', 'key', 'value');
  await node.api('POST', '/docs', { json: { name: 'notes' } });
  await backup(node, dir);
  const small = (at) => names(at).filter((name) => /^(cluster$|keys\/|raft\/(member|state))/.test(name));
  const before = small(dir);
  assert.ok(before.includes('cluster') && before.includes('raft/member'), before.join());

  await node.api('DELETE', '/docs/notes');
  await node.api('DELETE', '/cluster');
  await node.stop();
  await succeed(['backup', dir, '--data-dir', node.dir]);
  assert.deepEqual(small(dir), small(node.dir));
  assert.ok(!existsSync(join(dir, 'cluster')));
});

test('a later backup keeps the keys and settings that the node has lost', async (t) => {
  const dir = join(tempDir(t), 'backup');
  const node = await startNode(t, { cluster: '' });
  await node.quiet('cluster', 'new');
  await node.quiet('kv', 'set', 'key', 'value');
  const { id } = await node.api('POST', '/docs', { json: { name: 'deleted' } });
  await node.api('POST', '/docs', { json: { name: 'notes' } });
  writeFileSync(join(node.dir, 'key.old.1'), 'a former key');
  await backup(node, dir);
  await node.api('DELETE', '/docs/deleted');
  await node.stop();
  const small = () => names(dir).filter((name) => /^(key\.old|keys\/|raft\/)/.test(name));
  assert.ok(small().includes(`keys/doc-${id}`));
  const lost = small().filter((name) => name !== `keys/doc-${id}`);
  for (const name of ['keys', 'raft', 'key.old.1']) rmSync(join(node.dir, name), { recursive: true });

  for (const round of [1, 2]) {
    const { out, err } = await succeed(['backup', dir, '--data-dir', node.dir, '--json']);
    assert.deepEqual([small(), lines(out)[0].kept], [lost, lost.length], `backup ${round}`);
    assert.match(err, /keeps its earlier copy/);
  }
});

test('a later backup keeps the key of an author that the node has lost and replaced', async (t) => {
  const dir = join(tempDir(t), 'backup');
  const node = await startNode(t);
  const authors = async () => (await node.succeed(['docs', 'authors', '--quiet'])).out.trim().split('\n');
  const [former] = await authors();
  await backup(node, dir);
  await node.stop();
  rmSync(join(node.dir, 'keys/author'));
  await node.restart();
  const [current] = await authors();
  await node.untilLogged(/keys\/author is missing/);

  const { err } = await node.succeed(['backup', dir]);
  assert.match(err, new RegExp(`the node has lost keys/author-${former}, so the backup keeps`));
  await node.stop();
  cpSync(join(dir, 'keys'), join(node.dir, 'keys'), { recursive: true });
  await node.restart();
  assert.deepEqual(await authors(), [current, former]);
});

// Each value has its own file, which is deleted when the next value is written. A
// backup without one of these files would have a key without a value.
test('values that are replaced and blobs that go meanwhile leave no gap',
  async (t) => {
    const node = await startNode(t);
    const dir = join(tempDir(t), 'backup');
    await node.api('POST', '/docs', { json: { name: 'busy' } });
    const sure = [];
    for (let i = 0; i < SMALL; i += 50) {
      sure.push(...await Promise.all(Array.from({ length: 50 }, (_, j) =>
        node.addBytes(content(`sure ${i + j}`, 20_000)))));
    }
    let isBusy = true;
    let writes = 0;
    let backupStart = Infinity;
    const write = async (key) => {
      for (let i = 0; isBusy; i++, writes++) {
        await node.api('PUT', `/docs/busy/entries/${key}`,
          { body: content(`${key} ${i}`, 30_000) });
        const { hash } = await node.addBytes(content(`brief ${key} ${i}`, 20_000));
        await node.remove(hash);
        // A backup gives up if each of its passes meets a deletion, so the writers slow down while it runs.
        await sleep(Math.max(0, performance.now() - backupStart) / 2);
      }
    };
    const writers = ['a', 'b', 'c'].map(write);
    await until('all keys are there', () => writes > 10);
    try {
      for (let i = 0; i < 3; i++) {
        const before = writes;
        await until('the writers run at full speed', () => writes > before + 5);
        backupStart = performance.now();
        assert.equal((await backup(node, dir)).lost, 0);
        backupStart = Infinity;
      }
    } finally {
      isBusy = false;
    }
    await Promise.all(writers);

    const copy = await restored(t, dir);
    for (const key of ['a', 'b', 'c']) {
      const value = await copy.api('GET', `/docs/busy/entries/${key}`);
      assert.equal(value.length, 30_000, key);
    }
    for (const { hash } of sure.filter((_, i) => i % 20 === 0))
      assert.equal((await copy.getBytes(hash)).length, 20_000);
    const { items } = await copy.blobs({ state: 'partial' });
    assert.deepEqual(items, []);
  });

test('a backup keeps its copy of a file that the node has lost or damaged', { skip: lacking('sqlite3') }, async (t) => {
  const node = await startNode(t);
  const dir = join(tempDir(t), 'backup');
  const files = ['lost', 'overwritten', 'touched'].map((name) => content(name, 1_000_000));
  const [lost, overwritten, touched] = await Promise.all(files.map(async (bytes) => (await node.addBytes(bytes)).hash));
  await backup(node, `${dir}.linked`);
  execFileSync('cp', ['-a', `${dir}.linked`, dir]);

  await node.stop();
  rmSync(fileOf(node, lost));
  await node.restart();
  await until('the node has noticed the loss', async () => await stateOf(node, lost) !== 'complete');
  await node.stop();
  writeFileSync(fileOf(node, overwritten), noise(1_000_000));
  utimesSync(fileOf(node, touched), 1, 1);
  for (const round of [1, 2]) {
    const { out, err } = await succeed(['backup', dir, '--data-dir', node.dir, '--json']);
    assert.deepEqual([lines(out)[0].kept, lines(out)[0].blobs], [2, 3], `backup ${round}`);
    assert.equal(lines(out)[0].incomplete.count, 0);
    assert.match(err, /Warning: 2 files are damaged or incomplete on the node/);
  }

  const first = await incompleteBackup(node, `${dir}.first`, '--data-dir', node.dir);
  assert.deepEqual(first.incomplete, { count: 1, names: [lost] });
  assert.match(first.err, new RegExp(`The backup has no complete copy of ${lost}`));

  const copy = await restored(t, dir);
  for (const [i, hash] of [lost, overwritten, touched].entries())
    assert.ok((await copy.getBytes(hash)).equals(files[i]));
});

test('a truncated or hard-linked earlier copy of a file is not taken for a complete one', { skip: lacking('sqlite3') }, async (t) => {
  const node = await startNode(t);
  const [linked, dir] = [join(tempDir(t), 'linked'), join(tempDir(t), 'backup')];
  const [truncated, flipped] = await Promise.all(['truncated', 'flipped'].map(async (name) =>
    (await node.addBytes(content(name, 100_000))).hash));
  await backup(node, linked);
  execFileSync('cp', ['-a', linked, dir]);
  // The backup makes reflinks where it can.
  for (const hash of [truncated, flipped]) execFileSync('ln', ['-f', fileOf(node, hash), fileOf({ dir: linked }, hash)]);
  truncateSync(fileOf({ dir }, truncated), 50_000);
  flipBit(fileOf({ dir }, flipped), 0);
  for (const hash of [truncated, flipped]) {
    flipBit(fileOf(node, hash), 0);
    assert.equal((await node.cli(['verify', hash])).code, code.mismatch);
  }

  const { kept, incomplete } = await incompleteBackup(node, linked);
  assert.deepEqual([kept, incomplete.count], [0, 2]);
  assert.ok((await incompleteBackup(node, dir)).incomplete.names.includes(truncated));
  // A backup does not read a copy that has the right size, so the restore must verify it.
  const copy = await restored(t, dir, { flags: ['--force'] });
  await until('the restored node has noticed the damage', async () => await stateOf(copy, flipped) === 'partial');
});

/** Changes the first byte of each occurrence of the texts in the database of a directory. */
function damageTexts(dir, texts) {
  const path = join(dir, 'firn.db');
  const bytes = readFileSync(path);
  for (const text of texts) {
    assert.ok(bytes.includes(text), `firn.db has ${text}`);
    while (bytes.includes(text)) bytes.write('X', bytes.indexOf(text));
  }
  writeFileSync(path, bytes);
}

async function damageDatabase(node, ...texts) {
  await node.stop();
  damageTexts(node.dir, texts);
  await node.restart();
}

test('a backup keeps its copy of a small file or value that is damaged in the database', async (t) => {
  const node = await startNode(t);
  const dir = join(tempDir(t), 'backup');
  const texts = ['a file that nobody reads', 'a file that is verified', 'the value of a key'];
  const unread = await node.addBytes(Buffer.from(texts[0]));
  const verified = await node.addBytes(Buffer.from(texts[1]));
  await node.quiet('docs', 'new', 'notes');
  await node.quiet('docs', 'set', 'notes', 'key', texts[2]);
  await backup(node, dir);
  await damageDatabase(node, ...texts);
  await node.cli(['verify', verified.hash]);

  for (const round of [1, 2]) {
    const { kept, incomplete } = await backup(node, dir);
    assert.deepEqual([kept, incomplete.count], [3, 0], `backup ${round}`);
  }
  assert.equal((await incompleteBackup(node, `${dir}.first`)).incomplete.count, 3);
  const copy = await restored(t, dir);
  assert.deepEqual([String(await copy.getBytes(unread.hash)), String(await copy.getBytes(verified.hash)),
    await copy.quiet('docs', 'get', 'notes', 'key')], texts);
});

test('a backup takes no small file from a damaged earlier copy', { skip: lacking('sqlite3') }, async (t) => {
  const node = await startNode(t);
  const dir = join(tempDir(t), 'backup');
  const texts = ['a file that nobody reads', 'a file that is verified', 'a file that the node still has'];
  const [unread, verified, intact] = await Promise.all(texts.map(async (text) => (await node.addBytes(Buffer.from(text))).hash));
  await backup(node, dir);
  damageTexts(dir, texts);
  await damageDatabase(node, texts[0], texts[1]);
  assert.equal((await node.cli(['verify', verified])).code, code.mismatch);

  const { kept, incomplete } = await incompleteBackup(node, dir);
  assert.deepEqual([kept, incomplete.names], [0, [unread, verified].sort()]);
  const copy = await restored(t, dir);
  for (const hash of [unread, verified]) assert.equal(await stateOf(copy, hash), 'partial');
  assert.equal(String(await copy.getBytes(intact)), texts[2]);
});

test('a backup is not replaced by a database that the node has created after a loss', async (t) => {
  const node = await startNode(t);
  const dir = join(tempDir(t), 'backup');
  await node.quiet('docs', 'new', 'notes');
  await node.quiet('docs', 'set', 'notes', 'key', 'value');
  await backup(node, dir);
  const before = names(dir);
  await node.stop();
  writeFileSync(join(node.dir, 'firn.db'), '');
  await node.restart();

  const refused = await node.cli(['backup', dir]);
  assert.notEqual(refused.code, 0);
  assert.match(refused.err, /the node has lost the firn\.db that .* has.*restore that backup, or choose another directory/i);
  assert.deepEqual(names(dir), before);
  await backup(node, `${dir}.other`);

  // A restored node continues its backup.
  await node.stop();
  const copy = await restored(t, dir);
  assert.equal(await copy.quiet('docs', 'get', 'notes', 'key'), 'value');
  await backup(copy, dir);
});

test('a damaged key of a document is reported, is not served, and replaces no backup', async (t) => {
  const node = await startNode(t);
  const dir = join(tempDir(t), 'backup');
  await node.quiet('docs', 'new', 'notes');
  for (const key of ['the damaged key', 'A']) await node.quiet('docs', 'set', 'notes', key, 'value');
  await backup(node, dir);
  await damageDatabase(node, 'the damaged key');

  await node.untilLogged(/firn\.db is damaged: an entry of a document/);
  assert.match((await node.cli(['doctor'])).out, /firn\.db is damaged/);
  assert.deepEqual((await node.api('GET', '/docs/notes/entries')).items.map(({ key }) => key), ['A']);
  assert.ok((await node.call('GET', '/api/v1/docs/notes/entries/Xhe%20damaged%20key')).status >= 400);

  for (const [to, message] of [[dir, /keeps its earlier one/], [`${dir}.first`, /is damaged, and so is its copy/]]) {
    const failed = await node.cli(['backup', to]);
    assert.notEqual(failed.code, 0);
    assert.match(failed.err, message);
  }
  assert.ok(existsSync(join(`${dir}.first`, 'firn.db')));
  await node.stop();
  assert.equal(await (await restored(t, dir)).quiet('docs', 'get', 'notes', 'the damaged key'), 'value');
});

test('a backup keeps its copy of a pack that the node has lost or damaged', async (t) => {
  for (const damage of [rmSync, (path) => writeFileSync(path, noise(statSync(path).size))]) {
    const node = await startNode(t);
    const [cwd, dir] = [tempDir(t), join(tempDir(t), 'backup')];
    mkdirSync(join(cwd, 'site'));
    for (const name of 'abc') writeFileSync(join(cwd, 'site', name), content(name, 100_000));
    await node.succeed(['add', 'site'], { cwd });
    await backup(node, `${dir}.linked`);
    execFileSync('cp', ['-a', `${dir}.linked`, dir]);

    const packs = join(node.dir, 'blobs/packs');
    for (const name of readdirSync(packs).filter((it) => it.endsWith('.pack'))) damage(join(packs, name));
    await node.cli(['backup', dir]);
    await node.cli(['verify', 'site']);
    await node.stop();
    for (const round of [1, 2]) {
      const { out } = await succeed(['backup', dir, '--data-dir', node.dir, '--json']);
      assert.equal(lines(out)[0].kept, 3, `backup ${round}`);
    }

    const to = tempDir(t);
    await (await restored(t, dir)).succeed(['get', 'site'], { cwd: to });
    execFileSync('diff', ['-r', cwd, to]);
  }
});

test('a backup replaces its truncated copy of a pack, and does not rely on a hard link to a damaged one', async (t) => {
  const node = await startNode(t);
  const [cwd, linked, dir] = [tempDir(t), join(tempDir(t), 'linked'), join(tempDir(t), 'backup')];
  mkdirSync(join(cwd, 'site'));
  for (const name of 'abc') writeFileSync(join(cwd, 'site', name), content(name, 100_000));
  await node.succeed(['add', 'site'], { cwd });
  await backup(node, linked);
  execFileSync('cp', ['-a', linked, dir]);
  const packs = names(dir).filter((name) => name.endsWith('.pack'));
  assert.ok(packs.length > 0);

  for (const pack of packs) truncateSync(join(dir, pack), 1000);
  await backup(node, dir);
  for (const pack of packs) assert.ok(readFileSync(join(dir, pack)).equals(readFileSync(join(node.dir, pack))), pack);

  for (const pack of packs) {
    const path = join(node.dir, pack);
    execFileSync('ln', ['-f', path, join(linked, pack)]);
    writeFileSync(path, noise(statSync(path).size));
  }
  await node.cli(['verify', 'site']);
  const { kept, incomplete } = await incompleteBackup(node, linked);
  assert.deepEqual([kept, incomplete.names.sort()], [0, ['site/a', 'site/b', 'site/c']]);
});

// A hard link shares the node's damage, and looks independent once the node has removed the pack.
test('a backup does not keep a damaged record of its earlier pack', async (t) => {
  const node = await startNode(t);
  const [cwd, dir] = [tempDir(t), join(tempDir(t), 'backup')];
  mkdirSync(join(cwd, 'site'));
  for (const name of 'abc') writeFileSync(join(cwd, 'site', name), content(name, 100_000));
  await node.succeed(['add', 'site'], { cwd });
  await backup(node, `${dir}.linked`);
  execFileSync('cp', ['-a', `${dir}.linked`, dir]);
  const packs = names(dir).filter((name) => name.endsWith('.pack'));

  flipBit(join(dir, packs[0]), 50_000);
  for (const pack of packs) writeFileSync(join(node.dir, pack), noise(statSync(join(dir, pack)).size));
  assert.equal((await node.cli(['verify', 'site'])).code, code.mismatch);
  const { kept, incomplete } = await incompleteBackup(node, dir);
  assert.deepEqual([kept, incomplete.count], [2, 1]);
  await node.stop();
  await succeed(['restore', dir, '--data-dir', join(tempDir(t), 'data')]);
});

test('a backup that breaks off leaves the one before it whole', async (t) => {
  const node = await startNode(t);
  const dir = join(tempDir(t), 'backup');
  const first = await node.addBytes(content('first', 100_000));
  await backup(node, dir);
  for (let i = 0; i < SMALL / 4; i++)
    await node.addBytes(content(`later ${i}`, 17_000));
  const files = names(dir).length;
  const broken = node.spawn(['backup', dir]);
  await until('it has begun', () =>
    names(dir).length > files + 10 || broken.exitCode !== null);
  broken.kill('SIGKILL');
  await broken.done;
  const half = await restored(t, dir);
  assert.equal((await half.getBytes(first.hash)).length, 100_000);

  // The node may also stop, even during the backup.
  const whole = node.spawn(['backup', dir, '--json']);
  const before = names(dir).length;
  await until('it has begun', () =>
    names(dir).length > before || whole.exitCode !== null);
  await node.kill9();
  const { code: end, out, err } = await whole.done;
  assert.equal(end, code.ok, err);
  assert.equal(lines(out)[0].blobs, SMALL / 4 + 1);
  await succeed(['backup', dir, '--data-dir', node.dir]);

  const copy = await restored(t, dir);
  const last = await copy.addBytes(content(`later ${SMALL / 4 - 1}`, 17_000));
  assert.equal(last.created, false);
});

test('a transfer that was under way goes on from the backup', async (t) => {
  const [node, source] = await Promise.all([
    startNode(t), Firnd.start(t)]);
  const bytes = noise(3_000_000);
  const { hash } = await source.addBytes(bytes);
  const { id } = await node.startTransfer(
    { hash, peers: [source.peer], max_bps: 200_000 });
  await until('some has come', async () =>
    (await node.transfer(id)).bytes_done > 100_000);
  const dir = join(tempDir(t), 'backup');
  assert.equal((await backup(node, dir)).incomplete.count, 0);
  await node.succeed(['cancel', id]);
  assert.equal((await backup(node, `${dir}.cancelled`)).incomplete.count, 0);
  await node.kill9();
  const copy = await restored(t, dir);
  await copy.api('PATCH', `/transfers/${id}`, { json: { max_bps: 0 } });
  assert.equal((await copy.ended(id)).state, 'completed');
  assert.ok((await copy.getBytes(hash)).equals(bytes));
});

test('what is no place for a backup is left alone', async (t) => {
  const [node, other] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const dir = tempDir(t);
  const refused = async (to, text) => {
    const before = existsSync(to) ? names(to) : [];
    await node.fails(['backup', to], code.usage, text);
    assert.deepEqual(existsSync(to) ? names(to) : [], before);
  };
  // A node creates its log file shortly after the start, which would change the list of names.
  await until('both nodes have a log file', () => [node, other].every((it) => existsSync(join(it.dir, 'logs/own'))));
  await node.fails(['backup', ''], code.usage, /DIR is empty/);
  await refused(other.dir, /a node has used .* as its data directory/);
  await refused(node.dir, /a node has used .* as its data directory/);
  mkdirSync(join(dir, 'mine'));
  writeFileSync(join(dir, 'mine', 'thesis.txt'), 'text');
  await refused(join(dir, 'mine'), /contains other files \(thesis\.txt\)/);
  await backup(other, join(dir, 'other'));
  await refused(join(dir, 'other'), /the backup of another node/);

  await fails(['backup', join(dir, 'new'), '--data-dir', join(dir, 'mine')], code.usage,
    /not a data directory: it has no firn\.db/);
});

const batch = (node, name) => node.api('POST', '/docs/notes/entries', {
  headers: { 'content-type': 'application/x-ndjson' },
  body: Array.from({ length: 500 }, (_, i) =>
    JSON.stringify({ key: `${name}/${i}`, value: 'x'.repeat(200) })).join('\n'),
});

// A copy by a program that knows nothing of databases.
test('a copy made file by file is good, or refused with a way out', async (t) => {
  const node = await startNode(t);
  const dir = join(tempDir(t), 'copy');
  const copy = (name) => copyFileSync(join(node.dir, name), join(dir, name));
  mkdirSync(dir);
  await node.api('POST', '/docs', { json: { name: 'notes' } });
  await batch(node, 'before');
  copy('firn.db');
  const early = readFileSync(join(dir, 'firn.db'));
  await batch(node, 'after');
  for (const name of readdirSync(node.dir))
    if (name !== 'firn.db' && name !== 'lock')
      execFileSync('cp', ['-a', join(node.dir, name), dir]);
  const good = await restored(t, dir);
  const { entries } = await good.api('GET', '/docs/notes');
  assert.equal(entries, 1000);

  // SQLite has restarted the log since firn.db was copied.
  await node.stopAndRestart();
  await batch(node, 'later');
  copy('firn.db-wal');
  const log = readFileSync(join(dir, 'firn.db-wal'));
  const { code: end, text } = await startInVain(dir);
  assert.equal(end, 1);
  assert.match(text, /firn\.db and its log .* do not match.*`firn backup`/);
  assert.ok(readFileSync(join(dir, 'firn.db')).equals(early));
  assert.ok(readFileSync(join(dir, 'firn.db-wal')).equals(log));
});

test('root makes a private backup where it cannot change owners, as on NFS with root_squash',
  { skip: process.getuid() !== 0 && 'needs root' }, async (t) => {
    const node = await startNode(t);
    const dir = join(tempDir(t), 'backup');
    const bytes = content('squashed', 50_000);
    const { hash } = await node.addBytes(bytes);
    await node.stop();
    execFileSync('chown', ['-R', '12345:12345', node.dir]);
    execFileSync('setpriv', ['--bounding-set=-chown', '--inh-caps=-chown', process.env.FIRN, 'backup', '--data-dir', node.dir, dir]);
    for (const name of ['.', 'key', 'firn.db']) {
      const { uid, mode } = statSync(join(dir, name));
      assert.deepEqual([uid, mode & 0o077], [0, 0], name);
    }
    assert.deepEqual(await (await restored(t, dir)).getBytes(hash), bytes);

    await succeed(['backup', '--data-dir', node.dir, `${dir}2`]);
    for (const name of ['.', 'key', 'firn.db']) assert.equal(statSync(join(`${dir}2`, name)).uid, 12345, name);
  });

test('root never gives a backup to nobody, and takes an earlier one from that account',
  { skip: process.getuid() !== 0 && 'needs root' }, async (t) => {
    const node = await startNode(t);
    const top = tempDir(t);
    const [dir, other] = [join(top, 'backup'), join(top, 'other')];
    const bytes = content('owned', 5_000_000);
    const { hash } = await node.addBytes(bytes);
    await node.stop();
    const give = (owner, ...paths) => execFileSync('chown', ['-hR', `${owner}:${owner}`, ...paths]);
    const owners = (path, ...filter) => [...new Set(
      execFileSync('find', [path, ...filter, '-printf', '%U:%G\\n'], { encoding: 'utf8' }).match(/.+/g))];
    const backUp = () => succeed(['backup', '--data-dir', node.dir, dir]);
    const unlinked = ['(', '-type', 'd', '-o', '-links', '1', ')'];

    // As systemd 257 leaves the directory. Hard links must keep their owner, or the node loses its blobs.
    give(65534, node.dir);
    await backUp();
    assert.deepEqual(owners(dir, ...unlinked), ['0:0']);
    give(65534, dir);
    await backUp();
    assert.deepEqual([owners(dir, ...unlinked), owners(node.dir)], [['0:0'], ['65534:65534']]);

    // The service has received its directory, and nobody has left a link in the backup.
    mkdirSync(other);
    symlinkSync(other, join(dir, 'blobs/link'));
    give(65534, dir, other);
    give(12345, node.dir);
    await backUp();
    assert.deepEqual([owners(dir), owners(other)], [['12345:12345'], ['65534:65534']]);
    assert.deepEqual(await (await restored(t, dir)).getBytes(hash), bytes);
  });
