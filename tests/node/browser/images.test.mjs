// The page Images, with a cluster of two nodes.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';

import { cellsOf, freedText, isProtected, isSignedImage, latestOf, nextVersion, parentsOf, rollbackChoices }
  from '../../../web/src/lib/images.js';
import { assertAccessible, assertCalm, goTo, missing, openBrowser, openPage, overflow } from '../lib/browser.mjs';
import { formCluster } from '../lib/cluster.mjs';
import { MIB } from '../lib/disk_image.mjs';
import { compress, contentOf, digest, file, startImporter, startOrigin } from '../lib/origin.mjs';
import { newPublisher } from '../lib/signing.mjs';
import { until } from '../lib/wait.mjs';

test('the suggested version and the latest version', () => {
  const date = new Date(2027, 0, 5, 23, 30);
  for (const [last, next] of [[undefined, '2027-01-05'], ['1.9', '1.10'], ['v09', 'v10'], ['12-amd64', '13-amd64'],
    ['edge', '2027-01-05'], ['20261201', '20270105'], ['2027-01-05', '2027-01-05.2'], ['20270105.2', '20270105.3']])
    assert.equal(nextVersion(last, date), next);
  const latest = (...versions) => latestOf(versions.map((version) => ({ version }))).version;
  assert.deepEqual([latest('1', '2-rc1'), latest('1-beta', '1-rc2'), latest('1', '2-arch')], ['1', '1-rc2', '2-arch']);
});

test('a rollback offers the previous version, and then the lower ones', () => {
  const choices = (current, ...rest) => rollbackChoices(current, ['1', '5', '7'].map((version) => ({ version })), ...rest);
  assert.deepEqual([choices('7', '1'), choices('1', '7'), choices('7'), choices('1')], [['1', '5'], ['7'], ['5', '1'], []]);
  assert.deepEqual(choices('1', '5', { moves: ['5', '7', '6', '1', null].map((from) => ({ from })) }), ['5', '7']);
});

test('deleting frees only the replicas that nothing else keeps', () => {
  const version = (name, more) => ({ name, version: '1', hash: 'h', size: 9000, allocated_size: 100, in_use: [], overlays: [], ...more });
  const kept = (...nodes) => nodes.map((node) => ({ node, state: 'kept' }));
  const places = { 'a:1': [...kept('x', 'y'), { node: 'z', state: 'wanted' }], 'b:1': kept('x'),
    'pinned:1': [{ node: 'x', state: 'kept', pinned: true }] };
  const freed = (doomed, ...others) => freedText(doomed, [...doomed, ...others], places);
  assert.equal(freed([version('a'), version('b')]), 'Deleting frees up to 200 B in total on 2 nodes.');
  assert.equal(freed([version('a')], version('b')), 'Deleting frees up to 100 B in total on 1 node. a:1 has the same content as b:1.');
  assert.equal(freed([version('b')], version('a')), 'Deleting frees nothing. b:1 has the same content as a:1.');
  assert.equal(freed([version('a')], version('b', { overlays: [{ node: 'z' }] })),
    'Deleting frees nothing. a:1 has the same content as b:1, which VMs or overlays use.');
  assert.equal(freed([version('a', { overlays: [{ node: 'z' }] })]), 'Deleting frees nothing. VMs or overlays keep a:1.');
  assert.equal(freed([version('pinned')]), 'Deleting frees nothing. pinned:1 is pinned on 1 node.');
  assert.match(freed([version('a', { conflict: true })]), /unknown/);
});

test('the parents end at a replaced version, and in a cycle', () => {
  const ref = (version, hash = version) => ({ name: 'a', version, hash });
  const versions = [{ ...ref('1'), parent: ref('1') }, { ...ref('2'), parent: ref('1', 'other') }, { ...ref('3'), parent: ref('2') }];
  assert.deepEqual(parentsOf(versions[2], versions).map((it) => [it.version, it.isDeleted]), [['2', false], ['1', true]]);
  assert.equal(parentsOf(versions[0], versions).length, 4);
});

