// The time until a VM shows its login prompt on a host that lacks its disk: an overlay that Firn fills
// on demand, and a complete copy by `rsync -z` before the start.

import { join } from 'node:path';

import { scoped, tempDir } from '../node/lib/scope.mjs';
import { until } from '../node/lib/wait.mjs';
import { BOOT_MS, extractKernel, MACHINE } from './guest.mjs';
import { createLan, publish, startCluster } from './lan.mjs';
import { startRsync } from './rsync.mjs';
import { comparisonRows, inTurn, reportFields, table } from './runs.mjs';

const MBIT = 20;

/** Returns the seconds until the login prompt. */
const boot = (host, kernel, disk) => scoped(async (scope) => {
  const start = performance.now();
  const qemu = host.spawn('qemu-system-x86_64', [...MACHINE, ...kernel, '-append', 'console=ttyS0 root=/dev/vda rw panic=-1',
    '-drive', `file=${disk},format=qcow2,if=virtio`], { stdio: ['ignore', 'pipe', 'pipe'] });
  scope.after(() => qemu.kill('SIGKILL'));
  let output = '';
  for (const stream of [qemu.stdout, qemu.stderr]) stream.on('data', (text) => { output += text; });
  await until('the guest shows its login prompt', () => {
    if (qemu.exitCode !== null || /I\/O error|EXT4-fs error/.test(output)) throw new Error(`the guest failed:\n${output}`);
    return output.includes('login: ');
  }, BOOT_MS);
  return (performance.now() - start) / 1000;
});

async function createOverlay(scope, hosts, image, disk) {
  const services = await startCluster(scope, hosts, () => [`--nbd.listen=unix:${join(tempDir(scope, '/tmp'), 'nbd.sock')}`]);
  await publish(services, 'debian:1', image);
  return (await services[1].firn('images', 'overlay', '--nbd', 'debian:1', disk)).seconds;
}

async function copyDisk(scope, [source, host], image, disk) {
  const rsync = await startRsync(scope, source);
  return rsync(image, disk, ['-z', '--sparse'], host);
}

/** @param {import('./runs.mjs').Options} o */
export const compareBoots = (o) => scoped(async (outer) => {
  const hosts = await createLan(outer, 2, () => MBIT);
  const kernel = extractKernel(outer, join(o.images, 'v1.raw'));
  const bootAfter = (createDisk) => () => scoped(async (scope) => {
    const disk = join(tempDir(scope), 'disk.qcow2');
    const wait = await createDisk(scope, hosts, join(o.images, 'v1.qcow2'), disk);
    return { seconds: wait + await boot(hosts[1], kernel, disk), wait };
  });
  const results = await inTurn(o.pairs, { Firn: bootAfter(createOverlay), rsync: bootAfter(copyDisk) });
  reportFields('login', [results.Firn, results.rsync], ['seconds']);
  return table(`A VM whose disk is on another host, at ${MBIT} Mbit/s`, ['', 'seconds', 'Firn / this', 'before qemu starts, s'],
    comparisonRows('login prompt', results, ['seconds', 'wait']));
});
