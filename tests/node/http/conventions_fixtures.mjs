// Valid requests on real resources, for conventions.test.mjs.
//
// `resources` creates what a path names, and `requests` adds what an operation needs beyond its
// path. Each function receives the world and returns a part of a request:
//
//   node             the node that receives the request; the default is `world.node`
//   params, query    the parameters of the path and of the query
//   headers          additional headers
//   json, body       the body, as a value or as bytes
//   observe          the path whose GET shows the effect; the default is the request's path; null: none
//
// A write must change its resource, a JSON body must contain an integer if its schema allows one,
// a name must contain a slash if it may, and a list must have at least two items.

import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';

import { keysOf, startCluster, startNode } from '../lib/cluster.mjs';
import { batchOf } from '../lib/content.mjs';
import { Firnd } from '../lib/firnd.mjs';
import { PASSWORD } from '../lib/login.mjs';
import { file, startImporter, startOrigin } from '../lib/origin.mjs';
import { parentQuery, patchOf } from '../lib/patch.mjs';
import { tempDir } from '../lib/scope.mjs';
import { listen } from '../lib/server.mjs';
import { clusterId, newPublisher } from '../lib/signing.mjs';
import { until } from '../lib/wait.mjs';

const API = '/api/v1';
const TUS = { 'tus-resumable': '1.0.0' };

const unique = () => `x${randomBytes(5).toString('hex')}`;
const bytes = () => randomBytes(100);
const twice = async (make) => [await make(), await make()];

/** The header that identifies the owner of a node, who may call every operation. */
export const asOwner = (node) =>
  ({ authorization: `Bearer ${node.ownerToken()}` });

const api = (node, method, path, options = {}) =>
  node.api(method, path, { ...options, headers: { ...asOwner(node), ...options.headers } });

/**
 * The nodes that all operations share: `node` and its `peers` form a cluster, `single` is alone and
 * may import from `url`, `guarded` has users, and `silent` never responds. Nodes for one
 * operation belong to `world.scope`.
 */
export async function startWorld(scope) {
  const origin = await startOrigin(scope);
  const [[node, ...peers], single, guarded, silent] = await Promise.all([
    startCluster(scope, 3, { env: (i) => ({ FIRN_NODE_LABELS: `site=site${i}` }) }),
    startImporter(scope, origin.address), Firnd.start(scope), Firnd.start(scope)]);
  silent.freeze(true);
  scope.after(() => silent.kill9());
  for (const peer of peers) await until('the members are linked', () => node.isLinkedTo(peer.id));
  await api(guarded, 'PUT', '/users/admin', { json: { password: PASSWORD } });
  return { node, peers, single, guarded, silent, url: origin.serve('/file', file(bytes())) };
}

const addBlob = async (node, tag) => (await node.addBytes(bytes(), { tag })).hash;

async function addFolder(node, query = '') {
  const entries = [];
  for (const path of ['a/b', 'c', 'd']) entries.push({ path, hash: await addBlob(node) });
  return (await node.api('POST', `/collections${query}`, { json: { entries } })).hash;
}

async function addTag({ node }) {
  const name = `a/${unique()}`;
  await addBlob(node, name);
  return { params: { name } };
}

async function addFile({ node }) {
  const name = `a/${unique()}`;
  await node.api('PUT', `/files/${name}`, { body: bytes() });
  return { params: { name } };
}

async function addShare({ node }) {
  const id = await addBlob(node);
  await node.ticket(id);
  return { params: { id } };
}

async function addImage({ node }, name = unique(), version = '1') {
  const { hash } = await node.api('PUT', `/images/${name}/${version}?os=linux`, { body: bytes() });
  return { params: { name, version }, hash };
}

async function overlayOf(world) {
  const { params } = await addImage(world);
  return { ...params, path: `/${unique()}` };
}

const addOverlay = async (world) =>
  ({ params: { id: (await world.node.api('POST', '/overlays', { json: await overlayOf(world) })).id } });

async function addDoc({ node }) {
  const doc = unique();
  await node.api('POST', '/docs', { json: { name: doc } });
  for (const key of ['a/b', 'c']) await node.api('PUT', `/docs/${doc}/entries/${key}`, { body: key });
  return { params: { doc, key: 'a/b' } };
}

