/* A replay buffer: the latest records of a numbered sequence, from which a client that
 * reconnects continues.
 *
 * The buffer is bounded by a count and by bytes. A new record evicts the oldest ones.
 * Numbers rise, but need not be consecutive. A client that has seen number N has missed
 * records if N < `lost`.
 *
 * Thread: none of its own; the owner provides a lock if it needs one. */
#pragma once

#include <stddef.h>
#include <stdint.h>

/* The first member of the owner's record. */
struct replay_record {
    uint64_t number;
    size_t size; /* bytes that count towards `max_bytes` */
};

/* The owner sets the fields above the line, zeroes the others, and only reads those. */
struct replay {
    struct replay_record **slots; /* borrowed; `max_len` of them */
    size_t max_len, max_bytes;
    /* Frees a record that leaves the buffer. NULL: free() */
    void (*release)(struct replay *r, struct replay_record *record);
    /* ---- */
    uint64_t newest; /* the number that was added last */
    uint64_t lost;   /* the highest number that was evicted; 0: none */
    size_t first, len, bytes;
};

/* Append `record` and take ownership of it. `number` must exceed `newest`. `record` is
 * NULL if its allocation failed: the number then counts as lost. */
void replay_add(struct replay *r, uint64_t number, void *record, size_t size);

/* Release a record that a newer one supersedes. It does not count as lost. */
void replay_remove(struct replay *r, uint64_t number);

/* Release all records. The sequence continues after `number`, which may be lower than
 * before, and everything up to it counts as lost. */
void replay_reset(struct replay *r, uint64_t number);

/* The oldest record above `number`, and the newest record below it; NULL if there is
 * none. The record is borrowed until the buffer changes. */
const void *replay_after(const struct replay *r, uint64_t number);
const void *replay_before(const struct replay *r, uint64_t number);
