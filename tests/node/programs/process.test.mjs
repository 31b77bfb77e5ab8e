// The daemon as a process: its standard streams, signals, and a log that nobody
// reads.

import assert from 'node:assert/strict';
import { readlinkSync } from 'node:fs';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';

import { pattern } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { STEP_MS, until } from '../lib/wait.mjs';

const DROPPED = 'firn_log_lines_dropped_total';

/** Log lines of 4 KiB until some are dropped. */
async function fillLog(node) {
  const target = `/livez?${'x'.repeat(7000)}`;
  await until('lines are dropped', async () => {
    await Promise.all(Array.from({ length: 50 },
      () => node.call('GET', target)));
    return await node.metric(DROPPED) > 0;
  });
}

test('a log that nobody reads does not hold up the node', async (t) => {
  const node = await Firnd.start(t, { args: ['--log.level=debug'] });
  assert.equal(await node.metric(DROPPED), 0);
  node.holdLog(true);
  await fillLog(node);
  const { hash } = await node.addBytes(pattern(1000));
  assert.equal((await node.getBytes(hash)).length, 1000);

  node.holdLog(false);
  await until('the reader hears of it', () =>
    /log: \d+ lines dropped: writing to standard error blocked or failed/.test(node.log));
  node.holdLog(true);
  await fillLog(node);
  assert.equal(await node.stop(), 0);
});

test('closed standard streams are no place for the database', async (t) => {
  const node = await Firnd.start(t, { shell: 'exec "$0" "$@" <&- 2>&-' });
  for (const fd of [0, 2]) {
    assert.equal(readlinkSync(`/proc/${node.pid}/fd/${fd}`), '/dev/null');
  }
  const { hash } = await node.addBytes(pattern(1000));
  assert.equal(await node.stop(), 0);
  await node.restart();
  assert.equal((await node.getBytes(hash)).length, 1000);
});

test('a terminal that closes is an orderly stop', async (t) => {
  const node = await Firnd.start(t, { args: ['--http.drain_timeout=1s'] });
  const events = fetch(node.url('/api/v1/events'));
  await events;
  process.kill(node.pid, 'SIGHUP'); // by the kernel, and again by the shell
  assert.equal(await node.stop(STEP_MS, 'SIGHUP'), 0);
  await node.untilLogged(/stop: Hangup\n/);
  await node.untilLogged(/node: stopped\n/);
});

test('a signal that timeout(1) sends twice is one request to stop', async (t) => {
  const node = await Firnd.start(t, { args: ['--http.drain_timeout=1s'] });
  const events = fetch(node.url('/api/v1/events'));
  await events;
  const stopped = node.stop();
  for (let i = 0; i < 5; i++) {
    await setImmediate(); // or the signals are delivered as one
    if (node.isRunning) process.kill(node.pid, 'SIGTERM');
  }
  assert.equal(await stopped, 0);
  await node.untilLogged(/node: stopped\n/);
});

test('nohup, and signals that have no meaning here', async (t) => {
  const node = await Firnd.start(t,
    { shell: 'trap "" HUP; exec "$0" "$@"' });
  for (const signal of ['SIGHUP', 'SIGUSR1', 'SIGUSR2', 'SIGPIPE']) {
    process.kill(node.pid, signal);
    assert.equal((await node.call('GET', '/livez')).status, 200, signal);
  }
  assert.equal(await node.stop(), 0);
  await node.untilLogged(/stop: Terminated\n/);
});
