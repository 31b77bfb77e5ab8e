// The transport through iroh relays: stock iroh, TLS, proxies, the token, and a malicious server.
// unit/relay/iroh tests the timeouts and forged ids.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import http from 'node:http';
import net from 'node:net';
import { pipeline } from 'node:stream';
import { test } from 'node:test';

import { sha256, writeRandom } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { lacking } from '../lib/installed.mjs';
import { Internet } from '../lib/internet.mjs';
import { IrohFiles } from '../lib/iroh.mjs';
import { IrohRelay } from '../lib/iroh_relay.mjs';
import { cat, readBlobTicket, writeBlobTicket } from '../lib/iroh_wire.mjs';
import { netnsMissing } from '../lib/netns.mjs';
import { tempDir } from '../lib/scope.mjs';
import { until } from '../lib/wait.mjs';

const NO_PROXY = Object.fromEntries(['http_proxy', 'https_proxy', 'all_proxy', 'no_proxy']
  .flatMap((name) => [[name, ''], [name.toUpperCase(), '']]));

const startNode = (t, url, { env, args = [], ...more } = {}) =>
  Firnd.start(t, { env: { ...NO_PROXY, ...env }, args: [`--relay.iroh=${url}`, ...args], ...more });

/** The ticket of a new blob, which names only this relay. */
async function relayedTicket(node, relay) {
  const { hash } = await node.addBytes(randomBytes(10_000));
  return writeBlobTicket({ ...readBlobTicket(await node.ticket(hash)), relay, addresses: [] });
}

