// Calls of services: what a service receives, what its client receives, and how calls fail.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createServer, request } from 'node:http';
import { createServer as createRawServer } from 'node:net';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { join as addMember, pathOf, startHosts } from '../lib/cables.mjs';
import { pattern, writeRandom } from '../lib/content.mjs';
import { Contract } from '../lib/contract.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { netnsMissing } from '../lib/netns.mjs';
import { Raw } from '../lib/raw.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { delayed } from '../lib/udp_relay.mjs';
import { until } from '../lib/wait.mjs';

const SECRET = 'calls.test';
const sha256 = (bytes) => createHash('sha256').update(bytes).digest('hex');
const named = (t, name, { args = [], ...options } = {}) =>
  Firnd.start(t, { cluster: SECRET, ...options, args: [`--node.name=${name}`, ...args] });
const register = (node, name, address) => node.api('PUT', `/services/${name}`, { json: { address } });

async function login(node, scope) {
  const token = await node.newToken(scope, scope);
  return { authorization: `Bearer ${token}` };
}

/** Lets the server listen on a Unix socket or a TCP port, and returns its address. */
async function listen(t, server, isTcp = false) {
  const sockets = new Set();
  server.on('connection', (socket) => sockets.add(socket.on('error', () => {})));
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  server.listen(isTcp ? { host: '127.0.0.1', port: 0 } : join(tempDir(t), 'service'));
  await once(server, 'listening');
  return isTcp ? `http://127.0.0.1:${server.address().port}` : `unix:${server.address()}`;
}

const scope = fileScope();
let alder, birch, caller, address, handle, received;

/** Replaces the handler of the service "app", which alder and birch offer. */
function serve(handler) {
  handle = handler;
  received = [];
}

async function describeRequest(req, res) {
  const hash = createHash('sha256');
  for await (const piece of req) hash.update(piece);
  res.setHeader('content-type', 'application/json');
  res.end(JSON.stringify({ method: req.method, url: req.url, headers: req.headers, sha256: hash.digest('hex') }));
}

const pathTo = (path) => `/api/v1/services/${path.replace(/\/|$/, '/call/')}`;

/** Calls "NAME/PATH" through alder. Without a `node`, alder chooses one. */
const call = (node, method, path, { headers, ...options } = {}) => alder.call(method, pathTo(path),
  { redirect: 'manual', ...options, headers: { ...caller, ...(node && { 'x-firn-node': node }), ...headers } });

/** The same as a request that the test writes and reads piece by piece. */
const open = (node, method, path, headers) => request(alder.url(pathTo(path)),
  { method, agent: false, headers: { ...caller, 'x-firn-node': node, ...headers } }).on('error', () => {});

function assertProblem({ status, headers, body }, expected, code, detail = /./) {
  assert.deepEqual([status, body.code, headers.get('x-firn-service-node')], [expected, code, null],
    JSON.stringify(body));
  assert.match(body.detail, detail);
}

async function untilMembers(x, y) {
  for (const [one, other] of [[x, y], [y, x]])
    await until('both nodes are members', async () =>
      (await one.api('GET', '/nodes')).items.some(({ id }) => id === other.id));
}

async function startMember(t, name, options) {
  const node = await named(t, name, options);
  await alder.connect(node.peer);
  await untilMembers(alder, node);
  return node;
}

const untilOffered = (name, count) => until(`${count} nodes offer ${name}`, async () =>
  (await alder.api('GET', `/services?name=${name}`)).items.filter(({ online }) => online).length === count);

before(async () => {
  const server = () => createServer((req, res) => {
    received.push(req.url);
    return handle(req, res);
  });
  alder = await named(scope, 'alder');
  birch = await startMember(scope, 'birch');
  caller = await login(alder, 'services:call');
  address = await listen(scope, server());
  await register(alder, 'app', address);
  await register(birch, 'app', await listen(scope, server(), true));
});

