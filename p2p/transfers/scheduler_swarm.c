/* Swarms: many nodes fetch a blob at once, and its complete holders send each unit about once.
 *
 * The scheduler keeps a demand open at each holder (blobs/demand.h). If the holder has few getters,
 * the demand is empty, and the response only names nearby holders. Otherwise the holder is rationed: it
 * gets requests only for what it has granted (blobs/ration.h), and the fetch is in a swarm. In a swarm:
 *
 * - The fetch dials only invited sources: referrals, the nodes that observe this one, and a few
 *   further holders. Its work therefore does not depend on the size of the swarm.
 * - It has at most one request to each source, and requests nothing twice. A source that is too slow
 *   (base/slow_source.h) compared with the best other one loses its request and pauses.
 * - A long read counts as a reader, so that its units come from several sources.
 *
 * The proof of the size, zeros and short reads need no grant. Neither does one piece after
 * PATIENCE_MS without progress, so a holder cannot stall the fetch by granting nothing. */
#include "base/minmax.h"
#include "blobs/blobs_limits.h"
#include "transfers/scheduler.h"

/* A fetch wants this many other getters. It asks for fewer at first, because later getters will be
 * referred to it. */
#define SWARM_PEERS 6
#define FIRST_PEERS 3

/* Another getter is judged after GRACE_RATIO times the usual duration of a request, and after half of
 * that at the end of the fetch. A source that is too slow pauses for PAUSE_RATIO times the duration of
 * its request. */
#define GRACE_RATIO 4
#define USUAL_MIN_MS 400
#define USUAL_FIRST_MS 1000
#define PAUSE_RATIO 10
#define PAUSE_MAX_MS 30000

/* Concurrent requests. When requests take longer than planned, more of them would only wait in queues.
 * A request that takes twice the usual time waits for a slow source, and does not count. */
#define WINDOW_MIN 3
#define WINDOW_MAX 12

/* The wait for the first response of a holder, including the dial, and its extension in a crowd. */
#define VERDICT_MS 3000
#define CROWD_VERDICT_MS 9000

#define PATIENCE_MS 4000
#define REFRESH_MS 2000 /* between two updates of an open demand */

/* A holder divides a large blob into this many grants. */
#define MIN_PIECES 64
#define MAX_PIECES 1024

static bool is_connected(const struct scheduler_source *s)
{
    return s->state == FETCH_READY || s->state == FETCH_ASKING;
}

bool scheduler_is_rationed(const struct scheduler *c, size_t source)
{
    return c->swarm[source].is_rationed && is_connected(&c->source[source]);
}

bool scheduler_is_in_swarm(const struct scheduler *c)
{
    for (size_t i = 0; i < c->sources; i++)
        if (scheduler_is_rationed(c, i))
            return true;
    return false;
}

bool scheduler_expects_rationing(const struct scheduler *c, size_t source)
{
    return c->is_crowded && c->swarm[source].is_holder &&
           !c->swarm[source].has_responded;
}

bool scheduler_awaits_grant(const struct scheduler *c)
{
    for (size_t i = 0; i < c->sources; i++)
        if (scheduler_is_rationed(c, i) &&
            !ranges_is_empty(&c->swarm[i].demand.sets[DEMAND_ANY]))
            return true;
    return false;
}

uint64_t scheduler_invited_only_ms(const struct scheduler *c)
{
    uint64_t until_ms = 0;

    if (scheduler_is_in_swarm(c))
        return UINT64_MAX;
    for (size_t i = 0; i < c->sources; i++) {
        const struct swarm_source *s = &c->swarm[i];

        if (s->is_holder && s->has_responded)
            return 0;
        if (s->is_holder && c->source[i].state != FETCH_FAILED)
            until_ms =
                max_u64(until_ms,
                        s->verdict_ms + (c->is_crowded ? CROWD_VERDICT_MS : 0));
    }
    return until_ms;
}

void scheduler_reset_swarm(struct scheduler *c, size_t source)
{
    struct swarm_source *s = &c->swarm[source];

    demand_clear(&s->demand);
    ranges_clear(&s->grant);
    ranges_clear(&s->taken);
    s->is_rationed = s->is_open = s->has_responded = false;
    s->request = 0;
}

/* ---- events -------------------------------------------------------------*/

void scheduler_invite(struct scheduler *c, uint64_t now,
                      const struct fetch_event *ev)
{
    struct swarm_source *s = &c->swarm[ev->source];

    if (!s->is_invited && ev->begin != 0 && c->cfg.may_swarm &&
        c->cfg.is_large) {
        s->is_holder = c->is_plan_stale = true;
        s->verdict_ms = now + VERDICT_MS;
    }
    s->is_invited = true;
}

