// Images of a cluster: every node lists them, and the chosen nodes hold replicas.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';

import { startWithSecret } from '../lib/cluster.mjs';
import { pattern } from '../lib/content.mjs';
import { lacking } from '../lib/installed.mjs';
import { PASSWORD } from '../lib/login.mjs';
import { hasReplica, holdersOf, sql } from '../lib/stored.mjs';
import { STEP_MS, until, within } from '../lib/wait.mjs';

const API = '/api/v1/images';

/** Nodes of one cluster, all connected to the first node. */
async function openCluster(t, names, args = []) {
  const nodes = await startWithSecret(t,
    ...names.map((name) => ({ name, discovery: ['exchange'], args })));
  await Promise.all(nodes.slice(1).map((n) => nodes[0].connect(n.peer)));
  return nodes;
}

const put = (node, name, body, query = '') => node.call('PUT', `${API}/${name}${query}`, { body });
const get = (node, name) => node.call('GET', `${API}/${name}`);

async function listed(node, query = '') {
  return (await node.api('GET', `/images${query}`)).items;
}

test('an image that was added on one node is available by name on all nodes', async (t) => {
  const [a, b] = await openCluster(t, ['a', 'b']);
  const bytes = Buffer.alloc(1_000_000, pattern(251));
  const made = await put(a, 'debian/12.9', bytes, '?os=linux&arch=amd64&labels=tier=test');
  assert.equal(made.status, 201, JSON.stringify(made.body));
  await put(a, 'debian/12.10', pattern(5000));
  await put(a, 'debian/13-rc1', pattern(6000));
  await until('the other node lists them',
    async () => (await listed(b, '?name=debian')).length === 3);
  assert.deepEqual((await listed(b)).map((i) => i.version), ['12.9', '12.10', '13-rc1']);
  assert.equal((await get(b, 'debian/latest')).body.version, '12.10');
  assert.equal((await listed(b, '?label=tier=test&arch=AMD64&q=DEB')).length, 1);
  assert.equal((await listed(b, '?label=tier=live')).length, 0);

  const { body } = await get(b, 'debian/12.9');
  assert.deepEqual([body.size, body.format, body.os], [1_000_000, 'raw', 'linux']);
  const disk = await b.call('GET', `${API}/debian/12.9/disk`,
    { headers: { range: 'bytes=500000-500099' } });
  assert.equal(disk.status, 206);
  assert.deepEqual(disk.body, bytes.subarray(500_000, 500_100));

  await a.addUnreplicatedImage('remote:1');
  assert.equal(await until('the other node lists it', async () => (await listed(b, '?name=remote'))[0]?.state), 'absent');
});

test('the content of a version never changes, and channels have no disk', { skip: lacking('sqlite3') }, async (t) => {
  const [a] = await openCluster(t, ['a']);
  await put(a, 'debian/12', pattern(5000));
  assert.equal((await put(a, 'debian/12', pattern(5000))).status, 200);
  const other = await put(a, 'debian/12', pattern(5001));
  assert.deepEqual([other.status, other.body.code], [409, 'image_exists']);
  const channel = await a.call('PUT', `${API}/debian/stable`, { json: { version: '12' } });
  assert.deepEqual([channel.status, channel.body.channels], [201, ['stable']]);
  for (const word of ['stable', 'latest']) {
    const disk = await get(a, `debian/${word}/disk`);
    assert.deepEqual([disk.status, disk.body.code], [409, 'image_changes']);
  }
  const taken = await put(a, 'debian/stable', pattern(10));
  assert.equal(taken.body.code, 'image_word_taken');
  for (const [word, status] of [['12', 409], ['stable', 204], ['12', 204]])
    assert.equal((await a.call('DELETE', `${API}/debian/${word}`)).status, status);
  assert.equal((await get(a, 'debian/stable')).status, 404);
  await until('nothing keeps the file',
    async () => (await sql(a, 'SELECT name FROM tags')).length === 0);
});

test('a version that two nodes add concurrently is shown as a conflict', async (t) => {
  const [a, b] = await startWithSecret(t, {}, {});
  const first = await put(a, 'x/1', pattern(1000));
  const second = await put(b, 'x/1', pattern(2000));
  await a.connect(b.peer);
  for (const node of [a, b]) {
    await until('both are listed', async () => (await listed(node)).length === 2);
    assert.ok((await listed(node)).every((i) => i.conflict));
    assert.equal((await get(node, 'x/1')).body.hash, first.body.hash);
  }
  await b.api('DELETE', `/images/x/1?hash=${second.body.hash}`);
  await until('it is over', async () => (await listed(a)).length === 1);
  assert.equal((await listed(a))[0].conflict, false);
});

/** Add an image; returns the argument for hasReplica(). */
async function addImage(node, ref, bytes) {
  const { body: { hash } } = await put(node, ref.replace(':', '/'), bytes);
  return { ref, hash, bytes };
}

test('three replicas are created, and a lost one is replaced', { skip: lacking('sqlite3') }, async (t) => {
  const nodes = await openCluster(t, ['a', 'b', 'c', 'd', 'e'], ['--images.grace=3s',
    '--peers.dead_after=2s', '--peers.ping_interval=500ms', '--topology.interval=500ms']);
  const [a] = nodes;
  const image = await addImage(a, 'x:1', randomBytes(300_000));
  await until('all nodes are known',
    async () => (await a.api('GET', '/images/x/1/placement')).items.length === 5);
  const { items } = await a.api('PUT', '/images/x/1/placement', { json: { replicas: 3 } });
  const [first, second, third, fourth] = items.map((i) => nodes.find((n) => n.id === i.node));
  const ids = (some) => some.map((node) => node.id).sort().join();
  const areHolders = (wanted) => async () =>
    ids(await holdersOf(nodes.filter((node) => node.isRunning), image)) === ids(wanted);
  await until('only the first three have replicas', areHolders([first, second, third]));

  await first.kill9();
  await until('the fourth has taken over', areHolders([second, third, fourth]), 120_000);
  await first.restart({ samePort: true });
  await until('the original placement applies again', areHolders([first, second, third]), 60_000);
});

