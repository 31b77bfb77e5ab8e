/* Measures the rate at which bytes arrive. The connection's ramp-up is excluded: the
 * first second, or the first third of a short test.
 *
 * Thread: none of its own. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct speed_meter {
    uint64_t test_ns;                       /* how long to measure */
    uint64_t first_ns, counted_ns, last_ns; /* 0: not yet */
    uint64_t bytes, counted; /* bytes in total, and before `counted_ns` */
};

void speed_meter_init(struct speed_meter *m, unsigned seconds);

/* Count bytes that arrived at `now_ns`, on any clock. Returns true once the
 * measurement has lasted long enough. */
bool speed_meter_add(struct speed_meter *m, uint64_t now_ns, uint64_t bytes);

/* Bytes per second; 0 if too few bytes arrived to measure. */
uint64_t speed_meter_rate(const struct speed_meter *m);
