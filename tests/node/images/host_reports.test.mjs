// The reports of targets: across restarts, elections and a recovery, with a wrong clock, and on a full disk.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { admit, startCluster, startNode } from '../lib/cluster.mjs';
import { NbdClient } from '../lib/nbd.mjs';
import { tempDir } from '../lib/scope.mjs';
import { newPublisher } from '../lib/signing.mjs';
import { SmallDisk } from '../lib/small_disk.mjs';
import { until } from '../lib/wait.mjs';

const HOURS_S = 5 * 3600;

async function addHost(t, member, name, { args = [], ...options } = {}) {
  const host = await startNode(t, { name, discovery: ['exchange'], args: ['--node.labels=role=hv', ...args], ...options });
  await admit(member, host, '--consumer');
  return host;
}

const createRule = (member) => member.succeed(['images', 'rollout', 'os:stable', '--where', 'role=hv']);
const promotion = (version, how = '--preload') => ['images', 'promote', `os:${version}`, 'stable', how, '--timeout', '40s'];

/** Add a version, and return its bytes. */
async function add(t, member, version, env) {
  const [file, bytes] = [join(tempDir(t), 'disk.raw'), randomBytes(1 << 18)];
  writeFileSync(file, bytes);
  await member.succeed(['images', 'add', `os:${version}`, file], { env });
  return bytes;
}

async function release(t, member, version, env) {
  const bytes = await add(t, member, version, env);
  await member.succeed(promotion(version), { env });
  return bytes;
}

/** Wait until the node lists the rollout as "VERSION STATE DONE/TARGETS". */
const untilListed = (node, text) => until(`the rollout is listed as "${text}"`, async () =>
  (await node.output(['images', 'rollout'])).split('\t').slice(1, 4).join(' ') === text);