test('a service receives the request and the proven caller, but no credentials', async () => {
  serve(describeRequest);
  for (const node of ['alder', 'birch']) {
    const query = `?node=x&timeout=y&a=%0A&a=%ff${'&b'.repeat(20)}`;
    const { status, headers, body } = await call(node, 'POST', `app/a%2Fb/c${query}`, { body: 'hello',
      headers: { 'content-type': 'text/plain', cookie: 'a=b', 'x-firn-caller-name': 'root', 'if-match': '"1"' } });
    assert.deepEqual([status, headers.get('x-firn-service-node')], [200, { alder, birch }[node].id]);
    assert.deepEqual(body, { method: 'POST', url: `/a%2Fb/c${query}`, sha256: sha256('hello'), headers: {
      host: 'localhost', connection: 'close', accept: '*/*', 'content-type': 'text/plain',
      'content-length': '5', 'if-match': '"1"', 'x-request-id': headers.get('x-request-id'),
      'x-firn-caller-node': alder.id, 'x-firn-caller-name': 'services:call' } });
    assert.equal((await call(node, 'GET', 'app')).body.url, '/');
    assertProblem(await call(node, 'GET', 'app', { headers: { 'x-firn-caller-node': birch.id } }),
      403, 'only_here');
  }
});

test('a service receives the path byte for byte', async () => {
  serve(describeRequest);
  const paths = ['/100%25.txt', '/a%2Fb', '/a%2fb%252F', '/x/a%2Fb', '//a/../b/.', '/100%', '/%00%ff'];
  for (const node of ['alder', 'birch'])
    for (const path of paths) {
      const [res] = await once(request(alder.url(''),
        { path: pathTo(`app${path}`), agent: false, headers: { ...caller, 'x-firn-node': node } }).end(), 'response');
      await res.toArray();
    }
  assert.deepEqual(received, [...paths, ...paths]);
});

/** Sends a request without a body, and returns the response after its end. */
async function exchange(node, headers) {
  const [res] = await once(open(node, 'GET', 'app', headers).end(), 'response');
  await res.toArray();
  return res;
}

test('only the custom header fields of an application pass, in both directions', async () => {
  const passing = { 'idempotency-key': 'a:1', traceparent: '00-ab', 'x-job': ['1', '2'] };
  const dropped = Object.fromEntries(['x-firn-author', 'x-firn-other', 'x-firn_caller_node', 'x-forwarded-for',
    'forwarded', 'x-real-ip', 'x-accel-redirect', 'x-sendfile', 'x-frame-options', 'x-hop', 'cookie',
    'proxy-authorization'].map((name) => [name, 'a']));
  const sent = { ...passing, ...dropped, connection: 'close, X-Hop' };
  for (const [node, status] of [['alder', 200], ['birch', 200], ['birch', 204]]) {
    let arrived;
    serve((req, res) => {
      arrived = req;
      res.writeHead(status, { ...sent, location: '/' }).end();
    });
    const res = await exchange(node, sent);
    assert.deepEqual([res.statusCode, res.headers.location], [status, pathTo('app')]);
    for (const { headersDistinct: got } of [arrived, res]) {
      for (const [name, value] of Object.entries(passing)) assert.deepEqual(got[name], [value].flat(), name);
      assert.deepEqual(Object.keys(dropped).filter((name) => name in got), []);
    }
  }
});

test('too many custom fields refuse a request, but do not cost a response', async () => {
  const many = Object.fromEntries(Array.from({ length: 33 }, (_, i) => [`x-${i}`, 'a']));
  serve((req, res) => res.writeHead(200, { 'x-long': 'a'.repeat(9000), ...many }).end());
  for (const headers of [many, { 'x-long': 'a'.repeat(4096) }])
    assertProblem(await call('birch', 'GET', 'app', { headers }), 431, 'headers_too_large');
  assert.deepEqual(received, []);
  const { statusCode, headers } = await exchange('birch');
  assert.deepEqual([statusCode, headers['x-long'], headers['x-31'], headers['x-32']], [200, undefined, 'a', undefined]);
});

