// The map of Overview and Nodes during a rollout, with a simulated cluster.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import {
  assertAccessible, assertCalm, assertFirstScreen, FIRST_SCREEN, missing, openBrowser, openContext, openPage, overflow, poorContrast,
} from '../lib/browser.mjs';
import { fakeCluster, SimulatedCluster } from '../lib/fake_cluster.mjs';
import { node, nodeId, peer, peerDetail } from '../lib/fake_network.mjs';
import { findings, problem } from '../lib/fake_node.mjs';
import { until, untilEqual } from '../lib/wait.mjs';

const ROLLOUT = '/nodes/image/debian/13';
const evil = '<img src=x onerror=alert(1)>';

const mark = (page, { id }) => page.locator(`.map [data-id="${id}"]`);
const row = (page, { id }) => page.locator(`tr[data-id="${id}"]`);
const textOf = async (locator) => (await locator.evaluate((it) => it.innerText ?? it.textContent)).replace(/\s+/g, ' ').trim();
const shows = (locator, pattern) => until(`the page shows ${pattern}`, async () => pattern.test(await textOf(locator)));

const positions = (page) => page.locator('.map-node').evaluateAll((all) => all.map((it) => `${it.dataset.id} ${it.getAttribute('transform')}`));

/** The number of lines or arrowheads in the paths of `selector`. */
const strokes = (page, selector) => page.locator(selector).evaluateAll((all) => all.map((it) => it.getAttribute('d')).join('').split('M').length - 1);

const reload = (page) => page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));

/** A cluster of any size with three rollouts, of which only the last is running. `problems.length` findings are reported. */
async function releasingCluster(scope, count, problems) {
  const routes = { 'GET /api/v1/findings': (_, to) => fake.answer(to, findings(problems)) };
  const rollouts = Object.entries({ old: 'waiting', next: 'paused', stable: 'running' }).map(([channel, state]) => ({
    kind: 'image', name: 'debian', channel, version: '13', state, phase: state, size: 1000, where: {}, preloading: true, remaining_s: 4000,
    percent: 44, bytes_done: 440 * count, bytes_total: 1000 * count,
    summary: `1 of ${count} targets have debian:13.`, bytes_fetched: 1000, bytes_from_consumers: 600,
    targets: Array.from({ length: count }, (_, n) =>
      ({ node: nodeId(n), state: n === 1 ? 'done' : 'pending', phase: n === 1 ? 'done' : 'downloading',
        bytes_done: state === 'running' ? 440 : 0, sources: [] })),
  }));
  routes['GET /api/v1/rollouts'] = { json: { items: rollouts, next: null } };
  for (const json of rollouts) routes[`GET /api/v1/images/debian/${json.channel}/rollout`] = { json };
  const fake = await fakeCluster(scope, { nodes: Math.max(3, count), sites: count > 2 ? 3 : 0, flows: 5 * count }, routes);
  fake.cluster.shrink(count);
  return fake;
}

