// The commands that read the cluster's files: get, ls, events, and the others that take a name.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { chmodSync, existsSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { code, lines } from '../lib/cli.mjs';
import { admit, formCluster, startNode, startNodes, untilLinked } from '../lib/cluster.mjs';
import { writeFiles } from '../lib/content.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const MiB = 1 << 20;
const scope = fileScope();
let atlas;
let birch;
let cedar;
let hazel; // a consumer

before(async () => {
  process.umask(0o027);
  // With one copy, only the writer has a file until a command fetches it.
  const options = { args: ['--files.copies=1'], discovery: ['exchange'] };
  [atlas, birch, cedar] = await startNodes(scope, ['atlas', 'birch', 'cedar'], options);
  await formCluster([atlas, birch, cedar]);
  hazel = await admit(atlas, await startNode(scope, { name: 'hazel', ...options }), '--consumer');
  await untilLinked(atlas, birch, cedar, hazel);
  await untilLinked(birch, cedar);
});

const put = (node, path, body) => node.api('PUT', `/files/${path}`, { body });
const putFolder = (node, name, dir, ...paths) =>
  put(node, `${name}?format=tar`, execFileSync('tar', ['-C', dir, '-cf', '-', ...paths], { maxBuffer: 32 * MiB }));

const modeOf = (...path) => (statSync(join(...path)).mode & 0o777).toString(8);
const textOf = (...path) => readFileSync(join(...path), 'utf8');
const filesIn = (dir) => readdirSync(dir, { recursive: true }).filter((it) => statSync(join(dir, it)).isFile()).sort();
const fields = async (node, ...args) =>
  (await node.succeed(args)).out.split('\n').slice(0, -1).map((line) => line.split('\t'));
const screenOf = async (node, ...args) => (await node.terminal(args, { columns: 60 })).screen;

async function countFetched(node, action) {
  const read = () => node.metric('firn_transfer_wire_bytes_total{direction="in"}');
  const earlier = await read();
  await action();
  return await read() - earlier;
}

test('get writes a file under its last segment or its file name, with its time', async (t) => {
  const cwd = tempDir(t);
  await put(atlas, 'models/a+b%20c.bin?mtime=2020-02-03T04:05:06Z', 'weights');
  await put(atlas, 'latest?file_name=report.pdf', 'report');
  await birch.succeed(['get', 'models/a+b c.bin'], { cwd });
  await birch.succeed(['get', 'latest'], { cwd });
  await cedar.succeed(['get', 'models/a+b c.bin', '-o', 'copy'], { cwd });
  await cedar.succeed(['get', 'latest', '-o', writeFiles(join(cwd, 'dir'), { other: '' })]);
  assert.deepEqual(filesIn(cwd), ['a+b c.bin', 'copy', 'dir/other', 'dir/report.pdf', 'report.pdf']);
  for (const name of ['a+b c.bin', 'copy'])
    assert.deepEqual([textOf(cwd, name), statSync(join(cwd, name)).mtime], ['weights', new Date('2020-02-03T04:05:06Z')]);
  assert.equal(await hazel.output(['get', 'latest', '-o', '-']), 'report');
});

test('a new file gets its mode under the umask, and an existing file keeps its own', async (t) => {
  const cwd = tempDir(t);
  await put(atlas, 'modes/key?mode=600', 'key');
  await put(atlas, 'modes/tool?mode=777', 'tool');
  await put(atlas, 'modes/plain', 'plain');
  for (const name of ['key', 'tool', 'plain']) {
    await birch.succeed(['get', `modes/${name}`], { cwd });
    await birch.succeed(['get', `modes/${name}`, '-o', `${name}.out`], { cwd });
  }
  assert.deepEqual(['key', 'key.out', 'tool', 'tool.out', 'plain', 'plain.out'].map((name) => modeOf(cwd, name)),
    ['600', '600', '750', '750', '644', '640']);

  await put(atlas, 'modes/key?mode=644', 'new key');
  await birch.fails(['get', 'modes/key'], code.failed, /--force/, { cwd });
  await birch.succeed(['get', 'modes/key', '--force'], { cwd });
  await birch.succeed(['get', 'modes/key', '-o', 'key.out'], { cwd });
  for (const name of ['key', 'key.out']) assert.deepEqual([textOf(cwd, name), modeOf(cwd, name)], ['new key', '600']);
});

test('a name need not be UTF-8, and ls escapes what a terminal would obey', async (t) => {
  const cwd = tempDir(t);
  await put(atlas, 'odd/caf%E9', 'latin');
  await put(atlas, 'odd/a%1B%5B2J%09b', 'escape');
  assert.deepEqual((await fields(birch, 'ls', 'odd/')).map((row) => row[6]), ['odd/a\\x1B[2J\\x09b', 'odd/caf\\xE9']);
  await birch.succeed(['-c', 'exec "$FIRN" get "$(printf "odd/caf\\351")"'], { client: '/bin/sh', cwd });
  assert.deepEqual(readdirSync(cwd, 'latin1'), ['café']);
});

