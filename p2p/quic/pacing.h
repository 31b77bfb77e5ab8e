/* Protects a connection from a false pacing rate of BBR.
 *
 * If only small packets are in flight, BBR in ngtcp2 can take their delivery rate for the bandwidth
 * of the path. The next bulk data then causes a pause of many seconds, which ngtcp2 does not shorten
 * when the rate recovers. A connection with a low rate therefore postpones that pause until the peer
 * has acknowledged a full packet. The congestion window still applies.
 *
 * Thread: that of the connection. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define PACING_FULL_PACKET 1200 /* bytes */

/* A zeroed struct describes an idle connection. */
struct conn_pacing {
    uint64_t in_flight; /* bytes, after the previous turn */
    uint64_t delivered; /* bytes, since less than a full packet was in flight */
};

/* Call before a turn of writing. Returns whether the rate is based on a full packet. */
static inline bool pacing_begin_turn(struct conn_pacing *p, uint64_t in_flight)
{
    if (in_flight < p->in_flight)
        p->delivered += p->in_flight - in_flight;
    return p->delivered >= PACING_FULL_PACKET;
}

/* Call after the turn. Returns whether a low rate may determine the pause now. */
static inline bool pacing_end_turn(struct conn_pacing *p, uint64_t in_flight)
{
    p->in_flight = in_flight;
    if (in_flight >= PACING_FULL_PACKET)
        return p->delivered >= PACING_FULL_PACKET;
    p->delivered = 0;
    return true;
}
