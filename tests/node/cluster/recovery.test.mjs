// Recoveries on several members, at once or apart, and the changes that they discard.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { formCluster, startNode, untilLinked, untilVoters } from '../lib/cluster.mjs';
import { callKey, untilLocal } from '../lib/kv.mjs';
import { raftMember } from '../lib/raw_peer.mjs';
import { SmallDisk } from '../lib/small_disk.mjs';
import { until } from '../lib/wait.mjs';

const NAMES = ['atlas', 'birch', 'cedar'];

const each = (list, action) => Promise.all(list.map(action));
const start = (node) => node.restart({ samePort: true });
const recover = async (node) => (await node.succeed(['cluster', 'recover', '--yes'])).err;
const findingOf = async (node, code) => (await node.api('GET', '/findings')).items.find((it) => it.code === code);
const untilFinding = (node, code) => until(`the node reports ${code}`, () => findingOf(node, code));
const write = (node, key, body) => until(`${key} is written`, async () => (await callKey(node, 'PUT', key, { body })).status === 200);
const raftFiles = (node, pattern) => readdirSync(join(node.dir, 'raft')).filter((name) => pattern.test(name));

/** Three voters that all have the key 'common'. `options` has those of each node. */
async function startVoters(t, options = []) {
  const nodes = await each(NAMES, (name, i) => startNode(t, { name, discovery: ['exchange'], ...options[i] }));
  await formCluster(nodes);
  await untilVoters(nodes, 3);
  await write(nodes[0], 'common', 'old');
  await each(nodes, (node) => untilLocal(node, 'common'));
  return nodes;
}

/** Recover the stopped `node` while all others are stopped too, and write `keys`. Returns the command's output. */
async function recoverAlone(node, ...keys) {
  await start(node);
  const output = await recover(node);
  for (const key of keys) await write(node, key, 'apart');
  await node.stop();
  return output;
}

async function assertNoLoss(nodes) {
  await until('the former keys are examined', () => nodes.every((node) => raftFiles(node, /^discarded-pending/).length === 0));
  for (const node of nodes) assert.deepEqual([raftFiles(node, /^discarded/), await findingOf(node, 'keys_discarded')], [[], undefined]);
}

const untilSaved = (node) => until('a finding names the file', async () =>
  (await findingOf(node, 'keys_discarded'))?.text.match(/saved in (\S+)/)?.[1]);

describe('recoveries', { concurrency: true }, () => {
  test('commands on all members share one recovery, which loses nothing', async (t) => {
    const nodes = await startVoters(t);
    const { epoch } = raftMember(nodes[0]);
    await each(nodes, (node) => node.stop());
    for (const node of nodes)
      for (const name of raftFiles(node, /^(metadata|open-|snapshot-|\d)/)) rmSync(join(node.dir, 'raft', name));
    await each(nodes, start);
    await untilLinked(...nodes);
    const outputs = await each(nodes, recover);
    assert.equal(new Set(outputs.map((output) => output.split('\n')[0])).size, 1, outputs.join(''));
    assert.ok(outputs.some((output) => output.includes('No connected node has reported later changes')));
    await write(nodes[0], 'common', 'new');
    await untilVoters(nodes, 3);
    assert.equal(nodes.flatMap(({ log }) => log.match(/continues with this node's keys/g) ?? []).length, 1);
    assert.ok(raftMember(nodes[0]).epoch > epoch);
    await assertNoLoss(nodes);
  });

  test('members that were recovered apart report the split, and one recovery unites them', async (t) => {
    const nodes = await startVoters(t);
    const [atlas, birch, cedar] = nodes;
    await each(nodes, (node) => node.stop());
    await recoverAlone(atlas, 'a1', 'a2', 'a3', 'a4');
    await recoverAlone(birch, 'b');
    await each([atlas, birch], start);
    const finding = await untilFinding(birch, 'keys_differ');
    assert.match(finding.text, /split the cluster.*follow atlas.*now those of atlas/);
    assert.equal(finding.command, 'firn cluster recover');
    await untilFinding(atlas, 'keys_differ');
    assert.equal((await callKey(birch, 'GET', 'b')).value, 'apart');

    // Both leaders may add the third member, which must follow only one of them.
    await start(cedar);
    await untilFinding(cedar, 'keys_differ');
    assert.match(await recover(birch), /Recovered the keys of atlas.*birch, at revision.*The cluster was split/s);
    await untilVoters(nodes, 3);
    for (const node of nodes) {
      assert.equal(await untilLocal(node, 'a4'), 'apart');
      assert.equal(await findingOf(node, 'keys_differ'), undefined);
    }
    assert.equal(readFileSync(await untilSaved(birch), 'utf8'), '{"writes":[{"key":"b","value":"apart"}]}\n');
  });

  test('a majority that loses to a lone recovery saves its changes, also on a full disk', async (t) => {
    const disk = SmallDisk.create(t, 64 << 20);
    const nodes = await startVoters(t, [{}, { dir: disk && join(disk.dir, 'data') }]);
    const [atlas, birch, cedar] = nodes;
    const binary = Buffer.from([0, 255, 10]);
    await each(nodes, (node) => node.stop());
    const output = await recoverAlone(cedar);
    for (const name of ['atlas', 'birch']) assert.match(output, new RegExp(`did not respond:.*^ +${name} `, 'ms'));
    await each([atlas, birch], start);
    await write(atlas, 'text', 'say "é"\n');
    disk?.fill();
    await write(atlas, 'binary', binary);
    await atlas.quiet('kv', 'rm', 'common');
    await until('the other voter has the changes', async () =>
      (await callKey(birch, 'GET', 'common', { query: '?consistency=local' })).status === 404);
    await start(cedar);
    const path = await untilSaved(atlas);
    await until('the other voter has given up its log', () => raftFiles(birch, /^discarded/).length > 0);
    disk?.clear();
    const lines = readFileSync(path, 'utf8');
    assert.equal(readFileSync(await untilSaved(birch), 'utf8'), lines);
    assert.equal(statSync(path).mode & 0o777, 0o600);
    await assertNoLoss([cedar]);

    await untilVoters(nodes, 3);
    for (const input of lines.trim().split('\n')) await cedar.succeed(['kv', 'txn'], { input });
    assert.equal((await callKey(cedar, 'GET', 'text')).value, 'say "é"\n');
    assert.deepEqual((await cedar.succeed(['kv', 'get', 'binary'])).bytes, binary);
    assert.equal((await callKey(cedar, 'GET', 'common')).status, 404);

    await atlas.stop();
    await start(atlas);
    assert.equal(await untilSaved(atlas), path);
    rmSync(path);
    await until('the finding ends', async () => !await findingOf(atlas, 'keys_discarded'));
  });
});
