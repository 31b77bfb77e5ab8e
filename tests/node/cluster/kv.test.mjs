// The consistent keys of a cluster.

import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code as exitCode, succeed } from '../lib/cli.mjs';
import { addMember, admit, keysOf, startCluster, startNode, untilLinked } from '../lib/cluster.mjs';
import { Deployment } from '../lib/deployment.mjs';
import { callKey, leaderOf, raftProcess, untilLocal, untilSaved } from '../lib/kv.mjs';
import { raftMember } from '../lib/raw_peer.mjs';
import { tempDir } from '../lib/scope.mjs';
import { sseEvents } from '../lib/sse.mjs';
import { until } from '../lib/wait.mjs';

const put = (node, key, body, options) => callKey(node, 'PUT', key, { body, ...options });
const get = (node, key, options) => callKey(node, 'GET', key, options);

test('a new cluster accepts writes at once, and joining nodes receive its keys', async (t) => {
  const site = await Deployment.start(t, { consumers: ['hazel'] });
  const [a, b, c] = site.members.map((node) => site.remote(node));
  const first = await put(a, 'app/released', 'v1');
  assert.deepEqual([first.status, first.revision], [200, 1]);
  for (const node of [b, c, a, ...site.consumers]) {
    const seen = await get(node, 'app/released');
    assert.deepEqual([seen.status, seen.value, seen.revision], [200, 'v1', 1]);
  }
  const second = await put(c, 'app/released', 'v2', { headers: { 'if-match': '"1"' } });
  assert.equal(second.revision, 2);
  const late = await put(b, 'app/released', 'v3', { headers: { 'if-match': '"1"' } });
  assert.deepEqual([late.status, late.code, late.revision], [412, 'precondition_failed', 2]);
  assert.equal((await put(b, 'app/released', 'v3', { headers: { 'if-none-match': '*' } })).status,
    412);
  assert.equal((await callKey(b, 'DELETE', 'app/released')).status, 204);
  assert.equal((await get(a, 'app/released')).code, 'kv_not_found');
  assert.equal((await callKey(b, 'DELETE', 'app/released')).code, 'kv_not_found');
});

test('text and binary values are returned unchanged', async (t) => {
  const [a] = await startCluster(t, 1);
  const keys = ['a b', 'ä/ö', '=1+1', '<b>x</b>', 'a%2Fb', 'x'.repeat(512)];
  for (const key of keys) {
    assert.equal((await put(a, key, key)).status, 200, key);
    assert.equal((await get(a, key)).value, key);
  }
  const { items } = await a.api('GET', '/cluster/kv');
  assert.deepEqual(items.map((i) => i.key), [...keys].sort((x, y) =>
    Buffer.compare(Buffer.from(x), Buffer.from(y))));
  const bytes = Buffer.from([0, 255, 10, 13]);
  await put(a, 'bytes', bytes);
  const answer = await a.call('GET', '/api/v1/cluster/kv/bytes');
  assert.deepEqual(answer.body, bytes);
  const [item] = (await a.api('GET', '/cluster/kv?prefix=bytes')).items;
  assert.deepEqual([item.value, item.value_b64], [null, 'AP8KDQ']);
  await put(a, 'bytes', Buffer.from('valid\0UTF-8'));
  assert.equal(JSON.parse(await a.output(['kv', 'ls', '--json', 'bytes'])).value_b64, 'dmFsaWQAVVRGLTg');
  for (const words of [['get', ''], ['set', '', 'v'], ['rm', ''], ['lock', '', '--', 'true'], ['txn']])
    await a.fails(['kv', ...words], exitCode.usage, /empty/, { input: '' });

  assert.equal((await put(a, 'x'.repeat(513), 'x')).status, 400);
  assert.equal((await put(a, 'a\x01b', 'x')).status, 400);
  assert.equal((await put(a, 'large', Buffer.alloc(65537))).status, 413);
  assert.equal((await put(a, 'large', Buffer.alloc(65536))).status, 200);
});

