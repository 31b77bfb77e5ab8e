// Rollouts of channels: standing rules, preloads, waits, and the labels that select the targets.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { admit, startCluster, startNode, untilLinked } from '../lib/cluster.mjs';
import { configHelpers } from '../lib/configs.mjs';
import { Contract } from '../lib/contract.mjs';
import { Deployment } from '../lib/deployment.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { sseEvents } from '../lib/sse.mjs';
import { fileOf } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const scope = fileScope();
const MIB = 1 << 20;
let hub;

before(async () => {
  [hub] = await startCluster(scope, 1);
});

/** A consumer with the label role=ROLE. */
async function addHost(t, name, role, ...args) {
  const host = await startNode(t, { name, discovery: ['exchange'], args: [`--node.labels=role=${role}`, ...args] });
  await admit(hub, host, '--consumer');
  await until('the labels arrive', async () => (await labelsOf(host)).role === role);
  return host;
}

const labelsOf = async (node) => (await hub.api('GET', '/nodes')).items.find(({ id }) => id === node.id)?.labels ?? {};
const images = (...args) => hub.succeed(['images', ...args]);
const status = (name, query = '') => hub.api('GET', `/images/${name}/stable/rollout${query}`);
const channelOf = async (name) => (await hub.api('GET', `/images/${name}/stable`)).version;
const has = async (host, { hash }) => (await host.call('GET', `/api/v1/blobs/${hash}/status`)).body.state === 'complete';
const downloads = async (host) => (await host.api('GET', '/transfers')).items
  .filter(({ state }) => ['running', 'queued'].includes(state));
const tagsOf = async (host) => Object.fromEntries((await host.api('GET', '/tags')).items
  .filter(({ name }) => name.startsWith('image-rollout:')).map(({ name, hash }) => [name.split(':')[3], hash]));

