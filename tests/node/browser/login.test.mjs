// The login of the dashboard in Chromium, by TLS, and pages of other sites.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { test } from 'node:test';

import { goTo, missing, openBrowser } from '../lib/browser.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { HOST, PASSWORD, noHost, openNode, setPassword } from '../lib/login.mjs';
import { makeCertificate, startProxy } from '../lib/nginx_proxy.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const skip = missing || noHost;
const home = `https://${HOST}:8420/`;

const openContext = async (t) => (await openBrowser(t)).newContext({ ignoreHTTPSErrors: true });

async function openForm(context, url = home) {
  const page = await context.newPage();
  page.on('dialog', (dialog) => assert.fail(`a dialog: ${dialog.message()}`));
  await page.goto(url);
  await page.waitForSelector('.login form');
  return page;
}

async function submit(page, fields) {
  for (const [name, value] of Object.entries(fields)) await page.fill(`[name=${name}]`, value);
  await page.click('.login button[type=submit]');
}

/** Selects an item in the user menu. A background tab is slow, so the tab is raised first. */
async function choose(page, item) {
  await page.bringToFront();
  await page.click('[aria-label="Logged in as admin"]');
  await page.click(`text=${item}`);
}

const errorOf = async (page) => (await page.locator('.form-error').first().textContent()).trim();

test('the first login uses the code from the log', { skip }, async (t) => {
  const node = await openNode(t, { before: (n) => n.api('POST', '/tokens',
    { json: { name: 'x', scopes: ['viewer'] } }) });
  const [, code] = await until('the log has a code', () => /the code (\S+)/.exec(node.log));
  const context = await openContext(t);
  await context.addInitScript(() => new MutationObserver(() => {
    if (document.querySelector('.sidebar')) window.firstOpacity ??= getComputedStyle(document.querySelector('.sidebar')).opacity;
  }).observe(document, { childList: true, subtree: true }));
  const page = await openForm(context);
  assert.equal(await page.evaluate(() => window.firstOpacity), '0', 'the dashboard is invisible before the form');
  await submit(page, { code: 'abcd-abcd-abcd', password: PASSWORD, again: PASSWORD });
  assert.equal(await errorOf(page), 'The code is wrong.');
  await submit(page, { code, password: PASSWORD, again: 'another one' });
  await page.waitForSelector('text=The passwords do not match.');
  await submit(page, { code, password: PASSWORD, again: PASSWORD });
  await page.waitForSelector('.verdict, .troubles');
  await page.waitForSelector('.pill.good');
});

test('login, all tabs, logout', { skip }, async (t) => {
  const node = await openNode(t);
  const context = await openContext(t);
  const page = await openForm(context);

  await t.test('wrong passwords are reported, then throttled', async () => {
    const button = page.locator('.login button[type=submit]');
    await submit(page, { user: 'vera', password: 'wrong' });
    assert.equal(await errorOf(page), 'The user name or password is wrong.');
    assert.equal(await page.inputValue('[name=user]'), 'vera');
    await page.fill('[name=user]', 'admin');
    await until('the button says how long to wait', async () => {
      if (await button.isEnabled()) await submit(page, { password: 'wrong' });
      return /Wait \d+ s/.test(await button.textContent());
    });
    assert.equal(await errorOf(page), 'Too many login attempts have failed.');
  });

  await t.test('the correct password opens the page, and the session survives a reload', async () => {
    await page.waitForSelector('.login button[type=submit]:enabled');
    await submit(page, { password: PASSWORD });
    await page.waitForSelector('.verdict, .troubles');
    await page.reload();
    await page.waitForSelector('.pill.good');
  });

  const second = await context.newPage();
  await t.test('uploads and downloads work', async () => {
    await second.goto(home);
    await second.waitForSelector('.pill.good');
    await second.setInputFiles('input[type=file][multiple]',
      { name: 'a file', mimeType: 'text/plain', buffer: Buffer.from('content') });
    await goTo(second, 'Files');
    await second.locator('.file-row').getByRole('button', { name: /^More/ }).click();
    const [download] = await Promise.all([second.waitForEvent('download'),
      second.getByRole('menuitem', { name: 'Download' }).click()]);
    assert.equal(readFileSync(await download.path(), 'utf8'), 'content');
  });

  const changed = 'another password';
  await t.test('the password is changed', async () => {
    await choose(page, 'Change the password');
    await page.fill('dialog [name=password]', PASSWORD);
    await page.fill('dialog [name=new_password]', changed);
    await Promise.all([page.waitForEvent('load'), page.click('dialog [type=submit]')]);
    await page.waitForSelector('.pill.good');
  });

  await t.test('logout ends the session in all tabs', async () => {
    await choose(page, 'Log out');
    for (const tab of [page, second]) {
      await tab.waitForSelector('.login form');
      assert.equal(await tab.locator('.verdict, .troubles').count(), 0);
    }
  });

  await t.test('the login form appears when the session ends', async () => {
    await second.close(); // it would reload the other tab
    assert.doesNotMatch(await page.textContent('.login form'), /session has ended/);
    await submit(page, { password: changed });
    await page.waitForSelector('.verdict, .troubles');
    await setPassword(node, 'a new password');
    await page.waitForSelector('.login form');
    assert.match(await page.textContent('.login form'), /session has ended.*load balancer/s);
    assert.equal(await page.locator('.login').evaluate((main) => getComputedStyle(main).filter), 'none');
    assert.equal(await page.locator('.verdict, .troubles').count(), 0);
  });
});

