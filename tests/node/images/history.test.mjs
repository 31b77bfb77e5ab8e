// The history of channels, rollbacks, the versions that `keep` spares for them, and nodes whose
// channels are outdated. For signed channels, see signed_channels.test.mjs.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { addMember, admit, keysOf, startCluster, startNode, startWithSecret } from '../lib/cluster.mjs';
import { lacking } from '../lib/installed.mjs';
import { asOwner } from '../lib/released.mjs';
import { newPublisher } from '../lib/signing.mjs';
import { hasReplica } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const ROLLBACK = ['images', 'rollback', 'os:stable'];

const move = (node, version) => node.api('PUT', '/images/os/stable', { json: { version: `${version}` } });
const rollBack = (node, json, headers) => node.call('POST', '/api/v1/images/os/stable/rollback', { json, headers });
const versionOf = async (node) => (await node.api('GET', '/images/os/stable')).version;
const historyOf = async (node) => (await node.api('GET', '/image-history/os')).channels;
const movesOf = async (node) => (await historyOf(node))[0].moves
  .map((it) => `${it.from ?? ''}${it.recorded ? '>' : '?'}${it.to ?? ''}`).join(' ');
const keptBy = async (node) => (await node.api('DELETE', '/images/os?keep_last=1&dry_run=true')).items
  .filter((it) => !it.deleted).map((it) => `${it.version} ${it.reasons}`);

async function addVersions(nodes, count) {
  for (let version = 1; version <= count; version++) await nodes[0].addImage(`os:${version}`, 100);
  for (const node of nodes)
    await until('the versions have arrived', async () => (await node.api('GET', '/images')).items.length === count);
}

/** Leaves the channel at version 2, after version 1. */
async function checkRollback(a, b) {
  await move(a, 1);
  await a.fails(ROLLBACK, code.failed, /no recorded previous version/);
  for (let i = 0; i < 3; i++) await move(b, 2);
  assert.equal(await movesOf(a), '2>2 1>2 >1');
  assert.deepEqual(await keptBy(a), ['1 previous', '2 channel', '4 last']);
  await a.succeed([...ROLLBACK, '--from', '2']);
  assert.equal(await versionOf(b), '1');
  assert.match((await a.cli([...ROLLBACK, '--from', '2'])).err, /points at 1, not at 2/);

  // Over REST, a repetition succeeds, and does not return to the bad version.
  assert.equal((await rollBack(b, { from: '2' })).body.version, '1');
  for (const json of [{ from: '3' }, { from: '2', version: '3' }, { from: '1', version: '3' }]) {
    const { status, body } = await rollBack(a, json);
    assert.deepEqual([status, body.code, body.version], [409, 'channel_moved', '1'], JSON.stringify(json));
  }
  assert.equal((await rollBack(a, {})).status, 400);
  assert.equal(await movesOf(a), '2>1 2>2 1>2 >1');

  assert.match((await b.succeed(ROLLBACK)).err, /os:stable was rolled back from 2\. Another rollback returns to that version/);
  assert.equal(await versionOf(a), '2');
}

