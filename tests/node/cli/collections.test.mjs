// Files and folders by their names: add, send, get.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import {
  chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, statSync, symlinkSync,
  unlinkSync, writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code, lines, start, succeed } from '../lib/cli.mjs';
import { startWithSecret } from '../lib/cluster.mjs';
import { collectionNames, hashSequence, pattern } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

/** Create a folder with every kind of entry. */
function makeTree(dir, name) {
  const at = (...parts) => join(dir, name, ...parts);
  mkdirSync(at('inner', 'empty'), { recursive: true });
  writeFileSync(at('large'), pattern(3_000_000));
  writeFileSync(at('nothing'), '');
  writeFileSync(at('inner', 'größe 漢字 & ?.txt'), 'unicode');
  writeFileSync(Buffer.concat([Buffer.from(at('inner') + '/caf'), Buffer.from([0xe9])]),
    'latin 1');
  writeFileSync(at('run'), '#!/bin/sh\n');
  chmodSync(at('run'), 0o755);
  chmodSync(at('inner', 'empty'), 0o700);
  symlinkSync('inner/größe 漢字 & ?.txt', at('link'));
  return at();
}

test('a folder is stored as one named item', async (t) => {
  const node = await Firnd.start(t);
  const cwd = tempDir(t);
  makeTree(cwd, 'photos');
  writeFileSync(join(cwd, 'disk.img'), 'disk');

  await t.test('add gives the hash of the collection', async () => {
    const [hash, name] = (await node.output(['add', 'photos'], { cwd })).split('  ');
    assert.equal(name, 'photos');
    const { items, files } = await node.api('GET', `/collections/${hash}`);
    assert.equal(files, 5);
    assert.deepEqual(items.filter((e) => e.kind !== 'file').map((e) => [e.path, e.mode, e.target]),
      [['photos/inner/empty', '0700', undefined],
        ['photos/link', undefined, 'inner/größe 漢字 & ?.txt']]);
    assert.equal(items.find((e) => e.path === 'photos/run').mode, '0755');
    assert.ok(items.some((e) => e.path_b64 !== undefined), 'a name that is not UTF-8');
    const [again] = lines(await node.output(['add', '--json', 'photos/'], { cwd }));
    assert.equal(again.hash, hash, 'the same folder again');
    assert.equal(again.name, 'photos');
  });

  await t.test('send prints the command for the other machine', async () => {
    const { out, err } = await node.cli(['send', 'disk.img', 'photos'], { cwd });
    assert.match(out, /^firn get blob[a-z2-7]+\n$/);
    assert.match(err, /disk\.img, photos: 6 files, 2\.86 MiB/);
    assert.match(await node.output(['send', '-q', 'disk.img'], { cwd }), /^blob[a-z2-7]+$/);
  });

  await t.test('what cannot be sent is told, and nothing is made', async () => {
    execFileSync('mkfifo', [join(cwd, 'photos', 'pipe')]);
    const got = await node.succeed(['send', 'photos'], { cwd });
    assert.match(got.err, /not sent: photos\/pipe: is a pipe/);
    const none = await node.fails(['send', 'photos', 'none'], code.notFound,
      /^firn: send: none: No such file or directory$/m, { cwd });
    assert.equal(none.out, '');
  });
});

