// Clusters: joining with an invitation, leaving, and removal.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { copyFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';

import { code as exit } from '../lib/cli.mjs';
import { admit, formCluster, startNode, untilLinked, untilVoters } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { tempDir } from '../lib/scope.mjs';
import { clusterId, newPublisher } from '../lib/signing.mjs';
import { timed } from '../lib/speed.mjs';
import { untilValueStored } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const start = (t, options = {}) =>
  startNode(t, { discovery: ['exchange'], ...options });

const membersOf = async (node) =>
  (await node.api('GET', '/cluster')).members.filter((m) => m.connected || m.id === node.id)
    .map((m) => m.id).sort();

const areTogether = async (nodes) => {
  const want = JSON.stringify(nodes.map((n) => n.id).sort());
  for (const node of nodes) {
    if (JSON.stringify(await membersOf(node)) !== want) return false;
  }
  return true;
};

const put = (node, key, text) =>
  node.api('PUT', `/docs/metadata/entries/${key}`, { body: text });

const get = async (node, key) => {
  const { status, body } = await node.call('GET', `/api/v1/docs/metadata/entries/${key}`);
  return status === 200 ? String(body) : undefined;
};

const untilHas = (node, key, text) => untilValueStored(node, 'metadata', key, text);

/** How a transfer of `hash` from `source` to `node` ends. */
const fetchFrom = async (node, source, hash) => {
  return (await node.tryFetch({ hash, peers: [source.peer], deadline_s: 3 })).state;
};

test('three commands form a cluster of three nodes, and a non-member sees nothing',
  { skip: netnsMissing() || lacking('sqlite3') }, async (t) => {
    const hosts = await Netns.lan(t, 4);
    const nodes = [];
    for (const ns of hosts) {
      nodes.push(await startNode(t, { ns, discovery: ['lan', 'exchange'] }));
    }
    const [a, b, c, stranger] = nodes;
    const inside = [a, b, c];
    await put(a, 'before', 'written before');
    await until('the fourth node has found the others', async () => (await stranger.topology()).nodes.length === 4);
    const { hash } = await a.addBytes(Buffer.from('for members'));

    await formCluster([a, b, c], 'office');
    await timed('join until a document is shared, ms', async () => {
      await put(c, 'after', 'written after');
      for (const node of [a, b]) await untilHas(node, 'after', 'written after');
      await until('all three are connected', () => areTogether(inside));
    });
    for (const node of inside) {
      await untilHas(node, 'before', 'written before');
      assert.equal(await get(node, 'before'), 'written before');
      assert.equal(await get(node, 'after'), 'written after');
    }

    for (const key of ['before', 'after']) assert.equal(await get(stranger, key), undefined);
    await until('the fourth one is refused', async () => {
      const { items } = await stranger.api('GET', '/peers');
      return items.every((p) => !p.member) && items.some((p) => /not a member/.test(p.last_error));
    });
    for (const node of inside) {
      assert.equal(await node.peerNamed(stranger.id), undefined);
      await until('it is not in the graph', async () =>
        !JSON.stringify(await node.topology()).includes(stranger.id));
    }
    const port = a.p2p[0].split(':').at(-1);
    const { id } = await stranger.startTransfer(
      { hash, peers: [`${a.id}@${hosts[0].address}:${port}`], deadline_s: 3 });
    assert.notEqual((await stranger.ended(id)).state, 'completed');
  });

test('a single-use invitation admits only the first node, which may present it again', async (t) => {
  const [a, b, c] = await Promise.all([start(t), start(t), start(t)]);
  const code = await a.quiet('cluster', 'new');
  await b.quiet('cluster', 'join', code);
  await b.quiet('cluster', 'join', code);
  await c.fails(['cluster', 'join', code], 1, /already used/);
  const next = await b.quiet('cluster', 'invite');
  await c.quiet('cluster', 'join', next);
  await until('all are together', () => areTogether([a, b, c]));
  const second = await c.cli(['cluster', 'new']);
  assert.match(second.err, /cluster leave/);

  // A revoked invitation and an expired one are refused.
  const d = await start(t);
  const withdrawn = await a.quiet('cluster', 'invite');
  const [{ id }] = (await a.api('GET', '/cluster/invitations')).items.filter((i) => !i.used_by);
  await a.quiet('cluster', 'withdraw', id);
  assert.match((await d.cli(['cluster', 'join', withdrawn])).err, /revoked/);
  const short = await a.quiet('cluster', 'invite', '--expires', '1s');
  const expiry = Date.now() + 1100;
  await until('the invitation has expired', () => Date.now() > expiry);
  assert.match((await d.cli(['cluster', 'join', short])).err, /expired/);
  assert.match((await d.cli(['cluster', 'join', 'joinabc'])).err,
    /not a complete invitation/);
});

