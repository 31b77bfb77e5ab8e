// Every operation of openapi.yaml but those of documents, with good and with bad
// input, on a running daemon: each answer must be one that is described.

import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { before, test } from 'node:test';

import { keysOf, startCluster, startNode } from '../lib/cluster.mjs';
import { Contract } from '../lib/contract.mjs';
import { batchItem, batchOf, pattern } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { fileScope } from '../lib/scope.mjs';
import { silentPort } from '../lib/server.mjs';
import { record } from '../lib/speed.mjs';
import { sseEvents } from '../lib/sse.mjs';
import { until } from '../lib/wait.mjs';

const NOWHERE = '0'.repeat(64);
const STRANGER = // a key that nobody here has
  'ae58ff8833241ac82d6ff7611046ed67b5072d142c588d0063e942d9a75502b6';
const API = '/api/v1';

const contract = new Contract();
const scope = fileScope();
let node;
let other; // a second node with a blob to fetch
let far; // a third one, which the first has nothing to do with at first
let blob;
let foreign;

const { expect, refused } = contract.calls(() => node);

/** A port without a server. */
const deafPort = async () => `127.0.0.1:${await silentPort(scope)}`;

before(async () => {
  [node, other, far] = await Promise.all([
    Firnd.start(scope, { args: ['--import.allowed_hosts=localhost'] }), Firnd.start(scope),
    // It does not come back by itself when it was forgotten.
    Firnd.start(scope, { args: ['--peers.reconnect=false'] }),
  ]);
  blob = await node.addBytes(pattern(100_000), { tag: 'contract' });
  foreign = await other.addBytes(pattern(50_000));
});

test('the page, its parts and the document', async () => {
  const page = await expect(200, 'getDashboard', '/');
  assert.match(page.headers.get('content-security-policy'),
    /default-src 'none'/);
  await expect(304, 'getDashboard', '/',
    { headers: { 'if-none-match': page.headers.get('etag') } });
  await refused(400, 'invalid_request', 'getDashboard', '/?x=1');

  const asset = /(?:src|href)="(assets\/[^"]+)"/.exec(String(page.body));
  assert.ok(asset, 'the page has parts');
  await expect(200, 'getAsset', `/${asset[1]}`);
  await refused(404, 'asset_not_found', 'getAsset', '/assets/nothing.js');

  const doc = await expect(200, 'getOpenapi', '/openapi.json');
  assert.equal(doc.body.openapi, '3.1.0');
  await refused(400, 'invalid_request', 'getOpenapi', '/openapi.json?x');
});

test('health, version, metrics', async () => {
  assert.equal(String((await expect(200, 'getLivez', '/livez')).body), 'ok\n');
  const { body } = await expect(200, 'getReadyz', '/readyz?verbose');
  for (const part of ['loop', 'store', 'docs', 'p2p', 'http']) {
    assert.ok(String(body).includes(`[+]${part} ok\n`), `${part}: ${body}`);
  }
  const less = await expect(200, 'getReadyz',
    '/readyz?verbose&exclude=p2p&exclude=store');
  assert.match(String(less.body), /\[\+\]p2p excluded/);
  await refused(400, 'invalid_request', 'getLivez', '/livez?verbose=maybe');
  await refused(400, 'invalid_request', 'getReadyz', '/readyz?verbos');
  await expect(200, 'getApiIndex', API);
  await refused(400, 'invalid_request', 'getApiIndex', `${API}?x`);
  await expect(200, 'getVersion', '/version');
  await refused(400, 'invalid_request', 'getVersion', '/version?x');
  await expect(200, 'getMetrics', '/metrics');
  await refused(400, 'invalid_request', 'getMetrics', '/metrics?x');
});

test('the node and its settings', async () => {
  const { body } = await expect(200, 'getNode', `${API}/node`);
  assert.equal(body.id, node.id);
  assert.equal(body.http, node.http);
  assert.deepEqual(body.p2p.listening, node.p2p);
  assert.match(body.ticket, /^node/);
  assert.match(body.endpoint_ticket, /^endpoint/);
  await refused(400, 'invalid_request', 'getNode', `${API}/node?x`);
  assert.equal((await expect(200, 'getBootstrap', `${API}/bootstrap`)).body.id, node.id);
  await refused(400, 'invalid_request', 'getBootstrap', `${API}/bootstrap?x`);

  const config = (await expect(200, 'getConfig', `${API}/config`)).body.items;
  const by = (name) => config.find((s) => s.name === name);
  assert.equal(by('data_dir').source, 'flag');
  assert.equal(by('data_dir').where, '--data_dir');
  assert.equal(by('p2p.idle_timeout').value, 30);
  assert.equal(by('p2p.idle_timeout').source, 'default');
  await refused(400, 'invalid_request', 'getConfig', `${API}/config?x`);
});

test('blobs: add', async () => {
  const body = pattern(777);
  const first = await expect(201, 'addBlob', `${API}/blobs`, { body });
  assert.equal(first.headers.get('location'),
    `${API}/blobs/${first.body.hash}`);
  const again = await expect(200, 'putBlob', `${API}/blobs`, { body });
  assert.deepEqual(again.body, { ...first.body, created: false });
  await expect(200, 'putBlobVerified', `${API}/blobs/${first.body.hash}`,
    { body });
  await expect(201, 'putBlob', `${API}/blobs?tag=put`,
    { body: pattern(778) });

  await refused(422, 'hash_mismatch', 'putBlobVerified',
    `${API}/blobs/${NOWHERE}`, { body });
  await refused(400, 'invalid_hash', 'putBlobVerified', `${API}/blobs/xyz`,
    { body });
  await refused(400, 'invalid_request', 'addBlob',
    `${API}/blobs?tag=${'x'.repeat(256)}`, { body });
  await refused(400, 'invalid_request', 'putBlob', `${API}/blobs?tag=`,
    { body });
  await refused(415, 'unsupported_media_type', 'addBlob', `${API}/blobs`,
    { body, headers: { 'content-type': 'multipart/form-data; boundary=x' } });
  await refused(415, 'unsupported_media_type', 'putBlob', `${API}/blobs`,
    { body, headers: { 'content-encoding': 'gzip' } });
});

test('blobs: get', async () => {
  const path = `${API}/blobs/${blob.hash}`;
  const whole = await expect(200, 'getBlob', path);
  assert.ok(whole.body.equals(pattern(100_000)));
  const etag = whole.headers.get('etag');
  assert.equal(etag, `"${blob.hash}"`);
  await expect(304, 'getBlob', path, { headers: { 'if-none-match': etag } });
  await expect(206, 'getBlob', path, { headers: { range: 'bytes=5-9' } });
  await expect(206, 'getBlob', path, { headers: { range: 'bytes=5-9,-1' } });
  await refused(416, 'range_not_satisfiable', 'getBlob', path,
    { headers: { range: 'bytes=100000-' } });
  await refused(404, 'blob_not_found', 'getBlob', `${API}/blobs/${NOWHERE}`);
  await refused(400, 'invalid_hash', 'getBlob', `${API}/blobs/zz`);
  await refused(400, 'invalid_request', 'getBlob', `${path}?download=${'x'.repeat(256)}`);
});

