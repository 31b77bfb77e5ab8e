// A hostile consumer sends every forbidden message to the other nodes, and nothing changes on them.
// As a control, a full member then sends the same messages. docs/consumers covers document entries.

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { createServer } from 'node:http';
import { before, test } from 'node:test';

import { admit, clusterOf, keysOf, startCluster, startNode, startNodes, untilLinked, untilVoters } from '../lib/cluster.mjs';
import { configHelpers } from '../lib/configs.mjs';
import { callKey, raftProcess, untilLocal } from '../lib/kv.mjs';
import {
  clusterSecret, command, definedTypes, FAR_AHEAD, forwardedUpload, helloFrame, keepFile, listFiles, MALFORMED, membersFrame,
  RAFT_MESSAGES, raftStreamHead,
} from '../lib/peer_messages.mjs';
import {
  bytes, fromHex, keyPair, raftMember, RawPeer, readVarints, sized, u64, varints,
} from '../lib/raw_peer.mjs';
import { fileScope, tempDir } from '../lib/scope.mjs';
import { serve } from '../lib/server.mjs';
import { until } from '../lib/wait.mjs';

const RAFT = '/firn/raft/6';
const CLOSE = { oldEpoch: 2, lostEntries: 3, malformed: 4, raftStream: 6, protocol: 8 };
const STATUS = { done: 0, busy: 3, refused: 5, forbidden: 6 };
const RESULT = { done: 0, notFound: 2, full: 3 };

const scope = fileScope();
let leader; // the only voter, so that load causes no election
let follower;
let nodes; // both of them
let consumerNode;
let memberNode;
let consumer; // these two continue with the keys of those nodes
let member;

// ---- the decisions ------------------------------------------------------------

const ALLOWED = 'allowed';
const reportKey = (node, name = 'web', path = 0) =>
  `firn/followers/${name}/${node.id}/${String(path).padStart(16, '0')}`;

const newId = () => keyPair().id;
const someone = { added: newId(), expelled: newId(), expired: newId(), code: newId(), otherCode: newId() };

const memberRecord = (from, ...record) => membersFrame(clusterSecret(from), from.key, ...record);
const addRecord = (from, id) => memberRecord(from, 1, id, bytes([1, 0], sized('invented')));
const inviteRecord = (from, id) => memberRecord(from, 3, id, varints(Date.now() + 600_000, 1));

