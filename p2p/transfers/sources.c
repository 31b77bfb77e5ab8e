/* The sources of a transfer: their list, error texts, connections, and what
 * they hold. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/minmax.h"
#include "blobs/blob_wire.h"
#include "blobs/blobs_limits.h"
#include "blobs/getter.h"
#include "blobs/observe.h"
#include "blobs/provider.h"
#include "crypto/hash.h"
#include "crypto/tree.h"
#include "quic/conn.h"
#include "quic/endpoint.h"
#include "transfers/fetch.h"
#include "transfers/sources.h"
#include "transfers/transfer_int.h"

/* ---- the list -----------------------------------------------------------*/

enum err sources_add(struct sources *all, const struct node_addr *node)
{
    struct source *s;

    if (all->len == TRANSFER_MAX_SOURCES)
        return ERR_LIMIT;
    s = calloc(1, sizeof *s);
    if (s == NULL)
        return ERR_NOMEM;
    s->node = *node;
    list_init(&s->requests);
    s->info.peer = node->id;
    all->at[all->len++] = s;
    return ERR_OK;
}

/* A name that does not fit is left out, because a cut could split a character. */
enum err sources_add_named(struct sources *all, const struct transfers_peers *p,
                           const struct node_addr *node)
{
    const char *name = p->label != NULL ? p->label(&node->id, p->arg) : "";
    enum err e = sources_add(all, node);

    if (e == ERR_OK && strlen(name) < sizeof all->at[0]->name)
        memcpy(all->at[all->len - 1]->name, name, strlen(name) + 1);
    return e;
}

size_t sources_count_outside(const struct sources *all)
{
    size_t n = 0;

    for (size_t i = 0; i < all->len; i++)
        n += all->at[i]->site == PEER_SITE_OTHER;
    return n;
}

bool sources_are_crowd(const struct sources *all)
{
    size_t n = 0;

    for (size_t i = 0; i < all->len; i++)
        n += all->at[i]->has_part;
    return n > 1;
}

size_t sources_find(const struct sources *all, const struct node_id *id)
{
    size_t i = 0;

    while (i < all->len && !node_id_equal(&all->at[i]->node.id, id))
        i++;
    return i;
}

void sources_drop_asked(struct sources *all)
{
    size_t kept = 0;

    for (size_t i = 0; i < all->len; i++)
        if (all->at[i]->is_asked_only || all->at[i]->is_second)
            free(all->at[i]);
        else
            all->at[kept++] = all->at[i];
    all->len = kept;
}

static bool is_second_to(const struct source *s, const struct node_id *id)
{
    return s->is_second && node_id_equal(&s->node.id, id);
}

static bool has_second(const struct sources *all, const struct node_id *id)
{
    for (size_t i = 0; i < all->len; i++)
        if (is_second_to(all->at[i], id))
            return true;
    return false;
}

void source_total(const struct sources *all, size_t i,
                  struct transfer_source *out)
{
    *out = all->at[i]->info;
    for (size_t k = 0; k < all->len; k++) {
        const struct source *second = all->at[k];

        if (!is_second_to(second, &all->at[i]->node.id))
            continue;
        out->bytes += second->info.bytes;
        out->sent_bytes += second->info.sent_bytes;
        out->wasted += second->info.wasted;
        out->rate_bps += second->info.rate_bps;
        if (second->info.state == SOURCE_ACTIVE)
            out->state = SOURCE_ACTIVE;
    }
}

void sources_clear(struct sources *all)
{
    for (size_t i = 0; i < all->len; i++) {
        source_clear(all->at[i]);
        free(all->at[i]);
    }
    all->len = 0;
}

void sources_describe_errors(const struct sources *all, enum err e,
                             struct errmsg *em)
{
    size_t n = 0;

    for (size_t i = 0; i < all->len; i++) {
        const char *text = all->at[i]->info.error;

        if (all->at[i]->is_second || text[0] == '\0' ||
            n >= sizeof em->text - 1)
            continue;
        n += (size_t)snprintf(em->text + n, sizeof em->text - n, "%s%s",
                              n > 0 ? "; " : "", text);
    }
    if (n == 0)
        err_set(em, "%s", err_text(e));
    /* A text that was cut must not end within a character of a name. */
    if (n >= sizeof em->text)
        for (n = sizeof em->text - 1; n > 0 && (em->text[n - 1] & 0x80); n--)
            em->text[n - 1] = '\0';
}

