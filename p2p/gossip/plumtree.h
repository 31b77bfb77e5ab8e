/* Broadcasts of a topic: the PlumTree protocol. A message goes to the eager
 * neighbours at once, so that messages travel along a tree. The lazy neighbours
 * get its id only, and request the message if it does not reach them otherwise.
 * Pure, as views.h.
 *
 *     announced ──80 ms──> requested, from one neighbour at a time ──> received
 *     received ──30 s──> content dropped ──90 s──> id forgotten
 *
 * Thread: none of its own. */
#pragma once

#include "base/list.h"
#include "base/map.h"
#include "gossip/gossip_wire.h"

/* A set of neighbours: a bit for each place in plumtree.peers. */
typedef uint64_t peer_bits;
_Static_assert(VIEWS_NEIGHBORS <= 64, "a bit for each neighbour");

struct plumtree_peer {
    bool is_there;
    bool is_lazy;
    struct node_id id;
    uint64_t since; /* number of the neighbourhood */
};

/* The messages that a topic knows; each list has the oldest first. */
struct broadcasts {
    struct map by_id;      /* struct broadcast */
    struct list received;  /* by broadcast.node */
    struct list cached;    /* those received that still have their content */
    struct list announced; /* by broadcast.node; not received, not requested */
    struct list requested; /* by broadcast.node */
    struct list to_announce;
    struct list unsent; /* a neighbour's queue was full */
    size_t missing;     /* announced and requested */
    size_t cached_bytes;
    size_t *all_cached; /* of all topics */
};

struct plumtree {
    struct plumtree_peer peers[VIEWS_NEIGHBORS];
    struct broadcasts all;
    uint64_t announce_ms; /* when to send the next IHaves */
    /* As gossip_ops.gets_recent. The owner may set it after plumtree_init(). */
    bool (*gets_recent)(const struct node_id *peer, void *arg);
    void *gets_recent_arg;
};

/* `all_cached` is shared by the topics of a node, and outlives them. */
void plumtree_init(struct plumtree *t, size_t *all_cached);
void plumtree_clear(struct plumtree *t);

/* Set the neighbours. `since` distinguishes a new neighbour from one that
 * stayed. The latest messages are announced to a new neighbour, because it may
 * have missed them, unless `gets_recent` forbids that. */
struct plumtree_neighbor {
    struct node_id id;
    uint64_t since;
};
void plumtree_set_neighbors(struct plumtree *t, uint64_t now_ms,
                            const struct plumtree_neighbor *at, size_t len);

/* Send a message of our own. ERR_NOMEM */
ERR_RESULT enum err plumtree_send(struct plumtree *t, uint64_t now_ms,
                                  const struct slice *content, bool is_swarm,
                                  struct topic_acts *acts);

/* Classify a MSG_GOSSIP before plumtree_take(). */
enum plumtree_worth {
    WORTH_NEW,
    WORTH_AGAIN,  /* a duplicate */
    WORTH_NOTHING /* the id is not that of the content, or too many hops */
};
enum plumtree_worth plumtree_weigh(const struct plumtree *t,
                                   const struct topic_msg *m);

/* Handle a message of the broadcast layer; `worth` is for MSG_GOSSIP only. */
void plumtree_take(struct plumtree *t, uint64_t now_ms,
                   const struct node_id *from, const struct topic_msg *m,
                   enum plumtree_worth worth, struct topic_acts *acts);

/* The user rejected this message: remember its id, so that it counts as a
 * duplicate when it arrives again. */
void plumtree_reject(struct plumtree *t, uint64_t now_ms,
                     const struct hash *id);

/* A message that a step asked to send could not be queued. A request goes to
 * another neighbour later; a content is sent by plumtree_send_unsent(). */
void plumtree_not_sent(struct plumtree *t, const struct topic_act *act);

/* The queue of this peer has room again: send the contents that it did not get,
 * as many as one step can. */
void plumtree_send_unsent(struct plumtree *t, const struct node_id *peer,
                          struct topic_acts *acts);
bool plumtree_has_unsent(const struct plumtree *t, const struct node_id *peer);

/* To be called at plumtree_next_ms() (UINT64_MAX: never), or at any time. */
void plumtree_tick(struct plumtree *t, uint64_t now_ms,
                   struct topic_acts *acts);
uint64_t plumtree_next_ms(const struct plumtree *t);

/* Aborts when an invariant of README.md does not hold. */
void plumtree_check(const struct plumtree *t);
