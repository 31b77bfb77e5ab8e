// Passwords, sessions, and the permissions of each kind of login.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { firn, succeed } from '../lib/cli.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { impliedBy, HOST, LISTEN, PAGE, PASSWORD, call, logIn, noHost as skip, openNode, setPassword }
  from '../lib/login.mjs';
import { operations, ownerOnly } from '../lib/operations.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const NODE = '/api/v1/node';
const SESSION = '/api/v1/session';
const status = async (...args) => (await call(...args)).status;

test('with a password, loopback clients other than the owner must log in', async (t) => {
  const node = await Firnd.start(t);
  const here = (args, env = {}) => node.cli(args, { env });
  const owner = { FIRN_DATA_DIR: node.dir };

  // A caller without a login may not set the first password.
  await node.fails(['passwd'], 1,
    process.getuid() === 0 ? /needs the node's owner token/ : /needs root or the account that runs the node/,
    { input: 'mine mine\n' });
  assert.equal((await node.call('PUT', '/api/v1/users/admin',
    { json: { password: 'mine mine' } })).body.code, 'owner_required');
  assert.equal((await here(['node'])).code, 0);

  await setPassword(node);
  const refused = await here(['node']);
  assert.equal(refused.code, 1);
  assert.match(refused.err, /firn login/);
  assert.equal((await node.call('GET', NODE)).status, 401);
  assert.equal((await node.call('GET', '/livez')).status, 200);
  assert.equal((await here(['node'], owner)).code, 0);
  assert.match((await here(['user', 'ls'], owner)).out, /^admin\tadmin\t/m);
  assert.equal(statSync(join(node.dir, 'owner')).mode & 0o777, 0o600);
  assert.equal(statSync(join(node.dir, 'users')).mode & 0o777, 0o600);
  assert.ok(!readFileSync(join(node.dir, 'users'), 'utf8').includes(PASSWORD));

  assert.equal((await here(['user', 'rm', 'admin'], owner)).code, 0);
  assert.equal((await here(['node'])).code, 0);
});

test('with http.local_trust, loopback clients need no login', async (t) => {
  const node = await Firnd.start(t, { args: ['--http.local_trust=true'] });
  await setPassword(node);
  assert.equal((await node.call('GET', NODE)).status, 200);
  assert.equal((await node.call('PUT', '/api/v1/users/admin',
    { json: { password: 'mine mine' } })).body.code, 'owner_required');
});

test('with http.insecure and a password, remote clients must log in', { skip }, async (t) => {
  const node = await Firnd.start(t, { args: [LISTEN, '--http.insecure=true'] });
  const open = () => fetch(`http://${HOST}:8420${NODE}`);
  assert.equal((await (await open()).json()).http_protected, false);
  await setPassword(node);
  assert.equal((await open()).status, 401);
});

test('the setup code in the log sets the first password only once', { skip }, async (t) => {
  const node = await openNode(t, { before: (n) => n.api('POST', '/tokens',
    { json: { name: 'x', scopes: ['viewer'] } }) });
  const [, code] = await until('the log has a code', () => /the code (\S+)/.exec(node.log));
  assert.equal((await call('GET', SESSION)).body.login, 'code');
  const first = (json) => call('POST', SESSION, { json });
  assert.equal((await first({ password: PASSWORD })).body.code, 'no_password');
  assert.equal((await first({ password: PASSWORD, code: 'abcd-abcd-abcd' })).status, 401);
  assert.equal((await first({ password: 'short', code })).status, 400);
  const done = await first({ password: PASSWORD, code });
  assert.deepEqual([done.status, done.body.name], [200, 'admin']);
  assert.equal((await first({ password: 'another one', code })).status, 401);
  await logIn();
  await node.stop();
  const stored = readFileSync(join(node.dir, 'logs/own'), 'utf8');
  assert.ok(stored.includes('serving on') && !stored.includes(code));
});

test('a session uses a cookie, and ends at logout or with a new password', { skip }, async (t) => {
  const node = await openNode(t);
  const answer = await call('POST', SESSION, { json: { password: PASSWORD } });
  assert.match(answer.headers['set-cookie'][0],
    /^__Host-firn-[0-9a-f]{12}=\S{43}; Path=\/; HttpOnly; SameSite=Strict; Secure$/);
  const [one, two] = [await logIn(), await logIn()];
  const works = async (cookie) => await status('GET', NODE, { cookie }) === 200;
  assert.ok(await works(one) && await works(two));
  assert.equal((await call('GET', SESSION, { cookie: one })).body.kind, 'session');

  // An event stream ends with its session.
  const stream = call('GET', '/api/v1/events', { cookie: one });
  assert.equal(await status('DELETE', SESSION, { cookie: one }), 403);
  assert.equal(await status('DELETE', SESSION, { cookie: one, headers: PAGE }), 204);
  assert.ok(!await works(one) && await works(two));
  await until('the stream has ended', async () => {
    await call('POST', '/api/v1/blobs', { cookie: two, headers: PAGE });
    return Promise.race([stream, false]);
  });

  const changed = await logIn({ password: PASSWORD, new_password: 'another one' });
  assert.ok(await works(changed) && !await works(two));
  await setPassword(node, 'a third one');
  assert.ok(!await works(changed));
});

