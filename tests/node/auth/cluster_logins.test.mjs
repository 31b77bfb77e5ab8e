// Users, tokens and remote access for a whole cluster.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cpSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { code, fails, lines, succeed } from '../lib/cli.mjs';
import { admit, formCluster, startNode } from '../lib/cluster.mjs';
import { call, HOST, noHost, PASSWORD } from '../lib/login.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const bearer = (token) => ({ headers: token ? { authorization: `Bearer ${token}` } : {} });
const statusOf = async (node, token, path = '/api/v1/images') => (await node.call('GET', path, bearer(token))).status;
// A revocation closes the connection of a request that is in progress with that token.
const untilStatus = (node, token, status, path) =>
  until(`the node responds with ${status}`, async () => await statusOf(node, token, path).catch(() => 0) === status);
const logIn = (node, password = PASSWORD, more = {}) =>
  node.call('POST', '/api/v1/session', { json: { password, machine: 'laptop', ...more } });
const passwd = (node, password = PASSWORD, ...more) => node.succeed(['passwd', '--cluster', ...more], { input: `${password}\n` });
const newToken = (node, name, scope = 'operator') => node.quiet('token', 'new', name, '--cluster', '--scope', scope);
const stateOf = async (node) => JSON.parse(await node.output(['remote', 'status', '--cluster', '--json'])).cluster;
const findingOf = async (node, wanted) =>
  (await node.api('GET', '/findings', bearer(node.ownerToken()))).items.find((it) => it.code === wanted);
const portOf = (node) => new URL(node.url('')).port;

/** A node whose commands run as its owner. */
async function start(t, name, options) {
  const env = {};
  const node = await startNode(t, { name, discovery: ['exchange'], cli: { env }, ...options });
  env.FIRN_DATA_DIR = node.dir;
  await node.untilOwnerToken();
  return node;
}

/** Wait until `node` has a link to each of `others`, and their reports. */
const untilSettled = (node, ...others) => until('the members have reported', async () => {
  const { items } = await node.api('GET', '/peers', bearer(node.ownerToken()));
  return others.every(({ id }) => items.some((it) => it.id === id && it.state === 'connected'))
    && (await stateOf(node)).nodes.every((it) => it.current && it.open !== null);
});

async function startMembers(t, names) {
  const nodes = await Promise.all([...names].map((name) => start(t, name)));
  await formCluster(nodes);
  for (const node of nodes) await untilSettled(node, ...nodes.filter((it) => it !== node));
  return nodes;
}

const storedSet = (node) => Buffer.from(readFileSync(join(node.dir, 'cluster-access'), 'utf8').split('\n')[1], 'base64');

/** The password hashes, and the hash of the token "deploy", as a member stores them. */
function verifiersOf(member) {
  const text = storedSet(member).toString('latin1');
  const [, token] = /deploy.@([0-9a-f]{64})/s.exec(text);
  const [, password] = /\$argon2id\$[^$]+\$[^$]+\$[^$]+\$(.{43})/.exec(text);
  return [token, Buffer.from(token, 'hex'), password, Buffer.from(password, 'base64')];
}

/** The files of a stopped node that contain a secret, also in base64. */
const filesWith = (node, secrets) => readdirSync(node.dir, { recursive: true }).filter((name) => {
  const path = join(node.dir, name);
  const bytes = statSync(path).isFile() ? readFileSync(path) : Buffer.alloc(0);
  const decoded = (bytes.toString('latin1').match(/[\w+/-]{40,}/g) ?? []).map((it) => Buffer.from(it, 'base64'));
  return [bytes, ...decoded].some((it) => secrets.some((secret) => it.includes(secret)));
});