test('blobs: list, status, verify, ticket', async () => {
  const { body } = await expect(200, 'listBlobs',
    `${API}/blobs?limit=1&state=complete`);
  assert.equal(body.items.length, 1);
  const next = await expect(200, 'listBlobs',
    `${API}/blobs?limit=1000&cursor=${body.next}`);
  assert.equal(next.body.next, null);
  const tagged = await expect(200, 'listBlobs', `${API}/blobs?tag=contract`);
  assert.deepEqual(tagged.body.items.map((b) => b.hash), [blob.hash]);
  for (const bad of ['limit=0', 'limit=1001', 'limit=1x', 'limit=', 'limit=-1',
    'state=half', 'cursor=zz', 'tag=', 'limit=1&limit=2', 'offset=3']) {
    const { pointer } = await refused(400, 'invalid_request', 'listBlobs',
      `${API}/blobs?${bad}`);
    assert.equal(pointer, `?${bad.split('=')[0]}`);
  }

  await expect(200, 'listBlobs', `${API}/blobs?q=a&sort=name&order=desc`);
  const found = await expect(200, 'resolve', `${API}/resolve?what=contract`);
  assert.equal(found.body.level, 'tag');
  await expect(200, 'resolve', `${API}/resolve?what=contract`);
  await refused(400, 'invalid_request', 'resolve', `${API}/resolve?what=`);
  await expect(200, 'resolve', `${API}/resolve?what=nothing&peers=true`);
  await refused(400, 'invalid_request', 'resolve', `${API}/resolve?what=a&peers=maybe`);

  const status = await expect(200, 'getBlobStatus',
    `${API}/blobs/${blob.hash}/status`);
  assert.deepEqual(status.body.held, [{ begin: 0, end: 100_000 }]);
  await refused(404, 'blob_not_found', 'getBlobStatus',
    `${API}/blobs/${NOWHERE}/status`);
  const verified = await expect(200, 'verifyBlob',
    `${API}/blobs/${blob.hash}/verify`);
  assert.equal(verified.body.ok, true);
  await refused(404, 'blob_not_found', 'verifyBlob',
    `${API}/blobs/${NOWHERE}/verify`);

  const ticket = await expect(200, 'getBlobTicket',
    `${API}/blobs/${blob.hash}/ticket`);
  assert.match(ticket.body.ticket, /^blob/);
  const endpoint = await expect(200, 'getBlobTicket',
    `${API}/blobs/${blob.hash}/ticket?format=endpoint`);
  assert.match(endpoint.body.ticket, /^endpoint/);
  await refused(404, 'blob_not_found', 'getBlobTicket',
    `${API}/blobs/${NOWHERE}/ticket`);
  await refused(400, 'invalid_request', 'getBlobTicket',
    `${API}/blobs/${blob.hash}/ticket?format=xml`);
  await refused(400, 'invalid_request', 'getBlobTicket',
    `${API}/blobs/${blob.hash}/ticket?sequence=1`);
});

test('history', async () => {
  for (const [span, period] of [['10m', 2], ['24h', 60], ['1y', 3600]]) {
    const { body } = await expect(200, 'getHistory', `${API}/history?span=${span}`);
    assert.equal(body.step_s, period);
    assert.equal(body.in.length, body.peers.length);
  }
  await refused(400, 'invalid_request', 'getHistory', `${API}/history?span=2w`);
});

test('storage', async () => {
  const { body } = await expect(200, 'getStorage', `${API}/storage`);
  assert.equal(body.used, body.blobs.bytes);
  await expect(200, 'getCache', `${API}/cache`);
  await refused(400, 'invalid_request', 'getCache', `${API}/cache?x`);
  const prune = `${API}/storage/prune`;
  await expect(200, 'pruneStorage', prune);
  await expect(200, 'pruneStorage', prune,
    { json: { dry_run: true, untagged: true, superseded: true, fold: true } });
  await refused(400, 'invalid_request', 'getStorage', `${API}/storage?x`);
  for (const json of [{ dry_run: 1 }, { untagged: null }, { all: true }])
    await refused(400, 'invalid_request', 'pruneStorage', prune, { json });
});

test('trust', async () => {
  assert.deepEqual((await expect(200, 'getTrust', `${API}/trust`)).body.publishers, []);
  await refused(400, 'invalid_request', 'getTrust', `${API}/trust?x`);
});

test('tags', async () => {
  const name = encodeURIComponent('a/b ü ☃');
  const tag = `${API}/tags/${name}`;
  const set = await expect(200, 'putTag', tag, { json: { hash: blob.hash } });
  assert.equal(set.body.name, 'a/b ü ☃');
  assert.equal(set.body.format, 'raw');
  await expect(200, 'getTag', tag);
  for (const [id, path] of [['getTagContent', 'content'], ['getTagFile', 'content/a/b']]) {
    await expect(307, id, `${tag}/${path}`, { redirect: 'manual' });
    await refused(404, 'tag_not_found', id, `${API}/tags/none/${path}`);
  }
  const { hash: moved } = await node.addBytes(pattern(9));
  await expect(200, 'putTag', tag, { json: { hash: moved } });
  const { detail } = await refused(409, 'name_moved', 'getTagContent', `${tag}/content`, { headers: { range: 'bytes=5-' } });
  assert.match(detail, new RegExp(`/blobs/${blob.hash}.*/blobs/${moved}`));
  const part = await expect(307, 'getTagContent', `${tag}/content`, { redirect: 'manual', headers: { range: 'bytes=5-6' } });
  assert.ok(part.headers.get('location').endsWith(blob.hash));
  const all = await expect(200, 'listTags', `${API}/tags?limit=1`);
  assert.equal(all.body.items.length, 1);
  const rest = await expect(200, 'listTags',
    `${API}/tags?cursor=${encodeURIComponent(all.body.next)}`);
  assert.equal(rest.body.next, null);
  await expect(204, 'deleteTag', tag);
  await refused(404, 'tag_not_found', 'getTag', tag);
  await refused(404, 'tag_not_found', 'deleteTag', tag);
  await refused(400, 'invalid_request', 'listTags', `${API}/tags?limit=x`);

  const bad = async (json, pointer) => {
    const body = await refused(400, 'invalid_request', 'putTag', tag,
      { json });
    assert.equal(body.pointer, pointer);
  };
  await bad({}, '/hash');
  await bad({ hash: 1 }, '/hash');
  await bad({ hash: 'zz' }, '/hash');
  await bad({ hash: blob.hash, format: 'x' }, '/format');
  await bad({ hash: blob.hash, colour: 'red' }, '/colour');
  await bad({ hash: blob.hash, 'a/b~': 1 }, '/a~1b~0');
  await bad([], '');
  await bad('text', '');
  const raw = (body, type = 'application/json') =>
    ({ body, headers: { 'content-type': type } });
  await refused(400, 'invalid_request', 'putTag', tag, raw('{"hash":'));
  await refused(400, 'invalid_request', 'putTag', tag, raw('{} {}'));
  await refused(400, 'invalid_request', 'putTag', tag, raw(''));
  await refused(400, 'invalid_request', 'putTag', tag,
    raw('{"hash":"a","hash":"b"}'));
  await refused(415, 'unsupported_media_type', 'putTag', tag,
    raw('{}', 'text/plain'));
  await refused(413, 'too_large', 'putTag', tag,
    raw(`{"hash":"${'x'.repeat(70_000)}"}`));
});

test('blobs: delete', async () => {
  const kept = await node.addBytes(pattern(9000), { tag: 'keep' });
  const path = `${API}/blobs/${kept.hash}`;
  await refused(409, 'blob_tagged', 'deleteBlob', path);
  await refused(400, 'invalid_request', 'deleteBlob', `${path}?force=yes`);
  await expect(204, 'deleteBlob', `${path}?force=true`);
  await refused(404, 'blob_not_found', 'deleteBlob', path);
  await refused(404, 'tag_not_found', 'getTag', `${API}/tags/keep`);
});

