// Consumers are leaves of the mesh. tests/sim/peers/test_lookup.c has larger fleets.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { cpSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { admit, formCluster, startNodes, untilLinked } from '../lib/cluster.mjs';
import { configHelpers, report } from '../lib/configs.mjs';
import { setPassword } from '../lib/login.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

/** Starts a member and a light consumer, which repeat their dials quickly. */
async function startPair(t) {
  const args = ['--peers.connect_timeout=1s', '--peers.retry_max=500ms'];
  const [member, host] = await startNodes(t, ['member', 'host'], { args });
  await formCluster([member]);
  await untilLinked(await admit(member, host, '--consumer'), member);
  return [member, host];
}

test('a consumer only pings an offline member, and reads the keys when the member returns', async (t) => {
  const [member, host] = await startPair(t);
  await host.stop();
  await member.stop();

  // Each handshake has its own destination connection id, in a datagram of at least 1,200 bytes.
  const [socket, handshakes] = [createSocket('udp4').unref(), new Set()];
  socket.on('message', (bytes) => bytes.length >= 1200 && handshakes.add(bytes.toString('hex', 6, 6 + bytes[5])));
  await once(socket.bind(Number(member.p2p[0].split(':')[1]), '127.0.0.1'), 'listening');
  await host.restart();
  await until('three dials have failed', async () => await host.metric('firn_peer_dials_failed_total') >= 3);
  await once(socket.close(), 'close');
  assert.ok(handshakes.size <= 1, `${handshakes.size} handshakes`);

  await member.restart({ samePort: true });
  await until('the member writes', async () => (await member.cli(['kv', 'set', 'back', '1'])).code === 0);
  await until('the consumer reads', async () => (await host.call('GET', '/api/v1/cluster/kv/back')).status === 200);
});

test('a restored member gets its later versions back from a consumer', async (t) => {
  const [member, host] = await startPair(t);
  const lists = (node) => until('os:2 is listed',
    async () => (await node.call('GET', '/api/v1/images/os/2')).status === 200);
  const backup = join(tempDir(t), 'backup');
  await member.addImage('os:1');
  await until('the member has bound its author',
    async () => (await member.api('GET', '/docs/node-state/entries')).items.some(({ key }) => key.includes('/author/')));
  await member.quiet('backup', backup);
  await member.addImage('os:2');
  await lists(host);
  await member.stop();
  rmSync(member.dir, { recursive: true });
  cpSync(backup, member.dir, { recursive: true });
  await member.restart({ samePort: true });
  await lists(member);
});

test('consumers exchange blobs after a restart while all full members are down', async (t) => {
  const [member, a, b] = await startNodes(t, ['member', 'a', 'b'], { discovery: ['exchange'] });
  await formCluster([member]);
  for (const node of [a, b]) await admit(member, node, '--consumer');
  // This route does not request the state of other hosts.
  await until('the member has sent the address of a neighbour',
    async () => JSON.stringify(await b.api('GET', '/discovery')).includes(a.id));
  await until('a consumer shows the other one as online', async () =>
    (await a.topology()).nodes.some(({ id, state }) => id === b.id && state === 'reachable'));
  assert.equal((await a.api('GET', '/nodes')).items.find(({ id }) => id === b.id).linked, false);

  await member.addImage('os:1');
  await member.addImage('other:1');
  await member.api('PUT', '/images/os/stable/rollout', { json: { where: {} } });
  await member.quiet('images', 'promote', 'os:1', 'stable', '--wait');
  for (const revision of [1, 2]) {
    const { hash } = await configHelpers(t).put(member, 'app', { a: `${revision}` });
    await until('the consumer has the revision',
      async () => (await a.call('GET', '/api/v1/configs/app')).body.revision === revision);
    await report(a, 'app', { path: '/app', revision, hash, stages: true, health: 'none' });
  }
  const applied = async () => (await member.api('GET', '/configs/app/followers')).items.find(({ node }) => node === a.id)?.revision;
  await until('the member has the report', async () => await applied() === 2);
  assert.match((await member.succeed(['cluster', 'drain', 'b', '--undo'])).err, /b is no longer draining/);

  const follow = ['follow', 'app', join(tempDir(t), 'app'), '--once'];
  const codesOf = async (node) => (await node.api('GET', '/findings', { headers: { authorization: `Bearer ${node.ownerToken()}` } }))
    .items.map(({ code }) => code);
  await b.succeed(follow);
  await a.api('GET', '/configs/app/rollout'); // fetches the reports of the other hosts

  await member.stop();
  await b.stopAndRestart();
  const content = randomBytes(100_000);
  const { hash } = await a.addBytes(content);
  await untilLinked(a, b);
  const file = join(tempDir(t), 'copy');
  await b.quiet('get', hash, '-o', file);
  assert.deepEqual(readFileSync(file), content);

  await t.test('the absence of the members replaces the findings about other nodes', async () => {
    await setPassword(a);
    await until('the consumer misses the member', async () => (await codesOf(a))[0] === 'no_full_member');
    assert.doesNotMatch(`${await codesOf(a)}`, /member_open|unreadable|underreplicated/);
  });

  await a.stop();
  await t.test('a consumer says what it does not know', async () => {
    const other = await until('the link has ended',
      async () => (await b.api('GET', '/nodes')).items.find(({ id, connected }) => id === a.id && !connected));
    assert.deepEqual([other.state_unknown, other.labels_unknown], [true, true]);
    const { targets } = await b.api('GET', '/images/os/stable/rollout');
    assert.match(targets.find(({ node }) => node === a.id).reason, /its state is unknown/);
    assert.match(await b.output(['images', 'rollout']), /^os:stable\t1\tunknown\t-/);
    assert.match((await b.succeed(['publish', '--status', 'app'])).err, /out of date[^]*progress of revision 2 of app is unknown/);
  });

  await t.test('a follower that cannot report does not advise a recovery', async () => {
    const { err } = await b.succeed(follow.with(2, join(tempDir(t), 'second')));
    assert.match(err, /was not reported.*does not affect/);
    assert.doesNotMatch(err, /Nothing was written|recover/);
  });

  await t.test('the reports of an offline host survive the restart of all full members', async () => {
    await member.restart({ samePort: true });
    await member.quiet('images', 'rollout', 'os:stable', '--wait', '--timeout', '30s');
    assert.equal(await applied(), 2);
  });

  await t.test('a wait that does not advance names the host', async () => {
    await member.api('PUT', '/images/other/stable/rollout', { json: { where: {} } });
    const job = member.spawn(['images', 'promote', 'other:1', 'stable', '--wait']);
    let err = '';
    job.stderr.on('data', (text) => { err += text; });
    await until('the job names the host', () => /Waiting for a\./.test(err)).finally(() => job.kill());
    await job.done;
  });

  await t.test('a removal says how to replace the revoked invitation', async () => {
    const [other] = await startNodes(t, ['other']);
    await admit(member, other);
    const { out } = await member.succeed(['cluster', 'invite', '--reusable', '--consumer', '--replace', '--expires', '30d']);
    assert.match((await member.succeed(['cluster', 'remove', 'other', '--yes'])).err,
      /invite --reusable --consumer --replace` .*--expires 30d`/);
    assert.match((await other.cli(['cluster', 'join', '-'], { input: out })).err, /was revoked.*with --consumer/);
  });
});
