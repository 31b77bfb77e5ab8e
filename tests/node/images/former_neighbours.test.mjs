// Up to 0.9.0, nodes without a cluster shared one catalogue. These tests upgrade two such neighbours.
//
// In the archive of 0.9.0, `me` has added own:1 to own:3, and has promoted the first two to `stable` and
// `beta`. `other` has deleted own:1, moved `beta`, and requested three replicas of own:3.
//
//     clash:1   both have added it; `other` was first
//     former:1  a replica that `me` has from a former cluster; `other` has added and deleted the version
//     kept:1    of `other`, with a channel, an overlay and a lease there, and a replica on `me`
//     base:1    of `other`; `me` has a cached copy and an overlay
//     far:1     of `other`; `me` has never downloaded it
//     wanted:1  likewise, but `me` has requested two replicas, and its download is unfinished

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { startNode } from '../lib/cluster.mjs';
import { pattern } from '../lib/content.mjs';
import { lacking } from '../lib/installed.mjs';
import { unpackReleased } from '../lib/released.mjs';
import { tempDir } from '../lib/scope.mjs';
import { sql, storedEntries } from '../lib/stored.mjs';
import { letRun, until } from '../lib/wait.mjs';

/** What 0.9.0 resolved on `me`. The content of each version is pattern(size). */
const SIZES = {
  'own/1': 23_000, 'own/stable': 23_000, 'own/2': 24_000, 'own/beta': 24_000, 'own/latest': 25_000, 'clash/1': 22_000,
  'kept/1': 26_000, 'kept/stable': 26_000, 'base/1': 27_000, 'far/1': 28_000, 'wanted/1': 29_000,
};
const REPLICAS = ['clash:1', 'former:1', 'kept:1', 'own:1', 'own:2', 'own:3'];

function upgrade(t, version, ...names) {
  const top = unpackReleased(tempDir(t), version, 'neighbours');
  return Promise.all(names.map((name) => startNode(t, { name, dir: join(top, name), args: ['--images.grace=1s'] })));
}

const refs = async (node) => (await node.api('GET', '/images')).items.map(({ name, version }) => `${name}:${version}`);
const replicas = async (node) =>
  (await sql(node, "SELECT substr(name, 7) FROM tags WHERE name LIKE 'image:%' ORDER BY name")).flat();
const imageFindings = async (node) => (await node.api('GET', '/findings')).items.filter((f) => f.code.startsWith('image'));
const assertDisk = async (node, path, size) => assert.ok(pattern(size).equals(await node.api('GET', `/images/${path}/disk`)), path);

async function assertUnchanged(node) {
  for (const [path, size] of Object.entries(SIZES)) assert.equal((await node.api('GET', `/images/${path}`)).size, size, path);
  await until('the replica is counted', async () => (await node.api('GET', '/images/own/1/placement')).online === 1);
  await letRun(node, 2);
  assert.deepEqual(await replicas(node), REPLICAS);
}

