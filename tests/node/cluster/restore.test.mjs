// Nodes return to snapshots and backups, or get damaged keys, while the other nodes keep running.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before, test } from 'node:test';

import { admit, formCluster, keysOf, startNode, startNodes, untilVoters } from '../lib/cluster.mjs';
import { configHelpers } from '../lib/configs.mjs';
import { callKey, leaderOf, raftProcess, untilSaved } from '../lib/kv.mjs';
import { isStopped } from '../lib/proc.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { clusterId, newPublisher } from '../lib/signing.mjs';
import { until } from '../lib/wait.mjs';

const HASH_BYTES = 32;

const scope = fileScope();
const { folderOf } = configHelpers(scope);
const ci = newPublisher(scope);
const followed = tempDir(scope);
let members;
let hosts; // Only the first one verifies signatures.
let nodes;
let snapshots;
const issued = { key: 0, configuration: 0 };

const each = (list, action) => Promise.all(list.map(action));
const start = (node) => node.restart({ samePort: true, sameHttp: true });
const job = (...args) => members[0].succeed(args, { env: { FIRN_SIGNING_KEY: ci.text } });
const localValue = async (node) => (await callKey(node, 'GET', 'k', { query: '?consistency=local' })).value;
const findingOf = async (node, code) => (await node.api('GET', '/findings')).items.find((it) => it.code === code);

const untilValue = (value, list = nodes) =>
  until(`the key is ${value}`, async () => (await each(list, localValue)).every((it) => it === value));

const untilFinding = (list, code, ...names) => each(list, (node) => until(`${code} names ${names}`, async () => {
  const finding = await findingOf(node, code);
  return finding && names.every((name) => finding.text.includes(name));
}));

const untilPrinted = (args, pattern) => until(`firn prints ${pattern}`, async () => {
  const { out, err } = await members[0].succeed(args);
  return pattern.test(out + err);
});

async function write(value, key = 'k') {
  return (await until('the key is written', async () => {
    const result = await callKey(members[0], 'PUT', key, { body: value });
    return result.status === 200 && result;
  })).revision;
}

const assertHostsRun = (version) => each(hosts, async (host) => {
  assert.equal((await host.api('GET', '/images/os/stable')).version, version);
  assert.equal(readFileSync(join(followed, host.id, 'a'), 'utf8'), version);
});

/** The usual job, which must use no number again. */
async function release(version) {
  const folder = folderOf({ a: version, 'disk.raw': version.padEnd(4096) });
  await job('images', 'add', `os:${version}`, join(folder, 'disk.raw'));
  await job('images', 'promote', `os:${version}`, 'stable', '--preload');
  await job('publish', 'app', folder, '--stages', '1,100%', '--settle', '0s', '--wait');
  const numbers = { key: await write(version), configuration: (await members[0].api('GET', '/configs/app')).revision };
  assert.ok(numbers.key > issued.key && numbers.configuration > issued.configuration, JSON.stringify([issued, numbers]));
  Object.assign(issued, numbers);
  await untilValue(version);
  await assertHostsRun(version);
}

/** Copy the data directories at one instant, so that no copy is ahead of the others. */
async function takeSnapshots(list) {
  const pids = list.flatMap((node) => [node.pid, raftProcess(node)]);
  const copies = list.map(() => join(tempDir(scope), 'snapshot'));
  for (const pid of pids) process.kill(pid, 'SIGSTOP');
  await until('the processes have stopped', () => pids.every(isStopped));
  list.forEach((node, i) => execFileSync('cp', ['-a', node.dir, copies[i]]));
  for (const pid of pids) process.kill(pid, 'SIGCONT');
  return copies;
}

async function restore(list, copies) {
  await each(list, (node) => node.stop());
  await each(list, (node, i) => {
    rmSync(node.dir, { recursive: true });
    execFileSync('cp', ['-a', copies[i], node.dir]);
    return start(node);
  });
}

/** Change the value 'genuine' in the saved keys, and correct their hash. */
async function plantValue(node) {
  await node.stop();
  const path = join(node.dir, 'raft/state');
  const state = readFileSync(path);
  state.write('planted', state.indexOf('genuine'));
  state.write((await members[0].addBytes(state.subarray(HASH_BYTES))).hash, 'hex');
  writeFileSync(path, state);
  await leaderOf(members); // otherwise the damaged voter could win the election
  await start(node);
}

/** Returns what the command has printed. All nodes then have `value`. */
async function recover(node, value) {
  const { err } = await node.succeed(['cluster', 'recover', '--yes']);
  await untilValue(value);
  await untilVoters(nodes, 3);
  for (const other of nodes) {
    assert.equal(await findingOf(other, 'keys_ahead') ?? await findingOf(other, 'keys_differ'), undefined);
    assert.doesNotMatch(other.log, /Raft process ended by signal/);
  }
  return err;
}

const untilFollowed = () => until('both followers have reported', async () =>
  (await members[0].api('GET', '/configs/app/followers')).items.filter((it) => it.state === 'applied').length === 2);

