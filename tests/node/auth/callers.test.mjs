// What API callers may do, for each role and scope and each kind of object, directly and
// forwarded. The tests also cover what callers see in events and logs, and calls whose
// login ends while they run.

import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { request } from 'node:http';
import { test } from 'node:test';

import { admit } from '../lib/cluster.mjs';
import { pattern } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { LISTED } from '../lib/imports.mjs';
import { PAGE, PASSWORD } from '../lib/login.mjs';
import { startOrigin } from '../lib/origin.mjs';
import { until, within } from '../lib/wait.mjs';

const DEADLINE_MS = 20_000;
const READS = ['metrics:read', 'node:read', 'blobs:read', 'docs:read', 'images:read'];
const WRITES = ['node:write', 'blobs:write', 'docs:write', 'images:write'];
const ROLES = {
  viewer: READS, operator: [...READS, ...WRITES], admin: [...READS, ...WRITES, 'admin'],
};

const bearer = (token) => ({ authorization: `Bearer ${token}` });

/** Returns a function that calls the node with these headers, or the member `to` through
 * it. */
const client = (node, headers, to) => (method, path, options) =>
  node.call(method, `/api/v1${to ? `/nodes/${to}/api/v1` : ''}${path}`,
    { ...options, headers: { ...headers, ...options?.headers } });

/** A node whose `admin()` calls as its owner and returns the body of a successful call. */
async function startNode(t, name, cluster, args = []) {
  const node = await Firnd.start(t, { cluster, args: [`--node.name=${name}`, ...args] });
  const owner = await node.untilOwnerToken();
  node.admin = async (method, path, options) => {
    const { status, body } = await client(node, bearer(owner))(method, path, options);
    assert.ok(status < 300, `${method} ${path}: ${JSON.stringify(body)}`);
    return body;
  };
  node.token = async (scopes, more) => bearer((await node.admin('POST', '/tokens',
    { json: { name: randomUUID(), scopes, ...more } })).token);
  node.requireLogin = () =>
    node.admin('PUT', '/users/admin', { json: { password: PASSWORD, role: 'admin' } });
  return node;
}

/** Two members of a cluster that require a login. Calls are forwarded from alder to birch. */
async function startPair(t, prepare) {
  const [alder, birch] = await Promise.all(['alder', 'birch'].map((n) => startNode(t, n, '')));
  await alder.admin('POST', '/cluster', { json: {} });
  await admit(alder, birch);
  await until('birch is connected', async () =>
    (await alder.admin('GET', '/nodes')).items.some((it) => it.id === birch.id && it.connected));
  await prepare?.(birch);
  await Promise.all([alder.requireLogin(), birch.requireLogin()]);
  return { alder, birch };
}

/** One request for each route to an object. `needs` lists the required scopes. `local`
 * marks a request that cannot be forwarded, and `stored` one to which access.peers
 * applies. `allowed` is the expected status of an allowed request that does not succeed. */
