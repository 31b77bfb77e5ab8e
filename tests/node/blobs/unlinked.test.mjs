// A cluster with cluster.secret and more members than links. cluster/fleet.test.mjs covers a cluster
// with a member list.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code, firn } from '../lib/cli.mjs';
import { arrives, FirnDoc } from '../lib/docs.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const SIZE = 11;

test('members without a link', async (t) => {
  const dir = tempDir(t);
  const start = async (name) => Object.assign(await Firnd.start(t, {
    cluster: 'unlinked.test', discovery: ['exchange'],
    args: [`--node.name=${name}`, '--peers.max_links=4', '--files.copies=1'],
  }), { name });
  const nodes = await Promise.all(Array.from({ length: SIZE }, (_, i) => start(`n${i}`)));
  for (const [i, node] of nodes.slice(1).entries()) await node.connect(nodes[i].peer);

  /** Waits until one of `askers` has no connection to another member. Returns both. */
  const farPair = (askers = nodes) => until('two members have no link', async () => {
    for (const asker of askers.filter((node) => node.isRunning)) {
      const { items } = await asker.api('GET', '/peers');
      if (items.length < nodes.length - 1) continue;
      const graph = await asker.api('GET', '/topology');
      if (graph.nodes.length < nodes.length) continue;
      const far = nodes.find(({ id }) =>
        items.some((peer) => peer.id === id && peer.state === 'disconnected'));
      if (far) return [asker, far];
    }
    return undefined;
  }, 90_000);

  const add = async (node, name) => {
    const bytes = randomBytes(30_000);
    writeFileSync(join(dir, name), bytes);
    return { bytes, hash: await node.quiet('add', '-q', join(dir, name)) };
  };
  const get = async (node, ...command) => {
    const out = join(tempDir(t), 'out');
    await node.quiet(...command, '-o', out);
    return readFileSync(out);
  };
  const resolve = (node, hash) => node.api('GET', `/resolve?what=${hash}&peers=true`);
  /** A search has a time limit, which a loaded machine can exceed; the result then says so. */
  const settled = (node, hash) => until('the search is complete', async () => {
    const result = await resolve(node, hash);
    return result.missing === undefined && result;
  });

  await t.test('a blob is found right after a miss, and its file by name', async () => {
    const [asker, holder] = await farPair();
    const { bytes, hash } = await add(holder, 'new.bin');
    await holder.remove(hash);
    assert.deepEqual((await settled(asker, hash)).matches[0].names, []);
    await holder.api('PUT', '/files/again.bin', { body: bytes });
    assert.deepEqual((await settled(asker, hash)).matches[0].names, ['again.bin']);
    await until('the entry has arrived', async () => (await asker.call('GET', '/api/v1/files/again.bin?format=entry')).status === 200);
    assert.deepEqual(await get(asker, 'get', 'again.bin'), bytes);
  });

  await t.test('the providers of a blob include an unlinked member', async () => {
    const [asker, holder] = await farPair();
    const { hash } = await add(holder, 'listed.bin');
    const { items } = await asker.api('GET', `/blobs/${hash}/providers?timeout=30`);
    assert.deepEqual(items.map(({ peer, size }) => [peer, size]), [[holder.id, 30_000]]);
    await until('providers resolves the name', async () =>
      (await asker.cli(['providers', '-q', 'listed.bin'])).out.trim() === holder.id);
  });

  await t.test('a transfer from a named member succeeds without a link', async () => {
    const [asker, holder] = await farPair();
    const { hash } = await add(holder, 'named.bin');
    await asker.fetch({ hash, peers: [holder.peer] });
  });

  await t.test('the entries and values of documents reach every member', { skip: lacking('sqlite3') }, async () => {
    const [writer, far] = await farPair();
    const value = randomBytes(30_000);
    await new FirnDoc(writer, 'metadata').put('plan', value);
    await Promise.all(nodes.map((node) => arrives(new FirnDoc(node, 'metadata'), 'plan', value)));

    const notes = await FirnDoc.create(writer, 'notes');
    await (await FirnDoc.join(far, await notes.share('write'), 'notes')).put('reply', value);
    await arrives(notes, 'reply', value);
  });

  await t.test('no member was taken for a non-member', async () => {
    for (const node of nodes)
      assert.deepEqual((await node.api('GET', '/audit')).items.filter(({ by }) => by === 'peer'), []);
  });

  await t.test('the access rule applies to the node that asks', async () => {
    const [asker, holder] = await farPair();
    const { hash } = await add(holder, 'guarded.bin');
    const allow = (peers) => holder.api('PUT', '/access', { json: { peers } });
    await allow(nodes.filter((node) => node !== asker).map(({ id }) => id));
    assert.deepEqual((await settled(asker, hash)).matches[0].names, []);
    await allow([asker.id]);
    assert.deepEqual((await settled(asker, hash)).matches[0].names, ['guarded.bin']);
    await allow('members');
  });

  await t.test('a VM reads the disk of an unlinked member', async () => {
    const [asker, holder] = await farPair();
    const bytes = randomBytes(100_000);
    await holder.addUnreplicatedImage('debian:1', bytes);
    await until('the catalogue has the image',
      async () => (await asker.call('GET', '/api/v1/images/debian/1')).status === 200);
    assert.deepEqual((await asker.call('GET', '/api/v1/images/debian/1/disk')).body, bytes);
    assert.match(await asker.quiet('providers', '-q', '--timeout', '30', 'debian:1'), new RegExp(holder.id));
  });

  await t.test('a replica on an unlinked member permits a deletion', async () => {
    const [first, second] = await farPair();
    const body = randomBytes(1000);
    const { hash } = await first.addUnreplicatedImage('alpine:1', body);
    await second.api('PUT', '/images/alpine/1', { body });
    const remove = async (node) => (await node.call('DELETE', `/api/v1/blobs/${hash}?force=true`)).status;
    await until('the other replica is confirmed', async () => await remove(first) === 204);
    assert.equal(await remove(second), 409);
  });

  await t.test('--node dials the member, and the idle connection is closed', async () => {
    const [entry, target] = await farPair();
    const FIRN_TOKEN = await entry.quiet('token', 'new', '-q', 'calls', '--scope', 'operator');
    const options = { url: entry.url(''), env: { FIRN_TOKEN } };
    const done = await firn(['--node', target.name, 'node', '-q'], options);
    assert.equal(done.out.trim(), target.id, done.err);
    const logs = await firn(['logs', '--all'], options);
    for (const { name } of nodes) assert.match(logs.out, new RegExp(`^${name} `, 'm'), logs.err);
    await farPair([entry]);
  });

  await t.test('a search names the member that it could not reach', async () => {
    const [asker, dead] = await farPair();
    const { hash } = await dead.addUnreplicatedImage('solo:1', 1000);
    await until('the catalogue names the holder', async () =>
      (await asker.api('GET', '/images/solo/1/placement').catch(() => ({}))).online === 1);
    await dead.kill9();
    await until('only the dead member is missing', async () => {
      const { missing } = await resolve(asker, 'ab'.repeat(32));
      return missing?.length === 1 && missing[0].id === dead.id && missing[0].reason === 'unreachable';
    });
    const { id } = await asker.api('POST', '/transfers', { json: { hash } });
    await asker.fails(['get', 'ab'.repeat(32), '-o', 'absent'], code.notFound,
      new RegExp(`The search is incomplete\\..*\\b${dead.name}\\b`), { cwd: dir });
    await until('the transfer of the image dials the offline holder', async () => {
      const { sources } = await asker.api('GET', `/transfers/${id}`);
      return sources.some(({ peer, state }) => peer === dead.id && state === 'connecting');
    });
  });
});
