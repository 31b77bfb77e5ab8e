// The data of clusters of 0.5.0 and later open completely, and their rollouts continue.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, lstatSync, mkdtempSync, readdirSync, readFileSync, readlinkSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { gunzipSync } from 'node:zlib';

import { code, lines, succeed } from './lib/cli.mjs';
import { startNode } from './lib/cluster.mjs';
import { lacking } from './lib/installed.mjs';
import { readBlobTicket } from './lib/iroh_wire.mjs';
import { asOwner, clientAtMedia, clockAt, mountsMissing, releasedData, unpackReleased, UNSHARE_MOUNTS } from './lib/released.mjs';
import { scoped, tempDir } from './lib/scope.mjs';
import { listen } from './lib/server.mjs';
import { b3sum, checkAlone, checkCluster, checkResponses, get, readText, startMember, untilResponses } from './lib/stored_cluster.mjs';
import { until, untilEqual } from './lib/wait.mjs';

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

const WITH_MOUNTS = { skip: lacking('b3sum') || mountsMissing() };

/** The followers of d and e. A service is down with revision N while the file NAME-NODE.N.bad exists. */
function storedFollowers(scope, { d, e }, top) {
  const [cwd, client] = [join(top, 'client'), clientAtMedia(top)];
  const loaded = (name) => ['d', 'e'].map((host) => readText(cwd, `${name}-${host}.reloads`).replaceAll('\n', ''));
  function follow(name, ...flags) {
    for (const [id, node] of [[`${name}-d`, d], [`${name}-e`, e]]) {
      const child = node.spawn(['follow', name, `applied/${id}`, ...flags, '--exec', `echo $FIRN_FOLLOW_REVISION >>${id}.reloads`,
        '--health', `! test -e ${id}.$FIRN_FOLLOW_REVISION.bad`], { client });
      scope.after(() => child.kill('SIGKILL'));
    }
  }
  return { cwd, loaded, follow };
}

/** Revision 2 of each configuration has reached d. */
async function continueStages(scope, { a, d, e }, top, publisher) {
  const { cwd, loaded, follow } = storedFollowers(scope, { d, e }, top);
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
test('a cluster of 0.5.0 has all its data, and continues its rollouts', { skip: lacking('b3sum') }, async (t) => {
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
    await start.t.test('the followers continue their stages', WITH_MOUNTS,
      () => scoped((scope) => continueStages(scope, start, top, stored.publisher)));
  });
});

/** While c was dead, the token "missed" was revoked, and the user "second" got a new password. */
async function checkClusterLogins({ a, b, c, d }, stored, cwd) {
  const status = async (node, token, path = '/api/v1/images/web/1') => (await node.call('GET', path,
    { headers: { authorization: `Bearer ${readText(cwd, `${token}.token`)}` } })).status;
  for (const node of [a, b, c]) {
    await until('the revocation has arrived', async () => await status(node, 'missed').catch(() => 0) === 401);
    for (const [expected, ...request] of [[200, 'ci'], [200, 'narrow'], [403, 'narrow', '/api/v1/images/next/1'], [401, 'revoked']])
      assert.equal(await status(node, ...request), expected, String(request));
  }
  assert.deepEqual([await status(d, 'metrics', '/metrics'), await status(d, 'ci')], [200, 401]);
  assert.deepEqual([await status(b, 'early'), await status(a, 'early')], [200, 401], 'a token of one node');
  const logIn = async (password) => (await c.call('POST', '/api/v1/session', { json: { user: 'second', password } })).status;
  await until('c has the new password', async () => await logIn(stored.password) < 300);
  assert.equal(await logIn(stored.former_password), 401);
}