test('transfers', async () => {
  const ticket = await other.ticket(foreign.hash);
  const started = await expect(202, 'startTransfer', `${API}/transfers`,
    { json: { ticket, tag: 'fetched' } });
  const path = started.headers.get('location');
  assert.equal(path, `${API}/transfers/${started.body.id}`);
  assert.equal((await node.ended(started.body.id)).state, 'completed');
  const done = await expect(200, 'getTransfer', path);
  assert.equal(done.body.bytes_done, 50_000);
  assert.equal(done.body.sources[0].peer, other.id);
  const list = await expect(200, 'listTransfers',
    `${API}/transfers?state=completed&limit=1`);
  assert.equal(list.body.items[0].id, started.body.id);
  await refused(409, 'transfer_ended', 'cancelTransfer', path);

  const local = await expect(202, 'startTransfer', `${API}/transfers`,
    { json: { hash: blob.hash } });
  assert.equal(local.body.state, 'completed');

  const hanging = await expect(202, 'startTransfer', `${API}/transfers`,
    { json: { hash: NOWHERE, peers: [`${STRANGER}@${await deafPort()}`] } });
  const waiting = `${API}/transfers/${hanging.body.id}`;
  const paused = await expect(200, 'patchTransfer', waiting,
    { json: { state: 'paused', priority: 'high', max_bps: 1_000_000 } });
  assert.equal(paused.body.state, 'paused');
  assert.equal(paused.body.priority, 'high');
  assert.equal(paused.body.max_bps, 1_000_000);
  assert.equal((await expect(200, 'patchTransfer', waiting,
    { json: { state: 'running' } })).body.state, 'running');
  for (const bad of [{ state: 'failed' }, { priority: 'urgent' },
    { position: 0 }, { max_bps: -1 }, { other: 1 }]) {
    await refused(400, 'invalid_request', 'patchTransfer', waiting,
      { json: bad });
  }
  await refused(409, 'transfer_ended', 'patchTransfer', path,
    { json: { state: 'paused' } });
  await expect(204, 'cancelTransfer', waiting);
  const ended = await node.ended(hanging.body.id);
  assert.equal(ended.state, 'cancelled');
  contract.checkData('Transfer', ended);

  for (const id of ['1', 'zz', '000000-1',
    started.body.id.replace(/-.*/, '-999'), `${started.body.id}x`]) {
    await refused(404, 'transfer_not_found', 'getTransfer',
      `${API}/transfers/${id}`);
    await refused(404, 'transfer_not_found', 'cancelTransfer',
      `${API}/transfers/${id}`);
    await refused(404, 'transfer_not_found', 'getTransferEvents',
      `${API}/transfers/${id}/events`);
  }
  await refused(400, 'invalid_request', 'listTransfers',
    `${API}/transfers?state=lost`);
  await refused(400, 'invalid_request', 'listTransfers',
    `${API}/transfers?cursor=1`);
  await refused(400, 'invalid_request', 'listTransfers',
    `${API}/transfers?peer=me`);
  for (const bad of ['direction=up', 'direction=upload&cursor=1']) {
    await refused(400, 'invalid_request', 'listTransfers',
      `${API}/transfers?${bad}`);
  }
  assert.deepEqual((await expect(200, 'listTransfers',
    `${API}/transfers?direction=upload`)).body, { items: [], next: null });
  const stats = await until('a point has the fetched bytes', async () => {
    const { body } = await expect(200, 'getTransferStats',
      `${API}/transfers/stats`);
    return body.seconds.in.some((n) => n > 0) && body;
  });
  const from = stats.peers.find((p) => p.id === other.id);
  assert.ok(from.in >= 50_000 && from.out === 0, JSON.stringify(from));
  assert.equal(stats.totals.in, stats.peers.reduce((n, p) => n + p.in, 0));
  assert.equal(stats.seconds.step_s, 1);
  assert.equal(stats.seconds.in.length, stats.seconds.out.length);
  assert.ok(Date.parse(stats.seconds.from) <= Date.now());
  await refused(400, 'invalid_request', 'getTransferStats',
    `${API}/transfers/stats?peer=${other.id}`);
  const fields = { priority: 'low', max_bps: 5e6, deadline_s: 60,
    ranges: [[0, 4096], [8192, 9000]] };
  const rich = await expect(202, 'startTransfer', `${API}/transfers`,
    { json: { hash: blob.hash, ...fields } });
  assert.equal(rich.body.priority, 'low');
  assert.ok(rich.body.deadline > rich.body.created);
  for (const bad of [{ priority: 'urgent' }, { deadline_s: 0 },
    { ranges: [[5, 5]] }, { ranges: [[-1, 5]] }, { ranges: [5] },
    { ranges: Array(65).fill([0, 1]) }]) {
    await refused(400, 'invalid_request', 'startTransfer', `${API}/transfers`,
      { json: { hash: blob.hash, ...bad } });
  }
});

test('p2p: stop and start', async () => {
  const busy = createSocket('udp4');
  const stopped = await expect(200, 'stopP2p', `${API}/p2p/stop`);
  assert.deepEqual(stopped.body, { running: false, p2p: [] });
  contract.checkData('Node', await node.node());
  await refused(503, 'p2p_stopped', 'startTransfer', `${API}/transfers`,
    { json: { hash: NOWHERE, peers: [other.peer] } });
  busy.bind(Number(node.p2p[0].split(':').at(-1)), '127.0.0.1');
  await once(busy, 'listening');
  await refused(503, 'p2p_cannot_start', 'startP2p', `${API}/p2p/start`);
  contract.checkData('Node', await node.node());
  busy.close();
  await once(busy, 'close');
  const started = await expect(200, 'startP2p', `${API}/p2p/start`);
  assert.deepEqual(started.body, { running: true, p2p: node.p2p });
  await refused(400, 'invalid_request', 'startP2p', `${API}/p2p/start?now`);
  await refused(400, 'invalid_request', 'stopP2p', `${API}/p2p/stop?now`);
});

test('transfers: what cannot be started', async () => {
  const bad = async (json, pointer, code = 'invalid_request') => {
    const body = await refused(400, code, 'startTransfer',
      `${API}/transfers`, { json });
    assert.equal(body.pointer, pointer);
  };
  const ticket = await other.ticket(foreign.hash);
  await bad({}, '');
  await bad({ ticket, hash: foreign.hash }, '');
  await bad({ ticket, format: 'raw' }, '/format');
  await bad({ ticket: 'blobzzz' }, undefined, 'invalid_ticket');
  await bad({ ticket: (await node.node()).ticket }, undefined,
    'invalid_ticket');
  await bad({ ticket: 7 }, '/ticket');
  await bad({ hash: 'x' }, '/hash');
  await bad({ hash: NOWHERE, peers: 'x' }, '/peers');
  await bad({ hash: NOWHERE, peers: [1] }, '/peers');
  await bad({ hash: NOWHERE, peers: ['nobody@1.2.3.4:5'] }, '/peers');
  await bad({ hash: NOWHERE, peers: [`${other.id}@1.2.3.4`] }, '/peers');
  await bad({ hash: NOWHERE, peers: Array(33).fill(other.peer) }, '/peers');
  await bad({ hash: NOWHERE, format: 'x' }, '/format');
  await bad({ hash: NOWHERE, tag: '' }, '/tag');
  await bad({ hash: NOWHERE, tag: 'a\nb' }, '/tag');
  await bad({ hash: NOWHERE, speed: 9 }, '/speed');
});

/** Open a stream; gives the answer and its events. */
async function stream(id, path, headers = {}) {
  const control = new AbortController();
  const answer = await fetch(node.url(path),
    { headers, signal: control.signal });
  assert.equal(answer.status, 200);
  contract.check(id, { status: 200, headers: answer.headers, body: '' });
  // fetch() cancels the body of an answer without references to it.
  return { answer, events: sseEvents(answer.body),
    close: () => control.abort() };
}

