// Hostile peers of a document (tests/tools/evil_doc_peer, $EVIL_DOC): the node
// refuses what they send, reports a reason, counts it, and serves other peers as
// before.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { before, test } from 'node:test';
import { promisify } from 'node:util';

import { arrives, FirnDoc, untilSame } from '../lib/docs.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { fileScope } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const skip = lacking('sqlite3');
const scope = fileScope();
let node;
let doc;
let friend;
let ticket;

before(async () => {
  if (skip) return;
  const other = await Firnd.start(scope);
  node = await Firnd.start(scope);
  doc = await FirnDoc.create(node, 'ours');
  await doc.putAll([...Array(500).keys()].map((i) => [`${i}.`, `value ${i}`]));
  ticket = await doc.share('write');
  friend = await FirnDoc.join(other, ticket, 'ours');
  await untilSame([doc, friend]);
});

async function misbehave(mode, n = 20) {
  const { stdout } = await promisify(execFile)(process.env.EVIL_DOC,
    [mode, ticket, `${n}`]);
  return JSON.parse(stdout);
}

/** The node's report on its sync with this peer, after the end of the sync. */
function ended(id) {
  return until('the sync is counted', async () => {
    const seen = await doc.syncedWith(id);
    return seen?.syncs === 1 && seen;
  });
}

/** Nothing of it was stored, and an honest peer still gets new entries. */
async function assertUnharmed(label) {
  await doc.put('after', label);
  await arrives(friend, 'after', label);
  const { items } = await node.api('GET', '/docs/ours/entries?prefix=evil');
  assert.deepEqual(items, []);
  assert.equal(await untilSame([doc, friend]), 501);
}

for (const [mode, reason] of [['forged', /signature/],
  ['foreign', /another document/], ['future', /future|ahead/]]) {
  test(`entries are refused one by one: ${mode}`, { skip }, async () => {
    const refused = await node.metric('firn_docs_refused_total');
    const { id } = await misbehave(mode);
    const seen = await ended(id);
    assert.equal(seen.refused, 20);
    assert.match(seen.error, reason);
    assert.equal(await node.metric('firn_docs_refused_total'), refused + 20);
    await assertUnharmed(mode);
  });
}

test('who sends many forged entries is cut off', { skip }, async () => {
  const { id } = await misbehave('forged', 5_000);
  const seen = await ended(id);
  assert.equal(seen.failed, 1);
  assert.ok(seen.refused < 5_000, `${seen.refused} looked at`);
  await assertUnharmed('many forged');
});

test('the same question again and again comes to an end', { skip }, async () => {
  const { id } = await misbehave('endless');
  const seen = await ended(id);
  assert.equal(seen.failed, 1);
  assert.match(seen.error, /no progress/);
  assert.ok(seen.rounds < 200, `${seen.rounds} rounds`);
  await assertUnharmed('endless');
});

test('who asks beyond the document gets what is in it', { skip }, async () => {
  await (await FirnDoc.create(node, 'other')).put('confidential', 'x');
  const { received, leaked } = await misbehave('around');
  assert.ok(received > 501 * 200, `${received} bytes`); // all of its entries
  assert.equal(leaked, false);
  await assertUnharmed('around');
});

for (const mode of ['unknown', 'oversized', 'cut', 'noise']) {
  test(`who names no document of ours is refused: ${mode}`, { skip }, async () => {
    const name = 'firn_docs_syncs_total{result="refused"}';
    const refused = await node.metric(name);
    const { received } = await misbehave(mode);
    assert.ok(received <= 6, `${received} bytes were told`);
    await until('it is counted', async () => await node.metric(name) === refused + 1);
    await assertUnharmed(mode);
  });
}
