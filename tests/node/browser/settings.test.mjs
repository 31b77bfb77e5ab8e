// The groups, filters and values of the page Settings. keys.test.mjs changes settings.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { speedText } from '../../../web/src/lib/limits.js';
import { allowedText, commonSettings, isSetAtRunTime, settingText, subjectOf, subjects } from '../../../web/src/lib/settings.js';
import { assertAccessible, assertCalm, FIRST_SCREEN, missing, openBrowser, openContext, openPage, overflow, press } from '../lib/browser.mjs';
import { startNode } from '../lib/cluster.mjs';
import { untilEqual } from '../lib/wait.mjs';

test('values have the units of the dashboard', () => {
  const cases = [
    ['size', '1073741824', '1 GiB'], ['size', '1536MiB', '1.5 GiB'], ['size', '10G', '10 GiB'], ['size', '10 GB', '9.31 GiB'],
    ['size', '100KiB', '100 KiB'], ['size', '512B', '512 B'], ['size', '0', '0'],
    ['duration', '600000ms', '10 min'], ['duration', '720h', '30 d'], ['duration', '90s', '1 min 30 s'], ['duration', '1m', '1 min'],
    ['duration', '1500ms', '1 s 500 ms'], ['duration', '1h30m', '1h30m'], ['int', '16384', '16384'], ['text', '10m', '10m'],
  ];
  for (const [type, text, shown] of cases) assert.equal(settingText({ name: 'a.b', type, text }), shown);
  const limit = { name: 'limits.upload', type: 'size', text: '5MiB', source: 'file', where: '/var/lib/firn/limits' };
  assert.equal(settingText(limit), '5 MiB/s');
  assert.deepEqual([limit, { ...limit, where: '/etc/firn/limits:3' }].map(isSetAtRunTime), [true, false]);
  assert.equal(allowedText({ name: 'store.quota', type: 'size', allowed: 'a size (such as 16MiB) from 0 to 9223372036854775807' }),
    'a size (such as 16 MiB) of at least 0');
});

test('the groups match the settings of the node', async (t) => {
  const { items } = await (await startNode(t)).api('GET', '/config');
  const names = items.map((it) => it.name);
  assert.deepEqual(commonSettings.filter((name) => !names.includes(name)), [], 'each common setting exists');
  assert.deepEqual(Object.values(subjects).flat().filter((part) => !names.some((name) => name.startsWith(`${part}.`))), []);
  assert.deepEqual(names.filter((name) => subjectOf({ name }) === 'Other' && !commonSettings.includes(name)), [], 'each has a subject');
});

test('the page Settings', { skip: missing }, async (t) => {
  const atlas = await startNode(t, { name: 'atlas', args: ['--store.quota=1073741824', '--images.grace=1200000ms'] });
  const { items } = await atlas.api('GET', '/config');
  const context = await openContext(t, await openBrowser(t), { viewport: FIRST_SCREEN });
  const page = await openPage(context, atlas.url('/#/settings'));
  const names = () => page.locator('.settings tbody th button').allInnerTexts();
  const headings = () => page.locator('.settings h2').allInnerTexts();
  const row = (name) => page.locator('.settings tr', { has: page.getByRole('button', { name, exact: true }) });

  await t.test('each setting appears once, with the common ones first', async () => {
    await untilEqual(async () => (await names()).sort(), items.map((it) => it.name).sort());
    assert.deepEqual((await names()).slice(0, commonSettings.length), commonSettings);
    assert.deepEqual(await headings(), ['Common', ...Object.keys(subjects)]);
    assert.match(await row('store.quota').innerText(), /\s1 GiB\s/);
    assert.match(await row('images.grace').innerText(), /\s20 min\s/);
    assert.match(await row('limits.upload').innerText(), /\s0 \(no limit\)/);
    await assertAccessible(page);
  });

  await t.test('the node reads the text of a speed field as the same number', async () => {
    for (const bytes of [1, 7, 999, 1000, 1024, 1572864, 12345678, 2 ** 33, 2 ** 34]) {
      const json = { slow_mode_limits: { upload_bytes_per_s: speedText(bytes), download_bytes_per_s: speedText(bytes, true) } };
      assert.deepEqual(Object.values((await atlas.api('PATCH', '/limits', { json })).slow_mode_limits), [bytes, bytes]);
    }
  });

  await t.test('a subject leads to its group', async () => {
    await press(page.getByRole('navigation', { name: 'Subjects' }), 'Relays');
    assert.ok(await page.evaluate(() => {
      const { top } = document.activeElement.getBoundingClientRect();
      return document.activeElement.innerText.startsWith('relay.') && top > 0 && top < innerHeight;
    }));
  });

  await t.test('commands are shown as code', async () => {
    assert.doesNotMatch(await page.locator('main').innerText(), /`/);
    await press(page, 'audit.max_bytes');
    await page.locator('dialog code', { hasText: /^firn audit$/ }).waitFor();
    await page.locator('dialog').getByText('from 64 KiB to 64 GiB').waitFor();
    await press(page, 'Close');
  });

  await t.test('the filters keep only the groups with a match', async () => {
    const changed = items.filter((it) => it.source !== 'default').map((it) => it.name);
    const onlyChanged = page.getByLabel(`Only changed values (${changed.length})`);
    await onlyChanged.check();
    await untilEqual(async () => (await names()).sort(), changed.sort());
    await page.getByLabel('Search settings').fill('storage 1 gib');
    await untilEqual(names, ['store.quota']);
    assert.deepEqual(await headings(), ['Common']);
    await page.getByLabel('Search settings').fill('no such words');
    await page.getByText('No setting matches.').waitFor();
  });

  await t.test('an unknown setting appears, and its description stays text', async () => {
    const unknown = { ...items[0], name: 'future.option', help: 'see `<img src=x>` or <b>this</b>' };
    await page.route('**/api/v1/config', (route) => route.fulfill({ json: { items: [unknown, ...items.slice(1)] } }));
    await page.reload();
    await page.getByRole('region', { name: 'Other' }).locator('code', { hasText: '<img src=x>' }).waitFor();
    assert.equal(await page.locator('.settings :is(img, b)').count(), 0);
    await page.setViewportSize({ width: 360, height: 700 });
    assert.equal(await overflow(page), 0);
    assertCalm(page);
  });
});