test('peers: connect, look, ping', async () => {
  const path = `${API}/peers/${far.id}`;
  await refused(404, 'peer_not_found', 'getPeer', `${API}/peers/${STRANGER}`);
  const added = await expect(201, 'addPeer', `${API}/peers`,
    { json: { address: far.peer } });
  assert.equal(added.headers.get('location'), path);
  await expect(200, 'addPeer', `${API}/peers`,
    { json: { ticket: (await far.node()).ticket, timeout_s: 5 } });
  const { body } = await expect(200, 'getPeer', path);
  assert.equal(body.state, 'connected');
  await expect(200, 'getPeer', `${API}/peers/${far.id.slice(0, 12)}`);
  await refused(400, 'invalid_peer_id', 'getPeer', `${API}/peers/abc`);
  const list = await expect(200, 'listPeers',
    `${API}/peers?state=connected&kind=firn&sort=score&limit=10`);
  assert.ok(list.body.items.some((p) => p.id === far.id));
  for (const bad of ['state=lost', 'state=', 'kind=x', 'sort=size', 'cursor=x',
    'limit=0']) {
    const { pointer } = await refused(400, 'invalid_request', 'listPeers',
      `${API}/peers?${bad}`);
    assert.equal(pointer, `?${bad.split('=')[0]}`);
  }
  const ping = await expect(200, 'pingPeer', `${path}/ping`, { method: 'POST' });
  assert.deepEqual([ping.body.sent, ping.body.received, ping.body.by],
    [1, 1, 'ping']);
  await expect(200, 'pingPeer', `${path}/ping`,
    { json: { count: 3, size: 1024, timeout_s: 5 } });
  for (const [json, pointer] of [[{ count: 0 }, '/count'],
    [{ count: 1.5 }, '/count'], [{ size: 1025 }, '/size'],
    [{ timeout_s: 0 }, '/timeout_s'], [{ colour: 1 }, '/colour'], [[], '']]) {
    const problem = await refused(400, 'invalid_request', 'pingPeer',
      `${path}/ping`, { json });
    assert.equal(problem.pointer, pointer);
  }
  await refused(404, 'peer_not_found', 'pingPeer',
    `${API}/peers/${STRANGER}/ping`, { method: 'POST' });
});

test('peers: what cannot be connected', async () => {
  const bad = (json, status, code) =>
    refused(status, code, 'addPeer', `${API}/peers`, { json });
  await bad({ address: node.peer }, 400, 'peer_is_self');
  await bad({ address: `${STRANGER}@${far.p2p[0]}`, timeout_s: 5 }, 422,
    'peer_wrong_identity');
  await bad({ address: `${STRANGER}@${await deafPort()}`, timeout_s: 0.5 }, 504,
    'peer_timeout');
  await bad({ address: STRANGER, timeout_s: 0.5 }, 504, 'peer_unreachable');
  for (const address of ['', 'x', '127.0.0.1:1', `${STRANGER}@127.0.0.1`,
    `${STRANGER}@127.0.0.1:0`, `${STRANGER}@host:1`, `${'0'.repeat(64)}@1.2.3.4:5`,
    `${STRANGER}@[::1:5`, `${STRANGER}@127.0.0.1:65536`]) {
    await bad({ address }, 400, 'invalid_address');
  }
  await bad({ ticket: 'blobzzz' }, 400, 'invalid_ticket');
  for (const [json, pointer] of [[{}, ''], [{ address: 1 }, '/address'],
    [{ address: far.peer, ticket: 'x' }, ''],
    [{ address: far.peer, timeout_s: 301 }, '/timeout_s'],
    [{ address: far.peer, now: true }, '/now']]) {
    const problem = await bad(json, 400, 'invalid_request');
    assert.equal(problem.pointer, pointer);
  }
});

test('peers: ban, unban, delete', async () => {
  const path = `${API}/peers/${far.id}`;
  await expect(204, 'banPeer', `${path}/ban`);
  await refused(403, 'peer_banned', 'addPeer', `${API}/peers`,
    { json: { address: far.peer } });
  await refused(409, 'peer_not_connected', 'pingPeer', `${path}/ping`,
    { method: 'POST' });
  await expect(204, 'unbanPeer', `${path}/unban`);
  await refused(404, 'peer_not_found', 'unbanPeer',
    `${API}/peers/${STRANGER}/unban`);
  await refused(400, 'peer_is_self', 'banPeer', `${API}/peers/${node.id}/ban`);
  await refused(400, 'invalid_peer_id', 'banPeer', `${API}/peers/xyz/ban`);
  await expect(204, 'deletePeer', path);
  await refused(404, 'peer_not_found', 'deletePeer', path);
  await expect(201, 'addPeer', `${API}/peers`,
    { json: { address: far.peer } });
});

test('what lies around: discovery, topology, providers', async () => {
  const { body } = await expect(200, 'getDiscovery', `${API}/discovery`);
  assert.deepEqual(body.sources.map((s) => s.name),
    ['static', 'mdns', 'lan', 'dns', 'dht', 'exchange']);
  await refused(400, 'invalid_request', 'getDiscovery', `${API}/discovery?x`);
  const graph = await expect(200, 'getTopology', `${API}/topology`);
  assert.ok(graph.body.nodes.some((n) => n.id === node.id &&
    n.state === 'self'));
  await refused(400, 'invalid_request', 'getTopology', `${API}/topology?x`);
  const { hash } = await far.addBytes(pattern(12_345));
  const path = `${API}/blobs/${hash}/providers`;
  const providers = await expect(200, 'getBlobProviders', `${path}?timeout=29.5`);
  assert.deepEqual(providers.body.items.map((p) => p.peer), [far.id]);
  for (const bad of ['0', '31', 'x', '', '1e1', '-1']) {
    await refused(400, 'invalid_request', 'getBlobProviders',
      `${path}?timeout=${bad}`);
  }
  await refused(400, 'invalid_hash', 'getBlobProviders',
    `${API}/blobs/zz/providers`);
  const unknown = 'ab'.repeat(32);
  const many = await expect(200, 'getProviders', `${API}/providers?hashes=${unknown},${hash}`);
  assert.deepEqual(many.body.items, [{ hash: unknown, peers: [] }, { hash, peers: [] }], 'only members are queried');
  for (const bad of ['', 'hashes=', 'hashes=zz', `hashes=${hash},`,
    `hashes=${Array(101).fill(hash)}`, `hashes=${hash}&timeout=x`]) {
    await refused(400, 'invalid_request', 'getProviders', `${API}/providers?${bad}`);
  }
});

test('batches of small blobs', async () => {
  const path = `${API}/blob-batch`;
  const MAX = 256 << 10;
  const contents = [0, 1, 16_384, 16_385, MAX, 1].map((size) => pattern(size));
  const { body: { hashes } } = await expect(200, 'addBlobBatch', `${path}?keep=cache`,
    { body: batchOf(contents) });
  for (const [i, hash] of hashes.entries())
    assert.equal(hash, (await node.addBytes(contents[i])).hash);
  const get = async (list, more = '') =>
    (await expect(200, 'getBlobBatch', `${path}?hashes=${list}${more}`)).body;
  assert.deepEqual(await get(hashes), batchOf(contents));
  const large = await node.addBytes(pattern(MAX + 1));
  assert.deepEqual(await get([NOWHERE, large.hash, hashes[1]]),
    Buffer.concat([batchItem(0, 0), batchItem(2, MAX + 1), batchOf([contents[1]])]));
  assert.deepEqual(await get([hashes[3]], '&sizes=true'), batchItem(2, 16_385));
  assert.equal((await get(Array(100).fill(hashes[4]))).length, 15 * (MAX + 9), 'at most 4 MiB');

  for (const bad of ['', 'hashes=zz', `hashes=${Array(101).fill(NOWHERE)}`, `hashes=${NOWHERE}&sizes=1`])
    await refused(400, 'invalid_request', 'getBlobBatch', `${path}?${bad}`);
  const one = batchOf([Buffer.from('valid')]);
  await refused(400, 'invalid_request', 'addBlobBatch', `${path}?keep=x`, { body: one });
  for (const body of [Buffer.alloc(0), one.subarray(0, 5), one.subarray(0, -1), batchItem(2, 1), batchItem(9, 0)])
    await refused(400, 'invalid_request', 'addBlobBatch', path, { body });
  for (const body of [batchItem(1, 2n ** 64n - 1n), batchOf([pattern(MAX + 1)]),
    batchOf(Array(1001).fill(contents[1])), batchOf(Array(16).fill(contents[4]))])
    await refused(413, 'too_large', 'addBlobBatch', path, { body });
});

