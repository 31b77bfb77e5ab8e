#include "transfers/background.h"

#include "transfers/transfer_int.h"

/* A VM pauses between its reads. */
#define READ_LINGER_MS 1000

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

void transfer_update_background(struct transfer *t)
{
    uint64_t now_ms = loop_now_ms(t->transfers->cfg.loop);
    bool yields_to_read = now_ms < t->transfers->yield_until_ms && may_yield(t);

    if ((t->is_background || yields_to_read) &&
        pulls_include(t->transfers, &t->hash))
        t->read_until_ms = now_ms + READ_LINGER_MS;
    t->sources.is_background =
        now_ms >= t->read_until_ms &&
        (yields_to_read || (t->is_background && !delays_transfer(t)));
}

/* The next tick applies it to the transfers. */
void transfers_yield_to_read(struct transfers *ts)
{
    ts->yield_until_ms = loop_now_ms(ts->cfg.loop) + READ_LINGER_MS;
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
