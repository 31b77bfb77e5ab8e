// The series of published figures: see ./series for how to call it.

import { execFileSync, spawn } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { scoped, tempDir } from '../node/lib/scope.mjs';
import { readResults, recordResults, selectFigures } from './figures.mjs';
import { describeMachine, measureDisk } from './machine.mjs';
import { SECTIONS } from './published.mjs';
import { note } from './runs.mjs';

const HERE = fileURLToPath(new URL('.', import.meta.url));

const output = (file, ...args) => execFileSync(file, args, { cwd: HERE, encoding: 'utf8' }).trim();

function parseOptions() {
  const { values } = parseArgs({
    options: {
      build: { type: 'string', default: process.env.FIRN_BUILD ?? 'build' },
      commit: { type: 'string' },
      images: { type: 'string' },
      only: { type: 'string', default: Object.keys(SECTIONS).join() },
      again: { type: 'boolean', default: false },
      size: { type: 'string' },
      pairs: { type: 'string' },
      hosts: { type: 'string' },
    },
  });
  const only = values.only.split(',');
  if (!only.every((name) => name in SECTIONS)) throw new Error(`--only takes some of ${Object.keys(SECTIONS).join(', ')}`);
  return { ...values, only, build: resolve(values.build) };
}

/** The programs' hash identifies a build, because HEAD moves when the first results are committed. */
function identifyBuild({ build, commit }) {
  const hash = createHash('sha256');
  for (const name of ['firnd', 'firn']) hash.update(readFileSync(join(build, name)));
  const programs = hash.digest('hex').slice(0, 16);
  const recorded = Object.values(readResults()).find((result) => result.programs === programs);
  return {
    version: /\d+\.\d+\.\d+/.exec(output(join(build, 'firnd'), '--version'))[0],
    commit: recorded && !commit ? recorded.commit : output('git', 'rev-parse', '--short=8', commit ?? 'HEAD'),
    programs,
  };
}

/** Each section has its own process, so that a failure leaves no nodes that would slow the next one. */
const measureSection = (name, { build, images }, amounts) => scoped(async (scope) => {
  const { flags = [], isInMemory } = SECTIONS[name];
  const figures = join(tempDir(scope), 'figures.json');
  const options = Object.entries({ only: name, build, figures, ...images && { images }, ...amounts });
  const child = spawn(process.execPath, [join(HERE, 'main.mjs'), ...options.map(([key, value]) => `--${key}=${value}`), ...flags],
    { stdio: 'inherit', env: { ...process.env, ...isInMemory && { FIRN_TMP: '/dev/shm' } } });
  // Unlike the SIGKILL of guard(), SIGTERM lets the benchmark stop its nodes.
  const stop = () => child.kill();
  process.once('exit', stop);
  const [code, signal] = await once(child, 'exit');
  process.off('exit', stop);
  if (code !== 0) throw new Error(`the benchmark ended with ${code ?? signal}`);
  return selectFigures(name, JSON.parse(readFileSync(figures, 'utf8')));
});

async function runSeries(o) {
  const failed = [];
  for (const name of o.only) {
    const amounts = Object.fromEntries(['pairs', 'size', 'hosts'].filter((key) => key in SECTIONS[name])
      .map((key) => [key, Number(o[key] ?? SECTIONS[name][key])]));
    const conditions = { ...identifyBuild(o), machine: describeMachine(), ...amounts };
    const recorded = readResults()[name];
    if (!o.again && Object.entries(conditions).every(([key, value]) => recorded?.[key] === value)) {
      note(`${name} is already recorded`);
      continue;
    }
    const start = performance.now();
    try {
      const disk = await scoped((scope) => measureDisk(tempDir(scope)));
      const figures = await measureSection(name, o, amounts);
      recordResults({ [name]: { ...conditions, disk, date: new Date().toISOString().slice(0, 10), figures } });
      note(`${name} took ${((performance.now() - start) / 60_000).toFixed(1)} minutes`);
    } catch (e) {
      note(`${name} failed: ${e.message}`);
      failed.push(name);
    }
  }
  if (failed.length > 0) throw new Error(`these sections failed, and keep their previous figures: ${failed.join(', ')}`);
  note('check that the sentences of README.md and docs/reference/benchmarks.md agree with their tables');
}

try {
  await runSeries(parseOptions());
} catch (e) {
  note(e.message);
  process.exitCode = 1;
}
