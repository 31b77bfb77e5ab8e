#include "blobs/ration.h"

#include <assert.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/minmax.h"

#define MIN_SLOTS 6
#define GRANT_RTTS 10
/* The next demand of a getter that replaces its request may take so long. */
#define CANCEL_MS 200
#define REFERRAL_MS 1000 /* between two referrals for one getter */
#define REPEAT_SHARE 4
#define MAX_SENT_RANGES 16384
#define ALIGN_UNITS 64

void ration_init(struct ration *r, uint64_t units, uint64_t seed)
{
    *r =
        (struct ration){.units = units, .random = seed | 1, .slots = MIN_SLOTS};
    /* Several holders of one blob begin at different places. */
    r->cursor = seed % (units / ALIGN_UNITS + 1) * ALIGN_UNITS;
}

static void clear_getter(struct ration_getter *g)
{
    demand_clear(&g->demand);
    ranges_clear(&g->granted);
    ranges_clear(&g->fresh);
}

void ration_clear(struct ration *r)
{
    for (size_t i = 0; i < r->len; i++)
        clear_getter(&r->getters[i]);
    free(r->getters);
    ranges_clear(&r->sent);
    ranges_clear(&r->recent);
    ranges_clear(&r->newest);
}

static size_t draw_below(struct ration *r, size_t bound)
{
    r->random ^= r->random << 13;
    r->random ^= r->random >> 7;
    r->random ^= r->random << 17;
    return r->random % bound;
}

static bool is_waiting(const struct ration_getter *g)
{
    return g->caller.request != NULL;
}

static uint64_t grant_ms(const struct ration_getter *g)
{
    return RATION_GRANT_MS + GRANT_RTTS * g->caller.rtt_ms;
}

static size_t count_busy_slots(const struct ration *r)
{
    size_t n = 0;

    for (size_t i = 0; i < r->len; i++)
        n += r->getters[i].has_slot;
    return n;
}

/* ---- demands ------------------------------------------------------------*/

static enum err find_getter(struct ration *r, uint64_t now_ms,
                            const struct node_id *id,
                            struct ration_getter **out)
{
    for (*out = r->getters; *out < r->getters + r->len; ++*out)
        if (node_id_equal(&(*out)->caller.id, id))
            return ERR_OK;
    if (r->len == RATION_MAX_GETTERS)
        return ERR_LIMIT;
    if (ARRAY_GROW(r->getters, r->len, r->cap) != ERR_OK)
        return ERR_NOMEM;
    *out = &r->getters[r->len++];
    **out = (struct ration_getter){.caller.id = *id, .queued_ms = now_ms};
    return ERR_OK;
}

/* The unused units of a grant count as not sent. A getter that took far too long is
 * a poor start for a piece, so the others go first for a while. */
static enum err end_grant(struct ration *r, uint64_t now_ms,
                          struct ration_getter *g, const struct ranges *taken)
{
    uint64_t ms = now_ms - g->granted_ms;
    enum err e = ranges_subtract(&g->granted, taken);

    if (g->has_slot && !ranges_is_empty(taken) && r->slots < r->len &&
        count_busy_slots(r) >= r->slots)
        r->slots++;
    g->has_slot = false;
    g->queued_ms = ms > 2 * grant_ms(g) ? now_ms + 4 * ms : now_ms;
    if (e == ERR_OK)
        e = ranges_subtract(&g->fresh, taken);
    if (e == ERR_OK)
        e = ranges_subtract(&r->sent, &g->fresh);
    if (e == ERR_OK)
        e = ranges_subtract(&r->recent, &g->granted);
    if (e == ERR_OK)
        e = ranges_subtract(&r->newest, &g->granted);
    g->granted.len = g->fresh.len = 0;
    g->granted_ms = 0;
    return e;
}

enum err ration_add(struct ration *r, uint64_t now_ms,
                    const struct ration_caller *from, struct demand *d,
                    void **replaced)
{
    struct ration_getter *g = NULL;
    enum err e = find_getter(r, now_ms, &from->id, &g);

    assert(from->request != NULL && now_ms > 0);
    *replaced = NULL;
    if (e == ERR_OK && g->granted_ms != 0)
        e = end_grant(r, now_ms, g, &d->sets[DEMAND_TAKEN]);
    for (size_t i = 0; e == ERR_OK && i < DEMAND_SETS; i++)
        e = ranges_clip(&d->sets[i], 0, r->units);
    if (e != ERR_OK)
        return e;
    *replaced = g->caller.request;
    g->caller = *from;
    demand_clear(&g->demand);
    g->demand = *d;
    *d = (struct demand){0};
    return ERR_OK;
}

static void *end_request(struct ration_getter *g, uint64_t active_until_ms)
{
    void *request = g->caller.request;

    g->caller.request = NULL;
    g->active_until_ms = active_until_ms;
    demand_clear(&g->demand);
    return request;
}