test('fetching a new version transfers only the changed parts', { skip: lacking('sqlite3') }, async (t) => {
  const [a, b, c] = await openCluster(t, ['a', 'b', 'c']);
  const old = await addImage(a, 'x:1', randomBytes(3_000_000));
  await a.api('PUT', '/images/x/1/placement', { json: { replicas: 'all' } });
  await until('both have the first', async () => (await holdersOf([b, c], old)).length === 2);
  const image = await addImage(a, 'x:2', Buffer.from(old.bytes).fill(0, 1_000_000, 1_010_000));
  const copied = async (node) => (await node.api('GET', '/transfers')).items
    .filter((i) => i.hash === image.hash).reduce((sum, i) => sum + i.bytes_copied, 0);

  // One node reads the image, and the other keeps a replica.
  await until('the second is listed', async () => (await get(c, 'x/2')).status === 200);
  assert.deepEqual((await get(c, 'x/2/disk')).body, image.bytes);
  assert.ok(await copied(c) > 2_900_000, `${await copied(c)}`);
  await a.api('PUT', '/images/x/2/placement', { json: { replicas: 'all' } });
  await until('the other one has the second', () => hasReplica(b, image));
  assert.ok(await copied(b) > 2_900_000, `${await copied(b)}`);
});

test('the boot profile of the first VM is fetched first for the next VM', async (t) => {
  const [a, b] = await openCluster(t, ['a', 'b']);
  const size = 20_000_000;
  const far = 10 * 2 ** 20; // read at boot
  const length = 8 * 2 ** 20;
  const { hash } = await a.addUnreplicatedImage('x:1', size);
  await a.api('PUT', `/docs/image-catalogue/entries/boot/${hash}/`,
    { body: JSON.stringify({ groups: [far / 2 ** 14, length / 2 ** 14] }) });
  await b.api('PATCH', '/limits', { json: { download_bytes_per_s: 2_000_000 } });
  await until('the other node knows the image', async () => (await listed(b)).length === 1);
  await until('and its boot', async () =>
    (await b.api('GET', '/docs/image-catalogue/entries?prefix=boot/')).items[0]?.held);

  const read = await b.call('GET', `${API}/x/1/disk`, { headers: { range: 'bytes=0-99' } });
  assert.equal(read.status, 206, JSON.stringify(read.body));
  const { held_bytes: early } = await b.status(hash);
  assert.ok(early < length / 2, `a read of a VM does not wait for the boot profile: ${early}`);
  const holds = ({ held }) => held.some(({ begin, end }) => begin <= far && end >= far + length);
  const status = await until('that part is here', async () => {
    const now = await b.status(hash);
    return holds(now) && now;
  });
  assert.ok(status.held_bytes < size * 0.6, `${status.held_bytes}`);
});

test('a catalogue entry with a key that is too long blocks no request', async (t) => {
  const [a] = await openCluster(t, ['a']);
  await a.addImage('x:1');
  await a.api('PUT', `/docs/image-catalogue/entries/${'k'.repeat(500)}`, { body: '{}' });
  await within(STEP_MS, 'an image is added', a.addImage('x:2'));
  assert.equal((await listed(a)).length, 2);
});

test('a brief list omits the old versions that need no attention', async (t) => {
  const [a] = await openCluster(t, ['a']);
  const refs = (name, from, to) => Array.from({ length: to - from + 1 }, (_, i) => `${name}:${from + i}`);
  const refsOf = (items) => items.map((im) => `${im.name}:${im.version}`);
  for (const ref of ['db:1', ...refs('app', 2, 20), ...refs('web', 1, 10), 'app:1']) await a.addImage(ref, 100);
  await a.api('PUT', '/images/app/stable', { json: { version: '3' } });
  await a.api('PUT', '/images/app/5/placement', { json: { replicas: 2 } });
  await until('the shortage is known', async () => await a.metric('firn_images_underreplicated') === 1);

  const first = await a.api('GET', '/images?brief=true&limit=2');
  const rest = await a.api('GET', `/images?brief=true&cursor=${first.next}`);
  assert.deepEqual(refsOf([...first.items, ...rest.items]), ['app:1', 'app:3', 'app:5', ...refs('app', 13, 20), 'db:1', ...refs('web', 3, 10)]);
  assert.deepEqual([first.total, rest.total, rest.next], [31, 31, null]);

  const { token } = await a.api('POST', '/tokens', { json: { name: 'web', scopes: [], rules: ['images:read=web'] } });
  assert.equal((await a.call('GET', `${API}?brief=true&refused=true`)).status, 400);
  await a.api('PUT', '/users/admin', { json: { password: PASSWORD }, headers: { authorization: `Bearer ${a.ownerToken()}` } });
  const limited = await a.api('GET', '/images?brief=true', { headers: { authorization: `Bearer ${token}` } });
  assert.deepEqual([refsOf(limited.items), limited.total], [refs('web', 3, 10), 10]);
});
