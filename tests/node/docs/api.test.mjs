// Documents over REST: any key, any value, races, long batches, events, two nodes.

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:http';
import { before, test } from 'node:test';

import { pattern } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { fileScope } from '../lib/scope.mjs';
import { sseEvents } from '../lib/sse.mjs';
import { until } from '../lib/wait.mjs';

const API = '/api/v1';
const MIB = 1 << 20;

const scope = fileScope();
let node;

before(async () => {
  node = await Firnd.start(scope);
});

/** A new document; gives its path. */
async function newDoc(on, name) {
  await on.api('POST', '/docs', { json: { name } });
  return `${API}/docs/${name}`;
}

const text = async (on, path) => String((await on.call('GET', path)).body);

/** A request whose body is sent piece by piece. */
function open(method, path, headers = {}) {
  const req = request(node.url(path), { method, headers });
  const answer = once(req, 'response').then(async ([res]) => ({
    status: res.statusCode, headers: res.headers,
    body: Buffer.concat(await res.toArray()),
  }));
  return { req, answer };
}

test('keys are any bytes, and so are values', async () => {
  const doc = await newDoc(node, 'bytes');
  const keys = ['a', 'a-b', 'x/y/z', 'x//', '/', '../..', 'grün', 'sp ace',
    'q?u#e%r+y', '\0', 'nul\0inside', Buffer.from([0xff, 0xfe, 0]),
    Buffer.from([...Array(256).keys()])].map((k) => Buffer.from(k));
  const escape = (key) => [...key].map((b) => b === 0x2f ? '/'
    : `%${b.toString(16).padStart(2, '0')}`).join('');
  // Clients resolve ".." themselves, however it is written.
  const pathOf = (key) => key.includes('..')
    ? `${doc}/entries/${key.toString('base64url')}?enc=base64url`
    : `${doc}/entries/${escape(key)}`;
  for (const [i, key] of keys.entries()) {
    const value = Buffer.concat([Buffer.from([0, i, 255]), key]);
    const path = pathOf(key);
    const put = await node.call('PUT', path, { body: value });
    assert.equal(put.status, 201, `${key}: ${JSON.stringify(put.body)}`);
    const { body } = await node.call('GET', path);
    assert.deepEqual(body, value, `${key}`);
    const same = await node.call('GET',
      `${doc}/entries/${key.toString('base64url')}?enc=base64url`);
    assert.deepEqual(same.body, value);
  }
  const { items } = await node.api('GET', '/docs/bytes/entries');
  const listed = items.map((e) => 'key' in e ? Buffer.from(e.key)
    : Buffer.from(e.key_b64, 'base64url'));
  assert.deepEqual(listed, keys.sort(Buffer.compare));
  for (const e of items) assert.equal('key' in e, !('key_b64' in e));
});

test('the empty key is there for those who name it', async () => {
  const doc = await newDoc(node, 'empty');
  const path = `${doc}/entries/?enc=base64url`;
  assert.equal((await node.call('PUT', path, { body: 'x' })).status, 201);
  assert.equal(await text(node, path), 'x');
  await node.api('PUT', '/docs/empty/entries/a', { body: 'y' });
  // Every key begins like the empty one.
  assert.equal((await node.call('DELETE', path)).status, 204);
  assert.equal(await text(node, `${doc}/entries/a`), 'y');
  assert.equal((await node.call('DELETE', `${path}&prefix=true`)).status, 204);
  assert.deepEqual((await node.api('GET', '/docs/empty/entries')).items, []);
});

test('of twenty who write at once on a condition one wins', async () => {
  const doc = await newDoc(node, 'race');
  const path = `${doc}/entries/k`;
  let headers = { 'if-none-match': '*' };
  for (let round = 0; round < 5; round++) {
    const answers = await Promise.all([...Array(20).keys()].map((i) =>
      node.call('PUT', path, { body: `${round} ${i}`, headers })));
    const won = answers.flatMap((a, i) => a.status < 300 ? [i] : []);
    assert.equal(won.length, 1, answers.map((a) => a.status).join());
    for (const [i, a] of answers.entries()) {
      if (i !== won[0]) assert.equal(a.status, 412);
    }
    assert.equal(await text(node, path), `${round} ${won[0]}`);
    headers = { 'if-match': answers[won[0]].headers.get('etag') };
  }
});

