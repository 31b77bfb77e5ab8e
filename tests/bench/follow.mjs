// A configuration on its way to many followers: see ./follow for how to call it.

import assert from 'node:assert/strict';
import { closeSync, existsSync, fstatSync, openSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';

import { startCluster } from '../node/lib/cluster.mjs';
import { scoped, tempDir } from '../node/lib/scope.mjs';
import { until } from '../node/lib/wait.mjs';
import { spread, table } from './runs.mjs';

const LIMIT_MS = 3000;

const { values } = parseArgs({
  options: {
    build: { type: 'string', default: process.env.FIRN_BUILD ?? 'build' },
    followers: { type: 'string', default: '10' },
    files: { type: 'string', default: '200' },
    runs: { type: 'string', default: '5' },
    kills: { type: 'string', default: '100' },
  },
});
const [followers, files, runs, kills] = ['followers', 'files', 'runs', 'kills'].map((key) => Number(values[key]));
process.env.FIRND = resolve(values.build, 'firnd');
process.env.FIRN = resolve(values.build, 'firn');

/** The revisions that the files of a folder name, read through one descriptor. The follower deletes a
 * folder that it has replaced, so the read is then repeated. */
function revisionsIn(path) {
  const fd = openSync(path, 'r');
  const dir = `/proc/self/fd/${fd}`;
  const isReplaced = () => fstatSync(fd).ino !== statSync(path).ino;
  try {
    const found = readdirSync(dir).map((name) => parseInt(readFileSync(join(dir, name), 'latin1'), 10));
    assert.equal(found.length, files);
    return [...new Set(found)];
  } catch (error) {
    if (!isReplaced()) throw error;
    return revisionsIn(path);
  } finally {
    closeSync(fd);
  }
}

await scoped(async (scope) => {
  const [publisher, ...hosts] = await startCluster(scope, followers + 1);
  const source = tempDir(scope);
  const folders = hosts.map(() => tempDir(scope));
  const follow = (i, ...args) => hosts[i].spawn(
    ['follow', 'bench', 'conf.d', '--check', 'test -s conf.d/0.conf',
    '--exec', 'touch applied.$FIRN_FOLLOW_REVISION', ...args], { cwd: folders[i] });
  let revision = 0;

  /** Publishes a revision in which `count` files differ. Returns the time of the command's start. */
  async function publish(count) {
    revision++;
    for (let i = 0; i < count; i++) writeFileSync(join(source, `${i}.conf`), `${revision} ${i}\n`.padEnd(2048, '#'));
    const began = performance.now();
    await publisher.quiet('publish', 'bench', source);
    return began;
  }

  const running = hosts.map((_, i) => follow(i));
  const rows = [];
  for (const count of [files, 1]) {
    const times = [];
    for (let run = 0; run < runs; run++) {
      await sleep(1000);
      const began = await publish(count);
      await until('all have applied the revision', () =>
        folders.every((dir) => existsSync(join(dir, `applied.${revision}`))), 120_000);
      times.push(performance.now() - began);
    }
    const worst = Math.max(...times);
    if (worst > LIMIT_MS) process.exitCode = 1;
    rows.push([`${count} of ${files}`, followers, spread(times, 0), worst > LIMIT_MS ? 'MISSED' : 'ok']);
  }
  console.log(table('Configurations', ['Changed files', 'Followers', 'Until applied everywhere, ms', `${LIMIT_MS} ms`], rows));
  for (const child of running) child.kill();
  await Promise.all(running.map((child) => child.done));

  const path = join(folders[0], 'conf.d');
  const applyOnce = async () => {
    const { code, err } = await follow(0, '--once').done;
    assert.equal(code, 0, err);
    assert.deepEqual(revisionsIn(path), [revision]);
    assert.ok(existsSync(join(folders[0], `applied.${revision}`)));
  };
  await publish(files);
  const began = performance.now();
  await applyOnce();
  const duration = performance.now() - began;
  let reads = 0;
  for (let kill = 0; kill < kills; kill++) {
    await publish(files);
    const child = follow(0, '--once');
    setTimeout(() => child.kill('SIGKILL'), Math.random() * duration);
    for (; child.exitCode === null && child.signalCode === null; reads++) {
      assert.equal(revisionsIn(path).length, 1, 'a mixture of revisions');
      await sleep(1);
    }
    assert.equal(revisionsIn(path).length, 1, 'a mixture of revisions');
    if (kill % 3 === 0) await applyOnce();
  }
  await applyOnce();
  console.log(`\n${kills} kills and ${reads} reads of the folder: no mixture of revisions.`);
});
