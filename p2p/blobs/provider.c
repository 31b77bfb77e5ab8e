#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/loop.h"
#include "blobs/answer.h"
#include "blobs/blob_wire.h"
#include "blobs/blobs_limits.h"
#include "blobs/provider.h"
#include "blobs/rations.h"
#include "blobs/sender.h"
#include "crypto/tree.h"
#include "quic/conn.h"
#include "quic/contention.h"
#include "quic/stream.h"
#include "store/store.h"

#define CONTENDED_REPORT_MS 400 /* between two reports to observers */

/* ---- places -------------------------------------------------------------*/

static void give_place(struct provider *p, struct answer *a)
{
    a->has_place = true;
    p->serving++;
    a->conn->peer->serving++;
    p->cfg.stats->serving = p->serving;
    answer_run(a);
}

static bool has_room(const struct provider *p, const struct answer *a)
{
    return p->serving < p->cfg.max_serving &&
           a->conn->peer->serving < p->cfg.max_serving_per_peer;
}

/* Observers cost little and stay long: they have limits of their own and never
 * wait. */
static void enter_observer(struct provider *p, struct answer *a)
{
    if (p->observing == OBSERVERS_MAX ||
        a->conn->peer->observing == OBSERVERS_MAX_PER_PEER) {
        p->cfg.stats->requests_limited++;
        answer_refuse(a, ANSWER_LIMIT);
        return;
    }
    a->is_observer = true;
    p->observing++;
    a->conn->peer->observing++;
    answer_run(a);
}

void provider_enter(struct provider *p, struct answer *a)
{
    if (a->request.kind == REQUEST_OBSERVE) {
        enter_observer(p, a);
    } else if (a->request.kind == REQUEST_DEMAND) {
        a->state = ANSWER_RUNNING;
        rations_enter(p, a);
    } else if (has_room(p, a)) {
        give_place(p, a);
    } else if (p->waiting_len < ANSWERS_MAX_WAITING) {
        a->state = ANSWER_WAITING;
        list_remove(&a->node);
        list_push_back(&p->waiting, &a->node);
        p->waiting_len++;
    } else {
        p->cfg.stats->requests_limited++;
        answer_refuse(a, ANSWER_LIMIT);
    }
}

static void stop_waiting(struct provider *p, struct answer *a)
{
    list_remove(&a->node);
    list_push_back(&p->answers, &a->node);
    p->waiting_len--;
}

/* In order, without those whose peer has all its places. */
static void run_waiting(struct defer *d)
{
    struct provider *p = LIST_ENTRY(d, struct provider, next);

    LIST_FOREACH (it, tmp, &p->waiting) {
        struct answer *a = LIST_ENTRY(it, struct answer, node);

        if (p->serving >= p->cfg.max_serving)
            return;
        if (!has_room(p, a))
            continue;
        stop_waiting(p, a);
        give_place(p, a);
    }
}

void provider_free_place(struct provider *p, struct answer *a)
{
    if (!a->has_place)
        return;
    a->has_place = false;
    p->serving--;
    a->conn->peer->serving--;
    p->cfg.stats->serving = p->serving;
    if (p->waiting_len > 0)
        loop_defer(p->cfg.loop, &p->next);
}

void provider_leave(struct provider *p, struct answer *a)
{
    /* It ended while it waited. */
    if (a->state == ANSWER_WAITING) {
        stop_waiting(p, a);
        return;
    }
    list_remove(&a->node);
    if (a->is_observer) {
        p->observing--;
        a->conn->peer->observing--;
    }
    provider_free_place(p, a);
}

void provider_watch(struct provider *p, struct answer *a)
{
    list_push_back(&p->answers, &a->node);
    if (!timer_is_active(p->tick))
        timer_start_repeat(p->tick, OBSERVE_TICK_MS);
}

void provider_check_access(struct provider *p)
{
    LIST_FOREACH (it, tmp, &p->waiting)
        answer_check_access(LIST_ENTRY(it, struct answer, node));
    LIST_FOREACH (it, tmp, &p->answers)
        answer_check_access(LIST_ENTRY(it, struct answer, node));
}

void provider_report(struct provider *p, const struct hash *h)
{
    LIST_FOREACH (it, tmp, &p->answers) {
        struct answer *a = LIST_ENTRY(it, struct answer, node);

        if (a->observer != NULL && hash_equal(&a->request.hash, h))
            observer_tick(a->observer);
    }
}

static void sample_meters(struct provider *p)
{
    struct provider_conn *pc;
    size_t at = 0;

    cpu_meter_sample(&p->cpu);
    LIST_FOREACH (it, tmp, &p->answers)
        answer_note_state(LIST_ENTRY(it, struct answer, node));
    LIST_FOREACH (it, tmp, &p->waiting)
        answer_note_state(LIST_ENTRY(it, struct answer, node));
    while ((pc = map_next(&p->conns, &at, NULL)) != NULL)
        send_meter_sample(&pc->meter, pc->conn, p->cpu.is_bound);
}

/* Each report costs a packet and its acknowledgement, and causes a small request. */
static bool are_reports_due(struct provider *p, uint64_t now_ms)
{
    if (p->observing > 0 && thread_is_contended(now_ms) &&
        now_ms < p->reported_ms + CONTENDED_REPORT_MS)
        return false;
    p->reported_ms = now_ms;
    return true;
}