describe('former neighbours', { concurrency: 2, skip: lacking('sqlite3') }, () => {
  test('every name resolves as before, and every replica stays', async (t) => {
    const [me] = await upgrade(t, '0.9.0', 'me');
    await assertUnchanged(me);
    for (const path of ['own/1', 'clash/1', 'kept/1', 'base/1']) await assertDisk(me, path, SIZES[path]);

    await t.test('the policies, replicas and overlays of the neighbour do not count', async () => {
      const placement = await me.api('GET', '/images/own/3/placement');
      assert.deepEqual(placement.items.map((item) => item.state), ['kept']);
      assert.equal(placement.replicas, null);
      assert.deepEqual((await me.api('GET', '/overlays')).items.map((item) => item.path), ['/vms/mine.qcow2']);
    });

    await t.test('the owner can edit and delete what the neighbour has deleted', async () => {
      await me.api('PATCH', '/images/own/1', { json: { description: 'mine' } });
      assert.equal((await me.api('GET', '/images/own/stable')).description, 'mine');
      await me.api('DELETE', '/images/own/stable');
      await me.succeed(['images', 'rm', 'own:1']);
      await until('the replica is released', async () => !(await replicas(me)).includes('own:1'));
      await me.stopAndRestart();
      for (const word of ['1', 'stable']) assert.equal((await me.call('GET', `/api/v1/images/own/${word}`)).status, 404);
    });
  });

  test('a version that the node lacks fails at once, and has a remedy', async (t) => {
    const [me] = await upgrade(t, '0.9.0', 'me');
    const transfers = async () => (await me.api('GET', '/transfers')).items;
    await me.api('DELETE', `/transfers/${(await transfers()).find((item) => item.state !== 'completed').id}`);
    const known = (await transfers()).length;
    for (const args of [['get', 'far:1', '-o', '-'], ['prefetch', 'far:1']])
      await me.fails(['images', ...args], code.failed, /Form a cluster with a node that has the image/);
    const disk = await me.call('GET', '/api/v1/images/far/1/disk');
    assert.deepEqual([disk.status, disk.body.code], [409, 'image_needs_cluster']);
    assert.ok(pattern(SIZES['base/1']).equals((await me.succeed(['images', 'get', 'base:1', '-o', '-'])).bytes));

    const finding = await until('the node reports the versions', async () =>
      (await imageFindings(me)).find((f) => f.code === 'images_unreadable'));
    assert.match(finding.remedy, /form a cluster/);
    assert.deepEqual((await transfers()).slice(0, -known).filter((item) => item.state !== 'completed'), []);

    await me.succeed(['images', 'copies', 'base:1', '1']);
    await me.succeed(['images', 'rm', 'far:1']);
    await me.succeed(['images', 'rm', 'wanted:1']);
    const loser = (await me.api('GET', '/images')).items.findLast((item) => item.name === 'clash');
    await me.succeed(['images', 'rm', 'clash:1', '--hash', loser.hash]);
    await until('no finding is left', async () => (await imageFindings(me)).length === 0);
    assert.deepEqual(await replicas(me), ['base:1', ...REPLICAS]);
  });

  test('a new cluster has the images of its founder, and a joiner adds its own again', async (t) => {
    const [me, other] = await upgrade(t, '0.9.0', 'me', 'other');
    const invitation = (await me.output(['cluster', 'new', '-q'])).trim();
    const own = ['clash:1', 'own:1', 'own:2', 'own:3'];
    assert.deepEqual(await refs(me), own);
    assert.equal((await me.api('GET', '/images/own/beta')).version, '2');
    const keys = (await storedEntries(me, 'image-catalogue')).map(({ key }) => `${key}`);
    assert.deepEqual(keys.filter((key) => key.includes('/kept/') || key.includes(other.id)), []);

    const { out, err } = await other.succeed(['cluster', 'join', invitation]);
    assert.deepEqual(await refs(other), own);
    for (const [, command] of `${out}${err}`.matchAll(/add: +firn (images add .*)/g)) await other.succeed(command.split(' '));
    await until('the founder lists the images', async () => (await refs(me)).length === own.length + 5);
    for (const path of ['far/1', 'wanted/1', 'base/1']) await assertDisk(me, path, SIZES[path]);
    await assertDisk(other, 'own/1', SIZES['own/1']);
    assert.equal((await me.call('GET', '/api/v1/images/kept/stable')).status, 404);
    assert.deepEqual((await replicas(me)).filter((ref) => REPLICAS.includes(ref)), REPLICAS);
  });

  // x:1 belongs to me, and y:1 is a replica for the neighbour.
  test('the replicas of 0.2.0 stay', async (t) => {
    const [me] = await upgrade(t, '0.2.0', 'me');
    assert.deepEqual(await refs(me), ['x:1', 'y:1']);
    await letRun(me, 2);
    assert.deepEqual(await replicas(me), ['x:1', 'y:1']);
    await assertDisk(me, 'y/1', 6_000_000);
  });
});