test('a file is resolved by tag, name or hash prefix', async (t) => {
  const node = await Firnd.start(t);
  const cwd = tempDir(t);
  for (const [name, text] of [['a.txt', 'one'], ['b.txt', 'two']])
    writeFileSync(join(cwd, name), text);
  const a = (await node.cli(['add', '-q', 'a.txt'], { cwd })).out.trim();
  await node.succeed(['add', 'b.txt'], { cwd });

  await t.test('in every command', async () => {
    for (const name of ['a.txt', a.slice(0, 8), a]) {
      assert.equal((await node.cli(['verify', name], { cwd })).out, `${a}  ok\n`, name);
      assert.match((await node.cli(['ticket', name], { cwd })).out, /^blob/, name);
      assert.equal((await node.cli(['providers', name], { cwd })).code, code.notFound, name);
    }
  });

  await t.test('a folder is one by its hash, too', async () => {
    mkdirSync(join(cwd, 'photos'));
    writeFileSync(join(cwd, 'photos', 'one.jpg'), 'a photo');
    const hash = (await node.cli(['add', '-q', 'photos'], { cwd })).out.trim();
    const tickets = [];
    for (const name of [hash, hash.slice(0, 8)]) tickets.push((await node.cli(['ticket', name], { cwd })).out);
    assert.equal(tickets[0], tickets[1]);
    const other = await Firnd.start(t);
    const target = tempDir(t);
    await other.cli(['get', tickets[0].trim()], { cwd: target });
    assert.equal(readFileSync(join(target, 'photos', 'one.jpg'), 'utf8'), 'a photo');
    await node.cli(['tag', 'album', hash], { cwd });
    assert.equal((await node.api('GET', '/tags/album')).format, 'hash_seq');
    await node.cli(['rm', '-f', hash], { cwd });
  });

  await t.test('when it means several things they are listed and nothing is done', async () => {
    const download = async (body) => (await node.api('PUT', '/blobs?keep=cache&name=twice', { body })).hash;
    const hashes = [await download('first'), await download('second')];
    const got = await node.fails(['rm', 'b.txt', 'twice'], code.usage, /choose one/, { cwd });
    for (const hash of hashes) assert.match(got.err, new RegExp(`^${hash.slice(0, 12)} .* twice$`, 'm'));
    assert.equal((await node.cli(['verify', 'b.txt'], { cwd })).code, code.ok, 'b.txt is still there');
  });

  await t.test('a file that was added and sent is one file', async () => {
    writeFileSync(join(cwd, 'c.txt'), 'three');
    await node.cli(['add', 'c.txt'], { cwd });
    await node.cli(['send', 'c.txt'], { cwd });
    unlinkSync(join(cwd, 'c.txt'));
    await node.succeed(['get', 'c.txt'], { cwd });
    assert.equal(readFileSync(join(cwd, 'c.txt'), 'utf8'), 'three');
    await node.succeed(['rm', 'c.txt']);
    assert.equal((await node.cli(['get', 'c.txt', '-o', '-'])).code, code.notFound);
  });

  await t.test('what is not there is told, the rest is done', async () => {
    const got = await node.cli(['rm', 'none', 'b.txt'], { cwd });
    assert.equal(got.code, code.notFound);
    assert.match(got.err, /^firn: rm none: No file or folder "none"\. See `firn ls`, or `firn images ls` for images\.$/m);
    assert.equal((await node.cli(['verify', 'b.txt'], { cwd })).code, code.notFound);
  });
});

/** Assert that names, kinds, modes and content are equal. */
function assertSame(a, b) {
  execFileSync('diff', ['-r', '--no-dereference', a, b]);
  const listed = (dir) => execFileSync('find', ['.', '-printf', '%p %y %m %l\\n'],
    { cwd: dir, encoding: 'latin1' }).split('\n').sort();
  assert.deepEqual(listed(a), listed(b));
}

