// A well-formed request of each kind in each protocol, for non_member.test.mjs. Whatever a request
// tries to store has "planted" in its name.
//
// `make` gets { node, peer, secret, invitation }: the receiver, the sending RawPeer, a cluster
// secret and the key pair of an invitation. It also gets one object, if `about` names a kind:
// { blob } and { folder } are hashes, { doc } is a key pair, and { name } a name.
//
// `node` also has `linked`, another node; `file` and `wanted`, the hashes of a file and of a later
// download; `service`, a name; and `raft`, its Raft id and epoch.

import { randomBytes } from 'node:crypto';

import {
  blake3, clusterKey, command, forwardedUpload, helloFrame, irohFrame, keepFile, listFiles, MALFORMED, membersFrame,
  RAFT_MESSAGES, raftStreamHead, signedEntry,
} from '../lib/peer_messages.mjs';
import { bytes, fromHex, keyPair, sized, u64, varints } from '../lib/raw_peer.mjs';

const ZEROS = Buffer.alloc(32);
const mapValues = (object, fn) => Object.fromEntries(Object.entries(object).map(([key, value]) => [key, fn(value)]));

// ---- requests on a stream of their own ------------------------------------------
//
// A non-member's result must be the same for an existing and an absent object. Without an object, it must
// receive nothing. A member must receive a response. These fields are optional:
//
//   isOpen    The sender does not finish the stream, and waits only for the first bytes.
//   isLive    The response does not end, so the sender waits only for the first bytes.
//   isUni     The stream is unidirectional.
//   refusal   Recognizes a response that a non-member may receive.
//   isVoid    A member gets no useful response either.
//   plants    For a member, the request writes this key into the document.
//   sender    'consumer', if only a consumer gets a response.

const ALL_CHUNKS = [1, 0];
const ROOT_ONLY = [2, 0, ...ALL_CHUNKS, 1, 0];
const WITH_CHILDREN = [1, 0, ...ALL_CHUNKS];

const BLOB_REQUESTS = {
  GET: { about: 'blob', make: ({ blob }) => bytes([0], blob, ROOT_ONLY) },
  'GET with children': { about: 'folder', make: ({ folder }) => bytes([0], folder, WITH_CHILDREN) },
  OBSERVE: { about: 'blob', isLive: true, make: ({ blob }) => bytes([1], blob, ALL_CHUNKS) },
  'OBSERVE with children': { about: 'folder', isLive: true, make: ({ folder }) => bytes([1], folder, ALL_CHUNKS, [3]) },
  PUSH: { isVoid: true, make: () => bytes([8], sized(blake3('planted'), ROOT_ONLY), u64(7), 'planted') },
  GET_MANY: { about: 'blob', make: ({ blob }) => bytes([9, 1], blob, WITH_CHILDREN) },
  // Compression is off, because it would hide the markers.
  ENCODED: { about: 'blob', make: ({ blob }) => bytes([16, 2, 1, 4, 0, 0], [0], blob, ROOT_ONLY) },
  STATUS: { isVoid: true, refusal: (response) => response.every((byte) => byte === 0), make: () => bytes([17]) },
  DEMAND: { about: 'blob', make: ({ blob }) => bytes([18], blob, [0, 1, 0, 8, 1, 0, 0, 2, 0, 1, 0]) },
};

const FIRST_GROUP = [1, 0, 1];
const TREE_REQUESTS = {
  END: { about: 'blob', make: ({ blob }) => bytes([0], blob) },
  PARTS: { about: 'blob', make: ({ blob }) => bytes([1], blob, [1, 0, 1]) },
  BLOCKS: { about: 'blob', make: ({ blob }) => bytes([2], blob, FIRST_GROUP) },
  SPANS: { about: 'blob', make: ({ blob }) => bytes([3], blob, [1, 10], FIRST_GROUP) },
};

const ALL_ENTRIES = bytes(sized(ZEROS, ZEROS), sized(ZEROS, ZEROS));
const HAS_NO_ENTRIES = bytes([1, 0], ALL_ENTRIES, blake3());

