// Speed limits over REST: they hold between real daemons, can be changed while
// bytes wait, and survive a restart.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { noise } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { tempDir } from '../lib/scope.mjs';
import { record } from '../lib/speed.mjs';
import { until } from '../lib/wait.mjs';

const RATE = 4_000_000;
const SIZE = 8_000_000;
const NONE = { upload_bytes_per_s: 0, download_bytes_per_s: 0 };

const limits = (node) => node.api('GET', '/limits');
const patch = (node, json) => node.api('PATCH', '/limits', { json });

/** The counter of /metrics, by its name and labels. */
async function counter(node, name) {
  const text = String((await node.call('GET', '/metrics')).body);
  const line = text.split('\n').find((l) => l.startsWith(`${name} `));
  assert.ok(line, `no ${name}`);
  return Number(line.slice(name.length + 1));
}

async function state(node, id) {
  return node.api('GET', `/transfers/${id}`);
}

async function fetchOne(node, other, seed) {
  const blob = await other.addBytes(
    Buffer.concat([noise(SIZE), Buffer.from(String(seed))]));
  const begin = performance.now();
  const { id } = await node.startTransfer(
    { ticket: await other.ticket(blob.hash) });
  await until('it has ended', async () =>
    (await state(node, id)).state === 'completed');
  return (performance.now() - begin) / 1000;
}

// A limit lets a tenth of a second pass at once.
function assertTook(seconds) {
  assert.ok(seconds > 0.9 * (SIZE / RATE - 0.1), `took ${seconds} s`);
  record('limited transfer / ideal time', seconds / (SIZE / RATE));
}

test('what is set holds: either end, the node or a peer', async (t) => {
  const [a, b] = await Promise.all([Firnd.start(t), Firnd.start(t)]);

  await patch(a, { upload_bytes_per_s: RATE });
  assertTook(await fetchOne(b, a, 1));
  assert.ok(await counter(a, 'firn_limit_waits_total{direction="out"}') > 10);
  assert.ok(
    await counter(a, 'firn_rate_limited_bytes_total{direction="out"}') >= SIZE);
  await patch(a, { upload_bytes_per_s: 0 });

  await patch(b, { per_peer: { download_bytes_per_s: RATE } });
  assertTook(await fetchOne(b, a, 2));
  assert.ok(
    await counter(b, 'firn_rate_limited_bytes_total{direction="in"}') >= SIZE);

  // Without the exemption this transfer would take hours.
  await patch(b, { exempt_local: true, per_peer: { download_bytes_per_s: 1000 } });
  record('exempt transfer / time under the limit', await fetchOne(b, a, 3) / (SIZE / RATE));
});

test('a change counts for bytes that wait', async (t) => {
  const [a, b] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const blob = await a.addBytes(noise(SIZE));

  await patch(a, { upload_bytes_per_s: 20_000 }); // more than six minutes
  const { id } = await b.startTransfer({ ticket: await a.ticket(blob.hash) });
  await until('it runs', async () => (await state(b, id)).bytes_done > 0);
  assert.equal((await state(b, id)).state, 'running');
  await patch(a, { upload_bytes_per_s: 0 });
  await until('it has ended', async () =>
    (await state(b, id)).state === 'completed');
});

test('settings are where a node starts; what is set later wins', async (t) => {
  const dir = tempDir(t);
  const args = ['--limits.upload=10MB', '--limits.per_peer_download=1MiB'];
  const node = await Firnd.start(t, { dir, args });
  const first = await limits(node);
  assert.equal(first.upload_bytes_per_s, 10_000_000);
  assert.equal(first.per_peer.download_bytes_per_s, 1 << 20);
  assert.deepEqual(first.per_priority.low, NONE);

  await patch(node, { upload_bytes_per_s: 5,
    per_priority: { low: { download_bytes_per_s: 6 } }, exempt_local: true });
  const items = [{ days: ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'],
    from: '00:00', to: '24:00', upload_bytes_per_s: 7,
    download_bytes_per_s: 8 }];
  await node.api('PUT', '/schedules', { json: { items } });
  await node.killAndRestart();

  const { now, clock, ...rest } = await limits(node);
  assert.match(clock, /^\w{3} \d\d:\d\d /);
  assert.deepEqual(now, { upload_bytes_per_s: 7, download_bytes_per_s: 8 });
  assert.deepEqual(rest, {
    upload_bytes_per_s: 5,
    download_bytes_per_s: 0,
    per_peer: { upload_bytes_per_s: 0, download_bytes_per_s: 1 << 20 },
    per_priority: {
      low: { upload_bytes_per_s: 0, download_bytes_per_s: 6 },
      normal: NONE,
      high: NONE,
      critical: NONE,
    },
    exempt_local: true,
    slow_mode: false,
    slow_mode_limits: { upload_bytes_per_s: 1e6, download_bytes_per_s: 1e6 },
  });
  assert.deepEqual(await node.api('GET', '/schedules'), { items });

  // Back to the settings.
  await node.api('PUT', '/schedules', { json: { items: [] } });
  const again = await patch(node, { upload_bytes_per_s: null,
    per_priority: null, exempt_local: null });
  assert.deepEqual(again, first);
});