test('a long list is paginated', async (t) => {
  const [a] = await startCluster(t, 1);
  await Promise.all(Array.from({ length: 120 }, (_, i) =>
    put(a, `n/${String(i).padStart(3, '0')}`, String(i))));
  const seen = [];
  let cursor = '';
  do {
    const page = await a.api('GET', `/cluster/kv?prefix=n/&limit=50${
      cursor && `&cursor=${encodeURIComponent(cursor)}`}`);
    seen.push(...page.items.map((i) => i.value));
    cursor = page.next;
  } while (cursor);
  assert.deepEqual(seen, Array.from({ length: 120 }, (_, i) => String(i)));
});

test('changes are reported in order, and a key with a ttl expires', async (t) => {
  const [a, b] = await startCluster(t, 2);
  const { revision } = await a.api('GET', '/cluster/kv');
  const changes = [];
  let since = revision;
  const watched = until('the key is deleted', async () => {
    const page = await b.api('GET', `/cluster/changes?prefix=w/&since=${since}&wait=10`);
    changes.push(...page.items.map((i) => [i.key, i.value, i.deleted]));
    since = page.next;
    return changes.length >= 2;
  });
  await put(a, 'other', 'x');
  await put(a, 'w/1', 'one', { query: '?ttl=1' });
  await watched;
  assert.deepEqual(changes, [['w/1', 'one', false], ['w/1', null, true]]);

  for (const [key, query] of [['extended', '?ttl=600'], ['permanent', ''], ['recreated', '?ttl=600']]) {
    await put(a, key, 'brief', { query: '?ttl=2' });
    if (key === 'recreated') await callKey(a, 'DELETE', key);
    await put(a, key, 'lasting', { query });
  }
  await put(a, 'renewed', 'two', { query: '?ttl=4' });
  await put(a, 'younger', 'x', { query: '?ttl=4' });
  await until('a younger key with the same ttl has expired', async () => {
    assert.equal((await callKey(b, 'POST', 'renewed')).status, 200);
    return (await get(a, 'younger')).status === 404;
  });
  assert.equal((await get(a, 'renewed')).value, 'two');
  for (const key of ['extended', 'permanent', 'recreated']) assert.equal((await get(a, key)).value, 'lasting');
});

test('writes fail without a majority', async (t) => {
  const nodes = await startCluster(t, 3);
  await put(nodes[0], 'k', 'one');
  const [a, b, c] = nodes;
  await untilLocal(a, 'k'); // a follower acknowledges a write before it applies it
  await b.kill9();
  await c.kill9();
  const refused = await put(a, 'k', 'alone');
  assert.ok(['kv_no_majority', 'kv_unknown'].includes(refused.code), refused.value);
  assert.match(refused.value, new RegExp(b.id.slice(0, 10)));
  assert.equal((await get(a, 'k', { query: '?consistency=local' })).value, 'one');
  await b.restart({ samePort: true });
  await until('they write again', async () => (await put(a, 'k', 'two')).status === 200);
});

test('the keys survive a restart of all nodes and remain writable', async (t) => {
  const nodes = await startCluster(t, 3);
  await put(nodes[0], 'k', 'kept');
  for (const node of nodes) await node.kill9();
  for (const node of nodes) await node.restart({ samePort: true });
  assert.equal((await put(nodes[2], 'k2', 'new')).status, 200);
  assert.equal((await get(nodes[1], 'k')).value, 'kept');
});

test('the node survives a crash of its Raft process and restarts it', async (t) => {
  const [a] = await startCluster(t, 1);
  await put(a, 'k', 'kept');
  process.kill(raftProcess(a), 'SIGKILL');
  assert.equal((await get(a, 'k')).value, 'kept');
  assert.equal((await put(a, 'k', 'new')).status, 200);
});

test('a member restored from an old copy does not vote under its old id', async (t) => {
  const nodes = await startCluster(t, 3);
  const [a, b, c] = nodes;
  await put(a, 'k', 'old');
  await c.stop();
  const copy = join(tempDir(t), 'raft');
  cpSync(join(c.dir, 'raft'), copy, { recursive: true });
  await c.restart({ samePort: true });
  for (let i = 0; i < 20; i++) await put(a, 'k', `new ${i}`);
  await until('it has all', async () =>
    (await get(c, 'k', { query: '?consistency=local' })).value === 'new 19');

  await c.stop();
  rmSync(join(c.dir, 'raft'), { recursive: true });
  cpSync(copy, join(c.dir, 'raft'), { recursive: true });
  await c.restart({ samePort: true });
  await until('the member rejoins', async () => /rejoins Raft/.test(c.log));
  await until('it has all', async () =>
    (await get(c, 'k', { query: '?consistency=local' })).value === 'new 19');
  await until('three vote', async () => (await keysOf(b)).voters.length === 3);
  assert.equal((await get(b, 'k')).value, 'new 19');
});

