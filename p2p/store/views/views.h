/* Requests for the views, which README.md explains.
 *
 * Thread: the loop. */
#pragma once

#include "store/views/lists.h"

/* Runs on the view thread. It may query both the views and the tables through v->db.sql. An error
 * discards the views. */
typedef enum err view_step_fn(struct job *j, struct view_data *v);

struct view_job {
    struct job job;
    /* The remaining fields are private. */
    unsigned needs;
    view_step_fn *step;
    job_fn *next;
};

/* Call this before the store thread starts. ERR_NOMEM, ERR_LIMIT */
ERR_RESULT enum err views_new(struct store *s);
/* All jobs have ended. The store need not have views. */
void views_free(struct store *s);

/* Build or update the views in `needs` (enum view_set), run `step`, and then run `next` on the loop.
 * Requests run one at a time, so the step must be short. j->job.err is its result, or ERR_IO,
 * ERR_CORRUPT, ERR_NOMEM, ERR_CLOSED. */
void views_read(struct view_job *j, unsigned needs, view_step_fn *step,
                job_fn *next);
