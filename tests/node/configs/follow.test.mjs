// firn follow: a publishing node, and a second node with the followers.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmodSync, existsSync, linkSync, lstatSync, mkdirSync, readdirSync, readFileSync, readlinkSync,
  renameSync, rmSync, statSync, symlinkSync, watch } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { code, fails, firn, lines, start, succeed } from '../lib/cli.mjs';
import { addMember, admit, startCluster, startNode, untilVoters } from '../lib/cluster.mjs';
import { writeFiles } from '../lib/content.mjs';
import { fakeNode, problem } from '../lib/fake_node.mjs';
import { setPassword } from '../lib/login.mjs';
import { unpackReleased } from '../lib/released.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { STEP_MS, until, within } from '../lib/wait.mjs';

const scope = fileScope();
let publisher;
let host;
let socket; // of the host; unlike its port, it outlives a restart
let token; // with only configs:follow
let statusToken;
let defaultToken;

before(async () => {
  socket = join(tempDir(scope), 'host.sock');
  [publisher] = await startCluster(scope, 1);
  host = await addMember(scope, publisher, { args: [`--http.listen=127.0.0.1:0,unix:${socket}`] });
  token = await host.quiet('token', 'new', 'follower', '--scope', 'configs:follow');
  statusToken = await host.quiet('token', 'new', 'status', '--scope', 'node:read');
  defaultToken = await host.quiet('token', 'new', 'default');
  await setPassword(host);
});

const read = (path) => (existsSync(path) ? readFileSync(path, 'utf8') : undefined);
const modeOf = (path) => (statSync(path).mode & 0o7777).toString(8);

const contentOf = (dir) => Object.fromEntries(readdirSync(dir, { recursive: true })
  .filter((name) => lstatSync(join(dir, name)).isFile()).map((name) => [name, read(join(dir, name))]));

/** A configuration, and a working directory in which its follower keeps `path`. */
class Site {
  constructor(t, name) {
    this.t = t;
    this.name = name;
    this.cwd = tempDir(t);
    this.path = join(this.cwd, 'conf.d');
  }

  /** Returns the revision. `prepare` may change the folder before it is published. */
  async publish(files, { prepare, query = '' } = {}) {
    const source = tempDir(this.t);
    writeFiles(source, files);
    prepare?.(source);
    this.source = source;
    const body = execFileSync('tar', ['-c', '-C', source, ...readdirSync(source)]);
    const { revision } = await publisher.api('PUT', `/configs/${this.name}${query}`, { body });
    await until('the host has the revision', async () => (await host.call(
      'GET', `/api/v1/configs/${this.name}?after=${revision - 1}&wait=5`,
      { headers: { authorization: `Bearer ${token}` } })).body.revision === revision);
    return revision;
  }

  start(...args) {
    const child = host.spawn(['follow', this.name, 'conf.d', ...args],
      { cwd: this.cwd, env: { FIRN_TOKEN: token } });
    this.t.after(() => child.kill('SIGKILL'));
    return child;
  }

  async once(exit, ...args) {
    const got = await this.start('--once', ...args).done;
    assert.equal(got.code, exit, got.err);
    return got;
  }

  /** Waits until the publisher has a report with these fields, and returns that report. */
  reported(fields) {
    return until(`the status has ${JSON.stringify(fields)}`, async () =>
      (await publisher.api('GET', `/configs/${this.name}/followers`)).items.find((item) =>
        Object.entries(fields).every(([key, value]) => item[key] === value)));
  }

  file(name) {
    return read(join(this.cwd, name));
  }
}

// Writes its process group to "pid", and waits to be killed.
const HANG = 'echo $$ >pid.new; mv pid.new pid; exec sleep 600';

function isRunning(pid) {
  try {
    return !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));
  } catch {
    return false;
  }
}

async function untilHanging(site) {
  const pid = Number(await until('the command runs', () => site.file('pid')));
  rmSync(join(site.cwd, 'pid'));
  return pid;
}

test('--once succeeds directly after a join', async (t) => {
  const founder = (await startCluster(t, 1))[0];
  const dir = tempDir(t);
  writeFiles(dir, { 'source/a': '1' });
  await founder.quiet('publish', 'early', join(dir, 'source'));
  const node = await startNode(t, { discovery: ['exchange'] });
  await admit(founder, node);
  await node.quiet('follow', 'early', join(dir, 'applied'), '--once');
  assert.deepEqual(contentOf(join(dir, 'applied')), { a: '1' });
  const refused = await node.cli(['follow', 'early', join(dir, 'new'), '--once', '--check', 'false']);
  assert.match(refused.err, /exit code 1; the new content was removed/);
  assert.ok(!existsSync(join(dir, 'new')));
});

