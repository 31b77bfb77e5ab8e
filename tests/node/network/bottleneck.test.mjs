// Every kind of bottleneck, provoked on real nodes. The cases mostly wait, so they run together.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, test } from 'node:test';

import { join, startHosts } from '../lib/cables.mjs';
import { Contract } from '../lib/contract.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { file, startImport, startImporter, startOrigin } from '../lib/origin.mjs';
import { until } from '../lib/wait.mjs';

const MB = 1e6;
const contract = new Contract();
const skip = netnsMissing();
const limit = (node, json) => node.api('PATCH', '/limits', { json });
const allDay = (rates) => ({ json: { items: [{ from: '00:00', to: '24:00', ...rates }] } });

/** The sender elm, and a receiver that knows its name. */
async function startPair(t, sender = {}, receiver = {}) {
  const [elm, node] = await Promise.all([
    Firnd.start(t, { ...sender, args: ['--node.name=elm', ...sender.args ?? []] }),
    Firnd.start(t, receiver)]);
  await node.connect(sender.ns ? elm.peerInNetwork : elm.peer);
  await until('the receiver knows the name', async () => (await node.peerNamed(elm.id))?.name === 'elm');
  return { elm, node };
}

async function startFetch(node, from, bytes, options = {}) {
  const { hash } = await from.addBytes(randomBytes(bytes));
  return (await node.startTransfer({ hash, peers: [from.id], ...options })).id;
}

/** Waits for a bottleneck with this summary, and returns it. */
async function untilBottleneck(node, id, summary) {
  let transfer;
  try {
    await until(`the transfer is ${summary}`, async () => {
      transfer = await node.transfer(id);
      return transfer.bottleneck?.summary === summary || transfer.ended;
    });
  } finally {
    assert.equal(transfer.bottleneck?.summary, summary, JSON.stringify(transfer));
  }
  contract.checkData('Transfer', transfer);
  return transfer.bottleneck;
}

async function assertLimit(node, id, summary, kind, scope, bytes_per_s) {
  const found = await untilBottleneck(node, id, summary);
  assert.deepEqual([found.kind, found.limit], [kind, { scope, bytes_per_s }]);
  return found;
}

const show = (node, args, onScreen) => node.terminal(args, { onScreen });
const untilListed = (node, words) =>
  until(`the client shows ${words}`, async () => words.test((await show(node, ['transfers'])).screen));

