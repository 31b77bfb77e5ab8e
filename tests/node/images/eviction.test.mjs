// The cache of a hypervisor: a finished VM releases its image at once, and an idle VM keeps its own.

import assert from 'node:assert/strict';
import { realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { admit, formCluster } from '../lib/cluster.mjs';
import { CMD, NbdClient, startWithNbd } from '../lib/nbd.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const MIB = 1 << 20;

const isStored = async (node, { hash }) => (await node.call('GET', `/api/v1/blobs/${hash}/status`)).body.state === 'complete';
const holdsOf = async (node, { hash }) => (await node.api('GET', `/blobs/${hash}/holds`)).holds.map(({ kind }) => kind);

test('a consumer with space for three images', async (t) => {
  const dir = tempDir(t);
  const startHost = (quota, ...args) => startWithNbd(t, { dir, cluster: '', args: [`--store.quota=${quota}`, ...args] });
  const member = await startWithNbd(t, { cluster: '' });
  let host = await startHost('3584KiB');
  await formCluster([member]);
  await admit(member, host, '--consumer');
  const images = [];
  for (let i = 0; i < 32; i++) images.push(await member.addImage(`image${i}:1`, MIB));
  await until('the host has the catalogue', async () => (await host.api('GET', '/images')).items.length === images.length);
  const [idle, overHttp, ...short] = images;
  const boot = async ({ ref, bytes }) => {
    const vm = await NbdClient.open(t, host.socket, ref);
    assert.ok(bytes.equals(await vm.read(0, MIB)), ref);
    return vm;
  };
  const untilCached = (image) => until('the image is only cached', async () => `${await holdsOf(host, image)}` === 'cache');
  await boot(idle);

  await t.test('runs 30 short VMs beside an idle one', async () => {
    for (const image of short) (await boot(image)).send(CMD.disconnect, 0, 0);
    assert.ok(await isStored(host, idle));
    assert.deepEqual(await holdsOf(host, idle), ['use']);
    await untilCached(short.at(-1));
  });

  await t.test('runs them from overlays that are deleted without being unregistered', async () => {
    const pool = realpathSync(tempDir(t));
    for (const image of short.slice(-6)) {
      const file = join(pool, image.hash);
      await until('the host knows the replica', async () =>
        (await host.call('GET', `/api/v1/docs/image-catalogue/entries/copy/${image.ref.replace(':', '/')}/${member.id}/`)).status === 200);
      writeFileSync(file, 'an overlay');
      await host.succeed(['images', 'overlay', '--register', '--temporary', image.ref, file]);
      (await boot(image)).send(CMD.disconnect, 0, 0);
      rmSync(file);
    }
    await untilCached(short.at(-1));
  });

  await t.test('does not report the disk of the idle VM as free space', async () => {
    const { in_use: inUse, free, quota } = await host.api('GET', '/storage');
    assert.deepEqual(inUse, { cache: MIB, partial: 0 });
    assert.ok(free <= quota - MIB, `${free} bytes are free`);
    await until('the other disks count as free', async () => (await host.api('GET', '/storage')).free > 2 * MIB);
    assert.match((await host.cli(['status'])).out, /1\.00? MiB of that is in use by VMs/);
  });

  await t.test('keeps that disk after another VM has used it under its hash', async () => {
    const vm = await boot({ ...idle, ref: `${idle.ref}@${idle.hash}` });
    vm.send(CMD.disconnect, 0, 0);
    (await boot(short.at(-1))).send(CMD.disconnect, 0, 0);
    await untilCached(short.at(-1));
    assert.deepEqual(await holdsOf(host, idle), ['use']);
  });

  await t.test('keeps the disks of idle VMs through failed starts and restarts above its quota', async () => {
    await host.api('GET', `/images/image1/1/disk?hash=${overHttp.hash}`);
    await until('the disk is complete', () => isStored(host, overHttp));
    await until('the registrations end', async () => (await host.api('GET', '/overlays')).items.length === 0);
    await host.stop();
    await member.stop();
    // The first start fails while the node opens, and the second before the holds are loaded.
    await assert.rejects(startHost('1MiB', '--p2p.stun=127.0.0.1:port'), /before it was ready/);
    await assert.rejects(startHost('1MiB', '--nbd.listen=unix:/dev/null/nbd'), /before it was ready/);
    for (const end of ['kill9', 'stop', 'stop']) {
      host = await startHost('1MiB');
      await until('the cache is evicted', async () => !await isStored(host, short.at(-1)));
      await host.api('POST', '/storage/prune');
      assert.ok(await isStored(host, idle) && await isStored(host, overHttp));
      await host[end]();
    }
  });
});
