// The page Files as a browser of the cluster's list: on one node, on members, and on a consumer.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { assertAccessible, assertCalm, choose, goTo, missing, openBrowser, openContext, openPage, overflow, press }
  from '../lib/browser.mjs';
import { admit, formCluster, startNode, startNodes, untilLinked } from '../lib/cluster.mjs';
import { writeFiles, writeRandom } from '../lib/content.mjs';
import { takePictures } from '../lib/pictures.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until, untilEqual } from '../lib/wait.mjs';

/** `name` is percent-encoded. */
const put = (node, name, body) => node.api('PUT', `/files/${name}`, { body });
const read = async (node, name) => String(await node.api('GET', `/files/${name}`));
const namesOf = async (node, query = '') => (await node.api('GET', `/files?${query}`)).items.map((it) => it.name);

/** What a user sees and does on the page. SCREENSHOTS names a folder for the pictures of capture(). */
const controlsOf = (page) => ({
  dialog: page.getByRole('dialog'),
  drawer: page.locator('.drawer'),
  tray: page.getByRole('complementary', { name: 'Uploads' }),
  row: (name) => page.locator('.file-row', { has: page.getByRole('link', { name, exact: true }) }),
  follow: (name) => page.locator('main').getByRole('link', { name, exact: true }).first().click(),
  lists: (names) => untilEqual(() => page.locator('.file-row .file-link').allInnerTexts(), names),
  show: (address) => page.evaluate((to) => { location.hash = to; }, `#/${address}`),
  upload: (files) => page.getByLabel('Add files').setInputFiles(
    Object.entries(files).map(([name, content]) => ({ name, mimeType: 'text/plain', buffer: Buffer.from(content) }))),
  async download(click) {
    const [file] = await Promise.all([page.waitForEvent('download'), click()]);
    return [file.suggestedFilename(), readFileSync(await file.path(), 'latin1')];
  },
  async capture(name) {
    await assertAccessible(page);
    if (!process.env.SCREENSHOTS) return;
    await takePictures(page, join(process.env.SCREENSHOTS, `files-${name}`), { widths: [390, 1280], schemes: ['dark', 'light'], fullPage: false });
  },
});

