/* The plan of a release: the stages, their times, and how many hosts may be missing.
 *
 * Thread: any; no state. */
#pragma once

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

#define PLAN_STAGES_MAX 255 /* bytes */
#define PLAN_TIME_MAX_S 86400
#define HOST_COUNT_SIZE 16

/* A number of hosts, or a percentage of them. */
struct host_count {
    unsigned number;
    bool is_percent;
};

/* Accepts "0" to "1000", and "0%" to "100%". After false, `out` is unchanged. */
bool host_count_parse(const char *text, struct host_count *out);
/* Returns `out`. */
const char *host_count_format(struct host_count c,
                              char out[static HOST_COUNT_SIZE]);
/* A percentage is rounded down. */
size_t host_count_of(struct host_count c, size_t hosts);

struct release_plan {
    /* The sizes of the stages, separated by commas: a host count or a label. The last size repeats;
     * after a label, all other hosts follow. "": all hosts at once. */
    char stages[PLAN_STAGES_MAX + 1];
    uint64_t settle_ms;  /* for which a host must stay healthy in its stage */
    uint64_t timeout_ms; /* of a stage, in addition to `settle_ms` */
    struct host_count tolerance;
};

/* Write `stages` without stray spaces. ERR_INVALID; `em` may be NULL. */
ERR_RESULT enum err plan_set_stages(struct release_plan *p, const char *stages,
                                    struct errmsg *em);
/* Do both ask for the same? */
bool plan_equal(const struct release_plan *a, const struct release_plan *b);

struct stage_size {
    struct host_count count;
    char label[PLAN_STAGES_MAX + 2]; /* as in images/labels.h; "": any host */
};

/* The plan must have stages, which count from 1. */
struct stage_size plan_stage_size(const struct release_plan *p, unsigned stage);
