/* Uploads from this node to peers: GET /transfers?direction=upload. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "blobs/traffic.h"
#include "server/api/files/files.h"
#include "server/api/network/transfers.h"
#include "server/api/status/events.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "transfers/transfers.h"

/* List uploads, newest first. */
struct upload_list_job {
    struct http_job job;
    uint64_t before; /* older than this id; 0: from the newest */
    size_t limit;
    /* ---- */
    struct upload_info *items;
    size_t len;
    bool more;
};

/* ---- on the loop --------------------------------------------------------*/

static void uploads_run(void *arg)
{
    struct upload_list_job *list = arg;

    list->items = calloc(list->limit + 1, sizeof *list->items);
    if (list->items == NULL) {
        job_finish(&list->job, ERR_NOMEM);
        return;
    }
    list->len = uploads_list(transfers_uploads(list->job.node->transfers),
                             list->before, list->items, list->limit + 1);
    list->more = list->len > list->limit;
    list->len -= list->more;
    job_finish(&list->job, ERR_OK);
}

static void uploads_release(void *arg)
{
    struct upload_list_job *list = arg;

    free(list->items);
}

/* ---- http ---------------------------------------------------------------*/

/* reply_transfer_page() sets the name. */
static json_t *json_upload(const struct upload_info *u, const char *boot)
{
    return json_pack("{s:o, s:s, s:o, s:o, s:o, s:s, s:o, s:o, s:o, s:o}", "id",
                     json_sprintf("%s-%" PRIu64, boot, u->id), "direction",
                     "upload", "hash", json_hash(&u->hash), "name", json_null(),
                     "peer", json_node_id(&u->peer), "state",
                     u->is_running ? "running" : "completed", "bytes",
                     json_u64(u->bytes), "rate_bps", json_u64(u->rate_bps),
                     "started", json_time(u->started_ms), "ended",
                     json_time(u->ended_ms));
}

static void uploads_answered(struct call *c)
{
    const struct upload_list_job *list = c->job;
    json_t *items = json_array();
    char next[40];

    for (size_t i = 0; i < list->len; i++)
        items = json_push(items, json_upload(&list->items[i], c->daemon->boot));
    if (list->more)
        snprintf(next, sizeof next, "%s-%" PRIu64, c->daemon->boot,
                 list->items[list->len - 1].id);
    reply_transfer_page(c, items, list->more ? next : NULL);
}

static bool read_upload_cursor(struct call *c, struct upload_list_job *list)
{
    const char *text = uri_param(&c->uri, "cursor");
    struct event_since at;

    if (text == NULL)
        return true;
    if (!event_since_parse(text, c->daemon->boot, &at) || at.is_foreign ||
        at.number == 0) {
        reply_bad_cursor(c);
        return false;
    }
    list->before = at.number;
    return true;
}

void handle_uploads(struct call *c)
{
    struct upload_list_job *list =
        call_job(c, sizeof *list, uploads_run, uploads_release);

    if (list != NULL && read_limit(c, &list->limit) &&
        read_upload_cursor(c, list))
        call_run(c, SUBJECT_TRANSFER, uploads_answered);
}
