// Conventions of the API: pages, slashes in names, times, and the first id of a stream.

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createServer, get } from 'node:http';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { startCluster } from '../lib/cluster.mjs';
import { pathProxy } from '../lib/path_proxy.mjs';
import { guard } from '../lib/scope.mjs';
import { serve } from '../lib/server.mjs';
import { until } from '../lib/wait.mjs';

/** The items of all pages, by following Link as a generic client does. */
async function follow(url, headers) {
  const answer = await fetch(url, { headers });
  const { items, next } = await answer.json();
  const link = /^<(.*)>; rel="next"$/.exec(answer.headers.get('link'))?.[1];
  assert.equal(answer.status, 200, String(url));
  assert.ok(items.length <= new URL(url).searchParams.get('limit'), String(url));
  assert.equal(link === undefined, next === null, String(url));
  return link ? [...items, ...await follow(new URL(link, url), headers)] : items;
}

/** The first block of a stream. */
const firstBlock = (url, headers) => new Promise((resolve, reject) => {
  get(url, { headers }, (answer) => {
    let text = '';
    answer.on('data', (piece) => {
      text += piece;
      if (!text.includes('\n\n')) return;
      resolve(text.slice(0, text.indexOf('\n\n') + 2));
      answer.destroy();
    });
  }).on('error', reject);
});

/** A proxy that ends each new stream after its first block, and delays the reconnections
 * until `isOpen` resolves. */
async function cuttingProxy(t, node, isOpen) {
  const cut = new Set();
  const server = createServer(async (req, res) => {
    const id = req.headers['last-event-id'];
    const isFirst = !cut.has(req.url);
    if (!isFirst) await isOpen;
    res.writeHead(200, { 'content-type': 'text/event-stream' });
    if (isFirst) {
      res.end(await firstBlock(node.url(req.url)));
      cut.add(req.url);
      return;
    }
    const out = get(node.url(req.url), { headers: id ? { 'last-event-id': id } : {} },
      (answer) => answer.pipe(res));
    out.on('error', () => res.destroy());
    res.on('close', () => out.destroy());
  });
  return { cut, url: await serve(t, server) };
}

