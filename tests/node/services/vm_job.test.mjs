// The whole job of docs/services.md in the recommended deployment: a release, and a VM that an
// orchestrator runs on a consumer. The tests are its steps, in their order.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { writeRandom } from '../lib/content.mjs';
import { Deployment } from '../lib/deployment.mjs';
import { expected, Guest, guestArguments, guestMissing, scatter } from '../lib/guest.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { startVmService } from '../lib/vm_service.mjs';
import { until } from '../lib/wait.mjs';

const SIZE = 16 << 20;
const BOOT_MS = 300_000;
const POLL_MS = 500; // each poll starts curl, which competes with the guest
const reads = scatter({ size: SIZE, bytes: 500_000, piece: 65536, readers: 1 });
const scope = fileScope();
const dir = tempDir(scope);

describe('a VM on a consumer', { skip: guestMissing() }, () => {
  let site, host, disk, orchestrator;

  /** @param {string} path @param {...string} args those of curl */
  const vm = (path, ...args) =>
    orchestrator.curl(`/api/v1/services/vm/call/vms/${path}`, '-H', 'X-Firn-Node: hazel', ...args);
  /** @param {string} image */
  const start = (image) => vm('web1', '-X', 'PUT', '--json', JSON.stringify({ image }));

  before(async () => {
    site = await Deployment.start(scope, { consumers: ['hazel'] });
    [host] = site.consumers;
    // With -no-shutdown, qemu runs until the orchestrator stops it.
    await startVmService(scope, host, { args: [...guestArguments(reads), '-no-shutdown'], callers: site.members.map(({ id }) => id) });
    orchestrator = site.remote(site.members[1], await site.newToken('orchestrator', '--scope', 'services:call'));
  });

  test('a remote job releases a signed image, which the host does not download', async () => {
    disk = writeRandom(join(dir, 'disk.img'), SIZE);
    await site.job.succeed(['images', 'add', 'web:41', disk, '--copies', '2']);
    await site.job.succeed(['images', 'promote', 'web:41', 'stable']);
    await until('the host knows the channel', async () => (await host.call('GET', '/api/v1/images/web/stable')).status === 200);
    assert.match(await host.output(['images', 'show', 'web:stable']), /^signed by\tci$[^]*^here\tabsent$/m);
  });

  test('an orchestrator starts a guest with curl, reads its console, and stops it', async () => {
    await assert.rejects(orchestrator.curl('/api/v1/images'), /403/);
    await assert.rejects(start('absent:1'), /"error".*absent/);
    assert.deepEqual(JSON.parse(await start('web:stable')), { name: 'web1', image: 'web:stable', running: true });
    const [, sum] = await until('the guest has read its disk', async () => {
      await sleep(POLL_MS);
      return /has read (\w{32})/.exec(await vm('web1/console'));
    }, BOOT_MS);
    assert.deepEqual([sum], expected(disk, reads));
    assert.equal(JSON.parse(await vm('web1')).running, true);
    assert.equal(JSON.parse(await vm('web1', '-X', 'DELETE')).running, false);
    await assert.rejects(vm('web1'), /There is no VM/);
    await until('qemu has closed the disk', async () => (await host.api('GET', '/images/web/41')).in_use.every(({ open }) => !open));
  });

  test('only a boot on a full member records a boot profile', async (t) => {
    const show = async () => (await host.terminal(['images', 'show', 'web:41'])).screen;
    assert.equal((await site.job.api('GET', '/images/web/41')).boot_profile, null);
    assert.match(await show(), /^boot profile none; a full member records/m);

    const [member] = site.members;
    const overlay = join(dir, 'boot.qcow2');
    await member.succeed(['images', 'overlay', '--temporary', 'web:41', overlay]);
    await Guest.start(t, { disk: `file=${overlay},format=qcow2`, reads, ns: member.ns }).ended;
    await member.succeed(['images', 'overlay', '--unregister', overlay]);
    await until('the host has the profile', async () => (await host.api('GET', '/images/web/41')).boot_profile);
    assert.match(await show(), /^boot profile [\d.]+ [kK]i?B/m);
    assert.doesNotMatch(await host.output(['images', 'show', 'web:41']), /boot/);
  });

  test('the log of a member shows a crash of the host', async () => {
    const warnings = async () => (await site.members[2].cli(['logs', '--all', '--level', 'warn'])).out;
    assert.doesNotMatch(await warnings(), /lost contact|unclean/);
    await host.kill9();
    await until('the leader notices the loss', () => site.members.some(({ log }) => log.includes('lost contact')));
    assert.match(await warnings(), /lost contact with hazel/);
    await assert.rejects(start('web:stable'), /not_delivered/);

    await host.restart();
    await until('the service responds again', () => vm('web1').catch(({ stdout }) => stdout.includes('There is no VM')));
    await until('the host has shipped its log', async () =>
      (await host.api('GET', '/log-shipping')).holders.some(({ current }) => current));
    await host.stop();
    await until('a member has the warning', async () => /hazel is starting after an unclean shutdown/.test(await warnings()));
  });
});
