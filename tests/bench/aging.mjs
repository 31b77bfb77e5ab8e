// The cost of each GET, of `firn status` and `firn doctor`, and of idling, on a node of a usual size and on one with
// ten times the data.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

import { cpuOf } from '../node/lib/fleet.mjs';
import { scoped } from '../node/lib/scope.mjs';
import { changeEverything, pauseTransfers, startAged } from './aged_node.mjs';
import { EXCEPTIONS, OMITTED, requestsFor, STATUSES } from './aging_requests.mjs';
import { median, note, table } from './runs.mjs';

/** @import { Firnd } from '../node/lib/firnd.mjs' */
/** @typedef {{ node: Firnd, ids: Record<string, string> }} Aged */
/** @typedef {{ cpu: number, stall: number }} Cost  in milliseconds; NaN after an error */
/** @typedef {{ name: string, usual: Cost, large: Cost }} Row */

const SCALES = [1, 10];
const SAMPLES = 3;
const MAX_RATIO = 2;
const NEGLIGIBLE_MS = 20;
const MAX_STALL_MS = 50;
const POLL_MS = 5;
const STREAM_MS = 50; // for the first messages of a stream
const IDLE_MINUTES = 5; // the period of the document sync

/** The CPU time of the event loop, which is the main thread. @type {(node: Firnd) => number} */
const loopMs = ({ pid }) => parseInt(readFileSync(`/proc/${pid}/task/${pid}/schedstat`, 'latin1'), 10) / 1e6;

/**
 * A stall is the CPU time that the loop uses before it serves another request, so other load on the machine does not
 * count. That request is sent only while the loop is busy, because it would dominate the cost of idling.
 * @type {(node: Firnd, work: () => Promise<unknown>) => Promise<Cost>}
 */
async function costOf(node, work) {
  const before = cpuOf(node);
  let [stall, isOver] = [0, false];
  const watch = async () => {
    while (!isOver) {
      const start = loopMs(node);
      await sleep(POLL_MS);
      if (loopMs(node) - start > 1 && !isOver) await node.api('GET', '/limits');
      stall = Math.max(stall, loopMs(node) - start);
    }
  };
  await Promise.all([watch(), work().finally(() => { isOver = true; })]);
  return { cpu: (cpuOf(node) - before) * 1000, stall };
}

/** Waits until the node has used less than 5 % of a core for `ms`, or gives up. @type {(node: Firnd, ms: number) => Promise<void>} */
async function settle(node, ms) {
  for (let i = 0; i < 50; i++) {
    const before = cpuOf(node);
    await sleep(ms);
    if ((cpuOf(node) - before) * 1000 < ms / 20) return;
  }
}

/** @type {(aged: Aged, request: string) => Promise<void>} */
async function get({ node, ids }, request) {
  const path = request.replace(/^(?!\/)/, '/api/v1/').replace(/\{(\w+)\}/g, (_, name) => ids[name]);
  const response = await fetch(node.url(path), { headers: { authorization: `Bearer ${node.ownerToken()}` } });
  if (response.headers.get('content-type')?.startsWith('text/event-stream')) {
    await sleep(STREAM_MS);
    await response.body.cancel();
    return;
  }
  const text = await response.text();
  assert.ok(response.ok || response.status === STATUSES[request], `GET ${path}: ${response.status} ${text.slice(0, 500)}`);
}

/** A finding makes `doctor` exit with 1. @type {(aged: Aged, word: string) => Promise<void>} */
async function runCommand({ node }, word) {
  const { code, out, err } = await node.cli([word]);
  assert.ok(code <= 1 && out, `firn ${word}: ${err}`);
}

/** @type {(aged: Aged, work: (aged: Aged) => Promise<void>) => Promise<Cost>} */
async function medianCost(aged, work) {
  const samples = [];
  for (let i = 0; i < SAMPLES; i++) {
    await changeEverything(aged.node);
    await settle(aged.node, 20);
    samples.push(await costOf(aged.node, () => work(aged)));
  }
  return { cpu: median(samples.map((it) => it.cpu)), stall: median(samples.map((it) => it.stall)) };
}

/** @type {(aged: Aged) => Promise<Cost>} */
async function idleCost({ node }) {
  await pauseTransfers(node);
  await settle(node, 2000);
  const { cpu, stall } = await costOf(node, () => sleep(IDLE_MINUTES * 60_000));
  return { cpu: cpu / IDLE_MINUTES, stall };
}

/** @type {(row: Row) => string} */
function verdictOf({ name, usual, large }) {
  if (Number.isNaN(usual.cpu + large.cpu)) return 'FAILS: error';
  if (Math.max(usual.stall, large.stall) > MAX_STALL_MS) return 'FAILS: stall';
  if (large.cpu <= Math.max(MAX_RATIO * usual.cpu, NEGLIGIBLE_MS)) return '';
  return EXCEPTIONS[name] ?? 'FAILS: CPU time';
}

/** @type {(row: Row) => string[]} */
const cellsOf = (row) => [`\`${row.name}\``,
  ...[row.usual.cpu, row.large.cpu, row.large.cpu / row.usual.cpu, Math.max(row.usual.stall, row.large.stall)].map((it) => it.toFixed(1)),
  verdictOf(row)];

/** @type {(o: import('./runs.mjs').Options & { aged?: string }) => Promise<string>} */
export const measureAging = (o) => scoped(async (scope) => {
  const [sizes, rows, selection] = [[], [], new RegExp(o.path)];
  for (const scale of SCALES) sizes.push(await startAged(scope, o.aged ?? o.dir, scale));
  await Promise.all(sizes.map(({ node }) => settle(node, 2000)));
  const addRow = async (name, measure) => {
    if (!selection.test(name)) return;
    const [usual, large] = await Promise.all(sizes.map((aged) => measure(aged).catch((error) => {
      note(error.message);
      return { cpu: NaN, stall: NaN };
    })));
    rows.push({ name, usual, large });
    note(cellsOf(rows.at(-1)).join(' '));
  };
  for (const request of requestsFor(sizes[0].ids)) await addRow(request, (aged) => medianCost(aged, (it) => get(it, request)));
  for (const word of ['status', 'doctor']) await addRow(`firn ${word}`, (aged) => medianCost(aged, (it) => runCommand(it, word)));
  await addRow('10 s of a slow download', (aged) => medianCost(aged, () => sleep(10_000)));
  await addRow('idling, per minute', idleCost);

  if (rows.some((row) => verdictOf(row).startsWith('FAILS'))) process.exitCode = 1;
  return [
    table('The CPU time of an aged node', ['', 'usual size, ms', 'ten times the data, ms', 'ratio', 'longest stall, ms', 'above the limit'],
      rows.sort((a, b) => b.large.cpu - a.large.cpu).map(cellsOf)),
    table('Not measured', ['', 'reason'], Object.entries(OMITTED).map(([path, reason]) => [`\`${path}\``, reason])),
  ].join('\n\n');
});