test('methods for large files', async () => {
  const { hash } = await node.addBytes(pattern(100_000));
  const options = await expect(200, 'getUploadOptions', `${API}/upload-options?channel=true`);
  assert.deepEqual(options.body.encodings, ['firn-sparse']);
  assert.equal(options.body.channel, undefined, 'only the Unix socket has channels');
  await refused(400, 'invalid_request', 'getUploadOptions', `${API}/upload-options?channel=1`);
  const descriptor = await expect(200, 'getBlobDescriptor', `${API}/blobs/${hash}/descriptor`);
  assert.equal(descriptor.body.attached, false);
  await refused(404, 'blob_not_found', 'getBlobDescriptor', `${API}/blobs/${NOWHERE}/descriptor`);
  await refused(400, 'invalid_hash', 'getBlobDescriptor', `${API}/blobs/zz/descriptor`);
  await refused(400, 'invalid_request', 'getBlob', `${API}/blobs/${hash}?follow=true`);
});

test('findings', async () => {
  const { body } = await expect(200, 'listFindings', `${API}/findings?passed=true&time=1000`);
  assert.ok(body.complete && body.items.some((it) => it.severity === 'ok'));
  assert.match(body.items.find((it) => it.code === 'clock_offset').text, /ahead of/);
  await refused(400, 'invalid_request', 'listFindings', `${API}/findings?time=noon`);
});

test('work in the background', async () => {
  const tasks = await expect(200, 'getDiagTasks', `${API}/diag/tasks`);
  const names = tasks.body.items.map((t) => t.name);
  for (const name of ['peers.sweep', 'p2p.start', 'transfers']) {
    assert.ok(names.includes(name), `${name} in ${names}`);
  }
  await refused(400, 'invalid_request', 'getDiagTasks', `${API}/diag/tasks?x`);
  await expect(200, 'getDiagErrors', `${API}/diag/errors`);
  await refused(400, 'invalid_request', 'getDiagErrors',
    `${API}/diag/errors?x`);
  const services = await expect(200, 'getDiagServices',
    `${API}/diag/services`);
  const ping = services.body.items.find((s) => s.name === 'ping');
  assert.ok(ping.tx >= 4, JSON.stringify(ping));
  await refused(400, 'invalid_request', 'getDiagServices',
    `${API}/diag/services?x`);
});

test('the log, and a report', async () => {
  const { body } = await expect(200, 'getLogs', `${API}/logs?limit=2`);
  assert.equal(body.items.length, 2);
  assert.equal(body.next, body.items[1].seq);
  const later = await expect(200, 'getLogs', `${API}/logs?since=${body.items[0].seq}`);
  assert.deepEqual(later.body.items[0], body.items[1]);
  await expect(200, 'getLogShipping', `${API}/log-shipping`);
  await refused(400, 'invalid_request', 'getLogShipping', `${API}/log-shipping?x`);
  await expect(200, 'getLogs', `${API}/logs?level=warn&subject=store&text=full&wait=0.1&since=1`);
  for (const bad of ['level=all', 'subject=cats', 'since=x', 'limit=0', 'wait=601',
    `text=${'x'.repeat(201)}`]) {
    const { pointer } = await refused(400, 'invalid_request', 'getLogs', `${API}/logs?${bad}`);
    assert.equal(pointer, `?${bad.split('=')[0]}`);
  }
  const report = await expect(200, 'getDiag', `${API}/diag`);
  assert.deepEqual(report.body.failed, {});
  assert.equal(report.body.node.id, node.id);
  await refused(400, 'invalid_request', 'getDiag', `${API}/diag?download=${'x'.repeat(256)}`);
});

test('events by long poll', async () => {
  const poll = async (query, options) =>
    (await expect(200, 'getEvents', `${API}/events?${query}`, options)).body;
  const { next, events } = await poll('wait=0');
  assert.deepEqual(events, []);
  const added = await node.addBytes(pattern(2468), { tag: 'polled' });
  const seen = await poll(`since=${next}&wait=20&types=blob_added`);
  assert.equal(seen.events[0].data.hash, added.hash);
  assert.equal(seen.reset, false);
  const accept = { headers: { accept: 'application/json' } };
  assert.deepEqual((await poll(`since=${seen.next}&types=blob_added`, accept))
    .events, []);
  const foreignId = (next[0] === '0' ? '1' : '0') + next.slice(1);
  assert.equal((await poll(`since=${foreignId}&wait=20`)).reset, true);
  for (const bad of ['601', 'x', '', '-1']) {
    await refused(400, 'invalid_request', 'getEvents',
      `${API}/events?wait=${bad}`);
  }
});

test('limits and schedules', async () => {
  const old = await expect(200, 'getLimits', `${API}/limits`);
  await refused(400, 'invalid_request', 'getLimits', `${API}/limits?x=1`);
  await refused(400, 'invalid_request', 'getSchedules', `${API}/schedules?x=1`);
  const etag = old.headers.get('etag');
  const patch = (json, headers = {}) => ({ json, headers });
  const changed = await expect(200, 'patchLimits', `${API}/limits`,
    patch({ per_peer: { upload_bytes_per_s: 1e9 } }, { 'if-match': etag }));
  assert.notEqual(changed.headers.get('etag'), etag);
  await refused(412, 'precondition_failed', 'patchLimits', `${API}/limits`,
    patch({ per_peer: null }, { 'if-match': etag }));
  for (const bad of [{ x: 1 }, { upload_bytes_per_s: -1 }, { per_peer: 1 },
    { per_peer: { x: 0 } }, { per_priority: { x: {} } }, { exempt_local: 1 },
    { per_priority: { low: { upload_bytes_per_s: 'x' } } }]) {
    await refused(400, 'invalid_request', 'patchLimits', `${API}/limits`,
      patch(bad));
  }
  await expect(200, 'patchLimits', `${API}/limits`, patch({ per_peer: null }));

  const items = [{ days: ['mon', 'sun'], from: '22:00', to: '06:00',
    upload_bytes_per_s: 5, download_bytes_per_s: 0 }];
  const put = await expect(200, 'putSchedules', `${API}/schedules`,
    patch({ items }));
  assert.deepEqual(put.body, { items });
  await refused(412, 'precondition_failed', 'putSchedules',
    `${API}/schedules`, patch({ items: [] }, { 'if-match': etag }));
  for (const bad of [{}, { items: [1] }, { items: [{ from: '00:00' }] },
    { items: [{ from: '24:00', to: '06:00' }] },
    { items: [{ from: '1:000', to: '06:00' }] },
    { items: [{ from: '10:60', to: '06:00' }] },
    { items: [{ days: ['x'], from: '10:00', to: '06:00' }] },
    { items: [{ days: [], from: '10:00', to: '06:00' }] },
    { items: [{ from: '10:00', to: '06:00', x: 1 }] },
    { items: [{ from: '10:00', to: '06:00', upload_bytes_per_s: -1 }] }]) {
    await refused(400, 'invalid_request', 'putSchedules', `${API}/schedules`,
      patch(bad));
  }
  await expect(200, 'putSchedules', `${API}/schedules`, patch({ items: [] }));
  assert.deepEqual((await expect(200, 'getSchedules', `${API}/schedules`)).body,
    { items: [] });
});

