// The data of clusters of 0.2.0 to 0.4.0 open completely.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readlinkSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';

import { code } from './lib/cli.mjs';
import { clusterOf, startNode, untilVoters } from './lib/cluster.mjs';
import { noise } from './lib/content.mjs';
import { lacking } from './lib/installed.mjs';
import { callKey } from './lib/kv.mjs';
import { digest } from './lib/origin.mjs';
import { asOwner, releasedData, unpackReleased } from './lib/released.mjs';
import { scoped, tempDir } from './lib/scope.mjs';
import { checkCluster, get, readText, restrict, startMember, untilResponses, WEB_PORT } from './lib/stored_cluster.mjs';
import { uploadFiles } from './lib/uploads.mjs';
import { STEP_MS, until } from './lib/wait.mjs';

const BULK_MS = 4 * STEP_MS; // for 64 MiB of keys

const isValid = ({ expires }) => Date.parse(expires) > Date.now();

/** The clusters of 0.2.0 and 0.3.0 have these in common. */
async function checkBasics({ a, b, c, out }, stored) {
  for (const node of [a, b, c]) {
    assert.equal(await node.output(['docs', 'get', 'cluster-config', 'motd']), 'hello');
    await until('the shared setting applies', async () =>
      (await get(node, '/limits')).upload_bytes_per_s === 77 << 20);
  }
  assert.deepEqual((await a.quiet('kv', 'ls', 'many/')).split('\n'),
    Array.from({ length: 300 }, (_, i) => `many/${i}`)
      .filter((key) => !key.match(stored.deleted_keys)).sort());
  assert.ok(statSync(join(out, 'folder/bin/run')).mode & 0o100);
  assert.equal(readlinkSync(join(out, 'folder/link')), 'readme.txt');
  assert.ok(statSync(join(out, 'folder/nothing')).isDirectory());
  assert.match(await c.output(['images', 'ls', '--os', 'linux', '--label', 'team=web']),
    /debian/);
}

/** The token may read `path`, and no files. */
async function checkLogins(node, { token, path, users, password }) {
  const status = async (...call) => (await node.call(...call)).status;
  const headers = { authorization: `Bearer ${token}` };
  assert.equal(await status('GET', path, { headers }), 200);
  assert.equal(await status('GET', '/api/v1/blobs', { headers }), 403);
  assert.equal(await status('GET', '/api/v1/blobs'), 401);
  for (const user of users) await node.api('POST', '/session', { json: { user, password } });
}

test('a cluster of 0.2.0 has all its data', { skip: lacking('b3sum') }, async (t) => {
  const top = unpackReleased(tempDir(t), '0.2.0', 'cluster');
  const stored = releasedData('0.2.0');
  await checkCluster(t, top, stored, async (start) => {
    const { b } = start;
    await checkBasics(start, stored);
    await checkLogins(b,
      { token: readText(top, 'scraper'), path: '/metrics', users: ['admin'], password: stored.password });
    assert.match(await b.output(['audit']), /prometheus/);
  });
});

/** A hash of the names, values and revisions of the keys below f/, in the node's own copy. */
async function hashOfKeys(node) {
  const hash = createHash('sha256');
  for (let cursor = ''; cursor !== null;) {
    const page = await node.api('GET', `/cluster/kv?prefix=f/&consistency=local&limit=1000${cursor}`);
    for (const { key, value, revision } of page.items) hash.update(JSON.stringify([key, value, revision]));
    cursor = page.next && `&cursor=${encodeURIComponent(page.next)}`;
  }
  return hash.digest('hex');
}