test('lists, names, times and streams follow one convention each', async (t) => {
  const [node, other] = await startCluster(t, 2,
    { options: { args: ['--http.allowed_hosts=127.0.0.1'] } });
  const call = (method, path, options) => node.call(method, `/api/v1${path}`, options);
  const addToken = (name, scope = 'viewer') =>
    node.api('POST', '/tokens', { json: { name, scopes: [scope] } });
  const bearer = async (scope) =>
    ({ authorization: `Bearer ${(await addToken(scope, scope)).token}` });
  const [viewer, operator] = [await bearer('viewer'), await bearer('operator')];
  const { hash } = await node.addBytes('content');
  const remote = `/nodes/${other.id}`;
  await node.api('POST', '/docs', { json: { name: 'notes' } });
  for (const key of ['a', 'b', 'c&d=/e']) {
    await other.api('PUT', `/cluster/kv/page/${key}`, { body: 'v' });
  }
  await other.api('PUT', '/cluster/kv/unlisted', { body: 'v' });
  await until('the other node can be called', async () =>
    (await call('GET', `${remote}/livez`, { headers: viewer })).status === 200);

  await t.test('the pages of a list add up to the complete list', async () => {
    const names = (items) => items.map((it) => it.id ?? it.name ?? it.key);
    for (let i = 0; i < 2; i++) {
      await node.api('POST', '/authors', { json: {} });
      await node.api('POST', '/cluster/invitations');
      await node.ticket((await node.addBytes(`shared ${i}`)).hash);
      await call('POST', '/uploads', { headers: { 'tus-resumable': '1.0.0', 'upload-length': '9' } });
    }
    for (const path of ['/config', '/tokens', '/nodes', '/authors', '/shares', '/uploads',
      '/cluster/invitations', '/cluster/kv', '/diag/tasks', '/diag/services']) {
      const { items, next } = await node.api('GET', path);
      const limit = Math.ceil(items.length / 4);
      assert.ok(items.length > 1 && next === null, path);
      assert.deepEqual(names(await follow(node.url(`/api/v1${path}?limit=${limit}`))), names(items));
    }
    for (const path of ['/users', '/image-uploads', '/cluster/settings', '/diag/errors',
      '/docs/notes/sync', `/blobs/${hash}/providers`]) {
      await follow(node.url(`/api/v1${path}?limit=1`));
    }
    for (const query of ['limit=0', 'cursor=x', 'cursor=', 'cursor=WzFd']) {
      assert.equal((await call('GET', `/tokens?${query}`)).status, 400, query);
    }
  });

  await t.test('a cursor survives the deletion of its item and an insertion', async () => {
    for (const name of ['x1', 'x2', 'x3']) await addToken(name);
    const first = await node.api('GET', '/tokens?limit=4');
    assert.equal(first.items.at(-1).name, 'x2');
    for (const name of ['x1', 'x2']) await node.api('DELETE', `/tokens/${name}`);
    await addToken('x4');
    const { items } = await node.api('GET', `/tokens?cursor=${first.next}`);
    assert.deepEqual(items.map(({ name }) => name), ['x3', 'x4']);
  });

  await t.test('a link keeps its filter through a proxy and another node', async (step) => {
    const proxy = await pathProxy(step, node);
    for (const path of ['api/v1/cluster/kv', 'api%2Fv1%2Fcluster%2Fkv']) {
      const items = await follow(`${proxy}api/v1${remote}/${path}?prefix=page/&limit=1`, viewer);
      assert.deepEqual(items.map(({ key }) => key), ['page/a', 'page/b', 'page/c&d=/e']);
    }
  });

  await t.test('the links of a feed lead to its current end', async () => {
    const path = `/api/v1${remote}/api/v1/cluster/changes?prefix=page/&since=0&limit=2`;
    const read = async (url) => {
      const answer = await fetch(url, { headers: viewer });
      const link = /^<(.*)>/.exec(answer.headers.get('link'))?.[1];
      const { items } = await answer.json();
      assert.ok(items.length <= 2);
      return link ? [...items, ...await read(new URL(link, url))] : items;
    };
    await until('the other node has applied the changes', async () =>
      (await other.api('GET', '/cluster/kv?prefix=page/&consistency=local')).items.length === 3);
    assert.deepEqual((await read(node.url(path))).map(({ key }) => key),
      ['page/a', 'page/b', 'page/c&d=/e']);
    const { items } = await node.api('GET', '/logs?since=1&limit=1000');
    const lines = await read(node.url('/api/v1/logs?since=1&limit=2'));
    assert.ok(items.length > 2);
    assert.deepEqual(lines.slice(0, items.length), items);
  });

  await t.test('a slash in a name may be raw or encoded', async () => {
    for (const name of ['app/released', 'a/b/c/d//ü %2F/']) {
      const encoded = encodeURIComponent(name);
      const raw = encoded.replaceAll('%2F', '/');
      for (const [base, options] of [['/cluster/kv', { body: 'v' }], ['/tags', { json: { hash } }]]) {
        const made = await node.api('PUT', `${base}/${raw}`, options);
        assert.equal(made.key ?? made.name, name);
        assert.deepEqual(await node.api('GET', `${base}/${raw}`),
          await node.api('GET', `${base}/${encoded}`));
        await node.api('DELETE', `${base}/${raw}`);
        assert.equal((await call('GET', `${base}/${encoded}`)).status, 404);
      }
    }
    await node.api('PUT', '/docs/notes/entries/a/b', { body: 'v' });
    assert.equal(String(await node.api('GET', '/docs/notes/entries/a%2Fb')), 'v');
    assert.equal((await call('PUT', '/cluster/kv/firn/x', { body: 'v' })).status, 400);
    assert.equal((await call('PUT', '/cluster/kv/a/b%00c', { body: 'v' })).status, 404);
  });

  await t.test('an encoded path for another node is decoded exactly once', async () => {
    const encoded = (method, path, options) =>
      call(method, `${remote}/${encodeURIComponent(path)}`, options);
    const summary = ({ status, headers, body }) =>
      [status, body.code, headers.get('content-type'), headers.get('content-security-policy')];
    for (const [method, path, headers, status] of [
      ['GET', 'api/v1/node', viewer, 200],
      ['GET', 'api/v1/node', {}, 403],
      ['GET', 'api/v1/tokens', operator, 403],
      ['DELETE', 'api/v1/cluster/kv/unlisted', viewer, 403],
      ['GET', 'api/v1/cluster/kv/unlisted', viewer, 200],
      ['GET', `api/v1/nodes/${node.id}/livez`, viewer, 403],
    ]) {
      const plain = await call(method, `${remote}/${path}`, { headers });
      assert.equal(plain.status, status, path);
      assert.deepEqual(summary(await encoded(method, path, { headers })), summary(plain), path);
    }
    for (const path of ['api%2Fv1%2Fnode', 'api/v1/tags/../node', '../../node', 'api/v1/node?']) {
      assert.equal((await encoded('GET', path, { headers: viewer })).status, 404, path);
    }
    const write = { headers: operator, body: 'v' };
    for (const [sent, key] of [['a%2Fb', 'a/b'], ['a%252Fb', 'a%2Fb'], ['a b?', 'a b?']]) {
      assert.equal((await encoded('PUT', `api/v1/cluster/kv/${sent}`, write)).body.key, key);
    }
    assert.equal((await call('PUT', `${remote}/api/v1/cluster/kv/a%252Fb`, write)).body.key, 'a%2Fb');
    const upload = await encoded('POST', 'api/v1/uploads',
      { headers: { ...operator, 'tus-resumable': '1.0.0', 'upload-length': '9' } });
    assert.equal((await node.call('GET', upload.headers.get('location'), { headers: operator })).status, 200);
  });

  await t.test('a time is RFC 3339 or milliseconds, and a duration may have units', async () => {
    const forms = (ms) => [ms, new Date(ms).toISOString(),
      new Date(ms + 3600_000).toISOString().replace('Z', '+01:00')];
    for (const path of ['/audit', '/logs', '/docs/notes/entries']) {
      for (const [shift, isEmpty] of [[-1800_000, false], [1800_000, true]]) {
        for (const since of forms(Date.now() + shift)) {
          const { items } = await node.api('GET', `${path}?since=${since}`);
          assert.equal(items.length === 0, isEmpty, `${path} ${since}`);
        }
      }
      assert.equal((await call('GET', `${path}?since=yesterday`)).status, 400);
    }
    const hashes = new Set();
    for (const mtime of forms(1795169472345)) {
      const json = { entries: [{ path: 'f', hash, mtime }] };
      hashes.add((await node.api('POST', '/collections', { json })).hash);
    }
    assert.equal(hashes.size, 1);
    for (const since of forms(Date.now() - 1800_000)) {
      assert.match(await node.quiet('audit', `--since=${since}`), /tokens/);
    }
    assert.equal(await node.quiet('docs', 'get', 'notes', 'a/b', '--timeout=1m'), 'v');
    await node.api('PUT', '/cluster/kv/lease?ttl=90m', { body: 'v' });
    assert.equal((await node.api('GET', '/cluster/kv?prefix=lease')).items[0].ttl_s, 5400);
  });

  await t.test('the first id of a stream never skips what the client still lacks', async () => {
    const { id } = await node.startTransfer({ hash });
    await node.ended(id);
    const url = node.url(`/api/v1/transfers/${id}/events`);
    const [, first] = /^id: (.+)\nretry: \d+\n\n$/.exec(await firstBlock(url));
    const again = await fetch(url, { headers: { 'last-event-id': first } });
    assert.match(await again.text(), /^event: completed$/m);
    const foreign = first.replace(/^./, (digit) => (digit === '0' ? '1' : '0'));
    for (const [path, since] of [['/events', first], ['/events', foreign], ['/cluster/changes', '1']]) {
      assert.ok((await firstBlock(node.url(`/api/v1${path}?since=${since}`))).startsWith(`id: ${since}\n`));
    }
  });

  const skip = !process.allowedNodeEnvironmentFlags.has('--experimental-eventsource') &&
    'this version of Node.js has no EventSource';
  await t.test('an EventSource that is cut off before its first event loses nothing', { skip }, async (step) => {
    const paths = ['/events?types=tag', '/cluster/changes?prefix=missed', '/docs/notes/events'];
    let open;
    const proxy = await cuttingProxy(step, node, new Promise((resolve) => { open = resolve; }));
    const urls = paths.map((path) => `${proxy.url}/api/v1${path}`);
    const child = guard(spawn(process.execPath, ['--experimental-eventsource', '--no-warnings',
      fileURLToPath(new URL('../lib/event_source.child.mjs', import.meta.url)), ...urls],
    { stdio: ['ignore', 'pipe', 'inherit'] }));
    step.after(() => child.kill());
    const events = [];
    createInterface(child.stdout).on('line', (line) => events.push(JSON.parse(line)));
    await until('all streams are cut off', () => proxy.cut.size === paths.length);
    await node.api('PUT', '/tags/missed', { json: { hash } });
    await node.api('PUT', '/cluster/kv/missed', { body: 'v' });
    await node.api('PUT', '/docs/notes/entries/missed', { body: 'v' });
    open();
    await until('each stream has an event', () => new Set(events.map(({ url }) => url)).size === urls.length);
    for (const { data } of events) assert.match(data, /"missed"/);
  });
});
