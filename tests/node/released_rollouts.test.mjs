// Releases in a cluster with nodes, followers and clients of the previous release, and during its upgrade.

import assert from 'node:assert/strict';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { code } from './lib/cli.mjs';
import { admit, formCluster, keysOf, startNode, untilLinked, untilVoters } from './lib/cluster.mjs';
import { configHelpers } from './lib/configs.mjs';
import { releasedPrograms } from './lib/released.mjs';
import { fileScope, scoped, tempDir } from './lib/scope.mjs';
import { hasFile } from './lib/stored.mjs';
import { until } from './lib/wait.mjs';

const old = releasedPrograms('0.9.0');
const current = { firnd: process.env.FIRND, firn: process.env.FIRN };
const { folderOf } = configHelpers(fileScope());
const WAIT = ['--wait', '--timeout', '90s'];

/** Its clients use a socket, whose address outlasts a restart. */
async function start(scope, name, version, ...args) {
  const socket = join(tempDir(scope), 'api');
  return startNode(scope, {
    name, program: version.firnd, discovery: ['exchange'], args: [`--http.listen=127.0.0.1:0,unix:${socket}`, ...args],
    cli: { client: version.firn, url: `unix:${socket}` },
  });
}

const addHost = async (scope, member, name, version) =>
  admit(member, await start(scope, name, version, `--node.labels=role=host,ring=${name}`), '--consumer');

const publish = (name, text, ...args) => ['publish', name, folderOf({ text: `${text}\n` }), ...args];

const untilRollout = (node, path, state, done) => until(`${path} is ${state}, with ${done} targets done`, async () => {
  const { body } = await node.call('GET', `/api/v1/${path}/rollout`);
  return body.state === state && body.counts.done === done;
});

/** A follower whose service is down with the text X while the file X.fails exists. */
class Follower {
  #node;
  #name;
  #cwd;
  #child;

