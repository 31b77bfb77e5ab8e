// A version from an overlay with 50 MB of changes: `firn images commit` against `qemu-img convert`
// plus `firn images add`, and the bytes that a node with the base then downloads over
// 200 Mbit/s. Over loopback, the nodes would not compress.

import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { scoped, tempDir } from '../node/lib/scope.mjs';
import { until } from '../node/lib/wait.mjs';
import { startService } from './client.mjs';
import { createLan, publish } from './lan.mjs';
import { command, inTurn, MB, median, MiB, spread, table } from './runs.mjs';

const PIECES = 50;
const FETCH_MS = 600_000;

/** Programs and libraries, as a package brings them. The base image has few of these files. */
const readChange = () => execFileSync('sh', ['-c', `tar -cf - /usr/lib/gcc 2>/dev/null | head -c ${PIECES * MB}`],
  { maxBuffer: 2 * PIECES * MB });

/** Returns the arguments with which qemu-io spreads the change over the disk. */
function splitChange(dir, change) {
  if (change.length < PIECES * MB) throw new Error(`/usr/lib/gcc has less than ${PIECES} MB`);
  return Array.from({ length: PIECES }, (_, i) => {
    writeFileSync(join(dir, `${i}`), change.subarray(i * MB, (i + 1) * MB));
    return ['-c', `write -s ${join(dir, `${i}`)} ${(1024 + 60 * i) * MiB} ${MB}`];
  }).flat();
}

/** Two new nodes have the base. `add(service, overlay, dir)` makes debian:2, and returns seconds. */
async function measure(scope, o, writes, add) {
  const dir = tempDir(scope);
  const overlay = join(dir, 'vm.qcow2');
  const nbd = `--nbd.listen=unix:${join(tempDir(scope, '/tmp'), 'nbd.sock')}`;
  const hosts = await createLan(scope, 2);
  const a = await startService(scope, { ns: hosts[0], cluster: 'bench', args: [nbd] });
  const b = await startService(scope, { ns: hosts[1], cluster: 'bench' });
  const received = () => b.node.metric('firn_transfer_wire_bytes_total{direction="in"}');
  async function fetchToB(version) {
    await until('the version is listed', async () =>
      (await b.node.call('GET', `/api/v1/images/debian/${version}`)).status === 200, FETCH_MS);
    await b.firn('images', 'get', '--keep', `debian:${version}`);
  }
  await b.node.connect(a.node.peerInNetwork);
  await publish([a, b], 'debian:1', join(o.images, 'v1.raw'));
  await fetchToB(1);
  await a.firn('images', 'overlay', '--nbd', 'debian:1', overlay);
  await command('qemu-io', ...writes, overlay);
  await command('sync');

  const before = await received();
  const seconds = await add(a, overlay, dir);
  await fetchToB(2);
  const bytes = await received() - before;
  await command('qemu-img', 'compare', '-F', 'raw', overlay, (await a.firn('images', 'url', '--nbd', 'debian:2')).out);
  return { seconds, bytes };
}

const WAYS = {
  '`qemu-img convert` and `images add`': async (a, overlay, dir) =>
    await command('qemu-img', 'convert', '-O', 'raw', overlay, join(dir, 'flat.raw')) +
    (await a.firn('images', 'add', 'debian:2', join(dir, 'flat.raw'))).seconds,
  '`images commit`': async (a, overlay) => (await a.firn('images', 'commit', overlay, 'debian:2')).seconds,
};

export async function compareCommit(o) {
  const change = readChange();
  const writes = splitChange(o.dir, change);
  const compressed = execFileSync('zstd', ['-3', '-c'], { input: change, maxBuffer: 2 * change.length }).length;
  const runs = Object.entries(WAYS).map(([name, add]) => [name, () => scoped((scope) => measure(scope, o, writes, add))]);
  const results = await inTurn(o.pairs, Object.fromEntries(runs));
  const secondsOf = (all) => all.map(({ seconds }) => seconds);
  const slow = median(secondsOf(Object.values(results)[0]));
  return table(`${PIECES} MB written to a disk of 4 GiB; \`zstd -3\` compresses them to ${(compressed / MB).toFixed(1)} MB`,
    ['', 'seconds', 'times as fast', 'MB to a node with the base', 'MB / compressed change'],
    Object.entries(results).map(([name, all]) => [name, spread(secondsOf(all)),
      (slow / median(secondsOf(all))).toFixed(1), spread(all.map(({ bytes }) => bytes / MB), 1),
      (median(all.map(({ bytes }) => bytes)) / compressed).toFixed(2)]));
}
