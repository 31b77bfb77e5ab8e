/* Raises a member list that an earlier release has left below FEATURE_LEVEL. No data is converted:
 * one signed LEVEL record makes the members that still run 0.9.0 use the present formats. Several
 * members may sign such a record.
 *
 * Only firnd migrates, because a program with libfirn may borrow the directory of an earlier firnd.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>

struct node;

/* Is this node on a member list that is below FEATURE_LEVEL? */
bool migration_is_due(const struct node *n);

/* Sign and publish the record if it is due, and this node is a permanent full member. Call this at
 * the start, and then periodically, because the node may join such a cluster. A failure is logged. */
void migrate_member_list(struct node *n);