async function addKey({ node }, key = `a/${unique()}`) {
  await node.api('PUT', `/cluster/kv/${encodeURIComponent(key)}?ttl=3600`, { body: 'old' });
  return { params: { key } };
}

/** A paused transfer from a peer that never responds, so that nothing but a request changes it. */
async function addTransfer({ single, silent }) {
  const { id } = await single.startTransfer({ hash: randomBytes(32).toString('hex'), peers: [silent.peer] });
  await single.api('PATCH', `/transfers/${id}`, { json: { state: 'paused' } });
  return { node: single, params: { id } };
}

async function addUpload({ node }, endpoint) {
  const query = endpoint === 'uploads' ? '' : `?image=${unique()}&version=1`;
  const { headers } = await node.call('POST', `${API}/${endpoint}${query}`,
    { headers: { ...asOwner(node), ...TUS, 'upload-length': '100' } });
  return { params: { id: headers.get('location').split('/').at(-1) }, headers: TUS };
}

async function addToken({ node }) {
  const name = `a/${unique()}`;
  await node.api('POST', '/tokens', { json: { name, scopes: ['viewer'] } });
  return { params: { name } };
}

async function addService({ single }) {
  const name = unique();
  await single.api('PUT', `/services/${name}`, { json: { address: `unix:${single.dir}/absent.sock` } });
  return { node: single, params: { name } };
}

/** A service with one resource, whose ETag changes with each write. */
async function startService({ single, scope }) {
  let version = 0;
  const server = createServer((req, res) => req.resume().on('end', () => {
    const etag = `"${version}"`;
    const holds = (req.headers['if-match'] ?? etag) === etag && !req.headers['if-none-match'];
    if (holds && req.method !== 'GET') version++;
    res.writeHead(holds ? 200 : 412, { etag, 'content-type': 'application/json' });
    res.end(JSON.stringify(holds ? {} : { code: 'precondition_failed' }));
  }));
  await listen(scope, server, join(tempDir(scope), 'service'));
  const name = unique();
  await single.api('PUT', `/services/${name}`, { json: { address: `unix:${server.address()}` } });
  return { node: single, params: { name, path: 'a/b' } };
}

async function addUser({ guarded }) {
  const name = unique();
  await api(guarded, 'PUT', `/users/${name}`, { json: { password: PASSWORD, role: 'viewer' } });
  return { node: guarded, params: { name } };
}

const invite = (node) => node.api('POST', '/cluster/invitations', { json: {} });
const newNode = ({ scope }) => startNode(scope);

async function newFounder(world) {
  const node = await newNode(world);
  await node.api('POST', '/cluster', { json: {} });
  return node;
}

/** Runs `make` twice, for a list of what it makes. */
function configurationTar({ scope }) {
  const dir = tempDir(scope);
  for (const name of ['a', 'b']) writeFileSync(join(dir, name), bytes());
  return execFileSync('tar', ['-cf', '-', '-C', dir, '.']);
}

/** A configuration with two revisions and two followers. */
async function addConfiguration(world) {
  const { node } = world;
  const name = unique();
  await twice(() => node.api('PUT', `/configs/${name}?wait=0`, { body: configurationTar(world) }));
  for (const path of ['/a', '/b']) await node.api('POST', `/configs/${name}/followers`, { json: { path } });
  const { items: [{ hash }] } = await node.api('GET', `/configs/${name}/content`);
  return { params: { name, hash } };
}

/** A cluster has a limited number of rollouts, so each one is removed after its test. */
async function addRollout(world) {
  const { params: { name } } = await addImage(world);
  await world.node.api('PUT', `/images/${name}/stable`, { json: { version: '1' } });
  await world.node.api('PUT', `/images/${name}/stable/rollout`, { json: { where: { role: name } } });
  world.scope.after(() => world.node.call('DELETE', `${API}/images/${name}/stable/rollout`));
  return { params: { name, channel: 'stable' } };
}

