// The dashboard's reader of logs, in virtual time and without a browser.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';

import { logReader, shippedBy, tickMs } from '../../../web/src/lib/log_reader.js';

/** The node "down" does not respond. */
function fleet(t, ids, text = '') {
  t.mock.timers.enable({ apis: ['Date'], now: 1e6 });
  const logs = new Map(ids.map((id) => [id, []]));
  const requests = [];
  let seq = 1;
  const read = async (id, query) => {
    requests.push(id);
    if (id === 'down') throw new Error('refused');
    const all = logs.get(query.node ?? id).filter((it) => it.seq > (query.since ?? 0) && it.text.includes(query.text ?? ''));
    const items = query.since ? all.slice(0, query.limit) : all.slice(-query.limit);
    return { items, next: items.at(-1)?.seq ?? seq, lost: false, subjects: [],
      ...query.node && { shipped: { id: query.node } } };
  };
  const reader = logReader({ level: '', subject: '', text }, read, () => {});
  return {
    reader, requests,
    log: (id, line) => logs.get(id).push({ seq: ++seq, time: new Date(seq).toISOString(), text: line }),
    texts: () => reader.lines.map((it) => it.text),
    async run(ms, isPaused = false) {
      for (let at = 0; at < ms; at += tickMs) {
        t.mock.timers.tick(tickMs);
        reader.tick(ids, isPaused);
        await settled();
      }
    },
  };
}

test('100 nodes cost four requests a second, and every node is followed', async (t) => {
  const ids = Array.from({ length: 99 }, (_, i) => `n${i}`);
  const { reader, requests, log, texts, run } = fleet(t, [...ids, 'down']);
  await run(tickMs);
  assert.equal(requests.splice(0).length, 100);
  for (const id of ids.toReversed()) log(id, id);
  await run(30_000);
  assert.ok(requests.length <= 120, `${requests.length} requests`);
  assert.deepEqual(texts(), ids);
  assert.ok(reader.sources.get('down').error);
});

test('a pause sends no request and loses no line', async (t) => {
  const { requests, log, texts, run } = fleet(t, ['a']);
  log('a', 'before');
  await run(tickMs);
  log('a', 'during');
  await run(10_000, true);
  assert.deepEqual([requests.length, texts()], [1, ['before']]);
  await run(tickMs);
  assert.deepEqual(texts(), ['during', 'before']);
});

test('the merged log ends where the lines of a busy node were cut off', async (t) => {
  const { reader, log, texts, run } = fleet(t, ['quiet', 'busy']);
  log('quiet', 'early');
  for (let i = 0; i < 300; i++) log('busy', 'noise');
  await run(tickMs);
  assert.ok(reader.isCut && !texts().includes('early'));
});

test('each node searches its own log', async (t) => {
  const { log, texts, run } = fleet(t, ['a', 'b'], '3fa2c1-88');
  for (const id of ['a', 'b'])
    for (let i = 0; i < 2000; i++) log(id, i === 1200 ? `${id} 3fa2c1-88` : 'noise');
  await run(1000);
  assert.deepEqual(texts(), ['b 3fa2c1-88', 'a 3fa2c1-88']);
});

test('shipped lines are read once for each outage, and no line appears twice', async (t) => {
  const ids = ['a'];
  const { requests, log, texts, run } = fleet(t, ids);
  const expected = [];
  for (const outage of [1, 2]) {
    ids[0] = 'a';
    log('a', `before ${outage}`);
    await run(3000);
    log('a', `last ${outage}`);
    ids[0] = shippedBy('a');
    requests.length = 0;
    await run(60_000);
    expected.unshift(`last ${outage}`, `before ${outage}`);
    assert.deepEqual([requests, texts()], [[''], expected]);
  }
});
