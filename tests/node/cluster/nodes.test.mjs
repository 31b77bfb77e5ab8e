// API calls that one member forwards to another, with three real nodes.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';

import { code, fails, firn, lines, start } from '../lib/cli.mjs';
import { admit, formCluster, startNode, startNodes, untilLinked } from '../lib/cluster.mjs';
import { pattern } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { tempDir } from '../lib/scope.mjs';
import { sseEvents } from '../lib/sse.mjs';
import { until } from '../lib/wait.mjs';

const secret = 'nodes.test';
const sha256 = (bytes) => createHash('sha256').update(bytes).digest('hex');

const named = (t, name, options = {}) =>
  Firnd.start(t, { cluster: secret, ...options, args: [`--node.name=${name}`, '--files.copies=1'] });

const names = async (node) =>
  (await node.api('GET', '/nodes')).items.map(({ name }) => name).sort();

/** Nodes of one cluster, the first connected with all others, and its tokens. */
async function startWithTokens(t, ...all) {
  const [entry, ...others] = await Promise.all(all.map((name) => named(t, name)));
  await Promise.all(others.map((other) => entry.connect(other.peer)));
  await until('all are members', async () => (await names(entry)).length === all.length);
  const tokens = {};
  for (const role of ['viewer', 'operator', 'admin']) tokens[role] = await entry.newToken(role, role);
  return { entry, others, tokens };
}

/** A call to another node through `entry`. */
const through = (entry, name, bearer) => (method, path, { headers, ...options } = {}) =>
  entry.call(method, `/api/v1/nodes/${name}${path}`, {
    ...options, headers: { ...headers, ...(bearer && { authorization: `Bearer ${bearer}` }) },
  });

test('a member forwards API calls to another member', async (t) => {
  const { entry, others: [birch, cedar], tokens } = await startWithTokens(t, 'alder', 'birch', 'cedar');
  const call = through(entry, 'birch', tokens.operator);

  await t.test('by its name, its id, and the first digits of it', async () => {
    for (const name of ['birch', birch.id, birch.id.slice(0, 12)]) {
      const { status, body } = await through(entry, name, tokens.viewer)('GET', '/api/v1/node');
      assert.equal(status, 200);
      assert.equal(body.id, birch.id);
    }
    assert.deepEqual(await names(entry), ['alder', 'birch', 'cedar']);
    assert.equal(String((await call('GET', '/livez')).body).trim(), 'ok');
    assert.match(String((await call('GET', '/metrics')).body), /^firn_/m);
  });

  await t.test('a blob goes up, is listed, and comes down, also a part of it', async () => {
    const bytes = pattern(20_000_000);
    const added = await call('POST', '/api/v1/blobs?tag=far', { body: bytes });
    assert.equal(added.status, 201);
    const { hash } = added.body;
    assert.equal(added.headers.get('location'), `/api/v1/nodes/birch/api/v1/blobs/${hash}`);
    assert.equal((await birch.status(hash)).size, bytes.length);
    assert.equal((await entry.blobs()).items.length, 0);
    const { body: { items } } = await call('GET', '/api/v1/blobs?limit=5');
    assert.deepEqual(items.map((it) => it.tags), [['far']]);

    const all = await call('GET', `/api/v1/blobs/${hash}`);
    assert.equal(sha256(all.body), sha256(bytes));
    const part = await call('GET', `/api/v1/blobs/${hash}`,
      { headers: { range: 'bytes=1000000-1000999' } });
    assert.equal(part.status, 206);
    assert.equal(part.headers.get('content-range'), `bytes 1000000-1000999/${bytes.length}`);
    assert.deepEqual(part.body, Buffer.from(bytes.subarray(1_000_000, 1_001_000)));
    const head = await call('HEAD', `/api/v1/blobs/${hash}`);
    assert.equal(head.headers.get('content-length'), String(bytes.length));
    assert.equal((await call('GET', `/api/v1/blobs/${hash}`,
      { headers: { 'if-none-match': head.headers.get('etag') } })).status, 304);
    assert.equal((await call('DELETE', '/api/v1/tags/far')).status, 204);
  });

  await t.test('a body of unknown length goes up', async () => {
    const body = new ReadableStream({
      start(c) {
        for (let i = 0; i < 100; i++) c.enqueue(new Uint8Array(pattern(50_000)));
        c.close();
      },
    });
    const answer = await fetch(entry.url('/api/v1/nodes/birch/api/v1/blobs'), {
      method: 'POST', body, duplex: 'half', headers: { authorization: `Bearer ${tokens.operator}` },
    });
    assert.equal(answer.status, 201);
    assert.equal((await answer.json()).size, 5_000_000);
  });

  await t.test('nothing comes back that a browser would run or keep', async () => {
    const { hash } = await birch.addBytes(Buffer.from('<script>alert(1)</script>'));
    for (const path of [`/api/v1/blobs/${hash}`, `/api/v1/blobs/${hash}?download=x.html`]) {
      const { headers } = await call('GET', path);
      assert.equal(headers.get('content-type'), 'application/octet-stream');
      assert.match(headers.get('content-disposition'), /^attachment/);
      assert.match(headers.get('content-security-policy'), /sandbox/);
      assert.equal(headers.get('x-content-type-options'), 'nosniff');
      assert.equal(headers.get('set-cookie'), null);
    }
  });

  await t.test('a transfer is started there, and its events are seen here', async () => {
    const { hash } = await cedar.addBytes(pattern(3_000_000));
    const started = await call('POST', '/api/v1/transfers',
      { json: { ticket: await cedar.ticket(hash) } });
    assert.equal(started.status, 202);
    const events = await fetch(
      entry.url(`/api/v1/nodes/birch/api/v1/transfers/${started.body.id}/events`),
      { headers: { authorization: `Bearer ${tokens.viewer}` } });
    assert.equal(events.headers.get('content-type'), 'text/event-stream; charset=utf-8');
    let last;
    for await (last of sseEvents(events.body));
    assert.equal(last.type, 'completed');
    assert.equal((await birch.status(hash)).state, 'complete');
  });

  await t.test('an event stream ends there when its client has gone', async () => {
    const open = () => birch.metric('firn_http_sse_clients');
    const before = await open();
    const stop = new AbortController();
    const { body } = await fetch(entry.url('/api/v1/nodes/birch/api/v1/events'),
      { signal: stop.signal, headers: { authorization: `Bearer ${tokens.viewer}` } });
    const events = sseEvents(body);
    await birch.addBytes(Buffer.from('news'));
    assert.equal((await events.next()).value.type, 'blob_added');
    assert.equal(await open(), before + 1);
    stop.abort();
    await events.next().catch(() => {});
    await until('it ends there, too', async () => (await open()) === before);
  });
});

