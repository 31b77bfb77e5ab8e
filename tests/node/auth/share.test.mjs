// Shares, and what a node opens when it leaves its cluster.

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

import { code } from '../lib/cli.mjs';
import { admit, startNode, untilLinked } from '../lib/cluster.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { setPassword } from '../lib/login.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const start = (t, args) => startNode(t, { args });

async function startFounder(t, args) {
  const node = await start(t, args);
  await node.api('POST', '/cluster');
  return node;
}

let files = 0;
const addFile = async (node) => (await node.addBytes(Buffer.from(`file ${files++}`))).hash;

async function canDownload(node, source, hash) {
  const isDone = await node.canFetch(source, hash);
  if (isDone) await node.remove(hash, { force: true });
  return isDone;
}

/** Without a cluster, the link makes `node` a neighbour, as on a local network. */
async function canNeighbourDownload(node, source, hash) {
  await node.connect(source.peer);
  await until('the nodes are linked', () => source.isLinkedTo(node.id));
  return canDownload(node, source, hash);
}

const sharesOf = async (node) => (await node.api('GET', '/access')).tickets;
const auditedTickets = async (node) => (await node.api('GET', '/audit?action=getBlobTicket')).items;

test('only the write scope opens a share', async (t) => {
  const [a, b, limited, outsider] = await Promise.all([startFounder(t), start(t),
    start(t, ['--access.calls=viewer']), start(t)]);
  await untilLinked(a, await admit(a, b));
  await untilLinked(a, await admit(a, limited));
  const [own, remote, guarded] = await Promise.all([a, b, limited].map(addFile));
  const tokens = {};
  for (const name of ['viewer', 'operator', 'admin'])
    tokens[name] = await a.newToken(name, name);
  await setPassword(a);
  const as = (role) => ({ headers: { authorization: `Bearer ${tokens[role]}` } });
  const state = async () => ({
    shares: (await a.api('GET', '/access', as('admin'))).tickets,
    audit: (await a.api('GET', '/audit?action=getBlobTicket', as('admin'))).items,
  });
  const path = `/blobs/${own}/ticket`;
  const assertClosed = ({ ticket, ...share }) => {
    assert.match(ticket, /^blob/);
    assert.deepEqual(share, { opened: false, readers: 'members', expires: null });
  };

  await t.test('a viewer, open=false, HEAD and a cookie alone open nothing', async () => {
    assertClosed(await a.api('GET', `${path}?expires=315360000&open=true`, as('viewer')));
    assertClosed(await a.api('GET', `${path}?open=false`, as('admin')));
    await a.api('HEAD', path, as('admin'));
    const login = await a.call('POST', '/api/v1/session', { json: { password: 'correct horse' } });
    const cookie = login.headers.get('set-cookie').split(';')[0];
    assertClosed(await a.api('GET', path, { headers: { cookie } }));
    const { out, err } = await a.succeed(['ticket', own], { env: { FIRN_TOKEN: tokens.viewer } });
    assert.match(out, /^blob\w+\n$/);
    assert.match(err, /grants no access: only members.*\n.*blobs:write/);
    assert.deepEqual(await state(), { shares: [], audit: [] });
    assert.equal(await canDownload(outsider, a, own), false);
  });

  await t.test('an operator opens it, and the audit log names the token', async () => {
    const share = await a.api('GET', `${path}?expires=600`, as('operator'));
    const { shares, audit } = await state();
    assert.deepEqual([share.opened, share.readers, share.expires], [true, 'ticket', shares[0].expires]);
    assert.deepEqual(audit.map((line) => [line.name, line.target]),
      [['operator', `/api/v1${path}?expires=600`]]);
    assert.equal(await canDownload(outsider, a, own), true);
  });

  await t.test('a viewer sees that share, and cannot extend it', async () => {
    const before = await state();
    const share = await a.api('GET', `${path}?expires=315360000`, as('viewer'));
    assert.deepEqual([share.opened, share.expires], [false, before.shares[0].expires]);
    assert.deepEqual(await state(), before);
  });

  await t.test('a forwarded call needs the scope, and access.calls must allow it', async () => {
    const forward = (node, hash, role) =>
      a.api('GET', `/nodes/${node.id}/api/v1/blobs/${hash}/ticket`, as(role));
    assertClosed(await forward(b, remote, 'viewer'));
    assertClosed(await forward(limited, guarded, 'admin'));
    assert.deepEqual([await sharesOf(b), await sharesOf(limited)], [[], []]);
    assert.equal((await forward(b, remote, 'operator')).opened, true);
    assert.deepEqual((await auditedTickets(b)).map((line) => line.name), ['operator']);
  });
});

