// The work of a consumer does not depend on the number of other consumers.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { countersOf, GrowingFleet } from '../lib/growing_fleet.mjs';
import { until } from '../lib/wait.mjs';

const [FEW, MANY] = [3, 12];

/** A consumer that has repeated a request on a busy machine does not change the median. */
const medianOf = (counters, name) => counters.map((c) => c[name]).sort((a, b) => a - b)[counters.length >> 1];

test(`fleets of ${FEW} and ${MANY} consumers`, async (t) => {
  // Both fleets run for the same time and under the same load, so periodic messages count equally.
  const fleets = [await GrowingFleet.create(t, 1), await GrowingFleet.create(t, 1)];
  await Promise.all([FEW, MANY].map((count, i) => fleets[i].join(count)));
  await Promise.all(fleets.map(async (fleet) => {
    await fleet.addVersion(Buffer.alloc(4096, 1));
    assert.equal(await fleet.consumers[0].metric('firn_cluster_members_unknown'), 0, 'the first scrape is complete');
    for (const node of fleet.consumers)
      await until('the consumer has the version', async () => await node.metric('firn_images') === 1);
    await fleet.spreadKey();
  }));
  const counters = await Promise.all(fleets.map(({ consumers }) => Promise.all(consumers.map(countersOf))));

  for (const name of ['handshakes', 'messages', 'entries']) {
    await t.test(`a consumer's ${name} do not grow with the fleet`, () => {
      const [few, many] = counters.map((all) => medianOf(all, name));
      t.diagnostic(`${name}: ${few} and ${many}`);
      // Each admission may reach a consumer in a message of its own.
      assert.ok(many <= 1.5 * few + (name === 'messages' ? MANY : 2), `${few} have become ${many}`);
    });
  }

  await t.test('a download fetches no entries of other consumers', async () => {
    const node = fleets[1].consumers.at(-1);
    const { items: [{ name, version }] } = await fleets[1].members[0].api('GET', '/images');
    const before = await countersOf(node);
    await node.succeed(['images', 'get', '--keep', `${name}:${version}`]);
    await node.succeed(['images', 'url', `${name}:${version}`]);
    const added = (await countersOf(node)).entries - before.entries;
    assert.ok(added < MANY - 1, `${added} entries have arrived`);
  });

  await t.test('the metrics of a consumer name only a stopped one as offline', async () => {
    const [watcher, stopped] = fleets[1].consumers;
    const metricsWith = (online) => until(`${online} nodes are online`, async () => {
      const text = String((await watcher.call('GET', '/metrics')).body);
      return text.includes(`firn_cluster_members{state="online"} ${online}\n`) && text;
    });
    assert.doesNotMatch(await metricsWith(MANY + 1), /^firn_cluster_member_offline/m);
    await stopped.stop();
    assert.equal((await metricsWith(MANY)).match(/^firn_cluster_member_offline/gm).length, 1);
  });
});
