// Images through NBD, read by libnbd, by qemu and by a client that sends arbitrary messages.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { promisify } from 'node:util';

import { MIB, writeSparse } from '../lib/disk_image.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { CMD, NbdClient, OPT, pack, REP, startWithNbd } from '../lib/nbd.mjs';
import { guard, tempDir } from '../lib/scope.mjs';
import { fileOf, flipBit, stateOf } from '../lib/stored.mjs';
import { STEP_MS, until, within } from '../lib/wait.mjs';

const [EPERM, EIO, EINVAL] = [1, 5, 22];
const ZERO = 3; // the flags HOLE and ZERO of an extent
const SIZE = 16 * MIB + 1536;
const DATA = [[0, randomBytes(MIB)], [8 * MIB, randomBytes(MIB)], [16 * MIB, randomBytes(1536)]];
const EXTENTS = [[MIB, 0], [7 * MIB, ZERO], [MIB, 0], [7 * MIB, ZERO], [1536, 0]];

const skip = lacking('nbdinfo', 'nbdcopy', 'qemu-img');
const run = async (program, ...args) => (await promisify(execFile)(program, args)).stdout;
const assertBytes = (got, expected) => assert.ok(got.equals(expected), 'the export has other bytes');
const untilMetric = (node, name, value) =>
  until(`${name} is ${value}`, async () => await node.metric(name) === value);

/** Adds disk:1. */
async function addDisk(t, node) {
  const file = writeSparse(join(tempDir(t), 'disk'), SIZE, DATA);
  const { hash } = await node.addFile(file);
  await node.listUnreplicated('disk:1', hash, SIZE);
  await node.api('PUT', '/images/disk/1', { json: { hash } });
  return { file, hash, bytes: readFileSync(file) };
}

/** A host that knows disk:1, and a source that has it. */
async function startPair(t, args = []) {
  const cluster = randomUUID();
  const [source, host] = await Promise.all([Firnd.start(t, { cluster }), startWithNbd(t, { cluster, args })]);
  const disk = await addDisk(t, source);
  await host.connect(source.peer);
  await until('the host knows the image and its holder', async () =>
    (await host.call('GET', '/api/v1/images/disk/1')).status === 200 && host.isLinkedTo(source.id));
  return { source, host, ...disk };
}