test('every member refuses a removed node, even under a new key', { skip: lacking('sqlite3') }, async (t) => {
  const [a, b, c] = await Promise.all([start(t), start(t), start(t)]);
  const code = await formCluster([a, b, c]);
  await until('all are together', () => areTogether([a, b, c]));
  await put(a, 'x', 'one');
  await untilHas(c, 'x', 'one');
  const { hash } = await a.addBytes(Buffer.from('secret plans'));

  await timed('removal until disconnected, ms', async () => {
    await b.quiet('cluster', 'remove', c.id.slice(0, 10));
    await until('nobody is connected to it', async () =>
      !await a.isConnectedTo(c.id) && !await b.isConnectedTo(c.id));
  });
  await until('it knows', async () => (await c.api('GET', '/cluster')).state === 'removed');
  for (const args of [['get', 'k'], ['set', 'k', 'v'], ['ls']])
    assert.match((await c.cli(['kv', ...args])).err, /was removed from its cluster/);

  await put(a, 'x', 'two');
  await untilHas(b, 'x', 'two');
  assert.notEqual(await fetchFrom(c, a, hash), 'completed');
  assert.equal(await get(c, 'x'), 'one');
  assert.match((await c.cli(['cluster', 'join', code])).err, /revoked/);

  // A node with the same data and a new key still knows the secret and all ids.
  await c.stop();
  execFileSync(process.env.FIRND, ['--new-identity', `--data_dir=${c.dir}`], { stdio: 'pipe' });
  await c.restart({ samePort: true });
  await c.connect(a.peer).catch(() => {});
  assert.notEqual(await fetchFrom(c, a, hash), 'completed');
  assert.equal(await get(c, 'x'), 'one');

  // Only a later invitation readmits the node.
  await c.quiet('cluster', 'leave');
  await admit(a, c);
  await untilHas(c, 'x', 'two');
  assert.equal(await get(c, 'x'), 'two');
  await until('it is back', () => areTogether([a, b, c]));
});