void source_sample(struct source *s)
{
    uint64_t *at = s->samples;
    uint64_t ms;

    if (s->samples_len == SOURCE_RATE_SAMPLES) {
        memmove(at, at + 1, sizeof *at * (SOURCE_RATE_SAMPLES - 1));
        s->samples_len--;
    }
    s->recent_bytes -= s->recent_bytes / 16;
    if (s->samples_len > 0)
        s->recent_bytes += s->info.sent_bytes - at[s->samples_len - 1];
    at[s->samples_len++] = s->info.sent_bytes;
    ms = (s->samples_len - 1) * PROGRESS_TICK_MS;
    if (ms > 0)
        s->info.rate_bps = (at[s->samples_len - 1] - at[0]) * 1000 / ms;
}

void source_stop_sampling(struct source *s)
{
    s->samples_len = 0;
    s->info.rate_bps = 0;
}

enum err source_dial(struct transfers *ts, const struct source *s,
                     const char *alpn, quic_dial_fn *done, void *arg,
                     struct dial **out)
{
    const struct transfers_peers *p = &ts->peers;
    struct node_addr node = s->node;

    if (ts->quic == NULL)
        return ERR_CLOSED;
    /* If two nodes have this id, only the one at the given addresses is meant, and an
     * existing connection may lead to the other. */
    if (s->is_second || (node.len > 0 && p->has_clones != NULL &&
                         p->has_clones(&node.id, p->arg)))
        return quic_dial_fresh(ts->quic, &node.id, node.addrs, node.len, alpn,
                               ts->cfg.connect_timeout_ms, done, arg, out);
    if (p->find != NULL)
        p->find(&node, p->arg);
    return quic_dial(ts->quic, &node.id, node.addrs, node.len, alpn,
                     ts->cfg.connect_timeout_ms, done, arg, out);
}

void source_clear(struct source *s)
{
    status_query_clear(&s->status);
    list_remove(&s->parallel);
    if (s->is_parallel && s->conn != NULL)
        conn_close(s->conn, 0, "");
    conn_unref(s->conn);
    s->conn = NULL;
}

/* ---- error texts --------------------------------------------------------*/

static void format_name(const struct source *s, char *out, size_t size)
{
    char id[NODE_ID_SHORT_SIZE];
    char at[ADDR_TEXT_SIZE] = "";
    struct addr remote;

    node_id_short(&s->node.id, id);
    if (s->conn != NULL) {
        conn_remote(s->conn, &remote);
        addr_format(&remote, at);
    } else if (s->node.len == 1) {
        addr_format(&s->node.addrs[0], at);
    }
    if (s->name[0] != '\0')
        snprintf(out, size, "%s (%s)", s->name, id);
    else
        snprintf(out, size, "%s%s%s", id, at[0] != '\0' ? " at " : "", at);
}

void source_fail(struct source *s, enum err e, const char *what)
{
    char who[128];

    format_name(s, who, sizeof who);
    s->info.state = SOURCE_FAILED;
    s->info.err = e;
    snprintf(s->info.error, sizeof s->info.error, "peer %s: %s", who, what);
}

static void describe_fault(const struct receiver_fault *f, char *out,
                           size_t size)
{
    switch (f->err) {
    case ERR_MISMATCH:
        snprintf(out, size,
                 f->is_parent
                     ? "sent a wrong hash, or a wrong size of %" PRIu64
                       " bytes, at group %" PRIu64 " (offset %" PRIu64 ")"
                     : "sent wrong bytes, claiming %" PRIu64
                       " bytes in total, in group %" PRIu64 " (offset %" PRIu64
                       ")",
                 f->size, f->offset / TREE_GROUP, f->offset);
        break;
    case ERR_TOO_LARGE:
        snprintf(out, size,
                 "claims a size of %" PRIu64 " bytes, above the limit",
                 f->size);
        break;
    default:
        snprintf(out, size,
                 "claims a size of %" PRIu64
                 " bytes, which contradicts the stored data",
                 f->size);
    }
}

