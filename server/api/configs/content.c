/* The content of a revision. These routes respond like those of collections and blobs, but only
 * with the files of the revision, so that a follower needs no access to other blobs. */
#include <string.h>

#include "formats/batch.h"
#include "server/api/blobs/blobs.h"
#include "server/api/blobs/collection_open.h"
#include "server/api/configs/configs.h"
#include "server/api/long_poll.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/fleet/configurations/replicas.h"
#include "server/fleet/modules.h"
#include "server/http/json.h"
#include "server/http/reply.h"

struct content_job {
    struct configuration_job config;
    bool fetches;
    call_fn *opened; /* as for collection_open() */
    struct long_poll poll;
    struct config_fetch_waiter waiter;
    /* ---- */
    struct hash hash;
    bool is_missing;
};

/* ---- on the loop ----------------------------------------------------------*/

static void on_fetched(struct config_fetch_waiter *w, enum err e,
                       const char *why)
{
    struct content_job *j = LIST_ENTRY(w, struct content_job, waiter);

    if (job_is_open(&j->config.job)) {
        j->is_missing = e != ERR_OK;
        if (e != ERR_OK)
            err_set(&j->config.job.em, "%s", *why != '\0' ? why : err_text(e));
    }
    long_poll_end(&j->poll, e == ERR_NO_SPACE ? e : ERR_OK);
}

static void stop_waiting(struct long_poll *p)
{
    list_remove(&LIST_ENTRY(p, struct content_job, poll)->waiter.node);
}

static void on_found(struct configuration_job *job,
                     const struct config_revision *r)
{
    struct content_job *j = (struct content_job *)job;
    struct daemon *d = job->job.daemon;

    j->hash = r->hash;
    j->is_missing = j->fetches;
    if (!j->fetches) {
        job_finish(&job->job, ERR_OK);
    } else if (long_poll_start(&j->poll, &job->job)) {
        config_fetch(d->fleet->config_replicas, job->name, &r->hash,
                     &j->waiter);
    }
}

static void content_run(void *arg)
{
    config_job_find(arg, on_found);
}

/* ---- http -----------------------------------------------------------------*/

static void open_content(struct call *c)
{
    const struct content_job *j = c->job;
    const char *why = j->config.job.em.text;

    if (j->config.job.err == ERR_NO_SPACE)
        reply_err(c, ERR_NO_SPACE, SUBJECT_NODE, &j->config.job.em);
    else if (j->config.job.err == ERR_OK && j->is_missing)
        reply_problem(c, PROBLEM_CONFIG_UNAVAILABLE, "%s",
                      *why != '\0' ? why : "the transfer has not finished");
    else if (config_job_succeeded(c))
        collection_open_hash(c, &j->hash, j->opened);
}

static void open_revision(struct call *c, bool fetches, call_fn *opened)
{
    struct content_job *j = config_job_new(c, sizeof *j, content_run);

    if (j == NULL)
        return;
    j->fetches = fetches;
    j->opened = opened;
    j->waiter.done = on_fetched;
    j->poll = (struct long_poll){.wait_ms = 2 * CONFIG_FETCH_MS,
                                 .detach = stop_waiting};
    if (long_poll_prepare(&j->poll, c))
        call_run_any(c, open_content);
}

/* Only the first page fetches, so that a long list does not start a transfer for each page. */
void handle_config_content(struct call *c)
{
    open_revision(c, uri_param(&c->uri, "cursor") == NULL, collection_reply);
}

/* Close the collection. False: it lacks one of the files, which is replied. */
static bool close_if_contains(struct call *c, const struct hash *files,
                              size_t len)
{
    const struct collection_view *v =
        ((const struct open_collection *)c->state)->view;
    char text[HASH_TEXT_SIZE];

    /* A client requests files in the order of the list, so each search begins at the last match. */
    for (size_t i = 0, at = 0; i < len; i++) {
        size_t left = v->list.files;

        for (; left > 0 && !hash_equal(&v->children[at], &files[i]); left--)
            at = (at + 1) % v->list.files;
        if (left == 0) {
            hash_format(&files[i], text);
            reply_problem(c, PROBLEM_FILE_NOT_FOUND, "%s", text);
            return false;
        }
    }
    collection_close(c);
    return true;
}

static void get_batch(struct call *c)
{
    struct hash files[BATCH_GET_MAX];
    size_t len;

    if (read_hashes_param(c, files, BATCH_GET_MAX, &len) &&
        close_if_contains(c, files, len))
        handle_batch_get(c);
}

void handle_config_batch(struct call *c)
{
    open_revision(c, false, get_batch);
}

static void get_file(struct call *c)
{
    struct hash file;

    c->args[0] = c->args[1]; /* errors name the file */
    if (read_hash(c, c->args[1], &file) && close_if_contains(c, &file, 1))
        blob_get(c, &file, NULL);
}

void handle_config_blob(struct call *c)
{
    open_revision(c, false, get_file);
}