test('the list is complete directly after a join', async (t) => {
  const founder = (await startCluster(t, 1))[0];
  const dir = tempDir(t);
  writeFiles(dir, { a: '1' });
  await founder.quiet('publish', 'early', dir);
  const node = await startNode(t, { discovery: ['exchange'] });
  await admit(founder, node);
  const { items } = await node.api('GET', '/configs');
  assert.deepEqual(items.map(({ name, revision }) => [name, revision]), [['early', 1]]);
});

test('--once writes a folder, and later downloads only what has changed', async (t) => {
  const site = new Site(t, 'once');
  const files = { 'a.conf': 'a', 'sub/b.conf': 'b', 'run': '#!', 'big': randomBytes(200_000).toString('hex') };
  const prepare = (dir) => {
    chmodSync(join(dir, 'run'), 0o6777);
    mkdirSync(join(dir, 'empty'));
    symlinkSync('sub/b.conf', join(dir, 'link'));
  };
  const log = 'echo $FIRN_FOLLOW_NAME $FIRN_FOLLOW_REVISION $FIRN_FOLLOW_PATH >>log';
  await site.publish(files, { prepare });
  const first = await host.cli(['follow', 'once', 'conf.d/', '--once', '--json', '--exec', log],
    { cwd: site.cwd, env: { FIRN_TOKEN: token } });
  assert.deepEqual([first.code, first.err, lines(first.out)[0]?.downloaded], [code.ok, '', 4]);
  assert.deepEqual(contentOf(site.path), files);
  assert.equal(modeOf(join(site.path, 'run')), '755');
  assert.equal(readlinkSync(join(site.path, 'link')), 'sub/b.conf');
  assert.deepEqual(readdirSync(join(site.path, 'empty')), []);
  await site.reported({ node: host.id, path: site.path, state: 'applied', revision: 1 });

  const unchanged = await site.once(code.ok, '--exec', log);
  assert.equal(unchanged.out + unchanged.err, '', 'cron has nothing to mail');

  chmodSync(site.path, 0o750);
  const next = { 'a.conf': 'new', 'run': '#!', 'big': files.big };
  await site.publish(next);
  assert.match((await site.once(code.ok, '--exec', log)).err, /revision 2 of once .*\(1 file downloaded\)/);
  assert.deepEqual(contentOf(site.path), next);
  assert.deepEqual([modeOf(site.path), modeOf(join(site.path, 'run'))], ['750', '644']);
  assert.equal(site.file('log'), `once 1 ${site.path}\nonce 2 ${site.path}\n`);
  assert.deepEqual(readdirSync(site.cwd).sort(), ['.conf.d.firn', 'conf.d', 'log']);
});

test('an unchanged file is linked only if nothing can modify it through the link', async (t) => {
  const site = new Site(t, 'linked');
  const files = { 'sub/same': 'x'.repeat(100_000), 'mode': 'm', 'saved': 's' };
  const inodes = () => Object.keys(files).map((name) => statSync(join(site.path, name)).ino);
  const apply = async (version, exit, ...args) => {
    const old = inodes();
    await site.publish({ ...files, version }, { prepare: (dir) => chmodSync(join(dir, 'mode'), 0o600) });
    await site.once(exit, ...args);
    return inodes().map((inode, i) => inode === old[i]);
  };
  await site.publish(files);
  await site.once(code.ok);
  linkSync(join(site.path, 'saved'), join(site.cwd, 'backup'));
  assert.deepEqual(await apply('2', code.ok, '--exec', 'stat -c %h conf.d/sub/same >links'), [true, false, false]);
  assert.deepEqual([site.file('links'), modeOf(join(site.path, 'mode'))], ['1\n', '600']);

  const editAndFail = ['--check', 'echo edited >>conf.d/sub/same; false'];
  await apply('3', code.failed, ...editAndFail);
  assert.deepEqual(contentOf(site.path), { ...files, version: '2' });
  assert.deepEqual(await apply('4', code.ok, '--check', 'true'), [false, false, false]);

  // Recreate the state of a follower that was killed directly after its swap.
  const work = join(site.cwd, '.conf.d.firn');
  const previous = readFileSync(join(work, 'current'));
  execFileSync('cp', ['-al', 'conf.d', 'previous'], { cwd: site.cwd });
  await apply('5', code.ok);
  execFileSync('sh', ['-ec', `ln -f conf.d/sub/same previous/sub/same; cd "$0"
    mkdir next; mv ../previous next/content; mv current next/record; cat >current`, work], { cwd: site.cwd, input: previous });
  await site.once(code.failed, ...editAndFail);
  assert.deepEqual(contentOf(site.path), { ...files, version: '4' });
});

test('a single file keeps a mode that was set locally', async (t) => {
  const site = new Site(t, 'file');
  await site.publish({ motd: 'one' }, { query: '?kind=file' });
  assert.equal((await site.once(code.ok, '-q')).out, '1\n');
  chmodSync(site.path, 0o600);
  await site.publish({ motd: 'two' }, { query: '?kind=file' });
  await site.once(code.failed, '--check', 'rm conf.d; false');
  assert.equal(read(site.path), 'one');
  await site.once(code.ok);
  assert.deepEqual([read(site.path), modeOf(site.path)], ['two', '600']);
});

