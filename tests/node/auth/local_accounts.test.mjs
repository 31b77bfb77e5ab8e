// These tests check the rights of local accounts while the node has no password.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { chmodSync, chownSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { before, describe, test } from 'node:test';

import { noAccounts, programAs, startAccount } from '../lib/account.mjs';
import { code, program } from '../lib/cli.mjs';
import { admit, keysOf, startCluster, startNode } from '../lib/cluster.mjs';
import { configHelpers, report } from '../lib/configs.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { setPassword } from '../lib/login.mjs';
import { startWithNbd } from '../lib/nbd.mjs';
import { openapi } from '../lib/operations.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const API = '/api/v1';
const [OTHER, SERVICE, OVERFLOW] = [12345, 12346, Number(readFileSync('/proc/sys/kernel/overflowuid', 'utf8'))];
const JSON_TYPE = { 'content-type': 'application/json' };
const bearer = (token) => ({ authorization: `Bearer ${token}` });

/** The operations that another account may call, with their status and the reason. All others get 401. */
const OPEN = {
  getDashboard: [200, 'The page is the same on every node, and shows the login.'],
  getAsset: [200, 'The files of that page.'],
  getOpenapi: [200, 'The description of the API is public.'],
  getApiIndex: [200, 'Three fixed links.'],
  getVersion: [200, 'Clients check it before they log in.'],
  getLivez: [200, 'Probes have no login.'],
  getReadyz: [200, 'Probes have no login; names are hidden.'],
  getBootstrap: [200, 'The id and the port, which a QUIC handshake also reveals.'],
  getMetrics: [200, 'Prometheus has its own account; names are hidden.'],
  getSession: [200, 'It says how to log in.'],
  login: [409, 'It needs a password or the setup code.'],
  logout: [204, 'It ends only the caller\'s own login.'],
};

const scope = fileScope();
let other;
before(async () => {
  if (!noAccounts) other = await startAccount(scope, OTHER);
});

const statusOf = async (account, address, path, headers) =>
  (await account.request(address, 'GET', path, { headers })).status;

// ---- every route ------------------------------------------------------------

/** Stores one object of each kind. Returns the parameters of paths that name them, and what must not leak. */
async function fill(node) {
  const [name, content] = ['name', 'content'].map((word) => word + randomBytes(6).toString('hex'));
  const { hash } = await node.addBytes(content, { tag: name });
  const { hash: disk } = await node.api('PUT', `/images/${name}/1`, { body: `${content} of a disk` });
  await node.api('PUT', `/images/${name}/1/open?hash=${disk}&client=vm`);
  const { id: doc } = await node.api('POST', '/docs', { json: { name } });
  await node.api('PUT', `/docs/${name}/entries/${name}`, { body: content });
  const { id: author } = await node.api('POST', '/authors', { json: {} });
  const token = await node.newToken(name, 'admin');
  assert.ok(String((await node.call('GET', '/metrics')).body).includes(name), 'root sees the name of the image');
  return {
    params: { hash, name, version: '1', channel: 'stable', doc, key: name, id: node.id, node: node.id,
      path: 'api/v1/files', file: 'app.js' },
    disk, secrets: [name, content, hash, disk, doc, author, token, node.ownerToken()],
  };
}

/** The changes that the node has accepted, and the objects that it lists. */
async function stateOf(node) {
  const idsOf = async (path, field) => (await node.api('GET', path)).items.map((it) => it[field]);
  const { items } = await node.api('GET', '/audit?limit=1000');
  // The node sets the tag of a base by itself, some time after that image has left its catalogue.
  const tags = (await idsOf('/tags', 'name')).filter((name) => !name.startsWith('image-lease:'));
  return Promise.all([items.filter((it) => it.status < 400 && it.action !== 'logout').length,
    tags, idsOf('/images', 'hash'), idsOf('/docs', 'id'), idsOf('/tokens', 'name'),
    idsOf('/users', 'name'), idsOf('/shares', 'id')]);
}

