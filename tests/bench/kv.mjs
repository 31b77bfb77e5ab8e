// Limits on how long a write of a consistent key may wait.

import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import { keysOf, startCluster } from '../node/lib/cluster.mjs';
import { callKey, fillLinks, heartbeats, killLeader, leaderOf, startOnSlowLinks } from '../node/lib/kv.mjs';
import { netnsMissing } from '../node/lib/netns.mjs';
import { scoped } from '../node/lib/scope.mjs';
import { median, note, table } from './runs.mjs';

const value = 'x'.repeat(256);

// Each function gives rows of [what, measured, limit, is it met?].

const BUSY_SECONDS = 5;

async function timed(work) {
  const began = performance.now();
  await work();
  return performance.now() - began;
}

async function write(node, key, options) {
  const answer = await callKey(node, 'PUT', key, { body: value, ...options });
  if (answer.status !== 200) throw new Error(`PUT ${key}: ${answer.status} ${answer.value}`);
  return answer;
}

const below = (what, ms, limit) => [what, `${ms.toFixed(1)} ms`, `below ${limit} ms`, ms < limit];

async function measureDelays(scope) {
  const nodes = await startCluster(scope, 3);
  const leader = await leaderOf(nodes);

  // A write must not wait for the next heartbeat.
  const afterPause = [];
  for (let i = 0; i < 15; i++) {
    await sleep(130);
    afterPause.push(await timed(() => write(leader, 'k')));
  }

  const { revision } = await write(leader, 'short', { query: '?ttl=1' });
  const expiry = await timed(() => nodes.find((node) => node !== leader)
    .api('GET', `/cluster/changes?prefix=short&since=${revision}&wait=10`));

  const failovers = [];
  for (let i = 0; i < 3; i++) failovers.push(await killLeader(nodes, `value ${i}`));

  for (const node of nodes) await node.kill9();
  for (const node of nodes) await node.restart({ samePort: true });
  const afterRestart = await timed(() => write(nodes[2], 'k'));

  return [
    below('a write after a pause, median', median(afterPause), 15),
    ['a key with a ttl of 1 s expires', `${expiry.toFixed(1)} ms`, '700 to 4000 ms',
      expiry > 700 && expiry < 4000],
    below('a write after the leader is killed, worst', Math.max(...failovers), 3000),
    below('a write after all nodes are restarted', afterRestart, 2000),
  ];
}

async function measureFullLinks(scope) {
  const nodes = await startOnSlowLinks(scope);
  const leader = await leaderOf(nodes);
  const { term } = await keysOf(leader);
  const { all, late } = await heartbeats(leader, () => fillLinks(scope, nodes, BUSY_SECONDS));
  const elections = (await keysOf(leader)).term - term;
  return [
    ['elections while the links are full', `${elections}`, 'none', elections === 0],
    ['heartbeats slower than 50 ms meanwhile', `${late} of ${all}`,
      `1 % of more than ${BUSY_SECONDS * 10}`, all > BUSY_SECONDS * 10 && late <= all / 100],
  ];
}

/** Fails if a limit is not met. */
export async function checkKeyLimits({ build }) {
  process.env.WAN_LINK ??= join(build, 'tests/tools/wan_link');
  note('keys: limits');
  const rows = await scoped(measureDelays);
  const missing = netnsMissing();
  if (missing) note(`keys: full links are skipped: ${missing}`);
  else rows.push(...await scoped(measureFullLinks));
  const text = table('Limits of consistent keys', ['', 'Measured', 'Limit', 'Met'],
    rows.map(([what, measured, limit, isMet]) => [what, measured, limit, isMet ? 'yes' : 'NO']));
  if (rows.some(([, , , isMet]) => !isMet)) throw new Error(`a limit is not met\n${text}`);
  return text;
}
