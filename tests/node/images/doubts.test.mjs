// Doubtful bases: one full member keeps the base of an overlay that may have been moved.

import assert from 'node:assert/strict';
import { readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { admit, formCluster } from '../lib/cluster.mjs';
import { NbdClient, startWithNbd } from '../lib/nbd.mjs';
import { releasedPrograms } from '../lib/released.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const old = releasedPrograms('0.6.0');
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

/** Unlike a new overlay, a registration starts no lease on a full member. */
async function register(t, node, { ref }, ...flags) {
  const file = join(realpathSync(tempDir(t)), 'vm');
  writeFileSync(file, 'an overlay');
  await until('the node accepts the overlay', async () =>
    (await node.cli(['images', 'overlay', '--register', ref, file, ...flags])).code === 0);
  return file;
}

describe('doubtful bases', { concurrency: 4 }, () => {
  test('one member holds the base, hands it over in a drain, and releases it on request', async (t) => {
    const nodes = await Promise.all([...'ab'].map((name) => start(t, name)));
    const [a, b] = nodes;
    await formCluster(nodes);
    const [base, temporary] = [await a.addImage('base:1'), await a.addImage('base:2'), await a.addImage('base:3')];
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

    await other.succeed(['cluster', 'drain', holder.id]);
    assert.ok(await survivesPrune(other, base));
    const line = await other.output(['images', 'ls', '--doubtful']);
    assert.match(line, new RegExp(`^\\w{16}\tbase:1\t100000\t${name}\n?$`));
    assert.match((await holder.succeed(['images', 'overlay', '--unregister', line.split('\t')[0]])).err, /Released .* base:1/);
    await until('the base is released', async () => !await survivesPrune(other, base));
    assert.ok(!await hasFinding(other));
  });

  test('a consumer reports its doubt after a restart, and reads and registers the base later', async (t) => {
    const [a, host] = await Promise.all([start(t, 'a'), start(t, 'host')]);
    await formCluster([a]);
    await admit(a, host, '--consumer');
    const [base] = [await a.addImage('base:1'), await a.addImage('base:2')];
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

  test('the base yields to a lack of space, after all cached files', async (t) => {
    const dir = tempDir(t);
    let a = await start(t, 'a', { dir });
    const [base, cached] = [await a.addImage('base:1', MIB), await a.addImage('base:2', MIB), await a.addImage('base:3', 10)];
    rmSync(await register(t, a, base));
    await untilNoOverlay(a);
    await a.api('DELETE', '/images/base/1');
    await untilDeleted(a, 1);
    await untilHolders(a, '1 on a');
    await formCluster([a]);
    await untilHolders(a, '1 on a');
    await a.addImage('other:1', 2.5 * MIB);
    await a.stop();
    // This eviction is due before the node has read its catalogue.
    a = await start(t, 'a', { dir, args: ['--store.quota=4MiB'] });
    await until('the cached file is evicted', async () => !await isStored(a, cached));
    assert.ok(await isStored(a, base));
    await a.addImage('other:2', MIB);
    await untilHolders(a, '');
    assert.ok(!await isStored(a, base));
  });

  test('a member fetches the base from a member that runs 0.6.0', { skip: old.skip }, async (t) => {
    const [a, b] = await Promise.all([start(t, 'a', { program: old.firnd }), start(t, 'b')]);
    await formCluster([a, b]);
    const [base] = [await a.addImage('base:1'), await a.addImage('base:2')];
    await a.succeed(['images', 'overlay', '--temporary', 'base:2', join(tempDir(t), 'vm')]);
    assert.equal((await a.api('GET', '/overlays')).items.length, 1);
    rmSync(await register(t, b, base));
    await untilDeleted(b, 1);
    await untilHolders(b, '1 on b');
    assert.ok(await survivesPrune(b, base));
  });
});
