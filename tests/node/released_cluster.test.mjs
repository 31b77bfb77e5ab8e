// The data of a released cluster open completely. Member c was killed, and the others were
// stopped. The ports are fixed, because members, invitations and a service have stored them.

import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, readlinkSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';

import { code } from './lib/cli.mjs';
import { clusterOf, startNode, untilLinked } from './lib/cluster.mjs';
import { noise, sha256 } from './lib/content.mjs';
import { digest } from './lib/origin.mjs';
import { asOwner, releasedData, unpackReleased } from './lib/released.mjs';
import { scoped, tempDir } from './lib/scope.mjs';
import { uploadFiles } from './lib/uploads.mjs';
import { until } from './lib/wait.mjs';

const NAMES = ['a', 'b', 'c', 'd', 'e']; // in the order of `ids`
const WEB_PORT = 9100; // the service, and the origin of the imported image

const readText = (...path) => readFileSync(join(...path), 'utf8');
const get = (node, path) => node.api('GET', path, asOwner(node));
const isValid = ({ expires }) => Date.parse(expires) > Date.now();

async function startMember(scope, top, name, stored) {
  const node = await startNode(scope, {
    name, dir: join(top, name), listen: `127.0.0.1:${9001 + NAMES.indexOf(name)}`,
    discovery: ['exchange'], args: [`--import.allowed_hosts=127.0.0.1:${WEB_PORT}`, ...stored.args?.[name] ?? []],
  });
  node.cliOptions = { env: { FIRN_DATA_DIR: node.dir } }; // b has a password
  return node;
}

/** `actual` without the fields and the objects of lists that `expected` does not have.
 * A missing field counts as null. */
function restrict(actual, expected) {
  if (typeof expected?.[0] === 'object') {
    return expected.filter((item) =>
      actual?.some((other) => isDeepStrictEqual(restrict(other, item), item)));
  }
  if (expected?.constructor !== Object || isDeepStrictEqual(expected, {})) return actual;
  return Object.fromEntries(Object.entries(expected)
    .map(([name, value]) => [name, restrict(actual?.[name] ?? null, value)]));
}

/** `responses` maps paths to what the released version returned. Later versions may add to it. */
async function checkResponses(node, responses = {}) {
  for (const [path, expected] of Object.entries(responses)) {
    const { body } = await node.call('GET', `/api/v1${path}`, asOwner(node));
    assert.deepEqual({ [path]: restrict(body, expected) }, { [path]: expected });
  }
}

/** The same for responses that depend on the reports of other nodes. */
async function untilResponses(node, responses) {
  let difference;
  await until('the responses match', () => checkResponses(node, responses).then(() => true, (error) => {
    difference = error;
  })).catch(() => assert.fail(difference));
}

async function checkAlone(node, name, stored) {
  assert.equal(node.id, stored.ids[NAMES.indexOf(name)]);
  await checkResponses(node, stored.alone?.[name]);
  if (stored.blobs[name].length > 0) await node.succeed(['verify', ...stored.blobs[name]]);
  for (const hash of stored.blobs[name]) {
    // checkFiles() reads the large images.
    if ((await get(node, `/blobs/${hash}/status`)).size > 4 << 20) continue;
    const input = await get(node, `/blobs/${hash}`);
    assert.equal(execFileSync('b3sum', ['--no-names'], { input, encoding: 'utf8' }).trim(), hash);
  }
}

async function checkKeys({ a, b, c }, stored) {
  for (const node of [a, b, c]) {
    await until('a key can be written', async () =>
      (await node.cli(['kv', 'set', 'written', node.id])).code === code.ok);
    for (const [key, value] of Object.entries(stored.keys))
      assert.equal(await node.output(['kv', 'get', key]), value);
  }
}