describe('host reports', { concurrency: 2 }, () => {
  test('all members know the reports, also after each of them has restarted', async (t) => {
    const members = await startCluster(t, 3);
    const [a, b] = await Promise.all(['a', 'b'].map((name) => addHost(t, members[0], name)));
    await createRule(members[0]);
    await release(t, members[1], 1);
    for (const node of [...members, a]) await untilListed(node, '1 completed 2/2');
    assert.equal(await b.metric('firn_rollouts{state="completed"}'), 1);
    const keys = await a.output(['docs', 'ls', 'image-catalogue']);
    assert.match(keys, /image\/os\/1/);
    assert.doesNotMatch(keys, new RegExp(`progress/(${a.id}|${b.id})`));

    await b.stop();
    for (const member of members) {
      await member.stopAndRestart({ samePort: true });
      await untilListed(member, '1 completed 2/2');
    }
  });

  test('a sole member gets the reports again after a crash, and a consumer follows them for its clients', async (t) => {
    const [hub] = await startCluster(t, 1);
    const [a] = await Promise.all(['a', 'b'].map((name) => addHost(t, hub, name)));
    await createRule(hub);
    await release(t, hub, 1);
    await untilListed(hub, '1 completed 2/2');
    await hub.killAndRestart({ samePort: true });
    await untilListed(hub, '1 completed 2/2');

    const events = await fetch(a.url('/api/v1/events'));
    await release(t, hub, 2);
    await a.untilLogged(/completed: 2 of 2 targets have os:2/);
    await events.body.cancel();
  });

  test('a host takes part while its clock is wrong by hours, or jumps', async (t) => {
    const ci = newPublisher(t);
    const [hub] = await startCluster(t, 1);
    const clocks = [HOURS_S, -HOURS_S].map((seconds) => ({ seconds, file: join(tempDir(t), 'clock') }));
    await Promise.all(clocks.map(({ seconds, file }, i) => {
      writeFileSync(file, String(seconds));
      return addHost(t, hub, `host${i}`, { args: [`--trust.publishers=${ci.entry('os')}`], env: {
        LD_PRELOAD: process.env.AHEAD_CLOCK, CLOCK_AHEAD: file,
        ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0` } });
    }));
    await createRule(hub);
    for (const version of [1, 2]) {
      await release(t, hub, version, { FIRN_SIGNING_KEY: ci.text });
      await untilListed(hub, `${version} completed 2/2`);
      for (const { seconds, file } of clocks) writeFileSync(file, String(-seconds));
    }
  });

  test('a host with a full disk fails the release, serves its version, and catches up', async (t) => {
    const disk = SmallDisk.create(t, 128 << 20);
    if (!disk) {
      t.skip('nothing can be mounted here');
      return;
    }
    const ci = newPublisher(t);
    const env = { FIRN_SIGNING_KEY: ci.text };
    const [hub] = await startCluster(t, 1);
    const socket = join(tempDir(t, '/tmp'), 'nbd.sock');
    const full = await addHost(t, hub, 'full', { dir: join(disk.dir, 'firn'),
      args: [`--nbd.listen=unix:${socket}`, `--trust.publishers=${ci.entry('os')}`] });
    const other = await addHost(t, hub, 'other');
    await createRule(hub);
    const first = await release(t, hub, 1, env);
    await untilListed(hub, '1 completed 2/2');
    const assertServes = async (...refs) => {
      for (const ref of refs) {
        const dir = tempDir(t);
        disk.fill();
        assert.ok((await (await NbdClient.open(t, socket, 'os:1')).read(0, first.length)).equals(first), ref);
        await full.succeed(['images', 'get', ref, '-o', join(dir, 'copy')]);
        assert.ok(readFileSync(join(dir, 'copy')).equals(first), ref);
        await full.succeed(['images', 'overlay', '--temporary', ref, join(dir, 'test.qcow2')]);
      }
    };

    disk.fill();
    await add(t, hub, 2, env);
    const failed = await hub.cli(promotion(2), { env });
    assert.equal(failed.code, code.failed, failed.err);
    assert.match(failed.err, /full: it has no space/);
    await assertServes('os:1', 'os:stable');
    await full.stop();
    disk.fill();
    await full.restart({ samePort: true });
    await assertServes('os:1', 'os:stable');
    await untilListed(hub, '1 completed 2/2');

    assert.equal((await hub.cli(promotion(2, '--wait'), { env })).code, code.failed);
    await until('another consumer has the finding', async () =>
      (await other.api('GET', '/findings')).items.some((it) => it.code === 'image_rollout_stuck'));
    await assertServes('os:1');
    const startVm = async () => (await full.succeed(['images', 'overlay', '--temporary', 'os:stable', join(tempDir(t), 'vm.qcow2')])).err;
    const assertFallsBack = async () => {
      await until('the host warns', async () => /points to the version 2, [^]*an overlay of os:1/.test(await startVm()));
      await full.fails(['images', 'get', 'os:stable', '-o', join(tempDir(t), 'copy')], code.failed, /space/);
    };
    await assertFallsBack();
    await full.stop();
    disk.fill();
    await full.restart({ samePort: true });
    await assertFallsBack();
    const lasting = join(tempDir(t), 'vm.qcow2');
    await full.fails(['images', 'overlay', 'os:1', lasting], code.failed, /is not registered[^]*--register os:1/);
    disk.clear();
    await untilListed(hub, '2 completed 2/2');
    await full.succeed(['images', 'overlay', '--register', 'os:1', lasting]);
    assert.match(await startVm(), /an overlay of os:2/);
  });

  test('without a rollout, a host with a full disk starts VMs from an earlier version of the channel', async (t) => {
    const disk = SmallDisk.create(t, 128 << 20);
    if (!disk) {
      t.skip('nothing can be mounted here');
      return;
    }
    const [hub] = await startCluster(t, 1);
    const full = await addHost(t, hub, 'full', { dir: join(disk.dir, 'firn') });
    const resolve = async () => (await full.call('GET', '/api/v1/images/os/stable?fallback=true')).body;
    for (const ref of ['os:1', 'os:2']) await hub.addImage(ref);
    await hub.succeed(['images', 'promote', 'os:1', 'stable']);
    await until('the host has the version', async () => (await full.cli(['images', 'pin', 'os:1'])).code === 0);
    await hub.succeed(['images', 'promote', 'os:2', 'stable']);
    await until('a host with space follows the channel', async () => (await resolve()).version === '2');
    await until('the host falls back', async () => {
      disk.fill();
      return (await resolve()).fallback_for === '2';
    });
    assert.match(await full.output(['images', 'url', 'os:stable']), /\/os\/1\/disk/);
    await hub.succeed(['images', 'rm', 'os:stable']);
    await until('a deleted channel has no fallback', async () => (await resolve()).status === 404);
  });

  test('after a recovery from older keys, the status shows what the hosts have', async (t) => {
    const ci = newPublisher(t);
    const env = { FIRN_SIGNING_KEY: ci.text };
    const options = { args: [`--trust.publishers=${ci.entry('os')}`] };
    const [first, second, survivor] = await startCluster(t, 3);
    const hosts = await Promise.all([addHost(t, first, 'strict', options), addHost(t, first, 'plain')]);
    await createRule(first);
    await release(t, first, 1, env);
    await untilListed(survivor, '1 completed 2/2');
    await survivor.stop();
    await release(t, first, 2, env);
    await untilListed(first, '2 completed 2/2');
    await Promise.all([first.kill9(), second.kill9()]);
    await survivor.restart({ samePort: true });
    await until('the survivor recovers', async () => (await survivor.cli(['cluster', 'recover', '--yes'])).code === 0);
    // A node that verifies signatures keeps the later move, if it has seen it.
    for (const [node, version, done] of [[hosts[0], '2', 'strict'], [hosts[1], '1', 'plain'], [survivor, '1', 'plain']]) {
      await until(`only ${done} is shown with version ${version}`, async () => {
        const { body } = await node.call('GET', '/api/v1/images/os/stable/rollout');
        return body.stuck && body.version === version &&
          `${body.targets.filter((it) => it.state === 'done').map((it) => it.name)}` === done;
      });
    }
    assert.deepEqual(await Promise.all(hosts.map(async (it) => (await it.api('GET', '/images/os/stable')).version)), ['2', '1']);
    await survivor.succeed(promotion(1, '--wait'), { env });
    await untilListed(survivor, '1 completed 2/2');
  });
});
