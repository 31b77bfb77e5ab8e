// A web server from which nodes import, and imports over REST.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { join } from 'node:path';

import { Firnd } from './firnd.mjs';
import { untilEnded } from './imports.mjs';
import { listen } from './server.mjs';
import { until } from './wait.mjs';

export const digest = (bytes, type = 'sha256') => createHash(type).update(bytes).digest('hex');

/** `tool` is gzip, xz, zstd or bzip2. */
export const compress = (tool, input, ...options) =>
  execFileSync(tool, ['-1', '-c', ...options], { input, maxBuffer: Infinity });

/** A handler that serves `bytes` and supports Range and If-Range. `etag` may be null. With
 * `upTo`, the response stops at that offset, and `then(socket)` runs. */
export function file(bytes, { etag = `"${digest(bytes)}"`, ranges = true, upTo,
  then = (socket) => socket.end(), headers = {} } = {}) {
  return (req, res) => {
    const isValid = ranges && [undefined, etag].includes(req.headers['if-range']);
    const from = isValid ? Number(req.headers.range?.match(/\d+/) ?? 0) : 0;
    res.writeHead(from > 0 ? 206 : 200, {
      'content-length': bytes.length - from,
      ...etag && { etag },
      ...from > 0 && { 'content-range': `bytes ${from}-${bytes.length - 1}/${bytes.length}` },
      ...headers,
    });
    if (upTo === undefined) return res.end(bytes.subarray(from));
    res.flushHeaders();
    return res.socket.write(bytes.subarray(from, upTo), () => then(req.socket));
  };
}

export const redirect = (location) => (req, res) => res.writeHead(302, { location }).end('moved');

/** A handler that uses one of `handlers` for each request, and then keeps the last. */
export const inOrder = (...handlers) => (req, res) =>
  (handlers.length > 1 ? handlers.shift() : handlers[0])(req, res);

/** Writes a self-signed certificate to the file `name`, and returns options for startOrigin(). */
export function certificate(dir, name, names = 'IP:127.0.0.1') {
  const [key, cert] = [join(dir, `${name}.key`), join(dir, name)];
  execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes',
    '-subj', `/CN=${name}`, '-addext', `subjectAltName=${names}`, '-keyout', key, '-out', cert],
  { stdio: 'pipe' });
  return { tls: { key: readFileSync(key), cert: readFileSync(cert) } };
}

/** `serve(path, handler)` returns the URL. `requests` has the method, URL and headers of each request,
 * and `connections` counts the accepted sockets. */
export async function startOrigin(scope, { host = '127.0.0.1', tls } = {}) {
  const handlers = new Map();
  const origin = { requests: [], connections: 0 };
  const server = (tls ? https : http).createServer(tls ?? {}, (req, res) => {
    origin.requests.push({ method: req.method, url: req.url, ...req.headers });
    const handler = handlers.get(new URL(req.url, 'http://origin').pathname);
    if (handler) handler(req, res);
    else res.writeHead(404, { 'content-type': 'text/html' }).end('<html>Not found</html>');
  });
  server.on('connection', () => origin.connections++);
  await listen(scope, server, 0, host);
  origin.port = server.address().port;
  origin.address = `${host}:${origin.port}`;
  origin.url = `${tls ? 'https' : 'http'}://${origin.address}`;
  origin.serve = (path, handler) => {
    handlers.set(path, handler);
    return origin.url + path;
  };
  return origin;
}

const NO_PROXY = Object.fromEntries(['http_proxy', 'https_proxy', 'all_proxy', 'no_proxy']
  .flatMap((name) => [[name, ''], [name.toUpperCase(), '']]));

/** A node that may import from `hosts`, without the proxy of the test's environment. */
export const startImporter = (scope, hosts, { args = [], env, ...options } = {}) => Firnd.start(scope,
  { args: [`--import.allowed_hosts=${hosts}`, ...args], env: { ...NO_PROXY, ...env }, ...options });

export const startImport = (node, json) => node.api('POST', '/imports', { json });

/** Waits for the end of an import that must succeed, and returns its content. */
export async function contentOf(node, { id }) {
  const transfer = await untilEnded(node, { id });
  assert.equal(transfer.state, 'completed', JSON.stringify(transfer.error));
  return node.getBytes(transfer.hash);
}

export const imported = async (node, json) => contentOf(node, await startImport(node, json));

/** The message of an import that is refused at once, or fails later. */
export async function failure(node, json) {
  const { status, body } = await node.call('POST', '/api/v1/imports', { json });
  if (status >= 400) return body.detail;
  const transfer = await untilEnded(node, body);
  assert.equal(transfer.state, 'failed', JSON.stringify(json));
  return transfer.error.detail;
}

/** The node has no blob, and soon no file of an import. */
export async function assertLeavesNothing(node) {
  const isEmpty = (dir) => !existsSync(dir) || readdirSync(dir).length === 0;
  await until('the files of the import are removed',
    () => ['imports', 'blobs/tmp'].every((dir) => isEmpty(join(node.dir, dir))));
  assert.deepEqual((await node.blobs()).items, []);
}
