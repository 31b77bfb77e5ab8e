// Configurations through crashes, a lack of space, and changes of the cluster. The cases of each
// group share their nodes.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, describe, test } from 'node:test';

import { code, firn, start } from '../lib/cli.mjs';
import { configHelpers, readAt, report, tagsOf } from '../lib/configs.mjs';
import { cli, joinCluster, keysOf, startCluster } from '../lib/kv.mjs';
import { Scope } from '../lib/scope.mjs';
import { STEP_MS, until, within } from '../lib/wait.mjs';

const scope = new Scope();
const { folderOf, put, tarOf } = configHelpers(scope);
const run = (at, ...args) => firn(args, { url: at.url('') });
const untilReady = (at) => until('the node has a leader', async () => (await keysOf(at)).state === 'ready');

after(() => scope.close());

describe('one node', () => {
  let node;

  before(async () => {
    [node] = await startCluster(scope, 1, { options: { args: ['--store.quota=2MiB'] } });
  });

  test('firn publish warns that no other member has a replica', async () => {
    const done = await run(node, 'publish', 'alone', folderOf({ a: '1' }));
    assert.equal(done.code, code.ok);
    assert.match(done.err, /no other member has a replica/);
  });

  test('a revision that does not fit changes nothing', async () => {
    const done = await run(node, 'publish', 'alone', folderOf({ a: '2', large: randomBytes(3 << 20) }));
    assert.equal(done.code, code.failed);
    assert.match(done.err, /space|quota/);
    assert.equal(await readAt(node, 'alone'), '1');
    assert.equal((await put(node, 'alone', { a: '2' })).revision, 2);
  });

  test('kill -9 during publications loses no revision that was acknowledged or listed', async () => {
    const calls = Array.from({ length: 8 }, (_, i) => tarOf({ a: `${i}` }))
      .map((options) => node.api('PUT', '/configs/crash', options));
    const results = Promise.allSettled(calls);
    await Promise.any(calls);
    await node.kill9();
    await node.restart();
    await untilReady(node);
    await node.api('POST', '/storage/prune', { json: { untagged: true } });

    for (const [i, { value }] of (await results).entries()) {
      if (value) assert.equal(await readAt(node, 'crash', `&revision=${value.revision}`), `${i}`);
    }
    const { items } = await node.api('GET', '/configs/crash/revisions');
    for (const { revision } of items) assert.match(await readAt(node, 'crash', `&revision=${revision}`), /^\d$/);
    assert.equal((await put(node, 'crash', { a: 'next' })).revision, items.length + 1);
  });

  test('a failure that repeats with other output is stored once', async () => {
    const fail = async (error) => {
      await report(node, 'alone', { path: '/a', failed_revision: 2, error });
      return (await node.api('GET', '/configs/alone/followers')).items[0].error;
    };
    assert.equal(await fail('check failed\n10:00 bad'), 'check failed\n10:00 bad');
    assert.equal(await fail('check failed\n10:01 bad'), 'check failed\n10:00 bad');
    assert.equal(await fail('exec failed\n10:02 bad'), 'exec failed\n10:02 bad');
  });

  test('reports cannot use up the space for revisions', async () => {
    // JSON doubles these characters, so that each report takes 6 KB.
    const failure = (i) => ({ path: `${i}`.padEnd(1024, '"'), failed_revision: 1, error: 'why\n'.padEnd(2000, '"') });
    const same = tarOf({ a: '1' });
    let refusal;
    for (let n = 0; !refusal; n++) {
      assert.ok(n < 40, 'the reports exceed the reserve');
      await node.api('PUT', `/configs/many${n}`, same);
      refusal = (await Promise.all(Array.from({ length: 32 }, (_, i) =>
        node.call('POST', `/api/v1/configs/many${n}/followers`, { json: failure(i) }))))
        .find((it) => it.status !== 204);
    }
    assert.equal(refusal.body.code, 'config_limit');

    assert.equal((await put(node, 'alone', { a: '3' })).revision, 3);
    await report(node, 'alone', { path: '/a', failed_revision: 3, error: 'why\noutput' });
    assert.equal((await node.api('GET', '/configs/alone/followers')).items[0].error, 'why');
  });
});