test('a folder is written as the last segment of its name, but that of a tag keeps its own name', async (t) => {
  const [from, cwd] = [writeFiles(tempDir(t), { 'out/a': 'a', 'out/sub/b': 'b' }), tempDir(t)];
  await putFolder(atlas, 'datasets/v1', from, 'out');
  await putFolder(atlas, 'datasets/v2', join(from, 'out'), 'a', 'sub');
  await atlas.succeed(['add', '--tag', 'nightly', join(from, 'out')]);
  for (const name of ['datasets/v1', 'datasets/v2/', 'nightly']) await birch.succeed(['get', name], { cwd });
  assert.deepEqual(filesIn(cwd), ['out/a', 'out/sub/b', 'v1/a', 'v1/sub/b', 'v2/a', 'v2/sub/b']);

  writeFiles(cwd, { 'v2/extra': '', beside: '' });
  await birch.succeed(['get', '--delete', 'datasets/v2'], { cwd });
  assert.deepEqual(['v2/extra', 'beside'].map((path) => existsSync(join(cwd, path))), [false, true]);
});

test('a part of a folder', async (t) => {
  const from = writeFiles(tempDir(t), { 'data/train/1': randomBytes(4 * MiB), 'data/val/1': 'one', 'data/val/deep/2': 'two',
    'data/val/a.tmp': 'temporary', 'data/value': 'not in val', 'data/labels.csv': 'labels' });
  chmodSync(join(from, 'data/labels.csv'), 0o600);
  await atlas.succeed(['add', '--name', 'sets/cats', join(from, 'data')]);
  const cwd = tempDir(t);

  await t.test('costs only its own bytes', async () => {
    const fetched = await countFetched(hazel, async () => {
      await hazel.succeed(['get', 'sets/cats/val/'], { cwd });
      await hazel.succeed(['get', 'sets/cats/labels.csv'], { cwd });
    });
    assert.ok(fetched < MiB, `${fetched} bytes were fetched`);
    assert.deepEqual(filesIn(cwd), ['labels.csv', 'val/1', 'val/a.tmp', 'val/deep/2']);
    assert.deepEqual([textOf(cwd, 'val/deep/2'), textOf(cwd, 'labels.csv'), modeOf(cwd, 'labels.csv')], ['two', 'labels', '600']);
    assert.equal(await hazel.output(['get', 'sets/cats/val/1', '-o', '-']), 'one');
  });

  await t.test('is mirrored by --delete, except for excluded paths', async () => {
    writeFiles(cwd, { 'val/1': 'edited', 'val/extra': '', 'val/own.tmp': '', beside: '' });
    for (const path of ['val/deep', 'val/a.tmp']) rmSync(join(cwd, path), { recursive: true });
    await hazel.succeed(['get', '--delete', '--exclude', '*.tmp', 'sets/cats/val'], { cwd });
    assert.deepEqual(filesIn(cwd), ['beside', 'labels.csv', 'val/1', 'val/deep/2', 'val/own.tmp']);
    assert.equal(textOf(cwd, 'val/1'), 'one');
  });

  await t.test('keeps the paths that the writer had to skip', async () => {
    const { hash } = await atlas.addBytes(Buffer.from('one'));
    const folder = await atlas.api('POST', '/collections', { json: { entries: [
      { path: 'top/sub/1', hash }, { path: 'top/sub/unreadable', kind: 'skipped' }] } });
    await put(atlas, `sets/gaps?hash=${folder.hash}`);
    const to = writeFiles(tempDir(t), { 'sub/unreadable': '', 'sub/extra': '' });
    await birch.succeed(['get', '--delete', 'sets/gaps/sub'], { cwd: to });
    assert.deepEqual(filesIn(to), ['sub/1', 'sub/unreadable']);
  });

  await t.test('is listed by ls', async () => {
    assert.equal(await cedar.output(['ls', '-q', 'sets/cats']), 'train\nval\nlabels.csv\nvalue');
    assert.deepEqual((await fields(hazel, 'ls', 'sets/cats/val/deep/')).map((row) => [row[0], row[4]]), [['file', '2']]);
  });

  await t.test('must exist, and fit the command', async () => {
    await hazel.fails(['get', 'sets/cats/va'], code.notFound, /The folder has no "va"/, { cwd });
    for (const path of ['va', 'value'])
      await hazel.fails(['ls', `sets/cats/${path}`], code.notFound, new RegExp(`No folder "${path}" in "sets/cats"`));
    await hazel.fails(['get', '--keep', 'sets/cats/val'], code.usage, /--keep applies to a file or to a complete folder/);
    await atlas.fails(['verify', 'sets/cats/val'], code.notFound, /does not take a path inside the folder "sets\/cats"/);
  });
});

