// `firn get` onto a folder that exists: what it reads, replaces and deletes.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmodSync, existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync,
  truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { cacheEnv, code, program } from '../lib/cli.mjs';
import { writeFiles } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { fileScope, scoped, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const MiB = 1 << 20;
const scope = fileScope();
const [a, b] = await Promise.all([Firnd.start(scope), Firnd.start(scope)]);

const assertSame = (from, to) =>
  execFileSync('diff', ['-r', '--no-dereference', join(from, 'site'), join(to, 'site')]);
/** Every entry with its inode, mode and ctime. */
const snapshot = (dir) =>
  String(execFileSync('find', [dir, '-printf', '%P %i %m %C@\n'])).split('\n').sort();
const lines = (text) => text.split('\n').filter(Boolean).sort();

/** Sends and gets the folder "site" with these files. */
async function copied(t, files) {
  const [from, to] = [writeFiles(tempDir(t), files), tempDir(t)];
  const options = { cwd: to };
  const send = (...more) => a.output(['send', '-q', 'site', ...more], { cwd: from });
  const get = async (...args) => JSON.parse(await b.output(['get', '--json', ...args], options));
  const ticket = await send();
  await get(ticket);
  return { from, to, options, send, get, ticket };
}

/** The bytes that a command reads from files. A shell's counter includes its finished children. */
function bytesRead(args, { cwd }) {
  const words = [program, '--url', b.cliUrl, ...args];
  const child = execFileSync('sh', ['-c', '"$@" >/dev/null 2>&1 && cat /proc/$$/io', 'sh', ...words],
    { cwd, env: { ...process.env, ...cacheEnv } });
  return Number(/^rchar: (\d+)/.exec(child)[1]);
}

test('get reads and writes only the files that differ', async (t) => {
  // With more than 256 files, the node looks them up without opening them.
  const small = Object.fromEntries(Array.from({ length: 600 }, (_, i) => [`site/d/${i}`, `file ${i}`]));
  const { from, to, options, send, get, ticket } =
    await copied(t, { ...small, 'site/large': randomBytes(8 * MiB) });

  await t.test('a long list keeps its links, empty folders, modes and times', async (tt) => {
    const [source, cwd] = [writeFiles(tempDir(tt), small), tempDir(tt)];
    symlinkSync('d/1', join(source, 'site/link'));
    mkdirSync(join(source, 'site/empty'), 0o750);
    chmodSync(join(source, 'site/d/2'), 0o700);
    await b.succeed(['get', await a.output(['send', '-q', '--times', 'site'], { cwd: source })], { cwd });
    const describe = (dir) => lines(String(
      execFileSync('find', ['site', '-printf', '%p %y %m %T@ %l\n'], { cwd: dir })));
    assert.deepEqual(describe(cwd), describe(source));
  });

  await t.test('unchanged files are not read, except with --checksum', async () => {
    assert.ok(bytesRead(['get', ticket], options) < 4 * MiB);
    assert.ok(bytesRead(['get', '--checksum', ticket], options) > 8 * MiB);
    assert.equal((await get('--checksum', ticket)).same, 601);
  });

  await t.test('the other files keep their inode and ctime', async () => {
    const before = new Set(snapshot(to));
    writeFiles(from, { 'site/d/7': 'FILE 7', 'site/d/599': 'longer than before' });
    const got = await get('--force', await send());
    assert.deepEqual([got.written, got.same], [2, 599]);
    assert.ok(got.bytes_fetched < 100, `${got.bytes_fetched}`);
    assert.deepEqual(snapshot(to).filter((line) => !before.has(line)).map((line) => line.split(' ')[0]),
      ['site/d', 'site/d/599', 'site/d/7']);
    assertSame(from, to);
  });

  await t.test('a local edit is noticed, even with the same size and mtime', async (tt) => {
    const [path, times] = [join(to, 'site/d/7'), join(tempDir(tt), 'times')];
    execFileSync('touch', ['-r', path, times]);
    writeFileSync(path, 'mine 7');
    execFileSync('touch', ['-r', times, path]);
    chmodSync(join(to, 'site/d/8'), 0o600);
    const newest = await send();
    await b.fails(['get', newest], code.failed, /site\/d\/7: it already exists with different/, options);
    assert.equal((await get('--force', newest)).written, 1);
    assertSame(from, to);
    assert.equal(lstatSync(join(to, 'site/d/8')).mode, lstatSync(join(from, 'site/d/8')).mode);
  });
});

test('changes of modes and times', async (t) => {
  const { from, to, options, send, get } = await copied(t, { 'site/a': '1', 'site/d/b': '2' });
  const modeOf = (path) => lstatSync(join(to, path)).mode & 0o7777;

  await t.test('are listed by --dry-run with new empty folders, and counted afterwards', async () => {
    chmodSync(join(from, 'site/a'), 0o700);
    chmodSync(join(from, 'site/d'), 0o750);
    mkdirSync(join(from, 'site/empty'));
    symlinkSync('a', join(from, 'site/link'));
    const [ticket, before] = [await send(), snapshot(to)];
    const plan = async () => lines((await b.succeed(['get', '-f', '--dry-run', ticket], options)).out);
    assert.deepEqual(await plan(),
      ['create\tsite/empty/', 'create\tsite/link', 'update\tsite/a', 'update\tsite/d/']);
    assert.deepEqual(snapshot(to), before);
    assert.match((await b.succeed(['get', '-f', ticket], options)).err,
      /1 written, 2 with a new mode or time, 1 already up to date/);
    assert.deepEqual(await plan(), []);
  });

  await t.test('do not reach the other hard links', async () => {
    const describe = (dir) => lines(String(
      execFileSync('find', [dir, '!', '-type', 'd', '-printf', '%P %m %T@\n'])));
    execFileSync('cp', ['-al', 'site', 'backup'], options);
    chmodSync(join(to, 'site/d/b'), 0o600);
    const before = describe(join(to, 'backup'));
    chmodSync(join(from, 'site/a'), 0o755);
    utimesSync(join(from, 'site/d/b'), 1000, 1000);
    await get(await send('--times'));
    assert.deepEqual([modeOf('site/a'), modeOf('site/d/b')], [0o700, 0o600]);
    execFileSync('cp', ['-al', 'site', 'second'], options);
    await get('-f', await send('--times'));
    assert.deepEqual(describe(join(to, 'site')), describe(join(from, 'site')));
    assert.deepEqual(describe(join(to, 'backup')), before);
    assert.equal(modeOf('second/a'), 0o700);
  });
});

test('a file without a stored mode keeps its mode and owner, but no set-ID bit', async (t) => {
  const [from, cwd] = [tempDir(t), writeFiles(tempDir(t), { key: 'old' })];
  const path = join(cwd, 'key');
  // Without the privilege, the file keeps our own IDs.
  spawnSync('chown', ['1:1', path]);
  const { uid, gid } = lstatSync(path);
  for (const [content, mode] of [['old', 0o600], ['new', 0o600], ['newer', 0o6750]]) {
    chmodSync(path, mode);
    await b.succeed(['add', 'key'], { cwd: writeFiles(from, { key: content }) });
    await b.succeed(['get', '-f', 'key'], { cwd });
    const now = lstatSync(path);
    assert.deepEqual([readFileSync(path, 'utf8'), now.mode & 0o7777, now.uid, now.gid],
      [content, mode & 0o777, uid, gid]);
  }
});

test('--checksum does not read the holes of a sparse file', async (t) => {
  const { from, to, options, send, get } = await copied(t, { 'site/first': '1' });
  const poke = (dir, name, mib) => execFileSync('dd',
    [`of=${join(dir, 'site', name)}`, 'bs=1M', `seek=${mib}`, 'conv=notrunc', 'status=none'], { input: 'data' });
  for (const [name, size] of [['disk', 4096 * MiB], ['step', 16 * MiB], ['odd', 48 * MiB + 5]]) {
    writeFileSync(join(from, 'site', name), '');
    truncateSync(join(from, 'site', name), size);
  }
  poke(from, 'disk', 1000);
  const ticket = await send();
  await get(ticket);
  assert.ok(bytesRead(['get', '--checksum', ticket], options) < 8 * MiB);
  poke(to, 'disk', 3000);
  await b.fails(['get', '--checksum', ticket], code.failed, /site\/disk: it already exists/, options);
});

test('a large file is updated from the file of a node with a Unix socket', (t) => scoped(async (inner) => {
  const socket = join(tempDir(inner, '/tmp'), 'firn.sock');
  const node = await Firnd.start(inner, { args: [`--http.listen=127.0.0.1:0,unix:${socket}`] });
  const large = Buffer.concat([randomBytes(2 * MiB)], 64 * MiB);
  const [from, to] = [tempDir(t), tempDir(t)];
  for (const version of ['old', 'new']) {
    large.write(version, MiB);
    writeFiles(from, { 'site/large': large, [`site/${version}`]: version });
    await node.output(['get', '--delete', await a.output(['send', '-q', 'site'], { cwd: from })], { cwd: to });
    assertSame(from, to);
    rmSync(join(from, 'site', version));
  }
}));

test('--delete makes the folder equal to that of the sender', async (t) => {
  const { from, to, options, send, get } = await copied(t, {
    'site/same': '1', 'site/changed': '2', 'site/removed': '3', 'site/old/deep/file': '4',
    'site/was-file': '5', 'site/was-folder/file': '6', 'site/emptied/file': '7' });
  for (const name of ['removed', 'old', 'was-file', 'was-folder', 'emptied/file']) {
    rmSync(join(from, 'site', name), { recursive: true });
  }
  writeFiles(from, { 'site/changed': 'new', 'site/was-file/file': '8', 'site/was-folder': '9',
    'site/linked/file': '10' });
  symlinkSync('same', join(from, 'site/link'));
  writeFiles(to, { 'beside/file': 'mine', 'site/added': 'mine', 'site/.gone.firn-part': '' });
  symlinkSync('../beside', join(to, 'site/linked'));
  symlinkSync('../beside', join(to, 'site/way-out'));
  chmodSync(join(to, 'site/old/deep'), 0o555);
  const ticket = await send();

  await t.test('--dry-run lists the changes, and makes none', async () => {
    const before = snapshot(to);
    const planned = await b.succeed(['get', '--delete', '--dry-run', ticket], options);
    assert.deepEqual(lines(planned.out), [
      ...['link', 'linked/file', 'was-file/file', 'was-folder'].map((path) => `create\tsite/${path}`),
      ...['added', 'emptied/file', 'linked', 'old/', 'old/deep/', 'old/deep/file', 'removed', 'was-file',
        'was-folder/', 'was-folder/file', 'way-out'].map((path) => `delete\tsite/${path}`),
      'replace\tsite/changed']);
    assert.match(planned.err, /5 to write, 11 to delete, 1 already up to date/);
    await b.fails(['get', '--dry-run', ticket], code.failed, /would not be written/, options);
    assert.equal((await get('--dry-run', ticket, '-o', 'new')).written, 6);
    assert.deepEqual(snapshot(to), before);
  });

  await t.test('without --delete, nothing is deleted', async () => {
    await b.fails(['get', '--force', ticket], code.failed, /was-folder: a folder already has/, options);
    assert.ok(existsSync(join(to, 'site/removed')) && existsSync(join(to, 'site/was-folder/file')));
  });

  await t.test('links are not followed, and entries beside the folder remain', async () => {
    assert.equal((await get('--delete', ticket)).deleted, 11);
    assertSame(from, to);
    assert.equal(readFileSync(join(to, 'beside/file'), 'utf8'), 'mine');
    assert.match((await b.succeed(['get', '--delete', ticket], options)).err, /: already up to date/);
  });

  await t.test('a top-level entry of another kind remains', async (tt) => {
    const cwd = writeFiles(tempDir(tt), { 'mine/file': 'mine', 'notes/file': 'mine' });
    symlinkSync('mine', join(cwd, 'site'));
    writeFiles(from, { notes: 'a file' });
    const before = snapshot(cwd);
    await b.fails(['get', '--delete', await send('notes')], code.failed, /not written: notes/, { cwd });
    assert.deepEqual(snapshot(cwd), before);
  });

  await t.test('both options are refused where no folder is written', async () => {
    const single = await a.output(['send', '-q', 'site/same'], { cwd: from });
    for (const args of [['--dry-run', single, '-o', 'file'], ['--delete', '--keep', ticket]]) {
      await b.fails(['get', ...args], code.usage, /apply only when files are written/, options);
    }
    assert.ok(!existsSync(join(to, 'file')));
  });
});

test('files in the target save the download of moved, grown and renumbered files', async (t) => {
  const [moved, grown, kept, gone, linked, secret] = Array.from({ length: 6 }, () => randomBytes(MiB));
  const longer = (bytes) => Buffer.concat([bytes, Buffer.from('more')]);
  const to = writeFiles(tempDir(t), { 'site/incoming/a.deb': moved, 'site/log': grown, 'site/build-1.iso': kept,
    'site/v9/disk.img': gone, 'site/dump-1.sql': secret, 'outside/b.deb': linked });
  symlinkSync('../outside', join(to, 'site/link'));
  chmodSync(join(to, 'site/dump-1.sql'), 0o600);
  const files = { 'site/build-1.iso': kept };
  async function download(more) {
    const from = writeFiles(tempDir(t), Object.assign(files, more));
    const ticket = await a.output(['send', '-q', 'site'], { cwd: from });
    const received = async () => (await b.api('GET', '/transfers?limit=1000')).items
      .reduce((sum, transfer) => sum + transfer.bytes_fetched, 0);
    const before = await received();
    await b.succeed(['get', '--force', ticket], { cwd: to });
    for (const [path, bytes] of Object.entries(files)) assert.ok(readFileSync(join(to, path)).equals(bytes), path);
    return await received() - before;
  }

  const saved = await download({ 'site/pool/a.deb': moved, 'site/log': longer(grown),
    'site/build-2.iso': longer(kept), 'site/v10/disk.img': longer(gone) });
  assert.ok(saved < MiB / 4, `${saved}`);
  // A link is not followed, and a private file does not reach the node.
  const whole = await download({ 'site/b.deb': linked, 'site/dump-2.sql': longer(secret) });
  assert.ok(whole >= 2 * MiB, `${whole}`);
});

test('--delete does not enter a mount point', (t) => scoped(async (inner) => {
  const { to, options, ticket } = await copied(inner, { 'site/listed/file': '1' });
  const other = writeFiles(tempDir(inner), { file: '1', precious: 'mine' });
  for (const name of ['listed', 'old/mounted']) {
    const dir = join(to, 'site', name);
    mkdirSync(dir, { recursive: true });
    if (spawnSync('mount', ['--bind', other, dir]).status !== 0) return t.skip('nothing can be mounted here');
    inner.after(() => execFileSync('umount', ['-l', dir]));
  }
  const got = await b.fails(['get', '--delete', ticket], code.failed, /1 entry could not be deleted/, options);
  assert.match(got.err, /not deleted: site\/old\/mounted\/: it is a mount point/);
  return assert.deepEqual(readdirSync(other).sort(), ['file', 'precious']);
}));

for (const victim of ['receiving client', 'sending node']) {
  test(`after kill -9 of the ${victim}, each file is old or new, and the same command finishes`, async (t) => {
    const version = () => Object.fromEntries([['site/large', randomBytes(4 * MiB)],
      ...Array.from({ length: 20 }, (_, i) => [`site/d/${i}`, randomBytes(1000)])]);
    const [old, fresh] = [version(), version()];
    const { from, to, options, send, get } = await copied(t, old);
    writeFiles(from, fresh);
    const ticket = await send();

    // At this rate the transfer cannot end before the deadline of the wait.
    const slow = b.spawn(['get', '--force', '--max-rate', '30kB/s', ticket], options);
    await until('the large file is being written', () => existsSync(join(to, 'site/.large.firn-part')));
    if (victim === 'sending node') {
      await a.killAndRestart({ samePort: true });
    } else {
      slow.kill('SIGKILL');
      await slow.done;
    }
    for (const path of Object.keys(old)) {
      const bytes = readFileSync(join(to, path));
      assert.ok(bytes.equals(old[path]) || bytes.equals(fresh[path]), path);
    }

    for (const { id, state } of (await b.api('GET', '/transfers')).items) {
      if (state === 'running') await b.api('PATCH', `/transfers/${id}`, { json: { max_bps: 0 } });
    }
    await slow.done;
    await get('--force', ticket);
    assertSame(from, to);
  });
}
