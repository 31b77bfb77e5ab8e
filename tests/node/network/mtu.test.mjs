// The largest packet size of a path shrinks after the nodes connected, as when a VPN
// starts. Small packets still arrive, so the connection looks alive.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { noise } from '../lib/content.mjs';
import { arrives, FirnDoc } from '../lib/docs.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { Netns, netnsMissing } from '../lib/netns.mjs';
import { until } from '../lib/wait.mjs';

const SIZE = 12_000_000;

/** The nodes' own links have a smaller limit: the kernel refuses larger datagrams. */
const shrinkLink = (ns) =>
  ns.ip('link', 'set', ns.links[0].name, 'mtu', '1280');

/** A router on the way drops larger packets without an error. Segmentation offload is
 * off for that, or segments would be dropped together. */
async function dropLarge(ns) {
  await ns.ip('link', 'set', ns.links[0].name, 'gso_max_segs', '1');
  const { code, stderr } = await ns.run('nft', ['add table inet way; ' +
    'add chain inet way in { type filter hook input priority 0; }; ' +
    'add rule inet way in meta length gt 1280 meta l4proto udp drop']);
  assert.equal(code, 0, stderr);
}

for (const [where, shrink, skip] of [
  ['at the nodes', shrinkLink, netnsMissing()],
  ['further away', dropLarge, netnsMissing({ nft: true })],
]) {
  test(`transfers and documents go on when the MTU falls ${where}`, { skip: skip || lacking('sqlite3') },
    (t) => checkFall(t, shrink));
}

async function checkFall(t, shrink) {
  const [a, b] = await Netns.pair(t);
  const sender = await Firnd.start(t,
    { ns: a, args: ['--limits.upload=3MB'] });
  const receiver = await Firnd.start(t, { ns: b });
  const { hash } = await sender.addBytes(noise(SIZE));
  const small = await sender.addBytes(noise(100_000));
  const peers = [sender.peerInNetwork];

  const doc = await FirnDoc.create(sender, 'shared');
  const theirs = await FirnDoc.join(receiver, await doc.share('write'), 'it');
  await doc.put('before', 'small');
  await arrives(theirs, 'before', 'small');

  const { id } = await receiver.startTransfer({ hash, peers });
  await until('a part has come', async () =>
    (await receiver.transfer(id)).bytes_done > 1_000_000);
  await Promise.all([a, b].map(shrink));

  const value = noise(50_000);
  await doc.putAll(Array.from({ length: 50 }, (_, i) => [`${i}`, `v${i}`]));
  await doc.put('after', value);
  const [first, second] = await Promise.all([
    receiver.ended(id), receiver.fetch({ hash: small.hash, peers })]);
  assert.equal(first.state, 'completed', JSON.stringify(first));
  assert.equal(second.bytes_done, 100_000);
  assert.ok((await receiver.getBytes(hash)).equals(noise(SIZE)));
  await arrives(theirs, '49', 'v49');
  await arrives(theirs, 'after', value);
}
