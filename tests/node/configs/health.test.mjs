// firn follow --health: when a follower blames a revision, and what it does without its node.

import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { addMember, startCluster, startNode, untilVoters } from '../lib/cluster.mjs';
import { configHelpers } from '../lib/configs.mjs';
import { AFTER_RECORDING, clientAtMedia, clockAt, mountsMissing, releasedPrograms, unpackReleased } from '../lib/released.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const scope = fileScope();
const { folderOf } = configHelpers(scope);
const released = releasedPrograms('0.9.0');
const LONG_TRIAL = ['--stages', '1', '--settle', '1h'];
let hub;

before(async () => { [hub] = await startCluster(scope, 1); });

/** A service that is unhealthy while the file `down` exists, or `down-CONTENT` for its content. */
class Service {
  constructor(t, name, node = hub, cwd = tempDir(t)) {
    Object.assign(this, { t, name, node, cwd });
    mkdirSync(this.path('etc'), { recursive: true });
  }

  path(name) { return join(this.cwd, name); }
  set(name) { writeFileSync(this.path(name), ''); }
  clear(name) { rmSync(this.path(name)); }
  lines(name) { return existsSync(this.path(name)) ? readFileSync(this.path(name), 'utf8').split('\n').slice(0, -1) : []; }
  /** The contents for which --exec has run, without repetitions. */
  get loaded() { return this.lines('runs').filter((a, i, all) => a !== all[i - 1]).join(); }
  publish(a, ...args) { return this.node.succeed(['publish', this.name, folderOf({ a }), ...args]); }

  follow(args = [], options = {}) {
    const child = this.node.spawn(['follow', this.name, 'etc/conf', '--exec', 'echo $(cat etc/conf/a) >>runs; test ! -e booting',
      '--health', 'test ! -e down -a ! -e down-$(cat etc/conf/a); r=$?; echo >>probes; test ! -e hung-$(cat etc/conf/a) || { touch hanging; sleep 600; }; exit $r',
      ...args], { cwd: this.cwd, ...options });
    this.t.after(() => child.kill('SIGKILL'));
    this.child = child;
  }

  async begin(args, options) {
    await this.publish('one');
    this.follow(args, options);
    await this.reported({ state: 'applied' });
    return this;
  }

  stop() {
    this.child.kill('SIGTERM');
    return this.child.done;
  }

  reported(fields) {
    return until(`the status has ${JSON.stringify(fields)}`, async () =>
      (await this.node.api('GET', `/configs/${this.name}/followers`)).items.find((item) =>
        item.node === this.node.id && Object.entries(fields).every(([key, value]) => item[key] === value)));
  }

  untilLoaded(contents) { return until(`the service has loaded ${contents}`, () => this.loaded === contents); }

  untilProbed(count) {
    const total = this.lines('probes').length + count;
    return until(`--health has run ${count} more times`, () => this.lines('probes').length >= total);
  }
}

