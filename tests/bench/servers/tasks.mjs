// The same tasks in the interface of each server. A task returns its runs by the name of the
// program; a run takes the number of connections. Every run of writes reads them back.

import assert from 'node:assert/strict';

import { scoped } from '../../node/lib/scope.mjs';
import { until } from '../../node/lib/wait.mjs';
import { untilCopied } from '../names.mjs';
import { call, deliver, grpc, openStreams, SERIAL, wrk } from './load.mjs';
import { callEtcd } from './programs.mjs';

/**
 * @typedef {import('./load.mjs').Server} Server
 * @typedef {Record<string, (connections: number) => Promise<import('./load.mjs').Cost>>} Runs
 * @typedef {{ name: string, path: string, list: string, events: string, isLocal: boolean }} Kind
 */

const NUMBERS = Array.from({ length: 1000 }, (_, i) => String(i).padStart(3, '0'));
const VALUE = 'v'.repeat(100);
const BLOBS = 100;

/** @type {Kind} */
export const KEYS = { name: 'key', path: '/api/v1/cluster/kv', list: '', events: '/api/v1/cluster/changes?prefix=watched/', isLocal: false };
/** @type {Kind} */
export const ENTRIES = { name: 'entry', path: '/api/v1/docs/metadata/entries', list: '&values=true', events: '/api/v1/docs/metadata/events', isLocal: true };

const etcdRequest = (path, body) => ['POST', `/v3/${path}`, JSON.stringify(body)];
const etcdPut = (key) => etcdRequest('kv/put', { key: btoa(key), value: btoa(VALUE) });
const listValues = async (firn, { path, list }, prefix) =>
  JSON.parse(await call(firn, 'GET', `${path}?prefix=${prefix}&limit=1000${list}`)).items.map(({ value }) => value);

/** Write the values that are read.
 * @type {(firn: Server, etcd: Server) => Promise<void>} */
export async function fillValues(firn, etcd) {
  for (let at = 0; at < NUMBERS.length; at += 50) {
    await Promise.all(NUMBERS.slice(at, at + 50).flatMap((n) =>
      [call(etcd, ...etcdPut(`r/${n}`)), ...[KEYS, ENTRIES].map(({ path }) => call(firn, 'PUT', `${path}/r/${n}`, VALUE))]));
  }
}

/** @type {(kind: Kind, firn: Server, etcd: Server) => Runs} */
export const readValues = ({ path, isLocal }, firn, etcd) => ({
  Firn: (c) => wrk(firn, c, NUMBERS.map((n) => ['GET', `${path}/r/${n}`]), VALUE),
  'etcd JSON': (c) => wrk(etcd, c, NUMBERS.map((n) => etcdRequest('kv/range', { key: btoa(`r/${n}`), serializable: isLocal })), btoa(VALUE)),
  'etcd gRPC': (c) => grpc(etcd, c, 'etcdserverpb.KV/Range', { 1: 'r/000', 7: isLocal }, VALUE.length),
});

/** @type {(kind: Kind, firn: Server, etcd: Server) => Runs} */
export const listHundred = ({ path, list }, firn, etcd) => ({
  Firn: (c) => wrk(firn, c, [['GET', `${path}?prefix=r/1${list}`]], 'r/199'),
  'etcd JSON': (c) => wrk(etcd, c, [etcdRequest('kv/range', { key: btoa('r/1'), range_end: btoa('r/2'), serializable: true })], btoa('r/199')),
  'etcd gRPC': (c) => grpc(etcd, c, 'etcdserverpb.KV/Range', { 1: 'r/1', 2: 'r/2', 7: true }, 100 * VALUE.length),
});

/** The CPU time includes the replication to all members. */
async function writeToFirn(kind, members, connections) {
  const replicate = async (mark) => {
    await call(members[0], 'PUT', `${kind.path}/last`, mark);
    for (const member of members) await until('the last write has arrived', async () => (await listValues(member, kind, 'last'))[0] === mark);
  };
  const cost = await wrk(members[0], connections, NUMBERS.map((n) => ['PUT', `${kind.path}/w/${n}`, SERIAL.padEnd(VALUE.length, 'v')]), '', replicate);
  for (const member of members) {
    await until('all writes have arrived', async () =>
      (await listValues(member, kind, 'w/')).filter((value) => value?.startsWith(cost.mark)).length >= Math.min(cost.count, NUMBERS.length));
  }
  return cost;
}

async function writeToEtcd(etcd, load) {
  const revision = async () => Number((await callEtcd(etcd, 'kv/range', { key: btoa('w/000') })).header.revision);
  const before = await revision();
  const cost = await load();
  assert.ok(await revision() >= before + cost.count, 'etcd lacks writes');
  return cost;
}