/** The paused release tolerates the dead f. In "edited", a file of d has a local change. */
async function continueReleases(scope, { a, d, e }, top) {
  const { cwd, loaded, follow } = storedFollowers(scope, { d, e }, top);
  for (const name of ['halted-e.2.bad', 'down-d.2.bad']) rmSync(join(cwd, name));
  writeFileSync(join(cwd, 'trial-d.2.bad'), '');
  for (const name of ['edited', 'paused', 'halted', 'trial', 'down']) follow(name);
  await Promise.all(['paused', 'halted'].map(async (name) => {
    await untilResponses(a, { [`/configs/${name}/followers`]: { items: [d, e].map(({ id }) => ({ node: id, stopped: false })) } });
    await a.succeed(['publish', '--resume', name, '--wait']);
  }));
  await untilResponses(a, { '/configs/down/rollout': { counts: { done: 2 } } });
  await until('the follower on trial has returned', () => loaded('trial')[0] === '121');
  assert.deepEqual(['paused', 'halted', 'trial'].map(loaded), [['12', '12'], ['12', '1212'], ['121', '1']]);
  assert.equal(readText(cwd, 'applied/edited-d/number'), 'edited\n');
}

/** A new f inherits the labels of the dead one, and therefore becomes a target of the stored rule. */
async function replaceDeadHost({ t, a }, cwd) {
  const f = await startNode(t, { name: 'f', discovery: ['exchange'] });
  await f.succeed(['cluster', 'join', '--code-file', 'prepared/invitation-consumer'], { cwd });
  await untilResponses(a, { '/images/web/stable/rollout': { counts: { total: 3 }, targets: [{ node: f.id, state: 'done' }] } });
  await a.succeed(['images', 'promote', 'web:3', 'stable', '--sign', 'ci.key', '--wait'], { cwd });
  await checkResponses(a, { '/images/web/stable/rollout': { version: '3', background: true, counts: { done: 3 } } });
}

// All nodes require a login. d and e are consumers, whose followers were killed. A third consumer, f, is dead.
test('a cluster of 0.6.0 has all its data, and continues its releases', { skip: lacking('b3sum') }, async (t) => {
  const top = unpackReleased(tempDir(t), '0.6.0', 'cluster');
  const stored = releasedData('0.6.0');
  const cwd = join(top, 'client');
  await scoped(async (scope) => checkAlone(await startMember(scope, join(top, 'backup'), 'b', stored), 'b', stored));
  await checkCluster(t, top, stored, async (start) => {
    const { a, d } = start;
    await checkClusterLogins(start, stored, cwd);
    assert.equal(await d.output(['docs', 'get', 'cluster-config', 'motd']), 'hello');
    if (!start.isRestart) return;

    // Only the dead member spares the version that nothing holds.
    const plan = await a.output(['images', 'keep', 'next', '--last', '1', '--dry-run']);
    assert.deepEqual(plan.match(/^\S+(?=\tkeep\ta host that has not)/gm), ['next:0']);
    await d.succeed(['prune']);
    for (const version of ['web/1', 'web/2', 'next/1', 'next/2', 'next/3'])
      assert.equal((await get(d, `/images/${version}`)).state, 'complete', version);
    // Revision 4 has rolled back from 3 to 2.
    assert.equal(JSON.parse(await a.output(['publish', '--rollback', 'rolled', '--json'])).rollback_of, 1);
    await start.t.test('the followers continue their releases', WITH_MOUNTS,
      () => scoped((scope) => continueReleases(scope, start, top)));
    await replaceDeadHost(start, cwd);
  });
});

const RELAY_ADDRESS = '10.9.9.9'; // of the iroh relay in the settings and invitations of 0.7.0

const accepts = async (node, cwd, token) => (await node.call('GET', '/api/v1/images',
  { headers: { authorization: `Bearer ${readText(cwd, `${token}.token`)}` } }).catch(() => ({}))).status === 200;
const hasBlob = async (node, hash) => (await node.call('GET', `/api/v1/blobs/${hash}/status`, asOwner(node))).body.state === 'complete';
const valuesOf = async (node, document = 'hosts', ...flags) =>
  Object.fromEntries(lines(await node.output(['docs', 'export', document, ...flags])).map(({ key, value }) => [key, value]));