describe('the history of channels', { concurrency: 3 }, () => {
  test('all members have the same history, also after concurrent moves and a departure', async (t) => {
    const [a] = await startCluster(t, 1);
    const b = await addMember(t, a, { args: ['--node.name=birch'] });
    const consumer = await startNode(t);
    await admit(a, consumer, '--consumer');
    await addVersions([a, b, consumer], 4);
    await checkRollback(a, b);

    await move(a, 3);
    const twins = await Promise.all([a, b, a, b].map((node) => rollBack(node, { from: '3' })));
    assert.deepEqual(twins.map(({ status, body }) => `${status} ${body.version}`), Array(4).fill('200 2'));
    assert.match(await movesOf(b), /^3>2 2>3 1>2 /);
    await move(a, 4);
    assert.equal((await rollBack(b, { from: '3' })).body.code, 'channel_moved');
    // With a key, a late repetition leaves even a new promotion of the same version alone.
    for (const node of [a, b]) {
      assert.equal((await rollBack(node, { from: '4' }, { 'Idempotency-Key': 'the rollback of version 4' })).body.version, '2');
      await move(node, 4);
    }
    assert.match(await movesOf(a), /^4>4 2>4 4>2 2>4 3>2 /);

    await Promise.all([1, 2, 3, 4].flatMap((version) => [move(a, version), move(b, version)]));
    const [{ moves, version }] = await historyOf(a);
    assert.deepEqual(moves.map((it) => it.recorded && it.to), [version, ...moves.slice(0, -1).map((it) => it.from)]);
    for (let i = 0; i < 16; i++) await move(a, 1 + i % 2);
    await b.api('PUT', `/nodes/${a.id}/api/v1/images/os/stable`, { ...asOwner(b), json: { version: '3' } });
    const history = await historyOf(b);
    assert.ok(history[0].moves.length <= 16);
    await until('the consumer has the history', async () => await movesOf(consumer) === await movesOf(a));
    assert.match((await consumer.cli(ROLLBACK)).err, /consumer/);

    await a.api('DELETE', `/cluster/members/${b.id}`, asOwner(a));
    await b.stop();
    assert.deepEqual(await historyOf(a), history);
    assert.match(await a.output(['images', 'history', 'os:stable']), /^stable\t2\t3\t2\d+-\S+\t\S+\tbirch\n/);

    await a.api('DELETE', '/images/os/2');
    await a.fails(ROLLBACK, code.notFound, /previous version os:2 was deleted/);
    await a.addImage('os:2', 200);
    assert.match((await a.cli(ROLLBACK)).err, /does not have the content/);
    await a.api('DELETE', '/images/os/stable');
    assert.match(await movesOf(a), /^3> 2>3 /);
    assert.deepEqual(await keptBy(a), ['4 last']);
    await a.fails(ROLLBACK, code.notFound, /no version or channel/);
    await move(a, 1);
    await a.fails(ROLLBACK, code.failed, /no recorded previous version/);
    await a.api('DELETE', '/images/os/stable');
    await a.api('DELETE', '/images/os/1');
    await until('the deletion of the channel is recorded', async () => (await movesOf(a)).startsWith('1> >1 '));

    await move(a, 4);
    for (const last of ['stable', 2, 3, 4]) await a.api('DELETE', `/images/os/${last}`);
    await until('the history is deleted with the image', async () =>
      (await a.api('GET', '/cluster/kv?prefix=firn/history/', asOwner(a))).items.length === 0);
  });

  test('the node predicts and reports the consequences of a move, and the client prints them', async (t) => {
    const [a] = await startCluster(t, 2);
    const predict = async (version) => (await a.api('GET', `/images/os/${version}?channel=stable`)).warnings;
    const promote = async (version, ...flags) => (await a.succeed(['images', 'promote', `os:${version}`, 'stable', '-q', ...flags])).err;
    for (const version of [1, 2, 3]) await a.addUnreplicatedImage(`os:${version}`, 100);
    await a.api('PUT', '/images/os/1/placement', { json: { replicas: 2 } });
    await until('both nodes have version 1', async () => (await a.api('GET', '/images/os/1/placement')).online === 2);
    assert.equal(await promote(1), '');

    const fewer = [{ code: 'few_replicas', text: 'os:2 has only 1 replica, while os:1 has 2.' }];
    assert.deepEqual(await predict(2), fewer);
    assert.equal(await versionOf(a), '1');
    assert.deepEqual((await move(a, 2)).warnings, fewer);
    assert.deepEqual((await move(a, 3)).warnings, []);
    assert.deepEqual((await move(a, 1)).warnings, []);
    assert.equal(await promote(2), `firn: warning: ${fewer[0].text} To add replicas, use \`firn images copies\`.\n`);
    await a.api('PUT', '/images/os/3/placement', { json: { replicas: 3 } });
    assert.match((await predict(3))[0].text, /^os:3 has only [12] replica/);
    assert.equal((await a.call('GET', '/api/v1/images/os/1?channel=a/b')).status, 400);

    const key = ['--sign', newPublisher(t).file];
    await a.succeed(['images', 'sign', 'os:2', '--hash', (await a.api('GET', '/images/os/2')).hash, ...key]);
    assert.equal(await promote(2, ...key), '');
    for (let i = 0; i < 2; i++) {
      const [{ code: kind, text }] = await predict(1);
      assert.equal(kind, 'unsigned_move');
      assert.match(text, /will ignore it, and keep os:2\.$/);
      await a.fails(['images', 'promote', 'os:1', 'stable'], code.failed, /os was signed before/);
      assert.equal(await promote(1, '--unsigned'), `firn: warning: ${text}\n`);
    }
  });

  test('a live version is not deleted before its channel, and the reported commands restore it', async (t) => {
    const ci = newPublisher(t);
    const [node] = await startCluster(t, 1, { options: { args: [`--trust.publishers=${ci.entry()}`] } });
    const images = (...args) => node.succeed(['images', ...args]);
    const findings = async () => (await node.api('GET', '/findings')).items.filter((it) => it.code === 'image_rollout_stuck');
    const attributes = async () => {
      const { hash, os, arch, description, labels } = await node.api('GET', '/images/os/stable');
      const { replicas, where, spread } = await node.api('GET', '/images/os/2/placement');
      return { hash, os, arch, description, labels, replicas, where, spread };
    };
    for (const channel of ['future', 'stable']) await images('rollout', `os:${channel}`, '--all');
    for (const ref of ['os:1', 'os:2']) {
      const { hash } = await node.api('POST', '/blobs', { body: ref });
      await images('add', ref, hash, '--sign', ci.file, '--os', 'linux', '--arch', 'amd64', '-l', 'a=b c', '-l', 'd=e',
        '--description', `--it's $HOME ${'x'.repeat(900)}`);
      await images('promote', ref, 'stable', '--sign', ci.file);
    }
    await images('copies', 'os:2', '2', '--where', 'role=store');
    const before = await attributes();

    for (const flags of [[], ['--force']])
      await node.fails(['images', 'rm', 'os:2', ...flags], code.failed, /channel stable points to it[^]*images rm NAME:CHANNEL/);
    const refusal = await node.call('DELETE', '/api/v1/images/os/2');
    assert.deepEqual([refusal.status, refusal.body.code], [409, 'image_promoted']);
    assert.deepEqual(await attributes(), before);

    assert.match((await images('rm', 'os:stable')).err, /warning: The rollout of os:stable has lost its channel/);
    const { undo } = await node.api('DELETE', '/images/os/2?report=true');
    await until('the node reports the deletion', async () => (await findings()).length > 0);
    assert.equal((await findings()).length, 1);
    assert.match((await node.cli(['doctor'])).out, /rollout os:stable was deleted/);
    for (const command of undo.map((line) => line.replace('KEYFILE', ci.file)))
      await images(...execFileSync('sh', ['-c', `printf '%s\\n' ${command}`], { encoding: 'utf8' }).split('\n').slice(2, -1));
    await images('promote', 'os:2', 'stable', '--sign', ci.file);
    assert.deepEqual(await attributes(), before);
    await until('the finding ends', async () => (await findings()).length === 0);
    assert.match((await keptBy(node))[0], /^1 previous/);
    await images('rollout', 'os:stable', '--pause');
    assert.match((await images('rollback', 'os:stable', '--sign', ci.file)).err, /rollout of os:stable is paused/);
    assert.equal(await versionOf(node), '1');
  });

  test('deleting all versions in one command leaves no history', async (t) => {
    const [leader, node] = await startCluster(t, 2);
    for (let round = 0; round < 3; round++) {
      await addVersions([node], 2);
      await move(node, 1);
      await node.succeed(['images', 'rm', 'os:stable', 'os:1', 'os:2']);
      await until('the channel is cleared', async () =>
        !(await leader.api('GET', '/cluster/kv?prefix=firn/channels/', asOwner(leader))).items[0].value);
      // This write follows the record of the deletion, if the node writes one.
      for (const value of ['1', '2']) await node.succeed(['kv', 'set', 'later', value]);
      await until('the history is deleted', async () =>
        (await leader.api('GET', '/cluster/kv?prefix=firn/history/', asOwner(leader))).items.length === 0);
    }
  });

  test('a node without a cluster keeps its history across a restart, and brings it into a new cluster', async (t) => {
    const node = await startNode(t);
    await addVersions([node], 4);
    await checkRollback(node, node);
    await node.stopAndRestart();
    await node.fails(['images', 'rollback', 'os'], code.usage, /os:CHANNEL/);
    await node.fails(['images', 'rollback', 'os:1'], code.notFound, /not a channel/);
    await node.fails(['images', 'history', 'os:testing'], code.notFound, /no channel/);
    await node.succeed(['cluster', 'new']);
    await until('the cluster has adopted the channel', async () =>
      (await node.call('DELETE', '/api/v1/images/os?keep_last=1&dry_run=true')).body.items?.[1]?.channels.length);
    await node.succeed(ROLLBACK);
    assert.equal(await movesOf(node), '2>1 1>2 2>1 2>2 1>2 >1');
  });

  test('without a cluster, the undo of a deletion restores the previous version if that exists', async (t) => {
    const node = await startNode(t);
    const remove = async (word) => (await node.api('DELETE', `/images/os/${word}?report=true`)).undo;
    await addVersions([node], 2);
    for (const version of [1, 2]) await move(node, version);
    for (const command of await remove('stable')) await node.succeed(command.split(' ').slice(1));
    await node.succeed([...ROLLBACK, '--from', '2']);
    assert.equal(await versionOf(node), '1');
    const { hash } = await node.api('GET', '/images/os/2');
    await remove('2');
    await until('the log has the hash', () => node.log.includes(`deleted os:2, whose hash is ${hash}`));
    assert.deepEqual(await remove('stable'), ['firn images promote os:1 stable']);
  });

  test('a channel of a former cluster does not appear in the next one', async (t) => {
    const [a, b] = await startCluster(t, 2);
    const [other] = await startCluster(t, 1);
    await addVersions([a, b], 1);
    await move(a, 1);
    await until('the member has the key', async () =>
      (await b.api('GET', '/cluster/kv?prefix=firn/channels/&consistency=local', asOwner(b))).items.length === 1);
    assert.equal(await versionOf(b), '1');
    await b.quiet('cluster', 'leave');
    await admit(other, b);
    await addVersions([other, b], 1);
    assert.deepEqual((await b.api('GET', '/images')).items[0].channels, []);
  });

  test('the history is readable without a majority', async (t) => {
    const [voter] = await startCluster(t, 1);
    const node = await addMember(t, voter);
    await addVersions([node, voter], 2);
    for (const version of [1, 2]) await move(node, version);
    await until('the node has applied the record', async () =>
      /"from":"1"/.test((await node.call('GET', '/api/v1/cluster/kv/firn/history/os/stable?consistency=local')).body));
    await voter.stop();
    assert.equal(await movesOf(node), '1>2 >1');
  });
});

