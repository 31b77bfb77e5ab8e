/* The status of one rollout, of an image or of a configuration, in figures and in words.
 *
 * Thread: any; no state. The strings of a status are borrowed from the modules that fill it, and
 * are valid until the next event of the loop. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "crypto/id.h"
#include "images/image_name.h"
#include "server/fleet/release/stages.h"

const char *target_state_name(enum target_state s); /* "done", ... */

enum rollout_state {
    ROLLOUT_IDLE, /* there is no version, or no target */
    ROLLOUT_RUNNING,
    ROLLOUT_PAUSED,
    ROLLOUT_FAILED, /* it has halted, or only failed and offline targets remain */
    ROLLOUT_WAITING, /* only offline targets remain */
    ROLLOUT_COMPLETED,
    ROLLOUT_STATES
};
const char *rollout_state_name(enum rollout_state s); /* "idle", ... */

#define ROLLOUT_TITLE_SIZE (2 * IMAGE_NAME_SIZE + 48)
#define ROLLOUT_MESSAGE_SIZE 1024

/* Starts zeroed. */
struct rollout_status {
    /* What is delivered, as in "web:42" or "revision 7 of nginx". */
    char title[ROLLOUT_TITLE_SIZE];
    char version[IMAGE_NAME_SIZE]; /* of an image; "": there is none */
    bool is_preload, is_rollback;
    struct hash hash; /* of the content; zero: unknown */
    uint64_t bytes;
    uint64_t revision;      /* of a configuration */
    uint64_t rollback_to;   /* config_record_previous() */
    struct release release; /* zeroed if the content has none */
    unsigned stages;        /* as expected; 0 unless the release is staged */
    /* The client waits for an earlier release, which has ended in this state. */
    enum release_state earlier;
    bool is_unconfirmed; /* the node cannot reach a majority */
    bool is_unknown;     /* see hosts_lacks_requested_state() */
    bool is_paused, is_halted;
    bool is_early; /* the first targets may still be about to report */
    /* A sentence that says why no wait can succeed, apart from the targets; or "". */
    char obstacle[ROLLOUT_MESSAGE_SIZE / 2];
    uint64_t remaining_s; /* an estimate; 0: unknown */
    const char
        *unlabelled; /* an online member whose labels are unknown, or NULL */
    /* A member whose labels are about to arrive, or NULL. It is not a target, but may become one, so
     * the release cannot succeed yet. */
    const char *joining;
    size_t ignored; /* followers that run with --once */

    struct rollout_target *targets;
    size_t len, cap;
    size_t counts[TARGET_STATES];
    size_t stalled, unconfirmed;
};

void rollout_status_clear(struct rollout_status *s);
/* The function copies the labels, if `t` has them, and always takes `own_reason`. ERR_NOMEM */
ERR_RESULT enum err rollout_status_add(struct rollout_status *s,
                                       const struct rollout_target *t);

enum rollout_state rollout_status_state(const struct rollout_status *s);
/* The states in the words of the dashboard and of a terminal, which are finer than those of scripts.
 * docs/reference/rollouts.md lists them. */
const char *rollout_phase(const struct rollout_status *s,
                          enum rollout_outcome outcome);
const char *target_phase(const struct rollout_status *s,
                         const struct rollout_target *t);

/* Has the release continued without this target? */
bool target_is_skipped(const struct rollout_status *s,
                       const struct rollout_target *t);
/* The bytes of an image that this target has, as far as image_status_add_progress() knows them. */
uint64_t target_bytes_done(const struct rollout_status *s,
                           const struct rollout_target *t);

/* Sums over the targets that the release has not skipped. */
struct rollout_progress {
    uint64_t bytes_done, bytes_total; /* of an image */
    unsigned percent; /* of these bytes, or else of the targets; rounded down */
};
struct rollout_progress rollout_measure(const struct rollout_status *s);

/* Does the rollout need an operator, unless its cause passes soon? */
bool rollout_is_stuck(const struct rollout_status *s);

/* The obstacle, or else a sentence such as "4 of 6 targets have web:42.". */
void rollout_summarize(const struct rollout_status *s,
                       char out[static ROLLOUT_MESSAGE_SIZE]);

/* The result of a wait. `message` gets the summary, and the reasons of the first targets without the content. */
enum rollout_outcome rollout_judge(const struct rollout_status *s,
                                   struct release_terms terms,
                                   char message[static ROLLOUT_MESSAGE_SIZE]);
