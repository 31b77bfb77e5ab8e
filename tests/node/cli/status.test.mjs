// firn status, prune, ls on a terminal, and the message for an unknown command.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code, firn, lines } from '../lib/cli.mjs';
import { startWithSecret, untilLinked } from '../lib/cluster.mjs';
import { fakeNode, problem } from '../lib/fake_node.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until, untilEqual } from '../lib/wait.mjs';

test('status fits on one screen', async (t) => {
  const [a, b] = await startWithSecret(t, 'attic', 'cellar');
  await a.addBytes(Buffer.alloc(3 << 20, 1));
  await b.connect(a.peer);
  await untilLinked(a, b);

  await t.test('it shows this node', async () => {
    // Members exchange their state in transfers, so the rates are not zero.
    const out = await until('no transfer is running', async () =>
      (await a.output(['status'])).match(/^.*^transfers {2}0 running, 0 waiting;.*$/ms)?.[0]);
    assert.match(out, /^attic works\n/);
    assert.match(out, /^storage {4}3\.00 MiB used, \S+ [KMGT]iB free$/m);
    assert.match(out, /^peers {6}1 connected, 1 known$/m);
    assert.match(out, /^transfers .*; [\d.]+ (Ki)?B\/s in, [\d.]+ (Ki)?B\/s out$/m);
    const [v] = lines(await a.output(['status', '--json']));
    assert.deepEqual([v.id, v.problems, v.storage.used >= 3 << 20], [a.id, [], true]);
  });

  await t.test('it shows all nodes', async () => {
    const rows = async () => (await a.output(['status', '--all'])).trim().split('\n').map((l) => l.split('\t'));
    await untilEqual(async () => (await rows()).map((r) => [r[0], r[1], r[6]]).sort(),
      [['attic', 'works', a.id], ['cellar', 'works', b.id]]);
  });
});

test('status reports failed components', async (t) => {
  const fake = await fakeNode(t, {
    'GET /api/v1/node': { json: { id: 'ab', name: 'attic', peers: {} } },
    'GET /api/v1/storage': { json: { used: 0, free: 0 } },
    'GET /api/v1/transfers/stats': { json: {} },
    'GET /api/v1/transfers': { json: { items: [], next: null } },
    'GET /api/v1/findings': { json: { items: [{ component: 'store', problem: 'the disk is gone\u001b[2J', ready: false },
      { component: 'p2p', problem: 'slow', ready: true }] } },
  });
  const { out } = await fake.cli(['status', '-q']);
  assert.equal(out, 'attic is failing: store: the disk is gone\\x1B[2J; p2p: slow ' +
    '(`firn doctor` explains it)\n');
});

test('status counts the queue without listing it', async (t) => {
  const filters = [];
  const fake = await fakeNode(t, {
    'GET /api/v1/node': { json: { id: 'ab', name: 'attic', peers: {} } },
    'GET /api/v1/findings': { json: { items: [] } },
    'GET /api/v1/storage': { json: {} },
    'GET /api/v1/transfers/stats': { json: { counts: { running: 1, queued: 3, paused: 2 } } },
    'GET /api/v1/transfers': (request, response) => {
      filters.push(new URL(request.url, 'http://localhost').searchParams.get('state'));
      fake.answer(response, { json: { items: [{ state: 'running' }], next: null } });
    },
  });
  assert.match((await fake.cli(['status'])).out, /1 running, 3 waiting, 2 paused/);
  assert.deepEqual(filters, ['running']);
});

