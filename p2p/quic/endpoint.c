#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "quic/conn_int.h"
#include "quic/endpoint_int.h"
#include "quic/gcm.h"
#include "quic/overload.h"
#include "quic/path_rank.h"
#include "quic/threads.h"
#include "quic/tls.h"

/* The endpoint: opening, rounds, closing.
 *
 * A wake-up:
 *
 * 1. recvmmsg brings up to QUIC_RX_MSGS runs of datagrams (GRO, 64 KiB each), at
 *    most QUIC_RX_CALLS times before others get a turn.
 * 2. Each datagram goes to its connection, which becomes dirty. Data goes to the
 *    user from the buffer it was decrypted into.
 * 3. When the socket is drained, or whatever else ran on the loop is done, each
 *    dirty connection is flushed once: packets of equal size, sent by one
 *    sendmsg (GSO), at most QUIC_TX_TURN bytes before others get a turn.
 * 4. The alarm is set to the earliest deadline, in nanoseconds, which pacing
 *    needs. */
/* Path MTUs to try, smallest first: the first that fails ends the search.
 * 1452 and 1472 are IPv6 and IPv4 over Ethernet, 8952 and 8972 the same with
 * jumbo frames, what follows the steps up to a loopback's 64 KiB. Stock iroh
 * takes no more than 1472. */
static const uint16_t known_payloads[] = {1350, 1452, 1472,  4048,
                                          8952, 8972, 16336, 32720};

void quic_config_defaults(struct quic_config *cfg)
{
    *cfg = (struct quic_config){.cc = QUIC_CC_CUBIC,
                                .idle_timeout_ms = 30000,
                                .keep_alive_ms = 10000,
                                .handshake_timeout_ms = 10000,
                                .max_conns = QUIC_DEFAULT_CONNS,
                                .max_conns_per_ip = QUIC_DEFAULT_CONNS_PER_IP,
                                .retry_above = 64,
                                .max_streams = 100,
                                .max_uni_streams = 256,
                                .stream_window = UINT64_C(2) << 20,
                                .max_stream_window = UINT64_C(8) << 20,
                                .conn_window = UINT64_C(4) << 20,
                                .max_conn_window = UINT64_C(16) << 20,
                                .max_udp_payload = 65000,
                                .thread_rate = UINT64_C(16) << 20,
                                .socket_buffer = UINT64_C(8) << 20};
}

static void expire_due(struct quic *q)
{
    uint64_t now_ns = clock_mono_ns();
    struct expiry *e;

    while ((e = expiry_first(&q->expiries)) != NULL && e->at_ns <= now_ns) {
        struct conn *c = LIST_ENTRY(e, struct conn, expiry);

        /* The flush sets the next one. */
        expiry_set(&q->expiries, e, EXPIRY_NEVER);
        conn_expire(c, now_ns);
    }
}

/* A sender that is paced waits for some microseconds between two runs; that
 * is less than the timer costs, so the loop goes round without waiting. */
#define SPIN_NS 50000
#define POSTPONE_MIN_MS 100
#define POSTPONEMENTS_PER_S 50

/* Each acknowledged packet leaves an obsolete alarm. On a quiet endpoint, moving that alarm costs
 * less than waking up for it. An overdue alarm stays, because it measures the node's lag. */
static bool should_postpone(struct quic *q, uint64_t at_ns)
{
    uint64_t now_ns = clock_mono_ns();

    return q->alarm_ms >= now_ns / CLOCK_NS_PER_MS &&
           sub_or_zero(at_ns / CLOCK_NS_PER_MS, q->alarm_ms) >=
               POSTPONE_MIN_MS &&
           rate_take(&q->postponements, POSTPONEMENTS_PER_S, now_ns);
}

static void set_alarm(struct quic *q)
{
    struct expiry *first = expiry_first(&q->expiries);

    if (first == NULL)
        return;
    if (first->at_ns <= clock_mono_ns() + SPIN_NS) {
        quic_wake(q);
    } else if (q->alarm != NULL && should_postpone(q, first->at_ns)) {
        udp_alarm_postpone(q->alarm, first->at_ns);
        q->alarm_ms = first->at_ns / CLOCK_NS_PER_MS;
    } else if (q->alarm != NULL) {
        udp_alarm_set(q->alarm, first->at_ns);
        q->alarm_ms = min_u64(q->alarm_ms, first->at_ns / CLOCK_NS_PER_MS);
    }
}

