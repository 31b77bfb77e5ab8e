// Checks the statements of docs/reference/security.md that no other test covers: encryption, the
// files that hold secrets, and the procedures that replace a secret.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { cpSync, readFileSync, readdirSync, rmSync, statSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect, createServer } from 'node:tls';

import { firn, succeed } from '../lib/cli.mjs';
import { admit, formCluster, startNode, untilLinked } from '../lib/cluster.mjs';
import { arrives, FirnDoc } from '../lib/docs.mjs';
import { lacking } from '../lib/installed.mjs';
import { HOST, LISTEN, PASSWORD, call, logIn, noHost as skip, openNode, setPassword }
  from '../lib/login.mjs';
import { tempDir } from '../lib/scope.mjs';
import { listen } from '../lib/server.mjs';
import { storedEntries, untilValueStored } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const NODE = '/api/v1/node';

const start = (t, { args = [], ...options } = {}) => startNode(t,
  { discovery: ['exchange'], args: ['--transfers.max_attempts=1', ...args], ...options });
const portOf = (node) => Number(node.p2p[0].split(':').at(-1));
const metadata = (node) => new FirnDoc(node, 'metadata');
const bearer = (token) => ({ headers: { authorization: `Bearer ${token}` } });
const memberIds = async (node) => (await node.api('GET', '/cluster')).members.map((m) => m.id);

/** The cluster's files with this name. */
const find = async (node, name) => (await node.api('GET', `/files?prefix=${name}`)).items;

/** The nodes of a new cluster with a member list, the founder first. */
async function startMembers(t, size) {
  const nodes = await Promise.all(Array.from({ length: size }, () => start(t)));
  await nodes[0].quiet('cluster', 'new');
  for (const node of nodes.slice(1)) await untilLinked(nodes[0], await admit(nodes[0], node));
  return nodes;
}

/** The paths of everything below `dir`, relative to it. */
const pathsIn = (dir) => readdirSync(dir, { recursive: true });

/** The files below `dir` that contain `bytes`. */
const filesWith = (dir, bytes) => pathsIn(dir).filter((path) =>
  statSync(join(dir, path)).isFile() && readFileSync(join(dir, path)).includes(bytes));

// ---- encryption ---------------------------------------------------------------

// One node has only IPv4 and the other only IPv6, so they cannot bypass the forwarder.
// Compression is off, because it would hide the markers even without encryption.
async function separatedNodes(t, tcp) {
  const [near, far] = await Promise.all([
    start(t, { args: ['--relay.tcp=false', '--transfers.compression=off'] }),
    start(t, { args: ['--p2p.listen=[::1]:0', `--relay.tcp=${tcp}`] })]);
  return { near, far };
}

/** Forwards datagrams to `node`, and appends those of both directions to `seen`. */
async function forwardUdp(t, node, seen) {
  const [front, back] = [createSocket('udp4'), createSocket('udp6')];
  let client;
  front.on('message', (bytes, from) => {
    client = from;
    seen.push(bytes);
    back.send(bytes, portOf(node), '::1');
  });
  back.on('message', (bytes) => {
    seen.push(bytes);
    front.send(bytes, client.port, client.address);
  });
  t.after(() => [front, back].forEach((socket) => socket.removeAllListeners('message').close()));
  await once(front.bind(0, '127.0.0.1'), 'listening');
  return front.address().port;
}

/** Forwards the TCP tunnel to `node`. It terminates TLS like a corporate proxy, and
 * appends the frames to `seen`. */
async function forwardTls(t, node, seen) {
  const pem = execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt',
    'ec_paramgen_curve:P-256', '-nodes', '-subj', '/CN=proxy', '-keyout', '-'], { stdio: 'pipe' });
  const server = createServer({ key: pem, cert: pem }, (front) => {
    const back = connect({ host: '::1', port: portOf(node), rejectUnauthorized: false });
    for (const [from, to] of [[front, back], [back, front]]) {
      from.on('data', (bytes) => seen.push(bytes)).on('error', () => to.destroy()).pipe(to);
    }
  });
  return (await listen(t, server)).address().port;
}

/** Joins `near` to `far` through `port` and exchanges one object of each kind. Checks
 * that the captured bytes reveal none of these objects, and returns the bytes. */