test('the list of one node', { skip: missing }, async (t) => {
  const node = await startNode(t, { name: 'atlas' });
  const page = await openPage(await openContext(t, await openBrowser(t)), node.url('/#/files'));
  const { dialog, drawer, tray, row, follow, lists, show, upload, download, capture } = controlsOf(page);
  const stored = async (count) => {
    await untilEqual(() => page.locator('.upload[data-state=done]').count(), count);
    await tray.getByRole('button', { name: count > 1 ? 'Clear finished' : 'Dismiss' }).click();
  };

  await t.test('prefixes are folders, whose addresses survive a reload, and names stay text', async () => {
    const odd = '<b>a+b #1 50%41 ?q=x';
    await page.getByText('No files yet.').waitFor();
    await put(node, `odd/${encodeURIComponent(odd)}/%E9t%E9/%FF.txt`, 'latin');
    await put(node, `odd/${encodeURIComponent(odd)}/${encodeURIComponent(odd)}`, 'odd');
    await follow('odd/');
    await follow(`${odd}/`);
    await row(odd).getByRole('link').click();
    await page.reload();
    assert.equal((await download(() => press(drawer, 'Download')))[1], 'odd');
    await page.keyboard.press('Escape');
    await until('the row has the focus', () => page.evaluate((text) => document.activeElement.textContent === text, odd));
    await follow('\ufffdt\ufffd/');
    await page.reload();
    await lists(['\ufffd.txt']);
    assert.deepEqual(await page.locator('.crumbs a').allInnerTexts(), ['Files', 'odd', odd, '\ufffdt\ufffd']);
    assert.equal((await download(() => press(page, 'Download \ufffd.txt')))[1], 'latin');
    await upload({ 'c++.txt': 'plus' });
    await stored(1);
    assert.equal(await read(node, `odd/${encodeURIComponent(odd)}/%E9t%E9/c++.txt`), 'plus');
    assert.equal(await page.locator('main b').count(), 0);
  });

  await t.test('a prefix is deleted with its files', async () => {
    await follow('Files');
    await choose(row('odd/'), 'Delete…');
    await dialog.getByRole('heading', { name: 'Delete 3 files?' }).waitFor();
    await press(dialog, 'Delete');
    await page.getByText('No files yet.').waitFor();
  });

  await t.test('a new folder receives uploads, and identical files have a row each', async () => {
    await press(page, 'New folder');
    await dialog.getByLabel('Name').fill('../blobs');
    await press(dialog, 'Open');
    await dialog.getByText('no part between slashes').waitFor();
    await dialog.getByLabel('Name').fill('papers');
    await press(dialog, 'Open');
    await page.getByText('This folder has no files.').waitFor();
    await upload({ 'a.txt': 'same', 'b.txt': 'same' });
    await stored(2);
    await lists(['a.txt', 'b.txt']);
    assert.deepEqual(await namesOf(node), ['papers/a.txt', 'papers/b.txt']);
  });

  await t.test('a replaced and deleted file is gone, and each version can be restored', async () => {
    await node.api('PUT', '/files/papers/notes.txt?mode=600', { body: 'first' });
    await upload({ 'notes.txt': 'the second' });
    await tray.getByText('Replaced').waitFor();
    await stored(1);
    await row('notes.txt').getByText('10 B').waitFor();
    await choose(row('notes.txt'), 'Delete…');
    await press(dialog, 'Delete');
    await lists(['a.txt', 'b.txt']);
    await follow('Former versions');
    await page.getByRole('row', { name: /notes\.txt 10 B/ }).waitFor();
    await capture('former');
    await press(page.getByRole('row', { name: /notes\.txt 5 B/ }), 'Restore…');
    await press(dialog, 'Restore');
    await follow('All files');
    await follow('notes.txt');
    await drawer.getByText(/^0?600$/).waitFor();
    assert.equal(await read(node, 'papers/notes.txt'), 'first');
    await press(drawer.getByRole('listitem').filter({ hasText: '10 B' }), 'Restore…');
    await dialog.getByText('This replaces the current version: 5 B').waitFor();
    await press(dialog, 'Restore');
    await row('notes.txt').getByText('10 B').waitFor();
    await page.keyboard.press('Escape');
  });

  await t.test('the files of a folder get no names', async () => {
    await upload({ 'photo.jpg': 'my photo' });
    const large = randomBytes(300_000);
    await page.getByLabel('Add folder').setInputFiles(writeFiles(join(tempDir(t), 'trip'), { 'photo.jpg': large }));
    await tray.getByText('omits any empty subfolders').waitFor();
    await stored(2);
    await lists(['a.txt', 'b.txt', 'notes.txt', 'photo.jpg', 'trip']);
    assert.equal(await read(node, 'papers/photo.jpg'), 'my photo');
    assert.ok(large.equals(await node.api('GET', '/files/papers/trip/photo.jpg')));
    assert.deepEqual((await node.blobs()).items.filter((it) => it.size === large.length).flatMap((it) => it.names), []);
  });

  await t.test('a download of several items creates no folder, and one of them can then be deleted', async () => {
    const before = await namesOf(node, 'here=true');
    const saved = [];
    page.on('download', (file) => saved.push(file.suggestedFilename()));
    for (const name of ['photo.jpg', 'trip']) await row(name).getByRole('checkbox').check();
    await press(page.getByRole('toolbar'), 'Download');
    await untilEqual(() => saved, ['photo.jpg', 'trip.zip']);
    assert.deepEqual(await namesOf(node, 'here=true'), before);
    await row('trip').getByRole('checkbox').uncheck();
    await press(page.getByRole('toolbar'), 'Delete…');
    await press(dialog, 'Delete');
    await lists(['a.txt', 'b.txt', 'notes.txt', 'trip']);
    assert.equal(await page.getByRole('toolbar').count(), 0);
  });

  await t.test('a stopped upload of a folder leaves nothing in either list', async () => {
    const all = async () => [await namesOf(node), await namesOf(node, 'here=true')];
    const before = await all();
    let requests = 0;
    await page.route('**/api/v1/blobs?*', (route) => requests++ || route.continue());
    await Promise.all([page.waitForResponse('**/api/v1/blobs?*'), page.getByLabel('Add folder')
      .setInputFiles(writeFiles(join(tempDir(t), 'stopped'), { one: randomBytes(300_000), two: randomBytes(300_000) }))]);
    await press(tray, 'Stop uploading stopped');
    await page.unrouteAll({ behavior: 'ignoreErrors' });
    assert.deepEqual(await all(), before);
  });

  await t.test('a drop on another page shows the tray, and keeps an empty subfolder', async () => {
    await goTo(page, 'Documents');
    await page.evaluate(() => {
      const folder = (path, ...inside) => ({ name: path.split('/').at(-1), fullPath: `/${path}`, isDirectory: true,
        createReader: () => ({ readEntries: (done) => done(inside.splice(0)) }) });
      const file = { name: 'a', fullPath: '/site/a', isFile: true, file: (done) => done(new File(['text'], 'a')) };
      const dataTransfer = { types: ['Files'], files: [], items: [{ webkitGetAsEntry: () => folder('site', file, folder('site/empty')) }] };
      document.querySelector('main').dispatchEvent(Object.assign(new Event('drop', { bubbles: true }), { dataTransfer }));
    });
    await tray.getByRole('link', { name: 'site' }).click();
    await stored(1);
    await drawer.getByRole('link', { name: 'Open' }).click();
    await page.getByRole('table', { name: 'Contents' }).getByRole('link', { name: 'empty' }).waitFor();
  });

  await t.test('a long list has pages, and a search covers all levels', async () => {
    await Promise.all(Array.from({ length: 105 }, (_, i) => put(node, `many/${String(i).padStart(3, '0')}.log`, 'line')));
    await show('files/list/many/');
    await press(page, 'Next');
    await lists(['100.log', '101.log', '102.log', '103.log', '104.log']);
    await follow('Files');
    await lists(['many/', 'papers/', 'site']);
    await page.getByLabel('Search by name').fill('04.LOG');
    await lists(['many/004.log', 'many/104.log']);
    await follow('many/104.log');
    await page.reload();
    await drawer.getByRole('heading', { name: 'many/104.log' }).waitFor();
    await lists(['many/004.log', 'many/104.log']);
  });

  await t.test('a search continues where the node has ended a page early', async () => {
    await page.route(/\/files\?.*q=notes/, (route) => (route.request().url().includes('cursor=')
      ? route.continue({ url: route.request().url().replace('&cursor=early', '') }) : route.fulfill({ json: { items: [], next: 'early' } })));
    await page.keyboard.press('Escape');
    await page.getByLabel('Search by name').fill('notes');
    await lists(['papers/notes.txt']);
    assertCalm(page);
  });

  await t.test('a large upload shows how much the page has read', async () => {
    const dir = tempDir(t);
    writeRandom(join(dir, 'disk.img'), 32 << 20);
    // The page reads 8 MiB at a time, and never receives the second part.
    await page.evaluate(() => {
      const { slice } = Blob.prototype;
      Blob.prototype.slice = function (begin, end) {
        return begin ? { arrayBuffer: () => new Promise(() => {}) } : slice.call(this, begin, end);
      };
    });
    await page.getByLabel('Add files').setInputFiles(join(dir, 'disk.img'));
    await page.getByLabel('Add folder').setInputFiles(dir);
    await untilEqual(() => page.locator('.upload', { hasText: /Reading[^]*8(\.0+)? MiB of 32/ }).count(), 2);
  });
});

