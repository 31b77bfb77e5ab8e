/* Which nodes share the label `site` with this node, according to their link records. The
 * functions are hooks of struct transfers_peers; `arg` is the node.
 *
 * Thread: the loop. */
#pragma once

#include <stddef.h>

#include "transfers/transfers.h"

/* A peer without a link record counts as outside. */
enum peer_site node_site_of(const struct node_id *peer, void *arg);

/* On a light consumer with a site, request the fleet view. Returns true while it loads. */
bool node_site_load(void *arg);

/* The other members of the site that are online, and not banned. */
size_t node_site_neighbours(struct node_id *out, size_t max, void *arg);
