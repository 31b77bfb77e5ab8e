// Real disk images over 200 Mbit/s: the bytes on the wire beside those of `rsync -z --sparse`, and
// the use of disk space and memory.

import { closeSync, openSync, readFileSync, readSync } from 'node:fs';
import { join } from 'node:path';

import { peakBytes } from '../node/lib/proc.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { counted, createLan, publish, startCluster } from './lan.mjs';
import { startRsync } from './rsync.mjs';
import { allocatedBytes, checkEqual, command, inside, inTurn, median, MB, MiB, reportFigure, spread, table }
  from './runs.mjs';

const BLOCK = 4096;
const CASES = { v1: 'v1 to an empty node', v2: 'v2 onto v1', v3: 'v3 onto v1' };

function nonZeroBytes(path) {
  const [piece, zeros] = [Buffer.alloc(MiB), Buffer.alloc(BLOCK)];
  const fd = openSync(path, 'r');
  let bytes = 0;
  for (let len; (len = readSync(fd, piece)) > 0;) {
    for (let at = 0; at < len; at += BLOCK) {
      const block = piece.subarray(at, Math.min(at + BLOCK, len));
      if (!block.equals(zeros.subarray(0, block.length))) bytes += block.length;
    }
  }
  closeSync(fd);
  return bytes;
}

/** The node takes the previous version of an image as the base. Versions 2 and 3 therefore belong
 * to two images, each of which has v1 as its previous version. */
async function withFirn(scope, hosts, fileOf) {
  const services = await startCluster(scope, hosts);
  const [sender, receiver] = services;
  const dir = tempDir(scope);
  const result = {};
  for (const [version, image] of [['v1', 'a:1'], ['v2', 'a:2'], ['v3', 'b:3']]) {
    const out = join(dir, version);
    if (version === 'v3') await publish(services, 'b:1', fileOf('v1'));
    await publish(services, image, fileOf(version));
    result[version] = await counted(hosts[1], async () =>
      (await receiver.firn('images', 'get', image, '-o', out)).seconds);
    result.disk ??= [sender.stored(), receiver.stored(), allocatedBytes(out)];
    await checkEqual(fileOf(version), out);
  }
  return { ...result, seconds: result.v1.seconds };
}

async function withRsync(scope, hosts, fileOf) {
  const rsync = await startRsync(scope, hosts[0]);
  const dir = tempDir(scope);
  const result = {};
  for (const version of Object.keys(CASES)) {
    const out = join(dir, version);
    const isUpdate = version !== 'v1';
    if (isUpdate) await command('cp', join(dir, 'v1'), out);
    const flags = ['-z', '--sparse', ...(isUpdate ? ['-B', `${BLOCK}`, '--ignore-times'] : [])];
    result[version] = await counted(hosts[1], () => rsync(fileOf(version), out, flags, hosts[1]));
  }
  return { ...result, seconds: result.v1.seconds };
}

async function compareFormat(o, hosts, format) {
  const fileOf = (version) => join(o.images, `${version}.${format}`);
  const results = await inTurn(o.pairs, {
    rsync: () => scoped((scope) => withRsync(scope, hosts, fileOf)),
    Firn: () => scoped((scope) => withFirn(scope, hosts, fileOf)),
  });
  const wire = Object.entries(CASES).map(([version, name]) => {
    const runs = [results.rsync, results.Firn].map((all) => all.map((run) => run[version]));
    const [rsync, firn] = runs.map((all) => all.map(({ bytes }) => bytes / MB));
    reportFigure(`${format}, ${version}`, [firn, rsync], Number);
    return [`${format}, ${name}`, spread(rsync, 1), spread(firn, 1),
      (median(firn) / median(rsync)).toFixed(2),
      ...runs.map((all) => spread(all.map(({ seconds }) => seconds), 1))];
  });
  const data = nonZeroBytes(fileOf('v1'));
  const disk = [format, (data / MB).toFixed(1), ...[0, 1, 2].map((i) =>
    (median(results.Firn.map((run) => run.disk[i])) / data).toFixed(3))];
  return { wire, disk };
}

async function copyEmptyDisk(scope, hosts) {
  const services = await startCluster(scope, hosts);
  const dir = tempDir(scope);
  const [file, out, peak] = ['empty', 'copy', 'peak'].map((name) => join(dir, name));
  await command('truncate', '-s', '100G', file);
  const client = (i, ...words) => command(...inside(hosts[i], 'time', '-a', '-o', peak, '-f', '%M',
    process.env.FIRN, `--url=${services[i].node.http}`, '--quiet', ...words));
  const { seconds, bytes } = await counted(hosts[1], async () =>
    await client(0, 'add', '--tag=empty', file) + await client(1, 'get', 'empty', '-o', out));
  await checkEqual(file, out);
  const clients = readFileSync(peak, 'utf8').trim().split('\n').map((kib) => kib * 1024);
  return {
    seconds,
    wire: bytes,
    disk: Math.max(...services.map((service) => service.stored()), allocatedBytes(out)),
    memory: Math.max(...services.map(({ node }) => peakBytes(node.pid)), ...clients),
  };
}

async function measureEmptyDisk(o, hosts) {
  const { empty } = await inTurn(o.pairs,
    { empty: () => scoped((scope) => copyEmptyDisk(scope, hosts)) }, { writes: false });
  return table('An empty disk of 100 GiB: add, fetch and write',
    ['', 'seconds', 'MB on the wire', 'most MB on one disk', 'most MB of memory of one process'],
    [['Firn', spread(empty.map((run) => run.seconds), 1),
      ...['wire', 'disk', 'memory'].map((key) => spread(empty.map((run) => run[key] / MB), 2))]]);
}

export function compareDisks(o) {
  return scoped(async (scope) => {
    const hosts = await createLan(scope, 2);
    const formats = [];
    for (const format of ['raw', 'qcow2'].filter((name) => name.includes(o.path))) {
      formats.push(await compareFormat(o, hosts, format));
    }
    return [
      table('Disk images over 200 Mbit/s',
        ['', 'rsync, MB', 'Firn, MB', 'Firn / rsync', 'rsync, s', 'Firn, s'],
        formats.flatMap(({ wire }) => wire)),
      table('Disk space for v1, divided by its non-zero data',
        ['', 'non-zero MB', 'sender', 'receiver', 'written file'], formats.map(({ disk }) => disk)),
      ...('empty'.includes(o.path) ? [await measureEmptyDisk(o, hosts)] : []),
    ].join('\n\n');
  });
}
