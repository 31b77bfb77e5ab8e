/* The speed at which bytes arrive, without the time that a connection needs to become
 * fast: the first second, or the first third of a short test, does not count.
 *
 * Thread: that of its user; no state. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct speed_meter {
    uint64_t test_ns;                       /* how long to measure */
    uint64_t first_ns, counted_ns, last_ns; /* 0: not yet */
    uint64_t bytes,
        counted; /* since `first_ns`, and of them before `counted_ns` */
};

void speed_meter_init(struct speed_meter *m, unsigned seconds);

/* Bytes have arrived at `now_ns` of any clock. True: it was long enough. */
bool speed_meter_add(struct speed_meter *m, uint64_t now_ns, uint64_t bytes);

/* Bytes per second; 0: hardly any came. */
uint64_t speed_meter_rate(const struct speed_meter *m);
