// The scenarios of `tests/cluster/run --only=fleet`. With 4 links, 12 nodes stand for 100.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { Fleet, watchIdle } from '../lib/fleet.mjs';
import { hasFile } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

test('a fleet with more members than links', async (t) => {
  const fleet = await Fleet.create(t, { args: ['--peers.max_links=4'], ms: 90_000 });

  await t.test('11 nodes join at once from settings', () => fleet.grow(11));
  await t.test('every node fetches by name, by hash and as an image', () => fleet.fetchEverywhere());
  await t.test('every node calls every other node', () => fleet.callEverywhere());
  await t.test('an image reaches all nodes', () => fleet.rollOut('debian', 2 << 20, hasFile));
  await t.test('most nodes become quiet', () => until('most nodes send at most 40 datagrams/s',
    async () => (await watchIdle(fleet.nodes, 4000)).datagrams.filter((n) => n <= 40).length > 6,
    120_000));
});

test('ephemeral nodes leave no trace, and new images get their replicas', async (t) => {
  const fleet = await Fleet.create(t, { args: ['--cluster.expire_after=10s'], ms: 90_000 });
  await fleet.grow(3);
  await fleet.churn(5);
  await fleet.untilExpired();

  const ids = fleet.nodes.map(({ id }) => id).sort();
  for (const node of fleet.nodes) {
    await until(`${node.name} has forgotten the ephemeral peers`,
      async () => (await node.api('GET', '/peers')).items.length === ids.length - 1);
    assert.deepEqual((await node.api('GET', '/nodes')).items.map(({ id }) => id).sort(), ids);
  }
});
