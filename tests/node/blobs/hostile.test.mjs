// Peers that send wrong bytes, wrong sizes, stop, hang, or are not there.
// The transfer fails, the node keeps running, and the error names the peer and its
// fault. The peers are iroh 1.x endpoints with forged answers.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { blobVectors, pattern, recorded } from '../lib/content.mjs';
import { startEvil } from '../lib/evil.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { Iroh035, Iroh1 } from '../lib/iroh.mjs';
import { silentPort } from '../lib/server.mjs';
import { record } from '../lib/speed.mjs';

const SIZE = 65537; // four whole groups and a byte
const HASH = blobVectors().blobs.find((b) => b.size === SIZE).hash_hex;
const GOOD = recorded('whole_65537').response;

const MIDDLE = 40_000;

const QUICK = ['--transfers.stall_timeout=1s', '--transfers.connect_timeout=1s'];

function changed(at, bytes) {
  const copy = Buffer.from(GOOD);
  Buffer.from(bytes).copy(copy, at);
  return copy;
}

function claiming(size) {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(size);
  return changed(0, bytes);
}

async function pair(t, answer) {
  const [firnd, evil] = await Promise.all([
    Firnd.start(t, { args: QUICK }), Iroh1.start(t),
  ]);
  await evil.answer([{ hash: HASH, ...answer }]);
  return { firnd, evil, peer: `${evil.id}@${evil.addresses[0]}` };
}

async function failed(firnd, peers) {
  const transfer = await firnd.tryFetch({ hash: HASH, peers });
  assert.equal(transfer.state, 'failed', JSON.stringify(transfer));
  assert.ok(transfer.error.code.length > 0);
  return transfer;
}

/** The node serves, has stored no wrong bytes, and can fetch from an honest peer. */
async function assertUnharmed(t, firnd) {
  assert.equal((await firnd.call('GET', '/readyz')).status, 200);
  const good = await Firnd.start(t);
  await good.addBytes(pattern(SIZE));
  const transfer = await firnd.fetch({ hash: HASH, peers: [good.peer] });
  assert.equal(transfer.bytes_done, SIZE);
  assert.ok((await firnd.getBytes(HASH)).equals(pattern(SIZE)));
  return transfer;
}

const FORGED = [
  ['a changed byte of content', { response: changed(MIDDLE, [255]) }],
  ['a changed parent', { response: changed(8, [1, 2, 3]) }],
  ['a changed byte at the very end', { response: changed(GOOD.length - 1, [9]) }],
  ['a size that is one too large', { response: claiming(65538n) }],
  ['a size that is one group too small', { response: claiming(49153n) }],
  ['the largest size there is', { response: claiming(2n ** 64n - 1n) }],
  ['a size of zero', { response: claiming(0n) }],
  ['only part of the size', { response: GOOD.subarray(0, 5) }],
  ['only half of it', { response: GOOD.subarray(0, MIDDLE) }],
  ['half of it, then a reset',
    { response: GOOD.subarray(0, MIDDLE), then: 'reset' }],
  ['half of it, then closes',
    { response: GOOD.subarray(0, MIDDLE), then: 'close' }],
  ['half of it, then nothing',
    { response: GOOD.subarray(0, MIDDLE), then: 'hang' }],
  ['nothing, ever', { then: 'hang' }],
];

for (const [what, answer] of FORGED) {
  test(`a peer sends ${what}`, async (t) => {
    const { firnd, evil, peer } = await pair(t, answer);
    const transfer = await failed(firnd, [peer]);
    const [source] = transfer.sources;
    assert.equal(source.peer, evil.id);
    assert.equal(source.state, 'failed');
    assert.match(transfer.error.detail, new RegExp(evil.id.slice(0, 10)));

    // Only the unchanged bytes were kept.
    assert.ok(source.bytes <= MIDDLE + 4 * 16384);
    const again = await assertUnharmed(t, firnd);
    assert.equal(again.sources[0].bytes, SIZE - source.bytes);
  });
}

test('only the group of the changed byte is lost', async (t) => {
  const { firnd, peer } = await pair(t, { response: changed(MIDDLE, [255]) });
  await failed(firnd, [peer]);

  const { held_bytes: held, state } = (await firnd.blobs()).items[0];
  assert.equal(state, 'partial');
  assert.equal(held, SIZE - 16384);
  const start = await firnd.getBytes(HASH, { range: '0-16383' });
  assert.ok(start.equals(pattern(SIZE).subarray(0, 16384)));
});