test('events of peers fit their schema', async () => {
  const first = await expect(200, 'getEvents',
    `${API}/events?wait=0`);
  await expect(204, 'deletePeer', `${API}/peers/${far.id}`);
  await expect(201, 'addPeer', `${API}/peers`,
    { json: { address: far.peer } });
  const { body } = await expect(200, 'getEvents',
    `${API}/events?since=${first.body.next}&types=peer&wait=20`);
  for (const { data } of body.events) contract.checkData('PeerEvent', data);
  assert.ok(body.events.some(({ data }) => data.news === 'forgotten'));
});

test('events', async () => {
  const { answer, events, close } = await stream('getEvents',
    `${API}/events?types=blob_added,tag`);
  const added = await node.addBytes(pattern(4321), { tag: 'event' });
  const seen = [];
  for await (const event of events) {
    seen.push(event);
    if (seen.length === 2) break;
  }
  close();
  assert.equal(answer.status, 200);
  assert.deepEqual(seen.map((e) => e.type).sort(), ['blob_added', 'tag']);
  for (const e of seen) assert.equal(e.data.hash, added.hash);
  await refused(400, 'invalid_request', 'getEvents', `${API}/events?types=x`);
  await refused(400, 'invalid_request', 'getEvents', `${API}/events?types=`);
  await refused(400, 'invalid_request', 'getEvents', `${API}/events?since=1`);
  await refused(400, 'invalid_request', 'getEvents', `${API}/events`,
    { headers: { 'last-event-id': 'x' } });
});

test('events of a transfer', async () => {
  const big = await other.addBytes(pattern(3_000_000));
  const { id } = await node.startTransfer(
    { ticket: await other.ticket(big.hash) });
  const path = `${API}/transfers/${id}/events`;
  const { events } = await stream('getTransferEvents', path);
  let last;
  for await (last of events) contract.checkData('Transfer', last.data);
  assert.equal(last.type, 'completed');
  await expect(204, 'getTransferEvents', path,
    { headers: { 'last-event-id': last.id } });
  await expect(204, 'getTransferEvents', `${path}?since=${last.id}`);
});

test('credentials', async () => {
  const path = `${API}/credentials`;
  await node.api('POST', '/tokens', { json: { name: 'brief', scopes: ['viewer'], expires_s: 3600 } });
  const { id } = (await expect(200, 'listCredentials', path)).body.items.find(({ name }) => name === 'brief');
  await refused(400, 'invalid_request', 'listCredentials', `${path}?x`);
  await expect(200, 'renewCredential', `${path}/renew`, { json: { id } });
  for (const json of [{}, { id: 'x' }, { created_by: '' }, { created_by: '(owner)' }, { id, created_by: 'anna' }])
    await refused(400, 'invalid_request', 'revokeCredentials', `${path}/revoke`, { json });
  await expect(200, 'revokeCredentials', `${path}/revoke`, { json: { id } });
  await refused(404, 'token_not_found', 'renewCredential', `${path}/renew`, { json: { id } });
});

test('tokens', async () => {
  const path = `${API}/tokens`;
  const json = { name: 'a b/c', scopes: ['viewer', 'blobs:write'], expires_s: 3600 };
  const { body } = await expect(201, 'addToken', path, { json });
  assert.deepEqual(body.scopes,
    ['metrics:read', 'node:read', 'blobs:read', 'blobs:write', 'docs:read', 'images:read']);
  await refused(409, 'token_name_taken', 'addToken', path, { json });
  for (const wrong of [{ name: 'x' }, { name: 'x', scopes: [] }, { name: '', scopes: ['admin'] },
    { name: 'x', scopes: ['all'] }, { name: 'x\ny', scopes: ['admin'] },
    { name: 'x'.repeat(65), scopes: ['admin'] }, { name: 'x', scopes: ['admin'], expires_s: 0 }]) {
    await refused(400, 'invalid_request', 'addToken', path, { json: wrong });
  }
  const { items } = (await expect(200, 'listTokens', path)).body;
  assert.deepEqual(items.map(({ name }) => name), ['a b/c']);
  await refused(400, 'invalid_request', 'listTokens', `${path}?x`);
  await expect(204, 'deleteToken', `${path}/a%20b%2Fc`);
  await refused(404, 'token_not_found', 'deleteToken', `${path}/a%20b%2Fc`);
});

test('audit', async () => {
  const path = `${API}/audit`;
  const { items, next } = (await expect(200, 'getAudit', `${path}?limit=1&action=addToken`)).body;
  assert.equal(items[0].target, `${API}/tokens`);
  await expect(200, 'getAudit', `${path}?cursor=${next}&refused=true`);
  for (const wrong of ['limit=0', 'cursor=x', 'since=-1', 'refused=maybe', 'x']) {
    await refused(400, 'invalid_request', 'getAudit', `${path}?${wrong}`);
  }
});

test('nodes', async () => {
  const cluster = 'contract.test';
  const [near, there] = await Promise.all([
    Firnd.start(scope, { cluster }), Firnd.start(scope, { cluster })]);
  const token = await near.newToken('x', 'operator');
  const headers = { authorization: `Bearer ${token}` };
  const to = (path) => `${API}/nodes/${there.id}${API}${path}`;
  const calls = contract.calls(() => near);
  await near.connect(there.peer);
  await until('both are listed', async () =>
    (await calls.expect(200, 'listNodes', `${API}/nodes`)).body.items.length === 2);
  await calls.refused(400, 'invalid_request', 'listNodes', `${API}/nodes?x`);
  const { body: [, { labels }] } =
    await calls.expect(200, 'getPrometheusTargets', '/prometheus/targets');
  await calls.refused(400, 'invalid_request', 'getPrometheusTargets', '/prometheus/targets?x');
  await calls.expect(200, 'getMemberMetrics', labels.__metrics_path__, { headers });
  await calls.refused(403, 'login_ends_here', 'getMemberMetrics', labels.__metrics_path__);
  await calls.refused(404, 'node_not_found', 'getMemberMetrics', '/prometheus/metrics/x');

  const { hash } = (await calls.expect(201, 'postToNode', to('/blobs'),
    { body: pattern(1000), headers })).body;
  await calls.expect(200, 'getFromNode', to(`/blobs/${hash}`), { headers });
  const providers = await calls.expect(200, 'getProviders', `${API}/providers?hashes=${hash}`);
  assert.deepEqual(providers.body.items, [{ hash, peers: [there.id] }]);
  await calls.expect(200, 'putToNode', to('/tags/x'), { json: { hash }, headers });
  await calls.expect(204, 'deleteFromNode', to('/tags/x'), { headers });
  await calls.expect(200, 'patchAtNode', to('/limits'), { json: {}, headers });
  for (const id of ['getFromNode', 'postToNode', 'putToNode', 'patchAtNode', 'deleteFromNode']) {
    await calls.refused(403, 'login_ends_here', id, to('/node'));
    await calls.refused(404, 'node_not_found', id, `${API}/nodes/nobody/x`, { headers });
  }

  const connect = `${API}/diag/connect-test`;
  const tested = await calls.expect(200, 'testConnection', connect, { json: { peer: there.id } });
  assert.equal(tested.body.reachable, true);
  await calls.refused(404, 'peer_not_found', 'testConnection', connect, { json: { peer: near.id } });
  for (const json of [{}, { peer: 'nobody' }]) {
    await calls.refused(400, 'invalid_request', 'testConnection', connect, { json });
  }

  const speed = `${API}/diag/bandwidth-test`;
  const rate = await calls.expect(200, 'testBandwidth', speed,
    { json: { peer: there.id, seconds: 1 } });
  const slower = Math.min(rate.body.download_bytes_per_s, rate.body.upload_bytes_per_s);
  assert.ok(slower > 0, JSON.stringify(rate.body));
  record('bandwidth test on loopback, bytes/s', slower);
  await calls.refused(404, 'node_not_found', 'testBandwidth', speed, { json: { peer: 'nobody' } });
  await calls.refused(400, 'peer_is_self', 'testBandwidth', speed, { json: { peer: near.id } });
  for (const json of [{}, { peer: '' }, { peer: there.id, seconds: 11 }]) {
    await calls.refused(400, 'invalid_request', 'testBandwidth', speed, { json });
  }
  await calls.expect(200, 'putBandwidthBytes', speed, { body: pattern(1000) });
  const zeros = await fetch(near.url(speed)); // too many to wait for
  contract.check('getBandwidthBytes',
    { status: zeros.status, headers: zeros.headers, body: Buffer.alloc(0) });
  await zeros.body.cancel();
  for (const id of ['getBandwidthBytes', 'putBandwidthBytes']) {
    await calls.refused(400, 'invalid_request', id, `${speed}?seconds=0`);
  }
});

