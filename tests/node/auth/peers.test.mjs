// What other nodes may read and write, for each kind of peer, kind of cluster and access
// rule. The tests also cover open connections whose access changes.

import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';

import { admit, untilLinked } from '../lib/cluster.mjs';
import { ticketWith } from '../lib/docs.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { hex } from '../lib/iroh_wire.mjs';
import { clusterKey, clusterSecret } from '../lib/peer_messages.mjs';
import { storedEntries, untilValueStored } from '../lib/stored.mjs';
import { until } from '../lib/wait.mjs';

const start = (t, cluster = '', args = []) =>
  Firnd.start(t, { cluster, args: ['--transfers.max_attempts=1', ...args] });

/** A cluster with a member list: the host and `count` more members. */
async function startMembers(t, count, args) {
  const [host, ...members] =
    await Promise.all(Array.from({ length: count + 1 }, () => start(t, '', args)));
  await host.quiet('cluster', 'new');
  for (const member of members) await untilLinked(host, await admit(host, member));
  return [host, ...members];
}

const newDoc = async (node) => (await node.api('POST', '/docs', { json: {} })).id;
const share = async (node, doc, options) =>
  (await node.api('POST', `/docs/${doc}/share`, { json: { mode: 'write', ...options } })).ticket;
const joinDoc = (node, ticket) => node.api('POST', '/docs/join', { json: { ticket } });
const revoke = (node, id) => node.call('DELETE', `/api/v1/access/tickets/${id}`);
const sync = (node, doc, other) =>
  node.call('POST', `/api/v1/docs/${doc}/sync`, { json: other ? { peer: other.peer } : {} });

/** The default value is too long to travel with its entry. */
async function put(node, doc, body = randomBytes(2000)) {
  const key = randomUUID();
  const { hash } = await node.api('PUT', `/docs/${doc}/entries/${key}`, { body });
  return { key, hash, body };
}

const hasEntry = async (node, doc, { key }) =>
  (await node.call('HEAD', `/api/v1/docs/${doc}/entries/${key}`)).status === 200;

const addBlob = async (node, bytes = randomBytes(100)) => (await node.addBytes(bytes)).hash;

/** Does an entry of `writer` arrive at `reader` when `dialler` starts a sync? */
async function arrives(doc, writer, reader, dialler) {
  const entry = await put(writer, doc);
  const other = dialler === writer ? reader : writer;
  // The first request can share a background sync that the other node began before the write.
  await sync(dialler, doc, other);
  await sync(dialler, doc, other);
  return hasEntry(reader, doc, entry);
}

// ---- the matrix ---------------------------------------------------------------------

/** The columns of the matrix, in groups. A ticket opens its object to every peer that knows the
 * hash or the id, so a ticket holder is a peer in a column with a ticket. */
const COLUMNS = [
  [
    // A blob; a blob with a ticket.
    async ({ host }, peer) => peer.canFetch(host, await addBlob(host)),
    async ({ host }, peer) => {
      const hash = await addBlob(host);
      await host.ticket(hash);
      return peer.canFetch(host, hash);
    },
  ], [
    // A document without a ticket: reading it, writing it, and reading a value.
    ({ host, closed }, peer) => arrives(closed, host, peer, peer),
    ({ host, closed }, peer) => arrives(closed, peer, host, peer),
    async ({ host, closed }, peer) => peer.canFetch(host, (await put(host, closed)).hash),
  ], [
    // A document with a ticket: the same three operations.
    ({ host, open }, peer) => arrives(open, host, peer, peer),
    ({ host, open }, peer) => arrives(open, peer, host, peer),
    async ({ host, open }, peer) => peer.canFetch(host, (await put(host, open)).hash),
  ], [
    // A system document with a write ticket: reading it and writing it.
    ({ host, system }, peer) => arrives(system, host, peer, peer),
    ({ host, system }, peer) => arrives(system, peer, host, peer),
  ], [
    // A value of a document whose id the peer does not know.
    async ({ host, unknown }, peer) => peer.canFetch(host, (await put(host, unknown)).hash),
  ],
];

