/* One topic: its peers (views.h) and its broadcasts (plumtree.h). Pure: what
 * happened goes in with the time, and what must be done comes out. A step
 * cannot fail.
 *
 * Thread: none of its own; the only callback is plumtree.gets_recent. */
#pragma once

#include "gossip/plumtree.h"
#include "gossip/views.h"

/* Shared by the topics of a node, and outlives them. */
struct topic_self {
    struct node_id id;
    struct topic_data data; /* what it says of itself; may change */
    size_t cached;          /* bytes of contents that they keep, in all */
};

struct topic_core {
    struct views views;
    struct plumtree tree;
};

/* All random choices follow from `seed`. */
void topic_core_init(struct topic_core *c, struct topic_self *self,
                     uint64_t seed);
void topic_core_clear(struct topic_core *c);

enum topic_event_kind {
    TOPIC_TICK,      /* at topic_core_next_ms(), or at any time */
    TOPIC_ONLINE,    /* the endpoint is open */
    TOPIC_OFFLINE,   /* it is closed, and so are all connections */
    TOPIC_ADD,       /* `peer`: given by the user */
    TOPIC_REMOVE,    /* `peer`: views_remove() */
    TOPIC_PREFER,    /* `peer`, `is_preferred`: views_prefer() */
    TOPIC_FORGET,    /* `peer`: views_forget() */
    TOPIC_REJOIN,    /* views_rejoin() */
    TOPIC_CONNECTED, /* `peer`: the connection to a held peer is open */
    TOPIC_LOST,      /* `peer`: it ended or could not be opened; `is_orderly`:
                        the peer closed it */
    TOPIC_ROOM,      /* `peer`: its queue is empty */
    TOPIC_MESSAGE,   /* `peer`, `msg`, and of a MSG_GOSSIP its `worth` */
    TOPIC_BAD,       /* the same, but the user rejected the message */
    TOPIC_LEAVE      /* say goodbye; nothing may follow */
};

struct topic_event {
    enum topic_event_kind kind;
    const struct node_id *peer;
    bool is_orderly;
    bool is_preferred;
    bool is_guest; /* of a MSG_JOIN: views_take_guest() */
    const struct topic_msg *msg;
    enum plumtree_worth worth; /* from plumtree_weigh() */
};

/* Resets `acts` first. */
void topic_core_step(struct topic_core *c, uint64_t now_ms,
                     const struct topic_event *e, struct topic_acts *acts);

/* A step that sends a message of our own. ERR_NOMEM */
ERR_RESULT enum err topic_core_send(struct topic_core *c, uint64_t now_ms,
                                    const struct slice *content, bool is_swarm,
                                    struct topic_acts *acts);

/* A message that a step asked to send could not be queued. */
void topic_core_not_sent(struct topic_core *c, uint64_t now_ms,
                         const struct topic_act *act);

/* When TOPIC_TICK is due. UINT64_MAX: never. */
uint64_t topic_core_next_ms(const struct topic_core *c);

/* The neighbours; returns how many. */
size_t
topic_core_neighbors(const struct topic_core *c,
                     struct plumtree_neighbor out[static VIEWS_NEIGHBORS]);

/* Aborts when an invariant of README.md does not hold. */
void topic_core_check(const struct topic_core *c);
