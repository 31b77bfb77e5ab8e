// Configurations: the contract of their routes, `firn publish`, scopes, and replicas through
// failures. The cases share one cluster, and the last ones take it apart.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import {
  chmodSync, linkSync, mkdirSync, readdirSync, readFileSync, readlinkSync, rmSync, statSync,
  symlinkSync, utimesSync, writeFileSync,
} from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { before, test } from 'node:test';
import { gzipSync } from 'node:zlib';

import { code, lines } from '../lib/cli.mjs';
import { startCluster } from '../lib/cluster.mjs';
import { configHelpers, readAt, report, tagsOf, tarOfFolder } from '../lib/configs.mjs';
import { Contract } from '../lib/contract.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { callKey, transact, untilSaved } from '../lib/kv.mjs';
import { setPassword } from '../lib/login.mjs';
import { fileScope } from '../lib/scope.mjs';
import { until, untilEqual } from '../lib/wait.mjs';

const CONFIGS = '/api/v1/configs';

const contract = new Contract();
const scope = fileScope();
let nodes;
let node;

const { expect, refused } = contract.calls(() => node);
const running = () => nodes.filter((it) => it.isRunning);

const { folderOf, put, tarOf } = configHelpers(scope);

/** Unpacks a revision into a new folder. */
async function download(at, name) {
  const dir = folderOf({});
  execFileSync('tar', ['-xpf', '-', '-C', dir],
    { input: await at.api('GET', `/configs/${name}/content?format=tar`) });
  return dir;
}

/** A TCP proxy to the node's API. `sent` counts the bytes of its clients. */
async function countingProxy(at) {
  const { hostname, port } = new URL(at.url(''));
  const proxy = { sent: 0 };
  const server = createServer((client) => {
    const upstream = connect(port, hostname);
    pipeline(client, async function* (pieces) {
      for await (const bytes of pieces) {
        proxy.sent += bytes.length;
        yield Buffer.from(bytes.toString('latin1').replace(/^Host: .*/m, `Host: ${at.http}`), 'latin1');
      }
    }, upstream, client, () => {});
  }).listen(0, '127.0.0.1').unref();
  await once(server, 'listening');
  proxy.url = `http://127.0.0.1:${server.address().port}`;
  return proxy;
}

/** An archive whose only file, "a", is a hard link to `target`. */
function tarOfLink(target) {
  const dir = folderOf({ first: '' });
  linkSync(join(dir, 'first'), join(dir, 'a'));
  const both = execFileSync('tar', ['-cP', '-C', dir, `--transform=s,first,${target},RS`, 'first', 'a']);
  return both.subarray(512);
}

/** The nodes with replicas, once exactly three of them keep `count` revisions. */
const holdersOf = (name, count) => until(`three nodes keep ${count} revisions of ${name}`, async () => {
  const counts = await Promise.all(running().map(async (it) => (await tagsOf(it, name)).length));
  return counts.filter((it) => it > 0).join() === `${count},${count},${count}` &&
    running().filter((it, i) => counts[i] > 0);
});

before(async () => {
  nodes = await startCluster(scope, 4);
  [node] = nodes;
  await until('all members are linked', async () => (await Promise.all(nodes.flatMap((a) =>
    nodes.map((b) => a === b || a.isLinkedTo(b.id))))).every(Boolean));
});

