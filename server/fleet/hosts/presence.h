/* The last known state of each other member: name, version, address, free space, and when
 * the member was last online.
 *
 * The values come from the peer table and the signed link records, so no member is queried. Link
 * records expire soon after a member goes offline. This module keeps their values until the member
 * is removed, and saves them in the file "presence" of the data directory. That file is only a
 * cache: damaged lines are skipped.
 *
 * Thread: the loop. A worker writes the file. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/addr.h"
#include "base/err.h"
#include "crypto/id.h"
#include "peers/peers_limits.h"
#include "store/cache_stats.h"

struct node;
struct presence;

struct presence_entry {
    bool is_online;        /* as node_is_online() */
    uint64_t last_seen_ms; /* this node's wall clock; 0: never seen online */
    char name[NODE_NAME_MAX + 1];    /* "": unknown */
    char version[NODE_NAME_MAX + 1]; /* "0.1.0"; "": unknown */
    bool has_address, has_free_bytes;
    struct addr address; /* for p2p; see presence_find_address() */
    uint64_t free_bytes; /* as store_room() */
    bool is_almost_full; /* less than 5 % of its capacity is free; not saved */
    bool is_stalled;     /* its disk is not responding; not saved */
    char site[NODE_NAME_MAX + 1]; /* "": none; not saved */
    bool has_cache;               /* there is a link record; not saved */
    struct cache_stats cache;
    uint64_t cache_ms; /* when `cache` was published; local wall clock */
};

/* Read the file. `n` is borrowed. ERR_NOMEM */
ERR_RESULT enum err presence_new(struct node *n, struct presence **out);
/* Save the file. Runs the loop while a write is in progress. May be NULL. */
void presence_free(struct presence *pr);

/* Call this once a second. */
void presence_tick(struct presence *pr);

/* Does the latest link record of this other member report no free space? */
bool presence_is_full(struct presence *pr, const struct node_id *id);

/* The next functions describe any node other than this one. Only the values of members are kept. */
void presence_get(struct presence *pr, const struct node_id *id,
                  struct presence_entry *out);
/* The name that the node has announced, or NULL. Valid until the next event of the loop. */
const char *presence_find_name(struct presence *pr, const struct node_id *id);
bool presence_find_address(struct presence *pr, const struct node_id *id,
                           struct addr *out);