async function requests(node, outsider) {
  const { hash: file } = await node.admin('POST', '/blobs', { body: 'a file' });
  const { hash: disk } = await node.admin('GET', '/images/base/1');
  const { id: author } = await node.admin('POST', '/authors', { json: {} });
  const { id: catalogue } = await node.admin('GET', '/docs/image-catalogue');
  await node.admin('POST', '/docs', { json: { name: 'notes' } });
  await node.admin('PUT', '/docs/notes/entries/k', { body: 'v' });
  const value = { body: 'v' };
  const line = { body: '{"key":"line","value":"v"}\n' };
  const stored = (needs, ...call) => ({ needs, call, stored: true });
  const system = (...call) => ({ needs: ['admin'], call, stored: true, local: true });
  const other = (needs, ...call) => ({ needs, call });
  const both = ['docs:read', 'images:read'];
  return [
    other(['node:read'], 'GET', '/node'),
    other(['node:write'], 'PATCH', '/limits', { json: {} }),
    { ...other(['admin'], 'GET', '/tokens'), local: true },
    { ...other(['node:write'], 'POST', `/peers/${outsider}/ban`), local: true },
    { ...other(['node:write'], 'POST', `/peers/${outsider}/unban`), local: true },
    other(['docs:read'], 'GET', '/cluster/kv?consistency=local'),

    stored(['blobs:read'], 'GET', `/blobs/${file}`),
    stored(['blobs:read'], 'GET', `/blobs/${disk}`),
    stored(['blobs:read'], 'GET', '/tags'),
    stored(['blobs:read'], 'GET', '/transfers'),
    stored(['blobs:read'], 'GET', '/collections'),
    stored(['blobs:read'], 'GET', `/resolve?what=${file}`),
    stored(['blobs:write'], 'POST', '/blobs', value),
    stored(['blobs:write'], 'PUT', '/tags/mine', { json: { hash: file } }),

    stored(['images:read'], 'GET', '/images/base/1/disk'),
    stored(['images:write'], 'PUT', '/images/new/1', { body: 'a disk' }),
    stored(['images:write', 'blobs:read'], 'PUT', '/images/file/1', { json: { hash: file } }),
    // The node has the last replica, and the tag is in use.
    { ...stored(['blobs:write', 'images:write'], 'DELETE', `/blobs/${disk}?force=true`),
      allowed: 409 },
    { ...stored(['blobs:write', 'images:write'], 'DELETE', '/tags/image:base:1'), allowed: 409 },

    stored(['docs:read'], 'GET', '/docs/notes/entries/k'),
    stored(['docs:write'], 'PUT', '/docs/notes/entries/k', value),
    stored(['docs:write'], 'POST', '/docs/notes/entries', line),
    stored(['docs:write'], 'PUT', '/docs/cluster-config/entries/k', value),
    stored(['docs:write'], 'POST', '/docs/notes/share', { json: { mode: 'read' } }),
    { ...stored(['docs:write'], 'POST', '/docs/notes/share', { json: { mode: 'write' } }),
      local: true },
    system('GET', `/authors/${author}?secret=true`),

    stored(['docs:read'], 'GET', '/docs/node-state/entries'),
    stored(both, 'GET', '/docs/image-catalogue/entries'),
    stored(both, 'GET', `/docs/${catalogue}/entries/image/base/1/${disk}/`),
    stored(both, 'GET', '/docs/image-catalogue/events?wait=0'),
    stored(['docs:write'], 'PUT', '/node/status', value),
    system('PUT', '/docs/image-catalogue/entries/k', value),
    system('PUT', `/docs/${catalogue}/entries/large`, { body: pattern(20_000) }),
    system('POST', '/docs/image-catalogue/entries', line),
    system('DELETE', '/docs/image-catalogue/entries/k'),
    system('PUT', '/docs/image-catalogue/policy', { json: { fetch: 'everything' } }),
    system('POST', '/docs/image-catalogue/share', { json: { mode: 'read' } }),
    { ...system('POST', '/docs/image-catalogue/share', { json: { mode: 'write' } }), allowed: 409 },
  ];
}

// Callers with one scope come first, because a later caller turns the file into an
// image, which is readable without blobs:read.
const CALLERS = [...READS, ...WRITES].map((scope) => [scope]).concat([
  ['images:read', 'images:write'], ['docs:read', 'docs:write', 'images:read', 'images:write'],
  ['viewer'], ['operator'], ['admin'],
]);

