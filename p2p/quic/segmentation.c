#include "quic/segmentation.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/log.h"
#include "base/minmax.h"
#include "base/rng.h"
#include "quic/conn_int.h"

#define SAMPLE_MIN_NS (250 * CLOCK_NS_PER_MS)
#define SAMPLE_PTOS 3
#define ROUND_MS 250
#define ROUND_MAX_MS 30000
#define SILENT_ROUNDS 6
/* If 30 % of all packets are lost, chance gives this result in 2 of a million tests. */
#define PROOF_PONGS 12
#define PATHS_MAX 1024
#define WARNING_PAUSE_MS 600000

/* The first byte of a ping's transaction id. A faulty driver may deliver the first segment. */
enum probe_kind {
    PROBE_FIRST_SEGMENT,
    PROBE_LAST_SEGMENT,
    PROBE_SINGLE,
    PROBE_KINDS
};

struct suspect_path {
    struct list node, of_peer;
    struct node_id peer;
    struct addr ip; /* with port 0 */
    uint8_t tx[DISCO_TX_LEN];
    unsigned single_pongs;  /* at most one for each round */
    unsigned silent_rounds; /* since the latest pong */
    uint64_t suspected_ms, due_ms, pause_ms;
};

struct segmentation {
    struct quic *parent;
    struct timer *timer;
    uint64_t
        quiet_until_ms; /* one faulty card affects the paths to all peers */
    atomic_bool has_new_path;

    pthread_mutex_t lock; /* guards the rest */
    struct list paths;
    struct list by_peer[UINT8_MAX + 1]; /* by the first byte of the id */
    atomic_size_t
        len; /* a healthy endpoint reads only this, without the lock */
};

static bool is_proven(const struct suspect_path *p)
{
    return p->single_pongs >= PROOF_PONGS;
}

static struct addr remote_ip(const struct conn *c)
{
    struct addr ip;

    conn_remote(c, &ip);
    addr_set_port(&ip, 0);
    return ip;
}

static bool uses_path(const struct conn *c, const struct suspect_path *p)
{
    struct addr ip;

    if (!node_id_equal(&c->peer, &p->peer))
        return false;
    ip = remote_ip(c);
    return addr_equal(&ip, &p->ip);
}

/* Locked. */
static bool has_path(const struct segmentation *s, const struct conn *c)
{
    LIST_FOREACH (it, tmp, &s->by_peer[c->peer.b[0]])
        if (uses_path(c, LIST_ENTRY(it, struct suspect_path, of_peer)))
            return true;
    return false;
}

/* Locked. */
static void add_path(struct segmentation *s, const struct conn *c)
{
    struct suspect_path *p = s->len < PATHS_MAX ? malloc(sizeof *p) : NULL;

    if (p == NULL)
        return;
    *p = (struct suspect_path){.peer = c->peer,
                               .ip = remote_ip(c),
                               .suspected_ms = loop_now_ms(c->q->loop),
                               .pause_ms = ROUND_MS};
    rng_bytes(p->tx, sizeof p->tx);
    list_push_back(&s->paths, &p->node);
    list_push_back(&s->by_peer[p->peer.b[0]], &p->of_peer);
    s->len++;
    s->has_new_path = true;
}

/* Locked. */
static void forget_path(struct segmentation *s, struct suspect_path *p)
{
    list_remove(&p->node);
    list_remove(&p->of_peer);
    s->len--;
    free(p);
}

/* ---- suspicion ----------------------------------------------------------*/

void segmentation_sent(struct conn *c, size_t packets)
{
    if (c->segmented.packets == 0)
        c->segmented = (struct segmentation_sample){
            .lost_before = conn_count_lost(c),
            .due_ns =
                c->seen_ns + max_u64(SAMPLE_PTOS * ngtcp2_conn_get_pto(c->ng),
                                     SAMPLE_MIN_NS)};
    c->segmented.packets += packets;
}

/* Returns true if the sample makes the path suspect. */
static bool end_sample(struct conn *c, uint64_t bytes_in_flight)
{
    struct segmentation_sample sample = c->segmented;
    uint64_t lost = sub_or_zero(conn_count_lost(c), sample.lost_before);

    c->segmented.packets = 0;
    return !conn_uses_detour(c) &&
           (2 * lost >= sample.packets ||
            (!sample.has_progress && bytes_in_flight > 0));
}

bool segmentation_begin_turn(struct conn *c, uint64_t bytes_in_flight,
                             uint64_t now_ns)
{
    struct segmentation *s = c->q->segmentation;
    bool is_suspect = c->segmented.packets > 0 &&
                      now_ns >= c->segmented.due_ns &&
                      end_sample(c, bytes_in_flight);

    /* A ping needs the peer's id, so the handshake must succeed on any path. */
    if (c->state == CONN_HANDSHAKE)
        return false;
    if (!is_suspect && s->len == 0)
        return true;
    pthread_mutex_lock(&s->lock);
    if (has_path(s, c))
        is_suspect = true;
    else if (is_suspect)
        add_path(s, c);
    pthread_mutex_unlock(&s->lock);
    if (c->q == s->parent)
        segmentation_poll(s);
    return !is_suspect;
}

/* ---- the test -----------------------------------------------------------*/

/* Uses the oldest connection, because a later one may come from a private port, which ignores pings. */
static bool find_remote(const struct quic *q, const struct suspect_path *p,
                        struct addr *out)
{
    const struct conn *c = NULL;

    while ((c = quic_next_conn_of(q, &p->peer, c)) != NULL) {
        if (uses_path(c, p)) {
            conn_remote(c, out);
            return true;
        }
    }
    return false;
}