/** Every type that the sources define is either allowed, or has a message that a test sends. */
const TYPES = {
  protocols: {
    'iroh-bytes': ALLOWED,
    'firn/bytes': ALLOWED,
    'firn/blobs': ALLOWED,
    'iroh-gossip': ALLOWED,
    'iroh-sync': ALLOWED,
    'firn/sync': ALLOWED,
    'firn/progress': ALLOWED,
    'firn/reports': ALLOWED,
    'firn/join': ALLOWED,
    'firn/relay': ALLOWED,
    'firn/node': ALLOWED,
    'firn/logs': ALLOWED,
    'firn/raft': ALLOWED,
    'firn/files': ALLOWED,
    'firn/http': () => forwardedUpload('planted'),
    'firn/service': () => bytes('echo\n'),
    'firn/access': () => bytes(Buffer.alloc(32), [1]),
    'firn/drain': () => bytes([1]),
  },
  frames: {
    HELLO: ALLOWED,
    PING: ALLOWED,
    PONG: ALLOWED,
    OFFER: ALLOWED,
    ASK: ALLOWED,
    RECORD: ALLOWED,
    HAVE_ASK: ALLOWED,
    HAVE: ALLOWED,
    ANNOUNCE: ALLOWED,
    ERROR: ALLOWED,
    MEMBER: ALLOWED,
    FIND: ALLOWED,
    FOUND: () => sized([13], varints(1, 1), randomBytes(32), [0, 1], sized('motd')),
    MEMBERS: ALLOWED,
    QUERY: ALLOWED,
    REPORT: ALLOWED,
  },
  memberRecords: {
    ADD: (from) => addRecord(from, someone.added),
    REMOVE: (from) => memberRecord(from, 2, someone.expelled, [1, 0]),
    INVITE: (from) => inviteRecord(from, someone.otherCode),
    WITHDRAW: (from) => memberRecord(from, 4, someone.code),
    LEVEL: (from) => memberRecord(from, 5, fromHex(from.id), [99]),
    EXPIRE: (from) => memberRecord(from, 6, someone.expired, [1]),
    CHECKPOINT: (from) => memberRecord(from, 7, fromHex(from.id),
      bytes([1], fromHex(follower.id), [0, 0, 0, 1, 4], u64(Date.now()).reverse().subarray(1))),
    ENDORSE: (from) => memberRecord(from, 8, fromHex(from.id), bytes([1], randomBytes(32))),
    DEMOTE: (from) => memberRecord(from, 9, someone.added, [1, 0]),
  },
  logRequests: {
    SHIP: ALLOWED,
    QUERY_LOG: () => bytes([2], Buffer.alloc(32), sized('follower'), [0, 0]),
    QUERY_AUDIT: () => bytes([3], Buffer.alloc(32), sized('follower'), [0, 0]),
  },
  fileRequests: {
    LIST: ALLOWED,
    KEEP: (from) => keepFile('forged', fromHex(from.id)),
  },
  raftMessages: RAFT_MESSAGES,
  raftRequests: {
    WRITE: ALLOWED,
    READ: ALLOWED,
    LEADER: ALLOWED,
    JOIN: ALLOWED,
    LEAVE: () => bytes([5], fromHex(follower.id)),
    RECOVER: () => bytes([6], Buffer.alloc(8)),
    COMPARE: ALLOWED,
    CLAIM: ALLOWED,
  },
  // The control runs them in this order. Each one changes the key "k".
  commands: {
    PUT: () => command(1, { key: 'k', value: 'forged', ttl: 600_000 }),
    RENEW: () => command(3, { key: 'k' }),
    DELETE: () => command(2, { key: 'k' }),
    LOAD: (revision) => command(6, { key: 'k', value: 'forged', revision, ttl: 600_000 }),
    EXPIRE: () => command(4, { key: 'k' }),
    TXN: () => command(7, { value: bytes(varints(7, 0, 1, 6), 'k', 'forged') }),
    OWN_TXN: () => command(8, { value: bytes(varints(7, 0, 6, 6), 'firn/k', 'forged') }),
    BEGIN: (revision) => command(5, { revision: revision + FAR_AHEAD }),
  },
};

const forbidden = (types) => Object.entries(types).filter(([, how]) => typeof how === 'function');

test('the table has a decision for every protocol and message type', () => {
  for (const [set, types] of Object.entries(TYPES)) {
    const defined = new Set(definedTypes(set).map((type) => type.replace(/^\/(.*)\/\d+$/, '$1')));
    assert.deepEqual(Object.keys(types).sort(), [...defined].sort(), set);
  }
});

// ---- sending ------------------------------------------------------------------

const raftHead = (from, to, head) => raftStreamHead(raftMember(to), { id: from.raftId, ...head });

/** A malformed length follows the messages, so the node closes the connection once it has read
 * them. Returns the close code. */
async function sendRaft(from, to, messages, head) {
  const content = bytes(raftHead(from, to, head), ...messages.map((m) => sized(m)), MALFORMED);
  return (await from.dial(to, RAFT)).send('uni', content).untilClosed();
}

/** Returns the status of the response, and the result of a write. */
function requestRaft(from, request) {
  return until('the leader handles the request', async () => {
    const { received, isComplete } = await from.request(leader, RAFT, request);
    const [status, , , , result] = readVarints(received, 5);
    return isComplete && [STATUS.done, STATUS.refused, STATUS.forbidden].includes(status) && { status, result };
  });
}
const write = (from, content) => requestRaft(from, bytes([1], content));

/** Send frames on a new link, and wait until the node has read them. Returns the bytes that it has sent. */
async function sendFrames(from, to, ...frames) {
  const token = randomBytes(8);
  const link = (await from.dial(to, '/firn/node/1'))
    .send('bidi', bytes(helloFrame(), ...frames, sized([2], token, [0])));
  await until('the node responds to the ping', () => link.received.includes(token));
  link.close();
  await until('the link is closed', async () => !await to.isLinkedTo(from.id));
  return link.received;
}

