// Multicast discovery of consumers and of nodes that wait to join.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { Netns, netnsMissing } from '../lib/netns.mjs';
import { allHaveKeys, startWithFlags } from '../lib/provision.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const lanOf = async (node) =>
  (await node.api('GET', '/discovery')).sources.find((source) => source.name === 'lan');
const sees = async (node, other) => (await lanOf(node)).sightings.some((s) => s.id === other.id);

test('a consumer announces itself only while it reaches no member', { skip: netnsMissing() },
  async (t) => {
    const [a, b] = await Netns.pair(t);
    const file = join(tempDir(t), 'invitation');
    const start = (ns, args, options) =>
      startWithFlags(t, args, { ns, discovery: ['lan', 'exchange'], ...options });
    const hosts = await Promise.all([a, b].map((ns) => start(ns, [`--cluster.join_file=${file}`])));
    const member = await start(a, []);
    await member.quiet('cluster', 'new');
    for (const host of hosts) {
      await until('the waiting node sees the member', () => sees(host, member));
      assert.deepEqual((await host.api('GET', '/peers')).items, []);
    }

    writeFileSync(file, await member.quiet('cluster', 'invite', '--reusable', '--consumer'));
    await allHaveKeys([member, ...hosts]);
    assert.deepEqual((await lanOf(member)).sightings, []);

    await hosts[1].stopAndRestart();
    await member.stop();
    await until('the neighbour is found', () => sees(hosts[0], hosts[1]));

    const moved = await start(b, [], { dir: member.dir });
    await until('the consumer is quiet again', async () => !(await lanOf(hosts[1])).announced);
    assert.ok(await sees(hosts[1], moved));
    await moved.stop();
  });
