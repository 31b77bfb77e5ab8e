// Times and rates. A test records them and never asserts them, because they depend on
// the load of the machine. tests/bench/speed runs the test alone and applies the limits.

import { appendFileSync } from 'node:fs';

const file = process.env.SPEED_FIGURES;

/** True under tests/bench/speed, where a test uses the sizes that its limits need. */
export const isBenchmark = file !== undefined;

/** Records a figure. `name` is its name in tests/bench/speed_limits.mjs. */
export function record(name, value) {
  if (isBenchmark) appendFileSync(file, `${name}\t${value}\n`);
}

/** Runs `work`, records its duration in milliseconds, and returns its result. */
export async function timed(name, work) {
  const start = performance.now();
  const result = await work();
  record(name, performance.now() - start);
  return result;
}