async function addMovedChannel(world) {
  const { params: { name } } = await addImage(world);
  await addImage(world, name, '2');
  for (const version of '12') await world.node.api('PUT', `/images/${name}/stable`, { json: { version } });
  return { params: { name, channel: 'stable' } };
}

const listOf = (make) => async (world) => ({ node: (await twice(() => make(world)))[0]?.node });

/** By the beginning of a path; the longest one applies. */
export const resources = {
  '/assets/{file}': () => ({ params: { file: 'app.js' } }),
  '/prometheus/metrics/{id}': ({ peers }) => ({ params: { id: peers[0].id } }),
  '/blobs/{hash}': async ({ node }) => ({ params: { hash: await addBlob(node) } }),
  '/uploads/{id}': (world) => addUpload(world, 'uploads'),
  '/image-uploads/{id}': (world) => addUpload(world, 'image-uploads'),
  '/blobs/{hash}/entries': async ({ node }) => ({ params: { hash: await addFolder(node) } }),
  '/collections/{hash}': async ({ node }) => ({ params: { hash: await addFolder(node), path: 'a/b' } }),
  '/files/{name}': addFile,
  '/shares/{id}': addShare,
  '/access/tickets/{id}': addShare,
  '/tags/{name}': addTag,
  '/tags/{name}/content': async ({ node }) => {
    const name = unique();
    await addFolder(node, `?tag=${name}`);
    return { params: { name, path: 'a/b' } };
  },
  '/image-history/{name}': addImage,
  '/images/{name}': addImage,
  '/images/{name}/{version}/placement': async (world) => {
    const { params } = await addImage(world);
    await world.node.api('PUT', `/images/${params.name}/1/placement`, { json: { replicas: 1 } });
    return { params };
  },
  '/images/{name}/{version}/import': ({ single }) =>
    ({ node: single, params: { name: unique(), version: '1' } }),
  '/docs/{doc}': addDoc,
  '/authors/{id}': async ({ node }) => ({ params: await node.api('POST', '/authors', { json: {} }) }),
  '/overlays/{id}': addOverlay,
  '/transfers/{id}': addTransfer,
  '/peers/{id}': async ({ single, scope }) => {
    const peer = await Firnd.start(scope);
    await single.connect(peer.peer);
    return { node: single, params: { id: peer.id } };
  },
  '/tokens/{name}': addToken,
  '/cluster/members/{id}/drain': async ({ single }) => {
    await single.api('DELETE', `/cluster/members/${single.id}/drain`);
    return { node: single, params: { id: single.id } };
  },
  '/cluster/members/{id}': async (world) => {
    const [node, member] = await Promise.all([newFounder(world), newNode(world)]);
    await member.api('POST', '/cluster/join', { json: { code: (await invite(node)).code } });
    return { node, params: { id: member.id } };
  },
  '/cluster/invitations/{id}': async ({ node }) => ({ params: await invite(node) }),
  '/cluster/kv/{key}': addKey,
  '/nodes/{node}/{path}': async ({ peers: [peer] }) => {
    const name = unique();
    await addBlob(peer, name);
    return { params: { node: peer.id, path: `api/v1/tags/${name}` } };
  },
  '/p2p': async ({ scope }) => ({ node: await Firnd.start(scope) }),
  '/images/{name}/{channel}/rollout': addRollout,
  '/images/{name}/{channel}/rollback': addMovedChannel,
  '/configs/{name}': addConfiguration,
  '/services/{name}': addService,
  '/services/{name}/call/{path}': startService,
  '/session': ({ guarded }) => ({ node: guarded }),
  '/remote': ({ guarded }) => ({ node: guarded }),
  '/users/{name}': addUser,
};

const rate = () => 1e9 + randomBytes(3).readUIntBE(0, 3);
const withHash = (world, { hash }) => ({ query: { hash, client: 'test' } });
const tusPatch = () => ({ body: bytes(), headers: { ...TUS, 'upload-offset': '0' } });

/** An upload that moves an existing tag. */
async function taggedUpload(world) {
  const { params: { name } } = await addTag(world);
  return { query: { tag: name }, observe: `${API}/tags/${encodeURIComponent(name)}`, body: bytes() };
}

