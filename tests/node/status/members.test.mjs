// The state of members is the same in every command, route and metric.

import assert from 'node:assert/strict';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { lines, program } from '../lib/cli.mjs';
import { fakeNode } from '../lib/fake_node.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { onTerminal } from '../lib/terminal.mjs';
import { until } from '../lib/wait.mjs';

const pipe = async (node, args) => (await node.cli(args)).out;
const screenOf = async (url, args, columns = 120) =>
  (await onTerminal([program, '--url', url, ...args], { columns })).screen.replaceAll('\r', '');
const listOf = async (node) => (await node.api('GET', '/nodes')).items;
const entryOf = async (node, { id }) => (await listOf(node)).find((it) => it.id === id);
const presenceOf = ({ dir }) =>
  existsSync(join(dir, 'presence')) ? readFileSync(join(dir, 'presence'), 'utf8') : '';

async function bearerFor(node, scope) {
  const token = await node.newToken(scope, scope);
  return { headers: { authorization: `Bearer ${token}` } };
}

test('a cluster in which two members have no control link to each other', async (t) => {
  // The first and the last node dial nobody.
  const nodes = await Promise.all([0, 1, 2, 3, 4].map((i) => Firnd.start(t, {
    cluster: '', discovery: ['exchange'],
    args: [`--node.name=n${i}`, `--node.labels=my-rack=r${i}`, `--peers.reconnect=${i % 4 > 0}`],
  })));
  const [a, hub, , , far] = nodes;
  const code = await hub.quiet('cluster', 'new', '--reusable');
  const ephemeral = await hub.quiet('cluster', 'invite', '--ephemeral');
  for (const node of nodes.filter((it) => it !== hub)) {
    await node.quiet('cluster', 'join', node === far ? ephemeral : code);
    await hub.connect(node.peer);
  }
  const scraper = await bearerFor(a, 'metrics:read');
  const targets = async () =>
    (await a.call('GET', '/prometheus/targets', scraper)).body.map(({ labels }) => labels);

  await t.test('linked and unlinked members are described alike', async () => {
    const list = await until('all are known', async () => {
      const all = await listOf(a);
      return all.length === 5 && all.filter((it) => it.role === 'voter').length === 2 &&
        all.every((it) => it.state === 'online' && it.free_bytes && it.address &&
          it.labels['my-rack']) && all;
    });
    const { version } = await a.node();
    for (const [i, node] of nodes.entries()) {
      const it = list.find(({ id }) => id === node.id);
      assert.deepEqual([it.name, it.address, it.version, it.labels, it.connected, it.last_seen],
        [`n${i}`, node.p2p[0], version, { 'my-rack': `r${i}` }, true, null]);
    }
    assert.deepEqual(list.map((it) => it.role).sort(),
      ['ephemeral', 'leader', 'member', 'voter', 'voter']);
    assert.equal(await a.metric('firn_cluster_members{state="online"}'), 5);
    assert.equal(await a.metric('firn_cluster_voters{state="online"}'), 3);
    await until('all have reported', async () =>
      lines(await pipe(a, ['status', '--all', '--json'])).length === 5);
  });

  await t.test('a token for metrics scrapes every member, and can do nothing else', async () => {
    const all = await targets();
    assert.deepEqual(all.map((it) => `${it.instance} ${it.ephemeral}`).sort(),
      nodes.map((_, i) => `n${i} ${i === 4}`));
    for (const { __metrics_path__: path } of all) {
      const { status, body } = await a.call('GET', path, scraper);
      assert.equal(status, 200, JSON.stringify(body));
      assert.match(String(body), /^firn_cluster_members/m);
    }
    // The labels need node:read.
    const [{ labels }] = (await a.call('GET', '/prometheus/targets')).body;
    assert.deepEqual([all[0], labels].map((it) => it.__meta_firn_label_my_rack), [undefined, 'r0']);
    for (const path of ['metrics', 'api/v1/node']) {
      assert.equal((await a.call('GET', `/api/v1/nodes/${far.id}/${path}`, scraper)).status, 403);
    }
  });

  await t.test('a member that is drained has that state until it goes offline', async () => {
    await a.quiet('cluster', 'drain', far.id);
    await until('it is draining', async () => (await entryOf(a, far)).state === 'draining');
    assert.match(await pipe(a, ['status']), /^nodes +4 online, 1 draining$/m);
    assert.equal(await a.metric('firn_cluster_members{state="draining"}'), 1);
  });

  await t.test('a member that stops is offline everywhere', async () => {
    const { name } = await entryOf(a, far);
    await far.stop();
    await until('it is offline', async () => (await entryOf(a, far)).state === 'offline');
    const url = a.url('');
    const row = new RegExp(`^${name} +offline, last seen \\d+ (s|min) ago `, 'm');
    for (const args of [['nodes'], ['status', '--all'], ['cluster', 'ls']]) {
      assert.match(await screenOf(url, args), row);
    }
    assert.match(await pipe(a, ['status']), new RegExp(`^nodes +4 online, 1 offline: ${name}$`, 'm'));
    assert.match(await pipe(a, ['nodes']), new RegExp(`^${name} +${far.id}  no contact$`, 'm'));
    assert.match(await pipe(a, ['status', '--all']), new RegExp(`^${name}\\tsilent for `, 'm'));
    assert.match(await pipe(a, ['cluster', 'ls']), new RegExp(`^${name}\\t-\\t\\S+\\t${far.id}$`, 'm'));
    assert.equal(await a.metric('firn_cluster_members{state="offline"}'), 1);
    const { __metrics_path__: path } = (await targets()).find((it) => it.instance === name);
    assert.equal((await a.call('GET', path, scraper)).body.code, 'node_unreachable');
  });

  await t.test('its details survive a crash of the observer, and a damaged line', async () => {
    const before = await entryOf(a, far);
    await until('the time is saved', () =>
      presenceOf(a).includes(`${far.id}\t${Date.parse(before.last_seen)}\t`));
    await a.kill9();
    appendFileSync(join(a.dir, 'presence'), 'damaged\n');
    await a.restart({ samePort: true });
    const after = await entryOf(a, far);
    for (const field of ['name', 'state', 'last_seen', 'address', 'version', 'free_bytes']) {
      assert.equal(after[field], before[field], field);
    }
  });

  await t.test('a removed member disappears', async () => {
    await a.quiet('cluster', 'remove', far.id);
    for (const args of [['nodes'], ['status', '--all'], ['cluster', 'ls']]) {
      assert.doesNotMatch(await pipe(a, args), new RegExp(far.id));
    }
    assert.equal((await targets()).length, 4);
    for (const action of ['startDrain', 'removeMember']) {
      const { object } = await until(`${action} is in the audit log`, async () =>
        (await a.api('GET', `/audit?action=${action}`)).items[0]);
      assert.equal(object, 'n4');
    }
    const told = await until('another member has logged the removal', async () =>
      (await hub.api('GET', '/audit?action=removeMember')).items[0]);
    assert.equal(told.object, 'n4');
    await until('the file omits it', () => !presenceOf(a).includes(far.id));
  });
});

