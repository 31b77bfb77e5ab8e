/* Downloads by channel or "latest": a redirect to the disk of one version, with its hash.
 *
 * The route /disk refuses a channel instead of redirecting, because a hypervisor would follow the
 * redirect for each read. */
#include <stdio.h>

#include "server/api/images/images.h"
#include "server/api/redirect.h"
#include "server/api/routes.h"

struct image_content_job {
    struct redirect_job redirect;
    char name[IMAGE_NAME_SIZE], word[IMAGE_NAME_SIZE];
};

static void on_synced(enum err e, void *arg)
{
    struct image_content_job *get = arg;
    struct http_job *job = &get->redirect.job;
    const struct image *im = NULL;
    char hash[HASH_TEXT_SIZE];
    bool is_fixed = false;

    if (e == ERR_OK && job_is_open(job))
        im = catalogue_find(job->daemon->images, get->name, get->word,
                            &is_fixed);
    /* A client that follows the redirect would never see a warning. */
    if (e == ERR_OK && !is_fixed && image_catalogue_is_stale(job)) {
        job_finish(job, ERR_NO_SPACE);
        return;
    }
    if (im == NULL) {
        if (e == ERR_OK && job_is_open(job))
            image_explain_refusal(job, get->name, get->word);
        job_finish(job, e != ERR_OK ? e : ERR_NOT_FOUND);
        return;
    }
    hash_format(&im->hash, hash);
    redirect_finish(&get->redirect, "images/%s/%s/disk?hash=%s", im->name,
                    im->version, hash);
}

static void get_run(void *arg)
{
    struct image_content_job *get = arg;

    catalogue_sync(get->redirect.job.daemon->images, on_synced, get);
}

static void reply_content(struct call *c)
{
    const struct http_job *job = c->job;

    if (job->err == ERR_OK)
        reply_redirect(c, NULL);
    else if (job->err == ERR_NO_SPACE)
        image_refuse_stale(c, "the image cannot be looked up");
    else
        image_reply_err(c, job);
}

void handle_image_content(struct call *c)
{
    struct image_content_job *get = redirect_job_new(c, sizeof *get, get_run);

    if (get == NULL || !image_check_name(c, "?name", c->args[0]) ||
        !image_check_name(c, "?version", c->args[1]))
        return;
    snprintf(get->name, sizeof get->name, "%s", c->args[0]);
    snprintf(get->word, sizeof get->word, "%s", c->args[1]);
    call_run_any(c, reply_content);
}