const syncMessages = (key) => ({
  'INIT with FINGERPRINT': { about: 'doc', isOpen: true, make: ({ doc }) => irohFrame([0], doc.id, HAS_NO_ENTRIES) },
  'INIT with ITEM': {
    about: 'doc',
    isOpen: true,
    plants: key,
    make: ({ doc }) => irohFrame([0], doc.id, [1, 1], ALL_ENTRIES, [1], signedEntry(doc, key, 'x'), [0, 0]),
  },
  // The sender continues without waiting for the response to its first message.
  SYNC: {
    about: 'doc',
    isOpen: true,
    isVoid: true,
    make: ({ doc }) => bytes(irohFrame([0], doc.id, HAS_NO_ENTRIES), irohFrame([1], HAS_NO_ENTRIES)),
  },
  ABORT: { isVoid: true, make: () => irohFrame([2, 0]) },
});

const feedSignal = (signal) => ({ isUni: true, isOpen: true, sender: 'consumer', make: () => sized([signal]) });
const FEED_SIGNALS = { SUBSCRIBE: feedSignal(0), SUBSCRIBE_FLEET: feedSignal(1), BEHIND: { ...feedSignal(2), isVoid: true } };

const drainReasons = ({ blob }) => bytes(varints(Date.now(), 0, 0, Date.now(), 1, 0), blob, sized(''));
const inventory = (action) =>
  ({ make: () => bytes(ZEROS, ZEROS, varints(action, Date.now() + 3_600_000), sized(''), sized('planted')) });
const logRequest = (type, text, lines = '') => ({ make: (c) => bytes([type], ZEROS, sized(text(c)), sized(lines), [0]) });
const LOG_LINE = '{"id":1,"time":"2026-01-01T00:00:00.000Z","level":"info","subject":"node","text":"planted"}\n';

const joinRequest = ({ node, peer, invitation }) => bytes(invitation.id,
  invitation.sign(bytes('firn join 1\0', peer.key.id, fromHex(node.id))), sized('planted'), [6], fromHex(node.id));
const isNotAllowed = (response) => response.equals(bytes([4]));
const relayRequest = (peer, target) => bytes([1], fromHex(target.id), [4, 1], peer.key.id);

/** For each ALPN: its requests, and the sets of definedTypes() that they cover. The upper-case
 * words of a request's name are its types. */
