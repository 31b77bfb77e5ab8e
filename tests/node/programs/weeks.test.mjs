// One minute of the weekly soak. tests/soak/weeks/run does the same for longer.

import { test } from 'node:test';

import { liveThroughWeeks } from '../../soak/weeks/weeks.mjs';
import { scoped } from '../lib/scope.mjs';

// In a scope of its own: the node must end before its disk is unmounted.
test('each name resolves as the model says, through weeks of use and faults', async (t) => {
  const counts = await scoped((scope) => liveThroughWeeks(scope, 1, 60));
  if (counts) t.diagnostic(JSON.stringify(counts));
  else t.skip('no file system can be mounted here; root may');
});