test('revisions: numbers, conditions, rollback and deletion', async () => {
  const path = `${CONFIGS}/web`;
  const { next } = await node.api('GET', '/events?wait=0');
  await refused(404, 'config_not_found', 'getConfiguration', path);
  const first = await expect(201, 'publishConfiguration', `${path}?message=first`,
    tarOf({ a: '1' }, { 'if-none-match': '*' }));
  assert.equal(first.headers.get('etag'), '"1"');
  assert.deepEqual([first.body.message, first.body.files, first.body.bytes], ['first', 1, 1]);
  await refused(404, 'config_not_found', 'rollBackConfiguration', `${path}/rollback`);

  const same = await expect(200, 'publishConfiguration', path, tarOf({ a: '1' }));
  assert.deepEqual([same.body.revision, same.body.changed], [1, false]);
  await refused(412, 'precondition_failed', 'publishConfiguration', path,
    tarOf({ a: '2' }, { 'if-match': '"7"' }));
  await expect(201, 'publishConfiguration', path, tarOf({ a: '2' }, { 'if-match': '"1"' }));
  const seen = await until('the leader has responded', async () => {
    const body = await nodes[3].api('GET', '/configs/web');
    return body.confirmed && body;
  });
  assert.equal(seen.revision, 2);

  const back = await expect(201, 'rollBackConfiguration', `${path}/rollback`);
  assert.deepEqual([back.body.revision, back.body.rollback_of, back.body.hash], [3, 1, first.body.hash]);
  await expect(200, 'rollBackConfiguration', `${path}/rollback`, { json: { revision: 1 } });
  await refused(404, 'config_not_found', 'rollBackConfiguration', `${path}/rollback`, { json: { revision: 4 } });
  const history = await expect(200, 'listRevisions', `${path}/revisions`);
  assert.deepEqual(history.body.items.map((it) => it.revision), [3, 2, 1]);
  assert.equal(await readAt(nodes[2], 'web', '&revision=2'), '2');
  await expect(200, 'getConfiguration', path);
  await expect(200, 'listConfigurations', CONFIGS);

  await report(nodes[1], 'web', { path: '/a', revision: 3 });
  await expect(204, 'deleteConfiguration', `${path}?force=true`);
  await until('only the key with the last number remains', async () =>
    /^firn_keys_stored\{owner="firn"\} 1$/m.test((await node.call('GET', '/metrics')).body));
  await refused(404, 'config_not_found', 'deleteConfiguration', path);
  await refused(404, 'config_not_found', 'listRevisions', `${path}/revisions`);
  assert.equal((await put(node, 'web', { a: '1' })).revision, 4);
  await holdersOf('web', 1);

  const news = await until('the node has reported each change', async () => {
    const { events } = await node.api('GET', `/events?types=config&wait=0&since=${next}`);
    return events.length >= 6 && events.map(({ data }) => `${data.news} ${data.revision}`);
  });
  assert.deepEqual(news,
    ['published 1', 'published 2', 'published 3', 'applied 3', 'deleted 3', 'published 4']);
  const audit = await node.api('GET', '/audit?action=rollBackConfiguration');
  assert.ok(audit.items.some((it) => it.change === 'revision=3'));
});

test('invalid requests publish nothing', async () => {
  const path = `${CONFIGS}/bad`;
  const outside = folderOf({ a: '1' });
  symlinkSync('../../etc/passwd', join(outside, 'link'));
  const pipe = folderOf({ a: '1' });
  execFileSync('mkfifo', [join(pipe, 'pipe')]);
  for (const [query, options] of [
    ['', { body: tarOfFolder(outside) }], ['', { body: tarOfFolder(pipe) }], ['', tarOf({})],
    ['', { body: tarOf({ a: 'x'.repeat(9000) }).body.subarray(0, 5000) }],
    ['?kind=file', tarOf({ a: '1', b: '2' })], ['?kind=file', tarOf({ 'a/b': '1' })],
    ['?kind=x', tarOf({ a: '1' })], [`?message=${'x'.repeat(201)}`, tarOf({ a: '1' })], ['%20', tarOf({ a: '1' })],
  ]) {
    await refused(400, 'invalid_request', 'publishConfiguration', path + query, options);
  }
  await refused(404, 'config_not_found', 'getConfiguration', `${path}?wait=0.05`);
  await refused(400, 'invalid_request', 'getConfiguration', `${path}?after=x`);
  await refused(400, 'invalid_request', 'listConfigurations', `${CONFIGS}?limit=0`);
  await refused(404, 'config_not_found', 'listFollowers', `${path}/followers`);
  await refused(404, 'config_not_found', 'reportFollower', `${path}/followers`, { json: { path: '/a' } });
  await refused(400, 'invalid_request', 'reportFollower', `${path}/followers`, { json: { path: 'a\n' } });
  await refused(400, 'invalid_request', 'reportFollower', `${path}/followers`, { json: { path: '/a', once: 1 } });
  await refused(400, 'invalid_request', 'forgetFollower', `${path}/followers?node=x`);
});