test('the path gets the published mode, and a local mode does not open a closed folder', async (t) => {
  const site = new Site(t, 'secret');
  const source = tempDir(t);
  writeFiles(source, { key: 'secret' });
  const modeAfter = async (mode) => {
    chmodSync(source, mode);
    const done = await firn(['publish', 'secret', source], { url: `unix:${socket}` });
    assert.match(done.out, /^Published/, done.err);
    await site.once(code.ok);
    return modeOf(site.path);
  };
  assert.deepEqual([await modeAfter(0o700), await modeAfter(0o755)], ['700', '755']);
  chmodSync(site.path, 0o775);
  assert.deepEqual([await modeAfter(0o700), await modeAfter(0o755)], ['770', '775']);
});

test('existing entries keep their owners, and new ones get the owner of the path', async (t) => {
  for (const args of [[], ['--in-place']]) {
    const site = new Site(t, `owners${args.length}`);
    const owners = (...names) => names.map((name) => lstatSync(join(site.path, name))).map(({ uid, gid }) => [uid, gid]);
    await site.publish({ same: '1', changed: '1', 'sub/a': '1' });
    await site.once(code.ok, ...args);
    // Without the privilege, the entries keep our own IDs.
    for (const [ids, name] of [['0:33', 'same'], ['1:2', 'changed'], ['3:4', 'sub']]) spawnSync('chown', [ids, join(site.path, name)]);
    const earlier = owners('same', 'changed', 'sub', 'sub/a', '.');
    await site.publish({ same: '1', changed: '2', 'sub/a': '2', added: '2' });
    await site.once(code.ok, ...args);
    assert.deepEqual(owners('same', 'changed', 'sub', 'sub/a', 'added'), earlier);
    assert.equal(read(join(site.path, 'changed')), '2');

    // Only the entries whose owner nobody has changed follow a new group of the path.
    spawnSync('chown', [':5', site.path]);
    const followed = owners('same', 'changed', '.', '.');
    await site.publish({ same: '1', changed: '3', 'sub/a': '2', added: '3' });
    await site.once(code.ok, ...args);
    assert.deepEqual(owners('same', 'changed', 'sub/a', 'added'), followed);

    // A file that was deliberately taken from that group does not return to it.
    spawnSync('chown', [':0', join(site.path, 'added')]);
    const closed = owners('added');
    await site.publish({ added: '4' });
    await site.once(code.ok, ...args);
    assert.deepEqual(owners('added'), closed);
  }
});

test('a single file does not replace a folder, even with --force', async (t) => {
  const site = new Site(t, 'kind');
  await site.publish({ a: '1' });
  await site.once(code.ok);
  await site.publish({ a: '1' }, { query: '?kind=file' });
  assert.match((await site.once(code.failed, '--force')).err, /single file, but .*conf\.d names a folder/);
  assert.deepEqual(contentOf(site.path), { a: '1' });
  const slash = await firn(['follow', 'kind', 'new/', '--once'], { url: `unix:${socket}`, cwd: site.cwd });
  assert.deepEqual([slash.code, existsSync(join(site.cwd, 'new'))], [code.failed, false]);
});

test('--once prints the output of its commands, leaves a daemon running, and is not waited for', async (t) => {
  const site = new Site(t, 'cron');
  await site.publish({ a: '1' });
  const { out, err } = await site.once(code.ok, '--check', 'echo fine >&2', '--exec',
    'sleep 600 & echo $! >pid; echo reloaded');
  const pid = Number(site.file('pid'));
  t.after(() => process.kill(pid, 'SIGKILL'));
  assert.match(err, /^fine\nreloaded\nApplied revision 1/);
  assert.equal(out, '');

  await site.publish({ a: '2' });
  const waited = await publisher.succeed(['publish', '--status', 'cron', '--wait', '--timeout', '5']);
  assert.match(waited.out, /\tpending\t1\t.*\tonce\n$/);
  assert.match(waited.err, /1 follower runs with --once/);
  assert.ok(isRunning(pid));
  assert.equal((await site.once(code.ok, '-q', '--exec', 'echo reloaded')).err, '');
});

