// The update of a folder on loopback: `firn send` and `firn get --delete`, and `rsync --delete`.

import { randomBytes, randomInt } from 'node:crypto';
import { appendFileSync, closeSync, mkdirSync, openSync, readFileSync, unlinkSync, writeFileSync, writeSync }
  from 'node:fs';
import { dirname, join } from 'node:path';

import { untilLinked } from '../node/lib/cluster.mjs';
import { writeRandom } from '../node/lib/content.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { startService } from './client.mjs';
import { startRsync } from './rsync.mjs';
import { checkEqual, command, inTurn, median, MB, reportFigure, spread, table } from './runs.mjs';

const FILES_PER_GB = 14_000;
const CHANGED = 10;

const loopbackBytes = () => Number(/^\s*lo:\s*(\d+)/m.exec(readFileSync('/proc/net/dev', 'utf8'))[1]);

/** Returns the paths of the small files. */
function writeSmallFiles(source, count) {
  return Array.from({ length: count }, (_, i) => {
    const path = join(source, `d${i % 50}`, `e${i % 1000}`, `f${i}`);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, randomBytes(randomInt(300, 20_000)));
    return path;
  });
}

function changeSmallFiles(paths) {
  unlinkSync(paths.pop());
  for (let i = 0; i < CHANGED; i++) appendFileSync(paths[Math.floor(i * paths.length / CHANGED)], 'changed\n');
}

function changeLargeFile(path, size) {
  const fd = openSync(path, 'r+');
  const bytes = randomBytes(Math.min(MB, size));
  writeSync(fd, bytes, 0, bytes.length, Math.floor((size - bytes.length) / 2));
  closeSync(fd);
}

/** Runs `copy()`, which returns seconds, and checks the folder "tree" that it has written into `dir`. */
async function measured(source, dir, copy) {
  const before = loopbackBytes();
  const seconds = await copy();
  const bytes = loopbackBytes() - before;
  await checkEqual(source, join(dir, 'tree'));
  return { seconds, bytes };
}

function row(name, { rsync, Firn }) {
  const cells = (values) => [spread(values(rsync)), spread(values(Firn)),
    (median(values(Firn)) / median(values(rsync))).toFixed(2)];
  return [name, ...cells((runs) => runs.map(({ seconds }) => seconds)),
    ...cells((runs) => runs.map(({ bytes }) => bytes / MB))];
}

export function compareFolderUpdates(o) {
  return scoped(async (scope) => {
    const source = join(tempDir(scope), 'tree');
    const count = Math.max(Math.round(FILES_PER_GB * o.size / 1e9), CHANGED + 2 * o.pairs);
    const small = writeSmallFiles(source, count);
    const large = writeRandom(join(source, 'weights.bin'), o.size);
    const [byRsync, byFirn] = [tempDir(scope), tempDir(scope)];
    const rsync = await startRsync(scope);
    const [sender, receiver] = await Promise.all(
      [undefined, byFirn].map((cwd) => startService(scope, { cwd, cluster: '' })));
    // Through the socket, a client is the node's owner, and adds no bytes to the loopback interface.
    const firn = (service, ...words) => service.firn(`--url=unix:${service.socket}`, ...words);
    await firn(receiver, 'cluster', 'join', (await firn(sender, 'cluster', 'new', '-q')).out);
    await untilLinked(sender.node, receiver.node);

    const sendAndGet = async () => {
      const sent = await firn(sender, 'send', '-q', source);
      const got = await firn(receiver, 'get', '--delete', sent.out);
      return sent.seconds + got.seconds;
    };
    const copyByRsync = () => measured(source, byRsync, () => rsync(source, byRsync, ['--delete']));
    const copyByFirn = () => measured(source, byFirn, sendAndGet);
    await copyByRsync();
    await copyByFirn();

    const rows = [];
    for (const changesLarge of [false, true]) {
      const results = await inTurn(o.pairs, {
        async rsync() {
          changeSmallFiles(small);
          if (changesLarge) changeLargeFile(large, o.size);
          await command('sync');
          return copyByRsync();
        },
        Firn: copyByFirn,
      });
      reportFigure(changesLarge ? 'large' : 'small', [results.Firn, results.rsync]);
      rows.push(row(changesLarge ? 'also 1 MB changed in the large file' : '10 small files changed', results));
    }
    return table(`A folder of ${count} small files and one of ${o.size / MB} MB, sent again`,
      ['', 'rsync, s', 'send + get, s', 'Firn / rsync', 'rsync, MB', 'Firn, MB', 'Firn / rsync'], rows);
  });
}
