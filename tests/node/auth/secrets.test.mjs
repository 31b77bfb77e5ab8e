// Tokens, codes and passwords reach only their recipient.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

import { code, firn, succeed } from '../lib/cli.mjs';
import { startNode } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { setPassword } from '../lib/login.mjs';
import { tempDir } from '../lib/scope.mjs';
import { listen } from '../lib/server.mjs';
import { until } from '../lib/wait.mjs';

const noIPv6 = !Object.values(networkInterfaces()).flat().some((a) => a.address === '::1')
  && 'needs IPv6 on loopback';
const portOf = (node) => new URL(node.url('')).port;
const asOwner = (node, url = node.url('')) => ({ url, env: { FIRN_DATA_DIR: node.dir } });

/** A server at [::1]. Returns its port and the Authorization headers that it receives. */
async function otherServer(t, port = 0) {
  const tokens = [];
  const server = createServer((request, response) => {
    if (request.headers.authorization) tokens.push(request.headers.authorization);
    response.writeHead(404, { connection: 'close' }).end();
  });
  await listen(t, server, { host: '::1', port, ipv6Only: true });
  return { tokens, port: server.address().port };
}

test('with localhost, the owner token goes only to the address of the node', { skip: noIPv6 }, async (t) => {
  const node = await Firnd.start(t);
  await setPassword(node);
  const { tokens, port } = await otherServer(t, Number(portOf(node)));
  const owner = asOwner(node, `http://localhost:${port}`);
  await succeed(['user', 'ls'], owner);
  // With the node stopped, every version of libcurl would fall back to [::1].
  await node.kill9();
  assert.notEqual((await firn(['user', 'ls'], owner)).code, code.ok);
  assert.deepEqual(tokens, []);
});

test('a follower reads the new owner token after each start of its node', async (t) => {
  let follower;
  t.after(() => follower.kill('SIGKILL') && follower.done); // before its folder is removed
  const node = await startNode(t);
  const source = tempDir(t), target = join(tempDir(t), 'app');
  await node.succeed(['cluster', 'new']);
  await setPassword(node);
  const owner = asOwner(node);
  for (const name of ['first', 'second']) {
    await node.stop();
    follower ??= node.spawn(['follow', 'app', target], owner);
    await node.restart({ samePort: true, sameHttp: true });
    writeFileSync(join(source, name), name);
    await succeed(['publish', 'app', source], owner);
    await until('the follower has the revision', () => existsSync(join(target, name)));
  }
});

test('a node at 0.0.0.0 does not vouch for [::1]', { skip: noIPv6 }, async (t) => {
  const { tokens, port } = await otherServer(t);
  const dir = tempDir(t);
  const ask = (address) => {
    writeFileSync(join(dir, 'owner'), `firn-owner 1\nfirn_token\n${address}:${port}\n`);
    return firn(['user', 'ls'], { url: `http://[::1]:${port}`, env: { FIRN_DATA_DIR: dir } });
  };
  await ask('0.0.0.0');
  assert.deepEqual(tokens, []);
  await ask('[::]');
  assert.deepEqual(tokens, ['Bearer firn_token']);
});

test('localhost reaches a node that listens only at [::1]', { skip: noIPv6 }, async (t) => {
  const node = await Firnd.start(t, { args: ['--http.listen=[::1]:0'] });
  await setPassword(node);
  assert.match((await succeed(['user', 'ls'], asOwner(node, `http://localhost:${portOf(node)}`))).out, /admin/);
});

test('codes and tickets are read from standard input and from files', async (t) => {
  const [a, b, c] = await Promise.all([0, 1, 2].map(() => startNode(t)));
  const file = join(tempDir(t), 'code');
  const command = (await succeed(['cluster', 'new'], asOwner(a))).out;
  await succeed(['cluster', 'join', '-'], { ...asOwner(b), input: command });

  const missing = await firn(['cluster', 'join', '--code-file', file], asOwner(c));
  assert.match(missing.err, /Cannot read the code from .*No such file/);
  assert.match((await firn(['cluster', 'join', '-'], asOwner(c))).err, /no code in standard input/);
  assert.equal((await firn(['cluster', 'join'], asOwner(c))).code, code.usage);
  const commented = await firn(['cluster', 'join', '-'], { ...asOwner(c), input: `# ${command}` });
  assert.match(commented.err, /no code in standard input/);
  const invitation = (await succeed(['cluster', 'invite', '-q'], asOwner(a))).out;
  writeFileSync(file, `# used: ${command}${invitation}# the end`);
  await succeed(['cluster', 'join', '--code-file', file], asOwner(c));
  assert.equal((await a.api('GET', '/cluster')).members.length, 3);

  await succeed(['docs', 'new', 'notes'], asOwner(a));
  const ticket = (await succeed(['docs', 'share', 'notes', '--write'], asOwner(a))).out;
  assert.match((await succeed(['docs', 'join', '-', 'copy'], { ...asOwner(b), input: ticket })).out, /copy/);

  await a.call('DELETE', `/api/v1/cluster/invitations/${invitation.trim()}`);
  await a.call('DELETE', `/api/v1/docs/${ticket.trim()}`);
  await until('the audit log has both, masked', async () =>
    /(?=.*\/join\*\*\*)(?=.*\/doc\*\*\*)/.test(JSON.stringify(await a.api('GET', '/audit'))));
});

