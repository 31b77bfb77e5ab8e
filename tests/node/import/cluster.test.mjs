// Imports in a cluster: the origin is read once, whatever happens to the node that reads it.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { addMember, startCluster } from '../lib/cluster.mjs';
import { noise, writeFiles } from '../lib/content.mjs';
import {
  LISTED, noNginx, startImport, startNginx, sum, untilEnded, untilPhase, untilTransfer, xz,
} from '../lib/imports.mjs';
import { lacking } from '../lib/installed.mjs';
import { leaderOf, untilSaved } from '../lib/kv.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

/** Wait until every import has completed, and return the transfers. */
async function completed(nodes, started) {
  const ended = await Promise.all(nodes.map((node, i) => untilEnded(node, started[i])));
  for (const transfer of ended) assert.equal(transfer.state, 'completed', transfer.error?.detail);
  assert.equal(new Set(ended.map((transfer) => transfer.hash)).size, 1);
  return ended;
}

const untilDownloading = (node, { id }) =>
  untilTransfer(node, id, 'bytes arrive', (transfer) => transfer.bytes_done > 0);

test('five nodes share the download of an image', { skip: noNginx || lacking('xz') }, async (t) => {
  const [nginx, nodes] = await Promise.all([startNginx(t, { rate: 20_000 }),
    startCluster(t, 5, { options: { args: [LISTED, '--import.lease=10m'] } })]);
  const data = noise(4_000_000);
  const base = xz(Buffer.concat([data, Buffer.alloc(8 << 20)]));

  /** Each name gets different content. Below `slow/`, a download takes minutes until it is
   * resumed. */
  function publish(name) {
    const file = Buffer.concat([base, xz(name)]);
    const copies = async () => (await nginx.responses(name))
      .reduce((bytes, response) => bytes + response.bytes, 0) / file.length;
    return { url: nginx.put(name, file), slow: nginx.url(`slow/${name}`), checksum: sum(file), copies };
  }

  /** Start the import on `first`, and then on the other nodes, which wait for it. */
  async function startBehind(first, image, json, jsonOfOthers = json) {
    const own = await startImport(first, image, json);
    await untilDownloading(first, own);
    const started = await Promise.all(nodes.map((node) =>
      (node === first ? own : startImport(node, image, jsonOfOthers))));
    for (const [i, node] of nodes.entries()) {
      if (node !== first)
        assert.equal((await untilPhase(node, started[i], 'waiting')).import.waiting_for, first.id);
    }
    return { own, started };
  }

  await t.test('at once', async () => {
    const { url, checksum, copies } = publish('once.raw.xz');
    const started = await Promise.all(nodes.map((node) => startImport(node, 'once/1', { url, checksum })));
    const [{ hash }] = await completed(nodes, started);
    assert.equal(await copies(), 1);
    for (const node of nodes) {
      const image = await until('the node has the version', async () => {
        const { status, body } = await node.call('GET', '/api/v1/images/once/1');
        return status === 200 && body;
      });
      assert.deepEqual([image.hash, image.conflict, image.state, image.origin.checksum],
        [hash, false, 'complete', checksum]);
    }
  });

  await t.test('and each of them names the files that were dropped from an archive', async () => {
    const cwd = writeFiles(tempDir(t), { 'disk.raw': data.subarray(0, 4096), vmlinux: 'kernel' });
    const file = execFileSync('tar', ['cf', '-', 'disk.raw', 'vmlinux'], { cwd });
    const json = { url: nginx.put('micro.tar', file), checksum: sum(file) };
    const started = await Promise.all(nodes.map((node, i) => startImport(node, `micro/${i}`, json)));
    for (const transfer of await completed(nodes, started)) assert.match(transfer.import.note, /dropped .*"vmlinux"/);
    assert.equal((await nginx.responses('micro.tar')).length, 1);
  });

  await t.test('also if the leader downloads, is killed, and restarts within its lease', async () => {
    const { slow, checksum, copies } = publish('killed.raw.xz');
    const first = await leaderOf(nodes);
    const { started } = await startBehind(first, 'killed/1', { url: slow, checksum });
    await first.killAndRestart({ samePort: true });
    await completed(nodes, started);
    const sent = await copies();
    assert.ok(sent <= 1.05, `${sent} copies`);
  });

  await t.test('also without a checksum, for a plain file', async () => {
    const { slow, copies } = publish('plain.xz');
    const { own, started } = await startBehind(nodes[1], undefined, { url: slow });
    await nodes[1].stopAndRestart({ samePort: true });
    const [{ import: { checksum } }] = await completed(nodes, started);
    assert.equal(checksum, (await untilEnded(nodes[1], own)).import.checksum);
    assert.ok(await copies() <= 1.05);
  });

  await t.test('another node takes over from a cancelled import', async () => {
    const { url, slow, checksum, copies } = publish('cancelled.raw.xz');
    const { own, started } = await startBehind(nodes[0], 'cancelled/1', { url: slow, checksum },
      { url, checksum });
    const { items } = await nodes[0].api('GET', '/cluster/kv?prefix=firn/imports/');
    assert.deepEqual(items, []);
    await nodes[0].api('DELETE', `/transfers/${own.id}`);
    await completed(nodes.slice(1), started.slice(1));
    assert.ok(await copies() < 2);
  });

  await t.test('a result that no node has any more is downloaded again', async () => {
    const { url, checksum, copies } = publish('removed.xz');
    const [{ hash }] = await completed([nodes[0]], [await startImport(nodes[0], undefined, { url, checksum })]);
    await nodes[0].api('DELETE', `/blobs/${hash}?force=true`);
    await completed([nodes[1]], [await startImport(nodes[1], undefined, { url, checksum })]);
    assert.equal(await copies(), 2);
  });

  await t.test('options that change the result are not shared', async () => {
    const { url, checksum } = publish('options.xz');
    const sizes = [];
    for (const [i, unpack] of [true, false].entries())
      sizes.push((await untilEnded(nodes[i], await startImport(nodes[i], undefined, { url, checksum, unpack }))).size);
    assert.deepEqual(sizes, [data.length + (8 << 20) + 'options.xz'.length, base.length + xz('options.xz').length]);
  });
});