test('the command that send prints downloads files and folders on another node', async (t) => {
  const [a, b] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const [from, to] = [tempDir(t), tempDir(t)];
  makeTree(from, 'photos');
  writeFileSync(join(from, 'disk.img'), 'disk');
  const send = async (...paths) => {
    const got = await a.succeed(['send', '-q', ...paths], { cwd: from });
    return got.out.trim();
  };
  const get = (...args) => b.cli(['get', ...args], { cwd: to });
  const ticket = await send('photos', 'disk.img');

  await t.test('all is as it was: names, modes, links, empty folders', async () => {
    const got = await get(ticket);
    assert.equal(got.code, code.ok, got.err);
    assert.equal(got.err,
      'disk.img, photos/ (5 files) written, 2.86 MiB from 1 peer\n');
    assertSame(join(from, 'photos'), join(to, 'photos'));
    assert.equal(readFileSync(join(to, 'disk.img'), 'utf8'), 'disk');
  });

  await t.test('what is there and equal is not fetched again', async () => {
    const before = statSync(join(to, 'photos', 'run')).ino;
    assert.match((await get(ticket)).err, /already up to date/);
    writeFileSync(join(from, 'photos', 'new'), 'new');
    const more = await send('photos');
    await b.api('POST', '/storage/prune', { json: {} }).catch(() => {});
    const got = await get(more);
    assert.equal(got.code, code.ok, got.err);
    assert.match(got.err, /photos\/ \(6 files, 1 link\): 1 written, 6 already up to date/);
    assertSame(join(from, 'photos'), join(to, 'photos'));
    assert.equal(statSync(join(to, 'photos', 'run')).ino, before);
  });

  await t.test('a different file stays, unless --force is given', async () => {
    writeFileSync(join(to, 'photos', 'run'), 'mine');
    unlinkSync(join(to, 'photos', 'large'));
    const got = await get(ticket);
    assert.equal(got.code, code.failed);
    assert.match(got.err, /^firn: not written: photos\/run: it already exists with different content$/m);
    assert.match(got.err, /1 of 7 were not written; --force replaces files/);
    assert.equal(readFileSync(join(to, 'photos', 'run'), 'utf8'), 'mine');
    assert.ok(existsSync(join(to, 'photos', 'large')), 'the rest is written');
    assert.equal((await get(ticket, '--force')).code, code.ok);
    assertSame(join(from, 'photos'), join(to, 'photos'));
  });

  await t.test('-o names a single file, or the folder of several', async () => {
    const single = await send('disk.img');
    assert.equal((await get(single, '-o', 'other.img')).code, code.ok);
    assert.equal(readFileSync(join(to, 'other.img'), 'utf8'), 'disk');
    assert.equal((await get(single, '-o', '-')).out, 'disk');
    assert.equal((await get(ticket, '-o', 'folder')).code, code.ok);
    assert.equal(readFileSync(join(to, 'folder', 'photos', 'large')).length, 3_000_000);
    const wrong = await get(ticket, '-o', '-');
    assert.equal(wrong.code, code.usage);
    assert.match(wrong.err, /the source has 6 files; write them with -o FOLDER/);
  });

  await t.test('--keep fetches to the node and writes nothing', async () => {
    writeFileSync(join(from, 'kept'), 'kept');
    const got = await get(await send('kept'), '--keep');
    assert.equal(got.code, code.ok, got.err);
    assert.ok(!existsSync(join(to, 'kept')));
    assert.equal((await get(got.out.trim(), '-o', '-')).out, 'kept');
  });

  await t.test('on a terminal the ticket of a blob gives a file, too', async () => {
    const { hash } = await a.addBytes(Buffer.from('blob'));
    const blob = await a.ticket(hash);
    const { code: end, screen } = await b.terminal(['get', blob], { cwd: to });
    assert.equal(end, code.ok, screen);
    assert.equal(readFileSync(join(to, hash.slice(0, 16)), 'utf8'), 'blob');
  });
});

test('get finds a file by name on a connected node', async (t) => {
  const [a, b] = await startWithSecret(t, {}, {});
  const [from, to] = [tempDir(t), tempDir(t)];
  makeTree(from, 'photos');
  writeFileSync(join(from, 'disk.img'), 'disk');
  await a.cli(['add', 'photos', 'disk.img'], { cwd: from });
  await b.connect(a.peer);
  const get = (name) => b.cli(['get', name], { cwd: to });
  await until('the other machine is asked', async () => (await get('disk.img')).code === code.ok);
  assert.equal(readFileSync(join(to, 'disk.img'), 'utf8'), 'disk');
  assert.equal((await get('photos')).code, code.ok);
  assertSame(join(from, 'photos'), join(to, 'photos'));
  assert.equal((await get('none')).code, code.notFound);

  // A shell completes the name of a folder with a slash.
  for (const node of [a, b]) {
    const cwd = tempDir(t);
    await node.succeed(['get', 'photos/'], { cwd });
    assertSame(join(from, 'photos'), join(cwd, 'photos'));
  }
  await a.succeed(['ticket', 'photos/']);
  assert.equal((await get('none/')).code, code.notFound);
});

