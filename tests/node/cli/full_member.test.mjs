// Jobs whose FIRN_URL begins with a member that has a full disk.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';

import { Client, code } from '../lib/cli.mjs';
import { formCluster, startNode, untilVoters } from '../lib/cluster.mjs';
import { noise, writeFiles } from '../lib/content.mjs';
import { MIB } from '../lib/disk_image.mjs';
import { LISTED } from '../lib/imports.mjs';
import { tempDir } from '../lib/scope.mjs';
import { serve } from '../lib/server.mjs';
import { SmallDisk } from '../lib/small_disk.mjs';

test('a full disk on the first member', async (t) => {
  const disk = SmallDisk.create(t, 96 * MIB);
  if (!disk) {
    t.skip('no file system can be mounted here; root may');
    return;
  }
  const options = { discovery: ['exchange'], args: [LISTED] };
  const full = await startNode(t, { ...options, dir: join(disk.dir, 'data') });
  const [second, third] = [await startNode(t, options), await startNode(t, options)];
  await formCluster([full, second, third], 'keys');
  await untilVoters([full, second, third], 3);
  const cwd = writeFiles(tempDir(t), { large: noise(40 * MIB), ...Object.fromEntries(['old', 'base', 'a', 'b', 'c', 'd', 'site/x', 'site/y', 'etc/z']
    .map((name) => [name, randomBytes(2 * MIB)])) });
  const listOf = (...nodes) => new Client(nodes.map((node) => node.cliUrl).join(','), { cwd });
  const job = listOf(full, second, third);
  const MOVED = new RegExp(`${full.cliUrl} is out of storage space; using ${second.cliUrl} instead`);
  const move = (args) => job.fails(args, code.ok, MOVED);
  const assertHas = async (name, file) => assert.ok((await second.succeed([...name, '-o', '-'])).bytes.equals(readFileSync(join(cwd, file))), file);
  await job.succeed(['add', 'old']);
  await job.succeed(['images', 'add', 'web:0', 'base']);
  writeFileSync(join(disk.dir, 'other'), Buffer.alloc(disk.free - 24 * MIB));

  await t.test('images add of a large disk continues on the next member, unless it comes from a pipe', async () => {
    const large = readFileSync(join(cwd, 'large'));
    const origin = await serve(t, createServer((req, res) => res.end(large)));
    assert.doesNotMatch((await job.fails(['images', 'add', 'piped:1', '-'], code.failed, /space/, { input: large })).err, /instead/);
    for (const [version, source] of [[1, 'large'], [2, `${origin}/large`]]) {
      await move(['images', 'add', `web:${version}`, source, '--copies', '2']);
      await assertHas(['images', 'get', `web:${version}`], 'large');
    }
  });

  await t.test('a release succeeds after another program has filled the disk', async () => {
    disk.fill();
    await move(['images', 'add', 'web:3', 'a', '--copies', '2']);
    await job.succeed(['images', 'promote', 'web:3', 'stable']);
    await assertHas(['images', 'get', 'web:stable'], 'a');
  });

  await t.test('publish and kv set succeed', async () => {
    assert.match((await move(['publish', 'etc', 'etc'])).out, /^Published revision 1 /);
    await job.succeed(['kv', 'set', 'key', 'value']);
    assert.equal(await job.output(['kv', 'get', 'key']), 'value');
  });

  await t.test('add and send store their files on the next member', async () => {
    await assertHas(['get', (await move(['add', '-q', 'b'])).out.trim()], 'b');
    const { out, err } = await move(['add', 'c', 'old', 'd']);
    assert.deepEqual(out.trim().split('\n').map((line) => line.slice(66)), ['c', 'old', 'd']);
    assert.equal(err.trim().split('\n').length, 1);
    await assertHas(['get', out.slice(0, 64)], 'c');
    assert.equal((await second.api('GET', `/collections/${JSON.parse((await move(['send', '--json', 'site'])).out).hash}`)).items.length, 2);
  });

  await t.test('a pipe is not repeated, and a deletion stays on the full member', async () => {
    assert.doesNotMatch((await job.fails(['add', '-'], code.failed, /space/, { input: randomBytes(2 * MIB) })).err, /instead/);
    assert.doesNotMatch((await job.succeed(['rm', '--force', 'old'])).err, /instead/);
    disk.fill();
  });

  await t.test('if all members are full, each is tried once, and the error is that of the first', async () => {
    let refusals = 0;
    const other = await serve(t, createServer((req, res) => {
      const isWrite = req.method !== 'GET';
      refusals += isWrite;
      if (req.url === '/readyz') return res.writeHead(200, { 'x-firn-member': 'ready' }).end();
      return res.writeHead(isWrite ? 507 : 404, { 'content-type': 'application/problem+json' })
        .end(JSON.stringify({ code: isWrite ? 'no_space' : 'route_not_found', detail: 'the second disk' }));
    }));
    writeFiles(cwd, { f: randomBytes(MIB / 2) });
    for (const args of [['add', 'f'], ['publish', 'f', 'f']]) {
      refusals = 0;
      const { err } = await listOf(full, { cliUrl: other }).fails(args, code.failed, /firn prune/);
      assert.doesNotMatch(err, /second disk/i);
      assert.equal(refusals, 1);
    }
  });
});