/** @type {(kind: Kind, members: Server[], etcd: Server) => Runs} */
export const writeValues = (kind, members, etcd) => ({
  Firn: (c) => writeToFirn(kind, members, c),
  'etcd JSON': (c) => writeToEtcd(etcd, () => wrk(etcd, c, NUMBERS.map((n) => etcdPut(`w/${n}`)), 'revision')),
  'etcd gRPC': (c) => writeToEtcd(etcd, () => grpc(etcd, c, 'etcdserverpb.KV/Put', { 1: 'w/000', 2: VALUE }, 1)),
});

const watch = (members, request, writeOf) => (c) =>
  scoped(async (scope) => deliver(members[0], await openStreams(scope, members.at(-1), c, request), writeOf));

/** The leader takes the writes, and the connections are streams on the last member.
 * @type {(kind: Kind, firn: Server[], etcd: Server[]) => Runs} */
export const watchValues = ({ path, events }, firn, etcd) => ({
  Firn: watch(firn, ['GET', events], (key) => [['PUT', `${path}/${key}`, VALUE], key]),
  'etcd JSON': watch(etcd, etcdRequest('watch', { create_request: { key: btoa('watched/'), range_end: btoa('watched0') } }),
    (key) => [etcdPut(key), btoa(key)]),
});

const runsOf = (servers, run) => Object.fromEntries(Object.entries(servers).map(([name, server]) => [name, (c) => run(server, c)]));
const blobOf = (name, size) => `${name.padEnd(size - 3, 'b')}end`;

/**
 * How a server stores content under a name: the path of the upload, and that of the download. `settle` waits for the
 * work that follows the uploads, and returns its seconds.
 * @typedef {{ upload: (name: string) => string, find: (server: Server, name: string) => string | Promise<string>,
 *   settle?: () => Promise<number> }} Naming
 * @typedef {Server & { naming?: Naming }} Store
 */

/** @type {(prefix: string) => Naming} */
const below = (prefix) => ({ upload: (name) => prefix + name, find: (_, name) => prefix + name });
const BUCKET = below('/files/');

/** @type {(firn: Server) => Store} */
export const withTags = (firn) => ({ ...firn, naming: {
  upload: (name) => `/api/v1/blobs?tag=${name}`,
  find: async (server, name) => `/api/v1/blobs/${JSON.parse(await call(server, 'GET', `/api/v1/tags/${name}`)).hash}`,
} });

/** The first member takes the requests. As their writer, it keeps all files.
 * @type {(members: (Server & { node: import('../../node/lib/firnd.mjs').Firnd })[]) => Store} */
export const withFiles = (members) =>
  ({ ...members[0], naming: { ...below('/api/v1/files/'), settle: () => untilCopied(members.map(({ node }) => node)) } });

const namingOf = (server) => server.naming ?? BUCKET;

/** Compare a stored blob with its source, and return its path. */
async function findBlob(server, name, size) {
  const path = await namingOf(server).find(server, name);
  assert.ok(await call(server, 'GET', path) === blobOf(name, size), `${server.url} has wrong bytes at ${path}`);
  return path;
}

/** Store blobs, and return the task that downloads them.
 * @type {(servers: Record<string, Store>, size: number) => Promise<(servers: Record<string, Server>) => Runs>} */
export async function prepareDownloads(servers, size) {
  const requests = {};
  for (const [program, server] of Object.entries(servers)) {
    requests[program] = [];
    for (const name of NUMBERS.slice(0, BLOBS).map((n) => `${size}-${n}`)) {
      await call(server, 'PUT', namingOf(server).upload(name), blobOf(name, size));
      requests[program].push(['GET', await findBlob(server, name, size)]);
    }
    await namingOf(server).settle?.();
  }
  return (readFrom) => Object.fromEntries(Object.entries(readFrom).map(([program, server]) =>
    [program, (c) => wrk(server, c, requests[program], 'end')]));
}

/** The CPU time includes the work that follows the uploads, and `settled` is its duration in seconds.
 * @type {(servers: Record<string, Store>, size: number) => Runs} */
export const uploadBlobs = (servers, size) => runsOf(servers, async (server, c) => {
  const { upload, settle } = namingOf(server);
  let settled;
  const cost = await wrk(server, c, [['PUT', upload(SERIAL), blobOf(SERIAL, size)]], '', async () => {
    settled = await settle?.();
  });
  // wrk does not send the first request, and abandons the last ones.
  for (let n = 2; n < cost.count / 2; n += Math.ceil(cost.count / 40))
    await findBlob(server, cost.mark + String(n).padStart(8, '0'), size);
  return { ...cost, settled };
});

/** Uploads to Firn without a name, which therefore are not read back.
 * @type {(servers: Record<string, Server>, size: number) => Runs} */
export const uploadUnnamed = (servers, size) =>
  runsOf(servers, (server, c) => wrk(server, c, [['PUT', '/api/v1/blobs', blobOf(SERIAL, size)]], '"hash"'));
