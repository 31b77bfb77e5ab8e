/* The peers that a topic knows: the HyParView protocol. A few of them are
 * neighbours, and others may take their place. Pure: what happened goes in with
 * the time, and what must be done comes out (struct topic_acts).
 *
 *     KNOWN ──no neighbour is left──> ASKED ──answer──> ACTIVE
 *     PASSIVE ──a place is free──> ASKED      ACTIVE ──goodbye──> PASSIVE
 *     ACTIVE ──lost──> KNOWN
 *
 * PASSIVE peers are on the topic, according to others, and their names are
 * passed on. KNOWN peers were given by the user, or lost. They are tried while
 * the topic has no neighbour, and one of them each minute, so that the parts of
 * a divided swarm find each other.
 *
 * A guest may accept no neighbour except this node, so it is never displaced.
 * Guests have places of their own, and do not count as neighbours when the topic
 * decides whom to ask.
 *
 * The topics of a cluster do not need random walks to find peers, because the
 * user names the linked members: see enum views_role.
 *
 * Thread: none of its own. */
#pragma once

#include "base/clock.h"
#include "gossip/gossip_wire.h"

/* How a topic looks for neighbours. All roles respond to requests in the same way. */
enum views_role {
    VIEWS_OPEN, /* HyParView: Join, and fill all places */
    /* Ask by Neighbor with high priority, and leave one place free. A new node then costs a
     * few connections, because a displaced neighbour rarely needs a replacement. */
    VIEWS_LEADING,
    /* Ask the preferred peers, which are the neighbours of another topic, so that the topics
     * share their connections. Ask other peers only to have two neighbours. */
    VIEWS_FOLLOWING
};

enum member_state {
    MEMBER_NONE, /* a free place */
    MEMBER_KNOWN,
    MEMBER_PASSIVE,
    MEMBER_ASKED,
    MEMBER_ACTIVE,
    MEMBER_STATES
};

struct member {
    struct node_id id;
    enum member_state state;
    bool is_given;      /* by the user: never forgotten */
    bool is_preferred;  /* by the user: views_prefer() */
    bool is_guest;      /* ACTIVE in one of the places for guests */
    bool has_parted;    /* one side ended or refused the neighbourhood */
    bool is_full;       /* refused to be a neighbour, for want of room */
    uint64_t at_ms;     /* ASKED: deadline; else: not to be asked before */
    uint64_t answer_ms; /* a Neighbor that comes before is an answer to ours */
    uint64_t since;     /* ACTIVE: number of this neighbourhood */
    struct backoff retry; /* KNOWN */
    uint8_t *data;        /* what it says of itself; NULL: nothing */
    size_t data_len;
};

/* One more place, for a new peer that replaces another one. */
#define VIEWS_MAX                                                              \
    (VIEWS_NEIGHBORS + VIEWS_ASKED + VIEWS_PASSIVE + VIEWS_KNOWN + 1)

struct views {
    struct node_id self;
    const struct topic_data *own; /* what we say of ourselves; borrowed */
    uint64_t random;
    enum views_role role;
    bool is_online;
    uint64_t shuffle_ms; /* the next one; 0: none */
    uint64_t shuffle_every_ms;
    uint64_t calm;          /* shuffle times since the last change */
    uint64_t numbers;       /* neighbourhoods so far */
    struct backoff refused; /* consecutive refusals for want of room */
    uint64_t refill_ms;     /* after them, no other peer is asked before */
    size_t count[MEMBER_STATES];
    size_t guests; /* included in count[MEMBER_ACTIVE] */
    struct member at[VIEWS_MAX];
};

/* Offline at first. All random choices follow from `seed`. */
void views_init(struct views *v, const struct node_id *self,
                const struct topic_data *own, uint64_t seed);
void views_clear(struct views *v);

/* The endpoint was opened or closed. While offline there are no neighbours;
 * afterwards all peers may be asked at once. */
void views_online(struct views *v, uint64_t now_ms, bool is_online,
                  struct topic_acts *acts);

/* The user names a peer. */
void views_add(struct views *v, uint64_t now_ms, const struct node_id *id,
               struct topic_acts *acts);

/* The user no longer names the peer, so it is forgotten when it fails. */
void views_remove(struct views *v, uint64_t now_ms, const struct node_id *id,
                  struct topic_acts *acts);

/* No peer is preferred afterwards. The neighbours stay. */
void views_set_role(struct views *v, enum views_role role);

/* A preferred peer is asked at once, and is the last to be displaced. A neighbour that is no
 * longer preferred is dismissed. Only for VIEWS_FOLLOWING. */
void views_prefer(struct views *v, uint64_t now_ms, const struct node_id *id,
                  bool is_preferred, struct topic_acts *acts);

/* Forget a peer, unless it is a neighbour. */
void views_forget(struct views *v, uint64_t now_ms, const struct node_id *id,
                  struct topic_acts *acts);

/* Handle a membership message. */
void views_take(struct views *v, uint64_t now_ms, const struct node_id *from,
                const struct topic_msg *m, struct topic_acts *acts);

/* Handle the Join of a guest. If the places for guests are full, it competes for the others. */
void views_take_guest(struct views *v, uint64_t now_ms,
                      const struct node_id *from, const struct topic_msg *m,
                      struct topic_acts *acts);

/* Send Join again to the neighbours that the user gave, which then introduce this node to theirs. */
void views_rejoin(const struct views *v, struct topic_acts *acts);

/* The connection to an ASKED peer is open: its answer must come soon. */
void views_connected(struct views *v, uint64_t now_ms,
                     const struct node_id *id);

/* The message to an ASKED peer could not be queued: its time ends now. */
void views_not_sent(struct views *v, uint64_t now_ms, const struct node_id *id);

/* The connection was lost, or could not be opened. `is_orderly`: the peer
 * closed it, and is probably alive. */
void views_lost(struct views *v, uint64_t now_ms, const struct node_id *id,
                bool is_orderly, struct topic_acts *acts);

/* Say goodbye to a neighbour, which may come back. */
void views_drop(struct views *v, uint64_t now_ms, const struct node_id *id,
                struct topic_acts *acts);

/* Say goodbye to all neighbours. */
void views_leave(struct views *v, struct topic_acts *acts);

/* To be called at views_next_ms() (UINT64_MAX: never), or at any time. */
void views_tick(struct views *v, uint64_t now_ms, struct topic_acts *acts);
uint64_t views_next_ms(const struct views *v);

/* NULL: unknown. */
const struct member *views_find(const struct views *v,
                                const struct node_id *id);

/* Aborts when an invariant of README.md does not hold. */
void views_check(const struct views *v);