static void flush_all(struct quic *q)
{
    struct list round;
    struct list *it;

    expire_due(q);
    /* What becomes dirty meanwhile asks for another round by itself. */
    list_init(&round);
    list_splice_back(&round, &q->dirty);
    while ((it = list_pop_front(&round)) != NULL)
        conn_flush(LIST_ENTRY(it, struct conn, dirty));
    set_alarm(q);
}

static void finish_closing(struct quic *q);

static void on_flush(struct defer *d)
{
    struct quic *q = LIST_ENTRY(d, struct quic, flush);

    flush_all(q);
    if (q->closing)
        finish_closing(q);
}

void quic_wake(struct quic *q)
{
    loop_defer(q->loop, &q->flush);
}

static void on_drained(struct udp *u, void *arg)
{
    (void)u;
    (void)arg; /* each touched connection has asked for a flush */
}

static void on_writable(struct udp *u, void *arg)
{
    struct quic *q = arg;

    (void)u;
    LIST_FOREACH (it, tmp, &q->conns) {
        conn_touch(LIST_ENTRY(it, struct conn, node));
    }
}

static bool is_urgent(const struct addr *remote, void *arg)
{
    const struct quic *q = arg;

    for (size_t i = 0; i < q->preferred_len; i++)
        if (remote == NULL || addr_equal(&q->preferred[i].addr, remote))
            return true;
    return false;
}

static void on_alarm(void *arg)
{
    struct quic *q = arg;
    uint64_t now_ms = loop_now_ms(q->loop);

    if (sub_or_zero(now_ms, q->alarm_ms) > OVERLOAD_NORMAL_LAG_MS)
        q->late_ms = now_ms;
    q->behind_until_ms = overload_add_lag(
        q->behind_until_ms, sub_or_zero(now_ms, q->alarm_ms), now_ms);
    q->alarm_ms = UINT64_MAX;
    quic_wake(q);
}

static enum err check_protocols(const struct quic_config *cfg,
                                struct errmsg *em)
{
    if (cfg->protocols_len > QUIC_MAX_PROTOCOLS) {
        err_set(em, "%zu protocols, but at most %d can be served",
                cfg->protocols_len, QUIC_MAX_PROTOCOLS);
        return ERR_INVALID;
    }
    for (size_t i = 0; i < cfg->protocols_len; i++) {
        const char *alpn = cfg->protocols[i].alpn;

        if (strlen(alpn) > 0 && strlen(alpn) < QUIC_ALPN_SIZE)
            continue;
        err_set(em, "the protocol name \"%.80s\" is not 1 to %d bytes long",
                alpn, QUIC_ALPN_SIZE - 1);
        return ERR_INVALID;
    }
    return ERR_OK;
}

static enum err check_config(const struct quic_config *cfg, struct errmsg *em)
{
    if (cfg->listen_len < 1 || cfg->listen_len > QUIC_MAX_SOCKETS)
        err_set(em, "the number of listen addresses must be 1 to %d",
                QUIC_MAX_SOCKETS);
    else if (cfg->max_udp_payload < NGTCP2_MAX_UDP_PAYLOAD_SIZE ||
             cfg->max_udp_payload > NGTCP2_DEFAULT_MAX_RECV_UDP_PAYLOAD_SIZE)
        err_set(em, "the UDP payload limit must be 1200 to 65527 bytes");
    else if (cfg->stream_window > cfg->max_stream_window ||
             cfg->conn_window > cfg->max_conn_window ||
             cfg->max_conn_window > NGTCP2_MAX_VARINT)
        err_set(em, "a receive window is larger than its limit");
    else if (cfg->threads > QUIC_MAX_THREADS)
        err_set(em, "the number of transport threads must be at most %d",
                QUIC_MAX_THREADS);
    else
        return check_protocols(cfg, em);
    return ERR_INVALID;
}

static void choose_probes(struct quic *q)
{
    size_t max = q->cfg.max_udp_payload;
    size_t n = sizeof(known_payloads) / sizeof(known_payloads[0]);

    for (size_t i = 0; i < n; i++)
        if (known_payloads[i] < max)
            q->probes[q->probes_len++] = known_payloads[i];
    if (max > NGTCP2_MAX_UDP_PAYLOAD_SIZE)
        q->probes[q->probes_len++] = (uint16_t)max;
}

static enum err copy_protocols(struct quic *q, const struct quic_config *cfg)
{
    size_t size = cfg->protocols_len * sizeof(*cfg->protocols);

    q->protocols = malloc(size != 0 ? size : 1);
    if (q->protocols == NULL)
        return ERR_NOMEM;
    if (size != 0)
        memcpy(q->protocols, cfg->protocols, size);
    q->cfg.protocols = q->protocols;
    return ERR_OK;
}

