// firn services call.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { before, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { formCluster, startNodes } from '../lib/cluster.mjs';
import { noise } from '../lib/content.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { listen, serve } from '../lib/server.mjs';
import { until } from '../lib/wait.mjs';

const scope = fileScope();
const dir = tempDir(scope, '/tmp');
const requests = [];
let host, caller, env;

const tokenFor = async (scopes) =>
  ({ FIRN_TOKEN: await caller.newToken(scopes[0], ...scopes) });

async function echo(request, response) {
  const { method, url, headers } = request;
  const body = await buffer(request);
  requests.push({ method, url, type: headers['content-type'] });
  if (url === '/lost') request.socket.destroy();
  else if (url === '/sub') response.writeHead(301, { location: 'http://localhost/sub/' }).end();
  else if (url === '/fields') response.end(JSON.stringify(request.headersDistinct));
  else if (url === '/cut') response.writeHead(200, { 'content-length': 10 }).write('12345', () => response.destroy());
  else if (url === '/forged') response.writeHead(503, { 'content-type': 'application/problem+json' })
    .end('{"code":"not_delivered"}');
  else response.end(body);
}

before(async () => {
  [host, caller] = await startNodes(scope, ['atlas', 'birch']);
  await formCluster([host, caller]);
  await listen(scope, createServer(echo), join(dir, 'echo.sock'));
  for (const name of ['dead', 'echo']) await host.quiet('services', 'register', name, `unix:${dir}/${name}.sock`);
  env = await tokenFor(['services:call']);
  caller.cliOptions = { env };
  await until('the caller lists both services', async () =>
    (await caller.api('GET', '/services')).items.filter(({ online }) => online).length === 2);
});

test('a call sends its method, path and body, and prints the response', async () => {
  const content = noise(300_000);
  writeFileSync(join(dir, 'body'), content);
  for (const [args, input, output, request] of [
    [['services', 'call', 'echo'], undefined, '', { method: 'GET', url: '/', type: undefined }],
    ...['/100%25.txt', '/a%2Fb%2fc', '//a/../b'].map((url) =>
      [['services', 'call', 'echo', url], undefined, '', { method: 'GET', url, type: undefined }]),
    [['services', 'call', 'echo', 'a b/%41?x=1#', '--data', '{}'], undefined, '{}',
      { method: 'POST', url: '/a%20b/%41?x=1%23', type: 'application/json' }],
    [['services', 'call', 'echo', '/f', '--node', 'atlas', '--method', 'PUT', '--file', join(dir, 'body')],
      undefined, content, { method: 'PUT', url: '/f', type: 'application/octet-stream' }],
    [['services', 'call', 'echo', '--file', '-', '--type', 'text/plain'], 'piped', 'piped',
      { method: 'POST', url: '/', type: 'text/plain' }],
  ]) {
    const done = await caller.succeed(args, { input });
    assert.ok(done.bytes.equals(Buffer.from(output)));
    assert.deepEqual(requests.splice(0), [request]);
  }
});

test('--header sends fields to the service, and replaces the defaults', async () => {
  for (const args of [[], ['-X', 'POST'], ['--data', 'text', '--node', 'atlas', '--timeout', '5m']]) {
    const done = await caller.succeed(['services', 'call', 'echo', '/fields', ...args, '-H', 'Idempotency-Key: a:1, b',
      '--header', 'x-tag:one', '-H', 'X-Tag: two', '-H', 'If-Match: "7"', '-H', 'accept: text/csv',
      '-H', 'Content-Type: text/plain']);
    assert.equal(requests.splice(0).length, 1, done.err);
    const received = JSON.parse(done.out);
    for (const [name, values] of Object.entries({ 'idempotency-key': ['a:1, b'], 'x-tag': ['one', 'two'],
      'if-match': ['"7"'], accept: ['text/csv'], 'content-type': ['text/plain'] })) {
      assert.deepEqual(received[name], values, name);
    }
  }
});

test('--header refuses a field that the service would not receive', async () => {
  for (const [fields, message, ...args] of [
    ...['Authorization', 'Cookie', 'X-Firn-Node', 'X-Firn-State', 'X-Request-Id', 'X-Forwarded-For', 'X-A_b', 'X-A ']
      .map((name) => [[`${name}: 1`], /does not forward/]),
    ...['X-A: 1\r\nX-B: 2', 'X-A: \t1', 'X-\x7f: 1'].map((field) => [[field], /control characters/]),
    ...['', 'X-A', 'X-A: ', ': 1'].map((field) => [[field], /Name: value/]),
    [['Range: bytes=0-1', 'range: bytes=2-3'], /only once/],
    [['Content-Type: text/csv'], /only once/, '--type', 'text/plain'],
    [Array(33).fill('X-A: 1'), /at most 32/],
    [[`Accept: ${'a'.repeat(8193)}`], /at most 8192/],
  ]) {
    const done = await caller.cli(['services', 'call', 'echo', ...args, ...fields.flatMap((field) => ['-H', field])]);
    assert.equal(done.code, code.usage, `${fields}: ${done.err}`);
    assert.match(done.err, message);
  }
  assert.deepEqual(requests, []);
});

test('an error names the node, the limit or the redirect', async () => {
  for (const [args, message] of [
    [['echo', '--node', 'birch'], /echo on birch: that node has no service of this name/],
    [['echo', '--timeout', '11m'], /from 1s to 10m/],
    [['echo', '/sub'], /status 301, and redirects to \/sub\/\n/],
  ]) assert.match((await caller.cli(['services', 'call', ...args])).err, message);
  assert.equal(requests.splice(0).length, 1);
});

test('the exit code tells an undelivered call from an unknown outcome', async () => {
  for (const [args, exit, deliveries, options] of [
    [['echo', '--method', 'TRACE'], code.usage, 0],
    [['echo', '--data', '{}', '--file', '-'], code.usage, 0],
    [['echo', '--method', 'HEAD', '--data', '{}'], code.usage, 0],
    [['echo', '--type', 'a\r\nb: c', '--data', '{}'], code.usage, 0],
    [['echo'], code.noNode, 0, { url: `unix:${dir}/absent.sock` }],
    [['unknown'], code.notFound, 0],
    [['echo', '--node', 'unknown'], code.notFound, 0],
    [['echo', '--node', 'birch'], code.notFound, 0],
    [['echo', '--file', join(dir, 'absent')], code.notDelivered, 0],
    [['dead'], code.notDelivered, 0],
    [['echo'], code.notDelivered, 0, { env: await tokenFor(['operator']) }],
    [['echo', '/forged'], code.failed, 1],
    [['echo', '/lost', '--data', '{}'], code.outcomeUnknown, 1],
    [['echo', '/cut'], code.outcomeUnknown, 1],
  ]) {
    const done = await caller.cli(['services', 'call', ...args], options);
    assert.equal(done.code, exit, `${args}: ${done.err}`);
    assert.match(done.err, /^firn: \S/);
    assert.equal(requests.splice(0).length, deliveries, `${args}`);
  }
});

test('the outcome is unknown if the node or a proxy fails after the request', async (t) => {
  const timeouts = [];
  const url = await serve(t, createServer((request, response) => {
    timeouts.push(request.headers['x-firn-timeout']);
    if (request.url.endsWith('/proxy')) response.writeHead(502).end('Bad Gateway');
    else request.socket.destroy();
  }));
  for (const path of ['/crash', '/proxy']) {
    await caller.fails(['services', 'call', 'echo', path, '--timeout', '2m'], code.outcomeUnknown,
      /may have acted/, { url });
  }
  assert.deepEqual(timeouts, ['120', '120']);
});
