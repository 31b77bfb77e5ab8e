// One minute of the weekly soak. tests/soak/weeks/run does the same for longer, and with other seeds.

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';

import { liveThroughRounds } from '../../soak/weeks/model/model.mjs';
import { liveThroughWeeks } from '../../soak/weeks/weeks.mjs';
import { scoped } from '../lib/scope.mjs';

const SECONDS = 60;
const MODEL_SEED = 81;
/** The model's round ends after a number of steps, so a slow machine omits none. */
const MODEL_STEPS = 60;
const REQUIRED_STEPS = ['images add --copies', 'PUT /files', 'cluster label', 'images rollout', 'images promote --wait', 'publish',
  'publish --stages', 'images copies', 'backup', 'cluster join', 'cluster drain', 'kill a node', 'partition'];

// Both tests mostly wait. Each has a scope of its own: a node must end before its disk is unmounted.
describe('weeks of use', { concurrency: true }, () => {
  test('each name resolves as the model says, through weeks of use and faults', async (t) => {
    const counts = await scoped((scope) => liveThroughWeeks(scope, 1, SECONDS));
    if (counts) t.diagnostic(JSON.stringify(counts));
    else t.skip('no file system can be mounted here; root may');
  });

  test('drawn commands take effect and lose no data, through a drain, a kill and a partition', async (t) => {
    const result = await scoped((scope) => liveThroughRounds(scope, MODEL_SEED, Infinity,
      { round: 1, nodes: 3, steps: MODEL_STEPS, required: REQUIRED_STEPS }));
    if (!result) {
      t.skip('no file system can be mounted here, or no packets filtered; root may');
      return;
    }
    t.diagnostic(JSON.stringify(result.counts));
    for (const { text } of result.failures) assert.fail(text);
    assert.deepEqual(REQUIRED_STEPS.filter((name) => !result.counts[name]), [], 'kinds of step that were not drawn');
  });
});
