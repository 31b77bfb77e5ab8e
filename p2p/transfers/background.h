/* Background transfers use only spare capacity (limits/spare.h), unless something waits for them: a
 * reader of the blob, an ordinary transfer of it, or one that needs their place.
 *
 * While short reads wait, or a critical transfer receives bytes, the transfers of priority low use
 * only spare capacity too, and so do those whose own reader is idle or gone. They never stop, because
 * they include replicas and rollouts, and a VM can read for hours.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct transfers;

/* The mode is not saved across a restart. An unknown id is no error. */
void transfer_set_background(struct transfers *ts, uint64_t id,
                             bool is_background);

/* Does other traffic slow the transfer down, on this node's link or on that of a source? */
bool transfer_is_yielding(const struct transfers *ts, uint64_t id);
