/* The decisions about a release: when a stage starts, how the release ends, and what a wait reports.
 *
 * A stage admits nodes, not single followers. It admits only nodes that are online; the others get
 * the content after the last stage. A release without stages has only the final decision.
 *
 * Each function takes the targets that release_mark() has accepted. A node's targets are adjacent.
 *
 * Thread: any; no state, no I/O and no clock. */
#pragma once

#include "server/fleet/release/release.h"
#include "server/fleet/release/target.h"

/* A follower that should report, and has not for this long, counts as lost until it does. */
#define RELEASE_SILENCE_MS 15000
/* The hosts normally repeat their checks within this time. */
#define RELEASE_ROUND_MS 3000

/* Complete a target with what the record says about it. Returns false if it is no target, because it
 * is ephemeral and has stopped. */
bool release_mark(const struct release *r, struct rollout_target *t);

/* All that the leader remembers. The caller zeroes it when the record or the leader changes. */
struct release_timer {
    uint64_t since_ms; /* the first step */
    uint64_t round_ms; /* the start of the round of checks; 0: none runs */
    uint64_t slack_ms; /* by which that round may exceed RELEASE_ROUND_MS */
};

/* The leader's step. `now_ms` is positive. `others` counts the followers that run with --once.
 * Returns whether `r` has changed. */
bool release_step(struct release *r, struct release_timer *timer,
                  const struct rollout_target *targets, size_t len,
                  size_t others, uint64_t now_ms);

/* Another job has published the same content. Returns whether the hosts must try or check again. A
 * twin of the job that runs changes nothing. */
bool release_repeat(struct release *r, const struct release_plan *plan,
                    const struct rollout_target *targets, size_t len);

/* Set `planned_stage`, and return the number of stages if the targets stay as they are. */
unsigned release_forecast(const struct release *r,
                          struct rollout_target *targets, size_t len);

/* What a wait accepts. */
struct release_terms {
    struct host_count tolerance;
    bool allows_offline; /* in addition, unless such a host is on trial */
};

enum rollout_outcome { OUTCOME_OPEN, OUTCOME_SUCCESS, OUTCOME_IMPOSSIBLE };

/* The result of a wait. Success needs one host that has the content. */
enum rollout_outcome release_judge(const struct release *r,
                                   struct release_terms terms,
                                   const struct rollout_target *targets,
                                   size_t len);

/* The number of hosts that `tolerance` stands for. */
size_t release_budget(struct host_count tolerance,
                      const struct rollout_target *targets, size_t len);
