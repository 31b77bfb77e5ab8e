// Every stream and long poll of openapi.yaml keeps the contract of docs/reference/streams.md.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import http from 'node:http';
import https from 'node:https';
import { connect } from 'node:net';
import { join } from 'node:path';
import { before, beforeEach, test } from 'node:test';

import { admit, formCluster, startNode, untilLinked, untilVoters } from '../lib/cluster.mjs';
import { noNginx } from '../lib/imports.mjs';
import { HOST, LISTEN, noHost } from '../lib/login.mjs';
import { netnsMissing } from '../lib/netns.mjs';
import { runNginx } from '../lib/nginx.mjs';
import { openapi } from '../lib/operations.mjs';
import { startImporter, startOrigin } from '../lib/origin.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

/**
 * A request that waits indefinitely. `gap` is the field in which its poll reports a gap.
 * @typedef {{ id: string, kind: 'stream' | 'poll', path: string, method?: string, json?: object,
 *   body?: Buffer, gap?: string }} Row
 */

const skip = noHost || noNginx || netnsMissing({ nft: true });
const scope = fileScope();
const content = randomBytes(1_000_000);
// The rows run on `node`. `other` is a second member.
let node, other, third, consumer, token, otherToken, url, transfer, remoteBlob;

/** @returns {Row[]} */
function table() {
  const stream = (id, path, more) => ({ id, kind: 'stream', path, ...more });
  const poll = (id, path, more) => ({ id, kind: 'poll', path, ...more });
  const feed = (id, path, gap) => [stream(id, path, { gap }), poll(id, path, { gap })];
  const write = (id, method, path, json) => poll(id, path, { method, json });
  const drain = `/cluster/members/${other?.id}/drain`;
  return [
    ...feed('getEvents', '/events?types=service', 'reset'),
    ...feed('getDocEvents', '/docs/notes/events', 'reset'),
    ...feed('getKeyChanges', '/cluster/changes?prefix=quiet/', 'lost'),
    stream('getTransferEvents', `/transfers/${transfer}/events`),
    stream('getImageRolloutEvents', '/images/web/stable/rollout/events'),
    stream('getConfigRolloutEvents', '/configs/site/rollout/events'),
    poll('getLogs', '/logs?level=error&text=never'),
    poll('getTransfer', `/transfers/${transfer}`),
    poll('getImageImport', '/images/slow/1/import'),
    poll('getImagePlacement', '/images/web/1/placement'),
    poll('getDrain', drain),
    poll('getImageRollout', '/images/web/stable/rollout'),
    poll('getConfigRollout', '/configs/site/rollout'),
    poll('getConfiguration', '/configs/site?after=1'),
    poll('publishConfiguration', '/configs/site?kind=file', { method: 'PUT', body: content }),
    poll('putFile', '/files/slow', { method: 'PUT', body: content }),
    write('rollBackConfiguration', 'POST', '/configs/site/rollback', { revision: 1 }),
    write('patchConfigRollout', 'PATCH', '/configs/site/rollout', {}),
    write('putImageRollout', 'PUT', '/images/web/stable/rollout', { where: {} }),
    write('patchImageRollout', 'PATCH', '/images/web/stable/rollout', { paused: false }),
    write('putImagePlacement', 'PUT', '/images/web/1/placement', { replicas: 3 }),
    write('startDrain', 'PUT', drain),
    write('importImage', 'POST', '/images/slow/1/import', { url }),
    write('importFile', 'POST', '/imports', { url: `${url}?file` }),
    write('startTransfer', 'POST', '/transfers', remoteBlob),
  ];
}

const nameOf = (row) => `${row.id} (${row.kind})`;
const isStream = (row) => row.kind === 'stream';
const isRead = (row) => !row.method;
const rowsOf = (id) => table().filter((row) => row.id === id);

/** Send the request of a row. The result is the row with the response so far. */
function open(t, row, { base = node.url(''), wait = 600, query, headers, ...options } = {}) {
  const target = new URL(`${base}/api/v1${row.path}`);
  for (const [name, value] of Object.entries({ ...!isStream(row) && { wait }, ...query }))
    target.searchParams.set(name, value);
  const request = (target.protocol === 'https:' ? https : http).request(target, {
    method: row.method, agent: false, ...options,
    headers: { ...row.json && { 'content-type': 'application/json' }, ...headers },
  });
  const watch = { ...row, status: 0, code: undefined, text: '', hasEnded: false, close: () => request.destroy() };
  request.on('error', (error) => Object.assign(watch, { hasEnded: true, text: watch.text + error.message }));
  request.on('response', (response) => {
    Object.assign(watch, { status: response.statusCode, code: response.headers['x-firn-status'] });
    response.on('data', (data) => { watch.text += data; });
    response.on('close', () => { watch.hasEnded = true; });
  });
  request.end(row.body ?? JSON.stringify(row.json));
  t.after(watch.close);
  return watch;
}

