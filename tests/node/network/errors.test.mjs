// Network errors name their cause: a proxy of the environment, a forwarded port, or an iroh relay.

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { test } from 'node:test';

import { code, fails, firn, succeed } from '../lib/cli.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { silentPort } from '../lib/server.mjs';
import { until } from '../lib/wait.mjs';

/** A proxy that gives every request this status; without one it has stopped. */
async function startProxy(t, status) {
  const server = createServer((socket) => socket.on('error', () => {}).once('data', () =>
    socket.end(`HTTP/1.1 ${status} No\r\nContent-Type: text/html\r\nContent-Length: 0\r\n\r\n`)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://anna:secret@127.0.0.1:${server.address().port}`;
  if (status) t.after(() => server.close());
  else await once(server.close(), 'close');
  return url;
}

const NO_EXCEPTIONS = { no_proxy: '', NO_PROXY: '' };

test('firn names a failing proxy, and not its password', async (t) => {
  for (const scheme of ['https', 'http']) {
    for (const [status, cause] of [[undefined, /failed: .*connect/], [407, /needs a valid login/],
      [403, /refuses the connection \(HTTP 403\)/], [502, /cannot reach the node/]]) {
      const done = await fails(['ls'], code.noNode,
        new RegExp(`the proxy in ${scheme}_proxy \\(127`), { url: `${scheme}://node.test:8420`,
        env: { ...NO_EXCEPTIONS, [`${scheme}_proxy`]: await startProxy(t, status) } });
      assert.match(done.err, cause);
      assert.doesNotMatch(done.err, /secret|is firnd running/);
    }
  }
});

test('firn doctor names a failing proxy of the client', async (t) => {
  const { out } = await firn(['doctor'], { url: 'https://node.test:8420',
    env: { ...NO_EXCEPTIONS, https_proxy: await startProxy(t, 407) } });
  assert.match(out, /^fail +proxy .*the proxy in https_proxy .* needs a valid login/m);
  assert.doesNotMatch(out, /secret|no node answers/);
});

test('the advice for a forwarded port works', async (t) => {
  const forwardTo = async (node) => {
    const server = createServer((socket) => {
      const far = connect(Number(node.http.split(':')[1]), '127.0.0.1').on('error', () => socket.destroy());
      socket.on('error', () => far.destroy()).pipe(far).pipe(socket);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    t.after(() => server.close());
    return { url: `http://localhost:${server.address().port}` };
  };
  const [plain, advised] = await Promise.all([[], ['--http.allowed_hosts=localhost']].map(async (args) =>
    forwardTo(await Firnd.start(t, { args }))));
  const advice = /ssh -L.*even localhost.*http\.allowed_hosts/;
  await fails(['ls'], code.failed, advice, plain);
  assert.match((await firn(['doctor'], plain)).out, advice);
  const hash = (await succeed(['add', '-q', '-'], { ...advised, input: 'through the tunnel' })).out.trim();
  assert.equal((await succeed(['get', hash, '-o', '-'], advised)).out, 'through the tunnel');
});

test('firn does not blame a proxy that no_proxy excludes', async (t) => {
  const { port } = new URL(await startProxy(t));
  // firn itself takes only names such as 127.0.0.1 for this machine.
  const done = await firn(['ls'], { url: `https://node.localhost:${port}`,
    env: { https_proxy: await startProxy(t, 403), no_proxy: 'node.localhost' } });
  assert.match(done.err, /no node answers/);
});

test('a node names the proxy that refuses its HTTPS connection', async (t) => {
  const [node, other] = await Promise.all([Firnd.start(t,
    { env: { ...NO_EXCEPTIONS, https_proxy: await startProxy(t, 407) } }), Firnd.start(t)]);
  const { body } = await node.call('POST', '/api/v1/peers',
    { json: { address: `${other.id}@127.0.0.1:${await silentPort(t)}`, timeout_s: 40 } });
  assert.match(body.detail, /the proxy in https_proxy .* needs a valid login/);
  await until('the log names it', () => /the proxy in https_proxy/.test(node.log));
  const { out } = await node.cli(['doctor']);
  assert.match(out, /^warn +proxy .*the proxy in https_proxy .* needs a valid login/m);
  assert.doesNotMatch(node.log + out, /anna|:secret/);
});

/** A blob ticket of iroh 0.35 with a relay and, if `port` is given, a direct address. */
function relayTicket(id, relay, format, port) {
  const varint = (n) => (n < 128 ? [n] : [n & 127 | 128, ...varint(n >> 7)]);
  const addresses = port ? [1, 0, 127, 0, 0, 1, ...varint(port)] : [0];
  const bytes = Buffer.concat([Buffer.of(0), Buffer.from(id, 'hex'), Buffer.of(1, relay.length),
    relay, Buffer.of(...addresses, format), Buffer.alloc(32, 7)]);
  const bits = [...bytes].map((byte) => byte.toString(2).padStart(8, '0')).join('');
  return `blob${bits.match(/.{1,5}/g).map((five) =>
    'abcdefghijklmnopqrstuvwxyz234567'[parseInt(five.padEnd(5, '0'), 2)]).join('')}`;
}

const NO_RELAYS = '--relay.iroh_others=none';

test('a ticket that needs an iroh relay says so', async (t) => {
  const [node, other] = await Promise.all(
    [Firnd.start(t, { args: ['--transfers.max_attempts=1', NO_RELAYS] }), Firnd.start(t)]);
  const get = (relay, format = 0) => node.cli(
    ['get', relayTicket(other.id, Buffer.from(relay, 'latin1'), format), '-o', '-']);
  const done = await get('https://relay.test./');
  assert.notEqual(done.code, code.ok);
  assert.match(done.err, /needs the iroh relay https:\/\/relay\.test\.\/, which is not allowed here/);
  assert.equal((await node.api('GET', '/transfers')).items[0].error.relay_only, true);
  assert.match((await get('https://relay.test./', 1)).err,
    /names the iroh relay.*\n.*needs the iroh relay https:/, 'a collection, as sendme shares it');
  assert.match((await get('http://relay.test./')).err, /which lacks HTTPS/);
  assert.match((await get('https://\x1b\xff/')).err, /iroh relay https:\/\/\?\?\//);
});

test('a time limit does not hide that a sender behind a NAT needs an iroh relay', async (t) => {
  const [node, other, port] = await Promise.all([Firnd.start(t, { args: [NO_RELAYS] }), Firnd.start(t), silentPort(t)]);
  for (const [format, limit] of [[0, '--deadline=1'], [1, '--timeout=1']]) {
    const ticket = relayTicket(other.id, Buffer.from('https://relay.test./'), format, port);
    assert.match((await node.cli(['get', ticket, limit, '-o', '-'])).err, /names the iroh relay https:/);
  }
});
