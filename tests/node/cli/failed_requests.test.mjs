// Each request of each changing command fails in turn, in each of the ways of failed_requests/proxy.mjs. The command
// must have its usual effect, or exit with an error that is true. See "Failed requests" in ../README.md.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { commandNames } from '../lib/options.mjs';
import { STEP_MS, until } from '../lib/wait.mjs';
import { JOBS, NOT_TESTED, READERS, READERS_GIVEN } from './failed_requests/jobs.mjs';
import { FAULTS, isWrite } from './failed_requests/proxy.mjs';
import { REGRESSIONS } from './failed_requests/regressions.mjs';
import { Scene } from './failed_requests/scene.mjs';
import { changes, judgeEffect, judgeReport } from './failed_requests/verdict.mjs';

const SAMPLE = { jobs: 18, cases: 4 };
const SETTLE_MS = STEP_MS / 5; // for what the node does after its response

/** A seed, "all", or a part of the names of jobs. */
const selection = process.env.FAILED_REQUESTS ?? '1';
const isSample = /^\d+$/.test(selection);

/** A new item displaces at most one other item of a sample. */
function sample(items, count, nameOf) {
  const rank = (item) => createHash('sha256').update(`${selection} ${nameOf(item)}`).digest().readUInt32BE();
  return isSample ? items.toSorted((a, b) => rank(a) - rank(b)).slice(0, count) : items;
}

const selectedJobs = sample(JOBS.filter(({ name }) => isSample || selection === 'all' || new RegExp(selection).test(name)),
  SAMPLE.jobs, ({ name }) => name);

/** The regressions of a job, and a sample of its other cases if the job is selected. */
function choosePlans(job, requests) {
  const regressions = REGRESSIONS[job.name] ?? {};
  const plans = requests.flatMap((failing) => Object.keys(FAULTS).map((fault) => ({ failing, fault })))
    .filter(({ failing, fault }) => job.omits !== `${failing} with ${fault}`);
  const required = plans.filter(({ failing, fault }) => regressions[failing]?.includes(fault));
  assert.equal(required.length, Object.values(regressions).flat().length,
    `failed_requests/regressions.mjs names an unknown fault, or a request other than ${requests.join(', ')}`);
  const sampled = selectedJobs.includes(job) ? sample(plans, SAMPLE.cases, ({ failing, fault }) => `${job.name} ${failing} ${fault}`) : [];
  return plans.filter((plan) => required.includes(plan) || sampled.includes(plan));
}

/** Run the job without a fault, and record the changes after each of its writes. */
async function runAsUsual(job, scene) {
  const before = await scene.state();
  const steps = new Set();
  const writes = new Map();
  let latest = before;
  async function observe(name) {
    const state = await scene.state();
    const onNodes = changes(latest, state).filter((change) => !change.startsWith('file', 2));
    writes.set(name, [...writes.get(name) ?? [], ...onNodes]);
    for (const change of changes(before, state)) steps.add(change);
    latest = state;
    return changes(before, state);
  }
  const run = await scene.attempt(job, { onResponse: (name) => isWrite(name) && observe(name) });
  assert.equal(run.code, job.exit ?? code.ok, run.err);
  const effect = await until(`the effect includes ${job.awaits}`, async () => {
    const all = await observe(run.requests.findLast(isWrite));
    return (!job.awaits || all.some((change) => job.awaits.test(change))) && all;
  });
  assert.equal(effect.length > 0, run.code === code.ok && !job.isIdle, `the usual effect: [${effect}]`);
  return { ...run, before, effect, steps, writes };
}

async function runWithFault(job, scene, usual, plan) {
  const run = { ...await scene.attempt(job, plan), ...plan };
  const isSettled = async () => {
    run.effect = changes(usual.before, await scene.state());
    return judgeEffect(job, usual, run).length === 0;
  };
  await until('the state is acceptable', isSettled, SETTLE_MS).catch((error) => assert.match(error.message, /waited in vain/));
  return run;
}

/** Returns the number of cases, and a report for each one that has failed. */
async function runJob(job) {
  let scene = await Scene.create(job);
  try {
    const usual = await runAsUsual(job, scene);
    if (process.env.SHOW) console.log(job.name, usual);
    const chosen = choosePlans(job, usual.requests);
    const failures = [];
    let isIntact = false;
    for (const plan of chosen) {
      if (!isIntact) {
        await scene.close();
        scene = await Scene.create(job);
      }
      const run = await runWithFault(job, scene, usual, plan);
      const objections = [...judgeEffect(job, usual, run), ...judgeReport(job, usual, run)];
      if (objections.length > 0)
        failures.push([`${plan.failing} with ${plan.fault}: exit code ${run.code}`, ...objections, `> ${run.out}${run.err}`.trim()].join('\n    '));
      // The next case reuses a scene that no write has reached.
      isIntact = run.effect.length === 0 && run.code !== code.ok && !scene.proxy.hasForwardedWrite;
    }
    return { cases: chosen.length, failures };
  } finally {
    await scene.close();
  }
}

describe('a command has its usual effect, or exits with an error that is true', { concurrency: 3 }, () => {
  assert.ok(selectedJobs.length > 0, `no job matches ${selection}`);
  for (const job of JOBS.filter((it) => selectedJobs.includes(it) || (isSample && it.name in REGRESSIONS))) {
    test(job.name, { skip: job.skip }, async (t) => {
      const { cases, failures } = await runJob(job);
      t.diagnostic(`${cases} cases, ${failures.length} failed`);
      assert.ok(failures.length === 0, `\n${failures.join('\n')}`);
    });
  }
});

test('every command has a job, or is listed as one that changes nothing', async () => {
  const names = (await commandNames()).map((words) => words.join(' '));
  const commands = names.filter((name) => !names.some((other) => other.startsWith(`${name} `)));
  const lines = [...[...JOBS, ...READERS].map(({ line }) => line.replace(/^--node \S+ /, '')), ...Object.keys(NOT_TESTED)];
  assert.ok(commands.length > 100, 'the commands were read from the help');
  assert.deepEqual(commands.filter((command) => !lines.some((line) => `${line} `.startsWith(`${command} `))), [],
    'Add each of these commands to tests/node/cli/failed_requests/jobs.mjs.');
});

test('every regression names a job', () => {
  assert.deepEqual(Object.keys(REGRESSIONS).filter((name) => !JOBS.some((job) => job.name === name)), []);
});

test('the commands that are listed as readers send no write, and change nothing', async (t) => {
  const scene = await Scene.create({ given: READERS_GIVEN });
  t.after(() => scene.close());
  const before = await scene.state();
  for (const reader of READERS) {
    const run = await scene.attempt(reader);
    if (!reader.isEndless) assert.equal(run.code, reader.exit ?? code.ok, `${reader.line}: ${run.out}${run.err}`);
    assert.deepEqual(run.requests.filter(isWrite), reader.posts ?? [], reader.line);
  }
  assert.deepEqual(changes(before, await scene.state()), []);
});
