/* Reads and stores the reports of followers (report.h).
 *
 * Each write of a key reaches every node. A consumer therefore writes its key only if a follower
 * appears, stops, fails or recovers. Its other reports reach only the full members, and the leader
 * stores the last one when the consumer goes offline (cleanup.h).
 *
 * A follower with `has_presence` keeps a request to its node open. If that request is missing for
 * RELEASE_SILENCE_MS, the node sends one host report that the follower has stopped.
 *
 * Thread: the loop. */
#pragma once

#include <stdint.h>

#include "base/err.h"
#include "server/fleet/configurations/configs.h"
#include "server/fleet/kv/walk.h"

struct config_followers;
struct host_reports;

struct config_followers_config {
    struct node *node; /* borrowed, like every pointer here */
    struct node_kv *kv;
    const struct configs *configs;
    struct host_reports *reports;
    /* As in struct configs_config, for the outcomes that change no key. */
    void (*news)(enum config_news news, const char *name, uint64_t revision,
                 const struct node_id *node, void *arg);
    void *arg;
};

/* ERR_NOMEM */
ERR_RESULT enum err
config_followers_new(const struct config_followers_config *cfg,
                     struct config_followers **out);
/* Close before node_kv_free(), and free after it. `f` may be NULL. */
void config_followers_close(struct config_followers *f);
void config_followers_free(struct config_followers *f);

/* ---- the followers of all nodes ---------------------------------------------*/

/* Replace `r`, which is from a key, by the follower's host report. Returns false if there is none. */
bool config_followers_update(const struct config_followers *f, const char *name,
                             const struct node_id *node,
                             struct config_report *r);

/* Reports on one configuration, in the order of their keys. The owner frees `at`. */
struct follower_list {
    struct listed_follower {
        struct node_id node;
        struct config_report report;
    } *at;
    size_t len, cap;
};

/* Visits the latest report of each member's followers. In the caller's memory, until `done` runs. */
struct follower_walk {
    struct kv_walk keys; /* the caller sets only `source` and `timeout_ms` */
    void (*visit)(const struct config_key *key, const struct config_report *r,
                  void *arg);
    configs_done_fn *done; /* with the errors of kv/walk.h */
    void *arg;
    const struct config_followers *owner; /* private */
};

/* `name` may be NULL for all configurations. `done` may run inside the call. */
void config_followers_walk(const struct config_followers *f, const char *name,
                           struct follower_walk *w);

/* ---- the followers of this node ---------------------------------------------*/

/* Changes with each start of the node, which loses the host reports. */
const char *config_followers_instance(const struct config_followers *f);

/* Send a report to the full members. Returns whether its key may need a write, and then `r` is the
 * value for that key. */
bool config_followers_take(struct config_followers *f, const char *name,
                           struct config_report *r);
/* Must `r` replace the value `old` of its key? */
bool config_followers_must_store(const struct config_followers *f,
                                 const struct config_report *r,
                                 const struct config_report *old);

/* Call this at each tick while the follower's request is open. Unknown followers are ignored. */
void config_followers_note_presence(struct config_followers *f,
                                    const char *name, const char *path);
/* Report the followers that are absent. `period_ms` is the nominal time between two calls, so a
 * pause of the node does not count as an absence. */
void config_followers_tick(struct config_followers *f, uint64_t period_ms);

/* With regard to the current revision of each follower's configuration. */
struct config_follower_counts {
    uint64_t applied, failed;
    uint64_t pending;      /* without those that run with --once */
    uint64_t pending_once; /* these apply the revision at their next run */
};

/* This reads no keys. Followers of deleted configurations are omitted. */
struct config_follower_counts
config_followers_count(const struct config_followers *f);
