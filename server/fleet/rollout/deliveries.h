/* This node as a target: it fetches what the rules for its labels ask for, keeps that content, and
 * reports on it (target_report.h).
 *
 * The copies are not replicas. For each rule, up to three tags keep them:
 *
 *     image-rollout:NAME:CHANNEL:current    the latest version of the channel that has arrived
 *     image-rollout:NAME:CHANNEL:previous   the one before, while as much space again is free
 *     image-rollout:NAME:CHANNEL:preload    the version that is preloaded
 *
 * A copy that loses its tag becomes a cached file. So does a download that is cancelled.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>

#include "base/err.h"
#include "images/image_name.h"
#include "images/progress.h"

struct catalogue;
struct deliveries;
struct host_reports;
struct node;
struct rollout_rules;

struct deliveries_config {
    struct node *node; /* borrowed, like every pointer here */
    struct catalogue *catalogue;
    const struct rollout_rules *rules;
    struct host_reports *reports;
};

/* ERR_NOMEM */
ERR_RESULT enum err deliveries_new(const struct deliveries_config *cfg,
                                   struct deliveries **out);
/* Runs the loop until the calls to the store have ended. `k` may be NULL. */
void deliveries_free(struct deliveries *k);

/* Schedule a pass. Call this when the rules, the catalogue or the labels have changed, and at least
 * once a second. */
void deliveries_reconcile(struct deliveries *k);

/* Returns false unless a rule makes this node download this content now. */
bool deliveries_get_progress(const struct deliveries *k,
                             const struct hash *hash,
                             struct progress_report *out);
