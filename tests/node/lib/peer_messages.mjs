// The message types that the sources define, and encoders for a RawPeer. The encoders follow
// docs/internals/protocol.md.

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

import { bigEndian, tree } from './iroh_wire.mjs';
import { bytes, keyPair, sized, u64, varints } from './raw_peer.mjs';

// ---- the types ----------------------------------------------------------------

const ROOT = new URL('../../../', import.meta.url).pathname;

/** Matches the constants of a C enum, and captures their names without `prefix`. */
const constantsOf = (name, prefix) => new RegExp(`(?<=enum ${name} \\{(?:[^}]*[,\\n])? +)${prefix}(\\w+)`, 'g');

/** For each set of types: a pattern, and the files or folders in which it finds them. */
const DEFINITIONS = {
  protocols: [/(?:ALPN\w*|alpn =)[\s\\]+"([^"]+)"/g, 'p2p', 'server', 'lib'],
  blobRequests: [/(?:(?<=enum request_kind \{[^}]*)\bREQUEST_|#define SEND_(?=\w+_REQUEST ))(\w+?)(?:_REQUEST)?\b/g,
    'p2p/blobs/blob_wire.h', 'p2p/blobs/send_status.h'],
  treeRequests: [constantsOf('tree_request_kind', 'TREE_REQUEST_'), 'p2p/blobs/tree_wire.h'],
  // The excluded constants are only pieces of an ITEM, or mark the end of a message.
  syncMessages: [constantsOf('part_kind', 'PART_(?!VALUE|ITEM_END|END)'), 'p2p/documents/document_wire.h'],
  feedSignals: [constantsOf('feed_signal', 'FEED_'), 'p2p/documents/feed.c'],
  gossipMessages: [constantsOf('topic_msg_kind', 'MSG_(?!KINDS)'), 'p2p/gossip/gossip_wire.h'],
  liveMessages: [constantsOf('live_kind', 'LIVE_(?!KINDS)'), 'p2p/documents/live.h'],
  frames: [/X\(\d+, (\w+)(?=[^]*enum node_msg_type \{)/g, 'p2p/peers/peer_wire.h'],
  memberRecords: [constantsOf('member_kind', 'MEMBER_'), 'p2p/peers/membership/member_record.h'],
  drainRequests: [constantsOf('drain_request', 'DRAIN_'), 'server/fleet/holds/drain_wire.h'],
  fileRequests: [constantsOf('files_request', 'FILES_'), 'server/files/files.h'],
  reportRequests: [constantsOf('report_request', 'REQUEST_'), 'server/fleet/release/reports.c'],
  inventoryRequests: [constantsOf('inventory_action', 'INVENTORY_'), 'server/fleet/access/inventory_wire.h'],
  logRequests: [/LOG_MSG_(\w+)(?=[^]*\/\* Responses)/g, 'server/logs/log_wire.h'],
  raftMessages: [/case RAFT_(\w+):/g, 'p2p/raft/raft_message.c'],
  raftRequests: [constantsOf('raft_request_kind', 'RAFT_REQUEST_'), 'p2p/raft/consensus_int.h'],
  commands: [/^ {4}KV_(\w+) = \d/gm, 'p2p/raft/kv.h'],
};

const isSource = (name) => /\.[ch]$/.test(name);

/** The names that the sources define in a set of DEFINITIONS, sorted. */
export function definedTypes(set) {
  const [pattern, ...places] = DEFINITIONS[set];
  const files = places.flatMap((place) => isSource(place) ? place
    : readdirSync(join(ROOT, place), { recursive: true }).filter(isSource).map((name) => join(place, name)));
  const matches = files.flatMap((file) => [...readFileSync(join(ROOT, file), 'utf8').matchAll(pattern)]);
  return [...new Set(matches.map((match) => match[1]))].sort();
}

// ---- keys ---------------------------------------------------------------------

export const blake3 = (...parts) => tree(bytes(...parts)).hash;

export const clusterKey = (secret, purpose, name = '') =>
  blake3(...['firn cluster key 1', secret, purpose, name].map((text) => blake3(text)));

/** The secret of a node's cluster, which must have a member list. */
export const clusterSecret = (node) => /^secret (.*)$/m.exec(readFileSync(join(node.dir, 'cluster'), 'latin1'))[1];

// ---- nodes --------------------------------------------------------------------

export const helloFrame = (capabilities = 0x7f) =>
  sized([1], varints(1, capabilities), u64(1), sized('raw'), sized('firn/test'), [0]);

/** A MEMBERS frame with one record, which the key pair `signer` has signed. */
export function membersFrame(secret, signer, kind, subject, fields = []) {
  const body = bytes([kind], subject, signer.id, varints(1, Date.now()), fields);
  const signature = signer.sign(bytes('firn member 1\0', clusterKey(secret, 'cluster'), body));
  return sized([14], Buffer.alloc(32), [1], sized(body, signature));
}

/** A call of /firn/http/1 that adds a blob. */
export const forwardedUpload = (tag) => bytes(sized(sized('POST'), sized(`/api/v1/blobs?tag=${tag}`),
  sized('admin'), sized('blobs:read blobs:write'), varints(2)), 'x');

// ---- documents ----------------------------------------------------------------

/** An entry of a new author. `doc` is the document's key pair. */
export function signedEntry(doc, key, value) {
  const author = keyPair();
  const identifier = bytes(doc.id, author.id, key);
  const time = Date.now() * 1000;
  const signed = bytes(identifier, bigEndian(value.length, 8), blake3(value), bigEndian(time, 8));
  return bytes(author.sign(signed), doc.sign(signed), sized(identifier), varints(value.length), blake3(value), varints(time));
}

/** A frame of a sync, or of gossip. */
export const irohFrame = (...parts) => bytes(bigEndian(bytes(...parts).length, 4), ...parts);

// ---- files --------------------------------------------------------------------

/** A LIST of the first page of all names. */
export const listFiles = () => bytes([1], Buffer.alloc(32), varints(1000), sized(''), [0], sized(''), sized(''));

/** A KEEP that carries the content of a new file. `writer` is a node's id. */
export const keepFile = (name, writer) =>
  bytes([2], sized(name), varints(Date.now() * 1000, 1, Date.now()), writer, blake3('x'), [1, 0, 0], sized(''), [2, 1], 'x');

// ---- Raft ---------------------------------------------------------------------

export const FAR_AHEAD = 1_000_000;
export const MALFORMED = varints(2 ** 40); // as the length of a message

/** `to` has the Raft id and the epoch of the receiver, and `id` is the Raft id of the sender. */
export const raftStreamHead = (to, { kind = 1, id, epoch = to.epoch }) =>
  bytes([kind], varints(epoch), u64(id), u64(to.id), u64(1), varints(FAR_AHEAD, 0));

export function command(type, { key = '', value = '', session = 0, condition = 0, revision = 0, ttl = 0 }) {
  const fields = bytes([type | 128], u64(session),
    varints(session && 1, 0, condition, revision, ttl, 0), sized(key), sized(value));
  return bytes(fields, Buffer.alloc(-fields.length & 7));
}

const EMPTY_SNAPSHOT = bytes(u64(0), blake3(u64(0)), 'firnb3', [0x01, 0xff]);

/** Each function takes a term, the sending RawPeer, and the node that a snapshot names as the voter. */
export const RAFT_MESSAGES = {
  APPEND_ENTRIES: (term) => bytes([1], varints(term, 0, 0, 0, 0)),
  APPEND_ENTRIES_RESULT: (term) => bytes([2], varints(term, 0, 1, 0, 0)),
  REQUEST_VOTE: (term, from) => bytes([3], varints(term, from.raftId, FAR_AHEAD, term, 1, 0)),
  REQUEST_VOTE_RESULT: (term) => bytes([4], varints(term, 1, 0, 0, 0)),
  INSTALL_SNAPSHOT: (term, from, voter) =>
    bytes([5], varints(term, 1, 1, 1, 1, 1, 1), sized(voter.id), sized(EMPTY_SNAPSHOT)),
  TIMEOUT_NOW: (term) => bytes([6], varints(term, FAR_AHEAD, term)),
};
