// Which hosts an import may contact, and where its credentials go. Every URL leads to a server
// of this test. tests/unit/server_origin/test_host_rule.c covers the other addresses.
import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

import { lacking } from '../lib/installed.mjs';
import { HOST, noHost, setPassword } from '../lib/login.mjs';
import { certificate, digest, failure, file, imported, redirect, startImporter, startOrigin } from '../lib/origin.mjs';
import { tempDir } from '../lib/scope.mjs';

const content = Buffer.from('content');
const LOOPBACK = /a loopback address; to import from it, add it to import\.allowed_hosts, alone or with port \d+/;

test('an unlisted loopback address is refused, also for a redirect and a sums file', async (t) => {
  const [listed, other] = [await startOrigin(t), await startOrigin(t)];
  const node = await startImporter(t, listed.address);
  const url = listed.serve('/a', file(content));
  const hidden = other.serve('/a', file(content));

  for (const host of ['127.0.0.1', 'localhost', '2130706433', '[::ffff:127.0.0.1]']) {
    const target = `http://${host}:${other.port}/a`;
    assert.match(await failure(node, { url: target }), LOOPBACK, host);
    listed.serve('/second', redirect(target));
    const first = listed.serve('/first', redirect('/second'));
    assert.match(await failure(node, { url: first }), LOOPBACK, host);
    assert.match(await failure(node, { url, checksum: first }), LOOPBACK, host);
  }
  assert.match(await failure(node, { url, checksum: hidden }), LOOPBACK);
  assert.equal(other.connections, 0);
  assert.deepEqual(await imported(node, { url }), content);
});

test('an address of the node is refused', { skip: noHost }, async (t) => {
  const [listed, own] = [await startOrigin(t), await startOrigin(t, { host: HOST })];
  const node = await startImporter(t, listed.address);
  const url = own.serve('/a', file(content));

  assert.match(await failure(node, { url }), /an address of this node/);
  assert.match(await failure(node, { url: listed.serve('/a', redirect(url)) }), /an address of this node/);
  assert.equal(own.connections, 0);
});

const unshare = process.getuid() === 0 ? '-m' : '-rm';

test('the rule applies to the address that a name resolves to',
  { skip: spawnSync('unshare', [unshare, 'true']).status !== 0 && 'needs a mount namespace' }, async (t) => {
    const [origin, proxy] = [await startOrigin(t), await startOrigin(t)];
    const hosts = join(tempDir(t), 'hosts');
    writeFileSync(hosts, '127.0.0.1 listed.test other.test proxied.test\n');
    const node = await startImporter(t, 'listed.test,*.test', {
      env: { http_proxy: proxy.url, no_proxy: 'listed.test,other.test' },
      shell: `exec unshare ${unshare} sh -c 'mount --bind ${hosts} /etc/hosts && exec "$0" "$@"' "$0" "$@"`,
    });
    const at = (host, path) => `http://${host}:${origin.port}${path}`;
    origin.serve('/a', file(content));

    for (const host of ['other.test', 'proxied.test']) {
      assert.match(await failure(node, { url: at(host, '/a') }), LOOPBACK);
      origin.serve('/b', redirect(at(host, '/a')));
      assert.match(await failure(node, { url: at('listed.test', '/b') }), LOOPBACK);
    }
    assert.deepEqual(origin.requests.map(({ url }) => url), ['/b', '/b']);
    assert.equal(proxy.connections, 0);
    assert.deepEqual(await imported(node, { url: at('listed.test', '/a') }), content);
  });

test('a proxy gets only requests that the rule permits', async (t) => {
  // This proxy responds by itself, and forwards nothing.
  const [proxy, other] = [await startOrigin(t), await startOrigin(t)];
  const node = await startImporter(t, '', { env: { http_proxy: proxy.url } });
  proxy.serve('/a', file(content));
  proxy.serve('/b', redirect(`${other.url}/a`));

  assert.match(await failure(node, { url: `http://localhost:${other.port}/a` }), LOOPBACK);
  assert.match(await failure(node, { url: 'http://origin.invalid/b' }), LOOPBACK);
  assert.deepEqual(await imported(node, { url: 'http://origin.invalid/a' }), content);
  assert.deepEqual(proxy.requests.map(({ url }) => url), ['http://origin.invalid/b', 'http://origin.invalid/a']);
  assert.equal(other.connections, 0);
});

test('an operator cannot leave the listed hosts through a redirect or a sums file', async (t) => {
  const proxy = await startOrigin(t);
  const node = await startImporter(t, 'listed.invalid', { env: { http_proxy: proxy.url } });
  const token = await node.newToken('operator', 'operator');
  // Until a password is set, every local caller is an administrator.
  await setPassword(node);
  const call = node.call.bind(node);
  node.call = (method, path, more) => call(method, path, { ...more, headers: { authorization: `Bearer ${token}` } });
  const [url, away] = ['a', 'b'].map((path) => `http://listed.invalid/${path}`);
  proxy.serve('/a', file(content));
  proxy.serve('/b', redirect('http://other.invalid/a'));

  for (const json of [{ url: away }, { url, checksum: away }, { url, checksum: 'http://other.invalid/a' }])
    assert.match(await failure(node, json), /other\.invalid is not in import\.allowed_hosts for port 80;/);
  assert.deepEqual(proxy.requests.map((request) => request.url), [away, away]);
  assert.deepEqual(await imported(node, { url }), content);
});