/** "+": allowed. The rule `outsider` is a list that names only that node. */
const MATRIX = {
  'no cluster': {
    //                  blob doc ticket system value
    default: { neighbour: '-+ --- +++ -- -', outsider: '-+ --- +++ -- -' },
    outsider: { neighbour: '-+ --- +++ -- -', outsider: '++ +++ +++ -- +' },
    anyone: { neighbour: '++ +++ +++ -- +', outsider: '++ +++ +++ -- +' },
  },
  'cluster.secret': {
    default: { member: '++ +++ +++ ++ +', outsider: '-+ --- +++ +- -' },
    outsider: { member: '-+ --- +++ ++ -', outsider: '++ +++ +++ +- +' },
    anyone: { member: '++ +++ +++ ++ +', outsider: '++ +++ +++ +- -' },
  },
  'member list': {
    default: { member: '++ +++ +++ ++ +', outsider: '-+ --- +++ +- -', removed: '-- --- --- -- -' },
    outsider: { member: '-+ --- +++ ++ -', outsider: '++ +++ +++ +- +', removed: '-- --- --- -- -' },
    anyone: { member: '++ +++ +++ ++ +', outsider: '++ +++ +++ +- +', removed: '-- --- --- -- -' },
    members: { member: '++ +++ +++ ++ +', outsider: '-+ --- +++ +- -', removed: '-- --- --- -- -' },
  },
};

async function startMode(t, mode) {
  const outsider = await start(t, mode === 'no cluster' ? '' : randomUUID());
  if (mode === 'member list') {
    const [host, member, removed] = await startMembers(t, 2);
    await host.quiet('cluster', 'remove', removed.id);
    return { host, peers: { member, outsider, removed }, secret: clusterSecret(host) };
  }
  const secret = mode === 'no cluster' ? '' : randomUUID();
  const [host, member] = await Promise.all([start(t, secret), start(t, secret)]);
  await member.connect(host.peer);
  if (secret === '') return { host, peers: { neighbour: member, outsider } };
  await until('the member is linked', () => host.isLinkedTo(member.id));
  return { host, peers: { member, outsider }, secret };
}

async function probeRow(world, peer) {
  const groups = [];
  for (const probes of COLUMNS) {
    let group = '';
    for (const probe of probes) group += await probe(world, peer) ? '+' : '-';
    groups.push(group);
  }
  return groups.join(' ');
}

for (const [mode, rules] of Object.entries(MATRIX)) {
  test(`the matrix: ${mode}`, async (t) => {
    const { host, peers, secret } = await startMode(t, mode);
    const world = {
      host,
      closed: await newDoc(host),
      open: await newDoc(host),
      unknown: await newDoc(host),
      system: (await host.api('GET', '/docs/metadata')).id,
    };
    // Every node without a cluster has the system document. A cluster issues no write ticket for it, but 0.9.0 did.
    const system = mode !== 'no cluster' && await share(host, world.system, { mode: 'read' });
    for (const peer of Object.values(peers)) {
      // The peers must not obtain anything from each other.
      await peer.quiet('access', host.id);
      for (const doc of [world.closed, world.open]) await joinDoc(peer, await share(host, doc));
      if (system) await joinDoc(peer, ticketWith(system, { secret: hex(clusterKey(secret, 'document', 'metadata')) }));
    }
    await revoke(host, world.closed);

    for (const [rule, expected] of Object.entries(rules)) {
      if (rule !== 'default') await host.quiet('access', peers[rule]?.id ?? rule);
      const rows = await Promise.all(Object.entries(peers).map(
        async ([name, peer]) => [name, await probeRow(world, peer)]));
      assert.deepEqual({ [rule]: Object.fromEntries(rows) }, { [rule]: expected });
    }
  });
}

// ---- members ------------------------------------------------------------------------

test('a removed node needs an invitation that is newer than its removal', async (t) => {
  const [host, removed] = await startMembers(t, 1);
  const spare = await host.quiet('cluster', 'invite');
  await host.quiet('cluster', 'remove', removed.id);
  await until('it knows', async () => (await removed.api('GET', '/cluster')).state === 'removed');
  assert.match((await removed.cli(['cluster', 'join', spare, '-q'])).err, /removed after the invitation/);
  await (await start(t)).quiet('cluster', 'join', spare);
  await admit(host, removed);
});

test('a node that has left uses tickets and older invitations', async (t) => {
  const [host, former] = await startMembers(t, 1);
  const [spare, hash] = [await host.quiet('cluster', 'invite'), await addBlob(host)];
  await former.quiet('cluster', 'leave');
  await until('the host knows', async () => (await host.api('GET', '/cluster')).members.length === 1);
  await former.quiet('get', await host.quiet('ticket', hash), '-o', '-');
  await former.quiet('cluster', 'join', spare);
});