async function assertEncrypted({ near, far }, port, seen) {
  const markers = Object.fromEntries(['cluster', 'content', 'name', 'key', 'value']
    .map((kind) => [kind, `${kind}-${randomBytes(6).toString('hex')}`]));
  const content = Buffer.alloc(300_000, markers.content);
  const code = await far.quiet('cluster', 'new', markers.cluster);
  await near.quiet('cluster', 'join', code, '--address', `127.0.0.1:${port}`);
  await untilLinked(near, far);
  const { hash } = await far.api('POST', `/blobs?name=${markers.name}`, { body: content });
  assert.deepEqual((await find(near, markers.name)).map((match) => match.hash), [hash]);
  await near.fetch({ hash, peers: [far.id] });
  await metadata(near).put(markers.key, Buffer.alloc(100_000, markers.value));
  await arrives(metadata(far), markers.key, Buffer.alloc(100_000, markers.value));

  const captured = Buffer.concat(seen);
  assert.ok(captured.length > 400_000, `only ${captured.length} bytes were forwarded`);
  for (const [kind, marker] of Object.entries({ ...markers, hash: Buffer.from(hash, 'hex') })) {
    assert.ok(!captured.includes(marker), `the ${kind} is readable`);
  }
  return captured;
}

test('datagrams between nodes reveal no content, name, hash, key or value', { skip: lacking('sqlite3') }, async (t) => {
  const nodes = await separatedNodes(t, false);
  const seen = [];
  await assertEncrypted(nodes, await forwardUdp(t, nodes.far, seen), seen);
});

test('a proxy that decrypts the TCP tunnel finds only encrypted datagrams', { skip: lacking('sqlite3', 'openssl') }, async (t) => {
  const nodes = await separatedNodes(t, true);
  const seen = [];
  const captured = await assertEncrypted(nodes, await forwardTls(t, nodes.far, seen), seen);
  assert.ok(captured.includes('GET /firn/relay'), 'the proxy has removed the outer TLS');
});

// ---- secrets ------------------------------------------------------------------

test('only the owner can read the data directory and a backup, whatever the umask', { skip },
  async (t) => {
    const [dir, backup] = ['data', 'backup'].map((name) => join(tempDir(t), name));
    const umask = process.umask(0);
    t.after(() => process.umask(umask));
    const first = await start(t, { dir });
    await first.quiet('cluster', 'new');
    await first.quiet('token', 'new', 'script');
    await FirnDoc.create(first, 'notes');
    await first.addBytes(randomBytes(100_000));
    await setPassword(first);
    await first.stop();
    const node = await start(t, { dir, args: [LISTEN] });
    await node.stop();
    await succeed(['backup', '--data-dir', dir, backup]);

    const keys = pathsIn(join(dir, 'keys')).map((name) => join('keys', name));
    assert.ok(keys.length >= 2, 'an author and a document have keys');
    for (const name of ['key', 'cluster', 'users', 'tokens', 'http.key', ...keys]) {
      assert.deepEqual(readFileSync(join(backup, name)), readFileSync(join(dir, name)), name);
    }
    await node.restart();
    for (const root of [dir, backup]) {
      const accessible = ['.', ...pathsIn(root)].filter((path) =>
        statSync(join(root, path), { throwIfNoEntry: false })?.mode & 0o077);
      assert.deepEqual(accessible, [], root);
    }
  });

test('no file and no log line contains an invitation, a password or a token', async (t) => {
  const [a, b] = await Promise.all([start(t), start(t)]);
  const code = await formCluster([a, b]);
  const [token] = (await a.quiet('token', 'new', 'script')).split('.');
  await setPassword(a);
  await a.api('GET', '/node', bearer(token));
  await a.api('POST', '/session', { json: { password: PASSWORD } });
  for (const node of [a, b]) {
    await node.stop();
    assert.ok(filesWith(node.dir, '/api/v1/cluster').includes('audit'), 'the search works');
    for (const secret of [code, token, PASSWORD]) {
      assert.deepEqual(filesWith(node.dir, secret), [], secret);
      assert.ok(!node.log.includes(secret), secret);
    }
  }
});

