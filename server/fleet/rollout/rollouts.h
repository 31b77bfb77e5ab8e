/* The owner of everything in this folder. It also reports the start, end and failure of each rollout,
 * as this node sees them.
 *
 *     rollouts_new -> rollouts_close, before node_kv_free() -> rollouts_free, after it
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/buf.h"
#include "base/err.h"
#include "images/catalogue.h"
#include "server/fleet/hosts/hosts.h"
#include "server/fleet/release/reports.h"
#include "server/fleet/rollout/status.h"

struct config_followers;
struct configs;
struct copies;
struct node;
struct node_kv;

/* The pointers are borrowed for the call. */
struct rollout_news {
    /* "started", "stage", "paused", "resumed", "completed", "failed" or "replaced" */
    const char *word;
    const char *name;
    const char *channel; /* NULL for a configuration */
    const char *version; /* likewise */
    bool is_preload;
    uint64_t revision; /* 0 for an image */
    const char *text;  /* sentences */
};

struct rollouts_config {
    struct node *node; /* borrowed, like every pointer here */
    struct node_kv *kv;
    struct catalogue *catalogue;
    struct copies *copies;
    struct configs *configs;
    struct config_followers *followers;
    struct hosts *hosts;
    struct host_reports *reports;
    void (*news)(const struct rollout_news *news, void *arg);
    void *arg;
};

/* Other files of the daemon may read the members. */
struct rollouts {
    struct rollouts_config cfg;
    struct rollout_rules *rules;
    struct deliveries *deliveries;
    struct progress_queries *progress;
    struct stage_driver *driver;
    struct rollout_monitor *monitor;
};

/* The caller closes and frees `*out` also after an error. ERR_NOMEM */
ERR_RESULT enum err rollouts_new(const struct rollouts_config *cfg,
                                 struct rollouts **out);
/* Both functions accept NULL. The first runs the loop. */
void rollouts_close(struct rollouts *r);
void rollouts_free(struct rollouts *r);

/* Call this on every tick. `has_listeners`: a client receives this node's events. */
void rollouts_tick(struct rollouts *r, bool has_listeners);
/* As host_reports_refresh(), if the cluster has a rule or a configuration. `r` may be NULL. */
void rollouts_refresh(struct rollouts *r, host_reports_fn *done, void *arg);
/* The catalogue or the labels of this node have changed. */
void rollouts_note_images(struct rollouts *r);
/* A configuration has changed. */
void rollouts_note_configs(struct rollouts *r);

/* The fields of a target that describe its host, except for the labels. */
struct rollout_target rollouts_make_target(const struct rollouts *r,
                                           const struct host *h);
