// Linked nodes without a common cluster exchange only what was shared.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { describe, test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { startNode, startNodes, startWithSecret, untilLinked } from '../lib/cluster.mjs';
import { ticketWith } from '../lib/docs.mjs';
import { until } from '../lib/wait.mjs';

const DAY_MS = 86_400_000;
const OPTIONS = { args: ['--transfers.max_attempts=1'] };

const hasLink = async (node, other) => (await node.topology()).links
  .some(({ from, to }) => [from, to].includes(node.id) && [from, to].includes(other.id));

async function link(node, ...others) {
  for (const other of others) {
    await other.connect(node.peer);
    await until('the nodes are linked', async () => await hasLink(node, other) && hasLink(other, node));
  }
}

const addFile = async (node, name, size = 100) =>
  (await node.api('POST', `/blobs?name=${name}`, { body: randomBytes(size) })).hash;
const knowsFile = async (node, name) => (await node.call('GET', `/api/v1/files/${name}?format=entry`)).status === 200;
const finds = async (node, hash) => (await node.tryFetch({ hash })).state === 'completed';
const shareDoc = (node, doc, json) => node.call('POST', `/api/v1/docs/${doc}/share`, { json: { mode: 'read', ...json } });
const valueOf = async (node, doc, key) => (await node.cli(['docs', 'get', doc, key])).out;

/** The frames with hashes that `node` has received. The ping follows those that `sender` has sent before. */
async function hashFrames(node, sender) {
  await sender.api('POST', `/peers/${node.id}/ping`);
  const page = String((await node.call('GET', '/metrics')).body);
  return ['announce', 'have_ask'].reduce((sum, type) => sum + Number(
    new RegExp(`^firn_\\w+\\{(?=.*"${type}")(?=.*"(?:in|rx|received)").*\\} (\\d+)$`, 'm').exec(page)[1]), 0);
}

