// The link of `firn dashboard` on a new cluster, which has no password.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { assertCalm, missing, openBrowser, openPage } from '../lib/browser.mjs';
import { formCluster, startNodes } from '../lib/cluster.mjs';
import { until } from '../lib/wait.mjs';

test('a login link opens the other nodes, once', { skip: missing }, async (t) => {
  const [alder, birch] = await startNodes(t, ['alder', 'birch']);
  await formCluster([alder, birch]);
  await until('alder can call birch', async () => (await alder.api('GET', '/nodes')).items
    .some(({ name, connected }) => name === 'birch' && connected));
  const link = (await alder.cli(['dashboard'], { env: { FIRN_DATA_DIR: alder.dir } })).out.trim();
  const browser = await openBrowser(t);

  const page = await openPage(await browser.newContext(), link);
  await page.getByRole('button', { name: 'Logged in as (owner)' }).waitFor();
  assert.ok(!page.url().includes('login='));
  await page.getByRole('button', { name: /show another node/ }).click();
  await page.getByRole('menuitem', { name: 'birch' }).click();
  await page.waitForSelector('.machine-mark >> text=birch');
  await page.waitForSelector('.verdict');
  assertCalm(page);
  await page.close();

  // The link is pasted into a page that is already open.
  const other = await openPage(await browser.newContext(), alder.url('/'));
  await other.evaluate((hash) => { location.hash = hash; }, new URL(link).hash);
  await other.getByText('The link was already used').waitFor();
});
