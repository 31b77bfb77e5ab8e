// Replicas of images during a network partition.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { pattern } from '../lib/content.mjs';
import { lacking } from '../lib/installed.mjs';
import { hasReplica, holdersOf, sql } from '../lib/stored.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { netnsMissing, Netns } from '../lib/netns.mjs';
import { until } from '../lib/wait.mjs';

const GRACE_S = 3;
const ARGS = [`--images.grace=${GRACE_S}s`, '--peers.dead_after=2s', '--peers.ping_interval=500ms',
  '--topology.interval=500ms', '--peers.retry_max=1s'];

test('a site that is cut off neither creates nor releases replicas', {
  skip: netnsMissing() || lacking('sqlite3'), timeout: 180_000 }, async (t) => {
  const hosts = await Netns.lan(t, 5);
  const nodes = [];
  for (const ns of hosts) {
    nodes.push(await Firnd.start(t, { ns, cluster: 'site', discovery: ['exchange'],
      args: [...ARGS, `--node.name=${ns.label}`] }));
  }
  const [origin] = nodes;
  for (const node of nodes.slice(1)) await origin.connect(node.peerInNetwork);
  const bytes = Buffer.alloc(200_000, pattern(251));
  const { hash } = await origin.addUnreplicatedImage('x:1', bytes);
  const image = { ref: 'x:1', hash, bytes };
  // A node that does not know all others yet may fetch a replica that belongs elsewhere.
  for (const node of nodes) {
    await until('each node has the entries of all', async () => (await sql(node,
      `SELECT DISTINCT hex(key) FROM doc_entries JOIN blobs USING (hash)
       WHERE CAST(key AS TEXT) LIKE 'node/%'`)).length === 5);
  }
  await until('all are known',
    async () => (await origin.api('GET', '/images/x/1/placement')).items.length === 5);
  const { items } = await origin.api('PUT', '/images/x/1/placement', { json: { replicas: 3 } });
  const order = items.map((i) => nodes.find((node) => node.id === i.node));
  const ids = (some) => some.map((node) => node.id).sort().join();
  const haveReplicas = (among, wanted) => async () =>
    ids(await holdersOf(among, image)) === ids(wanted);
  await until('only the first three have replicas', haveReplicas(nodes, order.slice(0, 3)));

  // Two nodes: one with a replica, and one without.
  const has = order[0];
  const lacks = order.slice(3).find((node) => node !== origin);
  const rest = nodes.filter((node) => node !== has && node !== lacks);
  const setLinks = async (state) => {
    for (const node of [has, lacks]) {
      await hosts.bridge.setLink(`port${nodes.indexOf(node) + 1}`, state);
    }
  };
  const transfers = () => sql(lacks, 'SELECT id FROM transfers WHERE lower(hex(hash)) = ?', hash);
  const earlier = await transfers();
  await setLinks('down');
  await until('the others have replaced it', haveReplicas(rest, rest), 60_000);
  assert.ok(await hasReplica(has, image), 'it keeps its replica');
  assert.ok(!await hasReplica(lacks, image), 'it takes no replica');
  assert.deepEqual(await transfers(), earlier);

  await setLinks('up');
  await until('the original placement applies again', haveReplicas(nodes, order.slice(0, 3)),
    60_000);
});
