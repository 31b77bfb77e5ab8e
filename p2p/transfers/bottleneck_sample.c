/* Finds what a transfer waits for at one moment.
 *
 * This node sees its own limits and its own disk. A slow source looks the same here
 * whatever the cause, so the source is asked (blobs/send_status.h). A source that cannot
 * be asked, such as stock iroh, yields no verdict. */
#include <stdio.h>

#include "base/clock.h"
#include "blobs/blobs_limits.h"
#include "blobs/getter.h"
#include "quic/conn.h"
#include "transfers/bottleneck.h"
#include "transfers/fetch.h"
#include "transfers/transfer_int.h"

/* A transfer that ends within this time sends no Status request. */
#define QUERY_EVERY_TICKS (1000 / PROGRESS_TICK_MS)
#define SILENT_MS 3000 /* a live source answers probes sooner */
/* A relay with a speed limit forwards in bursts, with pauses of many seconds. A Status
 * response waits behind the content. */
#define RELAY_SILENT_MS 15000
#define STATUS_VALID_MS RELAY_SILENT_MS

/* ---- this node ----------------------------------------------------------*/

/* A limit takes precedence, since the bytes that it releases keep the disk busy too. */
static bool sample_requests(const struct transfer *t, struct bottleneck *out)
{
    for (size_t i = 0; i < t->sources.len; i++) {
        LIST_FOREACH (it, tmp, &t->sources.at[i]->requests) {
            const struct getter *g =
                LIST_ENTRY(it, struct fetch_request, source_node)->getter;

            if (getter_find_limit(g, &out->limit)) {
                out->kind = BOTTLENECK_DOWNLOAD_LIMIT;
                return true;
            }
            if (getter_awaits_store(g))
                out->kind = BOTTLENECK_DISK;
        }
    }
    return out->kind != BOTTLENECK_NONE;
}

static void sample_import(const struct transfer *t, struct bottleneck *out)
{
    /* A server that has sent nothing in this attempt may still be unreachable. */
    if (t->verdict.current.kind == BOTTLENECK_NO_SOURCE &&
        t->fetched == t->fetched_before &&
        t->import->phase <= IMPORT_DOWNLOADING &&
        t->import->phase != IMPORT_WAITING)
        out->kind = BOTTLENECK_NO_SOURCE;
    if (out->kind != BOTTLENECK_NONE || t->import->phase != IMPORT_DOWNLOADING)
        return;
    out->limit = t->import_wait.limit;
    if (out->limit.bytes_per_s != 0)
        out->kind = BOTTLENECK_DOWNLOAD_LIMIT;
    else if (t->import_wait.is_writing)
        out->kind = BOTTLENECK_DISK;
    else if (t->import_wait.is_receiving)
        out->kind = BOTTLENECK_ORIGIN;
}

/* ---- the sources --------------------------------------------------------*/

static bool is_connected(const struct source *s)
{
    return s->conn != NULL && conn_is_open(s->conn) &&
           s->info.state != SOURCE_FAILED;
}

static bool is_relayed(const struct source *s)
{
    struct addr remote;

    conn_remote(s->conn, &remote);
    return quic_detour_kind(&remote) == QUIC_BY_NODES;
}

static bool is_sending(const struct source *s)
{
    return s->asked > 0 && is_connected(s) &&
           clock_mono_ms() < conn_heard_ms(s->conn) +
                                 (is_relayed(s) ? RELAY_SILENT_MS : SILENT_MS);
}

/* The source that delivers most. The one in the verdict is preferred, so that equal
 * sources do not take turns. NULL: no source is sending. */
static struct source *find_main_source(const struct transfer *t)
{
    const struct node_id *named = &t->verdict.current.peer.id;
    struct source *best = NULL;
    uint64_t best_weight = 0;

    for (size_t i = 0; i < t->sources.len; i++) {
        struct source *s = t->sources.at[i];
        uint64_t weight =
            (s->recent_bytes + 1) * (node_id_equal(&s->node.id, named) ? 2 : 1);

        if (is_sending(s) && weight > best_weight) {
            best = s;
            best_weight = weight;
        }
    }
    return best;
}

static size_t count_others(const struct transfer *t, const struct node_id *id)
{
    size_t n = 0;

    for (size_t i = 0; i < t->sources.len; i++) {
        const struct source *s = t->sources.at[i];

        n += is_sending(s) && !s->is_second && !node_id_equal(&s->node.id, id);
    }
    return n;
}

