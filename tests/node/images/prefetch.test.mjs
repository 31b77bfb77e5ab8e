// A consumer learns which image is booted after which, and prefetches it.

import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { admit, formCluster, startNode, untilLinked } from '../lib/cluster.mjs';
import { NbdClient, startWithNbd } from '../lib/nbd.mjs';
import { until } from '../lib/wait.mjs';

test('prefetching survives a restart, a crash and new versions', async (t) => {
  const member = await startNode(t);
  await formCluster([member]);
  const host = await admit(member, await startNode(t, { args: ['--images.prefetch=true'] }), '--consumer');
  const file = join(host.dir, 'boot-sequences');

  const untilResolved = (ref, { hash }) => until(`the host resolves ${ref}`, async () =>
    (await host.call('GET', `/api/v1/images/${ref.replace(':', '/')}`)).body.hash === hash);
  const add = async (ref, channel) => {
    const image = await member.addImage(ref);
    await untilResolved(ref, image);
    if (channel) {
      await member.succeed(['images', 'promote', ref, channel]);
      await untilResolved(ref.replace(/:.*/, `:${channel}`), image);
    }
    return image;
  };
  const boot = ({ ref }) => host.api('GET', `/images/${ref.replace(':', '/')}/disk`, { headers: { range: 'bytes=0-511' } });
  const isLocal = async ({ hash }) => (await host.api('GET', '/blobs')).items.some((it) => it.hash === hash && it.state === 'complete');
  const bootAll = async (version) => {
    await boot(await add(`db:${version}`));
    await boot(await add(`app:${version}`, 'stable'));
    await boot(await add(`web:${version}`));
  };

  await bootAll(1);
  await host.stopAndRestart({ samePort: true });
  await bootAll(2);
  await bootAll(3);
  await until('the sequences are saved', () => existsSync(file) && /^app web \S+ 3$/m.test(readFileSync(file, 'utf8')));
  await host.killAndRestart({ samePort: true });
  await untilLinked(member, host);

  const [stable, untested, web] = [await add('app:4', 'stable'), await add('app:5'), await add('web:4')];
  await boot(await add('db:4'));
  await until('the version of the channel is prefetched', () => isLocal(stable));
  assert.deepEqual([await isLocal(untested), await isLocal(web)], [false, false]);
  await boot(stable);
  await until('the latest version is prefetched', () => isLocal(web));
  assert.equal(await host.metric('firn_image_prefetches_total{result="used"}'), 1);

  await host.stop();
  writeFileSync(file, 'damaged');
  await host.restart({ samePort: true });
  await host.untilLogged(/boot-sequences/);
  assert.deepEqual(await boot(web), web.bytes.subarray(0, 512));
});

test('a start counts as a boot, and the reads of a running VM do not', async (t) => {
  const node = await startWithNbd(t);
  const images = {};
  for (const name of ['http', 'nbd', 'mount', 'running', 'probed', 'last']) images[name] = await node.addImage(`${name}:1`);
  const read = (name, offset, method = 'GET') =>
    node.call(method, `/api/v1/images/${name}/1/disk?hash=${images[name].hash}`, { headers: { range: `bytes=${offset}-${offset + 511}` } });

  // The VMs that have been running on these images do not hide the later starts.
  for (const name of ['mount', 'nbd', 'http']) await read(name, 4096);
  await read('http', 0);
  await read('running', 4096);
  await read('probed', 0, 'HEAD');
  const connection = await NbdClient.open(t, node.socket, 'nbd:1');
  await connection.read(4096, 512);
  await read('http', 0);
  await node.api('PUT', `/images/mount/1/open?hash=${images.mount.hash}&client=mount`);
  await read('mount', 4096);
  await connection.read(8192, 512);
  await read('last', 0);

  await node.stop();
  const sequences = readFileSync(join(node.dir, 'boot-sequences'), 'utf8').trim().split('\n').slice(1);
  assert.deepEqual(sequences, ['http nbd latest 1', 'nbd mount latest 1', 'mount last latest 1']);
});
