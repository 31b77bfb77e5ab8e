// The CI job: the bytes that it uploads, the time until eight hosts have the image, the cost of an upload
// that saves nothing, and the client's memory. Each program gets the first version once, without a link
// limit, and returns to that state after each run.

import { randomBytes } from 'node:crypto';
import { closeSync, linkSync, openSync, statfsSync, writeSync } from 'node:fs';
import { join } from 'node:path';

import { writeRandom } from '../node/lib/content.mjs';
import { cpuSeconds } from '../node/lib/proc.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { fileOf } from '../node/lib/stored.mjs';
import { startService } from './client.mjs';
import { untilIdle } from './fleet.mjs';
import { deleteVersion, deploy } from './job_cluster.mjs';
import { counted, createLan } from './lan.mjs';
import { startRsync } from './rsync.mjs';
import { buildsOf, checkEqual, command, comparisonRows, inTurn, MB, MiB, note, reportFields, spread, table } from './runs.mjs';

/** @typedef {import('../node/lib/scope.mjs').Scope} Scope */
/** @typedef {import('./runs.mjs').Options} Options */
/** @typedef {{ name: string, file: string, hasBase: boolean }} Case */
/** @typedef {(c: Case) => Promise<Record<string, number>>} Run */

const JOB_MBIT = 50;
const HOST_MBIT = 200;
const UNLIMITED_MBIT = 100_000; // only a link with a rate counts its bytes
const MEMBERS = 3;
const HOSTS = 8;
const BLOCK = 4096;
const RSYNC_FLAGS = { rsync: [], 'rsync-4k': ['-B', `${BLOCK}`] };

/** @type {(o: Options) => Case[]} */
const casesOf = (o) => Object.entries({ first: 'v1', rebuilt: 'v2', updated: 'v3' })
  .filter(([name]) => new RegExp(o.path).test(name))
  .map(([name, version]) => ({ name, file: join(o.images, `${version}.raw`), hasBase: version !== 'v1' }));

/** @type {(added: { out: string }) => string} */
const hashOf = (added) => JSON.parse(added.out).hash;

/** @type {(scope: Scope, members: number, hosts: number) => Promise<object>} */
async function createMachines(scope, members, hosts) {
  const [job, ...others] = await createLan(scope, 1 + members + hosts, () => undefined);
  return { job, members: others.slice(0, members), hosts: others.slice(members) };
}

/** @type {(machines: object) => Promise<void>} */
async function limitLinks({ job, members, hosts }) {
  await job.limit(JOB_MBIT);
  for (const ns of [...members, ...hosts]) await ns.limit(HOST_MBIT);
}

/** @type {(scope: Scope, base: string, hostCount: number, build: string) => Promise<Run>} */
async function prepareFirn(scope, base, hostCount, build) {
  const machines = await createMachines(scope, hostCount > 0 ? MEMBERS : 1, hostCount);
  const { job, members, hosts } = await deploy(scope, build, machines);
  const services = [...members, ...hosts];
  const add = (image, file) => job('images', 'add', '--json', image, file, ...hostCount > 0 ? ['--copies=2'] : []);
  const promote = async (image) => hostCount > 0 ? (await job('images', 'promote', image, 'stable', '--preload')).seconds : 0;
  const cpuOf = (some) => some.reduce((sum, { node }) => sum + cpuSeconds(node.pid), 0);
  let version = 0;

  if (hostCount > 0) await job('images', 'rollout', 'web:stable', '--where=role=hv');
  if (base) {
    await add('web:0', base);
    await promote('web:0');
  }
  await limitLinks(machines);
  if (hostCount > 0) await untilIdle(services.map(({ node }) => node));

  return async ({ file }) => {
    const image = `web:${++version}`;
    const [bytes, membersCpu, hostsCpu] = [await machines.job.carried(), cpuOf(members), cpuOf(hosts)];
    const added = await add(image, file);
    const result = { seconds: added.seconds + await promote(image), upload: added.seconds,
      membersCpu: cpuOf(members) - membersCpu, hostsCpu: cpuOf(hosts) - hostsCpu, mb: (await machines.job.carried() - bytes) / MB };

    await Promise.all((hostCount > 0 ? hosts : members).map(({ node }) => checkEqual(file, fileOf(node, hashOf(added)))));
    await promote('web:0');
    await deleteVersion(services, image, hashOf(added));
    return result;
  };
}

