// A changed file is fetched against its predecessor, although no user names a base.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { closeSync, openSync, readdirSync, readFileSync, rmSync, utimesSync, writeFileSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { startCluster } from '../lib/cluster.mjs';
import { writeFiles } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const MiB = 1 << 20;
const LARGE = 6 * MiB;
const CHANGE = 20_000;
const BUDGET = 200_000; // bytes on the wire for one changed file

const scope = fileScope();
let sender;
let member;
let outsider;

before(async () => {
  [[sender, member], outsider] = await Promise.all([startCluster(scope, 2, { options: { args: ['--files.copies=1'] } }), Firnd.start(scope)]);
});

function overwrite(path, offset = 300_000) {
  const fd = openSync(path, 'r+');
  writeSync(fd, randomBytes(CHANGE), 0, CHANGE, offset);
  closeSync(fd);
}

const wireBytes = (node) => node.metric('firn_transfer_wire_bytes_total{direction="in"}');

async function assertFetchesAtMost(node, bytes, action) {
  const earlier = await wireBytes(node);
  const result = await action();
  const fetched = await wireBytes(node) - earlier;
  assert.ok(fetched <= bytes, `${fetched} bytes were fetched`);
  return result;
}

function assertSameFiles(from, to, ...paths) {
  for (const path of paths) {
    assert.ok(readFileSync(join(from, path)).equals(readFileSync(join(to, path))), path);
  }
}

async function send(node, path) {
  return JSON.parse(await node.output(['send', '--json', path])).ticket;
}

test('the files of a folder use those at the same paths, even after other folders', async (t) => {
  const paths = ['model/b/weights', 'model/c/weights', 'model/medium', 'model/small'];
  const from = writeFiles(tempDir(t), {
    'model/a': 'deleted later', [paths[0]]: randomBytes(LARGE), [paths[1]]: randomBytes(LARGE),
    [paths[2]]: randomBytes(MiB), [paths[3]]: randomBytes(9000) });
  const cwd = tempDir(t);
  await outsider.succeed(['get', await send(sender, join(from, 'model'))], { cwd });
  for (let i = 0; i < 4; i++) {
    const other = writeFiles(join(from, `other${i}`), { file: randomBytes(300_000) });
    await outsider.succeed(['add', other]);
  }
  rmSync(join(from, 'model/a'));
  for (const path of paths) overwrite(join(from, path), 5000);
  const ticket = await send(sender, join(from, 'model'));
  const got = await assertFetchesAtMost(outsider, 3 * BUDGET,
    () => outsider.output(['get', '--json', '--force', ticket], { cwd }));
  assertSameFiles(from, cwd, ...paths);
  assert.ok(JSON.parse(got).bytes_copied > 2 * LARGE + MiB - 3 * BUDGET, got);
});

// The node then never has the complete folder, and fetches the changed files one by one.
test('a folder that was first copied by other means uses bases from its second change on', async (t) => {
  const files = { 'seeded/data': randomBytes(LARGE), 'seeded/constant': randomBytes(100) };
  const [from, cwd] = [writeFiles(tempDir(t), files), writeFiles(tempDir(t), files)];
  for (const budget of [Infinity, BUDGET]) {
    overwrite(join(from, 'seeded/data'));
    utimesSync(join(from, 'seeded/data'), 1e9, 1e9);
    const ticket = await send(sender, join(from, 'seeded'));
    await assertFetchesAtMost(outsider, budget, () => outsider.succeed(['get', '--force', ticket], { cwd }));
    assertSameFiles(from, cwd, 'seeded/data');
  }
});

test('a sender cannot search a replaced file that it may not read', async (t) => {
  const secret = randomBytes(MiB);
  const files = { 'probed/data': secret, 'probed/constant': randomBytes(100) };
  const [from, cwd] = [writeFiles(tempDir(t), files), writeFiles(tempDir(t), files)];
  rmSync(join(cwd, 'probed/data'));
  await member.succeed(['get', await send(outsider, join(from, 'probed'))], { cwd });
  writeFileSync(join(from, 'probed/data'), Buffer.concat([randomBytes(37), secret]));
  await member.succeed(['get', '--force', await send(outsider, join(from, 'probed'))], { cwd });
  assertSameFiles(from, cwd, 'probed/data');
  const { items: [transfer] } = await member.api('GET', '/transfers?limit=1');
  assert.equal(transfer.base, (await outsider.addBytes(secret)).hash);
  assert.equal(transfer.bytes_copied, 0);
});

test('send --to uses the previous version of a folder', async (t) => {
  const from = writeFiles(tempDir(t), { 'pushed/data': randomBytes(LARGE), 'pushed/note': 'a' });
  const push = () => sender.succeed(['send', '--to', member.id, join(from, 'pushed')],
    { env: { FIRN_DATA_DIR: sender.dir } });
  await push();
  for (let i = 0; i < 2; i++) {
    overwrite(join(from, 'pushed/data'), i * MiB);
    await assertFetchesAtMost(member, BUDGET / 2, push);
  }
  const { items: [transfer] } = await member.api('GET', '/transfers?limit=1');
  assert.ok(transfer.bytes_done > LARGE);
  assert.ok(transfer.bytes_copied > LARGE - BUDGET && transfer.bytes_fetched < BUDGET);
  const cwd = tempDir(t);
  await member.succeed(['get', 'pushed'], { cwd });
  assertSameFiles(from, cwd, 'pushed/data');
});

