/* Decides which AppendEntries messages the leader sends to a non-voter.
 *
 * libraft sends every follower a message for each write and for each tick, whether or not the
 * follower responds. No write waits for a non-voter, and a non-voter has no election timeout, so
 * the leader drops most of these messages. Raft tolerates the loss of any message.
 *
 *     idle follower    receives a heartbeat after pacing_quiet_ms()
 *     busy follower    has one message in transit, so the next message carries several writes
 *     silent follower  is retried with backoff
 *     light consumer   receives entries that do not concern it with its next heartbeat or needed entry
 *     resting consumer has promptly confirmed several heartbeats, and receives one after pacing_rest_ms();
 *                      a new key ends the rest, but a new server list does not
 *
 * Thread: none of its own. No I/O and no clock. */
#pragma once

#include <raft.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PACING_RETRY_FIRST_MS 500
#define PACING_RETRY_MAX_MS 60000
#define PACING_DEFERRED_MAX 256 /* entries; the log must still have them */

/* The leader's state for one follower. A zeroed state lets the next message pass. */
struct pacing {
    uint64_t sent_ms;    /* 0: nothing was sent */
    uint64_t silent_ms;  /* since when a response is awaited; 0: none is */
    uint64_t end;        /* the index of the last entry that was sent */
    uint64_t commit;     /* the commit index that was sent */
    bool was_rejected;   /* the follower rejected the last message */
    bool is_light;       /* the follower is a light consumer */
    uint64_t needed;     /* the index up to which no entry is deferred */
    uint64_t calm_beats; /* consecutive heartbeats without new keys or delay */
    uint64_t
        last_command; /* set by the caller: the index of the last entry that may change a key */
};

/* The interval of heartbeats to an idle non-voter, in a cluster of `servers` servers. */
uint64_t pacing_quiet_ms(size_t servers);
/* The same for a resting consumer. It is never shorter, and is longer only in a large cluster. */
uint64_t pacing_rest_ms(size_t servers);
/* A leader and a non-voter consider each other lost after this long without a message. */
uint64_t pacing_lost_ms(size_t servers);

/* Should the leader send this message? Times are monotonic and never 0. */
bool pacing_allows(const struct pacing *p, const struct raft_append_entries *a,
                   size_t servers, uint64_t now_ms);
/* Do not defer the entries up to `index`, or their commit. */
void pacing_require(struct pacing *p, uint64_t index);
/* Record a message that was sent. */
void pacing_note_sent(struct pacing *p, const struct raft_append_entries *a,
                      uint64_t now_ms);
/* Record the follower's response. */
void pacing_note_result(struct pacing *p,
                        const struct raft_append_entries_result *r,
                        uint64_t now_ms);