test('a caller can keep only a small body on the disk of the node', async () => {
  serve(describeRequest);
  const post = (body) => call('birch', 'POST', 'app', { body,
    headers: { 'content-digest': `sha-256=:${Buffer.from(sha256(body), 'hex').toString('base64')}:` } });
  const bytes = pattern((16 << 20) + 1);
  assertProblem(await post(bytes), 413, 'too_large', /with a digest/);
  assert.deepEqual(received, []);
  assert.equal((await post(bytes.subarray(1))).body.sha256, sha256(bytes.subarray(1)));
});

for (const node of ['alder', 'birch']) {
  test(`bodies stream to and from ${node} before they are complete`, async () => {
    let response;
    let upload = '';
    serve((req, res) => req.on('data', (piece) => { upload += piece; }).on('end', () => {
      response = res;
      res.write('first');
    }));
    const req = open(node, 'PUT', 'app');
    req.write('one');
    await until('the first piece has arrived', () => upload === 'one');
    req.end('two');
    const [res] = await once(req, 'response');
    assert.deepEqual([upload, String(await once(res, 'data'))], ['onetwo', 'first']);
    req.destroy();
    await until('the service sees that its client has left', () => response.destroyed);
  });

  test(`a slow reader holds back the writer at ${node}, and loses nothing`, async () => {
    const bytes = pattern(48 << 20);
    const arrived = new Promise((resolve) => serve((req, res) => resolve([req, res])));
    /** Reads only after the writer has stalled, and returns the digest. */
    async function pump(writer, getReader) {
      let written = 0;
      (async () => {
        for (; written < bytes.length; written += 1 << 20)
          if (!writer.write(bytes.subarray(written, written + (1 << 20)))) await once(writer, 'drain');
        writer.end();
      })();
      const reader = await getReader();
      for (let last = -1; last !== written;) {
        last = written;
        for (let i = 0; i < 20; i++) await alder.node();
      }
      assert.ok(written < bytes.length, 'the nodes have buffered the complete body');
      const hash = createHash('sha256');
      for await (const piece of reader) hash.update(piece);
      return hash.digest('hex');
    }
    const req = open(node, 'PUT', 'app', { 'content-length': bytes.length });
    assert.equal(await pump(req, async () => (await arrived)[0]), sha256(bytes));
    assert.equal(await pump((await arrived)[1], async () => (await once(req, 'response'))[0]), sha256(bytes));
  });

  test(`a service on ${node} may respond before the end of the request`, async () => {
    serve((req, res) => res.writeHead(413, { 'content-type': 'text/plain', 'content-length': 2 }).write('no'));
    const req = open(node, 'PUT', 'app');
    const writer = setInterval(() => req.write('more'), 5);
    const [res] = await once(req, 'response').finally(() => clearInterval(writer));
    assert.deepEqual([res.statusCode, res.headers['content-type'], String(await once(res, 'data'))],
      [413, 'text/plain', 'no']);
    req.destroy();
  });

  test(`a service on ${node} may echo a request while it arrives`, async () => {
    const body = pattern(500_000);
    serve((req, res) => req.pipe(res));
    assert.equal(sha256((await call(node, 'POST', 'app', { body })).body), sha256(body));
  });

  test(`an unknown and a dead service on ${node} are not delivered`, async (t) => {
    const callee = { alder, birch }[node];
    const counts = () => Promise.all([[alder, 'calls'], [callee, 'calls_served']].flatMap(([at, name]) =>
      ['unknown_service', 'not_delivered'].map((it) => at.metric(`firn_service_${name}_total{outcome="${it}"}`))));
    const earlier = await counts();
    assertProblem(await call(node, 'POST', 'none'), 404, 'service_not_found', RegExp(`^none on ${node}: `));
    await register(callee, 'dead', `unix:${tempDir(t)}/none`);
    assertProblem(await call(node, 'POST', 'dead', { body: 'x' }), 503, 'not_delivered',
      /does not accept connections/);
    assert.deepEqual(await counts(), earlier.map((count) => count + 1));
  });
}

