// Situations in which a single condition prevents the deletion of a version, or the release of its copy.

import assert from 'node:assert/strict';
import { realpathSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { admit, formCluster, startNode, startNodes, startWithSecret, untilLinked } from '../lib/cluster.mjs';
import { configHelpers } from '../lib/configs.mjs';
import { lacking } from '../lib/installed.mjs';
import { tempDir } from '../lib/scope.mjs';
import { fileOf, flipBit, hasFile, hasReplica, sql, untilValuesStored } from '../lib/stored.mjs';
import { letRun, until } from '../lib/wait.mjs';

const MIB = 1 << 20;
const NODE = { discovery: ['exchange'] };

const untilStatus = (node, path, status) =>
  until(`${path} gives ${status}`, async () => (await node.call('GET', `/api/v1${path}`)).status === status);
const survivesPrune = (node, image) => node.api('POST', '/storage/prune').then(() => hasFile(node, image));
const doubtsOf = async (node) => (await node.api('GET', '/overlays?doubtful=true')).items;
const slotsOf = async (node) => `${(await node.api('GET', '/tags')).items.map(({ name }) => name.split(':').at(-1)).sort()}`;
const untilSlots = (node, slots) => until(`the rollout holds [${slots}]`, async () => await slotsOf(node) === slots);
/** From now on, the node receives the entries of the catalogue without their values. */
const withholdValues = (node) => node.api('PUT', '/docs/image-catalogue/policy', { json: { fetch: 'nothing' } });

/** Prolong the state before a write: the node's database rejects the matching rows until allowRows(). */
const rejectRows = (node, table, column, pattern) => sql(node, `CREATE TRIGGER reject_rows BEFORE INSERT ON ${table}
  WHEN CAST(new.${column} AS TEXT) LIKE ? BEGIN SELECT RAISE(ABORT, 'rejected by the test'); END`, pattern);
const allowRows = (node) => sql(node, 'DROP TRIGGER reject_rows');

async function startMembers(t, names) {
  const nodes = await startNodes(t, names, NODE);
  await formCluster(nodes);
  return nodes;
}

async function startRollout(t, ...args) {
  const [[member], host] = await Promise.all([startMembers(t, 'a'), startNode(t, { ...NODE, args: ['--node.labels=role=host', ...args] })]);
  await admit(member, host);
  await member.succeed(['images', 'rollout', 'os:stable', '--where', 'role=host']);
  const promote = (version, size) => member.addUnreplicatedImage(`os:${version}`, size)
    .then(({ ref }) => member.succeed(['images', 'promote', ref, 'stable']));
  return { member, host, promote };
}

/** Register an overlay of os:1, and return its file. */
async function register(t, node) {
  const file = join(realpathSync(tempDir(t)), 'vm');
  writeFileSync(file, 'an overlay');
  await untilStatus(node, '/images/os/1', 200);
  await node.succeed(['images', 'overlay', '--register', 'os:1', file]);
  return file;
}

async function makeDoubtful(t, node) {
  rmSync(await register(t, node));
  await until('the registration ends', async () => (await node.api('GET', '/overlays')).items.length === 0);
  await node.api('DELETE', '/images/os/1');
}

describe('safeguards', { concurrency: 4 }, () => {
  test('a cached copy of a deleted base stays until the node of the overlay has fetched it', async (t) => {
    const [origin, host, cache] = await startMembers(t, 'abc');
    const base = await origin.addUnreplicatedImage('os:1');
    await cache.fetch({ hash: base.hash, peers: [origin.peer], keep: 'cache' });
    await register(t, host);
    await until('the overlay is known', async () => (await cache.api('GET', '/overlays')).items.length === 1);
    await untilStatus(cache, '/images/os/1', 200);
    await host.stop();
    await origin.api('DELETE', '/images/os/1');
    await untilStatus(cache, '/images/os/1', 404);
    assert.ok(await survivesPrune(cache, base));
    await host.restart({ samePort: true });
    await until('the copy is freed', async () => !await survivesPrune(cache, base));
  });

  test('a former replica is held as a base before it has that tag', { skip: lacking('sqlite3') }, async (t) => {
    const node = await startNode(t);
    const base = await node.addUnreplicatedImage('os:1');
    await register(t, node);
    await rejectRows(node, 'tags', 'name', 'image-lease:%');
    await node.api('DELETE', '/images/os/1');
    await until('the replica is released', async () => (await node.api('GET', '/tags')).items.length === 0);
    await until('the hold refuses the deletion', async () => {
      const { status, body } = await node.call('DELETE', `/api/v1/blobs/${base.hash}`);
      assert.equal(status, 409);
      return body.detail.includes('the hold "base"');
    });
    assert.ok(hasFile(node, base));
  });

  test('the base of a removed member keeps its tag until the doubt is written', { skip: lacking('sqlite3') }, async (t) => {
    const [node, host] = await startMembers(t, 'ab');
    const base = await node.addUnreplicatedImage('os:1');
    const tag = `/tags/image-lease:${base.hash}`;
    await register(t, host);
    await until('the overlay is known', async () => (await node.api('GET', '/overlays')).items[0]?.path);
    await host.stop();
    await node.api('DELETE', '/images/os/1');
    await untilStatus(node, tag, 200);
    await rejectRows(node, 'doc_entries', 'key', 'doubt/%');
    await node.api('DELETE', `/cluster/members/${host.id}`);
    await letRun(node, 1);
    assert.deepEqual(await doubtsOf(node), []);
    assert.ok(await survivesPrune(node, base));
    await allowRows(node);
    await node.addUnreplicatedImage('os:2'); // a change of the catalogue repeats the write
    await untilStatus(node, tag, 404);
    assert.ok(await survivesPrune(node, base));
  });

  test('all members spare a doubtful base while it has no fit holder', async (t) => {
    const nodes = await startMembers(t, 'ab');
    const base = await nodes[0].addUnreplicatedImage('os:1');
    await nodes[1].fetch({ hash: base.hash, peers: [nodes[0].peer], keep: 'cache' });
    for (const { id } of nodes) await nodes[0].api('PUT', `/cluster/members/${id}/drain`);
    await makeDoubtful(t, nodes[0]);
    await until('the members agree on a holder', async () => {
      const [one, other] = await Promise.all(nodes.map(async (node) => (await doubtsOf(node))[0]?.holder?.node));
      return one && one === other;
    });
    await letRun(nodes[0], 1);
    for (const node of nodes) assert.ok(await survivesPrune(node, base));
  });

  test('a damaged copy does not end a doubt', async (t) => {
    const node = await startNode(t);
    const base = await node.addUnreplicatedImage('os:1', MIB);
    await makeDoubtful(t, node);
    await until('the node is the holder', async () => (await doubtsOf(node))[0]?.holder);
    flipBit(fileOf(node, base.hash), 50_000);
    await node.cli(['verify', base.hash]);
    await node.stopAndRestart();
    await until('the holder resigns', async () => !(await doubtsOf(node))[0]?.holder);
    assert.equal((await doubtsOf(node)).length, 1);
  });

  test('without a member list, keep waits for reports of use, for channels, and for a majority',
    { skip: lacking('sqlite3') }, async (t) => {
    const [a, b] = await startWithSecret(t, 'a', 'b');
    await a.connect(b.peer);
    await untilLinked(a, b);
    for (const ref of ['os:1', 'os:2']) await b.addUnreplicatedImage(ref);
    const untilPlan = (pattern) => until(`keep responds with ${pattern}`, async () =>
      pattern.test(JSON.stringify((await a.call('DELETE', '/api/v1/images/os?keep_last=1&dry_run=true')).body)));
    await untilPlan(/"deleted":true/);
    await untilStatus(a, `/docs/image-catalogue/entries/node/${b.id}/`, 200);
    await untilValuesStored(a, 'image-catalogue');
    await withholdValues(a);
    await b.api('GET', '/images/os/1/disk');
    await untilPlan(/"reasons":\["in_use"\]/);
    await b.succeed(['images', 'promote', 'os:1', 'stable']);
    await untilPlan(/has not arrived completely/);
    await b.stop();
    await untilPlan(/at most half of the nodes are online/);
  });

  test('the replica of a deleted version stays while a channel names it', { skip: lacking('sqlite3') }, async (t) => {
    const [node] = await startMembers(t, 'a');
    const images = [await node.addImage('os:1'), await node.addImage('os:2')];
    await node.succeed(['images', 'promote', 'os:1', 'stable']);
    // Only the entries are deleted, as by a node that has missed the promotion.
    for (const { ref, hash } of images) await node.api('DELETE', `/docs/image-catalogue/entries/image/${ref.replace(':', '/')}/${hash}/`);
    await until('the other replica is released', async () => !await hasReplica(node, images[1]));
    assert.ok(await hasReplica(node, images[0]));
  });

  test('a surplus replica stays unless the chosen holder confirms its own', { skip: lacking('sqlite3') }, async (t) => {
    const nodes = await Promise.all(['surplus', 'chosen'].map((role) =>
      startNode(t, { ...NODE, args: [`--node.labels=role=${role}`, '--images.grace=1s'] })));
    const [surplus, chosen] = nodes;
    await formCluster(nodes);
    const image = await surplus.addImage('os:1');
    await surplus.succeed(['images', 'copies', 'os:1', 'all']);
    await untilStatus(surplus, `/docs/image-catalogue/entries/copy/os/1/${chosen.id}/`, 200);
    await chosen.kill9();
    await surplus.succeed(['images', 'copies', 'os:1', '1', '--where', 'role=chosen']);
    await letRun(surplus, 5);
    assert.ok(await hasReplica(surplus, image));
  });

  test('directly after its start, a member keeps a configuration that its keys lack', { skip: lacking('sqlite3') }, async (t) => {
    const [node] = await startMembers(t, 'a');
    const isHeld = async (name) => (await node.api('GET', '/tags')).items.some((tag) => tag.name.startsWith(`config:${name}:`));
    await configHelpers(t).put(node, 'app', { a: '1' });
    await node.stop();
    await sql(node, "UPDATE tags SET name = replace(name, ':app:', ':unknown:')");
    await node.restart({ samePort: true });
    await until('the node has reviewed its replicas', () => isHeld('app'));
    await letRun(node, 1);
    assert.ok(await isHeld('unknown'));
  });

  test('a target holds three versions, also while its catalogue is incomplete', async (t) => {
    const { member, host, promote } = await startRollout(t);
    await promote(1);
    await untilSlots(host, 'current');
    await promote(2);
    await member.addUnreplicatedImage('os:3');
    await member.api('PATCH', '/images/os/stable/rollout', { json: { preload: '3' } });
    await untilSlots(host, 'current,preload,previous');
    const { items } = await host.api('GET', '/tags');
    await withholdValues(host);
    await member.api('PATCH', '/images/os/1', { json: { description: 'edited' } });
    await until('the host lacks the entry', async () => (await host.api('GET', '/images')).items.length === 2);
    await letRun(host, 1);
    assert.deepEqual((await host.api('GET', '/tags')).items, items);
  });

  test('a preloaded copy keeps its tag until it has that of the current version', { skip: lacking('sqlite3') }, async (t) => {
    const { member, host } = await startRollout(t);
    await member.addUnreplicatedImage('os:1');
    await member.api('PATCH', '/images/os/stable/rollout', { json: { preload: '1' } });
    await untilSlots(host, 'preload');
    // The host can neither restore a released tag nor set the next one.
    await rejectRows(host, 'tags', 'name', 'image-rollout:%');
    await letRun(host, 1);
    assert.equal(await slotsOf(host), 'preload');
    await member.succeed(['images', 'promote', 'os:1', 'stable']);
    await until('the host fails to set the tag', () => host.log.includes('the download has failed'));
    await letRun(host, 1);
    assert.equal(await slotsOf(host), 'preload');
    await allowRows(host);
    await untilSlots(host, 'current');
  });

  test('a host does not give up its version for one that is too large anyway', async (t) => {
    const { host, promote } = await startRollout(t, '--store.quota=2MiB');
    await promote(1);
    await untilSlots(host, 'current');
    await promote(2, 3 * MIB);
    await until('the download fails', () => host.log.includes('the download has failed'));
    assert.equal(await slotsOf(host), 'current');
  });
});