test('prune deletes cached files, and with --untagged also blobs without a file or tag', async (t) => {
  const node = await Firnd.start(t);
  const cwd = tempDir(t);
  writeFileSync(join(cwd, 'file'), 'a file');
  writeFileSync(join(cwd, 'base'), 'base');
  await node.cli(['add', 'file'], { cwd });
  const blob = await node.addBytes(Buffer.from('a blob'));
  await node.cli(['add', 'base', '--tag', 'base'], { cwd });
  const { hash } = await node.api('POST', '/blobs?keep=cache', { body: Buffer.alloc(50_000) });

  const dry = await node.cli(['prune', '--dry-run'], { cwd });
  assert.deepEqual([dry.code, dry.out], [code.ok, `${hash}\n`], dry.err);
  assert.match(dry.err, /^1 file, 48\.8 KiB would be deleted$/m);
  assert.match((await node.cli(['prune'], { cwd })).err, /^1 file, 48\.8 KiB deleted$/m);
  assert.equal((await node.blobs()).items.length, 3);
  assert.equal((await node.cli(['prune', '--untagged'], { cwd })).out, `${blob.hash}\n`);
  assert.deepEqual((await node.blobs()).items.map((x) => x.size).sort(), ['base'.length, 'a file'.length]);
});

test('prune does not count the replaced values of a document as files', async (t) => {
  const node = await Firnd.start(t);
  await Promise.all(['a', 'b', 'c', 'd'].map(async (key) => {
    for (let i = 0; i < 20; i++) {
      await node.api('PUT', `/docs/metadata/entries/${key}`, { body: `${key} ${i}` });
      assert.equal((await node.api('POST', '/storage/prune', { json: { dry_run: true } })).blobs, 0);
    }
  }));
});

test('ls --here shows names on a terminal', async (t) => {
  const node = await Firnd.start(t);
  const cwd = tempDir(t);
  writeFileSync(join(cwd, 'disk.img'), Buffer.alloc(2048));
  const hash = (await node.cli(['add', '-q', 'disk.img', '-t', 'base'], { cwd })).out.trim();
  await node.cli(['send', '.'], { cwd });
  const { screen } = await node.terminal(['ls', '--here']);
  assert.match(screen, new RegExp(`2\\.00 KiB +100% +${hash.slice(0, 12)} +disk\\.img +tagged base`));
  assert.match(screen, /2\.00 KiB +100% +[0-9a-f]{12} +firn-test-\S+ \(1 file\)/);
});

test('an unknown command gets a suggestion', async () => {
  for (const [word, command] of [['lst', 'ls'], ['list', 'ls'], ['share', 'send'],
    ['download', 'get'], ['upload', 'add'], ['delete', 'rm'], ['statsu', 'status'],
    ['images push', 'images add'], ['images prune', 'images keep'], ['configs', 'publish'], ['token create', 'token new'],
    ['cluster create', 'cluster new'], ['join', 'cluster join'], ['pin', 'images pin'], ['kv put', 'kv set']]) {
    const got = await firn([...word.split(' '), 'x']);
    assert.equal(got.code, code.usage);
    assert.equal(got.err,
      `firn: there is no command "${word}"; did you mean "${command}"?\n`);
  }
});

test('the error for a full disk says what to do', async (t) => {
  const fake = await fakeNode(t, {
    'PUT /api/v1/files/big': problem(507, 'no_space', 'no room for 5 GB', 'Delete something.'),
  });
  const cwd = tempDir(t);
  writeFileSync(join(cwd, 'big'), 'x'.repeat(100_000));
  await fake.fails(['send', 'big'], code.failed, /no room for 5 GB\.\n +`firn prune` deletes/,
    { cwd });
});

test('a long list of prune stays readable, and a lost list is an error', async (t) => {
  const node = await Firnd.start(t);
  await Promise.all(Array.from({ length: 103 }, (_, i) => node.addBytes(Buffer.from(`file ${i}`))));
  const shell = (line) => spawnSync('sh', ['-c', `"$0" --url "$1" ${line}`, process.env.FIRN, node.cliUrl], { encoding: 'utf8' });

  assert.match(shell('prune -n --untagged 2>&1').stdout, /^([0-9a-f]{64}\n){100}and 3 more\n103 files, .*\n$/);
  const truncated = shell('prune -n --untagged -q');
  assert.equal(truncated.status, code.failed);
  assert.match(truncated.stderr, /only 100 of 103 files/);
  for (const command of ['prune -n --untagged', 'token new ci --scope blobs:read']) {
    const lost = shell(`${command} >/dev/full`);
    assert.notEqual(lost.status, code.ok, command);
    assert.match(lost.stderr, /standard output cannot be written/);
  }
});
