// Discovery through a private DHT of 20 libtorrent nodes. The namespaces have no route to
// any other network. With DHT_TIMERS=default, the nodes detect a lost peer as slowly as in
// production, and the test prints how long they took to reconnect.

import assert from 'node:assert/strict';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { join } from '../lib/cables.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lackingPythonModule } from '../lib/installed.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { STEP_MS, until, within } from '../lib/wait.mjs';

const SCRIPT = fileURLToPath(new URL('../lib/dht.py', import.meta.url));
const TIMERS = process.env.DHT_TIMERS === 'default' ? [] : ['--peers.ping_interval=300ms',
  '--peers.dead_after=2s', '--peers.connect_timeout=1s'];
// A lookup that finds nothing is repeated only after 30 seconds.
const RECONNECT_MS = 3 * STEP_MS;

async function startDht(ns) {
  // Debian installs python3-libtorrent only for its own interpreter.
  const child = ns.spawn('/usr/bin/python3', ['-B', SCRIPT, ns.address, '20'],
    { stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const read = async () => {
    const { value } = await within(STEP_MS, 'libtorrent responds', lines.next());
    assert.ok(value, 'dht.py has ended; is python3-libtorrent installed?');
    return JSON.parse(value);
  };
  const addresses = await read();
  return {
    addresses,
    /** Waits until libtorrent finds an item of the node that contains the address. */
    itemWith(node, ip) {
      child.stdin.write(`${node.id} addr=${ip}:\n`);
      return read();
    },
  };
}

async function move(ns, ip) {
  await ns.removeAddress('eth0', `${ns.address}/24`);
  await ns.addAddress('eth0', `${ip}/24`);
  ns.links[0].address = ip;
}

const sourceOf = async (node) =>
  (await node.api('GET', '/discovery')).sources.find((s) => s.name === 'dht');

test('nodes find each other through the DHT', { skip: netnsMissing() || lackingPythonModule('libtorrent') }, async (t) => {
  const [dhtHost, hostA, hostB, hostC] = await Netns.lan(t, 4);
  const dht = await startDht(dhtHost);
  const start = (ns, entry, args = []) => Firnd.start(t, { ns, cluster: '',
    discovery: ['exchange'], args: ['--discovery.dht.enabled=true',
      `--discovery.dht.bootstrap=${dht.addresses[entry]}`, ...TIMERS, ...args] });
  const [a, b] = await Promise.all([start(hostA, 0), start(hostB, 1)]);
  await join({ a, b }, 'a', [['b', 'a']]);
  const reconnects = (what) => until(what, async () =>
    await a.isLinkedTo(b.id) && b.isLinkedTo(a.id), RECONNECT_MS);
  const dialled = async (node, other, ip) => (await node.peerNamed(other.id)).addresses
    .some(({ addr, source }) => source === 'dht' && addr.startsWith(`${ip}:`));
  let first;

  await t.test('libtorrent verifies the item, which is a packet of pkarr', async () => {
    first = await dht.itemWith(a, hostA.address);
    const text = `addr=${hostA.address}:${a.peerInNetwork.split(':').at(-1)}`;
    const packet = Buffer.from(first.value, 'hex').toString('latin1');
    assert.equal(packet.slice(0, 19), '\0\0\x80\0\0\0\0\x01\0\0\0\0\x05_iroh\x34');
    assert.match(packet.slice(19, 71), /^[ybndrfg8ejkmcpqxot1uwisza345h769]{52}$/);
    assert.equal(packet.slice(71),
      `\0\0\x10\0\x01\0\0\0\x1e\0${String.fromCharCode(text.length + 1, text.length)}${text}`);
    assert.ok(Math.abs(first.seq / 1000 - Date.now()) < 600_000, 'seq is in microseconds');
  });

  await t.test('doctor and the metrics report the publication', async () => {
    await until('the node has published', async () => (await sourceOf(a)).announced);
    const metrics = String((await a.call('GET', '/metrics')).body);
    assert.match(metrics, /^firn_discovery_announced\{method="dht"\} 1$/m);
    assert.match((await a.cli(['doctor'])).out,
      /^ok\s+dht\s+running.*announces this node/m);
  });

  await t.test('two running members that both change their addresses reconnect', async (step) => {
    await Promise.all([hostA, hostB].map((ns) => ns.setLink('eth0', 'down')));
    await Promise.all([move(hostA, '10.77.0.102'), move(hostB, '10.77.0.103')]);
    await Promise.all([hostA, hostB].map((ns) => ns.setLink('eth0', 'up')));
    const moved = Date.now();
    await until('one finds the other', async () =>
      await dialled(a, b, hostB.address) || dialled(b, a, hostA.address), RECONNECT_MS);
    await reconnects('they are linked again');
    step.diagnostic(`reconnected after ${Date.now() - moved} ms`);
    assert.ok((await dht.itemWith(a, hostA.address)).seq > first.seq);
  });

  await t.test('the rows of the DHT have names, and no outdated address', async () => {
    for (const [node, other, { address }] of [[a, b, hostB], [b, a, hostA]])
      await until('the row is current or absent', async () => {
        const { name } = await other.node();
        return (await sourceOf(node)).sightings.every((s) =>
          s.name === name && s.addresses.every((addr) => addr.startsWith(`${address}:`)));
      });
  });

  await t.test('they also reconnect if the addresses change while both are stopped', async () => {
    await Promise.all([a.kill9(), b.kill9()]);
    await Promise.all([move(hostA, '10.77.0.202'), move(hostB, '10.77.0.203')]);
    await Promise.all([a.restart(), b.restart()]);
    await reconnects('they are linked again');
    await until('the node that has found the other shows its name', async () =>
      (await Promise.all([a, b].map(sourceOf))).flatMap((s) => s.sightings).some((s) => s.name));
  });

  await t.test('an id in discovery.static is found without an address', async () => {
    await dht.itemWith(a, hostA.address);
    const c = await start(hostC, 2, [`--discovery.static=${a.id}`]);
    await until('the id is found', async () => (await sourceOf(c)).sightings
      .some((s) => s.id === a.id && s.addresses[0].startsWith(hostA.address)), RECONNECT_MS);
  });
});
