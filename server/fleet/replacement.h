/* Lets a reinstalled host take the place of its former identity.
 *
 * The admission only marks the new consumer, because the admitting member may be cut off from a node that
 * still runs. The leader copies the labels and removes the old consumer when all of this holds:
 *
 *   - member_may_replace() allows it, and the new consumer is online;
 *   - the old one has been offline for peers.dead_after while this leader had a majority;
 *   - the old one has not kept running beside the new one. Two hosts that merely share a name therefore
 *     survive each other's reboots.
 *
 * The module has no state, so a new leader continues the work.
 *
 * Thread: the loop. */
#pragma once

struct fleet;

/* Call this directly after member_expiry_tick(). */
void replacement_tick(struct fleet *f);