describe('four members, of which one votes', () => {
  const options = { args: ['--cluster.voters=1'] };
  let voter;
  let b;
  let c;
  let d;

  const untilSeen = (at, others, state) => until('the node knows who is online', async () => {
    const { members } = await at.api('GET', '/cluster');
    return others.every((it) => members.find((m) => m.id === it.id)?.state === state);
  });

  before(async () => {
    [voter] = await startCluster(scope, 1, { options });
    b = await joinCluster(scope, voter, options);
    c = await joinCluster(scope, voter, options);
    d = await joinCluster(scope, voter, options);
    for (const at of [voter, b, c, d]) await untilSeen(at, [voter, b, c, d], 'online');
  });

  test('a drain waits for the replicas, and a removal names what would be lost', async () => {
    await d.api('PUT', '/access', { json: { peers: [] } });
    await d.api('PUT', '/configs/only?wait=0', tarOf({ a: 'only' }));
    await until('the replica is reported', async () => (await voter.api('GET', '/configs'))
      .items[0]?.holders.some((it) => it.node === d.id));
    const drain = start(['cluster', 'drain', d.id], { url: voter.url('') });
    await within(STEP_MS, 'the drain waits', new Promise((resolve) => {
      drain.stderr.on('data', (text) => /configurations/.test(text) && resolve());
    }));
    await d.api('PUT', '/access', { json: { peers: 'members' } });
    assert.equal((await drain.done).code, code.ok);
    assert.ok((await voter.api('GET', '/configs/only')).holders.some((it) => it.node !== d.id));
    await until('the other members have their replicas', async () =>
      (await voter.api('GET', '/configs/only')).holders.filter((it) => it.node !== d.id).length === 3);

    await d.api('PUT', '/access', { json: { peers: [] } });
    await d.api('PUT', '/configs/lost?wait=0', tarOf({ a: 'lost' }));
    await report(d, 'lost', { path: '/a', revision: 1 });
    await until('the replica is reported', async () => (await voter.api('GET', '/configs/lost')).replicas === 1);
  });

  test('a minority of the members keeps replicas while the voters have a majority', async () => {
    await Promise.all([c.stop(), d.stop()]);
    for (const at of [voter, b]) await untilSeen(at, [c, d], 'offline');
    const done = await run(voter, 'publish', 'few', folderOf({ a: '1' }));
    assert.deepEqual([done.code, done.err], [code.ok, '']);
    assert.equal((await tagsOf(b, 'few')).length, 1);
  });

  test('the keys of a removed member are deleted', async () => {
    const removed = await run(voter, 'cluster', 'remove', d.id, '--yes');
    assert.match(removed.err, /no online member has these configurations:\n {2}lost\n(?! )/);
    await c.restart({ samePort: true });
    await until('three records and the holdings of two configurations remain', async () => {
      const { items } = await voter.api('GET', '/configs');
      return items.map((it) => it.replicas).join() === '3,0,3' &&
        /^firn_keys_stored\{owner="firn"\} 9$/m.test((await voter.call('GET', '/metrics')).body);
    });
  });

  test('a recovery that undoes a revision ends the wait for a later one', async () => {
    await b.api('GET', '/configs/few?after=0&wait=40');
    await b.stop();
    await put(voter, 'few', { a: 'undone' });
    assert.equal((await c.api('GET', '/configs/few?after=1&wait=40')).revision, 2);
    const waiting = c.api('GET', '/configs/few?after=2&wait=600');
    await voter.stop();
    await b.restart({ samePort: true });
    await untilSeen(b, [c], 'online');
    await until('the majority is missing', async () => (await keysOf(b)).state === 'no_leader');
    await cli(b, 'cluster', 'recover', '--yes');
    assert.equal((await within(STEP_MS, 'the poll ends', waiting)).revision, 1);
    await untilReady(c);
    assert.equal((await put(b, 'few', { a: 'again' })).revision, 2);
    await c.api('GET', '/configs/few?after=1&wait=40');
    assert.equal(await readAt(c, 'few', '&revision=2'), 'again');
  });

  test('a node that leaves releases its replicas', async () => {
    await until('the node has a replica', async () => (await tagsOf(c, 'few')).length === 2);
    await cli(c, 'cluster', 'leave', '--yes');
    await until('the replicas are released', async () => (await tagsOf(c, 'only')).length === 0);
    await cli(c, 'cluster', 'new');
    await untilReady(c);
    assert.equal((await put(c, 'few', { a: 'own' })).revision, 1);
  });
});