test('unsaved input outlasts a session', { skip }, async (t) => {
  const node = await openNode(t, { before: async (first) => {
    await first.api('POST', '/docs', { json: { name: 'notes' } });
    await setPassword(first);
    await setPassword(first, PASSWORD, 'bob', 'operator');
  } });
  const context = await openContext(t);
  const page = await openForm(context, `${home}#/docs`);
  const press = (tab, name) => tab.getByRole('button', { name, exact: true }).click();
  const edit = async () => {
    await press(page, 'New key');
    await page.fill('#new-key', 'plan');
    await page.fill('#new-value', 'my draft');
  };
  const assertDiscarded = async (user) => {
    await submit(page, { user, password: PASSWORD });
    await page.waitForSelector('.key-browser');
    assert.equal(await page.locator('#new-value').count(), 0);
  };
  await submit(page, { password: PASSWORD });
  await page.getByRole('link', { name: 'notes' }).click();
  await edit();
  const second = await context.newPage();
  await second.goto(`${home}#/docs`);
  await press(second, 'New document');
  await second.fill('#doc-name', 'another draft');

  await t.test('after a restart, one login restores the editor and the dialog of another tab', async () => {
    await node.stopAndRestart();
    for (const tab of [page, second]) {
      await tab.waitForSelector('.login form');
      assert.doesNotMatch(await tab.content(), /notes|<dialog|<textarea/);
      assert.doesNotMatch(await tab.evaluate(() => JSON.stringify([localStorage, sessionStorage])), /draft/);
    }
    await submit(second, { password: PASSWORD });
    assert.equal(await second.inputValue('dialog:modal #doc-name'), 'another draft');
    await press(second, 'Cancel');
    await page.bringToFront();
    await page.waitForSelector('.pill.good');
    await press(page, 'Save');
    await page.locator('pre').getByText('my draft').waitFor();
    assert.equal(await page.locator('.problem').count(), 0);
  });

  await t.test('a logout in another tab discards the input', async () => {
    await edit();
    await Promise.all([page.waitForEvent('load'), choose(second, 'Log out')]);
    await second.close();
    await assertDiscarded('admin');
  });

  await t.test('another user does not get the input', async () => {
    await edit();
    await setPassword(node, 'a new password');
    await assertDiscarded('bob');
  });

  await t.test('the form offers the name of the user whose session has ended', async () => {
    await setPassword(node, 'a new password', 'bob', 'operator');
    assert.equal(await page.inputValue('.login [name=user]'), 'bob');
  });
});

/** What a page of another site can do to the node at `base`. */
const attack = async (page, base) => page.evaluate(async (to) => {
  const read = async (path, options) => {
    try {
      const answer = await fetch(to + path, { credentials: 'include', ...options });
      return answer.type === 'opaque' ? 'opaque' : await answer.text();
    } catch {
      return 'refused';
    }
  };
  const write = (path, options) => read(path, { method: 'POST', body: 'x', ...options });
  const got = [
    await read('api/v1/node'), await read('api/v1/node', { mode: 'no-cors' }),
    await write('api/v1/blobs'), await write('api/v1/blobs', { mode: 'no-cors' }),
    await write('api/v1/p2p/stop', { mode: 'no-cors' }),
    await read('api/v1/session', { method: 'DELETE', headers: { 'X-Firn-Page': '1' } }),
  ];
  const frame = document.createElement('iframe');
  frame.name = 'target';
  document.body.append(frame);
  const form = document.createElement('form');
  Object.assign(form, { method: 'post', action: `${to}api/v1/blobs`, target: 'target',
    enctype: 'text/plain' });
  document.body.append(form);
  const loaded = new Promise((resolve) => { frame.onload = resolve; });
  form.submit();
  await loaded;
  return got;
}, base);

async function checkOtherSites(t, context, page, base) {
  const dir = tempDir(t);
  makeCertificate(dir);
  // The cookie is sent to all ports of a host, so the nearest other site is another port.
  const server = createServer(
    { cert: readFileSync(join(dir, 'crt')), key: readFileSync(join(dir, 'key')) },
    (request, response) => response.writeHead(200, { 'content-type': 'text/html' }).end('<p>other'));
  server.listen(0, '0.0.0.0');
  await once(server, 'listening');
  try {
    for (const host of [HOST, 'localhost']) {
      const other = await context.newPage();
      await other.goto(`https://${host}:${server.address().port}/`);
      for (const got of await attack(other, base)) assert.match(got, /^(refused|opaque)$/);
      await other.close();
    }
  } finally {
    server.closeAllConnections();
    server.close();
  }
  const state = await page.evaluate(async () => ({
    blobs: (await (await fetch('api/v1/blobs')).json()).items.length,
    p2p: (await (await fetch('api/v1/node')).json()).p2p.state,
  }));
  assert.deepEqual(state, { blobs: 0, p2p: 'running' });
}

test('pages of other sites can neither read nor write', { skip: skip || lacking('openssl') }, async (t) => {
  await openNode(t);
  const context = await openContext(t);
  const page = await openForm(context);
  await submit(page, { password: PASSWORD });
  await page.waitForSelector('.verdict, .troubles');
  await checkOtherSites(t, context, page, home);
});

test('other sites have no access behind a local nginx either',
  { skip: skip || lacking('/usr/sbin/nginx', 'openssl') }, async (t) => {
    const node = await Firnd.start(t, { args: [`--http.allowed_hosts=${HOST}`] });
    await setPassword(node);
    const proxy = await startProxy(t, node);
    const context = await openContext(t);
    const page = await openForm(context, proxy.url);
    await submit(page, { password: PASSWORD });
    await page.waitForSelector('.pill.good');
    await checkOtherSites(t, context, page, proxy.url);
    await choose(page, 'Log out');
    await page.waitForSelector('.login form');
  });