test('one signed version or channel makes an image signed', () => {
  const unsigned = { signed_channels: [] };
  assert.ok(isSignedImage([unsigned, { signatures: [{}] }]));
  assert.ok(isSignedImage([unsigned, { signed_channels: [{}] }]));
  assert.ok(!isSignedImage([unsigned, {}]));
});

test('the patterns of publishers protect names of their kind, in any case', () => {
  const publishers = [{ patterns: ['web-*', 'image:c++.1'] }, { patterns: ['config:*'] }];
  assert.deepEqual(['Web-a', 'web', 'my-web-a', 'c++.1', 'c++x1'].filter((name) => isProtected(publishers, 'image', name)),
    ['Web-a', 'c++.1']);
  assert.ok(isProtected(publishers, 'config', 'web'));
});

test('a replica that will not arrive is flagged', () => {
  const cell = (place, sourceIsOnline = true) => {
    const { tone, words } = cellsOf({ warning: 'too few', items: [
      { name: 'a', state: 'wanted', connected: true, ...place }, { name: 'b', state: 'kept', connected: sourceIsOnline },
    ] }, 200).find((it) => it.name === 'a');
    return `${tone}: ${words}`;
  };
  assert.equal(cell({}), 'busy: fetching');
  assert.equal(cell({ progress: { state: 'running', bytes_done: 50 } }), 'busy: 25%');
  assert.equal(cell({ progress: { state: 'failed', error: 'no disk' } }), 'bad: failed');
  assert.equal(cell({}, false), 'bad: missing');
  assert.equal(cell({ state: 'none', full: true }), 'bad: no space');
  assert.equal(cell({ refused: true, progress: { state: 'failed', error: 'not trusted' } }), 'bad: refused');
});

test('during a shortage, a replica is marked as surplus only if the policy does not count it', () => {
  const items = ['kept', 'surplus'].map((state) => ({ name: state, state, connected: true }));
  const words = (online) => cellsOf({ warning: 'too few', online, items }, 1).map((it) => it.words);
  assert.deepEqual([words(1), words(2)], [['complete', 'surplus'], ['complete', 'complete']]);
});

