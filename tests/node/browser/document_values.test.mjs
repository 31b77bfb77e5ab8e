// The values and authors in the list of a document's keys.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { assertAccessible, assertCalm, missing, openBrowser, openPage, pressSlowly } from '../lib/browser.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { until, untilEqual } from '../lib/wait.mjs';

test('a document lists its values, and never the id of this node’s authors', { skip: missing }, async (t) => {
  const node = await Firnd.start(t);
  const { id } = await node.api('POST', '/docs', { json: { name: 'notes' } });
  const { id: empty } = await node.api('POST', '/docs', { json: { name: 'empty' } });
  // An auxiliary author signs `app`, because that key is a prefix of another one.
  const values = { 'app/port': '8080', app: 'two\nlines', blob: Buffer.of(255), large: 'x'.repeat(20_000) };
  for (const [key, body] of Object.entries(values)) await node.api('PUT', `/docs/${id}/entries/${key}`, { body });
  const page = await openPage(await (await openBrowser(t)).newContext(), node.url('/#/docs'));
  await page.evaluate(() => {
    window.shown = [];
    new MutationObserver(() => window.shown.push({ at: location.hash, text: document.querySelector('main')?.textContent }))
      .observe(document.body, { subtree: true, childList: true, characterData: true });
  });
  const shownAt = async (doc) => (await page.evaluate(() => window.shown)).filter(({ at }) => at.endsWith(doc)).map((it) => it.text);
  const requests = [];
  page.on('request', (request) => requests.push(request.url()));

  await page.getByRole('link', { name: 'notes' }).click();
  await untilEqual(() => page.locator('.keys td.preview').allInnerTexts(), ['two lines', '8080', 'binary', 'large value']);
  assert.deepEqual(requests.filter((url) => url.includes('/entries/')), []);
  await until('all authors are named', async () => await page.locator('.keys').getByText('this node').count() === 4);
  const authors = (await node.api('GET', `/docs/${id}/entries`)).items.map((it) => it.author.slice(0, 10));
  assert.equal(new Set(authors).size, 2);
  assert.deepEqual((await shownAt(id)).filter((text) => authors.some((author) => text.includes(author))), []);
  await assertAccessible(page);

  await page.getByRole('link', { name: 'All documents' }).click();
  await page.getByRole('link', { name: 'empty' }).click();
  await page.getByText('This document is empty.').waitFor();
  assert.deepEqual((await shownAt(empty)).filter((text) => /Keys4|app\/port/.test(text)), []);

  const { id: unnamed } = await node.api('POST', '/docs', { json: {} });
  await page.goto(node.url(`/#/docs/${unnamed}`));
  await page.getByRole('heading', { name: `Unnamed document ${unnamed.slice(0, 8)}` }).waitFor();
  await page.fill('#rule-text', 'first/');
  await pressSlowly(page, 'Add', () => page.fill('#rule-text', 'second/'));
  await page.getByText('The policy was changed').waitFor();
  assert.equal(await page.inputValue('#rule-text'), 'second/');

  // A consumer does not publish its auxiliary authors in node-state.
  await page.route('**/docs/node-state/entries*', (route) => route.fulfill({ json: { items: [], next: null } }));
  await page.goto(node.url(`/#/docs/${id}`));
  await page.reload();
  await untilEqual(() => page.locator('.keys').getByText('this node').count(), 4);
  assertCalm(page);
});