test('the older version of a name is the base of the newer one', async () => {
  const bytes = randomBytes(2 * MiB);
  await put(birch, 'disks/base.img', bytes);
  await hazel.succeed(['get', 'disks/base.img', '-o', '-']);
  await put(atlas, 'disks/base.img', bytes.fill(7, MiB, MiB + 5000));
  for (const node of [birch, hazel]) {
    const fetched = await countFetched(node, async () =>
      assert.ok((await node.succeed(['get', 'disks/base.img', '-o', '-'])).bytes.equals(bytes)));
    assert.ok(fetched < MiB / 4, `${fetched} bytes were fetched`);
  }
});

test('the file wins over a tag of the node, and a deleted name delivers nothing', async () => {
  const old = await birch.addBytes(Buffer.from('old'), { tag: 'motd' });
  await put(atlas, 'motd', 'new');
  const { out, err } = await birch.succeed(['get', '-q', 'motd', '-o', '-']);
  assert.equal(out, 'new');
  assert.match(err, new RegExp(`warning: This node's tag motd has other content.*atlas wrote.*${old.hash}`, 's'));
  await atlas.api('DELETE', '/files/motd');
  for (const args of [['get', 'motd', '-o', '-'], ['ls', 'motd'], ['verify', 'motd'], ['providers', 'motd']])
    await birch.fails(args, code.notFound, /"motd" has been deleted/);
  assert.match(await birch.output(['ls', '--why', 'motd']), /^tag\tmotd\t/m);
});

test('--owner, --keep and --tag', async () => {
  const { hash } = await put(atlas, 'owned', 'by atlas');
  assert.equal(await cedar.output(['get', '--owner', 'atlas', 'owned', '-o', '-']), 'by atlas');
  await cedar.fails(['get', '--owner', 'birch', 'owned', '-o', '-'], code.failed, /atlas/);
  await cedar.fails(['get', '--owner', 'atlas', 'unowned'], code.notFound, /no file/i);
  for (const command of [['providers'], ['images', 'add', 'owned:1']]) {
    await cedar.fails([...command, 'owned', '--owner', 'birch'], code.failed, /atlas/);
    await cedar.succeed([...command, 'owned', '--owner', 'atlas']);
  }
  assert.equal((await cedar.api('GET', '/images/owned/1')).hash, hash);
  assert.equal(await hazel.output(['get', '--keep', 'owned']), hash);
  await hazel.succeed(['prune']);
  assert.equal((await hazel.status(hash)).state, 'complete');
  await hazel.succeed(['get', '--tag', 'mine', 'owned', '-o', '-']);
  assert.equal(await hazel.output(['get', '--local', 'mine', '-o', '-']), 'by atlas');
});

test('other commands take the name of a file that the node lacks', async () => {
  const { hash } = await put(atlas, 'disks/web.raw', randomBytes(MiB));
  assert.equal(await birch.output(['providers', '-q', 'disks/web.raw']), atlas.id);
  assert.match(await birch.output(['__complete', 'sources', 'disks/w']), /^disks\/web\.raw$/m);
  await birch.succeed(['images', 'add', 'web:1', 'disks/web.raw']);
  assert.equal((await birch.api('GET', '/images/web/1')).hash, hash);
  assert.equal(await birch.output(['verify', '-q', 'disks/web.raw']), hash);
  assert.match(await atlas.output(['ls', '--why', 'disks/web.raw']), /^file\tdisks\/web\.raw\t/m);
});

test('an unknown name gets a suggestion', async () => {
  await put(atlas, 'papers/2026/thesis.pdf', 'thesis');
  await birch.fails(['get', 'papers'], code.notFound, /beginning of names such as "papers\/2026\/thesis\.pdf".*`firn ls papers\/`/);
  await birch.fails(['send', 'papers/2026/thesis.pdf'], code.notFound, /`firn ticket papers\/2026\/thesis\.pdf`/);
  await birch.fails(['get', 'Thesis.pdf'], code.notFound, /did you mean "papers\/2026\/thesis\.pdf"/);
  await birch.fails(['get', 'nothing'], code.notFound, /the cluster has no file with this name/);
  await birch.fails(['ls', 'nothing'], code.notFound, /No file or folder "nothing"/);
});

