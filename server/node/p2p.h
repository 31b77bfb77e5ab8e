#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/clock.h"
#include "base/err.h"
#include "base/list.h"
#include "discovery/discovery.h"
#include "peers/peers.h"
#include "quic/endpoint.h"
#include "quic/subnet.h"

/* The p2p engine of the node: its QUIC endpoint, which can be stopped and
 * started while everything else goes on.
 *
 *     RUNNING --stop, all peers told, sockets closed--> STOPPED
 *     STOPPED, FAILED --start--> RUNNING, or FAILED when it cannot be
 *     FAILED --after a pause that grows--> start, by itself
 *     DISABLED (p2p.enabled=false) for ever
 *
 * An address that cannot be bound does no harm while another one can: the
 * engine runs with the others and says so (node_p2p_not_bound).
 *
 * While it is off, `node->quic` is NULL and no UDP port is open: blobs, tags
 * and uploads go on, transfers that need a peer fail ("p2p is off"). A start
 * binds the addresses of the first one, also the ports that the system chose
 * then, so that peers and tickets find the node again.
 *
 * Thread: the loop, for everything here. */
struct node;

enum p2p_state {
    P2P_RUNNING,
    P2P_STOPPED, /* as it was wished */
    P2P_FAILED,  /* wished to run, but could not be started; tried again */
    P2P_DISABLED /* by the settings */
};
const char *p2p_state_name(enum p2p_state s); /* "running", ... */

/* A wish, in the memory of whoever has it until `done` has run. */
struct p2p_wish {
    struct list node; /* private */
    bool run;         /* true: start, false: stop */
    void (*done)(struct p2p_wish *w, enum err e);
    struct errmsg em; /* more about `e`, or "" */
};

/* Part of struct node; private to p2p.c. */
struct node_p2p {
    struct addr listen[QUIC_MAX_SOCKETS];
    size_t listen_len; /* 0: as the settings say */
    struct timer *retry;
    struct backoff backoff;
    struct peers_task_state starts; /* attempts, and what became of them */
    struct errmsg error;            /* of the last start, or "" */
    bool is_wanted;
    bool is_closing; /* sockets of an endpoint are still open */
    bool is_ending;  /* the node goes; nothing is started any more */
    struct list wishes;
    struct addr mapped; /* of a router, that leads here; port 0: none */
    struct stun *stun;  /* NULL without an endpoint or without p2p.stun */
    /* The latest publication at discovery.pkarr.url; server/nat sets both. */
    bool is_pkarr_published;
    struct errmsg pkarr_error;    /* "": none */
    struct quic_stats earlier;    /* counters of endpoints that are gone */
    struct subnet_rules networks; /* the current value of p2p.networks */
};

void node_p2p_init(struct node *n);

/* Apply a new value of p2p.networks, also to open connections. `rules` is copied. */
void node_p2p_set_networks(struct node *n, const struct subnet_rules *rules);

/* Peers, discovery, and the first start; that this one may fail is no error.
 *   ERR_INVALID  a setting of discovery; `em` says which
 *   ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err node_p2p_open(struct node *n, struct errmsg *em);

/* Wishes are fulfilled one after the other, in order; what is so already is
 * done at once, perhaps inside this call.
 *   ERR_CLOSED    the node ends, or p2p is disabled
 *   others        as quic_open(); the engine is FAILED then, the node goes on */
void node_p2p_wish(struct node *n, struct p2p_wish *w);

/* Stop for good. Turns the loop until no socket is open and no wish is left. */
void node_p2p_close(struct node *n);

/* An endpoint that is closing counts as stopped. */
enum p2p_state node_p2p_state(const struct node *n);

/* FAILED: why; else "". Borrowed. */
const char *node_p2p_error(const struct node *n);

/* As quic_unbound(); "" when off. */
const char *node_p2p_not_bound(const struct node *n);

/* As quic_bound() and quic_addresses(); none when off. */
size_t node_p2p_bound(const struct node *n, struct addr *out, size_t max);
size_t node_p2p_addresses(const struct node *n, struct addr *out, size_t max);

/* As quic_set_mapped(); it also holds for later endpoints. */
void node_p2p_set_mapped(struct node *n, const struct addr *mapped);

/* The id of this node with these addresses: what to tell others. ERR_LIMIT */
ERR_RESULT enum err node_p2p_own(const struct node *n, struct node_addr *out);

/* Sums over all endpoints of this process. What one sends and receives while
 * it closes is not counted. */
void node_p2p_get_stats(const struct node *n, struct quic_stats *out);

/* Peers and discovery of the node: who is there, and how that is found out.
 *
 *     node_peers_open -> node_discovery_open -> node_peers_attach (the endpoint
 *     is there) -> node_peers_detach -> node_discovery_close ->
 *     node_peers_close
 *
 * The peer table lives as long as the node. Discovery lives while p2p is
 * wanted, also when no port could be bound: what it sees is there to dial on
 * the day one can be. With p2p.enabled=false there is neither.
 *
 * Thread: the loop, for everything here. */
struct node;

/* What one source counted before it was closed. */
struct discovery_past {
    uint64_t discovered, runs;
    uint64_t faults[DISCOVERY_FAULT_COUNT];
};

/* Part of struct node; private to node_peers.c. */
struct node_peers {
    struct timer *watch; /* looks whether our addresses changed */
    struct discovery_past past[DISCOVERY_KINDS];
    struct peers_task_state looks; /* of `watch` */
};

/* The table. ERR_NOMEM, ERR_INVALID */
ERR_RESULT enum err node_peers_open(struct node *n, struct errmsg *em);

/* The sources. When they run already nothing changes.
 *   ERR_INVALID  a setting; `em` says which
 *   ERR_NOMEM */
ERR_RESULT enum err node_discovery_open(struct node *n, struct errmsg *em);
void node_discovery_close(struct node *n);

/* n->quic is there: dial with it, and announce where it is. */
void node_peers_attach(struct node *n);
/* Before the endpoint is closed. */
void node_peers_detach(struct node *n);

/* Add the addresses that are known of a node which is about to be dialled. `arg`
 * is the node that dials. */
void node_peers_find(struct node_addr *node, void *arg);

/* After the endpoint is closed, before the store is. */
void node_peers_close(struct node *n);

/* As discovery_get_status(), and the counters are those of the process. */
void node_discovery_status(const struct node *n, enum discovery_kind k,
                           struct discovery_status *out);

/* Is the source switched on in the settings? */
bool node_discovery_is_on(const struct node *n, enum discovery_kind k);