static void init_tables(struct quic *q)
{
    map_init(&q->by_cid, sizeof(struct quic_cid_key), SIZE_MAX);
    map_init(&q->by_token, NGTCP2_STATELESS_RESET_TOKENLEN, SIZE_MAX);
    map_init(&q->by_ip, 16, SIZE_MAX);
    list_init(&q->conns);
    for (size_t i = 0; i <= UINT8_MAX; i++)
        list_init(&q->by_peer[i]);
    list_init(&q->lingering);
    list_init(&q->dirty);
    list_init(&q->attempts);
    expiry_heap_init(&q->expiries);
    ping_init(&q->ping);
    q->flush.fn = on_flush;
    q->alarm_ms = UINT64_MAX;
}

/* Is it the fault of the address, and may the node do without? Then it is
 * noted. */
static bool is_left_out(struct quic *q, const struct addr *a, enum err e)
{
    size_t at = strlen(q->unbound);
    char text[ADDR_TEXT_SIZE];

    if (!q->cfg.is_partial_ok || e == ERR_NOMEM || e == ERR_LIMIT)
        return false;
    addr_format(a, text);
    snprintf(q->unbound + at, sizeof(q->unbound) - at, "%s%s: %s",
             at > 0 ? "; " : "", text, err_text(e));
    log_warn(LOG_QUIC, "endpoint: cannot listen on %s: %s", text, err_text(e));
    return true;
}

const char *quic_unbound(const struct quic *q)
{
    return q->unbound;
}

static struct udp_events socket_events(struct quic *q)
{
    return (struct udp_events){.received = quic_received,
                               .drained = on_drained,
                               .writable = on_writable,
                               .is_urgent = is_urgent,
                               .arg = q};
}

static enum err open_sockets(struct quic *q, const struct quic_config *cfg,
                             struct errmsg *em)
{
    struct udp_events ev = socket_events(q);
    enum err e = udp_alarm_new(q->loop, on_alarm, q, &q->alarm);

    if (e == ERR_OK)
        q->handles_open++;
    for (size_t i = 0; e == ERR_OK && i < cfg->listen_len; i++) {
        e = udp_open(q->loop, &cfg->listen[i], cfg->socket_buffer, &ev,
                     &q->sockets[q->sockets_len], em);
        if (e == ERR_OK) {
            q->sockets_len++;
            q->handles_open++;
        } else if (is_left_out(q, &cfg->listen[i], e)) {
            e = i + 1 == cfg->listen_len && q->sockets_len == 0 ? e : ERR_OK;
        }
    }
    if (e == ERR_OK && q->sockets_len > 0)
        udp_check_buffers(q->sockets[0]);
    return e;
}

static void free_endpoint(struct quic *q)
{
    map_clear(&q->by_cid);
    map_clear(&q->by_token);
    map_clear(&q->by_ip);
    expiry_heap_clear(&q->expiries);
    ping_clear(&q->ping);
    tls_free(q->tls);
    gcm_free(q->gcm);
    free(q->protocols);
    free(q->tx);
    own_addrs_free(q->own_addrs);
    if (q->thread == NULL)
        segmentation_free(q->segmentation);
    explicit_bzero(q->reset_secret, sizeof(q->reset_secret));
    free(q);
}

static void on_handle_closed(void *arg)
{
    struct quic *q = arg;
    quic_closed_fn *closed = q->closed;
    void *closed_arg = q->closed_arg;

    if (--q->handles_open > 0)
        return;
    free_endpoint(q);
    if (closed != NULL)
        closed(closed_arg);
}

static void close_handles(struct quic *q)
{
    struct udp_alarm *alarm = q->alarm;
    size_t n = q->sockets_len;

    if (q->thread == NULL) {
        threads_free(q->threads);
        q->threads = NULL;
    }
    q->alarm = NULL;
    q->sockets_len = 0;
    loop_defer_cancel(&q->flush);
    for (size_t i = 0; i < n; i++) {
        udp_close(q->sockets[i], on_handle_closed, q);
        if (q->private_sockets[i] != NULL)
            udp_close(q->private_sockets[i], on_handle_closed, q);
    }
    if (alarm != NULL)
        udp_alarm_free(alarm, on_handle_closed, q);
}

static enum err build(struct quic *q, const struct quic_config *cfg,
                      struct errmsg *em)
{
    enum err e = copy_protocols(q, cfg);

