/* Gossip: nodes join a topic, and a message sent there reaches all of them.
 * This is the interface of the folder.
 *
 *     gossip_new -> gossip_protocols() into quic_open -> gossip_attach(quic)
 *     gossip_join -> gossip_send, ops->received ... -> gossip_leave
 *
 * Speaks `/iroh-gossip/0` (iroh 0.35) and `/iroh-gossip/1` (0.90 and later);
 * docs/internals/protocol.md, "Gossip", describes both. A topic keeps about five
 * neighbours. They pass messages on, and each node gets a message once.
 *
 * A node that knows the 32 bytes of a topic may join it, so they are as secret
 * as the messages. A topic is therefore named only to the peers that were given
 * for it, and to peers that they name.
 *
 * Thread: the loop, for every function and every callback. Callbacks do not run
 * inside calls. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/id.h"
#include "crypto/node_addr.h"
#include "quic/endpoint.h"

struct gossip;
struct gossip_topic;
struct loop;

#define GOSSIP_TOPIC_LEN 32
#define GOSSIP_MAX_CONTENT 4023 /* bytes; fits in a frame of every release */
#define GOSSIP_MAX_NEIGHBORS 64 /* of a topic, including its guests */
#define GOSSIP_PROTOCOLS 2

struct gossip_config {
    struct loop *loop; /* borrowed; must outlive */
    struct node_id self;
    uint64_t dial_ms;  /* 5000 */
    size_t max_topics; /* 4096 */
    size_t max_conns;  /* 1024; of this protocol, both directions */
    /* Adds more addresses to a node that is about to be dialled. Must not call
     * gossip functions. May be NULL. */
    void (*find)(struct node_addr *node, void *arg);
    void *find_arg;
};
void gossip_config_defaults(struct gossip_config *cfg);

/* ERR_NOMEM */
ERR_RESULT enum err gossip_new(const struct gossip_config *cfg,
                               struct gossip **out);

/* The entries for quic_config.protocols. */
void gossip_protocols(struct gossip *g,
                      struct quic_protocol out[static GOSSIP_PROTOCOLS]);

/* Set the endpoint; all topics connect to their peers again. NULL: none; call
 * it before the endpoint is closed. */
void gossip_attach(struct gossip *g, struct quic *q);

/* All topics must be left, and the endpoint closed. May be NULL. */
void gossip_free(struct gossip *g);

enum gossip_scope {
    GOSSIP_SWARM,    /* all nodes on the topic */
    GOSSIP_NEIGHBORS /* the connected ones */
};

/* A message, borrowed for the call. */
struct gossip_message {
    const uint8_t *bytes;
    size_t len;
    const struct node_id *from; /* the neighbour that passed it on */
    bool is_publisher;          /* `from` also wrote it */
};

struct gossip_ops {
    /* May this peer take part? If not, its messages are
     * ignored. Must not call gossip functions. NULL: all peers may. */
    bool (*is_welcome)(const struct node_id *peer, void *arg);
    /* May this node contact a peer that a neighbour has named? If not, the name is ignored. Must
     * not call gossip functions. NULL: it may contact all. */
    bool (*may_contact)(const struct node_id *peer, void *arg);
    /* Is this joining peer a guest, which other peers may refuse? A guest becomes a neighbour in
     * addition to the usual five. Must not call gossip functions. NULL: no peer is. */
    bool (*is_guest)(const struct node_id *peer, void *arg);
    /* May this peer publish messages, or forward those of others? If not, it only
     * receives. Must not call gossip functions. NULL: all peers may. */
    bool (*may_publish)(const struct node_id *peer, void *arg);
    /* May this peer publish or forward this message? If not, the message is neither delivered nor
     * forwarded. Must not call gossip functions. NULL: it may. */
    bool (*may_send)(const struct node_id *peer, struct slice content,
                     void *arg);
    /* May this new neighbour receive the messages of the last 30 s? Must not call gossip
     * functions. NULL: all peers may. */
    bool (*gets_recent)(const struct node_id *peer, void *arg);
    /* Is this a valid message of the topic? If not, it is neither delivered nor
     * passed on, and the neighbour is dismissed. Must not call gossip
     * functions. NULL: all are valid. */
    bool (*is_good)(const uint8_t *bytes, size_t len, void *arg);
    /* A message of another node. One for the swarm is delivered once, one for
     * neighbours each time. */
    void (*received)(struct gossip_topic *t, const struct gossip_message *m,
                     void *arg);
    /* There is a new neighbour, or one is gone. May be NULL. */
    void (*neighbor)(struct gossip_topic *t, const struct node_id *peer,
                     bool is_up, void *arg);
};

