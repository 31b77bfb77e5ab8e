/* Downloads by tag: a redirect to the blob, to the collection, or to a path in the collection. */
#include <stdio.h>

#include "server/api/blobs/blobs.h"
#include "server/api/redirect.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "store/store.h"

struct tag_content_job {
    struct redirect_job redirect;
    char name[STORE_TAG_MAX + 1];
    bool has_path;
};

static void on_tag(enum err e, const struct store_tag *tags, size_t len,
                   bool more, void *arg)
{
    struct tag_content_job *get = arg;
    char hash[HASH_TEXT_SIZE];

    if (e != ERR_OK) {
        job_finish(&get->redirect.job, e);
        return;
    }
    hash_format(&tags->hash, hash);
    redirect_finish(
        &get->redirect, "%s/%s",
        tags->is_sequence || get->has_path ? "collections" : "blobs", hash);
}

static void get_run(void *arg)
{
    struct tag_content_job *get = arg;

    store_tag_get(get->redirect.job.node->store, get->name, on_tag, get);
}

static void reply_content(struct call *c)
{
    reply_redirect(c, c->uri.rest);
}

void handle_tag_content(struct call *c)
{
    struct tag_content_job *get = redirect_job_new(c, sizeof *get, get_run);

    if (get == NULL || !check_tag(c, "?name", c->args[0]))
        return;
    snprintf(get->name, sizeof get->name, "%s", c->args[0]);
    get->has_path = c->uri.rest != NULL;
    call_run(c, SUBJECT_TAG, reply_content);
}