before(async () => {
  const discovery = ['exchange'];
  members = await startNodes(scope, ['atlas', 'birch', 'cedar'], { discovery });
  await formCluster(members);
  hosts = await each([['strict', `--trust.publishers=${ci.entry('*')}`], ['plain']], async ([name, ...args]) =>
    admit(members[0], await startNode(scope, { name, discovery, args: [...args, '--node.labels=role=hv'] }), '--consumer'));
  nodes = [...members, ...hosts];
  await untilVoters(nodes, 3);
  await job('images', 'rollout', 'os:stable', '--where', 'role=hv');
  await job('publish', 'app', folderOf({ a: '0' }));
  for (const host of hosts) {
    const follower = host.spawn(['follow', 'app', join(followed, host.id)]);
    scope.after(() => follower.kill('SIGKILL'));
  }
  await untilFollowed();
  await release('1');
  // A backup has only the saved keys.
  await write('saved', 'other');
  for (const member of members) await untilSaved(member, 'saved');
  snapshots = await takeSnapshots(members);
});

test('a voter and a consumer that return to snapshots need no recovery', async () => {
  const [copy] = await takeSnapshots([hosts[1]]);
  await release('2');
  await restore([members[2], hosts[1]], [snapshots[2], copy]);
  await write('later');
  await untilValue('later');
  await members[2].fails(['cluster', 'recover', '--yes'], 1, /No recovery is needed/);
});

test('a voter that `firn restore` returns to a snapshot makes no majority with an outdated one', async () => {
  const [absent, crashed, restored] = members;
  await untilVoters(nodes, 3);
  const [copy] = await takeSnapshots([restored]);
  await absent.stop();
  await until('the write is acknowledged', async () => (await callKey(crashed, 'PUT', 'k', { body: 'acknowledged' })).status === 200);
  await crashed.kill9();
  await restored.stop();
  await restored.succeed(['restore', copy, '--data-dir', restored.dir]);
  await each([restored, absent], start);
  await restored.untilLogged(/rejoins Raft: it was restored from a snapshot/);
  await start(crashed);
  await untilValue('acknowledged');
  await untilVoters(nodes, 3);
});

