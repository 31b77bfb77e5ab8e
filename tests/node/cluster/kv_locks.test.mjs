// Two nodes compete for a lock while the link between them flaps. Their commands must never run
// at the same time.
//
//     KV_FLAPS   how often the link fails (10); for longer runs: tests/cluster/run --only=locks

import assert from 'node:assert/strict';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import http, { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { firn } from '../lib/cli.mjs';
import { startCluster } from '../lib/cluster.mjs';
import { random } from '../lib/content.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { tempDir } from '../lib/scope.mjs';
import { serve } from '../lib/server.mjs';
import { until } from '../lib/wait.mjs';

const flaps = Number(process.env.KV_FLAPS ?? 10);
const BOTH = 75; // the exit code of a command that overlaps with the other

test(`two nodes share a lock while their link fails ${flaps} times`,
  { skip: netnsMissing() }, async (t) => {
    const hosts = await Netns.pair(t);
    const nodes = await startCluster(t, 2, { hosts });
    const file = join(tempDir(t), 'in use');
    let isOver = false;
    const seen = nodes.map(() => ({ done: 0, ended: 0, both: 0 }));

    const runLocked = (node) => node.cli(['kv', 'lock', '--ttl=1s', '--timeout=3s',
      'job', '--', 'flock', '--no-fork', '-n', '-E', `${BOTH}`, file, 'sleep', '0.3']);
    const clients = nodes.map(async (node, i) => {
      const pause = random(i + 2);
      while (!isOver) {
        await sleep(400 * pause());
        const { code } = await runLocked(node);
        const what = code === 0 ? 'done' : code === BOTH ? 'both' : 'ended';
        seen[i][what] += 1;
      }
    });

    const rnd = random(1);
    const [link] = hosts[1].links;
    for (let i = 0; i < flaps; i++) {
      await sleep(50 + 600 * rnd());
      await hosts[1].setLink(link.name, 'down');
      await sleep(50 + 1200 * rnd());
      await hosts[1].setLink(link.name, 'up');
    }
    try {
      await until('both machines have had the lock', () =>
        seen[0].done > flaps / 4 && seen[1].done > flaps / 20);
    } finally {
      isOver = true;
      await Promise.all(clients);
    }
    t.diagnostic(JSON.stringify(seen));
    assert.equal(seen[0].both + seen[1].both, 0, 'never both');
  });

/** An HTTP proxy for a node. It holds its first response to a PUT until `release()`. `puts`
 * has the status of each PUT. */
async function holdFirstPut(t, node) {
  const proxy = { puts: [] };
  const released = new Promise((resolve) => { proxy.release = resolve; });
  const server = createServer((request, answer) => {
    const { url, method } = request;
    const headers = { ...request.headers, host: node.http };
    request.pipe(http.request(node.url(url), { method, headers }, async (seen) => {
      if (method === 'PUT' && proxy.puts.push(seen.statusCode) === 1) await released;
      answer.writeHead(seen.statusCode, seen.headers);
      seen.pipe(answer);
    }));
  });
  proxy.url = await serve(t, server);
  return proxy;
}

test('a response that arrives after the ttl does not grant the lock', async (t) => {
  const [node] = await startCluster(t, 1);
  const proxy = await holdFirstPut(t, node);
  const cwd = tempDir(t);
  const lock = (url, ttl, line) =>
    firn(['kv', 'lock', ttl, 'job', '--', 'sh', '-c', line], { url, cwd });
  const first = lock(proxy.url, '--ttl=4s', 'echo late >> log');
  await until('the key is written', () => proxy.puts.length > 0);
  const second = lock(node.url(''), '--ttl=60s',
    'echo begin >> log; until [ -e go ]; do sleep 0.05; done; echo end >> log');
  await until('the second command runs', () => existsSync(join(cwd, 'log')));
  proxy.release();
  await until('the first client finds the lock taken', () => proxy.puts.includes(412));
  writeFileSync(join(cwd, 'go'), '');
  assert.deepEqual([(await first).code, (await second).code], [0, 0]);
  assert.equal(readFileSync(join(cwd, 'log'), 'utf8'), 'begin\nend\nlate\n');
});
