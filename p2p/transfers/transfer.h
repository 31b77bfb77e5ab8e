/* A transfer: one blob, or a hash sequence with its children, brought here
 * from the peers that have it.
 *
 *     QUEUED --a place is free, its turn--> RUNNING
 *     RUNNING --all verified and kept--> COMPLETED
 *     RUNNING --an attempt failed, the next may not--> QUEUED
 *     QUEUED, RUNNING --transfer_patch--> PAUSED --transfer_patch--> QUEUED
 *     RUNNING --no source left, store failed--> FAILED
 *     QUEUED, RUNNING, PAUSED --deadline--> FAILED
 *     QUEUED, RUNNING, PAUSED --transfer_cancel--> CANCELLED
 *
 * What was verified is kept when a source fails or the transfer ends; another
 * source, or a later transfer, asks only for the rest. When the last transfer of
 * a partial blob has ended, that blob is a cached file. A complete local blob
 * is COMPLETED at once and opens no connection.
 *
 * Transfers run by priority, then by their place in the queue. A running
 * transfer does not stop for a more urgent one.
 *
 * A failed attempt is repeated after a growing pause, up to `max_attempts`
 * (transfers.h), when a source was not reached, a connection broke, or
 * something else took the free space of the disk. It is not when every source
 * sent wrong data, refused or lacks the blob, or when this node is the cause.
 *
 * With transfers_restore() transfers are kept in the store: they outlive the
 * process, go on by themselves, and keep their ids.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/err.h"
#include "base/loop.h"
#include "base/ranges.h"
#include "crypto/hash.h"
#include "crypto/id.h"
#include "crypto/node_addr.h"
#include "limits/limits.h"
#include "store/store.h"
#include "transfers/bottleneck.h"

struct transfers;
struct transfer;
struct transfer_import;

enum transfer_state {
    TRANSFER_QUEUED,
    TRANSFER_RUNNING,
    TRANSFER_PAUSED,
    TRANSFER_COMPLETED, /* this and those that follow are ends */
    TRANSFER_FAILED,
    TRANSFER_CANCELLED
};
const char *transfer_state_name(enum transfer_state s); /* "queued", ... */

/* What becomes of the blobs that it brings. Those that are here already, and the blob of
 * a transfer with a tag, stay for good. */
enum transfer_keep {
    TRANSFER_KEEP_BLOBS,      /* each is a blob of its own */
    TRANSFER_KEEP_COLLECTION, /* the children belong to their sequence: they are
                                 deleted with it */
    TRANSFER_KEEP_CACHE /* the same, and the blob or sequence is a by-product,
                                 which goes when room is needed */
};
const char *
transfer_keep_name(enum transfer_keep k); /* "", "collection", ... */
/* False: no such name. */
bool transfer_keep_parse(const char *name, enum transfer_keep *out);

#define TRANSFER_MAX_SOURCES 32
#define TRANSFER_MAX_FIRST 1024 /* a restart may forget those after the 64th */

/* A callback for one transfer, in the memory of the caller that starts it. The caller zeroes
 * the struct, sets the callback, and keeps it until `done` runs or it calls
 * transfer_unwatch(). The callback runs from the loop and never inside a function of this
 * module, so it may start and cancel transfers. */
struct transfer_watcher {
    /* The transfer has ended with ERR_OK, ERR_CANCELLED or the cause of its failure. The
     * callback may free the watch or use it for another transfer. */
    void (*done)(struct transfer_watcher *w, enum err e);

    struct transfer
        *transfer; /* private, as the next two; NULL: it has ended */
    struct defer defer;
    enum err err;
};

/* Stop the callbacks; the transfer continues. Does nothing if the watch is not in use. */
void transfer_unwatch(struct transfer_watcher *w);

