// TLS and tokens at addresses that other machines can reach.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { join } from 'node:path';
import { test } from 'node:test';

import { firn, succeed } from '../lib/cli.mjs';
import { startNode } from '../lib/cluster.mjs';
import { Deployment, hostsMissing } from '../lib/deployment.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { impliedBy, HOST, LISTEN, noHost as skip } from '../lib/login.mjs';
import { operations, ownerOnly } from '../lib/operations.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

/** Sends a request over TLS and returns { status, headers, body }. `token` is a Bearer
 * token. */
function call(method, path, { token, headers = {}, body, agent } = {}) {
  return new Promise((resolve, reject) => {
    const r = request({
      host: HOST, port: 8420, method, path, agent, rejectUnauthorized: false,
      headers: { ...(token && { authorization: `Bearer ${token}` }), ...headers },
    }, async (answer) => {
      const parts = await answer.toArray().catch(reject);
      const text = Buffer.concat(parts ?? []).toString();
      resolve({ status: answer.statusCode, headers: answer.headers, body: text });
    });
    r.on('error', reject);
    r.end(body);
  });
}

/** Starts a node that other machines can reach, with tokens of these scopes. */
async function open(t, ...scopes) {
  const dir = tempDir(t);
  const before = await startNode(t, { dir });
  const tokens = {};
  for (const scope of scopes) {
    const token = await before.newToken(`for ${scope}`, scope);
    tokens[scope] = token;
  }
  await before.stop();
  const node = await startNode(t, { dir, args: [LISTEN] });
  return { node, tokens };
}

test('the port accepts remote clients once a token exists', { skip }, async (t) => {
  const { node, tokens } = await open(t, 'operator');
  await until('the log has the address', () =>
    node.log.includes(`serving on https://${HOST}:8420/`));

  const refused = await call('GET', '/api/v1/node');
  assert.equal(refused.status, 401);
  assert.equal(JSON.parse(refused.body).code, 'token_required');
  assert.match(refused.headers['www-authenticate'], /^Basic realm="firn"/);
  assert.equal((await call('GET', '/livez')).status, 200);

  const token = tokens.operator;
  assert.equal((await call('GET', '/api/v1/node', { token })).status, 200);
  assert.equal((await call('GET', '/api/v1/node', { token: `${token}x` })).status, 200,
    'what follows the dot is for the client');
  assert.equal((await call('GET', '/api/v1/node', { token: token.slice(1) })).status, 401);
  const basic = Buffer.from(`anybody:${token}`).toString('base64');
  assert.equal((await call('GET', '/', { headers: { authorization: `Basic ${basic}` } })).status,
    200);
  // Loopback clients still need no token.
  assert.equal((await node.api('GET', '/tokens')).items[0].name, 'for operator');
});

test('a blob is uploaded and downloaded over TLS, and a refused upload ends', { skip: hostsMissing }, async (t) => {
  const site = await Deployment.start(t, { consumers: ['hazel'] });
  const { members: [atlas, birch], consumers: [hazel] } = site;
  const operator = site.remote(birch, await site.newToken('writer', '--scope', 'operator'));
  const viewer = site.remote(birch, await site.newToken('reader', '--scope', 'viewer'));
  const bytes = Buffer.alloc(3_000_000, 'firn ');
  const added = await operator.call('POST', '/api/v1/blobs', { body: bytes });
  assert.equal(added.status, 201);
  assert.ok(bytes.equals(await viewer.api('GET', `/blobs/${added.body.hash}`)));
  const refused = await viewer.call('POST', '/api/v1/blobs', { body: bytes });
  assert.equal(refused.status, 403);
  assert.match(refused.body.detail, /blobs:write/);

  const line = await until('the refusal is in the audit log', async () => (await birch.api('GET', '/audit?refused=true')).items[0]);
  assert.deepEqual([line.name, line.address], ['reader', site.address]);
  assert.equal(JSON.parse(await site.admin.curl('/api/v1/nodes/hazel/api/v1/node')).id, hazel.id);
  await assert.rejects(site.remote(atlas, 'wrong').curl('/api/v1/node'), /error: 401/);
  await assert.rejects(site.remote(hazel).curl('/livez'), { code: 7 }, 'a consumer opens no port');
  await hazel.killAndRestart();
  assert.equal(JSON.parse(await hazel.curl('/api/v1/node')).status, 401);
});

test('each route requires the scope that openapi.yaml specifies', { skip }, async (t) => {
  const all = operations();
  const scopes = [...new Set(all.map(({ scope }) => scope).filter(Boolean))];
  const { tokens } = await open(t, ...scopes.filter((s) => s !== 'admin'), 'admin');
  const streams = new Set(
    ['getEvents', 'getDocEvents', 'getTransferEvents', 'getBandwidthBytes']);
  const wrong = [];
  for (const { id, method, path, scope } of all) {
    const expect = async (what, token, allowed) => {
      // A stream would never end; other tests check that it starts.
      if (allowed && (streams.has(id) || id === 'stopP2p')) return;
      const { status } = await call(method, path, { token });
      if ((status !== 401 && status !== 403) !== allowed) wrong.push(`${id}, ${what}: ${status}`);
    };
    await expect('no token', undefined, scope === undefined);
    for (const [name, token] of Object.entries(tokens)) {
      await expect(name, token,
        scope === undefined || (!ownerOnly.has(id) && (impliedBy(name).includes(scope) || name === 'admin')));
    }
  }
  assert.deepEqual(wrong, []);
});

