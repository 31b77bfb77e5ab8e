// The time until a VM shows its login prompt on a host that lacks its disk: an overlay that Firn fills
// on demand, and a complete copy by `rsync -z` before the start. Also the same boot beside rollouts.

import { join } from 'node:path';

import { admit, formCluster, startNode } from '../node/lib/cluster.mjs';
import { writeRandom } from '../node/lib/content.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { until } from '../node/lib/wait.mjs';
import { BOOT_MS, extractKernel, MACHINE } from './guest.mjs';
import { createLan, publish, startCluster } from './lan.mjs';
import { startRsync } from './rsync.mjs';
import { buildsOf, comparisonRows, inTurn, MB, reportFields, table } from './runs.mjs';

const MBIT = 20;
const ROLLOUTS = 4;
const ROLLOUT_BYTES = 160 * MB; // they outlast the slowest boot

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

/** Adds an image of which each member has a replica. */
async function addEverywhere(members, image, file) {
  await members[0].succeed(['images', 'add', image, file, '--copies', `${members.length}`]);
  const { hash } = await members[0].api('GET', `/images/${image.replace(':', '/')}`);
  for (const member of members) await member.fetch({ hash });
}

/** The bytes that each running rollout has delivered to `node`. */
async function rolloutBytes(node) {
  const { items } = await node.api('GET', '/transfers');
  return items.filter((t) => t.priority === 'low' && t.state === 'running').map((t) => t.bytes_done);
}

/** Boots on a consumer on the first host, while the members on the other hosts roll out `files` to it. */
async function bootBeside(scope, { hosts, build, kernel, image, files }) {
  const [consumer, ...members] = await Promise.all(hosts.map((ns) => startNode(scope, {
    ns, name: ns.label, program: join(build, 'firnd'), cores: 0, discovery: ['exchange'],
    args: [`--nbd.listen=unix:${join(tempDir(scope, '/tmp'), 'nbd.sock')}`],
  })));
  await formCluster(members);
  await admit(members[0], consumer, '--consumer');
  await addEverywhere(members, 'debian:1', image);
  for (const [i, file] of files.entries()) {
    await addEverywhere(members, `app${i}:1`, file);
    await members[0].succeed(['images', 'promote', `app${i}:1`, 'stable']);
    await members[0].succeed(['images', 'rollout', `app${i}:stable`, '--where', 'role=hv']);
  }
  await members[0].succeed(['cluster', 'label', hosts[0].label, 'role=hv']);
  await until('the rollouts run', async () => (await rolloutBytes(consumer)).filter((n) => n > MB).length === files.length);

  const received = async () => await hosts[0].carried() - await hosts[0].sent();
  const [disk, before, bytes, start] = [join(tempDir(scope), 'disk.qcow2'), await rolloutBytes(consumer), await received(), performance.now()];
  await consumer.succeed(['images', 'overlay', '--nbd', 'debian:1', disk]);
  await boot(hosts[0], kernel, disk);
  const seconds = (performance.now() - start) / 1000;
  const use = 100 * (await received() - bytes) / seconds / (MBIT * MB / 8);
  const after = await rolloutBytes(consumer);
  if (after.length < files.length) throw new Error('a rollout did not outlast the boot');
  return { seconds, use, ...files.length > 0 && { slowest: Math.min(...after.map((n, i) => n - before[i])) / MB } };
}

/** @param {import('./runs.mjs').Options} o */
export const compareBusyBoots = (o) => scoped(async (outer) => {
  const lan = await createLan(outer, 4, (i) => i === 0 && MBIT);
  const [kernel, image] = [extractKernel(outer, join(o.images, 'v1.raw')), join(o.images, 'v1.qcow2')];
  const all = Array.from({ length: ROLLOUTS }, (_, i) => writeRandom(join(o.dir, `app${i}.raw`), ROLLOUT_BYTES));
  const rows = [];
  for (const [title, hosts] of Object.entries({ '1 source': lan.slice(0, 2), '3 sources': lan })) {
    if (!title.includes(o.path)) continue;
    const run = (build, files) => () => scoped((scope) => bootBeside(scope, { hosts, build, kernel, image, files }));
    const results = await inTurn(o.pairs,
      { ...Object.fromEntries(buildsOf(o).map(([name, build]) => [name, run(build, all)])), 'idle link': run(o.build, []) });
    reportFields(title, [results.Firn, results['idle link']], ['seconds']);
    rows.push(...comparisonRows(title, results, ['seconds', 'use', 'slowest']));
  }
  return table(`A boot beside ${ROLLOUTS} rollouts, at ${MBIT} Mbit/s`,
    ['', 'seconds', 'Firn / this', 'use of the link, %', 'slowest rollout, MB'], rows);
});
