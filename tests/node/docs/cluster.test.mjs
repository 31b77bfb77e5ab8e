// Documents on several Firn nodes: how soon all have a value, nodes that were away,
// networks that split, clusters with secrets, and which values are fetched.

import assert from 'node:assert/strict';
import { before, test } from 'node:test';

import { startNode } from '../lib/cluster.mjs';
import { pattern } from '../lib/content.mjs';
import { Deployment } from '../lib/deployment.mjs';
import { arrives, FirnDoc, untilSame } from '../lib/docs.mjs';
import { Firnd, HttpError } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { fileScope } from '../lib/scope.mjs';
import { isBenchmark, record } from '../lib/speed.mjs';
import { storedEntries, untilValuesStored } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const PUTS = Number(process.env.FIRN_DOC_PUTS ?? (isBenchmark ? 200 : 50));
const APART_S = Number(process.env.FIRN_DOC_APART ?? 0); // and longer
const ROUNDS = 100; // of writing, meanwhile
const CLUSTER = { cluster: 'a secret of these tests' };

const scope = fileScope();
let a;
let b;
let c;
let site;
let deployed; // two full members and a consumer

before(async () => {
  site = await Deployment.start(scope, { consumers: ['hazel'] });
  deployed = [...site.members.slice(0, 2), ...site.consumers];
  [a, b, c] = await Promise.all([1, 2, 3].map(() =>
    Firnd.start(scope, CLUSTER)));
  await b.connect(a.peer);
  await c.connect(a.peer);
  await c.connect(b.peer);
});

/** One document on all: [of the first, of the second, ...]. */
async function shared(nodes, name) {
  const first = await FirnDoc.create(nodes[0], name);
  const ticket = await first.share('write');
  const others = await Promise.all(nodes.slice(1).map((node) =>
    FirnDoc.join(node, ticket, name)));
  await until('all are neighbours', async () => (await Promise.all(
    [first, ...others].map((doc) => doc.info()))).every((i) => i.peers > 0));
  return [first, ...others];
}

function quantile(list, q) {
  const sorted = [...list].sort((x, y) => x - y);
  return sorted[Math.min(sorted.length - 1, Math.floor(sorted.length * q))];
}

test('what is put on one node is read on the others a moment later', { skip: lacking('sqlite3') },
  async (t) => {
    const [, ...others] = await shared(deployed, 'live');
    const from = new FirnDoc(site.admin, 'live');
    const took = [];
    for (let i = 0; i < PUTS; i++) {
      const start = performance.now();
      const value = `value ${i}`;
      await from.put(`key/${i}.`, value);
      await Promise.all(others.map((doc) => arrives(doc, `key/${i}.`, value)));
      took.push(performance.now() - start);
    }
    const [median, p99] = [0.5, 0.99].map((q) => quantile(took, q));
    t.diagnostic(`${PUTS} puts, on both others: median ${median.toFixed(1)} ms, ` +
      `p99 ${p99.toFixed(1)} ms, at most ${Math.max(...took).toFixed(1)} ms`);
    record('put until read on two nodes, median, ms', median);
  });

test('values of any size arrive, byte for byte', { skip: lacking('sqlite3') }, async () => {
  const [, ...others] = await shared(deployed, 'sizes');
  const from = new FirnDoc(site.admin, 'sizes');
  await assert.rejects(from.put('0', ''), { status: 400 });
  const values = [1, 16_384, 16_385, 20_000_000].map((size) =>
    Buffer.alloc(size, pattern(1_000)));
  for (const value of values) await from.put(`of ${value.length}`, value);
  for (const doc of others) {
    for (const value of values) await arrives(doc, `of ${value.length}`, value);
  }
});

test('a node that was away during 10,000 puts has them soon after', { skip: lacking('sqlite3') },
  async (t) => {
    const docs = await shared([a, b, c], 'away');
    await c.stop();
    const count = 10_000;
    const value = (i) => `value ${i}`;
    await docs[0].putAll([...Array(count).keys()].map((i) =>
      [`${i}.`, value(i)]));
    await c.restart({ samePort: true });
    const start = performance.now();
    const seconds = () => ((performance.now() - start) / 1000).toFixed(1);
    await until('all entries are there',
      async () => (await storedEntries(c, 'away')).length === count);
    t.diagnostic(`entries after ${seconds()} s`);
    await untilValuesStored(c, 'away');
    t.diagnostic(`values after ${seconds()} s`);
    assert.equal(await untilSame(docs), count);
    assert.equal((await docs[2].info()).missing, 0);
    for (const i of [0, 4_999, 9_999]) await arrives(docs[2], `${i}.`, value(i));
  });