test('an idle session expires', { skip }, async (t) => {
  await openNode(t, { args: ['--http.session_timeout=1s'] });
  const cookie = await logIn();
  assert.equal(await status('GET', NODE, { cookie }), 200);
  let pause = 200;
  await until('the session has ended', async () => {
    pause += 200;
    await new Promise((resolve) => { setTimeout(resolve, pause); });
    return await status('GET', NODE, { cookie }) === 401;
  });
});

test('wrong passwords are throttled, but valid tokens are not', { skip }, async (t) => {
  const node = await openNode(t);
  const { token } = await node.api('POST', '/tokens', {
    json: { name: 'x', scopes: ['viewer'] },
    headers: { authorization: `Bearer ${node.ownerToken()}` },
  });
  const tried = (headers, password = 'wrong') =>
    call('POST', SESSION, { json: { password }, headers });
  let refused;
  // On a busy machine, the first delays can expire between two requests.
  await until('the delay is at least 4 seconds', async () => {
    refused = await tried();
    return Number(refused.headers['retry-after']) >= 4;
  });
  assert.equal(refused.body.code, 'too_many_failures');
  assert.match(refused.body.detail, new RegExp(`from ${HOST}`));
  // The correct password is delayed too; otherwise an attacker could keep guessing.
  assert.equal((await tried({}, PASSWORD)).status, 429);
  assert.equal(await status('GET', NODE, { token }), 200);
  for (let i = 0; i < 30 && refused.status !== 401; i++) refused = await call('GET', NODE, { token: 'x' });
  while (refused.status === 401) refused = await call('GET', NODE, { token: 'x' });
  assert.equal(refused.status, 429);
  assert.equal(await status('GET', NODE, { token }), 200);
  // The same user can log in from another address, which a local proxy reports.
  const elsewhere = await node.call('POST', SESSION,
    { json: { password: PASSWORD }, headers: { 'x-forwarded-for': '198.51.100.9' } });
  assert.equal(elsewhere.status, 200);
  await until('the wait is over', async () => (await tried({}, PASSWORD)).status === 200);
});

// ---- the matrix ---------------------------------------------------------------

// These routes are skipped, because they never end, return too much data, or change
// permissions.
const untried = new Set(['getEvents', 'getDocEvents', 'getTransferEvents', 'getBandwidthBytes',
  'stopP2p', 'logout']);

test('each route checks each kind of login', { skip }, async (t) => {
  const all = operations();
  const scopes = [...new Set(all.map(({ scope }) => scope).filter(Boolean))];
  const roles = {
    viewer: scopes.filter((s) => s.endsWith(':read')),
    operator: scopes.filter((s) => !['admin', 'configs:publish', 'services:call'].includes(s)),
    admin: scopes,
  };
  const kinds = [{ name: 'nothing', may: [] }];
  await openNode(t, { before: async (node) => {
    const token = async (name, scope, more) => (await node.api('POST', '/tokens',
      { json: { name, scopes: [scope], ...more } })).token;
    for (const scope of scopes) {
      kinds.push({ name: scope, may: scope === 'admin' ? scopes : impliedBy(scope), token: await token(scope, scope) });
    }
    for (const [role, may] of Object.entries(roles)) {
      kinds.push({ name: `token of ${role}`, may, token: await token(`a ${role}`, role) });
    }
    kinds.push({ name: 'expired', may: [], token: await token('old', 'admin', { expires_s: 1 }) });
    kinds.push({ name: 'revoked', may: [], token: await token('gone', 'admin') });
    await node.api('DELETE', '/tokens/gone');
    for (const role of Object.keys(roles)) await setPassword(node, PASSWORD, role, role);
  } });
  for (const [role, may] of Object.entries(roles)) {
    const cookie = await logIn({ user: role, password: PASSWORD });
    kinds.push({ name: `session of ${role}`, may, cookie, headers: PAGE });
    kinds.push({ name: `session of ${role}, no header`, may, cookie, isReader: true });
  }
  // The test does not poll, because the node ends a request whose token expires while it runs.
  const expiry = Date.now() + 1000;
  await until('the token has expired', () => Date.now() > expiry);
  assert.equal(await status('GET', NODE,
    { token: kinds.find(({ name }) => name === 'expired').token }), 401);

  const wrong = [];
  for (const { id, method, path, scope } of all) {
    for (const { name, may, isReader, ...login } of kinds) {
      const isAllowed = scope === undefined ||
        (may.includes(scope) && !ownerOnly.has(id) && (!isReader || method === 'GET'));
      if (isAllowed && untried.has(id)) continue;
      const got = await status(method, path, login);
      if (![401, 403, 429].includes(got) !== isAllowed) wrong.push(`${id}, ${name}: ${got}`);
    }
  }
  assert.deepEqual(wrong, []);
});

