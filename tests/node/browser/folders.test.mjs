// Folders on the page Files: one row each, browsing, unusual names; and unfinished uploads.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { assertAccessible, assertCalm, missing, openBrowser, openPage, press } from '../lib/browser.mjs';
import { writeFiles } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { tempDir } from '../lib/scope.mjs';

const odd = '<b>#1 50% ?';

/** Each file contains its path. Returns the folder `name`. */
const makeFolder = (t, name, paths) =>
  writeFiles(join(tempDir(t), name), Object.fromEntries(paths.map((path) => [path, path])));

test('folders on the page', { skip: missing }, async (t) => {
  const node = await Firnd.start(t);
  const many = Array.from({ length: 120 }, (_, i) => `many/${String(i).padStart(3, '0')}.jpg`);
  const folder = makeFolder(t, 'photos', ['index.txt', `${odd}/deep/größe.txt`, ...many]);
  const latin = (path) => Buffer.concat([Buffer.from(folder), Buffer.from(path, 'latin1')]);
  mkdirSync(latin('/ét/é'), { recursive: true });
  writeFileSync(latin('/ét/é/old.txt'), 'old');
  await node.succeed(['add', '-q', folder]);
  await node.call('POST', '/api/v1/uploads?name=big%20disk.img',
    { headers: { 'Tus-Resumable': '1.0.0', 'Upload-Length': '4096' } });

  const page = await openPage(await (await openBrowser(t)).newContext(), node.url('/#/files/here'));
  const contents = page.getByRole('table', { name: 'Contents' });
  const open = (name) => contents.getByRole('link', { name, exact: true }).click();
  const up = (name) => page.getByRole('navigation', { name: 'Folders' }).getByRole('link', { name, exact: true }).click();
  async function download(name) {
    const [file] = await Promise.all([page.waitForEvent('download'), press(contents, `Download ${name}`)]);
    return [file.suggestedFilename(), readFileSync(await file.path(), 'utf8')];
  }

  await t.test('a folder is one row, with the number and the size of its files', async () => {
    await page.locator('.blob', { hasText: /photos\s*123 files\s*1\.44 KiB/ }).waitFor();
    assert.equal(await page.locator('.blob').count(), 1);
  });

  await t.test('an unfinished upload is listed and deleted', async () => {
    await page.locator('tr', { hasText: /big disk\.img.*0 B of 4\.00 KiB/ }).waitFor();
    await assertAccessible(page);
    await page.getByRole('button', { name: 'Delete the upload of big disk.img' }).click();
    await page.getByRole('button', { name: 'Delete upload' }).click();
    await page.getByRole('heading', { name: 'Unfinished uploads' }).waitFor({ state: 'detached' });
    assert.deepEqual((await node.api('GET', '/uploads')).items, []);
  });

  for (const [view, above] of [['files/here', []], ['files', ['Files']]]) {
    await t.test(`${view}: each subfolder has an address, and one file is downloaded`, async () => {
      await page.goto(node.url(`/#/${view}`));
      await page.locator(above.length ? '.file-row' : '.blob').getByRole('link', { name: 'photos' }).click();
      await open(odd);
      await open('deep');
      await page.reload();
      assert.deepEqual(await download('größe.txt'), ['größe.txt', `${odd}/deep/größe.txt`]);
      assert.deepEqual(await page.locator('.crumbs a').allInnerTexts(), [...above, 'photos', odd, 'deep']);
      assert.equal(await page.locator('main b').count(), 0);
      await assertAccessible(page);
      await up('photos');
    });

    await t.test(`${view}: a folder whose name is not UTF-8 can be opened`, async () => {
      await open('\ufffdt');
      await open('\ufffd');
      assert.deepEqual(await download('old.txt'), ['old.txt', 'old']);
      await up('\ufffdt');
      await contents.getByRole('link', { name: '\ufffd', exact: true }).waitFor();
      await up('photos');
    });

    await t.test(`${view}: a large folder has pages, and a search covers all levels`, async () => {
      await open('many');
      await page.getByRole('button', { name: 'Next' }).click();
      await contents.getByText('119.jpg').waitFor();
      assert.equal(await contents.locator('tbody tr').count(), 20);
      await up('photos');
      await contents.getByText('index.txt').waitFor();
      await page.getByLabel('Search this folder').fill('117');
      assert.deepEqual(await download('many/117.jpg'), ['117.jpg', 'many/117.jpg']);
    });
  }

  await t.test('Add folder keeps backslashes, and skips incomplete downloads as firn add does', async () => {
    const source = makeFolder(t, 'odd', ['a\\b.txt', '\\c', '.d.firn-part', '.e.firn-part/f']);
    await up('Files');
    await page.getByLabel('Add folder').setInputFiles(source);
    await page.locator('.upload[data-state=done]', { hasText: /Skipped.*firn-part/s }).waitFor();
    const { hash } = await node.api('GET', '/files/odd?format=entry');
    assert.deepEqual((await node.api('GET', `/collections/${hash}`)).items.map(({ path }) => path),
      ['odd/\\c', 'odd/a\\b.txt']);
    assertCalm(page);
  });

  await t.test('an unreadable file fails the upload of its folder', async () => {
    await page.evaluate(() => {
      const entry = (name, more) => ({ name, fullPath: `/${name}`, ...more });
      const inside = [[entry('locked/key', { isFile: true, file: (_, fail) => fail(new Error('denied')) }),
        entry('locked/open', { isFile: true, file: (done) => done(new File(['text'], 'open')) })], []];
      const locked = entry('locked', { isDirectory: true, createReader: () => ({ readEntries: (done) => done(inside.shift()) }) });
      const dataTransfer = { types: ['Files'], files: [], items: [{ webkitGetAsEntry: () => locked }] };
      document.querySelector('main').dispatchEvent(Object.assign(new Event('drop', { bubbles: true }), { dataTransfer }));
    });
    await page.locator('.upload[data-state=failed]', { hasText: /key cannot be read/ }).waitFor();
    assert.deepEqual((await node.api('GET', '/files?prefix=locked')).items, []);
  });

  await t.test('the download of a folder asks before it omits a link', async () => {
    const source = makeFolder(t, 'venv', ['main.py']);
    symlinkSync('/usr/bin/python3', join(source, 'python'));
    await node.quiet('add', source);
    await press(page, 'Download venv');
    await page.getByText(/would lack venv\/python/).waitFor();
    const [file] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name: 'Download the rest' }).click()]);
    assert.match(readFileSync(await file.path(), 'latin1'), /^PK.*venv\/main\.py/s);
  });
});