test('a large value streams both ways in little memory', async () => {
  const doc = await newDoc(node, 'large');
  const piece = pattern(MIB);
  const sum = createHash('sha256');
  const idle = node.anonymous();
  let peak = 0;
  for (const headers of [{ 'content-length': 64 * MIB }, {}]) {
    const { req, answer } = open('PUT', `${doc}/entries/v`, headers);
    for (let i = 0; i < 64; i++) {
      if (!req.write(piece)) await once(req, 'drain');
      peak = Math.max(peak, node.anonymous());
    }
    req.end();
    const { status, body } = await answer;
    assert.ok(status === 201 || status === 200, `${status} ${body}`);
    assert.equal(JSON.parse(body).size, 64 * MIB);
  }
  for (let i = 0; i < 64; i++) sum.update(piece);
  const got = createHash('sha256');
  const answer = await fetch(node.url(`${doc}/entries/v`));
  for await (const part of answer.body) {
    got.update(part);
    peak = Math.max(peak, node.anonymous());
  }
  assert.equal(got.digest('hex'), sum.digest('hex'));
  assert.ok(peak - idle < 32 * MIB, `${idle} to ${peak}`);
});

test('a large value is refused before it is sent', async () => {
  const { req, answer } = open('PUT', `${API}/docs/none/entries/v`,
    { 'content-length': 256 * MIB });
  req.on('error', () => {}); // the connection ends while there is more to send
  req.write(pattern(MIB));
  const { status, body } = await answer;
  assert.equal(status, 404);
  assert.equal(JSON.parse(body).code, 'doc_not_found');
  req.destroy();
});

test('parts of a value, and its headers alone', async () => {
  const doc = await newDoc(node, 'parts');
  for (const [key, size] of [['small', 100], ['large', 100_000]]) {
    const value = pattern(size);
    const path = `${doc}/entries/${key}`;
    await node.call('PUT', path, { body: value });
    const head = await node.call('HEAD', path);
    assert.equal(head.headers.get('content-length'), `${size}`);
    assert.equal(head.headers.get('x-firn-state'), 'complete');
    const part = await node.call('GET', path, { headers: { range: 'bytes=-9' } });
    assert.equal(part.status, 206);
    assert.deepEqual(part.body, value.subarray(-9));
    const stale = await node.call('GET', path,
      { headers: { range: 'bytes=0-1', 'if-range': '"1-x"' } });
    assert.deepEqual([stale.status, stale.body.length], [200, size]);
  }
});

test('fifty thousand lines are written and listed', async () => {
  const doc = await newDoc(node, 'lines');
  const lines = [...Array(50_000).keys()].map((i) => JSON.stringify(
    { key: `k/${String(i).padStart(5, '0')}`, value: `value ${i}` }));
  lines[777] = '{"key":"k/00777"}';
  const { status, body } = await node.call('POST', `${doc}/entries`,
    { body: lines.join('\n') });
  assert.equal(status, 422);
  assert.deepEqual([body.lines, body.written, body.failed],
    [50_000, 49_999, 1]);
  assert.equal(body.errors[0].line, 778);

  const keys = [];
  let cursor;
  do {
    const page = await node.api('GET', '/docs/lines/entries?limit=1000' +
      (cursor ? `&cursor=${cursor}` : ''));
    keys.push(...page.items.map((e) => e.key));
    cursor = page.next;
    // Writes during the listing neither repeat nor hide a key.
    await node.call('PUT', `${doc}/entries/a/${keys.length}`, { body: 'x' });
  } while (cursor);
  assert.equal(keys.length, 49_999);
  assert.deepEqual(keys, [...new Set(keys)].sort());
  assert.equal(await text(node, `${doc}/entries/k/49999`), 'value 49999');
});

