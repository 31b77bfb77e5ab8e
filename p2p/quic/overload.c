#include "quic/overload.h"

#include <string.h>

#include "base/minmax.h"
#include "quic/conn_int.h"
#include "quic/endpoint_int.h"

/* The limit keeps the restart of a peer from going unnoticed for long. */
#define PROBE_FACTOR_MAX 8
/* A longer mean round trip is a sign of queues rather than of distance. */
#define SLOW_RTT_MS 500
#define SLACK_FACTOR 10
#define SLACK_MAX_MS 5000
#define LAG_FACTOR 4

static bool is_background(const struct quic *q, const char *alpn)
{
    for (size_t i = 0; i < q->cfg.protocols_len; i++)
        if (strcmp(q->protocols[i].alpn, alpn) == 0)
            return q->protocols[i].is_background;
    return false;
}

/* A handshake that has begun is completed, because most of its work is done. */
bool overload_drops(const struct conn *c, uint64_t delay_ms)
{
    if (c == NULL)
        return delay_ms > OVERLOAD_HANDSHAKE_MS;
    return delay_ms > OVERLOAD_BACKGROUND_MS && c->state == CONN_OPEN &&
           is_background(c->q, c->alpn);
}

uint64_t overload_probe_ms(uint64_t probe_ms, uint64_t rtt_ms,
                           uint64_t silent_ms)
{
    uint64_t slow_ms = max_u64(rtt_ms, silent_ms) / 2;

    return min_u64(max_u64(probe_ms, slow_ms), PROBE_FACTOR_MAX * probe_ms);
}

uint64_t overload_slack_ms(uint64_t mean_rtt_ms)
{
    if (mean_rtt_ms <= SLOW_RTT_MS)
        return 0;
    return min_u64(SLACK_FACTOR * (mean_rtt_ms - SLOW_RTT_MS), SLACK_MAX_MS);
}

uint64_t overload_add_lag(uint64_t until_ms, uint64_t lag_ms, uint64_t now_ms)
{
    uint64_t grace_ms;

    if (lag_ms <= OVERLOAD_NORMAL_LAG_MS ||
        until_ms >= now_ms + OVERLOAD_GRACE_MAX_MS)
        return until_ms;
    /* The time in which the node did not run is no evidence of its recovery. */
    grace_ms = sub_or_zero(until_ms + lag_ms, now_ms) +
               min_u64(LAG_FACTOR * (lag_ms - OVERLOAD_NORMAL_LAG_MS),
                       OVERLOAD_BEHIND_MS);
    return now_ms + min_u64(grace_ms, OVERLOAD_GRACE_MAX_MS);
}

/* After a pause, other timers may run before the endpoint's overdue alarm. */
uint64_t overload_grace_ms(const struct quic *q)
{
    uint64_t now_ms, until_ms;

    if (q == NULL)
        return 0;
    now_ms = loop_now_ms(q->loop);
    until_ms = overload_add_lag(q->behind_until_ms,
                                sub_or_zero(now_ms, q->alarm_ms), now_ms);
    return min_u64(sub_or_zero(until_ms, now_ms), OVERLOAD_GRACE_MAX_MS);
}

bool overload_is_recovering(const struct quic *q)
{
    uint64_t now_ms = loop_now_ms(q->loop);

    return now_ms < q->behind_until_ms &&
           q->behind_until_ms <= q->late_ms + OVERLOAD_GRACE_MAX_MS &&
           now_ms >= q->late_ms + OVERLOAD_RECOVERY_MS &&
           sub_or_zero(now_ms, q->alarm_ms) <= OVERLOAD_NORMAL_LAG_MS;
}

/* An address can be forged, so each preferred peer has a rate of its own rather than no limit. */
bool overload_admits(struct quic *q, const struct quic_datagram *d)
{
    uint64_t per_s = OVERLOAD_PACED_PER_S;

    if (d->queued_ms <= OVERLOAD_PACE_MS)
        return true;
    for (size_t i = 0; i < q->preferred_len; i++)
        if (addr_equal(&q->preferred[i].addr, &d->remote))
            return rate_take(&q->preferred[i].handshakes, per_s, d->now_ns);
    if (d->queued_ms > OVERLOAD_HANDSHAKE_MS)
        return false;
    if (d->queued_ms > OVERLOAD_BACKGROUND_MS)
        per_s /= 4;
    return rate_take(&q->handshakes, per_s, d->now_ns);
}

/* Returns `preferred_len` if the peer is not preferred. */
static size_t find_preferred(const struct quic *q, const struct node_id *peer)
{
    size_t i = 0;

    while (i < q->preferred_len && !node_id_equal(&q->preferred[i].id, peer))
        i++;
    return i;
}

size_t overload_dial_limit(const struct quic *q, const struct node_id *peer,
                           const char *alpn, bool has_pong)
{
    size_t limit = quic_is_behind(q) && !overload_is_recovering(q)
                       ? OVERLOAD_DIALS_BEHIND
                       : OVERLOAD_DIALS;

    if (find_preferred(q, peer) < q->preferred_len)
        return SIZE_MAX;
    return limit / 2 + (has_pong ? limit / 4 : 0) +
           (is_background(q, alpn) ? 0 : limit / 4);
}

void overload_prefer_peer(struct conn *c)
{
    struct quic *q = c->q;
    size_t i = min_u64(find_preferred(q, &c->peer), QUIC_MAX_PREFERRED - 1);

    q->preferred_len += i == q->preferred_len;
    memmove(q->preferred + 1, q->preferred, i * sizeof *q->preferred);
    q->preferred[0] = (struct preferred_peer){.id = c->peer};
    conn_remote(c, &q->preferred[0].addr);
}

void overload_exempt(struct conn *c)
{
    struct quic *q = c->q;

    if (!conn_is_open(c))
        return;
    if (!c->is_exempt && q->cfg.max_conns == QUIC_DEFAULT_CONNS) {
        c->is_exempt = true;
        q->exempt_len++;
    }
    if (c->counted_ip && q->cfg.max_conns_per_ip == QUIC_DEFAULT_CONNS_PER_IP) {
        c->counted_ip = false;
        quic_ip_release(q, c->ip_key);
    }
}