test('a node key is replaced by removal, a new identity and a new invitation', async (t) => {
  const [a, b] = await startMembers(t, 2);
  const { hash } = await a.addBytes(Buffer.from('before the removal'));
  const oldId = b.id;
  await b.stop();
  const dir = tempDir(t);
  cpSync(b.dir, dir, { recursive: true });
  const copy = await start(t, { dir });
  assert.equal(copy.id, oldId);
  assert.ok(await copy.canFetch(a, hash));
  await copy.stop();

  await a.quiet('cluster', 'remove', oldId);
  execFileSync(process.env.FIRND, ['--new-identity', `--data_dir=${b.dir}`], { stdio: 'pipe' });
  await b.restart();
  await untilLinked(a, await admit(a, b));
  assert.deepEqual((await memberIds(a)).sort(), [a.id, b.id].sort());

  const later = await a.addBytes(Buffer.from('after the removal'));
  await copy.restart();
  assert.ok(await b.canFetch(a, later.hash));
  assert.ok(!await copy.canFetch(a, later.hash));
});

test('the cluster file opens nothing to a node that is not on the member list', async (t) => {
  const [a] = await startMembers(t, 1);
  const { hash } = await a.api('POST', '/blobs?name=plans.txt', { body: 'for members' });
  await metadata(a).put('plans', 'for members');
  const dir = tempDir(t);
  cpSync(join(a.dir, 'cluster'), join(dir, 'cluster'));
  const outsider = await start(t, { dir });
  assert.equal((await metadata(outsider).info()).id, (await metadata(a).info()).id);

  assert.ok(!await outsider.canFetch(a, hash));
  await assert.rejects(metadata(outsider).sync(a.peer));
  assert.equal(await metadata(outsider).get('plans'), undefined);
  assert.deepEqual(await find(outsider, 'plans.txt'), []);
  const { items } = await a.api('GET', `/audit?action=readBlob&name=${outsider.id}`);
  assert.ok(items.length > 0, 'the member has refused the request');
});

test('a new cluster has new document keys', async (t) => {
  const [a] = await startMembers(t, 1);
  const before = (await metadata(a).info()).id;
  await a.quiet('cluster', 'leave');
  await a.quiet('cluster', 'new');
  assert.notEqual((await metadata(a).info()).id, before);
});

test('a changed cluster.secret excludes the nodes that have the old one', { skip: lacking('sqlite3') }, async (t) => {
  const [a, b, old] = await Promise.all([1, 2, 3].map(() => start(t, { cluster: 'old' })));
  for (const node of [b, old]) await node.connect(a.peer);
  await metadata(a).put('first', '1');
  await untilValueStored(old, 'metadata', 'first', '1');
  await Promise.all([a.stop(), b.stop()]);

  const [a2, b2] = await Promise.all([a, b].map(({ dir }) => start(t, { dir, cluster: 'new' })));
  for (const node of [b2, old]) await node.connect(a2.peer);
  await metadata(a2).put('second', '2');
  await untilValueStored(b2, 'metadata', 'second', '2');
  await assert.rejects(metadata(old).sync(a2.peer));
  assert.equal(await metadata(old).get('second'), undefined);
  assert.equal(await a2.isLinkedTo(old.id), false);
  await Promise.all([a2.stop(), b2.stop()]);
});

test('a share opens a blob to everyone who knows its hash, until the share expires', async (t) => {
  const [[a], outsider] = await Promise.all([startMembers(t, 1), start(t)]);
  const [lasting, brief] = await Promise.all(['lasting', 'brief'].map(
    async (text) => (await a.addBytes(Buffer.from(text))).hash));
  await a.ticket(lasting, { expires: 3600 });
  await a.ticket(brief, { expires: 1 });
  const expiry = Date.now() + 1100;
  await until('the share has expired', () => Date.now() > expiry);
  assert.ok(await outsider.canFetch(a, lasting));
  assert.ok(!await outsider.canFetch(a, brief));
});

test('a write ticket outlasts its revocation, but not a new document', { skip: lacking('sqlite3') }, async (t) => {
  const [[a], writer, reader] = await Promise.all([startMembers(t, 1), start(t), start(t)]);
  const notes = await FirnDoc.create(a, 'notes');
  const theirs = await FirnDoc.join(writer, await notes.share('write'), 'notes');
  await theirs.put('first', '1');
  await arrives(notes, 'first', '1');
  await a.quiet('access', '--withdraw', (await notes.info()).id);

  // Any later share lets the former writer connect, and its key is still valid.
  const readOnly = await FirnDoc.join(reader, await notes.share('read'), 'notes');
  await assert.rejects(readOnly.put('second', '2'), { status: 403 });
  await theirs.put('second', '2');
  await theirs.sync(a.peer);
  await until('the entry is stored', async () =>
    (await storedEntries(a, 'notes')).some(({ key }) => String(key) === 'second'));

  const next = await FirnDoc.create(a, 'next');
  const nextThere = await FirnDoc.join(writer, await next.share('read'), 'next');
  await assert.rejects(nextThere.put('third', '3'), { status: 403 });
});