export const STREAMS = {
  '/iroh-bytes/4': { sets: ['blobRequests'], requests: BLOB_REQUESTS },
  '/firn/bytes/1': { sets: ['blobRequests'], requests: BLOB_REQUESTS },
  '/firn/blobs/1': { sets: ['treeRequests'], requests: TREE_REQUESTS },
  '/iroh-sync/1': { sets: ['syncMessages'], requests: syncMessages('planted by iroh-sync') },
  '/firn/sync/1': { sets: ['syncMessages', 'feedSignals'], requests: { ...syncMessages('planted by sync'), ...FEED_SIGNALS } },
  '/firn/join/1': { requests: { join: { refusal: ([kind]) => kind === 2, make: joinRequest } } },
  '/firn/relay/1': {
    requests: {
      'to the node': { isOpen: true, refusal: isNotAllowed, make: ({ node, peer }) => relayRequest(peer, node) },
      'through the node': { isOpen: true, refusal: isNotAllowed, make: ({ node, peer }) => relayRequest(peer, node.linked) },
    },
  },
  '/firn/http/1': { requests: { upload: { make: () => forwardedUpload('planted') } } },
  '/firn/service/1': { requests: { call: { isOpen: true, make: ({ node }) => bytes(`${node.service}\n`) } } },
  '/firn/progress/1': { requests: { query: { make: ({ node }) => node.file } } },
  '/firn/drain/1': {
    sets: ['drainRequests'],
    requests: {
      ASK_LOSSES: { make: () => bytes([1]) },
      ASK_HELD: { about: 'blob', make: (c) => bytes([2], drainReasons(c)) },
      TAKE: { about: 'blob', make: (c) => bytes([3], drainReasons(c)) },
    },
  },
  '/firn/files/1': {
    sets: ['fileRequests'],
    requests: { LIST: { make: listFiles }, KEEP: { make: ({ peer }) => keepFile('planted', peer.key.id) } },
  },
  '/firn/reports/1': {
    sets: ['reportRequests'],
    requests: {
      PUSH: { make: ({ peer }) => bytes([1, 5], peer.key.id, [5, 0, 1, 1], [1, 0], sized('planted'), sized('1')) },
      PULL: { make: () => bytes([2, 5, 0, 0]) },
    },
  },
  '/firn/access/1': {
    sets: ['inventoryRequests'],
    requests: {
      LIST: inventory(0),
      REVOKE: inventory(1),
      RENEW: inventory(2),
      merge: { make: ({ secret }) => bytes(clusterKey(secret, 'cluster'), [0]) },
    },
  },
  '/firn/logs/1': {
    sets: ['logRequests'],
    requests: {
      SHIP: logRequest(1, () => 'planted', LOG_LINE),
      QUERY_LOG: logRequest(2, ({ node }) => node.id),
      QUERY_AUDIT: logRequest(3, ({ node }) => node.id),
    },
  },
  '/firn/raft/6': {
    sets: ['raftRequests', 'raftMessages'],
    requests: {
      WRITE: { make: () => bytes([1], command(1, { key: 'planted', value: 'x' })) },
      READ: { make: () => bytes([2], varints(1, 100, 0, 0)) },
      LEADER: { make: ({ peer }) => bytes([3], u64(peer.raftId), [0]) },
      JOIN: { make: ({ peer }) => bytes([4], u64(peer.raftId), [0]) },
      LEAVE: { make: () => bytes([5], keyPair().id) },
      RECOVER: { make: () => bytes([6], u64(0)) },
      COMPARE: { make: () => bytes([7], varints(1, 0, 0, 0, 0, 0, 0)) },
      CLAIM: { make: () => bytes([8], varints(0, 1, 0)) },
      // cluster/hostile_consumer shows the effects of these. The malformed length makes the node respond.
      ...mapValues(RAFT_MESSAGES, (message) => ({
        isUni: true,
        isVoid: true,
        make: ({ node, peer }) =>
          bytes(raftStreamHead(node.raft, { id: peer.raftId }), sized(message(1000, peer, node)), MALFORMED),
      })),
    },
  },
};

// ---- gossip ---------------------------------------------------------------------

const gossipOf = (...content) => bytes([1, 0], blake3(...content), sized(...content), [0, 0]);

/** A peer sends all of them for each document, in this order. `key` is that of a planted entry. */
export const GOSSIP = {
  DISCONNECT: () => bytes([0, 5, 1, 1]),
  JOIN: () => bytes([0, 0, 0]),
  NEIGHBOR: () => bytes([0, 4, 0, 0]),
  FORWARD_JOIN: ({ peer }) => bytes([0, 1], peer.key.id, [0, 0]),
  SHUFFLE: ({ peer }) => bytes([0, 2], peer.key.id, [1], peer.key.id, [0, 0]),
  SHUFFLE_REPLY: ({ peer }) => bytes([0, 3, 1], peer.key.id, [0]),
  PRUNE: () => bytes([1, 1]),
  GRAFT: () => bytes([1, 2, 0, 0]),
  IHAVE: () => bytes([1, 3, 1], randomBytes(32), [0]),
  'GOSSIP PUT': ({ doc, key }) => gossipOf([0], signedEntry(doc, key, 'x'), 'x'),
  'GOSSIP CONTENT_READY': () => gossipOf([1], blake3('x')),
  'GOSSIP SYNC_REPORT': ({ doc, peer }) => gossipOf([2], doc.id, sized([1], varints(Date.now() * 1000), peer.key.id)),
};