test('the operations follow their description', async () => {
  serve(describeRequest);
  const contract = new Contract();
  const { expect, refused } = contract.calls(() => alder);
  for (const id of ['getFromService', 'postToService', 'putToService', 'patchAtService', 'deleteFromService']) {
    const { body } = await expect(200, id, pathTo('app/a%2Fb'), { headers: caller });
    assert.deepEqual([body.url, id.startsWith(body.method.toLowerCase())], ['/a%2Fb', true]);
    await refused(400, 'invalid_request', id, pathTo('app'), { headers: { ...caller, 'x-firn-timeout': '1h' } });
  }
  // registry.test.mjs covers the other operations.
  const { good, bad } = contract.missing((tags) => tags.includes('services'));
  assert.deepEqual([...good, ...bad].filter((id) => contract.operation(id).path.includes('/call')), []);
});

test('a refused request does not reach the service', async () => {
  serve(describeRequest);
  const refused = async (headers, ...problem) =>
    assertProblem(await call('birch', 'POST', 'app', { body: 'x', headers }), ...problem);
  await refused(await login(alder, 'operator'), 403, 'scope_missing', /services:call/);
  await refused({ authorization: '' }, 403, 'login_ends_here');
  await refused({ 'x-firn-node': 'nobody' }, 404, 'node_not_found');
  await refused({ 'content-encoding': 'firn-sparse' }, 415, 'unsupported_media_type');
  await refused({ 'content-digest': `sha-256=:${btoa('x'.repeat(32))}:` }, 400, 'digest_mismatch');
  assertProblem(await call(null, 'GET', 'none'), 404, 'service_not_found', /no member offers/);
  assertProblem(await alder.call('GET', `/api/v1/nodes/birch${pathTo('app')}`,
    { headers: await login(alder, 'admin') }), 403, 'only_here');
  assert.deepEqual(received, []);
});

test('a node refuses the calls of a member that it excludes, and ends running ones', async (t) => {
  const cedar = await startMember(t, 'cedar');
  const closed = await startMember(t, 'closed', { args: ['--access.calls=none'] });
  for (const node of [cedar, closed]) await register(node, 'app', address);
  serve(() => {});
  const running = call('cedar', 'POST', 'app/running');
  await until('the call has arrived', () => received.length === 1);
  await cedar.api('PUT', '/access', { json: { peers: [birch.id] } });
  assertProblem(await running, 504, 'outcome_unknown');
  for (const name of ['cedar', 'closed'])
    assertProblem(await call(name, 'POST', 'app'), 502, 'node_refused', /excludes this node/);
  assert.deepEqual(received, ['/running']);
});

test('a browser cannot run a response, or be redirected out of the service', async () => {
  serve((req, res) => res.writeHead(307, { 'content-type': 'text/html', 'set-cookie': 'a=b',
    'x-firn-service-node': 'x', location: decodeURIComponent(req.url.slice(2)) }).end('<script>'));
  const redirect = async (to) => (await call('birch', 'GET', `app/?${encodeURIComponent(to)}`)).headers;
  const headers = await redirect('/a/.b?c=/../');
  assert.deepEqual(['content-type', 'content-disposition', 'set-cookie', 'x-firn-service-node', 'location']
    .map((name) => headers.get(name)),
  ['application/octet-stream', 'attachment', null, birch.id, pathTo('app/a/.b?c=/../')]);
  assert.match(headers.get('content-security-policy'), /sandbox/);
  for (const origin of ['http://localhost', 'http://localhost:9000'])
    assert.equal((await redirect(`${origin}/sub/?a`)).get('location'), pathTo('app/sub/?a'));
  for (const to of ['//example.invalid/', '/../../../tokens', '/%2E./x', '/a\\..\\..', '/.\t./x', '../x',
    'http://localhost/../x', 'http://localhost//example.invalid/', 'http://localhost.example.invalid/',
    'http://localhost:1@example.invalid/'])
    assert.equal((await redirect(to)).get('location'), null, to);
});

