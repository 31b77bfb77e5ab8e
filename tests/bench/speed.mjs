// The check of speed limits: see ./speed for how to call it.

import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

import { scoped, tempDir } from '../node/lib/scope.mjs';
import { table } from './runs.mjs';
import { LIMITS } from './speed_limits.mjs';

const HOLDS = {
  '<': (value, limit) => value < limit,
  '<=': (value, limit) => value <= limit,
  '>': (value, limit) => value > limit,
  '>=': (value, limit) => value >= limit,
};

/** Runs a test. Returns whether it passed, and the recorded values by name. */
function runTest(build, test, file) {
  writeFileSync(file, '');
  const { status } = spawnSync('ctest',
    ['--test-dir', build, '--verbose', '--no-tests=error', '-R', `^${test}$`],
    { env: { ...process.env, SPEED_FIGURES: file }, stdio: ['ignore', 2, 2] });
  const figures = {};
  for (const line of readFileSync(file, 'utf8').split('\n').filter(Boolean)) {
    const [name, value] = line.split('\t');
    (figures[name] ??= []).push(Number(value));
  }
  return { passed: status === 0, figures };
}

/** The worst of the values, the limit, and the result. A figure that was not recorded
 * fails, as does one without a limit, so that a renamed figure is noticed. */
function judge(values, rule) {
  if (!rule) return ['', '', 'NO LIMIT'];
  const [relation, limit] = rule;
  if (!values) return ['', rule.join(' '), 'NOT MEASURED'];
  const worst = relation.startsWith('<') ? Math.max(...values) : Math.min(...values);
  return [Number(worst.toPrecision(4)), rule.join(' '),
    HOLDS[relation](worst, limit) ? 'ok' : 'MISSED'];
}

function check(build, test, file) {
  const { passed, figures } = runTest(build, test, file);
  const rows = Object.keys({ ...LIMITS[test], ...figures }).map((name) =>
    [`${test}: ${name}`, ...judge(figures[name], LIMITS[test][name])]);
  return passed ? rows : [[test, '', '', 'FAILED'], ...rows];
}

const { values: { build, only } } = parseArgs({
  options: {
    build: { type: 'string', default: process.env.FIRN_BUILD ?? 'build' },
    only: { type: 'string', default: Object.keys(LIMITS).join() },
  },
});
const tests = only.split(',');
const unknown = tests.find((test) => !LIMITS[test]);
if (unknown) {
  console.error(`speed: ${unknown} has no limits; see tests/bench/speed_limits.mjs.`);
  process.exit(2);
}

const rows = await scoped((scope) => {
  const file = join(tempDir(scope), 'figures');
  return tests.flatMap((test) => check(build, test, file));
});
console.log(table('Limits of speed', ['', 'worst', 'limit', 'result'], rows));
if (rows.some((row) => row.at(-1) !== 'ok')) process.exitCode = 1;