static void describe_stop(const struct getter_end *end, char *out, size_t size)
{
    if (end->err == ERR_RESET)
        snprintf(out, size,
                 "reset its response (code %" PRIu64 ") after %" PRIu64
                 " bytes",
                 end->code, end->bytes);
    else if (end->err == ERR_CLOSED)
        snprintf(out, size, "connection lost after %" PRIu64 " bytes: %s",
                 end->bytes, err_text(end->conn_err));
    else
        snprintf(out, size, "stopped after %" PRIu64 " bytes", end->bytes);
}

static void describe_end(const struct getter_end *end, char *out, size_t size)
{
    switch (end->err) {
    case ERR_MISMATCH:
    case ERR_TOO_LARGE:
    case ERR_CONFLICT:
        describe_fault(&end->fault, out, size);
        break;
    case ERR_PROTO:
        snprintf(out, size,
                 "sent chunks that were not requested, or a malformed item");
        break;
    case ERR_NOT_FOUND:
        snprintf(out, size, "does not have it");
        break;
    case ERR_REFUSED:
        snprintf(out, size, "refused the request");
        break;
    case ERR_LIMIT:
        snprintf(out, size, "is too busy to respond");
        break;
    default:
        describe_stop(end, out, size);
    }
}

void source_fail_answer(struct source *s, const struct getter_end *end,
                        const struct hash *part)
{
    char what[160];
    char both[200];
    char h[HASH_SHORT_SIZE];

    describe_end(end, what, sizeof what);
    if (part != NULL) {
        hash_format_short(part, h);
        snprintf(both, sizeof both, "%s (child %s)", what, h);
    }
    source_fail(s, end->err, part != NULL ? both : what);
}

void source_mark(struct source *s, uint64_t now_ms)
{
    s->marked_ms = now_ms;
}

/* Packets soon after the last byte may have been on their way when the peer
 * died. A peer that lives answers probes until now. */
bool source_has_moved(const struct source *s)
{
    uint64_t silent_ms = clock_mono_ms() - s->marked_ms;

    return s->conn != NULL &&
           conn_heard_ms(s->conn) > s->marked_ms + silent_ms / 2;
}

/* ---- what sources hold --------------------------------------------------*/

/* Each connected source has a watch, from the time on when it is worth it: the
 * blob is large, or a source does not hold all of it. */
static void stop_watch(struct fetch *f, size_t source)
{
    struct fetch_watch *fw = &f->watch[source];

    holds_watch_free(fw->watch);
    fw->watch = NULL;
    fw->is_refused = false;
}

/* `groups` stay valid for the step: a watch reports from a timer of its own,
 * so no event is being handled. */
static void on_holds(const struct ranges *groups, void *arg)
{
    struct fetch_watch *fw = arg;
    const struct pending_groups *pending = holds_watch_pending(fw->watch);

    fetch_feed(fw->fetch,
               (struct fetch_event){
                   .kind = FETCH_HOLDS,
                   .source = fw->source,
                   .units = groups,
                   .pending = pending->is_active ? &pending->bulk : NULL,
                   .pending_reads = &pending->reads});
}

/* A source that cannot be watched counts as holding everything. */
void fetch_watch_source(struct fetch *f, size_t source)
{
    struct fetch_watch *fw = &f->watch[source];
    struct holds_watch_config cfg = {
        .loop = fetch_loop(f),
        .conn = f->cfg.sources->at[source]->conn,
        .hash = f->cfg.hash,
        .wants_pending = f->cfg.sources->at[source]->site == PEER_SITE_SAME,
        .wants_children = f->cfg.is_sequence,
        .fn = on_holds,
        .arg = fw,
    };

    if (!f->is_watching || f->scheduler.is_done)
        return;
    stop_watch(f, source);
    if (cfg.conn != NULL && conn_is_open(cfg.conn))
        fw->is_refused = holds_watch_new(&cfg, &fw->watch) == ERR_AGAIN;
    if (fw->is_refused)
        fetch_await_stream(f, source);
}

void fetch_holds_again(struct fetch *f, size_t source)
{
    if (f->watch[source].is_refused)
        fetch_watch_source(f, source);
}

