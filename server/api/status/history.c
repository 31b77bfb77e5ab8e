/* GET /history: what the node has done, for diagrams. */
#include "server/api/status/timeline.h"

#include <stddef.h>
#include <stdlib.h>

#include "base/clock.h"
#include "server/api/routes.h"
#include "server/http/json.h"
#include "server/http/reply.h"
#include "store/store.h"

struct history_job {
    struct http_job job;
    enum timeline_span span;
    struct timeline_point *points; /* owned */
    /* ---- */
    size_t len;
};

/* ---- on the loop --------------------------------------------------------*/

void timeline_look(struct daemon *daemon)
{
    struct timeline_point now = {0};
    struct store_stats store;
    struct peers_stats peers;
    struct quic_stats quic;

    store_get_stats(daemon->node->store, &store);
    node_p2p_get_stats(daemon->node, &quic);
    now.received = quic.bytes_rx;
    now.sent = quic.bytes_tx;
    now.stored =
        store.bytes_complete + store.bytes_partial + store.bytes_contents;
    if (daemon->node->peers != NULL) {
        peers_get_stats(daemon->node->peers, &peers);
        now.peers = peers.core.peers[PEER_CONNECTED];
    }
    timeline_note(daemon->timeline, clock_wall_ms(), &now);
}

static void history_run(void *arg)
{
    struct history_job *job = arg;

    job->len = timeline_list(job->job.daemon->timeline, job->span,
                             clock_wall_ms(), job->points);
    job_finish(&job->job, ERR_OK);
}

static void history_release(void *arg)
{
    free(((struct history_job *)arg)->points);
}

/* ---- http ---------------------------------------------------------------*/

/* One number of each period; null for periods without any. */
static json_t *series(const struct history_job *job, size_t offset)
{
    json_t *out = json_array();
    uint64_t number = job->len > 0 ? job->points[0].number : 0;

    for (size_t i = 0; i < job->len; i++, number++) {
        const char *p = (const char *)&job->points[i];

        for (; number < job->points[i].number; number++)
            out = json_push(out, json_null());
        out = json_push(out, json_u64(*(const uint64_t *)(p + offset)));
    }
    return out;
}

#define SERIES(job, member) series(job, offsetof(struct timeline_point, member))

static void history_answered(struct call *c)
{
    const struct history_job *job = c->job;
    uint64_t step_s = timeline_period_s(job->span);
    uint64_t from_s = job->len > 0 ? job->points[0].number * step_s : 0;

    reply_json(c, 200,
               json_pack("{s:s, s:o, s:o, s:o, s:o, s:o, s:o}", "span",
                         timeline_span_name(job->span), "from",
                         json_time(from_s * 1000), "step_s", json_u64(step_s),
                         "in", SERIES(job, received), "out", SERIES(job, sent),
                         "stored", SERIES(job, stored), "peers",
                         SERIES(job, peers)));
}

void handle_history(struct call *c)
{
    struct history_job *job =
        call_job(c, sizeof *job, history_run, history_release);
    const char *words[TIMELINE_SPANS];
    int span;

    if (job == NULL)
        return;
    for (int s = 0; s < TIMELINE_SPANS; s++)
        words[s] = timeline_span_name((enum timeline_span)s);
    if (!read_enum(c, "span", words, TIMELINE_SPANS, &span))
        return;
    job->span = (enum timeline_span)span;
    job->points = calloc(TIMELINE_POINTS_MAX, sizeof *job->points);
    if (job->points == NULL)
        reply_err(c, ERR_NOMEM, SUBJECT_NODE, NULL);
    else
        call_run(c, SUBJECT_NODE, history_answered);
}
