/* What smalls.c and smalls_peer.c share.
 *
 *     fresh --look-up--> held: done
 *                    \-> queue of its peer --a stream is free--> running
 *     running --all came, right--> the store --written--> done
 *     running --connection lost--> queue of its peer
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>

#include "base/buf.h"
#include "base/clock.h"
#include "base/list.h"
#include "base/loop.h"
#include "base/map.h"
#include "limits/limits.h"
#include "quic/conn.h"
#include "transfers/smalls.h"

struct small_fetch;
struct stream;

/* A peer that is asked, and its connection. */
struct smalls_peer {
    struct list node; /* smalls.peer_list */
    struct smalls *all;
    struct node_addr from;
    struct conn *conn; /* own reference; NULL: not connected */
    bool is_dialling;
    struct backoff redial; /* sets `paused_ms` after a dial has timed out */
    struct list queue;     /* struct small_fetch, in order */
    struct list running;   /* those that were asked, the oldest first */
    size_t asked;          /* streams */
    size_t wants;          /* smalls that name it, wherever they are */
    struct conn_wait room; /* for another stream */
    struct defer wake;     /* after a lost connection */
    struct list held_back; /* in smalls.held_back */
    struct limit_flow flow;
    uint64_t unpaid;    /* bytes that came and `flow` has not taken yet */
    uint64_t moved_ms;  /* when it got a first request, or something came */
    uint64_t paused_ms; /* it is too busy: no request before then */
    size_t answers;     /* on this connection, good or bad */
    size_t lies;        /* wrong ones */
    size_t losses;      /* of connections, in a row */
    size_t served;     /* blobs that were not reported for its reputation yet */
    size_t idle_ticks; /* in a row without a wish that names it */
};

/* One wish. Of several for the same hash the first is fetched, and has the
 * others in its list. */
struct small_fetch {
    struct list node; /* fresh, queue, running; or `others` of the first */
    struct hash hash;
    struct smalls_peer *peer;
    smalls_done_fn *done; /* NULL: it was called */
    void *arg;
    struct list others;
    struct stream *stream; /* while it runs */
    uint64_t since_ms;     /* when it was asked */
    struct buf got;        /* of an answer in pieces */
    unsigned tries;        /* when the peer was too busy */
    enum smalls_mode mode;
    bool was_sent;
    bool is_in_store;     /* the store will answer */
    uint64_t patience_ms; /* see smalls_hurry(); 0: no limit */
};

struct smalls {
    struct transfers *transfers;
    struct map by_hash; /* the first of each hash */
    struct map peers;   /* node id -> struct smalls_peer */
    struct list peer_list;
    struct list fresh; /* to be looked up */
    struct defer look_up;
    struct buf request;    /* a Get of a whole blob; the hash is put in */
    struct timer *tick;    /* while there are peers */
    size_t in_store;       /* look-ups and puts under way */
    size_t storing;        /* puts */
    struct list held_back; /* peers that wait for fewer of them */
    bool is_closing;
    struct smalls_stats stats;
};

/* ---- smalls.c -----------------------------------------------------------*/

/* ERR_NOMEM, ERR_LIMIT (too many open files) */
ERR_RESULT enum err smalls_new(struct transfers *ts, struct smalls **out);

/* Every fetch ends with ERR_CLOSED. The endpoint must be closed before. It
 * is freed when the store has answered. May be NULL. */
void smalls_free(struct smalls *all);

/* The blob came and is verified: store it, then end. */
void small_store(struct small_fetch *s, const void *bytes, size_t len);

/* It ends with this result. After an error, a wish for the same blob that names
 * another peer is asked of that one. */
void small_end(struct small_fetch *s, enum err e);

/* ---- smalls_peer.c ------------------------------------------------------*/

/* The peer, with one more wish that names it; NULL: no memory. */
struct smalls_peer *smalls_peer_take(struct smalls *all,
                                     const struct node_addr *from);
void smalls_peer_put(struct smalls_peer *p);

/* Into the queue of its peer. */
void smalls_peer_ask(struct small_fetch *s);

/* Ask for more, if possible. Called after everything that may allow it. */
void smalls_peer_go_on(struct smalls_peer *p);

/* Look for peers that are silent, too slow, or not needed any more. */
void smalls_peers_tick(struct smalls *all);

/* The endpoint is gone. Later, when no wish names them, free them. */
void smalls_peers_close(struct smalls *all);
void smalls_peers_free(struct smalls *all);