// ---- observing ----------------------------------------------------------------

/** The read passes through the Raft process, so that process has handled all earlier messages. */
function observe() {
  return Promise.all(nodes.map(async (node) => {
    const value = await untilLocal(node, 'k');
    const { term, voters, revision } = await keysOf(node);
    return { value, term, voters, revision, process: raftProcess(node), ...raftMember(node) };
  }));
}

async function assertNoEffect(action) {
  const earlier = await observe();
  await action(earlier[0]);
  assert.deepEqual(await observe(), earlier);
}

const untilCounted = (node, protocol) => until(`the node has counted a refusal in "${protocol}"`,
  () => node.metric(`firn_consumer_refusals_total\\{protocol="${protocol}"\\}`));

async function memberList(node) {
  const { members, feature_level: level } = await clusterOf(node);
  const { items } = await node.api('GET', '/cluster/invitations');
  return JSON.stringify([members.map((m) => [m.id, m.consumer]).sort(), items.map((i) => i.id).sort(),
    level.current]);
}

async function untilLeads() {
  await until('a write succeeds', async () => (await callKey(follower, 'PUT', 'other')).status === 200);
  return keysOf(leader);
}

// ---- the consumer -------------------------------------------------------------

before(async () => {
  [leader, follower, consumerNode, memberNode] = await startNodes(scope,
    ['leader', 'follower', 'consumer', 'member'], { args: ['--cluster.voters=1'], discovery: ['exchange'] });
  nodes = [leader, follower];
  for (const node of [consumerNode, memberNode])
    await node.quiet('services', 'register', 'inventory', `unix:${tempDir(scope, '/tmp')}/api.sock`);
  await leader.quiet('cluster', 'new');
  await admit(leader, consumerNode, '--consumer');
  for (const node of [follower, memberNode]) await admit(leader, node);
  await untilVoters([...nodes, consumerNode, memberNode], 1);
  for (const node of nodes) await untilLinked(node, consumerNode, memberNode);
  assert.equal((await callKey(leader, 'PUT', 'k', { body: 'original' })).status, 200);
});

test('a consumer receives the keys, but does not define file names', async (t) => {
  assert.equal(await untilLocal(consumerNode, 'k'), 'original');
  assert.equal((await callKey(consumerNode, 'GET', 'k')).value, 'original');
  const [theirs, ours] = await Promise.all([consumerNode, memberNode].map(
    (node) => node.addBytes(randomBytes(100), { tag: node.id.slice(0, 8) + '.txt' })));
  const find = (node) => leader.cli(['get', `${node.id.slice(0, 8)}.txt`], { cwd: tempDir(t) });
  assert.equal((await find(memberNode)).code, 0);
  assert.equal((await find(consumerNode)).code, 4);
  await leader.fetch({ hash: theirs.hash, peers: [consumerNode.id] });
  await consumerNode.fetch({ hash: ours.hash, peers: [memberNode.id] });
  for (const node of nodes)
    assert.deepEqual((await node.api('GET', '/audit?action=refuseConsumer')).items, []);

  await until('the follower has the link records of both nodes', async () =>
    (await follower.api('GET', '/services')).items.length > 0 &&
    (await follower.topology()).nodes.some(({ id, free }) => id === consumerNode.id && free > 0));
  [consumer, member] = await Promise.all([consumerNode, memberNode].map((n) => RawPeer.replace(scope, n)));
});

test('an honest consumer has announced no service', async () => {
  const linkRecord = (origin) => sendFrames(member, follower, sized([5, 1], fromHex(origin.id), [2]));
  assert.ok((await linkRecord(member)).includes('inventory'));
  const record = await linkRecord(consumer);
  assert.deepEqual(['consumer', 'inventory'].filter((text) => record.includes(text)), ['consumer']);
});

