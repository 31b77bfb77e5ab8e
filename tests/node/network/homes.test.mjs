// Nodes behind NAT that find each other through the iroh relay in a ticket or an invitation, and the
// consent that contacting a relay needs.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';

import { pathOf, stopWithGoodbye } from '../lib/cables.mjs';
import { admit, startNode, untilLinked, untilVoters } from '../lib/cluster.mjs';
import { writeRandom } from '../lib/content.mjs';
import { lacking } from '../lib/installed.mjs';
import { Internet } from '../lib/internet.mjs';
import { IrohRelay } from '../lib/iroh_relay.mjs';
import { readBlobTicket, unbase32, writeBlobTicket } from '../lib/iroh_wire.mjs';
import { netnsMissing } from '../lib/netns.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const needs = { skip: netnsMissing({ nft: true, tcpdump: true }) || lacking('openssl', 'b3sum') };

/** `home(name, ...flags)` starts a node behind a NAT router of its own. */
async function createLab(t) {
  const internet = await Internet.create(t);
  const relay = await IrohRelay.start(t, internet.servers);
  const start = (ns, name, ...args) => startNode(t, { ns, name, args, env: relay.env, discovery: ['exchange'] });
  const home = async (name, ...args) => start(await internet.host(name, { nat: 'symmetric' }), name, ...args);
  return { internet, relay, start, home, setting: `--relay.iroh=${relay.tlsUrl}` };
}

const untilPrints = (node, args, pattern) =>
  until(`firn ${args.join(' ')} prints ${pattern}`, async () => pattern.test((await node.cli(args)).out));

test('a cluster behind NAT forms, and finds itself again after all nodes restart', needs, async (t) => {
  const { relay, home, setting } = await createLab(t);
  const [a, b, c] = [await home('a', setting), await home('b', setting), await home('c')];
  await relay.untilLoggedIn(a, b);
  const joined = await b.cli(['cluster', 'join', await a.quiet('cluster', 'new')]);
  assert.equal(joined.code, 0, joined.err);
  assert.ok(joined.err.includes(`names the iroh relay ${relay.tlsUrl}`), joined.err);
  // The consumers know the relay only from their invitations.
  await admit(a, c, '--consumer');
  const d = await home('d', `--cluster.join=${await a.quiet('cluster', 'invite', '--consumer')}`);
  const all = [a, b, c, d];
  await untilLinked(a, b, c, d);
  await untilLinked(b, c, d);

  await Promise.all(all.map((node) => node.stop()));
  // A third node could forward between these two, so it starts later.
  await Promise.all([b.restart(), c.restart()]);
  await untilLinked(b, c);
  assert.equal((await pathOf(c, b)).kind, 'iroh');
  await untilPrints(c, ['ping', '-c', '1', 'b'], new RegExp(`through the iroh relay ${relay.tlsUrl}`));
  await untilPrints(b, ['doctor'], /leads through an iroh relay/);
  await until('the table names the relay', async () =>
    /^b .* iroh relay /m.test((await c.terminal(['nodes'], { columns: 120 })).screen));
  await until('the topology has the path', async () => (await b.topology()).links.some(({ path }) => path === 'iroh'));
  assert.equal(await b.metric('firn_iroh_relay_connected'), 1);

  await d.restart();
  await untilLinked(b, d);
  await a.restart();
  await untilLinked(a, b);
  await untilVoters([a, b], 1);
  await b.quiet('kv', 'set', 'key', 'value');
  await untilPrints(c, ['kv', 'get', 'key'], /value/);
  const { hash, bytes } = await a.addUnreplicatedImage('web:1');
  await d.fetch({ hash, peers: [a.id] });
  assert.deepEqual(await d.getBytes(hash), bytes);

  await stopWithGoodbye(d, b);
  await relay.stop();
  await untilPrints(b, ['doctor'], /^warn +relay +this node is not reachable through https:/m);
  assert.equal(await b.metric('firn_iroh_relay_connected'), 0);
  for (const args of [['send', writeRandom(`${tempDir(t)}/file`, 100)], ['cluster', 'invite']])
    await until(`firn ${args[0]} warns`, async () =>
      /^Warning: this node is not reachable through https:/m.test((await b.cli(args)).err));
});

