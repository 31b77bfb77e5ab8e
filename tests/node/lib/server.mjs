// Servers that run inside the process of a test.

import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';

/** Stop listening and, for HTTP, close the open connections. */
export function closeServer(server) {
  const closed = new Promise((resolve) => { server.close(resolve); });
  server.closeAllConnections?.();
  return closed;
}

/** Let `server` listen until the scope ends, and return it. `at`: the arguments of its listen();
 * by default a free port of the loopback address. */
export async function listen(scope, server, ...at) {
  await once(server.listen(...at.length > 0 ? at : [0, '127.0.0.1']), 'listening');
  // Not awaited: a later hook may own connections to a TCP server.
  scope.after(() => { closeServer(server); });
  return server;
}

/** Listen on a free port of the loopback address, and return the server's HTTP URL. */
export const serve = async (scope, server) =>
  `http://127.0.0.1:${(await listen(scope, server)).address().port}`;

/** A port of the loopback address on which nothing listens. */
export async function freePort() {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address();
  await closeServer(server);
  return port;
}

/** Does a server accept connections at this address? */
export const accepts = (port, host) => new Promise((resolve) => {
  const socket = connect(port, host, () => resolve(true));
  socket.on('error', () => resolve(false));
  socket.on('connect', () => socket.destroy());
});

/** A UDP port of the loopback address that drops everything, as a firewall does. */
export async function silentPort(scope) {
  const socket = createSocket('udp4');
  await once(socket.bind(0, '127.0.0.1'), 'listening');
  scope.after(() => socket.close());
  return socket.address().port;
}
