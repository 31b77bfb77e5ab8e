// The link of `firn dashboard` on a new cluster, which has no password.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { assertCalm, missing, openBrowser, openPage } from '../lib/browser.mjs';
import { formCluster, startNode, startNodes } from '../lib/cluster.mjs';
import { until } from '../lib/wait.mjs';

test('a browser that needs a login is told to get a link, and not asked for a password', { skip: missing }, async (t) => {
  const node = await startNode(t);
  await node.untilOwnerToken();
  // The node treats a proxy's client like another account, which only root could start.
  const context = await (await openBrowser(t)).newContext({ extraHTTPHeaders: { 'x-forwarded-for': '127.0.0.1' } });
  const page = await context.newPage();
  await page.goto(node.url('/'));
  await page.locator('.login').getByText('sudo firn dashboard').waitFor();
  assert.equal(await page.locator('input').count(), 0);
  if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/login-link.png` });
  await page.goto(await node.output(['dashboard'], { env: { FIRN_DATA_DIR: node.dir } }));
  await page.getByRole('button', { name: 'Logged in as (owner)' }).waitFor();
  await page.waitForSelector('.verdict');
});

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
