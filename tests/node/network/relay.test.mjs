// Nodes that reach each other only through relaying nodes or HTTPS tunnels.

import assert from 'node:assert/strict';
import { closeSync, openSync, readFileSync, readSync } from 'node:fs';
import { test } from 'node:test';

import { join, pathOf, startHosts, stopWithGoodbye } from '../lib/cables.mjs';
import { startNode } from '../lib/cluster.mjs';
import { writeRandom } from '../lib/content.mjs';
import { Contract } from '../lib/contract.mjs';
import { arrives, FirnDoc, untilSame } from '../lib/docs.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { blockUdp, Internet } from '../lib/internet.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { tempDir } from '../lib/scope.mjs';
import { isBenchmark, record, timed } from '../lib/speed.mjs';
import { until } from '../lib/wait.mjs';

test('in a chain of three nodes, the ends exchange files and messages',
  { skip: netnsMissing() }, async (t) => {
    const { nodes } = await startHosts(t, ['a', 'b', 'c'], [['a', 'b'], ['b', 'c']]);
    const { a, b, c } = nodes;
    await join(nodes, 'a', [['b', 'a'], ['c', 'b']]);
    await until('a and c are connected', async () => await a.isConnectedTo(c.id));
    assert.equal((await pathOf(a, c)).kind, 'relay');
    const file = writeRandom(`${tempDir(t)}/file`, 20_000_000);
    const { hash } = await c.addFile(file);
    const { id } = await a.startTransfer({ hash, peers: [c.id] });
    assert.equal((await a.ended(id)).state, 'completed');
    const pings = await a.api('POST', `/peers/${c.id}/ping`, { json: { count: 10 } });
    assert.equal(pings.received, 10);
    assert.equal(await b.isConnectedTo(a.id), true);

    const candidates = async (node) => {
      const info = await node.node();
      new Contract().checkData('Node', info);
      return info.relay_candidates.map((r) => [r.id, r.name, r.state, r.relayed_peers]);
    };
    for (const end of [a, c]) assert.deepEqual(await candidates(end), [[b.id, 'b', 'in_use', 1]]);
    assert.deepEqual((await candidates(b)).sort(), [[a.id, 'a', 'standby', 0], [c.id, 'c', 'standby', 0]].sort());
    assert.match(await a.output(['node']), /^relays +b \(\w+\), in use$/m);
    await b.stop();
    await until('an offline member is not a candidate', async () => (await candidates(a)).length === 0);
  });

test('when a relaying node fails, the transfer continues through another without refetching',
  { skip: netnsMissing() }, async (t) => {
    const { nodes } = await startHosts(t, ['a', 'b', 'c', 'd'],
      [['a', 'b'], ['b', 'c'], ['a', 'd'], ['d', 'c']]);
    const { a, b, c, d } = nodes;
    await join(nodes, 'a', [['b', 'a'], ['d', 'a'], ['c', 'b']]);
    await until('a and c are connected', async () => await a.isConnectedTo(c.id));
    await until('d knows c', async () => await d.isConnectedTo(c.id));
    const size = 60_000_000;
    const { hash } = await c.addFile(writeRandom(`${tempDir(t)}/file`, size));
    const { id } = await a.startTransfer({ hash, peers: [c.id], max_bps: 15_000_000 });
    await until('it has begun', async () => (await a.transfer(id)).bytes_done > 5_000_000);
    const { hops: [between] } = await a.api('GET', `/peers/${c.id}`);
    const lost = between.id === b.id ? b : d;
    assert.equal(between.id, lost.id);
    await lost.kill9();
    const began = performance.now();
    const before = (await a.transfer(id)).bytes_done;
    await until('it goes on', async () => (await a.transfer(id)).bytes_done > before + 2_000_000);
    t.diagnostic(`went on after ${((performance.now() - began) / 1000).toFixed(1)} s`);
    const end = await a.ended(id);
    assert.deepEqual([end.state, end.attempts], ['completed', 1]);
    assert.ok(end.bytes_fetched < size * 1.02, `${end.bytes_fetched} of ${size}`);
  });

