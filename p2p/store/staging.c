/* The owner of staged files calls these functions. add.c has the functions that need an add. */
#include "store/staging.h"

#include <stdlib.h>
#include <unistd.h>

#include "store/blob_int.h"
#include "store/store_int.h"

struct staging_job {
    struct job job;
    staging_step_fn *step;
    store_done_fn *done;
    void *arg;
};

void staging_count(struct store *s, int64_t bytes)
{
    atomic_fetch_add(&s->adding, (long long)bytes);
}

void staging_unlink(struct blob *b, const char *path)
{
    if (b != NULL)
        blob_unlink_alias(b, path);
    else
        (void)unlink(path);
}

static enum err run_staging_step(struct job *j)
{
    const struct staging_job *run = LIST_ENTRY(j, struct staging_job, job);

    return run->step(run->arg);
}

static void end_staging_step(struct job *j)
{
    struct staging_job *run = LIST_ENTRY(j, struct staging_job, job);

    job_end(j);
    run->done(j->err, run->arg);
    free(run);
}

enum err staging_run(struct store *s, staging_step_fn *step,
                     store_done_fn *done, void *arg)
{
    struct staging_job *run = malloc(sizeof *run);

    if (run == NULL)
        return ERR_NOMEM;
    *run = (struct staging_job){.step = step, .done = done, .arg = arg};
    job_init(&run->job, s);
    job_sync(&run->job, run_staging_step, end_staging_step);
    return ERR_OK;
}
