// The map of the Nodes page during a rollout, with a simulated cluster.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { assertAccessible, assertCalm, missing, openBrowser, openContext, openPage, overflow, poorContrast }
  from '../lib/browser.mjs';
import { fakeCluster } from '../lib/fake_cluster.mjs';
import { nodeId, peer, peerDetail } from '../lib/fake_network.mjs';
import { problem } from '../lib/fake_node.mjs';
import { until } from '../lib/wait.mjs';

const ROLLOUT = '/nodes/image/debian/13';
const evil = '<img src=x onerror=alert(1)>';

const tile = (page, { id }) => page.locator(`.map [data-id="${id}"]`);
const row = (page, { id }) => page.locator(`tr[data-id="${id}"]`);
const textOf = async (locator) => (await locator.innerText()).replace(/\s+/g, ' ').trim();
const shows = (locator, pattern) => until(`the page shows ${pattern}`, async () => pattern.test(await textOf(locator)));

/** The nodes, headings and labels that overlap another one or a line, or lie outside the map, and
 * the texts that do not fit their label or cell. */
const unreadable = (page) => page.locator('.map').evaluate((map) => {
  const frame = map.getBoundingClientRect();
  const boxes = [...map.querySelectorAll('.map-node, .map-label, .map-site p')]
    .map((element) => Object.assign(element.getBoundingClientRect(), { element }));
  const meet = (a, b) => a.left + 1 < b.right && b.left + 1 < a.right && a.top + 1 < b.bottom && b.top + 1 < a.bottom;
  const points = [...map.querySelectorAll('.map-links path')].flatMap((path) =>
    Array.from({ length: 40 }, (_, i) => path.getPointAtLength(path.getTotalLength() * i / 39)))
    .map(({ x, y }) => new DOMRect(frame.left + x, frame.top + y));
  const spills = (element) => element.scrollWidth > element.clientWidth + 1 || element.scrollHeight > element.clientHeight + 1;
  return [
    ...boxes.filter((a) => a.top + 1 < frame.top || a.bottom - 1 > frame.bottom || a.right - 1 > frame.right ||
      boxes.some((b) => a !== b && meet(a, b)) || points.some((point) => meet(a, point))).map((it) => it.element),
    ...[...map.querySelectorAll('.map-label, .map-label p + p, .map-node b')].filter(spills),
  ].map((element) => element.textContent);
});

const positions = (page) => page.locator('.map :is(.map-node, .map-site, .map-label)')
  .evaluateAll((all) => all.map(({ style, dataset }) => `${dataset.id} ${style.left} ${style.top}`));

