// The groups of the sidebar, with and without a cluster.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { assertAccessible, assertCalm, FIRST_SCREEN, missing, openBrowser, openContext, openPage, poorContrast } from '../lib/browser.mjs';
import { startNode } from '../lib/cluster.mjs';
import { untilEqual } from '../lib/wait.mjs';

const above = ['Overview', 'Nodes', 'Files', 'Documents', 'Images', 'Transfers'];
const below = ['Access', 'Settings', 'Logs', 'API', 'Metrics'];
const all = [...above, 'Keys', 'Configurations', 'Services', ...below];

const titles = (page) => page.locator('.pages a').allInnerTexts();
const places = (page) => page.locator('.pages a').evaluateAll((links) => links.map((it) => `${it.innerText} ${it.offsetTop}`));
const fits = (page) => page.locator('.pages').evaluate((it) => it.scrollHeight <= it.clientHeight);

test('the navigation', { skip: missing }, async (t) => {
  const atlas = await startNode(t, { name: 'atlas' });
  const browser = await openBrowser(t);
  const page = await openPage(await openContext(t, browser, { viewport: FIRST_SCREEN }), atlas.url('/'));
  const toggle = page.locator('.pages').getByRole('button', { name: 'Cluster' });

  /** Loads the page twice in a new browser profile, and compares the links before and after the node's response. */
  async function assertSteady(tt, expected) {
    const fresh = await (await openContext(tt, browser, { viewport: FIRST_SCREEN })).newPage();
    for (const early of [above, expected]) {
      let release;
      const released = new Promise((resolve) => { release = resolve; });
      await fresh.route('**/api/v1/node', (route) => released.then(() => route.continue()));
      await fresh.goto(atlas.url('/'));
      await untilEqual(() => titles(fresh), early);
      const before = await places(fresh);
      release();
      await fresh.locator('.menu-face', { hasText: 'atlas' }).waitFor();
      await untilEqual(() => titles(fresh), expected);
      assert.deepEqual((await places(fresh)).slice(0, before.length), before);
    }
  }

  await t.test('without a cluster, its group is folded, and the keyboard unfolds it', async () => {
    assert.deepEqual(await titles(page), [...above, ...below]);
    await page.locator('.pages').getByRole('link', { name: 'Transfers' }).focus();
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    await untilEqual(() => titles(page), all);
    assert.equal(await toggle.getAttribute('aria-expanded'), 'true');
    assert.ok(await fits(page));
    await assertAccessible(page);
    assert.deepEqual(await poorContrast(page), []);
    await page.keyboard.press('Space');
    await untilEqual(() => titles(page), [...above, ...below]);
  });

  await t.test('the address of a folded page unfolds its group', async () => {
    const current = page.locator('.pages [aria-current=page]', { hasText: 'Services' });
    await page.goto(atlas.url('/#/services'));
    await current.waitFor();
    await page.reload();
    await current.waitFor();
  });

  await t.test('no link moves while a lone node loads', (tt) => assertSteady(tt, [...above, ...below]));

  await t.test('on a phone, unfolding keeps the drawer open, and all links fit', async () => {
    await page.goto(atlas.url('/#/'));
    await page.reload();
    await page.setViewportSize({ width: 390, height: 844 });
    await page.getByRole('button', { name: 'Menu', exact: true }).click();
    await toggle.click();
    await page.getByRole('link', { name: 'Keys' }).waitFor();
    assert.ok(await fits(page));
    await assertAccessible(page);
    if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/navigation-phone.png` });
    await toggle.click();
    await page.setViewportSize(FIRST_SCREEN);
  });

  await t.test('a new cluster unfolds its group', async () => {
    await atlas.quiet('cluster', 'new');
    await untilEqual(() => titles(page), all);
    assert.equal(await toggle.count(), 0);
    assertCalm(page);
  });

  await t.test('no link moves while a member loads', (tt) => assertSteady(tt, all));
});
