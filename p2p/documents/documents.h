/* Documents: signed keys and values that many nodes write and all of them hold.
 * The front door of the folder; write.h writes, read.h reads.
 *
 *     docs_new -> docs_protocol() into quic_open -> docs_attach(quic)
 *     docs_create | docs_join -> struct doc -> doc_write, doc_get ...
 *
 * A document is an Ed25519 key pair. A node that knows the public half, the id,
 * may read; a node with the secret half may write. Entries are kept by
 * `p2p/store`, sent to the other nodes by gossip when they are written, and
 * compared with each new neighbour, so that a node that was away gets what it
 * missed. `p2p/transfers` fetches the contents that the document's policy
 * wants.
 *
 * Some documents belong to the cluster: every node with the same cluster secret
 * has them from its first start, without a ticket (docs_config.shared). Without a secret,
 * everybody can derive their keys, so those *lone* documents never leave the node.
 *
 * Thread: the loop, for every function and every callback. A callback runs
 * once, and never inside the call that it was given to. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "base/list.h"
#include "crypto/id.h"
#include "crypto/node_addr.h"
#include "documents/contents.h"
#include "documents/entry.h"
#include "quic/endpoint.h"
#include "store/doc.h"

struct doc;
struct docs;
struct gossip;
struct loop;
struct store;
struct transfers;
struct workers;

#define DOCS_MAX_SHARED 4

/* A kind of entry that a consumer may write about itself. */
struct docs_consumer_key {
    const char
        *pattern; /* the whole key, in the syntax of docs_shared.node_keys */
    uint64_t max_bytes; /* of the value */
};

/* A document of the cluster. */
struct docs_shared {
    const char *name;
    /* A document of a user that has this name keeps it, and this one is called NAME-ID:
     * find it by docs_shared(). Else that one is renamed, since it may be from the time of
     * another cluster secret. */
    bool gives_way;
    /* Not NULL: the entries are commands to the nodes, so docs_change_cluster() takes only this
     * node's entries out of a lone document, except those whose key has this prefix. */
    const char *takes_own_except;
    /* The keys that describe one node, and are obsolete once that node is removed from the
     * cluster (purge.h). Each pattern is the beginning of a key; in it `@` stands for the node's
     * id in hex, and `*` for any text without a slash. Ends with NULL; NULL: no patterns. */
    const char *const *node_keys;
    /* The only entries that a consumer may write (authors.h); `node_keys` must cover them. Ends
     * with a NULL pattern. NULL: a consumer may write nothing. */
    const struct docs_consumer_key *consumer_keys;
    /* The full members bind their authors in this document. `node_keys` must contain "@/". */
    bool has_bindings;
};

enum doc_role {
    DOC_ROLE_NONE, /* the node is not on the member list, or there is no list */
    DOC_ROLE_FULL,
    DOC_ROLE_CONSUMER
};

/* The member list, as far as authors.h and light.h need it. The functions get docs_config.access_arg,
 * and must not call back. Call docs_check_access() when a role may have changed. */
struct docs_roles {
    enum doc_role (*get)(const struct node_id *id, void *arg);
    bool (*has_consumers)(void *arg);
    /* Choose another full member that is online, at random. Returns false if there is none. */
    bool (*choose_full_member)(struct node_id *out, void *arg);
    /* This consumer has sent an entry that it may not write. */
    void (*refused)(const struct node_id *consumer, enum entry_fault why,
                    void *arg);
    /* Choose a consumer's upstream; a higher `attempt` gives the next. False if none is online. */
    bool (*choose_upstream)(unsigned attempt, struct node_id *out, void *arg);
    size_t (*count_members)(void *arg); /* including consumers */
};

/* A peer is about to read a document whose id it knows, or to write it. */
struct doc_access {
    const struct node_id *doc, *peer;
    bool is_write;
    bool is_shared; /* the document is one of the cluster's */
    /* A ticket that this node has used, or a caller of doc_sync(), has named the peer. */
    bool is_chosen;
    bool
        is_hypothetical; /* the peer has requested nothing, so the result must have no effects */
};

