// Firn's REST server beside etcd, nginx and MinIO. ../README.md has the conditions.

import { spawnSync } from 'node:child_process';

import { scoped } from '../../node/lib/scope.mjs';
import { command, inTurn, median, note, reportFields, reportFigure, spread, table } from '../runs.mjs';
import { openStreams } from './load.mjs';
import { prepareTls, startDav, startEtcd, startFirn, startMinio } from './programs.mjs';
import { ENTRIES, fillValues, KEYS, listHundred, prepareDownloads, readValues, uploadBlobs, uploadUnnamed, watchValues, withFiles,
  withTags, writeValues } from './tasks.mjs';

/**
 * A section starts its servers, and yields its tasks. By default, a task runs with 1 and with 32 connections.
 * @typedef {(scope: import('./programs.mjs').Scope, tls: import('./programs.mjs').Tls) =>
 *   AsyncGenerator<[task: string, runs: import('./tasks.mjs').Runs, connections?: number[]]>} Section
 */

const STREAMS = 500;

/** @type {(count: number) => Section} */
const values = (count) => async function* (scope, tls) {
  const [firn, etcd] = [await startFirn(scope, count, tls), await startEtcd(scope, count, tls)];
  const where = count === 1 ? 'one node' : `${count} nodes`;
  await fillValues(firn[0], etcd[0]);
  for (const kind of [KEYS, ENTRIES]) {
    if (count === 1 || !kind.isLocal) yield [`${where}: read ${kind.name}`, readValues(kind, firn[0], etcd[0])];
    if (count === 1) yield [`${where}: list ${kind.name}`, listHundred(kind, firn[0], etcd[0])];
    else yield [`${where}: watch ${kind.name}`, watchValues(kind, firn, etcd), [1]];
    yield [`${where}: write ${kind.name}`, writeValues(kind, firn, etcd[0])];
  }
};

/** @type {Section} */
async function* blobs(scope, tls) {
  const servers = { Firn: withTags((await startFirn(scope, 1, tls))[0]), nginx: await startDav(scope, tls) };
  if (spawnSync('minio', ['--version']).error) note('MinIO is omitted, because minio is not in PATH');
  else servers.MinIO = await startMinio(scope);
  for (const kib of [4, 64]) yield [`download ${kib} KiB`, (await prepareDownloads(servers, kib * 1024))(servers)];
  for (const kib of [4, 64]) yield [`upload ${kib} KiB`, uploadBlobs(servers, kib * 1024)];
}

/** @type {Section} */
async function* files(scope, tls) {
  const servers = { Firn: withFiles(await startFirn(scope, 3, tls)), MinIO: await startMinio(scope) };
  yield ['GET /files, 64 KiB', (await prepareDownloads(servers, 64 * 1024))(servers)];
  yield ['PUT /files, 64 KiB', uploadBlobs(servers, 64 * 1024)];
}

/** @type {(builds: Record<string, string>) => Section} */
const blobsOfBuilds = (builds) => async function* (scope, tls) {
  const servers = {};
  for (const [name, build] of Object.entries(builds)) servers[name] = withTags((await startFirn(scope, 1, tls, build))[0]);
  yield ['download 64 KiB', (await prepareDownloads(servers, 64 * 1024))(servers)];
  yield ['upload 64 KiB', uploadUnnamed(servers, 64 * 1024)];
  yield ['upload 64 KiB with a tag', uploadBlobs(servers, 64 * 1024)];
};

/** @type {Section} */
async function* withTls(scope, tls) {
  const plain = [...await startFirn(scope, 1, tls), ...await startEtcd(scope, 1, tls), await startDav(scope, tls)];
  await fillValues(plain[0], plain[1]);
  const download = await prepareDownloads({ Firn: withTags(plain[0]), nginx: plain[2] }, 4096);
  const [firn, etcd, nginx] = await Promise.all(plain.map((server) => server.secure()));
  const closing = (server) => ({ ...server, headers: { ...server.headers, connection: 'close' } });
  const read = readValues(KEYS, firn, etcd);

  yield ['TLS: read key', read];
  yield ['TLS: write key', writeValues(KEYS, [firn], etcd)];
  yield ['TLS: download 4 KiB', download({ Firn: firn, nginx })];
  yield ['TLS: connect and download 4 KiB', download({ Firn: closing(firn), nginx: closing(nginx) }), [1]];
  const [other] = await startFirn(scope, 1, tls);
  await fillValues(other, etcd);
  const watched = await other.secure();
  await openStreams(scope, watched, STREAMS, ['GET', KEYS.events]);
  yield [`TLS: read key beside ${STREAMS} streams`, { Firn: readValues(KEYS, watched, etcd).Firn, 'Firn alone': read.Firn }];
  for (const kind of [KEYS, ENTRIES]) yield [`TLS: watch ${kind.name}`, watchValues(kind, [firn], [etcd]), [STREAMS]];
}

/** @type {(title: string, runs: import('./tasks.mjs').Runs, connections: number, pairs: number) => Promise<string[][]>} */
async function compareTask(title, runs, connections, pairs) {
  note(title);
  // nginx leaves its uploads unflushed, which would slow the next program.
  const flushed = Object.entries(runs).map(([name, run]) => [name, () => command('sync').then(() => run(connections))]);
  const { Firn: ours, ...others } = await inTurn(pairs, Object.fromEntries(flushed), { writes: false });
  const rows = Object.entries(others).map(([name, theirs]) => {
    const valuesOf = (field) => [ours, theirs].map((all) => all.map((run) => run[field]));
    const cells = ([a, b]) => [spread(a, 0), spread(b, 0), (median(a) / median(b)).toFixed(2)];
    reportFields(`${title}, ${name}`, [ours, theirs], ['time', 'cpu']);
    return [title, name, ...cells(valuesOf('time')), ...cells(valuesOf('cpu')), valuesOf('p99').map((all) => median(all) || '-').join(' / ')];
  });
  if (ours[0].settled === undefined) return rows;
  reportFigure(`${title}: copies`, [ours], ({ settled }) => settled);
  return [...rows, ['further seconds until all copies exist', '', spread(ours.map(({ settled }) => settled)), ...Array(6).fill('')]];
}

/** @type {(o: import('../runs.mjs').Options, sections: Section[]) => Promise<string>} */
async function compareSections({ pairs, path }, sections) {
  const rows = [];
  for (const section of sections) {
    await scoped(async (scope) => {
      for await (const [task, runs, counts = [1, 32]] of section(scope, prepareTls(scope))) {
        for (const connections of counts) {
          const title = `${task}, ${connections} at once`;
          if (new RegExp(path).test(title)) rows.push(...await compareTask(title, runs, connections, pairs));
        }
      }
    });
  }
  return table('The cost of one request, in µs',
    ['', 'Beside', 'Time, Firn', 'Other', 'Ratio', 'CPU, Firn', 'Other', 'Ratio', '99th percentile'], rows);
}

export const compareServers = (o) => compareSections(o, [values(1), values(3), blobs, withTls]);
export const compareFileServers = (o) => compareSections(o, [files]);

export function compareBlobBuilds(o) {
  if (!o.baseline) throw new Error('servers-baseline needs --baseline');
  return compareSections(o, [blobsOfBuilds({ Firn: o.build, baseline: o.baseline })]);
}
