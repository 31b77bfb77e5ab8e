// If-Match and If-None-Match: no write ignores them, and concurrent writers lose no update.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { startCluster } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { until } from '../lib/wait.mjs';

const STALE = '"999999"';
const hashOf = (digit) => String(digit).repeat(64);

/** Calls the node as its owner. `body` is an object for JSON, or a string. */
async function send(node, method, path, body, headers = {}) {
  const isJson = typeof body === 'object';
  const response = await fetch(node.url(`/api/v1${path}`), {
    method,
    body: isJson ? JSON.stringify(body) : body,
    headers: {
      authorization: `Bearer ${node.ownerToken()}`, ...(isJson && { 'content-type': 'application/json' }), ...headers,
    },
  });
  const text = await response.text();
  const json = /json/.test(response.headers.get('content-type')) && text ? JSON.parse(text) : {};
  return { status: response.status, etag: response.headers.get('etag'), text, json };
}

const get = (node, path, headers) => send(node, 'GET', path, undefined, headers);
const match = (etag) => ({ 'if-match': etag });
const noneMatch = (etag) => ({ 'if-none-match': etag });

async function expect(status, call, context) {
  const response = await call;
  assert.equal(response.status, status, `${context ?? ''} ${response.text}`);
  return response;
}

/** Sends the writes at once with one ETag, and returns the index and response of the only winner. */
async function race(etag, writes) {
  const responses = await Promise.all(writes.map((write) => send(...write, match(etag))));
  const losers = responses.filter(({ status }) => status === 412);
  const index = responses.findIndex(({ status }) => status < 300);
  assert.ok(index >= 0 && losers.length === writes.length - 1, JSON.stringify(responses));
  return { index, ...responses[index] };
}

