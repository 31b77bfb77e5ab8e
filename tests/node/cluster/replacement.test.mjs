// Hosts that are installed again, and the steps of a set-up that can be repeated.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { admit, clusterOf, startCluster, startNode, untilLinked } from '../lib/cluster.mjs';
import { follow, releaseConfig, releaseImage } from '../lib/hosts.mjs';
import { leaderOf } from '../lib/kv.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { joinState, prepare, startWithFlags } from '../lib/provision.mjs';
import { letRun, until } from '../lib/wait.mjs';

const DEAD_S = 3;
const QUICK = [`--peers.dead_after=${DEAD_S}s`, '--peers.ping_interval=500ms', '--peers.retry_max=1s'];
const REPLACE = ['--consumer', '--reusable', '--replace'];

const startHost = (t, name, args = [], ns = undefined) => startNode(t, { name, args, ns, discovery: ['exchange'] });
const entryOf = async (at, node) => (await at.api('GET', '/nodes')).items.find(({ id }) => id === node.id);
const untilOffline = (at, node) =>
  until('the node is offline', async () => (await entryOf(at, node)).state === 'offline');
const untilRemoved = (at, node) => until('the node is removed', async () => !await entryOf(at, node));

describe('reinstalled hosts', { concurrency: true }, () => {
  test('with default timeouts, the releases directly after a reinstallation need no extra command', async (t) => {
    const [member] = await startCluster(t, 1);
    const invitation = await member.quiet('cluster', 'invite', ...REPLACE);
    const [old, fresh] = [await startHost(t, 'web1', ['--node.labels=rack=a,os=12']),
      await startHost(t, 'web1', ['--node.labels=os=13'])];
    await old.quiet('cluster', 'join', invitation);
    await member.quiet('cluster', 'label', 'web1', 'role=hv');
    await member.quiet('images', 'rollout', 'web:stable', '--where', 'role=hv');
    await member.succeed(await releaseImage(member, 1));
    await follow(t, member, old);

    await old.kill9();
    assert.match((await fresh.succeed(['cluster', 'join', invitation])).err,
      new RegExp(`replaces the earlier web1 \\(${old.id.slice(0, 10)}\\)`));
    const content = await follow(t, member, fresh);
    await Promise.all([member.succeed(await releaseImage(member, 2)), member.succeed(releaseConfig(t, 'second'))]);

    assert.equal(content(), 'second');
    const { targets } = await member.api('GET', '/images/web/stable/rollout');
    assert.deepEqual(targets.map(({ node, state }) => [node, state]), [[fresh.id, 'done']]);
    await until('the labels are published', async () => (await entryOf(member, fresh)).labels.role);
    assert.deepEqual((await entryOf(member, fresh)).labels, { role: 'hv', rack: 'a', os: '13' });
    const { items } = await member.api('GET', '/audit?action=replaceMember');
    assert.deepEqual(items.map(({ name, target, reason }) => [name, target, reason]), [[fresh.id, old.id, 'nothing is lost']]);
    assert.ok((await member.api('GET', '/cluster/invitations')).items.some((it) => it.replace));
  });

  test('without --replace, the join and the wait name the command that removes the old id', async (t) => {
    const [member] = await startCluster(t, 1, { options: { args: QUICK } });
    const invitation = await member.quiet('cluster', 'invite', '--consumer', '--reusable');
    const [old, fresh] = await Promise.all([1, 2].map(() => startHost(t, 'web1', ['--node.labels=role=hv'])));
    await old.quiet('cluster', 'join', invitation);
    await member.quiet('images', 'rollout', 'web:stable', '--where', 'role=hv');
    await member.succeed(await releaseImage(member, 1));
    await old.stop();
    await untilOffline(member, old);

    const command = `cluster remove --keep-invitations ${old.id.slice(0, 10)}`;
    assert.match((await fresh.succeed(['cluster', 'join', invitation])).err, new RegExp(command));
    const release = await releaseImage(member, 2);
    assert.match((await member.cli([...release, '--timeout', `${2 * DEAD_S}s`])).err, new RegExp(command));
    const warnsOfDial = async () => (await member.api('GET', '/findings')).items.some((it) => it.subject === 'peers.dial');
    await until('a dial of the old id has failed', warnsOfDial);
    await member.succeed(command.split(' '));
    await member.succeed(release);
    assert.equal(await warnsOfDial(), false);
  });

  test('the audit log names what only the replaced node had', async (t) => {
    const [member] = await startCluster(t, 1, { options: { args: QUICK } });
    const old = await startHost(t, 'web1');
    await admit(member, old);
    await old.addUnreplicatedImage('only:1');
    await until('the member knows the last copy', async () =>
      JSON.stringify(await member.api('GET', `/cluster/members/${old.id}/drain`)).includes('"name":"only"'));
    await old.stop();
    await member.quiet('cluster', 'demote', 'web1', '--yes');
    await admit(member, await startHost(t, 'web1'), ...REPLACE);
    await untilRemoved(member, old);
    assert.equal((await member.api('GET', '/audit?action=replaceMember')).items[0].reason, '1 lost: only:1');
  });

  test('a member that is cut off displaces no running node, and nor does a later reboot', { skip: netnsMissing() }, async (t) => {
    const hosts = await Netns.lan(t, 5);
    const members = await startCluster(t, 3, { hosts, options: { args: QUICK } });
    const [old, fresh] = await Promise.all([3, 4].map((i) => startHost(t, 'web1', QUICK, hosts[i])));
    const admitter = await leaderOf(members);
    const invitation = await admitter.quiet('cluster', 'invite', ...REPLACE);
    await old.quiet('cluster', 'join', invitation);
    await untilLinked(old, ...members);
    const island = [hosts[members.indexOf(admitter)], hosts[4]];
    const routes = (verb) => Promise.all(hosts.flatMap((from) => hosts
      .filter((to) => island.includes(from) !== island.includes(to))
      .map((to) => from.ip('route', verb, 'blackhole', to.address))));

    await routes('add');
    await fresh.quiet('cluster', 'join', invitation);
    await untilOffline(admitter, old);
    await letRun(admitter, 2 * DEAD_S);
    await routes('del');
    await untilLinked(old, ...members);
    await untilLinked(fresh, ...members);
    await old.stop();
    await untilOffline(await leaderOf(members), old);
    await letRun(admitter, 2 * DEAD_S);
    for (const member of members) assert.equal((await clusterOf(member)).members.length, 5);
  });

  test('--replace needs --consumer', async (t) => {
    const [member] = await startCluster(t, 1);
    await member.fails(['cluster', 'invite', '--replace'], code.usage, /--replace needs --consumer/);
    const { body } = await member.call('POST', '/api/v1/cluster/invitations', { json: { replace: true } });
    assert.match(body.detail, /only an invitation for consumers/);
  });

  test('a prepared invitation admits consumers that replace', async (t) => {
    const files = await prepare(t, '--consumer', '--replace');
    const founder = await startWithFlags(t, [`--cluster.founder_file=${files.founder_file}`, '--cluster.bootstrap=true']);
    await joinState(founder, 'joined');
    const host = await startWithFlags(t, [`--cluster.join=${files.consumer}`, `--discovery.static=${founder.peer}`]);
    await joinState(host, 'joined');
    const { consumer, replace } = (await clusterOf(host)).members.find(({ self }) => self);
    assert.deepEqual([consumer, replace], [true, true]);
  });

  test('new and join can be repeated, and each invitation states its role and expiry', async (t) => {
    const [member, host] = [await startHost(t, 'atlas'), await startHost(t, 'web1')];
    for (const created of [true, false])
      assert.equal(JSON.parse(await member.output(['cluster', 'new', 'fleet', '--if-needed', '--json'])).created, created);
    await member.fails(['cluster', 'new', 'other', '--if-needed'], code.failed, /already/i);
    assert.match((await member.succeed(['cluster', 'invite'])).err,
      /admits one full member, and expires on \d{4}-\d\d-\d\d at \d\d:\d\d UTC\./);
    const { out, err } = await member.succeed(['cluster', 'new', '--if-needed', '--consumer', '--replace']);
    assert.match(err, /admits one consumer, and expires on .*\n.*replaces an offline consumer/);
    for (const note of [/Joined/, /already a member/])
      assert.match((await host.succeed(['cluster', 'join', '-'], { input: out })).err, note);
  });
});
