// The shared settings of a cluster.

import assert from 'node:assert/strict';
import { appendFileSync, existsSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { admit, formCluster, startCluster, startNode } from '../lib/cluster.mjs';
import { Deployment } from '../lib/deployment.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

async function set(node, ...args) {
  const done = await node.succeed(['config', 'set', ...args]);
  return done.err;
}

async function setting(node, name) {
  return (await node.api('GET', '/config')).items.find((item) => item.name === name);
}

const holds = (nodes, name, text) => until(`${name} is ${text}`, async () => {
  const seen = await Promise.all(nodes.map((node) => setting(node, name)));
  return seen.every((item) => item.text === text);
});

/** Waits until a node has logged a text the given number of times. Unlike a request, reading the log
 * cannot make the node act. */
const untilLogged = (node, text, times = 1) =>
  until(`the log has "${text}"`, () => node.log.split(text).length > times);

const untilSaved = (node, line) => until(`"${line}" is saved`, () => {
  const file = join(node.dir, 'settings');
  return existsSync(file) && readFileSync(file, 'utf8').includes(line);
});

test('a node that joins applies the shared settings without a request', async (t) => {
  const [a] = await startCluster(t, 1);
  await set(a, '--all', 'images.grace=5m');
  const b = await startNode(t, { discovery: ['exchange'] });
  await admit(a, b);
  await untilLogged(b, 'images.grace is 5m');
  await set(a, '--all', 'images.grace=6m');
  await untilLogged(b, 'images.grace is 6m');
  assert.equal((await setting(b, 'images.grace')).text, '6m');
});

test('one command changes a setting on all nodes, on some, or on one', async (t) => {
  const site = await Deployment.start(t,
    { consumers: ['hazel'], nodes: { cedar: { args: ['--node.labels=rack=a', '--images.grace=7m'] } } });
  const [a, b, c] = site.members.map((node) => site.remote(node));
  const all = [a, b, c, ...site.consumers];

  const began = performance.now();
  assert.equal(await set(b, '--all', 'log.level=warn', 'images.grace=5m'),
    'firn: warning: cedar sets images.grace with a flag of firnd, which takes precedence.\n');
  await holds(all, 'log.level', 'warn');
  t.diagnostic(`on all nodes after ${(performance.now() - began).toFixed(0)} ms`);
  const own = await setting(c, 'images.grace');
  assert.deepEqual([own.text, own.source], ['7m', 'flag'], 'a flag is stronger');
  const shared = await setting(a, 'images.grace');
  assert.deepEqual([shared.text, shared.source, shared.where], ['5m', 'cluster', 'all machines']);

  await set(a, '--label=rack=a', 'log.level=error');
  await holds([c], 'log.level', 'error');
  assert.equal((await setting(a, 'log.level')).text, 'warn');
  await set(c, 'log.level=debug');
  await holds([c], 'log.level', 'debug');
  await until('it does as it says', () => site.members[2].log.includes(' debug '));
  await set(b, '--label=role=hv', 'log.level=error');
  await holds(site.consumers, 'log.level', 'error');

  for (const args of [['log.level'], ['--label=rack=a', 'log.level'], ['--label=role=hv', 'log.level'], ['--all', 'log.level']]) {
    await c.succeed(['config', 'rm', ...args]);
  }
  await holds(all, 'log.level', 'info');
  assert.equal((await setting(a, 'log.level')).source, 'default');
  const { out } = await a.cli(['config', 'ls', '--shared']);
  assert.equal(out, 'images.grace\t5m\tall machines\n');
});

test('an invalid or per-node setting is rejected, and nothing is written', async (t) => {
  const [a] = await startCluster(t, 1);
  for (const [args, why] of [
    [['--all', 'log.level=debug', 'log.levl=debug'], /did you mean 'log.level'/],
    [['--all', 'images.grace=soon'], /'soon' is not allowed; the value must be a duration/],
    [['--all', 'data_dir=/tmp/x'], /data_dir cannot be shared/],
    [['--all', 'http.listen=0.0.0.0:80'], /http.listen cannot be shared/],
    [['--all', 'access.peers=anyone'], /access.peers cannot be shared/],
    [['--label=berlin', 'log.level=debug'], /must be KEY=VALUE/],
    [['--all', 'log.level'], /must be NAME=VALUE/],
  ]) {
    const done = await a.cli(['config', 'set', ...args]);
    assert.notEqual(done.code, 0, args.join(' '));
    assert.match(done.err, why);
  }
  assert.deepEqual((await a.api('GET', '/cluster/settings')).items, []);
  const { status } = await a.call('PUT', '/api/v1/cluster/kv/firn%2Fsettings%2Flog.level',
    { body: 'x' });
  assert.equal(status, 400, 'not past the checks either');
});

test('a change for one node takes effect, or fails unchanged with the reason', async (t) => {
  const file = join(tempDir(t), 'firn.yaml');
  writeFileSync(file, 'store.quota: 1GiB\n');
  const own = { args: [`--config=${file}`, '--images.grace=7m', '--peers.ping_interval=6s'], env: { FIRN_LOG_LEVEL: 'info' } };
  const [atlas, birch, hazel] = await Promise.all([startNode(t, { name: 'atlas' }),
    startNode(t, { name: 'birch', ...own }), startNode(t, { name: 'hazel', ...own })]);
  await formCluster([atlas, birch]);
  await admit(atlas, hazel, '--consumer');
  const only = (node) => `--label=id=${node.id}`;
  const stored = async () => (await atlas.api('GET', '/cluster/settings')).items.map((it) => `${it.name}=${it.value}`);
  for (const node of [birch, hazel]) {
    await node.succeed(['limits', '--upload=1MB/s']);
    await until('the node has reported its limit', async () =>
      /sets limits\.upload with `firn limits`/.test((await atlas.cli(['config', 'set', '--all', 'limits.upload=0'])).err
        .split('\n').find((line) => line.includes(node === birch ? 'birch' : 'hazel'))));
  }
  await atlas.succeed(['config', 'rm', '--all', 'limits.upload']);

  for (const [pair, why] of [
    ['store.quota=2GiB', 'sets store.quota in its configuration file'],
    ['log.level=debug', 'sets log.level with the variable FIRN_LOG_LEVEL'],
    ['images.grace=5m', 'sets images.grace with a flag'],
    ['peers.dead_after=5s', 'cannot apply the change, because peers.ping_interval \\(6s\\) is larger than peers.dead_after \\(5s\\)'],
  ]) {
    const command = ['config', 'set', 'transfers.max_concurrent=3', pair];
    await birch.fails(command, code.failed, new RegExp(`birch ${why}[^]*Nothing was changed`));
    await atlas.fails([...command, only(birch)], code.failed, new RegExp(`birch ${why}`));
    await atlas.fails([...command, only(hazel)], code.failed, new RegExp(`hazel ${why}`));
  }
  await atlas.fails(['config', 'set', only(birch), 'limits.upload=2MB'], code.failed, /birch sets limits\.upload with `firn limits`/);
  await atlas.fails(['config', 'set', '--all', 'peers.dead_after=5s'], code.failed, /birch cannot apply/);
  assert.deepEqual(await stored(), []);

  assert.equal(await set(birch, 'peers.dead_after=40s'), '');
  assert.equal((await setting(birch, 'peers.dead_after')).text, '40s');
  assert.deepEqual((await set(atlas, '--all', 'peers.dead_after=5s')).split('\n').map((line) => line.split(',')[0]).sort(),
    ['', 'firn: warning: birch keeps peers.dead_after=40s', 'firn: warning: hazel cannot apply the change']);
  await birch.fails(['config', 'rm', 'peers.dead_after'], code.failed, /birch cannot apply/);
  const [line] = (await birch.api('GET', '/audit?action=changeSharedSettings')).items.filter(({ status }) => status === 200);
  assert.deepEqual([line.object, line.change], [`id=${birch.id}`, 'peers.dead_after=40s']);
});

test('a long list of values is written completely, and the last value of a key counts', async (t) => {
  const [a] = await startCluster(t, 1);
  const items = Array.from({ length: 300 }, (_, i) => ({ name: 'images.grace', label: `rack=${i % 200}`, value: i % 2 ? `${i}m` : null }));
  await a.api('PATCH', '/cluster/settings', { json: { items } });
  const pairs = (list) => list.filter(({ value }) => value).map(({ label, value }) => `${label} ${value}`).sort();
  assert.deepEqual(pairs((await a.api('GET', '/cluster/settings')).items), pairs(items.slice(100)));
  const [line] = (await a.api('GET', '/audit?action=changeSharedSettings')).items;
  assert.match(`${line.object}: ${line.change}`, /^several labels: (images\.grace )+\.\.\.$/);
});

test('a conflicting shared setting is reported until it is withdrawn, and blocks no other', async (t) => {
  const [a] = await startCluster(t, 1);
  const trouble = async () => (await a.api('GET', '/config')).trouble;
  const findings = async () => (await a.cli(['doctor'])).out;
  const conflicting = ['config', 'set', '--label=link=slow', 'peers.ping_interval=1m'];
  await a.succeed(conflicting);
  await a.succeed(['cluster', 'label', a.id, 'link=slow']);
  await until('the node finds the conflict', trouble);
  await a.fails(conflicting, code.failed, /cannot apply the change, because .*peers\.dead_after/);
  await set(a, '--all', 'images.grace=5m');
  await holds([a], 'images.grace', '5m');
  await holds([a], 'peers.ping_interval', '4s');
  await untilLogged(a, 'a shared setting cannot be applied');
  await untilSaved(a, 'images.grace 5m');
  assert.doesNotMatch(readFileSync(join(a.dir, 'settings'), 'utf8'), /ping_interval/);

  // The file also conflicts if the node's own settings have changed since it was saved.
  await a.stop();
  appendFileSync(join(a.dir, 'settings'), 'peers.ping_interval 1m\n');
  await a.restart();
  assert.equal((await setting(a, 'images.grace')).text, '5m');
  await until('the node finds the conflict again', trouble);
  assert.match(await findings(), /^warn +settings .*peers\.dead_after/m);
  await a.succeed(['config', 'rm', '--label=link=slow', 'peers.ping_interval']);
  await until('the conflict is gone', async () => await trouble() === null);
  assert.doesNotMatch(await findings(), /^warn +settings/m);
});

test('shared settings apply after a restart, even while the others are offline', async (t) => {
  const [a, b, c] = await startCluster(t, 3, { options: { cores: 0 } });
  const said = await set(a, '--all', 'workers.threads=3', 'log.level=warn');
  assert.match(said, /workers.threads takes effect when firnd restarts/);
  for (const node of [b, c]) await untilSaved(node, 'workers.threads 3');
  await holds([a, b, c], 'log.level', 'warn');
  assert.deepEqual([(await setting(c, 'workers.threads')).text,
    (await setting(c, 'workers.threads')).next], ['0', '3']);
  await a.stop();
  await b.stop();
  await c.stopAndRestart({ samePort: true });
  const threads = await setting(c, 'workers.threads');
  assert.deepEqual([threads.text, threads.source, threads.next], ['3', 'cluster', null]);
});

test('a new limit applies from the next start, but a setting on trial does not', async (t) => {
  const [a] = await startCluster(t, 2);
  const limits = { 'limits.download': '1MiB', 'store.quota': '1GiB', 'transfers.max_concurrent': '1' };
  await set(a, '--all', 'peers.dead_after=40s', ...Object.entries(limits).map((pair) => pair.join('=')));
  for (const [name, text] of Object.entries(limits)) await holds([a], name, text);
  await a.stop();
  const saved = readFileSync(join(a.dir, 'settings'), 'utf8').trim().split('\n').slice(1);
  assert.deepEqual(Object.fromEntries(saved.map((line) => line.split(' '))), limits);
  await a.restart({ samePort: true });
  await untilLogged(a, 'peers.dead_after is 40s');
  assert.doesNotMatch(a.log, /shared setting (limits|store|transfers)/);
});

test('old local keys do not replace a saved setting after a crash', async (t) => {
  const [leader, a] = await startCluster(t, 2);
  const write = (pair) =>
    until('the setting is written', async () => (await a.cli(['config', 'set', '--all', pair])).code === 0);
  await write('transfers.max_concurrent=8');
  await untilSaved(a, 'transfers.max_concurrent 8');
  await a.stopAndRestart({ samePort: true }); // saves the keys
  await write('transfers.max_concurrent=1');
  await untilSaved(a, 'transfers.max_concurrent 1');
  leader.freeze(true);
  await a.killAndRestart({ samePort: true });
  await until('the old keys are loaded', async () =>
    (await a.cli(['config', 'ls', '--shared'])).out.includes('transfers.max_concurrent'));
  leader.freeze(false);
  await write('images.grace=5m');
  await untilLogged(a, 'images.grace is 5m');
  assert.doesNotMatch(a.log, /shared setting transfers/);
});

test('a restored voter keeps its shared settings until it has the keys again', async (t) => {
  const [a, b] = await startCluster(t, 2);
  await set(a, '--all', 'p2p.networks=!192.0.2.0/24');
  await untilSaved(a, '!192.0.2.0/24');
  const backup = join(tempDir(t), 'backup');
  await a.succeed(['backup', backup]);
  await set(a, '--all', 'images.grace=5m');
  await untilLogged(b, 'images.grace is 5m');
  await a.stop();
  rmSync(a.dir, { recursive: true });
  renameSync(backup, a.dir);
  await a.restart({ samePort: true });
  await until('the keys are recovered', async () => (await b.cli(['cluster', 'recover', '--yes'])).code === 0);
  await holds([a], 'images.grace', '5m');
  assert.doesNotMatch(a.log + b.log, /shared setting p2p.networks is [^!]/);
  await a.succeed(['config', 'rm', '--all', 'p2p.networks']);
  await untilLogged(a, 'p2p.networks is empty');
});

test('a node that loses all members after a change rolls it back until they return',
  async (t) => {
    const [a, b] = await startCluster(t, 2);
    await set(a, '--all', 'store.quota=1GiB', 'peers.dead_after=40s', 'peers.ping_interval=20s');
    await untilLogged(b, 'peers.dead_after is 40s');
    await holds([a, b], 'peers.dead_after', '40s');
    assert.equal((await a.api('GET', '/config')).trouble, null);
    await b.stop();
    await untilLogged(a, 'restored the previous settings');
    await holds([a], 'peers.dead_after', '12s');
    assert.equal((await setting(a, 'store.quota')).text, '1GiB');
    assert.match((await a.api('GET', '/config')).trouble, /lost contact with all other members/);
    await b.restart({ samePort: true });
    await untilLogged(a, 'peers.dead_after is 40s', 2);
    assert.equal((await setting(a, 'peers.dead_after')).text, '40s');
  });

test('the last member applies a change that it rolled back once the others are removed', async (t) => {
  const [a, b] = await startCluster(t, 2);
  await set(a, '--all', 'peers.dead_after=40s');
  await untilLogged(a, 'peers.dead_after is 40s');
  await b.stop();
  await untilLogged(a, 'restored the previous settings');
  await a.succeed(['cluster', 'remove', b.id]);
  await untilLogged(a, 'peers.dead_after is 40s', 2);
  assert.equal((await a.api('GET', '/config')).trouble, null);
});

test('values as people type them reach every member in canonical form', async (t) => {
  const a = await startNode(t, { discovery: ['exchange'], args: ['--node.labels=site = berlin'] });
  const b = await startNode(t, { discovery: ['exchange'], args: ['--node.labels=site=berlin'] });
  await formCluster([b, a]);
  const write = (node, ...args) =>
    until('the setting is written', async () => (await node.cli(['config', ...args])).code === 0);

  await write(a, 'set', '--label=site = berlin', 'images.grace=1h 30m', 'log.level=WARN',
    'limits.upload=1.5 MiB/s', 'images.prefetch=Off', 'store.quota=2TB');
  await holds([a, b], 'store.quota', '1953125000KiB');
  const { items } = await a.api('GET', '/cluster/settings');
  assert.deepEqual(items.map((item) => `${item.label} ${item.value}`),
    ['90m', 'false', '1536KiB', 'warn', '2TB'].map((value) => `site=berlin ${value}`));
  await holds([a, b], 'images.grace', '90m');
  await holds([a, b], 'limits.upload', '1536KiB');

  await write(b, 'set', '--label=site = berlin', 'images.grace=1d', 'limits.upload=2M/s',
    'log.level=Error', 'images.prefetch=yes');
  await holds([a, b], 'images.grace', '24h');
  await write(b, 'rm', '--label=site = berlin', 'log.level');
  await holds([a, b], 'log.level', 'info');

  await b.quiet('schedule', '8:00-18:00', '--days=Saturday-Mon', '--upload=1 MB/s');
  const entry = { days: ['mon', 'sat', 'sun'], from: '08:00', to: '18:00',
    upload_bytes_per_s: 1_000_000, download_bytes_per_s: 0 };
  assert.deepEqual((await b.api('GET', '/schedules')).items, [entry]);
  const typed = { days: 'Saturday-Mon', from: '8:00', to: '18:00', upload_bytes_per_s: '1MB/s' };
  assert.deepEqual((await a.api('PUT', '/schedules', { json: { items: [typed] } })).items, [entry]);
  const json = { name: 'typed', scopes: ['viewer'], expires_s: '1h30m' };
  assert.equal((await a.call('POST', '/api/v1/tokens', { json })).status, 201);
});