test('a node that has left does not blame its former members', async (t) => {
  // While a connection of another protocol keeps the peer connected, only the debug log shows the refusal.
  const [a, b] = await Promise.all([start(t), start(t, { args: ['--log.level=debug'] })]);
  await formCluster([a, b]);
  await b.quiet('cluster', 'leave');
  await until('the member knows', async () => (await a.api('GET', '/cluster')).members.length === 1);
  await b.connect(a.peer).catch(() => {});
  await b.untilLogged(/this node has left the peer's cluster/);
  const member = () => b.api('GET', `/peers/${a.id}`);
  await until('the node names the cause', async () => (await member()).last_error === "this node has left the peer's cluster");
  assert.equal((await member()).deeds.broke_protocol, 0);
  assert.doesNotMatch(b.log, /violated/);
});

test('a node that has left waits before it dials a former member again, unless a command needs that member', async (t) => {
  const args = ['--peers.retry_max=500ms', '--peers.connect_timeout=1s'];
  const [a, b, offline] = await Promise.all([start(t), start(t, { args }), start(t)]);
  await formCluster([a, b]);
  await until('both are together', () => areTogether([a, b]));
  assert.doesNotMatch((await b.succeed(['cluster', 'leave'])).err, /invitation/);
  await until('the member knows', () => areTogether([a]));
  await b.connect(offline.peer);
  await offline.stop();

  // The failed dials of the offline peer measure the time in retries.
  const refusals = () => a.log.split('is refused').length - 1;
  const failures = async () => (await b.peerNamed(offline.id)).failures;
  async function assertWaiting() {
    const [before, failed] = [refusals(), await failures()];
    await until('the offline peer was dialled often', async () => await failures() >= failed + 5);
    assert.ok(refusals() - before <= 3, a.log);
  }
  await assertWaiting();
  await b.stopAndRestart();
  await assertWaiting();

  const before = refusals();
  await b.connect(a.peer).catch(() => {});
  await until('connect has dialled', () => refusals() > before);

  const dir = tempDir(t);
  writeFileSync(join(dir, 'motd'), 'hello');
  assert.equal(await b.quiet('get', await a.quiet('send', join(dir, 'motd')), '-o', '-'), 'hello');

  await admit(a, b);
  await untilLinked(a, b);
});

test('a consumer that is killed right after its join finds the cluster again', async (t) => {
  const [a, b] = await Promise.all([start(t), start(t)]);
  await b.quiet('cluster', 'join', await a.quiet('cluster', 'new', '--consumer'));
  // The member does not know the new port, so the consumer has to dial.
  await b.killAndRestart();
  await untilLinked(a, b);
});

test('removals on both sides of a partition both apply after it heals', async (t) => {
  const nodes = await Promise.all([start(t), start(t), start(t), start(t)]);
  const [a, b, c, d] = nodes;
  await formCluster([a, b, c, d]);
  await until('all are together', () => areTogether(nodes));

  // The sides of the partition, {a, b} and {c, d}, run in turn.
  await Promise.all([c.stop(), d.stop()]);
  await a.quiet('cluster', 'remove', c.id);
  await Promise.all([a.stop(), b.stop()]);
  await Promise.all([c, d].map((n) => n.restart({ samePort: true })));
  await d.quiet('cluster', 'remove', b.id);
  await Promise.all([a, b].map((n) => n.restart({ samePort: true })));
  await a.connect(d.peer).catch(() => {});
  await until('a and d are alone', () => areTogether([a, d]));
  for (const node of [a, d]) {
    const { members } = await node.api('GET', '/cluster');
    assert.deepEqual(members.map((m) => m.id).sort(), [a.id, d.id].sort());
  }
});

test('a member accepts a node that was admitted while it was offline', async (t) => {
  const [a, b, c] = await Promise.all([start(t), start(t), start(t)]);
  await b.quiet('cluster', 'join', await a.quiet('cluster', 'new'));
  await until('both are together', () => areTogether([a, b]));
  await b.stop();
  await admit(a, c);
  await until('both are together', () => areTogether([a, c]));
  await a.stop();
  await b.restart({ samePort: true });
  await c.connect(b.peer);
  await until('they know each other', async () =>
    (await b.api('GET', '/cluster')).members.length === 3 && await b.isConnectedTo(c.id));
});

test('a member finds the cluster through a host name in the settings, but a non-member does not', async (t) => {
  const dir = tempDir(t);
  const [a, b] = await Promise.all([start(t), start(t, { dir })]);
  await b.quiet('cluster', 'join', await a.quiet('cluster', 'new'));
  await until('they are together', () => areTogether([a, b]));
  await b.stop();
  // The node has the member list but no addresses.
  for (const file of readdirSync(dir).filter((f) => !['key', 'cluster'].includes(f))) {
    rmSync(join(dir, file), { recursive: true });
  }
  const args = [`--discovery.static=localhost:${a.p2p[0].split(':').at(-1)}`];
  const again = await start(t, { dir, args });
  await until('it is back', () => areTogether([a, again]));
  const stranger = await start(t, { args });
  await until('it is refused', () => a.log.includes('is refused: it is not a member'));
  assert.equal(await stranger.isConnectedTo(a.id), false);
});

test('a ticket opens a blob to every peer until it is revoked', async (t) => {
  const [a, outside] = await Promise.all([start(t), start(t)]);
  await a.quiet('cluster', 'new');
  const { hash } = await a.addBytes(Buffer.from('for a friend'));
  const other = await a.addBytes(Buffer.from('for nobody'));
  assert.notEqual(await fetchFrom(outside, a, hash), 'completed');
  const told = (await a.api('GET', '/audit')).items.find((e) => e.action === 'readBlob');
  assert.deepEqual([told.name, told.target], [outside.id, hash]);
  assert.ok(await a.metric('firn_blob_requests_total{source="peer",result="refused"}') > 0);
  await a.ticket(hash);
  assert.equal((await a.api('GET', '/access')).tickets[0].id, hash);
  assert.equal(await fetchFrom(outside, a, hash), 'completed');
  assert.notEqual(await fetchFrom(outside, a, other.hash), 'completed');
  await a.quiet('access', '--withdraw', hash);
  await outside.api('DELETE', `/blobs/${hash}?force=true`);
  assert.notEqual(await fetchFrom(outside, a, hash), 'completed');
  await a.quiet('access', 'anyone');
  assert.equal(await fetchFrom(outside, a, hash), 'completed');
  await a.quiet('access', a.id);
  assert.notEqual(await fetchFrom(outside, a, other.hash), 'completed');
  await a.quiet('access', outside.id);
  assert.equal(await fetchFrom(outside, a, other.hash), 'completed');
});

// Checks what each kind of node may read under each rule, with and without a ticket.
test('the access rule applies to every kind of node, for blobs and documents', async (t) => {
  const [a, member, other, removed] =
    await Promise.all([start(t), start(t), start(t), start(t)]);
  await formCluster([a, member, removed]);
  await until('all are together', () => areTogether([a, member, removed]));
  await a.quiet('cluster', 'remove', removed.id);
  const nodes = { member, other, removed };
  const { id: doc } = await a.api('POST', '/docs', { json: { name: 'notes' } });
  const { ticket } = await a.api('POST', `/docs/${doc}/share`, { json: { mode: 'read' } });
  for (const node of Object.values(nodes)) await node.api('POST', '/docs/join', { json: { ticket } });

  const rules = [
    ['members', ['member']], ['anyone', ['member', 'other']], [other.id, ['other']],
  ];
  for (const [rule, allowed] of rules) {
    await a.quiet('access', rule);
    for (const { id } of (await a.api('GET', '/access')).tickets) {
      await a.quiet('access', '--withdraw', id);
    }
    const { hash } = await a.addBytes(Buffer.from(`under ${rule.slice(0, 8)}`));
    const readers = async () => {
      const states = await Promise.all(Object.entries(nodes).map(async ([name, node]) =>
        await fetchFrom(node, a, hash) === 'completed' && name));
      return states.filter(Boolean);
    };
    assert.deepEqual(await readers(), allowed, `blob, ${rule}`);

    const key = `for-${rule.slice(0, 8)}`;
    const has = async (name) =>
      (await nodes[name].call('GET', `/api/v1/docs/${doc}/entries/${key}`)).status === 200;
    await a.api('PUT', `/docs/${doc}/entries/${key}`, { body: 'x' });
    for (const name of allowed) {
      await until(`${name} has the entry`, async () => {
        await nodes[name].call('POST', `/api/v1/docs/${doc}/sync`);
        return has(name);
      });
    }
    for (const name of Object.keys(nodes).filter((n) => !allowed.includes(n))) {
      await nodes[name].call('POST', `/api/v1/docs/${doc}/sync`);
      assert.equal(await has(name), false, `document, ${rule}: ${name}`);
    }

    for (const node of Object.values(nodes)) {
      await node.call('DELETE', `/api/v1/blobs/${hash}?force=true`);
    }
    await a.ticket(hash);
    assert.deepEqual(await readers(), ['member', 'other'], `ticket, ${rule}`);
  }
});

test('each request of a set-up over REST can be sent twice', async (t) => {
  const [atlas, birch] = await Promise.all([start(t), start(t)]);
  const create = (node, json) => node.api('POST', '/cluster', { json: { if_needed: true, ...json } });
  assert.deepEqual(await create(atlas, { name: 'fleet' }), { created: true });
  const { id } = await atlas.api('GET', '/docs/metadata');
  assert.deepEqual(await create(atlas, { name: 'fleet' }), { created: false });
  assert.deepEqual(await create(atlas), { created: false });
  for (const json of [{ name: 'other', if_needed: true }, { name: 'fleet' }]) {
    const { status, body } = await atlas.call('POST', '/api/v1/cluster', { json });
    assert.deepEqual([status, body.code], [409, 'cluster_exists']);
  }

  await atlas.api('POST', '/cluster/invitations');
  const { code } = await atlas.api('POST', '/cluster/invitations');
  for (const isRepeated of [false, true])
    assert.equal((await birch.api('POST', '/cluster/join?report=true', { json: { code } })).already_member, isRepeated);
  assert.deepEqual(await create(birch, { name: 'fleet' }), { created: false });
  await until('both nodes list each other', () => areTogether([atlas, birch]));
  assert.equal((await birch.api('GET', '/docs/metadata')).id, id);
});

test('a cluster of cluster.secret gets a member list, and keeps its content', async (t) => {
  const publisher = newPublisher(t);
  const cluster = 'open sesame';
  const options = (name, dir = tempDir(t)) => ({ name, dir, args: [`--trust.publishers=${publisher.entry()}`] });
  const own = [options('atlas'), options('birch')];
  let [atlas, birch] = await Promise.all(own.map((it) => start(t, { ...it, cluster })));
  await birch.connect(atlas.peer);
  const disk = join(tempDir(t), 'disk');
  for (const [node, name] of [[atlas, 'db'], [birch, 'web']]) {
    writeFileSync(disk, name.repeat(5000));
    await node.succeed(['images', 'add', `${name}:1`, disk, '--copies', '1', '--sign', publisher.file]);
    await node.succeed(['add', '--name', `${name}.txt`, disk]);
    await node.api('PUT', `/docs/metadata/entries/${name}`, { body: name });
  }
  const contentOf = async (node) => ({
    images: (await node.api('GET', '/images')).items.map((it) => `${it.name}:${it.version} ${it.hash}`),
    files: (await node.api('GET', '/files')).items.map((it) => it.name),
    documents: (await node.api('GET', '/docs')).items.map((it) => `${it.name} ${it.id}`).sort(),
    keys: (await node.api('GET', '/docs/metadata/entries')).items.map((it) => it.key),
    signedFor: await clusterId(node),
  });
  const before = await until('both nodes list everything', async () => {
    const [mine, theirs] = await Promise.all([atlas, birch].map(contentOf));
    return [mine.images, mine.files, mine.keys].every((list) => list.length === 2) && isDeepStrictEqual(mine, theirs) && mine;
  });
  const assertKept = async () => {
    await until('both nodes list each other', () => areTogether([atlas, birch]));
    for (const node of [atlas, birch]) {
      assert.equal((await node.api('GET', '/cluster')).state, 'member');
      assert.deepEqual(await contentOf(node), before);
      for (const name of ['db', 'web'])
        assert.equal(String(await node.api('GET', `/images/${name}/1/disk`)), name.repeat(5000));
    }
  };

  await atlas.fails(['cluster', 'invite'], exit.failed, /keep the setting, and run `firn cluster new`/);
  const invitation = await atlas.quiet('cluster', 'new');
  assert.deepEqual(await contentOf(atlas), before);
  assert.doesNotMatch((await birch.succeed(['cluster', 'join', invitation])).err, /does not list|as blobs/);
  await assertKept();
  await untilVoters([atlas, birch], 1);
  await birch.succeed(['kv', 'set', 'motd', 'hello']);
  await birch.fails(['cluster', 'leave', '--yes'], exit.failed, /cannot leave while the setting exists/);

  // The list prevails with the setting, and without it.
  await Promise.all([atlas, birch].map((node) => node.stop()));
  [atlas, birch] = await Promise.all([start(t, { ...own[0], cluster, listen: atlas.p2p[0] }), start(t, own[1])]);
  await assertKept();
  await until('the keys are available', async () => (await birch.cli(['kv', 'get', 'motd'])).out === 'hello');

  const cedar = await start(t, { cluster: 'another secret' });
  const documents = await cedar.api('GET', '/docs/metadata');
  await cedar.fails(['cluster', 'join', await atlas.quiet('cluster', 'invite')], exit.failed, /its secret differs/);
  assert.equal((await cedar.api('GET', '/docs/metadata')).id, documents.id);
  await birch.stop();
  birch = await start(t, { ...own[1], cluster: 'another secret' });
  await birch.untilLogged(/ignores that cluster's member list/);
  for (const node of [birch, cedar]) assert.equal((await node.api('GET', '/cluster')).state, 'secret');
});

test('a member list does not adopt a secret that it cannot store', async (t) => {
  const node = await Firnd.start(t, { cluster: 'sesame\n' });
  await node.fails(['cluster', 'new'], exit.failed, /control character/);
  assert.equal((await node.api('GET', '/cluster')).state, 'secret');
});

test('a node without cluster.secret never blames that setting for a refusal', async (t) => {
  const [member, admitted] = await Promise.all([start(t), start(t, { dir: tempDir(t) })]);
  await formCluster([member, admitted]);
  // The state of a container that has been admitted, but has not received the response yet.
  await admitted.stop();
  const dir = tempDir(t);
  copyFileSync(join(admitted.dir, 'key'), join(dir, 'key'));
  const host = await start(t, { dir, discovery: ['static'], args: [`--discovery.static=${member.p2p[0]}`] });
  await host.untilLogged(/is rejected: it is in a cluster that this node has not joined/);
  await member.untilLogged(/it is not in a cluster with this node/);
  assert.doesNotMatch(host.log + member.log, /cluster\.secret/);
});
