// A rollout with --background on a link that TCP flows fill.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { test } from 'node:test';

import { formCluster, startNode } from '../lib/cluster.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { until } from '../lib/wait.mjs';

// At the lowest rate, this takes longer than any wait of the test.
const SIZE = 12 << 20;
const SINK = `const server = net.createServer((s) => s.resume()).listen(0, () => console.log(String(server.address().port)));`;
const FLOWS = `for (let i = 0; i < 3; i++) fs.createReadStream('/dev/zero').pipe(net.connect(process.argv[1], process.argv[2]));`;

test('a background rollout yields to other traffic, unless something waits for it', { skip: netnsMissing() }, async (t) => {
  const lan = await Netns.lan(t, 2);
  const [hub, host] = await Promise.all(['hub', 'host'].map((name, i) =>
    startNode(t, { ns: lan[i], name, args: [`--node.labels=role=${name}`] })));
  await formCluster([hub, host]);
  assert.equal((await lan.bridge.run('tc', 'qdisc add dev port2 root tbf rate 60mbit burst 32k latency 100ms'.split(' '))).code, 0);
  const [port] = await once(lan[1].spawn(process.execPath, ['-e', SINK]).stdout, 'data');
  lan[0].spawn(process.execPath, ['-e', FLOWS, String(port).trim(), lan[1].address]);

  const rollout = (...args) => hub.succeed(['images', 'rollout', 'os:stable', ...args]);
  const target = async () => (await hub.api('GET', '/images/os/stable/rollout')).targets[0];
  async function release(version) {
    const image = await hub.api('PUT', `/images/os/${version}`, { body: randomBytes(SIZE) });
    await hub.succeed(['images', 'promote', `os:${version}`, 'stable']);
    await until('the host yields', async () => /^host\tpending\t\d+ %, yielding/m.test((await rollout()).out));
    return image;
  }
  const untilDone = () => until('the host has the version', async () => (await target()).state === 'done');
  await rollout('--where', 'role=host', '--background');

  await t.test('it progresses, and a download of the same content does not yield', async () => {
    await release(1);
    const before = await target();
    await until('more has arrived', async () => (await target()).bytes_done > before.bytes_done);
    await Promise.all([host.succeed(['images', 'get', '--keep', 'os:1']), untilDone()]);
  });

  await t.test('a reader does not yield', async () => {
    await release(2);
    await Promise.all([host.call('GET', '/api/v1/images/os/2/content'), untilDone()]);
  });

  await t.test('--foreground applies to a running download', async () => {
    await release(3);
    await rollout('--foreground');
    await untilDone();
  });
});
