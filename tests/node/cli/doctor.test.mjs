// firn doctor: how it prints the findings of a node, and its checks of a machine without a node.
// status/findings.test.mjs causes the findings themselves.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';

import { code, firn, lines } from '../lib/cli.mjs';
import { Contract } from '../lib/contract.mjs';
import { fakeNode, problem } from '../lib/fake_node.mjs';
import { guard, tempDir } from '../lib/scope.mjs';
import { freePort, serve, silentPort } from '../lib/server.mjs';

const { out: versionText } = await firn(['--version']);
const version = versionText.trim().split(' ')[1];
const ago = (seconds) => new Date(Date.now() - seconds * 1000).toISOString();

const healthyNode = {
  id: 'ae58ff88'.repeat(8), name: 'attic', version, state: 'running',
  addresses: ['192.0.2.7:8421'], observed_addresses: ['192.0.2.7:8421'],
  p2p: { enabled: true, state: 'running', error: null,
    listening: ['0.0.0.0:8421', '[::]:8421'], not_bound: [] },
  p2p_state: 'running', peers: { connected: 1, known: 1 },
  http: '127.0.0.1:8420', http_listening: ['127.0.0.1:8420'], http_not_bound: [],
  data_dir: '/nowhere/firn', uptime_s: 60, started: ago(60),
  ticket: 'node', endpoint_ticket: 'endpoint',
  cluster: { state: 'none', name: null }, relay_candidates: [], http_protected: true,
};
const passed = { code: 'ok', severity: 'ok', check: 'disk', text: 'enough is free', cli_remedy: null };
const finding = (severity, values) =>
  ({ code: 'a_code', severity, check: 'peers', text: 'a peer is slow', cli_remedy: 'Wait for it.', ...values });

/** Run doctor against a node with these findings. */
async function examine(t, items, { node = {}, list = {} } = {}) {
  const fake = await fakeNode(t, {
    'GET /api/v1/node': { json: { ...healthyNode, ...node } },
    'GET /api/v1/findings': { json: { items, omitted: 0, complete: true, ...list } },
  });
  const got = await fake.cli(['doctor', '--json']);
  const found = lines(got.out);
  return { ...got, found, fake,
    wrong: found.filter((f) => f.verdict !== 'ok').map((f) => `${f.verdict} ${f.check}: ${f.text}`) };
}

test('the fixture matches the OpenAPI schema', () => {
  new Contract().checkData('Node', healthyNode);
});

test('a healthy node passes all checks', async (t) => {
  const got = await examine(t, [passed]);
  assert.deepEqual([got.code, got.wrong], [code.ok, []]);
  assert.match(got.found[0].text, /^attic \(ae58ff88ae\) answers at http:.*, up 1:00$/);
  // The data directory is not on this machine, so this machine is not checked.
  assert.deepEqual(got.found.map((f) => f.check), ['node', 'version', 'health', 'disk']);

  const plain = await got.fake.cli(['doctor']);
  assert.match(plain.out, /^ok {4}version {4}firn and firnd are /m);
  assert.equal(plain.err, '4 ok, 0 with warnings, 0 failed\n');
  const quiet = await got.fake.cli(['doctor', '-q']);
  assert.equal(quiet.out + quiet.err, '');
  assert.equal((await got.fake.cli(['doctor', '--strict'])).code, 0);
});

const ofStore = { check: 'health', component: 'store', problem: 'disk full' };