    if (e != ERR_OK)
        return e;
    q->tx = malloc(QUIC_TX_BUFFER);
    q->own_addrs = own_addrs_new();
    q->segmentation = segmentation_new(q);
    if (q->tx == NULL || q->own_addrs == NULL || q->segmentation == NULL)
        return ERR_NOMEM;
    e = tls_new(cfg->key, q->protocols, cfg->protocols_len, &q->tls, em);
    if (e != ERR_OK)
        return e;
    q->gcm = gcm_new();
    choose_probes(q);
    tls_derive_secret(cfg->key, "firn stateless reset", q->reset_secret);
    rng_bytes(q->token_secret, sizeof(q->token_secret));
    e = open_sockets(q, cfg, em);
    if (e != ERR_OK || cfg->threads == 0)
        return e;
    q->threads = threads_new(q);
    return q->threads != NULL ? ERR_OK : ERR_NOMEM;
}

static void discard_endpoint(struct quic *q)
{
    if (q->handles_open != 0)
        close_handles(q);
    else
        free_endpoint(q);
}

enum err quic_open(const struct quic_config *cfg, struct quic **out,
                   struct errmsg *em)
{
    struct quic *q;
    enum err e = check_config(cfg, em);

    if (e != ERR_OK)
        return e;
    q = calloc(1, sizeof(*q));
    if (q == NULL)
        return ERR_NOMEM;
    q->cfg = *cfg;
    q->cfg.listen = NULL;
    q->loop = cfg->loop;
    init_tables(q);
    e = build(q, cfg, em);
    if (e == ERR_OK) {
        *out = q;
        return ERR_OK;
    }
    err_wrap(em, "open QUIC endpoint");
    discard_endpoint(q);
    return e;
}

static enum err build_child(struct quic *q, struct quic *parent)
{
    struct udp_events ev = socket_events(q);
    enum err e = copy_protocols(q, &parent->cfg);

    q->tx = malloc(QUIC_TX_BUFFER);
    if (e != ERR_OK || q->tx == NULL)
        return ERR_NOMEM;
    q->gcm = gcm_new();
    memcpy(q->reset_secret, parent->reset_secret, sizeof q->reset_secret);
    e = udp_alarm_new(q->loop, on_alarm, q, &q->alarm);
    q->handles_open += e == ERR_OK;
    for (size_t i = 0; e == ERR_OK && i < parent->sockets_len; i++) {
        q->parent_sockets[i] = parent->sockets[i];
        e = udp_open_beside(q->loop, parent->sockets[i], UDP_SHARED_PORT, &ev,
                            &q->sockets[i]);
        q->sockets_len += e == ERR_OK;
        q->handles_open += e == ERR_OK;
    }
    return e;
}

enum err quic_open_child(struct quic *parent, struct quic_thread *t,
                         struct quic **out)
{
    struct quic *q = calloc(1, sizeof(*q));
    enum err e;

    if (q == NULL)
        return ERR_NOMEM;
    q->cfg = parent->cfg;
    q->loop = q->cfg.loop = t->loop;
    q->threads = t->all;
    q->segmentation = parent->segmentation;
    q->thread = t;
    init_tables(q);
    e = build_child(q, parent);
    if (e == ERR_OK)
        *out = q;
    else
        discard_endpoint(q);
    return e;
}

/* The index of `u` in one of a child's arrays of sockets; SIZE_MAX if it is absent. */
static size_t find_socket(const struct quic *q, struct udp *const *sockets,
                          const struct udp *u)
{
    for (size_t i = 0; q->thread != NULL && i < q->sockets_len; i++)
        if (sockets[i] == u)
            return i;
    return SIZE_MAX;
}

struct udp *quic_own_socket(const struct quic *q, struct udp *u)
{
    size_t i = find_socket(q, q->parent_sockets, u);

    return i != SIZE_MAX ? q->sockets[i] : u;
}

bool quic_is_private(const struct quic *q, const struct udp *u)
{
    return find_socket(q, q->private_sockets, u) != SIZE_MAX;
}

struct udp *quic_private_socket(struct quic *q, const struct udp *shared)
{
    struct udp_events ev = socket_events(q);
    size_t i = find_socket(q, q->parent_sockets, shared);

    assert(i != SIZE_MAX);
    if (q->private_sockets[i] == NULL &&
        udp_open_beside(q->loop, q->sockets[i], UDP_PRIVATE_PORT, &ev,
                        &q->private_sockets[i]) == ERR_OK)
        q->handles_open++;
    return q->private_sockets[i];
}

static void forget_all(struct quic *q, struct list *conns)
{
    LIST_FOREACH (it, tmp, conns) {
        conn_forget(LIST_ENTRY(it, struct conn, node));
    }
}

