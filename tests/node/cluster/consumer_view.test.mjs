// A consumer keeps no state of other consumers, but its clients must not notice that.

import assert from 'node:assert/strict';
import { test } from 'node:test';

import { admit, clusterOf, formCluster, startNodes, untilLinked } from '../lib/cluster.mjs';
import { configHelpers, report } from '../lib/configs.mjs';
import { sseEvents } from '../lib/sse.mjs';
import { STEP_MS, until } from '../lib/wait.mjs';

/** Starts a full member, and a consumer for each name. */
async function startFleet(t, names, args = []) {
  const [member, ...consumers] = await startNodes(t, ['member', ...names], { discovery: ['exchange'], args });
  await formCluster([member]);
  for (const node of consumers) await admit(member, node, '--consumer');
  return [member, ...consumers];
}

/** Opens an event stream. The returned function reads it up to the next event with the given fields. */
async function listen(t, node, types) {
  const response = await fetch(node.url(`/api/v1/events?types=${types}`),
    { headers: { accept: 'text/event-stream' }, signal: AbortSignal.timeout(STEP_MS) });
  const events = sseEvents(response.body);
  t.after(() => events.return());
  return async (fields) => {
    for (;;) {
      const { data } = (await events.next()).value;
      if (Object.entries(fields).every(([name, value]) => data[name] === value)) return;
    }
  };
}

const entryOf = async (node, other) => (await clusterOf(node)).members.find(({ id }) => id === other.id);

test('the clients of a consumer see another consumer', async (t) => {
  const [member, a, b] = await startFleet(t, ['a', 'b']);
  const hashes = [(await b.addBytes(Buffer.from('one'))).hash, (await b.addBytes(Buffer.from('two'))).hash];
  const cacheOfB = async () => (await a.api('GET', '/cache')).nodes.find(({ id }) => id === b.id).cache;
  await until('the neighbour has published its record', cacheOfB);

  /** Each case starts on a node that no client has queried. */
  const afterRestart = (name, run) => t.test(name, async (scope) => {
    await a.stopAndRestart();
    await until('the consumer reaches the member', () => member.isLinkedTo(a.id));
    await run(scope);
  });

  await afterRestart('cluster ls prints it as connected, without dialling it', async () => {
    assert.match(await a.output(['cluster', 'ls']), /^b\tconnected\t/m);
    assert.equal((await entryOf(a, b)).linked, false);
  });

  await afterRestart('the cache statistics include it', async () => assert.ok(await cacheOfB()));

  await afterRestart('it responds to a ping', async () => {
    assert.equal((await a.api('POST', `/peers/${b.id}/ping`)).received, 1);
  });

  await afterRestart('it is a connected peer', async () => {
    assert.match(await a.output(['peers']), /^b\t\w+\tconnected\t/m);
  });

  await afterRestart('it is a provider of its blobs', async () => {
    const { items } = await a.api('GET', `/providers?hashes=${hashes}`);
    assert.deepEqual(items.map(({ peers }) => peers), [[b.id], [b.id]]);
  });

  await afterRestart('each success of its follower is an event', async (scope) => {
    const release = async (revision) => {
      const { hash } = await configHelpers(t).put(member, 'app', { a: `${revision}` });
      await until('the consumer has the revision',
        async () => (await b.call('GET', '/api/v1/configs/app')).body.revision === revision);
      await report(b, 'app', { path: '/app', revision, hash, stages: true, health: 'none' });
    };
    // Only the first success of a follower changes a key.
    for (const revision of [1, 2]) await release(revision);
    await until('the report has arrived',
      async () => (await a.api('GET', '/configs/app/followers')).items[0]?.revision === 2);
    const expectEvent = await listen(scope, a, 'config');
    for (const revision of [3, 4]) {
      await release(revision);
      await expectEvent({ news: 'applied', node: b.id, revision });
    }
  });

  await afterRestart('its stop and its return are events', async (scope) => {
    const expectEvent = await listen(scope, a, 'peer');
    await expectEvent({ id: b.id, state: 'connected' });
    await b.stop();
    await expectEvent({ id: b.id, state: 'disconnected' });
    await until('the neighbour is listed as absent', async () => /^b\t-\t/m.test(await a.output(['cluster', 'ls'])));
    assert.equal((await a.call('POST', '/api/v1/peers/b/ping')).body.code, 'peer_not_connected');
    assert.match((await a.cli(['ping', 'b'])).err, /The member b is offline/);
    await b.restart({ samePort: true });
    await expectEvent({ id: b.id, state: 'connected' });
  });
});