test('with kind=file, a body that is not an archive is the file', async () => {
  const path = `${CONFIGS}/plain?kind=file`;
  const stored = async () => {
    const { items: [file] } = await node.api('GET', '/configs/plain/content');
    return Buffer.from(await (await fetch(node.url(`${CONFIGS}/plain/blobs/${file.hash}`))).arrayBuffer());
  };
  const text = Buffer.from('workers: 4\n');
  for (const body of [text, gzipSync(text), Buffer.alloc(0), Buffer.alloc(2048), randomBytes(600_000).fill(1, 0, 8)]) {
    const { kind, mode } = (await expect(201, 'publishConfiguration', path, { body })).body;
    assert.deepEqual([kind, mode, await stored()], ['file', '0644', body]);
  }
  const curl = (input) => `${execFileSync('curl', ['-s', '-T', '-', node.url(path)], { input })}`;
  assert.match(curl(''), /invalid_request/);
  const other = Buffer.from('workers: 8\n');
  for (const [input, file] of [[gzipSync(tarOf({ a: text }).body), text], [other, other]]) {
    assert.match(curl(input), /"changed": ?true/);
    assert.deepEqual(await stored(), file);
  }
  await refused(400, 'invalid_request', 'publishConfiguration', path,
    { body: text, headers: { 'content-type': 'application/x-tar' } });
  await node.api('DELETE', '/configs/plain');
});

test('the name of a single file makes no revision, but its mode does', async () => {
  const path = `${CONFIGS}/one?kind=file`;
  const dir = folderOf({ 'old.txt': 'old', 'new.txt': 'new' });
  for (const name of ['old.txt', 'new.txt']) {
    chmodSync(join(dir, name), 0o644);
    await node.succeed(['publish', 'one', join(dir, name)]);
  }
  const publish = async (status, text) =>
    (await expect(status, 'publishConfiguration', path, { body: Buffer.from(text) })).body;
  const same = await publish(200, 'new');
  assert.deepEqual([same.revision, same.changed, same.replicated], [2, false, true]);
  assert.equal((await node.api('POST', '/configs/one/rollback')).rollback_of, 1);
  assert.equal((await publish(200, 'old')).revision, 3);
  const input = await node.api('GET', '/configs/one/content?format=tar');
  assert.equal(`${execFileSync('tar', ['xO'], { input })}`, 'old');
  chmodSync(join(dir, 'old.txt'), 0o600);
  assert.equal(await node.output(['publish', '-q', 'one', join(dir, 'old.txt')]), '4');

  for (const isOnce of [true, false])
    await report(node, 'one', { path: `/${isOnce}`, revision: 3, once: isOnce });
  // The list counts the reports in this node's own keys, which can lag behind an acknowledged write.
  await untilEqual(async () => (await node.api('GET', '/configs')).items.find((it) => it.name === 'one').followers,
    { applied: 0, failed: 0, pending: 2, pending_once: 1, offline: 0 });
  await node.api('DELETE', '/configs/one?force=true');
});

test('concurrent publishers get distinct numbers, and ten revisions remain', async () => {
  const waiting = nodes[3].api('GET', '/configs/race?after=11&wait=40');
  const all = await Promise.all(Array.from({ length: 12 }, (_, i) =>
    put(nodes[i % nodes.length], 'race', { a: `${i}` })));
  assert.deepEqual(all.map((it) => it.revision).sort((a, b) => a - b),
    Array.from({ length: 12 }, (_, i) => i + 1));
  assert.equal((await waiting).revision, 12);
  assert.equal((await node.api('GET', '/configs/race/revisions')).items.length, 10);
  assert.equal(await readAt(node, 'race', '&revision=3'), `${all.findIndex((it) => it.revision === 3)}`);
  await refused(404, 'config_not_found', 'getRevisionContent', `${CONFIGS}/race/content?revision=2`);

  const rivals = await Promise.all(nodes.map((it, i) =>
    it.call('PUT', `${CONFIGS}/race`, tarOf({ b: `${i}` }, { 'if-match': '"12"' }))));
  assert.deepEqual(rivals.map((it) => it.status).sort(), [201, 412, 412, 412]);
  await node.api('DELETE', '/configs/race');
});

