// Members that fetch the same content at once get most of it from each other.
// tests/sim/transfers/test_fleet.c has large fleets, failures and exact bounds.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { admit, formCluster, startNode, startNodes, untilLinked } from '../lib/cluster.mjs';
import { MIB } from '../lib/disk_image.mjs';
import { lacking } from '../lib/installed.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { storedEntries } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const SIZE = 6 * MIB;
const FILES = 48;
const OPTIONS = { discovery: ['exchange'] };

const scope = fileScope();
let origin;
let fleet; // three members and three consumers

before(async () => {
  [origin, ...fleet] = await Promise.all([startNode(scope, { ...OPTIONS, args: ['--limits.upload=3MiB'] }),
    startNodes(scope, 'abcdef', OPTIONS)]).then((nodes) => nodes.flat());
  await formCluster([origin, ...fleet.slice(0, 3)]);
  for (const node of fleet.slice(3)) await admit(origin, node, '--consumer');
  await untilLinked(origin, ...fleet);
  await until('all nodes know all members', async () => (await Promise.all(fleet.map((node) =>
    node.api('GET', '/cluster')))).every(({ members }) => members.length === 7));
});

/** Returns the number of copies that the origin sends while `fetch` runs on all `nodes`. */
async function copiesDuring(t, nodes, fetch) {
  const sent = () => origin.metric('firn_transfer_bytes_total{direction="out",kind="verified"}');
  const earlier = await sent();
  await Promise.all(nodes.map(fetch));
  const copies = (await sent() - earlier) / SIZE;
  t.diagnostic(`${copies.toFixed(2)} copies`);
  return copies;
}

async function addImage(version, readers = fleet) {
  const bytes = randomBytes(SIZE);
  const { hash } = await origin.addBytes(bytes);
  await origin.listUnreplicated(`os:${version}`, hash, SIZE);
  await origin.api('PUT', `/images/os/${version}`, { json: { hash } });
  await until('all nodes list the image', async () => (await Promise.all(readers.map((node) =>
    node.call('GET', `/api/v1/images/os/${version}`)))).every(({ status }) => status === 200));
  return { bytes, hash };
}

test('the origin sends an image to members and consumers about once', async (t) => {
  const { bytes, hash } = await addImage(1);
  const copies = await copiesDuring(t, fleet, async (node) => {
    await node.quiet('images', 'get', '--keep', 'os:1');
    assert.ok(bytes.equals(await node.getBytes(hash)));
  });
  assert.ok(copies < 3, `${copies} copies`);
});

test('VMs that read the same disk in order share it', async (t) => {
  const { bytes } = await addImage(2);
  const copies = await copiesDuring(t, fleet, async (node) => {
    for (let at = 0; at < SIZE; at += MIB) {
      const headers = { range: `bytes=${at}-${at + MIB - 1}` };
      assert.ok(bytes.subarray(at, at + MIB).equals(await node.api('GET', '/images/os/2/content', { headers })));
    }
  });
  assert.ok(copies < 3, `${copies} copies`);
});

test('the files of a folder are shared', async (t) => {
  const folder = join(tempDir(t), 'site');
  const files = Array.from({ length: FILES }, () => randomBytes(SIZE / FILES));
  mkdirSync(folder);
  for (const [i, bytes] of files.entries()) writeFileSync(join(folder, `${i}`), bytes);
  await origin.quiet('add', folder);
  const copies = await copiesDuring(t, fleet, async (node) => {
    const target = tempDir(t);
    await node.quiet('get', 'site', '-o', target);
    for (const [i, bytes] of files.entries()) assert.ok(bytes.equals(readFileSync(join(target, 'site', `${i}`))));
  });
  assert.ok(copies < 3, `${copies} copies`);
});

test('the others finish when a node hangs in the middle of the download', async (t) => {
  const { bytes, hash } = await addImage(3);
  const [hung, others] = [fleet.at(-1), fleet.slice(0, -1)];
  const transfers = await Promise.all(fleet.map((node) => node.startTransfer({ hash })));
  await until('the node has some pieces', async () => (await hung.transfer(transfers.at(-1).id)).bytes_done > MIB);
  hung.freeze(true);
  t.after(() => hung.freeze(false));
  for (const [i, node] of others.entries()) {
    assert.equal((await node.ended(transfers[i].id)).state, 'completed');
    assert.ok(bytes.equals(await node.getBytes(hash)));
  }
});

test('with nine nodes, progress is queried instead of written to the catalogue', { skip: lacking('sqlite3') }, async (t) => {
  for (const node of await startNodes(t, 'gh', OPTIONS)) await admit(origin, node);
  const [slow, watcher] = fleet;
  const keysOf = async (node, prefix) =>
    (await storedEntries(node, 'image-catalogue')).filter(({ key }) => key.toString().startsWith(prefix));
  for (const node of [slow, watcher])
    await until('the catalogue has nine nodes', async () => (await keysOf(node, 'node/')).length === 9);
  await slow.api('PATCH', '/limits', { json: { download_bytes_per_s: 100_000 } });
  await addImage('3.1');
  await origin.api('PUT', '/images/os/3.1/placement', { json: { replicas: 'all' } });
  const untilShown = (what, holds) => until(what, async () => {
    const { items } = await watcher.api('GET', '/images/os/3.1/placement');
    const { progress } = items.find(({ node }) => node === slow.id) ?? {};
    return progress && holds(progress) && progress;
  });

  const first = await untilShown('the download runs', (it) => it.state === 'running' && it.bytes_done > 0);
  await untilShown('it has advanced by 3 %', (it) => it.bytes_done > first.bytes_done + SIZE * 0.03);
  assert.deepEqual(await keysOf(slow, `progress/${slow.id}`), []);

  await slow.api('PATCH', '/limits', { json: { download_bytes_per_s: 0 } });
  await until('the end of the download is written', async () => (await keysOf(watcher, `progress/${slow.id}`)).length === 1);
  assert.equal((await untilShown('it is complete', (it) => it.state === 'completed')).bytes_done, SIZE);
});