void ration_cancel(struct ration *r, uint64_t now_ms, const void *request)
{
    for (size_t i = 0; i < r->len; i++)
        if (r->getters[i].caller.request == request)
            (void)end_request(&r->getters[i], now_ms + CANCEL_MS);
}

/* ---- time ---------------------------------------------------------------*/

static void begin_period(struct ration *r, uint64_t now_ms)
{
    ranges_clear(&r->recent);
    if (now_ms < r->period_end_ms + RATION_RECENT_MS)
        r->recent = r->newest;
    else
        ranges_clear(&r->newest);
    ranges_init(&r->newest);
    r->period_end_ms = now_ms + RATION_RECENT_MS;
    for (struct ration_getter *g = r->getters; g < r->getters + r->len; g++) {
        g->marked = 0;
        /* A piece can take longer than a period. Without memory it is repeated sooner. */
        if (now_ms < g->active_until_ms) {
            (void)!ranges_add_all(&r->recent, &g->granted);
            (void)!ranges_add_all(&r->newest, &g->granted);
        }
    }
    if (r->sent.len > MAX_SENT_RANGES)
        ranges_clear(&r->sent);
}

static void expire(struct ration *r, uint64_t now_ms)
{
    if (now_ms >= r->period_end_ms)
        begin_period(r, now_ms);
    for (size_t i = r->len; i-- > 0;) {
        struct ration_getter *g = &r->getters[i];

        if (g->has_slot && now_ms >= g->granted_ms + grant_ms(g)) {
            g->has_slot = false;
            r->slots -= r->slots > MIN_SLOTS;
        }
        if (!is_waiting(g) && now_ms >= g->active_until_ms + RATION_FORGET_MS) {
            clear_getter(g);
            *g = r->getters[--r->len];
        }
    }
}

uint64_t ration_due_ms(const struct ration *r, uint64_t now_ms)
{
    uint64_t due_ms = UINT64_MAX;

    for (const struct ration_getter *g = r->getters; g < r->getters + r->len;
         g++) {
        if (g->has_slot)
            due_ms = min_u64(due_ms, g->granted_ms + grant_ms(g));
        if (is_waiting(g) && g->demand.is_rationed)
            due_ms = min_u64(due_ms, r->period_end_ms);
        else if (is_waiting(g))
            due_ms = min_u64(due_ms, now_ms + RATION_FORGET_MS);
        else
            due_ms = min_u64(due_ms,
                             g->active_until_ms + (now_ms < g->active_until_ms
                                                       ? 0
                                                       : RATION_FORGET_MS));
    }
    return due_ms;
}

/* ---- referrals ----------------------------------------------------------*/

static bool may_refer(const struct ration_getter *to,
                      const struct ration_getter *g, const struct grant *out)
{
    for (size_t i = 0; i < out->peers_len; i++)
        if (node_id_equal(&out->peers[i], &g->caller.id))
            return false;
    return g != to && g->caller.circle == to->caller.circle;
}

static struct ration_getter *draw_referral(struct ration *r,
                                           const struct ration_getter *to,
                                           const struct grant *out)
{
    size_t first = draw_below(r, r->len);

    for (size_t i = 0; i < r->len; i++)
        if (may_refer(to, &r->getters[(first + i) % r->len], out))
            return &r->getters[(first + i) % r->len];
    return NULL;
}

/* Random links keep the paths between getters short. Of two random getters, the one with fewer links
 * is chosen, because the first getters would otherwise get most links. */
static void add_referrals(struct ration *r, uint64_t now_ms,
                          struct ration_getter *to, struct grant *out)
{
    if (now_ms < to->referral_ms)
        return;
    while (out->peers_len < min_u64(to->demand.peers, GRANT_MAX_PEERS)) {
        struct ration_getter *g = draw_referral(r, to, out);
        struct ration_getter *other = draw_referral(r, to, out);

        if (g == NULL || other == NULL)
            break;
        if (other->links < g->links)
            g = other;
        g->links++;
        to->links++;
        out->peers[out->peers_len++] = g->caller.id;
    }
    if (to->demand.peers > 0)
        to->referral_ms = now_ms + REFERRAL_MS;
}

/* ---- grants -------------------------------------------------------------*/

static bool exceeds(const struct ranges *set, const struct ranges *excluded)
{
    for (size_t i = 0; i < set->len; i++)
        if (!ranges_has_all(excluded, set->at[i].begin, set->at[i].end))
            return true;
    return false;
}

/* Do its other sources have nothing that it needs? */
static bool is_idle(const struct ration_getter *g)
{
    return ranges_equal(&g->demand.sets[DEMAND_RARE],
                        &g->demand.sets[DEMAND_ANY]);
}

static struct ration_getter *find_longest_wait(const struct ration *r,
                                               enum demand_set set,
                                               const struct ranges *excluded,
                                               bool is_for_idle)
{
    struct ration_getter *best = NULL;

    for (struct ration_getter *g = r->getters; g < r->getters + r->len; g++)
        if (is_waiting(g) && (best == NULL || g->queued_ms < best->queued_ms) &&
            (!is_for_idle || is_idle(g)) &&
            exceeds(&g->demand.sets[set], excluded))
            best = g;
    return best;
}

