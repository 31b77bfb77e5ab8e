// A rollout with --background on a link that TCP flows fill.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { join } from 'node:path';
import { test } from 'node:test';

import { formCluster, startNode } from '../lib/cluster.mjs';
import { NbdClient } from '../lib/nbd.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

// At the lowest rate, this takes longer than any wait of the test.
const SIZE = 6 << 20;
// The flows circulate a fixed amount of data, so they keep a queue without starving an ordinary download.
// The queue lasts 70 ms, so it remains while their processes wait for a CPU.
const ECHO = `const server = net.createServer({ noDelay: true }, (s) => s.pipe(s)).listen(0, () => console.log(String(server.address().port)));`;
const FLOWS = `for (let i = 0; i < 8; i++) {
  const s = net.connect(process.argv[1], process.argv[2]).setNoDelay();
  s.pipe(s).write(Buffer.alloc(64 << 10));
}`;

test('a background rollout yields to other traffic, unless something waits for it', { skip: netnsMissing() }, async (t) => {
  const lan = await Netns.lan(t, 2);
  const socket = join(tempDir(t, '/tmp'), 'nbd.sock');
  const [hub, host] = await Promise.all([
    startNode(t, { ns: lan[0], name: 'hub' }),
    // A transport thread measures the delays, as on a fast link.
    startNode(t, { ns: lan[1], name: 'host', args: ['--node.labels=role=host', `--nbd.listen=unix:${socket}`, '--p2p.thread_rate=512KiB'] }),
  ]);
  await formCluster([hub, host]);
  assert.equal((await lan.bridge.run('tc', 'qdisc add dev port2 root tbf rate 60mbit burst 32k latency 200ms'.split(' '))).code, 0);
  const [port] = await once(lan[1].spawn(process.execPath, ['-e', ECHO]).stdout, 'data');
  lan[0].spawn(process.execPath, ['-e', FLOWS, String(port).trim(), lan[1].address]);

  const rollout = (...args) => hub.succeed(['images', 'rollout', 'os:stable', ...args]);
  const target = async () => (await hub.api('GET', '/images/os/stable/rollout')).targets[0];
  async function release(version) {
    const body = randomBytes(SIZE);
    await hub.addUnreplicatedImage(`os:${version}`, body);
    await hub.succeed(['images', 'promote', `os:${version}`, 'stable']);
    await until('the host yields', async () => /^host\tpending\t\d+ %, yielding/m.test((await rollout()).out));
    return body;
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

  await t.test('the reads of a VM do not yield', async () => {
    const content = await release(3);
    const disk = await NbdClient.open(t, socket, 'os:3');
    const head = 4096;
    const parts = [await disk.read(0, head), await disk.read(head, SIZE - head)];
    assert.ok(Buffer.concat(parts).equals(content));
  });

  await t.test('--foreground applies to a running download', async () => {
    await release(4);
    await rollout('--foreground');
    await untilDone();
  });
});