test('users and sessions', async () => {
  const guarded = await Firnd.start(scope);
  const { expect: good, refused: bad } = contract.calls(() => guarded);
  const headers = { authorization: `Bearer ${guarded.ownerToken()}` };
  const [path, users] = [`${API}/session`, `${API}/users`];
  assert.equal((await good(200, 'getSession', path)).body.kind, 'local');
  await bad(400, 'invalid_request', 'getSession', `${path}?x`);
  await bad(409, 'no_password', 'login', path, { json: { password: 'x' } });
  const json = { password: 'correct horse' };
  await bad(403, 'owner_required', 'putUser', `${users}/admin`, { json });
  await good(204, 'putUser', `${users}/admin`, { json, headers });
  for (const [name, wrong] of [['new', {}], ['new', { password: 'short' }], ['a b', json],
    ['x'.repeat(33), json], ['new', { ...json, role: 'king' }]]) {
    await bad(400, 'invalid_request', 'putUser', `${users}/${encodeURIComponent(name)}`,
      { json: wrong, headers });
  }
  await good(204, 'putUser', `${users}/admin`, { json: { role: 'admin' }, headers });
  const { items } = (await good(200, 'listUsers', users, { headers })).body;
  assert.deepEqual(items.map(({ name, role }) => [name, role]), [['admin', 'admin']]);
  assert.deepEqual((await good(200, 'getUser', `${users}/admin`, { headers })).body, items[0]);
  await bad(404, 'user_not_found', 'getUser', `${users}/nobody`, { headers });
  await bad(401, 'token_required', 'listUsers', users);
  await bad(400, 'invalid_request', 'listUsers', `${users}?x`, { headers });

  const [links, redeem, remote] = [`${path}/links`, `${path}/owner`, `${API}/remote`];
  const { code } = (await good(201, 'addLoginLink', links, { headers })).body;
  await bad(401, 'token_required', 'addLoginLink', links);
  await good(200, 'redeemLoginLink', redeem, { json: { code } });
  await bad(401, 'login_failed', 'redeemLoginLink', redeem, { json: { code } });
  await bad(400, 'invalid_request', 'redeemLoginLink', redeem, { json: {} });
  await good(200, 'enableRemote', remote, { json: {}, headers });
  await bad(400, 'invalid_request', 'enableRemote', remote, { json: { listen: 'x' }, headers });
  await bad(409, 'cannot_listen', 'enableRemote', remote,
    { json: { listen: '203.0.113.9:8420' }, headers });
  assert.equal((await good(200, 'getRemote', remote, { headers })).body.enabled, true);
  await bad(400, 'invalid_request', 'getRemote', `${remote}?x`, { headers });
  assert.equal((await good(200, 'disableRemote', remote, { headers })).body.enabled, false);
  await bad(400, 'invalid_request', 'disableRemote', `${remote}?x`, { headers });

  await bad(401, 'login_failed', 'login', path, { json: { password: 'x' } });
  await bad(400, 'invalid_request', 'login', path, { json: { password: 1 } });
  const answer = await good(200, 'login', path, { json });
  const cookie = answer.headers.get('set-cookie').split(';')[0];
  const made = await good(201, 'login', path, { json: { ...json, machine: 'laptop' } });
  assert.equal(made.body.name, 'admin@laptop');
  await bad(403, 'page_header_missing', 'logout', path, { headers: { cookie } });
  await good(204, 'logout', path, { headers: { cookie, 'x-firn-page': '1' } });
  await good(204, 'deleteUser', `${users}/admin`, { headers });
  await bad(404, 'user_not_found', 'deleteUser', `${users}/admin`, { headers });
});

test('keys of a cluster', async () => {
  const [first, alone] = await Promise.all([
    startNode(scope), startNode(scope)]);
  const { expect: good, refused: bad } = contract.calls(() => first);
  const path = `${API}/cluster/kv`;
  const key = `${path}/app%2Fx`;
  for (const [method, target] of [['listKeys', path], ['getKey', key], ['putKey', key],
    ['deleteKey', key], ['renewKey', key], ['getKeyChanges', `${API}/cluster/changes`],
    ['listSharedSettings', `${API}/cluster/settings`],
    ['recoverKeys', `${API}/cluster/recover`]]) {
    await contract.calls(() => alone).refused(409, 'no_cluster', method, target);
  }
  await first.api('POST', '/cluster', { json: {} });
  const { headers } = await good(200, 'putKey', `${key}?ttl=30`, { body: 'one' });
  await good(200, 'renewKey', key, { headers: { 'if-match': headers.get('etag') } });
  await good(200, 'getKey', key);
  await good(200, 'getKey', `${key}?consistency=local`);
  await good(200, 'listKeys', `${path}?prefix=app/&limit=1`);
  await good(200, 'getKeyChanges', `${API}/cluster/changes?since=0&wait=0`);
  for (const operation of ['putKey', 'renewKey', 'deleteKey']) {
    await bad(412, 'precondition_failed', operation, key, { headers: { 'if-match': '"99"' } });
    await bad(400, 'invalid_request', operation, key, { headers: { 'if-match': 'x' } });
  }
  await good(204, 'deleteKey', key);
  const txn = `${API}/cluster/txn`;
  const create = { json: { conditions: [{ key: 't/a', exists: false }],
    writes: [{ key: 't/a', value: '1' }, { key: 't/b', value: '2' }] } };
  await contract.calls(() => alone).refused(409, 'no_cluster', 'transactKeys', txn, create);
  await good(200, 'transactKeys', txn, create);
  await bad(412, 'precondition_failed', 'transactKeys', txn, create);
  await bad(400, 'invalid_request', 'transactKeys', txn, { json: {} });
  await good(200, 'deleteKeys', `${path}?prefix=t/`);
  await good(200, 'getKeyChanges', `${API}/cluster/changes?since=0&wait=0`);
  await bad(400, 'invalid_request', 'deleteKeys', path);
  await bad(404, 'kv_not_found', 'getKey', key);
  await bad(404, 'kv_not_found', 'renewKey', key);
  await bad(404, 'kv_not_found', 'deleteKey', key);
  await bad(413, 'too_large', 'putKey', key, { body: Buffer.alloc(70_000) });
  await bad(400, 'invalid_request', 'putKey', `${key}?ttl=0`);
  await bad(400, 'invalid_request', 'getKey', `${key}?consistency=x`);
  await bad(400, 'invalid_request', 'listKeys', `${path}?limit=0`);
  await bad(400, 'invalid_request', 'getKeyChanges', `${API}/cluster/changes?since=x&wait=0`);
  const settings = `${API}/cluster/settings`;
  const change = (values, label) => ({ json: { values, label } });
  await good(200, 'changeSharedSettings', settings, change({ 'images.grace': '5m' }, 'rack=a'));
  await good(200, 'listSharedSettings', settings);
  await good(200, 'listSites', `${API}/cluster/sites`);
  await bad(400, 'invalid_request', 'listSites', `${API}/cluster/sites?limit=0`);
  await bad(400, 'invalid_request', 'changeSharedSettings', settings, change({ data_dir: '/' }));
  await bad(400, 'invalid_request', 'changeSharedSettings', settings, change({ 'log.level': 7 }));
  await bad(409, 'setting_refused', 'changeSharedSettings', settings, change({ 'peers.dead_after': '2s' }));
  await bad(409, 'kv_has_majority', 'recoverKeys', `${API}/cluster/recover`);

  const [last, ...lost] = await startCluster(scope, 3);
  for (const one of lost) await one.kill9();
  await until('most voters are gone', async () => (await keysOf(last)).state === 'no_leader');
  await contract.calls(() => last).expect(204, 'recoverKeys', `${API}/cluster/recover`);
});

