/* What the files of this folder share about documents, above one sync with one
 * peer (session.h).
 *
 *     doc_write ──> writer ──signed──> store ──> live ──gossip──> others
 *     others ──gossip──> live ──> intake ──checked──> store ──┐
 *     others <──sessions──> partners ───────────────> store ──┴──> contents
 *
 * Work at the store, on a worker or with a peer holds its document (doc_hold).
 * So the struct outlives the deletion of the document: it is then out of all
 * tables, and what is still open is answered with ERR_CLOSED.
 *
 * Thread: the loop, unless a comment says otherwise. */
#pragma once

#include "base/list.h"
#include "base/loop.h"
#include "base/map.h"
#include "documents/authors.h"
#include "documents/auxiliary.h"
#include "documents/contents.h"
#include "documents/documents.h"
#include "documents/drop.h"
#include "documents/entry.h"
#include "documents/feed.h"
#include "documents/fold.h"
#include "documents/keyring.h"
#include "documents/link.h"
#include "documents/live.h"
#include "documents/partners.h"
#include "documents/purge.h"
#include "documents/receipts.h"
#include "documents/renew.h"
#include "documents/scope.h"
#include "documents/signers.h"
#include "documents/value_index.h"
#include "documents/write.h"

struct doc {
    struct docs *docs;
    struct doc_row row;
    struct key key; /* the secret half only with may_write */
    bool may_write;
    const char *
        shared; /* of the cluster, configured with this name; NULL: it is not */
    struct list shared_node; /* in docs.shared_docs */
    bool is_gone;            /* deleted, or all documents are being closed */
    bool lacks_links;        /* possibly; see signers_write_links() */
    size_t holds;
    uint64_t trusted_boot_us; /* the time of boot by doc_trust_clock(), or 0 */
    struct policy policy;
    struct doc_peer known[DOC_PEERS]; /* nodes that had it, as in the store */
    size_t known_len;
    struct live live;
    struct writer writer;
    struct intake intake;
    struct partners partners;
    struct contents contents;
    struct receipts receipts;
    struct resync resync;
    struct purge purge;
    struct drop_queue drop;
    struct folding folding;
    struct catch_up catch_up;
    struct value_index values;
    struct doc_authors authors;
    struct doc_totals totals; /* the latest result of doc_get_sum() */
};

struct docs {
    struct docs_config cfg;
    struct keyring keys;
    struct entry_proofs proofs;
    struct quic *quic;
    struct doc **at; /* by name, documents without one last */
    size_t len, cap;
    struct map by_id;
    struct list shared_docs; /* those of `at` that have doc.shared */
    struct map members;      /* node id -> struct node_addr: connected now */
    struct map
        member_authors; /* value_index.c: authors in the cluster's documents */
    struct map
        bindings; /* authors.c: author -> struct node_id of a full member */
    size_t ranks_used; /* authors.c: auxiliaries of the default author, */
    size_t
        ranks_announced; /* and those that this process has announced in this cluster */
    /* The lone documents, which stay in the store when the node enters a cluster. */
    struct node_id lone_ids[DOCS_MAX_SHARED];
    size_t lone_len;
    struct list waiting; /* struct partner: syncs above max_syncs */
    size_t syncing;
    bool is_turning; /* partners_turn() runs */
    struct feeds feeds;
    struct drops drops;
    struct clock_watch clock;
    struct timer *clock_looks;
    struct timer *rounds;
    struct timer *purges;
    struct timer *
        sweep; /* runs while this node has a dialled SYNC_STREAMS_ALPN connection */
    struct timer *alarm; /* runs while a document has something to do later */
    size_t alive;        /* documents, also deleted ones, and calls of make.c:
                            docs_free() waits for them */
    bool is_changing;    /* docs_change_cluster() runs */
    bool is_closing;
    struct docs_stats stats;
    struct list listeners; /* struct docs_listener */
};

/* ---- documents.c: one document -----------------------------------------*/

/* A document with this row, not in the table yet. NULL: no memory. */
struct doc *doc_new(struct docs *d, const struct doc_row *row);
void doc_hold(struct doc *doc);
void doc_drop(struct doc *doc);

/* Join its topic, and sync with the nodes that are known to have it. */
void doc_open(struct doc *doc);
/* It is out of the table: end everything, and drop the table's hold. */
void doc_close(struct doc *doc);

/* Do the nodes maintain this document themselves, or is it left from a former cluster? */
bool doc_is_internal(const struct doc *doc);

/* It may be written from now on. */
void doc_set_key(struct doc *doc, const struct key *key);

/* ---- documents.c: the table --------------------------------------------*/

