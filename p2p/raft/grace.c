#include "raft/grace.h"

#include "base/minmax.h"

#define NORMAL_PAUSE_MS 200 /* two heartbeats */
#define RECOVERY_MS 1000
#define PAUSE_FACTOR 10
#define FEW_CONSUMERS 3
#define PER_CONSUMER_MS 2000
#define LIMIT_MS 15000

static void note_pause(struct grace *g, uint64_t since_ms, uint64_t now_ms)
{
    uint64_t period = now_ms / GRACE_MEMORY_MS;

    if (period != g->period) {
        g->longest_ms[1] = period == g->period + 1 ? g->longest_ms[0] : 0;
        g->longest_ms[0] = 0;
        g->period = period;
    }
    if (since_ms == 0 || now_ms - since_ms <= NORMAL_PAUSE_MS)
        return;
    g->late_ms = now_ms;
    g->longest_ms[0] = max_u64(g->longest_ms[0], now_ms - since_ms);
}

void grace_note_tick(struct grace *g, uint64_t now_ms)
{
    note_pause(g, g->tick_ms, now_ms);
    g->tick_ms = now_ms;
}

void grace_note_heartbeat(struct grace *g, uint64_t term, uint64_t now_ms)
{
    note_pause(g, term == g->term ? g->heartbeat_ms : 0, now_ms);
    g->heartbeat_ms = now_ms;
    g->term = term;
}

uint64_t grace_ms(const struct grace *g)
{
    uint64_t pause_ms = max_u64(g->longest_ms[0], g->longest_ms[1]);

    return PAUSE_FACTOR * sub_or_zero(pause_ms, NORMAL_PAUSE_MS);
}

uint64_t grace_leaderless_ms(const struct grace *g)
{
    return g->tick_ms < g->late_ms + RECOVERY_MS ? grace_ms(g) : 0;
}

uint64_t grace_limit_ms(size_t consumers)
{
    return min_u64(sub_or_zero(consumers, FEW_CONSUMERS) * PER_CONSUMER_MS,
                   LIMIT_MS);
}
