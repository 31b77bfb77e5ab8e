#include "raft/pacing.h"

#define QUIET_PER_SERVER_MS 50
#define QUIET_MIN_MS 1000
#define QUIET_MAX_MS 2500
/* A resting consumer tolerates less delay, so a slow response ends the rest. */
#define CALM_BEATS 4
#define CALM_RESPONSE_MS 250

static uint64_t clamp_ms(uint64_t ms, uint64_t min, uint64_t max)
{
    return ms < min ? min : ms > max ? max : ms;
}

uint64_t pacing_quiet_ms(size_t servers)
{
    return clamp_ms(servers * QUIET_PER_SERVER_MS, QUIET_MIN_MS, QUIET_MAX_MS);
}

uint64_t pacing_lost_ms(size_t servers)
{
    return 3 * pacing_quiet_ms(servers);
}

uint64_t pacing_rest_ms(size_t servers)
{
    return clamp_ms(pacing_lost_ms(servers) - QUIET_MAX_MS,
                    pacing_quiet_ms(servers), UINT64_MAX);
}

static bool has_news(const struct pacing *p,
                     const struct raft_append_entries *a)
{
    return a->n_entries > 0 || a->prev_log_index != p->end ||
           a->leader_commit != p->commit;
}

static bool has_new_keys(const struct pacing *p,
                         const struct raft_append_entries *a)
{
    return p->commit < p->last_command && has_news(p, a);
}

static uint64_t heartbeat_ms(const struct pacing *p,
                             const struct raft_append_entries *a,
                             size_t servers)
{
    return p->is_light && p->calm_beats >= CALM_BEATS && !has_new_keys(p, a)
               ? pacing_rest_ms(servers)
               : pacing_quiet_ms(servers);
}

/* Each pause is as long as the silence before it, so the pauses double. */
static bool is_retry_due(const struct pacing *p, uint64_t now_ms)
{
    uint64_t last_ms = p->sent_ms > p->silent_ms ? p->sent_ms : p->silent_ms;

    return now_ms - last_ms >= clamp_ms(last_ms - p->silent_ms,
                                        PACING_RETRY_FIRST_MS,
                                        PACING_RETRY_MAX_MS);
}

void pacing_require(struct pacing *p, uint64_t index)
{
    if (index > p->needed)
        p->needed = index;
}

static bool has_needed_entries(const struct pacing *p)
{
    return p->end >= p->needed && p->commit >= p->needed;
}

bool pacing_allows(const struct pacing *p, const struct raft_append_entries *a,
                   size_t servers, uint64_t now_ms)
{
    if (p->silent_ms != 0)
        return is_retry_due(p, now_ms);
    if (p->sent_ms == 0 || p->was_rejected ||
        now_ms - p->sent_ms >= heartbeat_ms(p, a, servers))
        return true;
    if (p->is_light && has_needed_entries(p) &&
        a->leader_commit < p->end + PACING_DEFERRED_MAX)
        return false;
    /* The follower would reject entries that follow a dropped message. It rejects the next
     * heartbeat instead, and libraft then sends all missing entries together. */
    if (a->n_entries > 0)
        return a->prev_log_index <= p->end;
    return has_news(p, a);
}

void pacing_note_sent(struct pacing *p, const struct raft_append_entries *a,
                      uint64_t now_ms)
{
    /* The deferred entries may take several messages. */
    if (has_needed_entries(p))
        pacing_require(p, a->leader_commit);
    p->calm_beats = has_new_keys(p, a) ? 0 : p->calm_beats + 1;
    p->sent_ms = now_ms;
    if (p->silent_ms == 0)
        p->silent_ms = now_ms;
    p->end = a->prev_log_index + a->n_entries;
    p->commit = a->leader_commit;
}

void pacing_note_result(struct pacing *p,
                        const struct raft_append_entries_result *r,
                        uint64_t now_ms)
{
    p->was_rejected = r->rejected != 0;
    if (p->silent_ms != 0 && now_ms - p->silent_ms > CALM_RESPONSE_MS)
        p->calm_beats = 0;
    /* A follower may acknowledge a message in several parts. */
    p->silent_ms = p->was_rejected || r->last_log_index >= p->end ? 0 : now_ms;
    if (!p->was_rejected && r->last_log_index > p->end)
        p->end = r->last_log_index;
}
