// Two nodes without a cluster: each refusal says what to do, and a share without an expiry reads well.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { startNodes } from '../lib/cluster.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

test('two nodes without a cluster', async (t) => {
  const [atlas, birch] = await startNodes(t, ['atlas', 'birch'], { cli: { cwd: tempDir(t) } });
  const { hash } = await atlas.api('POST', '/blobs?name=plan.txt', { body: 'a plan' });
  await birch.connect(atlas.peer);
  await until('birch knows atlas', async () => (await birch.peerNamed(atlas.id))?.name === 'atlas');
  const screenOf = async (node, ...args) => (await node.terminal(args, { columns: 120 })).screen;

  await t.test('a file or an image that was not shared', async () => {
    for (const args of [['plan.txt'], ['plan.txt', '--owner', 'atlas'], [hash, '--keep'], [hash, '-o', 'out']])
      await birch.fails(['get', ...args], code.notFound, /`firn send`.*form a cluster/s);
    await atlas.addImage('debian:12');
    await birch.fails(['images', 'get', 'debian:12'], code.notFound, /no image "debian".*form a cluster/s);
  });

  await t.test('the API gives the same advice', async () => {
    for (const [status, ...request] of [
      [404, 'GET', `/api/v1/blobs/${hash}?fetch=peers`],
      [404, 'GET', '/api/v1/tags/plan.txt/content?fetch=peers'],
      [424, 'POST', '/api/v1/transfers?wait=30', { json: { hash } }],
    ]) {
      const response = await birch.call(...request);
      assert.equal(response.status, status);
      assert.match(response.body.hint, /Share the file.*form a cluster/);
    }
  });

  await t.test('a built-in document stays on its node', async () => {
    assert.equal((await birch.api('GET', '/docs/metadata')).shareable, null);
    for (const command of ['share', 'sync'])
      await birch.fails(['docs', command, 'metadata'], code.failed, /stays on this node.*`firn docs new`.*form a cluster/s);
  });

  await t.test('the share of a document lasts until it is revoked', async () => {
    await atlas.quiet('docs', 'new', 'notes');
    await atlas.quiet('docs', 'set', 'notes', 'greeting', 'hello');
    const { out, err } = await atlas.succeed(['docs', 'share', 'notes']);
    const ticket = out.trim();
    assert.match(err, /until you revoke the share\./);
    assert.match(await screenOf(atlas, 'access'), /^members\s+This node is not in a cluster.*document +never +notes/s);
    assert.match((await atlas.output(['shares'])).split('\t')[3], /^9999-/);

    await atlas.succeed(/firn (shares --revoke \w+)/.exec(err)[1].split(' '));
    for (const args of [['join', ticket, 'notes'], ['sync', 'notes']])
      await birch.fails(['docs', ...args], code.failed, /does not share it with this node.*`firn docs share`.*is revoked/s);

    await atlas.quiet('docs', 'share', 'notes');
    await birch.succeed(['docs', 'join', ticket, 'notes']);
    assert.equal(await birch.output(['docs', 'get', 'notes', 'greeting']), 'hello');
    assert.equal((await birch.api('GET', '/docs/notes')).shareable, 'read');
  });

  await t.test('a sync is refused once this node has revoked the share', async () => {
    await atlas.quiet('shares', '--revoke', (await atlas.api('GET', '/docs/notes')).id);
    await atlas.fails(['docs', 'sync', 'notes'], code.failed, /this node does not share the document.*`firn docs share`/s);
  });
});