/** An HTTP server on loopback that passes the sockets of `event` to `handler`. Returns its URL. */
async function serveSockets(t, event, handler) {
  const server = http.createServer().on(event, (request, socket) => {
    handler(request, socket.on('error', () => {}).unref());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => { server.close(); });
  return `http://127.0.0.1:${server.address().port}`;
}

/** A proxy that connects every request to `relay`, whatever host it names. */
async function startProxy(t, relay) {
  const targets = [];
  const url = await serveSockets(t, 'connect', (request, socket) => {
    targets.push(request.url);
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    pipeline(socket, net.connect(new URL(relay.tlsUrl).port, '127.0.0.1'), socket, () => {});
  });
  return { url, targets };
}

test('without UDP, Firn and stock iroh 1.x exchange files across restarts of the relay',
  { skip: netnsMissing({ nft: true }) || lacking('openssl', 'b3sum') }, async (t) => {
    const internet = await Internet.create(t);
    const relay = await IrohRelay.start(t, internet.servers);
    const stock = await IrohFiles.start(t, { ns: await internet.host('a'), relay: relay.url });
    const node = await startNode(t, relay.tlsUrl, { ns: await internet.host('b', { udp: false }), env: relay.env });
    const dir = tempDir(t);
    const file = writeRandom(`${dir}/file`, 400_000);
    await relay.untilLoggedIn(node, stock);

    await relay.cutAfter(100_000);
    const ticket = await stock.share([file], { relay: relay.tlsUrl });
    await node.fetch({ ticket });

    await relay.stop();
    await relay.resume();
    await relay.untilLoggedIn(node, stock);
    await relay.cutAfter(100_000);
    const back = await node.ticket(readBlobTicket(ticket).hash, { sequence: true });
    assert.deepEqual(await stock.get(back, `${dir}/out`, { relay: relay.url }), { isRelayed: true });
    assert.equal(await sha256(`${dir}/out/file`), await sha256(file));
    const { cuts, violations } = await relay.stats();
    assert.deepEqual({ cuts, violations }, { cuts: 2, violations: [] });
  });

test('only the home relay receives the token, and may have a local address', { skip: lacking('openssl', 'b3sum') }, async (t) => {
  const home = await IrohRelay.start(t, { token: 'right-token', version: 'iroh-relay-v1' });
  const other = await IrohRelay.start(t, { names: 'DNS:relay.test,IP:127.0.0.1' });
  const proxy = await startProxy(t, other);
  const tokenFile = `${tempDir(t)}/token`;
  writeFileSync(tokenFile, 'old-token\n');
  const sender = await startNode(t, other.url);
  // A dial that times out before the relay's failure would not report its cause.
  const timeouts = ['--transfers.connect_timeout=30s', '--p2p.handshake_timeout=30s'];
  const node = await startNode(t, home.url, { args: [`--relay.iroh_token_file=${tokenFile}`, ...timeouts],
    env: { ...other.env, https_proxy: proxy.url, no_proxy: '127.0.0.1' } });
  await node.untilLogged(/refuses the login: .*wrong token/);
  writeFileSync(tokenFile, 'right-token\n');
  await home.untilLoggedIn(node);
  await other.untilLoggedIn(sender);

  const assertFails = async (url, cause) => {
    const { id } = await node.startTransfer({ ticket: await relayedTicket(sender, url) });
    const { detail } = await until('the dial fails', async () => {
      const { error, sources } = await node.transfer(id);
      return error ?? sources[0]?.error;
    });
    assert.match(detail, cause);
    await node.cancel(id);
  };
  await assertFails(other.tlsUrl, /127.0.0.1 is a loopback address/);
  await assertFails(other.tlsUrl.replace('127.0.0.1', 'localhost'), /localhost resolves to a loopback address/);
  assert.equal((await other.stats()).connections, 1, 'only the sender has connected');
  await assertFails('https://impostor.test/', /certificate of impostor.test is not trusted/);

  // The names of iroh's public relays end with a dot.
  await node.fetch({ ticket: await relayedTicket(sender, 'https://relay.test./') });
  assert.ok(proxy.targets.includes('relay.test:443'), proxy.targets.join());
  assert.deepEqual((await other.stats()).requests.map((r) => r.authorization), [undefined, undefined]);
  assert.doesNotMatch(node.log, /(old|right)-token/);
});

test('--check-config rejects a login in the URL, and a token of two lines', (t) => {
  const dir = tempDir(t);
  writeFileSync(`${dir}/token`, 'hunter2\r\nCookie: x');
  for (const [url, error] of [['https://user:hunter2@relay.test', /relay.iroh: .* must not contain a login/],
    ['https://relay.test', /relay.iroh_token_file: .* must contain one line/]]) {
    const { status, stderr } = spawnSync(process.env.FIRND, ['--check-config', `--data_dir=${dir}/data`,
      `--relay.iroh=${url}`, `--relay.iroh_token_file=${dir}/token`], { encoding: 'utf8' });
    assert.notEqual(status, 0);
    assert.match(stderr, error);
    assert.doesNotMatch(stderr, /hunter2/);
  }
});

test('a relay with an unknown authority gets no request', { skip: lacking('openssl', 'b3sum') }, async (t) => {
  const relay = await IrohRelay.start(t);
  const node = await startNode(t, relay.tlsUrl);
  await node.untilLogged(/iroh relay: the TLS certificate of 127.0.0.1/);
  assert.deepEqual((await relay.stats()).requests, []);
});

test('a malicious relay causes a clear error', async (t) => {
  const upgrade = (request) => 'HTTP/1.1 101 Switching Protocols\r\nSec-WebSocket-Accept: ' + createHash('sha1')
    .update(`${request.headers['sec-websocket-key']}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`).digest('base64') + '\r\n\r\n';
  const repeat = (frame, count) => Buffer.alloc(frame.length * count, frame);
  const cases = [
    [/refuses the WebSocket \(HTTP 307\)/, () => 'HTTP/1.1 307 Moved\r\nLocation: /elsewhere\r\n\r\n'],
    [/HTTP header of more than/, () => `HTTP/1.1 101 ${'x'.repeat(10_000)}`],
    [/message that is too large/, (r) => cat(upgrade(r), [0x02, 0], repeat(cat([0, 1, 0]), 140_000))],
    [/does not read the responses/, (r) => cat(upgrade(r), repeat(cat([0x89, 125], Buffer.alloc(125)), 200_000))],
  ];
  for (const [error, respond] of cases) {
    const node = await startNode(t, await serveSockets(t, 'upgrade', (r, socket) => socket.write(respond(r))));
    await node.untilLogged(error);
    assert.equal(await node.stop(), 0);
  }
});
