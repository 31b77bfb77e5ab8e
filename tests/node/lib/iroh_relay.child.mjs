// The process of the relay server. See iroh_relay.mjs.

import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import http from 'node:http';
import https from 'node:https';

import { WebSocketServer } from 'ws';

import { serve } from './child.mjs';
import { cat, hex, sized, unhex, verify } from './iroh_wire.mjs';

const [CHALLENGE, LOGIN, ACCEPTED, REFUSED, DATAGRAM, BATCH, DATAGRAM_FROM, BATCH_FROM, PEER_LEFT, PING, PONG] =
  Array(11).keys();
const LOGGED_IN_ELSEWHERE = [13, 1];
const FRAME_MAX = 65536;
const QUEUE_MAX = 4 << 20;

const clients = new Map();
const sockets = new Set();
const listeners = [];
const stats = { bytes: 0, connections: 0, logins: 0, refusals: 0, cuts: 0, requests: [], violations: [] };
let options;
let cutAt = Infinity;

function violation(ws, text) {
  stats.violations.push(text);
  ws.terminate();
}

function dropClients() {
  for (const socket of sockets) socket.destroy();
  clients.clear();
}

function login(ws, request, challenge, frame) {
  if (frame.length !== 98 || frame[0] !== LOGIN || frame[33] !== 64) return violation(ws, 'malformed login');
  const id = frame.subarray(1, 33);
  const signed = execFileSync('b3sum', ['--raw', '--derive-key', 'iroh-relay handshake v1 challenge signature'],
    { input: challenge });
  if (!verify(id, signed, frame.subarray(34))) return violation(ws, 'wrong signature');
  if (options.token && request.headers.authorization !== `Bearer ${options.token}`) {
    stats.refusals++;
    ws.send(cat([REFUSED], sized('wrong token')));
    return ws.close();
  }
  ws.id = hex(id);
  if (ws.protocol === 'iroh-relay-v2') clients.get(ws.id)?.send(cat(LOGGED_IN_ELSEWHERE));
  clients.set(ws.id, ws);
  stats.logins++;
  return ws.send(cat([ACCEPTED]));
}

function forward(ws, frame) {
  const [head, type] = frame[0] === DATAGRAM ? [34, DATAGRAM_FROM] : [36, BATCH_FROM];
  if (frame.length <= head || frame.length > FRAME_MAX) {
    violation(ws, `a datagram frame of ${frame.length} bytes`);
    return;
  }
  const target = clients.get(frame.toString('hex', 1, 33));
  if (!target || target.bufferedAmount > QUEUE_MAX) return;
  ws.targets.add(target);
  frame[0] = type;
  frame.write(ws.id, 1, 'hex');
  target.send(frame);
  stats.bytes += frame.length - head;
  if (stats.bytes < cutAt) return;
  cutAt = Infinity;
  stats.cuts++;
  dropClients();
}

function accept(ws, request) {
  stats.requests.push(request.headers);
  if (!ws.protocol) {
    violation(ws, 'no common subprotocol');
    return;
  }
  const challenge = randomBytes(16);
  let awaited;
  const timer = setInterval(() => {
    if (awaited) violation(ws, 'no pong');
    else if (ws.id) ws.send(cat([PING], awaited = randomBytes(8)));
  }, options.pingMs);
  ws.targets = new Set();
  ws.send(cat([CHALLENGE], challenge));
  ws.on('error', (e) => stats.violations.push(e.message)).on('message', (frame, isBinary) => {
    const type = frame[0];
    if (!isBinary) violation(ws, 'a text message');
    else if (!ws.id) login(ws, request, challenge, frame);
    else if (type === DATAGRAM || type === BATCH) forward(ws, frame);
    else if (type === PING && frame.length === 9) ws.send(cat([PONG], frame.subarray(1)));
    else if (type === PONG && awaited?.equals(frame.subarray(1))) awaited = undefined;
    else violation(ws, `an unexpected frame of type ${type}`);
  }).on('close', () => {
    clearInterval(timer);
    if (clients.get(ws.id) !== ws) return;
    clients.delete(ws.id);
    for (const target of ws.targets) target.send(cat([PEER_LEFT], unhex(ws.id)));
  });
}

/** Returns the port. */
async function listen(server) {
  server.on('request', (request, response) => response.writeHead(request.url === '/ping' ? 200 : 404).end());
  server.on('connection', (socket) => {
    stats.connections++;
    sockets.add(socket.on('close', () => sockets.delete(socket)));
  });
  const handleProtocols = (offer) => offer.has(options.version) && options.version;
  new WebSocketServer({ server, path: '/relay', maxPayload: 1 << 20, handleProtocols }).on('connection', accept);
  await once(server.listen(0, options.host), 'listening');
  const { port } = server.address();
  listeners.push({ server, port });
  return port;
}

serve({
  async start(given) {
    options = { version: 'iroh-relay-v2', pingMs: 15_000, ...given };
    return {
      url: `http://${options.host}:${await listen(http.createServer())}/`,
      tlsUrl: `https://${options.host}:${await listen(https.createServer(options.tls))}/`,
    };
  },

  stats: () => ({ ...stats, clients: [...clients.keys()] }),

  cutAfter({ bytes }) {
    cutAt = stats.bytes + bytes;
  },

  send({ id, frames }) {
    for (const frame of frames) clients.get(id).send(frame);
  },

  stop() {
    for (const { server } of listeners) server.close();
    dropClients();
  },

  async resume() {
    for (const { server, port } of listeners) await once(server.listen(port, options.host), 'listening');
  },
});
