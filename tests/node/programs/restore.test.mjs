// `firn restore`: what it checks, what it keeps and what it prints. See also restore_faults.test.mjs.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, existsSync, lchownSync, readdirSync, readFileSync, renameSync, rmSync, statSync, symlinkSync,
  truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { Client, code, fails, lines, succeed } from '../lib/cli.mjs';
import { clusterOf, keysOf, startNode } from '../lib/cluster.mjs';
import { pattern, writeFiles } from '../lib/content.mjs';
import { FailingDisk } from '../lib/failing_disk.mjs';
import { lacking } from '../lib/installed.mjs';
import { releasedData, releasedPrograms, unpackReleased } from '../lib/released.mjs';
import { copyDir, filesOf, formerDirsOf, makeBackedUpNode, restoredFilesOf, snapshotOf } from '../lib/restore.mjs';
import { fileScope, guard, scoped, tempDir } from '../lib/scope.mjs';
import { freePort } from '../lib/server.mjs';
import { fileOf, flipBit, sql } from '../lib/stored.mjs';
import { checkAlone, startMember } from '../lib/stored_cluster.mjs';
import { until } from '../lib/wait.mjs';

const AS_ROOT = { skip: process.getuid() !== 0 && 'needs root' };
const SMALL = Buffer.from('the content of a small file');
const SPARSE = Buffer.concat([randomBytes(65536), Buffer.alloc(8 << 20)]);

const scope = fileScope();
let made;

before(async () => {
  made = await makeBackedUpNode(scope, async (node) => {
    const cwd = writeFiles(tempDir(scope), { 'site/a': randomBytes(50_000), 'site/b': randomBytes(50_000) });
    await node.succeed(['add', 'site'], { cwd });
    await node.addBytes(SMALL, { tag: 'small' });
    await node.api('POST', '/docs', { json: { name: 'notes' } });
    return { sparse: await node.api('PUT', '/images/os/1', { body: SPARSE }) };
  });
});

/** Copies of the node's data directory and of its backup, and the arguments that restore one from the other. */
function copyHost(t) {
  const top = tempDir(t);
  const [dir, backup] = ['data', 'backup'].map((name) => join(top, name));
  copyDir(made.dir, dir);
  copyDir(made.backup, backup);
  return { top, dir, backup, args: ['restore', backup, '--data-dir', dir] };
}

async function failsWithoutChange(top, args, exit, message) {
  const snapshot = snapshotOf(top);
  await fails(args, exit, message);
  assert.deepEqual(snapshotOf(top), snapshot);
}

test('a restore returns the node to its backup, and a restore of the former data undoes that', async (t) => {
  const { dir, backup, args } = copyHost(t);
  const [formerFiles, snapshot] = [filesOf(dir), snapshotOf(backup)];
  const { out, err } = await succeed(args);
  const [former] = formerDirsOf(dir);
  assert.match(err, /^Copying .* of blobs\.\nVerifying .* of blobs\.\n$/);
  assert.ok(out.startsWith(`Restored node ${made.node.id.slice(0, 10)} in ${dir}: `), out);
  for (const step of [`firnd --data_dir=${dir}`, 'firn cluster recover', 'firn doctor', `rm -r ${former}`,
    `firn restore ${former} --data-dir ${dir}`])
    assert.ok(out.includes(step), `${step}\n${out}`);
  assert.deepEqual(filesOf(former), formerFiles);
  assert.deepEqual(snapshotOf(backup), snapshot);
  assert.equal(execFileSync('find', [dir, '-type', 'f', '-links', '+1']).toString(), '');
  assert.ok(statSync(fileOf({ dir }, made.filled.sparse.hash)).blocks * 512 < SPARSE.length / 8);

  const node = await startNode(t, { dir });
  assert.equal(node.id, made.node.id);
  assert.doesNotMatch(node.log, / (warn|error) +(store|node):/);
  assert.deepEqual(await node.getBytes(made.saved.hash), made.saved.bytes);
  await assert.rejects(node.getBytes(made.later.hash), { status: 404 });
  await node.succeed(['cluster', 'recover', '--yes']);
  assert.equal(await node.output(['kv', 'get', 'motd']), 'saved');
  const next = lines((await node.succeed(['backup', backup, '--json'])).out)[0];
  assert.deepEqual(next.unlisted.names, []);

  await node.stop();
  assert.match((await succeed(['restore', former, '--data-dir', dir])).out, /former data of 1 earlier restore,/);
  assert.deepEqual(filesOf(former), formerFiles);
  await node.restart();
  // The member may have acknowledged writes since, so even a sole voter does not continue its log.
  await node.untilLogged(/rejoins Raft: it was restored from a snapshot/);
  assert.equal((await keysOf(node)).state, 'waiting');
  await node.succeed(['cluster', 'recover', '--yes']);
  assert.deepEqual(await node.getBytes(made.later.hash), made.later.bytes);
  assert.equal(await node.output(['kv', 'get', 'motd']), 'later');
});

