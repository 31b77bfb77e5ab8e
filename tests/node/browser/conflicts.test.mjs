// Every dialog of the dashboard that changes something is confirmed after its item has changed. None may overwrite that
// change silently. lib/page_dialogs.mjs has a row for each dialog.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';

import { assertAccessible, missing, openBrowser, openContext, overflow, press } from '../lib/browser.mjs';
import { formCluster, startNode, untilVoters } from '../lib/cluster.mjs';
import { configHelpers } from '../lib/configs.mjs';
import { findDialogs, titlePattern } from '../lib/dialog_sources.mjs';
import { dialogs, harmless } from '../lib/page_dialogs.mjs';
import { STEP_MS, untilEqual } from '../lib/wait.mjs';

const isChange = (request) => (request.method() === 'GET' ? /ticket.*expires=/.test(request.url()) : !request.url().includes('dry_run'));

/** The name of a row without its variant. */
const dialogOf = (name) => name.split(' # ')[0];

test('each dialog has a row', () => {
  const [rows, found] = [Object.keys({ ...dialogs, ...harmless }).map(dialogOf), findDialogs()];
  assert.deepEqual(found.filter((it, i) => !rows.includes(it) || it === found[i - 1]), [], 'these dialogs need a row, and a title of their own');
  assert.deepEqual(rows.filter((it) => !found.includes(it)), [], 'these rows have no dialog');
});

