// Transfers and speed limits on the page, with real daemons.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { assertAccessible, assertCalm, goTo, missing, openBrowser, openPage } from '../lib/browser.mjs';
import { noise } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { until } from '../lib/wait.mjs';

const SIZE = 4_000_000;
const none = { upload_bytes_per_s: 0, download_bytes_per_s: 0 };

test('the queue and the ceilings of a real node', { skip: missing }, async (t) => {
  const [a, b] = await Promise.all([
    Firnd.start(t), Firnd.start(t, { args: ['--transfers.max_concurrent=1'] }),
  ]);
  const browser = await openBrowser(t);
  const page = await openPage(await browser.newContext(), b.url('/'));
  const go = (name) => goTo(page, name);
  const press = (name) => page.getByRole('button', { name, exact: true }).click();
  const row = (hash) => page.locator(`.transfer[data-hash="${hash}"]`);
  const inState = (hash, state) =>
    page.locator(`.transfer[data-hash="${hash}"][data-state=${state}]`).waitFor();
  const blobs = await Promise.all([1, 2, 3].map((n) =>
    a.addBytes(Buffer.concat([noise(SIZE), Buffer.from([n])]))));
  const [first, second, third] = blobs.map((blob) => blob.hash);
  const limits = () => b.api('GET', '/limits');

  await t.test('a ceiling is set and holds', async () => {
    await go('Limits and schedule');
    await page.getByLabel('Node total, receiving').fill('200 kB/s');
    await press('Save');
    await page.locator('.notice', { hasText: 'limits were saved' }).waitFor();
    assert.equal((await limits()).download_bytes_per_s, 200_000);
    await page.locator('.limits-now', { hasText: 'receives at most 195 KiB/s' }).waitFor();
  });

  await t.test('of three the one that is put first is next', async () => {
    await go('Transfers');
    for (const hash of [first, second, third]) {
      await page.fill('#fetch-what', await a.ticket(hash));
      await press('Fetch');
      await row(hash).waitFor();
    }
    await inState(first, 'running');
    await row(second).getByText('position 1').waitFor();
    await row(third).locator('.fold-button').click();
    await row(third).getByLabel(/^Priority/).selectOption('critical');
    await row(third).getByText('position 1').waitFor();
    await row(second).getByText('position 2').waitFor();
  });

  await t.test('the bottleneck follows the switch for slow mode, and leads to the limits', async () => {
    await b.api('PATCH', '/limits',
      { json: { download_bytes_per_s: 40_000, slow_mode_limits: { download_bytes_per_s: 30_000 } } });
    const slowMode = (checked) => page.getByRole('switch', { name: 'Slow mode', checked });
    await slowMode(false).click();
    await slowMode(true).waitFor();
    await row(first).getByText('limited by slow mode (29.2 KiB/s)').waitFor();
    await assertAccessible(page);
    await press('Turn off slow mode');
    await slowMode(false).waitFor();
    await row(first).getByText("limited by this node's download limit (39 KiB/s)").waitFor();
    await row(first).getByRole('link', { name: 'Change the limits' }).click();
    await page.getByLabel('In slow mode, receiving').waitFor();
    await go('Transfers');
  });

  await t.test('a pause makes room, and its bytes are kept', async () => {
    await row(first).locator('.fold-button').click();
    await row(first).locator(`[data-peer="${a.id}"]`, { hasText: '100%' }).waitFor();
    await row(first).getByRole('button', { name: /^Pause/ }).click();
    await inState(first, 'paused');
    await inState(third, 'running');
    const held = (await b.blobs()).items.find((x) => x.hash === first).held_bytes;
    assert.ok(held > 0 && held < SIZE, `${held} bytes`);
    await row(first).getByRole('button', { name: /^Resume/ }).click();
    await inState(first, 'queued');
  });

  await t.test('without the ceiling all of them end well', async () => {
    await go('Limits and schedule');
    await page.getByLabel('Node total, receiving').fill('');
    await press('Save');
    await until('it is gone', async () => (await limits()).download_bytes_per_s === 0);
    await go('Transfers');
    await page.getByRole('link', { name: 'Done 3' }).click();
    for (const hash of [first, second, third]) await inState(hash, 'completed');
    assert.match(await row(second).innerText(), /3\.81 MiB/);
  });

  await t.test('the other end sees who took what', async () => {
    const other = await openPage(await browser.newContext(), a.url('/'));
    await goTo(other, 'Transfers');
    const upload = other.locator('.upload-to', { hasText: second.slice(0, 10) });
    await upload.getByText('3.81 MiB').waitFor();
    assert.equal(await upload.getByRole('link').getAttribute('href'), `#/nodes/${b.id}`);
    await other.getByRole('img', { name: /^Traffic in the last 2 minutes/ }).waitFor();
    const sent = /0 B\s+([\d.]+) MiB/.exec(await other.locator('.totals .all').innerText());
    // And the bytes that the pause cut off on their way.
    assert.ok(sent && Number(sent[1]) >= 11.4, String(sent));
    assertCalm(other);
  });

  await t.test('the schedule takes an entry after a saved limit, and keeps the entries of others', async () => {
    await go('Limits and schedule');
    await page.getByText(/clock, which shows \w{3} \d\d:\d\d/).waitFor();
    await page.getByLabel('Priority low, sending').fill('80 Mb');
    await page.getByRole('button', { name: 'Save' }).click();
    await page.locator('.form-error', { hasText: '10 MiB/s or 80 Mbit/s' }).waitFor();
    assert.equal(await page.locator('[aria-invalid=true]').inputValue(), '80 Mb');
    await page.getByLabel('Priority low, sending').fill('80 Mbit/s');
    await page.getByRole('button', { name: 'Save' }).click();
    await until('the limit is saved', async () => (await limits()).per_priority.low.upload_bytes_per_s === 10e6);
    const theirs = { days: ['sun'], from: '01:00', to: '02:00', ...none };
    await b.api('PUT', '/schedules', { json: { items: [theirs] } });
    const form = page.getByRole('form', { name: 'New entry' });
    await form.getByLabel('Sending').fill('1 MB/s');
    await form.getByRole('button', { name: 'Add' }).click();
    await page.locator('.schedule-entry', { hasText: 'Mon to Fri, 08:00 to 18:00' }).waitFor();
    const mine = { days: ['mon', 'tue', 'wed', 'thu', 'fri'], from: '08:00', to: '18:00', ...none, upload_bytes_per_s: 1_000_000 };
    assert.deepEqual((await b.api('GET', '/schedules')).items, [theirs, mine]);

    await b.api('PUT', '/schedules', { json: { items: [] } });
    await page.getByRole('button', { name: /^Earlier/ }).click();
    await page.locator('.notice.error', { hasText: 'The schedule has changed in the meantime' }).waitFor();
    await page.getByText('The schedule is empty').waitFor();
  });

  await t.test('a limit that has changed meanwhile is overwritten only on request', async () => {
    const field = page.getByLabel('Priority low, sending');
    const low = async () => Object.values((await limits()).per_priority.low);
    await field.fill('2 MB/s');
    await b.api('PATCH', '/limits', { json: { per_priority: { low: { upload_bytes_per_s: 5e6, download_bytes_per_s: 7e6 } } } });
    await page.getByRole('button', { name: 'Save' }).click();
    await page.locator('.conflict').waitFor();
    assert.deepEqual(await page.locator('.conflict dd').allInnerTexts(), ['Priority low, sending: 10 MB/s', 'Priority low, sending: 5 MB/s']);
    assert.deepEqual([await low(), await field.inputValue()], [[5e6, 7e6], '2 MB/s']);
    if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/limits-conflict.png`, fullPage: true });
    await page.getByRole('button', { name: 'Save anyway' }).click();
    await until('the limit is saved', async () => `${await low()}` === `${[2e6, 7e6]}`);
    await page.locator('.conflict').waitFor({ state: 'detached' });
  });

  await t.test('the console shows no errors', () => {
    // The browser itself reports the one change that was refused.
    page.complaints = page.complaints.filter((text) => !/status of 400/.test(text));
    assertCalm(page);
  });
});