test('send, ticket and docs share say who can download, and how to revoke it', async (t) => {
  const [node, outsider] = await Promise.all([start(t), start(t)]);
  const cwd = tempDir(t);
  writeFileSync(join(cwd, 'report.txt'), 'figures');
  const hash = await addFile(node);
  assert.match((await node.succeed(['ticket', hash])).err, /Anyone .* without a time limit/);

  await node.api('POST', '/cluster');
  await node.succeed(['docs', 'new', 'notes']);
  for (const [args, line] of [[['send', 'report.txt'], /^firn get blob\w+\n$/],
    [['ticket', hash], /^blob\w+\n$/], [['docs', 'share', 'notes'], /^doc\w+\n$/]]) {
    const { out, err } = await node.succeed(args, { cwd });
    const [share] = await sharesOf(node);
    assert.match(out, line);
    assert.ok(err.includes(`until ${share.expires.slice(0, 16).replace('T', ' ')} UTC`), err);
    await node.succeed(/firn (shares .*)/.exec(err)[1].split(' '));
    assert.deepEqual(await sharesOf(node), []);
  }
  assert.equal(await canDownload(outsider, node, hash), false);
  assert.equal((await node.succeed(['ticket', hash, '-q'])).err, '');
});

test('deleting a document revokes its share, and no other', async (t) => {
  const node = await startFounder(t);
  for (const name of ['kept', 'notes']) {
    await node.succeed(['docs', 'new', name]);
    await node.succeed(['docs', 'share', name]);
  }
  await node.succeed(['docs', 'rm', '--forget', 'notes']);
  await node.stop();
  await node.restart();
  assert.deepEqual((await node.api('GET', '/shares')).items.map(({ name }) => name), ['kept']);
});

test('cluster leave warns that the node opens, or keeps it closed', async (t) => {
  const [node, neighbour] = await Promise.all([startFounder(t), start(t)]);
  const hash = await addFile(node);
  const stateOf = async (of) => (await of.api('GET', '/cluster')).state;
  const leaveOnTerminal = (args, input) =>
    node.terminal(args, { input });

  await t.test('asks on a terminal, unless --yes is given', async () => {
    const refused = await leaveOnTerminal(['cluster', 'leave'], 'n\n');
    assert.match(refused.screen, /any node on the local network[^]*--stay-closed[^]*\[y\/N\]/);
    assert.deepEqual([refused.code, await stateOf(node)], [code.cancelled, 'member']);
    for (const [args, input] of [[['cluster', 'leave'], 'y\n'], [['cluster', 'leave', '--yes']]]) {
      assert.equal((await leaveOnTerminal(args, input)).code, 0);
      assert.equal(await stateOf(node), 'none');
      await node.api('POST', '/cluster');
    }
  });

  await t.test('warns in a script, also with --quiet, and in the log', async () => {
    const { out, err } = await node.succeed(['cluster', 'leave', '-q']);
    assert.equal(out, '');
    assert.match(err, /^Warning: any node on the local network/);
    await until('the log warns', () => /has left its cluster, so any node/.test(node.log));
    assert.equal(await canNeighbourDownload(neighbour, node, hash), true);
  });

  await t.test('--stay-closed changes nothing if there is no cluster to leave', async () => {
    assert.equal((await node.call('DELETE', '/api/v1/cluster?stay_closed=true')).status, 404);
    assert.equal((await node.api('GET', '/access')).peers, 'anyone');
  });

  await t.test('--stay-closed refuses neighbours, also after kill -9', async () => {
    await node.api('POST', '/cluster');
    assert.doesNotMatch((await node.succeed(['cluster', 'leave', '--stay-closed'])).err, /Warning/);
    await node.killAndRestart();
    assert.equal(await canNeighbourDownload(neighbour, node, hash), false);
    await node.api('PUT', '/tags/plan', { json: { hash } });
    const search = async () => (await neighbour.api('GET', '/resolve?what=plan&peers=true')).matches.length;
    assert.equal(await search(), 0);
    await node.ticket(hash);
    assert.equal(await search(), 1);
    assert.equal(await canDownload(neighbour, node, hash), true);
    await node.succeed(['access', '--withdraw', hash]);
  });

  await t.test('the members of its next cluster are admitted', async () => {
    await node.api('POST', '/cluster');
    await untilLinked(node, await admit(node, neighbour));
    assert.equal(await canDownload(neighbour, node, hash), true);
  });

  await t.test('a removed node stays closed, and warns when it leaves', async (tt) => {
    const [kept, outsider] = await Promise.all([addFile(neighbour), start(tt)]);
    await node.api('DELETE', `/cluster/members/${neighbour.id}`);
    await until('the node knows of its removal', async () => await stateOf(neighbour) === 'removed');
    assert.equal(await canDownload(outsider, neighbour, kept), false);
    assert.match((await neighbour.succeed(['cluster', 'leave'])).err, /^Warning/);
  });

  await t.test('a node that stays closed leaves again without a warning', async () => {
    assert.match((await node.succeed(['cluster', 'leave'])).err, /stay closed/);
    assert.deepEqual((await node.api('GET', '/access')).peers, []);
  });

  await t.test('an empty list of peers survives a restart', async () => {
    await node.api('PUT', '/access', { json: { peers: [] } });
    await node.stopAndRestart();
    assert.deepEqual((await node.api('GET', '/access')).peers, []);
  });
});

