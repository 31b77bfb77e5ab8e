// The page Access, with a real node.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { dirname } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

import { sentenceOf } from '../../../web/src/lib/audit.js';
import { assertAccessible, assertCalm, goTo, missing, openBrowser, openContext, openPage } from '../lib/browser.mjs';
import { startNode } from '../lib/cluster.mjs';
import { PAGE, PASSWORD, setPassword } from '../lib/login.mjs';
import { until } from '../lib/wait.mjs';

const evil = '<b>ci</b> & co/1';

test('audit lines become sentences with names', () => {
  const [file, node] = ['aa', 'bb'].map((it) => it.repeat(32));
  const nameOf = (id) => ({ [file]: 'photos', [node]: 'birch' })[id];
  const anna = (action, path, more) =>
    ({ by: 'user', name: 'anna', action, target: `/api/v1/${path}`, status: 200, ...more });
  for (const [line, sentence] of [
    [anna('addBlob', 'blobs?name=a & b?.txt&keep=cache'), 'anna added a & b?.txt'],
    [anna('addBlob', 'blobs'), 'anna added a file'],
    [anna('putFile', `files/models/a+b.bin?hash=${file}`), 'anna wrote the file models/a+b.bin'],
    [anna('deleteFile', 'files/models/a.bin'), 'anna deleted the file models/a.bin'],
    [anna('deleteBlob', `blobs/${file}`, { object: 'old.txt' }), 'anna deleted old.txt'],
    [anna('withdrawTicket', `access/tickets/${file}`), 'anna revoked the share of photos'],
    [anna('putImage', 'images/debian/12?os=linux'), 'anna published the image debian:12'],
    [anna('importImage', 'images/deb/1.1/import'), 'anna started to import the image deb:1.1'],
    [anna('putImage', 'images/deb/stable', { change: 'version=1.1+b' }), 'anna pointed the channel deb:stable to version 1.1+b'],
    [anna('postToNode', `nodes/${node}/api/v1/transfers`, { method: 'POST' }), 'anna sent a file to birch'],
    [anna('putToNode', `nodes/${node}/api/v1/tags/$`, { method: 'PUT' }), 'anna sent birch the request PUT /api/v1/tags/$'],
    [anna('putUser', 'users/vera', { change: 'new password role=viewer' }), 'anna added the user vera as viewer'],
    [anna('putUser', 'users/vera', { change: 'role=admin' }), 'anna changed the role of vera to admin'],
    [anna('putUser', 'users/vera', { change: 'password' }), 'anna set the password of vera'],
    [anna('putUser', 'users/vera', { change: 'cluster password' }), 'anna set the password of vera for the cluster'],
    [anna('enableRemote', 'remote', { change: 'cluster enabled=false' }), 'anna disabled remote access for the cluster'],
    [anna('redeemLoginLink', 'session/owner'), 'anna logged in with a login link'],
    [anna('putKey', 'cluster/kv/app/$&'), 'anna set the key app/$&'],
    [anna('putDocValue', 'docs/notes/entries/a/b'), 'anna set the key a/b in notes'],
    [anna('putDocValue', 'docs/notes/entries/w7wvw7YgPyMl?enc=base64url'), 'anna set the key ü/ö ?#% in notes'],
    [anna('putDocValue', 'docs/notes/entries/!?enc=base64url', { status: 400 }), 'anna tried to set the key ! in notes'],
    [anna('startDrain', `cluster/members/${node}/drain`), 'anna drained birch'],
    [anna('addToken', 'tokens', { status: 403 }), 'anna tried to create a token'],
    [anna('listUsers', 'users', { status: 403 }), 'anna tried to read the users'],
    [anna('pruneStorage', 'storage/prune', { by: 'member', address: node }), 'anna on birch pruned storage'],
    [{ by: 'peer', name: node, action: 'readBlob', target: file, status: 403 }, 'birch tried to read photos'],
    [{ action: 'login', target: '/api/v1/session', status: 401 }, 'An unknown client tried to log in'],
    [{ action: 'login', target: '/api/v1/session', object: 'vera', change: 'password' }, 'vera changed their password'],
    [{ action: 'login', target: '/api/v1/session', status: 401, change: 'password' }, 'An unknown client tried to change a password'],
    [anna('changeSharedSettings', 'cluster/settings', { object: `id=${node}`, change: 'images.grace log.level=warn' }),
      'anna set images.grace=(default) log.level=warn for birch'],
    [anna('changeSharedSettings', 'cluster/settings', { object: 'rack=a', change: 'log.level' }), 'anna reset log.level for nodes with rack=a'],
    [{ by: 'token', name: 'ci', status: 403, count: 7 }, 'Token ci made 7 more refused requests'],
  ]) assert.equal(sentenceOf(line, nameOf), sentence);
});