/** The conventions of one resource. Each of `bodies` changes it, and to another state. */
async function checkResource(node, method, path, bodies) {
  const { etag } = await expect(200, get(node, path), path);
  assert.match(etag, /^".+"$/, path);
  // A placement begins unset, and "*" then holds.
  const any = path.endsWith('/placement') ? [] : [noneMatch('*')];
  for (const headers of [match(STALE), match(`W/${etag}`), ...any, noneMatch(`"a", W/${etag}`)]) {
    const refused = await expect(412, send(node, method, path, bodies[0], headers), path);
    assert.deepEqual([refused.json.code, refused.etag], ['precondition_failed', etag], path);
  }
  await expect(412, get(node, path, match(STALE)), path);
  assert.equal((await expect(200, get(node, path, match(etag)), path)).etag, etag, path);
  const compressed = etag.replace(/"$/, '-gzip"');
  await expect(412, get(node, path, match(compressed)), path);
  await expect(412, send(node, method, path, bodies[0], noneMatch(compressed)), path);
  const won = await race(`${STALE}, "a,b", ${etag}`, bodies.map((body) => [node, method, path, body]));
  assert.notEqual(won.etag, etag, path);
  await expect(412, send(node, method, path, bodies[0], noneMatch('*')), path);
  assert.equal((await get(node, path)).etag, won.etag, path);
  return won.etag;
}

async function checkDeletion(node, path) {
  const { etag } = await get(node, path);
  assert.equal((await expect(412, send(node, 'DELETE', path, undefined, match(STALE)), path)).etag, etag);
  assert.match((await expect(412, send(node, 'DELETE', path, undefined, match(`W/${etag}`)), path)).json.detail, /without W\//);
  const { status } = await send(node, 'DELETE', path, undefined, match(etag.replace(/"$/, '-zstd"')));
  assert.ok(status < 300, `${path}: ${status}`);
}

async function addVersions(node, name, versions) {
  for (const version of versions) {
    await expect(201, send(node, 'PUT', `/images/${name}/${version}`, `disk ${version}`, noneMatch('*')));
  }
}

test('a cluster', async (t) => {
  const [a, b] = await startCluster(t, 2);
  await addVersions(a, 'os', [1, 2, 3]);
  await until('the other member has the versions', async () =>
    (await get(b, '/images?name=os')).json.items.length === 3);

  await t.test('of two members that promote a channel at once, exactly one wins, 200 times', async () => {
    const path = '/images/os/stable';
    await expect(201, send(a, 'PUT', path, { version: '1' }, noneMatch('*')));
    await expect(412, send(b, 'PUT', path, { version: '2' }, noneMatch('*')));
    let last = { json: { version: '1' } };
    for (let round = 0; round < 200; round++) {
      const seen = await get(round % 2 ? a : b, path);
      assert.equal(seen.json.version, last.json.version);
      // One of the two often names the current version, which must count as a change too.
      const versions = [String(1 + round % 3), String(1 + (round + 1) % 3)];
      last = await race(seen.etag, [a, b].map((node, i) => [node, 'PUT', path, { version: versions[i] }]));
      assert.equal(last.json.version, versions[last.index]);
    }
  });

  await t.test('firn images promote --from moves a channel only from that version', async () => {
    const promote = (...args) => b.cli(['images', 'promote', ...args]);
    await expect(200, send(a, 'PUT', '/cluster/kv/taken', 'x'));
    const conflict = (await b.cli(['kv', 'set', 'taken', 'y', '--revision=999999'])).code;
    assert.equal((await promote('os:1', 'beta', '--from=2')).code, conflict);
    assert.equal((await promote('os:1', 'beta')).code, 0);
    const refused = await promote('os:3', 'beta', '--from=2');
    assert.equal(refused.code, conflict);
    assert.match(refused.err, /points at 1, not at 2/);
    assert.equal((await promote('os:3', 'beta', '--from=1')).code, 0);
    assert.equal((await get(a, '/images/os/beta')).json.version, '3');
    await checkDeletion(a, '/images/os/beta');
    await expect(404, get(b, '/images/os/beta'));
  });

  await t.test('keys, channels and drains follow the conventions', async () => {
    await expect(200, send(a, 'PUT', '/cluster/kv/k', '0', noneMatch(STALE)));
    const etag = await checkResource(b, 'PUT', '/cluster/kv/k', ['1', '2', '3']);
    await expect(304, get(a, '/cluster/kv/k', noneMatch(etag)));
    await expect(200, send(a, 'PUT', '/cluster/kv/k', '4', noneMatch(etag.replace(/\d+/, '0'))));
    await checkDeletion(a, '/cluster/kv/k');
    await expect(412, send(a, 'PUT', '/cluster/kv/k', '5', match('"0"')));
    await checkResource(b, 'PUT', '/images/os/stable', [{ version: '1' }, { version: '2' }]);

    await checkResource(a, 'PUT', `/cluster/members/${b.id}/drain`, [undefined, undefined]);
    await checkDeletion(a, `/cluster/members/${b.id}/drain`);
  });

  await t.test('of two members that change a label from the same value, one wins', async () => {
    const path = `/cluster/members/${b.id}/labels`;
    let rack = null;
    for (let round = 0; round < 10; round++) {
      const responses = await Promise.all([a, b].map((node, i) =>
        send(node, 'POST', path, { labels: { rack: `${round}-${i}` }, previous: { rack, absent: null } })));
      assert.deepEqual(responses.map((it) => it.status).sort(), [200, 412]);
      ({ rack } = responses.find((it) => it.status === 200).json.labels);
    }
    await expect(412, send(a, 'POST', path, { labels: { rack: 'x' }, previous: { rack, absent: 'x' } }));
    await expect(400, send(a, 'POST', path, { previous: { rack: 1 } }));
  });

  await t.test('the hint of a failed transaction refers to its conditions', async () => {
    const txn = { conditions: [{ key: 'absent', revision: 999999 }], writes: [{ key: 'absent', value: 'x' }] };
    const { json } = await expect(412, send(a, 'POST', '/cluster/txn', txn));
    assert.match(json.hint, /repeat the transaction with new `conditions`/);
  });

  await t.test('of two members that change different shared settings at once, one wins', async () => {
    const path = '/cluster/settings';
    const bodies = [{ values: { 'log.level': 'warn' } }, { values: { 'images.grace': '1h' } }];
    const etag = await checkResource(b, 'PATCH', path, [bodies[0]]);
    await expect(304, get(a, path, noneMatch(etag)));
    await expect(200, send(a, 'PATCH', path, { values: { 'log.level': null, 'images.grace': null } }, match('*')));
    for (let round = 0; round < 10; round++) {
      const won = await race((await get(b, path)).etag, [a, b].map((node, i) => [node, 'PATCH', path, bodies[i]]));
      const [name] = Object.keys(bodies[won.index].values);
      assert.deepEqual((await get(a, path)).json.items.map((item) => item.name), [name]);
      await expect(200, send(a, 'PATCH', path, { values: { [name]: null } }, match(won.etag)));
    }
  });

  await t.test('a forwarded write keeps its condition', async () => {
    const path = `/nodes/${b.id}/api/v1/tags/far`;
    await expect(200, send(a, 'PUT', path, { hash: hashOf(1) }, noneMatch('*')));
    const etag = await checkResource(a, 'PUT', path, [{ hash: hashOf(2) }, { hash: hashOf(3) }]);
    await expect(304, get(a, path, noneMatch(etag)));
    const refused = await send(a, 'POST', `/nodes/${b.id}/api/v1/blobs`, 'x', match('*'));
    assert.equal(refused.json.code, 'condition_unsupported');
  });
});

test('a single node', async (t) => {
  const node = await Firnd.start(t);

  await t.test('a condition that a write cannot check is refused, and nothing changes', async () => {
    const date = { 'if-unmodified-since': 'Sat, 01 Jan 2000 00:00:00 GMT' };
    for (const headers of [match('*'), noneMatch('*'), date]) {
      const refused = await expect(400, send(node, 'POST', '/blobs?tag=new', 'content', headers));
      assert.equal(refused.json.code, 'condition_unsupported');
    }
    for (const headers of [date, match('unquoted'), match('"a" "b"'), match('*, "a"'), match(''),
      { ...match('*'), ...noneMatch('*') }]) {
      await expect(400, send(node, 'PUT', '/tags/new', { hash: hashOf(1) }, headers), JSON.stringify(headers));
    }
    assert.equal((await expect(412, send(node, 'PUT', '/tags/new', { hash: hashOf(1) }, match('*')))).etag, null);
    await expect(404, get(node, '/tags/new'));
  });

  await t.test('the deletion of old versions can depend on its dry run', async () => {
    const path = '/images/old?keep_last=1';
    await addVersions(node, 'old', [1, 2]);
    const { etag } = await expect(200, send(node, 'DELETE', `${path}&dry_run=true`));
    await addVersions(node, 'old', [3]);
    const refused = await expect(412, send(node, 'DELETE', path, undefined, match(etag)));
    assert.equal((await get(node, '/images?name=old')).json.items.length, 3);
    const { json } = await expect(200, send(node, 'DELETE', path, undefined, match(refused.etag)));
    assert.deepEqual(json.items.map((it) => it.deleted), [true, true, false]);
  });

  await t.test('a share that was extended is not revoked with its former expiry', async () => {
    const { hash } = (await send(node, 'POST', '/blobs', 'shared')).json;
    const share = async (seconds) => {
      await expect(200, get(node, `/blobs/${hash}/ticket?expires=${seconds}`));
      return match(`"${(await get(node, '/shares')).json.items[0].expires}"`);
    };
    const [former, current] = [await share(3600), await share(7200)];
    await expect(412, send(node, 'DELETE', `/shares/${hash}`, undefined, former));
    await expect(204, send(node, 'DELETE', `/shares/${hash}`, undefined, current));
  });

  await t.test('each resource has an ETag, and one of several writers wins', async () => {
    await addVersions(node, 'os', [1, 2, 3]);
    await expect(412, send(node, 'PUT', '/images/os/1', 'disk 1', noneMatch('*')));
    await expect(201, send(node, 'PUT', '/images/os/stable', { version: '1' }));
    await expect(200, send(node, 'PUT', '/tags/t', { hash: hashOf(0) }));
    await expect(201, send(node, 'POST', '/docs', { name: 'notes' }));
    await expect(201, send(node, 'PUT', '/docs/notes/entries/k', 'first'));
    await expect(204, send(node, 'PUT', '/users/vera', { password: 'correct horse' }, noneMatch('*')));
    const { id } = (await send(node, 'POST', '/transfers', { hash: hashOf(9) })).json;
    await expect(200, send(node, 'PATCH', `/transfers/${id}`, { state: 'paused' }));

    const hasCompleteEtag = ['/tags/t', '/schedules', '/docs/notes/policy', '/docs/notes/entries/k', '/users/vera'];
    for (const [method, path, body] of [
      ['PUT', '/images/os/stable', (n) => ({ version: String(n + 1) })],
      ['PATCH', '/images/os/1', (n) => ({ description: `number ${n}` })],
      ['PUT', '/images/os/1/placement', (n) => ({ replicas: n })],
      ['PUT', '/images/os/2/placement', (n) => ({ replicas: 'auto', minimum: n })],
      ['PUT', '/tags/t', (n) => ({ hash: hashOf(n) })],
      ['PUT', '/access', (n) => ({ peers: n === 1 ? 'members' : [node.id] })],
      ['PATCH', '/limits', (n) => ({ upload_bytes_per_s: n * 1e9 })],
      ['PUT', '/schedules', (n) => ({ items: [{ from: `0${n}:00`, to: '09:00', upload_bytes_per_s: 1e9 }] })],
      ['PATCH', `/transfers/${id}`, (n) => ({ max_bps: n * 1e6 })],
      ['PUT', '/docs/notes/policy', (n) => ({ fetch: 'everything', except: [{ key: `k${n}` }] })],
      ['PUT', '/docs/notes/entries/k', (n) => `value ${n}`],
      ['PUT', '/users/vera', (n) => ({ role: n === 1 ? 'operator' : 'admin' })],
    ]) {
      const etag = await checkResource(node, method, path, [body(1), body(2)]);
      await expect(hasCompleteEtag.includes(path) ? 304 : 200, get(node, path, noneMatch(etag)), path);
    }
    await checkResource(node, 'PUT', '/remote', [{ listen: '0.0.0.0:0' }]);
    for (const path of ['/remote', '/images/os/stable', '/images/os/1/placement', '/images/os/1', '/tags/t',
      `/transfers/${id}`, '/docs/notes/entries/k', '/users/vera']) {
      await checkDeletion(node, path);
    }
  });

  await t.test('If-None-Match: * sets a placement only if none is set', async () => {
    await addVersions(node, 'placed', [1]);
    const path = '/images/placed/1/placement';
    for (const body of [{ replicas: 1 }, { replicas: 'auto', minimum: 1 }]) {
      const { etag } = await get(node, path);
      await expect(412, send(node, 'PUT', path, body, noneMatch(etag)));
      await expect(200, send(node, 'PUT', path, body, noneMatch('*')));
      await expect(412, send(node, 'PUT', path, body, noneMatch('*')));
      if (body.replicas === 1) await checkDeletion(node, path);
    }
  });

  await t.test('PATCH of a channel names the version to patch', async () => {
    await addVersions(node, 'app', [1, 2]);
    await expect(201, send(node, 'PUT', '/images/app/stable', { version: '1' }));
    const patch = (word) => expect(404, send(node, 'PATCH', `/images/app/${word}`, { description: 'x' }));
    for (const [word, version] of [['stable', 1], ['latest', 2]]) {
      const { json } = await patch(word);
      assert.match(json.detail, /is a channel, which has no metadata/);
      assert.equal(json.hint, `Patch the version app:${version} instead.`);
    }
    assert.match((await patch('other')).json.detail, /has no version or channel other/);
  });
});