test('with cluster.secret, doctor warns unless the rule of docker/ is set', async (t) => {
  const read = (name) => readFileSync(new URL(`../../../docker/${name}`, import.meta.url), 'utf8');
  const [, rule] = /FIRN_ACCESS_PEERS: (\w+)/.exec(read('compose.yaml'));
  assert.ok(read('kubernetes.yaml').includes(`{name: FIRN_ACCESS_PEERS, value: ${rule}}`));
  const [open, closed, outsider] = await Promise.all([Firnd.start(t, { cluster: 'sesame' }),
    Firnd.start(t, { cluster: 'sesame', env: { FIRN_ACCESS_PEERS: rule } }), start(t)]);
  const warns = async (node) =>
    /cluster.secret does not protect/.test((await node.cli(['doctor'])).out);
  assert.deepEqual([await warns(open), await warns(closed)], [true, false]);
  const hash = await addFile(closed);
  assert.equal(await canDownload(outsider, closed, hash), false);
  assert.equal(await canNeighbourDownload(open, closed, hash), true);
});

test('access.peers still applies after a share', async (t) => {
  const [first, second] = await Promise.all([start(t), start(t)]);
  const config = join(await tempDir(t), 'firn.yaml');
  const admitOnly = (peer) => writeFileSync(config, `access:\n  peers: ["${peer.id}"]\n`);
  admitOnly(first);
  const node = await start(t, [`--config=${config}`]);
  const [shared, hash] = [await addFile(node), await addFile(node)];
  await node.ticket(shared);
  await node.stop();
  admitOnly(second);
  await node.restart();
  assert.equal(await canDownload(second, node, hash), true);
  assert.equal(await canDownload(first, node, hash), false);
  assert.equal(await canDownload(first, node, shared), true);
  const { items } = await node.api('GET', '/audit?refused=true');
  assert.deepEqual(items.map((item) => [item.name, item.target]), [[first.id, hash]]);

  await node.api('PUT', '/access', { json: { peers: 'anyone' } });
  await node.stopAndRestart();
  await until('the log names the ignored setting', () => /access.peers is ignored/.test(node.log));
});

test('entering a cluster warns if the rule stays open', async (t) => {
  const [founder, node] = await Promise.all([start(t, ['--access.peers=anyone']), start(t)]);
  assert.match((await founder.succeed(['cluster', 'new'])).err, /non-members can still/);
  const invitation = await founder.api('POST', '/cluster/invitations');
  assert.doesNotMatch((await node.succeed(['cluster', 'join', invitation.code])).err, /Warning/);
});
