// Five nodes in daily use, one "week" after another: see ../README.md.
//
// Each load has its own model and its own random numbers, so a seed gives the same operations and
// faults although the loads run concurrently. Only their timing differs between runs.

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

import { random as randomOf } from '../../node/lib/content.mjs';
import { Configs } from './configs.mjs';
import { Images } from './images.mjs';
import { Keys } from './keys.mjs';
import { Names } from './names.mjs';
import { pick, Site } from './site.mjs';
import { Uploads } from './uploads.mjs';

const FAULTS = ['kill', 'pause', 'reboot', 'drain'];
const MAX_DELAY_MS = 400; // from the start of the work to the fault
const MAX_OUTAGE_MS = 8000; // longer than images.grace
const LOG_SHOWN = 2500;

/** Like Promise.all(), but no work continues after a failure has been reported. */
async function all(promises) {
  const failed = (await Promise.allSettled(promises)).find(({ status }) => status === 'rejected');
  if (failed) throw failed.reason;
}

async function week(site, loads, random, kind) {
  const [victim, delay, outage] = [pick(random, site.nodes), random() * MAX_DELAY_MS, random() * MAX_OUTAGE_MS];
  site.event = `${kind} of ${victim.name}`;
  await all([...loads.map((load) => load.work()),
    sleep(delay).then(() => site.disturb(kind, victim, () => sleep(outage)))]);
  await all(loads.map((load) => load.check()));
  for (const node of site.nodes) assert.ok(node.isRunning, `${node.name} has ended`);
  site.disk.fill(); // the node may have freed some space
  site.count('weeks');
}

/** Run weeks for `seconds`, but at least one with each fault. Returns the counts of what was done;
 * undefined if no file system can be mounted here. */
export async function liveThroughWeeks(scope, seed, seconds) {
  const random = randomOf(seed);
  const site = await Site.create(scope, random);
  if (!site) return undefined;
  const loads = [Images, Names, Configs, Uploads, Keys]
    .map((Load) => new Load(scope, site, randomOf(random() * 2 ** 32)));
  const end = performance.now() + 1000 * seconds;
  for (let n = 0; n < FAULTS.length || performance.now() < end; n++) {
    try {
      await week(site, loads, random, FAULTS[n] ?? pick(random, FAULTS));
    } catch (error) {
      const logs = site.nodes.map((node) => `\n--- ${node.name}\n${node.log.slice(-LOG_SHOWN)}`);
      throw new Error(`seed ${seed}, week ${n + 1} (${site.event}; ${site.full.name} is full): ` +
        `${error.stack}${logs.join('')}`, { cause: error });
    }
  }
  return site.counts;
}
