/* The nodes that a document is synced with, and these syncs.
 *
 *     idle --neighbour came, news, request--> waiting --has a place--> dialling
 *     dialling --connected--> syncing --ended--> idle
 *     idle --the peer dials us--> syncing
 *     any failure with a neighbour --after a growing pause--> waiting
 *
 * At most one sync runs with each node. If two nodes dial each other, the sync
 * of the lower id continues (docs/internals/protocol.md, "Documents").
 *
 *     when                                       with which node
 *     a node becomes a neighbour on the topic    that node
 *     it reports a newer date of an author       that node
 *     gossip cannot carry all written entries    neighbours get a report, sync
 *     entries were written without a new date    all neighbours
 *     a sync with a neighbour failed             it, after 0.5 s up to a minute
 *     for 35 s after a deletion                  neighbours outside the cluster
 *     every 5 minutes                            a random neighbour; for the documents
 *                                                of the cluster also a random member
 *
 * Nodes are known from tickets, the topic and the store; for the documents of
 * the cluster also from members.c.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/clock.h"
#include "base/err.h"
#include "base/list.h"
#include "base/loop.h"
#include "base/map.h"
#include "crypto/node_addr.h"
#include "documents/documents.h"
#include "documents/session.h"
#include "store/doc.h"

struct conn;
struct sync_run;
struct sync_wait;

#define PARTNERS_MAX 256   /* of a document; above it idle ones are forgotten */
#define PARTNERS_SHARED 16 /* kept by a document of the cluster */

struct partners {
    struct map by_id; /* struct partner */
    uint64_t changes; /* entries that were stored here since the start */
    /* The disk was full when entries arrived. True until a later sync has succeeded, and no
     * neighbour has `unstored_ms`. */
    bool lacks_entries;
};

void partners_init(struct partners *ps);
/* No sync may run. */
void partners_clear(struct partners *ps);

/* Sync with this node: now, or after the running sync with it. */
void partners_sync(struct doc *doc, const struct node_id *id);
/* Sync soon with a newly linked node. If both ends call this, usually only one of them dials. */
void partners_meet(struct doc *doc, const struct node_id *id);
/* The same, with addresses of the node. `is_origin`: see struct partner. */
void partners_sync_at(struct doc *doc, const struct node_addr *node,
                      bool is_origin);

/* Was the node an origin when this row was saved? */
bool partner_row_is_origin(const struct doc_peer *row);
/* Add the addresses of this row to `node`. */
void partner_row_read_addrs(const struct doc_peer *row, struct node_addr *node);
/* [any] Enter the node of a ticket as an origin among the `*len` saved peers of a document. Returns its
 * row, or NULL if all rows belong to other nodes. */
const struct doc_peer *
partner_rows_add_origin(struct doc_peer rows[static DOC_PEERS], size_t *len,
                        const struct node_addr *node);
/* Has this node joined the document with a ticket that names `id`? The cluster's documents need no
 * ticket, so they have no origin. */
bool partners_is_origin(const struct doc *doc, const struct node_id *id);

/* This node may have news, so sync with it. While such syncs bring nothing and
 * nothing changes here, the pauses between them grow. So neither a faulty peer
 * nor two nodes with one key can keep this node busy. */
void partners_may_have_news(struct doc *doc, const struct node_id *id);

/* So many entries were written here or received. */
void partners_changed(struct doc *doc, size_t len);

/* The peer reports its newest dates of some authors: sync if they are news. */
void partners_reported(struct doc *doc, const struct node_id *id,
                       const struct doc_head *heads, size_t len);

/* It became a neighbour on the topic, or stopped being one. */
void partners_neighbor(struct doc *doc, const struct node_id *id, bool is_up);
/* The time from writing to arriving here of an entry that it sent or passed
 * on. */
void partners_lag(struct doc *doc, const struct node_id *id, uint64_t lag_us);

/* Sync with all neighbours. */
void partners_sync_neighbors(struct doc *doc);
/* Sync with one neighbour soon, because an entry could not be stored. */
void partners_retry(struct doc *doc);
/* An entry that this node sent could not be stored, because the disk is full. */
void partners_note_unstored(struct doc *doc, const struct node_id *id);
/* Sync with one random neighbour, for changes that no message announced. */
void partners_round(struct doc *doc);

/* Is this a removed node that the document has no reason to dial again? The node of a
 * ticket is kept, because it may still share the document. */