/* ERR_NOMEM */
ERR_RESULT enum err doc_table_add(struct docs *d, struct doc *doc);
void doc_table_remove(struct docs *d, struct doc *doc);
struct doc *doc_table_get(const struct docs *d, const struct node_id *id);
/* Set doc.shared, which is borrowed. Call this after doc_table_add(). */
void doc_table_set_shared(struct doc *doc, const char *name);
/* A name has changed. */
void doc_table_sort(struct docs *d);

/* ---- documents.c: all documents ----------------------------------------*/

/* Call the *_look() functions soon, and again as long as one returns true. */
void docs_wake(struct docs *d);

/* Call the listener. */
void docs_notify(struct docs *d, const struct doc_event *e);

/* Wall clock in microseconds. */
uint64_t docs_now_us(const struct docs *d);
/* The time with which the dates of received entries are compared. */
uint64_t doc_intake_now_us(const struct doc *doc);
/* Was the clock set? Then entries that are dated too far ahead get a new
 * date. */
void docs_check_clock(struct docs *d);
/* Another node has just dated an entry so. True: the two clocks differ too
 * much, and this was not known. */
bool docs_compare_clock(struct docs *d, const struct node_id *author,
                        uint64_t date_us);
/* "this clock is 7200 s ahead of another node's"; false: no such difference was
 * seen in the last ten minutes. */
bool docs_clock_fault(const struct docs *d, char *out, size_t size);

/* See docs_config.is_member. */
bool docs_is_member(const struct docs *d, const struct node_id *id);

/* Add the addresses of a peer that other modules know; add our own. */
void docs_find_addrs(const struct docs *d, struct node_addr *node);
void docs_own_addrs(const struct docs *d, struct node_addr *node);

/* ---- contents.c --------------------------------------------------------*/

/* Is a request for a missing content running? */
bool contents_is_fetching(const struct doc *doc);

/* ---- make.c: making and deleting documents -----------------------------*/

struct making_config {
    struct node_id id;
    const struct key *key; /* NULL: for reading; copied */
    const char *name;      /* "": none */
    const char *
        shared; /* see struct doc: no key file, since the cluster's secret gives
                              the key */
    const struct node_addr *nodes; /* that have it; copied */
    size_t nodes_len;
};

/* Save the secret in the keyring and the row in the store, then add the
 * document to the table. One that is here already becomes writable, or gets the
 * name. */
void making_start(struct docs *d, const struct making_config *cfg,
                  docs_done_fn *done, void *arg);

/* Delete in steps, so that other users of the store get their turn. Until the
 * end the row says "deleted", and the next start of the node continues. `done`
 * may be NULL. */
void deleting_start(struct docs *d, const struct doc_row *row,
                    store_done_fn *done, void *arg);
/* Does the row say so? */
bool deleting_is(const struct doc_row *row);

/* ---- members.c: connected nodes of the cluster, and its documents ------*/

/* Make the cluster's documents that are missing. A document from the time of
 * another cluster secret keeps everything but its name. Runs the loop. Errors
 * of the store. */
ERR_RESULT enum err members_make_docs(struct docs *d, struct errmsg *em);

/* The configuration of a document of the cluster. NULL: `doc` is another document. */
const struct docs_shared *members_get_shared(const struct doc *doc);

/* Fill in lone_ids. */
void members_find_lone(struct docs *d);

/* All connected members have this document. */
void members_add_to(struct doc *doc);

/* Set the gossip role of a document, after doc.shared has changed or its topic was joined. */
void members_set_role(struct doc *doc);
/* A neighbour of this document came or went. The cluster's other documents follow. */
void members_neighbor(struct doc *doc, const struct node_id *id, bool is_up);
/* Sync the cluster's documents with a random connected member. That member need not be a
 * neighbour, so entries also pass between the parts of a divided swarm. */
void members_round(struct docs *d);
/* Is this the id of a document that nodes have without a cluster? */
bool members_is_lone(const struct docs *d, const struct node_id *doc);
/* Does this node (NULL: the local one) stay out of the document's gossip? A light consumer does, and
 * so does every node for a lone document. */
bool members_skips_gossip(const struct doc *doc, const struct node_id *id);

/* Ask docs_config.may_access. For `is_chosen` see struct doc_access. */
bool members_may_read(const struct doc *doc, const struct node_id *peer,
                      bool is_chosen);
/* Would the peer be allowed to read? It has not asked, so a refusal is not reported. */
bool members_may_contact(const struct doc *doc, const struct node_id *peer);
bool members_may_write(const struct doc *doc, const struct node_id *peer);

void members_clear(struct docs *d);
