// Voters that get too little CPU time keep their leader.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { GrowingFleet } from '../lib/growing_fleet.mjs';
import { processesOf } from '../lib/fleet.mjs';
import { leaderOf } from '../lib/kv.mjs';
import { until } from '../lib/wait.mjs';

async function suspend(nodes, ms) {
  const pids = nodes.flatMap(processesOf);
  for (const pid of pids) process.kill(pid, 'SIGSTOP');
  await sleep(ms);
  for (const pid of pids) process.kill(pid, 'SIGCONT');
}

test('late voters replace only a leader that has died', async (t) => {
  const fleet = await GrowingFleet.create(t, 3);
  await fleet.join(6);
  const leader = await leaderOf(fleet.members);
  const followers = fleet.members.filter((node) => node !== leader);
  const term = await leader.metric('firn_raft_term');

  for (const nodes of [fleet.members, [leader], followers]) {
    await suspend(nodes, 1500);
    await fleet.run('kv', 'set', 'key', 'value');
    assert.equal(await leader.metric('firn_raft_term'), term);
  }
  await leader.kill9();
  await until('an election begins', async () => await followers[0].metric('firn_raft_term') > term);
});
