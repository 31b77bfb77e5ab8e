// The pages of peers and topology with real daemons.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { assertCalm, goTo, missing, openBrowser, openPage } from '../lib/browser.mjs';
import { startWithSecret } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { until } from '../lib/wait.mjs';

// The nodes are connected by hand: other nodes on this node do not matter.
const args = ['mdns', 'lan'].map((source) => `--discovery.${source}.enabled=false`);

test('the network of real nodes', { skip: missing }, async (t) => {
  const [b, c] = await Promise.all([1, 2].map(() => Firnd.start(t, { args })));
  const [a, crashes, stops] = await startWithSecret(t, { args }, { args }, { args });
  const browser = await openBrowser(t);
  const page = await openPage(await browser.newContext(), a.url('/'));
  const go = (name) => goTo(page, name);
  const row = (node) => page.locator(`tr[data-id="${node.id}"]`);
  const connect = async (to) => {
    await page.fill('#connect-to', to);
    await page.getByRole('button', { name: 'Connect', exact: true }).click();
  };

  await t.test('connects by address, and says why when it cannot', async () => {
    await go('Nodes');
    for (const other of [b, c]) {
      await connect(other.peer);
      await row(other).getByText('Connected').waitFor();
    }
    await connect('127.0.0.1:1');
    await page.locator('.form-error', { hasText: /does not know the id .* ticket/ }).waitFor();
    await connect(await page.locator(`.map [data-id="${b.id}"] .map-address`).innerText());
    await until('the address of a card is accepted', async () => await page.inputValue('#connect-to') === '');
    await connect(a.peer);
    await page.locator('.form-error').waitFor();
    assert.notEqual((await page.locator('.form-error').innerText()).trim(), '');
  });

  await t.test('measures a peer, minute by minute', async () => {
    await row(b).getByRole('link').click();
    const details = page.locator('.drawer');
    await details.getByRole('img', { name: /^RTT in the last minute/ }).waitFor();
    assert.ok((await details.innerText()).includes(b.p2p[0]));
    await details.getByRole('button', { name: 'Test connection' }).click();
    await details.getByText('4 of 4 replies').waitFor();
    await page.keyboard.press('Escape');
  });

  await t.test('draws every node, drops one that has stopped, and marks those that were killed', async () => {
    await page.getByRole('figure', { name: /^3 nodes, 2 links/ }).waitFor();
    assert.match(await row(a).innerText(), /This node/);
    await Promise.all([crashes, stops].map((node) => node.connect(a.peer)));
    await page.getByRole('figure', { name: /^5 nodes/ }).waitFor();
    await stops.stop();
    await page.getByRole('figure', { name: /^4 nodes, .* 0 offline/ }).waitFor();
    await Promise.all([c.kill9(), crashes.kill9()]);
    await page.getByRole('figure', { name: /2 offline/ }).waitFor();
    await page.locator('.map-link.lost').first().waitFor({ state: 'attached' });
    await row(b).getByText('Connected').waitFor();
  });

  await t.test('the overview lists the pinned peer and the crashed neighbour once each', async () => {
    await go('Overview');
    await page.locator('.verdict', { hasText: 'Needs attention: 2 problems' }).waitFor();
    const links = await page.locator('.issue').getByRole('link').all();
    assert.deepEqual(await Promise.all(links.map((it) => it.getAttribute('href'))), [c, crashes].map(({ id }) => `#/nodes/${id}`));
  });

  await t.test('tells of it among the events', async () => {
    await go('Events');
    await page.selectOption('#event-type', 'peer');
    await page.locator('.event', { hasText: 'connected' }).first().waitFor();
  });

  await t.test('bans and unbans', async () => {
    await go('Nodes');
    const choose = async (name) => {
      await row(b).getByRole('button', { name: /^More/ }).click();
      await page.getByRole('menuitem', { name }).click();
      await page.getByRole('button', { name: name.slice(0, -1), exact: true }).click();
    };
    await choose('Ban…');
    await row(b).getByText('Banned').waitFor();
    await choose('Unban…');
    await row(b).getByText('Banned').waitFor({ state: 'detached' });
  });

  await t.test('stops and starts p2p', async () => {
    await go('This node');
    const card = page.locator('.health-card');
    await card.getByRole('button', { name: 'Stop p2p' }).click();
    await page.locator('dialog').getByRole('button', { name: 'Stop p2p' }).click();
    await card.locator('[data-p2p=stopped]').waitFor();
    assert.equal((await a.call('GET', '/api/v1/node')).body.p2p_state, 'stopped');
    await card.getByRole('button', { name: 'Start p2p' }).click();
    await card.locator('[data-p2p=running]').waitFor();
  });

  await t.test('the console shows no errors', () => {
    // The browser itself reports the one connection that was refused.
    page.complaints = page.complaints.filter((text) =>
      !/status of 400/.test(text));
    assertCalm(page);
  });
});