test('the operator\'s own files stay in place, and those of a snapshot replace none', async (t) => {
  const { top, dir, args } = copyHost(t);
  const snapshot = join(top, 'snapshot');
  const own = { 'firn.yaml': 'now', 'firn.yaml.new': 'a draft', 'firn.db.bak': 'a copy', 'restore-notes': 'notes',
    'vms/web.qcow2': 'a disk', 'vms.iso.part': 'a download', 'blobs/vms/db.qcow2': 'a disk on the volume' };
  const read = (names) => Object.fromEntries(names.map((name) => [name, readFileSync(join(dir, name), 'utf8')]));
  copyDir(dir, snapshot);
  renameSync(join(dir, 'blobs'), join(top, 'volume'));
  symlinkSync(join(top, 'volume'), join(dir, 'blobs'));
  writeFiles(dir, { ...own, 'tokens.new': 'of the node' });
  await succeed(args);
  assert.deepEqual(read(Object.keys(own)), own);
  assert.ok(existsSync(join(formerDirsOf(dir)[0], 'tokens.new')));

  writeFiles(snapshot, { 'firn.yaml': 'earlier', 'vms/web.qcow2': 'earlier', 'blobs/vms/db.qcow2': 'earlier', deleted: 'since' });
  const { unlisted } = lines((await succeed(['restore', snapshot, '--data-dir', dir, '--json'])).out)[0];
  assert.deepEqual(unlisted.names.sort(), ['blobs/vms', 'firn.yaml', 'vms']);
  assert.deepEqual(read([...Object.keys(own), 'deleted']), { ...own, deleted: 'since' });
});

test('the operator\'s files in a directory of the node prevent a restore, and survive a start', async (t) => {
  const { top, dir, args } = copyHost(t);
  for (const name of ['logs/firnd.log', 'blobs/notes', 'tmp/draft']) {
    writeFiles(dir, { [name]: 'mine' });
    await failsWithoutChange(top, args, code.usage, new RegExp(`/${name} is not a file of the node`));
    if (name !== 'tmp/draft') rmSync(join(dir, name));
  }
  writeFiles(dir, { 'tmp/add-0123456789abcdef': 'of an interrupted upload' });
  await startNode(t, { dir });
  assert.deepEqual(readdirSync(join(dir, 'tmp')), ['draft']);
});

test('after the restore of an older backup, the backup job does not overwrite a newer one', async (t) => {
  const { top, dir, backup, args } = copyHost(t);
  const newer = join(top, 'newer');
  const backUp = (to) => ['backup', to, '--data-dir', dir];
  const yesterday = new Date(Date.now() - 86_400_000);
  utimesSync(join(backup, 'firn.db'), yesterday, yesterday);
  await succeed(backUp(newer));
  await succeed(args);
  const files = filesOf(newer);
  await fails(backUp(newer), code.usage, /restored to an older state than the backup in .*newer has/);
  assert.deepEqual(filesOf(newer), files);
  for (const to of [backup, backup, join(top, 'new'), join(top, 'new')]) await succeed(backUp(to));

  await succeed(['restore', newer, '--data-dir', dir]);
  await succeed(backUp(newer));
  const node = await startNode(t, { dir });
  assert.deepEqual(await node.getBytes(made.later.hash), made.later.bytes);
});

