/* The resumable uploads of a node, without HTTP.
 *
 *     receiving --last byte--> stored --UPLOAD_CONCLUDE (images only)--> finished
 *
 * An upload runs its requests one at a time, in order. Between them, at most one *writer* adds
 * bytes, on a thread of its own. The writer is identified by a number other than 0.
 *
 * Thread: the loop, unless a function is marked [any]. */
#pragma once

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/list.h"
#include "server/uploads/upload_record.h"
#include "server/uploads/upload_target.h"
#include "store/store.h"

#define RESUMABLES_MAX 256
#define RESUMABLES_PER_CREATOR 64 /* those that are not stored yet */

struct resumable;
struct resumables;

/* Load the uploads in the store's directory `store_dir`. An upload is deleted `expiry_ms` after
 * its last bytes. ERR_NOMEM */
ERR_RESULT enum err resumables_new(struct store *store, struct loop *loop,
                                   const char *store_dir, uint64_t expiry_ms,
                                   struct resumables **out);

/* Delete expired uploads, and release the memory of idle ones. Call it every second. */
void resumables_tick(struct resumables *all);

/* Save all uploads, and refuse further requests with ERR_CLOSED. Call it after the last writer
 * has left and before store_close(), but not from a callback. May be NULL. */
void resumables_close(struct resumables *all);

/* Call it after store_close(). May be NULL. */
void resumables_free(struct resumables *all);

/* Add an upload with a new id. The caller gets a reference, and must request UPLOAD_CREATE.
 * On success, the upload takes over the strings of `spec`. If the table is full, the oldest
 * stored upload is deleted. ERR_LIMIT, ERR_NOMEM */
ERR_RESULT enum err resumables_add(struct resumables *all,
                                   struct upload_spec *spec,
                                   struct resumable **out);

/* The number of uploads that have no result yet. */
size_t resumables_unfinished(struct resumables *all);

/* [any that may block] The disk space of the unfinished uploads, in bytes. */
uint64_t resumables_allocated(const struct resumables *all);

/* The upload after `u`, or the first one if `u` is NULL. It is borrowed. Abandoned uploads are
 * skipped. NULL: no more. */
struct resumable *resumables_next(struct resumables *all, struct resumable *u);

struct resumable *resumable_ref(struct resumable *u); /* [any] */
void resumable_unref(struct resumable *u);            /* [any] May be NULL. */
const struct upload_spec *resumable_spec(const struct resumable *u); /* [any] */

/* [any] Give up an upload that cannot succeed. resumables_tick() deletes it once it is idle. */
void resumable_abandon(struct resumable *u);

/* The state after the latest request. The upload owns `result`. */
struct upload_state resumable_state(const struct resumable *u);

/* [any] The offset at which a client continues. It equals the length only if the upload is
 * finished. A client therefore repeats the last byte of an upload that was interrupted later, and
 * that request completes the remaining steps or reports their error. */
uint64_t resumable_next_offset(const struct upload_spec *spec,
                               const struct upload_state *state);

/* [loop] The bytes that the next request would find. They exceed the recorded offset while a body
 * arrives, and after a request that failed, for example on a full disk. */
uint64_t resumable_received(const struct resumable *u);

enum upload_action {
    UPLOAD_CREATE,
    UPLOAD_SETTLE,   /* dismiss the writer, and flush what it has added */
    UPLOAD_OPEN,     /* the same; then `writer` may continue at `offset` */
    UPLOAD_SAVE,     /* flush what `writer` has added */
    UPLOAD_END,      /* the same; then dismiss it, and store complete content */
    UPLOAD_CONCLUDE, /* record `result` */
    UPLOAD_SLEEP,    /* like UPLOAD_SETTLE; then release the memory */
    UPLOAD_DELETE,
};

struct upload_request {
    struct resumable *upload; /* borrowed until `done` */
    enum upload_action action;
    uint64_t writer, offset;
    struct upload_target target; /* for UPLOAD_END */
    /* For UPLOAD_END: runs when the content is stored as `state.hash`, and must call resumable_conclude().
     * Until then, the upload does not count as finished. */
    void (*on_stored)(struct upload_request *r);
    char *result; /* allocated; set to NULL if the upload takes it over */
    const atomic_bool
        *has_client_left; /* borrowed until `done`; NULL: no client */

    /* Runs once, possibly before resumable_submit() returns. Errors are those of the store, and
     *   ERR_NOT_FOUND  the upload was deleted
     *   ERR_RANGE      `offset` is not resumable_next_offset()
     *   ERR_CONFLICT   `writer` was dismissed
     *   ERR_MISMATCH   the content has the hash `state.hash`; the upload was deleted */
    store_done_fn *done;
    void *arg;
    struct upload_state state; /* when `done` runs */

    struct list queued; /* private, as are the next fields */
    enum err store_err;
    struct store_added added;
    struct blob *stored;
};

/* Queue the request, which is borrowed until its `done` runs. */
void resumable_submit(struct upload_request *r);

/* End the step `on_stored`. After an error, the client can repeat its last request. */
void resumable_conclude(struct upload_request *r, enum err e);

/* [any] Returns false if `writer` was dismissed. Otherwise it may use `*add` until
 * resumable_unlock(). `*add` is NULL if the upload has all its bytes, which must then be ignored. */
bool resumable_lock(struct resumable *u, uint64_t writer,
                    struct store_add **add);
void resumable_unlock(struct resumable *u);

/* [any] Dismiss `writer`, unless that has happened already. It must have no request running. */
void resumable_leave(struct resumable *u, uint64_t writer);
