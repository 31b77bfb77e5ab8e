// firn demo: what someone sees who only wants to look around.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';

import { guard, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

test('three nodes with files and traffic, of which nothing stays', async (t) => {
  const dir = tempDir(t);
  const child = guard(spawn(process.env.FIRN, ['demo', '--json'], {
    env: { ...process.env, TMPDIR: dir, FIRN_HTTP_LISTEN: '192.0.2.1:1' },
    stdio: ['ignore', 'pipe', 'inherit'] }));
  t.after(() => child.kill());
  const [line] = await once(child.stdout, 'data');
  const { urls } = JSON.parse(line);
  assert.equal(urls.length, 3);
  const get = async (url, path) => (await fetch(`${url}/api/v1${path}`)).json();

  await until('all are connected', async () => (await Promise.all(urls.map((url) =>
    get(url, '/node')))).every(({ peers }) => peers.connected === 2));
  assert.equal((await get(urls[0], '/blobs?q=disk.img')).items.length, 1);
  await until('settings are shared', async () =>
    (await get(urls[2], '/docs/cluster-config/entries')).items.length === 2);
  await until('something is fetched', async () =>
    (await get(urls[1], '/transfers')).items.some(({ rate_bps: rate }) => rate > 0));

  child.kill('SIGINT');
  assert.deepEqual(await once(child, 'exit'), [0, null]);
  assert.deepEqual(readdirSync(dir), []);
  await assert.rejects(get(urls[0], '/node'));
});