/** [operation, method, target, options] for each operation, and for HEAD and OPTIONS of its path. */
function* everyRequest(params) {
  const bodies = { login: { password: 'a guessed password' }, redeemLoginLink: { code: 'guessed' } };
  for (const [template, methods] of Object.entries(openapi().paths)) {
    const path = template.replace(/\{(\w+)\}/g, (_, it) => params[it] ?? assert.fail(`no value for {${it}}`));
    for (const [method, { operationId: id, requestBody }] of Object.entries(methods)) {
      if (!id) continue;
      yield [id, method.toUpperCase(), /^get(Live|Ready)z$/.test(id) ? `${path}?verbose` : path,
        requestBody && { headers: JSON_TYPE, body: JSON.stringify(bodies[id] ?? {}) }];
      if (method === 'get') yield [id, 'HEAD', path];
    }
    yield ['options', 'OPTIONS', path];
  }
}

async function assertClosed(node) {
  const { params, disk, secrets } = await fill(node);
  const state = await stateOf(node);
  const wrong = [];
  const unused = new Set(Object.keys(OPEN));
  for (const [id, method, path, options] of everyRequest(params)) {
    const { status, headers, text } = await other.request(node.http, method, path, options);
    const expected = id === 'options' ? 204 : OPEN[id]?.[0] ?? 401;
    // A problem document may repeat the path of the request.
    const leaks = secrets.filter((it) => !path.includes(it) && (JSON.stringify(headers) + text).includes(it));
    if (status !== expected || leaks.length > 0) wrong.push(`${method} ${path}: ${status} ${leaks}`);
    unused.delete(id);
  }
  assert.deepEqual([wrong, [...unused]], [[], []]);

  // The hash of an image opens its disk, and reveals no name. No other hash opens anything.
  const read = (name, hash) => other.request(node.http, 'GET', `${API}/images/${name}/1/disk?hash=${hash}`);
  assert.match((await read(params.name, disk)).text, /of a disk$/);
  assert.ok(!JSON.stringify(await read('guessed', disk)).includes(params.name));
  const [known, unknown] = await Promise.all([params.name, 'guessed'].map(async (name) => {
    const { status, text } = await read(name, params.hash);
    return [status, JSON.parse(text).detail.replace(name, 'NAME')];
  }));
  assert.deepEqual([known[0], known], [404, unknown]);

  for (const socket of [node.socket, node.apiSocket])
    await assert.rejects(other.sendAndClose(socket, 'x'), /EACCES/);
  assert.deepEqual(await stateOf(node), state);
}

/** A node with NBD and the Unix socket, in folders that every account can enter. */
async function startWithSockets(t, options) {
  const apiSocket = join(tempDir(t, '/tmp'), 'api.sock');
  const node = await startWithNbd(t, { ...options, args: [`--http.listen=127.0.0.1:0,unix:${apiSocket}`] });
  for (const socket of [node.socket, apiSocket]) chmodSync(dirname(socket), 0o755);
  await node.untilOwnerToken();
  return Object.assign(node, { apiSocket });
}

describe('another account learns and changes nothing through any route', { skip: noAccounts }, () => {
  test('of a lone node', async (t) => assertClosed(await startWithSockets(t, { cluster: '' })));

  test('of a node with cluster.secret', async (t) => assertClosed(await startWithSockets(t)));

  test('of a member, also after it has left', async (t) => {
    const [founder, node] = await Promise.all([startNode(t), startWithSockets(t, { cluster: '' })]);
    await founder.api('POST', '/cluster', { json: {} });
    await admit(founder, node);
    await until('the member serves the keys', async () => (await keysOf(node)).state === 'ready');
    await assertClosed(node);
    await node.succeed(['cluster', 'leave', '--yes']);
    await assertClosed(node);
  });
});

