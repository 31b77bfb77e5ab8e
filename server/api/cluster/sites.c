/* GET /cluster/sites. */
#include "server/api/routes.h"
#include "server/findings/findings.h"
#include "server/http/items.h"

struct sites_job {
    struct http_job job;
    json_t *items;
};

static void sites_run(void *arg)
{
    struct sites_job *j = arg;

    j->items = sites_describe(j->job.daemon);
    job_finish(&j->job, j->items != NULL ? ERR_OK : ERR_NOMEM);
}

static void sites_release(void *arg)
{
    json_decref(((struct sites_job *)arg)->items);
}

static void reply_sites(struct call *c)
{
    reply_items(c, json_incref(((struct sites_job *)c->job)->items), "name");
}

void handle_sites(struct call *c)
{
    if (call_job(c, sizeof(struct sites_job), sites_run, sites_release) != NULL)
        call_run(c, SUBJECT_NODE, reply_sites);
}