test('only what the policy wants is brought, and the rest when asked for', { skip: lacking('sqlite3') },
  async () => {
    const [from, , to] = await shared(deployed, 'policy');
    await to.node.api('PUT', '/docs/policy/policy',
      { json: { fetch: 'nothing', except: [{ prefix: 'small/' }] } });
    await from.put('large/1', 'not wanted');
    await from.put('large/2', 'not wanted either');
    await from.put('small/1', 'wanted');
    await arrives(to, 'small/1', 'wanted');
    await untilSame([from, to]);
    const state = async (key) => (await to.node.call('HEAD',
      `${to.path}/entries/${key}`)).headers.get('x-firn-state');
    assert.equal(await state('large/1'), 'partial');
    const asked = await to.node.call('GET', `${to.path}/entries/large/1`);
    assert.equal(String(asked.body), 'not wanted');
    assert.equal(await state('large/2'), 'partial');
    await to.node.api('PUT', '/docs/policy/policy', { json: { fetch: 'everything' } });
    await arrives(to, 'large/2', 'not wanted either');
  });

test('every node of a cluster reads the state of every other', { skip: lacking('sqlite3') }, async () => {
  for (const node of [a, b, c]) {
    const doc = new FirnDoc(node, 'node-state');
    await until('all three states are stored', async () => {
      const keys = (await storedEntries(node, 'node-state')).map((e) => e.key).join();
      return [a, b, c].every(({ id }) => keys.includes(id));
    });
    await untilValuesStored(node, 'node-state');
    for (const { id } of [a, b, c]) {
      const state = await until(`the state of ${id} is there`, async () => {
        const { items } = await node.api('GET', '/docs/node-state/entries');
        const found = items.find((e) => e.key.includes(id));
        return found && doc.get(found.key);
      });
      assert.ok(JSON.parse(state).addresses.length > 0);
    }
  }
});

test('a node of another cluster sees nothing of this one', { skip: lacking('sqlite3') }, async (t) => {
  const stranger = await Firnd.start(t);
  await stranger.connect(a.peer);
  const ours = new FirnDoc(a, 'metadata');
  const theirs = new FirnDoc(stranger, 'metadata');
  await ours.put('ours', 'x');
  await arrives(new FirnDoc(b, 'metadata'), 'ours', 'x');
  const ids = async (node) => (await node.api('GET', '/docs')).items
    .map((doc) => doc.id);
  const here = new Set(await ids(a));
  assert.ok((await ids(stranger)).every((id) => !here.has(id)));
  // Not even when it asks this very node.
  await assert.rejects(theirs.sync(a.peer), { status: 424 });
  assert.equal(await theirs.get('ours'), undefined);

  // With a ticket for one document it has this document and no other.
  const given = await FirnDoc.create(a, 'given');
  await given.put('k', 'v');
  await arrives(await FirnDoc.join(stranger, await given.share('read'),
    'given'), 'k', 'v');
  assert.equal((await ids(stranger)).filter((id) => here.has(id)).length, 0);
});

test('without a cluster, the built-in documents stay on their node', async (t) => {
  const [node, neighbour] = await Promise.all([startNode(t), startNode(t)]);
  await neighbour.connect(node.peer);
  const [ours, theirs] = [node, neighbour].map((n) => new FirnDoc(n, 'metadata'));
  await Promise.all([ours.put('ours', 'x'), theirs.put('theirs', 'y')]);
  assert.equal((await theirs.info()).id, (await ours.info()).id, 'both have the same key');
  await assert.rejects(theirs.sync(node.peer), HttpError);
  assert.equal(await theirs.get('ours'), undefined);
  assert.equal(await ours.get('theirs'), undefined);
  assert.equal((await theirs.info()).peers, 0);
  assert.equal((await neighbour.peerNamed(node.id)).member, false);
});

/** They notice within seconds that the others are gone. */
const QUICK = ['--p2p.idle_timeout=2s', '--p2p.keep_alive=300ms',
  '--peers.ping_interval=300ms', '--peers.dead_after=1s'];
const CUT = 'add table inet cut; add chain inet cut in ' +
  '{ type filter hook input priority 0; }; ' +
  'add rule inet cut in iifname != lo drop';

test('three nodes write while none reaches another, and are soon the same',
  { skip: netnsMissing() || lacking('sqlite3', 'nft'), timeout: 180_000 }, async (t) => {
    const lan = await Netns.lan(t, 3);
    const nodes = await Promise.all(lan.map((ns) =>
      Firnd.start(t, { ns, args: QUICK })));
    for (const node of nodes.slice(1)) {
      await node.connect(nodes[0].peerInNetwork);
    }
    const docs = await shared(nodes, 'apart');
    const nft = (ns, rules) => ns.run('nft', [rules]).then(({ code, stderr }) =>
      assert.equal(code, 0, stderr));
    await Promise.all(lan.map((ns) => nft(ns, CUT)));
    const cut = performance.now();
    for (let round = 0; round < ROUNDS; round++) {
      await Promise.all(docs.map((doc, i) => doc.putAll([
        ['same', `${round} by ${i}`], [`own/${i}/${round}.`, `${round}`]])));
    }
    await until('each knows that it is alone', async () =>
      (await Promise.all(docs.map((doc) => doc.info())))
        .every((info) => info.peers === 0));
    await until('they were apart for long enough',
      () => performance.now() - cut > APART_S * 1000, APART_S * 1000 + 1000);
    await Promise.all(lan.map((ns) => nft(ns, 'delete table inet cut')));
    const healed = performance.now();
    const count = await untilSame(docs);
    record('equal after a partition, ms', performance.now() - healed);
    t.diagnostic(`${count} entries the same ${
      ((performance.now() - healed) / 1000).toFixed(1)} s after`);
    assert.equal(count, 3 * (ROUNDS + 1));
    const value = await until('there is a value', () => docs[0].get('same'));
    for (const doc of docs) await arrives(doc, 'same', value);
  });

