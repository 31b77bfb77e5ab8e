// The nodes that share a document: one that hangs, and one that is not a member.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { formCluster, startNode } from '../lib/cluster.mjs';
import { pattern } from '../lib/content.mjs';
import { arrives, FirnDoc, untilSame } from '../lib/docs.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { timed } from '../lib/speed.mjs';
import { until } from '../lib/wait.mjs';

/** Three nodes that are connected and share a document, each with all. */
async function three(t, name) {
  const nodes = await Promise.all([1, 2, 3].map(() => Firnd.start(t)));
  for (const [i, node] of nodes.entries()) {
    for (const other of nodes.slice(i + 1)) await node.connect(other.peer);
  }
  const first = await FirnDoc.create(nodes[0], name);
  const ticket = await first.share('write');
  const docs = [first];
  for (const node of nodes.slice(1)) {
    docs.push(await FirnDoc.join(node, ticket, name));
  }
  await until('all are neighbours', async () => (await Promise.all(
    docs.map((doc) => doc.info()))).every((i) => i.peers === 2));
  return docs;
}

/** Resumes a frozen node in any case: it could not be stopped otherwise. */
async function whileFrozen(node, what) {
  node.freeze(true);
  try {
    return await what();
  } finally {
    node.freeze(false);
  }
}

test('a sync with all does not wait for one that hangs', async (t) => {
  const [doc, living, hung] = await three(t, 'sync');
  await living.put('k', 'v');
  await whileFrozen(hung.node, async () => {
    const result = await timed('sync beside a frozen peer, ms', () =>
      doc.node.api('POST', '/docs/sync/sync'));
    const of = (other) => result.items.find((p) => p.peer === other.node.id);
    assert.equal(of(living).error, null);
    assert.equal(of(hung).syncing, true);
    assert.match(of(hung).error, /is not responding/);
    assert.equal(String(await doc.get('k')), 'v');
  });
  await until('it is synced with as soon as it goes on', async () =>
    (await doc.syncedWith(hung.node.id)).error === null);
});

for (const size of [5_000, 100_000]) {
  test(`a value of ${size} bytes comes from another than who hangs`, { skip: lacking('sqlite3') }, async (t) => {
    const [doc, ...others] = await three(t, 'value');
    const policy = (fetch) => doc.node.api('PUT', '/docs/value/policy',
      { json: { fetch } });
    // Each of them hangs once, so one request in the test is always sent to a node that
    // hangs.
    for (const [i, hung] of others.entries()) {
      await policy('nothing');
      const keys = ['asked', 'brought'].map((key) => `${key} ${i}`);
      for (const [j, key] of keys.entries()) {
        const value = pattern(size + 2 * i + j);
        await hung.put(key, value);
        await arrives(others[1 - i], key, value);
        await untilSame([hung, doc]);
      }
      await whileFrozen(hung.node, async () => {
        const asked = await timed('requested value beside a frozen peer, ms', () =>
          doc.node.call('GET', `${doc.path}/entries/${encodeURIComponent(keys[0])}?timeout=20`));
        assert.deepEqual(asked.body, pattern(size + 2 * i));
        await timed('background fetch beside a frozen peer, ms', async () => {
          await policy('everything');
          await arrives(doc, keys[1], pattern(size + 2 * i + 1));
        });
      });
    }
  });
}

test('a value comes after one of those that hang goes on', { skip: lacking('sqlite3') }, async (t) => {
  const [doc, ...others] = await three(t, 'turns');
  await doc.node.api('PUT', '/docs/turns/policy', { json: { fetch: 'nothing' } });
  // Which of them is asked last is not known, so each goes on once.
  for (const [i, hung] of others.entries()) {
    const [key, value] = [`turn ${i}`, pattern(5_000 + i)];
    await hung.put(key, value);
    await arrives(others[1 - i], key, value);
    await untilSame([hung, doc]);
    const get = (seconds) => doc.node.call('GET',
      `${doc.path}/entries/${encodeURIComponent(key)}?timeout=${seconds}`);
    await whileFrozen(hung.node, async () => {
      const before = await whileFrozen(others[1 - i].node, () => get(2));
      assert.equal(before.status, 504);
      const result = await timed('value after a peer resumes, ms', () => get(20));
      assert.deepEqual(result.body, value);
    });
  }
});