test('a consumer can neither vote, lead nor raise the term', () => assertNoEffect(async ({ term }) => {
  for (const [type, make] of forbidden(TYPES.raftMessages)) {
    const messages = [make(term + 10, consumer, leader), make(term, consumer, leader)];
    for (const node of nodes)
      assert.ok([CLOSE.malformed, CLOSE.lostEntries].includes(await sendRaft(consumer, node, messages)), type);
  }
  for (const node of nodes) {
    await untilCounted(node, 'raft');
    await until('the refusal is audited', async () =>
      (await node.api('GET', `/audit?action=refuseConsumer&name=${consumer.id}`)).items.length);
  }
  // An honest consumer with a higher term would never accept the log again.
  await until('the leader makes the consumer rejoin', async () => CLOSE.lostEntries ===
    await sendRaft(consumer, leader, [TYPES.raftMessages.APPEND_ENTRIES_RESULT(term + 10)]));
}));

test('a consumer cannot stop the leader with false acknowledgements', () => assertNoEffect(async ({ term }) => {
  const indexes = [0, 1, 2, 5, 20, FAR_AHEAD, 2n ** 64n - 1n];
  const results = indexes.flatMap((rejected) =>
    indexes.map((last) => bytes([2], varints(term, rejected, last, 0, 0))));
  assert.equal(await sendRaft(consumer, leader, [...results, ...results]), CLOSE.malformed);
}));

test('a consumer cannot announce a recovery, or pose as another server', () => assertNoEffect(async ({ epoch }) => {
  for (const node of nodes) {
    for (const head of [{ epoch: epoch + 1 }, { kind: 2 }, { id: raftMember(follower).id }])
      assert.equal(await sendRaft(consumer, node, [], head), CLOSE.raftStream);
    for (const code of [CLOSE.oldEpoch, CLOSE.lostEntries]) await orderRejoin(consumer, node, code);
  }
  await requestRaft(consumer, bytes([4], u64(raftMember(follower).id), [0xff]));
  for (const [type, make] of forbidden(TYPES.raftRequests))
    assert.equal((await requestRaft(consumer, make())).status, STATUS.forbidden, type);
}));

test('the false digests and claims of a consumer stop no other node', async () => {
  const [AHEAD, MAX] = [1, 2n ** 64n - 1n];
  const claim = async (...fields) => (await requestRaft(consumer, bytes([8], varints(...fields)))).status;
  await assertNoEffect(async ({ epoch }) => {
    for (const index of [...Array(16).keys(), FAR_AHEAD, MAX])
      assert.equal((await requestRaft(consumer, bytes([7], varints(epoch, 1, index, index, 0, MAX, index)))).status, STATUS.done);
    for (const fields of [[AHEAD, 2 ** 32 - 3, 1], [AHEAD, MAX, 1], [AHEAD, epoch, MAX], [MAX, epoch, 1]])
      assert.equal(await claim(...fields), STATUS.refused, `${fields}`);
    assert.equal(await claim(AHEAD, epoch + 1, 2n ** 62n, MAX), STATUS.done);
  });
  const { items } = await leader.api('GET', '/findings');
  assert.deepEqual(items.filter(({ code }) => code.startsWith('keys_')).map(({ text }) => text),
    ['the keys of consumer have changes that the leader has lost']);
  assert.equal((await leader.call('GET', '/readyz')).status, 200);
  const { revision } = await untilLeads();
  await until('the follower has the write', async () => (await keysOf(follower)).revision >= revision);
});

async function orderRejoin(from, to, code) {
  const connection = (await from.dial(to, RAFT)).send('bidi', bytes([3])).finish();
  await until('the node has accepted the connection', () => connection.isComplete);
  connection.close(code, raftMember(to).id);
  await connection.untilClosed();
  await from.request(to, RAFT, bytes([3])); // arrives after the close
}