struct docs_config {
    struct loop *loop; /* all borrowed; must outlive the module */
    struct workers *workers;
    struct store *store;
    struct transfers *transfers;
    struct gossip *gossip;
    struct node_id self;
    /* Adds more addresses to `node`, which is about to be dialled. Must not
     * call back. May be NULL. */
    void (*find)(struct node_addr *node, void *arg);
    void *find_arg;
    const char *relay;          /* URL for tickets; borrowed. May be NULL */
    const char *keys_dir;       /* secrets, one file each; made when missing */
    const char *cluster_secret; /* "": the node has no cluster */
    const struct docs_shared *shared; /* borrowed, and must outlive */
    size_t shared_len;                /* at most DOCS_MAX_SHARED */
    /* Create and join none of `shared`. Stored documents of former clusters stay protected. */
    bool is_alone;
    /* Is the access allowed? Must not call back. NULL: always. */
    bool (*may_access)(const struct doc_access *a, void *arg);
    /* Is this node a member of the cluster? Called with `access_arg`; must not call back.
     * NULL: only those of docs_member() are. */
    bool (*is_member)(const struct node_id *id, void *arg);
    /* Was this node a member that no longer is one? Called with `access_arg`; must not call
     * back. May be NULL. */
    bool (*is_removed)(const struct node_id *id, void *arg);
    /* The same for a member that was removed and then admitted again. */
    bool (*has_rejoined)(const struct node_id *id, void *arg);
    /* doc_find_value() can now give a result that it had to delay. May be NULL. */
    void (*values_indexed)(void *arg);
    /* Both are borrowed. NULL: the cluster never has consumers. */
    const struct docs_roles *roles;
    const struct key *node_key; /* of `self` */
    void *access_arg;
    /* Wall clock in microseconds since 1970. NULL: the system's. */
    uint64_t (*now_us)(void *arg);
    void *now_arg;
    uint64_t dial_ms; /* 5000: timeout for connecting to a peer */
    size_t max_docs;  /* 4096 */
    size_t max_syncs; /* 32 at once, over all documents */
};
void docs_config_defaults(struct docs_config *cfg);

/* Open the documents in the store. Runs the loop until the store has answered,
 * so it must not be called from a callback. Errors of the store and of key
 * files; `em` has the details. */
ERR_RESULT enum err docs_new(const struct docs_config *cfg, struct docs **out,
                             struct errmsg *em);

/* What to put into quic_config.protocols. */
struct quic_protocol docs_protocol(struct docs *d);
/* The same for many syncs on one connection. Optional: peers fall back to the former. */
struct quic_protocol docs_streams_protocol(struct docs *d);

/* Set the endpoint to dial with. NULL, before the endpoint is closed: none.
 * Documents can be read and written without one. */
void docs_attach(struct docs *d, struct quic *q);

/* Answer all open calls with ERR_CLOSED and free everything. The endpoint must
 * be closed before. Runs the loop, so not from a callback. May be NULL. */
void docs_free(struct docs *d);

/* A Firn node of the same cluster has connected or disconnected. A new one is
 * synced with: the cluster's documents, and those that it had before. */
void docs_member(struct docs *d, const struct node_addr *peer, bool is_there);

/* From now on this node belongs to the cluster with this secret ("": to none),
 * which is borrowed until the next call. Documents of the former cluster
 * get another name and keep their entries. With `takes_along` these are also written
 * into the new ones, in the order of their keys. One call at a time; `done` may run
 * inside the call. Errors of the store. */
typedef void docs_change_fn(enum err e, const struct errmsg *em, void *arg);
void docs_change_cluster(struct docs *d, const char *secret, bool takes_along,
                         docs_change_fn *done, void *arg);
/* Is docs_change_cluster() running? The cluster's documents may then be missing, or hold
 * only a part of the entries that are taken along. */
bool docs_is_changing(const struct docs *d);

/* Call `may_access` again for running syncs and gossip neighbours, and close the connections
 * that are no longer allowed. Soon afterwards, forget the nodes for which `is_removed` is true. */
