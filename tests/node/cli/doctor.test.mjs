// firn doctor: its output for nodes with faults, and for machines without a node.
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
};
const source = (name, values) => ({ name, enabled: true, state: 'running',
  since: ago(60), error: null, announced: name === 'mdns', runs: 1, discovered: 0,
  faults: {}, sightings: [], ...values });
const peer = (n, values) => ({ id: `${n}`.repeat(64), name: null, kind: 'firn',
  state: 'connected', addresses: [], path: null, last_error: null, ...values });
const task = (values) => ({ name: 'peers.sweep', runs: 10, errors: 0, last_run: ago(1),
  last_error: null, last_error_at: null, ...values });
const metrics = (values) => Object.entries({
  firn_disk_free_bytes: 5e11, firn_disk_size_bytes: 1e12,
  'firn_store_damaged_groups_total{found_by="read"}': 0,
  process_max_fds: 65536, process_open_fds: 60, ...values,
}).map(([name, value]) => `${name} ${value}\n`).join('');

// A healthy node, except for the given answers.
async function examine(t, { node = {}, discovery, peers, tasks, values, ready, aheadS = 0 } = {}) {
  const fake = await fakeNode(t, {
    'GET /api/v1/node': (request, response) => {
      const text = JSON.stringify({ ...healthyNode, ...node });
      response.writeHead(200, { 'Content-Type': 'application/json',
        Date: new Date(Date.now() + aheadS * 1000).toUTCString() });
      response.end(text);
    },
    'GET /api/v1/config': { json: { items: [] } },
    'GET /metrics': (q, response) => response.end(metrics(values)),
    'GET /readyz': (q, response) => {
      response.writeHead(ready === undefined ? 200 : 503);
      response.end(ready ?? '[+]loop ok\n[+]store ok\n[!]discovery.mdns failed: x\nready\n');
    },
    'GET /api/v1/discovery': { json: { sources: discovery ?? [source('mdns')] } },
    'GET /api/v1/peers': { json: { items: peers ?? [peer(1)], next: null } },
    'GET /api/v1/diag/tasks': { json: { items: tasks ?? [task()] } },
  });
  const got = await fake.cli(['doctor', '--json']);
  const found = lines(got.out);
  return {
    ...got,
    found,
    fake,
    // All checks that are not ok, as "verdict check: text".
    wrong: found.filter((f) => f.verdict !== 'ok')
      .map((f) => `${f.verdict} ${f.check}: ${f.text}`),
    text: (check) => found.filter((f) => f.check === check).map((f) => f.text).join('\n'),
    hint: (check) => found.filter((f) => f.check === check).map((f) => f.hint).join('\n'),
  };
}

test('the fixtures match the OpenAPI schemas', () => {
  const contract = new Contract();
  contract.checkData('Node', healthyNode);
  contract.checkData('DiscoverySource', source('mdns'));
  contract.checkData('DiagTask', task());
});

test('a healthy node passes all checks', async (t) => {
  const got = await examine(t);
  assert.deepEqual(got.wrong, []);
  assert.equal(got.code, code.ok);
  assert.match(got.text('node'), /^attic \(ae58ff88ae\) answers at http:.*, up 1:00$/);
  for (const check of ['version', 'health', 'http', 'p2p', 'addresses', 'nat', 'mdns',
    'peers', 'clock', 'disk', 'data', 'files', 'tasks'])
    assert.ok(got.found.some((f) => f.check === check), check);
  // The data directory is not on this machine, so the multicast of this one is not checked.
  assert.ok(!got.found.some((f) => f.check === 'multicast'));

  const plain = await got.fake.cli(['doctor']);
  assert.match(plain.out, /^ok {4}version {4}firn and firnd are /m);
  assert.match(plain.err, /^\d+ ok, 0 with warnings, 0 failed\n$/);
  const quiet = await got.fake.cli(['doctor', '-q']);
  assert.equal(quiet.out + quiet.err, '');
  assert.equal((await got.fake.cli(['doctor', '--strict'])).code, 0);
});

