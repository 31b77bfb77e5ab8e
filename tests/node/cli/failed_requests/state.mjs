// The state of a node and of a folder, as a set of facts. A fact is a line of text.

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { lstatSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { Agent, get as httpGet } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';

const agent = new Agent({ keepAlive: true, timeout: 1000 });

const pick = (object, fields) => JSON.stringify(object, fields.split(' '));
const each = (fields) => ({ items }) => items.map((item) => pick(item, fields));

// The node writes these tags and documents in the background.
const isInternal = (doc) => /^(cluster-config|image-catalogue|node-state|metadata-)/.test(doc.name);
const isReserved = (tag) => /^(config|image[a-z-]*|replica):/.test(tag);

function describeValue({ key, value, ttl_s: ttl }) {
  if (key.startsWith('firn/history/')) return `${JSON.parse(value).moves.length} moves`;
  if (key.startsWith('firn/rollouts/')) return pick(JSON.parse(value), 'where site paused background preload version');
  if (value?.includes('"signature"')) return `signed ${pick(JSON.parse(value), 'version')}`;
  return ttl ? 'expires' : JSON.stringify(value);
}

/** For each path of the API, a function that turns its response into facts. `get` reads a further path. */
const VIEWS = {
  '/files?local=true': each('name hash kind mode file_name'),
  '/files?here=true': ({ items }) => items.filter((file) => !file.tags.some(isReserved)).map((file) => pick(file, 'hash cached')),
  '/blobs': ({ items }) => items.flatMap(({ hash, names }) => (names ?? []).map((name) => `${name} ${hash}`)),
  '/tags': ({ items }) => items.filter(({ name }) => !isReserved(name)).map((tag) => pick(tag, 'name hash')),
  '/access': ({ peers, open_without_cluster: isOpen, tickets }) =>
    [JSON.stringify(peers), `open ${isOpen}`, ...tickets.map(({ kind }) => `share of a ${kind}`)],
  '/uploads': each('size offset'),
  '/image-uploads': each('size offset'),
  '/images': ({ items }, get) => Promise.all(items.map(async (image) =>
    pick(image, 'name version hash format os arch description labels role parent channels')
    + ` signatures ${image.signatures?.length ?? 0} `
    + pick(await get(`/images/${image.name}/${image.version}/placement`), 'replicas auto later'))),
  '/overlays': each('name version path'),
  '/configs': each('name revision hash message release stages'),
  '/cluster/kv': ({ items }) => items.map((item) => `${item.key} ${describeValue(item)}`),
  '/docs': async ({ items }, get) => (await Promise.all(items.filter((doc) => !isInternal(doc))
    .map(async ({ id, name, capability }) => [
      `${name} ${capability}`,
      `${name} ${JSON.stringify(await get(`/docs/${id}/policy`))}`,
      ...each('key hash')(await get(`/docs/${id}/entries`) ?? { items: [] }).map((entry) => `${name} ${entry}`),
    ]))).flat(),
  '/authors': each('default'),
  '/credentials': ({ items }) => items.map((item) =>
    `${pick(item, 'kind name scopes rules cluster')} for ${Math.round((Date.parse(item.expires) - Date.now()) / 86_400_000)} days`),
  '/users': each('name role rules cluster'),
  '/remote': (remote) => [pick(remote, 'enabled')],
  '/cluster': ({ state, name, members = [] }) => [`${state} ${name}`, ...members.map((it) => pick(it, 'id consumer'))],
  '/services': each('name'),
  '/limits': (limits) => [JSON.stringify({ ...limits, now: undefined, clock: undefined })],
  '/schedules': ({ items }) => items.map((item) => JSON.stringify(item)),
  '/peers': ({ items }) => items.filter((peer) => peer.pinned || peer.banned).map((peer) => pick(peer, 'id pinned banned')),
};

/** A view that the node lacks in its present state, such as the keys without a cluster, has no facts. */
export async function factsOfNode(node) {
  const headers = { authorization: `Bearer ${node.ownerToken()}` };
  // node.api() would use fetch() for a request with a token, and double the time of the test.
  async function get(path) {
    const [response] = await once(httpGet(node.url(`/api/v1${path}`), { agent, headers }), 'response');
    const body = await json(response);
    return response.statusCode === 200 ? body : undefined;
  }
  const facts = [];
  for (const [path, factsOf] of Object.entries(VIEWS)) {
    const body = await get(path);
    if (body) facts.push(...(await factsOf(body, get)).map((fact) => `${path} ${fact}`));
  }
  return facts;
}

function describeFile(path) {
  const stat = lstatSync(path);
  if (stat.isSymbolicLink()) return `-> ${readlinkSync(path)}`;
  const mode = (stat.mode & 0o777).toString(8);
  if (stat.isDirectory()) return `folder ${mode}`;
  if (stat.size > 2 ** 23) return `${mode} ${stat.size} bytes`;
  const bytes = readFileSync(path);
  const text = bytes.toString('latin1');
  if (text.startsWith('QFI')) return `qcow2 on ${/https?:[^"\0]*/.exec(text)}`;
  return `${mode} ${/^[ -~\n]{0,300}$/.test(text) ? JSON.stringify(text) : createHash('sha256').update(bytes).digest('hex').slice(0, 7)}`;
}

export const factsOfFolder = (dir) => readdirSync(dir, { recursive: true })
  .map((path) => `file ${path} ${describeFile(join(dir, path))}`);
