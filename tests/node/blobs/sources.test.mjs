// Transfers without named peers: connected peers become their sources, also while
// they run.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { pattern } from '../lib/content.mjs';
import { startEvil } from '../lib/evil.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { Iroh035 } from '../lib/iroh.mjs';
import { tempDir } from '../lib/scope.mjs';
import { timed } from '../lib/speed.mjs';
import { until } from '../lib/wait.mjs';

const SIZE = 8_000_001;
const BYTES = pattern(SIZE);
const NOWHERE = 'ab'.repeat(32);
// The content must be the pattern of the evil provider, which compression would speed up.
const SLOW = ['--limits.upload=1MiB', '--transfers.compression=off'];

const nodes = (t, n, args = []) =>
  Promise.all(Array.from({ length: n }, () => Firnd.start(t, { args })));

const brought = (transfer, node) =>
  transfer.sources.find((s) => s.peer === node.id)?.bytes ?? 0;

/** A transfer after its end, with any result. */
const outcome = async (node, what) => node.ended((await node.startTransfer(what)).id);

test('who has it is asked, who has not is left alone', async (t) => {
  const [a, b, c] = await nodes(t, 3);
  const { hash } = await a.addBytes(BYTES);
  await Promise.all([b.connect(a.peer), b.connect(c.peer)]);
  const done = await b.fetch({ hash });
  assert.equal(done.bytes_fetched, SIZE);
  assert.deepEqual(done.sources.map((s) => s.peer), [a.id]);
  assert.ok((await b.getBytes(hash)).equals(BYTES));
});

test('stock iroh is tried', async (t) => {
  const [iroh, [b]] = await Promise.all([Iroh035.start(t), nodes(t, 1)]);
  const file = join(tempDir(t), 'blob');
  writeFileSync(file, BYTES);
  const hash = await iroh.addFile(file);
  await b.connect(`${iroh.id}@${iroh.addresses[0]}`);
  const done = await b.fetch({ hash });
  assert.equal(done.bytes_fetched, SIZE);
  assert.deepEqual(done.sources.map((s) => s.peer), [iroh.id]);
});

test('a source that comes while it runs takes its share', async (t) => {
  const [a, b, c] = await nodes(t, 3, SLOW);
  const { hash } = await a.addBytes(BYTES);
  await Promise.all([b.connect(a.peer), b.connect(c.peer)]);
  const { id } = await b.startTransfer({ hash });
  await until('it runs', async () => (await b.transfer(id)).bytes_done > 0);
  await c.addBytes(BYTES); // connected before; announces it now
  const done = await b.ended(id);
  assert.equal(done.state, 'completed');
  assert.ok(brought(done, c) > 0, JSON.stringify(done.sources));
  assert.equal(brought(done, a) + brought(done, c), SIZE);
});

test('missing everywhere: failed, and each peer is named',
  async (t) => {
    const [a, b, c] = await nodes(t, 3);
    await Promise.all([b.connect(a.peer), b.connect(c.peer)]);
    const failed = await timed('failure with a missing blob, ms',
      () => outcome(b, { hash: NOWHERE }));
    assert.equal(failed.state, 'failed');
    assert.equal(failed.error.code, 'not_found');
    assert.deepEqual(failed.sources.map((s) => s.peer).sort(),
      [a.id, c.id].sort());
    for (const s of failed.sources) {
      assert.equal(s.error.code, 'not_found');
      assert.match(s.error.detail, /does not have it/);
    }
  });

test('a peer that hangs does not block what another one has', async (t) => {
  const [a, b, ...hung] = await nodes(t, 5);
  const [one, two] = await Promise.all(
    [1, 2].map((n) => a.addBytes(pattern(5000 + n))));
  await Promise.all([a, ...hung].map((n) => b.connect(n.peer)));
  for (const n of hung) n.freeze(true);
  try {
    await timed('fetch beside frozen peers, ms', () => b.fetch({ hash: one.hash }));
    const read = await timed('fetch beside frozen peers, ms',
      () => b.call('GET', `/api/v1/blobs/${two.hash}?fetch=peers`));
    assert.ok(read.body.equals(pattern(5002)));
    const failed = await timed('failure beside frozen peers, ms',
      () => outcome(b, { hash: NOWHERE }));
    assert.equal(failed.state, 'failed');
    assert.equal(failed.error.code, 'not_found');
    assert.deepEqual(
      Object.fromEntries(failed.sources.map((s) => [s.peer, s.error.code])),
      Object.fromEntries([[a.id, 'not_found'],
        ...hung.map((n) => [n.id, 'timeout'])]));
  } finally {
    for (const n of hung) n.freeze(false);
  }
});

test('nobody is there: a matter of time', async (t) => {
  const [[alone], [once]] = await Promise.all([
    nodes(t, 1), nodes(t, 1, ['--transfers.max_attempts=1']),
  ]);
  const { id } = await alone.startTransfer({ hash: NOWHERE });
  const waiting = await until('it waits for the next attempt', async () => {
    const transfer = await alone.transfer(id);
    return transfer.next_attempt ? transfer : undefined;
  });
  assert.equal(waiting.state, 'queued');
  assert.equal(waiting.error.code, 'timeout');
  const { id: other } = await once.startTransfer({ hash: NOWHERE });
  const failed = await once.ended(other);
  assert.equal(failed.state, 'failed');
  assert.equal(failed.error.code, 'timeout');
});

/** Received bytes by their outcome. */
async function received(node) {
  const text = (await node.call('GET', '/metrics')).body.toString();
  return Object.fromEntries(['verified', 'wasted'].map((kind) =>
    [kind, Number(new RegExp(`kind="${kind}"} (\\d+)`).exec(text)[1])]));
}

test('a lie costs a group, whatever is lied about', async (t) => {
  const lies = ['wrong-byte 5000000', 'wrong-byte 0', 'wrong-hash 8',
    'wrong-size 70000', 'wrong-size 900000000', 'garbage 1000000', 'noise'];
  const good = await Firnd.start(t);
  const { hash } = await good.addBytes(BYTES);
  for (const lie of lies) {
    // The rest of the packet with the lie is wasted too, and a loopback packet can exceed a group.
    const [liar, sink] = await Promise.all([
      startEvil(t, `${lie} --ethernet`, { size: SIZE }), Firnd.start(t)]);
    assert.equal(liar.hash, hash);
    const { state, sources: [named] } = await timed('failure with a malicious source, ms',
      () => outcome(sink, { hash, peers: [liar.peer] }));
    assert.deepEqual([state, named.peer, named.state],
      ['failed', liar.id, 'failed'], lie);
    assert.match(named.error.code, /mismatch|too_large/, lie);
    const { wasted } = await received(sink);
    assert.ok(wasted <= 16384, `${lie}: ${wasted}`);
    // Correct bytes are kept, and not requested again. A slow transfer would add the
    // malicious peer as a source.
    await liar.stop();
    await sink.fetch({ hash, peers: [good.peer] });
    assert.deepEqual(await received(sink), { verified: SIZE, wasted }, lie);
    await sink.stop();
  }
});