async function checkFiles(members, stored, out) {
  for (const [name, commands] of Object.entries(stored.downloads))
    for (const args of commands) await members[name].succeed(args, { cwd: out });
  for (const [path, sum] of Object.entries(stored.files))
    assert.equal(await sha256(join(out, path)), sum, path);
  for (const [path, attributes] of Object.entries(stored.attributes ?? {}))
    assert.deepEqual(restrict(statSync(join(out, path)), attributes), attributes, path);
}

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

/** Starts the cluster twice. Before each start, every member runs alone, so that no peer can
 * repair its data. `checkMore` receives { t, out, isRestart } and the members by their names. */
async function checkCluster(parent, top, stored, checkMore) {
  const names = NAMES.slice(0, stored.ids.length);
  for (const isRestart of [false, true]) {
    await parent.test(isRestart ? 'after a restart' : 'at the first start', async (t) => {
      for (const name of names)
        await scoped(async (scope) => checkAlone(await startMember(scope, top, name, stored), name, stored));

      const members = Object.fromEntries(await Promise.all(
        names.map(async (name) => [name, await startMember(t, top, name, stored)])));
      const { a, b, c, ...consumers } = members;
      await untilLinked(a, c, ...Object.values(consumers));
      await until('b is linked', async () => await a.isLinkedTo(b.id) && c.isLinkedTo(b.id));
      const cluster = await clusterOf(a);
      assert.equal(cluster.name, 'released');
      assert.deepEqual(cluster.members.map(({ id }) => id), [...stored.ids].sort());
      await checkKeys(members, stored);
      for (const name of names) await checkResponses(members[name], stored.together?.[name]);
      const out = tempDir(t);
      await checkFiles(members, stored, out);
      await until('the cluster uses the highest feature level', async () => {
        const level = (await clusterOf(c)).feature_level;
        return level.current === level.supported;
      });
      for (const name of names) await untilResponses(members[name], stored.eventually?.[name]);
      await checkMore({ t, ...members, out, isRestart });
    });
  }
}