/** @type {(scope: Scope, base: string, hostCount: number, flags: string[]) => Promise<Run>} */
async function prepareRsync(scope, base, hostCount, flags) {
  const machines = await createMachines(scope, 1, hostCount);
  const { job, members: [server], hosts } = machines;
  const [fromJob, fromServer] = [await startRsync(scope, job), await startRsync(scope, server)];
  const [old, options] = [join(tempDir(scope), 'old'), ['-z', '--sparse', '--ignore-times', ...flags]];

  if (base) await command('cp', base, old);
  // Unlike those of Firn, the bytes of rsync do not depend on the link's rate.
  await (hostCount > 0 ? limitLinks(machines) : job.limit(UNLIMITED_MBIT));

  return ({ file }) => scoped(async (run) => {
    const copies = [server, ...hosts].map(() => join(tempDir(run), 'disk.raw'));
    // rsync replaces its target by a new file, so all machines can share the old one.
    for (const copy of base ? copies : []) linkSync(old, copy);
    const upload = await counted(job, () => fromJob(file, copies[0], options, server));
    const downloads = await Promise.all(hosts.map((host, i) => fromServer(copies[0], copies[i + 1], options, host)));
    await Promise.all(copies.map((copy) => checkEqual(file, copy)));
    return { seconds: upload.seconds + Math.max(0, ...downloads), upload: upload.seconds, mb: upload.bytes / MB };
  });
}

/**
 * Runs cases that all have a base, or all have none. Without hosts, the job ends with the upload.
 * @param {Options} o
 * @param {Case[]} cases
 * @param {number} hostCount
 * @param {string[]} fields see comparisonRows()
 */
const runCases = (o, cases, hostCount, fields) => scoped(async (scope) => {
  if (cases.length === 0) return [];
  const base = cases[0].hasBase ? join(o.images, 'v1.raw') : '';
  const [runs, rows] = [[], []];
  note('preparing the machines');
  for (const [name, build] of buildsOf(o)) runs.push([name, await prepareFirn(scope, base, hostCount, build)]);
  for (const name of o.with.filter((each) => each in RSYNC_FLAGS)) runs.push([name, await prepareRsync(scope, base, hostCount, RSYNC_FLAGS[name])]);
  for (const c of cases) {
    const named = Object.fromEntries(runs.map(([name, run]) => [name, () => run(c)]));
    const results = await inTurn(o.pairs, named, { writes: hostCount > 0 });
    reportFields(c.name, [results.Firn, results.rsync], ['seconds', 'mb']);
    rows.push(...comparisonRows(c.name, results, fields));
  }
  return rows;
});

/** @param {Options} o */
export async function compareJobBytes(o) {
  const rows = [];
  for (const hasBase of [false, true]) rows.push(...await runCases(o, casesOf(o).filter((c) => c.hasBase === hasBase), 0, ['mb']));
  return table(`The upload of a job at ${JOB_MBIT} Mbit/s`, ['', 'MB', 'Firn / this'], rows);
}

/** @param {Options} o */
export async function compareJobTimes(o) {
  return table(`The whole job, with ${JOB_MBIT} Mbit/s from the job and ${HOSTS} hosts at ${HOST_MBIT} Mbit/s`,
    ['', 'seconds', 'Firn / this', 'upload, s', "MB on the job's link", 'CPU s, members', 'CPU s, hosts'],
    await runCases(o, casesOf(o).filter((c) => c.hasBase), HOSTS, ['seconds', 'upload', 'mb', 'membersCpu', 'hostsCpu']));
}

