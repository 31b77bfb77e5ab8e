// An operator's first hour in the dashboard, from two fresh nodes: once by clicks, once by keyboard.
// Only the dashboard changes the nodes; the test's own requests check the results.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';

import { assertAccessible, assertCalm, missing, openBrowser, openPage } from '../lib/browser.mjs';
import { callKey } from '../lib/kv.mjs';
import { digest, file, startImporter, startOrigin } from '../lib/origin.mjs';
import { keyboardUser, mouseUser } from '../lib/user.mjs';
import { until } from '../lib/wait.mjs';

/** The actions of `user` on the dashboard of one node. */
function dashboard(page, user) {
  const dialog = page.locator('dialog');
  const button = (name, at = page) => at.getByRole('button', { name, exact: true });
  const it = {
    page, dialog,
    sees: (text) => page.getByText(text).first().waitFor(),
    press: (name, at) => user.activate(button(name, at)),
    follow: (name, at = page.locator('main')) => user.activate(at.getByRole('link', { name, exact: true })),
    open: (title) => it.follow(title, page.getByRole('navigation', { name: 'Pages' })),
    type: (label, text) => user.type(page.getByLabel(label).and(page.locator('input,textarea')), text),
    select: (label, option) => user.select(dialog.getByLabel(label, { exact: true }), option),
    async choose(name, item) {
      await it.press(`More for ${name}`);
      await user.activate(page.getByRole('menuitem', { name: item }));
    },
    async confirm(name) {
      await assertAccessible(page);
      await it.press(name, dialog);
      await dialog.waitFor({ state: 'detached' });
    },
  };
  return it;
}

async function tour(t, user) {
  const origin = await startOrigin(t);
  const [atlas, birch] = await Promise.all(['atlas', 'birch'].map((name) =>
    startImporter(t, origin.address, { cluster: '', args: [`--node.name=${name}`] })));
  const browser = await openBrowser(t);
  const [a, b] = await Promise.all([atlas, birch].map(async (node) => dashboard(
    await openPage(await browser.newContext({ viewport: { width: 1440, height: 900 } }), node.url('/')), user)));
  const disk = randomBytes(8 * 2 ** 20);
  const step = (title, run) => t.test(title, async () => {
    await run();
    assertCalm(a.page);
    assertCalm(b.page);
  });
  async function limitUploads(text, rate) {
    await a.open('Transfers');
    await a.follow('Limits and schedule');
    await a.type('Node total, sending', text);
    await a.page.keyboard.press('Enter');
    await until('the limit applies', async () => (await atlas.api('GET', '/limits')).upload_bytes_per_s === rate);
  }

  await step('create a cluster, and add the second node', async () => {
    await a.open('Nodes');
    await a.press('Create cluster');
    await a.press('Create', a.dialog);
    await a.press('Create invitation', a.dialog);
    await a.sees('Waiting for the node');
    await b.open('Nodes');
    await b.press('Join cluster');
    await b.type('Invitation', await a.dialog.locator('.command code').innerText());
    await b.confirm('Join');
    await a.sees('birch has joined');
    await a.confirm('Close');
    assert.deepEqual((await atlas.api('GET', '/cluster')).members.map((m) => m.name).sort(), ['atlas', 'birch']);
  });

  await step('import an image', async () => {
    await limitUploads('50 kB/s', 50_000); // birch fetches its replica at once
    await a.open('Images');
    await a.sees('No images yet.');
    await a.press('Add image');
    await user.activate(a.dialog.getByLabel('Import from a URL'));
    await a.type(/^URL$/, origin.serve('/debian.raw', file(disk)));
    await a.type('Checksum', `sha256:${digest(disk)}`);
    await a.type(/^Version$/, '12');
    await a.confirm('Add');
    await a.sees('Boot debian:12');
    await assertAccessible(a.page);
  });

  await step('replicate the image, and find why the transfer is slow', async () => {
    await a.open('Images');
    await a.follow('debian');
    await a.press('Change placement');
    await a.select('Placement', 'All nodes');
    await a.confirm('Save');
    await b.open('Transfers');
    await b.sees("limited by atlas's upload limit (48.8 KiB/s)");
    await b.sees('debian:12');
    await assertAccessible(b.page);
    await limitUploads('0', 0);
    await a.open('Images');
    await a.follow('debian');
    await a.sees(/^2 of 2$/);
    assert.deepEqual(await birch.getBytes((await birch.api('GET', '/images/debian/12')).hash), disk);
  });

  await step('promote the image', async () => {
    await a.press('Promote 12');
    await a.confirm('Promote');
    await a.sees('stable → 12');
    await until('birch knows the channel', async () =>
      (await birch.call('GET', '/api/v1/images/debian/stable')).body.version === '12');
  });

  await step('share a file, and revoke the share', async () => {
    const shared = async () => (await atlas.api('GET', '/shares')).items.map((it) => it.name);
    await a.open('Files');
    await user.upload(a.page.getByLabel('Add files'),
      { name: 'report.txt', mimeType: 'text/plain', buffer: Buffer.from('a report') });
    await a.press('Share', a.page.getByRole('row', { name: 'report.txt' }));
    await a.select('Expires after', '1 day');
    await a.press('Create share', a.dialog);
    await a.sees('report.txt is shared');
    await a.confirm('Close');
    assert.deepEqual(await shared(), ['report.txt']);
    await a.open('Access');
    await a.follow('Shares');
    await a.press('Revoke report.txt');
    await a.confirm('Revoke share');
    assert.deepEqual(await shared(), []);
  });

  await step('create a token', async () => {
    await a.follow('Tokens');
    await a.sees('No tokens');
    await a.press('Create token');
    await a.type('Name', 'backup');
    await a.press('Create token', a.dialog);
    await a.dialog.getByRole('button', { name: 'Copy token' }).waitFor();
    const token = await a.dialog.locator('code').first().innerText();
    await a.confirm('Close');
    // Without a password, only a request for another node needs the token.
    const status = async (headers) => (await atlas.call('GET', '/api/v1/nodes/birch/api/v1/node', { headers })).status;
    assert.deepEqual([await status({}), await status({ authorization: `Bearer ${token}` })], [403, 200]);
  });

  await step('create a key on one node, and edit it on the other', async () => {
    await a.open('Keys');
    await a.sees('No keys yet');
    await a.press('New key');
    await user.type(a.page.locator('#new-key'), 'release');
    await user.type(a.page.locator('#new-value'), 'one');
    await a.press('Save');
    await b.open('Keys');
    await b.press('release');
    await b.press('Edit');
    await user.type(b.page.locator('#new-value'), 'two');
    await assertAccessible(b.page);
    await b.press('Save');
    await b.page.locator('.value-card form').waitFor({ state: 'detached' });
    await a.page.locator('.value-card pre').getByText('two').waitFor();
    assert.equal((await callKey(atlas, 'GET', 'release')).value, 'two');
  });

  await step('drain and remove the second node', async () => {
    await b.page.goto('about:blank');
    await a.open('Nodes');
    await a.choose('birch', 'Drain…');
    await a.confirm('Drain');
    await a.sees('birch is drained');
    await a.press('Remove…', a.page.locator('.drawer'));
    await a.sees('Nothing is lost');
    await a.confirm('Remove');
    await a.page.locator(`tr[data-id="${birch.id}"]`).waitFor({ state: 'detached' });
    assert.deepEqual((await atlas.api('GET', '/cluster')).members.map((m) => m.name), ['atlas']);
  });
}

test('the tour by clicks', { skip: missing }, (t) => tour(t, mouseUser));
test('the tour by keyboard', { skip: missing }, (t) => tour(t, keyboardUser));