test('a value that only a slow node has comes from there', { skip: lacking('sqlite3') }, async (t) => {
  const [doc, lacks, holder] = await three(t, 'slow');
  for (const { node } of [doc, lacks]) {
    await node.api('PUT', '/docs/slow/policy', { json: { fetch: 'nothing' } });
  }
  const value = pattern(5_000);
  await holder.put('k', value);
  await untilSame([holder, doc, lacks]);
  const refusals = () => lacks.node.metric(
    'firn_blob_requests_total{source="peer",result="not_found"}');
  const before = await refusals();
  const answer = await whileFrozen(holder.node, async () => {
    const asked = doc.node.call('GET', `${doc.path}/entries/k?timeout=20`);
    await until('the other one was asked as well', async () =>
      await refusals() > before);
    return { asked };
  });
  assert.deepEqual((await answer.asked).body, value);
});

test('a member fetches values from a writer outside its cluster, and syncs with it', { skip: lacking('sqlite3') }, async (t) => {
  const [member, guest] = await Promise.all([1, 2].map(() => startNode(t)));
  await member.api('POST', '/cluster', { json: {} });
  const doc = await FirnDoc.create(member, 'guest');
  const ticket = await doc.share('write');
  // The writer has no gossip neighbour yet, so the entry arrives in a sync, without its value.
  const theirs = await whileFrozen(member, async () => {
    const joined = await FirnDoc.join(guest, ticket, 'guest');
    await joined.put('early', '1');
    return joined;
  });
  await arrives(doc, 'early', '1');
  // Gossip carries neither of these values.
  for (const size of [5_000, 100_000]) {
    await theirs.put(`${size} bytes`, pattern(size));
    await arrives(doc, `${size} bytes`, pattern(size));
  }
  await doc.sync();
  assert.equal((await doc.syncedWith(guest.id)).error, null);
});

test("a write ticket is refused unless the guest's writes arrive", async (t) => {
  const [node, guest] = await Promise.all([startNode(t), startNode(t)]);
  const assertRefused = (name, reason) => node.fails(['docs', 'share', '--write', name], code.failed, reason);

  await assertRefused('metadata', /stays on this node/);
  await formCluster([node]);
  const notes = await FirnDoc.create(node, 'notes');
  await (await FirnDoc.join(guest, await notes.share('write'), 'notes')).put('guest', 'hello');
  await arrives(notes, 'guest', 'hello');

  const { id } = await new FirnDoc(node, 'metadata').info();
  await assertRefused('metadata', /only for reading/);
  assert.equal((await node.succeed(['docs', 'share', '-q', 'metadata'])).err, '');
  await node.succeed(['cluster', 'leave']);
  await assertRefused(`metadata-${id.slice(0, 10)}`, /only for reading/);
});

test('a document that was joined while its sharer was offline syncs after a restart', async (t) => {
  const [sharer, guest] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const theirs = await FirnDoc.create(sharer, 'notes');
  await theirs.put('greeting', 'hello');
  const ticket = await theirs.share('write');
  await sharer.stop();
  const ours = await FirnDoc.join(guest, ticket, 'notes');
  await guest.killAndRestart();
  assert.equal((await ours.info()).last_sync, null);
  await ours.put('answer', 'hi');
  await sharer.restart({ samePort: true });
  await arrives(ours, 'greeting', 'hello');
  await arrives(theirs, 'answer', 'hi');
});

test('a sync without a known peer advises a ticket, which helps', async (t) => {
  const [creator, guest] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const doc = await FirnDoc.create(creator, 'notes');
  await creator.fails(['docs', 'sync', 'notes'], code.timeout, /^(?![^]*firn connect)[^]*`firn docs join TICKET` here/);
  const theirs = await FirnDoc.join(guest, await doc.share('read'), 'notes');
  await creator.succeed(['docs', 'join', await theirs.share('read')]);
  await creator.succeed(['docs', 'sync', 'notes']);
});
