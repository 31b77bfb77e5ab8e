/* Replication of the member list over one link: decides which MEMBERS frames to send.
 *
 * Each node forwards new records. If the fingerprints differ after the greeting, a node sends a
 * summary: a short checksum for each bucket of records. The peer responds with the records of the
 * buckets that differ. The caller takes one frame at a time, and so sets the pace.
 *
 * Thread: none of its own. No I/O and no clock. */
#pragma once

#include "peers/membership/members.h"
#include "peers/peer_wire.h"

#define MEMBER_SYNC_BUCKETS 4096 /* at most, in a summary */

/* All fields are private. A zeroed struct is closed: it sends nothing. */
struct member_sync {
    bool is_screened; /* set by the caller: the peer is a consumer */
    /* Set by the caller on a link of a light consumer; see member_sync_hold(). */
    uint64_t batch_ms; /* 0: no record is held */
    bool
        is_upstream; /* this node is the consumer, and the peer a full member */
    uint64_t hold_ms; /* admissions are held until this time */
    uint64_t
        hold_serial; /* the list's next serial number at the latest check */
    size_t refused;  /* records of the latest frame that failed the screening */
    bool is_open;
    uint64_t source;
    uint64_t next; /* the serial number of the next record to forward */
    uint64_t
        equal_until; /* the peer has the permanent records below this serial number */

    /* The older records that the peer may lack: a range of serial numbers, and a bitmap. */
    bool is_resending;
    uint64_t resend, resend_end;
    size_t buckets;
    uint8_t wanted[MEMBER_SYNC_BUCKETS / 8];

    bool has_peer_sum, is_different, has_compared;
    struct hash peer_sum;
    struct hash compared_own,
        compared_peer;   /* the fingerprints at the latest comparison */
    uint64_t compare_ms; /* the time of the next one */
};

/* Open `s`, and append the frames of the greeting to `out`. `source` identifies the link, and is
 * not 0. `wall_ms` is the wall clock. ERR_NOMEM, ERR_TOO_LARGE */
ERR_RESULT enum err member_sync_greet(struct member_sync *s,
                                      const struct members *m,
                                      const struct node_id *self,
                                      uint64_t source, uint64_t wall_ms,
                                      struct buf *out);
/* Open `s` for a removed node, which receives the present records and no later ones. */
void member_sync_send_all(struct member_sync *s, const struct members *m);

/* Process a frame of the peer. The list is evaluated only after the last frame of a sequence.
 * `now_ms` is a monotonic clock. The errors are those of members_read(). */
ERR_RESULT enum err member_sync_receive(struct member_sync *s,
                                        struct members *m,
                                        const struct node_frame *f,
                                        uint64_t now_ms, uint64_t wall_ms);

/* True if the peer waits for records or a summary, as opposed to records that are only new. */
bool member_sync_is_behind(const struct member_sync *s, const struct members *m,
                           uint64_t now_ms);

/* Returns true if the caller should postpone member_sync_next(), because only admissions of consumers
 * are due. They are sent once in `batch_ms`. A consumer sends them upstream only after its list has
 * stopped changing; by then, the member has usually shown that it has them. */
bool member_sync_hold(struct member_sync *s, const struct members *m,
                      uint64_t now_ms);

/* Append what is due to `out`: at most a summary and one frame of records.
 * ERR_NOMEM, ERR_TOO_LARGE */
ERR_RESULT enum err member_sync_next(struct member_sync *s,
                                     const struct members *m, uint64_t now_ms,
                                     uint64_t wall_ms, struct buf *out);
/* True if member_sync_next() has more to do. */
bool member_sync_has_more(const struct member_sync *s, const struct members *m,
                          uint64_t now_ms);