test('an interrupted get resumes', async (t) => {
  const [a, b] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const [from, to] = [tempDir(t), tempDir(t)];
  mkdirSync(join(from, 'many'));
  for (let i = 0; i < 300; i++)
    writeFileSync(join(from, 'many', `${i}`), randomBytes(50_000));
  const { out } = await a.cli(['send', '-q', 'many'], { cwd: from });
  const args = ['get', out.trim()];
  const options = { url: b.url(''), cwd: to };

  // At this rate the transfer cannot end before the deadline of the wait.
  const slow = start([...args, '--max-rate', '200kB/s'], options);
  await until('a part is fetched', async () =>
    (await b.api('GET', '/transfers')).items.some((x) => x.bytes_done > 200_000));
  slow.kill('SIGINT');
  assert.equal((await slow.done).code, code.cancelled);
  const written = () => (existsSync(join(to, 'many')) ? readdirSync(join(to, 'many')) : []);
  assert.deepEqual(written(), [], 'no file before it is whole');

  const killed = start(args, options);
  await until('a file is written', () => written().length > 0);
  killed.kill('SIGKILL');
  await killed.done;

  await succeed(args, options);
  assertSame(join(from, 'many'), join(to, 'many'));
  const fetched = (await b.api('GET', '/transfers')).items
    .reduce((sum, x) => sum + x.bytes_fetched, 0);
  assert.ok(fetched < 15_150_000, `${fetched} bytes fetched for 15,000,000`);
});

test('an interrupted send resumes', async (t) => {
  const node = await Firnd.start(t);
  const from = tempDir(t);
  mkdirSync(join(from, 'many'));
  // Each file is too large for a batch, so that the requests count the uploaded files.
  for (let i = 0; i < 100; i++)
    writeFileSync(join(from, 'many', `${i}`), Buffer.alloc(270_000, `${i} `));
  const uploads = async () => [...String((await node.call('GET', '/metrics')).body)
    .matchAll(/^firn_http_requests_total\{method="PUT",.*code="20[01]"\} (\d+)$/gm)]
    .reduce((sum, [, n]) => sum + Number(n), 0);
  const options = { url: node.url(''), cwd: from };
  const killed = start(['send', 'many'], options);
  await until('some are there', async () => await uploads() > 20);
  killed.kill('SIGKILL');
  await killed.done;
  await succeed(['send', 'many'], options);
  const sent = await uploads();
  assert.ok(sent <= 100 + 16, `${sent} uploads of 100 files`);
});

test('untrusted names cannot escape the target folder', async (t) => {
  const node = await Firnd.start(t);
  const outer = tempDir(t);
  const cwd = join(outer, 'in');
  mkdirSync(cwd);
  const names = ['../x', `${outer}/y`, 'a/../../z', 'a//b', 'good', 'good', 'good/inner',
    'esc\u001b[2J', 'fine/file'];
  const { hash } = await node.addBytes(Buffer.from('content'));
  const list = await node.addBytes(collectionNames(names));
  const collection = await node.addBytes(hashSequence([list.hash, ...names.map(() => hash)]));
  const ticket = await node.ticket(collection.hash, { sequence: true });
  const got = await node.cli(['get', ticket], { cwd });
  assert.equal(got.code, code.failed);
  assert.deepEqual(readdirSync(outer), ['in']);
  assert.deepEqual(readdirSync(cwd).sort(), ['fine', 'good']);
  assert.equal(readFileSync(join(cwd, 'fine', 'file'), 'utf8'), 'content');
  for (const name of ['../x', 'a/../../z', 'a//b', 'esc\\x1B[2J'])
    assert.ok(got.err.includes(`firn: not written: ${name}: `), got.err);
  assert.doesNotMatch(got.err, /\u001b/);
});