test('with cluster.secret only members learn which blobs a node has', async (t) => {
  const { host, peers: { member, outsider } } = await startMode(t, 'cluster.secret');
  const providers = async (node, hash) =>
    (await node.api('GET', `/blobs/${hash}/providers`)).items.map((item) => item.peer);
  const announcements = async (node) => Number(String((await node.call('GET', '/metrics')).body)
    .match(/^firn_\w+\{(?=.*"announce")(?=.*"(?:in|rx|received)").*\} (\d+)$/m)[1]);
  await host.quiet('access', 'anyone');
  await outsider.connect(host.peer);
  const first = await addBlob(host);
  await until('the outsider is linked', async () => (await providers(outsider, first)).length > 0);

  const before = await announcements(member);
  const hash = await addBlob(host);
  await until('the member has an announcement', async () => await announcements(member) > before);
  // This response follows on the same stream as an announcement would.
  assert.deepEqual(await providers(outsider, hash), [host.id]);
  assert.equal(await announcements(outsider), 0);

  const value = await put(host, 'cluster-config');
  assert.deepEqual(await providers(outsider, value.hash), []);
  await host.ticket(value.hash);
  assert.ok(await outsider.canFetch(host, value.hash));
  await host.quiet('access', 'members');
  assert.deepEqual(await providers(outsider, hash), []);
});

for (const mode of ['no cluster', 'cluster.secret', 'member list']) {
  test(`${mode}: a replaced or deleted value never reaches a guest, also after a crash`, async (t) => {
    const { host, peers: { outsider } } = await startMode(t, mode);
    const doc = await newDoc(host);
    await share(host, doc);
    assert.ok(await outsider.canFetch(host, (await put(host, doc)).hash));
    for (const size of [10, 50_000]) {
      const [replaced, deleted, kept] = await Promise.all([1, 2, 3].map(() => put(host, doc, randomBytes(size))));
      await host.api('PUT', `/docs/${doc}/entries/${replaced.key}`, { body: 'new' });
      assert.equal(await outsider.canFetch(host, replaced.hash), false);
      await host.api('DELETE', `/docs/${doc}/entries/${deleted.key}`);
      assert.equal(await outsider.canFetch(host, deleted.hash), false);
      // A shared file with the content of a deleted value stays available.
      await host.ticket(await addBlob(host, kept.body));
      await host.api('DELETE', `/docs/${doc}/entries/${kept.key}`);
      assert.ok(await outsider.canFetch(host, kept.hash));
    }
    const { key, hash } = await put(host, doc);
    await host.api('DELETE', `/docs/${doc}/entries/${key}`);
    await host.kill9();
    await host.restart({ samePort: true });
    assert.equal(await outsider.canFetch(host, hash), false);
  });
}

test('a deleted value does not reach a guest although the node stores its bytes elsewhere', async (t) => {
  const [[host], guest] = await Promise.all([startMembers(t, 0), start(t)]);
  const [shared, unshared] = [await newDoc(host), await newDoc(host)];
  await share(host, shared);
  assert.ok(await guest.canFetch(host, (await put(host, shared)).hash));
  const removals = [
    (key) => host.api('DELETE', `/docs/${shared}/entries/${key}`),
    (key) => host.api('PUT', `/docs/${shared}/entries/${key}`, { body: 'new' }),
    (key) => host.quiet('docs', 'rm', shared, key.slice(0, -1), '--prefix'),
  ];
  const copies = [
    { make: (body) => addBlob(host, body), isOpen: false },
    { make: (body) => put(host, unshared, body), isOpen: false },
    { make: (body) => put(host, shared, body), isOpen: true },
  ];
  for (const remove of removals) {
    for (const { make, isOpen } of copies) {
      const { key, hash, body } = await put(host, shared);
      await make(body);
      await remove(key);
      assert.equal(await guest.canFetch(host, hash), isOpen, `${remove} after ${make}`);
    }
  }
});

/** Does a file of the node's database contain the text? */
const hasInDatabase = async (node, text) => (await Promise.all(['firn.db', 'firn.db-wal'].map(
  (name) => readFile(join(node.dir, name))))).some((bytes) => bytes.includes(text));

test('a new guest does not receive a deleted value in a recent gossip message', async (t) => {
  const [[host, member], guest] = await Promise.all([startMembers(t, 1), start(t)]);
  const doc = await newDoc(host);
  await joinDoc(member, await share(host, doc));
  await until('the member is a neighbour', async () => (await host.api('GET', `/docs/${doc}`)).peers > 0);
  const deleted = await put(host, doc, randomUUID());
  await host.api('DELETE', `/docs/${doc}/entries/${deleted.key}`);
  const kept = await put(host, doc, randomUUID());
  await joinDoc(guest, await share(host, doc, { mode: 'read' }));
  await until('the guest has a value', () => hasInDatabase(guest, kept.body));
  // A guest requests an announced message after 80 ms.
  for (const end = Date.now() + 1000; Date.now() < end;) {
    const { body } = await put(host, doc, randomUUID());
    await until('the guest has a new value', () => hasInDatabase(guest, body));
  }
  assert.equal(await hasInDatabase(guest, deleted.body), false);
});