test('every form of an HTTP/1 response is understood, and a malformed one is not', async (t) => {
  let text;
  await register(birch, 'raw', await listen(t, createRawServer((s) => s.once('data', () => s.end(text)))));
  const respond = (response, method = 'GET') => {
    text = response;
    return call('birch', method, 'raw', { headers: { 'if-match': '"1"' } });
  };
  const OK = 'HTTP/1.1 200 OK\r\n';
  const CHUNKED = `${OK}Transfer-Encoding: chunked\r\n\r\n`;
  for (const [response, status, body, method] of [
    ['HTTP/1.0 500 Error\nETag: "2"\n\nuntil the end', 500, 'until the end'],
    [`HTTP/1.1 100 Continue\r\n\r\n${OK}ETag: "2"\r\nContent-Length: 2 \r\n\r\nokay`, 200, 'ok'],
    [`${CHUNKED}1;a=b\r\no\r\n1\r\nk\r\n0\r\nA: b\r\n\r\n`, 200, 'ok'],
    ['HTTP/1.1 204\r\n\r\n', 204, ''],
    ['HTTP/1.1 304 Not Modified\r\n\r\n', 304, ''],
    [`${OK}Content-Length: 9\r\n\r\n`, 200, '', 'HEAD'],
  ]) {
    const got = await respond(response, method);
    assert.deepEqual([got.status, String(got.body), got.headers.get('x-firn-service-node')],
      [status, body, birch.id], response);
  }
  text = 'HTTP/1.1 304 Not Modified\r\n\r\n';
  const raw = await Raw.open(alder.http);
  await raw.send(`GET ${pathTo('raw')} HTTP/1.1\r\nHost: localhost\r\n` +
    `Authorization: ${caller.authorization}\r\nX-Firn-Node: birch\r\nConnection: close\r\n\r\n`);
  assert.match(await raw.rest(), /^HTTP\/1.1 304 (.+\r\n)+\r\n$/, 'status 304 has no body');
  for (const response of ['', 'SSH-2.0\r\n\r\n', 'HTTP/1.1 101 Switching Protocols\r\n\r\n',
    `${OK}Content-Length: -1\r\n\r\n`, `${OK}Content-Length: 1\r\nContent-Length: 2\r\n\r\nok`,
    `${OK}Transfer-Encoding: gzip\r\n\r\n`, `${OK}ETag: a\rb\r\n\r\n`, `${OK}A: ${'b'.repeat(40_000)}\r\n\r\n`])
    assertProblem(await respond(response), 504, 'outcome_unknown', /malformed/);
  // The client may have received the head already. In that case its connection is aborted.
  for (const response of [`${OK}Content-Length: 9\r\n\r\nshort`, `${CHUNKED}2\r\nok\r\n`, `${CHUNKED}1\r\nok\r\n0\r\n\r\n`])
    await respond(response).then((got) => assertProblem(got, 504, 'outcome_unknown'),
      (error) => assert.ok(error instanceof TypeError, error));
});

test('the nearest node that can deliver a call is the only one to receive it', async (t) => {
  const server = createServer((req, res) => res.end());
  await register(alder, 'near', await listen(t, server));
  await register(birch, 'near', address);
  await untilOffered('near', 2);
  serve(describeRequest);
  assert.equal((await call(null, 'POST', 'near')).headers.get('x-firn-service-node'), alder.id);

  server.removeAllListeners('request').on('request', (req) => req.socket.destroy());
  assertProblem(await call(null, 'POST', 'near'), 504, 'outcome_unknown', /^near on alder: /);
  assert.deepEqual(received, []);

  server.close();
  const bytes = pattern(3_000_000);
  const { headers, body } = await call(null, 'POST', 'near', { body: bytes });
  assert.deepEqual([headers.get('x-firn-service-node'), body.sha256, received], [birch.id, sha256(bytes), ['/']]);
});

