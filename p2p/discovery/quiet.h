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
 * replaces the previous one. It begins and ends only in discovery_announce().
 *
 * Many nodes may reach the end of their periods together, so `lan` then announces this node
 * sparingly (lan_core.h). A period of 0 restores the usual announcements. */
void discovery_keep_quiet(struct discovery *d, uint64_t period_ms);

/* For the sources: is this one quiet? */
bool source_is_quiet(const struct source_host *h);
/* For the sources: has a quiet period other than 0 expired? */
bool source_is_sparing(const struct source_host *h);