// All members were killed. a and b have a Raft snapshot, which c needs because it has only the first ten keys.
// Their logs end with commands that the full store has refused, among them a shared setting.
test('a full key store of 0.2.0 is complete, and gains the reserve', (t) => scoped(async (scope) => {
  const top = unpackReleased(tempDir(scope), '0.2.0', 'full-keys');
  const stored = releasedData('0.2.0');
  assert.ok(readdirSync(join(top, 'a/raft')).some((name) => name.startsWith('snapshot')));
  const nodes = await Promise.all([...'abc'].map((name) => startMember(scope, top, name, stored)));
  const [, b, c] = nodes;
  const untilComplete = (node, query) => until('the node has the last key',
    async () => (await callKey(node, 'GET', stored.full.last_key, { query })).status === 200, BULK_MS);
  // While the leader sends the snapshot, it may be too busy for a list.
  for (const node of nodes) await untilComplete(node, '?consistency=local');
  await untilVoters(nodes, 3);
  for (const node of nodes) assert.equal(await hashOfKeys(node), stored.full.sha256);
  assert.deepEqual((await b.api('GET', '/cluster/settings')).items, [], 'a refused command stays refused');

  assert.equal((await callKey(c, 'PUT', 'more', { body: 'x'.repeat(99) })).code, 'kv_full');
  await c.succeed(['config', 'set', '--all', 'limits.upload=70MiB']);
  await b.succeed(['images', 'promote', 'debian:12', 'stable']);

  await t.test('a recovery keeps the keys in the reserve too', async () => {
    // The other two members are a majority, so c may not have received the setting yet.
    await until('c has the setting', async () => (await c.api('GET', '/limits')).upload_bytes_per_s === 70 << 20);
    for (const node of nodes) await node.kill9();
    await c.restart();
    await until('the recovery starts', async () => (await c.call('POST', '/api/v1/cluster/recover')).status === 204);
    await untilComplete(c);
    assert.equal(await hashOfKeys(c), stored.full.sha256);
    assert.equal((await c.api('GET', '/cluster/settings')).items.length, 1);
  });
}));

async function checkImages({ a, b, c, out, isRestart }, stored) {
  const { hash } = await get(a, '/images/debian/1.1');
  for (const node of [a, b, c])
    assert.ok((await get(node, `/blobs/${hash}/status`)).allocated_bytes < 3 << 20, 'it is sparse');
  assert.ok(statSync(join(out, 'latest')).blocks * 512 < 4 << 20, 'the download is sparse');
  assert.notEqual((await get(c, `/cluster/members/${b.id}/drain`)).state, 'none');
  // The origin no longer has the image. A node ignores the record of an import from the future.
  // This comes last, because an import measures allocated_size again, on this file system.
  const { url, checksum } = stored.together.c['/images/imported/1'].origin;
  if (isRestart && Date.now() / 1000 > stored.made + 600)
    await c.succeed(['images', 'add', 'imported:1', url, '--checksum', checksum]);
}

async function checkConfigurations({ a, b, c, isRestart }, stored, cwd) {
  for (const [i, text] of stored.revisions.entries()) {
    const input = await get(b, `/configs/nginx/content?format=tar&revision=${i + 1}`);
    const extract = (path) => execFileSync('tar', ['-xOf', '-', path], { input });
    assert.equal(String(extract('gzip.conf')), text);
    assert.equal(digest(extract('sites/default')), stored.site);
  }
  const follow = () => c.succeed(
    ['follow', 'nginx', 'applied', '--once', '--exec', 'echo $FIRN_FOLLOW_REVISION >>reloads'], { cwd });
  await follow();
  assert.equal(readText(cwd, 'reloads'), stored.reloads, 'the follower knows its revision');
  if (!isRestart) return;
  // Without its state, the follower would take its own files for local edits.
  await a.succeed(['publish', '--rollback', 'nginx', '1']);
  await until('c has the rollback', async () => (await get(c, '/configs/nginx')).revision === 5);
  await follow();
  assert.equal(readText(cwd, 'applied/gzip.conf'), stored.revisions[0]);
}

/** The first start sends another part, and the second the rest. */
async function checkUpload(node, { path, length, offset, sha256: sum, result }, isRestart) {
  const rest = noise(length - offset);
  const [begin, end] = isRestart ? [100_000, rest.length] : [0, 100_000];
  assert.equal((await get(node, path)).offset, offset + begin);
  await node.api('PATCH', path, { body: rest.subarray(begin, end), headers: {
    'tus-resumable': '1.0.0', 'content-type': 'application/offset+octet-stream',
    'upload-offset': offset + begin,
  } });
  if (!isRestart) return;
  const content = await node.getBytes((await get(node, result)).hash);
  assert.equal(digest(content.subarray(0, offset)), sum);
  assert.ok(content.subarray(offset).equals(rest));
}

/** The share and the invitations must work until they expire, and be refused afterwards. */
async function checkAdmission({ t, a, b, c, out, isRestart }, stored, secrets) {
  const { share, unshared, invitations } = stored;
  const admits = (name) => name !== 'revoked' && isValid(invitations[name]);
  const lists = async (node, path, item) => restrict((await get(node, path)).items, [item]).length > 0;
  assert.equal(await lists(c, '/shares', share), isValid(share));
  for (const [name, invitation] of Object.entries(invitations))
    assert.equal(await lists(b, '/cluster/invitations', invitation), admits(name), name);
  const outsider = await startNode(t);
  const downloads = async (hash) =>
    (await outsider.cli(['get', hash, '--peer', c.peer, '-o', join(out, hash)])).code === code.ok;
  assert.deepEqual([await downloads(share.id), await downloads(unshared)], [isValid(share), false]);
  if (!isRestart) return;

  for (const [name, { ephemeral }] of Object.entries(invitations)) {
    const node = await startNode(t, { name });
    const joined = await node.cli(['cluster', 'join', secrets[name]]);
    assert.equal(joined.code === code.ok, admits(name), `${name}: ${joined.err}`);
    if (!admits(name)) continue;
    const { role } = await until('a lists the new member', async () =>
      (await clusterOf(a)).members.find(({ id }) => id === node.id));
    assert.equal(role === 'ephemeral', ephemeral);
  }
}