static void on_tick(struct timer *t, void *arg)
{
    struct provider *p = arg;
    uint64_t now_ms = loop_now_ms(p->cfg.loop);
    bool is_idle = list_is_empty(&p->answers) && list_is_empty(&p->waiting);
    bool reports = are_reports_due(p, now_ms);

    /* Compressors are freed soon after their last use, even if observers remain. A
     * worker can still hold one for a response that has ended. */
    if (is_idle || now_ms >= p->trim_ms) {
        compressors_trim(&p->compressors);
        p->trim_ms = now_ms + COMPRESSORS_TRIM_MS;
    }
    if (is_idle && p->compressors.jobs == 0)
        timer_stop(t);
    sample_meters(p);
    LIST_FOREACH (it, tmp, &p->answers) {
        struct answer *a = LIST_ENTRY(it, struct answer, node);

        if (reports || a->observer == NULL)
            answer_tick(a, now_ms);
    }
}

/* ---- connections --------------------------------------------------------*/

static struct provider_peer *peer_get(struct provider *p,
                                      const struct node_id *id)
{
    struct provider_peer *peer = map_get(&p->peers, id);

    if (peer != NULL)
        return peer;
    peer = calloc(1, sizeof *peer);
    if (peer == NULL)
        return NULL;
    peer->id = *id;
    if (map_set(&p->peers, id, peer) != ERR_OK) {
        free(peer);
        return NULL;
    }
    return peer;
}

static void peer_put(struct provider *p, struct provider_peer *peer)
{
    if (peer == NULL || peer->conns > 0)
        return;
    assert(peer->serving == 0 && peer->observing == 0);
    map_remove(&p->peers, &peer->id);
    free(peer);
}

static void on_stream(struct conn *c, struct stream *s, void *arg)
{
    struct provider_conn *pc = arg;

    if (answer_new(pc->provider, pc, s) != ERR_OK)
        stream_reset(s, ANSWER_LIMIT);
}

static void on_conn_closed(struct conn *c, const struct conn_end *end,
                           void *arg)
{
    struct provider_conn *pc = arg;
    struct provider *p = pc->provider;

    map_remove(&p->conns, &pc->conn);
    pc->peer->conns--;
    peer_put(p, pc->peer);
    free(pc);
}

static const struct conn_ops provider_conn_ops = {
    .stream = on_stream,
    .closed = on_conn_closed,
};

static void set_name(struct provider_conn *pc)
{
    char id[NODE_ID_SHORT_SIZE];
    char at[ADDR_TEXT_SIZE];
    struct addr remote;

    conn_remote(pc->conn, &remote);
    node_id_short(conn_peer(pc->conn), id);
    addr_format(&remote, at);
    snprintf(pc->name, sizeof pc->name, "%s at %s", id, at);
}

static enum err add_conn(struct provider *p, struct conn *c)
{
    struct provider_conn *pc = calloc(1, sizeof *pc);
    enum err e = ERR_NOMEM;

    if (pc == NULL)
        return ERR_NOMEM;
    pc->provider = p;
    pc->conn = c;
    compression_init(&pc->compression);
    pc->peer = peer_get(p, conn_peer(c));
    if (pc->peer != NULL)
        e = map_set(&p->conns, &c, pc);
    if (e != ERR_OK) {
        peer_put(p, pc->peer);
        free(pc);
        return e;
    }
    pc->peer->conns++;
    set_name(pc);
    conn_set_ops(c, &provider_conn_ops, pc);
    return ERR_OK;
}

void provider_serve(struct provider *p, struct conn *c)
{
    if (!conn_is_open(c) || map_get(&p->conns, &c) != NULL)
        return;
    if (add_conn(p, c) != ERR_OK)
        log_error(LOG_BLOBS, "serve a connection: %s", err_text(ERR_NOMEM));
}

/* ---- life ---------------------------------------------------------------*/

enum err provider_new(const struct provider_config *cfg, struct provider **out)
{
    struct provider *p = calloc(1, sizeof *p);
    enum err e;

    if (p == NULL)
        return ERR_NOMEM;
    p->cfg = *cfg;
    p->next.fn = run_waiting;
    map_init(&p->conns, sizeof(struct conn *), SIZE_MAX);
    map_init(&p->peers, NODE_ID_LEN, SIZE_MAX);
    list_init(&p->answers);
    list_init(&p->waiting);
    list_init(&p->rations);
    compressors_init(&p->compressors);
    e = timer_new(cfg->loop, on_tick, p, &p->tick);
    if (e != ERR_OK) {
        provider_free(p);
        return e;
    }
    *out = p;
    return ERR_OK;
}

void provider_set_limits(struct provider *p, size_t max_serving,
                         size_t max_serving_per_peer)
{
    p->cfg.max_serving = max_serving;
    p->cfg.max_serving_per_peer = max_serving_per_peer;
}

void provider_set_compression(struct provider *p, enum compression_mode mode)
{
    p->cfg.compression = mode;
}

void provider_free(struct provider *p)
{
    if (p == NULL)
        return;
    assert(p->conns.len == 0 && p->peers.len == 0);
    assert(p->serving == 0 && p->observing == 0 && p->waiting_len == 0);
    assert(p->request_bytes == 0);
    rations_clear(p);
    loop_defer_cancel(&p->next);
    timer_free(p->tick);
    compressors_clear(&p->compressors);
    map_clear(&p->conns);
    map_clear(&p->peers);
    free(p);
}