test('prune --superseded deletes the values that another node has replaced or deleted', { skip: lacking('sqlite3') }, async (t) => {
  const [first, second, late] = await Promise.all([1, 2, 3].map(() => startNode(t, CLUSTER)));
  await second.connect(first.peer);
  const docs = await shared([first, second], 'notes');
  const [author] = (await first.succeed(['docs', 'authors', '--quiet'])).out.split('\n');
  const values = { replaced: 'r'.repeat(50_000), deleted: 'd'.repeat(100), reused: 'u', current: 'u' };
  const hashes = {};
  for (const [key, value] of Object.entries(values)) {
    hashes[key] = JSON.parse((await first.succeed(['docs', 'set', 'notes', key, value, '--json'])).out).hash;
    await arrives(docs[1], key, value);
  }
  await second.succeed(['docs', 'set', 'notes', 'replaced', 'new']);
  await second.succeed(['docs', 'rm', 'notes', 'deleted', 'reused']);
  await untilSame(docs);
  await arrives(docs[0], 'replaced', 'new');
  const prune = async (node, ...flags) =>
    (await node.succeed(['prune', '--quiet', ...flags])).out.split('\n').filter(Boolean).sort();
  const superseded = [hashes.replaced, hashes.deleted].sort();

  assert.deepEqual(await prune(first, '--untagged'), []);
  assert.deepEqual(await prune(first, '--superseded', '--dry-run'), superseded);
  assert.equal((await first.succeed(['docs', 'get', 'notes', 'deleted', '--author', author])).out, values.deleted);
  assert.match((await first.succeed(['ls', '--why', hashes.replaced])).out, /firn prune --superseded/);
  for (const node of [first, second]) {
    assert.deepEqual(await prune(node, '--superseded'), superseded);
    assert.equal((await node.call('HEAD', `/api/v1/blobs/${hashes.replaced}`)).status, 404);
    assert.equal((await node.succeed(['docs', 'get', 'notes', 'current'])).out, 'u');
  }

  // No node has the values any more, so a node that joins must stop requesting them.
  await late.connect(first.peer);
  const joined = await FirnDoc.join(late, await docs[0].share('read'), 'notes');
  await untilSame([...docs, joined]);
  await until('the node lacks no value', async () => await late.metric('firn_docs_values_missing') === 0);
  await arrives(joined, 'replaced', 'new');

  await first.succeed(['docs', 'set', 'notes', 'deleted', values.deleted]);
  await arrives(joined, 'deleted', values.deleted);
});

test('a neighbor that creates a cluster causes no warning of failed syncs', async (t) => {
  const [founder, other] = await Promise.all([0, 1].map(() =>
    startNode(t, { discovery: ['exchange'] })));
  await other.connect(founder.peer);
  await founder.quiet('cluster', 'new');
  await until('the founder refuses its neighbor', async () => /not a member/.test((await other.peerNamed(founder.id)).last_error));
  assert.equal(await other.metric('firn_docs_syncs_total{result="failed"}'), 0);
  for (const node of [other, founder]) {
    const { items } = await node.api('GET', '/diag/tasks');
    assert.equal(items.find(({ name }) => name === 'docs.sync').last_error, null);
  }
});

test('a change of the cluster ends the warning of failed syncs only for the former system documents', async (t) => {
  for (const [name, remains] of [['metadata', false], ['notes', true]]) {
    const [node, other] = await Promise.all([startNode(t), startNode(t)]);
    await node.quiet('cluster', 'new');
    const warns = async () => (await node.api('GET', '/findings')).items.some(({ subject }) => subject === 'docs.sync');
    const failSync = (doc) => assert.rejects(new FirnDoc(node, doc).sync(other.peer), { status: 424 });
    await other.api('POST', `/peers/${node.id}/ban`);
    await FirnDoc.create(node, 'notes');
    await failSync(name);
    await until('the node warns', warns);
    const { id } = await new FirnDoc(node, 'metadata').info();
    await node.quiet('cluster', 'leave');
    assert.equal(await warns(), remains, name);
    await failSync(id);
    assert.equal(await warns(), remains, name);
  }
});