test('ls shows the same list on every node', async (t) => {
  const first = await put(atlas, 'list/a?mode=640', 'first');
  const file = await put(birch, 'list/a?mode=640', 'second');
  const folder = await putFolder(atlas, 'list/photos', writeFiles(tempDir(t), { 'p/1': 'abc' }), 'p');
  for (const node of [cedar, hazel]) {
    assert.deepEqual(await fields(node, 'ls', 'list'), [[file.hash, '6', file.time, 'birch', 'file', file.mode, 'list/a'],
      [folder.hash, '3', folder.time, 'atlas', 'folder', '', 'list/photos']]);
  }
  assert.equal(await cedar.output(['ls', '-q', 'list/']), `${file.hash}\n${folder.hash}`);
  assert.deepEqual(lines(await cedar.output(['ls', '--json', 'list/a'])).map((it) => it.name), ['list/a']);
  assert.match(await screenOf(cedar, 'ls', 'list/'),
    /SIZE +WRITER +AGE +NAME\s+6 B +birch +\d+ \w+ +list\/a\s+3 B +atlas +\d+ \w+ +list\/photos\/\s+1 file and 1 folder, 9 B/);
  assert.match(await screenOf(cedar, 'ls', '--long', 'list/a'), new RegExp(`0?640 +birch .* ${file.hash.slice(0, 12)} +list/a`));
  assert.match(await until('atlas knows that its version has ended', async () => {
    const screen = await screenOf(atlas, 'ls', '--former', 'list/');
    return screen.includes('list/a') && screen;
  }), new RegExp(`5 B +atlas .* ${first.hash} +list/a\\s+To restore`));
  assert.doesNotMatch(await cedar.output(['ls', '--here']), new RegExp(file.hash));
  assert.match(await birch.output(['ls', '--here']), new RegExp(`^${file.hash}\t6\t6\tcomplete\t$`, 'm'));
  await cedar.fails(['ls', '--here', '--former'], code.usage, /apply to the cluster's list/);
});

test('an empty list points to the blobs of the node', async (t) => {
  const node = await startNode(t);
  assert.equal((await node.succeed(['ls'])).err, '');
  await node.addBytes(Buffer.from('blob'));
  const { out, err } = await node.succeed(['ls']);
  assert.deepEqual([out, /`firn ls --here`/.test(err)], ['', true]);
});

test('events name each write and deletion', async (t) => {
  const { next } = await atlas.api('GET', '/events?wait=0', { headers: { accept: 'application/json' } });
  await put(atlas, 'news/today', 'hello');
  await atlas.api('DELETE', '/files/news/today');
  const child = atlas.spawn(['events', '--types', 'file', '--since', `${next}`]);
  let out = '';
  child.stdout.on('data', (text) => { out += text; });
  t.after(() => child.kill());
  await until('the deletion is shown', () => out.includes('deleted'));
  assert.match(out, /file +news\/today +5 B +by atlas\n.*file +news\/today +deleted +by atlas\n/);
});

// This test stops the members, so it comes last.
test('get writes no older version while the current one is unreachable', async (t) => {
  const cwd = tempDir(t);
  await put(atlas, 'app.conf', 'version 1');
  await put(cedar, 'app.conf', 'version 2');
  await put(atlas, 'offline.txt', 'local');
  await atlas.succeed(['ls', 'app.conf']);
  const image = await atlas.addImage('offline:1');
  writeFileSync(join(cwd, 'installed'), 'installed');
  await cedar.stop();
  await atlas.fails(['get', 'app.conf', '-o', 'installed'], code.failed,
    /No online member has the current version, which cedar wrote.*do not respond: cedar\./s, { cwd });
  assert.equal(textOf(cwd, 'installed'), 'installed');

  await birch.stop();
  for (const args of [['get', 'offline.txt', '-o', '-'], ['ls']]) await atlas.fails(args, code.failed, /--local/);
  assert.equal(await atlas.output(['get', '--local', 'offline.txt', '-o', '-']), 'local');
  assert.match(await atlas.output(['ls', '--local']), /\toffline\.txt$/m);
  await atlas.succeed(['verify', 'offline.txt']);
  assert.match((await atlas.succeed(['add', '--name', 'alone.txt', 'installed'], { cwd })).err, /No other member responds/);
  assert.ok((await atlas.succeed(['get', 'offline:1', '-o', '-'])).bytes.equals(image.bytes));

  await atlas.stop();
  await hazel.fails(['get', 'owned', '-o', '-'], code.failed, /--local/);
  assert.equal(await hazel.output(['get', '--local', 'owned', '-o', '-']), 'by atlas');
  await hazel.fails(['get', 'owned', '-o', 'installed'], code.failed, /--local/, { cwd });
  assert.match((await hazel.succeed(['get', 'owned', '-o', 'kept'], { cwd })).err, /the version that this node keeps/);
  assert.deepEqual([textOf(cwd, 'installed'), textOf(cwd, 'kept')], ['installed', 'by atlas']);
});
