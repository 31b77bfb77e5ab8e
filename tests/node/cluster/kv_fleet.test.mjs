// Consistent keys with members that do not vote: without links, ephemeral, or long offline.

import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { addMember, keysOf, startCluster, startNode } from '../lib/cluster.mjs';
import { callKey, leaderOf, untilLocal } from '../lib/kv.mjs';
import { until } from '../lib/wait.mjs';

const write = (node, key) => until(`the key "${key}" is written`, async () =>
  (await callKey(node, 'PUT', key, { body: 'v' })).status === 200);

describe('non-voters', { concurrency: true }, () => {
  test('follow a new leader, with more members than links', async (t) => {
    const nodes = await startCluster(t, 8, { options: { args: ['--peers.max_links=4'] } });
    await Promise.all(nodes.map((node) => write(node, node.id)));
    const leader = await leaderOf(nodes);
    const others = nodes.filter((node) => node !== leader);
    await leader.kill9();
    await write(others.at(-1), 'after');
    for (const node of others) {
      await untilLocal(node, 'after');
      await untilLocal(node, leader.id);
    }
  });

  test('find the leader after all voters that they knew were replaced', async (t) => {
    const options = { args: ['--cluster.voters=1'] };
    const [founder, withLog] = await startCluster(t, 2, { options });
    const withoutLog = await addMember(t, founder, options);
    const successor = await addMember(t, founder, options);
    const returning = [withLog, withoutLog];
    await write(founder, 'before');
    for (const node of returning) {
      await until('it knows the successor', async () =>
        (await node.api('GET', '/peers')).items.some((peer) =>
          peer.id === successor.id && peer.state === 'connected'));
      await node.stop();
    }
    rmSync(join(withoutLog.dir, 'raft'), { recursive: true });
    await founder.quiet('cluster', 'leave');
    await founder.stop();
    await write(successor, 'after');
    for (const node of returning) await node.restart({ samePort: true });
    for (const node of returning) await untilLocal(node, 'after');
  });

  test('do not become voters just after they have died', async (t) => {
    const options = { args: ['--cluster.voters=1'] };
    const [founder, dead] = await startCluster(t, 2, { options });
    const successor = await addMember(t, founder, options);
    await write(founder, 'before');
    for (const node of [dead, successor]) await untilLocal(node, 'before');
    await dead.kill9();
    await founder.quiet('cluster', 'leave');
    await write(successor, 'after');
  });

  test('receive no message for the reads of others, if they are consumers', async (t) => {
    const [founder] = await startCluster(t, 1);
    const consumer = await startNode(t, { discovery: ['exchange'] });
    await consumer.quiet('cluster', 'join', await founder.quiet('cluster', 'invite', '--consumer'));
    await write(founder, 'before');
    await untilLocal(consumer, 'before');
    const count = () => founder.metric('firn_raft_round_trip_seconds_count');
    const began = performance.now();
    const before = await count();
    for (let i = 0; i < 100; i++) {
      assert.equal((await callKey(founder, 'GET', 'before')).status, 200);
      await untilLocal(consumer, 'before');
    }
    const messages = await count() - before;
    // A heartbeat is due once a second, and the deferred entries follow it.
    const heartbeats = 1 + Math.ceil((performance.now() - began) / 1000);
    t.diagnostic(`${messages} messages`);
    assert.ok(messages <= 3 * heartbeats, `${messages} messages for ${heartbeats} heartbeats`);
    await write(founder, 'after');
    await untilLocal(consumer, 'after');
  });

  test('include every ephemeral member', async (t) => {
    const [founder] = await startCluster(t, 1);
    const code = await founder.quiet('cluster', 'invite', '--ephemeral', '--reusable');
    for (let i = 0; i < 2; i++) {
      const node = await startNode(t, { discovery: ['exchange'] });
      await node.quiet('cluster', 'join', code);
      await write(node, node.id);
      await untilLocal(node, node.id);
    }
    const permanent = [founder, await addMember(t, founder), await addMember(t, founder)];
    const { voters } = await until('three members vote', async () => {
      const keys = await keysOf(founder);
      return keys.voters.length === 3 && keys;
    });
    assert.deepEqual(voters.sort(), permanent.map((node) => node.id).sort());
  });
});
