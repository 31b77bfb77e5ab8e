// Documents on the page: with a fake node, for rare cases, and with real nodes.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { assertAccessible, assertCalm, goTo, missing, openBrowser, openPage, overflow, poorContrast,
  press, pressSlowly, screenshot } from '../lib/browser.mjs';
import { formCluster, startNodes } from '../lib/cluster.mjs';
import { FakeDoc, author, docId, docsRoutes } from '../lib/fake_docs.mjs';
import { nodeId, node, peer, readyz } from '../lib/fake_network.mjs';
import { eventStream, fakeNode, findings, noEvents } from '../lib/fake_node.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { until, untilEqual } from '../lib/wait.mjs';

const evil = '<img src=x onerror=alert(1)>';
const other = '77'.repeat(32);

const syncPeer = (n, values) => ({
  peer: nodeId(n), neighbor: true, syncing: false, syncs: 4, failed: 0, rounds: 9,
  entries_in: 1200, entries_out: 7, bytes_in: 40960, bytes_out: 900, conflicts: 0,
  refused: 0, last: node.started, last_ok: node.started, last_took_ms: 12,
  lag_ms: 4.2, error: null, ...values,
});

async function start(t, docs, routes = {}) {
  const none = { json: { items: [], next: null } };
  const fake = await fakeNode(t, {
    'GET /api/v1/node': { json: node },
    'GET /api/v1/findings': findings(),
    'GET /readyz': { type: 'text/plain; charset=utf-8', text: readyz },
    'GET /api/v1/transfers': none,
    'GET /api/v1/events': (request, response, url) =>
      (url.searchParams.has('wait') ? fake.answer(response, noEvents) : eventStream(response)),
    'GET /api/v1/peers': { json: { items: [peer(1), peer(2, { name: evil })], next: null } },
    'GET /api/v1/docs/node-state/entries': none,
    'GET /api/v1/authors': { json: { items: [{ id: author, default: true }] } },
    other: docsRoutes(docs),
    ...routes,
  });
  return fake;
}

const key = (page, name) => page.locator('.key-name').getByText(name, { exact: true });
const card = (page) => page.locator('.value-card');

async function openDoc(context, fake, doc) {
  const page = await openPage(context, `${fake.url}/#/docs/${doc.id}`);
  await page.getByRole('heading', { name: 'Keys', level: 2 }).waitFor();
  return page;
}

// The browser itself reports requests that were refused.
function assertRefusedOnly(page, status) {
  page.complaints = page.complaints.filter((text) => !text.includes(`status of ${status}`));
  assertCalm(page);
}

