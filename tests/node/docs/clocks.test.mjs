// Two nodes whose clocks are a minute apart: a write that follows a read of
// the other one's value replaces it.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { FirnDoc } from '../lib/docs.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { until } from '../lib/wait.mjs';

const AHEAD_S = 60; // longer than any step of the test may take

/** A node whose clock is ahead, by tests/tools/ahead_clock.c. */
function startAhead(t) {
  if (!process.env.AHEAD_CLOCK) throw new Error('AHEAD_CLOCK must name it');
  return Firnd.start(t, { env: {
    LD_PRELOAD: process.env.AHEAD_CLOCK,
    CLOCK_AHEAD: String(AHEAD_S),
    ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0`,
  } });
}

const writes = {
  'overwritten': (node, path) => node.call('PUT', path, { body: 'new' }),
  'overwritten on a condition': (node, path, etag) =>
    node.call('PUT', path, { body: 'new', headers: { 'if-match': etag } }),
  'deleted': (node, path) => node.call('DELETE', path),
  'deleted on a condition': (node, path, etag) =>
    node.call('DELETE', path, { headers: { 'if-match': etag } }),
};

test('what was read from a node that is ahead can be changed', async (t) => {
  const [ahead, right] = await Promise.all([startAhead(t), Firnd.start(t)]);
  const theirs = await FirnDoc.create(ahead, 'd');
  const ours = await FirnDoc.join(right, await theirs.share('write'), 'd');
  await until('both are neighbours', async () =>
    (await theirs.info()).peers > 0 && (await ours.info()).peers > 0);
  for (const [what, write] of Object.entries(writes)) {
    const key = what.replaceAll(' ', '-');
    const path = `${ours.path}/entries/${key}`;
    await theirs.put(key, 'old');
    const read = await until('the value is here', async () => {
      const answer = await right.call('GET', `${path}?timeout=0`);
      return answer.status === 200 ? answer : undefined;
    });
    const [entry] = (await ours.entries([theirs.author]))
      .filter((e) => String(e.key) === key);
    assert.ok(Date.parse(entry.timestamp) > Date.now(), 'it is from the future');

    const answer = await write(right, path, read.headers.get('etag'));
    assert.ok(answer.status < 300, `${what}: ${answer.status}`);
    const now = what.startsWith('deleted') ? undefined : 'new';
    for (const doc of [ours, theirs]) {
      await until(`it is ${what} on both`, async () =>
        (await doc.get(key))?.toString() === now);
    }
  }
});
