/* A background fetch makes short requests, at the lower of two rates (limits/spare.h). All fetches of
 * the node share the first, which falls if every source is late: the queue is then on this node's
 * link. The second belongs to the source, and protects the link of that source.
 *
 * The rates count content, so they adapt to compression and omitted blocks as to a faster link. */
#include "base/minmax.h"
#include "transfers/scheduler.h"

#define US_PER_MS 1000

/* The duration of a request at each rate. It also lasts PIECE_LATENCIES times the wait for its first
 * byte, or a distant source or a slow disk would leave the link idle. */
#define NODE_PIECE_MS 12
#define SOURCE_PIECE_MS 32
#define PIECE_LATENCIES 4
/* A rationed source is also idle during the wait for each grant. */
#define GRANT_PIECE_MS 60

/* The base delay must outlast the other traffic, but follow a change of the route. */
#define BASE_PERIOD_US UINT64_C(600000000)
#define LATENCY_PERIOD_US 500000

void scheduler_set_background(struct scheduler *c, struct spare_rate *shared)
{
    if (c->spare != shared)
        c->is_plan_stale = c->is_all_stale = true;
    c->spare = shared;
}

bool scheduler_note_delay(struct scheduler *c, uint64_t now, size_t source,
                          const struct delay_sample *d)
{
    struct background_source *s = &c->source[source].background;
    uint64_t now_us = now * US_PER_MS;

    if (d->path_rtt_us != 0)
        recent_min_add(&s->base, now_us, BASE_PERIOD_US, d->path_rtt_us);
    recent_min_add(&s->base, now_us, BASE_PERIOD_US, d->rtt_us);
    if (d->first_byte_us != 0)
        recent_min_add(&s->latency, now_us, LATENCY_PERIOD_US,
                       s->base.least +
                           sub_or_zero(d->first_byte_us, d->rtt_us));
    spare_sample(&s->rate, now_us, d->rtt_us, s->base.least);
    spare_sample(c->spare, now_us, d->rtt_us, s->base.least);
    return spare_is_yielding(&s->rate, now_us) ||
           spare_is_yielding(c->spare, now_us);
}

bool scheduler_has_spare(struct scheduler *c, uint64_t now, size_t source)
{
    struct scheduler_source *s = &c->source[source];
    uint64_t due;

    if (c->spare == NULL)
        return true;
    due = max_u64(c->spare->due_us, s->background.rate.due_us) / US_PER_MS;
    if (due <= now)
        return true;
    /* The next plan would skip a barren source, and so lose the time. */
    s->is_barren = false;
    c->rest_due_ms = min_u64(c->rest_due_ms, due);
    return false;
}

void scheduler_shorten_wish(const struct scheduler *c, uint64_t now,
                            size_t source, struct plan_wish *wish)
{
    const struct background_source *s = &c->source[source].background;
    uint64_t now_us = now * US_PER_MS, units = 1, ms, bytes;

    if (c->spare == NULL)
        return;
    ms = min_u64(PIECE_LATENCIES * s->latency.least / US_PER_MS, PLAN_PIECE_MS);
    if (scheduler_is_rationed(c, source))
        ms = max_u64(ms, GRANT_PIECE_MS);
    bytes =
        min_u64(spare_get_rate(c->spare, now_us) * max_u64(ms, NODE_PIECE_MS),
                spare_get_rate(&s->rate, now_us) *
                    max_u64(ms, SOURCE_PIECE_MS)) /
        1000;
    /* Powers of two add up to complete frames. */
    while (2 * units * c->cfg.unit_bytes <= bytes)
        units *= 2;
    wish->piece = min_u64(wish->piece, units);
    wish->align = min_u64(wish->align, units);
}

void scheduler_spend_spare(struct scheduler *c, uint64_t now, size_t source,
                           uint64_t bytes)
{
    if (c->spare == NULL)
        return;
    spare_spend(c->spare, now * US_PER_MS, bytes);
    spare_spend(&c->source[source].background.rate, now * US_PER_MS, bytes);
}
