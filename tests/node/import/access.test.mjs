// These tests cover the permissions of imports, their secrets, and the sharing of their results.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { startCluster, startNode } from '../lib/cluster.mjs';
import { noise } from '../lib/content.mjs';
import {
  LISTED, noNginx, startImport, startNginx, sum, untilClean, untilEnded, untilTransfer,
} from '../lib/imports.mjs';
import { PASSWORD } from '../lib/login.mjs';
import { fileScope } from '../lib/scope.mjs';

const options = { skip: noNginx };
const scope = fileScope();
let nginx, alder, birch;

const bearer = (token) => ({ authorization: `Bearer ${token}` });
const newToken = (node, scopes) => node.newToken(randomUUID(), ...scopes);

/** Require a login, and send the owner token with each call that has no other. */
async function requireLogin(node) {
  const owner = await node.untilOwnerToken();
  const call = node.call.bind(node);
  node.call = (method, path, more) =>
    call(method, path, { ...more, headers: { ...bearer(owner), ...more?.headers } });
  await node.api('PUT', '/users/admin', { json: { password: PASSWORD, role: 'admin' } });
}

before(async () => {
  if (noNginx) return;
  [nginx, [alder, birch]] = await Promise.all([startNginx(scope),
    startCluster(scope, 2, { options: { args: [LISTED, '--log.level=debug'] } })]);
  await Promise.all([alder, birch].map(requireLogin));
});

test('each role imports only from its hosts, directly and forwarded', options, async () => {
  const listed = nginx.put('role.raw', 'a disk');
  const unlisted = listed.replace('127.0.0.1', 'localhost');
  const ok = undefined;
  const rows = [
    [['admin'], ok, ok, ok, 'import_refused'],
    [['import', 'images:write', 'blobs:write', 'node:read'], ok, ok, ok, 'import_refused'],
    [['operator'], ok, 'import_refused', ok, 'import_refused'],
    [['images:write', 'blobs:write', 'node:read'], ...Array(4).fill('scope_missing')],
    [['viewer', 'import'], ...Array(4).fill('scope_missing')],
  ];
  for (const [scopes, ...expected] of rows) {
    const headers = bearer(await newToken(alder, scopes));
    for (const route of ['/imports', '/images/role/1/import']) {
      const codes = [];
      for (const prefix of ['', `/nodes/${birch.id}/api/v1`]) {
        for (const url of [listed, unlisted]) {
          const { status, body } = await alder.call('POST', `/api/v1${prefix}${route}`, { json: { url }, headers });
          assert.equal(status, body.code ? 403 : 202);
          codes.push(body.code);
        }
      }
      assert.deepEqual(codes, expected, `${scopes} at ${route}`);
    }
  }
  const headers = bearer(await newToken(alder, ['operator']));
  const sums = await alder.call('POST', '/api/v1/imports', { json: { url: listed, checksum: unlisted }, headers });
  assert.equal(sums.body.code, 'import_refused');
  const shared = await alder.cli(['config', 'set', '--all', 'import.allowed_hosts=*'],
    { env: { FIRN_TOKEN: await newToken(alder, ['admin']) } });
  assert.match(shared.err, /cannot be shared/);
});

test('--check-config refuses an invalid list of hosts', () => {
  const { status, stderr } = spawnSync(process.env.FIRND,
    ['--check-config', '--data_dir=/nonexistent', '--import.allowed_hosts=example.org,10.0.0.0/99']);
  assert.notEqual(status, 0);
  assert.match(String(stderr), /import\.allowed_hosts: .*10\.0\.0\.0\/99/);
});

test('a checksum alone does not give access to content', options, async () => {
  const secret = 'a private disk';
  const checksum = sum(secret);
  const url = `${nginx.put('private.raw', secret)}?sig=1`;
  await untilEnded(alder, await startImport(alder, undefined, { url, checksum, unpack: true }));

  const other = nginx.put('private.raw', 'another disk');
  for (const node of [alder, birch]) {
    const env = { FIRN_TOKEN: await newToken(node, ['import', 'images:read', 'images:write']) };
    const add = (...args) => node.cli(['images', 'add', ...args], { env });
    const stolen = await add('stolen:1', other, '--checksum', checksum);
    assert.equal(stolen.code, code.mismatch, stolen.err);
    const own = await add(`own:${node.id}`, other);
    assert.equal(own.code, code.ok, own.err);
  }
  const shared = await untilEnded(birch, await startImport(birch, 'shared/1', { url: other, checksum }));
  assert.equal(shared.state, 'completed', shared.error?.detail);
});