test('a node counts the calls of each of its services', async (t) => {
  const server = createServer((req, res) => res.end());
  const target = await listen(t, server);
  const counted = async (node) => {
    const report = await node.api('GET', '/diag/services');
    new Contract().checkData('DiagServices', report);
    return report.services.find(({ name }) => name === 'counted');
  };
  await register(birch, 'counted', target);
  await call('birch', 'GET', 'counted');
  await birch.api('PUT', '/services/counted', { json: { address: target, ttl_s: 600 } });
  await call('birch', 'GET', 'counted');
  server.close();
  assertProblem(await call('birch', 'GET', 'counted'), 503, 'not_delivered');
  assert.deepEqual(await counted(birch), { name: 'counted', delivered: 2, not_delivered: 1 });
  assert.equal(await counted(alder), undefined);

  await birch.api('DELETE', '/services/counted');
  assert.equal(await counted(birch), undefined);
  await register(birch, 'counted', target);
  assert.deepEqual(await counted(birch), { name: 'counted', delivered: 0, not_delivered: 0 });
  await birch.api('DELETE', '/services/counted');
});

test('after a timeout, calls prefer another instance until the first one responds', async (t) => {
  let hangs = true, hung = 0;
  await register(alder, 'hung', await listen(t, createServer((req, res) => (hangs ? hung++ : res.end()))));
  await register(birch, 'hung', address);
  await untilOffered('hung', 2);
  serve(describeRequest);
  const responder = async (node) => (await call(node, 'GET', 'hung')).headers.get('x-firn-service-node');
  const recover = async () => {
    hangs = false;
    assert.deepEqual([await responder('alder'), await responder(null)], [alder.id, alder.id]);
    hangs = true;
  };
  assert.notEqual((await call(null, 'GET', 'hung', { headers: { 'x-firn-timeout': '100ms' } })).status, 200);
  assert.deepEqual([await responder(null), await responder(null)], [birch.id, birch.id]);
  await recover();

  // The timeout of the client counts too.
  await until('a client has given up', async () => (await fetch(alder.url(pathTo('hung')),
    { headers: caller, signal: AbortSignal.timeout(1200) }).catch(() => {}))?.ok);
  assert.ok(hung > 0);
  await recover();
});

test('a node that does not respond leaves time for the next one', async (t) => {
  const [fir, gum] = await Promise.all(['fir', 'gum'].map((name) => startMember(t, name)));
  for (const node of [fir, gum]) await register(node, 'twice', address);
  await untilOffered('twice', 2);
  serve(describeRequest);
  // The nearest node can change, and load can use up the timeout, so the call may be repeated.
  await until('a call has waited for the nearest node', async () => {
    // A response makes alder forget the timeout of an earlier round.
    for (const name of ['fir', 'gum']) await call(name, 'GET', 'twice');
    const rtts = await Promise.all([fir, gum].map(async ({ id }) => (await alder.peerNamed(id)).rtt_ms));
    const [near, far] = rtts[0] <= rtts[1] ? [fir, gum] : [gum, fir];
    const began = performance.now();
    near.freeze(true);
    const { status, headers } = await call(null, 'POST', 'twice/next', { headers: { 'x-firn-timeout': '4s' } })
      .finally(() => near.freeze(false));
    return status === 200 && headers.get('x-firn-service-node') === far.id && performance.now() - began > 1900;
  });
});

