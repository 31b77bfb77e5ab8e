/* One sync of one document with one peer, over `/iroh-sync/1`. Afterwards both
 * nodes have the newer entry of each key. docs/internals/protocol.md, "Documents",
 * describes the messages and how ranges are compared.
 *
 *     session_dial(conn)                       session_accept(conn)
 *        -> Init ... Sync ... -> ended            -> ops->asked -> ... -> ended
 *
 * Messages are read entry by entry, and answers have a limited size. So a
 * document of any size syncs in little memory. Signatures are checked on the
 * workers; every message is one durable commit, or a few.
 *
 * Thread: the loop; callbacks too, never inside a call. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/id.h"
#include "documents/entry.h"
#include "store/doc.h"

struct addr;
struct conn;
struct loop;
struct session;
struct store;
struct stream;
struct workers;

#define SYNC_ALPN "/iroh-sync/1"
/* The same messages, but each stream of a connection is a sync of its own. */
#define SYNC_STREAMS_ALPN "/firn/sync/1"

/* Does the sender of an entry hold its content? The numbers are on the wire. */
enum content_status { CONTENT_COMPLETE, CONTENT_INCOMPLETE, CONTENT_MISSING };

/* Why the accepting side refuses; the numbers are on the wire. */
enum sync_refusal {
    SYNC_NOT_FOUND,
    SYNC_ALREADY, /* a sync of this document with this peer runs already */
    SYNC_INTERNAL,
    SYNC_ACCEPTED /* not on the wire */
};

#define SESSION_HEADS 90

struct session_result {
    enum err err;    /* OK: both sides have finished
                      NOT_FOUND, BUSY, REFUSED: the accepting side refused, see
                      `refusal`
                      PROTO, TOO_LARGE: the peer broke the protocol or a limit
                      TIMEOUT: nothing came for stall_ms
                      TRUNCATED: the stream ended within a message
                      CLOSED: the connection is gone
                      LIMIT: too many messages brought nothing
                      others: errors of this node */
    char error[160]; /* the same as text; "": no error */
    enum sync_refusal refusal;
    bool was_dialled;
    bool was_withheld; /* this node does not let the peer read the document */
    uint64_t rounds;   /* messages received */
    uint64_t bytes_rx, bytes_tx;
    uint64_t entries_rx, entries_tx;
    uint64_t stored;    /* of those received */
    uint64_t conflicts; /* received, but older than entries here */
    uint64_t refused;   /* forged, foreign, from the future, malformed */
    uint64_t refused_for[ENTRY_FAULTS]; /* the same by reason */
    uint64_t took_ms;
    struct doc_head heads[SESSION_HEADS]; /* newest per author of those
                                             received, newest first */
    size_t heads_len;
};

struct session_ops {
    /* The peer dialled and wants to sync this document. On SYNC_ACCEPTED *doc
     * is its number in the store. Accepting side only. */
    enum sync_refusal (*asked)(struct session *s, const struct node_id *doc_id,
                               int64_t *doc, void *arg);
    /* These entries came and are on disk. `status`: does the sender have the
     * content; `puts`: results of the store, all DOC_STORED. Borrowed. */
    void (*stored)(struct session *s, const struct doc_entry *entries,
                   const struct doc_put *puts,
                   const enum content_status *status, size_t len, void *arg);
    /* The end, once; the session is freed when it returns. */
    void (*ended)(struct session *s, const struct session_result *r, void *arg);
    /* Wall clock in microseconds. NULL: the system's. */
    uint64_t (*now_us)(void *arg);
    /* May entries here that are too far in the future give way to older ones?
     * NULL: no. */
    bool (*yields)(void *arg);
    /* May the entries that the peer has just sent be stored? NULL: yes. */
    bool (*may_store)(void *arg);
    /* Are superseded values reported to the peer as missing? NULL: no. */
    bool (*hides_superseded)(void *arg);
    /* Returns why a received entry is dropped, or ENTRY_GOOD; its signatures are not checked yet.
     * May set *has_quota, to which authors_check_quota() then applies. NULL: none is dropped. */
    enum entry_fault (*screen)(const struct doc_entry *e, bool *has_quota,
                               void *arg);
    /* Returns the authors to compare (scope.h), which the session frees. NULL: all. */
    struct sync_scope *(*scope)(void *arg);
};

struct session_config {
    struct loop *loop; /* all borrowed; must outlive the session */
    struct workers *workers;
    struct store *store;
    struct entry_proofs *proofs; /* may be NULL */
    uint64_t stall_ms;           /* 60000: without progress */
    uint64_t
        max_drift_us; /* 600000000: how far in the future an entry may be */
    size_t split;     /* 16: parts that a range is cut into */
    size_t max_items; /* 8: a range with so few entries is sent, not compared */
    size_t max_answer;  /* 1 MiB: of entries in one message; of further ranges
                                only the sum is sent, and the peer asks again */
    uint64_t max_frame; /* 1 GiB, as iroh: bytes in one message received */
    const struct session_ops *ops; /* borrowed; must stay */
    void *arg;
};
void session_config_defaults(struct session_config *cfg);

/* Sync this document with the peer of `c`, a connection of SYNC_ALPN by
 * quic_dial_fresh(). The session takes its own reference and closes it at the
 * end. A connection of SYNC_STREAMS_ALPN stays open, and keeps its callbacks.
 * On an error `ended` does not run: ERR_NOMEM, ERR_CLOSED, ERR_AGAIN (the
 * peer allows no stream), ERR_INVALID (a setting). */
ERR_RESULT enum err session_dial(const struct session_config *cfg,
                                 struct conn *c, int64_t doc,
                                 const struct node_id *doc_id,
                                 struct session **out);

/* The same for a peer that has connected; from quic_protocol.accept. */
ERR_RESULT enum err session_accept(const struct session_config *cfg,
                                   struct conn *c, struct session **out);

/* The same for a stream that the peer has opened on a connection of
 * SYNC_STREAMS_ALPN; from conn_ops.stream. */
ERR_RESULT enum err session_accept_stream(const struct session_config *cfg,
                                          struct stream *stream,
                                          struct session **out);

/* Stop: `ended` runs with ERR_CANCELLED. */
void session_cancel(struct session *s);

/* The peer wants to begin another sync of the same document. If it has been
 * silent on this one for a second, it was killed and has started again: `ended`
 * runs with ERR_CLOSED, and the next attempt of the peer succeeds. */
void session_doubt(struct session *s);

/* Has this node sent all that it will? The peer may then take the sync as
 * finished, while this node still stores entries or waits for the stream. */
bool session_is_ending(const struct session *s);

/* Has nothing come from the peer for a second, not even an answer to a ping? */
bool session_is_silent(const struct session *s);

/* Borrowed. */
const struct node_id *session_peer(const struct session *s);
/* The peer's address. Only in `asked`. */
void session_remote(const struct session *s, struct addr *out);