test('the map', { skip: missing }, async (t) => {
  const browser = await openBrowser(t);
  const context = await openContext(t, browser, { viewport: { width: 1440, height: 900 } });
  const open = async (tt, fake, address) => {
    const page = await openPage(context, `${fake.url}/#${address}`);
    tt.after(() => page.close());
    await page.getByRole('figure', { name: new RegExp(`^${fake.cluster.members.length} nodes`) }).waitFor();
    if (address !== '/nodes') await page.locator('.map-summary a').waitFor();
    return page;
  };

  await t.test('shows the state of an image on each node, and the table agrees', async (tt) => {
    const fake = await fakeCluster(tt, { nodes: 12, sites: 3 });
    const { members, special } = fake.cluster;
    const page = await open(tt, fake, ROLLOUT);
    for (const [member, state] of [[members[0], /complete/], [special.inUse, /in use/],
      [members[6], /\d+ % from berlin-01/], [special.full, /missing, no space/], [special.refusing, /refused/],
      [special.failing, /failed/], [special.draining, /no replica/], [special.dead, /offline, no replica/]]) {
      assert.match(await textOf(tile(page, member)), state);
      assert.match(await textOf(row(page, member)), state);
    }
    assert.match(await textOf(row(page, special.failing)), /cannot write the file/);
    for (const [member, onMap, inTable] of [[members[2], /voter/, /voter/], [special.consumer, /consumer/, /consumer/],
      [special.draining, /drain/, /Drain/], [special.full, /storage full/, /Full/], [special.old, /old version/, /0\.3\.0 \(old\)/]]) {
      assert.match(await textOf(tile(page, member)), onMap);
      assert.match(await textOf(row(page, member)), inTable);
    }
    assert.doesNotMatch(await textOf(tile(page, members[0])), /old version|storage full|consumer|drain/);
    for (const colorScheme of ['light', 'dark']) {
      await page.emulateMedia({ colorScheme });
      assert.deepEqual(await poorContrast(page), []);
    }
    await assertAccessible(page);

    const before = await positions(page);
    fake.cluster.step += 1000;
    Object.assign(members[2], { connected: false, state: 'offline' });
    await page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
    await shows(tile(page, members[6]), /complete/);
    await shows(tile(page, members[2]), /offline, has a copy/);
    const { online, wanted } = fake.cluster.placement();
    assert.equal(await textOf(page.locator('.map-summary')),
      `debian:13 · ${online} of ${wanted} replicas. Cached copies are not counted.`);
    assert.deepEqual(await positions(page), before);
    assertCalm(page);
  });

  await t.test('draws one link between two sites, and the links of a node on demand', async (tt) => {
    const fake = await fakeCluster(tt, { nodes: 12, sites: 3 });
    const { members } = fake.cluster;
    const page = await open(tt, fake, '/nodes');
    const labels = await Promise.all((await page.locator('.map-label').all()).map(textOf));
    assert.equal(labels.length, 3);
    for (const pattern of [/^berlin → lisbon \d+ KiB\/s 1\d\d ms slow$/, /^berlin → oslo [\d.]+ MiB\/s 6\.\d ms$/,
      /^lisbon – oslo idle 1\d\d ms slow$/]) assert.ok(labels.some((it) => pattern.test(it)), `${pattern} in ${labels}`);
    assert.deepEqual(await page.locator('.map-site:has(.state) b').allInnerTexts(), ['lisbon']);

    const own = page.locator('.map-near path');
    assert.equal(await own.count(), 0);
    await tile(page, members[0]).hover();
    await shows(tile(page, members[6]), /KiB\/s · 1\d\d ms/);
    assert.equal(await own.count(), 10);
    await page.getByRole('link', { name: /^Links/ }).click();
    await shows(page.getByRole('table', { name: 'Links between sites' }), /berlin – lisbon slow 24 1\d\d ms 0 % \d+ KiB\/s/);
    await until('the links of the node have disappeared', async () => await own.count() === 0);
    assertCalm(page);
  });

  await t.test('is operated by keyboard, and its address keeps the subject', async (tt) => {
    const fake = await fakeCluster(tt, { nodes: 12, sites: 3 }, {
      [`GET /api/v1/peers/${nodeId(8)}`]: { json: peerDetail(peer(8)) },
      [`GET /api/v1/cluster/members/${nodeId(8)}/drain`]: { json: { state: 'none', items: [] } },
    });
    const { members, special } = fake.cluster;
    const page = await open(tt, fake, '/nodes');
    await page.getByRole('option', { name: 'nginx' }).waitFor({ state: 'attached' });
    await page.getByLabel('Show', { exact: true }).focus();
    await page.keyboard.press('ArrowDown');
    await page.waitForURL(`**/#${ROLLOUT}`);
    await shows(row(page, special.inUse), /in use/);
    await page.keyboard.press('ArrowDown');
    await page.waitForURL('**/#/nodes/configuration/nginx');
    await shows(tile(page, members[0]), /applied, revision 2/);
    assert.match(await textOf(tile(page, members[7])), /pending, at revision 1/);
    assert.match(await textOf(row(page, special.failing)), /failed, at revision 1 .*The check failed/);

    await row(page, special.failing).getByRole('link').focus();
    await page.keyboard.press('Enter');
    await page.waitForURL(`**/#/nodes/${special.failing.id}/configuration/nginx`);
    await page.reload();
    await shows(page.locator('.drawer'), /nginx failed, at revision 1/);
    await until('the links of the node are drawn', async () => await page.locator('.map-near path').count() === 10);
    await page.keyboard.press('Escape');
    await page.waitForURL('**/#/nodes/configuration/nginx');
    assertCalm(page);
  });

  await t.test('shows hostile names as text', async (tt) => {
    const fake = await fakeCluster(tt, { nodes: 12, sites: 3 });
    const { members } = fake.cluster;
    Object.assign(members[0], { name: `${evil}\u202e${'w'.repeat(60)}`, labels: { site: evil } });
    const page = await open(tt, fake, ROLLOUT);
    for (const part of [tile(page, members[0]), tile(page, members[6]), page.locator('.map-site').first(),
      page.locator('.map-label').first(), page.locator('.legend')]) assert.ok((await part.textContent()).includes(evil));
    assert.ok(!(await page.locator('main').textContent()).includes('\u202e'));
    assert.equal(await page.locator('img').count(), 0);
    await page.setViewportSize({ width: 360, height: 800 });
    await until('the page fits', async () => await overflow(page) <= 0);
    assertCalm(page);
  });

  await t.test('explains a subject that does not exist', async (tt) => {
    const fake = await fakeCluster(tt, { nodes: 3, sites: 0 },
      { 'GET /api/v1/images/debian/99': problem(404, 'image_not_found', 'No such image') });
    const page = await open(tt, fake, ROLLOUT);
    await page.goto(`${fake.url}/#/nodes/image/debian/99`);
    await shows(page.locator('.map-card .problem'), /Loading debian:99/);
    assert.doesNotMatch(await textOf(page.locator('.map')), /complete/);
  });

  for (const [nodes, sites] of [[3, 0], [12, 0], [12, 3], [30, 0], [60, 12], [100, 5], [300, 5]])
    await t.test(`no label overlaps with ${nodes} nodes in ${sites} sites`, async (tt) => {
      const fake = await fakeCluster(tt, { nodes, sites });
      // Lossy links have the longest labels.
      const topology = fake.cluster.topology();
      for (const [i, link] of topology.links.entries()) link.loss = link.rtt_ms > 50 || i % 9 === 0 ? 0.125 : 0;
      fake.cluster.topology = () => topology;
      const page = await open(tt, fake, ROLLOUT);
      assert.equal(await page.locator('.map .map-node').count(), nodes);
      assert.ok((await textOf(page.locator('.legend'))).includes(`1 offline: ${fake.cluster.special.dead.name}`));
      for (const width of [1440, 1000, 390]) {
        await page.setViewportSize({ width, height: 900 });
        // The map follows its width in the next frame.
        await page.evaluate(async () => {
          for (let i = 0; i < 3; i++) await new Promise(requestAnimationFrame);
        });
        assert.deepEqual(await unreadable(page), [], `at ${width} pixels`);
        assert.ok(await overflow(page) <= 0, `the page fits into ${width} pixels`);
      }
      assertCalm(page);
    });
});