const UNCONFIRMED = /cannot reach a majority/;

const contentOf = (node) => node.api('GET', '/images/os/stable/content');
const untilConflict = (node, version) => until('the node knows both contents', async () =>
  (await node.call('GET', `/api/v1/images/os/${version}`)).body.conflict);

/** Returns when the node has reviewed its replicas, which the report of a new replica shows. */
async function untilReviewed(node) {
  await node.addImage('marker:1', 100);
  await until('the replica is reported', async () =>
    (await node.api('GET', '/docs/image-catalogue/entries?prefix=copy/marker/')).items.length > 0);
}

describe('outdated nodes', { concurrency: 3 }, () => {
  test('a member that has just started or is cut off overrides no promotion', async (t) => {
    const [leader, node] = await startCluster(t, 2);
    await addVersions([leader, node], 2);
    await move(node, 1);
    await node.stop();
    await move(leader, 2);

    // The requests arrive before the node can reach the leader.
    leader.freeze(true);
    await node.restart({ samePort: true });
    const requests = Promise.all([node.api('DELETE', '/images/os/1?report=true'), versionOf(node)]);
    assert.notEqual((await keysOf(node)).state, 'ready');
    leader.freeze(false);
    const [report, version] = await requests;
    assert.deepEqual([report.version, report.channels, version], ['1', [], '2']);
    assert.equal(await versionOf(leader), '2');

    // The node's content is the earlier one, which would win the conflict.
    await leader.stop();
    const untested = await node.addImage('os:3', 100);
    assert.match((await node.succeed(['images', 'show', 'os:stable'])).err, UNCONFIRMED);
    assert.equal((await node.succeed(['images', 'show', 'os:2'])).err, '');
    await node.stop();
    await leader.restart({ samePort: true });
    const tested = await leader.addImage('os:3', 100);
    await move(leader, 3);
    await node.restart({ samePort: true });
    for (const member of [leader, node]) {
      await untilConflict(member, 3);
      await until('the node has a leader', async () => (await keysOf(member)).state === 'ready');
      assert.deepEqual(await contentOf(member), tested.bytes);
      assert.deepEqual((await member.api('GET', '/images')).items.map((im) => `${im.channels}`), ['', 'stable', '']);
    }
    await move(node, 2);
    await node.succeed(ROLLBACK);
    assert.deepEqual(await contentOf(node), tested.bytes);

    // The channel protects only the promoted content.
    await leader.fails(['images', 'rm', 'os:3', '--hash', tested.hash], code.failed, /channel stable points to it/);
    const { undo } = await leader.api('DELETE', `/images/os/3?hash=${untested.hash}&report=true`);
    assert.deepEqual(undo, [`firn images add os:3-${untested.hash.slice(0, 12)} ${untested.hash}`]);
    assert.deepEqual(await contentOf(leader), tested.bytes);
  });

  test('without a member list, a node that is cut off overrides no move', async (t) => {
    const [a, b] = await startWithSecret(t, 'a', 'b');
    await b.connect(a.peer);
    await addVersions([a, b], 2);
    await move(b, 1);
    await until('the channel has arrived', async () => (await a.call('GET', '/api/v1/images/os/stable')).status === 200);
    await until('the nodes know each other', async () => (await b.api('GET', '/images/os/1/placement')).items.length === 2);
    await b.stop();
    await move(a, 2);
    await a.stop();
    await b.restart({ samePort: true });
    await b.fails(['images', 'rm', 'os:1'], code.failed, /channel stable points to it/);
    assert.equal(await versionOf(b), '1');
    await a.restart({ samePort: true });
    await b.connect(a.peer);
    await until('the later move applies', async () => (await b.call('GET', '/api/v1/images/os/stable')).body.version === '2');
  });

  for (const kind of ['with', 'without'])
    test(`${kind} a member list, a deletion without a majority yields to a missed promotion`,
      { skip: lacking('sqlite3') }, async (t) => {
      const [a, b] = kind === 'with' ? await startCluster(t, 2) : await startWithSecret(t, 'a', 'b');
      const rejoin = async () => kind === 'with' || await b.connect(a.peer);
      const listing = async (node) => (await node.api('GET', '/images')).items.map((im) => `${im.version}=${im.channels}`).join(' ');
      const ci = newPublisher(t);
      await rejoin();
      await addVersions([a, b], 2);
      const promoted = await a.addImage('os:3', 20_000);
      await a.api('PATCH', '/images/os/3', { json: { description: 'tested' } });
      await move(a, 2);
      await until('b is current', async () => await listing(b) === '1= 2=stable 3=' &&
        (await b.api('GET', '/images/os/3')).description === 'tested' &&
        (await b.api('GET', '/images/os/1/placement')).items.length === 2);
      await b.stop();
      await a.succeed(['images', 'sign', 'os:3', '--sign', ci.file]);
      await move(a, 3);
      await a.stop();

      await b.restart({ samePort: true });
      for (const { err } of await Promise.all([['os:1'], ['os:3', '--force']].map((args) => b.succeed(['images', 'rm', ...args]))))
        assert.match(err, UNCONFIRMED);
      assert.equal(await listing(b), '2=stable');
      await b.stopAndRestart({ samePort: true });
      await a.restart({ samePort: true });
      await rejoin();
      for (const node of [b, a]) {
        await until('only the promoted version returns, with its signature', async () => await listing(node) === '2= 3=stable' &&
          (await node.api('GET', '/images/os/3')).signatures?.[0].key_id === ci.id);
        assert.equal((await node.api('GET', '/images/os/stable')).description, 'tested');
      }
      assert.ok(await hasReplica(a, promoted));
    });

  test('a holder that is cut off keeps its replica until the deletion is settled', { skip: lacking('sqlite3') }, async (t) => {
    const [a, b] = await startCluster(t, 2);
    const [promoted, unused] = [await b.addImage('os:1', 20_000), await b.addImage('os:2', 20_000)];
    for (const version of [1, 2]) await b.api('PUT', `/images/os/${version}/placement`, { json: { replicas: 1 } });
    await until('a has the versions', async () => (await a.api('GET', '/images')).items.length === 2);
    await b.stop();
    await move(a, 1);
    await a.stop();

    await b.restart({ samePort: true });
    await Promise.all(['os:1', 'os:2'].map((ref) => b.succeed(['images', 'rm', ref])));
    await untilReviewed(b);
    assert.deepEqual([await hasReplica(b, promoted), await hasReplica(b, unused)], [true, true]);
    await b.api('POST', '/storage/prune');
    await a.restart({ samePort: true });
    await until('the settled deletion releases the replica', async () => !await hasReplica(b, unused));
    await until('the version returns', async () => (await b.call('GET', '/api/v1/images/os/stable')).status === 200);
    assert.deepEqual(await contentOf(b), promoted.bytes);
  });

  test('the unsettled deletion of a removed member keeps no replica', { skip: lacking('sqlite3') }, async (t) => {
    const [a, b] = await startCluster(t, 2);
    const image = await a.addImage('os:1', 20_000);
    await a.api('PUT', '/images/os/1/placement', { json: { replicas: 1 } });
    await until('b has the version', async () => (await b.api('GET', '/images')).items.length === 1);
    const key = `removal/os/1/${image.hash}/`;
    // With another author, a does not settle the entry itself.
    const { id: author } = await a.api('POST', '/authors', { json: {} });
    await b.stop();
    await a.api('PUT', `/docs/image-catalogue/entries/${key}?author=${author}`, { body: JSON.stringify({ node: b.id }) });
    await a.succeed(['images', 'rm', 'os:1']);
    await untilReviewed(a);
    assert.ok(await hasReplica(a, image));
    await a.api('DELETE', `/cluster/members/${b.id}`);
    await until('the replica is released', async () => !await hasReplica(a, image));

    const last = await a.addImage('os:2', 20_000);
    assert.equal((await a.api('DELETE', '/images/os/2?report=true')).stale, false);
    await until('the only member releases its replica', async () => !await hasReplica(a, last));
  });
});
