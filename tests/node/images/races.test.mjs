// Two nodes add one version with different content. No success may name the other node's content.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { startCluster, startWithSecret } from '../lib/cluster.mjs';
import { writeFiles } from '../lib/content.mjs';
import { file as download, startOrigin } from '../lib/origin.mjs';
import { tempDir } from '../lib/scope.mjs';
import { newPublisher } from '../lib/signing.mjs';
import { until } from '../lib/wait.mjs';

test('connected members accept only one content of a version, until it is deleted', async (t) => {
  const origin = await startOrigin(t);
  const nodes = await startCluster(t, 2, { options: { args: ['--import.allowed_hosts=127.0.0.1'], env: { no_proxy: '*' } } });
  const [a, b] = nodes;
  const put = async (node, version, body = randomBytes(4096)) => (await node.call('PUT', `/api/v1/images/web/${version}`, { body })).status;
  const body = randomBytes(4096);
  // Only the claim can refuse the second content, because b receives the entries without their values.
  await b.api('PUT', '/docs/image-catalogue/policy', { json: { fetch: 'nothing' } });
  for (let version = 1; version <= 3; version++)
    assert.deepEqual((await Promise.all(nodes.map((node) => put(node, version)))).sort(), [201, 409]);
  assert.equal(await put(a, 4, body), 201);
  const url = origin.serve('/other.raw', download(Buffer.alloc(4096)));
  await b.fails(['images', 'add', 'web:4', url], code.failed, /different content/);
  assert.equal(await put(b, 4), 409);
  assert.ok(await put(b, 4, body) < 300, 'a repeated job succeeds');

  for (const remove of ['/images/web/5', '/images/web?keep_last=1']) {
    await put(a, 6, body);
    assert.equal(await put(a, 5), 201);
    await a.api('DELETE', remove);
  }
  assert.equal(await put(a, 5), 201);
});

test('without a member list, each of two simultaneous uploads gets its own hash or status 409', async (t) => {
  const nodes = await startWithSecret(t, {}, {});
  await nodes[0].connect(nodes[1].peer);
  for (let version = 1; version <= 30; version++) {
    const disks = nodes.map(() => randomBytes(4096));
    const responses = await Promise.all(nodes.map((node, i) => node.call('PUT', `/api/v1/images/web/${version}`, { body: disks[i] })));
    for (const [i, { status, body }] of responses.entries()) {
      if (status === 201) assert.equal(body.hash, (await nodes[i].addBytes(disks[i])).hash);
      else assert.deepEqual([status, body.code], [409, 'image_exists']);
    }
  }
});

test('without a member list, each of two simultaneous imports prints its own hash or fails', async (t) => {
  const origin = await startOrigin(t);
  const importer = { args: ['--import.allowed_hosts=127.0.0.1'], env: { no_proxy: '*' } };
  const nodes = await startWithSecret(t, importer, importer);
  await nodes[0].connect(nodes[1].peer);
  for (let version = 1; version <= 15; version++) {
    const disks = nodes.map(() => Buffer.concat([Buffer.alloc(512), randomBytes(4096)]));
    const runs = await Promise.all(nodes.map((node, i) =>
      node.cli(['images', 'add', `web:${version}`, origin.serve(`/${version}-${i}.raw`, download(disks[i])), '--json'])));
    for (const [i, run] of runs.entries()) {
      if (run.code === code.ok) assert.equal(JSON.parse(run.out).hash, (await nodes[i].addBytes(disks[i])).hash);
      else assert.match(run.err, /different content/);
    }
  }
});

test('a signed upload of the losing content fails, and that content can still be signed', async (t) => {
  const publisher = newPublisher(t);
  const [a, b] = await startWithSecret(t, {}, {});
  const cwd = writeFiles(tempDir(t), { first: 'the first disk', other: 'the other disk' });
  const add = (node, file) => node.cli(['images', 'add', 'web:1', file, '--json', '--sign', publisher.file], { cwd });
  const hashes = { first: JSON.parse((await add(a, 'first')).out).hash, other: JSON.parse((await add(b, 'other')).out).hash };
  await a.connect(b.peer);
  const listed = async () => (await b.api('GET', '/images')).items.map(({ hash }) => hash);
  await until('both contents are listed', async () => (await listed()).length === 2);
  const before = await listed();
  const loser = before[0] === hashes.first ? 'other' : 'first';

  const refusal = await add(b, loser);
  assert.equal(refusal.code, code.failed);
  assert.match(refusal.err, /different content/);
  assert.doesNotMatch(refusal.err, /remove|images rm/);
  await b.succeed(['images', 'sign', 'web:1', '--hash', hashes[loser], '--sign', publisher.file]);
  assert.deepEqual(await listed(), before);
});