describe('health', { concurrency: 8 }, () => {
  const findingsOf = async (node, name) => (await node.api('GET', '/findings')).items
    .filter((it) => it.subject === name && it.code.startsWith('follower_')).map((it) => it.code);

  test('a killed follower is shown as stopped, and one that runs a long command is not', async (t) => {
    const busy = await new Service(t, 'busy').begin(['--check', 'test ! -e slow || { touch checking; sleep 600; }']);
    busy.set('slow');
    await busy.publish('two');
    await until('the command runs', () => existsSync(busy.path('checking')));
    await busy.publish('three');

    const s = await new Service(t, 'killed').begin();
    s.child.kill('SIGKILL');
    await s.reported({ state: 'applied', stopped: true, outdated: false });
    assert.deepEqual([await findingsOf(hub, 'killed'), (await busy.reported({})).stopped], [['follower_stopped'], false]);
    assert.match(await hub.output(['publish', '--status', 'killed']), /^\S+\tapplied\t1\t/);
    s.follow();
    await s.reported({ stopped: false });
    assert.deepEqual(await findingsOf(hub, 'killed'), []);
  });

  test('a follower is outdated from the upgrade of its node until its restart', { skip: released.skip }, async (t) => {
    const url = `unix:${tempDir(t)}/api`;
    const node = await startNode(t, { program: released.firnd, args: [`--http.listen=127.0.0.1:0,${url}`], cli: { url } });
    await node.succeed(['cluster', 'new']);
    const s = await new Service(t, 'outdated', node).begin([], { client: released.firn });
    await node.stopAndRestart({ program: process.env.FIRND });
    await s.reported({ outdated: true });
    assert.deepEqual(await findingsOf(node, s.name), ['follower_outdated']);
    await s.publish('two');
    await s.reported({ revision: 2, outdated: true });
    await s.stop();
    s.follow();
    await s.reported({ outdated: false });
  });

  test('a service that was down keeps the new revision, and its failure ends when it recovers', async (t) => {
    const s = await new Service(t, 'down').begin();
    s.set('down');
    await s.publish('two');
    assert.match((await s.reported({ failed_revision: 2 })).error, /--health failed/);
    await until('--exec is repeated', () => s.lines('runs').filter((a) => a === 'two').length > 1);
    s.clear('down');
    await s.reported({ state: 'applied', revision: 2, error: null });
    assert.equal(s.loaded, 'one,two');
  });

  test('a follower that starts without a change only reports a stopped service, but restores deleted files', async (t) => {
    const s = await new Service(t, 'standby').begin();
    await s.reported({ trial: false });
    await s.stop();
    s.set('down');
    s.follow();
    await s.reported({ state: 'failed', health: 'down' });
    await s.untilProbed(2);
    assert.deepEqual(s.lines('runs'), ['one']);
    s.clear('etc/conf/a');
    await until('the restored file is loaded', () => s.lines('runs')[1] === 'one');
    assert.match((await s.stop()).err, /--exec does not run/);
  });

  test('a rollback stays although its service recovers slowly', async (t) => {
    const s = await new Service(t, 'rollback').begin();
    await s.publish('two', '--wait');
    s.set('down-one');
    const job = hub.succeed(['publish', '--rollback', s.name, '--wait']);
    await s.untilLoaded('one,two,one');
    await s.untilProbed(2);
    s.clear('down-one');
    await job;
    assert.equal(s.loaded, 'one,two,one');
  });

  test('a rollback does not wait for a health check that hangs', async (t) => {
    const s = await new Service(t, 'hung').begin(['--timeout', '10m']);
    s.set('hung-two');
    await s.publish('two');
    await until('the check hangs', () => existsSync(s.path('hanging')));
    await hub.succeed(['publish', '--rollback', s.name, '--wait']);
    assert.equal(s.loaded, 'one,two,one');
  });

  test('a revision is tried again if the previous one has failed too', async (t) => {
    const s = await new Service(t, 'boot').begin();
    s.set('booting');
    await s.publish('two');
    await s.reported({ revision: 1, failed_revision: 2 });
    s.clear('booting');
    await s.reported({ state: 'applied', revision: 2 });
    assert.equal(s.loaded, 'one,two,one,two');
  });

  test('--health-grace allows a slow start but no later failure, and the blame survives a restart', async (t) => {
    const s = await new Service(t, 'grace').begin(['--health-grace', '1h']);
    s.set('down-two');
    await s.publish('two', ...LONG_TRIAL);
    await s.untilLoaded('one,two');
    await s.untilProbed(2);
    s.clear('down-two');
    await s.untilProbed(2);
    assert.equal(s.loaded, 'one,two');
    s.set('down-two');
    await s.reported({ failed_revision: 2 });
    await s.untilProbed(1);
    await s.stop();

    s.follow([], { env: { FOLLOW_HELTH: 'true', FOLLOW_HEALTH_GRACE: '' } });
    await s.untilProbed(1);
    assert.match((await s.reported({ failed_revision: 2, stopped: false })).error, /returned to revision 1/);
    await s.publish('three', '--wait');
    assert.equal(s.loaded, 'one,two,one,three');
    assert.deepEqual((await s.stop()).err.match(/\w+(?= is unknown)/g), ['FOLLOW_HELTH']);
    await hub.fails(['follow', s.name, s.path('x'), '--health-grace', '5s'], code.usage, /needs --health/);
  });

  test('a host that fails after its own stage halts the release', async (t) => {
    const [first] = await startCluster(t, 1);
    const nodes = [first, await addMember(t, first)];
    const services = [];
    for (const node of nodes) services.push(await new Service(t, 'late', node).begin(['--health-grace', '1h']));
    for (const s of services) s.set('down-two');
    await services[0].publish('two', '--stages', '1', '--settle', '0');
    const canary = await until('the first stage has begun', () => services.find((s) => s.loaded === 'one,two'));
    canary.clear('down-two');
    await services.find((s) => s !== canary).untilLoaded('one,two');
    canary.set('down-two');
    await first.fails(['publish', '--status', 'late', '--wait'], code.failed, /has halted.*returned to revision 1/);
  });

  test('a follower returns while its node hangs and its disk is full', async (t) => {
    const [node] = await startCluster(t, 1);
    const s = new Service(t, 'alone', node);
    const isSmall = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=4m', 'none', s.path('etc')]).status === 0;
    const source = folderOf({ 'a': 'one', 'sub/\\é': 'revoked'.repeat(30_000), 'empty': '' });
    const list = () => execFileSync('sh', ['-c', 'find . -printf "%p %y %m %l\n" | sort; cat sub/* | cksum'], { cwd: s.path('etc/conf') }).toString();
    try {
      chmodSync(join(source, 'empty'), 0o700);
      symlinkSync('a', join(source, 'link'));
      await node.succeed(['publish', s.name, source]);
      s.follow();
      await s.reported({ state: 'applied' });
      const original = list();
      await s.publish('two', ...LONG_TRIAL);
      await s.untilLoaded('one,two');
      await s.untilProbed(1);
      assert.equal(spawnSync('grep', ['-r', 'revoked', s.path('etc')]).status, 1);

      process.kill(node.pid, 'SIGSTOP');
      if (isSmall) assert.throws(() => writeFileSync(s.path('etc/log'), Buffer.alloc(5 << 20)), { code: 'ENOSPC' });
      else t.diagnostic('the disk is not filled, because this user cannot mount one');
      await s.untilProbed(2);
      s.set('down-two');
      await s.untilLoaded('one,two,one');
      assert.equal(list(), original);
      assert.ok(!readdirSync(s.path('etc/.conf.firn')).includes('fallback'));
    } finally {
      process.kill(node.pid, 'SIGCONT');
      if (isSmall) execFileSync('umount', ['-l', s.path('etc')]);
    }
  });

  test('a damaged copy is not restored', async (t) => {
    const s = await new Service(t, 'damaged').begin();
    await s.publish('two', ...LONG_TRIAL);
    await s.untilLoaded('one,two');
    writeFileSync(s.path('etc/.conf.firn/fallback'), 'xyz', { flag: 'r+' });
    s.set('down-two');
    await s.untilLoaded('one,two,one');
  });

  /** A service whose follower of 0.5.0 was stopped after the revisions "one" and "two", and the options of its client. */
  async function openReleased(t, name) {
    const top = unpackReleased(tempDir(t), '0.5.0', 'follower');
    const env = clockAt(AFTER_RECORDING);
    const node = await startNode(t, { dir: join(top, 'a'), env });
    await untilVoters([node], 1);
    return [new Service(t, name, node, join(top, 'client', name)), { env, client: clientAtMedia(top, `client/${name}`) }];
  }

  test('a trial of 0.5.0 continues', { skip: mountsMissing() }, async (t) => {
    const [s, options] = await openReleased(t, 'trial');
    s.follow([], options);
    await s.untilProbed(2);
    assert.equal(s.loaded, 'one,two');
    s.set('down-two');
    await s.reported({ revision: 1, failed_revision: 2 });
    await s.untilLoaded('one,two,one');
  });

  test('a follower of 0.5.0 continues after its return', { skip: mountsMissing() }, async (t) => {
    const [s, options] = await openReleased(t, 'returned');
    s.clear('down-two');
    s.follow([], options);
    await s.reported({ state: 'applied', revision: 2 });
    assert.equal(s.loaded, 'one,two,one,two');
  });
});

test('the trial after a failed revision does not announce the old revision again', async (t) => {
  const service = await new Service(t, 'announced').begin();
  service.set('down-two');
  await service.publish('two');
  await service.reported({ state: 'failed' });
  const { next } = await hub.api('GET', '/events?wait=0');
  await service.publish('three');
  const applied = await until('the new revision is announced', async () => {
    const { events } = await hub.api('GET', `/events?types=config&wait=0&since=${next}`);
    const revisions = events.filter(({ data }) => data.name === service.name && data.news === 'applied')
      .map(({ data }) => data.revision);
    return revisions.includes(3) && revisions;
  });
  assert.deepEqual(applied, [3]);
});
