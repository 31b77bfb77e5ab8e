// Malformed HTTP, and correct HTTP that common clients do not send: each request is
// written into a socket.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';

import { pattern } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { PASSWORD, setPassword } from '../lib/login.mjs';
import { Raw, answers, exchange } from '../lib/raw.mjs';
import { fileScope } from '../lib/scope.mjs';
import { timed } from '../lib/speed.mjs';
import { until } from '../lib/wait.mjs';

const scope = fileScope();
let node;
let blob;

before(async () => {
  node = await Firnd.start(scope, { args: ['--http.idle_timeout=2s'] });
  blob = await node.addBytes(pattern(1000));
});

const host = () => `Host: ${node.http}\r\n`;
const END = 'Connection: close\r\n\r\n';

/** One request, its one answer. */
async function ask(text) {
  const got = await exchange(node.http, text);
  assert.equal(got.length, 1, JSON.stringify(got).slice(0, 600));
  return got[0];
}

function problem(answer, status, code) {
  assert.equal(answer.status, status, answer.body);
  assert.equal(answer.headers['content-type'], 'application/problem+json');
  assert.equal(JSON.parse(answer.body).code, code);
}

/** Some versions of the HTTP library refuse a request before the node sees it. The
 * status is the same, the connection ends, but there is no problem document. */
function refused(answer, status, code) {
  if (answer.headers['content-type'] !== undefined) {
    problem(answer, status, code);
    return;
  }
  assert.equal(answer.status, status, answer.body);
  assert.equal(answer.headers.connection?.toLowerCase(), 'close');
}

const assertAlive = async () => assert.equal(
  (await ask(`GET /livez HTTP/1.1\r\n${host()}${END}`)).status, 200);

test('bodies that two readers could see differently are refused', async () => {
  const post = (headers, body = '') =>
    ask(`POST /api/v1/blobs HTTP/1.1\r\n${host()}${headers}\r\n\r\n${body}`);
  const cases = [
    'Content-Length: 4\r\nTransfer-Encoding: chunked',
    'Transfer-Encoding: chunked\r\nContent-Length: 4',
    'Content-Length: 4\r\nContent-Length: 5',
    'Content-Length: 4\r\nContent-Length: 4',
    'Transfer-Encoding: chunked\r\nTransfer-Encoding: chunked',
    'Content-Length : 4',
    'Transfer-Encoding\t: chunked',
    'X-Bad Name: 1',
    'X-Bad: a\x01b',
  ];
  for (const headers of cases) {
    const answer = await post(headers);
    refused(answer, 400, 'bad_request');
    assert.equal(answer.headers.connection.toLowerCase(), 'close', headers);
  }
  // libmicrohttpd 1.0.10 refuses an unknown coding itself, with 501.
  for (const coding of ['xchunked', 'gzip, chunked', 'identity']) {
    const answer = await post(`Transfer-Encoding: ${coding}`);
    refused(answer, answer.headers['content-type'] === undefined && answer.status === 501 ? 501 : 400,
      'bad_request');
    assert.equal(answer.headers.connection.toLowerCase(), 'close', coding);
  }
  refused(await ask(`POST /api/v1/blobs HTTP/1.0\r\n${host()}` +
    'Transfer-Encoding: chunked\r\n\r\n'), 400, 'bad_request');
});

test('what is hidden in a refused body is never answered', async () => {
  const hidden = `GET /api/v1/node HTTP/1.1\r\n${host()}\r\n`;
  const got = await exchange(node.http,
    `POST /api/v1/blobs HTTP/1.1\r\n${host()}Content-Length: 6\r\n` +
    `Transfer-Encoding: chunked\r\n\r\n0\r\n\r\n${hidden}`);
  assert.equal(got.length, 1);
  assert.equal(got[0].status, 400);
});

test('lengths that are no lengths are refused', async () => {
  // libmicrohttpd refuses these itself, in plain words and (0.9.75) with the
  // headers twice; what counts is the status and that the connection ends.
  for (const length of ['-1', '+4', '0x4', '4 4', 'four', '',
    '99999999999999999999999']) {
    const raw = await Raw.open(node.http);
    await raw.send(`POST /api/v1/blobs HTTP/1.1\r\n${host()}` +
      `Content-Length: ${length}\r\n\r\n`);
    assert.match(await raw.rest(), /^HTTP\/1\.1 4(00|13) /, length);
  }
});