test('files that were added or edited locally are replaced only with --force', async (t) => {
  const site = new Site(t, 'foreign');
  writeFiles(site.path, { a: '1', mine: 'precious' });
  await site.publish({ a: '1' });
  assert.match((await site.once(code.failed)).err, /did not write: mine\..*--force/);
  assert.deepEqual((await host.api('GET', '/configs/foreign/followers',
    { headers: { authorization: `Bearer ${token}` } })).items, [], 'a mistyped path is not listed');
  const running = site.start();
  assert.match((await site.reported({ state: 'failed', revision: null, once: false })).error, /mine/);
  running.kill('SIGTERM');
  await running.done;
  assert.deepEqual(contentOf(site.path), { a: '1', mine: 'precious' });
  rmSync(join(site.path, 'mine'));
  await site.once(code.ok);

  writeFiles(site.path, { a: 'edited' });
  await site.publish({ a: '2' });
  assert.match((await site.once(code.failed)).err, /did not write: a\./);
  await site.reported({ state: 'failed', revision: 1, once: true });
  assert.deepEqual(contentOf(site.path), { a: 'edited' });
  await succeed(['follow', 'foreign', site.path, '--once', '--force'], { url: `unix:${socket}` });
  assert.deepEqual(contentOf(site.path), { a: '2' });
});

test('a running follower reports an edit, restores deleted files, and recovers without a restart', async (t) => {
  const site = new Site(t, 'drift');
  const prepare = (dir) => chmodSync(dir, 0o755);
  async function assertBlocked(...args) {
    const got = await publisher.cli(['publish', 'drift', site.source, '--wait', ...args]);
    assert.equal(got.code, code.failed, got.err);
    assert.match(got.out + got.err, /Undo the local change/);
    assert.doesNotMatch(got.err, /--rollback/);
    assert.equal(site.file('conf.d/a'), 'x');
  }
  await site.publish({ a: '1' }, { prepare });
  site.start('--exec', 'cat conf.d/a >>loaded');
  await site.reported({ state: 'applied' });
  writeFiles(site.path, { a: 'x' });
  assert.match((await site.reported({ state: 'failed' })).error, /conf\.d\/a was edited/);
  await assertBlocked();
  writeFiles(site.path, { a: '1' });
  await site.reported({ state: 'applied' });
  assert.equal(site.file('loaded'), '1');

  for (const loaded of ['11', '111', '1111']) {
    rmSync(loaded === '11' ? site.path : join(site.path, 'a'), { recursive: true });
    await until('the file is restored', () => site.file('loaded') === loaded);
    await site.reported({ state: 'applied' });
  }

  writeFiles(site.path, { a: 'x' });
  writeFiles(site.source, { a: '2' });
  await assertBlocked('--stages', '100%', '--settle', '1s');
  await assertBlocked();
  rmSync(join(site.path, 'a'));
  await site.reported({ state: 'applied', revision: 2 });
  assert.equal(site.file('loaded'), '11112');
});

test('added files, modes, the changes of --exec, and edits under --force are not drift', async (t) => {
  for (const options of [[], ['--force']]) {
    const site = new Site(t, `tolerant${options.length}`);
    await site.publish({ a: '1', b: '1', c: '1', z: '1' });
    site.start('--exec', 'echo >>conf.d/a; rm conf.d/b; printf x >>loaded', ...options);
    await site.reported({ state: 'applied' });
    const own = { pid: '7', c: options.length > 0 ? 'edited' : '1' };
    writeFiles(site.path, own);
    chmodSync(join(site.path, 'c'), 0o600);
    // The failure and its end show that the follower has inspected the folder.
    rmSync(join(site.path, 'z'));
    assert.match((await site.reported({ state: 'failed' })).error, /z was deleted/);
    writeFiles(site.path, { z: '1' });
    await site.reported({ state: 'applied' });
    assert.deepEqual([site.file('loaded'), contentOf(site.path)], ['x', { a: '1\n', z: '1', ...own }]);
  }
});

/** Lists the certificates that a recursive reader of the parent folder finds. */
const FIND = "find . -name '*.crt' | sort >found";

test('--exec finds no replaced, rejected or staged file beside the path', async (t) => {
  const site = new Site(t, 'hidden');
  const work = join(site.cwd, '.conf.d.firn');
  await site.publish({ 'good.crt': '1', 'leaked.crt': '1' });
  await site.once(code.ok);
  await site.publish({ 'rejected.crt': '2' });
  const follower = site.start('--check', HANG);
  await untilHanging(site);
  follower.kill('SIGTERM');
  await follower.done;
  assert.deepEqual(readdirSync(work), ['current']);

  writeFiles(work, { 'next/content/staged.crt': 'as a killed follower leaves it' });
  await site.publish({ 'good.crt': '3' });
  // A program that has the previous folder open writes into it.
  const { err } = await site.once(code.ok, '--exec', FIND,
    '--check', 'printf precious >.conf.d.firn/next/content/late');
  assert.equal(site.file('found'), './conf.d/good.crt\n');
  const kept = /Earlier content remains in (.*kept\.\d+):/.exec(err)[1];
  assert.deepEqual(contentOf(join(kept, 'content')), { late: 'precious' });
});

