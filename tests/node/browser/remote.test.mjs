// An administrator's first session from a workstation: two new hosts with Avahi, HTTPS, the first password,
// and the commands that the page offers, each of which runs in a shell on the workstation.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

import { assertAccessible, goTo, missing, openBrowser, openContext, press, screenshot } from '../lib/browser.mjs';
import { program } from '../lib/cli.mjs';
import { noise } from '../lib/content.mjs';
import { Deployment, hostsMissing, PASSWORD } from '../lib/deployment.mjs';
import { netnsMissing } from '../lib/netns.mjs';
import { tempDir } from '../lib/scope.mjs';
import { STEP_MS, until, untilEqual } from '../lib/wait.mjs';

test('a first session from a workstation', { skip: missing || hostsMissing || netnsMissing({ avahi: true }) }, async (t) => {
  const site = await Deployment.empty(t, { discovery: ['mdns'] });
  const [atlas, birch] = [await site.startNode('atlas'), await site.startNode('birch')];
  // A node that has a token may listen for other hosts before it has a password.
  await atlas.quiet('token', 'new', 'prometheus', '--scope', 'metrics:read');
  await atlas.stop();
  await atlas.restart({ address: '0.0.0.0:8420' });

  const context = await openContext(t, await openBrowser(t),
    { ignoreHTTPSErrors: true, viewport: { width: 1440, height: 860 }, permissions: ['clipboard-read', 'clipboard-write'] });
  const page = await context.newPage();
  page.setDefaultTimeout(STEP_MS);
  page.on('pageerror', assert.ifError);
  const dialog = page.getByRole('dialog');
  const shows = (locator, hasText) => locator.filter({ hasText }).first().waitFor();

  const cwd = tempDir(t);
  const env = { PATH: `${dirname(resolve(program))}:${process.env.PATH}`, HOME: cwd };
  const shell = async (command, input = '') => {
    const running = promisify(execFile)('sh', ['-c', command], { cwd, env, timeout: STEP_MS });
    running.child.stdin.on('error', () => {}).end(input); // the command need not read it
    return (await running).stdout;
  };
  /** Copies the command in `box` with its button, and returns the clipboard. */
  const copied = async (box) => {
    await box.getByRole('button', { name: /^Copy/ }).click();
    const shown = await box.locator('code').textContent();
    await until('the command is in the clipboard', async () => await page.evaluate(() => navigator.clipboard.readText()) === shown);
    return shown;
  };

  await t.test('the code in the log sets the first password over HTTPS', async () => {
    const [, code] = await until('the log has a code', () => /enter the code (\S+)/.exec(atlas.log));
    await page.goto(atlas.remoteUrl);
    await page.getByText('To set the password of admin, enter the code from the node’s log, or run sudo firn passwd').waitFor();
    await page.getByLabel('Code from the log').fill(` ${code} `);
    await page.getByLabel('New password').fill(PASSWORD);
    await page.getByLabel('Repeat the password').fill('a typing error');
    await press(page, 'Set the password');
    await page.getByText('The passwords do not match.').waitFor();
    await assertAccessible(page);
    await screenshot(page, 'remote-first-password');
    await page.getByLabel('Repeat the password').fill(PASSWORD);
    await press(page, 'Set the password');
    await page.getByRole('button', { name: 'Logged in as admin' }).waitFor();
    assert.deepEqual((await context.cookies()).map(({ secure, httpOnly }) => ({ secure, httpOnly })), [{ secure: true, httpOnly: true }]);
  });

  await t.test('a node that Avahi has found appears without a reload, and joins a new cluster', async () => {
    await page.getByText('This is the only node').waitFor();
    for (const { ns } of [atlas, birch]) {
      await ns.startBus();
      await ns.startAvahi();
    }
    await shows(page.locator(`.map [data-id="${birch.id}"]`), /birch.*found by Avahi/);
    await screenshot(page, 'remote-avahi');
    await goTo(page, 'Nodes');
    await page.getByRole('link', { name: 'Discovery' }).click();
    const source = page.locator('.source[data-name=mdns]');
    await source.getByText('sees 1 node').click();
    await shows(source.getByRole('listitem'), new RegExp(`birch.*${birch.ns.address}:8421`));
    await source.scrollIntoViewIfNeeded();
    await assertAccessible(page);
    await screenshot(page, 'remote-discovery');

    await press(page, 'Create cluster');
    await press(dialog, 'Create');
    await press(dialog, 'Create invitation');
    await birch.succeed((await copied(dialog.locator('.command'))).split(' ').slice(1));
    await shows(dialog, 'birch has joined');
    await press(dialog, 'Close');
    await screenshot(page, 'remote-joined');
  });

  await t.test('the commands of the dialogs add, promote and roll back a signed image', async () => {
    const runSigned = async () => {
      await shell((await copied(dialog.locator('.command', { hasText: 'KEYFILE' }))).replace('KEYFILE', site.publisher.file));
      await press(dialog, 'Cancel');
    };
    const chooseDisk = async (version) => {
      writeFileSync(join(cwd, 'web.raw'), noise(100_000 * version));
      await dialog.getByLabel('File', { exact: true }).setInputFiles(join(cwd, 'web.raw'));
      await dialog.getByLabel('Version').fill(version);
      await dialog.getByText(`firn images add web:${version} `).waitFor();
    };
    await goTo(page, 'Images');
    await press(page, 'Add image');
    await chooseDisk('1');
    await assert.rejects(runSigned(), { stderr: /firn login/ });
    await dialog.getByText('If the command asks for a login').click();
    await assertAccessible(page);
    await screenshot(page, 'remote-signed-add');
    await shell(await copied(dialog.locator('details .command')), `${PASSWORD}\n`);
    await runSigned();

    await page.getByRole('link', { name: 'web', exact: true }).click();
    await page.getByText(`(${site.publisher.id}, trusted by this node)`).first().waitFor();
    await press(page, 'Add version');
    await chooseDisk('2');
    await runSigned();
    for (const version of ['1', '2']) {
      await press(page, `Promote ${version}`);
      await dialog.getByLabel('Channel').fill('stable');
      await runSigned();
      await page.getByText(`stable → ${version}`).first().waitFor();
    }
    await press(page, 'Roll back stable');
    await dialog.getByText('KEYFILE').waitFor();
    await screenshot(page, 'remote-signed-rollback');
    await runSigned();
    await page.getByText('stable → 1').first().waitFor();
    await untilEqual(async () => (await birch.api('GET', '/images/web/stable')).version, '1');
    await screenshot(page, 'remote-signed');
  });

  await t.test('the explorer’s command for another member pins the key of the serving node', async () => {
    const request = page.locator('.request > .command', { hasText: '--pinnedpubkey' });
    await page.goto(`${atlas.remoteUrl}/?node=birch#/api/getNode`);
    await page.locator('summary', { hasText: 'FIRN_TOKEN' }).click();
    const [, , ...words] = (await page.getByText(/^sudo firn token new/).textContent()).split(' ');
    env.FIRN_TOKEN = await atlas.quiet(...words);
    const command = await copied(request);
    await screenshot(page, 'remote-explorer');
    assert.equal(JSON.parse(await shell(command)).id, birch.id);
    await assert.rejects(shell(command.replace(/sha256\/\/[^\s']+/, `sha256//${'A'.repeat(43)}=`)), { code: 90 });

    await birch.stop();
    await page.reload();
    assert.equal(await copied(request), command, 'the same while that member is offline');
  });
});
