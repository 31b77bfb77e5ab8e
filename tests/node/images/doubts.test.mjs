// Doubtful bases: one full member keeps the base of an overlay that may have been moved.

import assert from 'node:assert/strict';
import { existsSync, readFileSync, realpathSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { succeed } from '../lib/cli.mjs';
import { admit, formCluster } from '../lib/cluster.mjs';
import { NbdClient, startWithNbd } from '../lib/nbd.mjs';
import { tempDir } from '../lib/scope.mjs';
import { newPublisher } from '../lib/signing.mjs';
import { until } from '../lib/wait.mjs';

const MIB = 1 << 20;

const start = (t, name, { args = [], ...options } = {}) =>
  startWithNbd(t, { cluster: '', discovery: ['exchange'], args: [`--node.name=${name}`, ...args], ...options });
const doubtsOf = async (node) => (await node.api('GET', '/overlays?doubtful=true')).items;
const isStored = async (node, { hash }) => (await node.call('GET', `/api/v1/blobs/${hash}/status`)).body.state === 'complete';
const survivesPrune = (node, image) => node.api('POST', '/storage/prune').then(() => isStored(node, image));
const hasFinding = async (node) => (await node.api('GET', '/findings')).items.some(({ code }) => code === 'doubtful_bases');
const untilNoOverlay = (node) => until('the registrations end', async () => (await node.api('GET', '/overlays')).items.length === 0);
const untilHolders = (node, expected) => until(`the doubtful bases are [${expected}]`, async () =>
  `${(await doubtsOf(node)).map((it) => `${it.version} on ${it.holder?.node_name}`)}` === expected);
const untilDeleted = (node, count) => until(`keep deletes ${count} versions`, async () =>
  (await node.call('DELETE', '/api/v1/images/base?keep_last=1&dry_run=true')).body.items?.filter((it) => it.deleted).length === count)
  .then(() => node.api('DELETE', '/images/base?keep_last=1'));
const untilReported = (node, host, count) => until(`the loss report has ${count} overlays`, async () =>
  (await node.call('GET', `/api/v1/cluster/members/${host.id}/drain`)).body.overlay_count === count);

async function addVersions(node, count) {
  const images = [];
  for (let version = 1; version <= count; version++) images.push(await node.addUnreplicatedImage(`base:${version}`));
  return images;
}

/** Unlike a new overlay, a registration starts no lease on a full member. */
async function register(t, node, { ref }, ...flags) {
  const file = join(realpathSync(tempDir(t)), 'vm');
  writeFileSync(file, 'an overlay');
  await until('the node accepts the overlay', async () =>
    (await node.cli(['images', 'overlay', '--register', ref, file, ...flags])).code === 0);
  return file;
}

/** A member and a consumer, whose wall clocks `skipDays()` advances together. */
async function startWithClock(t) {
  const clock = join(tempDir(t), 'clock');
  const skipDays = (days) => {
    writeFileSync(`${clock}.new`, String(days * 86_400));
    renameSync(`${clock}.new`, clock);
  };
  const env = { LD_PRELOAD: process.env.AHEAD_CLOCK, CLOCK_AHEAD: clock,
    ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0` };
  skipDays(0);
  const [a, host] = await Promise.all(['a', 'host'].map((name) => start(t, name, { env })));
  await formCluster([a]);
  await admit(a, host, '--consumer');
  return { a, host, skipDays };
}

const untilListed = (node, ref) => until(`${ref} is listed`, () => node.api('GET', `/images/${ref.replace(':', '/')}`));

const untilRecorded = (node, { ref, hash }) => until(`the doubt of ${ref} is recorded`, async () =>
  (await node.call('GET', `/api/v1/docs/image-catalogue/entries/doubt/${ref.replace(':', '/')}/${hash}/`)).status === 200);

describe('doubtful bases', { concurrency: 4 }, () => {
  test('the bases of overlays that are newer than the backup of a consumer become doubtful', async (t) => {
    const { a, host, skipDays } = await startWithClock(t);
    const [older, started, idle, deleted] = await addVersions(a, 5);
    const backup = join(tempDir(t), 'backup');
    await register(t, host, older);
    await host.succeed(['backup', backup]);
    for (const image of [started, idle, deleted]) await register(t, host, image);
    await untilReported(a, host, 4);
    await host.stop();
    await a.api('DELETE', '/images/base/4');
    await succeed(['restore', backup, '--data-dir', host.dir]);
    await host.restart({ samePort: true });
    await until('the host has its former reports', async () =>
      (await host.call('GET', '/api/v1/images/base/2')).body.readers?.some(({ overlay }) => overlay));

    // The read replaces the report of the overlay.
    await (await NbdClient.open(t, host.socket, started.ref)).read(0, 512);
    await untilRecorded(a, started);
    await host.untilLogged(/lost the registration of an overlay of base:2/);
    await untilReported(a, host, 3);

    skipDays(2);
    await a.addUnreplicatedImage('other:1');
    await untilRecorded(a, idle);
    await a.api('DELETE', '/images/base/3');
    await untilHolders(a, '3 on a,4 on a');
    for (const image of [idle, deleted]) {
      assert.ok(await survivesPrune(a, image));
      assert.ok(image.bytes.equals(await (await NbdClient.open(t, host.socket, image.hash)).read(0, image.bytes.length)));
    }
  });

  test('a restored consumer does not overwrite its newer reports before it has reached a member', async (t) => {
    const { a, host, skipDays } = await startWithClock(t);
    const [started, readBefore] = await addVersions(a, 3);
    const backup = join(tempDir(t), 'backup');
    for (const { ref } of [started, readBefore]) await untilListed(host, ref);
    await host.succeed(['images', 'get', started.ref, '-o', '-']);
    await host.api('GET', '/images/base/2/disk', { headers: { range: 'bytes=0-511' } });
    await until('the read is reported', async () => (await a.api('GET', '/images/base/2')).readers.length === 1);
    await host.succeed(['backup', backup]);
    for (const image of [started, readBefore]) await register(t, host, image);
    await untilReported(a, host, 2);
    await Promise.all([a.stop(), host.stop()]);

    // The host's entry for `readBefore` has expired, and precedes its report of the overlay.
    skipDays(2);
    await succeed(['restore', backup, '--data-dir', host.dir]);
    await host.restart({ samePort: true });
    await (await NbdClient.open(t, host.socket, started.ref)).read(0, 512);
    await a.restart({ samePort: true });
    for (const image of [started, readBefore]) await untilRecorded(a, image);
  });

  test('a consumer that was off for days doubts no overlay that is registered, temporary or unregistered', async (t) => {
    const { a, host, skipDays } = await startWithClock(t);
    const [kept, temporary, unregistered, moved] = await addVersions(a, 4);
    await register(t, host, kept);
    const [temporaryFile, unregisteredFile] = [await register(t, host, temporary, '--temporary'), await register(t, host, unregistered)];
    await untilReported(a, host, 3);
    await host.stop();
    skipDays(2);
    await host.restart({ samePort: true });
    await host.succeed(['images', 'overlay', '--unregister', unregisteredFile]);
    // A registration waits for a check of the files, after which the node notices their deletion.
    const movedFile = await register(t, host, moved);
    rmSync(temporaryFile);
    await until('two registrations remain', async () => (await host.api('GET', '/overlays')).items.length === 2);

    // A needless doubt would be recorded before this one.
    rmSync(movedFile);
    await untilRecorded(a, moved);
    const { items } = await a.api('GET', '/docs/image-catalogue/entries?prefix=doubt/');
    assert.deepEqual(items.map(({ key }) => key), [`doubt/base/4/${moved.hash}/`]);
  });

  test('one member holds the base, hands it over in a drain, and releases it on request', async (t) => {
    const nodes = await Promise.all([...'ab'].map((name) => start(t, name)));
    const [a, b] = nodes;
    await formCluster(nodes);
    const [base, temporary] = [await a.addUnreplicatedImage('base:1'), await a.addUnreplicatedImage('base:2'), await a.addUnreplicatedImage('base:3')];
    await a.succeed(['images', 'copies', 'base:1', 'all']);
    await until('b has a replica', () => isStored(b, base));
    rmSync(await register(t, b, base));
    rmSync(await register(t, b, temporary, '--temporary'));
    await untilNoOverlay(b);
    await untilDeleted(b, 2);
    await until('a temporary overlay leaves nothing', async () => !await survivesPrune(a, temporary));
    await until('one copy remains', async () => await survivesPrune(a, base) !== await survivesPrune(b, base));
    const [holder, other, name] = await isStored(a, base) ? [a, b, 'b'] : [b, a, 'a'];
    await until('only the holder has the finding', async () => await hasFinding(holder) && !await hasFinding(other));
    assert.match((await holder.cli(['doctor', '--strict'])).out, /^ok\s+images\s+overlays of base:1 /m);
    assert.match((await holder.terminal(['doctor', '--strict'])).screen, /^note\s+images\s+overlays of base:1 /m);

    await other.succeed(['cluster', 'drain', holder.id]);
    assert.ok(await survivesPrune(other, base));
    const line = await other.output(['images', 'ls', '--doubtful']);
    assert.match(line, new RegExp(`^\\w{16}\tbase:1\t100000\t${name}\n?$`));
    assert.match((await holder.succeed(['images', 'overlay', '--unregister', line.split('\t')[0]])).err, /Released .* base:1/);
    await until('the base is released', async () => !await survivesPrune(other, base));
    assert.ok(!await hasFinding(other));
  });

  test('a restored holder that lacks the base hands it over, and a deletion on the holder still ends the doubt', async (t) => {
    const nodes = await Promise.all([...'ab'].map((name) => start(t, name)));
    const [a, b] = nodes;
    await formCluster(nodes);
    const backups = new Map(nodes.map((node) => [node, join(tempDir(t), 'backup')]));
    for (const [node, backup] of backups) await node.succeed(['backup', backup]);
    const [base] = await addVersions(a, 2);
    await a.succeed(['images', 'copies', 'base:1', 'all']);
    await until('b has a replica', () => isStored(b, base));
    rmSync(await register(t, b, base));
    await untilNoOverlay(b);
    await untilDeleted(b, 1);
    await until('both name one holder', async () => await hasFinding(a) !== await hasFinding(b));
    const [holder, other, name] = await hasFinding(a) ? [a, b, 'b'] : [b, a, 'a'];

    await holder.stop();
    await succeed(['restore', backups.get(holder), '--data-dir', holder.dir]);
    await holder.restart({ samePort: true });
    await untilHolders(other, `1 on ${name}`);
    assert.ok(await survivesPrune(other, base));
    await other.succeed(['rm', base.hash]);
    await untilHolders(other, '');
  });

  test('a consumer reports its doubt after a restart, and reads and registers the base later', async (t) => {
    const [a, host] = await Promise.all([start(t, 'a'), start(t, 'host')]);
    await formCluster([a]);
    await admit(a, host, '--consumer');
    const [base] = [await a.addUnreplicatedImage('base:1'), await a.addUnreplicatedImage('base:2')];
    const file = await register(t, host, base);
    const leases = join(host.dir, 'disk-leases');
    await a.stop();
    rmSync(file);
    await untilNoOverlay(host);
    await host.stopAndRestart({ samePort: true });
    await a.restart({ samePort: true });
    await until('the member has the report', () => !readFileSync(leases, 'utf8').includes('doubt:'));
    await untilDeleted(a, 1);
    await untilHolders(host, '1 on a');

    await host.stop();
    rmSync(leases);
    await host.restart({ samePort: true });
    for (const name of [base.hash, 'base:1'])
      assert.ok(base.bytes.equals(await (await NbdClient.open(t, host.socket, name)).read(0, base.bytes.length)), name);
    await register(t, host, base);
    const refusal = await host.call('DELETE', `/api/v1/overlays/${(await doubtsOf(host))[0].id}`);
    assert.equal(refusal.body.code, 'cluster_consumer');
    await until('a forced removal ends the doubt', async () => {
      await a.cli(['images', 'rm', '--force', 'base:1']);
      return (await doubtsOf(host)).length === 0;
    });
  });

  test('the overlays of a removed permanent member become doubts, and a release is final', async (t) => {
    const [a, b, runner] = await Promise.all(['a', 'b', 'runner'].map((name) => start(t, name)));
    await formCluster([a, b]);
    await admit(a, runner, '--ephemeral');
    const [ephemeral, temporary, ended, base] = await addVersions(a, 5);
    await register(t, runner, ephemeral);
    await register(t, b, temporary, '--temporary');
    await register(t, b, ended);
    const file = await register(t, b, base);
    await until('a knows the overlays', async () => (await a.api('GET', '/overlays')).items.filter((it) => it.path).length === 4);
    await b.stop();
    await a.api('DELETE', `/overlays/${(await a.api('GET', '/overlays?name=base&version=3')).items[0].id}`);

    assert.doesNotMatch((await a.succeed(['cluster', 'remove', runner.id])).err, /overlay/);
    const { err } = await a.succeed(['cluster', 'remove', b.id]);
    assert.ok(err.includes(`no longer protect these bases:\n  base:4  ${file}\nIf`), err);
    assert.match(err, /VMs cannot fetch missing blocks[^]*firn images pin/);
    await untilDeleted(a, 4);
    await untilHolders(a, '4 on a');
    assert.ok(await survivesPrune(a, base));

    // After each start, the node finds the old registration again.
    await a.succeed(['images', 'rm', '--force', base.ref]);
    await a.api('PUT', '/images/base/4', { body: base.bytes });
    await a.stopAndRestart({ samePort: true });
    await untilDeleted(a, 1);
    await until('the base is released', async () => !await survivesPrune(a, base));
    assert.deepEqual(await doubtsOf(a), []);
  });

  test('a member that has missed the removal of a consumer keeps its deleted base, and undoes no release', async (t) => {
    const [a, late, host] = await Promise.all(['a', 'late', 'host'].map((name) => start(t, name)));
    await formCluster([a, late]);
    await admit(a, host, '--consumer');
    const [deleted, released] = await addVersions(late, 2);
    for (const image of [deleted, released]) await register(t, host, image);
    for (const node of [a, late]) await untilReported(node, host, 2);
    await host.stop();
    await late.api('DELETE', '/images/base/1');
    await until('the replica becomes a base', async () => (await late.call('GET', `/api/v1/tags/image-lease:${deleted.hash}`)).status === 200);
    await until('a knows of the deletion', async () => (await a.call('GET', '/api/v1/images/base/1')).status === 404);
    await late.stop();

    const { loss } = await a.api('DELETE', `/cluster/members/${host.id}`);
    assert.deepEqual(loss.overlays, ['1', '2'].map((version) => ({ name: 'base', version, path: null })));
    await until('a records the doubt', async () =>
      (await a.call('GET', `/api/v1/docs/image-catalogue/entries/doubt/base/2/${released.hash}/`)).status === 200);
    await a.succeed(['images', 'rm', '--force', released.ref]);
    await late.restart({ samePort: true });
    await until('the released base is freed', async () => !await survivesPrune(late, released));
    await until('only the deleted base has a holder', async () => `${(await doubtsOf(a)).map((it) => it.holder && it.version)}` === '1');
    assert.ok(await survivesPrune(late, deleted) || await survivesPrune(a, deleted));
  });

  test('a reinstalled host reads its signed base after keep, and the audit log names that base', async (t) => {
    const publisher = newPublisher(t);
    const args = ['--peers.dead_after=3s', '--peers.ping_interval=500ms', '--peers.retry_max=1s'];
    const [a, before, after] = await Promise.all(['a', 'host', 'host'].map((name) =>
      start(t, name, { args: name === 'a' ? args : [...args, `--trust.publishers=${publisher.entry()}`] })));
    await formCluster([a]);
    const invitation = await a.quiet('cluster', 'invite', '--consumer', '--reusable', '--replace');
    await before.quiet('cluster', 'join', invitation);
    const [base] = await addVersions(a, 2);
    for (const ref of ['base:1', 'base:2']) await a.succeed(['images', 'sign', ref, '--sign', publisher.file]);
    await register(t, before, base);
    await untilReported(a, before, 1);
    await before.stop();
    await after.quiet('cluster', 'join', invitation);
    const { reason } = await until('the host is replaced', async () => (await a.api('GET', '/audit?action=replaceMember')).items[0]);
    assert.equal(reason, 'the bases of its overlays are now doubtful: base:1');
    const leases = join(after.dir, 'disk-leases');
    await until('the host notes the signer', () => existsSync(leases) && readFileSync(leases, 'utf8').includes('signed: base 1'));
    await untilDeleted(a, 1);
    await untilHolders(after, '1 on a');
    assert.ok(await survivesPrune(a, base));
    assert.ok(base.bytes.equals(await (await NbdClient.open(t, after.socket, base.hash)).read(0, base.bytes.length)));
  });

  test('the base yields to a lack of space, after all cached files', async (t) => {
    const dir = tempDir(t);
    let a = await start(t, 'a', { dir });
    const [base, cached] = [await a.addUnreplicatedImage('base:1', MIB), await a.addUnreplicatedImage('base:2', MIB), await a.addUnreplicatedImage('base:3', 10)];
    rmSync(await register(t, a, base));
    await untilNoOverlay(a);
    await a.api('DELETE', '/images/base/1');
    await untilDeleted(a, 1);
    await untilHolders(a, '1 on a');
    await formCluster([a]);
    await untilHolders(a, '1 on a');
    await a.addUnreplicatedImage('other:1', 2.5 * MIB);
    await a.stop();
    // This eviction is due before the node has read its catalogue.
    a = await start(t, 'a', { dir, args: ['--store.quota=4MiB'] });
    await until('the cached file is evicted', async () => !await isStored(a, cached));
    assert.ok(await isStored(a, base));
    await a.addUnreplicatedImage('other:2', MIB);
    await untilHolders(a, '');
    assert.ok(!await isStored(a, base));
  });
});