test('each role and scope reaches only its objects, directly and forwarded', async (t) => {
  const { alder, birch } = await startPair(t, (node) => node.addUnreplicatedImage('base:1', pattern(40_000)));
  const outsider = await Firnd.start(t);
  const table = await requests(birch, outsider.id);

  /** `isPossible(row)` says whether an admin could make the request on this path, direct
   * or forwarded. */
  async function check(callers, clientOf, isPossible) {
    const wrong = [];
    for (const words of callers) {
      const scopes = words.flatMap((word) => ROLES[word] ?? word);
      const call = await clientOf(words);
      for (const row of table) {
        const { status, body } = await call(...row.call);
        const isAllowed = isPossible(row) && row.needs.every((scope) => scopes.includes(scope));
        const isRight = isAllowed ? status === row.allowed || (!row.allowed && status < 300)
          : status === 403 && ['scope_missing', 'only_here'].includes(body.code);
        if (!isRight) wrong.push(`${words}: ${row.call[0]} ${row.call[1]}: ${status} ${body.code}`);
      }
    }
    await birch.admin('DELETE', '/images/file/1').catch(() => {});
    assert.deepEqual(wrong, []);
  }
  const direct = async (words) => client(birch, await birch.token(words));
  const forwarded = async (words) => client(alder, await alder.token(words), 'birch');
  // Forwarding itself requires node:read.
  const forwarders = CALLERS.map((words) => [...words, 'node:read']);

  await t.test('direct', () => check(CALLERS, direct, () => true));
  await t.test('forwarded', () => check(forwarders, forwarded, (row) => !row.local));
  await t.test('forwarded without node:read', () => check([['blobs:read']], forwarded, () => false));

  await t.test('forwarded by a member that access.peers lists, or does not list', async () => {
    await birch.admin('PUT', '/access', { json: { peers: [alder.id] } });
    await check([['admin']], forwarded, (row) => !row.local);
    await birch.admin('PUT', '/access', { json: { peers: [outsider.id] } });
    const call = await forwarded(['admin']);
    await until('alder is connected', async () => (await call('GET', '/node')).status === 200);
    await check([['admin']], forwarded, (row) => !row.local && !row.stored);
    await birch.admin('PUT', '/access', { json: { peers: null } });
  });

  await t.test('a forwarded call cannot lift a ban by deleting the peer', async () => {
    await birch.admin('POST', `/peers/${outsider.id}/ban`);
    const call = await forwarded(['admin']);
    assert.equal((await call('DELETE', `/peers/${outsider.id}`)).body.code, 'only_here');
    await birch.admin('POST', `/peers/${outsider.id}/unban`);
    assert.equal((await call('DELETE', `/peers/${outsider.id}`)).body.code, 'peer_not_found');
  });

  await t.test('the content of an image can become another image without blobs:read', async () => {
    const call = await direct(['images:read', 'images:write']);
    const { hash } = (await call('GET', '/images/base/1')).body;
    assert.equal((await call('PUT', '/images/copy/1', { json: { hash } })).status, 201);
  });

  await t.test('blobs:write deletes a file by force', async () => {
    const call = await direct(['blobs:write']);
    const { hash } = (await call('POST', '/blobs?tag=draft', { body: 'a draft' })).body;
    assert.equal((await call('DELETE', `/blobs/${hash}?force=true`)).status, 204);
    assert.equal((await call('DELETE', `/blobs/${hash}?force=true`)).status, 404);
  });
});

test('the state of the node names only objects that the caller may read', async (t) => {
  const node = await startNode(t, 'alder', randomUUID(), ['--log.level=debug', LISTED]);
  const source = await Firnd.start(t);
  await node.requireLogin();
  const { next: since } = await node.admin('GET', '/events?wait=0');
  const { hash } = await node.admin('POST', '/blobs?tag=secret-tag', { body: 'the plan' });
  await node.admin('POST', '/docs', { json: { name: 'secret-doc' } });
  await node.admin('PUT', '/docs/secret-doc/entries/k', { body: 'v' });
  await node.admin('PUT', '/images/secret-image/1', { body: 'a disk' });
  await node.admin('PUT', '/images/secret-image/1/placement', { json: { replicas: 3 } });
  const missing = 'ab'.repeat(32);
  const { id } = await node.admin('POST', '/transfers',
    { json: { hash: missing, peers: [source.peer] } });
  await until('the transfer has failed', async () =>
    (await node.admin('GET', `/transfers/${id}`)).state === 'failed');
  const origin = await startOrigin(t);
  const failed = await node.admin('POST', '/images/secret-import/1/import',
    { json: { url: `${origin.url}/secret-url` } });
  await until('the import has failed', async () =>
    (await node.admin('GET', `/transfers/${failed.id}`)).state === 'failed');
  const operator = client(node, await node.token(['operator']));
  const refused = await operator('POST', '/images/secret-import/1/import',
    { json: { url: 'secret-url' } });
  assert.equal(refused.status, 400);
  assert.equal((await operator('DELETE', '/images/secret-import/2')).status, 404);
  await until('both failed requests are reported', async () => (await node.admin('GET',
    `/events?wait=0&since=${since}&types=request_failed`)).events.length >= 2);
  await until('the shortage is reported', async () =>
    JSON.stringify((await node.admin('GET', '/diag')).health).includes('secret-image'));

  const names = {
    hash: hash.slice(0, 10), missing: missing.slice(0, 10), tag: 'secret-tag', doc: 'secret-doc',
    image: 'secret-image',
  };
  const importNames = { import: 'secret-import', url: 'secret-url' };
  async function seenBy(headers, wanted = names) {
    let text = '';
    for (const path of [`/events?wait=0&since=${since}`, '/logs?level=debug&limit=1000', '/diag',
      '/diag/errors', '/diag/tasks', '/history', '/storage', '/transfers/stats', '/node', '/peers',
      `/peers/${source.id}`, '/topology', '/cluster'].map((it) => `/api/v1${it}`)
      .concat('/metrics', '/readyz?verbose')) {
      const { body } = await node.call('GET', path, { headers });
      text += Buffer.isBuffer(body) ? body : JSON.stringify(body);
    }
    return Object.keys(wanted).filter((name) => text.includes(wanted[name]));
  }
  const seenWith = async (...scopes) =>
    seenBy(await node.token(['node:read', 'metrics:read', ...scopes]));

  assert.deepEqual(await seenBy({}), []);
  assert.deepEqual(await seenWith(), []);
  assert.deepEqual(await seenWith('docs:read'), ['doc']);
  assert.deepEqual(await seenWith('images:read'), ['image']);
  // The tag of a replica contains the name of its image.
  assert.deepEqual(await seenWith('blobs:read'), ['hash', 'missing', 'tag', 'image']);
  assert.deepEqual(await seenWith('viewer'), Object.keys(names));

  const importSeenWith = async (...scopes) =>
    seenBy(await node.token(['node:read', 'metrics:read', ...scopes]), importNames);
  assert.deepEqual(await seenBy({}, importNames), []);
  assert.deepEqual(await importSeenWith(), []);
  assert.deepEqual(await importSeenWith('docs:read'), []);
  assert.ok((await importSeenWith('viewer')).includes('import'));
});

