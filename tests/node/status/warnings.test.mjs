// The log warnings for an unclean start, a lost member and a failed follower, and the ordinary
// events that must cause none.

import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { code, lines } from '../lib/cli.mjs';
import { admit, formCluster, startNode, startNodes, untilLinked, untilVoters } from '../lib/cluster.mjs';
import { configHelpers } from '../lib/configs.mjs';
import { leaderOf } from '../lib/kv.mjs';
import { releasedPrograms } from '../lib/released.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

/** @typedef {import('../lib/firnd.mjs').Firnd} Firnd */

const released = releasedPrograms('0.7.0');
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

/** @param {Firnd} node */
const nameOf = async (node) => (await node.node()).name;

/**
 * A data directory with a key whose rendezvous order has the first of `members` at `position`.
 * @param {Firnd[]} members @param {number} position
 */
async function dirWithRank(t, members, position) {
  for (;;) {
    const { d: seed, x: id } = generateKeyPairSync('ed25519').privateKey.export({ format: 'jwk' });
    const scores = await Promise.all(members.map(async (member) =>
      (await members[0].addBytes(Buffer.concat([Buffer.from(id, 'base64url'), Buffer.from(member.id, 'hex')]))).hash));
    if (scores.filter((score) => score > scores[0]).length !== position) continue;
    const dir = tempDir(t);
    writeFileSync(join(dir, 'key'), `${Buffer.from(seed, 'base64url').toString('hex')}\n`, { mode: 0o600 });
    return dir;
  }
}

// The tests mostly wait for the default peers.dead_after, which also holds on a busy machine.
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

  test('an upgrade is clean unless the older version has crashed', { skip: released.skip }, async (t) => {
    const node = await startNode(t, { name: 'atlas', program: released.firnd });
    await node.stopAndRestart({ program: process.env.FIRND });
    await assertWarnings(node, UNCLEAN, []);
    await node.stopAndRestart({ program: released.firnd });
    await node.killAndRestart({ program: process.env.FIRND });
    await assertWarnings(node, UNCLEAN, ['atlas: atlas']);
  });

  test('a loss is logged once, and stops and changes of the leader are not', { skip: released.skip }, async (t) => {
    const members = await startNodes(t, ['atlas', 'birch', 'cedar'], NODE);
    const hosts = [...await startNodes(t, ['crashes', 'stops', 'leaves'], NODE),
      await startNode(t, { ...NODE, name: 'older', program: released.firnd })];
    const [crashes, stops, leaves, older] = hosts;
    await formCluster(members);
    for (const host of hosts) await admit(members[0], host, '--consumer');
    await untilVoters([...members, ...hosts], 3);
    for (const host of hosts) await untilLinked(host, ...members);

    await leaves.quiet('cluster', 'leave');
    await Promise.all([stops.stop(), older.stop(), leaves.kill9(), crashes.kill9()]);
    const [first] = await until('a loss is logged', async () => {
      const found = await warnings(members[0], LOST);
      return found.length > 0 && found;
    });
    assert.match(first, /: crashes$/);

    const stopped = await leaderOf(members);
    await stopped.stop();
    await leaderOf(members.filter((node) => node !== stopped));
    await stopped.restart({ samePort: true });
    await untilVoters(members, 3);
    await untilLinked(stopped, ...members.filter((node) => node !== stopped));

    const killed = await leaderOf(members);
    const name = await nameOf(killed);
    const survivors = members.filter((node) => node !== killed);
    await killed.kill9();
    const writer = await until('the new leader logs the loss of its predecessor',
      () => survivors.find((node) => node.log.includes(`lost contact with ${name}`)));
    await assertWarnings(writer, LOST, [first, `${await nameOf(writer)}: ${name}`]);
  });

  test('the leader tells a crash from a stop of a consumer that links only to other members', async (t) => {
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
