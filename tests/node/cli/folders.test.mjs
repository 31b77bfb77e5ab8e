// Realistic folders: unreadable entries, modification times, and targets that are small or
// refuse some entries.
import assert from 'node:assert/strict';
import { execFile, execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { chmodSync, copyFileSync, lstatSync, mkdirSync, readdirSync, readFileSync, rmSync,
  symlinkSync, truncateSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream';
import { test } from 'node:test';

import { code, program } from '../lib/cli.mjs';
import { recordRun } from '../lib/cli_runs.mjs';
import { writeFiles } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { Iroh035 } from '../lib/iroh.mjs';
import { scoped, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const MiB = 1 << 20;

const listed = (dir) => readdirSync(dir, { recursive: true }).sort();

/** Run the client as a user to whom permissions apply, after the shell commands `before`. */
function asUser(t, node, cwd, args, before = '') {
  const copy = join(tempDir(t), 'firn');
  copyFileSync(program, copy);
  for (const dir of [dirname(copy), cwd]) chmodSync(dir, 0o777);
  // In a user namespace there is only one user, who can give up the capabilities.
  const drop = process.getuid() === 0 ? 'setpriv --bounding-set=-all --inh-caps=-all' : '';
  const words = ['--url', node.url(''), ...args];
  return new Promise((resolve) => {
    recordRun([program, ...words],
      execFile('sh', ['-c', `${before} exec ${drop} "$0" "$@"`, copy, ...words], { cwd },
        (error, out, err) => resolve({ code: error?.code ?? 0, out: out.trim(), err })));
  });
}

const succeeds = (...command) => spawnSync(command[0], command.slice(1)).status === 0;

/** A mounted folder, or undefined. */
function mount(scope, how) {
  const dir = tempDir(scope);
  if (!how(dir)) return undefined;
  scope.after(() => execFileSync('umount', ['-l', dir]));
  return dir;
}

const smallDisk = (scope, bytes) =>
  mount(scope, (dir) => succeeds('mount', '-t', 'tmpfs', '-o', `size=${bytes}`, 'tmpfs', dir));

test('send handles unreadable and excluded entries', async (t) => {
  const node = await Firnd.start(t);
  const pathsOf = async (hash) =>
    (await node.api('GET', `/collections/${hash}`)).items.map((entry) => entry.path).sort();

  await t.test('an unreadable entry is named, with the options that leave it out', async (tt) => {
    const cwd = writeFiles(tempDir(tt), { 'disk/notes': 'text', 'disk/secret': 'text' });
    mkdirSync(join(cwd, 'disk/lost+found'), 0);
    chmodSync(join(cwd, 'disk/secret'), 0);
    for (const command of ['send', 'add']) {
      const run = (...args) => asUser(tt, node, cwd, [command, ...args, 'disk']);
      const refused = await run('-q');
      assert.deepEqual([refused.code, refused.out], [code.failed, '']);
      assert.match(refused.err, /disk\/secret \(Permission denied\) and 1 more cannot be read/);
      assert.match(refused.err, /--skip-unreadable or --exclude/);
      assert.match((await run('--skip-unreadable')).err, /not sent: disk\/lost\+found: Permission/);
      for (const options of [['--skip-unreadable'], ['--exclude', 'lost+found', '--exclude=secret']]) {
        const got = await run('--json', ...options);
        assert.equal(got.code, code.ok, got.err);
        assert.deepEqual(await pathsOf(JSON.parse(got.out).hash), ['disk/notes']);
      }
    }
    const files = await asUser(tt, node, cwd, ['add', '--skip-unreadable', 'disk/secret', 'disk/notes']);
    assert.equal(files.code, code.ok, files.err);
    assert.match(files.out, /^\w{64} {2}disk\/notes$/);
  });

  await t.test('a file that fails while it is read can be skipped too', async (tt) => {
    const cwd = writeFiles(tempDir(tt), { notes: 'text' });
    const args = ['send', '--json', 'notes', '/proc/self/mem'];
    const refused = await node.cli(args, { cwd });
    assert.match(refused.err, /mem: Input\/output error\n.*--skip-unreadable/);
    const { hash } = JSON.parse(await node.output([...args, '--skip-unreadable'], { cwd }));
    assert.deepEqual(await pathsOf(hash), ['notes']);
  });

  await t.test('what will not arrive is noted, one line each', async (tt) => {
    const cwd = writeFiles(tempDir(tt), { 'odd/kept': 'text', 'top\nline': 'text' });
    symlinkSync('../../out', join(cwd, 'odd/u\np'));
    execFileSync('mkfifo', [join(cwd, 'odd/new\nline')]);
    const errorOf = async (...args) => (await node.cli(args, { cwd })).err;
    const notes = await errorOf('send', 'odd');
    assert.match(notes, /^not sent: odd\/new\\x0aline: /im);
    assert.match(notes, /^receivers may skip odd\/u\\x0ap: the link points outside/m);
    await node.fails(['send', '--skip-unreadable', 'odd', 'top\nline'], code.failed, /top\\x0aline .*control character.*nothing was stored/, { cwd });
    assert.match(await errorOf('add', 'odd', '--exclude', 'odd'), /not added: odd: it matches/);
  });

  await t.test('** in a pattern of --exclude crosses folders', async (tt) => {
    const keys = ['p/certs/a.key', 'p/certs/live/b.key', 'p/certs/live/www/c.key'];
    const all = [...keys, 'p/certs/live/www/c.pem', 'p/d.key', 'p/certs2/e.key'].sort();
    const cwd = writeFiles(tempDir(tt), Object.fromEntries(all.map((path) => [path, path])));
    for (const [pattern, ...gone] of [
      ['certs/**/*.key', ...keys], ['/certs/**.key', ...keys], ['**/certs/**/**/?.key', ...keys],
      ['certs/*/*.key', keys[1]], ['ce**/c.key', keys[2]], ['/*/**/b.key', keys[1]], ['/live/**'], ['certs/\\**'],
    ]) {
      const hash = await node.output(['add', '-q', '--exclude', pattern, 'p'], { cwd });
      assert.deepEqual((await pathsOf(hash)).sort(), all.filter((path) => !gone.includes(path)), pattern);
    }
    await node.fails(['add', 'p', '--exclude', './p/certs/**'], code.usage, /does not apply to \S+\/p\/certs\//, { cwd });
    const { err } = await node.succeed(['add', 'p', '--exclude', './p/none/**', '--exclude', './d.key', '--exclude', '*.tmp'], { cwd });
    assert.deepEqual(err.match(/--exclude \S+ matches nothing/g), ['--exclude ./p/none/** matches nothing']);
  });

  await t.test('--exclude takes names, ends of paths, and paths from the top', async (tt) => {
    const all = ['p/a.tmp', 'p/build/x', 'p/keep', 'p/src/b.tmp', 'p/src/build', 'p/src/keep'];
    const cwd = writeFiles(tempDir(tt), Object.fromEntries(all.map((path) => [path, path])));
    for (const [pattern, ...gone] of [
      ['*.tmp', 'p/a.tmp', 'p/src/b.tmp'], ['build', 'p/build/x', 'p/src/build'],
      ['build/', 'p/build/x'], ['/*.tmp', 'p/a.tmp'], ['./build', 'p/build/x'],
      ['src/build', 'p/src/build'], ['p/build', 'p/build/x'], ['uild'],
    ]) {
      const hash = await node.output(['add', '-q', '--exclude', pattern, 'p'], { cwd });
      assert.deepEqual(await pathsOf(hash), all.filter((path) => !gone.includes(path)), pattern);
    }
    assert.match(await node.output(['add', '--exclude=*.tmp', 'p/a.tmp', 'p/keep'], { cwd }),
      /^\w{64} {2}p\/keep$/);
  });
});

test('modification times and file names are preserved', async (t) => {
  const [a, b] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const from = writeFiles(tempDir(t), { 'photos/trip/1.jpg': 'one', 'photos/2.jpg': 'two' });
  symlinkSync('2.jpg', join(from, 'photos/best'));
  const paths = listed(from);
  paths.forEach((path, i) => execFileSync('touch',
    ['-h', '-d', `${1965 + 10 * i}-07-01 12:00:00.123456789`, join(from, path)]));
  const timeOf = (...path) => lstatSync(join(...path), { bigint: true }).mtimeNs;
  const assertTimes = (dir) => assert.deepEqual(paths.map((path) => timeOf(dir, path)),
    paths.map((path) => timeOf(from, path)));

  await t.test('--times keeps those of files, folders and links', async (tt) => {
    const to = tempDir(tt);
    await b.succeed(['get', await a.output(['send', '-q', 'photos'], { cwd: from })], { cwd: to });
    assert.notEqual(timeOf(to, 'photos/2.jpg'), timeOf(from, 'photos/2.jpg'));
    const line = await a.output(['send', '--times', 'photos'], { cwd: from });
    await b.succeed(['get', line], { cwd: to });
    assertTimes(to);
    const hash = await b.output(['get', line, '-o', 'new'], { cwd: to });
    assertTimes(join(to, 'new'));
    const tar = await b.api('GET', `/collections/${hash}?format=tar`);
    execFileSync('tar', ['-x', '--warning=no-timestamp', '-C', to], { input: tar });
    assert.equal(timeOf(to, 'photos/2.jpg') / 10n ** 9n, timeOf(from, 'photos/2.jpg') / 10n ** 9n);
  });

  await t.test('add --times keeps that of a single file, also with -o', async (tt) => {
    const to = tempDir(tt);
    await a.succeed(['add', '--times', 'photos/2.jpg'], { cwd: from });
    await a.succeed(['get', '2.jpg', '-o', 'other.jpg'], { cwd: to });
    assert.equal(timeOf(to, 'other.jpg'), timeOf(from, 'photos/2.jpg'));
  });

  await t.test('in a script only a ticket with a name writes a file', async (tt) => {
    const to = tempDir(tt);
    const hash = await a.output(['add', '-q', 'photos/trip/1.jpg'], { cwd: from });
    await b.succeed(['get', await a.output(['ticket', hash], { cwd: from })], { cwd: to });
    assert.deepEqual(listed(to), []);
    assert.equal(await b.output(
      ['get', await a.output(['ticket', '--named', hash], { cwd: from })], { cwd: to }), hash);
    assert.equal(readFileSync(join(to, '1.jpg'), 'utf8'), 'one');
  });

  await t.test('the name of a ticket outlives a kill during its transfer', async (tt) => {
    const node = await Firnd.start(tt);
    const { hash } = await a.api('PUT', '/blobs?name=film.mkv', { body: randomBytes(12 * MiB) });
    const { id } = await node.startTransfer(
      { ticket: await a.ticket(hash, { named: true }), max_bps: 200_000 });
    await until('the part has the name', async () => (await node.blobs()).items[0]?.names.length);
    await node.killAndRestart();
    await node.api('PATCH', `/transfers/${id}`, { json: { max_bps: 0 } });
    assert.equal((await node.ended(id)).state, 'completed');
    assert.deepEqual((await node.status(hash)).names, ['film.mkv']);
  });

  await t.test('stock iroh reads such a ticket and such a collection', async (tt) => {
    const iroh = await Iroh035.start(tt);
    const { hash, ticket } = JSON.parse(await a.output(['send', '--json', '--times', 'photos'], { cwd: from }));
    const to = join(tempDir(tt), 'out');
    await iroh.download(ticket);
    await iroh.exportCollection(hash, to);
    assert.equal(readFileSync(join(to, 'photos/trip/1.jpg'), 'utf8'), 'one');
  });
});

test('a failing entry does not prevent the others from being written', async (t) => {
  const node = await Firnd.start(t);

  await t.test('a folder that is not writable, and a file that is too large', async (tt) => {
    const from = writeFiles(tempDir(tt),
      { 'old/file': 'a', 'new/large': randomBytes(MiB), 'new/small': 'b' });
    const to = tempDir(tt);
    mkdirSync(join(to, 'old'), 0o555);
    const ticket = await node.output(['send', '-q', 'old', 'new'], { cwd: from });
    const got = await asUser(tt, node, to, ['get', ticket], 'trap "" XFSZ; ulimit -f 100;');
    assert.equal(got.code, code.failed);
    assert.match(got.err, /not written: old\/file: permission denied/);
    assert.match(got.err, /not written: new\/large: the file is too large for the file system/);
    assert.doesNotMatch(got.err, /--force/);
    assert.deepEqual(listed(to), ['new', 'new/small', 'old']);
  });

  await t.test('long names that begin alike', async (tt) => {
    const from = writeFiles(tempDir(tt), Object.fromEntries(Array.from({ length: 16 },
      (_, i) => [`long/${'n'.repeat(250)}${i}`, randomBytes(200_000)])));
    const to = tempDir(tt);
    await node.succeed(['get', await node.output(['send', '-q', 'long'], { cwd: from })], { cwd: to });
    execFileSync('diff', ['-r', from, to]);
  });

  await t.test('a link, a colon and names that differ in case, on exFAT',
    { skip: lacking('mkfs.exfat') }, (tt) => scoped(async (scope) => {
    const image = join(writeFiles(tempDir(scope), { image: '' }), 'image');
    truncateSync(image, 16 * MiB);
    const stick = mount(scope, (dir) => succeeds('mkfs.exfat', image) &&
      ['exfat', 'exfat-fuse'].some((type) => succeeds('mount', '-t', type, '-o', 'loop', image, dir)));
    if (!stick) return tt.skip('exFAT cannot be mounted here');
    const from = writeFiles(tempDir(scope), {
      'p/12:30.txt': 'a', 'p/a:b/inner': 'b', 'p/Case': 'c', 'p/case': 'd', 'p/z/good': 'e', 'q:/x': 'f',
    });
    symlinkSync('z/good', join(from, 'p/link'));
    const ticket = await node.output(['send', '-q', '--times', 'p', 'q:'], { cwd: from });
    const got = await node.fails(['get', '--force', ticket], code.failed,
      /not written: p\/12:30.txt: the file system does not allow the name/, { cwd: stick });
    assert.match(got.err, /not written: p\/link: the file system does not support links/);
    assert.match(got.err, /not written: p\/[Cc]ase: another file already has that name/);
    assert.deepEqual(listed(stick).map((path) => path.toLowerCase()).sort(),
      ['p', 'p/case', 'p/z', 'p/z/good']);

    // The old spelling names the same files, so a late deletion would remove the new ones.
    const renamed = await node.output(['send', '-q', 'p'], { cwd: writeFiles(tempDir(scope), { 'p/CASE': 'c', 'p/Z/good': 'e' }) });
    await node.succeed(['get', '--delete', renamed], { cwd: stick });
    return assert.deepEqual(listed(stick).sort(), ['p', 'p/CASE', 'p/Z', 'p/Z/good']);
  }));
});

test('get checks the free space first', (t) => scoped(async (scope) => {
  const [shared, stick] = [smallDisk(scope, 32 * MiB), smallDisk(scope, 8 * MiB)];
  if (!shared || !stick) return t.skip('nothing can be mounted here');
  const [a, b, tight] = await Promise.all([Firnd.start(scope), Firnd.start(scope),
    Firnd.start(scope, { dir: join(shared, 'node') })]);
  const from = writeFiles(tempDir(scope), {
    video: randomBytes(18 * MiB), huge: randomBytes(33 * MiB),
    ...Object.fromEntries([1, 2, 3, 4].map((i) => [`photos/${i}`, randomBytes(3 * MiB)])),
  });
  const send = async (name, ...options) =>
    JSON.parse(await a.output(['send', '--json', ...options, name], { cwd: from }));
  async function refused(node, cwd, ...args) {
    const before = listed(cwd);
    const got = await node.cli(['get', ...args], { cwd });
    assert.equal(got.code, code.failed, got.err);
    assert.deepEqual(listed(cwd), before);
    return got.err;
  }
  const assertNotFetched = async (node) =>
    assert.ok((await node.api('GET', '/storage')).used < MiB, 'the files were not fetched');
  const home = join(shared, 'home');
  mkdirSync(home);

  await t.test("a file that fits once, but not beside the node's copy", async () => {
    const { ticket } = await send('video');
    for (const options of [[], ['-o', 'film']])
      assert.match(await refused(tight, home, ticket, ...options),
        /needs 18\.0 MiB in .* \([\d.]+ MiB free\), and the node's copy needs 18\.0 MiB on the same disk/);
    await assertNotFetched(tight);
  });

  await t.test('a folder that does not fit into the target', async () => {
    assert.match(await refused(b, stick, (await send('photos')).ticket),
      /needs 12\.0 MiB in this folder \(8\.00 MiB free\), and the node's copy needs 12\.0 MiB in its store/);
    await assertNotFetched(b);
  });

  await t.test('a file that does not fit into the node', async (tt) => {
    const { hash, ticket } = await send('huge');
    for (const what of [ticket, await a.ticket(hash, { sequence: true })])
      assert.match(await refused(tight, tempDir(tt), what),
        /needs 33\.0 MiB in .* copy needs 33\.0 MiB in its store \([\d.]+ MiB free\)\n.*firn rm/);
  });

  await t.test('without a size in the ticket, the transfer stops once the size is known', async () => {
    const { hash } = await send('huge');
    const blob = await a.output(['add', '-q', 'video'], { cwd: from });
    // At this rate either transfer would take minutes.
    for (const args of [[await a.ticket(hash, { sequence: true })], [await a.ticket(blob), '-o', 'film']]) {
      assert.match(await refused(b, stick, ...args, '--max-rate', '200kB/s'), /needs (33|18)\.0 MiB in/);
      assert.equal((await b.api('GET', '/transfers')).items[0].state, 'cancelled');
    }
    assert.match(await refused(a, stick, blob, '-o', 'film'), /copy takes 18\.0 MiB/);
  });

  return t.test('files that are there or are replaced are not counted twice', async () => {
    writeFiles(from, Object.fromEntries([1, 2, 3].map((i) => [`set/${i}`, randomBytes(1.9 * MiB | 0)])));
    await b.succeed(['get', (await send('set')).ticket], { cwd: stick });
    writeFiles(from, { 'set/new': randomBytes(MiB / 8) });
    await b.succeed(['get', (await send('set')).ticket], { cwd: stick });
    writeFiles(from, { 'set/1': randomBytes(MiB), 'set/2': randomBytes(MiB), 'set/3': randomBytes(MiB / 8) });
    await b.succeed(['get', '--force', (await send('set')).ticket], { cwd: stick });
    execFileSync('diff', ['-r', join(from, 'set'), join(stick, 'set')]);
  });
}));

test('-o keeps a folder with one file a folder, and a single file a file', async (t) => {
  const node = await Firnd.start(t);
  const cwd = tempDir(t);
  const read = (path) => readFileSync(join(cwd, path), 'utf8');
  writeFiles(cwd, { 'reports/june': 'june', 'motd': 'hello', 'taken': 'mine' });
  for (const name of ['reports', 'motd']) await node.succeed(['send', name], { cwd });
  for (const [name, to] of [['reports', 'a'], ['reports', 'b/'], ['motd', 'c'], ['motd', 'd/']])
    await node.succeed(['get', name, '-o', to], { cwd });
  assert.deepEqual(['a/reports/june', 'b/reports/june', 'c', 'd/motd'].map(read),
    ['june', 'june', 'hello', 'hello']);
  assert.equal(await node.output(['get', 'reports', '-o', '-']), 'june');
  assert.notEqual((await node.cli(['get', 'reports', '-o', 'taken'], { cwd })).code, code.ok);
  assert.equal(read('taken'), 'mine');
});

test('a file that vanishes during firn send is skipped with a note', async (t) => {
  const proxy = createServer();
  await once(proxy.listen(0, '127.0.0.1'), 'listening');
  t.after(() => proxy.close());
  const host = `127.0.0.1:${proxy.address().port}`;
  const node = await Firnd.start(t, { args: [`--http.allowed_hosts=${host}`] });
  const cwd = tempDir(t);
  // These files occupy all connections, so the client opens the other two only after it has connected.
  const kept = Array.from({ length: 32 }, (_, i) => `logs/kept${i}`).sort();
  writeFiles(cwd, { ...Object.fromEntries(kept.map((path) => [path, randomBytes(MiB / 2)])),
    'logs/large': randomBytes(MiB), 'logs/small': 'small' });
  // The client connects only after it has listed the folder.
  const { hostname, port } = new URL(node.url(''));
  proxy.on('connection', (client) => {
    for (const name of ['large', 'small']) rmSync(join(cwd, 'logs', name), { force: true });
    pipeline(client, connect(Number(port), hostname), client, () => {});
  });
  const { err } = await node.succeed(['send', 'logs'], { cwd, url: `http://${host}` });
  assert.match(err, /not sent: logs\/large: was removed in the meantime/);
  assert.match(err, /not sent: logs\/small: was removed in the meantime/);
  await node.succeed(['get', 'logs', '-o', 'copy'], { cwd });
  assert.deepEqual(listed(join(cwd, 'copy')), ['logs', ...kept]);
});
