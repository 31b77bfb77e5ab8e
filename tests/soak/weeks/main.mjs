// The weekly soak as a program: see ./run for how to call it.

import { randomInt } from 'node:crypto';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';

/** The routine repeats itself, so a run that has both parts spends its time on the model. */
const ROUTINE_SECONDS = 30;
/** The options of --snapshots: one round, which ends once it has drawn these steps. */
const SNAPSHOT_ROUND = { round: 1, steps: 0, rate: Infinity, fileSystems: [], required: ['images add', 'images promote',
  'publish', 'take snapshots', 'kv set', 'return all members to snapshots', 'return to snapshots'] };
/** The options of --files: one round, with only the steps of files and the faults. */
const FILES_ROUND = { round: 1, nodes: 4, steps: Infinity, rate: Infinity, fileSystems: [],
  // A member with a quota may refuse copies, which would hide a wrong number of them.
  profile: { quotaChance: 0, consumerChance: 0, hasExtraConsumer: true },
  required: ['PUT /files', 'slow second copy', 'add identical', 'backup', 'partition', 'kill a node', 'restore', 'cluster drain'],
  kinds: ['PUT /files?wait', 'PUT /files?hash', 'GET /files/NAME', 'GET /files', 'DELETE /files', 'add', 'add --wait', 'add --tag',
    'send', 'get', 'get --delete', 'ls', 'rm', 'untag', 'upload with keep=tag', 'prune', 'prune --untagged', 'stop a node',
    'pause a node', 'cluster join', 'cluster drain --undo', 'cluster remove', 'cluster demote', 'lose a machine'] };

const { values } = parseArgs({
  options: {
    build: { type: 'string', default: process.env.FIRN_BUILD ?? 'build' },
    seconds: { type: 'string', default: '600' },
    seed: { type: 'string', default: `${randomInt(2 ** 31)}` },
    only: { type: 'string' },
    round: { type: 'string' },
    nodes: { type: 'string' },
    prefer: { type: 'string' },
    steps: { type: 'string' },
    disks: { type: 'string', default: 'ext4,xfs' },
    rate: { type: 'string' },
    timeout: { type: 'string', default: '120' },
    snapshots: { type: 'boolean' },
    files: { type: 'boolean' },
    continue: { type: 'boolean' },
    verbose: { type: 'boolean' },
  },
});
const [seed, seconds, timeout] = [values.seed, values.seconds, values.timeout].map(Number);
const [round, nodes, rate] = [values.round, values.nodes, values.rate].map((value) => value && Number(value));
const fileSystems = values.disks === 'none' ? [] : values.disks.split(',');
const only = round || values.snapshots || values.files ? 'model' : values.only;
process.env.FIRND = join(resolve(values.build), 'firnd');
process.env.FIRN = join(resolve(values.build), 'firn');

// These modules read the two variables when they are loaded.
const { scoped } = await import('../../node/lib/scope.mjs');
const { liveThroughRounds } = await import('./model/model.mjs');
const { liveThroughWeeks } = await import('./weeks.mjs');

function printCounts(part, counts) {
  console.log(`${part}: ${Object.entries(counts).sort().map(([what, n]) => `${what}: ${n}`).join(', ')}`);
}

/** Each part returns its exit code. */
async function routine() {
  const counts = await scoped((scope) =>
    liveThroughWeeks(scope, seed, only ? seconds : Math.min(seconds, ROUTINE_SECONDS)));
  if (counts) printCounts('routine', counts);
  return counts ? 0 : 2;
}

async function model() {
  const print = ({ text }) => console.error(`${text}\n`);
  const result = await scoped((scope) => liveThroughRounds(scope, seed, seconds,
    { round, nodes, rate, timeoutMs: 1000 * timeout, isVerbose: values.verbose, required: values.prefer?.split(','),
      kinds: values.steps?.split(','), fileSystems, onFailure: values.continue ? print : undefined,
      ...values.snapshots && SNAPSHOT_ROUND, ...values.files && FILES_ROUND }));
  if (!result) return 2;
  const { counts, failures } = result;
  if (!values.continue) failures.forEach(print);
  printCounts('model', counts);
  for (const symptom of new Set(failures.flatMap(({ symptoms }) => symptoms))) {
    const rounds = failures.filter(({ symptoms }) => symptoms.includes(symptom)).map((failure) => failure.round);
    console.log(`seed ${seed}, round ${rounds.join(', ')}: ${symptom}`);
  }
  if (failures.length > 0) return 1;
  const missing = values.snapshots && SNAPSHOT_ROUND.required.find((name) => !counts[name]);
  return missing ? fail(`the round has ended before the step "${missing}"`) : 0;
}

function fail(message) {
  console.error(`weeks: ${message}`);
  return 1;
}

if (![seed, round ?? 1, nodes ?? 1].every(Number.isInteger) || !(seconds >= 0 && timeout > 0 && (rate ?? 1) > 0))
  process.exit(fail('--seed, --seconds, --round, --nodes, --rate and --timeout must be numbers'));
if (!fileSystems.every((type) => ['ext4', 'xfs'].includes(type))) process.exit(fail('--disks must be ext4, xfs or none'));
const parts = [routine, model].filter(({ name }) => (only ?? name) === name);
if (parts.length === 0) process.exit(fail('--only must be routine or model'));
console.log(`seed ${seed}`);
const codes = await Promise.all(parts.map((part) => part().catch((error) => fail(error.message))));
if (codes.includes(2)) fail('cannot mount a file system or filter packets here; run it as root');
process.exit(codes.includes(1) ? 1 : Math.max(...codes));
