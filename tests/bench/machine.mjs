// The machine and the versions of all programs that were measured.

import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { closeSync, fdatasyncSync, openSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { availableParallelism, cpus, release, totalmem } from 'node:os';
import { join } from 'node:path';

function firstLine(program, ...args) {
  try {
    const out = execFileSync(program, args,
      { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });
    return out.split('\n')[0].trim();
  } catch (e) {
    return `${program}: ${e.code ?? `exit ${e.status}`}`;
  }
}

function distribution() {
  const text = readFileSync('/etc/os-release', 'utf8');
  return /^PRETTY_NAME="?([^"\n]*)/m.exec(text)?.[1] ?? 'Linux';
}

function irohVersion() {
  const path = new URL('../node/node_modules/iroh035/package.json',
    import.meta.url);
  return JSON.parse(readFileSync(path)).version;
}

export function describeMachine() {
  const memory = (totalmem() / 2 ** 30).toFixed(0);
  const fileSystem = firstLine('findmnt', '-no', 'FSTYPE', '-T', process.env.FIRN_TMP ?? '/tmp');
  return `${availableParallelism()} cores (${cpus()[0].model.replace(/\((R|TM)\)/g, '')}) with ${memory} GiB of memory, ` +
    `${distribution()} and ${fileSystem}`;
}

/**
 * The rate at which the disk of `dir` stores a new file of 512 MiB with one flush, and the time of one flushed append of 4 KiB.
 * @param {string} dir
 * @returns {{ mbPerS: number, flushUs: number }}
 */
export function measureDisk(dir) {
  const path = join(dir, 'disk-probe');
  /** @type {(bytes: Buffer, writes: number, flushes: number) => number} */
  const secondsOf = (bytes, writes, flushes) => {
    const [fd, start] = [openSync(path, 'wx'), performance.now()];
    try {
      for (let i = 1; i <= writes; i++) {
        writeFileSync(fd, bytes);
        if (i % (writes / flushes) === 0) fdatasyncSync(fd);
      }
      return (performance.now() - start) / 1000;
    } finally {
      closeSync(fd);
      rmSync(path);
    }
  };
  execFileSync('sync');
  return {
    flushUs: Math.round(1e6 * secondsOf(randomBytes(4096), 200, 200) / 200),
    mbPerS: Math.round(2 ** 29 / 1e6 / secondsOf(randomBytes(2 ** 23), 64, 1)),
  };
}

export function machine({ build, size, pairs }) {
  return [
    `Date: ${new Date().toISOString().slice(0, 10)}`,
    `Machine: ${describeMachine()}; Linux ${release()}`,
    `Programs: ${firstLine(join(build, 'firnd'), '--version')}; ` +
      `iroh ${irohVersion()} from npm in Node.js ${process.version}; ` +
      `${firstLine('b3sum', '--version')}; ` +
      `${firstLine('rsync', '--version').split(/ +/).slice(0, 3).join(' ')}; ` +
      `${firstLine('aria2c', '--version')}; ` +
      `${firstLine('curl', '--version').split(' ').slice(0, 2).join(' ')}`,
    `Large blob: ${size} random bytes. Each figure is the median of ` +
      `${pairs} runs taken in turn, least and most in brackets.`,
  ].map((line) => `- ${line}`).join('\n');
}
