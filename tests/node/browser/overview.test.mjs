// The frame of the dashboard and its first page, with real nodes.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import {
  assertAccessible, assertCalm, assertFirstScreen, FIRST_SCREEN, goTo, missing, openBrowser, openPage, overflow, press, setHidden,
} from '../lib/browser.mjs';
import { code, lines } from '../lib/cli.mjs';
import { admit, formCluster, keysOf, startNode, untilVoters } from '../lib/cluster.mjs';
import { noise, pattern } from '../lib/content.mjs';
import { lacking } from '../lib/installed.mjs';
import { untilLocal } from '../lib/kv.mjs';
import { LISTEN, noHost, setPassword } from '../lib/login.mjs';
import { tempDir } from '../lib/scope.mjs';
import { newPublisher } from '../lib/signing.mjs';
import { fileOf, flipBit } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const HOSTILE = '<img src=x onerror=alert(1)>';

const untilFocused = (locator) =>
  until('the focus has moved', () => locator.evaluate((it) => it === document.activeElement));

test('the frame and the overview', { skip: missing }, async (t) => {
  const [atlas, ...others] = await Promise.all(['atlas', 'birch', HOSTILE].map((name) =>
    startNode(t, { discovery: ['exchange'], name,
      args: name === HOSTILE ? [`--trust.publishers=${newPublisher(t).entry('guarded')}`] : [] })));
  const browser = await openBrowser(t);
  const page = await openPage(await browser.newContext({ viewport: FIRST_SCREEN }), atlas.url('/'));
  const card = (text, on = page) => on.locator('.issue', { hasText: text });
  const tile = (name, text) =>
    page.getByRole('region', { name, exact: true }).filter({ hasText: text }).waitFor();

  await t.test('a fresh node is healthy, and offers the first steps', async () => {
    await page.locator('.verdict', { hasText: /Healthy: 1 node/ }).waitFor();
    await page.getByRole('link', { name: 'Set up the cluster' }).waitFor();
    await page.getByText('Discovery is not running on the local network').waitFor();
    await assertFirstScreen(page);
    await assertAccessible(page);
    await page.getByRole('link', { name: 'Connect to a peer' }).click();
    await untilFocused(page.getByLabel(/^Connect to a peer/));
  });

  await t.test('the navigation has the API and the metrics', async () => {
    const pages = page.getByRole('navigation', { name: 'Pages' });
    assert.equal(await pages.getByRole('link', { name: 'API' }).getAttribute('href'), '#/api');
    assert.equal(await pages.getByRole('link', { name: 'Metrics' }).getAttribute('href'), 'metrics');
  });

  await t.test('a hidden tab continues an upload without a stream, and lists the missed events on return', async () => {
    await goTo(page, 'Events');
    await page.getByRole('heading', { name: 'Events' }).waitFor();
    const events = page.locator('.event[data-type=blob_added]');
    await setHidden(page, true);
    await until('the stream has ended', async () => await atlas.metric('firn_http_sse_clients') === 0);
    await atlas.addBytes(pattern(100));
    await setHidden(page, false);
    await events.waitFor();
    await goTo(page, 'Overview');
    await page.route('**/api/v1/blobs?*', async (route) => {
      await setHidden(page, true);
      await route.continue();
    }, { times: 1 });
    await page.locator('input[type=file]:not([webkitdirectory])').first().setInputFiles({ name: 'late', mimeType: 'text/plain', buffer: pattern(200) });
    await page.locator('.upload[data-state=done]').waitFor();
    assert.equal((await atlas.blobs()).items.length, 2);
    assert.ok(await page.evaluate(() => document.hidden));
    for (const it of (await atlas.blobs()).items) await atlas.remove(it.hash, { force: true });
    await setHidden(page, false);
  });

  await t.test('a message stays above the tray, which does not cover the end of the page', async () => {
    const tray = page.getByRole('complementary', { name: 'Uploads' });
    for (const viewport of [{ width: 390, height: 844 }, FIRST_SCREEN]) {
      await page.setViewportSize(viewport);
      await press(tray, 'Copy hash');
      await page.locator('.notice').first().waitFor();
      await page.evaluate(() => scrollTo(0, document.body.scrollHeight));
      const [{ y: top }, ...above] = await Promise.all([tray, page.locator('.notices'), page.locator('.transfers-card')].map((it) => it.boundingBox()));
      for (const { y, height } of above) assert.ok(y + height <= top);
    }
    await page.evaluate(() => scrollTo(0, 0));
  });

  await t.test('the tiles count a folder once', async () => {
    const dir = join(tempDir(t), 'orbit photos');
    mkdirSync(dir);
    for (const n of [1, 2, 3]) writeFileSync(join(dir, `${n}.jpg`), pattern(n * 10_240));
    await atlas.quiet('send', dir);
    await tile('Files', /Files1\s*on this node/);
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
    await page.setViewportSize(FIRST_SCREEN);
  });

  await t.test('each address marks its page in the sidebar', async () => {
    for (const [address, title] of [['docs', 'Documents'], ['node', 'Settings'], ['limits', 'Transfers'], ['%', 'Overview']]) {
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

  await t.test('the search finds pages, settings and request ids, and Firn’s own keys only by their prefix', async () => {
    const hits = page.getByRole('list', { name: 'Search results' }).getByRole('link');
    const search = async (text, name) => {
      await page.fill('#find', text);
      await hits.filter({ hasText: name }).first().waitFor();
      return hits.filter({ hasText: name }).first();
    };
    await atlas.quiet('images', 'promote', 'orbit-os:1', 'searched');
    await search('firn/', /^firn\/.*orbit-os/);
    await search('orbit', 'app/orbit');
    assert.deepEqual(await hits.filter({ hasText: 'firn/' }).allInnerTexts(), []);
    await (await search('schedule', 'Limits and schedule')).click();
    await page.waitForURL(/#\/limits$/);
    await (await search('dead after', 'peers.dead_after')).click();
    await page.locator('.settings', { hasText: 'peers.dead_after' }).waitFor();
    assert.equal(await page.locator('.settings', { hasText: 'store.quota' }).count(), 0);
    const id = (await atlas.call('GET', '/api/v1/files?limit=x')).headers.get('x-request-id');
    await (await search(id, id)).click();
    await page.locator('.log li', { hasText: id }).waitFor();
  });

  await t.test('Events lists a failing read once, and only under its type', async () => {
    await goTo(page, 'Events');
    const failures = page.locator('.event[data-type=request_failed]');
    for (const limit of ['x', 'y']) await atlas.call('GET', `/api/v1/peers?limit=${limit}`);
    await atlas.call('POST', '/api/v1/peers', { json: { address: 'x' } });
    await failures.filter({ hasText: 'POST /api/v1/peers' }).waitFor();
    assert.equal(await failures.filter({ hasText: 'GET' }).count(), 0);
    await page.getByLabel('Type').selectOption('request_failed');
    await failures.filter({ hasText: 'GET /api/v1/peers' }).waitFor(); // fails if there are two
    await page.getByLabel('Type').selectOption('');
    await goTo(page, 'Overview');
  });

  await t.test('the tile counts the files of the cluster, whichever member stores them', async () => {
    await tile('Files', /Files1\s/);
    for (const [i, node] of others.entries()) await node.api('PUT', `/files/elsewhere${i}`, { body: pattern(10) });
    await tile('Files', /Files3\s*in the cluster/);
    for (const [i, node] of others.entries()) await node.api('DELETE', `/files/elsewhere${i}`);
    await tile('Files', /Files1\s/);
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
    assert.equal(await card('A drain cannot finish: atlas.').getByRole('link').getAttribute('href'),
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
    const link = card(`guarded:1 is refused by ${HOSTILE}`).getByRole('link');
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
    await page.locator('.verdict[data-tone=bad]', { hasText: /Needs attention: \d problems/ }).waitFor();
    await page.locator('.issue:first-child',
      { hasText: /The cluster has no majority.*birch.*Start the offline voters.*firn cluster recover/s }).waitFor();
    await card(/Members are offline: .*birch/).getByRole('link', { name: 'View nodes' }).waitFor();
    await tile('Nodes', '1 of 3');
    assert.doesNotMatch(await page.locator('.happened').innerText(), /went offline/, 'the problems already say so');
    await assertFirstScreen(page);
    await page.emulateMedia({ colorScheme: 'dark' });
    await assertAccessible(page);
  });

  await t.test('of many problems, only the first is open, and the keyboard opens the others', async () => {
    await page.setViewportSize({ width: 390, height: 844 });
    const offline = card('Members are offline');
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

test('doctor, the page, the gauge and the route report the same findings',
  { skip: missing || noHost || lacking('openssl') }, async (t) => {
  const dir = tempDir(t);
  const pem = join(dir, 'node.pem');
  execFileSync('openssl', ['req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes',
    '-subj', '/CN=atlas', '-days', '3', '-keyout', `${pem}.key`, '-out', pem], { stdio: 'pipe' });
  // A node listens for other machines only if it has a token.
  const before = await startNode(t, { dir: tempDir(t) });
  const token = await before.newToken('narrow', 'node:read');
  await before.stop();
  const [atlas, birch, cedar, daisy] = await Promise.all(Object.entries({
    atlas: [LISTEN, `--http.tls_cert=${pem}`, `--http.tls_key=${pem}.key`, '--store.quota=8MiB'],
    birch: ['--node.labels=role=web', `--trust.publishers=${newPublisher(t).entry('guarded')}`],
    cedar: [],
    daisy: [],
  }).map(([name, args]) => startNode(t, { name, args, discovery: ['exchange'],
    ...name === 'atlas' && { dir: before.dir } })));
  await formCluster([atlas, birch, cedar], 'test');
  await untilVoters([atlas, birch, cedar], 3);
  await admit(atlas, daisy, '--consumer');

  writeFileSync(join(dir, 'app.conf'), 'a');
  await atlas.quiet('publish', 'app', join(dir, 'app.conf'));
  // An earlier failure would halt the release, whose card replaces the finding.
  await until('the release has ended', async () => (await atlas.api('GET', '/configs/app')).release.state === 'completed');
  await atlas.api('POST', '/configs/app/followers', { json: { path: '/etc/app', failed_revision: 1, error: 'no' } });
  await atlas.api('PATCH', '/cluster/settings', { json: { label: 'link=slow', values: { 'peers.ping_interval': '1m' } } });
  await atlas.quiet('cluster', 'label', 'atlas', 'link=slow');
  await cedar.api('POST', '/p2p/stop');
  await cedar.api('PUT', '/images/twice/1', { body: pattern(2000) });
  await atlas.api('PUT', '/images/twice/1', { body: pattern(1000) });
  await cedar.api('POST', '/p2p/start');
  await until('the conflict is known', async () => (await atlas.api('GET', '/images/twice/1')).conflict);
  // A single replica could be due on the member that stops, and the drain would wait for that copy.
  await atlas.api('PUT', '/images/twice/1/placement', { json: { replicas: 3 } });
  await atlas.api('PUT', '/images/guarded/1', { body: pattern(7000) });
  await atlas.quiet('images', 'promote', 'guarded:1', 'stable');
  await atlas.quiet('images', 'rollout', 'guarded:stable', '--where', 'role=web');
  await atlas.api('PUT', '/images/guarded/1/placement', { json: { replicas: 3 } });
  await cedar.stop();
  const { hash } = await atlas.addBytes(noise(100_000));
  await atlas.addBytes(noise(8_000_000));
  flipBit(fileOf(atlas, hash), 50_000);
  await atlas.cli(['verify', hash]);
  await atlas.api('PUT', `/cluster/members/${atlas.id}/drain`);

  const staged = ['certificate_expiring', 'data_damaged', 'drain_blocked', 'follower_failed', 'image_conflict',
    'image_rollout_stuck', 'members_offline', 'quota_low', 'replica_refused', 'setting_not_applied'];
  const read = async (node) => (await node.api('GET', '/findings')).items;
  const isStaged = (it) => staged.includes(it.code);
  // The free space changes between two reads, because the node is still handling the damage and the drain.
  const withoutSpace = (it) => ({ ...it, text: it.text.replace(/^[\d.]+ \w+ (?=of store\.quota)/, '') });
  let findings;
  const unreported = () => staged.filter((name) => !findings.some((it) => it.code === name));
  await until('the route reports each problem', async () => {
    findings = (await read(atlas)).filter(isStaged).map(withoutSpace);
    return !unreported().length;
  }).finally(() => assert.deepEqual(unreported(), []));

  await t.test('doctor prints each with its remedy, also through another node', async () => {
    const forwarded = await birch.cli(['--node', 'atlas', 'doctor', '--json'], { env: { FIRN_DATA_DIR: birch.dir } });
    for (const got of [await atlas.cli(['doctor', '--json']), forwarded]) {
      assert.equal(got.code, code.ok, got.out + got.err);
      for (const { check, text, cli_remedy: hint } of findings)
        assert.deepEqual(lines(got.out).map(withoutSpace).find((it) => it.text === text), { check, verdict: 'warn', text, hint });
      assert.doesNotMatch(got.out, /\/api\/v1/);
    }
  });

  await t.test('status and the gauge agree, and the node stays ready', async () => {
    assert.deepEqual(lines(await atlas.output(['status', '--json']))[0].findings.filter(isStaged).map(withoutSpace), findings);
    assert.match((await atlas.terminal(['status'])).screen, /^problems .*^ +cluster: 1 of 4 members is offline: cedar/ms);
    for (const { code: name, severity } of findings) {
      const counts = await Promise.all([atlas, birch].map((node) =>
        node.metric(`firn_findings{code="${name}",severity="${severity}"}`)));
      assert.ok(/^(drain|follower)/.test(name) ? counts[0] + counts[1] === 1 : counts[0] > 0, `${name}: ${counts}`);
    }
    assert.equal((await atlas.call('GET', '/readyz')).status, 200);
  });

  await t.test('the page shows each, and the offset of its own clock', async () => {
    const context = await (await openBrowser(t)).newContext();
    await context.clock.install({ time: Date.now() - 60_000 });
    const page = await openPage(context, atlas.url('/'));
    for (const { text, remedy } of findings)
      await page.locator('.issue', { hasText: text }).filter({ hasText: remedy }).waitFor();
    await page.locator('.issue', { hasText: /clock is \d+\.\d s ahead/ }).waitFor();
    assertCalm(page);
  });

  await t.test('a consumer reports the offline member', () => until('the consumer knows', async () =>
    (await read(daisy)).some((it) => it.code === 'members_offline' && it.subject === 'cedar')));

  await t.test('a removed node does not claim to work', async () => {
    await atlas.quiet('cluster', 'remove', 'daisy');
    await until('status says so', async () =>
      /^daisy is degraded: .*cluster: this node was removed/.test(await daisy.output(['status'])));
    assert.equal((await daisy.cli(['doctor'])).code, code.failed);
  });

  await t.test('a token without their scopes gets no names of images or configurations', async () => {
    await setPassword(atlas);
    const { body } = await atlas.call('GET', '/api/v1/findings?passed=true', { headers: { authorization: `Bearer ${token}` } });
    assert.deepEqual(body.items.filter(isStaged).map((it) => it.code), findings.map((it) => it.code));
    assert.doesNotMatch(JSON.stringify(body), /guarded|twice|\bapp\b/);
  });
});

test('the overview counts a large catalogue without reading all of it', { skip: missing }, async (t) => {
  const node = await startNode(t);
  await Promise.all(Array.from({ length: 10 }, async (_, major) => {
    for (let minor = 0; minor < 11; minor++) await node.addImage(`app:${major}.${minor}`, 100);
  }));
  await node.addImage('web:1', 100);
  const context = await (await openBrowser(t)).newContext({ viewport: FIRST_SCREEN });
  const queries = new Set();
  context.on('request', (it) => it.url().includes('/api/v1/images?') && queries.add(new URL(it.url()).search));
  const page = await openPage(context, node.url('/'));
  const tile = page.getByRole('region', { name: 'Images', exact: true }).filter({ hasText: /2\s*111 versions/ });
  await tile.waitFor();
  assert.deepEqual([...queries], ['?brief=true&limit=1000']);
});