test('tokens are read from standard input and from files', async (t) => {
  const node = await Firnd.start(t);
  const cwd = tempDir(t);
  await node.api('PUT', '/images/base/1', { body: Buffer.alloc(4096, 1) });
  await setPassword(node);
  const token = (await succeed(['token', 'new', 'vm', '--scope', 'images:read'], asOwner(node))).out;
  writeFileSync(join(cwd, 'token'), token);

  const url = `http://localhost:${portOf(node)}`;
  const vm = { url, cwd, env: { FIRN_TOKEN_FILE: 'token' } };
  assert.match((await succeed(['images', 'ls'], vm)).out, /base/);
  const missing = await firn(['images', 'ls'], { url, cwd, env: { FIRN_TOKEN_FILE: 'none' } });
  assert.match(missing.err, /Cannot read the token from none/);

  await succeed(['images', 'overlay', 'base:1', 'a', '--token-file', 'token'], vm);
  await succeed(['images', 'overlay', 'base:1', 'b', '--token-file', '-'], { ...vm, input: token });
  for (const name of ['a', 'b']) {
    assert.ok(readFileSync(join(cwd, name)).includes(`:${token.trim().split('.')[0]}@127.0.0.1:${portOf(node)}/api/`));
  }
});

test('credentials in URLs are masked in reports, logs and errors', async (t) => {
  const node = await Firnd.start(t, {
    args: ['--log.level=debug', '--relay.https=https://anna:hunter2@127.0.0.1:1'],
  });
  const token = await node.newToken('x', 'viewer');
  const seen = [
    await node.call('GET', '/api/v1/nothing?access_token=hunter2'),
    await node.call('DELETE', '/api/v1/tags/x?password=hunter2'),
    await node.call('DELETE', `/api/v1/tokens/${token}`),
    await firn(['ls'], { url: 'http://anna:hunter2@127.0.0.1:1' }),
  ];
  await until('the requests are logged', () => node.log.includes('/tokens/firn_***'));
  for (const path of ['/config', '/diag', '/audit', '/logs?level=debug']) {
    seen.push(await node.api('GET', path));
  }
  const all = JSON.stringify(seen) + node.log;
  assert.ok(all.includes('https://***@127.0.0.1:1') && all.includes('access_token=***'));
  assert.ok(!all.includes('hunter2') && !all.includes(token.split('.')[0]));
});

test('a password or token may have a byte order mark and any line end', async (t) => {
  const node = await Firnd.start(t);
  const owner = asOwner(node);
  const password = 'correct horse battery';
  for (const [input, message] of [
    ['', /first line of standard input/], [Buffer.from(`\ufeff${password}\n`, 'utf16le'), /UTF-8/], ['x'.repeat(5000), /too long/],
  ])
    assert.match((await firn(['passwd'], { ...owner, input })).err, message);
  await succeed(['passwd'], { ...owner, input: `\ufeff${password}\r\n\r\n` });
  const guest = (env) => ({ url: node.url(''), env: { HOME: tempDir(t), ...env } });
  await succeed(['login'], { ...guest(), input: password });
  const token = `${(await succeed(['token', 'new', 'job', '--scope', 'admin', '-q'], owner)).out}`;
  await succeed(['user', 'ls'], guest({ FIRN_TOKEN: `\ufeff${token}\r\n` }));
  assert.match((await firn(['user', 'ls'], guest({ FIRN_TOKEN: '' }))).err, /FIRN_TOKEN is set, but empty/);
  await succeed(['login'], { ...guest(), input: `\ufeff${password}\r\n` });
  assert.match((await firn(['login'], { ...guest(), input: '\ufeffanother password\n' })).err, /Wrong password/);
});

test('an unexpanded variable in a setting gets a warning without the value', (t) => {
  const dir = tempDir(t);
  const file = join(dir, 'firn.yaml');
  writeFileSync(file, 'cluster.secret: ${HUNTER}\nnode.labels: [a=$(RACK)]\nnode.name: a$b\n');
  const { status, stderr } = spawnSync(process.env.FIRND,
    [`--config=${file}`, `--data_dir=${dir}`, '--check-config'], { env: {}, encoding: 'utf8' });
  assert.equal(status, 0);
  assert.match(stderr, /firn.yaml:1: cluster.secret looks like an unexpanded/);
  assert.match(stderr, /firn.yaml:2: node.labels looks like an unexpanded/);
  assert.doesNotMatch(stderr, /HUNTER|node.name/);
});

test('--check-config reports placeholders and a wrong access.peers', (t) => {
  const check = (flag) => spawnSync(process.env.FIRND,
    [flag, `--data_dir=${tempDir(t)}`, '--check-config'], { env: {}, encoding: 'utf8' });
  for (const secret of ['$SECRET', '{{ secret }}'])
    assert.match(check(`--cluster.secret=${secret}`).stderr, /looks like an unexpanded/);
  assert.equal(check('--cluster.secret=$Ecret').stderr, '');
  for (const peers of ['member', 'members,anyone']) {
    const { status, stderr } = check(`--access.peers=${peers}`);
    assert.equal(status, 2);
    assert.match(stderr, /"members?" is not a node id/);
  }
});
