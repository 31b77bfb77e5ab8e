// Ephemeral members: what they may not do, and their expiry. Also covers removals that keep
// the invitations.

import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { describe, test } from 'node:test';

import { keysOf, startCluster } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { leaderOf } from '../lib/kv.mjs';
import { until } from '../lib/wait.mjs';

const NODE = { cluster: '', discovery: ['exchange'] };

const membersOf = async (node) =>
  (await node.api('GET', '/cluster')).members.map(({ id }) => id).sort();
const idsOf = (nodes) => nodes.map(({ id }) => id).sort();
const invitationsOf = async (node) => (await node.api('GET', '/cluster/invitations')).items;
const expiriesAt = async (node) =>
  (await node.api('GET', '/audit?action=expireMember')).items.map(({ target }) => target).sort();

const auditFile = ({ dir }) =>
  existsSync(`${dir}/audit`) ? readFileSync(`${dir}/audit`, 'utf8') : '';

async function join(t, code) {
  const node = await Firnd.start(t, NODE);
  await node.quiet('cluster', 'join', code);
  return node;
}

describe('ephemeral members', { concurrency: true }, () => {
  test('the leader expires those that are offline, and the invitation stays valid', async (t) => {
    const [a, b] = await startCluster(t, 2);
    const code = await a.quiet('cluster', 'invite', '--ephemeral', '--reusable');
    const [kept, ...lost] = [await join(t, code), await join(t, code), await join(t, code)];
    assert.deepEqual((await invitationsOf(a)).map((it) => it.ephemeral), [false, true]);
    await until('all members are linked', async () =>
      await a.isLinkedTo(kept.id) && await b.isLinkedTo(kept.id));
    const leader = await leaderOf([a, b]);
    const permanent = leader === a ? b : a;

    await Promise.all([permanent, ...lost].map((node) => node.stop()));
    await leader.quiet('config', 'set', '--all', 'cluster.expire_after=3s');
    // The data directory is read, because a request could start the work.
    await until('both have expired', () =>
      lost.every(({ id }) => auditFile(kept).includes(`"expireMember","target":"${id}"`)));
    assert.deepEqual(await membersOf(leader), idsOf([a, b, kept]));
    assert.deepEqual(await expiriesAt(leader), idsOf(lost));
    await leader.untilLogged(new RegExp(`ephemeral member ${lost[0].id.slice(0, 10)} .* expired`));
    assert.equal((await invitationsOf(leader)).length, 2);
  });

  test('nobody expires without a majority', async (t) => {
    const options = { args: ['--cluster.expire_after=4s'] };
    const nodes = await startCluster(t, 3, { options });
    const leader = await leaderOf(nodes);
    const followers = nodes.filter((node) => node !== leader);
    const lost = await join(t, await leader.quiet('cluster', 'invite', '--ephemeral'));
    await until('it is linked', () => leader.isLinkedTo(lost.id));

    await Promise.all(followers.map((node) => node.stop()));
    await until('the leader has stepped down', async () =>
      (await keysOf(leader)).state === 'no_leader');
    await lost.stop();
    const since = await leader.metric('firn_uptime_seconds');
    await until('cluster.expire_after has passed', async () =>
      await leader.metric('firn_uptime_seconds') > since + 6);
    assert.deepEqual(await membersOf(leader), idsOf([...nodes, lost]));

    await followers[0].restart({ samePort: true });
    await until('it expires with a majority', async () => (await membersOf(leader)).length === 3);
  });

  test('they cannot change the cluster, but can leave it', async (t) => {
    const [a] = await startCluster(t, 1);
    const node = await join(t, await a.quiet('cluster', 'invite', '--ephemeral'));
    const [{ id }] = await invitationsOf(a);
    for (const args of [['invite'], ['withdraw', id], ['remove', a.id], ['recover', '--yes']]) {
      const { code, err } = await node.cli(['cluster', ...args]);
      assert.notEqual(code, 0);
      assert.match(err, /This node is an ephemeral member, so it cannot .*\n.*permanent member/);
    }
    await node.quiet('cluster', 'leave');
    await until('it has left', async () => (await membersOf(a)).length === 1);
  });

  test('--keep-invitations keeps all but those of the removed node', async (t) => {
    const [a] = await startCluster(t, 1);
    const code = await a.quiet('cluster', 'invite', '--reusable');
    const b = await join(t, code);
    const own = await b.api('POST', '/cluster/invitations', { json: {} });
    await until('the invitation has arrived', async () => (await invitationsOf(a)).length === 3);

    const { err } = await a.cli(['cluster', 'remove', '--keep-invitations', b.id]);
    assert.match(err, /were revoked, because \S+ created them/);
    assert.deepEqual(err.match(/^ {2}\w{10}(?=, created)/gm), [`  ${own.id.slice(0, 10)}`]);
    await until('the node knows of its removal', async () =>
      (await b.api('GET', '/cluster')).state === 'removed');
    assert.notEqual((await b.cli(['cluster', 'join', code])).code, 0);
    await join(t, code);
  });
});
