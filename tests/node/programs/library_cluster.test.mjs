// libfirn and clusters: on the directory of a stopped daemon, and with a secret of its own.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { admit, clusterOf, formCluster, startNode, startNodes, untilLinked } from '../lib/cluster.mjs';
import { Embedded } from '../lib/embedded.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { scoped, tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const LOOPBACK = 'p2p.listen=127.0.0.1:0';
const options = { args: ['--transfers.max_attempts=1'] };

const addFile = async (node) => (await node.addBytes(randomBytes(20_000))).hash;
const downloads = async (node, from, hash) =>
  (await node.cli(['get', hash, '--peer', from.peer, '-o', '-'])).code === 0;
const hasKey = async (node, doc, key) => (await node.cli(['docs', 'get', doc, key])).code === 0;
const untilAudited = (node, action) => until(`the audit log has ${action}`, () =>
  readFileSync(join(node.dir, 'audit'), 'utf8').includes(action));

for (const [role, flags] of [['member', []], ['consumer', ['--consumer']]]) {
  test(`a program on the directory of a ${role} admits the same peers as firnd`, () => scoped(async (scope) => {
    const [founder, host, removed, banned, outsider] =
      await startNodes(scope, ['founder', 'host', 'removed', 'banned', 'outsider'], options);
    await formCluster([founder]);
    await admit(founder, removed, '--consumer');
    await admit(founder, banned, '--consumer');
    await founder.api('DELETE', `/cluster/members/${removed.id}`);
    await admit(founder, host, ...flags);
    await untilLinked(founder, host);
    await host.succeed(['ban', banned.id]);
    const [secret, shared, later, forMember] = await Promise.all([1, 2, 3, 4].map(() => addFile(host)));
    await host.quiet('ticket', shared);
    const { id } = await host.api('POST', '/docs', { json: { name: 'notes' } });
    await host.succeed(['docs', 'set', 'notes', 'key', 'value']);
    const revoked = await host.quiet('docs', 'share', 'notes');
    await host.api('DELETE', `/access/tickets/${id}`);

    const program = await Embedded.replace(scope, host);
    assert.equal(await downloads(outsider, host, secret), false, 'a non-member needs a share');
    assert.equal(await downloads(removed, host, shared), false, 'a share does not admit a removed member');
    assert.equal(await downloads(banned, host, shared), false, 'a share does not admit a banned member');
    assert.ok(await downloads(outsider, host, shared));
    assert.ok(await downloads(founder, host, forMember));
    await outsider.api('POST', '/docs/join', { json: { ticket: revoked, name: 'notes' } });
    await outsider.fails(['docs', 'sync', 'notes'], 1, /refused/);
    assert.equal(await hasKey(outsider, 'notes', 'key'), false);

    // The program's own tickets open shares.
    await outsider.succeed(['get', await program.run(`ticket ${later}`), '-o', '-']);
    await program.run('share notes');
    await until('the shared document arrives', async () => {
      await outsider.cli(['docs', 'sync', 'notes']);
      return hasKey(outsider, 'notes', 'key');
    });
    await program.run('leave notes');
    const write = program.run('put cluster-config motd hello');
    await (role === 'consumer' ? assert.rejects(write, /consumer/) : write);
    await program.close();

    await host.restart({ samePort: true });
    assert.deepEqual((await host.api('GET', '/access')).tickets.map((it) => it.id).sort(), [shared, later].sort());
    await founder.quiet('kv', 'set', 'after', 'program');
    await until('firnd reads the keys again', async () => (await host.cli(['kv', 'get', 'after'])).code === 0);
    if (role === 'member') await until('the write spreads', () => hasKey(founder, 'cluster-config', 'motd'));

    await host.succeed(['access', outsider.id]);
    await Embedded.replace(scope, host);
    assert.equal(await downloads(founder, host, secret), false, 'the stored rule excludes the member');
    assert.ok(await downloads(outsider, host, secret));
  }));
}

test('a connected program learns of a removal, and keeps the name', () => scoped(async (scope) => {
  const host = await startNode(scope, { name: 'host' });
  const [other, removed] = await startNodes(scope, ['other', 'removed'], options);
  await formCluster([host, other, removed]);
  await untilLinked(other, host);
  await until('the member list has spread', async () => (await clusterOf(other)).members.length === 3);
  const hash = await addFile(host);
  await host.stop();
  await other.api('DELETE', `/cluster/members/${removed.id}`);

  const program = await Embedded.replace(scope, host, 'peers.reconnect=true');
  await other.succeed(['docs', 'set', 'cluster-config', 'motd', 'hello']);
  assert.equal(await program.untilValue('cluster-config', 'motd'), 'hello');
  await untilAudited(host, 'removeMember');
  assert.equal(await downloads(removed, host, hash), false);
  assert.equal((await other.peerNamed(host.id)).name, 'host');
}));

test('a damaged member list and an invitation are errors, and an unused setting is a warning', () => scoped(async (scope) => {
  const host = await startNode(scope);
  const invitation = await formCluster([host]);
  const dir = tempDir(scope);
  for (const name of ['join', 'join_file', 'founder', 'founder_file']) {
    await assert.rejects(Embedded.open(scope, dir, [LOOPBACK, `cluster.${name}=${invitation}`]),
      ({ message }) => message.includes(`cluster.${name} applies only to firnd`) && !message.includes(invitation));
  }
  const program = await Embedded.open(scope, dir, [LOOPBACK, 'cluster.join=', 'images.grace=1m', 'store.quota=1GB']);
  await program.close();
  assert.deepEqual(program.log.match(/\S+(?= has no effect)/g), ['images.grace']);

  await host.stop();
  writeFileSync(join(host.dir, 'cluster'), 'damaged\n');
  await assert.rejects(Embedded.replace(scope, host), /\/cluster/);
}));

test('a program without a cluster serves only what it has shared, and a ticket does not widen its rule', () => scoped(async (scope) => {
  const [host, outsider] = await startNodes(scope, ['host', 'outsider'], options);
  const [secret, shared, later] = await Promise.all([1, 2, 3].map(() => addFile(host)));
  const program = await Embedded.replace(scope, host);
  await program.run(`ticket ${shared}`);
  assert.deepEqual([await downloads(outsider, host, secret), await downloads(outsider, host, shared)], [false, true]);
  await assert.rejects(program.run('share cluster-config'), /stays on this node/);
  await program.close();

  const limited = await Embedded.open(scope, host.dir, [`p2p.listen=${host.p2p[0]}`, 'access.peers=members']);
  await limited.run(`ticket ${later}`);
  assert.equal(await downloads(outsider, host, later), false);
  await limited.close();
  await host.restart();
  assert.deepEqual((await host.api('GET', '/access')).tickets.map(({ id, expires }) => [id, expires.slice(0, 4)]), [[shared, '9999']]);
}));

test('programs with a secret find each other through Avahi', { skip: netnsMissing({ avahi: true }) },
  () => scoped(async (scope) => {
    const settings = ['cluster.secret=a secret of two programs', 'discovery.mdns.enabled=true'];
    const [a, b] = await Promise.all((await Netns.pair(scope)).map(async (ns) => {
      await ns.startBus();
      await ns.startAvahi();
      return Embedded.open(scope, tempDir(scope), settings, ns);
    }));
    await a.run('put cluster-config question ping');
    assert.equal(await b.untilValue('cluster-config', 'question'), 'ping');
    await b.run('put cluster-config response pong');
    assert.equal(await a.untilValue('cluster-config', 'response'), 'pong');
  }));