test('a cluster of 0.2.0 has all its data, before and after its level rises', async (t) => {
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

test('a cluster of 0.3.0 has all its data', async (t) => {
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

// b, c and d trust ci.key. They must keep refusing the unsigned debian:3 and revision 3 of nginx,
// and a replayed move of debian:stable; data.json has their responses.
test('a cluster of 0.4.0 has all its data', async (t) => {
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
  });
});

/** The owner of reports was restored, that of drafts has removed a version, and that of home could not read a folder. */
async function checkMirrors({ c }, cwd) {
  for (const [name, succeeds, files] of [
    ['reports', false, { 'month-1': true }],
    ['drafts', true, { 'month-0': true, 'month-1': false }],
    ['home', true, { 'closed/kept': true, dropped: false }],
  ]) {
    const done = await c.cli(['get', '--delete', name, '-o', 'mirror'], { cwd });
    assert.equal(done.code === code.ok, succeeds, `${name}: ${done.err}`);
    for (const [path, exists] of Object.entries(files))
      assert.equal(existsSync(join(cwd, 'mirror', name, path)), exists, path);
  }
}

/** The stored rules deliver further versions to d and e. */
async function continueImageRollouts({ a, d, e }, cwd) {
  const hostsWith = async (version) => (await Promise.all([d, e].map((node) => get(node, `/images/${version}`))))
    .filter(({ state }) => state === 'complete').length;
  for (const node of [d, e]) await node.succeed(['prune']);
  assert.deepEqual(await Promise.all(['web/1', 'web/2', 'next/2', 'held/2'].map(hostsWith)), [2, 2, 2, 0]);
  await a.addImage('later:1');
  for (const [version, ...args] of [
    ['web/3', 'promote', 'web:3', 'stable', '--sign', 'ci.key'], ['next/2', 'promote', 'next:2', 'stable'],
    ['held/2', 'rollout', 'held:stable', '--resume'], ['later/1', 'promote', 'later:1', 'stable'],
  ]) {
    await a.succeed(['images', ...args, '--wait'], { cwd });
    assert.equal(await hostsWith(version), 2, version);
  }
  assert.equal((await get(a, '/images/next/stable/rollout')).preloading, false);
}

const UNSHARE_MOUNTS = process.getuid() === 0 ? '-m' : '-rm';

/** A follower is known by its absolute path, so this client finds `top` at /media, where the data was written. */
function clientAtMedia(top) {
  const path = join(top, 'firn');
  const script = `mount --bind ${top} /media && cd /media/client && exec /proc/self/fd/3 "$@"`;
  writeFileSync(path, `#!/bin/sh\nexec unshare ${UNSHARE_MOUNTS} sh -c '${script}' sh "$@" 3<"$FIRN"\n`, { mode: 0o755 });
  return path;
}

/** Revision 2 of each configuration has reached d. A service is down with revision N while the file NAME-NODE.N.bad exists. */
async function continueStages(scope, { a, d, e }, top, publisher) {
  const [cwd, client] = [join(top, 'client'), clientAtMedia(top)];
  const loaded = (name) => ['d', 'e'].map((host) => readText(cwd, `${name}-${host}.reloads`).replaceAll('\n', ''));
  function follow(name, ...flags) {
    for (const [id, node] of [[`${name}-d`, d], [`${name}-e`, e]]) {
      const child = node.spawn(['follow', name, `applied/${id}`, ...flags, '--exec', `echo $FIRN_FOLLOW_REVISION >>${id}.reloads`,
        '--health', `! test -e ${id}.$FIRN_FOLLOW_REVISION.bad`], { client });
      scope.after(() => child.kill('SIGKILL'));
    }
  }
  rmSync(join(cwd, 'halted-e.2.bad'));
  writeFileSync(join(cwd, 'running-d.2.bad'), '');
  follow('paused');
  follow('halted', '--publisher', publisher);
  follow('running');
  await Promise.all(['paused', 'halted'].map((name) => a.succeed(['publish', '--resume', name, '--wait'])));
  await untilResponses(a, { '/configs/running/rollout': { state: 'failed' } });
  await until('the follower on trial has returned', () => loaded('running')[0] === '121');
  assert.deepEqual(['paused', 'halted', 'running'].map(loaded), [['12', '12'], ['12', '1212'], ['121', '1']]);
}

// d and e are consumers, and the targets of the rollouts. Their followers were killed.
test('a cluster of 0.5.0 has all its data, and continues its rollouts', async (t) => {
  const top = unpackReleased(tempDir(t), '0.5.0', 'cluster');
  const stored = releasedData('0.5.0');
  const cwd = join(top, 'client');
  await scoped(async (scope) => checkAlone(await startMember(scope, join(top, 'backup'), 'e', stored), 'e', stored));
  await checkCluster(t, top, stored, async (start) => {
    const { a, b, d } = start;
    await checkMirrors(start, cwd);
    if (!start.isRestart) return;

    await continueImageRollouts(start, cwd);
    assert.equal(await a.quiet('images', 'keep', 'base', '--last', '1', '--dry-run'), 'base:2', 'a moved overlay keeps base:1');
    // d accepts only a counter above the stored one, which lies in the future.
    await b.succeed(['images', 'promote', 'web:2', 'ahead', '--sign', 'ci.key'], { cwd });
    await untilResponses(d, { '/images/web/ahead': { version: '2' } });
    // Revision 3 was abandoned, and all followers rejected revision 4.
    assert.equal(JSON.parse(await a.output(['publish', '--rollback', 'settled', '--json'])).rollback_of, 2);
    await start.t.test('the followers continue their stages',
      { skip: spawnSync('unshare', [UNSHARE_MOUNTS, 'true']).status !== 0 && 'needs a mount namespace' },
      () => scoped((scope) => continueStages(scope, start, top, stored.publisher)));
  });
});
