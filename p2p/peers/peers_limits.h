/* Limits of the peer table and of `/firn/node/1`: memory and work that a peer
 * may cause. Limits that an operator can change are in struct peers_config. */
#pragma once

/* One frame of the node protocol, length field not included. */
#define NODE_FRAME_MAX (64u << 10)

/* Bytes of frames that wait to be sent to a peer; above it, the peer does not
 * read, and is disconnected. */
#define NODE_BACKLOG_MAX (1u << 20)

/* Frames accepted from one peer per second, after a burst. */
#define NODE_FRAMES_PER_S 500
#define NODE_FRAMES_BURST 2000

#define NODE_NAME_MAX 63       /* bytes of a node's name or version */
#define NODE_PAYLOAD_MAX 1024  /* of a ping */
#define NODE_LIST_MAX 256      /* hashes or offers in one frame */
#define NODE_FILE_NAME_MAX 255 /* bytes of a file name */
#define NODE_MATCHES_MAX 20    /* blobs in the answer to a name */

/* A forwarded query: the nodes that it has passed, the nodes that it has yet to reach, and the
 * addresses in the result of one member. */
#define NODE_PATH_MAX 32
#define NODE_TREE_MAX 1024
#define NODE_RESULT_ADDRS 4

/* Records. */
#define RECORD_BODY_MAX (24u << 10)
#define RECORD_MAX_ADDRS 16
#define RECORD_MAX_LINKS 256
#define RECORD_SERVICES_MAX 4096  /* bytes of the names of services */
#define RECORDS_MAX 4096          /* one for each origin and kind */
#define RECORDS_MAX_UNPROVEN 2048 /* of nodes that were never connected */
#define RECORDS_MAX_BYTES (32u << 20)
#define RECORDS_MAX_UNPROVEN_BYTES (8u << 20)
/* Numbers of dropped records that are remembered, for proven and for other
 * origins each; the oldest are removed. */
#define RECORDS_MAX_DROPPED 2048
#define RECORD_TTL_MAX_S 7200

/* Topology: nodes shown, and claims about links (each end makes one). Those of
 * proven origins come first. */
#define TOPOLOGY_MAX_NODES 8192
#define TOPOLOGY_MAX_CLAIMS 131072

/* Addresses of one peer. */
#define PEER_MAX_ADDRS 16

/* Known peers that are neither connected nor banned. */
#define PEERS_MAX_KNOWN 1000
#define PEERS_MAX_BANNED 10000

/* Dials at a time. */
#define PEERS_MAX_DIALS 8

/* Holders: hashes, peers of one hash, hashes of one peer (so that one peer
 * cannot replace the entries of all others), and pairs of hash and peer, about
 * 30 MiB. */
#define HOLDERS_MAX_HASHES 65536
#define HOLDERS_MAX_PEERS 64
#define HOLDERS_MAX_OF_PEER 8192
#define HOLDERS_MAX 131072

/* Members of a cluster. A record of a removal names those that the removed node has let
 * in, so it may be long. */
#define MEMBERS_MAX 1000
#define MEMBERS_RECORD_MAX 40000
#define MEMBERS_MAX_RECORDS 65536
#define MEMBERS_MAX_BYTES (32u << 20)
/* From this many records on, a node refuses to admit or invite. The rest is reserved for the
 * removals, levels and checkpoints that make the list smaller again. */
#define MEMBERS_FULL_RECORDS (MEMBERS_MAX_RECORDS - 4096)
/* ADDs in a greeting, from a member towards the founder. They fit into one frame. */
#define MEMBERS_MAX_CHAIN 256
/* Ended memberships in one checkpoint. */
#define MEMBERS_CHECKPOINT_MIN 512
#define MEMBERS_CHECKPOINT_MAX 850
#define MEMBERS_MAX_CHECKPOINTS 1200 /* in one endorsement */
