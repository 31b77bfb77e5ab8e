/* Measures what the responses on one connection wait for, as the provider reports it in a
 * Status response (send_status.h).
 *
 *     each OBSERVE_TICK_MS: send_meter_note() for each response, then send_meter_sample()
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "blobs/send_status.h"
#include "limits/limits.h"

struct conn;

/* The state of one response at one moment. */
struct send_note {
    enum send_cause cause;      /* SEND_LIMIT, SEND_DISK, SEND_QUEUE or none */
    struct limit_binding limit; /* SEND_LIMIT only */
    uint64_t unsent;            /* bytes that wait on its stream */
};

/* A zeroed struct has no samples. All fields are private. */
struct send_meter {
    unsigned noted;  /* a bit for each cause since the latest sample */
    uint64_t unsent; /* likewise, the sum */
    struct limit_binding limit;
    uint16_t
        history[SEND_CAUSES]; /* a bit for each sample, the newest lowest */
    uint64_t packets, lost, stalls;     /* of the connection at that sample */
    double recent_packets, recent_lost; /* decaying sums */
};

/* Add a response to the next sample. */
void send_meter_note(struct send_meter *m, const struct send_note *n);

/* With `is_cpu_bound` the link is not blamed, because this node cannot fill it. */
void send_meter_sample(struct send_meter *m, const struct conn *c,
                       bool is_cpu_bound);

/* The cause of most of the recent samples, or SEND_UNKNOWN. */
void send_meter_get(const struct send_meter *m, struct send_status *out);
