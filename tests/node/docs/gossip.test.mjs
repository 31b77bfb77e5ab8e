// Topics that Firn and stock iroh share: 0.35 with its own gossip, 1.x with one
// written by hand, since its package has none.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

import { Chatter } from '../lib/chatter.mjs';
import { Gossip1, Iroh035, VERSIONS_1 } from '../lib/iroh.mjs';
import { until } from '../lib/wait.mjs';

const TOPIC = '77'.repeat(32);

const peerOf = ({ id, address }) => ({ id, addresses: [address] });

const untilNeighbor = (iroh, id) => until('iroh has it as a neighbour',
  async () => (await iroh.heard(TOPIC)).neighbors.includes(id));

test('iroh 0.35 joins Firn, and each hears the other', async (t) => {
  const [firn, iroh] = await Promise.all([
    Chatter.start(t, { seed: 1, topic: TOPIC }),
    Iroh035.start(t),
  ]);
  await iroh.join(TOPIC, [peerOf(firn)]);
  await firn.has(iroh.id);
  await untilNeighbor(iroh, firn.id);

  firn.say('from firn');
  await iroh.hears(TOPIC, 'from firn');
  await iroh.say(TOPIC, 'from iroh');
  const { from, publisher } = await firn.hears('from iroh');
  assert.deepEqual({ from, publisher }, { from: iroh.id, publisher: true });

  firn.near('near firn');
  await iroh.hears(TOPIC, 'near firn');
  await iroh.say(TOPIC, 'near iroh', { near: true });
  await firn.hears('near iroh');

  assert.equal(await firn.leave(), 0);
  await until('iroh has lost it', async () =>
    (await iroh.heard(TOPIC)).neighbors.length === 0);
});

test('Firn joins iroh 0.35, which stops', async (t) => {
  const [firn, iroh] = await Promise.all([
    Chatter.start(t, { seed: 2, topic: TOPIC }),
    Iroh035.start(t),
  ]);
  await iroh.join(TOPIC);
  firn.addPeer(iroh);
  await firn.has(iroh.id);
  await untilNeighbor(iroh, firn.id);
  for (let i = 0; i < 100; i++) firn.say(`line ${i}`);
  await iroh.hears(TOPIC, 'line 99');
  await until('it has all of them, once', async () =>
    new Set((await iroh.heard(TOPIC)).messages).size === 100);
  assert.equal((await iroh.heard(TOPIC)).messages.length, 100);

  await iroh.stop();
  await until('it is a neighbour no more', () => firn.neighbors.size === 0);
});

test('three parties, one of which knows only one, hear each other',
  async (t) => {
    const [a, iroh] = await Promise.all([
      Chatter.start(t, { seed: 3, topic: TOPIC }),
      Iroh035.start(t),
    ]);
    await iroh.join(TOPIC, [peerOf(a)]);
    await a.has(iroh.id);
    const b = await Chatter.start(t, {
      seed: 4, topic: TOPIC, peers: [`${iroh.id}@${iroh.addresses[0]}`],
    });
    await b.has(iroh.id);

    a.say('one');
    await Promise.all([iroh.hears(TOPIC, 'one'), b.hears('one')]);
    b.say('two');
    await Promise.all([iroh.hears(TOPIC, 'two'), a.hears('two')]);
    await iroh.say(TOPIC, 'three');
    await Promise.all([a.hears('three'), b.hears('three')]);

    await iroh.kill();
    await until('the two that are left find each other', () =>
      a.neighbors.has(b.id) && b.neighbors.has(a.id), 60_000);
    a.say('four');
    await b.hears('four');
    for (const { messages } of [a, b]) {
      const texts = messages.map(({ text }) => text);
      assert.equal(new Set(texts).size, texts.length);
    }
  });

// ---- /iroh-gossip/1 --------------------------------------------------------

const { messages } = JSON.parse(readFileSync(
  new URL('../../vectors/gossip/messages.json', import.meta.url)));

/** A recorded message, without length and topic. */
const recorded = (type, text = '') => messages
  .find((m) => m.type === type && m.frame.includes(
    Buffer.from(text).toString('hex'))).frame.slice(2 * (4 + 32));

const JOIN = '0000';
const NEIGHBOR = '0004';
const GOSSIP = '0100';
const HIGH = '00040000'; // Neighbor, high priority, no address

for (const version of VERSIONS_1) {
  test(`Firn finds out that a peer speaks only /iroh-gossip/1 (iroh ${version})`, async (t) => {
    const [firn, peer] = await Promise.all([
      Chatter.start(t, { seed: 5, topic: TOPIC }),
      Gossip1.start(t, version),
    ]);
    firn.addPeer(peer);
    await peer.sees(TOPIC, JOIN);
    await peer.send(TOPIC, HIGH);
    await firn.has(peer.id);
    await peer.sees(TOPIC, NEIGHBOR);

    await peer.send(TOPIC, recorded('Gossip', 'hello from raw'));
    await firn.hears('hello from raw');
    firn.say('and back');
    const { message } = await peer.sees(TOPIC, GOSSIP);
    assert.ok(message.endsWith(`08${Buffer.from('and back').toString('hex')}0000`));

    assert.equal(await firn.leave(), 0);
    await peer.sees(TOPIC, '00050000'); // Disconnect: it will not come back
    await peer.sees(TOPIC, null);
  });

  test(`a peer of /iroh-gossip/1 joins Firn and leaves (iroh ${version})`, async (t) => {
    const [firn, peer] = await Promise.all([
      Chatter.start(t, { seed: 6, topic: TOPIC }),
      Gossip1.start(t, version),
    ]);
    await peer.dial(firn);
    await peer.send(TOPIC, '000000'); // Join
    await peer.sees(TOPIC, NEIGHBOR);
    await peer.send(TOPIC, HIGH);
    await firn.has(peer.id);
    firn.say('welcome');
    await peer.sees(TOPIC, GOSSIP);
    await peer.send(TOPIC, recorded('Gossip', 'hello from raw'));
    await firn.hears('hello from raw');

    await peer.send(TOPIC, '00050000');
    await peer.finish(TOPIC);
    await until('it has gone', () => firn.neighbors.size === 0);
    await peer.sees(TOPIC, null);
  });
}