// Each: what the node reports, and the complete output about it.
for (const [name, items, options, want] of [
  ['another version', [], { node: { version: '99.0.0' } }, `warn version: this is firn ${version}, the node is firnd 99.0.0`],
  ['a notice', [finding('notice')], {}, 'warn peers: a peer is slow'],
  ['a warning', [finding('warning')], {}, 'warn peers: a peer is slow'],
  ['an error', [finding('error')], {}, 'warn peers: a peer is slow'],
  ['a critical finding', [finding('critical')], {}, 'fail peers: a peer is slow'],
  ['a degraded component', [finding('warning', { ...ofStore, ready: true })], {}, 'warn health: store degraded: disk full'],
  ['a failed component', [finding('critical', { ...ofStore, ready: false })], {}, 'fail health: store failed: disk full'],
  ['a shortened list', [], { list: { omitted: 1 } }, 'warn findings: the list is incomplete'],
  ['a check that has not finished', [], { list: { complete: false } }, 'warn findings: the list is incomplete'],
]) {
  test(`${name} is reported with a hint`, async (t) => {
    const got = await examine(t, [passed, ...items], options);
    assert.deepEqual([got.wrong, got.err], [[want], '']);
    assert.ok(got.found.find((f) => f.verdict !== 'ok').hint.length > 10);
    assert.equal(got.code, want.startsWith('fail') ? code.failed : code.ok);
    assert.equal((await got.fake.cli(['doctor', '--strict'])).code, code.failed);
  });
}

test('a node that refuses the request fails the command', async (t) => {
  const closed = await fakeNode(t, { 'GET /api/v1/node': problem(403, 'forbidden', 'Access is denied.') });
  const refused = await firn(['doctor', '--json'], { url: closed.url });
  assert.equal(refused.code, code.failed);
  assert.equal(lines(refused.out)[0].text, 'Access is denied.');
});

test('doctor and status fail if the node does not report its findings', async (t) => {
  for (const findings of [problem(404, 'route_not_found', 'there is no such route'), problem(500, 'internal', 'it broke'),
    { text: 'not JSON' }, { json: {} }]) {
    const fake = await fakeNode(t, { 'GET /api/v1/node': { json: healthyNode }, 'GET /api/v1/findings': findings });
    const [doctor, status] = [await fake.cli(['doctor', '--json']), await fake.cli(['status'])];
    const verdicts = lines(doctor.out).filter((f) => ['health', 'findings'].includes(f.check));
    assert.deepEqual([doctor.code, verdicts.map((f) => `${f.verdict} ${f.check}`)], [code.failed, ['fail findings']]);
    assert.notEqual(status.code, code.ok);
    assert.equal(status.out, '');
  }
});

// A free port, so that no node is there, and what firn says of this machine.
async function alone(t, { dir, env = {}, args = [] } = {}) {
  const port = await freePort();
  const got = await firn(['doctor', '--json', ...args], { url: `http://127.0.0.1:${port}`,
    env: { FIRN_DATA_DIR: dir ?? tempDir(t), FIRN_P2P_LISTEN: '127.0.0.1:0', ...env } });
  const found = lines(got.out);
  return { ...got, found, port, say: (check) =>
    found.filter((f) => f.check === check).map((f) => `${f.verdict} ${f.text}`) };
}

test('without a node, doctor says how to start one and checks the machine', async (t) => {
  const dir = tempDir(t);
  const got = await alone(t, { dir });
  assert.equal(got.code, code.failed);
  assert.equal(got.found[0].verdict, 'fail');
  assert.match(got.found[0].text, /^no node answers at http:\/\/127\.0\.0\.1:\d+$/);
  assert.match(got.found[0].hint, /firnd/);
  assert.deepEqual(got.say('data_dir'), [`ok ${dir} is not in use`]);
  assert.deepEqual(got.say('ports'), [`ok TCP 127.0.0.1:${got.port} is free`,
    'ok UDP 127.0.0.1:0 is free']);
  assert.equal(got.say('disk').length, 1);
  const never = await alone(t, { dir: join(dir, 'a', 'b') });
  assert.deepEqual(never.say('data_dir'), [`ok ${dir}/a/b does not exist yet; the node will create it`]);
  assert.equal(never.say('disk').length, 1);
  const home = tempDir(t);
  const file = join(home, '.config', 'firn', 'firn.yaml');
  assert.ok(!never.say('settings').some((s) => s.includes(home)));
  mkdirSync(join(home, '.config', 'firn'), { recursive: true });
  writeFileSync(file, 'http: {listen: 127.0.0.1:9}\n');
  assert.match((await alone(t, { env: { HOME: home } })).say('settings')[0],
    new RegExp(`^ok a node started here reads ${file};`));
  const other = await alone(t, { args: ['--data-dir', join(dir, 'c')] });
  assert.match(other.say('data_dir')[0], /c does not exist yet/);
});

