// A file and a folder are added on one node by the client, the page or curl, and fetched on
// another one by each of the three. Names and bytes must arrive in every combination.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

import { assertCalm, missing, openBrowser, openPage } from '../lib/browser.mjs';
import { startWithSecret } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const run = promisify(execFile);

/** The files below a folder: { path: bytes in hex }. */
const filesIn = (dir) => Object.fromEntries(readdirSync(dir, { recursive: true })
  .filter((path) => statSync(join(dir, path)).isFile())
  .map((path) => [path, readFileSync(join(dir, path), 'hex')]));

/** A folder that holds one item to send. Its content is new, so no node has it yet. */
function makeItem(t, name, isFolder) {
  const dir = tempDir(t);
  const paths = isFolder ? [`${name}/one.txt`, `${name}/inner/größe & 2.bin`] : [name];
  for (const path of paths) {
    mkdirSync(dirname(join(dir, path)), { recursive: true });
    writeFileSync(join(dir, path), randomBytes(20_000));
  }
  return { dir, name, isFolder, paths };
}

/** Unpack the one download in `dir`, which must be the archive of `name`. */
async function unzip(dir, name) {
  assert.deepEqual(readdirSync(dir), [`${name}.zip`]);
  await run('unzip', ['-q', `${name}.zip`], { cwd: dir, env: { ...process.env, LC_ALL: 'C.UTF-8' } });
  rmSync(join(dir, `${name}.zip`));
}

async function curl(node, cwd, path, ...options) {
  const { stdout } = await run('curl', ['-fsS', '--noproxy', '*', ...options,
    node.url(`/api/v1${path}`)], { cwd });
  return stdout && JSON.parse(stdout);
}

const json = (body) => ['-H', 'Content-Type: application/json', '-d', JSON.stringify(body)];
const ticketIn = (text) => text.split(' ').at(-1);
const show = (page, hash) => page.evaluate((to) => { location.hash = to; }, hash);
const rowOf = (page, name) =>
  page.locator('.files tr', { has: page.getByRole('link', { name, exact: true }) });

async function download(page, dir, click) {
  const [file] = await Promise.all([page.waitForEvent('download'), click()]);
  await file.saveAs(join(dir, file.suggestedFilename()));
}

async function downloadRow(page, dir, row) {
  await row.getByRole('button', { name: /^More/ }).click();
  await download(page, dir, () => page.getByRole('menuitem', { name: 'Download' }).click());
}

async function paste(page, node, text) {
  await show(page, '#/transfers');
  await page.fill('#fetch-what', text);
  const [started] = await Promise.all([
    page.waitForResponse((r) => r.request().method() === 'POST'),
    page.getByRole('button', { name: 'Fetch', exact: true }).click()]);
  const transfer = await node.ended((await started.json()).id);
  assert.equal(transfer.state, 'completed');
  return transfer.hash;
}

/** Each returns what a user would pass on: a ticket, or the line of `firn send`. */
const adders = {
  client: ({ node }, { dir, name }) => node.output(['send', name], { cwd: dir }),

  async page({ page }, { dir, name, isFolder }) {
    await page.bringToFront();
    await page.setInputFiles(isFolder ? 'input[webkitdirectory]' : 'input[type=file][multiple]',
      join(dir, name));
    await page.evaluate(() => navigator.clipboard.writeText(''));
    await page.locator('.upload[data-state=done]', { hasText: name }).waitFor();
    await rowOf(page, name).getByRole('button', { name: 'Share' }).click();
    return until('the ticket is copied', () => page.evaluate(() => navigator.clipboard.readText()));
  },

  async curl({ node }, { dir, name, isFolder, paths }) {
    const named = `?name=${encodeURIComponent(name)}`;
    const entries = [];
    for (const path of paths) {
      const { hash } = await curl(node, dir, `/blobs${isFolder ? '?keep=cache' : named}`, '-T', path);
      entries.push({ path, hash });
    }
    const { hash } = isFolder
      ? await curl(node, dir, `/collections${named}`, ...json({ entries })) : entries[0];
    return (await curl(node, dir, `/blobs/${hash}/ticket?named=true`)).ticket;
  },
};

/** Each stores the item in `dir`. Only the test's own checks use `name`. */
const fetchers = {
  client: ({ node }, text, dir) => node.output(['get', ticketIn(text)], { cwd: dir }),

  async page({ node, page }, text, dir, { name, isFolder }) {
    await page.bringToFront();
    await paste(page, node, text);
    await show(page, '#/files/here');
    await downloadRow(page, dir, rowOf(page, name));
    if (isFolder) await unzip(dir, name);
  },

  async curl({ node }, text, dir, { name, isFolder }) {
    const { id, hash, format } = await curl(node, dir, '/transfers',
      ...json({ ticket: ticketIn(text), keep: 'collection' }));
    assert.equal((await node.ended(id)).state, 'completed');
    await curl(node, dir, format === 'raw' ? `/blobs/${hash}?download`
      : `/collections/${hash}?format=zip`, '-OJ');
    if (isFolder || format !== 'raw') await unzip(dir, name);
  },
};

