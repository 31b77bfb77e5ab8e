/* A background fetch makes short requests, at the lower of two rates (limits/spare.h). All fetches of
 * the node share the first, which falls if every source is late: the queue is then on this node's
 * link. The second belongs to the source, and protects the link of that source.
 *
 * The rates count content, so they adapt to compression and omitted blocks as to a faster link. */
#include "base/minmax.h"
#include "transfers/scheduler.h"

#define US_PER_MS 1000

/* The least duration of a request at each rate. */
#define NODE_PIECE_MS 12
#define SOURCE_PIECE_MS 32
/* Several requests overlap the wait for a distant source or a slow disk. A single long response would
 * arrive as a burst, which displaces other traffic between two samples. */
#define DEPTH_MIN 2
#define DEPTH_MAX 8
/* A source in a swarm gets one request at a time, which must last several times the wait. */
#define SWARM_PIECE_LATENCIES 4
/* A rationed source is also idle during the wait for each grant. */
#define GRANT_PIECE_MS 60

#define SERVICE_PERIOD_US 500000
#define TRICKLE_PAUSE_MS 30000

void scheduler_set_background(struct scheduler *c, struct spare_rate *shared)
{
    if (c->spare != shared)
        c->is_plan_stale = c->is_all_stale = true;
    c->spare = shared;
}

static bool is_yielding(const struct scheduler *c,
                        const struct background_source *s, uint64_t now_us)
{
    return spare_is_yielding(&s->rate, now_us) ||
           spare_is_yielding(c->spare, now_us);
}

bool scheduler_note_delay(struct scheduler *c, uint64_t now, size_t source,
                          const struct delay_sample *d)
{
    struct background_source *s = &c->source[source].background;
    uint64_t now_us = now * US_PER_MS, rtt_us;

    /* Responses that have waited at the source can begin without a new measurement between them. */
    if (d->id == s->sample_id)
        return is_yielding(c, s, now_us);
    s->sample_id = d->id;
    if (d->path_rtt_us != 0)
        path_delay_seed(&s->path, now_us, d->path_rtt_us);
    path_delay_sample(&s->path, now_us, d->rtt_us, is_yielding(c, s, now_us));
    if (d->first_byte_us != 0)
        recent_min_add(&s->service, now_us, SERVICE_PERIOD_US,
                       sub_or_zero(d->first_byte_us, d->rtt_us));
    rtt_us = sub_or_zero(d->rtt_us, s->path.margin_us);
    spare_sample(&s->rate, now_us, rtt_us, s->path.base_us);
    spare_sample(c->spare, now_us, rtt_us, s->path.base_us);
    return is_yielding(c, s, now_us);
}

/* The wait for the first byte of a response, without queues. */
static uint64_t latency_us(const struct background_source *s)
{
    return s->path.base_us + s->path.margin_us + s->service.least;
}

size_t scheduler_background_depth(const struct scheduler *c, size_t source)
{
    uint64_t ms = latency_us(&c->source[source].background) / US_PER_MS;

    /* Rounding can halve a request, and the depth covers the wait twice. */
    return min_u64(DEPTH_MIN + 4 * ms / NODE_PIECE_MS, DEPTH_MAX);
}

/* The fetch sets the pace itself, and requests nothing twice. It therefore cannot compare its sources,
 * but a single byte now and then must not keep a request open. */
void scheduler_pause_trickle(struct scheduler *c, uint64_t now, size_t source,
                             struct fetch_actions *a)
{
    if (!scheduler_fails_trial(
            c, now, source, SCHEDULER_SLOW_MS,
            min_u64(scheduler_replacement_rate(c, now, source), SPARE_FLOOR)))
        return;
    scheduler_drop_requests(c, now, source, a);
    c->swarm[source].paused_until_ms = now + TRICKLE_PAUSE_MS;
}

bool scheduler_has_spare(struct scheduler *c, uint64_t now, size_t source)
{
    struct scheduler_source *s = &c->source[source];
    uint64_t due;

    if (c->spare == NULL)
        return true;
    due = max_u64(c->spare->due_us, s->background.rate.due_us) / US_PER_MS;
    if (now < c->swarm[source].paused_until_ms &&
        scheduler_replacement_rate(c, now, source) > 0)
        due = max_u64(due, now + SCHEDULER_TICK_MS);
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
    ms = scheduler_follows_swarm(c, source)
             ? SWARM_PIECE_LATENCIES * latency_us(s) / US_PER_MS
             : 4 * latency_us(s) / DEPTH_MAX / US_PER_MS;
    ms = min_u64(ms, PLAN_PIECE_MS);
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
