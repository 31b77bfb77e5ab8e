/* Reading a blob while it is fetched: a pull.
 *
 * A pull joins the transfer of its blob that waits or runs, or starts one, with
 * priority high at least. The transfer fetches next what the pull waits for,
 * and goes on when the pull is closed.
 *
 * A pull of up to PULL_SHORT bytes is a short read, as a virtual machine makes
 * them: all of it is requested at once, beside that of other short reads.
 * Transfers of priority low yield to it (background.h).
 *
 *     pull_open -> pull_wait -> ready -> pull_wait ... -> pull_close
 *
 * Thread: the loop. Callbacks run inside a call only in transfers_free(). */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"

struct blob;
struct transfers;
struct pull;

/* Wait only for the proven size. */
#define PULL_SIZE UINT64_MAX

#define PULL_SHORT (4u << 20)

struct pull_config {
    struct transfers *transfers; /* borrowed */
    struct hash hash;
    uint64_t begin;      /* the first byte that will be waited for, as far as
                            known */
    uint64_t end;        /* of what will be read; 0: that of the blob */
    uint64_t timeout_ms; /* of each wait */
    const struct hash
        *base; /* of the transfer, if one is started: transfer.h; or
                                NULL; borrowed for the call */
    bool
        is_patient; /* once a peer proved the size, failed attempts end no wait:
                        the peer may be back before the time is over */
    /* A peer is known to have the blob. A patient pull then waits for an unreachable peer even
     * before the size is proven. */
    bool has_holder;
    bool is_bare_hash; /* of the transfer, if one is started: transfer.h */
    /* The reader accepts groups in any order, so the pull does not steer the transfer. */
    bool is_unordered;
    /* transfers_free() frees the pull. */
    void (*gone)(void *arg);
    void *arg;
};

/* ERR_NOMEM, ERR_LIMIT (too many wait), ERR_CLOSED */
ERR_RESULT enum err pull_open(const struct pull_config *cfg, struct pull **out);

/* The end of a wait. ERR_OK: the size is proven, and the byte is held.
 *   ERR_NOT_FOUND  no peer has it
 *   ERR_TIMEOUT    no peer was reached, answered, or brought it in time
 *   ERR_CANCELLED  the transfer was
 *   others         as the transfer failed
 * After an error every further wait fails as well. */
typedef void pull_ready_fn(enum err e, const struct errmsg *em, void *arg);

/* Wait for the byte `at`, or PULL_SIZE. One wait at a time. */
void pull_wait(struct pull *p, uint64_t at, pull_ready_fn *ready, void *arg);

/* Returns the error with which the next wait would fail, or ERR_OK. */
ERR_RESULT enum err pull_error(const struct pull *p);

/* Borrowed; NULL before the first wait has succeeded. */
struct blob *pull_blob(const struct pull *p);

/* A wait under way ends without `ready`. */
void pull_close(struct pull *p);

/* The same, but also cancel the transfer, if this pull has started it and was its only reader. Not
 * after ERR_CLOSED. */
void pull_abandon(struct pull *p);