void docs_check_access(struct docs *d);

/* Is this node a consumer? NULL stands for the local node. */
bool docs_is_consumer(const struct docs *d, const struct node_id *id);
/* Is the local node a consumer, and `doc` a document of the cluster? */
bool doc_is_limited(const struct doc *doc);

/* Was this a document of a cluster that the node has left, or of the time before its cluster? */
bool doc_is_of_former_cluster(const struct doc *doc);

/* ---- documents ---------------------------------------------------------*/

/* `doc` is valid until docs_delete(), and NULL unless `e` is ERR_OK. */
typedef void docs_done_fn(enum err e, struct doc *doc, bool is_new,
                          const struct errmsg *em, void *arg);

/* Make a document, or return the one that has this name. `name` may be "".
 *   ERR_INVALID  the name has 64 hex digits, a slash or control characters, or
 *                is too long
 *   ERR_LIMIT    max_docs */
void docs_create(struct docs *d, const char *name, docs_done_fn *done,
                 void *arg);

/* Join a document by a ticket of Firn or stock iroh, and sync at once. If the
 * node has the document already, the ticket can make it writable, and a `name`
 * other than "" renames it.
 *   ERR_PARSE, ERR_INVALID  the ticket, or the name; a ticket of a lone document
 *   ERR_EXISTS              another document has this name */
void docs_join(struct docs *d, const char *ticket, const char *name,
               docs_done_fn *done, void *arg);

/* Delete entries, name and secret on this node; other nodes keep theirs. `doc`
 * must not be used after the call, unless `done` gets ERR_CONFLICT: the
 * document belongs to the cluster and stays. */
void docs_delete(struct docs *d, struct doc *doc, store_done_fn *done,
                 void *arg);

/* By id (64 hex digits) or name. NULL: not found. */
struct doc *docs_find(const struct docs *d, const char *id_or_name);
/* The document of the cluster that was configured with this name, whatever its name is now.
 * NULL: there is none yet; it is made when this node starts or enters a cluster. */
struct doc *docs_shared(const struct docs *d, const char *name);
/* In the order of names, documents without one last. NULL: the end. *it begins
 * with 0. */
struct doc *docs_next(const struct docs *d, size_t *it);

/* May this node share the document, for reading or for writing too?
 *   ERR_ACCESS    this node may not write itself
 *   ERR_CONFLICT  the ticket would not work; `em`, which may be NULL, says why */
ERR_RESULT enum err doc_check_share(const struct doc *doc, bool may_write,
                                    struct errmsg *em);

/* Make a ticket with this node's addresses. The caller frees it. `layout` is that of the iroh version
 * which is to read it (ticket.h). The errors are those of doc_check_share(), and ERR_NOMEM. */
ERR_RESULT enum err doc_share(const struct doc *doc, bool may_write,
                              enum node_addr_layout layout, char **out,
                              struct errmsg *em);

struct doc_info {
    struct node_id id;
    const char *name; /* "": none; borrowed */
    bool may_write;
    bool is_shared;       /* one of the cluster's */
    bool has_saved_peers; /* it has synced, or was joined by a ticket */
    uint64_t created_ms, synced_ms; /* wall clock; 0: never */
    size_t neighbors;          /* nodes on its topic, connected to this one */
    size_t syncing;            /* running syncs */
    uint64_t contents_missing; /* wanted, and not here yet */
};
void doc_get_info(const struct doc *doc, struct doc_info *out);
/* Does this node lack entries or values that it could not store because its disk was full? The node
 * keeps requesting them, so the state ends by itself after space is freed. */
bool doc_is_stale(const struct doc *doc);
/* From now on, also accept the entries that are not in the future by the clock of `peer`, which
 * shows `wall_ms`. This replaces the clock of an earlier call. */
void doc_trust_clock(struct doc *doc, const struct node_id *peer,
                     uint64_t wall_ms);
/* Borrowed. */
const struct node_id *doc_get_id(const struct doc *doc);
/* Is this a shared document of a node without a cluster? Up to 0.9.0, any node on the local network
 * could write to it. */
