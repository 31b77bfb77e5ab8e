// Name rules of tokens and users, and downloads that another node refuses.

import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { request } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { formCluster, startNode, untilLinked } from '../lib/cluster.mjs';
import { PAGE, PASSWORD } from '../lib/login.mjs';
import { operations } from '../lib/operations.mjs';
import { file, startImporter, startOrigin } from '../lib/origin.mjs';
import { asOwner } from '../lib/released.mjs';
import { tempDir } from '../lib/scope.mjs';
import { newPublisher } from '../lib/signing.mjs';
import { sseEvents } from '../lib/sse.mjs';
import { STEP_MS, until } from '../lib/wait.mjs';

/** Returns a function that calls the node with these headers. */
const client = (node, headers) => (method, path, options) =>
  node.call(method, `/api/v1${path}`, { ...options, headers: { ...headers, ...options?.headers } });
const bearer = (token) => ({ authorization: `Bearer ${token}` });
const admin = (node, method, path, options) => node.api(method, path, { ...options, ...asOwner(node) });
const ownerEnv = (node) => ({ FIRN_DATA_DIR: node.dir });
const requireLogin = (node) => admin(node, 'PUT', '/users/admin', { json: { password: PASSWORD } });
const statusOf = async (response) => (await response).status;

/** Create a token with the client. Returns `call`, the options `cli`, and the token's `name`. */
async function limited(node, rules, ...flags) {
  const name = randomUUID();
  const token = await node.output(['token', 'new', name, '--rule', rules, ...flags], { env: ownerEnv(node) });
  return { name, headers: bearer(token), call: client(node, bearer(token)), cli: { env: { FIRN_TOKEN: token } } };
}

/** Unlike fetch(), this sends dot segments as they are. */
const rawStatus = (node, method, path, headers) => new Promise((resolve, reject) => {
  request(node.url('/'), { method, path: `/api/v1${path}`, headers }, (answer) => {
    answer.resume();
    resolve(answer.statusCode);
  }).on('error', reject).end();
});

const untilRefusal = (node, query) => until(`the audit log has the refusal ${query}`, async () =>
  (await admin(node, 'GET', `/audit?refused=true&${query}`)).items.length > 0);

