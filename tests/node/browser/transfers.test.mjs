// Transfers, speed limits and their schedule on the page, with a fake node.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { assertAccessible, assertCalm, choose, goTo, missing, openBrowser, openContext, openPage,
  overflow, poorContrast, press, pressSlowly } from '../lib/browser.mjs';
import { eventStream, fakeNode, findings, noEvents, problem } from '../lib/fake_node.mjs';
import { nodeId, node, peer, readyz } from '../lib/fake_network.mjs';
import { hashOf, limits, schedule, source, stats, transfer, transfers, upload, uploads }
  from '../lib/fake_transfers.mjs';
import { until } from '../lib/wait.mjs';

const evil = '<img src=x onerror=alert(1)>';

const peers = [peer(1), peer(2, { name: evil }), peer(3)];

/** The tests type speeds in MB/s. */
const bytesOf = (speed) => (typeof speed === 'string' ? parseFloat(speed) * 1e6 : speed);

async function bodyOf(request) {
  const parts = [];
  for await (const part of request) parts.push(part);
  return parts.length ? JSON.parse(Buffer.concat(parts)) : null;
}

// Every PATCH, POST and PUT is kept in `it.asked` as [what, body], and answered
// like a request that succeeds.
async function fake(t, routes = {}) {
  const streams = new Set();
  const asked = [];
  const list = (items) => ({ json: { items, next: null } });
  const it = await fakeNode(t, {
    'GET /api/v1/node': { json: node },
    'GET /api/v1/findings': findings(),
    'GET /readyz': { type: 'text/plain; charset=utf-8', text: readyz },
    'GET /api/v1/resolve': { json: { matches: [] } },
    'GET /api/v1/peers': list(peers),
    'GET /api/v1/events': (q, r, url) => {
      if (url.searchParams.has('wait')) return it.answer(r, noEvents);
      const stream = eventStream(r);
      streams.add(stream);
      return r.on('close', () => streams.delete(stream));
    },
    // A page of the newest, as long as `it.page`.
    'GET /api/v1/transfers': (q, r, url) => {
      if (url.searchParams.get('direction') === 'upload')
        return it.answer(r, list(it.uploads));
      const state = url.searchParams.get('state');
      const all = it.transfers.filter((x) => !state || x.state === state);
      const items = all.slice(0, it.page);
      return it.answer(r, { json: { items, next: all.length > it.page ? 'x' : null } });
    },
    'GET /api/v1/transfers/stats': (q, r) => it.answer(r, { json: it.stats }),
    'POST /api/v1/transfers': async (q, r) => {
      const body = await bodyOf(q);
      asked.push(['POST', body]);
      it.answer(r, { status: 202, json: transfer(20, { position: 4, ...body, max_bps: bytesOf(body.max_bps ?? 0) }) });
    },
    ...Object.fromEntries(transfers().map((one) => [
      `PATCH /api/v1/transfers/${one.id}`, async (q, r) => {
        const body = await bodyOf(q);
        asked.push([one.id, body]);
        const now = it.transfers.find((x) => x.id === one.id);
        Object.assign(now, body, { max_bps: bytesOf(body.max_bps ?? now.max_bps) });
        it.answer(r, { json: now });
      },
    ])),
    ...Object.fromEntries(transfers().map(({ id }) => [
      `GET /api/v1/transfers/${id}`, (q, r) => it.answer(r, { json: it.transfers.find((x) => x.id === id), headers: { ETag: '"1"' } })])),
    'GET /api/v1/limits': (q, r) => it.answer(r, { json: it.limits }),
    'PATCH /api/v1/limits': async (q, r) => {
      const body = await bodyOf(q);
      asked.push(['limits', body]);
      Object.assign(it.limits, { upload_bytes_per_s: bytesOf(body.upload_bytes_per_s) });
      it.answer(r, { json: it.limits });
    },
    'GET /api/v1/schedules': (q, r) => it.answer(r, {
      json: { items: it.schedule }, headers: { ETag: `"${it.version}"` },
    }),
    'PUT /api/v1/schedules': async (q, r) => {
      const body = await bodyOf(q);
      asked.push(['schedules', body.items]);
      if (q.headers['if-match'] !== `"${it.version}"`)
        return it.answer(r, problem(412, 'precondition_failed', 'it changed'));
      it.schedule = body.items.map((entry) => ({ ...entry, upload_bytes_per_s: bytesOf(entry.upload_bytes_per_s) }));
      it.version++;
      return it.answer(r, { json: body, headers: { ETag: `"${it.version}"` } });
    },
    ...routes,
  });
  return Object.assign(it, {
    asked, streams, transfers: transfers(), uploads: uploads(), stats: stats(), limits: limits(),
    schedule: schedule(), version: 1, page: 100,
    send: (data) => streams.forEach((s) => s.send('transfer', data, 'abcdef-9')),
    listening: () => until('it listens', () => streams.size === 1),
    count: (text) => it.requests.filter(
      (r) => `${r.method} ${r.url}`.startsWith(text)).length,
  });
}

