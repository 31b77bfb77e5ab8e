// Every interface describes a host alike, because all of them read one view.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { admit, clusterOf, startCluster, startNode } from '../lib/cluster.mjs';
import { until } from '../lib/wait.mjs';

const find = (list, host) => list.find(({ id, node }) => (id ?? node) === host.id);
const listed = async (observer, host) => find((await observer.api('GET', '/nodes')).items, host);

async function addHost(t, member, name, labels, ...flags) {
  return admit(member, await startNode(t, { name, discovery: ['exchange'], args: [`--node.labels=${labels}`] }), ...flags);
}

test('a relabelled offline host has the same labels everywhere', async (t) => {
  const [hub] = await startCluster(t, 1);
  const moved = await addHost(t, hub, 'moved', 'site=berlin,role=hv,spare=yes', '--consumer');
  const other = await addHost(t, hub, 'other', 'site=rome', '--consumer');
  await hub.addImage('os:1');
  for (const site of ['berlin', 'paris']) await hub.api('PUT', `/images/os/${site}/rollout`, { json: { where: { site } } });
  await until('the member has the labels', async () => (await listed(hub, moved)).labels.site === 'berlin');
  await until('the consumer has the labels', async () => (await listed(other, moved))?.labels.site === 'berlin');
  for (const observer of [hub, other])
    await until('the topology has the host', async () => find((await observer.topology()).nodes, moved)?.site === 'berlin');
  await moved.stop();
  await until('the host is offline', async () => (await listed(hub, moved)).state === 'offline');
  await hub.succeed(['cluster', 'label', 'moved', 'site=paris']);
  const second = await hub.succeed(['cluster', 'label', 'moved', 'spare-', 'role=db']);
  await hub.api('PUT', '/images/os/paris/rollout', { json: { where: { site: 'paris', role: 'db' } } });

  for (const [kind, observer] of [['a full member', hub], ['a consumer', other]]) {
    await t.test(`on ${kind}`, async () => {
      const rollout = (site) => observer.api('GET', `/images/os/${site}/rollout`);
      await until('the rollout selects the new labels', async () => {
        const { where, targets } = await rollout('paris');
        return where.role === 'db' && find(targets, moved);
      });
      assert.equal(find((await rollout('berlin')).targets, moved), undefined);
      const nodes = (await observer.output(['nodes', '--json'])).split('\n').map((line) => JSON.parse(line));
      assert.deepEqual(find(nodes, moved).labels, { site: 'paris', role: 'db' });
      assert.equal(find((await observer.topology()).nodes, moved).site, 'paris');
    });
  }
  assert.match(second.err, /Labels of moved: site=paris, role=db\./);
});

test('a renamed and relabelled full member has one name and one site while it is offline', async (t) => {
  const [hub] = await startCluster(t, 1);
  const before = await addHost(t, hub, 'before', 'site=berlin');
  await before.stop();
  const after = await startNode(t, { name: 'after', dir: before.dir, discovery: ['exchange'], args: ['--node.labels=site=berlin'] });
  await until('the member has the new name and the labels', async () => {
    const { name, labels } = await listed(hub, after);
    return name === 'after' && labels.site === 'berlin';
  });
  await after.stop();
  assert.equal(find((await clusterOf(hub)).members, after).name, 'after');
  await hub.succeed(['cluster', 'label', 'after', 'site=paris']);
  await until('the site has changed', async () => (await listed(hub, after)).labels.site === 'paris');
  assert.deepEqual((await hub.api('GET', '/cluster/sites')).items.map(({ name }) => name), ['paris']);
});
