// Configurations in stages: the order, the halt, the return of a follower, and the waits.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { addMember, admit, keysOf, startCluster, startNode } from '../lib/cluster.mjs';
import { configHelpers, readAt } from '../lib/configs.mjs';
import { Deployment } from '../lib/deployment.mjs';
import { fakeNode, problem } from '../lib/fake_node.mjs';
import { lacking } from '../lib/installed.mjs';
import { runNginx } from '../lib/nginx.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { newPublisher } from '../lib/signing.mjs';
import { sseEvents } from '../lib/sse.mjs';
import { until } from '../lib/wait.mjs';

const { folderOf } = configHelpers(fileScope());

const addConsumer = async (t, member, name, ...args) =>
  admit(member, await startNode(t, { name, discovery: ['exchange'], args }), '--consumer');
const rolloutOf = (node, query = '') => node.api('GET', `/configs/app/rollout${query}`);
const untilTargets = (node, count) => until(`${count} followers have reported`, async () =>
  (await rolloutOf(node)).counts.done === count);
const outcomes = async (node) => (await node.api('GET', '/configs/app/revisions')).items.map(({ outcome }) => outcome);

function startFollower(t, node, cwd, args, options) {
  const child = node.spawn(['follow', 'app', 'conf', ...args], { cwd, env: { HOME: cwd }, ...options });
  t.after(() => child.kill('SIGKILL'));
  return child;
}

/** A follower whose service is unhealthy with the content "bad", unless the file `tolerant` exists. */
function follow(t, node, args = ['--health', '! grep -q bad conf/a || test -e tolerant'], options = {}) {
  const cwd = tempDir(t);
  const start = () => startFollower(t, node, cwd, ['--exec', 'cat conf/a >>runs; echo >>runs', ...args], options);
  const runs = () => existsSync(join(cwd, 'runs')) ? readFileSync(join(cwd, 'runs'), 'utf8').trim().split('\n') : [];
  return { cwd, node, start, runs, child: start() };
}

