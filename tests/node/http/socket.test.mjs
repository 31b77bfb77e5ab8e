// The Unix socket: a client that can open it has full access.

import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { existsSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { once } from 'node:events';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

import { firn } from '../lib/cli.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { tempDir } from '../lib/scope.mjs';

/** Starts a node that listens on a TCP address and on a socket in a private directory. */
async function open(t) {
  const socket = join(tempDir(t), 'firn.sock');
  const node = await Firnd.start(t, { args: [`--http.listen=127.0.0.1:0,unix:${socket}`] });
  return { node, socket };
}

/** In a container, the user may have no entry in /etc/passwd. */
function userName() {
  try {
    return userInfo().username;
  } catch {
    return `uid ${process.getuid()}`;
  }
}

test('curl and firn use the socket, and the audit log names the user', async (t) => {
  const { node, socket } = await open(t);
  assert.equal(statSync(socket).mode & 0o777, 0o660);
  const curl = (...args) => execFileSync('curl', ['-sS', '--unix-socket', socket, ...args]);
  assert.equal(JSON.parse(curl('http://localhost/api/v1/node')).http_socket, socket);
  curl('-X', 'PUT', '--data-binary', 'x', 'http://firn/api/v1/docs/cluster-config/entries/a');
  assert.equal((await firn(['docs', 'get', 'cluster-config', 'a'], { url: `unix:${socket}` })).out,
    'x');
  const { items: [line] } = await node.api('GET', '/audit');
  assert.deepEqual([line.by, line.address, line.name], ['local', 'unix', userName()]);
  await node.stop();
  assert.ok(!existsSync(socket));
  const { code, err } = await firn(['node'], { url: `unix:${socket}` });
  assert.equal(code, 3);
  assert.match(err, /no node answers at unix:/);
});

test('a stale socket is replaced, but a socket in use is not', async (t) => {
  const { node, socket } = await open(t);
  const url = `unix:${socket}`;
  await node.kill9();
  assert.ok(existsSync(socket));
  await node.restart();
  assert.match((await firn(['node'], { url })).out, new RegExp(node.id));

  const other = await Firnd.start(t, { args: [`--http.listen=127.0.0.1:0,${url}`] });
  assert.match((await other.node()).http_not_bound[0], /another program is listening/);
  await other.stop();
  assert.match((await firn(['node'], { url })).out, new RegExp(node.id));
});

// The script mounts a private /run and starts a node there. It hides the data directory of a node
// that may be installed on this machine.
const SCRIPT = `
  mount -t tmpfs tmpfs /run && mkdir /run/firn || exit 77
  [ ! -d /var/lib/firn ] || mount -t tmpfs tmpfs /var/lib/firn || exit 77
  RUNTIME_DIRECTORY=/run/firn "$FIRND" --data_dir="$1" --p2p.enabled=false --print-ready \\
    --http.threads=1 >/run/ready 2>/run/log &
  until [ -s /run/ready ]; do kill -0 $! || { cat /run/log; exit 1; }; sleep 0.05; done
`;

// Outside a namespace, the default port may belong to an installed node.
const skip = process.env.NO_NAMESPACE;

/** Runs shell commands after SCRIPT. Returns their output, or null if the test was skipped. */
async function runBesideNode(t, commands, env = {}) {
  const { FIRND, FIRN, PATH } = process.env;
  const how = process.getuid() === 0 ? '-m' : '-rm';
  const child = spawn('unshare', [how, 'sh', '-c', `${SCRIPT} ${commands}; kill $!; wait $!`, 'sh', tempDir(t)],
    { env: { FIRND, FIRN, PATH, ...env }, stdio: ['ignore', 'pipe', 'inherit'] });
  const out = child.stdout.toArray();
  const [code] = await once(child, 'close');
  if (code !== 77) return Buffer.concat(await out).toString();
  t.skip('no folder /run of its own');
  return null;
}

/** Runs `firn node` without a URL while the default TCP address refuses every login. */
async function assertUsesSocket(t, env = {}) {
  const server = createServer((request, answer) => answer.writeHead(401).end());
  server.listen(8420, '127.0.0.1');
  t.after(() => new Promise((resolve) => server.close(resolve)));
  await once(server, 'listening');
  const out = await runBesideNode(t, '"$FIRN" node --json', env);
  if (out !== null) assert.equal(JSON.parse(out).http_socket, '/run/firn/firn.sock');
}

test('without a URL, doctor reports a suspended node', { skip }, async (t) => {
  const out = await runBesideNode(t,
    'kill -STOP $!; timeout 90 "$FIRN" doctor --data-dir "$1" 2>/dev/null; echo "exit $?"; kill -CONT $!');
  if (out === null) return;
  assert.match(out, /^fail +node .* stopped responding\n.*suspended or stuck.*\n[^]*exit 1\n$/);
  assert.doesNotMatch(out, /not at this URL|cannot be bound/);
});

test('without a URL, firn uses the socket if the TCP address requires a login', { skip }, async (t) => {
  await assertUsesSocket(t);
});

test('the owner token of an earlier node does not keep firn from using the socket', { skip }, async (t) => {
  const HOME = tempDir(t);
  const dir = join(HOME, '.local/share/firn');
  mkdirSync(dir, { recursive: true });
  writeFileSync(join(dir, 'owner'), `firn-owner 1\nfirn_${'a'.repeat(43)}\n127.0.0.1:8420\n`);
  await assertUsesSocket(t, { HOME });
});
