// A member that runs a version before 0.9.0 is refused, and both sides say why. A lower feature level is raised.
// The old node is 0.9.0 under another version number. OUTDATED names the firnd of a real release instead.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { formCluster, keysOf, startNode, untilLinked, untilVoters } from '../lib/cluster.mjs';
import { Embedded } from '../lib/embedded.mjs';
import { releasedPrograms } from '../lib/released.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const { firnd: released, skip } = releasedPrograms('0.9.0');

function outdatedProgram(t) {
  if (process.env.OUTDATED) return process.env.OUTDATED;
  const path = join(tempDir(t), 'firnd');
  writeFileSync(path, readFileSync(released, 'latin1').replaceAll('firn/0.9.0', 'firn/0.8.0'), { encoding: 'latin1', mode: 0o755 });
  return path;
}

const findingsOf = async (node) => (await node.api('GET', '/findings')).items;
const isRefusing = async (node) => (await findingsOf(node)).some(({ code }) => code === 'members_outdated');
const stateOf = async (node, other) => (await node.api('GET', '/nodes')).items.find(({ id }) => id === other.id).state;

async function untilRefused(node, old) {
  await until('the node names the cause', () => isRefusing(node));
  await node.untilLogged(/cedar is refused: it runs a version of Firn before 0\.9\.0; upgrade that node/);
  await until('the old node names the cause', async () =>
    /refuses versions of Firn before 0\.9\.0; upgrade this node/.test((await old.peerNamed(node.id))?.last_error));
}

test('an outdated member is refused until it is upgraded, and its tickets work', { skip }, async (t) => {
  const options = { program: released, discovery: ['exchange'] };
  const atlas = await startNode(t, { name: 'atlas', ...options });
  const birch = await startNode(t, { name: 'birch', ...options });
  const cedar = await startNode(t, { name: 'cedar', ...options, program: outdatedProgram(t) });
  await formCluster([atlas, birch, cedar]);
  await untilVoters([atlas, birch, cedar], 3);

  await atlas.stopAndRestart({ program: process.env.FIRND, samePort: true });
  await untilRefused(atlas, cedar);
  await untilLinked(atlas, birch);
  // birch still has a link to cedar, which must not make cedar seem online.
  assert.equal(await stateOf(atlas, cedar), 'offline');
  assert.match((await atlas.cli(['status'])).out, /cedar is refused, because it runs a version of Firn before 0\.9\.0/);
  assert.deepEqual((await findingsOf(atlas)).filter(({ code }) => /members_(offline|absent)/.test(code)), []);

  await birch.stopAndRestart({ program: process.env.FIRND, samePort: true });
  await untilRefused(birch, cedar);
  await until('the majority writes', async () => (await atlas.cli(['kv', 'set', 'after', 'refusal'])).code === 0);

  const [theirs, shared, own] = await Promise.all([cedar.addBytes('theirs'), atlas.addBytes('shared'), atlas.addBytes('own')]);
  await atlas.fetch({ ticket: await cedar.ticket(theirs.hash) });
  await cedar.fetch({ ticket: await atlas.ticket(shared.hash) });
  assert.equal(await cedar.canFetch(atlas, own.hash), false);
  assert.equal(await stateOf(atlas, cedar), 'offline');
  await until('the old node no longer counts the connections of the tickets', async () => !await cedar.isConnectedTo(atlas.id));
  assert.ok((await keysOf(cedar)).revision < (await keysOf(atlas)).revision);

  await cedar.stopAndRestart({ program: process.env.FIRND, samePort: true });
  await until('the upgraded member has caught up', async () => (await cedar.cli(['kv', 'get', 'after'])).out.trim() === 'refusal');
  for (const node of [atlas, birch]) await until('the finding has ended', async () => !await isRefusing(node));
  assert.equal(await cedar.canFetch(atlas, own.hash), true);
});

test('a member that is upgraded alone names the cause first, and does not recover', { skip }, async (t) => {
  const options = { program: outdatedProgram(t), discovery: ['exchange'] };
  const nodes = await Promise.all(['atlas', 'birch', 'cedar'].map((name) => startNode(t, { name, ...options })));
  const [atlas, , cedar] = nodes;
  await formCluster(nodes);
  await untilVoters(nodes, 3);
  await atlas.stopAndRestart({ program: process.env.FIRND, samePort: true });
  await untilRefused(atlas, cedar);

  const { verdict } = await until('the majority is missed', async () => {
    const all = await atlas.api('GET', '/findings');
    return all.items.some(({ code }) => code === 'no_majority') && all;
  });
  assert.equal(verdict.problems[0].code, 'members_outdated');
  assert.match((await atlas.cli(['kv', 'set', 'k', 'v'])).err, /cedar, which is refused until it is upgraded/);
  await assert.rejects(atlas.api('POST', '/cluster/recover'), /409.*may have newer keys, but is refused/);
});

test('an outdated node does not become a member by cluster.secret', { skip }, async (t) => {
  const cluster = randomUUID();
  const atlas = await startNode(t, { name: 'atlas', cluster });
  const cedar = await startNode(t, { name: 'cedar', cluster, program: outdatedProgram(t) });
  await assert.rejects(cedar.connect(atlas.peer), /refuses versions of Firn before 0\.9\.0/);

  await untilRefused(atlas, cedar);
  assert.deepEqual((await atlas.api('GET', '/nodes')).items.map(({ name }) => name), ['atlas']);
  await atlas.fetch({ ticket: await cedar.ticket((await cedar.addBytes('theirs')).hash) });
});

test('a consumer that is upgraded first in a cluster at a lower level says what is missing', { skip }, async (t) => {
  const atlas = await startNode(t, { name: 'atlas', program: released, env: { FIRN_CLUSTER_MAX_FEATURE_LEVEL: '4' } });
  const hazel = await startNode(t, { name: 'hazel' });
  await formCluster([atlas]);
  await hazel.quiet('cluster', 'join', await atlas.quiet('cluster', 'invite', '--consumer'));
  assert.match((await hazel.cli(['status'])).out, /no permanent full member has been upgraded: atlas/);

  const birch = await startNode(t, { name: 'birch' });
  await birch.quiet('cluster', 'join', await atlas.quiet('cluster', 'invite'));
  await until('the new member has raised the cluster', async () =>
    (await atlas.api('GET', '/cluster')).feature_level.current === 6 && !await isRefusing(hazel));
});

test('firnd raises a stored member list at its start, and libfirn does not', { skip }, async (t) => {
  const atlas = await startNode(t, { name: 'atlas', program: released, env: { FIRN_CLUSTER_MAX_FEATURE_LEVEL: '4' } });
  const storedLevel = () => readFileSync(join(atlas.dir, 'cluster'), 'utf8').split('\n')[0];
  await formCluster([atlas]);

  await (await Embedded.replace(t, atlas)).close();
  assert.equal(storedLevel(), 'firn-cluster 4');
  await atlas.restart({ program: process.env.FIRND });
  assert.equal(storedLevel(), 'firn-cluster 6');
});