// The revisions had leaked.crt, good.crt and rejected.crt. --check has refused the last one, and --exec has always failed.
test('the old folders of a follower of 0.3.0 are deleted', async (t) => {
  const top = unpackReleased(tempDir(t), '0.3.0', 'follower');
  const cwd = join(top, 'client');
  const node = await startNode(t, { dir: join(top, 'a') });
  await untilVoters([node], 1);
  assert.match(read(join(cwd, 'found')), /leaked/);
  await node.fails(['follow', 'upgraded', 'conf.d', '--once', '--check', 'false', '--exec', FIND], code.failed, /--check/, { cwd });
  assert.equal(read(join(cwd, 'found')), './conf.d/good.crt\n');
});

test('a program that --exec has started can print after the follower has ended', async (t) => {
  const site = new Site(t, 'daemon');
  await site.publish({ a: '1' });
  await site.once(code.ok, '--exec',
    '(while [ -e conf.d -a ! -e go ]; do sleep 0.05; done; seq 100000 && echo up >&2 && echo up >alive) &');
  writeFiles(site.cwd, { go: '' });
  await until('the program has printed', () => site.file('alive'));
});

test('--in-place keeps the folders and unchanged files, and a watcher sees each revision', async (t) => {
  const site = new Site(t, 'watched');
  const inodes = () => ['.', 'sub', 'sub/same'].map((name) => statSync(join(site.path, name)).ino);
  const first = { 'a': '1', 'sub/same': 's', 'sub/\\é': '1', 'gone/x': '1', 'kind': 'file' };
  const second = { 'a': '2', 'sub/same': 's', 'sub/\\é': '2', 'new/y': '2', 'kind/z': 'folder' };
  await site.publish(first);
  await site.once(code.ok, '--in-place');
  const original = inodes();
  const seen = new Set();
  const watcher = watch(site.path, (kind, name) => seen.add(name));
  t.after(() => watcher.close());

  await site.publish(second, { prepare: (dir) => chmodSync(join(dir, 'sub'), 0o700) });
  await site.once(code.failed, '--in-place', '--check', 'cat conf.d/kind/z >checked; rm conf.d/a; false');
  assert.deepEqual([site.file('checked'), contentOf(site.path), modeOf(join(site.path, 'sub'))], ['folder', first, '755']);

  // The follower is killed in the middle of its renames: the file "a" has not moved yet.
  const follower = site.start('--in-place', '--check', HANG);
  await untilHanging(site);
  follower.kill('SIGKILL');
  await follower.done;
  const next = join(site.cwd, '.conf.d.firn/next');
  for (const [from, to] of [['record', 'moving'], ['content/a', 'a'], ['../../conf.d/a', 'content/a'], ['a', '../../conf.d/a']]) {
    renameSync(join(next, from), join(next, to));
  }
  await firn(['follow', 'watched', 'conf.d', '--once'], { url: `unix:${site.cwd}/none.sock`, cwd: site.cwd });
  assert.deepEqual(contentOf(site.path), first);

  await site.once(code.ok, '--in-place');
  assert.deepEqual([contentOf(site.path), modeOf(join(site.path, 'sub'))], [second, '700']);
  await site.publish({ ...second, last: '3' });
  await site.once(code.ok, '--in-place');
  await until('the watcher has seen the third revision', () => seen.has('last'));
  assert.deepEqual(inodes(), original);
  assert.deepEqual(readdirSync(join(site.cwd, '.conf.d.firn')), ['current']);
});

test('links that leave the folder need --links on both sides, and nothing is written through them', async (t) => {
  const site = new Site(t, 'links');
  const [source, outside] = [tempDir(t), tempDir(t)];
  const publish = (...args) => firn(['publish', 'links', source, ...args], { url: `unix:${socket}` });
  writeFiles(outside, { module: 'theirs' });
  symlinkSync(outside, join(source, 'modules'));
  symlinkSync('../up', join(source, 'up'));
  assert.match((await publish()).err, /points outside the folder[^]*--links/);
  assert.equal((await publish('--links')).code, code.ok);
  assert.match((await site.once(code.failed)).err, /modules cannot be written.*--links/);
  await site.once(code.ok, '--links');
  assert.deepEqual([site.file('conf.d/modules/module'), readlinkSync(join(site.path, 'up'))], ['theirs', '../up']);

  await site.publish({ 'modules/module': 'ours' });
  await site.once(code.ok, '--links', '--in-place');
  assert.deepEqual([site.file('conf.d/modules/module'), contentOf(outside)], ['ours', { module: 'theirs' }]);
});