test('tickets of folders, documents and nodes lead through their relay, also after a restart', needs, async (t) => {
  const { internet, relay, start, home, setting } = await createLab(t);
  const ns = await internet.host('sender', { nat: 'symmetric' });
  const sender = await start(ns, 'sender', setting);
  const patient = (name) => home(name, '--peers.connect_timeout=30s');
  const [getter, reader, friend] = [await patient('getter'), await patient('reader'), await patient('friend')];
  await relay.untilLoggedIn(sender);
  const run = async (node, ...args) => {
    const { code, err } = await node.cli(args);
    assert.equal(code, 0, err);
    assert.ok(err.includes(`The ticket names the iroh relay ${relay.tlsUrl}`), err);
  };
  const dir = tempDir(t);
  const file = writeRandom(`${dir}/file`, 100_000);
  const ticket = readBlobTicket(await sender.quiet('send', file));
  await sender.quiet('docs', 'new', 'notes');
  await Promise.all([
    run(getter, 'get', writeBlobTicket({ ...ticket, addresses: [] }), '-o', `${dir}/copy`),
    run(reader, 'docs', 'join', await sender.quiet('docs', 'share', 'notes'), 'notes'),
    run(friend, 'connect', (await sender.node()).ticket)]);
  assert.deepEqual(readFileSync(`${dir}/copy`), readFileSync(file));
  assert.ok(await getter.metric('firn_iroh_relay_received_bytes_total') > 100_000);

  const neighbour = await startNode(t, { ns });
  await neighbour.connect(sender.peerInNetwork);
  await untilPrints(sender, ['doctor'], /^ok +nat +not determined/m);
  await neighbour.stop();

  await Promise.all([reader.stop(), friend.stop()]);
  await sender.quiet('docs', 'set', 'notes', 'key', 'later');
  await Promise.all([reader.restart(), friend.restart()]);
  await untilPrints(reader, ['docs', 'get', 'notes', 'key'], /later/);
  await until('the pinned peer is connected', () => friend.isConnectedTo(sender.id));

  await relay.stop();
  await until('sharing warns', async () =>
    /^Warning: this node is not reachable/m.test((await sender.cli(['docs', 'share', 'notes'])).err));
  await getter.stopAndRestart();
  const failed = await getter.cli(['connect', writeBlobTicket({ ...ticket, addresses: [] })]);
  assert.match(failed.err, /the iroh relay has failed: .*refused/);
});

test('a default node contacts no relay that a peer has announced', needs, async (t) => {
  const { internet, relay, start, setting } = await createLab(t);
  const announcer = await start(await internet.host('announcer'), 'announcer', setting);
  const { hash } = await announcer.addBytes(randomBytes(100));
  const ticket = await announcer.ticket(hash);
  const octets = (...addresses) => Buffer.from(addresses.flatMap((address) => address.split('.').map(Number)));
  const watched = [];
  for (const [name, request, ...args] of [
    ['default', { hash, peers: [announcer.id] }],
    ['none', { ticket }, '--relay.iroh_others=none'],
    ['any', { hash, peers: [announcer.id] }, '--relay.iroh_others=any']]) {
    const ns = await internet.host(name);
    const capture = await ns.capture();
    const node = await start(ns, name, '--transfers.max_attempts=1', ...args);
    await node.connect(announcer.peerInNetwork);
    await until('the relay is announced', async () => (await node.peerNamed(announcer.id)).relay === relay.tlsUrl);
    // An IPv4 header ends with the source and the destination.
    watched.push({ node, request, hasSentTo: (address) => capture().includes(octets(ns.address, address)) });
  }
  const [plain, none, any] = watched;
  const announcerAddress = announcer.peerInNetwork.split(/[@:]/)[1];
  await announcer.stop();
  const transfers = await Promise.all(watched.map(({ node, request }) => node.tryFetch(request)));
  assert.match(transfers[1].error.detail, /iroh relay .* is not allowed here/);
  await until('the node that opted in contacts the relay', () => any.hasSentTo(internet.servers.host));
  for (const { hasSentTo } of [plain, none]) {
    await until('the capture has the dials', () => hasSentTo(announcerAddress));
    assert.equal(hasSentTo(internet.servers.host), false);
  }

  const own = await plain.node.addBytes(randomBytes(100));
  assert.equal(readBlobTicket(await plain.node.ticket(own.hash)).relay, undefined);
  assert.equal(unbase32((await plain.node.quiet('cluster', 'new')).slice('join'.length))[0], 1, 'the version');
});
