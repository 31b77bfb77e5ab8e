// Common tasks in a cluster of twelve nodes, by keyboard alone. Also checks that no page
// overflows its window or a column.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { assertCalm, missing, openBrowser, openPage, overflow } from '../lib/browser.mjs';
import { noise, pattern } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { until } from '../lib/wait.mjs';

const MACHINES = 12;
const MANY_TABS = 150;

/** The accessible name of the focused element. */
const focused = (page) => page.evaluate(() => {
  const it = document.activeElement;
  return (it.getAttribute('aria-label') || it.labels?.[0]?.textContent || it.textContent || '')
    .replace(/\s+/g, ' ').trim();
});

/** Press the Tab key until something of this name has the focus. */
async function tabTo(page, name) {
  const seen = [];
  for (let i = 0; i < MANY_TABS; i++) {
    await page.keyboard.press('Tab');
    const now = await focused(page);
    if (typeof name === 'string' ? now === name : name.test(now)) return;
    seen.push(now);
  }
  throw new Error(`the Tab key does not reach ${name}: ${seen.join(' | ')}`);
}

const press = async (page, name) => {
  await tabTo(page, name);
  await page.keyboard.press('Enter');
};

/** Selects an item in the open menu. */
async function choose(page, item) {
  await until('the menu is open', () => page.locator('.menu-list').isVisible());
  while (await focused(page) !== item) await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Enter');
}

/** Cells whose text is wider than they are, and menus that leave the window. */
const misfits = (page) => page.evaluate(() => {
  const wrong = [];
  for (const cell of document.querySelectorAll('td, th, .card-head > *, .tile *')) {
    const style = getComputedStyle(cell);
    if (style.overflowX === 'visible' && cell.checkVisibility() && !cell.closest('.offscreen, svg') &&
      cell.clientWidth > 0 && cell.scrollWidth > cell.clientWidth + 1)
      wrong.push(`${cell.className || cell.tagName}: ${cell.textContent.trim().slice(0, 60)}`);
  }
  return wrong;
});

async function menusOutside(page) {
  const outside = [];
  const width = page.viewportSize().width;
  const buttons = page.locator('[aria-haspopup=menu]:visible');
  for (let i = 0; i < Math.min(4, await buttons.count()); i++) {
    await buttons.nth(i).click();
    const list = page.locator('.menu-list');
    const box = await list.boundingBox();
    if (box.x < 0 || box.x + box.width > width) outside.push(await buttons.nth(i).getAttribute('aria-label'));
    await page.keyboard.press('Escape');
  }
  return outside;
}

test('a cluster of twelve nodes', { skip: missing }, async (t) => {
  const nodes = await Promise.all(Array.from({ length: MACHINES }, (_, i) =>
    Firnd.start(t, { cluster: 'twelve', args: [`--node.name=m${i + 1}`] })));
  const [first, second] = nodes;
  for (const other of nodes.slice(1)) await first.connect(other.peer);
  await until('they are one cluster', async () =>
    (await first.api('GET', '/nodes')).items.filter((it) => it.connected).length === MACHINES);
  await first.api('POST', '/blobs?name=report.odt', { body: pattern(20_000) });
  const token = await first.newToken('b', 'operator');
  const context = await (await openBrowser(t)).newContext({
    extraHTTPHeaders: { authorization: `Bearer ${token}` } });
  const page = await openPage(context, first.url('/'));
  const notice = (text) => page.locator('.notice', { hasText: text }).waitFor();

  await t.test('the overview reports a healthy cluster', async () => {
    await page.locator('.verdict', { hasText: /Healthy: 12 nodes, .* free/ }).waitFor();
  });

  await t.test('a file is found, and sent to another node', async () => {
    await page.keyboard.press('/');
    await page.keyboard.type('report');
    await page.locator('.find-list a', { hasText: 'report.odt' }).waitFor();
    await page.keyboard.press('ArrowDown');
    await page.keyboard.press('Enter');
    await page.locator('.drawer h2', { hasText: 'report.odt' }).waitFor();
    await press(page, 'Send to…');
    await page.locator('dialog').waitFor();
    await tabTo(page, 'm7');
    await page.keyboard.press('Space');
    await press(page, 'Send');
    await notice('m7 is fetching the file');
    await until('it is there', async () => (await nodes[6].blobs()).items.length === 1);
    await page.keyboard.press('Escape');
    await page.locator('.drawer').waitFor({ state: 'detached' });
  });

  await t.test('a node is inspected and pinged', async () => {
    await press(page, 'Nodes');
    await page.locator('.peers a', { hasText: 'm9' }).waitFor();
    await press(page, 'm9');
    await page.locator('.drawer .spark').first().waitFor();
    await press(page, 'Test connection');
    await page.locator('.drawer', { hasText: '4 of 4 replies' }).waitFor();
    await page.keyboard.press('Escape');
  });

  await t.test('the speed is limited, and a ticket fetched', async () => {
    await press(page, 'More pages and settings');
    await choose(page, 'Limits and schedule');
    await page.locator('.limits-now').waitFor();
    await tabTo(page, 'Node total, receiving');
    await page.keyboard.type('50 kB/s'); // so that the transfer is still running at Pause
    await page.keyboard.press('Enter');
    await notice('The limits were saved');
    const { hash } = await second.addBytes(noise(12_000_000));
    await press(page, 'Overview');
    await tabTo(page, 'Name, ticket or hash');
    await page.keyboard.insertText(await second.ticket(hash));
    await page.keyboard.press('Enter');
    await page.locator('.transfer-line').waitFor();
    await press(page, 'Transfers');
    await press(page, /^Pause the transfer/);
    await until('it is paused', async () =>
      (await first.api('GET', '/transfers?state=paused')).items.length === 1);
  });

  await t.test('an offline node is listed first, by name', async () => {
    await nodes[2].stop();
    await press(page, 'Overview');
    await page.locator('.issue', { hasText: 'Pinned peers are offline: m3.' }).waitFor();
    await press(page, 'View nodes');
    await page.locator('.drawer .problem', { hasText: /m3 .*Check that it is running/s }).waitFor();
    await page.keyboard.press('Escape');
    assert.match(await page.locator('.peers tbody tr').first().innerText(), /^m3/);
  });

  for (const width of [1440, 1024, 390])
    await t.test(`nothing overflows: ${width} pixels`, async () => {
      await page.setViewportSize({ width, height: 850 });
      for (const place of ['', 'files', 'files/here', 'images', 'transfers', 'nodes', `nodes/${second.id}`,
        'docs', 'node', 'limits', 'events', 'logs', 'api']) {
        await page.goto(first.url(`/#/${place}`));
        await page.locator('.card').first().waitFor();
        await until(`${place}: nothing is being read`, async () =>
          (await page.getByText('Loading…').count()) === 0);
        assert.equal(await overflow(page), 0, place);
        assert.deepEqual(await misfits(page), [], place);
        if (!place.includes('/')) assert.deepEqual(await menusOutside(page), [], place);
      }
    });

  await t.test('the console shows no errors', () => assertCalm(page));
});
