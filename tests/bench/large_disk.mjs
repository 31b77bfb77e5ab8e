// A sparse disk of 500 GiB with little data: add and transfer, again after a change of 1 %, and `cp`.

import { randomBytes, randomInt } from 'node:crypto';
import { closeSync, ftruncateSync, openSync, rmSync, writeSync } from 'node:fs';
import { join } from 'node:path';

import { peakBytes } from '../node/lib/proc.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { until } from '../node/lib/wait.mjs';
import { startService } from './client.mjs';
import { checkEqual, command, inTurn, median, MB, MiB, spread, table, warmMemory } from './runs.mjs';

const SIZE = 500 * 1024 * MiB;
const BLOCK = 4096;
const EXTENT = 16 * MiB;
const CHANGE = 41 * BLOCK; // in each extent
const STEPS = ['add', 'transfer', 'add after a change of 1 %', 'transfer after that change'];

function writeRandomAt(fd, offsets, length) {
  for (const offset of offsets) writeSync(fd, randomBytes(length), 0, length, offset);
  closeSync(fd);
}

/** Writes both versions. As in a file system, the extents are aligned to 4 KiB only. */
async function writeDisks([first, second], dataBytes) {
  const count = Math.ceil(dataBytes / EXTENT);
  const stride = Math.floor(SIZE / count / BLOCK);
  const extents = Array.from({ length: count }, (_, i) =>
    (i * stride + randomInt(stride - EXTENT / BLOCK)) * BLOCK);
  const fd = openSync(first, 'wx');
  ftruncateSync(fd, SIZE);
  writeRandomAt(fd, extents, EXTENT);
  await command('cp', first, second);
  writeRandomAt(openSync(second, 'r+'),
    extents.map((at) => at + randomInt((EXTENT - CHANGE) / BLOCK) * BLOCK), CHANGE);
}

async function timeFirn(service, ...words) {
  await command('sync');
  await warmMemory();
  return (await service.firn(...words)).seconds;
}

async function withFirn(scope, disks) {
  const options = { cluster: 'bench', args: ['--p2p.max_udp_payload=1452'] };
  const [sender, receiver] = [await startService(scope, options), await startService(scope, options)];
  await receiver.node.connect(sender.node.peer);
  const steps = [];
  for (const [i, disk] of disks.entries()) {
    steps.push(await timeFirn(sender, 'images', 'add', `disk:${i + 1}`, disk));
    await until('the version is listed', async () =>
      (await receiver.node.call('GET', `/api/v1/images/disk/${i + 1}`)).status === 200);
    steps.push(await timeFirn(receiver, 'images', 'get', '--keep', `disk:${i + 1}`));
  }
  const out = join(tempDir(scope), 'disk');
  await receiver.firn('images', 'get', 'disk:2', '-o', out);
  await checkEqual(disks[1], out);
  return {
    steps,
    seconds: steps.reduce((sum, seconds) => sum + seconds),
    memory: [sender, receiver].map(({ node }) => peakBytes(node.pid)),
  };
}

async function withCp(scope, disk) {
  const out = join(tempDir(scope), 'disk');
  return await command('cp', '--sparse=always', disk, out) + await command('sync', out);
}

export async function compareLargeDisk(o) {
  const disks = ['disk-1', 'disk-2'].map((name) => join(o.dir, name));
  await writeDisks(disks, 4 * o.size);
  const { cp, Firn } = await inTurn(o.pairs, {
    cp: () => scoped((scope) => withCp(scope, disks[0])),
    Firn: () => scoped((scope) => withFirn(scope, disks)),
  });
  for (const disk of disks) rmSync(disk);
  const rows = STEPS.map((name, i) => {
    const seconds = Firn.map(({ steps }) => steps[i]);
    return [name, spread(seconds), spread(cp), (median(seconds) / median(cp)).toFixed(2)];
  });
  return [
    table(`A disk of 500 GiB with ${4 * o.size / MB} MB of data, seconds`,
      ['', 'Firn', 'cp and sync', 'Firn / cp'], rows),
    table('Peak memory for that disk, MB', ['', 'sender', 'receiver'],
      [['Firn', ...[0, 1].map((i) => spread(Firn.map(({ memory }) => memory[i] / MB), 0))]]),
  ].join('\n\n');
}
