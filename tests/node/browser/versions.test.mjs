// Versions of names on the page Files, tags that hide uploads, and the values and authors in a document.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

import { assertAccessible, assertCalm, missing, openBrowser, openPage, overflow, press } from '../lib/browser.mjs';
import { writeRandom } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { setPassword } from '../lib/login.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until, untilEqual } from '../lib/wait.mjs';

test('names and their versions', { skip: missing || lacking('curl') }, async (t) => {
  const node = await Firnd.start(t);
  const browser = await openBrowser(t);
  const context = await browser.newContext();
  const add = async (query, body) => (await node.api('POST', `/blobs?${query}`, { body })).hash;
  const curl = async (path) => (await promisify(execFile)('curl', ['-fsSL', node.url(`/api/v1/tags/${path}`)])).stdout;
  const page = await openPage(context, node.url('/#/files'));
  const names = (on = page) => on.locator('.blob .file-link').allInnerTexts();
  const upload = (files) => page.getByLabel('Add files').setInputFiles(
    Object.entries(files).map(([name, text]) => ({ name, mimeType: 'text/plain', buffer: Buffer.from(text) })));
  const offer = page.locator('.shadowed');
  const dialog = page.getByRole('dialog');

  await t.test('an upload without a name can be found', async () => {
    const hash = await add('', 'no name');
    await press(page, 'Show them');
    await page.locator(`.blob[data-hash="${hash}"]`, { hasText: 'unnamed' }).waitFor();
    await page.getByLabel('Show older versions and unnamed files (1)').uncheck();
  });

  await t.test('a name appears once, and its older versions are one click away', async () => {
    await add('name=notes.txt', 'first');
    await add('name=notes.txt', 'the second');
    await page.getByText(/^1 file, 10 B · /).waitFor();
    assert.deepEqual(await names(), ['notes.txt']);
    const [download] = await Promise.all([page.waitForEvent('download'), page.getByRole('button', { name: 'Download notes.txt' }).click()]);
    assert.deepEqual([download.suggestedFilename(), readFileSync(await download.path(), 'utf8')], ['notes.txt', 'the second']);

    const showsAll = page.getByLabel('Show older versions and unnamed files (2)');
    await showsAll.check();
    await page.getByText(/^3 files, 22 B · /).waitFor();
    assert.equal(await page.locator('.blob', { hasText: 'not current' }).count(), 1);
    await assertAccessible(page);
    await showsAll.uncheck();
    await untilEqual(names, ['notes.txt']);

    await page.getByRole('link', { name: 'notes.txt', exact: true }).click();
    await page.getByRole('region', { name: 'Versions' }).getByRole('listitem').filter({ hasText: '5 B' }).getByRole('link').waitFor();
    await assertAccessible(page);
    await press(page.locator('.drawer'), 'Delete…');
    await dialog.getByText('Other versions of notes.txt stay').waitFor();
    await press(dialog, 'Delete');
    await page.getByText(/^1 file, 5 B · /).waitFor();
  });

  await t.test('after an upload over an old tag and consent, curl gets the new bytes', async () => {
    await add('tag=motd.txt', 'old');
    await page.goto(node.url('/#/'));
    await upload({ 'motd.txt': 'new' });
    await offer.getByText('An older tag hides a newer upload of motd.txt.').waitFor();
    await press(offer, 'Move tag…');
    await press(dialog, 'Cancel');
    assert.equal(await curl('motd.txt/content'), 'old');

    await page.goto(node.url('/#/files'));
    await page.reload(); // a missed offer remains
    await offer.waitFor();
    await assertAccessible(page);
    await press(offer, 'Move tag…');
    await press(dialog, 'Move');
    await offer.waitFor({ state: 'detached' });
    assert.equal(await curl('motd.txt/content'), 'new');
  });

  await t.test('the tag of a folder is moved to the new folder', async () => {
    await node.api('POST', '/collections?tag=site', { json: { entries: [{ path: 'site/a', hash: await add('keep=cache', 'old page') }] } });
    const dir = join(tempDir(t), 'site');
    mkdirSync(dir);
    writeFileSync(join(dir, 'a'), 'new page');
    await page.getByLabel('Add folder').setInputFiles(dir);
    await press(offer, 'Move tag…');
    await press(dialog, 'Move');
    await offer.waitFor({ state: 'detached' });
    assert.equal((await node.api('GET', '/tags/site')).format, 'hash_seq');
    assert.equal(await curl('site/content/site/a'), 'new page');
    await page.getByText(/^2 files and 1 folder, /).waitFor();
    assertCalm(page);
  });

  await t.test('of several tags, neither a deselected one nor one that has moved meanwhile is changed', async () => {
    for (const name of 'abc') await add(`tag=${name}`, `old ${name}`);
    await upload({ a: 'new a', b: 'new b', c: 'new c' });
    await offer.getByText('a, b, c').waitFor();
    await press(offer, 'Move tags…');
    await dialog.getByLabel('c', { exact: true }).uncheck();
    await add('tag=a', 'of a job');
    await press(dialog, 'Move');
    await dialog.getByText('have changed in the meantime, and were not moved: a.').waitFor();
    assert.deepEqual(await Promise.all([...'abc'].map((name) => curl(`${name}/content`))), ['of a job', 'new b', 'old c']);
    await press(dialog, 'Cancel');
  });

  await t.test('a large upload shows how much the page has read', async () => {
    const dir = join(tempDir(t), 'large');
    mkdirSync(dir);
    writeRandom(join(dir, 'disk.img'), 32 << 20);
    // The page reads 8 MiB at a time, and never receives the second part.
    await page.evaluate(() => {
      const { slice } = Blob.prototype;
      Blob.prototype.slice = function (begin, end) {
        return begin ? { arrayBuffer: () => new Promise(() => {}) } : slice.call(this, begin, end);
      };
    });
    await page.getByLabel('Add files').setInputFiles(join(dir, 'disk.img'));
    await page.getByLabel('Add folder').setInputFiles(dir);
    await untilEqual(() =>
      page.locator('.upload', { hasText: /Reading[^]*8(\.0+)? MiB of 32/ }).count(), 2);
  });

  await t.test('a viewer sees the hidden upload on a phone, but cannot move the tag', async () => {
    const token = await node.newToken('viewer', 'viewer');
    await setPassword(node); // without a password, local requests have every scope
    const viewer = await openPage(await browser.newContext({ viewport: { width: 360, height: 700 },
      extraHTTPHeaders: { authorization: `Bearer ${token}` } }), node.url('/#/files'));
    const button = viewer.getByRole('button', { name: 'Move tag…' });
    assert.match(await button.getAttribute('aria-description'), /operator role/);
    await viewer.getByRole('button', { name: 'Download motd.txt' }).waitFor();
    assert.equal(await overflow(viewer), 0);
  });
});

