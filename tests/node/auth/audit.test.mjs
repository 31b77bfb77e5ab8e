// The audit log: through the API, in its file and through the CLI.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';

import { lines } from '../lib/cli.mjs';
import { startNode } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { PAGE, setPassword } from '../lib/login.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const audit = async (node, query = '') => (await node.api('GET', `/audit${query}`)).items;

test('each change is recorded with its caller, action and status', async (t) => {
  const node = await Firnd.start(t);
  const { hash } = await node.api('POST', '/blobs?tag=my%20tag', { body: 'firn' });
  await node.api('GET', '/blobs');
  await node.call('DELETE', '/api/v1/tags/none',
    { headers: { 'x-forwarded-for': '198.51.100.1, 203.0.113.9', authorization: `Bearer ${await node.untilOwnerToken()}` } });
  await node.api('POST', '/tokens', { json: { name: 'laptop', scopes: ['viewer'] } });
  const [token, none, blob, ...more] = await audit(node);
  assert.deepEqual(more, []);
  assert.deepEqual([blob.by, blob.address, blob.method, blob.action, blob.target, blob.status],
    ['local', '127.0.0.1', 'POST', 'addBlob', '/api/v1/blobs?tag=my tag', 201]);
  assert.deepEqual([none.action, none.status, none.address], ['deleteTag', 404, '203.0.113.9'],
    'a local proxy reports the address of its client');
  assert.equal(token.target, '/api/v1/tokens');
  assert.ok(token.id > none.id && none.id > blob.id);
  assert.ok(Math.abs(Date.parse(blob.time) - Date.now()) < 60_000);

  assert.deepEqual(await audit(node, '?action=deleteTag&target=tags/no'), [none]);
  assert.deepEqual(await audit(node, `?since=${blob.id}`), [token, none]);
  const page = await node.api('GET', '/audit?limit=2');
  assert.deepEqual(await audit(node, `?cursor=${page.next}`), [blob]);
  assert.ok(!readFileSync(join(node.dir, 'audit'), 'utf8').includes(hash));
});

test('a line names the token or file that its path does not name', async (t) => {
  const node = await Firnd.start(t);
  await node.api('POST', '/tokens', { json: { name: 'laptop', scopes: ['viewer'] } });
  const { hash } = await node.api('POST', '/blobs?name=report.pdf', { body: 'firn' });
  await node.api('GET', `/blobs/${hash}/ticket?named=true`);
  await node.api('DELETE', `/blobs/${hash}`);
  const named = async (query) => (await audit(node, query)).map(({ action, object }) => [action, object]);
  assert.deepEqual(await named('?target=laptop'), [['addToken', 'laptop']]);
  assert.deepEqual(await named('?target=report'),
    [['deleteBlob', 'report.pdf'], ['getBlobTicket', 'report.pdf'], ['addBlob', undefined]]);
});

test('a login that changes the password says so, without either password', async (t) => {
  const node = await startNode(t);
  const passwords = ['the first password', 'the second password'];
  await setPassword(node, passwords[0]);
  const logIn = (json) => node.api('POST', '/session', { json, headers: PAGE });
  await logIn({ password: passwords[0] });
  await logIn({ password: passwords[0], new_password: passwords[1] });
  const { items } = await node.api('GET', '/audit?action=login', { headers: { authorization: `Bearer ${node.ownerToken()}` } });
  assert.deepEqual(items.map(({ object, change }) => `${object} ${change}`).sort(), ['admin password', 'admin undefined']);
  assert.doesNotMatch(readFileSync(join(node.dir, 'audit'), 'utf8'), /first password|second password/);
});

test('a call is recorded even if its client disconnects before the response', async (t) => {
  const node = await Firnd.start(t);
  const port = node.http.split(':')[1];
  const token = await node.untilOwnerToken(); // a closed socket has no account
  const keys = Array.from({ length: 20 }, (_, i) => `key ${i}`);
  await Promise.all(keys.map((key) => new Promise((resolve) => {
    const text = `PUT /api/v1/docs/cluster-config/entries/${encodeURIComponent(key)} HTTP/1.1\r\n`
      + `Host: localhost\r\nAuthorization: Bearer ${token}\r\nContent-Length: 1\r\n\r\nx`;
    const client = connect(port, '127.0.0.1', () => client.write(text, () => client.destroy()));
    client.once('close', resolve);
  })));
  await until('all lines are written', async () =>
    (await audit(node)).filter(({ target }) => target.includes('/key ')).length === keys.length);
});

test('a killed node loses no audit line', async (t) => {
  const dir = tempDir(t);
  const node = await Firnd.start(t, { dir });
  for (let i = 0; i < 20; i++) await node.api('PUT', `/docs/cluster-config/entries/${i}`, { body: 'x' });
  await node.kill9();
  const again = await Firnd.start(t, { dir });
  const all = await audit(again);
  assert.deepEqual(all.map(({ target }) => target.split('/').at(-1)),
    Array.from({ length: 20 }, (_, i) => String(19 - i)));
});

test('refused origins are recorded, and a flood of them is summarized', async (t) => {
  const node = await Firnd.start(t);
  const refuse = () => node.call('POST', '/api/v1/blobs?secret=x',
    { headers: { origin: 'http://evil.example' }, body: 'x' });
  for (let i = 0; i < 50; i++) assert.equal((await refuse()).status, 403);
  const [one, ...more] = await audit(node, '?refused=true');
  assert.deepEqual(more, []);
  assert.deepEqual([one.status, one.target, one.by], [403, '/api/v1/blobs', undefined]);
  await node.stop();
  const text = readFileSync(join(node.dir, 'audit'), 'utf8');
  assert.equal(lines(text).at(-1).count, 49);
});

test('firn audit prints the latest lines and follows new ones', async (t) => {
  const node = await Firnd.start(t);
  await node.api('POST', '/blobs?tag=one', { body: '1' });
  await node.api('POST', '/blobs?tag=two', { body: '2' });
  const { out } = await node.cli(['audit']);
  assert.match(out, /^\S+Z\tlocal\t127\.0\.0\.1\t201\tPOST \/api\/v1\/blobs\?tag=one\n.*tag=two\n$/);
  const json = await node.cli(['audit', '--json', '--target', 'one']);
  assert.deepEqual(lines(json.out).map(({ action }) => action), ['addBlob']);
  assert.match((await node.cli(['audit', '--since', 'now'])).err, /2026-11-20/);

  const follower = node.spawn(['audit', '-f', '-n', '1']);
  let seen = '';
  follower.stdout.on('data', (d) => { seen += d; });
  await until('the last line', () => seen.includes('tag=two'));
  await node.api('DELETE', '/tags/two');
  await until('the new line', () => seen.includes('DELETE /api/v1/tags/two'));
  assert.ok(!seen.includes('tag=one'));
  follower.kill('SIGINT');
  assert.equal((await follower.done).code, 0);
});