/* Returns false if no connection uses a detour of this kind. */
static bool close_by_detour(struct quic *q, enum quic_detour_kind kind)
{
    bool has_any = false;

    LIST_FOREACH (it, tmp, &q->conns) {
        struct conn *c = LIST_ENTRY(it, struct conn, node);
        struct addr remote;

        conn_remote(c, &remote);
        if (quic_detour_kind(&remote) != kind)
            continue;
        conn_close(c, 0, "");
        has_any = true;
    }
    return has_any;
}

/* Close one kind in each round. Paths through other nodes come first, because a connection of another
 * kind may carry them. Returns false if no connection uses a detour. */
static bool close_by_detours(struct quic *q)
{
    return close_by_detour(q, QUIC_BY_NODES) ||
           close_by_detour(q, QUIC_BY_HTTPS) ||
           close_by_detour(q, QUIC_BY_IROH);
}

static void drop_detours(struct quic *q)
{
    struct quic_detour d = q->detour;

    q->detour = (struct quic_detour){0};
    if (d.closed != NULL)
        d.closed(d.arg);
}

static void close_all(struct quic *q)
{
    q->closing_step = CLOSING_ALL;
    drop_detours(q);
    LIST_FOREACH (it, tmp, &q->conns) {
        conn_close(LIST_ENTRY(it, struct conn, node), 0, "");
    }
}

static bool has_unsent_data(struct quic *q)
{
    LIST_FOREACH (it, tmp, &q->conns) {
        if (!list_is_empty(&LIST_ENTRY(it, struct conn, node)->sending))
            return true;
    }
    return false;
}

#define CARRIERS_WAIT_MS 100

/* The flush before has written CONNECTION_CLOSE for each closed connection. A connection by a
 * detour has written it into another connection, whose pacing or congestion window can delay it. */
static void finish_closing(struct quic *q)
{
    if (q->closing_step != CLOSING_ALL) {
        if (q->closing_step == CLOSING_CARRIERS) {
            if ((!has_unsent_data(q) ||
                 clock_mono_ms() > q->carriers_until_ms) &&
                !close_by_detours(q))
                close_all(q);
        } else if (!close_by_detour(
                       q, QUIC_BY_NODES)) { /* one may have migrated */
            q->closing_step = CLOSING_CARRIERS;
            q->carriers_until_ms = clock_mono_ms() + CARRIERS_WAIT_MS;
        }
        quic_wake(q);
        return;
    }
    if (!list_is_empty(&q->conns) || q->dials_len != 0)
        return;
    forget_all(q, &q->lingering);
    assert(q->by_cid.len == 0 && q->by_token.len == 0 && q->by_ip.len == 0 &&
           q->conns_len == 0);
    close_handles(q);
}

void quic_close(struct quic *q, quic_closed_fn *done, void *arg)
{
    assert(!q->closing);
    q->closing = true;
    q->closed = done;
    q->closed_arg = arg;
    dial_close_all(q);
    if (!close_by_detours(q))
        close_all(q);
    quic_wake(q);
}

void quic_crash(struct quic *q, quic_closed_fn *done, void *arg)
{
    struct conn_end end = {.err = ERR_CLOSED};

    assert(!q->closing);
    q->closing = true;
    q->closed = done;
    q->closed_arg = arg;
    dial_close_all(q);
    q->closing_step = CLOSING_ALL;
    drop_detours(q);
    LIST_FOREACH (it, tmp, &q->conns) {
        conn_drop(LIST_ENTRY(it, struct conn, node), &end);
    }
    quic_wake(q);
}

void quic_each_conn(struct quic *q, void (*fn)(struct conn *c, void *arg),
                    void *arg)
{
    LIST_FOREACH (it, tmp, &q->conns) {
        struct conn *c = LIST_ENTRY(it, struct conn, node);

        if (conn_is_open(c))
            fn(c, arg);
    }
}

struct conn *quic_next_conn_of(const struct quic *q, const struct node_id *peer,
                               const struct conn *after)
{
    const struct list *head = &q->by_peer[peer->b[0]];

    assert(q->thread == NULL);
    for (struct list *it = after != NULL ? after->of_peer.next : head->next;
         it != head; it = it->next) {
        struct conn *c = LIST_ENTRY(it, struct conn, of_peer);

        if (conn_is_open(c) && node_id_equal(&c->peer, peer))
            return c;
    }
    return NULL;
}

static void add_lost(struct conn *c, void *arg)
{
    *(uint64_t *)arg += conn_count_lost(c);
}

struct rtt_sample quic_sample_rtts(const struct quic *q)
{
    uint64_t sum_ms = 0, longest_ns = 0, count = 0;

