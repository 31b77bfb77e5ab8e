// After Ctrl-C, each form of `firn get` either cancels its transfers, or says that the node continues.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readdirSync } from 'node:fs';
import { test } from 'node:test';

import { Client, code } from '../lib/cli.mjs';
import { formCluster, startNode } from '../lib/cluster.mjs';
import { writeFiles } from '../lib/content.mjs';
import { setPassword } from '../lib/login.mjs';
import { asOwner } from '../lib/released.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const SIZE = 8 << 20;

test('Ctrl-C during a download', async (t) => {
  const [source, node] = await Promise.all(['atlas', 'birch'].map((name) => startNode(t, { name, args: ['--files.copies=1'] })));
  await formCluster([source, node]);
  await source.succeed(['limits', '--upload', '100kB/s']);
  source.cliOptions = { env: { FIRN_DATA_DIR: source.dir } }; // the login for --node
  const unfinished = async () => (await node.api('GET', '/transfers', asOwner(node))).items.filter(({ ended }) => !ended);

  async function add(files, ...args) {
    const cwd = tempDir(t);
    writeFiles(cwd, files);
    await source.succeed(args, { cwd });
  }

  /** Returns the message of the command, which is interrupted while the node downloads a large file. */
  async function interrupt(client, args) {
    const cwd = tempDir(t);
    const child = client.spawn(args, { cwd });
    await until('the download has begun', async () => (await unfinished()).some(({ bytes_done: done }) => done > 20_000));
    child.kill('SIGINT');
    const stopped = await child.done;
    assert.equal(stopped.code, code.cancelled, stopped.err);
    assert.ok(!readdirSync(cwd).includes('out'));
    return stopped.err;
  }

  for (const [title, client, options] of [
    ['-o', node, ['-o', 'out']], ['a pipe', node, []], ['--node', source, ['--node', 'birch', '-o', 'out']],
  ]) {
    await t.test(`with a hash and ${title}, the node continues until the printed command runs`, async () => {
      const { hash } = await source.addBytes(randomBytes(SIZE));
      const message = await interrupt(client, ['get', hash, ...options]);
      assert.match(message, /^firn: Stopped writing, but the node continues to download the file\./);
      assert.deepEqual((await unfinished()).map((transfer) => transfer.hash), [hash]);
      await client.succeed(/`firn (.*cancel .*)`/.exec(message)[1].split(' '));
      assert.deepEqual(await unfinished(), []);
    });
  }

  await t.test('the transfers of single files of a folder are cancelled', async () => {
    await add({ 'site/a': randomBytes(SIZE), 'site/b': randomBytes(SIZE), 'site/c': 'excluded' }, 'add', 'site');
    assert.match(await interrupt(node, ['get', 'site', '--exclude', 'c']), /Stopped\. Run the command again to resume\./);
    assert.deepEqual(await unfinished(), []);
  });

  await source.addUnreplicatedImage('web:1', SIZE);
  await until('the node has the version', () => node.api('GET', '/images/web/1'));

  await t.test('the transfer of an image is cancelled', async () => {
    assert.match(await interrupt(node, ['images', 'get', 'web:1', '-o', 'out']), /Stopped at \d+ %/);
    assert.deepEqual(await unfinished(), []);
  });

  await t.test('a token for images cannot see the transfer, which continues', async () => {
    await source.addUnreplicatedImage('web:2', SIZE);
    await until('the node has the version', () => node.api('GET', '/images/web/2'));
    const token = await node.quiet('token', 'new', 'reader', '--scope', 'images:read');
    await setPassword(node);
    const reader = new Client(node.cliUrl, { hostEnv: { FIRN_TOKEN: token } });
    assert.match(await interrupt(reader, ['images', 'get', 'web:2', '-o', 'out']), /may continue to download.*\n.*`firn cancel`/);
    const [transfer] = await unfinished();
    await node.api('DELETE', `/transfers/${transfer.id}`, asOwner(node));
  });
});
