// These tests cover the client's output on a terminal: the short help, the dashboard's address in firn status,
// the short report of firn doctor, and cut cells.

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';

import { Client, code, lines, listedCommands } from '../lib/cli.mjs';
import { formCluster, startNode, untilLinked } from '../lib/cluster.mjs';
import { fakeNode } from '../lib/fake_node.mjs';
import { pathProxy } from '../lib/path_proxy.mjs';
import { tempDir } from '../lib/scope.mjs';

async function screenLines(client, args, options) {
  const { code: exit, screen } = await client.terminal(args, options);
  assert.equal(exit, code.ok, screen);
  return screen.trimEnd().split('\r\n');
}

const dashboardOf = async (client, ...args) =>
  (await screenLines(client, ['status', ...args])).find((line) => line.startsWith('dashboard'))?.split(/ +/)[1];

/** Start a node with a Unix socket and the TCP addresses `listen`. `owner` is a client at that socket. */
async function startWithSocket(t, listen, { args = [], ...options } = {}) {
  const socket = `unix:${join(tempDir(t), 'socket')}`;
  const node = await startNode(t, { ...options, args: [`--http.listen=${[...listen, socket]}`, ...args] });
  return { node, owner: new Client(socket) };
}

test('--help says what Firn is, on one screen', async () => {
  const shown = await screenLines(new Client(''), ['--help']);
  const text = shown.join('\n');
  assert.ok(shown.length <= 24 && shown.every((line) => line.length < 80), text);
  assert.match(text, /^Firn distributes files/m);
  assert.match(text, /--url /);
  assert.deepEqual(['add', 'docs', 'peers'].filter((name) => !listedCommands(text).includes(name)), []);
});

test('status gives the address of the dashboard', async (t) => {
  const { node, owner } = await startWithSocket(t, ['127.0.0.1:0'], { name: 'atlas', args: ['--http.allowed_hosts=127.0.0.1'] });
  const address = `http://${node.http}/`;

  await t.test('over TCP and the Unix socket, but not in a pipe or with -q', async () => {
    assert.equal(await dashboardOf(node), address);
    assert.equal(await dashboardOf(owner), address);
    assert.equal(await dashboardOf(node, '-q'), undefined);
    assert.doesNotMatch(await node.output(['status']), /dashboard/);
  });

  await t.test('behind a proxy, without the credentials of the URL', async (tt) => {
    const url = await pathProxy(tt, node, '/firn/', (request) => { delete request.headers.authorization; });
    assert.equal(await dashboardOf(new Client(`${url.replace('//', '//me:secret@')}api/v1`)), url);
  });

  await t.test('of another member, through this node', async (tt) => {
    const birch = await startNode(tt, { name: 'birch' });
    await formCluster([node, birch]);
    await untilLinked(node, birch);
    assert.equal(await dashboardOf(owner, '--node', 'birch'), `${address}?node=birch`);
  });

  await t.test('as a loopback address for a wildcard, with TLS if the listener uses it', async (tt) => {
    const first = await startNode(tt);
    await first.newToken('job', 'node:read'); // a node without any login refuses to open a wildcard with TLS
    await first.stop();
    for (const [isInsecure, scheme] of [[false, 'https'], [true, 'http']]) {
      const open = await startWithSocket(tt, ['0.0.0.0:0'], { dir: first.dir, args: [`--http.insecure=${isInsecure}`] });
      assert.equal(await dashboardOf(open.owner), `${scheme}://127.0.0.1:${open.node.http.split(':')[1]}/`);
      await open.node.stop();
    }
  });

  await t.test('unless the node has only a Unix socket', async (tt) => {
    assert.equal(await dashboardOf((await startWithSocket(tt, [])).owner), undefined);
  });
});

test('audit shortens the id of a peer and marks what it cuts, but not in a pipe', async (t) => {
  const [id, target] = ['ab'.repeat(32), 'x'.repeat(80)];
  const items = [{ id: 1, time: '2026-12-31T09:30:41Z', by: 'peer', name: id, action: 'readDocument', target, status: 403 }];
  const fake = await fakeNode(t, { 'GET /api/v1/audit': { json: { items, next: null } } });
  const [, row] = await screenLines(fake, ['audit'], { env: { LC_ALL: 'C.UTF-8' } });
  assert.match(row, / ababababab… +403 +readDocument x+…$/);
  assert.equal(row.length, 80);
  assert.deepEqual((await fake.output(['audit'])).split('\t').slice(1), [id, '', '403', `readDocument ${target}`]);
});

test('doctor counts the passed checks, and lists them with --verbose or in a pipe', async (t) => {
  const node = await startNode(t);
  const passed = (shown) => shown.filter((line) => line.startsWith('ok ')).length;
  const exceptions = (shown) => shown.flatMap((line) => line.match(/^(note|warn|fail) +\S+/)?.[0] ?? []);
  const short = await screenLines(node, ['doctor']);
  const verbose = await screenLines(node, ['doctor', '--verbose']);

  assert.equal(passed(short), 0);
  assert.ok(passed(verbose) > 10 && exceptions(verbose).length > 0, verbose.join('\n'));
  assert.deepEqual(exceptions(short), exceptions(verbose));
  assert.match(short.at(-2), new RegExp(`^${passed(verbose)} ok, .*; --verbose lists all checks$`));
  assert.doesNotMatch(verbose.at(-2), /--verbose/);
  assert.equal(passed((await node.output(['doctor'])).split('\n')), passed(verbose));
  assert.equal(lines((await screenLines(node, ['doctor', '--json'])).join('\n')).filter((it) => it.verdict === 'ok').length,
    passed(verbose));
});
