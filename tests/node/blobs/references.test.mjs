// Random histories in which a few contents have many references, compared with a model
// (lib/references/history.mjs). SEEDS selects other histories, such as 7,20-30. SHOW=1 prints their steps.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { lacking } from '../lib/installed.mjs';
import { History } from '../lib/references/history.mjs';

const STEPS = 60;

const seeds = (process.env.SEEDS ?? '1-4').split(',').flatMap((range) => {
  const [first, last = first] = range.split('-').map(Number);
  assert.ok(first <= last, `SEEDS has the invalid range "${range}"`);
  return Array.from({ length: last - first + 1 }, (_, i) => first + i);
});

test('a deletion removes what it names, and nothing else', { concurrency: 4 }, async (t) => {
  const counts = {};
  await Promise.all(seeds.map((seed) => t.test(`seed ${seed}`,
    { skip: lacking('sqlite3') }, (scope) => new History(scope, seed, counts).run(STEPS))));
  t.diagnostic(Object.keys(counts).sort().map((event) => `${event}: ${counts[event]}`).join(', '));
});
