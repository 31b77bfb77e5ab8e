// Two nodes with one key, as after copying a machine: where this is reported, and
// how one of them gets a new identity.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { startNode } from '../lib/cluster.mjs';
import { pattern } from '../lib/content.mjs';
import { Contract } from '../lib/contract.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const contract = new Contract();

/** A node, and another one over a copy of its data. */
async function twins(t, cluster) {
  const original = await Firnd.start(t, { cluster });
  await original.stop();
  const dir = join(tempDir(t), 'copy');
  cpSync(original.dir, dir, { recursive: true });
  await original.restart();
  return [original, await Firnd.start(t, { dir, cluster })];
}

const renew = (dir) => spawnSync(process.env.FIRND,
  [`--data_dir=${dir}`, '--new-identity'], { encoding: 'utf8' });

test('two nodes with one key are noticed and named', async (t) => {
  const [original, copy] = await twins(t, '');
  const third = await startNode(t);
  const both = [original, copy].map((n) => n.p2p[0]).sort();
  await third.connect(original.peer);
  await third.connect(copy.peer);
  const seen = await until('the third node knows', async () => {
    const peer = await third.peerNamed(copy.id);
    return peer.clones.length > 0 ? peer : undefined;
  });
  contract.checkData('PeerDetail', seen);
  assert.deepEqual(seen.clones.sort(), both);
  await until('the log tells',
    () => /two nodes have this key/.test(third.log));
  for (const [node, other] of [[original, copy], [copy, original]]) {
    await until('each knows of the other one', async () =>
      (await node.node()).clones[0] === other.p2p[0]);
    contract.checkData('Node', await node.node());
    const { items } = await node.api('GET', '/findings');
    assert.equal(items.find((it) => it.code === 'identity_cloned').command, 'firnd --new-identity');
    const ready = await node.call('GET', '/readyz?verbose');
    assert.equal(ready.status, 200);
    assert.match(ready.body.toString(),
      new RegExp(`identity degraded: another node, at ${other.p2p[0]},`));
  }
  // A blob that only one of them has can be fetched by the address of that node.
  for (const [i, node] of [original, copy].entries()) {
    const { hash } = await node.addBytes(pattern(5000 + i));
    await node.ticket(hash);
    await third.fetch({ hash, peers: [node.peer] });
  }
});

test('a clone that dials its original names the duplicate key', async (t) => {
  const [original, copy] = await twins(t, '');
  await copy.fails(['connect', original.peer], code.failed, /has the same key.*--new-identity/);
  assert.equal((await copy.call('POST', '/api/v1/peers', { json: { address: original.peer } })).body.clone, true);
  await original.succeed(['cluster', 'new']);
  await copy.fails(['cluster', 'join', await original.quiet('cluster', 'invite')], code.failed,
    /has the same key.*--new-identity/);
  assert.notEqual((await copy.node()).cluster.state, 'member');
});

test('a new identity, all data stays', async (t) => {
  const [original, copy] = await twins(t);
  const { hash } = await copy.addBytes(pattern(5000));
  const running = renew(copy.dir);
  assert.equal(running.status, 1);
  assert.match(running.stderr, /is running; stop it first/);
  await copy.stop();
  const done = renew(copy.dir);
  assert.equal(done.status, 0, done.stderr);
  assert.ok(done.stdout.includes(original.id));
  assert.ok(readdirSync(copy.dir)
    .includes(`key.old.${original.id.slice(0, 10)}`));
  assert.equal(statSync(join(copy.dir, 'key')).mode & 0o777, 0o600);
  await copy.restart();
  assert.notEqual(copy.id, original.id);
  assert.ok(done.stdout.includes(copy.id));
  await original.connect(copy.peer);
  assert.equal((await original.fetch({ hash, peers: [copy.peer] })).state,
    'completed');
  assert.deepEqual((await original.node()).clones, []);
});
