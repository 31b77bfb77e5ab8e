/* The parameter `wait` of transfers and imports: the response is sent when the transfer has ended,
 * and its status tells the outcome. The transfer does not depend on the waiting client. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "server/api/auth/login.h"
#include "server/api/long_poll.h"
#include "server/api/network/transfers.h"
#include "server/api/share.h"
#include "server/daemon.h"
#include "server/http/json.h"
#include "server/http/reply.h"

struct transfer_wait_job {
    struct http_job job;
    struct long_poll poll;
    uint64_t id;
    /* ---- */
    enum err err; /* of the latest look-up */
    enum transfer_state state;
    bool is_denied;    /* a peer has refused the transfer */
    bool is_unoffered; /* no peer has offered the blob */
    json_t *transfer;
    char etag[ETAG_MAX];
};

/* ---- on the loop --------------------------------------------------------*/

static void look_up(struct transfer_wait_job *w, bool describes)
{
    struct transfer_info *info = malloc(sizeof *info);

    w->err = info != NULL ? transfer_get(w->job.node->transfers, w->id, info)
                          : ERR_NOMEM;
    if (w->err == ERR_OK) {
        w->state = info->state;
        w->is_denied = info->state == TRANSFER_FAILED &&
                       info->err == ERR_REFUSED && info->import == NULL;
        w->is_unoffered = info->state == TRANSFER_FAILED &&
                          info->err == ERR_NOT_FOUND && info->import == NULL;
    }
    if (w->err == ERR_OK && describes) {
        w->transfer = json_transfer(info, daemon_transfer_tag(w->job.daemon));
        transfer_etag(info, w->etag);
    }
    free(info);
}

static bool has_ended(struct long_poll *p)
{
    struct transfer_wait_job *w = LIST_ENTRY(p, struct transfer_wait_job, poll);

    look_up(w, false);
    return w->err != ERR_OK || w->state >= TRANSFER_COMPLETED;
}

static void describe(struct long_poll *p)
{
    look_up(LIST_ENTRY(p, struct transfer_wait_job, poll), true);
}

static void wait_run(void *arg)
{
    struct transfer_wait_job *w = arg;

    w->poll.source = LONG_POLL_TRANSFERS;
    w->poll.is_ready = has_ended;
    w->poll.detach = describe;
    if (long_poll_start(&w->poll, &w->job) && has_ended(&w->poll))
        long_poll_end(&w->poll, ERR_OK);
}

static void wait_release(void *arg)
{
    json_decref(((struct transfer_wait_job *)arg)->transfer);
}

/* ---- http ---------------------------------------------------------------*/

static void add_location(struct call *c, uint64_t id)
{
    char location[96];

    snprintf(location, sizeof location, "/api/v1/transfers/%s-%" PRIu64,
             daemon_transfer_tag(c->daemon), id);
    reply_header(c, "Location", location);
}

static void reply_unsuccessful(struct call *c,
                               const struct transfer_wait_job *w)
{
    const char *id = json_string_value(json_object_get(w->transfer, "id"));
    const char *error = json_string_value(
        json_object_get(json_object_get(w->transfer, "error"), "detail"));
    json_t *more = json_pack("{s:O}", "transfer", w->transfer);

    /* The audit log has the start of the transfer, and gets the refusal too. */
    if (w->is_denied)
        c->is_audited = false;
    if (w->is_unoffered)
        more = json_put(more, "hint", json_string(SHARE_HINT_NOT_OFFERED));
    if (w->state == TRANSFER_FAILED)
        reply_problem_with(
            c, w->is_denied ? PROBLEM_PEER_DENIED : PROBLEM_TRANSFER_FAILED,
            more, "The transfer %s failed: %s", id,
            error != NULL ? error : "the cause is unknown");
    else if (w->state == TRANSFER_CANCELLED)
        reply_problem_with(c, PROBLEM_TRANSFER_CANCELLED, more,
                           "The transfer %s was cancelled.", id);
    else
        reply_problem_with(c, long_poll_problem(c), more,
                           "The transfer %s is still %s.", id,
                           transfer_state_name(w->state));
}

static void reply_outcome(struct call *c)
{
    const struct transfer_wait_job *w = c->job;

    if (w->transfer == NULL) {
        reply_err(c, w->err != ERR_OK ? w->err : ERR_NOMEM, SUBJECT_TRANSFER,
                  NULL);
        return;
    }
    if (w->state == TRANSFER_COMPLETED) {
        reply_json(c, 200, json_incref(w->transfer));
        reply_etag(c, w->etag, ETAG_PARTIAL);
    } else {
        reply_unsuccessful(c, w);
    }
    add_location(c, w->id);
}

bool transfer_wait(struct call *c, uint64_t id)
{
    struct transfer_wait_job *w;

    if (!long_poll_is_requested(c))
        return false;
    w = call_job(c, sizeof *w, wait_run, wait_release);
    if (w == NULL || !long_poll_prepare(&w->poll, c))
        return true;
    w->id = id;
    call_run(c, SUBJECT_TRANSFER, reply_outcome);
    return true;
}

void reply_transfer_started(struct call *c, uint64_t id, json_t *transfer)
{
    reply_json(c, 202, transfer);
    add_location(c, id);
    if (!long_poll_is_requested(c))
        return;
    /* The audit log records the start now, whatever ends the wait. */
    call_audit(c);
    reply_discard(c);
    (void)transfer_wait(c, id);
}