// Each: a fault of the node, and the complete output about it.
const troubles = [
  ['another version', { node: { version: '99.0.0' } },
    [new RegExp(`^warn version: this is firn ${version}, the node is firnd 99\\.0\\.0$`)]],
  ['a component that fails', { ready: '[+]loop ok\n[-]store failed: disk full\nnot ready\n' },
    [/^fail health: store failed: disk full$/]],
  ['keys without a majority', { ready: '[+]loop ok\n[!]keys degraded: missing: attic\nready\n' },
    [/^warn health: keys degraded: missing: attic$/]],
  ['HTTP that others reach', { node: { http_listening: ['127.0.0.1:8420', '0.0.0.0:8420'] } },
    [/^warn http: 0\.0\.0\.0:8420 can be reached by others/]],
  ['an HTTP address that is taken', { node: { http_not_bound: ['127.0.0.2:80: in use'] } },
    [/^warn http: not bound: 127\.0\.0\.2:80: in use$/]],
  ['the same of a node with tokens',
    { node: { http_protected: true, http_not_bound: ['127.0.0.2:80: in use'] } },
    [/^warn http: not bound: 127\.0\.0\.2:80: in use$/]],
  ['a UDP address that is taken',
    { node: { p2p: { ...healthyNode.p2p, not_bound: ['[::]:8421: in use'] } } },
    [/^warn p2p: not bound: \[::\]:8421: in use$/]],
  ['p2p that could not start',
    { node: { p2p: { enabled: true, state: 'failed', error: 'port in use', listening: [], not_bound: [] } } },
    [/^fail p2p: not running: port in use$/]],
  ['p2p that was stopped',
    { node: { p2p: { enabled: true, state: 'stopped', error: null, listening: [], not_bound: [] } } },
    [/^warn p2p: stopped by request/]],
  ['only loopback', { node: { addresses: ['127.0.0.1:8421'], observed_addresses: [] } },
    [/^warn addresses: no other machine can reach this node: 127\.0\.0\.1:8421$/]],
  ['address translation', { node: { observed_addresses: ['203.0.113.5:40771', '192.0.2.7:8421'] } },
    [/^warn nat: behind a router \(NAT\): peers see this node at 203\.0\.113\.5:40771,/]],
  ['a router that takes another port for each connection',
    { node: { observed_addresses: ['203.0.113.5:40771', '203.0.113.5:40772'] } },
    [/^warn nat: .*\(symmetric NAT\), at 203\.0\.113\.5:40771 and 1 more;/]],
  ['peers behind others', { peers: [peer(1, { path: { kind: 'relay', addr: null, why: 'x' } })] },
    [/^warn peers: the path to 1 of the peers leads through other nodes$/]],
  ['a source that fails', { discovery: [source('mdns', { state: 'failed', announced: false,
    error: 'avahi-daemon is not running' }), source('lan')] },
  [/^warn mdns: failed: avahi-daemon is not running$/]],
  ['nobody there', { peers: [] }, [/^warn peers: no other node was found$/]],
  ['nobody connected', { peers: [peer(1, { state: 'disconnected' })] },
    [/^warn peers: none of 1 known peers is connected$/]],
  ['peers that fail', { peers: [peer(1),
    ...[2, 3].map((n) => peer(n, { state: 'failed', last_error: `192.0.2.${n}:1: no answer` })),
    peer(4, { state: 'failed', last_error: 'refused' })] },
  [/^warn peers: 3 of the peers cannot be reached; the most frequent error \(count: 2\): no answer$/]],
  ['a full disk', { values: { firn_disk_free_bytes: 1e6 } }, [/^fail disk: 976 KiB free, 0% of/]],
  ['a disk that fills', { values: { firn_disk_free_bytes: 4e10 } }, [/^warn disk: 37\.2 GiB free, 4% of/]],
  ['damaged blobs', { values: { 'firn_store_damaged_groups_total{found_by="verify"}': 2 } },
    [/^warn data: 2 pieces of blobs/]],
  ['few descriptors', { values: { process_max_fds: 1024 } }, [/^warn files: 60 of 1024/]],
  ['no descriptors left', { values: { process_open_fds: 65000 } }, [/^fail files: 65000 of 65536/]],
  ['work that fails', { tasks: [task({ name: 'peers.save', errors: 3, last_error: 'disk full',
    last_error_at: ago(5) })] }, [/^warn tasks: peers\.save failed recently \(3 of 10 times\): disk full$/]],
  ['a clock that is ahead', { aheadS: 90 },
    [/^warn clock: the node's clock is [6-9]\d\.\d s ahead of this machine's clock$/]],
  ['a clock that is behind', { aheadS: -3600 },
    [/^warn clock: the node's clock is (359\d|36[0-2]\d)\.\d s behind this machine's clock$/]],
];

for (const [name, trouble, want] of troubles) {
  test(`${name} is reported with a hint`, async (t) => {
    const got = await examine(t, trouble);
    assert.equal(got.wrong.length, want.length, got.wrong.join('\n'));
    want.forEach((pattern, i) => assert.match(got.wrong[i], pattern));
    for (const f of got.found.filter((one) => one.verdict !== 'ok'))
      assert.ok(f.hint.length > 10, `${f.check}: ${f.hint}`);
    assert.equal(got.code, got.wrong.some((w) => w.startsWith('fail'))
      ? code.failed : code.ok);
    assert.equal(got.err, '');
  });
}

