/* The use of images in the cluster, and placement by usage.
 *
 * Each node publishes the use of its disks in the entries of its leases (leases.h, disk_use.h).
 * The report of a node stops counting when the node is removed, exceeds its grace period, or fails
 * to repeat the report.
 *
 * An automatic policy applies to all versions of one name. Each version gets a minimum number of
 * replicas, unless it has a policy of its own. In addition, a node has a demand for:
 *
 *   - each version that its VMs use, or have used in the last `unused_after_ms`;
 *   - each later version that is "latest" or that a channel names.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "crypto/id.h"
#include "images/catalogue.h"
#include "images/disk_use.h"
#include "images/survey.h"

#define USAGE_MINIMUM 2
#define USAGE_UNUSED_AFTER_S (7 * 86400)
#define USAGE_UNUSED_AFTER_MAX_S (366 * 86400)

struct catalogue_record;

/* A node on which VMs use an image. */
struct image_user {
    /* Set by the caller: also list a node whose latest report has not arrived. */
    bool is_cautious;
    struct node_id node;
    struct use_report use;
    const struct catalogue_record *position; /* private */
};

/* Iterate, in no particular order, over the other nodes that use this version with this content.
 * leases_get_use() has the uses of this node. Call survey_nodes() first, and zero the
 * other fields of `*user`. Returns false at the end. The iteration must finish within one loop callback. */
bool usage_next_user(const struct survey *s, const struct image *im,
                     struct image_user *user);

/* Iterate over the consumers that have an overlay of this version with this content. Like a
 * registration, the report counts while its node is a member. Start with *position = NULL. Returns
 * NULL at the end. The iteration must finish within one loop callback. */
const struct node_id *
usage_next_overlay_consumer(const struct survey *s, const struct image *im,
                            const struct catalogue_record **position);

struct usage_policy {
    struct placement_policy minimum; /* never PLACEMENT_ALL */
    uint64_t unused_after_ms;        /* whole seconds */
};

/* Returns false if the name has no automatic policy. The strings in `out` are valid until the next
 * loop iteration. */
bool usage_get_policy(const struct catalogue *c, const char *name,
                      struct usage_policy *out);
/* Does the automatic policy determine the number of replicas of this version? */
bool usage_sets_minimum(const struct catalogue *c, const struct image *im);
/* Set the automatic policy of a name, or remove it if `policy` is NULL. The errors are those of
 * catalogue_write(). */
void usage_set_policy(struct catalogue *c, const char *name,
                      const struct usage_policy *policy,
                      catalogue_done_fn *done, void *arg);

/* For survey_image(): fill in `s->demand` and `s->demand_left_ms`. Returns false if the image has
 * no automatic policy. */
bool usage_survey(struct survey *s, const struct image *im);

/* The demand that a report about the version `used` causes for the version `wanted`. `is_offered`
 * is true if `wanted` is "latest" or a channel names it. Thread: any. */
enum demand usage_demand(const char *used, const char *wanted, bool is_offered);