test('a new host gets its directory, and the result is printed for programs too', async (t) => {
  const dir = join(tempDir(t), 'var/lib/my firn');
  const { out, err } = await succeed(['restore', made.backup, '--data-dir', dir, '--json']);
  const { backup_time: time, blobs, bytes, ...rest } = lines(out)[0];
  const none = { count: 0, names: [] };
  assert.deepEqual(rest, { data_dir: dir, id: made.node.id, former: [], damaged: none, incomplete: none, skipped: none,
    unlisted: none });
  assert.equal(Date.parse(time) / 1000, Math.floor(statSync(join(made.backup, 'firn.db')).mtimeMs / 1000));
  assert.ok(blobs >= 5 && bytes > SPARSE.length, out);
  assert.equal(err, '');
  assert.equal(statSync(dir).mode & 0o777, 0o700);
  assert.equal((await succeed(['restore', made.backup, '--data-dir', dir, '-q'])).out, `${dir}\n`);
});

test('a terminal shows the progress, and the former data of another node is named', async (t) => {
  const other = await startNode(t);
  await other.stop();
  const { code: exit, screen } = await new Client('').terminal(['restore', made.backup, '--data-dir', other.dir]);
  assert.equal(exit, code.ok, screen);
  assert.doesNotMatch(screen, /Copying .* of blobs/);
  assert.ok(screen.includes(`The former data belongs to another node, ${other.id.slice(0, 10)}.`), screen);
});

// The command refuses to choose between a user's settings and the system's service.
const HAS_SERVICE = existsSync('/run/systemd/system') && ['/etc', '/lib', '/usr/lib', '/usr/local/lib']
  .some((prefix) => existsSync(`${prefix}/systemd/system/firnd.service`));

test('the default directory is that of the settings', { skip: HAS_SERVICE && 'firnd.service is installed' }, async (t) => {
  const home = writeFiles(tempDir(t), { '.config/firn/firn.yaml': 'data_dir: ~/configured\n' });
  const url = `http://127.0.0.1:${await freePort()}`;
  const restoreWith = (env) => succeed(['restore', made.backup, '-q'], { url, env: { HOME: home, ...env } });
  assert.equal((await restoreWith({ FIRN_DATA_DIR: '' })).out, `${home}/configured\n`);
  assert.equal((await restoreWith({ FIRN_DATA_DIR: `${home}/variable` })).out, `${home}/variable\n`);
  assert.deepEqual(restoredFilesOf(`${home}/variable`), restoredFilesOf(made.backup));

  const env = { HOME: home, FIRN_DATA_DIR: '' };
  writeFiles(home, { '.config/firn/firn.yaml': 'data_dir: [' });
  await fails(['restore', made.backup], code.usage, /give --data-dir, because the settings cannot be read/, { url, env });
  await fails(['restore', made.backup, '--data-dir', ''], code.usage, /--data-dir is empty/, { url, env });
});

test('a running node is refused, as the target and as the source', async (t) => {
  const { top, dir, backup, args } = copyHost(t);
  const node = await startNode(t, { dir });
  const env = { FIRN_DATA_DIR: join(top, 'elsewhere') };
  await fails(args, code.failed, /in use by process \d+.*\n.*Stop the node first/);
  await node.fails(['restore', backup], code.failed, /the node is running, with its data in .*data; stop it/, { env });
  await node.fails(['restore', backup, '--node', 'birch'], code.usage, /run `firn restore` there/, { env });
  await fails(['restore', backup], code.usage, /on another machine/, { env, url: 'http://192.0.2.7:8420' });
  await fails(['restore', dir, '--data-dir', env.FIRN_DATA_DIR], code.failed, /data directory of a running node/);
  assert.deepEqual(readdirSync(top).sort(), ['backup', 'data']);
  assert.deepEqual(await node.getBytes(made.later.hash), made.later.bytes);
});

test('a backup that is being written is refused', async (t) => {
  const { top, backup, args } = copyHost(t);
  const writer = guard(spawn('flock', ['--no-fork', backup, 'sh', '-c', 'echo; exec cat']));
  t.after(() => writer.kill());
  await once(writer.stdout, 'data');
  await failsWithoutChange(top, args, code.failed, /a backup is being written to/);
});