const row = (page, n) => page.locator(`.transfer[data-id="5f03a1-${n}"]`);
const ids = (page, state) => page.locator(`.transfer[data-state=${state}]`)
  .evaluateAll((all) => all.map((r) => Number(r.dataset.id.split('-')[1])));
/** The fake's list ignores its events, and would undo them. */
const stallList = (page) => page.route(/\/transfers\?limit=/, () => {});
const unfold = (page, n) => row(page, n).locator('.fold-button').click();
const tab = (page, name) => page.getByRole('navigation', { name: 'Transfers shown' })
  .getByRole('link', { name }).click();
const chooseFor = (page, n, name) => choose(row(page, n), name, { exact: true });

test('transfers and limits on the page', { skip: missing }, async (t) => {
  const browser = await openBrowser(t);
  // With `now` the date of the page stands still, so that what it counts down or up does too.
  const open = async (tt, it, name, { now, ...options } = {}) => {
    const context = await openContext(tt, browser, options);
    if (now) await context.clock.setFixedTime(now);
    const page = await openPage(context, it.url);
    await goTo(page, name);
    return page;
  };
  const openTransfers = async (tt, it, options) => {
    const page = await open(tt, it, 'Transfers', options);
    await page.locator('.transfers-page').waitFor(); // Overview has the same rows and form
    await row(page, 9).waitFor();
    return page;
  };

  await t.test('Pause all starts no queued download, and Resume all begins with the most urgent', async (tt) => {
    const it = await fake(tt);
    const page = await openTransfers(tt, it);
    const changedBy = async (name, count) => {
      await page.getByRole('button', { name }).click();
      await until('all transfers are changed', () => it.asked.length === count);
      return it.asked.splice(0).map(([id]) => Number(id.split('-')[1]));
    };
    for (const one of it.transfers.slice(2)) one.priority = 'normal';
    assert.deepEqual(await changedBy('Pause all', 4), [8, 7, 6, 9]);
    assert.deepEqual(await changedBy('Resume all', 5), [8, 9, 5, 6, 7]);
  });

  await t.test('a folder of unknown size shows its files, and otherwise its bytes', async (tt) => {
    const it = await fake(tt);
    const folder = (n, values) => transfer(n, { format: 'hash_seq', state: 'running', bytes_done: 4 << 20, ...values });
    it.transfers = [
      folder(9, { children: 13, children_done: 5 }),
      folder(8, { children: 3, children_done: 1 }),
      folder(7), // its list of files has not arrived
      folder(6, { children: 2, children_done: 1, expected_size: 2 << 20, saved_zeros: 3 << 20 }),
    ];
    const page = await openTransfers(tt, it);
    const shown = async (n) => [await row(page, n).locator('.progress-cell').innerText(),
      await row(page, n).locator('progress').getAttribute('value'), ...await row(page, n).locator('.sub').allInnerTexts()];
    assert.deepEqual(await Promise.all([9, 8, 7, 6].map(shown)), [
      ['33%', '33', '4 of 12 files'], ['4.00 MiB', null, '0 of 2 files'], ['4.00 MiB', null], ['50%', '50']]);
    await assertAccessible(page);

    await it.listening();
    it.send(Object.assign(it.transfers[0], { children_done: 10 }));
    await row(page, 9).getByText('9 of 12 files').waitFor();
    await goTo(page, 'Overview');
    await row(page, 9).getByText(/of 12 files · 4\.00 MiB/).waitFor();
  });

  await t.test('transfers: each in its tab, the queue in its order', async (tt) => {
    const it = await fake(tt);
    const now = Date.parse(it.transfers.find((x) => x.next_attempt).next_attempt) - 50_000;
    it.transfers.find((x) => x.deadline).deadline = new Date(now + 7_200_000).toISOString();
    const page = await openTransfers(tt, it, { now });
    assert.deepEqual(await ids(page, 'running'), [9]);
    assert.deepEqual(await ids(page, 'queued'), [8, 7, 6]);
    assert.deepEqual(await ids(page, 'paused'), [5]);
    assert.match(await row(page, 9).innerText(), /50%\s+1\.00 GiB\s+25\.0 MiB\/s\s+20 s left/);
    assert.match(await row(page, 8).innerText(), /position 1/);
    for (const n of [9, 6, 5]) await unfold(page, n);
    assert.match(await row(page, 9).innerText(),
      /512 MiB of 1\.00 GiB · 25\.0 MiB\/s · 20 s left · .*at most 47\.6 MiB\/s/);
    assert.match(await row(page, 6).innerText(), /no peer was reached[\s\S]*2 attempts, retrying in 50 s/);
    assert.match(await row(page, 5).innerText(), /deadline in 2 h 0 min/);
    assert.equal(await row(page, 9).getByLabel('Priority of images/base').inputValue(), 'high');
    await tab(page, /Done/);
    await row(page, 4).waitFor();
    assert.deepEqual(await ids(page, 'completed'), [4]);
    await tab(page, /Failed/);
    await row(page, 3).waitFor();
    assert.equal(await page.locator('.transfer').count(), 2);
    assertCalm(page);
  });

  await t.test('transfers: a bottleneck is named with its figures and its remedy', async (tt) => {
    const it = await fake(tt);
    const elm = { id: nodeId(2), name: evil };
    const limited = (n, bottleneck, values) => transfer(n,
      { state: 'running', bottleneck: { other_sources: 0, ...bottleneck }, ...values });
    it.transfers.push(
      limited(10, { kind: 'link', summary: `limited by the link to ${evil}`, peer: elm,
        other_sources: 1, link: { rtt_ms: 120, loss: 0.012 } }),
      limited(11, { kind: 'download_limit', summary: "limited by this transfer's speed limit",
        limit: { scope: 'transfer', bytes_per_s: 500_000 } }),
      limited(12, { kind: 'later', summary: 'limited by something new' }));
    Object.assign(it.transfers[2], { bottleneck: { kind: 'queue', summary: 'waiting in the queue' } });
    const page = await openTransfers(tt, it);
    assert.equal(await row(page, 10).locator('.bottleneck p').textContent(),
      `limited by the link to ${evil} (120 ms round trip, 1.2% loss), the main one of 2 sources`);
    assert.equal(await row(page, 10).getByRole('link', { name: 'Test the link' }).getAttribute('href'),
      `#/nodes/${elm.id}`);
    await row(page, 12).getByText('limited by something new').waitFor();
    await row(page, 7).getByText('waiting in the queue (position 2)').waitFor();
    await assertAccessible(page);
    await press(row(page, 7), 'Move to the front');
    await until('the node is asked', () => it.asked.length === 1);
    assert.deepEqual(it.asked, [['5f03a1-7', { position: 1 }]]);
    await press(row(page, 11), 'Change the limit');
    await page.locator('#cap').waitFor();
    assertCalm(page);
  });

  await t.test('transfers: a folder has one row, in both directions', async (tt) => {
    const it = await fake(tt);
    const part_of = { hash: hashOf(4), name: 'photos' };
    it.transfers.push(transfer(10, { state: 'completed', part_of }));
    it.uploads = [upload(1, { part_of }), upload(1, { id: '0badc0-2', hash: part_of.hash, name: 'photos' })];
    const page = await openTransfers(tt, it);
    await tab(page, 'Done 1');
    await page.locator('.upload-to').getByText('photos').waitFor();
    assert.match(await page.locator('.upload-to').innerText(), /60\.0 MiB · 6\.00 MiB\/s/);
  });

  await t.test('transfers: a viewer sees why the actions are unavailable', async (tt) => {
    const it = await fake(tt, {
      'GET /api/v1/session': { json: { kind: 'token', scopes: ['node:read', 'blobs:read'] } },
    });
    const page = await openTransfers(tt, it);
    for (const control of [page.getByRole('switch', { name: 'Slow mode' }),
      ...['Fetch', 'Pause all', 'Pause the transfer of images/base']
        .map((name) => page.getByRole('button', { name, exact: true }))])
      assert.match(await control.getAttribute('aria-description'), /operator role/);
  });

  await t.test('transfers: what each source gave, and why it was dropped', async (tt) => {
    const page = await openTransfers(tt, await fake(tt));
    await unfold(page, 9);
    const of = (n) => row(page, 9).locator(`[data-peer="${nodeId(n)}"]`);
    await of(1).getByText('cellar-1').waitFor();
    assert.match(await of(1).innerText(), /Sending\s+300 MiB\s+60%\s+15\.0 MiB\/s/);
    assert.equal(await of(1).getByRole('progressbar').getAttribute('value'), '60');
    assert.match(await of(3).innerText(), /Dropped\s+50\.0 MiB\s+10%\s+sent wrong bytes/);
    assert.match(await of(4).innerText(), /Dropped\s+0 B[\s\S]*nothing came for 10 s/);
    await tab(page, /Failed/);
    await unfold(page, 3);
    assert.match(await row(page, 3).innerText(), /no peer has it[\s\S]*does not have it/);
    await tab(page, /Done/);
    await unfold(page, 4);
    assert.match(await row(page, 4).innerText(), /60\.0 MiB\s+75%[\s\S]*20\.0 MiB\s+25%/);
    assertCalm(page);
  });

  await t.test('transfers: what peers and tags are called is shown, not run', async (tt) => {
    const it = await fake(tt);
    it.transfers.push(transfer(10, {
      state: 'running', tag: evil, size: 100, created: '2026-11-20T10:12:00.000Z',
      sources: [source(2, {
        bytes: 1, state: 'failed', error: { code: 'mismatch', detail: `${evil}\u202e` },
      })],
    }));
    const page = await openTransfers(tt, it);
    await unfold(page, 10);
    // In a tag, in the name of a peer, and in its error.
    await until('all three are there', async () =>
      (await row(page, 10).innerText()).split(evil).length === 4);
    assert.ok((await row(page, 10).innerText()).includes('\\u{202E}'));
    assert.equal(await page.locator('img').count(), 0);
    assertCalm(page);
  });

  await t.test('transfers: pause, resume, priority, order, limit', async (tt) => {
    const it = await fake(tt);
    const page = await openTransfers(tt, it);
    const last = async (...what) => {
      await until(JSON.stringify(what), () => it.asked.length > 0);
      assert.deepEqual(it.asked.pop(), what);
    };
    await press(page, 'Pause the transfer of images/base');
    await last('5f03a1-9', { state: 'paused' });
    await until('it is there', async () => (await ids(page, 'paused')).length === 2);
    await press(page, 'Resume the transfer of images/base');
    await last('5f03a1-9', { state: 'running' });
    await unfold(page, 7);
    await row(page, 7).getByLabel(/^Priority/).selectOption('low');
    await last('5f03a1-7', { priority: 'low' });
    await chooseFor(page, 7, 'Move to the front');
    await last('5f03a1-7', { position: 1 });
    await chooseFor(page, 6, 'Try again now');
    await last('5f03a1-6', { state: 'running' });
    await chooseFor(page, 9, 'Limit the speed…');
    assert.equal(await page.inputValue('#cap'), '50 MB/s');
    await page.fill('#cap', '1.5 MB/s');
    await press(page, 'Set limit');
    await last('5f03a1-9', { max_bps: '1.5 MB/s' });
    await unfold(page, 9);
    await row(page, 9).getByText('at most 1.43 MiB/s').waitFor();
    await row(page, 8).locator('tr').first().dragTo(row(page, 7).locator('tr').first());
    await last('5f03a1-8', { position: 1 });
    assertCalm(page);
  });

  await t.test('transfers: one that failed is fetched again, from the same peers too', async (tt) => {
    const it = await fake(tt);
    const page = await openTransfers(tt, it);
    await tab(page, /Failed/);
    await row(page, 3).getByText('no node has the file').waitFor();
    await row(page, 3).getByRole('button', { name: 'Try again' }).click();
    await row(page, 20).waitFor();
    assert.deepEqual(it.asked, [['POST', { hash: hashOf(3), format: 'raw', priority: 'normal',
      max_bps: 0, peers: [nodeId(2)] }]]);
    assertCalm(page);
  });

  await t.test('transfers: a refusal is told in the node’s words', async (tt) => {
    const it = await fake(tt, {
      'PATCH /api/v1/transfers/5f03a1-9': problem(409, 'transfer_ended', 'it has ended'),
    });
    const page = await openTransfers(tt, it);
    await press(page, 'Pause the transfer of images/base');
    await page.locator('.notice.error',
      { hasText: 'Pausing failed. The transfer has already ended.' }).waitFor();
    assert.deepEqual(await ids(page, 'running'), [9]);
  });

  await t.test('transfers: started by hash alone, with a priority', async (tt) => {
    const it = await fake(tt);
    const page = await openTransfers(tt, it);
    await page.fill('#fetch-what', hashOf(77));
    await page.selectOption('#fetch-priority', 'critical');
    await press(page, 'Fetch');
    await until('asked', () => it.asked.length === 1);
    assert.deepEqual(it.asked[0], ['POST', { hash: hashOf(77), priority: 'critical' }]);
    await row(page, 20).waitFor();
    assert.equal(await page.inputValue('#fetch-what'), '');
  });

  await t.test('transfers: started with a ceiling, an end and first parts', async (tt) => {
    const it = await fake(tt);
    const page = await openTransfers(tt, it);
    await page.fill('#fetch-what', hashOf(78));
    await page.getByText('More options').click();
    await page.fill('#fetch-cap', '10 MB/s');
    await page.fill('#fetch-time', 'soon');
    await press(page, 'Fetch');
    await page.getByText('Enter a duration such as').waitFor();
    await page.fill('#fetch-time', '10 min');
    await page.fill('#fetch-first', '0-16 MiB');
    await press(page, 'Fetch');
    await until('asked', () => it.asked.length === 1);
    assert.deepEqual(it.asked[0], ['POST', {
      hash: hashOf(78), max_bps: '10 MB/s', deadline_s: 600, ranges: [[0, 2 ** 24]],
    }]);
  });

  await t.test('transfers: a replica and a rollout of one image are one download, and are paused together', async (tt) => {
    const it = await fake(tt);
    const same = { hash: hashOf(1), state: 'running', size: 100, bytes_done: 40, request_id: null };
    it.transfers = [transfer(9, { ...same, request_id: 'r-1' }), transfer(3, same), transfer(2, { ...same, bytes_fetched: 40 })];
    const page = await openTransfers(tt, it);
    assert.deepEqual(await ids(page, 'running'), [9, 2], 'the request of a user keeps its row');
    await row(page, 2).getByRole('button', { name: /^Pause/ }).click();
    await until('both are paused', () => it.transfers.map(({ state }) => state).join() === 'running,paused,paused');
  });

  await t.test('transfers: they move as events tell', async (tt) => {
    const it = await fake(tt);
    const page = await openTransfers(tt, it);
    await it.listening();
    await stallList(page);
    const [running] = transfers();
    it.send({
      ...running, state: 'completed', bytes_done: running.size,
      ended: new Date().toISOString(),
    });
    await until('it has ended', async () => (await ids(page, 'running')).length === 0);
    await tab(page, 'Done 2');
    await row(page, 9).waitFor();
  });

  await t.test('transfers: an event that comes late does not turn them back', async (tt) => {
    const it = await fake(tt);
    const page = await openTransfers(tt, it);
    await it.listening();
    await stallList(page);
    const [running, queued] = transfers();
    it.send({ ...running, bytes_done: 2 ** 20, bytes_fetched: 2 ** 20 });
    it.send({ ...queued, state: 'cancelled', ended: new Date().toISOString() });
    await until('the events are there', async () => !(await ids(page, 'queued')).includes(8));
    assert.match(await row(page, 9).innerText(), /50%/);
  });

  await t.test('transfers: one at work is found however long the list', async (tt) => {
    const it = await fake(tt);
    it.transfers = [
      ...Array.from({ length: 120 }, (_, n) => transfer(500 - n, { state: 'cancelled' })),
      ...transfers(),
    ];
    const page = await openTransfers(tt, it);
    assert.deepEqual(await ids(page, 'queued'), [8, 7, 6]);
    await tab(page, /Failed/);
    await page.getByRole('button', { name: 'Show more (50 left)' }).waitFor();
    await press(page, 'Show more (50 left)');
    assert.equal(await page.locator('.transfer').count(), 100);
    await page.getByText('To list older transfers').waitFor();
  });

  await t.test('uploads: who takes what, those that go on first', async (tt) => {
    const it = await fake(tt);
    const now = Date.parse(it.uploads[0].started) + 65_500;
    const page = await openTransfers(tt, it, { now });
    const rows = page.locator('.upload-to');
    await rows.first().getByText(evil).waitFor();
    assert.match(await rows.first().innerText(),
      / is downloading [\s\S]*30\.0 MiB · 3\.00 MiB\/s · for 1 min 5 s/);
    assert.deepEqual(await rows.evaluateAll((all) => all.map((r) => r.dataset.state)),
      ['running', 'running', 'completed']);
    assert.match(await rows.last().innerText(), / downloaded 30\.0 MiB of [\s\S]*From this node · .* ago/);
    it.uploads = [];
    await page.getByText('No node has downloaded a file').waitFor();
    assert.equal(await page.locator('img').count(), 0);
    assertCalm(page);
  });

  await t.test('traffic: two minutes and a day, and with whom', async (tt) => {
    const it = await fake(tt);
    it.stats.seconds.in.push(7 * 2 ** 20);
    it.stats.minutes.in.push(60 * 5 * 2 ** 20);
    const page = await openTransfers(tt, it);
    const card = page.locator('.traffic-card');
    const totals = page.locator('.totals-card');
    const chart = (name) => card.getByRole('img', { name });
    await chart(/^Traffic in the last 2 minutes: 7\.00 MiB\/s in, .* out now, (29\.9|30\.0) MiB\/s at most/)
      .waitFor();
    for (const label of await card.locator('.traffic-axis text').allTextContents())
      assert.match(label, /^\d\d:\d\d:[03]0$/);
    await press(card, '24 h');
    await chart(/^Traffic in the last 24 hours: 5\.00 MiB\/s in/).waitFor();
    assert.match(await totals.locator('.all').innerText(), /700 MiB\s+25\.0 MiB\/s\s+90\.0 MiB\s+6\.00 MiB\/s/);
    assert.match(await totals.locator(`tr[data-id="${nodeId(2)}"]`).innerText(),
      /<img[\s\S]*100 MiB\s+20\.0 MiB/);
    await press(totals, 'Show 2 more');
    await totals.locator(`tr[data-id="${nodeId(10)}"]`).waitFor();
    assert.equal(await card.locator('.traffic-axis line').count(), 4);
    it.stats.seconds = { ...it.stats.seconds, in: [], out: [] };
    await press(card, '2 min');
    await chart(/^Traffic in the last 2 minutes: – in, – out now/).waitFor();
    assertCalm(page);
  });

  await t.test('limits: shown, and only what was changed is sent', async (tt) => {
    const it = await fake(tt);
    const page = await open(tt, it, 'Limits and schedule');
    await page.locator('.limits-now').waitFor();
    assert.match(await page.locator('.limits-now').innerText(),
      /sends at most 976 KiB\/s and receives without a limit, according to the schedule/);
    assert.equal(await page.getByLabel('Node total, sending').inputValue(), '10 MB/s');
    assert.equal(await page.getByLabel('Priority low, receiving').inputValue(), '1 MiB/s');
    assert.ok(await page.getByRole('button', { name: 'Save' }).isDisabled());
    await page.getByLabel('Node total, sending').fill('20 MB/s');
    await page.getByLabel('Priority low, receiving').fill('');
    await page.getByLabel('Per remote node, sending').fill('5 Mbit/s');
    await page.getByLabel(/^Nodes on local networks/).check();
    await press(page, 'Save');
    await until('asked', () => it.asked.length === 1);
    assert.deepEqual(it.asked[0], ['limits', {
      upload_bytes_per_s: '20 MB/s', per_priority: { low: { download_bytes_per_s: 0 } },
      per_peer: { upload_bytes_per_s: '5 Mbit/s' }, exempt_local: true,
    }]);
    await page.locator('.notice', { hasText: 'limits were saved' }).waitFor();
    assert.equal(await page.getByLabel('Node total, sending').inputValue(), '20 MB/s');
    assertCalm(page);
  });

  await t.test('limits: what is typed stays while the node is read again', async (tt) => {
    const it = await fake(tt);
    const page = await open(tt, it, 'Limits and schedule');
    await page.getByLabel('Per remote node, receiving').fill('3 MB/s');
    const before = it.count('GET /api/v1/limits');
    it.limits.now.upload_bytes_per_s = 10_000_000;
    await until('it is read again', () => it.count('GET /api/v1/limits') > before);
    await until('it is shown', async () =>
      /at most 9\.53 MiB\/s/.test(await page.locator('.limits-now').innerText()));
    assert.equal(await page.getByLabel('Per remote node, receiving').inputValue(), '3 MB/s');
  });

  await t.test('what is typed during a slow request stays in its form', async (tt) => {
    const page = await open(tt, await fake(tt), 'Limits and schedule');
    const typeDuring = async (button, field, first, second, result) => {
      await field.fill(first);
      await pressSlowly(page, button, () => field.fill(second));
      await result.waitFor();
      assert.equal(await field.inputValue(), second);
    };
    await typeDuring('Save', page.getByLabel('Node total, sending'), '1 MB/s', '2 MB/s', page.getByText('limits were saved'));
    await typeDuring('Add', page.locator('#entry-up'), '1 MB/s', '2 MB/s', page.getByText('entry was added'));
    await goTo(page, 'Transfers');
    await typeDuring('Fetch', page.locator('#fetch-what'), hashOf(77), hashOf(78), row(page, 20));
  });

  await t.test('limits: back to the settings is asked about first', async (tt) => {
    const it = await fake(tt);
    const page = await open(tt, it, 'Limits and schedule');
    await press(page, 'Reset to the settings…');
    await press(page.locator('dialog'), 'Cancel');
    assert.equal(it.asked.length, 0);
    await press(page, 'Reset to the settings…');
    await press(page, 'Reset');
    await until('asked', () => it.asked.length === 1);
    assert.deepEqual(it.asked[0][1], {
      upload_bytes_per_s: null, download_bytes_per_s: null, per_peer: null,
      per_priority: null, exempt_local: null,
    });
  });

  await t.test('schedule: in words, added to, put in order, removed from', async (tt) => {
    const it = await fake(tt);
    const page = await open(tt, it, 'Limits and schedule');
    const entries = page.locator('.schedule-entry');
    await entries.first().waitFor();
    assert.match(await entries.nth(0).innerText(),
      /Mon to Fri, 08:00 to 18:00 sends at most 976 KiB\/s, receives without a limit/);
    assert.match(await entries.nth(1).innerText(),
      /Sat and Sun, 22:00 to 06:00 of the next day/);
    const form = page.getByRole('form', { name: 'New entry' });
    for (const day of ['Mon', 'Tue', 'Thu', 'Fri'])
      await form.getByLabel(day).uncheck();
    await form.getByLabel('From').fill('23:30');
    await form.getByLabel('To', { exact: true }).fill('00:00');
    await form.getByLabel('Sending').fill('2 MB/s');
    await form.getByText('Wed, 23:30 to midnight').waitFor();
    await press(form, 'Add');
    await until('three', async () => (await entries.count()) === 3);
    assert.deepEqual(it.schedule[2], {
      days: ['wed'], from: '23:30', to: '00:00', upload_bytes_per_s: 2_000_000,
      download_bytes_per_s: 0,
    });
    await press(page, 'Earlier: Wed, 23:30 to midnight');
    await entries.nth(1).filter({ hasText: 'Wed, 23:30' }).waitFor(); // the page must have the new version
    assert.deepEqual(it.schedule[1].days, ['wed']);
    await press(page, 'Remove: Wed, 23:30 to midnight');
    await press(page.locator('dialog'), 'Remove');
    await until('two', async () => (await entries.count()) === 2);
    assert.deepEqual(it.schedule, schedule());
    assertCalm(page);
  });

  const tallest = (page) => page.locator('.button:visible').evaluateAll((all) =>
    Math.max(...all.map((b) => b.getBoundingClientRect().height)));

  const places = {
    '': '.transfer', '#/transfers': '.transfer', '#/transfers/failed': '.transfer',
    '#/limits': '.schedule-entry',
  };
  for (const colorScheme of ['light', 'dark']) {
    await t.test(`can be read and fits: ${colorScheme}`, async (tt) => {
      const it = await fake(tt);
      it.transfers.push(transfer(10, {
        state: 'running', tag: 'a'.repeat(200), size: 100,
        sources: [source(2, {
          state: 'failed', error: { code: 'mismatch', detail: 'b'.repeat(300) },
        })],
      }));
      const page = await open(tt, it, 'Overview', { colorScheme });
      for (const [place, sign] of Object.entries(places)) {
        await page.goto(`${it.url}/${place}`);
        await page.locator(sign).first().waitFor();
        assert.deepEqual(await poorContrast(page), [], place);
        for (const width of [360, 420, 600, 900, 1200, 1600]) {
          await page.setViewportSize({ width, height: 800 });
          assert.equal(await overflow(page), 0, `${place} ${width} pixels`);
          assert.ok(await tallest(page) < 50, `${place} ${width} pixels`);
        }
      }
    });
  }
});
