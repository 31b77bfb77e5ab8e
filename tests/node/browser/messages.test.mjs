// The units and commands in the node's messages, as the dashboard shows them.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';

import { reasonOf } from '../../../web/src/lib/failures.js';
import { describeProblem, withUnits } from '../../../web/src/lib/problems.js';
import { missing, openBrowser, openContext, openPage } from '../lib/browser.mjs';
import { startNode } from '../lib/cluster.mjs';
import { until } from '../lib/wait.mjs';

const MIB = 2 ** 20;

test('messages get the units of the dashboard, and other numbers stay', () => {
  for (const [text, shown] of [
    ['the download has at least 3145728 bytes, and 1536 bytes are free', 'the download has at least 3 MiB, and 1.5 KiB are free'],
    ['the peer sent nothing for 30000 ms', 'the peer sent nothing for 30 s'],
    ['the disk has not responded for 125 seconds', 'the disk has not responded for 2 min 5 s'],
    ['the file is larger than import.max_size (256GiB)', 'the file is larger than import.max_size (256 GiB)'],
  ]) assert.equal(withUnits(text), shown);
  for (const text of ['peer 1073741824 at 192.0.2.7:8421', 'a node can have at most 1000 tokens', 'dump-20480 bytes.txt', 'disk 4GiB.img'])
    assert.equal(withUnits(text), text);
  const quoted = { code: 'invalid_request', title: 'Invalid', detail: 'at most 1025 bytes' };
  assert.equal(describeProblem(quoted).message, 'Invalid: at most 1025 bytes.');
});

test('the errors of a real node', { skip: missing }, async (t) => {
  const [atlas, birch] = await Promise.all([
    startNode(t, { name: 'atlas', args: ['--store.quota=1MiB', '--http.max_upload_bytes=3MiB', '--transfers.max_attempts=1'] }),
    startNode(t, { name: 'birch', args: ['--blobs.max_size=2MiB'] })]);
  const context = await openContext(t, await openBrowser(t));
  const upload = async (node, bytes) => {
    const page = await openPage(context, node.url('/#/files'));
    await page.locator('input[type=file]:not([webkitdirectory])').first()
      .setInputFiles({ name: 'large.bin', mimeType: 'text/plain', buffer: randomBytes(bytes) });
    const error = page.locator('.upload .transfer-error');
    const shown = { visible: await error.innerText(), all: await error.textContent() };
    await page.close();
    return shown;
  };

  await t.test('an upload exceeds the quota or a limit, and Details has the exact numbers', async () => {
    const { visible, all } = await upload(atlas, 2 * MIB);
    assert.match(visible, /needs 2 MiB, but the free space is only [\d.]+ [KM]iB within store.quota/);
    assert.match(all, /2097152 bytes/);
    assert.match((await upload(atlas, 4 * MIB)).visible, /http.max_upload_bytes, which is 3 MiB\./);
    assert.match((await upload(birch, 3 * MIB)).visible, /blobs.max_size, which is 2 MiB\./);
  });

  await t.test('a download exceeds the quota', async () => {
    const { hash } = await birch.addBytes(randomBytes(1.5 * MIB));
    const { id } = await atlas.startTransfer({ ticket: await birch.ticket(hash) });
    const failed = await until('the transfer has failed', async () => {
      const transfer = await atlas.api('GET', `/transfers/${id}`);
      return transfer.state === 'failed' && transfer;
    });
    assert.equal(reasonOf(failed), 'the disk or store.quota is full');
    assert.match(withUnits(failed.error.detail), /iB of 1\.5 MiB remain to be fetched, but the free space is only [\d.]+ [KM]iB/);
  });

  await t.test('a command in a finding is code, and backticks in a name stay', async () => {
    const page = await openPage(context, atlas.url('/'));
    const problem = { code: 'x', severity: 'warning', title: 'A problem', subjects: [], page: 'logs',
      texts: ['a`b`c.txt has 2097152 bytes'], remedy: 'Run `firn <b>doctor</b>`.' };
    await page.route('**/api/v1/findings*', (route) =>
      route.fulfill({ json: { items: [], verdict: { state: 'needs_attention', problems: [problem], notices: [] } } }));
    await page.reload();
    await page.locator('.issue code', { hasText: /^firn <b>doctor<\/b>$/ }).waitFor();
    await page.getByText('a`b`c.txt has 2 MiB').waitFor();
  });
});