test('no node at the URL, but its data is in use', async (t) => {
  const dir = tempDir(t);
  mkdirSync(dir, { recursive: true });
  writeFileSync(join(dir, 'lock'), '4711\n');
  const holder = guard(spawn('flock', [join(dir, 'lock'), 'sh', '-c', 'echo held; cat'],
    { stdio: ['pipe', 'pipe', 'inherit'] }));
  await new Promise((resolve) => holder.stdout.once('data', resolve));
  const got = await alone(t, { dir });
  holder.stdin.end();
  assert.deepEqual(got.say('data_dir'), [`fail ${dir} is in use by process 4711`]);
  assert.match(got.found.find((f) => f.check === 'data_dir').hint, /pid=4711,.*--url.*restart the node/);
});

test('no node, and another program has the UDP port', async (t) => {
  const listen = `127.0.0.1:${await silentPort(t)}`;
  const got = await alone(t, { env: { FIRN_P2P_LISTEN: `${listen}, nonsense` } });
  assert.deepEqual(got.say('ports').slice(1), [
    `fail UDP ${listen} cannot be bound: Address already in use`,
    'fail FIRN_P2P_LISTEN: "nonsense" is not ip:port']);
});

test('doctor reports a server that is not a node', async (t) => {
  const url = await serve(t, createServer((socket) => socket.end('SSH-2.0-x\r\n')));
  const got = await firn(['doctor', '--json'], { url,
    env: { FIRN_DATA_DIR: tempDir(t), FIRN_P2P_LISTEN: '127.0.0.1:0' } });
  assert.equal(got.code, code.failed);
  const found = lines(got.out);
  assert.match(found[0].text, /is not a node/);
  assert.ok(found.some((f) => f.verdict === 'fail' &&
    f.text === `TCP ${new URL(url).host} cannot be bound: Address already in use`));
});

test('kv get does not print the page of another server', async (t) => {
  const { url } = await fakeNode(t, { 'GET /api/v1/cluster/kv/k': { type: 'application/octet-stream', text: 'hi' } });
  const got = await firn(['kv', 'get', 'k'], { url });
  assert.deepEqual([got.code, got.out], [code.failed, '']);
  assert.match(got.err, /is it a firn node/);
});

test('kv get works behind a proxy that removes the ETag', async (t) => {
  const fake = await fakeNode(t, {
    'GET /api/v1/cluster/kv/k': { type: 'application/octet-stream', text: '<html>', headers: { 'X-Request-Id': '1' } } });
  assert.equal((await fake.succeed(['kv', 'get', 'k'])).out, '<html>');
});

test('in a pipe, status warns of a full disk, and keeps its output and exit code', async (t) => {
  const { url } = await fakeNode(t, {
    'GET /api/v1/node': { json: healthyNode },
    'GET /api/v1/findings': { json: { items: [{ code: 'disk_full', severity: 'critical', text: '12 MiB free' }] } },
    'GET /api/v1/storage': { json: {} },
    'GET /api/v1/transfers/stats': { json: {} },
    'GET /api/v1/transfers': { json: { items: [], next: null } },
  });
  const got = await firn(['status'], { url });
  assert.deepEqual([got.code, got.err], [0, 'firn: warning: the disk is full: 12 MiB free\n']);
  assert.match(got.out, /^attic works\nstorage /);
});

test('an unreachable remote node causes no checks of this machine', async () => {
  const got = await firn(['doctor', '--json'], { url: 'http://[::ffff:127.0.0.2]:1' });
  assert.equal(got.code, code.failed);
  const found = lines(got.out);
  assert.equal(found.length, 1);
  assert.match(found[0].hint, /on that machine/);
});