    for (struct list *it = q->conns.prev;
         it != &q->conns && count < QUIC_RTT_SAMPLES; it = it->prev) {
        const struct conn *c = LIST_ENTRY(it, struct conn, node);
        ngtcp2_conn_info info;

        if (!conn_is_open(c))
            continue;
        conn_get_info(c, &info);
        sum_ms += info.smoothed_rtt / CLOCK_NS_PER_MS;
        longest_ns = max_u64(longest_ns, info.smoothed_rtt + info.rttvar);
        count++;
    }
    return (struct rtt_sample){count > 0 ? sum_ms / count : 0, longest_ns};
}

uint64_t quic_mean_rtt_ms(const struct quic *q)
{
    return quic_sample_rtts(q).mean_ms;
}

uint64_t quic_dial_slack_ms(const struct quic *q)
{
    return overload_slack_ms(quic_mean_rtt_ms(q));
}

bool quic_is_behind(const struct quic *q)
{
    return overload_grace_ms(q) > 0;
}

void quic_get_stats(const struct quic *q, struct quic_stats *out)
{
    *out = q->stats;
    if (q->threads != NULL)
        threads_add_stats(q->threads, out);
    quic_each_conn((struct quic *)(uintptr_t)q, add_lost, &out->packets_lost);
}

/* Where each datagram goes, by its connection id, and the tables for that. */
struct quic_cid_key quic_cid_key(const uint8_t *id, size_t len)
{
    struct quic_cid_key k = {.len = (uint8_t)len};

    memcpy(k.bytes, id, len);
    return k;
}

struct quic_cid_key quic_token_key(const uint8_t *token)
{
    struct quic_cid_key k =
        quic_cid_key(token, NGTCP2_STATELESS_RESET_TOKENLEN);

    k.len = UINT8_MAX;
    return k;
}

enum err quic_add_cid(struct quic *q, const ngtcp2_cid *cid, struct conn *c)
{
    struct quic_cid_key k = quic_cid_key(cid->data, cid->datalen);
    enum err e = map_set(&q->by_cid, &k, c);

    q->last_conn = NULL;
    if (e == ERR_OK && q->thread != NULL)
        e = thread_add_route(q->thread, k);
    if (e != ERR_OK)
        map_remove(&q->by_cid, &k);
    return e;
}

void quic_remove_cid(struct quic *q, const ngtcp2_cid *cid)
{
    struct quic_cid_key k = quic_cid_key(cid->data, cid->datalen);

    if (q->thread != NULL)
        thread_remove_route(q->thread, k);
    map_remove(&q->by_cid, &k);
    q->last_conn = NULL;
}

/* Datagrams come in runs for one connection, so most need no look-up. */
static struct conn *find_conn(struct quic *q, const ngtcp2_version_cid *vc)
{
    struct quic_cid_key k;

    if (vc->dcidlen > NGTCP2_MAX_CIDLEN)
        return NULL;
    if (q->last_conn != NULL && vc->dcidlen == q->last_cid.len &&
        memcmp(vc->dcid, q->last_cid.bytes, vc->dcidlen) == 0)
        return q->last_conn;
    k = quic_cid_key(vc->dcid, vc->dcidlen);
    q->last_conn = map_get(&q->by_cid, &k);
    q->last_cid = k;
    return q->last_conn;
}

/* Without room for it the connection ends by its timeout instead. */
void quic_add_token(struct conn *c, const uint8_t *token)
{
    if (c->tokens_len == QUIC_MAX_TOKENS ||
        map_set(&c->q->by_token, token, c) != ERR_OK)
        return;
    if (c->q->thread != NULL)
        (void)!thread_add_route(c->q->thread, quic_token_key(token));
    memmove(c->tokens[c->tokens_len++], token, sizeof(c->tokens[0]));
}

void quic_remove_token(struct conn *c, const uint8_t *token)
{
    for (size_t i = 0; i < c->tokens_len; i++) {
        if (memcmp(c->tokens[i], token, sizeof(c->tokens[i])) != 0)
            continue;
        /* Another peer may have chosen the same. */
        if (map_get(&c->q->by_token, token) == c)
            map_remove(&c->q->by_token, token);
        if (c->q->thread != NULL)
            thread_remove_route(c->q->thread, quic_token_key(token));
        memmove(c->tokens[i], c->tokens[--c->tokens_len], sizeof(c->tokens[i]));
        return;
    }
}

bool quic_is_full(const struct quic *q)
{
    return q->conns_len - q->exempt_len >= q->cfg.max_conns;
}

void quic_count_limit(struct quic *q)
{
    q->stats.limits_hit++;
}

