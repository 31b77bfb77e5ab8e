// Checkpoints of the member list. The history of former members is written into the file `cluster`.

import assert from 'node:assert/strict';
import { createPrivateKey, createPublicKey, randomBytes, sign } from 'node:crypto';
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { addMember, admit, clusterOf, keysOf, startCluster, startNode } from '../lib/cluster.mjs';
import { until } from '../lib/wait.mjs';

const PKCS8_PREFIX = Buffer.from('302e020100300506032b657004220420', 'hex');
const CHECKPOINT_MIN = 512;

const fileOf = (node) => readFileSync(join(node.dir, 'cluster'), 'utf8');
// The file is read, because a request could start the work.
const hasCheckpoint = (node) => /^accepted /m.test(fileOf(node));
const membersOf = async (node) => (await clusterOf(node)).members.map(({ id }) => id).sort();
const idsOf = (nodes) => nodes.map(({ id }) => id).sort();

const keyOf = (seed) =>
  createPrivateKey({ key: Buffer.concat([PKCS8_PREFIX, seed]), format: 'der', type: 'pkcs8' });
const idOf = (key) => Buffer.from(createPublicKey(key).export({ format: 'jwk' }).x, 'base64url');

/** The lines of `count` nodes that `member` has admitted and removed; see docs/internals/protocol.md. */
async function historyOf(member, count) {
  const blake3 = async (bytes) => Buffer.from((await member.addBytes(bytes)).hash, 'hex');
  const [, secret] = fileOf(member).match(/^secret (.*)/m);
  const parts = await Promise.all(['firn cluster key 1', secret, 'cluster', '']
    .map((text) => blake3(Buffer.from(text))));
  const cluster = await blake3(Buffer.concat(parts));
  const domain = Buffer.concat([Buffer.from('firn member 1\0'), cluster]);
  const key = keyOf(Buffer.from(readFileSync(join(member.dir, 'key'), 'utf8').trim(), 'hex'));
  const line = (kind, id, fields) => {
    const body = Buffer.from([kind, ...id, ...Buffer.from(member.id, 'hex'), 1, 1, ...fields]);
    const signature = sign(null, Buffer.concat([domain, body]), key);
    return `record ${Buffer.concat([body, signature]).toString('base64')}\n`;
  };
  return Array.from({ length: count }, () => idOf(keyOf(randomBytes(32))))
    .map((id) => line(1, id, [1, 0, 0]) + line(2, id, [1, 0])).join('');
}

/** No checkpoint replaces the ADD of a single-use invitation while that invitation is valid. */
const joinWithReusable = async (t, member, options) =>
  admit(member, await startNode(t, { discovery: ['exchange'], ...options }), '--reusable');

const hasRecordAbout = (node, { id }) => [...fileOf(node).matchAll(/^verified \S+ (.*)/gm)]
  .some(([, text]) => Buffer.from(text, 'base64').toString('hex', 1, 33) === id);

/** Restart `member` with enough former members for a checkpoint. Returns their size in the file. */
async function addHistory(member) {
  const history = await historyOf(member, CHECKPOINT_MIN);
  await member.stop();
  appendFileSync(join(member.dir, 'cluster'), history);
  await member.restart({ samePort: true });
  return history.length;
}

describe('checkpoints of the member list', { concurrency: true }, () => {
  test('a majority compacts the list, and a voter that was offline follows', async (t) => {
    const [a, b, c] = await startCluster(t, 3);
    const removed = await joinWithReusable(t, a);
    await until('it is known', async () => (await membersOf(c)).includes(removed.id));
    await Promise.all([c.stop(), removed.stop()]);
    await a.api('DELETE', `/cluster/members/${removed.id}`);
    const size = await addHistory(a);
    await until('both voters have compacted their lists', () => [a, b].every(hasCheckpoint));
    for (const node of [a, b]) assert.ok(fileOf(node).length < size / 2);
    assert.deepEqual([a, b, c].map((node) => hasRecordAbout(node, removed)), [false, false, true]);

    await c.restart({ samePort: true });
    await until('the third voter has caught up', () => hasCheckpoint(c));
    assert.deepEqual(await membersOf(c), idsOf([a, b, c]));
    await until('its audit log has the removal', async () =>
      (await c.api('GET', '/audit?action=removeMember')).items
        .some(({ target }) => target === removed.id));

    await Promise.all([a, b, c].map((node) => node.kill9()));
    await c.restart();
    assert.deepEqual(await membersOf(c), idsOf([a, b, c]));
  });

  test('offline nodes learn of a removal after the only voter was replaced', async (t) => {
    const options = { args: ['--cluster.voters=1'] };
    const [founder] = await startCluster(t, 1, { options });
    const offline = await addMember(t, founder, options);
    const removed = await joinWithReusable(t, founder, options);
    await until('they are linked', async () =>
      await removed.isLinkedTo(offline.id) && await offline.isLinkedTo(removed.id));
    await Promise.all([offline.stop(), removed.stop()]);
    await founder.api('DELETE', `/cluster/members/${removed.id}`);
    await addHistory(founder);
    await until('the list is compacted', () => hasCheckpoint(founder));
    const successor = await addMember(t, founder, options);
    await until('the successor has the checkpoint', () => hasCheckpoint(successor));
    assert.ok(!hasRecordAbout(successor, removed));
    await founder.quiet('cluster', 'leave', '--yes');
    await founder.stop();
    await until('the successor leads', async () =>
      (await keysOf(successor)).leader === successor.id);

    // No node that the member knows is left. The successor dials it.
    await offline.restart({ samePort: true });
    await until('the member has caught up', () => hasCheckpoint(offline));
    assert.deepEqual(await membersOf(offline), idsOf([offline, successor]));

    await removed.restart({ samePort: true });
    await until('the removed node knows', async () =>
      (await clusterOf(removed)).state === 'removed');
  });
});
