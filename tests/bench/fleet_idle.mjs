// The cost of an idle fleet, for this build and for --baseline. No route is called during a window.

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { GrowingFleet } from '../node/lib/growing_fleet.mjs';
import { cpuOf, processesOf } from '../node/lib/fleet.mjs';
import { scoped } from '../node/lib/scope.mjs';
import { untilIdle } from './fleet.mjs';
import { createLan } from './lan.mjs';
import { median, note, spread, table } from './runs.mjs';

const MEMBERS = 3;
const LIMIT_MS = 300_000;
const SETTLE_MS = 65_000; // The connections of the join close after a minute.
const WINDOWS = 3;
const WINDOW_MS = 16_000;

const sum = (values) => values.reduce((all, value) => all + value, 0);

const wakeUpsOf = (node) => sum(processesOf(node).flatMap((pid) => readdirSync(`/proc/${pid}/task`)
  .map((thread) => Number(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, 'latin1').split(' ')[2]))));

const bytesOf = (node) => sum(readFileSync(`/proc/${node.pid}/net/dev`, 'latin1').trim().split('\n').slice(2)
  .map((line) => line.trim().split(/[:\s]+/)).filter(([name]) => name !== 'lo')
  .map((fields) => Number(fields[1]) + Number(fields[9])));

/** Rates per second, in the order of the table's columns. */
async function measureWindow({ members, consumers }) {
  const mean = (nodes, of) => sum(nodes.map(of)) / nodes.length;
  const read = () => [1000 * mean(consumers, cpuOf), mean(consumers, wakeUpsOf), mean(consumers, bytesOf) / 1000,
    1000 * mean(members, cpuOf)];
  const [start, before] = [performance.now(), read()];
  await sleep(WINDOW_MS);
  const seconds = (performance.now() - start) / 1000;
  return read().map((value, i) => (value - before[i]) / seconds);
}

/** Returns the values of all windows for each column. */
const measureBuild = (build, count) => scoped(async (scope) => {
  Object.assign(process.env, { FIRND: join(build, 'firnd'), FIRN: join(build, 'firn') });
  const fleet = await GrowingFleet.create(scope, MEMBERS, { hosts: await createLan(scope, count, () => undefined), ms: LIMIT_MS });
  await fleet.join(count - MEMBERS);
  await untilIdle([...fleet.members, ...fleet.consumers]);
  await sleep(SETTLE_MS);
  const windows = [];
  while (windows.length < WINDOWS) windows.push(await measureWindow(fleet));
  note(`${count} idle hosts of ${build}: ${JSON.stringify(windows)}`);
  return windows[0].map((_, column) => windows.map((rates) => rates[column]));
});

export async function measureFleetIdle(o) {
  if (!o.hosts.every((count) => Number.isInteger(count) && count > MEMBERS))
    throw new Error(`--hosts must be whole numbers above ${MEMBERS}`);
  const rows = [];
  for (const count of o.hosts) {
    const baseline = o.baseline && await measureBuild(o.baseline, count);
    const current = await measureBuild(o.build, count);
    rows.push([`${count} hosts`, ...current.map((values) => spread(values, 2))]);
    if (!baseline) continue;
    rows.push(['baseline', ...baseline.map((values) => spread(values, 2))],
      ['ratio', ...current.map((values, i) => (median(values) / median(baseline[i])).toFixed(2))]);
  }
  return table('An idle consumer, per second', ['', 'CPU ms', 'wake-ups', 'kB in and out', 'CPU ms of a member'], rows);
}
