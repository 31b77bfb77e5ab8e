// The page with a real daemon.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { assertCalm, choose, goTo, goToStored, missing, openBrowser, openPage } from '../lib/browser.mjs';
import { pattern, writeRandom } from '../lib/content.mjs';
import { policy } from '../lib/fake_node.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { tempDir } from '../lib/scope.mjs';
import { timed } from '../lib/speed.mjs';
import { until } from '../lib/wait.mjs';

const evil = '<img src=x onerror=alert(1)>';

test('the page of a real node', { skip: missing }, async (t) => {
  const [a, b] = await Promise.all([Firnd.start(t), Firnd.start(t)]);
  const dir = tempDir(t);
  const browser = await openBrowser(t);
  const context = await browser.newContext();
  const page = await openPage(context, a.url('/'));
  await page.waitForSelector('.pill.good');
  const row = (hash) => page.locator(`.blob[data-hash="${hash}"]`);

  await t.test('comes under the strict policy', async () => {
    const answer = await a.call('GET', '/');
    assert.equal(answer.headers.get('content-security-policy'), policy);
    assert.equal(answer.headers.get('x-content-type-options'), 'nosniff');
    assert.match(answer.headers.get('content-type'), /^text\/html/);
    await goTo(page, 'This node');
    await page.locator('.node-card', { hasText: a.id }).waitFor();
    await goTo(page, 'Files');
  });

  await t.test('comes compressed to whoever takes that', async () => {
    for (const path of ['/', '/assets/app.js', '/assets/app.css', '/openapi.json']) {
      const encoding = async (accept) => (await a.call('GET', path,
        { headers: { 'Accept-Encoding': accept } })).headers.get('content-encoding');
      assert.equal(await encoding('gzip, br'), 'gzip', path);
      assert.equal(await encoding('identity'), null, path);
    }
  });

  await t.test('tells a newcomer what to do', async () => {
    await page.getByText('No files yet').waitFor();
    await goTo(page, 'Overview');
    await page.getByText('Nothing has been fetched yet').waitFor();
    assert.match(await page.textContent('.verdict'), /Healthy: 1 node, .* free/);
    await goToStored(page);
  });

  await t.test('takes a file and shows it', async () => {
    const path = join(dir, `upload ${evil.replace(/\//g, '')}.bin`);
    writeFileSync(path, pattern(3_000_000));
    await page.setInputFiles('input[type=file][multiple]', path);
    await page.waitForSelector('.upload[data-state=done]');
    assert.ok((await page.textContent('.upload')).includes(evil));
    const { items } = await a.blobs();
    assert.equal(items.length, 1);
    await row(items[0].hash).waitFor();
    assert.match(await row(items[0].hash).innerText(), /2\.86 MiB/);
  });

  await t.test('takes a file that is dropped on it', async () => {
    const transfer = await page.evaluateHandle(() => {
      const data = new DataTransfer();
      data.items.add(new File(['dropped'], 'dropped.txt'));
      return data;
    });
    await page.dispatchEvent('body', 'dragenter', { dataTransfer: transfer });
    await page.waitForSelector('.drop-zone');
    await page.dispatchEvent('body', 'drop', { dataTransfer: transfer });
    await page.waitForSelector('.upload:has-text("dropped.txt")[data-state=done]');
    assert.equal(await page.locator('.drop-zone').count(), 0);
  });

  await t.test('takes a folder, and finds it by its name', async () => {
    const folder = join(dir, 'Urlaub & Ü');
    mkdirSync(join(folder, 'inner'), { recursive: true });
    writeFileSync(join(folder, 'one.txt'), 'one');
    writeFileSync(join(folder, 'inner', 'two.txt'), 'two');
    await page.setInputFiles('input[webkitdirectory]', folder);
    await page.waitForSelector('.upload:has-text("2 files")[data-state=done]');
    await page.fill('#filter-text', 'URLAUB');
    const shown = page.locator('.blob[data-hash]');
    const found = shown.filter({ hasText: /Urlaub & Ü[\s\S]*2 files[\s\S]*6 B/ });
    await found.waitFor();
    await until('only the folder is shown', async () => await shown.count() === 1);
    const hash = await found.getAttribute('data-hash');
    const { items } = await a.api('GET', `/collections/${hash}`);
    assert.deepEqual(items.map((item) => item.path),
      ['Urlaub & Ü/inner/two.txt', 'Urlaub & Ü/one.txt']);
    const [download] = await Promise.all([
      page.waitForEvent('download'), choose(found, 'Download')]);
    assert.equal(download.suggestedFilename(), 'Urlaub & Ü.zip');
    await page.fill('#filter-text', '');
    await until('all are shown', async () => await shown.count() > 1);
  });

  await t.test('gives a file back', async () => {
    const bytes = pattern(70_000);
    const { hash } = await a.addBytes(bytes, { tag: 'dir/report.bin' });
    await row(hash).waitFor();
    const [download] = await Promise.all([
      page.waitForEvent('download'),
      choose(row(hash), 'Download'),
    ]);
    assert.equal(download.suggestedFilename(), 'report.bin');
    await download.saveAs(join(dir, 'down'));
    assert.ok(readFileSync(join(dir, 'down')).equals(bytes));
  });

  await t.test('shows what others add, and names as they are', async () => {
    const { hash } = await a.addBytes(Buffer.from('evil'), { tag: evil });
    await row(hash).getByText(evil).waitFor();
    assert.equal(await page.locator('img').count(), 0);
  });

  await t.test('follows a transfer to its end', async () => {
    const { hash } = await b.addFile(writeRandom(join(dir, 'big'), 4e7));
    const limit = (rate) => b.api('PATCH', '/limits', { json: { upload_bytes_per_s: rate } });
    await limit(1e6);
    await page.evaluate(() => {
      window.seen = [];
      new MutationObserver(() => {
        const bar = document.querySelector('.transfer progress');
        if (bar) window.seen.push(bar.value);
      }).observe(document.body, { subtree: true, childList: true, attributes: true });
    });
    await goTo(page, 'Overview');
    await page.fill('#fetch-what', await b.ticket(hash));
    await page.fill('#fetch-tag', 'from b');
    await page.click('button:text-is("Fetch")');
    const one = page.locator(`.transfer[data-hash="${hash}"]`);
    await one.waitFor();
    await until('the bar moves', () => page.evaluate(() => window.seen.some((v) => v > 0)));
    await limit(0);
    await page.locator('.happened', { hasText: 'from b was fetched, 38.1 MiB' }).waitFor();
    const seen = await page.evaluate(() => window.seen);
    assert.ok(seen.some((v) => v > 0 && v < 100), `bar: ${seen}`);
    assert.ok(seen.every((v, i) => i === 0 || v >= seen[i - 1]), `bar: ${seen}`);
    await page.locator('.happened').getByRole('link', { name: 'from b' }).click();
    await page.locator('.drawer .tag', { hasText: 'from b' }).waitFor();
    await page.keyboard.press('Escape');
  });

  await t.test('says why a transfer fails', async () => {
    await goTo(page, 'Transfers');
    await page.fill('#fetch-what', '00'.repeat(32));
    await page.fill('#fetch-peers', b.peer);
    await page.click('button:text-is("Fetch")');
    await page.getByRole('link', { name: 'Failed 1' }).click();
    const failed = page.locator('.transfer[data-state=failed]');
    await failed.waitFor();
    assert.notEqual((await failed.locator('.transfer-error').innerText()).trim(), '');
    await page.fill('#fetch-what', 'non//sense');
    await page.click('button:text-is("Fetch")');
    assert.match(await page.locator('.form-error').innerText(), /not a file name, a ticket/);
    await page.fill('#fetch-what', '');
    await goToStored(page);
  });

  await t.test('sets a tag, verifies, copies a ticket', async () => {
    await context.grantPermissions(['clipboard-read', 'clipboard-write']);
    const { hash } = await a.addBytes(Buffer.from('to be tagged'));
    await row(hash).waitFor();
    await choose(row(hash), 'Tag…');
    await page.getByRole('dialog').getByLabel('Name').fill('a/b ü');
    await page.keyboard.press('Enter');
    await row(hash).getByText('a/b ü').waitFor();
    assert.deepEqual((await a.status(hash)).tags, ['a/b ü']);
    await choose(row(hash), 'Verify');
    await page.locator('.notice', { hasText: 'is intact' }).waitFor();
    await row(hash).getByText('Share').click();
    await page.locator('.notice', { hasText: 'Ticket copied' }).waitFor();
    assert.equal(await page.evaluate(() => navigator.clipboard.readText()),
      await a.ticket(hash));
    await row(hash).getByRole('link').click();
    await page.locator('.drawer').getByText('As a QR code').click();
    await page.getByRole('img', { name: 'The ticket as a QR code' }).waitFor();
    await page.getByRole('button', { name: 'Remove tag a/b ü' }).click();
    await page.getByRole('button', { name: 'Remove tag', exact: true }).click();
    await until('the tag is gone',
      async () => (await a.status(hash)).tags.length === 0);
    await page.keyboard.press('Escape');
  });

  await t.test('deletes, tags and all', async () => {
    const { hash } = await a.addBytes(Buffer.from('to be deleted'),
      { tag: 'keep' });
    await row(hash).waitFor();
    await choose(row(hash), 'Delete…');
    await page.getByRole('button', { name: 'Delete', exact: true }).click();
    await row(hash).waitFor({ state: 'detached' });
    assert.equal((await a.call('GET', `/api/v1/blobs/${hash}/status`)).status, 404);
  });

  await t.test('pages through many blobs', async () => {
    for (let i = 0; i < 60; i++) await a.addBytes(Buffer.from(`blob ${i}`));
    await page.waitForSelector('.pager');
    assert.equal(await page.locator('.blob[data-hash]').count(), 50);
    await page.click('text=Next');
    await until('the rest is shown', async () => {
      const n = await page.locator('.blob[data-hash]').count();
      return n > 0 && n < 50;
    });
    await page.click('text=Previous');
    await page.selectOption('#filter-state', 'partial');
    await page.waitForSelector('text=No files match');
    await page.click('text=Show all');
  });

  await t.test('the console shows no errors', () => {
    assertCalm(page);
  });

  await t.test('says when the node hangs, and when it is gone', async () => {
    const mark = page.getByRole('alert');
    const state = page.locator('[data-p2p]');
    await goTo(page, 'This node');
    await until('it runs', async () => await state.innerText() === 'Running');
    a.freeze(true);
    await mark.waitFor();
    assert.match(await mark.innerText(), /No contact with .* since/);
    assert.equal(await state.innerText(), 'Unknown');
    assert.equal(await page.getByText('All components are healthy').count(), 0);
    assert.match(await page.title(), /^No contact/);
    a.freeze(false);
    await mark.waitFor({ state: 'detached' });
    await until('its state is known again', async () => await state.innerText() === 'Running');
    await a.kill9();
    await timed('killed node is marked, ms', () => mark.waitFor());
  });
});
