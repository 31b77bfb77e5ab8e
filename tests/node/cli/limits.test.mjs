// firn limits against a real daemon.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { startNode } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { until } from '../lib/wait.mjs';

test('ceilings are shown, set, taken back', async (t) => {
  const node = await Firnd.start(t, { args: ['--limits.download=3MB'] });

  const lines = (await node.cli(['limits'])).out.split('\n');
  assert.deepEqual(lines, ['node\t0\t3000000', 'now\t0\t3000000',
    'each peer\t0\t0', 'low\t0\t0', 'normal\t0\t0', 'high\t0\t0',
    'critical\t0\t0', '']);

  const set = await node.succeed(['limits', '--upload', '10MB/s', '--download=none', '--peer-upload',
    '1MiB/s', '--exempt-local=yes', '--json']);
  const got = JSON.parse(set.out);
  assert.equal(got.upload_bytes_per_s, 10_000_000);
  assert.equal(got.download_bytes_per_s, 0);
  assert.equal(got.per_peer.upload_bytes_per_s, 1 << 20);
  assert.equal(got.exempt_local, true);

  await node.cli(['limits', '--priority', 'low', '--download', '500kB/s']);
  await node.api('PUT', '/schedules', { json: { items: [{ days: ['mon', 'sun'],
    from: '22:00', to: '06:00', upload_bytes_per_s: 1 }] } });
  const text = (await node.cli(['limits', '--download=default'])).out;
  assert.match(text, /^node\t10000000\t3000000$/m);
  assert.match(text, /^low\t0\t500000$/m);
  assert.match(text, /^22:00-06:00 mon,sun\t1\t0$/m);
  assert.equal((await node.cli(['limits', '--upload=0', '-q'])).out, '');
});

test('a limit follows the cluster unless it was set on the node', async (t) => {
  const node = await startNode(t);
  const limits = async (...args) => {
    const l = JSON.parse(await node.output(['limits', '--json', ...args]));
    return [l.upload_bytes_per_s, l.download_bytes_per_s, l.per_peer.upload_bytes_per_s, l.exempt_local];
  };
  const reaches = (expected) =>
    until(`the limits are ${expected}`, async () => `${await limits()}` === `${expected}`);
  await node.succeed(['cluster', 'new']);
  await until('keys can be written', async () => (await node.api('GET', '/cluster')).keys.state === 'ready');

  await node.succeed(['schedule', '01:00-02:00', '--upload=5MB/s']);
  await limits('--upload=none', '--exempt-local=no');
  await node.succeed(['config', 'set', '--all', 'limits.upload=1MB', 'limits.exempt_local=true', 'limits.download=2MB']);
  await reaches([0, 2e6, 0, false]);
  assert.deepEqual(await limits('--upload=default', '--exempt-local=default', '--peer-upload=7MB/s'),
    [1e6, 2e6, 7e6, true]);

  await node.killAndRestart();
  await reaches([1e6, 2e6, 7e6, true]);
  await until('keys can be written', async () => (await node.api('GET', '/cluster')).keys.state === 'ready');
  const { err } = await node.succeed(['config', 'set', '--all', 'limits.per_peer_upload=4MB', 'limits.upload=3MB']);
  assert.match(err, /^firn: warning: \S+ sets limits\.per_peer_upload with `firn limits`[^\n]*\n$/);
  assert.deepEqual(await limits(), [3e6, 2e6, 7e6, true]);
  assert.deepEqual(await limits('--peer-upload=default'), [3e6, 2e6, 4e6, true]);

  // A value for this node alone replaces its limit, also after a restart.
  await limits('--upload=1MB/s', '--download=8 Mbit/s');
  await node.succeed(['config', 'set', 'limits.upload=80 Mbit/s']);
  assert.deepEqual(await limits(), [10e6, 1e6, 4e6, true]);
  await node.killAndRestart();
  assert.deepEqual(await limits(), [10e6, 1e6, 4e6, true]);
});

test('what makes no sense is refused, and nothing is done', async (t) => {
  const node = await Firnd.start(t);

  for (const bad of [['--upload', 'fast'], ['--priority', 'urgent'],
    ['--exempt-local', 'maybe'], ['x']]) {
    assert.equal((await node.cli(['limits', ...bad])).code, code.usage, bad.join(' '));
  }
  assert.equal((await node.cli(['limits', '--upload', '999GB/s'])).code, code.usage);
});

test('the schedule is filled, shown, emptied', async (t) => {
  const node = await Firnd.start(t);

  assert.equal((await node.cli(['schedule'])).out, '');
  const first = await node.succeed(
    ['schedule', '08:00-18:00', '--days', 'mon-wed,sun', '--upload', '1MB/s']);
  assert.equal(first.out, '1\t08:00-18:00 mon,tue,wed,sun\t1000000\t0\n');
  const second = await node.cli(
    ['schedule', '--days=sat-mon', '22:00-06:00', '--download=none', '--json']);
  assert.deepEqual(JSON.parse(second.out).items[1], { days: ['mon', 'sat', 'sun'],
    from: '22:00', to: '06:00', upload_bytes_per_s: 0, download_bytes_per_s: 0 });
  assert.equal((await node.cli(['schedule', '--remove', '1', '-q'])).out, '');
  assert.match((await node.cli(['schedule'])).out, /^1\t22:00-06:00 mon,sat,sun\t0\t0\n$/);
  assert.equal((await node.cli(['schedule', '--remove=1'])).out, '');

  assert.equal((await node.cli(['schedule', '--remove', '1'])).code, code.notFound);
  for (const bad of [['noon'], ['08:00-25:00'], ['1:00-2:00', '--days=x'],
    ['01:00-02:00', '--days=mon,'], ['--upload=1MB/s'],
    ['01:00-02:00', '--upload=fast']]) {
    assert.equal((await node.cli(['schedule', ...bad])).code, code.usage, bad.join(' '));
  }
  assert.equal((await node.cli(['schedule'])).out, '');
});
