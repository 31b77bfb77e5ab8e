// The page resumes the upload of a large file.
import assert from 'node:assert/strict';
import { utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { missing, openBrowser, openPage } from '../lib/browser.mjs';
import { assertSameFile, writeRandom } from '../lib/content.mjs';
import { problem } from '../lib/fake_node.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { pathProxy } from '../lib/path_proxy.mjs';
import { tempDir } from '../lib/scope.mjs';
import { fileOf } from '../lib/stored.mjs';
import { cuttingProxy, PROXIED, untilWritten, uploadFiles } from '../lib/uploads.mjs';
import { until } from '../lib/wait.mjs';

const MiB = 1 << 20;

test('an interrupted upload continues, also in a new page, and Stop deletes it', { skip: missing }, async (t) => {
  const node = await Firnd.start(t, { args: [PROXIED] });
  const proxy = await cuttingProxy(t, node);
  const context = await (await openBrowser(t)).newContext();
  const path = join(tempDir(t), 'disk.img');
  writeRandom(path, 32 * MiB);
  const open = () => openPage(context, `${proxy.url}/#/files`);
  /** Adds the file, and takes the node off the network after 12 MiB more. */
  async function interrupt(page, written) {
    proxy.cuts.push({ at: proxy.sent + 12 * MiB, before: async () => {
      await untilWritten(node, written);
      proxy.isDown = true;
      proxy.close();
    } });
    await page.getByLabel('Add files').setInputFiles(path);
    await page.locator('.upload .state', { hasText: 'Reconnecting' }).waitFor();
  }

  const first = await open();
  await interrupt(first, 11 * MiB);
  await first.close();
  proxy.isDown = false;
  const refused = await open();
  for (const [i, status] of [507, 403, 429].entries()) {
    await refused.route('**/uploads/*', (route) =>
      (route.request().method() === 'HEAD' ? route.fulfill({ status }) : route.continue()));
    await refused.getByLabel('Add files').setInputFiles(path);
    await refused.locator('.upload[data-state=failed]').nth(i).waitFor();
  }
  // The node responds, but stores nothing, or a proxy responds in its place.
  const refusals = [[problem(507, 'no_space', 'the disk is full'), /storage space/], [null, /each attempt to send the file fails/],
    ...[405, 413].map((status) => [{ status }, new RegExp(`proxy responded with HTTP status ${status}`)]),
    [{ json: {} }, /did not come from the node/]];
  for (const [i, [refusal, text]] of refusals.entries()) {
    await refused.route('**/uploads/*', (route) => {
      if (route.request().method() !== 'PATCH') return route.continue();
      return refusal ? route.fulfill(refusal) : route.abort();
    });
    await refused.getByLabel('Add files').setInputFiles(path);
    await refused.locator('.upload[data-state=failed]').nth(3 + i).waitFor();
    assert.equal(await refused.locator('.upload[data-state=failed]').filter({ hasText: text }).count(), 1);
  }
  await refused.close();
  assert.equal(uploadFiles(node, '.data').length, 1, 'the upload is kept');
  const page = await open();
  await page.getByRole('table', { name: 'Unfinished uploads' }).getByText('disk.img').waitFor();
  const offsets = [];
  page.on('request', (request) => request.method() === 'PATCH' && offsets.push(Number(request.headers()['upload-offset'])));
  await interrupt(page, 19 * MiB);
  assert.equal(offsets[1] - offsets[0], 64 << 10, 'a resumed upload begins with a part that cannot lose its refusal');
  proxy.isDown = false;
  await page.locator('.upload[data-state=done]').waitFor();
  assert.ok(proxy.sent < 44 * MiB, `${proxy.sent} bytes`);
  const { hash } = await node.api('GET', '/files/disk.img?format=entry');
  await assertSameFile(fileOf(node, hash), path);

  proxy.cuts.push({ at: proxy.sent + MiB, before: () => new Promise(() => {}) });
  await page.getByLabel('Add files').setInputFiles(path);
  await until('the upload hangs', () => proxy.cuts.length === 0);
  await page.getByRole('button', { name: 'Stop uploading disk.img' }).click();
  await until('the upload is deleted', () => uploadFiles(node, '.data').length === 0);
  proxy.close();
});

test('a proxy’s timeouts are retried, only the node ends an upload, and a file resumes only its own', { skip: missing }, async (t) => {
  const node = await Firnd.start(t, { args: [PROXIED] });
  let responses = [];
  const url = await pathProxy(t, node, '/', ({ method }) => method === 'PATCH' && responses.shift());
  const page = await openPage(await (await openBrowser(t)).newContext(), `${url}#/files`);
  const path = join(tempDir(t), 'disk.img');
  /** Adds a file that differs from the others only in one byte. A null response is the node's own. */
  async function add(byte, state, patches) {
    responses = patches;
    writeFileSync(path, Buffer.alloc(32 * MiB + 1, 7).fill(byte, 40_000, 40_001));
    utimesSync(path, 1, 1);
    await page.getByLabel('Add files').setInputFiles(path);
    await page.locator('.upload:is([data-state=done], [data-state=failed])').waitFor();
    assert.equal(await page.locator('.upload').getAttribute('data-state'), state);
    await page.getByRole('button', { name: 'Dismiss disk.img' }).click();
  }

  // The second attempt stores its first 64 KiB, and the upload is then abandoned.
  await add(1, 'failed', [{ status: 502 }, null, { status: 429 }]);
  await add(2, 'done', [499, 408, 500].map((status) => ({ status })));
  const [{ hash }] = (await node.blobs()).items;
  await assertSameFile(fileOf(node, hash), path);

  const unfinished = async () => (await node.api('GET', '/uploads')).items.length;
  assert.equal(await unfinished(), 1);
  await add(1, 'failed', [problem(422, 'hash_mismatch', 'other content')]);
  await until('the refused upload is deleted', async () => await unfinished() === 0);
});
