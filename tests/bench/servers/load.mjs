// Load on a server by wrk, h2load or open streams, and what one request costs the server.

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';

import { scoped, tempDir } from '../../node/lib/scope.mjs';
import { median } from '../runs.mjs';

/**
 * `pids` has all processes of all members. `time`, `cpu` and `p99` are microseconds for one request.
 * @typedef {{ url: string, pids: number[], headers?: Record<string, string>, ca?: Buffer }} Server
 * @typedef {[method: string, path: string, body?: string]} Request
 * @typedef {{ count: number, seconds: number, time: number, cpu: number, p99?: number }} Cost
 */

/** See load.lua. */
export const SERIAL = '{serial-num}';
const SECONDS = 2;
const WATCHED_WRITES = 15;
const TIMEOUT_S = 30;

const output = async (file, ...args) => (await promisify(execFile)(file, args)).stdout;
const headerOptions = (headers = {}) => Object.entries(headers).flatMap(([name, value]) => ['-H', `${name}: ${value}`]);

/** @type {(pids: number[]) => number} */
const cpuMicroseconds = (pids) => pids
  .flatMap((pid) => readdirSync(`/proc/${pid}/task`).map((thread) => `/proc/${pid}/task/${thread}/schedstat`))
  .reduce((sum, path) => sum + parseInt(readFileSync(path, 'latin1'), 10) / 1000, 0);

/** @type {(server: Server, load: () => Promise<{ count: number, seconds: number }>) => Promise<Cost>} */
async function measureCost({ pids }, load) {
  const before = cpuMicroseconds(pids);
  const result = await load();
  assert.ok(result.count > 0, 'no request was answered');
  return { time: result.seconds * 1e6 / result.count, ...result, cpu: (cpuMicroseconds(pids) - before) / result.count };
}

/** @type {(server: Server, request: Request) => Promise<http.IncomingMessage>} */
async function open({ url, headers, ca }, [method, path, body]) {
  const [response] = await once((ca ? https : http).request(url + path, { method, headers, ca }).end(body), 'response');
  if (response.statusCode > 299) throw new Error(`${method} ${url}${path}: ${response.statusCode} ${await text(response)}`);
  return response;
}

/** @type {(server: Server, ...request: Request) => Promise<string>} */
export const call = async (server, ...request) => text(await open(server, request));

/**
 * Every response must contain `expected`. The CPU time includes `settle`. The result has the run's `mark`.
 * @type {(server: Server, connections: number, requests: Request[], expected?: string,
 *   settle?: (mark: string) => Promise<void>) => Promise<Cost & { mark: string }>}
 */
export const wrk = (server, connections, requests, expected = '', settle = undefined) => scoped((scope) => {
  const [file, mark] = [join(tempDir(scope), 'requests'), randomBytes(2).toString('hex')];
  writeFileSync(file, requests.map(([method, path, body = '']) => `${method}\t${path}\t${body}\n`).join(''));
  return measureCost(server, async () => {
    const printed = await output('wrk', '-t1', `-c${connections}`, `-d${SECONDS}`, `--timeout=${TIMEOUT_S}`, ...headerOptions(server.headers),
      '-s', join(import.meta.dirname, 'load.lua'), server.url, '--', file, expected, mark);
    const result = JSON.parse(printed.trim().split('\n').at(-1));
    assert.equal(result.errors, 0, printed);
    await settle?.(mark);
    return { ...result, mark };
  });
});

/**
 * Repeat one gRPC call. `fields` are by number; each has fewer than 128 bytes. A failed call has no message, so
 * the responses must have `minBytes` each.
 * @type {(server: Server, connections: number, method: string, fields: Record<number, string | boolean>, minBytes: number) => Promise<Cost>}
 */
export const grpc = (server, connections, method, fields, minBytes) => scoped((scope) => {
  const message = Object.entries(fields).flatMap(([number, value]) =>
    typeof value === 'string' ? [number * 8 + 2, value.length, ...Buffer.from(value)] : [number * 8, Number(value)]);
  const file = join(tempDir(scope), 'message');
  writeFileSync(file, Buffer.from([0, 0, 0, 0, message.length, ...message]));
  return measureCost(server, async () => {
    const printed = await output('h2load', `-c${connections}`, `-D${SECONDS}`, '-d', file,
      ...headerOptions({ ...server.headers, 'content-type': 'application/grpc', te: 'trailers' }), `${server.url}/${method}`);
    const [count, failed, bytes] = [/(\d+) succeeded/, /(\d+) failed/, /(\d+)\) data/].map((pattern) => Number(pattern.exec(printed)[1]));
    assert.ok(failed === 0 && bytes >= minBytes * (count - connections), printed);
    return { count, seconds: SECONDS };
  });
});

/** @type {(scope: import('./programs.mjs').Scope, server: Server, count: number, request: Request) => Promise<http.IncomingMessage[]>} */
export async function openStreams(scope, server, count, request) {
  const streams = [];
  scope.after(() => streams.forEach((stream) => stream.destroy()));
  while (streams.length < count) streams.push((await open(server, request)).setEncoding('latin1').resume());
  return streams;
}

/** @type {(stream: http.IncomingMessage, sought: string) => Promise<void>} */
const arrival = (stream, sought) => new Promise((resolve, reject) => {
  const timer = setTimeout(() => reject(new Error('a stream has missed a write')), TIMEOUT_S * 1000);
  let received = '';
  stream.on('data', function onData(piece) {
    received += piece;
    if (!received.includes(sought)) return;
    clearTimeout(timer);
    stream.off('data', onData);
    resolve();
  });
});

/**
 * The time is the median delay until all streams report a write. `writeOf` returns the request for a key, and the
 * string that reports it. The CPU time includes the pauses, which vary the phase of Raft's heartbeats.
 * @type {(writer: Server, streams: http.IncomingMessage[], writeOf: (key: string) => [Request, string]) => Promise<Cost>}
 */
export const deliver = (writer, streams, writeOf) => measureCost(writer, async () => {
  const delays = [];
  while (delays.length < WATCHED_WRITES) {
    const [request, sought] = writeOf(`watched/${randomBytes(5).toString('hex')}`);
    await sleep(Math.random() * 100);
    const arrivals = Promise.all(streams.map((stream) => arrival(stream, sought)));
    const start = performance.now();
    await Promise.all([call(writer, ...request), arrivals.then(() => delays.push(performance.now() - start))]);
  }
  return { count: delays.length, seconds: median(delays) / 1000, time: median(delays) * 1000 };
});
