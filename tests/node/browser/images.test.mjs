// The page of images: the address of a disk, and deleting a version that is in use.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { assertCalm, goTo, missing, openBrowser, openPage } from '../lib/browser.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { until } from '../lib/wait.mjs';

test('the page copies an address with the hash, and warns before it deletes a disk in use',
  { skip: missing }, async (t) => {
    const node = await Firnd.start(t, { args: ['--node.name=attic'] });
    const { hash } = await node.api('PUT', '/images/debian/12', { body: 'a disk' });
    const context = await (await openBrowser(t)).newContext({ permissions: ['clipboard-read', 'clipboard-write'] });
    const page = await openPage(context, node.url('/'));
    await goTo(page, 'Files');
    await page.getByRole('link', { name: 'Images' }).click();
    const choose = async (name) => {
      await page.getByRole('button', { name: 'More for debian/12' }).click();
      await page.getByRole('menuitem', { name }).click();
    };

    await choose('Copy the address of the disk');
    await page.getByText('Address copied').waitFor();
    const address = await page.evaluate(() => navigator.clipboard.readText());
    assert.equal(address, node.url(`/api/v1/images/debian/12/disk?hash=${hash}`));
    assert.equal(await (await fetch(address)).text(), 'a disk');
    await until('the node is a reader', async () => (await node.api('GET', '/images/debian/12')).readers.length > 0);

    await choose('Delete…');
    await page.getByRole('dialog').getByText(/read it in the last day on attic/).waitFor();
    assertCalm(page);
    await page.getByRole('button', { name: 'Delete', exact: true }).click();
    await page.getByText('No images yet.').waitFor();
  });

test('the page shows placement by usage with its reason, keeps its minimum, and ends it',
  { skip: missing }, async (t) => {
    const node = await Firnd.start(t, { args: ['--node.name=attic'] });
    const placement = '/images/debian/12/placement';
    await node.api('PUT', '/images/debian/12', { body: 'a disk' });
    await node.api('PUT', placement, { json: { replicas: 'auto', minimum: 1 } });
    await node.call('GET', '/api/v1/images/debian/12/disk');
    await until('the node keeps a replica for its VMs', async () =>
      (await node.api('GET', placement)).items.some((it) => it.usage === 'used' && it.state === 'kept'));
    const page = await openPage(await (await openBrowser(t)).newContext(), node.url('/'));
    await goTo(page, 'Files');
    await page.getByRole('link', { name: 'Images' }).click();
    await page.getByText('1 (auto, at least 1)').waitFor();
    await page.getByTitle('attic: VMs on this node use the image, so it keeps a replica').waitFor();

    for (const [typed, method, minimum] of [['auto', 'PUT', 1], ['', 'DELETE', undefined]]) {
      await page.getByRole('button', { name: 'More for debian/12' }).click();
      await page.getByRole('menuitem', { name: 'Replicas…' }).click();
      await page.getByLabel('Number of replicas').fill(typed);
      const saved = page.waitForResponse((response) => response.request().method() === method);
      await page.getByRole('button', { name: 'Save' }).click();
      assert.ok((await saved).ok());
      assert.equal((await node.api('GET', placement)).auto?.minimum, minimum);
    }
    assertCalm(page);
  });
