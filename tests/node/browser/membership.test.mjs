// The life of a cluster on the Nodes page, from two fresh nodes and by clicks alone.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { test } from 'node:test';

import { assertAccessible, assertCalm, choose, missing, openBrowser, openPage,
  press } from '../lib/browser.mjs';
import { formCluster, startNode, untilVoters } from '../lib/cluster.mjs';
import { noise } from '../lib/content.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const fresh = (t, name, site) =>
  startNode(t, { name, args: [`--node.labels=site=${site}`] });

const row = (page, node) => page.locator(`tr[data-id="${node.id}"]`);
const dialog = (page) => page.locator('dialog');
const shows = (locator, hasText) => locator.filter({ hasText }).waitFor();

async function join(page, text) {
  await dialog(page).getByLabel('Invitation').fill(text);
  await press(dialog(page), 'Join');
}

test('a cluster on the Nodes page', { skip: missing }, async (t) => {
  const [atlas, birch] = await Promise.all([fresh(t, 'atlas', 'berlin'), fresh(t, 'birch', 'oslo')]);
  const context = await (await openBrowser(t)).newContext({ viewport: { width: 1440, height: 900 } });
  const page = await openPage(context, atlas.url('/#/nodes'));
  const other = await openPage(context, birch.url('/#/nodes'));
  const drawer = page.locator('.drawer');
  const clusterOf = (node) => node.api('GET', '/cluster');

  await t.test('one node creates a cluster, and the other joins with the command', async () => {
    await press(page, 'Create cluster');
    await dialog(page).getByLabel('Cluster name').fill('lab');
    await press(dialog(page), 'Create');
    await press(dialog(page), 'Create invitation');
    await shows(page.locator('.join-status'), 'Waiting for the node');
    const command = await page.locator('.command code').innerText();
    await page.getByText('The node does not appear?').click();
    await shows(dialog(page), 'too old for this cluster');
    await assertAccessible(page);

    const { hash } = await birch.addUnreplicatedImage('alpine:3');
    await press(other, 'Join cluster');
    await join(other, 'hello');
    await shows(dialog(other), 'This is not an invitation');
    await join(other, `$ sudo ${command.slice(0, 60)}\n${command.slice(60)}\n`);
    await shows(page.locator('.join-status.good'), 'birch has joined');
    await shows(dialog(other), 'The cluster does not list these images');
    assert.deepEqual(await other.locator('.command code').allInnerTexts(), [`firn images add alpine:3 ${hash}`, 'firn untag image:alpine:3']);
    await assertAccessible(other);
    await press(dialog(other), 'Close');
    await birch.succeed(['untag', 'image:alpine:3']);
    await shows(other.locator('.page-head'), 'Cluster lab: 2 nodes');
    await press(page, 'Close');
    await shows(row(page, birch), /birch\s*Online\s*127\.0\.0\.1:\d+\s*\d+\.\d+.*site=oslo.*free/);
    await shows(page.locator('.node-card'), 'site oslo');
  });

  await t.test('Add node creates only the invitation that the user has chosen', async () => {
    const usable = async () => (await atlas.api('GET', '/cluster/invitations')).items.filter((it) => !it.used_by);
    for (const replace of [false, true]) {
      if (replace) await page.goto(atlas.url('/#/nodes/add'));
      else await press(page, 'Add node');
      await dialog(page).getByLabel('Role').selectOption(replace ? 'replace' : 'consumer');
      await dialog(page).getByText('Other options').click();
      await assertAccessible(page);
      await press(dialog(page), 'Create invitation');
      await shows(dialog(page), 'admits one consumer until');
      await press(dialog(page), 'Close');
      const invitations = await usable();
      assert.deepEqual(invitations.map((it) => [it.consumer, it.replace]), [[true, replace]]);
      await atlas.api('DELETE', `/cluster/invitations/${invitations[0].id}`);
    }
  });

  await t.test('the details test the connection, and offer the diagnostic report', async () => {
    await row(page, birch).getByRole('link').click();
    await drawer.locator('.spark').first().waitFor();
    await press(drawer, 'Test connection');
    await shows(drawer, '4 of 4 replies');
    assert.match(await drawer.getByRole('button', { name: 'Diagnostic report' })
      .getAttribute('aria-description'), /firn dashboard/);
    await assertAccessible(page);
    await row(page, atlas).getByRole('link').click();
    const [download] = await Promise.all([page.waitForEvent('download'),
      drawer.getByRole('link', { name: 'Diagnostic report' }).click()]);
    assert.equal(download.suggestedFilename(), 'firn-atlas.json');
    await page.keyboard.press('Escape');
  });

  await t.test('Remove and Leave name the images that would be lost', async () => {
    await birch.addUnreplicatedImage('debian:12', 300_000);
    await birch.succeed(['images', 'overlay', 'debian:12', `${tempDir(t)}/web.qcow2`]);
    await until('atlas knows the overlay', async () => (await atlas.api('GET', '/overlays')).items[0]?.path);
    for (const node of [atlas, birch])
      await until('the image is at risk', async () =>
        (await node.api('GET', `/cluster/members/${birch.id}/drain`)).at_risk === 1);
    for (const [at, action] of [[page, 'Remove…'], [other, 'Leave cluster…']]) {
      await choose(row(at, birch), action);
      await shows(dialog(at), /the cluster loses:\s*image debian:12/);
      await shows(dialog(at), /no longer protect these bases:\s*debian:12 \(.*web\.qcow2\)/);
      await shows(dialog(at), /VMs on birch cannot fetch missing blocks/);
      await press(at, 'Cancel');
    }
    assert.equal((await clusterOf(atlas)).members.length, 2);
  });

  await t.test('a drain copies the image, and can be ended', async () => {
    await birch.api('DELETE', `/overlays/${(await birch.api('GET', '/overlays')).items[0].id}`);
    await choose(row(page, birch), 'Drain…');
    await shows(dialog(page), 'debian:12');
    await press(dialog(page), 'Drain');
    await shows(drawer, 'birch is drained');
    await shows(row(page, birch), 'Drained');
    await press(drawer, 'End drain');
    await shows(row(page, birch), 'Online');
    await page.keyboard.press('Escape');
  });

  await t.test('a member is demoted, and its pages disable the changes of the cluster', async (tt) => {
    const cedar = await fresh(tt, 'cedar', 'oslo');
    const { code } = await atlas.api('POST', '/cluster/invitations', { json: { ephemeral: true } });
    await cedar.succeed(['cluster', 'join', code]);
    await cedar.addBytes(noise(100), { tag: 'scratch' });
    await until('the member reports its file', async () =>
      (await atlas.api('GET', `/cluster/members/${cedar.id}/drain`)).loss_count === 1);
    await page.reload();
    await choose(row(page, cedar), 'Demote…');
    await shows(dialog(page), /the cluster loses:\s*tag scratch/);
    await press(dialog(page), 'Demote');
    await shows(row(page, cedar), 'consumer');
    await until('cedar is a consumer', async () => (await cedar.api('GET', '/node')).cluster.consumer);

    const consumer = await openPage(context, cedar.url('/'));
    for (const [path, name] of [['images', 'Add image'], ['images/debian/12', 'Change placement'], ['keys', 'New key'],
      ['access/invitations', 'Add node'], [`nodes/${atlas.id}`, 'Drain…']]) {
      await consumer.goto(cedar.url(`/#/${path}`));
      await consumer.locator('button[aria-description*="is a consumer"]', { hasText: name }).waitFor();
    }
    await consumer.goto(cedar.url('/#/services'));
    await press(consumer, 'Register service');
    await shows(dialog(consumer), 'a call must name it');
    await consumer.close();
    await atlas.api('DELETE', `/cluster/members/${cedar.id}`);
    await row(page, cedar).waitFor({ state: 'detached' });
  });

  await t.test('Remove drains a member first', async (tt) => {
    const dune = await fresh(tt, 'dune', 'berlin');
    await dune.succeed(['cluster', 'join', (await atlas.api('POST', '/cluster/invitations')).code]);
    const { hash } = await dune.addBytes(noise(1000), { tag: 'ledger' });
    await until('the member is online', async () =>
      (await atlas.api('GET', `/cluster/members/${dune.id}/drain`)).loss_count === 1);
    await choose(row(page, dune), 'Remove…');
    await shows(dialog(page), /the cluster loses:\s*tag ledger/);
    await press(dialog(page), 'Remove');
    await row(page, dune).waitFor({ state: 'detached' });
    assert.equal((await atlas.api('GET', '/tags/ledger')).hash, hash, 'the member of the same site has the file');
    // The page of another node may poll the drain once more before it learns of the removal.
    await other.goto('about:blank');
    other.complaints = other.complaints.filter((text) => !new RegExp(`${dune.id}/drain .*status of 404`).test(text));
  });

  await t.test('an offline member stays in the table and on the map, also after a restart', async () => {
    assertCalm(other);
    await birch.stop();
    await page.locator('.map-strokes .lost').waitFor({ state: 'attached' });
    assertCalm(page);
    await page.goto('about:blank');
    await atlas.stopAndRestart({ samePort: true });
    await page.goto(atlas.url('/#/nodes'));
    await shows(row(page, birch), /Offline\s*last seen .*127\.0\.0\.1:\d+\s*\d+\.\d+.*site=oslo.*free/);
    await shows(page.locator('.map-node[data-kind="offline"]'), 'birch');
    await shows(page.locator('.node-card'), 'site oslo');
    await page.locator('.map-strokes .lost').waitFor({ state: 'attached' });
  });

  await t.test('a member is removed, and the last one leaves with its files closed', async () => {
    await until('the replica of the drain counts again', async () => {
      const drain = await atlas.api('GET', `/cluster/members/${birch.id}/drain`);
      return drain.images === 1 && drain.at_risk === 0;
    });
    await choose(row(page, birch), 'Remove…');
    await shows(dialog(page), /No image or configuration is lost\.\s*birch is offline, so its files/);
    await press(dialog(page), 'Remove');
    await row(page, birch).waitFor({ state: 'detached' });
    await page.locator('.map-node[data-kind="offline"]').waitFor({ state: 'detached' });
    await choose(row(page, atlas), 'Leave cluster…');
    await press(dialog(page), 'Leave');
    await page.getByRole('button', { name: 'Create cluster' }).waitFor();
    assert.equal((await atlas.api('GET', '/access')).open_without_cluster, false);
    await assertAccessible(page);
    assertCalm(page);
  });
});

