// Machines of a cluster that share one identity, and what must not be mistaken for them.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { startCluster, startNode, untilLinked } from '../lib/cluster.mjs';
import { follow, releaseConfig, releaseImage } from '../lib/hosts.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const REPAIR = /`sudo firn cluster join --new-identity INVITATION`/;

/** The client uses a socket, because the port changes when the node restarts itself. */
function startHost(t, name, dir) {
  const url = `unix:${join(tempDir(t), 'socket')}`;
  return startNode(t, { name, dir, discovery: ['exchange'], cli: { url },
    args: ['--node.labels=role=hv', `--http.listen=127.0.0.1:0,${url}`] });
}

async function copyData(t, node) {
  const dir = join(tempDir(t), 'copy');
  await node.stop();
  cpSync(node.dir, dir, { recursive: true });
  await node.restart();
  return dir;
}

async function setUp(t) {
  const [member] = await startCluster(t, 1);
  await member.quiet('images', 'rollout', 'web:stable', '--where', 'role=hv');
  return { member, host: await startHost(t, 'web1'),
    joining: ['cluster', 'join', await member.quiet('cluster', 'invite', '--consumer', '--reusable')] };
}

const rolloutOf = (member) => member.api('GET', '/images/web/stable/rollout');
const cloneFindings = async (node) => (await node.api('GET', '/findings')).items.filter((it) => it.code.endsWith('_cloned'));
const untilLabelled = (member, name) => until(`${name} has its label`, async () =>
  (await member.api('GET', '/nodes')).items.find((it) => it.name === name)?.labels.role === 'hv');

/** The member also counts no failure while the original is offline, or has yet to report its clone. */
async function untilRepaired(member, original) {
  await untilLinked(member, original);
  await until('the original knows of the repair', async () => (await original.api('GET', '/node')).clones.length === 0);
  await until('the member knows of the repair', async () => (await rolloutOf(member)).counts.failed === 0);
}

describe('clones', { concurrency: true }, () => {
  test('the join of a copy fails, and one command repairs the copy', async (t) => {
    const { member, host, joining } = await setUp(t);
    const copy = await startHost(t, 'web2', await copyData(t, host));
    await host.succeed(joining);
    await untilLinked(member, host);
    await copy.fails(joining, code.failed, REPAIR);
    await copy.succeed([...joining, '--new-identity']);
    await untilRepaired(member, host);
    await member.succeed(await releaseImage(member, 1));
    assert.deepEqual((await rolloutOf(member)).targets.map(({ name, state }) => `${name} ${state}`), ['web1 done', 'web2 done']);
  });

  test('a copy of a member fails every wait until it is repaired', async (t) => {
    const { member, host, joining } = await setUp(t);
    await host.succeed(joining);
    await untilLinked(member, host);
    const dir = await copyData(t, host);
    const content = await follow(t, member, host);
    const copy = await startHost(t, 'web2', dir);
    await until('the member knows of the clone', async () => (await rolloutOf(member)).counts.failed);
    const releases = [await releaseImage(member, 1), releaseConfig(t, 'second')];
    for (const release of releases) await member.fails(release, code.failed, REPAIR);
    await until('the reason names both machines', async () => {
      const [{ reason }] = (await rolloutOf(member)).targets;
      return [host, copy].every((node) => reason?.includes(node.p2p[0]));
    });
    for (const node of [member, host, copy]) {
      const finding = await until('the clone is a finding', async () => (await cloneFindings(node))[0]);
      assert.match(`\`${finding.command}\``, REPAIR);
      assert.doesNotMatch(JSON.stringify(finding), /firnd/);
    }

    await copy.succeed([...joining, '--new-identity']);
    await untilRepaired(member, host);
    for (const release of releases) await member.succeed(release);
    assert.equal(content(), 'second');
    assert.equal((await rolloutOf(member)).counts.done, 2);
    assert.deepEqual(await cloneFindings(member), []);
    await untilLabelled(member, 'web2');
    await until('the topology shows the original', async () =>
      (await member.api('GET', '/topology')).nodes.find(({ id }) => id === host.id)?.name === 'web1');
  });

  test('a copy that has run with a new identity before its join reports its labels and replicas', async (t) => {
    const { member, host, joining } = await setUp(t);
    await host.succeed(joining);
    await untilLabelled(member, 'web1');
    await member.succeed(await releaseImage(member, 1));
    const dir = await copyData(t, host);
    assert.match(execFileSync(process.env.FIRND, ['--new-identity', `--data_dir=${dir}`], { encoding: 'utf8' }), /join again/);
    const copy = await startHost(t, 'web2', dir);
    await until('the copy has had time to write its entries', async () => await copy.metric('firn_uptime_seconds') > 3);
    await copy.succeed(joining);
    await untilLabelled(member, 'web2');
    await until('both hosts have the image', async () => (await rolloutOf(member)).counts.done === 2);
  });

  test('a restart, a new address and a restored backup are no clones', async (t) => {
    const { member, host, joining } = await setUp(t);
    await host.succeed(joining);
    const backup = join(tempDir(t), 'backup');
    await host.succeed(['backup', backup]);
    for (const samePort of [true, false]) {
      await host.killAndRestart({ samePort });
      await host.succeed(joining);
      await member.succeed(await releaseImage(member, Number(samePort)));
    }
    await host.kill9();
    await (await startHost(t, 'web1', backup)).succeed(joining);
    await member.succeed(await releaseImage(member, 2));
    assert.deepEqual((await rolloutOf(member)).targets.map(({ node }) => node), [host.id]);
    assert.deepEqual((await member.peerNamed(host.id)).clones, []);
  });

  test('neither a mistyped invitation nor a full member without a clone gets a new identity', async (t) => {
    const { member, host, joining } = await setUp(t);
    await host.fails(['cluster', 'join', '--new-identity', 'INVITATION'], code.usage, /invitation/);
    await member.fails([...joining, '--new-identity'], code.failed, /knows of no other machine/);
    for (const node of [member, host]) assert.equal((await node.node()).id, node.id);
  });
});
