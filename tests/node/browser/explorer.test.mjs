// The API explorer of a remote node, with TLS and a login, and its curl commands in a shell.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

import { assertAccessible, assertCalm, missing, openBrowser, openContext, openPage, overflow, press } from '../lib/browser.mjs';
import { noise } from '../lib/content.mjs';
import { Deployment, hostsMissing, PASSWORD } from '../lib/deployment.mjs';
import { operations } from '../lib/operations.mjs';
import { pathProxy } from '../lib/path_proxy.mjs';
import { tempDir } from '../lib/scope.mjs';
import { STEP_MS, until } from '../lib/wait.mjs';

test('the API explorer', { skip: missing || hostsMissing }, async (t) => {
  const { members: [atlas, birch] } = await Deployment.start(t, { consumers: [] });
  // A copy would arrive before the transfer that a test starts.
  await atlas.quiet('config', 'set', '--all', 'files.copies=1');
  const context = await openContext(t, await openBrowser(t),
    { ignoreHTTPSErrors: true, viewport: { width: 1440, height: 860 }, permissions: ['clipboard-read', 'clipboard-write'] });
  const page = await openPage(context, `${atlas.remoteUrl}/#/api`, PASSWORD);

  const cwd = tempDir(t);
  const env = { PATH: process.env.PATH };
  const shell = async (command) => (await promisify(execFile)('sh', ['-c', command], { cwd, env, timeout: STEP_MS })).stdout;
  const file = join(cwd, 'Anna\'s disk [1].img');
  const response = page.getByRole('region', { name: 'Response', exact: true });
  const field = (name) => page.getByLabel(new RegExp(`^${name}( required)?$`));
  const unfold = (text) => page.locator('summary', { hasText: text }).first().click();
  const open = async (id) => {
    await page.evaluate((hash) => { location.hash = hash; }, `#/api/${id}`);
    await page.locator('.operation-about').getByText(id, { exact: true }).waitFor();
  };
  const send = async (status) => {
    await press(page, 'Send');
    await response.getByRole('status').getByText(status).waitFor();
  };
  const responseJson = async () => JSON.parse(await page.getByLabel('Response body').textContent());
  const useIn = async (name, operation) => {
    await press(response, `Use in another request: ${name}`);
    await page.getByRole('menuitem', { name: operation }).click();
    await page.getByRole('heading', { level: 1, name: operation }).waitFor();
  };
  const copied = async () => {
    await press(page, 'Copy request');
    const shown = await page.locator('.request > .command').textContent();
    await until('the command is in the clipboard', async () => await page.evaluate(() => navigator.clipboard.readText()) === shown);
    return shown;
  };
  let hash, upload;

  await t.test('the filter finds the operation that uploads a file', async () => {
    await page.getByLabel('Filter operations').fill('post blob add');
    await assertAccessible(page);
    await page.getByRole('link', { name: /Upload a blob$/ }).click();
    writeFileSync(file, noise(5 << 20));
    await page.getByLabel('Choose a file').setInputFiles(file);
    await field('tag').fill('Anna\'s disk & more');
    await send('201');
    ({ hash } = await responseJson());
    assert.ok(readFileSync(file).equals(await atlas.getBytes(hash)));
    await assertAccessible(page);
    upload = await copied();
  });

  await t.test('the command works with the token that the explorer describes, and only with this certificate', async () => {
    await unfold('FIRN_TOKEN');
    const [, , ...words] = (await page.getByText(/^sudo firn token new/).textContent()).split(' ');
    env.FIRN_TOKEN = 'wrong';
    await assert.rejects(shell(upload), { code: 22, stdout: /"status":401/ });
    env.FIRN_TOKEN = await atlas.quiet(...words);
    assert.equal(JSON.parse(await shell(upload)).hash, hash);
    await assert.rejects(shell(upload.replace(atlas.remoteUrl, birch.remoteUrl)), { code: 90 });
    for (const { value } of await context.cookies()) assert.ok(!upload.includes(value));

    await unfold('rejects the certificate');
    await page.getByLabel('A proxy presents its own certificate').check();
    await assert.rejects(shell(await copied()), { code: 60 }); // curl now requires a trusted issuer
    await page.getByLabel('A proxy presents its own certificate').uncheck();
  });

  await t.test('the example beside a new token works too', async () => {
    await page.getByRole('link', { name: 'Access' }).last().click();
    await press(page, 'Create token');
    const dialog = page.getByRole('dialog');
    await dialog.getByLabel('Name').fill('prometheus');
    await dialog.getByLabel('Role').selectOption('');
    await dialog.getByLabel('metrics:read').check();
    await press(dialog, 'Create token');
    assert.match(await shell(await dialog.getByText(/^curl /).textContent()), /^firn_/m);
    await press(dialog, 'Close');
    await page.goBack();
  });

  await t.test('a large binary response is cut short, and can be downloaded', async () => {
    await useIn('hash', /Download a blob$/);
    await send('200');
    const [download] = await Promise.all([page.waitForEvent('download'), response.getByRole('link', { name: 'Download all' }).click()]);
    assert.ok(readFileSync(await download.path()).equals(readFileSync(file)));
    assert.match(await page.getByLabel('Response body').textContent(), /^000000 {2}(\w\w ){16}/);
    await shell(await copied());
    assert.ok(readFileSync(join(cwd, 'response.bin')).equals(readFileSync(file)));
  });

  await t.test('another member fetches the blob with a limit, and its events arrive live', async () => {
    await open('startTransfer');
    await page.locator('.top .menu > button').click();
    await page.getByRole('menuitem', { name: 'birch' }).click();
    await page.getByText(/curl.*nodes\/birch/s).waitFor();
    assert.equal(JSON.parse(await page.getByLabel('Body', { exact: true }).inputValue()).hash, hash);
    const start = (content, rate) => page.getByLabel('Body', { exact: true }).fill(JSON.stringify({ hash: content, max_bps: rate }));
    await start(hash, 100_000);
    await send('202');
    const { id } = await responseJson();
    await useIn('id', /One transfer as server-sent events/);
    await send('Live');
    await response.getByRole('listitem').filter({ hasText: 'progress' }).nth(2).waitFor();
    await assertAccessible(page);
    await press(page, 'Stop');
    await response.getByText('Stopped.').waitFor();
    await send('Live');
    await birch.api('PATCH', `/transfers/${id}`, { json: { max_bps: 0 } });
    await response.getByText('The stream has ended.').waitFor();
    assert.match(await response.getByRole('listitem').first().textContent(), /completed/);

    writeFileSync(file, noise(500_000));
    await open('startTransfer');
    await start(JSON.parse(await shell(upload)).hash, 500_000);
    const second = JSON.parse(await shell(await copied()));
    await open('getTransferEvents');
    await field('id').fill(second.id);
    const watch = await copied();
    assert.match(watch, / -N /);
    assert.match(await shell(watch), /event: completed/);
    assert.ok(readFileSync(file).equals(await birch.getBytes(second.hash)));
  });

  await t.test('a deletion needs confirmation', async () => {
    await birch.api('POST', '/docs', { json: { name: 'team' } });
    await open('deleteDoc');
    await field('doc').fill('team');
    await press(page, 'Send');
    await page.getByRole('dialog').getByText(/on birch.*DELETE .*docs\/team/s).waitFor();
    await press(page, 'Cancel');
    assert.equal((await birch.api('GET', '/docs/team')).name, 'team');
    await press(page, 'Send');
    await press(page, 'Send request');
    await response.getByText('204').waitFor();
  });

  await t.test('every operation renders without raw Markdown, and fits a phone', async () => {
    await page.setViewportSize({ width: 360, height: 740 });
    const faults = await page.evaluate(async (ids) => {
      const found = [];
      for (const id of ids) {
        location.hash = `#/api/${id}`;
        while (document.querySelector('.operation-about .muted > :last-child')?.textContent !== id)
          await new Promise((resolve) => { setTimeout(resolve); });
        const [raw] = /`.*|\*\*.*|\|---.*|\n *(?:[*-]|[12]\.|#+|>) .*|\]\(.*|\bundefined\b.*|\[object.*/.exec(document.querySelector('main').textContent) ?? [];
        if (raw) found.push(`${id}: ${raw.slice(0, 60)}`);
        if (document.documentElement.scrollWidth > innerWidth) found.push(`${id} is too wide`);
      }
      return found;
    }, operations().map(({ id }) => id));
    assert.deepEqual(faults, []);
    await open('startTransfer');
    await page.getByRole('cell', { name: 'the transfer fails at once' }).waitFor();
    await press(page, 'Add priority to the body');
    assert.equal(JSON.parse(await page.getByLabel('Body', { exact: true }).inputValue()).priority, 'normal');
    await page.emulateMedia({ colorScheme: 'dark' });
    await assertAccessible(page);
    assert.equal(await overflow(page), 0);
    assertCalm(page);
  });

  await t.test('below the path of a proxy, the explorer and its command write an awkward key', async () => {
    await atlas.api('POST', '/docs', { json: { name: 'notes' } });
    await page.goto(`${await pathProxy(t, atlas)}#/api/putDocValue`);
    await field('doc').fill('notes');
    await field('key').fill('a/../b?/');
    await send('201');
    await page.getByLabel('Body', { exact: true }).fill('it\'s new');
    await shell(await copied());
    assert.deepEqual((await atlas.api('GET', '/docs/notes/entries')).items.map(({ key, size }) => [key, size]), [['a/../b?/', 8]]);
  });
});