test('neither a very deep revision nor a folder in place of a file blocks later revisions', async (t) => {
  const site = new Site(t, 'odd');
  const once = () => execFileSync('sh', ['-c', 'ulimit -n 64; exec "$FIRN" follow odd conf.d --once -q'],
    { cwd: site.cwd, env: { ...process.env, FIRN_URL: `unix:${socket}` } });
  const deep = `${'d/'.repeat(200)}file`;
  await site.publish({ motd: 'one' }, { query: '?kind=file' });
  once();
  await site.publish({ [deep]: 'deep' });
  once();
  assert.equal(site.file(`conf.d/${deep}`), 'deep');
  await site.publish({ motd: 'three' }, { query: '?kind=file' });
  once();
  assert.deepEqual([read(site.path), readdirSync(join(site.cwd, '.conf.d.firn'))], ['three', ['current']]);
});

test('a failed --exec is retried, and publishing the same content retries a failed check', async (t) => {
  const site = new Site(t, 'retried');
  const republish = () => publisher.cli(['publish', 'retried', site.source, '--wait']);
  await site.publish({ a: '1' }, { prepare: (dir) => chmodSync(dir, 0o755) });
  writeFiles(site.cwd, { busy: '' });
  const follower = host.spawn(['follow', 'retried', 'conf.d', '--exec', 'test ! -e busy && cat conf.d/a >>loaded',
    '--check', 'echo $FIRN_FOLLOW_REVISION >>checks; test ! -e strict'], { cwd: site.cwd, env: { FIRN_TOKEN: defaultToken } });
  t.after(() => follower.kill('SIGKILL'));
  await site.reported({ state: 'failed', revision: 1 });
  renameSync(join(site.cwd, 'busy'), join(site.cwd, 'strict'));
  await site.reported({ state: 'applied', revision: 1 });

  await site.publish({ a: '2' }, { prepare: (dir) => chmodSync(dir, 0o755) });
  await site.reported({ state: 'failed', failed_revision: 2 });
  assert.equal((await republish()).code, code.failed);
  rmSync(join(site.cwd, 'strict'));
  const done = await republish();
  assert.deepEqual([done.code, done.out], [code.ok, 'Revision 2 of retried already has this content.\n'], done.err);
  assert.deepEqual([site.file('checks'), site.file('loaded')], ['1\n2\n2\n2\n', '12']);
  await republish();
  assert.equal((await publisher.api('GET', '/configs/retried')).attempt, 3, 'without a failure, nothing is written');
});

test('a running follower applies revisions, restores after a failed check, and outlives its node', async (t) => {
  const site = new Site(t, 'live');
  const check = 'echo $FIRN_FOLLOW_REVISION >>checks; ! grep -r bad conf.d';
  const follower = start(['follow', 'live', 'conf.d', '--check', check, '--exec', 'cat conf.d/a >>applied'],
    { url: `unix:${socket}`, cwd: site.cwd });
  t.after(() => follower.kill('SIGKILL'));
  await site.publish({ a: '1', b: '1' });
  await site.reported({ state: 'applied', revision: 1 });
  assert.match((await site.once(code.failed)).err, /Another `firn follow` is running/);

  await site.publish({ a: '2', b: 'bad' });
  const { error } = await site.reported({ state: 'failed', revision: 1, failed_revision: 2 });
  assert.equal(error, '--check failed with exit code 1; the previous content was restored.\nconf.d/b:bad');
  assert.deepEqual(contentOf(site.path), { a: '1', b: '1' });

  await host.stopAndRestart({ samePort: true });
  await site.publish({ a: '3', b: '3' });
  await site.reported({ state: 'applied', revision: 3, error: null });
  assert.deepEqual(contentOf(site.path), { a: '3', b: '3' });
  assert.deepEqual([site.file('checks'), site.file('applied')], ['1\n2\n3\n', '13']);
  follower.kill('SIGTERM');
  assert.equal((await follower.done).code, code.ok);
});

test('a follower that was killed during a command finishes at its next start, even without a node', async (t) => {
  const site = new Site(t, 'killed');
  const killDuring = async (option) => {
    const follower = site.start(option, HANG);
    const pid = await untilHanging(site);
    follower.kill('SIGKILL');
    await follower.done;
    await until('the command has ended', () => !isRunning(pid));
  };
  const offline = (...args) => firn(['follow', 'killed', 'conf.d', '--once', ...args],
    { url: `unix:${site.cwd}/none.sock`, cwd: site.cwd });
  await site.publish({ a: '1' });
  await site.once(code.ok);
  await site.publish({ a: '2' });

  await killDuring('--check');
  assert.deepEqual(contentOf(site.path), { a: '2' });
  assert.equal((await offline('--check', 'false')).code, code.noNode);
  assert.deepEqual(contentOf(site.path), { a: '1' });

  await killDuring('--exec');
  await offline('--check', 'false', '--exec', 'echo ran >>log');
  await site.once(code.ok, '--exec', 'echo again >>log');
  assert.deepEqual([contentOf(site.path), site.file('log')], [{ a: '2' }, 'ran\n']);
});

