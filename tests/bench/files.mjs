// From file to file on loopback: `firn send` and `firn get`, and rsync over ssh with two ciphers.

import { randomBytes, randomInt } from 'node:crypto';
import { closeSync, ftruncateSync, mkdirSync, openSync, rmSync, statSync, writeFileSync, writeSync }
  from 'node:fs';
import { basename, join } from 'node:path';

import { writeRandom } from '../node/lib/content.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { startService } from './client.mjs';
import { AES_GCM, startRsync } from './rsync.mjs';
import { buildsOf, checkEqual, comparisonRows, inTurn, MB, MiB, reportFields, table, warmMemory } from './runs.mjs';

const FILES = 20_000;

function writeFolder(path) {
  for (let i = 0; i < FILES; i++) {
    const folder = join(path, `d${i % 100}`);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, `f${i}`), randomBytes(randomInt(300, 40_000)));
  }
}

/** 400 extents of 1 MiB, aligned to 4 KiB as in a file system. */
function writeSparse(path) {
  const fd = openSync(path, 'wx');
  ftruncateSync(fd, 4096 * MiB);
  for (let i = 0; i < 400; i++) {
    writeSync(fd, randomBytes(MiB), 0, MiB, i * 10 * MiB + randomInt(2048) * 4096);
  }
  closeSync(fd);
}

const usualCases = (size) => [
  { name: `one file of ${size / MB} MB`, figure: 'large', write: (path) => writeRandom(path, size), flags: [] },
  { name: 'the same file over TCP, without a Unix socket', write: (path) => writeRandom(path, size), flags: [],
    isTcpOnly: true },
  { name: '20,000 files of 300 B to 40 kB', figure: 'small', write: writeFolder, flags: [] },
  { name: 'a sparse file of 4 GiB with 400 MiB of data', write: writeSparse, flags: ['--sparse'] },
];

/** Runs `copy(dir, scope)`, and checks that it has copied the source into `dir`. */
function checked(outer, source, copy) {
  return scoped(async (scope) => {
    // ext4 creates files more slowly after many were deleted, so folders stay until the end.
    const dir = tempDir(statSync(source).isDirectory() ? outer : scope);
    const result = await copy(dir, scope);
    await checkEqual(source, join(dir, basename(source)));
    return result;
  });
}

/** The host takes free memory back after two seconds. Like rsync, each command therefore starts
 * directly after warmMemory(), which is not timed. */
async function sendAndGet(scope, source, cwd, options) {
  const sender = await startService(scope, options);
  const receiver = await startService(scope, { ...options, cwd });
  await warmMemory();
  const sent = await sender.firn('send', '--json', source);
  await warmMemory();
  const got = await receiver.firn('get', JSON.parse(sent.out).ticket);
  return { seconds: sent.seconds + got.seconds, get: got.seconds };
}

export function compareFiles(o, cases = usualCases(o.size)) {
  return scoped(async (outer) => {
    const rsyncs = o.with.includes('rsync') ? { rsync: await startRsync(outer), 'rsync AES-GCM': await startRsync(outer, undefined, AES_GCM) } : {};
    const source = join(o.dir, 'source');
    const rows = [];
    for (const { name, figure = name, write, flags, isTcpOnly } of cases.filter((c) => new RegExp(o.path).test(c.name))) {
      write(source);
      const named = Object.fromEntries(buildsOf(o).map(([program, build]) =>
        [program, () => checked(outer, source, (dir, scope) => sendAndGet(scope, source, dir, { build, isTcpOnly }))]));
      for (const [program, rsync] of Object.entries(rsyncs))
        named[program] = () => checked(outer, source, async (dir) => ({ seconds: await rsync(source, dir, flags) }));
      const results = await inTurn(o.pairs, named);
      reportFields(figure, [results.Firn, results.rsync], ['seconds']);
      reportFields(`${figure}, AES-GCM`, [results.Firn, results['rsync AES-GCM']], ['seconds']);
      rows.push(...comparisonRows(name, results, ['seconds', 'get']));
      rmSync(source, { recursive: true });
    }
    return table('From file to file', ['', 'seconds', 'Firn / this', 'get alone, s'], rows);
  });
}