const untilWritable = (node) => until('a key can be written', async () => (await node.cli(['kv', 'set', 'written', 'again'])).code === code.ok);
const publishFile = async (node, cwd, file) => JSON.parse(await node.output(['publish', 'app', file, '--json'], { cwd })).revision;

/** Overlays have stored their paths and their host's name, and much of the data has a lifetime. */
const nodeOptionsAt = (top, unixTime) => ({
  shell: `exec unshare ${UNSHARE_MOUNTS}u sh -c 'mount --bind ${top} /media && hostname released && exec "$0" "$@"' "$0" "$@"`,
  env: clockAt(unixTime),
});

/** a and c each have the first half of a delta upload, whose hash they verify at its end. */
async function finishUploads({ a, c }, stored, cwd) {
  const body = gunzipSync(Buffer.from(stored.rest_of_uploads, 'base64'));
  for (const [name, node, result] of [['a', a, '/tags/resumed/content'], ['c', c, '/images/disk/2/disk']]) {
    await node.api('PATCH', readText(cwd, `${name}.upload`), { body, headers: { ...asOwner(node).headers,
      'tus-resumable': '1.0.0', 'upload-offset': body.length, 'content-type': 'application/offset+octet-stream' } });
    assert.ok((await get(node, result)).subarray(body.length).equals(body), result);
  }
}

/** By now, everything that was not renewed has expired. */
async function checkTwoMonthsLater(scope, top, stored) {
  const cwd = join(top, 'client');
  const [a, b, c] = await Promise.all([...'abc'].map((name) => startMember(scope, top, name, stored)));
  for (const node of [a, b, c]) await untilWritable(node);
  for (const [token, isValid] of Object.entries({ renewed: true, missed: true, local: true, expiring: false }))
    assert.equal(await accepts(c, cwd, token), isValid, token);
  await until('b has freed the deleted version', async () => !await hasBlob(b, stored.deleted_version));
  await a.succeed(['prune']);
  assert.ok(await hasBlob(a, stored.moved_base), 'the base of the moved overlay');

  const f = await startMember(scope, top, 'f', stored);
  await untilResponses(a, { '/cluster': { members: [{ id: f.id, consumer: true }] } });
  await until('the provisional token of f has ended', async () => !await accepts(f, cwd, 'early'));
  await untilResponses(b, { '/credentials': { items: [{ name: 'local' }] } });
  await b.succeed(['user', 'rm', 'anna', '--revoke']);
  assert.deepEqual([await accepts(c, cwd, 'local'), await accepts(c, cwd, 'of-ben')], [false, true]);

  await startMember(scope, top, 'e', stored);
  await until('a member reports that e is ahead', async () => (await Promise.all([a, b, c].map((node) => get(node, '/findings'))))
    .some(({ items }) => items.some((finding) => finding.code === 'keys_ahead')));
}

