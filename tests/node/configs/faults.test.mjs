// Configurations through crashes, a lack of space, and changes of the cluster.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { before, describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { addMember, keysOf, startCluster } from '../lib/cluster.mjs';
import { configHelpers, readAt, report, tagsOf } from '../lib/configs.mjs';
import { fileScope } from '../lib/scope.mjs';
import { STEP_MS, until, within } from '../lib/wait.mjs';

const scope = fileScope();
const { folderOf, put, tarOf } = configHelpers(scope);
const untilReady = (at) => until('the node has a leader', async () => (await keysOf(at)).state === 'ready');

describe('one node', () => {
  let node;

  before(async () => {
    [node] = await startCluster(scope, 1, { options: { args: ['--store.quota=2MiB'] } });
  });

  test('firn publish warns that no other member has a replica', async () => {
    const done = await node.succeed(['publish', 'alone', folderOf({ a: '1' })]);
    assert.match(done.err, /no other member has a replica/);
  });

  test('a revision that does not fit changes nothing', async () => {
    await put(node, 'large', { a: '1' });
    await node.fails(['publish', 'large', folderOf({ a: '2', large: randomBytes(3 << 20) })],
      code.failed, /space|quota/);
    assert.equal(await readAt(node, 'large'), '1');
    assert.equal((await put(node, 'large', { a: '2' })).revision, 2);
  });

  test('kill -9 during publications loses no revision that was acknowledged or listed', async () => {
    const calls = Array.from({ length: 8 }, (_, i) => tarOf({ a: `${i}` }))
      .map((options) => node.api('PUT', '/configs/crash', options));
    const results = Promise.allSettled(calls);
    await Promise.any(calls);
    await node.killAndRestart();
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
    await put(node, 'failing', { a: '1' });
    const fail = async (error) => {
      await report(node, 'failing', { path: '/a', failed_revision: 1, error });
      return (await node.api('GET', '/configs/failing/followers')).items[0].error;
    };
    assert.equal(await fail('check failed\n10:00 bad'), 'check failed\n10:00 bad');
    assert.equal(await fail('check failed\n10:01 bad'), 'check failed\n10:00 bad');
    assert.equal(await fail('exec failed\n10:02 bad'), 'exec failed\n10:02 bad');
  });

  test('reports cannot use up the space for revisions', async () => {
    await put(node, 'reported', { a: '1' });
    await report(node, 'reported', { path: '/a', failed_revision: 1, error: 'first\noutput' });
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

    assert.equal((await put(node, 'reported', { a: '2' })).revision, 2);
    await report(node, 'reported', { path: '/a', failed_revision: 2, error: 'why\noutput' });
    assert.equal((await node.api('GET', '/configs/reported/followers')).items[0].error, 'why');
  });
});

