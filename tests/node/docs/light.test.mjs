// A light consumer exchanges the cluster's documents with one full member, and omits the entries
// of other consumers. The tests read its database, because a route would open the fleet view.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { admit, formCluster, startNodes } from '../lib/cluster.mjs';
import { FirnDoc } from '../lib/docs.mjs';
import { lacking } from '../lib/installed.mjs';
import { fileScope } from '../lib/scope.mjs';
import { sql, untilValueStored } from '../lib/stored.mjs';
import { until, untilEqual } from '../lib/wait.mjs';

const skip = lacking('sqlite3');
const scope = fileScope();
let a, b, other, host, earlyKey;

const countBy = async (node, author) =>
  (await sql(node, 'SELECT 1 FROM doc_entries WHERE lower(hex(author)) = ?', author.id)).length;
const untilKey = (node, key) => until(`${key} has arrived`, async () =>
  (await sql(node, 'SELECT 1 FROM doc_entries WHERE cast(key AS text) = ?', key)).length);
const partnersOf = async (node) => (await node.api('GET', '/docs/image-catalogue/sync')).items;
const upstreamOf = (node) => until('the consumer has synced with one member', async () => {
  const neighbors = (await partnersOf(node)).filter((partner) => partner.neighbor);
  return neighbors.length === 1 && neighbors[0].syncs > 0 && !neighbors[0].syncing && neighbors[0];
});

/** Make `node` lease a new image, and return the key of the lease. */
async function lease(node, name, publisher = a) {
  const { hash } = await publisher.addImage(`${name}:1`);
  await until('the consumer serves the disk', async () =>
    (await node.call('GET', `/api/v1/images/${name}/1/disk`)).status === 200);
  return `lease/${name}/1/${hash}/${node.id}/`;
}

before(async () => {
  if (skip) return;
  [a, b, other, host] = await startNodes(scope, ['a', 'b', 'other', 'host'], { discovery: ['exchange'] });
  await formCluster([a]);
  await admit(a, b);
  await admit(a, other);
  earlyKey = `image/early/1/${(await other.addImage('early:1')).hash}/`;
  await untilKey(a, earlyKey);
  await a.succeed(['cluster', 'demote', '--yes', 'other']);
  await upstreamOf(other);
  await admit(a, host, '--consumer');
});

test('the earlier entries of a demoted member arrive', { skip }, () => untilKey(host, earlyKey));

test('a withdrawal removes a value of the cluster from members and consumers', { skip }, async () => {
  const nodes = [a, b, other, host];
  const [{ id: author }] = (await a.api('GET', '/authors')).items;
  const statusOn = async (node, doc, key) => (await node.call('GET', `/api/v1/docs/${doc}/entries/${key}`)).status;
  // The longer key makes an auxiliary author sign that withdrawal.
  for (const [doc, ...keys] of [['metadata', 'token'], ['cluster-config', 'token', 'token_url']]) {
    for (const key of keys) await new FirnDoc(a, doc).put(key, `${key} in ${doc}`);
    for (const node of nodes) await untilValueStored(node, doc, 'token', `token in ${doc}`);
    await b.succeed(['docs', 'rm', doc, 'token']);
    await untilEqual(() => statusOn(a, doc, 'token'), 404);
    assert.equal(await statusOn(host, doc, `token?author=${author}`), 200);
    await host.fails(['docs', 'rm', doc, 'token'], code.failed, /consumer/);
    await a.succeed(['docs', 'rm', doc, 'token']);
    for (const node of nodes) await untilEqual(() => statusOn(node, doc, `token?author=${author}`), 404);
    await a.fails(['docs', 'rm', doc, 'token'], code.notFound, /token/);
  }
  assert.equal(await statusOn(host, 'cluster-config', 'token_url'), 200);
});

test('the fleet view shows other consumers at once, and stays current', { skip }, async () => {
  for (const member of [a, b]) await untilKey(member, `node/${host.id}/`);
  await other.stop(); // closes the view
  await other.restart({ samePort: true });
  await until('the entries of the other consumer are removed', async () => await countBy(other, host) === 0);
  await upstreamOf(other);
  const { items } = await other.api('GET', '/docs/image-catalogue/entries?prefix=node/');
  assert.ok(items.some(({ key }) => key === `node/${host.id}/`));
  await untilKey(other, await lease(host, 'viewed'));
});

test('the entries of a consumer reach all members, but no other consumer', { skip }, async () => {
  await host.stop(); // closes the view
  await host.restart({ samePort: true });
  await until('the entries of the other consumer are removed', async () => await countBy(host, other) === 0);
  const key = await lease(other, 'base');
  for (const member of [a, b]) await untilKey(member, key);
  await new FirnDoc(b, 'cluster-config').put('dns', '1');
  await untilValueStored(host, 'cluster-config', 'dns', '1');
  await until('a sync finds no difference in one message', async () => {
    const earlier = await upstreamOf(host);
    await host.api('POST', '/docs/image-catalogue/sync');
    const later = await upstreamOf(host);
    return later.syncs > earlier.syncs && later.rounds === earlier.rounds;
  });
  assert.equal(await countBy(host, other), 0);
});

test('a consumer continues with another member', { skip }, async () => {
  const [used, spare] = (await upstreamOf(host)).peer === a.id ? [a, b] : [b, a];
  await used.stop();
  await untilKey(spare, await lease(host, 'later', spare));
  assert.equal((await upstreamOf(host)).peer, spare.id);
});