// The members were once recovered from snapshots. The consumer d was off when a version was deleted.
// The consumer e has a key that the members have lost, so it meets them last. f still waits to join.
test('a cluster of 0.7.0 has all its data, and continues its uploads and lifetimes', WITH_MOUNTS, async (t) => {
  const top = unpackReleased(tempDir(t), '0.7.0', 'cluster');
  const data = releasedData('0.7.0');
  const after = (seconds) => ({ ...data, nodeOptions: nodeOptionsAt(top, data.written + seconds) });
  const [stored, cwd] = [after(60), join(top, 'client')];
  execFileSync('ip', ['address', 'replace', RELAY_ADDRESS, 'dev', 'lo']);
  await scoped(async (scope) => {
    await checkResponses(await startMember(scope, top, 'e', stored), stored.alone.e);
    assert.ok(await accepts(await startMember(scope, top, 'f', stored), cwd, 'early'));
  });
  await checkCluster(t, top, stored, async (start) => {
    const { a, b, c, d } = start;
    for (const node of [a, b, c]) assert.deepEqual(await valuesOf(node), stored.document);
    await until('d has freed the deleted version', async () => !await hasBlob(d, stored.deleted_version));
    if (!start.isRestart) return;

    await finishUploads(start, stored, cwd);
    assert.equal(await publishFile(b, cwd, 'report.pdf'), 1_000_002);
    await a.succeed(['docs', 'set', 'hosts', 'host', 'fourth']);
    await until('c has the new value', async () => (await valuesOf(c)).host === 'fourth');
    assert.deepEqual(await valuesOf(c), { ...stored.document, host: 'fourth' });
    await a.succeed(['images', 'rm', 'vm:listed']);
    await untilResponses(b, { '/overlays?doubtful=true': { items: [{ version: 'listed' }, { version: 'moved' }] } });
  });
  await t.test('two months later', () => scoped((scope) => checkTwoMonthsLater(scope, top, after(60 * 86_400))));
});

const SERVICE_PORT = 9400; // of the service that d of 0.8.0 has registered
const JOBS = { 'batch/2/0': 'waiting', current: '2' };

const startGuest = (scope, top, stored) =>
  startMember(scope, top, 'g', { ...stored, nodeOptions: { ...stored.nodeOptions, listen: '127.0.0.1:9006' } });
const untilValues = (node, expected, ...args) =>
  until(`the document has ${JSON.stringify(expected)}`, async () => isDeepStrictEqual(await valuesOf(node, ...args), expected));

/** A backup has no Raft log, so the saved keys of c must suffice, including the changes that were appended to them. */
async function recoverWithoutLog(scope, data) {
  const top = unpackReleased(tempDir(scope), '0.8.0', 'cluster');
  for (const name of readdirSync(join(top, 'c/raft')))
    if (/^(metadata|open-|\d)/.test(name)) rmSync(join(top, 'c/raft', name));
  const c = await startMember(scope, top, 'c', { ...data, nodeOptions: nodeOptionsAt(top, data.written + 60) });
  await c.succeed(['cluster', 'recover', '--yes']);
  await untilWritable(c);
  for (const [key, value] of Object.entries(data.keys)) assert.equal(await c.output(['kv', 'get', key]), value);
  await c.fails(['kv', 'get', 'appended/deleted'], code.notFound, /appended\/deleted/);
}

/** The tag and the channel have moved since this client began its downloads. */
async function resumeDownloads({ a }, stored, cwd) {
  const headers = { authorization: `Bearer ${readText(cwd, 'reader.token')}`, 'user-agent': 'released', range: 'bytes=4096-' };
  for (const [path, sum] of Object.entries(stored.rest_of_downloads)) {
    const { body } = await a.call('GET', `/api/v1${path}`, { headers });
    assert.equal(body.code, 'name_moved', path);
    const [, begun] = /was \/api\/v1(\S+),/.exec(body.detail);
    assert.equal(createHash('sha256').update(await a.api('GET', begun, { headers })).digest('hex'), sum, path);
  }
}

async function repeatDiscardedChanges({ a, b, c }) {
  const [file] = readdirSync(join(b.dir, 'raft')).filter((name) => name.startsWith('discarded-'));
  for (const input of readText(b.dir, 'raft', file).trim().split('\n')) await c.succeed(['kv', 'txn'], { input });
  assert.equal(await a.output(['kv', 'get', 'lost/text']), 'say "é"');
  assert.deepEqual([...await get(a, '/cluster/kv/lost/binary')], [0, 255, 10]);
  await a.fails(['kv', 'get', 'stored/deleted'], code.notFound, /stored\/deleted/);
}

