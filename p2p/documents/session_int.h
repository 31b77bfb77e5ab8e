/* What session.c and session_store.c share about one sync.
 *
 *     stream -> frame_reader -> parcels -> workers check -> store, in order
 *     store -> recon -> answer -> stream
 *
 * Whose turn it is:
 *
 *     PEER --its message is here--> OURS --answer sent--> PEER
 *                                   OURS --nothing to say: FIN--> NOBODY
 *     PEER --FIN of the peer, all stored: FIN--> NOBODY
 *     NOBODY --both directions ended--> done
 *
 * Only the store thread uses s->recon, one step after the other: writes follow
 * each other, and a read waits for them. */
#pragma once

#include "base/list.h"
#include "base/workers.h"
#include "documents/document_wire.h"
#include "documents/recon.h"
#include "documents/scope.h"
#include "documents/session.h"
#include "documents/session_store.h"

/* Entries with a wrong signature or of another document, which no honest node
 * sends. Above this number the sync fails. */
#define FORGED_MAX 64

/* Messages in all, and in a row that brought no entry to either side. Finding
 * one difference takes as many as the document's size has bits. */
#define SYNC_ROUNDS_MAX (1u << 16)
#define IDLE_ROUNDS_MAX 128

enum turn { TURN_PEER, TURN_OURS, TURN_NOBODY };

/* What a step that reads is to do. */
enum reading {
    READ_BEGIN, /* make the first message */
    READ_PARTS, /* take in a parcel without entries */
    READ_ANSWER /* the same, or no parcel, and continue the answer */
};

enum parcel_state {
    PARCEL_CHECKING,
    PARCEL_CHECKED,
    PARCEL_CLEARING, /* at the store, with deletions: the next parcels wait */
    PARCEL_STORING   /* at the store, maybe with the next parcels */
};

/* A batch of the session. */
struct parcel {
    struct list node; /* session.parcels, in the order of the stream */
    struct work work;
    struct session *s;
    struct entry_batch batch;
    struct entry_rules rules;
    uint64_t latest_us; /* as in struct db_set */
    size_t raw;         /* bytes to give back to the stream when it is done */
    bool forgets;       /* the message before has been answered ahead */
    enum parcel_state state;
    enum err err;
};

/* Asking for more while the last message is still being checked. If this node
 * has no entry in the ranges, the answer does not depend on what came. */
#define AHEAD_RANGES 64
struct ahead {
    struct id_range ranges[AHEAD_RANGES]; /* with the peer's sums */
    size_t len;
    bool is_off; /* this message must be answered in order */
    bool is_running;
    bool is_empty; /* the result: this node has no entry in any of them */
};

struct session {
    struct session_config cfg;
    struct conn *conn; /* NULL: closed, or handed to linger() */
    bool shares_conn;  /* SYNC_STREAMS_ALPN: the sync ends with its stream */
    struct node_id peer;
    struct stream *stream; /* NULL: not open yet, or closed */
    struct timer *timer;
    struct recon *recon;      /* NULL until the document is known */
    struct sync_scope *scope; /* used like `recon`; NULL: all authors */
    int64_t doc;
    struct node_id doc_id;

    struct frame_reader reader;
    struct parcel *filling; /* not submitted yet */
    struct list parcels;
    size_t checking, storing; /* parcels at the workers, and at the store */
    size_t raw;               /* bytes received that are in no parcel yet */
    struct ahead ahead;
    bool must_forget; /* the next parcel begins a message after one that was
                         answered ahead */

    enum turn turn;
    bool has_begun;        /* the first message was sent or received */
    bool peer_ended;       /* its FIN has come */
    bool hides_superseded; /* for the step that reads; see session_ops */
    bool is_reading;       /* a step that reads is at the store: */
    enum reading reading;
    struct parcel *taken; /* may be NULL */
    bool forgets;         /* drop what the message before asked */
    bool is_answered;     /* the answer is complete */
    bool is_decided;      /* the result is known */

    uint64_t started_ms, progress_ms;
    size_t unsent;         /* at the last call of on_timer() */
    uint64_t entries_then; /* exchanged before the last answer */
    unsigned idle_rounds;
    struct session_result result;
};

/* ---- session.c ---------------------------------------------------------*/

/* End with an error and close the connection, or the stream of a shared one. Only the first call counts. */
void session_fail(struct session *s, enum err e, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* To be called after every asynchronous call has returned: ends and frees `s`
 * if it was the last one. `s` must not be used afterwards. */
void session_check_end(struct session *s);

/* A step that reads: take in `p` (may be NULL), then continue the answer. */
void session_read(struct session *s, struct parcel *p);
/* Nothing more to say: send FIN. */
void session_finish(struct session *s);

/* ---- session_store.c ---------------------------------------------------*/

/* Submit the parcel being filled to the workers, if they have room or
 * `must`. */
void session_submit(struct session *s, bool must);
/* Start whatever can be done now. */
void session_go_on(struct session *s);
/* Count the entries of a parcel, notify the user, and free it. */
void session_account(struct session *s, struct parcel *p);