test('a dialog whose item has changed', { skip: missing }, async (t) => {
  const node = await startNode(t, { name: 'atlas' });
  await formCluster([node]);
  await untilVoters([node], 1);
  // The rows of users set passwords, after which every request needs a login.
  const login = { authorization: `Bearer ${await node.untilOwnerToken()}` };
  const call = node.call.bind(node);
  node.call = (method, path, options) => call(method, path, { ...options, headers: { ...login, ...options?.headers } });
  const context = await openContext(t, await openBrowser(t));
  const page = await context.newPage();
  page.setDefaultTimeout(STEP_MS);
  const exceptions = [];
  page.on('pageerror', (error) => exceptions.push(error.stack));
  page.on('dialog', (it) => it.accept()); // leaves an editor with unsaved changes
  const dialog = page.locator('dialog[open]');
  const submit = dialog.locator('[type=submit]');
  const input = () => dialog.locator('input:not([type=hidden]), select, textarea').evaluateAll((all) => all.map((it) => [it.value, it.checked]));
  let count = 0;

  /** Prepares a new item, and fills in its dialog. */
  async function open(scope, title) {
    const row = await dialogs[title]({ t: scope, node, name: `item${++count}x`, publish: configHelpers(t).put });
    await page.unrouteAll();
    const server = row.node ?? node;
    await page.setExtraHTTPHeaders({ authorization: `Bearer ${await server.untilOwnerToken()}` });
    await page.goto('about:blank'); // another fragment alone would keep the page's state
    await page.goto(server.url(`/#/${row.at}`));
    for (const step of row.steps) {
      const within = await dialog.count() ? dialog : page;
      const options = { name: step, exact: true };
      if (step.constructor !== Object) {
        await within.getByRole('button', options).or(within.getByRole('menuitem', options)).first().click();
        continue;
      }
      for (const [label, value] of Object.entries(step)) {
        const method = Array.isArray(value) ? 'selectOption' : { string: 'fill', boolean: 'setChecked', object: 'setInputFiles' }[typeof value];
        await dialog.getByLabel(label, { exact: typeof value !== 'boolean' })[method](value);
      }
    }
    assert.match(await dialog.getByRole('heading', { level: 2 }).innerText(), titlePattern(dialogOf(title)));
    await dialog.locator('.not-ready').waitFor({ state: 'detached' });
    return row;
  }

  /** Holds the page's next change until `meanwhile` has run. */
  async function holdChange(meanwhile) {
    let isFirst = true;
    await page.route('**/api/v1/**', async (route) => {
      if (isFirst && isChange(route.request())) {
        isFirst = false;
        await meanwhile();
      }
      await route.fallback();
    });
  }

  /** Confirms the dialog, which must keep the other change and the input. If `isLate`, that change overtakes the request. */
  async function confirmTooLate(row, isLate) {
    const typed = await input();
    let theirs;
    const alter = async () => {
      await row.alter();
      theirs = await row.state();
    };
    await (isLate ? holdChange(alter) : alter());
    await submit.click();
    await page.waitForFunction(() => !document.querySelector('dialog[open]') || document.querySelector('dialog .form-error'));
    assert.deepEqual(await row.state(), theirs, 'the other change was overwritten');
    assert.equal(await dialog.count(), 1, 'the dialog has closed without a word');
    assert.deepEqual(await input(), typed);
    if (row.refusal) {
      assert.match(await dialog.locator('.form-error').innerText(), row.refusal);
    } else {
      const [before, now] = await dialog.locator('.conflict dd').allInnerTexts();
      assert.match(before, row.before);
      assert.match(now, row.now);
      assert.notEqual(before, now);
    }
    return theirs;
  }

  async function check(scope, title) {
    let row = await open(scope, title);
    if ('both' in row) {
      await row.alter();
      await Promise.all([page.waitForResponse((it) => isChange(it.request())), submit.click()]);
      await untilEqual(row.state, row.both);
      return;
    }
    const theirs = await confirmTooLate(row, false);
    if (process.env.SCREENSHOTS) await page.screenshot({ path: join(process.env.SCREENSHOTS, `${title}.png`.replace(/[^\w.]+/g, '-')) });
    await press(dialog, row.refusal ? 'Cancel' : 'Leave it as it is');
    await dialog.waitFor({ state: 'detached' });
    assert.deepEqual(await row.state(), theirs);
    if (row.refusal) return;

    row = await open(scope, title);
    assert.notDeepEqual(await confirmTooLate(row, !row.unchecked), row.mine);
    assert.match(await submit.innerText(), /anyway$|^Replace it$/);
    await submit.click();
    await dialog.waitFor({ state: 'detached' });
    await untilEqual(row.state, row.mine);
  }

  for (const title of Object.keys(dialogs).filter((it) => new RegExp(process.env.DIALOGS ?? '').test(it))) {
    await t.test(title, async (tt) => {
      await check(tt, title);
      assert.deepEqual(exceptions.splice(0), []);
    });
  }

  await t.test('a choice covers only the state that was shown, and needs a deliberate press', async () => {
    const row = await open(t, 'services: Register a service');
    await row.alter();
    await dialog.getByLabel('Address').press('Enter');
    await dialog.locator('.conflict').waitFor();
    const theirs = await row.state();
    await page.keyboard.press('Enter');
    await submit.dispatchEvent('click', { detail: 2 });
    await assertAccessible(page);
    await page.setViewportSize({ width: 360, height: 740 });
    assert.equal(await overflow(page), 0);
    assert.equal(await row.state(), theirs);

    await row.alter('third');
    await press(dialog, 'Replace it');
    await dialog.locator('.conflict', { hasText: /Before.*theirs.*Now.*third/ }).waitFor();
    assert.match(await row.state(), /third/);

    await dialog.getByLabel('Name').fill('another');
    await press(dialog, 'Register');
    await dialog.waitFor({ state: 'detached' });
    assert.match(await row.state(), /third/);
  });

  await t.test('text that is typed during a slow save stays', async () => {
    const row = await open(t, 'rollouts: Rollout of *');
    const field = dialog.getByLabel('Labels of the targets');
    await holdChange(() => field.fill('role=later'));
    await submit.click();
    await dialog.getByText('The change was made without your latest input.').waitFor();
    assert.deepEqual([await row.state(), await field.inputValue()], [row.mine, 'role=later']);
  });
});
