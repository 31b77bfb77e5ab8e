// A transfer over a long path, between network namespaces.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';

import { writeRandom } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { tempDir } from '../lib/scope.mjs';
import { isBenchmark, record } from '../lib/speed.mjs';

const MB = 1e6;

/** Milliseconds that a new node needs for the content of another one, which it lists as its only
 * source, however many connections it has to it. */
async function fetchTime(t, link, bytes) {
  const a = await Netns.create(t, 'a');
  const b = await Netns.create(t, 'b');
  await Netns.wan(a, b, link);
  const provider = await Firnd.start(t, { ns: a });
  const receiver = await Firnd.start(t, { ns: b });
  const file = writeRandom(join(tempDir(t), 'file'), bytes);
  const { hash } = await provider.addFile(file);
  const ticket = await provider.ticket(hash);
  const start = performance.now();
  const { sources } = await receiver.fetch({ ticket }, 60_000);
  const ms = performance.now() - start;
  assert.deepEqual(sources.map((s) => [s.state, s.bytes]), [['done', bytes]]);
  return ms;
}

const skip = netnsMissing();

test('a blob crosses a path of 200 ms', { skip }, async (t) => {
  record('60 MB over 200 ms, ms',
    await fetchTime(t, { delay: 100, rate: 250, buffer: 4000 }, (isBenchmark ? 60 : 20) * MB));
});

test('a blob crosses a path that loses one packet in a hundred', { skip }, async (t) => {
  // A busy machine hides that the losses are random, and CUBIC then carries about 0.3 MB/s.
  record('20 MB with 1 % loss, ms',
    await fetchTime(t, { delay: 25, rate: 250, loss: 1 }, (isBenchmark ? 20 : 5) * MB));
});

test('a blob crosses a path on which one packet in twenty is late', { skip }, async (t) => {
  // In the 2 ms that a packet is late, about eight others overtake it. QUIC's loss threshold is three.
  const link = { delay: 10, rate: 50 };
  const bytes = (isBenchmark ? 30 : 5) * MB;
  const ms = await fetchTime(t, { ...link, reorder: 5 }, bytes);
  if (isBenchmark) record('late packets, divided by packets in order', ms / await fetchTime(t, link, bytes));
});

test('jitter, loss and late packets harm no transfer', { skip }, async (t) => {
  await fetchTime(t, { delay: 5, jitter: 3, rate: 100, loss: 0.5, reorder: 2 },
    2 * MB);
});
