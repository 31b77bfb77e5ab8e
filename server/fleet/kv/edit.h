/* Changes one consistent key: reads it from the leader, and writes the new value on the condition
 * that the key has not changed in between.
 *
 * Thread: the loop. */
#pragma once

#include <stdint.h>

#include "base/buf.h"
#include "base/err.h"
#include "raft/kv.h"

struct consensus;
struct kv_receipt;

/* In the caller's memory, until `done` runs. */
struct kv_edit {
    char key[KV_KEY_MAX + 1];
    /* Append the new value to `out`; an empty value deletes the key. `old` is empty if the key is
     * absent. The function runs again if another writer was faster. An error ends the edit. */
    enum err (*edit)(struct kv_edit *x, struct slice old, struct buf *out);
    /* The errors are those of `edit` and consensus_write(), and ERR_BUSY if other writers were
     * always faster. */
    void (*done)(struct kv_edit *x, enum err e);
    /* Of all keys: in `edit`, at the time of the read; in `done`, including the write. */
    uint64_t revision;
    const struct kv_receipt *receipt; /* for receipt_write(); may be NULL */

    struct consensus *consensus; /* private, as is the next */
    unsigned attempts;
};

/* `done` may run inside the call. An unchanged value causes no write. */
void kv_edit_start(struct kv_edit *x, struct consensus *c);