test('both nodes authorize a forwarded call', async (t) => {
  const { entry, others: [birch], tokens } = await startWithTokens(t, 'alder', 'birch');
  const refused = async (bearer, status, problem, method, path, options) => {
    const answer = await through(entry, 'birch', bearer)(method, path, options);
    assert.equal(answer.status, status, `${method} ${path}: ${JSON.stringify(answer.body)}`);
    assert.equal(answer.body.code, problem);
    return answer.body;
  };

  const { hint } = await refused('', 403, 'login_ends_here', 'GET', '/api/v1/node');
  assert.match(hint, /firn token new/);
  await refused('wrong', 401, 'token_required', 'GET', '/api/v1/node');
  // A token of the target node is not valid on the forwarding node.
  await refused(await birch.newToken('admin', 'admin'), 401, 'token_required', 'GET', '/api/v1/node');

  const small = Buffer.from('x');
  await refused(tokens.viewer, 403, 'scope_missing', 'POST', '/api/v1/blobs', { body: small });
  await refused(tokens.viewer, 403, 'scope_missing', 'POST', '/api/v1/blobs',
    { body: pattern(30_000_000) });
  assert.equal((await birch.blobs()).items.length, 0);
  assert.equal((await through(entry, 'birch', tokens.operator)(
    'POST', '/api/v1/blobs', { body: small })).status, 201);

  const only = (...call) => refused(tokens.admin, 403, 'only_here', ...call);
  const json = { name: 'mine', scopes: ['admin'] };
  await only('POST', '/api/v1/tokens', { json });
  await only('GET', '/api/v1/tokens');
  await only('DELETE', '/api/v1/tokens/admin');
  await only('POST', '/api/v1/p2p/stop');
  await only('GET', '/');
  await only('POST', '/api/v1/session', { json: { password: 'x' } });
  await only('PUT', '/api/v1/users/me', { json: { password: 'long enough', role: 'admin' } });
  const { id } = await birch.api('POST', '/authors', { json: {} });
  await refused(tokens.admin, 403, 'scope_missing', 'GET', `/api/v1/authors/${id}?secret=true`);
  await only('GET', '/api/v1/nodes/alder/api/v1/node');
  assert.deepEqual((await birch.api('GET', '/tokens')).items.map(({ name }) => name), ['admin']);

  const audit = (await birch.api('GET', '/audit')).items;
  assert.ok(audit.some((it) => it.by === 'member' && it.name === 'operator' &&
    it.address === entry.id && it.action === 'addBlob'));

  await refused(tokens.viewer, 404, 'route_not_found', 'GET', '/api/v1/nothing');
  await refused(tokens.viewer, 400, 'invalid_request', 'GET', '/api/v1/blobs?x=1');
  const self = await through(entry, 'alder', tokens.viewer)('GET', '/api/v1/node');
  assert.equal(self.body.code, 'peer_is_self');
  const nobody = await through(entry, 'maple', tokens.viewer)('GET', '/api/v1/node');
  assert.equal(nobody.status, 404);
  assert.equal(nobody.body.code, 'node_not_found');
  assert.match(nobody.body.detail, /maple/);
});

