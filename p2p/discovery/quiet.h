/* Quiet discovery. Every host of a network processes each multicast announcement, so the nodes that
 * no other node needs to find only listen.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct discovery;
struct source_host;

/* While discovery is quiet, `lan` and `mdns` do not announce this node, and `lan` sends queries only
 * while the node is looking for peers. Both sources still report other nodes. The quiet period
 * replaces the previous one. It begins and ends only in discovery_announce(). */
void discovery_keep_quiet(struct discovery *d, uint64_t period_ms);

/* For the sources: is this one quiet? */
bool source_is_quiet(const struct source_host *h);
