// Running things in turn, and what comes out of several runs.

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

import { guard } from '../node/lib/scope.mjs';

export const MB = 1e6;
export const MiB = 1024 * 1024;

const WARM = 2000 * MiB;

/**
 * The options of ./run that comparisons of several programs use, and a temporary folder.
 * @typedef {{ build: string, baseline?: string, with: string[], path: string, pairs: number, size: number,
 *   images: string, dir: string }} Options
 */

/** @type {(o: Options) => [name: string, folder: string][]} */
export const buildsOf = (o) => Object.entries({ Firn: o.build, baseline: o.baseline })
  .filter(([name, build]) => build && o.with.includes(name));

export function note(text) {
  process.stderr.write(`bench: ${text}\n`);
}

export function median(values) {
  const sorted = [...values].sort((a, b) => a - b);
  const middle = sorted.length >> 1;
  return sorted.length % 2 ? sorted[middle]
    : (sorted[middle - 1] + sorted[middle]) / 2;
}

/** @type {Record<string, { firn?: number, peer?: number }>} the medians that --figures writes */
export const figures = {};

/** Offers a figure to published.mjs. `sides` has the runs of Firn and those of its peer; either can be undefined. */
export function reportFigure(name, sides, valueOf = (run) => run.seconds) {
  const [firn, peer] = sides.map((runs) => runs && Number(median(runs.map(valueOf)).toPrecision(4)));
  figures[name] = { firn, peer };
}

/** Reports a figure "TITLE: FIELD" for each of `fields`. */
export function reportFields(title, sides, fields) {
  for (const field of fields) reportFigure(`${title}: ${field}`, sides, (run) => run[field]);
}

/** "1.23 (1.20-1.30)": median, least and most. */
export function spread(values, digits = median(values) < 1 ? 3 : 2) {
  const f = (v) => v.toFixed(digits);
  return `${f(median(values))} (${f(Math.min(...values))}-` +
         `${f(Math.max(...values))})`;
}

/** Runs the named functions in turn, `times` times, so that other load on the machine
 * affects all of them. Gives lists of results by name. `writes`: they write much;
 * `unit`: of results that are numbers. */
export async function inTurn(times, named, { writes = true, unit = 's' } = {}) {
  const results = {};
  for (let i = 0; i < times; i++) {
    for (const [name, fn] of Object.entries(named)) {
      if (writes) {
        await flushed();
        await warmMemory();
      }
      const result = await fn(i);
      (results[name] ??= []).push(result);
      note(`${name} ${i + 1}/${times}: ${describe(result)} ${unit}`);
    }
  }
  return results;
}

function describe(result) {
  const s = typeof result === 'number' ? result : result.seconds;
  return s.toFixed(3);
}

/** A virtual machine gives free memory back to its host, and getting it again takes
 * several times as long as writing to it. This gets the memory before a run, and not by
 * a file, which would keep the disk busy into the run. */
export async function warmMemory() {
  await command('dd', 'if=/dev/zero', 'of=/dev/null', `bs=${WARM}`, 'count=1',
    'status=none');
}

/** Writes everything to disk, so that a run does not slow down the next one. */
async function flushed() {
  await command('sync');
}

/** Run a program to its end; an error unless it says 0. Gives seconds. */
export async function command(file, ...args) {
  const start = performance.now();
  const child = guard(spawn(file, args,
    { stdio: ['ignore', 'ignore', 'inherit'] }));
  const [code, signal] = await once(child, 'exit');
  if (code !== 0) {
    throw new Error(`${file} ${args.join(' ')}: ${code ?? signal}`);
  }
  return (performance.now() - start) / 1000;
}

/** CPU seconds of all child processes that have exited (cutime and cstime in proc(5)). */
export function childrenCpu() {
  const [user, system] = readFileSync('/proc/self/stat', 'utf8').split(') ')[1].split(' ').slice(13);
  return (Number(user) + Number(system)) / 100;
}

/** The words that run a command in the network namespace `ns`, which may be undefined. */
export function inside(ns, file, ...args) {
  return ns ? ns.command(file, args).flat() : [file, ...args];
}

/** Throws unless two files or folders have the same content. Unlike cmp, qemu-img does not read
 * holes, which would fill the page cache before the next run. */
export async function checkEqual(a, b) {
  if (statSync(a).isDirectory()) return command('diff', '-rq', a, b);
  if (statSync(a).size !== statSync(b).size) throw new Error(`${a} and ${b} differ in size`);
  return command('qemu-img', 'compare', '-q', '-f', 'raw', '-F', 'raw', a, b);
}

/** The disk space that a file or folder takes. */
export function allocatedBytes(path) {
  return parseInt(execFileSync('du', ['-s', '-B1', path], { encoding: 'utf8' }), 10);
}

/** Path of one of our programs for measuring. */
export function program(build, name) {
  const path = join(build, 'tests', name);
  if (!existsSync(path)) {
    throw new Error(`${path} is not there; build it with: ninja ${name}`);
  }
  return path;
}

/**
 * A row for each program in the `results` of inTurn(), with a cell for each of `fields`. The first field
 * is followed by Firn's median, divided by the program's.
 * @type {(title: string, results: Record<string, object[]>, fields: string[]) => string[][]}
 */
export function comparisonRows(title, results, [first, ...others]) {
  const valuesOf = (runs, field) => runs.map((run) => run[field]);
  return Object.entries(results).map(([name, runs]) => [`${title}, ${name}`, spread(valuesOf(runs, first)),
    results.Firn && name !== 'Firn' ? (median(valuesOf(results.Firn, first)) / median(valuesOf(runs, first))).toFixed(2) : '',
    ...others.map((field) => field in runs[0] ? spread(valuesOf(runs, field)) : '')]);
}

/** A Markdown table from rows of cells. */
export function table(title, head, rows) {
  const line = (cells) => `| ${cells.join(' | ')} |`;
  const rule = head.map((_, i) => (i === 0 ? '---' : '---:'));
  return [`### ${title}`, '', line(head), line(rule),
    ...rows.map(line)].join('\n');
}