const openAll = (t, rows, options) => rows.map((row) => open(t, row, options));
const describe = (watch) => `${nameOf(watch)}: ${watch.status} ${watch.code} ${watch.text.slice(-200)}`;
const assertAll = (watches, isMet) => assert.deepEqual(watches.filter((w) => !isMet(w)).map(describe), []);
const untilAll = (what, watches, isMet) => until(what, () => watches.every(isMet)).catch((error) =>
  assert.fail([error.message, ...watches.filter((w) => !isMet(w)).map(describe)].join('\n')));

/** The latest status that a watch has received. */
const codeOf = (watch) => [...watch.text.matchAll(/^: status (\w+)$/gm)].at(-1)?.[1] ?? watch.code;
const hasGap = (watch) => isStream(watch) ? /^event: reset\ndata: .*"code":"position_lost"/m.test(watch.text)
  : watch.hasEnded && JSON.parse(watch.text)[watch.gap];
const positionOf = (watch) => isStream(watch) ? [...watch.text.matchAll(/^id: (.+)$/gm)].at(-1)[1]
  : JSON.parse(watch.text).next;
const running = async (at) => await at.metric('firn_http_requests_running') - 1;
const untilIdle = (at) => until('the node has freed all requests', async () => await running(at) === 0);
const forwarded = () => ({ base: other.url(`/api/v1/nodes/${node.id}`), headers: { authorization: `Bearer ${otherToken}` } });
const writeOnMajority = (key) => until('the majority accepts a write', async () =>
  (await other.call('PUT', `/api/v1/cluster/kv/${key}`, { body: 'missed' })).status < 300);
const knowing = (code) => ({ headers: { 'x-firn-status': code } });

/** Wait until the node has all the requests, and has checked their clients at least twice. */
async function untilWaiting(watches) {
  await untilAll('the streams begin', watches.filter(isStream), (w) => w.text);
  await until('the requests arrive', async () =>
    watches.some((w) => w.hasEnded) || await running(node) >= watches.length);
  await node.api('GET', '/events?types=service&wait=1.2');
  assertAll(watches, (w) => !w.hasEnded);
}

/** Cut `nodes` off from all peers. Returns a function that ends this. */
function cutOff(t, nodes) {
  const nft = (input) => execFileSync('/usr/sbin/nft', [input]);
  const ports = (list) => `{ ${list.map((it) => it.p2p[0].split(':').at(-1))} }`;
  // The nodes would fall back to TCP, where the source port does not identify them.
  nft(`add table inet streams; add chain inet streams cut { type filter hook input priority 0; };
    add rule inet streams cut udp sport ${ports(nodes)} drop;
    add rule inet streams cut udp dport ${ports(nodes)} drop;
    add rule inet streams cut tcp dport ${ports([node, other, third, consumer])} drop`);
  t.after(() => nft('delete table inet streams'));
  return () => nft('flush table inet streams');
}

// No work ever finishes: the origin and the nodes send too slowly.
before(async () => {
  if (skip) return;
  url = (await startOrigin(scope)).serve('/disk.raw', (_, response) => {
    response.writeHead(200, { 'content-length': 1e6 }).write('x');
    // An import gives up on a silent origin.
    const timer = setInterval(() => response.write('x'), 10_000);
    response.on('close', () => clearInterval(timer));
  });
  const dir = tempDir(scope);
  const first = await startNode(scope, { dir });
  token = await first.newToken('test', 'admin');
  await first.stop();
  // A heartbeat would reveal an abandoned stream by itself.
  const args = ['--events.heartbeat=1h'];
  const options = { cluster: '', discovery: ['exchange'], args };
  node = await startImporter(scope, '127.0.0.1', { ...options, dir, args: [...args, LISTEN] });
  other = await startNode(scope, options);
  otherToken = await other.newToken('test', 'admin');
  third = await startNode(scope, { ...options, args: ['--events.heartbeat=1s'] });
  await formCluster([other, node, third]);
  await untilVoters([node, other, third], 3);
  consumer = await admit(other, await startNode(scope, options), '--consumer');
  await untilVoters([consumer], 3);
  for (const it of [node, other]) await it.quiet('limits', '--upload', '1KiB/s');
  remoteBlob = { hash: (await other.addBytes(randomBytes(content.length))).hash, peers: [other.peer] };
  await node.api('POST', '/docs', { json: { name: 'notes' } });
  await node.addImage('web:1', content.length);
  await node.quiet('images', 'promote', 'web:1', 'stable');
  await node.api('PUT', '/images/web/1/placement', { json: { replicas: 3 } });
  await node.api('PUT', '/images/web/stable/rollout', { json: { where: {} } });
  await node.api('PUT', '/configs/site?kind=file&wait=0', { body: content });
  await node.api('POST', '/configs/site/followers', { json: { path: '/site' } });
  await node.api('PUT', `/cluster/members/${other.id}/drain`);
  transfer = (await node.api('POST', '/images/slow/1/import', { json: { url } })).id;
});

