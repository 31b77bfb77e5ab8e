// Documents shared by Firn and stock iroh 0.35: joined with tickets of either,
// written by all at once, disconnected, deleted from. In the end all are equal.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';

import { pattern } from '../lib/content.mjs';
import { arrives, FirnDoc, IrohDoc, untilSame } from '../lib/docs.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { Iroh035, IrohFiles } from '../lib/iroh.mjs';
import { fileScope } from '../lib/scope.mjs';
import { record } from '../lib/speed.mjs';
import { until } from '../lib/wait.mjs';

const ROUNDS = 20;

const scope = fileScope();
let a; // two of Firn
let b;
let iroh;

before(async () => {
  [a, b, iroh] = await Promise.all([Firnd.start(scope), Firnd.start(scope),
    Iroh035.start(scope, { docs: true })]);
});

/** Entries of all kinds: [[key, value], ...]. */
const some = (count) => [
  ...[...Array(count).keys()].map((i) => [`many/${i}`, `value ${i}`]),
  ['one byte', 'x'],
  [Buffer.from([0, 0xff, 0x2f]), Buffer.from([0, 1, 0xff])],
  ['inline', pattern(16_384)],
  ['file', pattern(16_385)],
  ['large', pattern(3_000_000)],
];

async function assertValues(doc, pairs) {
  for (const [key, value] of pairs) await arrives(doc, key, value);
}

/** Waits until a sync sends nothing: both have the same entries and tombstones. */
function untilEqualSums(doc, peer) {
  const moved = async () => {
    const p = await doc.syncedWith(peer.id);
    return (p?.entries_in ?? 0) + (p?.entries_out ?? 0);
  };
  return until('a sync finds nothing', async () => {
    const sum = await moved();
    await doc.sync(`${peer.id}@${(peer.p2p ?? peer.addresses)[0]}`);
    return await moved() === sum;
  });
}

const median = (list) =>
  [...list].sort((x, y) => x - y)[list.length >> 1];

/** Milliseconds of puts at `from` until `to` has the value, one by one. */
async function live(from, to, label) {
  const took = [];
  for (let i = 0; i < ROUNDS; i++) {
    const start = performance.now();
    await from.put(`live/${label}/${i}`, `now ${i}`);
    await arrives(to, `live/${label}/${i}`, `now ${i}`);
    took.push(performance.now() - start);
  }
  return took;
}

test('iroh joins by a ticket of Firn, and gets all', { skip: lacking('sqlite3') }, async () => {
  const doc = await FirnDoc.create(a, 'ours');
  const pairs = some(500);
  await doc.putAll(pairs.slice(0, -2));
  for (const [key, value] of pairs.slice(-2)) await doc.put(key, value);
  const theirs = await IrohDoc.join(iroh, await doc.share('write'));
  assert.equal(await untilSame([doc, theirs]), pairs.length);
  await assertValues(theirs, pairs.slice(-8));
  await untilEqualSums(doc, iroh);
});

test('Firn joins by a ticket of iroh, and gets all; then both write live', { skip: lacking('sqlite3') },
  async (t) => {
    const theirs = await IrohDoc.create(iroh);
    const pairs = some(500);
    await theirs.putAll(pairs);
    const doc = await FirnDoc.join(a, await theirs.share('write'), 'theirs');
    assert.equal(await untilSame([doc, theirs]), pairs.length);
    await assertValues(doc, pairs.slice(-8));

    for (const [from, to, label] of [[doc, theirs, 'from Firn'],
      [theirs, doc, 'from iroh']]) {
      const took = await live(from, to, label);
      t.diagnostic(`${label}: median ${median(took).toFixed()} ms, at most ${
        Math.max(...took).toFixed()} ms`);
      record('put until read, median, ms', median(took));
    }
    await untilEqualSums(doc, iroh);
  });

/** All write at once: keys of their own, and the same ones. */
function allWrite(docs, round) {
  return Promise.all(docs.map((doc, i) => doc.putAll([...Array(150).keys()]
    .map((n) => [n % 3 === 0 ? `same/${n}.` : `own/${round}/${i}/${n}.`,
      `${round} by ${i}: ${n}`]))));
}

/** A node finds nothing to delete if the tombstones of another one arrive first. */
const allDelete = (docs, prefix) =>
  Promise.all(docs.map((doc) => doc.delete(prefix).catch((e) => assert.equal(e.status, 404))));