describe('rollouts', { concurrency: 3 }, () => {
  test('the routes keep their contract', async (t) => {
    const [node] = await startCluster(t, 1);
    const { expect, refused } = new Contract().calls(() => node);
    const [image, config] = ['/api/v1/images/os/stable/rollout', '/api/v1/configs/app/rollout'];
    await node.addImage('os:1');
    await refused(404, 'rollout_not_found', 'getImageRollout', image);
    await refused(404, 'rollout_not_found', 'getImageRolloutEvents', `${image}/events`);
    await refused(404, 'rollout_not_found', 'patchImageRollout', image, { json: { paused: true } });
    await refused(400, 'invalid_request', 'putImageRollout', image, { json: {} });
    for (const word of ['1', 'latest'])
      await refused(409, 'rollout_refused', 'putImageRollout', `/api/v1/images/os/${word}/rollout`, { json: { where: {} } });
    assert.equal((await expect(200, 'putImageRollout', image, { json: { where: {} } })).body.state, 'idle');
    await refused(424, 'rollout_failed', 'getImageRollout', `${image}?wait=40`);
    await refused(404, 'image_not_found', 'patchImageRollout', image, { json: { preload: '2' } });
    await expect(200, 'patchImageRollout', `${image}?wait=40`, { json: { preload: '1' } });
    assert.equal((await expect(200, 'listRollouts', '/api/v1/rollouts')).body.items[0].preloading, true);
    await expect(204, 'deleteImageRollout', image);
    await refused(404, 'rollout_not_found', 'deleteImageRollout', image);

    const { tarOf } = configHelpers(t);
    await refused(404, 'config_not_found', 'getConfigRollout', config);
    await expect(201, 'publishConfiguration', '/api/v1/configs/app', tarOf({ a: '1' }));
    await refused(409, 'rollout_refused', 'patchConfigRollout', config, { json: { paused: true } });
    await node.api('POST', '/configs/app/followers', { json: { path: '/a', revision: 1, stages: true } });
    await expect(201, 'publishConfiguration', '/api/v1/configs/app?stages=1', tarOf({ a: '2' }));
    await refused(504, 'wait_timeout', 'getConfigRollout', `${config}?wait=0.1`);
    assert.equal((await expect(200, 'patchConfigRollout', config, { json: { paused: true } })).body.state, 'paused');
    assert.equal((await expect(200, 'getConfiguration', '/api/v1/configs/app')).body.staged.revision, 2);
    await expect(200, 'listRevisions', '/api/v1/configs/app/revisions');
    assert.match(await (await fetch(node.url(`${config}/events?wait=0.1`))).text(), /^event: timeout$/m);
  });

  test('a target notices a deleted file by itself, and is not ready until it has the file again', async (t) => {
    const [source] = await startCluster(t, 1);
    const host = await admit(source, await startNode(t), '--consumer');
    const { hash } = await source.addImage('os:1', MIB);
    const rollOut = () => source.succeed(['images', 'rollout', 'os:stable', '--all', '--wait']);
    await source.succeed(['images', 'promote', 'os:1', 'stable']);
    await rollOut();

    // The limit keeps the repair from ending before the test has seen the report.
    await host.api('PATCH', '/limits', { json: { download_bytes_per_s: 1000 } });
    rmSync(fileOf(host, hash));
    await until('the host reports the loss', async () =>
      (await source.api('GET', '/images/os/stable/rollout')).counts.done === 1);
    await host.api('PATCH', '/limits', { json: { download_bytes_per_s: 0 } });
    await rollOut();
    assert.ok(readFileSync(fileOf(host, hash)).equals(readFileSync(fileOf(source, hash))));
  });

  test('an empty file is refused, and a stored empty image blocks neither a rollout nor a drain', async (t) => {
    const [other, source] = await startCluster(t, 2);
    await admit(source, await startNode(t), '--consumer');
    const file = join(tempDir(t), 'disk.raw');
    writeFileSync(file, '');
    await source.fails(['images', 'add', 'os:1', file], code.failed, /the file is empty/);
    await source.listUnreplicated('os:1', (await source.addFile(file)).hash, 0);
    await source.succeed(['images', 'copies', 'os:1', '2']);
    await source.api('GET', '/images/os/1/placement?wait=30');
    await source.succeed(['images', 'promote', 'os:1', 'stable']);
    await source.succeed(['images', 'rollout', 'os:stable', '--all', '--wait']);
    await source.succeed(['images', 'copies', 'os:1', '1']);
    await other.succeed(['cluster', 'remove', '--drain', source.id]);
  });

  test('a rule stays in the background until --foreground', async (t) => {
    const [node] = await startCluster(t, 1);
    const rollout = ['images', 'rollout', 'os:stable'];
    const change = async (...args) => JSON.parse(await node.output([...rollout, '--json', ...args])).background;
    assert.equal(await change('--all'), false);
    assert.equal(await change('--background'), true);
    assert.equal(await change('--all', '--pause'), true);
    assert.equal(await change('--foreground'), false);
    await node.fails([...rollout, '--background', '--foreground'], code.usage, /exclude each other/);
    assert.equal((await node.call('PATCH', '/api/v1/images/os/stable/rollout', { json: { background: 1 } })).status, 400);
  });

  test('a signed release reaches consumers before its channel moves, with the token of a job', async (t) => {
    const { job: ci, publisher, members: [atlas, birch], consumers: hosts } = await Deployment.start(t,
      { consumers: ['web1', 'web2'], nodes: { atlas: { args: ['--trust.publishers='] } } });
    const job = (...args) => ci.succeed(['images', ...args], { env: { FIRN_SIGNING_KEY: publisher.text } });
    const add = async (version) => {
      const file = join(tempDir(t), 'disk.raw');
      writeFileSync(file, randomBytes(200_000));
      await job('add', `web:${version}`, file);
      return ci.api('GET', `/images/web/${version}`);
    };

    assert.match((await job('rollout', 'web:stable', '--where', 'role=hv')).err, /role=hv \(2 now\)/);
    const first = await add(1);
    assert.match((await job('promote', 'web:1', 'stable', '--preload')).err, /2 of 2 targets have web:1/);
    const second = await add(2);
    await job('promote', 'web:2', 'stable', '--wait', '--timeout', '40s');
    await hosts[0].untilLogged(/started: Delivering web:2/);
    await until('a host learns of the completion', async () => await hosts[0].metric('firn_rollouts{state="completed"}') > 0);
    assert.doesNotMatch(await hosts[0].output(['logs']), /web:stable: completed/, 'its time is unknown');
    for (const host of hosts) assert.deepEqual(await tagsOf(host), { current: second.hash, previous: first.hash });
    assert.equal((await ci.api('GET', '/images/web/2/placement?wait=30')).online, 2, 'a copy is no replica');
    assert.match(await hosts[0].output(['ls', '--why', second.hash]), /firn images rollout --remove web:stable/);

    // A rollback needs no download, so it works during a pause.
    await job('rollout', 'web:stable', '--pause');
    await job('rollback', 'web:stable', '--preload', '--allow-offline', '--timeout', '40s');
    assert.deepEqual(await tagsOf(hosts[0]), { current: first.hash, previous: second.hash });
    await job('rollout', 'web:stable', '--resume');
    await job('rollback', 'web:stable', '--wait');
    await job('rollback', 'web:stable', '--wait');
    assert.match((await job('rollout')).out, /^web:stable\t1\tcompleted\t2\/2\trole=hv$/m);
    await atlas.untilLogged(/rollout web:stable: started: Delivering web:2 to 2 targets/);

    // The hosts have the version, but not the right to use it. Only atlas accepts an unsigned move.
    await birch.fails(['images', 'promote', 'web:2', 'stable', '--unsigned'], code.failed, /not signed/);
    const { err } = await atlas.fails(['images', 'promote', 'web:2', 'stable', '--wait', '--unsigned'], code.failed, /web[12]: it refuses/);
    assert.match(err, /warning: web was signed before.* will ignore it, and keep web:1\./);
    await atlas.untilLogged(/rollout web:stable: failed/);
    assert.equal(await atlas.metric('firn_rollout_stuck{rollout="web:stable"}'), 1);
    await hosts[0].fails(['images', 'rollout', 'web:stable', '--remove'], code.failed, /consumer/);

    await job('rollout', 'web:stable', '--remove');
    await until('the copies are released', async () => Object.keys(await tagsOf(hosts[0])).length === 0);
    await atlas.fails(['images', 'promote', 'web:1', 'stable', '--wait', '--unsigned'], code.notFound, /has no rollout[^]*not moved/);
  });

  test('thirty releases reach hosts with space for three, while hosts join, restart and go offline', async (t) => {
    const quota = `--store.quota=${3.4 * MIB | 0}`;
    const [a, b] = await Promise.all(['small1', 'small2'].map((name) => addHost(t, name, 'small', quota)));
    const hosts = [a, b];
    await images('rollout', 'app:stable', '--where', 'role=small');
    let previous, current;
    for (let version = 1; version <= 30; version++) {
      [previous, current] = [current, await hub.addImage(`app:${version}`, MIB)];
      if (version === 8) await a.killAndRestart({ samePort: true });
      if (version === 12) await b.stop();
      if (version === 16) hosts.push(await addHost(t, 'small3', 'small', quota));
      if (version === 20) await b.restart({ samePort: true });
      const offline = version >= 12 && version < 20 ? ['--allow-offline'] : [];
      await images('promote', current.ref, 'stable', version % 3 ? '--wait' : '--preload', ...offline);
      for (const host of hosts.filter(({ isRunning }) => isRunning))
        assert.ok(await has(host, current), `${current.ref} is on each host`);
    }
    for (const host of hosts) assert.ok(await has(host, previous), 'a rollback needs no download');
  });

  test('a wait names each host that lacks the version, and a preload then leaves the channel', async (t) => {
    const [good, gone] = await Promise.all(['good', 'gone'].map((name) => addHost(t, name, 'db')));
    await hub.addImage('db:1');
    await hub.addImage('db:2');
    await hub.addImage('db:3', 2 * MIB);
    assert.match((await images('rollout', 'db:stable', '--where', 'role=nobody')).err, /no node has this label yet: role=nobody/);
    await hub.fails(['images', 'promote', 'db:1', 'stable', '--wait'], code.failed, /no targets/);
    await images('rollout', 'db:stable', '--where', 'role=db', '--wait', '--timeout', '40s');

    await gone.stop();
    await until('the host is offline', async () => (await status('db')).targets.some(({ online }) => !online));
    await hub.fails(['images', 'promote', 'db:2', 'stable', '--preload', '--timeout', '1s'], code.timeout,
      /gone: it is offline[^]*--allow-offline[^]*not moved/);
    assert.equal(await channelOf('db'), '1');
    assert.equal((await status('db')).preloading, false);

    // The same over REST.
    const path = '/api/v1/images/db/stable/rollout';
    const late = await hub.call('PATCH', `${path}?wait=0.2`, { json: { preload: '2' } });
    assert.equal(late.status, 504);
    assert.equal(late.body.rollout.counts.offline, 1);
    const types = [];
    for await (const { type } of sseEvents((await fetch(hub.url(`${path}/events?allow_offline=true`))).body)) types.push(type);
    assert.equal(types.at(-1), 'completed');
    const job = hub.call('GET', `${path}?version=2&wait=40`);
    await until('the job waits', async () => (await status('db')).attended);
    assert.match((await images('rollback', 'db:stable')).err, /Ended the preload of db:2\. db:stable still points at db:1/);
    assert.deepEqual([await channelOf('db'), (await status('db')).preloading], ['1', false]);
    assert.equal((await job).status, 424);
    await hub.api('PUT', '/images/db/stable', { json: { version: '2' } });
    assert.equal((await status('db', '?wait=40&allow_offline=true')).state, 'waiting');
    assert.equal((await hub.call('GET', `${path}?wait=40&version=1`)).status, 424);

    await hub.api('PATCH', '/cluster/settings', { json: { label: 'role=db', values: { 'store.quota': '1MiB' } } });
    await good.untilLogged(/shared setting store.quota/);
    await hub.fails(['images', 'promote', 'db:3', 'stable', '--preload', '--allow-offline'], code.failed, /good: it has no space/);
  });

  test('a preload is shared by twin jobs, holds its version, and yields to a rollback after its job has died', async (t) => {
    await addHost(t, 'vm', 'vm');
    for (const version of [1, 2, 3, 4, 5]) await hub.addImage(`vm:${version}`);
    await images('rollout', 'vm:stable', '--where', 'role=vm');
    for (const version of [4, 5]) await images('promote', `vm:${version}`, 'stable', '--wait');
    await images('rollout', 'vm:stable', '--pause');
    const preload = async (version) => {
      const job = hub.spawn(['images', 'promote', `vm:${version}`, 'stable', '--preload']);
      t.after(() => job.kill('SIGKILL'));
      await until('the job waits', async () => (await status('vm')).attended);
      return job;
    };

    const doomed = await preload(3);
    await images('rm', 'vm:3');
    assert.match((await doomed.done).err, /vm:3 was deleted during its preload/);

    const job = await preload(2);
    await hub.fails(['images', 'promote', 'vm:2', 'stable', '--preload', '--timeout', '1s'], code.timeout, /paused/);
    // The offline hosts of other tests may spare a version that has no other reason to stay.
    const { items } = await hub.api('DELETE', '/images/vm?keep_last=1');
    assert.deepEqual(items.slice(0, 2).map(({ reasons }) => reasons.filter((it) => it !== 'unreported')), [[], ['preload']]);
    assert.equal((await status('vm')).release.hash, (await hub.api('GET', '/images/vm/2')).hash);
    job.kill('SIGKILL');
    await job.done;
    await images('rollback', 'vm:stable', '--wait', '--tolerate', '0');
    assert.deepEqual([await channelOf('vm'), (await status('vm')).preloading], ['4', false]);

    await hub.fails(['images', 'rollout', 'vm:stable', '--where', 'role=vm\u200b'], code.usage, /invisible character/);
    await hub.fails(['images', 'rollout', 'vm:stable', '--all', '--wait', '--tolerate', 'x'], code.usage, /number of hosts/);
    assert.deepEqual((await status('vm')).where, { role: 'vm' });
  });

  test('a rollback cancels a preload that is not part of a promotion, although no job waits', async () => {
    for (const version of [1, 2, 3]) await hub.addImage(`lab:${version}`);
    await images('rollout', 'lab:stable', '--where', 'role=lab');
    for (const version of [1, 2]) await images('promote', `lab:${version}`, 'stable');
    for (const [fields, args, version, message] of [
      [{}, [], '2', /Ended the preload of lab:3.* has not moved.* --from 2/],
      [{}, ['--from', '2'], '1', /now points at lab:1/],
      [{ promotion: true }, [], '2', /now points at lab:2/],
    ]) {
      await hub.api('PATCH', '/images/lab/stable/rollout', { json: { preload: '3', ...fields } });
      const { promotion, attended } = await hub.api('PATCH', '/images/lab/stable/rollout', { json: { paused: true } });
      assert.deepEqual({ promotion, attended }, { promotion: false, attended: false, ...fields });
      assert.match((await images('rollback', 'lab:stable', ...args)).err, message);
      assert.deepEqual([await channelOf('lab'), (await status('lab')).preloading], [version, false]);
    }
  });

  test('--tolerate finishes without hosts that are full or slow, and names them', async (t) => {
    const [slow] = await Promise.all([addHost(t, 'lame', 'ci'), addHost(t, 'fit', 'ci'), addHost(t, 'tiny', 'ci', '--store.quota=1MiB')]);
    await slow.succeed(['limits', '--download', '10kB/s']);
    const image = await hub.addImage('ci:1', 4 * MIB);
    await images('rollout', 'ci:stable', '--where', 'role=ci');
    await hub.fails(['images', 'promote', 'ci:1', 'stable', '--wait', '--tolerate', '30%'], code.failed, /tiny: it has no space/);
    await until('one host has it', async () => (await status('ci')).counts.done === 1);
    const { err } = await images('promote', 'ci:1', 'stable', '--wait', '--tolerate', '2', '--timeout', '1s', '-q');
    assert.match(err, /lame: .*\n.*tiny: it has no space/);
    const tolerant = await status('ci', '?tolerate=2');
    assert.deepEqual([tolerant.phase, tolerant.percent, tolerant.bytes_total, ...tolerant.targets.map(({ phase }) => phase)],
      ['completed', 100, 4 * MIB, 'done', 'skipped', 'skipped']);
    assert.notEqual((await status('ci')).phase, 'completed');
    await slow.succeed(['limits', '--download', 'none']);
    await until('the slow host has caught up', () => has(slow, image));
    await images('rollout', 'ci:stable', '--wait', '--tolerate', '1');
  });

  test('a download stops when its rollout is paused, or no longer wants it', async (t) => {
    const host = await addHost(t, 'slow', 'slow');
    const untilDownloads = (count) => until(`${count} downloads run`, async () => (await downloads(host)).length === count);
    await host.succeed(['limits', '--download', '100kB/s']);
    await hub.addImage('big:1', 8 * MIB);
    await images('rollout', 'big:stable', '--where', 'role=slow');
    await images('promote', 'big:1', 'stable');
    await until('the status has the progress', async () => {
      const { targets, remaining_s: left } = await status('big');
      return left > 0 && targets.some(({ bytes_done: done }) => done > 0);
    });
    assert.match((await images('rollout', 'big:stable', '--status')).out, /^slow\tpending\t\d+ %$/m);
    assert.match((await images('rollout', 'big:stable', '--pause')).err, /paused[^]*--resume/);
    await untilDownloads(0);
    await images('rollout', 'big:stable', '--resume');
    await untilDownloads(1);

    // The download must not outlive a crash either.
    await host.kill9();
    await images('rollout', 'big:stable', '--pause');
    await host.restart({ samePort: true });
    assert.deepEqual(await downloads(host), []);
    await images('rollout', 'big:stable', '--resume');
    await untilDownloads(1);
    await images('rm', 'big:stable', 'big:1');
    await untilDownloads(0);
    await images('rollout', 'big:stable', '--remove');
    await hub.untilLogged(/rollout big:stable: replaced: The delivery of big:1 ended before/);
  });

  test('the download of a replica stops when the policy changes', async (t) => {
    // A permanent member would be busy with the default replicas of the other tests.
    const member = await startNode(t, { name: 'member', discovery: ['exchange'], args: ['--node.labels=role=store'] });
    await admit(hub, member, '--ephemeral');
    await addHost(t, 'edge', 'store');
    await member.succeed(['limits', '--download', '100kB/s']);
    await hub.addImage('iso:1', 8 * MIB);
    await images('promote', 'iso:1', 'stable');
    const { err } = await images('copies', 'iso:stable', 'all', '--where', 'role=store');
    assert.match(err, /leaves out edge\.[^]*images rollout iso:CHANNEL[^]*iso:stable is iso:1 now/);
    await until('the download runs', async () => (await downloads(member)).length === 1);
    await images('copies', 'iso:1', 'none');
    await until('the download has stopped', async () => (await downloads(member)).length === 0);
    assert.doesNotMatch((await images('copies', 'iso:1', '1')).err, /leaves out/);
    await images('copies', 'iso:1', 'none');
    await hub.api('DELETE', `/cluster/members/${member.id}`);
  });

  test('a host that is joining counts only for the rollouts that select it', async (t) => {
    const image = await hub.addImage('new:1');
    await images('promote', 'new:1', 'stable');
    await images('rollout', 'new:stable', '--where', 'role=new');
    await images('rollout', 'other:stable', '--where', 'role=other');
    const host = await startNode(t, { name: 'new', args: ['--node.labels=role=new'] });
    const targets = [];
    let isJoining = true;
    const watch = async () => { while (isJoining) targets.push(...(await status('other')).targets); };
    const deliver = async () => {
      await admit(hub, host, '--consumer');
      await untilLinked(hub, host);
      await status('new', '?wait=40');
    };
    await Promise.all([watch(), deliver().finally(() => { isJoining = false; })]);
    assert.deepEqual(targets, []);
    assert.ok(await has(host, image));
  });

  test('a list of nodes selects hosts by their names, which survive a replacement', async (t) => {
    const [one, two, other] = await Promise.all(['pick1', 'pick2', 'pick'].map((name) => addHost(t, name, 'pick')));
    const image = await hub.addImage('pick:1');
    const path = '/api/v1/images/pick/stable/rollout';
    const names = (rollout) => rollout.targets.map(({ name }) => name);
    await images('promote', 'pick:1', 'stable');
    for (const [json, expected] of [[{ nodes: [] }, 400], [{ nodes: [1] }, 400], [{ nodes: ['pick1\npick'] }, 400],
      [{ nodes: ['pick1'], where: {} }, 400], [{ nodes: ['pick1', 'typo'] }, 409], [{ nodes: Array(1001).fill('pick1') }, 409]])
      assert.equal((await hub.call('PUT', path, { json })).status, expected, JSON.stringify(json).slice(0, 50));
    assert.equal((await hub.call('GET', path)).status, 404);

    const { body } = await hub.call('PUT', `${path}?wait=40`, { json: { nodes: ['pick1', two.id.slice(0, 10), one.id] } });
    assert.deepEqual([body.nodes, body.where, names(body), body.percent], [['pick1', 'pick2'], undefined, ['pick1', 'pick2'], 100]);
    assert.deepEqual(await Promise.all([one, two, other].map((host) => has(host, image))), [true, true, false]);
    assert.match(await hub.output(['images', 'rollout']), /^pick:stable\t1\tcompleted\t2\/2\tpick1, pick2$/m);

    await hub.api('DELETE', `/cluster/members/${two.id}`);
    await two.stop();
    const { err } = await images('rollout', 'pick:stable', '--pause');
    assert.match(err, /The rollout lists pick2, but no member has that name/);
    await hub.api('PUT', '/images/pick/stable/rollout', { json: { ...await status('pick'), paused: false } });
    const heir = await addHost(t, 'pick2', 'pick');
    assert.deepEqual((await status('pick', '?wait=40')).warnings, []);
    assert.ok(await has(heir, image));

    await hub.fails(['images', 'rollout', 'pick:stable', '--on', 'typo'], code.failed, /No member .* "typo"/);
    await hub.fails(['images', 'rollout', 'pick:stable', '--on', 'pick', '--all'], code.usage, /exclude each other/);
    assert.match((await images('rollout', 'pick:stable', '--on', 'pick', '--wait')).err, /rolls out to pick \(1 now\)/);
    await until('the former target releases its copy', async () => Object.keys(await tagsOf(one)).length === 0);
    await hub.fails(['images', 'rollout', 'pick:stable', '--where', 'role=typo', '--wait'], code.failed, /keeps its previous targets/);
    assert.deepEqual((await status('pick')).nodes, ['pick']);
    await images('rollout', 'pick:stable', '--remove');
  });

  test('the progress falls neither in a pause nor when a preloaded version is promoted', async (t) => {
    const [source] = await startCluster(t, 1);
    const host = await admit(source, await startNode(t, { name: 'slow' }), '--consumer');
    const path = '/images/bar/stable/rollout';
    const patch = (json, query = '') => source.api('PATCH', path + query, { json });
    const phases = ({ phase, targets }) => [phase, ...targets.map((it) => it.phase)];
    await source.addImage('bar:1', 4 * MIB);
    await host.api('PATCH', '/limits', { json: { download_bytes_per_s: 100_000 } });
    assert.deepEqual(phases(await source.api('PUT', path, { json: { nodes: [host.id] } })), ['idle', 'waiting']);

    await patch({ preload: '1' });
    const running = await until('a part has arrived', async () => {
      const rollout = await source.api('GET', path);
      return rollout.percent > 0 && rollout;
    });
    assert.deepEqual([...phases(running), running.bytes_total], ['running', 'downloading', 4 * MIB]);
    await patch({ paused: true });
    await until('the download stops', async () => (await downloads(host)).length === 0);
    // After its restart, the member knows only what the host reports now.
    await source.stopAndRestart({ samePort: true });
    const paused = await until('the member has the figure', async () => {
      const { body } = await source.call('GET', `/api/v1${path}`);
      return body.bytes_done >= running.bytes_done && body;
    });
    assert.deepEqual([...phases(paused), paused.percent < 100, paused.remaining_s], ['paused', 'waiting', true, null]);

    await host.api('PATCH', '/limits', { json: { download_bytes_per_s: 0 } });
    await patch({ paused: false }, '?wait=40');
    host.freeze(true);
    let moved;
    try {
      await source.api('PUT', '/images/bar/stable', { json: { version: '1' } });
      moved = await source.api('GET', path);
    } finally {
      host.freeze(false);
    }
    assert.deepEqual([moved.summary, moved.percent, moved.counts.done, moved.outcome],
      ['1 of 1 target has bar:1. 1 has not confirmed the move of the channel yet.', 100, 0, 'open']);
    for await (const { data } of sseEvents((await fetch(source.url(`/api/v1${path}/events`))).body)) assert.equal(data.percent, 100);
  });

  test('changed labels apply without a restart, and survive one', async (t) => {
    const host = await addHost(t, 'moved', 'spare');
    const image = await hub.addImage('gpu:1');
    await images('rollout', 'gpu:stable', '--where', 'role=gpu', '--where', 'site=lab');
    await images('promote', 'gpu:1', 'stable');
    await hub.api('PATCH', '/cluster/settings', { json: { label: 'role=gpu', values: { 'images.grace': '7m' } } });

    assert.match((await hub.succeed(['cluster', 'label', 'moved', 'role = gpu', 'site=lab'])).err, /role=gpu, site=lab/);
    await images('rollout', 'gpu:stable', '--wait', '--allow-offline');
    assert.ok(await has(host, image));
    await host.untilLogged(/shared setting images.grace is 7m/);
    await until('the topology has the site', async () => (await hub.topology()).nodes.some(({ site }) => site === 'lab'));
    await host.killAndRestart({ samePort: true });
    assert.deepEqual((await host.api('GET', '/nodes')).items[0].labels, { role: 'gpu', site: 'lab' });

    await hub.succeed(['cluster', 'label', 'moved', 'site-']);
    await until('the copy is released', async () => Object.keys(await tagsOf(host)).length === 0);
    await hub.succeed(['cluster', 'label', 'moved', '--reset']);
    await until('the setting applies', async () => (await labelsOf(host)).role === 'spare');
    await hub.fails(['cluster', 'label', 'moved', 'role'], code.usage, /must be KEY=VALUE/);
    await host.fails(['cluster', 'label', 'moved', 'a=b'], code.failed, /consumer/);
  });
});
