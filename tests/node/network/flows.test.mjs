// The flows and roles in GET /topology. tests/sim/peers/test_flows.c covers the start and the end of the reports.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';

import { join, startHosts } from '../lib/cables.mjs';
import { admit, formCluster, startNodes } from '../lib/cluster.mjs';
import { Contract } from '../lib/contract.mjs';
import { netnsMissing } from '../lib/netns.mjs';
import { until } from '../lib/wait.mjs';

const RATE_BPS = 100_000;

async function startFlow(from, to) {
  const { hash } = await from.addBytes(randomBytes(60 * RATE_BPS));
  await from.ticket(hash);
  await from.quiet('limits', '--upload', `${RATE_BPS / 1000}kB/s`);
  return to.startTransfer({ hash, peers: [from.id] });
}

/** Waits until `observer` shows exactly the flows of `pairs`, none of them much faster than its limit. */
const untilFlows = (observer, ...pairs) => until(`the topology has ${pairs.length} flows`, async () => {
  const graph = await observer.topology();
  return `${graph.flows.map(({ from, to }) => from + to)}` === `${pairs.map(([from, to]) => from.id + to.id).sort()}` &&
    graph.flows.every(({ bps }) => bps < 2 * RATE_BPS) && graph;
});

test('in a cluster', async (t) => {
  const [member, a, b, c] = await startNodes(t, ['member', 'a', 'b', 'c'], { discovery: ['exchange'], args: ['--node.labels=site=lab'] });
  await formCluster([member]);
  for (const node of [a, b, c]) await admit(member, node, '--consumer');
  await until('all consumers have a link', async () => (await b.api('GET', '/topology?flows=false')).links.length === 3);

  await t.test('a full member and a consumer show the flow between two other consumers', async () => {
    const { id } = await startFlow(a, b);
    for (const observer of [c, member]) {
      const graph = await untilFlows(observer, [a, b]);
      new Contract().checkData('Topology', graph);
      assert.deepEqual(graph.nodes.map(({ name, role }) => `${name} ${role}`).sort(),
        ['a consumer', 'b consumer', 'c consumer', 'member member']);
    }
    await b.call('DELETE', `/api/v1/transfers/${id}`);
    await untilFlows(member);
  });

  await t.test('a swarm has flows in both directions, and its rollout counts their share', async () => {
    const content = randomBytes(8 << 20);
    await member.api('PUT', '/images/os/1', { body: Buffer.concat([content, Buffer.alloc(content.length)]) });
    await a.quiet('limits', '--upload', '100MB/s');
    await member.api('PUT', '/images/os/stable/rollout', { json: { where: {} } });
    await member.quiet('limits', '--upload', '500kB/s');
    const release = member.quiet('images', 'promote', 'os:1', 'stable', '--preload');
    await until('two hosts send to each other', async () => {
      const { flows } = await member.topology();
      return flows.some((one) => flows.some(({ from, to }) => from === one.to && to === one.from));
    });
    await member.quiet('limits', '--upload', '100MB/s');
    await release;
    const rollout = await until('all hosts follow the channel', async () => {
      const status = await member.api('GET', '/images/os/stable/rollout');
      return !status.preloading && status.counts.done === 4 && status;
    });
    assert.equal(Math.round(rollout.bytes_fetched / content.length), 3, 'the zeros do not count');
    assert.ok(rollout.bytes_from_consumers > 0 && rollout.bytes_from_consumers <= rollout.bytes_fetched);
  });

  await t.test('a dead member without records is not listed', async () => {
    await Promise.all([a, b, c].map((node) => node.kill9()));
    await member.stopAndRestart();
    assert.deepEqual((await member.topology()).nodes.map(({ name }) => name), ['member']);
  });
});

test('a relayed consumer has its link, and its flow does not name the relay', { skip: netnsMissing() }, async (t) => {
  const { nodes, nodes: { far, near, host } } = await startHosts(t, ['far', 'near', 'host'], [['far', 'near'], ['near', 'host']]);
  await join(nodes, 'far', [['near', 'far']]);
  await admit(near, host, '--consumer');
  await until('the consumer has a link to each member', async () => (await near.topology()).links
    .filter(({ from, to }) => [from, to].includes(host.id)).map(({ path }) => path).sort().join() === 'ipv4,relay');
  await startFlow(far, host);
  await untilFlows(near, [far, host]);
});

test('without a cluster, only a request for the flows starts their reports', async (t) => {
  const [observer, a, b] = await startNodes(t, ['observer', 'a', 'b']);
  for (const node of [observer, b]) await node.connect(a.peer);
  await until('the observer has both links', async () =>
    (await observer.api('GET', '/topology?flows=false')).links.length === 2);

  const hellos = () => a.metric('firn_node_messages_total{type="hello",direction="in"}');
  const before = await hellos();
  await observer.succeed(['status']);
  for (const node of [observer, b]) assert.match(await node.output(['topology']), /^node\t/);
  assert.equal((await observer.api('GET', '/topology?flows=false')).flows, undefined);
  assert.equal(await hellos(), before, 'these requests start no reports');

  await startFlow(a, b);
  await startFlow(b, a);
  const { nodes } = await untilFlows(observer, [a, b], [b, a]);
  assert.deepEqual(nodes.map(({ role }) => role), [null, null, null]);
  assert.ok(await hellos() > before);
});