test('no shared cache may keep a response that needed a login', async (t) => {
  const node = await startNode(t, 'alder', randomUUID());
  const { hash } = await node.admin('PUT', '/images/base/1', { body: 'a disk' });
  await node.admin('PUT', '/docs/metadata/entries/k', { body: 'v' });
  const cacheControl = async (path, headers) => {
    const response = await node.call('GET', path, { headers });
    assert.ok(response.status < 400, path);
    return response.headers.get('cache-control');
  };
  const blob = `/api/v1/blobs/${hash}`;
  assert.match(await cacheControl(blob), /^public, .*immutable/);

  await node.requireLogin();
  const viewer = await node.token(['viewer']);
  assert.match(await cacheControl(blob, viewer), /^private, .*immutable/);
  assert.match(await cacheControl(blob, { ...viewer, 'if-none-match': `"${hash}"` }), /^private/);
  for (const path of ['/api/v1/images/base/1/disk', `/api/v1/images/base/1/disk?hash=${hash}`,
    '/api/v1/docs/metadata/entries/k', '/api/v1/blobs', '/metrics']) {
    assert.match(await cacheControl(path, viewer), /^(private|no-store)/, path);
  }
});

/** Start an event stream, a long poll, a download that is not read and an endless upload.
 * Returns a function that waits until the node has aborted all of them. */
async function startCalls(entry, target, headers, prefix = '') {
  const { hash } = await target.admin('POST', '/blobs', { body: pattern(48_000_000) });
  const listeners = async () => Number(/^firn_http_sse_clients (\d+)/m.exec(
    (await target.admin('GET', '/diag')).metrics.join('\n'))[1]);
  // An event makes the node notice the closed connections of earlier calls.
  await until('earlier listeners have left', async () => {
    await target.admin('PUT', `/tags/${randomUUID()}`, { json: { hash } });
    return (await listeners()) === 0;
  });
  const open = (method, path) => {
    const r = request(entry.url(`/api/v1${prefix}${path}`), { method, headers, agent: false });
    const response = new Promise((resolve) => r.on('response', resolve).on('error', resolve));
    if (method === 'GET') {
      r.end();
    } else {
      const trickle = setInterval(() => r.write('more'), 50).unref();
      response.then(() => clearInterval(trickle));
    }
    return response;
  };
  const calls = [open('GET', '/events'), open('GET', `/blobs/${hash}`),
    open('GET', '/events?types=tag&wait=600'), open('POST', '/blobs')];
  for (const response of await Promise.all(calls.slice(0, 2))) {
    assert.equal(response.statusCode, 200);
    response.on('error', () => {});
  }
  await until('the stream and the poll listen', async () => (await listeners()) === 2);

  const isBroken = async (call) => {
    const response = await call;
    return response instanceof Error || response.statusCode >= 400 ||
      response.toArray().then(() => false, () => true);
  };
  return async () => {
    // The download is read last, because a fast reader could finish before the end is noticed.
    for (const i of [0, 2, 3, 1]) {
      assert.ok(await within(DEADLINE_MS, `call ${i} ends`, isBroken(calls[i])), `call ${i}`);
    }
  };
}

