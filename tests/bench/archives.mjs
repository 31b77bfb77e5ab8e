// A tar archive and its rebuilds over 200 Mbit/s: the bytes on the wire beside those of `rsync -z`.
// A further file shifts all that follows it by no multiple of 4 KiB.

import { execFileSync } from 'node:child_process';
import { statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { writeRandom } from '../node/lib/content.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { counted, createLan, publish, startCluster } from './lan.mjs';
import { startRsync } from './rsync.mjs';
import { checkEqual, command, inTurn, median, MB, spread, table } from './runs.mjs';

const CASES = {
  first: 'first copy',
  one: 'a file of 700 bytes inserted at the start',
  many: '100 such files inserted at equal distances',
  unrelated: 'random data onto the archive',
};

/** Returns the folder with one file for each case. */
async function makeArchives(scope, size) {
  const dir = tempDir(scope);
  const extra = join(dir, 'extra');
  writeFileSync(extra, 'x'.repeat(700));
  const names = execFileSync('find', ['/usr/include'], { encoding: 'utf8', maxBuffer: 1 << 28 })
    .trim().split('\n').sort();
  const step = Math.ceil(names.length / 100);
  const members = {
    first: names,
    one: [extra, ...names],
    many: names.flatMap((name, i) => (i % step === 0 ? [extra, name] : [name])),
  };
  for (const [name, list] of Object.entries(members)) {
    const file = join(dir, name);
    writeFileSync(join(dir, 'list'), list.join('\n'));
    await command('tar', '-cPf', file, '--no-recursion', '--hard-dereference', '-T', join(dir, 'list'));
    if (statSync(file).size > size) truncateSync(file, size);
  }
  writeRandom(join(dir, 'unrelated'), statSync(join(dir, 'first')).size);
  return dir;
}

/** Each update is version 2 of an image of its own, so that its base is the first archive. */
async function withFirn(scope, hosts, from) {
  const services = await startCluster(scope, hosts);
  const dir = tempDir(scope);
  const result = {};
  for (const name of Object.keys(CASES)) {
    const [file, out] = [join(from, name), join(dir, name)];
    if (name !== 'first') await publish(services, `${name}:1`, join(from, 'first'));
    await publish(services, `${name}:2`, file);
    result[name] = await counted(hosts[1], async () =>
      (await services[1].firn('images', 'get', `${name}:2`, '-o', out)).seconds);
    await checkEqual(file, out);
  }
  return { ...result, seconds: result.first.seconds };
}

async function withRsync(scope, hosts, from) {
  const rsync = await startRsync(scope, hosts[0]);
  const dir = tempDir(scope);
  const result = {};
  for (const name of Object.keys(CASES)) {
    const [file, out] = [join(from, name), join(dir, name)];
    if (name !== 'first') await command('cp', join(from, 'first'), out);
    result[name] = await counted(hosts[1], () => rsync(file, out, ['-z', '--ignore-times'], hosts[1]));
    await checkEqual(file, out);
  }
  return { ...result, seconds: result.first.seconds };
}

export function compareArchives(o) {
  return scoped(async (scope) => {
    const [hosts, from] = [await createLan(scope, 2), await makeArchives(scope, o.size)];
    const results = await inTurn(o.pairs, {
      rsync: () => scoped((inner) => withRsync(inner, hosts, from)),
      Firn: () => scoped((inner) => withFirn(inner, hosts, from)),
    });
    const rows = Object.entries(CASES).map(([name, title]) => {
      const runs = [results.rsync, results.Firn].map((all) => all.map((run) => run[name]));
      const [rsync, firn] = runs.map((all) => all.map(({ bytes }) => bytes / MB));
      return [title, spread(rsync, 2), spread(firn, 2), (median(firn) / median(rsync)).toFixed(2),
        ...runs.map((all) => spread(all.map(({ seconds }) => seconds), 1))];
    });
    return table(`A tar archive of ${Math.round(statSync(join(from, 'first')).size / MB)} MB over 200 Mbit/s`,
      ['', 'rsync, MB', 'Firn, MB', 'Firn / rsync', 'rsync, s', 'Firn, s'], rows);
  });
}