/** 0.3.0 recorded no moves, so only a later one can be rolled back. */
async function checkChannelWithoutHistory({ a }) {
  const rollback = ['images', 'rollback', 'debian:stable'];
  await a.fails(rollback, code.failed, /no recorded previous version/);
  await a.succeed(['images', 'promote', 'debian:1.2', 'stable']);
  await a.succeed(rollback);
  assert.equal((await get(a, '/images/debian/stable')).version, '1.1');
}

test('a cluster of 0.3.0 has all its data', { skip: lacking('b3sum') }, async (t) => {
  const top = unpackReleased(tempDir(t), '0.3.0', 'cluster');
  const stored = releasedData('0.3.0');
  const secrets = JSON.parse(readText(top, 'secrets.json'));
  // On any date and machine, the uploads expire tomorrow and were written before a reboot.
  for (const path of ['a', 'b', 'c'].flatMap((name) => uploadFiles({ dir: join(top, name) }, '.json'))) {
    writeFileSync(path,
      JSON.stringify({ ...JSON.parse(readText(path)), expires_ms: Date.now() + 86_400_000, boot: '' }));
  }
  const web = createServer((req, res) => res.end(`service ${req.url}`)).unref();
  await once(web.listen(WEB_PORT, '127.0.0.1'), 'listening');

  await checkCluster(t, top, stored, async (start) => {
    const { b, isRestart } = start;
    await checkBasics(start, stored);
    await checkLogins(b,
      { token: secrets.token, path: '/api/v1/configs', users: ['admin', 'anna'], password: stored.password });
    await until('b can call the service of c', async () => String(
      (await b.call('GET', '/api/v1/services/inventory/call/hosts', asOwner(b))).body) === 'service /hosts');
    await checkImages(start, stored);
    await checkConfigurations(start, stored, join(top, 'follower'));
    for (const upload of stored.uploads) await checkUpload(start[upload.member], upload, isRestart);
    await checkAdmission(start, stored, secrets);
    if (isRestart) await checkChannelWithoutHistory(start);
  });
});

/** The token and the user anna may use only the names in their rules. */
async function checkNameRules(node, { token, password }) {
  const session = await node.call('POST', '/api/v1/session', { json: { user: 'anna', password } });
  const anna = { cookie: session.headers.get('set-cookie').split(';')[0] };
  const builds = { authorization: `Bearer ${token}` };
  for (const [headers, path, status] of [
    [anna, '/images/plain/1', 200], [anna, '/images/web/1', 403],
    [builds, '/cluster/kv/ci/released', 200], [builds, '/cluster/kv/written', 403],
    [builds, '/images/plain/1', 403], [builds, '/configs/ci-conf', 404], [builds, '/configs/nginx', 403],
  ]) assert.equal((await node.call('GET', `/api/v1${path}`, { headers })).status, status, path);
}

/** d has joined as a consumer, and e was demoted. The invitation must work until it expires. */
async function checkConsumers({ t, a, d, e, isRestart }, stored, invitation) {
  for (const node of [d, e]) {
    assert.equal(await node.output(['kv', 'get', 'ci/released']), stored.keys['ci/released']);
    await node.fails(['kv', 'set', 'written', 'no'], code.failed, /consumer/);
    assert.match(await node.output(['config', 'ls']), /^store\.eviction\tfifo/m);
  }
  if (!isRestart) return;
  const node = await startNode(t);
  const joined = await node.cli(['cluster', 'join', invitation]);
  assert.equal(joined.code === code.ok, isValid({ expires: stored.invitation_expires }), joined.err);
  if (joined.code !== code.ok) return;
  await until('a lists another consumer', async () =>
    (await clusterOf(a)).members.find(({ id }) => id === node.id)?.consumer);
}

