/* The metrics of the fleet: files, images, consistent keys, configurations and rollouts. The rules for names
 * and labels are those of metrics.c.
 *
 * Thread: the loop takes the snapshot, and an HTTP thread writes the text. */
#pragma once

#include "server/api/status/metrics_text.h"
#include "server/findings/findings.h"
#include "server/fleet/configurations/followers.h"
#include "server/fleet/files/file_copies.h"
#include "server/fleet/rollout/monitor.h"

#define METRICS_STUCK_MAX 32

/* The part of the snapshot that struct stats_job lacks. */
struct fleet_metrics {
    struct file_totals files;
    struct file_copies_stats file_copies;
    uint64_t configs, short_configs, config_failures;
    struct config_follower_counts followers;
    uint64_t rollouts[ROLLOUT_STATES];
    /* These names need no escapes. */
    char stuck[METRICS_STUCK_MAX][2 * IMAGE_NAME_SIZE];
    size_t stuck_len;
};

/* [loop] Bring the state of rollouts up to date, and then call `next` with `job`, possibly from within
 * this call. */
void fleet_metrics_refresh(struct findings *job, job_fn *next);

/* [loop] `f` must be zeroed. */
void fleet_metrics_read(struct fleet_metrics *f, struct daemon *d);

/* [any] Write the families of one subject. Without `shows_names`, no label names an image or a
 * configuration. */
void fleet_metrics_add_files(struct metrics *m, const struct fleet_metrics *f);
void fleet_metrics_add_images(struct metrics *m, const struct stats_job *s,
                              bool shows_names);
void fleet_metrics_add_keys(struct metrics *m, const struct stats_job *s);
void fleet_metrics_add_releases(struct metrics *m,
                                const struct fleet_metrics *f,
                                bool shows_names);
