// A node reviews only the versions that a change affects, and decides as a complete review would.
// GET /placement is the reference, because it computes each placement from scratch.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';

import { formCluster } from '../lib/cluster.mjs';
import { lacking } from '../lib/installed.mjs';
import { NbdClient, startWithNbd } from '../lib/nbd.mjs';
import { sql } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const BYTES = 100_000; // of each image
const BALLAST = 100; // versions without content, which no step changes

const pathOf = (ref) => `/images/${ref.replace(':', '/')}`;
const reviewsOf = (node) => node.metric('firn_image_reviews_total');

/** Writes an entry as another node would. No node has its content. */
const addEntry = (node, ref, added = new Date()) =>
  node.api('PUT', `/docs/image-catalogue/entries/image/${ref.replace(':', '/')}/${randomBytes(32).toString('hex')}/`,
    { body: JSON.stringify({ size: 10, format: 'raw', added: added.toISOString(), node: node.id }) });

/** Do the node's replicas and metrics equal the reference? `expected` maps a version to its number of replicas. */
async function agrees(node, expected) {
  const [tags, figures] = [[], { underreplicated: BALLAST, missing: BALLAST, unreadable: BALLAST }];
  for (const [ref, replicas] of Object.entries(expected)) {
    const placement = await node.api('GET', `${pathOf(ref)}/placement`).catch(() => null);
    if (placement?.online !== replicas || placement.items.some(({ state }) => /wanted|surplus/.test(state)))
      return false;
    if (placement.items.some((it) => it.node === node.id && it.state === 'kept')) tags.push(`image:${ref}`);
    figures.underreplicated += replicas < placement.wanted;
    figures.missing += Math.max(0, placement.wanted - replicas);
    figures.unreadable += replicas === 0;
  }
  figures.bytes = tags.length * BYTES;
  return isDeepStrictEqual([tags.sort(), figures], [
    (await sql(node, "SELECT name FROM tags WHERE name LIKE 'image:%' ORDER BY name")).flat(),
    { underreplicated: await node.metric('firn_images_underreplicated'),
      missing: await node.metric('firn_image_replicas_missing'),
      bytes: await node.metric('firn_image_copies_bytes'),
      unreadable: await node.metric('firn_images_unreadable') }]);
}

test('each kind of change has the result of a complete review, without causing one', { skip: lacking('sqlite3') }, async (t) => {
  // The ranking prefers the node with far more space.
  const nodes = await Promise.all([['a', '1000TiB'], ['b', '1GiB']].map(([name, quota]) => startWithNbd(t, {
    cluster: '', discovery: ['exchange'], args: [`--node.name=${name}`, '--images.grace=1s', `--store.quota=${quota}`] })));
  const [a, b] = nodes;
  const expected = {};
  const settles = async (what, changes) => {
    Object.assign(expected, changes);
    for (const node of nodes) await until(what, () => agrees(node, expected));
  };
  const remove = (ref) => {
    delete expected[ref];
    return a.api('DELETE', pathOf(ref));
  };
  await formCluster(nodes, 'lab');
  for (let i = 0; i < BALLAST; i++) await addEntry(a, `ballast:${i}`);
  await a.addImage('base:1');
  await a.succeed(['images', 'copies', 'base', 'auto', '--min', '1', '--unused-after', '1s']);
  await settles('the start', { 'base:1': 1 });
  const before = await Promise.all(nodes.map(reviewsOf));

  const vm = await NbdClient.open(t, b.socket, 'base:1');
  await a.addImage('base:2');
  await settles('a VM causes a demand for its version and the latest', { 'base:1': 2, 'base:2': 2 });
  await a.addImage('base:3');
  await settles('a new version ends the demand for its predecessor', { 'base:2': 1, 'base:3': 2 });
  await remove('base:3');
  await settles('a deletion restores that demand', { 'base:2': 2 });
  await a.addImage('base:4');
  await b.addImage('plain:1');
  await a.succeed(['images', 'copies', 'base:1', '3']);
  await settles('a policy that cannot be met', { 'base:2': 1, 'base:4': 2, 'plain:1': 2 });
  await a.succeed(['images', 'promote', 'base:2', 'stable']);
  await a.succeed(['images', 'copies', 'plain:1', '2']);
  await settles('a channel causes a demand', { 'base:2': 2, 'plain:1': 2 });
  await a.succeed(['images', 'promote', 'base:1', 'stable']);
  await a.succeed(['images', 'copies', 'plain:1', '1']);
  await settles('a channel moves, and a replica becomes surplus', { 'base:2': 1, 'plain:1': 1 });
  vm.socket.destroy();
  await addEntry(b, 'plain:1', new Date(0));
  await until('the other entry wins the conflict', async () =>
    await a.metric('firn_images_unreadable') === BALLAST + 1);
  await remove('plain:1');
  await remove('base:stable');
  await remove('base:1');
  await settles('the demand lapses', { 'base:4': 1 });

  // A complete review at each change would make more than 20 times BALLAST. Midnight causes two.
  const after = await Promise.all(nodes.map(reviewsOf));
  after.forEach((count, i) => assert.ok(count - before[i] < 6 * BALLAST, `${count - before[i]} reviews`));
  t.diagnostic(`reviews: ${after.map((count, i) => count - before[i])}`);

  await a.succeed(['images', 'copies', 'base', 'auto', '--min', '1', '--unused-after', '2s']);
  for (const [i, node] of nodes.entries())
    await until('a policy for a name causes a complete review', async () => await reviewsOf(node) > after[i] + BALLAST);
  await settles('the complete review changes nothing');
});

// GET /placement makes a node read the catalogue, so this test watches only the node's database.
test('a node fetches and releases replicas without a request', { skip: lacking('sqlite3') }, async (t) => {
  const nodes = await Promise.all(['a', 'b'].map((name) => startWithNbd(t, {
    cluster: '', discovery: ['exchange'], args: [`--node.name=${name}`] })));
  const [a, b] = nodes;
  const untilKept = (tags) => until(`b keeps [${tags}]`, async () => isDeepStrictEqual(tags,
    (await sql(b, "SELECT name FROM tags WHERE name LIKE 'image:%' ORDER BY name")).flat()));
  await formCluster(nodes, 'lab');
  await a.addImage('os:1');
  await a.succeed(['images', 'copies', 'os', '2']);
  await untilKept(['image:os:1']);
  await a.addImage('os:2');
  await untilKept(['image:os:1', 'image:os:2']);
  await a.api('DELETE', pathOf('os:1'));
  await untilKept(['image:os:2']);
});