test('every node announces a success that directly follows the start of a follower', async (t) => {
  const [member, a, b] = await startFleet(t, ['a', 'b']);
  const { hash } = await configHelpers(t).put(member, 'app', { a: '1' });
  for (const node of [a, b]) await until('the revision has arrived', async () => (await node.call('GET', '/api/v1/configs/app')).status === 200);
  const follower = (path) => ({ path, stages: true, health: 'none' });
  const succeed = (path) => report(b, 'app', { ...follower(path), revision: 1, hash });
  const paths = ['/1', '/2', '/3', '/4', '/5'];

  /** Records the events of each node. The returned function waits for a failure, and counts the successes before it. */
  async function record(path) {
    const cursors = await Promise.all([member, a, b].map(async (node) => [node, (await node.api('GET', '/events?wait=0')).next]));
    await listen(t, a, 'config'); // a consumer polls the reports only for a client
    return async () => {
      await until('all reports have arrived', async () => (await a.api('GET', '/configs/app/followers')).items
        .filter((it) => it.revision === 1 && it.health === 'none').length === paths.length);
      await report(b, 'app', { ...follower(path), failed_revision: 1, error: 'the end of the recording' });
      return Promise.all(cursors.map(([node, since]) => until('the failure is announced', async () => {
        const news = (await node.api('GET', `/events?types=config&wait=0&since=${since}`)).events.map(({ data }) => data.news);
        return news.includes('failed') && { applied: news.filter((it) => it === 'applied').length };
      })));
    };
  }

  const finish = await record('/end');
  for (const path of paths) {
    await report(b, 'app', follower(path));
    await succeed(path);
  }
  assert.deepEqual(await finish(), Array(3).fill({ applied: paths.length }));

  await t.test('a restart of its node is no success', async () => {
    await b.stopAndRestart();
    await until('the consumer has its keys', async () => (await clusterOf(b)).keys.state === 'ready');
    const finishAgain = await record('/second-end');
    for (const path of paths) await succeed(path);
    assert.deepEqual(await finishAgain(), Array(3).fill({ applied: 0 }));
  });
});

test('messages name what the user knows', async (t) => {
  const [member, a] = await startFleet(t, ['a']);
  const shown = async (node, ...args) => (await node.terminal(args, { columns: 160 })).screen;
  const findings = async (node, wanted) => (await node.api('GET', '/findings')).items.filter(({ code }) => code === wanted);

  await t.test('a refused doctor points to a full member', async () => {
    assert.match(await shown(a, '--node', 'member', 'doctor'), /on a member that is not a consumer/);
  });

  await t.test('the documents from before the join are explained', async () => {
    assert.match(await shown(a, 'docs', 'ls'), /node-state-\w{10} [^]*before this node joined/);
  });

  await t.test('the transfer of a revision has the name of its configuration', async () => {
    await configHelpers(t).put(member, 'app', { x: '1' });
    await until('the consumer reads the revision', async () => (await a.call('GET', '/api/v1/configs/app/content')).status === 200);
    assert.match(await shown(a, 'transfers'), / app\s/);
  });

  await t.test('the read of an unknown hash is not a failed task', async () => {
    const hash = 'ab'.repeat(32);
    assert.equal((await a.call('GET', `/api/v1/blobs/${hash}?fetch=peers`)).status, 404);
    assert.equal((await a.api('GET', '/transfers')).items.find((it) => it.hash === hash).state, 'failed');
    assert.deepEqual((await findings(a, 'task_failed')).filter(({ subject }) => subject === 'transfers'), []);
  });
});

test('in a cluster above peers.max_links, a consumer dials only the node that it pings', async (t) => {
  const [, a, ...others] = await startFleet(t, [...'abcde'], ['--peers.max_links=4']);
  for (const other of others) await until('the neighbour is online', async () => (await entryOf(a, other))?.connected);
  await until('the address has arrived', () => a.peerNamed(others.at(-1).id));
  await a.succeed(['ping', 'e', '-c', '2']);
  const linked = (await clusterOf(a)).members.filter((it) => it.linked).map(({ name }) => name);
  assert.deepEqual(linked.sort(), ['e', 'member']);
});

test('a failed peer no longer counts as unreachable once it is a consumer, which is not dialled again', async (t) => {
  const [member, host] = await startFleet(t, ['host'], ['--peers.ping_interval=500ms', '--peers.dead_after=4s']);
  const [other] = await startNodes(t, ['other'], { discovery: ['exchange'] });
  const reports = async () => (await host.api('GET', '/findings')).items.some(({ code }) => code === 'peers_unreachable');
  await untilLinked(host, await admit(member, other));
  await other.kill9();
  await until('the full member is unreachable', reports);
  await member.succeed(['cluster', 'demote', '--yes', other.id]);
  await until('the failed peer causes no finding',
    async () => await host.metric('firn_peers{state="failed"}') === 1 && !await reports());
});