test('a member restored from a backup receives the latest keys', async (t) => {
  const [a, b, c] = await startCluster(t, 3);
  await put(a, 'k', 'old');
  await untilSaved(b, 'old');
  const copy = join(tempDir(t), 'backup');
  await b.succeed(['backup', copy]);
  await put(a, 'k', 'new');
  await b.stop();
  rmSync(b.dir, { recursive: true });
  cpSync(copy, b.dir, { recursive: true });
  await b.restart({ samePort: true });
  await until('it has the newest', async () =>
    (await get(b, 'k', { query: '?consistency=local' }).catch(() => ({}))).value === 'new');
  await until('three vote again', async () => (await keysOf(c)).voters.length === 3);
  await c.kill9();
  assert.equal((await put(b, 'k', 'newer')).status, 200);
  assert.equal((await get(a, 'k')).value, 'newer');
});

test('a restored member keeps its keys if all others are lost while it rejoins', async (t) => {
  const [a, b] = await startCluster(t, 2);
  await put(a, 'k', 'old');
  await untilSaved(b, 'old');
  const copy = join(tempDir(t), 'backup');
  await b.cli(['backup', copy]);
  await b.stop();
  rmSync(b.dir, { recursive: true });
  cpSync(copy, b.dir, { recursive: true });
  // Node a reports that it has keys, but cannot send them.
  process.kill(raftProcess(a), 'SIGSTOP');
  await b.restart({ samePort: true });
  await until('b waits for them', async () => (await keysOf(b)).state === 'no_leader');
  process.kill(raftProcess(a), 'SIGKILL');
  await a.kill9();
  await b.quiet('cluster', 'recover', '--yes');
  await until('it writes again', async () => (await keysOf(b)).state === 'ready');
  assert.equal((await get(b, 'k')).value, 'old');
});

test('after all members are restored from backups, one recovers on request', async (t) => {
  const nodes = await startCluster(t, 3);
  await put(nodes[0], 'k', 'old');
  const dir = tempDir(t);
  for (const node of nodes) {
    await untilSaved(node, 'old');
    await node.succeed(['backup', join(dir, node.id)]);
  }
  for (const node of nodes) {
    await node.stop();
    rmSync(node.dir, { recursive: true });
    cpSync(join(dir, node.id), node.dir, { recursive: true });
  }
  for (const node of nodes) await node.restart({ samePort: true });
  await until('the status says what to do', async () =>
    /keys: all members .*`firn cluster recover`/.test(
      (await nodes[1].cli(['status'])).out));
  await nodes[1].quiet('cluster', 'recover', '--yes');
  await until('all vote', async () => (await Promise.all(nodes.map(keysOf)))
    .every((k) => k.state === 'ready' && k.voters.length === 3));
  for (const node of nodes) assert.equal((await get(node, 'k')).value, 'old');
});

/** Restore the only voter from a backup that lacks the value 'new', which `others` have.
 * `beforeRestore` returns the members that it has stopped; they start while the voter is offline. */
async function restoreVoter(t, voter, others, beforeRestore) {
  const copy = join(tempDir(t), 'backup');
  await put(voter, 'k', 'old');
  await voter.stop();
  await succeed(['backup', copy, '--data-dir', voter.dir]);
  await voter.restart({ samePort: true });
  await until('the key is written', async () => (await put(voter, 'k', 'new')).status === 200);
  await untilValue(others, 'new');
  const stopped = await beforeRestore?.();
  await voter.stop();
  rmSync(voter.dir, { recursive: true });
  cpSync(copy, voter.dir, { recursive: true });
  for (const node of stopped ?? []) await node.restart({ samePort: true });
  await voter.restart({ samePort: true });
  await until('the majority is missing', async () =>
    (await Promise.all(others.map(keysOf))).every(({ state }) => state === 'no_leader'));
  await untilLinked(voter, ...others);
}

const untilValue = (nodes, value) => until(`the key is ${value}`, async () =>
  (await Promise.all(nodes.map((node) => get(node, 'k', { query: '?consistency=local' }).catch(() => ({})))))
    .every((it) => it.value === value));

