// Clusters that form from settings: cluster.join, cluster.founder and `firn cluster prepare`.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { code, firn } from '../lib/cli.mjs';
import { clusterOf } from '../lib/cluster.mjs';
import { allHaveKeys, joinState, prepare, startWithFlags } from '../lib/provision.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const BOOTSTRAP = '--cluster.bootstrap=true';
const via = (...nodes) => `--discovery.static=${nodes.map((node) => node.p2p[0])}`;
const startWith = (t, invitation, args = [], options = {}) =>
  startWithFlags(t, args, { env: { FIRN_CLUSTER_JOIN: invitation }, ...options });
const startFounder = (t, prepared, args, options) =>
  startWithFlags(t, [`--cluster.founder_file=${prepared.founder_file}`, ...args], options);
const isListed = async (at, node) => (await clusterOf(at)).members.some((m) => m.id === node.id);
const secretOf = (node) => readFileSync(join(node.dir, 'cluster'), 'utf8').match(/^secret (.*)/m)[1];

describe('provisioning', { concurrency: 3 }, () => {
  test('a node joins when its file appears and the inviting node returns', async (t) => {
    const file = join(tempDir(t), 'invitation');
    const [member, node] =
      await Promise.all([startWithFlags(t), startWithFlags(t, [`--cluster.join_file=${file}`])]);
    assert.equal((await clusterOf(member)).join, null);
    const printed = (await member.cli(['cluster', 'new'])).out;
    await member.stop();

    await joinState(node, 'joining', /Cannot read an invitation from .*No such file/);
    assert.match((await node.cli(['status'])).out, /not joined: Cannot read an invitation/);
    assert.match((await node.cli(['cluster', 'ls'])).err, /Not joined: Cannot read/);
    assert.equal((await node.call('GET', '/readyz')).status, 503);
    for (const args of [['doctor'], ['kv', 'set', 'a', 'b'], ['kv', 'rm', 'a'], ['cluster', 'invite']]) {
      const { out, err } = await node.cli(args);
      assert.match(out + err, /not joined[^]*Cannot read an invitation/, `${args}`);
      assert.doesNotMatch(out + err, /cluster new|may write/, `${args}`);
    }
    writeFileSync(file, `\ufeff${printed}`, 'utf16le');
    await joinState(node, 'joining', /UTF-8/);
    assert.match((await node.cli(['cluster', 'join', '--code-file', file])).err, /UTF-8/);
    writeFileSync(file, printed.slice(0, 60));
    await joinState(node, 'joining', /not a complete invitation/);
    writeFileSync(file, `\ufeff${'# a long comment\r\n'.repeat(200)}${printed.trim()} # for a year\r\n`);
    await joinState(node, 'joining', /No member of the cluster responds/);

    await member.restart({ samePort: true });
    await joinState(node, 'joined');
    await allHaveKeys([member, node]);
    assert.equal((await node.call('GET', '/readyz')).status, 200);
    assert.ok(!node.log.includes(printed.slice(30, 60)));
  });

  test('a waiting node names the node that answers instead of a member', async (t) => {
    const [other, { invitation }] = await Promise.all([startWithFlags(t), prepare(t)]);
    const node = await startWith(t, `"${invitation}"`, [via(other)]);
    await joinState(node, 'joining', new RegExp(`node at ${other.p2p[0]} belongs to no cluster`));
    await other.quiet('cluster', 'new');
    await joinState(node, 'joining', /belongs to another cluster/);
  });

  test('a member reports a founder that has created a second cluster', async (t) => {
    const prepared = await prepare(t);
    const [founder, twin] =
      await Promise.all([1, 2].map(() => startFounder(t, prepared, [BOOTSTRAP])));
    await Promise.all([founder, twin].map((node) => joinState(node, 'joined')));
    await twin.stop();
    const [member, other] = await Promise.all([1, 2].map(() =>
      startWith(t, prepared.invitation, [via(founder), '--log.level=debug'])));
    await allHaveKeys([founder, member, other]);
    await until('all three vote', async () => (await clusterOf(member)).keys.voters.length === 3);
    await founder.stop();
    await until('the doctor names the offline founder', async () =>
      /1 of 3 members is offline: \S/.test((await member.cli(['doctor'])).out));
    const wiped = await startFounder(t, prepared, [BOOTSTRAP],
      { dir: twin.dir, listen: founder.p2p[0] });
    await until('the founder warns', () => /cluster\.bootstrap is still set/.test(wiped.log));
    assert.match((await wiped.cli(['doctor'])).out, /warn.*cluster\.bootstrap is still set/);

    const warning = new RegExp(`${founder.id.slice(0, 10)}.* refuses this node.*cluster leave`, 'g');
    await until('both members warn', () => [member, other].every((n) => n.log.match(warning)));
    for (const command of ['status', 'doctor']) {
      assert.ok((await member.cli([command])).out.match(warning), command);
    }
    assert.equal(member.log.match(warning).length, 1);
    assert.doesNotMatch(member.log + other.log, /disconnected: this node is not a member/);
    assert.ok((member.log + other.log).split('code 1: not a member').length < 45, 'Raft backs off');

    await wiped.quiet('cluster', 'leave');
    await wiped.stop();
    const repaired = await startFounder(t, prepared, [via(member)],
      { dir: twin.dir, listen: founder.p2p[0] });
    await allHaveKeys([repaired, member, other]);
    await until('the warning ends', async () => (await member.node()).cluster.split === null);
    await repaired.stop();
  });

  test('a waiting node refuses its neighbours and reveals no secret', async (t) => {
    const prepared = await prepare(t);
    const [node, neighbour] = await Promise.all([
      startWithFlags(t, [], { env: { FIRN_CLUSTER_JOIN: prepared.invitation,
        FIRN_CLUSTER_FOUNDER: prepared.secret } }),
      startWithFlags(t)]);
    await joinState(node, 'joining', /cluster\.bootstrap=true/);
    const { hash } = await node.addBytes(Buffer.from('private'));
    await assert.rejects(neighbour.fetch({ hash, peers: [node.peer] }));
    const shown = JSON.stringify([await node.api('GET', '/config'), await node.api('GET', '/diag'),
      await node.node(), node.log]);
    for (const secret of [prepared.invitation, prepared.secret]) {
      assert.ok(!shown.includes(secret.slice(-40)));
    }
    const shared = await node.cli(['config', 'set', '--all', `cluster.join=${prepared.invitation}`]);
    assert.notEqual(shared.code, code.ok);
    assert.ok(!shared.err.includes(prepared.invitation));
  });

  test('a member ignores the setting, and stays out after leaving until it restarts', async (t) => {
    const [member, other] = await Promise.all([startWithFlags(t), prepare(t)]);
    const node = await startWith(t, await member.quiet('cluster', 'new', '--reusable'));
    await joinState(node, 'joined');
    assert.match((await node.succeed(['cluster', 'leave', '-q'])).err,
      /next start.*invitation\.\nTo prevent that, remove the setting cluster\.join\.\n/);
    await joinState(node, 'stopped', /has left/);
    assert.equal((await clusterOf(node)).state, 'none');
    await node.stopAndRestart();
    await joinState(node, 'joined');

    await node.stop();
    const again = await startWith(t, other.invitation, [], { dir: node.dir });
    await joinState(again, 'ignored', /another cluster/);
    assert.equal((await clusterOf(again)).founder, member.id);
    await again.stop();
  });

  test('an installed host stays out if the file that `cluster leave` names is removed', async (t) => {
    const [member, dir] = [await startWithFlags(t), tempDir(t)];
    writeFileSync(join(dir, 'firn.join'), await member.quiet('cluster', 'new', '--reusable', '--consumer'));
    const host = await startWithFlags(t, [], { env: { CREDENTIALS_DIRECTORY: dir } });
    await joinState(host, 'joined');
    assert.match((await host.succeed(['cluster', 'leave', '--stay-closed'])).err, /remove the file \/etc\/firn\/join /);
    // The unit substitutes a newline for a missing file.
    writeFileSync(join(dir, 'firn.join'), '\n');
    await host.stopAndRestart();
    const { state, join: joining } = await clusterOf(host);
    assert.deepEqual([state, joining], ['none', null]);
  });

  test('a node that reaches only a consumer names that obstacle', async (t) => {
    const prepared = await prepare(t, '--consumer');
    const founder = await startFounder(t, prepared, [BOOTSTRAP]);
    const consumer = await startWith(t, prepared.consumer, [via(founder)]);
    await joinState(consumer, 'joined');
    await joinState(await startWith(t, prepared.consumer, [via(consumer)]), 'joining', /consumers.*full member/);
  });

  test('an expired node rejoins while it runs; a removed one waits for a new invitation',
    async (t) => {
      const fast = ['--peers.ping_interval=500ms', '--peers.dead_after=2s'];
      const member = await startWithFlags(t, ['--cluster.expire_after=1s', ...fast]);
      const file = join(tempDir(t), 'invitation');
      await member.quiet('cluster', 'new');
      writeFileSync(file, await member.quiet('cluster', 'invite', '--reusable', '--ephemeral'));
      const node = await startWithFlags(t, [`--cluster.join_file=${file}`, ...fast]);
      await allHaveKeys([member, node]);
      node.freeze(true);
      try {
        await until('the node has expired', async () => !await isListed(member, node));
      } finally {
        node.freeze(false);
      }
      await until('the node has rejoined', () => isListed(member, node));
      await allHaveKeys([member, node]);
      await until('the node logs its expiry', () => /node has expired/.test(node.log));
      assert.doesNotMatch(node.log, /this node was removed/);
      const codes = await member.terminal(['cluster', 'codes'], { columns: 160 });
      assert.match(codes.screen, new RegExp(`${node.id.slice(0, 10)}, maybe more`));

      const { err } = await until('the node is removed', async () => {
        const done = await member.cli(['cluster', 'remove', node.id]);
        return done.code === code.ok && done;
      });
      assert.match(err, /created \S+, ephemeral\n.*invite --reusable --ephemeral`/);
      await joinState(node, 'stopped', /was removed/);
      await until('the node logs an error', () => /error.*cannot join the cluster/i.test(node.log));
      assert.equal(await isListed(member, node), false);
      writeFileSync(file, await member.quiet('cluster', 'invite'));
      await joinState(node, 'joined');
    });

  test('a node that was removed while it was offline learns of the removal', async (t) => {
    const member = await startWithFlags(t);
    const node = await startWith(t, await member.quiet('cluster', 'new', '--reusable'));
    await allHaveKeys([member, node]);
    await node.stop();
    await member.quiet('cluster', 'remove', '--keep-invitations', node.id);
    await node.restart();
    await joinState(node, 'stopped', /was removed/);
    assert.equal((await clusterOf(node)).state, 'removed');
  });

  test('a prepared cluster forms, and outlives the disk and the membership of its founder',
    async (t) => {
      const prepared = await prepare(t, '--name', 'fleet', '--ephemeral');
      const founder = await startFounder(t, prepared, [BOOTSTRAP]);
      const [second, third] = await Promise.all(
        [1, 2].map(() => startWith(t, prepared.invitation, [via(founder)])));
      await allHaveKeys([founder, second, third]);
      assert.equal(founder.id, prepared.founder);
      assert.equal((await clusterOf(second)).name, 'fleet');
      await until('all three vote', async () => (await clusterOf(second)).keys.voters.length === 3);
      await founder.quiet('kv', 'set', 'colour', 'blue');
      await founder.kill9();

      const worker = await startWith(t, prepared.ephemeral, [via(second)]);
      await joinState(worker, 'joined');
      const late = await startWith(t, prepared.invitation, [via(worker)]);
      await joinState(late, 'joining', /Only ephemeral members respond/);
      await late.stop();

      // The founder needs no valid invitation, and cluster.bootstrap does no harm.
      for (const { id } of (await second.api('GET', '/cluster/invitations')).items) {
        await second.quiet('cluster', 'withdraw', id);
      }
      const returned = await startFounder(t, prepared, [BOOTSTRAP, via(worker, second)]);
      await allHaveKeys([returned, second, third, worker]);
      assert.equal(secretOf(returned), secretOf(second));
      await until('the founder reads the old key', async () =>
        (await returned.cli(['kv', 'get', 'colour'])).out.trim() === 'blue');
      await returned.kill9();

      await second.quiet('cluster', 'remove', prepared.founder);
      const removed = await startFounder(t, prepared, [BOOTSTRAP, via(second)]);
      await until('the founder has been refused often enough to have founded', async () =>
        (await joinState(removed, 'joining', /was removed/)).failed_attempts > 3);
      assert.equal(existsSync(join(removed.dir, 'cluster')), false);
    });

  test('an invitation does not found a cluster, and founding twice gives two clusters',
    async (t) => {
      const prepared = await prepare(t);
      const used = await startWithFlags(t);
      await used.stop();
      const [holder, first, second] = await Promise.all([
        startWith(t, prepared.invitation, [BOOTSTRAP]),
        startFounder(t, prepared, [BOOTSTRAP]),
        startFounder(t, prepared, [BOOTSTRAP], { dir: used.dir })]);
      await Promise.all([first, second].map((node) => joinState(node, 'joined')));
      assert.equal(second.id, prepared.founder, 'an earlier key is replaced');
      assert.notEqual(secretOf(first), secretOf(second));
      await until('the holder has tried often enough to have founded', async () =>
        (await joinState(holder, 'joining', /No address/)).failed_attempts > 3);
      assert.notEqual(holder.id, prepared.founder);
      await second.stop();
    });

  test('host names in an invitation work in the settings and on the command line', async (t) => {
    const [probe, manual] = await Promise.all([startWithFlags(t), startWithFlags(t)]);
    const port = probe.p2p[0].split(':')[1];
    const prepared = await prepare(t, '--address', `localhost:${port}`);
    const node = await startWith(t, prepared.invitation);
    await probe.stop();
    const founder = await startFounder(t, prepared, [BOOTSTRAP], { listen: probe.p2p[0] });
    await joinState(node, 'joined');
    await manual.quiet('cluster', 'join', prepared.invitation);
    await allHaveKeys([founder, node, manual]);
  });

  test('a new member learns the addresses of the others from the join response', async (t) => {
    const alone = () => startWithFlags(t, ['--relay.serve=none'], { discovery: [] });
    const [founder, ...nodes] = await Promise.all([1, 2, 3, 4].map(alone));
    const invitation = await founder.quiet('cluster', 'new', '--reusable');
    await Promise.all(nodes.map((node) =>
      node.api('POST', '/cluster/join', { json: { code: invitation } })));
    for (const [i, node] of nodes.entries()) {
      await until('two new members are linked', () => node.isLinkedTo(nodes[(i + 1) % 3].id));
    }
  });

});

test('cluster prepare writes private files, and never overwrites them', async (t) => {
  const dir = join(tempDir(t), 'secrets');
  const done = await firn(['cluster', 'prepare', '--name', 'fleet', '--expires', '30d',
    '--address', '192.0.2.1', '--ephemeral', dir]);
  const names = ['founder', 'invitation', 'invitation-ephemeral'];
  assert.equal(done.out, names.map((name) => `${join(dir, name)}\n`).join(''));
  for (const name of names) assert.equal(statSync(join(dir, name)).mode & 0o777, 0o600);
  const before = readFileSync(join(dir, 'founder'), 'utf8');
  assert.match((await firn(['cluster', 'prepare', dir])).err, /already exists/);
  assert.equal(readFileSync(join(dir, 'founder'), 'utf8'), before);

  const empty = tempDir(t);
  const long = `--address=${'a'.repeat(60)}.${'b'.repeat(30)}.example`;
  for (const wrong of [['--expires=0'], ['--expires=9999d'], ['--address=a b'], ['--address=a:0'],
    ['--address=10.0.0.256'], ['--name='], [long, long, long]]) {
    assert.equal((await firn(['cluster', 'prepare', ...wrong, empty])).code, code.usage, `${wrong}`);
  }
  assert.deepEqual(readdirSync(empty), []);
});

test('contradictory or malformed settings are refused without quoting a secret', async (t) => {
  const { invitation, secret, invitation_file: file } = await prepare(t);
  const check = (env) => spawnSync(process.env.FIRND,
    ['--check-config', `--data_dir=${tempDir(t)}`], { env, encoding: 'utf8' });
  const shared = check({ FIRN_CLUSTER_JOIN: `'${invitation}'`, FIRN_CLUSTER_BOOTSTRAP: 'true' });
  assert.equal(shared.status, 0);
  assert.match(shared.stderr, /cluster\.bootstrap has no effect/);
  for (const [env, message] of [
    [{ FIRN_CLUSTER_JOIN: invitation.slice(0, -5) }, /not a complete invitation/],
    [{ FIRN_CLUSTER_JOIN: secret }, /a founder secret, not an invitation/],
    [{ FIRN_CLUSTER_FOUNDER: invitation }, /an invitation, not a founder secret/],
    [{ FIRN_CLUSTER_FOUNDER: secret.slice(0, -5) }, /not a complete founder secret/],
    [{ FIRN_CLUSTER_FOUNDER_FILE: file }, /an invitation, not a founder secret/],
    [{ FIRN_CLUSTER_FOUNDER_FILE: `${file}.missing` }, /No such file/],
    [{ FIRN_CLUSTER_JOIN_FILE: invitation }, /must name a file/],
    [{ FIRN_CLUSTER_JOIN: invitation, FIRN_CLUSTER_JOIN_FILE: 'file' }, /not both/],
    [{ FIRN_CLUSTER_JOIN: invitation, FIRN_CLUSTER_SECRET: 'sesame' }, /cannot be combined/],
  ]) {
    const got = check(env);
    assert.equal(got.status, 2);
    assert.match(got.stderr, message);
    assert.doesNotMatch(got.stderr, /[a-z2-7]{40}/i);
  }
});
