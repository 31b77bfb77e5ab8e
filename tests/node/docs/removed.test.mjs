// A node that is removed from the cluster disappears from the cluster's documents.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { admit, formCluster, startNode } from '../lib/cluster.mjs';
import { FirnDoc } from '../lib/docs.mjs';
import { lacking } from '../lib/installed.mjs';
import { sql, storedEntries } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const DOCS = ['node-state', 'image-catalogue'];

const start = (t, options) => startNode(t, { discovery: ['exchange'], ...options });

/** The first part of each stored key that names `subject`. */
async function keysAbout(node, subject) {
  const entries = (await Promise.all(DOCS.map((doc) => storedEntries(node, doc)))).flat();
  return entries.map(({ key }) => String(key)).filter((key) => key.includes(subject.id))
    .map((key) => key.split('/')[0].replace(subject.id, 'state')).sort().join(' ');
}

const untilKeys = (node, subject, keys) => until(`the keys about the node are "${keys}"`,
  async () => await keysAbout(node, subject) === keys);

/** Three members. The last one holds an image, and the others have its entries. */
async function clusterWithImage(t) {
  const nodes = await Promise.all([start(t), start(t), start(t)]);
  const [founder, second, last] = nodes;
  await formCluster([founder, second, last]);
  await last.api('PUT', '/images/base/1', { body: Buffer.from('a disk') });
  await last.api('PUT', '/images/base/1/placement', { json: { replicas: 'all' } });
  for (const node of [founder, second]) await untilKeys(node, last, 'copy node state');
  return nodes;
}

/** Both directions: each side of a sync sends the entries that the other one lacks. */
async function syncBothWays(a, b) {
  for (const name of DOCS) {
    for (const [from, to] of [[a, b], [b, a]]) {
      const doc = new FirnDoc(from, name);
      await doc.sync(to.peer);
      assert.equal((await doc.syncedWith(to.id)).refused, 0);
    }
  }
}

test('a removed node is forgotten, also by a member that was offline', { skip: lacking('sqlite3') }, async (t) => {
  const [founder, absent, removed] = await clusterWithImage(t);
  await Promise.all([absent.stop(), removed.stop()]);
  await founder.api('DELETE', `/cluster/members/${removed.id}`);
  await untilKeys(founder, removed, '');
  await until('no document has the node as a peer', async () => (await sql(founder,
    'SELECT 1 FROM doc_peers WHERE lower(hex(peer)) = ?', removed.id)).length === 0);
  await until('the node is no longer a partner', async () =>
    await new FirnDoc(founder, 'node-state').syncedWith(removed.id) === undefined);
  await founder.api('GET', '/images/base/1');

  await absent.restart({ samePort: true });
  await untilKeys(absent, removed, '');
  await syncBothWays(founder, absent);
  assert.equal(await keysAbout(founder, removed), '');
  await absent.api('GET', '/images/base/1');
});

test('the entries of a node return when the node joins again', { skip: lacking('sqlite3') }, async (t) => {
  const [founder, , node] = await clusterWithImage(t);
  await node.api('DELETE', '/cluster?force=true');
  await untilKeys(founder, node, '');
  await admit(founder, node);
  await untilKeys(founder, node, 'copy node state');
});
