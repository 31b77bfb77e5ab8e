// A transfer reports its cost: the bytes on the wire, and what zeros, compression and
// the base saved. The figures must agree with each other, with the metrics and with the network.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { assertAddsUp, hexText, MIB, writeSparse } from '../lib/disk_image.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const SIZE = 256 * MIB;
const DATA = 4 * MIB;
const OVERHEAD = MIB; // hashes, block lists, and requests that were repeated
const LAST_LINE = /([\d.]+ \w+) in [\d.]+ (?:min \d+ )?s: ([\d.]+) (\w+) transferred\r\n$/;

const scope = fileScope();
const dir = tempDir(scope);
const [first, second] = [hexText(DATA / 2), hexText(DATA / 2)];
const v1 = writeSparse(join(dir, 'v1'), SIZE, [[0, first], [200 * MIB, second]]);
const v2 = writeSparse(join(dir, 'v2'), SIZE,
  [[4096, first], [100 * MIB + 8192, second], [150 * MIB, randomBytes(MIB / 4)]]);
const hashes = {};
let publisher;

const add = async (node, path) => await node.output(['add', '-q', path]);

async function screenOf(node, args, options) {
  const done = await node.terminal(args, options);
  assert.equal(done.code, code.ok, done.screen);
  return done.screen;
}

/** The size as it is printed, and the transferred bytes. */
function lastLine(screen) {
  assert.match(screen, LAST_LINE);
  const [, size, number, unit] = screen.match(LAST_LINE);
  return { size, wire: number * 1024 ** ['B', 'KiB', 'MiB'].indexOf(unit) };
}

const figuresOf = (t) =>
  [t.bytes_fetched, t.bytes_wire, t.saved_zeros, t.saved_compression, t.bytes_copied];

const countersOf = (node) => Promise.all([
  'bytes_total{direction="in",kind="verified"}', 'wire_bytes_total{direction="in"}',
  'saved_bytes_total{reason="zeros"}', 'saved_bytes_total{reason="compression"}',
  'saved_bytes_total{reason="base"}',
].map((name) => node.metric(`firn_transfer_${name}`)));

before(async () => {
  publisher = await Firnd.start(scope, { args: ['--transfers.compression=on'] });
  hashes.v1 = await add(publisher, v1);
  hashes.v2 = await add(publisher, v2);
});