test('old errors, disabled features and pending work cause no warning', async (t) => {
  const got = await examine(t, {
    tasks: [task({ errors: 3, last_error: 'disk full', last_error_at: ago(3600) })],
    discovery: [source('mdns', { state: 'off', enabled: false }),
      source('dns', { state: 'starting' })],
    node: { observed_addresses: ['127.0.0.1:8421'] },
    aheadS: 2,
  });
  assert.deepEqual(got.wrong, []);
  assert.equal(got.text('mdns'), 'disabled by the settings');
});

test('the network checks are skipped for a node without p2p', async (t) => {
  const got = await examine(t, { node: { addresses: [],
    p2p: { enabled: false, state: 'disabled', error: null, listening: [], not_bound: [] } },
  discovery: [source('mdns', { state: 'off' })], peers: [] });
  assert.deepEqual(got.wrong, []);
  assert.match(got.text('p2p'), /disabled by p2p\.enabled/);
  assert.ok(!got.found.some((f) => ['addresses', 'mdns', 'peers'].includes(f.check)));
});

test('an older node, or one that refuses, gets the checks that are possible', async (t) => {
  const fake = await fakeNode(t, {
    'GET /api/v1/node': { json: { id: 'ab'.repeat(32), version, p2p: [] } },
    'GET /readyz': problem(500, 'internal', 'it broke'),
  });
  const got = await fake.cli(['doctor', '--json']);
  assert.ok(lines(got.out).some((f) => f.check === 'version' && f.verdict === 'ok'));
  // Checks without data are neither passed nor failed.
  assert.ok(!lines(got.out).some((f) => ['http', 'p2p', 'disk'].includes(f.check)));

  const closed = await fakeNode(t, { 'GET /api/v1/node': problem(403, 'forbidden', 'Access is denied.') });
  const refused = await firn(['doctor', '--json'], { url: closed.url });
  assert.equal(refused.code, code.failed);
  assert.equal(lines(refused.out)[0].text, 'Access is denied.');
});

test('doctor and status judge a node themselves only if it lacks /findings', async (t) => {
  for (const [findings, isOlder] of [
    [problem(404, 'route_not_found', 'there is no such route'), true],
    [problem(500, 'internal', 'it broke'), false],
    [problem(404, 'node_not_found', 'attic'), false],
    [{ text: 'not JSON' }, false],
  ]) {
    const fake = await fakeNode(t, {
      'GET /api/v1/node': { json: healthyNode },
      'GET /api/v1/findings': findings,
      'GET /readyz': { type: 'text/plain', text: 'ready\n' },
    });
    const [doctor, status] = [await fake.cli(['doctor', '--json']), await fake.cli(['status'])];
    const verdicts = lines(doctor.out).filter((f) => ['health', 'findings'].includes(f.check));
    assert.deepEqual(verdicts.map((f) => `${f.verdict} ${f.check}`), [isOlder ? 'ok health' : 'fail findings']);
    assert.equal(doctor.code, isOlder ? 0 : code.failed);
    assert.equal(status.code === 0, isOlder, status.err);
  }
});

test('doctor says whether the node verifies signatures, and neither state is a problem', async (t) => {
  const signatures = async (trust) => {
    const fake = await fakeNode(t, { 'GET /api/v1/node': { json: healthyNode }, 'GET /api/v1/trust': trust });
    return lines((await fake.cli(['doctor', '--json'])).out)
      .filter((f) => f.check.startsWith('sign')).map((f) => `${f.verdict} ${f.check}: ${f.text}`).join('\n');
  };
  const publishers = [{ label: 'ci', patterns: ['*'] }];
  assert.match(await signatures({ json: { publishers, refused: 0 } }),
    /^ok signatures: the node verifies .*\nok signing: the node trusts publishers \(1\), and refuses nothing$/);
  assert.match(await signatures({ json: { publishers, refused: 2 } }),
    /^ok signatures: the node verifies .*\nwarn signing: .*\(2\)$/);
  assert.match(await signatures({ json: { publishers: [], refused: 0 } }),
    /^ok signatures: the node does not verify .*trust\.publishers is not set$/);
  assert.match(await signatures(problem(404, 'not_found', 'No such route.')),
    /^ok signatures: the node does not verify .*0\.4\.0 or later$/);
  assert.equal(await signatures(problem(403, 'scope_missing', 'Access is denied.')), '');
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
