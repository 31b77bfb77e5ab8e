/* Light consumers. Such a node takes no part in the gossip of the cluster's documents. It exchanges
 * entries with one full member, its upstream, and omits the entries of other consumers.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "crypto/id.h"

struct docs;

/* The functions get docs_config.access_arg, and must not call back. Call docs_check_access() when
 * the result of `is_light` may have changed. */
struct docs_light_ops {
    bool (*is_light)(const struct node_id *id, void *arg);
    /* Choose a full member; a higher `attempt` gives the next. Returns false if none is online. */
    bool (*choose_upstream)(unsigned attempt, struct node_id *out, void *arg);
    size_t (*count_members)(void *arg); /* including consumers */
};

/* Call this before docs_attach(); without it, no node is light. `ops` is borrowed. */
void docs_enable_light(struct docs *d, const struct docs_light_ops *ops);
/* NULL stands for the local node. */
bool docs_is_light(const struct docs *d, const struct node_id *id);
/* The length of the member list on a light consumer, which cannot count the nodes by their entries.
 * Returns 0 on other nodes. */
size_t docs_count_fleet(const struct docs *d);

/* Does this id or name refer to a document that consumers write? */
bool docs_shows_fleet(const struct docs *d, const char *id_or_name);
/* Start to receive the entries of other consumers, or stop and remove them. */
void docs_set_fleet_view(struct docs *d, bool is_open);
/* Is the upstream still sending the entries and values that existed when the view was opened? */
bool docs_is_loading_fleet(struct docs *d);