describe('the figures of a transfer', { concurrency: true }, () => {
  test('zeros and compression are reported everywhere, and after a restart', async (t) => {
    const node = await Firnd.start(t);
    const done = await node.fetch({ hash: hashes.v1, peers: [publisher.peer] });
    assert.equal(done.bytes_fetched, SIZE);
    assert.ok(done.saved_zeros >= SIZE - DATA - MIB && done.saved_zeros <= SIZE - DATA);
    assert.ok(done.saved_compression > DATA / 8, JSON.stringify(done));
    assert.equal(done.remaining_s, null);
    assertAddsUp(done, OVERHEAD);
    assert.deepEqual(await countersOf(node), figuresOf(done));
    const received = await until('the transport threads have reported their bytes', async () => {
      const bytes = await node.metric('firn_quic_bytes_total{direction="in"}');
      return bytes >= done.bytes_wire && bytes;
    });
    assert.ok(received < 2 * DATA, `${received}`);
    await until('the traffic counts the compressed data', async () =>
      (await node.api('GET', '/transfers/stats')).totals.in ===
        SIZE - done.saved_zeros - done.saved_compression);
    assert.ok(await publisher.metric('firn_transfer_wire_bytes_total{direction="out"}') >=
      done.bytes_wire);
    assert.match(await screenOf(node, ['transfers'], { columns: 120 }),
      /SIZE +TRANSFERRED +ZEROS +COMPRESSION +NAME[^]* 256 MiB +\d\.\d+ MiB +25\d MiB +[\d.]+ [KM]iB /);
    assert.equal((await node.succeed(['transfers'])).out.split('\t').length, 11);

    await node.stopAndRestart();
    assert.deepEqual(figuresOf(await node.transfer(done.id)), figuresOf(done));
  });

  test('blocks that moved count as saved by the base', async (t) => {
    const node = await Firnd.start(t);
    await add(node, v1);
    const done = await node.fetch({ hash: hashes.v2, peers: [publisher.peer], base: hashes.v1 });
    assert.equal(done.bytes_fetched + done.bytes_copied, SIZE);
    assert.ok(done.bytes_copied >= 0.95 * DATA && done.bytes_copied <= DATA + MIB,
      JSON.stringify(done));
    assert.ok(done.bytes_wire < MIB, JSON.stringify(done));
    assertAddsUp(done, OVERHEAD);
    assert.deepEqual(await countersOf(node), figuresOf(done));

    await node.stopAndRestart();
    assert.deepEqual(figuresOf(await node.transfer(done.id)), figuresOf(done));
  });

  test('zeros distort neither the rate nor the remaining time, and a restart loses no figure',
    async (t) => {
      const node = await Firnd.start(t);
      const path = writeSparse(join(tempDir(t), 'disk'), SIZE, [[64 * MIB, randomBytes(2 * DATA)]]);
      const hash = await add(publisher, path);
      const { id } = await node.startTransfer({ hash, peers: [publisher.peer], max_bps: MIB / 2 });
      const running = await until('the remaining time concerns the data, not the zeros after it', async () => {
        const now = await node.transfer(id);
        for (const { rate_bps: rate } of [now, ...now.sources]) assert.ok(rate < 32 * MIB, `${rate}`);
        return now.saved_zeros > 32 * MIB && now.remaining_s !== null &&
          now.remaining_s * now.rate_bps < 32 * MIB && now;
      });
      assert.ok((await node.api('GET', '/transfers/stats')).totals.in <= 2 * DATA + MIB);

      await node.stopAndRestart();
      await node.api('PATCH', `/transfers/${id}`, { json: { max_bps: 0 } });
      const done = await node.ended(id);
      assert.equal(done.state, 'completed');
      assert.ok(done.saved_zeros >= running.saved_zeros && done.bytes_wire > running.bytes_wire);
      // Groups that were being written at the stop are found in the store, and are not counted.
      assert.ok(done.bytes_fetched <= SIZE, JSON.stringify(done));
      assertAddsUp(done, 2 * DATA);
    });

  test('a read that fetches the file ends with the figures of its transfer', async (t) => {
    const node = await Firnd.start(t);
    await node.connect(publisher.peer);
    const line = lastLine(await screenOf(node, ['get', hashes.v1, '-o', join(tempDir(t), 'copy')]));
    const [done] = (await node.api('GET', '/transfers')).items;
    assert.equal(line.size, '256 MiB');
    assert.ok(line.wire > DATA / 4 && line.wire <= done.bytes_wire, JSON.stringify(line));
    assertAddsUp(done, OVERHEAD);
  });

  test('a folder is reported as a whole, and only on a terminal', async (t) => {
    const folder = join(tempDir(t), 'folder');
    mkdirSync(folder);
    writeSparse(join(folder, 'disk'), 64 * MIB, [[MIB, randomBytes(MIB)]]);
    for (let i = 0; i < 20; i++) writeFileSync(join(folder, `file-${i}`), hexText(100 + i * 4000));
    const [node, other] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
    const ticket = await publisher.output(['send', '-q', folder]);
    const cwd = tempDir(t);

    const line = lastLine(await screenOf(node, ['get', ticket], { cwd }));
    const { items } = await node.api('GET', '/transfers');
    const wire = items.reduce((sum, transfer) => sum + transfer.bytes_wire, 0);
    assert.equal(line.size, '64.7 MiB');
    assert.ok(line.wire > 0.99 * wire && line.wire <= wire && wire < 3 * MIB, `${line.wire} ${wire}`);
    for (const transfer of items) assertAddsUp(transfer, OVERHEAD);

    assert.doesNotMatch(await screenOf(node, ['get', ticket], { cwd }), /transferred/);
    const piped = await other.succeed(['get', ticket], { cwd: tempDir(t) });
    assert.doesNotMatch(piped.out + piped.err, /transferred/);
  });
});
