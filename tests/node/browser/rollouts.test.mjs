// Rollouts of an image and of a configuration in the dashboard, from another host and with a login.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { assertAccessible, assertCalm, choose, missing, openBrowser, openContext, openPage, overflow, press }
  from '../lib/browser.mjs';
import { configHelpers } from '../lib/configs.mjs';
import { Deployment, PASSWORD } from '../lib/deployment.mjs';
import { tempDir } from '../lib/scope.mjs';
import { newPublisher } from '../lib/signing.mjs';
import { until } from '../lib/wait.mjs';

const shows = (locator, pattern) => until(`the page shows ${pattern}`, async () =>
  pattern.test((await locator.allInnerTexts()).join(' ').replace(/\s+/g, ' ')));

test('rollouts', { skip: missing }, async (t) => {
  // The dashboard cannot sign its rollbacks, so only the image "late" needs a signature.
  const publisher = newPublisher(t);
  const site = await Deployment.start(t, { publisher, args: [`--trust.publishers=${publisher.entry('late')}`],
    consumers: ['fast', 'slow'], nodes: { slow: { args: ['--node.labels=role=spare'] } } });
  const { members: [atlas], consumers: [fast, slow] } = site;
  const dir = tempDir(t);
  for (const version of ['1', '2', '3']) {
    writeFileSync(join(dir, version), randomBytes(version === '1' ? 1000 : 4_000_000));
    await atlas.quiet('images', 'add', `web:${version}`, join(dir, version));
  }
  await atlas.quiet('images', 'promote', 'web:1', 'stable');

  const context = await openContext(t, await openBrowser(t), { viewport: { width: 1280, height: 900 }, ignoreHTTPSErrors: true });
  const page = await openPage(context, `${atlas.remoteUrl}/#/nodes/${slow.id}`, PASSWORD);
  const open = (address) => page.goto(`${atlas.remoteUrl}/#/${address}`);
  const card = page.getByRole('region', { name: /^Rollout of/ });
  const dialog = page.getByRole('dialog').and(page.locator('dialog'));
  const mapShows = ({ id }, hasText) => page.locator(`.map [data-id="${id}"]`, { hasText }).waitFor();
  const confirm = async (name) => {
    await press(dialog, name);
    await dialog.waitFor({ state: 'detached' });
  };
  const assertFits = async (name) => {
    for (const width of [360, 1280]) {
      await page.setViewportSize({ width, height: 900 });
      await until(`the page fits into ${width} pixels`, async () => await overflow(page) <= 0);
      if (process.env.SCREENSHOTS)
        await page.screenshot({ path: join(process.env.SCREENSHOTS, `rollouts-${name}-${width}.png`), fullPage: true });
    }
  };

  await t.test('a new label and a new rule deliver a channel to consumers', async () => {
    await press(page, 'Labels…');
    await dialog.getByLabel('Labels').fill('role=hv');
    await confirm('Save');
    await open('images');
    await press(page, 'Add rollout');
    await dialog.getByLabel('Image').fill('web');
    await dialog.getByLabel('Labels of the targets').fill('role=hv');
    await confirm('Add');
    await shows(page.getByRole('table', { name: 'Rollouts' }), /web:stable role=hv Completed 2 of 2 targets have web:1\./);
    await assertFits('list');

    await press(page, 'Add rollout');
    await dialog.getByLabel('Image').fill('web');
    await press(dialog, 'Add');
    await shows(dialog, /The rollout of web:stable already exists/);
    await press(dialog, 'Leave it as it is');
    assert.match(page.complaints.pop(), /412/);
  });

  await t.test('the overview, the map and the image have one count, and the time left', async () => {
    const progress = /1 of 2 targets have web:2\. About .* left\./;
    const figures = /\d+% Running .* of 7\.62 MiB \d.* left 1 of 2 targets have web:2\./;
    await slow.quiet('limits', '--download', '50kB/s');
    await open('');
    await atlas.quiet('images', 'promote', 'web:2', 'stable');
    await shows(card, figures);
    await shows(page.locator('.happened'), /web:stable rollout of version 2 started/);
    await assertFits('overview');

    await card.getByRole('link', { name: 'Watch' }).click();
    await shows(page.locator('.map-summary'), progress);
    await mapShows(fast, /complete/);
    await mapShows(slow, /\d+%.*downloading/);
    await mapShows(atlas, /has a copy/);
    await shows(page.locator('.legend'), /The cards show web:2\./);
    await assertFits('map');

    await open('images/web');
    await shows(card, figures);
    await card.getByRole('radio', { name: /^slow/ }).click();
    await shows(card.getByRole('status'), /slow: downloading · \d+% · /);
    await assertAccessible(page);
    await assertFits('image');
  });

  await t.test('a consumer shows the rollout, but cannot change it', async () => {
    const own = await openPage(context, slow.url('/'));
    await shows(own.getByRole('region', { name: 'Rollout of web:stable' }), /1 of 2 targets have web:2/);
    await own.locator('.rollout [aria-description*="is a consumer"]', { hasText: 'Pause' }).waitFor();
    assertCalm(own);
    await own.close();
  });

  await t.test('the overview pauses, resumes and rolls back', async () => {
    await open('');
    await page.getByRole('heading', { name: 'Overview' }).waitFor();
    await press(card, 'Pause');
    await shows(card, /Paused .*1 of 2/);
    await press(card, 'Resume');
    await shows(card, /Running .*1 of 2/);
    await choose(card, 'Run in the background');
    await shows(card, /Downloads use only spare capacity\.|1 host is yielding/);
    await assertFits('background');
    await choose(card, 'Run at full speed');
    await until('the rule has changed', async () => !(await atlas.api('GET', '/images/web/stable/rollout')).background);
    await press(card, 'Roll back');
    await confirm('Roll back');
    await card.waitFor({ state: 'detached' });
    assert.equal((await atlas.api('GET', '/images/web/stable')).version, '1');
  });

  await t.test('ending a preload, or rolling back one without a promotion, leaves the channel alone', async () => {
    for (const openDialog of [() => choose(card, 'End preload…'), () => press(card, 'Roll back')]) {
      await atlas.api('PATCH', '/images/web/stable/rollout', { json: { preload: '3' } });
      await shows(card, /Preload .*web:3\./);
      await openDialog();
      await confirm('End preload');
      await card.waitFor({ state: 'detached' });
      const { version, preloading } = await atlas.api('GET', '/images/web/stable/rollout');
      assert.deepEqual([version, preloading], ['1', false]);
    }
  });

  await t.test('a rollback only ends a preload for which a job waits', async () => {
    const job = atlas.cli(['images', 'promote', 'web:3', 'stable', '--preload']);
    await until('the job waits', async () => (await atlas.api('GET', '/images/web/stable/rollout')).attended);
    await press(card, 'Roll back');
    await confirm('End preload');
    assert.equal((await job).code, 1);
    assert.equal((await atlas.api('GET', '/images/web/stable')).version, '1');
  });

  await t.test('a promotion without a job does not absorb a rollback, even if the map has shown it', async () => {
    await atlas.quiet('images', 'promote', 'web:2', 'stable');
    await atlas.api('PATCH', '/images/web/stable/rollout', { json: { preload: '3', promotion: true } });
    await open('nodes/image/web/stable');
    await shows(page.locator('.map-summary'), /web:3/);
    await until('no job waits', async () => !(await atlas.api('GET', '/images/web/stable/rollout')).attended);
    await open('images/web');
    await press(page, 'Roll back stable');
    await shows(dialog, /The preload of 3 also ends/);
    await confirm('Roll back');
    await shows(card, /100% Completed .*2 of 2 targets have web:1/);
  });

  await t.test('standing rules are changed and removed', async () => {
    await open('images/web');
    await choose(card, 'Change targets…');
    await dialog.getByLabel('Select the targets').selectOption('name');
    await dialog.getByLabel('slow').waitFor();
    await press(dialog, 'Save');
    await shows(dialog, /Select at least one node/);
    for (const name of ['slow', 'atlas']) await dialog.getByLabel(name).check();
    await assertFits('nodes');
    await confirm('Save');
    await shows(card, /2 of 2 targets have web:1\. Targets: atlas, slow/);
    await choose(card, 'Change targets…');
    await dialog.getByLabel('atlas').and(page.locator(':checked')).waitFor();
    await dialog.getByLabel('Select the targets').selectOption('label');
    await dialog.getByLabel('Labels of the targets').fill('');
    await confirm('Save');
    await shows(card, /5 of 5 targets have web:1\. Targets: all nodes/);
    await choose(card, 'Remove…');
    await confirm('Remove');
    await card.waitFor({ state: 'detached' });

    const replicas = page.getByRole('region', { name: /^Replicas of/ });
    await press(replicas, 'Change placement');
    await dialog.getByLabel('Placement').selectOption('all');
    await dialog.getByLabel('Also apply this to versions that are added later').check();
    await confirm('Save');
    await shows(replicas, /leaves out (fast, slow|slow, fast)\. Later versions get a replica on all nodes/);
    await assertFits('later');
    await press(replicas, 'Change the policy for later versions');
    await dialog.getByLabel('Placement').selectOption('none');
    await confirm('Save');
    assert.equal((await atlas.api('GET', '/images/web/3/placement')).later, null);
  });

  await t.test('a halted configuration shows its stage and cause, and is rolled back', async () => {
    const { folderOf } = configHelpers(t);
    await slow.quiet('limits', '--download', '0');
    await atlas.quiet('publish', 'nginx', folderOf({ a: 'good' }));
    for (const node of [fast, slow]) {
      const path = join(tempDir(t), 'conf');
      const follower = node.spawn(['follow', 'nginx', path, '--health', `grep good ${path}/a`]);
      t.after(() => follower.kill());
    }
    await open('configurations/nginx');
    await shows(page.getByRole('navigation', { name: 'Followers by state' }), /Applied 2/);
    await atlas.quiet('publish', 'nginx', folderOf({ a: 'bad' }), '--stages', '1,100%', '--settle', '1s');
    await shows(card, /Halted Stage 1 of 2 .*Revision 2 · .*(fast|slow)/);
    await shows(card, /Stage 1 0\/1 \w+ failed Stage 2 0\/1 \w+ waiting/);
    await card.getByRole('button', { name: 'Resume' }).waitFor();
    await shows(page.locator('.page-title'), /Revision 1 is current/);
    await shows(page.getByRole('table', { name: 'Followers' }), / 1 failed .* 2 waiting its stage has not started/);
    await assertFits('configuration');

    await card.getByRole('link', { name: 'Watch' }).click();
    await page.locator('.node-card', { hasText: 'failed, stage 1' }).waitFor();
    await shows(page.locator('.map'), /in a later stage/);
    await assertFits('stages');

    await open('');
    await shows(page.locator('.verdict'), /Needs attention: 1 problem/);
    await page.reload();
    await card.waitFor();
    await shows(page.locator('.happened'), /nginx rollout of revision 2 halted (?!earlier)/);
    await shows(page.locator('.verdict'), /Needs attention: 1 problem/);
    assert.deepEqual((await page.locator('main').innerText()).match(/halted|stuck|could not apply|revision 2 failed/gi), ['Halted', 'halted']);
    await shows(page.locator('.tiles'), /Files \d/);
    assert.doesNotMatch(await page.locator('.happened').innerText(), /was added|read \d+ B/);
    await assertFits('halt');
    await press(card, 'Roll back');
    await shows(dialog, /Roll back nginx to revision 1\?/);
    await confirm('Roll back');
    await card.waitFor({ state: 'detached' });
    await open('configurations/nginx');
    await shows(page.getByRole('table', { name: 'Revisions' }), /3 current applied Rollback to 1 .* 2 rolled back abandoned .* 1 applied/);
    await page.getByRole('link', { name: 'Changes in revision 3' }).click();
    await shows(page.locator('main'), /0 paths differ/);
  });

  await t.test('the login also opens the metrics', async () => {
    const [tab] = await Promise.all([context.waitForEvent('page'), page.getByRole('link', { name: 'Metrics' }).click()]);
    await tab.getByText('firn_rollouts{state="completed"}').waitFor();
    await tab.close();
  });

  await t.test('the audit log names the changes', async () => {
    await open('access/audit');
    for (const text of [/changed the labels of slow/, /paused the rollout of web:stable/, /preloaded version 3 for web:stable/,
      /removed the rollout of web:stable/]) await shows(page.locator('main'), text);
  });

  await t.test('the overview shows a rollout that only waits for an offline host', async () => {
    await slow.stop();
    await site.job.quiet('images', 'add', 'late:1', join(dir, '1'));
    await site.job.quiet('images', 'promote', 'late:1', 'stable');
    await site.job.quiet('images', 'rollout', 'late:stable', '--where', 'role=hv');
    await open('');
    await shows(card, /Waiting .*1 of 2 targets have late:1/);
  });

  assertCalm(page);
});