/** Overlays, a pin and the history of a channel keep their versions. */
async function checkRetention({ a, c, isRestart }, { removed_base: base }) {
  await until('a knows all overlays', async () =>
    await a.quiet('images', 'keep', 'plain', '--last', '1', '--dry-run') === 'plain:3');
  // A prune deletes cached files that the second start still expects.
  if (isRestart) await c.succeed(['prune']);
  assert.equal(digest(await get(c, `/images/debian/0/disk?hash=${base.hash}`)), base.sha256);
  assert.equal((await get(c, '/images/debian/1')).state, 'complete');
}

/** Each follower continues from its state. The command records the revisions for which it has run. */
async function checkFollowers({ a, b, c, d, isRestart }, cwd) {
  const follow = async (node, name, ...flags) => [
    (await node.cli(['follow', name, `applied/${name}`, '--once', ...flags,
      '--exec', `echo $FIRN_FOLLOW_REVISION >>${name}.reloads`], { cwd })).code,
    readText(cwd, 'applied', name, 'number'), readText(cwd, `${name}.reloads`)];
  // Revision 3 of motd repeats the signature of revision 1. Only the stored key and counter reveal that.
  assert.deepEqual(await follow(a, 'motd'), [code.failed, '2\n', '1\n2\n']);
  assert.deepEqual(await follow(c, 'retried'), [code.ok, '1\n', '1\n']);
  assert.deepEqual(await follow(d, 'watched', '--in-place', '--links'), [code.ok, '2\n', '1\n2\n']);
  if (!isRestart) return;

  const { ino } = statSync(join(cwd, 'applied/watched'));
  for (const [node, name, ...flags] of [[a, 'motd', '--sign', 'ci.key'], [d, 'watched', '--links']]) {
    writeFileSync(join(cwd, 'source', name, 'number'), 'next\n');
    const { revision } = JSON.parse(await b.output(['publish', '--json', name, `source/${name}`, ...flags], { cwd }));
    await until('the revision has arrived', async () => (await get(node, `/configs/${name}`)).revision === revision);
  }
  assert.deepEqual(await follow(a, 'motd'), [code.ok, 'next\n', '1\n2\n4\n']);
  assert.deepEqual(await follow(d, 'watched', '--in-place', '--links'), [code.ok, 'next\n', '1\n2\n3\n']);
  assert.equal(statSync(join(cwd, 'applied/watched')).ino, ino);
}

/** New changes build on the stored counter, history and policy. */
async function checkChanges({ a, b, c, d }, cwd) {
  await b.succeed(['images', 'promote', 'debian:1', 'stable', '--sign', 'ci.key'], { cwd });
  await b.succeed(['images', 'rollback', 'plain:testing']);
  await a.addImage('plain:6');
  for (const [node, path, expected] of [
    [d, 'debian/stable', { version: '1' }], [d, 'plain/testing', { version: '4' }],
    [b, 'plain/6', { state: 'complete' }], [c, 'plain/6', { state: 'complete' }],
  ]) await untilResponses(node, { [`/images/${path}`]: expected });
}

/** The channel gets its hash from the stored history, so it never passes to other content of its version. */
async function checkChannelBinding({ a }) {
  const { hash } = await get(a, '/images/web/1');
  const other = await a.addBytes(Buffer.from('untested'));
  const entryOf = (content) => `/docs/image-catalogue/entries/${encodeURIComponent(`image/web/1/${content}/`)}`;
  // The earlier content wins a conflict, unless the later one was promoted.
  await a.api('PUT', entryOf(other.hash), { json: { size: other.size, format: 'raw', added: '2000-01-01T00:00:00.000Z' } });
  await untilResponses(a, { '/images/web/1': { conflict: true }, '/images/web/stable': { hash } });
  await a.api('DELETE', entryOf(hash));
  await untilResponses(a, { '/images/web/stable/content': { code: 'channel_unresolved' } });
}

// b, c and d trust ci.key. They must keep refusing the unsigned debian:3 and revision 3 of nginx,
// and a replayed move of debian:stable; data.json has their responses.
test('a cluster of 0.4.0 has all its data', { skip: lacking('b3sum') }, async (t) => {
  const top = unpackReleased(tempDir(t), '0.4.0', 'cluster');
  const stored = releasedData('0.4.0');
  const { token, invitation } = JSON.parse(readText(top, 'secrets.json'));
  const client = join(top, 'client');
  await checkCluster(t, top, stored, async (start) => {
    await checkNameRules(start.b, { token, password: stored.password });
    await checkRetention(start, stored);
    await checkFollowers(start, client);
    if (start.isRestart) await checkChanges(start, client);
    await checkConsumers(start, stored, invitation);
    if (start.isRestart) await checkChannelBinding(start);
  });
});