test('the author withdraws a value whose key another member has deleted', async (t) => {
  const [[host, member], guest] = await Promise.all([startMembers(t, 1), start(t)]);
  const doc = await newDoc(host);
  await joinDoc(member, await share(host, doc));
  await share(member, doc);
  const [single, prefixed] = [await put(host, doc), await put(host, doc)];
  for (const { key } of [single, prefixed]) {
    await until('the member has the value', async () => (await member.call('GET', `/api/v1/docs/${doc}/entries/${key}`)).status === 200);
    await member.api('DELETE', `/docs/${doc}/entries/${key}`);
    await until('the key is deleted', async () => !await hasEntry(host, doc, { key }));
  }
  assert.equal((await host.call('DELETE', `/api/v1/docs/${doc}/entries/${single.key}`)).status, 204);
  assert.equal((await host.call('DELETE', `/api/v1/docs/${doc}/entries/${prefixed.key.slice(0, -1)}?prefix=true`)).status, 204);
  for (const { hash } of [single, prefixed]) {
    assert.equal(await guest.canFetch(host, hash), false);
    await until('the member has removed the value', async () => (await member.call('HEAD', `/api/v1/blobs/${hash}`)).status === 404);
    assert.equal(await guest.canFetch(member, hash), false);
  }
});

test('cluster.secret and the rule anyone: a file is readable again when the value with its bytes is deleted', async (t) => {
  const { host, peers: { outsider } } = await startMode(t, 'cluster.secret');
  await host.quiet('access', 'anyone');
  const doc = await newDoc(host);
  const { key, hash, body } = await put(host, doc);
  await addBlob(host, body);
  assert.equal(await outsider.canFetch(host, hash), false);
  await host.api('DELETE', `/docs/${doc}/entries/${key}`);
  assert.ok(await outsider.canFetch(host, hash));
});

test('a guest that lags behind a writer keeps its downloads and is not reported', async (t) => {
  const [[host], guest] = await Promise.all([startMembers(t, 0, ['--limits.upload=256KiB']), start(t)]);
  const doc = await newDoc(host);
  await share(host, doc);
  const [deleted, kept] = [await put(host, doc, randomBytes(8 << 20)), await put(host, doc, randomBytes(8 << 20))];
  const missed = await put(host, doc);
  await addBlob(host, deleted.body);
  const ids = [];
  for (const { hash } of [deleted, kept]) {
    const { id } = await guest.startTransfer({ hash, peers: [host.peer] });
    await until('the download runs', async () => (await guest.transfer(id)).bytes_done > 0);
    ids.push(id);
  }
  for (const { key } of [deleted, missed]) await host.api('DELETE', `/docs/${doc}/entries/${key}`);
  await until('the value is removed', async () => (await host.call('HEAD', `/api/v1/blobs/${missed.hash}`)).status === 404);
  assert.equal(await guest.canFetch(host, missed.hash), false);
  for (const id of ids) {
    const before = (await guest.transfer(id)).bytes_done;
    await until('the download continues', async () => (await guest.transfer(id)).bytes_done > before);
  }

  const file = await addBlob(host);
  assert.equal(await guest.canFetch(host, file), false);
  const { items } = await host.api('GET', '/audit');
  assert.deepEqual(items.filter(({ action }) => action === 'readBlob').map(({ target }) => target), [file]);
});

// ---- what a ticket opens ------------------------------------------------------------

test('the ticket of a blob does not open the blobs whose hashes it contains', async (t) => {
  const [[host], guest] = await Promise.all([startMembers(t, 0), start(t)]);
  const inner = await addBlob(host);
  const child = await addBlob(host, Buffer.from(inner, 'hex'));
  const list = await addBlob(host, Buffer.from(child, 'hex'));
  const fetchList = async (hash) => {
    await guest.call('DELETE', `/api/v1/blobs/${hash}?force=true`);
    return guest.canFetch(host, hash, { format: 'hash_seq' });
  };
  await host.ticket(list);
  assert.equal(await fetchList(list), false);
  assert.equal(await guest.canFetch(host, child), false);
  assert.equal(await guest.canFetch(host, list), true);

  await host.ticket(list, { sequence: true });
  assert.equal(await fetchList(list), true);
  assert.equal(await fetchList(child), false);
  assert.equal(await guest.canFetch(host, inner), false);
});

