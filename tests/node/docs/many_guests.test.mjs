// A document with more guests than gossip has ordinary neighbours. The guests refuse each other, so
// each of them depends on the sharer. GUESTS=N sets their number.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { startNode } from '../lib/cluster.mjs';
import { pattern } from '../lib/content.mjs';
import { arrives, FirnDoc } from '../lib/docs.mjs';
import { lacking } from '../lib/installed.mjs';
import { until } from '../lib/wait.mjs';

const GUESTS = Number(process.env.GUESTS ?? 7);

test('a sharer with many guests', { skip: lacking('sqlite3') }, async (t) => {
  const nodes = await Promise.all(Array.from({ length: 1 + GUESTS }, () => startNode(t, { cores: 1 })));
  const sharer = await FirnDoc.create(nodes[0], 'notes');
  const ticket = await sharer.share('write');
  const guests = await Promise.all(nodes.slice(1).map((node) => FirnDoc.join(node, ticket, 'notes')));
  const all = [sharer, ...guests];

  const neighbours = async (doc) => (await doc.info()).peers;
  const untilStar = () => until('each guest is a neighbour of the sharer', async () =>
    await neighbours(sharer) === GUESTS && (await Promise.all(guests.map(neighbours))).every((n) => n === 1));
  async function reachesAll(writer, key, size) {
    const value = pattern(size);
    await writer.put(key, value);
    await Promise.all(all.map((doc) => arrives(doc, key, value)));
  }

  await t.test('every write reaches every node', async () => {
    await untilStar();
    await reachesAll(sharer, 'small of the sharer', 100);
    await reachesAll(sharer, 'large of the sharer', 100_000);
    await reachesAll(guests[0], 'small of a guest', 101);
    await reachesAll(guests.at(-1), 'large of a guest', 100_001);
  });

  await t.test('no guest has contacted another one, and no node reports a problem', async () => {
    for (const { node } of all) {
      const { items } = await node.api('GET', '/audit');
      assert.deepEqual(items.filter(({ by }) => by === 'peer'), []);
      assert.doesNotMatch(node.log, /^\S+ (warn|error) /m);
      assert.deepEqual((await node.api('GET', '/findings')).items.filter(({ code }) => code === 'task_failed'), []);
    }
    for (const { node } of guests) {
      const { items } = await node.api('GET', '/docs/notes/sync');
      assert.deepEqual(items.map(({ peer, failed }) => [peer, failed]), [[sharer.node.id, 0]]);
    }
  });

  await t.test('the guests return after a restart of the sharer', async () => {
    await sharer.node.stopAndRestart({ samePort: true });
    await untilStar();
    await reachesAll(guests[1], 'after the restart', 102);
  });

  await t.test('guests that share the document too continue without the sharer', async () => {
    const other = await (await FirnDoc.create(sharer.node, 'plans')).share('write');
    const [first, second] = await Promise.all(nodes.slice(1, 3).map((node) => FirnDoc.join(node, other, 'plans')));
    for (const doc of [first, second]) await until('the guest has joined', async () => await neighbours(doc) === 1);
    for (const doc of [first, second]) await doc.share('read');
    await until('they have become neighbours', async () => await neighbours(second) === 2);
    await sharer.node.stop();
    await first.put('alone', 'value');
    await arrives(second, 'alone', 'value');
  });
});
