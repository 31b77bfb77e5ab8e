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
