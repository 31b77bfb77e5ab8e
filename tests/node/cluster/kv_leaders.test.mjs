// The leader of a cluster dies repeatedly, and no write fails or is lost. tests/bench/kv.mjs has
// the limit on how long a write may wait.
//
//     KV_KILLS    the number of leaders to kill (3); for more: tests/cluster/run --only=leaders

import { test } from 'node:test';

import { startCluster } from '../lib/cluster.mjs';
import { killLeader } from '../lib/kv.mjs';

const kills = Number(process.env.KV_KILLS ?? 3);

test(`${kills} leaders are killed, and each successor accepts writes`, async (t) => {
  const nodes = await startCluster(t, 3);
  const times = [];
  for (let i = 0; i < kills; i++) times.push(await killLeader(nodes, `value ${i}`));
  times.sort((a, b) => a - b);
  const [median, worst] = [times[kills >> 1], times.at(-1)].map(Math.round);
  t.diagnostic(`the next write after ${median} ms (median), ${worst} ms (worst)`);
});
