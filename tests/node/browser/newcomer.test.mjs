// Overview as a newcomer has it: three nodes without a cluster.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { assertAccessible, assertCalm, assertFirstScreen, FIRST_SCREEN, missing, openBrowser, openContext, openPage, overflow, poorContrast, press }
  from '../lib/browser.mjs';
import { startNode } from '../lib/cluster.mjs';
import { noise } from '../lib/content.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const HOSTILE = `<img src=x>${'w'.repeat(40)}`;

test('three nodes without a cluster', { skip: missing }, async (t) => {
  const [atlas, birch, cedar] = await Promise.all(['atlas', 'birch', HOSTILE].map((name) =>
    startNode(t, { name, cluster: '', discovery: ['exchange'] })));
  const context = await openContext(t, await openBrowser(t), { viewport: FIRST_SCREEN });
  const page = await openPage(context, atlas.url('/'));
  const steps = page.getByRole('region', { name: 'Get started' });
  const card = ({ id }) => page.locator(`.map [data-id="${id}"]`);
  const shows = (locator, hasText) => locator.filter({ hasText }).first().waitFor();
  const reload = async (node) => {
    await page.goto('about:blank');
    await page.goto(node.url('/'));
    await page.locator('.map-sentence', { hasText: /\.$/ }).waitFor();
    await shows(page.locator('.happened'), /\w/);
  };
  const content = noise(3 * 2 ** 20);

  await t.test('each node is a card, and Get started stays when the other nodes appear', async () => {
    await shows(steps, 'Start firnd on a second machine.');
    for (const other of [birch, cedar]) await atlas.connect(other.peer);
    await shows(steps, 'This node has found 2 other nodes.');
    await shows(card(atlas), /atlas.*online.*this node.*stored, .* free/);
    await shows(card(birch), new RegExp(`birch.*online.*${birch.p2p[0]}.*added by its address.*B stored, .* free`));
    await shows(card(cedar), /^<img src.*…w+online/);
    assert.ok((await card(cedar).getAttribute('title')).startsWith(HOSTILE));
    assert.equal(await page.locator('img').count(), 0);
    await assertFirstScreen(page);
    for (const colorScheme of ['dark', 'light']) {
      await page.emulateMedia({ colorScheme });
      assert.deepEqual(await poorContrast(page), []);
    }
    await assertAccessible(page);
  });

  await t.test('the command of the last step moves the file, which the map then counts', async () => {
    await page.locator('input[type=file]:not([webkitdirectory])').first().setInputFiles({ name: 'my disk.raw', mimeType: 'text/plain', buffer: content });
    await press(steps, 'Share…');
    const dialog = page.getByRole('dialog');
    await press(dialog, 'Create share');
    const [, ...args] = (await dialog.locator('.command code').innerText()).split(' ');
    await press(dialog, 'Close');
    const cwd = tempDir(t);
    await birch.output(args, { cwd });
    assert.ok(readFileSync(join(cwd, 'my disk.raw')).equals(content));
    await shows(page.locator('.map-labels'), /sent 3\.\d\d MiB/);
    await shows(card(birch), '3.00 MiB stored');
    await steps.waitFor({ state: 'detached' });
  });

  await t.test('a phone has the totals on the cards, and the keyboard selects a card', async () => {
    await page.setViewportSize({ width: 360, height: 800 });
    await shows(card(birch), /sent 3\.\d\d MiB/);
    assert.equal(await overflow(page), 0);
    await assertAccessible(page);
    await page.setViewportSize(FIRST_SCREEN);
    await card(atlas).press('ArrowRight');
    await page.keyboard.press('Enter');
    await page.waitForURL(`**/#/nodes/${birch.id}`);
    await shows(page.locator('.node-card.chosen'), 'birch');
    await assertAccessible(page);
    assertCalm(page);
  });

  await t.test('Get started does not return after a restart of the node, or after the user has closed it', async () => {
    await page.goto('about:blank');
    await atlas.stop();
    await atlas.restart({ samePort: true, sameHttp: true });
    await until('atlas has its peers', async () => (await atlas.topology()).links.length >= 2);
    await reload(atlas);
    assert.equal(await steps.count(), 0);
    await reload(cedar);
    await press(steps, 'Close Get started');
    await reload(cedar);
    assert.equal(await steps.count(), 0);
  });
});