test('a new password ends the old one and its logins, but no other token', { skip }, async (t) => {
  const node = await openNode(t);
  const { token } = await node.api('POST', '/tokens',
    { json: { name: 'script', scopes: ['viewer'] }, ...bearer(node.ownerToken()) });
  const remote = await loggedInClient(t, node);
  const cookie = await logIn();
  await setPassword(node, 'another password');
  assert.equal((await call('GET', NODE, { cookie })).status, 401);
  assert.notEqual((await remote(['node'])).code, 0);
  assert.equal((await call('POST', '/api/v1/session', { json: { password: PASSWORD } })).status, 401);
  assert.equal((await call('GET', NODE, { token })).status, 200);
  await logIn({ password: 'another password' });
});

test('a restart replaces the owner token', async (t) => {
  const node = await start(t);
  await setPassword(node);
  const old = node.ownerToken();
  await node.api('GET', '/tokens', bearer(old));
  await node.stopAndRestart();
  assert.equal((await node.call('GET', NODE, bearer(old))).status, 401);
  await node.api('GET', '/tokens', bearer(node.ownerToken()));
});

const fingerprintOf = async (node) => (await until('the log has the fingerprint',
  () => /fingerprint of the certificate: (\S+)/.exec(node.log)))[1];

/** Runs `firn login` in a new home directory. Returns a function that runs `firn` there. */
async function loggedInClient(t, node) {
  const options = { url: `https://${HOST}:8420`, env: { HOME: tempDir(t) } };
  await succeed(['login', '--fingerprint', await fingerprintOf(node)],
    { ...options, input: `${PASSWORD}\n` });
  await succeed(['node'], options);
  return (args, input) => firn(args, { ...options, input });
}

test('deleting the HTTP key and certificate replaces both', { skip }, async (t) => {
  const node = await openNode(t);
  const remote = await loggedInClient(t, node);
  const old = await fingerprintOf(node);
  const key = readFileSync(join(node.dir, 'http.key'));
  await node.stop();
  for (const name of ['http.key', 'http.crt']) rmSync(join(node.dir, name));
  await node.restart();
  const fingerprint = await fingerprintOf(node);
  assert.notEqual(fingerprint, old);
  assert.notDeepEqual(readFileSync(join(node.dir, 'http.key')), key);

  assert.notEqual((await remote(['node'])).code, 0);
  const done = await remote(['login', '--fingerprint', fingerprint], `${PASSWORD}\n`);
  assert.equal(done.code, 0, done.err);
  assert.equal((await remote(['node'])).code, 0);
});

// ---- what each party can do ---------------------------------------------------

test('a non-member sees neither the members nor the file names of a cluster', async (t) => {
  const [[a, b], outsider] = await Promise.all([startMembers(t, 2), start(t)]);
  const { hash } = await a.api('POST', '/blobs?name=plans.txt', { body: 'for members' });
  const view = async (node) =>
    JSON.stringify([await node.topology(), await node.api('GET', '/peers')]);
  assert.equal((await find(b, 'plans.txt')).length, 1);
  assert.ok(await b.canFetch(a, hash));

  // A share lets the non-member connect, which must reveal nothing else.
  const shared = await a.addBytes(Buffer.from('for a friend'));
  await outsider.fetch({ ticket: await a.ticket(shared.hash) });
  await outsider.connect(a.peer).catch(() => {});
  await until('the node protocol is refused', async () =>
    /member/.test((await outsider.peerNamed(a.id))?.last_error));
  assert.deepEqual(await find(outsider, 'plans.txt'), []);
  assert.ok(!(await view(outsider)).includes(b.id));
});

