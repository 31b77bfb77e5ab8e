// Real Debian images boot to a login prompt on a host that lacks them. ./boot runs this file.
// IMAGES is the folder of tests/bench/make-images.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { startService } from '../bench/client.mjs';
import { BOOT_MS, extractKernel, MACHINE } from '../bench/guest.mjs';
import { createLan, publish } from '../bench/lan.mjs';
import { command, MB } from '../bench/runs.mjs';
import { MountPoint } from '../node/lib/mount.mjs';
import { tempDir } from '../node/lib/scope.mjs';
import { until, within } from '../node/lib/wait.mjs';

const fileOf = (version) => join(process.env.IMAGES, `v${version}.raw`);

/** Each function creates the qcow2 file `overlay`, which reads debian:VERSION from `host`. */
const OVERLAYS = {
  nbd: (t, host, version, overlay) => host.firn('images', 'overlay', '--nbd', `debian:${version}`, overlay),
  async mount(t, host, version, overlay) {
    const point = await MountPoint.create(t);
    await point.mount(`unix:${host.socket}`);
    execFileSync('qemu-img', ['create', '-q', '-f', 'qcow2', '-F', 'raw', '-b', point.path(`debian/${version}`), overlay]);
  },
};

/** Starts a source and `count` hosts. Their speed limit keeps the disk incomplete during the boot. */
async function startSite(t, count) {
  const services = [];
  for (const ns of await createLan(t, 1 + count)) {
    const args = [`--nbd.listen=unix:${join(tempDir(t, '/tmp'), 'nbd.sock')}`];
    services.push({ ns, ...await startService(t, { ns, cluster: 'boot', args }) });
  }
  for (const { node } of services.slice(1)) {
    await node.connect(services[0].node.peerInNetwork);
    await until('the nodes are linked', () => node.isLinkedTo(services[0].node.id));
  }
  return services;
}

const limit = (host, rate) => host.node.api('PATCH', '/limits', { json: { download_bytes_per_s: rate } });
const stateOf = async (host, version) => (await host.node.api('GET', `/images/debian/${version}`)).state;

async function startVm(t, way, host, version) {
  const overlay = join(tempDir(t), 'overlay');
  await OVERLAYS[way](t, host, version, overlay);
  const qemu = host.ns.spawn('qemu-system-x86_64', [...MACHINE, ...extractKernel(t, fileOf(version)),
    '-append', 'console=ttyS0 root=/dev/vda rw panic=-1',
    '-drive', `file=${overlay},format=qcow2,if=virtio`], { stdio: ['ignore', 'pipe', 'pipe'] });
  t.after(() => qemu.kill('SIGKILL'));
  const start = performance.now();
  let output = '';
  for (const stream of [qemu.stdout, qemu.stderr]) stream.on('data', (d) => { output += d; });
  /** Returns the seconds since the start. */
  return async function untilPrinted(pattern) {
    await until(`the guest prints ${pattern}`, () => {
      assert.doesNotMatch(output, /I\/O error|EXT4-fs error/);
      assert.equal(qemu.exitCode, null, output);
      return pattern.test(output);
    }, BOOT_MS);
    return ((performance.now() - start) / 1000).toFixed(1);
  };
}

for (const way of Object.keys(OVERLAYS)) {
  test(`${way}: v1 boots on an empty node that is killed meanwhile`, async (t) => {
    const [source, host] = await startSite(t, 1);
    await publish([source, host], 'debian:1', fileOf(1));
    await limit(host, MB);
    const untilPrinted = await startVm(t, way, host, 1);
    for (const moment of [/EXT4-fs \(vda\): mounted/, /Journal Service/]) {
      const seconds = await untilPrinted(moment);
      t.diagnostic(`killed after ${seconds} s; the disk was ${await stateOf(host, 1)}`);
      await host.node.kill9();
      await host.node.restart({ samePort: true });
      await limit(host, MB);
    }
    const seconds = await untilPrinted(/login: /);
    t.diagnostic(`login prompt after ${seconds} s and ${(await host.ns.carried() / MB).toFixed(1)} MB`);
  });

  test(`${way}: v2 boots on a node that has v1, for no more than its transfer costs`, async (t) => {
    const services = await startSite(t, 2);
    const [source, other, host] = services;
    await publish(services, 'debian:1', fileOf(1));
    for (const s of [other, host]) await s.firn('images', 'pin', 'debian:1');
    for (const s of [other, host]) await until('v1 is complete', async () => await stateOf(s, 1) === 'complete', BOOT_MS);
    await publish(services, 'debian:2', fileOf(2));
    const complete = (s) => until('v2 is complete', async () => await stateOf(s, 2) === 'complete', BOOT_MS);
    const received = (s) => s.node.metric('firn_transfer_wire_bytes_total{direction="in"}');
    const [otherBefore, before] = [await received(other), await received(host)];
    await other.firn('images', 'pin', 'debian:2');
    await complete(other);
    const cost = await received(other) - otherBefore;
    await other.node.stop();

    // A read cancels the bulk requests. Under a speed limit, that also discards bytes that have
    // already arrived, so this test slows the link instead.
    await source.ns.setRate('2mbit');
    const seconds = await (await startVm(t, way, host, 2))(/login: /);
    const fetched = await received(host) - before;
    await source.ns.setRate('200mbit');
    await complete(host);
    const mb = (bytes) => `${(bytes / MB).toFixed(2)} MB`;
    t.diagnostic(`login prompt after ${seconds} s and ${mb(fetched)}; complete after ` +
      `${mb(await received(host) - before)}; a transfer without a VM costs ${mb(cost)}`);
    assert.ok(fetched <= cost);
  });
}

