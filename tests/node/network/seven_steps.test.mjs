// Peer-to-peer in seven steps: off, on, addresses,
// connection, messages, and keys that both agree on while a bulk transfer runs.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';

import { formCluster, keysOf, startNode } from '../lib/cluster.mjs';
import { writeRandom } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { callKey, heartbeats } from '../lib/kv.mjs';
import { udpSockets } from '../lib/proc.mjs';
import { tempDir } from '../lib/scope.mjs';
import { isBenchmark, record } from '../lib/speed.mjs';
import { until } from '../lib/wait.mjs';

const MESSAGES = 1000;
const BULK = isBenchmark ? 512_000_000 : 64_000_000;

test('the seven steps', { timeout: 300_000 }, async (t) => {
  let a;
  let b;

  await t.test('1: with p2p off HTTP works and no UDP socket is bound',
    async (step) => {
      const off = await Firnd.start(step, { args: ['--p2p.enabled=false'] });
      assert.equal((await off.call('GET', '/readyz')).status, 200);
      assert.equal((await off.node()).p2p_state, 'disabled');
      const { hash } = await off.addBytes(Buffer.from('kept'));
      assert.equal(String(await off.getBytes(hash)), 'kept');
      assert.deepEqual(udpSockets(off.pid), []);
      const { status, body } = await off.call('GET', '/api/v1/peers');
      assert.equal(status, 503);
      assert.equal(body.code, 'p2p_disabled');
    });

  await t.test('2: with p2p on a node is ready, and its UDP port is bound',
    async () => {
      a = await startNode(t, { name: 'a' });
      b = await startNode(t, { name: 'b' });
      for (const node of [a, b]) {
        assert.equal((await node.call('GET', '/readyz')).status, 200);
        assert.equal(udpSockets(node.pid).length, 1);
      }
    });

  await t.test('3 and 4: each learns who and where the other is', async () => {
    await a.connect(b.peer);
    for (const [node, other] of [[a, b], [b, a]]) {
      const { items } = await node.api('GET', '/peers');
      assert.deepEqual(items.map((p) => p.id), [other.id]);
      await until('the other one is known by where it listens', async () => {
        const { addresses } = await node.peerNamed(other.id);
        return addresses.some(({ addr }) => addr === other.p2p[0]);
      });
    }
  });

  await t.test('5: they are connected', async () => {
    await until('both say so',
      async () => await a.isConnectedTo(b.id) && await b.isConnectedTo(a.id));
    assert.equal((await a.peerNamed(b.id)).kind, 'firn');
  });

  await t.test('6: a thousand messages, none lost, all in order', async () => {
    const pings = await a.api('POST', `/peers/${b.id}/ping`,
      { json: { count: MESSAGES, size: 512 } });
    assert.equal(pings.received, MESSAGES);
    assert.equal(pings.in_order, true);
  });

  await t.test('7: messages and Raft work beside a bulk transfer',
    async () => {
      await formCluster([a, b]);
      await until('both have the keys', async () =>
        (await keysOf(a)).state === 'ready' && (await keysOf(b)).state === 'ready');
      const file = join(tempDir(t), 'bulk');
      writeRandom(file, BULK);
      const { hash } = await a.addFile(file);
      const { id } = await b.startTransfer({ hash, peers: [a.peer] });
      const rtts = [];
      const { all, late } = await heartbeats(a, async () => {
        do {
          const { sent, received, rtt_ms: rtt } = await a.api('POST', `/peers/${b.id}/ping`);
          assert.equal(received, sent);
          rtts.push(rtt.mean);
        } while (['queued', 'running'].includes((await b.transfer(id)).state));
      });
      assert.equal((await b.transfer(id)).state, 'completed');
      rtts.sort((x, y) => x - y);
      const p99 = rtts[Math.ceil(rtts.length * 0.99) - 1];
      t.diagnostic(`p99 of ${rtts.length} pings: ${p99} ms; late heartbeats: ${late} of ${all}`);
      record('pings during a transfer', rtts.length);
      record('ping during a transfer, p99, ms', p99);
      record('heartbeats during a transfer', all);
      record('late heartbeats beyond 1 %', late - Math.ceil(all / 100));
      assert.equal((await callKey(b, 'PUT', 'step', { body: 'seven' })).status, 200);
    });
});