test('scrapes of a member that hangs do not use up the limit of other calls', async (t) => {
  const [a, b] = await Promise.all([0, 1].map(() =>
    Firnd.start(t, { cluster: 'scrapes', args: ['--node.name=twin'] })));
  await a.connect(b.peer);
  await until('both are listed', async () => (await listOf(a)).length === 2);
  const viewer = await bearerFor(a, 'viewer');
  const { body } = await a.call('GET', '/prometheus/targets', viewer);
  assert.deepEqual(body.map(({ labels }) => labels.instance),
    [a, b].map(({ id }) => `twin-${id.slice(0, 10)}`));

  b.freeze(true);
  const scrapes = Array.from({ length: 70 }, () =>
    a.call('GET', `/prometheus/metrics/${b.id}`, viewer));
  const first = await Promise.race(scrapes);
  const call = a.call('GET', `/api/v1/nodes/${b.id}/api/v1/node`, viewer);
  b.freeze(false);
  assert.equal(first.body.code, 'too_busy');
  assert.equal((await call).body.id, b.id);
  await Promise.all(scrapes);
});

test('status --all shows a dead node without a member list as offline', async (t) => {
  const [a, b] = await Promise.all([0, 1].map(() => Firnd.start(t, { cluster: 'dead' })));
  await a.connect(b.peer);
  const stateOf = async () =>
    lines(await pipe(a, ['status', '--all', '--json'])).find(({ id }) => id === b.id)?.state;
  await until('it is online', async () => await stateOf() === 'online');
  await b.stop();
  await until('it is offline', async () => await stateOf() === 'offline');
});

test('100 nodes fit a terminal, with the offline ones last', async (t) => {
  const items = Array.from({ length: 100 }, (_, i) => ({
    id: String(i).padStart(2, '0').repeat(32), name: `worker-${i}`, role: 'ephemeral',
    state: i % 10 === 0 ? 'offline' : 'online', connected: i % 10 !== 0,
    last_seen: i % 10 === 0 ? new Date(Date.now() - 3.5 * 3600_000).toISOString() : null,
    address: `192.0.2.${i}:8421`, version: '0.1.0', free_bytes: 2 ** 39,
    labels: { site: 'north\u001b[2J', rack: `r${i}` },
  }));
  const fake = await fakeNode(t, { 'GET /api/v1/nodes': { json: { items } } });
  for (const columns of [80, 100, 120]) {
    const rows = (await screenOf(fake.url, ['nodes'], columns)).trimEnd().split('\n');
    assert.equal(rows.pop(),
      '90 online, 10 offline: worker-0, worker-10, worker-20, worker-30 and 6 more');
    assert.ok(rows.every((row) => row.length <= columns && !row.includes('\u001b')), rows[1]);
    assert.match(rows[2], /^worker-2 +online +ephemeral +192\.0\.2\.2:8421 .*512 GiB +site=/);
    assert.match(rows[100], /^worker-90 +offline, (last seen )?3 h ago /);
  }
});