test('two of Firn and one of iroh write at once, also while one is cut off', { skip: lacking('sqlite3') },
  async (t) => {
    const first = await FirnDoc.create(a, 'three');
    const third = await IrohDoc.join(iroh, await first.share('write'));
    const second = await FirnDoc.join(b, await third.share('write'), 'three');
    const docs = [first, second, third];

    // Disconnected before it has sent a value: iroh 0.35 repeats its requests without
    // end on a closed connection over which it has fetched values.
    await b.api('POST', '/p2p/stop');
    await allWrite(docs, 'without b');
    await untilSame([first, third]);
    await b.api('POST', '/p2p/start');
    await untilSame(docs);
    await allWrite(docs, 'together');
    await allDelete(docs, 'own/without b/');
    await untilSame(docs);

    // iroh 0.35 loses its documents when one is left in the middle of a sync.
    await until('no sync runs', async () => (await Promise.all(
      [first, second].map((doc) => doc.info()))).every((i) => i.syncing === 0));
    await third.leave();
    await allWrite(docs, 'without iroh');
    await allDelete(docs, 'same/1');
    await untilSame([first, second]);
    // iroh does not request a value again if it has missed the announcement.
    for (const key of ['same/0.', 'same/99.']) {
      for (const doc of [first, second]) await until(`${key} has its value`, () => doc.get(key));
    }
    await third.startSync([{ id: a.id, addresses: a.p2p }]);
    const count = await untilSame(docs);
    t.diagnostic(`${count} entries everywhere`);

    // And each key has the same value on all nodes.
    for (const key of ['same/0.', 'same/99.', 'own/together/2/7.']) {
      const value = await until('there is a value', () => first.get(key));
      for (const doc of docs.slice(1)) await arrives(doc, key, value);
    }
    await untilEqualSums(first, b);
    await untilEqualSums(first, iroh);
    await untilEqualSums(second, iroh);
  });

test('deletions by prefix agree, whoever deletes', { skip: lacking('sqlite3') }, async () => {
  const doc = await FirnDoc.create(a, 'deleted');
  const theirs = await IrohDoc.join(iroh, await doc.share('write'));
  const keys = ['a', 'a/b', 'a/b/c', 'ab', 'b', 'b/a'];
  for (const writer of [doc, theirs]) {
    for (const key of keys) await writer.put(key, `${key} ${writer.author}`);
  }
  assert.equal(await untilSame([doc, theirs]), 2 * keys.length);

  await doc.delete('a/');
  await theirs.delete('b');
  // Firn deletes the keys of all authors, and iroh only its own entries.
  for (const side of [doc, theirs]) {
    for (const key of ['a/b', 'a/b/c']) await until(`${key} is deleted`, async () => !await side.get(key));
    for (const key of ['a', 'ab']) await arrives(side, key, `${key} ${theirs.author}`);
    await arrives(side, 'b/a', `b/a ${doc.author}`);
  }
  // This also removes iroh's tombstone for b.
  await theirs.delete('');
  await arrives(doc, 'b', `b ${doc.author}`);
  await doc.delete('');
  for (const side of [doc, theirs]) {
    for (const key of keys) await until(`${key} is deleted`, async () => !await side.get(key));
  }
  await untilEqualSums(doc, iroh);
});

test('iroh hears of values that come to Firn after their entries', { skip: lacking('sqlite3') }, async () => {
  const writer = await FirnDoc.create(b, 'later');
  const between = await FirnDoc.join(a, await writer.share('write'), 'later');
  await a.api('PUT', '/docs/later/policy', { json: { fetch: 'nothing' } });
  const pairs = [...Array(300).keys()].map((i) => [`${i}.`, `only here ${i}`]);
  await writer.putAll(pairs);
  await untilSame([writer, between]);
  await b.api('POST', '/p2p/stop');
  const theirs = await IrohDoc.join(iroh, await between.share('read'));
  await untilSame([between, theirs]);
  assert.equal(await theirs.get('0.'), undefined);

  await b.api('POST', '/p2p/start');
  await a.api('PUT', '/docs/later/policy', { json: { fetch: 'everything' } });
  await assertValues(theirs, pairs);
});

test('an automatic sync succeeds although iroh refuses the shared connection', { skip: lacking('sqlite3') }, async (t) => {
  const node = await Firnd.start(t);
  const doc = await FirnDoc.create(node, 'resumed');
  await doc.put('key', 'value');
  const theirs = await IrohDoc.join(iroh, await doc.share('write'));
  await untilEqualSums(doc, iroh);
  await node.stop();
  await theirs.put('missed', 'value');
  await node.restart({ samePort: true });
  await arrives(doc, 'missed', 'value');
  const peer = await doc.syncedWith(iroh.id);
  assert.equal(peer.failed, 0, JSON.stringify(peer));
});

test('who has a ticket for reading cannot write', { skip: lacking('sqlite3') }, async () => {
  const ours = await FirnDoc.create(a, 'read ours');
  await ours.put('k', 'v');
  const reader = await IrohDoc.join(iroh, await ours.share('read'));
  await arrives(reader, 'k', 'v');
  await assert.rejects(reader.put('k', 'w'));
  await assert.rejects(reader.share('write'));

  const theirs = await IrohDoc.create(iroh);
  await theirs.put('k', 'v');
  const doc = await FirnDoc.join(a, await theirs.share('read'), 'read theirs');
  await arrives(doc, 'k', 'v');
  await assert.rejects(doc.put('k', 'w'), { status: 403 });
  await assert.rejects(doc.delete('k'), { status: 403 });
  await assert.rejects(doc.share('write'), { status: 403 });
  assert.equal(String(await theirs.get('k')), 'v');
});

test('iroh 1.x reads a document by a ticket in its format', async (t) => {
  const [node, reader] = await Promise.all([Firnd.start(t), IrohFiles.start(t)]);
  const doc = await FirnDoc.create(node, 'notes');
  await doc.put('greeting', 'hello');
  const keys = await reader.documentKeys(await doc.share('read', 'iroh-0.94'));
  assert.deepEqual(keys, ['greeting']);
  await assert.rejects(reader.documentKeys(await doc.share('read')));
});