test('a file that is added again uses the file of the same name', async (t) => {
  const from = writeFiles(tempDir(t), { 'added.db': randomBytes(LARGE) });
  const cwd = tempDir(t);
  for (const [budget, ...flags] of [[Infinity], [BUDGET, '--force'], [BUDGET, '-o', 'added.db']]) {
    overwrite(join(from, 'added.db'));
    const hash = await sender.quiet('add', join(from, 'added.db'));
    await assertFetchesAtMost(member, budget, () => member.succeed(['get', 'added.db', ...flags], { cwd }));
    assertSameFiles(from, cwd, 'added.db');
    await until('the member has named its copy', async () => (await member.status(hash)).names.includes('added.db'));
  }
});

test('a file that is sent again uses its predecessor, with and without -o', async (t) => {
  const from = writeFiles(tempDir(t), { 'a.db': randomBytes(LARGE), 'b.db': randomBytes(LARGE) });
  const cwd = tempDir(t);
  for (const [name, ...flags] of [['a.db', '--force'], ['b.db', '-o', 'b.db']]) {
    for (const budget of [Infinity, BUDGET]) {
      overwrite(join(from, name));
      const ticket = await send(sender, join(from, name));
      await assertFetchesAtMost(outsider, budget, () => outsider.succeed(['get', ticket, ...flags], { cwd }));
      assertSameFiles(from, cwd, name);
    }
  }
});

test('a file keeps its predecessor when add and send alternate', async (t) => {
  for (const [node, name] of [[member, 'by-name.db'], [outsider, 'by-ticket.db']]) {
    const from = writeFiles(tempDir(t), { [name]: randomBytes(MiB) });
    const [path, cwd] = [join(from, name), tempDir(t)];
    const add = async () => sender.quiet('ticket', '--named', await sender.quiet('add', path));
    const resend = () => send(sender, path);
    for (const [versions, budget, store] of [[1, Infinity, resend], [2, BUDGET, add], [3, BUDGET, resend]]) {
      // More than one change exceeds the budget, so only the newest version will do as the base.
      const offset = store === add ? 0 : MiB / 2;
      for (let i = 0; i < 6; i++) overwrite(path, offset + i * CHANGE);
      const ticket = await store();
      await assertFetchesAtMost(node, budget,
        () => node.succeed(['get', '--force', node === member ? name : ticket], { cwd }));
      assertSameFiles(from, cwd, name);
      await until('the copy has its name', async () =>
        (await node.api('GET', `/resolve?what=${name}`)).matches.length === versions);
    }
  }
});

test('a file of a configuration uses the previous revision', async (t) => {
  const from = writeFiles(tempDir(t), { 'geo.db': randomBytes(LARGE) });
  const to = join(tempDir(t), 'geo');
  for (const budget of [Infinity, BUDGET]) {
    overwrite(join(from, 'geo.db'));
    await assertFetchesAtMost(member, budget, async () => {
      await sender.succeed(['publish', 'geo', from]);
      await member.succeed(['follow', '--once', 'geo', to]);
    });
    assertSameFiles(from, to, 'geo.db');
  }
});

test('damage in the predecessor is fetched instead of copied', async (t) => {
  const node = await Firnd.start(t);
  const from = writeFiles(tempDir(t), { 'dir/data': randomBytes(LARGE) });
  const cwd = tempDir(t);
  await node.succeed(['get', await send(sender, join(from, 'dir'))], { cwd });
  const blobs = join(node.dir, 'blobs');
  const stored = readdirSync(blobs, { recursive: true }).filter((name) => name.endsWith('.data'));
  assert.equal(stored.length, 1);
  overwrite(join(blobs, stored[0]), 2 * MiB);
  overwrite(join(from, 'dir/data'));
  const ticket = await send(sender, join(from, 'dir'));
  await assertFetchesAtMost(node, 2 * BUDGET, () => node.succeed(['get', '--force', ticket], { cwd }));
  assertSameFiles(from, cwd, 'dir/data');
});

test('a node that is killed during an update still uses the predecessor afterwards', async (t) => {
  const node = await Firnd.start(t);
  const from = writeFiles(tempDir(t), { 'dir/data': randomBytes(LARGE) });
  const cwd = tempDir(t);
  await node.succeed(['get', await send(sender, join(from, 'dir'))], { cwd });
  for (let i = 0; i < 50; i++) overwrite(join(from, 'dir/data'), i * CHANGE);
  const ticket = await send(sender, join(from, 'dir'));
  const { id } = await node.startTransfer({ ticket, keep: 'cache', max_bps: 20_000 });
  await until('something is copied', async () => (await node.transfer(id)).bytes_copied > 0);
  await node.killAndRestart();
  await node.api('PATCH', `/transfers/${id}`, { json: { max_bps: 0 } });
  await node.succeed(['get', '--force', ticket], { cwd });
  assertSameFiles(from, cwd, 'dir/data');
  assert.ok(await wireBytes(node) < 2 * MiB);
});

test('a cached predecessor is evicted if the new version needs its space', async (t) => {
  for (const flags of [['--force'], ['-o', 'tight.db']]) {
    const node = await Firnd.start(t, { args: ['--store.quota=9MiB'] });
    const from = writeFiles(tempDir(t), { 'tight.db': randomBytes(LARGE) });
    const cwd = tempDir(t);
    for (let i = 0; i < 2; i++) {
      overwrite(join(from, 'tight.db'));
      await node.succeed(['get', await send(sender, join(from, 'tight.db')), ...flags], { cwd });
      assertSameFiles(from, cwd, 'tight.db');
    }
  }
});