test('files and folders cross the clients', { skip: missing || lacking('unzip') }, async (t) => {
  const context = await (await openBrowser(t)).newContext(
    { permissions: ['clipboard-read', 'clipboard-write'] });
  // Each node is alone in its cluster, so a name can come only with the ticket.
  const [from, to] = await Promise.all([0, 1].map(async () => {
    const node = await Firnd.start(t);
    return { node, page: await openPage(context, node.url('/#/files')) };
  }));

  for (const [adder, add] of Object.entries(adders))
    for (const [fetcher, fetch] of Object.entries(fetchers))
      for (const isFolder of [false, true])
        await t.test(`a ${isFolder ? 'folder' : 'file'} from ${adder} to ${fetcher}`, async (tt) => {
          // No name is a part of another, because rows are found by their text.
          const name = `${adder} & ${fetcher}${isFolder ? ' folder' : '.pdf'}`;
          const item = makeItem(tt, name, isFolder);
          const dir = tempDir(tt);
          await fetch(to, await add(from, item), dir, item);
          assert.deepEqual(filesIn(dir), filesIn(item.dir));
        });

  /** A ticket as iroh makes it. */
  async function sendUnnamed(item) {
    const { hash } = JSON.parse(await from.node.output(['send', '--json', item.name], { cwd: item.dir }));
    return from.node.ticket(hash, { sequence: true });
  }

  await t.test('a collection whose ticket has no name is named by its content', async (tt) => {
    for (const item of [makeItem(tt, 'unnamed.pdf', false), makeItem(tt, 'unnamed', true)]) {
      const dir = tempDir(tt);
      await fetchers.page(to, await sendUnnamed(item), dir, item);
      assert.deepEqual(filesIn(dir), filesIn(item.dir));
    }
    assert.match(await rowOf(to.page, 'unnamed.pdf').innerText(), /19\.5 KiB/);
  });

  await t.test('the drawer downloads the file of a collection that was fetched without keep', async (tt) => {
    const item = makeItem(tt, 'loose.pdf', false);
    const dir = tempDir(tt);
    const { hash } = await to.node.fetch({ ticket: await sendUnnamed(item) });
    await show(to.page, `#/files/${hash}`);
    await download(to.page, dir, () => to.page.locator('.drawer').getByRole('button', { name: 'Download' }).click());
    assert.deepEqual(filesIn(dir), filesIn(item.dir));
    await to.page.keyboard.press('Escape');
  });

  await t.test('the page sends small files in a batch, or singly if the batch fails', async (tt) => {
    const batches = '**/blob-batch?*';
    for (const [name, respond] of [['batch', (route) => route.continue()],
      ['no batch', (route) => route.fulfill({ status: 413 })]]) {
      const item = makeItem(tt, name, true);
      const dir = tempDir(tt);
      let seen = 0;
      const page = await from.page.context().newPage();
      await page.route(batches, (route) => { seen++; return respond(route); });
      await page.goto(from.page.url());
      await fetchers.client(to, await adders.page({ page }, item), dir);
      await page.close();
      assert.deepEqual(filesIn(dir), filesIn(item.dir));
      assert.equal(seen, 1);
    }
  });

  await t.test('a folder keeps a name with a control character', async (tt) => {
    const item = makeItem(tt, 'from a Mac', true);
    const dir = tempDir(tt);
    writeFileSync(join(item.dir, item.name, 'Icon\r'), '');
    const expected = filesIn(item.dir);
    await fetchers.client(to, await adders.page(from, item), dir);
    assert.deepEqual(filesIn(dir), expected);
  });

  assertCalm(from.page);
  assertCalm(to.page);
});

test('a collection remains a collection on another member', { skip: missing }, async (t) => {
  const [attic, cellar] = await startWithSecret(t, 'attic', 'cellar');
  await attic.connect(cellar.peer);
  await until('they are one cluster', async () => (await Promise.all([attic, cellar].map(
    (node) => node.api('GET', '/nodes')))).every(({ items }) => items.length === 2));
  const token = await attic.newToken('browser', 'operator');
  const context = await (await openBrowser(t)).newContext(
    { extraHTTPHeaders: { authorization: `Bearer ${token}` } });
  const page = await openPage(context, attic.url('/#/files'));

  await t.test('when its hash is pasted', { skip: lacking('unzip') }, async (tt) => {
    const item = makeItem(tt, 'report.pdf', false);
    const dir = tempDir(tt);
    const { hash } = JSON.parse(await cellar.output(['send', '--json', item.name], { cwd: item.dir }));
    await fetchers.page({ node: attic, page }, hash, dir, item);
    assert.deepEqual(filesIn(dir), filesIn(item.dir));
  });

  await t.test('when the page sends it', async (tt) => {
    const item = makeItem(tt, 'photos', true);
    const hash = await attic.output(['add', '-q', item.name], { cwd: item.dir });
    await show(page, '#/files');
    await rowOf(page, 'photos').getByRole('button', { name: /^More/ }).click();
    await page.getByRole('menuitem', { name: 'Send to…' }).click();
    await page.getByLabel('cellar').check();
    await page.getByRole('button', { name: 'Send', exact: true }).click();
    await until('it is a collection there', async () =>
      (await cellar.api('GET', '/collections')).items.some((c) => c.hash === hash && c.bytes === 40_000));
  });

  assertCalm(page);
});
