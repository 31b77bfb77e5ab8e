// A cluster whose key store is full before the upgrade from 0.2.0: the reserve waits for the
// feature level, and all members keep the same keys through snapshots and restarts.
//
//     tests/cluster/run --only=upgrade

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { addMember, formCluster, keysOf } from '../node/lib/cluster.mjs';
import { Firnd } from '../node/lib/firnd.mjs';
import { callKey, transact } from '../node/lib/kv.mjs';
import { releasedPrograms } from '../node/lib/released.mjs';
import { tempDir } from '../node/lib/scope.mjs';
import { until } from '../node/lib/wait.mjs';

const old = releasedPrograms('0.2.0');
const LONG_MS = 120_000;

async function fingerprint(node) {
  const hash = createHash('sha256');
  let page = { next: '' };
  while (page.next !== null) {
    page = await node.api('GET', `/cluster/kv?consistency=local&limit=1000${
      page.next && `&cursor=${encodeURIComponent(page.next)}`}`);
    for (const i of page.items) hash.update(JSON.stringify([i.key, i.value, i.revision]));
  }
  return `${page.revision} ${hash.digest('hex')}`;
}

async function agree(nodes) {
  const revisionOf = async (node) =>
    (await node.api('GET', '/cluster/kv?consistency=local&limit=1')).revision;
  await until('all members have the same revision',
    async () => new Set(await Promise.all(nodes.map(revisionOf))).size === 1, LONG_MS);
  const prints = await Promise.all(nodes.map(fingerprint));
  assert.deepEqual(prints, nodes.map(() => prints[0]));
}

/** Write values of falling sizes until not even an empty one fits. */
async function fill(node) {
  let count = 0;
  for (let size = 65_536; size >= 0.5; size /= 2) {
    const body = 'x'.repeat(size);
    while ((await callKey(node, 'PUT', `f/${count}`, { body })).code !== 'kv_full') count++;
  }
  return count;
}

test('a full key store gains the reserve with the upgrade', { skip: old.skip }, async (t) => {
  const start = (name, options) => Firnd.start(t, { cluster: '', discovery: ['exchange'],
    ...options, args: [`--node.name=${name}`, ...options?.args ?? []] });
  const startOld = (name) => start(name, { program: old.firnd, dir: tempDir({ after() {} }) });
  const upgrade = async (node, name) => {
    await node.stop();
    return start(name, { dir: node.dir, args: [`--p2p.listen=${node.p2p[0]}`] });
  };
  const share = (node) => node.call('PATCH', '/api/v1/cluster/settings',
    { json: { values: { 'images.grace': '5m' } } });
  const promote = (node) => node.call('PUT', '/api/v1/images/debian/stable',
    { json: { version: '12' } });

  let atlas = await startOld('atlas');
  const birch = await start('birch');
  let cedar = await startOld('cedar');
  await formCluster([atlas, birch, cedar]);
  await until('all vote', async () => (await keysOf(birch)).voters.length === 3);
  await birch.api('PUT', '/images/debian/12', { body: 'a disk' });

  // A released member receives the keys from a snapshot of the new version.
  atlas = await upgrade(atlas, 'atlas');
  await cedar.stop();
  const count = await fill(birch);
  assert.ok(readdirSync(join(birch.dir, 'raft')).some((name) => name.startsWith('snapshot')));
  await cedar.restart({ samePort: true });
  await agree([atlas, birch, cedar]);
  for (const call of [share, promote]) {
    await until('the refusal names the limit and the released member', async () =>
      /64 MiB.*cedar needs an upgrade/.test((await call(birch)).body.detail));
  }
  await agree([atlas, birch, cedar]);

  // The refused commands are in the log, and must stay refused when it is replayed.
  cedar = await upgrade(cedar, 'cedar');
  await until('the level rises', async () =>
    (await birch.api('GET', '/cluster')).feature_level.current >= 3);
  const nodes = [atlas, birch, cedar];
  await agree(nodes);
  assert.deepEqual((await birch.api('GET', '/cluster/settings')).items, []);
  for (const call of [share, promote]) assert.ok((await call(birch)).status < 300);
  assert.match((await callKey(birch, 'PUT', 'more', { body: 'x'.repeat(99) })).value,
    /limit of 64 MiB of keys and values/);
  nodes.push(await addMember(t, birch));
  await agree(nodes);
  const before = await fingerprint(birch);
  for (const node of nodes) await node.kill9();
  for (const node of nodes) await node.restart({ samePort: true });
  await until('a read succeeds', async () =>
    (await callKey(birch, 'GET', 'f/0')).status === 200, LONG_MS);
  await agree(nodes);
  assert.equal(await fingerprint(birch), before);

  // A recovery keeps the keys in the reserve too.
  for (const node of nodes) if (node !== birch) await node.kill9();
  await until('the recovery starts', async () =>
    (await birch.call('POST', '/api/v1/cluster/recover')).status === 204);
  await until('the keys are imported', async () =>
    (await transact(birch, { conditions: [{ key: 'none', exists: false }] })).status === 200,
  LONG_MS);
  assert.equal((await fingerprint(birch)).split(' ')[1], before.split(' ')[1]);

  // The released client prints each change of a transaction.
  const watch = spawn(old.firn, ['--url', birch.url(''), 'kv', 'watch']);
  t.after(() => watch.kill());
  let out = '';
  watch.stdout.on('data', (piece) => (out += piece));
  await until('the client watches', async () => {
    await callKey(birch, 'PUT', 'f/0', { body: 'probe' });
    return out.includes('probe');
  });
  assert.equal((await birch.api('DELETE', '/cluster/kv?prefix=f/')).deleted, count);
  await until('it prints all deletions', () => out.match(/^deleted /gm)?.length === count);
});