test('forwarded traffic obeys the limits and has a lower priority than local transfers',
  { skip: netnsMissing() }, async (t) => {
    const { nodes: { a, b, c }, nodes } =
      await startHosts(t, ['a', 'b', 'c'], [['a', 'b'], ['b', 'c']]);
    await join(nodes, 'a', [['b', 'a'], ['c', 'b']]);
    await until('a and c are connected', async () => await a.isConnectedTo(c.id));
    const limit = 4_000_000;
    await b.api('PATCH', '/limits', { json: { upload_bytes_per_s: limit } });
    const size = 3 * limit;
    const fetchFrom = async (node) => {
      const { hash } = await node.addFile(writeRandom(`${tempDir(t)}/file`, size));
      const began = performance.now();
      await a.fetch({ hash, peers: [node.id] });
      return (performance.now() - began) / 1000;
    };
    const [own, passed] = await Promise.all([fetchFrom(b), fetchFrom(c)]);
    t.diagnostic(`its own after ${own.toFixed(1)} s, the other after ${passed.toFixed(1)} s`);
    record('own blob beside relayed data / ideal time', own / (size / limit));
    assert.ok(own < passed, `its own after ${own} s, the other after ${passed} s`);
    // Bytes that fit into the flow-control windows are forwarded without delay.
    assert.ok(passed > 1.5 * size / limit, `${passed}`);
  });

test('in a chain of four nodes, the ends connect over two hops', { skip: netnsMissing() }, async (t) => {
  const names = ['a', 'b', 'c', 'd'];
  const { nodes } = await startHosts(t, names, names.slice(1).map((name, i) => [names[i], name]));
  await join(nodes, 'a', names.slice(1).map((name, i) => [name, names[i]]));
  const { a, d } = nodes;
  await until('the ends of four are connected', async () => await a.isConnectedTo(d.id));
  const { hops } = await a.api('GET', `/peers/${d.id}`);
  assert.deepEqual(hops.map((hop) => [hop.id, hop.name]),
    [[nodes.b.id, 'b'], [nodes.c.id, 'c']]);
  assert.match(await a.quiet('ping', 'd'), /^\d/);
  const { out } = await a.cli(['ping', 'd', '--count=1']);
  assert.match(out, /^through b( \([\d.]+ ms\))?, c( \([\d.]+ ms\))?: /m);
});

/** Does the memory of a process contain this text? */
function remembers(pid, text) {
  const memory = openSync(`/proc/${pid}/mem`, 'r');
  try {
    return readFileSync(`/proc/${pid}/maps`, 'utf8').split('\n').some((line) => {
      // A sender maps the file. Its heap has the text only by chance.
      const [, from, to] = /^(\w+)-(\w+) (?:rw|r--s)/.exec(line) ?? [];
      if (from === undefined) return false;
      const size = parseInt(to, 16) - parseInt(from, 16);
      if (size > 1e9) return false; // reserved, as by a sanitizer
      const bytes = Buffer.alloc(size);
      try {
        readSync(memory, bytes, { position: BigInt(`0x${from}`) });
      } catch {
        return false; // guard pages and the like
      }
      return bytes.includes(text);
    });
  } finally {
    closeSync(memory);
  }
}

test('a relaying node forwards the bytes and never sees the plaintext',
  { skip: netnsMissing() }, async (t) => {
    // Compression would hide the text even without encryption.
    const { nodes } = await startHosts(t, ['a', 'b', 'c'], [['a', 'b'], ['b', 'c']],
      () => ({ env: { FIRN_TRANSFERS_COMPRESSION: 'off' } }));
    const { a, b, c } = nodes;
    await join(nodes, 'a', [['b', 'a'], ['c', 'b']]);
    await until('a and c are connected', async () => await a.isConnectedTo(c.id));
    const text = 'a line that only the two ends may read\n';
    const { hash } = await c.addBytes(Buffer.from(text.repeat(500_000)));
    // The transfer must outlast the search.
    const { id } = await a.startTransfer({ hash, peers: [c.id], max_bps: 500_000 });
    await until('b passes them', async () => (await a.transfer(id)).bytes_done > 2_000_000);
    const found = [a, b, c].map((node) => remembers(node.pid, text));
    assert.deepEqual(found, [true, false, true]);
  });

