// The frame of the dashboard and its first page, with real nodes.
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import {
  assertAccessible, assertCalm, goTo, missing, openBrowser, openPage, overflow,
} from '../lib/browser.mjs';
import { formCluster, keysOf, startNode } from '../lib/cluster.mjs';
import { pattern } from '../lib/content.mjs';
import { untilLocal } from '../lib/kv.mjs';
import { setPassword } from '../lib/login.mjs';
import { tempDir } from '../lib/scope.mjs';
import { newPublisher } from '../lib/signing.mjs';
import { until } from '../lib/wait.mjs';

const HOSTILE = '<img src=x onerror=alert(1)>';

const untilFocused = (locator) =>
  until('the focus has moved', () => locator.evaluate((it) => it === document.activeElement));

test('the frame and the overview', { skip: missing }, async (t) => {
  const [atlas, ...others] = await Promise.all(['atlas', 'birch', HOSTILE].map((name) =>
    startNode(t, { discovery: ['exchange'], name,
      args: name === HOSTILE ? [`--trust.publishers=${newPublisher(t).entry('guarded')}`] : [] })));
  const browser = await openBrowser(t);
  const page = await openPage(await browser.newContext(), atlas.url('/'));
  const card = (text, on = page) => on.locator('.issue', { hasText: text });
  const tile = (name, text) =>
    page.getByRole('region', { name, exact: true }).filter({ hasText: text }).waitFor();

  await t.test('a fresh node is healthy, and offers the first steps', async () => {
    await page.locator('.verdict', { hasText: /Healthy: 1 node/ }).waitFor();
    await page.getByRole('link', { name: 'Set up the cluster' }).waitFor();
    await assertAccessible(page);
  });

  await t.test('the tiles count the files of a folder, with their true size', async () => {
    const dir = join(tempDir(t), 'orbit photos');
    mkdirSync(dir);
    for (const n of [1, 2, 3]) writeFileSync(join(dir, `${n}.jpg`), pattern(n * 10_240));
    await atlas.quiet('send', dir);
    await tile('Files', /3\s+60\.0 KiB/);
    await page.locator('.happened', { hasText: 'orbit photos was added' }).waitFor();
  });

  await t.test('on a phone, the sidebar is a drawer that takes and returns the focus', async () => {
    await page.setViewportSize({ width: 390, height: 844 });
    const opener = page.getByRole('button', { name: 'Menu', exact: true });
    const pages = page.getByRole('navigation', { name: 'Pages' });
    await pages.waitFor({ state: 'hidden' });
    await opener.press('Enter');
    await untilFocused(pages.getByRole('link', { name: 'Overview' }));
    assert.ok(await page.evaluate(() => document.querySelector('main').closest('[inert]') !== null));
    await assertAccessible(page);
    await page.keyboard.press('Escape');
    await pages.waitFor({ state: 'hidden' });
    await untilFocused(opener);
    assert.equal(await overflow(page), 0);
    await goTo(page, 'Images');
    await page.getByRole('heading', { name: 'Images', level: 1 }).waitFor();
    await pages.waitFor({ state: 'hidden' });
    await page.setViewportSize({ width: 1440, height: 900 });
  });

  await t.test('the addresses of released versions lead to their pages', async () => {
    for (const [address, title] of [['machines', 'Nodes'], ['docs', 'Keys'], ['topology', 'Nodes'],
      ['log', 'Logs'], ['node', 'Settings'], ['limits', 'Transfers'], ['%', 'Overview']]) {
      await page.goto(atlas.url(`/#/${address}`));
      await page.locator('.pages [aria-current=page]', { hasText: title }).waitFor();
    }
  });

  await t.test('the search finds nodes, images, folders and keys', async () => {
    await formCluster([atlas, ...others], 'test');
    await until('there are three voters', async () => (await keysOf(atlas)).voters.length === 3);
    await atlas.api('PUT', '/images/orbit-os/1', { body: pattern(5000) });
    await atlas.quiet('kv', 'set', 'app/orbit', 'the value');
    await untilLocal(atlas, 'app/orbit');
    await page.reload();
    await tile('Nodes', '3 of 3');
    await page.keyboard.press('/');
    await page.keyboard.type('orbit');
    const hits = page.getByRole('list', { name: 'Search results' });
    for (const name of ['orbit-os Image', 'orbit photos Folder']) await hits.getByRole('link', { name }).waitFor();
    await assertAccessible(page);
    await hits.getByRole('link', { name: 'app/orbit Key' }).click();
    await page.waitForURL(/#\/keys\/key\/app%2Forbit$/);
    await page.goto(atlas.url('/#/'));
    await page.locator('.verdict').waitFor();
    await page.getByRole('searchbox', { name: /^Search nodes, images/ }).fill('BIR');
    await page.keyboard.press('Enter');
    await page.waitForURL(new RegExp(`#/nodes/${others[0].id}$`));
    await goTo(page, 'Overview');
  });

  await t.test('recent events list the moves and rollbacks of a channel', async () => {
    await atlas.api('PUT', '/images/orbit-os/2', { body: pattern(6000) });
    const events = page.locator('.happened');
    for (const version of ['1', '2']) await atlas.quiet('images', 'promote', `orbit-os:${version}`, 'stable');
    await events.getByText('orbit-os:stable was moved to 2').waitFor();
    await atlas.quiet('images', 'rollback', 'orbit-os:stable');
    await events.getByText('orbit-os:stable was rolled back to 1').waitFor();
  });

  await t.test('a blocked drain is a problem, and links to its node', async () => {
    await atlas.api('PUT', '/images/orbit-os/1/placement?wait=30', { json: { replicas: 3 } });
    await atlas.api('PUT', `/cluster/members/${atlas.id}/drain`);
    assert.equal(await card('The drain of atlas cannot finish.').getByRole('link').getAttribute('href'),
      `#/nodes/${atlas.id}`);
  });

  await t.test('a rollout that a node refuses is a problem, and its link leads to the reason', async () => {
    await atlas.api('PUT', '/images/guarded/1', { body: pattern(7000) });
    await atlas.api('PUT', '/images/guarded/1/placement', { json: { replicas: 3 } });
    await until('the refusal is known', async () =>
      (await atlas.api('GET', '/images/guarded/1/placement')).items.some((it) => it.refused));
    const { replicas } = await until('no node is fetching', async () =>
      (await atlas.api('GET', '/images?name=guarded')).items.find((it) => it.replicas.fetching === 0));
    assert.equal(replicas.refused, 1);
    await page.reload(); // the page would notice within ten seconds
    const link = card(`The rollout of guarded:1 is refused by ${HOSTILE}.`).getByRole('link');
    await link.waitFor();
    assert.equal(await page.getByRole('link', { name: 'Watch guarded:1' }).count(), 0);
    await link.press('Enter');
    await page.locator('.problem', { hasText: 'refuses the version' }).waitFor();
    await page.getByRole('region', { name: 'Versions' }).getByText(/^\d of 3, 1 refused/).waitFor();
    await page.locator('.image-grid').getByText('refused', { exact: true }).waitFor();
    await goTo(page, 'Overview');
  });

  await t.test('without a majority, the first problem names the voters to start', async () => {
    await Promise.all(others.map((node) => node.stop()));
    await page.locator('.verdict', { hasText: 'The cluster has no majority' }).waitFor();
    await page.locator('.issue:first-child',
      { hasText: /Start (birch and <img .*>|<img .*> and birch)\..*firn cluster recover/ }).waitFor();
    await card(/(birch|>) are offline/).getByRole('link', { name: 'View nodes' }).waitFor();
    await tile('Nodes', '1 of 3');
    await page.emulateMedia({ colorScheme: 'dark' });
    await assertAccessible(page);
  });

  await t.test('of many problems, only the first is open, and the keyboard opens the others', async () => {
    await page.setViewportSize({ width: 390, height: 844 });
    const offline = card('are offline');
    const command = offline.getByText('sudo systemctl start firnd');
    await command.waitFor({ state: 'hidden' });
    const { y, height } = await page.getByRole('list', { name: 'Problems' }).boundingBox();
    assert.ok(y + height < 844, 'all problems fit on the screen of a phone');
    await offline.locator('summary').press('Enter');
    await command.waitFor();
    await page.keyboard.press('Tab'); // the button that copies the command
    await page.keyboard.press('Tab');
    await untilFocused(offline.getByRole('link'));
    assert.equal(await overflow(page), 0);
    await assertAccessible(page);
  });

  await t.test('the console shows no errors', () => assertCalm(page));

  await t.test('an operator applies a remedy by its button; a viewer sees why it is disabled', async () => {
    await page.close();
    await atlas.api('POST', '/p2p/stop');
    const tokens = {};
    for (const role of ['viewer', 'operator']) tokens[role] = await atlas.quiet('token', 'new', role, '--scope', role);
    await setPassword(atlas); // without a password, local requests have every scope
    const openAs = async (role) => openPage(await browser.newContext(
      { extraHTTPHeaders: { authorization: `Bearer ${tokens[role]}` } }), atlas.url('/'));
    const buttonOn = (it) => card('networking is stopped', it).getByRole('button', { name: 'Start p2p' });

    const viewer = await openAs('viewer');
    assert.equal(await buttonOn(viewer).getAttribute('aria-description'), 'This needs the operator role.');
    await buttonOn(viewer).focus();
    await viewer.getByRole('tooltip', { name: 'This needs the operator role.' }).waitFor();
    await viewer.keyboard.press('Enter');
    await assertAccessible(viewer);
    assertCalm(viewer);
    await viewer.close();

    const operator = await openAs('operator');
    await buttonOn(operator).click();
    await buttonOn(operator).waitFor({ state: 'detached' });
  });
});
