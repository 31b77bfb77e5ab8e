// The dashboard opens a file only on Share. SCREENSHOTS names a folder for a picture of each view.

import assert from 'node:assert/strict';
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { assertAccessible, assertCalm, missing, openBrowser, openPage } from '../lib/browser.mjs';
import { admit, startNode, untilLinked } from '../lib/cluster.mjs';
import { PASSWORD, setPassword } from '../lib/login.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

/** Derived from the file names, so that a new page is visited automatically. */
const pageNames = readdirSync(new URL('../../../web/src/pages', import.meta.url))
  .map((file) => file.replace('.js', '').replace('documents', 'docs'))
  .filter((name) => name !== 'login');

test('the dashboard, as admin', { skip: missing }, async (t) => {
  const nodes = await Promise.all([1, 2].map(() => startNode(t)));
  const [a, b] = nodes;
  await a.api('POST', '/cluster');
  await untilLinked(a, await admit(a, b));
  for (const node of nodes) node.cliOptions = { env: { FIRN_DATA_DIR: node.dir } };
  const folder = tempDir(t);
  writeFileSync(join(folder, 'payroll.txt'), 'salaries');
  writeFileSync(join(folder, 'notes.txt'), 'notes');
  await a.succeed(['add', folder]);
  const { hash } = await a.api('POST', '/blobs?name=report.pdf', { body: 'a report' });
  const remote = await b.api('POST', '/blobs?name=plan.pdf', { body: 'a plan' });
  await a.api('PUT', '/images/debian/12', { body: 'a disk' });
  await a.fetch({ hash: remote.hash, peers: [b.peer] });
  await a.api('PUT', '/docs/metadata/entries/motd', { body: 'hello' });
  const blobs = (await a.api('GET', '/blobs')).items;
  const docs = (await a.api('GET', '/docs')).items;
  await setPassword(a);

  const context = await (await openBrowser(t)).newContext(
    { permissions: ['clipboard-read', 'clipboard-write'] });
  await context.request.post(a.url('/api/v1/session'), { data: { password: PASSWORD } });
  const state = () => Promise.all(nodes.flatMap((node) =>
    [node.output(['access']), node.output(['audit', '--json'])]));
  const before = await state();
  const page = await openPage(context, a.url('/'));
  const drawer = page.locator('.drawer');
  const shoot = (name) => process.env.SCREENSHOTS &&
    page.screenshot({ path: join(process.env.SCREENSHOTS, `${name.replace('/', '-').slice(0, 24)}.png`) });

  // Event streams and polls of the log stay open; all other requests end.
  const pending = new Set();
  page.on('request', (request) => /\/events|wait=/.test(request.url()) || pending.add(request));
  page.on('response', (response) => pending.delete(response.request()));
  page.on('requestfailed', (request) => pending.delete(request));
  const settle = () => until('the page has loaded its data', async () => {
    await page.evaluate(() => new Promise((done) => {
      requestAnimationFrame(() => requestAnimationFrame(done));
    }));
    return pending.size === 0;
  }).catch(() => assert.fail(`no response to ${[...pending].map((it) => it.url()).join(' ')}`));

  /** Shows `address`, waits for `selector`, and expands all collapsed sections. */
  async function view(address, selector = 'main') {
    await page.evaluate((to) => { location.hash = to; }, `#/${address}`);
    await page.waitForSelector(selector);
    await settle();
    await page.evaluate(() => {
      for (const it of document.querySelectorAll('summary, .fold-button[aria-expanded=false]')) it.click();
    });
    await settle();
    await shoot(address);
  }
  const viewFile = (id) => view(`files/${id}`, `.drawer:has([title="${id}"]) #share-title`);

  await t.test('viewing every page and drawer changes neither access nor the audit log', async () => {
    for (const name of [...pageNames, 'transfers/done',
      ...['tokens', 'invitations', 'shares', 'audit'].map((tab) => `access/${tab}`)]) await view(name);
    for (const blob of blobs) await viewFile(blob.hash);
    for (const node of nodes) await view(`nodes/${node.id}`, `.drawer [data-id="${node.id}"]`);
    for (const doc of docs) await view(`docs/${doc.id}`);
    await page.goto(a.url(`/?node=${b.id}`));
    pending.clear();
    await viewFile(remote.hash);
    assert.deepEqual(await state(), before);
    assertCalm(page);
  });

  await t.test('Share opens the file and says until when; Revoke closes it', async (tt) => {
    await page.goto(a.url(`/#/files/${hash}`));
    await drawer.getByRole('button', { name: 'Share' }).click();
    await page.getByLabel('Expires after').selectOption({ label: '1 day' });
    await page.getByRole('button', { name: 'Create share' }).click();
    await page.getByRole('dialog').getByRole('button', { name: 'Copy ticket' }).click();
    await page.locator('.notice', { hasText: 'Ticket copied' }).waitFor();
    await assertAccessible(page);
    await page.getByRole('dialog').getByRole('button', { name: 'Close' }).click();
    const [share] = (await (await context.request.get(a.url('/api/v1/shares'))).json()).items;
    assert.equal(Math.round((Date.parse(share.expires) - Date.parse(share.created)) / 3_600_000), 24);
    await drawer.getByText(/Anyone with the ticket can download until \d+ \w+ \d{4}/).waitFor();
    await shoot('shared');
    assert.match(await page.evaluate(() => navigator.clipboard.readText()), /^blob/);
    assert.match(await a.output(['access']), new RegExp(hash));
    assert.match(await a.output(['audit', '--json']), /getBlobTicket/);
    await tt.test('a viewer sees the share, but cannot revoke it', async () => {
      const { token } = await (await context.request.post(a.url('/api/v1/tokens'),
        { data: { name: 'viewer', scopes: ['viewer'] }, headers: { 'X-Firn-Page': '1' } })).json();
      const other = await openPage(await context.browser().newContext(
        { extraHTTPHeaders: { authorization: `Bearer ${token}` } }), a.url(`/#/files/${hash}`));
      await other.getByText(/Anyone with the ticket can download until/).waitFor();
      for (const name of ['Revoke', 'Delete…', 'Send to…', 'Add files'])
        assert.match(await other.getByRole('button', { name }).getAttribute('aria-description'), /operator role/);
      assertCalm(other);
      await other.close();
    });

    await drawer.getByRole('button', { name: 'Revoke' }).click();
    await page.getByRole('button', { name: 'Revoke share' }).click();
    await drawer.getByRole('button', { name: 'Share' }).waitFor();
    assert.equal(await a.output(['access']), before[0]);
    assertCalm(page);
  });
});