/** The guest receives the fold that it has missed, and the next value of an author that has an auxiliary. */
async function updateGuest({ t, c }, top, stored) {
  const g = await startGuest(t, top, stored);
  await g.succeed(['docs', 'sync', 'jobs']);
  await untilValues(g, JOBS, 'jobs');
  const author = readText(top, 'client/authors').split('\n')[1];
  await c.succeed(['docs', 'set', 'hosts', 'own', 'changed', '--author', author]);
  await untilValues(g, { own: 'changed', 'own/key': 'long' }, 'hosts', '--author', author);
}

/** A restart has not dropped the names of the queued and the paused download. */
async function finishWaitingDownloads({ b }, stored, cwd) {
  await b.succeed(['resume', readText(cwd, 'paused.transfer')]);
  for (const { hash, name } of stored.waiting)
    await untilResponses(b, { [`/blobs/${hash}/status`]: { state: 'complete', names: [name] } });
}

/** On a, several uploads share a pack. On c, one blob has 70 names. */
async function removeSharedContent({ a, c }, stored) {
  const [removed, kept] = [stored.packed.slice(0, 25), stored.packed.slice(25)];
  await a.succeed(['rm', '--force', ...removed]);
  for (const hash of removed) assert.ok(!await hasBlob(a, hash), hash);
  await a.succeed(['verify', ...kept]);
  for (let i = 1; i < 70; i++) await c.api('DELETE', `/blobs/${stored.copied}?name=copy-${String(i).padStart(2, '0')}.txt`, asOwner(c));
  await checkResponses(c, { [`/blobs/${stored.copied}/status`]: { state: 'complete', names: ['copy-00.txt'] } });
}

/** Three times, d has booted app:stable after a version of db. */
async function checkPrediction({ a, d }) {
  const [stable, newer] = [await a.addImage('app:4'), await a.addImage('app:5'), await a.addImage('db:4')];
  await a.succeed(['images', 'promote', 'app:4', 'stable']);
  await untilResponses(d, { '/images/app/stable': { version: '4' }, '/images/app/5': { version: '5' }, '/images/db/4': { version: '4' } });
  await d.api('GET', '/images/db/4/disk', { headers: { range: 'bytes=0-511' } });
  await until('d has prefetched app:stable', () => hasBlob(d, stable.hash));
  assert.ok(!await hasBlob(d, newer.hash));
}

async function checkDoubtsAndFoldLater(scope, top, stored) {
  const members = await Promise.all([...'abc'].map((name) => startMember(scope, top, name, stored)));
  const [a, b] = members;
  for (const node of members) await untilWritable(node);
  for (const node of members) await node.succeed(['prune']);
  for (const hash of stored.bases) assert.ok(await hasBlob(a, hash), 'the base of an overlay of e');
  await a.succeed(['docs', 'set', 'jobs', 'batch/1/7', 'again']);
  await b.succeed(['docs', 'join', await a.quiet('docs', 'share', 'jobs'), 'jobs']);
  for (const node of [a, b]) await untilValues(node, { ...JOBS, 'batch/1/7': 'again' }, 'jobs');
}