// untilWaiting() must not count the requests of the previous test.
beforeEach(() => skip || untilIdle(node));

test('the table has every stream and poll of OpenAPI, and each documents its status', () => {
  const api = openapi();
  const resolve = (it) => it?.$ref?.split('/').slice(1).reduce((at, key) => at[key], api) ?? it;
  const found = [];
  for (const path of Object.values(api.paths)) {
    for (const { operationId: id, parameters = [], responses } of Object.values(path)) {
      if (!id) continue;
      const names = [...path.parameters ?? [], ...parameters].map((it) => resolve(it).name);
      const types = resolve(responses[200])?.content ?? {};
      const streams = 'text/event-stream' in types;
      const polls = names.includes('wait') && (!streams || 'application/json' in types);
      if (streams) found.push({ id, kind: 'stream' });
      if (polls) found.push({ id, kind: 'poll' });
      if (streams) assert.ok(names.includes('status'), id);
      if (polls && path.get?.operationId === id) assert.ok(names.includes('X-Firn-Status'), id);
    }
  }
  assert.deepEqual(table().map(nameOf).sort(), found.map(nameOf).sort());
});

test('abandoned requests are freed: direct, over TLS and forwarded', { skip }, async (t) => {
  const tls = { base: `https://${HOST}:8420`, rejectUnauthorized: false, headers: { authorization: `Bearer ${token}` } };
  const forwardable = table().filter((row) => isRead(row) || !/^\/(configs|cluster)\//.test(row.path));
  const watches = [...openAll(t, table()), ...openAll(t, table(), tls), ...openAll(t, forwardable, forwarded())];
  await untilWaiting(watches);
  for (const watch of watches) watch.close();
  await untilIdle(node);
  await untilIdle(other);
  assert.equal(await node.metric('firn_http_sse_clients'), 0);
});

test('a stream continues after a half-close', { skip }, async (t) => {
  const { hostname, port } = new URL(node.url(''));
  const socket = connect(port, hostname);
  t.after(() => socket.resetAndDestroy());
  let text = '';
  socket.on('data', (data) => { text += data; });
  socket.write('GET /api/v1/cluster/changes?prefix=half HTTP/1.0\r\nHost: localhost\r\n\r\n');
  await until('the stream begins', () => text.includes('retry: '));
  socket.end();
  await until('the node has probed the client twice', () => text.includes(':\n\n:\n\n'));
  await node.api('PUT', '/cluster/kv/half', { body: 'closed' });
  await until('the change arrives', () => text.includes('"closed"'));
});

test('nginx with default buffering passes on events, heartbeats and disconnects', { skip }, async (t) => {
  const home = tempDir(t);
  const socketPath = join(home, 'socket');
  await runNginx(t, { home, socket: socketPath }, `access_log off; server {
    listen unix:${socketPath};
    location / { proxy_pass ${node.url('')}; }
    location /third/ { proxy_pass ${third.url('/')}; proxy_read_timeout 10s; } }`);
  const idle = open(t, table()[0], { socketPath, base: 'http://localhost/third' });
  const watches = openAll(t, table(), { socketPath });
  await untilWaiting(watches);
  const polls = openAll(t, table().filter((row) => !isStream(row)), { socketPath, wait: 0.2 });
  await untilAll('the status arrives', [...watches.filter(isStream), ...polls], (w) => w.code === 'current');
  for (const watch of watches) watch.close();
  await untilIdle(node);
  await untilAll('an idle stream outlasts the timeout', [idle], (w) => w.text.split(': still here').length > 12);
});

test('a node reports that it is cut off, and then that it is current', { skip }, async (t) => {
  const reads = openAll(t, table().filter(isRead), knowing('current'));
  const streams = reads.filter(isStream);
  const unaware = openAll(t, table().filter((row) => row.gap && !isStream(row)));
  const writes = openAll(t, table().filter((row) => !isRead(row)), knowing('current'));
  const keys = open(t, { kind: 'stream', path: '/cluster/changes?prefix=cut' });
  const onConsumer = openAll(t, rowsOf('getKeyChanges').filter(isStream), { base: consumer.url('') });
  await untilWaiting([...reads, ...unaware, ...writes, keys]);
  await untilAll('the stream of the consumer begins', onConsumer, (w) => w.text);
  assertAll([...streams, ...onConsumer], (w) => codeOf(w) === 'current');

  const heal = cutOff(t, [node, consumer]);
  await untilAll('the member is stale', reads, (w) => codeOf(w) === 'no_majority');
  await untilAll('the consumer is stale', onConsumer, (w) => codeOf(w) === 'no_full_member');
  await writeOnMajority('cut');
  const late = openAll(t, table().filter(isStream), { query: { status: true } });
  await untilAll('new streams are stale', late, (w) => w.text.includes('event: status\ndata: {"code":"no_majority"}'));
  const polls = openAll(t, unaware, knowing('no_majority'));
  // A wait for copies may give up before the node has noticed the lost majority.
  assertAll(writes, (w) => !w.hasEnded || w.code === 'no_majority' || w.text.includes('copies_refused'));

  heal();
  await untilAll('all are current', [...streams, ...polls, ...onConsumer], (w) => codeOf(w) === 'current');
  await untilAll('the missed change arrives', [keys], (w) => w.text.includes('"missed"'));
  assertAll(unaware, (w) => !w.hasEnded);
  assertAll(streams, (w) => !w.text.includes('event: status'));
  await untilLinked(node, other, third);
});

test('a forwarded poll carries the status in both directions', { skip }, async (t) => {
  const { base, headers } = forwarded();
  const polls = openAll(t, table().filter((row) => isRead(row) && !isStream(row)),
    { base, headers: { ...headers, 'x-firn-status': 'no_majority' } });
  await untilAll('the polls end', polls, (w) => w.code === 'current');
});

test('a position from elsewhere is resumed or reported as a gap', { skip }, async (t) => {
  const { revision } = await other.api('PUT', '/cluster/kv/moved', { body: 'first' });
  const rows = rowsOf('getKeyChanges').map((row) => ({ ...row, path: '/cluster/changes?prefix=moved' }));
  const resumed = openAll(t, rows, { query: { since: revision } });
  await other.api('PUT', '/cluster/kv/moved', { body: 'second' });
  await untilAll('the next change arrives', resumed, (w) => w.text.includes('"second"'));
  assertAll(resumed, (w) => !hasGap(w) && !w.text.includes('"first"'));

  const { next } = await other.api('GET', '/events?wait=0');
  const unknown = openAll(t, rows, { query: { since: 1e9 } });
  const foreign = openAll(t, table().filter((row) => row.gap === 'reset'), { query: { since: next } });
  await untilAll('the gap is reported', [...unknown, ...foreign], hasGap);
  assertAll(unknown, (w) => positionOf(w) < 1e9);
});

test('a node reports that it stops, and every watch continues after the restart', { skip }, async (t) => {
  const direct = openAll(t, table());
  const watches = [...direct, ...openAll(t, table().filter(isRead), forwarded())];
  await untilWaiting(watches);
  assert.equal(await node.stop(), 0);
  await untilAll('the requests end', watches, (w) => w.hasEnded);
  assertAll(watches, (w) => codeOf(w) === 'shutting_down');

  await writeOnMajority('quiet/key');
  await node.restart({ samePort: true });
  await untilVoters([node], 3);
  const feeds = direct.filter((w) => w.gap).map((w) => open(t, w, { query: { since: positionOf(w) } }));
  await untilAll('the feeds resume or report the gap', feeds, (w) => w.text.includes('"missed"') || hasGap(w));
  const states = direct.filter((w) => isStream(w) && !w.gap)
    .map((w) => open(t, w, { headers: { 'last-event-id': positionOf(w) } }));
  await untilAll('the state is sent again', states, (w) => w.text.includes('event: progress'));
  await untilLinked(node, other, third);
  await untilWaiting(openAll(t, table().filter((row) => !row.gap)));
});
