// Many connections: limits that leave room for new clients, and the cost of event
// streams.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { test } from 'node:test';

import { pattern } from '../lib/content.mjs';
import { Firnd, isSanitized } from '../lib/firnd.mjs';
import { exchange, Raw } from '../lib/raw.mjs';
import { until } from '../lib/wait.mjs';

const opened = (node, count) =>
  Promise.all(Array.from({ length: count }, () => Raw.open(node.http)));

/** On a connection of its own, so that none is left idle. */
async function get(node, path) {
  const [answer] = await exchange(node.http,
    `GET ${path} HTTP/1.1\r\nHost: ${node.http}\r\nConnection: close\r\n\r\n`);
  return answer;
}

const metric = async (node, name) => Number(
  new RegExp(`^${name} (\\S+)$`, 'm').exec((await get(node, '/metrics')).body)[1]);

const listen = async (node) => {
  const raw = await Raw.open(node.http);
  await raw.send(`GET /api/v1/events HTTP/1.1\r\nHost: ${node.http}\r\n\r\n`);
  return raw;
};

for (const [limit, words] of [
  ['http.max_connections_per_ip', /20 connections from 127\.0\.0\.1 have reached .*_per_ip/],
  ['http.max_connections', /20 connections have reached the limit http\.max_connections: /],
]) {
  test(`leaked connections lock nobody out: ${limit}`, async (t) => {
    const node = await Firnd.start(t, { args: [`--${limit}=20`] });
    const bytes = pattern(200_000);
    const upload = request(node.url('/api/v1/blobs'),
      { method: 'PUT', headers: { 'content-length': bytes.length } });
    upload.write(bytes.subarray(0, 100_000));
    await until('the upload runs', async () =>
      await metric(node, 'firn_store_adds') === 1);

    const first = await opened(node, 10);
    const leaked = [...first, ...await opened(node, 60)];
    assert.equal((await get(node, '/livez')).status, 200);
    await until('the oldest are closed', () => first.every((r) => !r.isOpen));
    assert.ok(leaked.at(-1).isOpen);
    assert.ok(await metric(node, 'firn_http_idle_closed_total') >= 50);
    await node.untilLogged(words);
    assert.equal(node.log.match(words)?.length, 1, node.log);
    assert.equal(node.log.match(/ warn /g).length, 1, 'told once');

    // A connection with traffic is not idle.
    upload.end(bytes.subarray(100_000));
    const [answer] = await once(upload, 'response');
    assert.equal(answer.statusCode, 201);
    for (const raw of leaked) raw.close();
  });
}

test('where no connection is idle the next one hears why', async (t) => {
  const node = await Firnd.start(t, {
    args: ['--http.max_connections_per_ip=20', '--events.heartbeat=1s'],
  });
  const busy = await Promise.all(
    Array.from({ length: 20 }, () => listen(node)));
  await until('all listen', () => busy.every((r) => r.text.includes('retry')));
  const { status, headers, body } = await get(node, '/livez');
  assert.equal(status, 503);
  assert.equal(JSON.parse(body).code, 'too_busy');
  assert.ok(headers['retry-after']);
  await until('the log tells',
    () => /20 connections from .* no connection is idle/.test(node.log));
  for (const raw of busy) raw.close();
  await until('there is room again', async () =>
    (await get(node, '/livez')).status === 200);
});

test('leaked event streams lock nobody out', async (t) => {
  const node = await Firnd.start(t, {
    args: ['--http.max_connections_per_ip=64', '--events.max_clients=64'],
  });
  const leaked = await Promise.all(
    Array.from({ length: 64 }, () => listen(node)));
  await until('all listen', () =>
    leaked.every((r) => r.text.includes('retry')));
  for (let i = 0; i < 5; i++) {
    assert.equal((await get(node, '/livez')).status, 200);
  }
  for (const raw of leaked) raw.close();
});

test('two thousand event streams fit into 64 MiB', async (t) => {
  const node = await Firnd.start(t);
  const streams = await Promise.all(
    Array.from({ length: 2000 }, () => listen(node)));
  await until('all listen', () =>
    streams.every((r) => r.text.includes('retry')));
  const { hash } = await node.addBytes(pattern(1000));
  await until('all have heard', () =>
    streams.every((r) => r.text.includes(hash)));
  const bytes = node.rss();
  assert.ok(bytes < 64 << 20 || isSanitized(), `${bytes} bytes`);
  for (const raw of streams) raw.close();
});

test('only idle connections count against keep-alive, and streams do not', async (t) => {
  const node = await Firnd.start(t, { args: ['--http.max_idle_connections=8'] });
  const all = await Promise.all(Array.from({ length: 20 }, () => listen(node)));
  await until('all listen', () => all.every((r) => r.text.includes('retry')));
  const isKeptAlive = async () => {
    const raw = await Raw.open(node.http);
    all.push(raw);
    await raw.send(`GET /livez HTTP/1.1\r\nHost: ${node.http}\r\n\r\n`);
    await until('the response has arrived', () => raw.text.includes('\r\n\r\n'));
    return !/^connection: close/im.test(raw.text);
  };
  assert.ok(await isKeptAlive());

  all.push(...await opened(node, 8));
  await until('the node closes further connections', async () => !await isKeptAlive());
  for (const raw of all) raw.close();
});
