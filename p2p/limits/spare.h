/* Spare capacity: a rate that falls while a queue stands on the path, and rises otherwise.
 *
 * As in RFC 9840, the receiver measures round trips and the sender needs no support. The receiver
 * enforces the rate by the size and the spacing of its requests. A speed limit (limits.h) cannot do
 * that, because it lets each source send a complete receive window at once.
 *
 * Pure. Thread: any. `now_us` is a monotonic clock in microseconds. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#define SPARE_FLOOR (UINT64_C(64) << 10) /* bytes per second */

/* A zeroed struct is ready for use. Only `due_us` is public. */
struct spare_rate {
    uint64_t due_us; /* no request may be sent before this time */
    uint64_t rate;   /* bytes per second; 0: unused so far */
    uint64_t peak;   /* at which queues have recently formed; 0: none has */
    unsigned calm_rounds, late_rounds; /* consecutive; one of them is 0 */
    uint64_t last_delay_us;            /* of the previous round */
    uint64_t yields_until_us;
    struct spare_round {
        uint64_t since_us, bytes;
        uint64_t delay_us; /* the least of `samples` */
        unsigned samples;
    } round;
};

/* Bytes per second; at least SPARE_FLOOR. */
uint64_t spare_get_rate(const struct spare_rate *s, uint64_t now_us);

/* Count a request, and advance `due_us`. */
void spare_spend(struct spare_rate *s, uint64_t now_us, uint64_t bytes);

/* A request's round trip took `rtt_us` on a path that needs `base_us` without queues. */
void spare_sample(struct spare_rate *s, uint64_t now_us, uint64_t rtt_us,
                  uint64_t base_us);

/* A peer may delay an acknowledgement this long. spare_sample() ignores that part of a delay. */
uint64_t spare_ack_delay_us(uint64_t base_us);

/* Has a queue recently persisted although the rate was falling? Other traffic then causes it. */
bool spare_is_yielding(const struct spare_rate *s, uint64_t now_us);