struct transfer_request {
    struct hash hash;
    bool is_sequence;                /* fetch the children as well */
    const struct node_addr *sources; /* copied */
    size_t sources_len; /* at most TRANSFER_MAX_SOURCES; others are found while
                           it runs, where transfers_peers can find any */
    const char *tag;    /* set on completion; may be NULL; copied */
    const char *name;   /* file name, stored with the blob; may be NULL; ignored
                           unless store_name_is_valid(); copied */
    uint64_t
        expected_size; /* bytes without holes, as a ticket claims; 0: unknown */
    enum transfer_keep keep;
    bool has_priority; /* false: normal */
    enum priority priority;
    uint64_t max_bps;          /* speed limit, bytes per second; 0: none */
    uint64_t deadline_ms;      /* wall clock; FAILED when not complete by
                                   then; 0: none */
    const struct range *first; /* bytes fetched before all others; copied */
    size_t first_len;          /* at most TRANSFER_MAX_FIRST; raw blobs only */
    const struct hash *base; /* an older version of the blob: what both share is
                                copied from it (base_copy.h); or NULL; copied.
                                A collection also finds older ones by itself */
    /* As in struct store_successor; copied, but not saved across a restart. */
    const struct hash *versions;
    size_t versions_len;
    bool is_base_optional; /* see base_copy_config.is_optional */
    /* If transfers_peers knows the space of the blob, evict for it before `ready` runs, and fail
     * at once with ERR_NO_SPACE if it does not fit. */
    bool checks_space;
    bool skips_search; /* for other sources; not saved across a restart */
    /* The sources may not have the blob yet, and the owner will try again. ERR_NOT_FOUND then causes
     * no warning. Not saved across a restart. */
    bool is_tentative;
    /* A restart cancels the transfer, because its owner must first decide whether it is needed. */
    bool is_transient;
    /* A user has given only the hash, so the search may reveal it to non-members. Ignored if there
     * are sources, and not saved across a restart. */
    bool is_bare_hash;
    struct transfer_watcher *watch; /* may be NULL; unused if the start fails */
    /* Not NULL: an import (transfer_import.h), which has no hash yet; copied. */
    const struct store_import *import;
    /* The id of the API request that starts the transfer, for the log; "": none. */
    char request_id[STORE_REQUEST_ID_SIZE];
};

enum source_state {
    SOURCE_IDLE,
    SOURCE_CONNECTING,
    SOURCE_ACTIVE,
    SOURCE_DONE,
    SOURCE_FAILED
};

/* "idle", "connecting", ... */
const char *source_state_name(enum source_state s);

struct transfer_source {
    struct node_id peer;
    enum source_state state;
    uint64_t bytes;      /* verified content bytes from this peer */
    uint64_t sent_bytes; /* `bytes` minus the savings, in this process */
    uint64_t wasted;     /* received from it and not kept, in this process */
    uint64_t rate_bps;   /* of them, bytes per second, mean of the last one */
    enum err err;        /* why FAILED */
    char error[256];     /* the same as a text; "" when nothing is wrong */
};

/* The progress of a hash sequence, whose size is unknown until the end. Each entry of the
 * sequence counts, even if it repeats a hash. The counts are not saved across a restart. */
struct transfer_children {
    bool is_known; /* the sequence is local, and its children were looked up */
    uint64_t all;
    uint64_t done; /* complete in the store; never decreases */
};

/* A transfer as it is shown. */
struct transfer_info {
    uint64_t id; /* from 1; unique, also over restarts */
    struct hash hash;
    bool is_sequence;
    enum transfer_state state;
    bool is_tentative; /* see transfer_request */
    bool size_known;
    uint64_t size;          /* content bytes in all, children included as far
                                as known */
    uint64_t bytes_done;    /* held: never falls */
    uint64_t bytes_fetched; /* of these, brought by this transfer */
    uint64_t bytes_copied;  /* of these, copied from the base */
    uint64_t bytes_wire;    /* of all responses, as they were received */
    uint64_t saved_zeros;   /* of bytes_fetched, zeros that were not sent */
    uint64_t saved_compression; /* of bytes_fetched, removed by compression */
    struct transfer_children children;
    bool has_base;
    struct hash base;
    /* Fetched bytes per second minus the savings, mean of the last second. */
    uint64_t rate_bps;
    uint64_t space_needed; /* see blob_space_minimum(); UINT64_MAX: unknown */
    /* Of the request, or else of an unfinished collection's only file; 0: unknown. Not saved. */
    uint64_t expected_size;
    uint64_t remaining_s; /* an estimate; UINT64_MAX: unknown */
    uint64_t created_ms, started_ms, ended_ms; /* wall clock; 0: not yet */
    const char *tag;               /* NULL: none; borrowed for the call */
    char name[STORE_NAME_MAX + 1]; /* of the file; "": not known */
    enum transfer_keep keep;
    enum err err;    /* when FAILED; or why the last attempt failed */
    char error[512]; /* the same as a text: which peer did what */
    enum priority priority;
    size_t position;          /* in the queue, from 1; 0: not in it */
    uint64_t max_bps;         /* 0: none */
    uint64_t deadline_ms;     /* wall clock; 0: none */
    unsigned attempts;        /* since the last that made progress */
    uint64_t next_attempt_ms; /* wall clock; QUEUED after a failed attempt */
    size_t requests;          /* in flight */
    char request_id[STORE_REQUEST_ID_SIZE]; /* see transfer_request */
    struct bottleneck bottleneck;
    /* NULL: not an import. Borrowed for the call. While an import reads its origin, `hash` is
     * all zeros, and `size` and `bytes_done` describe the file at the origin. */
    const struct transfer_import *import;
    size_t sources_len;
    struct transfer_source sources[TRANSFER_MAX_SOURCES];
};

