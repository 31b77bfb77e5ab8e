// Consumers in the member list: invitations, demotion, and the requests that a consumer refuses.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';

import { admit, keysOf, startCluster, startNode, startNodes, untilLinked } from '../lib/cluster.mjs';
import { configHelpers, report } from '../lib/configs.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { leaderOf, untilLocal } from '../lib/kv.mjs';
import { tempDir } from '../lib/scope.mjs';
import { hasReplica, sql } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const NODE = { cluster: '', discovery: ['exchange'] };

const memberAt = async (node, { id }) =>
  (await node.api('GET', '/cluster')).members.find((member) => member.id === id);
const isConsumer = async (node) => (await node.api('GET', '/node')).cluster.consumer;

describe('consumers', { concurrency: true }, () => {
  test('a consumer refuses changes and names the cause, also after a restart', async (t) => {
    const a = await Firnd.start(t, NODE);
    const code = await a.quiet('cluster', 'new', '--consumer', '--ephemeral', '--reusable');
    const worker = await Firnd.start(t, NODE);
    await worker.quiet('cluster', 'join', code);
    const { role, consumer } = await memberAt(a, worker);
    assert.deepEqual([role, consumer], ['ephemeral', true]);
    assert.match((await worker.cli(['status'])).out, /this node is a consumer/);
    assert.match((await worker.cli(['kv', 'set', 'k', 'v'])).err,
      /is a consumer, so it cannot change keys\.\n.*not a consumer/);
    for (const args of [['set', 'metadata', 'a', 'b'], ['rm', 'metadata', 'a'],
      ['share', 'metadata', '--write']]) {
      assert.match((await worker.cli(['docs', ...args])).err, /consumer, so it cannot write shared doc/);
    }
    assert.equal((await worker.api('GET', '/docs/metadata')).capability, 'read');
    await worker.quiet('docs', 'share', 'metadata');

    const label = `--label=id=${worker.id}`;
    const setting = ['config', 'set', 'log.level=debug'];
    await untilLinked(a, worker);
    assert.match((await worker.cli(setting)).err, new RegExp(`not a consumer, with ${label}`));
    const owner = { env: { FIRN_TOKEN: a.ownerToken() } };
    assert.match((await a.cli(['--node', worker.id, ...setting, '--all'], owner)).err, /without --node/);
    await a.fails([...setting, '--label=id=worker'], 1, /id=worker selects no node/);
    await until('the setting is stored', async () => (await a.cli(['--node', worker.id, ...setting], owner)).code === 0);
    assert.deepEqual((await a.api('GET', '/cluster/settings')).items.map((it) => `--label=${it.label}`), [label]);
    await until('the consumer applies the setting', async () =>
      /debug/.test((await worker.cli(['config', 'ls', 'log.level'])).out));

    await worker.stop();
    await worker.restart({ samePort: true });
    for (const [method, path] of [
      ['PUT', 'images/base/1'], ['DELETE', 'images/base/1'], ['PUT', 'configs/site'],
      ['PATCH', 'cluster/settings'], ['POST', 'cluster/invitations'], ['PUT', 'services/web/call/'],
      ['DELETE', `cluster/members/${a.id}`], ['POST', `cluster/members/${a.id}/demote`],
      ['POST', 'diag/bandwidth-test'], ['GET', `nodes/${a.id}/api/v1/node`]]) {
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

  test('a consumer cannot take the name of another node, and leaves nothing behind', { skip: lacking('sqlite3') }, async (t) => {
    const [a, first] = await startNodes(t, ['atlas', 'worker'], NODE);
    await a.quiet('cluster', 'new');
    await admit(a, first, '--consumer', '--ephemeral');
    await first.stop();
    const worker = await startNode(t, { ...NODE, dir: first.dir, name: 'atlas', args: ['--log.ship_level=info'] });
    await untilLinked(a, worker);
    const owner = { headers: { authorization: `Bearer ${a.ownerToken()}` } };
    const nameIn = async (path) => (await a.api('GET', path, owner)).items.find(({ id }) => id === worker.id).name;
    assert.deepEqual([await nameIn('/peers'), await nameIn('/nodes')], ['worker', 'worker']);
    assert.equal((await a.call('GET', '/api/v1/nodes/atlas/api/v1/node', owner)).body.code, 'peer_is_self');
    assert.equal((await a.api('GET', '/nodes/worker/api/v1/node', owner)).id, worker.id);

    await a.addUnreplicatedImage('base:1'); // which leaves no claim among the keys
    await configHelpers(t).put(a, 'web', { a: 'a' });
    for (const path of ['images/base/1/disk', 'configs/web'])
      await until(`the consumer serves ${path}`, async () => (await worker.call('GET', `/api/v1/${path}`)).status === 200);
    const untilKeys = (count) => until(`the member has ${count} keys`,
      async () => await a.metric('firn_keys_stored\\{owner="firn"\\}') === count);
    await untilKeys(2); // the configuration and its replica
    await report(worker, 'web', { path: '/a', revision: 1 });
    await untilKeys(3);
    const entries = async () =>
      (await sql(a, "SELECT cast(key AS text) || ' by ' || lower(hex(author)) FROM doc_entries"))
        .flat().filter((text) => text.includes(worker.id));
    for (const prefix of ['lease/', 'node/', `${worker.id}/state`])
      await until(`the member has ${prefix}`, async () => (await entries()).some((text) => text.startsWith(prefix)));
    await until('the consumer has shipped its log', async () =>
      (await a.api('GET', `/logs?node=${worker.id}`, owner)).items.length);
    const merged = (node) =>
      node.api('GET', '/logs?all=true&tail=1', { headers: { authorization: `Bearer ${node.ownerToken()}` } });
    assert.ok((await merged(a)).items.some(({ node }) => node === 'worker'));
    const { items, missing_nodes: missing } = await merged(worker);
    assert.deepEqual([items.map(({ node }) => node), missing[0].code], [['worker'], 'node_refused']);

    await worker.quiet('cluster', 'leave');
    await untilKeys(2);
    await until('its entries are deleted', async () => (await entries()).length === 0);
    assert.equal((await a.api('GET', `/logs?node=${worker.id}`, owner)).shipped.name, 'worker');
  });

  test('a demoted leader hands over its vote, and its invitations and services end', async (t) => {
    const nodes = await startCluster(t, 2);
    const old = await leaderOf(nodes);
    const admin = nodes.find((node) => node !== old);
    const full = await admin.quiet('cluster', 'invite', '--reusable');
    const limited = await admin.quiet('cluster', 'invite', '--reusable', '--consumer');
    await admin.quiet('kv', 'set', 'k', 'before');
    const offers = async () => (await admin.api('GET', '/services')).items.length;
    await old.api('PUT', '/services/web', { json: { address: `unix:${tempDir(t)}/web.sock` } });
    await until('the service is listed', offers);
    assert.match((await admin.cli(['cluster', 'demote', admin.id])).err, /^firn: [^\n]*cannot demote itself[^\n]*\n$/);

    const { err } = await admin.cli(['cluster', 'demote', '--yes', old.id]);
    assert.match(err, /has only one voter/);
    assert.match(err, /is a consumer\.\nThese invitations were revoked/);
    await until('the node knows of its demotion', () => isConsumer(old));
    await until('its service is not listed', async () => await offers() === 0);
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
    await admin.api('POST', `/cluster/members/${old.id}/demote?lose_majority=true`);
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

  test('a node that was demoted while it was offline can discard its own changes', { skip: lacking('sqlite3') }, async (t) => {
    const [a, b, node] = await startCluster(t, 3);
    await until('three members vote', async () => (await keysOf(node)).voters.length === 3);
    await node.stop();
    await until('the node is offline', async () => (await memberAt(a, node)).state === 'offline');
    assert.match((await a.cli(['cluster', 'demote', '--yes', node.id])).err,
      /is offline\. Its changes[^]*is a consumer/);
    await until('both members know of it', async () => (await memberAt(b, node)).consumer);
    await Promise.all([a.stop(), b.stop()]);
    await node.restart({ samePort: true });
    const ghost = await node.addImage('ghost:1');
    await until('the node has a replica', () => hasReplica(node, ghost));
    await node.quiet('images', 'copies', 'ghost:1', '2');
    await node.quiet('docs', 'set', 'metadata', 'ghost', '1');

    // The node learns of its demotion while this write waits for a leader.
    const write = until('the write has a result', async () => {
      const response = await node.call('PUT', '/api/v1/cluster/kv/z', { body: '1' });
      return response.status !== 503 && response.status !== 504 && response;
    });
    await Promise.all([a, b].map((member) => member.restart({ samePort: true })));
    assert.equal((await write).body.code, 'cluster_consumer');
    await until('the node knows of its demotion', () => isConsumer(node));
    await until('the node is not degraded', async () =>
      /^\[\+\]images ok/m.test(String((await node.call('GET', '/readyz?verbose')).body)));
    assert.equal((await node.api('GET', '/images')).items[0].replicas.unreadable, false);

    await node.quiet('cluster', 'leave', '--stay-closed', '--yes');
    for (const { name } of (await node.api('GET', '/docs')).items) {
      if (/-[0-9a-f]{10}$/.test(name)) await node.quiet('docs', 'rm', '--forget', name);
    }
    await until('it has left', async () => !await memberAt(a, node));
    await node.quiet('cluster', 'join', await a.quiet('cluster', 'invite', '--consumer'));
    await a.addImage('real:1');
    await until('the node lists only the image of the cluster', async () =>
      (await node.api('GET', '/images')).items.map(({ name }) => name).join() === 'real');
    assert.equal((await node.call('GET', '/api/v1/docs/metadata/entries/ghost')).status, 404);
  });
});
