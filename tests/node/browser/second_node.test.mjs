// The dashboard of a node that did not add the content itself.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';

import { assertCalm, goTo, missing, openBrowser, openContext, openPage, press } from '../lib/browser.mjs';
import { admit, formCluster, startNodes, untilLinked } from '../lib/cluster.mjs';
import { configHelpers } from '../lib/configs.mjs';
import { pattern } from '../lib/content.mjs';
import { until } from '../lib/wait.mjs';

const INTERNAL = /image-rollout:|image-lease:|\b(image|pinned):web|config:nginx/;

test('the second node', { skip: missing }, async (t) => {
  const [atlas, birch, host] = await startNodes(t, ['atlas', 'birch', 'host']);
  const { folderOf, put } = configHelpers(t);
  const dir = folderOf({ 'photos/1.jpg': '1', 'photos/2.jpg': '2', 'motd.txt': 'hello', 'my notes': 'notes' });
  for (const name of ['photos', 'motd.txt', 'my notes']) await atlas.quiet('add', join(dir, name));

  const context = await openContext(t, await openBrowser(t));
  const page = await openPage(context, birch.url('/#/api'));
  const open = async (node, address, token) => {
    await page.goto('about:blank');
    await context.setExtraHTTPHeaders(token ? { authorization: `Bearer ${token}` } : {});
    await page.goto(node.url(`/#/${address}`));
  };
  const shows = (selector, hasText) => page.locator(selector, { hasText }).first().waitFor();
  const fetchByName = async (name) => {
    await page.getByLabel('Name, ticket or hash').fill(name);
    await press(page, 'Fetch');
  };
  const capture = (name) => process.env.SCREENSHOTS &&
    page.screenshot({ path: join(process.env.SCREENSHOTS, `second-${name}.png`), fullPage: true });

  await t.test('without a cluster, a refusal says to share the file or to form a cluster', async () => {
    await birch.connect(atlas.peer);
    await until('birch knows atlas', async () => (await birch.peerNamed(atlas.id))?.name === 'atlas');
    await goTo(page, 'Transfers');
    await fetchByName('motd.txt');
    await shows('.form-error', /is not in a cluster.*Share the file.*form a cluster/s);
    await fetchByName((await atlas.api('GET', '/files?here=true&q=motd')).items[0].hash);
    await shows('.form-error', /or shares it with this node.*Ask the sender to share the file, or form a cluster/s);
    await capture('refused');
  });

  await t.test('without a cluster, only a new document can be shared, until it is revoked', async () => {
    const whyNot = (name) => page.getByRole('button', { name }).getAttribute('aria-description');
    await open(birch, `docs/${(await birch.api('GET', '/docs/metadata')).id}`);
    for (const name of ['Copy read ticket', 'Copy write ticket…']) assert.match(await whyNot(name), /stays on this node/);
    await birch.quiet('docs', 'new', 'notes');
    await birch.quiet('docs', 'share', 'notes');
    await open(birch, 'access/shares');
    await shows('main', /No other node can read.*this node is not in a cluster/s);
    await shows('tr', /notes.*never.*Revoke/s);
    await capture('shares');
  });

  await formCluster([birch, atlas]);
  await admit(birch, host, '--consumer');
  await untilLinked(atlas, birch, host);
  const operator = await birch.newToken('operator', 'operator');

  for (const [who, node] of [['a user without a login', birch], ['a consumer', host]])
    await t.test(`${who} searches and fetches by name`, async () => {
      await open(node, 'transfers');
      await fetchByName('my note');
      await shows('.form-error', 'No file is named “my note”');
      await fetchByName('my notes');
      await shows('.fetched', 'my notes is on this node');
      await page.fill('#find', 'motd');
      await page.getByRole('link', { name: 'motd.txt File' }).click();
      await shows('.drawer', /motd\.txt.*by atlas/s);
    });

  await t.test('a download over HTTP is listed, and a 404 needs no attention', async () => {
    await atlas.addBytes(pattern(50_000), { tag: 'nightly' });
    const { hash } = await atlas.addBytes(pattern(60_000));
    for (const [path, status] of [['tags/nightly/content', 200], [`blobs/${hash}`, 200], [`blobs/${'ab'.repeat(32)}`, 404]]) {
      const response = await fetch(birch.url(`/api/v1/${path}?fetch=peers`));
      await response.arrayBuffer();
      assert.equal(response.status, status);
    }
    const listed = (q) => until(`${q} is listed`, async () => (await birch.api('GET', `/files?here=true&q=${q}`)).items[0]);
    assert.equal((await listed('night')).name, 'nightly');
    assert.equal((await listed(hash)).cached, true);
    await open(birch, '');
    await shows('.happened', 'could not be fetched');
    await shows('.verdict', 'Healthy');
  });

  await t.test('no page or terminal shows the tag of a hold', async () => {
    await birch.quiet('cluster', 'label', 'host', 'role=hv');
    const { hash } = await birch.addImage('web:1');
    await birch.quiet('images', 'pin', 'web:1');
    await put(birch, 'nginx', { a: 'a' });
    await birch.quiet('images', 'promote', 'web:1', 'stable');
    await birch.quiet('images', 'rollout', 'web:stable', '--where', 'role=hv');
    await until('the host has the image', async () => (await host.api('GET', '/tags')).items.length > 0);
    for (const [node, address, text] of [[host, `files/${hash}`, 'rollout of web:stable'], [host, 'events', 'web:stable is kept'],
      [host, '', /web:\w+ was fetched/], [birch, `files/${hash}`, 'replica of web:1']]) {
      await open(node, address);
      await shows('main', text);
      assert.doesNotMatch(await page.locator('main').innerText(), INTERNAL);
    }
    assert.match((await host.terminal(['ls', '--here'])).screen, /\(rollout of web:stable\)/);
    assert.doesNotMatch((await birch.terminal(['ls', '--here'])).screen, INTERNAL);
    assert.match(await host.output(['ls', '--here']), /image-rollout:web:stable:current/, 'scripts still get the tag');
  });

  await t.test('a new tab shows earlier events', async () => {
    await open(birch, '');
    await shows('.happened', 'web:stable was moved to 1');
    assertCalm(page);
  });

  await t.test('an offline member precedes its symptoms', async () => {
    await atlas.addUnreplicatedImage('lonely:1');
    await until('birch knows the replica', async () => (await birch.api('GET', '/images?name=lonely')).items[0]?.replicas.online);
    await atlas.stop();
    await until('the image is unreadable', async () =>
      (await birch.api('GET', '/findings')).items.some((it) => it.code === 'images_unreadable'));
    await open(birch, '', operator);
    await shows('.issue:first-child', /Members are offline: atlas\./);
    await capture('offline');
    assert.match((await birch.terminal(['status'])).screen,
      /birch needs attention: 2 problems.*\s+problems +cluster: 1 of 3 members is offline: atlas\s+images: /);
  });
});
