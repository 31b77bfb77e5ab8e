/* Consumers are light: they take no part in the gossip of the cluster's documents. Each exchanges
 * entries with one full member, its upstream, and omits the entries of other consumers.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

struct docs;

/* The length of the member list on a light consumer, which cannot count the nodes by their entries.
 * Returns 0 on other nodes. */
size_t docs_count_fleet(const struct docs *d);

/* Does this id or name refer to a document that consumers write? */
bool docs_shows_fleet(const struct docs *d, const char *id_or_name);
/* Start to receive the entries of other consumers, or stop and remove them. */
void docs_set_fleet_view(struct docs *d, bool is_open);
/* Is the upstream still sending the entries and values that existed when the view was opened? */
bool docs_is_loading_fleet(struct docs *d);