// c was once recovered alone, which discarded changes of a and b. d is a consumer. The member e had overlays, and was
// removed. g is a guest of two documents, and was off when keys were deleted and folded.
test('a cluster of 0.8.0 has all its data, and continues its downloads and documents', WITH_MOUNTS, async (t) => {
  const top = unpackReleased(tempDir(t), '0.8.0', 'cluster');
  const data = releasedData('0.8.0');
  const after = (seconds) => ({ ...data, nodeOptions: nodeOptionsAt(top, data.written + seconds) });
  const [stored, cwd] = [after(60), join(top, 'client')];
  await listen(t, createServer((request, response) => response.end(request.url)), SERVICE_PORT, '127.0.0.1');
  await t.test('without the Raft log', () => scoped((scope) => recoverWithoutLog(scope, data)));
  await scoped(async (scope) => {
    await checkResponses(await startGuest(scope, top, stored), stored.alone.g);
    // No download can end while b is alone. A slow one occupies its only slot.
    const b = await startMember(scope, top, 'b', stored);
    await checkResponses(b, { '/transfers': { items: stored.waiting } });
    await b.succeed(['cancel', readText(cwd, 'slow.transfer')]);
  });
  await checkCluster(t, top, stored, async (start) => {
    const { a, b } = start;
    await until('b can call the service of d', async () => (await b.cli(['services', 'call', '--node', 'd', 'echo', '/vms'])).out === '/vms');
    if (!start.isRestart) return;

    await resumeDownloads(start, stored, cwd);
    await repeatDiscardedChanges(start);
    await updateGuest(start, top, stored);
    await finishWaitingDownloads(start, stored, cwd);
    await removeSharedContent(start, stored);
    await checkPrediction(start);
    await a.succeed(['images', 'rm', 'vm:listed']);
    await untilResponses(b, { '/overlays?doubtful=true': { items: [{ version: 'deleted' }, { version: 'listed' }] } });
  });
  await t.test('two months later', () => scoped((scope) => checkDoubtsAndFoldLater(scope, top, after(60 * 86_400))));
});

/** The entries below `dir`, with their modes and content. Names are read as Latin-1, because some are not UTF-8. */
function treeOf(dir, prefix = '') {
  const pathOf = (name) => Buffer.from(join(dir, name), 'latin1');
  return Object.assign({}, ...readdirSync(pathOf(prefix), 'latin1').map((entry) => {
    const name = prefix + entry;
    const stat = lstatSync(pathOf(name));
    if (stat.isSymbolicLink()) return { [name]: `-> ${readlinkSync(pathOf(name))}` };
    const mode = (stat.mode & 0o777).toString(8);
    return stat.isDirectory() ? { [name]: `${mode} folder`, ...treeOf(dir, `${name}/`) }
      : { [name]: `${mode} ${b3sum(readFileSync(pathOf(name)))}` };
  }));
}

/** A fresh copy of the archive of 0.9.0, whose nodes start `seconds` after it was written. x is a new node. */
class Archive090 {
  data = releasedData('0.9.0');
  seconds = 60;

  constructor(scope) {
    this.top = unpackReleased(tempDir(scope), '0.9.0', 'cluster');
    this.cwd = join(this.top, 'client');
  }

  start(scope, names) {
    const env = { ...clockAt(this.data.written + this.seconds), TZ: 'UTC' };
    return Promise.all([...names].map(async (name) => {
      const dir = join(this.top, name);
      const node = await startNode(scope, {
        name, dir, env, listen: `127.0.0.1:${9001 + 'pqstabcx'.indexOf(name)}`, discovery: ['exchange'],
        args: [`--config=${this.cwd}/${name}.yaml`], cluster: 'st'.includes(name) ? 'released-data-secret' : '',
        cli: { env: { ...env, FIRN_DATA_DIR: dir } },
      });
      return Object.assign(node, { stored: this.data[name] });
    }));
  }

  /** `firn get` writes the file or the folder that has this hash. */
  async checkDownload(node, what, hash) {
    const out = join(mkdtempSync(join(this.top, 'out-')), 'content');
    await node.succeed(['get', '-o', out, '--', what]);
    const folder = this.data.folders[hash];
    assert.deepEqual(folder ? treeOf(out) : b3sum(readFileSync(out)), folder ?? hash, what);
  }

  /** The prune comes first, because a read might add a hold. Replaced versions of names and tags are kept too. */
  async checkHolds(node) {
    await node.succeed(['prune']);
    for (const hash of node.stored.kept) assert.equal(b3sum(await get(node, `/blobs/${hash}`)), hash);
    for (const hash of node.stored.cached) assert.ok(!await hasBlob(node, hash), hash);
  }

