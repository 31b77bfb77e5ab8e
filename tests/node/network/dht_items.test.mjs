// A node beside DHT nodes that serve forged and old items. libtorrent refuses to store such
// items, so these DHT nodes are mocks.

import assert from 'node:assert/strict';
import { randomBytes, sign } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { test } from 'node:test';

import { Firnd } from '../lib/firnd.mjs';
import { newPrivateKey } from '../lib/signing.mjs';
import { STEP_MS, until } from '../lib/wait.mjs';

// A failed peer is looked up again only after 30 seconds.
const LOOKUP_MS = 3 * STEP_MS;

const bytes = (text) => Buffer.from(text, 'latin1');
const bencoded = (text) => `${text.length}:${text}`;

function newKey() {
  const privateKey = newPrivateKey();
  return { privateKey, id: Buffer.from(privateKey.export({ format: 'jwk' }).x, 'base64url') };
}

/** The fields of a response with an item of `owner`: a DNS packet with one TXT record. */
function item(owner, seq, address, signer = owner) {
  const text = `addr=${address}`;
  const packet = '\0\0\x80\0\0\0\0\x01\0\0\0\0\x05_iroh\0\0\x10\0\x01\0\0\0\x1e\0'
    + `${String.fromCharCode(text.length + 1, text.length)}${text}`;
  const [number, value] = [`3:seqi${seq}e`, `1:v${bencoded(packet)}`];
  const signature = sign(null, bytes(number + value), signer.privateKey).toString('latin1');
  return `1:k32:${owner.id.toString('latin1')}${number}3:sig64:${signature}${value}`;
}

/** A DHT node that responds to each query with its `item`, which the test can replace. */
async function startMock(t, first) {
  const socket = createSocket('udp4').bind(0, '127.0.0.1');
  const id = randomBytes(20).toString('latin1');
  await once(socket, 'listening');
  t.after(() => socket.close());
  const mock = { item: first, address: `127.0.0.1:${socket.address().port}` };
  socket.on('message', (query, from) => {
    const [transaction] = /1:t4:.{4}(?=(1:v4:.{4})?1:y1:qe$)/s.exec(query.toString('latin1'));
    socket.send(bytes(`d1:rd2:id20:${id}${mock.item}e${transaction}1:y1:re`), from.port, from.address);
  });
  return mock;
}

test('a node ignores forged and old items of the DHT', async (t) => {
  const [owner, forger] = [newKey(), newKey()];
  const id = owner.id.toString('hex');
  const [CURRENT, OLD, FORGED] = ['192.0.2.1:1', '192.0.2.2:1', '192.0.2.3:1'];
  const mocks = await Promise.all([item(owner, 2, CURRENT), item(owner, 1, OLD),
    item(owner, 3, FORGED, forger), item(forger, 4, FORGED)].map((each) => startMock(t, each)));
  const node = await Firnd.start(t, { discovery: ['static'], args: ['--discovery.dht.enabled=true',
    `--discovery.dht.bootstrap=${mocks.map((mock) => mock.address)}`, `--discovery.static=${id}`,
    '--peers.connect_timeout=1s', '--log.level=debug'] });
  const found = async () => (await node.api('GET', '/discovery')).sources
    .find((source) => source.name === 'dht').sightings.flatMap((s) => s.addresses);
  const lookups = () => node.log.match(/dht: lookup of/g)?.length ?? 0;

  await t.test('a lookup returns the newest item that the owner has signed', async () => {
    await until('the id is found', async () => (await found()).length > 0);
    assert.deepEqual(await found(), [CURRENT]);
    assert.match(String((await node.call('GET', '/metrics')).body),
      /^firn_discovery_failures_total\{method="dht",[^}]*malformed"\} [1-9]/m);
  });

  await t.test('a later lookup that finds only the old item changes nothing', async () => {
    const before = await until('the first lookup is logged', lookups);
    mocks[0].item = mocks[1].item;
    await until('the node has looked the id up again', () => lookups() > before, LOOKUP_MS);
    assert.deepEqual(await found(), [CURRENT]);
    assert.deepEqual((await node.peerNamed(id)).addresses.map(({ addr }) => addr), [CURRENT]);
  });
});