bool doc_is_lone(const struct doc *doc);

/* With several authors, only a scan finds the keys. This bounds the delay that it causes writers. */
#define DOC_COUNTED_ENTRIES_MAX 10000

struct doc_totals {
    struct doc_sum sum; /* includes entries that those of other authors hide */
    bool is_counted;    /* false: the scan would exceed its bound */
    uint64_t keys, value_bytes; /* as a reader sees them */
};

/* Read the totals. The keys are counted again only if the entries have changed. */
typedef void doc_sum_fn(enum err e, const struct doc_totals *totals, void *arg);
void doc_get_sum(struct doc *doc, doc_sum_fn *done, void *arg);

const struct policy *doc_policy(const struct doc *doc);
/* Takes effect at once: missing contents that the new policy wants are fetched.
 * `done` gets the answer of the store. */
void doc_set_policy(struct doc *doc, const struct policy *p,
                    store_done_fn *done, void *arg);

/* From DOC_VALUE_NONE on, a later constant grants more. */
enum doc_value {
    DOC_VALUE_PENDING, /* call again after docs_config.values_indexed */
    DOC_VALUE_UNKNOWN, /* the entries could not be read */
    DOC_VALUE_NONE,
    /* No entry refers to the blob, but it was a value within the last five minutes. */
    DOC_VALUE_DELETED,
    DOC_VALUE_SUPERSEDED, /* the entries that refer to the blob are not the newest of their keys */
    /* The others describe the current value of a key. Any writer can name any hash, so a guest's
     * entry does not prove that its author ever had the blob. */
    DOC_VALUE_OF_GUEST,
    DOC_VALUE_RECEIVED, /* a guest's value that this node has received for the document */
    DOC_VALUE_OF_MEMBER /* the author belongs to this node or to a member */
};
/* Is this blob a value of the document? The result reflects every write that has been acknowledged. */
enum doc_value doc_find_value(struct doc *doc, const struct hash *h);
/* Is the node still downloading this value, or recording that it has received it? */
bool doc_awaits_value(const struct doc *doc, const struct hash *h);

/* Count all stored values of the document as DOC_VALUE_RECEIVED. This is safe only if the guests
 * could read all blobs of this node until now. A repetition changes nothing. Runs the loop until
 * the result is on disk, so it must not be called from a callback. Errors of the store. */
ERR_RESULT enum err doc_adopt_values(struct doc *doc);

/* ---- syncing -----------------------------------------------------------*/

/* Sync with this peer now, or with all known peers (NULL). `done` runs when all
 * syncs have ended: with ERR_OK if one succeeded, else with the last error.
 * After one success it does not wait for peers that do not answer.
 *   ERR_UNREACHABLE  no peer is known
 *   ERR_NOT_FOUND    the peer does not have the document, or refuses to sync */
typedef void doc_sync_fn(enum err e, const struct errmsg *em, void *arg);
void doc_sync(struct doc *doc, const struct node_addr *peer, doc_sync_fn *done,
              void *arg);

/* Has the peer synced the document or joined its topic since this node started, or is it
 * known to have the document? */
bool doc_has_peer(const struct doc *doc, const struct node_id *peer);

/* Is the peer a gossip neighbour in the document's topic? */
bool doc_has_neighbor(const struct doc *doc, const struct node_id *peer);

/* Did a ticket with which this node has joined the document name the peer? */
bool doc_has_origin(const struct doc *doc, const struct node_id *peer);

/* Has a sync of the document succeeded since this node started? */
bool doc_has_synced(const struct doc *doc);

/* Totals of the syncs with one peer since the start. */
struct doc_sync_peer {
    struct node_id id;
    bool is_neighbor, is_syncing;
    uint64_t syncs, failed;
    uint64_t rounds; /* messages received */
    uint64_t entries_rx, entries_tx, bytes_rx, bytes_tx;
    uint64_t last_rx, last_tx; /* entries of the last sync alone */
    uint64_t conflicts, refused;
    uint64_t last_ms, last_ok_ms; /* wall clock; 0: never */
    uint64_t last_took_ms;
    uint64_t lag_us; /* from writing to arriving here, of its last live entry */
    char error[160]; /* of the last sync; "": none */
    bool was_withheld; /* that error: this node withholds it from the peer */
};
/* Fill at most `max`; returns how many there are. */
size_t doc_sync_peers(const struct doc *doc, struct doc_sync_peer *out,
                      size_t max);

