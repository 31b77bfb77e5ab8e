/* A light consumer (members_is_light()) is a leaf of the mesh. It links to a few full members, and
 * receives the records of other leaves only on request. See docs/internals/protocol.md, "Leaves".
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"

struct core;
struct members;
struct node_id;
struct peers;
struct records;
struct topology;

/* The kind of record in which a full member lists its leaves. Its link record omits them. The body
 * is the first LEAF_PREFIX_LEN bytes of each id, in ascending order. */
#define RECORD_LEAVES 3
#define LEAF_PREFIX_LEN 16

/* A flag among the capabilities of HELLO: the sender requests the records of all leaves. */
#define NODE_CAP_FLEET (1u << 8)
/* Likewise: the sender requests each RECORD_LEAVES. */
#define NODE_CAP_LEAF_LISTS (1u << 9)

#define LEAF_LINKS 3 /* to full members, or else to neighbours */

/* Does the latest RECORD_LEAVES of `member` list `leaf`? */
bool records_has_leaf(const struct records *rs, const struct node_id *member,
                      const struct node_id *leaf);

/* As topology_make(), for a node that receives no RECORD_LEAVES: a link from a leaf in `members` to
 * a full member needs no confirmation. `members` may be NULL. ERR_NOMEM */
ERR_RESULT enum err topology_make_partial(const struct records *rs,
                                          const struct node_id *self,
                                          const struct members *members,
                                          uint64_t now, struct topology **out);
/* The graph as far as this node knows it. The caller frees `*out`. ERR_NOMEM */
ERR_RESULT enum err core_topology(const struct core *c, uint64_t now,
                                  struct topology **out);

/* The rendezvous order of the full members for `sender`, highest score first. `list` may be NULL. */
uint64_t upstream_score(const struct members *list,
                        const struct node_id *sender, const struct node_id *id);

/* Start or stop receiving the records of all leaves. The core acts in its next step. */
void core_set_view(struct core *c, bool is_open);
void peers_set_view(struct peers *p, bool is_open);
/* Are those records still on their way? */
bool core_is_view_loading(const struct core *c);

/* Is `id` a member to which a link may be missing only because one of the two nodes is a leaf? */
bool core_links_on_demand(const struct core *c, const struct node_id *id);

/* Start or stop linking this leaf to every online member, which needs the view. This has no effect
 * in a cluster that exceeds `max_links`, where no node promises such links. */
void core_set_all_links(struct core *c, bool is_on);
void peers_set_all_links(struct peers *p, bool is_on);
/* Is the first attempt at one of those links still in progress? */
bool core_awaits_all_links(const struct core *c);

/* From now on, receive the lists of leaves, which show who is online. They cost far less than the view.
 * Returns whether the next step requests them. */
bool core_track_leaves(struct core *c);
void peers_track_leaves(struct peers *p);
/* Are those lists on their way? This is true for a few seconds at most. */
bool core_awaits_leaf_lists(const struct core *c);
/* Have they arrived, and does a full member keep them current? */
bool core_tracks_leaves(const struct core *c);

/* Is `id` a leaf that may be online although core_is_reachable() is false? */
bool core_is_out_of_view(const struct core *c, const struct node_id *id);
