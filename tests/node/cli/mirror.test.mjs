// A mirror that `firn get --delete` keeps: what protects it, and how it compares with one that rsync keeps.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { chmodSync, linkSync, lstatSync, mkdirSync, readdirSync, readFileSync, readlinkSync, renameSync,
  rmSync, symlinkSync, utimesSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { cacheEnv, code, program } from '../lib/cli.mjs';
import { startCluster } from '../lib/cluster.mjs';
import { random, writeFiles } from '../lib/content.mjs';
import { lacking } from '../lib/installed.mjs';
import { fileScope, scoped, tempDir } from '../lib/scope.mjs';

const MiB = 1 << 20;
const scope = fileScope();
const [a, b] = await startCluster(scope, 2, { options: { args: ['--files.copies=1'] } });

/** Each path below `dir`, with its kind, mode, and time and content or target. */
function describe(dir, prefix = '', found = new Map()) {
  for (const name of readdirSync(join(dir, prefix))) {
    const path = join(prefix, name);
    const stat = lstatSync(join(dir, path));
    const mode = (stat.mode & 0o7777).toString(8);
    if (stat.isDirectory()) describe(dir, path, found.set(path, `folder ${mode}`));
    else if (stat.isSymbolicLink()) found.set(path, `link ${readlinkSync(join(dir, path))}`);
    else found.set(path, `file ${mode} ${stat.mtimeMs} ${createHash('sha1').update(readFileSync(join(dir, path))).digest('hex')}`);
  }
  return found;
}

const names = (dir) => [...describe(dir).keys()].sort();

/** Sends a folder "site" with exactly these files, and gives its ticket. */
const release = (t, files) => a.output(['send', '-q', 'site'], { cwd: writeFiles(tempDir(t), files) });

test('an update that times out has deleted nothing', async (t) => {
  const cwd = writeFiles(tempDir(t), { 'site/app.1.js': 'old' });
  const ticket = await release(t, { 'site/app.2.js': randomBytes(MiB) });
  await b.fails(['get', '--delete', '--max-rate', '30kB/s', '--timeout', '1', ticket], code.timeout, /./, { cwd });
  assert.deepEqual(names(cwd), ['site', 'site/app.1.js']);
});