test('the metrics report a stuck rollout to another account, but not its name', { skip: noAccounts }, async (t) => {
  const [node] = await startCluster(t, 1);
  const { put, tarOf } = configHelpers(scope);
  const follower = { path: '/etc/private', stages: true, revision: 1 };
  await put(node, 'private', { a: 'good' });
  await report(node, 'private', follower);
  await node.api('PUT', '/configs/private?stages=1', tarOf({ a: 'bad' }));
  await report(node, 'private', { ...follower, failed_revision: 2, error: 'the check has failed' });
  await until('the rollout is stuck', async () => await node.metric('firn_rollout_stuck{rollout="private"}') === 1);
  const { text } = await other.request(node.http, 'GET', '/metrics');
  assert.deepEqual(text.match(/^firn_rollout_stuck.*/gm), ['firn_rollout_stuck{rollout="(hidden)"} 1']);
});

// ---- the account of a connection ---------------------------------------------

test('only root and the account of the node need no login, at every loopback address', { skip: noAccounts }, async (t) => {
  const [root, service, overflow] = await Promise.all([0, SERVICE, OVERFLOW].map((uid) => startAccount(t, uid)));
  const startAs = (uid) => {
    const dir = tempDir(t, '/tmp');
    chownSync(dir, uid, uid);
    return Firnd.start(t, { dir, program: programAs(t, uid, process.env.FIRND),
      args: ['--http.listen=127.0.0.1:0,127.0.0.2:0,[::1]:0'] });
  };
  const node = await startAs(SERVICE);
  for (const address of [...(await node.node()).http_listening, node.http.replace('127.0.0.1', '[::ffff:127.0.0.1]')]) {
    const statuses = [root, service, other].map((it) => statusOf(it, address, `${API}/files`, { host: 'localhost' }));
    assert.deepEqual(await Promise.all(statuses), [200, 200, 401], address);
  }
  // In a user namespace, this uid stands for every account outside it.
  assert.equal(await statusOf(overflow, (await startAs(OVERFLOW)).http, `${API}/files`), 401);
});