test('clusters and access', async () => {
  const [first, second] = await Promise.all([
    startNode(scope), startNode(scope)]);
  const { expect: good, refused: bad } = contract.calls(() => first);
  const { expect: there } = contract.calls(() => second);
  const [path, codes] = [`${API}/cluster`, `${API}/cluster/invitations`];
  await bad(404, 'cluster_not_found', 'addInvitation', codes, { json: {} });
  await bad(404, 'cluster_not_found', 'leaveCluster', path);
  await bad(400, 'invalid_request', 'newCluster', path, { json: { name: '' } });
  await good(204, 'newCluster', path, { json: { name: 'office' } });
  await bad(409, 'cluster_exists', 'newCluster', path);
  await refused(409, 'cluster_secret', 'addInvitation', codes, { json: {} });
  await bad(400, 'invalid_request', 'getCluster', `${path}?x`);
  await bad(400, 'invalid_request', 'addInvitation', codes, { json: { expires_s: 0 } });
  const { code, id } = (await good(201, 'addInvitation', codes, { json: { reusable: true } })).body;
  await bad(400, 'invalid_request', 'joinCluster', `${path}/join`, { json: { code: 'joinx' } });
  await there(204, 'joinCluster', `${path}/join`, { json: { code } });
  const { members } = (await good(200, 'getCluster', path)).body;
  assert.deepEqual(members.map((m) => m.id).sort(), [first.id, second.id].sort());
  await good(200, 'listInvitations', codes);
  await bad(400, 'invalid_request', 'listInvitations', `${codes}?x`);
  await good(204, 'deleteInvitation', `${codes}/${id}`);
  await bad(404, 'cluster_not_found', 'deleteInvitation', `${codes}/${id}`);
  await bad(400, 'invalid_request', 'changeMemberLabels', `${path}/members/${second.id}/labels`, { json: { labels: { 'a=b': 'c' } } });
  await good(200, 'changeMemberLabels', `${path}/members/${second.id}/labels`, { json: { labels: { role: 'hv', rack: null } } });
  await bad(403, 'cluster_refused', 'demoteMember', `${path}/members/${first.id}/demote`);
  await good(200, 'demoteMember', `${path}/members/${second.id}/demote`);
  const out = await good(200, 'removeMember', `${path}/members/${second.id}`);
  assert.ok(out.body.documents.includes('metadata'));
  await bad(400, 'invalid_request', 'removeMember',
    `${path}/members/${second.id}?keep_invitations=x`);
  await bad(400, 'invalid_request', 'addInvitation', codes, { json: { ephemeral: 1 } });
  await bad(404, 'cluster_not_found', 'removeMember', `${path}/members/${second.id}`);

  const access = `${API}/access`;
  const { hash } = await first.addBytes(pattern(100));
  await first.ticket(hash);
  assert.equal((await good(200, 'getAccess', access)).body.tickets[0].id, hash);
  await bad(400, 'invalid_request', 'getAccess', `${access}?x`);
  assert.equal((await good(200, 'listShares', `${API}/shares`)).body.items[0].id, hash);
  await bad(400, 'invalid_request', 'listShares', `${API}/shares?x`);
  await good(204, 'deleteShare', `${API}/shares/${hash}`);
  await bad(404, 'ticket_not_found', 'deleteShare', `${API}/shares/${hash}`);
  await first.ticket(hash);
  await good(204, 'withdrawTicket', `${access}/tickets/${hash}`);
  await bad(404, 'ticket_not_found', 'withdrawTicket', `${access}/tickets/${hash}`);
  for (const peers of ['anyone', [second.id], null, 'members']) {
    await good(204, 'setAccess', access, { json: { peers } });
  }
  await bad(400, 'invalid_request', 'setAccess', access, { json: { peers: ['x'] } });
  await good(204, 'leaveCluster', path);
});

test('files and folders', async () => {
  const { hash } = await node.api('POST', '/collections',
    { json: { entries: [{ path: 'photos/1.jpg', hash: (await node.addBytes(pattern(77))).hash }] } });
  await expect(200, 'listFiles', `${API}/files?here=true&holders=true`);
  await expect(200, 'listFiles', `${API}/files?here=true&hashes=${hash},${NOWHERE}`);
  for (const query of ['cursor=x', 'sort=x', 'hashes=x', 'holders=true&limit=101', 'prefix=a'])
    await refused(400, 'invalid_request', 'listFiles', `${API}/files?here=true&${query}`);
  await expect(200, 'getBlobFile', `${API}/blobs/${hash}/file?holders=true`);
  await refused(404, 'blob_not_found', 'getBlobFile', `${API}/blobs/${NOWHERE}/file`);
  await expect(200, 'getFileHolds', `${API}/blobs/${hash}/holds`);
  await refused(404, 'blob_not_found', 'getFileHolds', `${API}/blobs/${NOWHERE}/holds`);
  await expect(200, 'listFolderEntries', `${API}/blobs/${hash}/entries`);
  await refused(404, 'file_not_found', 'listFolderEntries', `${API}/blobs/${hash}/entries?path=x`);
  await refused(400, 'invalid_request', 'listFolderEntries', `${API}/blobs/${hash}/entries?cursor=9`);
});

test('files by name', async () => {
  const path = `${API}/files/contract/a.txt`;
  await expect(201, 'putFile', `${path}?mode=600`, { body: 'a' });
  await refused(412, 'precondition_failed', 'putFile', path, { body: 'b', headers: { 'if-none-match': '*' } });
  await expect(200, 'getFile', path);
  await expect(200, 'listFiles', `${API}/files?delimiter=/`);
  await expect(200, 'deleteFile', path);
  await refused(404, 'file_not_found', 'getFile', path);
  await refused(404, 'file_not_found', 'deleteFile', path);
});

test('imports', async () => {
  const url = node.url('/version').replace('127.0.0.1', 'localhost');
  const path = '/api/v1/imports';
  await expect(202, 'importFile', path, { json: { url, tag: 'imported', priority: 'low' } });
  await refused(403, 'import_refused', 'importFile', path, { json: { url: node.url('/file') } });
  for (const json of [{ url: null }, { url: 'file' }, { url: 'ftp://localhost/file' },
    { url: url + 'x'.repeat(1024) }, { checksum: 'md5:00' }, { checksum: 'ftp://localhost/SUMS' },
    { unpack: 'yes' }, { convert: 'vdi' }, { convert: 'raw', unpack: false }, { name: 'a/b' },
    { max_bps: -1 }, { replicas: 1 }]) {
    await refused(400, 'invalid_request', 'importFile', path, { json: { url, ...json } });
  }
});

test('every operation was called with good and with bad input', () => {
  // Others are called by contract_docs, contract_images and blobs/collections.test.mjs.
  assert.deepEqual(contract.missing((tags) =>
    !['docs', 'images', 'collections', 'configs', 'rollouts', 'services', 'uploads'].some((tag) => tags.includes(tag))),
  { good: [], bad: [] });
});

// This check blocks the event loop, so a request after it could use a connection that the node
// has closed meanwhile.
test('the examples fit their schemas', () => contract.checkExamples());