test('a recovery on a restored voter keeps the newer keys of a member', async (t) => {
  const [a, b] = await startCluster(t, 2);
  await restoreVoter(t, a, [b]);
  await a.quiet('cluster', 'recover', '--yes');
  await until('it writes again', async () => (await put(a, 'after', 'recovery')).status === 200);
  await untilValue([a, b], 'new');
});

test('a recovery discards the newer keys of an ephemeral member only with --force', async (t) => {
  const [a] = await startCluster(t, 1);
  const b = await admit(a, await startNode(t, { name: 'survivor', discovery: ['exchange'] }), '--ephemeral');
  await restoreVoter(t, a, [b]);
  const { code, err } = await a.cli(['cluster', 'recover', '--yes']);
  assert.equal(code, 1);
  assert.match(err, /survivor has revision 2.*--force` continues with revision 1 of this node/s);
  assert.match(err, /is ephemeral and cannot lead/);
  await untilValue([b], 'new');
  await a.quiet('cluster', 'recover', '--yes', '--force');
  await untilValue([a, b], 'old');
});

/** The only voter, a permanent member and an ephemeral member. */
async function startWithVisitor(t) {
  const [a] = await startCluster(t, 1);
  const add = async (name, ...flags) => admit(a, await startNode(t, { name, discovery: ['exchange'] }), ...flags);
  return [a, await add('steady'), await add('visitor', '--ephemeral')];
}

test('a forced recovery keeps the newest keys that can be used', async (t) => {
  const [a, b, visitor] = await startWithVisitor(t);
  await restoreVoter(t, a, [b, visitor], async () => {
    await b.stop();
    await put(a, 'k', 'newest');
    await untilValue([visitor], 'newest');
    return [b];
  });
  await a.fails(['cluster', 'recover', '--yes'], 1, /visitor has revision 3.*--force` continues with revision 2 of steady/s);
  await a.quiet('cluster', 'recover', '--yes', '--force');
  await untilValue([a, b, visitor], 'new');
});

test('an unconfirmed recovery has an unknown outcome, and the next one exceeds its epoch', async (t) => {
  const [a, b, visitor] = await startWithVisitor(t);
  await restoreVoter(t, a, [b, visitor]);
  const { epoch } = raftMember(a);
  // The survey waits for the stopped member, so the other one fails between the survey and the request.
  await visitor.stop();
  const recovery = a.cli(['cluster', 'recover', '--yes']);
  await until('the member is surveyed', () => b.log.includes('prepares a recovery'));
  await keysOf(b);
  await b.kill9();
  const { code, err } = await recovery;
  assert.equal(code, 6, err);
  assert.match(err, /steady .*may have started the recovery/s);
  assert.doesNotMatch(err, /force/);

  await a.stop();
  await a.restart({ samePort: true });
  await a.quiet('cluster', 'recover', '--yes');
  await until('it writes again', async () => (await put(a, 'after', 'recovery')).status === 200);
  assert.equal(raftMember(a).epoch, epoch + 2);
});

test('after two of three members are lost, the third recovers on request', async (t) => {
  const [a, b, c] = await startCluster(t, 3);
  const { revision } = await put(a, 'k', 'kept');
  await b.kill9();
  await c.kill9();
  await until('the majority is missing', async () => (await keysOf(a)).state === 'no_leader');
  await a.quiet('cluster', 'recover', '--yes');
  await until('it writes again', async () => (await keysOf(a)).state === 'ready');
  const next = await put(a, 'k2', 'new');
  assert.equal(next.status, 200);
  assert.ok(next.revision > revision + 1000, 'no revision is given twice');
  assert.equal((await get(a, 'k')).value, 'kept');

  await b.restart({ samePort: true });
  await until('one comes back, and has the new keys', async () =>
    (await get(b, 'k2', { query: '?consistency=local' }).catch(() => ({}))).value === 'new');
});

/** Kill the node, and leave its keys only in its log, as an early power cut does. */
async function cutPower(node) {
  process.kill(raftProcess(node), 'SIGKILL');
  await node.kill9();
  rmSync(join(node.dir, 'raft/state'), { force: true });
}