test('only http and https are used, and redirects end', async (t) => {
  const [origin, other] = [await startOrigin(t), await startOrigin(t)];
  const node = await startImporter(t, '127.0.0.1');
  const local = join(tempDir(t), 'file');
  writeFileSync(local, content);

  for (const url of [`file://${local}`, `ftp://${other.address}/a`]) {
    assert.match(await failure(node, { url }), /http or https/);
    assert.match(await failure(node, { url: origin.serve('/a', redirect(url)) }), /http or https/);
  }
  assert.equal(other.connections, 0);
  assert.match(await failure(node, { url: origin.serve('/loop', redirect('loop')) }), /more than 10 times/);
});

/** Writes a self-signed certificate to `dir`/`name`, and returns the options of startOrigin(). */
test('https needs a trusted certificate, and a step down to http needs a checksum', { skip: lacking('openssl') }, async (t) => {
  const dir = tempDir(t);
  const trusted = await startOrigin(t, certificate(dir, 'trusted'));
  const unknown = await startOrigin(t, certificate(dir, 'unknown'));
  const plain = await startOrigin(t);
  const node = await startImporter(t, '127.0.0.1', { env: { SSL_CERT_FILE: join(dir, 'trusted') } });
  const url = trusted.serve('/down', redirect(plain.serve('/a', file(content))));

  assert.match(await failure(node, { url: unknown.serve('/a', file(content)) }), /certificate of 127\.0\.0\.1/);
  assert.match(await failure(node, { url }), /from https to http/);
  assert.equal(unknown.requests.length + plain.connections, 0);
  assert.deepEqual(await imported(node, { url, checksum: digest(content) }), content);
  assert.deepEqual(await imported(node, { url: trusted.serve('/a', file(content)) }), content);
});

test('the node and the client find the CA certificates of each distribution',
  { skip: spawnSync('unshare', ['-m', 'true']).status !== 0 && 'mount namespaces need root' || lacking('openssl') }, async (t) => {
    const [dir, etc] = [tempDir(t), tempDir(t)];
    const origin = await startOrigin(t, certificate(dir, 'ca'));
    const url = origin.serve('/a', file(content));
    origin.serve('/api/v1/node', file(Buffer.from('{}')));
    const shell = `exec unshare -m sh -c 'mount --bind ${etc} /etc && exec "$0" "$@"' "$0" "$@"`;
    const env = { SSL_CERT_FILE: '', SSL_CERT_DIR: '', CURL_CA_BUNDLE: '' };
    const node = await startImporter(t, '127.0.0.1', { shell, env });
    const client = () => promisify(execFile)('sh', ['-c', shell, process.env.FIRN, `--url=${origin.url}`, 'node', '--json'],
      { env: { ...process.env, ...env, HOME: dir, no_proxy: '*' } });

    assert.match(await failure(node, { url }), /no CA certificates; install the package ca-certificates/);
    mkdirSync(join(etc, 'ssl/certs'), { recursive: true });
    await assert.rejects(client(), /install the package ca-certificates: this machine has no CA certificates/);
    for (const path of ['ssl/certs/ca-certificates.crt', 'pki/ca-trust/extracted/pem/tls-ca-bundle.pem',
      'pki/tls/certs/ca-bundle.crt', 'ssl/ca-bundle.pem', 'ssl/cert.pem']) {
      cpSync(join(dir, 'ca'), join(etc, path));
      assert.deepEqual(await imported(node, { url }), content, path);
      await client();
      rmSync(join(etc, path.split('/')[0]), { recursive: true });
    }
  });

test('credentials go only to their own host, and appear in no message', async (t) => {
  const [origin, mirror] = [await startOrigin(t), await startOrigin(t, { host: '127.0.0.2' })];
  const node = await startImporter(t, '127.0.0.1,127.0.0.2', { args: ['--log.level=debug'] });
  const secretUrl = (path) => `http://sesame:open%40sesame@${origin.address}${path}?sig=sesame`;
  const login = `Basic ${btoa('sesame:open@sesame')}`;
  origin.serve('/first', redirect('/second'));
  origin.serve('/second', redirect(mirror.serve('/third', redirect(origin.serve('/last', file(content))))));

  assert.deepEqual(await imported(node, { url: secretUrl('/first') }), content);
  assert.deepEqual(origin.requests.map((r) => [r.url, r.authorization]),
    [['/first?sig=sesame', login], ['/second', login], ['/last', undefined]]);
  assert.doesNotMatch(JSON.stringify(mirror.requests), /sesame|authorization/);

  origin.serve('/away', redirect(`${mirror.url}/missing?sig=sesame`));
  const messages = [];
  for (const json of [{ url: secretUrl('/missing') }, { url: secretUrl('/away') },
    { url: secretUrl('/last'), checksum: secretUrl('/missing') },
    { url: secretUrl('/last'), checksum: digest('other') },
    { url: secretUrl('/last').replace('http', 'ftp') }]) messages.push(await failure(node, json));
  const shown = [messages, await node.api('GET', '/transfers'), await node.api('GET', '/audit')];
  await node.stop();
  assert.doesNotMatch(JSON.stringify(shown) + node.log, /sesame/);
});