test('a node can restrict or refuse forwarded calls', async (t) => {
  const entry = await named(t, 'alder');
  const bearer = await entry.newToken('admin', 'admin');
  for (const [calls, ...expected] of [['viewer', 200, 403], ['none', 502, 502]]) {
    const other = await Firnd.start(t, { cluster: secret, args: [`--access.calls=${calls}`,
      `--node.name=${calls}`] });
    await entry.connect(other.peer);
    await until('it is a member', async () => (await names(entry)).includes(calls));
    const call = through(entry, calls, bearer);
    const seen = [await call('GET', '/api/v1/blobs'),
      await call('POST', '/api/v1/blobs', { body: Buffer.from('x') })];
    assert.deepEqual(seen.map(({ status }) => status), expected);
  }
});

test('a forwarded stream ends when the local login ends', async (t) => {
  const { entry, tokens } = await startWithTokens(t, 'alder', 'birch');
  const { body } = await fetch(entry.url('/api/v1/nodes/birch/api/v1/events'),
    { headers: { authorization: `Bearer ${tokens.viewer}` } });
  const ended = body.pipeTo(new WritableStream()).then(() => 'whole', () => 'broken');
  await entry.api('DELETE', '/tokens/viewer');
  assert.equal(await ended, 'broken');
});

test('every route that takes a node takes its name', async (t) => {
  const [alder, birch, outsider] = await startNodes(t, ['alder', 'birch', 'maple']);
  await formCluster([alder, birch]);
  await untilLinked(alder, birch);
  const headers = { authorization: `Bearer ${alder.ownerToken()}` };
  const api = (method, path, json) => alder.api(method, path, { json, headers });
  const call = (method, path, json) => alder.call(method, `/api/v1${path}`, { json, headers });

  assert.equal((await api('GET', '/peers/birch')).id, birch.id);
  assert.equal((await api('POST', '/peers/birch/ping', { count: 1 })).peer, birch.id);
  assert.equal((await api('POST', '/peers', { address: 'birch' })).id, birch.id);
  assert.equal((await api('POST', '/diag/connect-test', { peer: 'birch' })).peer, birch.id);
  for (const name of ['alder', 'birch']) {
    assert.match(String((await alder.call('GET', `/prometheus/metrics/${name}`, { headers })).body), /^firn_/m);
    await api('GET', `/cluster/members/${name}/drain`);
  }
  const { hash } = await birch.addBytes(pattern(5000));
  assert.equal((await alder.fetch({ hash, peers: ['birch'] })).state, 'completed');
  assert.deepEqual((await api('GET', '/transfers?peer=birch')).items, (await api('GET', `/transfers?peer=${birch.id}`)).items);
  const doc = await api('POST', '/docs', {});
  for (const [method, path, body] of [['POST', `/docs/${doc.id}/sync`, (peer) => ({ peer })],
    ['DELETE', '/configs/app/followers?node=NODE'], ['PUT', '/cluster/members/NODE/drain'],
    ['DELETE', '/cluster/members/NODE/drain'], ['POST', '/peers/NODE/unban']]) {
    const outcomes = [];
    for (const node of ['birch', birch.id]) {
      const response = await call(method, path.replace('NODE', node), body?.(node));
      outcomes.push([response.status, response.body?.code]);
    }
    assert.deepEqual(outcomes[0], outcomes[1], path);
  }

  // The name of a non-member grants nothing.
  assert.equal((await call('PUT', '/access', { peers: [outsider.id, 'maple'] })).status, 400);
  await api('PUT', '/access', { peers: ['birch', outsider.id] });
  assert.deepEqual((await api('GET', '/access')).peers.toSorted(), [birch.id, outsider.id].sort());
  await api('PUT', '/access', { peers: 'members' });

  const twin = await startNode(t, { name: 'birch' });
  await admit(alder, twin);
  const { status, body } = await call('DELETE', '/cluster/members/birch');
  assert.deepEqual([status, body.code, body.nodes.sort()], [409, 'node_ambiguous', [birch.id, twin.id].sort()]);
  await api('DELETE', `/cluster/members/${twin.id.slice(0, 8)}`);
  assert.equal((await api('GET', '/peers/birch')).id, birch.id);
  assert.match((await call('DELETE', '/cluster/members/nobody')).body.detail, /no member has the name or id nobody/);

  const env = { FIRN_DATA_DIR: alder.dir };
  assert.match(await alder.output(['--node', 'birch', 'version'], { env }), /^firnd /m);
  await alder.fails(['--node', 'nobody', 'version'], code.notFound, /not a member/, { env });
});

