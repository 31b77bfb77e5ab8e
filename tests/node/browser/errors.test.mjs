// The page with a node that refuses requests, disappears or sends hostile text.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { assertCalm, goTo, missing, openBrowser, openContext, openPage, overflow,
  poorContrast, setHidden } from '../lib/browser.mjs';
import { eventStream, fakeNode, findings, noEvents, problem } from '../lib/fake_node.mjs';
import { nodeNetwork as network, readyz } from '../lib/fake_network.mjs';
import { until } from '../lib/wait.mjs';

const byte = (n) => n.toString(16).padStart(2, '0').repeat(32);
const evil = '<img src=x onerror=alert(1)>';

const node = {
  id: byte(174), name: `attic ${evil}`, version: '0.10.0', state: 'running',
  addresses: ['192.0.2.7:8421', '[2001:db8::7]:8421'], ...network,
  http: '127.0.0.1:8420', data_dir: '/var/lib/firn', uptime_s: 3723,
  started: '2026-11-20T10:11:12.345Z', ticket: 'node' + 'abc2'.repeat(40),
  endpoint_ticket: 'endpoint' + 'abc2'.repeat(40),
};
const blob = (n, values) => ({
  hash: byte(n), format: 'raw', size: 1e6 * n, state: 'complete', held_bytes: 1e6 * n,
  name: null, kind: 'file', files: 1, content: byte(n), tags: [], added: '2026-11-20T10:00:00Z', ...values,
});
const transfer = (n, state, values) => ({
  id: `abcdef-${n}`, hash: byte(n), format: 'raw', state, size: 1e9,
  bytes_done: 4e8, bytes_fetched: 4e8, rate_bps: 1e8, tag: null, error: null,
  sources: [{ peer: byte(77), state: 'active', bytes: 4e8, error: null }],
  created: `2026-11-20T10:00:0${n}Z`, started: '2026-11-20T10:00:00Z',
  ended: null, ...values,
});
const failure = { code: 'mismatch', detail: `peer sent ${evil}` };

const blobs = [
  blob(1, { tags: ['disk.qcow2', evil, 'photo\u202egpj.exe', 'x'.repeat(255)] }),
  blob(2, { state: 'partial', held_bytes: 5e5, name: evil + 'y'.repeat(227) }),
  blob(3, { state: 'partial', size: null, held_bytes: 16384 }),
];
const transfers = [
  transfer(1, 'running', { tag: evil }),
  transfer(2, 'queued', { size: null, bytes_done: 0, sources: [] }),
  transfer(3, 'failed', { error: failure,
    sources: [{ peer: byte(5), state: 'failed', bytes: 0, error: failure }] }),
  transfer(4, 'cancelled'),
  transfer(5, 'completed', { bytes_done: 1e9, ended: '2026-11-20T10:00:09Z' }),
];

// A node with the above; `streams` are the event streams that are open.
async function fake(t, routes = {}) {
  const streams = new Set();
  const it = await fakeNode(t, {
    'GET /api/v1/node': { json: node },
    'GET /api/v1/findings': findings(),
    'GET /readyz': { type: 'text/plain; charset=utf-8', text: readyz },
    'GET /api/v1/files': (request, response, url) => it.answer(response, { json: {
      items: blobs.filter(() => url.searchParams.has('here')).filter(({ hash }) => url.searchParams.get('hashes')?.includes(hash) ?? true), next: null } }),
    [`GET /api/v1/blobs/${byte(1)}/file`]: { json: { ...blobs[0], holders: [] } },
    [`GET /api/v1/blobs/${byte(1)}/ticket`]: { json: { ticket: `blob${'abc2'.repeat(40)}`, readers: 'anyone', expires: null } },
    ...Object.fromEntries(blobs.map(({ hash }) => [`GET /api/v1/blobs/${hash}/holds`, { json: { holds: [] } }])),
    ...Object.fromEntries(blobs.map(({ hash }) => [`GET /api/v1/blobs/${hash}/status`, { json: { names: [] } }])),
    'GET /api/v1/transfers': { json: { items: transfers, next: null } },
    'GET /api/v1/events': (request, response, url) => {
      if (url.searchParams.has('wait')) return it.answer(response, noEvents);
      const stream = eventStream(response);
      streams.add(stream);
      return response.on('close', () => streams.delete(stream));
    },
    ...routes,
  });
  return Object.assign(it, {
    streams,
    send: (type, data) => streams.forEach((s) => s.send(type, data, 'e-1')),
    count: (text) => it.requests.filter(
      (r) => `${r.method} ${r.url}`.startsWith(text)).length,
  });
}

