// Shares, and that a node stays closed when it leaves its cluster.

import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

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
  await node.succeed(['access', 'anyone']);
  assert.match((await node.succeed(['ticket', hash])).err, /Anyone .* without a time limit/);

  await node.succeed(['access', 'members']);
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

test('a node that leaves its cluster serves only what it has shared', async (t) => {
  const [node, other] = await Promise.all([startFounder(t), start(t)]);
  const [hash, shared] = [await addFile(node), await addFile(node)];
  const stateOf = async (of) => (await of.api('GET', '/cluster')).state;
  const ruleOf = async (of) => (await of.api('GET', '/access')).peers;

  await t.test('it keeps its rule and its shares', async () => {
    await node.ticket(shared);
    assert.doesNotMatch((await node.succeed(['cluster', 'leave'])).err, /Warning/);
    assert.deepEqual([await canDownload(other, node, hash), await canDownload(other, node, shared)], [false, true]);
  });

  await t.test('--stay-closed changes nothing if there is no cluster to leave', async () => {
    await node.succeed(['access', 'anyone']);
    assert.equal((await node.call('DELETE', '/api/v1/cluster?stay_closed=true')).status, 404);
    assert.equal(await ruleOf(node), 'anyone');
  });

  await t.test('--stay-closed ends the rule anyone, also after kill -9', async () => {
    await node.api('POST', '/cluster');
    await node.succeed(['cluster', 'leave', '--stay-closed']);
    await node.killAndRestart();
    assert.deepEqual([await ruleOf(node), await canDownload(other, node, hash)], ['members', false]);
  });

  await t.test('the members of its next cluster are admitted', async () => {
    await node.api('POST', '/cluster');
    await untilLinked(node, await admit(node, other));
    assert.equal(await canDownload(other, node, hash), true);
  });

  await t.test('a removed node stays closed, also when it leaves', async (tt) => {
    const [kept, outsider] = await Promise.all([addFile(other), start(tt)]);
    await node.api('DELETE', `/cluster/members/${other.id}?force=true`);
    await until('the node knows of its removal', async () => await stateOf(other) === 'removed');
    assert.equal(await canDownload(outsider, other, kept), false);
    await other.succeed(['cluster', 'leave']);
    assert.equal(await canDownload(outsider, other, kept), false);
  });

  await t.test('an empty list of peers survives a restart', async () => {
    await node.api('PUT', '/access', { json: { peers: [] } });
    await node.stopAndRestart();
    assert.deepEqual(await ruleOf(node), []);
  });

  await t.test('the stored rule of --stay-closed in 0.9.0 overrides the setting', async (tt) => {
    const dir = tempDir(tt);
    writeFileSync(join(dir, 'access'), 'firn-access 1\npeers closed\n');
    assert.equal(await ruleOf(await startNode(tt, { dir, args: ['--access.peers=anyone'] })), 'members');
  });
});

test('with cluster.secret, doctor warns about the rule anyone', async (t) => {
  const [open, closed] = await Promise.all([{ FIRN_ACCESS_PEERS: 'anyone' }, {}]
    .map((env) => Firnd.start(t, { cluster: 'sesame', env })));
  const warns = async (node) => /access rule is anyone/.test((await node.cli(['doctor'])).out);
  assert.deepEqual([await warns(open), await warns(closed)], [true, false]);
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
