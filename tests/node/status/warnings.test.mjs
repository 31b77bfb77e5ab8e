// The log warnings for an unclean start, a lost member and a failed follower, the verdict after a
// neighbour's crash, and the ordinary events that must cause neither.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { code, lines } from '../lib/cli.mjs';
import { admit, formCluster, startNode, startNodes, untilLinked, untilVoters } from '../lib/cluster.mjs';
import { configHelpers } from '../lib/configs.mjs';
import { leaderOf } from '../lib/kv.mjs';
import { tempDir } from '../lib/scope.mjs';
import { newPrivateKey } from '../lib/signing.mjs';
import { until } from '../lib/wait.mjs';

/** @typedef {import('../lib/firnd.mjs').Firnd} Firnd */

const NODE = { discovery: ['exchange'] };
const UNCLEAN = /\w+(?= is starting after an unclean shutdown)/;
const LOST = /(?<=lost contact with )\w+/;

/** The cluster's warnings that match, each as "WRITER: MATCH". @param {Firnd} member @param {RegExp} pattern */
async function warnings(member, pattern) {
  const { out } = await member.cli(['logs', '--all', '--level', 'warn', '--json'], { env: { FIRN_TOKEN: member.ownerToken() } });
  return lines(out).filter(({ text }) => pattern.test(text)).map(({ node, text }) => `${node}: ${pattern.exec(text)[0]}`).sort();
}

/** @param {Firnd} member @param {RegExp} pattern @param {string[]} expected */
async function assertWarnings(member, pattern, expected) {
  let found;
  await until(`the log has ${expected}`, async () => (found = await warnings(member, pattern)).length >= expected.length);
  assert.deepEqual(found, expected.toSorted());
}

/** The names of the members whose loss a node has logged. @param {Firnd} node */
const losses = (node) => node.log.match(new RegExp(LOST, 'g')) ?? [];

/** Kills a node, and waits until one of `members` logs the loss. @param {Firnd} node @param {Firnd[]} members */
async function crash(node, members) {
  const { name } = await node.node();
  await node.kill9();
  await until(`the loss of ${name} is logged`, () => members.flatMap(losses).includes(name));
}

/** Three voters, which admit `hosts` as consumers. @param {Firnd[]} hosts @param {...string} args */
async function startMembers(t, hosts, ...args) {
  const members = await startNodes(t, ['atlas', 'birch', 'cedar'], { ...NODE, args });
  await formCluster(members);
  for (const host of hosts) await admit(members[0], host, '--consumer');
  await untilVoters([...members, ...hosts], 3);
  for (const host of hosts) await untilLinked(host, ...members);
  return members;
}

/**
 * A data directory with a key whose rendezvous order has the first of `members` at `position`.
 * @param {Firnd[]} members @param {number} position
 */
async function dirWithRank(t, members, position) {
  for (;;) {
    const { d: seed, x: id } = newPrivateKey().export({ format: 'jwk' });
    const scores = await Promise.all(members.map(async (member) =>
      (await members[0].addBytes(Buffer.concat([Buffer.from(id, 'base64url'), Buffer.from(member.id, 'hex')]))).hash));
    if (scores.filter((score) => score > scores[0]).length !== position) continue;
    const dir = tempDir(t);
    writeFileSync(join(dir, 'key'), `${Buffer.from(seed, 'base64url').toString('hex')}\n`, { mode: 0o600 });
    return dir;
  }
}

/** @param {Firnd} node */
const verdictOf = async (node) => (await node.api('GET', '/findings')).verdict;

/** Waits for a problem, and returns all problems as "CODE: SUBJECT". @param {Firnd} node */
const untilProblems = (node) => until('the node has a problem', async () => {
  const { problems } = await verdictOf(node);
  return problems.length > 0 && problems.map(({ code: name, subjects }) => `${name}: ${subjects}`);
});