test('a directory that is no backup, or no data directory, changes nothing', async (t) => {
  const { top, dir, backup } = copyHost(t);
  const at = (name) => join(top, name);
  writeFiles(top, { 'backup.tar': 'an archive', 'photos/a.jpg': 'a photo', 'photos/lock': '', 'photos/key': '' });
  for (const name of ['firn.db', 'key', 'blobs']) {
    copyDir(backup, at(`without ${name}`));
    rmSync(at(`without ${name}/${name}`), { recursive: true });
  }
  copyDir(backup, join(dir, 'inner'));
  copyDir(at('without blobs'), at('linked'));
  symlinkSync(join(dir, 'blobs'), at('linked/blobs'));

  for (const [from, to, message] of [
    [at('missing'), dir, /missing is not a backup: it does not exist/],
    [at('backup.tar'), dir, /unpack it first/],
    [at('photos'), at('new'), /photos is not a backup: it has no firn\.db\n/],
    [at('without firn.db'), dir, /may not have finished/],
    [at('without key'), dir, /the file key/],
    [at('without blobs'), dir, /the directory blobs/],
    [at('linked'), dir, /its link blobs leads to the node's own files/],
    [join(dir, 'inner'), dir, /move the backup out of it/],
    [dir, backup, /backup is a backup, because no node has used it/],
    ['', dir, /BACKUP is empty/],
    [dir, dir, /is the backup, or is inside it/],
    [backup, join(backup, 'new/data'), /is the backup, or is inside it/],
    [backup, at('photos'), /photos is not a data directory: it contains other files \(a\.jpg\)/],
  ]) await failsWithoutChange(top, ['restore', from, '--data-dir', to], code.usage, message);
});

const packOf = (dir) => join(dir, 'blobs/packs', readdirSync(join(dir, 'blobs/packs'))[0]);
const flipIn = (path, text) => flipBit(path, readFileSync(path).indexOf(text));
/** Changes one hexadecimal digit to another, which no check of the format notices. */
function changeDigit(path) {
  const text = readFileSync(path, 'latin1');
  writeFileSync(path, text.replace(/\d(?=\D*$)/, (digit) => `${digit ^ 1}`), 'latin1');
}
const zero = (path) => writeFileSync(path, Buffer.alloc(statSync(path).size));

/** For each kind of damage: what causes it, and the name that is reported. */
const DAMAGE = {
  'a flipped bit in a blob': [(dir) => flipBit(fileOf({ dir }, made.saved.hash), 70_000), 'saved'],
  'a truncated blob': [(dir) => truncateSync(fileOf({ dir }, made.saved.hash), 70_000), 'saved'],
  'a missing blob': [(dir) => rmSync(fileOf({ dir }, made.saved.hash)), 'saved'],
  'data in a hole': [(dir) => flipBit(fileOf({ dir }, made.filled.sparse.hash), 4 << 20), '(image:)?os'],
  'a flipped bit in a pack': [(dir) => flipBit(packOf(dir), 1000), 'site/[ab]'],
  'a flipped bit in a small file': [(dir) => flipIn(join(dir, 'firn.db'), SMALL), 'small'],
  'a flipped bit in the consistent keys': [(dir) => flipIn(join(dir, 'raft/state'), 'motd'), 'raft/state'],
  'a changed digit in the Raft member state': [(dir) => changeDigit(join(dir, 'raft/member')), 'raft/member'],
  'a truncated member list': [(dir) => truncateSync(join(dir, 'cluster'), 100), 'cluster'],
  'a missing member list': [(dir) => rmSync(join(dir, 'cluster')), 'cluster'],
  'a link instead of a small file': [(dir) => symlinkSync('key', join(dir, 'http.key')), 'http.key'],
  'missing keys of documents': [(dir) => rmSync(join(dir, 'keys'), { recursive: true }), 'keys/author, keys/doc-'],
  'zeros in the key of an author': [(dir) => zero(join(dir, 'keys/author')), 'keys/author'],
};

for (const [kind, [damage, name]] of Object.entries(DAMAGE)) {
  test(`${kind}: the restore names the damage, and changes nothing without --force`, async (t) => {
    const { top, backup, args } = copyHost(t);
    damage(backup);
    const message = new RegExp(`has damaged or missing files: ${name}.*\n.*--force`);
    await failsWithoutChange(top, args, code.mismatch, message);
    await failsWithoutChange(top, ['restore', backup, '--data-dir', join(top, 'new')], code.mismatch, message);
    assert.match((await succeed([...args, '--force', '-q'])).err, new RegExp(`no intact copy of ${name}`));
  });
}

test('a backup without a usable identity or database is refused, even with --force', { skip: lacking('sqlite3') }, async (t) => {
  for (const [damage, exit, message] of [
    [(dir) => zero(join(dir, 'key')), code.mismatch, /the file key, has changed or is unreadable/],
    [(dir) => changeDigit(join(dir, 'key')), code.mismatch, /the file key, has changed/],
    [(dir) => zero(join(dir, 'firn.db')), code.mismatch, /firn\.db cannot be read/],
    [(dir) => truncateSync(join(dir, 'firn.db'), 0), code.mismatch, /firn\.db is empty/],
    [(dir) => truncateSync(join(dir, 'firn.db'), 20_480), code.mismatch, /firn\.db/],
    [(dir) => sql({ dir }, 'PRAGMA user_version = 99'), code.failed, /newer version \(database layout 99\)/],
  ]) {
    const { top, backup, args } = copyHost(t);
    await damage(backup);
    await failsWithoutChange(top, [...args, '--force'], exit, message);
  }
});

test('a later backup replaces its damaged copy of a small file', async (t) => {
  const { dir, backup, args } = copyHost(t);
  const [path, backUp] = [join(backup, 'cluster'), ['backup', backup, '--data-dir', dir]];
  await succeed(backUp);
  changeDigit(path);
  execFileSync('touch', ['-r', join(dir, 'cluster'), path]);
  // Damage of a disk changes no time, so the file must not seem newer than the backup.
  await until('firn.db has the later change time', () => {
    chmodSync(join(backup, 'firn.db'), 0o600);
    return statSync(join(backup, 'firn.db')).ctimeMs > statSync(path).ctimeMs;
  });
  await succeed(backUp);
  assert.deepEqual(readFileSync(path), readFileSync(join(dir, 'cluster')));
  await succeed(args);
});

test('the former data of a node that was started on a copy of its backup is restored', async (t) => {
  const { top, backup } = copyHost(t);
  const dir = join(top, 'copy');
  copyDir(backup, dir);
  const node = await startNode(t, { dir });
  await node.succeed(['cluster', 'recover', '--yes']);
  await node.stop();
  await succeed(['restore', backup, '--data-dir', dir]);
  await succeed(['restore', formerDirsOf(dir)[0], '--data-dir', dir]);
});

test('after --force, the node repairs a damaged blob from a peer, and a later restore only warns', async (t) => {
  const { top, dir, backup, args } = copyHost(t);
  const { hash, bytes } = made.saved;
  flipBit(fileOf({ dir: backup }, hash), 70_000);
  assert.deepEqual(lines((await succeed([...args, '--force', '--json'])).out)[0].damaged, { count: 1, names: ['saved'] });

  await fails(['backup', join(top, 'next'), '--data-dir', dir, '-q'], code.mismatch, /no complete copy of saved/);
  const { err } = await succeed(['restore', join(top, 'next'), '--data-dir', dir, '-q']);
  assert.match(err, /warning: the backup has no complete copy of saved/);

  const [node, peer] = await Promise.all([startNode(t, { dir }), startNode(t)]);
  assert.equal((await node.api('GET', `/blobs/${hash}/status`)).state, 'partial');
  await peer.addBytes(bytes);
  const ticket = await peer.quiet('ticket', hash);
  assert.deepEqual((await node.succeed(['get', ticket, '-o', '-'])).bytes, bytes);
});

test('an unreadable blob counts as damaged', (t) => scoped(async (own) => {
  const disk = await FailingDisk.create(own);
  if (!disk) {
    t.skip('needs root, FUSE and loop devices');
    return;
  }
  const [backup, dir] = [join(disk.dir, 'backup'), join(tempDir(own), 'data')];
  copyDir(made.backup, backup);
  await disk.flush();
  await disk.breakSector(made.saved.bytes.subarray(0, 32));
  await disk.evict();
  await fails(['restore', backup, '--data-dir', dir], code.mismatch, /damaged or missing files: saved\n/);
  await succeed(['restore', backup, '--data-dir', dir, '--force']);
}));

test('subdirectories on other disks stay there, with their former data', async (t) => {
  const { top, dir, args } = copyHost(t);
  for (const name of ['blobs', 'raft', 'keys', 'logs']) {
    renameSync(join(dir, name), join(top, name));
    symlinkSync(join(top, name), join(dir, name));
  }
  const formerFiles = filesOf(dir);
  const { former } = lines((await succeed([...args, '--json'])).out)[0];
  assert.equal(former.length, 5);
  assert.deepEqual(filesOf(former[0]), formerFiles);
  assert.ok(existsSync(fileOf({ dir: top }, made.saved.hash)));

  const node = await startNode(t, { dir });
  await node.succeed(['cluster', 'recover', '--yes']);
  assert.equal(await node.output(['kv', 'get', 'motd']), 'saved');
  await node.succeed(['prune']);
  await assert.rejects(node.getBytes(made.later.hash), { status: 404 });
  await node.stop();
  assert.deepEqual(filesOf(former[0]), formerFiles);

  await succeed(['restore', former[0], '--data-dir', dir]);
  await node.restart();
  assert.deepEqual(await node.getBytes(made.later.hash), made.later.bytes);
});

test('root gives every file the owner of the data directory, and follows no planted link', AS_ROOT, async (t) => {
  const { top, dir, backup, args } = copyHost(t);
  execFileSync('chown', ['-R', '12345:12346', dir]);
  execFileSync('chown', ['-R', '65534:65534', backup]);
  execFileSync('chmod', ['-R', 'a+rX', backup]);
  rmSync(join(dir, 'lock'));
  writeFiles(top, { 'system/shadow': 'secret' });
  const plant = (path, uid) => {
    symlinkSync(join(top, 'system'), path);
    lchownSync(path, uid, uid);
    return path;
  };
  for (const [path, uid] of [[join(dir, 'imports'), 12345], [join(backup, 'logs'), 65534]]) {
    rmSync(path, { recursive: true, force: true });
    plant(path, uid);
    await failsWithoutChange(top, args, code.failed, /leads to a directory of another user/);
    rmSync(path);
  }

  plant(join(backup, 'extra'), 65534);
  assert.match((await succeed(args)).err, /links and special files are not restored: extra/);
  const others = execFileSync('find', [dir, '!', '-uid', '12345', '-o', '!', '-gid', '12346', '-o', '-perm', '/077']);
  assert.equal(others.toString(), '');
});

test('root gives the files of a volume its owner, unless that is root', AS_ROOT, async (t) => {
  const { top, dir, args } = copyHost(t);
  execFileSync('chown', ['-R', '12345:12345', dir]);
  for (const [name, owner] of [['blobs', '12346:12346'], ['keys', '0:0']]) {
    renameSync(join(dir, name), join(top, name));
    symlinkSync(join(top, name), join(dir, name));
    execFileSync('chown', ['-R', owner, join(top, name)]);
  }
  await succeed(args);
  const owners = (name) => [...new Set(execFileSync('find', [join(top, name), '-mindepth', '1',
    '-name', '.*', '-prune', '-o', '-printf', '%U:%G\\n'], { encoding: 'utf8' }).match(/.+/g))];
  assert.deepEqual([owners('blobs'), owners('keys'), statSync(join(dir, 'key')).uid],
    [['12346:12346'], ['12345:12345'], 12345]);
});

for (const [version, name] of [['0.5.0', 'e'], ['0.6.0', 'b']]) {
  test(`a backup of ${version} is restored`, { skip: lacking('b3sum') }, async (t) => {
    const backup = join(unpackReleased(tempDir(t), version, 'cluster'), 'backup', name);
    const [top, stored] = [tempDir(t), releasedData(version)];
    await succeed(['restore', backup, '--data-dir', join(top, name)]);
    assert.deepEqual(restoredFilesOf(join(top, name)), restoredFilesOf(backup));
    await checkAlone(await startMember(t, top, name, stored), name, stored);
  });
}

/** Restores the backup of a cluster's only member, and recovers its keys with the daemon `program`. */
async function recoverReleased(t, version, program) {
  const top = unpackReleased(tempDir(t), version, 'backup');
  await succeed(['restore', join(top, 'backup'), '--data-dir', join(top, 'data')]);
  const node = await startNode(t, { dir: join(top, 'data'), program });
  assert.deepEqual((await clusterOf(node)).members.map(({ id }) => id), [node.id]);
  await node.succeed(['cluster', 'recover', '--yes']);
  assert.equal(await node.output(['kv', 'get', 'motd']), 'saved');
  assert.deepEqual(await node.api('GET', '/images/web/1/disk'), pattern(100_000));
}

for (const version of ['0.8.0', '0.9.0']) test(`a backup of ${version} is restored`, (t) => recoverReleased(t, version));

const released = releasedPrograms('0.9.0');

test('a backup of 0.9.0 is also restored for that version', { skip: released.skip },
  (t) => recoverReleased(t, '0.9.0', released.firnd));
