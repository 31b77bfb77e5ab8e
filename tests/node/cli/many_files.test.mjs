// Folders of many small files, which the client uploads and downloads in batches.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code, fails } from '../lib/cli.mjs';
import { startWithSecret } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { tempDir } from '../lib/scope.mjs';
import { sql } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const BATCH_BLOB_MAX = 256 << 10;

/** Returns a directory with the folder "many", which has a file for each content. */
function makeFolder(t, contents) {
  const dir = tempDir(t);
  mkdirSync(join(dir, 'many'));
  contents.forEach((content, i) => writeFileSync(join(dir, 'many', `${i}`), content));
  return dir;
}

const randomFiles = (count, size) => Array.from({ length: count }, () => randomBytes(size));
const assertSame = (a, b) => execFileSync('diff', ['-r', a, b]);

/** The number of requests so far whose labels match the pattern. */
async function requests(node, labels = '') {
  const text = String((await node.call('GET', '/metrics')).body);
  return [...text.matchAll(new RegExp(`^firn_http_requests_total\\{${labels}.* (\\d+)$`, 'gm'))]
    .reduce((sum, [, n]) => sum + Number(n), 0);
}

test('small files share requests', async (t) => {
  const [a, b] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const sparse = Buffer.concat([randomBytes(100), Buffer.alloc(200_000)]);
  const from = makeFolder(t, [sparse, '', '', 'twin', 'twin',
    ...[16_384, 16_385, BATCH_BLOB_MAX, BATCH_BLOB_MAX + 1].map((size) => randomBytes(size)),
    ...randomFiles(1100, 50)]);
  const to = tempDir(t);

  const ticket = await a.output(['send', '-q', 'many'], { cwd: from });
  assert.ok(await requests(a) < 30);
  await b.succeed(['get', ticket], { cwd: to });
  assertSame(from, to);
  assert.ok(statSync(join(to, 'many/0')).blocks * 512 < 100_000, 'zeros are holes');
  assert.ok(await requests(b, 'method="GET",route="/api/v1/blobs/') < 10);

  await t.test('files that the node has are not uploaded again', async () => {
    const uploads = () => requests(a, 'method="(?:PUT|POST)",route="/api/v1/blob');
    const before = await uploads();
    assert.equal(await a.output(['add', '-q', 'many'], { cwd: from }), await b.output(['get', ticket], { cwd: to }));
    assert.equal(await uploads(), before);
  });

  await t.test('changed files among them are uploaded', async (tt) => {
    for (const name of ['10', '500', '999']) writeFileSync(join(from, 'many', name), randomBytes(70));
    const copy = tempDir(tt);
    await a.succeed(['get', await a.output(['send', '-q', 'many'], { cwd: from })], { cwd: copy });
    assertSame(from, copy);
  });
});

test('get writes files during the transfer, and resumes with one transfer', async (t) => {
  const [a, b] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const from = makeFolder(t, randomFiles(300, 30_000));
  const to = tempDir(t);
  const ticket = await a.output(['send', '-q', 'many'], { cwd: from });
  const hidden = join(to, '.many.firn-part');

  // At this rate the transfer cannot end before the deadline of the wait.
  const slow = b.spawn(['get', ticket, '--max-rate', '100kB/s'], { cwd: to });
  await until('a file is written', () =>
    existsSync(hidden) && readdirSync(hidden).some((name) => !name.startsWith('.')));
  slow.kill('SIGINT');
  const stopped = await slow.done;
  assert.equal(stopped.code, code.cancelled);
  assert.match(stopped.err, /Run the command again to resume/);
  assert.deepEqual(readdirSync(to), ['.many.firn-part']);

  const transfers = async () => (await b.api('GET', '/transfers')).items.length;
  const before = await transfers();
  const { same } = JSON.parse(await b.output(['get', '--json', ticket], { cwd: to }));
  assert.ok(same > 0);
  assert.equal(await transfers(), before + 1);
  assertSame(from, to);
});

