/* The versions whose replicas must be reviewed, and when.
 *
 * A version is queued at most once: it is ready, or has a time at which it becomes ready. Taking a
 * version ends both, so each review must request its own follow-up.
 *
 * Thread: none of its own. No I/O and no clock. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/list.h"
#include "base/map.h"
#include "images/image_name.h"

/* For review_queue_add(), instead of a time. */
#define REVIEW_NOW 0

struct version_name {
    char name[IMAGE_NAME_SIZE], version[IMAGE_NAME_SIZE];
};

struct review_queue {
    /* No version becomes ready before this time; UINT64_MAX if none has a time. */
    uint64_t next_ms;
    /* The remaining fields are private. */
    struct map reviews;
    struct list ready, timed;
};

void review_queue_init(struct review_queue *q);
void review_queue_clear(struct review_queue *q);

/* Make a version ready at `at_ms` or earlier. A version that is ready keeps its place. The strings
 * are copied. May fail with ERR_NOMEM. */
ERR_RESULT enum err review_queue_add(struct review_queue *q, const char *name,
                                     const char *version, uint64_t at_ms);

/* Remove the version that has been ready longest. Returns false if there is none. */
bool review_queue_take(struct review_queue *q, uint64_t now_ms,
                       struct version_name *out);
