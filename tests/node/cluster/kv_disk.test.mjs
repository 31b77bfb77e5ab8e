// Consistent keys on a disk that fails (`FAIL_FLUSH`) while libraft creates, closes or truncates a
// segment of its log, and on a disk that is too full for another segment.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { addMember, startCluster } from '../lib/cluster.mjs';
import { callKey, leaderOf, untilLocal } from '../lib/kv.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const FILLER = Buffer.alloc(65536);
const WRITES_MAX = 1000; // many segments

const put = (node, key, body, ms) => callKey(node, 'PUT', key, { body, ms }).catch(() => ({}));
const untilWritten = (node, key, body) => until(`"${key}" is written`, async () =>
  (await put(node, key, body)).status === 200);
const segmentsOf = (node, pattern) => readdirSync(join(node.dir, 'raft')).filter((name) => pattern.test(name));
const countLogged = (node, text) => node.log.split(text).length - 1;

/** A cluster, and functions that make the flushes of matching paths fail and work again. */
async function startWithDisks(t, count) {
  const link = join(tempDir(t), 'pattern');
  const nodes = await startCluster(t, count, { env: () => ({
    LD_PRELOAD: process.env.FAIL_FLUSH ?? assert.fail('FAIL_FLUSH must name the tool'),
    FAILING_PATHS: link,
    ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0`,
  }) });
  await untilWritten(nodes[0], 'before', 'kept');
  return { nodes, fail: (node, pattern) => symlinkSync(join(node.dir, pattern), link), repair: () => rmSync(link) };
}

/** Each write has its own time limit, because a busy machine needs long for some megabytes. */
async function fillUntil(node, what, condition) {
  for (let i = 0; i < WRITES_MAX && !condition(); i++)
    await until(what, async () => condition() || (await put(node, 'filler', FILLER, 1000)).status === 200);
  assert.ok(condition(), what);
}

describe('a failed flush', { concurrency: true }, () => {
  test('of a complete segment stops Raft until the disk works, and loses no key', async (t) => {
    const { nodes: [node], fail, repair } = await startWithDisks(t, 1);
    const [first] = segmentsOf(node, /^open-/).sort();

    fail(node, `raft/${first}`);
    await fillUntil(node, 'the failure is logged', () => /Raft cannot close a segment .*no space/.test(node.log));
    await node.untilLogged(/cannot take part in Raft: Raft cannot start/);
    repair();
    await untilWritten(node, 'after', 'new');
    assert.equal(countLogged(node, 'Raft cannot close'), 1, 'Raft does not start while the disk fails');
    await node.stopAndRestart();
    assert.deepEqual([await untilLocal(node, 'before'), await untilLocal(node, 'after')], ['kept', 'new']);
    await untilWritten(node, 'after', 'the restart');
  });

  test('of the directory does not keep the log from growing afterwards', async (t) => {
    const { nodes: [node], fail, repair } = await startWithDisks(t, 1);

    fail(node, 'raft');
    await fillUntil(node, 'the log is full', () => /too many voters have a full disk/.test(node.log));
    repair();
    await untilWritten(node, 'after', FILLER);
    assert.doesNotMatch(node.log, /Raft cannot/);
  });

  test('of a truncated segment stops Raft until the disk works, and revives no replaced entry', async (t) => {
    const { nodes, fail, repair } = await startWithDisks(t, 3);
    const deposed = await leaderOf(nodes);
    const others = nodes.filter((node) => node !== deposed);

    for (const node of others) node.freeze(true);
    const write = put(deposed, 'uncommitted', 'lost');
    await until('only the leader has the entry', () => segmentsOf(deposed, /^open-/).some((name) =>
      readFileSync(join(deposed.dir, 'raft', name)).includes('uncommitted')));
    await Promise.all([write, ...nodes.map((node) => node.kill9())]);
    await Promise.all(others.map((node) => node.restart({ samePort: true })));
    await untilWritten(others[0], 'after', 'new');

    fail(deposed, 'raft/tmp-*');
    await deposed.restart({ samePort: true });
    await deposed.untilLogged(/cannot take part in Raft: Raft needs 12 MiB .*No space/);
    assert.equal((await callKey(deposed, 'GET', 'after')).value, 'new', 'the node forwards requests');
    assert.equal(countLogged(deposed, 'Raft cannot truncate its log'), 1, 'Raft does not start while the disk fails');
    repair();
    await until('the member takes part again', async () =>
      !/Raft needs/.test((await deposed.call('GET', '/readyz?verbose')).body));
    await untilWritten(others[0], 'last', 'one');
    assert.equal(await untilLocal(deposed, 'last'), 'one');
    await deposed.stopAndRestart({ samePort: true });
    assert.equal(await untilLocal(deposed, 'after'), 'new');
    assert.equal((await callKey(deposed, 'GET', 'uncommitted', { query: '?consistency=local' })).status, 404);
  });
});

test('a read that finds no space in the log names the full disk, and claims no change', async (t) => {
  const dir = tempDir(t);
  const [flag, file] = [join(dir, 'full'), join(dir, 'file')];
  // No file can reach the 4 MiB of a segment. The unit of the limit is 512 or 1024 bytes.
  const shell = `[ -e ${flag} ] && ulimit -f 4000; exec "$0" "$@"`;
  const [leader] = await startCluster(t, 1, { options: { shell } });
  const other = await addMember(t, leader);
  writeFileSync(file, 'content');
  await untilWritten(leader, 'k', 'kept');
  await leader.succeed(['publish', 'app', file]);
  await leader.succeed(['images', 'add', 'web:1', file]);
  await leader.succeed(['images', 'promote', 'web:1', 'stable']);
  writeFileSync(flag, '');
  await leader.stopAndRestart({ samePort: true });
  await leader.untilLogged(/too many voters have a full disk/);

  const [response, ...commands] = await Promise.all([
    callKey(leader, 'GET', 'k'),
    leader.fails(['kv', 'get', 'k'], code.timeout, /full disk/),
    leader.fails(['kv', 'ls'], code.timeout, /full disk/),
    other.fails(['kv', 'get', 'k'], code.failed, /full disk/),
  ]);
  assert.deepEqual([response.status, response.code, JSON.parse(response.value).retryable], [504, 'kv_unknown', true]);
  for (const text of [response.value, ...commands.map(({ err }) => err)])
    assert.doesNotMatch(text, /change|written|recover/);
  assert.deepEqual(await Promise.all([
    untilLocal(leader, 'k'),
    leader.api('GET', '/configs/app').then(({ revision }) => revision),
    leader.api('GET', '/images/web/stable').then(({ version }) => version),
  ]), ['kept', 1, '1']);
});