test('more than the disk holds is refused before it is sent', async () => {
  const answer = await ask(`PUT /api/v1/blobs HTTP/1.1\r\n${host()}` +
    'Content-Length: 9000000000000000000\r\nExpect: 100-continue\r\n\r\n');
  problem(answer, 507, 'no_space');
});

test('Host must be there, once, and ours', async () => {
  const get = (headers) =>
    ask(`GET /api/v1/node HTTP/1.1\r\n${headers}${END}`);
  refused(await get(''), 400, 'bad_request');
  refused(await get(`${host()}${host()}`), 400, 'bad_request');
  problem(await get('Host: evil.example\r\n'), 421, 'host_not_allowed');
  problem(await get('Host: localhost.evil.example\r\n'), 421,
    'host_not_allowed');
  problem(await get('Host: 127.0.0.1:1\r\n'), 421, 'host_not_allowed');
  problem(await get('Host: \r\n'), 421, 'host_not_allowed');
  const port = node.http.split(':').pop();
  for (const name of ['localhost', 'LOCALHOST', '127.0.0.1', '[::1]']) {
    assert.equal((await get(`Host: ${name}\r\n`)).status, 200, name);
    assert.equal((await get(`Host: ${name}:${port}\r\n`)).status, 200, name);
  }
});

test('pages from elsewhere are refused, whatever they ask', async () => {
  const port = node.http.split(':').pop();
  for (const origin of ['http://evil.example', 'null', 'http://localhost:1',
    `https://localhost.evil.example:${port}`, 'file://']) {
    for (const method of ['GET', 'HEAD', 'OPTIONS', 'POST', 'DELETE']) {
      const { status } = answers((await (async () => {
        const raw = await Raw.open(node.http);
        await raw.send(`${method} /api/v1/node HTTP/1.1\r\n${host()}` +
          `Origin: ${origin}\r\n${END}`);
        return raw.rest();
      })()), { head: method === 'HEAD' })[0];
      assert.equal(status, 403, `${method} from ${origin}`);
    }
  }
  const own = await ask(`GET /api/v1/node HTTP/1.1\r\n${host()}` +
    `Origin: http://${node.http}\r\n${END}`);
  assert.equal(own.status, 200);
  assert.equal(own.headers['access-control-allow-origin'], undefined);
  for (const site of ['cross-site', 'same-site']) {
    problem(await ask(`GET /api/v1/node HTTP/1.1\r\n${host()}` +
      `Sec-Fetch-Site: ${site}\r\n${END}`), 403, 'origin_not_allowed');
  }
});

test('an allowed origin may read, and is asked before', async (t) => {
  const open = await Firnd.start(t,
    { args: ['--http.allowed_origins=https://app.example'] });
  const ask2 = async (method) => {
    const raw = await Raw.open(open.http);
    await raw.send(`${method} /api/v1/transfers HTTP/1.1\r\nHost: ${open.http}` +
      `\r\nOrigin: https://app.example\r\nSec-Fetch-Site: cross-site\r\n${END}`);
    return answers(await raw.rest())[0];
  };
  const asked = await ask2('OPTIONS');
  assert.equal(asked.status, 204);
  assert.match(asked.headers['access-control-allow-methods'], /POST/);
  const read = await ask2('GET');
  assert.equal(read.status, 200);
  assert.equal(read.headers['access-control-allow-origin'],
    'https://app.example');
  // A cache must not use an answer to a request without an origin for a page.
  const plain = await open.call('GET', '/api/v1/transfers');
  assert.equal(plain.headers.get('vary'), 'Origin');
  assert.equal(read.headers.vary, 'Origin');
  // It may read a refusal in the middle of an upload as well.
  const raw = await Raw.open(open.http);
  await raw.send(`PUT /api/v1/blobs/x HTTP/1.1\r\nHost: ${open.http}\r\n` +
    'Origin: https://app.example\r\nContent-Length: 9999999\r\n\r\n');
  const [early] = answers(await raw.rest());
  problem(early, 400, 'invalid_hash');
  assert.equal(early.headers['access-control-allow-origin'],
    'https://app.example');
  assert.ok(Date.parse(early.headers.date) > 0);
});