void scheduler_follow_long_read(struct scheduler *c)
{
    size_t kept = 0;
    uint64_t first = UINT64_MAX;

    if (!scheduler_is_in_swarm(c))
        return;
    for (size_t i = 0; i < c->reads.len; i++) {
        const struct range *r = &c->reads.at[i];

        if (r->end - r->begin < PLAN_PIECE_MIN / c->cfg.unit_bytes)
            c->reads.at[kept++] = *r;
        else
            first = min_u64(first, r->begin);
    }
    c->reads.len = kept;
    if (first == UINT64_MAX)
        return;
    c->reader_unit = min_u64(c->reader_unit, first);
    c->read_ms = UINT64_MAX;
    c->are_reads_waiting = false;
}

/* All getters have begun with the same units, so those requests are dropped. */
static void begin_rationing(struct scheduler *c, uint64_t now, size_t source,
                            struct fetch_actions *a)
{
    c->swarm[source].is_rationed = true;
    c->swarm[source].waiting_ms = now;
    for (size_t i = 0; i < c->sources; i++)
        c->source[i].small_units = 0;
    for (size_t i = c->requests_len; i-- > 0;) {
        const struct scheduler_request *q = &c->requests[i];

        if (q->source != source || q->is_zeros ||
            q->wire_units * c->cfg.unit_bytes < PLAN_PIECE_MIN)
            continue;
        scheduler_act(a, FETCH_DROP)->id = q->id;
        scheduler_remove_request(c, now, i);
    }
    scheduler_follow_long_read(c);
}

enum err scheduler_note_grant(struct scheduler *c, uint64_t now,
                              const struct fetch_event *ev,
                              struct fetch_actions *a)
{
    struct swarm_source *s = &c->swarm[ev->source];

    c->is_plan_stale = c->is_all_stale = true;
    s->is_open = false;
    s->is_holder = s->is_holder && ev->err == ERR_OK;
    if (!s->is_holder || ev->begin == 0) {
        scheduler_reset_swarm(c, ev->source);
        s->has_responded = true;
        return ERR_OK;
    }
    s->has_responded = true;
    if (!s->is_rationed)
        begin_rationing(c, now, ev->source, a);
    return ranges_copy(&s->grant, ev->units);
}

/* The other sources must be found and dialled again, because the missing units may be only there. */
void scheduler_note_incomplete(struct scheduler *c, size_t source)
{
    scheduler_reset_swarm(c, source);
    c->swarm[source].is_holder = false;
    c->swarm[source].has_responded = true;
}

enum err scheduler_note_taken(struct scheduler *c, const struct fetch_event *ev)
{
    for (size_t i = 0; ev->id != 0 && i < c->sources; i++)
        if (c->swarm[i].request == ev->id)
            return ranges_add(&c->swarm[i].taken, ev->begin, ev->end);
    return ERR_OK;
}

/* ---- requests -----------------------------------------------------------*/

/* The rules for a site take precedence. */
bool scheduler_follows_swarm(const struct scheduler *c, size_t source)
{
    return scheduler_is_rationed(c, source) ||
           (scheduler_is_in_swarm(c) && !scheduler_is_neighbour(c, source));
}

static bool is_ordinary(const struct scheduler_request *q)
{
    return !q->is_zeros && !q->is_read;
}

static bool holds_rest(const struct scheduler *c, size_t source)
{
    const struct scheduler_source *s = &c->source[source];

    if (c->swarm[source].is_holder)
        return true;
    for (size_t i = 0; i < c->missing.len && !s->holds_all; i++)
        if (!ranges_has_all(&s->holds, c->missing.at[i].begin,
                            c->missing.at[i].end))
            return false;
    return ranges_is_empty(&s->lacks);
}

static bool is_other_usable(const struct scheduler *c, uint64_t now,
                            size_t source, size_t other)
{
    return other != source && is_connected(&c->source[other]) &&
           !c->source[other].is_liar && now >= c->swarm[other].paused_until_ms;
}

/* The best rate of the sources that could replace this one; 0: there are none. A rationed holder is
 * replaced only by a source that has all missing units. */
static uint64_t available_rate(const struct scheduler *c, uint64_t now,
                               size_t source)
{
    uint64_t rate = 0;

    for (size_t i = 0; i < c->sources; i++) {
        if (!is_other_usable(c, now, source, i))
            continue;
        if (!c->swarm[source].is_rationed ||
            (scheduler_is_outside(c, i) == scheduler_is_outside(c, source) &&
             holds_rest(c, i)))
            rate = max_u64(rate, scheduler_rate(c, i, now));
    }
    return rate;
}