test('SIGTERM and --timeout end a check, and a failed --exec is repeated at the next start', async (t) => {
  const site = new Site(t, 'commands');
  await site.publish({ a: '1' });
  const follower = site.start('--check', HANG);
  const pid = await untilHanging(site);
  follower.kill('SIGTERM');
  await follower.done;
  assert.throws(() => process.kill(pid, 0), { code: 'ESRCH' });
  assert.ok(!existsSync(site.path));

  await fails(['follow', 'commands', 'conf.d', '--once', '--check', HANG, '--timeout', '1'],
    code.failed, /--check did not end within 1 s; the new content was removed/,
    { url: `unix:${socket}`, cwd: site.cwd });
  assert.ok(!existsSync(site.path));

  await site.once(code.failed, '--exec', 'seq 100000; printf "\\377\\033[0m no such unit"; exit 5');
  const { error } = await site.reported({ state: 'failed', revision: 1, failed_revision: 1 });
  assert.match(error, /^--exec failed with exit code 5; the new content remains\.\n[^]{900,1100} no such unit$/);
  assert.deepEqual(contentOf(site.path), { a: '1' });
  await site.once(code.ok, '--exec', 'echo ran >>log');
  assert.equal(site.file('log'), 'ran\n');
  await site.reported({ state: 'applied', revision: 1 });
});

test('a wrong name, path, option or login is reported, and leaves nothing behind', async (t) => {
  const cwd = tempDir(t);
  for (const [args, exit, message, FIRN_TOKEN = token] of [
    [['nope', 'x', '--once'], code.notFound, /nope/],
    [['nope', 'no/x'], code.failed, /Create that folder first/],
    [['nope', ''], code.usage, /must not be empty/],
    [['nope', 'x', '--node', publisher.id], code.usage, /does not accept --node/],
    [['nope', 'x'], code.failed, /a follower needs the scope configs:follow/, statusToken],
  ]) {
    const got = await within(STEP_MS, 'firn follow ends',
      host.cli(['follow', ...args], { cwd, env: { FIRN_TOKEN } }));
    assert.match(got.err, message);
    assert.equal(got.code, exit, got.err);
  }
  assert.deepEqual(readdirSync(cwd), []);
});

const FAKE_REVISION = { revision: 1, hash: 'a'.repeat(64), kind: 'folder', instance: 'abcdef', fallbacks: [] };

/** A node whose configuration "x" has these entries, and serves `content` for each file. */
async function serveEntries(t, items, content, routes = {}) {
  const fake = await fakeNode(t, {
    'GET /api/v1/configs/x': (request, response, url) => {
      const reply = () => fake.answer(response, { json: FAKE_REVISION });
      setTimeout(reply, url.searchParams.has('wait') ? 100 : 0);
    },
    'GET /api/v1/configs/x/content': { json: { items, next: null } },
    'POST /api/v1/configs/x/followers': { status: 204 },
    other: (request) => (request.url.includes('/blobs/') ? { type: 'application/octet-stream', text: content } : null),
    ...routes,
  });
  return fake;
}

test('a path or link that leaves the folder, or wrong content, is never applied', async (t) => {
  const { hash } = await publisher.api('POST', '/blobs', { body: 'good' });
  const file = (path) => ({ path, kind: 'file', hash, size: 4 });
  const link = (path, target) => ({ path, kind: 'link', target });
  const cwd = tempDir(t);
  for (const [items, content, exit, ...args] of [
    [[file('../../../escaped')], 'good', code.failed],
    [[file(join(cwd, 'escaped'))], 'good', code.failed],
    [[link('up', '../../..')], 'good', code.failed],
    [[link('up', cwd), file('up/escaped')], 'good', code.failed],
    [[link('up', cwd), file('up/escaped')], 'good', code.failed, '--links'],
    [[link('up', cwd), link('up/escaped', '/')], 'good', code.failed, '--links'],
    [[file('a')], 'evil', code.mismatch],
  ]) {
    const fake = await serveEntries(t, items, content);
    const got = await fake.cli(['follow', 'x', 'conf.d', '--once', ...args], { cwd });
    assert.equal(got.code, exit, got.err);
    assert.deepEqual(readdirSync(cwd), [], got.err);
  }
});

test('unavailable content and a refused report are retried, and a failed check is not', async (t) => {
  const cwd = tempDir(t);
  let lists = 0;
  let reports = 0;
  const fake = await serveEntries(t, [], '', {
    'GET /api/v1/configs/x/content': (request, response) => fake.answer(response,
      ++lists < 2 ? problem(503, 'config_unavailable', 'no holder is online') : { json: { items: [], next: null } }),
    'POST /api/v1/configs/x/followers': (request, response) => fake.answer(response,
      read(join(cwd, 'log')) && ++reports < 2 ? problem(503, 'no_majority', 'no majority') : { status: 204 }),
  });
  const follower = fake.spawn(['follow', 'x', 'conf.d', '--check', 'echo ran >>log; false'], { cwd });
  t.after(() => follower.kill('SIGKILL'));
  await until('the report is accepted', () => reports >= 2);
  const seen = fake.requests.length;
  await until('the follower has polled twice more', () => fake.requests.length >= seen + 2);
  assert.deepEqual([lists, reports, read(join(cwd, 'log'))], [2, 2, 'ran\n']);
});

