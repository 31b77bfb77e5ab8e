// Configurations, services, the logs of a dead node and the DHT in the dashboard. Atlas serves the
// page and is the only voter; birch dies.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { chmodSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { assertAccessible, assertCalm, goTo, goToStored, missing, openBrowser, openPage, overflow }
  from '../lib/browser.mjs';
import { addMember, startCluster } from '../lib/cluster.mjs';
import { writeFiles } from '../lib/content.mjs';
import { problem } from '../lib/fake_node.mjs';
import { PAGE, PASSWORD, setPassword } from '../lib/login.mjs';
import { tempDir } from '../lib/scope.mjs';
import { newPublisher } from '../lib/signing.mjs';
import { until } from '../lib/wait.mjs';

const evil = '<img src=x onerror=alert(1)>';

test('configurations, services, shipped logs and the DHT', { skip: missing }, async (t) => {
  const [atlas] = await startCluster(t, 1, { options: { args: ['--node.name=atlas'] } });
  const birch = await addMember(t, atlas, { args: ['--node.name=birch', '--log.ship_level=info'] });
  const browser = await openBrowser(t);
  const context = await browser.newContext();
  const [admin, operator] = await Promise.all(['admin', 'operator'].map(async (name) =>
    await atlas.newToken(name, name)));
  await setPassword(atlas); // without it, the browser needs no login
  const headers = { authorization: `Bearer ${admin}` };
  await context.request.post(atlas.url('/api/v1/session'), { headers: PAGE, data: { password: PASSWORD } });
  const page = await openPage(context, atlas.url('/#/configurations'));
  const dialog = page.locator('dialog');
  const button = (name, at = page) => at.getByRole('button', { name, exact: true });
  const row = (table, text) => page.getByRole('table', { name: table, exact: true }).getByRole('row', { name: text });
  const confirm = async (name) => {
    await button(name, dialog).click();
    await dialog.waitFor({ state: 'detached' });
  };
  const assertUsable = async () => {
    await assertAccessible(page);
    await page.setViewportSize({ width: 360, height: 700 });
    assert.equal(await overflow(page), 0);
    await page.setViewportSize({ width: 1280, height: 720 });
  };
  const dir = tempDir(t);
  const publish = async (text) => {
    writeFileSync(join(dir, 'site.conf'), text);
    const { code, err } = await atlas.cli(['publish', 'nginx', dir, '--message', text],
      { env: { FIRN_TOKEN: admin } });
    assert.equal(code, 0, err);
  };
  const report = (node, json) => until('the node knows the configuration', async () =>
    (await node.call('POST', '/api/v1/configs/nginx/followers',
      { json: { path: '/etc/nginx', ...json }, headers: node === atlas ? headers : {} })).status === 204);

  await t.test('a failed follower appears in the list, on the overview, and with its reason', async () => {
    await page.getByText('No configurations yet').waitFor();
    await publish('first');
    await publish(evil);
    await row('Configurations', /nginx.* 2 No followers 1 file/).waitFor();
    // An earlier failure would halt the release, whose card replaces the finding.
    await until('the release has ended', async () =>
      (await atlas.api('GET', '/configs/nginx', { headers })).release.state === 'completed');
    await report(atlas, { revision: 2, once: true });
    await report(birch, { revision: 1, failed_revision: 2, error: `check failed\n${evil} ${'x'.repeat(300)}` });
    await row('Configurations', '1 of 2 applied, 1 failed').waitFor();
    await goToStored(page);
    await page.locator('.blob', { hasText: /nginx.*configuration/s }).first().waitFor();
    await goTo(page, 'Overview');
    await page.locator('.issue', { hasText: 'Followers could not apply a configuration: nginx.' }).getByRole('link').click();
    await row('Followers', 'birch').getByText(`Revision 2: check failed ${evil}`).waitFor();
    assert.deepEqual(await page.locator('.followers tbody th').allInnerTexts(), ['birch', 'atlas']);
    await assertUsable();
    assertCalm(page);
  });

  await t.test('the count of each state filters the followers', async () => {
    const tabs = page.getByRole('navigation', { name: 'Followers by state' }).getByRole('link');
    assert.deepEqual(await tabs.allTextContents(), ['All 2', 'Applied 1', 'Failed 1', 'Pending 0', 'Offline 0']);
    await tabs.nth(1).press('Enter');
    await row('Followers', 'birch').waitFor({ state: 'detached' });
    await page.reload();
    await row('Followers', 'atlas').waitFor();
    assert.equal(await row('Followers', 'birch').count(), 0);
    await tabs.first().press('Enter');
    await row('Followers', 'birch').waitFor();
    assert.equal(await page.getByRole('link', { name: 'Show on the map' }).getAttribute('href'), '#/nodes/configuration/nginx');
  });

  await t.test('a revision is downloaded and restored', async () => {
    const download = page.waitForEvent('download');
    await row('Revisions', 'first').getByRole('link', { name: '1 file' }).click();
    const input = readFileSync(await (await download).path());
    assert.equal(execFileSync('tar', ['xO'], { input }).toString(), 'first');
    await button('Roll back to revision 1').click();
    await dialog.getByLabel('Message').fill('undo');
    await confirm('Roll back');
    await row('Revisions', /3 current \S+ Rollback to 1: undo .* admin on atlas/).waitFor();
    await row('Followers', /atlas .* 2 pending --once/).waitFor();
    assertCalm(page);
  });

  await t.test('a rollback does not overwrite a revision that was published meanwhile', async () => {
    assert.match(await button('Roll back').getAttribute('aria-description'), /No earlier revision/);
    await button('Roll back to revision 2').click();
    await dialog.getByText('This revision was rolled back.').waitFor();
    await publish('fourth');
    await dialog.getByRole('button', { name: 'Roll back' }).click();
    await dialog.getByText('The configuration nginx has changed in the meantime').waitFor();
    await confirm('Leave it as it is');
    assert.equal((await atlas.api('GET', '/configs/nginx', { headers })).revision, 4);
  });

  await t.test('a login that may read only one configuration compares its revisions', async () => {
    const options = { env: { FIRN_TOKEN: admin } };
    const hostile = `${evil}\u202e`;
    const site = writeFiles(tempDir(t), { [hostile]: 'a\nb\nc\n', gone: 'old\n', mode: 'x', same: 'x', binary: '\0a', large: 'x' });
    chmodSync(join(site, 'mode'), 0o644);
    await atlas.succeed(['publish', 'site', site], options);
    writeFiles(site, { [hostile]: Buffer.concat([Buffer.from(`\ufeffa\nb\r\n${evil}\u202e\n`), Buffer.from('\xff\nc', 'latin1')]),
      binary: '\0b', large: 'x'.repeat(600_000), ...Object.fromEntries([1, 2, 3, 4, '5 '].map((i) => [`new${i}`, ''])) });
    chmodSync(join(site, 'mode'), 0o755);
    symlinkSync('same', join(site, 'link'));
    await atlas.succeed(['publish', 'site', site, '--exclude', 'gone', '--message', evil], options);
    const numbered = (word) => Array.from({ length: 20_000 }, (_, i) => `${word} ${i}\n`).join('');
    for (const word of ['old', 'new'])
      await atlas.succeed(['publish', 'site-list', join(writeFiles(tempDir(t), { list: numbered(word) }), 'list')], options);
    for (const motd of ['one\n', 'two\n', 'three\n'])
      await atlas.succeed(['publish', 'site-motd', join(writeFiles(tempDir(t), { motd }), 'motd')], options);
    const { token } = await atlas.api('POST', '/tokens',
      { headers, json: { name: 'reader', scopes: ['node:read'], rules: ['configs:read=site*'] } });
    const limited = await browser.newContext({ extraHTTPHeaders: { authorization: `Bearer ${token}` } });
    const reader = await openPage(limited, atlas.url('/#/configurations/site'));
    const card = (name) => reader.getByRole('region', { name, exact: true });
    const lines = (name) => card(name).locator('pre > *').allTextContents();

    await reader.getByRole('link', { name: 'Changes in revision 2' }).press('Enter');
    await reader.getByText('11 paths differ.').waitFor();
    assert.deepEqual(await lines(`${evil}\\xE2\\x80\\xAE`), ['@@ -1,3 +1,5 @@', '-a', '-b', '-c', '+\\u{FEFF}a', '+b\\u{0D}',
      `+${evil}\\u{202E}`, '+\\xFF', '+c', '\\ No newline at end of file']);
    assert.deepEqual(await lines('gone'), ['@@ -1,1 +0,0 @@', '-old']);
    for (const [name, text] of Object.entries({ gone: 'removed', binary: 'Binary files are not', large: 'too large to compare',
      link: 'link to same', mode: 'file 0644, 1 B → file 0755, 1 B', new1: 'added' }))
      await card(name).getByText(text).waitFor();
    await card('mode').getByText('mode changed').waitFor();
    await reader.setViewportSize({ width: 360, height: 700 });
    assert.equal(await overflow(reader), 0);
    await assertAccessible(reader);
    await button('Next', reader).press('Enter');
    await card('new5\\u{20}').waitFor();
    await reader.getByText('Page 2 of 2').waitFor();
    assert.equal(await reader.locator('.diff').count(), 1);

    // The search ends early for a rewritten file, and a new file needs none.
    await reader.goto(atlas.url('/#/configurations/site-list/diff'));
    await card('site-list').getByText('too large to show completely').waitFor();
    assert.deepEqual(await lines('site-list'), []);
    await reader.goto(atlas.url('/#/configurations/site-list/diff/1'));
    await card('site-list').getByText('@@ -0,0 +1,20000 @@').waitFor();

    await reader.goto(atlas.url('/#/configurations/site-motd/diff'));
    await card('site-motd').waitFor();
    assert.deepEqual(await lines('site-motd'), ['@@ -1,1 +1,1 @@', '-two', '+three']);
    await reader.getByLabel('From').press('ArrowDown');
    await card('site-motd').getByText('-one').waitFor();
    assert.equal(new URL(reader.url()).hash, '#/configurations/site-motd/diff/1/3');
    await reader.goto(atlas.url('/#/configurations/site-motd/diff/9'));
    await reader.getByText('No revision has this number.').waitFor();
    assertCalm(reader);

    // A node waits a minute for content before it gives this response.
    await reader.route('**/content?*', (request) => request.fulfill(problem(503, 'config_unavailable', 'no source')), { times: 1 });
    await reader.goto(atlas.url('/#/configurations/site-motd/diff/1'));
    await reader.getByText('Check that a node with this data is online.').waitFor();
    await button('Try again', reader).click();
    await card('site-motd').getByText('+one').waitFor();
    await reader.goto(atlas.url('/#/configurations/nginx/diff'));
    await reader.getByRole('alert').getByText('Ask an admin.').waitFor();
    await limited.close();
    for (const name of ['site', 'site-list', 'site-motd']) await atlas.succeed(['publish', '--delete', name], options);
  });

  await t.test('a signed revision shows its key, and needs that key for a rollback', async () => {
    const ci = newPublisher(t);
    const options = { env: { FIRN_TOKEN: admin, FIRN_SIGNING_KEY: ci.file } };
    for (const text of ['1', '2']) {
      writeFileSync(join(dir, 'site.conf'), text);
      await atlas.succeed(['publish', 'signed', dir], options);
    }
    await goTo(page, 'Configurations');
    await row('Configurations', `signed by ${ci.id} (unverified)`).getByRole('link', { name: 'signed' }).click();
    await row('Revisions', /^2 current .* signed by/).waitFor();
    await button('Roll back to revision 1').click();
    await dialog.getByText('firn publish --rollback signed 1 --sign KEYFILE').waitFor();
    assert.equal(await button('Roll back', dialog).count(), 0);
    await confirm('Cancel');
    await atlas.succeed(['publish', '--delete', 'signed'], options);
  });

  await t.test('a service is registered, and those of other nodes are listed', async () => {
    await goTo(page, 'Services');
    await page.getByText('No services yet').waitFor();
    await button('Register service').click();
    await dialog.getByLabel('Name').fill('vm');
    await dialog.getByLabel('Address').fill('nonsense');
    await button('Register', dialog).click();
    await dialog.getByRole('alert').waitFor();
    await dialog.getByLabel('Address').fill(`unix:${dir}/vm.sock`);
    await confirm('Register');
    await birch.api('PUT', '/services/vm', { json: { address: `unix:${dir}/other.sock` } });
    await row('Services', 'vm 2 of 2 online atlas birch').waitFor();
    await row('Registered on this node', `vm unix:${dir}/vm.sock never`).waitFor();
    await button('Test vm').click();
    await page.getByText('The test of vm failed. The node cannot connect').waitFor();
    await button('Dismiss').last().click();
    await assertUsable();
    await page.getByRole('searchbox', { name: /^Search nodes/ }).fill('NGI');
    await page.getByRole('link', { name: 'nginx Configuration' }).click();
    await row('Revisions', 'fourth').waitFor();
  });

  await t.test('a token gets a scope of the followers, and the audit log names the changes', async () => {
    await page.goto(atlas.url('/#/access/tokens'));
    await button('Create token').click();
    await dialog.getByLabel('Name').fill('web');
    await dialog.getByLabel('Role').selectOption('');
    await dialog.getByLabel('configs:follow').check();
    await button('Create token', dialog).click();
    await confirm('Close');
    await row('Tokens', 'web configs:follow').waitFor();
    await page.goto(atlas.url('/#/access/audit'));
    await row('Audit log', 'admin rolled back the configuration nginx').waitFor();
    await row('Audit log', 'admin registered the service vm').waitFor();
  });

  await t.test('with a password, the command to boot an image mentions the token', async () => {
    await atlas.api('PUT', '/images/os/1', { headers, body: Buffer.alloc(4096, 1) });
    await page.goto(atlas.url('/#/images/os'));
    await page.getByRole('region', { name: 'Boot os:1' }).getByText('--token-file').waitFor();
  });

  await t.test('the DHT is listed as a discovery source', async () => {
    await page.goto(atlas.url('/#/nodes/discovery'));
    await page.locator('.source', { hasText: 'BitTorrent DHT' }).getByText('disabled by discovery.dht.enabled').waitFor();
  });

  await t.test('an operator, and an admin on the page of another node, only read', async () => {
    const readsOnly = async (query, reason) => {
      const other = await openPage(context, atlas.url(`/${query}#/configurations/nginx`));
      for (const name of ['Roll back to revision 1', 'Forget /etc/nginx on birch', 'Delete'])
        assert.match(await button(name, other).getAttribute('aria-description'), reason);
      await other.getByRole('link', { name: 'Changes in revision 4' }).click();
      await other.locator('ins', { hasText: '+fourth' }).waitFor();
      await goTo(other, 'Services');
      await other.getByRole('row', { name: /^vm/ }).waitFor();
      assert.match(await button('Register service', other).getAttribute('aria-description'), reason);
      assert.equal(await other.getByText('unix:').count(), 0);
      assertCalm(other);
      await other.close();
    };
    await until('birch has the revisions', async () => (await birch.api('GET', '/configs')).items[0]?.revision === 4);
    await readsOnly('?node=birch', /own dashboard/);
    await context.setExtraHTTPHeaders({ authorization: `Bearer ${operator}` });
    await readsOnly('', /admin role/);
    await context.setExtraHTTPHeaders({});
  });

  await t.test('the log and audit lines of a dead node stay readable, also after its removal', async () => {
    await birch.api('POST', '/tokens', { json: { name: 'last-token', scopes: ['viewer'] } });
    await birch.call('GET', '/api/v1/blobs/last-words');
    const held = async (path) => JSON.stringify((await atlas.api('GET', `${path}?node=birch`, { headers })).items);
    await until('atlas holds the lines', async () =>
      (await held('/logs')).includes('last-words') && (await held('/audit')).includes('last-token'));
    const { revision } = await atlas.api('GET', '/configs/nginx', { headers });
    await until('the follower on birch has applied the current revision', async () => {
      await report(birch, { revision });
      return (await atlas.api('GET', '/configs/nginx/followers', { headers })).items
        .some((it) => it.node === birch.id && it.state === 'applied');
    });
    await birch.stop();
    await page.goto(atlas.url('/#/services'));
    await row('Services', 'vm 1 of 2 online birch (offline) atlas').waitFor({ timeout: 60_000 });
    await page.goto(atlas.url('/#/configurations/nginx'));
    await row('Followers', /birch.*applied node offline/).waitFor();
    await page.goto(atlas.url('/#/services'));

    const lastWords = page.locator('.log li', { hasText: 'last-words' }).first().getByText('birch', { exact: true });
    await page.goto(atlas.url(`/#/nodes/${birch.id}`));
    await page.getByRole('link', { name: 'Log', exact: true }).click();
    await page.getByText(/The last line that birch shipped is from .*\. Log holders: atlas\./).waitFor();
    await lastWords.waitFor();
    await assertUsable();
    await page.goto(atlas.url('/#/access/audit'));
    await page.getByLabel('Node', { exact: true }).selectOption('birch');
    await row('Audit log', 'created the token last-token').waitFor();

    await page.goto(atlas.url('/#/nodes'));
    await page.locator(`tr[data-id="${atlas.id}"]`).getByRole('button', { name: /^More/ }).click();
    await page.getByRole('menuitem', { name: 'Leave cluster…' }).click();
    await dialog.locator('.problem', { hasText: 'Without atlas, the cluster loses:' })
      .getByRole('listitem').filter({ hasText: /configuration nginx/ }).first().waitFor();
    await confirm('Cancel');

    await atlas.api('DELETE', `/cluster/members/${birch.id}?force=true`, { headers });
    await goTo(page, 'Logs');
    await page.getByRole('option', { name: 'birch' }).waitFor({ state: 'detached' });
    await page.getByLabel('Node', { exact: true }).selectOption('A removed node…');
    await dialog.getByLabel('Name or id').fill('birch');
    await confirm('Show log');
    await lastWords.waitFor();
  });

  await t.test('a follower is forgotten, a configuration deleted, and a service unregistered', async () => {
    await page.goto(atlas.url('/#/configurations/nginx'));
    await button('Forget /etc/nginx on atlas').click();
    await confirm('Forget');
    await row('Followers', 'atlas').waitFor({ state: 'detached' });
    await report(atlas, { path: '/etc/running', revision: 1 });
    await row('Followers', '/etc/running').waitFor();
    await button('Delete').click();
    await dialog.getByText(/nginx is in use on .*atlas/).waitFor();
    await confirm('Delete');
    await page.getByText('No configurations yet').waitFor();
    await page.goBack();
    await page.getByText('No configuration has this name').waitFor();
    await goTo(page, 'Services');
    await button('Unregister vm').click();
    await confirm('Unregister');
    await page.getByText('No services yet').waitFor();
    // The browser itself reports each refused request.
    assert.deepEqual(page.complaints.filter((it) => !/status of \d+ /.test(it)), []);
  });
});