test('nodes with the same name are distinguished by id', async (t) => {
  const { entry, others, tokens } = await startWithTokens(t, 'alder', 'twin', 'twin');
  const { status, body } = await through(entry, 'twin', tokens.viewer)('GET', '/api/v1/node');
  assert.equal(status, 409);
  assert.deepEqual(body.nodes.sort(), others.map(({ id }) => id).sort());
});

test('non-members and removed members are refused', async (t) => {
  const { entry, others: [birch], tokens } = await startWithTokens(t, 'alder', 'birch');
  const [stranger, open] = await Promise.all([
    named(t, 'stranger', { cluster: 'another' }), named(t, 'open', { cluster: '' })]);
  for (const other of [stranger, open]) {
    await other.connect(entry.peer);
    await until('they know each other', () => entry.isConnectedTo(other.id));
    const bearer = await other.newToken('admin', 'admin');
    const answer = await through(other, 'alder', bearer)('GET', '/api/v1/node');
    assert.ok(['no_cluster', 'node_refused'].includes(answer.body.code), answer.body.code);
    assert.deepEqual(await names(other), [other === open ? 'open' : 'stranger']);
  }
  const to = await through(entry, 'stranger', tokens.admin)('GET', '/api/v1/node');
  assert.equal(to.status, 502);
  assert.equal(to.body.code, 'node_refused');
  assert.deepEqual(await names(entry), ['alder', 'birch']);

  // A running stream also ends.
  const { body } = await fetch(entry.url('/api/v1/nodes/birch/api/v1/events'),
    { headers: { authorization: `Bearer ${tokens.viewer}` } });
  const ended = body.pipeTo(new WritableStream()).then(() => 'whole', () => 'broken');
  await birch.api('POST', `/peers/${entry.id}/ban`);
  assert.equal(await ended, 'broken');
  const after = await through(entry, 'birch', tokens.admin)('GET', '/api/v1/node');
  assert.ok([502, 504].includes(after.status), `${after.status}`);
  assert.match(after.body.detail, /birch/);
});