test('a proxy that responds in place of the node causes no deletion, and no report is lost', async (t) => {
  const cwd = tempDir(t);
  const { hash } = await publisher.api('POST', '/blobs', { body: 'good' });
  const list = { json: { items: [{ path: 'a', kind: 'file', hash, size: 4 }], next: null } };
  const empty = { json: { items: [], next: null } };
  // The node's header shows the difference, unless the proxy removes it.
  for (const [path, headers, files, swallowed] of [
    ['with-ids', { 'X-Request-Id': 'abcdef-1' }, undefined, { status: 204 }],
    ['without', {}, 1, { json: { ok: true } }],
  ]) {
    const [lists, reports] = [[empty], [swallowed]];
    const fromNode = (answer) => ({ ...answer, headers });
    let delivered = 0;
    const fake = await serveEntries(t, [], '', {
      'GET /api/v1/configs/x': (request, response, url) => url.searchParams.has('wait') ||
        fake.answer(response, fromNode({ json: { ...FAKE_REVISION, files } })),
      'GET /api/v1/configs/x/content': (request, response) => fake.answer(response, lists.shift() ?? fromNode(list)),
      // The follower also reports the obstacle, before its command.
      'POST /api/v1/configs/x/followers': (request, response) => fake.answer(response, !read(join(cwd, `${path}.log`))
        ? fromNode({ status: 204 }) : reports.shift() ?? (delivered++, fromNode({ status: 204 }))),
      other: (request) => (request.url.includes('/blobs/') ? fromNode({ type: 'application/octet-stream', text: 'good' }) : null),
    });
    const follower = fake.spawn(['follow', 'x', path, '--exec', `ls ${path} >>${path}.log`], { cwd });
    t.after(() => follower.kill('SIGKILL'));
    await until('the follower has run its command', () => reports.length === 0);
    assert.equal(read(join(cwd, `${path}.log`)), 'a\n');
    await until('the report reaches the node', () => delivered > 0);
  }
});

test('an earlier revision is applied only if the leader confirms it', async (t) => {
  const cwd = tempDir(t);
  let current;
  const fake = await serveEntries(t, [], '', {
    'GET /api/v1/configs/x': (request, response) => fake.answer(response, { json: current }),
  });
  for (const [revision, confirmed, exit, out] of [
    [5, false, code.ok, '5\n'], [4, false, code.failed, ''], [4, true, code.ok, '4\n'],
  ]) {
    current = { ...FAKE_REVISION, revision, confirmed, hash: `${revision}`.repeat(64) };
    const got = await fake.cli(['follow', 'x', 'conf.d', '--once', '-q'], { cwd });
    assert.deepEqual([got.code, got.out], [exit, out], got.err);
  }
});

test('a node that lacks the route ends the follower', async (t) => {
  const fake = await fakeNode(t);
  const got = await within(STEP_MS, 'firn follow ends',
    fake.cli(['follow', 'x', 'conf.d'], { cwd: tempDir(t) }));
  assert.match(got.err, /does not support this request/);
  assert.equal(got.code, code.notFound);
});

// This case takes the cluster apart.
test('a node that has lost its keys or left its cluster does not deny that a name exists', async (t) => {
  const site = new Site(t, 'left');
  await site.publish({ a: '1' });
  const follower = site.start();
  let err = '';
  follower.stderr.on('data', (text) => { err += text; });
  await site.reported({ state: 'applied' });
  const run = (at, ...args) => firn(args, { url: at, cwd: site.cwd });
  assert.equal((await run(`unix:${socket}`, 'cluster', 'leave', '--yes')).code, code.ok);
  await until('the follower complains', () => /requires a cluster/.test(err));
  const outside = await run(`unix:${socket}`, 'follow', 'left', 'other', '--once');
  assert.match(outside.err, /requires a cluster/);
  assert.deepEqual([outside.code, contentOf(site.path)], [code.failed, { a: '1' }]);

  // A backup lacks the Raft log too.
  const restored = await addMember(t, publisher);
  await Promise.all([publisher.stop(), restored.stop()]);
  rmSync(join(restored.dir, 'raft'), { recursive: true });
  await restored.restart();
  const list = await run(restored.url(''), 'publish', '--list');
  assert.match(list.err, /majority/);
  assert.deepEqual((await restored.api('GET', '/configs?allow_stale=true')).items, []);
  assert.equal(list.code, code.failed);
  assert.equal((await restored.call('GET', '/api/v1/configs/left?wait=0.01')).body.code, 'kv_no_majority');
});