test('a node without UDP uses an HTTPS tunnel for everything', { skip: netnsMissing({ nft: true }) },
  async (t) => {
    const hosts = {};
    for (const name of ['a', 'b', 'c']) hosts[name] = await Netns.create(t, name);
    await Netns.wan(hosts.a, hosts.b, { subnet: 1, delay: 5, rate: 100 });
    await Netns.cable(hosts.b, hosts.c, { subnet: 2 });
    await blockUdp(hosts.a);
    const nodes = {};
    for (const name of ['a', 'b', 'c']) {
      nodes[name] = await startNode(t,
        { ns: hosts[name], discovery: ['exchange'], name, args: ['--relay.tcp=true'] });
    }
    const { a, b, c } = nodes;
    await join(nodes, 'b', [['c', 'b'], ['a', 'b']]);
    await until('a and b are connected', async () => await a.isConnectedTo(b.id));
    assert.equal((await pathOf(a, b)).kind, 'https');
    assert.match(await a.output(['ping', '-c', '1', b.id]), /^through an HTTPS tunnel: /m);
    const size = isBenchmark ? 40_000_000 : 10_000_000;
    const { hash } = await b.addFile(writeRandom(`${tempDir(t)}/file`, size));
    const began = performance.now();
    const { id } = await a.startTransfer({ hash, peers: [b.id] });
    assert.equal((await a.ended(id)).state, 'completed');
    const speed = size * 8 / 1000 / (performance.now() - began);
    t.diagnostic(`${speed.toFixed(0)} of 100 Mbit/s`);
    record('HTTPS over a path of 100 Mbit/s, Mbit/s', speed);
    await until('a and c are connected', async () => await a.isConnectedTo(c.id));
    assert.equal((await pathOf(a, c)).kind, 'relay');
    await stopWithGoodbye(a, b, c);
  });

test('three clusters share a document although one of them has no UDP',
  { skip: netnsMissing({ nft: true }) || lacking('sqlite3') }, async (t) => {
    const hosts = await Netns.lan(t, 3);
    await blockUdp(hosts[1]);
    const [a, b, c] = await Promise.all(hosts.map((ns) =>
      Firnd.start(t, { ns, args: ['--relay.tcp=true', '--p2p.listen=0.0.0.0:8421'] })));
    const third = await FirnDoc.create(c, 'shared');
    const first = await FirnDoc.join(a, await third.share('write'), 'shared');
    const second = await FirnDoc.join(b, await third.share('write'), 'shared');
    const write = async (round, docs) => {
      await Promise.all(docs.map((doc, i) => doc.putAll(
        [...Array(200).keys()].map((n) => [`${round}/${i}/${n}`, `${n}`]))));
      await untilSame(docs);
      for (const doc of docs) await arrives(doc, `${round}/0/7`, '7');
    };
    await write('together', [first, second, third]);
    // Only c had a ticket. The others know of each other by gossip.
    await c.stop();
    await write('without c', [first, second]);
    for (const node of [a, b]) await node.api('POST', '/p2p/stop');
    await first.put('while b was away', '2');
    await second.put('while a was away', '3');
    for (const node of [a, b]) await node.api('POST', '/p2p/start');
    await write('again', [first, second]);
    await a.stop();
    await second.put('a does not run', '4');
    await a.restart();
    await write('at last', [first, second]);
  });

test('a dial without any path fails and reports the reason', { skip: netnsMissing() }, async (t) => {
  const [ns] = await Netns.pair(t);
  const node = await Firnd.start(t, { ns });
  const address = 'ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6@192.0.2.7:8421';
  const { status, body } = await timed('dial without a route fails, ms', () =>
    node.call('POST', '/api/v1/peers', { json: { address, timeout_s: 20 } }));
  assert.equal(status, 504);
  assert.match(body.detail, /192\.0\.2\.7:8421: no route to the peer; by HTTPS: no connection$/);
});

/** Two nodes, each behind its own NAT router, and a third node that both can reach.
 * `prepare(nodes, world)` runs before the nodes meet; `world` is the network between the routers. */
