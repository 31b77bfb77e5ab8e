// Members that leave: draining, the warning about lost images, and replicas of new images while
// most members are offline. The tests inspect the disks of the nodes that must act.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { admit, formCluster, joinAll, startNodes } from '../lib/cluster.mjs';
import { lacking } from '../lib/installed.mjs';
import { hasReplica, holdersOf, storedEntries, untilValuesStored } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const startNamed = (t, names, args) => startNodes(t, names, { discovery: ['exchange'], args });

async function formAtLevel3([founder, ...others]) {
  const invitation = await formCluster([founder]);
  await joinAll(others, invitation);
}

const catalogueKeys = async (node) =>
  (await storedEntries(node, 'image-catalogue')).map(({ key }) => key.toString());

async function untilAllKnown(nodes) {
  for (const node of nodes) {
    await until('each node has the entries of all', async () => {
      const keys = await catalogueKeys(node);
      return nodes.every(({ id }) => keys.includes(`node/${id}/`));
    });
    await untilValuesStored(node, 'image-catalogue');
  }
}

const drainOf = (node, member) => node.api('GET', `/cluster/members/${member.id}/drain`);
const untilHolds = (node, member, images) => until(`${images} replicas are reported`, async () => {
  await untilValuesStored(node, 'image-catalogue');
  return (await drainOf(node, member)).images === images &&
    (await catalogueKeys(node)).filter((key) => key.endsWith(`/${member.id}/`) &&
      key.startsWith('copy/')).length === images;
});