bool partners_is_obsolete(const struct doc *doc, const struct node_id *id);
/* Forget obsolete nodes: as partners, as gossip peers and in the store. A document of the
 * cluster also forgets idle partners above PARTNERS_SHARED. */
void partners_prune(struct doc *doc);

/* Continue delayed work. True: call it again soon. */
bool partners_look(struct doc *doc);

/* The document or the endpoint is closed: end running syncs, drop waiting
 * ones. */
void partners_close(struct doc *doc);

/* Add the addresses of a node that this document knows: those of a ticket, and those from
 * which the node has connected. A node that is not a member has no link, so other modules may
 * know no address of it. */
void partners_find_addrs(const struct doc *doc, struct node_addr *node);

/* Neighbours, and then nodes with which a sync succeeded; at most `max`. Returns
 * their number. */
size_t partners_list(const struct doc *doc, struct node_addr *out, size_t max);

/* A peer connected with SYNC_ALPN. */
void partners_accept(struct docs *d, struct conn *c);
/* Handle the streams of a connection of SYNC_STREAMS_ALPN. */
void partners_accept_streams(struct docs *d, struct conn *c);
/* Close the connections of SYNC_STREAMS_ALPN that this node has dialled and no longer uses. */
void partners_sweep(struct docs *d);
void partners_sweep_soon(struct docs *d);
/* Start syncs that wait, as many as max_syncs allows. */
void partners_turn(struct docs *d);

/* ---- one node; for partners.c and sync_run.c ---------------------------*/

struct partner {
    struct doc *doc;
    struct node_id id;
    struct node_addr *hint;  /* addresses; NULL: only what other modules know */
    struct addr remote;      /* of the last sync that it began; port 0: none */
    struct list node;        /* in docs.waiting */
    struct sync_run *out;    /* our dial, and the sync that follows */
    struct sync_run *in;     /* the sync that the peer began */
    struct sync_run *ending; /* the previous `in`, until it has ended */
    bool again;              /* sync once more after the running one */
    bool may_have_news;      /* the same, unless there is a pause */
    bool is_neighbor;
    bool is_origin;     /* named by a ticket with which this node has joined */
    bool is_requested;  /* named by a caller of doc_sync() that still waits */
    bool was_denied;    /* its entries were refused: members_may_write() */
    bool lacks_streams; /* it refused SYNC_STREAMS_ALPN */
    bool has_lost_conn; /* our last sync broke off on the shared connection */
    struct backoff backoff;
    uint64_t retry_ms;    /* loop's time; 0: not planned */
    uint64_t unstored_ms; /* loop's time: its entries did not fit; 0: none */
    uint64_t begun_at;    /* partners.changes when the last sync began */
    unsigned idle_syncs;  /* in a row that brought nothing to either side */
    uint64_t idle_ms;     /* loop's time: the last of them */
    uint64_t quiet_ms;    /* loop's time: no sync for news before it */
    struct backoff pause; /* between syncs for news */
    struct list waits;    /* struct sync_link: for the end of this sync */
    struct list later;    /* struct sync_link: for the end of the next one */
    struct doc_sync_peer stats;
};

/* Find or add. NULL: no memory, or all PARTNERS_MAX are in use. */
struct partner *partner_get(struct doc *doc, const struct node_id *id);

/* Start a sync. */
void partner_dial(struct partner *p);
/* A sync ended, or could not begin. */
void partner_ended(struct partner *p, const struct session_result *r);
/* End what runs; partner_ended() follows. */
void partner_cancel(struct partner *p);

/* End the running syncs if the peer may no longer read the document. */
void partner_check_access(struct partner *p);

/* A sync runs, and the peer has not answered for a second. */
bool partner_is_silent(const struct partner *p);

/* ---- callers that wait for syncs with one or several nodes -------------*/

/* One sync that a caller waits for. */
struct sync_link {
    struct list node;
    struct sync_wait *wait;
};

/* For `len` syncs at most. NULL: no memory. */
struct sync_wait *sync_wait_new(struct loop *l, size_t len, doc_sync_fn *done,
                                void *arg);
/* Wait for one more sync, with the partner of this list. */
void sync_wait_add(struct sync_wait *w, struct list *list);
/* All have been added. If there are none, the result is `e`. */
void sync_wait_begin(struct sync_wait *w, enum err e);

/* The partner of this list does not answer: callers that had one successful
 * sync stop waiting for it. */
void sync_wait_pass_over(struct list *list);

/* The sync of this list has ended. */
void sync_wait_ended(struct list *list, enum err e, const char *text);