uint64_t scheduler_replacement_rate(const struct scheduler *c, uint64_t now,
                                    size_t source)
{
    uint64_t rate = 0;

    for (size_t i = 0; i < c->sources; i++)
        if (is_other_usable(c, now, source, i) &&
            c->source[i].small_units == 0 && holds_rest(c, i))
            rate = max_u64(rate, scheduler_rate(c, i, now));
    return rate;
}

/* The last holder may be the only source of a piece, so it does not pause. */
static bool is_pausing(const struct scheduler *c, uint64_t now, size_t source)
{
    return now < c->swarm[source].paused_until_ms &&
           (!c->swarm[source].is_rationed ||
            available_rate(c, now, source) > 0);
}

bool scheduler_swarm_has_room(const struct scheduler *c, uint64_t now,
                              size_t source)
{
    const struct scheduler_source *s = &c->source[source];
    uint64_t window = c->usual_ms > 0
                          ? WINDOW_MAX * pace_piece_ms(&s->pace) / c->usual_ms
                          : WINDOW_MAX;
    size_t open = 0;

    for (size_t i = 0; i < c->requests_len; i++) {
        if (c->requests[i].source == source && is_ordinary(&c->requests[i]))
            return false;
        open += is_ordinary(&c->requests[i]) &&
                now - c->requests[i].asked_ms < 2 * c->usual_ms;
    }
    return !is_pausing(c, now, source) &&
           (c->swarm[source].is_holder ||
            (s->holds_known && open < max_u64(window, WINDOW_MIN)));
}

void scheduler_note_duration(struct scheduler *c, uint64_t now,
                             const struct scheduler_request *q)
{
    uint64_t ms = max_u64(now - q->asked_ms, USUAL_MIN_MS);

    if (is_ordinary(q) && scheduler_follows_swarm(c, q->source))
        c->usual_ms =
            (7 * (c->usual_ms > 0 ? c->usual_ms : USUAL_FIRST_MS) + ms) / 8;
}

static uint64_t grace_ms(const struct scheduler *c, size_t source)
{
    uint64_t usual_ms = max_u64(c->usual_ms > 0 ? c->usual_ms : USUAL_FIRST_MS,
                                pace_piece_ms(&c->source[source].pace));

    if (c->swarm[source].is_rationed)
        return usual_ms;
    return usual_ms * GRACE_RATIO / (ranges_is_empty(&c->free) ? 2 : 1);
}

/* A sequence may begin with only one invited holder. If that one is too slow compared with the other
 * getters, the next sources are dialled too, because they are probably complete. */
static void invite_replacements(struct scheduler *c, uint64_t now,
                                size_t source)
{
    if (!c->cfg.is_sequence || !c->swarm[source].is_rationed ||
        !scheduler_is_too_slow(c, now, source, USUAL_MIN_MS,
                               scheduler_others(c, source, now)))
        return;
    for (size_t i = 0; i < min_u64(c->sources, SWARM_HOLDERS); i++)
        c->swarm[i].is_invited |= !c->source[i].is_reserve;
}

void scheduler_pause_slow(struct scheduler *c, uint64_t now, size_t source,
                          struct fetch_actions *a)
{
    invite_replacements(c, now, source);
    if (!scheduler_fails_trial(c, now, source, grace_ms(c, source),
                               available_rate(c, now, source)))
        return;
    for (size_t i = c->requests_len; i-- > 0;) {
        const struct scheduler_request *q = &c->requests[i];

        if (q->source != source || q->is_zeros)
            continue;
        scheduler_note_duration(c, now, q);
        c->swarm[source].paused_until_ms =
            now + min_u64(PAUSE_RATIO * (now - q->asked_ms), PAUSE_MAX_MS);
        scheduler_act(a, FETCH_DROP)->id = q->id;
        scheduler_remove_request(c, now, i);
    }
}

/* The speed of an untried source is unknown, and a large piece from a slow one would be missed for long. */
uint64_t scheduler_swarm_piece(const struct scheduler *c, uint64_t now,
                               size_t source)
{
    const struct pace *p = &c->source[source].pace;
    uint64_t bytes = c->site.units * c->cfg.unit_bytes;
    uint64_t piece = scheduler_rate(c, source, now) / 1000 * pace_piece_ms(p);

    piece = min_u64(piece, PLAN_PIECE_MAX);
    if (c->swarm[source].is_rationed)
        piece = max_u64(min_u64(piece, bytes / MIN_PIECES), bytes / MAX_PIECES);
    return max_u64(piece / PLAN_PIECE_MIN, 1) * PLAN_PIECE_MIN;
}

