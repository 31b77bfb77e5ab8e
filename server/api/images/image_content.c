/* Downloads by channel or "latest": a redirect to the disk of one version, with its hash.
 *
 * The route /disk refuses a channel instead of redirecting, because a hypervisor would follow the
 * redirect for each read. */
#include <stdio.h>

#include "server/api/images/images.h"
#include "server/api/redirect.h"
#include "server/api/routes.h"
#include "server/fleet/modules.h"

struct image_content_job {
    struct redirect_job redirect;
    char name[IMAGE_NAME_SIZE], word[IMAGE_NAME_SIZE];
    /* ---- */
    struct channel_target channel;
    bool is_unconfirmed;
};

static void find_disk(enum err e, void *arg)
{
    struct image_content_job *get = arg;
    struct http_job *job = &get->redirect.job;
    const struct image *im = NULL;
    char hash[HASH_TEXT_SIZE];

    if (job_finish_early(job, e))
        return;
    e = image_resolve(job, get->name, get->word, &get->channel, &im);
    /* A client that follows the redirect would never see a warning. */
    if ((im == NULL || strcmp(im->version, get->word) != 0) &&
        image_catalogue_is_stale(job))
        e = ERR_NO_SPACE;
    if (e != ERR_OK) {
        job_finish(job, e);
        return;
    }
    hash_format(&im->hash, hash);
    redirect_finish(&get->redirect, "images/%s/%s/disk?hash=%s", im->name,
                    im->version, hash);
}

static void on_synced(enum err e, void *arg)
{
    struct image_content_job *get = arg;
    struct http_job *job = &get->redirect.job;

    if (e == ERR_OK && job_is_open(job) &&
        image_may_be_channel(job, get->name, get->word))
        node_channels_get(job->daemon->fleet->channels, get->name, get->word,
                          &get->is_unconfirmed, &get->channel, find_disk, get);
    else
        find_disk(e, get);
}

static void get_run(void *arg)
{
    struct image_content_job *get = arg;

    catalogue_sync(get->redirect.job.daemon->fleet->images, on_synced, get);
}

static void reply_content(struct call *c)
{
    const struct image_content_job *get = c->job;
    const struct http_job *job = &get->redirect.job;

    if (job->err == ERR_OK) {
        reply_redirect(c, NULL);
        image_flag_unconfirmed(c, get->is_unconfirmed);
    } else if (job->err == ERR_NO_SPACE) {
        image_refuse_stale(c, "the image cannot be looked up");
    } else {
        image_reply_unresolved(c, job);
    }
}

void handle_image_content(struct call *c)
{
    struct image_content_job *get = redirect_job_new(c, sizeof *get, get_run);

    if (get == NULL || !image_check_path(c))
        return;
    snprintf(get->name, sizeof get->name, "%s", c->args[0]);
    snprintf(get->word, sizeof get->word, "%s", c->args[1]);
    call_run_any(c, reply_content);
}