/** For each ALPN: the arguments of send() for a list of [topic, its messages]. */
export const GOSSIP_STREAMS = {
  '/iroh-gossip/0': (topics) => topics.map(([topic, messages], i) =>
    [i === 0 ? 'bidi' : 'more', bytes(...messages.map((message) => irohFrame(topic, message)))]),
  '/iroh-gossip/1': (topics) => topics.map(([topic, messages]) =>
    ['uni', bytes(irohFrame(topic), ...messages.map((message) => irohFrame(message)))]),
};

// ---- the frames of a link -------------------------------------------------------

export const LINK = '/firn/node/1';
export const FRAME = { PONG: 3, OFFER: 4, ASK: 5, RECORD: 6, HAVE: 8, ANNOUNCE: 9, ERROR: 10, FOUND: 13, REPORT: 16 };
export const RECORD = { LINKS: 2, FLOWS: 4 };

/** All frames; the records of leaves and of the fleet; flows. */
const CAPABILITIES = 0x7f | 3 << 8 | 7 << 12;
const RECORD_NUMBER = 2 ** 50; // above those of a real node with the same key
const COMPLETE = [2, 100, 100];

/** A link record that announces a service. */
export function linkRecord({ key }) {
  const body = bytes(sized('raw'), sized('firn/test'), varints(1, 0, 0, 600, 0, 1), sized(''), [6, 6, 0],
    sized('planted '), Buffer.alloc(6));
  const record = bytes(key.id, [RECORD.LINKS], varints(RECORD_NUMBER, 600), sized(body));
  return sized([FRAME.RECORD, 0], sized(record, key.sign(bytes('firn-record-1', record))));
}

const query = (request, peer, ...subject) => sized([15], varints(request), ...subject, [1], peer.key.id, [0]);

/** A peer sends all of them, in this order. A query has the number `request`, which the frame of the
 * type `response` repeats. `proven` is the secret whose proof the peer sends. */
export const FRAMES = {
  HELLO: { make: () => helloFrame(CAPABILITIES) },
  MEMBER: { make: ({ node, peer, proven }) => sized([11], blake3(clusterKey(proven, 'member'), peer.key.id, fromHex(node.id))) },
  MEMBERS: { make: ({ peer, secret }) => membersFrame(secret, peer.key, 1, peer.key.id, bytes([1, 0], sized('planted'))) },
  PING: { make: () => sized([2], u64(0), [0]) },
  PONG: { make: () => sized([3], u64(0), [0]) },
  OFFER: { make: ({ peer }) => sized([4, 1], peer.key.id, varints(RECORD.LINKS, RECORD_NUMBER)) },
  RECORD: { make: ({ peer }) => linkRecord(peer) },
  ASK: {
    make: ({ node }) => sized([5, 8],
      ...[node, node.linked].flatMap(({ id }) => [1, 2, 3, 4].map((kind) => bytes(fromHex(id), [kind])))),
  },
  HAVE_ASK: { about: 'blob', response: FRAME.HAVE, make: ({ blob, request }) => sized([7], varints(request, 1), blob) },
  HAVE: { make: () => sized([8, 1, 1], COMPLETE) },
  // The node downloads this blob later, and must not take the peer for a source.
  ANNOUNCE: { make: ({ node }) => sized([9, 1], node.wanted, COMPLETE) },
  ERROR: { make: () => sized([10, 1, 1], sized('planted')) },
  FIND: { about: 'name', response: FRAME.FOUND, make: ({ name, request }) => sized([12], varints(request), sized(name)) },
  'FIND by hash': {
    about: 'blob',
    response: FRAME.FOUND,
    make: ({ blob, request }) => sized([12], varints(request), sized(blob.toString('hex'))),
  },
  FOUND: { make: () => sized([13, 1, 1], blake3('planted'), [0, 7], sized('planted')) },
  QUERY: { about: 'name', response: FRAME.REPORT, make: ({ name, request, peer }) => query(request, peer, sized(name)) },
  'QUERY by hash': { about: 'blob', response: FRAME.REPORT, make: ({ blob, request, peer }) => query(request, peer, [0], blob) },
  REPORT: { make: ({ peer }) => sized([16, 1, 1, 1], peer.key.id, [0], COMPLETE, [0]) },
};
