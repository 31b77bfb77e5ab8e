/* Bytes in and out: totals, rates and points for charts; and the list of
 * uploads. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/hash.h"
#include "crypto/id.h"

struct traffic;
struct loop;
struct upload;
struct uploads;

/* ---- totals and rates ---------------------------------------------------*/

/* In all and per peer, with a point for each second; the day is in
 * the history of the server.
 *
 *     traffic_add() whenever bytes moved, traffic_tick() about once a second,
 *     traffic_view() to show it
 *
 * Bytes since the last tick are spread evenly over the time since, so a late
 * tick leaves no gap in the chart. Of more than TRAFFIC_PEERS peers those with
 * the most bytes are kept. Times are of any clock that does not go back.
 *
 * Thread: none of its own. */
#define TRAFFIC_PEERS 256
#define TRAFFIC_SECONDS 120 /* points, 2 minutes of them */

struct traffic_bytes {
    uint64_t in, out;
};

struct traffic_peer {
    struct node_id id;
    struct traffic_bytes total, rate;
};

/* Large: allocate it. Oldest points first, only complete ones; each is the
 * bytes of its second, the first of which began at `seconds_from_ms`. */
struct traffic_view {
    struct traffic_bytes total;
    struct traffic_bytes rate; /* bytes per second, between the last ticks */
    struct traffic_peer peers[TRAFFIC_PEERS]; /* most bytes first */
    size_t peers_len;
    struct traffic_bytes seconds[TRAFFIC_SECONDS];
    size_t seconds_len;
    uint64_t seconds_from_ms;
};

/* ERR_NOMEM */
ERR_RESULT enum err traffic_new(uint64_t now_ms, struct traffic **out);
/* May be NULL. */
void traffic_free(struct traffic *h);

/* Count bytes received from and sent to `peer`. */
void traffic_add(struct traffic *h, const struct node_id *peer, uint64_t in,
                 uint64_t out);

/* End the seconds that are over. Call it about once a second. */
void traffic_tick(struct traffic *h, uint64_t now_ms);

/* As of the last tick; the totals as of now. */
void traffic_view(const struct traffic *h, struct traffic_view *out);

/* ---- uploads ------------------------------------------------------------*/

/* Each blob that a peer downloads from here is one upload, however many
 * requests the peer makes for it. An upload ends a few seconds after its last
 * request. The last UPLOADS_MAX are kept.
 *
 * Thread: the loop. */

#define UPLOADS_MAX 1024 /* listed, running ones included */

struct upload_info {
    uint64_t id; /* unique in this process, from 1 */
    struct node_id peer;
    struct hash hash;
    bool is_running;
    uint64_t bytes;                /* content sent */
    uint64_t rate_bps;             /* bytes per second, of about a second */
    uint64_t started_ms, ended_ms; /* wall clock; 0: not yet */
};

/* ERR_NOMEM */
ERR_RESULT enum err uploads_new(struct loop *loop, struct uploads **out);
/* None may be open. May be NULL. */
void uploads_free(struct uploads *all);

/* The first content of an answer is sent. NULL: without memory or place it
 * is not listed. */
struct upload *uploads_open(struct uploads *all, const struct node_id *peer,
                            const struct hash *h);
/* More content was sent. `u` may be NULL, as below. */
void uploads_add(struct upload *u, uint64_t bytes);
/* The same for what zeros and compression saved, which does not count for the rate. */
void uploads_skip(struct upload *u, uint64_t bytes);
/* The answer has ended. */
void uploads_close(struct upload *u);

/* Newest first, at most `max`, older than `before` (0: from the newest).
 * Returns how many. */
size_t uploads_list(const struct uploads *all, uint64_t before,
                    struct upload_info *out, size_t max);
