// firn demo: what someone sees who only wants to look around.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';

import { code, fails, firn, lines, start } from '../lib/cli.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

test('a cluster with sites, images, files, keys and a release, of which nothing stays', async (t) => {
  const dir = tempDir(t);
  const child = start(['demo', '--json'],
    { env: { TMPDIR: dir, FIRN_HTTP_LISTEN: '192.0.2.1:1', FIRN_TOKEN: 'of another node' } });
  t.after(() => child.kill());
  const [line] = await Promise.race([once(child.stdout, 'data'),
    child.done.then(({ err }) => assert.fail(err))]);
  const { urls } = JSON.parse(line);
  assert.equal(urls.length, 9);
  const get = async (url, path) => (await fetch(`${url}/api/v1${path}`)).json();
  // Reading keys and channels fails while a loaded machine delays an election.
  const run = async (...args) => (await until(`firn ${args.join(' ')} succeeds`, async () => {
    const got = await firn(args, { url: urls[0] });
    return got.code === code.ok && got;
  })).out;

  await until('the next version is on its way to all nodes', async () => {
    const { version, preloading, counts } = await get(urls[0], '/images/webserver/stable/rollout');
    return version === '1.2' && preloading && counts.total === 9 && counts.pending > 0;
  });
  assert.equal(lines(await run('images', 'show', 'webserver:stable', '--json'))[0].version, '1.1');
  await until('a node fetches the rollout', async () =>
    (await get(urls[4], '/transfers')).items.some(({ rate_bps: rate }) => rate > 0));
  await until('three consumers at each site are connected, and one feeds another', async () => {
    const { nodes, flows } = await get(urls[0], '/topology');
    const consumers = nodes.filter(({ role, state }) => role === 'consumer' && state === 'connected');
    const ids = consumers.map(({ id }) => id);
    return consumers.map(({ site }) => site).sort().join() === 'berlin,berlin,berlin,lisbon,lisbon,lisbon' &&
      flows.some(({ from, to }) => ids.includes(from) && ids.includes(to));
  });
  assert.deepEqual(lines(await run('ls', '--json')).map(({ name, writer_name: writer }) => `${name} by ${writer}`).sort(),
    ['backup.bin by birch', 'disk.img by atlas', 'photos by atlas']);
  await until('settings are shared', async () =>
    (await get(urls[2], '/docs/cluster-config/entries')).items.length === 2);

  // Other nodes need no login either.
  assert.equal((await get(urls[0], '/session')).may_forward, true);
  assert.equal((await run('--node', 'birch', 'kv', 'get', 'db/primary')).trim(), 'cedar');

  await until('three followers have the configuration', async () =>
    (await get(urls[0], '/configs')).items[0].followers.applied === 3);
  assert.equal(await run('services', 'call', 'hello', '/'), 'Hello from the demo.\n');

  child.kill('SIGINT');
  assert.equal((await child.done).code, code.ok);
  assert.deepEqual(readdirSync(dir), []);
  for (const url of urls) await assert.rejects(get(url, '/node'));
});

test('a demo that cannot start says why, and leaves nothing', async (t) => {
  const dir = tempDir(t);
  await fails(['demo'], code.failed, /missing\/firn-demo.*No such file/,
    { env: { TMPDIR: `${dir}/missing` } });
  assert.deepEqual(readdirSync(dir), []);
});