test('name rules', async (t) => {
  const [node, other] = await Promise.all([
    startImporter(t, '127.0.0.1', { cluster: '' }), startNode(t, { name: 'birch' })]);
  await formCluster([node, other]);
  await untilLinked(node, other);
  await requireLogin(node);
  const dir = tempDir(t);
  const disk = randomBytes(1_200_000);
  writeFileSync(join(dir, 'disk.img'), disk);
  const secret = await admin(node, 'PUT', '/images/prod/1', { body: randomBytes(4096) });
  const ci = await limited(node, 'images:write=ci-*', '--scope', 'import');
  const cli = { ...ci.cli, cwd: dir };

  await t.test('images: the commands work within the rule, and a refusal names it', async () => {
    const url = (await startOrigin(t)).serve('/disk.img', file(randomBytes(8192)));
    await node.succeed(['images', 'add', 'ci-a:1', 'disk.img'], cli);
    await node.succeed(['images', 'add', 'ci-a:2', url], cli);
    await node.succeed(['images', 'add', 'ci-a:0', url, '--sign', newPublisher(t).file], cli);
    await node.succeed(['images', 'rm', 'ci-a:0'], cli);
    await node.succeed(['images', 'promote', 'ci-a:1', 'stable'], cli);
    await node.succeed(['images', 'promote', 'ci-a:2', 'stable'], cli);
    await node.succeed(['images', 'rollback', 'ci-a:stable'], cli);
    assert.match(await node.output(['images', 'history', 'ci-a'], cli), new RegExp(`^stable\t2\t1\t\\S+\ttoken ${ci.name}\t`));
    await node.succeed(['images', 'get', 'ci-a:stable'], cli);
    assert.ok(disk.equals(readFileSync(join(dir, 'ci-a-1.img'))));
    await node.succeed(['images', 'get', 'ci-a:stable'], cli);
    writeFileSync(join(dir, 'ci-a-1.img'), 'changed');
    await node.fails(['images', 'get', 'ci-a:1'], code.failed, /--force/, cli);
    await node.succeed(['images', 'get', 'ci-a:1', '--force'], cli);
    assert.ok(disk.equals(readFileSync(join(dir, 'ci-a-1.img'))));
    await node.succeed(['images', 'rm', 'ci-a:2'], cli);
    assert.deepEqual((await admin(node, 'GET', `/audit?refused=true&name=${ci.name}`)).items, []);

    for (const args of [['add', 'prod:2', 'disk.img'], ['promote', 'prod:1', 'stable'], ['rm', 'prod:1']])
      await node.fails(['images', ...args], code.failed, /images:write\b.*has the rules images:write=ci-\*/, cli);
    await untilRefusal(node, `name=${ci.name}&target=images/prod`);
    await until('the audit log has the change', async () =>
      (await admin(node, 'GET', `/audit?name=${ci.name}&action=putImage&refused=false`)).items.length > 0);
    assert.match(await node.output(['token', 'ls'], { env: ownerEnv(node) }), /import,images:write=ci-\*/);
  });

  await t.test('images: a disk is fetched from another node', async () => {
    await other.succeed(['images', 'add', 'ci-b:1', '-'], { input: disk.subarray(1000) });
    await until('the version has arrived', async () => await statusOf(ci.call('GET', '/images/ci-b/1')) === 200);
    assert.ok(disk.subarray(1000).equals((await node.succeed(['images', 'get', 'ci-b', '-o', '-'], cli)).bytes));
  });

  await t.test('images: no other route leads to another image', async () => {
    const overlay = { name: 'prod', version: '1', path: '/vm/a.qcow2' };
    const { id } = await admin(node, 'POST', '/overlays', { json: overlay });
    const tus = { 'tus-resumable': '1.0.0', 'upload-length': '512' };
    const reader = await limited(node, 'images:read=prod');
    assert.deepEqual((await ci.call('GET', '/images')).body.items.map((it) => it.name), ['ci-a', 'ci-b']);
    assert.deepEqual((await ci.call('GET', '/overlays')).body.items, []);
    assert.equal((await reader.call('GET', '/overlays')).body.items.length, 1);
    assert.equal(await statusOf(reader.call('GET', '/images/prod/latest/content')), 200);
    assert.equal(await statusOf(reader.call('DELETE', '/images/prod/1')), 403);
    for (const [status, ...args] of [
      [403, 'GET', '/images/prod/1/disk'],
      [403, 'GET', '/images/%70rod/1'],
      [403, 'GET', '/image-history/prod'],
      [403, 'GET', '/images/ci-%2F..%2Fprod/1'],
      [404, 'GET', `/images/ci-a/1/disk?hash=${secret.hash}`],
      [404, 'GET', `/images/ci-a/1/zeros?hash=${secret.hash}`],
      [404, 'PUT', `/images/ci-a/1/open?hash=${secret.hash}&client=c`],
      [403, 'GET', `/blobs/${secret.hash}`],
      [403, 'PUT', '/images/ci-copy/1', { json: { hash: secret.hash } }],
      [403, 'POST', '/overlays', { json: overlay }],
      [404, 'POST', '/overlays', { json: { ...overlay, name: 'ci-a', hash: secret.hash } }],
      [403, 'DELETE', `/overlays/${id}`],
      [403, 'POST', '/image-uploads?image=prod&version=3', { headers: tus }],
      [403, 'POST', '/image-uploads?version=3', { headers: { ...tus, 'upload-metadata': `image ${btoa('prod')}` } }],
    ]) assert.equal(await statusOf(ci.call(...args)), status, args.slice(0, 2).join(' '));
    assert.equal(await rawStatus(node, 'GET', '/images/ci-a/../prod/1', ci.headers), 404);

    const upload = await ci.call('POST', '/image-uploads?image=ci-c&version=1', { headers: tus });
    await ci.call('PATCH', `/${upload.headers.get('location')}`, { body: randomBytes(512),
      headers: { 'tus-resumable': '1.0.0', 'upload-offset': '0', 'content-type': 'application/offset+octet-stream' } });
    assert.equal(await statusOf(ci.call('GET', '/images/ci-c/1')), 200);
    await ci.call('POST', `/image-uploads?image=ci-d&version=1&hash=${secret.hash}`,
      { headers: { ...tus, 'upload-length': '4096' } });
    assert.equal(await statusOf(ci.call('GET', '/images/ci-d/1')), 404, 'a hash does not replace the upload');
  });

  await t.test('configurations: publish and follow', async () => {
    const publisher = await limited(node, 'configs:publish=web-*');
    const follower = await limited(node, 'configs:follow=web-a');
    writeFileSync(join(dir, 'motd'), 'hello\n');
    await admin(node, 'PUT', '/configs/db?kind=file&wait=0', { body: 'secret' });
    await node.succeed(['publish', 'web-a', join(dir, 'motd')], publisher.cli);
    await node.succeed(['follow', 'web-a', join(dir, 'followed'), '--once'], follower.cli);
    assert.equal(readFileSync(join(dir, 'followed'), 'utf8'), 'hello\n');
    assert.deepEqual((await follower.call('GET', '/configs')).body.items.map((it) => it.name), ['web-a']);
    await node.succeed(['publish', 'web-b', join(dir, 'motd'), '--sign', newPublisher(t).file], publisher.cli);
    await node.fails(['publish', 'db', join(dir, 'motd')], code.failed, /configs:publish\b.*configs:publish=web-\*/, publisher.cli);
    await node.fails(['follow', 'db', join(dir, 'db'), '--once'], code.failed, /configs:follow=web-a/, follower.cli);
    assert.equal(await statusOf(follower.call('DELETE', '/configs/web-a')), 403);
  });

  const keys = await limited(node, 'docs:write=ci/*,docs:read=shared');
  const txn = (json) => statusOf(keys.call('POST', '/cluster/txn', { json }));

  await t.test('keys: writes, transactions and the node\'s own keys', async () => {
    const writes = (...names) => names.map((key) => ({ key, value: 'v' }));
    await until('the cluster has transactions', async () => await txn({ writes: writes('ci/1', 'ci/2') }) === 200);
    await admin(node, 'POST', '/cluster/txn', { json: { writes: writes('a', 'ci', 'prod', 'shared', 'shared2') } });
    await node.succeed(['kv', 'set', 'ci/3', 'v'], keys.cli);
    assert.equal(await txn({ conditions: [{ key: 'shared', value: 'v' }], deletes: [{ prefix: 'ci/9' }] }), 200);
    for (const json of [{ writes: writes('ci/4', 'prod') }, { writes: writes('shared') },
      { conditions: [{ key: 'prod', exists: true }] }, { deletes: [{ prefix: 'ci' }] }])
      assert.equal(await txn(json), 403, JSON.stringify(json));
    assert.equal(await statusOf(keys.call('GET', '/cluster/kv/ci/4')), 404);
    assert.equal(await statusOf(keys.call('GET', '/cluster/kv/shared2')), 403);
    assert.equal(await statusOf(keys.call('DELETE', '/cluster/kv?all=true')), 403);
    assert.equal(await rawStatus(node, 'GET', '/cluster/kv/ci/../prod', keys.headers), 404);

    const { call, cli: anyKey } = await limited(node, 'docs:write=*');
    await node.fails(['kv', 'set', 'firn/x', 'v'], code.failed, /no rule applies to the node's own keys/i, anyKey);
    const { items: [channel] } = await admin(node, 'GET', '/cluster/kv?prefix=firn/');
    assert.equal(await statusOf(call('GET', `/cluster/kv/${channel.key}`)), 403);
    assert.deepEqual((await call('GET', '/cluster/kv?prefix=firn/')).body.items, []);
  });

  await t.test('keys: a lock needs a rule for its key', async () => {
    const lock = ['kv', 'lock', 'ci/l', '--', 'echo', 'ok'];
    await node.fails(lock, code.failed, /rule for "locks\/ci\/l" with docs:write/, keys.cli);
    assert.equal(await node.output(lock, (await limited(node, 'docs:write=locks/ci/*')).cli), 'ok');
  });

  await t.test('keys: lists, cursors and changes are filtered', async () => {
    // More hidden keys in a row than the node reads at once.
    for (let batch = 0; batch < 8; batch++) {
      await admin(node, 'POST', '/cluster/txn', { json: { writes:
        Array.from({ length: 128 }, (_, i) => ({ key: `b/${batch}/${i}`, value: '' })) } });
    }
    const allowed = ['ci/1', 'ci/2', 'ci/3', 'shared'];
    const listed = [];
    for (let cursor = ''; cursor !== null;) {
      const { body } = await keys.call('GET', `/cluster/kv?limit=3${cursor && `&cursor=${cursor}`}`);
      listed.push(...body.items.map((it) => it.key));
      cursor = body.next;
      assert.ok(cursor === null || allowed.includes(Buffer.from(cursor, 'base64url').toString()), cursor);
    }
    assert.deepEqual(listed, allowed);

    const { revision } = await admin(node, 'PUT', '/cluster/kv/prod', { body: 'w' });
    await admin(node, 'PUT', '/cluster/kv/ci/1', { body: 'w' });
    const changes = `/cluster/changes?since=${revision - 1}`;
    assert.deepEqual((await keys.call('GET', `${changes}&wait=20`)).body.items.map((it) => it.key), ['ci/1']);
    const stream = await fetch(node.url(`/api/v1${changes}`),
      { headers: { ...keys.headers, accept: 'text/event-stream' }, signal: AbortSignal.timeout(STEP_MS) });
    for await (const event of sseEvents(stream.body)) {
      if (!JSON.stringify(event).includes('revision')) continue;
      assert.match(JSON.stringify(event), /ci\/1/);
      break;
    }
  });

  await t.test('a rule for all names opens no other route', async () => {
    const { call } = await limited(node, 'images:write=*,docs:write=*,configs:publish=*,configs:follow=*');
    assert.equal(await statusOf(call('GET', '/trust')), 200, 'a publisher needs the id of the cluster');
    const named =
      /^\/api\/v1\/(images|image-history|image-uploads|upload-options|trust|overlays|rollouts|configs|cluster\/(kv|txn|changes))\b/;
    for (const { id, method, path } of operations().filter((it) => it.scope && !named.test(it.path) &&
      it.path.startsWith('/api/v1/')))
      assert.equal(await statusOf(call(method, path.slice('/api/v1'.length))), 403, id);
  });

  await t.test('rules are not forwarded', async () => {
    const { call } = await limited(node, 'images:write=ci-*', '--scope', 'node:read');
    const there = (method, path) => statusOf(call(method, `/nodes/birch/api/v1${path}`));
    assert.deepEqual([await there('GET', '/node'), await there('GET', '/images'),
      await there('DELETE', '/images/prod/1'), await there('GET', '/images/ci-a/1')], [200, 403, 403, 403]);
  });

  await t.test('invalid and ineffective rules are refused', async () => {
    const fails = (flags, message) =>
      node.fails(['token', 'new', 'x', ...flags], code.usage, message, { env: ownerEnv(node) });
    await fails(['--rule', 'images:write=ci/*'], /such as ci-\*/);
    await fails(['--rule', 'images:read=ci-*', '--scope', 'blobs:read'], /would limit nothing/);
    await fails(['--rule', 'docs:write=firn/*'], /would allow nothing.*own keys/);
    for (const rules of [[7], ['images:write=-ci*'], ['configs:follow=.a'], ['docs:read=firn/a'],
      ['docs:read=a,docs:write=*'], ['docs:read=a\0'], 'docs:read=a']) {
      assert.equal(await statusOf(client(node, asOwner(node).headers)('POST', '/tokens',
        { json: { name: 'x', scopes: [], rules } })), 400);
    }
  });

  await t.test('a user has the rules in each session and login', async () => {
    await node.succeed(['passwd', 'anna', '--rule', 'images:write=ci-*'], { env: ownerEnv(node), input: `${PASSWORD}\n` });
    assert.match(await node.output(['user', 'ls'], { env: ownerEnv(node) }), /anna\s+limited,images:write=ci-\*/);
    const logIn = (more) => node.call('POST', '/api/v1/session', { json: { user: 'anna', password: PASSWORD, ...more } });
    const cookie = (await logIn({ new_password: PASSWORD })).headers.get('set-cookie').split(';')[0];
    const logins = [{ cookie, ...PAGE }, bearer((await logIn({ machine: 'laptop' })).body.token)]
      .map((headers) => client(node, headers));
    for (const call of logins) {
      assert.deepEqual((await call('GET', '/session')).body.rules, ['images:write=ci-*']);
      assert.equal(await statusOf(call('PATCH', '/images/ci-a/1', { json: { os: 'linux' } })), 200);
      assert.equal(await statusOf(call('GET', '/images/prod/1')), 403);
      assert.equal(await statusOf(call('PUT', '/users/anna', { json: { rules: [] } })), 403);
      assert.doesNotMatch(JSON.stringify((await call('GET', '/events?since=0&wait=0')).body), /"prod"/);
    }
    assert.equal(await statusOf(client(node, { cookie })('DELETE', '/images/ci-a/1')), 403);
    await admin(node, 'PUT', '/users/anna', { json: { rules: [] } });
    for (const call of logins) assert.equal(await statusOf(call('GET', '/images/ci-a/1')), 401);
  });

  await t.test('an empty value never widens a right', async () => {
    const options = { env: ownerEnv(node), input: `${PASSWORD}\n` };
    const lists = async () => Promise.all(['/users', '/tokens', '/cluster/invitations'].map(async (path) =>
      (await admin(node, 'GET', path)).items.map((item) => ({ ...item, used: null }))));
    const before = await lists();
    for (const command of [['token', 'new', 'x'], ['token', 'new', 'x', '--scope', 'admin'], ['passwd', 'ben'], ['passwd', 'anna']]) {
      for (const rule of [['--rule', ''], ['--rule', ' \t'], ['--rule', ','], ['--rule=', '--rule=']])
        await node.fails([...command, ...rule], code.usage, /--rule is empty/, options);
    }
    for (const [message, ...args] of [[/scope/, 'token', 'new', 'x', '--scope', ''], [/scope/, 'token', 'new', 'x', '--scope', ','],
      [/--days/, 'token', 'new', 'x', '--days', ''], [/PATTERN/, 'token', 'new', 'x', '--rule', 'images:write='],
      [/role/, 'passwd', 'ben', '--role', ''], [/--expires/, 'cluster', 'invite', '--expires', '']])
      await node.fails(args, code.usage, message, options);
    const call = client(node, asOwner(node).headers);
    for (const json of [{ rules: [] }, { rules: [''] }, { rules: '' }, { role: '' }])
      assert.equal(await statusOf(call('PUT', '/users/ben', { json: { password: PASSWORD, ...json } })), 400);
    for (const json of [{}, { scopes: [], rules: [] }, { scopes: [''] }, { scopes: ['viewer'], expires_s: 0 }, { scopes: ['viewer'], expires_s: '' }])
      assert.equal(await statusOf(call('POST', '/tokens', { json: { name: 'x', ...json } })), 400);
    assert.deepEqual(await lists(), before);
  });

  await t.test('a new password keeps the rules, and --role alone removes them', async () => {
    const rightsAfter = async (...flags) => {
      await node.succeed(['passwd', 'ben', ...flags], { env: ownerEnv(node), input: `${PASSWORD}\n` });
      const { role, rules } = await admin(node, 'GET', '/users/ben');
      return [role, ...rules];
    };
    assert.deepEqual(await rightsAfter('--role', 'viewer', '--rule', 'images:write=ci-*'), ['viewer', 'images:write=ci-*']);
    assert.deepEqual(await rightsAfter(), ['viewer', 'images:write=ci-*']);
    assert.deepEqual(await rightsAfter('--role', 'viewer'), ['viewer']);
  });

  await t.test('a download that a member refuses is a 403, and both nodes audit it', async () => {
    const { hash } = await admin(node, 'POST', '/blobs', { body: randomBytes(100_000) });
    await admin(node, 'PUT', '/access', { json: { peers: [node.id] } });
    const { status, body } = await other.call('POST', '/api/v1/transfers?wait=20', { json: { hash, peers: [node.peer] } });
    assert.deepEqual([status, body.code], [403, 'peer_denied'], body.detail);
    await untilRefusal(node, `name=${other.id}`);
    await untilRefusal(other, 'action=startTransfer');
  });
});
