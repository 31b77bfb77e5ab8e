// Registering and listing services: the contract, leases, restarts, and the view of other members.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { appendFileSync, existsSync, linkSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { code, lines } from '../lib/cli.mjs';
import { formCluster, startNode } from '../lib/cluster.mjs';
import { Contract } from '../lib/contract.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { listen } from '../lib/server.mjs';
import { until } from '../lib/wait.mjs';

const API = '/api/v1/services';
const contract = new Contract();
const scope = fileScope();
const dir = tempDir(scope, '/tmp');
const ABSENT = `unix:${dir}/absent.sock`;
let atlas, birch, hub, invitation;

const { expect, refused } = contract.calls(() => atlas);
const put = (status, name, json) => expect(status, 'putService', `${API}/${name}`, { json });
const register = (node, name, json) => node.api('PUT', `/services/${name}`, { json: { address: ABSENT, ...json } });
const offers = async (node, name) => (await node.api('GET', `/services?name=${name}`)).items;
const callError = async (node, ...args) => {
  const token = await node.newToken(randomUUID(), 'services:call');
  return (await node.cli(['services', 'call', ...args], { env: { FIRN_TOKEN: token } })).err;
};
const findings = async (node) =>
  lines((await node.cli(['doctor', '--json'])).out).filter(({ check }) => check === 'services');

async function removeAll(node) {
  const own = (await node.api('GET', '/services')).items.filter(({ self }) => self);
  for (const { name } of own) await node.api('DELETE', `/services/${name}`);
}

/** Waits for an event since the start of the node. Reading events does not update the list. */
const untilEvent = (node, fields) => until(`the event ${JSON.stringify(fields)}`, async () => {
  const { next } = await node.api('GET', '/events?wait=0');
  const { events } = await node.api('GET', `/events?wait=0&types=service&since=${next.split('-')[0]}-0`);
  return events.some(({ data }) => Object.entries(fields).every(([key, value]) => data[key] === value));
});

// The members learn only the address of the founder.
before(async () => {
  const start = (name, args) => startNode(scope, { args: [`--node.name=${name}`, ...args] });
  [atlas, birch, hub] = await Promise.all([
    start('atlas', [`--http.listen=127.0.0.1:0,unix:${dir}/api.sock`, `--nbd.listen=unix:${dir}/nbd.sock`]),
    start('birch', []),
    start('hub', [])]);
  invitation = await formCluster([hub, atlas, birch]);
});

test('a service is registered, replaced, listed and removed', async () => {
  const made = await put(201, 'vm', { address: 'localhost:9/' });
  assert.deepEqual(made.body, { name: 'vm', address: 'http://127.0.0.1:9', ttl_s: null, expires: null });
  await put(200, 'vm', { address: ABSENT });
  assert.equal((await expect(200, 'getService', `${API}/vm`)).body.address, ABSENT);
  assert.deepEqual((await expect(200, 'listServices', API)).body.items,
    [{ name: 'vm', node: atlas.id, node_name: 'atlas', self: true, online: true }]);
  await expect(204, 'deleteService', `${API}/vm`);
  await refused(404, 'service_not_found', 'deleteService', `${API}/vm`);
  await refused(404, 'service_not_found', 'getService', `${API}/vm`);
  await refused(400, 'invalid_request', 'listServices', `${API}?name=VM`);
});

test('only a valid name and a local address of another program are accepted', async () => {
  const port = atlas.http.split(':')[1];
  symlinkSync(join(dir, 'api.sock'), join(dir, 'symbolic'));
  linkSync(join(dir, 'api.sock'), join(dir, 'hard'));
  const own = [`127.0.0.1:${port}`, `http://localhost:${port}/`, `[::ffff:127.0.0.1]:${port}`, `[::1]:${port}`,
    ...['api.sock', './/api.sock', 'symbolic', 'hard', 'nbd.sock'].map((name) => `unix:${dir}/${name}`)];
  const malformed = [null, '', '192.0.2.7:80', '0.0.0.0:80', 'example.org:80', '127.0.0.1', '127.0.0.1:0',
    'https://127.0.0.1:9', 'http://127.0.0.1:9/path', 'unix:relative', 'unix:/a\nb', `unix:/${'x'.repeat(107)}`];
  for (const address of [...own, ...malformed]) {
    const problem = await refused(400, 'invalid_request', 'putService', `${API}/x`, { json: { address } });
    assert.equal(problem.pointer, '/address');
    assert.equal(/node itself/.test(problem.detail), own.includes(address), address);
  }
  for (const name of ['VM', '-a', 'a%20b', 'x'.repeat(64)]) await put(400, name, { address: ABSENT });
  for (const ttl_s of [0, 86_401, 'soon']) await put(400, 'x', { address: ABSENT, ttl_s });
  assert.deepEqual(await offers(atlas, 'x'), []);
});