test('a good peer besides a bad one is enough', async (t) => {
  const { firnd, peer } = await pair(t, { response: changed(MIDDLE, [255]) });
  const good = await Firnd.start(t);
  await good.addBytes(pattern(SIZE));

  await firnd.fetch({ hash: HASH, peers: [peer, good.peer] });
  assert.ok((await firnd.getBytes(HASH)).equals(pattern(SIZE)));
});

// Discovery connects to every announced node, so a connection to this server is
// enough.
test('a server gives up its connection id as it completes the handshake',
  async (t) => {
    const [firnd, evil] = await Promise.all([
      Firnd.start(t, { args: ['--transfers.max_attempts=1'] }),
      startEvil(t, 'retire-id')]);
    const { id } = await firnd.startTransfer({ ticket: evil.ticket });
    assert.equal((await firnd.ended(id)).state, 'failed');
    await assertUnharmed(t, firnd);
  });

test('a peer that is not there is named', async (t) => {
  const [firnd, someone] = await Promise.all([
    Firnd.start(t, { args: ['--transfers.max_attempts=1'] }), Iroh1.start(t)]);

  const start = performance.now();
  const peers = [`${someone.id}@127.0.0.1:${await silentPort(t)}`];
  const transfer = await failed(firnd, peers);
  record('failure with an absent peer, ms', performance.now() - start);
  assert.match(transfer.error.detail, new RegExp(someone.id.slice(0, 10)));
});

test('another node at that address is not taken for the peer', async (t) => {
  const { firnd, evil } = await pair(t, { response: GOOD });
  const other = await Iroh1.start(t);
  const transfer = await failed(firnd, [`${other.id}@${evil.addresses[0]}`]);
  assert.equal(transfer.sources[0].bytes, 0);
  assert.deepEqual(await evil.seen(), []);
});

test('a hash that no peer has is a clear error', async (t) => {
  const [firnd, other, old, young] = await Promise.all([
    Firnd.start(t), Firnd.start(t), Iroh035.start(t), Iroh1.start(t),
  ]);
  await young.answer([{ hash: HASH, then: 'reset' }]);
  const peers = [
    other.peer, `${old.id}@${old.addresses[0]}`,
    `${young.id}@${young.addresses[0]}`,
  ];

  const start = performance.now();
  const transfer = await failed(firnd, peers);
  record('failure with a missing blob, ms', performance.now() - start);
  assert.equal(transfer.error.code, 'not_found');
  assert.equal(transfer.sources.length, 3);
  for (const source of transfer.sources) {
    assert.equal(source.error.code, 'not_found', JSON.stringify(source));
  }
});

// Small content is kept in the database, large content in files.

async function claimInVain(t, firnd, what, size) {
  const evil = await Iroh1.start(t);
  await evil.answer([{ hash: what.hash, response: claiming(size).subarray(0, 20) }]);
  const { id } = await firnd.startTransfer(
    { ...what, peers: [`${evil.id}@${evil.addresses[0]}`] });
  assert.equal((await firnd.ended(id)).state, 'failed');
}

test('a small blob is served right after a claim that it is large', async (t) => {
  const [firnd, good] = await Promise.all([Firnd.start(t, { args: QUICK }), Firnd.start(t)]);
  const { hash } = await good.addBytes(pattern(500));
  await claimInVain(t, firnd, { hash }, 2_000_000n);
  await firnd.fetch({ hash, peers: [good.peer] });
  // Several ranges are read in the same way as for TLS and archives.
  const parts = await firnd.getBytes(hash, { range: '0-99,400-499' });
  assert.ok(parts.includes(pattern(100)));
});

test('a large child arrives after a claim that it is small', async (t) => {
  const [firnd, good] = await Promise.all([Firnd.start(t, { args: QUICK }), Firnd.start(t)]);
  const content = pattern(8_000_000);
  const { hash } = await good.addBytes(content);
  const root = await firnd.addBytes(Buffer.from(hash, 'hex'));
  await claimInVain(t, firnd, { hash }, 2_000_000n);
  await claimInVain(t, firnd, { hash: root.hash, format: 'hash_seq' }, 500n);
  await firnd.fetch({ hash, peers: [good.peer] });
  assert.equal(await firnd.stop(), 0);
  await firnd.restart();
  assert.ok((await firnd.getBytes(hash)).equals(content));
});