static void name_node(const struct transfers *ts, const struct node_id *id,
                      struct bottleneck_node *out)
{
    const struct transfers_peers *p = &ts->peers;

    out->is_known = true;
    out->id = *id;
    if (p->label != NULL)
        snprintf(out->name, sizeof out->name, "%s", p->label(id, p->arg));
}

/* The source cannot tell a full link from a receiver whose CPU drops or delays packets.
 * Within one machine there is no link at all. */
static void sample_path(const struct transfers *ts, const struct source *s,
                        struct bottleneck *out)
{
    const struct transfers_peers *p = &ts->peers;
    struct conn_stats st;
    struct node_id relay;
    struct addr remote;

    conn_get_stats(s->conn, &st);
    conn_remote(s->conn, &remote);
    if (ts->cpu.is_bound || st.is_cpu_bound ||
        (addr_is_loopback(&remote) && st.rtt_min_ns < CLOCK_NS_PER_MS))
        return;
    out->kind = is_relayed(s) ? BOTTLENECK_RELAY : BOTTLENECK_LINK;
    out->rtt_ns = st.rtt_min_ns;
    out->loss_ppm = s->status.latest.loss_ppm;
    if (p->relay != NULL && p->relay(&remote, &relay, p->arg))
        name_node(ts, &relay, &out->relay);
}

static void sample_source(const struct transfer *t, const struct source *s,
                          struct bottleneck *out)
{
    const struct send_status *status = &s->status.latest;

    if (s->status.latest_ms == 0 ||
        clock_mono_ms() - s->status.latest_ms > STATUS_VALID_MS)
        return;
    name_node(t->transfers, &s->node.id, &out->peer);
    out->other_sources = count_others(t, &s->node.id);
    out->limit = status->limit;
    if (status->cause == SEND_LIMIT)
        out->kind = BOTTLENECK_UPLOAD_LIMIT;
    else if (status->cause == SEND_DISK)
        out->kind = BOTTLENECK_PEER_DISK;
    else if (status->cause == SEND_QUEUE)
        out->kind = BOTTLENECK_PEER_QUEUE;
    else if (status->cause == SEND_LINK)
        sample_path(t->transfers, s, out);
}

/* No source is sending. A connected source that gets no request lacks the missing parts
 * of a plain blob; with a base or with children, this node may be busy instead. */
static enum bottleneck_kind explain_silence(const struct transfer *t)
{
    if (t->base_copy != NULL && t->is_root_got)
        return BOTTLENECK_DISK;
    if (t->blob_fetch == NULL && t->seq_fetch == NULL)
        return BOTTLENECK_NONE;
    if (t->size_known && t->shown == t->size)
        return BOTTLENECK_DISK;
    for (size_t i = 0; i < t->sources.len; i++)
        if (is_connected(t->sources.at[i]) && t->sources.at[i]->asked == 0 &&
            (t->base_copy != NULL || t->seq_fetch != NULL))
            return BOTTLENECK_NONE;
    return BOTTLENECK_NO_SOURCE;
}

static void sample_fetch(struct transfer *t, struct bottleneck *out)
{
    struct source *s = find_main_source(t);
    bool is_due = ++t->ticks % QUERY_EVERY_TICKS == 0;

    if (sample_requests(t, out))
        return;
    if (s == NULL) {
        out->kind = explain_silence(t);
        return;
    }
    for (size_t i = 0; is_due && i < t->sources.len; i++)
        if (is_sending(t->sources.at[i]))
            status_query_send(&t->sources.at[i]->status,
                              t->sources.at[i]->conn);
    sample_source(t, s, out);
}

/* ---- the transfer -------------------------------------------------------*/

bool transfer_sample_bottleneck(struct transfer *t)
{
    struct bottleneck sample = {0};

    if (transfer_lacks_hash(t))
        sample_import(t, &sample);
    else
        sample_fetch(t, &sample);
    if (sample.kind == BOTTLENECK_NONE)
        sample = (struct bottleneck){0};
    return bottleneck_vote(&t->verdict, &sample);
}

void transfer_get_bottleneck(const struct transfer *t, struct bottleneck *out)
{
    const struct transfers *ts = t->transfers;

    *out = (struct bottleneck){0};
    if (list_is_linked(&t->turn.node) && ts->active_len >= ts->cfg.max_active)
        out->kind = BOTTLENECK_QUEUE;
    else if (t->state == TRANSFER_RUNNING || t->state == TRANSFER_QUEUED)
        *out = t->verdict.current;
}