test('deletions come first only if that makes the update fit', (t) => scoped(async (inner) => {
  const cwd = tempDir(inner);
  if (spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=4m', 'disk', cwd]).status !== 0) return t.skip('nothing can be mounted here');
  inner.after(() => execFileSync('umount', ['-l', cwd]));
  writeFiles(cwd, { 'site/old': randomBytes(3 * MiB), 'site/kind/file': 'in the way' });
  const before = describe(cwd);
  await b.fails(['get', '--delete', await release(t, { 'site/kind': randomBytes(5 * MiB) })], code.failed, /not enough free space/, { cwd });
  assert.deepEqual(describe(cwd), before);

  // The node has another disk, so the download still precedes the deletions.
  const next = await release(t, { 'site/new': randomBytes(3 * MiB) });
  await b.fails(['get', '--delete', '--max-rate', '30kB/s', '--timeout', '1', next], code.timeout, /./, { cwd });
  assert.deepEqual(describe(cwd), before);
  const { err } = await b.succeed(['get', '--delete', next], { cwd });
  assert.match(err, /Deleting first/);
  assert.deepEqual(names(cwd), ['site', 'site/new']);

  // A name has no size, and the node lacks the identical file, so it fetches the others one by one.
  const getByName = async (large) => {
    const same = randomBytes(10);
    writeFiles(cwd, { 'site/same': same });
    const tag = `site-${large}`;
    await a.output(['send', '-q', 'site', '--tag', tag], { cwd: writeFiles(tempDir(t), { 'site/same': same, 'site/last': randomBytes(large) }) });
    return b.cli(['get', '--delete', tag, '-o', cwd]);
  };
  assert.equal((await getByName(5 * MiB)).code, code.failed);
  assert.deepEqual(names(cwd), ['site', 'site/new', 'site/same']);
  assert.match((await getByName(3 * MiB)).err, /Deleting first/);
  return assert.deepEqual(names(cwd), ['site', 'site/last', 'site/same']);
}));

test('--max-delete and a folder without files refuse before any change', async (t) => {
  const [from, cwd] = [tempDir(t), writeFiles(tempDir(t), { 'site/a': '1', 'site/d/b': '2' })];
  mkdirSync(join(from, 'site'), 0o700);
  const { out } = await a.succeed(['send', '-q', 'site', 'other'], { cwd: writeFiles(from, { other: '' }) });
  const before = describe(cwd);
  await b.fails(['get', '--delete', '--max-delete', '3', out.trim()], code.failed, /folder site has no files.*--force/s, { cwd });
  for (const limit of ['0', '2'])
    await b.fails(['get', '--delete', '--max-delete', limit, out.trim()], code.failed, /would delete 3 entries/, { cwd });
  await b.fails(['get', '--max-delete', '5', out.trim()], code.usage, /needs --delete/, { cwd });
  assert.deepEqual(describe(cwd), before);
  await b.succeed(['get', '--delete', '--force', '--max-delete', '3', out.trim()], { cwd });
  assert.deepEqual(names(cwd), ['other', 'site']);
  await b.succeed(['get', '--delete', out.trim()], { cwd });
});

test('the command that send prints protects the excluded paths', async (t) => {
  const from = writeFiles(tempDir(t), { 'src/site/index': 'new', 'src/site/.env': 'test', "src/site/bob's/x": '', 'src/site/up/test': '' });
  const cwd = writeFiles(tempDir(t), { 'site/stale': '', 'site/.env': 'mine', "site/bob's/y": '', 'site/up/mine': '' });
  const savedOnWindows = "\ufeff.env\r\nbob's/ \r";
  const { err } = await a.succeed(['send', join(from, 'src/site'), '--exclude', savedOnWindows, '--exclude', join(from, 'src/site/up')]);
  assert.match(err, /\.env.*" has stray white space/);
  const [, words] = /^ {2}firn (get --delete .*)$/m.exec(err);
  execFileSync('sh', ['-c', `"$0" --url "$1" -q ${words}`, program, b.cliUrl], { cwd, env: { ...process.env, ...cacheEnv } });
  assert.deepEqual(names(cwd), ['site', 'site/.env', "site/bob's", "site/bob's/y", 'site/index', 'site/up', 'site/up/mine']);

  // An excluded path is not written either, and a pattern may begin with the target.
  const whole = await a.output(['send', '-q', 'src/site'], { cwd: from });
  const plan = await b.succeed(['get', '--delete', '-n', whole, ...['/site/up', '.env', 'up\\'].flatMap((it) => ['--exclude', it])], { cwd });
  assert.equal(plan.out, "delete\tsite/bob's/y\ncreate\tsite/bob's/x\n");
  assert.match(plan.err, /^--exclude "up\\+" protects nothing here\.\nDry run/);
  await b.succeed(['get', '--delete', whole, '-o', cwd, '--exclude', '.env', '--exclude', join(cwd, 'site/up')]);
  assert.equal(readFileSync(join(cwd, 'site/.env'), 'utf8'), 'mine');
  assert.deepEqual(['up', "bob's"].map((name) => readdirSync(join(cwd, 'site', name))), [['mine'], ['x']]);
});

test('an excluded file does not become a base', async (t) => {
  const mine = randomBytes(MiB);
  const cwd = writeFiles(tempDir(t), { 'site/private/dump-1.sql': mine });
  await b.succeed(['get', await release(t, { 'site/dump-2.sql': randomBytes(MiB) }), '--exclude', 'private/'], { cwd });
  assert.equal((await b.call('GET', `/api/v1/blobs/${(await a.addBytes(mine)).hash}/status`)).status, 404);
});

test('a path that the sender skipped is not deleted', async (t) => {
  const from = writeFiles(tempDir(t), { 'site/readme': '1', 'site/d/secret/file': '2', 'site/key': '3' });
  const cwd = writeFiles(tempDir(t), { 'site/d/secret/old': '', 'site/d/stale': '', 'site/key': '' });
  for (const path of ['site/d/secret', 'site/key']) chmodSync(join(from, path), 0);
  const unprivileged = process.getuid() === 0 ? ['setpriv', '--bounding-set=-dac_override,-dac_read_search'] : [];
  const [first, ...rest] = [...unprivileged, program, '--url', a.cliUrl, 'send', '-q', '--skip-unreadable', 'site'];
  const ticket = String(execFileSync(first, rest, { cwd: from, env: { ...process.env, ...cacheEnv } })).trim();
  chmodSync(join(from, 'site/d/secret'), 0o700);
  assert.match((await b.succeed(['get', '--delete', ticket], { cwd })).err, /skipped 2 paths, which --delete keeps/);
  assert.deepEqual(names(cwd), ['site', 'site/d', 'site/d/secret', 'site/d/secret/old', 'site/key', 'site/readme']);
});

test('send counts what it does not carry', async (t) => {
  const cwd = writeFiles(tempDir(t), { 'site/a': '1', 'site/tool': '2', 'site/tmp/x': '' });
  linkSync(join(cwd, 'site/tool'), join(cwd, 'backup'));
  assert.doesNotMatch((await a.succeed(['send', 'site'], { cwd })).err, /will not get/);
  linkSync(join(cwd, 'site/a'), join(cwd, 'site/b'));
  chmodSync(join(cwd, 'site/tool'), 0o4755);
  chmodSync(join(cwd, 'site/tmp'), 0o1777);
  const hasAttribute = spawnSync('python3', ['-c', 'import os; os.setxattr("site/a", "user.origin", b"x")'], { cwd }).status === 0;
  const { err } = await a.succeed(['send', 'site'], { cwd });
  assert.ok(err.includes(`will not get: 1 hard link, 1 set-ID bit, 1 sticky bit${hasAttribute ? ", 2 entries' extended attributes" : ''}.`), err);
  assert.match(err, /delete each other's files in site\/tmp\./);
});

// ---- beside rsync -------------------------------------------------------------

const NAMES = ['a', 'b', 'c', 'cache', 'local', 'x.tmp', 'y.key', 'é ü'];
const PATTERNS = ['*.tmp', 'cache/', '/local', 'b/**.key', 'a/c'];

/** Random changes of trees. Equal trees get equal changes. */
class Editor {
  #seconds = 1_500_000_000;

  constructor(seed) {
    const next = random(seed);
    this.below = (limit) => Math.floor(next() * limit);
  }

  pick = (list) => list[this.below(list.length)];

  change(...roots) {
    const entries = [...describe(roots[0])].sort();
    const folders = ['', ...entries.filter(([, is]) => is.startsWith('folder')).map(([path]) => path)];
    const fresh = join(this.pick(folders), this.pick(NAMES));
    const [old, is] = this.pick(entries) ?? [fresh, ''];
    const content = Buffer.alloc(this.pick([0, 10, 10, 3000, 300_000]), String(this.below(50)));
    const [time, mode, target] = [this.#seconds += 2, this.below(3), this.pick(NAMES)];
    const write = (path) => {
      rmSync(path, { recursive: true, force: true });
      writeFileSync(path, content);
      utimesSync(path, time, time);
    };
    const edit = this.pick([
      ...Array(4).fill((at) => write(at(fresh))),
      ...Array(3).fill((at) => {
        if (lstatSync(at(fresh), { throwIfNoEntry: false })?.isDirectory()) return;
        rmSync(at(fresh), { force: true });
        mkdirSync(at(fresh));
      }),
      (at) => is.startsWith('file') && write(at(old)),
      (at) => rmSync(at(old), { recursive: true, force: true }),
      (at) => is.startsWith('file') && chmodSync(at(old), [0o600, 0o644, 0o755][mode]),
      (at) => is.startsWith('folder') && chmodSync(at(old), [0o700, 0o750, 0o755][mode]),
      (at) => {
        rmSync(at(fresh), { recursive: true, force: true });
        symlinkSync(target, at(fresh));
      },
      ...Array(2).fill((at) => is && !`${fresh}/`.startsWith(`${old}/`) &&
        !lstatSync(at(fresh), { throwIfNoEntry: false }) && renameSync(at(old), at(fresh))),
    ]);
    for (const root of roots) edit((path) => join(root, path));
  }
}

/** An interrupted update may have deleted an entry only to put another kind there, or after it wrote all others. */
function assertSafe(before, interrupted, after) {
  const kindOf = (tree, path) => tree.get(path)?.startsWith('folder');
  const isInTheWay = (path) => path !== '.' &&
    ((after.has(path) && kindOf(after, path) !== kindOf(before, path)) || isInTheWay(dirname(path)));
  const contentOf = (tree, path) => tree.get(path)?.split(' ').at(-1);
  const files = [...after.keys()].filter((path) => !kindOf(after, path));
  const deleted = [...before.keys()].filter((path) => !interrupted.has(path) && !isInTheWay(path));
  for (const path of files) {
    const permitted = [contentOf(after, path), ...deleted.length === 0 ? [contentOf(before, path)] : []];
    assert.ok(isInTheWay(path) || permitted.includes(contentOf(interrupted, path)), `${path}, with [${deleted}] deleted`);
  }
}

const seed = Number(process.env.SEED ?? 1);

test(`after each of 200 changes, the mirror equals that of rsync (SEED=${seed})`,
  { skip: lacking('rsync') }, async (t) => {
    const [source, ours, theirs] = [0, 1, 2].map(() => join(tempDir(t), 'site'));
    for (const root of [source, ours, theirs]) mkdirSync(root);
    const editor = new Editor(seed);
    let interruptions = 0;
    for (let step = 1; step <= 200; step++) {
      for (let i = editor.below(4); i >= 0; i--) editor.change(source);
      if (editor.below(3) === 0) editor.change(ours, theirs);
      const excludes = PATTERNS.filter(() => editor.below(3) === 0).flatMap((pattern) => ['--exclude', pattern]);
      const [killMs, isSentWhole] = [editor.below(4) === 0 && 1 + editor.below(40), editor.below(4) === 0];
      const before = describe(ours);

      const sending = a.output(['send', '-q', '--times', source, ...isSentWhole ? [] : excludes]);
      const rsync = spawnSync('rsync', ['-a', '--delete-after', ...excludes, `${source}/`, theirs]);
      const get = ['get', '--delete', '--force', ...excludes, await sending, '-o', dirname(ours)];
      if (killMs) {
        const child = b.spawn(get);
        await Promise.race([sleep(killMs), child.done]);
        interruptions += child.kill('SIGKILL');
        await child.done;
      }
      const interrupted = describe(ours);
      const got = await b.cli(get);
      const context = `step ${step}, ${excludes.join(' ')}\n${got.err}${rsync.stderr}`;
      assert.deepEqual(describe(ours), describe(theirs), context);
      // Both fail if an excluded entry is in the way.
      assert.equal(got.code === code.ok, rsync.status === 0, context);
      assertSafe(before, interrupted, describe(ours));
    }
    assert.ok(interruptions > 0);
  });

/** A path as the file system has it. `path` has one character for each byte. */
const bytes = (path) => Buffer.from(path, 'latin1');

/** Like describe(), for any bytes in names, and without times. */
function describeBytes(dir, prefix = '', found = {}) {
  for (const name of readdirSync(bytes(dir + prefix), 'latin1')) {
    const path = `${prefix}/${name}`;
    const at = bytes(dir + path);
    const stat = lstatSync(at);
    found[path] = [stat.mode, stat.isSymbolicLink() ? readlinkSync(at, 'latin1') : stat.isFile() && readFileSync(at, 'latin1')];
    if (stat.isDirectory()) describeBytes(dir, path, found);
  }
  return found;
}

/** Fills the folder `top` with arbitrary names, links and modes. */
function growTree(top, next, hasUnsafeLink) {
  const below = (n) => Math.floor(next() * n);
  const pick = (list) => list[below(list.length)];
  const anyByte = () => String.fromCharCode(1 + below(255)).replace('/', '.');
  const piece = () => (below(2) ? anyByte() : pick(['\r', '\n', '\t', '\x1b[2J', ' ', '-', '%41', '*', 'c:', 'a\\b', '..', '\xc3\xa9', '\xe2\x80\xae']));
  const name = (i) => `${Array.from({ length: pick([1, 2, 5, 120, 250]) }, piece).join('')}`.slice(0, 253) + i;
  const folders = [top];
  for (let i = 0; i < 25; i++) {
    const parent = pick(folders.filter((path) => path.length < 2000));
    const path = `${parent}/${name(i)}`;
    const kind = pick(['file', 'file', 'folder', 'link']);
    if (kind === 'link') {
      symlinkSync(bytes(`${pick(['', './', parent === top ? '' : '../'])}${name(i)}`), bytes(path));
      continue;
    }
    if (kind === 'file') writeFileSync(bytes(path), bytes(Array.from({ length: pick([0, 1, 512, 3000]) }, anyByte).join('')));
    else mkdirSync(bytes(folders[folders.push(path) - 1]));
    chmodSync(bytes(path), below(0o1000) | (kind === 'file' ? 0o400 : 0o700));
  }
  if (hasUnsafeLink) symlinkSync(pick(['/usr/bin/env', '../../up', 'a/../b']), `${top}/unsafe`);
}

test(`arbitrary trees arrive unchanged by get, tar and zip, or not at all (SEED=${seed})`, { skip: lacking('unzip') }, async (t) => {
  const TREES = 12;
  const next = random(seed);
  const successes = {};
  for (let i = 0; i < TREES; i++) {
    const from = tempDir(t);
    const hasUnsafeLink = i % 6 === 5;
    mkdirSync(`${from}/tree`);
    chmodSync(`${from}/tree`, 0o750);
    growTree(`${from}/tree`, next, hasUnsafeLink);
    const hash = await a.output(['add', '-q', 'tree'], { cwd: from });
    const upload = execFileSync('tar', ['-c', `--format=${i % 2 ? 'pax' : 'gnu'}`, 'tree'], { cwd: from, stdio: 'pipe' });
    assert.equal((await a.api('PUT', '/collections', { body: upload })).hash, hash, `tree ${i}`);

    const extract = (query, command) => async (cwd) => {
      const { status, body } = await a.call('GET', `/api/v1/collections/${hash}?${query}`);
      if (status !== 200) return assert.equal(body.code, 'unsafe_entries') ?? false;
      const archive = join(tempDir(t), 'archive');
      writeFileSync(archive, body);
      execFileSync('sh', ['-c', `umask 022 && ${command} "$0"`, archive], { cwd, stdio: 'pipe', env: { PATH: process.env.PATH, LC_ALL: 'C.UTF-8' } });
      return true;
    };
    for (const [way, receive] of Object.entries({
      get: async (cwd) => (await b.cli(['get', hash, '-o', '.'], { cwd })).code === code.ok,
      tar: extract('format=tar', 'tar -xpf'),
      'tar with all links': extract('format=tar&unsafe=keep', 'tar -xpf'),
      zip: extract('format=zip', 'unzip -q -^ -V'),
    })) {
      const to = tempDir(t);
      const hasArrived = await receive(to);
      if (hasArrived) assert.deepEqual(describeBytes(to), describeBytes(from), `tree ${i} by ${way}`);
      successes[way] = (successes[way] ?? 0) + hasArrived;
    }
  }
  // Some names are unsafe only in zip.
  const { zip, ...others } = successes;
  assert.deepEqual(others, { get: TREES - 2, tar: TREES - 2, 'tar with all links': TREES });
  assert.ok(zip > TREES / 2, `${zip} zip files`);
});
