// Resumable uploads: their files in a node, and a proxy that interrupts them.

import { once } from 'node:events';
import { existsSync, readdirSync, statSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';

import { until } from './wait.mjs';

/** The node accepts only its own port in the Host header, unless the name is listed. */
export const PROXIED = '--http.allowed_hosts=127.0.0.1';

/** The node keeps at most this many received bytes in memory. */
export const BUFFERED = 3 << 20;

const folder = (node) => join(node.dir, 'blobs', 'uploads');

export const uploadFiles = (node, suffix = '') => (existsSync(folder(node))
  ? readdirSync(folder(node)).filter((name) => name.endsWith(suffix))
    .map((name) => join(folder(node), name)) : []);

/** Waits until the node has written all but the last bytes of `sent` to the file of an upload. */
export const untilWritten = (node, sent) => until(`${sent} bytes have arrived`, () =>
  uploadFiles(node, '.data').some((path) =>
    statSync(path, { throwIfNoEntry: false })?.size >= sent - BUFFERED));

/**
 * A TCP proxy to the node, which may restart on another port. `sent` counts the bytes from clients,
 * and `received` those to them.
 * `cuts` is a list of { at, before }. When `sent` reaches `at`, the proxy stops forwarding, awaits
 * `before()`, and closes the client's connection. The node's side stays open, as after a failure of
 * the network.
 */
export async function cuttingProxy(t, node, cuts = []) {
  const proxy = { sent: 0, received: 0, cuts, isDown: false };
  const sockets = new Set();
  const server = createServer((client) => {
    if (proxy.isDown) {
      client.destroy();
      return;
    }
    const { port, hostname } = new URL(node.url(''));
    const upstream = connect(port, hostname);
    let isCut = false;
    for (const [socket, other] of [[client, upstream], [upstream, client]]) {
      sockets.add(socket);
      socket.on('error', () => {}).on('close', () => isCut || other.end());
    }
    upstream.on('data', (bytes) => {
      proxy.received += bytes.length;
      if (!isCut) client.write(bytes);
    });
    client.on('data', async (bytes) => {
      proxy.sent += bytes.length;
      if (isCut) return;
      // A small request on another connection must not take the cut that is meant for the upload.
      if (!(proxy.sent >= proxy.cuts[0]?.at) || client.bytesRead < 100_000) {
        if (!upstream.write(bytes) && !upstream.destroyed) client.pause();
        return;
      }
      isCut = true;
      client.pause();
      await proxy.cuts.shift().before?.();
      client.destroy();
    });
    for (const event of ['drain', 'close']) upstream.on(event, () => isCut || client.resume());
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  // Open uploads would delay the node's shutdown.
  proxy.close = () => sockets.forEach((socket) => socket.destroy());
  t.after(() => {
    server.close();
    proxy.close();
  });
  proxy.url = `${new URL(node.url('')).protocol}//127.0.0.1:${server.address().port}`;
  return proxy;
}
