// Every member knows the progress and the savings of the other members' downloads of replicas.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';

import { formCluster, startNodes } from '../lib/cluster.mjs';
import { MIB } from '../lib/disk_image.mjs';
import { until } from '../lib/wait.mjs';

test('a member shows the rollout on a member to which it has no link', async (t) => {
  const [hub, near, far] = await startNodes(t, ['hub', 'near', 'far'],
    { args: ['--transfers.compression=on'] });
  await formCluster([hub, near, far]);
  await near.api('POST', `/peers/${far.id}/ban`);

  const farIn = async (version) => {
    const { status, body } = await near.call('GET', `/api/v1/images/os/${version}/placement`);
    return status === 200 ? body.items.find((it) => it.node === far.id) : undefined;
  };
  const untilFar = (what, version, holds) => until(what, async () => {
    const place = await farIn(version);
    return place?.progress && holds(place.progress) && place.progress;
  });
  async function rollOut(version, parts) {
    await hub.api('PUT', `/images/os/${version}`, { body: Buffer.concat(parts) });
    await hub.api('PUT', `/images/os/${version}/placement`, { json: { replicas: 'all' } });
  }
  const shared = randomBytes(2 * MIB);

  await t.test('a running, a paused and a completed download', async () => {
    await far.api('PATCH', '/limits', { json: { download_bytes_per_s: 20_000 } });
    await rollOut('1', [shared]);
    const running = await untilFar('far has a part', '1', (it) => it.state === 'running' && it.bytes_done > 0);
    assert.ok(running.bytes_done < shared.length);
    const { sources } = await untilFar('far names its source', '1', (it) => it.sources.length > 0);
    assert.deepEqual(sources, [hub.id]);
    assert.match((await near.terminal(['images', 'show', 'os:1'])).screen, /^fetching +far: \d+ %, running, from hub\r$/m);
    assert.equal((await near.api('GET', '/nodes')).items.find((it) => it.id === far.id).linked, false);

    const { id } = (await far.api('GET', '/transfers')).items.find((it) => it.size === shared.length);
    await far.api('PATCH', `/transfers/${id}`, { json: { state: 'paused' } });
    assert.deepEqual((await untilFar('far has paused', '1', (it) => it.state === 'paused')).sources, []);
    await until('near has its replica', async () => (await near.api('GET', '/images')).items[0].replicas.online === 2);
    assert.deepEqual((await near.api('GET', '/images')).items[0].replicas,
      { wanted: 3, online: 2, fetching: 1, refused: 0, short: true, unreadable: false });
    assert.match((await near.succeed(['images', 'show', 'os:1'])).out, /^replicas\t2 of 3\nfetching\tfar: \d+ %, paused$/m);
    await until('status in a pipe reports the shortage', async () =>
      /^near is degraded: .*os:1 has 2 of 3/.test((await near.succeed(['status'])).out));
    const shown = async (command) => (await near.terminal([command])).screen;
    await until('status on a terminal reports a rollout', async () =>
      /^near is healthy\r\n.*^rollout +os:1 has 2 of 3/ms.test(await shown('status')));
    assert.match(await shown('doctor'), /a rollout is running/);

    await far.api('PATCH', '/limits', { json: { download_bytes_per_s: 0 } });
    await far.api('PATCH', `/transfers/${id}`, { json: { state: 'running' } });
    const done = await untilFar('far has a replica', '1', (it) => it.state === 'completed');
    assert.equal(done.bytes_done, shared.length);
  });

  await t.test('the savings of the next version, also after a restart', async () => {
    await rollOut('2', [shared, Buffer.alloc(4 * MIB), Buffer.alloc(2 * MIB, 'a line of text\n')]);
    const reported = await untilFar('far has a replica', '2', (it) => it.state === 'completed');
    const transfer = (await far.api('GET', '/transfers')).items.find((it) => it.size === 8 * MIB);
    for (const field of ['bytes_wire', 'bytes_copied', 'saved_zeros', 'saved_compression']) {
      assert.ok(reported[field] > 0, field);
      assert.equal(reported[field], transfer[field], field);
    }
    assert.match((await near.succeed(['images', 'show', 'os:2'])).out,
      /^saved\t[\d.]+ MiB \([\d.]+ MiB from other versions, [\d.]+ MiB of zeros, [\d.]+ MiB by compression\)$/m);
    await near.stopAndRestart({ samePort: true });
    assert.deepEqual(await untilFar('near has read the catalogue', '2', () => true), reported);
  });

  await t.test('after kill -9, one transfer continues, and the earlier bytes stay counted', async () => {
    const bytes = randomBytes(MIB + 4096);
    await far.api('PATCH', '/limits', { json: { download_bytes_per_s: 50_000 } });
    await rollOut('2.1', [bytes]);
    const before = await untilFar('far has a part', '2.1', (it) => it.bytes_done > 0);
    const { hash } = await hub.api('GET', '/images/os/2.1');
    await far.killAndRestart({ samePort: true });
    await far.api('PATCH', '/limits', { json: { download_bytes_per_s: 100_000 } });
    await untilFar('far reports again', '2.1', (it) => it.bytes_done > before.bytes_done);
    await far.api('PATCH', '/limits', { json: { download_bytes_per_s: 0 } });
    const done = await untilFar('far has a replica', '2.1', (it) => it.state === 'completed');
    const transfers = (await far.api('GET', '/transfers')).items.filter((it) => it.hash === hash);
    assert.equal(transfers.length, 1);
    assert.ok(done.bytes_wire >= before.bytes_wire + transfers[0].bytes_wire, JSON.stringify([before, done]));
  });

  await t.test('a shortage that no rollout can end is degraded on a terminal too', async () => {
    await hub.api('PUT', '/images/os/1/placement', { json: { replicas: 4 } });
    await until('status reports the shortage', async () =>
      /^hub needs attention: .* images: /s.test((await hub.terminal(['status'])).screen));
  });

  await t.test('a failed download has a reason', async () => {
    await far.api('PATCH', '/limits', { json: { download_bytes_per_s: 1000 } });
    await rollOut('3', [randomBytes(3 * MIB)]);
    await until('the failure is reported', async () => {
      const { items } = await far.api('GET', '/transfers');
      for (const { id } of items.filter((it) => it.size === 3 * MIB && it.state === 'running'))
        await far.call('DELETE', `/api/v1/transfers/${id}`);
      return (await farIn('3'))?.progress?.error === 'the transfer was cancelled on this node';
    });
  });
});
