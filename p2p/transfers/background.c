#include "transfers/background.h"

#include "transfers/transfer_int.h"

/* A VM pauses between its reads, and a download between its files. */
#define LINGER_MS 1000

static bool delays_transfer(const struct transfer *t)
{
    LIST_FOREACH (it, tmp, &t->transfers->transfers) {
        const struct transfer *other = LIST_ENTRY(it, struct transfer, node);

        if (!other->is_background && other->state < TRANSFER_PAUSED &&
            (hash_equal(&other->hash, &t->hash) ||
             (list_is_linked(&other->turn.node) &&
              other->turn.priority > PRIORITY_LOW)))
            return true;
    }
    return false;
}

/* A download into the cache keeps the priority of its reader, even after that VM has stopped. */
static bool can_wait(const struct transfer *t)
{
    return t->turn.priority == PRIORITY_LOW ||
           (t->turn.priority == PRIORITY_HIGH &&
            t->keep == TRANSFER_KEEP_CACHE && t->deadline_ms == 0);
}

/* Slowing a transfer down also delays those that wait for its blob. */
static bool may_yield(const struct transfer *t)
{
    LIST_FOREACH (it, tmp, &t->followers)
        if (!can_wait(LIST_ENTRY(it, struct transfer, follow_node)))
            return false;
    return can_wait(t);
}

static void choose_mode(struct transfer *t, uint64_t now_ms)
{
    bool must_yield = now_ms < t->transfers->yield_until_ms && may_yield(t);

    if ((t->is_background || must_yield) &&
        pulls_include(t->transfers, &t->hash))
        t->read_until_ms = now_ms + LINGER_MS;
    t->sources.is_background =
        now_ms >= t->read_until_ms &&
        (must_yield || (t->is_background && !delays_transfer(t)));
}

void transfer_update_background(struct transfer *t)
{
    choose_mode(t, loop_now_ms(t->transfers->cfg.loop));
}

/* The next tick applies it to the transfers. */
void transfers_yield_to_read(struct transfers *ts)
{
    ts->yield_until_ms = loop_now_ms(ts->cfg.loop) + LINGER_MS;
}

/* A transfer that waits for the blob of another receives no bytes itself. */
static bool serves_critical(const struct transfer *t)
{
    LIST_FOREACH (it, tmp, &t->followers)
        if (LIST_ENTRY(it, struct transfer, follow_node)->turn.priority ==
            PRIORITY_CRITICAL)
            return true;
    return t->turn.priority == PRIORITY_CRITICAL;
}

/* Returns whether a critical transfer has received bytes since the previous call. Only bytes from
 * the network count, because copying from a base leaves the link free. */
static bool sample_critical(struct transfers *ts)
{
    bool has_received = false;

    LIST_FOREACH (it, tmp, &ts->active) {
        struct transfer *t = LIST_ENTRY(it, struct transfer, active_node);

        has_received |=
            t->sources.tally.wire > t->wire_sample && serves_critical(t);
        t->wire_sample = t->sources.tally.wire;
    }
    return has_received;
}

void transfers_update_background(struct transfers *ts, uint64_t now_ms)
{
    if (sample_critical(ts) || pulls_have_waiting_read(ts))
        ts->yield_until_ms = now_ms + LINGER_MS;
    LIST_FOREACH (it, tmp, &ts->active) {
        struct transfer *t = LIST_ENTRY(it, struct transfer, active_node);

        if (t->state == TRANSFER_RUNNING)
            choose_mode(t, now_ms);
    }
}

void transfer_set_background(struct transfers *ts, uint64_t id,
                             bool is_background)
{
    struct transfer *t = map_get(&ts->by_id, &id);

    if (t == NULL)
        return;
    t->is_background = is_background;
    transfer_update_background(t);
}

bool transfer_is_yielding(const struct transfers *ts, uint64_t id)
{
    const struct transfer *t = map_get(&ts->by_id, &id);

    if (t != NULL)
        t = map_get(&ts->owners, &t->hash);
    return t != NULL && t->sources.is_background &&
           loop_now_ms(ts->cfg.loop) < t->sources.yields_until_ms;
}