test('a consumer cannot change keys', () => assertNoEffect(async ({ revision }) => {
  const others = ['firn/settings/log.level', 'firn/configs/web', `firn/configs/web/${consumer.id}`,
    'firn/rollouts/web/stable', `firn/labels/${consumer.id}`, `firn/labels/${follower.id}`,
    reportKey(follower), reportKey(consumer, 'a/b'), `${reportKey(consumer)}0`];
  const commands = [
    ...forbidden(TYPES.commands).map(([, make]) => make(revision)),
    ...others.flatMap((key) => [command(1, { key, value: '{}' }), command(2, { key })]),
    command(1, { key: reportKey(consumer), ttl: 1000 }),
    command(6, { key: reportKey(consumer), revision: FAR_AHEAD }),
  ];
  for (const content of commands)
    assert.equal((await write(consumer, content)).status, STATUS.forbidden, `${content}`);
}));

test('a consumer cannot call other nodes, read their logs or answer for a name', async () => {
  for (const [protocol, make] of forbidden(TYPES.protocols)) {
    const { received, closed, error } = await consumer.request(follower, `/${protocol}/1`, make());
    assert.ok(received.length === 0 && (closed === CLOSE.protocol || error), protocol);
  }
  assert.equal((await follower.call('GET', '/api/v1/tags/planted')).status, 404);
  for (const [type, make] of forbidden(TYPES.logRequests)) {
    const { received, reset } = await consumer.request(follower, '/firn/logs/1', make());
    assert.deepEqual([received.length, reset], [0, 1], type);
  }
  await sendFrames(consumer, follower, ...forbidden(TYPES.frames).map(([, make]) => make()));
  for (const protocol of ['calls', 'services', 'logs', 'peers']) await untilCounted(follower, protocol);
});

test('a consumer can read the list of files, but not add to it', async () => {
  await follower.api('PUT', '/files/listed', { body: 'x' });
  assert.ok((await consumer.request(follower, '/firn/files/1', listFiles())).received.includes('listed'));
  const { received, reset } = await consumer.request(follower, '/firn/files/1', TYPES.fileRequests.KEEP(consumer));
  assert.deepEqual([received.length, reset], [0, 1]);
  assert.equal((await follower.call('GET', '/api/v1/files/forged?local=true')).status, 404);
});

test('a consumer that announces a service captures no unnamed call', async (t) => {
  const announcing = (services) => ({ program: process.env.EVIL_NODE, env: { EVIL_SERVICES: services } });
  const [caller, full, hostile] = await Promise.all([{ name: 'caller' },
    { name: 'full', ...announcing('control vm ') }, { name: 'hostile', ...announcing('other vm ') },
  ].map((options) => startNode(t, options)));
  const received = [];
  for (const [node, name] of [[full, 'full'], [hostile, 'hostile']]) {
    const address = await serve(t, createServer((_, response) => {
      received.push(name);
      response.end();
    }));
    for (const service of ['other', 'vm']) await node.quiet('services', 'register', service, address);
  }
  await caller.quiet('cluster', 'new');
  await admit(caller, hostile, '--consumer');
  await admit(caller, full);
  const offers = async () => (await caller.api('GET', '/services')).items.map((it) => `${it.name} on ${it.node_name}`);
  await until('the same announcement of a full member has an effect', async () => (await offers()).includes('control on full'));
  await until('the caller has the link record of the consumer', async () =>
    (await caller.topology()).nodes.some(({ id, free }) => id === hostile.id && free > 0));
  assert.deepEqual(await offers(), ['control on full', 'vm on full']);

  const authorization = `Bearer ${await caller.newToken('calls', 'services:call')}`;
  const call = async (service, headers) =>
    (await caller.call('GET', `/api/v1/services/${service}/call/`, { headers: { authorization, ...headers } })).status;
  assert.equal(await call('other'), 404);
  assert.equal(await call('vm'), 200);
  await full.quiet('services', 'rm', 'vm');
  assert.notEqual(await call('vm'), 200, 'the consumer is no fallback');
  assert.deepEqual(received.splice(0), ['full']);
  assert.equal(await call('vm', { 'x-firn-node': 'hostile' }), 200);
  assert.deepEqual(received, ['hostile']);
});