static bool is_out_of_patience(const struct scheduler *c, uint64_t now,
                               const struct swarm_source *s)
{
    uint64_t since_ms = ranges_is_empty(&s->demand.sets[DEMAND_FIRST])
                            ? c->hope_ms
                            : s->first_ms;

    return !ranges_is_empty(&s->demand.sets[DEMAND_ANY]) &&
           now >= max_u64(since_ms, s->waiting_ms) + PATIENCE_MS;
}

enum err scheduler_plan_rationed(struct scheduler *c, uint64_t now,
                                 size_t source, struct plan_wish *wish,
                                 struct ranges *out)
{
    static const struct ranges none;
    struct swarm_source *s = &c->swarm[source];
    enum err e = plan_held(wish->free, &s->grant, wish->lacks, out);
    uint64_t next;

    s->grant.len = 0;
    if (e == ERR_OK && !ranges_is_empty(out)) {
        s->request = c->last_id + 1;
        s->waiting_ms = now;
        return ERR_OK;
    }
    if (e == ERR_OK)
        e = plan_held(wish->free, &c->urgent, wish->lacks, out);
    if (e != ERR_OK || !ranges_is_empty(out))
        return e;
    if (!c->is_count_known && c->source[source].state == FETCH_READY) {
        wish->piece = 1;
        wish->early = &none;
    } else if (!is_out_of_patience(c, now, s)) {
        return ERR_OK;
    }
    s->waiting_ms = now;
    return plan_piece(wish, out, &next);
}

/* ---- demands ------------------------------------------------------------*/

static uint64_t count_wanted_peers(const struct scheduler *c, uint64_t now,
                                   size_t source)
{
    uint64_t peers = 0;

    if ((c->site.is_shared && !c->site.is_gateway) ||
        c->sources == FETCH_MAX_SOURCES)
        return 0;
    for (size_t i = 0; i < c->sources; i++)
        peers += (c->swarm[i].is_invited || is_connected(&c->source[i])) &&
                 !c->swarm[i].is_holder && now >= c->swarm[i].paused_until_ms &&
                 c->source[i].state != FETCH_FAILED && !c->source[i].is_lost;
    if (!c->swarm[source].is_rationed)
        return min_u64(sub_or_zero(SWARM_PEERS, peers), FIRST_PEERS);
    return max_u64(sub_or_zero(SWARM_PEERS, peers),
                   now - c->hope_ms >= PATIENCE_MS);
}

/* Remove the units that a source without rationing can bring. */
static enum err keep_rare(const struct scheduler *c, uint64_t now,
                          struct ranges *units)
{
    struct ranges held = {0};
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < c->sources && units->len > 0; i++) {
        const struct scheduler_source *s = &c->source[i];

        if (!is_connected(s) || !s->holds_known || s->is_liar ||
            now < c->swarm[i].paused_until_ms || c->swarm[i].is_holder)
            continue;
        e = plan_held(units, s->holds_all ? NULL : &s->holds, &s->lacks, &held);
        if (e == ERR_OK)
            e = ranges_subtract(units, &held);
    }
    ranges_clear(&held);
    return e;
}

static enum err list_first(const struct plan_wish *wish,
                           const struct ranges *rare, struct ranges *out)
{
    static const struct ranges none;
    struct ranges needed = {0};
    enum err e = ranges_copy(&needed, wish->early);

    if (e == ERR_OK && wish->reader != UINT64_MAX)
        e = ranges_add(&needed, wish->reader, wish->reader + wish->window);
    if (e == ERR_OK)
        e = plan_held(rare, &needed, &none, out);
    ranges_clear(&needed);
    out->len = min_u64(out->len, DEMAND_MAX_RANGES);
    return e;
}

/* Getters with too many ranges name different ones. */
static void shorten(struct ranges *set, uint64_t chance)
{
    size_t first;

    if (set->len <= DEMAND_MAX_RANGES)
        return;
    first = chance % (set->len - DEMAND_MAX_RANGES + 1);
    for (size_t i = 0; i < DEMAND_MAX_RANGES; i++)
        set->at[i] = set->at[first + i];
    set->len = DEMAND_MAX_RANGES;
}