  constructor(scope, node, name, version) {
    [this.#node, this.#name, this.#cwd] = [node, name, tempDir(scope)];
    this.start(version);
    scope.after(() => this.kill());
  }

  start(version) {
    this.#child = this.#node.spawn(['follow', this.#name, 'conf', '--exec', 'cat conf/text >>loaded',
      '--health', 'read text <conf/text && ! test -e $text.fails'], { cwd: this.#cwd, client: version.firn });
  }

  async kill() {
    this.#child.kill('SIGKILL');
    await this.#child.done;
  }

  failWith(text) {
    writeFileSync(join(this.#cwd, `${text}.fails`), '');
  }

  accept(text) {
    rmSync(join(this.#cwd, `${text}.fails`));
  }

  /** The texts that the service has loaded, in their order. */
  get loaded() {
    return readFileSync(join(this.#cwd, 'loaded'), 'utf8').trim().split('\n');
  }
}

/** Each job is a node and the options of a client. The job that follows a release rolls it back. */
async function releaseImages(jobs, hosts) {
  const [[first]] = jobs;
  await first.addImage('web:0');
  await first.succeed(['images', 'promote', 'web:0', 'stable']);
  await first.succeed(['images', 'rollout', 'web:stable', '--where', 'role=host']);
  for (const [i, [node, options]] of jobs.entries()) {
    await untilRollout(node, 'images/web/stable', 'completed', hosts.length);
    for (const flags of [[], ['--preload']]) {
      const image = await node.addImage(`web:${i + 1}.${flags.length}`);
      await node.succeed(['images', 'promote', image.ref, 'stable', ...flags, ...WAIT], options);
      assert.ok(hosts.every((host) => hasFile(host, image)), image.ref);
    }
    const [next, nextOptions] = jobs[(i + 1) % jobs.length];
    await until('the next node has the move', async () => (await next.api('GET', '/images/web/stable')).version === `${i + 1}.1`);
    // The current client needs the route of a current node.
    const hasRoute = (await next.call('GET', '/api/v1/images/web/stable/rollback')).status === 200;
    await next.succeed(['images', 'rollback', 'web:stable', ...WAIT], hasRoute ? nextOptions : { client: old.firn });
    for (const host of hosts) {
      const { version, state } = await host.api('GET', '/images/web/stable');
      assert.deepEqual([version, state], [`${i + 1}.0`, 'complete']);
    }
  }
}

/** Each job releases a good revision, and then one that fails on another follower of the first stage. */
async function releaseConfigurations(scope, jobs, hosts) {
  await jobs[0][0].succeed(publish('app', 'first'));
  const followers = hosts.flatMap((host) => [old, current].map((version) => new Follower(scope, host, 'app', version)));
  const checkAll = (text) => assert.deepEqual(followers.map(({ loaded }) => loaded.at(-1)), followers.map(() => text));
  for (const [i, [node, options]] of jobs.entries()) {
    const [ring, others] = i < 2 ? ['old', followers.slice(2)] : ['new', followers.slice(0, 2)];
    const stages = ['--stages', `ring=${ring}`, '--settle', '0', ...WAIT];
    await untilRollout(node, 'configs/app', 'completed', followers.length);
    await node.succeed(publish('app', `good${i}`, ...stages), options);
    checkAll(`good${i}`);

    followers[i].failWith(`bad${i}`);
    await node.fails(publish('app', `bad${i}`, ...stages), code.failed, new RegExp(`${ring}.*--health`), options);
    const [next, nextOptions] = jobs[(i + 1) % jobs.length];
    await next.succeed(['publish', '--rollback', 'app', ...WAIT], nextOptions);
    checkAll(`good${i}`);
    assert.ok(others.every(({ loaded }) => !loaded.includes(`bad${i}`)));
  }
}

// Two members have one voter, so the leader cannot change.
async function releaseInMixedCluster(scope, leading) {
  const other = leading === old ? current : old;
  const members = await Promise.all([start(scope, 'atlas', leading), start(scope, 'birch', other)]);
  await formCluster(members);
  const hosts = [await addHost(scope, members[0], 'old', old), await addHost(scope, members[0], 'new', current)];
  for (const member of members) await untilLinked(member, ...hosts);
  await untilVoters([...members, ...hosts], 1);
  assert.equal((await keysOf(members[1])).leader, members[0].id);

  const jobs = [old, current].flatMap(({ firn }) => members.map((node) => [node, { client: firn }]));
  await releaseImages(jobs, hosts);
  await releaseConfigurations(scope, jobs, hosts);

  const newer = members[leading === old ? 1 : 0];
  await hosts[0].stop();
  await newer.addImage('web:last');
  for (const args of [['images', 'promote', 'web:last', 'stable', '--preload'], publish('app', 'last')])
    assert.match((await newer.succeed([...args, '--tolerate', '1', ...WAIT])).err, /\bold: it is offline/);
}

/** Begin four staged releases. Returns the followers of each, in the order of `hosts`. */
async function beginStages(scope, node, hosts) {
  const followers = {};
  for (const name of ['trial', 'running', 'paused', 'halted']) {
    await node.succeed(publish(name, 'one'));
    followers[name] = hosts.map((host) => new Follower(scope, host, name, old));
  }
  for (const name in followers) await untilRollout(node, `configs/${name}`, 'completed', 2);
  // A stage cannot end while its follower does not run.
  await followers.running[1].kill();
  await followers.paused[0].kill();
  followers.halted[1].failWith('two');
  for (const name in followers)
    await node.succeed(publish(name, 'two', '--stages', 'ring=first', '--settle', name === 'trial' ? '1h' : '0', '--timeout', '1h'));
  await until('the first stage has started', async () =>
    (await node.api('GET', '/configs/paused/rollout')).targets.some(({ stage }) => stage === 1));
  await node.succeed(['publish', '--pause', 'paused']);
  followers.paused[0].start(old);
  await until('the trial has begun', () => followers.trial[0].loaded.length === 2);
  return followers;
}

async function upgradeDuringRollouts(scope) {
  const members = await Promise.all(['atlas', 'birch', 'cedar'].map((name) => start(scope, name, old)));
  const [atlas, birch, cedar] = members;
  await formCluster(members);
  const hosts = [await addHost(scope, atlas, 'first', old), await addHost(scope, atlas, 'last', old)];
  await untilVoters([...members, ...hosts], 3);
  const followers = await beginStages(scope, atlas, hosts);
  const histories = () => Object.values(followers).map((pair) => pair.map(({ loaded }) => loaded.join()));
  await atlas.addImage('web:1');
  const preloaded = await atlas.addImage('web:2');
  await atlas.succeed(['images', 'promote', 'web:1', 'stable']);
  await atlas.succeed(['images', 'rollout', 'web:stable', '--where', 'role=host']);
  await atlas.api('PATCH', '/images/web/stable/rollout', { json: { preload: '2' } });

  async function checkUnchanged() {
    for (const node of members) {
      for (const [name, state, done] of [['trial', 'running', 0], ['running', 'running', 1], ['paused', 'paused', 1], ['halted', 'failed', 1]])
        await untilRollout(node, `configs/${name}`, state, done);
      await untilRollout(node, 'images/web/stable', 'completed', 2);
      assert.equal((await node.api('GET', '/images/web/stable/rollout')).preloading, true);
      assert.equal((await node.api('GET', '/images/web/stable')).version, '1');
    }
    assert.deepEqual(histories(), [['one,two', 'one'], ['one,two', 'one'], ['one,two', 'one'], ['one,two', 'one,two,one']]);
  }
  for (const node of [birch, hosts[0], atlas, cedar, hosts[1]]) {
    await checkUnchanged();
    await node.stopAndRestart({ samePort: true, program: current.firnd });
    node.cliOptions.client = current.firn;
    await untilVoters([...members, ...hosts], 3);
  }
  await checkUnchanged();

  // The other followers keep running with the old version.
  for (const follower of [followers.running[1], followers.trial[0]]) {
    await follower.kill();
    follower.start(current);
  }
  followers.halted[1].accept('two');
  await Promise.all([
    untilRollout(birch, 'configs/running', 'completed', 2),
    birch.succeed(publish('trial', 'two', '--stages', 'ring=first', '--settle', '0', ...WAIT)),
    birch.succeed(['publish', '--resume', 'paused', ...WAIT], { client: old.firn }),
    birch.succeed(['publish', '--resume', 'halted', ...WAIT])]);
  assert.deepEqual(histories(), [...Array(3).fill(['one,two', 'one,two']), ['one,two', 'one,two,one,two']]);

  for (const host of hosts) await host.succeed(['prune']);
  assert.ok(hosts.every((host) => hasFile(host, preloaded)), 'the preload holds its content');
  await birch.succeed(['images', 'promote', 'web:2', 'stable', '--preload', ...WAIT], { client: old.firn });
  for (const host of hosts) assert.equal((await host.api('GET', '/images/web/stable')).version, '2');
}

describe('releases with the previous version', { concurrency: true, skip: old.skip }, () => {
  test('a mixed cluster releases under a leader of the previous version', () => scoped((scope) => releaseInMixedCluster(scope, old)));
  test('a mixed cluster releases under a current leader', () => scoped((scope) => releaseInMixedCluster(scope, current)));
  test('stages and a preload continue through a rolling upgrade', () => scoped(upgradeDuringRollouts));
});
