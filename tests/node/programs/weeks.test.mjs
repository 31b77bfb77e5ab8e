// One minute of the weekly soak. tests/soak/weeks/run does the same for longer, and with other seeds.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';

import { liveThroughRounds } from '../../soak/weeks/model/model.mjs';
import { liveThroughWeeks } from '../../soak/weeks/weeks.mjs';
import { scoped } from '../lib/scope.mjs';

const SECONDS = 60;
const MODEL_SEED = 81;

// Both tests mostly wait. Each has a scope of its own: a node must end before its disk is unmounted.
describe('weeks of use', { concurrency: true }, () => {
  test('each name resolves as the model says, through weeks of use and faults', async (t) => {
    const counts = await scoped((scope) => liveThroughWeeks(scope, 1, SECONDS));
    if (counts) t.diagnostic(JSON.stringify(counts));
    else t.skip('no file system can be mounted here; root may');
  });

  test('no successful command of a drawn sequence loses data', async (t) => {
    const result = await scoped((scope) => liveThroughRounds(scope, MODEL_SEED, SECONDS));
    if (!result) {
      t.skip('no file system can be mounted here, or no packets filtered; root may');
      return;
    }
    t.diagnostic(JSON.stringify(result.counts));
    for (const { text } of result.failures) assert.fail(text);
  });
});
