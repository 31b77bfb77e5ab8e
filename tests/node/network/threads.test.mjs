// Transfers on transport threads.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

import { formCluster, untilLinked } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { until } from '../lib/wait.mjs';

const THREADS = 4;
const STALL_POINTS = 10;
const MIB = 1 << 20;
const BYTES = randomBytes(40 * MIB);

const start = (t, { args = [], ...options } = {}) =>
  Firnd.start(t, { args: [`--p2p.threads=${THREADS}`, '--p2p.thread_rate=0', ...args], ...options });
const setLimits = (node, json) => node.api('PATCH', '/limits', { json });
const portOf = (address) => address.split(':').at(-1);

/** Start a download of `b` from `a`, and wait until it uses every thread. It is slow until finish(). */
async function beginDownload(a, b, peer = a.peer) {
  const { hash } = await a.addBytes(BYTES);
  await setLimits(a, { upload_bytes_per_s: MIB });
  const { id } = await b.startTransfer({ hash, peers: [peer] });
  await until('all threads run', async () => await b.metric('firn_quic_threads') === THREADS);
  const bytesDone = async () => (await b.transfer(id)).bytes_done;
  return {
    hash,
    id,
    async advance(bytes = MIB / 2) {
      const goal = await bytesDone() + bytes;
      await until('the download advances', async () => await bytesDone() >= goal);
    },
    async finish() {
      await setLimits(a, { upload_bytes_per_s: 0 });
      const done = await b.ended(id);
      assert.equal(done.state, 'completed');
      assert.ok((await b.getBytes(hash)).equals(BYTES));
      return done;
    },
  };
}

async function assertKnowsOnePort(a, b) {
  const ports = (await a.peerNamed(b.id)).addresses.map(({ addr }) => portOf(addr));
  assert.deepEqual([...new Set(ports)], [portOf(b.peer)]);
}

test('a large download uses every thread of both nodes, and counts as one source', async (t) => {
  const [a, b] = await Promise.all([start(t), start(t)]);
  assert.equal(await b.metric('firn_quic_threads'), 0);
  const download = await beginDownload(a, b);
  await download.advance();
  const done = await download.finish();
  assert.deepEqual(done.sources.map((s) => [s.peer, s.bytes]), [[a.id, BYTES.length]]);
  assert.equal(await a.metric('firn_quic_threads'), THREADS);
  await assertKnowsOnePort(a, b);
  await until('the additional connections are closed',
    async () => await b.metric('firn_quic_connections') < THREADS);
});

test('downloads share the additional connections', async (t) => {
  const [a, other, b] = await Promise.all([start(t), start(t), start(t)]);
  const { hash } = await other.addBytes(BYTES.subarray(1));
  const first = await beginDownload(a, b);
  await setLimits(other, { upload_bytes_per_s: MIB / 4 });
  const { id } = await b.startTransfer({ hash, peers: [other.peer] });
  await until('the second download advances', async () => (await b.transfer(id)).bytes_done > MIB / 4);
  assert.equal(await other.metric('firn_quic_threads'), 1);
  await b.api('DELETE', `/transfers/${first.id}`);
  await until('the second download uses every thread', async () => await other.metric('firn_quic_threads') === THREADS);
});

test('a host with one core transfers in both directions without a transport thread', async (t) => {
  const [, core] = readFileSync('/proc/self/status', 'utf8').match(/^Cpus_allowed_list:\s+(\d+)/m);
  const [a, small, b] = await Promise.all([start(t), Firnd.start(t, {
    shell: `exec taskset -c ${core} "$0" "$@"`,
    args: ['--p2p.threads=0', '--p2p.thread_rate=0', '--workers.threads=1'],
  }), start(t)]);
  const { hash } = await a.addBytes(BYTES);
  for (const [from, to] of [[a, small], [small, b]]) {
    const { id } = await to.startTransfer({ hash, peers: [from.peer] });
    assert.equal((await to.ended(id)).state, 'completed');
  }
  assert.ok((await b.getBytes(hash)).equals(BYTES));
  assert.equal(await small.metric('firn_quic_threads'), 0);
});

test('a new limit applies to all connections together', async (t) => {
  const [a, b] = await Promise.all([start(t), start(t)]);
  const download = await beginDownload(a, b);
  await setLimits(b, { per_peer: { download_bytes_per_s: 2 * MIB } });
  await setLimits(a, { upload_bytes_per_s: 0 });
  await download.advance();
  const began = performance.now();
  await download.advance(4 * MIB);
  assert.ok(performance.now() - began > 1000, 'the rate is less than twice the limit');
  await setLimits(b, { per_peer: { download_bytes_per_s: 0 } });
  assert.equal((await download.finish()).attempts, 1);
});

test('a sender that stalls does not lose reputation for each connection', async (t) => {
  const [a, b] = await Promise.all([start(t), start(t, { args: ['--transfers.stall_timeout=1s'] })]);
  const download = await beginDownload(a, b);
  await download.advance();
  const { reputation } = await b.peerNamed(a.id);
  await setLimits(a, { upload_bytes_per_s: 1 });
  await until('an attempt fails', async () => (await b.transfer(download.id)).state !== 'running');
  // A later request on the first connection can time out as well.
  const lost = reputation - (await b.peerNamed(a.id)).reputation;
  assert.ok(lost < (THREADS - 1) * STALL_POINTS, `it lost ${lost} points`);
});

test('a download survives a kill and a stop of either node', async (t) => {
  const [a, b] = await Promise.all([start(t), start(t)]);
  const download = await beginDownload(a, b);
  for (const node of [a, b]) {
    await node.killAndRestart({ samePort: true });
    await download.advance();
    assert.equal(await node.stop(), 0);
    await node.restart({ samePort: true });
    await download.advance();
  }
  await download.finish();
});

test('a download continues when a swarm forms', async (t) => {
  const nodes = await Promise.all([1, 2, 3, 4].map(() => start(t, { cluster: '', discovery: ['exchange'] })));
  const [a, b, ...late] = nodes;
  await formCluster(nodes);
  await untilLinked(...nodes);
  const download = await beginDownload(a, b);
  const transfers = await Promise.all(late.map((node) => node.startTransfer({ hash: download.hash })));
  await until('the first node receives from a later one', async () =>
    (await b.transfer(download.id)).sources.some((s) => s.peer !== a.id && s.bytes > 0));
  assert.equal((await download.finish()).attempts, 1);
  for (const [i, node] of late.entries()) assert.equal((await node.ended(transfers[i].id)).state, 'completed');
});

test('a download passes a firewall that admits only the listening port, and changes networks',
  { skip: netnsMissing({ nft: true }) }, async (t) => {
    const hosts = await Netns.pair(t);
    await Netns.cable(...hosts, { subnet: 1 });
    for (const ns of hosts) await ns.ip('route', 'add', 'default', 'via', '10.77.0.254');
    await hosts[1].run('nft', ['add table ip f; add chain ip f c { type filter hook input priority 0; }; ' +
      'add rule ip f c udp sport 8421 udp dport != 8421 counter drop']);
    const [a, b] = await Promise.all(hosts.map((ns) =>
      start(t, { ns, cluster: '', discovery: ['exchange'], listen: '0.0.0.0:8421' })));
    await formCluster([a, b]);
    const download = await beginDownload(a, b, a.id);
    await until('the firewall drops a packet', async () =>
      /counter packets [1-9]/.test((await hosts[1].run('nft', ['list ruleset'])).stdout));
    await download.advance();
    await hosts[0].ip('route', 'add', 'blackhole', hosts[1].address);
    assert.equal((await download.finish()).attempts, 1);
  });