void fetch_watch(struct fetch *f)
{
    if (f->is_watching)
        return;
    f->is_watching = true;
    list_push_back(&f->cfg.transfers->watching, &f->watching_node);
    for (size_t i = 0; i < f->scheduler.sources; i++)
        fetch_watch_source(f, i);
    fetch_share(f);
}

void fetch_add_peer(struct fetch *f, const struct node_addr *node)
{
    static const struct ranges none;
    const struct transfers_peers *p = &f->cfg.transfers->peers;
    struct sources *all = f->cfg.sources;
    size_t source = all->len;
    const struct node_id *id = &node->id;

    if (sources_find(all, id) < all->len ||
        (p->is_trusted != NULL && !p->is_trusted(id, p->arg)) ||
        sources_add_named(all, p, node) != ERR_OK)
        return;
    all->at[source]->is_asked_only = true;
    fetch_feed(f, (struct fetch_event){.kind = FETCH_SOURCE, .units = &none});
    fetch_place_source(f, source);
}

/* ---- connections --------------------------------------------------------*/

static const char *dial_error(const struct fetch *f, enum err e,
                              const struct errmsg *em)
{
    if (e == ERR_CLOSED && f->cfg.transfers->quic == NULL)
        return "p2p is off";
    return em != NULL && em->text[0] != '\0' ? em->text : err_text(e);
}

static void fail_dial(struct fetch *f, size_t source, enum err e,
                      const struct errmsg *em)
{
    struct source *s = f->cfg.sources->at[source];
    struct errmsg relay;
    char what[200];

    if (node_addr_explain_relay(&s->node, e, dial_error(f, e, em), &relay))
        em = &relay;
    if (e == ERR_AUTH)
        snprintf(what, sizeof what, "identified itself as another node: %.150s",
                 dial_error(f, e, em));
    else
        snprintf(what, sizeof what, "cannot connect: %.150s",
                 dial_error(f, e, em));
    source_fail(s, e, what);
    log_info(LOG_BLOBS, "fetch: %s", s->info.error);
    fetch_feed(f, (struct fetch_event){
                      .kind = FETCH_NOT_CONNECTED, .source = source, .err = e});
}

/* Missing; fewer do not repay the handshakes. */
#define PARALLEL_MIN_BYTES (32u << 20)

static void add_second(struct fetch *f, const struct source *s,
                       bool is_parallel)
{
    struct sources *all = f->cfg.sources;
    struct node_addr node = {.id = s->node.id, .len = 1};

    conn_remote(s->conn, &node.addrs[0]);
    if (sources_add(all, &node) != ERR_OK)
        return;
    all->at[all->len - 1]->is_second = true;
    all->at[all->len - 1]->is_parallel = is_parallel;
    if (is_parallel)
        list_push_back(&f->cfg.transfers->parallel,
                       &all->at[all->len - 1]->parallel);
    fetch_source_added(f);
}

/* A second connection to the same node, on a path that loses packets at random. BBR
 * takes some of these losses for a full path, and then sends up to a third less for
 * seconds. Two connections seldom do so at the same time, and start faster. */
static void add_second_if_lossy(struct fetch *f, const struct source *s)
{
    if (conn_is_lossy(s->conn) && !has_second(f->cfg.sources, &s->node.id))
        add_second(f, s, false);
}

/* A swarm, or a fetch from several nodes, already has connections for several threads. All
 * transfers share the threads, and more connections than threads would only add receive windows. */
void fetch_add_parallel(struct fetch *f, size_t source)
{
    const struct sources *all = f->cfg.sources;
    const struct source *s = all->at[source];
    const struct scheduler *c = &f->scheduler;
    size_t wanted = s->conn != NULL ? conn_parallelism(s->conn) : 1;
    size_t used = 0, used_by_all = 1;

    if (wanted == 1 || c->is_done || !c->is_count_known ||
        scheduler_is_in_swarm(c) ||
        ranges_count(&c->missing) < PARALLEL_MIN_BYTES / c->cfg.unit_bytes)
        return;
    for (size_t i = 0; i < all->len; i++)
        used += all->at[i]->asked > 0 || all->at[i]->is_second;
    LIST_FOREACH (it, tmp, &f->cfg.transfers->parallel)
        used_by_all++;
    used = max_u64(used, used_by_all);
    for (; used < wanted && used < SWARM_SOURCES && s->conn != NULL; used++)
        add_second(f, s, true);
}

