// A new node: its owner counts as logged in, and one command opens it to other machines.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect as connectTls } from 'node:tls';

import { code, fails, firn, lines, listedCommands, program } from '../lib/cli.mjs';
import { formCluster, startNode } from '../lib/cluster.mjs';
import { call, HOST, noHost as skip, PAGE, PASSWORD } from '../lib/login.mjs';
import { tempDir } from '../lib/scope.mjs';
import { listen } from '../lib/server.mjs';
import { onTerminal } from '../lib/terminal.mjs';
import { until } from '../lib/wait.mjs';

const asOwner = (node, more) => ({ url: node.url(''), env: { FIRN_DATA_DIR: node.dir }, ...more });

function ok(got) {
  assert.equal(got.code, code.ok, got.err);
  return got;
}

function refused(got, message) {
  assert.equal(got.code, code.failed, got.err);
  assert.match(got.err, message);
}

test('the owner reaches other nodes without a login', async (t) => {
  const socket = `unix:${join(tempDir(t), 'api')}`;
  const [alder, birch] = await Promise.all([
    startNode(t, { name: 'alder', args: [`--http.listen=127.0.0.1:0,${socket}`] }),
    startNode(t, { name: 'birch' })]);
  await formCluster([alder, birch]);
  await until('alder can call birch', async () => (await alder.api('GET', '/nodes')).items
    .some(({ name, connected }) => name === 'birch' && connected));
  const url = alder.url('');
  const there = '/api/v1/nodes/birch/api/v1';
  const redeem = (link, headers) => alder.call('POST', '/api/v1/session/owner',
    { json: { code: link.trim().split('#login=')[1] }, headers });

  await t.test('with the owner token, the Unix socket or sudo', async () => {
    for (const options of [asOwner(alder), { url: socket }, { url, env: { SUDO_UID: '1000' } }])
      assert.equal(lines(ok(await firn(['--node', 'birch', 'node', '--json'], options)).out)[0].id, birch.id);
    ok(await firn(['--node', 'birch', 'limits', '--upload', '1MB/s'], asOwner(alder)));
    await until('birch records the owner', async () =>
      (await birch.api('GET', '/audit')).items.some(({ name }) => name === '(owner)'));
    refused(await firn(['--node', 'birch', 'token', 'ls'], asOwner(alder)), /birch does not accept/);
  });

  await t.test('other local users are told what to run', async () => {
    refused(await alder.cli(['--node', 'birch', 'ls']),
      /\n +As root or the node's account, set FIRN_DATA_DIR [^.]*\. Other users need sudo, [^.]*\.\n$/);
    refused(await alder.cli(['dashboard']), /Run `sudo firn dashboard`.*FIRN_DATA_DIR/);
    refused(await firn(['--node', 'birch', 'dashboard'], asOwner(alder)), /does not work with --node/);
    const session = await alder.api('GET', '/session');
    assert.deepEqual([session.may_forward, session.may_set_passwords], [false, false]);
    const token = await alder.newToken('mine', 'admin');
    refused(await alder.cli(['dashboard'], { env: { FIRN_DATA_DIR: alder.dir, FIRN_TOKEN: token } }),
      /Unset FIRN_TOKEN/);
    for (const headers of [{}, { authorization: `Bearer ${token}` }]) {
      for (const [method, path] of [['POST', 'session/links'], ['PUT', 'remote'], ['DELETE', 'remote']])
        assert.equal((await alder.call(method, `/api/v1/${path}`, { headers })).body.code, 'owner_required');
    }
  });

  await t.test('a login link starts one session of the owner', async () => {
    const link = ok(await firn(['dashboard'], { url: socket })).out;
    assert.ok(link.startsWith(`${url}/#login=`), link);
    assert.equal((await redeem(link, { origin: 'http://other.example' })).status, 403);
    const first = await redeem(link);
    assert.deepEqual([first.body.may_forward, first.body.may_set_passwords], [true, true]);
    assert.equal((await redeem(link)).status, 401);
    assert.equal((await redeem('#login=guess')).status, 401);
    assert.ok(!alder.log.includes(link.trim().split('=')[1]));

    const cookie = new Headers(first.headers).get('set-cookie').split(';')[0];
    const headers = { cookie, ...PAGE };
    assert.equal((await alder.call('GET', `${there}/node`, { headers })).body.id, birch.id);
    assert.equal((await alder.call('POST', `${there}/blobs`,
      { headers: { cookie }, body: Buffer.from('x') })).body.code, 'page_header_missing');
    assert.equal((await alder.call('POST', '/api/v1/session/links', { headers })).status, 403);
    assert.equal((await alder.call('PUT', '/api/v1/users/admin',
      { headers, json: { password: PASSWORD } })).status, 204);
    assert.equal((await alder.call('GET', `${there}/node`, { headers })).status, 200);
    await alder.call('DELETE', '/api/v1/session', { headers });
    assert.equal((await alder.call('GET', `${there}/node`, { headers })).status, 401);
  });

  await t.test('doctor without a login reports no fault', async () => {
    const findings = lines(ok(await alder.cli(['doctor', '--json'])).out);
    assert.deepEqual(findings.map(({ check, verdict }) => `${verdict} ${check}`),
      ['ok node', 'warn login', 'ok health']);
    assert.match(findings[1].hint, /sudo firn doctor/);
    const wrong = await alder.cli(['doctor'], { env: { FIRN_TOKEN: `firn_${'a'.repeat(43)}` } });
    assert.equal(wrong.code, code.failed);
    assert.match(wrong.out, /^fail +login/m);
    assert.doesNotMatch(wrong.out, /ports|data_dir/);
  });
});

test('remote access opens and closes while the node runs', { skip }, async (t) => {
  const dir = tempDir(t);
  let node = await startNode(t, { dir });
  const port = Number(new URL(node.url('')).port);
  const remote = `https://${HOST}:${port}`;
  const laptop = { env: { HOME: tempDir(t) } };
  const status = async () => lines(ok(await firn(['remote', 'status', '--json'], asOwner(node))).out)[0];
  const isClosed = () => assert.rejects(once(connect(port, HOST), 'connect'), { code: 'ECONNREFUSED' });
  let fingerprint;

  await t.test('enable sets the password, and prints the address and the fingerprint', async () => {
    refused(await node.cli(['remote', 'enable'], { input: `${PASSWORD}\n` }),
      /Run `sudo firn remote enable`/);
    for (const verb of ['enable', 'disable'])
      refused(await node.cli(['remote', verb, '--cluster']), new RegExp(`Run .sudo firn remote ${verb} --cluster`));
    assert.equal((await node.call('PUT', '/api/v1/remote',
      { headers: { authorization: `Bearer ${node.ownerToken()}` } })).body.code, 'no_password');
    assert.notEqual((await firn(['remote', 'enable'], asOwner(node, { input: 'short\n' }))).code, code.ok);
    assert.equal((await status()).enabled, false);
    await isClosed();

    const { out } = ok(await firn(['remote', 'enable'], asOwner(node, { input: `${PASSWORD}\n` })));
    assert.ok(out.includes(`Address        ${remote}\n`), out);
    [, fingerprint] = /^Fingerprint +(\S{43})$/m.exec(out);
    assert.equal((await call('GET', '/api/v1/node', { port })).status, 401);
    assert.equal(ok(await firn(['remote', 'enable'], asOwner(node))).out, out);
    assert.match(ok(await firn(['doctor'], asOwner(node))).out, /other machines need a token/);
  });

  await t.test('plain HTTP gets advice', async () => {
    const plain = `http://${HOST}:${port}`;
    for (const init of [{}, { method: 'POST', body: Buffer.alloc(20_000) }]) {
      const response = await fetch(plain, init);
      assert.equal(response.status, 400);
      assert.match(await response.text(), /Replace http:\/\/ with https:\/\//);
    }
    refused(await firn(['ls'], { url: plain }), /^firn: This port requires TLS\./);
  });

  await t.test('login --default remembers the node, until use or logout undoes it', async () => {
    const logIn = (password) => firn(['login', '--default', remote, `--fingerprint=${fingerprint}`],
      { ...laptop, input: `${password}\n` });
    const chosen = async () => lines(ok(await firn(['use', '--json'], laptop)).out)
      .filter((item) => item.default).map((item) => item.node);
    refused(await logIn('wrong'), /^firn: Wrong password for admin\.\n$/);
    assert.equal((await firn(['use', remote], laptop)).code, code.notFound);
    assert.match((await firn(['use', `${HOST}:${port}`], laptop)).err, /firn login --default https:/);
    assert.deepEqual(await chosen(), ['local']);
    ok(await logIn(PASSWORD));
    assert.deepEqual(await chosen(), [remote]);
    assert.equal(lines(ok(await firn(['node', '--json'], laptop)).out)[0].id, node.id);
    refused(await node.cli(['node'], laptop), /firn login/);
    for (const command of [['dashboard'], ['remote', 'enable'], ['remote', 'disable']])
      refused(await firn(command, laptop), /run `firn use local` first/);
    refused(await firn(['dashboard'], { ...laptop, url: remote }), /omit --url and FIRN_URL/);
    ok(await firn(['use', 'local'], laptop));
    assert.deepEqual(await chosen(), ['local']);
    ok(await firn(['use', `${HOST}:${port}`], laptop));
    assert.deepEqual(await chosen(), [remote]);
    ok(await firn(['node'], { ...laptop, url: `${HOST}:${port}` }));
    ok(await firn(['use', `${remote}/`], laptop));
    ok(await firn(['logout'], laptop));
    assert.deepEqual(await chosen(), ['local']);
    ok(await logIn(PASSWORD));
  });

  await t.test('a stored login does not hide the owner token', async () => {
    const root = asOwner(node, { env: { HOME: tempDir(t), FIRN_DATA_DIR: dir } });
    ok(await firn(['login'], { ...root, input: `${PASSWORD}\n` }));
    assert.match(ok(await firn(['dashboard'], root)).out, /#login=/);
  });

  await t.test('an address that is in use leaves the previous one open', async () => {
    const other = await listen(t, createServer(), 0, HOST);
    refused(await firn(['remote', 'enable', '--listen', `${HOST}:${other.address().port}`],
      asOwner(node)), /the address is in use/);
    const second = await startNode(t);
    refused(await firn(['remote', 'enable', '--listen', `0.0.0.0:${port}`],
      asOwner(second, { input: `${PASSWORD}\n` })), /the address is in use/);
    ok(await firn(['node'], laptop));
  });

  await t.test('the port opens again after kill -9', async () => {
    await node.kill9();
    node = await startNode(t, { dir });
    ok(await firn(['node'], laptop));
  });

  await t.test('disable closes the port and its connections, also across a restart', async () => {
    const open = connectTls({ host: HOST, port, rejectUnauthorized: false }).on('error', () => {});
    await once(open, 'secureConnect');
    const closed = new Promise((resolve) => { open.resume().on('close', resolve); });
    ok(await firn(['remote', 'disable'], asOwner(node)));
    await closed;
    await isClosed();
    await fails(['ls'], code.noNode, /firn use local/, laptop);
    await node.stop();
    node = await startNode(t, { dir, args: [`--http.listen=127.0.0.1:0,${HOST}:0`] });
    const { listen: configured, urls } = await status();
    assert.equal(configured, null);
    assert.equal(urls.length, 1);
    refused(await firn(['remote', 'disable'], asOwner(node)), /http\.listen contains/);
  });

  await t.test('http.insecure never opens the port without TLS', async () => {
    ok(await firn(['remote', 'enable', '--listen', `0.0.0.0:${port}`], asOwner(node)));
    await node.stop();
    node = await startNode(t, { dir, args: ['--http.insecure=true'] });
    assert.match((await status()).problem, /http\.insecure/);
    await isClosed();
  });
});

test('bare firn lists the common commands, and help --all lists all', async () => {
  const bare = await firn([]);
  assert.equal(bare.code, code.usage);
  const common = listedCommands(bare.err);
  assert.ok(common.length >= 10 && common.length <= 14, bare.err);
  assert.match(bare.err, /firn help --all/);
  assert.deepEqual(['images', 'send', 'get', 'publish', 'follow'].filter((name) => !common.includes(name)), []);
  const all = ok(await firn(['help', '--all'])).out;
  assert.deepEqual(common.filter((name) => !listedCommands(all).includes(name)), []);
  assert.equal((await firn(['help'])).out, all); // in a pipe
  const shown = async (...args) => (await onTerminal([program, ...args])).screen.replaceAll('\r', '');
  assert.equal(await shown('help'), bare.err);
  assert.equal(await shown('help', '--all'), all);
});
