// Files, images, documents and the API on the page, with real daemons.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { assertCalm, goTo, missing, openBrowser, openPage } from '../lib/browser.mjs';
import { untilNodes } from '../lib/cluster.mjs';
import { pattern } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { until } from '../lib/wait.mjs';

const formula = '=HYPERLINK("x","y")<b>\u0007';

/** Different content for each number. */
const content = (n, size = 50_000) => {
  const bytes = pattern(size);
  bytes.writeUInt32LE(n);
  return bytes;
};

test('files and images of a cluster', { skip: missing }, async (t) => {
  const [attic, cellar, garage] = await Promise.all(['attic', 'cellar', 'garage'].map((name) =>
    Firnd.start(t, { cluster: 'files', args: ['--files.copies=1', `--node.name=${name}`, `--node.labels=site=${name}`] })));
  for (const other of [cellar, garage]) await attic.connect(other.peer);
  await untilNodes(attic, 3);
  const add = (name, n) =>
    attic.api('PUT', `/blobs?name_b64=${Buffer.from(name).toString('base64url')}`,
      { body: content(n) });
  const { hash: notes } = await add('notes.pdf', 1);
  const { hash: odd } = await add(formula, 2);
  const token = await attic.newToken('browser', 'operator');
  const context = await (await openBrowser(t)).newContext({
    extraHTTPHeaders: { authorization: `Bearer ${token}` } });
  const page = await openPage(context, attic.url('/#/files/here'));
  const row = (hash) => page.locator(`.blob[data-hash="${hash}"]`);
  const press = (name) => page.getByRole('button', { name, exact: true }).click();

  await t.test('a file is sent to another node, with its name', async () => {
    await row(notes).getByText('on 1 of 3').waitFor();
    await row(notes).getByRole('checkbox').check();
    await press('Send to…');
    await page.getByLabel('cellar').check();
    await press('Send');
    await page.locator('.notice', { hasText: 'cellar is fetching the file' }).waitFor();
    await until('it is there', async () => (await cellar.blobs()).items[0]?.names[0] === 'notes.pdf');
    await row(notes).getByRole('link').click();
    await page.locator('.drawer').getByRole('link', { name: 'cellar' }).waitFor();
    await page.keyboard.press('Escape');
  });

  await t.test('unusual names are not interpreted', async () => {
    await row(odd).getByRole('checkbox').check();
    assert.ok((await row(odd).innerText()).includes('=HYPERLINK("x","y")<b>\\u{7}'));
    assert.equal(await page.locator('main b').count(), 0);
  });

  await t.test('selected files are tagged and deleted', async () => {
    await press('Tag…');
    await page.getByRole('dialog').getByLabel('Name').fill('papers');
    await press('Set tag');
    await until('they have tags', async () => (await attic.status(notes)).tags[0] === 'papers/notes.pdf');
    await add('copy.pdf', 1);
    await press('Delete…');
    assert.match(await page.getByRole('dialog').innerText(), /on every member:(?=[^]*\ncopy\.pdf)(?=[^]*\nnotes\.pdf)/);
    await press('Delete');
    await until('they are gone', async () => (await attic.blobs()).items
      .every((b) => ![notes, odd].includes(b.hash)));
    await page.locator('.bulk').waitFor({ state: 'detached' });
  });

  await t.test('deleting a tagged file spares an identical value of a document', async () => {
    await attic.succeed(['docs', 'new', 'team']);
    const { hash } = await attic.api('PUT', '/blobs?name=motd&tag=greeting', { body: 'hello' });
    await attic.api('PUT', '/files/etc/issue', { body: 'hello' });
    await attic.succeed(['docs', 'set', 'team', 'greeting', 'hello']);
    await row(hash).getByRole('checkbox').check();
    await press('Delete…');
    assert.match(await page.getByRole('dialog').innerText(), /other holds \(document team\)\. Only its (name is|\d names are) removed/);
    await press('Delete');
    await row(hash).waitFor({ state: 'detached' });
    assert.deepEqual((await attic.api('GET', `/blobs/${hash}/holds`)).holds.map(({ kind }) => kind), ['document']);
  });

  await t.test('the search finds files and nodes', async () => {
    await add('report 2026.odt', 3);
    await page.keyboard.press('/');
    await page.keyboard.type('2026');
    await page.locator('.find-list').getByRole('link', { name: 'report 2026.odt' }).waitFor();
    await page.fill('#find', 'GARA');
    await page.locator('.find-list').getByRole('link', { name: 'garage' }).waitFor();
    await page.keyboard.press('ArrowDown');
    await page.keyboard.press('Enter');
    await page.waitForSelector(`.drawer [data-id="${garage.id}"]`);
    await page.keyboard.press('Escape');
  });

  await t.test('an image shows which node holds each version', async () => {
    const { hash } = await add('disk.raw', 4);
    await attic.api('PUT', '/images/debian/12.5', { json: { hash } });
    await page.fill('#find', 'debian:12');
    await page.locator('.find-list').getByRole('link', { name: 'debian' }).click();
    await page.getByRole('heading', { name: 'Boot debian:12.5' }).waitFor();
    await press('Change placement');
    await page.getByRole('dialog').getByLabel('Placement').selectOption('all');
    await press('Save');
    await page.getByText('3 of 3', { exact: true }).waitFor();
    assert.equal(await page.getByRole('list', { name: 'Replica on each node' }).getByText('complete').count(), 3);
    await press('Promote 12.5');
    await page.getByRole('dialog').getByRole('button', { name: 'Promote' }).click();
    await page.getByText('stable → 12.5', { exact: true }).waitFor();
  });

  await t.test('a YAML value is validated, and the value that it replaced is shown', async () => {
    const doc = await attic.api('POST', '/docs', { json: { name: 'backup' } });
    const { ticket } = await attic.api('POST', `/docs/${doc.id}/share`, { json: { mode: 'write' } });
    await cellar.api('POST', '/docs/join', { json: { ticket, name: 'backup' } });
    await attic.api('PUT', `/docs/${doc.id}/entries/plan.yaml`, { body: 'keep: 3\n' });
    await until('it is there', async () => (await cellar.api('GET', '/docs/backup')).entries === 1);
    await cellar.api('PUT', '/docs/backup/entries/plan.yaml', { body: 'keep: [3\n' });
    await until('the write is replicated', async () =>
      String(await attic.api('GET', '/docs/backup/entries/plan.yaml')) === 'keep: [3\n');
    await page.goto(attic.url(`/#/docs/${doc.id}`));
    await page.getByRole('button', { name: 'plan.yaml' }).click();
    await page.getByText(/This is not valid YAML: line \d/).waitFor();
    const replaced = page.locator('.replaced');
    await replaced.locator('pre .code-number', { hasText: '3' }).waitFor();
    assert.equal(await replaced.getByText(/This is not valid YAML/).count(), 0);
  });

  await t.test('the check of YAML finds repeated keys and unknown aliases, and accepts tags and several documents', async () => {
    const texts = ['', 'a: 1\n---\na: 2', 'a: !Ref b', 'a: &x {a: a}\nb: *x\nc: [d, e, d]', 'a: [1]\nb:\n"a": 2', 'a: &x 1\n---\nb: *x'];
    assert.deepEqual(await page.evaluate(async ([url, all]) => {
      const { checkYaml } = await import(url);
      return all.flatMap((text) => {
        try {
          return checkYaml(text) ?? [];
        } catch ({ mark, reason }) {
          return `${mark.line + 1}: ${reason}`;
        }
      });
    }, [attic.url('/assets/yaml.js'), texts]), ['3: duplicated mapping key', '3: unidentified alias "x"']);
  });

  await t.test('the log and the settings are shown', async () => {
    await goTo(page, 'Logs');
    await page.locator('.log li', { hasText: 'serving on' }).first().waitFor();
    await goTo(page, 'Settings');
    await page.locator('.settings', { hasText: 'site=attic' }).waitFor();
    assertCalm(page);
  });
});