test('an invited member can forward calls until it is removed', async (t) => {
  const [alder, birch] = await Promise.all(
    ['alder', 'birch'].map((name) => named(t, name, { cluster: '' })));
  const bearer = await alder.newToken('admin', 'admin');
  const from = await birch.newToken('admin', 'admin');
  const call = through(alder, 'birch', bearer);
  assert.equal((await call('GET', '/api/v1/node')).body.code, 'no_cluster');
  await alder.api('POST', '/cluster', { json: {} });
  await admit(alder, birch);
  await until('it is connected', async () =>
    (await alder.api('GET', '/nodes')).items.some((it) => it.id === birch.id && it.connected));
  assert.equal((await call('GET', '/api/v1/node')).body.id, birch.id);
  const only = await call('DELETE', '/api/v1/cluster');
  assert.equal(only.body.code, 'only_here');

  const events = await fetch(birch.url('/api/v1/nodes/alder/api/v1/events'),
    { headers: { authorization: `Bearer ${from}` } });
  assert.equal(events.status, 200);
  const ended = events.body.pipeTo(new WritableStream()).then(() => 'whole', () => 'broken');
  await alder.api('DELETE', `/cluster/members/${birch.id}`);
  assert.equal(await ended, 'broken');
  for (const [node, name, by] of [[alder, 'birch', bearer], [birch, 'alder', from]]) {
    const { status } = await through(node, name, by)('GET', '/api/v1/node');
    assert.ok([404, 409, 502, 504].includes(status), `${name}: ${status}`);
  }
});

test('a member that dies or hangs does not hold up the others', async (t) => {
  const { entry, others: [birch, cedar], tokens } = await startWithTokens(t, 'alder', 'birch', 'cedar');
  const authorization = `Bearer ${tokens.operator}`;
  const { hash } = await birch.addBytes(pattern(60_000_000));

  // The client reads nothing, so the response is unfinished when the member dies.
  const answer = await new Promise((resolve, reject) => {
    request(entry.url(`/api/v1/nodes/birch/api/v1/blobs/${hash}`), { headers: { authorization } },
      resolve).on('error', reject).end();
  });
  assert.equal(answer.statusCode, 200);
  birch.freeze(true);
  const waiting = through(entry, 'birch', tokens.viewer)('GET', '/api/v1/node');
  const other = await through(entry, 'cedar', tokens.viewer)('GET', '/api/v1/node');
  assert.equal(other.body.id, cedar.id);
  assert.equal((await waiting).status, 504);
  assert.match((await waiting).body.detail, /^birch: /);
  await birch.kill9();
  await assert.rejects(answer.toArray(), /aborted/);
  const later = await through(entry, 'birch', tokens.viewer)('GET', '/api/v1/node');
  assert.equal(later.body.code, 'node_unreachable');
});

test('firn --node runs a command on another member', async (t) => {
  const { entry, others: [birch], tokens } = await startWithTokens(t, 'alder', 'birch');
  const dir = tempDir(t);
  const file = join(dir, 'a file.bin');
  writeFileSync(file, pattern(5_000_000));
  const options = { url: entry.url(''), env: { FIRN_TOKEN: tokens.operator }, cwd: dir };
  const there = (...args) => firn(['--node', 'birch', ...args], options);
  const ok = async (...args) => {
    const done = await there(...args);
    assert.equal(done.code, code.ok, done.err);
    return done.out;
  };

  assert.deepEqual(lines((await firn(['nodes', '--json'], options)).out).map(({ id }) => id),
    [entry.id, birch.id]);
  assert.equal((await ok('node', '-q')).trim(), birch.id);
  await ok('add', file, '--tag', 'big');
  assert.equal((await birch.blobs()).items.length, 1);
  await ok('get', 'big', '-o', 'copy');
  assert.equal(sha256(readFileSync(join(dir, 'copy'))), sha256(readFileSync(file)));
  assert.match(await ok('ls', '--here'), /complete\tbig/);
  await ok('docs', 'new', 'notes');
  await ok('docs', 'set', 'notes', 'greeting', 'hello');
  assert.equal((await ok('docs', 'get', 'notes', 'greeting')).trim(), 'hello');

  const events = start(['--node=birch', 'events', '--json'], options);
  let seen = '';
  events.stdout.on('data', (d) => { seen += d; });
  await until('an event of there', async () => {
    await birch.addBytes(Buffer.from(String(Math.random())));
    return seen.includes('blob_added');
  });
  events.kill('SIGINT');
  await events.done;

  assert.match((await there('token', 'ls')).err, /on that machine/);
  const without = await entry.cli(['--node', 'birch', 'ls']);
  assert.match(without.err, /firn token new/);
  await fails(['ls', '--node', 'maple'], code.notFound, /firn nodes/, options);
  assert.deepEqual((await firn(['__complete', 'nodes'], options)).out.trim().split('\n'),
    ['alder', 'birch']);
  await birch.stop();
  assert.equal((await there('ls')).code, code.noNode);
});
