// A disk that stops responding: a frozen file system, and a device that completes no request.

import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';

import { admit, formCluster, startNode, untilVoters } from '../lib/cluster.mjs';
import { FailingDisk } from '../lib/failing_disk.mjs';
import { lacking } from '../lib/installed.mjs';
import { tempDir } from '../lib/scope.mjs';
import { STEP_MS, until, within } from '../lib/wait.mjs';

const findings = async (node, code) => (await node.api('GET', '/findings')).items.filter((it) => it.code === code);
const stalledMembers = async (node) => (await findings(node, 'member_stalled')).map((it) => it.subject).sort().join();

/** Uses new connections, because an open one may belong to a blocked thread. */
async function assertReportsStall(node) {
  const get = async (path) => (await promisify(execFile)('curl', ['-s', '-m45', node.url(path)])).stdout;
  await node.untilLogged(/the disk of the data directory has not responded/);
  assert.match(await node.output(['status']), /is failing: store: the disk has not responded/);
  assert.equal(JSON.parse(await node.output(['status', '--json'])).storage, null);
  const doctor = await node.cli(['doctor']);
  assert.match(doctor.out, /the disk has not responded/);
  assert.match(doctor.out, /thaw the file system/);
  assert.match((await node.cli(['add', import.meta.filename])).err, /disk has not responded/);
  assert.match((await node.cli(['status', '--all'])).err, /disk has not responded/);
  assert.match(await get('/readyz'), /\[-\]store failed: the disk has not responded/);
  assert.match(await get('/metrics'), /^firn_disk_stalled 1$/m);
  assert.equal(await get('/livez'), 'ok\n');
}

test('a voter and a consumer report a stalled disk to their clients and to the members, until it responds',
  { skip: lacking('mkfs.ext4') }, async (t) => {
  const [frozen, hung] = [await FailingDisk.create(t), await FailingDisk.create(t)];
  if (!frozen || !hung) {
    t.skip('no failing disk can be mounted here');
    return;
  }
  const start = (name, disk) => startNode(t, { name, dir: disk && join(disk.dir, 'data'),
    discovery: ['exchange'], args: ['--store.min_free=1MiB', '--http.threads=1', '--http.request_timeout=1h'] });
  const [atlas, birch, voter, consumer, paused] = await Promise.all([
    start('atlas'), start('birch'), start('voter', frozen), start('consumer', hung), start('paused')]);
  const splitDir = tempDir(t);
  mkdirSync(join(hung.dir, 'blobs'));
  symlinkSync(join(hung.dir, 'blobs'), join(splitDir, 'blobs'));
  const split = await startNode(t, { name: 'split', dir: splitDir, args: ['--store.min_free=1MiB'] });
  await formCluster([atlas, birch, voter]);
  await admit(atlas, consumer, '--consumer');
  await untilVoters([atlas, birch, voter], 3);
  await until('the voter knows the consumer', async () => (await voter.api('GET', '/nodes')).items.length === 4);
  const { hash } = await atlas.addBytes(randomBytes(100));
  await voter.fetch({ hash, peers: [atlas.peer] });

  await until('the voter has reported', async () => /^voter\tworks/m.test(await atlas.output(['status', '--all'])));

  const memberList = () => readFileSync(join(voter.dir, 'cluster'), 'utf8');
  const formerList = memberList();
  let upload;
  try {
    paused.freeze(true);
    await promisify(execFile)('fsfreeze', ['-f', frozen.dir]);
    await hung.flush();
    await hung.evict();
    await hung.stall();
    upload = voter.cli(['add', '-'], { input: randomBytes(1 << 20) }); // blocks the only HTTP thread
    await within(2 * STEP_MS, 'both nodes report the stall', Promise.all([voter, consumer].map(assertReportsStall)));
    await split.untilLogged(/the disk of blobs\/ in the data directory has not responded/);
    assert.match(await split.output(['status']), /is failing: store: the disk has not responded/);
    await until('a member names both nodes', async () => await stalledMembers(atlas) === 'consumer,voter');
    assert.deepEqual(await findings(atlas, 'member_full'), []);
    assert.match(await atlas.output(['status', '--all']), /^voter\tdisk stalled\t/m);
    await atlas.addImage('debian:1');
    await until('placement skips the voter', async () =>
      (await atlas.api('GET', '/images/debian/1/placement')).items.find((it) => it.name === 'voter')?.full);
    paused.freeze(false);
    await admit(atlas, paused, '--consumer');
    await until('the voter responds after the member list has changed', async () => /paused/.test(await voter.output(['nodes'])));
    assert.match(await within(STEP_MS, 'status responds although a transfer is listed', voter.output(['status'])), /is failing/);
  } finally {
    paused.freeze(false);
    await hung.recover();
    spawnSync('fsfreeze', ['-u', frozen.dir]);
  }

  assert.equal((await upload).code, 0);
  await split.untilLogged(/the disk responds again/);
  await until('the voter saves the member list', () => memberList() !== formerList);
  await until('the reports end', async () => await stalledMembers(atlas) === '');
  for (const node of [voter, consumer]) {
    await node.untilLogged(/the disk responds again/);
    assert.equal(await node.metric('firn_disk_stalled'), 0);
    await node.addBytes(randomBytes(100));
    assert.ok((await node.api('GET', '/audit')).items.some((it) => it.status === 503), 'the refusal is audited');
  }
  for (const node of [atlas, paused]) assert.doesNotMatch(node.log, /has not responded/);
});