test('a timeout has an unknown outcome only if the node has reached the service', async (t) => {
  const dogwood = await startMember(t, 'dogwood');
  const paths = [];
  await register(dogwood, 'app', await listen(t, createServer((req, res) => paths.push(req.url) === 1 && res.end())));
  assert.equal((await call('dogwood', 'POST', 'app/quick')).status, 200);
  const options = { headers: { 'x-firn-timeout': '10ms' } };
  dogwood.freeze(true);
  const frozen = await call('dogwood', 'POST', 'app/frozen', options).finally(() => dogwood.freeze(false));
  assertProblem(frozen, 503, 'not_delivered', /in time/);
  assert.equal(await dogwood.metric('firn_service_calls_served_total{outcome="delivered"}'), 1);

  // On a loaded machine, so short a time may end before the delivery.
  const late = await until('a call is delivered', async () => {
    const response = await call('dogwood', 'POST', 'app/late', options);
    return response.body.code !== 'not_delivered' && response;
  });
  assertProblem(late, 504, 'outcome_unknown', /in time/);
  assert.ok(!paths.includes('/frozen'));
});

for (const [stopped, node] of [['entry', 'entry'], ['entry', 'callee'], ['callee', 'callee']])
  test(`running calls on the ${node} node have an unknown outcome when the ${stopped} node stops`, async (t) => {
    const nodes = { entry: await named(t, 'entry', { args: ['--http.drain_timeout=0'] }) };
    if (node === 'callee') {
      nodes.callee = await named(t, 'callee');
      await nodes.entry.connect(nodes.callee.peer);
      await untilMembers(nodes.entry, nodes.callee);
    }
    await register(nodes[node], 'app', address);
    const headers = { ...await login(nodes.entry, 'services:call'), 'x-firn-node': node };
    const body = pattern(12 << 20);
    const digest = { 'content-digest': `sha-256=:${Buffer.from(sha256(body), 'hex').toString('base64')}:` };
    serve(() => {});
    // The calls wait for a response, for buffer space, and in the replay of a spool.
    const calls = [{ headers }, { headers, body }, { headers: { ...headers, ...digest }, body }]
      .map((options) => nodes.entry.call('POST', pathTo('app'), options).catch((error) => error));
    await until('the calls have arrived', () => received.length === calls.length);
    assert.equal(await nodes[stopped].stop(), 0);
    for (const result of await Promise.all(calls))
      if (!(result instanceof TypeError)) assertProblem(result, 504, 'outcome_unknown');
    assert.equal(received.length, calls.length);
  });

test('the remote node with the shortest round-trip time is the nearest', { skip: netnsMissing() }, async (t) => {
  const { hosts, nodes } = await startHosts(t, ['a', 'b', 'c'], [['a', 'b'], ['a', 'c']],
    () => ({ cluster: SECRET, discovery: [] }));
  const { a, b: far, c: near } = nodes;
  const headers = await login(a, 'services:call');
  await a.connect(`${far.id}@${await delayed(t, hosts.a, { to: far.peerInNetwork.split('@')[1], ms: 150 })}`);
  await a.connect(near.peerInNetwork);
  for (const node of [far, near]) await register(node, 'app', address);
  await until('both nodes offer the service', async () => (await a.api('GET', '/services')).items.length === 2);
  serve(describeRequest);
  const nearest = async () =>
    (await a.call('GET', pathTo('app'), { headers })).headers.get('x-firn-service-node');
  // Load, or a direct path that the nodes find later, can change the order.
  const order = async () => {
    const [x, y] = await Promise.all([near, far].map(({ id }) => a.peerNamed(id)));
    return x.rtt_ms > 0 && y.rtt_ms > 0 && x.rtt_ms !== y.rtt_ms && (x.rtt_ms < y.rtt_ms ? near : far);
  };
  const [expected, called] = await until('the order is the same before and after a call', async () => {
    const [earlier, id, later] = [await order(), await nearest(), await order()];
    return earlier && earlier === later && [earlier, id];
  });
  assert.equal(called, expected.id);
  await register(expected, 'app', `unix:${tempDir(t)}/none`);
  assert.equal(await nearest(), (expected === near ? far : near).id);
});