test('a recovery after a power cut includes the log, which a failed recovery keeps hidden', async (t) => {
  const [a, b, c] = await startCluster(t, 3);
  await put(a, 'k', 'kept');
  await untilValue([b], 'kept');
  await Promise.all([a, b, c].map(cutPower));
  await b.restart({ samePort: true });
  const obstacle = join(b.dir, 'raft/state.recovery');
  mkdirSync(obstacle);
  await b.fails(['cluster', 'recover', '--yes'], 1, /cannot save its keys/);
  assert.equal((await get(b, 'k', { query: '?consistency=local' })).code, 'kv_not_found');
  rmSync(obstacle, { recursive: true });
  await b.quiet('cluster', 'recover', '--yes');
  await until('it writes again', async () => (await put(b, 'after', 'recovery')).status === 200);
  assert.equal((await get(b, 'k')).value, 'kept');
});

test('a recovery prefers an acknowledged write in a log to the longer log of a deposed leader', async (t) => {
  const voters = await startCluster(t, 3);
  const standby = await addMember(t, voters[0]);
  await put(standby, 'k', 'old');
  await standby.stop();
  const deposed = await leaderOf(voters);
  const others = voters.filter((node) => node !== deposed);
  await Promise.all(others.map((node) => node.kill9()));
  const writes = Promise.allSettled([1, 2, 3].map(() => put(deposed, 'k', 'uncommitted')));
  await until('the majority is missing', async () => (await keysOf(deposed)).state === 'no_leader');
  await deposed.kill9();
  await writes;
  for (const node of [...others, standby]) await node.restart({ samePort: true });
  await until('the key is written', async () => (await put(standby, 'k', 'new')).status === 200);
  await untilValue([standby], 'new');
  await Promise.all([...others, standby].map(cutPower));
  for (const node of [deposed, standby]) await node.restart({ samePort: true });
  await untilLinked(deposed, standby);
  await deposed.quiet('cluster', 'recover', '--yes');
  await until('it writes again', async () => (await put(deposed, 'after', 'recovery')).status === 200);
  assert.equal((await get(deposed, 'k')).value, 'new');
});

test('when the only voter leaves, the other member keeps the keys', async (t) => {
  const [a, b] = await startCluster(t, 2);
  await put(a, 'k', 'kept');
  await a.quiet('cluster', 'leave');
  assert.equal((await get(b, 'k')).value, 'kept');
  assert.equal((await put(b, 'k', 'new')).status, 200);
  assert.equal((await get(a, 'k')).code, 'no_cluster');
  assert.deepEqual((await keysOf(b)).voters, [b.id]);
});

test('a node without a cluster rejects calls for keys with a hint', async (t) => {
  const node = await startNode(t);
  await node.fails(['kv', 'set', 'k', 'v'], 1, /firn cluster new/);
});

test('firn kv', async (t) => {
  const [a, b] = await startCluster(t, 2);
  await a.quiet('kv', 'set', 'app/x', 'one two');
  assert.equal(await b.quiet('kv', 'get', 'app/x'), 'one two');
  await b.quiet('kv', 'set', 'app/y', '2');
  assert.equal((await a.cli(['kv', 'ls', 'app/'])).out,
    'app/x\tone two\napp/y\t2\n');
  const taken = await a.cli(['kv', 'set', 'app/x', 'z', '--new']);
  assert.equal(taken.code, 1);
  await a.quiet('kv', 'rm', 'app/x');
  assert.equal((await b.cli(['kv', 'get', 'app/x'])).code, 4);
});

test('firn kv lock runs one command at a time, with an increasing token', async (t) => {
  const [a, b] = await startCluster(t, 2);
  const file = join(tempDir(t), 'log');
  const line = `echo "+$FIRN_LOCK_REVISION" >> ${file}; sleep 0.2; echo "-" >> ${file}`;
  const all = await Promise.all([a, b, a, b].map((node) =>
    node.cli(['kv', 'lock', 'job', '--', 'sh', '-c', line])));
  assert.deepEqual(all.map((d) => d.code), [0, 0, 0, 0], all.map((d) => d.err).join());
  const lines = readFileSync(file, 'utf8').trim().split('\n');
  assert.match(lines.join(''), /^(\+\d+-){4}$/);
  const numbers = lines.filter((l) => l.startsWith('+')).map(Number);
  assert.deepEqual(numbers, [...numbers].sort((x, y) => x - y));
  const failed = await a.cli(['kv', 'lock', 'job', '--', 'sh', '-c', 'exit 7']);
  assert.equal(failed.code, 7);
});

