// The data of a cluster of 0.2.0 open completely. Members a and b were stopped, and
// c was killed.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { readFileSync, readlinkSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { firn } from './lib/cli.mjs';
import { Firnd } from './lib/firnd.mjs';
import { releasedFile } from './lib/released.mjs';
import { tempDir } from './lib/scope.mjs';
import { until } from './lib/wait.mjs';

const stored = JSON.parse(readFileSync(releasedFile('0.2.0', 'data.json'), 'utf8'));
const sha256 = (path) => createHash('sha256').update(readFileSync(path)).digest('hex');

/** The client, with the owner's token from the data directory: b has a password. */
const run = (node, args, cwd) =>
  firn(args, { url: node.url(''), cwd, env: { FIRN_DATA_DIR: node.dir } });

async function cli(node, args, cwd) {
  const { code, out, err } = await run(node, args, cwd);
  assert.equal(code, 0, `firn ${args.join(' ')}: ${err}`);
  return out.trim();
}

async function checkKeys(nodes, turn) {
  const [a, , c] = nodes;
  for (const node of nodes) {
    await until('a key can be written', async () =>
      (await run(node, ['kv', 'set', 'turn', turn])).code === 0);
    assert.equal(await cli(node, ['kv', 'get', 'app/released']), 'v42');
  }
  const keys = (await cli(a, ['kv', 'ls', '-q', 'many/'])).split('\n');
  assert.deepEqual(keys, Array.from({ length: 300 }, (_, i) => `many/${i}`)
    .filter((key) => key !== 'many/7').sort());
  assert.equal(await cli(c, ['kv', 'get', 'many/299']), 'value 299');
  await until('the setting of the cluster applies', async () =>
    (await c.api('GET', '/limits')).upload_bytes_per_s === 77 << 20);
}

async function checkFiles([a, b, c], out) {
  for (const [node, version] of [[a, '1.1'], [c, '1.1'], [b, '1.2']])
    await cli(node, ['verify', stored.images[version]]);
  await cli(c, ['images', 'get', 'debian:stable', '-o', 'stable'], out);
  await cli(a, ['images', 'get', 'debian', '-o', 'latest'], out);
  await cli(a, ['get', 'Rechnung März.pdf'], out);
  await cli(c, ['get', 'folder'], out);
  for (const [path, sum] of Object.entries(stored.files))
    assert.equal(sha256(join(out, path)), sum, path);
  assert.ok(statSync(join(out, 'folder/bin/run')).mode & 0o100);
  assert.equal(readlinkSync(join(out, 'folder/link')), 'readme.txt');
  assert.ok(statSync(join(out, 'folder/nothing')).isDirectory());
  assert.match(await cli(c, ['images', 'ls', '--os', 'linux', '--label', 'team=web']),
    /debian/);
}

async function checkLogins(node, token) {
  const status = async (...call) => (await node.call(...call)).status;
  const headers = { authorization: `Bearer ${token}` };
  assert.equal(await status('GET', '/metrics', { headers }), 200);
  assert.equal(await status('GET', '/api/v1/blobs', { headers }), 403);
  assert.equal(await status('GET', '/api/v1/blobs'), 401);
  assert.ok(await status('POST', '/api/v1/session',
    { json: { user: 'admin', password: stored.password } }) < 300);
  assert.match(await cli(node, ['audit']), /prometheus/);
}

test('a cluster of 0.2.0 has all its data, before and after its level rises',
  async (t) => {
    const top = tempDir({ after() {} });
    execFileSync('tar', ['xzf', releasedFile('0.2.0', 'cluster.tar.gz'), '-C', top]);
    for (const turn of ['first start', 'second start']) {
      await t.test(turn, async (scope) => {
        const nodes = await Promise.all(['a', 'b', 'c'].map((name) => Firnd.start(scope,
          { dir: join(top, name), cluster: '', discovery: ['exchange'] })));
        const [a, b, c] = nodes;
        assert.deepEqual(nodes.map((node) => node.id), stored.ids);
        // The system has chosen other ports than those in the data.
        for (const [from, to] of [[a, b], [a, c], [c, b]]) await from.connect(to.peer);
        for (const [from, to] of [[a, b], [a, c], [c, a], [c, b]])
          await until('the members are linked', () => from.isLinkedTo(to.id));

        const { name, members } = await a.api('GET', '/cluster');
        assert.equal(name, 'released');
        assert.deepEqual(members.map((m) => m.id), [...stored.ids].sort());
        assert.equal(await cli(a, ['docs', 'get', 'cluster-config', 'motd']), 'hello');
        await checkKeys(nodes, turn);
        await checkFiles(nodes, tempDir(scope));
        await checkLogins(b, readFileSync(join(top, 'scraper'), 'utf8'));
        await until('the cluster uses the highest feature level', async () => {
          const level = (await c.api('GET', '/cluster')).feature_level;
          return level.current === level.supported;
        });
      });
    }
  });
