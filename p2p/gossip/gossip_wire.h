/* Messages of a topic: bytes to structs and back, and the limits of gossip.
 * docs/internals/protocol.md, "Gossip", has the layout. `/iroh-gossip/0` puts the topic's
 * id before each message, `/iroh-gossip/1` does not.
 *
 * A reader allocates nothing, and its results borrow from the bytes read.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"

/* ---- limits; those of topics and connections are in gossip_config -------*/

/* Longest frame that is read, and that is written, without its length. iroh
 * reads one more byte than it writes. */
#define FRAME_MAX_READ 4096
#define FRAME_MAX_WRITE 4095

/* Longest message: a frame of `/iroh-gossip/0` without the topic. */
#define TOPIC_MSG_MAX (FRAME_MAX_WRITE - 32)

/* Peers in one Shuffle or ShuffleReply; others are ignored. */
#define TOPIC_MSG_PEERS 16

/* Ids in one IHave that we write: 35 bytes each at most. */
#define TOPIC_MSG_HAVES 116

/* Data that a peer says of itself; longer data is ignored. */
#define TOPIC_DATA_MAX 1200

/* Peers of a topic, by enum member_state. */
#define VIEWS_ACTIVE 5
#define VIEWS_ASKED 8
#define VIEWS_PASSIVE 30
#define VIEWS_KNOWN 32

/* Further neighbours that are guests (views.h), and all neighbours together. */
#define VIEWS_GUESTS 59
#define VIEWS_NEIGHBORS (VIEWS_ACTIVE + VIEWS_GUESTS)

/* Random hops of a ForwardJoin and of a Shuffle. */
#define VIEWS_WALK 6

/* Broadcasts of a topic: ids of received messages, ids that were only
 * announced, bytes of contents kept for other nodes (by this topic, and by
 * all), and the most hops of a message. */
#define PLUMTREE_IDS 100000
#define PLUMTREE_MISSING 4096
#define PLUMTREE_CACHE (32u << 20)
#define PLUMTREE_CACHE_ALL (64u << 20)
#define PLUMTREE_HOPS 1000

/* For one peer: messages in its queue; the same with contents for neighbours,
 * which no other node can send; and bytes that QUIC has and the peer did not
 * acknowledge. */
#define CONTACT_QUEUE 64
#define CONTACT_QUEUE_NEAR 1024
#define CONTACT_FLIGHT (256u << 10)

/* ---- messages -----------------------------------------------------------*/

enum topic_msg_kind {
    /* membership */
    MSG_JOIN,          /* `data` */
    MSG_FORWARD_JOIN,  /* `peers[0]`, `ttl` */
    MSG_SHUFFLE,       /* `origin`, `peers`, `ttl` */
    MSG_SHUFFLE_REPLY, /* `peers` */
    MSG_NEIGHBOR,      /* `is_low`, `data` */
    MSG_DISCONNECT,    /* `is_alive`, `wants_answer` */
    /* broadcast */
    MSG_GOSSIP, /* `id`, `content`, `is_swarm`, `round` */
    MSG_PRUNE,
    MSG_GRAFT, /* `has_id`, `id`, `round` */
    MSG_IHAVE, /* `haves` */
    MSG_KINDS
};

/* What a node says of itself: its addresses, as node_addr_put_hints() writes
 * them. The wire distinguishes none from empty data. */
struct topic_data {
    bool is_there;
    struct slice bytes;
};

struct topic_peer {
    struct node_id id;
    struct topic_data data;
};

struct topic_msg {
    enum topic_msg_kind kind;
    struct topic_data data;
    struct topic_peer peers[TOPIC_MSG_PEERS];
    size_t peers_len;
    struct node_id origin;
    uint16_t ttl;
    bool is_low;
    bool is_alive, wants_answer;
    bool has_id;
    struct hash id;
    struct slice content;
    bool is_swarm;      /* for all nodes; else for neighbours only */
    uint16_t round;     /* hops made */
    struct slice haves; /* items as topic_have_read() takes them */
    size_t haves_len;
};

/* Bytes after the message are ignored, as in iroh. ERR_PARSE */
ERR_RESULT enum err topic_msg_read(const uint8_t *bytes, size_t len,
                                   struct topic_msg *out);

/* Append the message, or nothing on failure.
 *   ERR_TOO_LARGE  longer than TOPIC_MSG_MAX, or than the buffer may be
 *   ERR_NOMEM */
ERR_RESULT enum err topic_msg_write(struct buf *b, const struct topic_msg *m);

/* One item of an IHave. */
struct topic_have {
    struct hash id;
    uint16_t round;
};
bool topic_have_read(struct cursor *c, struct topic_have *out);
ERR_RESULT enum err topic_have_write(struct buf *b, const struct topic_have *h);

/* ---- what a step of a topic asks for ------------------------------------*/

/* The caller carries out all actions in order, and calls topic_acts_reset()
 * before the next step. Memory for the most that one step can ask for is
 * allocated at the beginning, so a step cannot fail. */
enum topic_act_kind {
    ACT_HOLD,   /* `peer`: this topic needs a connection to it */
    ACT_LET_GO, /* `peer`: this topic does not need one any more */
    ACT_SEND    /* `peer`, `msg`, `begin`, `end`, and of a MSG_GOSSIP `id` and
                `is_near` */
};

struct topic_act {
    enum topic_act_kind kind;
    struct node_id peer;
    enum topic_msg_kind msg;
    size_t begin, end; /* in topic_acts.bytes */
    struct hash id;
    bool is_near; /* for neighbours only */
};

/* More than a step needs; of requests there are at most TOPIC_ACTS_GRAFTS. */
#define TOPIC_ACTS_MAX 256
#define TOPIC_ACTS_BYTES (64u << 10)
#define TOPIC_ACTS_GRAFTS 32

struct topic_acts {
    struct topic_act at[TOPIC_ACTS_MAX];
    size_t len;
    struct buf bytes;
    bool has_news;        /* a message for the user: */
    struct slice content; /* borrowed from the message that came */
    bool is_publisher;    /* the neighbour that sent it wrote it */
};

/* ERR_NOMEM */
ERR_RESULT enum err topic_acts_init(struct topic_acts *a);
void topic_acts_clear(struct topic_acts *a); /* frees */
void topic_acts_reset(struct topic_acts *a); /* for the next step */

/* Add ACT_HOLD or ACT_LET_GO. */
void topic_act_hold(struct topic_acts *a, const struct node_id *peer,
                    bool is_held);

/* Add ACT_SEND; the message must fit into TOPIC_MSG_MAX. */
void topic_act_send(struct topic_acts *a, const struct node_id *peer,
                    const struct topic_msg *m);
/* Send the last message to another peer as well. */
void topic_act_send_again(struct topic_acts *a, const struct node_id *peer);
/* Is there room for several more messages of any size? */
bool topic_acts_has_room(const struct topic_acts *a);
