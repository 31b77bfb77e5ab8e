// A non-member sends every request of every protocol to a node without a cluster, to a node with
// cluster.secret, to a member and to former members. It learns no content, name, hash or key, and
// changes nothing. As a control, a member then sends the same requests.
//
// The non-member is as close as one can be. It is on the same network, keeps a link, and proves that it
// has no cluster. It knows the node's hashes, names and write keys, and uses two of the node's shares.

import assert from 'node:assert/strict';
import { randomBytes, randomUUID } from 'node:crypto';
import { createServer } from 'node:http';
import { before, describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';

import { admit, clusterOf, startNode, untilLinked, untilVoters } from '../lib/cluster.mjs';
import { FirnDoc } from '../lib/docs.mjs';
import { Reader, unbase32 } from '../lib/iroh_wire.mjs';
import { callKey, untilLocal } from '../lib/kv.mjs';
import { blake3, clusterKey, clusterSecret, definedTypes } from '../lib/peer_messages.mjs';
import { bytes, fromHex, keyPair, nodeKey, raftMember, RawPeer, sized, varints } from '../lib/raw_peer.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { serve } from '../lib/server.mjs';
import { letRun, until } from '../lib/wait.mjs';
import { FRAME, FRAMES, GOSSIP, GOSSIP_STREAMS, LINK, linkRecord, RECORD, STREAMS } from './non_member_requests.mjs';

/** Every private name and content contains this text. */
const MARKER = 'confidential';
const SHARED_DOCS = ['metadata', 'cluster-config', 'node-state', 'image-catalogue'];
const ALPNS = [...Object.keys(STREAMS), ...Object.keys(GOSSIP_STREAMS), LINK];

const scope = fileScope();
const cases = {}; // the results of prepare(), by title
let origin; // has shares that the nodes under test download
let members; // of the cluster with a member list, at any time
let member; // these two continue with the keys of nodes
let consumer;

const hex = (buffer) => buffer.toString('hex');

test('there is a request for every protocol and message type', () => {
  assert.deepEqual([...ALPNS].sort(), definedTypes('protocols'));
  const tables = [...Object.values(STREAMS), { sets: ['frames'], requests: FRAMES },
    { sets: ['gossipMessages', 'liveMessages'], requests: GOSSIP }];
  for (const { sets = [], requests } of tables) {
    const covered = new Set(Object.keys(requests).join(' ').match(/\b[A-Z_]+\b/g));
    assert.deepEqual([...covered].sort(), sets.flatMap(definedTypes).sort());
  }
});

// ---- the nodes ------------------------------------------------------------------

const content = (size = 20_000) => bytes(MARKER, randomBytes(size), MARKER);
const privateName = (node) => `${MARKER}-${node.id.slice(0, 8)}`;
const itemsOf = async (node, path) => (await node.api('GET', path)).items;
const addNamed = async (node, name, body = content()) =>
  (await node.api('POST', `/blobs?name=${name}&tag=${name}-tag`, { body })).hash;

/** Write a short value, which gossip carries with its entry, and a long one. */
async function putValues(node, doc, prefix) {
  const put = (key, body) => node.api('PUT', `/docs/${doc}/entries/${prefix}-${key}`, { body });
  return [(await put('short', content(8))).hash, (await put('long', content())).hash];
}

/** Add private content of each kind. Returns the hashes. */
async function addPrivate(node, name) {
  const file = await addNamed(node, name);
  const { hash: part } = await node.api('POST', '/blobs?keep=cache', { body: content() });
  const folder = await node.api('POST', `/collections?tag=${name}-folder`, { json: { entries: [{ path: name, hash: part }] } });
  const image = await node.api('PUT', `/images/${name}/1`, { body: content() });
  const [value, longValue] = await putValues(node, MARKER, name);
  const [, metadata] = await putValues(node, 'metadata', name);
  await putValues(node, 'cluster-config', name);
  return { file, part, folder: folder.hash, image: image.hash, value, 'long value': longValue, 'value in metadata': metadata };
}

/** Start a node that has private content from the time before any cluster. */
async function start(name, cluster = '') {
  const node = await startNode(scope, { name, cluster, discovery: ['exchange'], args: ['--cluster.voters=1'] });
  const ticket = await (await FirnDoc.create(node, MARKER)).share('write');
  node.privateDoc = keyPair(unbase32(ticket.slice('doc'.length)).subarray(3, 35));
  await node.api('DELETE', `/access/tickets/${hex(node.privateDoc.id)}`);
  await putValues(node, 'metadata', `${MARKER}-early`);
  return Object.assign(node, { secret: cluster, raft: { id: 1, epoch: 1 } });
}

/** Give a node its shares, and start its non-member. Returns the context of the requests. `linked` is a
 * node that it has or had a link to. */
async function prepare(node, linked) {
  const name = privateName(node);
  const hashes = { ...node.hashes, 'revoked share': await addNamed(node, `${name}-revoked`) };
  await node.ticket(hashes['revoked share']);
  await node.api('DELETE', `/access/tickets/${hashes['revoked share']}`);

  const sharedBytes = randomBytes(20_000);
  const sharedBlob = fromHex(await addNamed(node, `${name}-shared`, sharedBytes));
  await node.ticket(hex(sharedBlob));
  const sharedDoc = await FirnDoc.create(node, `${name}-shared`);
  await sharedDoc.put('public key', 'public value');
  await sharedDoc.share('read');

  const keys = [node.privateDoc, ...['', node.secret].flatMap((secret) =>
    SHARED_DOCS.map((doc) => keyPair(clusterKey(secret, 'document', doc))))];
  const docs = (await itemsOf(node, '/docs')).filter((doc) => doc.name !== sharedDoc.name)
    .map((doc) => [doc.name, keys.find(({ id }) => hex(id) === doc.id)]);
  assert.ok(docs.length > SHARED_DOCS.length && docs.every(([, key]) => key));

  const wanted = await addNamed(origin, `${name}-wanted`, content(200_000));
  Object.assign(node, { linked, file: fromHex(hashes.file), wanted: fromHex(wanted) });
  return {
    node,
    peer: RawPeer.start(scope, ALPNS),
    secret: node.secret, // as a former member knows it
    proven: '',
    invitation: keyPair(),
    shared: { blob: sharedBlob, bytes: sharedBytes, doc: { id: fromHex((await sharedDoc.info()).id) } },
    objects: {
      blob: { ...Object.fromEntries(Object.entries(hashes).map(([what, hash]) => [what, fromHex(hash)])), absent: randomBytes(32) },
      folder: { folder: fromHex(hashes.folder), absent: randomBytes(32) },
      doc: { ...Object.fromEntries(docs), absent: keyPair() },
      name: { file: name, tag: `${name}-tag`, image: `image:${name}:1`, 'shared file': `${name}-shared`, absent: 'absent' },
    },
  };
}

before(async () => {
  const secret = randomUUID();
  const [lone, withSecret, fellow, leader, left, removed, other, memberNode, consumerNode] = await Promise.all([
    start('lone'), start('with-secret', secret), start('fellow', secret), start('leader'), start('left'),
    start('removed'), ...['origin', 'member', 'consumer'].map((name) => startNode(scope, { name, discovery: ['exchange'] }))]);
  origin = other;
  await lone.connect(origin.peer);
  await withSecret.connect(fellow.peer);
  await untilLinked(withSecret, fellow);

  await leader.quiet('cluster', 'new', MARKER);
  for (const node of [left, removed, memberNode]) await admit(leader, node);
  await admit(leader, consumerNode, '--consumer');
  members = [leader, left, removed, memberNode, consumerNode];
  await untilVoters(members, 1);
  assert.equal((await callKey(leader, 'PUT', MARKER, { body: MARKER })).status, 200);
  for (const node of [leader, left, removed]) {
    await untilLocal(node, MARKER);
    Object.assign(node, { secret: clusterSecret(node), raft: raftMember(node) });
  }
  [member, consumer] = await Promise.all([memberNode, consumerNode].map((node) => RawPeer.replace(scope, node)));

  const service = await serve(scope, createServer((_, response) => response.end(MARKER)));
  await Promise.all([lone, withSecret, leader, left, removed].map(async (node) => {
    node.hashes = await addPrivate(node, privateName(node));
    node.token = await node.newToken(MARKER, 'blobs:read');
    node.service = `${MARKER}-service`;
    await node.quiet('services', 'register', node.service, service);
  }));
  await left.quiet('cluster', 'leave', '--yes');
  await leader.quiet('cluster', 'remove', '--yes', removed.id);
  await until('the node knows of its removal', async () => (await clusterOf(removed)).state === 'removed');

  await Promise.all(Object.entries({
    'a node without a cluster': [lone, origin],
    'a node with cluster.secret': [withSecret, fellow],
    'a member': [leader, member],
    'a node that has left': [left, leader],
    'a removed node': [removed, leader],
  }).map(async ([title, nodes]) => { cases[title] = await prepare(...nodes); }));
});

// ---- sending --------------------------------------------------------------------

/** `[label, context]` for each object of a kind, or for a request without an object. */
const objectsOf = (c, about) =>
  about ? Object.entries(c.objects[about]).map(([label, object]) => [label, { ...c, [about]: object }]) : [['', c]];

/** Send one request on a new connection. Returns all that the peer can observe of the result. */
async function send(c, alpn, { make, isOpen, isLive = isOpen, isUni }) {
  const connection = (await c.peer.dial(c.node, alpn)).send(isUni ? 'uni' : 'bidi', make(c));
  const received = () => bytes(connection.received, ...Object.values(connection.incoming));
  if (!isOpen) connection.finish();
  await until(`the node responds on ${alpn}`, () => connection.hasEnded || (isLive && received().length > 0));
  const { isComplete, reset, closed, reason } = connection;
  const end = isComplete ? 'finished' : reset !== undefined ? `reset ${reset}` : `closed ${closed}: ${reason}`;
  connection.close();
  return { received: received(), end: isLive && received().length > 0 ? 'open' : end };
}

/** The objects whose results reveal that they exist. */
const revealed = (results) => Object.keys(results).filter((label) => !isDeepStrictEqual(results[label], results.absent));

/** Send every request about every object. Returns those that the node has not refused. */
async function answeredRequests(c) {
  const answered = [];
  await Promise.all(Object.entries(STREAMS).map(async ([alpn, { requests }]) => {
    for (const [name, request] of Object.entries(requests)) {
      const results = {};
      for (const [label, context] of objectsOf(c, request.about)) results[label] = await send(context, alpn, request);
      if (request.about) answered.push(...revealed(results).map((label) => `${alpn} ${name}: ${label}`));
      else if (!isRefusal(request, results[''].received)) answered.push(`${alpn} ${name}`);
    }
  }));
  return answered;
}

const isRefusal = ({ refusal }, received) => received.length === 0 || refusal?.(received);

const answeredQueries = (link) =>
  Object.entries(link.results).flatMap(([name, results]) => revealed(results).map((label) => `${name}: ${label}`));

/** Send all gossip messages for each document, and return the documents that the node has named. The
 * response for the shared document comes last. The connection stays open. */
async function gossip(c, alpn, key) {
  const topics = objectsOf({ ...c, key }, 'doc')
    .map(([, each]) => [each.doc.id, Object.values(GOSSIP).map((make) => make(each))]);
  const connection = await c.peer.dial(c.node, alpn);
  for (const stream of GOSSIP_STREAMS[alpn]([...topics, [c.shared.doc.id, [GOSSIP.JOIN(), GOSSIP.SHUFFLE(c)]]]))
    connection.send(...stream);
  const hasTopic = ({ id }) => connection.transcript.some((data) => data.includes(id));
  await until(`the node responds on ${alpn}`, () => hasTopic(c.shared.doc));
  return Object.keys(c.objects.doc).filter((label) => hasTopic(c.objects.doc[label]));
}

/** A link that requests every record that the node offers. */
class Link {
  frames = [];
  #used = 0;
  #requests = 0;

  /** Link, and send every frame. `results` has the response to each query about each object. */
  static async open(c) {
    const link = new Link();
    const queries = [];
    const frames = Object.entries(FRAMES).flatMap(([name, row]) => objectsOf(c, row.about).map(([label, context]) => {
      const request = ++link.#requests;
      if (row.response) queries.push({ name, label, request, row });
      return row.make({ ...context, request });
    }));
    link.connection = await c.peer.dial(c.node, LINK);
    link.connection.onData = () => link.#read(c.peer);
    link.connection.send('bidi', bytes(...frames));
    link.results = {};
    for (const { name, label, request, row } of queries)
      (link.results[name] ??= {})[label] = await link.#response(row, request);
    return link;
  }

  #read(peer) {
    const all = new Reader(this.connection.received.subarray(this.#used));
    for (let frame; (frame = nextFrame(all)); this.frames.push(frame)) {
      this.#used += sized([frame.type], frame.body).length;
      const r = new Reader(frame.body);
      if (frame.type === FRAME.ASK) this.connection.send('more', linkRecord(peer));
      if (frame.type !== FRAME.OFFER) continue;
      const keys = r.list(() => [r.take(33), r.varint()][0]);
      this.connection.send('more', sized([FRAME.ASK], varints(keys.length), ...keys));
    }
  }

  /** The response without the request's number, or null if the node has closed the link. */
  async #response({ response }, request) {
    const number = varints(request);
    const find = () => this.frames.find(({ type, body }) => type === response && body.indexOf(number) === 0);
    await until('the node responds to a query', () => find() || this.connection.hasEnded);
    return find()?.body.subarray(number.length) ?? null;
  }

  ask(c, row) {
    const request = ++this.#requests;
    this.connection.send('more', row.make({ ...c, request }));
    return this.#response(row, request);
  }

  hasRecord(node, kind) {
    return this.frames.some(({ type, body }) => type === FRAME.RECORD && body.includes(bytes(fromHex(node.id), [kind])));
  }
}

function nextFrame(reader) {
  try {
    const frame = reader.sized();
    return { type: frame[0], body: frame.subarray(1) };
  } catch {
    return undefined; // the rest has not arrived
  }
}

// ---- observing ------------------------------------------------------------------

const entriesOf = (node, doc) => itemsOf(node, `/docs/${doc}/entries?limit=1000`);

/** All that a peer might change. Members keep updating their own entries about nodes and replicas. */
async function observe({ node }) {
  const state = {};
  const fields = { blobs: 'hash', tags: 'name hash', files: 'name hash', images: 'name version hash', docs: 'name id',
    shares: 'id', services: 'name node', tokens: 'name', 'cluster/invitations': 'id', 'cluster/kv': 'key revision' };
  for (const [path, names] of Object.entries(fields)) {
    const { status, body } = await node.call('GET', `/api/v1/${path}`);
    state[path] = body.items?.map((item) => names.split(' ').map((name) => item[name]).join(' ')).sort() ?? status;
  }
  for (const { name } of await itemsOf(node, '/docs')) {
    state[`document ${name}`] = (await entriesOf(node, name))
      .filter(({ key }) => !/^(copy|node|progress|[0-9a-f]{64})\//.test(key))
      .map(({ key, hash }) => `${key} ${hash}`);
  }
  const { members: list, keys: { term, voters } } = await clusterOf(node);
  return { ...state, members: list.map(({ id }) => id), term, voters, access: (await node.api('GET', '/access')).peers };
}

/** `[what, bytes]` for all that the node must not reveal. */
async function secretsOf({ node, objects, shared, searched = [] }) {
  const hashes = [...Object.entries(objects.blob).filter(([label]) => label !== 'absent'), ['a download', node.wanted],
    ...searched.map((hash) => ['a search', fromHex(hash)])];
  for (const { hash, names, tags } of await itemsOf(node, '/blobs')) hashes.push([`${[...names, ...tags]}`, fromHex(hash)]);
  const keys = [['the key of the node', nodeKey(node).seed]];
  for (const { name, id } of (await itemsOf(node, '/docs')).filter((doc) => doc.id !== hex(shared.doc.id))) {
    keys.push([`the id of ${name}`, fromHex(id)]);
    for (const { key, hash, size } of await entriesOf(node, id)) if (size > 0) hashes.push([`${key} in ${name}`, fromHex(hash)]);
  }
  for (const [name, { seed }] of Object.entries(objects.doc)) keys.push([`the write key of ${name}`, seed]);
  const binary = [...hashes.map(([what, hash]) => [`the hash of ${what}`, hash]), ...keys];
  const texts = {
    'a name or content': MARKER, 'the cluster secret': node.secret, 'a token': node.token, 'the owner token': node.ownerToken(),
  };
  return [...binary, ...binary.map(([what, data]) => [what, hex(data)]), ...Object.entries(texts).filter(([, text]) => text)];
}

/** Returns what the non-member has learned on any of its connections, whichever side has dialled. */
async function leaks(c) {
  const secrets = await secretsOf(c);
  return [...new Set(c.peer.connections.flatMap(({ alpn, transcript }) =>
    secrets.filter(([, secret]) => transcript.some((data) => data.includes(secret))).map(([what]) => `${alpn}: ${what}`)))];
}

/** Do what makes a node announce, search and gossip. Only a download by a bare hash may query
 * non-members, so there is none. Returns the hashes that the node has searched for unsuccessfully. */
async function work({ node }) {
  const name = `${privateName(node)}-later`;
  const missing = await addNamed(origin, `${name}-revoked`);
  const revoked = await origin.ticket(missing);
  await origin.api('DELETE', `/access/tickets/${missing}`);
  await node.startTransfer({ ticket: revoked });
  const absent = hex(randomBytes(32));
  await node.startTransfer({ hash: absent, peers: [origin.peer] });

  await node.ticket((await addPrivate(node, name)).file);
  await node.fetch({ ticket: await origin.ticket(hex(node.wanted)) });
  await node.remove(await addNamed(node, `${name}-removed`), { force: true });
  const doc = await FirnDoc.create(origin, name);
  await putValues(origin, name, name);
  const joined = await FirnDoc.join(node, await doc.share('write'), `${name}-joined`);
  await until('the node has the values', () => joined.get(`${name}-long`));
  assert.notEqual((await node.cli(['get', `${name}-nowhere`], { cwd: tempDir(scope) })).code, 0);
  return [missing, absent];
}

/** Download from a fellow member by name, and search for an image after that member has stopped. */
async function workInCluster({ node }) {
  const name = privateName(node.linked);
  const hashes = await addPrivate(node.linked, name);
  const { hash: lost } = await node.linked.addImage(`${name}:2`);
  await node.succeed(['get', name], { cwd: tempDir(scope) });
  await until('the node has the image', () => node.api('GET', `/images/${name}/1/disk`));
  await until('the node has the value', () => node.api('GET', `/docs/metadata/entries/${name}-long`));
  await until('the node knows the second version', () => node.api('GET', `/images/${name}/2`));
  await node.linked.stop();
  await node.call('GET', `/api/v1/images/${name}/2/disk?timeout=1`);
  return [...Object.values(hashes), lost];
}

// ---- the non-member -------------------------------------------------------------

const HAS_MEMBER_LIST = ['a member', 'a removed node'];
const TITLES = ['a node without a cluster', 'a node with cluster.secret', 'a node that has left', ...HAS_MEMBER_LIST];

describe('a non-member learns no content, name, hash or key, and changes nothing', { concurrency: true }, () => {
  for (const title of TITLES) {
    test(title, async (t) => {
      const c = cases[title];
      const earlier = await observe(c);

      await t.test('further streams of a link', async () => {
        const find = FRAMES.FIND.make({ name: c.objects.name.file, request: 1 });
        const greeting = bytes(FRAMES.HELLO.make(), FRAMES.MEMBER.make(c), FRAMES.MEMBERS.make(c));
        const connection = (await c.peer.dial(c.node, LINK)).send('bidi', greeting).send('uni', find).send('bidi', find);
        await until('the node refuses the stream', () => connection.hasEnded);
        assert.ok(!connection.isComplete);
      });

      const link = await Link.open(c);
      await t.test('queries on a link', () => {
        assert.deepEqual(answeredQueries(link), []);
        assert.ok(!link.frames.some(({ type }) => type === FRAME.ERROR));
        assert.equal(link.connection.hasEnded, HAS_MEMBER_LIST.includes(title));
      });

      await t.test('requests on streams', async () => {
        assert.deepEqual(await answeredRequests(c), []);
      });

      await t.test('a share opens its content, but not its name', async () => {
        const { blob, bytes: expected, doc } = c.shared;
        const request = (alpn, name) => send({ ...c, blob, doc }, alpn, STREAMS[alpn].requests[name]);
        assert.ok((await request('/iroh-bytes/4', 'GET')).received.includes(expected.subarray(0, 16_384)));
        assert.ok((await request('/iroh-sync/1', 'INIT with FINGERPRINT')).received.includes(blake3('public value')));
        if (link.connection.hasEnded) return;
        assert.notDeepEqual(await link.ask({ ...c, blob }, FRAMES.HAVE_ASK), link.results.HAVE_ASK.absent);
        assert.deepEqual(await link.ask({ ...c, blob }, FRAMES['FIND by hash']), link.results['FIND by hash'].absent);
      });

      await t.test('gossip', async () => {
        for (const alpn of Object.keys(GOSSIP_STREAMS)) assert.deepEqual(await gossip(c, alpn, 'planted'), [], alpn);
      });

      await t.test('the links of members stay hidden', () => {
        assert.deepEqual(members.filter((node) => node !== c.node && link.hasRecord(node, RECORD.LINKS)).map(({ id }) => id), []);
      });

      await t.test('nothing has changed', async () => {
        assert.deepEqual(await observe(c), earlier);
      });

      await t.test('nothing is revealed, also while the node works', async () => {
        c.searched = await work(c);
        if (title === 'a node with cluster.secret') c.searched.push(...await workInCluster(c));
        await letRun(c.node, 2);
        if (title === 'a node without a cluster')
          await until('the peer has the map', () => link.hasRecord(c.node, RECORD.LINKS) && link.hasRecord(c.node, RECORD.FLOWS));
        assert.deepEqual(await leaks(c), []);
        assert.ok(c.peer.connections.some(({ wasAccepted }) => wasAccepted), 'the node has dialled its guest');
        assert.ok(!JSON.stringify(await observe(c)).includes('planted'));
      });
    });
  }
});

// ---- the control ----------------------------------------------------------------

describe('the same requests of a member succeed', () => {
  let c;
  const untilPlanted = (key) => until(`the node has "${key}"`, async () =>
    (await entriesOf(c.node, MARKER)).some((entry) => entry.key === key));

  before(async () => {
    const { node, secret } = cases['a member'];
    const code = unbase32((await node.quiet('cluster', 'invite')).slice('join'.length));
    c = { ...cases['a member'], peer: member, proven: secret, invitation: keyPair(clusterKey(hex(code.subarray(33, 49)), 'code')) };
  });

  test('on a link', async () => {
    const link = await Link.open(c);
    // By name, a link finds only the reserved tags.
    for (const [name, results] of Object.entries(link.results))
      assert.ok(revealed(results).includes(FRAMES[name].about === 'name' ? 'image' : 'file'), name);
    const hash = fromHex(await addNamed(c.node, 'announced'));
    await until('the node announces a blob',
      () => link.frames.some(({ type, body }) => type === FRAME.ANNOUNCE && body.includes(hash)));
    await until('the node has the record', async () => (await itemsOf(c.node, '/services')).some(({ name }) => name === 'planted'));
  });

  test('on streams', async () => {
    const nonMember = cases['a member'];
    await Link.open({ ...c, peer: consumer });
    for (const [alpn, { requests }] of Object.entries(STREAMS)) {
      for (const [name, request] of Object.entries(requests).filter(([, { isVoid }]) => !isVoid)) {
        const [, context] = objectsOf(c, request.about).find(([label]) => ['', 'file', 'folder', MARKER].includes(label));
        const refused = await send({ ...context, ...nonMember }, alpn, request);
        const { received, end } = await send({ ...context, peer: request.sender ? consumer : member }, alpn, request);
        assert.ok(received.length > 0 && !received.equals(refused.received), `${alpn} ${name}: ${end}`);
        if (request.plants) await untilPlanted(request.plants);
      }
    }
  });

  test('by gossip', async () => {
    for (const alpn of Object.keys(GOSSIP_STREAMS)) {
      assert.ok((await gossip(c, alpn, `planted by ${alpn}`)).includes(MARKER), alpn);
      await untilPlanted(`planted by ${alpn}`);
    }
  });

  test('and the checks notice it', async () => {
    const found = (await leaks(c)).join('\n');
    for (const what of ['a name or content', 'the hash of file', 'the id of metadata', 'the cluster secret'])
      assert.ok(found.includes(what), what);
    const state = await observe(c);
    for (const part of ['tags', 'services', 'cluster/kv', `document ${MARKER}`]) assert.match(`${state[part]}`, /planted/, part);
  });

  test('until it is removed, although it still has the secret', async () => {
    await c.node.quiet('cluster', 'remove', '--yes', member.id);
    await until('the node has forgotten the services of the member',
      async () => !`${(await observe(c)).services}`.includes('planted'));
    const earlier = await observe(c);
    assert.deepEqual(await answeredRequests(c), []);
    assert.deepEqual(await observe(c), earlier);
  });
});