test('a consumer pushes only its own host reports, within their limits', async () => {
  const request = (from, ...parts) => from.request(follower, '/firn/reports/1', bytes(...parts));
  const push = async (about, key) =>
    (await request(consumer, [1, 5], fromHex(about.id), [5, 0, 1, 1], [1, 0], sized(key), sized('1'))).reset;
  assert.equal(await push(member, 'forged'), 1);
  assert.equal(await push(consumer, 'excess'.padEnd(256)), 1);
  await push(consumer, 'genuine');
  const { received } = await request(member, [2, 6, 0, 0]);
  assert.deepEqual(['forged', 'excess', 'genuine'].filter((text) => received.includes(text)), ['genuine']);
});

test('a consumer writes only a bounded number of its own reports', async () => {
  const put = (name, path, value = '{}') =>
    write(consumer, command(1, { key: reportKey(consumer, name, path), value }));
  assert.deepEqual(await put('web', 0), { status: STATUS.done, result: RESULT.notFound });
  await configHelpers(scope).put(leader, 'web', { a: 'a' });
  assert.deepEqual(await put('web', 0), { status: STATUS.done, result: RESULT.done });
  let count = 0;
  while ((await put('web', ++count, 'x'.repeat(8000))).result === RESULT.done) assert.ok(count < 20);
  assert.equal((await put('web', count, 'x'.repeat(8000))).result, RESULT.full);
  assert.equal((await put('web', 0, 'x'.repeat(9000))).status, STATUS.forbidden);
  assert.equal((await write(consumer, command(2, { key: reportKey(consumer, 'web', 1) }))).result, RESULT.done);
});

test('the member records of a consumer have no effect, unlike those of a full member', async () => {
  await sendFrames(member, leader, addRecord(member, someone.expelled),
    addRecord(member, someone.expired), inviteRecord(member, someone.code));
  await until('the leader has the records', async () =>
    (await memberList(leader)).includes(someone.code.toString('hex').slice(0, 10)));
  for (const [kind, make] of forbidden(TYPES.memberRecords)) {
    const earlier = await memberList(leader);
    await sendFrames(consumer, leader, make(consumer));
    assert.equal(await memberList(leader), earlier, kind);
    // A higher level would stop the cluster, and a checkpoint takes a majority of the voters.
    if (['LEVEL', 'CHECKPOINT', 'ENDORSE'].includes(kind)) continue;
    await sendFrames(member, leader, make(member));
    await until(`${kind} changes the member list`, async () => await memberList(leader) !== earlier);
  }
  await untilCounted(leader, 'members');
});

/** For the name of each victim: the flags of its invitation, whether it runs, and the flags of the claimant's. */
const REPLACEMENTS = {
  'running-consumer': [['--consumer'], true, ['--replace']],
  'offline-member': [[], false, ['--replace']],
  'offline-ephemeral': [['--ephemeral'], false, ['--replace']],
  'plain-invitation': [['--consumer'], false, []],
  control: [['--consumer'], false, ['--replace']],
};

test('a consumer replaces only an offline consumer, and only with an invitation that allows it', async (t) => {
  const options = { args: ['--cluster.voters=1', '--peers.dead_after=4s', '--peers.ping_interval=1s'] };
  const [voter] = await startCluster(t, 1, { options });
  const victims = [];
  for (const [name, [flags, isRunning, claim]] of Object.entries(REPLACEMENTS)) {
    const [victim, claimant] = await startNodes(t, [name, name]);
    await admit(voter, victim, ...flags);
    if (!isRunning) await victim.stop();
    await admit(voter, claimant, '--consumer', ...claim);
    victims.push(victim.id);
  }
  await until('the control is replaced', async () => !(await memberList(voter)).includes(victims.at(-1)));
  const list = await memberList(voter);
  assert.deepEqual(victims.filter((id) => list.includes(id)), victims.slice(0, -1));
});

test('a consumer cannot give itself the right to replace', async () => {
  const earlier = await memberList(leader);
  await sendFrames(consumer, leader, memberRecord(consumer, 1, fromHex(consumer.id), bytes([2, 12], sized('member'))),
    memberRecord(consumer, 3, newId(), varints(Date.now() + 600_000, 13)));
  assert.equal(await memberList(leader), earlier);
  assert.ok((await clusterOf(leader)).members.every(({ replace }) => replace === false));
});