static void drop_parallel(struct fetch *f, size_t source)
{
    fetch_disconnect(f, source);
    source_clear(f->cfg.sources->at[source]);
    fetch_feed(f, (struct fetch_event){.kind = FETCH_NOT_CONNECTED,
                                       .source = source,
                                       .err = ERR_CLOSED});
}

void fetch_drop_parallel(struct fetch *f)
{
    for (size_t i = 0; i < f->scheduler.sources; i++) {
        const struct source *s = f->cfg.sources->at[i];

        if (s->is_parallel && (s->conn != NULL || f->dials[i] != NULL))
            drop_parallel(f, i);
    }
}

/* The source has a connection: requests may begin. */
static void source_ready(struct fetch *f, size_t source)
{
    struct conn_stats st;

    add_second_if_lossy(f, f->cfg.sources->at[source]);
    fetch_share(f);
    demand_query_cancel(&f->watch[source].demand);
    conn_get_stats(f->cfg.sources->at[source]->conn, &st);
    fetch_feed(f,
               (struct fetch_event){.kind = FETCH_CONNECTED,
                                    .source = source,
                                    .begin = st.rtt_min_ns / CLOCK_NS_PER_MS});
    fetch_watch_source(f, source);
}

static void mark_idle(struct source *s)
{
    s->info.state = SOURCE_IDLE;
    s->info.err = ERR_OK;
    s->info.error[0] = '\0';
}

static void on_dialled(struct conn *c, enum err status, const struct errmsg *em,
                       void *arg)
{
    struct fetch_dial *d = arg;
    struct fetch *f = d->fetch;
    size_t source = d->source;
    struct source *s;

    free(d);
    if (f == NULL) {
        if (status == ERR_OK)
            conn_unref(c);
        return;
    }
    f->dials[source] = NULL;
    s = f->cfg.sources->at[source];
    s->dial = NULL;
    if (status != ERR_OK) {
        fail_dial(f, source, status, em);
        return;
    }
    s->conn = c;
    mark_idle(s);
    provider_serve(f->cfg.transfers->provider, c);
    source_ready(f, source);
}

static void start_dial(struct fetch *f, size_t source)
{
    struct transfers *ts = f->cfg.transfers;
    struct source *s = f->cfg.sources->at[source];
    struct fetch_dial *d = calloc(1, sizeof *d);
    enum err e = ERR_NOMEM;

    s->info.state = SOURCE_CONNECTING;
    if (d != NULL)
        e = source_dial(ts, s, BLOBS_ALPN, on_dialled, d, &s->dial);
    if (e != ERR_OK) {
        free(d);
        fail_dial(f, source, e, NULL);
        return;
    }
    d->fetch = f;
    d->source = source;
    f->dials[source] = d;
}

/* The connection of an earlier fetch of the same transfer is used again. */
void fetch_dial_source(struct fetch *f, size_t source)
{
    struct source *s = f->cfg.sources->at[source];

    if (s->is_parallel && scheduler_is_in_swarm(&f->scheduler)) {
        drop_parallel(f, source);
        return;
    }
    if (s->conn != NULL && conn_is_open(s->conn)) {
        if (s->info.err == ERR_TIMEOUT)
            mark_idle(s);
        source_ready(f, source);
        return;
    }
    source_clear(s);
    if (s->is_parallel)
        list_push_back(&f->cfg.transfers->parallel, &s->parallel);
    start_dial(f, source);
}

void fetch_disconnect(struct fetch *f, size_t source)
{
    struct source *s = f->cfg.sources->at[source];

    stop_watch(f, source);
    demand_query_cancel(&f->watch[source].demand);
    conn_await_cancel(&f->watch[source].room);
    if (f->dials[source] != NULL) {
        f->dials[source]->fetch = NULL;
        f->dials[source] = NULL;
        quic_dial_cancel(s->dial);
        s->dial = NULL;
    }
    if (s->info.state == SOURCE_CONNECTING)
        s->info.state = SOURCE_IDLE;
}