/* Join a topic, at first without peers. `ops` is borrowed until the topic is
 * left.
 *   ERR_EXISTS  joined already
 *   ERR_LIMIT   max_topics
 *   ERR_NOMEM */
ERR_RESULT enum err gossip_join(struct gossip *g,
                                const uint8_t id[static GOSSIP_TOPIC_LEN],
                                const struct gossip_ops *ops, void *arg,
                                struct gossip_topic **out);

/* Add a peer that is, or may be, on this topic. It is asked to be a neighbour
 * as soon as a place is free. While the topic has no neighbour, it is asked
 * again with growing pauses. A known peer is no error. ERR_NOMEM */
ERR_RESULT enum err gossip_add_peer(struct gossip_topic *t,
                                    const struct node_addr *peer);

/* Undo gossip_add_peer(). The peer stays a neighbour if it is one. */
void gossip_remove_peer(struct gossip_topic *t, const struct node_id *peer);

/* Ask the given neighbours to introduce this node to other peers again, because
 * `may_contact` now permits more of them. No effect in a role other than GOSSIP_OPEN. */
void gossip_rejoin(struct gossip_topic *t);

/* Topics with the same peers can have the same neighbours, and so share their connections. The
 * user adds the peers to all of these topics, makes one of them the leader, and calls
 * gossip_prefer() on the followers whenever the neighbours of the leader change. */
enum gossip_role {
    GOSSIP_OPEN, /* the default: find peers through other peers */
    GOSSIP_LEADER,
    GOSSIP_FOLLOWER
};
void gossip_set_role(struct gossip_topic *t, enum gossip_role role);
/* Make the peer a neighbour of a follower, or dismiss a peer that was preferred. The peer
 * learns the topic's id. No effect in other roles. */
void gossip_prefer(struct gossip_topic *t, const struct node_id *peer,
                   bool is_preferred);

/* Forget the peers for which `is_gone` is true, except neighbours. `is_gone` must not call
 * gossip functions. */
void gossip_forget_peers(struct gossip_topic *t,
                         bool (*is_gone)(const struct node_id *peer, void *arg),
                         void *arg);

/* Send a message; the bytes are copied. Having no neighbours is no error. The
 * same bytes sent again within 90 s are a duplicate, which reaches no node.
 *   ERR_AGAIN      for GOSSIP_NEIGHBORS: the queue of a neighbour is full, and
 *                  only the others get it. It may be sent again; who got it
 *                  then gets it twice.
 *   ERR_TOO_LARGE  more than GOSSIP_MAX_CONTENT bytes
 *   ERR_NOMEM */
ERR_RESULT enum err gossip_send(struct gossip_topic *t, enum gossip_scope scope,
                                const void *bytes, size_t len);

/* Disconnect the neighbours for which `is_welcome` has become false. Other topics of such a
 * peer connect again. */
void gossip_check_neighbors(struct gossip_topic *t);

/* Say goodbye to the neighbours and free `t`. No callback runs afterwards. May
 * be NULL. */
void gossip_leave(struct gossip_topic *t);

/* Writes at most `max` neighbours, and returns how many there are. */
size_t gossip_neighbors(const struct gossip_topic *t, struct node_id *out,
                        size_t max);

/* The address of the newest gossip connection to this peer. False: there is none. */
bool gossip_remote(const struct gossip *g, const struct node_id *peer,
                   struct addr *out);

/* Counters since the start, and gauges. */
struct gossip_stats {
    uint64_t conns;      /* gauge */
    uint64_t dropped_tx; /* a neighbour's queue was full */
};
void gossip_get_stats(const struct gossip *g, struct gossip_stats *out);
