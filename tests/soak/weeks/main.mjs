// The weekly soak as a program: see ./run for how to call it.

import { randomInt } from 'node:crypto';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';

const { values } = parseArgs({
  options: {
    build: { type: 'string', default: process.env.FIRN_BUILD ?? 'build' },
    seconds: { type: 'string', default: '600' },
    seed: { type: 'string', default: `${randomInt(2 ** 31)}` },
  },
});
const [seed, seconds] = [Number(values.seed), Number(values.seconds)];
process.env.FIRND = join(resolve(values.build), 'firnd');
process.env.FIRN = join(resolve(values.build), 'firn');

// These modules read the two variables when they are loaded.
const { scoped } = await import('../../node/lib/scope.mjs');
const { liveThroughWeeks } = await import('./weeks.mjs');

try {
  if (!Number.isInteger(seed) || !(seconds >= 0)) throw new Error('--seed and --seconds must be numbers');
  console.log(`seed ${seed}`);
  const counts = await scoped((scope) => liveThroughWeeks(scope, seed, seconds));
  if (counts) console.log(Object.entries(counts).sort().map(([what, n]) => `${what}: ${n}`).join(', '));
  else console.error('weeks: no file system can be mounted here; run it as root');
  process.exit(counts ? 0 : 2);
} catch (error) {
  console.error(`weeks: ${error.message}`);
  process.exit(1);
}