test('the map', { skip: missing }, async (t) => {
  const browser = await openBrowser(t);
  const context = await openContext(t, browser, { viewport: { width: 1440, height: 900 }, reducedMotion: 'reduce' });
  const open = async (tt, fake, address) => {
    const page = await openPage(context, `${fake.url}/#${address}`);
    tt.after(() => page.close());
    await page.getByRole('figure', { name: new RegExp(`^${fake.cluster.members.length} node`) }).waitFor();
    if (address.startsWith('/nodes/')) await page.locator('.map-summary a').waitFor();
    return page;
  };

  await t.test('shows the state of an image on each node, and the table agrees', async (tt) => {
    const fake = await fakeCluster(tt, { nodes: 12, sites: 3 });
    const { members, special } = fake.cluster;
    const page = await open(tt, fake, ROLLOUT);
    for (const [member, state] of [[members[0], /complete/], [special.inUse, /in use/],
      [members[6], /\d+% done, receiving from berlin-01/], [special.full, /missing, no space/], [special.refusing, /refused/],
      [special.failing, /failed/], [special.draining, /no replica/], [special.dead, /offline, no replica/]]) {
      assert.match(await textOf(mark(page, member)), state);
      assert.match(await textOf(row(page, member)), state);
    }
    assert.match(await textOf(row(page, special.failing)), /cannot write the file/);
    for (const [member, onMap, inTable] of [[members[2], /voter/, /voter/], [special.consumer, /consumer/, /consumer/],
      [special.draining, /drain/, /Drain/], [special.full, /storage full/, /Full/], [special.old, /old version/, /0\.9\.0 \(old\)/]]) {
      assert.match(await textOf(mark(page, member)), onMap);
      assert.match(await textOf(row(page, member)), inTable);
    }
    assert.doesNotMatch(await textOf(mark(page, members[0])), /old version|storage full|consumer|drain/);
    for (const colorScheme of ['light', 'dark']) {
      await page.emulateMedia({ colorScheme });
      assert.deepEqual(await poorContrast(page), []);
    }
    await assertAccessible(page);

    const before = await positions(page);
    fake.cluster.step += 1000;
    Object.assign(members[2], { connected: false, state: 'offline' });
    await reload(page);
    await shows(mark(page, members[6]), /complete/);
    await shows(mark(page, members[2]), /offline, has a copy/);
    const { online, wanted } = fake.cluster.placement();
    assert.equal(await textOf(page.locator('.map-summary')),
      `debian:13 · ${online} of ${wanted} replicas. Cached copies are not counted.`);
    assert.deepEqual(await positions(page), before);
    assertCalm(page);
  });

  await t.test('shows who sends to whom and what is broken, and one node on demand', async (tt) => {
    const fake = await fakeCluster(tt, { nodes: 9, sites: 2, flows: 5 });
    const { members } = fake.cluster;
    const flows = fake.cluster.topology().flows.sort((a, b) => b.bps - a.bps);
    const [from, to] = [flows[0].from, flows[0].to].map((id) => members.find((it) => it.id === id));
    const page = await open(tt, fake, '/nodes');
    await shows(page.locator('.map-flows li').first(), new RegExp(`^${from.name} → ${to.name} [\\d.]+ MiB/s$`));
    assert.equal(await strokes(page, '.map-strokes .map-head'), 5);
    assert.equal(await strokes(page, '.map-strokes .relayed'), 1);
    assert.match(await textOf(page.locator('.map-labels')), /lisbon-03offline.*relayed/);
    assert.match(await textOf(page.locator('.map-sentence')), /^The total traffic/);

    const middle = await page.locator('.map-strokes .map-flow path').first().evaluate((path) => {
      const { x, y } = path.getPointAtLength(40).matrixTransform(path.getScreenCTM());
      return [x, y];
    });
    await page.mouse.move(...middle);
    await shows(page.locator('.map-tip'), new RegExp(`MiB/s${from.name} → ${to.name}`));
    await mark(page, to).hover();
    await page.locator('.map-focus').waitFor();
    assert.equal(await strokes(page, '.map-focus .map-head'), flows.filter((it) => [it.from, it.to].includes(to.id)).length);

    assert.equal(await page.locator('svg.map-motion').isVisible(), false);
    await page.emulateMedia({ reducedMotion: 'no-preference' });
    assert.equal(await page.locator('svg.map-motion').evaluate((it) => it.getAnimations().length), 1);
    await page.getByRole('link', { name: /^Links/ }).click();
    await shows(page.getByRole('table', { name: 'Links between sites' }), /berlin – lisbon slow 8 1\d\d ms 0%/);
    await page.locator('.map-focus').waitFor({ state: 'detached' });
    assertCalm(page);
  });

  await t.test('names the nodes of a large cluster on demand, and requests flows only while it is visible', async (tt) => {
    const fake = await fakeCluster(tt, { nodes: 100, sites: 3, flows: 300 });
    const page = await open(tt, fake, '/nodes');
    await shows(page.locator('.map-flows'), /within berlin/);
    assert.doesNotMatch(await textOf(page.locator('.map-labels')), /lisbon-20/);
    await page.getByRole('button', { name: 'Site lisbon' }).press('Enter');
    await shows(page.locator('.map-labels'), /lisbon-20/);
    await page.getByRole('button', { name: 'All sites' }).click();
    await page.locator('.map-node[tabindex="0"]').press('ArrowRight');
    await shows(page.locator('.map-focus .map-label').first(), /^berlin-02/);
    await page.fill('#topology-search', 'oslo-07');
    await shows(page.locator('.map-focus'), /^oslo-07$/);

    const requests = (url) => until(`the page requests ${url}`, async () => {
      await reload(page);
      return fake.requests.findLast((it) => it.url.includes('/topology')).url === url;
    });
    await page.evaluate(() => scrollTo(0, 0));
    await page.setViewportSize({ width: 1440, height: 60 });
    await requests('/api/v1/topology?flows=false');
    await page.setViewportSize({ width: 1440, height: 900 });
    await requests('/api/v1/topology');
    assertCalm(page);
  });

  await t.test('shows long names on six cards, and the links of another node to a mouse, a keyboard and a finger', async (tt) => {
    const fake = await fakeCluster(tt, { nodes: 6, sites: 0, flows: 0 });
    const { members } = fake.cluster;
    for (const [i, it] of members.entries()) it.name = `hypervisor-fra1-rack12-0${i}`;
    const page = await openPage(await openContext(tt, browser, { viewport: FIRST_SCREEN, hasTouch: true }), fake.url);
    const names = () => page.locator('.node-card b').evaluateAll((all) => all.map((it) => it.scrollWidth <= it.clientWidth && it.textContent).sort());
    const linksOf = ({ id }) => fake.cluster.topology().links.filter((it) => [it.from, it.to].includes(id)).length;
    const isChosen = async (member) => {
      await mark(page, member).and(page.locator('.chosen')).waitFor();
      assert.equal(await strokes(page, '.map-focus .map-link'), linksOf(member));
    };
    await untilEqual(names, members.map((it) => it.name));
    assert.equal(await strokes(page, '.map-strokes .direct'), await strokes(page, '.map-strokes .own > .direct'));
    await assertFirstScreen(page);
    await assertAccessible(page);
    await mark(page, members[1]).hover();
    await isChosen(members[1]);
    await page.mouse.move(0, 0);
    await mark(page, members[0]).press('ArrowRight');
    await isChosen(members[2]);

    await page.setViewportSize({ width: 360, height: 1200 });
    await until('the cards form a column', () => page.locator('.node-card').evaluateAll((all) => all.every((it) => it.offsetLeft === all[0].offsetLeft)));
    assert.equal(new Set((await names()).filter(Boolean)).size, 6);
    for (const member of [members[1], members[2]]) {
      await mark(page, member).tap();
      await isChosen(member);
    }
    assert.equal(new URL(page.url()).hash, '');
    await assertAccessible(page);
    await mark(page, members[2]).tap();
    await page.waitForURL(`**/#/nodes/${members[2].id}`);
  });

  await t.test('calls a neighbour a non-member only in a cluster', async (tt) => {
    for (const state of ['none', 'secret']) {
      const { members } = new SimulatedCluster({ nodes: 3, sites: 0 });
      const page = await open(tt, await fakeCluster(tt, { nodes: 3, sites: 0 }, {
        'GET /api/v1/node': { json: { ...node, cluster: { state, name: null } } },
        'GET /api/v1/nodes': { json: { items: members.slice(0, 1) } },
      }), '/nodes');
      await reload(page);
      await shows(mark(page, members[1]), state === 'none' ? /^(?!.*not a member).*free$/ : /not a member/);
    }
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
    await shows(mark(page, members[0]), /applied, revision 2/);
    assert.match(await textOf(mark(page, members[7])), /pending, at revision 1/);
    assert.match(await textOf(row(page, special.failing)), /failed, at revision 1 .*The check failed/);

    await row(page, special.failing).getByRole('link').focus();
    await page.keyboard.press('Enter');
    await page.waitForURL(`**/#/nodes/${special.failing.id}/configuration/nginx`);
    await page.reload();
    await shows(page.locator('.drawer'), /nginx failed, at revision 1/);
    await until('the links of the node are drawn', async () => await strokes(page, '.map-focus .map-link') === 10);
    await page.keyboard.press('Escape');
    await page.waitForURL('**/#/nodes/configuration/nginx');
    assertCalm(page);
  });

  for (const count of [1, 2, 9, 25])
    await t.test(`fits on the first screen in a cluster of ${count}, beside a rollout and any number of problems`, async (tt) => {
      const problems = [];
      const fake = await releasingCluster(tt, count, problems);
      const page = await open(tt, fake, '/');
      await page.setViewportSize(FIRST_SCREEN);
      await shows(page.locator('.rollout').first(), /debian:stable \d+% Running Preload .* 1 h 6 min left .* \d+ downloading/);
      await shows(mark(page, fake.cluster.members[0]), count > 6 ? /downloading.*44%/ : /44%.*downloading/);
      await assertFirstScreen(page);
      const before = await page.locator('.map').boundingBox();

      problems.push(...Array.from({ length: 9 }, (_, n) => ({ code: `code_${n}`, severity: 'warning', title: `Problem ${n}`,
        subjects: [], texts: ['A long description. '.repeat(10)], remedy: 'A long remedy. '.repeat(10), command: 'firn doctor' })));
      await reload(page);
      await page.getByRole('heading', { name: 'Problem 8' }).waitFor();
      await assertFirstScreen(page);
      assert.deepEqual(await page.locator('.map').boundingBox(), before);
      assert.equal(await page.getByText('Problem 0').count(), 1);
      await assertAccessible(page);
      assertCalm(page);
      if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/overview-${count}.png` });
    });

  await t.test('selects the running rollout, unless the address names the disks', async (tt) => {
    const fake = await releasingCluster(tt, 9, []);
    const page = await open(tt, fake, '/nodes');
    await shows(page.locator('.map-summary'), /^debian:stable · Running/);
    await page.getByLabel('Show', { exact: true }).selectOption('Disk usage');
    await page.getByRole('link', { name: /^Links/ }).click();
    await page.waitForURL('**/#/nodes/links/disks');
    await shows(page.locator('.legend'), /storage in use/);
  });

  await t.test('gets the focus back from a closed drawer', async (tt) => {
    const fake = await fakeCluster(tt, { nodes: 3, sites: 0 });
    const [own, other] = fake.cluster.members;
    const page = await open(tt, fake, '/nodes');
    const drawer = page.locator('.drawer');
    const link = (member) => row(page, member).getByRole('link');
    const select = async (opener, { id }) => {
      await opener.press('Enter');
      await page.locator(`.drawer:focus [data-id="${id}"]`).waitFor();
    };
    const returnsTo = async (locator, close) => {
      await close();
      await drawer.waitFor({ state: 'detached' });
      await locator.and(page.locator(':focus')).waitFor();
    };
    for (const close of [() => page.keyboard.press('Escape'), () => drawer.getByRole('link', { name: 'Close' }).click(), () => page.goBack()]) {
      await select(mark(page, own), own);
      await returnsTo(mark(page, own), close);
    }
    await select(link(own), own);
    await select(link(other), other);
    await returnsTo(link(other), () => page.keyboard.press('Escape'));
    for (const [id, target] of [[own.id, link(own)], [nodeId(77), page.locator('main')]]) {
      await page.goto(`${fake.url}/#/nodes/${id}`);
      await page.reload();
      await link(own).waitFor();
      await returnsTo(target, () => drawer.press('Escape'));
    }
  });

  await t.test('shows hostile names as text', async (tt) => {
    const fake = await fakeCluster(tt, { nodes: 12, sites: 3 });
    const { members } = fake.cluster;
    Object.assign(members[0], { name: `${evil}\u202e${'w'.repeat(60)}`, labels: { site: evil } });
    const page = await open(tt, fake, ROLLOUT);
    for (const part of [mark(page, members[0]), mark(page, members[6]), page.locator('.map-flows')])
      assert.ok((await part.textContent()).includes(evil));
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
});
