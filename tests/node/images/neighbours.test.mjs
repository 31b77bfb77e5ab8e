// Downloads of consumers that have no label `site`: from a neighbour, despite a neighbour, and beside rollouts.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { untilLinked, untilVoters } from '../lib/cluster.mjs';
import { Deployment } from '../lib/deployment.mjs';
import { NbdClient } from '../lib/nbd.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { isBenchmark, timed } from '../lib/speed.mjs';
import { until } from '../lib/wait.mjs';

const SIZE = 8 << 20;
const scope = fileScope();
let site;
let holder;
let getter;

before(async () => {
  site = await Deployment.start(scope, { args: ['--transfers.max_concurrent=2'] });
  [holder, getter] = site.consumers;
});

async function limitUploads(t, nodes, rate) {
  const set = (value) => Promise.all(nodes.map((node) => node.succeed(['limits', '--upload', value])));
  await set(rate);
  t.after(() => set('none'));
}

/** Adds NAME:1, which the first member and the `holders` then have. */
async function addImage(name, ...holders) {
  const [content, file] = [randomBytes(SIZE), join(tempDir(scope), 'disk.raw')];
  writeFileSync(file, content);
  await site.remote(site.members[0]).succeed(['images', 'add', `${name}:1`, file, '--copies', '1']);
  for (const node of site.consumers)
    await until('the consumer lists the image', async () => (await node.call('GET', `/api/v1/images/${name}/1`)).status === 200);
  const { hash } = await getter.api('GET', `/images/${name}/1`);
  for (const node of holders) {
    await node.fetch({ hash });
    await until('the member knows the holder', async () =>
      JSON.stringify(await site.members[0].api('GET', `/blobs/${hash}/providers`)).includes(node.id));
  }
  return { hash, content };
}

const openDisk = (t, name) => NbdClient.open(t, getter.nbd(name).split('socket=')[1], name);

async function assertFromNeighbour(t, hash) {
  await limitUploads(t, site.members, '50KB/s');
  const { sources } = await getter.fetch({ hash });
  assert.ok(sources.find(({ peer }) => peer === holder.id)?.bytes > SIZE / 2, JSON.stringify(sources));
}

test('a consumer uses the copy of its neighbour', async (t) => {
  await assertFromNeighbour(t, (await addImage('web', holder)).hash);
});

test('it does so after the members have restarted, and lost the announcement', async (t) => {
  const { hash } = await addImage('db', holder);
  await Promise.all(site.members.map((member) => member.stopAndRestart()));
  await untilVoters([...site.members, ...site.consumers], site.members.length);
  for (const member of site.members) await untilLinked(member, ...site.consumers);
  await assertFromNeighbour(t, hash);
});

test('a neighbour that claims an image and does not deliver it blocks nothing', async (t) => {
  const [file, disk, rolled, frozen] = await Promise.all(['file', 'disk', 'rolled', 'frozen'].map((name) => addImage(name, holder)));
  await limitUploads(t, [holder], '1KB/s');
  await limitUploads(t, site.members, '4MiB/s');
  const measure = (work) => timed('download of 2 s beside a false claim, ms', work);

  await t.test('a download', async () => {
    const { sources } = await measure(() => getter.fetch({ hash: file.hash }));
    assert.ok(sources.some(({ peer }) => peer === holder.id));
  });

  await t.test('the reads of a VM', () => measure(async () => {
    const [client, step] = [await openDisk(t, 'disk:1'), 128 << 10];
    for (let at = SIZE - step; at >= 0; at -= step)
      assert.ok((await client.read(at, step)).equals(disk.content.subarray(at, at + step)));
  }));

  // On a busy machine, the rollout may fall to its lowest rate. sim/transfers/false_claims always covers it.
  if (isBenchmark) await t.test('a background rollout', async () => {
    await site.job.succeed(['images', 'promote', 'rolled:1', 'stable']);
    await site.job.succeed(['images', 'rollout', 'rolled:stable', '--where', 'role=hv', '--background']);
    await measure(() => until('the rollout has ended', async () =>
      (await getter.api('GET', '/transfers')).items.some(({ hash, state }) => hash === rolled.hash && state === 'completed')));
  });

  await t.test('a download while the neighbour hangs', async () => {
    holder.freeze(true);
    await measure(() => getter.fetch({ hash: frozen.hash })).finally(() => holder.freeze(false));
  });
});

test('a VM reads its disk while transfers of low priority occupy all places', async (t) => {
  const [disk, ...others] = await Promise.all(['boot', 'a', 'b', 'c'].map((name) => addImage(name)));
  for (const { hash } of others) await getter.startTransfer({ hash, priority: 'low', max_bps: 20_000 });
  const states = async () => (await getter.api('GET', '/transfers')).items
    .filter((transfer) => others.some(({ hash }) => hash === transfer.hash)).map(({ state }) => state).sort().join();
  await until('the places are occupied', async () => await states() === 'queued,running,running');
  assert.ok((await (await openDisk(t, 'boot:1')).read(0, 4096)).equals(disk.content.subarray(0, 4096)));
  assert.equal(await states(), 'queued,running,running');
});
