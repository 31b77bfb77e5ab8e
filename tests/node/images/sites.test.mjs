// Nodes with the same label `site` fetch an image from outside about once.
// tests/sim/transfers/test_sites.c has the failures of neighbours, and exact bounds.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';

import { admit, formCluster, startNode, untilLinked } from '../lib/cluster.mjs';
import { MIB } from '../lib/disk_image.mjs';
import { releasedPrograms } from '../lib/released.mjs';
import { until } from '../lib/wait.mjs';

const SIZE = 6 * MIB;
const READ = 65536;
const CROSS_SITE = 'firn_transfer_cross_site_bytes_total';

test('a site fetches an image from outside about once', async (t) => {
  const start = (name, args, options) => startNode(t, { name, args, discovery: ['exchange'], ...options });
  const [origin, ...site] = await Promise.all([start('origin', ['--limits.upload=2MiB', '--cluster.max_feature_level=3']),
    ...['a', 'b', 'c'].map((name) => start(name, ['--node.labels=site=oslo']))]);
  const [a, b, c] = site;
  await formCluster([origin, ...site]);
  const untilKnown = (count) => until('the nodes know their site', async () =>
    (await Promise.all(site.map((node) => node.topology())))
      .every(({ nodes }) => nodes.filter((it) => it.site === 'oslo').length === count));
  await untilKnown(3);
  for (const node of site) await untilLinked(origin, node);

  const crossed = async (nodes) =>
    (await Promise.all(nodes.map((node) => node.metric(CROSS_SITE)))).reduce((sum, n) => sum + n);
  // The result is the number of copies that `nodes` receive from outside while `fetch` runs.
  async function copiesDuring(nodes, fetch) {
    const before = await crossed(nodes);
    await fetch();
    const copies = (await crossed(nodes) - before) / SIZE;
    t.diagnostic(`${copies.toFixed(2)} copies`);
    return copies;
  }
  async function addFile() {
    const bytes = randomBytes(SIZE);
    return { bytes, hash: (await origin.addBytes(bytes)).hash };
  }
  const assertHas = async (node, { hash, bytes }) => assert.ok(bytes.equals(await node.getBytes(hash)));

  await t.test('replicas', async () => {
    const file = await addFile();
    await origin.api('PUT', '/images/os/1', { json: { hash: file.hash } });
    const copies = await copiesDuring(site, async () => {
      await origin.api('PUT', '/images/os/1/placement', { json: { replicas: 'all' } });
      await until('all have their replicas', async () =>
        (await origin.api('GET', '/images')).items[0].replicas.online === 4);
    });
    assert.ok(copies >= 1 && copies < 2, `${copies} copies`);
    for (const node of site) await assertHas(node, file);
    assert.equal(await origin.metric(CROSS_SITE), 0);
  });

  await t.test('the same short reads on every node, and then a read of the whole disk', async () => {
    const { hash, bytes } = await addFile();
    await origin.api('PUT', '/images/os/2', { json: { hash } });
    await until('all know the image', async () =>
      (await Promise.all(site.map((node) => node.call('GET', '/api/v1/images/os/2')))).every((r) => r.status === 200));
    const copies = await copiesDuring(site, () => Promise.all(site.map(async (node) => {
      const read = (headers) => node.api('GET', '/images/os/2/content', { headers });
      for (let i = 1; i <= 32; i++) {
        const at = i * 37 * READ % SIZE;
        assert.ok(bytes.subarray(at, at + READ).equals(await read({ range: `bytes=${at}-${at + READ - 1}` })));
      }
      assert.ok(bytes.equals(await read({})));
    })));
    assert.ok(copies >= 1 && copies < 2, `${copies} copies`);
  });

  const old = releasedPrograms('0.3.0');
  await t.test('a neighbour of 0.3.0 serves what it has', { skip: old.skip }, async () => {
    const released = await admit(origin, await start('old', ['--node.labels=site=oslo'], { program: old.firnd }));
    await untilKnown(4);
    const file = await addFile();
    await released.fetch({ hash: file.hash, peers: [origin.peer] });
    const copies = await copiesDuring([a], () => a.fetch({ hash: file.hash, peers: [origin.peer] }));
    assert.ok(copies < 0.9, `${copies} copies`);
    await assertHas(a, file);
  });

  await t.test('a neighbour that stalls blocks no download', async () => {
    const file = await addFile();
    const transfers = await Promise.all(site.map((node) => node.startTransfer({ hash: file.hash })));
    await until('c has a part', async () => (await c.transfer(transfers[2].id)).bytes_done > MIB / 2);
    c.freeze(true);
    try {
      for (const [i, node] of [a, b].entries()) {
        assert.equal((await node.ended(transfers[i].id)).state, 'completed');
        await assertHas(node, file);
      }
    } finally {
      c.freeze(false);
    }
  });
});