  async checkAlone(node) {
    const { id, names, disks, documents, responses, latin1_names: latin1Names = {} } = node.stored;
    assert.equal(node.id, id);
    await this.checkHolds(node);
    assert.equal(node.log.includes('unclean shutdown'), id === this.data.b.id, 'only b was killed');
    await checkResponses(node, responses);
    for (const [name, hash] of Object.entries(names)) await this.checkDownload(node, name, hash);
    for (const [ref, hash] of Object.entries(disks))
      assert.equal(b3sum(await get(node, `/images/${ref.replace(':', '/')}/content`)), hash, ref);
    for (const [name, expected] of Object.entries(documents)) {
      const values = {};
      for (const { key } of (await get(node, `/docs/${name}/entries`)).items)
        values[key] = b3sum(await get(node, `/docs/${name}/entries/${encodeURIComponent(key)}`));
      assert.deepEqual(values, expected, name);
    }
    // Only a ticket delivers a name that is not UTF-8.
    for (const [name, hash] of Object.entries(latin1Names)) {
      const cwd = mkdtempSync(join(this.top, 'out-'));
      await node.succeed(['get', (await get(node, `/blobs/${hash}/ticket?named=true`)).ticket], { cwd });
      assert.deepEqual(treeOf(cwd), { [name]: `644 ${hash}` });
    }
  }

  /** Checks each node alone, then all of them with `checkTogether(nodes, x)`, and their holds a year later. */
  async checkGroup(names, checkTogether) {
    for (const name of names) await scoped(async (scope) => this.checkAlone(...await this.start(scope, name)));
    await scoped(async (scope) => {
      const [x, ...nodes] = await this.start(scope, `x${names}`);
      for (const node of nodes) {
        for (const [ticket, hash] of Object.entries(node.stored.tickets)) {
          // Under the former default rule, p recorded no shares. This is the documented upgrade step.
          if (node.id === this.data.p.id) await node.succeed(['ticket', readBlobTicket(ticket).hash]);
          await this.checkDownload(x, ticket, hash);
        }
      }
      await checkTogether(nodes, x);
    });
    this.seconds = 360 * 86_400;
    await scoped(async (scope) => {
      for (const node of await this.start(scope, names)) await this.checkHolds(node);
    });
  }
}

const isRefused = async (node, ...args) => (await node.cli(['get', '--timeout', '10', '-o', '-', ...args])).code !== code.ok;

async function checkSync(writer, document, reader, nameThere = document) {
  await writer.succeed(['docs', 'set', document, writer.id, 'new']);
  await untilEqual(async () => (await reader.cli(['docs', 'get', nameThere, writer.id])).out.trim(), 'new');
}

/** Each of `nodes` finds the version of a name that `owner` has. */
async function checkNewest(nodes, name, owner) {
  for (const node of nodes)
    await untilEqual(async () => b3sum((await node.cli(['get', name, '-o', '-'])).bytes), owner.stored.names[name]);
}