test('credentials and queries are kept only until the import ends', options, async () => {
  const bytes = noise(8_000_000);
  const hide = (url) => `${url.replace('//', '//hunter2user:hunter2pass@')}?hunter2key=hunter2value`;
  const url = hide(nginx.put('secret.raw', bytes));
  const checksum = hide(nginx.put('SUMS', `${sum(bytes).slice(7)}  secret.raw\n`));
  const seen = [];
  const since = new Map();
  for (const node of [alder, birch]) since.set(node, (await node.api('GET', '/events?wait=0')).next);
  async function collect() {
    for (const node of [alder, birch]) {
      for (const path of ['/transfers', '/images', '/cluster/kv', '/logs?limit=1000', '/audit',
        `/events?since=${since.get(node)}&wait=0`, '/diag', '/diag/errors'])
        seen.push(await node.api('GET', path));
      seen.push(node.log);
    }
  }

  const started = await startImport(alder, 'secret/1', { url, checksum, max_bps: 1000 });
  await untilTransfer(alder, started.id, 'bytes arrive', (transfer) => transfer.bytes_done > 0);
  await collect();
  await alder.api('PATCH', `/transfers/${started.id}`, { json: { max_bps: 0 } });
  assert.equal((await untilEnded(alder, started)).state, 'completed');
  const env = { FIRN_TOKEN: await newToken(alder, ['admin']) };
  for (const args of [['add', hide(nginx.url('missing'))], ['add', url], ['images', 'add', 'secret', url],
    ['add', hide(nginx.url('x').replace('http', 'ftp'))], ['--node', birch.id, 'images', 'add', 'secret:2', url]]) {
    const { out, err } = await alder.cli(args, { env });
    seen.push(out, err);
  }
  await Promise.all([alder, birch].map(untilClean));
  await collect();
  assert.ok(seen.some((one) => one.events?.some((event) => event.data.import)), 'the events are included');
  for (const one of seen) assert.doesNotMatch(Buffer.isBuffer(one) ? String(one) : JSON.stringify(one), /hunter2/);

  assert.equal((await alder.api('GET', '/images/secret/1')).origin.url, nginx.url('secret.raw'));
  await Promise.all([alder.stop(), birch.stop()]);
  for (const { dir } of [alder, birch]) {
    for (const file of readdirSync(dir, { recursive: true, withFileTypes: true }).filter((f) => f.isFile()))
      assert.ok(!readFileSync(join(file.parentPath ?? file.path, file.name)).includes('hunter2'), file.name);
  }
});

test('without a cluster, only the origin that the node itself has recorded is trusted', options, async (t) => {
  const node = await startNode(t, { args: [LISTED] });
  /** Import a version again, whose entry claims the URL for other content than the URL has. */
  async function importAgain(name, query) {
    const url = nginx.put(`${name}.raw`, `the real content of ${name}`);
    const { hash, size } = await node.addBytes(Buffer.from(`as recorded for ${name}`));
    await node.api('PUT', `/docs/image-catalogue/entries/${encodeURIComponent(`image/${name}/1/${hash}/`)}${query}`,
      { body: JSON.stringify({ size, format: 'raw', origin: { url, redacted: false, unpack: true } }) });
    return untilEnded(node, await startImport(node, `${name}/1`, { url }));
  }
  assert.equal((await importAgain('own', '')).state, 'completed');
  // Up to 0.9.0, a neighbour could write such an entry.
  const { id: author } = await node.api('POST', '/authors', { json: {} });
  assert.match((await importAgain('foreign', `?author=${author}`)).error.detail, /already exists with different content/);
});
