/* GET /cluster/sites. */
#include "server/api/routes.h"
#include "server/findings/findings.h"
#include "server/http/items.h"
#include "server/http/json.h"

static void sites_run(void *arg)
{
    struct json_job *j = arg;

    j->json = sites_describe(j->job.daemon);
    job_finish(&j->job, j->json != NULL ? ERR_OK : ERR_NOMEM);
}

static void reply_sites(struct call *c)
{
    reply_items(c, json_incref(((struct json_job *)c->job)->json), "name");
}

void handle_sites(struct call *c)
{
    json_job_run(c, sites_run, reply_sites);
}