test('the list of a cluster', { skip: missing }, async (t) => {
  // With one copy, a file stays on its writer until another member reads it.
  const [atlas, birch, cedar, host] = await startNodes(t, ['atlas', 'birch', 'cedar', 'host'], { args: ['--files.copies=1'] });
  const outsider = await startNode(t, { args: ['--access.peers=anyone'] });
  await formCluster([atlas, birch, cedar]);
  await admit(atlas, host, '--consumer');
  await untilLinked(atlas, birch, cedar, host);
  const page = await openPage(await openContext(t, await openBrowser(t)), atlas.url('/#/files'));
  const { dialog, drawer, tray, row, follow, lists, show, upload, download, capture } = controlsOf(page);
  const model = randomBytes(3 << 20);

  await t.test('the writes of other members appear with their writer', async () => {
    await page.getByText('No files yet.').waitFor();
    await put(birch, 'llama.bin', model);
    await put(birch, 'plan.txt', 'of birch');
    await put(cedar, 'reports/2026.pdf', 'a report');
    await cedar.quiet('add', writeFiles(join(tempDir(t), 'data'), { 'train/1.csv': 'one', 'val/2.csv': 'two' }));
    await lists(['data', 'llama.bin', 'plan.txt', 'reports/']);
    assert.match(await row('llama.bin').innerText(), /3\.00 MiB\s+birch\s+(just now|\d+ s ago)/);
    await capture('list');
    await page.setViewportSize({ width: 360, height: 720 });
    await until('the page fits a phone', async () => await overflow(page) <= 0);
    await page.setViewportSize({ width: 1280, height: 720 });
  });

  await t.test('a download shows the progress while the node fetches the file', async () => {
    const limit = (rate) => atlas.api('PATCH', '/limits', { json: { download_bytes_per_s: rate, exempt_local: false } });
    await limit(100_000);
    const [name, content] = await download(async () => {
      await press(page, 'Download llama.bin');
      await row('llama.bin').getByText(/Fetching [1-9]\d?%/).waitFor();
      await limit(0);
    });
    assert.equal(name, 'llama.bin');
    assert.ok(model.equals(Buffer.from(content, 'latin1')));
    await row('llama.bin').getByText('3.00 MiB').waitFor();
  });

  await t.test('a folder of another member is browsed, and one of its files downloaded', async () => {
    await follow('data');
    await follow('val');
    await page.reload();
    assert.deepEqual(await download(() => press(page, 'Download 2.csv')), ['2.csv', 'two']);
    await capture('folder');
    await follow('Files');
    const [name, zip] = await download(() => press(page, 'Download data'));
    assert.equal(name, 'data.zip');
    assert.match(zip, /^PK.*train\/1\.csv.*val\/2\.csv/s);
  });

  await t.test('a file of another member is shared, and deleting it ends the share', async () => {
    await follow('reports/');
    await press(row('2026.pdf'), 'Share');
    await press(dialog, 'Create share');
    const [, ...args] = (await dialog.locator('.command code').innerText()).split(' ');
    await press(dialog, 'Close');
    const cwd = tempDir(t);
    await outsider.output(args, { cwd });
    assert.equal(readFileSync(join(cwd, '2026.pdf'), 'utf8'), 'a report');
    await follow('2026.pdf');
    await drawer.getByRole('button', { name: 'Revoke' }).waitFor();
    await capture('drawer');
    await press(drawer, 'Delete…');
    await dialog.getByRole('heading', { name: 'Delete reports/2026.pdf in the whole cluster?' }).waitFor();
    assert.match(await dialog.innerText(), /written by cedar/);
    await capture('delete');
    await press(dialog, 'Delete');
    await page.getByText('This folder has no files.').waitFor();
    assert.deepEqual(await namesOf(cedar, 'prefix=reports/'), []);
    await untilEqual(async () => (await atlas.api('GET', '/shares')).items, []);
    await follow('Files');
    assertCalm(page);
  });

  await t.test('an upload asks before it replaces the file of another member, and again if that has changed', async () => {
    await upload({ 'plan.txt': 'of atlas, longer' });
    await tray.getByText('This name is taken: 8 B, written by birch').waitFor();
    await capture('replace');
    assert.equal(await read(atlas, 'plan.txt'), 'of birch');
    await put(cedar, 'plan.txt', 'of cedar!');
    await press(tray, 'Replace plan.txt');
    await tray.getByText('has changed in the meantime: 9 B, written by cedar').waitFor();
    assert.equal(await read(atlas, 'plan.txt'), 'of cedar!');
    await press(tray, 'Replace plan.txt');
    await tray.getByText('Replaced').waitFor();
    assert.equal(await read(birch, 'plan.txt'), 'of atlas, longer');
    await press(tray, 'Dismiss plan.txt');
  });

  await t.test('Delete and Restore refuse a version that their dialog did not show', async () => {
    await follow('plan.txt');
    await press(drawer.getByRole('listitem').filter({ hasText: 'birch' }), 'Restore…');
    await dialog.getByText('written by atlas').waitFor();
    await put(cedar, 'plan.txt', 'later');
    await press(dialog, 'Restore');
    await dialog.getByText('plan.txt has changed in the meantime').waitFor();
    await press(dialog, 'Leave it as it is');
    await press(drawer, 'Delete…');
    await dialog.waitFor();
    await put(birch, 'plan.txt', 'latest');
    await press(dialog, 'Delete');
    await dialog.locator('.conflict', { hasText: /Now6 B, written by birch/ }).waitFor();
    await press(dialog, 'Leave it as it is');
    assert.equal(await read(atlas, 'plan.txt'), 'latest');
  });

  await t.test('a download whose name is taken can be opened, and kept under a name', async () => {
    const { hash } = await outsider.api('POST', '/blobs?name=plan.txt', { body: 'from outside' });
    await show('transfers');
    await page.getByLabel('Name, ticket or hash').fill((await outsider.api('GET', `/blobs/${hash}/ticket?named=true`)).ticket);
    await press(page, 'Fetch');
    await page.locator('.fetched').getByRole('link', { name: 'plan.txt' }).click();
    assert.deepEqual(await download(() => press(drawer, 'Download')), ['plan.txt', 'from outside']);
    assert.equal(await read(atlas, 'plan.txt'), 'latest');
    await capture('here');
    await press(drawer, 'Keep under a name…');
    await press(dialog, 'Keep');
    await dialog.locator('.conflict', { hasText: '6 B, written by birch' }).waitFor();
    await press(dialog, 'Replace it');
    await dialog.waitFor({ state: 'detached' });
    assert.equal(await read(cedar, 'plan.txt'), 'from outside');
  });

  await t.test('a download by its hash is the first item on this node, and can be kept under a name', async () => {
    const { hash } = await birch.addBytes(Buffer.from('without a name'));
    await show('transfers/done');
    await page.getByLabel('Name, ticket or hash').fill(hash);
    await press(page, 'Fetch');
    await page.locator(`.transfer[data-hash="${hash}"]`).getByRole('link', { name: 'Open' }).click();
    await untilEqual(() => page.locator('.blob').first().getAttribute('data-hash'), hash);
    await press(drawer, 'Keep under a name…');
    await dialog.getByLabel('Name').fill('inbox/found.txt');
    await press(dialog, 'Keep');
    await dialog.waitFor({ state: 'detached' });
    assert.equal(await read(cedar, 'inbox/found.txt'), 'without a name');
  });

  await t.test('Delete on this node names the files that end with the content, and spares those of others', async () => {
    const { hash } = await put(atlas, 'inbox/%FF.txt', 'without a name');
    await press(drawer, 'Delete…');
    await dialog.getByText('on every member').waitFor();
    assert.match(await dialog.innerText(), /(?=[^]*\ninbox\/found\.txt)(?=[^]*\ninbox\/\ufffd\.txt)/);
    await press(dialog, 'Cancel');
    await birch.api('PUT', `/files/inbox/found.txt?hash=${hash}`);
    await until('atlas knows the new writer', async () => (await atlas.api('GET', '/files/inbox/found.txt?format=entry')).writer === birch.id);
    await press(drawer, 'Delete…');
    await page.locator('.notice.error', { hasText: 'a copy of inbox/found.txt, which birch wrote' }).getByRole('button').click();
  });

  await t.test('"Try again" repeats a fetch with its name', async () => {
    const body = Buffer.from('arrives late');
    const { hash } = await outsider.addBytes(body);
    await outsider.remove(hash);
    await atlas.ended((await atlas.startTransfer({ hash, peers: [outsider.peer], name: 'late.txt' })).id);
    await outsider.addBytes(body);
    await show('transfers/failed');
    await press(page, 'Try again');
    await page.waitForURL(/#\/transfers$/);
    await show('files/here');
    await page.locator(`.blob[data-hash="${hash}"]`).getByRole('link', { name: 'late.txt' }).waitFor();
  });

  await t.test('a consumer reads the list, and its uploads are blobs', async () => {
    await page.goto(host.url('/#/files'));
    await lists(['data', 'inbox/', 'llama.bin', 'plan.txt']);
    assert.deepEqual(await download(() => press(page, 'Download plan.txt')), ['plan.txt', 'from outside']);
    await row('plan.txt').getByRole('button', { name: /^More/ }).click();
    assert.match(await page.getByRole('menuitem', { name: 'Delete…' }).getAttribute('aria-description'), /is a consumer/);
    await page.keyboard.press('Escape');
    await upload({ 'mine.txt': 'of the consumer' });
    await tray.getByRole('link', { name: 'mine.txt' }).waitFor();
    await capture('consumer');
    await tray.getByRole('link', { name: 'mine.txt' }).click();
    await page.locator('.blob', { hasText: 'mine.txt' }).waitFor();
    assert.deepEqual(await namesOf(atlas, 'q=mine'), []);
  });

  await t.test('when no member responds, the page says so, and offers the node’s own list', async () => {
    await put(cedar, 'lonely.txt', 'only on cedar');
    await page.goto(atlas.url('/#/files'));
    await row('lonely.txt').waitFor();
    await cedar.stop();
    await page.getByText('offline members may be missing: cedar').waitFor();
    await press(page, 'Download lonely.txt');
    await page.locator('.notice.error', { hasText: 'Downloading failed. No reachable member has the content' }).getByRole('button').click();
    await birch.stop();
    await page.getByText('No other member responds.').waitFor();
    assert.equal(await page.locator('.file-row').count(), 0);
    await capture('unavailable');
    await press(page, 'Show this node’s own list');
    assert.deepEqual(await download(() => press(page, 'Download plan.txt')), ['plan.txt', 'from outside']);
    await capture('own');
    await press(page, 'Show the cluster’s list');
    await page.getByText('No other member responds.').waitFor();
    await birch.restart({ samePort: true });
    await row('plan.txt').waitFor();
  });
});
