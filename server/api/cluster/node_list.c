/* GET /nodes. */
#include <stdlib.h>

#include "server/api/routes.h"
#include "server/findings/member_status.h"
#include "server/forward/forward.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"

static void list_run(void *arg)
{
    struct json_job *list = arg;
    struct member_report *all = NULL;
    size_t len = 0;
    enum err e = member_describe_all(list->job.daemon, &all, &len);

    list->json = json_array();
    for (size_t i = 0; i < len; i++)
        list->json = json_push(list->json,
                               json_member_report(list->job.daemon, &all[i]));
    free(all);
    job_finish(&list->job, e);
}

static void list_reply(struct call *c)
{
    struct json_job *list = c->job;

    reply_items(c, json_incref(list->json), "-self id");
}

void handle_node_list(struct call *c)
{
    json_job_run(c, list_run, list_reply);
}