test('a document lists its values, and never the id of this node’s authors', { skip: missing }, async (t) => {
  const node = await Firnd.start(t);
  const { id } = await node.api('POST', '/docs', { json: { name: 'notes' } });
  const { id: empty } = await node.api('POST', '/docs', { json: { name: 'empty' } });
  // An auxiliary author signs `app`, because that key is a prefix of another one.
  const values = { 'app/port': '8080', app: 'two\nlines', blob: Buffer.of(255), large: 'x'.repeat(20_000) };
  for (const [key, body] of Object.entries(values)) await node.api('PUT', `/docs/${id}/entries/${key}`, { body });
  const page = await openPage(await (await openBrowser(t)).newContext(), node.url('/#/docs'));
  await page.evaluate(() => {
    window.shown = [];
    new MutationObserver(() => window.shown.push({ at: location.hash, text: document.querySelector('main')?.textContent }))
      .observe(document.body, { subtree: true, childList: true, characterData: true });
  });
  const shownAt = async (doc) => (await page.evaluate(() => window.shown)).filter(({ at }) => at.endsWith(doc)).map((it) => it.text);
  const requests = [];
  page.on('request', (request) => requests.push(request.url()));

  await page.getByRole('link', { name: 'notes' }).click();
  await untilEqual(() => page.locator('.keys td.preview').allInnerTexts(), ['two lines', '8080', 'binary', 'large value']);
  assert.deepEqual(requests.filter((url) => url.includes('/entries/')), []);
  await until('all authors are named', async () => await page.locator('.keys').getByText('this node').count() === 4);
  const authors = (await node.api('GET', `/docs/${id}/entries`)).items.map((it) => it.author.slice(0, 10));
  assert.equal(new Set(authors).size, 2);
  assert.deepEqual((await shownAt(id)).filter((text) => authors.some((author) => text.includes(author))), []);
  await assertAccessible(page);

  await page.getByRole('link', { name: 'All documents' }).click();
  await page.getByRole('link', { name: 'empty' }).click();
  await page.getByText('This document is empty.').waitFor();
  assert.deepEqual((await shownAt(empty)).filter((text) => /Keys4|app\/port/.test(text)), []);

  // A consumer does not publish its auxiliary authors in node-state.
  await page.route('**/docs/node-state/entries*', (route) => route.fulfill({ json: { items: [], next: null } }));
  await page.goto(node.url(`/#/docs/${id}`));
  await page.reload();
  await untilEqual(() => page.locator('.keys').getByText('this node').count(), 4);
  assertCalm(page);
});
