// Nodes with the same label `site` fetch an image from outside about once, and fail together.
// tests/sim/transfers/test_sites.c has the failures of neighbours, and exact bounds.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { lines } from '../lib/cli.mjs';
import { admit, formCluster, startCluster, startNode, untilLinked } from '../lib/cluster.mjs';
import { configHelpers } from '../lib/configs.mjs';
import { Contract } from '../lib/contract.mjs';
import { MIB } from '../lib/disk_image.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const SIZE = 6 * MIB;
const READ = 65536;
const CROSS_SITE = 'firn_transfer_cross_site_bytes_total';

test('a site fetches an image from outside about once', async (t) => {
  const start = (name, args) => startNode(t, { name, args, discovery: ['exchange'] });
  const [origin, ...site] = await Promise.all([start('origin', ['--limits.upload=2MiB']),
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
    await origin.listUnreplicated('os:1', file.hash, SIZE);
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
    await origin.listUnreplicated('os:2', hash, SIZE);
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

  await t.test('a folder that a neighbour has', async (sub) => {
    const folder = join(tempDir(sub), 'pages');
    mkdirSync(folder);
    for (let i = 0; i < 48; i++) writeFileSync(join(folder, `${i}`), randomBytes(SIZE / 48));
    await origin.quiet('add', folder);
    const get = (node) => node.quiet('get', 'pages', '-o', join(tempDir(sub), 'pages'));
    await get(a);
    const copies = await copiesDuring([b], () => get(b));
    assert.ok(copies < 0.2, `${copies} copies`);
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

test('consumers that do not know each other share an image, in a swarm and in a site', async (t) => {
  const start = (...args) => startNode(t, { args, discovery: ['exchange'] });
  const [origin, ...hosts] = await Promise.all([start('--limits.upload=3MiB'), start(), start(), start(), start(),
    start('--node.labels=site=oslo'), start('--node.labels=site=oslo')]);
  await formCluster([origin]);
  for (const host of hosts) await admit(origin, host, '--consumer');
  const sent = () => origin.metric('firn_transfer_bytes_total{direction="out",kind="verified"}');

  // Two nodes are too few for a swarm.
  for (const [nodes, limit] of [[hosts.slice(0, 4), 2.5], [hosts.slice(4), 1.7]]) {
    const bytes = randomBytes(SIZE);
    const { hash } = await origin.addBytes(bytes);
    const before = await sent();
    await Promise.all(nodes.map((node) => node.fetch({ hash })));
    const copies = (await sent() - before) / SIZE;
    t.diagnostic(`${copies.toFixed(2)} copies`);
    assert.ok(copies < limit, `${copies} copies for ${nodes.length} nodes`);
    for (const node of nodes) assert.ok(bytes.equals(await node.getBytes(hash)));
  }
});

test('a cluster that began in one site comes to survive the loss of that site', async (t) => {
  const optionsOf = (site) => ({ discovery: ['exchange'], args: [`--node.labels=site=${site}`, '--cluster.replace_after=3s'] });
  const home = await startCluster(t, 3, { options: optionsOf('home') });
  const [a] = home;
  const sites = async () => (await a.api('GET', '/cluster/sites')).items;
  const findings = async () => lines((await a.cli(['doctor', '--json'])).out)
    .filter(({ check }) => check === 'sites').map(({ verdict, text }) => `${verdict}: ${text}`).join('\n');
  async function spreadAfter(ref, ...args) {
    await a.succeed(['images', 'copies', ref, ...args]);
    return (await a.api('GET', `/images/${ref.replace(':', '/')}/placement`)).spread;
  }
  await a.addImage('os:1', 10);
  await configHelpers(t).put(a, 'web', { a: '1' });
  const [alone] = await until('the replicas are reported', async () => {
    const items = await sites();
    return items[0]?.members === 3 && items[0].lost_configs.count === 1 && items[0].lost_images.count === 1 && items;
  });
  new Contract().checkData('Site', alone);
  assert.deepEqual(alone, { name: 'home', members: 3, voters: 3, loses_majority: true,
    lost_images: { count: 1, names: ['os:1'] }, lost_configs: { count: 1, names: ['web'] } });
  assert.equal(await findings(), '');
  await a.api('DELETE', '/configs/web');
  assert.equal(await spreadAfter('os:1', '2', '--spread', ''), null);

  const far = [];
  for (const site of ['x', 'y']) far.push(await admit(a, await startNode(t, optionsOf(site))));
  await until('each site has one voter', async () => (await sites()).map(({ voters }) => voters).join() === '1,1,1');
  await a.addImage('spread:1', 12);
  await until('the second default replica is in another site', async () => (await a.api('GET', '/images/spread/1/placement'))
    .items.some(({ state, labels }) => state === 'kept' && labels.site !== 'home'));
  await a.addUnreplicatedImage('os:2', 11);
  assert.match(await until('the new image has a replica', async () => /os:2/.test(await findings()) && findings()),
    /^warn: the loss of the site home would cost all replicas of \d images? \(.*os:2\)$/);
  assert.equal(await spreadAfter('os:1', '2'), null, 'an existing policy keeps its placement');
  assert.equal(await spreadAfter('os:1', '2', '--spread', 'site'), 'site');
  assert.equal(await spreadAfter('os:2', '2'), 'site');
  await until('no site is indispensable', async () => /^ok: .* survive the loss of any one of the 3 sites$/.test(await findings()));

  await Promise.all(home.map((node) => node.kill9()));
  await until('a write succeeds', async () => (await far[0].cli(['kv', 'set', 'k', 'v'])).code === 0);
});