/* From a part of IPv6 that is assigned to nobody (4000::/3). A private network would count as
 * local, but the other end of a detour can be anywhere. */
static const uint8_t detour_net[4] = {'F', 'i', 'r', 'n'};

void quic_detour_addr(const uint8_t id[static QUIC_DETOUR_ID],
                      enum quic_detour_kind kind, struct addr *out)
{
    *out = (struct addr){.in6 = {.sin6_family = AF_INET6}};
    memcpy(out->in6.sin6_addr.s6_addr, detour_net, sizeof detour_net);
    memcpy(out->in6.sin6_addr.s6_addr + sizeof detour_net, id, QUIC_DETOUR_ID);
    addr_set_port(out, (uint16_t)kind);
}

const uint8_t *quic_detour_id(const struct addr *a)
{
    const uint8_t *bytes = a->in6.sin6_addr.s6_addr;

    return addr_is_v6(a) && memcmp(bytes, detour_net, sizeof detour_net) == 0
               ? bytes + sizeof detour_net
               : NULL;
}

enum quic_detour_kind quic_detour_kind(const struct addr *a)
{
    return quic_detour_id(a) == NULL       ? QUIC_NO_DETOUR
           : addr_port(a) == QUIC_BY_HTTPS ? QUIC_BY_HTTPS
           : addr_port(a) == QUIC_BY_IROH  ? QUIC_BY_IROH
                                           : QUIC_BY_NODES;
}

bool quic_has_connection_at(const struct quic *q, const struct addr *remote)
{
    LIST_FOREACH (it, tmp, &q->conns) {
        const struct conn *c = LIST_ENTRY(it, struct conn, node);
        struct addr at;

        if (!conn_is_open(c))
            continue;
        conn_remote(c, &at);
        if (addr_equal(&at, remote))
            return true;
    }
    return false;
}

void quic_set_detour(struct quic *q, const struct quic_detour *d)
{
    q->detour = *d;
}

void quic_detour_received(struct quic *q, const struct addr *from,
                          const uint8_t *datagram, size_t len)
{
    struct quic_datagram d = {.bytes = datagram,
                              .len = len,
                              .udp = q->sockets[0],
                              .local = *udp_bound(q->sockets[0]),
                              .remote = *from,
                              .now_ns = clock_mono_ns()};

    if (q->closing)
        return;
    /* A circuit must not bypass the pacing of handshakes. */
    for (size_t i = 0; i < q->sockets_len; i++)
        d.queued_ms = max_u64(d.queued_ms, udp_held_ms(q->sockets[i]));
    quic_dispatch(q, &d);
}

void quic_call_me(struct quic *q, const struct node_id *peer,
                  const struct addr *detour, const struct addr *own, size_t len)
{
    call_send(q, peer, detour, own, len);
}

void quic_ping(struct quic *q, const struct node_id *peer,
               const struct addr *remote)
{
    struct udp *u = quic_socket_for(q, remote);
    uint8_t tx[DISCO_TX_LEN];

    rng_bytes(tx, sizeof tx);
    if (u != NULL && quic_detour_id(remote) == NULL)
        (void)!ping_send(q, u, peer, remote, tx);
}

static enum err send_by_detour(struct quic *q, const struct udp_out *o)
{
    for (size_t at = 0; at < o->len; at += o->segment)
        q->detour.send(o->remote, o->bytes + at,
                       o->len - at < o->segment ? o->len - at : o->segment,
                       q->detour.arg);
    return ERR_OK;
}

enum err quic_send(struct quic *q, struct udp *u, const struct udp_out *o)
{
    if (quic_detour_id(o->remote) != NULL)
        return q->detour.send != NULL ? send_by_detour(q, o) : ERR_UNREACHABLE;
    if (u == NULL)
        return ERR_UNREACHABLE;
    q->stats.datagrams_tx += (o->len + o->segment - 1) / o->segment;
    q->stats.bytes_tx += o->len;
    return udp_send(quic_own_socket(q, u), o);
}

void quic_give_to(struct conn *c, const struct quic_datagram *d)
{
    ngtcp2_path path;

    if (c->state == CONN_ENDED) {
        conn_repeat_last_words(c);
        return;
    }
    /* Stock iroh sends from whichever of its addresses answers first, and changes it at any
     * time. QUIC lets only clients do so, after the handshake; ngtcp2 would drop other
     * packets. Answers go to the first address, so the handshake still proves that one. */
    if (c->dialled || c->state == CONN_HANDSHAKE)
        path = *ngtcp2_conn_get_path(c->ng);
    else
        conn_path(&d->local, &d->remote, d->udp, &path);
    conn_read(c, &path, d->ecn, d->bytes, d->len, d->now_ns);
}

