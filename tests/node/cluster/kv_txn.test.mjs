// Transactions on consistent keys, deletion by prefix, and the reserve for the node's own keys.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { startCluster } from '../lib/cluster.mjs';
import { callKey, leaderOf, transact, writeMany } from '../lib/kv.mjs';
import { call, noHost, openNode, setPassword } from '../lib/login.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { sseEvents } from '../lib/sse.mjs';
import { until } from '../lib/wait.mjs';

const scope = fileScope();
let leader;
let follower;

before(async () => {
  const nodes = await startCluster(scope, 2, { options: { args: ['--events.backlog=16KiB'] } });
  leader = await leaderOf(nodes);
  follower = nodes.find((node) => node !== leader);
});

const list = async (prefix) => Object.fromEntries(
  (await leader.api('GET', `/cluster/kv?prefix=${prefix}`)).items.map((i) => [i.key, i.value]));
const writes = (values) => Object.entries(values).map(([key, value]) => ({ key, value }));

test('a transaction applies its deletions and writes only if all conditions hold', async () => {
  const first = await transact(follower, { writes: writes({ 'a/1': 'x', 'a/2': 'y', b: 'z' }) });
  const revisions = Object.fromEntries(first.writes.map((w) => [w.key, w.revision]));
  assert.equal((await callKey(leader, 'GET', 'a/2')).revision, revisions['a/2']);
  const met = [{ key: 'a/1', revision: revisions['a/1'] }, { key: 'a/2', value: 'y' },
    { key: 'b', exists: true }, { key: 'c', exists: false }, { key: 'c', revision: 0 }];
  const change = { deletes: [{ prefix: 'a/' }, { key: 'a/1' }, { key: 'missing' }],
    writes: [{ key: 'a/2', value: 'new', ttl_s: 600 }, { key: 'a/3', value_b64: '/wA=' }] };

  for (const unmet of [{ key: 'b', revision: 999 }, { key: 'b', value: '' },
    { key: 'b', exists: false }, { key: 'c', exists: true }, { key: 'c', value: '' }]) {
    const refused = await transact(follower, { conditions: [...met, unmet], ...change });
    assert.deepEqual([refused.status, refused.pointer, refused.key, refused.revision],
      [412, '/conditions/5', unmet.key, revisions[unmet.key] ?? 0]);
  }
  assert.deepEqual(await list('a/'), { 'a/1': 'x', 'a/2': 'y' });

  assert.equal((await transact(follower, { conditions: met, ...change })).deleted, 2);
  const { items } = await leader.api('GET', '/cluster/kv?prefix=a/');
  assert.deepEqual(items.map((i) => [i.key, i.value ?? i.value_b64, i.ttl_s]),
    [['a/2', 'new', 600], ['a/3', '_wA', null]]);
  const { items: audit } = await follower.api('GET', '/audit');
  assert.match(JSON.stringify(audit), /a\/\*, a\/1, missing, a\/2, a\/3/);

  await transact(follower, { writes: [{ key: 'brief', value: '', ttl_s: 1 }] });
  await until('the key expires', async () => (await callKey(leader, 'GET', 'brief')).status === 404);
});

test('an invalid transaction is refused with the place of its fault', async () => {
  const good = { key: 'refused', value: '' };
  const many = (count, value) => Array.from({ length: count }, (_, i) => ({ key: `${i}`, value }));
  for (const [pointer, body] of [
    ['/conditions/0', { conditions: [{ key: 'k' }] }],
    ['/conditions/0', { conditions: [{ key: 'k', exists: true, revision: 1 }] }],
    ['/conditions/0/revison', { conditions: [{ key: 'k', revison: 1 }] }],
    ['/conditions/0/revision', { conditions: [{ key: 'k', revision: -1 }] }],
    ['/conditions/0/key', { conditions: [{ key: 'firn/imports/x', exists: true }] }],
    ['/deletes/0', { deletes: ['k'] }],
    ['/deletes/0/key', { deletes: [{ key: 'firn/settings/x' }] }],
    ['/deletes/0/prefix', { deletes: [{ prefix: 'firn/' }] }],
    ['/deletes/0/prefix', { deletes: [{ prefix: '' }] }],
    ['/writes/1/key', { writes: [good, good] }],
    ['/writes/1/key', { writes: [good, { key: 'firn/x', value: '' }] }],
    ['/writes/0/key', { writes: [{ key: 'k'.repeat(513), value: '' }] }],
    ['/writes/0/value', { writes: [{ key: 'k', value: 1 }] }],
    ['/writes/0/value', { writes: many(1, 'x'.repeat(65_537)) }],
    ['/writes/0/value_b64', { writes: [{ key: 'k', value_b64: '!' }] }],
    ['/writes/0/ttl_s', { writes: [{ ...good, ttl_s: 0 }] }],
    ['/writes/128', { writes: many(129, '') }],
    ['/writes/3', { writes: many(4, 'x'.repeat(65_536)) }],
  ]) {
    const refused = await transact(follower, { writes: [good], ...body });
    assert.deepEqual([refused.status, refused.pointer], [400, pointer]);
  }
  assert.deepEqual(await list('refused'), {});
  assert.equal((await transact(follower, { writes: many(128, 'x'.repeat(2040)) })).status, 200);
});

