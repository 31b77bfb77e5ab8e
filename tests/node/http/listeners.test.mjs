// Clients without a key or a login cannot lock other clients out of a listener.

import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect as connectTls } from 'node:tls';

import { Firnd } from '../lib/firnd.mjs';
import { cpuSeconds } from '../lib/proc.mjs';
import { listen } from '../lib/server.mjs';
import { until } from '../lib/wait.mjs';

const UPGRADE = 'GET /firn/relay HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: firn-relay\r\n\r\n';
const DATAGRAM_FRAME = 1;
const p2pPort = (node) => Number(node.p2p[0].split(':')[1]);
const httpPort = (node) => Number(new URL(node.url('')).port);

function hold(t, socket) {
  t.after(() => socket.destroy());
  return socket.on('error', () => {});
}

/** Opens a tunnel that never authenticates. */
async function idleTunnel(t, node, localAddress) {
  const socket = hold(t, connectTls({
    host: '127.0.0.1', port: p2pPort(node), localAddress, rejectUnauthorized: false,
  }));
  socket.write(UPGRADE);
  assert.match(String(await once(socket, 'data')), /^HTTP\/1.1 101/);
  return socket.resume();
}

/** Forwards a TCP port, but no UDP, to the node, and tracks the connections. */
async function tcpOnly(t, node) {
  const sockets = [];
  const server = createServer((client) => {
    const onward = hold(t, connect(p2pPort(node), '127.0.0.1'));
    sockets.push(onward);
    hold(t, client).pipe(onward).pipe(client);
    onward.on('close', () => client.destroy());
  });
  await listen(t, server);
  return { sockets, peer: `${node.id}@127.0.0.1:${server.address().port}` };
}

describe('listeners', { concurrency: true }, () => {
  test('a tunnel without a key is evicted first and times out; one with a key stays', async (t) => {
    // The tunnel starts only after UDP has failed, and passes through this busy process.
    const [node, peer] = await Promise.all([Firnd.start(t), Firnd.start(t, { args: ['--peers.connect_timeout=40s'] })]);
    const port = await tcpOnly(t, node);
    await peer.connect(port.peer);
    const [proven] = port.sockets;

    const idle = [];
    for (let i = 0; i < 40; i++) idle.push(await idleTunnel(t, node, '127.0.0.1'));
    await until('the oldest ones are evicted', () => idle.slice(0, 9).every((s) => s.destroyed));
    await until('the others time out', () => idle.every((s) => s.destroyed));
    assert.ok(!proven.destroyed);
  });

  test('tunnels without a key do not use up the descriptors', async (t) => {
    const node = await Firnd.start(t, { shell: 'ulimit -n 256; exec "$0" "$@"' });
    for (let i = 0; i < 90; i++) await idleTunnel(t, node, `127.0.0.${2 + (i % 8)}`);
    await node.addBytes(Buffer.alloc(1 << 20, 1));
    assert.doesNotMatch(node.log, /cannot accept/);
  });

  test('datagrams of any length from a tunnel without a key are dropped', async (t) => {
    const node = await Firnd.start(t);
    const tunnel = await idleTunnel(t, node, '127.0.0.1');
    const lengths = [...Array(64).keys(), 1199, 1200, 65527];
    const fills = [0x00, 0xff]; // a short header and a long header
    for (const length of lengths) {
      for (const fill of fills) {
        const head = Buffer.from([0, 0, 0, 0, DATAGRAM_FRAME]);
        head.writeUInt32LE(length);
        tunnel.write(Buffer.concat([head, Buffer.alloc(length, fill)]));
      }
    }
    await until('the node has dropped them all', async () =>
      await node.metric('firn_quic_datagrams_dropped_total') === lengths.length * fills.length);
  });

  test('without descriptors the listeners pause, and continue later', async (t) => {
    const node = await Firnd.start(t);
    const limit = (files) => execFileSync('prlimit', [`--pid=${node.pid}`, `--nofile=${files}:`]);
    limit(3);
    hold(t, connect(p2pPort(node), '127.0.0.1'));
    const waiting = hold(t, connect(httpPort(node), '127.0.0.1'));
    waiting.write('GET /version HTTP/1.1\r\nHost: localhost\r\n\r\n');
    await until('the warning', () => /cannot accept TCP connections/.test(node.log));
    await until('the node is idle', async () => {
      const before = cpuSeconds(node.pid);
      await sleep(1000);
      return cpuSeconds(node.pid) - before < 0.03;
    });
    limit(1024);
    assert.match(String(await once(waiting, 'data')), /^HTTP\/1.1 200/);
    await idleTunnel(t, node, '127.0.0.1');
  });

  test('logins whose body does not arrive are evicted like idle connections', async (t) => {
    const node = await Firnd.start(t, { args: ['--http.max_connections=16'] });
    const held = [];
    for (let i = 0; i < 24; i++) {
      const socket = hold(t, connect(httpPort(node), '127.0.0.1'));
      held.push(socket);
      socket.write('POST /api/v1/session HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\n'
        + 'Content-Type: application/json\r\nContent-Length: 100\r\n\r\n');
      assert.match(String(await once(socket, 'data')), /^HTTP\/1.1 100/);
    }
    assert.equal((await node.node()).id, node.id);
    for (const socket of held) socket.destroy(); // they would delay the node's stop
  });
});