describe('the data of 0.9.0', { skip: lacking('b3sum') }, () => {
  before(() => process.umask(0o022));

  // p is open to all. q admits only p, and has a document of p under another name.
  test('two neighbours without a cluster', async (t) => {
    const archive = new Archive090(t);
    await archive.checkGroup('pq', async ([p, q], x) => {
      await q.connect(p.peer);
      await untilResponses(p, { '/limits': { now: { upload_bytes_per_s: 10_000_000 } } }); // of the schedule
      for (const node of [p, q]) await checkNewest([node], 'report.pdf', node);
      await checkSync(p, 'notes', q, 'joined');
      await checkSync(q, 'joined', p, 'notes');
      await x.succeed(['docs', 'join', readText(archive.cwd, 'notes.ticket'), 'notes']);
      await checkSync(p, 'notes', x);
      const unshared = [q.stored.names['report.pdf'], '--peer', q.peer];
      assert.deepEqual([await isRefused(x, ...unshared), await isRefused(p, ...unshared)], [true, false]);
      assert.ok(await isRefused(x, archive.data.revoked_ticket));

      // The migration has shared only what had synced under the default rule, and runs only once.
      const sharedDocs = async (node) =>
        (await node.api('GET', '/shares')).items.filter(({ kind }) => kind === 'document').map(({ name }) => name);
      assert.deepEqual([await sharedDocs(p), await sharedDocs(q)], [['notes'], []]);
      assert.ok(await isRefused(x, p.stored.names['report.pdf'], '--peer', p.peer));
      await p.succeed(['shares', '--revoke', 'notes']);
      await p.stopAndRestart();
      assert.deepEqual(await sharedDocs(p), []);

      await p.succeed(['images', 'rollback', 'os:stable']);
      await checkResponses(p, { '/images/os/stable': { version: '1' } });
    });
  });

  test('the backup of a node without a cluster', (t) => scoped(async (scope) => {
    const archive = new Archive090(t);
    rmSync(join(archive.top, 'p'), { recursive: true });
    await succeed(['restore', join(archive.top, 'backup'), '--data-dir', join(archive.top, 'p')]);
    await archive.checkAlone(...await archive.start(scope, 'p'));
  }));

  test('two nodes with a secret', (parent) => new Archive090(parent).checkGroup('st', async ([s, t], x) => {
    await checkNewest([t], 's.txt', s);
    await checkNewest([s, t], 'motd.txt', t);
    await checkSync(s, 'metadata', t);
    await checkSync(t, 'team', s);
    await t.succeed(['images', 'add', 'base:3', '-', '--copies', '2'], { input: 'a disk' });
    await t.succeed(['images', 'promote', 'base:3', 'stable', '--from', '1']);
    await untilResponses(s, { '/images/base/stable': { version: '3', state: 'complete' } });
    assert.ok(await isRefused(x, s.stored.names['s.txt'], '--peer', s.peer));
  }));

  // b was killed. The consumer c was off when the preload of web:3 began.
  test('a cluster', async (t) => {
    const archive = new Archive090(t);
    const { cwd } = archive;
    await archive.checkGroup('abc', async ([a, b, c], x) => {
      await untilWritable(b);
      for (const [name, owner] of [['app.tar', b], ['list.txt', a], ['release', b], ['last.txt', b]])
        await checkNewest([a, b, c], name, owner);
      await c.fails(['get', 'deleted.txt', '-o', '-'], code.notFound, /deleted\.txt/);
      await checkSync(b, 'metadata', c);
      await checkSync(a, 'plans', b);
      const ofA = (key) => ['docs', 'get', 'plans', key, '--author', readText(cwd, 'a.author')];
      assert.equal(await b.output(ofA('deleted by b')), 'value of deleted by b');
      await b.fails(ofA('withdrawn'), code.notFound, /withdrawn/);

      for (const [node, token, isValid] of [[b, 'ci', true], [b, 'revoked', false], [a, 'laptop', true], [b, 'laptop', false]])
        assert.equal(await accepts(node, cwd, token), isValid, token);
      for (const [node, user] of [[b, 'anna'], [a, 'bert']])
        await node.api('POST', '/session', { json: { user, password: 'released data only' } });

      // a has its own upload limit, and b has its own download limit.
      await a.succeed(['config', 'set', '--all', 'limits.upload=8MB/s', 'limits.download=11MB/s']);
      for (const [node, upload, download] of [[a, 3e6, 11e6], [b, 8e6, 0], [c, 8e6, 11e6]])
        await untilResponses(node, { '/limits': { upload_bytes_per_s: upload, download_bytes_per_s: download } });
      await untilResponses(c, { '/images/web/3': { state: 'complete' }, '/images/web/stable': { version: '2' } });
      await x.succeed(['cluster', 'join', readText(cwd, 'invitation')]);
      assert.equal(await x.output(['kv', 'get', 'app/version']), '42');
    });
  });
});