test('an error in a batch names the file', { skip: lacking('sqlite3') }, async (t) => {
  // Without p2p, the node does not wait for a peer to repair the damaged file.
  const node = await Firnd.start(t, { args: ['--blobs.max_size=20000', '--p2p.enabled=false'] });
  const url = node.url('');
  const cwd = makeFolder(t, [...randomFiles(5, 9000), randomBytes(20_001)]);

  await fails(['send', 'many'], code.failed, /many\/5: /, { url, cwd });

  const hash = await node.output(['add', '-q', '--exclude=5', 'many'], { cwd });
  const { items } = await node.api('GET', `/collections/${hash}`);
  await node.stop();
  await sql(node, `UPDATE content SET bytes = zeroblob(9000)
    WHERE id = (SELECT content FROM blobs WHERE lower(hex(hash)) = ?)`, items[3].hash);
  await node.restart();
  const to = tempDir(t);
  const damaged = await node.cli(['get', 'many'], { cwd: to });
  assert.notEqual(damaged.code, code.ok);
  assert.match(damaged.err, /many\/3: the node's copy is damaged/);
  assert.ok(!existsSync(join(to, 'many')) && !existsSync(join(to, '.many.firn-part/3')));

  // Adding the folder again repairs the file.
  await node.succeed(['add', '--exclude=5', 'many'], { cwd });
  await node.succeed(['get', 'many'], { cwd: to });
  execFileSync('diff', ['-r', '--exclude=5', cwd, to]);
});

test('verify and backup cover the files of a folder', async (t) => {
  const node = await Firnd.start(t, { args: ['--p2p.enabled=false'] });
  const contents = randomFiles(8, 30_000);
  const cwd = makeFolder(t, [...contents, contents[2], '']);
  const hash = await node.output(['add', '-q', 'many'], { cwd });
  assert.equal(await node.output(['verify', 'many'], { cwd }), `${hash}  ok`);
  await node.fails(['verify', hash], code.failed, /blobs:read/, { env: { FIRN_TOKEN: await node.newToken('writer', 'blobs:write') } });
  const nameless = await node.addBytes(randomBytes(64));
  await node.api('PUT', '/tags/nameless', { json: { hash: nameless.hash, format: 'hash_seq' } });
  await node.fails(['verify', 'nameless'], code.failed, /its files cannot be checked/);

  const backup = JSON.parse(await node.output(['backup', '--json', join(tempDir(t), 'backup')], { cwd }));
  assert.ok(backup.blobs > 8 && backup.bytes > 8 * 30_000, JSON.stringify(backup));

  const packs = join(node.dir, 'blobs', 'packs');
  for (const name of readdirSync(packs)) {
    const bytes = readFileSync(join(packs, name));
    const at = bytes.indexOf(contents[2]);
    if (at >= 0) writeFileSync(join(packs, name), bytes.fill(1, at, at + 100), { flag: 'r+' });
  }
  for (const what of ['many', hash]) {
    const got = await node.cli(['verify', '--json', what]);
    assert.equal(got.code, code.mismatch, got.err);
    assert.deepEqual(got.err.match(/^firn: (damaged|incomplete): .*/gm),
      ['firn: damaged: many/2', 'firn: damaged: many/8']);
    assert.equal(JSON.parse(got.out).ok, false);
  }
  await node.succeed(['add', 'many'], { cwd });
  await node.succeed(['verify', 'many'], { cwd });
  assert.match((await node.cli(['get', 'many'], { cwd })).err, /already up to date/);
});

test('the progress of a folder has the right total', async (t) => {
  const [a, b] = await Promise.all([Firnd.start(t), Firnd.start(t)]);

  await t.test('identical files count each time that they are written', async (tt) => {
    const from = makeFolder(tt, Array(100).fill(randomBytes(10_240)));
    const { screen } = await b.terminal(
      ['get', await a.output(['send', '-q', 'many'], { cwd: from })], { cwd: tempDir(tt) });
    const units = { B: 1, KiB: 1024, MiB: 1 << 20 };
    for (const [line, done, unit, total, totalUnit] of
      screen.matchAll(/([\d.]+) (\w*B) of ([\d.]+) (\w*B)/g)) {
      assert.ok(done * units[unit] <= total * units[totalUnit], line);
    }
  });

  await t.test('an interruption reports the share of the size in the ticket', async (tt) => {
    const ticket = await a.output(['send', '-q', 'many'], { cwd: makeFolder(tt, randomFiles(200, 30_000)) });
    const cwd = tempDir(tt);
    const slow = b.spawn(['get', ticket, '--max-rate', '200kB/s'], { cwd });
    const { id } = await until('a twentieth has arrived', async () => (await b.api('GET', '/transfers')).items
      .find((one) => one.state === 'running' && one.bytes_done > 300_000));
    // The client knows only the events, which lag behind the list by up to a second.
    const events = b.transferEvents(id);
    for (let i = 0; i < 3; i++) await events.next();
    await events.return();
    slow.kill('SIGINT');
    assert.match((await slow.done).err, /Stopped at [1-9]\d? %/);
  });
});

test('batches work through --node', async (t) => {
  const [entry, birch] = await startWithSecret(t, {}, 'birch');
  await entry.connect(birch.peer);
  await until('birch is a member', async () =>
    (await entry.api('GET', '/nodes')).items.some(({ name }) => name === 'birch'));
  const token = await entry.newToken('t', 'operator');
  const [from, to] = [makeFolder(t, randomFiles(100, 30_000)), tempDir(t)];
  for (const [cwd, command] of [[from, 'add'], [to, 'get']]) {
    await entry.succeed(['--node', 'birch', command, 'many'], { cwd, env: { FIRN_TOKEN: token } });
  }
  assertSame(from, to);
  assert.ok(await requests(birch) < 100);
});

test('a token that may only write adds a folder', async (t) => {
  const node = await Firnd.start(t);
  const [cwd, env] = [makeFolder(t, randomFiles(20, 20_000)), { FIRN_TOKEN: await node.newToken('job', 'blobs:write') }];
  const hash = await node.output(['add', '-q', 'many'], { cwd, env });
  assert.equal((await node.api('GET', `/collections/${hash}`)).items.filter((it) => it.held).length, 20);
});