test('the page Access', { skip: missing }, async (t) => {
  const node = await startNode(t, { name: 'atlas' });
  await node.api('POST', '/cluster');
  const context = await (await openBrowser(t)).newContext(
    { permissions: ['clipboard-read', 'clipboard-write'] });
  const page = await openPage(context, node.url('/#/access'));
  const button = (name) => page.getByRole('button', { name, exact: true });
  const dialog = page.locator('dialog');
  const confirm = async (name) => {
    await dialog.getByRole('button', { name, exact: true }).click();
    await dialog.waitFor({ state: 'detached' });
  };
  const row = (hasText) => page.locator('tbody tr', { hasText });
  const tab = (name) => page.locator('.tabs').getByRole('link', { name }).click();
  const choose = async (user, name) => {
    await button(`More for ${user}`).click();
    await page.getByRole('menuitem', { name }).click();
  };
  const api = async (method, path, data) => {
    const response = await context.request.fetch(node.url(`/api/v1${path}`), { method, data, headers: PAGE });
    assert.ok(response.ok(), await response.text());
    return response.json().catch(() => null);
  };
  const statusOf = async (path, init) => (await fetch(node.url(`/api/v1${path}`), init)).status;
  const logIn = (user, password) => statusOf('/session', {
    method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ user, password }) });

  await t.test('without a password, only the owner can add a user', async () => {
    await page.getByText('No users yet').waitFor();
    assert.match(await button('Add user').getAttribute('aria-description'), /sudo firn dashboard/);
    await page.getByText('sudo firn passwd').waitFor();
    const link = await node.cli(['dashboard'], { env: { FIRN_DATA_DIR: node.dir } });
    await page.goto('about:blank');
    await page.goto(link.out.trim());
    await page.waitForSelector('.pill.good'); // the page starts only after it has reloaded itself
    await goTo(page, 'Access');
    await page.locator('button:not([aria-disabled])', { hasText: 'Add user' }).waitFor();
    assertCalm(page);
  });

  await page.goto('about:blank');
  await setPassword(node);
  await api('POST', '/session', { password: PASSWORD });
  await page.goto(node.url('/#/access'));

  await t.test('a user is added, gets another role and password, and is removed', async () => {
    await button('Add user').click();
    await page.getByLabel('User name').fill('admin');
    await page.getByLabel('New password').fill('first password');
    await page.keyboard.press('Enter');
    await dialog.getByText('The user admin already exists.').waitFor();
    await page.getByLabel('User name').fill('anna');
    await confirm('Add user');
    await row(/anna.*Viewer/).waitFor();
    await choose('anna', 'Change role…');
    await dialog.getByLabel('Role').selectOption('operator');
    await confirm('Change role');
    await row(/anna.*Operator/).waitFor();
    await choose('anna', 'Set password…');
    await page.getByLabel('New password').fill('second password');
    await confirm('Set password');
    assert.equal(await logIn('anna', 'second password'), 200);
    assert.deepEqual(await page.evaluate(async () =>
      (await (await fetch('api/v1/audit?action=putUser&target=anna')).json()).items.map((line) => line.change)),
    ['password', 'role=operator', 'new password role=viewer']);
    await assertAccessible(page);
    await choose('anna', 'Remove…');
    await confirm('Remove user');
    await row('anna').waitFor({ state: 'detached' });
    await button('More for admin').click();
    assert.match(await page.getByRole('menuitem', { name: 'Remove…' }).getAttribute('aria-description'),
      /only admin/);
    await page.keyboard.press('Escape');
  });

  await t.test('a token is shown once, with a command that works until the token is revoked', async () => {
    await tab('Tokens');
    await button('Create token').click();
    await dialog.getByLabel('Name').fill(evil);
    await dialog.getByLabel('Expires after').selectOption({ label: '1 day' });
    await dialog.getByRole('button', { name: 'Create token' }).click();
    await button('Copy token').click();
    const token = await until('the token is copied', () => page.evaluate(() => navigator.clipboard.readText()));
    const command = await dialog.locator('code').last().innerText();
    const { stdout } = await promisify(execFile)('sh', ['-c', command],
      { env: { PATH: `${dirname(process.env.FIRN)}:${process.env.PATH}`, HOME: node.dir } });
    assert.match(stdout, /atlas/);
    await confirm('Close');
    await row(evil).getByText('viewer').waitFor();
    const [{ created, expires }] = (await api('GET', '/tokens')).items;
    assert.equal(Math.round((Date.parse(expires) - Date.parse(created)) / 3_600_000), 24);
    assert.ok(!(await page.content()).includes(token));
    await button(`Revoke ${evil}`).click();
    await confirm('Revoke token');
    assert.equal(await statusOf('/node', { headers: { authorization: `Bearer ${token}` } }), 401);
  });

  await t.test('a token gets the selected scopes', async () => {
    await button('Create token').click();
    await dialog.getByLabel('Name').fill('prometheus');
    await dialog.getByLabel('Role').selectOption('');
    await dialog.getByLabel('metrics:read').check();
    await assertAccessible(page);
    await page.keyboard.press('Enter');
    await dialog.getByText(/^curl .*\/metrics$/).waitFor();
    await confirm('Close');
    await row('prometheus').getByText('metrics:read', { exact: true }).waitFor();
  });

  await t.test('a token with a rule gets no role, unless one was chosen', async () => {
    for (const [name, role, access] of [['ci', null, 'images:write=ci-*'], ['reader', 'viewer', 'viewer, images:write=ci-*']]) {
      await button('Create token').click();
      await dialog.getByLabel('Name').fill(name);
      if (role) await dialog.getByLabel('Role').selectOption(role);
      await dialog.getByLabel('Rules', { exact: true }).fill('images:write=ci-*');
      await dialog.getByRole('button', { name: 'Create token' }).click();
      await button('Copy token').waitFor();
      await confirm('Close');
      await row(name).getByText(access, { exact: true }).waitFor();
    }
  });

  await t.test('an invitation is listed and revoked', async () => {
    await api('POST', '/cluster/invitations', { reusable: true });
    await tab('Invitations');
    await row(/Any number of nodes.*atlas/).getByRole('button', { name: 'Revoke' }).click();
    await confirm('Revoke invitation');
    await page.getByText('No invitations').waitFor();
    assert.deepEqual((await api('GET', '/cluster/invitations')).items, []);
  });

  await t.test('a share is listed by name and revoked, and the access rule is changed', async () => {
    const { hash } = await api('POST', '/blobs?name=report.pdf', Buffer.from('a report'));
    await api('GET', `/blobs/${hash}/ticket?named=true`);
    await tab('Shares');
    await button('Revoke report.pdf').click();
    await confirm('Revoke share');
    await page.getByText('Nothing is shared').waitFor();
    await page.getByText('Only members of the cluster').waitFor();
    await button('Change…').click();
    await dialog.getByLabel('Who may read without a share').selectOption('list');
    await dialog.getByLabel('Ids of other nodes').fill(node.id);
    await confirm('Save');
    await page.getByText('Only atlas').waitFor();
    const { peers, tickets } = await api('GET', '/access');
    assert.deepEqual([peers, tickets], [[node.id], []]);
  });

  await t.test('the audit log is in sentences, with filters and pages', async () => {
    await tab('Audit log');
    for (const sentence of [`admin created the token ${evil}`, 'admin removed the user anna', 'anna logged in',
      'admin shared report.pdf', 'admin revoked the share of report.pdf', 'admin changed who may read'])
      await row(sentence).waitFor();
    assert.equal(await page.locator('main b').count(), 0);
    await assertAccessible(page);
    for (let i = 0; i < 55; i++) await api('PUT', `/docs/metadata/entries/many-${i}`, Buffer.from('x'));
    await Promise.all([page.waitForResponse(/target=many-/), page.getByLabel('File, image or key').fill('many-')]);
    await row('admin set the key many-54 in metadata').waitFor();
    await button('Next').click();
    await until('the second page is shown', async () => await page.locator('tbody tr').count() === 5);
    assertCalm(page);
  });

  await t.test('a user with a rule is limited, and no page sends a request that must fail', async () => {
    await tab('Users');
    await button('Add user').click();
    await page.getByLabel('User name').fill('lena');
    await dialog.getByLabel('Rules', { exact: true }).fill('images:write=ci-* docs:read=ci/*');
    await page.getByLabel('New password').fill(PASSWORD);
    await confirm('Add user');
    await row(/lena.*Limited/).waitFor();

    const own = await openContext(t, context.browser());
    await own.request.post(node.url('/api/v1/session'), { data: { user: 'lena', password: PASSWORD }, headers: PAGE });
    const limited = await openPage(own, node.url('/'));
    await limited.getByText('You cannot see the transfers').waitFor();
    for (const [name, text] of [['images', 'No images yet'], ['files', 'You cannot see the files'],
      ['keys', 'No keys yet'], ['docs', 'You cannot see the documents'], ['transfers', 'You cannot see the transfers'],
      ['configurations', 'You cannot see the configurations']]) {
      await limited.goto(node.url(`/#/${name}`));
      await limited.getByText(text).waitFor();
    }
    assertCalm(limited);
    await limited.close();
  });

  await t.test('a viewer sees the shares, and why the rest is unavailable', async () => {
    await api('PUT', '/users/vera', { password: PASSWORD });
    await page.goto('about:blank');
    await api('POST', '/session', { user: 'vera', password: PASSWORD });
    await page.goto(node.url('/#/access'));
    await page.getByText('Nothing is shared').waitFor();
    assert.match(await button('Change…').getAttribute('aria-description'), /admin role/);
    for (const name of ['Users', 'Tokens', 'Invitations', 'Audit log']) {
      await tab(name);
      await page.getByText(`You cannot see the ${name}`).waitFor();
    }
    assertCalm(page);
  });
});

