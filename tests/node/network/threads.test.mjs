// Transfers on transport threads.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';

import { Firnd } from '../lib/firnd.mjs';
import { until } from '../lib/wait.mjs';

const THREADS = 3;
const MIB = 1 << 20;

test('a large download uses every thread of both nodes, and counts as one source', async (t) => {
  const args = [`--p2p.threads=${THREADS}`, '--p2p.thread_rate=0'];
  // The limit leaves time for the additional connections on a fast machine.
  const [a, b] = await Promise.all([[...args, '--limits.upload=32MiB'], args]
    .map((list) => Firnd.start(t, { args: list })));
  const bytes = randomBytes(48 * MIB);
  const { hash } = await a.addBytes(bytes);
  await b.connect(a.peer);
  assert.equal(await b.metric('firn_quic_threads'), 0);

  const done = await b.fetch({ hash });
  assert.deepEqual(done.sources.map((s) => [s.peer, s.bytes]), [[a.id, bytes.length]]);
  assert.ok((await b.getBytes(hash)).equals(bytes));
  for (const node of [a, b]) assert.equal(await node.metric('firn_quic_threads'), THREADS);
  const ports = (await a.peerNamed(b.id)).addresses.map(({ addr }) => addr.split(':').at(-1));
  assert.deepEqual([...new Set(ports)], [b.peer.split(':').at(-1)]);
  await until('the additional connections are closed',
    async () => await b.metric('firn_quic_connections') <= THREADS);
});