describe('stages', { concurrency: 3 }, () => {
  test('a revision reaches the hosts in stages, and a bad one stops at the first', async (t) => {
    const { job, members: [hub], consumers: hosts } = await Deployment.start(t,
      { consumers: ['h0', 'h1', 'h2'], nodes: { h0: { args: ['--node.labels=role=canary'] } } });
    const publish = (a, ...args) => ['publish', 'app', folderOf({ a }), ...args];
    const followers = hosts.map((host) => follow(t, host));
    const [canary, ...others] = followers;
    const staged = ['--stages', 'role=canary,1', '--settle', '0'];

    assert.match((await job.succeed(publish('one', ...staged))).err, /first revision has no stages/);
    await untilTargets(hub, 3);
    const { err } = await job.fails(publish('bad', ...staged, '--wait'), code.failed,
      /has halted\. h0: .*--health.*returned to revision 1/);
    assert.match(err, /h1: its stage has not started[^]*--resume app[^]*--rollback app 1/);
    assert.deepEqual(followers.map(({ runs }) => runs()), [['one', 'bad', 'one'], ['one'], ['one']]);
    assert.equal(await readAt(hub, 'app'), 'one', 'late followers get the completed revision');
    assert.match((await job.succeed(['publish', '--status', 'app'])).err, /has halted[^]*--resume/);
    assert.match((await job.succeed(['publish', '--list'])).err, /revision 2 of app is halted/);
    assert.equal((await job.call('GET', '/api/v1/configs/app/rollout?wait=40')).status, 424);
    await hub.untilLogged(/rollout app: failed/);
    assert.equal(await hub.metric('firn_rollout_stuck{rollout="app"}'), 1);
    assert.ok((await hub.api('GET', '/findings')).items.some(({ text }) => text === 'the rollout of app has halted'));
    assert.match((await job.terminal(['publish', '--status', 'app'])).screen, /^h1 +waiting +1 /m);
    assert.match(await job.output(['publish', '--status', 'app']), /^h1\tapplied\t1\t/m);

    // The canary passes at the second attempt, and the next host halts the rollout again.
    mkdirSync(join(canary.cwd, 'tolerant'));
    await job.fails(['publish', '--resume', 'app', '--wait'], code.failed, /has halted\. h[12]/);
    assert.deepEqual(others.map(({ runs }) => runs().length).sort(), [1, 3]);
    assert.equal(canary.runs().at(-1), 'bad');

    await job.succeed(publish('two', '--stages', '1', '--settle', '1s'));
    await job.succeed(['publish', '--pause', 'app']);
    assert.equal((await rolloutOf(hub)).state, 'paused');
    await job.succeed(['publish', '--resume', 'app']);
    const stages = new Set();
    for await (const { type, data } of sseEvents(await job.open('GET', '/api/v1/configs/app/rollout/events')))
      stages.add(type === 'progress' ? data.stage : type);
    assert.ok(stages.has(3) && stages.has('completed'), [...stages].join());
    assert.deepEqual(followers.map(({ runs }) => runs().at(-1)), ['two', 'two', 'two']);
    assert.deepEqual(await outcomes(hub), ['applied', 'abandoned', 'applied']);
    assert.match((await job.succeed(['publish', '--rollback', 'app', '--wait'])).out, /content of revision 1/);

    // The cluster completes without an offline host, but the wait does not.
    await hosts[2].stop();
    await until('the host is offline', async () => (await rolloutOf(hub)).targets.some(({ online }) => !online));
    await job.succeed(publish('three', '--stages', '100%', '--settle', '0', '--wait', '--allow-offline'));
    await job.fails(publish('three', '--stages', '100%', '--wait', '--timeout', '1s'), code.timeout, /h2: it is offline/);
    await job.fails(publish('three', '--wait', '--timeout', '1s'), code.timeout, /h2: it is offline/);
    assert.match((await job.succeed(publish('three', '--wait', '--allow-offline'))).err, /h2: it is offline/);

    canary.child.kill('SIGKILL');
    // --timeout also limits the wait for a second replica, which this earlier content already has.
    await job.succeed(publish('two', ...staged, '--timeout', '1s'));
    await job.fails(['publish', '--status', 'app', '--wait'], code.failed, /h0 has not applied the revision within 1 s/);
    await job.fails(publish('five', '--stages', 'role=typo', '--wait'), code.failed, /No online follower has the label role=typo/);
    await job.fails(publish('six', '--stages', '1,0'), code.usage, /the stage "0" must be/);
  });

  test('a release without stages counts its hosts when it halts, and a resumption retries the failed one', async (t) => {
    const [hub] = await startCluster(t, 1);
    const [good, picky] = [hub, await addConsumer(t, hub, 'picky')].map((node) => follow(t, node));
    mkdirSync(join(good.cwd, 'tolerant'));
    await hub.succeed(['publish', 'app', folderOf({ a: 'one' })]);
    await untilTargets(hub, 2);
    await hub.succeed(['publish', 'app', folderOf({ a: 'bad' })]);
    await until('the release has halted', async () => {
      const { phase, counts } = await rolloutOf(hub);
      return phase === 'halted' && counts.done === 1;
    });
    assert.equal((await rolloutOf(hub)).percent, 50);
    assert.match((await hub.succeed(['publish', '--status', 'app'])).err, /--resume app/);

    mkdirSync(join(picky.cwd, 'tolerant'));
    await hub.succeed(['publish', '--resume', 'app', '--wait']);
    assert.deepEqual([good.runs(), picky.runs()], [['one', 'bad'], ['one', 'bad', 'one', 'bad']]);
  });

  test('a release skips, tolerates and names hosts, and twin jobs share it', async (t) => {
    const ci = newPublisher(t);
    const [hub] = await startCluster(t, 1);
    const publish = (a, ...args) => ['publish', 'app', folderOf({ a }), '--sign', ci.file, ...args];
    const staged = ['--stages', '1,100%', '--settle', '0', '--wait'];
    await hub.succeed(publish('one'));
    const hosts = await Promise.all([0, 1, 2].map((i) => addConsumer(t, hub, `h${i}`, `--trust.publishers=${ci.entry()}`)));
    const [sick, healthy, gone] = hosts.map((host) => follow(t, host, ['--check', 'test ! -e broken']));
    await untilTargets(hub, 3);

    for (const { err } of await Promise.all([1, 2, 3].map(() => hub.succeed(publish('two', ...staged)))))
      assert.match(err, /No follower has a health check[^]*3 of 3 targets have revision 2/);

    // The writes are the revision, its replica and its outcome. The reports reach only the full member.
    const writes = async () => (await keysOf(hub)).revision;
    const before = await writes();
    await hub.succeed(publish('plain', '--wait'));
    await until('the outcome is recorded', async () => (await rolloutOf(hosts[1])).release.state === 'completed');
    await untilTargets(hosts[1], 3);
    await until('there were three writes', async () => await writes() === before + 3);
    await gone.node.stop();
    await until('the last report of the offline host is stored', async () => await writes() === before + 4);

    mkdirSync(join(sick.cwd, 'broken'));
    await hub.fails(publish('three', ...staged), code.failed, /has halted\. h0/);
    await hub.succeed(['publish', '--forget', 'app', 'h0']);
    await hub.succeed(['publish', '--resume', 'app', '--wait', '--tolerate', '1']);
    await until('the forgotten follower has reported again', async () => (await rolloutOf(hub)).counts.failed === 1);
    assert.match((await hub.succeed(publish('three', '--wait', '--allow-offline'))).err, /h0: .*\n.*h2: it is offline/);
    assert.equal(healthy.runs().at(-1), 'three');

    await hub.stopAndRestart({ samePort: true });
    await until('the hosts are back', async () => (await rolloutOf(hub)).targets.some(({ name, online }) => name === 'h1' && online));
    await hub.succeed(publish('four', '--tolerate', '2'));
    await until('the forgotten follower takes part again', async () => (await rolloutOf(hub)).counts.failed === 1);
    assert.match((await hub.succeed(publish('five', ...staged, '--tolerate', '67%'))).err, /1 of 3 targets[^]*h0: --check[^]*h2: it is offline/);
    assert.match((await hub.succeed(['publish', '--status', 'app'])).out, /^h2\toffline\t3\t/m);
    await hub.fails(publish('five', ...staged), code.failed, /h0: --check/);
  });

  test('a wait follows its own release, and a member without a majority confirms nothing', async (t) => {
    const [a, c] = await startCluster(t, 2);
    const socket = `unix:${join(tempDir(t), 'socket')}`;
    const b = await addMember(t, a, { name: 'job', args: [`--http.listen=127.0.0.1:0,${socket}`] });
    const publish = (text, ...args) => ['publish', 'app', folderOf({ a: text }), ...args];
    await a.succeed(publish('one'));
    const site = follow(t, a, ['--check', 'while test -e slow; do sleep 0.1; done']);
    await untilTargets(a, 1);
    const startJob = async (text, revision) => {
      const job = b.spawn(publish(text, '--wait', '--url', socket));
      t.after(() => job.kill('SIGKILL'));
      await once(job.stdout, 'data');
      assert.equal((await rolloutOf(a)).revision, revision);
      return job;
    };

    mkdirSync(join(site.cwd, 'slow'));
    const [replaced, job] = [await startJob('two', 2), await startJob('three', 3)];
    assert.match((await replaced.done).err, /firn: The newest revision of app is 3, not 2/);
    await b.killAndRestart({ samePort: true });
    rmdirSync(join(site.cwd, 'slow'));
    assert.equal((await job.done).code, 0);

    await until('three members vote', async () => (await a.api('GET', '/cluster')).members.every(({ role }) => /leader|voter/.test(role)));
    await Promise.all([b.kill9(), c.kill9()]);
    await a.fails(['publish', '--status', 'app', '--wait', '--timeout', '1s'], code.timeout, /does not reach a majority/);
    const waiting = rolloutOf(a, '?wait=60');
    await b.restart({ samePort: true });
    assert.equal((await waiting).confirmed, true);
  });

  test('nginx on eight hosts: a signed revision that serves errors reaches one, although the leader dies',
    { skip: lacking('/usr/sbin/nginx') }, async (t) => {
    const ci = newPublisher(t);
    const members = await startCluster(t, 3);
    const leaderId = (await keysOf(members[0])).leader;
    const leader = members.find(({ id }) => id === leaderId);
    const survivor = members.find((node) => node !== leader);
    const publish = (status, ...args) =>
      ['publish', 'app', folderOf({ 'site.conf': `return ${status};\n` }), '--sign', ci.file, ...args];
    await leader.succeed(publish(204));

    const sites = await Promise.all([1, 2, 3, 4, 5, 6, 7, 8].map(async (i) => {
      const node = await addConsumer(t, survivor, `web${i}`, `--trust.publishers=${ci.entry()}`);
      const home = tempDir(t);
      const cwd = join(home, 'site');
      const socket = join(home, 'socket');
      const nginx = `/usr/sbin/nginx -p ${home} -c ${home}/conf -e ${home}/error.log`;
      mkdirSync(cwd);
      await runNginx(t, { home, socket, reloads: true }, `access_log off; server { listen unix:${socket}; include ${cwd}/conf/*.conf; }`);
      startFollower(t, node, cwd, ['--publisher', ci.key, '--check', `${nginx} -t`,
        '--exec', `cat conf/site.conf >>runs; ${nginx} -s reload`,
        '--health', `curl -fsS --unix-socket ${socket} http://localhost/`]);
      return { node, runs: () => readFileSync(join(cwd, 'runs'), 'utf8').match(/\d+/g).join() };
    }));
    await untilTargets(survivor, 8);

    const client = leader.spawn(publish(500, '--stages', '1,25%,100%', '--settle', '30s', '--wait'));
    await until('the first stage has started', async () => (await rolloutOf(survivor)).stage === 1 &&
      (await survivor.api('GET', '/configs/app/revisions')).items.length === 2 &&
      sites.some(({ runs }) => runs() !== '204'));
    client.kill('SIGKILL');
    await leader.kill9();
    const { body } = await survivor.call('GET', '/api/v1/configs/app/rollout?wait=40');
    assert.match(body.detail, /has halted/);
    // The new leader may be the other member, and its decision may arrive here before the follower's report.
    const failed = await until('the report has arrived', async () =>
      (await rolloutOf(survivor)).targets.find(({ state }) => state === 'failed'));
    assert.match(failed.reason, /error: 500/);
    assert.deepEqual(sites.map(({ runs }) => runs()).sort(), [...Array(7).fill('204'), '204,500,204']);

    // A new leader drives the next release to its end, beginning with the host that has failed.
    await survivor.succeed(publish(200, '--stages', '1,100%', '--settle', '0', '--wait'));
    assert.ok(sites.every(({ runs }) => runs().endsWith('204,200')));
    await survivor.succeed(['publish', '--rollback', 'app', '--sign', ci.file, '--wait']);
    assert.ok(sites.every(({ runs }) => runs().endsWith('200,204')));
  });

  test('a follower that is killed on trial still returns, and an unsigned change takes none back', async (t) => {
    const ci = newPublisher(t);
    const [hub] = await startCluster(t, 1);
    const publish = (a, ...args) => hub.succeed(['publish', 'app', folderOf({ a }), '--sign', ci.file, ...args]);
    await publish('one');
    const site = follow(t, hub, ['--publisher', ci.key, '--health', 'test ! -e broken']);
    await untilTargets(hub, 1);

    await publish('two', '--stages', '1', '--settle', '1h');
    await until('the revision is applied', () => site.runs().length === 2);
    site.child.kill('SIGKILL');
    await site.child.done;
    site.start();
    const [, { signatures: [{ signature }], counter }] = (await hub.api('GET', '/configs/app/revisions')).items;
    await hub.api('POST', '/configs/app/rollback', { json: { revision: 1, signature, counter } });
    assert.match((await hub.call('GET', '/api/v1/configs/app/rollout?wait=40')).body.detail, /refuses/);
    assert.equal(site.runs().at(-1), 'two');

    mkdirSync(join(site.cwd, 'broken'));
    await until('the follower has returned', () => site.runs().at(-1) === 'one');
  });

  test('stages replace a revision whose signature has expired, or whose key was replaced', async (t) => {
    const [stolen, fresh] = [newPublisher(t), newPublisher(t)];
    const settings = join(tempDir(t), 'firn.yaml');
    const trust = (key) => writeFileSync(settings, `trust.publishers: ["${key.entry()}"]\n`);
    trust(stolen);
    const [hub] = await startCluster(t, 1, { options: { args: [`--config=${settings}`] } });
    const hosts = [await addConsumer(t, hub, 'h0', `--config=${settings}`, '--node.labels=role=canary'),
      await addConsumer(t, hub, 'h1', `--config=${settings}`)];
    const publish = (a, key, ...args) => ['publish', 'app', folderOf({ a }), '--sign', key.file, ...args];
    const staged = ['--stages', 'role=canary,100%', '--settle', '0', '--wait'];
    const untilRefused = (why) => until(`both followers report ${why}`, async () =>
      (await hub.api('GET', '/configs/app/followers')).items.filter(({ error }) => why.test(error)).length === 2);
    await hub.succeed(publish('one', stolen));
    const [canary, other] = hosts.map((host) => follow(t, host));
    await untilTargets(hub, 2);

    await until('the signature is renewed', async () => (await hub.cli(publish('one', stolen, '--expires', '2s'))).code === 0);
    await untilRefused(/expired/);
    canary.child.kill('SIGKILL');
    await canary.child.done;
    canary.start();
    for (const runs of [['one', 'bad', 'one'], ['one', 'bad', 'one', 'bad', 'one']]) {
      await hub.fails(publish('bad', stolen, ...staged), code.failed, /revision 2 has halted\. h0: .*returned to revision 1/);
      assert.deepEqual([canary.runs(), other.runs()], [runs, ['one']]);
    }
    for (const host of hosts)
      await host.fails(['follow', 'app', join(tempDir(t), 'conf'), '--once'], code.failed, /refuses revision 1, .*expired/);
    await hub.api('GET', '/findings');
    await hub.succeed(publish('two', stolen, ...staged));
    assert.deepEqual([canary.runs().at(-1), other.runs()], ['two', ['one', 'two']]);

    trust(fresh);
    for (const node of [hub, ...hosts]) await node.stopAndRestart({ samePort: true, sameHttp: true });
    await untilRefused(/refuses revision 3/);
    await hub.fails(publish('bad', fresh, ...staged), code.failed, /revision 4 has halted\. h0: .*--health/);
    assert.deepEqual([canary.runs().at(-1), other.runs()], ['bad', ['one', 'two']], 'no return to what the key has signed');
    await hub.succeed(publish('two', fresh, ...staged));
    assert.deepEqual([canary.runs().at(-1), other.runs()], ['two', ['one', 'two']]);
  });

  test('stages replace a refused revision on a host that still serves the one before', async (t) => {
    const [ci, intruder] = [newPublisher(t), newPublisher(t)];
    const [hub] = await startCluster(t, 1);
    const publish = (a, key, ...args) => hub.succeed(['publish', 'app', folderOf({ a }), '--sign', key.file, ...args]);
    await publish('one', ci);
    const site = follow(t, await addConsumer(t, hub, 'host', `--trust.publishers=${ci.entry()}`));
    await untilTargets(hub, 1);
    await publish('forged', intruder);
    await until('the follower reports the refusal', async () => (await rolloutOf(hub)).counts.failed === 1);
    await publish('two', ci, '--stages', '1', '--settle', '0', '--wait', '--timeout', '30s');
    assert.deepEqual(site.runs(), ['one', 'two']);
  });
});

test('--status --wait retries a busy node, and fails if it cannot read the rollout', async (t) => {
  const broken = problem(500, 'internal', 'it broke');
  const busy = problem(503, 'too_busy', 'This node has not read the reports of the followers yet.');
  const unstaged = { json: { revision: 1, staged: false, outcome: 'success' } };
  for (const [responses, expected] of [
    [[broken], code.failed], [[busy, broken], code.failed], [[busy, unstaged, unstaged], 0],
  ]) {
    const fake = await fakeNode(t, {
      'GET /api/v1/configs/app/followers': { json: { revision: 1, items: [] } },
      'GET /api/v1/configs/app/rollout': (request, response) => fake.answer(response, responses.shift()),
    });
    const done = await fake.cli(['publish', '--status', 'app', '--wait']);
    assert.deepEqual([done.code, responses], [expected, []], done.err);
  }
});
