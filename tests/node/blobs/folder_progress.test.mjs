// The progress of a folder that is fetched without a ticket, so that its size is unknown: in the
// API, in the event stream, and in the client.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { closeSync, ftruncateSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { lines } from '../lib/cli.mjs';
import { startWithSecret, untilLinked } from '../lib/cluster.mjs';
import { writeFiles } from '../lib/content.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until, untilEqual } from '../lib/wait.mjs';

const MiB = 1 << 20;
const SMALL_FILES = Number(process.env.FIRN_COLLECTION_FILES ?? 1500);
/** At this rate, a file of LARGE bytes outlasts a test. A node fetches such files after all others. */
const SLOW = 300_000;
const LARGE = 32 * MiB;

const numbered = (count, content) => Object.fromEntries(Array.from({ length: count }, (_, i) => [`f${i}`, content(i)]));

async function startPair(t) {
  const [sender, receiver] = await startWithSecret(t, 'sender', 'receiver');
  await receiver.connect(sender.peer);
  await untilLinked(receiver, sender);
  const counts = async (id) => {
    const { children, children_done: done } = await receiver.transfer(id);
    return [done, children];
  };
  return {
    sender, receiver, counts,
    /** Share a folder or a file, and return the request for a slow transfer of it. */
    async share(path) {
      const [{ hash }] = lines(await sender.output(['send', '--json', path]));
      return { hash, format: 'hash_seq', peers: [sender.peer], max_bps: SLOW };
    },
    patch: (id, json) => receiver.api('PATCH', `/transfers/${id}`, { json }),
    screen: async (...args) => (await receiver.terminal(args)).screen,
    /** Run a command on a terminal until it draws `pattern`. `end` must then make it exit. */
    async draws(args, pattern, end) {
      let drawn = '';
      const done = receiver.terminal(args, { onScreen(screen) { drawn = screen; } });
      await until(`firn ${args[0]} draws ${pattern}`, () => pattern.test(drawn));
      await end();
      await done;
    },
  };
}

test('each file counts, whether it is identical, empty, local or fetched', async (t) => {
  const { receiver, counts, share, patch, screen, draws } = await startPair(t);
  const [local, twin, medium, large] = [100, 100, 300_000, LARGE].map((size) => randomBytes(size));
  await receiver.addBytes(local);
  const request = await share(writeFiles(join(tempDir(t), 'site'), {
    a: local, b: twin, c: '', d: medium, e: large, f: local, g: twin, h: '', i: medium, j: large, k: twin,
  }));
  const { id } = await receiver.startTransfer({ ...request, name: 'site' });
  const stalled = [10, 12]; // all but the two large files; the names are a child too
  await untilEqual(() => counts(id), stalled);
  assert.equal((await receiver.transfer(id)).size, null);

  await t.test('the client shows the files, and a pipe has no new field', async () => {
    assert.match(await screen('transfers'), /running +9\/11 files +>[\d.]+ [KM]iB .*site/);
    assert.match(await screen('status'), /^ +9\/11 files {2}[\d.]+ [KM]iB .*site/m);
    await draws(['get', 'site', '-o', tempDir(t)], /\[=+> +\] {2}9\/11 files /, async () => {
      const { items } = await receiver.api('GET', '/transfers?state=running');
      await receiver.cancel(items.find((it) => it.hash === request.hash && it.id !== id).id);
    });
    assert.match(await receiver.output(['status']), /^ +0% {2}[\d.]+ [KM]iB of \? /m);
    assert.doesNotMatch(await receiver.output(['transfers']), /files/);
  });

  await t.test('a second transfer of the folder shows the progress of the first', async () => {
    const second = await receiver.startTransfer(request);
    const { bytes_done: before } = await receiver.transfer(second.id);
    await until('its bytes grow', async () => (await receiver.transfer(second.id)).bytes_done > before + SLOW);
    assert.deepEqual(await counts(second.id), stalled);
    await receiver.cancel(second.id);
  });

  await t.test('the count continues after a pause and a restart', async () => {
    await patch(id, { state: 'paused' });
    assert.deepEqual(await counts(id), stalled);
    await patch(id, { state: 'running' });
    assert.deepEqual(await counts(id), stalled);
    await receiver.stopAndRestart();
    assert.deepEqual(await until('the children are counted', async () => {
      const now = await counts(id);
      return now[1] !== null && now;
    }), stalled);
    await patch(id, { max_bps: 0 });
    await receiver.ended(id);
    assert.deepEqual(await counts(id), [12, 12]);
  });

  await t.test('a local folder is complete at once, and a plain file has no children', async () => {
    assert.deepEqual(await counts((await receiver.fetch(request)).id), [12, 12]);
    assert.deepEqual(await counts((await receiver.fetch({ hash: request.hash })).id), [null, null]);
  });
});

test('the stream counts many small files, and never backwards', async (t) => {
  const { receiver, share, patch } = await startPair(t);
  const files = numbered(SMALL_FILES, (i) => (i % 10 === 0 ? 'identical' : randomBytes(1000)));
  const request = await share(writeFiles(tempDir(t), { ...files, large: randomBytes(LARGE) }));
  const { id } = await receiver.startTransfer({ ...request, max_bps: Math.max(SLOW, 200 * SMALL_FILES) });
  const seen = [];
  for await (const { data: { children, children_done: done } } of receiver.transferEvents(id)) {
    if (children === null && seen.length === 0) continue;
    assert.equal(children, SMALL_FILES + 2);
    if (done === seen.at(-1)) continue;
    seen.push(done);
    if (seen.length === 2) { // The next attempt finds the stored files again.
      await patch(id, { state: 'paused' });
      await patch(id, { state: 'running' });
    }
    if (done === SMALL_FILES + 1) await patch(id, { max_bps: 0 });
  }
  assert.deepEqual(seen, seen.toSorted((a, b) => a - b));
  assert.deepEqual(seen.slice(-2), [SMALL_FILES + 1, SMALL_FILES + 2]);
});

test('a single file shows a percentage of its bytes without holes', async (t) => {
  const { receiver, share, patch, screen, draws } = await startPair(t);
  const path = join(writeFiles(tempDir(t), { 'disk.img': randomBytes(LARGE) }), 'disk.img');
  const fd = openSync(path, 'r+');
  ftruncateSync(fd, 8 * LARGE);
  closeSync(fd);
  const { id } = await receiver.startTransfer(await share(path));
  await until('the size is estimated', async () => (await receiver.transfer(id)).expected_size === LARGE);
  await until('the table has a percentage', async () => /running +[1-9]\d?% +32\.0 MiB/.test(await screen('transfers')));
  await draws(['watch', id], / [1-9]\d?% .* of 32\.0 MiB/, () => patch(id, { max_bps: 0 }));
  assert.equal((await receiver.ended(id)).expected_size, null);
});
