/* The images that a join removes from this node's list. The node keeps their replicas, so a user must
 * either add them to the cluster or free them.
 *
 * Thread: the loop. A finished job belongs to its HTTP thread. */
#pragma once

#include <jansson.h>

#include "server/api/long_poll.h"

/* A zeroed member of the job's struct. */
struct unlisted_images {
    json_t *
        items; /* the result, of the schema UnlistedImage; NULL without memory */
    /* ---- */
    struct http_job *job;
    struct former_image *at;
    size_t len, cap;
    struct long_poll poll;
};

/* Before the join, and after catalogue_sync(): note the versions of which this node has a replica.
 * ERR_NOMEM */
ERR_RESULT enum err unlisted_prepare(struct unlisted_images *u,
                                     struct http_job *job);
/* After the join: set `items`, and finish the job. If the node had replicas, it first waits up to a few
 * seconds for the cluster's catalogue, which may have the same versions. */
void unlisted_finish(struct unlisted_images *u);
void unlisted_clear(struct unlisted_images *u);
