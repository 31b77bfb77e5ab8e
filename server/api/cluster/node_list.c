/* GET /nodes. */
#include <stdlib.h>

#include "server/api/routes.h"
#include "server/findings/member_status.h"
#include "server/forward/forward.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"

struct node_list_job {
    struct http_job job;
    /* ---- */
    json_t *items;
};

static void list_run(void *arg)
{
    struct node_list_job *list = arg;
    struct member_report *all = NULL;
    size_t len = 0;
    enum err e = member_describe_all(list->job.daemon, &all, &len);

    list->items = json_array();
    for (size_t i = 0; i < len; i++)
        list->items =
            json_push(list->items, json_member_report(list->job.node, &all[i]));
    free(all);
    job_finish(&list->job, e);
}

static void list_release(void *arg)
{
    json_decref(((struct node_list_job *)arg)->items);
}

static void list_reply(struct call *c)
{
    struct node_list_job *list = c->job;

    reply_items(c, json_incref(list->items), "-self id");
}

void handle_node_list(struct call *c)
{
    if (call_job(c, sizeof(struct node_list_job), list_run, list_release) !=
        NULL)
        call_run(c, SUBJECT_NODE, list_reply);
}