test('of many lines for one key the last one wins', async () => {
  const doc = await newDoc(node, 'order');
  const lines = [...Array(12_000).keys()].map((i) => JSON.stringify(
    { key: `k${Math.floor(i / 1000)}.`, value: `${i}` }));
  const { body } = await node.call('POST', `${doc}/entries`,
    { body: lines.join('\n') });
  assert.equal(body.written, lines.length);
  for (let k = 0; k < 12; k++) {
    const value = await node.api('GET', `/docs/order/entries/k${k}.`);
    assert.equal(String(value), `${k * 1000 + 999}`);
  }
});

test('lines may come in any pieces, and are there before the end', async () => {
  const doc = await newDoc(node, 'pieces');
  const { req, answer } = open('POST', `${doc}/entries`);
  req.write('{"key":"a","val');
  req.write('ue":"1"}\n');
  await until('the first line is written', async () =>
    (await node.call('GET', `${doc}/entries/a`)).status === 200);
  for (const byte of '{"key":"b","value":"2"}\r\n\n') req.write(byte);
  req.write(`{"key":"c","value":"${'x'.repeat(200_000)}"}\n`);
  req.write(`{"key":"d","value":"${'x'.repeat(16_385)}"}\n`);
  req.end('{"key":"e","value":"3"}');
  const { status, body } = await answer;
  assert.equal(status, 422);
  const result = JSON.parse(body);
  assert.deepEqual([result.lines, result.written], [6, 3]);
  assert.deepEqual(result.errors.map((e) => [e.line, e.code]),
    [[4, 'too_large'], [5, 'too_large']]);
  assert.equal(await text(node, `${doc}/entries/b`), '2');
  assert.equal(await text(node, `${doc}/entries/e`), '3');
});

test('clients that go away leave whole lines behind', async () => {
  const doc = await newDoc(node, 'gone');
  for (let i = 0; i < 20; i++) {
    const { req, answer } = open('POST', `${doc}/entries`);
    answer.catch(() => {});
    req.on('error', () => {});
    req.write(`{"key":"${i}-a","value":"x"}\n`.repeat(500));
    req.write(`{"key":"${i}-b","val`);
    await until('its lines are written', async () =>
      (await node.call('GET', `${doc}/entries/${i}-a`)).status === 200);
    req.destroy();
  }
  const { items } = await node.api('GET', '/docs/gone/entries');
  assert.equal(items.length, 20);
});

test('who listens hears each entry, and what was missed', async () => {
  const doc = await newDoc(node, 'events');
  const other = await newDoc(node, 'others');
  const listen = async (headers = {}) => {
    const control = new AbortController();
    const answer = await fetch(node.url(`${doc}/events`),
      { headers, signal: control.signal });
    assert.equal(answer.status, 200);
    return { answer, events: sseEvents(answer.body),
      close: () => control.abort() };
  };
  const put = (key, on = doc) =>
    node.call('PUT', `${on}/entries/${key}`, { body: key });

  const first = await listen();
  await put('a');
  const { value: seen } = await first.events.next();
  assert.equal(seen.type, 'insert_local');
  assert.equal(seen.data.key, 'a');
  first.close();
  await put('b');
  await put('c', other);
  await node.call('DELETE', `${doc}/entries/b`);

  const second = await listen({ 'last-event-id': seen.id });
  const missed = [];
  for await (const event of second.events) {
    missed.push(event);
    if (event.type === 'insert_local' && event.data.size === 0) {
      await node.call('DELETE', doc);
    }
  }
  // The stream has ended, since the document was deleted.
  assert.deepEqual(missed.map((e) => [e.type, e.data.key, e.data.size])
    .filter(([type]) => type !== 'content_ready'),
  [['insert_local', 'b', 1], ['insert_local', 'b', 0],
    ['deleted', undefined, undefined]]);
});

