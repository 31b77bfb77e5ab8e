// A virtual machine whose disk is an image that its host does not have yet: qemu
// reads it over HTTP from the local node, which fetches what is read.
//
// GUEST is the folder of tests/images/guest. tests/images/boot runs these tests
// with VM_BYTES, which the guest reads, and VM_OUTAGE, seconds without a source,
// as large as users would have them.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as pass } from 'node:timers/promises';

import { writeRandom } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { expected, Guest, guestMissing, scatter } from '../lib/guest.mjs';
import { lacking } from '../lib/installed.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { tempDir } from '../lib/scope.mjs';
import { isBenchmark, record } from '../lib/speed.mjs';
import { storedEntries, untilValuesStored } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const MB = 1e6;
const SIZE = 256 << 20;
const BYTES = Number(process.env.VM_BYTES ?? 20 * MB);
const OUTAGE = Number(process.env.VM_OUTAGE ?? 8);
const RATE = 20; // Mbit/s, each way
const LINK = { delay: 10, rate: RATE, buffer: 200 };

const skip = netnsMissing() || guestMissing();

/** A node that has a disk, and a host that lacks it, connected by a slow link. */
async function site(t, disk) {
  const a = await Netns.create(t, 'provider');
  const b = await Netns.create(t, 'host');
  await Netns.wan(a, b, LINK);
  const [provider, host] = await Promise.all(
    [a, b].map((ns) => Firnd.start(t, { ns, cluster: 'vm' })));
  const { hash } = await provider.addFile(disk);
  await provider.api('PUT', '/images/vm/1', { json: { hash } });
  await host.connect(provider.peerInNetwork);
  await until('the host knows the image', async () =>
    (await host.api('GET', '/images')).items.length === 1);
  const boot = (reads, node = host) => Guest.start(t, {
    ns: node === host ? b : a,
    reads,
    disk: `file.driver=http,file.url=${node.url('/api/v1/images/vm/1/disk')},` +
      'file.timeout=600,file.readahead=0,format=raw,readonly=on',
  });
  return { provider, host, hash, boot };
}

/** A disk, and the parts of it that guests read. */
function makeDisk(t) {
  const disk = writeRandom(join(tempDir(t), 'disk'), SIZE);
  const reads = scatter({ size: SIZE, bytes: isBenchmark ? BYTES : BYTES / 4,
    piece: 256 << 10, readers: 4 });
  return { disk, reads };
}

/** Boots a guest on the host that lacks the disk. A benchmark compares the times with
 * those of the link, and of a guest that has the file itself. */
async function bootThere(t, { host, hash, boot }, { disk, reads }, label) {
  const remote = await boot(reads).ended;
  assert.deepEqual(remote.sums, expected(disk, reads));
  if (!isBenchmark) return;
  const { held_bytes: held } = await host.status(hash);
  const local = await Guest.start(t,
    { reads, disk: `file=${disk},format=raw,readonly=on` }).ended;
  const link = reads.bytes * 8 / (RATE * MB);
  const s = (n) => n.toFixed(1);
  t.diagnostic(`local: ${s(local.seconds)} s, reading ${s(local.reading)} s; ` +
    `over the link: ${s(remote.seconds)} s, reading ${s(remote.reading)} s, ` +
    `of which the link needs ${s(link)} s; ${s(reads.bytes / MB)} MB read, ` +
    `${s(held / MB)} MB fetched`);
  record(`${label}: reading / time of the link`, remote.reading / link);
  // Its kernel starts meanwhile, which takes longer on a busy machine.
  record('boot / (1.3 times the link + 2 local boots)',
    remote.seconds / (1.3 * link + 2 * local.seconds));
}

test('the first guest reads its disk over a slow link', { skip }, async (t) => {
  const here = makeDisk(t);
  await bootThere(t, await site(t, here.disk), here, 'first guest');
});

test('the next guest boots with the boot profile of the first', { skip: skip || lacking('sqlite3') }, async (t) => {
  const here = makeDisk(t);
  const there = await site(t, here.disk);
  const { provider, host, boot } = there;
  assert.deepEqual((await boot(here.reads, provider).ended).sums,
    expected(here.disk, here.reads));
  await until('the host has the boot profile', async () =>
    (await storedEntries(host, 'image-catalogue')).some(({ key }) => `${key}`.startsWith('boot/')));
  await untilValuesStored(host, 'image-catalogue');
  await bootThere(t, there, here, 'next guest');
});

test('a guest continues when its source comes back online', { skip }, async (t) => {
  // The host fetches the disk while the guest boots, and must not finish before a slow guest reads.
  const size = 2 * SIZE;
  const disk = writeRandom(join(tempDir(t), 'disk'), size);
  const reads = scatter({ size, bytes: BYTES, piece: 128 << 10,
    readers: 4 });
  const { provider, host, hash, boot } = await site(t, disk);
  const guest = boot(reads);
  await guest.untilReading();
  const { held_bytes: before } = await host.status(hash);
  await until('some has come', async () =>
    (await host.status(hash)).held_bytes > before + MB);
  await provider.stop();
  await pass(OUTAGE * 1000);
  assert.ok(guest.isRunning, guest.console + guest.errors);
  assert.ok(!guest.console.includes('has read'), 'it was not done before');
  await provider.restart({ samePort: true });
  const { sums } = await guest.ended;
  assert.deepEqual(sums, expected(disk, reads));
  assert.doesNotMatch(guest.console + guest.errors, /error/i);
});
