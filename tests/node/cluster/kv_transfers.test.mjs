// Consistent keys are written and read while transfers fill the links between the nodes.
// tests/bench/kv.mjs has the limits on elections and on the delay of heartbeats.
//
//     KV_BUSY_S   the duration in seconds (5); for longer runs: tests/cluster/run --only=transfers

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { keysOf, startCluster } from '../lib/cluster.mjs';
import { writeRandom } from '../lib/content.mjs';
import { callKey, fillLinks, heartbeats, leaderOf, startOnSlowLinks } from '../lib/kv.mjs';
import { netnsMissing } from '../lib/netns.mjs';
import { tempDir } from '../lib/scope.mjs';
import { isBenchmark, record } from '../lib/speed.mjs';

const seconds = Number(process.env.KV_BUSY_S ?? 5);

test(`${seconds} s of transfers over full links`, { skip: netnsMissing() }, async (t) => {
  const nodes = await startOnSlowLinks(t);
  const leader = await leaderOf(nodes);
  const { term } = await keysOf(leader);
  let moved;
  const transfer = async () => {
    moved = await fillLinks(t, nodes, seconds);
  };
  const useKey = async () => {
    for (let i = 0; moved === undefined; i++) {
      const written = await callKey(nodes[i % 3], 'PUT', 'k', { body: `${i}` });
      assert.equal(written.status, 200, written.value);
      assert.equal((await callKey(nodes[(i + 1) % 3], 'GET', 'k')).value, `${i}`);
      await sleep(100);
    }
  };

  const { all, late } = await heartbeats(leader, () => Promise.all([transfer(), useKey()]));
  t.diagnostic(`${(moved / seconds / 1e6).toFixed(1)} MB/s moved; of ${all} heartbeats ${
    late} took longer than 50 ms; ${(await keysOf(leader)).term - term} elections`);
});

// Only the figures are of interest here; examples/acceptance/transfer.sh checks the behaviour.
if (isBenchmark) {
  test('the delay of pings and heartbeats during a transfer over loopback', async (t) => {
    const [a, b] = await startCluster(t, 2);
    const { hash } = await a.addFile(writeRandom(join(tempDir(t), 'bulk'), 512_000_000));
    const { id } = await b.startTransfer({ hash, peers: [a.peer] });
    const rtts = [];
    const { all, late } = await heartbeats(a, async () => {
      do {
        const { sent, received, rtt_ms: rtt } = await a.api('POST', `/peers/${b.id}/ping`);
        assert.equal(received, sent);
        rtts.push(rtt.mean);
      } while (['queued', 'running'].includes((await b.transfer(id)).state));
    });
    assert.equal((await b.transfer(id)).state, 'completed');
    rtts.sort((x, y) => x - y);
    record('pings during a transfer', rtts.length);
    record('ping during a transfer, p99, ms', rtts[Math.ceil(rtts.length * 0.99) - 1]);
    record('heartbeats during a transfer', all);
    record('late heartbeats beyond 1 %', late - Math.ceil(all / 100));
  });
}
