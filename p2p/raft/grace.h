/* Extends a voter's election timeout while the voters are overloaded.
 *
 * An election does not relieve voters that consumers keep busy: the new leader must connect to every
 * consumer first. A voter therefore tolerates a silence in proportion to the longest recent pause
 * that turned out to be harmless. Such a pause is a gap between two heartbeats of one term, or
 * between two ticks of the voter's own timer. Punctual voters get no extension.
 *
 * Thread: none of its own. No I/O and no clock; times are monotonic and never 0. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define GRACE_MEMORY_MS 30000 /* a pause counts for one or two such periods */

/* Zero-initialise. */
struct grace {
    uint64_t tick_ms, heartbeat_ms; /* the latest; 0: none */
    uint64_t term;                  /* of that heartbeat */
    uint64_t late_ms;               /* the end of the latest abnormal pause */
    /* The longest pause in the period with the number `period`, and in the one before it. */
    uint64_t period, longest_ms[2];
};

void grace_note_tick(struct grace *g, uint64_t now_ms);
/* Record another voter's heartbeat, or its response to one. */
void grace_note_heartbeat(struct grace *g, uint64_t term, uint64_t now_ms);
/* The extension as of the latest record. The caller applies grace_limit_ms(). */
uint64_t grace_ms(const struct grace *g);
/* The same for a voter without a leader. It ends soon after the pauses, because writes are waiting. */
uint64_t grace_leaderless_ms(const struct grace *g);
/* The longest extension in a cluster with so many light consumers; 0 if there are only a few. */
uint64_t grace_limit_ms(size_t consumers);
