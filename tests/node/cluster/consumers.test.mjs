// Consumers in the member list: invitations, demotion, and the requests that a consumer refuses.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';

import { keysOf, startCluster, untilLinked } from '../lib/cluster.mjs';
import { configHelpers, report } from '../lib/configs.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { leaderOf, untilLocal } from '../lib/kv.mjs';
import { until } from '../lib/wait.mjs';

const NODE = { cluster: '', discovery: ['exchange'] };

const memberAt = async (node, { id }) =>
  (await node.api('GET', '/cluster')).members.find((member) => member.id === id);
const isConsumer = async (node) => (await node.api('GET', '/node')).cluster.consumer;

describe('consumers', { concurrency: true }, () => {
  test('a consumer refuses changes and names the cause, also after a restart', async (t) => {
    const [a] = await startCluster(t, 1);
    const code = await a.quiet('cluster', 'invite', '--consumer', '--ephemeral', '--reusable');
    const worker = await Firnd.start(t, NODE);
    await worker.quiet('cluster', 'join', code);
    const { role, consumer } = await memberAt(a, worker);
    assert.deepEqual([role, consumer], ['ephemeral', true]);
    assert.match((await worker.cli(['status'])).out, /this node is a consumer/);
    assert.match((await worker.cli(['kv', 'set', 'k', 'v'])).err,
      /is a consumer, so it cannot change keys\.\n.*not a consumer/);

    await worker.stop();
    await worker.restart({ samePort: true });
    for (const [method, path] of [
      ['PUT', 'images/base/1'], ['DELETE', 'images/base/1'], ['PUT', 'configs/site'],
      ['PATCH', 'cluster/settings'], ['POST', 'cluster/invitations'], ['PUT', 'services/web'],
      ['DELETE', `cluster/members/${a.id}`], ['POST', `cluster/members/${a.id}/demote`],
      ['PUT', 'docs/metadata/entries/k'], ['GET', `nodes/${a.id}/api/v1/node`]]) {
      const { status, body } = await worker.call(method, `/api/v1/${path}`);
      assert.deepEqual([status, body.code], [403, 'cluster_consumer'], `${method} ${path}`);
    }

    await until('the nodes are linked', () => worker.isLinkedTo(a.id));
    await worker.quiet('cluster', 'leave');
    assert.equal(await isConsumer(worker), false);
    await until('it has left', async () => !await memberAt(a, worker));
    await worker.quiet('cluster', 'join', code);
    assert.equal(await isConsumer(worker), true);
  });

  test('a demoted leader hands over its vote, and its invitations end', async (t) => {
    const nodes = await startCluster(t, 2);
    const old = await leaderOf(nodes);
    const admin = nodes.find((node) => node !== old);
    const full = await admin.quiet('cluster', 'invite', '--reusable');
    const limited = await admin.quiet('cluster', 'invite', '--reusable', '--consumer');
    await admin.quiet('kv', 'set', 'k', 'before');
    assert.match((await admin.cli(['cluster', 'demote', admin.id])).err, /cannot demote itself/);

    const { err } = await admin.cli(['cluster', 'demote', '--yes', old.id]);
    assert.match(err, /is a consumer\.\nThese invitations were revoked/);
    await until('the node knows of its demotion', () => isConsumer(old));
    await until('the node has audited its demotion', async () =>
      (await old.api('GET', '/audit?action=demoteMember')).items.length === 1);
    await until('keys can be written', async () =>
      (await admin.cli(['kv', 'set', 'k', 'after'])).code === 0);
    await until('the consumer receives the log', async () =>
      (await old.cli(['kv', 'get', 'k'])).out.trim() === 'after');

    const newcomer = await Firnd.start(t, NODE);
    assert.match((await newcomer.cli(['cluster', 'join', full])).err, /revoked/);
    await newcomer.quiet('cluster', 'join', limited);
    assert.equal((await memberAt(newcomer, old)).consumer, true);
  });

  test('the other voters replace a demoted leader, which then reports its followers', async (t) => {
    const nodes = await startCluster(t, 4);
    const old = await leaderOf(nodes);
    const [admin] = nodes.filter((node) => node !== old);
    await admin.api('POST', `/cluster/members/${old.id}/demote`);
    await until('three other members vote', async () => (await Promise.all(nodes.map(keysOf))).every(
      ({ state, leader, voters }) =>
        state === 'ready' && voters.length === 3 && ![leader, ...voters].includes(old.id)));

    await configHelpers(t).put(admin, 'web', { a: 'a' });
    await until('the consumer has the configuration', async () =>
      (await old.call('GET', '/api/v1/configs/web')).status === 200);
    await report(old, 'web', { path: '/a', revision: 1 });
    await until('the report has arrived', async () =>
      (await admin.api('GET', '/configs/web/followers')).items.length === 1);
  });

  test('a recovery replaces a sole voter that was demoted while it was offline', async (t) => {
    const [old, admin] = await startCluster(t, 2);
    await admin.quiet('kv', 'set', 'k', 'before');
    await untilLocal(admin, 'k');
    await old.kill9();
    await admin.api('POST', `/cluster/members/${old.id}/demote`);
    await old.restart({ samePort: true });
    await untilLinked(old, admin);
    await until('the node knows of its demotion', () => isConsumer(old));
    await until('the cluster is recovered', async () =>
      (await admin.call('POST', '/api/v1/cluster/recover')).status < 300);
    await until('keys can be written', async () =>
      (await admin.cli(['kv', 'set', 'after', 'recovery'])).code === 0);
    assert.equal(await untilLocal(old, 'after'), 'recovery');
    assert.equal(await untilLocal(old, 'k'), 'before');
  });

  test('they need feature level 4', async (t) => {
    const options = { args: ['--cluster.max_feature_level=3'] };
    const [a, b] = await startCluster(t, 2, { options });
    for (const args of [['invite', '--consumer'], ['demote', b.id]]) {
      assert.match((await a.cli(['cluster', ...args])).err,
        /Consumers need feature level 4, but the cluster uses level 3\.\n.*firn status/);
    }
  });
});
