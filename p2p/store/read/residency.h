/* Removes bulk data from the page cache, which the host's VMs need.
 *
 * The data of a large blob is evicted once the blob is flushed and has had no bulk use for a while.
 * The parts that a VM or a client has read since the handle was opened stay, and so does the tree.
 *
 * Thread: any, with a reference, unless marked. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/ranges.h"

#define RESIDENCY_QUIET_MS 10000 /* after a transfer */
#define RESIDENCY_ADDED_MS 60000 /* a transfer often follows an add */

struct blob;
struct timer;

/* Part of a handle, and under its lock. */
struct residency {
    uint64_t due_ms; /* monotonic; 0: there is nothing to evict */
    size_t pins;
    struct ranges read;  /* in windows; see residency.c */
    struct timer *timer; /* the loop's; may be NULL */
};

/* Bulk work has filled the page cache. Evict the data after `quiet_ms` without further use. */
void residency_schedule(struct blob *b, uint64_t quiet_ms);

/* No eviction starts between these calls. The second one schedules it. */
void residency_pin(struct blob *b);
void residency_unpin(struct blob *b);

/* A VM or a client reads the bytes [begin, end). */
void residency_note_read(struct blob *b, uint64_t begin, uint64_t end);

/* [loop, locked] Returns true if the caller is to run residency_evict() for this flushed blob.
 * If an eviction is due later, a timer calls blob_keep(). */
bool residency_take_due(struct blob *b);

/* [any but the loop] */
void residency_evict(struct blob *b);