test('the page', { skip: missing }, async (t) => {
  const browser = await openBrowser(t);
  const open = async (tt, it, options, place = '#/files/here') => {
    const context = await openContext(tt, browser, options);
    return openPage(context, `${it.url}/${place}`);
  };

  await t.test('shows names of others as they are, and runs none', async (tt) => {
    const page = await open(tt, await fake(tt));
    await page.waitForSelector('.blob[data-hash]');
    const shows = (text) => until(text, async () => (await page.textContent('body')).includes(text));
    await shows(`attic ${evil}`);
    await shows('disk.qcow2');
    await page.locator(`.blob[data-hash="${byte(1)}"] a`).click();
    await shows('photo\\u{202E}gpj.exe');
    await page.keyboard.press('Escape');
    await goTo(page, 'Transfers');
    await page.getByRole('link', { name: /^Failed/ }).click();
    await page.locator('.transfer[data-state=failed] .fold-button').click();
    await shows(`peer sent ${evil}`);
    assert.equal(await page.locator('img').count(), 0);
    assert.equal(await page.title(), `2 ↓ attic ${evil} · Firn`);
    assertCalm(page);
  });

  for (const colorScheme of ['light', 'dark']) {
    await t.test(`can be read: ${colorScheme}`, async (tt) => {
      const it = await fake(tt, { 'POST /api/v1/blobs': (q) => q.resume() });
      const page = await open(tt, it, { colorScheme });
      await page.setInputFiles('input[type=file][multiple]',
        [{ name: 'a', mimeType: 'x/y', buffer: Buffer.alloc(9) }]);
      await page.click('.blob[data-hash] input');
      await page.click('.blob[data-hash] .menu button');
      assert.deepEqual(await poorContrast(page), []);
      await page.click('text=Delete…');
      assert.deepEqual(await poorContrast(page), []);
    });
  }

  await t.test('fits windows from 360 to 1600 pixels', async (tt) => {
    const page = await open(tt, await fake(tt));
    await page.waitForSelector('.blob[data-hash]');
    for (const width of [360, 420, 600, 900, 1200, 1600]) {
      await page.setViewportSize({ width, height: 800 });
      assert.equal(await overflow(page), 0, `${width} pixels`);
    }
  });

  await t.test('says that the node is gone, and goes on when it is back',
    async (tt) => {
      let gone = false;
      const it = await fake(tt, {
        'GET /api/v1/events': (request, response) => {
          if (gone) return response.destroy();
          const stream = eventStream(response);
          response.write('retry: 50\n\n');
          it.streams.add(stream);
          return response.on('close', () => it.streams.delete(stream));
        },
      });
      const page = await open(tt, it);
      await page.waitForSelector('.pill.good');
      await until('it listens', () => it.streams.size === 1);
      gone = true;
      it.streams.forEach((s) => s.cut());
      await page.waitForSelector('.pill.bad >> text=No contact');
      gone = false;
      const before = it.count('GET /api/v1/files');
      await page.waitForSelector('.pill.good >> text=Live');
      await until('the lists are read', () =>
        it.count('GET /api/v1/files') > before);
    });

  await t.test('shows the title of a problem, its own advice, and the cause under Details', async (tt) => {
    const it = await fake(tt, {
      [`DELETE /api/v1/blobs/${byte(2)}`]:
        problem(409, 'blob_busy', `busy ${evil}`, 'GET /api/v1/transfers lists it.'),
    });
    const page = await open(tt, it);
    const row = page.locator(`.blob[data-hash="${byte(2)}"]`);
    await row.getByRole('button', { name: /^More/ }).click();
    await page.getByRole('menuitem', { name: 'Delete…' }).click();
    await page.getByRole('button', { name: 'Delete', exact: true }).click();
    const notice = page.locator('dialog[open] .form-error');
    await notice.waitFor();
    assert.match(await notice.innerText(),
      /^The file is being written\.\s+Wait for its transfer[^.]*\.\s+Details\s*$/);
    await notice.getByText('Details').click();
    assert.match(await notice.innerText(), /busy <img.*\(blob_busy, request abcdef-1\)/);
    assert.doesNotMatch(await notice.textContent(), /api\/v1/);
    await page.getByRole('button', { name: 'Cancel' }).click();
    await notice.waitFor({ state: 'detached' });
  });

  await t.test('follows a transfer by events, and never back', async (tt) => {
    const it = await fake(tt);
    const page = await open(tt, it);
    const row = page.locator(`.transfer[data-hash="${byte(1)}"]`);
    const bar = row.getByLabel(/^Progress/);
    await goTo(page, 'Overview');
    await until('it listens', () => it.streams.size === 1);
    for (const bytes of [5e8, 7e8, 999_999_999]) {
      it.send('transfer', transfer(1, 'running', { bytes_done: bytes }));
      const percent = String(Math.floor(bytes / 1e7));
      await until(`${percent} percent`,
        async () => (await bar.getAttribute('value')) === percent);
    }
    it.send('transfer', transfer(1, 'completed',
      { bytes_done: 1e9, ended: new Date().toISOString() }));
    it.send('transfer', transfer(1, 'running'));
    it.send('transfer', transfer(6, 'running'));
    await page.waitForSelector(`.transfer[data-hash="${byte(6)}"]`);
    assert.equal(await row.count(), 0);
    await page.locator('.happened', { hasText: 'was fetched, 953 MiB' }).waitFor();
    assertCalm(page);
  });

  await t.test('reads everything anew on a reset, once for many events',
    async (tt) => {
      const it = await fake(tt);
      await open(tt, it);
      await until('it listens', () => it.streams.size === 1);
      await until('all was read', () => it.count('GET /api/v1/files?here=true&limit=50') === 1);
      it.send('reset', { reason: 'gap' });
      await until('all is read again', () =>
        it.requests.filter((r) => r.url === '/api/v1/node').length === 2 &&
        it.count('GET /api/v1/transfers?limit') === 2 &&
        it.count('GET /api/v1/files?here=true&limit=50') === 2);
      for (let i = 0; i < 50; i++) it.send('blob_added', blob(9));
      await until('the list is read', () => it.count('GET /api/v1/files?here=true&limit=50') >= 3);
      assert.ok(it.count('GET /api/v1/files?here=true&limit=50') <= 4);
    });

  await t.test('listens once for all tabs, and hands over', async (tt) => {
    const it = await fake(tt);
    const context = await openContext(tt, browser);
    const one = await openPage(context, it.url);
    const two = await openPage(context, it.url);
    await until('one listens', () => it.streams.size === 1);
    await two.waitForSelector('.pill.good');
    it.send('transfer', transfer(7, 'running'));
    await two.waitForSelector(`.transfer[data-hash="${byte(7)}"]`);
    assert.equal(it.streams.size, 1);
    await one.close();
    await until('the other listens', () => it.count('GET /api/v1/events?status') === 2);
    await until('one listens', () => it.streams.size === 1);
    it.send('transfer', transfer(8, 'running'));
    await two.waitForSelector(`.transfer[data-hash="${byte(8)}"]`);
    assertCalm(two);
  });

  // Plain HTTP from another host has no locks.
  for (const hasLocks of [true, false])
    await t.test(`a hidden tab frees its stream, and reloads on return, ${hasLocks ? 'with' : 'without'} locks`, async (tt) => {
      const items = [];
      const it = await fake(tt, { 'GET /api/v1/transfers': { json: { items, next: null } } });
      const context = await openContext(tt, browser);
      if (!hasLocks) await context.addInitScript(() => delete Navigator.prototype.locks);
      const [one, two] = [await openPage(context, it.url), await openPage(context, it.url)];
      const listening = (count) => until(`${count} tabs listen`, () => it.streams.size === count);
      const shows = (page, n) => page.waitForSelector(`.transfer[data-hash="${byte(n)}"]`);
      await listening(hasLocks ? 1 : 2);
      await setHidden(one, true);
      await until('only the visible tab listens', () => it.count('GET /api/v1/events?status') === 2 && it.streams.size === 1);
      items.push(transfer(7, 'running'));
      it.send('transfer', items[0]);
      await shows(two, 7);
      await setHidden(two, true);
      await listening(0);
      assert.doesNotMatch(await two.title(), /↓/, 'the number of transfers is unknown');

      items.push(transfer(8, 'running'));
      for (const page of [one, two]) {
        await setHidden(page, false);
        await shows(page, 8);
        await page.waitForSelector('.pill.good');
        assertCalm(page);
      }
      await listening(hasLocks ? 1 : 2);
    });

  await t.test('menus and questions work by keyboard', async (tt) => {
    const page = await open(tt, await fake(tt));
    const button = page.locator(`.blob[data-hash="${byte(1)}"]`)
      .getByRole('button', { name: /^More/ });
    await button.focus();
    await page.keyboard.press('Enter');
    const focused = () => page.evaluate(() => document.activeElement.textContent.trim());
    await until('the first item has the focus',
      async () => (await focused()) === 'Share…');
    await page.keyboard.press('ArrowUp');
    assert.equal(await focused(), 'Delete…');
    await page.keyboard.press('Escape');
    assert.equal(await page.getByRole('menu').count(), 0);
    assert.ok(await button.evaluate((e) => e === document.activeElement));
    await page.keyboard.press('Enter');
    await until('open', async () => (await focused()) === 'Share…');
    await page.keyboard.press('ArrowUp');
    await page.keyboard.press('Enter');
    await page.waitForSelector('dialog[open]');
    await page.keyboard.press('Escape');
    await page.waitForSelector('dialog', { state: 'detached' });
  });

  await t.test('without scripts it can still be read', async (tt) => {
    const context = await openContext(tt, browser, { javaScriptEnabled: false });
    const page = await context.newPage();
    await page.goto((await fake(tt)).url);
    assert.match(await page.locator('noscript').innerText(),
      /A Firn node is running here/);
  });

  await t.test('a node that refuses everything leaves a page with reasons',
    async (tt) => {
      const no = problem(503, 'shutting_down', 'the node is stopping', 'Wait.');
      const it = await fake(tt, {
        'GET /api/v1/node': no, 'GET /api/v1/files': no,
        'GET /api/v1/transfers': no, 'GET /api/v1/events': no,
      });
      const context = await openContext(tt, browser);
      const page = await context.newPage();
      await page.goto(it.url);
      await until('both parts say why', async () =>
        (await page.locator('.problem').count()) === 2);
      assert.match(await page.locator('.problem').first().innerText(),
        /Loading the \w+ failed\. The node is shutting down\./);
    });
});