test('a long poll goes on where the last one was', async () => {
  const doc = await newDoc(node, 'poll');
  const poll = async (query) =>
    (await node.call('GET', `${doc}/events?${query}`)).body;
  let { next } = await poll('wait=0');
  const waiting = poll(`since=${next}&wait=20`);
  await node.call('PUT', `${doc}/entries/a`, { body: 'x' });
  const { events } = await waiting;
  assert.equal(events[0].data.key, 'a');
  const foreign = (next[0] === '0' ? '1' : '0') + next.slice(1);
  assert.equal((await poll(`since=${foreign}&wait=20`)).reset, true);
  ({ next } = await poll('wait=0'));
  assert.deepEqual((await poll(`since=${next}&wait=0.1`)).events, []);
});

test('too much for the history is told as a gap', async () => {
  const doc = await newDoc(node, 'gap');
  const { next } = (await node.call('GET', `${doc}/events?wait=0`)).body;
  const lines = [...Array(30_000).keys()]
    .map((i) => `{"key":"${i}-","value":"x"}`).join('\n');
  const { body } = await node.call('POST', `${doc}/entries`, { body: lines });
  assert.equal(body.written, 30_000);
  const late = await node.call('GET', `${doc}/events?since=${next}&wait=9`);
  assert.equal(late.body.reset, true);
});

test('what was acknowledged outlives a crash', async (t) => {
  const mine = await Firnd.start(t);
  const doc = await newDoc(mine, 'crash');
  for (const [key, size] of [['small', 10], ['large', 100_000]]) {
    await mine.call('PUT', `${doc}/entries/${key}`, { body: pattern(size) });
  }
  await mine.call('POST', `${doc}/entries`, { body: '{"key":"batch","value":"x"}' });
  await mine.killAndRestart();
  assert.deepEqual((await mine.call('GET', `${doc}/entries/small`)).body,
    pattern(10));
  assert.deepEqual((await mine.call('GET', `${doc}/entries/large`)).body,
    pattern(100_000));
  assert.equal(await text(mine, `${doc}/entries/batch`), 'x');
});

test('a node stops in the middle of a long batch', async (t) => {
  const mine = await Firnd.start(t, { args: ['--http.drain_timeout=100ms'] });
  const doc = await newDoc(mine, 'stop');
  const req = request(mine.url(`${doc}/entries`), { method: 'POST' });
  req.on('error', () => {}); // it is cut off
  for (let i = 0; i < 20_000; i++) {
    req.write(`{"key":"k${String(i).padStart(5, '0')}","value":"${i}"}\n`);
  }
  await until('the first line is there', async () =>
    (await mine.call('GET', `${doc}/entries/k00000`)).status === 200);
  assert.equal(await mine.stop(), 0);
  await mine.restart();
  // The entries that are there have no gaps.
  const { items } = await mine.api('GET', '/docs/stop/entries?limit=1000');
  assert.ok(items.length > 0);
  assert.equal(items.at(-1).key,
    `k${String(items.length - 1).padStart(5, '0')}`);
});

test('a value that nobody can bring is told as missing', async (t) => {
  const [a, b] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const doc = await newDoc(a, 'missing');
  const { ticket } = await a.api('POST', '/docs/missing/share',
    { json: { mode: 'read' } });
  await b.api('POST', '/docs/join', { json: { ticket, name: 'missing' } });
  await b.api('PUT', '/docs/missing/policy', { json: { fetch: 'nothing' } });
  await a.call('PUT', `${doc}/entries/v`, { body: pattern(50_000) });
  await until('the entry is there', async () =>
    (await b.call('HEAD', `${doc}/entries/v`)).status === 200);
  const head = await b.call('HEAD', `${doc}/entries/v`);
  assert.equal(head.headers.get('x-firn-state'), 'partial');
  assert.equal(head.headers.get('content-length'), '50000');
  const now = await b.call('GET', `${doc}/entries/v?timeout=0`);
  assert.deepEqual([now.status, now.body.code], [504, 'doc_value_missing']);
  await a.stop();
  const late = await b.call('GET', `${doc}/entries/v?timeout=1`);
  assert.deepEqual([late.status, late.body.code], [504, 'doc_value_missing']);
  await a.restart({ samePort: true });
  await until('it is fetched because somebody asks', async () =>
    (await b.call('GET', `${doc}/entries/v?timeout=5`)).status === 200);
});