// The first test mostly waits, so the others run beside it.
describe('the NBD server', { concurrency: 2 }, () => {
  test('an image is in use while a connection is open, and its reads become the boot profile', async (t) => {
    const node = await startWithNbd(t);
    const { hash } = await addDisk(t, node);
    const users = async () => (await node.api('GET', '/images/disk/1')).in_use.map(({ open }) => open);
    const profile = `/docs/image-catalogue/entries/boot/${hash}/`;
    await node.api('PUT', profile, { body: '{"groups":[0,1]}' }); // as after nbdinfo
    await node.cli(['images', 'overlay', 'disk:1', join(tempDir(t), 'overlay'), '--nbd']);
    assert.deepEqual(await users(), []);

    const client = await NbdClient.open(t, node.socket, hash);
    await client.read(8 * MIB, MIB);
    assert.equal(await node.metric('firn_cache_hits_total'), 1, 'the connection counts once');
    await until('the image is in use', async () => `${await users()}` === 'true');
    client.socket.destroy();
    await until('the image is not in use', async () => (await users()).length === 0);
    await until('the profile is replaced', async () => `${await node.api('GET', profile)}` === '{"groups":[512,64]}');
  });

  test('nbdinfo, nbdcopy and qemu-img agree with the source', { skip: skip || lacking('sqlite3') }, async (t) => {
    const { host, file, hash, bytes } = await startPair(t);
    const { exports: listed } = JSON.parse(await run('nbdinfo', '--json', '--list', host.nbd('')));
    assert.deepEqual(listed.map((e) => [e['export-name'], e['export-size'], e.is_read_only, e.can_multi_conn,
      e.can_cache, e.contexts]), [['disk:1', SIZE, true, true, true, ['base:allocation']]]);
    assert.ok(!existsSync(join(host.dir, 'disk-leases')), 'a listing leases nothing');

    const url = (await host.cli(['images', 'url', 'disk', '--nbd'])).out.trim();
    assert.equal(url, host.nbd(`disk:1@${hash}`));
    await run('nbdcopy', url, `${file}.copy`);
    assertBytes(readFileSync(`${file}.copy`), bytes);
    await until('the disk is stored', async () => await stateOf(host, hash) === 'complete');

    await host.stopAndRestart();
    const map = JSON.parse(await run('nbdinfo', '--json', '--map', host.nbd(hash)));
    assert.deepEqual(map.map(({ length, type }) => [length, type]), EXTENTS);
    await run('qemu-img', 'compare', '-f', 'raw', '-F', 'raw', file, host.nbd('disk:1'));
  });

  test('only images are exported, and only by version or hash', async (t) => {
    const node = await startWithNbd(t);
    const { hash } = await addDisk(t, node);
    const other = await node.addBytes(randomBytes(100));
    await node.cli(['images', 'promote', 'disk:1', 'stable']);
    const client = await NbdClient.connect(t, node.socket);
    for (const [name, message] of [
      [other.hash, /No image has this hash/], [`disk:1@${other.hash}`, /No image has this hash/],
      ['disk:stable', /currently points to disk:1/], ['disk', /currently points to disk:1/],
      ['disk:2', /no image disk:2/], ['', /must be NAME:VERSION/], ['../key', /must be NAME:VERSION/],
    ]) {
      for (const option of [OPT.info, OPT.go]) {
        const { type, text } = await client.select(name, option);
        assert.equal(type, REP.unknown, name);
        assert.match(text, message);
      }
    }
    assert.equal((await client.select(hash)).type, REP.ack);
    assert.equal(statSync(node.socket).mode & 0o777, 0o660);
  });

  test('writes and invalid messages are refused, and the connection remains usable', async (t) => {
    const node = await startWithNbd(t);
    const { bytes } = await addDisk(t, node);
    for (const isStructured of [true, false]) {
      const client = await NbdClient.open(t, node.socket, 'disk:1', { isStructured });
      for (const [error, ...request] of [
        [EPERM, CMD.write, 0, MIB, { payload: Buffer.alloc(MIB) }], [EPERM, CMD.trim, 0, 512],
        [EINVAL, CMD.read, SIZE - 1, 2], [EINVAL, CMD.read, 2n ** 64n - 1n, 2], [EINVAL, CMD.read, 0, 0],
        [EINVAL, CMD.read, 0, 1, { flags: 0x100 }], [EINVAL, 99, 0, 1],
        [isStructured ? 0 : EINVAL, CMD.status, 0, 1], [0, CMD.cache, 0, SIZE],
      ]) {
        assert.equal((await client.request(...request)).error, error, `${request.slice(0, 3)}`);
      }
      // These are more requests than the server takes at once.
      const reads = Array.from({ length: 400 }, (_, i) => [i * 41_001, i % 50 ? 999 : 300_000]);
      await Promise.all([...reads, [SIZE - 1, 1]].map(async ([at, len]) =>
        assertBytes(await client.read(at, len), bytes.subarray(at, at + len))));
      const last = client.read(0, SIZE);
      client.send(CMD.disconnect, 0, 0);
      assertBytes(await last, bytes);
    }

    const client = await NbdClient.connect(t, node.socket);
    assert.equal((await client.option(99)).type, REP.unsupported);
    assert.equal((await client.option(OPT.go, pack([4, 1000]))).type, REP.invalid);
    assert.equal((await client.option(OPT.go, Buffer.alloc(MIB))).type, REP.tooBig);
    client.sendOption(OPT.exportName, Buffer.from('disk:1'));
    assert.equal((await client.take(10)).readBigUInt64BE(0), BigInt(SIZE));
    client.socket.write(Buffer.alloc(28));
    await assert.rejects(within(STEP_MS, 'the connection ends', client.take(1)), /closed/);
    await untilMetric(node, 'firn_nbd_connections', 0);
  });

  test('connections are limited, and a client that does not read holds up nobody', async (t) => {
    const node = await startWithNbd(t, { args: ['--nbd.max_connections=2'] });
    const { bytes } = await addDisk(t, node);
    const stalled = await NbdClient.open(t, node.socket, 'disk:1', { isStructured: false });
    for (let i = 0; i < 1000; i++) stalled.send(CMD.read, 0, SIZE);
    const client = await NbdClient.open(t, node.socket, 'disk:1');
    await assert.rejects(NbdClient.connect(t, node.socket), /closed/);
    assertBytes(await client.read(0, SIZE), bytes);
    assert.ok(await node.metric('firn_nbd_read_bytes_total') < SIZE + 4 * MIB, 'replies do not pile up');
    assert.equal(await node.metric('firn_nbd_refused_total'), 1);
    stalled.socket.destroy();
    await untilMetric(node, 'firn_nbd_connections', 1);
  });

  test('missing data is not reported as zeros, and its read waits for the source', async (t) => {
    const { source, host, bytes } = await startPair(t);
    await source.stop();
    const client = await NbdClient.open(t, host.socket, 'disk:1');
    const waiting = client.read(0, SIZE);
    assert.deepEqual((await client.request(CMD.status, 0, SIZE)).extents, [[SIZE, 0]]);
    await source.restart({ samePort: true });
    await source.connect(host.peer);
    assertBytes(await waiting, bytes);
    assert.deepEqual((await client.request(CMD.status, 0, SIZE)).extents, EXTENTS);
    assert.deepEqual((await client.request(CMD.status, MIB + 1, 8 * MIB, { flags: 8 })).extents,
      [[7 * MIB - 1, ZERO]]);
  });

  test('a damaged part is fetched again, and other reads continue meanwhile', { skip: lacking('sqlite3') }, async (t) => {
    const { source, host, hash, bytes } = await startPair(t);
    const client = await NbdClient.open(t, host.socket, 'disk:1');
    await client.request(CMD.cache, 0, SIZE);
    await until('the disk is stored', async () => await stateOf(host, hash) === 'complete');
    await source.stop();
    await client.read(0, 4096);
    const waits = await host.metric('firn_nbd_waits_total');
    flipBit(fileOf(host, hash), 100);

    const damaged = client.read(0, 4096);
    await untilMetric(host, 'firn_nbd_waits_total', waits + 1);
    assertBytes(await client.read(8 * MIB, 4096), bytes.subarray(8 * MIB, 8 * MIB + 4096));
    await source.restart({ samePort: true });
    await source.connect(host.peer);
    assertBytes(await damaged, bytes.subarray(0, 4096));
  });

  test('a read fails at once if the image does not fit into the store', async (t) => {
    const { host } = await startPair(t, ['--store.quota=1MiB']);
    const client = await NbdClient.open(t, host.socket, 'disk:1');
    assert.equal((await client.request(CMD.read, 0, SIZE)).error, EIO);
    await until('the log has the reason', () => /cannot fetch a part of disk:1: .*store\.quota/.test(host.log));
  });

  test('without p2p, data that was lost to a hole is an error and not zeros', async (t) => {
    const node = await startWithNbd(t, { args: ['--p2p.enabled=false'] });
    const { hash, bytes } = await addDisk(t, node);
    await node.stop();
    renameSync(writeSparse(join(node.dir, 'damaged'), SIZE, DATA.slice(1)), fileOf(node, hash));
    await node.restart();
    const client = await NbdClient.open(t, node.socket, 'disk:1');
    assert.deepEqual((await client.request(CMD.status, 0, SIZE)).extents, EXTENTS);
    assert.equal((await client.request(CMD.read, 0, 4096)).error, EIO);
    assertBytes(await client.read(MIB, SIZE - MIB), bytes.subarray(MIB));
  });

  test('an export keeps its content when the version is replaced and the node restarts', async (t) => {
    const node = await startWithNbd(t);
    const { hash, bytes } = await addDisk(t, node);
    const names = [`disk:1@${hash}`, hash, 'disk:1'];
    for (const name of names) await NbdClient.open(t, node.socket, name);
    await node.api('DELETE', '/images/disk/1');
    await node.api('PUT', '/images/disk/1', { body: randomBytes(4096) });
    await node.killAndRestart();
    for (const name of names) {
      const client = await NbdClient.open(t, node.socket, name);
      assertBytes(await client.read(0, 4096), bytes.subarray(0, 4096));
    }
  });

  test('qemu reads an overlay across a kill and a stop of a node that has no peer', { skip }, async (t) => {
    const { source, host, file, bytes } = await startPair(t);
    const overlay = `${file}.qcow2`;
    await source.stop();
    await host.succeed(['images', 'overlay', 'disk:1', overlay]);
    const qemu = guard(spawn('qemu-img', ['convert', '-O', 'raw', overlay, `${file}.copy`], { stdio: 'inherit' }));
    t.after(() => qemu.kill('SIGKILL'));
    const ended = new Promise((resolve) => qemu.on('exit', resolve));
    for (const end of [() => host.kill9(), () => host.stop(), null]) {
      await until('a read waits', async () => await host.metric('firn_nbd_waits_total') > 0);
      if (end === null) break;
      await end();
      await host.restart({ samePort: true });
    }
    await source.restart({ samePort: true });
    await source.connect(host.peer);
    assert.equal(await within(STEP_MS, 'qemu-img ends', ended), 0);
    assertBytes(readFileSync(`${file}.copy`), bytes);
  });

  test('an overlay waits for a starting node, unless the qemu of the host would refuse that option', async (t) => {
    const host = await startWithNbd(t);
    await host.addImage('disk:1');
    for (const [version, waits] of [['6.2.0 (Debian 1:6.2+dfsg-2ubuntu6)', false], ['7.0.0', true], ['10.1.3', true],
      [undefined, true]]) {
      const cwd = tempDir(t);
      if (version) writeFileSync(join(cwd, 'qemu-img'), `#!/bin/sh\necho 'qemu-img version ${version}'\n`, { mode: 0o755 });
      const { err } = await host.succeed(['images', 'overlay', 'disk:1', 'vm.qcow2'], { cwd, env: { PATH: cwd } });
      const { file } = JSON.parse(readFileSync(join(cwd, 'vm.qcow2'), 'latin1').match(/json:([^\0]+)/)[1]);
      assert.deepEqual([file['reconnect-delay'], file['open-timeout']], [600, waits ? 120 : undefined], version);
      assert.equal(/older than 7\.0/.test(err), !waits, err);
    }
  });

  test('an overlay uses HTTP if that is requested, or if NBD is not available', async (t) => {
    const { source, host, hash, file } = await startPair(t);
    const driverOf = (name) => readFileSync(`${file}.${name}`, 'latin1').match(/"driver":"(\w+)"/)[1];
    const { out } = await host.cli(['images', 'overlay', 'disk:1', `${file}.nbd`, '--nbd', '--json']);
    assert.equal(JSON.parse(out).nbd_url, host.nbd(`disk:1@${hash}`));
    assert.equal(JSON.parse(out).url, host.url(`/api/v1/images/disk/1/disk?hash=${hash}`));
    await host.cli(['images', 'overlay', 'disk:1', `${file}.http`, '--http']);
    await source.cli(['images', 'overlay', 'disk:1', `${file}.off`]);
    for (const args of [['url', 'disk:1', '--nbd'], ['overlay', 'disk:1', `${file}.no`, '--nbd']]) {
      assert.match((await source.cli(['images', ...args])).err, /no NBD server. Set nbd.listen/);
    }

    // The client sees this if the node runs in a container.
    renameSync(host.socket, `${host.socket}.moved`);
    assert.match((await host.cli(['images', 'overlay', 'disk:1', `${file}.hidden`])).err,
      /Cannot open the NBD socket .*\n.*uses HTTP instead/);
    assert.deepEqual(['nbd', 'http', 'off', 'hidden'].map(driverOf), ['nbd', 'http', 'http', 'http']);
  });

  test('the service listens in the directory of the package, unless its settings say otherwise', async (t) => {
    const dir = tempDir(t, '/tmp'); // the path of a socket must be short
    const socket = join(dir, 'firn-images', 'nbd.sock');
    const env = { RUNTIME_DIRECTORY: join(dir, 'firn') };
    const node = await Firnd.start(t, { env });
    await node.stop();
    mkdirSync(join(dir, 'firn-images'));
    await node.restart();
    await NbdClient.connect(t, socket);
    await node.stop();
    assert.ok(!existsSync(socket));

    writeFileSync(join(dir, 'firn.yaml'), 'nbd: {listen: ""}\n');
    await Firnd.start(t, { env, args: [`--config=${join(dir, 'firn.yaml')}`] });
    assert.ok(!existsSync(socket));
    await assert.rejects(Firnd.start(t, { args: ['--nbd.listen=127.0.0.1:10809'] }), /ended \(2\)/);
  });
});
