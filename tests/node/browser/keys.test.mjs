// The pages Keys, Settings and Logs, on a cluster of two nodes. Birch serves the page; alder is the
// only voter.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { assertAccessible, assertCalm, goTo, missing, openBrowser, openPage, overflow, pressSlowly }
  from '../lib/browser.mjs';
import { addMember, startCluster } from '../lib/cluster.mjs';
import { callKey, keyPath } from '../lib/kv.mjs';
import { until, untilEqual } from '../lib/wait.mjs';

const evil = '<img src=x onerror=alert(1)>';

test('keys, settings and logs', { skip: missing }, async (t) => {
  const [alder] = await startCluster(t, 1, { options: { args: ['--node.name=alder'] } });
  const birch = await addMember(t, alder, { args: ['--node.name=birch', '--images.grace=7m'] });
  const browser = await openBrowser(t);
  const openAs = async (role, address) => {
    const token = await birch.newToken(role, role);
    const context = await browser.newContext({ extraHTTPHeaders: { authorization: `Bearer ${token}` } });
    return openPage(context, birch.url(address));
  };
  const page = await openAs('admin', '/#/keys');
  const card = page.locator('.value-card');
  const dialog = page.locator('dialog');
  const button = (name, at = page) => at.getByRole('button', { name, exact: true });
  const press = (name, at) => button(name, at).click();
  const tab = (name) => page.locator('.tabs').getByRole('link', { name }).click();
  const put = (key, body) => callKey(alder, 'PUT', key, { body });
  const stored = async (key) => (await callKey(alder, 'GET', key)).value;
  const shows = (text) => card.locator('pre').getByText(text).waitFor();
  // The browser itself reports a refused request.
  const refusedOnce = async (status) => {
    await until('the browser reports the refusal', () => page.complaints.length > 0);
    assert.match(page.complaints.splice(0).join('\n'), new RegExp(`^error: .* ${status} .*$`));
  };
  const untilDisabled = (control, reason) => until(`the reason is ${reason}`, async () =>
    reason.test(await control.getAttribute('aria-description')));

  await t.test('a key is created and edited by keyboard', async () => {
    await page.getByText('No keys yet').waitFor();
    await button('New key').press('Enter');
    await page.locator('#new-key:focus').waitFor();
    await page.keyboard.type('app/a b?#%2e');
    await page.keyboard.press('Tab');
    await page.keyboard.type('one');
    await assertAccessible(page);
    await button('Save').press('Enter');
    await shows('one');
    await button('Edit').press('Enter');
    await page.locator('#new-value:focus').fill(evil);
    await button('Save').press('Enter');
    await shows(evil);
    await card.locator('h2:focus').waitFor();
    assert.equal(await stored('app/a b?#%2e'), evil);
    await button('app/a b?#%2e').waitFor();
    await button('Close').press('Enter');
    await page.locator('.key-name:focus').waitFor();
  });

  await t.test('a concurrent change is shown, and overwritten only on request', async () => {
    await put('shared', 'first');
    await press('shared');
    await press('Edit');
    await page.fill('#new-value', 'mine');
    await press('app/a b?#%2e');
    await dialog.getByText('Discard your changes?').waitFor();
    await press('Cancel', dialog);
    await page.waitForURL(/shared$/);
    await put('shared', 'theirs');
    await press('Save');
    await card.locator('.conflict').getByText('theirs').waitFor();
    assert.equal(await page.inputValue('#new-value'), 'mine');
    assert.equal(await stored('shared'), 'theirs');
    await assertAccessible(page);
    await press('Overwrite it');
    await shows('mine');
    assert.equal(await stored('shared'), 'mine');
  });

  await t.test('a time to live that the key has gained is shown, and kept', async () => {
    await press('Edit');
    await page.fill('#new-value', 'mine again');
    await alder.api('PUT', '/cluster/kv/shared?ttl=7200', { body: 'mine' });
    await untilEqual(() => page.getByLabel('Time to live').inputValue(), '7200');
    await press('Save');
    await card.locator('.conflict').getByText('Expires 2 h').waitFor();
    await press('Overwrite it');
    await shows('mine again');
    await card.getByText('Expires 2 h').waitFor();
  });

  await t.test('a new key that exists shows the other value, and keeps the draft', async () => {
    await press('New key');
    await page.fill('#new-key', 'shared');
    await page.fill('#new-value', 'new');
    await press('Save');
    await card.locator('.conflict').getByText('mine again').waitFor();
    await refusedOnce(412);
    await press('Overwrite it');
    await shows('new');
  });

  await t.test('what is typed during a slow save stays, and is saved next', async () => {
    await press('Edit');
    await page.fill('#new-value', 'one');
    await pressSlowly(page, 'Save', () => page.fill('#new-value', 'one, two'));
    await card.locator('[type=submit][aria-busy=false]').waitFor();
    assert.deepEqual([await stored('shared'), await page.inputValue('#new-value')], ['one', 'one, two']);
    await press('Save');
    await shows('one, two');
  });

  await t.test('a slow save leaves the editor of another key alone', async () => {
    await press('New key');
    await page.fill('#new-key', 'slow');
    await pressSlowly(page, 'Save', async () => {
      await press('shared');
      await press('Discard', dialog);
      await press('Edit');
      await page.fill('#new-value', 'draft');
      await page.locator('.notice').last().waitFor({ state: 'detached' });
    });
    await page.getByText('The value was saved').waitFor();
    assert.equal(await page.inputValue('#new-value'), 'draft');
    await press('slow');
    await press('Cancel', dialog);
    await page.waitForURL(/shared$/);
    await press('Cancel', card);
    await callKey(alder, 'DELETE', 'slow');
  });

  await t.test('a deletion that a change has overtaken shows that change', async () => {
    await press('Delete…');
    await put('shared', 'later');
    await press('Delete', dialog);
    await dialog.locator('.conflict').getByText('later').waitFor();
    await press('Leave it as it is', dialog);
    await shows('later');
    await press('Delete…');
    await press('Delete', dialog);
    await button('shared').waitFor({ state: 'detached' });
  });

  await t.test('a binary value survives a change of its time to live', async () => {
    const bytes = Buffer.from([0, 255, 13, 10, 0xfb]);
    await put('binary', bytes);
    await press('binary');
    await press('Edit');
    await page.getByLabel('Time to live').fill('3600');
    await press('Save');
    await card.locator('form').waitFor({ state: 'detached' });
    await card.getByText('Expires 1 h').waitFor();
    const answer = await fetch(alder.url(keyPath('binary')));
    assert.deepEqual(Buffer.from(await answer.arrayBuffer()), bytes);
    await press('Close');
  });

  await t.test('no request is sent for a key that a URL cannot hold', async () => {
    await press('New key');
    await page.fill('#new-key', '..');
    await press('Save');
    await card.getByText('A browser cannot address this key').waitFor();
    await press('Cancel');
  });

  await t.test('keys are paged and filtered, without those of the node', async () => {
    await alder.api('PATCH', '/cluster/settings', { json: { values: { 'images.grace': '5m' } } });
    await Promise.all(Array.from({ length: 105 }, (_, i) => put(`host/${100 + i}`, 'x')));
    const listed = (first, count) => until(`${count} keys from ${first}`, async () => {
      const names = await page.locator('.key-name').allInnerTexts();
      return names[0] === first && names.length === count;
    });
    await page.fill('#key-prefix', 'host/20');
    await listed('host/200', 5);
    await page.fill('#key-prefix', '');
    await listed('app/a b?#%2e', 100);
    await press('Next');
    await listed('host/198', 7);
    await page.getByLabel('Show system keys').check();
    await button('firn/settings/images.grace').click();
    await untilDisabled(button('Edit'), /reserved/);
  });

  await t.test('a lock names its node', async (tt) => {
    await tab('Locks');
    await page.getByText('No lock is held').waitFor();
    const holder = alder.spawn(['kv', 'lock', 'backup', '--', 'sleep', '600']);
    tt.after(() => holder.kill());
    await page.getByRole('row', { name: /backup/ }).getByRole('link', { name: 'alder' }).waitFor();
    await press('Release backup');
    await press('Release', dialog);
    await page.getByText('No lock is held').waitFor();
    holder.kill();
    assert.doesNotMatch((await holder.done).err, /could not be released/);
  });

  await t.test('system documents are hidden by default', async () => {
    await page.getByRole('navigation', { name: 'Pages' }).getByRole('link', { name: 'Documents' }).click();
    await page.getByRole('link', { name: 'cluster-config', exact: true }).waitFor();
    assert.equal(await page.getByRole('link', { name: /node-state|catalogue|config-/ }).count(), 0);
    await page.getByLabel('Show system documents').check();
    await page.getByRole('link', { name: 'node-state', exact: true }).waitFor();
    assert.equal(await page.getByRole('link', { name: /^(cluster-config|metadata)-/ }).count(), 0, 'empty documents of a former cluster');
  });

  const row = (name) => page.locator('.settings tr', { has: button(`Change ${name}`) });
  const change = async (name, value, label) => {
    await press(`Change ${name}`);
    await dialog.getByLabel('Apply to').selectOption({ label });
    // The value of another node arrives later, and would end the selection that fill() replaces.
    await until('the field has the current value', () => dialog.getByLabel('Value').inputValue());
    await dialog.getByLabel('Value').fill(value);
    await press('Save');
  };
  const levelsAre = (...levels) => until(`log.level is ${levels}`, async () => {
    const all = await Promise.all([alder, birch].map((node) => node.api('GET', '/config')));
    return all.every(({ items }, i) => items.find(({ name }) => name === 'log.level').text === levels[i]);
  });

  await t.test('a setting is changed and reset, for one node or for all', async () => {
    await goTo(page, 'Settings');
    await page.getByLabel('Search settings').fill('log.level');
    await change('log.level', 'loud', 'birch (this node)');
    await dialog.getByRole('alert').getByText(/log.level: .*loud/).waitFor();
    await refusedOnce(400);
    await assertAccessible(page);
    await dialog.getByLabel('Value').fill('error');
    await press('Save');
    await levelsAre('info', 'error');
    await change('log.level', 'warn', 'all nodes');
    await levelsAre('warn', 'error');
    await row('log.level').getByText('warn for all nodes').waitFor();
    await press('Change log.level');
    await press('Reset for birch');
    await levelsAre('warn', 'warn');
    await change('log.level', 'debug', 'alder');
    await levelsAre('debug', 'warn');
    await dialog.waitFor({ state: 'detached' }); // until then, the page ignores typing
  });

  await t.test('the dialog shows the value of the selected node, and that node’s refusal', async () => {
    await page.getByLabel('Search settings').fill('');
    await press('Change images.grace');
    const value = dialog.getByLabel('Value');
    for (const [label, used] of [['birch (this node)', '7m'], ['alder', '5m']]) {
      await dialog.getByLabel('Apply to').selectOption({ label });
      await untilEqual(() => value.inputValue(), used);
    }
    await press('Cancel');
    await change('peers.dead_after', '2s', 'alder');
    await dialog.getByRole('alert').getByText(/alder cannot apply the change, because peers.ping_interval/).waitFor();
    await refusedOnce(409);
    if (process.env.SCREENSHOTS) await page.screenshot({ path: `${process.env.SCREENSHOTS}/setting-refused.png` });
    await press('Cancel');
    await change('limits.download', '800 Mbit/s', 'all nodes');
    await row('limits.download').getByText('95.3 MiB/s').waitFor();
    await change('images.grace', '6m', 'all nodes');
    await page.locator('.notice', { hasText: 'birch sets images.grace with a flag' }).waitFor();
    await dialog.waitFor({ state: 'detached' });
  });

  await t.test('settings report overrides, restarts and local values', async () => {
    await page.getByLabel('Search settings').fill('');
    await row('images.grace').getByText('Overrides the shared value').waitFor();
    await untilDisabled(button('Change http.listen'), /Each node has its own value/);
    await press('Change metrics.max_peers');
    await dialog.getByText('takes effect when firnd restarts').waitFor();
    await dialog.getByLabel('Value').fill('30');
    await press('Save');
    await row('metrics.max_peers').getByText('30 after a restart').waitFor();
  });

  const lines = page.locator('.log li');
  const failOnAlder = async (name) =>
    (await alder.call('GET', `/api/v1/blobs/${name}`)).headers.get('x-request-id');

  await t.test('logs are merged, and a request id is found on any node', async () => {
    await goTo(page, 'Logs');
    await page.getByLabel('Search the logs').fill('serving on');
    await until('each node has one line', async () =>
      (await lines.locator('strong').allInnerTexts()).join() === 'birch,alder');
    await assertAccessible(page);
    await page.getByLabel('Search the logs').fill(`${await failOnAlder('first')}:`);
    await lines.getByText('blobs/first: 400').waitFor();
    await lines.getByText("invalid_hash: 'first'").waitFor();
    assert.equal(await lines.count(), 2);
  });

  await t.test('logs are live unless paused', async () => {
    await page.goto(birch.url('/#/logs/blobs%2F'));
    await until('the search is applied', async () =>
      await page.getByLabel('Search the logs').inputValue() === 'blobs/');
    await lines.getByText('blobs/first: 400').waitFor();
    await press('Pause');
    await page.getByText('Paused').waitFor();
    await failOnAlder('second');
    await press('Resume');
    await lines.getByText('blobs/second: 400').waitFor();
    await page.getByLabel('Level').selectOption('error');
    await page.getByLabel('Node', { exact: true }).selectOption({ label: 'alder' });
    await page.reload();
    await page.getByText('No lines match').waitFor();
    await until('the filters have survived the reload', async () => `${await Promise.all(['Search the logs', 'Node', 'Level']
      .map((label) => page.getByLabel(label, { exact: true }).inputValue()))}` === `blobs/,${alder.id},error`);
    const report = await page.getByRole('link', { name: 'Save a report' }).getAttribute('href');
    assert.equal(await page.evaluate(async (path) => (await (await fetch(path)).json()).node.id, report), alder.id);
    await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await page.locator('.logs').getByText('curl', { exact: true }).dispatchEvent('click'); // hidden by default
    assert.match(await until('the command is copied', () => page.evaluate(() => navigator.clipboard.readText())),
      new RegExp(`nodes/${alder.id}/api/v1/logs\\?level=error&text=blobs`));
    await page.setViewportSize({ width: 360, height: 700 });
    assert.equal(await overflow(page), 0);
    assertCalm(page);
  });

  await t.test('the page of another node changes the settings of that node', async () => {
    await page.goto(birch.url('/?node=alder#/settings'));
    await change('log.level', 'error', 'alder (this node)');
    await levelsAre('error', 'warn');
    await page.goto(birch.url('/#/logs'));
    await lines.first().waitFor();
  });

  await t.test('a viewer reads the keys of another node, and changes none', async () => {
    const viewer = await openAs('viewer', '/?node=alder#/keys/key/host%2F100');
    await viewer.locator('.value-card pre').getByText('x').waitFor();
    for (const name of ['New key', 'Edit', 'Delete…'])
      await untilDisabled(button(name, viewer), /operator role/);
    assertCalm(viewer);
    await viewer.close();
  });

  await t.test('without a majority, keys stay readable, and logs name the offline node', async () => {
    await goTo(page, 'Keys');
    await button('host/100').waitFor();
    await alder.stop();
    await page.getByText('No majority.').waitFor({ timeout: 60_000 });
    await page.locator('.sidebar .pill').getByText('Stale').waitFor();
    await press('host/100');
    await shows('x');
    await untilDisabled(button('Edit'), /majority/);
    assertCalm(page);
    await goTo(page, 'Logs');
    await page.locator('.logs .note').getByText(/of alder (are missing|cannot be read)/).waitFor();
  });
});
