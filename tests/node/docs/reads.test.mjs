// Reading a large value while it is overwritten, or while its download is obstructed.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { pattern } from '../lib/content.mjs';
import { FirnDoc } from '../lib/docs.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { until } from '../lib/wait.mjs';

const VALUES = [20_000, 90_000, 250_000].map((size) => pattern(size));
const ENTRIES = '/api/v1/docs/d/entries';

async function startPair(t, args) {
  const [writer, reader] = await Promise.all([Firnd.start(t), Firnd.start(t, { args })]);
  const doc = await FirnDoc.create(writer, 'd');
  await FirnDoc.join(reader, await doc.share('read'), 'd');
  async function writeAndRead(key, value) {
    await doc.put(key, value);
    await until('the entry arrives', async () => (await reader.call('HEAD', `${ENTRIES}/${key}`)).status === 200);
    return reader.call('GET', `${ENTRIES}/${key}`);
  }
  return { writer, reader, writeAndRead };
}

test('a key is readable while it is overwritten', async (t) => {
  const node = await Firnd.start(t);
  const doc = await FirnDoc.create(node, 'd');
  await Promise.all(Array.from({ length: 8 }, async (_, client) => {
    for (let i = 0; i < 40; i++) {
      await doc.put('hot', VALUES[(client + i) % VALUES.length]);
      const { status, body } = await node.call('GET', `${ENTRIES}/hot?timeout=${i % 2}`);
      assert.equal(status, 200, body.detail);
      assert.ok(VALUES.some((value) => body.equals(value)));
    }
  }));
});

test('a value that exceeds the quota is reported as a lack of space', async (t) => {
  const { reader, writeAndRead } = await startPair(t, ['--store.quota=64KiB']);
  const { status, body } = await writeAndRead('k', VALUES[2]);
  assert.equal(status, 504);
  assert.match(body.detail, /store\.quota/);
  await writeAndRead('later', 'small');
  const { out, err } = await reader.cli(['docs', 'export', 'd']);
  assert.equal(out, '{"key":"later","value":"small"}\n', err);
  assert.match(err, /store\.quota/);
});

test('a read passes a blocked download queue', async (t) => {
  const { writer, reader, writeAndRead } = await startPair(t, ['--transfers.max_concurrent=1']);
  const { hash } = await writer.api('POST', '/blobs', { body: pattern(4 << 20) });
  const { id } = await reader.startTransfer({ hash, peers: [writer.peer], max_bps: 2000 });
  await until('the slot is occupied', async () => (await reader.api('GET', `/transfers/${id}`)).state === 'running');
  assert.deepEqual((await writeAndRead('queued', VALUES[0])).body, VALUES[0]);
  await reader.api('PUT', '/docs/d/policy', { json: { fetch: 'nothing' } });
  assert.deepEqual((await writeAndRead('unwanted', VALUES[1])).body, VALUES[1]);
});