test('slow mode caps the totals and the schedule, and survives a restart', async (t) => {
  const node = await Firnd.start(t, { args: ['--limits.upload=5kB'] });
  const now = async () => Object.values((await limits(node)).now);
  await node.cli(['limits', '--slow-mode=on', '--slow-upload=9kB/s', '--slow-download=7kB/s']);
  await node.killAndRestart();
  assert.deepEqual(await now(), [5000, 7000]);
  await node.api('PUT', '/schedules',
    { json: { items: [{ from: '00:00', to: '24:00', upload_bytes_per_s: 20_000 }] } });
  assert.deepEqual(await now(), [9000, 7000]);
  await node.cli(['limits', '--slow-upload=none', '--slow-download=default']);
  assert.deepEqual(await now(), [20_000, 1e6]);
  await node.cli(['limits', '--slow-mode=off']);
  assert.deepEqual(await now(), [20_000, 0]);
  assert.match((await node.cli(['limits', '--slow-mode=maybe'])).err, /--slow-mode must be on or off/);
  for (const json of [{ slow_mode: 1 }, { slow_mode_limits: { upload_bytes_per_s: -1 } }])
    assert.equal((await node.call('PATCH', '/api/v1/limits', { json })).status, 400);
});

test('changes at the same time are all kept', async (t) => {
  const node = await Firnd.start(t);
  const names = ['low', 'normal', 'high', 'critical'];

  await Promise.all(names.map((name, i) => patch(node,
    { per_priority: { [name]: { upload_bytes_per_s: i + 1 } } })));
  const text = readFileSync(join(node.dir, 'limits'), 'utf8');
  const { per_priority: got } = await limits(node);
  names.forEach((name, i) => {
    assert.equal(got[name].upload_bytes_per_s, i + 1);
    assert.match(text, new RegExp(`^${name} ${i + 1} 0$`, 'm'));
  });
});

test('a damaged file of limits is not taken for none', async (t) => {
  const dir = tempDir(t);
  writeFileSync(join(dir, 'limits'), 'firn-limits 1\ntotal x y\n');
  await assert.rejects(Firnd.start(t, { dir }), /limits: .* damaged in line 2/);
});

test('the settings tell the ceilings in force, and where they come from',
  async (t) => {
    const node = await Firnd.start(t, { args: ['--limits.download=5MiB'] });
    const of = async (name) => {
      const { items } = await node.api('GET', '/config');
      const s = items.find((item) => item.name === `limits.${name}`);
      return [s.value, s.text, s.source, s.where];
    };
    const flag = [5 << 20, '5MiB', 'flag', '--limits.download'];
    const file = join(node.dir, 'limits');
    assert.deepEqual(await of('upload'), [0, '0', 'default', null]);
    assert.deepEqual(await of('download'), flag);

    await patch(node, {
      upload_bytes_per_s: 1 << 20, exempt_local: true,
      per_peer: { download_bytes_per_s: 3 << 20 },
    });
    for (let i = 0; i < 2; i++) {
      assert.deepEqual(await of('upload'), [1 << 20, '1MiB', 'file', file]);
      assert.deepEqual(await of('per_peer_download'),
        [3 << 20, '3MiB', 'file', file]);
      assert.deepEqual(await of('exempt_local'), [true, 'true', 'file', file]);
      assert.deepEqual(await of('download'), flag);
      await node.stopAndRestart();
    }
  });