/** A blob that both peers have. */
async function sharedBlob({ peers }) {
  const content = bytes();
  return (await Promise.all(peers.map((peer) => peer.addBytes(content))))[0].hash;
}

/** By operation. The second argument is what `resources` has returned. Words after the operation's id
 * name a request with another media type, to which only the rules for all bodies apply. */
export const requests = {
  listBlobs: listOf(async ({ node }) => addBlob(node)),
  addBlob: taggedUpload,
  putBlob: taggedUpload,
  putBlobVerified: async (world) => {
    const upload = await taggedUpload(world);
    return { ...upload, params: await world.guarded.api('POST', '/blobs',
      { body: upload.body, headers: asOwner(world.guarded) }) };
  },
  getBlobProviders: async (world) => ({ params: { hash: await sharedBlob(world) } }),
  getProviders: async (world) => ({ query: { hashes: await twice(() => sharedBlob(world)) } }),
  listUploads: listOf((world) => addUpload(world, 'uploads')),
  createUpload: () => ({ headers: { ...TUS, 'upload-length': '100' } }),
  continueUpload: tusPatch,
  listImageUploads: listOf((world) => addUpload(world, 'image-uploads')),
  createImageUpload: () =>
    ({ headers: { ...TUS, 'upload-length': '100' }, query: { image: unique(), version: '1' } }),
  continueImageUpload: tusPatch,
  getBlobBatch: async ({ node }) => ({ query: { hashes: await addBlob(node) } }),
  addBlobBatch: async ({ single }) => {
    const content = bytes();
    const { hash } = await single.addBytes(content);
    return { body: batchOf([content]), observe: `${API}/blobs/${hash}` };
  },
  listFiles: listOf(addFile),
  putFile: () => ({ body: bytes() }),
  listShares: listOf(addShare),
  listCollections: listOf(({ node }) => addFolder(node)),
  addCollection: async (world) => ({ ...await taggedUpload(world), body: undefined,
    json: { entries: [{ path: 'a', hash: await addBlob(world.node), mtime: 1_700_000_000_000 }] } }),
  putCollection: async (world) => {
    const dir = tempDir(world.scope);
    writeFileSync(join(dir, 'a'), bytes());
    return { ...await taggedUpload(world), body: execFileSync('tar', ['-cf', '-', '-C', dir, 'a']) };
  },
  pruneStorage: () => ({ json: { dry_run: true } }),
  listTags: listOf(addTag),
  putTag: async ({ node }) => ({ json: { hash: await addBlob(node) } }),
  resolve: async ({ node }) => ({ query: { what: await addBlob(node) } }),

  listImages: listOf(addImage),
  deleteOldImages: async (world, { params }) => {
    await addImage(world, params.name, '2');
    return { query: { keep_last: 1 } };
  },
  // A channel is what this operation can overwrite.
  putImage: async (world, { params: { name } }) => {
    const { hash } = await addImage(world, name, '2');
    await world.node.api('PUT', `/images/${name}/stable`, { json: { version: '1' } });
    const move = { version: '2', counter: 1 };
    const signature = newPublisher(world.scope).sign(
      { cluster: await clusterId(world.node), kind: 'channel', name, channel: 'stable', hash, ...move });
    return { params: { name, version: 'stable' }, json: { ...move, signature } };
  },
  'putImage with a disk': (world, { params }) => ({ params: { ...params, version: '2' }, body: bytes() }),
  // Only the metadata of a version can be overwritten.
  putImageDisk: async ({ node }, { params: { name } }) => {
    const body = bytes();
    await node.api('PUT', `/images/${name}/2`, { body });
    return { params: { name, version: '2' }, query: { os: unique() }, body, observe: `${API}/images/${name}/2` };
  },
  patchImage: () => ({ json: { description: unique() } }),
  deriveImage: (world, { params, hash }) =>
    ({ query: parentQuery({ ...params, hash }), ...patchOf([['C', 1], ['D', bytes()]]) }),
  getImageStatement: (world, { hash }) => ({ query: { hash } }),
  getImageZeros: (world, { hash }) => ({ query: { hash } }),
  openImage: withHash,
  closeImage: withHash,
  getImageImport: async ({ single, url }, { params }) => {
    await single.api('POST', `/images/${params.name}/1/import`, { json: { url } });
  },
  importImage: ({ url }) => ({ json: { url, max_bps: rate() } }),
  importFile: ({ single, url }) => ({ node: single, json: { url, max_bps: rate() } }),
  putImagePlacement: () => ({ json: { replicas: 2 } }),

  rollBackChannel: async ({ node, scope }, { params: { name } }) => {
    const { previous: { version, hash } } = await node.api('GET', `/images/${name}/stable/rollback`);
    const signature = newPublisher(scope).sign(
      { cluster: await clusterId(node), kind: 'channel', name, channel: 'stable', version, hash, counter: 1 });
    return { json: { from: '2', version, counter: 1, signature }, observe: `${API}/images/${name}/stable` };
  },
  listRollouts: listOf(addRollout),
  putImageRollout: () => ({ json: { where: { role: unique() } } }),
  patchImageRollout: () => ({ json: { where: { role: unique() } } }),
  patchConfigRollout: () => ({ json: { paused: false } }),
  changeMemberLabels: () => ({ json: { labels: { test: unique() } } }),

  listOverlays: listOf(addOverlay),
  registerOverlay: async (world) => ({ json: await overlayOf(world) }),

  listConfigurations: listOf(addConfiguration),
  deleteConfiguration: () => ({ query: { force: 'true' } }),
  listFindings: () => ({ query: { passed: 'true' } }),
  publishConfiguration: (world) => ({ body: configurationTar(world) }),
  rollBackConfiguration: (world, { params }) =>
    ({ json: { revision: 1 }, observe: `${API}/configs/${params.name}` }),
  getRevisionBatch: (world, { params }) => ({ query: { hashes: params.hash } }),
  reportFollower: () => ({ json: { path: '/c', revision: 1 } }),
  forgetFollower: ({ node }) => ({ query: { node: node.id } }),

  listDocs: listOf(addDoc),
  createDoc: () => {
    const name = unique();
    return { json: { name }, observe: `${API}/docs/${name}` };
  },
  joinDoc: async ({ peers: [node] }) => {
    const { params: { doc } } = await addDoc({ node });
    const { ticket } = await node.api('POST', `/docs/${doc}/share`, { json: { mode: 'read' } });
    return { json: { ticket, name: doc }, observe: `${API}/docs/${doc}` };
  },
  shareDoc: () => ({ json: { mode: 'read', expires_s: 3600 } }),
  writeDocEntries: (world, { params }) =>
    ({ body: '{"key":"new","value":"x"}\n', observe: `${API}/docs/${params.doc}/entries/new` }),
  putNodeStatus: () => ({ body: Buffer.from('ready') }),
  putDocValue: () => ({ body: bytes() }),
  getDocSync: async ({ node, peers }) => {
    for (const { peer } of peers) await node.api('POST', '/docs/metadata/sync', { json: { peer } });
    return { params: { doc: 'metadata' } };
  },
  syncDoc: ({ peers }) => ({ params: { doc: 'metadata' }, json: { peer: peers[0].peer } }),
  putDocPolicy: () => ({ json: { fetch: 'nothing' } }),
  listAuthors: listOf(({ node }) => node.api('POST', '/authors', { json: {} })),
  addAuthor: () => ({ json: {} }),

  patchLimits: () => ({ json: { per_peer: { upload_bytes_per_s: rate() } } }),
  putSchedules: () => ({ json: { items: [{ from: '22:00', to: '06:00', upload_bytes_per_s: rate() }] } }),
  listTransfers: listOf(addTransfer),
  startTransfer: async ({ node }) => ({ json: { hash: await addBlob(node), max_bps: rate() } }),
  patchTransfer: () => ({ json: { max_bps: rate() } }),

  addPeer: ({ peers }) => ({ json: { address: peers[0].peer } }),
  pingPeer: ({ node, peers }) => ({ node, params: { id: peers[0].id }, json: { count: 1 } }),
  getDiagErrors: listOf(async ({ single, silent }) => {
    await single.tryFetch(
      { hash: randomBytes(32).toString('hex'), peers: [silent.peer], deadline_s: 0.01 });
    return { node: single };
  }),
  testConnection: ({ peers }) => ({ json: { peer: peers[0].id } }),
  testBandwidth: ({ peers }) => ({ json: { peer: peers[0].id, seconds: 1 }, observe: null }),
  putBandwidthBytes: () => ({ body: bytes(), observe: null }),

  listCredentials: listOf(addToken),
  revokeCredentials: () => ({ json: { created_by: 'nobody' } }),
  renewCredential: async (world) => {
    const { name } = (await addToken(world)).params;
    const { id } = (await world.node.api('GET', '/credentials')).items.find((it) => it.name === name);
    return { json: { id, expires_s: 3600 } };
  },
  listTokens: listOf(addToken),
  addToken: () => ({ json: { name: unique(), scopes: ['viewer'], expires_s: 3600 } }),
  getAudit: async (world) => ({ ...await listOf(addToken)(world), query: { action: 'addToken' } }),
  setAccess: async ({ single, peers }) => {
    await single.api('PUT', '/access', { json: { peers: 'members' } });
    return { node: single, json: { peers: [peers[0].id] } };
  },

  newCluster: async (world) => ({ node: await newNode(world), json: { name: 'office' } }),
  leaveCluster: async (world) => ({ node: await newFounder(world) }),
  joinCluster: async (world) =>
    ({ node: await newNode(world), json: { code: (await invite(await newFounder(world))).code } }),
  endDrain: async ({ single }) => {
    await single.api('PUT', `/cluster/members/${single.id}/drain`);
  },
  listInvitations: listOf(({ node }) => invite(node)),
  addInvitation: () => ({ json: { expires_s: 3600 } }),
  listKeys: listOf(addKey),
  deleteKeys: async (world) => {
    const { params: { key } } = await addKey(world);
    return { query: { prefix: key }, observe: `${API}/cluster/kv/${key}` };
  },
  transactKeys: () => {
    const key = unique();
    return { json: { conditions: [{ key, revision: 0 }], writes: [{ key, value: 'new' }] },
      observe: `${API}/cluster/kv/${key}` };
  },
  putKey: () => ({ body: bytes() }),
  listSharedSettings: async ({ node }) => {
    await node.api('PATCH', '/cluster/settings',
      { json: { values: { 'images.grace': '1h', 'log.level': 'info' } } });
  },
  listSites: async ({ node }) => {
    await until('the sites are known', async () => (await node.api('GET', '/cluster/sites')).items.length === 3);
  },
  changeSharedSettings: () => ({ json: { values: { 'images.grace': `${rate() % 1e5 + 600}s` } } }),
  recoverKeys: async ({ scope }) => {
    const [node, ...lost] = await startCluster(scope, 3);
    for (const voter of lost) await voter.kill9();
    await until('the majority is lost', async () => (await keysOf(node)).state === 'no_leader');
    return { node };
  },

  postToNode: (world, { params }) => ({ params: { ...params, path: 'api/v1/blobs' }, body: bytes() }),
  putToNode: async ({ peers }) => ({ json: { hash: await addBlob(peers[0]) } }),
  patchAtNode: (world, { params }) =>
    ({ params: { ...params, path: 'api/v1/limits' }, json: { upload_bytes_per_s: rate() } }),

  login: () => ({ json: { password: PASSWORD } }),
  redeemLoginLink: async ({ guarded }) =>
    ({ json: { code: (await api(guarded, 'POST', '/session/links')).code } }),
  enableRemote: async ({ guarded }) => {
    await api(guarded, 'DELETE', '/remote');
    return { json: {} };
  },
  disableRemote: async ({ guarded }) => {
    await api(guarded, 'PUT', '/remote', { json: {} });
  },
  listServices: listOf(addService),
  putService: ({ single }) => ({ json: { address: `unix:${single.dir}/other.sock`, ttl_s: 3600 } }),
  postToService: () => ({ body: bytes() }),
  putToService: () => ({ body: bytes() }),
  patchAtService: () => ({ body: bytes() }),
  listUsers: listOf(addUser),
  putUser: () => ({ json: { role: 'operator' } }),
};