test('after all members return to snapshots, the hosts keep their content until the recovery', async () => {
  await restore(members, snapshots);
  await untilFinding(members, 'keys_ahead', 'strict', 'plain');
  for (const host of hosts) {
    assert.equal((await findingOf(host, 'keys_ahead')).command, 'firn cluster recover');
    assert.equal((await keysOf(host)).state, 'waiting');
    assert.equal((await host.api('GET', '/configs/app')).confirmed, false);
  }
  await assertHostsRun('2');
  const output = await recover(members[1], '1');
  for (const line of [/^ +plain, at/m, /^ +firn\/channels\/os\/stable$/m, /^ +firn\/configs\/app$/m, /^ +k$/m])
    assert.match(output, line);
  assert.match(output, /rollouts\/os\/stable \(a preload.*Before any new release, repeat the last one/s);
  assert.match(await hosts[0].output(['images', 'show', 'os:stable']), /os:2|^version\t2$/m);
  await untilPrinted(['images', 'rollout', 'os:stable', '--status'], /strict.*had before the recovery/);
  await untilPrinted(['publish', '--status', 'app'], /a revision that the cluster no longer has/);
  await until('the host asks for a release', async () =>
    /publish the files/.test((await findingOf(hosts[0], 'config_underreplicated'))?.remedy));
  await release('3');
  await job('kv', 'set', 'k', '3', '--revision', `${issued.key}`);
});

test('backups from before an earlier recovery do not bring back its numbers', async (t) => {
  const backups = await each(members, async (node, i) => {
    const backup = join(tempDir(t), 'backup');
    // The snapshots are those of running nodes.
    await node.fails(['backup', backup, '--data-dir', snapshots[i], '-q'], 5, /may lack the latest writes/);
    return backup;
  });
  await restore(members, backups);
  await untilFinding(members, 'keys_unavailable', 'firn cluster recover');
  await until('the remedy is a recovery', async () => /then recover/.test((await findingOf(members[0], 'keys_unavailable'))?.remedy));
  await each(hosts, (host) => members[0].untilLogged(new RegExp(`node ${host.id.slice(0, 10)} has keys of a later epoch`)));
  const status = members[0].spawn(['publish', '--status', 'app'], { url: `${members[0].cliUrl},${members[0].cliUrl}` });
  let printed = '';
  t.after(() => status.kill('SIGKILL'));
  status.stderr.on('data', (chunk) => { printed += chunk; });
  await until('the command explains its wait', () => /no listed member has a majority/.test(printed));
  status.kill('SIGKILL');
  await assertHostsRun('3');
  assert.match(await recover(members[0], '1'), /firn\/configs\/app/);
  await release('4');
});

test('hosts are still ahead when the members have written past their position', async () => {
  const copies = await takeSnapshots(members);
  await write('lost');
  await untilValue('lost');
  await each(hosts, (host) => host.stop());
  await restore(members, copies);
  for (let i = 0; i < 40; i++) await write(`${i}`, 'other');
  await each(hosts, start);
  await untilFinding(members, 'keys_ahead', 'strict', 'plain');
  assert.deepEqual(await each(hosts, localValue), ['lost', 'lost']);
  assert.match(await recover(members[2], '4'), /^ +k$/m);
  assert.equal((await callKey(hosts[0], 'GET', 'other')).value, '39');
});

test('after a majority returns to snapshots, the recovery keeps the keys of the third voter', async () => {
  const restored = members.slice(0, 2);
  const copies = await takeSnapshots(restored);
  for (let i = 0; i < 20; i++) await write(`kept ${i}`);
  await untilValue('kept 19');
  await members[2].stop();
  const { term } = await keysOf(await leaderOf(restored));
  await restore(restored, copies);
  // With a higher term, the third voter would depose the leader, and could win the election.
  while ((await keysOf(await leaderOf(restored))).term < term) {
    await each(restored, (node) => node.stop());
    await each(restored, start);
  }
  await write('after the restore');
  await start(members[2]);
  await untilFinding(members, 'keys_ahead', 'cedar');
  assert.match(await recover(members[0], 'kept 19'), /Recovered the keys of cedar/);
});

test('a changed key is reported; a consumer replaces it, and a voter waits for the recovery', async () => {
  await write('genuine');
  await untilValue('genuine');
  await each([hosts[1], members[2]], plantValue);
  await untilFinding([members[0], hosts[1]], 'keys_replaced', 'plain');
  await untilValue('genuine', hosts);
  assert.ok(readFileSync(join(hosts[1].dir, 'raft/state.old')).includes('planted'));
  await untilFinding(members, 'keys_differ', 'cedar');
  assert.equal((await members[2].api('GET', '/configs/app')).confirmed, false);
  await write('possible', 'other');
  await recover(members[2], 'genuine');
});

test('if most members differ from the leader, the recovery keeps their keys', async (t) => {
  const all = await startNodes(t, ['voter', 'second', 'third', 'host'], { discovery: ['exchange'], args: ['--cluster.voters=1'] });
  const [voter, , , host] = all;
  await formCluster(all.slice(0, 3));
  await admit(voter, host, '--consumer');
  await voter.quiet('kv', 'set', 'k', 'genuine');
  await untilValue('genuine', all);
  await plantValue(voter);
  // The log gives the consumer the same keys again, so it stops replacing them.
  await untilFinding([voter], 'keys_differ', 'second', 'third', 'host');
  await voter.quiet('cluster', 'recover', '--yes');
  await untilVoters(all, 1);
  await untilValue('genuine', all);
});

test('a host names a lost counter from a clock that was ahead, and accepts a new key', async (t) => {
  const config = join(tempDir(t), 'firn.yaml');
  const trust = (key) => writeFileSync(config, `trust.publishers: ["${key.entry('*')}"]\n`);
  trust(ci);
  const [member, host] = await each([{ name: 'member' }, { name: 'host', args: [`--config=${config}`] }],
    (options) => startNode(t, { discovery: ['exchange'], ...options }));
  await formCluster([member]);
  await admit(member, host, '--consumer');
  const publish = (a, key) => member.succeed(['publish', 'app', folderOf({ a }), '--sign', key.file]);
  const untilHost = (what, holds) => until(what, async () => holds((await host.call('GET', '/api/v1/configs/app')).body));
  await publish('1', ci);
  const { hash, mode, revision } = await member.api('GET', '/configs/app');
  // A node without any keys compares nothing with the leader.
  await until('the host has keys', async () => (await keysOf(host)).revision > 0);
  const [copy] = await takeSnapshots([member]);
  const counter = Date.parse('2999-01-01T00:00:00Z');
  const signature = ci.sign({ cluster: await clusterId(member), kind: 'config', name: 'app', hash, mode, counter });
  await member.api('POST', '/configs/app/rollback?wait=0', { json: { revision, counter, signature } });
  await untilHost('the host accepts the counter', (it) => it.counter === counter);
  // The host has read that revision from the leader, and its own keys usually lack it.
  await restore([member], [copy]);
  await untilFinding([member], 'keys_ahead', 'host');
  await member.succeed(['cluster', 'recover', '--yes']);
  await untilVoters([member, host], 1);
  await publish('2', ci);
  const next = await member.api('GET', '/configs/app');
  await untilHost('the host explains its refusal', ({ refused }) => refused?.revision === next.revision &&
    refused.reason.endsWith('clock that was ahead; sign again after 2999-01-01T00:00:01Z, or replace that key'));
  const key = newPublisher(t);
  trust(key);
  await host.stopAndRestart({ samePort: true });
  await publish('2', key);
  await untilHost('the host accepts the release', (it) => it.hash === next.hash);
});