test('a session is found among the malformed cookies of other applications', async (t) => {
  const own = await Firnd.start(t);
  await setPassword(own);
  const login = await own.call('POST', '/api/v1/session', { json: { password: PASSWORD } });
  const [session] = login.headers.get('set-cookie').split(';');
  const [name] = session.split('=');
  const statusWith = async (cookies) => (await exchange(own.http,
    `GET /api/v1/node HTTP/1.1\r\nHost: ${own.http}\r\nCookie: ${cookies}\r\n${END}`))[0].status;

  for (const other of ['a=b', 'state={"a":1,"b":"c"}', 'seen=Mon, 4 Jan', 'user="a b"', 'path=c:\\x', 'nameless',
    'quote="a', 'empty=', `${name}x=1`, `x${name}=1`]) {
    for (const cookies of [`${other}; ${session}`, `${session}; ${other}`, `${other};${session}`])
      assert.equal(await statusWith(cookies), 200, cookies);
  }
  for (const cookies of ['', ';', name, `${name}=`, `x${session}`, `a=${session}`, `${session}x`,
    session.slice(0, -1), session + 'x'.repeat(5000)])
    assert.equal(await statusWith(cookies), 401, cookies);
});

test('targets are decoded strictly and lead nowhere else', async () => {
  const get = (target) =>
    ask(`GET ${target} HTTP/1.1\r\n${host()}${END}`);
  for (const target of ['/%', '/%4', '/%zz', '/%00', '/a%0d%0ab', '/%ff',
    '/api/v1/blobs?cursor=%', '/%c0%af', '/api/v1/tags/%01']) {
    problem(await get(target), 400, 'bad_request');
  }
  for (const target of ['/assets/../index.html', '/assets/%2e%2e/index.html',
    '/assets/..%2findex.html', '/assets/..%5c..%5cetc', '/../../etc/passwd',
    '/assets//app.js', '/./', '/assets/%2fetc%2fpasswd', '/api/v1/../../livez',
    '/etc/passwd', '//etc/passwd', '/assets/.', '/assets/']) {
    assert.equal((await get(target)).status, 404, target);
  }
  problem(await get(`/${'a'.repeat(9000)}`), 414, 'uri_too_long');
  assert.equal((await get('no/slash')).status, 400);
});

test('the absolute form, with a Host of its own', async () => {
  const ok = await ask(`GET http://${node.http}/livez HTTP/1.1\r\n` +
    `Host: ignored.example\r\n${END}`);
  assert.equal(ok.status, 200);
  problem(await ask(`GET http://evil.example/livez HTTP/1.1\r\n${host()}` +
    END), 421, 'host_not_allowed');
});

test('HTTP/1.0, HEAD and OPTIONS', async () => {
  const old = await ask(`GET /livez HTTP/1.0\r\n\r\n`);
  assert.equal(old.status, 200);
  assert.equal(old.body, 'ok\n');

  const raw = await Raw.open(node.http);
  await raw.send(`HEAD /api/v1/blobs/${blob.hash} HTTP/1.1\r\n${host()}${END}`);
  const text = await raw.rest();
  assert.ok(text.endsWith('\r\n\r\n'), 'HEAD has no body');
  assert.match(text, /Content-Length: 1000\r\n/i);

  const options = await ask(`OPTIONS /api/v1/blobs HTTP/1.1\r\n${host()}${END}`);
  assert.equal(options.status, 204);
  assert.equal(options.headers.allow, 'GET, HEAD, POST, PUT, OPTIONS');
  const all = await ask(`OPTIONS * HTTP/1.1\r\n${host()}${END}`);
  assert.equal(all.status, 204);
  problem(await ask(`OPTIONS /nix HTTP/1.1\r\n${host()}${END}`), 404,
    'route_not_found');
  const not = await ask(`PATCH /livez HTTP/1.1\r\n${host()}${END}`);
  problem(not, 405, 'method_not_allowed');
  assert.equal(not.headers.allow, 'GET, HEAD, OPTIONS');
  problem(await ask(`get /livez HTTP/1.1\r\n${host()}${END}`), 405,
    'method_not_allowed');
});

test('what is no HTTP ends the connection', async () => {
  for (const junk of ['\x16\x03\x01\x02\x00\x01\x00', 'hello\r\n\r\n',
    'GET\r\n\r\n', 'GET / FTP/9\r\n\r\n', 'GET / HTTP/9.9\r\n\r\n',
    'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', '\r\n\r\n\r\n\x00\x00']) {
    const raw = await Raw.open(node.http);
    await raw.send(junk);
    const text = await timed('malformed request is closed, ms', () => raw.rest());
    assert.ok(text === '' || /^HTTP\/1\.[01] (400|404|405|408|505)/.test(text),
      text.slice(0, 100));
  }
  await assertAlive();
});

