/* What a target says about the goals of a rule, in its host reports (server/fleet/release/reports.h).
 *
 * Thread: the loop. */
#pragma once

#include "images/progress.h"
#include "server/fleet/rollout/rule.h"

struct host_reports;

/* A target can have one version of a channel while it refuses the move to another one. */
struct goal_report {
    char version[IMAGE_NAME_SIZE]; /* "": there is no goal */
    struct hash hash;              /* zero: the target does not work on it */
    enum progress_state state;     /* of that content */
    char refused[IMAGE_NAME_SIZE]; /* a version, or "" */
    struct fetched_bytes fetched; /* by the completed download; zero: unknown */
};

struct target_report {
    struct goal_report goals[GOAL_KINDS];
    uint64_t channel_revision; /* of the latest move that the target has seen */
};

/* Set this node's report, or delete it if `r` is NULL. Without memory, the report is deleted. */
void target_report_put(struct host_reports *k, const char *name,
                       const char *channel, const struct target_report *r);

/* Both return false, and zero `*out`, unless there is a valid report. */
bool target_report_parse(struct slice value, struct target_report *out);
bool target_report_find(const struct host_reports *k,
                        const struct node_id *node,
                        const struct rollout_rule *rule,
                        struct target_report *out);

/* PROGRESS_RUNNING if the report is about another version or hash. */
enum progress_state goal_report_state(const struct goal_report *r,
                                      const struct rollout_goal *goal);