describe('members of which one votes', () => {
  const untilSeen = (at, others, state) => until('the node knows who is online', async () => {
    const { members } = await at.api('GET', '/cluster');
    return others.every((it) => members.find((m) => m.id === it.id)?.state === state);
  });

  /** The voter, followed by the other members. */
  async function startMembers(t, count) {
    const options = { args: ['--cluster.voters=1'] };
    const nodes = await startCluster(t, 1, { options });
    while (nodes.length < count) nodes.push(await addMember(t, nodes[0], options));
    for (const at of nodes) await untilSeen(at, nodes, 'online');
    return nodes;
  }

  const untilReplicas = (at, name, count) => until(`${name} has ${count} replicas`, async () =>
    (await at.api('GET', `/configs/${name}`)).replicas === count);

  test('a drain waits for the replicas', async (t) => {
    const [voter, , , d] = await startMembers(t, 4);
    await d.api('PUT', '/access', { json: { peers: [] } });
    await d.api('PUT', '/configs/only?wait=0', tarOf({ a: 'only' }));
    await until('the replica is reported', async () => (await voter.api('GET', '/configs'))
      .items[0]?.holders.some((it) => it.node === d.id));
    const drain = voter.spawn(['cluster', 'drain', d.id]);
    let notes = '';
    drain.stderr.on('data', (text) => { notes += text; });
    await until('the drain waits', () => /1 configuration/.test(notes));
    const status = await voter.api('GET', `/cluster/members/${d.id}/drain`);
    assert.deepEqual([status.state, status.remaining, status.configurations_at_risk], ['copying', 0, 1]);
    await d.api('PUT', '/access', { json: { peers: 'members' } });
    assert.equal((await drain.done).code, code.ok);
    assert.ok((await voter.api('GET', '/configs/only')).holders.some((it) => it.node !== d.id));
    await until('the other members have their replicas', async () =>
      (await voter.api('GET', '/configs/only')).holders.filter((it) => it.node !== d.id).length === 3);
  });

  test('a member that lacks the latest keys does not report a drain as done', async (t) => {
    const [, absent, d] = await startMembers(t, 3);
    const route = `/cluster/members/${d.id}/drain`;
    await d.api('PUT', route);
    await until('the member knows of the drain', async () => (await absent.api('GET', route)).state === 'done');
    await absent.stop();
    await d.api('PUT', '/access', { json: { peers: [] } });
    await d.api('PUT', '/configs/only?wait=0', tarOf({ a: 'only' }));
    await until('the replica is reported', async () => (await d.api('GET', route)).configurations_at_risk === 1);
    await absent.restart({ samePort: true });
    const { state, configurations_at_risk: atRisk } = await absent.api('GET', route);
    assert.notEqual(state, 'done');
    assert.equal(atRisk, 1);
  });

  test('a drain fails as unconfirmed while no leader exists', async (t) => {
    const [voter, b] = await startMembers(t, 2);
    await voter.stop();
    const { code: exitCode, out, err } = await b.cli(['--json', 'cluster', 'drain', voter.id]);
    const { state, stale } = JSON.parse(out);
    assert.deepEqual([exitCode, state, stale], [code.failed, 'done', true]);
    assert.match(err, /^Warning: this node has no leader[^]*is unconfirmed/);
    const refused = await b.terminal(['cluster', 'remove', voter.id], { input: 'n\n' });
    assert.match(refused.screen, /has no leader[^]*Continue anyway\?/);
    assert.equal(refused.code, code.cancelled);
  });

  test('members that are drained together do not rely on each other', async (t) => {
    const nodes = await startMembers(t, 2);
    const [voter, b] = nodes;
    await put(voter, 'both', { a: 'both' });
    await untilReplicas(voter, 'both', 2);
    const first = await voter.api('PUT', `/cluster/members/${b.id}/drain`);
    assert.deepEqual([first.state, first.stale], ['done', false]);
    await voter.api('PUT', `/cluster/members/${voter.id}/drain`);
    await until('a drain is blocked', async () => {
      const drains = await Promise.all(nodes.map(({ id }) => voter.api('GET', `/cluster/members/${id}/drain`)));
      assert.ok(drains.some(({ state }) => state !== 'done'));
      return drains.some(({ state, configurations }) => state === 'blocked' && configurations.includes('both'));
    });
  });

  test('a drain is blocked while no other member can take a configuration', async (t) => {
    const [voter, b] = await startMembers(t, 2);
    await b.stop();
    await untilSeen(voter, [b], 'offline');
    await put(voter, 'only', { a: 'only' });
    await untilReplicas(voter, 'only', 1);
    await voter.fails(['cluster', 'drain', voter.id], code.failed, /configurations:\n {2}only\n/);
    assert.equal((await voter.api('GET', `/cluster/members/${voter.id}/drain`)).state, 'blocked');
    assert.match((await voter.succeed(['cluster', 'drain', '--status', voter.id])).out,
      /is draining, with .* 1 configuration left to copy\.\n.*configurations:\n {2}only\n/);
    await b.restart({ samePort: true });
    await until('the drain is done', async () =>
      (await voter.api('GET', `/cluster/members/${voter.id}/drain`)).state === 'done');
    assert.equal((await tagsOf(b, 'only')).length, 1);
  });

  test('a minority of the members keeps replicas while the voters have a majority', async (t) => {
    const [voter, b, c, d] = await startMembers(t, 4);
    await Promise.all([c.stop(), d.stop()]);
    for (const at of [voter, b]) await untilSeen(at, [c, d], 'offline');
    const done = await voter.cli(['publish', 'few', folderOf({ a: '1' })]);
    assert.deepEqual([done.code, done.err], [code.ok, '']);
    assert.equal((await tagsOf(b, 'few')).length, 1);
    await c.restart({ samePort: true });
    await untilReplicas(voter, 'few', 3);
  });

  test('a removal names what would be lost, and deletes the keys of the member', async (t) => {
    const [voter, , d] = await startMembers(t, 3);
    await put(voter, 'kept', { a: 'kept' });
    await untilReplicas(voter, 'kept', 3);
    await d.api('PUT', '/access', { json: { peers: [] } });
    await d.api('PUT', '/configs/lost?wait=0', tarOf({ a: 'lost' }));
    await report(d, 'lost', { path: '/a', revision: 1 });
    await untilReplicas(voter, 'lost', 1);
    await d.stop();
    await untilSeen(voter, [d], 'offline');
    const removed = await voter.cli(['cluster', 'remove', d.id, '--yes']);
    assert.match(removed.err, /no online member has these configurations:\n {2}lost\n(?! )/);
    await until('two records and the two holdings of one configuration remain', async () => {
      const { items } = await voter.api('GET', '/configs');
      return items.map((it) => it.replicas).join() === '2,0' &&
        /^firn_keys_stored\{owner="firn"\} 4$/m.test((await voter.call('GET', '/metrics')).body);
    });
  });

  test('a recovery that undoes a revision ends the wait for a later one, and outdates the reports', async (t) => {
    const [voter, b, c] = await startMembers(t, 3);
    await put(voter, 'few', { a: '1' });
    await b.api('GET', '/configs/few?after=0&wait=40');
    await put(voter, 'same', { a: '1' });
    const cwd = folderOf({});
    await c.succeed(['follow', '--once', 'few', 'once'], { cwd });
    await until('the report has arrived', async () => (await b.api('GET', '/configs')).items[0].followers.applied === 1);
    await b.stop();
    await put(voter, 'few', { a: 'undone' });
    await c.succeed(['follow', '--once', 'few', 'once'], { cwd });
    const follower = c.spawn(['follow', 'same', 'running'], { cwd });
    t.after(() => follower.kill('SIGKILL'));
    const statesOf = async (name) => (await c.api('GET', `/configs/${name}/followers`)).items.map((it) => it.state).join();
    await until('the follower has reported', async () => await statesOf('same') === 'applied');
    assert.equal((await c.api('GET', '/configs/few?after=1&wait=40')).revision, 2);
    const waiting = c.api('GET', '/configs/few?after=2&wait=600');
    await voter.stop();
    await b.restart({ samePort: true });
    await untilSeen(b, [c], 'online');
    await until('the majority is missing', async () => (await keysOf(b)).state === 'no_leader');
    // A member that responds would contribute its newer keys.
    c.freeze(true);
    await b.quiet('cluster', 'recover', '--yes').finally(() => c.freeze(false));
    assert.equal((await within(STEP_MS, 'the poll ends', waiting)).revision, 1);
    await untilReady(c);
    await until('the running follower has repeated its lost report', async () =>
      (await b.api('GET', '/configs/same/followers')).items[0]?.state === 'applied');
    // The recovered report says revision 1, but the path has the undone revision.
    assert.deepEqual((await b.api('GET', '/configs/few/followers')).items.map((it) => it.state), ['pending']);
    await c.succeed(['follow', '--once', 'few', 'once'], { cwd });
    assert.equal(await statesOf('few'), 'applied');
    assert.equal((await put(b, 'few', { a: 'again' })).revision, 1_000_001);
    await c.api('GET', '/configs/few?after=1&wait=40');
    assert.equal(await readAt(c, 'few', '&revision=1000001'), 'again');
  });

  test('a node that leaves releases its replicas', async (t) => {
    const [voter, c] = await startMembers(t, 2);
    await put(voter, 'few', { a: '1' });
    await until('the node has a replica', async () => (await tagsOf(c, 'few')).length === 1);
    await c.quiet('cluster', 'leave', '--yes');
    await until('the replicas are released', async () => (await tagsOf(c, 'few')).length === 0);
    await c.quiet('cluster', 'new');
    await untilReady(c);
    assert.equal((await put(c, 'few', { a: 'own' })).revision, 1);
  });
});