/**
 * With a job's token, the client cannot tell that the node is local, and looks for blocks to omit.
 * @type {(scope: Scope, build: string, way: string) => Promise<{ service: object, client: Function }>}
 */
async function startOnLoopback(scope, build, way) {
  if (way === 'token') {
    const [ns] = await createLan(scope, 1, () => undefined);
    const { job, members } = await deploy(scope, build, { job: ns, members: [ns] });
    return { service: members[0], client: job };
  }
  const service = await startService(scope, { build, isTcpOnly: way === 'TCP' });
  return { service, client: service.firn };
}

/** @param {Options} o */
export const compareUnrelated = (o) => scoped(async (outer) => {
  const [base, file] = ['old', 'new'].map((name) => writeRandom(join(tempDir(outer), name), o.size));
  const rows = [];
  for (const way of ['token', 'TCP', 'Unix socket'].filter((name) => new RegExp(o.path).test(name))) {
    await scoped(async (scope) => {
      const named = {};
      for (const [name, build] of buildsOf(o)) {
        const { service, client } = await startOnLoopback(scope, build, way);
        await client('images', 'add', 'web:0', base);
        named[name] = async (i) => {
          const added = await client('images', 'add', '--json', `web:${i + 1}`, file);
          await checkEqual(file, fileOf(service.node, hashOf(added)));
          await deleteVersion([service], `web:${i + 1}`, hashOf(added));
          return added;
        };
      }
      rows.push(...comparisonRows(way, await inTurn(o.pairs, named), ['seconds']));
    });
  }
  return table(`images add of ${o.size / MB} MB on loopback, after an unrelated version`, ['', 'seconds', 'Firn / this'], rows);
});

/**
 * Writes `length` bytes at every multiple of `stride` below `size`. Each block begins with its offset,
 * which makes all blocks different at a fraction of the cost of random data.
 * @type {(fd: number, size: number, stride: number, length: number) => void}
 */
function writeDistinctBlocks(fd, size, stride, length) {
  const piece = randomBytes(length);
  for (let offset = 0; offset < size; offset += stride) {
    for (let at = 0; at < length; at += BLOCK) piece.writeDoubleLE(offset + at, at);
    writeSync(fd, piece, 0, Math.min(length, size - offset), offset);
  }
}

/** @param {Options} o */
export async function measureJobMemory(o) {
  const size = 20 * o.size;
  const { bavail, bsize } = statfsSync(o.dir);
  if (bavail * bsize < 3.1 * size) throw new Error(`job-memory needs ${Math.ceil(3.1 * size / 1e9)} GB in ${o.dir}`);

  const addTwice = () => scoped(async (scope) => {
    const machines = await createMachines(scope, 1, 0);
    const { job } = await deploy(scope, o.build, machines);
    const file = join(tempDir(scope), 'disk.raw');
    const fd = openSync(file, 'wx');
    scope.after(() => closeSync(fd));
    writeDistinctBlocks(fd, size, 16 * MiB, 16 * MiB);
    const first = await job('images', 'add', 'web:1', file);
    note(`the first version: ${(first.peak / MiB).toFixed(1)} MiB`);
    writeDistinctBlocks(fd, size, 4 * MiB, BLOCK);
    await limitLinks(machines);
    const next = await job('images', 'add', 'web:2', file);
    return { seconds: first.seconds + next.seconds, adds: [first, next] };
  });
  const { Firn } = await inTurn(o.pairs, { Firn: addTwice }, { writes: false });
  return table(`The client of images add, for ${Math.round(size / MiB)} MiB of data`, ['', 'peak MiB', 'seconds'],
    ['the first version', 'one new block in every 4 MiB'].map((name, i) =>
      [name, spread(Firn.map(({ adds }) => adds[i].peak / MiB), 1), spread(Firn.map(({ adds }) => adds[i].seconds), 1)]));
}