test('header bombs are refused', async () => {
  const many = 'X-A: b\r\n'.repeat(101);
  problem(await ask(`GET /livez HTTP/1.1\r\n${host()}${many}${END}`), 431,
    'headers_too_large');
  const long = `X-A: ${'b'.repeat(40_000)}\r\n`;
  problem(await ask(`GET /livez HTTP/1.1\r\n${host()}${long}${END}`), 431,
    'headers_too_large');

  const raw = await Raw.open(node.http);
  await raw.send(`GET /livez HTTP/1.1\r\n${host()}`);
  await raw.send('X-A: b\r\n'.repeat(100_000));
  assert.match(await raw.rest(), /^HTTP\/1\.1 (431|413|400)|^$/);
  await assertAlive();
});

test('requests that exhaust the buffer of their connection end at once and leave no call', async (t) => {
  // The idle timeout must not be what ends these connections.
  const own = await Firnd.start(t, { args: ['--http.idle_timeout=1h'] });
  const head = (target, fields = '') => `GET ${target} HTTP/1.1\r\nHost: ${own.http}\r\n${fields}${END}`;
  const send = async (text) => {
    const raw = await Raw.open(own.http);
    await raw.send(text);
    return raw.rest();
  };

  problem(answers(await send(head(`/version?${'a&'.repeat(2000)}`)))[0], 400, 'bad_request');
  problem(answers(await send(head(`/version?${'a=b&'.repeat(3000)}`)))[0], 414, 'uri_too_long');
  // The library's behaviour depends on how many bytes of the buffer remain.
  for (let spare = 0; spare < 64; spare += 16) {
    const path = `/${'x'.repeat(spare)}`;
    const cookies = `Cookie: ${'a=b;'.repeat(3000)}\r\n`;
    for (const request of [
      head(`${path}\0?${'a&'.repeat(3000)}`),
      head(path, cookies),
      // The unread body leaves space for the first refusal, so that the second error is found.
      head(path, `${cookies}Content-Length: x\r\n`) + 'x'.repeat(2000),
      head(path, 'a:b\r\n'.repeat(3000)),
    ]) assert.match(await send(request), /^HTTP\/1\.1 4|^$/);
  }
  await until('only the request for the metrics is running', async () =>
    /^firn_http_requests_running 1$/m.test(await send(head('/metrics'))));
  assert.equal(await own.stop(), 0);
});

test('pipelined requests are answered in order', async () => {
  const one = (path, end = '') =>
    `GET ${path} HTTP/1.1\r\n${host()}${end}\r\n`;
  const got = await exchange(node.http, one('/livez') +
    one(`/api/v1/blobs/${blob.hash}`) + one('/nix') + one('/api/v1/node') +
    one('/version', 'Connection: close\r\n'));
  assert.deepEqual(got.map((a) => a.status), [200, 200, 404, 200, 200]);
  assert.equal(got[1].body.length, 1000);
  assert.ok(got[3].body.includes(node.id));
});

test('a connection goes on after a refusal', async () => {
  const got = await exchange(node.http,
    `POST /nix HTTP/1.1\r\n${host()}Content-Length: 5\r\n\r\nhello` +
    `GET /api/v1/blobs/xyz HTTP/1.1\r\n${host()}\r\n` +
    `GET /livez HTTP/1.1\r\n${host()}${END}`);
  assert.deepEqual(got.map((a) => a.status), [404, 400, 200]);
});