test('a condition on a value needs the right to read', { skip: noHost }, async (t) => {
  let token;
  await openNode(t, { async before(node) {
    await node.api('POST', '/cluster', { json: {} });
    ({ token } = await node.api('POST', '/tokens', { json: { name: 'w', scopes: ['docs:write'] } }));
    await setPassword(node);
  } });
  const statusOf = async (condition) => (await call('POST', '/api/v1/cluster/txn',
    { token, json: { conditions: [{ key: 'none', ...condition }] } })).status;
  assert.deepEqual([await statusOf({ exists: false }), await statusOf({ value: 'guess' })],
    [200, 403]);
});

test('watchers receive every change of a large deletion, and resume within it', async () => {
  const count = 5000; // more than the 4,096 commands that a node retains
  const since = await writeMany(leader, 'w/', count);
  const stream = await fetch(follower.url(`/api/v1/cluster/changes?prefix=w/&since=${since}`));
  const { deleted, revision } = await follower.api('DELETE', '/cluster/kv?prefix=w/');
  assert.deepEqual([deleted, revision], [count, since + count]);
  await callKey(leader, 'PUT', 'w/end', { body: '' });

  let next = since + 1;
  for await (const event of sseEvents(stream.body)) {
    assert.deepEqual([event.type, event.data.revision], ['key', next++]);
    if (event.data.key === 'w/end') break;
  }
  assert.equal(next, revision + 2);

  for (const offset of [0, 1, count - 1]) {
    const page = await follower.api('GET', `/cluster/changes?since=${since + offset}&wait=0`);
    assert.equal(page.lost, false);
    assert.equal(page.items.filter((i) => i.deleted && i.txn_revision === revision).length,
      count - offset);
  }
});

test('the client applies transactions and deletes by prefix', async (t) => {
  const text = JSON.stringify({ conditions: [{ key: 'c/1', exists: false }],
    writes: writes({ 'c/1': 'one', 'c/2': 'two', 'd/1': 'three' }) });
  const file = join(tempDir(t), 'txn.json');
  writeFileSync(file, text);
  assert.match((await follower.cli(['kv', 'txn', file])).err, /Wrote 3 keys and deleted 0\./);
  await follower.fails(['kv', 'txn'], 1, /"c\/1" exists, at revision \d+/, { input: text });
  assert.match((await follower.cli(['kv', 'txn'], { input: '{' })).err, /line 1 is not valid JSON/);
  assert.match((await follower.cli(['kv', 'txn'], { input: '{"writs":[]}' })).err, /the field is unknown; the known fields/);

  const removed = await follower.cli(['kv', 'rm', '--prefix', 'c/', '--json']);
  assert.equal(JSON.parse(removed.out).deleted, 2);
  assert.match((await follower.cli(['kv', 'rm', '--prefix', 'd/', ''])).err, /Add --all/);
  assert.deepEqual([await list('c/'), await list('d/')], [{}, { 'd/1': 'three' }]);

  await leader.api('PATCH', '/cluster/settings', { json: { values: { 'images.grace': '5m' } } });
  assert.equal((await follower.api('DELETE', '/cluster/kv?prefix=fir')).deleted, 0);
  await follower.quiet('kv', 'rm', '--prefix', '', '--all');
  assert.deepEqual(Object.keys(await list('')), ['firn/settings-change', 'firn/settings/images.grace']);
});

test('channels and settings work while the user keys are at their limit', async (t) => {
  const [node] = await startCluster(t, 1);
  await writeMany(node, 'full/', 100_000);
  const refused = await node.cli(['kv', 'set', 'one', 'more']);
  assert.match(refused.err, /limit of 100000 keys\.[^]*firn kv rm/);
  const replace = { deletes: [{ key: 'full/0000000' }], writes: writes({ one: '', two: '' }) };
  assert.equal((await transact(node, replace)).code, 'kv_full');

  await node.api('PUT', '/images/debian/12', { body: 'a disk' });
  await node.quiet('images', 'promote', 'debian:12', 'stable');
  await node.api('PATCH', '/cluster/settings', { json: { values: { 'images.grace': '5m' } } });
  assert.equal((await callKey(node, 'GET', 'firn/channels/debian/stable')).value, '12');
  assert.equal((await transact(node, { ...replace, writes: writes({ one: '' }) })).status, 200);
});