async function behindNats(t, kinds, prepare) {
  const internet = await Internet.create(t);
  const { world } = internet;
  const hosts = {};
  for (const [name, nat] of Object.entries(kinds)) hosts[name] = await internet.host(name, { nat });
  hosts.b = await internet.host('b');
  const nodes = {};
  for (const name of ['b', ...Object.keys(kinds)]) {
    nodes[name] = await startNode(t,
      { ns: hosts[name], discovery: ['exchange'], name,
        args: ['--p2p.listen=0.0.0.0:8421', '--p2p.threads=1', '--p2p.thread_rate=0'] });
  }
  await prepare?.(nodes, world);
  await join(nodes, 'b', Object.keys(kinds).map((name) => [name, 'b']));
  return { ...nodes, world };
}

test('a transfer migrates to a direct path and back without refetching',
  { skip: netnsMissing({ nft: true }) }, async (t) => {
    const size = Number(process.env.RELAY_BYTES ?? 100_000_000);
    const cut = (ns) => ns.run('nft', ['add table ip cut; add chain ip cut c ' +
      '{ type filter hook forward priority 0; }; ' +
      'add rule ip cut c ip saddr 198.18.1.2 ip daddr 198.18.2.2 drop']);
    let hash;
    const { a, c, world } = await behindNats(t, { a: 'port-restricted', c: 'port-restricted' },
      async (nodes, between) => {
        ({ hash } = await nodes.c.addFile(writeRandom(`${tempDir(t)}/file`, size)));
        await cut(between);
      });
    await until('a and c are connected', async () => await a.isConnectedTo(c.id));
    const before = (await pathOf(a, c)).kind;
    const { id } = await a.startTransfer({ hash, peers: [c.id], max_bps: 25_000_000 });
    await until('some has come', async () => (await a.transfer(id)).bytes_done > 10_000_000);
    // Slow until the path has changed, so that the transfer cannot end before.
    const setRate = (rate) => a.api('PATCH', `/transfers/${id}`, { json: { max_bps: rate } });
    await setRate(1_000_000);
    await world.run('nft', ['delete table ip cut']);
    await until('the path is direct', async () => (await pathOf(a, c))?.kind === 'ipv4');
    await until('the sender uses a transport thread', async () => await c.metric('firn_quic_threads') > 0);
    const after = (await pathOf(a, c)).kind;
    await cut(world);
    await setRate(0);
    const end = await a.ended(id);
    t.diagnostic(`${before}, then ${after}; ${end.bytes_fetched} bytes`);
    assert.deepEqual([end.state, end.attempts], ['completed', 1]);
    assert.deepEqual([before, after], ['relay', 'ipv4']);
    assert.ok(end.bytes_fetched < size * 1.01, `${end.bytes_fetched} of ${size}`);
  });

for (const [mine, theirs, isDirect] of [
  ['full cone', 'full cone', true],
  ['port-restricted', 'port-restricted', true],
  ['address-restricted', 'symmetric', true],
  ['port-restricted', 'symmetric', false],
]) {
  test(`behind NATs: ${mine}, ${theirs}`, { skip: netnsMissing({ nft: true }) }, async (t) => {
    const { a, c } = await behindNats(t, { a: mine, c: theirs });
    const began = performance.now();
    await until('a and c are connected', async () => await a.isConnectedTo(c.id));
    t.diagnostic(`connected after ${(performance.now() - began).toFixed(0)} ms, by ${
      (await pathOf(a, c)).kind}`);
    if (isDirect) {
      await timed('direct path through NATs, ms', () => until('the path is direct', async () =>
        (await pathOf(a, c))?.kind === 'ipv4' && (await pathOf(c, a))?.kind === 'ipv4'));
      t.diagnostic(`direct after ${(performance.now() - began).toFixed(0)} ms`);
    }
    const { hash } = await c.addBytes(Buffer.from(`${mine} ${theirs}`));
    const { id } = await a.startTransfer({ hash, peers: [c.id] });
    assert.equal((await a.ended(id)).state, 'completed');
  });
}