/* ---- authors -----------------------------------------------------------*/

/* The author of writes that name none; made at the first start. */
void docs_default_author(const struct docs *d, struct node_id *out);
bool docs_has_author(const struct docs *d, const struct node_id *id);
/* The default author comes first. NULL: the end. *it begins with 0. */
const struct node_id *docs_next_author(const struct docs *d, size_t *it);
/* Add the author of this secret, or of a random one (NULL). An author that is
 * known already is no error. Blocks for one small file. Errors of
 * key_save(). */
ERR_RESULT enum err docs_add_author(struct docs *d, const uint8_t *seed,
                                    struct node_id *out, struct errmsg *em);
/* The secret, for an explicit request of the operator only. ERR_NOT_FOUND */
ERR_RESULT enum err docs_author_seed(const struct docs *d,
                                     const struct node_id *id,
                                     uint8_t out[static KEY_SEED_LEN]);

/* ---- events and counters -----------------------------------------------*/

/* X(NAME, text) */
#define DOC_NEWS(X)                                                            \
    X(INSERT_LOCAL, "insert_local")                                            \
    X(INSERT_REMOTE, "insert_remote")                                          \
    X(CONTENT_READY, "content_ready")                                          \
    X(SYNC_STARTED, "sync_started")                                            \
    X(SYNC_FINISHED, "sync_finished")                                          \
    X(NEIGHBOR_UP, "neighbor_up")                                              \
    X(NEIGHBOR_DOWN, "neighbor_down")                                          \
    X(CREATED, "created")                                                      \
    X(DELETED, "deleted")

enum doc_news {
#define DOC_NEWS_ENUM(name, text) DOC_##name,
    DOC_NEWS(DOC_NEWS_ENUM)
#undef DOC_NEWS_ENUM
        DOC_NEWS_COUNT
};
/* "insert_local", ... */
const char *doc_news_name(enum doc_news n);

/* All borrowed for the call. */
struct doc_event {
    enum doc_news news;
    const struct node_id *doc;
    const struct node_id *peer;       /* NULL: no peer is involved */
    const struct doc_entry *entry;    /* INSERT_*; else NULL */
    const struct hash *hash;          /* CONTENT_READY */
    const struct doc_sync_peer *sync; /* SYNC_FINISHED */
};
/* `fn` runs for each of thousands of entries a second, so it must be quick. It must not
 * end listening. */
struct docs_listener {
    struct list list; /* private */
    void (*fn)(const struct doc_event *e, void *arg);
    /* docs_change_cluster() has ended, so docs_shared() may return other documents.
     * May be NULL. */
    void (*cluster_changed)(void *arg);
    /* An entry with this key was removed from this node's store, because the key describes a
     * removed node. May be NULL. */
    void (*purged)(const struct node_id *doc, struct slice key, void *arg);
    void *arg;
};
void docs_listen(struct docs *d, struct docs_listener *l);
void docs_unlisten(
    struct docs_listener *l); /* no error if it does not listen */

struct docs_stats {
    uint64_t docs, syncing, neighbors, contents_missing; /* gauges */
    uint64_t entries_local, entries_remote;
    uint64_t syncs_ok, syncs_failed;
    uint64_t syncs_refused; /* the peer named no document, or an unknown one */
    uint64_t rounds, entries_rx, entries_tx, bytes_rx, bytes_tx;
    uint64_t conflicts; /* received, but older than the entry here */
    uint64_t refused;   /* received, but forged or malformed */
    uint64_t contents_fetched, contents_failed;
    uint64_t lag_us; /* of the last live entry */
};
void docs_get_stats(const struct docs *d, struct docs_stats *out);