describe('logins of a cluster', { concurrency: 2, skip: noHost }, () => {
  test('a member that trusts every local account is reported beside one with a password', async (t) => {
    const nodes = await Promise.all([start(t, 'a'), start(t, 'b', { args: ['--http.local_trust=true'] }), start(t, 'c')]);
    const [a, b] = nodes;
    await formCluster(nodes);
    await untilSettled(a, ...nodes.slice(1));
    await a.succeed(['passwd'], { input: 'a local password\n' });
    for (const node of [a, b])
      assert.match((await until('the warning appears', () => findingOf(node, 'member_open'))).text, /on b, .* protects a$/);
    assert.equal(await b.metric('firn_findings{code="member_open",severity="warning"}'), 1);
    await a.succeed(['user', 'rm', 'admin']);
    await until('the warning ends', async () => !await findingOf(a, 'member_open'));
  });

  test('one command closes all nodes, and opens remote access on the full members', async (t) => {
    const [a, b] = await startMembers(t, 'ab');
    await b.newToken('planted', 'admin');
    const anonymous = await b.call('POST', '/api/v1/tokens', { json: { name: 'x', scopes: ['admin'], cluster: true } });
    assert.equal(anonymous.status, 403);
    await a.succeed(['passwd'], { input: 'a local password\n' });
    const local = (await logIn(a, 'a local password')).body.token;

    const { err } = await a.succeed(['remote', 'enable', '--cluster'], { input: `${PASSWORD}\n` });
    assert.match(err, /stop working.*over HTTP without a token.*tokens on b.*: planted/s);
    assert.deepEqual([await statusOf(b), await statusOf(a, local), (await logIn(a, 'a local password')).status], [401, 401, 401]);
    assert.match((await findingOf(a, 'anonymous_tokens')).text, /on b$/);
    await b.fails(['passwd'], code.failed, /--cluster/, { input: 'another password\n' });
    await b.fails(['token', 'new', 'planted', '--cluster'], code.failed, /already exists/);

    const made = await a.succeed(['token', 'new', 'deploy', '--cluster']);
    const env = { FIRN_TOKEN: made.out.trim() };
    const urls = /FIRN_URL=(\S+)/.exec(made.err)[1].split(',');
    assert.deepEqual(urls.sort(), [a, b].map((node) => `https://${HOST}:${portOf(node)}`).sort());
    for (const url of urls) await succeed(['images', 'ls'], { url, env });
    await b.succeed(['--node', 'a', 'ls'], { env });
    await b.fails(['token', 'new', 'deploy'], code.failed, /already exists/);

    const login = (await logIn(b)).body.token;
    for (const args of [['remote', 'enable'], ['passwd'], ['token', 'new', 'deploy', '--if-needed']]) {
      const again = JSON.parse(await b.output([...args, '--cluster', '--json'], { input: `${PASSWORD}\n` }));
      assert.deepEqual([again.changed, Boolean(again.token)], [false, false], args.join(' '));
    }
    await b.fails(['token', 'new', 'deploy', '--cluster', '--if-needed', '--scope', 'admin'], code.failed, /other rights/);
    assert.equal(await statusOf(b, login), 200);

    const later = await admit(a, await start(t, 'later'));
    assert.equal(await statusOf(later), 401);
    await until('the new member has an address', async () => (await stateOf(a)).urls.length === 3);
    await succeed(['images', 'ls'], { url: `https://${HOST}:${portOf(later)}`, env });

    await b.fails(['remote', 'disable'], code.failed, /--cluster/);
    await a.succeed(['remote', 'disable', '--cluster']);
    for (const url of urls) await fails(['images', 'ls'], code.noNode, /no node answers/, { url, env });
    await a.succeed(['user', 'rm', 'admin']);
    assert.deepEqual([await statusOf(b, login), await statusOf(b), await statusOf(a)], [401, 401, 401]);
  });

  test('a new token without an address advises remote access only while that is disabled', async (t) => {
    const [a] = await startMembers(t, 'a');
    const adviceFor = async (name) => (await a.succeed(['token', 'new', name, '--cluster'])).err;
    assert.match(await adviceFor('before'), /remote enable --cluster/);

    const occupant = createServer().listen(0, '0.0.0.0');
    t.after(() => occupant.close());
    await once(occupant, 'listening');
    await a.fails(['remote', 'enable', '--cluster', '--listen', `0.0.0.0:${occupant.address().port}`],
      code.failed, /cannot open its port/, { input: `${PASSWORD}\n` });
    const advice = await adviceFor('after');
    assert.match(advice, /no member has reported an address.*remote status --cluster/);
    assert.doesNotMatch(advice, /remote enable/);
  });

  test('a revocation outlasts an offline member and a restored backup', async (t) => {
    const [a, b, c] = await startMembers(t, 'abc');
    await passwd(a);
    const token = await newToken(a, 'deploy', 'admin');
    const login = (await logIn(c)).body.token;
    await c.stop();
    const backup = join(tempDir(t), 'backup');
    await succeed(['backup', backup, '--data-dir', c.dir]);
    assert.match((await b.succeed(['token', 'rm', 'deploy'])).err, /not confirmed on c\./);
    assert.equal(await statusOf(a, token), 401);
    const renewed = (await logIn(b, PASSWORD, { new_password: 'the second password' })).body.token;
    assert.deepEqual([await statusOf(b, renewed), (await logIn(a)).status], [200, 401]);
    await Promise.all([a.stop(), b.stop()]);

    await c.restart({ samePort: true });
    assert.deepEqual([await statusOf(c), await statusOf(c, token), await statusOf(c, login)], [401, 200, 200]);
    await c.fails(['token', 'new', 'spare', '--cluster'], code.failed, /only the owner/, { env: { FIRN_TOKEN: token } });
    const emergency = await newToken(c, 'emergency');
    await a.restart({ samePort: true });
    await untilStatus(a, emergency, 200);
    await untilStatus(c, token, 401);

    await c.stop();
    for (const name of ['cluster-access', 'tokens']) cpSync(join(backup, name), join(c.dir, name));
    await c.restart({ samePort: true });
    await untilStatus(c, emergency, 200);
    assert.deepEqual([await statusOf(a, token), await statusOf(c, token), await statusOf(c, login)], [401, 401, 401]);
    assert.deepEqual([(await logIn(c)).status, (await logIn(c, 'the second password')).status], [401, 201]);
  });

  test('consumers and ephemeral members are closed, and have no password hash or writing token', async (t) => {
    const [a] = await startMembers(t, 'a');
    const early = await admit(a, await start(t, 'early'), '--consumer');
    await passwd(a);
    const [token, metrics] = [await newToken(a, 'deploy'), await newToken(a, 'prometheus', 'metrics:read')];
    const secrets = [PASSWORD, token, ...verifiersOf(a)];
    const hosts = [early];
    for (const role of ['consumer', 'ephemeral']) {
      hosts.push(await admit(a, await start(t, role), `--${role}`));
      assert.equal(await statusOf(hosts.at(-1)), 401);
    }
    await untilSettled(a, ...hosts);
    const { paths } = (await a.call('GET', '/openapi.json')).body;
    const reads = Object.keys(paths).filter((path) => paths[path].get && !/\{|^\/$|openapi/.test(path)
      && !paths[path].get.responses[200]?.content?.['text/event-stream']);
    for (const path of reads) {
      const { body } = await early.call('GET', path, bearer(early.ownerToken()));
      const bytes = Buffer.isBuffer(body) ? body : Buffer.from(JSON.stringify(body));
      assert.ok(!secrets.some((it) => bytes.includes(it)), path);
    }
    for (const [path, methods] of Object.entries(paths)) {
      for (const [method, { security }] of Object.entries(methods)) {
        if (!security?.length || /bootstrap/.test(path)) continue;
        assert.equal((await early.call(method.toUpperCase(), path.replace(/\{.*?\}/g, 'x'), {})).status, 401, `${method} ${path}`);
      }
    }
    const targets = (await a.call('GET', '/prometheus/targets', bearer(metrics))).body;
    assert.equal(targets.length, 4);
    for (const { labels } of targets) assert.equal(await statusOf(a, metrics, labels.__metrics_path__), 200);
    for (const host of hosts) {
      assert.deepEqual([await statusOf(host, metrics, '/metrics'), await statusOf(host, metrics)], [200, 403]);
      await host.fails(['images', 'ls'], code.failed, /token was not sent/, { env: { FIRN_TOKEN: token } });
      await host.fails(['passwd', '--cluster'], code.failed, /Only full, permanent members/);
    }
    const home = { env: { HOME: tempDir(t) }, input: 'a local password\n' };
    await early.succeed(['passwd'], { input: home.input });
    await early.fails(['login'], code.failed, /no password was sent/, home);
    await early.succeed(['login', '--local-user'], home);
    await early.succeed(['user', 'rm', 'admin']);
    await early.succeed(['remote', 'enable']);
    assert.equal((await call('GET', '/metrics', { port: portOf(early), token: metrics })).status, 200);
    await a.succeed(['token', 'rm', 'prometheus']);
    assert.equal(await statusOf(early, metrics, '/metrics'), 401);

    await Promise.all([a, ...hosts].map((node) => node.stop()));
    assert.deepEqual(filesWith(a, secrets).sort(), ['cluster-access', 'tokens']);
    for (const host of hosts) {
      assert.deepEqual(filesWith(host, secrets), []);
      await host.restart();
      assert.equal(await statusOf(host), 401);
    }
  });

  test('the client sends no token to a server that relays the proof of a member', async (t) => {
    const [[a], other] = await Promise.all([startMembers(t, 'a'), start(t, 'other')]);
    await a.succeed(['remote', 'enable', '--cluster'], { input: `${PASSWORD}\n` });
    await other.newToken('creates a certificate', 'viewer');
    const [key, cert] = ['http.key', 'http.crt'].map((name) => readFileSync(join(other.dir, name)));
    const received = [];
    const relay = createServer({ key, cert }, async (request, response) => {
      const { body } = await call('GET', request.url, { port: portOf(a) });
      received.push([request.headers.authorization, Boolean(body.token_proof)]);
      response.end(JSON.stringify(body));
    }).listen(0, HOST);
    t.after(() => relay.close());
    await once(relay, 'listening');
    await fails(['images', 'ls'], code.failed, /is not the one/,
      { url: `https://${HOST}:${relay.address().port}`, env: { FIRN_TOKEN: await newToken(a, 'deploy') } });
    assert.deepEqual(new Set(received.map(String)), new Set([',true']));
  });

  test('a member that is demoted or leaves deletes the hashes, and stays closed', async (t) => {
    const [a] = await startMembers(t, 'a');
    await passwd(a);
    const token = await newToken(a, 'deploy');
    for (const how of ['demote', 'remove', 'leave']) {
      const b = await admit(a, await start(t, how));
      await untilStatus(b, token, 200);
      const login = (await logIn(b)).body.token;
      await (how === 'leave' ? b.succeed(['cluster', how]) : a.succeed(['cluster', how, b.id]));
      await untilStatus(b, token, 401);
      await b.fails(['images', 'ls'], code.failed, /token was not sent/, { env: { FIRN_TOKEN: await newToken(a, how) } });
      await b.stop();
      assert.deepEqual(filesWith(b, verifiersOf(a)), [], how);
      await b.restart();
      assert.deepEqual([await statusOf(b), await statusOf(b, login)], [401, 401], how);
      if (how !== 'leave') continue;
      await b.succeed(['user', 'rm', 'admin']);
      assert.equal(await statusOf(b), 200);
    }
  });

  test('http.cluster_logins=false admits only the tokens for metrics', async (t) => {
    const [a] = await startMembers(t, 'a');
    await a.succeed(['remote', 'enable', '--cluster'], { input: `${PASSWORD}\n` });
    const [token, metrics] = [await newToken(a, 'deploy'), await newToken(a, 'prometheus', 'metrics:read')];
    const b = await admit(a, await start(t, 'b', { args: ['--http.cluster_logins=false'] }));
    await untilStatus(b, metrics, 200, '/metrics');
    assert.deepEqual([await statusOf(b), await statusOf(b, token), (await logIn(b)).status], [401, 401, 409]);
    assert.equal(lines(await b.output(['remote', 'status', '--json']))[0].enabled, false);
  });
});
