// The dashboard of one node shows another node of the cluster.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { assertCalm, goTo, goToStored, missing, openBrowser, openPage } from '../lib/browser.mjs';
import { untilNodes } from '../lib/cluster.mjs';
import { pattern } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { PASSWORD, setPassword } from '../lib/login.mjs';
import { until } from '../lib/wait.mjs';

const named = (t, name) =>
  Firnd.start(t, { cluster: 'browser-nodes.test', args: [`--node.name=${name}`, '--files.copies=1'] });

test('the node menu', { skip: missing }, async (t) => {
  const [alder, birch] = await Promise.all([named(t, 'alder'), named(t, 'birch')]);
  await alder.connect(birch.peer);
  await untilNodes(alder, 2);
  await birch.addBytes(pattern(1_000_000), { tag: 'only-there' });
  const token = await alder.newToken('browser', 'operator');

  const browser = await openBrowser(t);
  const context = await browser.newContext({
    extraHTTPHeaders: { authorization: `Bearer ${token}` } });
  const page = await openPage(context, alder.url('/#/files/here'));
  const choose = async (name) => {
    await page.getByRole('button', { name: /show another node/ }).click();
    await page.getByRole('menuitem', { name }).click();
  };

  await t.test('the search finds a file on another node', async () => {
    await page.waitForSelector('.pill.good');
    await page.keyboard.press('/');
    await page.keyboard.type('only-');
    await page.getByRole('link', { name: 'only-there File' }).click();
    await page.locator('.drawer', { hasText: /only-there.*by birch/s }).waitFor();
    await page.goto(alder.url('/#/files/here'));
  });

  await t.test('shows another node, marked with its name', async () => {
    await page.waitForSelector('.pill.good');
    assert.equal(await page.locator('.machine-mark').count(), 0);
    await choose('birch');
    await page.waitForSelector('.machine-mark >> text=birch');
    await page.waitForSelector('.blob >> text=only-there');
    await page.waitForSelector('.pill.good');
    assert.match(await page.title(), /birch/);
  });

  await t.test('the events and pages of the other node are shown', async () => {
    await birch.addBytes(pattern(2_000), { tag: 'just-now' });
    await page.waitForSelector('.blob >> text=just-now');
    await goTo(page, 'This node');
    await page.locator('.node-card', { hasText: birch.id }).waitFor();
    await page.locator('.node-card', { hasText: /Seen by peers at.*Relay candidates.*alder/s }).waitFor();
    await goTo(page, 'Nodes');
    await page.waitForSelector('main >> text=alder >> visible=true');
    assert.match(page.url(), /\?node=birch#\/nodes$/);
  });

  await t.test('an upload goes to the other node', async () => {
    await goTo(page, 'Overview');
    await page.setInputFiles('input[type=file][multiple]',
      { name: 'new.bin', mimeType: 'application/octet-stream', buffer: Buffer.from(pattern(300_000)) });
    await page.waitForSelector('.upload[data-state=done]');
    assert.equal((await birch.blobs()).items.length, 3);
    assert.equal((await alder.blobs()).items.length, 0);
    assertCalm(page);
  });

  await t.test('a file of the other node is sent to the node that serves the page', async () => {
    await goToStored(page);
    await page.getByRole('button', { name: 'More for new.bin' }).click();
    await page.getByRole('menuitem', { name: 'Send to…' }).click();
    await page.getByRole('dialog').getByLabel('alder').check();
    await page.getByRole('button', { name: 'Send', exact: true }).click();
    await until('the file has arrived', async () => (await alder.blobs()).items[0]?.names[0] === 'new.bin');
    await page.locator('.blob', { hasText: /new\.bin.*on 2 of 2/s }).waitFor();
    assertCalm(page);
  });

  await t.test('the search finds a file on the serving node', async () => {
    await alder.addBytes(pattern(500), { tag: 'only-at-home' });
    await page.fill('#find', 'at-home');
    await page.getByRole('link', { name: 'only-at-home File' }).waitFor();
    await page.keyboard.press('Escape');
    assertCalm(page);
  });

  await t.test('lost contact is shown until the node returns', async () => {
    await birch.stop();
    await page.waitForSelector('.machine-mark.lost >> text=No contact with birch');
    await birch.restart({ samePort: true });
    await page.waitForSelector('.machine-mark:not(.lost)');
  });

  await t.test('the menu switches back to the serving node', async () => {
    await choose('alder');
    await goTo(page, 'This node');
    await page.locator('.node-card', { hasText: alder.id }).waitFor();
    assert.equal(await page.locator('.machine-mark').count(), 0);
  });

  await t.test('the storage card shows the cache of the node and of the cluster', async () => {
    await alder.call('GET', `/api/v1/blobs/${'ab'.repeat(32)}`);
    const { misses } = await alder.api('GET', '/cache');
    await page.reload();
    await page.locator('.storage-card', { hasText: new RegExp(`LRU.* ${misses} miss.*Cluster cache.* on \\d nodes?`, 's') }).waitFor();
  });
});

test('a login on the serving node applies to other nodes', { skip: missing }, async (t) => {
  const [alder, birch] = await Promise.all([named(t, 'alder'), named(t, 'birch')]);
  await alder.connect(birch.peer);
  await untilNodes(alder, 2);
  const context = await (await openBrowser(t)).newContext();

  // Local access without a login does not extend to other nodes.
  const page = await context.newPage();
  await page.goto(alder.url('/?node=birch#/'));
  await page.waitForSelector('.machine-mark.lost >> text=requires a login');

  await setPassword(alder);
  await page.goto(alder.url('/'));
  await page.fill('[name=password]', PASSWORD);
  await page.click('.login button[type=submit]');
  await page.waitForSelector('.verdict');
  await page.getByRole('button', { name: /show another node/ }).click();
  await page.getByRole('menuitem', { name: 'birch' }).click();
  await page.waitForSelector('.machine-mark >> text=birch');
  await page.waitForSelector('.pill.good');
  await page.setInputFiles('input[type=file][multiple]',
    { name: 'new.bin', mimeType: 'application/octet-stream', buffer: Buffer.from('new') });
  await page.waitForSelector('.upload[data-state=done]');
  assert.equal((await birch.blobs()).items.length, 1);
});