test('running calls end with their login', async (t) => {
  const node = await startNode(t, 'alder', randomUUID());
  const setUser = (name, role) =>
    node.admin('PUT', `/users/${name}`, { json: { password: PASSWORD, role } });
  const logIn = (user, more) =>
    node.call('POST', '/api/v1/session', { json: { user, password: PASSWORD, ...more } });
  const session = async (user) => {
    await setUser(user, 'operator');
    return { ...PAGE, cookie: (await logIn(user)).headers.get('set-cookie').split(';')[0] };
  };
  const endings = {
    'the first password': [() => ({}), () => node.requireLogin()],
    'a deleted token': [() => node.token(['operator'], { name: 'ci' }),
      () => node.admin('DELETE', '/tokens/ci')],
    'a token that the next login replaces': [async () => {
      await setUser('dora', 'operator');
      return bearer((await logIn('dora', { machine: 'laptop' })).body.token);
    }, () => logIn('dora', { machine: 'laptop' })],
    'a logout': [() => session('anna'), async (headers) =>
      assert.equal((await client(node, headers)('DELETE', '/session')).status, 204)],
    'a new password and role': [() => session('ben'), () => setUser('ben', 'viewer')],
    'a removed user': [() => session('cleo'), () => node.admin('DELETE', '/users/cleo')],
    'a token of a removed user': [async () => {
      await setUser('emil', 'admin');
      const login = client(node, bearer((await logIn('emil', { machine: 'laptop' })).body.token));
      return bearer((await login('POST', '/tokens', { json: { name: 'job', scopes: ['operator'] } })).body.token);
    }, () => node.admin('DELETE', '/users/emil')],
  };
  for (const [name, [begin, end]] of Object.entries(endings)) {
    await t.test(name, async () => {
      const headers = await begin();
      const ended = await startCalls(node, node, headers);
      await end(headers);
      await ended();
    });
  }

  await t.test('an expired token', async () => {
    const { status, body } = await fetch(node.url('/api/v1/events?types=p2p'),
      { headers: await node.token(['viewer'], { expires_s: 5 }) });
    assert.equal(status, 200);
    await assert.rejects(within(DEADLINE_MS, 'the stream ends', body.pipeTo(new WritableStream())),
      /terminated/);
  });

  await t.test('a token that deletes itself gets the response; other streams stay', async () => {
    const bystander = await fetch(node.url('/api/v1/events?types=tag'),
      { headers: await node.token(['viewer']) });
    const call = client(node, await node.token(['admin'], { name: 'once' }));
    assert.equal((await call('DELETE', '/tokens/once')).status, 204);
    await node.admin('POST', '/blobs?tag=last', { body: 'x' });
    let text = '';
    for await (const piece of bystander.body) {
      text += Buffer.from(piece);
      if (text.includes('"last"')) break;
    }
    assert.match(text, /"last"/);
  });
});

test('forwarded calls end when their caller or their node loses access', async (t) => {
  const { alder, birch } = await startPair(t);
  const endings = {
    'a deleted token': (name) => alder.admin('DELETE', `/tokens/${name}`),
    'access.peers': () => birch.admin('PUT', '/access', { json: { peers: [birch.id] } }),
    'a removed member': () => birch.admin('DELETE', `/cluster/members/${alder.id}`),
  };
  for (const [title, end] of Object.entries(endings)) {
    await t.test(title, async () => {
      const name = randomUUID();
      const headers = await alder.token(['operator'], { name });
      await birch.admin('PUT', '/access', { json: { peers: null } });
      await until('birch is reachable', async () =>
        (await client(alder, headers, 'birch')('GET', '/node')).status === 200);
      const ended = await startCalls(alder, birch, headers, '/nodes/birch/api/v1');
      await end(name);
      await ended();
    });
  }
});