test('the first call after a crash of the other node is delivered', async (t) => {
  const elm = await startMember(t, 'elm');
  await register(elm, 'app', address);
  serve(describeRequest);
  assert.equal((await call('elm', 'POST', 'app/before')).status, 200);
  await elm.killAndRestart({ samePort: true });
  await until('the nodes are connected again', () => elm.isConnectedTo(alder.id));
  await untilMembers(alder, elm);
  const { status, body } = await call('elm', 'POST', 'app/after');
  assert.equal(status, 200, JSON.stringify(body));
  assert.deepEqual(received, ['/before', '/after']);
});

test('a node without p2p calls its own services', async (t) => {
  const alone = await named(t, 'alone', { cluster: '', args: ['--p2p.enabled=false'] });
  await register(alone, 'app', address);
  serve(describeRequest);
  const headers = await login(alone, 'admin');
  assert.equal((await alone.call('GET', pathTo('app'), { headers })).body.headers['x-firn-caller-node'], alone.id);
  assert.equal((await alone.call('GET', '/api/v1/nodes/alone/livez', { headers })).body.code, 'peer_is_self');
});

test('calls of services have limits of their own', async () => {
  const waiting = [];
  serve((req, res) => waiting.push(res));
  const calls = Array.from({ length: 64 }, () => call('birch', 'GET', 'app'));
  await until('all calls have arrived', () => waiting.length === 64);
  assertProblem(await call('birch', 'GET', 'app'), 503, 'not_delivered', /too many/);
  const headers = await login(alder, 'viewer');
  assert.equal((await alder.api('GET', '/nodes/birch/api/v1/node', { headers })).id, birch.id);
  for (const res of waiting) res.end();
  for (const { status } of await Promise.all(calls)) assert.equal(status, 200);
});

test('1,000 direct and 1,000 relayed calls beside a transfer are each delivered once',
  { skip: netnsMissing() }, async (t) => {
    const CALLS = 1000;
    const { nodes } = await startHosts(t, ['a', 'b', 'c'], [['a', 'b'], ['b', 'c']]);
    const { a, b, c } = nodes;
    await addMember(nodes, 'a', [['b', 'a'], ['c', 'b']]);
    await until('a and c are connected', () => a.isConnectedTo(c.id));
    for (const node of [b, c]) await untilMembers(a, node);
    assert.deepEqual([(await pathOf(a, b)).kind, (await pathOf(a, c)).kind], ['ipv4', 'relay']);
    for (const node of [b, c]) await register(node, 'app', address);
    const headers = await login(a, 'services:call');
    serve((req, res) => req.pipe(res));

    // The transfer from c shares both paths with the calls, and is repeated until they end.
    const { hash } = await c.addFile(writeRandom(`${tempDir(t)}/file`, 20_000_000));
    let isCalling = true;
    const transfers = (async () => {
      while (isCalling) {
        await a.fetch({ hash, peers: [c.id], max_bps: 20_000_000 });
        await a.remove(hash, { force: true });
      }
    })();
    const sent = Array.from({ length: 2 * CALLS }, (_, i) => `/${'bc'[i % 2]}/${i}`);
    const queue = sent.values();
    const began = performance.now();
    await Promise.all(Array.from({ length: 16 }, async () => {
      for (const path of queue) {
        const req = request(a.url(pathTo(`app${path}`)),
          { method: 'POST', headers: { ...headers, 'x-firn-node': path[1] } });
        const [res] = await once(req.end(path), 'response');
        assert.deepEqual([(await res.toArray()).join(''), res.headers['x-firn-service-node']],
          [path, nodes[path[1]].id]);
      }
    })).finally(() => { isCalling = false; });
    t.diagnostic(`${2 * CALLS} calls in ${Math.round(performance.now() - began)} ms`);
    await transfers;
    assert.deepEqual(received.sort(), sent.sort());
    assert.equal(await a.metric('firn_service_calls_total{outcome="responded"}'), 2 * CALLS);
  });
