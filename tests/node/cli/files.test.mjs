// Files and folders by name in the client: ls, send --to, shares, status and events.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { code, lines, program } from '../lib/cli.mjs';
import { joinAll, startNode } from '../lib/cluster.mjs';
import { noise } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { setPassword } from '../lib/login.mjs';
import { fileScope, guard, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const scope = fileScope();
const cwd = tempDir(scope);
let atlas;
let birch;
let admin; // a token for atlas

async function assertFails(node, args, exit, message) {
  const got = await node.cli(args);
  assert.deepEqual([got.code, got.err], [exit, `firn: ${message}\n`]);
}

const fields = async (node, args) =>
  (await node.succeed(args)).out.split('\n').slice(0, -1).map((line) => line.split('\t'));
const screenOf = async (node, args, options) =>
  (await node.terminal(args, { columns: 120, ...options })).screen;

async function startMember(name) {
  const node = await startNode(scope, { name, args: ['--files.copies=1'], cli: { cwd } });
  if (atlas === undefined) {
    await node.api('POST', '/cluster');
  } else {
    const { code: invitation } = await atlas.api('POST', '/cluster/invitations', { json: {} });
    await joinAll([node], invitation);
    await until(`${name} and atlas are linked members`, async () => {
      const lists = await Promise.all([atlas, node].map((it) => it.api('GET', '/cluster')));
      return lists.every(({ members }) => [atlas, node].every((it) => members.some((m) => m.id === it.id))) &&
        await node.isLinkedTo(atlas.id) && await atlas.isLinkedTo(node.id);
    });
  }
  node.cliOptions.env = { FIRN_TOKEN: await node.newToken('operator', 'operator') };
  return node;
}

before(async () => {
  mkdirSync(join(cwd, 'photos', '2026'), { recursive: true });
  writeFileSync(join(cwd, 'photos', '2026', 'cat.jpg'), noise(2 << 20));
  writeFileSync(join(cwd, 'photos', 'dog.jpg'), noise(1 << 20));
  symlinkSync('dog.jpg', join(cwd, 'photos', 'latest'));
  writeFileSync(join(cwd, 'disk.qcow2'), 'disk');
  writeFileSync(join(cwd, 'motd.txt'), 'hello');
  atlas = await startMember('atlas');
  birch = await startMember('birch');
  // A node without a password ignores the scopes of local clients.
  ({ token: admin } = await atlas.api('POST', '/tokens', { json: { name: 'admin', scopes: ['admin'] } }));
  await setPassword(atlas);
  const call = atlas.call.bind(atlas);
  atlas.call = (method, path, options) => call(method, path,
    { ...options, headers: { authorization: `Bearer ${admin}`, ...options?.headers } });
  await atlas.succeed(['send', 'disk.qcow2', 'photos/']);
});

async function assertListsPhotos(node) {
  const rows = await fields(node, ['ls', 'photos']);
  assert.deepEqual(rows.map(([kind, size, files, , name]) => [kind, size, files, name]),
    [['folder', '2097152', '1', '2026'], ['file', '1048576', '1', 'dog.jpg'], ['link', '0', '0', 'latest']]);
  assert.equal((await node.succeed(['ls', '-q', 'photos/2026/'])).out, 'cat.jpg\n');
  await assertFails(node, ['ls', 'photos/2025'], code.notFound,
    'No folder "2025" in "photos". See `firn ls photos`.');
  await assertFails(node, ['ls', 'nope/x'], code.notFound, 'No file or folder "nope". See `firn ls`.');
}

test('ls --here and status show a folder as one row with the size of all files', async () => {
  assert.match(await screenOf(atlas, ['ls', '--here']), /3\.00 MiB +100% +\w{12} +photos \(2 files\)/);
  assert.match(await screenOf(atlas, ['status']), /files +1 file and \d folders?, .* on this node/);
  const [hash, ...rest] = (await fields(atlas, ['ls', '--here', '--long'])).find((row) => row[6] === 'photos');
  assert.deepEqual(rest, ['3145728', '2', 'complete', 'folder', '', 'photos']);
  assert.deepEqual((await fields(atlas, ['ls', '--here'])).find((row) => row[0] === hash), [hash, '96', '96', 'complete', '']);
});

test('ls lists a folder that was sent together with a file', async () => {
  await assertListsPhotos(atlas);
  assert.match(await screenOf(atlas, ['ls', 'photos']),
    /2\.00 MiB +2026\/ \(1 file\)\s+1\.00 MiB +dog\.jpg\s+latest -> dog\.jpg\s+2 files, 3\.00 MiB/);
});

test('a member gets that folder alone', async (t) => {
  const dir = tempDir(t);
  await birch.succeed(['get', 'photos'], { cwd: dir });
  assert.deepEqual(readdirSync(dir), ['photos']);
  assert.deepEqual(readFileSync(join(dir, 'photos', 'latest')), readFileSync(join(cwd, 'photos', 'dog.jpg')));
  const screen = await until('atlas responds in time', async () => {
    const text = await screenOf(birch, ['ls', '--here', '--long']);
    return !text.includes('search is incomplete') && text;
  });
  assert.match(screen, /NAME\s+3\.00 MiB +100% +\w{12} +photos \(2 files\) +\(cached\) +on birch, atlas\s+1 folder/);
});

test('a downloaded folder has an expected size, and ls finds the folders in it', async (t) => {
  const node = await Firnd.start(t);
  const ticket = await atlas.output(['send', '-q', 'disk.qcow2', 'photos/']);
  assert.equal((await node.fetch({ ticket, keep: 'collection' })).expected_size, 3145732);
  await assertListsPhotos(node);
});

test('send --to copies to a member without a share', async () => {
  const hash = await atlas.output(['send', '--to', 'birch', 'motd.txt']);
  const file = await birch.api('GET', `/blobs/${hash}/file`);
  assert.deepEqual([file.name, file.size, file.state, file.cached], ['motd.txt', 5, 'complete', false]);
  assert.equal((await atlas.api('GET', `/blobs/${hash}/file`)).shared_until, null);
  await assertFails(atlas, ['send', '--to', 'elm', 'motd.txt'], code.notFound,
    'send: No node "elm" in this cluster. See `firn nodes`.');
  await assertFails(atlas, ['send', '--to', 'atlas', 'motd.txt'], code.failed,
    'send: atlas is this node. Omit --to, or name another member.');
});

test('an operator lists shares by name and revokes them', async () => {
  const ticket = await atlas.output(['ticket', 'motd.txt']);
  await (await Firnd.start(scope)).fetch({ ticket, keep: 'cache' });
  const shares = lines(await atlas.output(['shares', '--json']));
  assert.deepEqual(shares.map((it) => [it.name, it.kind, it.size]),
    [['motd.txt', 'file', 5], ['disk.qcow2, photos', 'folder', 3145732]]);
  assert.ok(shares[0].downloads >= 1);
  assert.equal(shares[1].downloads, 1); // without birch, which got only photos
  assert.match((await atlas.succeed(['shares', '--help'])).out, /by name is not counted/);
  assert.match(await screenOf(atlas, ['access'], { env: { FIRN_TOKEN: admin } }),
    /\w{12} +folder +3\.00 MiB +in \d d \d+ h +1 +disk\.qcow2, photos/);
  await atlas.succeed(['shares', '--revoke', 'motd.txt']);
  await assertFails(atlas, ['shares', '--revoke', 'motd.txt'], code.notFound,
    'No share "motd.txt". See `firn shares`.');
  await atlas.succeed(['shares', '--revoke', shares[1].id.slice(0, 8)]);
  assert.equal((await atlas.succeed(['shares'])).out, '');
});

test('shares need the scopes of what is shared', async () => {
  const login = async (name, scopes) => ({ headers: { authorization:
    `Bearer ${await atlas.newToken(name, ...scopes)}` } });
  const [reader, writer] = [await login('reader', ['blobs:read']), await login('writer', ['blobs:write'])];
  const doc = await atlas.api('POST', '/docs', { json: { name: 'notes' } });
  await atlas.api('POST', `/docs/${doc.id}/share`, { json: { mode: 'read' } });
  await atlas.succeed(['ticket', 'motd.txt']);
  assert.deepEqual((await fields(atlas, ['shares'])).map((row) => row.at(-1)).sort(), ['motd.txt', 'notes']);
  const [file, ...more] = (await atlas.api('GET', '/shares', reader)).items;
  assert.deepEqual([file.name, more], ['motd.txt', []]);
  for (const [id, as, status] of [[file.id, reader, 403], [doc.id, writer, 403], [file.id, writer, 204], [doc.id, {}, 204]])
    assert.equal((await atlas.call('DELETE', `/api/v1/shares/${id}`, as)).status, status);
});

test('rm of the files of one ticket lets prune free them', async () => {
  await atlas.succeed(['rm', 'disk.qcow2', 'photos', 'motd.txt']);
  await until('nothing is stored for folders', async () => {
    await atlas.succeed(['prune']);
    return (await atlas.api('GET', '/storage')).by.collections.blobs === 0;
  });
  assert.deepEqual((await atlas.api('GET', '/resolve?what=photos')).matches, []);
});

test('events show a folder as one line', async (t) => {
  const { next } = await atlas.api('GET', '/events?wait=0', { headers: { accept: 'application/json' } });
  await atlas.succeed(['add', 'photos']);
  const child = guard(spawn('script', ['-qec', `exec '${program}' events --types blob_added,blob_removed,file --since ${next}`,
    '/dev/null'], { env: { ...process.env, SHELL: '/bin/sh', FIRN_URL: atlas.url(''), ...atlas.cliOptions.env } }));
  let screen = '';
  child.stdout.on('data', (text) => { screen += text; });
  t.after(() => child.kill());
  await until('the folder is shown', () => screen.includes('by atlas'));
  await atlas.succeed(['rm', 'photos']);
  await atlas.succeed(['prune']);
  await until('its removal is shown', () => /blob_removed +photos\s/.test(screen));
  assert.deepEqual(screen.trim().split(/\r?\n/).map((line) => line.split(/ +/).slice(1).join(' ')),
    ['blob_added photos (2 files) 3.00 MiB', 'file photos/ 3.00 MiB by atlas', 'file photos deleted by atlas',
      'blob_removed photos']);
});

test('deleting a file or folder ends its share', async (t) => {
  writeFileSync(join(cwd, 'secret'), 'secret');
  const ticket = await atlas.output(['send', '-q', 'secret']);
  await atlas.succeed(['rm', 'secret']);
  assert.equal((await atlas.succeed(['shares'])).out, '');
  await atlas.succeed(['add', 'secret']);
  const guest = await Firnd.start(t);
  assert.equal((await guest.cli(['get', ticket], { cwd: tempDir(t) })).code, code.notFound);

  await atlas.succeed(['add', 'disk.qcow2']);
  await atlas.succeed(['ticket', 'disk.qcow2']);
  await atlas.succeed(['rm', 'disk.qcow2', 'secret']);
  await atlas.succeed(['send', 'disk.qcow2', 'photos']);
  await atlas.succeed(['ticket', 'photos']);
  await atlas.succeed(['rm', 'photos']);
  await until('both shares have ended', async () => (await atlas.succeed(['shares'])).out === '');
});

test('get shows the same size and name as ls', async (t) => {
  const [from, to] = [tempDir(t), tempDir(t)];
  const onBirch = (...args) => screenOf(birch, args, { cwd: to });
  const bytes = Buffer.alloc(1 << 20, 'twin');
  for (const name of ['twins', 'copy', 'empty']) mkdirSync(join(from, name));
  for (const name of ['twins/a', 'twins/b', 'copy/a']) writeFileSync(join(from, name), bytes);
  await atlas.succeed(['add', 'twins', 'copy', 'empty'], { cwd: from });
  assert.match(await onBirch('get', 'twins'), /\(2 files\) written, 2\.00 MiB \(1\.00 MiB from 1 peer, [^]*2\.00 MiB in /);
  assert.match(await onBirch('transfers'), /100% +2\.00 MiB .* twins\s/);

  // Birch lacks no file of these two.
  await onBirch('get', 'copy');
  assert.match(await onBirch('get', 'empty'), /empty\/ \(0 files\) written/);
  assert.match(await onBirch('get', 'empty'), /already up to date/);
  assert.match(await onBirch('ls', '--here'), /copy \(1 file\)[^]*empty \(0 files\)/);
  const table = await onBirch('transfers');
  assert.doesNotMatch(table, /[0-9a-f]{12}/);
  await birch.succeed(['rm', (await birch.api('GET', '/files?here=true&q=empty')).items[0].hash]);
  assert.equal((await onBirch('transfers')).split('\n').length, table.split('\n').length);

  writeFileSync(join(from, 'big'), noise(4 << 20).reverse());
  await atlas.succeed(['add', 'big'], { cwd: from });
  const get = birch.cli(['get', 'big', '--max-rate', '50kB/s'], { cwd: to });
  await until('the partial file has its name', async () => / \d?\d% +\w{12} +big\s/.test(await onBirch('ls', '--here')));
  await birch.succeed(['cancel', (await birch.api('GET', '/transfers')).items[0].id]);
  await get;
  assert.match(await onBirch('ls', '--here'), / \d?\d% +\w{12} +big\s/);
});

test('rm lists two downloads with one name, and a short hash needs the content', async (t) => {
  const node = await Firnd.start(t);
  const hashes = [];
  for (const text of ['one', 'three']) {
    const dir = tempDir(t);
    mkdirSync(join(dir, 'album'));
    writeFileSync(join(dir, 'album', 'a'), text);
    hashes.push(await node.output(['get', '--keep', await birch.output(['send', '-q', 'album'], { cwd: dir })]));
  }
  assert.match(await screenOf(node, ['rm', 'album']), /\w{12} +5 B +\d+ (s|min) ago +folder +album/);
  assert.match((await atlas.cli(['get', hashes[0].slice(0, 12)])).err, /A short hash works only on a node that has/);
});