test('chunked uploads, and chunks that are none', async () => {
  const post = (chunks) =>
    ask(`POST /api/v1/blobs HTTP/1.1\r\n${host()}` +
      `Transfer-Encoding: chunked\r\n${END}${chunks}`);
  const ok = await post('3\r\nabc\r\n4\r\ndefg\r\n0\r\n\r\n');
  assert.equal(ok.status, 201);
  assert.equal(JSON.parse(ok.body).size, 7);
  // Clients do not send extensions, and libmicrohttpd 1.0.1 refuses them.
  // They must never change the content.
  const extended = await post('3\r\nabc\r\n4;x=y\r\ndefg\r\n0\r\n\r\n');
  if (extended.status === 400) refused(extended, 400);
  else assert.equal(JSON.parse(extended.body).hash, JSON.parse(ok.body).hash);
  for (const bad of ['zz\r\nabc\r\n0\r\n\r\n', '-3\r\nabc\r\n0\r\n\r\n',
    'ffffffffffffffffff\r\nabc\r\n']) {
    const raw = await Raw.open(node.http);
    await raw.send(`POST /api/v1/blobs HTTP/1.1\r\n${host()}` +
      `Transfer-Encoding: chunked\r\n\r\n${bad}`);
    assert.match(await timed('malformed request is closed, ms', () => raw.rest()),
      /^HTTP\/1\.1 4\d\d|^$/);
  }
});

test('a refusal in the middle of an upload reaches the client', async (t) => {
  const small = await Firnd.start(t,
    { args: ['--http.max_upload_bytes=1MiB'] });
  const raw = await Raw.open(small.http);
  await raw.send(`POST /api/v1/blobs HTTP/1.1\r\nHost: ${small.http}\r\n` +
    'Transfer-Encoding: chunked\r\n\r\n');
  const chunk = `10000\r\n${'x'.repeat(65536)}\r\n`;
  for (let i = 0; i < 64; i++) await raw.send(chunk);
  await until('the refusal came', () => raw.text.includes('\r\n\r\n'));
  const [answer] = answers(raw.text);
  problem(answer, 413, 'too_large');
  raw.close();
  assert.equal((await small.blobs()).items.length, 0);

  // With a length, and sent to the end whatever the node answers.
  const raw2 = await Raw.open(small.http);
  await raw2.send(`PUT /api/v1/blobs HTTP/1.1\r\nHost: ${small.http}\r\n` +
    'Content-Length: 8000000\r\n\r\n');
  await raw2.send('x'.repeat(8_000_000));
  problem(answers(await raw2.rest())[0], 413, 'too_large');
});

test('slow clients lose their connection, others do not notice', async () => {
  const loris = await Promise.all(Array.from({ length: 50 }, async () => {
    const raw = await Raw.open(node.http);
    await raw.send(`GET /livez HTTP/1.1\r\n${host()}`);
    return raw;
  }));
  let drip = 0;
  const timer = setInterval(() => {
    for (const raw of loris) if (raw.isOpen) raw.send(`X-${drip}: a\r\n`);
    drip++;
  }, 300);
  try {
    for (let i = 0; i < 20; i++) {
      const { status } = await timed('request beside 50 slow clients, ms',
        () => ask(`GET /livez HTTP/1.1\r\n${host()}${END}`));
      assert.equal(status, 200);
    }
    const ends = await timed('stalled client is closed, ms',
      () => Promise.all(loris.map((raw) => raw.rest())));
    for (const text of ends) assert.match(text, /^HTTP\/1\.1 408/);
  } finally {
    clearInterval(timer);
    for (const raw of loris) raw.close();
  }
});

test('an upload that stops coming leaves nothing', async () => {
  // Not fetch(): it would reuse connections that the node is just closing.
  const get = async (target) =>
    (await ask(`GET ${target} HTTP/1.1\r\n${host()}${END}`)).body;
  const listed = await get('/api/v1/blobs');
  const raw = await Raw.open(node.http);
  await raw.send(`PUT /api/v1/blobs HTTP/1.1\r\n${host()}` +
    `Content-Length: 100000\r\n\r\n${'x'.repeat(50_000)}`);
  await timed('stalled client is closed, ms', () => raw.rest());
  assert.equal(await get('/api/v1/blobs'), listed);
  await until('no add is open', async () =>
    /firn_store_adds 0\n/.test(await get('/metrics')));
});

test('qemu gets a connection of its own for each read of a disk', async () => {
  const request = (headers) => `GET /api/v1/blobs/${blob.hash} HTTP/1.1\r\n${host()}` +
    `Range: bytes=0-9\r\n${headers}\r\n`;
  const of = async (headers) => (await exchange(node.http, request(headers)))[0].headers;
  // It is known by the lack of a User-Agent. The second one ends by the node's idle timeout.
  assert.equal((await of('')).connection, 'close');
  assert.notEqual((await of('User-Agent: curl/7.88.1\r\n')).connection, 'close');
});
