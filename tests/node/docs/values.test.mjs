// Documents that are listed with their values, and the forms that an import accepts.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';

import { lines } from '../lib/cli.mjs';
import { Contract } from '../lib/contract.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { until } from '../lib/wait.mjs';

test('the removals of overwritten values share their commits', async (t) => {
  const node = await Firnd.start(t);
  const [writes, gatherMs] = [200, 100];
  const put = () => node.api('PUT', '/docs/metadata/entries/k', { body: randomBytes(100) });
  const [before, start] = [await node.metric('firn_store_commits_total'), performance.now()];
  const hashes = [];
  for (let i = 0; i < writes; i++) hashes.push((await put()).hash);
  await until('the last replaced value is removed', async () =>
    (await node.call('HEAD', `/api/v1/blobs/${hashes.at(-2)}`)).status === 404);
  const extra = await node.metric('firn_store_commits_total') - before - writes;
  // A slow machine gathers fewer removals in each period. A commit also ends after a limited time.
  assert.ok(extra <= 10 + 3 * (performance.now() - start) / gatherMs, `${extra} further commits`);
});

test('documents with their values', async (t) => {
  const node = await Firnd.start(t);
  const contract = new Contract();
  let count = 0;
  const newDoc = async () => (await node.api('POST', '/docs', { json: { name: `d${count++}` } })).name;
  const list = (doc, query = '') => node.api('GET', `/docs/${doc}/entries?values=true${query}`);
  const post = (doc, body) => node.call('POST', `/api/v1/docs/${doc}/entries`, { body });
  const values = async (doc) => Object.fromEntries((await list(doc)).items.map((e) => [e.key, e.value]));

  /** Import by the route and by the client. Both must write `want`, and fail at `failed`. */
  async function check(input, want, failed = []) {
    const [a, b] = [await newDoc(), await newDoc()];
    const [{ body }, { err }] = await Promise.all([post(a, input), node.cli(['docs', 'import', b], { input })]);
    assert.deepEqual(body.errors.map((e) => e.line), failed, input);
    assert.deepEqual([...err.matchAll(/(?:line|entry) (\d+):/g)].map((m) => Number(m[1])), failed, input);
    assert.deepEqual([await values(a), await values(b)], [want, want], input);
  }

  await t.test('an import accepts any JSON value, arrays, and files as people save them', async () => {
    const want = { a: '12345678901234567890.10', b: 'false', c: '{"x":[1,{"y":"}] ü\\n"}]}', d: 'text' };
    const objects = [{ key: 'a', value: 7 }, { value: false, key: 'b' },
      { key: 'c', value: JSON.parse(want.c) }, { key: 'd', value: 'text' }];
    const row = (indent) => objects.map((o) => JSON.stringify(o, null, indent)).join('\n');
    for (const text of [row(), `\ufeff${row(2).replaceAll('\n', '\r\n')}`, JSON.stringify(objects),
      `\n${JSON.stringify(objects, null, '\t')}\n`])
      await check(text.replace('7', want.a), want);
  });

  await t.test('a bad entry is reported by its number, and costs only itself', async () => {
    const good = '{"key":"k",\n "value":1}';
    await check(`\n{\n${good}\n{"key":"a","value":null}\n{"key":"b","value":no}`, { k: '1' }, [2, 5, 6]);
    await check(`[5, {"key":"a"}, ${good},`, { k: '1' }, [1, 2, 4]);
    const { status, body } = await post(await newDoc(), Buffer.from(`\ufeff${good}`, 'utf16le'));
    assert.deepEqual([status, body.written], [422, 0]);
  });

  await t.test('the client imports an object of any length', async () => {
    const doc = await newDoc();
    const value = Array(5000).fill('text');
    await node.succeed(['docs', 'import', doc],
      { input: JSON.stringify([{ key: 'k', value }], null, 2) });
    assert.equal((await node.cli(['docs', 'get', doc, 'k'])).out, JSON.stringify(value));
  });

  await t.test('a list has text, base64 and marks, and can be imported', async () => {
    const doc = await newDoc();
    const all = { bytes: Buffer.from([0, 255]), large: 'x'.repeat(16_385), limit: 'x'.repeat(16_384),
      text: 'ü "\n\u001b' };
    for (const [key, body] of Object.entries(all)) await node.api('PUT', `/docs/${doc}/entries/${key}`, { body });
    const page = await list(doc);
    for (const item of page.items) contract.checkData('DocEntry', item);
    assert.deepEqual(page.items.map((e) => [e.value, e.value_b64, e.value_omitted].filter(Boolean)),
      [['AP8'], ['too_large'], [all.limit], [all.text]]);
    await check(JSON.stringify(page).repeat(2), { bytes: undefined, limit: all.limit, text: all.text }, [2, 6]);

    assert.deepEqual(lines((await node.cli(['docs', 'export', doc])).out)
      .map((e) => Buffer.from(e.value ?? e.value_b64, e.value ? 'utf8' : 'base64url')),
    Object.values(all).map((v) => Buffer.from(v)));
  });

  await t.test('the history of a key has the value that another author has replaced or deleted', async () => {
    const doc = await newDoc();
    const { id: other } = await node.api('POST', '/authors', { json: {} });
    const path = `/docs/${doc}/entries/k`;
    const history = async (query = '') => (await list(doc, `&history=true&prefix=k${query}`)).items;
    await node.api('PUT', `${path}ey`, { body: 'a longer key' });
    assert.deepEqual(await history(), []);
    await node.api('PUT', `${path}?author=${other}`, { body: 'first' });
    await node.api('PUT', path, { body: 'second' });
    const items = await history();
    for (const item of items) contract.checkData('DocEntry', item);
    assert.deepEqual(items.map((e) => [e.value, e.author === other]), [['second', false], ['first', true]]);
    assert.deepEqual(await list(doc, '&history=true&prefix=k&limit=1'), { items: [items[0]], next: null });

    await node.api('DELETE', path, { headers: { 'If-Match': items[0].etag } });
    assert.deepEqual((await history()).map((e) => [e.size, e.value]), [[0, undefined], [5, 'first']]);
    assert.deepEqual(await values(doc), { key: 'a longer key' });
    assert.deepEqual((await list(doc, '&deleted=true')).items.map((e) => [e.key, e.size]), [['k', 0], ['key', 12]]);
    assert.equal((await node.call('GET', `/api/v1/docs/${doc}/entries?history=true&author=${other}`)).status, 400);

    // An auxiliary author signs the second write of `m`, because that key is then the prefix of another.
    for (const [key, body] of [['m', 'a secret'], ['more', 'x'], ['m', 'public']]) await node.api('PUT', `/docs/${doc}/entries/${key}`, { body });
    assert.deepEqual((await list(doc, '&history=true&prefix=m')).items.map((e) => e.value), ['public']);
  });

  await t.test('a page is bounded in bytes', async () => {
    const doc = await newDoc();
    const entries = Array.from({ length: 100 }, (_, i) => ({ key: `${100 + i}`, value: 'x'.repeat(16_384) }));
    await post(doc, JSON.stringify(entries));
    const first = await list(doc, '&limit=1000');
    const second = await list(doc, `&limit=1000&cursor=${first.next}`);
    assert.equal(first.items.length, 64);
    assert.deepEqual([...first.items, ...second.items].map(({ key, value }) => ({ key, value })), entries);
  });
});