test('a stream of changes resumes where it was interrupted', async (t) => {
  const [a, b] = await startCluster(t, 2);
  const listen = async (since) => {
    const gone = new AbortController();
    t.after(() => gone.abort());
    const answer = await fetch(b.url(`/api/v1/cluster/changes?prefix=s/`), {
      signal: gone.signal, headers: since ? { 'last-event-id': since } : {},
    });
    assert.equal(answer.headers.get('content-type'), 'text/event-stream; charset=utf-8');
    const events = sseEvents(answer.body);
    return { gone, next: async () => (await events.next()).value };
  };
  const first = await listen();
  await put(a, 'other', 'x');
  await put(a, 's/1', 'one');
  const one = await first.next();
  assert.deepEqual([one.type, one.data.key, one.data.value], ['key', 's/1', 'one']);
  first.gone.abort();
  await put(a, 's/2', 'two');
  await callKey(a, 'DELETE', 's/1');
  const second = await listen(one.id);
  assert.equal((await second.next()).data.value, 'two');
  const last = await second.next();
  assert.deepEqual([last.data.key, last.data.deleted], ['s/1', true]);

  const alone = await startNode(t);
  const refused = await fetch(alone.url('/api/v1/cluster/changes'));
  assert.deepEqual([refused.status, (await refused.json()).code], [409, 'no_cluster']);
});

test('all nodes agree on the version that an image channel names', async (t) => {
  const nodes = await startCluster(t, 3);
  const [a, b, c] = nodes;
  for (const version of ['1', '2']) {
    await a.call('PUT', `/api/v1/images/web/${version}?format=raw`, { body: `disk ${version}` });
  }
  const version = async (node) =>
    (await node.call('GET', '/api/v1/images/web/released')).body.version;
  const release = (node, to) =>
    node.call('PUT', '/api/v1/images/web/released', { json: { version: to } });
  await until('all have both', async () => {
    const lists = await Promise.all(nodes.map((n) => n.api('GET', '/images')));
    return lists.every(({ items }) => items.length === 2);
  });
  assert.equal((await release(b, '1')).status, 201);
  await Promise.all([release(a, '2'), release(c, '1'), release(b, '2')]);
  await until('all say the same', async () =>
    new Set(await Promise.all(nodes.map(version))).size === 1);

  await b.stop();
  await c.stop();
  await until('the leader has noticed', async () => (await keysOf(a)).state !== 'ready');
  const before = await version(a);
  const refused = await release(a, before === '1' ? '2' : '1');
  assert.deepEqual([refused.status, refused.body.code], [503, 'kv_no_majority']);
  assert.equal(await version(a), before, 'reading goes on');

  const doctor = await a.cli(['doctor']);
  assert.match(doctor.out, /^warn +health +keys degraded: no majority.*\n +Start the offline voters.*`firn cluster recover`/m);
  assert.deepEqual([doctor.code, (await a.cli(['doctor', '--strict'])).code], [0, 1]);
});

// In the same term, another member would keep an entry that the voter had sent and then lost. That
// includes the entry that adds the member, so a voter that appears to be alone needs a new term too.
test('a sole voter begins a new term after a crash', async (t) => {
  const [voter] = await startCluster(t, 1);
  const writeAndCrash = async (value) => {
    await voter.quiet('kv', 'set', 'k', value);
    const { term, voters } = await keysOf(voter);
    assert.deepEqual(voters, [voter.id]);
    await voter.kill9();
    await voter.restart({ samePort: true });
    await until('the voter leads again', async () => (await keysOf(voter)).state === 'ready');
    assert.equal((await voter.quiet('kv', 'get', 'k')).trim(), value);
    assert.ok((await keysOf(voter)).term > term);
  };
  await writeAndCrash('alone');

  const other = await addMember(t, voter);
  assert.equal(await untilLocal(other, 'k'), 'alone');
  await writeAndCrash('with a non-voter');
  await voter.quiet('kv', 'set', 'later', 'replicated');
  assert.equal(await untilLocal(other, 'later'), 'replicated');
});
