// A server with prepared answers, for cases that a real node does not produce on
// demand: certain errors, broken answers, silence, hostile text.
//
//   const fake = await fakeNode(t, {
//     'GET /api/v1/node': { json: {...} },
//     'GET /api/v1/blobs': (request, response) => {...},
//   });
//   fake.url, fake.requests, await fake.cli(['ls']), await fake.close()
//
// `other` is called for every route that is not listed. It gives an answer, null for
// none, or undefined when it has answered itself.
//
// The page's files are served from web/dist under the policy that the daemon
// sets. `readPage(pathname)` may supply their bytes instead.
import { createServer } from 'node:http';
import { readFile } from 'node:fs/promises';
import path from 'node:path';
import { fileURLToPath } from 'node:url';

import { Client } from './cli.mjs';
import { problems } from './problems.mjs';
import { closeServer, serve } from './server.mjs';

const dist = fileURLToPath(new URL('../../../web/dist', import.meta.url));

export const policy =
  "default-src 'none'; script-src 'self'; style-src 'self'; " +
  "img-src 'self' data:; connect-src 'self'; frame-ancestors 'none'; " +
  "base-uri 'none'; form-action 'self'";

const types = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.css': 'text/css; charset=utf-8',
  '.svg': 'image/svg+xml',
};

export const problem = (status, code, detail, hint = '') => ({
  status,
  type: 'application/problem+json',
  json: {
    type: `urn:firn:problem:${code}`, status, detail, code, hint,
    title: problems.find((known) => known.code === code)?.title ?? code,
    instance: 'urn:firn:request:abcdef-1', request_id: 'abcdef-1',
    retryable: false,
  },
});

function answer(response,
  { status = 200, type, json, text = '', bytes = text, headers = {} }) {
  const body = json === undefined ? bytes : JSON.stringify(json);
  response.writeHead(status, {
    'Content-Type': type ?? 'application/json',
    'Content-Length': Buffer.byteLength(body),
    ...headers,
  });
  response.end(body);
}

const readDist = (pathname) => readFile(path.join(dist, pathname === '/' ? 'index.html' : pathname));

async function servePage(pathname, response, read = readDist) {
  const bytes = await read(pathname);
  response.writeHead(200, {
    'Content-Type': types[path.extname(pathname) || '.html'],
    'Content-Security-Policy': policy,
    'X-Content-Type-Options': 'nosniff',
  });
  response.end(bytes);
}

// Opens a stream of events on `response`; send(type, data, id) adds to it.
export function eventStream(response) {
  response.writeHead(200, { 'Content-Type': 'text/event-stream' });
  response.write(': open\n\n');
  return {
    send: (type, data, id) =>
      response.write(`${id ? `id: ${id}\n` : ''}event: ${type}\n` +
        `data: ${JSON.stringify(data)}\n\n`),
    end: () => response.end(),
    cut: () => response.destroy(),
  };
}

const session = { kind: 'local', name: null, scopes: ['admin'], login: null, fingerprint: null };

const storage = {
  used: 3e9, allocated: 3e9, in_use: { cache: 0, partial: 0 }, free: 6e9, quota: 1e10, min_free: 1e9, disk: 5e11,
  blobs: { blobs: 3, bytes: 3e9, allocated: 3e9 },
  by: Object.fromEntries(['kept', 'cache', 'documents', 'collections', 'partial']
    .map((why) => [why, { blobs: 1, bytes: 6e8, allocated: 6e8 }])),
};

/** The response to GET /findings with these entries of a verdict. */
export const findings = (entries = []) =>
  ({ json: { items: [], next: null, verdict: { state: entries.length ? 'needs_attention' : 'healthy', reason: null, problems: entries, notices: [] } } });

/** The response to a poll of /events without events. */
export const noEvents = { json: { events: [], next: 'abcdef-1', reset: false } };

const figures = { blobs: 1, bytes: 6e8, allocated: 6e8, hits: 9, misses: 1, evictions: 0 };
const cache = { ...figures, policy: 'lru', cluster: { ...figures, reporting: 1, not_reporting: 0 }, nodes: [] };

const none = { upload_bytes_per_s: 0, download_bytes_per_s: 0 };
const points = (step) => ({ from: '2026-11-20T10:11:12.345Z', step_s: step, in: [], out: [] });
/** A node without limits that has moved nothing. */
const quiet = {
  limits: {
    ...none, per_peer: none, exempt_local: true, now: none, slow_mode: false, slow_mode_limits: none,
    per_priority: { low: none, normal: none, high: none, critical: none },
  },
  stats: {
    totals: { in: 0, out: 0 }, rates: { in_bps: 0, out_bps: 0 }, peers: [],
    seconds: points(1), minutes: points(60),
  },
};

export async function fakeNode(scope, routes = {}) {
  const requests = [];
  const server = createServer(async (request, response) => {
    const url = new URL(request.url, 'http://fake');
    const route = routes[`${request.method} ${url.pathname}`];
    requests.push({ method: request.method, url: request.url, headers: request.headers });
    if (typeof route === 'function') return route(request, response, url);
    if (route) return answer(response, route);
    if (url.pathname === '/' || url.pathname.startsWith('/assets/'))
      return servePage(url.pathname, response, routes.readPage);
    const other = routes.other ? await routes.other(request, response, url) : null;
    if (other !== null) return other && answer(response, other);
    // `firn get` asks whether a hash is that of a folder.
    if (url.pathname === '/api/v1/resolve' && /^[0-9a-f]{64}$/.test(url.searchParams.get('what')))
      return answer(response, { json: { matches: [] } });
    // What the page asks for on its own.
    if (url.pathname === '/livez') return answer(response, { type: 'text/plain', text: 'ok' });
    if (url.pathname === '/api/v1/session') return answer(response, { json: session });
    if (url.pathname === '/api/v1/topology') return answer(response, { json: { nodes: [], links: [], flows: [] } });
    if (url.pathname === '/api/v1/storage') return answer(response, { json: storage });
    if (url.pathname === '/api/v1/cache') return answer(response, { json: cache });
    if (['/api/v1/nodes', '/api/v1/providers'].includes(url.pathname))
      return answer(response, { json: { items: [] } });
    if (request.method === 'GET' && ['/api/v1/transfers', '/api/v1/peers', '/api/v1/docs',
      '/api/v1/blobs', '/api/v1/files', '/api/v1/uploads', '/api/v1/image-uploads',
      '/api/v1/images', '/api/v1/rollouts', '/api/v1/configs'].includes(url.pathname))
      return answer(response, { json: { items: [], next: null } });
    if (/^\/api\/v1\/(limits|transfers\/stats)$/.test(url.pathname))
      return answer(response, { json: quiet[url.pathname.split('/').at(-1)] });
    return answer(response, problem(404, 'route_not_found', 'there is no such route'));
  });
  const address = await serve(scope, server);
  return Object.assign(new Client(address),
    { url: address, requests, answer, close: () => closeServer(server) });
}