// The tests mostly wait for peers.dead_after, whose default also holds on a busy machine.
describe('warnings', { concurrency: true }, () => {
  test('only a start after a crash is unclean', async (t) => {
    const node = await startNode(t, { name: 'atlas' });
    await node.stopAndRestart();
    await assertWarnings(node, UNCLEAN, []);
    await node.killAndRestart();
    await assertWarnings(node, UNCLEAN, ['atlas: atlas']);

    const backup = join(tempDir(t), 'backup');
    await node.succeed(['backup', backup, '--data-dir', node.dir]);
    await node.stopAndRestart();
    await assertWarnings(node, UNCLEAN, ['atlas: atlas']);
    const restored = await startNode(t, { name: 'atlas', dir: backup });
    await assertWarnings(restored, UNCLEAN, []);
    await restored.stop();
  });

  test('a crash is a loss, and a stop or a departure is not', async (t) => {
    const hosts = await startNodes(t, ['crashes', 'stops', 'leaves'], NODE);
    const [crashes, stops, leaves] = hosts;
    const members = await startMembers(t, hosts);

    await leaves.quiet('cluster', 'leave');
    const stopped = await leaderOf(members);
    await Promise.all([stops.stop(), leaves.kill9(), stopped.stop()]);
    await crash(crashes, members);
    assert.deepEqual(new Set(members.flatMap(losses)), new Set(['crashes']));

    // A false warning would appear before this second loss is detected.
    await stopped.restart({ samePort: true });
    await untilVoters(members, 3);
    await untilLinked(stopped, ...members.filter((node) => node !== stopped));
    const leader = await leaderOf(members);
    const { name } = await leader.node();
    await crash(leader, members);
    assert.deepEqual(new Set(members.flatMap(losses)), new Set(['crashes', name]));
    assert.ok(!losses(stopped).includes('crashes'));
  });

  test('only a leader logs a loss, and its successor repeats no old one', async (t) => {
    const [early, late] = await startNodes(t, ['early', 'late'], NODE);
    // A new leader may repeat a warning of the last ten seconds. The second loss takes longer to detect.
    const members = await startMembers(t, [early, late], '--peers.dead_after=16s');
    const countEarly = (node) => losses(node).filter((name) => name === 'early').length;
    await crash(early, members);
    await crash(late, members);
    const counts = members.map(countEarly);
    assert.equal(Math.max(...counts), 1);
    for (const node of members.filter(countEarly))
      assert.match(node.log, /this node is the Raft leader[^]*lost contact with early/);

    await crash(await leaderOf(members), members);
    assert.deepEqual(members.map(countEarly), counts);
  });

  test('the leader distinguishes a crash from a stop of a consumer that links only to other members', async (t) => {
    const options = { ...NODE, args: ['--cluster.voters=1'] };
    const members = await startNodes(t, ['atlas', 'birch', 'cedar', 'dune'], options);
    const [leader] = members;
    await formCluster(members);
    const hosts = [];
    // A member without any consumer would dial the others itself.
    for (const [name, position] of [['linked', 0], ['stops', 3], ['crashes', 3]]) {
      const host = await startNode(t, { ...options, name, dir: await dirWithRank(t, members, position) });
      hosts.push(await admit(members[position], host, '--consumer'));
    }
    const [linked, stops, crashes] = hosts;
    await untilVoters(hosts, 1);
    await until('two consumers link to all members except the leader', async () => {
      const ends = (await leader.topology()).links.map(({ from, to }) => [from, to]);
      const areLinked = (a, b) => ends.some((pair) => pair.includes(a.id) && pair.includes(b.id));
      return [stops, crashes].every((host) => members.every((member) => areLinked(host, member) === (member !== leader)));
    });
    await Promise.all([linked.stop(), stops.stop()]);
    await crashes.kill9();
    await leader.untilLogged(/lost contact with crashes/);
    await assertWarnings(leader, LOST, ['atlas: crashes']);
  });

  test('a crashed neighbour outlasts its records in the verdict and the topology, and a goodbye is quiet', async (t) => {
    const [atlas, crashes, stops] = await startNodes(t, ['atlas', 'crashes', 'stops'], NODE);
    // The pin of a connection is on the side that requests it.
    for (const node of [crashes, stops]) await node.connect(atlas.peer);
    const drawn = async ({ id }) => (await atlas.topology()).nodes.find((it) => it.id === id);
    await until('atlas has their records', async () => (await drawn(crashes))?.free != null && (await drawn(stops))?.free != null);

    await stops.stop();
    await until('the stop is known', async () => (await drawn(stops)).departure === 'announced');
    assert.equal((await verdictOf(atlas)).state, 'healthy');
    assert.match((await atlas.terminal(['status'])).screen, /^atlas is healthy\r\n/);
    assert.match((await atlas.terminal(['doctor'])).screen, /^note +cluster +this node is not in a cluster/m);

    await crashes.kill9();
    assert.deepEqual(await untilProblems(atlas), ['neighbours_lost: crashes']);
    assert.match((await atlas.terminal(['status'])).screen, /^atlas needs attention: 1 problem.*\s+problems +peers: lost contact with crashes,/);
    const { screen } = await atlas.terminal(['doctor', '--verbose']);
    assert.match(screen, /^atlas needs attention: 1 problem\s+lost contact with crashes,.*\s+Check its machine/m);
    assert.doesNotMatch(screen, /^ok +peers/m);
    assert.equal(lines(await atlas.output(['status', '--json']))[0].verdict.state, 'needs_attention');

    // Programs see no new problem.
    assert.match(await atlas.output(['status']), /^atlas works\n/);
    const doctor = await atlas.cli(['doctor']);
    assert.equal(doctor.code, code.ok, doctor.out);
    assert.doesNotMatch(doctor.out, /^note|attention|lost contact/m);
    assert.deepEqual((await atlas.api('GET', '/findings')).items.filter((it) => it.severity !== 'notice'), []);
    assert.equal((await atlas.call('GET', '/readyz')).status, 200);

    await until('the records have aged out', async () => !await drawn(stops) && (await drawn(crashes)).uptime_s === null, 120_000);
    const { name, state, departure } = await drawn(crashes);
    assert.deepEqual([name, state, departure, (await verdictOf(atlas)).state], ['crashes', 'lost', 'unannounced', 'needs_attention']);
    await crashes.restart({ samePort: true });
    await until('the return ends the problem', async () => (await verdictOf(atlas)).state === 'healthy');
  });

  test('the crash of an ephemeral consumer is a problem, unless a finding already names it', async (t) => {
    const [atlas, permanent, crashes, stops] = await startNodes(t, ['atlas', 'permanent', 'crashes', 'stops'], NODE);
    await formCluster([atlas]);
    await admit(atlas, permanent, '--consumer');
    for (const host of [crashes, stops]) await admit(atlas, host, '--consumer', '--ephemeral');
    await untilLinked(atlas, permanent, crashes, stops);
    await Promise.all([stops.stop(), crashes.kill9()]);
    assert.deepEqual(await untilProblems(atlas), ['neighbours_lost: crashes']);
    await permanent.stop();
    await until('the finding replaces it', async () => /^members_offline: [^:]*crashes[^:]*$/.test(await untilProblems(atlas)));
  });

  test('a failed reload is shipped once for each revision, without the output of the command', async (t) => {
    const [member, host] = await startNodes(t, ['atlas', 'hazel'], NODE);
    await formCluster([member]);
    await untilVoters([await admit(member, host, '--consumer')], 1);
    const target = join(tempDir(t), 'conf');
    const follow = ['follow', 'app', target, '--once', '--exec', `! grep secret ${target}/a`];
    for (const content of ['good', 'secret 1', 'secret 2', 'good again']) {
      const { revision } = await configHelpers(t).put(member, 'app', { a: content });
      await until('the host has the revision', async () => (await host.call('GET', '/api/v1/configs/app')).body.revision === revision);
      for (let i = 0; i < 2; i++)
        assert.equal((await host.cli(follow)).code, content.startsWith('good') ? code.ok : code.failed);
    }
    await until('the host has shipped its log', async () =>
      (await host.api('GET', '/log-shipping')).holders.some(({ current }) => current));
    await host.stop();
    await assertWarnings(member, /the follower .* exit code 1/, [2, 3].map((revision) =>
      `hazel: the follower of app on hazel failed to apply revision ${revision}: --exec failed with exit code 1`));
    await assertWarnings(member, /secret \d/, []);
  });
});
