// A damaged Raft snapshot never becomes the value of a key.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { addMember, startCluster, startNode } from '../lib/cluster.mjs';
import { callKey, raftProcess, untilLocal } from '../lib/kv.mjs';
import { until } from '../lib/wait.mjs';

const VALUE = 'version-42';
const TRAILER_BYTES = 40;

/** The paths of a node's snapshots, the latest first. */
function snapshotsOf(node) {
  const dir = join(node.dir, 'raft');
  const index = (name) => Number(name.split('-')[2]);
  return readdirSync(dir).filter((name) => /^snapshot-[\d-]+$/.test(name))
    .sort((a, b) => index(b) - index(a)).map((name) => join(dir, name));
}

/** A single node whose log no longer has the write of VALUE. */
async function startWithSnapshots(t) {
  const [node] = await startCluster(t, 1);
  await callKey(node, 'PUT', 'released', { body: VALUE });
  const body = Buffer.alloc(65536);
  for (let rounds = 0; snapshotsOf(node).length < 2; rounds++) {
    assert.ok(rounds < 128, '256 MiB of writes cause two snapshots');
    await Promise.all(Array.from({ length: 32 }, () => callKey(node, 'PUT', 'filler', { body })));
  }
  return node;
}

function flipBit(path, at) {
  const bytes = readFileSync(path);
  bytes[at ?? bytes.indexOf(VALUE) + VALUE.length - 1] ^= 1;
  writeFileSync(path, bytes);
}

const valueAt = async (node) => (await callKey(node, 'GET', 'released')).value;

describe('snapshots', { concurrency: true }, () => {
  test('a leader replaces a damaged snapshot, and a follower fetches the keys again', async (t) => {
    const a = await startWithSnapshots(t);
    for (const path of snapshotsOf(a)) flipBit(path);
    const b = await addMember(t, a);
    assert.equal(await untilLocal(b, 'released'), VALUE);
    await a.untilLogged(/snapshot .* is damaged; this node takes a new one/);

    await b.stop();
    flipBit(snapshotsOf(b)[0]);
    rmSync(join(b.dir, 'raft/state'), { force: true });
    await b.restart({ samePort: true });
    assert.equal(await untilLocal(b, 'released'), VALUE);
    await b.untilLogged(/rejoins Raft: its Raft snapshot is damaged/);
  });

  test('a leader survives damaged metadata of its snapshot', async (t) => {
    const a = await startWithSnapshots(t);
    const pid = raftProcess(a);
    flipBit(`${snapshotsOf(a)[0]}.meta`, 40);
    assert.equal(await untilLocal(await addMember(t, a), 'released'), VALUE);
    assert.equal(raftProcess(a), pid);

    await t.test('a consumer receives the snapshot, which is compressed for it', async () => {
      const consumer = await startNode(t);
      await consumer.quiet('cluster', 'join', await a.quiet('cluster', 'invite', '--consumer'));
      assert.equal(await untilLocal(consumer, 'released'), VALUE);
      assert.notDeepEqual(snapshotsOf(consumer), []);
    });
  });

  test('a single node rebuilds a damaged snapshot, and loads one without a hash', async (t) => {
    const a = await startWithSnapshots(t);
    const state = join(a.dir, 'raft/state');
    const restartWith = async (change) => {
      await a.stop();
      const [latest] = snapshotsOf(a);
      change(latest);
      await a.restart();
      assert.equal(await valueAt(a), VALUE);
      await until('there is a new snapshot', () => snapshotsOf(a)[0] !== latest);
    };

    let older;
    await restartWith((path) => {
      older = readFileSync(state);
      flipBit(path);
    });
    await a.untilLogged(/snapshot .* is damaged; this node rebuilds it/);

    // The saved keys are behind the next snapshot, so the log has to fill the gap.
    await callKey(a, 'PUT', 'later', { body: 'kept' });
    await restartWith(flipBit);
    await restartWith((path) => {
      writeFileSync(state, older);
      flipBit(path);
    });
    assert.equal((await callKey(a, 'GET', 'later')).value, 'kept');

    await restartWith((path) => {
      rmSync(state);
      truncateSync(path, statSync(path).size - TRAILER_BYTES);
    });
    assert.doesNotMatch(a.log, /damaged/);
  });
});