/* Six hex digits that identify the directory of the store, so that id and tag
 * together are unique. Any thread. */
#define TRANSFER_TAG_SIZE 7
const char *transfer_tag(const struct transfers *ts);

/* Start or queue. The caller has checked the request; errors:
 *   ERR_INVALID  no source and the content is not known to be local
 *   ERR_LIMIT    too many transfers are queued
 *   ERR_NOMEM
 * Looking into the store is asynchronous, so the state is first QUEUED; for
 * a held blob it is COMPLETED before `ready` runs. `ready` runs once, when
 * the blob is found to be held, or the transfer runs, waits in the queue or
 * has failed. */
typedef void transfer_ready_fn(uint64_t id, void *arg);
ERR_RESULT enum err transfer_start(struct transfers *ts,
                                   const struct transfer_request *rq,
                                   transfer_ready_fn *ready, void *arg,
                                   uint64_t *id_out);

/* A transfer from before the restart, with the figures (see struct transfer_info) that its row had.
 * A row is not written for progress, so after a crash they are lower than what was last shown. */
struct transfer_restored {
    uint64_t id;
    uint64_t wire, copied, zeros, compression;
};

/* Find a restored transfer that has no watcher and only brings the raw blob `hash` into the cache.
 * The function prefers one that has not ended. Returns false if there is none. */
bool transfer_find_restored(struct transfers *ts, const struct hash *hash,
                            struct transfer_restored *out);

/* Did the latest transfer of this blob that has ended fail for lack of space? */
bool transfers_was_refused(const struct transfers *ts, const struct hash *hash);

/* Watch an existing transfer. ERR_NOT_FOUND: no such transfer. ERR_CONFLICT: it has ended or has a
 * watcher. */
ERR_RESULT enum err transfer_watch(struct transfers *ts, uint64_t id,
                                   struct transfer_watcher *w);

/* Fields that are not set stay as they are. */
struct transfer_patch {
    bool has_paused, is_paused; /* PAUSED, or back into the queue; a pause
                                   resets the counter of attempts */
    bool has_priority;
    enum priority priority;
    bool has_max_bps;
    uint64_t max_bps;
    size_t position; /* in the queue, from 1, as far as the priorities of the
                        others let it; 0: as it is */
};

/* ERR_NOT_FOUND: no such transfer. ERR_CONFLICT: it has ended or is being published, or
 * `position` is set and it is not in the queue. */
ERR_RESULT enum err transfer_patch(struct transfers *ts, uint64_t id,
                                   const struct transfer_patch *patch);

/* ERR_NOT_FOUND: no such transfer. ERR_CONFLICT: it has ended or is being published. */
ERR_RESULT enum err transfer_cancel(struct transfers *ts, uint64_t id);

/* ERR_NOT_FOUND. `out` is large: allocate it. */
ERR_RESULT enum err transfer_get(struct transfers *ts, uint64_t id,
                                 struct transfer_info *out);

/* A zeroed filter matches every transfer. */
struct transfer_filter {
    bool has_state;
    enum transfer_state state;
    char peer[NODE_ID_HEX_SIZE]; /* the first hex digits of a source's id */
};

/* Describe at most `max` transfers that match `filter` (NULL: all) and are older than `before`
 * (0: from the newest), newest first. Returns their number. A call that continues at the last id
 * of the previous one does not visit the newer transfers again. */
size_t transfer_list(struct transfers *ts, uint64_t before,
                     const struct transfer_filter *filter,
                     struct transfer_info *out, size_t max);

/* The transfers that have not ended, by the state that transfer_list() reports. */
struct transfer_counts {
    size_t queued, running, paused;
};
struct transfer_counts transfer_count(const struct transfers *ts);

/* The listener runs on every change of state and, while bytes move, at least
 * 4 times a second; after an end state (COMPLETED, FAILED, CANCELLED) not
 * any more. There is one; NULL removes it. */
typedef void transfer_listener_fn(const struct transfer_info *info, void *arg);
void transfer_listen(struct transfers *ts, transfer_listener_fn *fn, void *arg);

/* What a transfer has stored for a user besides its content. The strings are borrowed for the call. */
struct transfer_labels {
    struct hash hash;
    bool is_sequence;
    const char *tag;     /* "": none */
    const char *name;    /* of a kept import; "": none */
    uint64_t created_ms; /* of the transfer; wall clock */
};

/* `fn` runs for each transfer with such labels, which ends only after `done`. An error fails the transfer,
 * except that ERR_CLOSED leaves it to the next start. `fn` also runs, inside this call, for restored
 * transfers that have already completed. */
typedef void transfers_labelled_fn(const struct transfer_labels *labels,
                                   store_done_fn *done, void *done_arg,
                                   void *arg);
void transfers_on_labelled(struct transfers *ts, transfers_labelled_fn *fn,
                           void *arg);