test('the page creates and changes users and tokens of the cluster', { skip: missing }, async (t) => {
  const node = await startNode(t);
  await node.api('POST', '/cluster');
  await node.succeed(['passwd', '--cluster'], { env: { FIRN_DATA_DIR: node.dir }, input: `${PASSWORD}\n` });
  const context = await (await openBrowser(t)).newContext();
  await context.request.post(node.url('/api/v1/session'), { data: { password: PASSWORD } });
  const page = await openPage(context, node.url('/#/access'));
  const press = (name, within = page) => within.getByRole('button', { name, exact: true }).click();
  const dialog = page.locator('dialog');
  const untilRow = (hasText) => page.locator('tbody tr', { hasText }).waitFor();

  await press('Add user');
  await dialog.getByLabel('User name').fill('anna');
  await dialog.getByLabel('New password').fill(PASSWORD);
  assert.ok(await dialog.getByLabel('Valid on all').isChecked());
  await press('Add user', dialog);
  await press('More for anna');
  await page.getByRole('menuitem', { name: 'Change role…' }).click();
  await dialog.getByLabel('Role').selectOption('operator');
  await press('Change role', dialog);
  await untilRow(/anna\s*cluster.*Operator/);

  await page.locator('.tabs').getByRole('link', { name: 'Tokens' }).click();
  await press('Create token');
  await dialog.getByLabel('Name').fill('ci');
  await press('Create token', dialog);
  await dialog.getByText(/FIRN_TOKEN=firn_cluster_/).waitFor();
  await untilRow(/ci\s*cluster.*admin.*in (29|30) d/);
  await page.keyboard.press('Escape');
  await press('Renew ci');
  await press('Renew', dialog);
  await untilRow(/ci\s*cluster.*in 36\d d/);

  await node.succeed(['passwd', 'anna', '--cluster', '--role', 'admin'], { env: { FIRN_DATA_DIR: node.dir }, input: `${PASSWORD}\n` });
  const login = await node.api('POST', '/session', { json: { user: 'anna', password: PASSWORD, machine: 'pc' } });
  const token = (await node.succeed(['token', 'new', 'laptop'], { env: { FIRN_TOKEN: login.token } })).out.trim();
  await page.locator('.tabs').getByRole('link', { name: 'Users' }).click();
  await press('More for anna');
  await page.getByRole('menuitem', { name: 'Remove…' }).click();
  await dialog.getByText('token laptop on').waitFor();
  assert.match(await dialog.innerText(), /which will be revoked:\s+token laptop on/);
  assert.equal(await dialog.getByRole('checkbox').count(), 0);
  await press('Remove user', dialog);
  await dialog.waitFor({ state: 'hidden' });
  assert.equal((await node.call('GET', '/api/v1/node', { headers: { authorization: `Bearer ${token}` } })).status, 401);
  assertCalm(page);
});