test('names, keys and values of others are text', { skip: missing }, async (t) => {
  const bytes = Buffer.from([97, 0, 255]);
  const notes = new FakeDoc(evil, docId(1)).put(evil, evil).put(bytes, bytes)
    .put('turned\u202egnp.exe', 'a\u202eb\n').put('json', `{"n":12345678901234567890,"a":["${evil}"]}`);
  notes.sync = [syncPeer(1), syncPeer(2, { error: evil, refused: 3 })];
  notes.policy = { fetch: 'nothing', except: [{ prefix: evil }, { key_b64: 'YQD_' }] };
  const fake = await start(t, [notes]);
  const browser = await openBrowser(t);
  const page = await openPage(await browser.newContext(), `${fake.url}/#/docs`);

  await page.locator('.docs').getByRole('link', { name: evil }).click();
  const value = async (name) => {
    await key(page, name).click();
    await card(page).getByRole('heading', { name }).waitFor();
    return card(page).locator('pre').innerText();
  };
  assert.equal(await value(evil), evil);
  assert.equal(await value('turned\\u{202E}gnp.exe'), 'a\\u{202E}b\n');
  assert.match(await value('a\\x00\\xFF'), /^000000 {2}61 00 ff +a\.\.$/);
  assert.equal(await value('json'),
    `{\n  "n": 12345678901234567890,\n  "a": [\n    "${evil}"\n  ]\n}`);
  await press(card(page), 'Text');
  assert.match(await card(page).locator('pre').innerText(), /^\{"n":1234/);

  await page.locator('.sync-card .transfer-error', { hasText: evil }).waitFor();
  await page.locator('.policy-card').getByText(`keys that begin with ${evil}`).waitFor();
  await page.locator('.policy-card').getByText('the key a\\x00\\xFF').waitFor();
  assert.equal(await page.locator('img').count(), 0);
  assertCalm(page);
});

test('a key that looks like a way up is a key', { skip: missing }, async (t) => {
  const docs = [new FakeDoc('notes', docId(1)).put('..', 'dots').put('a/../../b', 'more')
    .put('', 'empty').put('a b?#%2e', 'odd')];
  const fake = await start(t, docs);
  const browser = await openBrowser(t);
  const page = await openDoc(await browser.newContext(), fake, docs[0]);
  for (const [name, text] of [['a/../../b', 'more'], ['a b?#%2e', 'odd'],
    ['..', 'dots'], ['(the empty key)', 'empty']]) {
    await key(page, name).click();
    await card(page).locator('pre').getByText(text).waitFor();
    await press(card(page), 'Delete…');
    await press(page.locator('dialog'), 'Delete');
    await key(page, name).waitFor({ state: 'detached' });
  }
  assert.equal(docs.length, 1);
  assert.equal(docs[0].entries.size, 0);
  assertCalm(page);
});

test('a hundred thousand keys are a page of them', { skip: missing }, async (t) => {
  const fleet = new FakeDoc('fleet', docId(1));
  for (let i = 0; i < 100_000; i++) fleet.put(`host/${i % 500}/${i}`, 'x');
  const fake = await start(t, [fleet]);
  const browser = await openBrowser(t);
  const page = await openDoc(await browser.newContext(), fake, fleet);
  const names = page.locator('.key-name');
  const first = (name) => until(name, async () => (await names.first().innerText()) === name);

  await first('host/0/0');
  assert.equal(await names.count(), 200);
  await page.locator('.doc-facts', { hasText: '100,000' }).waitFor();
  await press(page, 'Next');
  await first('host/1/1');
  await press(page, 'Previous');
  await first('host/0/0');
  await page.fill('#key-prefix', 'host/499/');
  await first('host/499/10499');
  await press(page.getByRole('navigation', { name: 'Key prefixes' }), 'host/');
  await first('host/0/0');
  assertCalm(page);
});

test('a value is written, unless it would cost more than was meant', { skip: missing }, async (t) => {
  const notes = new FakeDoc('notes', docId(1)).put('a/1', 'one').put('a/2', 'two').put('b', 'old');
  const fake = await start(t, [notes]);
  const browser = await openBrowser(t);
  const page = await openDoc(await browser.newContext(), fake, notes);
  const text = (name) => notes.entries.get(name)?.value.toString();

  await t.test('a changed one', async () => {
    await key(page, 'b').click();
    await press(card(page), 'Edit');
    await page.fill('#new-value', 'neu: ü\n');
    await press(card(page), 'Save');
    await card(page).locator('pre').getByText('neu: ü').waitFor();
    assert.equal(text('b'), 'neu: ü\n');
  });

  await t.test('unsaved text is discarded only after a confirmation', async () => {
    const address = page.url();
    const dialog = page.locator('dialog');
    const warnsOnUnload = () => page.evaluate(() => !dispatchEvent(new Event('beforeunload', { cancelable: true })));
    await press(card(page), 'Edit');
    await page.fill('#new-value', 'draft');
    for (const leave of [() => key(page, 'a/1').click(), () => press(page, 'New key'), () => press(card(page), 'Close'),
      () => page.getByRole('link', { name: 'All documents' }).click()]) {
      await leave();
      await press(dialog, 'Cancel');
      await page.waitForURL(address);
      assert.equal(await page.inputValue('#new-value'), 'draft');
    }
    assert.equal(await warnsOnUnload(), true);
    await key(page, 'b').click();
    await press(dialog, 'Discard');
    await card(page).locator('pre').getByText('neu: ü').waitFor();
    assert.equal(await warnsOnUnload(), false);
  });

  await t.test('not over what somebody else wrote meanwhile', async () => {
    await press(card(page), 'Edit');
    notes.put('b', 'theirs', { timestamp: '2030-01-01T00:00:00Z' });
    await page.fill('#new-value', 'mine');
    await press(card(page), 'Save');
    await card(page).locator('.conflict').getByText('theirs').waitFor();
    await press(card(page), 'Discard my changes');
    await card(page).locator('pre').getByText('theirs').waitFor();
    assert.equal(text('b'), 'theirs');
  });

  await t.test('any bytes, from a file', async () => {
    const buffer = Buffer.from([0, 1, 2, 255]);
    await press(page, 'New key');
    await page.fill('#new-key', 'file');
    await page.getByLabel('Value from a file').setInputFiles({ name: evil, mimeType: '', buffer });
    await press(card(page), 'Save');
    await card(page).locator('pre').getByText('00 01 02 ff').waitFor();
    assert.ok(notes.entries.get('file').value.equals(buffer));
  });

  assertCalm(page);
});

test('an editor reports that the node responds again, and keeps its text', { skip: missing }, async (t) => {
  const notes = new FakeDoc('notes', docId(1)).put('a', 'old');
  let stream;
  const fake = await start(t, [notes], {
    'GET /api/v1/events': (request, response) => {
      eventStream(response);
      stream = response;
    },
  });
  const browser = await openBrowser(t);
  const page = await openDoc(await browser.newContext(), fake, notes);
  await key(page, 'a').click();
  await card(page).locator('pre').getByText('old').waitFor();
  await press(card(page), 'Edit');
  await page.fill('#new-value', 'draft');
  await until('the page listens', () => stream);

  await page.route('**', (route) => route.abort());
  stream.end('retry: 100\n\n');
  await page.getByText('No contact with').waitFor();
  await press(card(page), 'Save');
  await card(page).getByText('The node is not responding').waitFor();

  await page.unroute('**');
  await card(page).getByText('The node is responding now').waitFor();
  await press(card(page), 'Save');
  await card(page).locator('pre').getByText('draft').waitFor();
});

test('keys are chosen by keyboard, and seen on a narrow window', { skip: missing }, async (t) => {
  const notes = new FakeDoc('notes', docId(1));
  for (let i = 0; i < 60; i++) notes.put(`k${i + 100}`, `value ${i}`);
  const fake = await start(t, [notes]);
  const browser = await openBrowser(t);
  const page = await openDoc(
    await browser.newContext({ viewport: { width: 380, height: 700 } }), fake, notes);
  const focused = () => page.evaluate(() => document.activeElement.textContent);
  await key(page, 'k158').focus();
  await page.keyboard.press('ArrowDown');
  assert.equal(await focused(), 'k159');
  await page.keyboard.press('ArrowUp');
  await page.keyboard.press('Enter');
  const value = card(page).locator('pre');
  await value.getByText('value 58').waitFor();
  await until('it is in sight', () => card(page).getByRole('heading').evaluate((it) => {
    const { top, bottom } = it.getBoundingClientRect();
    return top >= 0 && bottom <= innerHeight;
  }));
  await press(card(page), 'Close');
  assert.equal(await focused(), 'k158');
  assertCalm(page);
});

test('changes are seen as they come, only while somebody looks', { skip: missing }, async (t) => {
  const notes = new FakeDoc('notes', docId(1)).put('a', 'old').put('far', 'x', { held: false });
  const fake = await start(t, [notes]);
  const browser = await openBrowser(t);
  const page = await openDoc(await browser.newContext(), fake, notes);
  await until('it listens', () => notes.streams.size === 1);
  await key(page, 'a').click();
  await card(page).locator('pre').getByText('old').waitFor();
  const told = (name, value) => {
    notes.put(name, value, { author: other });
    notes.sorted = null;
    notes.tell('insert_remote', { ...notes.item(name), held: undefined, peer: nodeId(1) });
  };
  told('a', 'new');
  await card(page).locator('pre').getByText('new').waitFor();
  told('z', 'last');
  await key(page, 'z').waitFor();

  await key(page, 'far').click();
  await card(page).getByText('This value has not been fetched yet').waitFor();
  notes.entries.get('far').held = true;
  await press(card(page), 'Fetch it now');
  await card(page).locator('pre').getByText('x').waitFor();

  await page.getByRole('link', { name: 'All documents' }).click();
  await until('nobody listens', () => notes.streams.size === 0);
  assertCalm(page);
});

test('documents are created, joined, shared, removed', { skip: missing }, async (t) => {
  const docs = [];
  const fake = await start(t, docs);
  const browser = await openBrowser(t);
  const context = await browser.newContext({ permissions: ['clipboard-read', 'clipboard-write'] });
  const page = await openPage(context, `${fake.url}/#/docs`);
  const clipboard = () => page.evaluate(() => navigator.clipboard.readText());

  await press(page, 'New document');
  await page.fill('#doc-name', 'notes');
  await press(page, 'Create');
  await page.getByRole('heading', { name: 'notes' }).waitFor();
  await press(page, 'Copy read ticket');
  await until('the ticket is copied', async () => (await clipboard()).startsWith('docread'));
  await press(page, 'Copy write ticket…');
  await page.locator('dialog').getByText('cannot be changed').waitFor();
  await press(page.locator('dialog'), 'Copy the ticket');
  await until('the ticket is copied', async () => (await clipboard()).startsWith('docwrite'));

  await press(page, 'Remove…');
  await press(page.locator('dialog'), 'Remove');
  await page.getByText('No documents yet').waitFor();
  assert.equal(docs.length, 0);
  await press(page, 'Join a document');
  await page.fill('#doc-ticket', 'docaaacb');
  await page.fill('#doc-name', 'joined');
  await press(page, 'Join');
  await page.getByRole('heading', { name: 'Keys', level: 2 }).waitFor();
  assert.ok(fake.requests.some((r) => r.url === '/api/v1/docs/join'));
  assertCalm(page);
});

test('it can be read in both colour schemes, in windows of all widths', { skip: missing }, async (t) => {
  const notes = new FakeDoc('notes', docId(1), { missing: 2, syncing: 1 })
    .put('very/long/'.repeat(20), 'x'.repeat(500)).put('b', '1', { held: false });
  notes.sync = [syncPeer(1), syncPeer(2, { error: 'timed out', conflicts: 2 })];
  notes.policy.except = [{ prefix: 'x'.repeat(200) }];
  const fake = await start(t, [notes]);
  const browser = await openBrowser(t);
  for (const colorScheme of ['light', 'dark']) {
    const page = await openDoc(await browser.newContext({ colorScheme }), fake, notes);
    await page.locator('.key-name').nth(1).click();
    await card(page).locator('pre').waitFor();
    for (const width of [360, 700, 1000, 1300]) {
      await page.setViewportSize({ width, height: 800 });
      assert.equal(await overflow(page), 0, `${width} pixels`);
    }
    assert.deepEqual(await poorContrast(page), [], colorScheme);
    if (colorScheme === 'light') await assertAccessible(page);
    await page.getByRole('link', { name: 'All documents' }).click();
    await page.locator('.docs').waitFor();
    assert.deepEqual(await poorContrast(page), [], colorScheme);
    await page.setViewportSize({ width: 360, height: 800 });
    assert.equal(await overflow(page), 0);
    assertCalm(page);
  }
});

test('two real nodes write one document', { skip: missing }, async (t) => {
  const nodes = await Promise.all(['attic', 'cellar'].map((name) =>
    Firnd.start(t, { args: [`--node.name=${name}`] })));
  const browser = await openBrowser(t);
  const context = await browser.newContext({ permissions: ['clipboard-read', 'clipboard-write'] });
  const [a, b] = await Promise.all(nodes.map((n) => openPage(context, n.url('/'))));
  const inDocs = (page) => goTo(page, 'Documents');
  const put = async (page, name, value) => {
    await press(page, 'New key');
    await page.fill('#new-key', name);
    await page.fill('#new-value', value);
    await press(card(page), 'Save');
    await card(page).locator('pre').getByText(value).waitFor();
  };

  await inDocs(a);
  await a.locator('.docs').getByRole('link', { name: 'cluster-config' }).waitFor();
  await press(a, 'New document');
  await a.fill('#doc-name', 'notes');
  await press(a, 'Create');
  await put(a, 'greeting', 'hello');
  const answer = await nodes[0].api('POST', '/docs/notes/share', { json: { mode: 'write' } });
  await inDocs(b);
  await press(b, 'Join a document');
  await b.fill('#doc-name', 'notes');
  await b.fill('#doc-ticket', ' ');
  await press(b, 'Join');
  await b.locator('dialog .form-error').getByText(/ticket/).first().waitFor();
  await until('the browser reports the refusal', () => b.complaints.length);
  assertRefusedOnly(b, 400);
  assert.equal((await nodes[1].call('GET', '/api/v1/docs/notes')).status, 404);
  await b.fill('#doc-ticket', answer.ticket);
  await press(b, 'Join');
  await key(b, 'greeting').click();
  await card(b).locator('pre').getByText('hello').waitFor();

  await put(b, 'answer', 'hi there');
  await key(a, 'answer').click();
  await card(a).locator('pre').getByText('hi there').waitFor();
  await a.locator(`.sync-card [data-id="${nodes[1].id}"]`).getByText('Live').waitFor();
  await a.selectOption('#policy-fetch', 'nothing');
  await a.locator('.notice', { hasText: 'The policy was changed' }).waitFor();
  assert.equal((await nodes[0].api('GET', '/docs/notes/policy')).fetch, 'nothing');

  const entry = '/docs/notes/entries/answer';
  const stored = async (it) => (await it.api('GET', '/docs/notes/entries?prefix=answer&values=true')).items[0]?.value;
  const changeElsewhere = async (body) => {
    await nodes[0].api('PUT', entry, { body });
    await untilEqual(() => stored(nodes[1]), body);
  };
  await t.test('a save shows the value that another node has written meanwhile, and may overwrite it', async () => {
    await press(card(b), 'Edit');
    await b.fill('#new-value', 'mine');
    await changeElsewhere('theirs');
    await press(card(b), 'Save');
    await card(b).locator('.conflict').getByText('theirs').waitFor();
    await screenshot(b, 'document-conflict');
    await pressSlowly(card(b), 'Overwrite it', () => b.fill('#new-value', 'mine, and more'));
    await untilEqual(() => stored(nodes[1]), 'mine');
    await card(b).locator('[type=submit][aria-busy=false]').click();
    await card(b).locator('pre').getByText('mine, and more').waitFor();
  });

  await press(card(b), 'Delete…');
  await changeElsewhere('later');
  await press(b.locator('dialog'), 'Delete');
  await b.locator('dialog .conflict').getByText('later').waitFor();
  assert.equal(await stored(nodes[1]), 'later');
  await press(b.locator('dialog'), 'Delete anyway');
  await card(a).getByText('This key was deleted').waitFor();
  await key(a, 'answer').waitFor({ state: 'detached' });
  assertCalm(a);
  assertCalm(b);
});

test('an edit that lost while its node was disconnected stays visible', { skip: missing }, async (t) => {
  const [attic, cellar] = await startNodes(t, ['attic', 'cellar']);
  await formCluster([attic, cellar]);
  const [edited, deleted] = ['edited', 'services/frontend/configuration'];
  const change = (on, method, name, body) => on.api(method, `/docs/metadata/entries/${name}`, { body });
  const values = async (on) => (await on.api('GET', '/docs/metadata/entries?values=true')).items.map((it) => it.value);
  for (const name of [edited, deleted]) await change(attic, 'PUT', name, 'first');
  await untilEqual(() => values(cellar), ['first', 'first']);
  await cellar.api('POST', '/p2p/stop');
  for (const name of [edited, deleted]) await change(cellar, 'PUT', name, 'written offline');
  await change(attic, 'PUT', edited, 'written later');
  await change(attic, 'DELETE', deleted);
  await cellar.api('POST', '/p2p/start');
  await untilEqual(() => values(cellar), ['written later']);

  const { id } = await cellar.api('GET', '/docs/metadata');
  const page = await openPage(await (await openBrowser(t)).newContext(), cellar.url(`/#/docs/${id}`));
  const replaced = card(page).locator('.replaced');
  await key(page, edited).click();
  await replaced.getByText(/Written by\s+this node .* replaced by\s+attic/).waitFor();
  assert.deepEqual(await card(page).locator('pre').allInnerTexts(), ['written later', 'written offline']);
  assert.equal(await card(page).locator('.state').count(), 0, 'the entries prove no conflict');

  await page.getByLabel('Show deleted keys').check();
  await key(page, deleted).click();
  await replaced.getByText(/deleted by\s+attic/).waitFor();
  assert.deepEqual(await card(page).locator('pre').allInnerTexts(), ['written offline']);
  await assertAccessible(page);
  await screenshot(page, 'document-replaced');

  await page.setViewportSize({ width: 360, height: 800 });
  const linesOfWords = await key(page, deleted).evaluate((name) => [...name.childNodes].filter((it) => it.data).map((word) => {
    const range = document.createRange();
    range.selectNode(word);
    return range.getClientRects().length;
  }));
  assert.deepEqual(linesOfWords, [1, 1, 1], 'a name wraps only after a slash');
  assert.equal(await overflow(page), 0);
  await screenshot(page, 'document-phone');
  assertCalm(page);
});
