/* GET /findings. */
#include "server/findings/findings.h"

#include "base/clock.h"
#include "server/api/routes.h"
#include "server/daemon.h"
#include "server/findings/order.h"
#include "server/findings/verdict.h"
#include "server/http/items.h"
#include "server/http/json.h"
#include "server/http/reply.h"

#define TIMEOUT_MS 5000

/* Returns why the absence of problems does not prove health, or NULL. */
static const char *find_doubt(const struct findings *f)
{
    uint64_t awaited =
        f->counts[FINDING_KEYS_STARTING] + f->counts[FINDING_MEMBERS_ABSENT];

    if (f->stats.job.has_expired)
        return "a check has not finished in time";
    if (f->is_starting && (awaited > 0 || f->reaches_no_full_member))
        return "the node has just started, and is still contacting the members";
    return NULL;
}

/* A draining member that does not respond must not hide the other findings. */
static void reply_findings(struct call *c)
{
    struct findings *f = c->job;
    const struct http_job *job = &f->stats.job;
    json_t *ranked;

    if (job->has_expired && f->items == NULL) {
        f->items = json_array();
        findings_add(f, FINDING_NODE_STALLED, NULL,
                     "the event loop is not responding");
    }
    if (job->err != ERR_OK && !job->has_expired) {
        reply_err(c, job->err, SUBJECT_NODE, &job->em);
        return;
    }
    ranked = findings_rank(f->items);
    reply_items_object(
        c,
        json_pack("{s:o, s:o, s:b, s:o}", "items", ranked, "omitted",
                  json_u64(f->omitted), "complete", !job->has_expired,
                  "verdict", verdict_make(ranked, f->vanished, find_doubt(f))),
        ITEMS_BY_POSITION);
}

static void start_findings(void *arg)
{
    findings_refresh(arg, findings_run);
}

void handle_findings(struct call *c)
{
    struct moment client = {0};
    bool lists_passed = false;
    struct findings *f;

    if (!read_flag(c, "passed", &lists_passed) ||
        !read_moment(c, "time", &client) ||
        (f = call_job(c, sizeof *f, start_findings, findings_release)) == NULL)
        return;
    f->depth = FINDINGS_ALL;
    f->lists_passed = lists_passed;
    f->has_client_clock = uri_param(&c->uri, "time") != NULL;
    if (f->has_client_clock)
        f->clock_lead_ms =
            (int64_t)clock_wall_ms() - (int64_t)moment_ms(client);
    f->stats.job.timeout_ms = TIMEOUT_MS;
    f->stats.job.has_expired = daemon_is_stalled(c->daemon);
    if (f->stats.job.has_expired)
        reply_findings(c);
    else
        call_run_any(c, reply_findings);
}