test('show and doctor report whether the node can connect', async (t) => {
  const socket = join(dir, 'late.sock');
  const state = async () => (await atlas.cli(['services', 'show', 'late'])).out;
  await atlas.succeed(['services', 'register', 'late', `unix:${socket}`]);
  assert.match(await state(), /the socket does not exist/);
  assert.match((await findings(atlas))[0].text, /cannot connect to late/);

  symlinkSync(join(dir, 'api.sock'), socket);
  assert.match(await state(), /belongs to the node itself/);
  rmSync(socket);

  await listen(t, createServer(), socket);
  assert.match(await state(), /accepts connections/);
  assert.deepEqual((await findings(atlas)).map(({ verdict }) => verdict), ['ok']);
  await atlas.succeed(['services', 'rm', 'late']);
  assert.equal((await atlas.cli(['services', 'rm', 'late'])).code, code.notFound);
});

test('register reports a replacement, a lease, the callers and a dead address', async () => {
  const said = async (...args) => (await atlas.cli(['services', 'register', 'told', ...args])).err;
  writeFileSync(join(dir, 'file'), '');
  assert.equal(await said(`unix:${dir}/file`), `Registered told at unix:${dir}/file. Every full member can call it.\n` +
    'Warning: the node cannot connect to the service: the file is not a socket.\n');
  assert.match(await said(ABSENT, '--ttl', '1h'), /replaces the permanent registration at unix:.*file\.\n.* ends in 1h /);
  assert.doesNotMatch(await said(ABSENT, '--ttl', '1h'), /replaces/);
  await atlas.api('PUT', '/access', { json: { peers: [birch.id] } });
  assert.match(await said(ABSENT), /`firn access` lists can call it.\nThis replaces the leased /);
  await atlas.api('PUT', '/access', { json: { peers: 'members' } });
  for (const ttl of ['0', '2d']) assert.match(await said(ABSENT, '--ttl', ttl), /--ttl must be a duration from 1s to (1d|24h)/);
  for (const verb of ['show', 'rm'])
    assert.match((await birch.cli(['services', verb, 'told'])).err, /No service "told" is registered on birch/);
  await removeAll(atlas);
});

test('a renewal extends a lease without an audit line', async () => {
  const made = await atlas.cli(['services', 'register', 'leased', ABSENT, '--ttl', '1h', '--json']);
  const [first] = lines(made.out);
  assert.equal(first.ttl_s, 3600);
  await until('the lease is longer', async () =>
    Date.parse((await register(atlas, 'leased', { ttl_s: 3600 })).expires) > Date.parse(first.expires) + 10);
  const { items } = await atlas.api('GET', '/audit?action=putService&target=leased');
  assert.deepEqual(items.map(({ change }) => change), [`address=${ABSENT}`]);
});

test('another member sees a service come, and go with its lease', async () => {
  await untilEvent(birch, { news: 'added', name: 'leased', node: atlas.id, node_name: 'atlas' });
  await until('birch lists the service as online', async () =>
    (await birch.cli(['services', 'ls', 'leased'])).out === `leased\tatlas\tonline\t${atlas.id}\n`);
  await register(atlas, 'leased', { ttl_s: 1 });
  await untilEvent(birch, { news: 'removed', name: 'leased' });
  assert.deepEqual(await offers(birch, 'leased'), []);
  await until('the expiry is counted', async () => await atlas.metric('firn_service_leases_expired_total') === 1);
});

test('the longest list reaches another member, and one more service is refused', async () => {
  for (let i = 0; i < 64; i++) await register(atlas, String(i).padStart(63, 'x'), { ttl_s: 3600 });
  await refused(413, 'too_large', 'putService', `${API}/more`, { json: { address: ABSENT } });
  await until('birch lists all', async () => (await birch.api('GET', '/services')).items.length === 64);
  await removeAll(atlas);
});

