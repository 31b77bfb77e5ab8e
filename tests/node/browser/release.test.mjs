// The stages and hosts of a release, with simulated responses.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';

import { currentOf, previousOf } from '../../../web/src/lib/configs.js';
import { amountText, hostsOf, newsOf } from '../../../web/src/lib/rollouts.js';
import { assertAccessible, assertCalm, missing, openBrowser, openContext, openPage, overflow, poorContrast, press }
  from '../lib/browser.mjs';
import { fakeCluster } from '../lib/fake_cluster.mjs';
import { until } from '../lib/wait.mjs';

const evil = '<img src=x onerror=alert(1)>';

test('the words of a rollout claim no more than the node knows', () => {
  assert.equal(amountText({ channel: 'stable', bytes_done: 0, bytes_total: 100 }), '100 B in total');
  assert.equal(amountText({ counts: { done: 3, total: 4 } }), '3 of 4 targets');
  assert.deepEqual([3, 4].map((done) => newsOf({ news: 'completed', text: `${done} of 4 targets have web:1.` })),
    ['reached 3 of 4 targets', 'completed']);
  assert.equal(hostsOf({ targets: [{ node: 'a', phase: 'offline', reason: 'it is offline' }] })[0].text, 'offline');
});

test('a host with several followers has one cell, in the most urgent state', () => {
  const targets = [{ node: 'a', path: '/a', phase: 'failed', reason: 'no' }, { node: 'a', path: '/b', phase: 'done' }];
  assert.deepEqual(hostsOf({ targets }).map((it) => [it.state, it.text]), [['failed', 'failed · /a · no\ndone · /b']]);
});

test('abandoned and rolled back revisions are no defaults', () => {
  const history = (...all) => all.map((it, i) => ({ revision: all.length - i, hash: `${i}`, ...it }));
  assert.equal(currentOf(history({ outcome: 'staged' }, { outcome: 'abandoned' }, {}), 3).revision, 1);
  assert.equal(previousOf(history({ hash: 'a' }, { rolled_back: true }, { hash: 'a' }, {})).revision, 1);
});

/** Revision 2 of nginx has halted in the third of four stages. */
function haltedRollout(members) {
  const exceptions = {
    7: { phase: 'skipped', online: false, skipped: true, reason: 'it is offline' },
    40: { phase: 'failed', health: 'down', reason: `${evil}\u202e` },
    50: { phase: 'failed', reason: 'The check failed.' },
    60: { phase: 'stalled', reason: 'its disk is full' },
    70: { phase: 'testing' },
    71: { phase: 'pending' },
    200: { phase: 'offline', online: false },
  };
  const targets = members.map(({ id, name }, i) => {
    const stage = [1, 31, 106, Infinity].findIndex((end) => i < end) + 1;
    return { node: id, name, online: true, path: '/etc/nginx', planned_stage: stage, stage: stage < 4 ? stage : null,
      phase: stage < 4 ? 'done' : 'waiting', ...exceptions[i] };
  });
  return {
    kind: 'config', name: 'nginx', state: 'failed', phase: 'halted', percent: 33, counts: { done: 100, total: 300 },
    staged: true, stage: 3, stages: 4, targets,
    summary: 'The rollout of revision 2 has halted. 2 hosts have failed.', size: 2400, tolerated: 1, confirmed: false,
    revision: 2, release: { state: 'halted', cause: '2 hosts have failed.' }, warnings: [{ code: 'no_health_check', text: 'oslo-03 has no health check.' }],
  };
}

test('a release to 300 hosts', { skip: missing }, async (t) => {
  const response = {};
  const fake = await fakeCluster(t, { nodes: 300 }, {
    'GET /api/v1/configs/nginx/rollout': response,
    'GET /api/v1/configs/nginx/revisions': (_, to) => {
      const json = fake.cluster.responses()['/configs/nginx/revisions']();
      json.items[0].outcome = 'staged';
      fake.answer(to, { json });
    },
  });
  response.json = haltedRollout(fake.cluster.members);
  const page = await openPage(await openContext(t, await openBrowser(t)), `${fake.url}/#/configurations/nginx`);
  const card = page.getByRole('region', { name: 'Rollout of nginx' });
  const details = card.getByRole('status');
  await card.waitFor();

  await t.test('each host is in its stage, and the exceptions are named', async () => {
    assert.deepEqual(await card.locator('legend').allInnerTexts(), ['Stage 1 1/1', 'Stage 2 29/30', 'Stage 3 70/75', 'Stage 4 0/194']);
    assert.equal(await card.getByRole('radio').count(), 300);
    assert.match(await card.innerText(), /Unconfirmed.*oslo-03 has no health check.*tolerates 1 missing host\. Skipped: berlin-08\./s);
    assert.deepEqual((await page.locator('main').innerText()).match(/halted/gi), ['Halted']);
    const symbols = await card.locator('.stages path').evaluateAll((all) => all.map((it) => it.getAttribute('d')));
    assert.equal(new Set(symbols).size, 8, 'each state has its own symbol');
  });

  await t.test('the keyboard reaches each host and its reason', async () => {
    await card.getByRole('button', { name: '2 failed' }).press('Enter');
    await details.getByText(`berlin-41: failed · /etc/nginx · service down · ${evil}`).waitFor();
    assert.doesNotMatch(await details.innerText(), /\u202e/);
    await page.keyboard.press('Enter');
    await details.getByText('berlin-51: failed').waitFor();
    await card.getByRole('button', { name: '100 done' }).press('Tab');
    await page.keyboard.press('ArrowRight');
    await details.getByText('berlin-52: done').waitFor();
    await page.keyboard.press('Tab');
    assert.equal(await page.locator(':focus').innerText(), 'berlin-52');
  });

  await t.test('it is legible in both schemes, and on a phone', async () => {
    await press(card, '1 stalled');
    for (const [colorScheme, width] of [['dark', 360], ['light', 1280]]) {
      await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
      await page.setViewportSize({ width, height: 900 });
      await until(`the page fits into ${width} pixels`, async () => await overflow(page) <= 0);
      if (process.env.SCREENSHOTS) await page.screenshot({ path: join(process.env.SCREENSHOTS, `release-${width}.png`) });
      assert.deepEqual(await poorContrast(page), []);
    }
    await assertAccessible(page);
  });

  assertCalm(page);
});