/* A live peer acknowledges the single packets. Without that, pings would remain unanswered too. */
static bool has_responded(const struct quic *q, const struct suspect_path *p)
{
    const struct conn *c = NULL;

    while ((c = quic_next_conn_of(q, &p->peer, c)) != NULL)
        if (uses_path(c, p) && conn_heard_ms(c) >= p->suspected_ms)
            return true;
    return false;
}

/* The single ping goes last, so that a full queue does not favour it. */
static void send_round(struct quic *q, struct suspect_path *p)
{
    uint8_t pings[PROBE_KINDS * DISCO_PADDED_LEN];
    struct addr remote;
    struct udp_out o = {.bytes = pings,
                        .len = sizeof pings - DISCO_PADDED_LEN,
                        .segment = DISCO_PADDED_LEN,
                        .remote = &remote};

    if (!has_responded(q, p) || !find_remote(q, p, &remote))
        return;
    for (size_t kind = 0; kind < PROBE_KINDS; kind++) {
        p->tx[0] = (uint8_t)kind;
        if (ping_seal_padded(q, &p->peer, p->tx,
                             pings + kind * DISCO_PADDED_LEN) != ERR_OK)
            return;
    }
    if (quic_send(q, quic_socket_for(q, &remote), &o) != ERR_OK)
        return;
    o.bytes += o.len;
    o.len = o.segment;
    (void)!quic_send(q, quic_socket_for(q, &remote), &o);
}

static void send_due_rounds(struct timer *t, void *arg)
{
    struct segmentation *s = arg;
    uint64_t now_ms = loop_now_ms(s->parent->loop), next_ms = UINT64_MAX;

    pthread_mutex_lock(&s->lock);
    LIST_FOREACH (it, tmp, &s->paths) {
        struct suspect_path *p = LIST_ENTRY(it, struct suspect_path, node);

        if (now_ms >= p->due_ms && p->silent_rounds == SILENT_ROUNDS) {
            forget_path(s, p);
            continue;
        }
        if (now_ms >= p->due_ms) {
            p->pause_ms = is_proven(p) || p->silent_rounds > 0
                              ? min_u64(2 * p->pause_ms, ROUND_MAX_MS)
                              : ROUND_MS;
            p->due_ms = now_ms + p->pause_ms;
            p->silent_rounds++;
            send_round(s->parent, p);
        }
        next_ms = min_u64(next_ms, p->due_ms);
    }
    pthread_mutex_unlock(&s->lock);
    if (next_ms != UINT64_MAX)
        timer_start(t, next_ms - now_ms);
}

void segmentation_poll(struct segmentation *s)
{
    if (atomic_exchange(&s->has_new_path, false))
        timer_start(s->timer, 0);
}

static void count_single_pong(struct segmentation *s, struct suspect_path *p)
{
    uint64_t now_ms = loop_now_ms(s->parent->loop);
    char peer[NODE_ID_SHORT_SIZE];

    p->silent_rounds = 0;
    if (++p->single_pongs != PROOF_PONGS || now_ms < s->quiet_until_ms)
        return;
    s->quiet_until_ms = now_ms + WARNING_PAUSE_MS;
    node_id_short(&p->peer, peer);
    log_warn(LOG_QUIC,
             "peer %s: segmented UDP sends are lost, probably in a network "
             "driver; sending single packets instead",
             peer);
}

void segmentation_pong(struct segmentation *s, const struct disco_msg *pong)
{
    pthread_mutex_lock(&s->lock);
    LIST_FOREACH (it, tmp, &s->by_peer[pong->sender.b[0]]) {
        struct suspect_path *p = LIST_ENTRY(it, struct suspect_path, of_peer);

        if (!node_id_equal(&p->peer, &pong->sender) ||
            memcmp(p->tx + 1, pong->tx + 1, DISCO_TX_LEN - 1) != 0)
            continue;
        if (pong->tx[0] == PROBE_LAST_SEGMENT)
            forget_path(s, p);
        else if (pong->tx[0] == PROBE_SINGLE && p->silent_rounds > 0)
            count_single_pong(s, p);
    }
    pthread_mutex_unlock(&s->lock);
}

bool segmentation_is_faulty(const struct quic *q, const struct node_id *peer)
{
    struct segmentation *s = q->segmentation;
    bool is_faulty = false;

    pthread_mutex_lock(&s->lock);
    LIST_FOREACH (it, tmp, &s->by_peer[peer->b[0]]) {
        const struct suspect_path *p =
            LIST_ENTRY(it, struct suspect_path, of_peer);

        is_faulty |= is_proven(p) && node_id_equal(&p->peer, peer);
    }
    pthread_mutex_unlock(&s->lock);
    return is_faulty;
}

/* ---- life cycle ---------------------------------------------------------*/

struct segmentation *segmentation_new(struct quic *parent)
{
    struct segmentation *s = calloc(1, sizeof *s);

    if (s == NULL ||
        timer_new(parent->loop, send_due_rounds, s, &s->timer) != ERR_OK) {
        free(s);
        return NULL;
    }
    s->parent = parent;
    pthread_mutex_init(&s->lock, NULL);
    list_init(&s->paths);
    for (size_t i = 0; i <= UINT8_MAX; i++)
        list_init(&s->by_peer[i]);
    return s;
}

void segmentation_free(struct segmentation *s)
{
    if (s == NULL)
        return;
    LIST_FOREACH (it, tmp, &s->paths)
        free(LIST_ENTRY(it, struct suspect_path, node));
    timer_free(s->timer);
    pthread_mutex_destroy(&s->lock);
    free(s);
}
