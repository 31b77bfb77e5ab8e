#include "blobs/send_meter.h"

#include "quic/conn.h"

#define MAJORITY 9 /* of the 16 samples in the history */

/* A speed limit releases its bytes in bursts. Only a longer queue shows that the link is
 * slower than the limit. */
#define BACKLOG_BYTES (64u << 10)
#define IN_FLIGHT_BYTES (8u << 10) /* more than acknowledgements and probes */
#define LOSS_DECAY 0.99 /* for each sample: the loss of about ten seconds */

void send_meter_note(struct send_meter *m, const struct send_note *n)
{
    m->noted |= 1u << n->cause;
    m->unsent += n->unsent;
    if (n->cause == SEND_LIMIT)
        m->limit = n->limit;
}

static bool has_noted(const struct send_meter *m, enum send_cause cause)
{
    return (m->noted & 1u << cause) != 0;
}

static enum send_cause find_cause(const struct send_meter *m,
                                  const struct conn_stats *st)
{
    uint64_t burst = has_noted(m, SEND_LIMIT) ? m->limit.bytes_per_s / 10 : 0;

    if (st->window_stalls != m->stalls) /* the requester reads slowly */
        return SEND_UNKNOWN;
    if (m->unsent > BACKLOG_BYTES + burst)
        return SEND_LINK;
    if (has_noted(m, SEND_LIMIT))
        return SEND_LIMIT;
    if (has_noted(m, SEND_DISK))
        return SEND_DISK;
    if (st->bytes_in_flight > IN_FLIGHT_BYTES)
        return SEND_LINK;
    return has_noted(m, SEND_QUEUE) ? SEND_QUEUE : SEND_UNKNOWN;
}

static void count_loss(struct send_meter *m, const struct conn_stats *st)
{
    uint64_t lost = st->packets_lost > m->lost ? st->packets_lost - m->lost : 0;

    m->recent_packets =
        m->recent_packets * LOSS_DECAY + (double)(st->packets_tx - m->packets);
    m->recent_lost = m->recent_lost * LOSS_DECAY + (double)lost;
    m->packets = st->packets_tx;
    m->lost += lost;
}

void send_meter_sample(struct send_meter *m, const struct conn *c,
                       bool is_cpu_bound)
{
    enum send_cause cause = SEND_UNKNOWN;
    struct conn_stats st;

    if (m->noted != 0) {
        conn_get_stats(c, &st);
        cause = find_cause(m, &st);
        count_loss(m, &st);
        m->stalls = st.window_stalls;
        is_cpu_bound |= st.is_cpu_bound;
    }
    if (cause == SEND_LINK && is_cpu_bound)
        cause = SEND_UNKNOWN;
    for (unsigned k = 0; k < SEND_CAUSES; k++)
        m->history[k] = (uint16_t)(m->history[k] << 1 | (k == cause));
    m->noted = 0;
    m->unsent = 0;
}

void send_meter_get(const struct send_meter *m, struct send_status *out)
{
    *out = (struct send_status){0};
    for (unsigned k = 0; k < SEND_CAUSES; k++)
        if (__builtin_popcount(m->history[k]) >= MAJORITY)
            out->cause = (enum send_cause)k;
    if (out->cause == SEND_LIMIT)
        out->limit = m->limit;
    if (m->recent_lost < m->recent_packets)
        out->loss_ppm =
            (uint32_t)(m->recent_lost / m->recent_packets * SEND_STATUS_PPM);
}
