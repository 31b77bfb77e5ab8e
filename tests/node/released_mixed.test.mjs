// Clusters with nodes of this version and of 0.2.0, and their feature level.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { admit, clusterOf, formCluster, joinAll, keysOf, startNode, untilVoters } from './lib/cluster.mjs';
import { startInVain } from './lib/firnd.mjs';
import { releasedPrograms } from './lib/released.mjs';
import { tempDir } from './lib/scope.mjs';
import { hasFile } from './lib/stored.mjs';
import { until } from './lib/wait.mjs';

const old = releasedPrograms('0.2.0');
const { skip } = old;

const start = (t, name, options) => startNode(t, { name, discovery: ['exchange'], ...options });
const startOld = (t, name, options) => start(t, name, { program: old.firnd, ...options });

/** Stop a node and start it on the same data and port, with other options. */
async function replace(t, node, name, options) {
  await node.stop();
  return start(t, name, { dir: node.dir, listen: node.p2p[0], ...options });
}

const status = async (node) => (await node.cli(['status'])).out;
const levelOf = async (node) => (await clusterOf(node)).feature_level;
/** From the disk, so that the node is not called. */
const storedLevel = (node) =>
  Number(readFileSync(join(node.dir, 'cluster'), 'utf8').match(/^firn-cluster (\d+)/)[1]);

/** Each node writes a key and a document entry, and each node reads all of them. */
async function checkAgreement(nodes, value) {
  for (const node of nodes) {
    await until('a key can be written', async () =>
      (await node.cli(['kv', 'set', node.id, value])).code === 0);
    await node.quiet('docs', 'set', 'cluster-config', node.id, value);
  }
  for (const reader of nodes) {
    for (const { id } of nodes) {
      assert.equal(await reader.quiet('kv', 'get', id), value);
      await until('the document is in sync', async () => value === String(
        (await reader.call('GET', `/api/v1/docs/cluster-config/entries/${id}`)).body));
    }
  }
}

describe('feature level', { concurrency: true }, () => {
  test('a cluster works during a rolling upgrade, and then refuses the old version',
    { skip }, async (t) => {
      const dirs = [1, 2, 3].map(() => tempDir({ after() {} }));
      let atlas = await startOld(t, 'atlas', { dir: dirs[0] });
      const birch = await start(t, 'birch', { dir: dirs[1] });
      let cedar = await startOld(t, 'cedar', { dir: dirs[2] });
      await formCluster([atlas, birch]);
      await admit(birch, cedar);
      await untilVoters([atlas, birch, cedar], 3);
      await checkAgreement([atlas, birch, cedar], 'mixed');
      await until('status names both old nodes', async () =>
        /level 6 is held back by an older version of Firn on (atlas, cedar|cedar, atlas)\n/
          .test(await status(birch)));

      // The old client uses the new node, which takes a replica for an old one.
      const file = join(tempDir(t), 'disk.raw');
      writeFileSync(file, randomBytes(300_000));
      await atlas.quiet('images', 'add', 'debian:12', file);
      await atlas.quiet('images', 'copies', 'debian:12', 'all');
      const { hash } = await atlas.api('GET', '/images/debian/12');
      await until('the new node has a replica', () => hasFile(birch, { hash, bytes: readFileSync(file) }));
      assert.match(await birch.output(['images', 'ls', '-q'], { client: old.firn }), /debian/);

      atlas = await replace(t, atlas, 'atlas');
      await until('status names the remaining old node', async () =>
        /an older version of Firn on cedar\n/.test(await status(birch)));
      await checkAgreement([atlas, birch, cedar], 'two upgraded');
      assert.deepEqual([atlas, birch, cedar].map(storedLevel), [1, 1, 1]);

      await cedar.stop();
      const backup = tempDir({ after() {} });
      cpSync(cedar.dir, backup, { recursive: true });
      cedar = await replace(t, cedar, 'cedar');
      await until('the level rises on every disk',
        () => [atlas, birch, cedar].every((node) => storedLevel(node) === 6));
      await checkAgreement([atlas, birch, cedar], 'upgraded');
      assert.doesNotMatch(await status(birch), /feature level/);

      const late = await startOld(t, 'late');
      const refused = await late.cli(['cluster', 'join', await atlas.quiet('cluster', 'invite')]);
      assert.equal(refused.code, 1);
      assert.match(refused.err, /upgrade that node/);
      assert.equal((await atlas.api('GET', '/cluster')).members.length, 3);

      await t.test('the old version refuses the upgraded data', async () => {
        await cedar.stop();
        const { code, text } = await startInVain(cedar.dir, old.firnd);
        assert.notEqual(code, 0);
        assert.match(text, /cluster: .*newer/);
      });

      await t.test('a member restored with the old version is kept out of Raft', async () => {
        rmSync(cedar.dir, { recursive: true });
        cpSync(backup, cedar.dir, { recursive: true });
        cedar = await replace(t, cedar, 'cedar', { program: old.firnd });
        await until('status names it', async () =>
          /these members have no keys until they are upgraded: cedar\n/
            .test(await status(birch)));
        await checkAgreement([atlas, birch], 'without cedar');
        assert.notEqual((await keysOf(cedar)).state, 'ready');
        cedar = await replace(t, cedar, 'cedar');
        await checkAgreement([atlas, birch, cedar], 'with cedar');
        await cedar.stop();
      });
    });

  test('cluster.max_feature_level lets an old node join a new cluster', { skip },
    async (t) => {
      const atlas = await start(t, 'atlas', { args: ['--cluster.max_feature_level=1'] });
      const birch = await start(t, 'birch');
      const code = await formCluster([atlas, birch]);
      await until('status names the setting', async () =>
        /held back by cluster.max_feature_level on atlas\n/.test(await status(birch)));
      const cedar = await startOld(t, 'cedar');
      await joinAll([cedar], code);
      await untilVoters([atlas, birch, cedar], 3);
      await checkAgreement([atlas, birch, cedar], 'mixed');
    });

  test('an offline member holds the level back until it is removed', async (t) => {
    let atlas = await start(t, 'atlas',
      { dir: tempDir({ after() {} }), args: ['--cluster.max_feature_level=1'] });
    const birch = await start(t, 'birch');
    await formCluster([atlas, birch]);
    await birch.stop();
    atlas = await replace(t, atlas, 'atlas');
    assert.deepEqual(await levelOf(atlas), {
      current: 1, supported: 6,
      held_back_by: [{ id: birch.id, name: 'birch', reason: 'offline' }],
    });
    assert.match(await status(atlas), /held back by offline members: birch\n/);
    await atlas.quiet('cluster', 'remove', 'birch');
    await until('the level rises', () => storedLevel(atlas) === 6);
  });

  test('the client says that an old node cannot drain or check for lost images', { skip }, async (t) => {
    const [atlas, birch] = await Promise.all([startOld(t, 'atlas'), startOld(t, 'birch')]);
    await formCluster([atlas, birch]);
    assert.match((await atlas.cli(['cluster', 'drain', birch.id])).err, /runs an older release/);
    assert.match((await atlas.cli(['cluster', 'invite', '--consumer'])).err, /too old for --consumer/);
    const removed = await atlas.cli(['cluster', 'remove', birch.id]);
    assert.equal(removed.code, 0);
    assert.match(removed.err, /^Warning: could not check .* older release/);
  });

  test('a new cluster begins at the highest level', async (t) => {
    const node = await start(t, 'atlas');
    assert.equal(await levelOf(node), null);
    await node.quiet('cluster', 'new');
    assert.deepEqual(await levelOf(node), { current: 6, supported: 6, held_back_by: [] });
  });
});
