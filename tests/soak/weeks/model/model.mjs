// The model test: rounds of drawn commands and faults, checked against invariants. See ../../README.md.

import { FailingDisk } from '../../../node/lib/failing_disk.mjs';
import { scoped } from '../../../node/lib/scope.mjs';
import { SmallDisk } from '../../../node/lib/small_disk.mjs';
import { LIMIT_MS } from '../site.mjs';
import { canPartition } from './outages.mjs';
import { liveThroughRound } from './round.mjs';

const BACKUP_DISK = 256 << 20;

/** The entries of `fileSystems` with which this machine can make a failing disk. */
async function available(fileSystems) {
  const found = [];
  for (const type of fileSystems) {
    if (await scoped((scope) => FailingDisk.create(scope, { type }))) found.push(type);
    else console.log(`The model omits the disk faults on ${type}: they need FUSE, loop devices and mkfs.${type}.`);
  }
  return found;
}

/**
 * Run rounds for `seconds`, and return { counts, failures }; undefined if this process can neither
 * mount a file system nor filter packets. The first failure ends the run, unless `onFailure` is given.
 * `round`: run only this round. `rate`: the highest average number of steps per second.
 * `timeoutMs`: how long a healthy cluster may take to reach the expected state.
 * `nodes`: the initial size of each cluster. `steps`: the length of a round. `required`: kinds of step
 * that a round prefers until it has drawn them, and for which it continues beyond `steps`.
 * `kinds`: the only other kinds of step to draw. `fileSystems`: those that failing disks may have.
 * `profile`: replaces parts of each round's drawn profile.
 */
export async function liveThroughRounds(scope, seed, seconds,
  { round, rate = 1.2, timeoutMs = LIMIT_MS, nodes, steps = 100, required = [], kinds, fileSystems = [],
    profile, onFailure, isVerbose } = {}) {
  const disk = canPartition() && SmallDisk.create(scope, BACKUP_DISK);
  if (!disk) return undefined;
  const run = { seed, rate, timeoutMs, nodes, steps, required, kinds, profile, onFailure, isVerbose,
    fileSystems: await available(fileSystems),
    begin: performance.now(), backupDir: disk.dir, counts: {} };
  const [deadline, failures] = [run.begin + 1000 * seconds, []];
  for (let number = round ?? 1; performance.now() < deadline; number++) {
    const failure = await liveThroughRound(run, number, deadline);
    if (failure) failures.push(failure);
    if (failure) onFailure?.(failure);
    if (round !== undefined || (failure && !onFailure)) break;
  }
  return { counts: run.counts, failures };
}
