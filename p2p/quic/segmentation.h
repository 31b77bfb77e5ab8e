/* Detects paths on which segmented sends (UDP_SEGMENT) vanish without an error, as with a faulty
 * driver, and makes connections send single packets there.
 *
 * A path is a peer at one IP address. It becomes suspect when a connection stalls after a segmented
 * send, or loses half of such packets. Single packets are used from then on, because they only cost
 * CPU time. Ordinary loss looks the same so far, so once the peer responds, the loop tests the path with
 * rounds of equal DISCO pings, segmented and single:
 *
 *     a pong for any segmented ping        the path works, and is forgotten
 *     many pongs, all for single pings     the path is faulty; the rounds continue with backoff
 *     no pong in several rounds            the path is forgotten
 *
 * Thread: the parent's loop, unless a function is marked [any]. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct conn;
struct disco_msg;
struct node_id;
struct quic;
struct segmentation;

/* A connection's observations since a segmented send. */
struct segmentation_sample {
    uint64_t packets;     /* in segmented sends; 0: no sample has begun */
    uint64_t lost_before; /* conn_count_lost() at the first of them */
    uint64_t due_ns;
    bool has_progress; /* stream data has been acknowledged */
};

/* The paths of an endpoint and its children. Returns NULL without memory. */
struct segmentation *segmentation_new(struct quic *parent);
/* The transport threads must have ended. `s` may be NULL. */
void segmentation_free(struct segmentation *s);

/* [any] Before a turn of writing: evaluates the sample. Returns false for single packets. */
bool segmentation_begin_turn(struct conn *c, uint64_t bytes_in_flight,
                             uint64_t now_ns);
/* [any] After each send of several packets. */
void segmentation_sent(struct conn *c, size_t packets);

/* Begin to test the paths that have become suspect, as on a transport thread. */
void segmentation_poll(struct segmentation *s);
void segmentation_pong(struct segmentation *s, const struct disco_msg *pong);

/* Has a path to `peer` proved to be faulty? */
bool segmentation_is_faulty(const struct quic *q, const struct node_id *peer);