/* Add up to `piece` units of `set` to `out`: from `begin` on, or else from the start. */
static enum err cut_piece(const struct ranges *set, uint64_t begin,
                          uint64_t piece, struct ranges *out)
{
    enum err e = ERR_OK;

    if (!ranges_has_any(set, begin, UINT64_MAX))
        begin = 0;
    for (size_t i = 0; e == ERR_OK && i < set->len && piece > 0 &&
                       out->len < GRANT_MAX_RANGES;
         i++) {
        uint64_t from = max_u64(set->at[i].begin, begin);
        uint64_t len = min_u64(sub_or_zero(set->at[i].end, from), piece);

        e = ranges_add(out, from, from + len);
        piece -= len;
    }
    return e;
}

/* A getter can claim to have taken anything. It may therefore keep only a quarter of the blob from the
 * others in one period; further grants to it are not recorded. */
static enum err mark_sent(struct ration *r, struct ration_getter *g,
                          const struct ranges *units)
{
    enum err e;

    if (g->marked > r->units / 4)
        return ERR_OK;
    g->marked += ranges_count(units);
    e = ranges_copy(&g->granted, units);
    if (e == ERR_OK)
        e = ranges_copy(&g->fresh, units);
    if (e == ERR_OK)
        e = ranges_subtract(&g->fresh, &r->sent);
    r->repeated += sub_or_zero(ranges_count(units), ranges_count(&g->fresh));
    if (e == ERR_OK)
        e = ranges_add_all(&r->sent, units);
    if (e == ERR_OK)
        e = ranges_add_all(&r->recent, units);
    return e == ERR_OK ? ranges_add_all(&r->newest, units) : e;
}

/* A second circle needs a copy of its own, and may consist of several sites. */
static uint64_t repeat_limit(const struct ration *r)
{
    uint64_t sent = ranges_count(&r->sent);

    for (size_t i = 1; i < r->len; i++)
        if (r->getters[i].caller.circle != r->getters[0].caller.circle)
            return 2 * sent;
    return sent / REPEAT_SHARE;
}

/* Without memory the grant is empty or is not recorded, and the getter sends its demand again. */
static struct ration_getter *grant_piece(struct ration *r, uint64_t now_ms,
                                         struct ranges *out)
{
    bool is_spent = r->repeated >= repeat_limit(r);
    const struct {
        enum demand_set set;
        const struct ranges *excluded;
        bool is_for_idle;
    } order[] = {{DEMAND_FIRST, &r->sent, false},
                 {DEMAND_FIRST, &r->recent, false},
                 {DEMAND_RARE, &r->sent, false},
                 {DEMAND_RARE, &r->recent, is_spent},
                 {DEMAND_ANY, &r->recent, is_spent}};

    for (size_t i = 0; i < sizeof order / sizeof *order; i++) {
        struct ration_getter *g = find_longest_wait(
            r, order[i].set, order[i].excluded, order[i].is_for_idle);
        struct ranges *set;
        uint64_t piece;

        if (g == NULL)
            continue;
        set = &g->demand.sets[order[i].set];
        piece = min_u64(max_u64(g->demand.piece, 1),
                        max_u64(r->units / 16, ALIGN_UNITS));
        if (ranges_subtract(set, order[i].excluded) == ERR_OK &&
            cut_piece(set, order[i].set == DEMAND_FIRST ? 0 : r->cursor, piece,
                      out) == ERR_OK) {
            r->cursor = out->at[out->len - 1].end;
            (void)mark_sent(r, g, out);
        }
        g->has_slot = true;
        g->granted_ms = now_ms;
        return g;
    }
    return NULL;
}

static bool is_crowded(const struct ration *r, uint64_t now_ms)
{
    size_t n = 0;

    for (size_t i = 0; i < r->len && n < RATION_MIN_GETTERS; i++)
        n += is_waiting(&r->getters[i]) ||
             now_ms < r->getters[i].active_until_ms;
    return n == RATION_MIN_GETTERS;
}

void *ration_next(struct ration *r, uint64_t now_ms, struct grant *out)
{
    struct ration_getter *g = NULL;

    expire(r, now_ms);
    *out = (struct grant){.is_rationed = is_crowded(r, now_ms)};
    for (size_t i = 0; i < r->len && g == NULL; i++) {
        struct ration_getter *other = &r->getters[i];

        if (is_waiting(other) && out->is_rationed)
            add_referrals(r, now_ms, other, out);
        if (is_waiting(other) &&
            (out->peers_len > 0 || other->demand.is_first ||
             other->demand.is_rationed != out->is_rationed))
            g = other;
    }
    if (g == NULL && out->is_rationed && count_busy_slots(r) < r->slots)
        g = grant_piece(r, now_ms, &out->units);
    return g != NULL ? end_request(g, now_ms + 4 * grant_ms(g)) : NULL;
}