test('a node downloads by itself after the lease of a lost node, and without a majority',
  { skip: noNginx }, async (t) => {
    const [nginx, [voter, other]] = await Promise.all([startNginx(t),
      startCluster(t, 2, { options: { args: [LISTED, '--import.lease=3s'] } })]);
    const file = noise(8_000_000);
    const json = { url: nginx.put('file', file), checksum: sum(file) };
    await untilDownloading(other, await startImport(other, undefined, { ...json, max_bps: 1000 }));
    await other.kill9();
    await completed([voter], [await startImport(voter, undefined, json)]);

    await voter.kill9();
    await other.restart({ samePort: true });
    await completed([other], [await startImport(other, 'alone/1', { url: nginx.put('alone', 'a disk') })]);
  });

test('a member reads an imported version, and learns no credentials', { skip: noNginx }, async (t) => {
  const nginx = await startNginx(t);
  const [other] = await startCluster(t, 1);
  const node = await addMember(t, other, { args: [LISTED] });
  const url = nginx.put('disk.raw', 'a disk');
  const json = { url: `${url.replace('//', '//user:hunter2@')}?sig=hunter2`, checksum: sum('a disk') };
  const token = await other.newToken('ci', 'operator');
  const started = await other.api('POST', `/nodes/${node.id}/api/v1/images/disk/1/import`,
    { json, headers: { authorization: `Bearer ${token}` } });
  const [{ hash }] = await completed([node], [started]);
  await until('the other member has the version', async () =>
    (await other.call('GET', '/api/v1/images/disk/1')).status === 200);
  assert.equal((await other.api('GET', '/images/disk/1')).origin.url, url);
  assert.equal(String(await other.api('GET', '/images/disk/1/disk')), 'a disk');

  // The API hides the record of the import, so the test reads the member's saved keys.
  await untilSaved(other, hash);
  const keys = readFileSync(join(other.dir, 'raft/state'), 'latin1');
  assert.match(keys, /firn\/imports\//);
  assert.doesNotMatch(keys, /hunter2/);
});