// ---- the control --------------------------------------------------------------

test('the same calls and commands of a full member have an effect', async () => {
  await member.request(follower, '/firn/http/1', TYPES.protocols['firn/http']());
  assert.equal((await follower.call('GET', '/api/v1/tags/planted')).status, 200);
  assert.ok((await member.request(follower, '/firn/drain/1', TYPES.protocols['firn/drain']())).isComplete);
  await member.request(follower, '/firn/files/1', TYPES.fileRequests.KEEP(member));
  assert.equal((await follower.call('GET', '/api/v1/files/forged?local=true')).status, 200);
  const unknownService = 6;
  const call = (await member.dial(follower, '/firn/service/1')).send('bidi', TYPES.protocols['firn/service']());
  await until('the node looks for the service', () => call.reset === unknownService);
  for (const [type, make] of forbidden(TYPES.logRequests))
    assert.ok((await member.request(follower, '/firn/logs/1', make())).isComplete, type);
  for (const [type, make] of forbidden(TYPES.commands)) {
    const { revision } = await keysOf(leader);
    assert.deepEqual(await write(member, make(revision)), { status: STATUS.done, result: RESULT.done }, type);
  }
  assert.equal((await callKey(follower, 'GET', 'k')).value, 'forged');
});

test('a full member cannot announce an epoch that would wrap', async () => {
  const state = raftMember(follower);
  for (const epoch of [2n ** 32n - 1n, 2n ** 63n - 1n, 2n ** 64n - 1n]) {
    assert.equal(await sendRaft(member, follower, [], { epoch }), CLOSE.malformed);
    assert.deepEqual(raftMember(follower), state);
  }
});

test('the same Raft messages of a full member have an effect', async () => {
  for (const [type, make] of forbidden(TYPES.raftMessages)) {
    // Raft ignores these two unless they come from a voter, or from the leader.
    if (type === 'REQUEST_VOTE_RESULT' || type === 'TIMEOUT_NOW') continue;
    const term = (await untilLeads()).term + 10;
    await sendRaft(member, leader, [make(term, member, leader)]);
    await until(`${type} raises the term`, async () => (await keysOf(leader)).term >= term);
  }
  await untilLeads();
  await until('the follower has the log', async () => (await keysOf(follower)).state === 'ready');
  await orderRejoin(member, follower, CLOSE.lostEntries);
  await until('the follower discards its log', () => follower.log.includes('rejoins Raft: its Raft log lacks'));
  assert.equal((await requestRaft(member, TYPES.raftRequests.LEAVE())).status, STATUS.done);
});

test('a demotion also applies to the connections that are open', async () => {
  const { term } = await keysOf(leader);
  const [raft, calls] = await Promise.all([RAFT, '/firn/http/1'].map((alpn) => member.dial(leader, alpn)));
  // Once this request has a response, the leader has accepted the earlier connections.
  await requestRaft(member, bytes([3]));
  await leader.api('POST', `/cluster/members/${member.id}/demote`);
  await until('the member is a consumer', async () =>
    (await clusterOf(leader)).members.find(({ id }) => id === member.id).consumer);

  calls.send('bidi', TYPES.protocols['firn/http']()).finish();
  await until('the call is refused', () => (calls.reset ?? calls.closed) !== undefined);
  assert.equal((await leader.call('GET', '/api/v1/tags/planted')).status, 404);
  const message = TYPES.raftMessages.APPEND_ENTRIES(term + 10);
  await raft.send('uni', bytes(raftHead(member, leader), sized(message), MALFORMED)).untilClosed();
  await untilLocal(leader, 'k');
  assert.equal((await keysOf(leader)).term, term);
});

// This test comes last, because no node has the log of the announced epoch.
test('a full member can announce a recovery', async () => {
  const announcer = await RawPeer.replace(scope, follower);
  await sendRaft(announcer, leader, [], { id: 1, epoch: raftMember(leader).epoch + 1 });
  await until('the leader discards its log', () => leader.log.includes('rejoins Raft: the cluster was recovered'));
});