/** Boots a descendant of v1, lets systemd run `script` and power off, and returns the console's output. */
async function runGuest(t, host, overlay, script, ...qemuArguments) {
  const qemu = host.ns.spawn('qemu-system-x86_64', [...MACHINE, ...extractKernel(t, fileOf(1)), '-append',
    'console=ttyS0 root=/dev/vda rw panic=-1 systemd.default_standard_output=journal+console ' +
    `systemd.run_success_action=poweroff systemd.run_failure_action=poweroff systemd.run="/bin/sh -c '${script}'"`,
    '-drive', `file=${overlay},format=qcow2,if=virtio`, ...qemuArguments], { stdio: ['ignore', 'pipe', 'pipe'] });
  t.after(() => qemu.kill('SIGKILL'));
  let output = '';
  for (const stream of [qemu.stdout, qemu.stderr]) stream.on('data', (d) => { output += d; });
  await within(BOOT_MS, 'the guest powers off', once(qemu, 'close'));
  assert.match(output, /reboot: Power down/);
  assert.doesNotMatch(output, /I\/O error|EXT4-fs error/);
  return output;
}

/** Returns an ext4 image that has hello.deb. */
function buildPackageDisk(t) {
  const [tree, files, disk] = [tempDir(t), tempDir(t), join(tempDir(t), 'disk')];
  for (const dir of ['DEBIAN', 'usr/bin']) mkdirSync(join(tree, dir), { recursive: true });
  writeFileSync(join(tree, 'DEBIAN/control'),
    'Package: firn-hello\nVersion: 1\nArchitecture: all\nMaintainer: Firn\nDescription: test package\n');
  writeFileSync(join(tree, 'usr/bin/firn-hello'), '#!/bin/sh\necho hello from the package\n', { mode: 0o755 });
  execFileSync('chmod', ['755', tree]);
  execFileSync('dpkg-deb', ['--build', tree, join(files, 'hello.deb')]);
  execFileSync('mkfs.ext4', ['-q', '-d', files, disk, '8M']);
  return disk;
}

test('commit: a package that a guest installs on one node is in the guest on another', async (t) => {
  const [source, a, b] = await startSite(t, 2);
  const [built, started] = ['built', 'started'].map((name) => join(tempDir(t), name));
  await b.node.connect(a.node.peerInNetwork);
  await publish([source, a, b], 'debian:1', fileOf(1));
  await limit(a, 2 * MB);
  await OVERLAYS.nbd(t, a, 1, built);
  assert.match(await runGuest(t, a, built, 'mount -r /dev/vdb /mnt && dpkg -i /mnt/hello.deb',
    '-drive', `file=${buildPackageDisk(t)},format=raw,if=virtio`), /Setting up firn-hello/);

  await limit(a, 1000 * MB);
  const state = await stateOf(a, 1);
  const { seconds } = await a.firn('images', 'commit', built, 'debian:1.1');
  t.diagnostic(`the commit took ${seconds.toFixed(1)} s; the base was ${state}`);
  await until('the version is listed', () => stateOf(b, '1.1').catch(() => false));
  await OVERLAYS.nbd(t, b, '1.1', started);
  const output = await runGuest(t, b, started, 'dpkg -s firn-hello && firn-hello');
  assert.match(output, /Status: install ok installed[^]*hello from the package/);
  const { out: url } = await b.firn('images', 'url', '--nbd', 'debian:1.1');
  await command('qemu-img', 'compare', '-F', 'raw', built, url);
});
