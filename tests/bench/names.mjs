// A list of many files on three members: its pages, the idle cost, a consumer, and the loss of a member.

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';

import { admit, startCluster, startNode } from '../node/lib/cluster.mjs';
import { cpuOf } from '../node/lib/fleet.mjs';
import { countersOf } from '../node/lib/growing_fleet.mjs';
import { scoped } from '../node/lib/scope.mjs';
import { sql } from '../node/lib/stored.mjs';
import { until } from '../node/lib/wait.mjs';
import { repeat, write } from './aged_node.mjs';
import { median, MiB, note, reportFigure, table } from './runs.mjs';

/** @import { Firnd } from '../node/lib/firnd.mjs' */

const COPIES = 2; // the default of files.copies
const PREFIXES = 100;
const PAGE = 100;
const READS = 101;
const GRACE_S = 3;
const SETTLE_MS = 10_000;
const IDLE_MS = 30_000;
const POLL_MS = 100;
const LIMIT_MS = 3_600_000;

const ROWS = {
  write: 'write all names, s',
  copy: 'further time until all copies exist, s',
  first: `the first page of ${PAGE} names, ms`,
  middle: 'a page in the middle, ms',
  level: `a page of ${PREFIXES} prefixes, with delimiter, ms`,
  idle: 'the busiest idle member, % of a core',
  consumerMemory: "a consumer's anonymous memory, MiB",
  consumerWrites: 'its traffic during the writes, kB',
  consumerIdle: 'its idle traffic, kB/s',
  consumerJoin: 'the traffic of a consumer that joins, and reads a page and a file, kB',
  restore: `from noticing a dead member until its copies are restored, with images.grace=${GRACE_S}s, s`,
};

const nameOf = (i) => `d${i % PREFIXES}/f${i}`;

/** @type {(action: () => Promise<unknown>) => Promise<number>} */
async function secondsOf(action) {
  const start = performance.now();
  await action();
  return (performance.now() - start) / 1000;
}

/** Wait until `members` list the same number of files, and hold each as often as they should. Returns the seconds.
 * @type {(members: Firnd[]) => Promise<number>} */
export const untilCopied = (members) => secondsOf(async () => {
  // Counting a long list takes CPU time from the members, so the polls become rarer.
  for (const start = performance.now(); ; await sleep(Math.max(POLL_MS, (performance.now() - start) / 20))) {
    const counts = await Promise.all(members.map(async (node) =>
      (await sql(node, 'SELECT (SELECT count(*) FROM file_entries) AS entries, count(*) AS held FROM file_rows'))[0]));
    const [[names]] = counts;
    if (counts.every(([entries]) => entries === names) && counts.reduce((sum, [, held]) => sum + held, 0) === COPIES * names) return;
    assert.ok(performance.now() < start + LIMIT_MS, `the members have these entries and rows: ${JSON.stringify(counts)}`);
  }
});

/** @type {(node: Firnd, query: string, items: number) => Promise<number>} */
async function pageMs(node, query, items) {
  const times = [];
  while (times.length < READS)
    times.push(await secondsOf(async () => assert.equal((await node.api('GET', `/files?limit=${PAGE}&${query}`)).items.length, items)));
  return 1000 * median(times);
}

async function middleCursor(node, count) {
  let query = '';
  for (let left = count >> 1; left > 0;) {
    const { items, next } = await node.api('GET', `/files?limit=${Math.min(left, 1000)}&${query}`);
    [left, query] = [left - items.length, `cursor=${encodeURIComponent(next)}`];
  }
  return query;
}

const kilobytesOf = async (node) => (await countersOf(node)).bytes / 1000;

async function readAsConsumer(consumer) {
  assert.equal((await consumer.api('GET', `/files?limit=${PAGE}`)).items.length, PAGE);
  assert.equal(`${await consumer.api('GET', `/files/${nameOf(0)}`)}`, 'content 0');
}

async function measureIdle(members, consumer) {
  await sleep(SETTLE_MS);
  const [traffic, cpu] = [await kilobytesOf(consumer), members.map(cpuOf)];
  const seconds = await secondsOf(() => sleep(IDLE_MS));
  return { idle: 100 * Math.max(...members.map((node, i) => cpuOf(node) - cpu[i])) / seconds,
    consumerIdle: (await kilobytesOf(consumer) - traffic) / seconds };
}

async function measureRestore([dead, ...others]) {
  await dead.kill9();
  await until('the member is offline', async () =>
    (await others[0].api('GET', '/nodes')).items.find(({ id }) => id === dead.id).state === 'offline', LIMIT_MS);
  return untilCopied(others);
}

/** Returns a value for each of ROWS. @type {(count: number) => Promise<Record<string, number>>} */
const measureList = (count) => scoped(async (scope) => {
  const members = await startCluster(scope, 3, { options: { args: [`--images.grace=${GRACE_S}s`] } });
  const addConsumer = async () => admit(members[0], await startNode(scope, { discovery: ['exchange'] }), '--consumer');
  const consumer = await addConsumer();
  const traffic = await kilobytesOf(consumer);
  const result = {
    write: await secondsOf(() => repeat(count, (i) => write(members[i % members.length], 'PUT', `/files/${nameOf(i)}`, `content ${i}`))),
    copy: await untilCopied(members),
    consumerWrites: await kilobytesOf(consumer) - traffic,
    first: await pageMs(members[0], '', PAGE),
    middle: await pageMs(members[0], await middleCursor(members[0], count), PAGE),
    level: await pageMs(members[0], 'delimiter=/', PREFIXES),
  };
  await readAsConsumer(consumer);
  const late = await addConsumer();
  await readAsConsumer(late);
  Object.assign(result, await measureIdle(members, consumer), { consumerMemory: consumer.anonymous() / MiB, consumerJoin: await kilobytesOf(late) });
  return { ...result, restore: await measureRestore(members) };
});

/** @type {(o: { names: number[] }) => Promise<string>} */
export async function measureNames({ names }) {
  if (!names.every((count) => Number.isInteger(count) && count >= 2 * PAGE)) throw new Error(`--names must be whole numbers from ${2 * PAGE}`);
  const results = [];
  for (const count of names) {
    results.push(await measureList(count));
    note(`${count} names: ${JSON.stringify(results.at(-1))}`);
  }
  const [least, most] = [results[0], results.at(-1)];
  for (const key of Object.keys(ROWS)) reportFigure(key, [[most], [least]], (result) => result[key]);
  return table('A list of files on three members', ['', ...names.map((count) => `${count} names`), 'last / first'],
    Object.entries(ROWS).map(([key, title]) => [title, ...results.map((result) => result[key].toFixed(2)), (most[key] / least[key]).toFixed(2)]));
}