test('firn publish keeps modes, links, empty folders and long names', async () => {
  const long = `${'d'.repeat(120)}/${'é'.repeat(100)}`;
  const large = randomBytes(300_001);
  const dir = folderOf({ 'sub/run': '#!/bin/sh\n', [long]: large, none: '', 'a.swp': 'x' });
  chmodSync(join(dir, 'sub/run'), 0o750);
  mkdirSync(join(dir, 'empty'));
  symlinkSync(long, join(dir, 'link'));
  const done = await node.cli(['publish', 'tree', `${dir}/`, '--exclude', '*.swp', '--message', 'a tree']);
  assert.match(done.out, /^Published revision 1 of tree \(3 files, /, done.err);

  const copy = await download(nodes[1], 'tree');
  assert.deepEqual(readdirSync(copy).sort(), ['d'.repeat(120), 'empty', 'link', 'none', 'sub']);
  assert.equal(statSync(join(copy, 'sub/run')).mode & 0o777, 0o750);
  assert.equal(readlinkSync(join(copy, 'link')), long);
  assert.deepEqual(readFileSync(join(copy, long)), large);
  assert.match((await node.cli(['publish', 'tree', copy])).out, /^Revision 1 of tree already has/);
  assert.equal((await node.api('PUT', '/configs/tree', { body: tarOfFolder(copy) })).changed, false);

  await node.fails(['publish', 'tree', dir, '--if-revision', '0'], code.failed,
    /current revision of tree is 1/);
  const [file] = lines((await node.cli(['publish', 'tree', join(dir, 'sub/run'), '--if-revision', '1', '--json'])).out);
  assert.deepEqual([file.revision, file.kind], [2, 'file']);
  assert.equal((await node.cli(['publish', '--rollback', 'tree', '1', '-q'])).out, '3\n');
  assert.match((await node.cli(['publish', '--history', 'tree'])).out,
    /^3\t.*\trollback to 1\n2\t.*\n1\t.*\ta tree\n$/);
  assert.match((await node.cli(['publish', '--list'])).out, /^tree\t3\t/m);

  assert.match((await node.cli(['publish', 'tree', join(dir, 'empty')])).err, /is empty/);
  assert.match((await node.cli(['publish', 'tree', dir, '--exclude', '*'])).err, /--exclude also applies/);
  await node.fails(['publish', '', dir], code.usage, /name must not be empty/);
  symlinkSync('../outside', join(dir, 'up'));
  assert.match((await node.cli(['publish', 'tree', dir])).err, /up cannot be published: the link points outside/);
  for (const args of [['tree'], ['--status'], ['--list', '--wait'], ['--rollback', 'tree', 'x']]) {
    assert.equal((await node.cli(['publish', ...args])).code, code.usage, args.join(' '));
  }
  await node.succeed(['publish', '--delete', 'tree']);
  assert.equal((await node.cli(['publish', '--status', 'tree'])).code, code.notFound);
});

test('firn publish omits only the folders of followers, and makes links relative', async () => {
  const dir = folderOf({ 'available/default': 'site', 'enabled/keep': '', '.c.firn/current': '{}', '.file.firn': '' });
  const alias = join(folderOf({}), 'alias');
  symlinkSync(dir, alias);
  symlinkSync(join(dir, 'available/default'), join(dir, 'enabled/default'));
  symlinkSync(alias, join(dir, 'top'));
  await node.succeed(['publish', 'sites', alias]);
  const copy = await download(node, 'sites');
  assert.deepEqual(readdirSync(copy).sort(), ['.file.firn', 'available', 'enabled', 'top']);
  assert.deepEqual(['enabled/default', 'top'].map((it) => readlinkSync(join(copy, it))), ['../available/default', '.']);

  for (const [name, make, message] of [
    ['beside', (path) => symlinkSync(`${dir}2/a`, path), /beside cannot be published: the link points outside/],
    ['up', (path) => symlinkSync(`${dir}/../a`, path), /up cannot be published: the link points outside/],
    ['a\nb', (path) => writeFileSync(path, ''), /a.+b cannot be published/],
    ['pipe', (path) => execFileSync('mkfifo', [path]), /pipe cannot be published \(is a pipe\)/],
  ]) {
    make(join(dir, name));
    await node.fails(['publish', 'sites', dir], code.failed, message);
    assert.match((await node.cli(['publish', 'sites', dir, '--exclude', name])).out, /^Revision 1 of sites already/);
    rmSync(join(dir, name));
  }
  writeFileSync(join(dir, 'available/a\nb'), '');
  const { body } = await node.call('PUT', '/api/v1/configs/sites', { body: execFileSync('tar', ['-c', '-C', dir, 'available']) });
  assert.match(body.detail, /a\\x0ab cannot be published: the path has a control character/);
});

test('repeated rollbacks go further back, and a failure names only a revision that can help', async () => {
  const rollBack = (...args) => node.cli(['publish', '--rollback', 'back', ...args]);
  const advice = async (revision, failed) => {
    await report(node, 'back', { path: '/a', revision, failed_revision: failed });
    const got = await node.cli(['publish', '--status', 'back', '--wait']);
    assert.equal(got.code, code.failed);
    return /--rollback.*/.exec(got.err)?.[0];
  };
  await put(node, 'back', { a: '1' });
  assert.equal(await advice(null, 1), undefined);
  await report(node, 'back', { path: '/a', revision: 1 });
  for (const a of ['2', '3']) await put(node, 'back', { a });
  assert.equal(await advice(1, 3), '--rollback back 2');
  assert.match((await rollBack()).out, /revision 4 .* revision 2\./);
  assert.match((await rollBack()).out, /revision 5 .* revision 1\./);
  assert.match((await rollBack()).err, /no earlier revision/);
  assert.match((await rollBack('99')).err, /no revision 99\. See `firn publish --history back`\.\n$/);
  await node.api('DELETE', '/configs/back?force=true');
  await put(node, 'back', { a: '6' });
  assert.equal(await advice(1, 6), undefined);
  await node.api('DELETE', '/configs/back?force=true');
});

test('a rollback skips the revisions that every follower has rejected', async () => {
  for (const [a, reports] of [['1', [{ revision: 1 }, { revision: 1 }]], ['2', [{ revision: 2 }, { failed_revision: 2 }]],
    ['3', [{ failed_revision: 3 }, { revision: 3, failed_revision: 3 }]], ['4', [{ revision: 4 }]]]) {
    await put(node, 'skip', { a });
    for (const [i, fields] of reports.entries()) await report(node, 'skip', { path: `/${i}`, ...fields });
  }
  assert.deepEqual((await node.api('GET', '/configs/skip/revisions')).items.map(({ outcome }) => outcome),
    ['applied', 'rejected', 'partial', 'applied']);
  assert.match((await node.succeed(['publish', '--rollback', 'skip'])).out, /content of revision 2/);
  await node.api('DELETE', '/configs/skip?force=true');
});

test('times, order and the umask of a machine make no revision', async () => {
  const files = { a: '1', 'sub/b': '2', 'sub/c': '3' };
  await put(node, 'same', files);
  const dir = folderOf(files);
  for (const path of ['sub/c', 'sub/b', 'sub', 'a']) {
    chmodSync(join(dir, path), path === 'sub' ? 0o775 : 0o664);
    utimesSync(join(dir, path), 1, 1);
  }
  const body = execFileSync('tar', ['-c', '-C', dir, '--no-recursion', 'sub/c', 'a', 'sub/b', 'sub']);
  assert.equal((await nodes[1].api('PUT', '/configs/same', { body })).changed, false);
  assert.match((await nodes[2].cli(['publish', 'same', dir])).out, /^Revision 1 of same already has/);
});

test('firn publish sends only changed files, unless the current revision lacks the others', async () => {
  const LARGE = 1_000_000;
  const files = { 'a': 'one', [`sub/${'long'.repeat(30)}`]: 'long', 'large': randomBytes(LARGE / 2).toString('hex') };
  const dir = folderOf(files);
  const sendsAll = async (...args) => {
    const proxy = await countingProxy(node);
    await node.succeed(['publish', 'again', dir, ...args], { url: proxy.url });
    execFileSync('diff', ['-r', dir, await download(node, 'again')]);
    return proxy.sent > LARGE;
  };
  assert.equal(await sendsAll(), true);
  const { atime, mtime } = statSync(join(dir, 'a'));
  writeFileSync(join(dir, 'a'), 'two');
  utimesSync(join(dir, 'a'), atime, mtime);
  assert.equal(await sendsAll(), false);
  assert.equal(await sendsAll('--checksum'), true);
  assert.equal((await node.api('GET', '/configs/again')).revision, 2);
  await node.succeed(['publish', '--rollback', 'again']);
  assert.equal(await sendsAll(), true);
  await node.succeed(['publish', '--delete', 'again']);
  assert.equal(await sendsAll(), true);
  await node.succeed(['publish', '--delete', 'again']);
});

test('the routes of keys, tags and other nodes cannot change a configuration', async () => {
  const key = 'firn/configs/same';
  for (const txn of [{ writes: [{ key, value: '{}' }] }, { deletes: [{ key }] }, { deletes: [{ prefix: 'firn/c' }] }]) {
    assert.equal((await transact(node, txn)).status, 400);
  }
  await transact(node, { deletes: [{ prefix: 'f' }] });
  assert.equal((await callKey(node, 'DELETE', key)).status, 400);
  assert.equal((await node.call('DELETE', `/api/v1/nodes/${nodes[1].id}/configs/same`)).status, 403);
  const { hash, revision } = await node.api('GET', '/configs/same');
  assert.equal(revision, 1);
  assert.equal((await node.call('PUT', `/api/v1/tags/config:same:${hash}`, { json: { hash } })).body.code, 'tag_reserved');
  for (const query of ['tag=mine', 'times=true']) {
    assert.equal((await node.call('PUT', `${CONFIGS}/same?${query}`, tarOf({ a: '2' }))).status, 400);
  }
});

test('the scopes of configurations give access to nothing else', async (t) => {
  const [guarded] = await startCluster(t, 1);
  const calls = contract.calls(() => guarded);
  const other = (await guarded.addBytes(Buffer.from('not published'))).hash;
  const token = (name) => guarded.newToken(name, `configs:${name}`);
  const [publisher, follower] = [await token('publish'), await token('follow')];
  await setPassword(guarded);
  await guarded.succeed(['publish', 'scoped', folderOf({ a: 'text' }), '--wait'],
    { env: { FIRN_TOKEN: publisher } });

  const path = `${CONFIGS}/scoped`;
  const headers = { authorization: `Bearer ${follower}` };
  assert.equal((await calls.expect(200, 'getConfiguration', path, { headers })).body.by, 'publish');
  const [{ hash }] = (await calls.expect(200, 'getRevisionContent', `${path}/content`, { headers })).body.items;
  assert.equal(`${(await calls.expect(200, 'getRevisionBlob', `${path}/blobs/${hash}`, { headers })).body}`, 'text');
  assert.match(`${(await calls.expect(200, 'getRevisionBatch', `${path}/blob-batch?hashes=${hash}`, { headers })).body}`,
    /text$/);
  await calls.expect(204, 'reportFollower', `${path}/followers`, { headers, json: { path: '/a', revision: 1 } });

  await calls.refused(404, 'file_not_found', 'getRevisionBlob', `${path}/blobs/${other}`, { headers });
  await calls.refused(404, 'file_not_found', 'getRevisionBatch', `${path}/blob-batch?hashes=${hash},${other}`, { headers });
  await calls.refused(403, 'scope_missing', 'publishConfiguration', path, tarOf({ a: '2' }, headers));
  const linkTo = (target) => ({ body: tarOfLink(`/${target}`), headers: { authorization: `Bearer ${publisher}` } });
  await calls.refused(400, 'invalid_request', 'publishConfiguration', `${path}?reuse=true`, linkTo(other));
  await calls.refused(400, 'invalid_request', 'publishConfiguration', path, linkTo(hash));
  await calls.refused(404, 'config_not_found', 'publishConfiguration', `${path}2?reuse=true`, linkTo(hash));
  await calls.expect(200, 'publishConfiguration', `${path}?reuse=true`, linkTo(hash));
  for (const key of [publisher, follower]) {
    for (const route of [`blobs/${other}`, 'cluster/kv']) {
      assert.equal((await guarded.call('GET', `/api/v1/${route}`,
        { headers: { authorization: `Bearer ${key}` } })).status, 403);
    }
  }
});

test('--status and --wait show what the followers report', async () => {
  const [, b, c] = nodes;
  await put(node, 'app', { a: '1' });
  for (const at of [b, c]) await report(at, 'app', { path: '/etc/app', revision: 1 });
  const lastWrite = async () => (await b.api('GET', '/configs/app/followers')).items.map((it) => it.reported);
  const written = await lastWrite();
  await report(b, 'app', { path: '/etc/app', revision: 1 });
  assert.deepEqual(await lastWrite(), written);
  const audit = await b.api('GET', '/audit?action=reportFollower');
  assert.equal(audit.items.filter((it) => it.target.includes('/app/')).length, 1);
  assert.equal((await callKey(node, 'GET', 'firn/configs/app')).status, 404);
  assert.equal((await callKey(node, 'PUT', 'firn/configs/app', { body: '{}' })).status, 400);
  assert.deepEqual((await node.api('GET', '/cluster/kv?prefix=firn/followers/')).items, []);

  const waiting = node.spawn(['publish', 'app', folderOf({ a: '2' }), '--wait']);
  await b.api('GET', '/configs/app?after=1&wait=40');
  await report(b, 'app', { path: '/etc/app', revision: 2 });
  await report(c, 'app', { path: '/etc/app', revision: 1, failed_revision: 2, error: 'line 3:\u001b bad\nend' });
  const failed = await waiting.done;
  assert.equal(failed.code, code.failed);
  assert.match(failed.err, /: line 3: {2}bad[^]*1 of 2 targets have revision 2 of app[^]*firn publish --rollback app 1/);
  assert.match((await node.cli(['publish', '--status', 'app', '--wait'])).out, /\tfailed\t1\t.*\t\/etc\/app\tline 3: {2}bad/);
  assert.equal(await c.metric('firn_config_failures_total'), 1);
  const counts = (at) => Promise.all(['applied', 'failed', 'pending', 'pending_once']
    .map((state) => at.metric(`firn_config_followers\\{state="${state}"\\}`)));
  const untilCounts = (at, expected) => until(`the gauge is ${expected}`, async () => `${await counts(at)}` === expected);
  await untilCounts(c, '0,1,0,0');
  await untilCounts(b, '1,0,0,0');
  await until('doctor warns', async () =>
    /revision of app failed on 1.*\n +`firn publish --status app`/.test((await c.cli(['doctor'])).out));

  await node.api('POST', '/configs/app/rollback');
  const states = (await expect(200, 'listFollowers', `${CONFIGS}/app/followers`)).body.items;
  assert.deepEqual(states.map((it) => it.state), ['pending', 'pending']);
  await report(b, 'app', { path: '/etc/app', revision: 3 });
  await untilCounts(c, '0,0,1,0');
  const later = { LD_PRELOAD: process.env.AHEAD_CLOCK, CLOCK_AHEAD: '120', ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0` };
  await until('doctor names the follower that has stopped', async () =>
    /revision of app has not reached 1 of its followers.*:\/etc\/app/.test((await node.cli(['doctor'], { env: later })).out));
  assert.equal((await node.cli(['publish', '--status', 'app', '--wait', '--timeout', '1'])).code, code.timeout);
  assert.equal((await node.cli(['publish', '--forget', 'app', c.id, '/other'])).code, code.notFound);
  await expect(204, 'forgetFollower', `${CONFIGS}/app/followers?node=${c.id}`);
  await node.succeed(['publish', '--status', 'app', '--wait']);
  await untilCounts(c, '0,0,0,0');
  await node.succeed(['publish', '--forget', 'app', b.id]);
  assert.equal((await node.cli(['publish', '--status', 'app'])).out, '');
});

test('only a running follower is waited for, and protects its configuration', async () => {
  const [, b] = nodes;
  const [wait, remove] = [['publish', '--status', 'used', '--wait'], ['publish', '--delete', 'used']];
  for (const a of ['1', '2']) await put(node, 'used', { a });
  assert.match((await node.succeed(wait)).err, /No follower has reported/);
  await report(b, 'used', { path: '/cron', once: true, revision: 1 });
  assert.match((await node.succeed(wait)).err, /1 follower runs with --once/);
  await report(b, 'used', { path: '/cron', once: true, revision: 1, failed_revision: 2, error: 'no space' });
  await node.fails(wait, code.failed, /Revision 2 has failed on .*: no space/);

  await report(b, 'used', { path: '/unit', revision: 2 });
  await refused(409, 'config_followed', 'deleteConfiguration', `${CONFIGS}/used`);
  assert.equal(await readAt(node, 'used'), '2');
  await report(b, 'used', { path: '/unit', revision: 2, stopped: true });
  await node.succeed(remove);
  const { revision } = await put(node, 'used', { a: '3' });
  await report(b, 'used', { path: '/other', revision });
  await node.succeed([...remove, '--force']);
  await refused(404, 'config_not_found', 'getConfiguration', `${CONFIGS}/used`);
});

test('a replica survives pruning, and is restored after a forced deletion', async () => {
  const { hash } = await put(node, 'kept', { a: 'kept' });
  const holder = (await holdersOf('kept', 1)).find((it) => it !== node);
  const [tag] = await tagsOf(holder, 'kept');
  assert.equal((await holder.call('DELETE', `/api/v1/tags/${tag}`)).body.code, 'tag_reserved');
  assert.match((await holder.cli(['untag', tag])).err,
    /configuration kept, which `firn publish --delete` deletes\.\n$/);
  for (const at of nodes) await at.api('POST', '/storage/prune', { json: { untagged: true } });
  assert.equal(`${await holder.api('GET', `/collections/${hash}/a`)}`, 'kept');
  assert.equal((await holder.api('GET', `/blobs/${hash}/file`)).name, 'config:kept');
  const [file] = (await holder.api('GET', '/configs/kept/content')).items;
  for (const args of [[hash], [file.hash], ['--force', file.hash]]) {
    assert.match((await holder.cli(['rm', ...args])).err, /keeps the file for the configuration kept/);
  }
  await holder.remove(hash, { force: true });
  await until('the node has its replica again', async () => (await tagsOf(holder, 'kept')).length === 1);
});

test('publishing fails visibly if no other member may read the content', async () => {
  await node.api('PUT', '/access', { json: { peers: [] } });
  const body = await refused(504, 'config_unreplicated', 'publishConfiguration',
    `${CONFIGS}/closed?wait=0.2`, tarOf({ a: 'closed' }));
  assert.equal(body.configuration.revision, 1);
  assert.equal((await nodes[1].call('GET', `${CONFIGS}/closed/content`)).body.code, 'config_unavailable');
  await node.api('PUT', '/access', { json: { peers: 'members' } });
  assert.equal((await put(node, 'closed', { a: 'closed' })).changed, false);
});

test('a node without a cluster cannot publish', async (t) => {
  const lone = await Firnd.start(t, { cluster: '' });
  await lone.fails(['publish', 'app', folderOf({ a: '1' })], code.failed, /firn cluster new/);
  assert.deepEqual((await lone.api('GET', '/configs')).items, []);
});

test('content outlives its publisher, and stays readable without a majority', async () => {
  await put(node, 'last', { a: 'old' });
  const holders = await holdersOf('last', 1);
  const spare = nodes.find((it) => !holders.includes(it));
  const [publisher, reader, third] = holders;
  await report(publisher, 'last', { path: '/a', revision: 1 });
  const { hash } = await put(publisher, 'last', { a: 'new' });
  await publisher.stop();
  assert.ok((await holdersOf('last', 2)).includes(spare));
  await until('the follower is offline', async () =>
    (await reader.api('GET', '/configs/last/followers')).items[0].state === 'offline');
  const wait = ['publish', '--status', 'last', '--wait'];
  await reader.fails([...wait, '--timeout', '1'], code.timeout, /it is offline[^]*0 of 1 target has[^]*--allow-offline[^]*--forget last/);
  await reader.fails(['publish', '--delete', 'last'], code.failed, /last is in use by a follower on [^]*--force/);
  await report(reader, 'last', { path: '/a', revision: 2 });
  await reader.succeed([...wait, '--allow-offline']);

  await Promise.all([spare.kill9(), third.kill9()]);
  // Without a leader, a node starts with the keys that it has saved.
  await untilSaved(reader, hash);
  await reader.killAndRestart();
  const { revision, confirmed } = await reader.api('GET', '/configs/last');
  assert.deepEqual([revision, confirmed], [2, false]);
  await Promise.all(['nope', 'nope?wait=0.01', 'nope/followers', 'last/content?revision=3'].map(async (path) =>
    assert.equal((await reader.call('GET', `${CONFIGS}/${path}`)).body.code, 'kv_no_majority', path)));
  assert.equal(await readAt(reader, 'last'), 'new');
  assert.equal(await readAt(reader, 'last', '&revision=1'), 'old');
  await until('the shortage is counted', async () => await reader.metric('firn_configs_underreplicated') > 0);
});

test('every operation was called with good and with bad input', () => {
  assert.deepEqual(contract.missing((tags) => tags.includes('configs')), { good: [], bad: [] });
});
