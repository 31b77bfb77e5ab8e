/* Detects that a thread spends much of its time waiting for a CPU. Small packets and requests keep
 * delays short, but on such a machine their cost adds more delay than they save.
 *
 * Thread: any; each has its own measurement. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

/* Zero the struct before the first sample. */
struct contention {
    uint64_t sampled_ms, waited_ms;
    uint64_t until_ms; /* the thread counts as contended before this time */
};

/* Add a sample. `waited_ms` is the thread's total time in the run queue. Pure. */
void contention_sample(struct contention *c, uint64_t now_ms,
                       uint64_t waited_ms);

/* Is the calling thread contended? `now_ms` is by the loop's clock. The calls take the samples, so
 * the first one after a long pause returns false, as do all if the kernel lacks the statistics. */
bool thread_is_contended(uint64_t now_ms);