test('an expired and a deleted token are refused at once', { skip }, async (t) => {
  const { node, tokens } = await open(t, 'viewer');
  const expiring = async (seconds) => (await node.api('POST', '/tokens',
    { json: { name: `for ${seconds} s`, scopes: ['viewer'], expires_s: seconds } })).token;
  const [short, long] = [await expiring(1), await expiring(3600)];
  // The node closes a connection whose request is still running when its token ends, so the test
  // neither polls nor reuses a connection.
  const status = async (token) => (await call('GET', '/api/v1/node', { token, agent: false })).status;
  const expiry = Date.now() + 1000;
  await until('the token has expired', () => Date.now() > expiry);
  assert.equal(await status(short), 401);
  assert.equal(await status(long), 200);
  assert.equal(await status(tokens.viewer), 200);
  await node.api('DELETE', `/tokens/${encodeURIComponent('for viewer')}`);
  assert.equal(await status(tokens.viewer), 401);
});

test('tokens survive a restart, and their file contains no secret', { skip }, async (t) => {
  const { node, tokens } = await open(t, 'viewer', 'admin');
  await node.api('DELETE', '/tokens/for%20admin'); // saves the file, so that no periodic save is due
  const text = readFileSync(join(node.dir, 'tokens'), 'utf8');
  assert.ok(!text.includes(tokens.viewer.slice(5, 40)));
  assert.ok(!node.log.includes(tokens.viewer.slice(5, 40)));
  assert.equal((await call('GET', '/api/v1/node', { token: tokens.viewer })).status, 200);
  await node.kill9();
  const again = await Firnd.start(t, { dir: node.dir, args: [LISTEN] });
  const { items: [one] } = await again.api('GET', '/tokens');
  assert.ok(Date.parse(one.used) >= Date.parse(one.created), 'the first use survives a crash');
  assert.equal((await call('GET', '/api/v1/node', { token: tokens.viewer })).status, 200);

  // After all tokens are deleted, the node still starts and refuses every remote client.
  await again.api('DELETE', `/tokens/${encodeURIComponent(one.name)}`);
  await again.stop();
  await Firnd.start(t, { dir: node.dir, args: [LISTEN] });
  assert.equal((await call('GET', '/api/v1/node', { token: tokens.viewer })).status, 401);
});

test('the advice of firn fits a remote address', { skip }, async (t) => {
  const before = await Firnd.start(t, { dir: tempDir(t) });
  assert.match((await before.succeed(['token', 'new', 'first'])).err, /THIS-MACHINE:8420 FIRN_TOKEN/);
  await before.stop();
  const node = await Firnd.start(t, { dir: before.dir, args: [LISTEN.replace(':8420', ':9002')] });
  assert.match((await node.succeed(['token', 'new', 'laptop'])).err, /THIS-MACHINE:9002 FIRN_TOKEN/);
  await node.stop();
  assert.match((await firn(['ls'], { url: `https://${HOST}:9002` })).err, /no node answers at \S+ check the URL/);
});

test('firn sends the token and verifies the node by its pin', { skip }, async (t) => {
  const { node } = await open(t, 'viewer');
  const here = { url: node.url('') };
  const made = await firn(['token', 'new', 'laptop', '--scope', 'viewer', '-q'], here);
  const token = made.out.trim();
  const url = `https://${HOST}:8420`;
  const there = (args, FIRN_TOKEN = token) => firn(args, { url, env: { FIRN_TOKEN } });

  assert.match((await there(['node'])).out, new RegExp(node.id));
  assert.match((await there(['ls'], '')).err, /certificate/);
  const other = token.replace(/\..*/, `.${'A'.repeat(43)}`);
  assert.match((await there(['node'], other)).err, /not the one that issued the token/);
  assert.match((await firn(['node'],
    { url: `http://${HOST}:8420`, env: { FIRN_TOKEN: token } })).err, /https/);
  assert.match((await there(['token', 'ls'])).err, /admin/);

  // qemu knows no pin.
  await node.addImage('os:1');
  const overlay = ['images', 'overlay', 'os:1', join(tempDir(t), 'vm.qcow2'), '--token', token];
  assert.match((await there(overlay)).err, /qemu could not read the disk, because this host does not trust/);
  await succeed(overlay, { url, env: { FIRN_TOKEN: token, SSL_CERT_FILE: join(node.dir, 'http.crt') } });

  assert.match((await firn(['token', 'ls'], here)).out, /^laptop\t/m);
  await succeed(['token', 'rm', 'laptop'], here);
  assert.match((await there(['node'])).err, /token/);
});