static void dispatch_quic(struct quic *q, const struct quic_datagram *d)
{
    ngtcp2_version_cid vc;
    struct conn *c;
    int rc = ngtcp2_pkt_decode_version_cid(&vc, d->bytes, d->len, QUIC_CID_LEN);

    if (rc != 0 && rc != NGTCP2_ERR_VERSION_NEGOTIATION) {
        q->stats.datagrams_dropped++;
        return;
    }
    c = find_conn(q, &vc);
    if (c == NULL && threads_forward(q, d, &vc))
        return;
    if (overload_drops(c, d->delay_ms)) {
        q->stats.datagrams_dropped++;
        quic_count_limit(q);
    } else if (c != NULL) {
        quic_give_to(c, d);
    } else {
        quic_stranger(q, d, &vc);
    }
}

void quic_dispatch(struct quic *q, const struct quic_datagram *d)
{
    q->stats.datagrams_rx++;
    q->stats.bytes_rx += d->len;
    if (d->delay_ms > OVERLOAD_BACKGROUND_MS) {
        q->late_ms = loop_now_ms(q->loop);
        q->behind_until_ms =
            max_u64(q->behind_until_ms, q->late_ms + OVERLOAD_BEHIND_MS);
    }
    quic_route(q, d);
}

static void dispatch_stun(struct quic *q, const struct quic_datagram *d)
{
    if (q->on_stun != NULL)
        q->on_stun(&d->remote, (struct slice){d->bytes, d->len}, q->stun_arg);
    else if (!threads_forward(q, d, NULL))
        q->stats.datagrams_dropped++;
}

/* A circuit or a tunnel can deliver an empty datagram, which would make ngtcp2 abort. */
void quic_route(struct quic *q, const struct quic_datagram *d)
{
    if (disco_is(d->bytes, d->len)) {
        if (!threads_forward(q, d, NULL))
            ping_received(q, d);
    } else if (disco_is_stun(d->bytes, d->len)) {
        dispatch_stun(q, d);
    } else if (d->len == 0) {
        q->stats.datagrams_dropped++;
    } else {
        dispatch_quic(q, d);
    }
}

void quic_received(struct udp *u, const struct udp_run *run, void *arg)
{
    struct quic *q = arg;
    size_t i = find_socket(q, q->sockets, u);
    struct quic_datagram d = {.udp = i != SIZE_MAX ? q->parent_sockets[i] : u,
                              .local = run->local,
                              .remote = run->remote,
                              .ecn = run->ecn,
                              .delay_ms =
                                  run->is_backlog_short ? 0 : run->delay_ms,
                              .queued_ms = run->queued_ms,
                              .now_ns = clock_mono_ns()};

    if (quic_detour_id(&run->remote) != NULL)
        return; /* nobody else has such an address */
    for (size_t at = 0; at < run->len; at += run->segment) {
        d.bytes = run->bytes + at;
        d.len = run->len - at < run->segment ? run->len - at : run->segment;
        quic_dispatch(q, &d);
    }
}

/* Which addresses the endpoint has. */
size_t quic_bound(const struct quic *q, struct addr *out, size_t max)
{
    size_t n = 0;

    for (; n < q->sockets_len && n < max; n++)
        out[n] = *udp_bound(q->sockets[n]);
    return n;
}

/* A socket bound to one address reaches what that address reaches, so a
 * wildcard is the better choice; loopback speaks to loopback. The peer responds to the
 * socket's address, which should therefore be on the same network. */
static int score(const struct quic *q, const struct addr *bound,
                 const struct addr *remote)
{
    const struct host_subnet *s;

    if (addr_is_v6(bound) != addr_is_v6(remote))
        return 0;
    if (addr_is_wildcard(bound))
        return 4;
    s = path_subnet(quic_networks(q), remote);
    if (s != NULL && subnet_contains(&s->subnet, bound))
        return 3;
    return addr_is_loopback(bound) == addr_is_loopback(remote) ? 2 : 1;
}

struct udp *quic_socket_for(const struct quic *q, const struct addr *remote)
{
    struct udp *best = NULL;
    int best_score = 0;

    /* Its datagrams never get there, but each path has a socket. */
    if (quic_detour_id(remote) != NULL)
        return q->sockets_len > 0 ? q->sockets[0] : NULL;
    for (size_t i = 0; i < q->sockets_len; i++) {
        int s = score(q, udp_bound(q->sockets[i]), remote);

        if (s > best_score) {
            best_score = s;
            best = q->sockets[i];
        }
    }
    return best;
}
