/* Brings a blob here on behalf of a module, and tries again with backoff until the blob is complete
 * or the module no longer wants it. The module then keeps the blob by its own means, such as a tag.
 *
 *     hold_want -> FETCHING -> COMPLETE
 *                           -> FAILED -> (the next attempt succeeds) -> COMPLETE
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"

struct hold;
struct loop;
struct store;
struct transfer_info;
struct transfers;

enum hold_state {
    HOLD_FETCHING,
    HOLD_FAILED, /* remains during the next attempt */
    HOLD_COMPLETE,
    HOLD_DELETED /* only with `is_repair`: the store no longer has the blob */
};

struct hold_request {
    /* Borrowed; must outlive the hold. */
    struct loop *loop;
    struct store *store;
    struct transfers *transfers;

    struct hash hash;
    bool is_sequence;
    uint64_t bytes; /* allocated bytes, if they are known; otherwise 0 */
    const struct node_id *source; /* copied; NULL: the transfer searches */
    /* Complete a blob that the store has in part, and do not change its owner. Otherwise the
     * blob arrives as a cached file, at a low priority. */
    bool is_repair;
    /* As in struct transfer_request. `base` is copied, and may be NULL. */
    const struct hash *base;
    bool checks_space, is_transient;
    uint64_t retry_first_ms, retry_max_ms;
    uint64_t probe_ms; /* between checks of a complete blob; 0: no checks */
    /* Runs from the loop after each attempt and each change of state. It may call hold_release().
     * `e` is the result of the attempt. */
    void (*changed)(enum hold_state state, enum err e, void *arg);
    void *arg;
};

/* ERR_NOMEM */
ERR_RESULT enum err hold_want(const struct hold_request *rq, struct hold **out);
/* End the backoff, because a new source may have appeared. */
void hold_retry(struct hold *h);
/* Describe the running transfer. Returns false if no transfer runs. */
bool hold_get_transfer(const struct hold *h, struct transfer_info *out);
/* The bytes that the running transfer has so far; 0 if no transfer runs. */
uint64_t hold_progress(const struct hold *h);

/* Free the hold, and cancel its transfer if `cancels`. A node that stops does not cancel, so that the
 * transfer continues after the next start. `changed` does not run afterwards. May be NULL. */
void hold_release(struct hold *h, bool cancels);