test('three members shrink to one', { skip: missing }, async (t) => {
  const nodes = await Promise.all(['atlas', 'birch', 'cedar'].map((name) => startNode(t, { name, discovery: ['exchange'] })));
  const [atlas, birch, cedar] = nodes;
  await formCluster(nodes);
  await untilVoters(nodes, 3);
  const page = await openPage(await (await openBrowser(t)).newContext({ viewport: { width: 1440, height: 900 } }), birch.url('/'));
  const card = (name) => page.locator('.node-card', { hasText: name });

  await t.test('a card has the stored figure of the tile and the client, and names the invitation', async () => {
    const folder = tempDir(t);
    writeFileSync(`${folder}/disk`, noise(3 << 20));
    await birch.succeed(['add', folder]);
    await shows(card('birch'), /3\.0\d MiB stored/);
    await shows(page.getByRole('region', { name: 'Storage' }), /3\.0\d MiB stored/);
    assert.match(await birch.output(['status']), /^storage +3\.0\d* MiB used/m);
    await until('another member has the figure', async () =>
      (await atlas.topology()).nodes.find(({ id }) => id === birch.id).bytes >= 3 << 20);
    await shows(card('atlas'), 'named in an invitation');
  });

  await t.test('Remove predicts a blocked drain, and the pending removal survives a reload', async () => {
    await birch.addImage('web:1');
    await birch.api('PUT', '/images/web/1/placement?wait=60', { json: { replicas: 3 } });
    await page.goto(birch.url('/#/nodes'));
    await choose(row(page, cedar), 'Remove…');
    await shows(dialog(page), 'A drain cannot finish at present, because of the image web:1: it needs 3 replicas, but only 2');
    assert.equal(await dialog(page).getByLabel('Drain cedar first').isChecked(), false);
    await dialog(page).getByLabel('Drain cedar first').check();
    await press(dialog(page), 'Remove');
    await shows(row(page, cedar), /Drain blocked\s*Removal pending/);
    await page.reload();
    await shows(row(page, cedar), /Drain blocked\s*Removal pending/);
    await page.goto(birch.url('/#/files'));
    await birch.api('PUT', '/images/web/1/placement', { json: { replicas: 2 } });
    await page.getByText('cedar was removed').waitFor();
  });

  await t.test('the removal of the offline leader needs consent, and Nodes shows the missing majority', async () => {
    await untilVoters([atlas, birch], 1);
    const isLeader = (await birch.api('GET', '/cluster')).keys.leader === birch.id;
    const [leader, survivor] = isLeader ? [birch, atlas] : [atlas, birch];
    await page.goto(survivor.url('/#/nodes'));
    await leader.stop();
    await shows(row(page, leader), 'Offline');
    await choose(row(page, leader), 'Remove…');
    await press(dialog(page), 'Remove');
    await shows(dialog(page), /Continue without a majority\?.*was not removed: it is a voter/);
    assert.equal((await survivor.api('GET', '/nodes')).items.length, 2);
    await press(dialog(page), 'Continue');
    await shows(page.locator('.page-head'), '1 node, no majority');
    await shows(page.locator('.problem'), 'firn cluster recover');
    await assertAccessible(page);
  });
});

test('Leave names the setting that makes a provisioned node rejoin', { skip: missing }, async (t) => {
  const invitation = await (await startNode(t)).quiet('cluster', 'new', '--reusable');
  const host = await startNode(t, { env: { FIRN_CLUSTER_JOIN: invitation } });
  await until('the host has joined', async () => (await host.api('GET', '/cluster')).join.state === 'joined');
  const page = await openPage(await (await openBrowser(t)).newContext(), host.url('/#/nodes'));
  await choose(row(page, host), 'Leave cluster…');
  await shows(dialog(page), /next start[^]*remove the setting cluster\.join\./);
  assert.doesNotMatch(await dialog(page).innerText(), /needs a new invitation/);
});