test('the ticket of a document opens the values of all members, also after a restart', { skip: lacking('sqlite3') },
  async (t) => {
    const [[host, member], guest] = await Promise.all([startMembers(t, 1), start(t)]);
    const doc = await newDoc(host);
    await put(member, 'metadata');
    await joinDoc(member, await share(host, doc));
    const values = [await put(host, doc, Buffer.from('short')),
      await put(host, doc, randomBytes(50_000)), await put(member, doc)];
    // More entries than the index reads in one step.
    await host.api('POST', `/docs/${doc}/entries`, { body: Array.from({ length: 1100 },
      (_, i) => JSON.stringify({ key: `z${i}.`, value: `${i}` })).join('\n') });
    values.push({ key: 'z999.', body: '999' });
    await sync(member, doc, host);
    await sync(member, 'metadata', host);
    await untilValueStored(host, doc, values[2].key, values[2].body);
    const ticket = await share(host, doc, { mode: 'read' });
    await Promise.all([member.stop(), host.kill9()]);
    await host.restart({ samePort: true });
    await joinDoc(guest, ticket);
    for (const { key, body } of values) await untilValueStored(guest, doc, key, body);
  });

test('a guest does not open a blob by writing an entry with its hash', async (t) => {
  const [[host], guest, other] = await Promise.all([startMembers(t, 0), start(t), start(t)]);
  const bytes = randomBytes(50_000); // the guest would send a small value again, and so prove that it has it
  const hash = await addBlob(host, bytes);
  const doc = await newDoc(host);
  await joinDoc(guest, await share(host, doc));
  const entry = await put(guest, doc, bytes);
  await sync(guest, doc, host);
  assert.ok(await hasEntry(host, doc, entry));
  assert.equal(await other.canFetch(host, hash), false);
});

// ---- open connections ---------------------------------------------------------------

const openBoth = (host, doc, hash, seconds) => Promise.all(
  [share(host, doc, { expires_s: seconds }), host.ticket(hash, { expires: seconds })]);

/** Each function ends the access of a peer that the rule admits at first. */
const ENDINGS = {
  async revocation(host, doc, hash) {
    await openBoth(host, doc, hash, 3600);
    await host.quiet('access', 'members');
    await Promise.all([revoke(host, doc), revoke(host, hash)]);
  },
  async expiry(host, doc, hash) {
    await openBoth(host, doc, hash, 2);
    await host.quiet('access', 'members');
  },
  'another rule': (host) => host.quiet('access', 'members'),
};

describe('open connections', { concurrency: true }, () => {
  for (const [ending, endAccess] of Object.entries(ENDINGS)) {
    test(`${ending} ends a live document and a running download`, { skip: lacking('sqlite3') }, async (t) => {
      const [[host], guest] =
        await Promise.all([startMembers(t, 0, ['--limits.upload=64KiB']), start(t)]);
      const [doc, hash] = [await newDoc(host), await addBlob(host, randomBytes(8 << 20))];
      const neighbours = async () => (await guest.api('GET', `/docs/${doc}`)).peers;
      await host.ticket(await addBlob(host)); // an unrelated share, which stays open
      await host.quiet('access', guest.id);
      await joinDoc(guest, await share(host, doc));
      await revoke(host, doc);
      const { id } = await guest.startTransfer({ hash, peers: [host.peer] });
      await until('the download runs', async () => (await guest.transfer(id)).bytes_done > 0);
      await until('the guest is a neighbour', async () => await neighbours() > 0);

      await endAccess(host, doc, hash);
      assert.equal((await guest.ended(id)).state, 'failed');
      await until('the guest is disconnected', async () => await neighbours() === 0);
      assert.equal(await arrives(doc, guest, host, guest), false);

      // The host remembers the guest, and dials it.
      await put(host, doc);
      await sync(host, doc);
      await host.stopAndRestart({ samePort: true });
      await sync(host, doc);
      assert.equal((await storedEntries(guest, doc)).length, 1);
      assert.equal((await storedEntries(host, doc)).length, 1);
    });
  }
});

test('a member of one cluster syncs a document of another, also after a restart', { skip: lacking('sqlite3') }, async (t) => {
  const [[host], [guest]] = await Promise.all([startMembers(t, 0), startMembers(t, 0)]);
  const doc = await newDoc(host);
  const first = await put(host, doc);
  await joinDoc(guest, await share(host, doc, { mode: 'read' }));
  await untilValueStored(guest, doc, first.key, first.body);
  await guest.stop();
  const second = await put(host, doc);
  await guest.restart();
  await untilValueStored(guest, doc, second.key, second.body);
});
