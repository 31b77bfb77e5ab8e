// A node removes the copies of deleted versions that it has fetched by itself, and no others.

import assert from 'node:assert/strict';
import { realpathSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { admit, formCluster } from '../lib/cluster.mjs';
import { lacking } from '../lib/installed.mjs';
import { NbdClient, startWithNbd } from '../lib/nbd.mjs';
import { unpackReleased } from '../lib/released.mjs';
import { tempDir } from '../lib/scope.mjs';
import { hasFile, hasReplica, sql, untilDeleted } from '../lib/stored.mjs';
import { letRun, until } from '../lib/wait.mjs';

const start = (t, name, env, ...args) =>
  startWithNbd(t, { cluster: '', discovery: ['exchange'], env, args: [`--node.name=${name}`, `--node.labels=role=${name}`, ...args] });
const pathOf = ({ ref }) => `/images/${ref.replace(':', '/')}`;
const tagsOf = async (node, { hash }) => (await sql(node, 'SELECT name FROM tags WHERE lower(hex(hash)) = ?', hash)).flat();
const untilReleased = (node, image) => until('the copy is released', async () => (await tagsOf(node, image)).length === 0);

/** The wall clock of a node with the environment `env` is ahead by the hours that were set last. */
function shiftedClock(t) {
  const clock = join(tempDir(t), 'clock');
  const setHours = (hours) => {
    writeFileSync(`${clock}.new`, String(hours * 3600));
    renameSync(`${clock}.new`, clock);
  };
  const env = { LD_PRELOAD: process.env.AHEAD_CLOCK, CLOCK_AHEAD: clock,
    ASAN_OPTIONS: `${process.env.ASAN_OPTIONS ?? ''}:verify_asan_link_order=0` };
  setHours(0);
  return { env, setHours };
}

test('a consumer removes only the unused copies that its rollout has fetched', { skip: lacking('sqlite3') }, async (t) => {
  const [member, host] = await Promise.all([start(t, 'member'), start(t, 'host')]);
  await formCluster([member]);
  await admit(member, host, '--consumer');
  await member.succeed(['images', 'rollout', 'os:stable', '--where', 'role=host']);
  const fetch = ({ hash }) => host.fetch({ hash, peers: [member.peer], keep: 'cache' });
  const os = {};
  for (const version of ['early', 'late', 'added', 'shared', 'twin', 'open', 'base', 'lost', 'first', 'second', 'current']) {
    os[version] = await member.addImage(`os:${version}`, 20_480);
    if (version === 'early') await fetch(os.early);
    await member.succeed(['images', 'promote', `os:${version}`, 'stable']);
    await until(`the host holds ${version}`, async () => (await tagsOf(host, os[version])).length > 0);
    if (version === 'added') await host.api('POST', '/blobs?keep=cache', { body: os.added.bytes });
  }
  await fetch(os.late);
  await host.api('GET', `/blobs/${os.shared.hash}/ticket`);
  await member.api('PUT', '/images/other/1', { body: os.twin.bytes });
  const overlay = join(realpathSync(tempDir(t)), 'vm');
  writeFileSync(overlay, 'an overlay');
  await host.succeed(['images', 'overlay', '--register', 'os:base', overlay]);
  await (await NbdClient.open(t, host.socket, 'os:open')).read(0, 512);

  // Both catalogues lose one version without a tombstone, as in a restore.
  await Promise.all([host.stop(), member.stop()]);
  for (const node of [host, member]) await sql(node, 'DELETE FROM doc_entries WHERE CAST(key AS TEXT) LIKE ?', 'image/os/lost/%');
  await member.restart({ samePort: true });
  const { first, second, ...kept } = os;
  for (const image of [os.early, os.late, os.added, os.shared, os.twin, os.open, os.base, first]) await member.api('DELETE', pathOf(image));
  await host.restart({ samePort: true });
  await untilDeleted(host, [first.hash]);
  // Only a later pass can remove this copy, so the first pass has then ended.
  await member.api('DELETE', pathOf(second));
  await untilDeleted(host, [second.hash]);
  assert.deepEqual(Object.keys(kept).filter((version) => !hasFile(host, kept[version])), []);
});

test('a consumer keeps its copy while the cluster may undo the deletion', { skip: lacking('sqlite3') }, async (t) => {
  const [member, host] = await Promise.all([start(t, 'member'), start(t, 'host')]);
  await formCluster([member]);
  await admit(member, host, '--consumer');
  await member.succeed(['images', 'rollout', 'os:stable', '--where', 'role=host']);
  const os = {};
  for (const version of ['unconfirmed', 'promoted', 'malformed', 'first', 'second', 'previous', 'current']) {
    os[version] = await member.addImage(`os:${version}`, 20_480);
    await member.succeed(['images', 'promote', `os:${version}`, 'stable']);
    await until(`the host holds ${version}`, async () => (await tagsOf(host, os[version])).length > 0);
  }
  const kept = [os.unconfirmed, os.promoted, os.malformed];
  for (const image of kept) await until('the rollout releases the copy', async () => (await tagsOf(host, image)).length === 0);
  const entryOf = (kind, { ref, hash }) => `/docs/image-catalogue/entries/${kind}/${ref.replace(':', '/')}/${hash}/`;
  const untilStatus = (path, status) =>
    until(`${path} gives ${status}`, async () => (await host.call('GET', `/api/v1${path}`)).status === status);

  // The member does not settle the record of another author.
  const { id: author } = await member.api('POST', '/authors', { json: {} });
  const removal = entryOf('removal', os.unconfirmed);
  await member.api('PUT', `${removal}?author=${author}`, { body: JSON.stringify({ node: member.id }) });
  await member.api('PUT', '/images/os/testing', { json: { version: 'promoted' } });
  for (const path of [removal, '/images/os/testing']) await untilStatus(path, 200);
  // Only the entries are deleted, as by a node that has missed the promotion.
  for (const image of [os.unconfirmed, os.promoted]) await member.api('DELETE', entryOf('image', image));
  await member.api('PUT', entryOf('image', os.malformed), { body: 'neither metadata nor a tombstone' });
  for (const image of kept) await untilStatus(pathOf(image), 404);

  // The pass that removes the first copy has ended when another one removes the second.
  for (const image of [os.first, os.second]) {
    await member.api('DELETE', pathOf(image));
    await untilDeleted(host, [image.hash]);
  }
  assert.deepEqual(kept.map((image) => hasFile(host, image)), [true, true, true]);
});

test('a node without a cluster removes a fetched replica a day after the deletion', { skip: lacking('sqlite3') }, async (t) => {
  const { env, setHours } = shiftedClock(t);
  const dir = join(unpackReleased(tempDir(t), '0.9.0', 'neighbours'), 'me');
  const node = await startWithNbd(t, { cluster: '', dir, env });
  const [fetched, uploaded] = [await node.api('GET', '/images/kept/1'), await node.addImage('os:1')];
  await node.api('DELETE', '/images/kept/stable');
  for (const path of ['/images/kept/1', '/images/os/1']) await node.api('DELETE', path);
  for (const image of [fetched, uploaded]) await untilReleased(node, image);
  await node.stop();
  setHours(25);
  await node.restart();
  await untilDeleted(node, [fetched.hash]);
  assert.ok(hasFile(node, uploaded), 'the uploaded file stays cached');
});

test('a full member removes a fetched replica a day after the deletion', { skip: lacking('sqlite3') }, async (t) => {
  const { env, setHours } = shiftedClock(t);
  const [origin, holder] = await Promise.all([start(t, 'origin', env), start(t, 'holder', env)]);
  await formCluster([origin, holder]);
  const images = [await origin.addUnreplicatedImage('os:1'), await origin.addUnreplicatedImage('os:2'), await origin.addUnreplicatedImage('os:3')];
  for (const image of images) await origin.api('PUT', `${pathOf(image)}/placement`, { json: { replicas: 'all' } });
  for (const image of images) await until('the holder has its replica', () => hasReplica(holder, image));
  // These keys fill the first page of the search for tombstones.
  for (let i = 0; i < 130; i++) await origin.addImage(`padding:${i}`, 512);
  for (const [image, hours] of [[images[0], 0], [images[1], 2], [images[2], 25]]) {
    setHours(hours);
    await origin.api('DELETE', pathOf(image));
    await until('the holder releases its replica', async () => (await tagsOf(holder, image)).length === 0);
  }
  await untilDeleted(holder, [images[0].hash]);
  await holder.succeed(['images', 'add', 'os:2', images[1].hash]);
  assert.deepEqual(images.map((image) => hasFile(holder, image)), [false, true, true]);
  assert.ok(hasFile(origin, images[0]), 'the uploaded file stays cached');
});

// The first pass begins within a second of the start, or of the first sync.
describe('a deletion that may not be final', { concurrency: true, skip: lacking('sqlite3') }, () => {
  async function replicate(origin, holder, ref) {
    const image = await origin.addUnreplicatedImage(ref);
    await origin.api('PUT', `${pathOf(image)}/placement`, { json: { replicas: 'all' } });
    await until('the holder has its replica', () => hasReplica(holder, image));
    return image;
  }

  /** Returns an image that was deleted a day ago. Both nodes are stopped. */
  async function deleteAndWaitADay(origin, holder, setHours) {
    const image = await replicate(origin, holder, 'os:1');
    await origin.api('DELETE', pathOf(image));
    await untilReleased(holder, image);
    await Promise.all([origin.stop(), holder.stop()]);
    setHours(25);
    return image;
  }

  test('a member that is cut off removes nothing until it has caught up', async (t) => {
    const { env, setHours } = shiftedClock(t);
    const [origin, holder] = await Promise.all([start(t, 'origin', env), start(t, 'holder', env)]);
    await formCluster([origin, holder]);
    const image = await deleteAndWaitADay(origin, holder, setHours);
    await holder.restart({ samePort: true });
    await letRun(holder, 2);
    assert.ok(hasFile(holder, image));
    await origin.restart({ samePort: true });
    await untilDeleted(holder, [image.hash]);
  });

  test('a member waits for a day after both the deletion and the release of its replica', async (t) => {
    const { env, setHours } = shiftedClock(t);
    const [origin, holder] = await Promise.all([start(t, 'origin', env), start(t, 'holder', env, '--images.grace=1s')]);
    await formCluster([origin, holder]);
    const [due, surplus, missed] = await Promise.all([1, 2, 3].map((version) => replicate(origin, holder, `os:${version}`)));
    await origin.api('DELETE', pathOf(due));
    await origin.succeed(['images', 'copies', surplus.ref, '1', '--where', 'role=origin']);
    for (const image of [due, surplus]) await untilReleased(holder, image);
    await holder.stop();
    await origin.api('DELETE', pathOf(missed));
    setHours(25);
    await origin.api('DELETE', pathOf(surplus));
    await holder.restart({ samePort: true });
    await untilReleased(holder, missed);
    await untilDeleted(holder, [due.hash]);
    await letRun(holder, 3);
    assert.deepEqual([surplus, missed].map((image) => hasFile(holder, image)), [true, true]);
  });
});
