/* Turns the changes of rollouts into news, log lines and figures for the metrics. Each node derives
 * them from its own copy of the keys and the host reports, and sends nothing. A consumer therefore
 * notices the end of an image's rollout only while something refreshes its reports.
 *
 * Thread: the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>

#include "base/err.h"
#include "server/fleet/rollout/status.h"

struct rollout_monitor;
struct rollouts;

/* `r` is borrowed. ERR_NOMEM */
ERR_RESULT enum err rollout_monitor_new(struct rollouts *r,
                                        struct rollout_monitor **out);
void rollout_monitor_free(struct rollout_monitor *m); /* may be NULL */

/* Call the first function periodically, and the second when a configuration has changed. */
void rollout_monitor_check_images(struct rollout_monitor *m);
void rollout_monitor_check_configs(struct rollout_monitor *m);

/* This consumer does not receive reports now, so it cannot tell when a rollout ends. */
void rollout_monitor_note_gap(struct rollout_monitor *m);

/* Has the rollout of an image started, and not been seen to end? */
bool rollout_monitor_awaits_reports(const struct rollout_monitor *m);
/* May a periodic check be omitted? A check visits every member, so once all rollouts have ended,
 * the pause between checks grows with the cluster. */
bool rollout_monitor_is_resting(const struct rollout_monitor *m);

/* The rule of an image, or the stages of a configuration, at the latest check. */
struct rollout_summary {
    char name[IMAGE_NAME_SIZE];
    char channel[IMAGE_NAME_SIZE]; /* "" for a configuration */
    enum rollout_state state;
    bool is_stuck, is_halted;
};

/* Start with *it = 0. The result is valid until the next check, and NULL at the end. */
const struct rollout_summary *
rollout_monitor_next(const struct rollout_monitor *m, size_t *it);

/* Has a rule changed its goal since the last check of images? Unlike that check, this call does
 * not visit the members. */
bool rollout_monitor_is_outdated(struct rollout_monitor *m);