describe('members that leave', { concurrency: 4 }, () => {
  test('a drain moves the images, survives a restart, and can be undone', { skip: lacking('sqlite3') }, async (t) => {
    const nodes = await startNamed(t, 'abc', ['--images.grace=1s']);
    const [a, b, c] = nodes;
    await formAtLevel3(nodes);
    await untilAllKnown(nodes);
    const [only, everywhere] = [await c.addUnreplicatedImage('only:1'), await c.addImage('three:1')];
    await c.succeed(['images', 'copies', 'three:1', '3']);
    await untilHolds(a, c, 2);
    await untilHolds(a, b, 1);
    await untilHolds(a, a, 1);
    assert.match((await a.succeed(['cluster', 'drain', 'c', '--status'])).out,
      /^c is not draining\. A drain would copy 2 images.*\n {2}only:1 .*none has one yet/);
    assert.deepEqual(await holdersOf(nodes, only), [c]);

    const blocked = await a.fails(['cluster', 'drain', 'c'], code.failed,
      /three:1 .*needs 3 replicas, but only 2 other nodes match/);
    assert.match(blocked.err, /The drain of c cannot finish/);
    assert.equal((await holdersOf([a, b], only)).length, 1);
    assert.ok(await hasReplica(c, everywhere));

    await a.killAndRestart({ samePort: true });
    assert.match((await a.succeed(['images', 'copies', 'three:1', '2'])).out,
      /^c\t.*(draining|offline)/m);
    await until('the drain is done', async () => (await drainOf(a, c)).state === 'done');
    assert.match((await a.succeed(['cluster', 'drain', 'c'])).err, /c is drained/);
    await until('the drained node has released its replica',
      async () => !await hasReplica(c, everywhere));
    assert.deepEqual(await holdersOf(nodes, everywhere), [a, b]);

    await b.succeed(['cluster', 'drain', 'c', '--undo']);
    await b.succeed(['images', 'copies', 'three:1', 'all']);
    await until('the node takes replicas again', () => hasReplica(c, everywhere));
    assert.equal((await a.cli(['cluster', 'drain', 'z'])).code, code.notFound);
    assert.equal((await a.cli(['cluster', 'drain', 'c', '--undo', '--status'])).code, code.usage);
  });

  test('a drain reports a lack of space, and a node that is offline', { skip: lacking('sqlite3') }, async (t) => {
    const [[a], [b]] = await Promise.all(
      [startNamed(t, 'a', ['--store.quota=2MiB']), startNamed(t, 'b')]);
    await formAtLevel3([a, b]);
    await b.addImage('large:1', 3 << 20);
    await untilHolds(a, b, 1);
    assert.match((await a.succeed(['cluster', 'drain', 'b', '--no-wait'])).out, /^b is draining/);
    const isBlockedBy = (state) => async () => {
      const drain = await drainOf(a, b);
      return drain.state === 'blocked' && drain.remaining === 1 && drain.items[0].state === state;
    };
    await until('the drain lacks space', isBlockedBy('no_space'));
    const small = await b.addImage('small:1');
    await until('a smaller image still fits', () => hasReplica(a, small));
    await b.stop();
    await until('the drain lacks a source', isBlockedBy('no_source'));
  });

  test('a member that was offline learns of new images before it reports a drain as done', { skip: lacking('sqlite3') }, async (t) => {
    const nodes = await startNamed(t, 'abc');
    const [a, b, c] = nodes;
    await formAtLevel3(nodes);
    await untilAllKnown(nodes);
    await b.stop();
    await c.addUnreplicatedImage('new:1');
    await untilHolds(a, c, 1);
    await c.stop();
    await b.restart({ samePort: true });
    const drain = await b.api('PUT', `/cluster/members/${c.id}/drain`);
    assert.deepEqual([drain.remaining, drain.at_risk], [1, 1]);
  });

  test('leave and remove name the images that the cluster loses', { skip: lacking('sqlite3') }, async (t) => {
    const nodes = await startNamed(t, 'abc');
    const [a, b, c] = nodes;
    await formAtLevel3(nodes);
    await b.addUnreplicatedImage('golden:1');
    await c.addUnreplicatedImage('silver:1');
    await untilHolds(a, b, 1);
    await untilHolds(a, c, 1);
    const typed = (node, args, input) =>
      node.terminal(['cluster', ...args], { input });

    for (const [node, args] of [[a, ['remove', 'b']], [b, ['leave', '--stay-closed']]]) {
      const refused = await typed(node, args, 'n\n');
      assert.match(refused.screen, /golden:1[^]*firn cluster drain b[^]*\[y\/N\]/);
      assert.equal(refused.code, code.cancelled);
    }
    assert.equal((await a.api('GET', '/cluster')).members.length, 3);

    const left = await c.succeed(['cluster', 'leave', '--stay-closed', '-q', '--yes']);
    assert.equal(left.out, '');
    assert.match(left.err, /^Warning: without c, .*\n {2}silver:1 /);
    await until('the founder knows that the node has left',
      async () => (await a.api('GET', '/cluster')).members.length === 2);
    assert.match((await a.cli(['images', 'get', 'silver:1', '-o', '-'])).err,
      /No member has a replica of this image/);
    const removed = await typed(a, ['remove', 'b', '--yes']);
    assert.equal(removed.code, code.ok);
    assert.match(removed.screen, /golden:1/);
    assert.doesNotMatch(removed.screen, /silver|y\/N/);

    const { items } = await a.api('GET', '/images/golden/1/placement');
    assert.ok(!items.some(({ node }) => node === b.id));
    await until('the entries of both nodes are purged', async () =>
      !(await catalogueKeys(a)).some((key) => key.includes(b.id) || key.includes(c.id)));
    assert.equal((await a.api('GET', '/images')).items.length, 2);
  });

  test('new images get replicas on the permanent members that are online', { skip: lacking('sqlite3') }, async (t) => {
    const nodes = await startNamed(t, 'abcde');
    const [a, b, c, d, ephemeral] = nodes;
    await formAtLevel3([a, b, c, d]);
    await admit(a, ephemeral, '--reusable', '--ephemeral');
    await untilAllKnown(nodes);
    for (const node of [c, d]) await node.stop();
    await until('the nodes are seen as offline', async () =>
      (await a.api('GET', '/cluster')).members.filter((m) => m.connected).length <= 3);

    const images = [];
    for (const replicas of [2, 2, 2, 2, 2, 'all']) {
      const image = await a.addImage(`x:${images.length}`);
      await a.succeed(['images', 'copies', image.ref, String(replicas)]);
      images.push(image);
    }
    for (const image of images) await until(`b has ${image.ref}`, () => hasReplica(b, image));
    await until('"all" includes the ephemeral member', () => hasReplica(ephemeral, images[5]));
    const { items } = await a.api('GET', '/images/x/0/placement');
    assert.equal(items.at(-1).node, ephemeral.id);
  });
});
