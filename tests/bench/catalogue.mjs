// The CPU time of one change in a large catalogue of images, and in a large configuration.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { formCluster, startNodes, untilVoters } from '../node/lib/cluster.mjs';
import { cpuOf } from '../node/lib/fleet.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { hasReplica } from '../node/lib/stored.mjs';
import { until } from '../node/lib/wait.mjs';
import { checkEqual, childrenCpu, command, inTurn, median, note, spread, table } from './runs.mjs';

const NAMES = 10;
const WRITERS = 16;
const CHANGES = 10; // in one run, a second apart
const FILL_MS = 1_800_000;

const cpuOfAll = (nodes) => nodes.reduce((sum, node) => sum + cpuOf(node), 0);

async function startCluster(scope) {
  const nodes = await startNodes(scope, 'abc');
  for (const node of nodes) node.cliOptions = { client: process.env.FIRN };
  await formCluster(nodes);
  await untilVoters(nodes, nodes.length);
  return nodes;
}

// ---- images ----

const addVersion = ([node], number) => node.addImage(`app${number % NAMES}:${number}`, 20_000);

const untilReplicated = (nodes, count) => until('all versions have two replicas', async () => {
  await sleep(1000);
  for (const node of nodes) {
    if (await node.metric('firn_images') < count || await node.metric('firn_image_replicas_missing') > 0) return false;
  }
  return true;
}, FILL_MS);

/** Returns a function that adds more versions, and gives the CPU seconds for each. */
async function startCatalogue(scope, size) {
  const nodes = await startCluster(scope);
  let count = 0;
  note(`${size} versions`);
  while (count < NAMES) {
    await addVersion(nodes, count);
    await nodes[0].succeed(['images', 'copies', `app${count++}`, 'auto', '--min', '2']);
  }
  await Promise.all(Array.from({ length: WRITERS }, async () => {
    while (count < size) await addVersion(nodes, count++);
  }));
  await untilReplicated(nodes, count);
  return async () => {
    const [before, added] = [cpuOfAll(nodes), []];
    for (let i = 0; i < CHANGES; i++) {
      added.push(await addVersion(nodes, count++));
      await sleep(1000);
    }
    const seconds = (cpuOfAll(nodes) - before) / CHANGES;
    for (const image of added) {
      await until('two nodes have the bytes', async () =>
        (await Promise.all(nodes.map((node) => hasReplica(node, image)))).filter(Boolean).length >= 2);
    }
    return seconds;
  };
}

export const measureCatalogue = (o) => scoped(async (scope) => {
  const runs = {};
  for (const share of [100, 10, 1]) {
    const size = Math.max(NAMES, Math.round(o.versions / share));
    runs[`${size} versions`] = await startCatalogue(scope, size);
  }
  const results = Object.entries(await inTurn(o.pairs, runs, { writes: false }));
  return table('One more version, with two replicas on three nodes', ['among', 'CPU, s', 'ratio'],
    results.map(([name, seconds]) => [name, spread(seconds), (median(seconds) / median(results[0][1])).toFixed(2)]));
});

// ---- configurations ----

const SHAPES = [{ name: 'small', files: 20_000, bytes: 500 }, { name: 'large', files: 200, bytes: 2 ** 20 }];

async function compareChange(o, scope, nodes, { name, files, bytes }) {
  const dir = tempDir(scope);
  const [source, linked, copied, synced] = ['source', 'linked', 'copied', 'synced'].map((it) => join(dir, it));
  const write = (i) => writeFileSync(join(source, String(i % 100), `host${i}.conf`), randomBytes(bytes));
  const firn = (node, ...args) => node.succeed(args);
  const measured = (work, result) => async (run) => {
    const [start, cpu] = [performance.now(), cpuOfAll(nodes) + childrenCpu()];
    await work(run);
    const figures = { seconds: (performance.now() - start) / 1000, cpu: cpuOfAll(nodes) + childrenCpu() - cpu };
    if (result) await checkEqual(source, result);
    return figures;
  };
  const runs = {
    '`firn publish`': measured(async (run) => {
      write(run);
      assert.match((await firn(nodes[0], 'publish', name, source)).out, /^Published/);
      await until('all nodes have the revision', async () =>
        (await nodes[0].api('GET', `/configs/${name}`)).replicas === nodes.length, FILL_MS);
    }),
    '`firn follow`': measured(() => firn(nodes[2], 'follow', name, linked, '--once'), linked),
    '`firn follow --check`': measured(() => firn(nodes[2], 'follow', name, copied, '--once', '--check', 'true'), copied),
    '`rsync -a --checksum --fsync`, locally': measured(() =>
      command('rsync', '-a', '--checksum', '--fsync', `${source}/`, synced), synced),
  };
  for (let i = 0; i < 100; i++) mkdirSync(join(source, String(i)), { recursive: true });
  for (let i = 0; i < files; i++) write(i);
  await inTurn(1, runs, { writes: false });
  return table(`One changed file among ${files} of ${bytes} bytes, in a configuration`, ['', 'time, s', 'CPU, s'],
    Object.entries(await inTurn(o.pairs, runs, { writes: false })).map(([title, all]) =>
      [title, spread(all.map((it) => it.seconds)), spread(all.map((it) => it.cpu))]));
}

export const compareConfigChanges = (o) => scoped(async (scope) => {
  const [nodes, tables] = [await startCluster(scope), []];
  for (const shape of SHAPES)
    tables.push(await compareChange(o, scope, nodes, { ...shape, files: Math.ceil(shape.files * o.size / 1e9) }));
  return tables.join('\n\n');
});
