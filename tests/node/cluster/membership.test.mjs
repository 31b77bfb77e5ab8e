// Repeated joins and leaves, and names that are too long or invalid for a message.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { admit, startNode } from '../lib/cluster.mjs';
import { until } from '../lib/wait.mjs';

const start = (t, args) => startNode(t, { discovery: ['exchange'], args });

test('nodes that join, are removed and leave repeatedly stay outside the cluster',
  async (t) => {
    const [founder, ...nodes] = await Promise.all([1, 2, 3, 4, 5].map(() => start(t)));
    await founder.api('POST', '/cluster', { json: {} });
    await Promise.all(nodes.map(async (node) => {
      for (let round = 0; round < 15; round++) {
        const { code } = await founder.api('POST', '/cluster/invitations', { json: {} });
        await node.api('POST', '/cluster/join', { json: { code } });
        await founder.api('DELETE', `/cluster/members/${node.id}`);
        await node.api('DELETE', '/cluster');
      }
    }));
    for (const node of nodes) {
      assert.equal(await node.stop(), 0);
      await node.restart();
      assert.equal((await node.api('GET', '/cluster')).state, 'none');
    }
    const { members } = await founder.api('GET', '/cluster');
    assert.deepEqual(members.map((m) => m.id), [founder.id]);
  });

test('a name with a control character is refused with the reason', async (t) => {
  await assert.rejects(start(t, ['--node.name=lab\tone']),
    /node\.name must be UTF-8 without tabs/);
  const node = await start(t);
  for (const name of ['lab\tone', 'lab\u0085one', 'lab\u202eone']) {
    await assert.rejects(node.api('POST', '/cluster', { json: { name } }),
      /control characters/);
  }
});

test('a stored cluster name with a tab, and long names and labels, reach a new member',
  async (t) => {
    const long = 'é'.repeat(140);
    const founder = await start(t, [`--node.name=${long}`, `--node.labels=site=${long}`]);
    await founder.quiet('cluster', 'new', 'lab_one');
    await founder.stop();
    const file = join(founder.dir, 'cluster');
    writeFileSync(file, readFileSync(file, 'utf8').replace('lab_one', 'lab\tone'));
    await founder.restart();
    assert.equal((await founder.node()).name, 'é'.repeat(127));

    const node = await start(t);
    await admit(founder, node);
    assert.equal((await node.api('GET', '/cluster')).name, 'lab one');
    await until('the name of the founder arrives', async () =>
      (await node.peerNamed(founder.id))?.name === 'é'.repeat(31));
  });

test('a leave right after a join reaches the cluster', async (t) => {
  const [founder, node] = await Promise.all([start(t), start(t)]);
  await founder.api('POST', '/cluster', { json: {} });
  for (let round = 0; round < 5; round++) {
    const { code } = await founder.api('POST', '/cluster/invitations', { json: {} });
    await node.api('POST', '/cluster/join', { json: { code } });
    await node.api('DELETE', '/cluster');
    await until('the founder is alone', async () =>
      (await founder.api('GET', '/cluster')).members.length === 1);
  }
});

test('an invitation with which a member reconnects admits no other node', async (t) => {
  const [founder, member, other] = await Promise.all([start(t), start(t), start(t)]);
  await founder.api('POST', '/cluster', { json: {} });
  await admit(founder, member);
  const code = await founder.quiet('cluster', 'invite');
  await member.quiet('cluster', 'join', code);
  await assert.rejects(other.quiet('cluster', 'join', code), /withdrawn|revoked/);
});
