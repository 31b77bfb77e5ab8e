// The node below a path of a proxy: all addresses in its answers work there.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { assertCalm, goTo, missing, openBrowser, openPage } from '../lib/browser.mjs';
import { pattern } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { pathProxy } from '../lib/path_proxy.mjs';
import { tempDir } from '../lib/scope.mjs';

// The proxy keeps its own name in Host, and the node must allow that name.
const start = (t) =>
  Firnd.start(t, { args: ['--http.allowed_hosts=127.0.0.1'] });

test('the addresses of the page, of lists and of the description', async (t) => {
  const node = await start(t);
  const base = await pathProxy(t, node);
  const page = await (await fetch(base)).text();
  const parts = [...page.matchAll(/(?:src|href)="([^"#]+)"/g)];
  assert.ok(parts.length > 5);
  for (const [, part] of parts) {
    assert.equal((await fetch(new URL(part, base))).status, 200, part);
  }

  const added = [];
  for (let i = 1; i <= 3; i++) {
    added.push((await node.addBytes(pattern(i))).hash);
  }
  const seen = [];
  let next = new URL('api/v1/blobs?limit=2&state=complete', base);
  while (next) {
    const answer = await fetch(next);
    assert.equal(answer.status, 200, String(next));
    seen.push(...(await answer.json()).items.map((b) => b.hash));
    const link = /^<(.+)>; rel="next"$/.exec(answer.headers.get('link') ?? '');
    next = link && new URL(link[1], next);
  }
  assert.deepEqual(seen, added.sort());

  const description = new URL('openapi.json', base);
  const { servers } = await (await fetch(description)).json();
  assert.equal(String(new URL(servers[0].url, description)), base);
});

test('the page works there', { skip: missing }, async (t) => {
  const node = await start(t);
  const base = await pathProxy(t, node);
  const page = await openPage(
    await (await openBrowser(t)).newContext({ acceptDownloads: true }), base);
  await page.waitForSelector('.pill.good');
  const path = join(tempDir(t), 'a file');
  writeFileSync(path, pattern(1000));
  await page.setInputFiles('input[type=file][multiple]', path);
  await page.waitForSelector('.upload[data-state=done]');

  // The page shows a file that another client adds, and can download it.
  await goTo(page, 'Files');
  await node.api('PUT', '/files/other', { body: pattern(2000) });
  const [download] = await Promise.all([
    page.waitForEvent('download'), page.getByRole('button', { name: 'Download other' }).click(),
  ]);
  assert.ok(download.url().startsWith(`${base}api/v1/files/other`));
  assert.equal(await download.failure(), null);
  assertCalm(page);
});
