// A driver that drops segmented sends without an error, and the failures that must not be taken for one.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';

import { formCluster, startNode } from '../lib/cluster.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { until } from '../lib/wait.mjs';

const skip = netnsMissing({ nft: true });
const WARNING = /segmented UDP sends are lost/;
// A segmented send crosses a veth pair in one piece.
const SEGMENTED = 'meta length gt 1500';

/** Replaces the rule for the datagrams that arrive at `ns`. */
async function setRule(ns, rule) {
  const { code, stderr } = await ns.run('nft', [`add table ip f; add chain ip f c { type filter hook input priority 0; };
    flush chain ip f c; add rule ip f c iifname eth0 meta l4proto udp ${rule}`]);
  assert.equal(code, 0, stderr);
}

const counted = async (ns) => Number((await ns.run('nft', ['list ruleset'])).stdout.match(/counter packets (\d+)/)[1]);
const hasFinding = async (node) => (await node.api('GET', '/findings')).items.some((it) => it.code === 'segmented_sends_lost');

async function copy(from, to) {
  const { hash } = await from.addBytes(randomBytes(1 << 20));
  await from.ticket(hash);
  return to.fetch({ hash, peers: [from.peerInNetwork] });
}

/** The rule does not count the two segments of a test. */
async function untilSegmented(from, to, ns) {
  await setRule(ns, 'meta length gt 3000 counter');
  await until('the sender segments its data again', async () => await copy(from, to) && await counted(ns) > 0);
}

test('nodes with faulty drivers form a cluster, report the fault, and notice its repair', { skip }, async (t) => {
  const hosts = await Netns.pair(t);
  for (const ns of hosts) await setRule(ns, `${SEGMENTED} drop`);
  const [a, b] = await Promise.all(hosts.map((ns) => startNode(t, { ns })));
  await formCluster([a, b]);
  await copy(a, b);
  await until('the sender logs the fault', () => WARNING.test(a.log));
  assert.match((await a.cli(['doctor'])).out, /segmented UDP sends to \S+ are lost/);

  await setRule(hosts[1], 'accept');
  await until('the finding ends', async () => !await hasFinding(a));
  await untilSegmented(a, b, hosts[1]);
});

test('a transport thread tells an outage from a driver that begins to fail', { skip }, async (t) => {
  const hosts = await Netns.pair(t);
  const [a, b] = await Promise.all(hosts.map((ns) => startNode(t, { ns, args: ['--p2p.threads=1', '--p2p.thread_rate=0'] })));
  await copy(a, b);

  await setRule(hosts[1], 'meta length gt 1000 drop');
  await hosts[1].run('nft', ['insert rule ip f c @th,64,48 0x5453f09f92ac meta length gt 1500 counter']);
  const stalled = copy(a, b);
  await until('the sender repeats its test of the path', async () => await counted(hosts[1]) >= 2);
  assert.equal(await hasFinding(a), false);
  await setRule(hosts[1], 'accept');
  await stalled;
  await untilSegmented(a, b, hosts[1]);
  assert.doesNotMatch(a.log, WARNING);

  await setRule(hosts[1], `${SEGMENTED} drop`);
  await copy(a, b);
  await until('the sender logs the fault', () => WARNING.test(a.log));
});