// ---- the client ---------------------------------------------------------------

test('firn login stores a token, firn logout ends it', { skip }, async (t) => {
  const node = await openNode(t);
  const home = tempDir(t);
  const url = `https://${HOST}:8420`;
  const there = (args, input) => firn(args, { url, env: { HOME: home }, input });
  const [, pin] = await until('the log has the line', () =>
    /fingerprint of the certificate: (\S+)/.exec(node.log));

  assert.match((await there(['node'])).err, new RegExp(`firn login ${url}`));
  const unknown = await there(['login'], `${PASSWORD}\n`);
  assert.ok(unknown.err.includes(pin) && unknown.code !== 0);
  const other = await there(['login', '--fingerprint', 'A'.repeat(43)], `${PASSWORD}\n`);
  assert.match(other.err, /another node/);
  const bad = await there(['login', '--fingerprint', pin], 'wrong\n');
  assert.match(bad.err, /Wrong password for admin/);
  const good = await there(['login', url, '--fingerprint', pin], `${PASSWORD}\n`);
  assert.equal(good.code, 0, good.err);

  const file = join(home, '.config/firn/logins');
  assert.equal(statSync(file).mode & 0o777, 0o600);
  assert.match((await there(['node'])).out, new RegExp(node.id));
  assert.match((await there(['token', 'ls'])).out, /^admin@/m);
  assert.equal((await there(['login', '--fingerprint', pin], `${PASSWORD}\n`)).code, 0);
  const neighbour = { url, env: { HOME: tempDir(t) }, input: `${PASSWORD}\n` };
  await succeed(['login', '--fingerprint', pin], neighbour);
  await succeed(['login', node.url('')], neighbour);
  assert.equal((await firn(['ls'], neighbour)).code, 0, 'a login at another URL revokes nothing');
  assert.equal((await there(['ls'])).code, 0, 'a login from another HOME revokes nothing');
  assert.equal((await there(['token', 'ls'])).out.match(/^admin@/gm).length, 3);
  const stored = readFileSync(file, 'utf8');
  assert.equal(stored.trim().split('\n').length, 1);
  assert.equal((await there(['logout'])).code, 0);
  assert.match((await there(['node'])).err, /login/);
  const token = stored.split(' ')[1].trim();
  assert.equal(await status('GET', NODE, { token }), 401);
  assert.match((await firn(['login', `http://${HOST}:8420`],
    { env: { HOME: home }, input: `${PASSWORD}\n` })).err, /https/);
});

// ---- behind a proxy -----------------------------------------------------------

const noNginx = skip || lacking('/usr/sbin/nginx', 'openssl');

test('behind nginx on the same machine visitors need the password', { skip: noNginx }, async (t) => {
  const { startProxy } = await import('../lib/nginx_proxy.mjs');
  const node = await Firnd.start(t, { args: [`--http.allowed_hosts=${HOST}`] });
  await setPassword(node);
  const { port } = await startProxy(t, node);
  const there = (method, path, options) =>
    call(method, `/firn${path}`, { port, ...options });
  assert.equal((await there('GET', NODE)).status, 401);
  assert.equal((await there('GET', '/')).status, 200);
  const origin = `https://${HOST}:${port}`;
  const answer = await there('POST', SESSION,
    { json: { password: PASSWORD }, headers: { origin, ...PAGE } });
  assert.match(answer.headers['set-cookie'][0], /^__Host-.*; Secure$/);
  const cookie = answer.headers['set-cookie'][0].split(';')[0];
  assert.equal((await there('GET', NODE, { cookie })).status, 200);
  const add = (from) => there('POST', '/api/v1/blobs', { cookie, headers: { origin: from, ...PAGE } });
  assert.equal((await add(origin)).status, 201);
  assert.equal((await add('https://evil.example')).status, 403);
  let refused;
  do refused = await there('POST', SESSION, { json: { password: 'wrong' }, headers: { 'x-forwarded-for': '203.0.113.1' } });
  while (refused.status === 401);
  assert.match(refused.body.detail, new RegExp(`from ${HOST}`), 'the address that the client claims is ignored');
});

test('a configured remote address opens once a password is set', { skip }, async (t) => {
  const dir = tempDir(t);
  const check = () => execFileSync(process.env.FIRND,
    [`--data_dir=${dir}`, LISTEN, '--check-config'], { encoding: 'utf8', stdio: 'pipe' });
  assert.throws(check, /firn passwd/);
  const node = await Firnd.start(t, { dir });
  await setPassword(node);
  assert.match(check(), /good/);
});
