// While responses are outstanding, and after they have failed, a page shows no count and no "none"
// that the complete page does not confirm.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { FIRST_SCREEN, missing, openBrowser, openContext } from '../lib/browser.mjs';
import { formCluster, startNodes, untilLinked } from '../lib/cluster.mjs';
import { STEP_MS, until } from '../lib/wait.mjs';

const addresses = ['', 'nodes', 'nodes/links', 'nodes/discovery', 'files', 'files/former/', 'files/here', 'docs', 'images', 'transfers', 'transfers/done',
  'limits', 'keys', 'keys/locks', 'configurations', 'services', 'access/users', 'access/tokens', 'access/invitations',
  'access/shares', 'access/audit', 'settings', 'node', 'logs', 'events', 'api'];

/** Ages and clocks advance while a page is open, the map measures its traffic again, and an address or a hash is no count. */
const volatile = /\b\d[\d.]* (s|min|h|d|([KM]i)?B\/s)\b|No data is moving|\b\d\d:\d\d(:\d\d)?|127\.0\.0\.1:\d+|\b[\da-f]{10,}(…[\da-f]{6})?/g;
const isClaim = (line) => /\b\d+\b|\b(no|none|nothing|not in)\b/i.test(line);
const isAboutLoading = (line) => /^Reading \d|HTTP status 502|^No contact/.test(line);

/** Runs in the page: collects each line of text that `main` ever shows. Logs and events only grow. */
function recordLines() {
  window.shownLines = () => {
    const main = document.querySelector('main');
    const growing = [...document.querySelectorAll('.log, .events, .happened, main select')].flatMap((it) => it.innerText.split('\n'));
    return [...main?.innerText.split(/[\n\t]/) ?? [], ...[...document.querySelectorAll('main .tabs a, .tile')].map((it) => it.textContent)]
      .filter((line) => !growing.includes(line));
  };
  window.everShown = new Set();
  new MutationObserver(() => window.shownLines().forEach((line) => window.everShown.add(line)))
    .observe(document, { subtree: true, childList: true, characterData: true });
}