test('a closed socket does not count as root', { skip: noAccounts }, async (t) => {
  const node = await Firnd.start(t);
  const body = JSON.stringify({ name: 'planted', scopes: ['admin'] });
  const port = Number(node.http.split(':')[1]).toString(16).toUpperCase().padStart(4, '0');
  node.freeze(true);
  try {
    await other.sendAndClose(node.http, `POST ${API}/tokens HTTP/1.1\r\nHost: localhost\r\n` +
      `Content-Type: application/json\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
    // The columns are the remote address, the state FIN_WAIT2, three others, and the uid.
    await until('the kernel reports uid 0', () =>
      new RegExp(`:${port} 05( +\\S+){3} +0 `).test(readFileSync('/proc/net/tcp', 'utf8')));
  } finally {
    node.freeze(false);
  }
  const entry = await until('the request is audited', async () => (await node.api('GET', '/audit')).items[0]);
  assert.deepEqual([entry.action, entry.status], ['addToken', 401]);
  assert.deepEqual((await node.api('GET', '/tokens')).items, []);
});

test('another account is told to use sudo, and works with a token', { skip: noAccounts }, async (t) => {
  const parent = tempDir(t, '/tmp');
  const node = await Firnd.start(t, { dir: join(parent, 'data') });
  const client = programAs(t, OTHER, program);
  const { hash } = await node.addImage('base:1');
  await node.fails(['ls'], code.failed, /^firn: Only root and the node's account.*`sudo firn dashboard`.*\n$/, { client });
  assert.match((await node.cli(['doctor'], { client })).out, /sudo firn doctor/);
  const env = { FIRN_TOKEN: await node.newToken('anna', 'viewer') };
  const omitted = async () => (await node.cli(['doctor'], { client, env })).out.match(/^ok +omitted +.*\n +Run `sudo/m)?.[0];
  assert.match(await omitted(), /cannot reach the data directory: inodes, buffers, firewall/);
  chmodSync(parent, 0o711);
  assert.match(await omitted(), /only root can read the rules: firewall/);
  await node.succeed(['status', '--ready'], { client });
  const { out, err } = await node.succeed(['images', 'url', 'base:1'], { client, env });
  assert.doesNotMatch(err, /requires a login/);

  const open = ['/metrics', out.trim().replace(node.url(''), '')];
  assert.ok(open[1].endsWith(hash));
  const statuses = (headers) => Promise.all(open.map((path) => statusOf(other, node.http, path, headers)));
  assert.deepEqual(await statuses(), [200, 200]);
  assert.deepEqual(await statuses(bearer('firn_invalid')), [401, 401]);
  await setPassword(node);
  assert.deepEqual(await statuses(), [401, 401]);
  assert.match((await node.succeed(['images', 'url', 'base:1'], { client, env })).err, /requires a login/);
});

test('http.local_trust and http.insecure admit every account', { skip: noAccounts }, async (t) => {
  const nodes = await Promise.all([['--http.local_trust=true'], ['--http.listen=0.0.0.0:0', '--http.insecure=true']]
    .map((args) => Firnd.start(t, { args })));
  for (const { http } of nodes) {
    const address = http.replace('0.0.0.0', '127.0.0.1');
    assert.equal(await statusOf(other, address, `${API}/files`, { 'x-forwarded-for': '203.0.113.9' }), 200);
    assert.equal(await statusOf(other, address, `${API}/files`, bearer('firn_invalid')), 401);
  }
});

// ---- what the node's own account presents --------------------------------------

test('a proxy does not pass on its own account', async (t) => {
  const node = await Firnd.start(t);
  const token = await node.newToken('visitor', 'viewer');
  for (const headers of [{ 'x-forwarded-for': '127.0.0.1' }, { forwarded: 'for=203.0.113.9' }]) {
    for (const path of [`${API}/files`, '/metrics']) {
      const { status, body } = await node.call('GET', path, { headers });
      assert.equal(status, 401);
      assert.match(body.detail, /through a proxy/);
      assert.equal((await node.call('GET', path, { headers: { ...headers, ...bearer(token) } })).status, 200);
    }
  }
});

test('a presented token is checked, even where none is needed', async (t) => {
  const node = await Firnd.start(t);
  const viewer = bearer(await node.newToken('viewer', 'viewer'));
  const status = async (method, headers) => (await node.call(method, `${API}/blobs`, { headers })).status;
  assert.deepEqual([await status('GET', viewer), await status('POST', viewer)], [200, 403]);
  assert.equal(await status('POST', { ...viewer, 'x-firn-login': 'optional' }), 403);
  await node.api('DELETE', '/tokens/viewer');
  for (const headers of [viewer, bearer('firn_invalid'), bearer('')]) assert.equal(await status('GET', headers), 401);
  await node.fails(['ls'], code.failed, /invalid or was revoked/, { env: { FIRN_TOKEN: `firn_${'a'.repeat(43)}` } });
});

test('firn survives the owner token of an earlier node at the same address', async (t) => {
  const node = await Firnd.start(t);
  await node.untilOwnerToken();
  const env = { FIRN_DATA_DIR: tempDir(t) };
  writeFileSync(join(env.FIRN_DATA_DIR, 'owner'), readFileSync(join(node.dir, 'owner')));
  await node.stopAndRestart({ sameHttp: true });
  // A stream cannot be sent a second time.
  await node.succeed(['add', '--tag', 'piped', '-'], { env, input: 'bytes' });
  assert.match(await node.output(['ls', '--here'], { env }), /piped/);
  assert.deepEqual((await node.api('GET', '/audit')).items.filter((it) => it.status >= 400), []);
  await node.fails(['dashboard'], code.failed, /needs the owner token/, { env });
});
