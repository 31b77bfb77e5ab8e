/* The images that a join removes from this node's list. The node keeps their replicas, so a user must
 * either add them to the cluster or free them.
 *
 * Thread: the loop. A finished job belongs to its HTTP thread. */
#pragma once

#include <jansson.h>
#include <stdbool.h>

#include "base/err.h"

struct daemon;

/* A zeroed member of the job's struct. */
struct unlisted_images {
    json_t *
        items; /* the result, of the schema UnlistedImage; NULL without memory */
    /* ---- */
    struct former_image *at;
    size_t len, cap;
};

/* Before the join, and after catalogue_sync(): note the versions of which this node has a replica.
 * ERR_NOMEM */
ERR_RESULT enum err unlisted_prepare(struct unlisted_images *u,
                                     const struct daemon *d);
/* After the join: false while a node with replicas lacks the cluster's catalogue, which may have the same
 * versions. */
bool unlisted_is_ready(const struct unlisted_images *u, const struct daemon *d);

/* Set `items`. */
void unlisted_list(struct unlisted_images *u, const struct daemon *d);
void unlisted_clear(struct unlisted_images *u);
