// Reads of a real disk image that is local: Firn's NBD server beside `nbdkit file`.

import { execFile, spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { startWithNbd } from '../node/lib/nbd.mjs';
import { guard, scoped, tempDir } from '../node/lib/scope.mjs';
import { until } from '../node/lib/wait.mjs';
import { command, inTurn, median, spread, table } from './runs.mjs';

const READS = 20_000;
const BLOCK = 4096;
const STEP = 17 * BLOCK; // too far apart for read-ahead, and at each position within a group

const output = async (...words) => (await promisify(execFile)(words[0], words.slice(1))).stdout;

async function startNbdkit(scope, file) {
  const [socket, pid] = ['socket', 'pid'].map((name) => join(tempDir(scope), name));
  const child = guard(spawn('nbdkit', ['-f', '-r', '-U', socket, '-P', pid, 'file', file], { stdio: 'inherit' }));
  scope.after(() => child.kill());
  await until('nbdkit listens', () => existsSync(pid));
  return `nbd+unix:///?socket=${socket}`;
}

/** Returns the microseconds for each read. A read of zeros would flatter Firn, so all reads stay
 * inside `extent`. */
async function readBlocks(url, extent, depth) {
  const count = Math.floor(extent.length / STEP);
  let [reads, seconds] = [0, 0];
  for (; reads < READS; reads += count) {
    const text = await output('qemu-img', 'bench', '-f', 'raw', '-c', count, '-d', depth, '-s', BLOCK,
      '-S', STEP, '-o', extent.offset, url);
    seconds += Number(text.match(/completed in ([\d.]+) seconds/)[1]);
  }
  return seconds / reads * 1e6;
}

export function compareNbd(o) {
  return scoped(async (scope) => {
    const file = join(o.images, 'v1.raw');
    const node = await startWithNbd(scope);
    await command(process.env.FIRN, `--url=${node.http}`, 'images', 'add', '--quiet', 'debian:1', file);
    // After a restart, nothing is verified yet.
    await node.stop();
    await node.restart();
    const urls = { nbdkit: await startNbdkit(scope, file), Firn: node.nbd('debian:1') };
    const map = JSON.parse(await output('nbdinfo', '--json', '--map', urls.Firn));
    const bytesOf = (extents) => extents.reduce((sum, { length }) => sum + length, 0);
    const [largest] = map.filter(({ type }) => type === 0).sort((a, b) => b.length - a.length);
    await command('qemu-img', 'compare', '-q', '-f', 'raw', '-F', 'raw', file, urls.Firn);

    const rows = [];
    for (const [name, unit, measure] of [
      ['4 KiB, one at a time', 'µs', (url) => readBlocks(url, largest, 1)],
      ['4 KiB, 16 at a time', 'µs', (url) => readBlocks(url, largest, 16)],
      ['nbdcopy of the disk', 's', (url) => command('nbdcopy', url, 'null:')],
    ]) {
      const { nbdkit, Firn } = await inTurn(o.pairs,
        { nbdkit: () => measure(urls.nbdkit), Firn: () => measure(urls.Firn) }, { writes: false, unit });
      rows.push([`${name}, ${unit}`, spread(nbdkit), spread(Firn), (median(Firn) / median(nbdkit)).toFixed(2)]);
    }
    const zeros = 100 * bytesOf(map.filter(({ type }) => type !== 0)) / bytesOf(map);
    return table(`Local reads through NBD; ${zeros.toFixed(1)} % of the disk are reported as zeros`,
      ['', 'nbdkit file', 'Firn', 'Firn / nbdkit'], rows);
  });
}