test('a change that cannot be saved has no effect', async (t) => {
  const node = await Firnd.start(t);
  mkdirSync(join(node.dir, 'services'));
  await assert.rejects(register(node, 'vm'));
  assert.deepEqual(await offers(node, 'vm'), []);
  await register(node, 'vm', { ttl_s: 3600 });
});

test('only registrations without a lease survive kill -9, also beside a damaged line', async (t) => {
  const node = await Firnd.start(t);
  for (const name of ['kept', 'removed', 'leased']) await register(node, name);
  await register(node, 'leased', { ttl_s: 3600 });
  await node.api('DELETE', '/services/removed');
  await node.kill9();
  appendFileSync(join(node.dir, 'services'), 'remote http://192.0.2.7:80\ntruncated http://127.0.0.1:90');
  await node.restart();
  assert.equal(await node.quiet('services', 'ls'), 'kept');

  const backup = join(tempDir(t), 'backup');
  const done = await node.cli(['backup', backup], { env: { FIRN_DATA_DIR: node.dir } });
  assert.ok(existsSync(join(backup, 'services')), done.err);
});

test('access.calls=none is named, and a removed node lists only its own services', async (t) => {
  const cedar = await startNode(t, { name: 'cedar', args: ['--access.calls=none'] });
  const said = async () => (await cedar.cli(['services', 'register', 'closed', ABSENT])).err;
  assert.match(await said(), /Only this node can call it until the node is in a cluster/);
  await cedar.quiet('cluster', 'join', invitation);
  assert.match(await said(), /Only this node can call it, because access.calls is none/);
  await register(atlas, 'vm');
  await until('each node lists the service of the other', async () =>
    (await offers(cedar, 'vm'))[0]?.online && (await offers(atlas, 'closed'))[0]?.online);
  await until('the refusal names the setting', async () =>
    /closed on cedar: .*access\.calls excludes/.test(await callError(atlas, 'closed', '--node', 'cedar')));

  await atlas.api('DELETE', `/cluster/members/${cedar.id}`);
  await until('cedar knows of its removal', async () => (await cedar.api('GET', '/cluster')).state === 'removed');
  assert.deepEqual((await cedar.api('GET', '/services')).items.map(({ name }) => name), ['closed']);
  assert.match(await callError(cedar, 'vm'), /on cedar, which is not a member of a cluster/);
  await removeAll(atlas);
});

test('the services of an offline member are listed until the member is removed', async () => {
  await register(birch, 'db');
  await untilEvent(atlas, { news: 'added', name: 'db' });
  await birch.stop();
  await until('birch is offline', async () => (await offers(atlas, 'db'))[0].online === false);
  assert.match((await findings(atlas))[0].text, /only offline members offer db/);
  await until('a call of an unknown service mentions birch', async () =>
    /No online member offers the service "web". The member birch is offline/.test(await callError(atlas, 'web')));
  await atlas.api('DELETE', `/cluster/members/${birch.id}`);
  await untilEvent(atlas, { news: 'removed', name: 'db', node: birch.id });
  assert.deepEqual(await offers(atlas, 'db'), []);
});

test('the services of a neighbour that is not a member are not listed', async (t) => {
  const [node, other] = await Promise.all([1, 2].map(() => startNode(t)));
  await register(other, 'foreign');
  await node.connect(other.peer);
  await until('the link record of the neighbour has arrived', async () =>
    typeof (await node.topology()).nodes.find(({ id }) => id === other.id)?.used === 'number');
  assert.deepEqual(await offers(node, 'foreign'), []);
});

test('nodes without a cluster do not list the services of their neighbours', { skip: netnsMissing() }, async (t) => {
  const [node, other] = await Promise.all((await Netns.lan(t, 2)).map((ns) => startNode(t, { ns })));
  await register(other, 'foreign');
  await offers(other, 'foreign');
  await node.connect(other.peerInNetwork);
  await until('the neighbour is linked, and its link record has arrived', async () =>
    typeof (await node.topology()).nodes.find(({ id }) => id === other.id)?.used === 'number');
  assert.deepEqual(await offers(node, 'foreign'), []);
});

test('every operation except the call was used with good and with bad input', () => {
  const { good, bad } = contract.missing((tags) => tags.includes('services'));
  assert.deepEqual([...good, ...bad].filter((id) => !contract.operation(id).path.includes('/call')), []);
});