describe('nodes without a common cluster', { concurrency: 2 }, () => {
  test('a neighbour gets a shared blob by its hash, and no name, image or shared document', async (t) => {
    const [node, neighbour] = await startNodes(t, 'ab', OPTIONS);
    await link(node, neighbour);
    assert.equal((await node.peerNamed(neighbour.id)).member, false);

    const [secret, shared] = [await addFile(node, 'secret.txt'), await addFile(node, 'shared.txt')];
    await node.addImage('os:1');
    await node.succeed(['docs', 'set', 'metadata', 'owner', 'a']);
    await neighbour.succeed(['docs', 'set', 'metadata', 'owner', 'b']);
    await node.ticket(shared);
    assert.deepEqual([await finds(neighbour, secret), await finds(neighbour, shared)], [false, true]);

    // Even the widest rule serves only by hash.
    for (const rule of ['members', 'anyone']) {
      for (const it of [node, neighbour]) await it.succeed(['access', rule]);
      assert.equal(await knowsFile(neighbour, 'secret.txt'), false);
      for (const doc of ['metadata', 'image-catalogue']) {
        const { status } = await neighbour.call('POST', `/api/v1/docs/${doc}/sync`, { json: { peer: node.peer } });
        assert.notEqual(status, 200);
      }
      assert.deepEqual([await valueOf(node, 'metadata', 'owner'), await valueOf(neighbour, 'metadata', 'owner')], ['a', 'b']);
      assert.deepEqual((await neighbour.api('GET', '/images')).items, []);
    }
    assert.equal(await finds(neighbour, secret), true);

    const created = await node.succeed(['cluster', 'new']);
    const joined = await neighbour.succeed(['cluster', 'join', '-'], { input: created.out });
    for (const { err } of [created, joined]) assert.match(err, /Every member can download all files of this node/);
    await untilLinked(node, neighbour);
    await until('the member knows the file', () => knowsFile(neighbour, 'shared.txt'));
    await until('the member lists the image', async () => (await neighbour.api('GET', '/images')).items.length === 1);

    // The advice at the end of the membership brings the image back.
    const advice = /firn (images add .*)/.exec((await node.succeed(['cluster', 'leave', '--yes'])).err)[1];
    await node.succeed(advice.replaceAll('NAME:VERSION', 'os:1').split(' '));
    assert.equal((await node.api('GET', '/images/os/1')).state, 'complete');
  });

  test('a neighbour learns only a hash that a user has given without a source', async (t) => {
    const [sender, receiver, neighbour] = await startNodes(t, 'abc', OPTIONS);
    await link(receiver, sender, neighbour);
    const hash = await addFile(sender, 'slow.bin', 1_000_000);

    // The transfer lasts longer than the delay of its search for further sources.
    await receiver.fetch({ ticket: await sender.ticket(hash), max_bps: 500_000 });
    await receiver.api('GET', `/blobs/${hash}/providers`);
    await receiver.succeed(['ls']);
    await receiver.api('GET', '/files?here=true&holders=true');
    assert.equal(await hashFrames(neighbour, receiver), 0);

    assert.equal(await finds(receiver, randomBytes(32).toString('hex')), false);
    assert.ok(await hashFrames(neighbour, receiver) > 0);
  });

  test('a member queries a non-member only if no member has the blob', async (t) => {
    const [[holder, node], outsider] = await Promise.all([startWithSecret(t, 'a', 'b'), startNode(t)]);
    await link(node, holder, outsider);
    await untilLinked(node, holder);
    assert.equal(await finds(node, await addFile(holder, 'ours.txt')), true);
    assert.equal(await hashFrames(outsider, node), 0);

    // Nor is the hash of an image revealed while its holder is offline.
    const { hash } = await holder.addUnreplicatedImage('os:1');
    await until('the replica is listed', async () => (await node.call('GET', '/api/v1/images/os/1/placement')).body.online === 1);
    await holder.stop();
    assert.equal(await finds(node, hash), false);
    assert.equal(await hashFrames(outsider, node), 0);

    const theirs = await addFile(outsider, 'theirs.txt');
    await outsider.ticket(theirs);
    assert.equal(await finds(node, theirs), true);
  });

  test('the share of a document lasts until it is revoked, unless the node has a member list or a rule', async (t) => {
    const [node, guest] = await startNodes(t, 'ab', OPTIONS);
    let docs = 0;
    const lifetime = async (json) => {
      const { id } = await node.api('POST', '/docs', { json: { name: `doc${docs++}` } });
      const { readers, expires } = (await shareDoc(node, id, json)).body;
      assert.equal(readers, 'ticket');
      return expires && Math.round((Date.parse(expires) - Date.now()) / DAY_MS);
    };
    assert.equal(await lifetime(), null);
    await node.stopAndRestart();
    for (const list of [(await node.api('GET', '/shares')).items, (await node.api('GET', '/access')).tickets])
      assert.deepEqual(list.map(({ expires }) => expires), ['9999-12-31T23:59:59.000Z']);

    await node.succeed(['docs', 'set', 'doc0', 'key', 'shared']);
    await guest.succeed(['docs', 'join', await node.quiet('docs', 'share', 'doc0'), 'theirs']);
    await until('the guest has the value', async () => await valueOf(guest, 'theirs', 'key') === 'shared');
    assert.deepEqual((await guest.api('GET', '/shares')).items, []);
    await node.succeed(['shares', '--revoke', 'doc0']);
    await node.stopAndRestart({ samePort: true });
    await node.succeed(['docs', 'set', 'doc0', 'key', 'private']);
    assert.notEqual((await guest.cli(['docs', 'sync', 'theirs'])).code, code.ok);
    assert.equal(await valueOf(guest, 'theirs', 'key'), 'shared');

    assert.equal(await lifetime({ expires_s: 86_400 }), 1);
    await node.succeed(['access', 'members']);
    assert.equal(await lifetime(), 7);
    await node.api('PUT', '/access', { json: { peers: null } });
    await node.api('POST', '/cluster');
    assert.equal(await lifetime(), 7);
  });

  test('a guest still syncs with the sharer after a restart, although it has many guests of its own', async (t) => {
    const [sharer, guest, ...others] = await startNodes(t, 'abcdefgh', OPTIONS);
    await sharer.succeed(['docs', 'new', 'notes']);
    await guest.succeed(['docs', 'join', await sharer.quiet('docs', 'share', 'notes'), 'notes']);
    const ticket = await guest.quiet('docs', 'share', 'notes');
    await sharer.stop();
    for (const other of others) await other.succeed(['docs', 'join', ticket, 'notes']);
    await Promise.all(others.map((other) => other.stop()));
    await guest.succeed(['shares', '--revoke', 'notes']);

    await guest.stopAndRestart({ samePort: true });
    await sharer.restart({ samePort: true });
    await sharer.succeed(['docs', 'set', 'notes', 'key', 'later']);
    await until('the guest has the value', async () => await valueOf(guest, 'notes', 'key') === 'later');
  });

  test('a share that could not work is refused', async (t) => {
    const node = await startNode(t);
    const refuses = async (doc, mode) => {
      const { status, body } = await shareDoc(node, doc, { mode });
      assert.deepEqual([doc, mode, status, body.code], [doc, mode, 409, 'doc_not_shareable']);
    };
    const ids = async () => (await node.api('GET', '/docs')).items.map(({ id }) => id);
    const lone = await ids();
    assert.equal(lone.length, 4);
    for (const id of lone) for (const mode of ['read', 'write']) await refuses(id, mode);

    await node.api('POST', '/cluster');
    const { id } = await node.api('GET', '/docs/metadata');
    await refuses(lone[0], 'read');
    await refuses(id, 'write');
    await node.api('DELETE', '/cluster');
    await refuses(id, 'write');
    assert.deepEqual((await node.api('GET', '/shares')).items, []);

    // A node of 0.9.0 can issue such a ticket.
    const ticket = ticketWith((await shareDoc(node, id)).body.ticket, { id: lone[0] });
    await node.fails(['docs', 'join', ticket], code.usage, /without a cluster/);
  });
});