test('with cluster.secret a non-member reads blobs only if access.peers is anyone', async (t) => {
  for (const [args, isReadable] of [[[], false], [['--access.peers=anyone'], true]]) {
    const [node, member, outsider] = await Promise.all(
      ['shared', 'shared', ''].map((secret) => start(t, { cluster: secret, args })));
    await member.connect(node.peer);
    await untilLinked(node, member);
    const { hash } = await node.addBytes(randomBytes(100));
    assert.ok(await member.canFetch(node, hash));
    assert.equal(await outsider.canFetch(node, hash), isReadable, `${args}`);
  }
});

test('a removed node keeps its blobs and documents', { skip: lacking('sqlite3') }, async (t) => {
  const [a, b] = await startMembers(t, 2);
  const { hash } = await a.addBytes(Buffer.from('plans'));
  await b.fetch({ hash, peers: [a.id] });
  await metadata(a).put('plans', 'old');
  await arrives(metadata(b), 'plans', 'old');
  await a.quiet('cluster', 'remove', b.id);
  await until('it has learned of its removal',
    async () => (await b.api('GET', '/cluster')).state === 'removed');
  assert.equal(String(await b.getBytes(hash)), 'plans');
  assert.equal(String(await metadata(b).get('plans')), 'old');
});

test('a removed node can remove a member through a node that missed its removal', async (t) => {
  const [a, stale, removed, victim] = await startMembers(t, 4);
  for (const node of [stale, removed]) {
    await until('the list is complete', async () => (await memberIds(node)).length === 4);
  }
  await Promise.all([stale.stop(), removed.stop(), victim.stop()]);
  await a.quiet('cluster', 'remove', removed.id);
  await a.stop();
  await Promise.all([stale, removed].map((node) => node.restart({ samePort: true })));
  await removed.quiet('cluster', 'remove', victim.id);
  await removed.connect(stale.peer);
  await until('the removal has spread', async () => !(await memberIds(stale)).includes(victim.id));
  await a.restart({ samePort: true });
  await until('both removals count', async () => (await memberIds(a)).length === 2);

  for (const node of [stale, a]) {
    const { items } = await node.api('GET', `/audit?action=removeMember&target=${victim.id}`);
    assert.deepEqual(items.map(({ by, name }) => [by, name]), [['peer', removed.id]]);
  }
  await victim.restart({ samePort: true });
  await untilLinked(a, await admit(a, victim));
});

test('the Unix socket needs no login, and admits only its owner and group', async (t) => {
  const path = join(tempDir(t), 'firn.sock');
  const node = await start(t, { args: [`--http.listen=127.0.0.1:0,unix:${path}`] });
  await setPassword(node);
  assert.equal((await node.call('GET', NODE)).status, 401);
  const [response] = await once(get({ socketPath: path, path: '/api/v1/tokens' }), 'response');
  assert.equal(response.resume().statusCode, 200);
  assert.equal(statSync(path).mode & 0o777, 0o660);
});

test('the audit log names the token and address of a change, and omits reads', { skip },
  async (t) => {
    const node = await openNode(t);
    const asOwner = bearer(node.ownerToken());
    const { token } = await node.api('POST', '/tokens',
      { json: { name: 'laptop', scopes: ['operator'] }, ...asOwner });
    const lastUse = async () => (await node.api('GET', '/tokens', asOwner)).items[0].used;
    assert.ok(!await lastUse());
    assert.equal((await call('GET', '/api/v1/blobs', { token })).status, 200);
    assert.ok(await lastUse());
    await call('POST', '/api/v1/docs', { token, json: { name: 'notes' } });
    await call('POST', '/api/v1/tokens', { token, json: { name: 'more', scopes: ['viewer'] } });

    const { items } = await node.api('GET', '/audit', asOwner);
    assert.deepEqual(items.filter(({ name }) => name === 'laptop')
      .map(({ address, method, target, status }) => [address, method, target, status]),
    [[HOST, 'POST', '/api/v1/tokens', 403], [HOST, 'POST', '/api/v1/docs', 201]]);
  });

test('a member cannot change the access rule of another node', async (t) => {
  const [a, b] = await startMembers(t, 2);
  const token = await a.newToken('x', 'admin');
  const before = await b.api('GET', '/access');
  const forwarded = await a.call('PUT', `/api/v1/nodes/${b.id}/api/v1/access`,
    { json: { peers: ['anyone'] }, ...bearer(token) });
  assert.equal(forwarded.status, 403);
  assert.deepEqual(await b.api('GET', '/access'), before);
});