static enum err describe_demand(struct scheduler *c, uint64_t now,
                                size_t source, struct demand *d)
{
    struct ranges *any = &d->sets[DEMAND_ANY], *rare = &d->sets[DEMAND_RARE];
    struct plan_wish wish;
    enum err e;

    d->peers = count_wanted_peers(c, now, source);
    if (!c->swarm[source].is_rationed || !c->is_count_known ||
        !scheduler_may_ask_rest(c, now, source))
        return ERR_OK;
    e = scheduler_wish(c, now, source, &wish, any);
    d->piece = wish.piece;
    if (e == ERR_OK)
        e = ranges_subtract(any, wish.lacks);
    if (e == ERR_OK)
        e = ranges_copy(rare, any);
    if (e == ERR_OK)
        e = keep_rare(c, now, rare);
    if (e == ERR_OK)
        e = list_first(&wish, rare, &d->sets[DEMAND_FIRST]);
    shorten(rare, wish.chance);
    shorten(any, wish.chance);
    return e;
}

/* The lowest unit that a reader needs; UINT64_MAX: none. */
static uint64_t first_unit(const struct demand *d)
{
    return d->sets[DEMAND_FIRST].len > 0 ? d->sets[DEMAND_FIRST].at[0].begin
                                         : UINT64_MAX;
}

static bool must_replace(const struct swarm_source *s, uint64_t now,
                         const struct demand *d)
{
    const struct ranges *old = s->demand.sets;

    if (!s->is_open || d->peers > s->demand.peers ||
        (ranges_is_empty(&old[DEMAND_ANY]) &&
         !ranges_is_empty(&d->sets[DEMAND_ANY])) ||
        (first_unit(d) != UINT64_MAX &&
         !ranges_has(&old[DEMAND_FIRST], first_unit(d))))
        return true;
    return now - s->sent_ms >= REFRESH_MS &&
           (!ranges_equal(&old[DEMAND_RARE], &d->sets[DEMAND_RARE]) ||
            !ranges_equal(&old[DEMAND_ANY], &d->sets[DEMAND_ANY]));
}

static enum err update_demand(struct scheduler *c, uint64_t now, size_t source,
                              struct fetch_actions *a)
{
    struct swarm_source *s = &c->swarm[source];
    struct demand d = {.is_sequence = c->cfg.is_sequence,
                       .is_first = !s->has_responded,
                       .is_rationed = s->is_rationed};
    struct fetch_action *act;
    enum err e = describe_demand(c, now, source, &d);

    s->checked_ms = now;
    if (first_unit(&d) != s->first_unit)
        s->first_ms = now;
    s->first_unit = first_unit(&d);
    if (e != ERR_OK || !must_replace(s, now, &d)) {
        demand_clear(&d);
        return e;
    }
    if (ranges_is_empty(&s->demand.sets[DEMAND_ANY]))
        s->waiting_ms = now;
    demand_clear(&s->demand);
    s->demand = d;
    s->demand.sets[DEMAND_TAKEN] = s->taken;
    ranges_init(&s->taken);
    s->grant.len = 0;
    s->is_open = true;
    s->sent_ms = now;
    act = scheduler_act(a, FETCH_DEMAND);
    act->source = source;
    act->demand = &s->demand;
    return ERR_OK;
}

/* A demand ends the previous grant, so it waits for the request of that grant. */
static bool is_demand_due(const struct scheduler *c, uint64_t now,
                          size_t source)
{
    const struct swarm_source *s = &c->swarm[source];

    if (!s->is_holder || !is_connected(&c->source[source]) ||
        c->source[source].is_liar ||
        scheduler_find_request(c, s->request) < c->requests_len)
        return false;
    if (!s->is_rationed)
        return !s->is_open;
    /* The grant waits for spare capacity. */
    if (c->spare != NULL && c->rest_due_ms != UINT64_MAX &&
        !ranges_is_empty(&s->grant))
        return false;
    /* A grant that arrives during the request for the size would remain unused. */
    if (!scheduler_swarm_has_room(c, now, source))
        return !s->is_open && !c->is_count_known;
    return !s->is_open || now - s->checked_ms >= SCHEDULER_TICK_MS ||
           (ranges_is_empty(&s->demand.sets[DEMAND_ANY]) &&
            !ranges_is_empty(&c->free));
}

enum err scheduler_send_demands(struct scheduler *c, uint64_t now,
                                struct fetch_actions *a)
{
    enum err e = ERR_OK;

    for (size_t i = 0; e == ERR_OK && i < c->sources; i++)
        if (is_demand_due(c, now, i))
            e = update_demand(c, now, i, a);
    return e;
}