/** Each part of a line is a claim of its own, because "Healthy: 2 nodes" may grow to "Healthy: 2 nodes, 9 GiB free". */
const claimsOf = (lines) => [...new Set(lines.filter((line) => !isAboutLoading(line))
  .flatMap((line) => line.replace(volatile, '…').split(/[,:] | \(/)).map((part) => part.trim()).filter(isClaim))];

/** Lets the page handle what it has received, and run the effects that send its next requests. */
const twoFrames = (page) => page.evaluate(() => new Promise((resolve) => {
  requestAnimationFrame(() => requestAnimationFrame(() => setTimeout(resolve)));
}));

/** Opens `url` with all requests of the API held back. */
async function openHeld(context, url) {
  const page = await context.newPage();
  page.setDefaultTimeout(STEP_MS);
  const held = [];
  await page.route(/\/(api\/v1\/|readyz|openapi\.json)/, (route) => held.push(route));
  await page.goto(url);
  await until('the page has sent a request', () => held.length);
  return { page, held };
}

/** Without the time that some requests carry. The map reads the topology first without its flows, and must get the same figures. */
const keyOf = (route) => route.request().url().replace(/=\d{13}\b|\?flows=false/, '');

/** Returns a handler that gives each URL its first response again, so that background work changes no figure. */
function frozenNode() {
  const responses = new Map();
  const read = async (url) => {
    const response = await fetch(url);
    return { status: response.status, contentType: response.headers.get('content-type'), body: Buffer.from(await response.arrayBuffer()) };
  };
  return async (route) => {
    if (route.request().resourceType() === 'eventsource') return route.continue();
    if (!responses.has(keyOf(route))) responses.set(keyOf(route), read(route.request().url()));
    return route.fulfill(await responses.get(keyOf(route)));
  };
}

/** Responds to the held requests one at a time, until only repeated ones remain. `at` is 0 for the oldest, and -1 for the newest. */
async function respond({ page, held }, at, handle) {
  const done = new Set();
  for (;;) {
    await twoFrames(page);
    const route = held.filter((it) => !done.has(keyOf(it))).at(at);
    if (!route) return;
    done.add(keyOf(route));
    const same = held.filter((it) => keyOf(it) === keyOf(route));
    for (const it of same) held.splice(held.indexOf(it), 1);
    await Promise.allSettled(same.map(handle)); // the page may have aborted a request
  }
}

/** Returns the claims that the page made, but does not make when it is complete. */
async function wrongClaims(context, url, ownId) {
  const forward = frozenNode();
  const failLists = (route) => (/\/(node|session)$/.test(keyOf(route)) ? forward(route) : route.fulfill({ status: 502, body: 'Bad Gateway' }));
  const made = [];
  const confirmed = [];
  for (const [name, at, handle] of [['in order', 0, forward], ['in reverse order', -1, forward], ['the lists fail', 0, failLists]]) {
    const opened = await openHeld(context, url);
    const { page, held } = opened;
    await respond(opened, at, handle);
    made.push(...claimsOf(await page.evaluate(() => [...window.everShown])).map((claim) => ({ name, claim })));
    if (handle === forward) {
      await until('the page is complete', async () => {
        await Promise.allSettled(held.splice(0).map(forward));
        return page.locator('main').filter({ hasNotText: /Loading…|Checking…/ }).count();
      });
      const lines = await page.evaluate(() => window.shownLines());
      confirmed.push(...claimsOf(lines));
      if (!url.endsWith('#/node')) assert.deepEqual(lines.filter((line) => line.includes(ownId.slice(0, 10))), [], 'the node has a name');
    }
    await page.close();
  }
  return made.filter(({ claim }) => !confirmed.includes(claim)).map(({ name, claim }) => `${name}: ${claim}`);
}

test('pages that are loading', { skip: missing }, async (t) => {
  const [atlas, birch] = await startNodes(t, ['atlas', 'birch']);
  await atlas.api('PUT', '/blobs?name=notes.txt', { body: 'some notes' });
  const { id } = await atlas.api('POST', '/docs', { json: { name: 'servers' } });
  await atlas.api('PUT', `/docs/${id}/entries/motd`, { body: 'Welcome' });
  await atlas.fetch({ ticket: await birch.ticket((await birch.addBytes(Buffer.from('a report'))).hash) });
  const context = await openContext(t, await openBrowser(t), { viewport: FIRST_SCREEN });
  await context.addInitScript(recordLines);
  const check = (tt, address) => tt.test(`#/${address}`, async () =>
    assert.deepEqual(await wrongClaims(context, atlas.url(`/#/${address}`), atlas.id), []));

  await t.test('the page says "Loading…" before its script, and before the first response', async () => {
    const page = await context.newPage();
    const isSeen = () => page.getByText('Loading…').evaluate((it) => it.checkVisibility({ opacityProperty: true }));
    await page.route('**/app.js', (route) => route.abort(), { times: 1 });
    await page.goto(atlas.url('/'));
    assert.ok(await isSeen());
    await page.route('**/api/v1/**', () => {});
    await page.reload();
    await page.locator('.sidebar').waitFor();
    assert.ok(await isSeen());
    await page.close();
  });

  await t.test('two nodes without a cluster', async (tt) => {
    await atlas.quiet('connect', birch.peer);
    await until('the map has the link', async () => (await atlas.topology()).links.length > 0);
    for (const address of ['', 'nodes']) await check(tt, address);
  });

  await t.test('a cluster', async (tt) => {
    await formCluster([atlas, birch], 'test');
    await untilLinked(atlas, birch);
    await atlas.addUnreplicatedImage('debian:12', Buffer.from('a disk'));
    await atlas.quiet('kv', 'set', 'app/release', 'v42');
    await atlas.api('PUT', '/services/web', { json: { address: new URL(birch.url('/')).host } });
    await atlas.api('PATCH', '/cluster/settings', { json: { label: `id=${birch.id}`, values: { 'images.grace': '5m' } } });
    for (const address of [...addresses, `docs/${id}`, 'images/debian', `nodes/${birch.id}`]) await check(tt, address);
  });
});
