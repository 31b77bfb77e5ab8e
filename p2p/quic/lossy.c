/* Detects paths that lose packets without being congested, such as radio links.
 *
 * CUBIC treats every loss as congestion and slows down. BBR follows the
 * delivery rate, but takes more than its share when it competes with CUBIC. A
 * connection therefore begins with CUBIC. If it loses packets without any sign
 * of queueing, the path is remembered as lossy, and later connections on it use
 * BBR. The watch is notified, because ngtcp2 cannot change the controller of an
 * open connection. */
#include <string.h>

#include "quic/conn_int.h"

#define LOSSY_NS (UINT64_C(3600) * CLOCK_NS_PER_S)

/* A path is lossy after LOSSES_LEAST round trips with losses, plus
 * LOSSES_PER_FULL for each round trip that showed queueing. */
#define LOSSES_LEAST 2
#define LOSSES_PER_FULL 4

/* From this RTT on, CUBIC needs minutes to recover from a single loss. Such a
 * path counts as lossy before any loss, while reconnecting is still cheap. */
#define LONG_RTT_NS (100 * CLOCK_NS_PER_MS)

/* Below this RTT a path is assumed to be wired, so losses come from a full
 * buffer. */
#define RTT_LEAST_NS (2 * CLOCK_NS_PER_MS)

static struct lossy_path *find_path(struct quic *q, const struct addr *remote,
                                    uint8_t key[static 16])
{
    quic_ip_key(remote, key);
    for (size_t i = 0; i < QUIC_MAX_LOSSY; i++)
        if (q->lossy[i].until_ns != 0 && memcmp(q->lossy[i].key, key, 16) == 0)
            return &q->lossy[i];
    return NULL;
}

bool lossy_is_known(struct quic *q, const struct addr *remote, uint64_t now_ns)
{
    uint8_t key[16];
    const struct lossy_path *p = find_path(q, remote, key);

    return p != NULL && now_ns < p->until_ns;
}

/* Replaces the entry that expires first. */
static void remember(struct quic *q, const struct addr *remote, uint64_t now_ns)
{
    uint8_t key[16];
    struct lossy_path *p = find_path(q, remote, key);

    for (size_t i = 0; i < QUIC_MAX_LOSSY && p == NULL; i++)
        if (q->lossy[i].until_ns == 0)
            p = &q->lossy[i];
    if (p == NULL)
        p = &q->lossy[0];
    for (size_t i = 0; i < QUIC_MAX_LOSSY && p->until_ns != 0; i++)
        if (q->lossy[i].until_ns < p->until_ns)
            p = &q->lossy[i];
    memcpy(p->key, key, sizeof key);
    p->until_ns = now_ns + LOSSY_NS;
}

/* True if packets were queued on the path. An overflowing queue adds a large
 * share to the RTT. */
static bool was_full(const struct loss_watch *w, const ngtcp2_conn_info *info)
{
    return w->rtt_ns > info->min_rtt + info->min_rtt / 8 + CLOCK_NS_PER_MS;
}

static bool notify_watch(struct conn *c)
{
    const struct quic_watch *watch = &c->q->cfg.watch;

    return c->is_watched && watch->lossy != NULL && watch->lossy(c, watch->arg);
}

/* Once per round trip, check for losses and classify them. */
static void count_losses(struct conn *c, const ngtcp2_conn_info *info)
{
    struct loss_watch *w = &c->losses;
    uint64_t lost = conn_count_lost(c);

    if (lost > w->lost && was_full(w, info))
        w->full++;
    else if (lost > w->lost)
        w->random++;
    w->lost = lost;
    w->rtt_ns = 0;
}

/* A connection that began on a congested path, or between busy nodes, has never measured the round
 * trip without queueing. An older connection on the same path may have. */
static bool is_path_long(const struct quic *q, const struct addr *remote)
{
    LIST_FOREACH (it, tmp, &q->conns) {
        const struct conn *c = LIST_ENTRY(it, struct conn, node);
        ngtcp2_conn_info info;
        struct addr at;

        conn_remote(c, &at);
        if (!conn_is_open(c) || !addr_equal(&at, remote))
            continue;
        conn_get_info(c, &info);
        if (info.min_rtt < LONG_RTT_NS)
            return false;
    }
    return true;
}

static bool is_lossy(const struct conn *c, const ngtcp2_conn_info *info,
                     const struct addr *remote)
{
    return (info->min_rtt >= LONG_RTT_NS && is_path_long(c->q, remote)) ||
           c->losses.random >= LOSSES_LEAST + LOSSES_PER_FULL * c->losses.full;
}

void lossy_look(struct conn *c, const ngtcp2_conn_info *info, uint64_t now_ns)
{
    struct loss_watch *w = &c->losses;
    struct addr remote;

    if (!w->is_on || info->min_rtt < RTT_LEAST_NS ||
        info->min_rtt == UINT64_MAX)
        return;
    /* A loss does not slow down a connection that sends little. Path MTU probes
     * are also in flight, but nothing waits for them. */
    if (list_is_empty(&c->sending) || info->bytes_in_flight < info->cwnd / 2)
        return;
    if (info->smoothed_rtt > w->rtt_ns)
        w->rtt_ns = info->smoothed_rtt;
    if (now_ns < w->due_ns)
        return;
    w->due_ns = now_ns + info->smoothed_rtt;
    count_losses(c, info);
    conn_remote(c, &remote);
    if (is_lossy(c, info, &remote))
        lossy_report(c, &remote, now_ns);
}

void lossy_report(struct conn *c, const struct addr *remote, uint64_t now_ns)
{
    remember(c->q, remote, now_ns);
    c->losses.is_on = !notify_watch(c);
}

void lossy_closed(struct conn *c, const struct conn_end *end)
{
    if (c->q->cfg.bbr_on_lossy && end->by_peer && end->is_app &&
        strcmp(end->reason, QUIC_CLOSE_LOSSY) == 0)
        remember(c->q, &c->last.remote, clock_mono_ns());
}

bool conn_is_lossy(const struct conn *c)
{
    struct addr remote;

    conn_remote(c, &remote);
    return c->q != NULL && lossy_is_known(c->q, &remote, clock_mono_ns());
}
