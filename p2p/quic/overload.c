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

static bool is_background(const struct conn *c)
{
    const struct quic *q = c->q;

    for (size_t i = 0; i < q->cfg.protocols_len; i++)
        if (strcmp(q->protocols[i].alpn, c->alpn) == 0)
            return q->protocols[i].is_background;
    return false;
}

/* A handshake that has begun is completed, because most of its work is done. */
bool overload_drops(const struct conn *c, uint64_t delay_ms)
{
    if (c == NULL)
        return delay_ms > OVERLOAD_HANDSHAKE_MS;
    return delay_ms > OVERLOAD_BACKGROUND_MS && c->state == CONN_OPEN &&
           is_background(c);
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
