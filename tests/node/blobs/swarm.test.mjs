// One blob from all nodes that have it.

import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { pattern, sha256 } from '../lib/content.mjs';
import { startEvil } from '../lib/evil.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { Iroh035 } from '../lib/iroh.mjs';
import { removeDir, tempDir } from '../lib/scope.mjs';
import { isBenchmark, record } from '../lib/speed.mjs';
import { until } from '../lib/wait.mjs';

const SIZE = 64_000_000;
// In a benchmark large enough that the time for discovery does not matter.
const FAN_OUT = Number(process.env.FIRN_FAN_OUT ?? (isBenchmark ? 256_000_000 : 48_000_000));
const MBIT = 125_000; // bytes per second
const LONG_MS = 120_000;

const dir = tempDir({ after() {} });
const file = join(dir, 'blob');
process.on('exit', () => removeDir(dir));
// The evil provider has this content too.
before(() => writeFileSync(file, Buffer.alloc(SIZE, pattern(251))));

const each = (list, fn) => Promise.all(list.map(fn));
const count = (n) => Array.from({ length: n }, (_, i) => i);

// The content is a pattern, which compression would carry past every speed limit.
const start = (t, { args = [], ...options } = {}) =>
  Firnd.start(t, { args: ['--transfers.compression=off', ...args], ...options });

function limit(node, { up = 0, down = 0 }) {
  return node.api('PATCH', '/limits',
    { json: { upload_bytes_per_s: up, download_bytes_per_s: down } });
}

function largeFile() {
  const path = join(dir, 'large');
  if (!existsSync(path)) {
    writeFileSync(path, Buffer.alloc(FAN_OUT, pattern(251)));
  }
  return path;
}

/** Nodes that have the blob, each sending at most `up` bytes per second. */
async function providers(t, n, up, path = file) {
  const nodes = await each(count(n), () => start(t));
  await each(nodes, (node) => node.addFile(path));
  await each(nodes, (node) => limit(node, { up }));
  return nodes;
}

const seconds = ({ started, ended }) =>
  (Date.parse(ended) - Date.parse(started)) / 1000;

test('four peers of 50 Mbit/s share the work', { timeout: LONG_MS },
  async (t) => {
    const large = largeFile();
    const nodes = await providers(t, 4, 50 * MBIT, large);
    const sink = await start(t);
    const { hash } = await nodes[0].addFile(large);
    const done = await sink.fetch(
      { hash, peers: nodes.map((n) => n.peer) }, LONG_MS);
    const shares = done.sources.map((s) => s.bytes);
    record('four sources of 50 Mbit/s, Mbit/s', FAN_OUT / seconds(done) / MBIT);
    record('share of each of four sources', Math.min(...shares) / FAN_OUT);
    assert.equal(shares.filter((b) => b > 0).length, 4, `${shares}`);
    assert.equal(shares.reduce((a, b) => a + b), FAN_OUT);
  });

test('two Firn nodes and two of stock iroh 0.35 share the work',
  { timeout: LONG_MS }, async (t) => {
    const nodes = await providers(t, 2, 50 * MBIT);
    const irohs = await each(count(2), () => Iroh035.start(t));
    const [{ hash }] = await each(nodes, (n) => n.addFile(file));
    await each(irohs, (n) => n.addFile(file));
    const sink = await start(t);
    // Stock iroh has no speed limit, so the receiver limits each peer.
    await sink.api('PATCH', '/limits',
      { json: { per_peer: { download_bytes_per_s: 50 * MBIT } } });
    const done = await sink.fetch({ hash, peers: [
      ...nodes.map((n) => n.peer),
      ...irohs.map((n) => `${n.id}@${n.addresses.find((a) => a.startsWith('127.'))}`),
    ] }, LONG_MS);
    const shares = done.sources.map((s) => s.bytes);
    record('share of each source, with stock iroh', Math.min(...shares) / SIZE);
    assert.equal(shares.filter((b) => b > 0).length, 4, `${shares}`);
    const out = join(dir, 'from-all');
    await sink.getFile(hash, out);
    assert.equal(await sha256(out), await sha256(file));
  });

test('one dies, one crawls, one lies: the rest does it, and the liar is named',
  { timeout: LONG_MS }, async (t) => {
    const nodes = await providers(t, 4, 50 * MBIT, largeFile());
    const { hash } = await nodes[0].addFile(largeFile());
    const liar = await startEvil(t, 'wrong-hash 50000', { size: FAN_OUT });
    await limit(nodes[3], { up: 1000 });
    const sink = await start(t);
    const { id } = await sink.startTransfer(
      { hash, peers: [liar.peer, ...nodes.map((n) => n.peer)] });
    await until('a third of it is there',
      async () => (await sink.transfer(id)).bytes_done > FAN_OUT / 3);
    await nodes[2].kill9();
    const done = await sink.ended(id, LONG_MS);
    assert.equal(done.state, 'completed', JSON.stringify(done));
    // A third from three, the rest from two.
    const ideal = FAN_OUT / 3 / (150 * MBIT) + 2 * FAN_OUT / 3 / (100 * MBIT);
    t.diagnostic(`${seconds(done)} s, ideal ${ideal.toFixed(1)} s`);
    record('with three bad sources / ideal time', seconds(done) / ideal);
    const named = done.sources.find((s) => s.peer === liar.id);
    assert.equal(named.state, 'failed');
    assert.equal(named.error.code, 'mismatch');
  });

test('from one to eight nodes, which help each other', { timeout: LONG_MS },
  async (t) => {
    const origin = await start(t, { discovery: ['exchange'] });
    const { hash } = await origin.addFile(largeFile());
    const sinks = await each(count(8),
      () => start(t, { discovery: ['exchange'] }));
    await each(sinks, (n) => n.connect(origin.peer));
    await until('all are connected', async () => (await each(sinks, async (n) =>
      (await n.node()).peers.connected === 8)).every(Boolean));
    await each([origin, ...sinks],
      (n) => limit(n, { up: 100 * MBIT, down: 100 * MBIT }));
    const ended = await each(sinks, (n) =>
      n.fetch({ hash, peers: [origin.peer] }, LONG_MS));
    const last = Math.max(...ended.map((e) => Date.parse(e.ended))) -
      Math.min(...ended.map((e) => Date.parse(e.started)));
    const single = FAN_OUT / (100 * MBIT);
    const sent = ended.flatMap((e) => e.sources)
      .filter((s) => s.peer === origin.id)
      .reduce((sum, s) => sum + s.bytes, 0);
    t.diagnostic(`last after ${last} ms, single copy ${single} s, ` +
      `origin sent ${(sent / FAN_OUT).toFixed(2)} copies`);
    record('eight receivers / time of one copy', last / 1000 / single);
    record('copies that the origin sends', sent / FAN_OUT);
    assert.ok(sent < sinks.length * FAN_OUT, 'no receiver fetched from another one');
  });
