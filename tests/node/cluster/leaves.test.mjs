// Consumers are leaves of the mesh. tests/sim/peers/test_lookup.c has larger fleets.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { admit, clusterOf, formCluster, startNodes, untilLinked } from '../lib/cluster.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

test('consumers exchange blobs after a restart while all full members are down', async (t) => {
  const [member, a, b] = await startNodes(t, ['member', 'a', 'b'], { discovery: ['exchange'] });
  await formCluster([member]);
  await until('the feature level has risen',
    async () => (await clusterOf(member)).feature_level.current >= 5);
  for (const node of [a, b]) await admit(member, node, '--consumer');
  // This route does not request the state of other hosts.
  await until('the member has sent the address of a neighbour',
    async () => JSON.stringify(await b.api('GET', '/discovery')).includes(a.id));
  await until('a consumer shows the other one as online', async () =>
    (await a.topology()).nodes.some(({ id, state }) => id === b.id && state === 'reachable'));
  assert.equal(await a.isLinkedTo(b.id), false);

  await member.stop();
  await b.stopAndRestart();
  const content = randomBytes(100_000);
  const { hash } = await a.addBytes(content);
  await untilLinked(a, b);
  const file = join(tempDir(t), 'copy');
  await b.quiet('get', hash, '-o', file);
  assert.deepEqual(readFileSync(file), content);
});