const slowDisk = (rate) => ({ env: {
  LD_PRELOAD: process.env.SLOW_DISK ?? assert.fail('SLOW_DISK must name the tool'),
  DISK_RATE: String(rate),
  ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0`,
} });

describe('the bottleneck', { concurrency: true }, () => {
  test('is the limit of the sender, and the client shows it on a terminal', async (t) => {
    const { elm, node } = await startPair(t, { args: ['--limits.upload=100kB'] });
    const id = await startFetch(node, elm, 8 * MB);
    const { peer } = await assertLimit(node, id, "limited by elm's upload limit", 'upload_limit', 'node', 100_000);
    assert.deepEqual(peer, { id: elm.id, name: 'elm' });
    await untilListed(node, /limited by elm's upload limit \(100 kB\/s\)/);
    assert.doesNotMatch((await node.cli(['transfers'])).out, /limited/);

    await limit(elm, { per_peer: { upload_bytes_per_s: 40_000 } });
    await assertLimit(node, id, "limited by elm's upload limit for each peer", 'upload_limit', 'peer', 40_000);
    await limit(elm, { per_peer: null, slow_mode: true, slow_mode_limits: { upload_bytes_per_s: 50_000 } });
    await assertLimit(node, id, "limited by elm's slow mode", 'upload_limit', 'slow_mode', 50_000);

    let screen = '';
    const watched = show(node, ['watch', id], (text) => { screen = text; });
    await until('the progress bar has the bottleneck', () => screen.includes("limited by elm's slow mode (50 kB/s)"));
    await node.cancel(id);
    await watched;
    assert.equal((await node.ended(id)).bottleneck, null);
  });

  test('is the lowest limit of the receiver', async (t) => {
    const { elm, node } = await startPair(t, {}, { args: ['--limits.download=100kB'] });
    const id = await startFetch(node, elm, 8 * MB);
    const expect = (words, scope, rate) => assertLimit(node, id, `limited by ${words}`, 'download_limit', scope, rate);
    await expect("this node's download limit", 'node', 100_000);
    await node.api('PUT', '/schedules', allDay({ download_bytes_per_s: 90_000 }));
    await expect("this node's schedule", 'schedule', 90_000);
    await limit(node, { slow_mode: true, slow_mode_limits: { download_bytes_per_s: 80_000 } });
    await expect('slow mode', 'slow_mode', 80_000);
    await limit(node, { per_priority: { normal: { download_bytes_per_s: 60_000 } } });
    await expect('the download limit of its priority', 'priority', 60_000);
    await limit(node, { per_peer: { download_bytes_per_s: 40_000 } });
    await expect("this node's download limit for each peer", 'peer', 40_000);
    await node.api('PATCH', `/transfers/${id}`, { json: { max_bps: 20_000 } });
    await expect("this transfer's speed limit", 'transfer', 20_000);
    const paused = await node.api('PATCH', `/transfers/${id}`, { json: { state: 'paused' } });
    assert.equal(paused.bottleneck, null);
  });

  test('is the link, although both nodes have higher limits', { skip }, async (t) => {
    const [a, b] = [await Netns.create(t, 'a'), await Netns.create(t, 'b')];
    await Netns.wan(a, b, { delay: 20, rate: 2, buffer: 20, loss: 2 });
    const { elm, node } = await startPair(t,
      { ns: a, args: ['--limits.upload=2MB'] }, { ns: b, args: ['--limits.download=2MB'] });
    const id = await startFetch(node, elm, 12 * MB);
    const { kind, link } = await untilBottleneck(node, id, 'limited by the link to elm');
    assert.equal(kind, 'link');
    assert.ok(link.rtt_ms >= 40, `${link.rtt_ms}`);
    await until('loss is reported', async () => (await node.transfer(id)).bottleneck?.link?.loss > 0);
    await untilListed(node, /limited by the link to elm \(\d+ ms round trip, [\d.]+ % loss\)/);
  });

  test('is the relay', { skip }, async (t) => {
    const { nodes } = await startHosts(t, ['a', 'b', 'c'], [['a', 'b'], ['b', 'c']],
      (name) => ({ args: [`--node.name=${name}`, '--relay.max_speed=800kB'] }));
    const { a, c } = nodes;
    await join(nodes, 'a', [['b', 'a'], ['c', 'b']]);
    await until('a and c are linked', () => a.isLinkedTo(c.id));
    const id = await startFetch(a, c, 24 * MB);
    const { kind, relay } = await untilBottleneck(a, id, 'limited by the relay through b to c');
    assert.deepEqual([kind, relay.id], ['relay', nodes.b.id]);
  });

  test('is the disk of the receiver', async (t) => {
    const { elm, node } = await startPair(t, {}, slowDisk(2 * MB));
    const id = await startFetch(node, elm, 24 * MB);
    assert.equal((await untilBottleneck(node, id, "limited by this node's disk")).kind, 'disk');
  });

  test('is the disk of the sender', async (t) => {
    const { elm, node } = await startPair(t, slowDisk(MB));
    const id = await startFetch(node, elm, 24 * MB);
    assert.equal((await untilBottleneck(node, id, "limited by elm's disk")).kind, 'peer_disk');
  });

  test('is the queue, and then the lack of a source', async (t) => {
    const { elm, node } = await startPair(t, {}, { args: ['--transfers.max_concurrent=1'] });
    const first = await startFetch(node, elm, MB, { max_bps: 10_000 });
    const id = await startFetch(node, elm, MB);
    assert.equal((await untilBottleneck(node, id, 'waiting in the queue')).kind, 'queue');
    assert.equal((await node.transfer(id)).position, 1);
    await elm.kill9();
    await node.cancel(first);
    assert.equal((await untilBottleneck(node, id, 'waiting for a node that has the data')).kind, 'no_source');
  });

  test('is the queue of the sender', async (t) => {
    const { elm, node } = await startPair(t, { args: ['--serve.max_requests=1', '--limits.upload=10kB'] });
    const other = await Firnd.start(t);
    const first = await startFetch(other, elm, MB, { peers: [elm.peer] });
    await until('the sender is busy', async () => (await other.transfer(first)).bytes_wire > 0);
    const id = await startFetch(node, elm, MB);
    const { kind } = await untilBottleneck(node, id, 'waiting for elm, which is busy with other uploads');
    assert.equal(kind, 'peer_queue');
  });

  test('of an import is its web server, or its limit', async (t) => {
    const [origin, node] = await Promise.all([startOrigin(t), startImporter(t, '127.0.0.1')]);
    const bytes = randomBytes(2 * MB);
    const stalled = await startImport(node, { url: origin.serve('/a', file(bytes, { upTo: MB, then() {} })) });
    const limited = await startImport(node, { url: origin.serve('/b', file(bytes)), max_bps: 20_000 });
    const { kind } = await untilBottleneck(node, stalled.id, 'limited by the web server or the link to it');
    assert.equal(kind, 'origin');
    await assertLimit(node, limited.id, "limited by this transfer's speed limit", 'download_limit', 'transfer', 20_000);
  });
});