test('the page Images', { skip: missing }, async (t) => {
  const origin = await startOrigin(t);
  const ci = newPublisher(t);
  const [attic, barn] = await Promise.all(['attic', 'barn'].map((name) =>
    startImporter(t, origin.address, { cluster: '', args: [`--node.name=${name}`, `--node.labels=site=${name}`,
      ...name === 'attic' ? [`--trust.publishers=${ci.entry('signed')}`] : []] })));
  await formCluster([attic, barn]);
  const context = await (await openBrowser(t)).newContext({ permissions: ['clipboard-read', 'clipboard-write'] });
  const page = await openPage(context, attic.url('/'));
  const dialog = page.getByRole('dialog');
  const press = (name) => page.getByRole('button', { name, exact: true }).click();
  const confirm = async (name) => {
    await dialog.getByRole('button', { name, exact: true }).click();
    await dialog.waitFor({ state: 'detached' });
  };
  const choose = async (ref, name) => {
    await press(`More for ${ref}`);
    await page.getByRole('menuitem', { name }).click();
  };
  const cell = (text) => page.getByRole('list', { name: 'Replica on each node' }).getByRole('listitem').filter({ hasText: text });
  const shown = (ref) => page.getByRole('heading', { name: `Boot ${ref}`, exact: true }).waitFor();
  const fact = (name, text) => page.locator('.fact', { has: page.getByText(name, { exact: true }), hasText: text });
  const versionOf = async (word) => (await attic.api('GET', `/images/debian/${word}`)).version;
  const first = randomBytes(2 * MIB);
  const placement = '/images/debian/12/placement';

  await t.test('an upload becomes a version, with the command to boot it', async () => {
    await barn.api('PATCH', '/limits', { json: { download_bytes_per_s: 20_000 } }); // for its replica in the next test
    await goTo(page, 'Images');
    await page.getByText('No images yet.').waitFor();
    await press('Add image');
    await dialog.getByLabel('File', { exact: true }).setInputFiles({ name: 'debian-12.raw', mimeType: 'text/plain', buffer: first });
    await dialog.getByLabel('Version').fill('12');
    await dialog.getByLabel('Description').fill('Base system');
    await assertAccessible(page);
    await confirm('Add');
    await shown('debian:12');
    assert.deepEqual(await attic.getBytes((await attic.api('GET', '/images/debian/12')).hash), first);
    await page.getByText('firn images overlay debian:12 vm.qcow2').waitFor();
  });

  await t.test('an empty file is refused', async () => {
    const other = await openPage(context, attic.url('/#/images'));
    await other.getByRole('button', { name: 'Add image' }).click();
    await other.getByLabel('File', { exact: true }).setInputFiles({ name: 'hollow.raw', mimeType: 'text/plain', buffer: Buffer.alloc(0) });
    await other.getByRole('button', { name: 'Add', exact: true }).click();
    await other.getByRole('alert').getByText(/the file is empty/i).waitFor();
    assert.deepEqual((await attic.api('GET', '/images?name=hollow')).items, []);
    await other.close();
  });

  await t.test('the grid follows a rollout on another node', async () => {
    await press('Change placement');
    await dialog.getByLabel('Placement').selectOption('all');
    await confirm('Save');
    await cell(/barn [1-9]\d?%/).waitFor();
    await page.getByText('1 of 2, 1 fetching').waitFor();
    await assertAccessible(page);
    await barn.api('PATCH', '/limits', { json: { download_bytes_per_s: 0 } });
    await cell('barn complete').waitFor();
    await page.getByText('2 of 2', { exact: true }).waitFor();
  });

  await t.test('an import gets the next version, and its rollout shows the saved bytes', async () => {
    const packed = compress('gzip', Buffer.concat([first, Buffer.alloc(4 * MIB)]));
    await press('Add version');
    await dialog.getByLabel('Import from a URL').check();
    await dialog.getByText('The highest version is 12.').waitFor();
    await dialog.getByLabel('URL', { exact: true }).fill(origin.serve('/disk.raw.gz', file(packed)));
    await dialog.getByLabel('Checksum').fill(`sha256:${digest(packed)}`);
    assert.equal(await dialog.getByLabel('Replicas').inputValue(), 'all');
    assert.equal(await dialog.getByLabel('Description').inputValue(), 'Base system');
    await confirm('Add');
    await shown('debian:13');
    await page.locator('.fact', { hasText: /reuse of other versions\s*(1\.9\d|2\.00) MiB/ }).waitFor();
    await page.locator('.fact', { hasText: /holes\s*(3\.9\d|4\.00) MiB/ }).waitFor();
  });

  await t.test('promote and roll back; a version opens on this page', async () => {
    await until('the keys are ready', async () => (await attic.api('GET', '/cluster')).keys.state === 'ready');
    await press('Promote 13');
    await confirm('Promote');
    assert.equal(await versionOf('stable'), '13');
    await page.getByRole('region', { name: 'Channels' }).getByText('stable → 13').waitFor();
    await press('Roll back stable');
    await confirm('Roll back');
    assert.equal(await versionOf('stable'), '12');
    assert.deepEqual((await attic.api('GET', '/audit?target=debian/stable')).items.map((line) => line.change),
      ['version=12', 'version=13']);
    await page.getByRole('link', { name: '12', exact: true }).click();
    await shown('debian:12');
    assert.equal(new URL(page.url()).hash, '#/images/debian/12');
  });

  await t.test('the address of a disk has the hash, and its reader is shown', async () => {
    const { hash } = await attic.api('GET', '/images/debian/12');
    await choose('debian:12', 'Copy the address of the disk');
    await page.getByText('Address copied').waitFor();
    const address = await page.evaluate(() => navigator.clipboard.readText());
    assert.equal(address, attic.url(`/api/v1/images/debian/12/disk?hash=${hash}`));
    assert.deepEqual(Buffer.from(await (await fetch(address)).arrayBuffer()), first);
    await until('the node is a reader', async () => (await attic.api('GET', '/images/debian/12')).readers.length > 0);
  });

  await t.test('placement by usage has a reason, keeps its minimum, and ends', async () => {
    await attic.api('PUT', placement, { json: { replicas: 'auto', minimum: 1 } });
    await until('the node keeps a replica for its VMs', async () =>
      (await attic.api('GET', placement)).items.some((it) => it.usage === 'used' && it.state === 'kept'));
    await page.reload();
    await page.getByText('by usage, at least 1 replica').waitFor();
    await page.getByTitle('attic: VMs on this node use the image, so it keeps a replica').waitFor();
    await page.getByRole('region', { name: 'In use on' }).getByRole('link', { name: 'attic' }).waitFor();
    for (const [kind, minimum] of [['auto', 1], ['none', undefined]]) {
      await press('Change placement');
      await dialog.getByLabel('Placement').selectOption(kind);
      await confirm('Save');
      assert.equal((await attic.api('GET', placement)).auto?.minimum, minimum);
    }
    await page.getByText('No policy is set').waitFor();
  });

  await t.test('a policy that cannot be met is flagged with the reason', async () => {
    await press('Change placement');
    await dialog.getByLabel('Number of replicas').fill('2');
    await dialog.getByLabel('Only on nodes').fill('barn');
    await press('Save');
    await dialog.getByText('A label must have the form KEY=VALUE').waitFor();
    await dialog.getByLabel('Only on nodes').fill('site=barn');
    await confirm('Save');
    await page.getByText('debian:12 has 1 of 2 replicas, and only 1 node can hold one').waitFor();
    await page.getByText('1 of 2, 1 missing').waitFor();
    await page.setViewportSize({ width: 390, height: 800 });
    assert.equal(await overflow(page), 0);
  });

  await t.test('deleting says what is lost', async () => {
    await attic.addUnreplicatedImage('debian:11', 11);
    await press('Delete old versions');
    await dialog.getByLabel('Highest versions to keep').fill('1');
    await dialog.getByText(/^Deleted on all nodes: 11$/).waitFor();
    await dialog.getByText(/^Deleting frees up to .* on 1 node\.$/).waitFor();
    await confirm('Delete');
    await shown('debian:13');
    assert.deepEqual((await attic.api('GET', '/images')).items.map((im) => im.version), ['12', '13']);

    await choose('debian:12', 'Delete…');
    await page.getByText('debian:12 is the version of stable. Move or delete each such channel first.').waitFor();
    await attic.api('PUT', '/images/debian/stable', { json: { version: '13' } });
    await choose('debian:12', 'Delete…');
    await dialog.getByText('Deleting frees nothing. A VM or a recent download keeps debian:12.').waitFor();
    await dialog.getByText(/read it in\s+the last day on attic/).waitFor();
    await confirm('Delete');
    await page.getByText('debian:12 was deleted').waitFor();
    await page.getByText(new RegExp("run: firn images add debian:12 [0-9a-f]{64} --description 'Base system' && " +
      "firn images copies debian:12 2 --spread '' --where site=barn$")).waitFor();
    await page.getByRole('link', { name: '12', exact: true }).waitFor({ state: 'detached' });
    await choose('debian', 'Delete all versions…');
    await dialog.getByText(/together with the channel stable/).waitFor();
    await confirm('Delete');
    await page.getByText('No images yet.').waitFor();
    assertCalm(page);
  });

  await t.test('a rollback follows the history, which shows the moves of another node', async () => {
    const move = (node, version) => node.api('PUT', '/images/app/stable', { json: { version } });
    const target = async () => (await attic.api('GET', '/images/app/stable')).version;
    const row = (text) => page.getByRole('table', { name: 'Channel history' }).locator('tbody tr').filter({ hasText: text });
    const open = async () => {
      await page.getByRole('button', { name: 'Roll back stable' }).and(page.locator(':not([aria-disabled])')).press('Enter');
      return dialog.getByLabel('Version').locator('option:checked').textContent();
    };
    for (const version of ['1', '5', '7']) await attic.api('PUT', `/images/app/${version}`, { body: `disk ${version}` });
    const { hash } = await attic.api('GET', '/images/app/5');
    await attic.api('PATCH', '/images/app/7', { json: { parent: { name: 'app', version: '5', hash } } });
    await move(attic, '1');
    await page.goto(attic.url('/#/images/app'));
    await page.getByRole('table', { name: 'Versions' }).getByText('from 5').waitFor();
    await row(/→ 1.*\d\d:\d\d.* on attic/).waitFor();
    await until('barn has the versions', async () => (await barn.api('GET', '/images?name=app')).items.length === 3);
    await move(barn, '7');
    await row(/1 → 7.* on barn/).waitFor();

    for (const [from, to] of [['7', '1'], ['1', '7']]) {
      assert.equal(await open(), `${to} (previous)`);
      assert.equal(await dialog.getByText('app:stable was rolled back from 7.').count(), to === '7' ? 1 : 0);
      await page.keyboard.press('Tab'); // Cancel
      await page.keyboard.press('Tab');
      await page.keyboard.press('Enter');
      await dialog.waitFor({ state: 'detached' });
      assert.equal(await target(), to);
      await row(new RegExp(`${from} → ${to}.* on attic`)).waitFor();
    }
    await page.getByRole('button', { name: 'Show all 4 moves' }).press('Enter');
    await row('→').nth(3).waitFor();
    await assertAccessible(page);
    assert.equal(await overflow(page), 0);
    assertCalm(page);

    await open();
    await move(barn, '5');
    await press('Roll back');
    await dialog.getByText('The channel stable has changed in the meantime').waitFor();
    await confirm('Leave it as it is');
    assert.equal(await target(), '5');
    await goTo(page, 'Images');
  });

  await t.test('a host that is not allowed, and a wrong checksum', async () => {
    const unlisted = await startOrigin(t);
    await press('Add image');
    await dialog.getByLabel('Import from a URL').check();
    await dialog.getByLabel('URL', { exact: true }).fill(unlisted.serve('/alpine.raw', file(first)));
    await press('Add');
    await dialog.getByText('This node is not allowed to download from 127.0.0.1.').waitFor();
    await dialog.getByLabel('URL', { exact: true }).fill(origin.serve('/alpine.raw', file(first)));
    await dialog.getByLabel('Checksum').fill(`sha256:${digest('another file')}`);
    await confirm('Add');
    await page.getByText(/The import failed: .*checksum/).waitFor();
  });

  await t.test('a failed import is no longer reported after a retry from another URL', async () => {
    const [, , name, version] = new URL(page.url()).hash.split('/');
    const retry = await attic.api('POST', `/images/${name}/${version}/import`,
      { json: { url: origin.serve('/other.raw', file(first)) } });
    await page.getByText('The import failed').waitFor({ state: 'detached' });
    assert.deepEqual(await contentOf(attic, retry), first);
  });

  await t.test('Overview names the download of a replica', async () => {
    await goTo(page, 'Overview');
    await attic.api('PATCH', '/limits', { json: { download_bytes_per_s: 20_000 } });
    await barn.api('PUT', '/images/web/1', { body: randomBytes(4 * MIB) });
    await barn.api('PUT', '/images/web/1/placement', { json: { replicas: 'all' } });
    await page.locator('.transfer-line', { hasText: /^web:1\s*[1-9]\d?%/ }).waitFor();
  });

  await t.test('a version shows its parents, its users by node, and the space that deleting frees', async () => {
    const evil = '<img src=x onerror=alert(1)>';
    let parent;
    for (const version of ['1', '2', '3']) {
      const { hash } = await attic.addUnreplicatedImage(`tree:${version}`, MIB);
      if (parent) await attic.api('PATCH', `/images/tree/${version}`, { json: { parent } });
      parent = { name: 'tree', version, hash };
    }
    await attic.api('PUT', '/images/tree/3/placement', { json: { replicas: 'all' } });
    for (const path of ['/vm/a.qcow2', `/vm/${evil}`])
      await attic.api('POST', '/overlays', { json: { name: 'tree', version: '1', path } });
    page.complaints.length = 0; // earlier tests provoke errors
    await page.goto(attic.url('/#/images/tree'));
    await fact('Disk space', 'Deleting frees up to 2.00 MiB in total on 2 nodes.').waitFor();
    await fact('Signed by', 'unsigned').waitFor();
    await attic.listUnreplicated('twin:1', parent.hash, MIB);
    await attic.api('PUT', '/images/twin/1', { json: { hash: parent.hash } });
    await fact('Disk space', 'up to 1.00 MiB in total on 1 node. tree:3 has the same content as twin:1.').waitFor();
    await fact('Parents', 'tree:2, from tree:1').getByRole('link', { name: 'tree:1' }).press('Enter');
    await fact('Disk space', 'Deleting frees nothing. VMs or overlays keep tree:1.').waitFor();
    const user = await page.getByRole('region', { name: 'In use on' }).getByRole('listitem').textContent();
    for (const text of ['attic', 'overlay /vm/a.qcow2', `overlay /vm/${evil}`]) assert.ok(user.includes(text), user);
    await assertAccessible(page);
    assert.equal(await overflow(page), 0);
    assertCalm(page);
  });

  await t.test('signers and refusals are shown, and each action that needs a key shows its command', async () => {
    const env = { FIRN_SIGNING_KEY: ci.file };
    for (const ref of ['signed:0', 'signed:1']) await attic.succeed(['images', 'add', ref, '-'], { env, input: randomBytes(1000) });
    await attic.succeed(['images', 'promote', 'signed:1', 'stable'], { env });
    await page.goto(attic.url('/#/images/signed'));
    await fact('Signed by', `(${ci.id}, trusted by this node)`).waitFor();
    const runShown = async (command) => {
      await dialog.getByText(`firn images ${command} --sign KEYFILE --url ${attic.url('')}`, { exact: true }).waitFor();
      await dialog.locator('[type=submit]').waitFor({ state: 'hidden' });
      await confirm('Cancel');
      await attic.succeed(['images', ...command.split(' '), '--sign', ci.file]);
    };
    await press('Promote 0');
    await dialog.getByLabel('Channel').press('Enter');
    await runShown('promote signed:0 stable');
    await page.getByText('stable → 0').waitFor();
    await page.getByRole('table', { name: 'Channel history' }).getByText('1 → 0').waitFor();
    await press('Roll back stable');
    await runShown('rollback signed:stable --from 0');
    await press('Add version');
    await dialog.getByLabel('Import from a URL').check();
    await dialog.getByLabel('URL', { exact: true }).fill('https://example.org/a?b&c');
    await dialog.getByLabel('Description').fill("it's $HOME");
    await dialog.getByText("firn images add signed:2 'https://example.org/a?b&c' '--description=it'\\''s $HOME' --sign KEYFILE").waitFor();
    await dialog.locator('[type=submit]').waitFor({ state: 'hidden' });
    await confirm('Cancel');
    const other = await openPage(context, barn.url('/#/images/signed/1'));
    await other.getByText(`stable → 1, signed by ${ci.id} (unverified)`).waitFor();
    // This node does not protect the name, but a new channel of a signed image needs the key too.
    await other.getByRole('button', { name: 'Promote 0' }).click();
    await other.getByText('This action needs a signature').waitFor();
    await other.locator('dialog').getByLabel('Channel').fill('edge');
    await other.getByText('firn images promote signed:0 edge --sign KEYFILE').waitFor();
    await other.locator('dialog [type=submit]').waitFor({ state: 'hidden' });
    await other.close();
    await barn.addImage('signed:2', 1000);
    await barn.succeed(['images', 'promote', 'signed:2', 'stable', '--unsigned']);
    await page.getByText('This node refuses version 2, because it is not signed. Claimed writer: barn.').waitFor();
    await page.getByText('This node refuses a move of stable, because it is not signed.').waitFor();
  });
});
